#!/usr/bin/python3
"""The driver for MariaDB. It shares all its code, which begins in mariadb_system.py, with the driver for MySQL."""
from mariadb_products import MARIADB
from mariadb_system import MariadbDriver

if __name__ == "__main__":
    MariadbDriver(MARIADB).main()
