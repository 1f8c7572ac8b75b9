"""Describes this host's one process `swarmbox APPLET`: look.py APPLET WHAT [ARG]."""
import base64
import os
import re
import signal
import subprocess
import sys

CAPABILITIES = {0: "chown", 1: "dac_override", 3: "fowner", 4: "fsetid", 10: "net_bind_service",
                12: "net_admin", 18: "sys_chroot", 31: "setfcap"}
PEM_KEY = re.compile(rb"-----BEGIN[A-Z ]+KEY-----\n([A-Za-z0-9+/=\n]+)-----END[A-Z ]+-----")
# Matches struct tls_identity in a 64-bit process: one or two certificates, their number, and the
# key.
IDENTITY = re.compile(rb"[\1-\4]\0{6}.{16}\0{32}[\1\2]\0\0\0(?=(.{32}))", re.DOTALL)


def read(path):
    with open(path, "rb") as f:
        return f.read()


def find(applet):
    """The daemon forks for jobs and programs, and such a child has the daemon's command line.
    So has the child of an image's sender: SENDER and EXPORTER stand for these two."""
    options = {"manager": "-of", "SENDER": "-of", "EXPORTER": "-nf"}.get(applet, "-f")
    applet = "transfer" if applet.isupper() else applet
    pids = subprocess.check_output(["pgrep", options, f"^[^ ]*swarmbox {applet}( |$)"], text=True)
    (pid,) = pids.split()
    return f"/proc/{pid}"


def rights(process):
    """Its users, groups and capabilities, and whether its system calls are filtered."""
    status = dict(line.split(":", 1) for line in read(process + "/status").decode().splitlines())
    ids = sorted(set((status["Uid"] + status["Gid"]).split()))
    if ids != ["0"]:
        ids += status["Groups"].split()
    held = int(status["CapPrm"], 16) | int(status["CapEff"], 16) | int(status["CapAmb"], 16)
    names = [CAPABILITIES.get(bit, str(bit)) for bit in range(64) if held >> bit & 1]
    filtered = (status["NoNewPrivs"].strip(), status["Seccomp"].strip()) == ("1", "2")
    return ids + names + ["filtered" if filtered else "unfiltered"]


def root(process):
    """Its root directory, which must be its working directory, too."""
    assert os.path.samefile(process + "/root", process + "/cwd")
    return [os.readlink(process + "/root")]


def holders(process, text):
    """The files below its root directory that have this text."""
    assert not os.path.samefile(process + "/root", "/")
    top = process + "/root/"
    paths = [os.path.join(folder, name) for folder, _, names in os.walk(top) for name in names]
    assert paths
    return sorted(path[len(top):] for path in paths if text.encode() in read(path))


def descriptors(process):
    """The kinds of its open files, or their paths; sorted, and without numbers and ids."""
    paths = [os.readlink(f"{process}/fd/{fd}") for fd in os.listdir(process + "/fd")]
    return sorted(re.sub(r":\[\d+\]|#\d+ \(deleted\)|[a-z0-9]{25}", "", path) for path in paths)


def command(process):
    """Its arguments and its environment."""
    return (read(process + "/cmdline") + read(process + "/environ")).decode().split("\0")[:-1]


def program(process):
    return [os.readlink(process + "/exe")]


def mapped_memory(process):
    pieces = []
    with open(process + "/mem", "rb", buffering=0) as f:
        for line in read(process + "/maps").decode().splitlines():
            span, mode = line.split()[:2]
            begin, end = (int(n, 16) for n in span.split("-"))
            if mode.startswith("rw"):
                pieces.append(os.pread(f.fileno(), end - begin, begin))
    return b"".join(pieces)


def memory(process):
    """A transfer is held up already. The daemon must rest, too, or it unmaps pages meanwhile."""
    if process != find("manager"):
        return mapped_memory(process)
    pid = int(os.path.basename(process))
    os.kill(pid, signal.SIGSTOP)
    try:
        while b"\nState:\tT" not in read(process + "/status"):
            os.sched_yield()
        return mapped_memory(process)
    finally:
        os.kill(pid, signal.SIGCONT)


def openssl(arguments, text):
    return subprocess.run(["openssl", *arguments.split()], input=text, capture_output=True,
                          check=True).stdout


def authority(process, certificate):
    """Whether its memory has the key of that root certificate, as text or as a number. The daemon
    of the test's manager has that key."""
    public = openssl("x509 -noout -pubkey", read(certificate))
    keys = PEM_KEY.finditer(memory(find("manager")))
    key = next(key for key in keys if openssl("pkey -pubout", key[0]) == public)
    der = base64.b64decode(key[1])
    number = der[der.index(b"\x02\x01\x01\x04\x20") + 5:][:32]  # RFC 5915, 3
    its = memory(process)
    return ["present" if number in its or key[1][:60] in its else "absent"]


def public_point(number):
    der = bytes.fromhex("30310201010420") + number + bytes.fromhex("a00a06082a8648ce3d030107")
    return openssl("ec -inform DER -pubout -outform DER", der)[-65:]


def node_key(process):
    """Whether its memory has the node's own key: the one that fits a certificate in the daemon."""
    daemon = memory(find("manager"))
    numbers = [number for number in IDENTITY.findall(daemon) if len(set(number)) > 20]
    number = next(number for number in numbers if public_point(number) in daemon)
    return ["present" if number in memory(process) else "absent"]


print(*globals()[sys.argv[2]](find(sys.argv[1]), *sys.argv[3:]))
