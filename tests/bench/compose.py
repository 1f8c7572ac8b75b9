"""Measures and prints the tables of tests/bench/compose, which has made the lab and describes the
variables: compose.py SWARMBOX DOCKER_COMPOSE DAEMON_PID. Runs on the manager, in $LAB_TMP.
Descriptor 9 is the worker's /run."""

import os
import re
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import replace

from commands import Cycle, Project, Row
from growth import Growth
from sides import Failure, Place, Side, finished_ms, our_programs

SWARMBOX, COMPOSE, DAEMON = sys.argv[1], sys.argv[2], int(sys.argv[3])
ROWS = os.environ.get("ROWS", "")
SIZE = float(os.environ.get("SIZE", 1))
ROUNDS = int(os.environ.get("ROUNDS", 3))
MANAGER = Place("manager", "h1", "/run/docker.sock", "unix:///run/docker.sock", ("sh", "-c"))
WORKER = Place("worker", "h2", "worker.sock", "ssh://root@h2", ("ssh", "h2"))
WORKER_ITSELF = replace(
    WORKER, title="worker-itself", docker_host=f"unix:///proc/{os.getpid()}/fd/9/docker.sock"
)
BEGIN = time.monotonic()

Figures = tuple[float, float]
# Maps each row's title to its two figures, or to None after a failure.
Column = dict[str, Figures | None]


def tell(text: str) -> None:
    """Only the tables go to standard output."""
    print(f"{time.monotonic() - BEGIN:4.0f} s  {text}", file=sys.stderr, flush=True)


def is_chosen(table: str, titles: Iterable[str], by_default: bool = True) -> bool:
    if not ROWS:
        return by_default
    return any(re.search(ROWS, title) for title in (table, *titles) if title)


class Turns:
    """The same project twice in one place: swarmbox's, and Compose's."""

    def __init__(self, place: Place) -> None:
        self.project = Project(SIZE, place)
        self.ours = Side("ours", place, our_programs(SWARMBOX))
        variables = {"DOCKER_HOST": place.docker_host, "DOCKER_CONFIG": os.path.abspath("docker")}
        self.theirs = Side("theirs", place, {"compose": [COMPOSE]}, variables)
        self.ours.write(self.project.file("stacked", {}), "stack.yaml")
        self.times: dict[tuple[Row, str], list[float]] = defaultdict(list)

    def take(self, rows: Sequence[Row], turn: int = 0) -> None:
        """Runs each row on both sides. The side that begins changes with the turn."""
        for row in rows:
            commands = [(self.ours, row.ours), (self.theirs, row.theirs)]
            for side, command in reversed(commands) if turn % 2 else commands:
                if isinstance(command, Row):
                    continue
                side.write(self.project.file(side.name, row.change))
                try:
                    result = side.run(command, row.stdin)
                    ms = finished_ms(side, result, row.until) if row.until else result.ms
                    if row.check:
                        row.check(side, result)
                except (Failure, OSError) as why:
                    raise Failure(f"{side.name}, {command}: {why}") from why
                self.times[row, side.name].append(ms)

    def medians(self, row: Row) -> Figures:
        peer = row.theirs if isinstance(row.theirs, Row) else row
        return (
            statistics.median(self.times[row, "ours"]),
            statistics.median(self.times[peer, "theirs"]),
        )

    def measure(self, cycle: Cycle) -> Column:
        shown = [row for row in cycle.rows if row.title]
        self.times.clear()
        try:
            self.take(cycle.before)
            for turn in range(ROUNDS):
                self.take(cycle.rows, turn)
        except Failure as why:
            tell(f"FAIL  {why}")
            self.take([self.project.clear, self.project.up])
            return {row.title: None for row in shown}
        for row in shown:
            ours, theirs = self.medians(row)
            tell(f"{self.ours.place.title}: {row.title}: {ours:.0f} ms, the peer {theirs:.0f}")
        return {row.title: self.medians(row) for row in shown}


def measure_commands(place: Place) -> Column:
    turns = Turns(place)
    cycles = [
        cycle for cycle in turns.project.cycles()
        if is_chosen("commands", (row.title for row in cycle.rows), cycle.is_daily)
    ]
    column: Column = {}
    if cycles:
        turns.take([turns.project.up])
        for cycle in cycles:
            column |= turns.measure(cycle)
        turns.take([turns.project.clear])
    return column


def measure_growth() -> Column:
    side = Side("grown", MANAGER, our_programs(SWARMBOX))
    column: Column = {}
    for part in Growth(side, DAEMON, SIZE, ROUNDS).parts():
        if is_chosen("growth", part.titles):
            try:
                column |= zip(part.titles, part.measure(), strict=True)
                tell(f"growth: {part.titles[-1]}")
            except Failure as why:
                tell(f"FAIL  {why}")
                column |= dict.fromkeys(part.titles)
                side.run("compose down -v")
    return column


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 10 or value == round(value) else f"{value:.1f}"


def beside_peer(column: Column, title: str) -> list[str]:
    if title not in column:
        return ["", ""]
    figures = column[title]
    return [f"{figures[0] / figures[1]:.2f}", number(figures[1])] if figures else ["failed", ""]


def grown(figures: Figures | None) -> list[str]:
    if not figures:
        return ["failed", "", ""]
    return [*map(number, figures), f"{figures[1] / figures[0]:.1f}"]


def print_table(heads: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    if rows:
        for cells in heads, ["---", *["---:"] * (len(heads) - 1)], *rows:
            print(f"| {' | '.join(cells)} |")
        print(flush=True)


def main() -> int:
    known = {place.title: place for place in (MANAGER, WORKER, WORKER_ITSELF)}
    titles = os.environ.get("PLACES", "manager worker").split()
    if not titles or set(titles) - set(known):
        sys.exit(f"PLACES takes one or more of: {' '.join(known)}")
    columns = [measure_commands(known[title]) for title in titles]
    rows = dict.fromkeys(row for column in columns for row in column)
    print_table(
        ["Command", *(head for title in titles for head in (f"On a {title}", "The peer's ms"))],
        [[row, *(cell for one in columns for cell in beside_peer(one, row))] for row in rows],
    )
    growth = measure_growth()
    print_table(
        ["Growth", "Small", "Large", "Ratio"], [[row, *grown(growth[row])] for row in growth]
    )
    if not growth and not rows:
        sys.exit(f"no row matches ROWS={ROWS}")
    return int(any(None in column.values() for column in (*columns, growth)))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"FAIL  {failure}")
