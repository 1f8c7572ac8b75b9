#!/bin/bash
# Under systemd and under load, with Traefik, and PostgreSQL on an encrypted network: restarts, crashes,
# an upgrade, a stop of a minute and a reboot fail no request, and end no session of the database.
# Host 2 has the first release's unit.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
old_unit=$(git -C "$LAB_TREE" show 7f8de1ea:tools/units/swarmbox.service) ||
	{ unavailable "the data plane" "it needs git's history ('git fetch --unshallow')"; lab_end; }
traefik=$("$LAB_TREE/tools/pinned" traefik) || { unavailable "the data plane" "no Traefik"; lab_end; }
programs=(/usr/lib/postgresql/*/bin)
PG=${programs[-1]}
LAB_INIT=systemd lab_begin 3

# These hosts do not share the test's files, so use the binary that is installed there.
sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
put() { x "$1" sh -c 'cat >$0 && chmod +x $0' "$3" <"$2"; }
helpers() { x "$1" pgrep -f "^swarmbox (${2:-lb|dns|tunnel|standby}) "; }
containers() { for i in 1 2 3; do d $i ps -aq || return; done; }
is_well() { has "All is well" sb "${1:-1}" health; }
system=()
for folder in usr lib lib64; do system+=(--mount "type=bind,readonly,src=/$folder,dst=/$folder"); done

for i in 1 2 3; do
	put $i "$SWARMBOX" /usr/local/bin/swarmbox
	put $i "$traefik" /root/traefik
	if [ $i = 2 ]; then echo "$old_unit"; else cat "$LAB_TREE/tools/units/swarmbox.service"; fi |
		sed s,@BIN@,/usr/local/bin, | x $i sh -c 'cat >/etc/systemd/system/swarmbox.service'
	x $i systemctl -q enable swarmbox
done
# A daemon that is slow to start, as on a small board.
slow_start() {
	x "$1" sh -c 'mkdir -p /run/systemd/system/swarmbox.service.d && cd /run/systemd/system/swarmbox.service.d &&
		printf "[Service]\nExecStart=\nExecStart=/bin/sh -c \"sleep 2; exec $0 manager\"\n" >slow.conf &&
		systemctl daemon-reload && systemctl start swarmbox' /usr/local/bin/swarmbox
}
in_unit() { is "$(x "$1" systemctl show -p MainPID --value swarmbox)" daemon "$1"; }
check "systemctl start returns" slow_start 1
check "  when the socket answers" has inactive sb 1 info
check "init" sb 1 init --advertise-addr "$(address 1)"
check "with the old unit, join waits" eval 'slow_start 2 && join 2 --token "$(token 1 manager)" "$(address 1)"'
check "  for the service's daemon" in_unit 2
for i in 1 2; do x $i sh -c 'rm -r /run/systemd/system/swarmbox.service.d; systemctl daemon-reload'; done
check "a third manager" eval 'x 3 systemctl start swarmbox && join 3 --token "$(token 1 manager)" "$(address 1)"'

check "an encrypted network" sb 1 network create -d overlay --opt encrypted back
x 2 sh -c 'docker volume create data && chown 65534 /var/lib/docker/volumes/data/_data' >/dev/null
check "PostgreSQL" sb 1 service create -q --name db --network back --constraint node.hostname==h2 \
	--user 65534 "${system[@]}" --mount type=bind,readonly,src=/etc/passwd,dst=/etc/passwd \
	--mount source=data,target=/data --stop-signal SIGINT lab/box sh -c "[ -e /data/pg ] ||
		{ $PG/initdb -N -U postgres /data/pg && echo 'host all all all trust' >>/data/pg/pg_hba.conf; }
		exec $PG/postgres -D /data/pg -h '*' -k '' -c TimeZone=UTC0 -c log_timezone=UTC0"
check "web servers" sb 1 service create -q --name web --replicas 3 --network back -p 8080:80 \
	--label swarmbox.http.host=x --label swarmbox.http.port=80 --label traefik.swarm.network=back \
	--label 'traefik.http.routers.web.rule=PathPrefix(`/`)' \
	--label traefik.http.services.web.loadbalancer.server.port=80 \
	lab/box sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
check "Traefik" sb 1 service create -q --name traefik --mode global --constraint node.hostname!=h3 \
	--network back -p mode=host,published=8000,target=80 "${system[@]}" \
	--mount type=bind,src=/root/traefik,dst=/traefik \
	--mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock lab/box /traefik \
	--entrypoints.web.address=:80 --providers.swarm.refreshSeconds=1 --global.checkNewVersion=false
check "clients of the database and the web servers" sb 1 service create -q --name app --mode global \
	--network back "${system[@]}" -e PGCONNECT_TIMEOUT=$((5 + PATIENCE_S)) lab/box sh -c "
		ask() { $PG/psql -h db -U postgres -Atc 'select 1' && wget -T $((5 + PATIENCE_S)) -qO- http://web/; }
		until ask >/dev/null 2>&1; do sleep 1; done
		(while sleep 0.3; do echo 'select 1;'; done |
			$PG/psql -h db -U postgres -v ON_ERROR_STOP=1 >/dev/null; echo 'the long session FAILED') &
		while sleep 0.3; do ask >/dev/null && echo good || echo FAILED; done"
answers() { d "$1" logs "$(d "$1" ps -q -f name=app)"; }
count_good() { answers "$1" 2>&1 | grep -c good; }
has_more_good() { [ "$(count_good "$1")" -gt "$2" ]; }
# tasks_work I...: checks that the clients on these hosts keep receiving answers, and that no
# request has failed.
tasks_work() {
	local i
	for i; do
		eventually 20 has_more_good "$i" $(($(count_good "$i") + 1)) && not has FAILED answers "$i" || return
	done
}
check "  get answers" tasks_work 1 2 3
for i in 1 2; do
	check "Traefik routes on host $i" eventually 30 is ok x 0 curl -sf -m 2 "http://$("$LAB" ip $i):8000/"
done

# load_begin HOST:PORT...: starts clients outside the hosts that keep sending requests to these
# addresses.
clients=() patience=$PATIENCE_S
load_begin() {
	targets=("$@")
	for to; do
		TRAFFIC_PATIENCE_S=$((5 + patience)) x 0 python3 "$LAB_TREE/tests/lab/traffic.py" ask "$LAB_TMP" 1 5 \
			"$("$LAB" ip "${to%:*}")" "${to#*:}" >"$LAB_TMP/$to" &
		clients+=($!)
	done
	eventually 10 test -e "$LAB_TMP/begun"
}
load_stop() {
	touch "$LAB_TMP/stop"
	[ ${#clients[@]} = 0 ] || wait "${clients[@]}"
	clients=()
	rm -f "$LAB_TMP/stop" "$LAB_TMP/begun"
}
load_end() {
	load_stop
	for to in "${targets[@]}"; do
		check "  no request to $to failed, of $(tail -n 1 "$LAB_TMP/$to" | cut -d' ' -f1)" \
			has '^[1-9][0-9]* 0 ' cat "$LAB_TMP/$to"
		goal "  ms of the slowest" "$(tail -n 1 "$LAB_TMP/$to" | cut -d' ' -f3)" 3000
	done
}
trap 'load_stop; lab_leave' EXIT

tasks=$(containers)
load_begin {1,2}:{80,8000,8080}
for i in 1 2; do
	before=$(helpers $i)
	check "host $i: systemctl restart" x $i systemctl restart swarmbox
	check "  a command right afterwards works" has "Swarm: (active|pending)" sb $i info
	check "  tasks work" tasks_work 1 2 3
	check "host $i: kill -9" x $i sh -c 'kill -9 $(systemctl show -p MainPID --value swarmbox)'
	check "  the daemon returns" eventually 20 is_well $i
	check "  tasks work" tasks_work 1 2 3
	check "  the helpers are the same" is "$before" helpers $i
done
load_end

load_begin {1,2}:{80,8000,8080}
put 1 "$(version_new two)" /root/new
check "an upgrade" sb 1 upgrade /root/new
programs() { for p in $(helpers "$1"); do x "$1" readlink "/proc/$p/exe"; done | sort | uniq -c | xargs; }
for i in 1 2; do
	check "  brings host $i's four helpers to the new binary" \
		eventually 70 is "4 /var/lib/swarmbox/swarmbox" programs $i
done
before=$(helpers 2)
check "  and these outlive a restart, too" x 2 systemctl restart swarmbox
check "  tasks work" tasks_work 1 2 3
check "  with the same helpers" is "$before" helpers 2
load_end

load_begin 1:{80,8000,8080} 2:8000
before=$(helpers 2 'dns|tunnel|standby')
check "the database's host stops its daemon" x 2 systemctl stop swarmbox
check "  lb gives up its port" eventually 5 exits 7 x 0 curl -sS -m 5 "http://$("$LAB" ip 2)/"
check "  health says why" eventually 10 has "h2 is not ready.*daemon is stopped" sb 1 health
sleep 60
check "  after a minute, it starts" x 2 systemctl start swarmbox
check "  with the same helpers" is "$before" helpers 2 'dns|tunnel|standby'
check "  all is well" eventually 20 is_well
check "  tasks work" tasks_work 1 2 3
load_end
check "no container was replaced" is "$tasks" containers
check "Traefik follows the swarm" eval 'sb 1 service update -d --label-add "traefik.http.routers.web.rule=Host(\`y\`)" web &&
	eventually 10 has 404 x 0 curl -s -m 5 "http://$("$LAB" ip 2):8000/"'
check "a stop logs no error" eval 'x 1 systemctl stop swarmbox && x 1 systemctl start swarmbox &&
	not has " error .* ended" x 1 journalctl -u swarmbox && not has " error .* ended" x 2 journalctl -u swarmbox'
check "  all is well" eventually 20 is_well

load_begin 1:{80,8080}
check "a host reboots" x 3 systemctl --no-block reboot
check "  its node is down at once" eventually 10 has "h3 is down.*its host shuts down" sb 1 health
check "  its web server runs elsewhere" eventually 10 is 3 eval 'echo $(($(running 1 -f name=web) + $(running 2 -f name=web)))'
check "  it returns" eventually 60 eval 'has "h3 .*Ready" sb 1 node ls && is_well' || sb 1 service ps --no-trunc app web
check "  tasks work" tasks_work 1 2
load_end

# Follows docs/reference/backups.md, except that the folder is restored before the service starts.
container=$(d 1 ps -q -f name=traefik)
check "a backup" x 1 sh -c 'swarmbox backup -q /root/outlive.backup >/root/key'
"$LAB" cut 1 # init refuses while the backup's other managers answer
check "  is restored" x 1 sh -c 'systemctl stop swarmbox && mv /var/lib/swarmbox /var/lib/lost &&
	swarmbox restore --key-file /root/key /root/outlive.backup && systemctl start swarmbox && swarmbox init --force-new-cluster'
check "  by the service's daemon" in_unit 1
socket=/proc/$(d 1 inspect -f '{{.State.Pid}}' "$container")/root/var/run/docker.sock
check "  Traefik's socket works" eventually 20 has traefik x 1 curl -sS -m 5 --unix-socket "$socket" http://x/services
check "  in the same container" is "$container" d 1 ps -q -f name=traefik

check "leave" sb 2 leave --force
check "  ends all helpers" eventually 40 not helpers 2
lab_end
