#!/bin/bash
# lb, the tunnel, dns and transfers have only what they need. The hosts run the systemd unit.
# Host 2 begins with the last release, and returns to it at the end.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
export LAB_INIT=systemd
lab_begin 2
RELEASED=${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox
check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end

LB=65520 TUNNEL=65521 DNS=65534
PROGRAM=/usr/local/bin/swarmbox
sb() { x "$1" "$PROGRAM" "${@:2}"; }
install_on() { x "$1" sh -c "cat >$PROGRAM.new && chmod +x $PROGRAM.new && mv $PROGRAM.new $PROGRAM" <"$2"; }
run_unit() {
	x "$1" sh -c "[ -e /dev/net/tun ] || { mkdir /dev/net && mknod /dev/net/tun c 10 200; }"
	install_on "$1" "$2" || return
	sed s,@BIN@,/usr/local/bin, "$LAB_TREE/tools/units/swarmbox.service" |
		x "$1" sh -c 'cat >/etc/systemd/system/swarmbox.service; systemctl -q start swarmbox'
	eventually 20 has inactive sb "$1" info
}
# change_to I BINARY: the daemon executes that binary, while the helpers of the former binary keep
# running.
change_to() { install_on "$1" "$2" && x "$1" systemctl reload swarmbox; }
# look I APPLET WHAT [ARG]: see look.py.
look() { x "$1" /usr/bin/python3 - "${@:2}" <"$LAB_TREE/tests/lab/sandbox/look.py"; }
pids() { x "$1" pgrep -f '^swarmbox (lb|dns|tunnel) '; }
page() { x "$1" curl -sf -m 2 "http://127.0.0.1:$2/cgi-bin/who"; }
secure_page() { x "$1" curl -sf -m 2 --cacert /root/site --resolve shop.test:443:127.0.0.1 https://shop.test/cgi-bin/who; }
task() { d "$1" ps -q --filter label=com.docker.swarm.service.name=web | head -1; }
through_tunnel() {
	d 1 exec "$(task 1)" timeout 2 wget -q -O - \
		"http://$(d 2 inspect -f '{{.NetworkSettings.Networks.inner.IPAddress}}' "$(task 2)")/cgi-bin/who"
}
serves() {
	check "  HTTPS is served" eventually 20 secure_page 2
	check "  the tunnel carries packets" eventually 20 through_tunnel
}

check "host 1 runs the unit" run_unit 1 "$SWARMBOX"
check "host 2, too" run_unit 2 "$RELEASED"
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "and may have certificates" sb 1 node update --label-add swarmbox.tls=true h2
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=site \
	-addext subjectAltName=DNS:shop.test -keyout - -out - 2>/dev/null >"$LAB_TMP/site"
for i in 1 2; do x $i sh -c 'cat >/root/site' <"$LAB_TMP/site"; done
check "a certificate" sb 1 secret create site /root/site
check "a task's secret" x 1 sh -c "echo Geheimnis | $PROGRAM secret create word -"
check "an encrypted network" sb 1 network create -d overlay --opt encrypted inner
check "a service with all three" sb 1 service create -q --name web --mode global --secret word \
	--network inner --stop-signal KILL -l swarmbox.http.host=shop.test -l swarmbox.http.port=80 \
	-l swarmbox.http.certificate=site -l swarmbox.http.access-log=common lab/box
serves

# ---- transfers ----

hosts() { sb 1 service exec db cat /data/hosts | xargs; }
copy() { sb 1 service ps -f desired-state=running --no-trunc --format '{{.VolumeCopy}}{{.Error}}' db; }
d 1 tag lab/box lab/own
# shellcheck disable=SC2016 # the task's shell expands it
check "a task on the worker, with the manager's image" sb 1 service create -q --name db \
	--constraint node.hostname==h2 --copy-every 1s --stop-signal KILL --hostname '{{.Node.Hostname}}' \
	--mount source=db,target=/data,volume-slot lab/own sh -c \
	'cd /data; hostname >>hosts; mkdir -p d; ln hosts d/$$.$RANDOM; chown 70:70 . hosts; exec sleep 1000'
check "may move" sb 1 service update -q --constraint-rm node.hostname==h2 db
check "its volume is copied" eventually 30 has "^on h1" copy
# move_to I: moves the task to host I, and leaves the other host free to hold its copy.
move_to() {
	sb 1 service update -q --constraint-add "node.hostname==h$1" db &&
		sb 1 service update -q --constraint-rm "node.hostname==h$1" db
}

check "the task moves to the manager" move_to 1
check "  and is copied from there" eventually 30 has "^on h2" copy
check "  with its data" eventually 10 has "^h2( h2)* h1" hosts

# ---- the helpers ----

check "host 2 is upgraded in place" change_to 2 "$SWARMBOX"
for i in 1 2; do
	check "host $i: lb has its own user" eventually 20 is "$LB net_bind_service filtered" look $i lb rights
	check "  the tunnel another" eventually 20 has "^$TUNNEL (net_admin )?filtered$" look $i tunnel rights
	check "  and dns a third" eventually 20 is "$DNS net_bind_service filtered" look $i dns rights
	check "  the runtime folder has the task's secret" x $i grep -rq Geheimnis /run/swarmbox/tasks
	for applet in lb tunnel; do
		check "  $applet has a root folder" is /run/swarmbox/netmap.json.$applet look $i $applet root
		check "    without that secret" is "" look $i $applet holders Geheimnis
		check "    and no descriptor of a folder" is "" x $i sh -c \
			"find -L /proc/\$(pgrep -f '^swarmbox $applet ')/fd/ -mindepth 1 -maxdepth 1 -type d"
	done
	check "  only lb has the certificate" is keys/keyring look $i lb holders "site LS0t"
	check "    not the tunnel" is "" look $i tunnel holders "site LS0t"
done
serves
check "the request log is kept" eventually 10 has " h2 web 200 .*cgi-bin/who" sb 1 service logs --requests web
check "a port below 1024 is published later" sb 1 service update -q --publish-add 81:80 web
check "  lb opens it" eventually 10 has '"swarmbox-lb"' x 2 ss -Hltnp sport :81
check "  and reports it" eventually 10 has '\b81\b' x 2 cat /run/swarmbox/netmap.json.status
check "  it is served" eventually 10 page 2 81
before=$(pids 2)
check "a promotion starts the daemon's program again" sb 1 node promote h2
check "  as a manager" eventually 30 sb 2 node ls
check "  which keeps the helpers" always 2 is "$before" pids 2
check "  and becomes a worker again" eventually 20 sb 1 node demote h2
x 1 systemd-run -q --unit alone "$PROGRAM" lb --listen :82 --backend 127.0.0.1:81
check "lb with flags alone serves" eventually 10 page 1 82
check "  as lb's user" is "$LB net_bind_service filtered" look 1 "lb --listen" rights
x 1 systemctl stop alone

# ---- each kind of transfer, blocked halfway so that its process can be examined ----

sb 1 swarm ca | x 1 sh -c 'cat >/root/root.crt'
check "the manager's daemon has the authority's key" is present look 1 manager authority /root/root.crt
check "  and the node's" is present look 1 manager node_key
check "the manager's binary is replaced by another program" install_on 1 /bin/false
PROGRAM=/usr/local/bin/client
install_on 1 "$SWARMBOX"
install_on 2 "$SWARMBOX"
# examine I NAME RIGHTS DESCRIPTORS [PROCESS]: checks the rights, the open descriptors and the
# command line of a transfer process on host I.
examine() {
	local process=${5:-transfer}
	check "$2" eventually 30 is "$3" look "$1" "$process" rights
	check "  its descriptors" eventually 10 is "$4" look "$1" "$process" descriptors
	check "  it has no options or environment" is "swarmbox transfer" look "$1" "$process" command
	[ "$1" = 1 ] || return 0
	check "  it lacks the authority's key" is absent look 1 "$process" authority /root/root.crt
	check "  and the node's" eventually 10 is absent look 1 "$process" node_key
	check "  it runs the daemon's binary" is "/usr/local/bin/swarmbox (deleted)" look 1 "$process" program
}
SLOT=/var/lib/swarmbox/copies/ OUTPUT="pipe pipe pipe"
# hold I: locks the folder that receives the volume's copy on host I, so that the receiving process
# waits after its handshake.
hold() { x "$1" sh -c 'systemd-run -q --unit hold flock /var/lib/swarmbox/copies/?* sleep 1000'; }
# block I: replaces the volume's generation file with a FIFO, so that a job waits when it opens the
# file.
mark() { echo "$(d "$1" volume inspect -f '{{.Mountpoint}}' db.1).generation"; }
block() {
	local mark
	mark=$(mark "$1") && x "$1" sh -c "cp $mark $mark.kept; mkfifo $mark.fifo && ln $mark.fifo $mark.new && mv $mark.new $mark"
}
unblock() { x "$1" sh -c "mv $(mark "$1").kept $(mark "$1") || rm $(mark "$1"); : 3<>$(mark "$1").fifo; rm $(mark "$1").fifo"; }
# Only changed data starts a transfer.
change() { x 1 touch "$(d 1 volume inspect -f '{{.Mountpoint}}' db.1)/changed"; }

hold 2
change
examine 2 "the receiver of a volume has no capability" "0 filtered" "$SLOT $OUTPUT socket"
check "  and only the slot's folder" has '^/var/lib/swarmbox/copies/[a-z0-9]{25}$' look 2 transfer root
examine 1 "nor has its sender" "0 filtered" "$SLOT $OUTPUT socket"
check "  which has only that folder, too" has '^/var/lib/swarmbox/copies/[a-z0-9]{25}$' look 1 transfer root
block 1
change
x 2 systemctl stop hold
examine 1 "before that, it may read any owner's files" "0 dac_override sys_chroot filtered" "$SLOT $OUTPUT socket"
unblock 1

block 2
sb 1 service update -d --constraint-add node.hostname==h2 db >/dev/null
# The job locks the folder that contains the volume's generation file.
examine 2 "a restore may give files their owners" "0 chown dac_override fowner fsetid setfcap filtered" \
	"/var/lib/docker/volumes/db.1 $SLOT $OUTPUT"
unblock 2
check "the task has moved with its data" eventually 30 has "^h2.* h1.* h2$" hosts
check "  and its owners" is "70 70" eval 'sb 1 service exec db stat -c %u /data /data/hosts | xargs'
check "it may move again" sb 1 service update -q --constraint-rm node.hostname==h2 db
check "  and is copied" eventually 30 has "^on h1" copy
hold 1
examine 1 "a manager receives a volume" "0 filtered" "$SLOT $OUTPUT socket"
x 1 systemctl stop hold
check "the service ends" sb 1 service rm db
for i in 1 2; do check "host $i has no transfer left" eventually 20 is 0 x $i sh -c 'pgrep -cf "^swarmbox [t]ransfer"; true'; done

d 1 tag lab/box lab/next
# Makes the engine block when it saves the image's one layer. Stopping the engine would not work: it
# would soon be considered down, and no longer be a source.
parts=$(x 1 sh -c 'ls /var/lib/docker/image/*/layerdb/sha256/*/tar-split.json.gz')
check "the manager's engine is held up" x 1 sh -c \
	"mv $parts $parts.kept && mkfifo $parts && ln $parts $parts.fifo"
check "a service needs its image" sb 1 service create -d --name next --constraint node.hostname==h2 \
	--stop-signal KILL lab/next sleep 1000
disks=$(d 2 info -f '{{.DockerRootDir}}/{{.Driver}} {{.DockerRootDir}}/tmp')
examine 2 "the receiver of an image has no capability" "0 filtered" "$disks /var/lib/swarmbox/copies $OUTPUT socket"
receiver=$(x 2 pgrep -f '^swarmbox transfer')
x 2 kill -STOP "$receiver"
check "the engine continues" x 1 timeout $((10 + PATIENCE_S)) sh -c \
	"mv $parts.kept $parts && cat $parts >$parts.fifo && rm $parts.fifo"
examine 1 "nor has its sender" "0 filtered" "/var/lib/swarmbox/copies/ $OUTPUT socket socket socket" SENDER
check "  whose root folder is a removed one" has '/\.empty\.[0-9]+ \(deleted\)$' look 1 SENDER root
examine 1 "nor has the child for its exports" "0 filtered" "$disks /var/lib/swarmbox/copies $OUTPUT socket socket" EXPORTER
x 2 kill -CONT "$receiver"
check "the image arrives" eventually 30 is 1 running 2 --filter name=next

# ---- what the restrictions refuse ----

probe() { "$LAB_TMP/probe" "$1" "$LAB_TMP/site" "${@:2}"; }
has_landlock() { python3 -c 'import ctypes, sys; sys.exit(ctypes.CDLL(None).syscall(444, 0, 0, 1) < 2)'; }
check "a probe builds" gcc -O1 -D_GNU_SOURCE -I"$LAB_TREE/include" -o "$LAB_TMP/probe" \
	"$LAB_TREE/tests/lab/sandbox/probe.c" "$LAB_TREE/core/io/sandbox.c"
check "a server has IP sockets and files" is "ip outside end" probe serve
check "the kernel's tunnel also netlink" is "ip netlink outside end" probe interfaces
check "an image's receiver has unix sockets, and no files" is "unix end" probe engine
check "an image's sender has neither" is end probe none
mkdir "$LAB_TMP/folder" && touch "$LAB_TMP/folder/inside"
if has_landlock; then
	check "a restore has only its folders" is "inside end" probe restore "$LAB_TMP/folder"
else
	skip "a restore has only its folders" "the kernel lacks Landlock 2"
fi

PROGRAM=/usr/local/bin/swarmbox
check "host 2 returns to the released version" change_to 2 "$RELEASED"
check "  whose lb runs that binary" eventually 20 x 2 sh -c \
	'cmp /proc/$(pgrep -nf "^swarmbox lb")/exe "$0"' $PROGRAM
check "  as its user" eventually 20 is "$LB net_bind_service filtered" look 2 lb rights
serves
check "  it writes its status" eventually 10 has '\b81\b' x 2 find /run/swarmbox/netmap.json.status -type l -exec cat {} +
check "it is upgraded once more" change_to 2 "$SWARMBOX"
check "  lb has its own user again" eventually 20 is "$LB net_bind_service filtered" look 2 lb rights
serves
check "host 2 holds a copy, on an overlay file system" has manifest x 2 find /var/lib/swarmbox/copies
check "host 2 leaves" sb 2 leave --force
check "  and keeps no certificate" eventually 10 is "" x 2 find /run/swarmbox -name '*keyring*' -o -name netmap.json -o -name '*.lines'
check "  nor the copy" eventually 10 is "" x 2 ls /var/lib/swarmbox
PROGRAM=/usr/local/bin/client
check "  and can join again" join 2 --token "$(token 1 worker)" "$(address 1)"
lab_end
