#!/bin/bash
# Docker stores a new network in several steps. After a crash between them, its bridge driver has a
# network that the API does not list. The manual's remedies must bring a project back with its data.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1
store=/var/lib/docker/network/files/local-kv.db

in_web() { sb 1 compose exec -T web sh -c "$1"; }
serves() { is kept x 1 curl -sSf -m 2 http://127.0.0.1:8080/data/file; }
# tear ID: imitates a crash during the creation of a network. At its next start, Docker deletes the
# network's own record, and keeps the bridge driver's. This changes only a value and keeps its
# length, because an edited key would damage the store's tree.
tear() { x 1 python3 -c '
import pathlib, re, sys
store = pathlib.Path(sys.argv[1])
record = rb"(%s.,.inDelete.:)false(.*?networkType.:).bridge." % sys.argv[2].encode()
torn, count = re.subn(record, rb"\1true \2" + b"\"null\"  ", store.read_bytes())
store.write_bytes(torn)
sys.exit(not count)' "$store" "$1"; }

mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'Y'
services:
  web: {image: lab/box, restart: always, stop_signal: SIGKILL, ports: ["8080:80"], volumes: ["data:/www/data"]}
volumes: {data: {}}
Y
# With --open-ingress, a project's container needs the ingress network to start.
check "a swarm" sb 1 init --advertise-addr "$(address 1)" --open-ingress
check "a project" sb 1 compose up --wait
check "  writes" in_web 'echo kept >/www/data/file'
check "  and serves" eventually 10 serves
own=$(d 1 network inspect -f '{{.Id}} {{(index .IPAM.Config 0).Subnet}}' shop_default)

check "the engine stops" "$LAB" stop 1
check "  half of the project's network is lost" tear "${own% *}"
check "  and it starts" "$LAB" start 1
check "the node tells that subnet" eventually 10 has "${own#* }" x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://d/nodes
check "the project gets a new network" eval 'sb 1 compose down && sb 1 compose up --wait'
check "  and serves its data" eventually 10 serves
ingress=$(d 1 network inspect -f '{{.Id}}' 0-ingress)

check "the engine stops" "$LAB" stop 1
check "  half of a network is lost" tear "$ingress"
check "  and it starts" "$LAB" start 1
check "health has the words that the manual lists" eventually 60 has 'networks have same bridge name' sb 1 health
check_known engine-torn-network "the project serves" eventually 5 serves

check "the engine stops" "$LAB" stop 1
check "  its store of networks is set aside" x 1 mv "$store" "$store.old"
check "  and it starts" "$LAB" start 1
check "the project serves its data" eventually 60 serves
check "  and all is well" eventually 120 sb 1 health
cd / || exit 1
lab_end
