"""writes.py SECONDS: writes through this host's API, 50 a second; prints their median in us."""
import http.client
import socket
import sys
import time


class Api(http.client.HTTPConnection):
    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect("/run/swarmbox/docker.sock")


api, times, end = Api("d", timeout=60), [], time.monotonic() + float(sys.argv[1])
while time.monotonic() < end:
    since = time.monotonic()
    api.request("PUT", "/v1/kv/flood", b"x")
    answer = api.getresponse()
    answer.read()
    if answer.status != 200:
        sys.exit(f"a write was answered {answer.status}")
    times.append(time.monotonic() - since)
    time.sleep(0.02)
print(round(sorted(times)[len(times) // 2] * 1e6))
