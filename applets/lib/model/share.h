/* share.h - what a service's containers share with those of other services. Pure.
 *
 * A service with a container label swarmbox.share.* is a sidecar. The label names the main service,
 * called the owner. Each task of the sidecar runs beside one task of the owner, and ends with
 * it.
 */
#ifndef SB_MODEL_SHARE_H
#define SB_MODEL_SHARE_H
#include "applets/lib/model/service.h"

enum {
	SHARE_GROUP_MAX = 64, /* services in a sidecar group; all are checked when one changes */
};

/* What a sidecar shares with its main container. All but SHARE_VOLUMES are namespaces, which end
 * with that container. */
enum share_kind { SHARE_NETWORK, SHARE_PID, SHARE_IPC, SHARE_VOLUMES, SHARE_KINDS };

extern const char *const share_labels[SHARE_KINDS];

struct share {
	enum share_kind kind;
	const char *owner; /* the main service's name; in task.shares, its container's id */
	int is_read_only; /* only for SHARE_VOLUMES */
};

/* Returns true if the spec has a swarmbox.share.* label. c may be NULL, as in the next two
 * functions. */
bool share_has_any(const struct container_spec *c);
/* Returns the name of the service whose network the containers share, or NULL. */
const char *share_network_owner(const struct container_spec *c);
/* Returns the spec's struct share in the order of their kinds, at most SHARE_GROUP_MAX; in a. */
struct list share_list(struct arena *a, const struct container_spec *c);
/* Returns true if share->owner is the named service. Names are compared ignoring case. */
bool share_is_of(const struct share *share, const char *service);
/* Returns true if a sidecar with these shares uses a namespace of the named service, which must
 * therefore be running. */
bool share_needs_running(const struct list *shares, const char *service);
/* Returns 0, or ERR_INVALID with msg for a wrong label, and for a setting that a container in the
 * network of another cannot have. a: scratch memory. */
[[nodiscard]] int share_check(struct arena *a, const struct service_spec *spec, struct errmsg *msg);
#endif
