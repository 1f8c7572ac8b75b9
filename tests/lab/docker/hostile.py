"""hostile.py PID COUNT: wrong requests and COUNT aborted calls must leave no trace in the daemon PID.
Needs the running service "web" and the container "here"."""
import json
import os
import pathlib
import re
import sys
import time

from unix import ask, connect

PID, COUNT = sys.argv[1], int(sys.argv[2])
MODELS = pathlib.Path(__file__).parents[2] / "golden/model"
LISTS = "/services", "/nodes", "/secrets", "/configs", "/networks"


def state():
    return [sorted(json.dumps(o.get("Spec", o.get("Name"))) for o in ask("GET", path)[1]) for path in LISTS] + [
        ask("GET", "/swarm")[1]["Spec"]]


def usage():
    status = pathlib.Path(f"/proc/{PID}/status").read_text()
    return len(os.listdir(f"/proc/{PID}/fd")), int(re.search(r"RssAnon:\s*(\d+)", status)[1])


def mistyped(value, path=""):
    """Yields copies in which one field has another type, with the path of that field."""
    yield from ((path, other) for other in (7, "x", True, [7], {"a": 7}) if value is not None and
                type(other) is not (int if isinstance(value, float) else type(value)))
    if isinstance(value, dict):
        for key in value:
            yield from ((p, {**value, key: v}) for p, v in mistyped(value[key], f"{path}.{key}"))
    elif isinstance(value, list) and value:
        yield from ((p, [v]) for p, v in mistyped(value[0], path))


def updating(path):
    return f"{path}/update?version={ask('GET', path)[1]['Version']['Index']}", ask("GET", path)[1]["Spec"]


def wrong_requests():
    payload = {"Name": "p", "Labels": {"a": "b"}, "Data": "eA==", "Templating": {"Name": "golang"}}
    service = json.loads((MODELS / "service_spec_full.json").read_text())
    network = {"Name": "n", "Driver": "overlay", "Attachable": True, "Labels": {"a": "b"},
               "IPAM": {"Config": [{"Subnet": "10.5.0.0/24"}]}}
    service["TaskTemplate"]["ContainerSpec"]["Image"] = "lab/box"
    service["TaskTemplate"].pop("Networks", None)
    for key in "Secrets", "Configs":
        service["TaskTemplate"]["ContainerSpec"].pop(key, None)
    status, created = ask("POST", "/services/create", service)
    assert status == 201, created
    ask("DELETE", "/services/" + created["ID"])
    accepted = set()
    for target, body in [("/services/create", service), ("/networks/create", network), ("/secrets/create", payload),
                         ("/configs/create", payload), updating("/swarm"), updating("/nodes/h1"),
                         ("/services/web/exec", {"Cmd": ["true"], "Env": ["a=b"], "Tty": False, "Height": 1})]:
        text = json.dumps(body).encode()
        for path, wrong in [*mistyped(body), ("cut", text[:-1]), ("deep", b"[" * 100000), ("empty", b"")]:
            status, answer = ask("POST", target, wrong)
            if status < 300:
                accepted.add(f"{target} {path}")
            if status == 201:
                ask("DELETE", target.replace("create", answer.get("ID") or answer["Id"]))
    assert not accepted, sorted(accepted)
    for path in *LISTS, "/tasks", "/events":
        for filters in "x", "[]", '{"name":7}', '{"name":[7]}', "{", "%zz":
            assert ask("GET", f"{path}?until=1&filters={filters}")[0] == 400, (path, filters)


def request(line, body=b"", headers=""):
    return (f"{line} HTTP/1.1\r\nHost: d\r\nContent-Type: application/json\r\n"
            f"{headers or f'Content-Length: {len(body)}'}\r\n\r\n").encode() + body


def huge_bodies():
    for header in "Content-Length: 104857600", "Transfer-Encoding: chunked":
        with connect() as s:
            try:
                s.sendall(request("POST /services/create", b"", header))
                for _ in range(100):
                    s.sendall(b"100000\r\n" + b" " * (1 << 20) + b"\r\n")
            except ConnectionError:
                pass
            assert b" 413 " in s.recv(100)


def abort(count):
    """Every second round waits for the first byte of the answer."""
    calls = [request("GET /events"), request("GET /events?since=0"), request("GET /version"),
             request("GET /services/web/logs?stdout=1&follow=1"), request("GET /tasks"),
             request("POST /containers/here/attach?stream=1&stdin=1", b"x", "Connection: Upgrade\r\nUpgrade: tcp"),
             request("POST /configs/create", b'{"Name":"half","Data":"eA=="} ')[:-1]]
    for i in range(count):
        call = request("POST /services/web/exec", b'{"Cmd":["true"]}') if i % 100 == 0 else calls[i % len(calls)]
        with connect() as s:
            s.sendall(call)
            if i // len(calls) % 2 and call is not calls[-1]:
                s.recv(1)


before = state()
with connect() as slow:
    slow.sendall(request("POST /configs/create", b'{"Name":"slow"', "Content-Length: 99"))
    wrong_requests()
    huge_bodies()
descriptors = usage()[0]
abort(100)
memory = usage()[1]
abort(COUNT)
IDLE_CONNECTIONS = 16   # that the daemon may keep to the engine
end = time.time() + 30
while usage()[0] > descriptors + IDLE_CONNECTIONS and time.time() < end:
    time.sleep(0.1)
print("descriptors and KiB: %s before, %s after %d aborted calls" % ((descriptors, memory), usage(), COUNT))
assert usage()[0] <= descriptors + IDLE_CONNECTIONS and usage()[1] < memory + 500
assert state() == before
