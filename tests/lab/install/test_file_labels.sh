#!/bin/bash
# The labels that swarmbox sets for SELinux, and the doctor's question to it. An imitation: this kernel
# need not run SELinux to keep labels, but then no file inherits one. test_selinux.sh has the real thing.
# shellcheck disable=SC2016,SC2317 # the host's shell expands these, and check calls the functions
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 1

type_of() { x 1 python3 -ISc 'import os, sys; print(os.getxattr(sys.argv[1], "security.selinux").decode().split(":")[2])' "$1"; }
# The mock iptables records whether its output is a file, which SELinux would deny.
start_as_initrc() {
	install -D /dev/stdin "$LAB_TMP/bin/iptables" <<-END
		#!/bin/sh
		[ -f /proc/\$\$/fd/1 ] && kind=file || kind=other
		echo \$kind >>$LAB_TMP/outputs
		exec $(command -v iptables) "\$@"
	END
	x 1 env "PATH=$LAB_TMP/bin:$PATH" setsid -f unshare -m sh -c 'mkdir /run/attr &&
		echo system_u:system_r:initrc_t:s0 >/run/attr/current &&
		mount --bind /run/attr /proc/$$/attr && exec "$0" manager' "$SWARMBOX" &>/dev/null &&
		eventually 10 x 1 test -S /run/swarmbox/docker.sock
}
# An engine with SELinux, whose one container mounts that folder.
selinux_engine() {
	x 1 setsid -f python3 -ISc 'import json, socket, sys
task = {"Id": "1", "Labels": {"com.docker.swarm.service.name": "runs"}}
s = socket.socket(socket.AF_UNIX); s.bind("/run/selinux.sock"); s.listen()
while True:
	with s.accept()[0] as c:
		body = json.dumps([task] if b"/containers/json" in c.recv(4096) else
			{"SecurityOptions": ["name=selinux"], "Mounts": [{"Source": sys.argv[1], "RW": True}]}).encode()
		c.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
' "$1" &>/dev/null && eventually 20 x 1 curl -sf --unix-socket /run/selinux.sock http://engine/info
}
# doctor ENFORCES ALLOWED [LEVEL]: runs `doctor` under a mock SELinux policy. The policy allows the
# hexadecimal set of permissions ALLOWED, and gives new files LEVEL. Each query reads one answer of
# 511 bytes from a pipe.
doctor() {
	x 1 unshare -m sh -ec 'mount -t tmpfs policy /sys/fs; mkdir -p /sys/fs/selinux/class/file/perms; cd /sys/fs/selinux
		printf $1 >enforce; printf 6 >class/file/index; mkfifo access create; exec 3<>access 4<>create
		printf 2 >class/file/perms/read; printf 3 >class/file/perms/write; printf 27 >class/file/perms/entrypoint
		printf %-511s $2 $2 $2 $2 $2 >&3; printf %-511s u:r:t:${3:-s0} >&4
		"$0" doctor --engine unix:///run/selinux.sock || [ $? = 2 ]' "$SWARMBOX" "$@"
}

check "the host has labels" x 1 python3 -ISc 'import os; os.setxattr("/run", "security.selinux", b"system_u:object_r:var_run_t:s0")'
check "the daemon starts as under Debian's policy" start_as_initrc
check "  and lets the engine into its runtime folder" is container_runtime_t type_of /run/swarmbox
check "  but not to its keys" has "No data available" type_of /var/lib/swarmbox
check "init" sb 1 init --advertise-addr "$(address 1)"

project site ./data:/data
check "a project without files of a release" up
check "  has an own folder for containers" is container_file_t type_of $OWN/site
check "iptables writes to no file" is other sort -u "$LAB_TMP/outputs"
DATA=$OWN/site/project/data
check "an export" eval 'inside "echo row >/data/rows" && sb 1 volume export -q -o "$LAB_TMP/data.tar" $DATA'
check "an import after the folder has gone" eval 'far stop && x 1 rm -r $DATA && sb 1 volume import -q $DATA "$LAB_TMP/data.tar" && up'
check "  makes its files for containers" is container_file_t type_of $DATA/rows

check "an engine with SELinux" selinux_engine $DATA
check "the doctor names a mount that a task may only read" has "SELinux denies service runs its mount of $DATA" doctor 1 40053
check "  but none that it may write" not has SELinux doctor 1 40057
check "  and none if SELinux is permissive" not has SELinux doctor 0 0
check "it names a policy that gives new files their writer's categories" has "semodule -i" doctor 1 7 s0:c1,c2
check "a service that lacks its task" sb 1 service create -d --name waits --init --constraint node.hostname==none \
	--mount type=bind,src=$DATA,dst=/data,ro lab/box
check "  has its mount named, too" eventually 10 has "SELinux denies service waits its mount" doctor 1 0
check "  and its init" has "SELinux denies service waits .*'init: true'" doctor 1 3ffffff
check "  unless the policy allows that" not has SELinux doctor 1 4000007
lab_end
