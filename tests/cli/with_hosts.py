"""with_hosts.py SCRIPT: runs a shell script while hosts' APIs answer at sockets in this folder.

$FAR is another address of the socket `swarm`, on TCP.
"""
import http.server
import json
import os
import socketserver
import subprocess
import sys
import threading
import uuid

# Maps each socket to its host name and engine id. Podman reports a new id in each answer.
HOSTS = {"swarm": ("h1", "a"), "engine": ("h1", "a"), "laptop": ("pc", "b"), "clone": ("h2", "a"),
         "namesake": ("h1", "c"), "podman": ("h3", None), "podman-swarm": ("h3", None)}
LINE = b"2026-01-01T00:00:00Z k=v \033[1ma\033]0;b\007\n"


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name, engine = self.server.host
        answers = {
            "/info": json.dumps({"Name": name, "ID": engine or str(uuid.uuid4())}).encode(),
            "/swarm": b'{"SwarmboxLevel":255}',
            "/services/s": b'{"ID":"s"}',
            "/swarm/logs": b"\1\0\0\0" + len(LINE).to_bytes(4, "big") + LINE,
            "/configs/c": b'{"Spec":{"Data":"G1sxbWEbXTA7Ygc="}}',
        }
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + answers.get(self.path.split("?")[0], b"[]"))


def serve(server, host):
    server.host = host
    threading.Thread(target=server.serve_forever, daemon=True).start()


for path, identity in HOSTS.items():
    serve(socketserver.UnixStreamServer(path, Api), identity)
far = socketserver.TCPServer(("127.0.0.1", 0), Api)
serve(far, HOSTS["swarm"])
os.environ["FAR"] = f"tcp://127.0.0.1:{far.server_address[1]}"
sys.exit(subprocess.call(["sh", "-c", sys.argv[1]]))
