#!/bin/bash
# A drill is sealed (docs/reference/backups.md, "Drills"): on its first host, on a node that joins and after
# a reboot, until `offsite unseal`. The wire has the outside's servers, and /srv is a NAS.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 2

must() {
	check "$@" && return
	{ cat "$LAB_TMP/said"; sb 1 health; sb 1 service ls; } 2>&1 | sed 's/^/      /'
	lab_end
}
said() { "$@" >"$LAB_TMP/said" 2>&1; }
in_task() { sb 1 service exec "$1" sh -c "$2"; }
# reaches SERVICE ADDRESS PORT: succeeds if the service's task can fetch a page from that address.
reaches() { has ok in_task "$1" "timeout 10 wget -q -O - http://$2:$3/ok"; }
is_refused() { has 'Connection refused' in_task "$1" "timeout 10 wget -q -O - http://$2:$3/ok 2>&1; :"; }
visits() { grep -c "$1" "$LAB_TMP/outside.log"; }
runs() { is 1/1 sb 1 service ls --filter "name=$1" --format '{{.Replicas}}'; }
is_barred() {
	has "service $1 is not started: the drill is sealed, and $2" cat "$LAB_TMP/recovered" &&
		has "^notice .*service $1 is not started: .*$2" sb 1 health &&
		has "$2" sb 1 service ps --no-trunc "$1" && is "" d 1 ps -aq --filter "name=^$1"
}
# bars REASON OPTION...: checks that a service with these options is refused for that reason.
bars() {
	create barred -d "${@:2}" lab/box sleep 999 &&
		eventually 10 has "$1" sb 1 service ps --no-trunc barred && sb 1 service rm barred
}
# bars_hook REASON KEY: checks that a project whose service has the hook KEY, such as post_start, is
# refused for that reason.
bars_hook() {
	echo "services: {app: {$BOX, command: sleep 999, $2}}" >"$LAB_TMP/hook.yaml"
	sb 1 compose -p hook -f "$LAB_TMP/hook.yaml" up -d & # it waits for a container
	eventually 10 has "$1" sb 1 service ps --no-trunc hook_app || return
	sb 1 compose -p hook down && { wait $! || :; }
}
runs_acme() { x 1 ps -eo args | grep -E '^[^ ]+ (lb )?acme'; }
mailer_runs() { sb 1 service inspect --format '{{.JobStatus.JobIteration.Index}}' mailer; }
# questions_of SERVICE: looks up an outside name, and prints how often the lab's name server was
# asked for it.
questions_of() {
	in_task "$1" "timeout 3 nslookup -type=a ${1/_/-}.example.org" >/dev/null 2>&1
	grep -ci "${1/_/-}" "$LAB_TMP/questions.log" || :
}
is_forwarded() {
	[ "$(questions_of "$1")" -gt 0 ] && return
	tail -n 5 "$LAB_TMP/questions.log"
	in_task "$1" 'timeout 3 nslookup -type=a a.example.org'
	false
}
# Starts the name server that each host uses, outside the hosts.
serve_names() {
	(host_enter 0 setpriv --pdeathsig KILL python3 -u -c 'import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind((sys.argv[1], 53))
print("ready")
while True:
    question, client = s.recvfrom(512)
    print(question)
    s.sendto(question[:2] + bytes([0x81, 0x83]) + question[4:], client)  # no such name' "$OUTSIDE") >"$LAB_TMP/questions.log" 2>&1 &
	disown
	eventually 10 grep ready "$LAB_TMP/questions.log"
}
mount_nas() { x 1 mount --bind "$NAS" /srv; }
serve() { destination_serve "$1" "$2" 8025 python3 -u -m http.server --bind :: -d "$LAB_TMP/www" 8025; }

NAS=$LAB_TMP/nas OUTSIDE=$("$LAB" ip 0)
mkdir -p "$LAB_TMP"/{www,shop/data} "$NAS"/{photos,cache,stack} && cd "$LAB_TMP/shop" || exit
echo ok | tee ../www/ok data/ok "$NAS/stack/ok" >/dev/null
echo old >"$NAS/photos/cat"
BOX="image: lab/box, stop_signal: KILL, labels: [swarmbox.backup.exclude=image]"
cat >compose.yaml <<END
services:
  web: {$BOX, ports: ['8080:80'], volumes: ['./data:/data', 'rows:/rows'], command: 'sh -c "
    timeout 2 wget -q -O - http://$OUTSIDE:8025/ok?started; exec httpd -f -h /data"'}
  photos: {$BOX, command: sleep 999, volumes: ['/srv/photos:/photos']}
  gallery: {$BOX, command: sleep 999, depends_on: [photos]}
  vpn: {image: lab/box, stop_signal: KILL, command: sleep 999, network_mode: host, volumes: ['keys:/keys'],
    labels: {swarmbox.backup.exclude: image, swarmbox.backup.dump: echo key, swarmbox.backup.load: cat}}
  updater: {$BOX, command: sleep 999, volumes: ['/var/run/docker.sock:/docker.sock:ro']}
volumes: {rows: , keys: }
networks: {default: {enable_ipv6: true}}
END
create() { sb 1 service create -q --stop-signal KILL --container-label swarmbox.backup.exclude=image,/cache --name "$@"; }
deploy_all() {
	sb 1 compose up --wait && in_task shop_web 'echo saved >/rows/note' &&
		in_task shop_vpn 'echo key >/keys/key' &&
		create plain --mount "type=bind,source=/srv/stack,target=/stack" lab/box sleep 999 &&
		create cache --mount "type=bind,source=/srv/cache,target=/cache" lab/box sleep 999 &&
		create mailer -d --mode replicated-job --schedule '* * * * *' lab/box \
			wget -q -O - "http://$OUTSIDE:8025/ok?mail"
}

must "a server outside" serve outside 0
folder_start
must "a swarm" eval "mount_nas && restic_image 1 && sb 1 init --advertise-addr $(address 1) --notify http://$OUTSIDE:8025/alert"
must "  with services" deploy_all
check "  which reach that server" eval "reaches shop_web $OUTSIDE 8025 && reaches plain $OUTSIDE 8025"
check "  as do its alerts" eventually 30 visits alert
(umask 077 && offsite_enable --schedule @yearly >"$LAB_TMP/key")
must "  is saved" eventually 120 offsite_is_idle
check "  with the bind of a service outside a project" has "/srv/stack" sb 1 offsite ls
check "  and is not sealed" has 'not sealed' sb 1 offsite unseal

must "a blank host" eval 'host_clean 1 && mount_nas && restic_image 1 && serve host 1 && serve_names'
rm -r data "$NAS/stack" && echo newer >"$NAS/photos/cat" && : >"$LAB_TMP/outside.log"
must "a drill succeeds" said offsite recover --drill --key-file "$LAB_TMP/key" --advertise-addr "$(address 1)" "$DESTINATION"
cp "$LAB_TMP/said" "$LAB_TMP/recovered"
iteration=$(mailer_runs) began=$SECONDS
check "  says how to lift the seal" grep 'is sealed.*offsite unseal' "$LAB_TMP/recovered"
check "  has the data" is $'saved\nok' eval 'in_task shop_web "cat /rows/note"; in_task plain "cat /stack/ok"'
check "  leaves the NAS alone" is newer cat "$NAS/photos/cat"
check "  and warns of it" grep "/srv/photos already has data.*the original.s storage" "$LAB_TMP/recovered"
check "it starts no service on data that it has found" is_barred shop_photos "it can write to /srv/photos"
check "  nor on a folder without a backup" is_barred cache "it can write to /srv/cache"
check "  nor with the host's network" is_barred shop_vpn "it uses the host's network"
check "  nor with the engine's socket" is_barred shop_updater '/var/run/docker.sock gives it access'
check "  nor what depends on these" is_barred shop_gallery 'it needs shop_photos'
check "  nor a new one with privileges" bars 'it is privileged' --privileged
check "  with a capability of the host" bars 'capability (CAP_)?SYS_ADMIN' --cap-add SYS_ADMIN
check "  with a remote log" bars 'log driver syslog' --log-driver syslog
check "  with a privileged hook" bars_hook 'privileged in a hook' 'post_start: [{command: "true", privileged: true}]'
check "  with a step in the host's network" bars_hook "host's network in a hook" \
	'pre_start: [{command: "true", network_mode: host}]'
check "  with a step's own capability" bars_hook 'SYS_ADMIN in a hook' 'pre_start: [{command: "true", cap_add: [SYS_ADMIN]}]'
check "  or on NFS" bars 'volume far, which is on other storage' \
	--mount source=far,target=/far,volume-opt=type=nfs,volume-opt=device=:/far,volume-opt=o=addr=127.0.0.1
check "a dump for such a service fails" exits 1 said offsite restore --from dump --yes shop_vpn
check "  and says why" grep 'was not restored: the drill is sealed' "$LAB_TMP/said"
check "  which the user has seen" sb 1 offsite cancel
check "health has only notices" eventually 30 sb 1 health
check "a published port answers" eventually 10 has ok x 0 curl -s "http://$("$LAB" ip 1):8080/ok"
check "a container reaches another" reaches shop_web web 80
check "  but not the outside" is_refused shop_web "$OUTSIDE" 8025
check "  nor from the default bridge" is_refused plain "$OUTSIDE" 8025
check "  nor its host" is_refused shop_web "$("$LAB" ip 1)" 8025
x 1 ip -6 address add fd77::1/128 dev lo && x 1 ip -6 route add fd78::/64 dev eth0
check "  nor its host by IPv6" is_refused shop_web '[fd77::1]' 8025
check "  nor the outside by IPv6" is_refused shop_web '[fd78::1]' 8025
check "  nor the host's name server" is 0 questions_of shop_web
check "    also from the default bridge" is 0 questions_of plain

check "a route with ACME" create site --label=swarmbox.http.{host=a.test,port=80,certificate=acme} \
	--label swarmbox.http.acme-url=https://127.0.0.1:14000/dir -d lab/box

must "a node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and is sealed" eventually 10 has sealed_to_outside x 2 nft list ruleset
check "  until it leaves" eval 'sb 2 leave && not has sealed x 2 nft list ruleset'
must "it joins again" join 2 --token "$(token 1 worker)" "$(address 1)"
must "  and gets a service" create late --network shop_default --constraint node.role==worker lab/box sleep 999
check "  which reaches the other node's" eventually 30 reaches late web 80
check "  but not the outside" is_refused late "$OUTSIDE" 8025

must "the first host reboots" eval '"$LAB" crash 1 && "$LAB" boot 1 && mount_nas && start 1'
must "  its services return" eventually 60 in_task shop_web true
check "  still sealed" is_refused shop_web "$OUTSIDE" 8025
sleep $((began + 65 > SECONDS ? began + 65 - SECONDS : 0)) # the schedule's minute passes
check "no schedule has fired" is "$iteration" mailer_runs
check "no certificate is ordered" not runs_acme
check "no container, job or alert has reached the outside" is "" cat "$LAB_TMP/outside.log"

check "unseal needs a yes" exits 1 sb 1 offsite unseal
check "  and changes nothing without it" is_refused shop_web "$OUTSIDE" 8025
must "  and lifts the seal" has 'is lifted' sb 1 offsite unseal --yes
check "  on both nodes" eventually 30 eval "reaches shop_web $OUTSIDE 8025 && reaches late $OUTSIDE 8025"
check "  names are forwarded" eventually 30 is_forwarded shop_web
check "  the other services start" eventually 60 eval 'runs shop_gallery && runs shop_vpn'
check "  certificates are ordered" eventually 30 runs_acme
check "  the schedule fires" eventually 90 visits mail
sb 1 health >"$LAB_TMP/health" # exits with 1, for the host that has left
check "  health answers" has "node h2 is down" cat "$LAB_TMP/health"
check "  and no longer names the seal" not has sealed cat "$LAB_TMP/health"
lab_end
