#!/usr/bin/python3
"""The driver for MySQL. It shares all its code, which begins in mariadb_system.py, with the driver for MariaDB."""
from mariadb_products import MYSQL
from mariadb_system import MariadbDriver

if __name__ == "__main__":
    MariadbDriver(MYSQL).main()
