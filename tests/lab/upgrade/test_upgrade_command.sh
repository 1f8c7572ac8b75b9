#!/bin/bash
# Upgrades of three managers and a worker under our systemd unit: by `swarmbox upgrade` under traffic,
# with broken binaries, and as a package does it. test_rolling_upgrade.sh has the way from the release.
# An upgrade does not replace the unit, so the hosts keep that of the last release.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
unit=$(git -C "$LAB_TREE" show "$RELEASE:tools/units/swarmbox.service") ||
	{ unavailable "upgrades" "they need git's history ('git fetch --unshallow')"; lab_end; }
LAB_INIT=systemd lab_begin 4
one=$(version_new one)

# These hosts have their own files.
sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
put() { x "$1" sh -c 'cat >$0.tmp && chmod +x $0.tmp && mv $0.tmp $0' "${3:-/usr/local/bin/swarmbox}" <"$2"; }
upgrade() { put 1 "$1" /root/new && sb 1 upgrade "${@:2}" /root/new; }
versions() { for i in 1 2 3 4; do version_running $i; done | xargs; }
containers() { for i in 1 2 3 4; do d $i inspect -f '{{.Id}} {{.State.StartedAt}}' $(d $i ps -q | sort); done; }
pids() { for i in 1 2 3 4; do x $i systemctl show -p MainPID swarmbox; done; }
ready() { sb 1 node ls | grep -v Unreachable | grep -c ' Ready '; }
pages() { for i in 1 2 3 4; do x 0 curl -sSf -m 2 "http://$("$LAB" ip $i):8080/"; done | xargs; }
# works NAME: all nodes serve the published port, and run a task with a new secret.
works() {
	eventually 30 is 4 ready && eventually 30 is "ok ok ok ok" pages &&
		echo "$1" | sb 1 secret create "$1" - &&
		sb 2 service create --name "$1" --mode global-job --restart-condition none --secret "$1" lab/box \
			grep "$1" "/run/secrets/$1" && sb 3 service rm "$1"
}

for i in 1 2 3 4; do
	put $i "$one"
	sed s,@BIN@,/usr/local/bin, <<<"$unit" |
		x $i sh -c 'cat >/etc/systemd/system/swarmbox.service; systemctl -q enable --now swarmbox'
	check "host $i runs the unit" eventually 20 has inactive sb $i info
done
check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "a manager joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
check "a worker joins" join 4 --token "$(token 1 worker)" "$(address 1)"
check "a network" sb 1 network create -d overlay shop
check "a server on each" sb 1 service create --name web --mode global --network shop -p 8080:80 \
	lab/box sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
before=$(containers)

# ---- swarmbox upgrade ----

check "managers lock their data" sb 1 swarm update --autolock=true
pids_before=$(pids)
web=$(d 4 ps -q)
x 0 python3 "$here/../traffic.py" ask "$LAB_TMP" 1 20 "$("$LAB" ip 2)" 8080 >"$LAB_TMP/port" &
clients=($!)
x 0 nsenter --net="/proc/$("$LAB" pid 4)/root/proc/$(d 4 inspect -f '{{.State.Pid}}' "$web")/ns/net" \
	python3 "$here/../traffic.py" ask "$LAB_TMP" 1 20 web 80 \
	"$(d 4 exec "$web" sed -n 's/^nameserver //p' /etc/resolv.conf)" >"$LAB_TMP/name" &
clients+=($!)
trap 'touch "$LAB_TMP/stop"; wait "${clients[@]}"; lab_leave' EXIT
check "an upgrade" upgrade "$(version_new two)" && cat "$LAB_TMP/out"
check "  reaches all nodes" is "two two two two" versions
check "  and their commands" is "swarmbox two" sb 4 version
check "  also through a link" has "version two" x 4 sh -c \
	'ln -s /usr/local/bin/swarmbox /root/swarmbox-machine && /root/swarmbox-machine version'
check "  the installed file still names its own version" is "swarmbox one" sb 4 --version

# broken STATEMENT: builds a program that only looks like swarmbox.
broken() {
	gcc -x c -include unistd.h -include stdlib.h -o "$LAB_TMP/broken" - <<<"int main(void) { $1; }" &&
		cat "$(version_new bad)" >>"$LAB_TMP/broken" && echo "$LAB_TMP/broken"
}
check "a binary that crashes stops it" has "after 0 of 4 nodes.*crashed .signal 6" upgrade "$(broken 'abort()')"
check "so does one that ends" has "after 0 of 4 nodes.*failed" upgrade "$(broken 'exit(0)')"
check "and one that hangs" has "did not work within" upgrade "$(broken 'pause()')" --node h4
# This version starts its helpers with a wrong option.
perl -0777 -pe 's/--netmap\0/++netmap\0/' "$(version_new bad)" >"$LAB_TMP/helpless"
check "and one whose lb and dns fail" has "after 0 of 1 nodes.*failed: lb, dns" upgrade "$LAB_TMP/helpless" --node h4
check "  all nodes keep their version" is "two two two two" versions
check "  and no file of the trial" not x 4 test -e /var/lib/swarmbox/swarmbox.new

put 2 "$(version_new three)"
check "a package reloads the daemon, twice" x 2 sh -c "systemctl reload swarmbox && systemctl reload swarmbox"
check "  and its version wins" eventually 20 is "two three two two" versions
check "  the stored binary goes" eventually 20 not x 2 test -e /var/lib/swarmbox/swarmbox
touch "$LAB_TMP/stop"
wait "${clients[@]}"
for by in port name; do
	check "no request by $by failed, of $(tail -n 1 "$LAB_TMP/$by" | cut -d' ' -f1)" \
		has '^[1-9][0-9]* 0 ' cat "$LAB_TMP/$by"
done
check "systemd saw no restart" is "$pids_before" pids
check "no old process remains" eventually 90 is 5 x 4 sh -c 'ps axo args | grep -cE "^swarmbox|[d]efunct"'

upgrade "$(broken 'pause()')" --node h4 >/dev/null 2>&1 &
check "during a trial" eventually 20 x 4 test -e /var/lib/swarmbox/swarmbox.new
check "  the user stops the command" x 1 sh -c 'kill $(pgrep -f "swarmbox [u]pgrade")'
check "  and the node is killed" x 4 systemctl kill -s KILL swarmbox
check "  it starts with the last good version" eventually 20 is two version_running 4
# dns still runs from the stored binary, so a damaged copy takes its place.
x 4 sh -c 'systemctl stop swarmbox; cd /var/lib/swarmbox; cp swarmbox cut; truncate -s 500000 cut; mv cut swarmbox
	systemctl start swarmbox'
check "if that keeps crashing, the installed version runs" eventually 30 is one version_running 4
check "  also for commands" is "swarmbox one" sb 4 version
check "  and takes an upgrade" eventually 30 upgrade "$(version_new four)" --node h4
check "  which the commands follow" is "swarmbox four" sb 4 version
check "the swarm works" works last
check "no container was touched" is "$before" containers
check "a node that leaves" sb 4 leave
check "  returns to its installed version" eventually 20 is one version_running 4
lab_end
