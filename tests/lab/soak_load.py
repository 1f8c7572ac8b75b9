"""The soak's clients and measurements: soak_load.py JOURNAL LAB-FOLDER ADDRESS...

Runs until SIGTERM, then reads all values once more. Appends lines to JOURNAL, each after its time:

    served KIND COUNT MS            requests since the last such line, and the longest of them
    failed KIND HOST SECONDS WHY    one request; the time is its start
    wrong KEY WHY                   an acknowledged change is lost
    process HOST NAME ID KB FDS     a process of swarmbox; ID changes when it restarts
    renewed HOST                    the node has a new certificate
    commit DATABASE N               the database has acknowledged row N
    rows DATABASE HOST ID A-B...    what a new connection finds; ID changes with each initdb
    copy HOST                       the managers know of a copy of all that HOST had at this time
"""
import collections
import contextlib
import ctypes
import datetime
import glob
import http.client
import itertools
import json
import os
import random
import signal
import socket
import struct
import sys
import threading
import time

PATIENCE_S = 10
PAUSE_S = 1 / float(os.environ.get("SOAK_RATE", 2))     # between two requests of one kind at one host
SAMPLE_S = 10
KEYS = 500              # a value must last until its next turn: some minutes
BALLAST = "x" * 16000   # with each change, so that the managers compact their logs every two minutes
COMMIT_S = 0.25         # between two commits of one database
DATABASES = {"ordinary": 5432, "copied": 5433}
FAILURES = (OSError, http.client.HTTPException)

journal = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
addresses = dict(enumerate(sys.argv[3:], 1))
served = collections.defaultdict(list)
ending = threading.Event()
libc = ctypes.CDLL(None)


def note(*words, at=None):
    os.write(journal, f"{at or time.time():.3f} {' '.join(map(str, words))}\n".encode())


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def root(host):
    return f"/proc/{read(f'{sys.argv[2]}/h{host}/init.pid').strip() or 0}/root"


def processes(host):
    return [(path, read(path + "/cmdline").split("\0")) for path in glob.glob(root(host) + "/proc/[0-9]*")]


def attempt(kind, host, request, *arguments):
    """Returns the request's result, or None if it fails."""
    began = time.time()
    try:
        result = request(*arguments)
    except FAILURES as error:
        note("failed", kind, host, f"{time.time() - began:.3f}", " ".join(str(error).split()), at=began)
        return None
    served[kind].append(time.time() - began)
    return result


# ---- HTTP and DNS ----

def fetch(address, port):
    with socket.create_connection((address, port), PATIENCE_S) as s:
        s.sendall(b"GET /passwd HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n")
        answer = b""
        while b"root:x" not in answer:
            piece = s.recv(4096)
            if not piece:
                raise OSError(f"the answer is {answer[:32]}")
            answer += piece


def resolve(server):
    """Asks twice at most, as resolvers do."""
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.settimeout(PATIENCE_S / 4)
        for _ in range(2):
            s.sendto(b"id\1\0\0\1\0\0\0\0\0\0\3web\0\0\1\0\1", (server, 53))
            try:
                answer = s.recv(512)
            except TimeoutError:
                continue
            if not answer[7]:
                raise OSError(f"no address, code {answer[3] & 15}")
            return socket.inet_ntoa(answer[-4:])
    raise TimeoutError("timed out")


def ask_from_outside(kind, host, port):
    while not ending.wait(random.uniform(0, 2 * PAUSE_S)):
        attempt(kind, host, fetch, addresses[host], port)


def ask_from_task(host):
    """Moves this thread into the network of the host's task `client`, whenever there is one."""
    while not ending.wait(1):
        for path in [path for path, words in processes(host) if words[1:2] == ["9999999"]]:
            try:
                with open(path + "/ns/net") as network:
                    assert libc.setns(network.fileno(), 0) == 0
                server = read(path + "/root/etc/resolv.conf").split("nameserver")[1].split()[0]
            except (OSError, IndexError):
                continue
            while not ending.wait(random.uniform(0, 2 * PAUSE_S)) and read(path + "/cmdline"):
                address = attempt("dns", host, resolve, server)
                if address:
                    attempt("vip", host, fetch, address, 80)


# ---- the API ----

def call(host, method, path, body=None):
    connection = http.client.HTTPConnection("swarm")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.settimeout(PATIENCE_S)
        connection.sock.connect(root(host) + "/run/swarmbox/docker.sock")
        connection.request(method, path, body, {"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read().decode()
    if answer.status != 200 and (method, answer.status) != ("GET", 404):
        raise OSError(f"{answer.status} {text[:150]}")
    return text if answer.status == 200 else ""


class Value:
    """A key of the key-value store."""

    def __init__(self, key):
        self.key = key
        self.acknowledged = ""
        self.unanswered = set()     # these writes may take effect at any time

    def get(self, host):
        return call(host, "GET", f"/v1/kv/{self.key}?raw")

    def put(self, host, text):
        call(host, "PUT", f"/v1/kv/{self.key}", text)

    def verify(self, host):
        found = self.get(host)
        if found != self.acknowledged and found not in self.unanswered:
            note("wrong", self.key, f"host {host} has '{found}', not '{self.acknowledged}'")
        return True

    def change(self, host, text):
        self.verify(host)
        call(host, "PUT", "/v1/kv/ballast", BALLAST)
        self.unanswered.add(text)
        self.put(host, text)
        self.unanswered.remove(text)
        self.acknowledged = text


class Label(Value):
    """A label of the service `ledger`."""

    def get(self, host):
        self.service = json.loads(call(host, "GET", "/services/ledger"))
        return self.service["Spec"].setdefault("Labels", {}).get(self.key, "")

    def put(self, host, text):
        self.service["Spec"]["Labels"][self.key] = text
        call(host, "POST", f"/services/ledger/update?version={self.service['Version']['Index']}",
             json.dumps(self.service["Spec"]))


def change_values():
    values = [(Value if n % 10 else Label)(f"k{n}") for n in range(KEYS)]
    for number, value in enumerate(itertools.cycle(values)):
        if ending.wait(0.2):
            break
        host = random.randint(1, 3)
        attempt("api", host, value.change, host, str(number))
    for value, host in itertools.product(values, (1, 2, 3)):
        value.verify(host)


# ---- databases ----

def postgres(stream, kind, body):
    """Sends a message of PostgreSQL's protocol. Returns the answer's rows, which have one column."""
    stream.write(kind + struct.pack("!i", len(body) + 5) + body + b"\0")
    stream.flush()
    rows = []
    while len(head := stream.read(5)) == 5:
        kind, size = struct.unpack("!ci", head)
        body = stream.read(size - 4)
        if kind == b"Z":
            return rows
        if kind == b"E":
            raise OSError(body)
        if kind == b"D":
            rows.append(body[6:].decode())
    raise OSError("the server has closed the connection")


def use_database(name, numbers):
    """Notes the rows, and adds these. Rows can only vanish with a server, and so with the connection.
    Host 1 is never a home, so this client does not reach a server that was fenced off."""
    with socket.create_connection((addresses[1], DATABASES[name]), PATIENCE_S) as s, s.makefile("rwb") as stream:
        postgres(stream, b"", b"\0\3\0\0user\0postgres\0")
        note("rows", name, *postgres(stream, b"Q", b"""
            create table if not exists commits (n int primary key);
            select btrim(pg_read_file('/etc/hostname'), E'h\\n');
            select system_identifier from pg_control_system();
            select min(n) || '-' || max(n) from (select n, n - rank() over (order by n) run from commits) t
                group by run order by run"""))
        for number in numbers:
            postgres(stream, b"Q", b"insert into commits values (%d)" % number)
            note("commit", name, number)
            if ending.wait(COMMIT_S):
                break


def commit_rows(name):
    numbers = itertools.count(1)
    while not ending.wait(COMMIT_S):
        with contextlib.suppress(OSError):
            use_database(name, numbers)
    use_database(name, [])


def watch_copies():
    """The swarm's clock may be a day ahead, so only a copy's age is of use: the age that it had when the
    managers stored it, which was after the previous request."""
    known, previous = None, 0
    while not ending.wait(0.5):
        began = time.time()
        with contextlib.suppress(*FAILURES):
            volume = json.loads(call(1, "GET", "/swarm/volumes/copied"))
            copied_at = volume.get("Copy", {}).get("CopiedAt")
            if previous and copied_at not in (known, None):
                updated, copied = map(datetime.datetime.fromisoformat, (volume["UpdatedAt"], copied_at))
                note("copy", volume["Host"][1:], at=previous - (updated - copied).total_seconds())
            known, previous = copied_at, began


# ---- measurements ----

def measure(host, renewals):
    log = read(root(host) + "/run/swarmbox/swarmbox.log")
    count = log.count("has a new certificate")
    for _ in range(renewals[host], count):
        note("renewed", host)
    renewals[host] = count
    for path, words in processes(host):
        if "swarmbox" not in words[0] or words[1] not in ("manager", "lb", "dns", "tunnel", "standby"):
            continue
        try:
            # Field 28 is the address of the stack, which also changes with exec.
            note("process", host, words[1].replace("manager", "daemon"), read(path + "/stat").split()[27],
                 read(path + "/status").split("RssAnon:")[1].split()[0], len(os.listdir(path + "/fd")))
        except (OSError, IndexError):
            pass        # the process has just ended


def main():
    signal.signal(signal.SIGTERM, lambda *_: ending.set())
    threading.excepthook = lambda failure: (sys.excepthook(*failure[:3]), os._exit(1))
    jobs = [(change_values,), (watch_copies,), *((commit_rows, name) for name in DATABASES)]
    for host in addresses:
        jobs += [(ask_from_outside, "port", host, 8080), (ask_from_outside, "lb", host, 80),
                 (ask_from_task, host)]
    for job in jobs:
        threading.Thread(target=job[0], args=job[1:]).start()
    renewals = collections.Counter()
    while not ending.wait(SAMPLE_S):
        for kind in list(served):
            times = served.pop(kind)
            note("served", kind, len(times), round(max(times, default=0) * 1000))
        for host in addresses:
            measure(host, renewals)


main()
