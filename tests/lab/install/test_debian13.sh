#!/bin/bash
# A swarm of two whole Debian 13 machines (tools/vms), installed from the package: h1, the manager, runs
# Docker, and h2, a worker, runs Podman. They have their own kernel, systemd, cgroup v2 and AppArmor, are
# rebooted, and lose their power. Their processors are emulated, so no check says how soon something happens.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$(dirname "$0")/../machines.sh"
machines_begin "whole Debian 13 machines" 0
ENGINES=('' docker podman)

# box WORD...: swarmbox on the manager.
box() { on 1 swarmbox "$@"; }
# in_web I WORD...: runs a command in machine I's task of the service web.
in_web() { on "$1" sh -c "${ENGINES[$1]} exec \$(${ENGINES[$1]} ps -q --filter name=shop_web) \"\$@\"" - "${@:2}"; }

evidence() {
	local i
	box stack ps --no-trunc shop
	for i in 1 2; do on $i journalctl -q -n 60 -u swarmbox; done
}

# ---- what an operator asks ----

nodes() { box node ls --format '{{.Hostname}} {{.Status}}' | sort | xargs; }
replicas() { box service ls --format '{{.Name}} {{.Replicas}}' | sort | xargs; }
# Each page shows its task's machine, and the client address that the task sees. Both functions
# print the distinct answers.
from_outside() { vms x 0 "for n in 1 2 3 4 5 6 7 8; do curl -sS -m 20 $*; done" | sort -u | xargs; }
from_task() {
	in_web "$1" sh -c "for n in 1 2 3 4 5 6 7 8; do timeout 20 wget -qO- 'http://$2'; done" | cut -d ' ' -f 1 |
		sort -u | xargs
}
addresses() { in_web "$1" nslookup -type=a "$2" | grep -cE '^Address: [0-9.]+$'; }
on_the_wire() { if grep -qa "$1" "$(vms dir 1)/packets.pcap"; then echo readable; else echo unreadable; fi; }
unit() { on "$1" systemctl show -p ActiveState -p NRestarts swarmbox | sort | xargs; }
users() { on "$1" ps -eo uid=,args= | awk '$2 == "swarmbox" && $3 ~ /^(dns|lb|tunnel)$/ { print $3, $1 }' | sort | xargs; }
history() { box service exec shop_db cat /data/hosts | uniq | xargs; }
kv() { on 1 curl -sSf --unix-socket /run/swarmbox/docker.sock "${@:2}" "http://swarm/v1/kv/$1"; }

# serves WHEN: checks everything that the stack's clients and tasks rely on.
serves() {
	local i client
	client=$(vms ip 1)
	client=${client%.*}.1
	needed "$1: both nodes are ready" soon is "h1 Ready h2 Ready" nodes
	needed "$1: all tasks run" soon is "shop_db 1/1 shop_web 2/2" replicas
	for i in 1 2; do
		check "$1: h$i's published port leads to both tasks, which see the client" \
			soon is "h1 $client h2 $client" from_outside "http://$(vms ip $i):8080/cgi-bin/who"
		check "$1: h$i's balancer, too" \
			soon has '^h1 .* h2 ' from_outside -H Host:shop.test "http://$(vms ip $i)/cgi-bin/who"
		check "$1: h$i's task reaches both by name, in the encrypted network" \
			soon is "h1 h2" from_task $i "web/cgi-bin/who?private-words"
		check "$1: and has the secret" is "$SECRET" in_web $i cat /run/secrets/key
		check "$1: h$i's unit is active, and was never restarted" is "ActiveState=active NRestarts=0" unit $i
		check "$1: h$i's helpers have their own users" is "dns 65534 lb 65520 tunnel 65521" users $i
	done
}

# ---- installation ----

SECRET=secret-$RANDOM-$RANDOM
make_box
mkdir -p "$LAB_TMP/box/www/cgi-bin"
install /dev/stdin "$LAB_TMP/box/www/cgi-bin/who" <<'END'
#!/bin/sh
from=${REMOTE_ADDR#[[]::ffff:}
printf 'Content-Type: text/plain\n\n%s %s\n' "$(hostname)" "${from%]}"
END
tar -C "$LAB_TMP/box" -cf "$LAB_TMP/box.tar" .
cat >"$LAB_TMP/shop.yml" <<'END'
services:
  web:
    image: lab/box
    command: httpd -f -p 80 -h /www
    hostname: "{{.Node.Hostname}}"
    stop_signal: SIGKILL
    ports: ["8080:80"]
    networks: [private]
    secrets: [key]
    volumes: ["own:/data"]
    deploy:
      mode: global
      resources: {limits: {memory: 32M}}
      labels: {swarmbox.http.host: shop.test, swarmbox.http.port: "80"}
  db:
    image: lab/box
    command: sh -c 'hostname >>/data/hosts; sync; while date >/data/now; do sleep 1; done'
    hostname: "{{.Node.Hostname}}"
    stop_signal: SIGKILL
    networks: [private]
    volumes: [{type: volume, source: data, target: /data, volume: {slot: true}}]
    deploy:
      labels: {swarmbox.copy: 10s}
      placement: {constraints: [node.hostname==h1]}
networks: {private: {driver_opts: {encrypted: "true"}}}
secrets: {key: {external: true}}
volumes: {own: {}, data: {}}
END

install_package() {
	put "$1" "$LAB_TMP/release/swarmbox-linux-amd64.deb" /tmp/swarmbox.deb &&
		on "$1" apt install -y /tmp/swarmbox.deb
}
# Joins h2 with the command that the manager prints for new workers.
join_as_told() { vms x 2 "$(box swarm join-token worker | grep -o 'swarmbox .*join .*--token.*')"; }
deploy() {
	on 1 docker import - lab/box <"$LAB_TMP/box.tar" && printf %s "$SECRET" | box secret create key - &&
		put 1 "$LAB_TMP/shop.yml" shop.yml && box stack deploy -c shop.yml shop
}

check "the package" "$LAB_TREE/tools/release/pack" "$LAB_TMP/release" 1.0.0 "amd64=$SWARMBOX" || lab_end
check "a disk with Docker" vms image "$IMAGES/docker" docker.io docker-cli || lab_end
check "a disk with Podman" vms image "$IMAGES/podman" podman aardvark-dns nftables || lab_end
check "the machines start" vms up "$IMAGES/docker" "$IMAGES/podman" || lab_end
for i in 1 2; do
	check "h$i is Debian 13 with cgroup v2" has '^13\.[0-9]+ cgroup2fs$' \
		on $i sh -c '{ cat /etc/debian_version; stat -fc %T /sys/fs/cgroup; } | xargs'
done
needed "h2 offers Podman's socket" on 2 systemctl enable --now podman.socket
# Block the module, so that the kernel encrypts on h1, and swarmbox's own implementation on h2.
needed "h2's kernel gets no WireGuard" on 2 sh -c 'echo install wireguard /bin/false >/etc/modprobe.d/lab.conf'
needed "h1 installs the package" install_package 1
needed "init, without flags" box init
needed "h2 installs the package" install_package 2
needed "join, as the manager prints it" join_as_told
needed "a stack, whose image only h1 has" deploy

# ---- a healthy swarm ----

serves "installed"
check "h1 encrypts in the kernel" has wireguard on 1 ip -d link show swarmbox0
check "h2 in swarmbox" has 'tun type' on 2 ip -d link show swarmbox0
check "on the wire, requests to the published port are readable" is readable on_the_wire 'GET /cgi-bin/who'
check "those in the encrypted network are not" is unreadable on_the_wire private-words
check "nor is the secret" is unreadable on_the_wire "$SECRET"
for i in 1 2; do
	check "h$i resolves tasks.web to both tasks" is 2 addresses $i tasks.web
	check "h$i limits the task's memory" is $((32 << 20)) in_web $i cat /sys/fs/cgroup/memory.max
	check "h$i's task writes to its volume" in_web $i sh -c "echo first-$i >/data/file"
done

move() { box service update --detach --constraint-rm "node.hostname==$1" --constraint-add "node.hostname==$2" shop_db; }
check "a task with a copied volume has to leave h1" move h1 h2
check "its data moves from Docker to Podman" soon is "h1 h2" history
check "the task may run anywhere" box service update --detach --constraint-rm node.hostname==h2 shop_db
check "its volume is copied to h1 while it writes" soon has '^on h1, ' \
	box service ps -f desired-state=running --format '{{.VolumeCopy}}' shop_db
check "it has to leave h2" box service update --detach --constraint-add node.hostname==h1 shop_db
check "its data moves back" soon is "h1 h2 h1" history

# ---- a reboot ----

needed "both machines reboot" vms reboot 2 1
serves "rebooted"
for i in 1 2; do check "rebooted: h$i's volume has its data" is first-$i in_web $i cat /data/file; done

# ---- a power cut ----

# Writes data and cuts the power right after the last write is acknowledged, so that nothing else
# can sync h1's disk.
write_and_cut() {
	local i
	for i in 1 2; do in_web "$i" sh -c "echo second-$i >/data/file && sync" || return; done
	vms x 1 "echo late | swarmbox secret create late - &&
		curl -sSf --unix-socket /run/swarmbox/docker.sock -X PUT -d kept 'http://swarm/v1/kv/late/[1-20]'" &&
		vms crash 1 2
}
keys_kept() { kv 'late/[1-20]?raw' -w '\n' | grep -cx kept; }

needed "both machines lose their power right after some writes" write_and_cut
needed "and start again" vms boot 1 2
serves "after the power cut"
check "all keys are there" is 20 keys_kept
check "and the last secret" is late box secret inspect -f '{{.Spec.Name}}' late
for i in 1 2; do check "h$i's volume has what its task synced" is second-$i in_web $i cat /data/file; done
check "the copied volume, too" soon is "h1 h2 h1" history
finish
