"""Compares swarmbox with Docker's swarm mode, field by field.

    compare.py record MANAGER-SOCKET WORKER-SOCKET MANAGER-ADDRESS >FILE    runs the file `commands`
    compare.py DOCKER-FILE SWARMBOX-FILE    fails for a difference that the file `differences` lacks
    compare.py flags    fails for a flag of `service create` or `update` that no container is made with

The CLI is the `docker` in $PATH.
"""
import difflib
import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import threading

HERE = pathlib.Path(__file__).parent
SHELL = r'''
M=$0 W=$1 MANAGER=$2 NEWER=$3 WORKER=h2
d() { timeout 90 docker -H unix://$M "$@"; }
w() { timeout 90 docker -H unix://$W "$@"; }
curl() { command curl -s -m 30 -w '%{http_code}' -H 'Content-Type: application/json' --unix-socket $M http://d"$@"; }
soon() { for i in {1..200}; do "${@:2}" 2>&1 | grep -q "$1" && return; sleep 0.3; done; false; }
spec() {
    id=$(d service create -d --no-resolve-image --name x --constraint node.id==none "$@") &&
    sleep 0.3 && d service inspect $id && d service rm $id
}
change() { sleep 0.3; d service update -d --no-resolve-image "$@" u >/dev/null && d service inspect -f '{{json .Spec}}' u; }
newest() { d ps -q --no-trunc -f label=com.docker.swarm.service.name=$1; }
is_new() { id=$(newest $1) && [ ${#id} = 64 ] && [ $id != "$2" ] && echo $id; }
container() {
    soon . is_new $1 "$2" || d service ps --no-trunc $1
    id=$(newest $1) &&
    d inspect -f '{"Config":{{json .Config}},"HostConfig":{{json .HostConfig}}}' $id &&
    d inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}in {{$name}} {{end}}' $id &&
    d exec -u 0 $id sh -c 'stat -c "%n %u %g %a" /run/secrets/* /c? 2>/dev/null; true'
}
create() { d service create -d --no-resolve-image --stop-grace-period 0s "$@" >/dev/null; }
shown() { d service inspect -f '{{json .Spec}}' $1; }
# Docker leaves a job's container running.
is_gone() { newest $1 | xargs -r docker -H unix://$M rm -f; [ -z "$(newest $1)" ] && echo gone; }
removed() { d service rm $1 && soon gone is_gone $1; }
made() {
    create --name m "$@" && container m && shown m
    removed m
}
# The end of an update raises the service's version, so it would put the next update out of sequence.
update_state() { d service inspect -f '{{if .JobStatus}}job{{else}}{{.UpdateStatus.State}}{{end}}' r; }
updated() { soon '^job$\|completed$' update_state && container r "$1" && shown r; }
remade() { old=$(newest r); d service update -d --no-resolve-image "$@" r >/dev/null && updated "$old"; }
'''
VARYING = [
    (r"(?s)-----BEGIN.*?END CERTIFICATE-----", "CERTIFICATE"), (r"SWM(TKN|KEY)-\S+", "TOKEN"),
    (r"\d{4}-\d\d-\d\d[T ][\d:.]+(Z|\+00:00| \+0000 (?i:utc))", "TIME"),
    (r"\b([0-9a-f]{64}|[0-9a-z]{25}|(?=\w*\d)[0-9a-z]{12})\b", "ID"),
    (r"(?m)(^|\d\.|@|ID: )[a-z]{12}\b", r"\1ID"),
    (r"(?i)(less than a|about a|\d+) (second|minute)s?( ago)?", "AGO"),
    (r"((Index|PID|time|timeNano|Issuer ?Subject|Issuer ?Public ?Key):\s).*", r"\1N"), (r"[ \t]+", " "),
]


def lines_of(name):
    return [line for line in (HERE / name).read_text().splitlines() if line and line[0] != "#"]


def fields(value, path=""):
    """Leaves out empty values: clients in Go do not tell them from missing ones."""
    if isinstance(value, (dict, list)):
        for key, member in sorted(value.items()) if isinstance(value, dict) else enumerate(value):
            yield from fields(member, f"{path}.{key}")
    elif value:
        yield f"{path}: {value}\n"


def comparable(text):
    parts = []
    for part in re.split(r"(?m)^(?=[{\[])", text):
        try:
            value, end = json.JSONDecoder().raw_decode(part) if part.startswith(("{", "[")) else (None, 0)
        except ValueError:
            value, end = None, 0
        parts += [*fields(value), part[end:]]
    text = "".join(parts)
    for pattern, name in VARYING:
        text = re.sub(pattern, name, text)
    return [line.strip() for line in text.splitlines() if line.strip()]


def relay(source, target):
    try:
        while data := source.recv(1 << 16):
            target.sendall(re.sub(rb"\r\nApi-Version: 1\.4\d\r\n", b"\r\nApi-Version: 1.52\r\n", data))
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def serve_as_newer(listener):
    """The CLI refuses the flags that are newer than the engine, unless the socket names their version."""
    while True:
        client, server = listener.accept()[0], socket.socket(socket.AF_UNIX)
        server.connect(sys.argv[2])
        for ends in (client, server), (server, client):
            threading.Thread(target=relay, args=ends, daemon=True).start()


def record():
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"{folder}/newer")
        listener.listen()
        threading.Thread(target=serve_as_newer, args=[listener], daemon=True).start()
        json.dump([run(command, f"{folder}/newer") for command in lines_of("commands")], sys.stdout)


def run(command, newer):
    done = subprocess.run(["bash", "-c", SHELL + command.split(" ==> ")[0], *sys.argv[2:], newer], text=True,
                          input="", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return f"{done.stdout}\nexit {done.returncode}"


def compare(theirs, ours):
    known, counts = lines_of("differences"), [0, 0, 0]
    for command, a, b in zip(lines_of("commands"), theirs, ours, strict=True):
        changed = [line for line in difflib.ndiff(comparable(a), comparable(b)) if line[0] in "+-"]
        new = [line for line in changed if not any(re.search(k, f"{command} => {line}") for k in known)]
        if " ==> " in command:
            lacks = [text for text in command.split(" ==> ")[1:] if text not in comparable(b)]
            new = [f"lacks {text}" for text in lacks] + (comparable(b) if lacks else [])
        if re.search(r"\b(made|remade|updated|container) ", command) and '"HostConfig"' not in b:
            new = ["no container was made:", b]
        counts[bool(changed or new) + bool(new)] += 1
        if new:
            print(command, *new, sep="\n    ")
    print("%d commands give the same output, %d a known difference, %d a new one" % tuple(counts))
    return counts[2] > 0


def unused_flags(verb, helpers):
    """Without a daemon, the CLI's help has the flags of all versions of the API."""
    usage = subprocess.run(["docker", "-H", "unix:///nowhere", "service", verb, "--help"], text=True,
                           stdout=subprocess.PIPE, check=True).stdout
    flags = re.findall(r"(?m)^(?:  (-\w), | {6})(--[a-z-]+)", usage)
    lines = [line for line in lines_of("commands") + SHELL.splitlines() if re.search(helpers, line)]
    used = set(re.findall(r"(?<= )--?[a-z-]+", " ".join(lines)))
    assert len(flags) > 50, usage
    print(f"service {verb} has {len(flags)} flags")
    return [f"service {verb} {flag}" for short, flag in flags if flag not in used and short not in used]


if sys.argv[1] == "flags":
    unused = unused_flags("create", r"\b(made |create\(\)|create --name)") + unused_flags("update", r"\bremade\b")
    sys.exit("\n".join(["no container is made with:", *unused]) if unused else 0)
elif sys.argv[1] == "record":
    record()
else:
    sys.exit(compare(*(json.load(open(name)) for name in sys.argv[1:])))
