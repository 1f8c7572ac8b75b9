"""An operator's random year with a shop. Run by test_year.sh, in the network of the lab's wire.

Each week has a step of steps.py, and every other one a fault of faults.py: "image db / power-cut
web" changes the database's image while a host of web loses its power. After each week:

  - Every acknowledged row and file is there, and no two servers have written side by side.
    The application finds the rows in both databases, asked through the proxy.
    After a restore, the rows and files are those of the chosen backup.
  - Each command that exited with 0 did what it said, and no command failed without a reason.
  - `health` has named each lasting outage, and is calm now that the clients are served.
  - No visit to web has failed, unless the fault, a rename, a stop or a crash of web explains that.
  - No request at all has failed for a release whose image has not arrived.

The seed decides the steps and the faults' moments. The swarm's own timing and placement vary.
"""

import argparse
import random
import sys
import time

import judge
from clients import Customers
from faults import FAULTS, NO_FAULT, STOPPED
from hosts import Command, ViolationError, eventually, mount_disk, on_all, require
from person import Operator
from shop import set_project_aside
from steps import STEPS, take_failed_visits


def plan(seed, weeks):
    """Yields each week's line. All steps have their turn before one of them comes again."""
    chance, deck = random.Random(seed), []
    for _ in range(weeks):
        deck = deck or chance.sample(list(STEPS), len(STEPS))
        step = deck.pop()
        target = chance.choice(STEPS[step].targets)
        words = [step, target]
        if STEPS[step].meets_faults and chance.random() < 0.5:
            fault = chance.choice([name for name in FAULTS
                                   if FAULTS[name].targets != STOPPED or target in STOPPED])
            targets = FAULTS[fault].targets
            words += ["/", fault, target if targets == STOPPED else chance.choice(targets)]
        yield " ".join(filter(None, words))


def look_up(table, text):
    name, _, target = text.strip().partition(" ")
    if name not in table or target not in table[name].targets:
        choices = (f"{key} {'|'.join(entry.targets)}".strip() for key, entry in table.items())
        sys.exit(f"year: '{text.strip()}' is unknown; choose from: {', '.join(choices)}")
    return table[name], target


def parse(line):
    """Returns the step with its target, and the fault with its target."""
    step, _, fault = line.partition("/")
    return look_up(STEPS, step), look_up(FAULTS, fault) if fault else (NO_FAULT, "")


def open_shop():
    on_all(mount_disk)
    set_project_aside()
    operator = Operator()
    operator.deploy(operator.shop)
    operator.customers = Customers()
    judge.customers_are_served(operator.customers)
    return operator


def work(operator, step, target):
    with operator.afterwards:
        step.take(operator, target)
        eventually(30, lambda: judge.nothing_else_runs(operator.shop))
    failures = take_failed_visits(operator)
    require(operator.fault.is_violent or not failures,
            f"{len(failures)} visits to web failed: {failures[:3]}")
    eventually(30, judge.health_is_calm)
    judge.is_deployed(operator.shop)


def violations(check, *arguments):
    try:
        check(*arguments)
    except ViolationError as error:
        return [error]
    return []


def report(found, seed, lines):
    for line in ("health", "stack ps --no-trunc shop", "compose history", "volume ls"):
        print(f"$ swarmbox {line}\n{Command(f'swarmbox {line}').wait().text}")
    for violation in found:
        print(f"WRONG: {violation}")
    print(f"To repeat it: YEAR_SEED={seed} YEAR_STEPS='{'; '.join(lines)}' "
          "tests/lab/run test_year.sh")


def live(seed, lines):
    """Returns whether all weeks went well. The first bad one ends the year."""
    weeks = [parse(line) for line in lines]
    operator = open_shop()
    customers, began, found = operator.customers, time.monotonic(), []
    for week, (step, fault) in enumerate(weeks, 1):
        print(f"week {week}, at {time.monotonic() - began:.0f} s: {lines[week - 1]}")
        operator.begin_week(seed, week, *fault)
        found = violations(work, operator, *step)
        for check in judge.DATA_CHECKS:
            found += violations(check, customers)
        if found:
            report(found, seed, lines[:week])
            break
    print(f"seed {seed}: {len(customers.rows)} rows, {len(customers.files)} files, "
          f"{judge.excused.total()} known faults")
    for name, count in judge.excused.items():
        print(f"    {name}: {count}")
    return not found


def main():
    parser = argparse.ArgumentParser(description=__doc__.split(".")[0])
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--weeks", type=int, required=True)
    parser.add_argument("--steps", default="", help="these weeks instead, separated by ';'")
    parser.add_argument("--list", action="store_true", help="only print the weeks")
    arguments = parser.parse_args()
    lines = [line.strip() for line in arguments.steps.split(";") if line.strip()]
    lines = lines or list(plan(arguments.seed, arguments.weeks))
    if arguments.list:
        print("\n".join(lines))
    elif not live(arguments.seed, lines):
        sys.exit(1)


if __name__ == "__main__":
    main()
