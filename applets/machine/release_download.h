/* release_download.h - finds the swarmbox that runs on a host's processor. Pure.
 *
 * The candidates are, in this order: the files and folders in `--swarm-binary`, this program,
 * `swarmbox-linux-ARCH` beside this program, and the host's own /usr/local/bin/swarmbox. The last
 * two must have this program's version. A file in a folder must match that folder's SHA256SUMS, if
 * it is listed there. The signature is not checked, and nothing is downloaded.
 */
#ifndef SB_APPLETS_MACHINE_RELEASE_DOWNLOAD_H
#define SB_APPLETS_MACHINE_RELEASE_DOWNLOAD_H
#include "applets/lib/model/version.h"
#include "applets/machine/machine.h"

/* The kind of swarmbox binary that a host needs. */
struct release_build {
	const char *processor; /* as `uname -m` names it */
	/* the preferred build; for BUILD_OPENSSL, the file's name ends with -openssl */
	enum version_build wanted;
	bool is_required; /* true if the other build is not acceptable */
};

/* Checks the values of --swarm-binary: each is a swarmbox, or a folder. ERR_INVALID with msg. */
[[nodiscard]] int release_download_check(struct world *w, struct arena *a, struct strings given,
					 struct errmsg *msg);
/*
 * Reads a binary that suits the host into out (at most BINARY_MAX bytes). It uses the first of: a
 * file in `given`; swarmbox-linux-ARCH in a folder in `given`; this program; swarmbox-linux-ARCH of
 * this version beside this program. Within `given`, and within the other two places, the wanted
 * build comes first.
 *
 * Errors, with msg: ERR_NOT_FOUND (no candidate; msg names the file to get), ERR_UNSUPPORTED (no
 * release for that processor), ERR_CORRUPT (the file does not match the SHA256SUMS beside it, or
 * its name), ERR_STALE (the file beside this program has another version).
 */
[[nodiscard]] int release_download_read(struct machine *m, struct release_build build,
					struct strings given, struct buf *out, struct errmsg *msg);
#endif
