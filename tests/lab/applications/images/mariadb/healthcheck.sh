#!/bin/sh
# Always makes the tests that the official image calls --connect and --innodb_initialized.
mariadb --skip-ssl -h 127.0.0.1 -u healthcheck -e 'SHOW ENGINES' | grep -q '^InnoDB.DEFAULT'
