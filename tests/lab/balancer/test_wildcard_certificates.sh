#!/bin/bash
# DNS-01 with lego, Pebble and Knot, in a swarm whose port 80 is closed. dns01.sh says which lego runs.
# shellcheck disable=SC2016 # rules have backticks
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/balancer/dns01.sh
. "$here/dns01.sh"
dns01_begin 2
wrong=$(openssl rand -base64 32)
LIFE_S=90

certificate default 'DNS:*.own.test'
certificate earlier DNS:a.shop.test
cp default trusted
for i in 1 2; do
	x $i sh -c "echo $ip ns.test >>/etc/hosts"
	x $i $WIRE_TABLES -t raw -I PREROUTING -p tcp --dport 80 -j DROP
done
check "lego's image" load_lego 1 2 || lab_end
check "Knot and Pebble" start_servers $LIFE_S || lab_end
check "init" x 1 env SSL_CERT_FILE="$LAB_TMP/trusted" "$SWARMBOX" init --traefik-labels follow --advertise-addr "$(address 1)"
check "a worker" x 2 env SSL_CERT_FILE="$LAB_TMP/trusted" "$SWARMBOX" join --token "$(token 1 worker)" \
	--advertise-addr "$(address 2)" "$(address 1)"
check "  with keys" sb 1 node update --label-add swarmbox.tls=true h2
for name in account default; do check "the secret $name" sb 1 secret create $name "$LAB_TMP/$name"; done
check "one setting names the provider" sb 1 swarm update --traefik-cert default \
	--traefik-acme "url=https://$ip:14000/dir,eab=account,dns=rfc2136:knot" || lab_end

check "a router whose host the default certificate covers" router covered a.own.test tls.certresolver=le
check "  gets that" eventually 10 serial a.own.test default
check "  which health shows" has 'a.own.test .* default ' health
check "  without a complaint" not has 'certificate' health

check "a router with a wildcard" router vault vault.home.test tls.certresolver=le 'tls.domains[0].main=*.home.test'
check "and another below it" router wiki wiki.home.test tls=true
check "health names the missing secret" eventually 15 has 'rfc2136:knot: that secret does not exist' health
check "which comes" provider create "$right"
check "then the untrusted authority" eventually 15 has 'rfc2136:knot: .*not trusted' health
cat pebble >>trusted
check "which the host now trusts" sb 1 secret rm acme_order-_.home.test
check "the wildcard serves" eventually 20 serial vault.home.test || { health; lab_end; }
first=$(serial vault.home.test)
check "the provider's token becomes wrong" provider rotate "$wrong"
AT=2 check "the worker serves the other router" eventually 10 is "$first" serial wiki.home.test
check "  and lacks the token" not has knot x 2 cut -d ' ' -f 1 /run/swarmbox/tasks/.keyring
check "  as does lb" not has knot x 1 cut -d ' ' -f 1 /run/swarmbox/netmap.json.lb/keys/keyring
check "health has its date" has 'wiki.home.test .* acme-_.home.test +20' health
check "no host was ordered" not has 'vault|wiki|own' sb 1 secret ls
check "the secret is in use" fails 'in use' sb 1 secret rm knot

x 1 sh -c "cd $LAB_TMP; sed 's|$wrong|$right|' variables >alone.env; SSL_CERT_FILE=trusted $SWARMBOX lb \
	--backend 127.0.0.1:1 --listen-tls :8443 --host '*.alone.test' --host alone.test --certificate acme \
	--acme-dir certs --acme-url https://$ip:14000/dir --acme-eab account --acme-dns rfc2136:alone.env \
	>alone.log 2>&1 & echo \$! >alone.pid"
for host in a.alone.test alone.test; do
	PORT=8443 check "lb without a swarm serves $host" eventually 20 serial $host || cat alone.log
done
x 1 kill "$(cat alone.pid)"

check "health names the failed renewal" eventually $LIFE_S \
	has 'certificate for \*.home.test: acme-dns rfc2136:knot: lego .*DNS update failed' health
check "the old certificate serves" is "$first" serial vault.home.test
check "health lacks the token" not grep -F -e "$wrong" <(health)
check "and so do logs and disks" is "" holders 1 -F "$wrong" /run/swarmbox /var/lib/swarmbox /var/lib/docker
check "the right token" provider rotate "$right"
check "renews the wildcard" eventually 15 not is "$first" serial vault.home.test
check "and the problem ends" eventually 15 not has 'certificate' health
check "no record stays in the zone" not has TXT x 1 knotc -c "$LAB_TMP/knot.conf" zone-read test
check "the routers go" sb 1 service rm vault wiki

# site NAME DOMAIN PORT: creates a route that orders its own certificate for DOMAIN from the ACME
# server at PORT.
site() {
	sb 1 service create -d --name "$1" --replicas 0 --no-resolve-image \
		--label=swarmbox.http.{port=80,host="${2/\*/a}",certificate=acme,acme-dns=rfc2136:knot,acme-domain="$2"} \
		--label "swarmbox.http.acme-url=https://$ip:$3/dir" lab/box
}
x 1 python3 "$here/limited_authority.py" 14001 14000 "$LAB_TMP/pebble" >limited.log 2>limited.errors &
disown
check "an authority with a rate limit" eventually 10 has ':14001 ' x 1 ss -Hltn
check "  and a name that has reached it" site limited limited.test 14001
check "  health has the reason" eventually 20 has 'limited.test: .*asks to wait: .*rateLimited.*too many' health
check "  and the log its Retry-After" has 'limited.test, .*too many.*in (9999.|10000.) s' \
	x 1 cat /run/swarmbox/swarmbox.log
check "  lego has ended" eventually 15 is "" lego_containers
check "  another name" site other other.test 14001
check "  gets its certificate" eventually 20 serial other.test
check "  and the first is not ordered again" always 20 is refused cat limited.log
check "  both go" sb 1 service rm limited other

check "a wildcard whose zone has a wildcard CNAME" site dyn '*.dyn.test' 14000
check "  health names that" eventually 20 has 'CNAME to me.dyndns.example., .*LEGO_DISABLE_CNAME_SUPPORT=true' health
check "  the advised line" provider rotate "$right" LEGO_DISABLE_CNAME_SUPPORT=true
check "  gets the certificate" eventually 20 serial a.dyn.test
check "  it goes" sb 1 service rm dyn

check "a provider that takes long" provider rotate "$right" RFC2136_POLLING_INTERVAL=900
check "a host's earlier certificate" sb 1 secret create acme-a.shop.test "$LAB_TMP/earlier"
check "a route with swarmbox's labels" sb 1 service create -d --name shop --replicas 0 --no-resolve-image \
	--label=swarmbox.http.{port=80,host=a.shop.test,certificate=acme,acme-dns=rfc2136:typo} \
	--label "swarmbox.http.acme-url=https://$ip:14000/dir" lab/box
check "  names its missing secret early" eventually 15 has 'a.shop.test: acme-dns rfc2136:typo: that secret' health
check "  until that comes" sb 1 secret create typo "$LAB_TMP/variables"
check "  and is well-formed" eventually 15 not has typo health
echo "bare-token" >bare
check "  a bare token, weeks before the renewal" sb 1 secret rotate typo "$LAB_TMP/bare"
check "  is named" eventually 70 has 'rfc2136:typo: line 1 of' health
check "  and changes to a wildcard" sb 1 service update -d \
	--label-add=swarmbox.http.acme-{dns=rfc2136:knot,domain='*.shop.test'} shop
check "lego waits" eventually 15 has 'shop.test.*TXT' x 1 knotc -c "$LAB_TMP/knot.conf" zone-read test
check "the earlier certificate serves" serial a.shop.test earlier
check "  without a complaint" eventually 15 not has certificate health
check "lego's container shows no token" not has "${right//+/.}" d 1 inspect "$(lego_containers)"
check "another image" provider rotate "$right" LEGO_IMAGE=lab/box
check "  lacks lego" eventually 15 has 'status 127: .*lego: not found' health
check "  and the first job has ended" eventually 15 is "" lego_containers
check "the slow provider again" provider rotate "$right" RFC2136_POLLING_INTERVAL=900
check "  has a job" eventually 15 has . lego_containers
check "another manager" sb 1 node promote h2
check "  takes over" eventually 30 sb 2 node demote h1
check "  which ends that job" eventually 20 is "" lego_containers
sed -i '$d' variables
check "  and with a quick provider" eventually 20 sb 2 secret rotate knot "$LAB_TMP/variables"
AT=2 check "  gets the wildcard" eventually 30 serial a.shop.test
lab_end
