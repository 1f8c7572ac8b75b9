/* mounts.h - mounts as text, for --mount and compose files. Pure.
 *
 * --mount has "type=,source=,target=,...", a compose file "data:/data:ro" or a mapping. Each fills
 * a draft; mounts_finish checks it and makes the model's mount.
 */
#ifndef SB_APPLETS_SPEC_MOUNTS_H
#define SB_APPLETS_SPEC_MOUNTS_H
#include "base/arena.h"
#include "base/err.h"
#include "applets/lib/model/service.h"

enum mount_type { MOUNT_VOLUME, MOUNT_BIND, MOUNT_TMPFS };
extern const char *const mounts_types[];	/* ended by NULL */

struct mount_draft {
	int type;		/* enum mount_type */
	int read_only;
	const char *source, *target;
	const char *consistency;	/* for engines on macOS */
	const char *propagation;	/* of a bind mount, like non_recursive */
	int non_recursive;
	int read_only_top, read_only_all;	/* whether the mounts below a bind stay writable */
	const char *relabel;	/* "z" or "Z"; for the caller, see RUN_RELABEL in model/run.h */
	int has_volume_options;	/* VolumeOptions are written, even without members */
	int no_copy;
	int of_slot;		/* each slot has its own volume: NAME.1, NAME.2, ... */
	const char *driver, *subpath;
	struct labels labels, driver_options;
	int64_t tmpfs_size;
	uint64_t tmpfs_mode;
};

/*
 * The short form of a compose file: [source:]target[:options]. A source that begins with '.', '/'
 * or '~' is a path. *ignored becomes the options that mean nothing. 0, or ERR_INVALID with msg.
 */
int mounts_parse(struct arena *a, struct slice text, struct mount_draft *out,
		 struct strings *ignored, struct errmsg *msg);
/* --mount. 0, ERR_INVALID or ERR_LIMIT, with msg. */
int mounts_parse_flag(struct arena *a, const char *text, struct mount *out, struct errmsg *msg);
/* 0, ERR_INVALID (the target is missing, or parts do not go together) or ERR_LIMIT, with msg. */
int mounts_finish(struct arena *a, const struct mount_draft *draft, struct mount *out,
		  struct errmsg *msg);
/* Gives a bind a copy of these options. */
void mounts_set_bind_options(struct arena *a, struct mount *m, const struct bind_options *o);
#endif
