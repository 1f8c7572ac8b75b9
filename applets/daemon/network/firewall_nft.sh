# shellcheck shell=sh
# The part of firewall.sh for the tables of OpenWrt's fw4 and of Podman's netavark. It uses the nft
# program, which both need themselves.
#
# fw4 refuses interfaces without a zone. Our bridges get what OpenWrt gives docker0, but after the
# user's zones and rules. Easy to get wrong: a router must not open published ports to its uplink.
# So their connections pass a copy of the rules for the host's own ports, which looks at the
# destination before its translation. What that copy leaves open goes on to the zone's own rules.
#
# open_nft_tables and close_nft_tables do nothing without such a table. They print nothing, and fail
# if nft refuses their commands.

# Ends each rule that we add to another program's chain.
our_comment='comment "swarmbox"'

# Lists with handles, and without counters and the elements of sets.
nft_list() { nft -ast list "$@" 2>/dev/null; }

# Runs the commands of the standard input as one transaction.
nft_load() {
	commands=$(cat)
	[ -z "$commands" ] || printf '%s\n' "$commands" | nft -f -
}

# lacks_our_rules TABLE CHAIN WORD: true if the chain has that word, and none of our rules.
lacks_our_rules() {
	case $(nft_list chain inet "$1" "$2") in
	*"$our_comment"*) false ;;
	*"$3"*) true ;;
	*) false ;;
	esac
}

# print_rule TABLE CHAIN REGEX RULE: prints the command that puts the rule before the first rule
# which matches, or else last.
print_rule() {
	handle=$(nft_list chain inet "$1" "$2" | sed -n "/$3/s/.* # handle //p" | head -n 1)
	if [ -n "$handle" ]; then
		echo "insert rule inet $1 $2 position $handle $4 $our_comment"
	else
		echo "add rule inet $1 $2 $4 $our_comment"
	fi
}

# Prints fw4's chains input and input_ZONE as the chains swarmbox and swarmbox_ZONE.
print_copy_of_input() {
	echo 'table inet fw4 {'
	nft_list table inet fw4 | sed -nE '
		# Takes only those chains, without comments and handles.
		/^.chain input(_.*)? \{/,/^.\}/!d
		s/ (comment "|# handle).*//
		# Omits the hook, the rules for translated connections, the closing refusals and the
		# limit of new connections.
		/^..(type |ct status dnat|jump (handle_reject|(log_)?(reject|drop)_from_))|syn_flood/d
		s/chain input/chain swarmbox/
		s/jump input_/goto swarmbox_/
		# Compares the address and the port that the client has named.
		s/([[:space:]])th dport/\1{ tcp, udp } dport/
		s/ip6? daddr/ct original &/g
		# The protocol goes first, because the port may be a part of the key of a set.
		s/.*(tcp|udp|sctp|\{ tcp, udp \}) dport/meta l4proto \1 &/
		s/(tcp|udp|sctp|\{ tcp, udp \}) dport/ct original proto-dst/g
		p'
	echo '}'
	if nft_list chain inet fw4 input | grep -q 'policy accept'; then
		echo 'add rule inet fw4 swarmbox accept'
	fi
}

print_fw4_rules() {
	refusal='^..jump handle_reject'
	print_copy_of_input
	print_rule fw4 forward 'jump forward_' \
		'oifname "sb-*" iifname != "sb-*" ct status dnat jump swarmbox'
	print_rule fw4 forward "$refusal" 'iifname "sb-*" accept'
	print_rule fw4 input "$refusal" 'iifname "sb-*" accept'
	print_rule fw4 input "$refusal" "iifname $TUNNEL_INTERFACE meta l4proto udp accept"
}

# Podman's chain drops packets between two bridges. A connection to a published port may take that
# path, so these rules accept it.
print_netavark_rules() {
	print_rule netavark "$PODMAN_CHAIN" iifname 'iifname "sb-*" ct status dnat accept'
	print_rule netavark "$PODMAN_CHAIN" iifname 'oifname "sb-*" ct status dnat accept'
}

open_nft_tables() {
	command -v nft >/dev/null || return 0
	{
		if lacks_our_rules fw4 forward hook; then print_fw4_rules; fi
		if lacks_our_rules netavark "$PODMAN_CHAIN" iifname; then print_netavark_rules; fi
	} | nft_load
}

# print_rule_removals TABLE CHAIN: a listed rule ends with "# handle NUMBER".
print_rule_removals() {
	nft_list chain inet "$1" "$2" | sed -n "s/.*$our_comment #/delete rule inet $1 $2/p"
}

# print_for_our_chains VERB: prints that nft command for each of our chains in fw4.
print_for_our_chains() {
	nft_list table inet fw4 | sed -n "s/^.chain \(swarmbox[^ ]*\).*/$1 chain inet fw4 \1/p"
}

close_nft_tables() {
	command -v nft >/dev/null || return 0
	{
		print_rule_removals fw4 input
		print_rule_removals fw4 forward
		print_rule_removals netavark "$PODMAN_CHAIN"
		# Our chains refer to each other, so all are emptied before any is deleted.
		print_for_our_chains flush
		print_for_our_chains delete
	} | nft_load
}
