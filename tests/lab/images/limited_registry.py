"""A registry that has reached its rate limit: limited_registry.py PORT.

Prints the method and path of each request for a manifest.
"""

import http.server
import json
import sys

LIMIT = {"code": "TOOMANYREQUESTS", "message": "You have reached your pull rate limit"}


class Limited(http.server.BaseHTTPRequestHandler):
    # containerd falls back to plain HTTP when it receives this status line in answer to TLS.
    default_request_version = "HTTP/1.0"

    def do_GET(self):
        is_ping = self.path == "/v2/"
        body = json.dumps({} if is_ping else {"errors": [LIMIT]}).encode()
        if "/manifests/" in self.path:
            print(self.command, self.path, flush=True)
        self.send_response(200 if is_ping else 429)
        self.send_header("Content-Type", "application/json")
        self.send_header("Docker-Distribution-Api-Version", "registry/2.0")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    do_HEAD = do_GET

    def log_message(self, *args):
        pass


http.server.ThreadingHTTPServer(("", int(sys.argv[1])), Limited).serve_forever()
