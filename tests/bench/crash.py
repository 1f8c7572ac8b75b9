"""From a crash to serving again, in one lab host: crash.py SWARMBOX DOCKER_COMPOSE ROUNDS.
swarmbox and Docker's Compose take turns on the same engine. Each round kills another web server, so
that no back-off grows. The time runs from SIGKILL to the next answer at the published port."""

import json
import os
import select
import signal
import socket
import statistics
import sys
import tempfile
import time

from sides import execute
from table import row

SWARMBOX, COMPOSE, ROUNDS = sys.argv[1], sys.argv[2], int(sys.argv[3])
PROGRAMS = {"ours": [SWARMBOX, "compose"], "theirs": [COMPOSE]}
FIRST_PORT = {"ours": 8100, "theirs": 8200}
TRY_S = 0.02  # a lost SYN must not cost its second
LIMIT_S = 60


def await_answer(port):
    deadline = time.monotonic() + LIMIT_S
    while time.monotonic() < deadline:
        try:
            with socket.create_connection(("127.0.0.1", port), TRY_S) as client:
                client.sendall(b"GET / HTTP/1.0\r\n\r\n")
                if client.recv(4) == b"HTTP":
                    return
        except OSError:
            pass
        time.sleep(TRY_S / 4)
    sys.exit(f"port {port} does not answer")


def crash(command, port):
    await_answer(port)
    container = execute([*command, "ps", "-q", f"s{port}"]).text.strip()
    pid = execute(["docker", "inspect", "-f", "{{.State.Pid}}", container]).text
    process = os.pidfd_open(int(pid))
    begin = time.monotonic()
    signal.pidfd_send_signal(process, signal.SIGKILL)
    select.select([process], [], [])
    os.close(process)
    await_answer(port)
    return (time.monotonic() - begin) * 1000


def deploy(name, folder):
    services = {
        f"s{port}": {"image": "lab/box", "restart": "always", "ports": [f"{port}:80"]}
        for port in range(FIRST_PORT[name], FIRST_PORT[name] + ROUNDS)
    }
    with open(f"{folder}/{name}.yaml", "w") as file:
        json.dump({"name": name, "services": services}, file)
    command = [*PROGRAMS[name], "-f", file.name]
    execute([*command, "up", "-d"])
    return command


def main():
    execute([SWARMBOX, "init"])
    times = {name: [] for name in PROGRAMS}
    with tempfile.TemporaryDirectory() as folder:
        commands = {name: deploy(name, folder) for name in PROGRAMS}
        for turn in range(ROUNDS):
            for name in sorted(PROGRAMS, reverse=turn % 2 == 1):
                time.sleep(0.5)  # the engine finishes the last start
                times[name].append(crash(commands[name], FIRST_PORT[name] + turn))
    medians = [statistics.median(times[name]) for name in PROGRAMS]
    row("from a crash to serving (ms)", *medians, "goal 1.50", name="docker-compose")


main()
