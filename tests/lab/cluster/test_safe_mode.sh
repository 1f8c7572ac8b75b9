#!/bin/bash
# No stored object keeps the swarm from being managed: a mistyped mount, a failed check in a set's step,
# and crashes of other loops (preload/planted.c), with the steps of troubleshooting.md.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
LAB_INIT=systemd lab_begin 3
build=${BUILD:-$LAB_TREE/build}
PLANTED=$build/dev/planted/swarmbox

sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
put() { x "$1" sh -c 'cat >"$0.new" && chmod "$1" "$0.new" && mv "$0.new" "$0"' "$2" "$3"; }
# set_up I BINARY: installs the binary and its systemd unit on host I, and restarts the service.
set_up() {
	sed s,@BIN@,/usr/local/bin, "$LAB_TREE/tools/units/swarmbox.service" |
		put "$1" /etc/systemd/system/swarmbox.service 644 &&
		put "$1" /usr/local/bin/swarmbox 755 <"$2" &&
		x "$1" sh -c 'systemctl daemon-reload && systemctl restart swarmbox'
}
journal() { x "$1" journalctl -u swarmbox -o cat; }
on_any() { "$1" 1 "${@:2}"; "$1" 2 "${@:2}"; "$1" 3 "${@:2}"; }
containers() {
	local i
	for i in 1 2 3; do
		d $i ps -q --filter 'name=web[.]' --filter 'name=db[.]' | xargs "$LAB" d $i inspect -f '{{.Id}} {{.State.StartedAt}}'
	done
}
serves() { is hello x 0 curl -sf -m $((5 + PATIENCE_S)) "http://$("$LAB" ip 2):8080/"; }
is_well() { has '^All is well' sb 1 health; }
# manual_step WORD I...: runs the manual's line with that word on these hosts.
manual_step() {
	local line i
	line=$(grep -E "^ +$1 .*SWARMBOX_SAFE_MODE" "$LAB_TREE/docs/reference/troubleshooting.md") || return
	for i in "${@:2}"; do x "$i" sh -c "$line" || return; done
}
typo() {
	sb 1 service create -d --name typo --container-label swarmbox.volume.keep=true \
		--mount type=bind,src=/srv/x,dst=/a --mount src=/srv/x,dst=/b lab/box
}
begin_swarm() {
	check "  init" sb 1 init --advertise-addr "$(address 1)"
	check "  a web server on each node" sb 1 service create -q --name web --mode global -p 8080:80 lab/box \
		sh -c 'mkdir -p /www && echo hello >/www/index.html && exec httpd -f -h /www'
}
refusal='/srv/x: a volume has a name, not a path.*type=bind'

# ---- a broken invariant in the manager's step for a group of volumes
[ -x "$PLANTED" ] || check "the bugs are planted" make -s -j2 -C "$LAB_TREE" BUILD="$build" "$PLANTED" || lab_end
for i in 1 2 3; do check "host $i gets a binary with bugs" set_up $i "$PLANTED"; done
begin_swarm
check "a mistyped mount is refused" fails "$refusal" typo
for i in 2 3; do check "host $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
check "a service whose start fails a check" sb 1 service create -d --name db --label bug=start \
	--mount src=victim,dst=/data --stop-grace-period 0s lab/box
fault='volume victim is left as it is.*volume_set\.c:[0-9]+'
check "  is critical" eventually 10 has "\"critical\",\"rule\":\"volume-bug\".*$fault" sb 2 health --format json
check "  and waits" has "Pending.*$fault" sb 2 service ps --no-trunc db
check "  another volume's service starts" sb 1 service create -q --name other --mount src=other,dst=/data \
	--stop-grace-period 0s lab/box
check "  without the cause, it starts" sb 1 service update -q --label-rm bug db
check "  and all is well" eventually 20 is_well
check "the web server runs everywhere" eventually 20 has 'web +global +3/3' sb 1 service ls
before=$(containers)
check "a check fails while the task runs" sb 1 service update -d --label-add bug=check db
check "  which is critical" eventually 10 has "critical.*$fault" sb 2 health
check "a command that fails a check" sb 1 service update -d --label-add bug=command db
check "  is refused" fails "$fault" sb 1 volume forget victim --warnings
check "  and leaves all well" eventually 10 is_well
check "no manager has crashed" not has safe-mode on_any journal

# ---- a crash in another loop
(until [ -e "$LAB_TMP/stop" ] || [ ! -d "$LAB_TMP" ]; do serves && lab_pause || exit; done) &
client=$!
sb 1 service create -d --name poison --label bug=scale lab/box >/dev/null 2>&1
for i in 1 2 3; do
	check "manager $i crashes, and its log names the option" eventually 30 has 'crashed 2 times.*--safe-mode' journal $i
done
check "  as does doctor" has ' --safe-mode' sb 1 doctor
check "the managers start in safe mode" manual_step echo 1 2 3
check "  health says so" eventually 20 has 'critical.*safe mode' sb 2 health
check "  audit names the object" has 'create.*poison' sb 3 audit
check "  which can be removed" sb 3 service rm poison
check "the first two start normally" manual_step sed 1 2
check "  health names the third" eventually 20 has 'h3.*safe mode' sb 1 health
check "  which follows" manual_step sed 3
check "  all is well" eventually 30 is_well
check "  also for doctor" not has 'safe.mode' eval 'sb 1 doctor || true'

# ---- a crash in the assignments; the option on a single manager is enough
sb 1 service update -d --label-add bug=netmap other >/dev/null 2>&1
check "a wrong access crashes the leaders" eventually 30 has 'crashed [0-9]+ times' on_any sb doctor
check "one manager gets the option" x 1 sh -c \
	'echo SWARMBOX_OPTIONS=--safe-mode >/etc/default/swarmbox && systemctl restart swarmbox'
check "  and comes to lead" eventually 30 has 'critical.*h1.*safe mode' sb 1 health
check "  the object can be changed, with a warning" has 'safe mode' sb 1 service update -d --label-rm bug other
check "  the manager starts normally" x 1 sh -c 'rm /etc/default/swarmbox && systemctl restart swarmbox'
check "  all is well" eventually 30 is_well
check "  and the loops work" sb 2 service update -q --force other
touch "$LAB_TMP/stop"
check "no request has failed" wait $client
check "no container was replaced or restarted" is "$before" containers
lab_end
