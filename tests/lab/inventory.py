"""inventory.py SOCKET LEVEL: prints what a manager stores, from its own state, for upgrade/.

Each value of each object is one line, "KIND ID PATH VALUE", and the lines are sorted by bytes. What
changes while a swarm only runs, or with a node's version, is left out. LEVEL is that of the
release that has filled the swarm, or 0 for 0.1.
"""
import json
import re
import sys

sys.path.insert(0, f"{sys.path[0]}/docker")
import unix  # noqa: E402 (needs that path)

SOURCES = {
    "keys": "/v1/kv/shop/?recurse", "networks": "/networks?scope=swarm", "nodes": "/nodes",
    "services": "/services", "swarm": "/swarm", "tasks": "/tasks",
}
if int(sys.argv[2]) >= 1:
    SOURCES |= {"configs": "/configs", "logins": "/swarm/logins", "secrets": "/secrets"}
if int(sys.argv[2]) >= 3:
    SOURCES |= {"revisions": "/swarm/stacks/notes/history", "volumes": "/swarm/volumes"}
if int(sys.argv[2]) >= 4:
    SOURCES |= {"audit": "/swarm/audit", "projects": "/swarm/projects",
                "record": "/swarm/projects/blog", "releases": "/swarm/stacks/blog/history"}
if int(sys.argv[2]) >= 5:
    SOURCES |= {"wiki": "/swarm/projects/wiki"}
if int(sys.argv[2]) >= 6:
    SOURCES |= {"album": "/swarm/stacks/album/history"}
if int(sys.argv[2]) >= 7:
    SOURCES |= {"radio": "/swarm/projects/radio"}
NAMES = ("ID", "Id", "Key", "Name", "Revision", "Number")
CHANGING = re.compile(
    r"(nodes|swarm|tasks|volumes) \S+ \.(Version|UpdatedAt)"
    r"|nodes \S+ \.(ManagerStatus|Status|Description\.Swarmbox)"
    r"|swarm \S+ \.(Spec\.EncryptionConfig|SwarmboxLevel)"   # the test changes and checks both
    r'|services \S+ \.Endpoint\.Spec\.Mode "vip"'         # as in Docker, that default may be absent
    r"|volumes \S+ \.(Copy\.CopiedAt|Measuring|.*Bytes|.*Empty)"
    r"|tasks \S+ \.(VolumeCopy\.CopiedAt|Status\.Timestamp)")


def flatten(value, path):
    if isinstance(value, dict | list):
        for name, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from flatten(member, f"{path}.{name}")
    else:
        yield f"{path} {json.dumps(value)}"


unix.API = sys.argv[1]
lines = []
for kind, target in SOURCES.items():
    status, answer = unix.ask("GET", target + ("&stale" if "?" in target else "?stale"))
    if status != 200:
        sys.exit(f"{target}: {status} {answer}")
    for item in answer if isinstance(answer, list) else [answer]:
        if kind == "tasks" and not item.get("NodeID"):  # from level 2 on, it holds no address
            item.pop("NetworksAttachments", None)
        if len(attached := item.get("NetworksAttachments") or []) > 1:
            # From 0.6 on, the socket hides the ingress attachment. The published port shows that it
            # remains.
            attached[:] = [a for a in attached if a["Network"]["Spec"]["Name"] != "ingress"]
        if kind == "tasks" and item["Status"]["State"] == "shutdown":
            # Compose removes a replaced container, and its node may later report none.
            item["Status"].get("ContainerStatus", {}).pop("ContainerID", None)
            item["Status"].pop("PortStatus", None)  # a restarted node reports no ports for it
        if not item.get("Link"):    # a link to log in expires
            name = next(item[key] for key in NAMES if key in item)
            lines += flatten(item, f"{kind} {name} ")
print(*sorted(line for line in lines if not CHANGING.match(line)), sep="\n")
