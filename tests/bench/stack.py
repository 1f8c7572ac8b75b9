"""Deploys of large files in one lab host: stack.py SWARMBOX ROUNDS. The same file by swarmbox and by
docker's client to the same manager, from the command's start to its end; no task starts. Then the
time and memory that reading a file of 5 MB needs."""
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time

from table import row

SWARMBOX, ROUNDS = sys.argv[1], int(sys.argv[2])
SERVICES, NETWORKS = 200, 20


def compose(services, padding=""):
    lines = ['version: "3.8"', "services:"]
    for i in range(services):
        lines += ["  s%d:" % i, "    image: lab/box", "    networks: [n%d]" % (i % NETWORKS),
                  "    environment: {A: \"%d\", B: two%s}" % (i, padding), "    deploy: {replicas: 0}"]
    lines.append("networks:")
    lines += ["  n%d: {}" % i for i in range(NETWORKS)]
    return "\n".join(lines) + "\n"


def run(command, env=None):
    begin = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                   env=dict(os.environ, **(env or {})))
    return (time.monotonic() - begin) * 1000


def main():
    times = {"swarmbox": [], "docker": []}
    run([SWARMBOX, "init"])
    with tempfile.TemporaryDirectory() as folder:
        small, large = folder + "/small.yml", folder + "/large.yml"
        with open(small, "w") as file:
            file.write(compose(SERVICES))
        with open(large, "w") as file:
            file.write(compose(5100, "x" * 880))
        for _ in range(ROUNDS):
            times["swarmbox"].append(run([SWARMBOX, "stack", "deploy", "-d", "--resolve-image", "never",
                                          "-c", small, "b"]))
            run([SWARMBOX, "stack", "rm", "b"])
            times["docker"].append(run(["docker", "stack", "deploy", "-d", "--resolve-image", "never",
                                        "-c", small, "b"],
                                       {"DOCKER_HOST": "unix:///run/swarmbox/docker.sock"}))
            run([SWARMBOX, "stack", "rm", "b"])
        ours, peer = (statistics.median(times[k]) for k in ("swarmbox", "docker"))
        row("deploy 200 services, 20 networks (ms)", ours, peer, "goal 0.05", name="docker stack deploy")
        run([SWARMBOX, "leave", "--force"])
        size = os.path.getsize(large) / 1e6
        took = min(run([SWARMBOX, "stack", "config", "-c", large]) for _ in range(ROUNDS))
        child = os.fork()
        if child == 0:
            run([SWARMBOX, "stack", "config", "-c", large])
            row("read a file of %.1f MB (ms)" % size, took, None, "goal 100", name="")
            row("its memory (MB)", resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024, None,
                "goal 40", name="")
            os._exit(0)
        os.waitpid(child, 0)


main()
