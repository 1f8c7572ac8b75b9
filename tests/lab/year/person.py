"""The operator, who types the commands and remembers what should run."""

import random
from contextlib import ExitStack

import judge
from faults import NO_FAULT
from hosts import MANAGER, Command, ViolationError, containers, eventually, require, run
from shop import FIRST, check_out

UP = "swarmbox compose up -d --wait"


def revisions():
    return sorted(map(int, run("swarmbox compose history --format '{{.Revision}}'").split()))


def outcome_of(revision):
    lines = run("swarmbox compose history --format '{{.Revision}} {{.Outcome}}'").splitlines()
    return dict(line.split() for line in lines)[str(revision)]


class Operator:
    def __init__(self):
        self.shop = FIRST  # what should run
        self.released = {}  # the shop of each revision that a command has reported as done
        self.pruned = set()  # the revisions that had been replaced before an engine's own prune
        self.backups = []
        self.customers = None
        self.begin_week(0, 0, NO_FAULT, "")

    def begin_week(self, seed, week, fault, target):
        self.week, self.fault, self.target = week, fault, target
        self.chance = random.Random(f"{seed} {week}")
        self.afterwards = ExitStack()  # what ends with the week

    def container_of(self, role):
        return next(c for c in containers() if c.service == self.shop[role].name)

    def attempt(self, line, status=0, host=MANAGER):
        """Runs the step's main command under the week's fault, and again if that has spoilt it."""
        command = self.fault.meet(self, self.target, lambda: Command(line, host)).wait()
        if command.status not in (0, status) and self.fault.fails_command:
            print(f"    again, after status {command.status}: {command.text.splitlines()[-1:]}")
            command = Command(line, host).wait()
        return command

    def verify(self, command, promise, status=0):
        """Checks a command's promise at once. Only a violent fault may have undone it for now."""
        require(command.status == status, command)
        try:
            if self.fault.is_violent:
                eventually(30, promise)
            else:
                promise()
        except ViolationError as error:
            raise ViolationError(f"{error}, although {command}") from None

    def expect(self, command, shop):
        """Checks that the command has released this shop."""
        self.shop = shop
        check_out(shop)
        self.verify(command, lambda: judge.is_deployed(shop))
        self.released[revisions()[-1]] = shop

    def deploy(self, shop, options=""):
        check_out(shop)
        self.expect(self.attempt(f"{UP} {options}".strip()), shop)
