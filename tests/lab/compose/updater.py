"""updater.py PROJECT: replaces the project's running containers, with Watchtower's calls.

It signals and removes all of them, and then starts a twin of each. It prints the twins' ids.
"""

import http.client
import json
import socket
import sys
import time
from urllib.parse import quote


def call(method, path, body=None):
    link = http.client.HTTPConnection("engine")
    link.sock = socket.socket(socket.AF_UNIX)
    link.sock.connect("/run/docker.sock")
    headers = {"Content-Type": "application/json"}
    link.request(method, "/v1.41" + path, body and json.dumps(body), headers)
    answer = link.getresponse()
    text = answer.read()
    if answer.status >= 400:
        sys.exit(f"{method} {path}: {text.decode()}")
    return text and json.loads(text)


def remove(old):
    signal = old["Config"].get("StopSignal") or "SIGTERM"
    call("POST", f"/containers/{old['Id']}/kill?signal={signal}")
    for _ in range(10):
        time.sleep(1)
        if not call("GET", f"/containers/{old['Id']}/json")["State"]["Running"]:
            break
    call("DELETE", f"/containers/{old['Id']}?force=1")


def start_twin(old):
    networks = list(old["NetworkSettings"]["Networks"].items())
    request = old["Config"] | {"HostConfig": old["HostConfig"],
                               "NetworkingConfig": {"EndpointsConfig": dict(networks[:1])}}
    twin = call("POST", f"/containers/create?name={old['Name'][1:]}", request)["Id"]
    for name, endpoint in networks[1:]:
        call("POST", f"/networks/{name}/connect", {"Container": twin, "EndpointConfig": endpoint})
    call("POST", f"/containers/{twin}/start")
    print(twin)


of_project = quote(json.dumps({"label": [f"com.docker.compose.project={sys.argv[1]}"]}))
listed = call("GET", f"/containers/json?filters={of_project}")
outdated = [call("GET", f"/containers/{c['Id']}/json") for c in listed]
for container in outdated:
    remove(container)
time.sleep(2)
for container in outdated:
    start_twin(container)
