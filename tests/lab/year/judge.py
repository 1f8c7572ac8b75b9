"""What must be true, by the word of the clients, the engines and the text of `health`."""

import itertools
import re
import time
from collections import Counter
from functools import partial
from pathlib import Path

from clients import UnservedError, answer_of, database, fetch
from hosts import HOSTS, Command, containers, eventually, require
from shop import REPLICAS, STORES

KNOWN_FAULTS = Path(__file__).resolve().parents[2] / "known-faults.txt"
excused = Counter()


def excuse(name, complaint):
    """Counts a violation that the caller has recognised, if the list of known faults has it."""
    require(re.search(rf"^{name}\s", KNOWN_FAULTS.read_text(), re.MULTILINE), complaint)
    excused[name] += 1
    print(f"    known fault {name}: {complaint}")


# ---- the data: nothing excuses these ----

def rows_are_there(customers):
    wanted = {str(row.id) for row in list(customers.rows)}
    lost = wanted - set(eventually(10, lambda: database().query("select id from orders")))
    require(not lost, f"{len(lost)} of {len(wanted)} committed rows are gone")


def application_finds_rows(customers):
    wanted = {str(row.id) for row in list(customers.rows)}
    for table in ("orders", "invoices"):
        found = eventually(10, partial(fetch, "proxy", f"/cgi-bin/shop/{table}")).split()
        lost = wanted - set(found)
        require(not lost, f"the application lacks {len(lost)} of {len(wanted)} committed {table}")


def files_are_there(customers):
    wanted = dict(customers.files)
    lines = set(eventually(10, lambda: fetch("files", "/cgi-bin/shop/sums")).splitlines())
    lost = [path for path, digest in wanted.items() if f"{digest}  {path}" not in lines]
    require(not lost, f"{len(lost)} of {len(wanted)} uploads are gone or damaged: {lost[:5]}")


def rows_had_one_writer(customers):
    first, last = {}, {}  # each server ran at least from the one time to the other
    for row in list(customers.rows):
        first.setdefault(row.server, row.acknowledged)
        last[row.server] = row.sent
    for earlier, later in itertools.pairwise(sorted(first)):
        require(last[earlier] < first[later],
                f"two PostgreSQL servers committed side by side, started at {earlier} and {later}")


def files_had_one_writer(_customers):
    for store in STORES:
        turns = eventually(10, partial(fetch, "files", f"/cgi-bin/writers?{store}")).split()
        require(turns, f"the journal of {store} is gone")
        repeated = [writer for writer, count in Counter(turns).items() if count > 1]
        require(not repeated, f"two servers wrote to {store} side by side: {repeated}")


DATA_CHECKS = (rows_had_one_writer, rows_are_there, application_finds_rows,
               files_had_one_writer, files_are_there)


# ---- what a command has promised ----

def replicas_of(shop):
    return Counter({service.name: REPLICAS[role] for role, service in shop.items()})


def is_deployed(shop):
    """All replicas run at this moment, and the first answer through each host is the right one."""
    missing = replicas_of(shop) - Counter(container.service for container in containers())
    require(not missing, f"these replicas do not run: {dict(missing)}")
    for (role, service), host in itertools.product(shop.items(), HOSTS):
        for way in ([role, "route"] if role == "web" else [role]) * REPLICAS[role]:
            answer = eventually(10, partial(answer_of, way, host))
            require(answer == service.answer(),
                    f"{way} at h{host} answers '{answer}' instead of '{service.answer()}'")


def nothing_else_runs(shop):
    running = containers()
    require(Counter(container.service for container in running) == replicas_of(shop),
            f"the engines run {running}")


def customers_are_served(customers):
    since = time.monotonic()

    def check():
        for client in customers.all:
            require(client.served_at > since, f"no {client.name} succeeds: {client.failures[-1:]}")
    eventually(30, check)


# ---- health ----

def health():
    return Command("swarmbox health").wait()


def alarms(report):
    return re.findall(r"^(?:warning|critical) .*", report.text, re.MULTILINE)


def health_is_calm():
    report = health()
    require(report.status == 0, f"all clients are served, but {report}")


def health_names(names, what):
    """`health` warns of something with one of these names."""
    report = health()
    is_named = re.search(rf"\b({'|'.join(map(re.escape, names))})\b", "\n".join(alarms(report)))
    require(report.status in (1, 2) and is_named, f"{what}, but {report}")


def health_names_outages(shop, causes=()):
    """Each service answers its clients, or `health` names it or one of these causes."""
    for role, service in shop.items():
        try:
            answer_of(role, timeout_s=2)
        except UnservedError as error:
            health_names([f"shop_{service.name}", *causes], f"a client gets [{error}]")
