"""Says where a distribution keeps the files of each system, and which folders of the sandbox a stage has to change."""
from __future__ import annotations

import os
import re

from holdfast_stage import installed
from holdfast_stage.stage import Stage, distinct

DATA_FILE = re.compile(r"\.(db3?|s3db|sqlite3?|rdb)$")
# The PATH of every script has one of these.
PROGRAM_FOLDERS = ["/usr/bin", "/usr/sbin", "/usr/local/bin", "/usr/local/sbin"]
# Each file of stand_ins/, with the programs for which it stands.
STAND_INS = {
    "container": "docker docker-compose podman", "kubectl": "kubectl", "service": "systemctl service pg_ctlcluster",
    "remote": "ssh scp", "message": "mail mailx s-nail mutt sendmail ssmtp msmtp logger systemd-cat curl wget",
    "s3": "aws s3cmd rclone mc", "sleep": "sleep", "host": "mountpoint pgrep pidof"}
# The name of the database's service or container has one of these. SQLite lives in any service but a bystander.
SERVICE_WORDS = {"postgres": "postg|pgsql|pgdata|timescale", "mariadb": "mysql|maria", "mongodb": "mongo", "redis": "redis|valkey"}
BYSTANDERS = ("crond?|anacron|atd|nginx|caddy|traefik|haproxy|varnish|cloudflared|postfix|exim4|fail2ban|rsyslog|sshd?|monit|watchtower|"
              "memcached|litestream")
BACKUP_PLACES = ["/srv", "/opt", "/mnt", "/media", "/home", "/var/lib"]
PORTS = {"postgres": 5432, "mariadb": 3306, "mongodb": 27017, "redis": 6379}
SOCKETS = {"postgres": "/run/postgresql/.s.PGSQL.5432", "mariadb": "/run/mysqld/mysqld.sock", "redis": "/run/redis/redis-server.sock"}
# Other distributions and the official images keep their data there.
OTHER_DATA_FOLDERS = {
    "postgres": r"(?:/var/lib/(?:postgresql|pgsql|postgres)|/usr/local/pgsql)(?:/[\d.]+)?/(?:data|main)\b",
    "mariadb": r"/usr/local/mysql/data\b", "mongodb": r"/data/db\b|/var/lib/mongo\b"}


def data_folder(stage: Stage) -> str:
    if stage.system == "postgres":
        return f"/var/lib/postgresql/{installed.postgres_major()}/main"
    return "/var/lib/mysql" if stage.family == "mariadb" else os.path.dirname(stage.data_file) or f"/var/lib/{stage.system}"


def bystanders(stage: Stage) -> str:
    """Returns a pattern for services that do not hold the database. Its second group is their program."""
    servers = "|redis|valkey|postgres|postgresql|mysqld?|mariadb|mongod?b?" * (stage.system == "sqlite")
    return rf"(^|[-_])({BYSTANDERS}{servers})(-server)?([-_][0-9]+)?(\.service)?$|\.(timer|path|mount|socket)$"


def _mounts(stage: Stage) -> list[tuple[str, str]]:
    """Returns pairs of a path below the server's directory and the path at which the script sees it."""
    if stage.system in ("", "sqlite"):
        return [("holdfast.db" + end, stage.data_file + end) for end in ("", "-wal", "-shm") if stage.data_file and stage.system]
    usual = data_folder(stage)
    if stage.family == "redis":
        return [(".", usual)]
    # A restore of PostgreSQL removes or renames `main`, which a mount point would not allow.
    first = ("cluster", os.path.dirname(usual)) if stage.system == "postgres" else ("data", usual)
    return [first, *(("data", folder) for folder in stage.data_folders if folder != usual)]


def complete(stage: Stage) -> None:
    """Sets the fields that follow from the others."""
    mounts = _mounts(stage)
    stage.mounts = [{"source": source, "target": target, "only_in_backups": stage.system == "sqlite"} for source, target in mounts]
    made = [*stage.files, *stage.links, *stage.program_paths, *stage.sockets, *stage.hidden, *(target for _, target in mounts)]
    folders = [*PROGRAM_FOLDERS, "/etc/init.d", *BACKUP_PLACES, *stage.folders, *(os.path.dirname(path) for path in made)]
    stage.opened = distinct(os.path.realpath(folder) for folder in folders)
