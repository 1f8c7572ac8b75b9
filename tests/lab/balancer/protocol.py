"""HTTP by RFC 9110 and 9112, TLS, the PROXY protocol, and clients that mean harm."""
import os
import resource
import signal
import socket
import ssl
import subprocess
import time

from stage import PATIENCE_S, Stage, certificate, dial, errors, eventually, get, raw, rest, sh, slow, stats, write

# "|" stands for CRLF.
GET, POST = "GET / HTTP/1.1|Host: h|", "POST / HTTP/1.1|Host: h|"
CHUNKED = POST + "Transfer-Encoding: chunked||"
OK = "HTTP/1.1 200 OK|"


def wire(text):
    return text.replace("|", "\r\n").encode("latin-1")


def answered(response, path="raw", version="1.1"):
    return f"GET /{path}?{wire(response).hex()} HTTP/{version}|Host: h||"


# The section, a request, and patterns that the answer must have and must not have. The backend's
# answer contains the request that it got.
CASES = [
    ("9112 2.2 an empty line first", "|" + GET + "|", "^HTTP/1.1 200", None),
    ("9112 2.2 bare LF in a response", answered(OK + "A: b\nContent-Length: 1\n\n\n"), r"b|Content-Length: 1||\n\Z", None),
    ("9112 3.2.2 absolute form", "GET http://x:8?q HTTP/1.1|Host: h||", r"GET /\?q HTTP/1.1|Host: x:8|", "Host: h"),
    ("9112 3.2.4 asterisk form", "OPTIONS * HTTP/1.1|Host: h||", r"OPTIONS \* HTTP", None),
    ("9112 6.1 no chunks for 1.0", answered(OK + "Transfer-Encoding: chunked||2|ab|0||", version="1.0"),
     "close||ab$", "chunked"),
    ("9112 6.3 a body until the end", answered(OK + "|abc", "last"), "close||abc$", None),
    ("9112 6.3 no body in 304", answered("HTTP/1.1 304 X|Content-Length: 5||") + GET + "|", "5||HTTP/1.1 200", None),
    ("9112 6.3 two framings in a response", answered(OK + "Content-Length: 1|Transfer-Encoding: chunked||2|ab|0||"),
     "chunked||2|ab|0||$", "Length"),
    ("9110 8.6 a list of equal lengths", answered(OK + "Content-Length: 2, 2||ab"), "Content-Length: 2||ab$", None),
    ("9110 8.6 a list of other lengths", answered(OK + "Content-Length: 2, 1||ab"), "^HTTP/1.1 502", None),
    ("9110 8.6 no list in a request", POST + "Content-Length: 2, 2||ab", "^HTTP/1.1 400", None),
    ("a response's coding twice", answered(OK + "Transfer-Encoding: chunked|" * 2 + "|2|ab|0||"),
     "chunked||2|ab|0||$", "chunked.*chunked"),
    ("a response's coding identity", answered(OK + "Transfer-Encoding: identity|Content-Length: 2||ab"),
     "Content-Length: 2||ab$", "identity"),
    ("chunks in a response of HTTP/1.0", answered("HTTP/1.0 200 OK|Transfer-Encoding: chunked||2|ab|0||"),
     "chunked||2|ab|0||$", None),
    ("two blanks in a status line", answered("HTTP/1.1  200 OK|Content-Length: 2||ab"), "^HTTP/1.1 200 OK|", None),
    ("a response's line without a colon", answered(OK + "stray|Content-Length: 2||ab"), "Content-Length: 2||ab$", "stray"),
    ("9110 5.5 control bytes in a response", answered(OK + "A: b\x01c\rd|Content-Length: 0||"), "A: b c d|", None),
    ("a response's unknown coding", answered(OK + "Transfer-Encoding: gzip|Content-Length: 2||ab"), "^HTTP/1.1 502", None),
    ("9112 5.1 a blank before a response's colon", answered(OK + "A : b|Content-Length\t: 1||x"), "A: b|Content-Length: 1||x$", None),
    ("9112 5.2 a folded response", answered(OK + "A: b,| c: d,|\te|Content-Length: 0||"), "OK|A: b, c: d, e|Content", None),
    ("9112 7.1 blanks after a size", answered(OK + "Transfer-Encoding: chunked||2  |ab|0 ||"), "||2|ab|0||$", None),
    ("bare LF in a response's chunks", answered(OK + "Transfer-Encoding: chunked||2\nab\n1 \n\n\n0\nT: u\n\n"),
     r"||3|ab\n|0|T: u||\Z", None),
    ("9112 3.2 bytes above 127", "GET /\xc3\xa4?\xc3\xb6 HTTP/1.1|Host: h||", r"GET /\xc3\xa4\?\xc3\xb6 HTTP", None),
    ("9110 15 status 999", answered("HTTP/1.1 999 No|Content-Length: 0||"), "^HTTP/1.1 999 No|", None),
    ("9110 5.4 many fields", GET + "A: b|" * 250 + "|", "(A: b|){250}", None),
    ("9110 5.4 many fields in a response", answered(OK + "Link: b|" * 250 + "Content-Length: 0||"), "(Link: b|){250}", None),
    ("9110 5.4 a large cookie", GET + "Cookie: " + "b" * 65000 + "||", "Cookie: b{65000}|", None),
    ("9110 5.4 large cookies in a response", answered(OK + f"Set-Cookie: {'b' * 4000}|" * 7 + "Content-Length: 0||"),
     "(Set-Cookie: b{4000}|){7}", None),
    ("9110 7.8 upgrade with a body", POST + "Connection: upgrade|Upgrade: tcp|Content-Length: 2||{}hello",
     "^HTTP/1.1 101.*||{}hellobye$", None),
    ("9110 7.8 upgrade with chunks", CHUNKED[:-1] + "Connection: upgrade|Upgrade: tcp||1|a|0||hello",
     "^HTTP/1.1 101.*||1|a|0||hellobye$", None),
    ("the client's address and port", "GET / HTTP/1.1|Host: h:8|X-Real-IP: evil||" + GET + "|",
     "X-Forwarded-Port: 8|X-Real-IP: 127.0.0.1|.*X-Forwarded-Port: 80|", "evil"),
    ("9112 6.3 the same length twice", POST + "Content-Length: 01|Content-Length: 1||x", "h|Content-Length: 1|X-", None),
    ("9112 7.1.1 extensions", CHUNKED + "002;a=b|ab|0||", "||2|ab|0||$", None),
    ("9112 7.1.2 a request's trailers", CHUNKED + "0|A: b|Content-Length: 9|Host: x||", "||0|A: b||$", None),
    ("9112 7.1.2 a response's trailers", answered(OK + "Transfer-Encoding: chunked||1|a|0|T: u||"), "1|a|0|T: u||$", None),
    ("9112 8 half a response", answered(OK + "Content-Length: 9||abc", "last"), "RESET$", None),
    ("9112 9.3 keep-alive in 1.0", "GET / HTTP/1.0|Connection: keep-alive||" * 2, "keep-alive.*keep-alive", None),
    ("9112 9.3.2 pipelining", "".join(f"GET /{i} HTTP/1.1|Host: h||" for i in range(99)), "/0 .*/50 .*/98 ", None),
    ("9112 9.6 nothing after close", GET + "Connection: close||GET /2 HTTP/1.1|Host: h||", "close", "/2"),
    ("9112 11.1 response splitting", answered((OK + "Content-Length: 0||") + OK + "Evil: 1||") + GET + "|",
     "X-Name", "Evil"),
    ("9110 5.5 empty and 8-bit values", GET + "A:|B: \xe4|C: ||", "A:|B: \xe4|C:|", None),
    ("9110 7.6.1 hop-by-hop", GET + "Connection: hop|Hop: 1|Keep-Alive: 1|End: 2||", "h|End: 2|X-", None),
    ("9110 7.6.1 framing stays", POST + "Connection: content-length, host|Content-Length: 1||x",
     "Host: h|Content-Length: 1|", None),
    ("9110 7.8 upgrade, half-close", GET + "Connection: upgrade|Upgrade: echo||hello", "^HTTP/1.1 101.*||hellobye$", None),
    ("9110 7.8 no h2c tunnel", GET + "Connection: upgrade|Upgrade: h2c;x||", "^HTTP/1.1 200", "h2c"),
    ("9110 7.8 101 without a wish", answered("HTTP/1.1 101 X|Connection: upgrade|Upgrade: x||"), "^HTTP/1.1 502", None),
    ("9110 8.6 no length in 204", answered("HTTP/1.1 204 X|Content-Length: 0||"), "^HTTP/1.1 204", "Length"),
    ("9110 9.3.2 HEAD", "HEAD /big?7 HTTP/1.1|Host: h||" + GET + "|", "Length: 7||HTTP/1.1 200", None),
    ("9110 10.1.4 TE", GET + "TE: gzip, trailers||", "TE: trailers", "gzip"),
    ("9110 15.2 interim", answered("HTTP/1.1 103 X||" + OK + "Content-Length: 0||"), "103 X||HTTP/1.1 200", None),
    ("9110 15.2 none for 1.0", answered("HTTP/1.1 103 X||" + OK + "Content-Length: 0||", version="1.0"), "200", "103"),
    ("9110 17.10 look-alike names", GET + "Transfer_Encoding: evil|X_Forwarded_For: evil|Proxy: evil||", "200", "evil"),
    ("7239 8.1 forged origin", GET + "X-Forwarded-For: evil|Forwarded: evil|X-Forwarded-Port: evil|X-Request-Id: evil||",
     "For: 127.0.0.1|X-Forwarded-Proto: http|X-Forwarded-Host: h|X-Request-Id: [0-9a-f]{16}|", "evil"),
]

REFUSED = {
    "9112 2.2": [GET + "A: b\nC: d||", GET + "A: b\rC: d||", GET + "A: \0||"],
    "9112 2.3": ["GET / HTTP/2.0||", "GET /||"],
    "9112 3.2": ["GET / HTTP/1.1||", GET + "Host: i||", "GET / HTTP/1.1|Host: a b||", "GET / HTTP/1.1|Host: a:1@b||"] +
    [f"GET {t} HTTP/1.1|Host: h||" for t in (" /", "x", "*", "/#x", "http://u@h/", "/a/../b", "/a/%2e%2E%2fb", "/a/..;/")],
    "9112 5.1": [POST + "Content-Length : 0||", POST + "Transfer-Encoding\t: chunked||0||"],
    "9112 5.2": [POST + "Transfer-Encoding:| chunked||0||", POST + " Content-Length: 0||"],
    "9112 6.1": ["POST / HTTP/1.0|Transfer-Encoding: chunked||0||"] +
    [POST + f"Transfer-Encoding: {c}||0||" for c in
     ("xchunked", "chunked, identity", "gzip, chunked", "\vchunked", '"chunked"', "chunked|Transfer-Encoding: chunked")],
    "9112 6.3": [POST + f"Content-Length: {n}||0||" for n in
                 ("5|Transfer-Encoding: chunked", "5|Content-Length: 0", "+5", "-1", "0x5", "5, 5", "", 2**64 + 5)],
    "9112 7.1": [CHUNKED + c for c in ("0x1|a|0||", "1|abc0||", "1\na\n0\n\n", "1;\nx|a|0||", "1" + "0" * 16 + "||",
                                       "-0||", " 0||", "0|GET /x HTTP/1.1||", "0|" + "A: b|" * 2000 + "|")],
    "9110 5.4": [GET + "A: b|" * 256 + "|", GET + "A: " + "b" * 99999 + "||"],
    "9110 9.3.6": ["CONNECT h:22 HTTP/1.1|Host: h||"],
}


def secure(s):
    return ssl.create_default_context(cafile="ec.crt").wrap_socket(s, server_hostname="a.test")


class Protocol(Stage):
    def test_the_cases_of_the_rfcs(self):
        self.lb()
        for name, request, wanted, unwanted in CASES:
            with self.subTest(name):
                answer = raw(wire(request))
                self.assertRegex(answer, b"(?s)" + wire(wanted))
                if unwanted:
                    self.assertNotRegex(answer, wire(unwanted))

    def test_smuggling_and_bombs_are_refused_and_counted(self):
        self.lb()
        for section, requests in REFUSED.items():
            for request in requests:
                with self.subTest(section, request=request[:99]):
                    answer = raw(wire(request + GET + "|"))
                    self.assertRegex(answer, b"^HTTP/1.1 (400|431|501)")
                    self.assertEqual(answer.count(b"HTTP/1.1"), 1)
        self.assertEqual(sum(errors().values()), sum(map(len, REFUSED.values())))
        self.assertEqual(stats()[1]["backends"][0]["requests"], 0)

    def test_a_body_follows_100_continue_byte_by_byte(self):
        self.lb()
        s = dial()
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        s.sendall(wire(CHUNKED[:-1] + "Expect: 100-continue|Connection: close||"))
        self.assertEqual(s.recv(99), wire("HTTP/1.1 100 Continue||"))
        for byte in wire("1|a|0|T: u||"):
            s.send(bytes([byte]))
            time.sleep(0.002)
        self.assertTrue(rest(s).endswith(wire("||1|a|0|T: u||")))

    def test_backend_connections_are_reused_unless_a_get_had_a_body(self):
        self.lb()
        used = [get(body=body).getheader("X-Connection") for body in (None, "x", None)]
        self.assertTrue(used[0] == used[1] != used[2], used)

    def test_large_bodies_pass_unchanged_to_a_slow_reader(self):
        certificate("ec", "DNS:a.test")
        self.lb("@1 --certificate ec.pem --redirect=false")
        body = os.urandom(8 << 20)
        for connect in (dial, lambda: secure(dial(443))):
            s = connect()
            s.sendall(wire(POST + f"Connection: close|Content-Length: {len(body)}||") + body)
            time.sleep(0.1)
            self.assertTrue(rest(s).endswith(body))

    def test_tls_chooses_resumes_redirects_and_reloads(self):
        certificate("ec", "DNS:a.test")
        certificate("rsa", "DNS:*.test", "rsa:2048")
        lb = self.lb("@1 --certificate ec.pem --certificate rsa.crt:rsa.key")
        curl = "curl -sSL --connect-to ::127.0.0.1: --cacert "
        self.assertRegex(sh(curl + "ec.crt http://a.test/x?y"), r"(?s)GET /x\?y .*Proto: https")
        shown = sh("openssl s_client -connect 127.0.0.1:443 -servername b.test -tls1_2 -reconnect")
        self.assertRegex(shown, "subject=CN ?= ?rsa")
        self.assertEqual(shown.count("Reused, TLSv1.2"), 5)
        sh("cat ec.crt rsa.key >ec.pem")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: "does not belong" in sh("cat log"))
        self.assertIn("GET /", sh(curl + "ec.crt https://a.test"))
        certificate("ec", "DNS:a.test")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: "GET /" in sh(curl + "ec.crt https://a.test"))

    def test_tls_takes_rsa_keys_up_to_4096_bits(self):
        for bits in 2048, 3072, 4096:
            certificate(f"k{bits}", f"DNS:k{bits}.test", f"rsa:{bits}")
        sh("openssl rsa -in k4096.key -traditional -out k4096.key")
        self.lb("@1" + "".join(f" --certificate k{n}.crt:k{n}.key" for n in (2048, 3072, 4096)))
        for bits in 2048, 3072, 4096:
            self.assertIn("GET /", sh(f"curl -sS --connect-to ::127.0.0.1: --cacert k{bits}.crt https://k{bits}.test"))

    def test_tiny_tls_records_have_the_same_limits(self):
        certificate("ec", "DNS:a.test")
        self.lb("@1 --certificate ec.pem --header-timeout 5m")
        for size, status in (3000, b"200"), (65600, b"431"):
            s = secure(dial(443))
            head = wire(GET + "Connection: close|A: " + "b" * size + "||")[:65536]
            s.sendall(head[:-9999])
            for byte in head[-9999:]:
                s.send(bytes([byte]))
            self.assertEqual(rest(s)[9:12], status)
        raw(wire(GET + "|"), port=443)
        self.assertEqual(errors(), {"head_too_large": 1, "bad_tls": 1})

    def test_slow_clients_end_in_every_phase(self):
        certificate("ec", "DNS:a.test")
        self.lb("@1 --certificate ec.pem --redirect=false --header-timeout 400ms --idle-timeout 400ms "
                "--accept-proxy 127.0.0.2")
        starts = {dial(source="127.0.0.2"): "PROXY ", dial(443): "\x16\3\1\x20\0\1\0\x1f\0\3\3", dial(): GET + "A: ",
                  dial(): POST + "Content-Length: 999||", dial(): CHUNKED + "1;", dial(): CHUNKED + "0|A: ",
                  dial(): "GET /big?20000000 HTTP/1.1|Host: h||"}
        for s, text in starts.items():
            s.sendall(wire(text))
        for _ in range(5 * PATIENCE_S):
            time.sleep(0.2)
            if errors() == {"client_timeout": len(starts)}:
                return
            for s in starts:
                try:
                    s.send(b"a")
                except OSError:
                    pass
        self.fail(errors())

    def test_proxy_headers_pass_a_chain_and_cannot_be_forged(self):
        self.lb(self.routes("""
            one: { mode: tcp, listen: 80, backend: "@81", send-proxy: v2, accept-proxy: 127.0.0.2 }
            two: { listen: 81, backend: "@1", send-proxy: v1, accept-proxy: 127.0.0.1 }"""))
        self.assertRegex(get(source="127.0.0.9").body, rb"(?s)^PROXY TCP4 127.0.0.9 127.0.0.1 \d+ 80.*For: 127.0.0.9")
        request = wire("PROXY TCP6 2001:db8::1 2001:db8::2 5 6|" + GET + "|")
        self.assertRegex(raw(request, source="127.0.0.2"), rb"PROXY TCP6 2001:db8:\S+1 \S+ 5 6")
        self.assertIn(b"400 Bad", raw(request, source="127.0.0.9"))
        for bad in (GET, "PROXY TCP4 1.2.3 1.2.3.4 5 6|", "PROXY " + "x" * 200, "||\0|QUIT\n\x21\x11\0\1x"):
            self.assertEqual(raw(wire(bad), source="127.0.0.2"), b"RESET")
        self.assertEqual(errors(), {"bad_proxy_header": 4, "bad_request": 1})

    def test_a_trusted_proxy_names_its_client(self):
        self.lb("@1 --trust 127.0.0.0/8")
        body = get(X_Forwarded_For="1.2.3.4", X_Forwarded_Proto="https").body
        self.assertIn(b"For: 1.2.3.4, 127.0.0.1\r", body)
        self.assertNotIn(b"Proto: http\r", body)

    def test_a_network_that_begins_at_zero_has_only_its_addresses(self):
        self.lb("@1 --trust 0.0.0.0/8")
        self.assertNotIn(b"1.2.3.4", get(X_Forwarded_For="1.2.3.4").body)

    def test_idle_connections_do_not_keep_others_out(self):
        """100,000 connections. The test's own descriptors limit how many are open at once."""
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        count, descriptors = (400, 256) if os.environ.get("SHORT") else (100000, min(most, 20000))
        self.lb("@1 --header-timeout 5m", before=f"prlimit --nofile={descriptors}")
        held = {}
        for i in range(count):
            try:
                held[i % (most - 99)] = s = dial(source=f"127.1.0.{i % 50 + 1}")
                s.send(b"G")
            except OSError:
                pass
            if i % 199 == 0:
                self.assertEqual(get().status, 200)
        self.assertLess(stats()[0]["connections"], descriptors / 2)
        self.assertGreater(errors()["lb_full"], count / 2)

    def test_a_log_without_a_reader_stops_no_request(self):
        self.lb("@1 --host x --access-log json", stdout=subprocess.PIPE)
        for _ in range(15):
            raw(wire(f"GET /{'a' * 999} HTTP/1.1|Host: h||") * 100)
        self.assertEqual(errors()["no_route"], 1500)
        self.assertGreater(errors()["log_line_lost"], 0)

    def test_the_log_of_a_swarm_has_a_limit(self):
        write("map", r'{"id":"s","routes":["host=h\naccess-log=json\nredirect-scheme=https\n"]}')
        self.lb("--netmap map")
        for _ in range(50):
            raw(wire(f"GET /{'a' * 999} HTTP/1.1|Host: h||") * 100)
        self.assertAlmostEqual(os.path.getsize("map.requests"), 7 << 19, delta=1 << 19)
        self.assertLess(os.path.getsize("log"), 10000)

    @slow
    def test_websockets_of_npm_survive_a_restart(self):
        if "function" not in sh("""node -p 'typeof require("ws")'"""):
            self.missing("needs npm's package ws in NODE_PATH")
        certificate("ec", "IP:127.0.0.1")
        self.lb("@7 --certificate ec.pem")
        write("ws.js", """
            const WS = require("ws"), data = require("crypto").randomBytes(1e5); let n = 0;
            new WS.Server({ port: 7 }).on("connection", s => s.on("message", m => s.send(m)));
            const c = new WS("wss://127.0.0.1", { ca: require("fs").readFileSync("ec.crt") });
            c.on("open", () => c.send(data)).on("close", () => process.exit(2));
            c.on("message", m => !m.equals(data) ? process.exit(3) : ++n == 100 ? process.exit(0) :
                setTimeout(() => c.send(data), 30));""")
        node = self.start("node ws.js")
        eventually(lambda: stats()[1]["backends"][0]["active"])
        self.lb("@7 --certificate ec.pem --replace")
        self.assertEqual(node.wait(60), 0)
