/* shared_network.h - a network that several projects declare. Pure.
 *
 * A network keeps the labels of the project that created it, its owner. So the other projects that
 * declare it are recorded on their services: each has a label for that network. The label stays
 * with its service through revisions and backups, and `down` can read it without the compose file.
 *
 * A project that lists the network as external does not declare it. Such a project never removes
 * another project's network, and its service names may equal those of other projects.
 */
#ifndef SB_DOCKER_SHARED_NETWORK_H
#define SB_DOCKER_SHARED_NETWORK_H
#include "applets/lib/model/service.h"

/* The values of the label. */
#define SHARED_NETWORK_JOINED	"shared" /* the project declares a network that it does not own */
#define SHARED_NETWORK_EXTERNAL "external" /* the owner no longer declares its network */

struct shared_network {
	const char *id, *name;
	const char *owner; /* the project or stack that created it, or "" */
};

/* Gives a project's service the label for a network, in a. A stack's service stays as it is. */
void shared_network_mark(struct arena *a, struct service_spec *spec, const char *name,
			 const char *value);
/* Returns true if the service's project declares the network without owning it
 * (SHARED_NETWORK_JOINED). */
bool shared_network_is_joined(const struct service_spec *spec, const char *name);
/* Adds the names of all networks that the service has joined, borrowed, to a list in a. */
void shared_network_list(struct arena *a, const struct service_spec *spec, struct strings *names);
/* Returns the service's attachment to the network, matched by id or name; or NULL. */
const struct network_target *shared_network_find(const struct service_spec *spec,
						 const struct shared_network *n);
/* Returns an error text, in a, if the two services belong to different projects that declare the
 * network, and share a name or alias in it. Otherwise returns NULL. */
[[nodiscard]] const char *shared_network_clash(struct arena *a, const struct shared_network *n,
					       const struct service_spec *own,
					       const struct service_spec *other);
#endif
