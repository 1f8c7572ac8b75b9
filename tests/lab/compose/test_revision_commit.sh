#!/bin/bash
# A revision's commit and message, with the real git.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
command -v git >/dev/null || { unavailable "origins" "no git"; lab_end; }
lab_begin 1

mkdir -p "$LAB_TMP/repository/p" "$LAB_TMP/untracked" && cd "$LAB_TMP/repository/p" || exit 1
cat >compose.yaml <<'Y'
services:
  web: {image: lab/box, environment: {V: "$V"}, stop_grace_period: 0s}
Y
commit() { git -c user.name=ann -c user.email=ann@example.org -c core.fsmonitor= commit -qm "$1" "${@:2}"; }
up() { x 1 env V="$1" "$SWARMBOX" compose --verbose up -d "${@:2}"; }
requests() { up "$1" 2>&1 | grep -cE '^(GET|POST|DELETE) '; }
newest() { sb 1 stack history --format '{{.Revision}} [{{.Commit}}] {{.Modified}} [{{.Note}}]' "${1:-p}" | tail -n 1; }
is_silent() { "$@" >"$LAB_TMP/told" 2>&1 && not grep -E 'git|fatal|warning' "$LAB_TMP/told"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "a deploy outside of a repository" is_silent up 1
check "  has no commit" is "1 [] false []" newest
git init -q .. && git add . && commit first
git remote add origin https://ci:s3same@example.org/shop.git
git config core.fsmonitor "touch $LAB_TMP/monitored"
first=$(git rev-parse HEAD) index=$(stat -c %i ../.git/index)
touch -d yesterday compose.yaml untracked
check "a deploy from a checkout" is_silent up 2 --message "New cart"
check "  has commit and message" is "2 [$first] false [New cart]" newest
check "  and not the remote's password" not has s3same x 1 curl -sf --unix-socket /run/swarmbox/docker.sock \
	http://d/swarm/stacks/p/history
check "  git has not started the repository's monitor" not test -e "$LAB_TMP/monitored"
check "  and has not written its index" is "$index" stat -c %i ../.git/index

echo '# edited' >>compose.yaml
check "an edited checkout" up 3
check "  is marked" has "^3 .* ${first:0:7} \(modified\)" sb 1 compose history
count=$(requests 3) container=$(sb 1 compose ps -q)
commit second -a
check "another commit alone adds no request" is "$count" requests 3
check "  no revision" is "3 [$first] true []" newest
check "  and no container" is "$container" sb 1 compose ps -q

second=$(git rev-parse HEAD)
cd "$LAB_TMP/untracked" || exit 1
check "a stack" x 1 env V=1 "$SWARMBOX" stack deploy -d --resolve-image never --message Stack -c ../repository/p/compose.yaml s
check "  has the commit of its file's folder" is "1 [$second] false [Stack]" newest s
ln -s "$LAB_TMP/repository/p" "$LAB_TMP/link"
check "a project whose folder is a link into the repository" \
	x 1 env V=1 "$SWARMBOX" compose -p linked --project-directory "$LAB_TMP/link" up -d
check "  has its commit" is "1 [$second] false []" newest linked
cd "$LAB_TMP/repository/p" || exit 1
check "a deploy without git" is_silent x 1 env V=4 PATH=/none "$SWARMBOX" compose up -d
check "  has no commit" is "4 [] false []" newest
chown -R 4321 ..
check "a deploy from another user's repository" is_silent \
	x 1 env -u SUDO_UID V=5 GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 "$SWARMBOX" compose up -d
check "  has no commit" is "5 [] false []" newest
lab_end
