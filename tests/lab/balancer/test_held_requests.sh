#!/bin/bash
# Without a swarm: lb holds every kind of request, and 10,000 at once within its memory limit. Also
# tests the error pages.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/balancer/alone.sh
SHORT=1 . "$here/alone.sh"
lab_begin 0

check "held requests and error pages" alone holding && grep -o 'held [0-9].*' "$LAB_TMP/out"
lab_end
