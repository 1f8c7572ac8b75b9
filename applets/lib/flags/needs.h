/* needs.h - what a service's settings need of its place (model/affinity_label.h). Pure.
 *
 * One table gives each key a class. Only what is known to be harmless needs nothing, so a key or a
 * value that the table does not know needs its host. tools/docs copies the table to
 * docs/reference/placement.md, and fails for a key of the loader that has no class.
 *
 * A need's text is stored, and shown to everyone who may read the service. So it has no password,
 * and nothing that differs between checkouts.
 *
 * A list of needs has struct affinity_need, in `a`. A spec names its networks, and has no ids.
 */
#ifndef SB_APPLETS_SPEC_NEEDS_H
#define SB_APPLETS_SPEC_NEEDS_H
#include <stdbool.h>
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/hooks.h"

struct yaml;

enum needs_class { NEEDS_UNKNOWN, NEEDS_NOTHING, NEEDS_HOST, NEEDS_NEIGHBOURS, NEEDS_BY_VALUE };

struct needs_project {
	const char *name;
	/* For needs_find: */
	struct list networks; /* struct network_spec: those that it declares */
	struct strings volumes; /* likewise, by name */
	/* For needs_add_of_addresses: */
	struct list specs; /* struct service_spec: of all its services */
	struct strings externals; /* names of its external networks */
	struct labels drivers; /* of all its networks, by name */
};

struct needs_service {
	const struct service_spec *spec; /* as it is deployed, with its final binds */
	struct hooks hooks;
	const struct yaml *keys; /* its mapping in the file; NULL without the file */
};

/* Returns the class of a service's key. mapping: the keys that lead to it, such as "volumes.bind";
 * "" for the service's own; NULL for any, as for the key of an option of model/run.h. */
enum needs_class needs_class_of(const char *mapping, struct slice key);
/* Returns the needs of a service's own settings. */
struct list needs_find(struct arena *a, const struct needs_project *project,
		       const struct needs_service *service);
/* Appends a need, unless the list has it. So do the next three. */
void needs_add(struct arena *a, struct list *needs, struct affinity_need need);
/* Appends the need of a bridge that only one host's engine has. */
void needs_add_bridge(struct arena *a, struct list *needs, const char *network);
/* Appends what brings fixed addresses together with the services in the host's network. */
void needs_add_of_addresses(struct arena *a, struct list *needs,
			    const struct needs_project *project, const struct service_spec *spec);
/* Appends those needs of another member of its group (model/share.h) that a service shares. */
void needs_add_of_group(struct arena *a, struct list *needs, const struct list *theirs);
/* Returns true if a network's name is meant for other projects, too. */
bool needs_is_common_name(struct arena *a, const char *project, const char *network);
#endif
