#!/bin/bash
# An operator's random year with the shop of shop/shop.sh, on three hosts.
# year/year.py says what must hold after each step. YEAR_SEED and YEAR_WEEKS choose another
# year; YEAR_STEPS='rename db / slow-stop db; rollback' takes these steps instead.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/shop/shop.sh
. "$LAB_TREE/tests/lab/shop/shop.sh"
shop_begin 3
export TEST_PID=$$ WEBSITE=$LAB_TMP/website LAB SWARMBOX PATIENCE_S

# If no variable chooses a seed, a length or steps, run this short, fixed list of weeks. Seeds are
# no stable default: a new step or fault changes the year of every seed.
[ -n "${YEAR_SEED:-}${YEAR_WEEKS:-}${YEAR_STEPS:-}" ] ||
	YEAR_STEPS='rename db / slow-stop db; mounts files; image files; backup; rollback; release web;
		retire files; restore; prune swarmbox / killed-engine db'
# Run outside the hosts, where the shop's clients are.
year=(x 0 python3 -BSu "$LAB_TREE/tests/lab/year/year.py"
	--seed "${YEAR_SEED:-34918}" --weeks "${YEAR_WEEKS:-7}" --steps "${YEAR_STEPS:-}")

check "a manager" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "worker $i" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "second editions" shop_publish {base,postgres}:2
check "a checkout" shop_checkout "$(shop_folder 1)"
check "a bucket" s3_start 0
export OFFSITE="--image $SHOP_RESTIC --credentials $CREDENTIALS $DESTINATION"
[ "$lab_failed" = 0 ] || lab_end

"${year[@]}" 2>&1 | sed -u 's/^/      /'
check "nothing is lost, and the commands and health tell the truth" test "${PIPESTATUS[0]}" = 0
lab_end
