"""The one queue of builds and tests: the longest starts first, as soon as it has what it needs.

All other work yields to the labs. Each core has one lab, and more start while these
leave time: on a full machine, their health checks and clients would only waste it. One build runs
at a time: it uses all cores, and two makes in one folder would write the same files.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import time
from dataclasses import astuple
from pathlib import Path

import stage_table
from stage_run import Result, Run
from stage_table import PREPARATION, Stage

NICE = {"lab": 0, "download": 0, "build": 3, "test": 10}
SAMPLE_S, SPARE = 3, 0.1  # a further lab starts after so long with this share of spare time
PROGRESS_S = 20  # between two lines of progress, except on a terminal
NOTABLE = re.compile(r"(?m)^(?:SKIP|KNOWN|.*: warning: ).*\n")


def cores() -> int:
    return len(os.sched_getaffinity(0))


def tell(text: str) -> None:
    """On a terminal, the text replaces the line of progress."""
    print("\r\033[K" * sys.stdout.isatty() + text, end="", flush=True)


class Load:
    """Watches the time in which the cores are idle, or do work that yields."""

    def __init__(self) -> None:
        self.restart()

    def restart(self) -> None:
        self.since = time.monotonic()
        ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:8]]
        _, nice, _, idle, iowait, _, _ = ticks
        # Niced work gets a share even on a full machine, so only a part of it counts as spare time.
        self.spare, self.all = nice / 4 + idle + iowait, sum(ticks)

    def has_spare_time(self) -> bool:
        """Is true at most once for each sample."""
        if time.monotonic() - self.since < SAMPLE_S:
            return False
        spare, total = self.spare, self.all
        self.restart()
        return self.spare - spare >= SPARE * (self.all - total)


class Passes:
    """Remembers the stages that have passed, with a hash of their inputs (tools/inputs)."""

    def __init__(self, logs: Path) -> None:
        self.logs = logs
        self.inputs: dict[str, str] = {}

    def recall(self, stage: Stage) -> Result | None:
        if stage.tier in (PREPARATION, "hunt"):
            return None
        command = ["tools/inputs", stage.name, *([str(stage.file)] if stage.file else [])]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            return None
        self.inputs[stage.name] = done.stdout + stage.command
        try:
            inputs, *numbers = json.loads((self.logs / f"{stage.name}.passed").read_text())
        except (OSError, ValueError):
            return None
        return Result(*numbers) if inputs == self.inputs[stage.name] else None

    def note(self, stage: Stage, result: Result) -> None:
        file = self.logs / f"{stage.name}.passed"
        if stage.name in self.inputs and result.passed and not result.failed:
            file.write_text(json.dumps([self.inputs[stage.name], *astuple(result)]))
        else:
            file.unlink(missing_ok=True)


class Queue:
    """A need that is not among the stages counts as met. Only a failure's output is printed."""

    def __init__(self, stages: list[Stage], logs: Path, lab_jobs: int | None) -> None:
        chains = stage_table.chains(stages)
        self.waiting = sorted(stages, key=lambda stage: -chains[stage.name])
        self.stages = {stage.name: stage for stage in stages}
        # Some tests mostly wait, so one more of them keeps the cores busy.
        self.places = {"lab": lab_jobs or cores(), "test": cores() + 1, "build": 1, "download": 1}
        self.labs_max = lab_jobs or stage_table.LABS_PER_CORE * cores()
        self.load = Load()
        self.logs = logs
        self.running: list[Run] = []
        self.results: dict[str, Result] = {}
        self.passes: Passes | None = None
        self.prints_all = False
        self.printed = 0  # of the output of a stage that runs alone
        self.began = self.shown = time.monotonic()

    def run(self) -> dict[str, Result]:
        self.logs.mkdir(parents=True, exist_ok=True)
        try:
            self.start_ready()
            while self.running or self.waiting:
                time.sleep(0.05)
                if self.collect() or not self.running:
                    self.start_ready()
                if self.load.has_spare_time():
                    self.start_ready(min(self.taken("lab") + 1, self.labs_max))
                self.show_progress()
        finally:
            for run in self.running:
                run.stop()
            for run in self.running:
                run.process.wait()
        return self.results

    def taken(self, lane: str) -> int:
        return sum(run.stage.lane == lane for run in self.running)

    def start_ready(self, labs: int = 0) -> None:
        places = {**self.places, "lab": max(labs, self.places["lab"])}
        for stage in list(self.waiting):
            needs = [need for need in stage.needs if need in self.stages]
            has_place = self.taken(stage.lane) < places[stage.lane]
            if has_place and all(need in self.results for need in needs):
                self.waiting.remove(stage)
                self.start(stage, [need for need in needs if not self.results[need].passed])

    def start(self, stage: Stage, lacking: list[str]) -> None:
        if lacking:
            tell(f"SKIP  {stage.name}: it needs {lacking[0]}\n")
            self.results[stage.name] = Result(skipped=1)
        elif self.passes and (result := self.passes.recall(stage)):
            skips = f", and skipped {result.skipped}: see its output" if result.skipped else ""
            tell(f"== {stage.name} has passed with these inputs{skips}\n")
            self.results[stage.name] = result
        else:
            tell(f"-- {stage.name} begins\n")
            place = min(set(range(1, len(self.running) + 2)) - {run.place for run in self.running})
            self.running.append(Run(stage, self.logs, place, NICE[stage.lane]))

    def collect(self) -> bool:
        """Returns whether a stage has ended."""
        ended = [(run, result) for run in self.running if (result := run.result())]
        for run, result in ended:
            name, output = run.stage.name, run.output()
            self.running.remove(run)
            run.log.close()
            self.results[name] = result
            if self.passes:
                self.passes.note(run.stage, result)
            if self.prints_all:
                tell(output[self.printed:])
                self.printed = 0
            else:
                tell(f"== {name}\n{output}" if result.failed else "".join(NOTABLE.findall(output)))
            tell(f"== {name}: {result.passed} passed, {result.failed} failed "
                 f"in {result.seconds} s, {result.cpu} s of CPU\n")
        return bool(ended)

    def show_progress(self) -> None:
        now, is_terminal = time.monotonic(), sys.stdout.isatty()
        if self.prints_all and self.running and 1 in (len(self.stages), self.labs_max):
            output = self.running[0].output()
            end = output.rfind("\n") + 1
            tell(output[self.printed:end])
            self.printed = end
        elif self.running and now - self.shown >= (1 if is_terminal else PROGRESS_S):
            self.shown = now
            minutes, seconds = divmod(round(now - self.began), 60)
            names = " ".join(run.stage.name for run in self.running)
            count = f"{len(self.results)} of {len(self.stages)}"
            line = f"   {minutes}:{seconds:02}  {count} done  {names}"
            if len(self.running) == 1:
                last = self.running[0].output().rstrip().rpartition("\n")[2]
                line += f" [{' '.join(re.findall('[!-~]+', last))[:60]}]"
            tell(line[:shutil.get_terminal_size().columns - 1] if is_terminal else line + "\n")
