"""tunnel_proxy.py PORT: an HTTP proxy that takes each CONNECT to that port of its own loopback.

It prints each target. So a name that resolves nowhere works only through this proxy.
"""
import http.server
import select
import socket
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self):
        print(self.path, flush=True)
        with socket.create_connection(("127.0.0.1", int(self.path.split(":")[1]))) as server:
            self.send_response(200)
            self.end_headers()
            other = {self.connection: server, server: self.connection}
            while True:
                for end in select.select(list(other), [], [])[0]:
                    data = end.recv(1 << 16)
                    if not data:
                        return
                    other[end].sendall(data)


http.server.ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
