"""`docker save` of 1 GiB through swarmbox's socket and through the engine's, by turns: save.py SWARMBOX
ROUNDS, in a lab host."""
import pathlib
import re
import socket
import struct
import subprocess
import sys
import time

from table import middle, row

SOCKETS = "/run/swarmbox/docker.sock", "/run/docker.sock"


def save(path):
    """Returns MB/s of the whole command, and of the transfer alone."""
    begin = time.time()
    with subprocess.Popen(["docker", "-H", "unix://" + path, "save", "big"], stdout=subprocess.PIPE, bufsize=0) as p:
        size, first, piece = len(p.stdout.read(1)), time.time(), bytearray(1 << 20)
        while n := p.stdout.readinto(piece):
            size += n
    assert size > 1 << 30 and p.returncode == 0
    return size / 1e6 / (time.time() - begin), size / 1e6 / (time.time() - first)


def peak_kib():
    with socket.socket(socket.AF_UNIX) as s:
        s.connect(SOCKETS[0])
        pid = struct.unpack("3i", s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    return int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


subprocess.run([sys.argv[1], "init"], check=True, stdout=subprocess.DEVNULL)
subprocess.run("truncate -s 1G /run/big && tar -cC /run big | docker import - big", shell=True, check=True,
               stdout=subprocess.DEVNULL)
before = peak_kib()
rounds = [[save(path) for path in SOCKETS] for _ in range(int(sys.argv[2]))]
for i, (what, goal) in enumerate((("docker save, 1 GiB (MB/s)", "at least 0.8"), ("  from its first byte on", ""))):
    row(what, *(middle([r[side][i] for r in rounds]) for side in (0, 1)), goal, name="the engine's socket")
row("  growth of peak memory (KiB)", peak_kib() - before, None, "flat", name="")
