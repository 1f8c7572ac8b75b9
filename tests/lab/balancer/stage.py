"""Starts lb, backends and clients for a test, and ends them. test_balancer.sh gives it a network."""
import http.client
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
SWARMBOX = os.environ["SWARMBOX"]
PATIENCE_S = 60
socket.setdefaulttimeout(PATIENCE_S)
slow = unittest.skipIf(os.environ.get("SHORT"), "not with SHORT=1")


def eventually(condition, seconds=PATIENCE_S):
    end = time.monotonic() + seconds
    while True:
        try:
            assert condition()
            return
        except (OSError, AssertionError):
            if time.monotonic() > end:
                raise
        time.sleep(0.02)


def sh(line):
    return subprocess.run(line, shell=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=120, check=False).stdout


def dial(port=80, source="127.0.0.1"):
    return socket.create_connection(("127.0.0.1", port), source_address=(source, 0))


def is_open(port):
    return dial(port).close() is None


def rest(s):
    """All bytes until the end; a reset adds RESET."""
    pieces = []
    try:
        with s:
            pieces.extend(iter(lambda: s.recv(1 << 20), b""))
    except ConnectionResetError:
        pieces.append(b"RESET")
    return b"".join(pieces)


def raw(request, **where):
    try:
        s = dial(**where)
        s.sendall(request)
        s.shutdown(socket.SHUT_WR)
    except OSError:
        return b"RESET"
    return rest(s)


def get(path="/", method="GET", body=None, port=80, source="127.0.0.1", **headers):
    c = http.client.HTTPConnection("127.0.0.1", port, source_address=(source, 0))
    c.request(method, path, body, {k.replace("_", "-"): v for k, v in headers.items()})
    r = c.getresponse()
    r.body, r.name = r.read(), r.getheader("X-Name")
    c.close()
    return r


def names(count, **request):
    return "".join(sorted(get(**request).name for _ in range(count)))


def stats():
    return [json.loads(line) for line in get("/stats", port=99).body.splitlines()]


def errors():
    return stats()[0]["errors"]


def write(path, text):
    with open(path + ".new", "w", encoding="ascii") as f:
        f.write(text)
    os.rename(path + ".new", path)


def certificate(name, host, key="ec -pkeyopt ec_paramgen_curve:P-256"):
    sh(f"openssl req -x509 -nodes -newkey {key} -subj /CN={name} -addext 'subjectAltName={host}' "
       f"-keyout {name}.key -out {name}.crt && cat {name}.crt {name}.key >{name}.pem")


def start(cleanup, *argv, **options):
    p = subprocess.Popen(argv, **options)
    cleanup(p.wait)
    cleanup(p.kill)
    return p


def backend(cleanup, port, name):
    p = start(cleanup, sys.executable, "-S", HERE + "/backend.py", str(port), name)
    eventually(lambda: is_open(port))
    return p


class Stage(unittest.TestCase):
    """Has the backends a, b and c at the ports 1, 2 and 3, and a folder of its own."""

    @classmethod
    def setUpClass(cls):
        os.chdir(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for port, name in enumerate("abc", 1):
            backend(cls.addClassCleanup, port, name)

    def start(self, line, **options):
        with open("log", "ab") as log:
            return start(self.addCleanup, *line.split(), **{"stdout": log, "stderr": log, **options})

    def setUp(self):
        write("log", "")

    def tearDown(self):
        with open("log", encoding="latin-1") as log:
            self.assertNotRegex(log.read(), "Sanitizer|runtime error|Assertion")

    def lb(self, flags="@1", before="", **options):
        """@1 stands for the backend at port 1."""
        p = self.start(f"{before} {SWARMBOX} lb --metrics :99 " +
                       flags.replace("@", "--backend 127.0.0.1:"), **options)
        eventually(lambda: p.poll() is not None or stats())
        self.assertIsNone(p.poll(), sh("cat log"))
        return p

    def missing(self, why):
        """Skips the test, as a program is missing. With CI=true that is a failure."""
        (self.fail if os.environ.get("CI") == "true" else self.skipTest)(why)

    def routes(self, text):
        write("lb.yml", text.replace("@", "127.0.0.1:"))
        return "--config lb.yml"
