#!/bin/bash
# Under systemd, a job that is killed does not stop the node, also with the unit of 0.7, and lb has its
# descriptors. systemd sees the kernel's kills only with cgroup v2, so this asks it for its policy.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/install/daemon_service.sh
. "$(dirname "$0")/daemon_service.sh"
old_unit=$(git -C "$LAB_TREE" show 25d82f3d:tools/units/swarmbox.service) ||
	{ unavailable "the unit" "it needs git's history ('git fetch --unshallow')"; lab_end; }
LAB_INIT=systemd lab_begin 1
put_binary /root/swarmbox

setting() { x 1 systemctl show --value -p "$1" swarmbox; }
# open_files PID COLUMN: prints the process's limit of open files. COLUMN is 4 for the soft limit,
# and 5 for the hard one.
open_files() { x 1 awk "/^Max open files/ { print \$$2 }" "/proc/$1/limits"; }
at_most() { echo $(($1 < $2 ? $1 : $2)); }
# Starts an export job that stays alive, because its client does not read.
begin_job() {
	run 'setsid -f sh -c "swarmbox volume export -q /srv/shop/data | sleep 1000" >/root/export.log 2>&1' &&
		eventually 10 job || ! run cat /root/export.log
}
job() { run 'for p in $(pgrep swarmbox); do ! grep -qx 1000 /proc/$p/oom_score_adj || echo $p; done' | grep -m 1 .; }
# systemd stops the unit when the OOM killer kills a process in its cgroup, unless OOMPolicy is
# `continue`.
survives_kill() {
	local groups
	groups=$(x 1 cat "/proc/$(job)/cgroup") || return
	is continue setting OOMPolicy || not has '^0::.*swarmbox\.service' echo "$groups"
}
kill_job() {
	local pid first
	pid=$(job) && first=$(daemon 1 | sort -n | head -n 1) && run "kill -9 $pid" &&
		eventually 10 not x 1 test -e "/proc/$pid" && is "$first" setting MainPID
}

check "the service" x 1 /root/swarmbox daemon install
check "  with a swarm" run swarmbox init
check "  and a project" shop_up swarmbox
check "  which serves" eval 'order one && eventually 10 serves one'
run 'head -c 30M /dev/urandom >/srv/shop/data/large'

check "a container uses the socket" d 1 run --rm -v /run/swarmbox:/run/swarmbox -v /root/swarmbox:/swarmbox \
	lab/box /swarmbox swarm join-token -q worker
check "  and the audit log does not blame root" has 'container@h1 +swarm join-token' run swarmbox audit -n 1

check "the unit has descriptors for the manual's connections" test "$(setting LimitNOFILE)" -ge 266880
check "  which lb takes, as far as this machine has them" is "$(at_most "$(open_files 1 5)" 266880)" \
	open_files "$(x 1 pgrep -of '^swarmbox lb ')" 4
check "a job runs" begin_job
check "  in the unit's group" has 'swarmbox\.service' x 1 cat "/proc/$(job)/cgroup"
check "  whose kill systemd would ignore" survives_kill
check "  and which the node outlives" under_requests kill_job

x 1 sh -c 'cat >/etc/systemd/system/swarmbox.service' <<<"${old_unit//@BIN@//usr/local/bin}"
check "the unit of 0.7" run 'systemctl daemon-reload && systemctl restart swarmbox'
check "  stops at a kill" is stop setting OOMPolicy
check "  and the node reaches its engine again" eventually 20 run 'swarmbox volume export -q /srv/shop/data >/dev/null'
check "  without a job" eventually 10 not job
check "a job runs" begin_job
check "  whose kill systemd would not see" survives_kill
check "  and which still ends with the service" eval 'run systemctl stop swarmbox && eventually 10 not job'
lab_end
