#!/bin/bash
# Real applications are backed up under writes, all three hosts are wiped, and one command and two joins
# bring everything back. APPS="blog shop": only these; the blog is needed.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/applications/lib.sh"
. "$LAB_TREE/tests/lab/restic.sh"
command -v mmdebstrap >/dev/null || { unavailable "real applications" "no mmdebstrap"; lab_end; }
read -ra apps <<<"${APPS:-broker blog shop}"
restic_find
lab_begin 3

# The lab has no registry. So the hosts get these images by hand, and the backups omit them.
public_images() { applications_images 1 2 3 && restic_image 1 2 3; }
omit_public_images() {
	local name
	for name in $(sb 1 service ls --format '{{.Name}} {{.Image}}' | awk '$2 ~ /^lab\// {print $1}'); do
		sb 1 service update -d --label-add swarmbox.backup.exclude=image "$name" || return
	done
}
both_join() { join 2 --token "$(token 1 worker)" "$(address 1)" && join 3 --token "$(token 1 worker)" "$(address 1)"; }
turn_on() { (umask 077 && offsite_enable --schedule @yearly >"$LAB_TMP/key"); }

# repeat_begin FILE CMD...: runs the command once a second, until repeat_end.
repeat_begin() {
	touch "$LAB_TMP/repeats"
	while [ -e "$LAB_TMP/repeats" ]; do "${@:2}"; sleep 1; done >"$LAB_TMP/$1" 2>/dev/null &
	repeater=$!
}
repeat_end() { rm "$LAB_TMP/repeats" && wait "$repeater"; }
visit() { blog_request "$@" -m 20 -o /dev/null -w '%{http_code} %{redirect_url}\n'; }
write_post() { visit '/?rest_route=/wp/v2/posts' -b "$LAB_TMP/cookies" -H "X-WP-Nonce: $nonce" -d "title=Draft+$RANDOM"; }

check "images from Debian's packages" public_images || lab_end
must "a bucket" s3_start 0
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "  of three hosts" both_join
must "  of which a worker serves HTTPS" eventually 10 sb 1 node update --label-add swarmbox.tls=true h2
for app in "${apps[@]}"; do
	must "$app is prepared" "${app}_prepare"
	must "  and comes up" "$app" up --wait
done
for app in "${apps[@]}"; do
	must "$app answers" awaits "${app}_is_ready"
	must "  and stores data" "${app}_fill"
done
must "only built images need a backup" omit_public_images

nonce=$(blog_request '/wp-admin/admin-ajax.php?action=rest-nonce' -b "$LAB_TMP/cookies")
repeat_begin writes write_post
must "one command turns backups on" turn_on
must "  the first run ends" awaits offsite_is_idle
repeat_end
check "  under writes" grep -q ^201 "$LAB_TMP/writes"
all_is_kept

for host in 1 2 3; do "$LAB" crash $host; done
for host in 1 2 3; do must "host $host is wiped" host_clean $host; done
must "  and they get the public images" public_images
repeat_begin visits visit /
must "one command" sb 1 offsite recover -y --key-file "$LAB_TMP/key" --credentials "$CREDENTIALS" \
	--advertise-addr "$(address 1)" "$DESTINATION"
must "  and two joins" both_join
all_is_kept
check "the visitor saw the blog" eventually 30 grep -q ^200 "$LAB_TMP/visits"
repeat_end
check "  and never the installer" not grep -E 'install|setup-config' "$LAB_TMP/visits"
lab_end
