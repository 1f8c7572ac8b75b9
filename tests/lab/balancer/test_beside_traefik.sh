#!/bin/bash
# Traefik and lb read the same random labels from one swarm: lb never serves what Traefik denies.
# TRAEFIK_SEEDS="FIRST LAST" chooses other seeds.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
traefik=$("$LAB_TREE/tools/pinned" traefik 2>&1) || { unavailable "Traefik" "$traefik"; lab_end; }
lab_begin 1

compare() { x 1 env PATIENCE_S="$PATIENCE_S" python3 "$here/beside_traefik.py" "$SWARMBOX" "$1" >>"$LAB_TMP/statuses"; }
mounts=()
for path in /usr /lib /lib64; do mounts+=("--mount=type=bind,ro,src=$path,dst=$path"); done

check "init" sb 1 init --traefik-labels follow --advertise-addr "$(address 1)"
check "a network" sb 1 network create -d overlay front
check "a service" sb 1 service create -q --no-resolve-image --name web --network front -p 8080:8000 "${mounts[@]}" \
	--mount "type=bind,ro,src=$here/backend.py,dst=/backend.py" lab/box /usr/bin/python3 -S /backend.py 8000
x 1 "$traefik" --entrypoints.web.address=127.0.0.1:8000 --global.checknewversion=false \
	--providers.providersthrottleduration=100ms \
	--providers.swarm.{endpoint=unix:///run/swarmbox/docker.sock,network=front,refreshseconds=1} \
	>"$LAB_TMP/traefik.log" 2>&1 &
disown
read -r first last <<<"${TRAEFIK_SEEDS:-1 40}"
for seed in $(seq "$first" "$last"); do
	check "seed $seed" compare "$seed" || tail -n 3 "$LAB_TMP/traefik.log"
done
for status in 200 302 401 403 404 429; do
	check "Traefik has answered $status" grep -q "^$status " "$LAB_TMP/statuses"
done
lab_end
