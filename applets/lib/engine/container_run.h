/* container_run.h - writes the options of model/run.h into a request to create a container. Pure.
 *
 * These are the `docker run` options that a service stores in labels; `labels` is always those of
 * the container's spec. Some members of the request also have other sources, so container.c opens
 * those members itself.
 */
#ifndef SB_DOCKER_CONTAINER_RUN_H
#define SB_DOCKER_CONTAINER_RUN_H
#include "applets/lib/model/service.h"

/* Writes members of HostConfig, except SecurityOpt and Binds. */
void container_run_put_host(struct arena *a, struct json_writer *w, const struct labels *labels);
/* Returns the elements of SecurityOpt. */
struct strings container_run_security(struct arena *a, const struct labels *labels);
/* Writes the members of ExposedPorts, except the ports in `published` (struct port_config), which
 * the caller has written already. */
void container_run_put_exposed(struct arena *a, struct json_writer *w, const struct labels *labels,
			       const struct list *published);
/* Returns the options of a bind that SELinux must relabel, such as "ro,Z"; else NULL. The engine
 * relabels only an element of Binds, not one of Mounts. */
const char *container_run_bind_options(struct arena *a, const struct labels *labels,
				       const struct mount *m);
#endif
