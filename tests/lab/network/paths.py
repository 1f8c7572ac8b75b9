#!/usr/bin/env python3
"""paths.py SEED STEPS: changes the lab's swarm at random, and after each change tries every path.

Run by test_allowed_paths.sh, with LAB and SWARMBOX set. Host 1 is the manager,
hosts 2 and 3 are workers.
What should be open follows from the commands alone; only addresses come from the swarm.
"""

import ctypes
import json
import os
import random
import select
import socket
import subprocess
import sys
import time
from dataclasses import dataclass, field

HOSTS = (1, 2, 3)
PORTS = range(8101, 8107)
SERVICES_MAX, NETWORKS_MAX = 4, 3
INGRESS = "0-ingress"
ENGINES = ("bridge", "podman")  # the networks of tasks without any of the swarm
LOOPBACK, LOOPBACK6 = "127.0.0.1", "::1"
LIMIT_S = 30 + int(os.environ.get("PATIENCE_S", "60"))
LIBC = ctypes.CDLL(None, use_errno=True)


class WrongError(Exception):
    """The swarm is not as the commands demand, perhaps not yet."""


def lab(*words, stdin=None):
    command = [os.environ["LAB"], *map(str, words)]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    if done.returncode:
        raise WrongError(f"{' '.join(command[1:])}: {done.stderr.strip()}")
    return done.stdout.strip()


def swarmbox(*words, host=1):
    print(f"host{host}$ swarmbox", *words, flush=True)
    return lab("x", host, os.environ["SWARMBOX"], *words)


IP = {i: lab("ip", i) for i in HOSTS}
IP6 = {i: lab("ip6", i) for i in HOSTS}
PID = {i: lab("pid", i) for i in (0, *HOSTS)}


@dataclass(frozen=True)
class Place:
    """A network namespace from which connections begin."""

    name: str
    path: str

    def socket(self, address):
        with open("/proc/self/ns/net") as own, open(self.path) as other:
            if LIBC.setns(other.fileno(), 0) != 0:
                raise WrongError(f"{self.name} has ended")
            made = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
            LIBC.setns(own.fileno(), 0)
        return made


NODES = {i: Place(f"host {i}", f"/proc/{PID[i]}/ns/net") for i in HOSTS}
OUTSIDE = Place("a client outside", f"/proc/{PID[0]}/ns/net")


@dataclass
class Task:
    place: Place
    host: int
    service: str
    hostname: str
    addresses: dict
    addresses6: dict


@dataclass(frozen=True)
class Port:
    number: int
    address: str
    mode: str

    def __str__(self):
        return f"published={self.number},target=80,mode={self.mode},host_ip={self.address}"


@dataclass
class Service:
    replicas: int
    networks: set
    ports: list


@dataclass
class Swarm:
    """What the commands have asked for."""

    rng: random.Random
    services: dict = field(default_factory=dict)
    networks: list = field(default_factory=list)
    with_ipv6: set = field(default_factory=set)
    drained: int = 0
    is_ingress_open: bool = False
    names: int = 0

    def new_name(self, prefix):
        self.names += 1
        return f"{prefix}{self.names}"

    def new_port(self):
        used = {p.number for s in self.services.values() for p in s.ports}
        free = [n for n in PORTS if n not in used]
        host = self.rng.choice(HOSTS)
        address = self.rng.choice(["", "", "", LOOPBACK, LOOPBACK6, IP[host], IP6[host]])
        is_host = address in ("", LOOPBACK) and self.rng.random() < 0.25
        return [Port(n, address, "host" if is_host else "ingress") for n in free[:1]]

    def any_service(self):
        name = self.rng.choice(sorted(self.services))
        return name, self.services[name]

    # Each change returns False if it does not apply now.

    def create_service(self):
        if len(self.services) == SERVICES_MAX:
            return False
        name = self.new_name("s")
        networks = {n for n in self.networks if self.rng.random() < 0.6}
        s = self.services[name] = Service(self.rng.randint(1, 2), networks, self.new_port())
        flags = [f"--network={n}" for n in sorted(networks)] + [f"--publish={p}" for p in s.ports]
        flags += [f"--replicas={s.replicas}", "--update-parallelism=0", "--update-monitor=1ms"]
        return swarmbox(
            "service", "create", "-d", "--no-resolve-image", "--name", name, *flags, "lab/box"
        )

    def remove_service(self):
        name, _ = self.any_service()
        if len(self.services) <= SERVICES_MAX // 2:
            return False
        del self.services[name]
        return swarmbox("service", "rm", name)

    def scale(self):
        name, s = self.any_service()
        s.replicas = self.rng.choice([n for n in (0, 1, 2) if n != s.replicas])
        return swarmbox("service", "scale", "-d", f"{name}={s.replicas}")

    def change_network(self):
        name, s = self.any_service()
        network = self.rng.choice(self.networks)
        s.networks ^= {network}
        how = "add" if network in s.networks else "rm"
        return swarmbox("service", "update", "-d", f"--network-{how}={network}", name)

    def change_port(self):
        """Adds a port, removes one, or both: then its number may get another address or mode."""
        name, s = self.any_service()
        flags = []
        if s.ports and self.rng.random() < 0.6:
            flags.append(f"--publish-rm={s.ports.pop(0)}")
        if not flags or self.rng.random() < 0.6:
            added = self.new_port()
            s.ports += added
            flags += [f"--publish-add={p}" for p in added]
        return bool(flags) and swarmbox("service", "update", "-d", *flags, name)

    def update_with_docker(self):
        name, _ = self.any_service()
        print("host1$ docker service update --force", name)
        return lab("api", 1, "service", "update", "-d", "--force", name)

    def create_network(self):
        unused = [
            n for n in self.networks if all(n not in s.networks for s in self.services.values())
        ]
        if len(self.networks) == NETWORKS_MAX:
            if not unused:
                return False
            self.networks.remove(unused[0])
            until_right(lambda: swarmbox("network", "rm", unused[0]))
        self.networks.append(self.new_name("n"))
        options = ["--opt=encrypted"] if self.rng.random() < 0.3 else []
        if self.rng.random() < 0.5:
            options.append("--ipv6")
            self.with_ipv6.add(self.networks[-1])
        return swarmbox("network", "create", "-d", "overlay", *options, self.networks[-1])

    def drain_or_activate(self):
        host = self.drained or self.rng.choice(HOSTS)
        self.drained = 0 if self.drained else host
        how = "drain" if self.drained else "active"
        return swarmbox("node", "update", f"--availability={how}", f"h{host}")

    def join_again(self):
        host = self.rng.choice(HOSTS[1:])
        if self.drained:
            return False
        swarmbox("leave", host=host)
        swarmbox("node", "rm", "--force", f"h{host}")
        token = lab("x", 1, os.environ["SWARMBOX"], "swarm", "join-token", "-q", "worker")
        manager = self.rng.choice([IP[1], IP6[1]])
        print(f"host{host}$ swarmbox join {manager}")
        return lab("x", host, os.environ["SWARMBOX"], "join", "--token", token, manager)

    def switch_ingress(self):
        self.is_ingress_open = not self.is_ingress_open
        return swarmbox("swarm", "update", f"--open-ingress={str(self.is_ingress_open).lower()}")

    def change(self):
        changes = [self.create_service, self.change_network, self.change_port] * 3
        changes += [self.remove_service, self.scale, self.update_with_docker, self.create_network]
        changes += [self.drain_or_activate, self.join_again, self.switch_ingress]
        while self.rng.choice(changes)() is False:
            pass


def ask_api(host, path, socket_path="/run/docker.sock"):
    return json.loads(lab("x", host, "curl", "-sf", "--unix-socket", socket_path, f"http://h{path}"))


def running_tasks(swarm):
    """Returns the containers, if they are what the services ask for."""
    tasks = []
    for host in HOSTS:
        for listed in ask_api(host, "/containers/json"):
            c = ask_api(host, f"/containers/{listed['Id']}/json")
            place = Place(c["Name"][1:], f"/proc/{PID[host]}/root/proc/{c['State']['Pid']}/ns/net")
            networks = c["NetworkSettings"]["Networks"]
            tasks.append(
                Task(
                    place,
                    host,
                    c["Config"]["Labels"]["com.docker.swarm.service.name"],
                    c["Config"]["Hostname"],
                    {n: v["IPAddress"] for n, v in networks.items() if n not in ENGINES},
                    {n: a for n, v in networks.items() if (a := v["GlobalIPv6Address"])},
                )
            )
    found = sorted((t.service, sorted(t.addresses)) for t in tasks if t.host != swarm.drained)
    wanted = sorted(
        (name, sorted(s.networks | {INGRESS for p in s.ports if p.mode == "ingress"}))
        for name, s in swarm.services.items()
        for _ in range(s.replicas)
    )
    if found != wanted or len(found) != len(tasks):
        raise WrongError(f"tasks: {found}, wanted: {wanted}")
    return tasks


def virtual_ips():
    """Yields service, network and address."""
    api = "/run/swarmbox/docker.sock"
    names = {n["Id"]: n["Name"] for n in ask_api(1, "/networks", api)}
    for s in ask_api(1, "/services", api):
        for v in s["Endpoint"].get("VirtualIPs", []):
            yield s["Spec"]["Name"], names[v["NetworkID"]], v["Addr"].split("/")[0]


def port_paths(swarm, tasks):
    """Yields place, address, port, and the tasks that must answer in turn; none: it is closed."""
    published = {p.number: (name, p) for name, s in swarm.services.items() for p in s.ports}
    for number in PORTS:
        name, port = published.get(number, (None, Port(number, "", "ingress")))
        for host in HOSTS:
            serving = [
                t for t in tasks if t.service == name and (port.mode == "ingress" or t.host == host)
            ]
            ways = [(OUTSIDE, IP[host]), (NODES[host], LOOPBACK)]
            if port.mode == "ingress":  # the engine decides about IPv6 in host mode
                ways += [(OUTSIDE, IP6[host]), (NODES[host], LOOPBACK6)]
                ways += [(t.place, IP[host]) for t in tasks]
                ways += [(t.place, IP6[host]) for t in tasks if t.addresses6]
            for place, address in ways:
                yield place, address, number, serving if port.address in ("", address) else []


def in_ipv6(address):
    """Returns the address that belongs to an IPv4 address in a network of the default pool."""
    a, b, c, d = map(int, address.split("."))
    return f"fd5b:{a << 8 | b:x}:{c << 8:x}::{a << 8 | b:x}:{c << 8 | d:x}"


def network_paths(swarm, tasks):
    """The same for the addresses in networks."""
    vips = list(virtual_ips())
    vips += [(s, n, in_ipv6(address)) for s, n, address in vips if n in swarm.with_ipv6]
    for t in tasks:
        shared = {n for n in t.addresses if n != INGRESS or swarm.is_ingress_open}
        for other in (o for o in tasks if o is not t):
            for network, address in [*other.addresses.items(), *other.addresses6.items()]:
                yield t.place, address, 80, [other] if network in shared else []
        for service, network, address in vips:
            serving = [o for o in tasks if o.service == service and network in shared]
            yield t.place, address, 80, serving
        for address in [*t.addresses.values(), *t.addresses6.values()]:
            yield OUTSIDE, address, 80, []


def who_answers(place, address, port):
    try:
        with place.socket(address) as s:
            s.settimeout(5)
            s.connect((address, port))
            s.sendall(b"GET /cgi-bin/who HTTP/1.0\r\n\r\n")
            return s.makefile().read().split()[-2]
    except (OSError, IndexError) as error:
        raise WrongError(f"{place.name} -> {address}:{port}: {error}") from error


def check_closed(paths):
    """Tries all at once. lb may accept a connection for a port without tasks, and then ends it."""
    waiting = {}
    for place, address, port in paths:
        s = place.socket(address)
        s.setblocking(False)
        s.connect_ex((address, port))
        waiting[s] = f"{place.name} -> {address}:{port}"
    time.sleep(0.2)  # the kernels connect within microseconds; an open path can only be missed
    try:
        for s in select.select([], list(waiting), [], 0)[1]:
            s.settimeout(5)
            try:
                s.sendall(b"GET /cgi-bin/who HTTP/1.0\r\n\r\n")
                answer = s.recv(100)
            except OSError:
                continue
            if answer:
                raise WrongError(f"{waiting[s]} is open")
    finally:
        for s in waiting:
            s.close()


def check_paths(swarm):
    tasks = running_tasks(swarm)
    routes = [f"route replace {a} via {IP[t.host]}\n" for t in tasks for a in t.addresses.values()]
    for t in tasks:
        routes += [f"route replace {a} via {IP6[t.host]}\n" for a in t.addresses6.values()]
    lab("x", 0, "ip", "-batch", "-", stdin="".join(routes))
    paths = [*port_paths(swarm, tasks), *network_paths(swarm, tasks)]
    for place, address, port, serving in paths:
        # Where lb relays the connection, both lb and the next node's kernel rotate among the tasks.
        is_relayed = ":" in address and port != 80
        answers = [who_answers(place, address, port) for _ in serving * (4 if is_relayed else 1)]
        seen = sorted(set(answers) if is_relayed else answers)
        if seen != sorted(t.hostname for t in serving):
            raise WrongError(f"{place.name} -> {address}:{port}: {seen} answer, of {serving}")
    closed = [path[:3] for path in paths if not path[3]]
    check_closed(closed)
    print(f"  {len(paths) - len(closed)} paths are open, {len(closed)} closed", flush=True)


def until_right(function):
    end = time.monotonic() + LIMIT_S
    while True:
        try:
            return function()
        except (WrongError, FileNotFoundError) as error:
            if time.monotonic() > end:
                sys.exit(f"still wrong after {LIMIT_S} s: {error}")
            time.sleep(0.2)


def main():
    swarm = Swarm(random.Random(int(sys.argv[1])))
    for change in [swarm.create_network] * 2 + [swarm.create_service] * 3:
        change()
    until_right(lambda: check_paths(swarm))
    for _ in range(int(sys.argv[2])):
        swarm.change()
        until_right(lambda: check_paths(swarm))
    swarmbox("service", "rm", *swarm.services)


main()
