/* project_parts.h - lists the volumes, folders and files that a project's services mount. Pure.
 *
 * `save` lists the parts of its project, and `load` those of the project that gets the data. Each
 * part has a name that does not depend on the project, nor on where the swarm keeps its folders.
 * Errors and results are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_PROJECT_PARTS_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_PROJECT_PARTS_H
#include "applets/lib/model/archive_index.h"
#include "applets/stack/compose/project/project.h"

struct project_part {
	struct archive_part saved;
	const char *source; /* the volume's name, or the path on its host */
	/* name under which the swarm tracks the part's host: `source`, PROJECT:PATH for a path
	 * without data (model/persistent.h), or the volume `releases` */
	const char *volume;
	const struct volume_answer *known; /* the managers' answer about that volume, or NULL */
	const struct declared_service *service; /* the first service that mounts the part */
	const char *obstacle; /* why the part cannot be saved or loaded, or NULL */
	bool is_needed; /* false for a path outside the project that tasks only read */
};

/* Returns a list of struct project_part for p's declared services. Call project_read_volumes first.
 * `folders` are those of the project's record. A folder inside another folder with data is not a
 * separate part. */
struct list project_parts_list(const struct project *p, const struct labels *folders);
/* Returns the part among `all` that contains this source path of a bind, or NULL. */
const struct project_part *project_parts_find_source(const struct list *all, const char *source);
/* Returns the part among `all` that gets the data of an archive's part, or NULL. */
const struct project_part *project_parts_match(struct arena *a, const struct list *all,
					       const struct archive_part *saved);
/* Returns true if one of the values of --exclude matches the part's name or path. */
bool project_parts_is_excluded(const struct strings *words, const struct archive_part *part);
/* Refuses a value of --exclude that matches none of `parts` (struct archive_part). */
[[nodiscard]] int project_parts_check_excluded(const struct strings *words,
					       const struct list *parts, struct errmsg *msg);
#endif
