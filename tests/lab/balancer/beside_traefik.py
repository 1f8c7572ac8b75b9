"""beside_traefik.py SWARMBOX SEED: gives the service "web" random labels, and sends odd spellings
of paths to Traefik at port 8000 and to lb at port 80. Fails if lb serves what Traefik denies, or
denies a plain path that Traefik serves. The service runs balancer/backend.py."""

import base64
import collections
import hashlib
import http.client
import json
import os
import random
import socket
import subprocess
import sys
import time

SWARMBOX, SEED = sys.argv[1], int(sys.argv[2])
TRAEFIK, LB = 8000, 80
HOSTS = [f"h{i}-{SEED}.test" for i in range(5)]
PATHS = ["/admin", "/admin/", "/admin/x", "/pub", "/pub/", "/pub/a.css", "/.git", "/a@b", "/"]
SLASHES = ["//", "/./", "/%2e/", "/%2E/", "%2f", "/%2F", "/.%2f", "/x/../", "/;x/", "\\", "/%252e/"]
ENDS = ["/", "/.", "/%2e", "//", ";x", "%2f", "%20", "%00", "%0a", "%3f", "%", ".", "?a=/pub", "|"]
USERS = "ann:{SHA}" + base64.b64encode(hashlib.sha1(b"right").digest()).decode()
MIDDLEWARES = {
    "login": {"basicauth.users": USERS},
    "office": {"ipallowlist.sourcerange": "192.0.2.0/24"},
    "local": {"ipallowlist.sourcerange": "127.0.0.0/8"},
    "limit": {"ratelimit.average": "1", "ratelimit.period": "1h"},
    "away": {"redirectregex.regex": "^http://([^/]+)/admin.*", "redirectregex.replacement": "/"},
    "exact": {"redirectregex.regex": "^http://[^/]+/pub$", "redirectregex.replacement": "/"},
    "both": {"chain.middlewares": "away,login"},
}
OWN = {"port": "8000", "response-timeout": "10m", "access-log": "json", "body-limit": "1m"}
# The last host also has a route from swarmbox's labels. Its first router matches all requests
# except those in GUARDS, so each request that Traefik does not serve there is a denied one.
SHARED = HOSTS[-1]
OWN_ROUTE = {"path": "/admin", "allow": "127.0.0.0/9", "priority": "99999999", "method": "GET"}
GUARDS = ["!PathPrefix(`/admin`)", "ClientIP(`192.0.2.0/24`)", "Query(`a`,`/pub`)", "Method(`PUT`)"]
rng = random.Random(SEED)


def condition():
    path = rng.choice(PATHS)
    regex = rng.choice([r"\.css$", "^/[^/]+$", "^/admin/[^/]+$", "(?i)^/admin"])
    prefix = f"PathPrefix(`{path}`)"
    others = ["ClientIP(`192.0.2.0/24`)", "Method(`GET`)", "Query(`a`,`/pub`)", "PathPrefix(`/.`)"]
    matchers = [prefix, prefix, f"Path(`{path}`)", f"PathRegexp(`{regex}`)", rng.choice(others)]
    return rng.choice(["", "", "!"]) + rng.choice(matchers)


def random_labels():
    http = {
        "services.web.loadbalancer.server.port": "8000",
        "routers.ready.rule": f"Host(`ready-{SEED}.test`)",
        "routers.ready.middlewares": "ready",
        "middlewares.ready.headers.customresponseheaders.X-Seed": str(SEED),
    }
    for name, options in MIDDLEWARES.items():
        http |= {f"middlewares.{name}.{key}": value for key, value in options.items()}
    for i, host in enumerate(HOSTS):
        priorities = set()  # Traefik does not define the order of equal ones
        for k in range(rng.randint(1, 3)):
            a, b = condition(), condition()
            more = rng.choice(["", f" && {a}", f" && {a}", f" && {a} && {b}", f" && ({a} || {b})"])
            if host == SHARED and k == 0:
                more = rng.choice(["", f" && {rng.choice(GUARDS)}"])
            router, rule = f"routers.r{i}{k}", f"Host(`{host}`){more}"
            http[f"{router}.rule"] = rule
            if len(rule) in priorities or rng.random() < 0.2:
                http[f"{router}.priority"] = str(rng.choice([1, 1000]) + k)
            priorities.add(len(rule))
            if rng.random() < 0.6:
                http[f"{router}.middlewares"] = rng.choice(list(MIDDLEWARES))
    labels = {f"traefik.http.{key}": value for key, value in http.items()}
    for key in rng.sample(list(OWN), rng.randint(0, 2)):
        labels[f"swarmbox.http.{rng.choice(['', 'r00.'])}{key}"] = OWN[key]
    route = dict(rng.sample(list(OWN_ROUTE.items()), rng.randint(0, 2)), host=SHARED, port="8000")
    labels |= {f"swarmbox.http.own.{key}": value for key, value in route.items()}
    return labels | {"traefik.enable": "true"}


def spell(path):
    text = ""
    for c in path:
        if c == "/":
            text += rng.choice(SLASHES) if rng.random() < 0.4 else c
        else:
            others = [f"%{ord(c):02x}", f"%{ord(c):02X}", c.upper(), f"%25{ord(c):02x}"]
            text += rng.choice(others) if rng.random() < 0.1 else c
    text += rng.choice(ENDS) if rng.random() < 0.3 else ""
    return text if text.startswith("/") else "/" + text


def ask(port, host, target, password=""):
    login = base64.b64encode(f"ann:{password}".encode()).decode()
    head = f"GET {target} HTTP/1.1\r\nHost: {host}\r\nAuthorization: Basic {login}\r\n\r\n"
    with socket.create_connection(("127.0.0.1", port), timeout=60) as s:
        s.sendall(head.encode())
        response = http.client.HTTPResponse(s)
        response.begin()
        response.read()
        return response


def lasting_status(*request):
    """The first request uses up a rate limit."""
    status = ask(*request).status
    return ask(*request).status if status == 200 else status


def is_ready(port):
    try:
        response = ask(port, f"ready-{SEED}.test", "/")
    except OSError:
        return False
    return response.status == 200 and response.getheader("X-Seed") == str(SEED)


def deploy(labels):
    old = json.loads(subprocess.check_output([SWARMBOX, "service", "inspect", "web"]))
    flags = [f"--label-rm={key}" for key in old[0]["Spec"].get("Labels", {}) if key not in labels]
    flags += [f"--label-add={key}={value}" for key, value in labels.items()]
    command = [SWARMBOX, "service", "update", "-d", *flags, "web"]
    subprocess.run(command, check=True, capture_output=True)
    end = time.monotonic() + 30 + int(os.environ.get("PATIENCE_S", "60"))
    for port in TRAEFIK, LB:
        while not is_ready(port):
            if time.monotonic() > end:
                sys.exit(f"port {port} does not serve the labels {labels}")
            time.sleep(0.1)


def main():
    labels = random_labels()
    deploy(labels)
    counts, faults = collections.Counter(), []
    for host in [*HOSTS, "127.0.0.1"]:
        for target in PATHS + [spell(rng.choice(PATHS)) for _ in range(100)]:
            request = host, target, rng.choice(["right", "wrong", "wrong"])
            theirs, ours = lasting_status(TRAEFIK, *request), lasting_status(LB, *request)
            counts[theirs] += 1
            # lb answers 400 to a path that a server might read as a protected path.
            is_lost = target in PATHS and theirs == 200 and ours not in (200, 400)
            if (ours == 200 and theirs != 200) or (is_lost and host != SHARED):  # guards add up
                faults.append(f"{request}: Traefik {theirs}, lb {ours}")
    if faults:
        routers = [f"{k}={v}" for k, v in labels.items() if ".middlewares." not in k]
        sys.exit("\n".join(routers + faults[:10]))
    for status, count in sorted(counts.items()):
        print(status, count)


main()
