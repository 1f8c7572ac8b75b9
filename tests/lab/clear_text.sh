# shellcheck shell=bash
# Sourced by the labs about encryption: three hosts with both families, every kind of traffic that
# crosses them, and a capture of the wire. Call lab_begin with LAB_IP=46 first.

# Each kind of traffic carries one of these marker words, so that a packet capture shows which kinds
# are readable.
ALL_WORDS="ByHttps ByHttp80 ByPort ByIpv6 ByBound ByProject ByStack ByNetwork"

# clear_text_swarm OPTION...: a manager, made with these options, and two workers.
clear_text_swarm() {
	sb 1 init --advertise-addr "$(address 1)" "$@" || return
	for i in 2 3; do join $i --token "$(token 1 worker)" "$(address 1)" || return; done
}

# The servers run on host 2, their clients on host 3, and only host 1 has the certificate.
clear_text_services() {
	local on2='{placement: {constraints: [node.hostname==h2]}}'
	local on3='{placement: {constraints: [node.hostname==h3]}}'
	mkdir -p "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || return
	cat >compose.yaml <<-YAML
		services:
		  web:
		    image: lab/box
		    ports: ["8080:80", "127.0.0.1:8081:80"]
		    labels:
		      swarmbox.http.host: shop.test
		      swarmbox.http.port: "80"
		      swarmbox.http.certificate: cert
		      swarmbox.http.redirect: "false"
		    deploy: $on2
		  client: {image: lab/box, deploy: $on3}
	YAML
	cat >stack.yaml <<-YAML
		services:
		  db: {image: lab/box, deploy: $on2}
		  client: {image: lab/box, deploy: $on3}
	YAML
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test \
		-addext subjectAltName=DNS:shop.test -keyout key.pem -out cert.pem 2>/dev/null &&
		cat cert.pem key.pem | sb 1 secret create cert - &&
		sb 1 compose -f "$PWD/compose.yaml" up -d --wait &&
		sb 1 stack deploy --detach=false -c "$PWD/stack.yaml" stack &&
		clear_text_network own
}

# clear_text_network NAME: a network from `network create`, with the services NAME_db and NAME_client.
clear_text_network() {
	sb 1 network create -d overlay "$1" &&
		sb 1 service create -q --name "$1_db" --network "$1" --constraint node.hostname==h2 lab/box &&
		sb 1 service create -q --name "$1_client" --network "$1" --constraint node.hostname==h3 lab/box
}

# task_of I SERVICE: prints the service's container on host I. in_task I SERVICE CMD...: runs CMD in
# that container.
task_of() { "$LAB" d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2"; }
in_task() { "$LAB" d "$1" exec "$(task_of "$1" "$2")" "${@:3}"; }

send_all_words() {
	local curl=(curl -sSfg --noproxy '*' -m $((4 + PATIENCE_S))) path=cgi-bin/who
	local wget=(timeout $((4 + PATIENCE_S)) wget -q -O -) one three
	one=$("$LAB" ip 1) three=$("$LAB" ip 3)
	"${curl[@]}" -k --resolve "shop.test:443:$one" "https://shop.test/$path?ByHttps" &&
		"${curl[@]}" -H 'Host: shop.test' "http://$three/$path?ByHttp80" &&
		"${curl[@]}" "http://$three:8080/$path?ByPort" &&
		"${curl[@]}" "http://[$("$LAB" ip6 3)]:8080/$path?ByIpv6" &&
		"$LAB" x 3 "${curl[@]}" "http://127.0.0.1:8081/$path?ByBound" &&
		in_task 3 shop_client "${wget[@]}" "http://web/$path?ByProject" &&
		in_task 3 stack_client "${wget[@]}" "http://db/$path?ByStack" &&
		in_task 3 own_client "${wget[@]}" "http://own_db/$path?ByNetwork"
}

# readable_words: sends each kind of traffic, and prints the marker words (ALL_WORDS) that were
# readable between the hosts.
readable_words() {
	local hosts
	hosts=$(for i in 1 2 3; do "$LAB" ip $i && "$LAB" ip6 $i; done | paste -sd,)
	x 0 python3 "$LAB_TREE/tests/lab/wire_spy.py" "${ALL_WORDS// /,}" "$hosts" bash -c \
		"$(declare -p LAB PATIENCE_S && declare -f task_of in_task send_all_words); send_all_words" \
		2>"$LAB_TMP/sent" || ! tail -n 3 "$LAB_TMP/sent"
}
