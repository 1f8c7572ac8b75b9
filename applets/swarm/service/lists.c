/* Applies the options that can be repeated: sets, to which update can add and from which it can
 * remove. */
#include <stdlib.h>
#include <string.h>

#include "applets/swarm/service/spec.h"
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/flags/limits.h"
#include "applets/lib/flags/mounts.h"
#include "applets/lib/flags/networks.h"
#include "applets/lib/flags/payloads.h"
#include "applets/lib/flags/ports.h"

/* Returns 1 if both items have the same key. */
typedef int same_fn(const char *a, const char *b);

static int same_text(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* Compares for --host-rm, which takes "name" or "name:ip"; stored is "ip name ...". */
static int same_host(const char *stored, const char *removed)
{
	const char *name = strchr(stored, ' ');
	size_t n = strcspn(removed, ":");

	if (!name || strncmp(name + 1, removed, n) != 0 || name[1 + n] != '\0')
		return 0;
	return !removed[n] || (strlen(removed + n + 1) == (size_t)(name - stored) &&
		strncmp(stored, removed + n + 1, (size_t)(name - stored)) == 0);
}

static int has_item(const struct strings *s, const char *text, same_fn *same)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (same(text, s->items[i]))
			return 1;
	return 0;
}

/*
 * Returns base without the items in `remove`, but with those in `add`. Of several items with the
 * same key (by `same`), the last one stays.
 */
static struct strings merge_strings(struct arena *a, struct strings base, struct strings add,
				    struct strings remove, same_fn *same, same_fn *removes)
{
	struct strings out = { NULL, 0 };

	if (!add.count && !remove.count)
		return base;
	out.items = arena_array(a, (size_t)base.count + add.count + 1, sizeof(*out.items));
	for (uint32_t i = 0; i < base.count; i++)
		if (!has_item(&remove, base.items[i], removes) &&
		    !has_item(&add, base.items[i], same))
			out.items[out.count++] = base.items[i];
	for (uint32_t i = 0; i < add.count; i++) {
		struct strings later = { add.items + i + 1, add.count - i - 1 };

		if (!has_item(&later, add.items[i], same))
			out.items[out.count++] = add.items[i];
	}
	return out;
}

static void merge_texts(struct arena *a, struct strings *to, struct strings add,
			struct strings remove)
{
	*to = merge_strings(a, *to, add, remove, same_text, same_text);
}

static void merge_labels(struct arena *a, struct labels *to, struct strings add,
			 struct strings remove)
{
	for (uint32_t i = 0; i < remove.count; i++)
		*to = labels_without(a, to, remove.items[i]);
	for (uint32_t i = 0; i < add.count; i++) {
		const char *value, *key = words_key(a, add.items[i], &value);

		*to = labels_with(a, to, key, value);
	}
}

static int merge_hosts(struct arena *a, struct container_spec *c, const struct service_flags *f,
		       struct errmsg *msg)
{
	struct strings add = { arena_array(a, f->host.count + 1, sizeof(*add.items)), 0 };

	for (uint32_t i = 0; i < f->host.count; i++) {
		const char *host = networks_parse_host(a, slice_of(f->host.items[i]));

		if (!host)
			return errmsg_set(msg, ERR_INVALID, "--host: \"%.*s\" is not name:ip",
				SLICE_SHOWN(slice_of(f->host.items[i])));
		add.items[add.count++] = host;
	}
	c->hosts = merge_strings(a, c->hosts, add, f->host_rm, same_text, same_host);
	return 0;
}

static int is_target_taken(const struct mount *all, uint32_t count)
{
	for (uint32_t k = 0; k < count; k++)
		if (all[k].target && strcmp(all[k].target, all[count].target) == 0)
			return 1;
	return 0;
}

static int merge_mounts(struct arena *a, struct container_spec *c, const struct service_flags *f,
			struct errmsg *msg)
{
	const struct mount *before = c->mounts.items;
	uint32_t count = 0;
	struct mount *all;

	if (!f->mount.count && !f->mount_rm.count)
		return 0;
	all = arena_array(a, (size_t)c->mounts.count + f->mount.count + 1, sizeof(*all));
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (!before[i].target || !strings_have(&f->mount_rm, before[i].target))
			all[count++] = before[i];
	for (uint32_t i = 0; i < f->mount.count; i++) {
		int err = mounts_parse_flag(a, f->mount.items[i], &all[count], msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "--mount");
		if (is_target_taken(all, count))
			return errmsg_set(msg, ERR_INVALID, "--mount: \"%s\": another mount "
				"already has this target", f->mount.items[i]);
		count++;
	}
	c->mounts = (struct list){ all, count };
	return 0;
}

/* Applies --secret or --config (option: its name). Giving a payload again changes its file. */
static int merge_payloads(struct arena *a, const char *option, struct list *list,
			  const struct strings *add, const struct strings *remove,
			  struct errmsg *msg)
{
	const struct payload_reference *before = list->items;
	struct payload_reference *all;
	uint32_t count = 0;

	if (!add->count && !remove->count)
		return 0;
	all = arena_array(a, (size_t)list->count + add->count, sizeof(*all));
	for (uint32_t i = 0; i < list->count; i++)
		if (!before[i].name || !strings_have(remove, before[i].name))
			all[count++] = before[i];
	for (uint32_t i = 0; i < add->count; i++) {
		int err = payload_reference_parse(a, add->items[i], &all[count++], msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "%s", option);
	}
	*list = (struct list){ all, count };
	return 0;
}

static int merge_ulimits(struct arena *a, struct container_spec *c, const struct service_flags *f,
			 struct errmsg *msg)
{
	const struct ulimit *before = c->ulimits.items;
	uint32_t count = 0;
	struct ulimit *all;

	if (!f->ulimit.count && !f->ulimit_rm.count)
		return 0;
	all = arena_array(a, (size_t)c->ulimits.count + f->ulimit.count + 1, sizeof(*all));
	for (uint32_t i = 0; i < c->ulimits.count; i++)
		if (!strings_have(&f->ulimit_rm, before[i].name) &&
		    !has_item(&f->ulimit, before[i].name, cli_same_key))
			all[count++] = before[i];
	for (uint32_t i = 0; i < f->ulimit.count; i++) {
		int err = limits_parse_ulimit(a, f->ulimit.items[i], &all[count++], msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "--ulimit");
	}
	c->ulimits = (struct list){ all, count };
	limits_sort(&c->ulimits);
	return 0;
}

static int merge_generic(struct arena *a, struct task_spec *t, const struct service_flags *f,
			 struct errmsg *msg)
{
	const struct generic_resource *before;
	struct generic_resource *now;
	struct list list = { NULL, 0 };
	struct resource_limits *r;
	struct resources *all;

	if (!f->generic_resource.count && !f->generic_resource_rm.count)
		return 0;
	r = arena_new(a, sizeof(*r));
	all = arena_new(a, sizeof(*all));
	if (t->resources)
		*all = *t->resources;
	if (all->reservations)
		*r = *all->reservations;
	before = r->generic_resources.items;
	now = arena_array(a, (size_t)r->generic_resources.count + f->generic_resource.count + 1,
			  sizeof(*now));
	for (uint32_t i = 0; i < r->generic_resources.count; i++) {
		const char *kind = before[i].discrete ? before[i].discrete->kind :
			before[i].named->kind;

		if (!strings_have(&f->generic_resource_rm, kind) &&
		    !has_item(&f->generic_resource, kind, cli_same_key))
			now[list.count++] = before[i];
	}
	for (uint32_t i = 0; i < f->generic_resource.count; i++) {
		int err = limits_parse_generic(a, f->generic_resource.items[i],
					       &now[list.count++], msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "--generic-resource");
	}
	list.items = now;
	r->generic_resources = list;
	all->reservations = r;
	t->resources = all;
	return 0;
}

static int compare_targets(const void *a, const void *b)
{
	const struct network_target *x = a, *y = b;

	return strcmp(x->target, y->target);
}

static int merge_networks(struct arena *a, struct task_spec *t, const struct service_flags *f,
			  struct errmsg *msg)
{
	const struct network_target *before = t->networks.items;
	struct network_target *all;
	uint32_t count = 0;

	if (!f->network.count && !f->network_rm.count)
		return 0;
	all = arena_array(a, (size_t)t->networks.count + f->network.count + 1, sizeof(*all));
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (!strings_have(&f->network_rm, before[i].target))
			all[count++] = before[i];
	for (uint32_t i = 0; i < f->network.count; i++) {
		int err = networks_parse_flag(a, f->network.items[i], &all[count], msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "--network");
		for (uint32_t k = 0; k < count; k++)
			if (strcmp(all[k].target, all[count].target) == 0)
				return errmsg_set(msg, ERR_INVALID, "--network: \"%s\": already "
					"attached", all[count].target);
		count++;
	}
	qsort(all, count, sizeof(*all), compare_targets);
	t->networks = (struct list){ all, count };
	return 0;
}

static int same_port(const struct port_config *a, const struct port_config *b)
{
	return a->target_port == b->target_port && a->protocol == b->protocol;
}

static int is_removed(struct arena *a, const struct port_config *p, const struct strings *remove,
		      struct errmsg *msg)
{
	for (uint32_t i = 0; i < remove->count; i++) {
		struct list ports = { NULL, 0 };
		int err = ports_parse_flag(a, remove->items[i], &ports, msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "--publish-rm");
		for (uint32_t k = 0; k < ports.count; k++) {
			const struct port_config *r = (struct port_config *)ports.items + k;

			if (same_port(p, r) && (!r->published_port || ports_collide(r, p)))
				return 1;
		}
	}
	return 0;
}

/* Parses all ports and appends them. */
static int add_ports(struct arena *a, const struct strings *add, struct list *to,
		     struct errmsg *msg)
{
	for (uint32_t i = 0; i < add->count; i++) {
		struct list more;
		struct port_config *all;
		int err = ports_parse_flag(a, add->items[i], &more, msg);

		if (err < 0)
			return errmsg_prefix(msg, err, "--publish");
		if (more.count > MODEL_LIST_MAX - to->count)
			return errmsg_set(msg, ERR_LIMIT, "--publish: more than %d ports",
				MODEL_LIST_MAX);
		all = arena_array(a, (size_t)to->count + more.count, sizeof(*all));
		if (to->count)
			memcpy(all, to->items, to->count * sizeof(*all));
		memcpy(all + to->count, more.items, more.count * sizeof(*all));
		*to = (struct list){ all, to->count + more.count };
	}
	return 0;
}

static int merge_ports(struct arena *a, struct service_spec *spec, const struct service_flags *f,
		       struct errmsg *msg)
{
	struct endpoint_spec *e, *stored = spec->endpoint_spec;
	const struct port_config *before;
	struct port_config *kept;
	struct list ports = { NULL, 0 };
	int err;

	if (!f->publish.count && !f->publish_rm.count && !f->endpoint_mode.given)
		return 0;
	e = arena_new(a, sizeof(*e));
	if (spec->endpoint_spec)
		*e = *spec->endpoint_spec;
	spec->endpoint_spec = e;
	if (f->endpoint_mode.given)
		e->mode = (int)f->endpoint_mode.value;
	before = e->ports.items;
	kept = arena_array(a, (size_t)e->ports.count + 1, sizeof(*kept));
	ports.items = kept;
	for (uint32_t i = 0; i < e->ports.count; i++) {
		int removed = is_removed(a, &before[i], &f->publish_rm, msg);

		if (removed < 0)
			return removed;
		if (!removed)
			kept[ports.count++] = before[i];
	}
	e->ports = ports;
	err = add_ports(a, &f->publish, &e->ports, msg);
	ports_open_addresses(a, stored, &spec->endpoint_spec);
	return err;
}

/* Applies --cap-add and --cap-drop: adding a capability removes it from the dropped ones, and vice
 * versa. */
static void merge_capabilities(struct arena *a, struct container_spec *c,
			       const struct service_flags *f)
{
	struct strings add = limits_capabilities(a, &f->cap_add);
	struct strings drop = limits_capabilities(a, &f->cap_drop);

	drop = limits_dropped(a, &add, &drop);
	if (!add.count && !drop.count)
		return;
	merge_texts(a, &c->capability_add, add, drop);
	merge_texts(a, &c->capability_drop, drop, add);
	c->capability_add = limits_capabilities(a, &c->capability_add);
	c->capability_drop = limits_capabilities(a, &c->capability_drop);
}

static void merge_dns(struct arena *a, struct container_spec *c, const struct service_flags *f)
{
	struct dns_config *d;

	if (!f->dns.count && !f->dns_rm.count && !f->dns_search.count && !f->dns_search_rm.count &&
	    !f->dns_option.count && !f->dns_option_rm.count)
		return;
	d = arena_new(a, sizeof(*d));
	if (c->dns_config)
		*d = *c->dns_config;
	merge_texts(a, &d->nameservers, f->dns, f->dns_rm);
	merge_texts(a, &d->search, f->dns_search, f->dns_search_rm);
	merge_texts(a, &d->options, f->dns_option, f->dns_option_rm);
	c->dns_config = d;
}

/* Returns the preferences as "spread=...". */
static struct strings read_preferences(struct arena *a, const struct list *all)
{
	struct strings out = { arena_array(a, all->count, sizeof(*out.items)), all->count };

	for (uint32_t i = 0; i < all->count; i++) {
		const char *label = LIST_AT(all, struct preference, i)->spread.label;

		out.items[i] = arena_printf(a, "spread=%s", label ? label : "");
	}
	return out;
}

static struct list write_preferences(struct arena *a, const struct strings *texts)
{
	struct preference *all = arena_array(a, texts->count, sizeof(*all));

	for (uint32_t i = 0; i < texts->count; i++)
		all[i].spread.label = strchr(texts->items[i], '=') + 1;
	return (struct list){ all, texts->count };
}

static int merge_placement(struct arena *a, struct task_spec *t, const struct service_flags *f,
			   struct errmsg *msg)
{
	struct strings preferences;
	struct placement *p;

	if (!f->constraint.count && !f->constraint_rm.count && !f->placement_pref.count &&
	    !f->placement_pref_rm.count && !f->replicas_max_per_node.given)
		return 0;
	for (uint32_t i = 0; i < f->placement_pref.count; i++)
		if (strncmp(f->placement_pref.items[i], "spread=", 7) != 0)
			return errmsg_set(msg, ERR_INVALID, "--placement-pref: \"%s\" is not "
				"spread=LABEL", f->placement_pref.items[i]);
	p = arena_new(a, sizeof(*p));
	if (t->placement)
		*p = *t->placement;
	t->placement = p;
	merge_texts(a, &p->constraints, f->constraint, f->constraint_rm);
	if (f->replicas_max_per_node.given)
		p->max_replicas = (uint64_t)f->replicas_max_per_node.value;
	if (!f->placement_pref.count && !f->placement_pref_rm.count)
		return 0;
	preferences = read_preferences(a, &p->preferences);
	merge_texts(a, &preferences, f->placement_pref, f->placement_pref_rm);
	p->preferences_text.len = 0;
	p->preferences = write_preferences(a, &preferences);
	return 0;
}

int service_lists_apply(struct arena *a, const struct service_flags *f, struct service_spec *spec,
			struct errmsg *msg)
{
	struct container_spec *c = spec->task_template.container_spec;
	int err;

	merge_labels(a, &spec->labels, f->label, f->label_rm);
	merge_labels(a, &c->labels, f->container_label, f->container_label_rm);
	merge_labels(a, &c->sysctls, f->sysctl, f->sysctl_rm);
	c->env = merge_strings(a, c->env, f->env, f->env_rm, cli_same_key, cli_same_key);
	merge_texts(a, &c->groups, f->group, f->group_rm);
	merge_capabilities(a, c, f);
	merge_dns(a, c, f);
	err = merge_hosts(a, c, f, msg);
	if (err == 0)
		err = merge_mounts(a, c, f, msg);
	if (err == 0)
		err = merge_ulimits(a, c, f, msg);
	if (err == 0)
		err = merge_generic(a, &spec->task_template, f, msg);
	if (err == 0)
		err = merge_payloads(a, "--secret", &c->secrets, &f->secret, &f->secret_rm, msg);
	if (err == 0)
		err = merge_payloads(a, "--config", &c->configs, &f->config, &f->config_rm, msg);
	if (err == 0)
		err = merge_networks(a, &spec->task_template, f, msg);
	if (err == 0)
		err = merge_placement(a, &spec->task_template, f, msg);
	return err == 0 ? merge_ports(a, spec, f, msg) : err;
}
