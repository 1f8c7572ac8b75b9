/* saved_release.h - writes a deployed project's settings as files that need no swarm. Pure.
 *
 * The compose file is the output of `config --deployed` (stored/as_compose_file.h), without the
 * settings that depend on this project's name or this swarm. Secrets, configs and small read-only
 * binds become files beside it. Errors and results are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_SAVED_RELEASE_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_SAVED_RELEASE_H
#include "applets/stack/compose/archive/archive_writer.h"
#include "applets/stack/compose/project/project.h"

struct saved_file {
	struct tar_entry entry;
	struct slice content;
};

/* The caller sets the first four members. */
struct saved_release {
	/* from deployed_load; its declared services cannot be used afterwards */
	struct project *project;
	const struct list *parts; /* struct project_part */
	/* the archive's index, with the images; saved_release_make adds the secrets, configs and
	 * specs */
	struct archive_index *index;
	bool has_secret_values;
	struct list files; /* struct saved_file */
};

[[nodiscard]] int saved_release_make(struct saved_release *r, struct errmsg *msg);
#endif
