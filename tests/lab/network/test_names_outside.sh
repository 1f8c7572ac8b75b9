#!/bin/bash
# resolv.conf lists an office's dnsmasq before a public one. Only the office's server resolves
# office.test. It forwards branch.test to a server that is slow or fails on demand. Both resolve
# both.test, to different addresses.
. "$(dirname "$0")/../lib.sh"
command -v dnsmasq >/dev/null || { unavailable "the order of outside DNS servers" "needs dnsmasq"; lab_end; }
lab_begin 1
SERVER=$LAB_TREE/tests/lab/name_server.py
OFFICE=127.0.5.1 PUBLIC=127.0.5.2 BRANCH=127.0.5.3

# spawn NAME COMMAND...: runs the command in the background on host 1, and stores its process id in
# NAME.pid.
spawn() { x 1 sh -c '"$@" >/dev/null 2>&1 & echo $! >"$0"' "$LAB_TMP/$1.pid" "${@:2}"; }
signal() { x 1 kill "-$1" "$(cat "$LAB_TMP/$2.pid")"; }
masq() { spawn "$1" dnsmasq -d -C /dev/null --no-resolv --bind-interfaces --local-ttl=600 --cache-size=0 "--listen-address=$2" "${@:3}"; }
office() { masq office $OFFICE --address=/office.test/both.test/192.0.2.1 --local=/test/ --server=/branch.test/$BRANCH; }
set_resolver() { x 1 sh -c 'printf "%s\n" "$0" >/etc/resolv.conf' "$1"; }
servers() { set_resolver "$(printf 'nameserver %s\n' "$@")"; }
former=$(x 1 cat /etc/resolv.conf)
trap 'set_resolver "$former"; signal KILL office; signal KILL public; signal KILL branch; lab_leave' EXIT

office
masq public $PUBLIC --address=/both.test/192.0.2.2 --local=/#/
spawn branch python3 "$SERVER" moody $BRANCH 192.0.2.3
servers $OFFICE $PUBLIC
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a network" sb 1 network create --subnet 10.9.1.0/24 a
check "a task" sb 1 service create -q --no-resolve-image --name web --network a lab/box
task=$(d 1 ps -q --filter name=web)
pid=$(d 1 inspect -f '{{.State.Pid}}' "$task")
ask() { x 1 nsenter -n -t "$pid" python3 "$SERVER" ask "$1" 10.9.1.1 "$2"; }
fresh() { ask udp "n$RANDOM$RANDOM.$1"; }
# Asks with glibc, in the network of the task and with its resolv.conf.
resolve() { x 1 nsenter -n -t "$pid" unshare -m sh -c 'mount --bind "$0" /etc/resolv.conf && getent ahostsv4 "$1"' "$LAB_TMP/task.conf" "$1"; }
d 1 exec "$task" cat /etc/resolv.conf >"$LAB_TMP/task.conf"

check "the first server answers" eventually 10 is 192.0.2.3 fresh branch.test
check "its slow answer wins, and reaches glibc" has '^192.0.2.3 ' resolve ms2300.branch.test
check "  and private names still resolve" is 192.0.2.1 fresh office.test
check "a slow answer that needs TCP wins, too" is 192.0.2.3 ask tcp ms1200.long.branch.test
for mood in code2 code5 lost; do
	check "the second server gets a name that fails: $mood" is "code 3" fresh $mood.branch.test
	check "  but no other name, not even a slow one" is 192.0.2.3 fresh ms300.branch.test
done

dns=$(x 1 ss -Hlnup 'sport = 253' | grep -om1 'pid=[0-9]*' | cut -d= -f2)
owner=$(x 1 ps -o uid=,gid= -p "$dns" | awk '{print "--reuid=" $1, "--regid=" $2}')
# shellcheck disable=SC2086 # two options
limit_files() { x 1 setpriv $owner --clear-groups prlimit --pid "$dns" "--nofile=$1:"; }
check "dns runs out of sockets" limit_files 3
check "  and fails a private name, but does not deny it" is "code 2" ask udp full.office.test
limit_files 1024
check "  until it has sockets again" is 192.0.2.1 ask udp full.office.test

signal STOP office
check "the second server replaces a dead one" is 192.0.2.2 fresh both.test
began=$(date +%s%3N)
check "  for all names" is "code 3" ask udp db.office.test
goal "ms for a further question" $(($(date +%s%3N) - began)) 1000
signal CONT office
check "the first is used again" eventually 2 is 192.0.2.1 fresh both.test
check "  also for the name that was missing" is 192.0.2.1 ask udp db.office.test
signal KILL office
check "the second server replaces one with a closed port" is 192.0.2.2 ask tcp www.both.test
office
eventually 10 is 192.0.2.1 x 1 python3 "$SERVER" ask udp $OFFICE www.both.test
check "  and its answer has not stayed in the cache" is 192.0.2.1 ask udp www.both.test

servers $BRANCH $PUBLIC
check "a changed resolv.conf counts" eventually 5 is 192.0.2.3 ask udp www.both.test
for mood in code2 code5 lost; do
	check "one failed attempt loses no private name: $mood" is 192.0.2.3 fresh $mood.once.test
done
servers $OFFICE
eventually 5 is 192.0.2.1 fresh both.test
check "the only server's answer counts after glibc's first timeout" has '^192.0.2.3 ' resolve ms6000.branch.test

set_resolver "nameserver $BRANCH"$'\noptions timeout:30'
eventually 5 is 192.0.2.3 fresh both.test
ask udp lost.both.test >"$LAB_TMP/open" &
asker=$!
eventually 5 has $BRANCH x 1 ss -Hnu dst $BRANCH
servers $PUBLIC
eventually 5 is 192.0.2.2 fresh both.test
wait $asker
check "an open question moves to the new server" is 192.0.2.2 cat "$LAB_TMP/open"
check "no socket to a server stays open" eventually 5 is "" x 1 ss -Hntu state established dst 127.0.5.0/24
lab_end
