#!/bin/sh
# A stand-in for lego 5 in the labs' image, which lets /lego4 do the work. It takes the flags and the
# account's files of lego 5.10, and writes the entries of its log that swarmbox reads. For busybox.
set -e
# shellcheck disable=SC3040 # busybox has it
set -o pipefail

refuse() {
	echo "{\"level\":\"ERROR\",\"msg\":\"Error\",\"error\":\"$1\"}"
	exit 1
}

[ "$1" != --help ] || { echo '--log.format string'; exit; }
[ "$1 $2 $3 $4 $5" = '--log.format json --log.level debug run' ] || refuse 'unknown command'
shift 5
for word; do
	shift
	case $word in
	--account-id) set -- "$@" --email ;;
	--dns.propagation.wait) set -- "$@" --dns.propagation-wait ;;
	--dns.propagation.disable-rns) ;;
	--dns.propagation-* | --dns.disable-cp | --dns-timeout*) refuse "flag provided but not defined: $word" ;;
	*) set -- "$@" "$word" ;;
	esac
done
for folder in accounts/*/*; do
	url=$(busybox sed -n 's/.*"accountURL":\("[^"]*"\).*/\1/p' "$folder/account.json")
	echo "{\"registration\":{\"body\":{\"status\":\"valid\"},\"uri\":$url}}" >"$folder/account.json"
	mkdir "$folder/keys"
	busybox mv "$folder"/*.key "$folder/keys"
done
# shellcheck disable=SC2016 # awk's own variables
/lego4 --eab "$@" run 2>&1 | busybox awk '
	/ \[WARN\] retry: / { sub(/.* retry: /, ""); error = $0; next }
	/: retrying in / { $0 = "{\"level\":\"DEBUG\",\"msg\":\"Retry.\",\"error\":\"" error "\",\"duration\":\"" $(NF - 2) "\"}" }
	/ Found CNAME entry / { $0 = "{\"level\":\"INFO\",\"msg\":\"dns01: Found CNAME entry.\",\"cname\":" $NF "}" }
	{ print; fflush() }'
