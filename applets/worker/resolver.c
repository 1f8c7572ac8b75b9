/* Gives some tasks a resolv.conf that bypasses the engine's DNS server. See private.h.
 *
 * Docker's server answers the hostnames of all local containers in a common network before it asks
 * ours, and all tasks with a published port have the ingress network in common. So "db" could mean
 * the task of another stack. Podman has no such server in our networks. */
#include "applets/worker/private.h"
#include <string.h>

#define RESOLV_CONF "/etc/resolv.conf"

static int has_resolv_conf(const struct list *payloads)
{
	for (uint32_t i = 0; i < payloads->count; i++) {
		if (strstr(LIST_AT(payloads, struct payload_reference, i)->file->name, RESOLV_CONF))
			return 1;
	}
	return 0;
}

/* Returns 1 if the user has chosen how the task resolves names. */
static int has_own_resolver(const struct container_spec *c)
{
	const struct dns_config *dns = c->dns_config;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		if (slice_is(slice_of(LIST_AT(&c->mounts, struct mount, i)->target), RESOLV_CONF))
			return 1;
	}
	return (dns && dns->nameservers.count + dns->search.count + dns->options.count > 0) ||
	       has_resolv_conf(&c->secrets) || has_resolv_conf(&c->configs);
}

static const char *text_for_server(struct worker *w, const char *server)
{
	return arena_printf(&w->fx->arena, "nameserver %s\n%s\noptions ndots:0\n", server,
			    w->config.search_line ? w->config.search_line : "");
}

const char *resolver_text(struct worker *w, const struct task *t)
{
	const struct network_attachment *n = t->networks_attachments.items;
	const char *server = NULL;
	int has_ingress = 0;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct task_bridge *b = bridge_get(w, slice_of(n[i].network.id));

		if (b && b->spec && b->spec->spec.ingress)
			has_ingress = 1;
		else if (!server)
			server = n[i].gateway;
	}
	if (!has_ingress || !server || w->versions.is_podman ||
	    has_own_resolver(t->spec.container_spec))
		return NULL;
	return text_for_server(w, server);
}

/* The engine mounts this file, and leaves it alone once another program has changed it. */
void resolver_replace(struct worker *w, const struct worker_task *t)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;

	if (!n->gateway || has_own_resolver(t->spec->spec.container_spec))
		return;
	effects_add(w->fx, EFFECT_RESOLVER)->resolver = (struct effect_resolver){
		slice_of(arena_printf(&w->fx->arena, "%s/containers/%s/resolv.conf", w->engine_dir,
				      t->container)),
		slice_of(text_for_server(w, n->gateway)),
	};
}

void resolver_mount(struct worker *w, struct task *t)
{
	struct arena *a = &w->fx->arena;
	struct container_spec *c = memcpy(arena_new(a, sizeof(*c)), t->spec.container_spec,
					  sizeof(*c));
	struct mount *mounts = arena_array(a, c->mounts.count + 1, sizeof(*mounts));

	for (uint32_t i = 0; i < c->mounts.count; i++)
		mounts[i] = *LIST_AT(&c->mounts, struct mount, i);
	mounts[c->mounts.count] = (struct mount){
		.type = "bind", .target = RESOLV_CONF, .read_only = c->read_only,
		.source = arena_printf(a, "%s/%s/%u", w->config.files_dir, t->meta.id,
				       c->secrets.count + c->configs.count),
	};
	c->mounts = (struct list){ mounts, c->mounts.count + 1 };
	t->spec.container_spec = c;
}
