"""lab_hub.py PORT: a mirror of Docker Hub without images, for tools/lab. Prints a line when ready.

As Docker Hub does, it answers 401 for a repository that it lacks. With containerd's image store,
only such an answer tells a node that an image was built on its host. Unlike Docker Hub, it asks for
no token first, so the engine words a failed pull differently.
"""

import socket
import sys
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

DENIED = b'{"errors":[{"code":"UNAUTHORIZED","message":"authentication required"}]}\n'


class Hub(BaseHTTPRequestHandler):
    # The engine tries TLS first, and falls back only after an answer with a status line.
    default_request_version = "HTTP/1.0"

    def do_GET(self) -> None:
        status, body = (200, b"{}") if self.path == "/v2/" else (401, DENIED)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Docker-Distribution-Api-Version", "registry/2.0")
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    do_HEAD = do_GET


class Server(ThreadingTCPServer):
    address_family = socket.AF_INET6  # takes IPv4, too
    request_queue_size = 128


with Server(("::", int(sys.argv[1])), Hub) as server:
    print("ready", flush=True)
    server.serve_forever()
