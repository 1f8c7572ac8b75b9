/* Implements unit.h. It reads the bounding set, which is what a unit limits: a daemon of an
 * ordinary user has no capability, but no other unit would give it one. */
#include "applets/daemon/unit.h"
#include <linux/capability.h>
#include <stdlib.h>
#include <sys/prctl.h>

const struct unit_capability unit_capabilities[] = {
	{ "CAP_NET_ADMIN", CAP_NET_ADMIN },
	{ "CAP_NET_RAW", CAP_NET_RAW },
	{ "CAP_NET_BIND_SERVICE", CAP_NET_BIND_SERVICE },
	{ "CAP_SYS_CHROOT", CAP_SYS_CHROOT },
	{ "CAP_SETUID", CAP_SETUID },
	{ "CAP_SETGID", CAP_SETGID },
	{ "CAP_KILL", CAP_KILL },
	{ "CAP_CHOWN", CAP_CHOWN },
	{ "CAP_DAC_OVERRIDE", CAP_DAC_OVERRIDE },
	{ "CAP_FOWNER", CAP_FOWNER },
	{ "CAP_FSETID", CAP_FSETID },
	{ NULL, 0 },
};

struct strings unit_lacks(struct arena *a)
{
	struct strings lacks = { 0 };

	/* systemd.exec(5) sets it for each service. */
	if (!getenv("INVOCATION_ID"))
		return lacks;
	for (const struct unit_capability *c = unit_capabilities; c->name; c++) {
		if (prctl(PR_CAPBSET_READ, c->number, 0, 0, 0) == 0)
			lacks = strings_with(a, &lacks, c->name);
	}
	return lacks;
}
