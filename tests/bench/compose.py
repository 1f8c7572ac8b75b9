"""`compose up -d` of ten services in one lab host: compose.py SWARMBOX DOCKER_COMPOSE ROUNDS.
swarmbox and Docker's Compose take turns on the same engine, which has the image. The time runs from
the command's start to its end, when all containers run. Then everyday commands on one service."""

import statistics
import subprocess
import sys
import tempfile
import time

from table import row

SWARMBOX, COMPOSE, ROUNDS = sys.argv[1], sys.argv[2], int(sys.argv[3])
SERVICES = 10
TITLES = "compose up, 10 services (ms)", "  with depends_on, 5 deep (ms)"
PROGRAMS = {"ours": [SWARMBOX, "compose"], "theirs": [COMPOSE]}


def project(in_order):
    """in_order: each service but the first depends on one with half its number."""
    lines = ["services:"]
    for i in range(SERVICES):
        lines += [f"  s{i}:", "    image: lab/box", "    stop_signal: SIGKILL"]
        if in_order and i:
            lines.append(f"    depends_on: [s{i // 2}]")
    return "\n".join(lines) + "\n"


def run(command):
    begin = time.monotonic()
    done = subprocess.run(command, check=False, input="", capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{' '.join(command)}: {done.stderr}")
    return (time.monotonic() - begin) * 1000, done.stdout


def up_twice(name, path):
    command = [*PROGRAMS[name], "-p", name, "-f", path]
    first, _ = run([*command, "up", "-d"])
    running = len(run(["docker", "ps", "-q"])[1].split())
    if running != SERVICES:
        sys.exit(f"{name}: {running} containers run after `up`")
    second, _ = run([*command, "up", "-d"])
    run([*command, "down"])
    # The node removes its bridge after `down` has returned.
    while run(["docker", "network", "ls", "-q", "--filter", f"name={name}_default"])[1]:
        time.sleep(0.05)
    return first, second


def medians(path):
    times = {name: [] for name in PROGRAMS}
    for turn in range(ROUNDS):
        for name in sorted(PROGRAMS, reverse=turn % 2 == 1):
            times[name].append(up_twice(name, path))
    return [[statistics.median(t[i] for t in times[name]) for name in PROGRAMS] for i in (0, 1)]


def everyday(path):
    commands = {name: [*words, "-p", name, "-f", path] for name, words in PROGRAMS.items()}
    for command in commands.values():
        run([*command, "up", "-d", "s0"])
    for words in "run --rm s0 echo ran", "restart s0", "exec s0 echo ran":
        times = {name: [] for name in PROGRAMS}
        for turn in range(2 * ROUNDS):
            for name in sorted(PROGRAMS, reverse=turn % 2 == 1):
                took, said = run([*commands[name], *words.split()])
                if "echo" in words and said != "ran\n":
                    sys.exit(f"{name}: `{words}` printed {said!r}")
                times[name].append(took)
        what = f"compose {words.split(' s0')[0]} (ms)"
        row(what, *map(statistics.median, times.values()), "goal 1.00", name="docker-compose")


def main():
    run([SWARMBOX, "init"])
    with tempfile.TemporaryDirectory() as folder:
        path = folder + "/compose.yaml"
        for in_order, what in enumerate(TITLES):
            with open(path, "w") as file:
                file.write(project(in_order))
            first, second = medians(path)
            row(what, *first, "goal 1.00", name="docker-compose")
        row("  again, without a change (ms)", *second, "goal 1.00", name="docker-compose")
        everyday(path)


if __name__ == "__main__":
    main()
