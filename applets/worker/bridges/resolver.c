/* Keeps Docker's DNS server from answering with the wrong container (network/known_names.h). See
 * bridges.h.
 *
 * Tasks in the ingress network get a resolv.conf that bypasses that server. Programs may still ask
 * it, and a task with DNS servers of its own needs it to ask them in turn. So the engine also gets
 * the names that it must not look up. Podman has no such server in our networks.
 *
 * Tasks with only internal networks get that file, too: for them, the server of Docker 20.10 asks
 * no other server.
 *
 * Some resolver options would keep names from reaching dns, so the engine does not get them. With
 * "ndots", Docker's server forwards no name without a dot; such a task gets the option in a file of
 * its own, which names that server. With "rotate", a task on Podman would ask its own servers for
 * the names of services.
 *
 * A pre_start step gets the mounts of its task's container, and with them that file. So a step with
 * other DNS settings or another network needs a file of its own. */
#include "applets/worker/bridges/bridges.h"
#include "applets/worker/network/known_names.h"
#include <string.h>
#include "codec/dns_message.h"
#include "applets/lib/engine/hostname.h"
#include "applets/lib/model/pre_start.h"
#include "applets/lib/model/run.h"

#define RESOLV_CONF "/etc/resolv.conf"
#define ENGINE_SERVER "127.0.0.11"
/* A default. The engine would replace an empty list by its own options, or by the host's. */
#define HARMLESS_OPTION "attempts:2"

static int has_resolv_conf(const struct list *payloads)
{
	for (uint32_t i = 0; i < payloads->count; i++) {
		if (strstr(LIST_AT(payloads, struct payload_reference, i)->file->name, RESOLV_CONF))
			return 1;
	}
	return 0;
}

/* Returns 1 if the user mounts a resolv.conf. */
static int has_own_file(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		if (slice_is(slice_of(LIST_AT(&c->mounts, struct mount, i)->target), RESOLV_CONF))
			return 1;
	}
	return has_resolv_conf(&c->secrets) || has_resolv_conf(&c->configs);
}

static int has_own_servers(const struct container_spec *c)
{
	return c->dns_config && c->dns_config->nameservers.count;
}

/* Returns 1 if the user has chosen how the task resolves names. */
static int has_own_resolver(const struct container_spec *c)
{
	return has_own_servers(c) || has_own_file(c);
}

/* ---- resolver options ---- */

static int has_swarm_names(const struct task *t)
{
	const struct network_attachment *n = t->networks_attachments.items;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		if (!n[i].is_outside)
			return 1;
	}
	return 0;
}

struct strings resolver_safe_options(struct bridges *bridges, const struct dns_config *own)
{
	const int is_podman = bridges->engine->versions.is_podman;
	struct strings lines = own ? own->options : (struct strings){ 0 }, safe = { 0 };
	struct arena *a = bridges->step->arena;
	int has_harmful = 0;

	if (is_podman && !(own && own->nameservers.count))
		return safe;
	if (!lines.count && bridges->step->config.dns_options)
		lines = strings_with(a, &lines, bridges->step->config.dns_options);
	for (uint32_t i = 0; i < lines.count; i++) {
		for (struct slice rest = slice_of(lines.items[i]); rest.len;) {
			const struct slice word = slice_cut(&rest, ' ');

			if (slice_has_prefix(word, is_podman ? "rotate" : "ndots:"))
				has_harmful = 1;
			else if (word.len)
				safe = strings_with(a, &safe, arena_str(a, word));
		}
	}
	if (!has_harmful)
		return (struct strings){ 0 };
	return safe.count ? safe : strings_with(a, &safe, HARMLESS_OPTION);
}

static void hide_harmful_option(struct bridges *bridges, struct task *t)
{
	const struct container_spec *before = t->spec.container_spec;
	const struct strings safe = resolver_safe_options(bridges, before->dns_config);
	struct arena *a = bridges->step->arena;

	if (!safe.count || !has_swarm_names(t))
		return;
	struct container_spec *c = memcpy(arena_new(a, sizeof(*c)), before, sizeof(*c));
	struct dns_config *dns = arena_new(a, sizeof(*dns));

	if (c->dns_config)
		*dns = *c->dns_config;
	dns->options = safe;
	c->dns_config = dns;
	t->spec.container_spec = c;
}

/* Returns 1 if the task needs a file for the option that Docker does not get. */
static int needs_options_file(struct bridges *bridges, const struct task *t)
{
	const struct container_spec *c = t->spec.container_spec;

	return !bridges->engine->versions.is_podman && has_swarm_names(t) && !has_own_file(c) &&
	       resolver_safe_options(bridges, c->dns_config).count;
}

/* ---- the file, and the names that the engine must not look up ---- */

static void add_resolver_line(struct buf *text, const char *key, const struct strings *words)
{
	for (uint32_t i = 0; i < words->count; i++)
		buf_printf(text, "%s %.*s", i ? "" : key, (int)strcspn(words->items[i], "\n"),
			   words->items[i]);
	if (words->count)
		buf_add_char(text, '\n');
}

/* Returns the task's own settings. The daemon adds those of the engine and the host. server: NULL
 * for the task's own servers. */
static const char *text_for_server(struct bridges *bridges, const struct task *t,
				   const char *server)
{
	const struct dns_config *dns = t->spec.container_spec->dns_config;
	const char *copy;
	struct buf text;

	buf_init(&text, RESOLV_CONF_MAX);
	if (server)
		buf_printf(&text, "nameserver %s\n", server);
	for (uint32_t i = 0; !server && dns && i < dns->nameservers.count; i++)
		add_resolver_line(&text, "nameserver",
				  &(struct strings){ &dns->nameservers.items[i], 1 });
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
	hide_harmful_option(bridges, t);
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

static const char *text_for_task(struct bridges *bridges, const struct worker_task *t)
{
	const struct network_attachment *n = find_name_network(bridges, t->spec);

	if (n)
		return n->gateway ? text_for_server(bridges, t->spec, n->gateway) : NULL;
	/* A container keeps its mount, although the host may have lost the option. */
	if (t->container[0] ? t->has_resolver : needs_options_file(bridges, t->spec))
		return text_for_server(bridges, t->spec, ENGINE_SERVER);
	return NULL;
}

/* ---- the files of pre_start steps ---- */

static bool has_same_dns(const struct container_spec *a, const struct container_spec *b)
{
	return model_equal(&container_spec_table,
			   &(struct container_spec){ .dns_config = a->dns_config },
			   &(struct container_spec){ .dns_config = b->dns_config });
}

/* Returns true if the step with this index has a file, and then sets *out to the task with the
 * step's settings. The answer depends on no setting of the host, since those may change between
 * writing the file and mounting it. */
static bool find_step_with_file(struct bridges *bridges, const struct task *t, uint32_t index,
				struct task *out)
{
	struct arena *a = bridges->step->arena;
	const struct list steps = hooks_of_spec(a, &t->spec).at[HOOK_PRE_START];
	const struct hook *h = LIST_AT(&steps, struct hook, index);
	const struct container_spec *of_task = t->spec.container_spec;
	struct task step = *t;

	if (bridges->engine->versions.is_podman || !has_swarm_names(t) || has_own_file(of_task))
		return false;
	step.spec = pre_start_spec(a, &t->spec, h);
	struct container_spec *c = step.spec.container_spec;

	if (!c || (!h->network && has_same_dns(c, of_task)))
		return false;
	c->mounts = pre_start_mounts_in(a, pre_start_folder(a, index), &of_task->mounts);
	if (has_own_file(c))
		return false;
	if (h->network)
		step.networks_attachments.count = 0;
	*out = step;
	return true;
}

static const char *text_for_step(struct bridges *bridges, const struct task *step)
{
	if (!step->networks_attachments.count)
		return text_for_server(bridges, step, NULL);
	const struct network_attachment *n = find_name_network(bridges, step);

	return text_for_server(bridges, step, n && n->gateway ? n->gateway : ENGINE_SERVER);
}

struct strings resolver_texts(struct bridges *bridges, const struct worker_task *t)
{
	struct arena *a = bridges->step->arena;
	const uint32_t steps = hooks_of_spec(a, &t->spec->spec).at[HOOK_PRE_START].count;
	struct strings texts = { arena_array(a, steps + 1, sizeof(char *)), 0 };
	struct task step;

	texts.items[0] = text_for_task(bridges, t);
	texts.count = texts.items[0] != NULL;
	for (uint32_t i = 0; i < steps; i++) {
		if (!find_step_with_file(bridges, t->spec, i, &step))
			continue;
		texts.items[i + 1] = text_for_step(bridges, &step);
		texts.count = i + 2;
	}
	return texts;
}

/* ---- mounts ---- */

/* From a container's first start on, Docker shows a mounted file as its resolv.conf. */
void resolver_note_mount(const struct bridges *bridges, struct worker_task *t,
			 const struct container *c)
{
	const char *folder = arena_printf(bridges->step->arena, "%s/%s/",
					  bridges->step->config.files_dir, t->id);

	if (t->spec && !has_own_file(t->spec->spec.container_spec) &&
	    slice_has_prefix(slice_of(c->resolv_path), folder))
		t->has_resolver = 1;
}

/* number: the file's place in resolver_texts. */
static void mount_file_of(struct bridges *bridges, struct task *t, const struct task *owner,
			  uint32_t number, const char *target)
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
		.target = target,
		.read_only = c->read_only,
		.source = arena_printf(a, "%s/%s/%u", bridges->step->config.files_dir,
				       owner->meta.id,
				       of->secrets.count + of->configs.count + number),
	};
	c->mounts = (struct list){ mounts, c->mounts.count + 1 };
	t->spec.container_spec = c;
}

void resolver_mount(struct bridges *bridges, struct task *t)
{
	mount_file_of(bridges, t, t, 0, RESOLV_CONF);
}

void resolver_mount_for_step(struct bridges *bridges, struct task *t,
			     const struct worker_task *owner, uint32_t index)
{
	struct arena *a = bridges->step->arena;
	struct task step;

	if (!find_step_with_file(bridges, owner->spec, index, &step))
		return;
	if (owner->has_resolver || find_name_network(bridges, &step) ||
	    needs_options_file(bridges, &step))
		mount_file_of(bridges, t, owner->spec, index + 1,
			      arena_printf(a, "%s" RESOLV_CONF, pre_start_folder(a, index)));
}

/* The engine would give the guest the file that the owner's hides. A VPN writes its own server into
 * its file, and its guests must not ask another. */
void resolver_share(struct bridges *bridges, struct task *t, const struct task *owner)
{
	if (owner == t || has_own_resolver(t->spec.container_spec))
		return;
	const struct worker_task *known = task_get(bridges->tasks, slice_of(owner->meta.id));

	if (find_name_network(bridges, owner) || (known && known->has_resolver))
		mount_file_of(bridges, t, owner, 0, RESOLV_CONF);
}
