#!/bin/bash
# Hosts that lack things, and what `swarmbox doctor` says there: a read-only root without /tmp, 64 MB
# of memory, a full and a slow disk, clocks in 1970. Then Debian's kernel without its modules, in a
# virtual machine. test_data_path.sh shows what works without nftables and VXLAN.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/../swarm.sh"
if [[ $SWARMBOX != */clock/swarmbox ]]; then
	SWARMBOX=${SWARMBOX%/*}/clock/swarmbox
	NODE_COMMAND=("$SWARMBOX")
	make -s -C "$LAB_TREE" BUILD="${SWARMBOX%/clock/*}" "$SWARMBOX" || exit 1
fi
LAB_DISK_MB=160 lab_begin 2
served() { x 0 curl -sf -m 2 "http://$("$LAB" ip "$1"):8080/cgi-bin/who"; }
check "the doctor finds nothing on a good host" sb 1 doctor

# Host 1's daemon lives in a read-only container that has the host's programs, but no /tmp.
for i in 1 2; do clock_set $i $((-EPOCHSECONDS)); done
check "an empty image" eval 'tar -c -T /dev/null | d 1 import - empty'
check "a daemon with 64 MB and a read-only root" d 1 run -d --name node --restart on-failure \
	--cap-add NET_ADMIN --net host --pid host --device /dev/net/tun \
	--read-only --memory 64m --memory-swap 64m -e CLOCK_STEP=/clock -v "$LAB_TMP/clock1:/clock" \
	$(for f in /usr /bin /sbin /lib /lib64 /etc/alternatives; do echo "-v $f:$f:ro"; done) \
	-v "$SWARMBOX:/swarmbox:ro" -v /run:/run:rshared -v /var/lib/swarmbox:/var/lib/swarmbox \
	empty /swarmbox manager --engine unix:///run/docker.sock
check "answers" eventually 20 has inactive sb 1 info
check "the doctor names a read-only folder" has "cannot write to /data/x: Read-only" \
	d 1 exec node /swarmbox doctor --data-dir /data/x
check "in 1970 it creates no swarm" fails "clock is not set" sb 1 init
clock_set 1 0
check "with the date it does" sb 1 init --advertise-addr "$(address 1)"
node_start 2
clock_set 1 $((-EPOCHSECONDS))
check "a manager in 1970 issues no certificate" has "manager's clock is not set" \
	join 2 --token "$(token 1 worker)" "$(address 1)"
clock_set 1 0
check "a host in 1970 joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "and is named" has "h2: its clock is not set" sb 1 network doctor
check "a secret" eval 'echo word | sb 1 secret create key -'
check "a network" sb 1 network create -d overlay back
check "a service on both" sb 1 service create --name web --mode global --secret key --network back -p 8080:80 lab/box
{ echo services:; seq -f '  s%g: {image: lab/box, deploy: {replicas: 0}}' 200; } >"$LAB_TMP/many.yml"
check "200 more services" sb 1 stack deploy --detach --resolve-image never -c "$LAB_TMP/many.yml" many
check "an upgrade" sb 1 upgrade "$(version_new two)"
check "the memory was enough" is "false 0" d 1 inspect -f '{{.State.OOMKilled}} {{.RestartCount}}' node

for i in 1 2; do x $i sh -c 'cat /dev/zero >/var/lib/swarmbox/fill 2>/dev/null; sync -f /var/lib/swarmbox'; done
check "the doctor names a full disk" has "only [0-9] MB left in /var/lib/swarmbox" sb 2 doctor
check "an upgrade stops there" has "0 of 1 nodes: .*No space left" sb 1 upgrade --node h2 "$(version_new three)"
check "a worker restarts with it" eval 'node_term 2 && node_start 2'
check "a manager that restarts" d 1 restart node
check "says why it only reads" eventually 20 has "raft/.*No space left" d 1 logs node
check "and lists the services" eventually 20 has web sb 1 service ls
for i in 1 2; do
	check "host $i serves" eventually 20 served $i
	x $i rm /var/lib/swarmbox/fill
done
check "with room, the swarm takes changes" eventually 60 sb 1 service update --detach --label-add a=b web
slow_doctor() {
	x 2 sh -c "sleep 3; $SWARMBOX doctor" &
	sleep 0.5 && "$LAB" slow 2 2 && wait $!
}
check "the doctor names a slow disk" has "its disk needs [0-9]+ ms" slow_doctor
"$LAB" slow 2 0

check "an engine enters swarm mode" d 2 swarm init --advertise-addr 127.0.0.1 --listen-addr 127.0.0.1:2400
check "the doctor names that" has "Docker's swarm mode" sb 2 doctor

# The kernel leaves 64 MB of this memory.
bare_kernel() (
	cd "$LAB_TMP" && mkdir -p root/{proc,run} && cp "$SWARMBOX" "$(command -v busybox)" root &&
	apt-get download "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/ *Depends: //p')" &&
	dpkg-deb --fsys-tarfile ./*.deb | tar -xO --wildcards './boot/vmlinuz*' >kernel || exit
	printf '#!/busybox sh\n/busybox mount -t proc proc /proc\n/swarmbox doctor\necho status $?\n' >root/init
	chmod +x root/init
	(cd root && find . | busybox cpio -o -H newc) >initrd
	timeout 300 qemu-system-x86_64 -m 100 -rtc base=1970-01-02 -nic none -display none -serial file:console \
		-no-reboot -kernel kernel -initrd initrd -append 'console=ttyS0 loglevel=0 panic=-1 nokaslr'
)
check "a small machine boots without modules" bare_kernel
for want in "no engine" "MB of memory" "Install iptables" WireGuard "clock is not set" "refuses nftables" \
	"refuses VXLAN" "lacks br_netfilter" "status 2"; do
	check "  the doctor says: $want" grep "$want" "$LAB_TMP/console"
done
lab_end
