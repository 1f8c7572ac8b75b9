"""Backups under the clients' writes, and restores to any of them."""

import os
import time
from collections import namedtuple

import judge
from clients import database, fetch
from hosts import eventually, require, run

# A backup run, with the rows and files that the clients had recorded before and after it.
Backup = namedtuple("Backup", "serial rows_before rows_after files_before files_after")


def back_up(operator, _role):
    customers = operator.customers
    if not operator.backups:
        run(f"swarmbox offsite enable --schedule @yearly --keep last=99 {os.environ['OFFSITE']}")
        run("swarmbox offsite run")  # It follows the first run.
    rows, files = list(customers.rows), dict(customers.files)
    run("swarmbox offsite run")
    serial = run("swarmbox offsite ls state --format '{{.Run}}'").split()[-1]
    operator.backups.append(
        Backup(serial, rows, list(customers.rows), files, dict(customers.files)))


def keep_restored_rows(customers, backup, began):
    """The rows are those up to one moment of the run, and those of the server since the restore."""
    session = eventually(30, database)
    [server] = session.query("select pg_postmaster_start_time()")
    newer = [row for row in list(customers.rows) if row.server == server and row.sent > began]
    present = set(map(int, session.query("select id from orders")))
    saved = [row for row in backup.rows_after if row.id in present]
    require(saved == backup.rows_after[:len(saved)] and len(saved) >= len(backup.rows_before),
            f"run {backup.serial} began after {len(backup.rows_before)} rows, but {len(saved)} "
            "are back, or there are gaps")
    later = [row.id for row in list(customers.rows)
             if row.id in present and row.sent < began and row not in saved]
    require(not later, f"{len(later)} rows are not of run {backup.serial}: {later[:5]}")
    customers.rows[:] = saved + newer


def keep_restored_files(customers, backup, before):
    lines = set(eventually(30, lambda: fetch("files", "/cgi-bin/shop/sums")).splitlines())
    known = backup.files_after | dict(customers.files)
    present = {path: digest for path, digest in known.items() if f"{digest}  {path}" in lines}
    later = [path for path in present if path in before and path not in backup.files_after]
    require(not later, f"{len(later)} uploads are not of run {backup.serial}: {later[:5]}")
    customers.files = present | backup.files_before


def restore(operator, role):
    if not operator.backups:
        back_up(operator, role)
    backup, customers = operator.chance.choice(operator.backups), operator.customers
    judge.customers_are_served(customers)
    began, files = time.monotonic(), set(customers.files)
    command = operator.attempt(f"swarmbox offsite restore --stack shop --run {backup.serial}")
    require(command.status == 0, command)
    judge.customers_are_served(customers)
    keep_restored_rows(customers, backup, began)
    keep_restored_files(customers, backup, files)
