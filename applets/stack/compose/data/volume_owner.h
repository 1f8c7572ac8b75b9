/* volume_owner.h - decides whether a host's data under a volume's name is the project's. Pure.
 *
 * The problem. Compose uses any volume of the right name, but only on its one host. In a swarm,
 * another host may have that name from Docker's Compose, or from another swarm. `down -v` would
 * delete unrelated data there, and a first `up` would start on it.
 *
 * The design. The name suffices only on the manager that answers. On any other host, the project
 * must have mounted the data. `down -v` spares the other hosts (has_had_holder), and `up` asks
 * before it uses their data (is_strange_holder). As in Compose, a volume with an explicit `name`
 * that the project has not created is only borrowed, and is deleted on no host.
 *
 * A holder is a host that has data under a volume's name. Errors are as in project/project.h.
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_VOLUME_OWNER_H
#define SB_APPLETS_STACK_COMPOSE_DATA_VOLUME_OWNER_H
#include <stdbool.h>
#include "applets/stack/compose/project/project.h"

struct volume_owner {
	const struct project *project; /* after project_read_swarm */
	const char *node_id; /* node of the manager that answers */
	bool is_known; /* the swarm has the project's record, or a service of it */
	struct list tasks; /* struct task: the project's, before their removal */
};

/* Returns true if the name is among these, where "data.{{.Task.Slot}}" stands for "data.2", too. */
bool volume_owner_lists_volume(const struct strings *names, const char *name);
/* Returns true if the swarm remembers that the project has mounted the volume. */
bool volume_owner_has_mounted(const struct project *p, const struct volume_answer *volume);

/* Fills in *o. Call it before the command removes services. */
[[nodiscard]] int volume_owner_read(const struct project *p, struct volume_owner *o,
				    struct errmsg *msg);
/* Returns true if the project may delete that host's data of the volume. */
bool volume_owner_has_holder(const struct volume_owner *o, const struct volume_answer *volume,
			     const struct holder_answer *holder);
/* Asks the volume's engine who has created it. Returns why the project must leave it, or NULL. */
const char *volume_owner_explain_borrowed(const struct project *p,
					  const struct volume_answer *volume);
/* Returns true if the project may delete the volume, and prints the hosts on which it is kept. Sets
 * *spared to their node ids, separated by commas, for volume_change_options.spared; or to NULL. */
bool volume_owner_may_delete(const struct volume_owner *o, const struct volume_answer *volume,
			     const char **spared);
/* Warns of data on other hosts that the chosen services would use although no project has had it.
 * Returns a description of that step for cli_require_consent, or NULL. It needs project->volumes,
 * but not o->tasks. */
const char *volume_owner_warn_of_takeover(const struct volume_owner *o);
#endif
