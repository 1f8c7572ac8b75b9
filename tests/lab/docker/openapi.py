"""openapi.py FILE: calls each endpoint that swarmbox answers, on a host in no swarm, and validates the
answers against Docker's OpenAPI file with python3-jsonschema."""
import re
import sys
import time

import jsonschema
import yaml

from unix import ask

DOCUMENT = yaml.load(open(sys.argv[1]), yaml.CSafeLoader)
OURS = r"/(swarm|nodes|services|tasks|secrets|configs|networks|info|version|_ping|events)"
left = {(m, p) for p, methods in DOCUMENT["paths"].items() if re.match(OURS, p) for m in methods}
endpoints, answers, errors = len(left), 0, set()


def without_nulls(value):
    """Go writes null for an empty list or map, which the file seldom allows."""
    if isinstance(value, dict):
        return {k: without_nulls(v) for k, v in value.items() if v is not None}
    return [without_nulls(v) for v in value] if isinstance(value, list) else value


def call(method, path, name="", body=None, query="", fails=False):
    global answers
    status, answer = ask(method.upper(), f"{DOCUMENT['basePath']}{path.replace('{id}', name)}?{query}", body)
    assert fails == (status >= 400), (method, path, status, answer)
    responses = DOCUMENT["paths"][path][method]["responses"]
    schema = DOCUMENT["definitions"]["ErrorResponse"] if fails else responses[status].get("schema", {})
    validator = jsonschema.Draft4Validator({**schema, "definitions": DOCUMENT["definitions"]})
    errors.update(f"{method} {path} {list(e.path)}: {e.message}" for e in validator.iter_errors(without_nulls(answer)))
    left.discard((method, path))
    answers += 1
    return answer


def update(path, name=""):
    old = call("get", path, name, query="insertDefaults=true")
    old["Spec"]["Labels"] = {"new": "label"}
    call("post", path + "/update", name, old["Spec"], f"version={old['Version']['Index']}")
    call("post", path + "/update", name, old["Spec"], "version=1", fails=True)
    call("get", path, name)


call("get", "/info")
node = call("post", "/swarm/init", body={})
for path in "/swarm/init", "/swarm/join", "/swarm/unlock", "/swarm/leave":
    call("post", path, body={}, fails=True)
container = {"Image": "lab/box", "Mounts": [{"Type": "tmpfs", "Target": "/a"}], "Env": ["a=b"]}
for kind in "Secret", "Config":
    made = call("post", f"/{kind.lower()}s/create", body={"Name": "x", "Data": "eA=="})
    container[kind + "s"] = [{kind + "ID": made["ID"], kind + "Name": "x",
                              "File": {"Name": "x", "UID": "0", "GID": "0", "Mode": 292}}]
call("post", "/networks/create", body={"Name": "x", "Driver": "overlay", "Attachable": True})
call("post", "/services/create", body={"Name": "x", "EndpointSpec": {"Ports": [{"TargetPort": 80}]},
                                       "TaskTemplate": {"ContainerSpec": container, "Networks": [{"Target": "x"}]}})
end = time.time() + 60
while not (tasks := [t["ID"] for t in call("get", "/tasks") if t["Status"]["State"] == "running"]):
    assert time.time() < end
    time.sleep(0.2)
for mode in "Global", "GlobalJob", "ReplicatedJob":
    call("post", "/services/create", body={"Mode": {mode: {}}, "TaskTemplate": {"ContainerSpec": {"Image": "lab/box"}}})
ask("POST", "/containers/create?name=own", {"Image": "lab/box"})
for verb in "connect", "disconnect":
    call("post", "/networks/{id}/" + verb, "x", {"Container": "own"})
ask("DELETE", "/containers/own")
update("/swarm")
update("/nodes/{id}", node)
for kind in "services", "secrets", "configs":
    update(f"/{kind}/{{id}}", "x")
for method, path in sorted(left | {("get", "/info"), ("get", "/tasks")}):
    if method in ("get", "head"):
        call(method, path, tasks[0] if "tasks" in path else "x", query=f"stdout=1&verbose=1&status=1&until={time.time()}")
for kind in "nodes", "tasks", "services", "secrets", "configs", "networks":
    call("get", f"/{kind}/{{id}}", "nothing", fails=True)
call("delete", "/nodes/{id}", node, fails=True)
call("post", "/networks/create", body={"Name": "y", "Driver": "overlay"})
for kind, name in ("services", "x"), ("secrets", "x"), ("configs", "x"), ("networks", "y"):
    call("delete", f"/{kind}/{{id}}", name)
call("post", "/networks/prune")
call("post", "/swarm/leave", query="force=1")
# Where Docker itself contradicts its file: it writes "ID", and no isolation on Linux.
errors = [e for e in errors if not re.search(r"(secret|config)s/create.*'Id' is a required|info \['Isolation", e)]
print(*sorted(errors), f"{answers} answers of {endpoints - len(left)} of {endpoints} endpoints", sep="\n")
sys.exit(bool(errors or left))
