#!/usr/bin/env python3
"""compose_keys.py SWARMBOX COMPOSE [KEY...]: each key gives Docker Compose's container.

Run it in an empty folder on a swarm's only host (test_compose_keys.sh). Each key gets its ordinary
values, the empty values of their types, and null. Both programs create a container on the same
engine. Then either the settings are equal, or both are refused, or swarmbox names a key of NAMED.
With COMPOSE_SCHEMA=FILE, also checks that the JSON schema of the specification has no further key.
"""

import collections
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import time
from pathlib import Path

BATCH = 60  # services in a project: its network has 253 addresses
OWN_LABELS = (
    "com.docker.",
    "swarmbox.folders",
    "swarmbox.hooks",
    "swarmbox.image",
    "swarmbox.origin",
    "swarmbox.restart",
    "swarmbox.share.",
    "swarmbox.sources",
    "swarmbox.volume.keep",
)
DISK = "/dev/loop0"
GPU = {"driver": "nvidia", "capabilities": ["gpu", "compute"], "options": {"a": "b"}}
CDI = "vendor.test/card=one"
HOOK = [{"command": "true"}]
# An engine may be unable to start a container with GPUs or privileges. With this policy, the
# container of the next task waits, and can be compared.
WAITING = {"restart_policy": {"condition": "any", "delay": "1h"}}


def reserve(**what):
    return {"resources": {"reservations": what}, **WAITING}


def bind(**options):
    return [
        {
            "type": "bind",
            "source": "/sys/kernel",
            "target": "/b",
            "read_only": True,
            "bind": options,
        }
    ]


VALUES = {
    "annotations": [{"a.b": "c=d", "e": ""}, ["a=b"]],
    "attach": [False],
    "blkio_config": [
        {"weight": 300},
        {"weight_device": [{"path": DISK, "weight": 400}]},
        {
            f"device_{way}_{unit}": [{"path": DISK, "rate": rate}]
            for way in ("read", "write")
            for unit, rate in (("bps", "12mb"), ("iops", 120))
        },
    ],
    "build": [{"context": "app"}, "app"],
    "cap_add": [["NET_ADMIN", "cap_sys_time"]],
    "cap_drop": [["ALL"]],
    "cgroup": ["host", "private"],
    "cgroup_parent": ["keys"],
    "command": [["echo", "a b"], "echo 'a b' c"],
    "configs": [["file"], [{"source": "file", "target": "/etc/c"}]],
    "container_name": ["named"],
    "cpu_count": [1],
    "cpu_percent": [50],
    "cpu_period": [50000],
    "cpu_quota": [25000, "-1"],
    "cpu_rt_period": [1000000],
    "cpu_rt_runtime": [400],
    "cpu_shares": [512, "73"],
    "cpus": [0.5, "1"],
    "cpuset": ["0"],
    "credential_spec": [{"file": "spec.json"}],
    "depends_on": [["base"], {"base": {"condition": "service_started"}}],
    "deploy": [
        {"resources": {"limits": {"cpus": "0.5", "memory": "64M", "pids": 40}}},
        reserve(memory="32M"),
        reserve(devices=[GPU]),
        reserve(devices=[{**GPU, "count": 1}]),
        reserve(devices=[{"capabilities": ["gpu"], "device_ids": ["0"]}]),
        reserve(devices=[{"driver": "cdi", "capabilities": ["gpu"], "device_ids": [CDI]}]),
        {"restart_policy": {"condition": "on-failure", "max_attempts": 2}},
    ],
    "develop": [{"watch": [{"path": "app", "action": "rebuild"}]}],
    "device_cgroup_rules": [["c 189:* rmw", "a 7:1 r"]],
    "devices": [
        ["/dev/null", "/dev/zero:/dev/z", "/dev/full:/dev/f:r"],
        [CDI],
        [{"source": "/dev/zero", "target": "/dev/z", "permissions": "rw"}],
    ],
    "dns": [["192.0.2.1", "", "192.0.2.2"], "192.0.2.1"],
    "dns_opt": [["use-vc"]],
    "dns_search": [["a.test", "b.test"], "a.test"],
    "domainname": ["example.test"],
    "entrypoint": [["echo", "a"], "echo b"],
    "env_file": [["vars"], "vars", [{"path": "absent", "required": False}]],
    "environment": [{"A": "b", "EMPTY": "", "UNSET": None, "N": 5}, ["A=b=c"]],
    "expose": [["3000", 8000, "53/udp"], ["5000-5002"]],
    "extends": [{"service": "base"}, "base"],
    "external_links": [["other:alias"]],
    "extra_hosts": [["a:192.0.2.1", "b=::1"], {"a": "192.0.2.1"}],
    "gpus": [
        "all",
        [{"driver": "nvidia", "count": 1}],
        [{"device_ids": ["0"], "capabilities": ["utility"]}],
    ],
    "group_add": [["5", 44]],
    "healthcheck": [
        {"test": "true", "interval": "1m", "timeout": "2s", "retries": 2, "start_period": "3s"},
        {"disable": True},
    ],
    "hostname": ["h"],
    "image": ["lab/box:latest"],
    "init": [True],
    "ipc": ["host", "shareable", "private", "none"],
    "isolation": ["default"],
    "label_file": [["vars"], "vars"],
    "labels": [{"a": "b", "c": None}, ["a=b", "c"]],
    "links": [["base:b"]],
    "logging": [
        {"driver": "json-file", "options": {"max-size": "1m"}},
        {"options": {"max-size": "1m"}},
        {"driver": "none"},
    ],
    "mac_address": ["02:11:22:33:44:55"],
    "mem_limit": ["64m", 67108864],
    "mem_reservation": ["32m"],
    "mem_swappiness": [10],
    "memswap_limit": ["128m", "64m", -1],
    "models": [["model"]],
    "network_mode": ["host", "none"],
    "networks": [["other"], {"other": {"aliases": ["x"]}}],
    "oom_kill_disable": [True],
    "oom_score_adj": [500],
    "pid": ["host"],
    "pids_limit": [50, -1],
    "platform": ["linux", "linux/" + os.uname().machine.replace("x86_64", "amd64")],
    "ports": [["8080:80", "127.0.0.1:5353:53/udp"], [{"target": 81, "published": "8081"}]],
    "post_start": [HOOK],
    "pre_stop": [HOOK],
    "privileged": [True, "true"],
    "profiles": [["on"]],
    "provider": [{"type": "absent"}],
    "pull_policy": ["never"],
    "pull_refresh_after": ["1h"],
    "read_only": [True],
    "restart": ["no", "always", "unless-stopped", "on-failure:3"],
    "runtime": ["other"],
    "scale": [1],
    "secrets": [["file"], [{"source": "file", "target": "s"}]],
    "security_opt": [
        ["no-new-privileges:true", "label=disable"],
        ["seccomp:unconfined", "apparmor=unconfined"],
        ["seccomp=profile.json"],
        ["systempaths=unconfined"],
        ["no-new-privileges"],
    ],
    "shm_size": ["128m", "1gb", 2000000],
    "stdin_open": [True],
    "stop_grace_period": ["1m2s"],
    "stop_signal": ["SIGINT"],
    "storage_opt": [{"size": "1G"}],
    "sysctls": [{"net.core.somaxconn": 1024}, ["net.ipv4.tcp_syncookies=0"]],
    "tmpfs": [["/a", "/b:size=1m,exec,uid=5,mode=1777"], "/a"],
    "tty": [True],
    "ulimits": [{"nproc": 500, "nofile": {"soft": 100, "hard": 200}}],
    "use_api_socket": [True],
    "user": ["5:6"],
    "userns_mode": ["host"],
    "uts": ["host"],
    "volumes": [
        ["data:/d", "/anonymous", "/sys/kernel:/k:ro"],
        ["./z:/z:z", "./y:/y:ro,Z", "data:/d:z"],
        bind(selinux="z", create_host_path=True),
        bind(propagation="rprivate"),
        bind(recursive="disabled"),
        bind(recursive="writable"),
        [{"type": "tmpfs", "target": "/t", "tmpfs": {"size": "1m", "mode": 0o700}}],
        [{"type": "volume", "source": "data", "target": "/d", "volume": {"nocopy": True}}],
    ],
    "volumes_from": [["base"], ["base:ro"]],
    "working_dir": ["/tmp"],
}
# For each Compose key, the other settings that the service needs in order to use it.
BESIDE = {
    "memswap_limit": {"mem_limit": "64m"},
    "build": {"image": None},
    **{key: {"deploy": WAITING} for key in ("devices", "gpus", "privileged")},
}
# swarmbox warns of these keys, or refuses them. Any other key must give the same container.
NAMED = {
    "credential_spec",
    "develop",
    "external_links",
    "models",
    "provider",
    "pull_refresh_after",
    "use_api_socket",
}
# The expected differences. Compose ignores the access mode of volumes_from, which the specification
# defines and swarmbox applies.
DROPPED = {"volumes_from": "FAIL VolumesFrom: [False] in Compose, [True] here"}
FILES = {
    "vars": "A=b\n",
    "app/Dockerfile": "FROM lab/box\n",
    "Dockerfile": "FROM lab/box\n",
    "profile.json": '{ "defaultAction": "SCMP_ACT_ALLOW" }\n',
}


def api(path, socket_path="/run/docker.sock"):
    connection = http.client.HTTPConnection("engine")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(socket_path)
    connection.request("GET", path)
    answer = json.load(connection.getresponse())
    connection.close()
    return answer


def swarm(path):
    return api(path, "/run/swarmbox/docker.sock")


def write_project(cases):
    services = {"base": {"image": "lab/box", "command": ["true"]}}
    for name, (key, value) in cases.items():
        service = {**services["base"], **BESIDE.get(key, {})}
        services[name] = {**{k: v for k, v in service.items() if v is not None}, key: value}
    Path("compose.yaml").write_text(
        json.dumps(
            {
                "name": "keys",
                "services": services,
                "volumes": {"data": None},
                "networks": {"other": None},
                "secrets": {"file": {"file": "vars"}},
                "configs": {"file": {"file": "vars"}},
            },
            indent=1,
        )
    )


def run(program, *words):
    """Returns whether the command succeeds, and its messages."""
    done = subprocess.run(
        [*program, "--profile", "on", *words],
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, "DOCKER_BUILDKIT": "0"},
    )
    return done.returncode == 0, done.stderr.strip()


def pruned(value):
    """To the engine, an empty value is the same as none."""
    if isinstance(value, dict):
        return {k: v for k, v in ((k, pruned(v)) for k, v in value.items()) if v}
    return [pruned(item) for item in value] if isinstance(value, list) else value


def mounts_of(container):
    """The same for Binds and Mounts. A secret or config lies elsewhere on a node."""
    options = {m["Target"]: m for m in container["HostConfig"].get("Mounts") or []}
    found = {}
    for m in container["Mounts"]:
        given = options.get(m["Destination"], {})
        source = m.get("Name") or m["Source"]
        if "/swarmbox/" in source and m["Destination"] == "/etc/resolv.conf":
            continue
        if "/swarmbox/tasks/" in source:  # a node's own option, which lifts the noexec of /run
            given.get("BindOptions", {}).pop("ReadOnlyNonRecursive", None)
        found[m["Destination"]] = {
            "type": m["Type"],
            "writable": m["RW"],
            "propagation": m["Propagation"],
            "source": ""
            if re.search(r"/vars$|/swarmbox/tasks/|[0-9a-f]{64}|anonymous", source)
            else source,
            "relabel": m["Type"] == "bind" and re.findall("[zZ]", m["Mode"]),
            "tmpfs": given.get("TmpfsOptions"),
            "nocopy": given.get("VolumeOptions", {}).get("NoCopy"),
            "bind": {k: v for k, v in given.get("BindOptions", {}).items() if "Recursive" in k},
        }
    return found


def settings_of(container, service):
    """service: the spec, for what the swarm does in place of the engine; None for Compose."""
    config, host = container["Config"], container["HostConfig"]
    found = {**config, **host, "Mounts": mounts_of(container)}
    for member in (
        "Image",
        "AttachStdin",
        "AttachStdout",
        "AttachStderr",
        "StdinOnce",
        "Binds",
        "Volumes",
        "Links",
        "PortBindings",
        "NetworkMode",
    ):
        found.pop(member, None)
    found["Labels"] = sorted(
        f"{k}={v}" for k, v in config["Labels"].items() if not k.startswith(OWN_LABELS)
    )
    found["Hostname"] = re.sub("^[0-9a-f]{12}$", "", config["Hostname"])  # the default
    # Each program has its own container of the other service.
    found["VolumesFrom"] = [name.endswith(":ro") for name in host["VolumesFrom"] or []]
    for network in container["NetworkSettings"]["Networks"].values():
        address = (network["IPAMConfig"] or {}).get("IPv4Address")
        # The swarm explicitly sets the MAC address that the engine would derive from the IP
        # address.
        if address and config.get("MacAddress") == "02:42:" + socket.inet_aton(address).hex(":"):
            del found["MacAddress"]
        # The swarm also sets the line of /etc/hosts that the engine writes without an ingress
        # network.
        own = f"{config['Hostname']}:{address}"
        found["ExtraHosts"] = [line for line in found["ExtraHosts"] or [] if line != own]
    found["Isolation"] = host["Isolation"].replace("default", "")
    found["Networks"] = sorted(set(container["NetworkSettings"]["Networks"]) - {"0-ingress"})
    found["PidsLimit"] = max(host["PidsLimit"] or 0, 0)
    for member in ("CapAdd", "CapDrop"):
        found[member] = [name.upper().removeprefix("CAP_") for name in host[member] or []]
    for request in host["DeviceRequests"] or []:
        request["Capabilities"] = [sorted(set(names)) for names in request["Capabilities"] or []]
    for member in ("CapAdd", "CapDrop", "Env", "ExtraHosts", "Ulimits"):
        found[member] = sorted(found[member] or [], key=str)
    exposed = set(config.get("ExposedPorts") or [])
    if service:
        ports = [
            (f"{p['TargetPort']}/{p['Protocol']}", p.get("HostIP", ""), str(p["PublishedPort"]))
            for p in service["EndpointSpec"].get("Ports", [])
        ]
        policy = service["TaskTemplate"]["RestartPolicy"]
        found["RestartPolicy"] = [policy["Condition"], policy.get("MaxAttempts", 0)]
        found["Dns"] = (host["Dns"] or [])[1:]  # the first is the node's own server
    else:
        ports = [
            (port, b["HostIp"], b["HostPort"])
            for port, all_ in (host["PortBindings"] or {}).items()
            for b in all_
        ]
        policy = host["RestartPolicy"]
        found["RestartPolicy"] = [
            {"no": "none", "": "none", "on-failure": "on-failure"}.get(policy["Name"], "any"),
            policy["MaximumRetryCount"],
        ]
    found["Ports"] = sorted(ports)
    found["ExposedPorts"] = sorted(exposed | {port[0] for port in ports})
    return pruned(found)


def containers_by(label):
    """Omits a container that is removed meanwhile."""
    inspected = [api(f"/containers/{c['Id']}/json") for c in api("/containers/json?all=1")]
    return {
        c["Config"]["Labels"][label]: c
        for c in inspected
        if label in c.get("Config", {}).get("Labels", {})
    }


def compose_results(compose, ours):
    """Returns each service's settings, or the error. Starts those that have failed here."""
    label = "com.docker.compose.service"
    failed = [name for name in ours if isinstance(ours[name], str)]
    has_created, said = run(compose, "create", *(name for name in ours if name not in failed))
    assert has_created, said
    found = containers_by(label)
    results = {name: settings_of(found[name], None) if name in found else {} for name in ours}
    for name in failed:
        has_started, said = run(compose, "up", "-d", name)
        results[name] = {} if has_started else said.splitlines()[-1]
    assert run(compose, "down", "-v")[0]
    return results


def swarmbox_results(swarmbox, names):
    results = {}
    _, said = run(swarmbox, "up", "-d", "--builder", "manager", "--wait-timeout", "1")
    deadline = time.monotonic() + 300
    services = {s["Spec"]["Labels"]["com.docker.compose.service"]: s for s in swarm("/services")}
    assert services, said
    while len(results) < len(names):
        tasks = swarm("/tasks")
        found = containers_by("com.docker.swarm.task.id")
        for name in set(names) - set(results):
            spec = services[name]["Spec"]
            restarts = spec["TaskTemplate"]["RestartPolicy"]["Condition"] != "none"
            if spec["Mode"]["Replicated"]["Replicas"] == 0:
                results[name] = {}
            for task in (t for t in tasks if t["ServiceID"] == services[name]["ID"]):
                state = task["Status"]["State"]
                waits = state == task["DesiredState"] == "ready"
                has_run = state == "running" or "SwarmboxRun" in task["Status"]
                if task["ID"] in found and (waits or has_run):
                    results[name] = settings_of(found[task["ID"]], spec)
                elif state in ("failed", "rejected") and not restarts:
                    results[name] = task["Status"]["Err"]
        assert time.monotonic() < deadline, f"no task of {set(names) - set(results)} has started"
        time.sleep(0.5)
    assert run(swarmbox, "down", "-v")[0]
    return results


def all_cases(keys):
    cases = {}
    for key in keys:
        empty = {repr(type(value)()): type(value)() for value in VALUES[key]}
        for i, value in enumerate([*VALUES[key], *{**empty, "''": ""}.values(), None]):
            cases[f"{key.replace('_', '-')}-{i}"] = (key, value)
    return cases


def judge_containers(theirs, ours):
    if isinstance(theirs, dict) and isinstance(ours, dict):
        differences = [
            f"{k}: {theirs.get(k)} in Compose, {ours.get(k)} here"
            for k in sorted({*theirs, *ours})
            if theirs.get(k) != ours.get(k)
        ]
        return "FAIL " + "; ".join(differences) if differences else "the same container"
    if isinstance(theirs, str) and isinstance(ours, str) and ours[-40:] in theirs:
        return f"the engine refuses both: {ours}"
    return "FAIL Compose: {}; here: {}".format(
        *("a container" if isinstance(x, dict) else x for x in (theirs, ours))
    )


def main():
    swarmbox, compose = [sys.argv[1], "compose"], [sys.argv[2]]
    if "COMPOSE_SCHEMA" in os.environ:
        schema = json.loads(Path(os.environ["COMPOSE_SCHEMA"]).read_text())
        assert set(schema["definitions"]["service"]["properties"]) == set(VALUES)
    for name, text in FILES.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text(text)
    cases, verdicts = all_cases(sys.argv[3:] or VALUES), {}
    for name, (key, value) in cases.items():
        write_project({name: (key, value)})
        is_ours, said = run(swarmbox, "config")
        is_theirs, _ = run(compose, "config")
        if key in said and key in NAMED:
            verdicts[name] = "named"
        elif not is_theirs or not (is_ours or run(compose, "create", name)[0]):
            verdicts[name] = "only Compose refuses the file" if is_ours else "both refuse the file"
            if is_theirs:
                run(compose, "down", "-v")
        elif said:
            verdicts[name] = f"FAIL {said}"
    rest = [name for name in cases if name not in verdicts]
    for first in range(0, len(rest), BATCH):
        names = rest[first : first + BATCH]
        write_project({name: cases[name] for name in names})
        ours = swarmbox_results(swarmbox, names)
        theirs = compose_results(compose, ours)
        verdicts.update({name: judge_containers(theirs[name], ours[name]) for name in names})
    for name, (key, value) in cases.items():
        if verdicts[name] == DROPPED.get(key):
            verdicts[name] = "Compose drops a part"
        print(f"{key}: {json.dumps(value)}: {verdicts[name]}")
    counts = collections.Counter(re.split(":|(?<=^FAIL) ", v)[0] for v in verdicts.values())
    print(f"{len(cases)} values of {len({key for key, _ in cases.values()})} keys: {dict(counts)}")
    return 1 if counts["FAIL"] else 0


if __name__ == "__main__":
    sys.exit(main())
