# shellcheck shell=sh
# The part of firewall.sh that adds our rules to the table "filter" of iptables, and removes them.
#
# DOCKER-USER is the chain that Docker leaves to others; without Docker the rules stand in FORWARD.
# The iptables program knows which of the kernel's two kinds of tables the engine uses. The caller
# sets $program to iptables or ip6tables. The functions that open end the shell if a rule is
# refused.
# shellcheck disable=SC2154 # $program

# ipt ARGUMENT...: runs $program, which waits 10 s at most for another program that changes rules.
# SELinux lets iptables write to a pipe, but not to the file that takes our output.
ipt() {
	output=$("$program" -w 10 "$@") || return
	[ -z "$output" ] || printf '%s\n' "$output"
}

# ---- our rules: each function runs a command for each rule, with that rule as its last words ----

# Containers send their DNS questions to this node, and other nodes the decrypted packets of
# encrypted networks.
each_input_rule() {
	"$@" -i sb-+ -p udp --dport 53 -j ACCEPT
	"$@" -i sb-+ -p tcp --dport 53 -j ACCEPT
	"$@" -i "$TUNNEL_INTERFACE" -p udp -j ACCEPT
}

# Connections to published ports and virtual IPs, whose destination our own table has translated.
each_translated_rule() {
	"$@" -o sb-+ -m conntrack --ctstate DNAT -j ACCEPT
	"$@" -i sb-+ -m conntrack --ctstate DNAT -j ACCEPT
}

# Accepts containers' connections to the outside, at the end of FORWARD. Docker's own rules for this
# may be missing: once removed, they return only when Docker restarts, and its nftables backend puts
# none into FORWARD.
each_outbound_rule() {
	"$@" -i sb-+ ! -o sb-+ -j ACCEPT
	"$@" -o sb-+ -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
}

# Packets within our networks. Our own table drops what passes from one network to another.
with_inner_rule() { "$@" -i sb-+ -o sb-+ -j ACCEPT; }

# The rule that swarmbox's first release added for packets within a network. It is only ever
# removed, because the nft program prints it but cannot load it.
with_physdev_rule() { "$@" -i sb-+ -m physdev --physdev-is-bridged -j ACCEPT; }

# ---- opening ----

# ensure ADD CHAIN RULE...: runs `ADD CHAIN RULE...`, unless the chain has the rule.
ensure() {
	add=$1
	shift
	ipt -C "$@" || "$add" "$@" || exit 1
}

# This function and the next two can be passed to `ensure` as ADD.
add_first() { ipt -I "$@"; }

# In DOCKER-USER, our rules come after the user's own, but before a closing RETURN.
add_after_users_rules() {
	into=$1
	shift
	position=$(ipt -S "$into" | grep -c '^-A')
	if [ "$into" = FORWARD ]; then
		position=1
	elif ! ipt -S "$into" | tail -n 1 | grep -q 'j RETURN$'; then
		position=$((position + 1))
	fi
	ipt -I "$into" "$position" "$@"
}

# Adds the rule at the end, but before a rule that logs or refuses all remaining packets.
add_last() {
	into=$1
	shift
	comment='(-m comment --comment ("[^"]*"|[^ ]*) )?'
	closing=$(ipt -S "$into" | grep '^-A' |
		grep -nE -m1 "^-A $into $comment-j (REJECT|DROP|ufw-after-logging-forward)( |\$)")
	if [ -n "$closing" ]; then
		ipt -I "$into" "${closing%%:*}" "$@"
	else
		ipt -A "$into" "$@"
	fi
}

# Moves the jump to DOCKER-USER in one transaction, because the engine also moves that jump, and
# adds another if it finds none.
move_docker_jump() {
	printf '%s\n' '*filter' '-D FORWARD -j DOCKER-USER' '-I FORWARD -j DOCKER-USER' COMMIT |
		"$program-restore" -w 10 -n >/dev/null
}

# Makes the jump to DOCKER-USER the first of FORWARD's jumps to Docker's chains.
repair_docker_jump() {
	# If the jump is missing, the engine may be moving it just now, so wait a second before
	# adding it.
	if ! ipt -C FORWARD -j DOCKER-USER; then
		sleep 1
		ipt -C FORWARD -j DOCKER-USER || ipt -I FORWARD -j DOCKER-USER
		return
	fi
	# Engines before 27.4 that restart while containers run put another chain first.
	ipt -S FORWARD | grep -m1 'j DOCKER' | grep -qv 'j DOCKER-USER' || return
	move_docker_jump && return
	sleep 1
	move_docker_jump && return
	ipt -D FORWARD -j DOCKER-USER
	ipt -I FORWARD -j DOCKER-USER
}

open_input() { each_input_rule ensure add_first INPUT; }

# open_forward DOCKER: adds our rules for forwarded packets. DOCKER is not empty if Docker has used
# iptables earlier. Prints $HAS_DOCKER if Docker uses iptables, or used it earlier.
open_forward() {
	chain=FORWARD
	if ipt -S DOCKER-USER >/dev/null; then
		chain=DOCKER-USER
		repair_docker_jump
	fi
	each_translated_rule ensure add_after_users_rules "$chain"
	# If Docker uses iptables, add our rule last, so that Docker's rules and DOCKER-USER see the
	# packets within a network first.
	add_inner=add_first
	if [ "$chain" = DOCKER-USER ] || [ -n "$1" ]; then
		add_inner=add_last
		printf '%s\n' "$HAS_DOCKER"
	fi
	each_outbound_rule ensure add_last FORWARD
	with_inner_rule ensure "$add_inner" FORWARD
	with_physdev_rule ipt -D "$chain"
	return 0
}

# ---- closing ----

# remove_all CHAIN RULE...: removes every occurrence of the rule from the chain.
remove_all() {
	while ipt -D "$@"; do :; done
}

remove_from_both_chains() {
	remove_all DOCKER-USER "$@"
	remove_all FORWARD "$@"
}

close_iptables() {
	each_translated_rule remove_from_both_chains
	with_physdev_rule ipt -D DOCKER-USER
	with_physdev_rule ipt -D FORWARD
	with_inner_rule ipt -D FORWARD
	each_outbound_rule remove_all FORWARD
	each_input_rule remove_all INPUT
}
