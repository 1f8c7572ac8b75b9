/*
 * Implements nft_scripts.h. A drop in any table is final, so our rules must stand in these tables.
 *
 * fw4 refuses interfaces without a zone. Our bridges get what OpenWrt gives docker0, but after the
 * user's zones and rules. Easy to get wrong: a router must not open published ports to its uplink.
 * So their connections pass a copy of the rules for the host's own ports, which looks at the
 * destination before its translation. What that copy leaves open goes on to the zone's own rules.
 */
#include "applets/daemon/network/nft_scripts.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/firewall.h"

/* clang-format off */
#define OURS "comment \"swarmbox\""
#define PORT "(tcp|udp|sctp|\\{ tcp, udp \\}) dport"
#define FUNCTIONS \
	"command -v nft >/dev/null || exit 0; " \
	"list() { nft -ast list \"$@\" 2>/dev/null; }; " \
	"load() { rules=$(cat); [ -z \"$rules\" ] || printf '%s\\n' \"$rules\" | nft -f -; }; " \
	"lacks() { case $(list chain inet $1) in *'" OURS "'*) false ;; *$2*) ;; *) false ;; " \
	"esac; }; "

const char nft_scripts_open[] = FUNCTIONS
	/* put CHAIN REGEX RULE: before the first such rule, or else last. */
	"put() { at=$(list chain inet $1 | sed -n \"/$2/s/.* # handle //p\" | head -n 1); "
	"[ -n \"$at\" ] && at=\"insert rule inet $1 position $at\" || at=\"add rule inet $1\"; "
	"echo \"$at $3\" '" OURS "'; }; "
	"copy() { echo 'table inet fw4 {'; list table inet fw4 | sed -nE '"
	"/^.chain input(_.*)? \\{/,/^.\\}/!d; s/ (comment \"|# handle).*//; "
	"/^..(type |ct status dnat|jump (handle_reject|reject_from|drop_from))|syn_flood/d; "
	"s/chain input/chain swarmbox/; s/jump input_/goto swarmbox_/; "
	"s/([[:space:]])th dport/\\1{ tcp, udp } dport/; s/ip6? daddr/ct original &/g; "
	/* The protocol goes first, because the port may be a part of a set's key. */
	"s/.*" PORT "/meta l4proto \\1 &/; s/" PORT "/ct original proto-dst/g; p'; "
	"echo '}'; list chain inet fw4 input | grep -q 'policy accept' && "
	"echo 'add rule inet fw4 swarmbox accept'; }; "
	"ours='ifname \"sb-*\"' last='^..jump handle_reject' "
	"podman='netavark " FIREWALL_PODMAN_CHAIN "'; { "
	"if lacks 'fw4 forward' hook; then copy; "
	"put 'fw4 forward' 'jump forward_' "
	"\"o$ours iifname != \\\"sb-*\\\" ct status dnat jump swarmbox\"; "
	"put 'fw4 forward' \"$last\" \"i$ours accept\"; "
	"put 'fw4 input' \"$last\" \"i$ours accept\"; "
	"put 'fw4 input' \"$last\" 'iifname " TUNNEL_INTERFACE " meta l4proto udp accept'; fi; "
	"if lacks \"$podman\" iifname; then for way in i o; do "
	"put \"$podman\" iifname \"$way$ours ct status dnat accept\"; done; fi; "
	"} | load";

const char nft_scripts_close[] = FUNCTIONS
	"{ for c in 'fw4 input' 'fw4 forward' 'netavark " FIREWALL_PODMAN_CHAIN "'; do "
	"list chain inet $c | sed -n 's/.*" OURS " #/'\"delete rule inet $c/p\"; done; "
	"for verb in flush delete; do list table inet fw4 | "
	"sed -n \"s/^.chain \\(swarmbox[^ ]*\\).*/$verb chain inet fw4 \\1/p\"; done; } | load";
/* clang-format on */
