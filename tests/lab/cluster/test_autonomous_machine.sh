#!/bin/bash
# An autonomous worker on a whole Debian 13 machine with 256 MB, behind NAT, installed from the .deb.
# It loses its uplink, then its power, and boots in 1970. Its manager is a host of the lab.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$(dirname "$0")/../machines.sh"
machines_begin "an autonomous machine" 1
IMAGE=$IMAGES/edge
SECRET=secret-$RANDOM-$RANDOM
export VMS_MB=256 VMS_ARGS=systemd.hostname=edge

edge() { on 1 "$@"; }
evidence() {
	sb 1 node ps --no-trunc edge
	edge journalctl -q -b -n 40 -u swarmbox -u docker
}

# The machine's network becomes a site: its router has an uplink to the lab's wire, and lets nothing in.
make_router() {
	local wire
	wire=$("$LAB" ip 1)
	ip -n "$VMS_NAME" link add uplink type veth peer name site netns "$LAB_NAME" &&
		ip -n "$LAB_NAME" link set site master br0 up &&
		vms x 0 "ip address add ${wire%.*}.200/24 dev uplink && ip link set uplink up &&
			sysctl -qw net.ipv4.ip_forward=1 && iptables -t nat -A POSTROUTING -o uplink -j MASQUERADE"
}
cut_uplink() { ip -n "$LAB_NAME" link set site nomaster; }
mend_uplink() { ip -n "$LAB_NAME" link set site master br0; }
# Adds swap to the machine. Without swap, the kernel evicts Docker's code whenever a container
# starts, and QEMU must translate that code again.
add_swap() {
	edge sh -ec 'umask 077; fallocate -l 128M /swap; mkswap /swap; echo /swap none swap sw >>/etc/fstab
		echo vm.swappiness=190 >/etc/sysctl.d/swap.conf; sysctl -p /etc/sysctl.d/swap.conf; swapon /swap'
}
install_package() {
	edge tee /tmp/swarmbox.deb <"$LAB_TMP/release/swarmbox-linux-amd64.deb" >/dev/null &&
		edge dpkg -i /tmp/swarmbox.deb && d 1 save lab/box | engine images/load -X POST -T -
}
# At each start, the till adds a row to its data. Its page has its version, its secret and the rows.
deploy() {
	sb 1 stack deploy --detach=false -c - shop <<END
services:
  till:
    image: lab/box
    command:
      - sh
      - -c
      - >-
        echo row >>/data/rows; sync;
        echo $1 \$\$(cat /run/secrets/key /data/rows) >/index.html; exec httpd -f -h /
    stop_signal: SIGKILL
    ports: ["8080:80"]
    secrets: [key]
    volumes: ["data:/data"]
    deploy:
      placement: {constraints: [node.hostname==edge]}
      labels: {swarmbox.http.host: till.test, swarmbox.http.port: "80"}
secrets: {key: {external: true}}
volumes: {data: {}}
END
}
make_secret() { echo "$SECRET" | sb 1 secret create key -; }
port() { vms x 0 "curl -sS -m 20 http://$(vms ip 1):8080"; }
route() { vms x 0 "curl -sS -m 20 -H Host:till.test http://$(vms ip 1)"; }
engine() { edge curl -sSf --unix-socket /run/docker.sock "${@:2}" "http://engine/$1"; }

check "the package" "$LAB_TREE/tools/release/pack" "$LAB_TMP/release" 1.0.0 "amd64=$SWARMBOX" || lab_end
check "a disk with Docker" vms image "$IMAGE" docker.io docker-cli || lab_end
check "the machine starts" vms up "$IMAGE" || lab_end
needed "its router" make_router
needed "its swap file" add_swap
needed "it installs the package" install_package
needed "init" sb 1 init --advertise-addr "$(address 1)"
needed "it joins" edge swarmbox join --token "$(token 1 worker)" "$(address 1)"
needed "from its router's address" soon has '\.200$' sb 1 node inspect -f '{{.Status.Addr}}' edge
needed "it becomes autonomous" sb 1 node update --autonomous edge
needed "a secret" make_secret
needed "a stack" deploy v1
needed "the till answers" soon is "v1 $SECRET row" port

needed "the uplink is cut" cut_uplink
needed "then the power" vms crash 1
needed "a deploy does not wait for the machine" deploy v2
check "health says that it is behind" has 'node edge is behind.*shop_till' sb 1 health
VMS_ARGS+=" systemd.clock_usec=86400000000"
needed "it boots" vms boot 1
check "in 1970" is 1970 edge date +%Y
needed "the till answers again, with its secret and data" soon is "v1 $SECRET row row" port
check "also by its route" soon is "v1 $SECRET row row" route

needed "the uplink returns" mend_uplink
needed "the machine takes the missed update" soon is "v2 $SECRET row row row" port

needed "the uplink is cut again" cut_uplink
needed "the store gets damaged" edge sh -c 'systemctl stop swarmbox &&
	dd if=/dev/zero of=/var/lib/swarmbox/assignments bs=16 seek=10 count=1 conv=notrunc && sync'
needed "the power fails" vms crash 1
needed "the machine boots" vms boot 1
needed "its health names the store" soon has 'waits for a manager.*assignments.*damaged' edge swarmbox health
check "it has started nothing" is "[]" engine containers/json
needed "the uplink returns again" mend_uplink
needed "the manager starts the tasks" soon is "v2 $SECRET row row row row" port
lab_end
