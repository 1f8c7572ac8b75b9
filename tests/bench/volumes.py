"""The meters of tests/bench/volumes, which runs them inside a host.

fill FOLDER big|small   writes the files, and waits until a copy would not take them for busy ones
job DAEMON COPIES       prints "ready"; then ms and peak KB of the first job that leaves a manifest
freezes RUN COUNT       prints ms of each freeze, and the peak KB of the senders so far
"""

import ctypes
import glob
import os
import select
import struct
import sys
import time

IN_CREATE, IN_DELETE = 0x100, 0x200
GIVE_UP_S = 900


def read(path):
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:  # the process has ended
        return b""


def jobs(pids):
    return [p for p in pids if read(f"/proc/{p}/cmdline") == b"swarmbox\0transfer\0"]


def peak_kb(pid):
    lines = read(f"/proc/{pid}/status").splitlines()
    return max((int(line.split()[1]) for line in lines if line.startswith(b"VmHWM")), default=0)


def processes():
    return [name for name in os.listdir("/proc") if name.isdigit()]


def fill(folder, shape):
    for i in range(100000 if shape == "small" else 1):
        os.makedirs(f"{folder}/{i // 1000}", exist_ok=True)
        with open(f"{folder}/{i // 1000}/file-{i}", "wb") as file:
            file.write(os.urandom(1000 if shape == "small" else 256 << 20))
    time.sleep(3)


def job(daemon, copies):
    print("ready", flush=True)
    end = time.monotonic() + GIVE_UP_S
    while time.monotonic() < end:
        found = jobs(p for p in processes() if int(p) > int(daemon))
        began, peak = time.monotonic(), 0
        if not found:
            time.sleep(0.01)
            continue
        ended = os.pidfd_open(int(found[0])) if jobs(found[:1]) else None
        while ended is not None and not select.select([ended], [], [], 0.02)[0]:
            peak = max(peak, peak_kb(found[0]))
        if glob.glob(f"{copies}/*/manifest"):
            print(round(1000 * (time.monotonic() - began)), peak)
            return
    sys.exit("no copy was made")


def freezes(run, count):
    libc = ctypes.CDLL(None)
    events = libc.inotify_init()
    libc.inotify_add_watch(events, run.encode(), IN_CREATE | IN_DELETE)
    os.nice(-15)  # it must wake at once
    left, began, peak, end = int(count), None, 0, time.monotonic() + GIVE_UP_S
    while left and time.monotonic() < end:
        if not select.select([events], [], [], None if began else 0.05)[0]:
            peak = max([peak, *map(peak_kb, jobs(processes()))])
            continue
        data = os.read(events, 4096)
        while data:
            _, mask, _, size = struct.unpack_from("iIII", data)
            name, data = data[16 : 16 + size], data[16 + size :]
            if name.startswith(b"frozen.") and mask & IN_CREATE:
                began = time.monotonic()
            elif name.startswith(b"frozen.") and began:
                print(round(1000 * (time.monotonic() - began)), peak, flush=True)
                left, began = left - 1, None


{"fill": fill, "job": job, "freezes": freezes}[sys.argv[1]](*sys.argv[2:])
