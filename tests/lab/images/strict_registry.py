"""A public registry that refuses each login, as GitHub's does with an expired token.

strict_registry.py HOST:PORT REGISTRY serves that registry's images, by Docker's token protocol.
"""

import http.client
import http.server
import json
import sys

DENIED = json.dumps({"errors": [{"code": "DENIED", "message": "denied"}]}).encode()
JSON = [("Content-Type", "application/json")]


class Strict(http.server.BaseHTTPRequestHandler):
    # containerd falls back to plain HTTP when it receives this status line in answer to TLS.
    default_request_version = "HTTP/1.0"

    def answer(self, status, headers, body):
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self):
        login = self.headers["Authorization"]
        if self.path.startswith("/token") and login:
            self.answer(403, JSON, DENIED)
        elif self.path.startswith("/token"):
            self.answer(200, JSON, b'{"token": "anonymous"}')
        elif login != "Bearer anonymous":
            challenge = f'Bearer realm="http://{sys.argv[1]}/token",service="strict"'
            self.answer(401, [*JSON, ("WWW-Authenticate", challenge)], b"{}")
        else:
            registry = http.client.HTTPConnection(sys.argv[2])
            accepted = ",".join(self.headers.get_all("Accept", []))
            registry.request(self.command, self.path, headers={"Accept": accepted})
            got = registry.getresponse()
            self.answer(got.status, got.getheaders(), got.read())

    do_HEAD = do_GET

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(405, [], b"")

    def log_message(self, *args):
        pass


http.server.ThreadingHTTPServer(("", int(sys.argv[1].split(":")[1])), Strict).serve_forever()
