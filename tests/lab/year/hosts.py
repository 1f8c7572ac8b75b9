"""The lab's hosts, and commands on them. Host 1 is the manager, and has the shop's checkout."""

import ctypes
import functools
import os
import signal
import socket
import subprocess
import time
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

HOSTS = (1, 2, 3)
MANAGER = 1
CHECKOUT = "/srv/shop"
PATIENCE_S = int(os.environ.get("PATIENCE_S", "60"))
# This program runs in the mount namespace of the lab's network. Hosts must boot from the test's own
# mount namespace.
LAB = ("nsenter", "-t", os.environ.get("TEST_PID", ""), "-m", "-w", "--", os.environ.get("LAB", ""))

Container = namedtuple("Container", "host id name service")


class ViolationError(Exception):
    """An operator or a client has seen something wrong."""


def require(condition, complaint):
    if not condition:
        raise ViolationError(complaint)


def eventually(seconds, check):
    """Repeats a check until it passes. It gives up PATIENCE_S after a quiet machine's time."""
    end = time.monotonic() + seconds + PATIENCE_S
    while True:
        try:
            return check()
        except ViolationError:
            if time.monotonic() > end:
                raise
        time.sleep(0.3)


def lab(*words):
    """Runs tools/lab, which must succeed, and returns its output."""
    done = subprocess.run([*LAB, *map(str, words)], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"{' '.join(done.args)}: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def on_all(function):
    with ThreadPoolExecutor() as pool:
        return list(pool.map(function, HOSTS))


@functools.cache
def address(host):
    return lab("ip", host)


@functools.cache
def checkout(host):
    """Returns where the host's folder CHECKOUT is, seen from outside."""
    return Path(lab("dir", host) + CHECKOUT)


def mount_disk(host):
    """Gives the host a /srv of its own, whose files outlast a power cut."""
    checkout(host).mkdir(parents=True, exist_ok=True)
    lab("x", host, "mount", "--bind", checkout(host).parent, "/srv")


def start_daemon(host):
    role = "manager" if host == MANAGER else "worker"
    lab("x", host, os.environ["SWARMBOX"], role, "--foreground=false")


def containers():
    """Returns the shop's running containers, by the engines' own word."""
    def ask(host):
        lines = lab("d", host, "ps", "--filter", "label=com.docker.compose.project=shop",
                    "--format", '{{.ID}} {{.Names}} {{.Label "com.docker.compose.service"}}')
        return [Container(host, *line.split()) for line in lines.splitlines()]
    return sum(on_all(ask), [])


def pid_of(container):
    return lab("d", container.host, "inspect", "-f", "{{.State.Pid}}", container.id)


def connect_inside(container, port):
    """Connects to a port of the container's loopback, like a client in `docker exec`."""
    path = f"/proc/{lab('pid', container.host)}/root/proc/{pid_of(container)}/ns/net"

    def connect():
        with open(path, "rb") as namespace:
            require(ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, f"cannot enter {path}")
        return socket.create_connection(("127.0.0.1", port))
    with ThreadPoolExecutor() as pool:  # Only that thread changes its namespace.
        return pool.submit(connect).result()


class Command:
    """A shell's line, which runs in the background. After its end, it has a status and a text."""

    def __init__(self, line, host=MANAGER):
        self.line, self.status, self.text = line, None, ""
        script = f'swarmbox() {{ "$SWARMBOX" "$@"; }}; cd {CHECKOUT} && {line}'
        self.process = subprocess.Popen(
            [*LAB, "x", str(host), "sh", "-c", script], stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True)

    def __str__(self):
        return f"'{self.line}' exited with {self.status}:\n{self.text}"

    def has_ended(self):
        return self.process.poll() is not None

    def kill(self):
        if not self.has_ended():
            with suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)

    def wait(self):
        try:
            self.text = self.process.communicate(timeout=90 + PATIENCE_S)[0].strip()
        except subprocess.TimeoutExpired:
            self.kill()
            text = self.process.communicate()[0]
            raise ViolationError(f"'{self.line}' does not end:\n{text}") from None
        self.status = self.process.returncode
        return self


def run(line, host=MANAGER):
    """Runs a shell's line, which must succeed, and returns its output."""
    command = Command(line, host).wait()
    require(command.status == 0, command)
    return command.text
