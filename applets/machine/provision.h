/* provision.h - turns a host into a Docker host: engine, certificates, daemon options. Pure.
 *
 * One shell script over one SSH connection does everything (script.h), on Debian, Ubuntu, Raspberry
 * Pi OS, Fedora, the RHEL family, Amazon Linux, Alpine, Arch, SUSE and Flatcar. It only writes what
 * differs, so a second run changes nothing and restarts nothing. Where the driver has cloud-init,
 * that has already installed the engine.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_PROVISION_H
#define SB_MACHINE_PROVISION_H
#include "applets/machine/machine.h"

enum provision_flags {
	PROVISION_NEW = 1,		/* the host may still be booting, and may be restarted */
	PROVISION_FRESH_CERTS = 2,
	PROVISION_UPGRADE = 4,		/* install the newest engine in the host's packages */
};

/* Provisions the host, and waits until its engine answers over TLS. Errors of ssh.h and
 * certificates.h. */
int provision_run(struct machine *m, unsigned flags, struct errmsg *msg);
#endif
