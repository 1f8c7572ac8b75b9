#!/bin/bash
# Containers execute sent files, configs and secrets although /run has noexec, as on Debian. Host 1 has the
# rights of the shipped unit, and host 2 runs the manual's container. Docker before 25 hides the fault.
# shellcheck source=tests/lab/lib.sh disable=SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/unit_rights.sh
. "$(dirname "$0")/../unit_rights.sh"
lab_begin 2

compose() { x 1 env -C "$LAB_TMP/shop" "$SWARMBOX" compose "$@"; }
task() { d "$1" exec "$(d "$1" ps -q -f "name=$2")" "${@:3}"; }
# script FILE TEXT: a program that prints the text, and then runs its arguments.
script() { printf '#!/bin/sh\necho %s\nexec "$@"\n' "$2" >"$1" && chmod 755 "$1"; }
# runs_release HOST TEXT: checks that the project's programs on HOST print TEXT.
runs_release() { is "$2" task "$1" shop /start.sh && is "$2" task "$1" shop /tools/check; }
release() { script start.sh "$1" && script tools/check "$1" && compose up -d --wait; }
in_memory() { is "" holders "$1" -F hush-hush /var/lib/docker && is tmpfs x "$1" stat -f -c %T /run/swarmbox/tasks; }

mkdir -p "$LAB_TMP/shop/tools" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'END'
services:
  web:
    image: lab/box
    entrypoint: [/start.sh, sleep, "1000"]
    stop_grace_period: 0s
    volumes: ["./start.sh:/start.sh:ro", "./tools:/tools:ro"]
END
for i in 1 2; do check "host $i forbids programs in /run" x $i mount -o remount,noexec /run; done
check "a manager with the unit's rights" as_unit 1 init --advertise-addr "$(address 1)"
check "a release" release one || lab_end
check "and another" release two
check "a rollback starts the files that were sent" compose rollback
check "  which run" eventually 10 runs_release 1 one
check "  and are read-only" has "Read-only" task 1 shop touch /tools/new /start.sh

line=$(sed -n '/^## In a container/,/^## Small/{/^    /p}' "$LAB_TREE/docs/reference/install.md")
check "host 2 has the image" x 2 env BUILD="$(dirname "$SWARMBOX")" "$LAB_TREE/tools/image"
check "  and joins from a container" x 2 sh -c "${line% init} join --token $(token 1 worker) $(address 1)"
check "  as a worker" eventually 20 has 'h2 .*Ready' sb 1 node ls
check "the project moves there" compose move h2
check "  and its files run" eventually 10 runs_release 2 one

script ../config shown && script ../secret hush-hush
check "a config" sb 1 config create program "$LAB_TMP/config"
check "a secret" sb 1 secret create program "$LAB_TMP/secret"
check "a service with both" sb 1 service create -q --name both --mode global \
	--config source=program,target=/program,mode=0555 --secret source=program,mode=0500 lab/box
for i in 1 2; do
	check "  host $i runs the config" is shown task $i both /program
	check "  and the secret" is hush-hush task $i both /run/secrets/program
	check "  which stays in memory" in_memory $i
done

check "the project returns" compose move h1
check "a disk is mounted within a bound folder" x 1 sh -c \
	'mkdir "$0" && mount -t tmpfs disk "$0" && echo kept >"$0/file"' "$PWD/tools/disk"
check "a release" release three
check "  can read that disk's file" is kept task 1 shop cat /tools/disk/file
check "  but not change it" has "Read-only" task 1 shop touch /tools/disk/file
lab_end
