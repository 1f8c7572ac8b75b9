"""pages.py PAGE FOLDER: splits a page of the manual into the steps that steps.sh takes.

Each step is a file FOLDER/NNN.KIND:

    NNN.run      from "HOST$ COMMAND": the host, then the command. NNN.shown has the output below it
    NNN.file     from a block that begins with "# NAME": the name, then the content
    NNN.change   from a block that begins with "# NAME, changes": the name, then the marked lines
    NNN.lab      from "<!-- lab: CODE -->": what the reader does by hand, or waits for

Any other block is an error, as nothing would test it.

pages.py CHANGE: applies such a change to the text on standard input.
"""

import re
import sys
from pathlib import Path


def steps(page):
    """Yields the kind, the text and the shown output of each step."""
    for lab, block in re.findall(r"(?m)^<!-- lab: (.*) -->$|((?:^    .*\n\n?)+)", page):
        if lab:
            yield "lab", lab + "\n", ""
            continue
        block = re.sub(r"(?m)^    ", "", block).strip("\n") + "\n"
        if file := re.match(r"# (\S+?)(, changes)?\n", block):
            yield "change" if file[2] else "file", f"{file[1]}\n{block[file.end():]}", ""
            continue
        before, *parts = re.split(r"(?m)^(h\d|laptop)\$ ((?:.*\\\n)*.*\n)", block)
        if before:
            sys.exit(f"neither a command nor a file: {before}")
        for host, command, shown in zip(parts[::3], parts[1::3], parts[2::3], strict=True):
            yield "run", f"{host}\n{command}", re.sub(r"(?m)^(\.\.\.)?\n", "", shown)


def changed(text, change):
    for hunk in change.split("...\n"):
        lines = hunk.splitlines(keepends=True)
        old = "\n" + "".join(line[1:] for line in lines if line[0] != "+")
        new = "\n" + "".join(line[1:] for line in lines if line[0] != "-")
        if text.count(old) != 1:
            sys.exit(f"the file has these lines {text.count(old)} times:{old}")
        text = text.replace(old, new)
    return text


if len(sys.argv) == 2:
    sys.stdout.write(changed(sys.stdin.read(), Path(sys.argv[1]).read_text().partition("\n")[2]))
else:
    folder = Path(sys.argv[2])
    folder.mkdir()
    for number, (kind, step, output) in enumerate(steps(Path(sys.argv[1]).read_text())):
        (folder / f"{number:03}.{kind}").write_text(step)
        if kind == "run":
            (folder / f"{number:03}.shown").write_text(output)
