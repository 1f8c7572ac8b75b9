# shellcheck shell=bash
# Sourced after lib.sh: three managers with the web page, and the stack of shop.yml.
tools=$LAB_TREE/tests/lab/web
lab_begin 3
check "init" sb 1 init --advertise-addr "$(address 1)" --web --web-addr 0.0.0.0:2378 \
	--host tcp://127.0.0.1:2375 --notify "http://$("$LAB" ip 2):8099/"
for i in 2 3; do check "host $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
x 2 python3 "$tools/hook.py" "$LAB_TMP/hook" 2>/dev/null & disown
check "a stack" sb 1 stack deploy --detach=false -c "$tools/shop.yml" shop
