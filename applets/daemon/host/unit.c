/* Implements unit.h. It reads the capability bounding set, which is what a systemd unit limits. The
 * effective set would mislead: it is empty for an ordinary user's daemon, and a newer unit would
 * not change that. */
#include "applets/daemon/host/unit.h"
#include <linux/capability.h>
#include <stdlib.h>
#include <sys/prctl.h>

const struct unit_capability unit_capabilities[] = {
	{ "CAP_NET_ADMIN", CAP_NET_ADMIN, 0, "networks across hosts and virtual IPs" },
	{ "CAP_NET_RAW", CAP_NET_RAW, 0, "iptables, and the probes between nodes" },
	{ "CAP_NET_BIND_SERVICE", CAP_NET_BIND_SERVICE, 0, "dns, and ports below 1024" },
	{ "CAP_SYS_CHROOT", CAP_SYS_CHROOT, 0, "virtual IPs, and the confinement of lb" },
	{ "CAP_SETUID", CAP_SETUID, 0, "the confinement of lb and dns" },
	{ "CAP_SETGID", CAP_SETGID, 0, "the confinement of lb and dns" },
	{ "CAP_KILL", CAP_KILL, 0, "the confinement of lb and dns" },
	{ "CAP_CHOWN", CAP_CHOWN, 0, "the owners of secrets" },
	{ "CAP_DAC_OVERRIDE", CAP_DAC_OVERRIDE, 0, "copies of volumes" },
	{ "CAP_FOWNER", CAP_FOWNER, 0, "copies of volumes" },
	{ "CAP_FSETID", CAP_FSETID, 0, "copies of volumes" },
	{ "CAP_SETFCAP", CAP_SETFCAP, 1, "copies of programs with capabilities" },
	{ NULL, 0, 0, NULL },
};

struct strings unit_lacks(struct arena *a)
{
	struct strings lacks = { 0 };

	/* systemd sets INVOCATION_ID for each service that it starts (systemd.exec(5)). */
	if (!getenv("INVOCATION_ID"))
		return lacks;
	for (const struct unit_capability *c = unit_capabilities; c->name; c++) {
		if (!c->is_optional && prctl(PR_CAPBSET_READ, c->number, 0, 0, 0) == 0)
			lacks = strings_with(a, &lacks, c->name);
	}
	return lacks;
}
