#!/bin/bash
# Two whole Debian 13 machines (tools/vms) with OpenRC and without systemd, from the installation to the
# removal. h1 gets a copied binary, and begins with the last release; h2 gets the package. Their kernel has
# ipvlan, so they also share such networks with a client outside.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$(dirname "$0")/../machines.sh"
machines_begin "whole machines with OpenRC" 0
export MACHINE_STORAGE_PATH=$LAB_TMP/store
LOG=/run/swarmbox/swarmbox.log
FIXED=10.90.0.201 FIXED6=fd00:90::201 ROUTED=10.91.0.5

evidence() {
	local i
	box service ps --no-trunc web lan_fixed routed
	for i in 1 2; do on $i tail -n 40 $LOG /var/log/docker.log; done
}

command_of_h1=swarmbox
box() { on 1 $command_of_h1 "$@"; }
nodes() { box node ls --format '{{.Hostname}} {{.Status}}' | sort | xargs; }
replicas() { box service ls --format '{{.Name}} {{.Replicas}}' | sort | xargs; }
# fetch ADDRESS [OPTION...]: the client outside gets a page, which names its task's machine.
fetch() { vms x 0 "curl -gsS -m 10 ${*:2} http://$1/cgi-bin/who"; }
pid_of() { on "$1" pgrep -f "^[^ ]*swarmbox ($2)( |\$)" | xargs; }
survivors() { pid_of "$1" 'dns|lb|standby' && on "$1" docker ps -q; }
is_replaced() { not is "$2" pid_of "$1" manager && on "$1" swarmbox standby wait; }
service() { on "$1" rc-service swarmbox "$2"; }
version_of() { on "$1" swarmbox info | sed -n 's/^Version: //p'; }
mac_of() { on "$1" cat "/sys/class/net/$PARENT/address"; }
cached() { vms x 0 "ip neighbour show $1" | grep -oP 'lladdr \K\S+'; }

serves() {
	local i
	needed "$1: both nodes are ready" soon is "h1 Ready h2 Ready" nodes
	needed "$1: all tasks run" soon is "$2" replicas
	for i in 1 2; do
		check "$1: h$i's published port answers" soon has '^h[12]$' fetch "$(vms ip $i):8080"
		check "$1: and its balancer" soon has '^h[12]$' fetch "$(vms ip $i)" -H Host:web.test
	done
}

# ---- installation ----

make_box
install -D /dev/stdin "$LAB_TMP/box/www/cgi-bin/who" <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\n\n%s\n' "$(hostname)"
END
tar -C "$LAB_TMP/box" -cf "$LAB_TMP/box.tar" .

# dockerd gives its containerd 15 s, which an emulated boot can exceed, and Debian's script does not try again.
engine_runs() { on "$1" sh -c 'pidof dockerd || rc-service docker restart; docker version'; }
put_program() { put "$1" "$2" "$3" && on "$1" chmod +x "$3"; }
provision() {
	vms x 0 "$SWARMBOX machine create -d generic --generic-ip-address $(vms ip 2) \
		--generic-ssh-key $IMAGES/openrc/key --engine-label made=machine --swarm own h2"
}
join_as_told() { vms x 2 "$(box swarm join-token worker | grep -o 'swarmbox .*join .*--token.*')"; }
deploy() {
	on 1 docker import - lab/box <"$LAB_TMP/box.tar" &&
		box service create -d --name web --mode global -p 8080:80 --hostname '{{.Node.Hostname}}' \
			--stop-signal SIGKILL -l swarmbox.http.host=web.test -l swarmbox.http.port=80 \
			lab/box httpd -f -p 80 -h /www
}

check "the last release" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
check "a disk with OpenRC and Docker" vms image "$IMAGES/openrc" openrc docker.io docker-cli || lab_end
check "the machines start" vms up "$IMAGES/openrc" "$IMAGES/openrc" || lab_end
check "they have no systemd" not on 1 test -e /usr/bin/systemctl
for i in 1 2; do needed "h$i's engine runs" soon engine_runs $i; done

needed "h1 gets the binary" put_program 1 "$SWARMBOX" /root/swarmbox
needed "daemon install" on 1 /root/swarmbox daemon install
check "the service stops" service 1 stop
needed "h1 gets the last release" put_program 1 "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox" /root/old
check "  as its installed binary" on 1 mv /root/old /usr/local/bin/swarmbox
needed "the service starts" on 1 sh -c 'rc-service swarmbox start && swarmbox standby wait'
needed "init, without flags" box init
needed "a service" deploy
check "the package" "$LAB_TREE/tools/release/pack" "$LAB_TMP/release" 1.0.0 "amd64=$SWARMBOX" || lab_end
check "  reaches h2" put 2 "$LAB_TMP/release/swarmbox-linux-amd64.deb" /root/swarmbox.deb
needed "  is installed" on 2 dpkg -i /root/swarmbox.deb
needed "  and has started the service" service 2 status
needed "join, as the manager prints it" join_as_told
serves installed "web 2/2"

# ---- the service ----

before=$(on 1 docker ps -q)
check "upgrade" box upgrade /root/swarmbox
check "  h1 runs the new version" soon is "$(version_of 2)" version_of 1
check "  with its container" is "$before" on 1 docker ps -q
command_of_h1=/root/swarmbox
for i in 1 2; do check "h$i names its log" has $LOG on $i swarmbox info; done
check "the kernel spares the daemon when memory runs out" is -500 on 2 cat "/proc/$(pid_of 2 manager)/oom_score_adj"

check "h2's OpenRC kills what a service leaves" on 2 sh -c 'echo rc_cgroup_cleanup=YES >>/etc/rc.conf'
starts_logged() { on 2 grep -c 'node .* is ready' $LOG; }
before=$(survivors 2) daemon=$(pid_of 2 manager) starts=$(starts_logged)
check "its daemon is killed" on 2 kill -KILL "$daemon"
check "  and started again" soon is_replaced 2 "$daemon"
check "  beside the same helpers and container" is "$before" survivors 2
check "  and the log has the lines of both" soon is $((starts + 1)) starts_logged
daemon=$(pid_of 2 manager)
check "a restart" service 2 restart
check "  gives a new daemon" soon is_replaced 2 "$daemon"
check "  beside the same helpers and container" is "$before" survivors 2
check "a reload" service 2 reload
check "a stop" service 2 stop
check "  leaves the container" is "${before##*$'\n'}" on 2 docker ps -q
check "  and dns" has '^[0-9]+$' pid_of 2 dns
check "a start" service 2 start
serves restarted "web 2/2"

# ---- ipvlan ----

PARENT=$(on 1 ip -o -4 address show to "$(vms ip 1)" | cut -d ' ' -f 2)
cat >"$LAB_TMP/lan.yml" <<END
name: lan
services:
  fixed:
    image: lab/box
    command: httpd -f -p 80 -h /www
    hostname: "{{.Node.Hostname}}"
    stop_signal: SIGKILL
    restart: always
    networks: {l2: {ipv4_address: $FIXED, ipv6_address: "$FIXED6"}}
    deploy: {placement: {constraints: [node.hostname==h1]}}
networks:
  l2:
    driver: ipvlan
    driver_opts: {parent: $PARENT}
    enable_ipv6: true
    ipam: {config: [{subnet: 10.90.0.0/24, gateway: 10.90.0.1, ip_range: 10.90.0.208/28}, {subnet: "fd00:90::/64"}]}
END
move() { box service update -d --constraint-rm "node.hostname==$2" --constraint-add "node.hostname==$3" "$1"; }
# Without an announcement, the client would keep the old MAC address for some hours, as routers do.
prepare_client() {
	vms x 0 "ip address add fd00:90::1/64 dev br0 nodad &&
		sysctl -qw net.ipv4.neigh.br0.base_reachable_time_ms=14400000 net.ipv6.neigh.br0.base_reachable_time_ms=14400000 \
			net.ipv4.neigh.br0.delay_first_probe_time=14400 net.ipv6.neigh.br0.delay_first_probe_time=14400"
}
# reached_on I: the client outside reaches both fixed addresses on machine I.
reached_on() {
	local address
	for address in $FIXED "[$FIXED6]"; do
		check "  $address answers from h$1" soon is "h$1" fetch "$address"
		check "    at its host's MAC address" is "$(mac_of "$1")" cached "${address//[][]/}"
	done
}

check "the client keeps its neighbours for long" prepare_client
check "a project with fixed addresses" put 1 "$LAB_TMP/lan.yml" compose.yml
needed "  comes up" box compose up -d
reached_on 1
check "the other host reaches it" is h1 on 2 curl -sS -m 20 http://$FIXED/cgi-bin/who
check "it has to move" move lan_fixed h1 h2
reached_on 2

# ---- a reboot ----

# order_on_console LINE: prints the starts and stops of swarmbox and Docker that h2's console shows
# from that line on.
order_on_console() {
	tail -n +"$1" "$(vms dir 2)/console" | grep -aoE '(Start|Stopp)ing (swarmbox|Docker)' | xargs
}

lines=$(wc -l <"$(vms dir 2)/console")
vms reboot 2 &
rebooting=$!
check "h2 hands its tasks over when it shuts down" soon has 'h2 is down.*its host shuts down' box health
needed "h1 reboots" vms reboot 1
needed "and so has h2" wait $rebooting
check "swarmbox ends before the engine, and starts after it" \
	is "Stopping swarmbox Stopping Docker Starting Docker Starting swarmbox" order_on_console "$lines"
for i in 1 2; do needed "h$i's engine runs" soon engine_runs $i; done
serves rebooted "lan_fixed 1/1 web 2/2"
check "h1 still runs the new version" is "$(version_of 2)" version_of 1
reached_on 2

# ---- ipvlan's mode l3, in which a route has to follow the task ----

route_to() { vms x 0 "ip route replace $ROUTED via $(vms ip "$1")"; }
create_routed() {
	box network create -d ipvlan --scope swarm -o "parent=$PARENT" -o ipvlan_mode=l3 --subnet 10.91.0.0/24 l3 &&
		box service create -d --name routed --network "name=l3,ip=$ROUTED" --constraint node.hostname==h1 \
			--hostname '{{.Node.Hostname}}' --stop-signal SIGKILL lab/box httpd -f -p 80 -h /www
}

check "the project goes down, which frees the parent" box compose down
check "a service in a routed network" create_routed
check "  with a route to h1" route_to 1
check "  answers" soon is h1 fetch $ROUTED
check "it has to move" move routed h1 h2
check "  with its route" route_to 2
check "  and answers again" soon is h2 fetch $ROUTED

# ---- the removal ----

leftovers() {
	on "$1" sh -c 'docker ps -aq; pgrep -a swarmbox; find /etc/init.d /etc/runlevels -name swarmbox'
}

check "h2 leaves" on 2 swarmbox leave --force
check "  and removes the package" on 2 dpkg -r swarmbox
check "h1 leaves" box leave --force
check "  and uninstalls the service" box daemon uninstall
check "  and removes the binary" on 1 sh -c 'rm /usr/local/bin/swarmbox*'
for i in 1 2; do check "nothing stays on h$i" soon is "" leftovers "$i"; done

# ---- swarmbox machine ----

needed "machine create makes h2 a swarm" provision
check "  with a leader" soon has Leader on 2 swarmbox node ls
check "  whose engine has the options" has made=machine on 2 docker info
check "  and whose service is enabled" has swarmbox on 2 rc-update show default
finish
