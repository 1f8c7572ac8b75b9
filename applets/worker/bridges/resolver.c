/* Keeps Docker's DNS server from answering with the wrong container (network/known_names.h). See
 * bridges.h.
 *
 * Tasks in the ingress network get a resolv.conf that bypasses that server. Programs may still ask
 * it, and a task with DNS servers of its own needs it to ask them in turn. So the engine also gets
 * the names that it must not look up. Podman has no such server in our networks.
 *
 * Tasks with only internal networks get that file, too: for them, the server of Docker 20.10 asks
 * no other server. */
#include "applets/worker/bridges/bridges.h"
#include "applets/worker/network/known_names.h"
#include <string.h>
#include "codec/dns_message.h"
#include "applets/lib/engine/hostname.h"
#include "applets/lib/model/run.h"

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
	return (dns && dns->nameservers.count) || has_resolv_conf(&c->secrets) ||
	       has_resolv_conf(&c->configs);
}

static void add_resolver_line(struct buf *text, const char *key, const struct strings *words)
{
	for (uint32_t i = 0; i < words->count; i++)
		buf_printf(text, "%s %.*s", i ? "" : key, (int)strcspn(words->items[i], "\n"),
			   words->items[i]);
	if (words->count)
		buf_add_char(text, '\n');
}

/* Returns the task's own settings. The daemon adds those of the engine and the host. */
static const char *text_for_server(struct bridges *bridges, const struct task *t,
				   const char *server)
{
	const struct dns_config *dns = t->spec.container_spec->dns_config;
	const char *copy;
	struct buf text;

	buf_init(&text, RESOLV_CONF_MAX);
	buf_printf(&text, "nameserver %s\n", server);
	if (dns) {
		add_resolver_line(&text, "search", &dns->search);
		add_resolver_line(&text, "options", &dns->options);
	}
	copy = arena_str(bridges->step->arena, buf_slice(&text));
	buf_done(&text);
	return copy;
}

struct network_attachment resolver_attachment(struct bridges *bridges, const struct task *t,
					      uint32_t i)
{
	struct network_attachment n = *LIST_AT(&t->networks_attachments, struct network_attachment,
					       i);
	const struct task_bridge *b = bridge_get(bridges, slice_of(n.network.id));

	if (!bridges->engine->versions.is_podman)
		n.hidden = known_names_to_hide(bridges->plane, bridges->step->arena, t,
					       b && b->spec && b->spec->spec.ingress);
	return n;
}

static int is_ingress_attachment(struct bridges *bridges, const struct network_attachment *n)
{
	const struct task_bridge *b = bridge_get(bridges, slice_of(n->network.id));

	return b && b->spec && b->spec->spec.ingress;
}

static int is_internal_attachment(struct bridges *bridges, const struct network_attachment *n)
{
	const struct task_bridge *b = bridge_get(bridges, slice_of(n->network.id));

	return b && b->spec && b->spec->spec.internal;
}

/* The engines may list the ingress address first in /etc/hosts, where other tasks cannot reach a
 * program that listens at its host name. An earlier line would hide a domain name. */
static void list_own_address_first(struct bridges *bridges, struct task *t)
{
	const struct network_attachment *n = t->networks_attachments.items, *own = NULL;
	struct arena *a = bridges->step->arena;
	const char *name = in_place_is_set(&t->spec) ? hostname_of_task(a, t) : NULL;
	struct container_spec *c;
	int has_ingress = 0;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		if (is_ingress_attachment(bridges, &n[i]))
			has_ingress = 1;
		else if (!own)
			own = &n[i];
	}
	if (!name || !has_ingress || !own || strstr(name, "{{") ||
	    run_get(a, &t->spec.container_spec->labels, RUN_DOMAINNAME).count)
		return;
	c = memcpy(arena_new(a, sizeof(*c)), t->spec.container_spec, sizeof(*c));
	for (uint32_t i = 0; i < own->addresses.count; i++) {
		const char *at = own->addresses.items[i];
		const char *line = arena_printf(a, "%.*s %s", (int)strcspn(at, "/"), at, name);

		c->hosts = strings_with(a, &c->hosts, line);
	}
	t->spec.container_spec = c;
}

void resolver_hide_names(struct bridges *bridges, struct task *t)
{
	uint32_t count = t->networks_attachments.count;
	struct network_attachment *all = arena_array(bridges->step->arena, count, sizeof(*all));

	for (uint32_t i = 0; i < count; i++)
		all[i] = resolver_attachment(bridges, t, i);
	t->networks_attachments.items = all;
	list_own_address_first(bridges, t);
}

/* Returns the first network besides the ingress network, if the task needs a file; else NULL. */
static const struct network_attachment *find_name_network(struct bridges *bridges,
							  const struct task *t)
{
	const struct network_attachment *n = t->networks_attachments.items, *server = NULL;
	int has_ingress = 0, is_internal = 1;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		if (n[i].is_outside)	/* only the engine knows the names there */
			return NULL;
		is_internal &= is_internal_attachment(bridges, &n[i]);
		if (is_ingress_attachment(bridges, &n[i]))
			has_ingress = 1;
		else if (!server)
			server = &n[i];
	}
	if (!has_ingress && !is_internal)
		return NULL;
	if (bridges->engine->versions.is_podman || has_own_resolver(t->spec.container_spec))
		return NULL;
	return server;
}

const char *resolver_text(struct bridges *bridges, const struct task *t)
{
	const struct network_attachment *n = find_name_network(bridges, t);

	return n && n->gateway ? text_for_server(bridges, t, n->gateway) : NULL;
}

static void mount_file_of(struct bridges *bridges, struct task *t, const struct task *owner)
{
	const struct container_spec *of = owner->spec.container_spec;
	struct arena *a = bridges->step->arena;
	struct container_spec *c = memcpy(arena_new(a, sizeof(*c)), t->spec.container_spec,
					  sizeof(*c));
	struct mount *mounts = arena_array(a, c->mounts.count + 1, sizeof(*mounts));

	for (uint32_t i = 0; i < c->mounts.count; i++)
		mounts[i] = *LIST_AT(&c->mounts, struct mount, i);
	mounts[c->mounts.count] = (struct mount){
		.type = "bind",
		.target = RESOLV_CONF,
		.read_only = c->read_only,
		.source = arena_printf(a, "%s/%s/%u", bridges->step->config.files_dir,
				       owner->meta.id, of->secrets.count + of->configs.count),
	};
	c->mounts = (struct list){ mounts, c->mounts.count + 1 };
	t->spec.container_spec = c;
}

void resolver_mount(struct bridges *bridges, struct task *t)
{
	mount_file_of(bridges, t, t);
}

/* The engine would give the guest the file that the owner's hides. A VPN writes its own server into
 * its file, and its guests must not ask another. */
void resolver_share(struct bridges *bridges, struct task *t, const struct task *owner)
{
	if (owner != t && find_name_network(bridges, owner) &&
	    !has_own_resolver(t->spec.container_spec))
		mount_file_of(bridges, t, owner);
}
