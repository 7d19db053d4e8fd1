"""MariaDB and MySQL side by side: their programs, the settings that plans choose, and the words in which they differ.

docs/databases/mariadb.md explains the settings.
"""
from __future__ import annotations

import dataclasses
import os
import re
import shutil

Flags = dict[str, list[str]]


@dataclasses.dataclass(frozen=True)
class Product:
    name: str
    server: str
    client: str
    dump: list[str]  # the program, and the options with which it saves all that a database has
    binlog_reader: str
    without_tls: str  # an option of all clients
    parameters: Flags  # The server gets these as they are.
    choices: Flags  # The driver interprets these.
    options: dict[str, object]  # Every server has these.
    binlog_options: dict[str, object]
    logged: str  # It selects the GTIDs in the binlog.
    awaits: str  # It selects 0 if the node applies the GTIDs of the parameter within half a second.
    follows: str  # It makes the node a replica of {host} and {port}.
    binlog_status: str

    @property
    def is_mysql(self) -> bool:
        return self.name == "mysql"

    def tuning(self) -> Flags:
        return self.parameters | self.choices

    def server_path(self) -> str:
        return shutil.which(self.server, path=os.environ.get("PATH", "") + ":/usr/sbin") or ""

    def login(self, host: str, port: int) -> list[str]:
        """Returns the first options of a tool that connects to a server. It reads no file of options."""
        return ["--no-defaults", f"--host={host}", f"--port={port}", "--protocol=tcp", "--user=root", self.without_tls]

    def spell(self, statement: str) -> str:
        """MySQL lacks MariaDB's tables of numbers, such as seq_1_to_9."""
        numbers = r"(WITH RECURSIVE n (seq) AS (SELECT \1 UNION SELECT seq + 1 FROM n WHERE seq != \2) SELECT seq FROM n) n"
        return re.sub(r"\bseq_(\d+)_to_(\d+)", numbers, statement) if self.is_mysql else statement


DUMP_OPTIONS = ["--routines", "--events", "--triggers", "--hex-blob"]
PARAMETERS = {
    "innodb_buffer_pool_size": ["32M", "8M"],
    "innodb_file_per_table": ["ON", "ON", "ON", "ON", "OFF"],
}
CHOICES = {
    "sync": ["off", "off", "off", "on"],
    "binlog": ["on", "off"],
    "commit": ["plain", "plain", "xa"],
    "restore_to": ["backup", "backup", "binlog"],
    "during_backup": ["commands", "idle"],
    "dump_lock": ["single-transaction", "lock-all-tables"],
    "engines": ["innodb", "all"],
}
OPTIONS: dict[str, object] = {
    "skip_name_resolve": "ON", "character_set_server": "utf8mb4", "max_allowed_packet": "64M", "secure_file_priv": '""',
    "innodb_autoextend_increment": 1, "innodb_log_buffer_size": "2M", "key_buffer_size": "1M", "relay_log": "relay",
    # The file system that loses power has neither direct nor asynchronous input and output.
    "innodb_use_native_aio": "OFF", "innodb_flush_method": "fsync",
}

MARIADB = Product(
    name="mariadb", server="mariadbd", client="mariadb", dump=["mariadb-dump", *DUMP_OPTIONS, "--dump-history"],
    binlog_reader="mariadb-binlog", without_tls="--skip-ssl",
    parameters=PARAMETERS | {
        "binlog_format": ["MIXED", "ROW"],
        "innodb_log_file_size": ["16M", "16M", "4M"],
        "innodb_page_size": ["16k", "16k", "4k", "8k"],
        "innodb_checksum_algorithm": ["full_crc32", "full_crc32", "crc32"],
        "innodb_undo_tablespaces": ["0", "0", "0", "2"],
        "slave_parallel_threads": ["0", "4"]},
    choices=CHOICES | {
        "isolation": ["serializable", "repeatable read"],
        "backup": ["incremental", "incremental", "incremental", "full", "dump", "dump"],
        "before_backup": ["checkpoint", "checkpoint", "nothing"]},
    options=OPTIONS | {
        "innodb_data_file_path": "ibdata1:4M:autoextend", "aria_pagecache_buffer_size": "4M", "innodb_log_file_buffering": "ON",
        "innodb_temp_data_file_path": "ibtmp1:3M:autoextend", "plugin_load_add": "ha_archive;ha_blackhole",
        "skip_slave_start": "ON", "slave_net_timeout": 3},
    binlog_options={"log_bin": "binlog", "log_slave_updates": "ON", "gtid_strict_mode": "ON"},
    logged="SELECT @@gtid_binlog_pos", awaits="SELECT MASTER_GTID_WAIT(%s, 0.5)", binlog_status="SHOW MASTER STATUS",
    follows="CHANGE MASTER TO MASTER_HOST = '{host}', MASTER_PORT = {port}, MASTER_USER = 'root', MASTER_SSL = 0, "
            "MASTER_CONNECT_RETRY = 1, MASTER_USE_GTID = slave_pos, MASTER_DEMOTE_TO_SLAVE = 1")

MYSQL = Product(
    name="mysql", server="mysqld", client="mysql", dump=["mysqldump", *DUMP_OPTIONS, "--set-gtid-purged=OFF"],
    binlog_reader="mysqlbinlog", without_tls="--ssl-mode=DISABLED",
    parameters=PARAMETERS | {
        "innodb_redo_log_capacity": ["16M", "16M", "8M"],
        "innodb_page_size": ["16k", "16k", "16k", "8k"],
        "binlog_row_image": ["FULL", "MINIMAL", "NOBLOB"],
        "binlog_transaction_compression": ["OFF", "ON"],
        "replica_parallel_workers": ["1", "4"],
        "loose_clone_block_ddl": ["OFF", "OFF", "ON"]},
    choices=CHOICES | {"isolation": ["serializable"], "backup": ["clone", "clone", "dump"]},
    options=OPTIONS | {
        "mysqlx": "OFF", "plugin_load_add": "mysql_clone.so", "innodb_doublewrite_pages": 8, "skip_log_bin": "ON",
        "skip_replica_start": "ON", "replica_net_timeout": 3, "relay_log_recovery": "ON",
        # Keys take seconds to make, and only logins with a password need them.
        "auto_generate_certs": "OFF", "caching_sha2_password_auto_generate_rsa_keys": "OFF",
        "sha256_password_auto_generate_rsa_keys": "OFF"},
    binlog_options={"log_bin": "binlog", "gtid_mode": "ON", "enforce_gtid_consistency": "ON"},
    logged="SELECT @@GLOBAL.gtid_executed", awaits="SELECT WAIT_FOR_EXECUTED_GTID_SET(%s, 0.5)", binlog_status="SHOW BINARY LOG STATUS",
    follows="CHANGE REPLICATION SOURCE TO SOURCE_HOST = '{host}', SOURCE_PORT = {port}, SOURCE_USER = 'root', SOURCE_SSL = 0, "
            "SOURCE_CONNECT_RETRY = 1, SOURCE_RETRY_COUNT = 0, SOURCE_AUTO_POSITION = 1")
