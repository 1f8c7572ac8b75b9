#!/bin/bash
# One case on real engines for each of swarmbox's six promises. This is the lab of `make check`, so
# it needs only the engine and the lab's own tools. The other files have the rarer cases.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 2

mkdir "$LAB_TMP/shop"
cat >"$LAB_TMP/shop/compose.yml" <<'END'
services:
  db:
    image: lab/box
    restart: unless-stopped
    volumes: ["rows:/data"]
  web:
    image: lab/box
    restart: unless-stopped
    ports: ["8080:80"]
    mem_limit: 64m
    environment: [RELEASE=1]
volumes: {rows: {}}
END
compose() { sb 1 compose -f "$LAB_TMP/shop/compose.yml" "$@"; }
edit() { sed -i "$1" "$LAB_TMP/shop/compose.yml"; }
available() { sb 1 node update --availability "$2" "$1"; }
add_row() { compose exec -T db sh -c "echo $1 >>/data/rows && sync"; }
rows() { compose exec -T db sh -c 'xargs </data/rows'; }
page() { x 0 curl -sSf -m 2 "http://$("$LAB" ip 1):8080/cgi-bin/who"; }
release() { compose exec -T web env | grep RELEASE; }
container() { d "$1" ps -q --filter "name=shop_$2"; }
containers() { d 1 ps -q && d 2 ps -q; }
# shellcheck disable=SC2016 # for the inner shell
without_devices() { x 1 unshare -m sh -c 'mount -t tmpfs none /dev && exec "$@" 2>&-' - "$SWARMBOX" "$@"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "only the worker takes tasks" available h1 pause
check "a project" compose up -d
check "  serves its page" eventually 10 page
check "  and stores a row" add_row one
check "the manager takes tasks again" available h1 active

# ---- 2. A setting is applied, or named.
check "the engine has the limit" is 67108864 d 2 inspect -f '{{.HostConfig.Memory}}' "$(container 2 web)"
edit s/mem_limit/mem_limt/
check "a misspelt key is named" fails 'compose.yml:10:.*mem_limt' compose up -d
edit s/mem_limt/mem_limit/

# ---- 1. Data is never left behind.  3. "All is well" is true.
check "all is well" eventually 10 has '^All is well' sb 1 health
check "the volume's host is drained" available h2 drain
check "  health names the service, the host and the way out" \
	eventually 10 has 'project shop .*\(db\).*h2.*swarmbox compose -p shop move' sb 1 health
check "  no empty volume is made elsewhere" is "" d 1 volume ls -q
check "  the way out works" sb 1 compose -p shop move h1
check "  with the row" eventually 10 is one rows
check "  and all is well again" eventually 10 has '^All is well' sb 1 health

# ---- 6. A change that cannot work does no harm, and a reported success is true.
before=$(containers)
edit 's,image: lab/box,image: lab/nowhere,'
check "a release without its image fails" exits 1 compose up -d
check "  and touches no container" is "$before" containers
edit 's,lab/nowhere,lab/box,; s/RELEASE=1/RELEASE=2/'
check "a good release" compose up -d
check "  runs when up returns" is RELEASE=2 release
check "  and serves" eventually 5 page
check "a dump without an input is whole" is 100000 eval 'compose exec -T db seq 100000 <&- | wc -l'
check "an export without a standard error is whole" is one eval 'sb 1 volume export shop_rows 2>&- | tar -xO'
check "  also where /dev/null is missing" is one eval 'without_devices volume export shop_rows | tar -xO'
check "  where a program's errors are discarded" is out \
	eval 'without_devices service exec shop_db sh -c "echo err >&2; echo out" <&-'

# ---- 5. A swarm is never less reliable than one host.
check "another row" add_row two
check "the daemon is killed" sb_kill 1
check "  the page is still served" page
check "the host loses its power" "$LAB" crash 1
check "  and boots" "$LAB" boot 1
check "  its daemon starts, without standard descriptors" eval 'start 1 <&- >&- 2>&-'
check "  the page returns" eventually 20 page
check "  and so do the rows" eventually 10 is "one two" rows

# ---- 4. An upgrade is safe.
before=$(containers)
check "an upgrade" sb 1 upgrade "$(version_new next)"
check "  reaches both nodes" is "next next" echo "$(version_running 1) $(version_running 2)"
check "  and replaces no container" is "$before" containers
golden=$LAB_TREE/tests/golden/$RELEASE
check "the worker leaves" sb 2 leave
check "  and stops" sb_kill 2 TERM
check "a backup of the last release is restored there" sb 2 restore \
	--key-file "$golden/manager.backup.key" "$golden/manager.backup"
check "  and starts" sb 2 init --force-new-cluster --advertise-addr "$(address 2)"
check "  with all its services" is "$(grep -c '^{"Kind":"service"' "$golden/manager.state")" \
	eval 'sb 2 service ls -q | wc -l'
lab_end
