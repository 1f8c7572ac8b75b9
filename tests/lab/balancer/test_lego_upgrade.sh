#!/bin/bash
# Release 0.7 gets an account and a certificate with lego 4, at a site that has no other image. After the
# upgrade both carry on, and `health` names each step to lego 5 before a renewal is due.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/balancer/dns01.sh
. "$here/dns01.sh"
OLD=${OLD:-$(readlink -m "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")}
[ -x "$OLD" ] || check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
[ -n "${LEGO_4:-}" ] || pinned_find LEGO_4 lego
! is_lego_5 "$LEGO_4" || { skip "the upgrade" "Debian no longer has lego 4: name one in LEGO_4"; lab_end; }
dns01_begin 1
old_image=docker.io/goacme/lego:v4.35.2
old_options="LEGO_OPTIONS=--dns.resolvers $ip --dns.propagation-wait 1s"
count() { grep -c "There are now [0-9]* $1" servers.log; }

x 1 sh -c "echo $ip ns.test >>/etc/hosts"
check "lego 4, also under another name" eval "pack_lego $LEGO_4 && import_lego 1 $old_image && import_lego 1 own_lego"
check "Knot and Pebble" start_servers 86400 || lab_end
export SSL_CERT_FILE=$LAB_TMP/pebble
check "a swarm of 0.7" x 1 "$OLD" init --advertise-addr "$(address 1)"
SWARMBOX=$OLD check "  with an external account" sb 1 secret create account "$LAB_TMP/account"
SWARMBOX=$OLD check "  a flag that only lego 4 has" provider create "$right" "$old_options"
SWARMBOX=$OLD check "  and a wildcard" sb 1 service create -d --name shop --replicas 0 --no-resolve-image \
	--label=swarmbox.http.{port=80,host='*.shop.test',certificate=acme,acme-dns=rfc2136:knot,acme-eab=account} \
	--label "swarmbox.http.acme-url=https://$ip:14000/dir" lab/box
check "  gets its certificate" eventually 30 serial a.shop.test || { SWARMBOX=$OLD health; lab_end; }
first=$(serial a.shop.test)

check "the upgrade" eval 'sb_kill 1 TERM && start 1'
check "health names the missing image" eventually 30 has "shop.test: .*$LEGO_IMAGE cannot be pulled" health
check "the old image" provider rotate "$right" "$old_options" LEGO_IMAGE=$old_image
check "  is named, with the step" eventually 15 has 'LEGO_IMAGE names lego 4.*remove that line' health
check "the image comes" load_lego 1
check "  and the line goes" provider rotate "$right" "$old_options"
check "  which ends the problem" eventually 70 not has 'automatic certificate' health
check "an image whose name does not tell" provider rotate "$right" "$old_options" LEGO_IMAGE=own_lego
check "  is named at the next look, within a minute" eventually 70 has 'LEGO_IMAGE names lego 4' health
check "  until its line goes" provider rotate "$right" "$old_options"
check "the certificate has stayed" is "$first" serial a.shop.test
check "  without another order" is 1 count orders

check "its removal" sb 1 secret rm acme-_.shop.test
check "  lets lego 5 order, with the old flag" eventually 30 is 2 count orders || health
check "  and the new certificate serves" eventually 30 eval "serial a.shop.test && not is $first serial a.shop.test" || health
check "  from the old account" is 1 count accounts
check "  without a complaint" eventually 15 not has 'automatic certificate' health
lab_end
