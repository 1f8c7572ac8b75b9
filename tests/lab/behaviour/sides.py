"""A host with Docker's Compose, and one with swarmbox: what a step does there, and what shows then.

Facts come from the engine and from inside the containers, never from the program under test. They
are a dictionary, in which what does not exist or answer has no key:

    ("command", "status")    the exit status of a compose command
    ("command", "output")    after `print`: its lines, sorted; or the parts that match a pattern
    ("db-1", "state")        running, starting, unhealthy, paused, created, or "exited STATUS"
    ("db-1", "container")    same, restarted or new, since the last step
    ("db-1", "version")      how often its service was changed in the file
    ("db-1", "/named")       kept or empty: whether it has the file that an earlier step left there
    ("web-1", "/bound")      the text in its read-only bind
    ("name", "store")        which service answers the running containers at that name
    ("port", "8081")         which service answers a client outside
"""

import http.client
import json
import os
import re
import shlex
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import project

LIMIT_S = 30 + int(os.environ["PATIENCE_S"])
ASK = 'for to; do echo "$to $(busybox timeout 10 wget -qO- http://$to/)" & done; wait'


class UnsettledError(Exception):
    """A side is still on its way to the step's result."""


def run(*words, check=True):
    return subprocess.run(
        [str(word) for word in words],
        input="piped\n",
        capture_output=True,
        text=True,
        check=check,
    )


def lab(*words, check=True):
    return run(os.environ["LAB"], *words, check=check)


def ask(enter, addresses):
    """Returns the answer of each address to a client that is started by the words `enter`."""
    done = run(*enter, "busybox", "env", "-i", "sh", "-c", ASK, "-", *addresses, check=False)
    if done.returncode:
        raise UnsettledError(f"no client: {done.stderr}")
    return dict(line.split(" ", 1) for line in done.stdout.splitlines())


def state_of(container):
    state = container["State"]
    if state["Status"] == "exited":
        return f"exited {state['ExitCode']}"
    health = state.get("Health", {}).get("Status", "healthy")
    return health if state["Status"] == "running" and health != "healthy" else state["Status"]


def is_running(container):
    return container["State"]["Status"] == "running"


def replica_of(labels):
    number = labels.get("com.docker.compose.container-number", "run")
    return f"{labels['com.docker.compose.service']}-{number}"


def run_of(container):
    return container["Id"], container["State"]["StartedAt"]


class Side:
    def __init__(self, host, *program):
        self.host, self.program = host, program
        self.address = lab("ip", host).stdout.strip()
        self.folder = Path(f"host{host}").absolute()
        (self.folder / "bound").mkdir(parents=True)
        for name, text in (project.FILES | {".env": f"SIDE={host}"}).items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(text)
        self.find_root()
        self.file = self.command = self.output = None
        self.before, self.now = {}, {}  # the containers by replica: before the step, and last seen
        self.doomed = None  # the run of a container that the step ends

    def find_root(self):
        self.root = Path(f"/proc/{lab('pid', self.host).stdout.strip()}/root")

    def process(self, container):
        return self.root / f"proc/{container['State']['Pid']}"

    def get(self, path, at="run/docker.sock"):
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(LIMIT_S)
            client.connect(str(self.root / at))
            connection = http.client.HTTPConnection("engine")
            connection.sock = client
            connection.request("GET", path)
            response = connection.getresponse()
            if response.status != 200:
                raise UnsettledError(f"{path}: {response.read()}")
            return json.load(response)

    # ---- steps ----

    def do(self, step):
        verb, *words = (project.PROBE if word == "PROBE" else word for word in shlex.split(step))
        self.command = self.doomed = self.output = None
        getattr(self, "do_" + verb.replace("-", "_"))(*words)

    def do_compose(self, *words):
        (self.folder / "compose.yaml").write_text(json.dumps(self.file))
        command = ["env", "-C", self.folder, "timeout", 2 * LIMIT_S, *self.program, *words]
        self.command = lab("x", self.host, *command, check=False)

    def do_print(self, *words):
        words, pattern = (words[:-2], words[-1]) if "|" in words else (words, ".+")
        self.do_compose(*words)
        self.output = sorted(re.findall(pattern, self.command.stdout))

    def do_await(self, *words):
        self.do_compose("up", "-d", words[-1])
        self.do_compose("wait", *words)

    def do_take(self, name):
        path = self.folder / name
        self.output = [path.read_text()] if path.exists() else []
        path.unlink(missing_ok=True)

    def do_reset(self):
        self.file = project.first_file()
        self.do_write("first")
        self.do_compose("down", "-v", "--remove-orphans")

    def do_change(self, service):
        variables = self.file["services"][service].setdefault("environment", {"VERSION": 0})
        variables["VERSION"] += 1

    def do_add(self, service):
        self.file["services"][service] = dict(project.OPTIONAL[service])

    def do_drop(self, service):
        self.file["services"].pop(service, None)

    def do_write(self, text):
        (self.folder / "bound/text").write_text(text)

    def do_exit(self, replica, status):
        self.doomed = run_of(self.before[replica])
        pid = self.before[replica]["State"]["Pid"]
        lab("x", self.host, "kill", "-s", project.SIGNALS[status], pid)

    def do_docker_kill(self, replica):
        self.doomed = run_of(self.before[replica])
        lab("d", self.host, "kill", self.before[replica]["Id"])

    def do_docker_start(self, service):
        lab("d", self.host, "start", self.before[f"{service}-1"]["Id"])

    def do_fail_check(self, replica):
        (self.process(self.before[replica]) / "root/sick").touch()

    def do_pass_check(self, replica):
        (self.process(self.before[replica]) / "root/sick").unlink(missing_ok=True)

    def do_restart_engine(self):
        lab("stop", self.host)
        lab("start", self.host)

    def do_reboot(self):
        lab("crash", self.host)
        lab("boot", self.host)
        self.find_root()

    # ---- facts ----

    def containers(self):
        """Returns the newest container of each replica. The older ones must have ended."""
        found = [
            self.get(f"/containers/{c['Id']}/json") for c in self.get("/containers/json?all=1")
        ]
        newest = {}
        for container in sorted(found, key=lambda c: c["Created"].rstrip("Z")):
            replica = replica_of(container["Config"]["Labels"])
            if replica in newest and is_running(newest[replica]):
                raise UnsettledError(f"an older container of {replica} runs")
            newest[replica] = container
        return newest

    def container_facts(self, replica, container):
        state, old = state_of(container), self.before.get(replica)
        if state in ("restarting", "removing"):
            raise UnsettledError(f"{replica} is {state}")
        variables = dict(pair.split("=", 1) for pair in container["Config"]["Env"])
        facts = {"state": state, "container": "new", "version": variables.get("VERSION", "0")}
        if old and old["Id"] == container["Id"]:
            facts["container"] = "same" if run_of(old) == run_of(container) else "restarted"
        if not is_running(container):
            return facts
        root = self.process(container) / "root"
        if run_of(container) == self.doomed:
            raise UnsettledError(f"{replica} has not ended")
        verdict = "unhealthy" if (root / "sick").exists() else "running"
        if state != verdict and replica != "slow-1":  # its first check is a day away
            raise UnsettledError(f"{replica} is still {state}")
        for folder in project.FOLDERS:
            if (root / folder).is_dir():
                facts["/" + folder] = "kept" if (root / folder / "mark").exists() else "empty"
        if (root / "bound").is_dir():
            facts["/bound"] = (root / "bound/text").read_text()
        return facts

    def ask_from(self, container):
        spaces = self.process(container) / "ns"
        enter = ["nsenter", f"--net={spaces}/net", f"--mount={spaces}/mnt"]
        answers = ask(enter, ["127.0.0.1", *project.NAMES])
        if not answers["127.0.0.1"]:
            raise UnsettledError(f"{container['Name']} neither listens nor has ended")
        return answers

    def network_facts(self):
        with ThreadPoolExecutor() as threads:
            views = list(threads.map(self.ask_from, filter(is_running, self.now.values())))
        facts = {
            ("name", name): " or ".join(sorted({view[name] or "nothing" for view in views}))
            for name in project.NAMES
            if any(view[name] for view in views)
        }
        ports = ask([os.environ["LAB"], "x", 0], [f"{self.address}:{p}" for p in project.PORTS])
        return facts | {("port", to.split(":")[-1]): who for to, who in ports.items() if who}

    def observe(self):
        """Returns the facts, if no container changed while they were gathered."""
        self.now = self.containers()
        self.check_idle()
        facts = {("command", "status"): str(self.command.returncode)} if self.command else {}
        if self.output is not None:
            facts["command", "output"] = " / ".join(self.output)
        for replica, container in self.now.items():
            for aspect, value in self.container_facts(replica, container).items():
                facts[replica, aspect] = value
        facts |= self.network_facts()
        first, last = (
            {(run_of(c), state_of(c)) for c in seen.values()}
            for seen in (self.now, self.containers())
        )
        if first != last:
            raise UnsettledError("its containers keep changing")
        return facts

    def settled_facts(self, deadline):
        while True:
            try:
                return self.observe()
            except (UnsettledError, OSError) as error:  # files vanish with their container
                if time.monotonic() > deadline:
                    raise UnsettledError(f"{type(self).__name__}: {error}") from error
                time.sleep(0.3)

    def end_step(self):
        """Notes the containers, and leaves a file in their folders, for the next step's facts."""
        self.before = self.now
        for container in filter(is_running, self.now.values()):
            for folder in project.FOLDERS:
                path = self.process(container) / "root" / folder
                if path.is_dir():
                    (path / "mark").touch()


class Compose(Side):
    def do_compose(self, *words):
        super().do_compose(*words)
        # Compose reports the end of the engine's answer as an error.
        if words[0] == "events" and self.command.stderr.strip() == "EOF":
            self.command.returncode = 0

    def check_idle(self):
        """Compose does nothing after its command has ended."""


class Swarmbox(Side):
    API = "run/swarmbox/docker.sock"
    PASSING = ("new", "assigned", "accepted", "preparing", "ready")  # "pending" may last

    def check_idle(self):
        """Raises UnsettledError unless the manager knows what runs, and wants nothing else."""
        wanted = set()
        for task in self.get("/tasks", self.API):
            state, desired = task["Status"]["State"], task["DesiredState"]
            kept = task["Status"].get("SwarmboxRun", {})
            activity = kept.get("Activity", "up")
            if desired == "running":
                if kept.get("Fulfilled", 0) < task.get("SwarmboxWish", {}).get("Serial", 0):
                    raise UnsettledError("a task has yet to be stopped or started")
                if activity in ("restarting", "held"):
                    raise UnsettledError(f"a container is {activity}")
                if activity in ("ended", "stopped"):
                    continue
            if desired == "running" and state in ("starting", "running"):
                wanted.add(task["ID"])
            elif desired in ("ready", "remove") or state in self.PASSING:
                raise UnsettledError(f"a task is {state}, and wanted {desired}")
        alive = (c for c in self.now.values() if c["State"]["Running"])
        if wanted != {c["Config"]["Labels"]["com.docker.swarm.task.id"] for c in alive}:
            raise UnsettledError("the running tasks are not the running containers")
        for service in self.get("/services", self.API):
            if service.get("UpdateStatus", {}).get("State") in ("updating", "rollback_started"):
                raise UnsettledError(f"{service['Spec']['Name']} is being updated")

    def do_reboot(self):
        super().do_reboot()
        lab("x", self.host, self.program[0], "manager", "--foreground=false")
