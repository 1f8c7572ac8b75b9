"""compare.py COMPOSE SEED WALKS STEPS: takes each step under swarmbox and Compose, and compares.

Run by test_compose_behaviour.sh in an empty folder. Host 1 is a swarm; host 2 is for Compose.

No step has a duration: it is over when both sides are at rest, and swarmbox shows what Compose's
facts and the list of differences predict. Only a failure waits for the limit.

Whether a container is the same and has its files counts from the last step, so the sides are still
in step after such a difference. After any other, both begin again with an empty project.
"""

import os
import re
import shlex
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import steps
from differences import DIFFERENCES, predict
from sides import LIMIT_S, Compose, Swarmbox, UnsettledError, is_running

UP = "compose up -d"
FAILURES_MAX = 3  # each one waits for the limit


class MismatchError(Exception):
    """swarmbox does not show what the list predicts."""


def lasting(facts):
    """Returns the facts that a next step would show if it did nothing."""
    later = {"new": "same", "restarted": "same", "empty": "kept"}
    return {key: later.get(value, value) for key, value in facts.items() if key[0] != "command"}


def states(facts):
    return {key: value for key, value in facts.items() if key[1] == "state"}


def explain(step, ours, theirs, unchanged):
    expected, names = predict(step, theirs, unchanged)
    gone = [n for n in names if ours in (theirs, predict(step, theirs, unchanged, without=n)[0])]
    lines = [f"a listed difference is gone: {n}" for n in gone] or ["an unlisted difference"]
    for key in sorted(ours | expected):
        compose, listed, got = (facts.get(key, "-") for facts in (theirs, expected, ours))
        if got != listed:
            lines.append(f"{' '.join(key)}: Compose {compose}; swarmbox {got}; expected {listed}")
    return "\n    ".join(lines)


class Comparison:
    def __init__(self, compose):
        self.sides = Swarmbox(1, os.environ["SWARMBOX"], "compose"), Compose(2, compose)
        self.unchanged = {}  # the lasting facts of both sides
        self.volumes = {}  # ("volume", REPLICA) for each anonymous volume since the last `down -v`
        self.whole = {}  # the states after the first `up`
        self.is_in_step = False
        self.history = []  # the steps since the sides began again
        self.met = set()  # the entries of the list that have shown

    def on_both(self, action):
        with ThreadPoolExecutor() as threads:
            return list(threads.map(action, self.sides))

    def take(self, step):
        print(time.strftime("%T"), step, flush=True)
        self.history.append(step)
        self.is_in_step = False
        self.on_both(lambda side: side.do(step))
        deadline = time.monotonic() + LIMIT_S
        while True:
            ours, theirs = self.on_both(lambda side: side.settled_facts(deadline))
            expected, names = predict(step, theirs, self.unchanged | self.volumes)
            if ours == expected:
                break
            if time.monotonic() > deadline:
                raise MismatchError(explain(step, ours, theirs, self.unchanged | self.volumes))
            time.sleep(0.5)
        for name in names:
            print("    known:", name)
        self.met.update(names)
        self.on_both(lambda side: side.end_step())
        self.unchanged = lasting(theirs)
        if step == "reset" or ("--volumes" in step and ("db-1", "state") not in theirs):
            self.volumes = {}
        self.volumes |= {("volume", key[0]): "exists" for key in theirs if key[1] == "/anonymous"}
        self.is_in_step = lasting(ours) == self.unchanged

    def begin_again(self):
        self.history = []
        self.take("reset")
        self.take(UP)
        self.history = []
        self.whole = states(self.unchanged)
        # Check that the project works at all: two sides that are broken alike would agree in
        # everything.
        for kind in ("name", "port"):
            answers = {value for key, value in self.unchanged.items() if key[0] == kind}
            if not answers >= {"web", "plain"}:
                raise MismatchError(f"the project answers at its {kind}s on neither side")

    def is_possible(self, step):
        containers = self.sides[0].before
        replicas = re.findall(r" (\w+-\d+)\b", step)
        return all(name in containers and is_running(containers[name]) for name in replicas)

    def play(self, series):
        if self.is_in_step and states(self.unchanged) != self.whole:
            self.take(UP)
        if states(self.unchanged) != self.whole:
            self.is_in_step = False
        for step in map(str.strip, series.split(";")):
            if not self.is_in_step:
                self.begin_again()
            if self.is_possible(step):
                self.take(step)

    def report(self, error):
        print(f"WRONG after '{self.history[-1] if self.history else UP}': {error}")
        for side in self.sides:
            if side.command:
                for line in (side.command.stdout + side.command.stderr).splitlines()[-4:]:
                    print(f"    {type(side).__name__} said: {line}")
        print(f"    to repeat it: BEHAVIOUR_STEPS={shlex.quote('; '.join(self.history))}")


def main(compose, seed, walks, given):
    comparison, failures = Comparison(compose), 0
    for series in given.splitlines() or steps.choose(int(seed), int(walks)):
        try:
            comparison.play(series)
        except (MismatchError, UnsettledError) as error:
            comparison.report(error)
            comparison.is_in_step = False
            failures += 1
            if failures == FAILURES_MAX and not given:
                break
    if failures or given:
        return failures
    unmet = DIFFERENCES.keys() - comparison.met
    for name in sorted(unmet):
        print(f"WRONG: no step showed this listed difference: {name}")
    return bool(unmet)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
