# shellcheck shell=sh
# Opens the host's firewalls for the swarm's networks, or removes those rules again. The daemon runs
# this as root, in any POSIX shell, whenever the host's rules may have changed.
#
#   firewall.sh open DOCKER INTERFACES IPV6
#   firewall.sh close
#
#   DOCKER      not empty if Docker has used iptables on this host before
#   INTERFACES  the interface of the node's address, and that of its data path
#   IPV6        not empty if a network has IPv6
#
# Docker drops what is forwarded to a container from elsewhere, and so do hosts whose FORWARD policy
# is DROP. An accept in a table of our own does not help, as a drop in any table is final. So our
# rules must stand in the tables of the other programs. Both actions can be repeated.
#
# `open` prints what the host's firewalls allow, in the format of applets/lib/net/firewall.h. Its
# exit status is 1 if a rule is refused, and 3 if the host lacks iptables.
#
# firewall.c sets the variables in capitals. firewall_nft.sh and firewall_iptables.sh precede this
# file in the one text that the daemon runs.

# service_xml NAME: prints firewalld's definition of a service.
service_xml() {
	cat "/etc/firewalld/services/$1.xml" || cat "/usr/lib/firewalld/services/$1.xml"
}

# services_of ZONES: prints each service that the zones allow, plainly or by a rich rule.
services_of() {
	echo "$1" | sed -n 's/^ *services://p; s/.* service name="\([^"]*\)".*/\1/p' |
		tr ' ' '\n' | sort -u
}

# report_service NAME: prints the XML of a service, and of the services that it includes.
report_service() {
	echo "service: $1"
	included=$(service_xml "$1" | sed -n 's/.*<include service="\([^"]*\)".*/\1/p')
	for part in "$1" $included; do
		service_xml "$part"
		echo
	done
}

# firewalld rejects packets in a table of its own. It can trust the tunnel's interface, because our
# own rules filter that interface.
open_and_report_firewalld() {
	[ -e /run/firewalld ] || return 0
	if ! default=$(firewall-cmd --get-default-zone) ||
		! zones=$(firewall-cmd --list-all-zones); then
		# /run/firewalld remains after firewalld has stopped, so report a refusal only if
		# its process runs.
		if grep -qsx firewalld /proc/[0-9]*/comm; then echo "$IS_REFUSED"; fi
		return 0
	fi
	firewall-cmd -q --zone=trusted --add-interface="$TUNNEL_INTERFACE"
	echo "firewalld $default $interfaces"
	echo "$zones"
	for service in $(services_of "$zones"); do
		report_service "$service"
	done
}

# Prints the interface on which clients' connections arrive: that of the default route, or else the
# node's first interface.
interface_of_clients() {
	while read -r name destination _ _ _ _ _ mask _; do
		if [ "$destination$mask" = 0000000000000000 ]; then
			echo "$name"
			return
		fi
	done </proc/net/route
	echo "${interfaces%% *}"
}

# Prints nothing on a host without ufw.
report_ufw() {
	program=iptables
	ipt -S ufw-user-input || return
	ipt -S INPUT | grep '^-P' || return
	echo "$CLIENTS$(interface_of_clients)"
	program=ip6tables
	ipt -S ufw6-user-input
}

open_firewalls() {
	had_docker=$1 interfaces=$2 has_ipv6=$3

	# With this module, bridged packets pass netfilter.
	modprobe -q br_netfilter >/dev/null
	# A table may change between its listing and our rules, so a failure gets a second attempt.
	open_nft_tables || open_nft_tables || exit 1
	if ! command -v iptables >/dev/null; then
		open_and_report_firewalld
		exit 3
	fi
	program=iptables
	open_input
	open_forward "$had_docker"
	# Without IPv6 the node still works, so a refusal ends only the subshell.
	if [ -n "$has_ipv6" ] && command -v ip6tables >/dev/null; then
		program=ip6tables
		(open_forward '') >/dev/null || echo "$IPV6_REFUSED"
	fi
	report_ufw
	open_and_report_firewalld
}

close_firewalls() {
	close_nft_tables
	# shellcheck disable=SC2034 # ipt reads it
	for program in iptables ip6tables; do
		close_iptables
	done
	if [ -e /run/firewalld ]; then
		firewall-cmd -q --zone=trusted --remove-interface="$TUNNEL_INTERFACE"
	fi
	return 0
}

case $1 in
open) open_firewalls "$2" "$3" "$4" ;;
close) close_firewalls >/dev/null ;;
esac
