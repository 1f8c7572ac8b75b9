"""slow_site.py: a site that takes two seconds to start, and ends at once on SIGTERM.

It answers after 20 ms with $VERSION, and appends the body of each POST to /data/posts.
"""
import http.server
import os
import signal
import time


class Page(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self, body: bytes) -> None:
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        time.sleep(0.02)
        self.answer(os.environ["VERSION"].encode())

    def do_POST(self) -> None:
        with open("/data/posts", "ab", buffering=0) as posts:
            posts.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.do_GET()


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
time.sleep(2)
http.server.ThreadingHTTPServer(("", 8000), Page).serve_forever()
