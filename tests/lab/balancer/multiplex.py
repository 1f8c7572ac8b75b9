"""HTTP/2 to clients and to backends, TLS to backends, backends by name, and TLS passed through."""
import contextlib
import json
import os
import re
import shutil
import socket
import struct
import subprocess
import threading
import time

import frames as f
from stage import (HERE, SWARMBOX, Stage, backend, certificate, dial, errors, eventually, get,
                   is_open, names, raw, sh, slow, stats, write)

CURL = "curl -sS --connect-to ::127.0.0.1: --cacert a.crt "
H2C = "curl -sS --http2-prior-knowledge "
SECURE = " --certificate a.pem --redirect=false"


def peak_kib(process):
    return int(re.search(r"VmHWM:\s*(\d+)", sh(f"cat /proc/{process.pid}/status"))[1])


def requests():
    return stats()[1]["requests"]


class Peers(Stage):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        certificate("a", "DNS:a.test,DNS:localhost")
        certificate("b", "DNS:b.test")

    def need(self, *programs):
        for program in programs:
            if not shutil.which(program):
                self.missing(f"needs {program}")

    def node(self, port, name, pem=""):
        self.need("node")
        process = self.start(f"node {HERE}/multiplex.js {port} {name} {pem}")
        eventually(lambda: is_open(port))
        return process

    def update_under_load(self, start, settings):
        """Yields lb. Then replaces its backend three times, as a rolling update does."""
        def advance():
            before = requests()
            eventually(lambda: requests() > before + 100)

        old = start(4)
        yield self.lb(self.routes(f'web: {{ backend: "@4", {settings} }}'))
        for port in 5, 6, 7:
            advance()
            new = start(port)
            self.routes(f'web: {{ backend: ["@{port - 1}", "@{port}"], {settings} }}')
            eventually(lambda: len(stats()[1]["backends"]) == 2)
            advance()
            self.routes(f'web: {{ backend: "@{port}", {settings} }}')
            eventually(lambda: len(stats()[1]["backends"]) == 1)
            old.terminate()
            old.wait(60)
            old = new
        advance()


class Clients(Peers):
    def test_curl_gets_http2_by_alpn_and_by_prior_knowledge(self):
        self.lb("@1 --access-log common" + SECURE)
        for line in CURL + "https://a.test/x", H2C + "http://127.0.0.1/x":
            self.assertRegex(sh(line + " -i -b a=1"),
                             r"(?s)^HTTP/2 200.*GET /x HTTP/1.1\nHost: .*a=1")
        self.assertRegex(sh(CURL + "-i --http1.1 https://a.test"), "^HTTP/1.1 200")
        self.assertRegex(sh(H2C + "-I http://127.0.0.1/big?7"), "content-length: 7")
        eventually(lambda: '"GET /x HTTP/2.0" 200' in sh("cat log"))

    def test_a_port_can_do_without_http2(self):
        self.lb("@1 --http2=false" + SECURE)
        self.assertRegex(sh(CURL + "-i https://a.test"), "^HTTP/1.1 200")
        self.assertRegex(raw(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), b"^HTTP/1.1 501")

    def test_large_bodies_pass_between_all_versions(self):
        self.node(4, "d")
        self.node(5, "e", "a.pem")
        self.lb(self.routes("""
            h2c: { backend: "@4", backend-protocol: h2c }
            h2: { listen: 81, backend: "localhost:5", backend-protocol: h2, backend-ca: a.crt,
                  backend-name: a.test }
            https: { listen: 82, backend: "@5", backend-protocol: https,
                     backend-verify: false }"""))
        sh("head -c 5000000 /dev/urandom >body")
        for port in 80, 81, 82:
            for curl in H2C, "curl -sS ":
                for how in "--data-binary @body", "-T - <body":
                    line = f"{curl} {how} -o copy http://127.0.0.1:{port}/echo && cmp body copy"
                    self.assertEqual(sh(line), "", line)

    def test_cookies_are_joined_and_heads_have_the_limits_of_http1(self):
        self.lb()
        c = f.Client(self)
        c.send(f.request(1, "/", *[("cookie", f"a{i}=b") for i in range(300)], ("a", "b" * 60000)))
        self.assertRegex(c.result(1), rb"(?s)a: b{60000}\r\ncookie: a0=b; a1=b;.*a299=b\r\n")
        for stream, fields in (3, [("a", "b" * 33000)] * 2), (5, [("a", "b")] * 257):
            c.send(f.request(stream, "/", *fields))
            self.assertRegex(c.result(stream), b"^431 ")
        c.send(f.request(7, "/", method="POST"))
        self.assertIn(b"Content-Length: 0\r\n", c.result(7))

    def test_no_request_is_smuggled_into_http1(self):
        self.lb()
        body = f.frame(f.DATA, f.END_STREAM, 1, b"GET /evil HTTP/1.1\r\nHost: h\r\n\r\n")
        for bad in [f.request(1, "/", field) for field in (
                ("a", "b\r\nc: d"), ("a\r\nb", "c"), ("a: b", "c"), ("a", "\0"), ("A", "b"),
                ("transfer-encoding", "chunked"), ("connection", "upgrade"), (":path", "/b"),
                ("content-length", "5"))] + [
                f.request(1, "/ HTTP/1.1\r\nA:"), f.request(1, "/a b"), f.request(1, method="A B"),
                f.request(1, "/", ("content-length", "0"), method="POST", flags=0) + body,
                f.request(1, "/", ("content-length", "99"), method="POST", flags=0) + body]:
            c = f.Client(self)
            c.send(bad)
            self.assertEqual(c.result(1), f.PROTOCOL_ERROR, bad)
        c = f.Client(self)
        c.send(f.request(1, "/a/../b"))
        self.assertRegex(c.result(1), b"^400 ")
        self.assertEqual(stats()[1]["backends"][0]["requests"], 0)

    def test_a_stream_that_is_not_read_stalls_only_itself(self):
        self.node(4, "d")
        lb = self.lb("@4 --backend-protocol h2c")
        c = f.Client(self)
        c.send(f.frame(f.WINDOW, 0, 0, struct.pack(">I", 1 << 30)) + f.request(1, "/big?999000000"))
        c.wait(f.DATA)
        for stream in range(3, 99, 2):
            c.send(f.request(stream))
            seen = json.loads(c.result(stream))
        self.assertEqual(seen["sessions"], 1)
        self.assertLess(seen["sent"], 4 << 20)
        self.assertLess(peak_kib(lb), 16 << 10)

    def test_an_upload_gets_no_window_while_its_backend_does_not_read(self):
        self.enterContext(socket.create_server(("127.0.0.1", 4)))
        lb = self.lb("@4 --response-timeout 1s")
        self.assertIn("504", sh(H2C + "-T - -w %{http_code} http://127.0.0.1 </dev/zero"))
        self.assertLess(peak_kib(lb), 16 << 10)

    def test_an_upload_that_ignores_its_refusal_is_stopped(self):
        self.lb("@1 --host other")
        c = f.Client(self)
        c.send(f.request(1, method="POST", flags=0))
        self.assertRegex(c.result(1), b"^404 ")
        found = None
        while found != (f.RESET, 0, 1, bytes(4)):
            c.send(f.frame(f.DATA, 0, 1, bytes(16384)) * 2)
            found = next(found for found in c.frames() if found[2] == 1)

    def test_resets_pass_in_both_directions(self):
        self.node(4, "d")
        self.lb("@4 --backend-protocol h2c")
        c = f.Client(self)
        c.send(f.request(1, "/hang"))
        eventually(lambda: json.loads(get().body)["hanging"])
        c.send(f.frame(f.RESET, 0, 1, struct.pack(">I", 8)) + f.request(3, "/reset"))
        eventually(lambda: json.loads(get().body)["cancelled"])
        self.assertEqual(errors()["client_gone"], 1)
        self.assertIn(c.result(3), (2, b"502 Bad Gateway (backend_closed)\n"))

    def test_calls_that_meet_their_deadline_are_no_flood(self):
        self.node(4, "d")
        self.lb("@4 --backend-protocol h2c")
        c = f.Client(self)
        for turn in range(8):
            streams = range(200 * turn + 1, 200 * turn + 200, 2)
            c.send(b"".join(f.request(n, "/hang") for n in streams))
            eventually(lambda: stats()[1]["backends"][0]["active"] == 100)
            time.sleep(0.3)
            c.send(b"".join(f.frame(f.RESET, 0, n, struct.pack(">I", 8)) for n in streams))
            eventually(lambda: stats()[1]["backends"][0]["active"] == 0)
        self.assertEqual(errors(), {"client_gone": 800})
        c.send(f.request(1601))
        self.assertIn(b'"2.0"', c.result(1601))

    def test_streams_have_a_limit(self):
        self.enterContext(socket.create_server(("127.0.0.1", 4), backlog=999))
        self.lb("@4")
        c = f.Client(self)
        c.send(b"".join(f.request(stream) for stream in range(1, 258, 2)))
        self.assertEqual(c.result(257), f.REFUSED_STREAM)
        eventually(lambda: stats()[1]["backends"][0]["active"] == 128)

    def test_streams_leave_descriptors_for_other_clients(self):
        self.lb("@1", before="prlimit --nofile=128")
        c = f.Client(self)
        c.send(b"".join(f.request(stream, "/sleep?99") for stream in range(1, 256, 2)))
        self.assertIn(b"lb_full", c.result(255))
        self.assertEqual(get().status, 200)

    def test_an_idle_connection_ends_with_goaway(self):
        self.lb("@1 --idle-timeout 100ms")
        c = f.Client(self)
        c.send(f.request(1, "/sleep?0.3"))
        self.assertIn(b"GET /sleep", c.result(1))
        self.assertEqual(c.wait(f.GOAWAY)[1], struct.pack(">II", 1, 0))
        self.assertEqual(list(c.frames()), [])

    def test_a_replaced_lb_finishes_its_streams_and_those_on_their_way(self):
        old = self.lb()
        c = f.Client(self)
        c.send(f.request(1, method="POST", flags=0))
        eventually(lambda: stats()[1]["backends"][0]["active"])
        self.lb("@1 --replace")
        self.assertEqual(c.wait(f.GOAWAY)[1], struct.pack(">II", 2**31 - 1, 0))
        ping = c.wait(f.PING)[1]
        c.send(f.request(3, method="POST", flags=0) + f.frame(f.PING, f.ACK, 0, ping))
        self.assertEqual(c.wait(f.GOAWAY)[1], struct.pack(">II", 3, 0))
        for stream in 1, 3:
            c.send(f.frame(f.DATA, f.END_STREAM, stream, b"late"))
            self.assertIn(b"late", c.result(stream))
        self.assertEqual(list(c.frames()), [])
        self.assertEqual(old.wait(60), 0)

    def test_floods_are_cut_off_while_others_are_served(self):
        lb = self.lb()
        entry = b"\x40" + f.text("a") + f.text("b" * 4000)
        floods = {
            "resets": lambda n: f.request(n) + f.frame(f.RESET, 0, n, struct.pack(">I", 8)),
            "resets that lb must send": lambda n: f.request(n, flags=0) + f.frame(
                f.WINDOW, 0, n, struct.pack(">I", 2**31 - 1)),
            "streams": lambda n: f.request(n, "/sleep?99"),
            "a head without an end": lambda n: f.frame(f.CONTINUATION, 0, 1) if n > 1 else f.frame(
                f.HEADERS, 0, 1, f.start_of()),
            "large heads": lambda n: f.head(n, f.start_of() + entry + b"\xbe" * 20),
            "a head that expands": lambda n: f.head(n, f.start_of() + entry + b"\xbe" * 9999),
            "pings": lambda _: f.frame(f.PING, 0, 0, b"12345678"),
            "settings": lambda _: f.frame(f.SETTINGS, 0, 0),
            "priorities": lambda n: f.frame(f.PRIORITY, 0, n, b"\0\0\0\0\1"),
            "empty data": lambda n: f.frame(f.DATA, 0, 1) if n > 1 else f.request(1, flags=0),
        }
        other = f.Client(self, source="127.0.0.2")
        for number, (name, make) in enumerate(floods.items(), 1):
            with self.subTest(name):
                c = f.Client(self)
                reader = threading.Thread(target=self.drain, args=[c])
                reader.start()
                with self.assertRaises(OSError):
                    for first in range(1, 2000000, 200):
                        c.send(b"".join(map(make, range(first, first + 200, 2))))
                reader.join()
                other.send(f.request(2 * number - 1))
                self.assertIn(b"GET / ", other.result(2 * number - 1))
                self.assertEqual(errors()["client_flood"], number)
        self.assertLess(peak_kib(lb), 24 << 10)

    @staticmethod
    def drain(client):
        with contextlib.suppress(OSError):
            while client.socket.recv(1 << 16):
                pass


class Backends(Peers):
    def test_requests_by_http1_share_one_connection_and_keep_their_trailers(self):
        self.node(4, "d")
        self.lb("@4 --backend-protocol h2c")
        seen = [json.loads(get(Host="h:8").body) for _ in range(3)][-1]
        self.assertEqual((seen["sessions"], seen[":authority"], seen["version"]), (1, "h:8", "2.0"))
        self.assertRegex(raw(b"POST /echo HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
                             b"1\r\na\r\n0\r\nSent: b\r\n\r\n"), b"1\r\na\r\n0\r\nseen: b\r\n\r\n$")
        answers = raw(b"".join(b"%s HTTP/1.1\r\nHost: h\r\n\r\n" % start for start in (
            b"GET /empty?204", b"HEAD /", b"GET /empty?200")))
        self.assertRegex(answers, rb"^(HTTP/1.1 20. [^\r]+\r\n(.+\r\n)*?\r\n){3}0\r\n\r\n$")

    def test_a_request_that_its_backend_resets_goes_to_one_more_only(self):
        for port in 4, 5, 6:
            self.node(port, "d")
        self.lb("@4 @5 @6 --backend-protocol h2c")
        self.assertEqual(names(3), "ddd")
        self.assertEqual(get("/panic", "DELETE").status, 502)
        self.assertEqual(sum(b["requests"] for b in stats()[1]["backends"]), 3 + 2)

    def test_a_status_below_100_is_a_failure_of_the_backend(self):
        def serve(listener):
            with contextlib.suppress(OSError):
                while True:
                    peer = listener.accept()[0]
                    threading.Thread(target=answer, args=[peer], daemon=True).start()

        def answer(peer):
            with peer, peer.makefile("rb") as file, contextlib.suppress(OSError):
                file.read(24)
                peer.sendall(f.frame(f.SETTINGS, 0, 0) + f.frame(f.SETTINGS, f.ACK, 0))
                for kind, _, stream, _ in f.read_frames(file):
                    if kind == f.HEADERS:
                        fields = f.block((":status", status))
                        peer.sendall(f.head(stream, fields, 0 if body else f.END_STREAM) +
                                     (body and f.frame(f.DATA, f.END_STREAM, stream, body)))

        listener = self.enterContext(socket.create_server(("127.0.0.1", 4)))
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=serve, args=[listener], daemon=True).start()
        self.lb("@4 --backend-protocol h2c")
        for wrong in "000", "001", "099":
            for body in b"", b"a":
                status = wrong
                self.assertEqual(get().status, 502, (status, body))
                status = "200"
                self.assertEqual(get().body, body)

    def test_the_certificate_of_a_backend_is_checked(self):
        self.node(4, "d", "b.pem")
        cases = [("backend-ca: b.crt, backend-name: b.test", 200), ("backend-verify: false", 200),
                 ("backend-ca: b.crt, host: b.test", 200), ("backend-ca: b.crt", 502),
                 ("backend-ca: a.crt, backend-name: b.test", 502), ("backend-name: b.test", 502),
                 ("backend-ca: missing, backend-name: b.test", 502)]
        cases = [(protocol, *case) for protocol in ("https", "h2") for case in cases]
        self.lb(self.routes("\n".join(
            f'r{i}: {{ path: /{i}, backend: "@4", backend-protocol: {protocol}, {settings} }}'
            for i, (protocol, settings, _) in enumerate(cases))))
        for i, (protocol, settings, status) in enumerate(cases):
            answer = get(f"/{i}", Host="b.test")
            self.assertEqual(answer.status, status, (protocol, settings, answer.body))
            self.assertIn(b"backend_tls" if status == 502 else b'"2.0"' if protocol == "h2"
                          else b'"1.1"', answer.body)
        for i in 3, 4, 5, 10, 11, 12:
            self.assertIn(f"route r{i}: TLS to 127.0.0.1:4: ", sh("cat log"))
        self.assertIn("route r6: backend-ca: missing", sh("cat log"))

    def test_a_backend_that_takes_few_streams_loses_no_request(self):
        self.need("nginx", "h2load")
        write("post", "x" * 999)
        for limit in "keepalive_requests 2", "http2_max_concurrent_streams 2":
            write("nginx", f"""daemon off; master_process off; pid {os.getcwd()}/pid; events {{}}
                http {{ access_log off; server {{ listen 4 http2; {limit}; return 200; }} }}""")
            self.start(f"nginx -e stderr -c {os.getcwd()}/nginx")
            eventually(lambda: is_open(4))
            self.lb("@4 --backend-protocol h2c --connect-timeout 1m")
            for how in "", "-d post":
                self.assertIn("300 2xx", sh(f"h2load -n 300 -m 100 {how} http://127.0.0.1"), limit)
            self.assertEqual(stats()[1]["backends"][0]["failures"], 0)
            self.doCleanups()

    def test_checks_speak_the_backends_protocol(self):
        self.node(4, "d", "b.pem")
        self.lb("@4 @1 --backend-protocol h2 --backend-verify=false --check / --check-interval 1s")
        eventually(lambda: [b["state"] for b in stats()[1]["backends"]] == ["up", "down"]
                   and json.loads(get().body)["sessions"] > 1)

    def test_a_name_stands_for_its_present_addresses(self):
        def addresses():
            return [b["address"] for b in stats()[1]["backends"]]

        def set_hosts(text):
            with open("hosts", "w", encoding="ascii") as hosts:
                hosts.write(text)

        set_hosts("127.0.0.5 web.test\n127.0.0.4 web.test\n")
        write("start", 'mount --bind hosts /etc/hosts && exec "$@"')
        self.lb("--backend web.test:1 --backend later.test:2", before="unshare -m sh start")
        self.assertEqual((addresses(), names(2)), (["127.0.0.4:1", "127.0.0.5:1"], "aa"))
        self.assertIn("backend later.test: ", sh("cat log"))
        set_hosts("127.0.0.6 later.test\n127.0.0.4 web.test\n")
        eventually(lambda: "127.0.0.6:2" in addresses() and "b" in names(3))
        if not os.environ.get("SHORT"):
            eventually(lambda: addresses() == ["127.0.0.4:1", "127.0.0.6:2"])

    def test_a_name_of_both_families_stands_for_the_one_with_a_route(self):
        write("hosts", "192.0.2.9 six.test\n::1 six.test four.test\n127.0.0.4 four.test\n")
        write("start", 'mount --bind hosts /etc/hosts && exec "$@"')
        self.lb("--backend four.test:1 --backend six.test:2", before="unshare -m sh start")
        addresses = sorted(b["address"] for b in stats()[1]["backends"])
        self.assertEqual(addresses, ["127.0.0.4:1", "[::1]:2"])

    def test_tls_passes_by_its_name_beside_routes_that_lb_decrypts(self):
        self.node(4, "d", "b.pem")
        self.lb(self.routes("""
            own: { host: a.test, certificate: a.pem, backend: "@1" }
            passed: { host: "*.test", passthrough: true, backend: "@4" }"""))
        self.assertIn("Proto: https", sh(CURL + "https://a.test"))
        seen = json.loads(sh(CURL.replace("a.crt", "b.crt") + "https://B.test"))
        self.assertEqual((seen["sni"], seen.get("x-forwarded-for")), ("b.test", None))
        self.assertIn("421 Misdirected", sh(CURL + "-H 'Host: b.test' https://a.test"))
        with dial(443) as s:
            s.sendall(b"GET / HTTP/1.1\r\n\r\n")
            eventually(lambda: errors().get("bad_tls"))

    def test_settings_that_cannot_apply_are_refused(self):
        for flags, words in (("--passthrough --path /a", "path: cannot apply with passthrough"),
                             ("--backend-ca a.crt", "need https or h2"),
                             ("--backend 10.0.0.300:80", "is not an IP address or a name"),
                             ("--mode tcp --listen 1 --backend-protocol h2", "need http")):
            self.assertIn(words, sh(f"{SWARMBOX} lb --backend 127.0.0.1:1 {flags}"))


class Programs(Peers):
    def grpc(self, line, **options):
        if "object" not in sh("""node -p 'typeof require("@grpc/grpc-js")'"""):
            self.missing("needs npm's package @grpc/grpc-js in NODE_PATH")
        process = self.start(f"node {HERE}/calls.js {line}", **options)
        if line.startswith("serve"):
            eventually(lambda: is_open(int(line.split()[1])))
        return process

    @slow
    def test_grpc_has_all_kinds_of_calls(self):
        self.grpc("serve 4")
        self.grpc("serve 5 a.pem")
        self.lb(self.routes("""
            plain: { backend: "@4", backend-protocol: h2c }
            secure: { listen-tls: 443, certificate: a.pem, backend: "@5", backend-protocol: h2,
                      backend-ca: a.crt, backend-name: a.test }"""))
        for line in "check 127.0.0.1:80", "check localhost:443 a.crt":
            self.assertEqual(self.grpc(line).wait(120), 0, sh("cat log"))

    @slow
    def test_grpc_loses_no_call_when_backends_and_lb_are_replaced(self):
        steps = self.update_under_load(lambda port: self.grpc(f"serve {port}"),
                                       "backend-protocol: h2c")
        lb = next(steps)
        client = self.grpc("load 127.0.0.1:80", stdout=subprocess.PIPE)
        next(steps, None)
        for _ in range(2):
            old, lb = lb, self.lb("--config lb.yml --replace")
            self.assertEqual(old.wait(60), 0)
            eventually(lambda: requests() > 100)
        client.terminate()
        self.assertEqual(list(json.loads(client.communicate()[0])), ["fine"])

    @slow
    def test_h2load_loses_no_request_in_a_rolling_update(self):
        self.need("h2load")
        write("post", "x" * 999)
        for start, settings in ((lambda port: self.node(port, "d"), "backend-protocol: h2c"),
                                (lambda port: backend(self.addCleanup, port, "d"), "weight: 1")):
            steps = self.update_under_load(start, settings + ", certificate: a.pem")
            next(steps)
            loads = [self.start(f"h2load -c 2 -m 8 -D 600 {how} https://127.0.0.1")
                     for how in ("", "-d post")]
            next(steps, None)
            self.assertEqual([load.poll() for load in loads], [None, None])
            self.assertEqual((errors(), sum(stats()[1]["responses"][2:])), ({}, 0))
            self.doCleanups()

    @slow
    def test_chromium_loads_and_uploads_by_http2(self):
        self.need("chromium")
        page = b"""HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\n<body><script>
            Promise.all([fetch("/", { method: "POST", body: "x".repeat(3e6) }),
                ...Array.from({ length: 200 }, (_, i) => fetch(`/big?${i}000`))
            ].map(async answer => (await (await answer).text()).length)).then(sizes =>
                document.body.textContent = [sizes.shift() > 3e6, sizes.reduce((a, b) => a + b),
                    performance.getEntriesByType("navigation")[0].nextHopProtocol])</script>"""
        self.lb("@1" + SECURE)
        self.assertIn("true,19900000,h2", sh(
            "chromium --headless --no-sandbox --disable-gpu --user-data-dir=profile --dump-dom "
            "--disable-background-networking --ignore-certificate-errors "
            f"--virtual-time-budget=60000 https://127.0.0.1/last?{page.hex()}"))
