"""The registry of the shop's images. It listens on the wire, like this program."""

import os
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

ADDRESS = os.environ.get("SHOP_REGISTRY", "")
PUBLISH = Path(__file__).resolve().parents[1] / "shop/publish.py"
NAMES = {"db": "postgres", "files": "base"}
VERDICTS = {"down": ["REJECT", "--reject-with", "tcp-reset"], "slow": ["DROP"]}


def publish(role, edition):
    """Pushes an edition that no host has, and returns its name."""
    image = f"{NAMES[role]}:{edition}"
    subprocess.run([sys.executable, "-BS", PUBLISH, image], check=True)
    return f"{ADDRESS}/{image}"


@contextmanager
def being(state):
    """A registry that is down refuses connections. A slow one answers them only afterwards."""
    rule = ["INPUT", "-p", "tcp", "--dport", ADDRESS.rpartition(":")[2], "-j", *VERDICTS[state]]
    subprocess.run(["iptables", "-I", *rule], check=True)
    try:
        yield
    finally:
        subprocess.run(["iptables", "-D", *rule], check=True)
