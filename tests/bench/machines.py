"""machine create beside the same steps in one shell script, and machine ls of 50 hosts, 10 of them dead:
machines.py LAB SWARMBOX ROUNDS, in a lab of one host with systemd that is up. Before each round the
engine has no port."""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from table import middle, row

LAB, SWARMBOX, ROUNDS = sys.argv[1], sys.argv[2], int(sys.argv[3])
HERE = os.path.dirname(os.path.abspath(__file__))
LIST_LIMIT_S = 10


def lab(*arguments):
    return subprocess.run([LAB, *arguments], check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


address = lab("ip", "1")
key = os.path.join(os.path.dirname(lab("dir", "1")), "key")
folder = tempfile.mkdtemp()
store = os.path.join(folder, "store")


def timed(*command):
    begin = time.monotonic()
    subprocess.run([LAB, "x", "0", *command], check=True, stdout=subprocess.DEVNULL,
                   env=dict(os.environ, MACHINE_STORAGE_PATH=store))
    return time.monotonic() - begin


def close_port():
    lab("x", "1", "sh", "-c", "rm -rf /etc/systemd/system/docker.service.d /etc/docker/*.pem; "
        "systemctl daemon-reload; systemctl reset-failed docker; systemctl restart docker")


def create():
    shutil.rmtree(store, ignore_errors=True)
    return timed(SWARMBOX, "machine", "create", "-d", "generic", "--generic-ip-address", address,
                 "--generic-ssh-key", key, "m0")


def script():
    return timed(os.path.join(HERE, "provision"), tempfile.mkdtemp(dir=folder), address, key)


def peak_mb(*arguments):
    """The largest of the command's own processes; ssh does not count."""
    peak_kb = 0
    with subprocess.Popen([LAB, "x", "0", SWARMBOX, "machine", "-s", store, *arguments], stdout=subprocess.DEVNULL) as run:
        while run.poll() is None:
            with contextlib.suppress(OSError):
                for pid in [run.pid, *Path("/proc/%d/task/%d/children" % (run.pid, run.pid)).read_text().split()]:
                    found = re.search(r"Name:\sswarmbox.*VmHWM:\s*(\d+)", Path("/proc/%s/status" % pid).read_text(), re.S)
                    peak_kb = max(peak_kb, int(found[1]) if found else 0)
            time.sleep(0.005)
    return peak_kb / 1024


def copy_machine(number):
    """The last ten lead to addresses without a host."""
    to = "%s/machines/m%d" % (store, number)
    shutil.copytree(store + "/machines/m0", to)
    with open(to + "/config.json", encoding="utf-8") as f:
        config = json.load(f)
    if number >= 40:
        config["Driver"]["IPAddress"] = "%s.%d" % (address.rsplit(".", 1)[0], 160 + number)
    with open(to + "/config.json", "w", encoding="utf-8") as f:
        json.dump(config, f)


try:
    ours, theirs = [], []
    for _ in range(ROUNDS):
        close_port()
        theirs.append(script())
        close_port()
        ours.append(create())
    row("create a machine (ms)", middle(ours) * 1000, middle(theirs) * 1000, "limit 1.1", name="a shell script")
    for number in range(1, 50):
        copy_machine(number)
    listing = middle([timed(SWARMBOX, "machine", "ls") for _ in range(ROUNDS)])
    row("list 50, 10 of them dead (ms)", listing * 1000, LIST_LIMIT_S * 1000, "limit 1", name="its time limit")
    row("memory of provision, ls (MB)", max(peak_mb("ls"), peak_mb("provision", "m0")), None, "limit 3", name="")
finally:
    shutil.rmtree(folder)
