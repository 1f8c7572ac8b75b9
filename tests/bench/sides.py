"""Runs and times the commands of swarmbox and of its peer, and checks what they have done."""

import http.client
import json
import os
import re
import shlex
import socket
import subprocess
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Any

LIMIT_S = 900  # for one command or wait; it only ends what hangs
LATE_S = 30  # for what an engine still does after a command
TEXT_BYTES = 1 << 20

Json = dict[str, Any]


class Failure(Exception):
    """A command has failed, or has not done what its time stands for."""


@dataclass(frozen=True)
class Result:
    began: float  # by the wall clock, which the engines share
    ms: float
    text: str  # the output's first TEXT_BYTES
    lines: int
    size: int


def execute(
    words: Sequence[str],
    folder: Path | None = None,
    variables: Mapping[str, str] | None = None,
    stdin: Path | None = None,
) -> Result:
    """Runs a command, which must succeed, with its output in a pipe."""
    text, lines, size = bytearray(), 0, 0
    env = {**os.environ, **(variables or {})}
    with open(stdin or os.devnull, "rb") as source, tempfile.TemporaryFile() as errors:
        began, begin = time.time(), time.monotonic()
        with subprocess.Popen(
            words, bufsize=0, cwd=folder, env=env,
            stdin=source, stdout=subprocess.PIPE, stderr=errors,
        ) as process:
            assert process.stdout
            watchdog = threading.Timer(LIMIT_S, process.kill)
            watchdog.daemon = True
            watchdog.start()
            while piece := process.stdout.read(1 << 16):
                text += piece[: TEXT_BYTES - len(text)]
                lines += piece.count(b"\n")
                size += len(piece)
        ms = (time.monotonic() - begin) * 1000
        watchdog.cancel()
        if process.returncode:
            errors.seek(0)
            said = errors.read()[-1000:].decode(errors="replace")
            raise Failure(f"{shlex.join(words)}: status {process.returncode}: {said}")
    return Result(began, ms, text.decode(errors="replace"), lines, size)


def wait_until(what: str, is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + LIMIT_S
    while not is_done():
        if time.monotonic() > deadline:
            raise Failure(f"not within {LIMIT_S} s: {what}")
        time.sleep(0.05)


def expect(what: str, got: object, wanted: object) -> None:
    if got != wanted:
        raise Failure(f"{what}: {got}, and not {wanted}")


@contextmanager
def ask(address: str, path: str) -> Iterator[http.client.HTTPResponse]:
    """Sends a GET to a Unix socket."""
    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(LIMIT_S)
        line.connect(address)
        connection = http.client.HTTPConnection("localhost")
        connection.sock = line
        connection.request("GET", path, headers={"X-Swarmbox-Level": "255"})
        with connection.getresponse() as answer:
            expect(f"the status of {path}", answer.status, 200)
            yield answer


@dataclass(frozen=True)
class Place:
    """Where the containers run."""

    title: str
    host: str
    engine: str  # its socket, for the checks
    docker_host: str
    shell: tuple[str, ...]  # runs a script there

    def get(self, path: str) -> Any:
        with ask(self.engine, path) as answer:
            return json.load(answer)


@dataclass(frozen=True)
class Side:
    """A project, and the programs that manage it. Its folder has its name."""

    name: str
    place: Place
    programs: Mapping[str, Sequence[str]]  # what stands for a command's first word
    variables: Mapping[str, str] = field(default_factory=dict)

    @property
    def folder(self) -> Path:
        return Path(self.name).absolute()

    def write(self, project: Json, file: str = "compose.yaml") -> None:
        self.folder.mkdir(exist_ok=True)
        (self.folder / file).write_text(json.dumps(project))

    def run(self, command: str, stdin: Path | None = None) -> Result:
        first, *rest = shlex.split(command)
        words = [*self.programs.get(first, [first]), *rest]
        return execute(words, self.folder, self.variables, stdin)

    def containers(self) -> list[Json]:
        """Returns those whose name begins with the project's, as the engine lists them."""
        listed = self.place.get("/containers/json?all=1")
        return [one for one in listed if one["Names"][0].startswith(f"/{self.name}")]


def our_programs(swarmbox: str) -> dict[str, list[str]]:
    return {applet: [swarmbox, applet] for applet in ("compose", "service", "stack", "volume")}


Check = Callable[[Side, Result], None]


def prints(pattern: str, count: int | None = None) -> Check:
    """So many lines match, or else at least one. NAME stands for the project's name."""

    def check(side: Side, result: Result) -> None:
        wanted = re.compile(pattern.replace("NAME", side.name))
        found = sum(1 for line in result.text.splitlines() if wanted.search(line))
        if not (found if count is None else found == count):
            raise Failure(f"{found} lines match {wanted.pattern} in {result.text[:500]!r}")

    return check


def prints_lines(count: int, width: int) -> Check:
    """Each line may have a prefix."""

    def check(_: Side, result: Result) -> None:
        expect("lines", result.lines, count)
        if result.size < count * width:
            raise Failure(f"{count} lines have only {result.size} bytes")

    return check


def prints_bytes(least: int, most: int) -> Check:
    def check(_: Side, result: Result) -> None:
        if not least <= result.size <= most:
            raise Failure(f"{result.size} bytes, and not {least} to {most}")

    return check


def leaves(**states: int) -> Check:
    """The engine has exactly so many containers in each state when the command has returned."""

    def check(side: Side, _: Result) -> None:
        expect("containers", Counter(one["State"] for one in side.containers()), Counter(states))

    return check


def starts(count: int, running: int) -> Check:
    """So many containers run, of which the command has started count."""

    def check(side: Side, result: Result) -> None:
        ids = [one["Id"] for one in side.containers() if one["State"] == "running"]
        expect("running containers", len(ids), running)
        times = (side.place.get(f"/containers/{one}/json")["State"]["StartedAt"] for one in ids)
        new = sum(datetime.fromisoformat(at).timestamp() > result.began for at in times)
        expect("started containers", new, count)

    return check


def finished_ms(side: Side, result: Result, check: Check) -> float:
    """Returns the time until the check holds, for a command that may return before that."""
    ms = result.ms
    while True:
        try:
            check(side, result)
            return ms
        except Failure:
            if ms > result.ms + LATE_S * 1000:
                raise
        time.sleep(0.005)
        ms = (time.time() - result.began) * 1000


def removes_all(side: Side, result: Result) -> None:
    """Also waits for the network, whose bridge a node removes after the command has returned."""
    leaves()(side, result)
    wait_until(
        f"the network of {side.name} is gone",
        lambda: not any(side.name in one["Name"] for one in side.place.get("/networks")),
    )
