# shellcheck shell=bash
# Sourced after lib.sh. Hosts with systemd run only this machine's engine, so this gives a daemon on any
# engine the restrictions of the shipped unit.

# as_unit I ARG...: runs swarmbox in host I with the unit's capabilities, and a mount namespace of its own.
as_unit() {
	local capabilities
	capabilities=$(sed -n 's/^CapabilityBoundingSet=//p' "$LAB_TREE/tools/units/swarmbox.service" |
		xargs | sed 's/CAP_/+/g; s/ /,/g')
	x "$1" unshare -m --propagation slave setpriv --no-new-privs --bounding-set "-all,${capabilities,,}" \
		"$SWARMBOX" "${@:2}"
}
