#!/bin/bash
# The lab itself, on which all other tests depend.
. "$(dirname "$0")/../lib.sh"
lab_begin 2 --live-restore

pid() { d "$1" inspect -f '{{.State.Pid}}' web; }
ids() { for i in 1 2; do d $i info -f '{{.ID}}'; done | sort -u | wc -l; }
who() { x "$1" curl -s -m 1 "http://$2/cgi-bin/who"; }
login_files() { x "$1" sh -c 'cat /root/.bashrc /root/.profile 2>/dev/null; true'; }
# writes_apart CMD...: the files that a shell behind CMD writes do not appear on this machine.
writes_apart() {
	local file status=0 files=({/usr,/usr/local/bin,/etc}/"swarmbox-lab-$$")
	"$@" sh -ec 'for file; do echo x >"$file"; done' - "${files[@]}" || status=1
	for file in "${files[@]}"; do
		[ ! -e "$file" ] || { rm -v "$file"; status=1; }
	done
	return $status
}

check "an engine of each host's own" is 2 ids
check "a container on each" d 1 run -d --name web -p 80:80 --restart always lab/box
check "and on the other" d 2 run -d --name web -p 80:80 --restart always lab/box
check "a client on the wire" eventually 5 who 0 "$("$LAB" ip 1)"
check "host to host" eventually 5 who 1 h2
check "no registry" has "connection refused" d 1 pull nowhere.test/nothing
hub="connection refused"
[ "${LAB_STORE:-}" != containerd ] || hub="401 Unauthorized"
check "and no image at Docker Hub" has "$hub" d 1 pull nowhere/nothing

for i in 0 1; do check "host $i cannot write this machine's /usr and /etc" writes_apart x $i; done
check "nor can a command in a container's network" writes_apart x 1 nsenter -t "$(pid 1)" -n
check "a login runs nothing of this machine's" is "" login_files 1
check "nor a container that mounts them" \
	writes_apart d 2 run --rm -v /usr:/usr -v /etc:/etc --entrypoint /bin/env lab/box PATH=/bin

first=$(pid 1)
check "the engine stops" "$LAB" stop 1
check "its container lives" x 1 kill -0 "$first"
check "the engine starts" "$LAB" start 1
check "and finds its container" is "$first" pid 1
check "the engine is killed" "$LAB" kill 1
check "its container lives" x 1 kill -0 "$first"
check "the engine starts" "$LAB" start 1
check "and finds its container" is "$first" pid 1

check "cut" "$LAB" cut 2
check "is silent" exits '7|28' who 1 h2
check "and not seen from inside" is 1 x 2 cat /sys/class/net/eth0/carrier
check "heal" "$LAB" heal 2
check "is heard again" eventually 5 who 1 h2

x 2 sh -c 'echo kept >/var/lib/swarmbox/file; echo lost >/run/file'
check "power off" "$LAB" crash 2
check "is silent" exits '7|28' who 1 h2
check "power on" "$LAB" boot 2
check "the disk is kept" is kept x 2 cat /var/lib/swarmbox/file
check "and /run is not" not x 2 test -e /run/file
check "the container comes back" eventually 5 who 1 h2
check "the disk is the host's own" not x 1 test -e /var/lib/swarmbox/file

check "clean" host_clean 2
check "no container" is 0 running 2 -a
check "an empty disk" not x 2 test -e /var/lib/swarmbox/file
check "the image is there" d 2 run --rm lab/box true

left() {
	find /run/netns /sys/fs/cgroup -maxdepth 2 -ignore_readdir_race \( -name "$LAB_NAME" -o -name "$LAB_NAME-h*" \) &&
		test ! -e "$("$LAB" dir 1)"
}
wire=$("$LAB" pid 0)
check "down" "$LAB" down
check "ends the wire's process" eventually 5 not test -e "/proc/$wire/ns/mnt"
check "leaves nothing" is "" left
check "down again" "$LAB" down

LAB_INIT=systemd check "a host with systemd" "$LAB" up 1
check "cannot write this machine's /usr and /etc" writes_apart x 1
check "and a login runs nothing of this machine's" is "" login_files 1
lab_end
