"""What the audit log costs.

    audit.py SWARMBOX   in a new lab host: 100 deploys of three services that start no task, then
                        10,000 updates of a service, which fill the log. Prints a line of figures
    audit.py            reads such lines, by turns of this swarmbox and of 0.4, and compares them
"""
import http.client
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from table import row

DEPLOYS, UPDATES = 100, 10000
STACK = """services:
  checkout: &app {image: "lab/box:%04d", deploy: {replicas: 0}}
  api: *app
  worker: *app
"""
SERVICE = "/services/shop_checkout"


def run(program, *words):
    subprocess.run([program, *words], check=True, capture_output=True)


def deploy_ms(program, number):
    Path("stack.yml").write_text(STACK % number)
    begin = time.monotonic()
    run(program, "stack", "deploy", "--resolve-image", "never", "-c", "stack.yml", "shop")
    return (time.monotonic() - begin) * 1000


def update_ms(api, number):
    api.request("GET", SERVICE)
    service = json.load(api.getresponse())
    service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] = [f"RELEASE={number}"]
    begin = time.monotonic()
    api.request("POST", f"{SERVICE}/update?version={service['Version']['Index']}",
                json.dumps(service["Spec"]), {"Content-Type": "application/json"})
    answer = api.getresponse()
    assert answer.read() and answer.status == 200
    return (time.monotonic() - begin) * 1000


def measure(program):
    run(program, "init")
    deploy = statistics.median(deploy_ms(program, number) for number in range(DEPLOYS))
    api = http.client.HTTPConnection("d")
    api.sock = socket.socket(socket.AF_UNIX)
    api.sock.connect("/run/swarmbox/docker.sock")
    update = statistics.median(update_ms(api, number) for number in range(UPDATES))
    pid = int.from_bytes(api.sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 4),
                         sys.byteorder)
    memory = int(Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0])
    run(program, "backup", "--quiet", "--force", "state")
    return deploy, update, memory, os.path.getsize("state") / 1000


def compare(lines):
    names = ("a deploy (ms)", "an update of a service (ms)", "memory after 10,000 (kB)",
             "the state after 10,000 (kB)")
    for i, what in enumerate(names):
        ours, peer = ([line[i] for line in lines[side::2]] for side in (0, 1))
        spread = f"from {min(ours):.2f} to {max(ours):.2f}, and {min(peer):.2f} to {max(peer):.2f}"
        row(what, statistics.median(ours), statistics.median(peer), spread, "%.2f", "previous")


if sys.argv[1:]:
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        print(json.dumps(measure(sys.argv[1])))
else:
    compare([json.loads(line) for line in sys.stdin if line.startswith("[")])
