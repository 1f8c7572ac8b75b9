#!/bin/bash
# What test_mount_matrix.sh has no column for: broken releases, foreign content, labels, and a moved checkout.
# shellcheck disable=SC2317 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 1
check "init" sb 1 init --advertise-addr "$(address 1)"

# ---- a broken configuration ----

project broken ./app.conf:/app.conf:ro
sed -i 's,command: sleep 9999,command: sh /app.conf\, deploy: {update_config: {parallelism: 1}},' compose.yml
echo 'exec sleep 9999' >app.conf && commit .
check "a release on the manager, with a read-only file" near up -d --wait
echo 'exit 1' >app.conf
check "  the next one fails" exits 1 near up -d --rollback-on-failure
check "  and the good file is back" eventually 10 is 'exec sleep 9999' inside 'cat /app.conf'
check "  but not in the checkout" is 'exit 1' cat app.conf
sed -i 's/parallelism: 1/failure_action: rollback/' compose.yml && echo 'exec sleep 8888' >app.conf
check "  a service that rolls itself back" near up -d --wait
echo 'exit 1' >app.conf
check "  does so" exits 1 near up -d --wait
check "  to the good file" eventually 10 is 'exec sleep 8888' inside 'cat /app.conf'
check "  down" near down

project edited ./app.conf:/app.conf
check "two releases of a writable file" eval 'echo one >app.conf && commit . && up && echo two >app.conf && up'
inside 'echo mine >/app.conf' && sb 1 volume ls >/dev/null # which makes the node look
check "  a service's rollback names a task's change" has "keeps the present /app.conf" sb 1 service rollback edited_app
check "  and leaves it" is mine inside 'cat /app.conf'
binds ./app.conf:/app.conf:ro
check "to lock the file" up
aside=$(grep -oP 'no longer has its writable file /app.conf: .* remains in \K.*' "$LAB_TMP/out")
check "  says where that change remains" is mine x 1 cat "$aside"

project widened ./db/rows:/db/rows
check "a file's bind becomes its folder's" eval 'mkdir db && echo one >db/rows && commit . && up && binds ./db:/db && up'
inside 'sed -i s/one/two/ /db/rows'
check "  a rollback does not split the data" fails "has the data of widened_app in .*compose up" far rollback
check "  its advice works" eval 'binds ./db/rows:/db/rows && up && is two inside "cat /db/rows"'

# ---- replaced data ----

label() { x 1 python3 -ISc 'import os, sys; print(*{os.getxattr(p, "security.selinux").decode().strip("\0") for p in sys.argv[1:]})' "$@"; }
former() { sb 1 volume ls -f service=site_app --format '{{.Former}}' | xargs; }
SITE=$OWN/site/project/site CONTEXT=system_u:object_r:container_file_t:s0

project site ./site:/site
mkdir -p site/old/deep && echo one | tee site/index site/theme site/old/deep/page >/dev/null && commit site
check "tracked files in a writable folder" up
inside 'echo picture >/site/upload && echo mine >/site/theme'
check "an export" sb 1 volume export -q -o "$LAB_TMP/site.tar" "$SITE"
git rm -qr site/old && echo two | tee site/index site/theme site/new >/dev/null && commit site
check "a conflict names both ways out" fails "conflict: ./site/theme.*--keep-host-files.*--replace-host-files" up
check "  which exclude each other" fails "exclude each other" up --keep-host-files --replace-host-files
check "the release wins" up --replace-host-files
aside=$(grep -oP 'theme had other content on h1, which is kept in \K.*' "$LAB_TMP/out")
check "  the host's file is where it says" is mine x 1 cat "$aside"
check "  and no folder of the old release remains" is "index new theme upload" inside 'ls -A /site | xargs'

check "the folder has an SELinux label" x 1 python3 -ISc "import os; os.setxattr('$SITE', 'security.selinux', b'$CONTEXT\0')"
check "an import of the old content" eval "far stop && sb 1 volume import -q $SITE $LAB_TMP/site.tar"
check "  gets that label" is $CONTEXT label "$SITE" "$SITE/upload" "$SITE/old/deep/page"
check "up has no conflict" up
aside=$(grep -oP 'had other content on h1, which is kept in \K.*' "$LAB_TMP/out")
check "  and sets only the host's own change aside" is mine x 1 cat "$aside"
check "  the release is whole" is "index:two new:two theme:two upload:picture" inside 'cd /site && grep -r . * | xargs'
inside 'echo again >/site/theme' && echo three >site/theme
check "  a later change is a conflict again" fails "conflict: ./site/theme" up
git checkout -q site

echo plain >site/old && commit site
check "a file takes the place of an imported folder" eval "far stop && sb 1 volume import -q $SITE $LAB_TMP/site.tar && up"
check "  at once" is plain inside 'cat /site/old'

check "the list has the former contents" eventually 10 has '^h1 \([0-9.]+kB\)$' former
check "  a prune leaves them" eval "api 1 volume prune -af && x 1 test -e $aside"
check "  an option deletes them" sb 1 volume rm --former "$SITE"
check "  and nothing else" is "site picture" eval "echo \$(x 1 ls $OWN/site/project) \$(inside 'cat /site/upload')"
check "  the list agrees" eventually 10 is '' former

# ---- Git LFS ----

mkdir small large && head -c 600000 /dev/zero >large/film
pointer() { printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%064d\nsize 12345\n' 7 >"$1" && git add "$1"; }
binds ./site:/site ./small:/small:ro ./large:/large:ro
for folder in site small large; do echo picture >$folder/logo.png && pointer $folder/logo.psd; done
commit site small large
check "pointers that replace nothing are sent" up
cp "$LAB_TMP/out" "$LAB_TMP/said"
before=$(far ps -q app)
for folder in site small large; do
	check "  with a warning for ./$folder" has "warning: .*$folder/logo.psd is a Git LFS pointer" cat "$LAB_TMP/said"
	pointer $folder/logo.png
	check "  where none replaces a picture" has "swarmbox: .*$folder/logo.png is a Git LFS pointer.*git lfs pull" exits 1 up
	git checkout -q HEAD $folder
done
check "  the same pointers pass again" up
pointer key && binds ./key:/key:ro
check "a pointer that is bound by itself is refused" fails "swarmbox: .*key is a Git LFS pointer" up
check "  and the site runs on" is "$before" far ps -q app

# ---- a moved checkout ----

project here/moved ./data:/data
check "a checkout on the manager" near up -d --wait
inside 'echo rows >/data/rows'
clone there/moved
check "another checkout gets the recorded folder" eval 'near up -d --wait && is rows inside "cat /data/rows"'
check "the data is moved by hand" eval "near stop && mv $LAB_TMP/here/moved/data ."
check "  up follows it" eval 'near up -d --wait && is rows inside "cat /data/rows"'
lab_end
