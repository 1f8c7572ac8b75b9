#!/bin/bash
# Runs real applications with `compose up` on three hosts, and checks their own data
# (applications/lib.sh). APPS="blog shop" selects applications. Each case is a function that ends
# with all_is_kept; the cases are listed at the end of this file.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/applications/lib.sh"
command -v mmdebstrap >/dev/null || { unavailable "real applications" "no mmdebstrap"; lab_end; }
read -ra apps <<<"${APPS:-queue broker blog shop}"
lab_begin 3

# Prints the id and start time of each running container.
containers() {
	local host
	for host in 1 2 3; do
		d $host ps -q | xargs -r "$LAB" d $host inspect -f '{{.Id}} {{.State.StartedAt}}'
	done | sort
}

first_up() {
	local app
	for app in "${apps[@]}"; do
		must "$app is prepared" "${app}_prepare"
		must "  and comes up" "$app" up --wait
	done
	for app in "${apps[@]}"; do
		must "$app answers" awaits "${app}_is_ready"
		must "  and stores data" "${app}_fill"
	done
	all_is_kept
}

second_up() {
	local app before
	before=$(containers)
	for app in "${apps[@]}"; do must "a second up of $app" "$app" up -d; done
	all_is_kept
	check "  in the same containers" is "${before:?}" containers
}

new_containers() {
	local app before
	before=$(containers)
	for app in "${apps[@]}"; do must "$app is recreated" "$app" up --wait --force-recreate; done
	all_is_kept
	check "  and no old container runs" eventually 30 not has "$before" containers
}

queue_down_and_up() {
	must "the cluster goes down" queue down
	must "  and comes up healthy" queue up --wait
	all_is_kept
}

broker_host() { broker ps --format '{{.Node}}' | tr -d h; }

broker_crash_and_reboot() {
	local host container
	host=$(broker_host) container=$(broker ps -q)
	must "the broker crashes" x "$host" kill -KILL "$(d "$host" inspect -f '{{.State.Pid}}' "$container")"
	must "  and restarts" eventually 10 has '1 restart, last exit 137' broker ps
	all_is_kept
	must "its host loses power" "$LAB" crash "$host"
	must "  and boots" "$LAB" boot "$host"
	must "  with swarmbox" start "$host"
	all_is_kept
	check "  in the same container" is "$container" broker ps -q
}

broker_move() {
	local to=$(($(broker_host) % 3 + 1))
	must "the broker's volume moves" sb "$MANAGER" volume move -q broker_data "h$to"
	must "  and so does the broker" eventually 30 is $to broker_host
	all_is_kept
}

shop_release() {
	local runs
	runs=$(shop_runs)
	shop_write_release 2 'ALTER TABLE orders ADD crates INT DEFAULT 0' 'UPDATE orders SET crates = crates + 7'
	must "a release with a new migration" shop up --wait --build
	must "  takes an order" shop_order pears
	SHOP_PAGE='release 2: apples 1 7, pears 2 0'
	all_is_kept
	check "  and the migration ran once" is "$runs,2" shop_runs
}

shop_rotation() {
	local runs
	runs=$(shop_runs)
	must "the database gets a new password" shop_change_password
	check "  and refuses the old one" has 'error: 500' shop_request
	must "up hands it out" shop up --wait
	must "  and the shop takes an order" shop_order plums
	SHOP_PAGE+=', plums 2 0'
	all_is_kept
	check "  the migration ran once" is "$runs,2" shop_runs
	check "  and never with the old password" not has 'Access denied' shop logs migrate
}

check "images from Debian's packages" applications_images 1 2 3 || lab_end
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do must "host $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
first_up
second_up
if [[ ${apps[*]} = *shop* ]]; then
	shop_release
	shop_rotation
fi
[[ ${apps[*]} != *queue* ]] || queue_down_and_up
if [[ ${apps[*]} = *broker* ]]; then
	broker_crash_and_reboot
	broker_move
fi
new_containers
lab_end
