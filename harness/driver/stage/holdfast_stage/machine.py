"""Makes the sandbox in which this process runs look like the machine of a stage. All changes vanish with the sandbox.

Scripts set their own PATH, and call programs by their paths. So each stand-in takes the place of the program in the system's folders.
"""
from __future__ import annotations

import contextlib
import ctypes
import os
import re
import shlex
import shutil
import socket
import subprocess
import time
from pathlib import Path

from holdfast_stage import installed, layout, source, trace
from holdfast_stage.calls import DUMPS
from holdfast_stage.names import is_of_another_night
from holdfast_stage.stage import OWN_PASSWORD, PROGRAMS, CannotTest, Stage

MS_BIND = 4096
SERVICES = ("postgresql", "mysql", "mysqld", "mariadb", "mongod", "mongodb", "redis", "redis-server", "valkey")
OF_DATABASES = re.compile(r"pg_.*|psql|\w+db|mysql.*|maria.*|mbstream|mongo.*|redis-.*|valkey-.*|sqlite3")
# Every connection seems to come from the server's own machine.
ROUTES = """table ip stage {{
  chain output {{ type nat hook output priority -100; ip daddr != 10.10.0.1 tcp dport {{ {ports} }} dnat to 127.0.0.1:{usual}; }}
  chain postrouting {{ type nat hook postrouting priority 100; ip daddr 127.0.0.1 tcp dport {usual} snat to 127.0.0.1; }}
}}
"""


def build(stage: Stage, work_directory: str) -> None:
    # Only in Holdfast's sandbox do these lie on one file system.
    if not os.path.isdir(PROGRAMS) or os.stat("/run").st_dev != os.stat("/dev").st_dev:
        raise CannotTest("a stage is built only in Holdfast's sandbox")
    os.umask(0o022)
    try:
        for folder in (PROGRAMS + "/real", work_directory + "/stage", work_directory + "/stage-buckets", *stage.folders):
            _make_folder(folder)
        os.chmod(PROGRAMS, 0o755)
        _write_settings(stage, work_directory)
        _place_programs(stage)
        _check_clock()
        _place_files(stage)
        _hide_real_backups(stage)
        _lead_to_server(stage)
    except OSError as error:
        raise CannotTest(f"the sandbox can't provide {error.filename2 or error.filename}: {error.strerror}") from error


def _make_folder(path: str) -> None:
    os.makedirs(path, exist_ok=True)
    os.chmod(path, os.stat(path).st_mode | 0o777)


def _mount(what: str, target: str, kind: bytes | None = None, options: bytes | None = None) -> None:
    if ctypes.CDLL(None, use_errno=True).mount(os.fsencode(what), os.fsencode(target), kind, 0 if kind else MS_BIND, options) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), target)


def _link(path: str, target: str) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    try:
        Path(path).unlink(missing_ok=True)
        os.symlink(target, path)
    except OSError:
        _mount(target, path)  # Without root, a file of another user can only be covered.


def _append(path: str, lines: list[str], is_first: bool = False) -> None:
    """The file may be a mount point, or belong to another user."""
    copy = Path(PROGRAMS, os.path.basename(path))
    parts = [Path(path).read_bytes(), "".join(line + "\n" for line in lines).encode()]
    copy.write_bytes(b"".join(reversed(parts) if is_first else parts))
    _mount(str(copy), path)


def _withheld_variables(stage: Stage) -> list[str]:
    """Returns those of the driver that would keep the script from the branch in which it makes its own settings."""
    code = source.code_of(stage.sources)
    return [name for name in ("PGHOST", "PGPORT", "PGUSER")
            if "save" not in stage.given and re.search(rf"(?s)-[zn] \W*{name}\b.*\n\s*(export +)?{name}=", code)]


def _write_settings(stage: Stage, work_directory: str) -> None:
    server, why_no_server = "", ""
    try:
        server = installed.s3_server() if stage.s3_clients else ""
    except CannotTest as reason:
        why_no_server = str(reason)
    if server:
        Path(PROGRAMS, "s3-server").touch()
        _mount(server, PROGRAMS + "/s3-server")
    is_rehearsal = stage.next != "DONE"
    root_password = next((login.password for login in stage.logins if login.user == "root" and login.password), OWN_PASSWORD)
    texts = {"records": work_directory + "/stage", "buckets": work_directory + "/stage-buckets", "system": stage.system,
             "database": stage.databases[0], "password": root_password, "data_folder": layout.data_folder(stage),
             "data_file": stage.data_file or "/var/lib/sqlite/database", "ends_at_sleep": str(stage.ends_at_sleep), "script": stage.script,
             "asks_last_save": "yes" * bool(re.search("(?i)last_?save", source.code_of(stage.sources))),
             "has_dump": "yes" * bool(re.search(DUMPS + "|--rdb", source.code_of(stage.sources))),
             "account": stage.account, "service_words": layout.SERVICE_WORDS.get(stage.family, "."),
             "bystanders": layout.bystanders(stage),
             "port": str(layout.PORTS.get(stage.family, 0)), "why_no_s3": why_no_server, "is_rehearsal": "yes" * is_rehearsal}
    lists = {"names": stage.names, "s3_clients": stage.s3_clients, "database_containers": stage.database_containers,
             "variables": [f"{name}={value}" for name, value in stage.environment.items()],
             "withheld": _withheld_variables(stage),
             "tracer": [installed.tracer(), *trace.OPTIONS, "-o", work_directory + "/stage/trace"] if is_rehearsal else []}
    Path(PROGRAMS, "settings").write_text("".join([*(f"stage_{name}={shlex.quote(text)}\n" for name, text in texts.items()),
                                                   *(f"stage_{name}=({shlex.join(words)})\n" for name, words in lists.items())]))
    Path(PROGRAMS, "stage.json").write_text(stage.to_json())
    Path(PROGRAMS, "restore.sh").write_text(stage.restore_script)
    os.chmod(PROGRAMS + "/restore.sh", 0o755)
    for file in (*(installed.HERE / "stand_ins").iterdir(), installed.HERE.parent / "holdfast-clock.so"):
        os.chmod(shutil.copyfile(file, Path(PROGRAMS, file.name)), 0o755)


def _place_programs(stage: Stage) -> None:
    for name in ("sleep", "su", "pgrep", "pidof", "mktemp", "id", *stage.s3_clients):
        real, kept = os.path.realpath(installed.find(name) or "/"), Path(PROGRAMS, "real", name)
        if os.path.dirname(real) in layout.PROGRAM_FOLDERS:
            kept.touch()
            _mount(real, str(kept))
        elif real != "/":
            kept.symlink_to(real)
    for file, names in layout.STAND_INS.items():
        for name in names.split():
            _link(f"{PROGRAMS}/bin/{name}", f"{PROGRAMS}/{file}")
            _link(f"{PROGRAMS}/relays/{name}", "/bin/cat")
    # These two do what the real ones do, so the verdict does not name them.
    _link(PROGRAMS + "/bin/mktemp", PROGRAMS + "/mktemp")
    if os.geteuid() == 0:
        _link(PROGRAMS + "/bin/su", PROGRAMS + "/host")
    for name in ("whoami", "id") * bool(stage.account):
        _link(f"{PROGRAMS}/bin/{name}", PROGRAMS + "/host")
    programs = {path.name: str(path) for path in Path(PROGRAMS, "bin").iterdir()}
    if (folder := os.environ.get("HOLDFAST_PROGRAMS")) and folder not in layout.PROGRAM_FOLDERS:
        programs |= {name: f"{folder}/{name}" for name in os.listdir(folder) if OF_DATABASES.fullmatch(name)}
    elif folder := installed.folder_of(stage.system):
        programs |= {name: f"{folder}/{name}" for name in os.listdir(folder) if OF_DATABASES.fullmatch(name) and not installed.find(name)}
    for name, target in programs.items():
        for folder in layout.PROGRAM_FOLDERS:
            if folder == "/usr/bin" or os.path.lexists(f"{folder}/{name}") or name in ("sendmail", "service"):
                _link(f"{folder}/{name}", target)
    for path in stage.program_paths:
        target = programs.get(os.path.basename(path)) or installed.find(os.path.basename(path))
        if target and not os.path.exists(path):
            _link(path, target)
    if stage.sh_is_bash:
        _link("/bin/sh", "/bin/bash")
    for name in SERVICES:
        _link(f"/etc/init.d/{name}", PROGRAMS + "/service")


def _check_clock() -> None:
    """Without it no backup would ever be old, and every deletion by age would pass."""
    clock = ["env", f"LD_PRELOAD={PROGRAMS}/holdfast-clock.so", f"HOLDFAST_NIGHTS={time.time_ns()} {10**18}"]
    years = installed.output_of(*clock, "date", "+%Y") + installed.output_of(*clock, "find", PROGRAMS, "-prune", "-printf", "%TY")
    if years.split() != ["2001", "2001"]:
        raise CannotTest("the `date` and the `find` of this machine do not take the clock of a stage; those of GNU do")


def _place_files(stage: Stage) -> None:
    for path, text in stage.files.items():
        os.makedirs(os.path.dirname(path), exist_ok=True)
        Path(path).write_text(text)
        os.chmod(path, 0o600)
    for path, own_file in stage.links.items():
        _link(path, own_file)
    for mount in stage.mounts:
        target = Path(str(mount["target"]))
        (target.parent if stage.system == "sqlite" else target).mkdir(parents=True, exist_ok=True)
        if not target.exists():
            target.touch()
    # These accounts are other names of the present user.
    _append("/etc/passwd", [f"{name}:x:{os.geteuid()}:{os.getegid()}::/tmp:/bin/bash" for name in stage.accounts])
    _append("/etc/group", [f"{name}:x:{os.getegid()}:" for name in stage.accounts])
    with contextlib.suppress(OSError):  # Without terminals, the stand-in for `docker exec -t` says so.
        os.mkdir("/dev/pts")
        _mount("devpts", "/dev/pts", b"devpts", b"newinstance,ptmxmode=666")
        os.symlink("pts/ptmx", "/dev/ptmx")


def _hide_real_backups(stage: Stage) -> None:
    """The overlay only notes that they are gone. Nothing is removed on any other kind of file system."""
    for pattern in map(Path, stage.hidden):
        backups = [str(path) for path in pattern.parent.glob("*") if is_of_another_night(path.name, pattern.name)]
        if backups and set(installed.output_of("stat", "-fc", "%T", *backups).split()) == {"overlayfs"}:
            installed.output_of("rm", "-rf", "--one-file-system", *backups)
        if left := next(filter(os.path.lexists, backups), None):
            raise CannotTest(f"the sandbox can't hide your backup {left} from the script; run Holdfast as its owner")


def _lead_to_server(stage: Stage) -> None:
    _append("/etc/hosts", [f"127.0.0.1 {name}" for name in ("localhost", socket.gethostname(), *stage.hosts)], is_first=True)
    for path in stage.sockets:
        _link(path, layout.SOCKETS[stage.family])
    if not (stage.ports or stage.addresses) or stage.family not in layout.PORTS:
        return
    usual = layout.PORTS[stage.family]
    for words, text in ((["ip", "-batch", "-"], "".join(f"addr add {address}/32 dev lo\n" for address in stage.addresses)),
                        (["nft", "-f", "-"], ROUTES.format(ports=", ".join(map(str, [usual, *stage.ports])), usual=usual))):
        done = subprocess.run([installed.find(words[0]) or words[0], *words[1:]], input=text, text=True, capture_output=True, check=False)
        if done.returncode != 0:
            raise CannotTest(f"the sandbox can't lead the script's ports to the server; {words[0]} says: {done.stderr}")
