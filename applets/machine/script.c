/*
 * The script that runs on a new host, as root, in any POSIX shell. It consists of functions, so the
 * shell reads all of it before it starts: a broken connection cannot leave an incomplete line to
 * execute.
 *
 * Lines for the user begin with "== ", values for us with "@". The drop-in extends the host's own
 * ExecStart (distributions differ in it) and keeps "-H fd://", so that the engine works both when
 * docker.socket starts it and on its own port.
 */
#include "applets/lib/cli/words.h"
#include "applets/machine/driver.h"
#include "applets/machine/script.h"

const char script_engine[] =
"set -eu\n"
"umask 022\n"
"export LC_ALL=C DEBIAN_FRONTEND=noninteractive PATH=$PATH:/usr/sbin:/sbin:/usr/local/bin\n"
"changed= ID=unknown\n"
"[ ! -r /etc/os-release ] || . /etc/os-release\n"
"say() { echo \"== $*\"; }\n"
"die() { echo \"$*\" >&2; exit 1; }\n"
"has() { command -v \"$1\" >/dev/null 2>&1; }\n"
/* Repeats a package manager's command for 5 minutes while another program has the lock. */
"pkg() {\n"
"	for n in $(seq 100); do\n"
"		out=$(\"$@\" 2>&1) && return\n"
"		case $out in *' lock'*) ;; *) break ;; esac\n"
"		[ $n != 1 ] || say 'Waiting for the package manager...'\n"
"		sleep 3\n"
"	done\n"
"	die \"$out\"\n"
"}\n"
"get() {\n"
"	if has curl; then curl -fsSL \"$1\" -o \"$2\"; else wget -qO \"$2\" \"$1\"; fi ||\n"
"		die \"cannot get $1\"\n"
"}\n"
/* Installs buildx by that command. A system without the package keeps the classic builder. */
"buildx() { (pkg \"$@\") 2>/dev/null || say 'This system offers no buildx.'; }\n"
/* Installs or upgrades the distribution's engine; the RHEL family has none. Debian 13 has the
 * client in another package. Flatcar's engine is a part of its system. */
"packages() {\n"
"	case \" $ID ${ID_LIKE:-} \" in\n"
"	*' debian '*|*' ubuntu '*|*' raspbian '*)\n"
"		pkg apt-get -q update\n"
"		set -- docker.io $(apt-cache pkgnames docker-cli | grep -x docker-cli)\n"
"		! dpkg -s docker-ce >/dev/null 2>&1 || set -- docker-ce docker-ce-cli\n"
"		pkg apt-get -qy install --no-install-recommends \"$@\" "
"apparmor ca-certificates\n"
"		[ $1 = docker-ce ] && set -- docker-buildx-plugin || set -- docker-buildx\n"
"		buildx apt-get -qy install --no-install-recommends --no-remove $1 ;;\n"
"	*' amzn '*) pkg yum -y $verb docker ;;\n"
"	*' rhel '*|*' centos '*|*' ol '*)\n"
"		get https://download.docker.com/linux/centos/docker-ce.repo \\\n"
"			/etc/yum.repos.d/docker-ce.repo\n"
"		pkg yum -y $verb docker-ce; buildx yum -y $verb docker-buildx-plugin ;;\n"
"	*' fedora '*) pkg dnf -y $verb moby-engine; buildx dnf -y $verb docker-buildx ;;\n"
"	*' alpine '*) pkg apk add -Uu docker; buildx apk add -u docker-cli-buildx ;;\n"
"	*' arch '*) pkg pacman -Sy --noconfirm --needed docker\n"
"		buildx pacman -S --noconfirm --needed docker-buildx ;;\n"
"	*' suse '*|*' opensuse '*) pkg zypper -n install docker\n"
"		buildx zypper -n install docker-buildx ;;\n"
"	*' flatcar '*) ;;\n"
"	*) die \"OS type not recognized: $ID. Install an engine, or use --engine-install-url\" ;;\n"
"	esac\n"
"}\n"
"engine() {\n"
"	verb=install\n"
"	! has dockerd || verb=$upgrade\n"
"	[ -n \"$verb\" ] || return 0\n"
"	say 'Installing Docker...'\n"
"	if [ -z \"$install_url\" ]; then packages; else\n"
"		file=$(mktemp)\n"
"		get \"$install_url\" \"$file\"\n"
"		pkg sh \"$file\"\n"
"		rm \"$file\"\n"
"	fi\n"
"	has dockerd || die 'no dockerd is there after the installation'\n"
"	changed=1\n"
"}\n";

const char script_setup[] =
/* put PATH MODE TEXT: writes the file if it has another content. Do not call it in a pipeline,
 * where the change of `changed` would be lost. */
"put() {\n"
"	new=$(printf '%s' \"$3\")\n"
"	[ -f \"$1\" ] && [ \"$(cat \"$1\")\" = \"$new\" ] && return 0\n"
"	mkdir -p \"${1%/*}\"\n"
"	(umask 077; printf '%s\\n' \"$new\" >\"$1.new\")\n"
"	chmod \"$2\" \"$1.new\"\n"
"	mv \"$1.new\" \"$1\"\n"
"	changed=1\n"
"}\n"
/* Both quote each line of their argument as one word: for a unit file, and for a shell. */
"for_unit() { printf %s \"$1\" | "
"sed 's/[\\\\\"]/\\\\&/g; s/%/%%/g; s/.*/\"&\"/' | tr '\\n' ' '; }\n"
"for_shell() { printf %s \"$1\" | sed \"s/'/'\\\\\\\\''/g; s/.*/'&'/\" | tr '\\n' ' '; }\n"
/* Prints firewalld's zones of the interfaces that have our addresses; behind NAT, of the one with
 * the default route. */
"zones() {\n"
"	devices=$(for a in $addresses; do ip -o addr show to $a | awk '{ print $2 }'; done)\n"
"	[ \"$devices\" ] ||\n"
"		devices=$(ip route show default | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')\n"
"	for d in $devices; do firewall-cmd --get-zone-of-interface=$d || :; done\n"
"}\n"
/* Opens ports in firewalld, which Fedora, RHEL and SUSE start by default. An interface without a
 * zone is in the default one, as is the tunnel's. */
"allow() {\n"
"	has firewall-cmd && firewall-cmd -q --state || return 0\n"
"	ports=$(printf ' --add-port=%s' \"$@\")\n"
"	for z in '' $([ -z \"$addresses\" ] || zones 2>/dev/null | sort -u); do\n"
"		firewall-cmd -q $ports ${z:+--zone=$z}\n"
"		firewall-cmd -q --permanent $ports ${z:+--zone=$z}\n"
"	done\n"
"}\n"
/* From version 10 on, the RHEL family has the engine's netfilter modules in a package that nothing
 * installs. Its archives drop old kernels: then only a new kernel helps. */
"modules() {\n"
"	case \" $ID ${ID_LIKE:-} \" in *' amzn '*) return ;; *' rhel '*|*' centos '*|*' ol '*) ;; "
"*) return ;; esac\n"
"	case ${VERSION_ID:-} in [1-9][0-9]*) ;; *) return ;; esac\n"
"	! { modprobe -qn xt_addrtype && modprobe -qn br_netfilter; } 2>/dev/null || return 0\n"
"	! systemctl -q is-active docker || return 0\n"
"	kernel=$(uname -r) package=kernel-modules-extra\n"
"	case $kernel in\n"
"	*uek*) package=kernel-uek-modules-extra-netfilter ;;\n"
"	*+64k) package=kernel-64k-modules-extra ;;\n"
"	esac\n"
"	say \"Installing $package...\"\n"
"	! (pkg yum -y install $package-${kernel%+*}) 2>/dev/null || return 0\n"
/* A container has no kernel of its own. */
"	[ -d /lib/modules/$kernel ] || return 0\n"
"	pkg yum -y install $package\n"
"	[ \"$may_restart\" ] || die \"$package is not offered for the kernel $kernel, "
"so a newer one is installed: restart the host, and repeat the command\"\n"
"	: >" SCRIPT_RESTARTS "\n"
"	echo @restart\n"
"	exit\n"
"}\n"
/* Finds the host's own way to start its engine: the last ExecStart in its unit and drop-ins,
 * which may continue over several lines. */
"start_line() {\n"
"	line=\n"
"	for f in $(systemctl show -p FragmentPath -p DropInPaths docker | sed 's/^[^=]*=//'); do\n"
"		case $f in */10-machine.conf|*/zz-machine.conf) continue ;; esac\n"
"		next=$(sed -n -e :a -e '/^[^#].*\\\\$/{N;s/\\\\\\n[[:blank:]]*/ /;ba' -e '}' \\\n"
"			-e 's/^ExecStart=//p' \"$f\" | tail -n 1)\n"
"		[ -z \"$next\" ] || line=$next\n"
"	done\n"
"	[ -n \"$line\" ] || die 'docker.service has no ExecStart'\n"
"	case $line in\n"
"	*' -H'*|*' --host'*) ;;\n"
"	*) line=\"$line -H unix:///var/run/docker.sock\" ;;\n"
"	esac\n"
"}\n"
"systemd() {\n"
"	[ -z \"$changed\" ] || systemctl daemon-reload\n"
"	start_line\n"
"	rm -f $folder/10-machine.conf\n"
"	put $folder/zz-machine.conf 600 \"[Service]\n"
"ExecStart=\n"
"ExecStart=$line $(for_unit \"$options\" | sed 's/\\$/$$/g')\n"
"${environment:+Environment=$(for_unit \"$environment\")}\"\n"
"	systemctl -q is-enabled docker 2>/dev/null || systemctl -q enable docker\n"
"}\n"
/* A host with OpenRC may have systemd's programs, too. */
"has_systemd() { [ -d /run/systemd/system ]; }\n"
/* start SERVICE: restarts it if a file has changed. */
"start() {\n"
"	[ -z \"$changed\" ] || say \"Restarting $1...\"\n"
"	has_systemd || { rc-service $1 ${changed:+re}start 9>&-; return; }\n"
"	[ -z \"$changed\" ] || { systemctl daemon-reload; systemctl reset-failed \"$1.*\"; }\n"
"	systemctl ${changed:+re}start $1\n"
"}\n"
/* OpenRC's start succeeds before the engine has read its settings. */
"start_engine() {\n"
"	start docker || return\n"
"	! has_systemd || return 0\n"
"	for n in $(seq 100); do\n"
"		sleep 1\n"
"		pidof dockerd >/dev/null || break\n"
"		has docker || return 0\n"
"		! docker -H unix:///var/run/docker.sock version >/dev/null 2>&1 || return 0\n"
"	done\n"
"	false\n"
"}\n"
/* OpenRC's own scripts evaluate DOCKER_OPTS once more. Debian's script has another file, and only
 * splits the value at blanks. */
"openrc() {\n"
"	words=$(for_shell \"$options\")\n"
"	[ $settings != /etc/default/docker ] || words=$(printf %s \"$options\" | tr '\\n' ' ')\n"
"	old=$(sed '/^# machine/,$d' $settings 2>/dev/null || :)\n"
"	put $settings 600 \"$old\n"
"# machine: all below is written by it\n"
"DOCKER_OPTS=$(for_shell \"-H unix:///var/run/docker.sock $words\")\n"
"${environment:+export $(for_shell \"$environment\")}\"\n"
"	rc-update -q add docker default\n"
"}\n"
/* $undo has the old files until the engine has started: an interrupted run leaves it. */
"configure() {\n"
"	folder=/etc/systemd/system/docker.service.d undo=/run/machine-undo\n"
"	settings=/etc/conf.d/docker\n"
"	if ! has_systemd && grep -qs /etc/default/ /etc/init.d/docker; then\n"
"		settings=/etc/default/docker\n"
"		! printf %s \"$options\" | grep -q '[[:blank:]*?[]' ||\n"
"			die '/etc/init.d/docker cannot pass an option with a blank, *, ? or [: "
"put it into daemon.json'\n"
"	fi\n"
"	files=\"ca.pem server.pem server-key.pem $settings $folder/10-machine.conf\"\n"
"	files=\"$files $folder/zz-machine.conf\"\n"
"	if mkdir $undo; then cp -p $files $undo || :; else changed=1; fi\n"
"	put ./ca.pem 644 \"$ca\"\n"
"	put ./server.pem 644 \"$cert\"\n"
"	put ./server-key.pem 600 \"$key\"\n"
"	if has_systemd; then systemd; else openrc; fi\n"
"	start_engine && rm -r $undo && return\n"
"	why=$(if has_systemd; then journalctl -qt dockerd -o cat\n"
"		else cat /var/log/docker.log; fi | grep -v '^See ' | tail -n 1)\n"
"	for f in $files; do cp -p $undo/${f##*/} $f || rm -f $f; done\n"
"	start_engine && rm -r $undo\n"
"	die \"dockerd failed, and has its old settings again: $why\"\n"
"}\n"
"provision() {\n"
"	[ \"$(id -u)\" = 0 ] || die 'root is needed'\n"
"	[ ! -e " SCRIPT_RESTARTS " ] || [ -z \"$restarted\" ] || "
"{ echo 'it does not restart'; exit 255; }\n"
/* Two runs at once would restore each other's old files. */
"	(umask 077; : >>/run/machine-lock)\n"
"	exec 9>/run/machine-lock\n"
"	! has flock || flock 9\n"
"	say \"Provisioning with ${PRETTY_NAME:-$ID}...\"\n"
"	if has cloud-init && [ -d /run/cloud-init ] && [ ! -e /run/cloud-init/result.json ]; then\n"
"		say 'Waiting for cloud-init...'\n"
"		timeout 600 cloud-init status --wait >/dev/null || :\n"
"	fi\n"
"	modules\n"
"	engine 9>&-\n"
"	mkdir -p /etc/docker\n"
"	cd /etc/docker\n"
"	[ \"$fresh\" ] || [ ! -f ca.pem ] || [ \"$(cat ca.pem)\" = \"$(printf %s \"$ca\")\" ] ||\n"
"		die \"the host trusts another authority: remove $PWD/ca.pem there, "
"or see '$machine adopt --help'\"\n"
/* dockerd refuses a flag whose setting is in its file, too. */
"	! grep -qs '\"labels\"' daemon.json || "
"options=$(printf %s \"$options\" | sed /=provider=/d)\n"
/* Later the zones are the administrator's, who may have restricted the port. */
"	[ ! -f ca.pem ] || addresses=\n"
"	allow $port/tcp\n"
"	configure\n"
/* swarmbox serves the same certificate. */
"	[ -z \"$changed\" ] || [ ! -e /var/lib/swarmbox/node.json ] || start swarmbox || :\n"
"}\n";

const char *script_addresses(struct machine *m)
{
	return words_quote(m->arena, arena_printf(m->arena, "%s %s",
		driver_text(m, MACHINE_ADDRESS), driver_text(m, DRIVER_PRIVATE_ADDRESS)));
}

const char *script_for_first_boot(struct machine *m)
{
	return arena_printf(m->arena, "#!/bin/sh\nupgrade= install_url=%s\n%sengine\n",
		words_quote(m->arena, tree_text(m->config, "HostOptions.EngineOptions.InstallURL")),
		script_engine);
}
