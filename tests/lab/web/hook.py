"""hook.py FILE: a web hook at port 8099, which appends each body to the file."""
import http.server
import sys


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open(sys.argv[1], "ab") as f:
            f.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.send_response_only(204)
        self.end_headers()


http.server.HTTPServer(("", 8099), Hook).serve_forever()
