#!/bin/bash
# Services that name their image by its id, across Docker's image stores; invalid names; and what the
# engine says about a task's container.
# shellcheck disable=SC2317,SC2329 # check calls the functions
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0
hosts_of containerd classic containerd || lab_end

id_of() { d "$1" image inspect -f '{{.Id}}' shop; }

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "manager $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
for i in 1 2; do
	check "host $i builds an image" build $i shop "of$i"
	check "a service names its id" sb $i service create -d --name "id$i" --mode global "$(id_of $i)"
	check "and runs on all hosts" eventually 30 is "of$i of$i of$i" versions "id$i" 1 2 3
done
check "all is well" eventually 30 has "All is well" sb 1 health

for image in 'a b' $'shop\n' 'shop?x' '../shop'; do
	check "the image ${image@Q} is refused" has 'is not a valid repository' sb 1 service create -d "$image"
done

check "a schedule with a tab" sb 1 service create -d --name nightly --schedule $'0\t0 * * *' lab/box
check "has a next run" has 'Next run' sb 1 service inspect --pretty nightly
for name in a b; do check "service $name has a local image" sb 1 service create -q --name $name shop; done
check "a push shows its progress by name" has '^a: ' sb 1 image push shop
check "these services end" sb 1 service rm a b
check "a port in the host's network" sb 1 service create -q --name warned --network host \
	--publish mode=host,target=81,published=81 --constraint node.hostname==h3 "$(id_of 1)"
check "gets the engine's warning into health" eventually 10 \
	has 'notice .*h3: its engine warns about the containers of service warned: Published ports' sb 1 health
check "the service ends" sb 1 service rm warned
check "and so does the notice" eventually 10 has "All is well" sb 1 health
lab_end
