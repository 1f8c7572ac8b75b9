"""walk_routes.py SOCKET | walk_routes.py ADDRESS:PORT CA_FILE TOKEN_FILE

Sends every method to every route, at the read-only socket or with a deploy token of the stack
"shop". Exactly the routes in the manual may pass. swarmbox's routes come from its sources.
"""
import http.client
import re
import socket
import ssl
import sys
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
OTHERS = {
    "": "auth build commit session grpc login logout volumes plugins system/df build/prune "
        "distribution/{}/json v1/backup v1/kv/{} v1/kv/ci/{} libpod/containers/json",
    "/containers": "prune {}",
    "/containers/{}": "json top logs changes export stats resize start stop restart kill update "
                      "rename pause unpause attach attach/ws wait archive exec checkpoints",
    "/exec/{}": "start resize json",
    "/images": "json create search prune get load {} {}/json {}/history {}/push {}/tag {}/get",
    "/volumes": "create prune {}",
    "/plugins": "privileges pull create {} {}/json {}/enable {}/disable {}/upgrade {}/push {}/set",
}


def all_paths():
    paths = {f"{folder}/{name}" for folder, names in OTHERS.items() for name in names.split()}
    for source in "manager/router/api.c", "daemon/api/local_api.c":
        found = re.findall(r'\{ "[A-Z]+", "(/[^"]*)"', (TREE / "applets" / source).read_text())
        assert found, source
        paths.update(found)
    return {re.sub(r"\{\}|\.\.\.", name, path) for path in paths for name in ("shop", "other")}


def status_of(connection, method, path, headers):
    connection.request(method, path, headers=headers)
    answer = connection.getresponse()
    if answer.length is not None:
        answer.read()
    return answer.status


def at_socket(method, path):
    connection = http.client.HTTPConnection("d")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect(sys.argv[1])
        return status_of(connection, method, path, {})


def with_token(method, path):
    return status_of(port, method, path, {"Authorization": f"Bearer {token}"})


if len(sys.argv) == 2:
    ask = at_socket
    page = (TREE / "docs/reference/api.md").read_text()
    table = page.split("| About | Routes |")[1].split("\n\n")[0]
    listed = [f"GET (/v1.41)?{p.replace('ID', '[^/]+')}" for p in re.findall("`(.*?)`", table)]
    listed.append("HEAD (/v1.41)?/_ping")
else:
    ask = with_token
    port = http.client.HTTPSConnection(sys.argv[1],
                                       context=ssl.create_default_context(cafile=sys.argv[2]))
    token = Path(sys.argv[3]).read_text().strip()
    listed = re.findall(r"^\| `(\w+ /.*?)`", (TREE / "docs/reference/web.md").read_text(), re.M)

unused, refused = set(listed), 0
for target in sorted(version + path for path in all_paths() for version in ("", "/v1.41")):
    for verb in "GET", "HEAD", "POST", "PUT", "DELETE":
        rows = {row for row in listed if re.fullmatch(row, f"{verb} {target}")}
        status = ask(verb, target)
        assert status in ((200, 400, 404) if rows else (403, 405)), (verb, target, status)
        unused -= rows
        refused += not rows
assert listed and not unused, unused
print(f"      {len(listed)} routes pass, {refused} requests are refused")
