"""Deploys of large files in one lab host: stack.py SWARMBOX ROUNDS. The same file by swarmbox and by
docker's client to the same manager, from the command's start to its end; no task starts. Then the
CPU time and memory that `stack config` needs to read, check and print 5 MB of long values, and of short lines."""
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


def read_large(path, kind, text):
    with open(path, "w") as file:
        file.write(text)

    def used(program, status=0):
        """GNU time: a child of ours would count our memory, too. Its times are too coarse."""
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        done = subprocess.run(["time", "-f", "%M", program, "stack", "config", "-c", path],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        assert done.returncode == status and (not status or b'unknown key "last"' in done.stderr), done.stderr
        return (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before) * 1000, int(done.stderr.split()[-1]) / 1024
    ours, peer = min(used(SWARMBOX) for _ in range(ROUNDS)), used("docker")
    row("%.1f MB of %s (CPU ms)" % (len(text) / 1e6, kind), ours[0], peer[0], "goal 100", name="docker stack config")
    row("  its memory (MiB)", ours[1], peer[1], "goal 40", name="docker stack config")
    with open(path, "a") as file:
        file.write("last: 1\n")     # the first check refuses this key, when the whole tree exists
    row("  only parsed (CPU ms)", min(used(SWARMBOX, 1) for _ in range(ROUNDS))[0], None, "", name="")


def main():
    times = {"swarmbox": [], "docker": []}
    run([SWARMBOX, "init"])
    with tempfile.TemporaryDirectory() as folder:
        small, large = folder + "/small.yml", folder + "/large.yml"
        with open(small, "w") as file:
            file.write(compose(SERVICES))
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
        read_large(large, "long values", compose(5100, "x" * 880))
        read_large(large, "short lines", compose(5100, "".join(",\n      VARIABLE_%d: a usual value" % i for i in range(26))))


main()
