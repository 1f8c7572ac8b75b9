"""Routes, the choice of backends, failures under load, and what lb shows."""
import collections
import contextlib
import http.client
import json
import os
import signal
import socket
import threading
import time

from stage import SWARMBOX, Stage, backend, dial, errors, eventually, get, names, raw, rest, sh, stats

CLIENTS, PHASE_S = (4, 0.1) if os.environ.get("SHORT") else (32, 3)


@contextlib.contextmanager
def load(method="GET", path="/"):
    """Clients ask without a pause, half of them on new connections. Counts the failures by reason."""
    failures, stop = collections.Counter(), threading.Event()

    def ask(headers):
        c = http.client.HTTPConnection("127.0.0.1")
        while not stop.is_set():
            try:
                c.request(method, path, headers=headers)
                r = c.getresponse()
                body = r.read()
                if r.status != 200:
                    failures[body.decode()] += 1
            except (OSError, http.client.HTTPException) as e:
                failures[repr(e)] += 1
                c.close()

    threads = [threading.Thread(target=ask, args=[{"Connection": "close"} if i % 2 else {}]) for i in range(CLIENTS)]
    for t in threads:
        t.start()
    try:
        eventually(lambda: stats()[1]["requests"] > CLIENTS)
        yield failures
        time.sleep(PHASE_S)
    finally:
        stop.set()
        for t in threads:
            t.join()


def state(i):
    return stats()[1]["backends"][i]["state"]


class Balance(Stage):
    def test_the_most_specific_route_wins(self):
        self.lb(self.routes("""
            any: { host: "*.test", backend: "@1" }
            api: { host: "x.test, y.test", path: /api, strip-path: true, backend: "@2" }
            beta: { host: x.test, path: /api, header: "Beta: yes", method: [PUT], backend: "@3" }"""))
        self.assertEqual(get("/apix", Host="x.test").name, "a")
        self.assertRegex(get("/api?q", Host="Y.Test.:80").body, rb"(?s)^GET /\?q .*Prefix: /api")
        self.assertEqual(get("/api/1", Host="x.test", Beta="yes").name, "b")
        self.assertEqual(get("/api/1", "PUT", Host="x.test", Beta="yes").name, "c")
        for path in "/%61pi/1", "//api/1", "/./api/1":
            self.assertRegex(get(path, Host="x.test").body, b"^GET /1 ")
        self.assertRegex(get("/api;x", Host="x.test").body, b"^GET /;x ")
        self.assertEqual(get(Host="test").status, 404)

    def test_equal_routes_share_by_weight_and_cookies_stick(self):
        self.lb(self.routes("""
            web: { method: "GET,PUT", backend: "@1", weight: 3, sticky: s }
            canary: { method: "PUT,GET", backend: ["@2", "@3,backup"] }"""))
        self.assertEqual(names(8), "aaaaaabb")
        first = get()
        self.assertEqual(names(8, Cookie="x=y; " + first.getheader("Set-Cookie")), first.name * 8)

    def test_checks_move_clients_to_the_next_zone_and_back(self):
        self.lb("@1,zone=eu @2,zone=us @3,zone=asia --zone 127.0.0.0/8=eu:asia --zone 127.0.0.2=us "
                "--check /health --check-interval 200ms")
        eventually(lambda: names(3) + names(3, source="127.0.0.2") == "aaabbb")
        for wanted in "ccc", "aaa":
            get("/sick", port=1)
            eventually(lambda: names(3) == wanted)

    def test_requests_wait_at_a_backends_limit(self):
        self.lb("@1 --backend-limit 2")
        with load(path="/sleep?0.01") as failures:
            seen = []
            eventually(lambda: seen.append(stats()[1]["backends"][0]["active"]) or seen.count(2) > 5)
        self.assertEqual((max(seen), failures), (2, {}))

    def test_a_full_sticky_backend_stalls_no_request(self):
        self.lb("@1 @2 --backend-limit 1 --sticky s")
        cookie, s = get().getheader("Set-Cookie"), dial()
        s.sendall(f"GET /sleep?99 HTTP/1.0\r\nCookie: {cookie}\r\n\r\n".encode())
        eventually(lambda: stats()[1]["backends"][0]["active"])
        self.assertEqual(get(Cookie=cookie).name + get().name, "bb")

    def test_a_client_that_has_gone_frees_its_place(self):
        self.lb("@1 --backend-limit 1")
        with dial() as s:
            s.sendall(b"GET /sleep?99 HTTP/1.0\r\n\r\n")
            eventually(lambda: stats()[1]["backends"][0]["active"])
        self.assertEqual(get().status, 200)

    def test_a_broken_page_sends_no_client_to_the_backup(self):
        self.lb("@1 @2 @3,backup")
        for _ in range(30):
            get("/last?" + b"HTTP/1.0 503 X\r\n\r\n".hex())
        self.assertNotIn("c", names(4))

    def test_a_slow_page_ejects_no_backend(self):
        self.lb("@1 @2 --response-timeout 2s --balance round-robin")
        with load(path="/sleep?0.05"):
            self.assertEqual(get("/sleep?99").status, 504)
            self.assertEqual((state(0), state(1), stats()[0]["retries"]), ("up", "up", 0))

    def test_limits_count_for_each_client(self):
        self.lb("@1 --client-rate 2 --client-limit 1")
        s = dial()
        s.sendall(b"GET / HTTP/1.1\r\nHost: h\r\n\r\n" * 30)
        eventually(lambda: errors().get("client_rate", 0) > 20)
        self.assertEqual(raw(b"GET"), b"RESET")
        self.assertEqual(get(source="127.0.0.2").status, 200)

    def test_only_harmless_requests_are_sent_twice(self):
        self.lb("@9 @1 @2")
        self.assertEqual(get("/die", "POST").body, b"502 Bad Gateway (backend_closed)\n")
        self.assertEqual([b["requests"] for b in stats()[1]["backends"]], [1, 1, 0])
        self.assertEqual(get("/die").status, 502)
        self.assertEqual([b["requests"] for b in stats()[1]["backends"][1:]], [2, 1])
        self.assertEqual([state(i) for i in range(3)], ["ejected", "up", "up"])

    def test_a_killed_backend_fails_only_posts_in_flight(self):
        victim = backend(self.addCleanup, 4, "d")
        self.lb("@1 @4")
        with load() as gets, load("POST", "/sleep?0.01") as posts:
            time.sleep(PHASE_S)
            victim.kill()
            eventually(lambda: state(1) == "ejected")
        print("failed POST requests:", dict(posts))
        self.assertEqual(gets, {})
        self.assertLessEqual(set(posts), {"502 Bad Gateway (backend_closed)\n"})
        self.assertLessEqual(posts.total(), 2 * CLIENTS)

    def test_a_hanging_backend_fails_no_request(self):
        victim = backend(self.addCleanup, 4, "d")
        self.lb("@1 @4 --check /health --check-interval 300ms")
        with load() as failures:
            victim.send_signal(signal.SIGSTOP)
            eventually(lambda: state(1) == "down")
        self.assertEqual(failures, {})

    def test_a_slow_backend_has_a_time_limit(self):
        self.lb("@1 --response-timeout 100ms")
        self.assertEqual(get("/sleep?99").body, b"504 Gateway Timeout (backend_timeout)\n")

    def test_changes_and_restarts_fail_no_request(self):
        lb = self.lb(self.routes('web: { backend: "@1" }'))
        waiting = dial()
        waiting.sendall(b"POST / HTTP/1.0\r\nContent-Length: 1\r\n\r\n")
        with load("POST") as failures:
            self.routes('other: { backend: "@2" }')
            eventually(lambda: get().name == "b")
            self.routes('other: { backnd: "@1" }')
            eventually(lambda: "lb.yml:1: other: backnd: no such setting" in sh("cat log"))
            self.assertIn("--replace", sh(f"{SWARMBOX} lb " + self.routes('other: { backend: "@3" }')))
            waiting.sendall(b"x")
            self.assertIn(b"X-Name: a", rest(waiting))
            for _ in range(3):
                old, lb = lb, self.lb("--config lb.yml --replace")
                self.assertEqual(old.wait(30), 0)
        self.assertEqual(failures, {})

    def test_udp_is_balanced_alone(self):
        self.lb("@5 --mode udp --listen :53")
        server, client = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
        server.bind(("", 5))
        client.sendto(b"ping", ("127.0.0.1", 53))
        server.sendto(*server.recvfrom(9))
        self.assertEqual(client.recv(9), b"ping")

    def test_logs_metrics_and_top_show_the_requests(self):
        self.lb(self.routes("""
            web: { backend: "@1", access-log: common }
            api: { backend: "@9", access-log: json, path: /api }"""))
        get("/big?5")
        get('/api/"')
        eventually(lambda: "connect_failed" in sh("cat log"))
        common, line = sh("tail -n 2 log").splitlines()
        self.assertRegex(common, r'^127.0.0.1 - - \[\d\d/\w{3}/\d{4}(:\d\d){3} \+0000\] "GET /big\?5 HTTP/1.1" 200 5$')
        self.assertLessEqual({"target": "/api/%22", "status": 502, "route": "api"}.items(), json.loads(line).items())
        self.assertIn(b'swarmbox_lb_responses_total{route="api",code="5xx"} 1\n', get("/metrics", port=99).body)
        self.assertEqual(get("/sockets", port=99).status, 404)
        self.assertRegex(sh(f"{SWARMBOX} lb top"), r"web +1/1 up +0 +0 +\d+ +1 +0 +0 +0")
