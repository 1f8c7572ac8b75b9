/* Implements portable_keys.h. */
#include "applets/stack/compose/archive/portable_keys.h"
#include <string.h>
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"
#include "applets/stack/load/config.h"

#define FIXED_ADDRESS "swarmbox.ip" /* an option of a service's interface */

/* The options whose label has the same value as the Compose key. All other options stay labels,
 * which `up` also reads. */
static const struct plain_option {
	const char *label, *key;
	bool is_list;
} plain_options[] = {
	{ "cgroup-parent", "cgroup_parent", false },
	{ "cgroupns", "cgroup", false },
	{ "cpu-shares", "cpu_shares", false },
	{ "cpuset-cpus", "cpuset", false },
	{ "device", "devices", true },
	{ "device-cgroup-rule", "device_cgroup_rules", true },
	{ "domainname", "domainname", false },
	{ "expose", "expose", true },
	{ "ipc", "ipc", false },
	{ "pid", "pid", false },
	{ "platform", "platform", false },
	{ "privileged", "privileged", false },
	{ "runtime", "runtime", false },
	{ "security-opt", "security_opt", true },
	{ "shm-size", "shm_size", false },
	{ "tmpfs", "tmpfs", true },
};

/* Removes the member of a mapping, and returns its text; or NULL. Its key may have dots. */
static const char *take_member(struct tree *parent, const char *mapping, const char *key)
{
	struct tree *map = (struct tree *)tree_find(parent, mapping);

	for (struct tree **at = map ? &map->first : nullptr; at && *at; at = &(*at)->next) {
		const char *text = (*at)->text;

		if (strcmp((*at)->key, key) != 0)
			continue;
		*at = (*at)->next;
		if (!map->first)
			tree_remove(parent, mapping);
		return text;
	}
	return nullptr;
}

/* Stops a pre_start step from inheriting the service's Compose key `key`, if the step has
 * overridden or dropped `label`. The saved file has the key in place of that label. */
static void keep_option_from_steps(struct arena *a, struct tree *service, const char *label,
				   const char *key)
{
	for (struct tree *step = tree_items(service, "pre_start"); step; step = step->next) {
		const struct strings omitted = tree_list(a, step, CONFIG_NOT_INHERITED);
		bool differs = strings_have(&omitted, "labels");

		for (const struct tree *l = tree_items(step, "labels"); l; l = l->next)
			differs |= strcmp(l->key, label) == 0;
		if (differs)
			tree_set_list(a, step, CONFIG_NOT_INHERITED,
				      strings_with(a, &omitted, key));
	}
}

static void restore_option(struct arena *a, const struct container_spec *c, struct tree *service,
			   const struct plain_option *o)
{
	const char *label = arena_printf(a, RUN_PREFIX "%s", o->label);
	const char *value = labels_get(&c->labels, label);

	/* The label contains a whole seccomp profile, but the Compose key would need a path. */
	if (!value || strchr(value, '{'))
		return;
	const struct tree *list =
		*value == '[' ? tree_parse(a, slice_of(value), &(struct errmsg){ "" }) : nullptr;

	(void)take_member(service, "labels", label); /* `value` already has the label's text */
	keep_option_from_steps(a, service, label, o->key);
	if (list)
		tree_set(a, service, o->key, list);
	else if (o->is_list)
		tree_set_list(a, service, o->key, strings_with(a, &(struct strings){}, value));
	else if (strcmp(value, "true") == 0 || strcmp(value, "false") == 0)
		tree_set_bool(a, service, o->key, *value == 't');
	else
		tree_set_text(a, service, o->key, value);
}

static void restore_shares(const struct project *p, const struct container_spec *c,
			   struct tree *service)
{
	static const char *const keys[] = { [SHARE_NETWORK] = "network_mode",
					    [SHARE_PID] = "pid",
					    [SHARE_IPC] = "ipc" };
	struct arena *a = p->cli->arena;
	const struct list shares = share_list(a, c);
	struct strings lenders = {};

	OBJECTS_EACH(share, s, &shares) {
		const struct declared_service *owner = project_find(p, s->owner);

		if (!owner)
			continue;
		/* `s` already has the label's content */
		(void)take_member(service, "labels", share_labels[s->kind]);
		if (s->kind == SHARE_VOLUMES)
			lenders = strings_with(a, &lenders,
					       arena_printf(a, "%s%s", owner->details->key,
							    s->is_read_only ? ":ro" : ""));
		else
			tree_set_text(a, service, keys[s->kind],
				      arena_printf(a, "service:%s", owner->details->key));
	}
	if (lenders.count)
		tree_set_list(a, service, "volumes_from", lenders);
}

static void remove_node_ids(struct arena *a, struct tree *service)
{
	const struct strings all = tree_list(a, service, "deploy.placement.constraints");
	struct strings kept = {};

	for (uint32_t i = 0; i < all.count; i++) {
		if (!slice_has_prefix(slice_of(all.items[i]), PERSISTENT_CONSTRAINT))
			kept = strings_with(a, &kept, all.items[i]);
	}
	if (kept.count < all.count)
		tree_set_list(a, service, "deploy.placement.constraints", kept);
}

/* Adds the keys of the networks in which the service has a fixed address to *fixed. */
static void restore_addresses(struct arena *a, struct tree *service, struct strings *fixed)
{
	for (struct tree *n = tree_items(service, "networks"); n; n = n->next) {
		const char *address = take_member(n, "driver_opts", FIXED_ADDRESS);

		if (!address)
			continue;
		tree_set_text(a, n, "ipv4_address", address);
		*fixed = strings_with(a, fixed, n->key);
	}
}

static void remove_usual_names(const struct project *p, struct tree *file, const char *section)
{
	for (struct tree *t = tree_items(file, section); t; t = t->next) {
		const char *usual = arena_printf(p->cli->arena, "%s_%s", p->name, t->key);

		if (!tree_is_true(t, "external") && strcmp(tree_text(t, "name"), usual) == 0)
			tree_remove(t, "name");
	}
}

void portable_keys_apply(const struct project *p, struct tree *file)
{
	struct arena *a = p->cli->arena;
	struct strings fixed = {};

	for (struct tree *service = tree_items(file, "services"); service;
	     service = service->next) {
		const struct container_spec *c =
			project_find_key(p, slice_of(service->key))->container;

		for (size_t i = 0; i < sizeof(plain_options) / sizeof(*plain_options); i++)
			restore_option(a, c, service, &plain_options[i]);
		restore_shares(p, c, service);
		remove_node_ids(a, service);
		restore_addresses(a, service, &fixed);
	}
	remove_usual_names(p, file, "volumes");
	remove_usual_names(p, file, "networks");
	for (struct tree *n = tree_items(file, "networks"); n; n = n->next) {
		if (strcmp(tree_text(n, "driver"), "overlay") != 0)
			continue;
		tree_remove(n, "driver");
		if (!strings_have(&fixed, n->key))
			tree_remove(n, "ipam");
	}
}
