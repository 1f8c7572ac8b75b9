#!/bin/bash
# The drivers of the clouds against providers whose servers are hosts of the lab. They check
# each request and answer with the provider's OpenAPI description.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export LAB_INIT=systemd

lab_begin 3
key=$(dirname "$("$LAB" dir 1)")/key
export MACHINE_STORAGE_PATH=$LAB_TMP/store DIGITALOCEAN_API_URL=https://10.77.0.1:4443
export HETZNER_API_URL=$DIGITALOCEAN_API_URL
export AWS_EC2_METADATA_DISABLED=true SSL_CERT_FILE=$LAB_TMP/ca.pem
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=provider \
	-addext subjectAltName=IP:10.77.0.1 -keyout "$LAB_TMP/key.pem" -out "$LAB_TMP/ca.pem" 2>/dev/null
mapfile -t addresses < <(for i in $("$LAB" hosts); do "$LAB" ip "$i"; done)
"$LAB" x 0 /usr/bin/python3 "$here/../clouds.py" 4443 "$LAB_TMP/ca.pem" "$LAB_TMP/key.pem" "$key" \
	"${addresses[@]}" 2>"$LAB_TMP/provider.log" &
provider=$!
eval "$(ssh-agent -s)" >/dev/null
ssh-add -q "$key"
trap 'kill $provider $SSH_AGENT_PID; lab_leave' EXIT

swarmbox-machine() { x 0 "$SWARMBOX" machine "$@"; }
create() { swarmbox-machine create --driver digitalocean "$@"; }
in_store() { MACHINE_STORAGE_PATH=$1 swarmbox-machine "${@:2}"; }
# Servers, keys and wrong requests at the providers.
left() { x 0 curl -sk "$DIGITALOCEAN_API_URL/left"; }
# Ctrl-C as soon as the droplet starts.
interrupted() {
	local pid
	: >"$LAB_TMP/never"     # grep may look before the job has opened it
	"$LAB" x 0 "$SWARMBOX" machine create --driver digitalocean "$@" >"$LAB_TMP/never" 2>&1 &
	pid=$!
	eventually 10 grep -q "is starting" "$LAB_TMP/never" && kill -INT $pid
	! wait $pid && grep interrupted "$LAB_TMP/never"
}

check "the provider answers" eventually 60 is "[0, 0, 0]" left
check "a wrong token" fails "Unable to authenticate you" \
	create --digitalocean-access-token bad hote-digitalocean
check "an unknown region" fails "region mars: .* ams3 nyc3" \
	create --digitalocean-access-token good --digitalocean-region mars hote-digitalocean
check "a retired image is named with its flag" has "digitalocean-image debian-12-x64: .* debian-13-x64" \
	create --digitalocean-access-token good --digitalocean-image debian-12-x64 hote-digitalocean
check "the command of the course" swarmbox-machine create --driver digitalocean \
	--digitalocean-ssh-key-fingerprint 41:d9:07 --digitalocean-access-token good hote-digitalocean
check "the droplet is an engine" has "^h1$" bash -c "eval \$('$LAB' x 0 \
	'$SWARMBOX' machine env --shell bash hote-digitalocean)
	'$LAB' x 0 docker info --format '{{.Name}}'"
check "it can be adopted over SSH" has "up and running: version 2" swarmbox-machine adopt h1 "ssh://root@$("$LAB" ip 1)"
check "and forgotten" swarmbox-machine rm -y h1
check "its name is used" fails "already exists" create --digitalocean-access-token good hote-digitalocean
cp -a "$MACHINE_STORAGE_PATH" "$LAB_TMP/forced"
cp -a "$MACHINE_STORAGE_PATH" "$LAB_TMP/stale"
check "without the token, rm -f names the droplet that it leaves" has "droplet [0-9]+ at $("$LAB" ip 1) may still run" \
	in_store "$LAB_TMP/forced" rm -f hote-digitalocean
export DIGITALOCEAN_ACCESS_TOKEN=good
check "a droplet stops" swarmbox-machine stop hote-digitalocean
check "its state is the provider's" is Stopped swarmbox-machine status hote-digitalocean
check "a busy provider, and a key of its own" create busy
check "two droplets and a key" is "[2, 1, 0]" left
check "rm deletes the droplet and its key" swarmbox-machine rm -y busy
check "the other one is left" is "[1, 0, 0]" left
check "a droplet whose answer was lost is found" create lost
check "it can be removed" swarmbox-machine rm -y lost
check "an interrupted create may keep its droplet" interrupted --keep slow
check "--resume finishes it" create --resume slow
check "without another droplet" is "[2, 1, 0]" left
check "it can be removed, too" swarmbox-machine rm -y slow
check "an interrupted create ends" interrupted never
check "and leaves nothing" is "[1, 0, 0]" left
check "rm deletes the droplet" swarmbox-machine rm -y hote-digitalocean
check "nothing is left" is "[0, 0, 0]" left
check "rm succeeds for a droplet that is gone" in_store "$LAB_TMP/stale" rm -y hote-digitalocean

export AWS_ENDPOINT=$DIGITALOCEAN_API_URL AWS_ACCESS_KEY_ID=AKID AWS_SECRET_ACCESS_KEY=good \
	AWS_DEFAULT_REGION=us-east-1 AWS_SESSION_TOKEN=session AWS_SSH_USER=root
amazon() { swarmbox-machine create -d amazonec2 "$@"; }
check "a wrong key of Amazon" fails AuthFailure amazon --amazonec2-secret-key bad a
check "a zone without a subnet" fails "no such subnet" amazon --amazonec2-zone b a
check "two instances, one with a lost answer" amazon --amazonec2-vpc-id vpc-2 --amazonec2-root-size 30 \
	--amazonec2-volume-type gp3 --amazonec2-tags a,1 --amazonec2-open-port 53/udp --amazonec2-monitoring \
	--amazonec2-request-spot-instance --amazonec2-iam-instance-profile ci --amazonec2-metadata-token required \
	--amazonec2-metadata-token-response-hop-limit 2 --amazonec2-use-ebs-optimized-instance a lost
check "each exists once" is "[2, 2, 0]" left
check "an instance is killed" swarmbox-machine kill a
check "and started" swarmbox-machine start a
check "Hetzner: busy, or with a lost answer" eval 'swarmbox-machine rm -y a lost &&
	swarmbox-machine create -d hetzner --hetzner-api-token good busy lost slow'
check "all are removed" env HETZNER_API_TOKEN=good "$LAB" x 0 "$SWARMBOX" machine rm -y busy lost slow
check "with their keys" is "[0, 0, 0]" left

# A swarm of three managers.
count=3 managers=3
export HETZNER_API_TOKEN=good
names=$(seq -f 'shop-%g' $count)
swarm() { swarmbox-machine ssh shop-1 swarmbox "$@"; }
deploy() {
	echo "{services: {web: {image: lab/box, ports: ['8080:80'], deploy: {replicas: $count},
		secrets: [{source: key, uid: '7'}]}}, secrets: {key: {environment: HOME}}}" |
		x 0 "$SWARMBOX" machine ssh shop-1 swarmbox stack deploy -c - shop
}
ln -s "$SWARMBOX" "$LAB_TMP/docker-machine"
docker-machine() { env -u HETZNER_API_TOKEN "$LAB" x 0 "$LAB_TMP/docker-machine" "$@"; }
check "docker-machine keeps the token" has "kept for later commands in .*/runner/config.json" \
	docker-machine create -d hetzner --hetzner-api-token=good runner
check "for rm" docker-machine rm -y runner
check "a wrong token of Hetzner" fails "Unable to authenticate you" \
	swarmbox-machine create -d hetzner --hetzner-api-token bad shop-1
# shellcheck disable=SC2086 # several names
check "$count machines become a swarm" swarmbox-machine create -d hetzner --swarm shop $names
check "  of a type on sale, in a place that is open" is "cpx12 nbg1" \
	swarmbox-machine inspect -f '{{.Driver.Type}} {{.Driver.ChosenLocation}}' "shop-$count"
check "its managers: $managers" is $managers sh -c "'$LAB' x 0 '$SWARMBOX' machine \
	ssh shop-1 swarmbox node ls --format '{{.ManagerStatus}}' | grep -cE 'Leader|Reachable'"
check "ls shows the swarm" has "^shop-1 .* shop \(manager\) " swarmbox-machine ls
check "docker's CLI reaches it, whose nodes have the machines' names" has "shop-2 +Ready" \
	eval '(eval "$(swarmbox-machine env --swarm --shell bash shop-1)" && x 0 docker node ls)'
check "it deploys a stack" deploy
check "on all machines" eventually 20 has "$count/$count" swarm service ls
check "each serves it" eventually 10 x 0 curl -sf -m 2 "http://$("$LAB" ip $count):8080/cgi-bin/who"
check "rm removes a machine from the swarm, too" swarmbox-machine rm -y "shop-$count"
check "its node is gone" is $((count - 1)) eval 'swarm node ls -q | wc -l'
# shellcheck disable=SC2046 # several names
check "rm of the whole swarm" swarmbox-machine rm -y $(seq -f 'shop-%g' $((count - 1)))
check "leaves nothing there, either" is "[0, 0, 0]" left
lab_end
