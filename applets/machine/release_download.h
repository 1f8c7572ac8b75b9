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

/* What a host needs. */
struct release_build {
	const char *processor; /* as `uname -m` names it */
	enum version_build wanted; /* the release's name for BUILD_OPENSSL ends with -openssl */
	bool is_required; /* the other build must not take its place */
};

/* Checks the values of --swarm-binary: each is a swarmbox, or a folder. ERR_INVALID with msg. */
[[nodiscard]] int release_download_check(struct world *w, struct arena *a, struct strings given,
					 struct errmsg *msg);
/*
 * Reads a binary that fits into out (at most BINARY_MAX bytes).
 * It is the first of: a file in `given`; swarmbox-linux-ARCH in a folder in `given`; this program;
 * swarmbox-linux-ARCH of this version beside it. Within `given`, and within the other two places,
 * the wanted build comes first.
 *
 * With msg: ERR_NOT_FOUND (none of them; msg names the file to get), ERR_UNSUPPORTED (no release
 * has that processor), ERR_CORRUPT (the file differs from SHA256SUMS beside it, or from its name),
 * ERR_STALE (the one beside this program has another version).
 */
[[nodiscard]] int release_download_read(struct machine *m, struct release_build build,
					struct strings given, struct buf *out, struct errmsg *msg);
#endif
