"""The second table of tests/bench/compose: how costs grow with a project, and with the swarm.
At most two services of a project have a container, so that the engine's work stays the same."""

import json
import statistics
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from sides import Json, Side, ask, expect, leaves, removes_all, starts, wait_until

API = "/run/swarmbox/docker.sock"
RUNNING = 2
UP = "compose up -d --home h1"
# The daemon has finished a command's work when it uses less CPU time than this in 100 ms.
IDLE_MS = 2
COMMANDS = {
    "`up`": (UP, starts(RUNNING, RUNNING)),
    "`up` without a change": ("compose up -d", starts(0, RUNNING)),
    "`stop`": ("compose stop", leaves(exited=RUNNING)),
    "`start`": ("compose start", starts(RUNNING, RUNNING)),
    "the page's view": None,
    "`down -v`": ("compose down -v", removes_all),
}


@dataclass(frozen=True)
class Part:
    """Rows that are measured together. Each gets a figure for the small case and for the large."""

    titles: list[str]
    measure: Callable[[], Iterator[tuple[float, float]]]


def project(count: int, running: int) -> Json:
    services: Json = {f"s{i}": {"image": "lab/box"} for i in range(count)}
    for i in range(running, count):
        services[f"s{i}"]["deploy"] = {"replicas": 0}
    if not running:
        return {"services": services}
    services["s0"]["volumes"] = ["data:/data"]
    # Use a wide subnet: each service needs an address, and a default network has too few for 300.
    wide = {"ipam": {"config": [{"subnet": "10.99.0.0/22"}]}}
    return {"services": services, "volumes": {"data": {}}, "networks": {"default": wide}}


def read_view(count: int) -> None:
    """Reads the page's stream up to the end of its first picture."""
    kinds = []
    with ask(API, "/swarm/view") as answer:
        for line in answer:
            kinds.append(json.loads(line)["type"])
            if kinds[-1] == "ready":
                break
    expect("services in the view", kinds.count("service"), count)


class Growth:
    def __init__(self, side: Side, daemon: int, size: float, rounds: int) -> None:
        self.side, self.daemon, self.rounds = side, daemon, rounds
        self.few, self.many = (max(3, round(count * min(size, 1))) for count in (30, 300))
        self.others = max(1, round(100 * min(size, 1)))

    def parts(self) -> list[Part]:
        """The last one leaves its projects behind."""
        cpu = f"The daemon's CPU ms for %s: {self.few} services; {self.many}"
        again = "`up` without a change"
        return [
            Part([cpu % command for command in COMMANDS], self.daemon_cpu),
            Part([f"Round trips of {again}: 3 services; {self.many}"], self.round_trips),
            Part([f"Milliseconds for {again}: alone; beside {self.others} projects"], self.crowded),
        ]

    def cpu_ms(self) -> float:
        threads = Path(f"/proc/{self.daemon}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e6

    def is_idle(self) -> bool:
        before = self.cpu_ms()
        time.sleep(0.1)
        return self.cpu_ms() - before < IDLE_MS

    def settle(self) -> float:
        wait_until("the daemon is idle", self.is_idle)
        return self.cpu_ms()

    def perform(self, title: str, count: int) -> None:
        if step := COMMANDS[title]:
            command, check = step
            check(self.side, self.side.run(command))
        else:
            read_view(count)

    def daemon_cpu(self) -> Iterator[tuple[float, float]]:
        used: dict[tuple[str, int], list[float]] = defaultdict(list)
        before = self.settle()
        for count in (self.few, self.many) * self.rounds:
            self.side.write(project(count, RUNNING))
            for title in COMMANDS:
                self.perform(title, count)
                after = self.settle()
                used[title, count].append(after - before)
                before = after
        for title in COMMANDS:
            few, many = used[title, self.few], used[title, self.many]
            yield statistics.median(few), statistics.median(many)

    def round_trips(self) -> Iterator[tuple[float, float]]:
        yield self.count_turns(3), self.count_turns(self.many)

    def count_turns(self, count: int) -> int:
        """Counts by tests/lab/cluster/turns.py, whose first line is the connection."""
        turns, relay = Path("turns"), Path("counted.sock").absolute()
        counted = replace(self.side, variables={"SWARMBOX_HOST": f"unix://{relay}"})
        self.side.write(project(count, RUNNING))
        self.perform("`up`", count)
        self.settle()
        turns.write_text("")
        starts(0, RUNNING)(counted, counted.run("compose up -d"))
        found = len(turns.read_text().splitlines())
        self.perform("`down -v`", count)
        return found

    def unchanged_ms(self) -> float:
        """The command is short, so it runs more often than the others."""
        self.settle()
        results = [self.side.run("compose up -d") for _ in range(5 * self.rounds)]
        starts(0, RUNNING)(self.side, results[0])
        return statistics.median(result.ms for result in results)

    def crowded(self) -> Iterator[tuple[float, float]]:
        self.side.write(project(5, RUNNING))
        self.perform("`up`", 5)
        alone = self.unchanged_ms()
        for i in range(self.others):
            other = replace(self.side, name=f"other{i}")
            other.write(project(5, 0))
            other.run(UP)
        expect("services", self.side.run("service ls -q").lines, 5 * (self.others + 1))
        yield alone, self.unchanged_ms()
