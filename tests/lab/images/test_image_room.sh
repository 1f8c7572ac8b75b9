#!/bin/bash
# A backup and a recovery of a built image check the engine's room first.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images.sh
. "$LAB_TREE/tests/lab/images.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 0
hosts_of classic || lab_end
REFUSAL="the node's disk is almost full: the image needs [0-9]+ MB, but only [0-9]+ MB are available; make room on the disk of"

recover() { sb 1 offsite recover -y --key-file ../recovery.key --nodes 1 "$DESTINATION"; }

mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
echo 'services: {web: {build: ., restart: always, stop_signal: SIGKILL, network_mode: none, volumes: ["www:/www"]}}
volumes: {www: {}}' >compose.yaml
printf 'FROM lab/box\nCOPY vendor version /\n' >Dockerfile
head -c 8000000 /dev/urandom >vendor
echo 1 >version
folder_start
check "a swarm" sb 1 init
check "  with a built image" sb 1 compose up --wait
check "restic" restic_image 1
check "the engine has little room" shrink 1
check "backups begin" offsite_enable --schedule @yearly
grep -o 'SWMKEY-[^ ]*' "$LAB_TMP/out" >../recovery.key
check "  and name that disk" eventually 120 has "$REFUSAL $SMALL" sb 1 offsite status
check "with room, a run succeeds" eval 'eventually 120 offsite_is_idle && grow 1 && offsite run'

check "a blank host with little room" eval 'host_clean 1 && restic_image 1 && shrink 1'
check "  names that disk in a recovery" has "$REFUSAL $SMALL" recover
check "a blank host with room" eval 'grow 1 && host_clean 1 && restic_image 1'
recover >../recovered 2>&1 &
while kill -0 $! 2>/dev/null; do sb 1 health; lab_pause; done >../health 2>&1
check "  recovers" wait $!
check "  as health has said" has 'being recovered from its backup' cat ../health
check "  without advice to build, or to give data up" not grep -E 'build and deploy|volume forget' ../health
check "  with the image" eventually 60 is 1 versions shop_web 1
lab_end
