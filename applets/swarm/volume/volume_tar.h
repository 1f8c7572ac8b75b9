/* volume_tar.h - `volume export` and `volume import`. Pure.
 *
 * An archive passes through the leader. Over `ssh://`, OpenSSH passes at most 2 MiB in each round
 * trip.
 *
 * An export is a pax archive. An import accepts pax, ustar and GNU archives. It refuses
 * compression, "..", absolute names, names below a symbolic link, and hard links without their
 * target.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_VOLUME_TAR_H
#define SB_APPLETS_SWARM_VOLUME_VOLUME_TAR_H
#include "applets/lib/cli/cli.h"

struct volume_tar_options {
	const char *node, *output, *from;
	struct option_number strip;
	int force, quiet;
};

extern const struct option volume_tar_export_options[], volume_tar_import_options[];

[[nodiscard]] int volume_tar_export_run(struct cli *cli);
[[nodiscard]] int volume_tar_import_run(struct cli *cli);

/* A node's job that takes an input like an import, or has an output like an export. */
struct volume_tar_exchange {
	const char *title; /* the prefix of the progress lines */
	const char *path; /* the request's path */
	struct slice body;
	/* Reads at most max bytes of input, and zero bytes at the end. max is at least 128 KiB. */
	int (*read)(void *context, size_t max, struct slice *bytes, struct errmsg *msg);
	void *context;
	uint64_t size; /* the approximate input size in bytes, or 0 if unknown */
	int is_quiet;
	struct buf *output; /* receives the job's output; may be NULL */
	/* Receives the output of a job without input. Set it instead of `read` and `output`. */
	int (*write)(void *context, struct slice bytes, struct errmsg *msg);
	/* with `write`: true if the output comes from volumes, false if from a backup */
	bool captures;
	const char *id, *node_id; /* results: the job's id, and the node that ran it */
};

/* Each returns 0, or an error with msg. */
[[nodiscard]] int volume_tar_exchange(struct cli *cli, struct volume_tar_exchange *e,
				      struct errmsg *msg);
/* Imports the archive from e->read into a volume on the node e->node_id. Of e's other members, only
 * `context`, `size` and `is_quiet` are used. */
[[nodiscard]] int volume_tar_send(struct cli *cli, const struct volume_tar_exchange *e,
				  const char *volume, struct errmsg *msg);
/* Imports a folder of a node into a volume on that node. */
[[nodiscard]] int volume_tar_copy_folder(struct cli *cli, const char *node_id, const char *from,
					 const char *volume, int is_quiet, struct errmsg *msg);
#endif
