"""Consensus beside etcd in one lab host (tools/lab x 1 python3 consensus.py SWARMBOX KVLOAD [PART...]),
three nodes of each on the loopback, on the same disk, one system at a time, by turns; medians.

    writes    256-byte values, all at the leader, at 1, 16, 64 and 256 clients; etcd by gRPC, its faster way
    disks     the same where each sync takes 1 ms and 10 ms longer
    failover  12 clients at all nodes while the leader is killed, stopped, paused
    size      memory, a restart, and a new node, with 100,000 values of 1 KB

Environment: ROUNDS (3) of writes, EACH_S (4) seconds of each, KILLS (50). etcd's own parts are shorter where
its time limits of seconds would only be waited for. PREVIOUS names another swarmbox, which then takes etcd's place."""
import os
import signal
import subprocess
import sys
import time

import nodes
import table
from table import middle, pauses

ROUNDS = int(os.environ.get("ROUNDS", "3"))
EACH_S = int(os.environ.get("EACH_S", "4"))
KILLS = int(os.environ.get("KILLS", "50"))
CLIENTS = (1, 16, 64, 256)
KEYS, VALUE = 10000, "0123456789abcdef" * 16
OBJECTS, OBJECT_BYTES = 100000, 1024
TIMES = nodes.FOLDER + "-times"
HISTORY = nodes.FOLDER + "-history"
PREVIOUS = os.environ.get("PREVIOUS")
PEER = "previous" if PREVIOUS else "etcd"


def row(what, ours, peer, goal, form="%.0f"):
    table.row(what, ours, peer, "" if PREVIOUS else goal, form, PEER)


def write_load(system, clients, seconds):
    """Rate, p50 and p99 in ms, CPU in us per write over all nodes, entries per sync of a node.

    The percentiles are those of the requests that were sent. wrk would add a sample for each request
    that a pause prevented, so its p99 is the length of the machine's pauses, for any server."""
    leader = system.leader()
    arguments = system.h2load_arguments(leader, ["bench-%06d" % i for i in range(KEYS)], VALUE)
    open(TIMES, "w").close()
    syncs = nodes.Syncs(type(system).name)
    cpu, revision = system.cpu_s(), system.revision(leader)
    subprocess.run(["h2load", "-c", str(clients), "-D", str(seconds), "--log-file", TIMES] + arguments,
                   check=True, capture_output=True)
    cpu = system.cpu_s() - cpu
    count = syncs.count()
    syncs.end()
    with open(TIMES) as file:
        times = sorted(int(line.split()[2]) / 1000 for line in file if line.split()[1] == "200")
    stored = system.revision(leader) - revision
    if not 0 < len(times) <= stored:
        raise RuntimeError("%s: %d of %d writes were stored" % (system.name, stored, len(times)))
    return {"rate": len(times) / seconds, "p50": times[len(times) // 2],
            "p99": times[len(times) * 99 // 100], "max": times[-1], "cpu": cpu / len(times) * 1e6,
            "batch": len(times) * len(system.nodes) / count if count else None}


def kvload(system, *arguments):
    command = [KVLOAD, "--dialect", system.DIALECT] + list(arguments)
    command += ["127.0.0.1:%d" % node.port for node in system.nodes]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def counts(load):
    out = load.communicate()[0]
    return {line.split(" ", 1)[0]: line.split(" ", 1)[1] for line in out.splitlines()}


def fill(system, count, size, prefix="f"):
    got = counts(kvload(system, "--fill", str(count), "--size", str(size), "--clients", "64",
                        "--prefix", prefix))
    if int(got["writes"]) < count:
        raise RuntimeError("%s: %s of %d writes" % (system.name, got["writes"], count))


# ---- writes, disks ----

def measure_writes(systems, rounds, delay_us=0, clients=CLIENTS):
    """{(system, clients): [what write_load() returns]}"""
    found = {}
    for _ in range(rounds):
        for system in systems:
            system.fresh(delay_us=delay_us)
            for count in clients:
                found.setdefault((system.name, count), []).append(write_load(system, count, EACH_S))
            system.end()
    return found


def print_writes(found, clients, field, what, goals, form="%.0f"):
    for count in clients:
        ours, peer = (middle([m[field] for m in found.get((name, count), [])])
                      for name in ("swarmbox", PEER))
        row(what % count, ours, peer, goals.get(count, ""), form)


def part_writes(systems):
    found = measure_writes(systems, ROUNDS)
    print_writes(found, CLIENTS, "rate", "writes/s, %d clients",
                 {1: "goal 2.1 x", 16: "goal 3 x", 64: "goal 8 x", 256: "goal 3.7 x"})
    print_writes(found, CLIENTS, "p50", "  p50 at %d (ms)", {64: "goal 2.5"}, "%.2f")
    print_writes(found, CLIENTS, "p99", "  p99 at %d (ms)", dict.fromkeys(CLIENTS, "goal below etcd's"), "%.2f")
    print_writes(found, CLIENTS, "max", "  longest at %d (ms)", {}, "%.2f")
    print_writes(found, CLIENTS, "cpu", "  CPU at %d (us/write, 3 nodes)", {64: "goal 50"})
    print_writes(found, CLIENTS, "batch", "entries per sync, %d clients", {64: "goal 16"}, "%.1f")
    size = {}
    for system in systems:
        system.fresh()
        before = system.log_bytes(system.leader())
        fill(system, 5000, len(VALUE))
        size[system.name] = (system.log_bytes(system.leader()) - before) / 5000
        system.end()
    row("log bytes per write, 64 clients", size.get("swarmbox"), size.get(PEER), "goal 320")


def part_disks(systems):
    for ms in (1, 10):
        clients = (1, 64, 256)
        found = measure_writes(systems, 1, ms * 1000, clients)
        print_writes(found, clients, "rate", "writes/s, %%d clients, +%d ms" % ms, {})
        print_writes(found, clients, "p50", "  p50 at %%d, +%d ms (ms)" % ms, {}, "%.1f")


# ---- failover ----

def measure_failover(system, rounds, act, undo, settle_s):
    """What pauses() returns for each round, and the requests that failed. act and undo take a node."""
    system.fresh()
    load = kvload(system, "--clients", "12", "--rate", "3000", "--write-only", "--retry-ms", "2",
                  "--turn-ms", "1000000", "--timeout-ms", "300", "--history", HISTORY)
    moments = []
    time.sleep(1)
    for _ in range(rounds):
        leader = system.leader()
        begin = time.monotonic_ns()
        act(leader)
        time.sleep(settle_s)
        moments.append((begin, time.monotonic_ns()))
        undo(leader)
        nodes.wait_for("%s whole again" % system.name, 30, system.whole)
        time.sleep(0.3)
    load.send_signal(signal.SIGTERM)
    got = counts(load)
    if "complaint" in got:
        print("  %s: %s" % (system.name, got["complaint"]))
    system.end()
    return pauses(HISTORY, moments), int(got["refused"]) + int(got["unknown"])


def part_failover(systems):
    kinds = (
        ("kill -9", signal.SIGKILL, KILLS, 7, "goal 20, worst 100"),
        ("SIGTERM", signal.SIGTERM, 10, 5, "goal gap 30, none failed"),
        ("SIGSTOP", signal.SIGSTOP, 5, 3, "goal 400"),
    )
    for name, sig, ours_rounds, peer_rounds, goal in kinds:
        found = {}
        for system in systems:
            rounds = ours_rounds if system.name == "swarmbox" else peer_rounds
            if sig == signal.SIGSTOP:
                def act(node):
                    node.send(signal.SIGSTOP)

                def undo(node):
                    node.send(signal.SIGCONT)
            else:
                def act(node, sig=sig):
                    node.end(sig)

                undo = system.start
            settle = 0.5 if system.name == "swarmbox" and sig != signal.SIGSTOP else 3
            if sig == signal.SIGSTOP:
                # Managers that have seen a pause wait longer the next time, so each round has new ones.
                found[system.name] = [measure_failover(system, 1, act, undo, settle)[0][0]
                                      for _ in range(rounds)], None
            else:
                found[system.name] = measure_failover(system, rounds, act, undo, settle)
        values = [found.get(n, ((), None)) for n in ("swarmbox", PEER)]
        which = 1 if sig == signal.SIGTERM else 0
        row("leader %s to a write (ms)" % name, *(middle([p[which] for p in v[0]]) for v in values), goal,
            "%.1f")
        row("  worst", *(max((p[which] for p in v[0]), default=None) for v in values), "", "%.1f")
        if sig == signal.SIGTERM:
            row("  requests failed", *(v[1] for v in values), "")


# ---- size ----

def measure_restart(system, rounds):
    """Seconds from exec of a killed follower until it answers a consistent read."""
    found = []
    for _ in range(rounds):
        leader = system.leader()
        node = next(n for n in system.nodes if n is not leader)
        node.end()
        begin = time.monotonic()
        system.start(node)
        nodes.wait_for("restart", 60, lambda node=node: system.serves(node), 0.002)
        found.append(time.monotonic() - begin)
        time.sleep(0.5)
    return middle(found)


def part_size(systems):
    found = {}
    for system in systems:
        system.fresh()
        time.sleep(2)
        got = {"idle": max(node.memory_mib() for node in system.nodes)}
        fill(system, OBJECTS, OBJECT_BYTES)
        time.sleep(3)
        got["full"] = max(node.memory_mib() for node in system.nodes)
        got["peak"] = max(node.memory_mib("VmHWM") for node in system.nodes)
        got["restart"] = measure_restart(system, 5)
        got["join"] = system.add("f-%07d" % (OBJECTS - 1))
        found[system.name] = got
        system.end()
    for field, what, goal, form in (
            ("idle", "memory of a node, idle (MiB)", "goal 6", "%.1f"),
            ("full", "  with 100,000 x 1 KB (MiB)", "goal 140", "%.0f"),
            ("peak", "  at its peak (MiB)", "", "%.0f"),
            ("restart", "restart with them (s)", "goal 0.4", "%.2f"),
            ("join", "a new node has them, votes (s)", "goal 1", "%.2f")):
        row(what, *(found.get(n, {}).get(field) for n in ("swarmbox", PEER)), goal, form)


PARTS = {"writes": part_writes, "disks": part_disks, "failover": part_failover, "size": part_size}


def main():
    systems = [nodes.Swarmbox(PREVIOUS, PEER) if PREVIOUS else nodes.Etcd(), nodes.Swarmbox(SWARMBOX)]
    only = os.environ.get("ONLY_SYSTEM")
    systems = [system for system in systems if only in (None, system.name)]
    try:
        for name in sys.argv[3:] or PARTS:
            PARTS[name](systems)
    finally:
        for system in systems:
            system.end()


SWARMBOX, KVLOAD = sys.argv[1:3]
main()
