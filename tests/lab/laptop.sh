# shellcheck shell=bash
# A host as an operator's laptop, which reaches host 1 with ssh. Sourced after lib.sh.

# laptop_connect: starts sshd on host 1, and puts an ssh with its key on PATH.
laptop_connect() {
	mkdir -p "$LAB_TMP/bin"
	[ -e "$LAB_TMP/key" ] || ssh-keygen -q -t ed25519 -N '' -f "$LAB_TMP/key"
	printf '#!/bin/sh\nexec /usr/bin/ssh -F none -q -i %s/key -o UserKnownHostsFile=%s/known %s "$@"\n' \
		"$LAB_TMP" "$LAB_TMP" '-o StrictHostKeyChecking=accept-new' >"$LAB_TMP/bin/ssh"
	chmod +x "$LAB_TMP/bin/ssh"
	PATH=$LAB_TMP/bin:$PATH
	laptop_sshd 1
}

# laptop_sshd I [OPTION...]: starts an sshd on host I that accepts the laptop's key.
laptop_sshd() {
	x "$1" mkdir -p /run/sshd &&
		x "$1" /usr/sbin/sshd -f /dev/null -h "$LAB_TMP/key" -o StrictModes=no -o "AuthorizedKeysFile=$LAB_TMP/key.pub" "${@:2}"
}

# laptop I ARG...: `swarmbox compose` on that host, in the working directory.
laptop() { SWARMBOX_HOST=ssh://root@$(bare_address 1) sb "$1" compose "${@:2}"; }

# wire_bytes I tx|rx: prints the number of bytes that host I has sent or received.
wire_bytes() { x "$1" cat "/sys/class/net/eth0/statistics/$2_bytes"; }
