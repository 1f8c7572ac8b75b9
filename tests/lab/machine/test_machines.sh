#!/bin/bash
# The commands of `machine` against hosts with systemd, sshd and dockerd. They run on the wire,
# outside the hosts.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export LAB_INIT=systemd

lab_begin 3
key=$(dirname "$("$LAB" dir 1)")/key
export MACHINE_STORAGE_PATH=$LAB_TMP/store
store=$MACHINE_STORAGE_PATH

m() { x 0 "$SWARMBOX" machine "$@"; }
create() {
	m create -d generic --generic-ip-address "$("$LAB" ip "$1")" --generic-ssh-key "$key" "${@:2}"
}
# What provisioning may change in host I: its engine's process and files.
engine() { x "$1" sh -c 'pidof dockerd; ls -l --time-style=full-iso /etc/docker /etc/systemd/system/*'; }
# docker_at NAME ARG...: docker's own CLI with the variables that `env` prints, like in a shell.
docker_at() { (eval "$(m env --shell bash "$1")" && x 0 docker "${@:2}"); }
three() {
	local i jobs=()
	for i in 1 2 3; do
		create $i "m$i" &
		jobs+=($!)
	done
	for i in "${jobs[@]}"; do wait "$i" || return 1; done
}

check "no machine is in a new store" is "" m ls -q
check "an address is needed" fails "generic driver requires the --generic-ip-address option" \
	m create -d generic m1
check "it ends with 3" is 3 sh -c "'$SWARMBOX' machine create -d generic m1 2>/dev/null; echo \$?"
check "three at once" three
check "they are listed" is "m1 m2 m3" sh -c "echo \$('$SWARMBOX' machine ls -q)"
check "they run" is 3 sh -c "'$LAB' x 0 '$SWARMBOX' machine ls | grep -c ' Running .* v2'"
check "a name is used once" fails "already exists" create 1 m1
check "docker's CLI is accepted" has "^ *(Name: )?h2$" docker_at m2 info --format '{{.Name}}'
check "it runs a container there" is hello docker_at m2 run --rm lab/box echo hello
check "a client without a certificate is not" exits '16|35|52|55|56' x 0 curl -skm $((5 + PATIENCE_S)) "https://$("$LAB" ip 1):2376/version"
check "openssl trusts the engine's certificate" has "Verify return code: 0" x 0 sh -c "openssl s_client \
	-connect $("$LAB" ip 1):2376 -CAfile $store/certs/ca.pem -verify_ip $("$LAB" ip 1) </dev/null"
check "the engine's key opens no other engine" exits '16|35|52|55|56' x 0 curl -skm $((5 + PATIENCE_S)) --cert "$store/machines/m2/server.pem" \
	--key "$store/machines/m2/server-key.pem" "https://$("$LAB" ip 1):2376/version"
check "another store cannot lock this one out" has "trusts another authority" \
	eval 'MACHINE_STORAGE_PATH=$LAB_TMP/second create 1 m1'
check "the engine's key is its own" is 600 x 1 stat -c %a /etc/docker/server-key.pem

before=$(engine 1)
check "provisioning again works" m provision m1
check "and changes nothing" is "$before" engine 1
check "certificates can be replaced" m regenerate-certs -f m1
check "that starts the engine again" not is "$before" engine 1
check "docker's CLI is still accepted" is h1 docker_at m1 info --format '{{.Name}}'

# A store whose machine m2 has another authority, and a host with another host's certificate.
cp -r "$store" "$LAB_TMP/wrong"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=other \
	-keyout /dev/null -out "$LAB_TMP/wrong/machines/m2/ca.pem" 2>/dev/null
check "a wrong authority is named" fails "authority" m -s "$LAB_TMP/wrong" config m2
expired() {
	local ip
	ip=$("$LAB" ip 2)
	openssl req -new -key "$store/machines/m2/server-key.pem" -subj /O=late |
		openssl x509 -req -days -1 -CA "$store/certs/ca.pem" -CAkey "$store/certs/ca-key.pem" \
			-set_serial 7 -extfile <(echo "subjectAltName=IP:$ip") 2>/dev/null
}
expired | x 2 tee /etc/docker/server.pem >/dev/null
x 2 systemctl restart docker
check "an expired one is refused" fails "has expired" m config m2
for file in server.pem server-key.pem; do
	x 1 cat /etc/docker/$file | x 2 tee /etc/docker/$file >/dev/null
done
x 2 systemctl restart docker
check "another host's certificate is refused" fails "name|address" m config m2
check "provisioning repairs it" m provision m2
check "then it is accepted" m config m2

check "a command's output and status come back" is "h1 7" sh -c \
	"'$LAB' x 0 '$SWARMBOX' machine ssh m1 'hostname; exit 7' | xargs printf '%s '
	'$LAB' x 0 '$SWARMBOX' machine ssh m1 'exit 7'; echo \$?"
before=$(engine 1)
check "an engine that exists is adopted" has "up and running: version 2" \
	m adopt --tls-certs "$store/machines/m1" a1 "tcp://$("$LAB" ip 1):2376"
check "nothing changes there" is "$before" engine 1
check "docker's CLI uses it" is h1 docker_at a1 info --format '{{.Name}}'
check "a wrong address is not adopted" fails "no engine answers" m adopt a2 "tcp://$("$LAB" ip 1):2375"
check "rm forgets it" m rm -y a1

echo text >"$LAB_TMP/file"
check "a file is copied there" m scp "$LAB_TMP/file" m1:/tmp/one
check "from one machine to another" m scp m1:/tmp/one m3:/tmp/two
check "and back" m scp m3:/tmp/two "$LAB_TMP/back"
check "it is the same" cmp "$LAB_TMP/file" "$LAB_TMP/back"

check "a wrong option is named" has "old settings again: .*nosuch" create 3 --engine-opt nosuch=1 typo
check "and the engine runs as before" is h3 docker_at m3 info --format '{{.Name}}'
x 3 sh -c 'echo "{\"labels\": [\"a=b\"]}" >/etc/docker/daemon.json'
check "labels in daemon.json are no conflict" m regenerate-certs -f m3
# A host that claims another processor, and a release whose file for it has only that mark.
mkdir "$LAB_TMP/release" && cp "$SWARMBOX" "$LAB_TMP/release/swarmbox"
x 3 sh -c 'printf "#!/bin/sh\necho aarch64\n" >/usr/local/bin/uname && chmod +x /usr/local/bin/uname'
foreign() { SWARMBOX=$LAB_TMP/release/swarmbox create 3 --resume --swarm s "$@" m3; }
check "another processor needs its file" has "aarch64: put swarmbox-linux-arm64-openssl " foreign
cp "$SWARMBOX" "$LAB_TMP/release/swarmbox-linux-arm64"
printf '\267' | dd of="$LAB_TMP/release/swarmbox-linux-arm64" bs=1 seek=18 conv=notrunc status=none
check "the one beside the program is sent, and tried" has "swarmbox would not run on this host" foreign
check "and is not left there" is "" x 3 find /usr/local/bin -name swarmbox.new
x 3 rm /usr/local/bin/uname
check "a machine restarts" m restart m3
check "it is another run of its system" not x 3 test -e /tmp/two
check "its engine answers" is h3 docker_at m3 info --format '{{.Name}}'
# DOCKER_MACHINE: the path of the original program, which Debian does not have.
if [ -n "${DOCKER_MACHINE:-}" ]; then
	old() { x 0 env MACHINE_BUGSNAG_API_TOKEN=no-report "$DOCKER_MACHINE" "$@"; }
	# The last line of `env` names the program.
	agree() { is "$(old "$@" | grep -v ' env ')" eval "m $* | grep -v ' env '"; }
	check "docker-machine lists our machines" has "^m1 .* Running .* v2" old ls
	check "and logs in" is h1 old ssh m1 hostname
	for command in config inspect ip url status "env --shell "{bash,fish,cmd,powershell,tcsh,emacs}; do
		# shellcheck disable=SC2086 # several words
		check "both print the same: $command" agree $command m1
	done
	# It writes its store, and then fails at the provisioning, here without waiting.
	x 2 sh -c 'echo ID=unknown >/etc/os-release'
	old -s "$LAB_TMP/old" create -d generic --generic-ip-address "$("$LAB" ip 2)" --generic-ssh-key "$key" o >/dev/null 2>&1
	check "we provision its machine, with its authority" m -s "$LAB_TMP/old" regenerate-certs -f o
	check "which it then reaches" has "^o .* Running .* v2" old -s "$LAB_TMP/old" ls
fi
"$LAB" cut 3
check "a machine that is cut off does not delay the list" has "^m3 .* (Stopped|Timeout)" m ls -t 2
check "rm removes it from the store" m rm -y m1 m2 m3
check "nothing is left" is "" ls "$store/machines"
lab_end
