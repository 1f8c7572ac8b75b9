#!/bin/bash
# Stacks that share a host under the release 47c62312 keep it, and routers that have stepped aside
# stay there until a deploy. The worker keeps that release for a while.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 2
# shellcheck source=tests/lab/owners.sh
. "$here/../owners.sh"
NEW=$SWARMBOX
OLD=${BUILD:-$LAB_TREE/build}/47c62312/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$here/../previous" 47c62312 || lab_end

# upgrade I ROLE
upgrade() { x "$1" kill -9 "$(daemon "$1")" && eventually 10 x "$1" "$NEW" "$2" --foreground=false; }
containers() { d 1 ps -q && d 2 ps -q; }

SWARMBOX=$OLD
check "the release makes a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
for stack in prod staging; do check "  and the stack $stack" deploy $stack; done
check "  which share a host" eventually 40 is "prod staging" takers 1 router.test || lab_end
check "  UDP's port 80" create_other -p 80:80/udp
check "  ends the routers" eventually 10 has '^HTTP/1.1 404' ask 1 router.test
before=$(containers)

SWARMBOX=$NEW
check "the manager's upgrade" upgrade 1 manager
check "  raises the level" eventually 30 has '"SwarmboxLevel": ?([3-9])' x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm
check "  health has a notice" has '^notice .*staging_web also claims requests for shop.test, which stack prod' health
check "  and names the cause for the routers" has "routers to service other" health
for stack in staging prod; do check "  a deploy of $stack" has 'staging_web also claims' deploy $stack; done
check "defaults" sb 1 swarm update --route-defaults access-log=json
check "  need a newer worker" has 'h2 is too old' health
for i in 1 2; do
	check "host $i serves both stacks" eventually 20 is "prod staging" takers $i shop.test
	check "  and no router" has '^HTTP/1.1 404' ask $i router.test
done
check "the worker's upgrade" upgrade 2 worker
check "  ends" eventually 30 not has 'too old' health
check "  and serves no router" has '^HTTP/1.1 404' ask 2 router.test
check "a deploy of that service" has "lb now serves Traefik's routers" label other a=b
check "  brings them" eventually 20 is "prod staging" takers 2 router.test
check "the containers have stayed" is "$before" containers

check "a third stack is named" has 'third_web also claims' deploy third
check "  and gets requests" eventually 40 is "prod staging third" takers 2 shop.test
check "exclusive hosts" sb 1 swarm update --exclusive-hosts
check "  end that" eventually 20 is "prod staging" takers 2 shop.test
lab_end
