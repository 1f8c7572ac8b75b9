/* Rewrites the merged compose files in Compose's canonical form (compose-spec/compose-go, the
 * package transform). With --no-interpolate or --no-consistency, the loader has not checked the
 * tree. So a value with an unexpected shape is left as it is, and so is a value that contains a
 * variable. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/config/compose_config.h"
#include "applets/lib/flags/mounts.h"
#include "applets/lib/flags/ports.h"
#include "applets/stack/load/command_words.h"
#include "base/path.h"
#include "base/timefmt.h"

struct rewriter {
	const struct project *project;
	const struct config_options *o;
	struct arena *arena;
};

/* ---- nodes ---- */

static struct yaml *first_child_of(const struct yaml *node, enum yaml_type type)
{
	return node && node->type == type ? node->first : NULL;
}

static bool is_final_text(const struct rewriter *r, const struct yaml *node)
{
	return !yaml_is_null(node) && node->type == YAML_SCALAR &&
	       (r->o->no_interpolate <= 0 || slice_find(node->text, '$') == node->text.len);
}

/* Returns the map's child with this key, and adds a null child if there is none. A scalar becomes a
 * map first. */
static struct yaml *ensure_child(const struct rewriter *r, struct yaml *map, const char *key)
{
	struct yaml **link = &map->first;

	while (*link && !slice_is((*link)->key, key))
		link = &(*link)->next;
	if (*link)
		return *link;
	struct yaml *child = arena_new(r->arena, sizeof(*child));

	*child = (struct yaml){ .key = slice_of(key), .plain = 1 };
	if (map->type != YAML_LIST) {
		map->type = YAML_MAP;
		*link = child;
	}
	return child;
}

/* Sets a child that has no value yet, unless `text` is NULL. is_plain marks a number or a
 * boolean. */
static void put_default(const struct rewriter *r, struct yaml *map, const char *key,
			const char *text, int is_plain)
{
	if (!text || !yaml_is_null(yaml_get(map, key)))
		return;
	struct yaml *child = ensure_child(r, map, key);

	child->text = slice_of(text);
	child->plain = (uint8_t)is_plain;
}

/* Sorts a map by its keys. If a key is repeated, only its last entry is kept. */
static void sort_children(struct yaml *map)
{
	struct map sorted;

	if (!first_child_of(map, YAML_MAP))
		return;
	struct yaml **link = &map->first;

	map_init(&sorted);
	for (struct yaml *child = map->first; child; child = child->next)
		map_set(&sorted, child->key, child);
	for (struct map_entry *e = map_first(&sorted); e; e = map_next(e)) {
		*link = e->value;
		link = &(*link)->next;
	}
	*link = NULL;
	map_done(&sorted);
}

static void move_to_front(struct yaml *map, const char *key)
{
	struct yaml *child = yaml_get(map, key), **link = &map->first;

	if (!child)
		return;
	while (*link != child)
		link = &(*link)->next;
	*link = child->next;
	child->next = map->first;
	map->first = child;
}

/* Turns a list of "key=value" into a sorted map. */
static void expand_pairs(const struct rewriter *r, struct yaml *node)
{
	for (struct yaml *item = first_child_of(node, YAML_LIST); item; item = item->next)
		if (!is_final_text(r, item))
			return;
	for (struct yaml *item = first_child_of(node, YAML_LIST); item; item = item->next) {
		item->key = slice_cut(&item->text, '=');
		item->plain = !item->text.data;
	}
	if (node && node->type == YAML_LIST)
		node->type = YAML_MAP;
	sort_children(node);
}

static void expand_words(const struct rewriter *r, struct yaml *node, const struct strings *words)
{
	if (!is_final_text(r, node))
		return;
	node->type = YAML_LIST;
	for (uint32_t i = node->text.len ? words->count : 0; i > 0; i--) {
		struct yaml *word = arena_new(r->arena, sizeof(*word));

		*word = (struct yaml){ .text = slice_of(words->items[i - 1]), .next = node->first };
		node->first = word;
	}
}

/* Moves these keys, separated by spaces, to the front of the map in the given order. */
static void order_children(const struct rewriter *r, struct yaml *map, const char *keys)
{
	struct strings all = { NULL, 0 };

	for (struct slice rest = slice_of(keys); rest.len;)
		all = strings_with(r->arena, &all, arena_str(r->arena, slice_cut(&rest, ' ')));
	for (uint32_t i = all.count; i > 0; i--)
		move_to_front(map, all.items[i - 1]);
}

/* Writes the map's durations with these keys as Go does: 90s becomes 1m30s. */
static void expand_durations(const struct rewriter *r, struct yaml *map, const char *keys)
{
	for (struct yaml *child = first_child_of(map, YAML_MAP); child; child = child->next) {
		char text[TIME_TEXT_MAX];
		int64_t ns;

		if (!words_have(keys, child->key) || !is_final_text(r, child) ||
		    duration_parse(child->text, &ns) < 0)
			continue;
		duration_format(ns, text);
		child->text = slice_of(arena_str(r->arena, slice_of(text)));
		child->plain = 1;
	}
}

static void resolve_node_path(const struct rewriter *r, struct yaml *node)
{
	if (r->o->keeps_paths > 0 || !is_final_text(r, node) || slice_has_prefix(node->text, "~"))
		return;
	node->text = slice_of(path_clean(r->arena, r->project->folder, node->text));
	node->plain = 0;
}

/* ---- a service ---- */

static void expand_build(const struct rewriter *r, struct yaml *build)
{
	if (yaml_is_null(build) || build->type == YAML_LIST)
		return;
	put_default(r, build, "context",
		    build->type == YAML_SCALAR ? arena_str(r->arena, build->text) : ".", 0);
	if (!files_is_remote(yaml_get(build, "context")->text))
		resolve_node_path(r, yaml_get(build, "context"));
	if (!yaml_get(build, "dockerfile_inline"))
		put_default(r, build, "dockerfile", "Dockerfile", 0);
	expand_pairs(r, yaml_get(build, "args"));
	expand_pairs(r, yaml_get(build, "labels"));
}

/* Rewrites a port in the long form. A range becomes several items. */
static void expand_port(const struct rewriter *r, struct yaml *item)
{
	struct errmsg ignored = { "" };
	struct arena *a = r->arena;
	struct list ports = { NULL, 0 };

	if (item->type == YAML_MAP) {
		put_default(r, item, "mode", ports_modes[PUBLISH_INGRESS], 0);
		put_default(r, item, "protocol", ports_protocols[PROTOCOL_TCP], 0);
	}
	/* Ranges are expanded only if the loader has run, since only it limits their total size. */
	if (!is_final_text(r, item) || ports_parse(a, item->text, &ports, &ignored) < 0 ||
	    (ports.count > 1 && !r->project->count))
		return;
	for (uint32_t i = 0; i < ports.count; i++, item = item->next) {
		const struct port_config *p = LIST_AT(&ports, struct port_config, i);

		put_default(r, item, "mode", ports_modes[p->publish_mode], 0);
		put_default(r, item, "host_ip", ports_limit(p), 0);
		put_default(r, item, "target", arena_printf(a, "%ju", p->target_port), 1);
		put_default(r, item, "published",
			    p->published_port ? arena_printf(a, "%ju", p->published_port) : NULL,
			    0);
		put_default(r, item, "protocol", ports_protocols[p->protocol], 0);
		if (i + 1 < ports.count) {
			struct yaml *further = arena_new(a, sizeof(*further));

			further->next = item->next;
			item->next = further;
		}
	}
}

static void expand_mount(const struct rewriter *r, struct yaml *item)
{
	struct mount_draft d = { .type = MOUNT_VOLUME };
	struct errmsg ignored = { "" };
	struct strings unknown = { NULL, 0 };

	if (is_final_text(r, item) &&
	    mounts_parse(r->arena, item->text, &d, &unknown, &ignored) == 0) {
		put_default(r, item, "type", mounts_types[d.type], 0);
		put_default(r, item, "source", d.source, 0);
		put_default(r, item, "target", d.target, 0);
		put_default(r, item, "read_only", d.read_only ? "true" : NULL, 1);
		put_default(r, item, "consistency", d.consistency, 0);
		struct yaml *options = ensure_child(r, item, mounts_types[d.type]);

		options->type = YAML_MAP;
		put_default(r, options, "selinux", d.type == MOUNT_BIND ? d.relabel : NULL, 0);
		put_default(r, options, "propagation", d.propagation, 0);
		put_default(r, options, "nocopy", d.no_copy ? "true" : NULL, 1);
		put_default(r, options, "slot", d.of_slot ? "true" : NULL, 1);
	}
	if (yaml_get(item, "type") && slice_is(yaml_get(item, "type")->text, "bind"))
		resolve_node_path(r, yaml_get(item, "source"));
}

static void expand_grant(const struct rewriter *r, struct yaml *item)
{
	if (is_final_text(r, item))
		put_default(r, item, "source", arena_str(r->arena, item->text), 0);
}

static void expand_dependency(const struct rewriter *r, struct yaml *item)
{
	put_default(r, item, "condition", "service_started", 0);
	put_default(r, item, "required", "true", 1);
}

static void expand_hook(const struct rewriter *r, struct yaml *item)
{
	struct yaml *command = yaml_get(item, "command");
	struct errmsg ignored = { "" };
	struct command_words split;

	if (is_final_text(r, command) &&
	    command_words_split(r->arena, command->text, &split, &ignored) == 0)
		expand_words(r, command, &split.words);
	expand_pairs(r, yaml_get(item, "environment"));
	expand_pairs(r, yaml_get(item, "labels"));
	for (struct yaml *m = first_child_of(yaml_get(item, "volumes"), YAML_LIST); m; m = m->next)
		expand_mount(r, m);
	order_children(r, item, "command image user privileged working_dir environment");
}

static void expand_health_check(const struct rewriter *r, struct yaml *check)
{
	struct yaml *test = yaml_get(check, "test");

	if (is_final_text(r, test)) {
		const char *words[] = { "CMD-SHELL", arena_str(r->arena, test->text) };

		expand_words(r, test, &(struct strings){ words, 2 });
	}
	expand_durations(r, check, "timeout interval start_period start_interval");
	order_children(r, check, "test timeout interval retries start_period start_interval");
}

static void expand_policies(const struct rewriter *r, struct yaml *deploy)
{
	for (struct yaml *e = first_child_of(deploy, YAML_MAP); e; e = e->next) {
		if (words_have("update_config rollback_config", e->key)) {
			expand_durations(r, e, "delay monitor");
			order_children(r, e, "parallelism delay failure_action monitor");
		} else if (slice_is(e->key, "restart_policy")) {
			expand_durations(r, e, "delay window");
			order_children(r, e, "condition delay max_attempts window");
		}
	}
}

static void expand_service(const struct rewriter *r, struct yaml *s)
{
	static const struct {
		const char *key;
		enum yaml_type type;
		void (*expand)(const struct rewriter *r, struct yaml *item);
	} forms[] = {
		{ "annotations", YAML_MAP, NULL },
		{ "configs", YAML_LIST, expand_grant },
		{ "depends_on", YAML_MAP, expand_dependency },
		{ "environment", YAML_MAP, NULL },
		{ "labels", YAML_MAP, NULL },
		{ "networks", YAML_MAP, NULL },
		{ "ports", YAML_LIST, expand_port },
		{ "post_start", YAML_LIST, expand_hook },
		{ "pre_start", YAML_LIST, expand_hook },
		{ "pre_stop", YAML_LIST, expand_hook },
		{ "secrets", YAML_LIST, expand_grant },
		{ "sysctls", YAML_MAP, NULL },
		{ "volumes", YAML_LIST, expand_mount },
	};
	const struct declared_service *d = project_find_key(r->project, s->key);

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		struct yaml *node = yaml_get(s, forms[i].key);

		if (forms[i].type == YAML_MAP)
			expand_pairs(r, node);
		for (struct yaml *item = first_child_of(node, forms[i].type);
		     item && forms[i].expand; item = item->next)
			forms[i].expand(r, item);
	}
	if (d) {
		expand_words(r, yaml_get(s, "command"), &d->container->args);
		expand_words(r, yaml_get(s, "entrypoint"), &d->container->command);
	}
	expand_build(r, yaml_get(s, "build"));
	expand_health_check(r, yaml_get(s, "healthcheck"));
	expand_policies(r, yaml_get(s, "deploy"));
	expand_durations(r, s, "stop_grace_period");
	if (!yaml_get(s, "network_mode") && !ensure_child(r, s, "networks")->first)
		ensure_child(r, ensure_child(r, s, "networks"), "default");
	sort_children(s);
	move_to_front(s, "profiles");
}

/* ---- the top level ---- */

static void name_resources(const struct rewriter *r, struct yaml *section)
{
	sort_children(section);
	for (struct yaml *e = first_child_of(section, YAML_MAP); e; e = e->next) {
		const struct yaml *external = yaml_get(e, "external");
		const char *key = arena_str(r->arena, e->key);
		int is_external = 0;

		resolve_node_path(r, yaml_get(e, "file"));
		if (external && yaml_to_bool(external, &is_external) < 0)
			continue;
		put_default(r, e, "name",
			    is_external ? key :
					  arena_printf(r->arena, "%s_%s", r->project->name, key),
			    0);
		move_to_front(e, "name");
	}
}

void canonical_apply(const struct project *p, struct yaml *root)
{
	static const char *const sections[] = { "configs", "secrets", "volumes", "networks" };
	const struct rewriter r = { p, p->cli->options, p->cli->arena };
	struct yaml *services = yaml_get(root, "services");

	sort_children(services);
	for (struct yaml *s = first_child_of(services, YAML_MAP); s; s = s->next) {
		expand_service(&r, s);
		if (yaml_get(yaml_get(s, "networks"), "default"))
			ensure_child(&r, ensure_child(&r, root, "networks"), "default");
	}
	for (size_t i = 0; i < sizeof(sections) / sizeof(*sections); i++) {
		name_resources(&r, yaml_get(root, sections[i]));
		move_to_front(root, sections[i]);
	}
	move_to_front(root, "services");
	move_to_front(root, "name");
	if (r.o->no_interpolate > 0)
		sort_children(root);
}
