/* affinity_label.h - NEEDS_LABEL, which lists a service's host-dependent settings. Pure.
 *
 * A compose file was written for one host, and can rely on that in more ways than any list covers.
 * So a project stays on one host, its home, and `compose up` tells the managers which of a
 * service's settings are not known to work elsewhere. Each such setting is a need. Only the client
 * reads a compose file, and only the managers place tasks
 * (applets/manager/project_placement/affinity.h).
 *
 * The label has a line for each need: the kind, what is shared, and the key with its value, with
 * tabs between them. A service without a need has the line "nothing". A service without the label
 * is placed as in Docker.
 *
 *	host		extra_hosts: dockerhost:172.17.0.1
 *	neighbours	/var/log/proxy	volumes: /var/log/proxy:/log
 *
 * docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_MODEL_AFFINITY_LABEL_H
#define SB_APPLETS_LIB_MODEL_AFFINITY_LABEL_H
#include "applets/lib/model/service.h"

enum affinity_kind {
	AFFINITY_NOTHING,
	/* a single replica stays on its host; several replicas each use their own host */
	AFFINITY_HOST,
	AFFINITY_NETWORK, /* a network of the host: all replicas stay on that host */
	AFFINITY_NEIGHBOURS, /* runs on the same host as the services with a matching `shared` */
	AFFINITY_ENGINE, /* it sees its host's containers or volumes, so it follows its project */
	AFFINITY_KINDS,
};

struct affinity_need {
	enum affinity_kind kind;
	/* What is shared, for AFFINITY_NEIGHBOURS; else "". It is an absolute path or another name,
	 * such as "ipc" or "volume:shop_sockets". Two names also match if one continues the other
	 * after a slash. */
	const char *shared;
	const char *text; /* "KEY: VALUE", as in the file */
};

/* Returns true if the spec has NEEDS_LABEL. */
bool affinity_label_is_set(const struct service_spec *spec);
/* Returns the host-dependent settings in the spec's NEEDS_LABEL, as a list of struct affinity_need
 * in a. Omits AFFINITY_NOTHING, and treats an unknown kind as AFFINITY_HOST. */
struct list affinity_label_read(struct arena *a, const struct service_spec *spec);
/* Sets the spec's NEEDS_LABEL to these host-dependent settings (struct affinity_need). The list may
 * be empty. */
void affinity_label_write(struct arena *a, struct service_spec *spec, const struct list *needs);
/* Returns the first need of that kind, or NULL. */
const struct affinity_need *affinity_label_find(const struct list *needs, enum affinity_kind kind);
/* Returns a setting in `own` that shares a path or name with a setting in `other`, so that both
 * services must run on one host; or NULL. */
const struct affinity_need *affinity_label_find_shared(const struct list *own,
						       const struct list *other);
#endif
