#!/usr/bin/env python3
"""compose_env.py SWARMBOX COMPOSE [COUNT [SEED]]: random env files give Docker Compose's values.

Each file is a service's env_file; every tenth is also the project's .env. A file that swarmbox
refuses, Compose must refuse.
"""
import json
import random
import subprocess
import sys
import tempfile
from pathlib import Path

NAMES = ["A", "B", "C", "OUT", "a_1", "x.y", "é"]
WORDS = ["a", "b c", " ", "\t", "#", " #", " # c", "=", ":", "$", "$$", "$A", "${A}", "${B:-d}",
         "${U-$A}", "${U:-${B}}", "${A:+y}", "${OUT}", "${U:-{x}}", "${A:-{}}", "${EMPTY:-e}", "}",
         "{", "$(id)", "$1", "\\", "\\n", "\\t", "\\\\", "\\$", '\\"', "\\'", "\\0101", "\\012",
         "\\c", "\\0351", "ü", "\u00a0", "\u2003", "{{x}}"]
RARE = ['"', "'", "${", "${U:?need}", "\r", "\n"]
OUTSIDE = {"OUT": "outer $x", "EMPTY": "", "PATH": "/usr/bin:/bin"}


def value(rng):
    text = "".join(rng.choice(RARE if rng.random() < 0.03 else WORDS)
                   for _ in range(rng.randrange(5)))
    quote = rng.choice(["", "", '"', '"', "'"])
    if quote and rng.random() < 0.2:
        text += "\nsecond line"
    return quote + text + quote + rng.choice(["", "", "", " ", " # note"])


def env_file(rng):
    lines = []
    for _ in range(rng.randint(1, 5)):
        entry = rng.choice(["", "", "", " ", "export "]) + rng.choice(NAMES)
        if rng.random() < 0.9:
            entry += rng.choice(["=", "=", "=", " = ", ": ", "= "]) + value(rng)
        lines += rng.choice([[], [], [""], ["# a comment"]]) + [entry]
    end = rng.choice(["\n", "\n", "\n", "\r\n", "\r\n", "\r"])
    text = "".join(line + "\n" for line in lines).replace("\n", end)
    # If the last line is a bare name without a line end, Compose makes it the value of a variable
    # without a name.
    return rng.choice(["", "", "\ufeff"]) + text + ("LAST=1" if end == "\r" else
                                                    rng.choice(["", "LAST=1"]))


def environments(program, folder, services, *options):
    """Each service's variables, or None if the program refuses the project."""
    (folder / "compose.yaml").write_text(json.dumps({"name": "p", "services": services}))
    done = subprocess.run([*program, *options, "config", "--format", "json"], cwd=folder,
                          env={**OUTSIDE, "HOME": str(folder)}, capture_output=True, check=False)
    if done.returncode:
        assert done.returncode == 1, done.stderr
        return None
    found = {name: service.get("environment", {})
             for name, service in json.loads(done.stdout)["services"].items()}
    # Compose leaves a variable without a name to the engine, which refuses it.
    return None if any("" in variables for variables in found.values()) else found


def compare(ours, theirs, folder, count, seed):
    """Yields each file with the two results."""
    accepted, results = {}, {}
    for number in range(count):
        name = f"s{number}"
        text = env_file(random.Random(f"{seed} {number}"))
        (folder / name).write_bytes(text.encode())
        one = {name: {"image": "i", "env_file": name}}
        got = environments(ours, folder, one)
        if got is None:
            yield text, None, environments(theirs, folder, one)
            continue
        accepted.update(one)
        results[name] = text, got[name]
        if number % 10 == 0:
            uses = {name: {"image": "i", "environment": {n: None for n in NAMES} |
                           {"V": "${A-unset} ${U:-$B} $ $(x)"}}}
            yield text, *(environments(p, folder, uses, "--env-file", name) for p in (ours, theirs))
    wanted = environments(theirs, folder, accepted)
    for name, (text, got) in results.items():
        alone = wanted or environments(theirs, folder, {name: accepted[name]})
        yield text, got, alone and alone[name]


def main():
    count, seed = ([int(word) for word in sys.argv[3:]] + [300, 1][len(sys.argv) - 3:])[:2]
    equal = refused = different = 0
    with tempfile.TemporaryDirectory() as folder:
        for text, got, wanted in compare([sys.argv[1], "compose"], [sys.argv[2]], Path(folder),
                                         count, seed):
            if got != wanted:
                print(f"{text!r}\n  swarmbox: {got}\n  Compose:  {wanted}")
            different += got != wanted
            refused += got is None and wanted is None
            equal += got is not None and got == wanted
    print(f"{equal} equal, {refused} refused by both, {different} different")
    sys.exit(1 if different or equal < count // 2 else 0)


main()
