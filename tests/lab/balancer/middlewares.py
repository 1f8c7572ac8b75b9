"""lb's middlewares, with curl by HTTP/1.1 and HTTP/2, and with the files of htpasswd."""

import base64
import contextlib
import gzip
import json
import os
import signal
import socket
import subprocess
import threading
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from stage import SWARMBOX, Stage, certificate, dial, eventually, get, raw, sh, write

TEXT = b"".join(b"line %d of a text\n" % n for n in range(100000))
TAGGED = {"ETag": '"v1"', "Accept-Ranges": "bytes"}


class Server(BaseHTTPRequestHandler):
    """Tells what it got, except at some paths. /verify answers as Authelia does."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    questions: list[dict[str, str]] = []
    may_continue = threading.Event()

    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):  # lb cuts a body that is too large
            super().handle()

    def answer(self, status, body=b"", fields=None):
        self.send_response(status)
        for name, value in {"Content-Type": "text/plain", **(fields or {})}.items():
            for one in value.split("\n"):
                self.send_header(name, one)
        if status != 304:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def verify(self, seen):
        self.questions.append(seen)
        if "session=good" in seen.get("cookie", ""):
            granted = {
                "Remote-User": "ann",
                "X-Auth-Team": "a\nb",
                "Other": "x",
                "Set-Cookie": "session=new\nb=1",
            }
            self.answer(200, b"ok", granted)
        elif "session=crash" in seen.get("cookie", ""):
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nha")
            self.close_connection = True
        else:
            self.answer(302, b"log in", {"Location": "https://auth.test/", "Set-Cookie": "state=1"})

    def stream(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\nfirst")
        self.may_continue.wait()
        self.wfile.write(b"second")
        self.close_connection = True

    def read_body(self):
        if "Transfer-Encoding" not in self.headers:
            return len(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        total = 0
        while size := int(self.rfile.readline().strip() or b"0", 16):
            total += len(self.rfile.read(size + 2)) - 2
        self.rfile.readline()
        return total

    def do_GET(self):
        seen = {name.lower(): "|".join(self.headers.get_all(name, [])) for name in self.headers}
        seen.update(
            target=self.requestline.split()[1], method=self.command, size=str(self.read_body())
        )
        if self.path.startswith("/verify"):
            self.verify(seen)
        elif self.path == "/stream":
            self.stream()
        elif self.path == "/text" and "range" in seen:
            self.answer(206, TEXT[:5000], {"Content-Range": f"bytes 0-4999/{len(TEXT)}", **TAGGED})
        elif self.path == "/text":
            is_known = '"v1"' in seen.get("if-none-match", "")
            self.answer(304 if is_known else 200, b"" if is_known else TEXT, TAGGED)
        elif self.path == "/as":
            self.answer(200, TEXT[:5000], json.loads(seen["fields"]))
        else:
            self.answer(
                200, json.dumps(seen).encode(), {"X-Old": "1", "Access-Control-Allow-Origin": "*"}
            )

    do_HEAD = do_POST = do_PUT = do_OPTIONS = do_GET


class Answer:
    def __init__(self, output):
        head, _, self.body = output.partition(b"\r\n\r\n")
        first, *lines = head.decode().split("\r\n")
        self.status = int(first.split()[1])
        self.fields: dict[str, str] = {}
        for name, _, value in (line.partition(": ") for line in lines):
            self.fields[name.lower()] = "|".join(
                filter(None, [self.fields.get(name.lower()), value])
            )

    @property
    def seen(self):
        return json.loads(self.body)


def basic(credentials):
    return "Basic " + base64.b64encode(credentials.encode()).decode()


class Cases(Stage):
    """The server above is at port 4."""

    version = "--http1.1"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        server = ThreadingHTTPServer(("127.0.0.1", 4), Server)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)

    def serve(self, **routes):
        lines = {name: {"backend": "127.0.0.1:4", **settings} for name, settings in routes.items()}
        text = {name: {k.replace("_", "-"): v for k, v in s.items()} for name, s in lines.items()}
        write("lb.yml", json.dumps(text))
        return self.lb("--config lb.yml")

    def curl(self, url, *headers, flags=""):
        argv = [
            "curl",
            "-sSigk",
            "--path-as-is",
            self.version,
            "--connect-to",
            "::127.0.0.1:",
            *flags.split(),
        ]
        argv += [
            "http://h" + url if url.startswith("/") else url,
            *(f"-H{line}" for line in (*headers, "Expect:")),
        ]
        return Answer(subprocess.run(argv, stdout=subprocess.PIPE, timeout=60, check=False).stdout)


class ByHttp1(Cases):
    def test_headers_are_set_and_removed(self):
        certificate("site", "DNS:h")
        policy = "default-src 'self' a.test, b.test; $x"
        self.serve(
            a={
                "request_header": [
                    "X-New: a, b",
                    "X-Gone:",
                    "Host: inner.test",
                    "X-Forwarded-Proto: https",
                ],
                "response_header": f"Content-Security-Policy: {policy}\n\nX-Old:\n",
                "hsts": "max-age=60; preload",
                "certificate": "site.pem",
                "redirect": False,
            }
        )
        r = self.curl("/", "X-New: own", "X_New: own", "X-Gone: 1", "x_gone: 2")
        self.assertEqual(
            [r.seen[k] for k in ("x-new", "host", "x-forwarded-proto")],
            ["a, b", "inner.test", "https"],
        )
        self.assertFalse({"x_new", "x-gone", "x_gone"} & set(r.seen))
        self.assertEqual(r.fields["content-security-policy"], policy)
        self.assertFalse({"x-old", "strict-transport-security"} & set(r.fields))
        self.assertEqual(
            self.curl("https://h").fields["strict-transport-security"], "max-age=60; preload"
        )

    def test_cors_admits_only_its_origins_and_asks_no_password_for_a_preflight(self):
        self.serve(
            a={
                "cors_origin": "https://a.test",
                "cors_origin_regex": r"https://[a-z]{1,9}\.b\.test",
                "cors_method": "PUT, DELETE",
                "cors_header": "*",
                "cors_expose": "X-Old",
                "cors_credentials": True,
                "cors_max_age": 0,
                "basic_auth_users": sh("htpasswd -nbs ann pw").strip(),
            },
            b={"host": "open", "cors_origin": "*", "cors_credentials": True},
        )
        asked = (
            "Access-Control-Request-Method: PUT",
            "Access-Control-Request-Headers: authorization",
        )
        r = self.curl("/", "Origin: https://a.test", *asked, flags="-XOPTIONS")
        self.assertEqual(r.status, 204)
        self.assertEqual(
            {k.removeprefix("access-control-"): v for k, v in r.fields.items() if k != "vary"},
            {
                "allow-origin": "https://a.test",
                "allow-methods": "PUT, DELETE",
                "allow-headers": "authorization",
                "allow-credentials": "true",
                "expose-headers": "X-Old",
                "max-age": "0",
            },
        )
        self.assertEqual(self.curl("/", "Origin: https://a.test", flags="-XOPTIONS").status, 401)
        for flags in "", "-uann:pw":
            r = self.curl("/", "Origin: https://x.b.test", flags=flags)
            self.assertEqual(r.fields["access-control-allow-origin"], "https://x.b.test")
        for origin in "https://x.b.test.evil", "http://a.test", "null", "":
            r = self.curl("/", f"Origin: {origin}", flags="-uann:pw")
            self.assertEqual((r.status, r.fields["vary"]), (200, "Origin"))
            self.assertNotIn("access-control-", str(r.fields))
        self.assertEqual(
            self.curl("http://open", "Origin: https://x").fields["access-control-allow-origin"], "*"
        )

    def test_redirects_keep_the_method_and_the_query(self):
        self.serve(
            a={"host": "a", "redirect_scheme": "https:8443 permanent", "trust": "127.0.0.2"},
            b={
                "redirect_regex": [
                    r"^http://www\.(?P<rest>.{1,50}) https://${rest}",
                    "/old/(.*?)/ /$1/ permanent",
                ]
            },
        )
        for url, flags, status, location in (
            ("http://a:80/x?y", "", 301, "https://a:8443/x?y"),
            ("http://a/", "-dx", 308, "https://a:8443/"),
            ("http://www.b/x?y=%0d", "", 302, "https://b/x?y=%0d"),
            ("http://www.b/", "-dx", 307, "https://b/"),
            ("http://b/old/1/2/", "", 301, "http://b/1/2/"),
            ("http://b/other", "", 200, None),
            ("http://a/", "--interface 127.0.0.2 -HX-Forwarded-Proto:https", 200, None),
        ):
            r = self.curl(url, flags=flags)
            self.assertEqual((r.status, r.fields.get("location")), (status, location))

    def test_each_form_of_htpasswd_admits_only_its_password(self):
        forms = {
            "bcrypt": "-B",
            "apr": "-m",
            "sha": "-s",
            "five": "-2",
            "six": "-5 -r 1234",
            "des": "-d",
        }
        lines = [
            sh(f"htpasswd -nb {flag} {user} 'p:ä{user[:3]}'").strip()
            for user, flag in forms.items()
        ]
        lines += [lines[0].replace("bcrypt:$2y", f"bcr{v}:$2{v}") for v in "ab"]
        lines += ["md5:" + sh("openssl passwd -1 'p:ämd5'").strip()]
        Path("users").write_text("\ufeff# team\r\n" + "\r\n\r\n".join(lines), encoding="utf-8")
        self.serve(
            a={
                "basic_auth": "users",
                "basic_auth_header": "X-User",
                "basic_auth_realm": 'the "shop"',
            },
            b={"host": "b", "basic_auth_users": ",".join(lines), "basic_auth_remove": True},
        )
        for user in (line.split(":")[0] for line in lines):
            right = f"-u{user}:p:ä{user[:3]}"
            seen = self.curl("/", "X-User: root", "X_User: root", flags=right).seen
            self.assertEqual(
                (seen["x-user"], "authorization" in seen, "x_user" in seen), (user, True, False)
            )
            self.assertNotIn("authorization", self.curl("http://b", flags=right).seen)
            for wrong in right[:-1], f"-u{user}:", right.replace(user, "other", 1):
                self.assertEqual(self.curl("/", flags=wrong).status, 401, wrong)
        for value in (
            "",
            "Basic",
            "Basic !",
            "Bearer x",
            basic("sha"),
            basic("des:p:ädes\0"),
            basic("six:" + "x" * 999),
        ):
            r = self.curl("/", f"Authorization: {value}")
            self.assertEqual(
                r.fields["www-authenticate"], r'Basic realm="the \"shop\"", charset="UTF-8"'
            )
        Path("upload").write_bytes(TEXT)
        self.assertEqual(self.curl("/", flags="-uapr:p:äapr -Tupload").seen["size"], str(len(TEXT)))

    def test_forward_auth_decides_and_a_client_cannot_forge_its_headers(self):
        self.serve(
            a={
                "forward_auth": "http://localhost:4/verify?rd=https://x/",
                "forward_auth_response_header": "Remote-User,Remote-Groups",
                "forward_auth_response_regex": "^X-Auth-",
                "forward_auth_cookie": "session",
                "strip_prefix": "/app",
                "trust": "127.0.0.0/8",
            },
            b={
                "host": "b",
                "forward_auth": "http://127.0.0.1:4/verify",
                "forward_auth_request_header": "Cookie",
            },
            c={"host": "c", "forward_auth": "http://127.0.0.1:9"},
        )
        forged = [
            "Remote-User",
            "Remote_Groups",
            "X_Auth_Admin",
            "X-Auth-Team",
            "X-Forwarded-Uri",
            "X-Original-URL",
        ]
        r = self.curl(
            "/app/x?y", "Cookie: session=good", *(f"{name}: evil" for name in forged), flags="-dabc"
        )
        self.assertEqual(
            [r.seen[k] for k in ("remote-user", "x-auth-team", "target", "size")],
            ["ann", "a|b", "/x?y", "3"],
        )
        self.assertFalse({"remote_groups", "x_auth_admin", "other"} & set(r.seen))
        self.assertEqual(r.fields["set-cookie"], "session=new")
        told = {
            "method": "GET",
            "size": "0",
            "target": "/verify?rd=https://x/",
            "host": "localhost:4",
            "x-forwarded-method": "POST",
            "x-forwarded-proto": "http",
            "x-forwarded-host": "h",
            "x-forwarded-uri": "/app/x?y",
            "x-forwarded-for": "127.0.0.1",
            "x-original-url": "http://h/app/x?y",
        }
        self.assertEqual({name: Server.questions[-1][name] for name in told}, told)
        r = self.curl("http://b", "Accept: a/b", "Cookie: c")
        self.assertEqual((r.status, r.body, r.fields["set-cookie"]), (302, b"log in", "state=1"))
        self.assertEqual({"accept", "cookie"} & set(Server.questions[-1]), {"cookie"})
        for r in self.curl("http://c"), self.curl("/", "Cookie: session=crash"):
            self.assertEqual(r.body, b"503 Service Unavailable (auth_unavailable)\n")

    def test_allow_believes_only_trusted_proxies(self):
        self.serve(
            a={"allow": "127.0.0.3, 10.1.0.0/16, 2001:db8::/33", "trust": ["127.0.0.2", "fd00::/8"]}
        )
        for peer, claim, status in (
            (3, "", 200),
            (1, "10.1.0.1", 403),
            (2, "", 403),
            (2, "10.1.0.1", 200),
            (2, "10.1.0.1, 10.2.0.1", 403),
            (2, "10.2.0.1, 10.1.0.1:999, fd00::1", 200),
            (2, "10.1.0.1, unknown", 403),
            (2, "[2001:db8:7fff::1]:80", 200),
            (2, "2001:db8:8000::1", 403),
            (2, "::ffff:10.1.0.1", 200),
        ):
            r = self.curl("/", f"X-Forwarded-For: {claim}", flags=f"--interface 127.0.0.{peer}")
            self.assertEqual(r.status, status, (peer, claim))

    def test_paths_are_stripped_replaced_and_prefixed(self):
        self.serve(
            a={"host": "a", "strip_prefix": "/v1,/v1/x,/raw*", "add_prefix": "/in/"},
            b={"host": "b", "replace_path": [r"^/u/(\d+)(.*) /users${2}/$1", "users people"]},
            c={"host": "c", "replace_path": "/only$1"},
        )
        for url, target, header in (
            ("a/v1/x/y?q", "/in/y?q", "/v1/x"),
            ("a/v1", "/in/", "/v1"),
            ("a/v1x", "/in/v1x", None),
            ("a/rawx", "/in/x", "/raw"),
            ("b/u/12/a%2Fb?u=/u/1", "/people/a%2Fb/12?u=/u/1", "/u/12/a%2Fb"),
            ("b/other", "/other", None),
            ("c/x?q", "/only$1?q", "/x"),
        ):
            seen = self.curl("http://" + url).seen
            self.assertEqual(
                (seen["target"], seen.get("x-forwarded-prefix", seen.get("x-replaced-path"))),
                (target, header),
            )
        self.assertEqual(self.curl("http://a/raw../x").status, 400)

    def test_a_rate_limit_allows_its_burst(self):
        self.serve(a={"rate_limit": ["1/1h burst=2 by=header:X-Key", "5/h"]})
        answers = [self.curl("/", f"X-Key: {key}") for key in "aaabbcd"]
        self.assertEqual([r.status for r in answers], [200, 200, 429, 200, 200, 200, 429])
        self.assertGreater(int(answers[2].fields["retry-after"]), 3000)
        self.assertEqual(self.curl("/", flags="--interface 127.0.0.2").status, 200)

    def test_a_body_may_reach_its_limit(self):
        self.serve(a={"body_limit": "200k"})
        for size, status in (204800, 200), (204801, 413):
            Path("upload").write_bytes(TEXT[:size])
            for framing in "X: y", "Transfer-Encoding: chunked":
                self.assertEqual(
                    self.curl("/", framing, flags="-Tupload").status, status, (size, framing)
                )

    def test_gzip_keeps_caches_and_ranges_right(self):
        self.serve(a={"compress": True, "compress_except": "text/csv"})
        r = self.curl("/text", "Accept-Encoding: br, GZIP;q=0.5")
        self.assertEqual(gzip.decompress(r.body), TEXT)
        self.assertLess(len(r.body), len(TEXT) // 4)
        self.assertEqual(
            [r.fields.get(k) for k in ("etag", "vary", "accept-ranges")],
            ['W/"v1"', "Accept-Encoding", None],
        )
        for tag in 'W/"v1"', '"v1"':
            r = self.curl("/text", "Accept-Encoding: gzip", f"If-None-Match: {tag}")
            self.assertEqual((r.status, r.fields["etag"]), (304, tag))
        for accepted in "", "br", "gzip;q=0", "*, gzip; q=0.000":
            r = self.curl("/text", f"Accept-Encoding: {accepted}")
            self.assertEqual(
                (r.body == TEXT, r.fields["etag"], r.fields["vary"]),
                (True, '"v1"', "Accept-Encoding"),
            )
        self.assertEqual(
            self.curl("/text", "Accept-Encoding: gzip", flags="-r0-4999").body, TEXT[:5000]
        )
        self.assertEqual(self.curl("/text", "Accept-Encoding: gzip", flags="-I").body, b"")
        self.assertIn("target", self.curl("/small", "Accept-Encoding: gzip").seen)
        kinds = "text/event-stream", "application/grpc+json", "image/png", "text/csv"
        for fields in (
            *({"Content-Type": k} for k in kinds),
            {"Content-Encoding": "br"},
            {"Cache-Control": "no-transform"},
        ):
            r = self.curl("/as", "Accept-Encoding: gzip", f"Fields: {json.dumps(fields)}")
            self.assertEqual(r.body, TEXT[:5000], fields)
        r = self.curl(
            "/as", "Accept-Encoding: *", 'Fields: {"Content-Type": "application/ld+json; a=b"}'
        )
        self.assertEqual(gzip.decompress(r.body), TEXT[:5000])

    def test_rules_redirects_and_limits_see_the_normal_path(self):
        self.serve(
            a={"host": "a", "when": "!path ^/admin"},
            b={"host": "b", "redirect_regex": "^http://b/admin.* /"},
            c={"host": "c"},
            d={"host": "c", "path": "/admin", "rate_limit": "1/1h"},
        )
        self.assertEqual(self.curl("http://c/admin").status, 200)
        for path in "/%2e/admin/", "//admin/", "/%61dmin/", "/./%2E//admin", "/%2fadmin":
            statuses = [self.curl(f"http://{host}{path}").status for host in "aBc"]
            self.assertEqual(statuses, [404, 400 if "%2f" in path else 302, 429], path)

    def test_a_backend_gets_the_clients_path_unless_that_could_pass_a_rule(self):
        self.serve(
            a={"host": "a", "when": "!path ^/admin"},
            b={"host": "b", "when": "path ^/api/y", "path": "/api", "strip_path": "true"},
            c={"host": "c", "strip_prefix": "/api/*"},
            d={"host": "d", "redirect_regex": "^(http://d/.+)/$ $1", "replace_path": "^/old /new"},
            f={"host": "f", "forward_auth": "http://127.0.0.1:4/verify"},
            **{"e.traefik": {"host": "e", "priority": 1, "path": "/b/*"}},
        )
        for path in "/b/k//x", "/b/https://x.test/a.png", "/b/a|%7e", "/b/http%3a%2F%2Fx.test%2F":
            for host in "ade":
                self.assertEqual(self.curl(f"http://{host}{path}").seen["target"], path)
        for url, target in (
            ("b//%61pi//y?q=//%61", "/y?q=//%61"),
            ("c/api/%2f//%61", "/%2f//%61"),
            ("d/old/k//x", "/new/k//x"),
            ("d//%6fld", "/new"),
            ("e//b/x", "/b/x"),
            ("f//public/x", "/public/x"),
            ("f/a|b%2f", "/a|b%2f"),
        ):
            answer = self.curl("http://" + url, "Cookie: session=good")
            self.assertEqual(answer.seen["target"], target)
        self.assertEqual(Server.questions[-1]["x-forwarded-uri"], "/a%7Cb%2F")

    def test_no_other_reading_of_a_request_passes_a_rule(self):
        self.serve(
            a={"host": "a", "when": "!path ^/admin"},
            b={"host": "b", "redirect_regex": "^http://b/admin/.* /"},
            c={"host": "c", "replace_path": "^/admin.* /denied"},
            d={"host": "c", "path": "/login", "rate_limit": "1/1h"},
            **{"e.traefik": {"host": "e", "priority": 1, "when": "path ^/p/[^/]+/x"}},
        )
        for host in "b:80", "b:", "b:81":
            self.assertEqual(get("/admin/", Host=host).status, 302, host)
        for url in (
            "a/;x/admin",
            "a/.;/admin",
            "a/%%32e/admin",
            "b/admin%2Fx",
            "c/%2Fadmin",
            "c/.%2Fadmin",
            "c/LOGIN",
            "c/;x/login",
            "e/p/a%2Fb/x",
        ):
            self.assertEqual(self.curl("http://" + url).status, 400, url)
        for url in "a/x;y", "a/Administration", "c/Logins", "c/login;x":
            self.assertEqual(self.curl("http://" + url).status, 200, url)

    def test_a_header_has_the_text_of_a_file(self):
        Path("key").write_bytes(b"\xef\xbb\xbfBearer one\r\n")
        lb = self.serve(a={"request_header_secret": "X-Key: key"})
        self.assertEqual(self.curl("/", "X-Key: own").seen["x-key"], "Bearer one")
        write("key", "Bearer two\nX-More: 1")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: self.curl("/").status == 503)
        self.assertIn("key: must be one line", sh("cat log"))
        self.assertNotIn("Bearer", sh("cat log"))

    def test_a_buffered_body_gets_a_length_up_to_the_limit(self):
        self.serve(a={"buffer": True}, b={"path": "/b", "buffer": True, "body_limit": "100k"})
        upload = {"flags": "--data-binary @body"}
        for size in 0, 5, 1 << 20, 3 << 20:
            write("body", "x" * size)
            seen = self.curl("/", "Transfer-Encoding: chunked", **upload).seen
            self.assertEqual(seen["size"], str(size))
            self.assertEqual(seen.get("content-length"), str(size) if size <= 1 << 20 else None)
        write("body", "x" * 110000)
        self.assertEqual(self.curl("/b", "Transfer-Encoding: chunked", **upload).status, 413)
        with dial() as s:
            s.sendall(b"PUT / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n")
            s.sendall(b"Expect: 100-continue\r\n\r\n")
            self.assertIn(b" 100 ", s.recv(999))
            s.sendall(b"x")
            self.assertIn(b" 200 ", s.recv(999))

    def test_the_routes_of_one_router_share_its_rate_limit(self):
        names = {"a": "s.r.traefik", "b": "s.r.2.traefik", "c": "s.other.traefik"}
        limit = {"priority": 1, "rate_limit": "2/1h"}
        self.serve(**{name: {"host": host, **limit} for host, name in names.items()})
        statuses = [self.curl(f"http://{host}/").status for host in "ababc"]
        self.assertEqual(statuses, [200, 200, 429, 429, 200])

    def test_the_real_ip_is_that_of_a_trusted_proxys_client(self):
        self.serve(a={"trust": "127.0.0.1,10.0.0.0/8"})
        chain = "X-Forwarded-For: 192.0.2.1, 192.0.2.2, 10.0.0.1"
        self.assertEqual(self.curl("/", chain).seen["x-real-ip"], "192.0.2.2")
        self.assertEqual(self.curl("/", chain, "X-Real-IP: ::3").seen["x-real-ip"], "::3")
        self.assertEqual(self.curl("/").seen["x-real-ip"], "127.0.0.1")

    def test_a_routers_prefix_in_another_case_is_ambiguous_only_as_a_word(self):
        closed = {"priority": 2, "path": "/admin*", "allow": "10.0.0.0/8"}
        self.serve(**{"s.a.traefik": {"priority": 1}, "s.b.traefik": closed})
        self.assertEqual(self.curl("/Administration").status, 200)
        self.assertEqual(self.curl("/administration").status, 403)
        for path in "/Admin", "/ADMIN/x", "/Admin.php", "/;x/administration", "/%2561dmins":
            self.assertEqual(self.curl(path).status, 400, path)

    def test_no_spelling_of_a_path_passes_its_protection(self):
        self.serve(a={}, b={"path": "/admin", "allow": "10.0.0.0/8"}, c={"path": "/admin/open"})
        for path in "/admin", "//admin", "/./%61dmin/x", "/admin;x", "/%2e/admin", "/%2fadmin":
            self.assertEqual(self.curl(path).status, 403, path)
        for path in (
            "/ADMIN",
            "/;x/admin",
            "/x/..;/admin",
            "/admin/open;x",
        ):
            self.assertEqual(self.curl(path).status, 400, path)
        for path in "/adminx", "/admin/open/A;b", "/x//%2e;y":
            self.assertEqual(self.curl(path).seen["target"], path)


class ByHttp2(ByHttp1):
    version = "--http2-prior-knowledge"


class Process(Cases):
    def test_a_slow_hash_delays_no_other_route_and_no_known_user(self):
        write("users", sh("htpasswd -nbB ann pw") + "slow:$2y$17$" + "a" * 21 + "e" + "a" * 31)
        self.serve(a={"basic_auth": "users"}, b={"host": "b"})
        self.assertEqual(get(Authorization=basic("ann:pw")).status, 200)
        guesses = [self.enterContext(dial()) for _ in range(9)]
        for n, s in enumerate(guesses):
            s.sendall(
                f"GET / HTTP/1.1\r\nHost: h\r\nAuthorization: {basic(f'slow:{n}')}\r\n\r\n".encode()
            )
        self.assertEqual(
            (get(Host="b").status, get(Authorization=basic("ann:pw")).status), (200, 200)
        )
        guesses[-1].setblocking(False)
        self.assertRaises(BlockingIOError, guesses[-1].recv, 1)

    def test_a_changed_file_counts_after_sighup_and_a_missing_file_closes_the_route(self):
        write("users", sh("htpasswd -nbB ann pw"))
        lb = self.serve(a={"path": "/a", "basic_auth": "users"}, b={})
        self.assertEqual(get("/a", Authorization=basic("ann:pw")).status, 200)
        write("users", sh("htpasswd -nbB ann new") + "bob:secret\n")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: get("/a", Authorization=basic("ann:pw")).status == 401)
        self.assertEqual(get("/a", Authorization=basic("ann:new")).status, 200)
        self.assertEqual(get("/a", Authorization=basic("bob:secret")).status, 401)
        self.assertIn("users: line 3 is not USER:HASH", sh("cat log"))
        self.assertNotIn("secret", sh("cat log"))
        os.remove("users")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: b"(no_protection)" in get("/a", Authorization=basic("ann:new")).body)
        self.assertRegex(sh(f"{SWARMBOX} lb --config lb.yml"), "^swarmbox: .*basic-auth: .*users")

    def test_forward_auth_checks_the_certificate_of_its_server(self):
        certificate("auth", "DNS:localhost")
        certificate("other", "DNS:localhost")
        ask = {"forward_auth": "https://localhost/verify"}
        self.serve(
            auth={"host": "localhost", "certificate": "auth.pem"},
            a={"host": "a", "forward_auth_ca": "auth.crt", **ask},
            b={"host": "b", "forward_auth_ca": "other.crt", **ask},
            c={"host": "c", "forward_auth_verify": False, **ask},
        )
        self.assertEqual(
            [get(Host=host, Cookie="session=good").status for host in "abc"], [200, 503, 200]
        )

    def test_forward_auth_asks_an_ipv6_address(self):
        class Server6(ThreadingHTTPServer):
            address_family = socket.AF_INET6

        server = self.enterContext(Server6(("::1", 0), Server))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)
        authority = f"[::1]:{server.server_port}"
        self.serve(a={"forward_auth": f"http://{authority}/verify"})
        self.assertEqual([get("/").status, get("/", Cookie="session=good").status], [302, 200])
        self.assertEqual(Server.questions[-1]["host"], authority)

    def test_forward_auth_hears_the_host_as_the_route_has_it(self):
        self.serve(a={"host": "a.test", "forward_auth": "http://127.0.0.1:4/verify"})
        for host, plain in ("A.Test.", "a.test"), ("a.TEST.:80", "a.test:80"):
            self.assertEqual(get("/x", Host=host).status, 302)
            told = Server.questions[-1]
            self.assertEqual(
                (told["x-forwarded-host"], told["x-original-url"]), (plain, f"http://{plain}/x")
            )

    def test_a_trailer_cannot_bring_a_field_that_lb_sets(self):
        echo = {"backend": "127.0.0.1:1"}
        self.serve(
            a={"host": "a", "forward_auth": "http://127.0.0.1:4/verify", **echo},
            b={"host": "b", "request_header": "Remote-User:", **echo},
            c={"host": "c", **echo},
        )
        for host in b"a", b"b", b"c":
            for size in 1, 200000:
                answer = raw(
                    b"POST / HTTP/1.1\r\nHost: %s\r\nCookie: session=good\r\n"
                    b"Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\nRemote-User: root\r\n\r\n"
                    % (host, size, b"x" * size)
                )
                self.assertEqual((answer[9:12], b"root" in answer), (b"200", host == b"c"))

    def test_a_protected_path_needs_no_certificate_of_its_own(self):
        certificate("site", "DNS:h")
        users = sh("htpasswd -nbs ann pw").strip()
        self.serve(a={"certificate": "site.pem"}, b={"path": "/admin", "basic_auth_users": users})
        self.assertEqual(self.curl("https://h/admin").status, 401)
        self.assertEqual(self.curl("https://h/admin", flags="-uann:pw").status, 200)

    def test_a_proxy_header_tells_allow_an_ipv6_client(self):
        self.serve(a={"accept_proxy": "127.0.0.1", "allow": "2001:db8::/32, 0.0.0.0/0"})
        for client, status in (b"2001:db8::1", b"200"), (b"2001:db9::1", b"403"):
            self.assertIn(
                b" " + status, raw(b"PROXY TCP6 %s ::1 1 2\r\nGET / HTTP/1.0\r\n\r\n" % client)[:12]
            )

    def test_a_list_with_the_ipv4_loopback_takes_localhost_by_ipv6_too(self):
        self.serve(
            a={"allow": "127.0.0.1"},
            b={"path": "/lan", "allow": "10.0.0.0/8"},
            c={"path": "/proxied", "allow": "192.0.2.7", "trust": "127.0.0.0/8"},
        )
        ask = "curl -sgi -H 'X-Forwarded-For: 192.0.2.7' http://[::1]"
        self.assertEqual(
            [sh(ask + path).split()[1] for path in ("/", "/lan", "/proxied")], ["200", "403", "200"]
        )

    def test_a_compressed_stream_holds_nothing_back(self):
        self.serve(a={"compress": True})
        reader, text = zlib.decompressobj(31), b""
        s = self.enterContext(dial())
        s.sendall(b"GET /stream HTTP/1.0\r\nAccept-Encoding: gzip\r\n\r\n")
        stream = s.makefile("rb")
        self.assertIn(b"Content-Encoding: gzip\r\n", list(iter(stream.readline, b"\r\n")))
        while text != b"first":
            text += reader.decompress(stream.read(1))
        Server.may_continue.set()
        self.assertEqual((reader.decompress(stream.read()), reader.eof), (b"second", True))

    def test_a_costly_expression_ends_only_its_own_request(self):
        self.serve(a={"replace_path": "^/(a*)*(a|aa){1,100}b /x"})
        self.assertEqual(get("/" + "a" * 9000).body, b"414 URI Too Long (regex_limit)\n")
        self.assertEqual(json.loads(get("/aab").body)["target"], "/x")

    def test_an_export_opens_no_protected_route(self):
        write("lb.yml", "a: { backend: 127.0.0.1:4, path: /a, allow: 10.0.0.0/8 }")
        self.assertIn("http-request deny", sh(f"{SWARMBOX} lb export haproxy --config lb.yml"))
        self.assertNotIn("proxy_pass", sh(f"{SWARMBOX} lb export nginx --config lb.yml"))
        write("lb.yml", "a: { backend: 127.0.0.1:4, exact-path: /a, allow: 10.0.0.0/8 }")
        self.assertIn("cannot be exported", sh(f"{SWARMBOX} lb export nginx --config lb.yml"))

    def test_a_netmap_names_the_secret_and_the_service_that_are_missing(self):
        def record(name, *routes):
            tasks = [{"id": name, "address": "127.0.0.1", "node": 0}]
            service = {"name": f"shop_{name}", "aliases": [name], "tasks": tasks}
            network = {"name": "n", "subnet": "127.0.0.0/8", "services": [service]}
            networks = [{"id": "I", "ingress": True, **network}, {"id": "S", **network}]
            whole = {"id": name, "nodes": [{"id": "N"}], "networks": networks, "routes": routes}
            return json.dumps(whole) + "\n"

        def problems():
            return Path("netmap.json.lb.problems").read_text(encoding="utf-8", errors="replace")

        web = record(
            "web",
            "@level=2\nname=a\nport=4\npath=/a\nbasic-auth=users\n",
            "name=b\nport=4\nforward-auth=http://auth:4/verify\n",
        )
        write("netmap.json", web)
        lb = self.lb(f"--netmap {Path.cwd()}/netmap.json")
        eventually(lambda: "protection a\tbasic-auth: secret users" in problems())
        self.assertIn("protection b\tforward-auth: auth is not a service", problems())
        self.assertEqual((get("/a").status, get("/b").status), (503, 503))
        os.mkdir("tasks")
        users = base64.b64encode(sh("htpasswd -nbB ann pw").encode()).decode()
        write("tasks/.keyring", f"users {users}\n")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: get("/a", Authorization=basic("ann:pw")).status == 200)
        write("netmap.json", web + record("auth", "host=auth.test\nport=4\n"))
        eventually(lambda: get("/b", Cookie="session=good").status == 200)
        self.assertEqual((get("/a").status, get("/b").status), (401, 302))
        eventually(lambda: "protection" not in problems())
