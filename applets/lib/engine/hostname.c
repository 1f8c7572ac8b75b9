/* Implements hostname.h. */
#include "applets/lib/engine/hostname.h"
#include <string.h>
#include "crypt/sha256.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/share.h"

/* Returns true if the container has the name of its host, or of another container. */
static bool borrows_hostname(struct arena *a, const struct task_spec *spec)
{
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		if (strcmp(LIST_AT(&spec->networks, struct network_target, i)->target, "host") == 0)
			return true;
	}
	return share_network_owner(spec->container_spec) ||
	       run_get(a, &spec->container_spec->labels, RUN_UTS).count;
}

/* Returns true if the container mounts the engine's socket. Such programs assume that their host
 * name is their container's id. */
static bool mounts_engine_socket(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *target = LIST_AT(&c->mounts, struct mount, i)->target;

		if (target && slice_is(slice_of(strrchr(target, '/')), "/docker.sock"))
			return true;
	}
	return false;
}

const char *hostname_label(struct arena *a, const struct task *t)
{
	return t->slot ? arena_printf(a, HOSTNAME_LABELS "%ju", t->slot) :
			 arena_printf(a, HOSTNAME_LABELS "%s", t->node_id);
}

const char *hostname_of_task(struct arena *a, const struct task *t)
{
	const struct container_spec *c = t->spec.container_spec;
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	if (c && c->hostname && *c->hostname)
		return c->hostname;
	if (!c || !in_place_is_set(&t->spec) || borrows_hostname(a, &t->spec) ||
	    mounts_engine_socket(c))
		return NULL;
	const char *inherited = labels_get(&c->labels, hostname_label(a, t));

	if (inherited)
		return inherited;
	sha256(slice_of(t->slot ? arena_printf(a, "%s.%ju", t->service_name, t->slot) :
				  arena_printf(a, "%s.%s", t->service_name, t->node_id)),
	       hash);
	sha256_hex(hash, hex);
	return arena_str(a, (struct slice){ hex, HOSTNAME_DEFAULT_LEN });
}
