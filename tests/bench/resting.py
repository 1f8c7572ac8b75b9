"""What swarmbox uses of a core beside thirty idle containers, in one lab host:
resting.py SWARMBOX."""

import contextlib
import sys
import tempfile
import time
from pathlib import Path

from sides import execute
from table import row

SWARMBOX = sys.argv[1]
IDLE_PROJECT = """services:
  web:
    image: lab/box
    labels: {swarmbox.http.host: p%d.test, swarmbox.http.port: 80}
    volumes: ["./site:/www:ro"]
  api: {image: lab/box, ports: ["%d:80"], volumes: ["data:/data"]}
volumes: {data: {}}
"""


def own_cpu_s() -> float:
    """Of all of swarmbox's processes, with their children that have ended."""
    ticks = 0
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "exe").samefile(SWARMBOX):
                fields = (process / "stat").read_text().rpartition(")")[2].split()
                ticks += sum(map(int, fields[11:15]))
    if not ticks:
        sys.exit("no process of swarmbox runs")
    return ticks / 100


def idle(folder: str) -> None:
    """The third minute after the last of 15 projects has started."""
    for i in range(15):
        path = Path(folder, f"p{i}", "compose.yaml")
        (path.parent / "site").mkdir(parents=True)
        (path.parent / "site/index.html").write_text("idle\n")
        path.write_text(IDLE_PROJECT % (i, 8000 + i))
        execute([SWARMBOX, "compose", "-f", str(path), "up", "--wait"])
    time.sleep(120)
    before = own_cpu_s()
    time.sleep(60)
    percent = (own_cpu_s() - before) / 60 * 100
    row("30 idle containers (% of a core)", percent, None, "goal under 1", "%.2f", "")


execute([SWARMBOX, "init"])
with tempfile.TemporaryDirectory() as projects:
    idle(projects)
