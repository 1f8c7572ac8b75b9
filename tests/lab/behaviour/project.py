"""The project that both sides run: a service for each restart policy, and a one-off service."""

import copy

# Answers with its service's name. It ends with 0 at SIGTERM, and with 3 at SIGUSR1.
SERVER = """trap 'exit 0' TERM; trap 'exit 3' USR1
echo $$0 >/www/index.html; httpd -f -h /www & wait"""
SIGNALS = {"0": "TERM", "3": "USR1", "137": "KILL"}  # by the exit status that they cause
CHECK = {"test": "test ! -e /sick", "interval": "1s", "timeout": "10m", "retries": 2}


def server(name, **keys):
    return {
        "image": "lab/box",
        "command": ["sh", "-c", SERVER, name],
        "stop_signal": "SIGTERM",
        "stop_grace_period": "10m",
        "deploy": {"update_config": {"monitor": "100ms"}},  # else each update takes 5 s more
        **keys,
    }


SERVICES = {
    "db": server(
        "db",
        restart="unless-stopped",
        healthcheck=CHECK,
        volumes=["named:/named", "/anonymous"],
        networks={"default": {"aliases": ["store"]}},
    ),
    "job": {"image": "lab/box", "command": ["true"]},
    "web": server(
        "web",
        restart="always",
        ports=["8081:80"],
        container_name="front",
        volumes=["./bound:/bound:ro"],
        depends_on={
            "db": {"condition": "service_healthy"},
            "job": {"condition": "service_completed_successfully"},
        },
    ),
    "worker": server("worker", restart="on-failure"),
    "plain": server("plain", healthcheck=CHECK, ports=["8082:80"]),
}
# Services that a step can add to the project.
OPTIONAL = {
    "built": server("built", image="$REGISTRY/built:$SIDE", build="context"),
    "gone": {"image": "$REGISTRY/gone"},
    "brief": {"image": "lab/box", "command": ["sh", "-c", "sleep 15; exit 4"]},
    "once": server("once", restart="no"),
    "extra": server("extra", restart="always", ports=["8083:80"]),
    "slow": server("slow", healthcheck={**CHECK, "interval": "24h"}, ports=["8084:80"]),
}
NAMES = ("db", "store", "web", "front", "worker", "plain", "p-plain-1", "extra", "slow")
PORTS = range(8081, 8085)
FILES = {
    "context/Dockerfile": "FROM lab/box\nLABEL built=yes\n",
    "variables": "B=file\n",
    "sent": "sent\n",
}
# Prints what the options of `run` and `exec` change.
PROBE = "id -u; pwd; echo $A $B; grep CapBnd /proc/self/status; cat /more/text; ls /named; exit 6"
FOLDERS = ("root", "named", "anonymous")  # /root is among a container's own files


def first_file():
    return {"name": "p", "services": copy.deepcopy(SERVICES), "volumes": {"named": {}}}
