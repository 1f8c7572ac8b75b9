"""Runs one stage of tests/stages.txt, and judges it by its output.

A test's last count reads "N passed, N failed", and may add ", N skipped". A test that ends badly
without having counted a failure, or that counts nothing, is one failure. A build or download is
judged by its status alone.
"""

import contextlib
import os
import re
import signal
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from stage_table import CI, PREPARATION, Stage

COUNT = re.compile(r"(?m)^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$")
# What the table's commands may call. With huge pages, the compilers need about a tenth less time.
# The trap makes the shell await a command that cleans up after a signal.
FUNCTIONS = """
make() { command $MAKE --no-print-directory BUILD="$BUILD" DEPS="$DEPS" WERROR="$WERROR" "$@"; }
build() { GLIBC_TUNABLES=glibc.malloc.hugetlb=1 make -j"$(nproc)" "$@"; }
trap 'exit 1' TERM
"""
# A lab counts as hung after HUNG_S plus HUNG_TIMES times its usual duration.
HUNG_S, HUNG_TIMES = 900, 4


@dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    seconds: int = 0
    cpu: int = 0


def judge(stage: Stage, status: int, output: str, is_ci: bool) -> tuple[Result, str]:
    """Returns the counts, and a line that explains what the output itself does not."""
    if stage.tier == PREPARATION:
        if status:
            return Result(failed=1), f"FAIL  ended with status {status}\n"
        return Result(passed=1), ""
    counts = COUNT.findall(output)
    result = Result(*(int(number or 0) for number in counts[-1])) if counts else Result()
    if result.failed:
        return result, ""
    must_be_whole = is_ci and stage.file and stage.tier in CI and "skips" not in stage.marks
    if status or result == Result():
        why = f"ended with status {status} after counting {result.passed} tests"
    elif result.skipped and must_be_whole:
        why = "no test of this stage may be skipped"
    else:
        return result, ""
    result.failed = 1
    return result, f"FAIL  {why}\n"


class Run:
    """A stage's process group. Its output goes to a file in `logs`."""

    def __init__(self, stage: Stage, logs: Path, place: int, nice: int) -> None:
        self.stage, self.place, self.began = stage, place, time.monotonic()
        self.cpu_file = logs / f"{stage.name}.{os.getpid()}.cpu"
        # Start a new log file, because another run of this stage may still write to the old one.
        (logs / stage.name).unlink(missing_ok=True)
        self.log = (logs / stage.name).open("a+", buffering=1)
        # Keep descriptors open (close_fds=False), because make's job server needs them.
        self.process = subprocess.Popen(
            ["nice", f"-n{nice}", "bash", "-c", FUNCTIONS + stage.command],
            env={**os.environ, **self.lab_variables()}, stdin=subprocess.DEVNULL, stdout=self.log,
            stderr=self.log, close_fds=False, process_group=0)

    def lab_variables(self) -> dict[str, str]:
        prefix = os.environ.get("LAB_NAME") or f"lab{os.getpid()}x"
        limit = os.environ.get("LAB_LIMIT_S") or HUNG_S + HUNG_TIMES * self.stage.seconds
        variables = {"LAB_NAME": f"{prefix}{self.place}", "LAB_LIMIT_S": str(limit),
                     "LAB_CPU_FILE": str(self.cpu_file)}
        if "disk" in self.stage.marks:
            variables["LAB_ON_DISK"] = "1"
        return variables

    def output(self) -> str:
        file = self.log.fileno()
        return os.pread(file, os.fstat(file).st_size, 0).decode(errors="replace")

    def result(self) -> Result | None:
        """Returns None while the stage runs."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if not pid:
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        is_ci = os.environ.get("CI") == "true"
        result, line = judge(self.stage, self.process.returncode, self.output(), is_ci)
        self.log.write(line)
        cpu = usage.ru_utime + usage.ru_stime
        if self.cpu_file.exists():
            cpu = max(cpu, sum(map(int, self.cpu_file.read_text().split())) / 1e6)
            self.cpu_file.unlink()
        result.seconds, result.cpu = round(time.monotonic() - self.began), round(cpu)
        return result

    def stop(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
