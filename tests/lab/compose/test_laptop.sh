#!/bin/bash
# The function of docs/guides/laptops.md, read from that page, deploys from the client's image.
# Host 1 is the manager. Host 2 is the laptop, where swarmbox runs only in containers.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
for program in zsh mmdebstrap; do
	command -v $program >/dev/null || { unavailable "the client's image" "no $program"; lab_end; }
done
pinned_find theirs docker-compose
lab_begin 2
# shellcheck source=tests/lab/bare.sh
. "$LAB_TREE/tests/lab/bare.sh"
cd "$LAB_TMP" && chmod 755 . || exit 1
manager=$("$LAB" ip 1) home="$LAB_TMP/Ann Lee" work=$LAB_TMP/checkouts/shop
sed -n '/^```sh$/,/^```$/{/^```/!p}' "$LAB_TREE/docs/guides/laptops.md" >function

# The lab reaches no registry and no Debian mirror, so this base image includes the packages as
# files.
make_base() (
	bare_system bare-client trixie apt "$(grep -oP '^\t\Kca-certificates[^&]*' "$LAB_TREE/tools/client/Dockerfile")" &&
		tar -C "$LAB_ROOT" -c . | d 2 import - lab/bare &&
		printf 'FROM lab/bare\nRUN echo "deb [trusted=yes] file:/opt/archive ./" >/etc/apt/sources.list\n' |
		DOCKER_BUILDKIT=0 d 2 build -qt lab/debian -
)
start_sshd() {
	ssh-keygen -qt ed25519 -N '' -f host_key && x 1 mkdir -p /run/sshd &&
		x 1 /usr/sbin/sshd -f /dev/null -h "$PWD/host_key" -o "AuthorizedKeysFile=$PWD/key.pub" \
			-o StrictModes=no -o UsePAM=yes
}
# A Mac's first user has the id 501, which the image does not know.
as_ann() {
	x 2 setpriv --reuid 501 --regid 20 --groups "$(x 2 stat -c %g /run/docker.sock)" env -i -C "$work" \
		"HOME=$home" USER=ann SHELL=/bin/zsh PATH=/usr/local/bin:/usr/bin:/bin TMPDIR=/var/folders/x \
		SWARMBOX_HOST=ssh://shop "$@"
}
typed() { as_ann timeout 200 "$1" -c ". $LAB_TMP/function; $2"; }
typed_on_terminal() { as_ann timeout 200 script -qec "$1 -c '. $LAB_TMP/function; $2'" /dev/null; }
served() { x 0 curl -sSf -m 5 -H 'Host: shop.test' "http://$manager/$1"; }
compose() { x 1 env DOCKER_HOST=unix:///run/swarmbox/docker.sock "${theirs:?}" -f "$home/plain.yml" "$@"; }

ssh-keygen -qt ed25519 -N '' -f key
check "init" sb 1 init --advertise-addr "$(address 1)"
check "the manager has sshd" start_sshd
check "Debian" make_base
check "the client's image" x 2 env BUILD="$(dirname "$SWARMBOX")" CLIENT=1 CLIENT_BASE=lab/debian "$LAB_TREE/tools/image"
check "  trusts the public authorities" d 2 run --rm --entrypoint test swarmbox-client -s /etc/ssl/certs/ca-certificates.crt

mkdir -p "$home"/.{ssh,docker} "$work"/{web,data}
cp key "$home/.ssh/id_ed25519"
echo "$(bare_address 1) $(<host_key.pub)" >"$home/.ssh/known_hosts"
printf 'Host shop\nHostName %s\nUser root\nUseKeychain yes\n' "$(bare_address 1)" >"$home/.ssh/config"
echo '{"credsStore": "desktop"}' >"$home/.docker/config.json"
mkdir "$home/.docker/cli-plugins" && ln -s /Applications/Docker.app/docker-buildx "$home/.docker/cli-plugins"
cat >"$work/compose.yml" <<'END'
services:
  web:
    build: {context: web, args: [EDITION]}
    command: httpd -f -h /www
    stop_signal: SIGKILL
    volumes: ["./data:/www/data"]
    labels: {swarmbox.http.host: shop.test, swarmbox.http.port: 80}
END
# Only BuildKit knows --mount.
printf 'FROM lab/box\nARG EDITION\nRUN --mount=type=tmpfs,target=/tmp echo "$EDITION" >/www/edition\n' >"$work/web/Dockerfile"
echo tracked >"$work/data/tracked"
git -C "$work" init -q && git -C "$work" add . && echo mine >"$work/data/untracked"
chown -R 501:20 "$home" "$work"

for shell in zsh bash; do
	for way in typed typed_on_terminal; do
		check "$shell, $way: up" has "^Building shop-web:latest" \
			$way $shell "EDITION=\"$shell $way\" swarmbox compose up -d --build --wait --untracked=skip"
		check "  the application is that release" eventually 20 is "$shell $way" served edition
	done
	check "  a task's command gets the terminal" has /dev/pts/ typed_on_terminal $shell "swarmbox compose exec web tty"
	check "  pipes pass, also on a terminal" has '^ *61 +0a' \
		typed_on_terminal $shell "echo a | swarmbox compose exec web cat | od -An -tx1"
	check "  the exit status passes" exits 7 typed $shell "swarmbox compose exec web sh -c 'exit 7'"
done
check "git's files are released" is tracked served data/tracked
check "  and no others" fails 404 served data/untracked
check "the project is found from a folder in it" has shop-web-1 typed zsh "cd web; swarmbox compose ps"
check "health, in the home folder" eventually 20 has "^All is well: 1 node, 1 service" typed zsh "cd; swarmbox health"
check "the container stays on the laptop if docker points elsewhere" has h1 \
	typed zsh "export DOCKER_HOST=tcp://127.0.0.1:1 DOCKER_TLS_VERIFY=1; swarmbox node ls"
chown -R 0:0 "$work" && echo second >"$work/data/tracked"
check "a checkout that seems to be root's" typed zsh "swarmbox compose up -d --wait"
check "  is released" eventually 20 is second served data/tracked

mv "$home/.ssh/id_ed25519" "$home/agents_key"
check "without a key, ssh fails" has "Permission denied" typed zsh "swarmbox node ls"
check "the agent's key is used" has "h1 .*Ready" \
	as_ann ssh-agent zsh -c ". $LAB_TMP/function; ssh-add -q ~/agents_key && swarmbox node ls"
mv "$home/agents_key" "$home/.ssh/id_ed25519"
check "no container stays on the laptop" is "" d 2 ps -aq

cat >"$home/plain.yml" <<'END'
name: plain
x-box: &box {image: lab/box, stop_signal: SIGKILL}
services: {a: {<<: *box, networks: [default, back], volumes: ["notes:/notes"]}, b: {<<: *box, scale: 2}}
networks: {back: {}}
volumes: {notes: {}}
END
check "Docker's Compose starts another project" eval 'compose up -d >said 2>&1'
check "  with one warning" is 1 grep -c "project plain is not part of the swarm" said
check "  and all its containers" is 3 running 1 --filter label=com.docker.compose.project=plain
check "it is refused for the swarm's project" has "the swarm runs the project shop" compose -p shop up -d
check "the other project moves into the swarm" eval 'compose exec -T a touch /notes/kept && compose stop &&
	typed zsh "cd; swarmbox -H ssh://shop compose -f plain.yml up -d"'
check "  with its volume" is kept sb 1 service exec plain_a ls /notes

# The wrong way: at the bare engine, Docker's Compose makes a second volume for a worker's database.
mkdir books && cd books || exit 1
cat >compose.yml <<'END'
services:
  db: {image: lab/box, stop_signal: SIGKILL, restart: always, volumes: ["rows:/rows"], environment: [EDITION]}
volumes: {rows: {}}
END
up() { x 1 env "EDITION=$1" timeout 100 "$SWARMBOX" compose up -d --wait; }
rows() { sb 1 compose exec -T db sh -c 'echo $EDITION $(cat /rows/*)'; }
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and gets a database" eval 'sb 1 node update --availability pause h1 && up one &&
	sb 1 node update --availability active h1 && sb 1 compose exec -T db sh -c "echo real >/rows/1"'
check "Docker's Compose starts a second one" x 1 sh -c "$theirs up -d && $theirs exec -T db touch /rows/2 && $theirs down"
check "  so the volume is undecided" eventually 30 has "books_rows.*undecided" sb 1 volume ls
check "up without a change succeeds" up one
check "a change is refused" fails "db could not start again: .*forget books_rows --keep HOST" up two
check "  and the database keeps running" is "one real" rows
check "after the answer, it is deployed" eval 'sb 1 volume forget books_rows --keep h2 && up two'
check "  with its rows" is "two real" rows

# Machines need hosts with systemd. These have file systems of their own.
cd "$LAB_TMP" && d 2 save swarmbox-client >client.tar || exit 1
work=$home
new_hosts() {
	LAB_INIT=systemd lab_new 2 && d 2 load <client.tar && cp "$("$LAB" dir 1)/../key" "$home/server_key" &&
		chown 501 "$home/server_key" && tar -cP "$home" "$LAB_TMP/function" | x 2 tar -xP
}
check "new hosts" new_hosts
check "machine create makes a swarm" typed zsh \
	"swarmbox machine create -d generic --generic-ip-address $manager --generic-ssh-key ~/server_key --swarm shop one"
check "  in the user's store" is 501 x 2 stat -c %u "$home/.docker/machine/machines/one/config.json"
check "  which machine env reaches" has "one .*Ready" \
	typed zsh 'eval "$(swarmbox machine env --swarm one)"; swarmbox node ls'
lab_end
