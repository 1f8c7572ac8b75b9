"""Held requests and error pages, with real connections. The backend at port 4 comes and goes."""
import concurrent.futures
import os
import re
import resource
import signal
import socket
import subprocess
import time

from frames import DATA, END_STREAM, Client, frame, request
from stage import HERE, SWARMBOX, Stage, backend, dial, errors, eventually, get, rest, stats, write

CROWD = 10000
ENOUGH_FILES, ENOUGH_PAGES = 100000, (2 << 30) // 4096
HELD_KB = 4  # docs/reference/load-balancer.md states it for each request without a body
GET = b"GET / HTTP/1.1\r\nHost: gone.test\r\nConnection: close\r\n\r\n"


def await_clients(count: int) -> None:
    eventually(lambda: stats()[0]["connections"] == count)


def memory_kb(lb: subprocess.Popen[bytes], field: str) -> int:
    with open(f"/proc/{lb.pid}/status", encoding="ascii") as status:
        return int(re.findall(field + r":\s+(\d+)", status.read())[0])


class Holding(Stage):
    def send(self, data: bytes, port: int = 80) -> socket.socket:
        client: socket.socket = self.enterContext(dial(port))
        client.sendall(data)
        return client

    def test_every_kind_of_request_waits_and_arrives_whole(self) -> None:
        self.lb("@4 --hold 10m")
        body = os.urandom(1 << 20).hex().encode()
        threads = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        large = threads.submit(get, "/", "POST", body)
        expecting = self.send(
            b"POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 2\r\n"
            b"Connection: close\r\n\r\n"
        )
        upgrade = self.send(
            b"GET / HTTP/1.1\r\nHost: h\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n"
        )
        half_closed = self.send(GET)
        half_closed.shutdown(socket.SHUT_WR)
        multiplexed = Client(self)
        multiplexed.send(request(1, method="POST", flags=0) + frame(DATA, END_STREAM, 1, b"two"))
        await_clients(5)
        backend(self.addCleanup, 4, "d")
        self.assertTrue(large.result().body.endswith(body))
        self.assertRegex(expecting.recv(999), b"^HTTP/1.1 100 ")
        expecting.sendall(b"ab")
        self.assertRegex(rest(expecting), b"(?s)^HTTP/1.1 200 .*\r\nab$")
        self.assertRegex(upgrade.recv(999), b"^HTTP/1.1 101 ")
        upgrade.sendall(b"ping")
        self.assertEqual(upgrade.recv(4), b"ping")
        self.assertRegex(rest(half_closed), b"^HTTP/1.1 200 ")
        self.assertIn(b"two", multiplexed.result(1))
        self.assertEqual(errors(), {})

    def test_a_large_body_waits_for_a_backend_with_http2(self) -> None:
        self.lb("@4 --hold 10m --backend-protocol h2c")
        body = os.urandom(50000).hex().encode()
        threads = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        echo = threads.submit(get, "/echo", "POST", body)
        eventually(lambda: stats()[1]["backends"][0]["failures"] > 2)
        self.start(f"node {HERE}/multiplex.js 4 d")
        self.assertEqual(echo.result().body, body)

    def test_a_tcp_connection_waits_with_its_first_bytes(self) -> None:
        self.lb("@4 --hold 10m --mode tcp --listen :80")
        clients = [self.send(GET) for _ in range(50)]
        await_clients(50)
        backend(self.addCleanup, 4, "d")
        for client in clients:
            self.assertRegex(rest(client), b"^HTTP/1.1 200 ")

    def test_a_tcp_connection_is_reset_after_the_time(self) -> None:
        self.lb("@4 --hold 1s --mode tcp --listen :80")
        begin = time.monotonic()
        self.assertEqual([rest(c) for c in (self.send(GET), self.send(GET))], [b"RESET"] * 2)
        self.assertGreater(time.monotonic() - begin, 0.9)
        self.assertEqual(errors(), {"connect_failed": 2})

    def test_the_request_of_a_client_that_has_left_is_not_sent(self) -> None:
        self.lb("@4 --hold 10m")
        client = self.send(b"POST /sick HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n")
        await_clients(1)
        client.close()
        eventually(lambda: errors() == {"client_gone": 1})
        backend(self.addCleanup, 4, "d")
        self.assertEqual(get("/health").status, 200)

    def test_a_replaced_lb_still_serves_its_held_requests(self) -> None:
        routes = self.routes('web: {backend: "@4", hold: 10m}')
        old = self.lb(routes)
        client = self.send(GET)
        await_clients(1)
        self.start(f"{SWARMBOX} lb --metrics :99 --replace {routes}")
        await_clients(0)
        backend(self.addCleanup, 4, "d")
        self.assertRegex(rest(client), b"^HTTP/1.1 200 ")
        self.assertEqual(old.wait(), 0)

    def test_an_lb_that_ends_answers_first(self) -> None:
        lb = self.lb(self.routes("web: {hold: 10m}"))
        client = self.send(GET)
        await_clients(1)
        lb.send_signal(signal.SIGTERM)
        self.assertRegex(rest(client), b"^HTTP/1.1 503 ")

    def test_the_error_page_is_a_file_that_sighup_reads_again(self) -> None:
        write("oops.html", "<p>Sorry: {{status}}")
        lb = self.lb("@4 --error-page oops.html --compress")
        answer = get()
        self.assertEqual((answer.status, answer.body), (502, b"<p>Sorry: 502"))
        self.assertEqual(get(method="HEAD").getheader("Content-Length"), "13")
        write("oops.html", "new")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: get().body == b"new")

    def test_a_missing_or_large_error_page_prevents_the_start(self) -> None:
        write("large.html", "x" * (64 << 10 | 1))
        for name in ("missing.html", "large.html"):
            lb = self.start(
                f"{SWARMBOX} lb --backend 127.0.0.1:1 --error-page {name}", stderr=subprocess.PIPE
            )
            self.assertRegex(lb.communicate()[1].decode(), f"error-page: .*{name}")
            self.assertEqual(lb.returncode, 1)

    def test_ten_thousand_clients_wait_for_a_service_that_never_returns(self) -> None:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if files < CROWD + 1000:
            self.missing("the limit of open files is too low for the clients")
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        lb = self.lb(
            self.routes(
                "gone: {host: gone.test, hold: 30s}\n"
                'late: {host: late.test, hold: 10m, backend: "@4"}\n'
                'well: {host: well.test, backend: "@1"}'
            )
        )
        begin, idle_kb = time.monotonic(), memory_kb(lb, "VmRSS")
        clients = [self.send(GET) for _ in range(CROWD)]
        eventually(lambda: stats()[0]["accepted"] > CROWD)
        self.assertEqual({get(Host="well.test").status for _ in range(100)}, {200})
        late = self.send(GET.replace(b"gone", b"late"))
        backend(self.addCleanup, 4, "d")
        self.assertRegex(rest(late), b"^HTTP/1.1 200 ")
        held = stats()[0]["connections"]
        for client in clients:
            self.assertRegex(rest(client), b"(?s)^HTTP/1.1 503 .*\r\nRetry-After: ")
        grown_kb = memory_kb(lb, "VmHWM") - idle_kb
        print(f"held {held} with {grown_kb} kB; answered after {time.monotonic() - begin:.1f} s")
        self.assertEqual(errors().get("no_backend", 0) + errors().get("hold_limit", 0), CROWD)
        self.assertEqual(held, errors()["no_backend"])
        # With fewer descriptors or less memory, lb holds fewer requests, and answers the others at
        # once.
        is_large = files >= ENOUGH_FILES and os.sysconf("SC_PHYS_PAGES") >= ENOUGH_PAGES
        self.assertGreaterEqual(held, CROWD if is_large else CROWD // 20)
        self.assertLessEqual(grown_kb, held * HELD_KB)
