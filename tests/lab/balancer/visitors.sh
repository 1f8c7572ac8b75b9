# shellcheck shell=bash
# Sourced after lib.sh: a project with one replica that has a volume and takes two seconds to start, and its visitors.

# write_slow_site FILE: writes the project's Compose file, whose site answers with $VERSION. The
# caller may append further keys of the service.
write_slow_site() {
	cat >"$1" <<-END
		volumes: {data: {}}
		services:
		  web:
		    image: lab/box
		    command: /usr/bin/python3 -S /site.py
		    stop_signal: SIGTERM
		    restart: always
		    environment: [VERSION]
		    volumes: [data:/data, /usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro]
		    configs: [{source: site, target: /site.py}]
	END
	sed -i "1i configs: {site: {file: $LAB_TREE/tests/lab/balancer/slow_site.py}}" "$1"
}

# site_version I: what the site answers through host I.
site_version() { x 0 curl -sS -m $((35 + PATIENCE_S)) -H 'Host: shop.test' "http://$("$LAB" ip "$1")"; }

# visited VERSIONS 'HOST...' CMD...: runs CMD while visitors.js sends requests to these hosts. The
# requests continue until the site answers again. Writes the visitors' report to $LAB_TMP/visits.
visited() {
	local origins=() i visitors status=0
	for i in $2; do origins+=("http://$("$LAB" ip "$i")"); done
	rm -f "$LAB_TMP/stop" "$LAB_TMP/begun"
	x 0 node "$LAB_TREE/tests/lab/balancer/visitors.js" "$LAB_TMP" "$1" "${origins[@]}" >"$LAB_TMP/visits" &
	visitors=$!
	eventually 10 test -e "$LAB_TMP/begun" && "${@:3}" || status=1
	for i in $2; do eventually 30 has '^v[0-9]+$' site_version "$i" || status=1; done
	lab_pause 1
	touch "$LAB_TMP/stop"
	wait "$visitors" && return "$status"
}
