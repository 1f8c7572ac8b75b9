#!/bin/bash
# The HTTPS client against OpenSSL's servers and a proxy. The test has its own loopback interface
# and mounts, so it reaches nothing else, and decides what /etc/hosts and the trust store contain.
here=$(cd "$(dirname "$0")" && pwd)
[ "${1:-}" = inside ] || exec unshare -m -n bash "$0" inside
. "$here/../lib.sh"
lab_begin 0
ip link set lo up
cd "$LAB_TMP" || exit 1
unset {HTTPS,HTTP,NO}_PROXY {https,http,no}_proxy SSL_CERT_DIR
export SSL_CERT_FILE=$LAB_TMP/root.crt MACHINE_STORAGE_PATH=$LAB_TMP/store DIGITALOCEAN_ACCESS_TOKEN=token

for key in root other upper lower leaf; do
	openssl genpkey -quiet -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out $key.key
	openssl pkey -in $key.key -pubout -out $key.pub
done
# sign NAME KEY SIGNER EXTENSION...: writes NAME.crt for KEY.key, with the subject KEY. If SIGNER is
# NAME, the certificate is self-signed.
sign() {
	local by=(-CA "$3.crt" -CAkey "${3%%-*}.key")
	[ "$3" != "$1" ] || by=(-key "$2.key")
	openssl x509 -new -force_pubkey "$2.pub" -subj "/CN=$2" "${by[@]}" -days "${DAYS:-2}" "-${HASH:-sha256}" \
		-extfile <(printf '%s\n' "${@:4}") -out "$1.crt"
}
authority() { sign "$1" "${1%%-*}" "$2" basicConstraints=critical,CA:TRUE "${@:3}"; }
# server NAME SIGNER 'SENT...' EXTENSION...: the server NAME.test sends its own certificate,
# followed by the certificates SENT.
server() {
	local sent
	sign "$1" leaf "$2" "subjectAltName=DNS:$1.test${MORE:-}" "${@:4}"
	for sent in "$1" $3; do cat "$sent.crt"; done >"$1.pem"
	echo "127.0.0.1 $1.test" >>hosts
}
authority root root
authority other other
authority upper root
authority lower upper
authority upper-foreign other
DAYS=-1 authority upper-expired root
authority upper-limited root 'nameConstraints=critical,permitted;DNS:inside.test,permitted;DNS:barred.test,excluded;DNS:barred.test'
authority upper-quiet root 'nameConstraints=permitted;DNS:inside.test'
sign upper-plain upper root basicConstraints=CA:FALSE
echo '::1 six.test' >hosts
MORE=,DNS:six.test,DNS:far.test,DNS:localhost,IP:::1,IP:127.0.0.1 server good lower 'lower upper'
server unordered lower 'root other upper lower'
server repeated lower 'repeated lower lower upper'
server crossed lower 'upper-expired upper-foreign other lower upper'
server incomplete lower upper
server forged upper upper-plain
DAYS=-1 server expired root ''
HASH=sha1 server old root ''
server purpose root '' extendedKeyUsage=critical,serverAuth
server client root '' extendedKeyUsage=critical,clientAuth
server strange root '' 1.2.3.4=critical,ASN1:NULL
for name in inside notinside barred; do server $name upper upper-limited; done
server quiet upper upper-quiet
server self self ''
server twin twin ''
MORE=$(printf ',DNS:name%s.example.test' {1..400}) server large root ''
echo '127.0.0.1 wrong.test' >>hosts
mount --bind hosts /etc/hosts

python3 "$here/https_peers.py" "$LAB_TMP" >ready &
peers=$!
trap 'kill $peers; lab_leave' EXIT
mkdir -p store/machines/m
echo '{"ConfigVersion":3,"DriverName":"digitalocean","Driver":{"DropletID":7}}' >store/machines/m/config.json
# ask URL VARIABLE=VALUE...: runs `machine status` with these variables, which sends one request to
# the mock provider at URL.
ask() {
	rm -f server.log proxy.log
	env DIGITALOCEAN_API_URL="$1" "${@:2}" "$SWARMBOX" machine status m
}
accepted() { check "$1" is Running ask "${@:2}"; }
refused() { check "$1" fails "$2" ask "${@:3}"; }

check "the servers listen" eventually 10 grep -q ready ready || lab_end
accepted "an ordered chain" https://good.test
check "the request names the program" has '^User-Agent: swarmbox/[^ ]+$' cat server.log
accepted "an unordered chain, with an unrelated certificate" https://unordered.test
accepted "repeated certificates" https://repeated.test
accepted "an expired and a foreign path beside the good one" https://crossed.test
accepted "a certificate with 400 names" https://large.test
accepted "a server with only AES-256" https://good.test:444
accepted "a name with only an IPv6 address" https://six.test
accepted "an IPv6 address" 'https://[::1]'
accepted "a critical key usage for servers" https://purpose.test
accepted "a name within critical constraints" https://inside.test
refused "a name that only ends like it" "may not sign for this name" https://notinside.test
refused "an excluded name" "may not sign for this name" https://barred.test
refused "constraints that are not critical count, too" "may not sign for this name" https://quiet.test
refused "a key usage for clients" "another purpose than a TLS server" https://client.test
refused "an unknown critical extension" "critical extension that swarmbox cannot check" https://strange.test
refused "a missing intermediate certificate" "not trusted here.*intermediate" https://incomplete.test
refused "a root that only the server vouches for" "not trusted here.*SSL_CERT_FILE" https://good.test \
	SSL_CERT_FILE=self.crt
refused "a signer that is no authority" "may not act as an authority" https://forged.test
refused "an expired certificate" "has expired" https://expired.test
refused "SHA-1" "such as SHA-1" https://old.test
refused "another name" "for another name" https://wrong.test
refused "another address" "for another name or address" https://127.0.0.2
if has_openssl "$SWARMBOX"; then
	accepted "only TLS 1.3" https://good.test:445
else
	refused "only TLS 1.3" "refuses TLS 1.2.*binary with OpenSSL" https://good.test:445
fi
refused "only CBC" "no cipher in common" https://good.test:446
refused "a server that wants a certificate" "wants a client's certificate" https://good.test:447
refused "plain HTTP" "plain HTTP" https://good.test:80
refused "a self-signed certificate" "self-signed.*SSL_CERT_FILE" https://self.test
accepted "unless it is listed" https://self.test SSL_CERT_FILE=self.crt
refused "its key signs no other name" "self-signed" https://twin.test SSL_CERT_FILE=self.crt
refused "a listed certificate expires" "has expired" https://expired.test SSL_CERT_FILE=expired.crt
refused "and serves only its names" "for another name" https://wrong.test SSL_CERT_FILE=good.crt

proxy=127.0.0.1:3128
accepted "a name that only the proxy resolves" https://far.test HTTPS_PROXY=http://$proxy/
check "through a tunnel" has '^CONNECT far.test:443 HTTP/1.1$' cat proxy.log
check "that hides the token" not grep token proxy.log
accepted "a proxy's login" https://far.test https_proxy=me:p%40ss@127.0.0.1:3129
check "does not reach the server" not grep -i proxy server.log
refused "a missing login" 'proxy 127.0.0.1:3129 of .HTTPS_PROXY wants a login' https://far.test HTTPS_PROXY=127.0.0.1:3129
refused "a wrong one" 'proxy 127.0.0.1:3129 of .HTTPS_PROXY does not accept that user and password$' https://far.test \
	HTTPS_PROXY=http://me:wrong@127.0.0.1:3129
refused "a server that the proxy forbids" "status 403.*NO_PROXY" https://forbidden.test HTTPS_PROXY=$proxy
refused "the certificate is checked through it" "for another name" https://wrong.test HTTPS_PROXY=$proxy
accepted "NO_PROXY" https://good.test HTTPS_PROXY=$proxy NO_PROXY=example.com,.test
check "avoids the proxy" not test -e proxy.log
accepted "plain HTTP through HTTP_PROXY" http://far.test HTTP_PROXY=$proxy
check "names the whole URL" has '^GET http://far.test/v2/droplets/7 ' cat proxy.log
check "an engine is asked directly" has "version 27" env HTTP_PROXY=127.0.0.1:1 "$SWARMBOX" machine adopt e tcp://good.test:80

mkdir keys && cp root.crt keys/ca.pem && cp leaf.key keys/key.pem && sign keys/cert leaf other extendedKeyUsage=clientAuth
mv keys/cert.crt keys/cert.pem
check "an engine accepts our certificate" has "version 27" "$SWARMBOX" machine adopt --tls-certs keys f tcp://good.test:447

# only_at FILE: sends a request with the root certificate only in FILE. The other usual places in
# /etc and /var/lib are empty.
only_at() {
	unshare -m sh -c 'mount -t tmpfs none /etc && mount -t tmpfs none /var/lib && cp hosts /etc &&
		mkdir -p /etc/ssl/certs "${1%/*}" && : >/etc/ssl/certs/ca-certificates.crt &&
		ln -s nowhere /etc/ssl/cert.pem && cp --remove-destination root.crt "$1" &&
		SSL_CERT_FILE= DIGITALOCEAN_API_URL=https://good.test "$2" machine status m' - "$1" "$SWARMBOX"
}
for place in /etc/ssl/{certs/ca-certificates.crt,ca-bundle.pem,cert.pem,certs/1a2b3c4d.0} \
	/etc/pki/{ca-trust/extracted/pem/tls-ca-bundle.pem,tls/certs/ca-bundle.crt} /var/lib/ca-certificates/ca-bundle.pem; do
	check "the trust store in $place" is Running only_at "$place"
done
check "no trust store" fails "install ca-certificates" only_at /etc/elsewhere
mkdir own && cp root.crt own
accepted "SSL_CERT_DIR" https://good.test SSL_CERT_FILE=self.crt SSL_CERT_DIR=missing:own
refused "a missing SSL_CERT_FILE is named" 'SSL_CERT_FILE: missing' https://good.test SSL_CERT_FILE=missing
lab_end
