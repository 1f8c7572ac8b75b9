# shellcheck shell=bash
# Measures and limits a lab's hosts through their cgroups. Sourced after lib.sh.

# cgroup CONTROLLER I: prints the folder of host I's cgroup.
cgroup() { if [ -d "/sys/fs/cgroup/$1" ]; then echo "/sys/fs/cgroup/$1/$LAB_NAME/h$2"; else echo "/sys/fs/cgroup/$LAB_NAME/h$2"; fi; }
cpu_ms() {
	local folder
	folder=$(cgroup cpuacct "$1")
	awk '{print int($1 / 1e6)}' "$folder/cpuacct.usage" 2>/dev/null || awk '/^usage_usec/ {print int($2 / 1e3)}' "$folder/cpu.stat"
}
# within I GROUP CMD...: runs CMD in the cgroup GROUP below host I's cgroup.
within() (
	for controller in cpu cpuacct memory; do
		mkdir -p "$(cgroup $controller "$1")/$2" && echo $BASHPID >"$(cgroup $controller "$1")/$2/cgroup.procs" || exit
	done
	"${@:3}"
)
limit_memory() (
	cd "$(cgroup memory "$1")/c" || exit
	if [ -e memory.max ]; then echo 192M >memory.max && echo 0 >memory.swap.max; else
		echo 192M >memory.limit_in_bytes && echo 0 >memory.swappiness
	fi
)
