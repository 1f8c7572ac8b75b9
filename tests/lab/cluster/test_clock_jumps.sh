#!/bin/bash
# Managers whose wall clocks are set under a load of reads and writes. Its stage runs it with the
# sanitized binary: the released one cannot load the library that shifts the clock.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../swarm.sh"
if [[ $SWARMBOX != */asan/swarmbox ]]; then
	skip "clocks that are set" "needs SWARMBOX=build/asan/swarmbox"
	lab_end
fi
swarm_begin 3 3
check "each host gets a clock of its own" clocks_own
under_load "all are restarted with it" 6000 fault_rolling
under_load "the leader's clock is set" 2000 fault_clock "$(leader)"
under_load "the leader is killed" 6000 fault_kill "$(leader)"
lab_end
