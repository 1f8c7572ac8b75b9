/* loaded_data.h - loads an archive's data into a project, using swarm/volume/sequence.h. Pure.
 *
 * Errors and results are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_LOADED_DATA_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_LOADED_DATA_H
#include "applets/stack/compose/archive/archive_reader.h"
#include "applets/stack/compose/project/project.h"
#include "applets/swarm/volume/sequence.h"

/* The caller sets the first five members, and zeroes the others. */
struct loaded_data {
	const struct project *project; /* with its declared services and its volumes */
	struct archive_reader *reader;
	const struct strings *excluded;
	const char *home; /* id of the node for new volumes, or NULL */
	bool is_quiet;
	/* the steps that upload the data and put it in place; without parts if there is no data to
	 * load */
	struct sequence sequence;
	struct list pairs; /* private */
	struct list mounted; /* private: struct project_part */
};

/* Finds the volume or folder that receives each part, and lets the managers check the plan. Refuses
 * a part without such a destination, and a destination that another project uses. `folders` is as
 * for project_parts_list. Changes nothing. */
[[nodiscard]] int loaded_data_check(struct loaded_data *x, const struct labels *folders,
				    struct errmsg *msg);
/* Prints which data is replaced, and which is kept. Returns true if any part replaces a volume or
 * folder that the swarm knows. */
bool loaded_data_tell(const struct loaded_data *x);
/* Returns the id of the node that stores the data of services without constraints, or NULL. */
const char *loaded_data_find_home(const struct loaded_data *x);
/* Reads the parts from the archive, and uploads them to their nodes. The nodes keep the uploads for
 * as long as this command goes on reading the archive. The project's data does not change yet. */
[[nodiscard]] int loaded_data_fetch(struct loaded_data *x, struct errmsg *msg);
/* Returns the names of the volumes whose content the load replaces. */
struct strings loaded_data_list_volumes(const struct loaded_data *x);
#endif
