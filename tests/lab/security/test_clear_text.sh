#!/bin/bash
# With default settings, nothing that crosses the hosts is readable on the wire: routes, published
# ports, and the networks of a project, a stack and `network create`. That also holds while the tunnel
# fails, and with a worker of the last release.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/clear_text.sh
. "$here/../clear_text.sh"
LAB_IP=46 lab_begin 3

OLD=${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$here/../previous" "$RELEASE" || lab_end

check "a swarm with default settings" clear_text_swarm
check "info says that it encrypts" has "Encryption: on" sb 1 info
check "a project, a stack and a network" clear_text_services
check "all traffic arrives" eventually 10 readable_words
check "  and the wire shows nothing of it" is nothing readable_words
check "health is content" has "^All is well" sb 1 health

# A host's firewall or a crash must not make traffic fall back to an unencrypted path.
without_tunnel() {
	x 0 python3 "$here/../wire_spy.py" ByPort,ByIpv6 "$(bare_address 2),$(bare_address 3)" bash -c \
		"! curl -sg --noproxy '*' -m 3 'http://$(bare_address 3):8080/?ByPort' &&
		! curl -sg --noproxy '*' -m 3 'http://[$("$LAB" ip6 3)]:8080/?ByIpv6'"
}
x 2 iptables -I INPUT -p udp --dport 2377 -j DROP
check "with the tunnel's port closed, no request falls back to clear text" is nothing without_tunnel
check "  health names the node" eventually 30 has 'h2' eval 'sb 1 health || true'
check "  and still nothing falls back" is nothing without_tunnel
x 2 iptables -D INPUT -p udp --dport 2377 -j DROP
check "the traffic returns with the port" eventually 30 is nothing readable_words

sb_kill 3
check "a worker goes back to the last release" x 3 "$OLD" manager --foreground=false
check "  all traffic arrives" eventually 30 readable_words
check "  and the wire shows nothing of it" is nothing readable_words
sb_kill 3
check "it is upgraded again" start 3
check "  and reports that" eventually 30 has "^All is well" sb 1 health

check "the operator turns encryption off" sb 1 swarm update --encryption=false
check "  and the same capture shows every request" is "$ALL_WORDS" readable_words
lab_end
