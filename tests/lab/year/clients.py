"""The shop's clients. They work all year at the published ports, and note what is acknowledged."""

import hashlib
import http.client
import itertools
import random
import socket
import struct
import threading
import time
from collections import namedtuple
from contextlib import closing

from hosts import MANAGER, ViolationError, address, connect_inside
from shop import PORTS, STORES

TIMEOUT_S = 20
PAUSE_S = 0.1
OWNERS = {"shop": "shop", "ledger": "clerk"}  # of the databases

Row = namedtuple("Row", "id server sent acknowledged")


class UnservedError(ViolationError):
    """A request has failed."""


class Session:
    """A connection to PostgreSQL, with the simple queries of its protocol's version 3."""

    def __init__(self, connection, name):
        with connection:  # The stream keeps it open.
            self.stream = connection.makefile("rwb")
        login = f"user\0{OWNERS[name]}\0database\0{name}\0\0"
        self.exchange(b"", struct.pack("!I", 3 << 16) + login.encode())

    def exchange(self, kind, body):
        values = []
        try:
            self.stream.write(kind + struct.pack("!I", len(body) + 4) + body)
            self.stream.flush()
            while kind != b"Z":  # ReadyForQuery follows the commit.
                kind, size = struct.unpack("!cI", self.stream.read(5))
                body = self.stream.read(size - 4)
                if kind == b"E":
                    raise UnservedError("db: " + body.decode().replace("\0", " "))
                if kind == b"D":
                    values.append(body[6:].decode())
        except (OSError, struct.error) as error:
            raise UnservedError(f"db: the connection broke: {error!r}") from None
        return values

    def query(self, text):
        """Returns the values of a result with one column."""
        return self.exchange(b"Q", text.encode() + b"\0")


def database(host=MANAGER, timeout_s=TIMEOUT_S, name="shop"):
    try:
        return Session(socket.create_connection((address(host), PORTS["db"]), timeout_s), name)
    except OSError as error:
        raise UnservedError(f"db at h{host}: {error!r}") from None


def fetch(role, path, body=None, host=MANAGER, timeout_s=TIMEOUT_S):
    try:
        with closing(http.client.HTTPConnection(address(host), PORTS[role], timeout_s)) as server:
            server.request("POST" if body else "GET", path, body, {"Host": "shop.test"})
            response = server.getresponse()
            text = response.read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        raise UnservedError(f"{role} at h{host}: {error!r}") from None
    if response.status != 200:
        raise UnservedError(f"{role} at h{host}: status {response.status} for {path}")
    return text


def answer_of(role, host=MANAGER, timeout_s=TIMEOUT_S):
    """Returns what a server says about itself."""
    if role == "db":
        return database(host, timeout_s).query("show cluster_name")[0]
    return fetch(role, "/answer", host=host, timeout_s=timeout_s)


class Client(threading.Thread):
    """Repeats a request until it is told to leave."""

    def __init__(self, request):
        super().__init__(name=request.__name__, daemon=True)
        self.request, self.leaves = request, threading.Event()
        self.served_at = 0  # when the last good request began
        self.failures = []
        self.start()

    def run(self):
        while not self.leaves.wait(PAUSE_S):
            began = time.monotonic()
            try:
                self.request()
                self.served_at = began
            except UnservedError as error:
                self.failures.append(str(error))


class Customers:
    def __init__(self):
        self.numbers = itertools.count()
        self.rows = []
        self.files = {}  # the sum of each path
        self.entry = MANAGER  # the host to which a balancer sends the visits
        self.visitor = Client(self.visit)
        self.all = [self.visitor, Client(self.order), Client(self.upload)]

    def visit(self):
        answer_of("web", self.entry)

    def insert(self, session, ledger):
        """The invoice comes first, so that each backup with the order has it, too."""
        number = next(self.numbers)
        ledger.query(f"insert into invoices values ({number})")
        sent = time.monotonic()
        [server] = session.query(
            f"insert into orders values ({number}) returning pg_postmaster_start_time()")
        self.rows.append(Row(number, server, sent, time.monotonic()))

    def order(self):
        """Keeps its connections for some rows, as a pool does."""
        sessions = [database(name=name) for name in OWNERS]
        for _ in range(5):
            self.insert(*sessions)
            time.sleep(PAUSE_S)

    def upload(self):
        number = next(self.numbers)
        path = f"{random.choice(STORES)}/{number}.jpg"
        content = random.randbytes(random.randint(1, 20000))
        if fetch("files", f"/cgi-bin/shop/put?{path}", content) != "stored":
            raise UnservedError(f"files: {path} was not stored")
        self.files[path] = hashlib.md5(content).hexdigest()

    def stay(self, role, container):
        """Connects a client that keeps this server busy. Returns what makes it leave.

        A connection through the published port would end when the service is removed.
        """
        if role == "db":
            sessions = [Session(connect_inside(container, 5432), name) for name in OWNERS]
            self.insert(*sessions)
            return Client(lambda: self.insert(*sessions)).leaves.set
        upload = connect_inside(container, 80)
        upload.sendall(b"POST /cgi-bin/slow HTTP/1.0\r\nContent-Length: 1\r\n\r\n")
        return upload.close
