"""The memory of a real manager with many agents over TLS, and 100,000 running tasks: crowd.py SWARMBOX
CROWD AGENTS, in a lab host. The services have no networks or ports. A thousand agents need 25 s of CPU
time to join, so with fewer the figure for 10,000 is computed from the memory that the second half of them adds.
That is too much for few agents: their part of Raft's log, which has a limit, counts too."""
import pathlib
import re
import socket
import struct
import subprocess
import sys
import time

from table import row

SWARMBOX, CROWD, AGENTS = sys.argv[1], sys.argv[2], int(sys.argv[3])
SERVICES, REPLICAS = 100, 1000


def swarmbox(words):
    return subprocess.run([SWARMBOX, *words.split()], check=True, stdout=subprocess.PIPE, text=True).stdout


def manager(file):
    with socket.socket(socket.AF_UNIX) as s:
        s.connect("/run/swarmbox/docker.sock")
        pid = struct.unpack("3i", s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    return pathlib.Path(f"/proc/{pid}/{file}").read_text()


def megabytes(name):
    return int(re.search(name + r":\s*(\d+)", manager("status"))[1]) * 1024 / 1e6


def cpu_seconds():
    return int(manager("schedstat").split()[0]) / 1e9


swarmbox("init --availability drain")
swarmbox("swarm update --dispatcher-heartbeat 60s")     # all agents share one busy process
crowds, sizes = [], []
try:
    for half in "ab":
        crowds.append(subprocess.Popen([CROWD, swarmbox("swarm join-token -q worker").strip(), str(AGENTS // 2), half],
                                       stdout=subprocess.PIPE))
        assert crowds[-1].stdout.readline(), "not all agents have joined"
        sizes.append(megabytes("VmRSS"))
    row(f"manager with {AGENTS:,} agents (MB)", megabytes("VmRSS"), None, "", name="")
    before, end = cpu_seconds(), time.time() + 600
    for i in range(SERVICES):
        swarmbox(f"service create -d --no-resolve-image --name web{i} --replicas {REPLICAS} "
                 "-e DATABASE=postgres://db.example/shop --limit-memory 256M registry.example/shop/web:1.0")
    while swarmbox("service ls").count(f" {REPLICAS}/{REPLICAS} ") < SERVICES:
        assert time.time() < end, "not all tasks run"
        time.sleep(2)
    row(f"  and {SERVICES * REPLICAS:,} tasks (MB)", megabytes("VmRSS"), None, "", name="")
    row("  at its peak (MB)", megabytes("VmHWM"), None, "", name="")
    others = (sizes[1] - sizes[0]) / (AGENTS // 2) * (10000 - AGENTS)
    if AGENTS != 10000:
        row("computed for 10,000 agents (MB)", megabytes("VmRSS") + others, None, "goal 200; no networks", name="")
        row("  at its peak (MB)", megabytes("VmHWM") + others, None, "", name="")
    row("  until all tasks run (CPU s)", cpu_seconds() - before, None, "", "%.1f", name="")
finally:
    for crowd in crowds:
        crowd.kill()
