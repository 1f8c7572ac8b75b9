"""https_peers.py FOLDER: servers and a proxy on the loopback interface, for test_https.sh.

A server shows FOLDER/NAME.pem for the name NAME.test, or else good.pem. Each request's line and
headers go to FOLDER/server.log or FOLDER/proxy.log. The proxy takes every name for this host.
"""

import base64
import http.server
import select
import socket
import ssl
import sys
import threading
from pathlib import Path

FOLDER = Path(sys.argv[1])
OLD = ssl.TLSVersion.TLSv1_2
DROPLET = b'{"droplet": {"id": 7, "status": "active"}}'


class Logged(http.server.BaseHTTPRequestHandler):
    log = "server.log"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b""):
        with (FOLDER / self.log).open("a") as log:
            log.write(f"{self.requestline}\n{self.headers}")
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.answer(200, b'{"Version": "27"}' if self.path == "/version" else DROPLET)


class Proxy(Logged):
    log = "proxy.log"

    def do_CONNECT(self):
        name, port = self.path.rsplit(":", 1)
        login = "Basic " + base64.b64encode(b"me:p@ss").decode()
        if self.server.server_port == 3129 and self.headers["Proxy-Authorization"] != login:
            self.answer(407)
        elif name == "forbidden.test":
            self.answer(403, b"<html>no</html>")
        else:
            self.answer(200)
            self.relay(int(port))

    def relay(self, port):
        with socket.create_connection(("127.0.0.1", port)) as server:
            other = {server: self.connection, self.connection: server}
            while True:
                ready = select.select(list(other), [], [])[0][0]
                data = ready.recv(65536)
                if not data:
                    return
                other[ready].sendall(data)


class Server(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6
    context = None

    def finish_request(self, request, client_address):
        try:
            if self.context:
                request = self.context.wrap_socket(request.dup(), server_side=True)
            super().finish_request(request, client_address)
        except OSError:
            pass  # many handshakes are meant to fail


def context(name, ciphers="DEFAULT", **settings):
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    made.set_ciphers(ciphers + ":@SECLEVEL=0")
    made.load_cert_chain(FOLDER / f"{name}.pem", FOLDER / "leaf.key")
    made.load_verify_locations(FOLDER / "other.crt")
    for key, value in settings.items():
        setattr(made, key, value)
    return made


def choose(connection, name, _):
    name = (name or "").removesuffix(".test")
    if (FOLDER / f"{name}.pem").exists():
        connection.context = context(name)


def serve(port, handler, tls=None):
    server = Server(("::", port), handler)
    server.context = tls
    threading.Thread(target=server.serve_forever).start()


serve(443, Logged, context("good", sni_callback=choose))
serve(444, Logged, context("good", "ECDHE-ECDSA-AES256-GCM-SHA384", maximum_version=OLD))
serve(445, Logged, context("good", minimum_version=ssl.TLSVersion.TLSv1_3))
serve(446, Logged, context("good", "ECDHE-ECDSA-AES128-SHA256", maximum_version=OLD))
serve(447, Logged, context("good", verify_mode=ssl.CERT_REQUIRED))
serve(80, Logged)
serve(3128, Proxy)
serve(3129, Proxy)
print("ready", flush=True)
