"""The data plane beside other ways between two hosts (overlay.py LAB SWARMBOX ROUNDS [tunnel | ipv6]).

Throughput of TCP between containers: a plain network beside routes between the engines' own bridges,
and an encrypted network beside the plain network. With `tunnel`: the encrypted network, beside the plain one
and the same routes through wireguard-go (WIREGUARD_GO names another build), by turns; also the round trip of
one byte, the whole machine's CPU time, and the tunnel's memory. With `ipv6`: the plain and the
encrypted network while the hosts talk by IPv6, and by turns by IPv4.

CPU time of the whole machine for a request to nginx in a task on host 2: the routing mesh beside haproxy
and nginx as TCP proxies. The request enters at the task's node, or at host 1. The
kernel's work belongs to no process, so a way's cost is what it adds to a request that is routed straight
to the task. From host 1, the mesh uses the overlay, and the proxies host 2's published port."""
import json
import os
import re
import subprocess
import sys
import time

from table import middle, row

LAB, SWARMBOX, ROUNDS = sys.argv[1], sys.argv[2], int(sys.argv[3])
SECONDS = 2
CREATE = "service", "create", "--quiet", "--no-resolve-image", "--name"
NGINX = "pid /run/nginx.pid; error_log /dev/null; master_process off; events {} %s"
SERVER = NGINX % "http { access_log off; keepalive_requests 1000000; server { listen 81; return 200 ok; } }"
STREAM = "load_module /usr/lib/nginx/modules/ngx_stream_module.so; " + \
    NGINX % "stream { server { listen 8082; proxy_pass %s; } }"
HAPROXY = "global\n nbthread 1\n maxconn 400\nlisten web\n bind :8081\n server web %s\n"

RECEIVE = """
import socket, time
s = socket.create_server(("", 5000))
print("ready", flush=True)
c = s.accept()[0]
buffer, got, begin = bytearray(1 << 20), 0, time.monotonic()
while n := c.recv_into(buffer):
    got += n
print(got * 8 / 1e6 / (time.monotonic() - begin))
"""
SEND = """
import socket, sys, time
c, data, end = socket.create_connection((sys.argv[1], 5000), 5), bytes(1 << 18), time.monotonic() + %d
while time.monotonic() < end:
    c.sendall(data)
""" % SECONDS
ECHO = """
import socket
s = socket.create_server(("", 5001))
print("ready", flush=True)
c = s.accept()[0]
while byte := c.recv(1):
    c.send(byte)
"""
ASK = """
import socket, statistics, sys, time
c, times = socket.create_connection((sys.argv[1], 5001)), []
for _ in range(1000):
    begin = time.monotonic()
    c.send(b"x")
    c.recv(1)
    times.append(time.monotonic() - begin)
print(statistics.median(times) * 1e6)
"""


def lab(*command):
    return subprocess.check_output([LAB, *command], text=True).strip()


def swarmbox(host, *command):
    return lab("x", str(host), SWARMBOX, *command)


def container(host):
    """The host's task: (pid, {network: address})."""
    for _ in range(200):
        ids = lab("d", str(host), "ps", "-q").split()
        if ids:
            seen = json.loads(lab("d", str(host), "inspect", ids[0]))[0]
            networks = seen["NetworkSettings"]["Networks"]
            return str(seen["State"]["Pid"]), {n: networks[n]["IPAddress"] for n in networks}
        time.sleep(0.1)
    raise RuntimeError("no task on host %d" % host)


def in_container(host, pid, program, *arguments):
    return subprocess.Popen([LAB, "x", str(host), "nsenter", "-t", pid, "-n", "python3", "-c", program,
                             *arguments], stdout=subprocess.PIPE, text=True)


def throughput(network, sender, receiver):
    server = in_container(2, receiver[0], RECEIVE)
    server.stdout.readline()
    if in_container(1, sender[0], SEND, receiver[1][network]).wait():
        sys.exit("no connection in the network %s: %s" % (network, swarmbox(1, "network", "doctor")))
    return float(server.communicate()[0])


def round_trip_us(network, sender, receiver):
    server = in_container(2, receiver[0], ECHO)
    server.stdout.readline()
    median = float(in_container(1, sender[0], ASK, receiver[1][network]).communicate()[0])
    server.communicate()
    return median


def add_routed_network():
    for host in (1, 2):
        lab("d", str(host), "network", "create", "--subnet", "172.30.%d.0/24" % host,
            "-o", "com.docker.network.bridge.enable_ip_masquerade=false", "routed")
        lab("d", str(host), "network", "connect", "routed", lab("d", str(host), "ps", "-q"))
        lab("x", str(host), "iptables", "-I", "DOCKER-USER", "-d", "172.30.0.0/16", "-j", "ACCEPT")
        lab("x", str(host), "ip", "route", "add", "172.30.0.0/16", "via", lab("ip", str(3 - host)))
        lab("x", str(host), "nsenter", "-t", container(host)[0], "-n",
            "ip", "route", "add", "172.30.0.0/16", "via", "172.30.%d.1" % host)


def add_wireguard_go():
    """Leads the routes of add_routed_network through wireguard-go, which so carries no VXLAN."""
    keys = {host: subprocess.check_output(["wg", "genkey"], text=True) for host in (1, 2)}
    for host in (1, 2):
        other = 3 - host
        public = subprocess.check_output(["wg", "pubkey"], input=keys[other], text=True).strip()
        lab("x", str(host), "sh", "-ec", """
            "$0" wg0 >/dev/null 2>&1
            echo "$1" | wg set wg0 listen-port 51820 private-key /dev/stdin \\
                peer "$2" endpoint "$3:51820" allowed-ips 172.30.0.0/16
            ip link set wg0 mtu 1420 up
            ip route replace 172.30.0.0/16 dev wg0""",
            os.environ.get("WIREGUARD_GO", "wireguard-go"), keys[host], public, lab("ip", str(other)))
        lab("x", str(host), "nsenter", "-t", container(host)[0], "-n", "ip", "route", "replace", "172.30.0.0/16",
            "via", "172.30.%d.1" % host, "mtu", "1420")


def process_seconds(pattern):
    """CPU time of the processes with such a command line, on both hosts."""
    stats = [lab("x", str(host), "sh", "-c", 'cat /proc/$(pgrep -f "$0")/stat', pattern) for host in (1, 2)]
    return sum(int(ticks) for stat in stats for ticks in stat.split()[13:15]) / os.sysconf("SC_CLK_TCK")


def private_mib(pattern):
    """Memory of host 1's process, without the program's file."""
    status = lab("x", "1", "sh", "-c", 'cat /proc/$(pgrep -f "$0")/status', pattern)
    return int(re.search(r"RssAnon:\s*(\d+)", status)[1]) / 1024


def measure_way(network, pattern, ends):
    """pattern: of the command line of its tunnels, or None."""
    own, machine = process_seconds(pattern) if pattern else 0, busy_seconds()
    speed = throughput(network, *ends)
    machine = busy_seconds() - machine
    own = process_seconds(pattern) - own if pattern else 0
    gigabytes = speed * SECONDS / 8000
    return {"speed": speed, "own": own / gigabytes, "machine": machine / gigabytes,
            "trip": round_trip_us(network, *ends)}


def measure_tunnel(ends):
    if "wireguard" in lab("x", "1", "ip", "-d", "link", "show", "swarmbox0"):
        print("this kernel has WireGuard, so these are its figures; blacklist the module for ours")
    add_wireguard_go()
    ways = {"plain": None, "secret": "^swarmbox tunnel", "routed": "^[^ ]*wireguard[^ ]* wg0"}
    rounds = [{way: measure_way(way, pattern, ends) for way, pattern in ways.items()} for _ in range(ROUNDS)]

    def compare(what, figure, way, goal, form="%.0f"):
        ours, peer = (middle([r[w][figure] for r in rounds]) for w in ("secret", way))
        row(what, ours, peer, goal, form, "plain network" if way == "plain" else "wireguard-go")

    for way, goal in ("plain", ""), ("routed", "goal 6.0 or more"):
        compare("encrypted network (Mbit/s)", "speed", way, goal)
        compare("a byte's round trip (us)", "trip", way, "")
        compare("whole machine, CPU s for 1 GB", "machine", way, "", "%.2f")
    compare("both tunnels, CPU s for 1 GB", "own", "routed", "", "%.2f")
    row("a tunnel's memory (MiB)", private_mib(ways["secret"]), private_mib(ways["routed"]), "", "%.1f", "wireguard-go")


def serve(host, command, config):
    lab("x", str(host), "sh", "-c", 'echo "$0" >/run/bench.conf; %s /run/bench.conf >/dev/null' % command, config)


def busy_seconds():
    with open("/proc/uptime") as file:
        up, idle = map(float, file.read().split())
    return up * os.cpu_count() - idle


def request_us(address, port, options):
    url = "http://%s:%d/" % (address, port)
    before = busy_seconds()
    out = lab("x", "0", "wrk", "-t", "1", "-c", "32", "-d", str(SECONDS), *options, url)
    if "Socket errors" in out or "Non-2xx" in out:
        raise RuntimeError(out)
    return (busy_seconds() - before) * 1e6 / int(re.search(r"(\d+) requests in", out)[1])


def measure_mesh():
    swarmbox(1, *CREATE, "site", "-p", "8080:81", "--constraint", "node.hostname==h2", "lab/box")
    serve(2, "nsenter -t %s -n nginx -c" % container(2)[0], SERVER)
    task = container(2)[1]["0-ingress"]
    lab("x", "0", "ip", "route", "add", task, "via", lab("ip", "2"))
    lab("x", "2", "iptables", "-I", "DOCKER-USER", "-d", task, "-m", "conntrack", "!", "--ctstate", "DNAT",
        "-j", "ACCEPT")
    for host, where, target in ((2, "task's node", task + ":81"), (1, "other node", lab("ip", "2") + ":8080")):
        serve(host, "haproxy -q -D -f", HAPROXY % target)
        serve(host, "nginx -c", STREAM % target)
        at = lab("ip", str(host))
        ways = {"straight": (task, 81), "mesh": (at, 8080), "haproxy": (at, 8081), "nginx": (at, 8082)}
        for kind, options, goal in (("connection", ["-H", "Connection: close"], "1/4"), ("keep-alive", [], "1/8")):
            rounds = [{way: request_us(*to, options) for way, to in ways.items()} for _ in range(ROUNDS)]
            added = {way: middle([r[way] - r["straight"] for r in rounds]) for way in ways}
            for peer in ("haproxy", "nginx"):
                row("%s, %s (CPU us)" % (where, kind), added["mesh"], added[peer],
                    "goal %s of haproxy" % goal, "%.1f", peer)


def use_family(word):
    """Lets both nodes send their networks' packets to the addresses that `lab WORD` prints."""
    for host in "12":
        swarmbox(1, "node", "update", "--label-add", "swarmbox.address=" + lab(word, host), "h" + host)
    time.sleep(3)


def measure_families():
    found = {(word, network): [] for word in ("ip", "ip6") for network in ("plain", "secret")}
    for _ in range(ROUNDS):
        for word in "ip", "ip6":
            use_family(word)
            swarmbox(1, "service", "rm", "web")
            while lab("d", "1", "ps", "-q") or lab("d", "2", "ps", "-q") or " sv-" in lab("x", "2", "ip", "link"):
                time.sleep(0.2)     # new networks get the MTU of their family
            create_web()
            time.sleep(2)
            for network in "plain", "secret":
                found[word, network].append(throughput(network, container(1), container(2)))
    for network, name in ("plain", "plain"), ("secret", "encrypted"):
        row("%s network, IPv6 (Mbit/s)" % name, middle(found["ip6", network]), middle(found["ip", network]),
            "goal 0.9", name="over IPv4")


def create_web():
    swarmbox(1, *CREATE, "web", "--mode", "global", "--network", "plain",
             "--network", "secret", "lab/box")


def main():
    at = "%s:2377" % lab("ip", "1")
    swarmbox(1, "init", "--routable", "--encryption=false", "--advertise-addr", at)
    swarmbox(2, "join", "--token", swarmbox(1, "swarm", "join-token", "-q", "worker"), at)
    swarmbox(1, "network", "create", "-d", "overlay", "plain")
    swarmbox(1, "network", "create", "-d", "overlay", "--opt", "encrypted", "secret")
    create_web()
    if sys.argv[4:] == ["ipv6"]:
        measure_families()
        return
    add_routed_network()
    ends = container(1), container(2)
    time.sleep(2)
    if sys.argv[4:] == ["tunnel"]:
        measure_tunnel(ends)
        return
    found = {"routed": [], "plain": [], "secret": []}
    for _ in range(ROUNDS):
        for network, values in found.items():
            values.append(throughput(network, *ends))
    row("plain network (Mbit/s)", middle(found["plain"]), middle(found["routed"]), "goal 0.9", name="routed bridges")
    row("encrypted network (Mbit/s)", middle(found["secret"]), middle(found["plain"]), "",
        name="plain network")
    measure_mesh()


main()
