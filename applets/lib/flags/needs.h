/* needs.h - finds the settings of a service that depend on its host. Pure.
 *
 * Such a setting is called a need (model/affinity_label.h). One table gives each key a class. A key
 * or value that the table does not know is assumed to depend on the host. tools/docs copies the
 * table to docs/reference/placement.md, and fails if a key of the loader has no class.
 *
 * A need's text is stored, and shown to everyone who may read the service. So it contains no
 * password, and nothing that differs between checkouts.
 *
 * A list of needs holds struct affinity_need, in `a`. The specs refer to networks by name, not by
 * id.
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
	struct list networks; /* struct network_spec: the networks that the project declares */
	struct strings volumes; /* names of the volumes that the project declares */
	/* For needs_add_of_addresses: */
	struct list specs; /* struct service_spec: of all its services */
	struct strings externals; /* names of its external networks */
	struct labels drivers; /* the name of each of its networks -> its driver */
};

struct needs_service {
	const struct service_spec *spec; /* as it is deployed, with its final binds */
	struct hooks hooks;
	const struct yaml *keys; /* its mapping in the file; NULL without the file */
};

/* Returns whether a key of a service in a compose file depends on the host. mapping: the keys that
 * lead to it, such as "volumes.bind"; "" for the service's top level; NULL for any, as for the key
 * of an option of model/run.h. */
enum needs_class needs_class_of(const char *mapping, struct slice key);
/* Returns the service's own settings that depend on its host, as a list of struct affinity_need. */
struct list needs_find(struct arena *a, const struct needs_project *project,
		       const struct needs_service *service);
/* Appends a host-dependent setting to the list, unless the list already has it. The other needs_add
 * functions also skip duplicates. */
void needs_add(struct arena *a, struct list *needs, struct affinity_need need);
/* Appends the need for a bridge network that exists only in one host's engine. */
void needs_add_bridge(struct arena *a, struct list *needs, const char *network);
/* Appends the needs that keep services with a fixed address on the same host as the services with
 * `network_mode: host`. */
void needs_add_of_addresses(struct arena *a, struct list *needs,
			    const struct needs_project *project, const struct service_spec *spec);
/* Appends the host-dependent settings that a service inherits from its main container's service or
 * from a sidecar (model/share.h). theirs: the settings of that other service. */
void needs_add_of_group(struct arena *a, struct list *needs, const struct list *theirs);
/* Returns true if the network's name suggests that other projects use the network, too. */
bool needs_is_common_name(struct arena *a, const char *project, const char *network);
#endif
