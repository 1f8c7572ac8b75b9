#!/bin/bash
# Exports and imports through a follower, with clients that stall or vanish, a full disk, a lost leader
# and a power cut. The volume is on host 3, whose data folder is a small disk.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archives.sh"
export LAB_DISK_MB=96
lab_begin 3
cd "$LAB_TMP" || exit 1

sum() { inside db 'md5sum payload'; }
size_of() { inside "$1" "wc -c <$1.z"; }
grows() { [ "$(size_of "$1")" -lt "$(size_of "$1")" ]; }
has_job() { has 'archive\.' staged 3; }
mark() { od -N8 <"$(volume_folder 3 data).generation"; } # the copies raise the step behind these
leader() { sb 1 node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^h\(.\) Leader$/\1/p'; }
is_ready() { is "Ready Ready Ready" eval "sb 1 node ls --format '{{.Status}}' | xargs"; }
remote() { x 0 env SWARMBOX_CERT_PATH="$PWD" "$SWARMBOX" -H "tcp://$("$LAB" ip 1):2376" volume "$@"; }
nothing_is_left() { eventually 10 is "" staged 3 && eventually 30 is "$SUM" sum; }
# export_outlasts_folder runs one more export. It succeeds if the node has deleted the staging
# folder of an earlier export.
EXPORTS=0
export_outlasts_folder() {
	sb 2 volume export -q small >/dev/null && [ "$(staged 3 | wc -l)" -lt $((++EXPORTS)) ]
}
# begin I COMMAND: runs the command for the volume on host I, through a pipe that this script holds as 7.
begin() {
	rm -f pipe && mkfifo pipe
	if [ "$2" = export ]; then
		sb "$1" volume export -q data >pipe 2>said &
		exec 7<pipe
		dd bs=1 count=1 status=none <&7 >piece.tar
	else
		sb "$1" volume import -q data <pipe 2>said &
		exec 7>pipe
		head -c 5000000 other.tar >&7
	fi
	CLIENT=$!
}
# ends STATUS REGEX: checks the exit status and the error of the command that `begin` has started.
ends() { exec 7>&- && exits "$1" wait "$CLIENT" && fails "$2" sh -c 'cat said; false'; }

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "manager $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
mkdir first other large
head -c 12000000 /dev/urandom >first/payload
head -c 12000000 /dev/urandom >other/payload
head -c 100000000 /dev/urandom >large/payload
for name in first other large; do tar -C $name -cf $name.tar .; done
head -c 5000000 other.tar >cut.tar
SUM=$(cd first && md5sum payload)

check "a new volume needs a host" fails "choose one with --node" sb 2 volume import data "$PWD/first.tar"
check "a restore before the deploy" sb 2 volume import --node h3 data "$PWD/first.tar"
check "a service with copies" counter_service db data --copy-every 1s --label swarmbox.copy.wait=1h
check "starts on that content" is "$SUM" sum
check "another service shares the volume" counter_service side data
check "and a container outside the swarm" d 3 run -d --name guest -v data:/data lab/box sh -c \
	'cd /data; while :; do printf x >>guest.a; printf x >>guest.z; usleep 300; done'
check "writes, too" eventually 10 inside db 'test -s guest.z'
MARK=$(mark)
for i in 1 2 3; do
	check "manager $i exports them at one moment" exports_one_moment $i data
	check "  and the small disk gets its room back" eventually 10 is "" staged 3
done
check "the generation is the same" is "$MARK" mark
check "an import waits for no container outside the swarm" fails "stop guest.*unchanged" \
	sb 2 volume import -q data "$PWD/other.tar"
d 3 rm -f guest >/dev/null
check "and changes nothing" nothing_is_left
check "another host does not get it" fails "is on h3" sb 2 volume import --node h1 data "$PWD/other.tar"
x 3 sh -c 'cd /var/lib/docker/volumes && mkdir small && mount -t tmpfs -o size=10m none small'
mkdir little && echo old >little/f && tar -C little -cf little.tar .
check "a volume on a small disk" sb 2 volume import --node h3 small "$PWD/little.tar"
check "has no room to unpack" fails "h3: .*disk.*unchanged" sb 2 volume import -q small "$PWD/other.tar"
check "and keeps its content" is old cat "$(volume_folder 3 small)/f"
check "and no archive" nothing_is_left
# A rename cannot cross a mount point, so the files are staged in the data folder, and the import
# copies them.
x 3 sh -c "mkdir $PWD/mounted && mount -t tmpfs none $PWD/mounted"
check "a full data folder" fails "h3: .*disk.*unchanged" sb 2 volume import -q --node h3 "$PWD/mounted" "$PWD/large.tar"
check "changes nothing" nothing_is_left
check "a volume needs no room there" sb 2 volume import -q --node h3 large "$PWD/large.tar"
check "and is whole" cmp large/payload "$(volume_folder 3 large)/payload"
unpacked() { x 3 find /var/lib/docker -maxdepth 3 -name 'swarmbox-archive.*'; }
check "a truncated archive" fails "truncated.*unchanged" sb 2 volume import -q large "$PWD/cut.tar"
check "leaves nothing in the engine's folder" eventually 10 is "" unpacked
check "a container uses the small volume" d 3 run -d --rm -v small:/data lab/box sleep 1000
check "exports without a pause do not put off the deletion" eventually 10 export_outlasts_folder
check "and leave nothing" nothing_is_left

begin 2 export
check "a stalled export keeps its blocks" has_job
check "but no task frozen" eventually 5 grows side
check "and no other export waiting" exports_one_moment 2 data
exec 7<&-
wait "$CLIENT"
check "and ends with its reader" nothing_is_left
begin 2 import
check "an import that has begun" has_job
sb_signal 2 KILL ' volume import '
exec 7>&-
wait "$CLIENT"
check "ends with its client" nothing_is_left

check "the first manager leads" is 1 leader
begin 2 export
sb_kill 1
cat <&7 >>piece.tar
check "an export fails with the leader" ends 1 "not complete"
check "and tar notices" exits 2 tar -tf piece.tar
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -keyout ca.key -out ca.pem 2>/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=lab -keyout key.pem -out cert.pem \
	-CA ca.pem -CAkey ca.key -addext "subjectAltName=IP:$("$LAB" ip 1)" -addext basicConstraints=CA:false 2>/dev/null
check "the manager returns, with a port for clients" sb 1 manager --foreground=false --host tcp://0.0.0.0:2376 \
	--tlscacert "$PWD/ca.pem" --tlscert "$PWD/cert.pem" --tlskey "$PWD/key.pem"
check "and nothing is left" nothing_is_left

check "all are ready" eventually 30 is_ready
begin 2 import
"$LAB" crash 3
check "a power cut ends an import" ends 1 "unchanged"
check "a host that is away gets none" eventually 30 fails "h3.*not connected" sb 2 volume import -q data "$PWD/other.tar"
"$LAB" boot 3
check "the host returns" start 3
check "with the old data" nothing_is_left
check "and takes an import from another computer" remote import data "$PWD/other.tar"
SUM=$(cd other && md5sum payload)
check "whole" nothing_is_left
check "which gets it back" remote export data "$PWD/back.tar"
check "as it was" sh -c 'tar -xOf back.tar ./payload | cmp - other/payload'
lab_end
