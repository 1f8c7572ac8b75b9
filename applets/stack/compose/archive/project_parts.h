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
	const char *volume; /* the swarm's volume that has it: `source`, a tie or `releases` */
	const struct volume_answer *known; /* that volume, or NULL */
	const struct declared_service *service; /* the first that mounts it */
	const char *obstacle; /* why no single host has its data, or NULL */
	bool is_needed; /* false for what belongs to others and is only read */
};

/* Returns struct project_part for p's declared services, after project_read_volumes. folders: those
 * of the project's record. A folder within another folder with data is no part of its own. */
struct list project_parts_list(const struct project *p, const struct labels *folders);
/* Returns the part among `all` that has this source of a bind in it, or NULL. */
const struct project_part *project_parts_find_source(const struct list *all, const char *source);
/* Returns the part among `all` that gets the data of an archive's part, or NULL. */
const struct project_part *project_parts_match(struct arena *a, const struct list *all,
					       const struct archive_part *saved);
/* Returns true if one of these words of --exclude names the part, by its name or its path. */
bool project_parts_is_excluded(const struct strings *words, const struct archive_part *part);
/* Refuses a word that names none of the parts, which are struct archive_part. */
[[nodiscard]] int project_parts_check_excluded(const struct strings *words,
					       const struct list *parts, struct errmsg *msg);
#endif
