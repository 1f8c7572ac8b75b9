#!/bin/bash
# The shop from a laptop, with tracked files in a writable ./conf: a release with a typo leaves nothing behind.
# shellcheck disable=SC2317,SC2016 # functions are called through check, and containers expand these
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/shop/shop.sh
. "$LAB_TREE/tests/lab/shop/shop.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
shop_begin 2
CONF=$OWN/shop/project/conf

must() {
	check "$@" && return
	{ sb 1 health; sb 1 stack ps --no-trunc shop; sb 1 volume ls; } 2>&1 | sed 's/^/      /'
	lab_end
}
web() { far exec -T web sh -c "cd /conf && $1"; }
files() { web 'find . -mindepth 1 | sort | xargs stat -c "%N %a %u" && cat settings theme state'; }
release() { commit -A && up --builder manager "$@"; }
keep_asking() { while [ ! -e "$LAB_TMP/enough" ]; do shop_route 1 version || echo failed; sleep 0.2; done; }
copied_at() { sb 1 volume inspect "$CONF" | grep -oP '"CopiedAt": *"\K[^"]*' | head -1; }
is_copied_after() { [ "$(date -d "$(copied_at)" +%s)" -gt "$1" ]; }

shop_checkout "$LAB_TMP/shop" && cd "$LAB_TMP/shop" && git init -q || exit
sed -i -e 's,^      - ./media:.*,&\n      - ./conf:/conf,' -e 's/^        swarmbox.http.port.*/&\n        swarmbox.copy: 5s/' compose.yaml
sed -i 's,^httpd,/conf/settings || exit\n&,' web/app/serve
mkdir -p conf/old && echo one | tee conf/theme >conf/old/page && ln -s old/page conf/link
printf '#!/bin/sh\ntrue\n' >conf/settings && chmod +x conf/settings

must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "the first release" eval 'release && shop_await 1 && shop_sell 1'
must "the application writes beside the tracked files" web 'echo mine >state && chown 7 settings'
first=$(files)

git rm -qr conf/old && mkdir conf/new && echo two | tee conf/theme >conf/new/page && ln -sf new/page conf/link
sed -i s/true/ture/ conf/settings
keep_asking >"$LAB_TMP/answers" 2>&1 &
asker=$!
check "a release with a typo undoes itself" has 'shop is rolled back to revision 1' exits 1 release --rollback-on-failure
touch "$LAB_TMP/enough" && wait $asker
check "  the site has served throughout" is 1 sort -u "$LAB_TMP/answers"
check "  the folder is as before" is "$first" files
must "it serves after a restart" eval 'far restart web && shop_await 1'
"$LAB" crash 1
must "a reboot" eval '"$LAB" boot 1 && sb 1 manager --foreground=false'
must "  it serves" eventually 90 shop_await 1
check "  with the same files" eventually 30 is "$first" files
check "  and its sale" eval 'shop_has_rows 1 && shop_has_files 1 media'

sed -i s/ture/:/ conf/settings
must "the corrected release has no conflict" release
second=$(files)
check "  and is whole" is 'link new settings state theme two' web 'echo * $(cat link)'

must "the application uses a store's name" web 'cd /data/media && mkdir .swarmbox-tracked && echo own >.swarmbox-tracked/a'
must "a second host" join 2 --token "$(token 1 worker)" "$(address 1)"
must "the folder moves" eval 'sb 1 volume move -q "$CONF" h2 && shop_await 1'
check "  as it is" is "$second" files
check "  and so does the application's" is own web 'cat /data/media/.swarmbox-tracked/a'
must "a rollback there" far rollback 1
check "  brings the first files" is "$first" files

must "the copy has those" eventually 60 is_copied_after $((EPOCHSECONDS + 1))
"$LAB" crash 2
must "the home is lost" sb 1 node rm --force h2
must "  the copy takes over" eventually 90 is "$first" files
must "a container changes a tracked file" web 'echo own >theme'
check "a rollback names it" has 'warning: .*/conf/theme' far rollback 4
check "  and brings only the others" is 'link new settings state theme two own mine' web 'echo * $(cat link theme state)'

store=$("$LAB" x 1 sh -c "dirname $OWN/shop/tracked-*/swarmbox-index")
must "the store's disk has only its reserve" "$LAB" x 1 sh -c "cd ${store:?} && mount -t tmpfs -o size=10m none $store &&
	cp -a . $store && fallocate -l 9800K $store/ballast"
must "  a rollback" far rollback 5
check "  brings its files" is one web 'cat link'
"$LAB" x 1 sh -c "cat /dev/zero >>$store/ballast" 2>/dev/null
check "on a full disk, a rollback warns" has 'files of another release' far rollback 6
must "  the site serves" shop_await 1
"$LAB" x 1 rm "$store/ballast"
check "  and the files follow once there is room" eventually 60 is two web 'cat link'
lab_end
