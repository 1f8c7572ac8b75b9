/* release.h - finds the swarmbox that runs on a host's processor. Pure.
 *
 * `create --swarm`, `join` and `upgrade` take the first of these that runs on the host:
 *
 * 1. A file in `--swarm-binary`, or `swarmbox-linux-ARCH` in a folder there. The flag may be
 *    repeated.
 * 2. This program.
 * 3. `swarmbox-linux-ARCH` beside this program. It must have the same version.
 * 4. The host's own `/usr/local/bin/swarmbox`, if that has the same version.
 *
 * ARCH is `amd64`, `arm64`, `armv7`, `riscv64` or `386`. A file in a folder must match the
 * `SHA256SUMS` there, if that lists it. The signature is not checked, and nothing is downloaded.
 */
#ifndef SB_MACHINE_RELEASE_H
#define SB_MACHINE_RELEASE_H
#include "applets/machine/machine.h"

/* What a host needs. */
struct release_build {
	const char *processor; /* as `uname -m` names it */
	int needs_openssl; /* it has that build; the release's name then ends with -openssl */
};

/* Checks the values of --swarm-binary: each is a swarmbox, or a folder. ERR_INVALID with msg. */
int release_check(struct world *w, struct arena *a, struct strings given, struct errmsg *msg);
/*
 * Reads a binary that fits into out (at most BINARY_MAX bytes).
 * It is the first of: a file in `given`; swarmbox-linux-ARCH in a folder in `given`; this program;
 * swarmbox-linux-ARCH of this version beside it.
 *
 * With msg: ERR_NOT_FOUND (none of them; msg names the file to get), ERR_UNSUPPORTED (no release
 * has that processor), ERR_CORRUPT (the file differs from SHA256SUMS beside it, or from its name),
 * ERR_STALE (the one beside this program has another version).
 */
int release_read(struct machine *m, struct release_build build, struct strings given,
		 struct buf *out, struct errmsg *msg);
#endif
