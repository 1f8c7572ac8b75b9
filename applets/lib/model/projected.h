/* projected.h - read-only binds whose files were sent with their service. Pure.
 *
 * Each file is a secret with the name PROJECTED_PREFIX + "0/certs/key.pem": the bind's number, and
 * the path in the container. A node builds one tree of these files for each task, and the container
 * mounts a symbolic link for each bind. The link points into the tree, or to the original source on
 * the host that has it.
 *
 * The container's FILES_LABEL has a line "0/certs" for each bind, and a line with a tab and "UID
 * GID MODE", in decimal, for each folder. The service's SOURCES_LABEL has a node's id, and then a
 * line "TARGET\tSOURCE" for each bind. Because that is a service label, a source can move without
 * new tasks.
 */
#ifndef SB_APPLETS_LIB_MODEL_PROJECTED_H
#define SB_APPLETS_LIB_MODEL_PROJECTED_H
#include "applets/lib/model/service.h"

#define PROJECTED_PREFIX "/.swarmbox/"
/* The label on the secret of a file that was sent with its service, if a container mounts the file
 * individually. */
#define PROJECTED_LABEL "com.docker.compose.file"
/* The names of the tree of files and of the binds' links, in a task's folder on its node. */
#define PROJECTED_TREE "tree"
#define PROJECTED_LINK "bind." /* followed by the entry's number */

enum {
	/* the most entries of one task; a project sends at most 256 files */
	PROJECTED_ENTRIES_MAX = 4096,
};

struct projected_entry {
	enum projected_kind { PROJECTED_BIND, PROJECTED_FOLDER, PROJECTED_FILE } kind;
	const char *path; /* the path in the tree; it contains a slash, and never leaves the tree */
	uint32_t number; /* a bind's number, or a file's index among the secrets */
	uint32_t uid, gid, mode; /* only for a folder */
};

/* Returns the binds and folders in FILES_LABEL, and then the files from the container's secrets, as
 * a list of struct projected_entry in a. Skips invalid ones. */
struct list projected_list(struct arena *a, const struct container_spec *c);
/* Returns the secret's path within the task's folder of copied files (PROJECTED_TREE), borrowed; or
 * NULL if the container mounts the secret individually. */
const char *projected_path_of(const struct container_spec *c,
			      const struct payload_reference *secret);
/* Returns the entry's path in the container, borrowed. */
const char *projected_target(const struct projected_entry *e);
/* Returns a map, in a, from the target of each of the service's read-only binds to the host path
 * that its files were copied from. The map is empty unless those paths are on this node. */
struct labels projected_sources(struct arena *a, const struct service_spec *spec,
				const char *node_id);
#endif
