/* Implements load.h: makes one tree of all files, and loads its sections. */
#include <string.h>
#include "applets/stack/load/empty_values.h"
#include "applets/stack/load/job_keys.h"
#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/private.h"
#include "base/id.h"

static int load_section(struct loader *l, const struct yaml *node, const char *name,
			int (*load)(struct loader *l, const struct yaml *node))
{
	int err;

	if (!node)
		return 0;
	load_enter(l, slice_of(name));
	err = load(l, node);
	load_leave(l);
	return err;
}

/* Adds the service's profiles to a set. service may be NULL. */
static void add_profiles(struct loader *l, const struct yaml *service, struct map *set)
{
	const struct yaml *profiles = yaml_get(service, "profiles");

	for (const struct yaml *p = profiles ? profiles->first : NULL; p; p = p->next)
		map_set(set, p->text, l);
}

/* Returns 1 if one of the service's profiles is active, or if it has no profile. */
static int has_profile(const struct map *active, const struct yaml *service)
{
	const struct yaml *profiles = yaml_get(service, "profiles");

	if (!profiles || !profiles->first || map_get(active, SLICE("*")))
		return 1;
	for (const struct yaml *p = profiles->first; p; p = p->next)
		if (map_get(active, p->text))
			return 1;
	return 0;
}

/* A stack has no command that could run a job without a schedule. */
static bool is_of_use(struct loader *l, const struct yaml *service)
{
	if (load_is_compose(l) || !job_tree_is_manual(service))
		return true;
	load_warn(l, service, "the job %.*s is ignored, because it has no schedule: only "
		  "'swarmbox compose run' runs such a job", SLICE_SHOWN(service->key));
	return false;
}

/* Removes the services whose profiles are not active. */
static void drop_profiles(struct loader *l, struct yaml *services)
{
	struct yaml **link = services ? &services->first : NULL;
	struct slice rest = slice_of(files_variable(l, "COMPOSE_PROFILES"));
	struct map active, all;

	map_init(&active);
	map_init(&all);
	if (!rest.len)		/* so `profiles: ["", full]` means "on by default" */
		map_set(&active, SLICE(""), l);
	while (rest.len)
		map_set(&active, slice_trim(slice_cut(&rest, ',')), l);
	for (uint32_t i = 0; i < l->source->named.count; i++)
		add_profiles(l, yaml_get(services, l->source->named.items[i]), &active);
	while (link && *link) {
		add_profiles(l, *link, &all);
		map_set(&l->service_nodes, (*link)->key, *link);
		if (has_profile(&active, *link) && is_of_use(l, *link)) {
			link = &(*link)->next;
		} else {
			load_string(l, &l->stack->inactive, arena_str(l->arena, (*link)->key));
			mounts_note_inactive(l, *link);
			*link = (*link)->next;
			services->count--;
		}
	}
	for (struct map_entry *e = map_first(&all); e; e = map_next(e))
		load_string(l, &l->stack->profiles, arena_str(l->arena, e->key));
	map_done(&active);
	map_done(&all);
}

static int load_top(struct loader *l, const struct yaml *root)
{
	struct top top = { .version_at = NULL };
	int err = load_map(l, root, top_keys, &top);
	/* `down` needs no service. But an empty file may be a truncated one. */
	int needs_services = !l->source->skip_services || !root->first;

	if (err == 0 && needs_services && yaml_is_null(top.services))
		err = load_fail(l, root, "there are no services");
	if (err == 0)
		err = load_section(l, top.networks, "networks", networks_load);
	if (err == 0)
		err = load_section(l, top.volumes, "volumes", volumes_load);
	if (err < 0 || l->source->skip_services)
		return err;
	err = load_section(l, top.secrets, "secrets", secrets_load);
	if (err == 0)
		err = load_section(l, top.configs, "configs", configs_load);
	if (err == 0)
		err = load_section(l, top.services, "services", services_load);
	payloads_finish(l);
	return err == 0 ? networks_finish(l) : err;
}

int stack_check_name(const char *name, struct errmsg *msg)
{
	if (name_is_valid(slice_of(name)))
		return 0;
	return errmsg_set(msg, ERR_INVALID, "invalid stack name \"%.*s\": letters and digits, with "
		"- and _ between them, at most %d", SLICE_SHOWN(slice_of(name)), NAME_MAX_LEN);
}

/* Unlike in a file, a variable that has no value anywhere unsets nothing. */
static void merge_typed_options(struct loader *l, struct yaml *root, struct yaml *typed)
{
	const char *key = l->source->named.items[0];
	struct yaml *section = yaml_get(typed, "services");
	struct yaml *env = yaml_get(yaml_get(section, key), "environment");

	if (section && yaml_get(yaml_get(root, "jobs"), key))
		section->key = SLICE("jobs");
	else if (!yaml_get(yaml_get(root, "services"), key))
		return;
	for (const struct yaml *e = env ? env->first : NULL; e; e = e->next)
		if (slice_find(e->text, '=') == e->text.len && !files_variable(l, e->text.data))
			merge_remove(env, e);
	merge_files(l, root, typed);
}

/* Merges a document into *root, which is NULL before the first one. */
static int add_document(struct loader *l, struct yaml **root, struct yaml *document)
{
	/* A later file also changes what a service has inherited. */
	int err = *root ? extend_services(l, *root) : 0;

	/* Compose completes each file before it merges the next, and a stack all files together. */
	if (err == 0 && load_is_compose(l))
		err = extend_files(l, &document);
	if (err == 0 && *root)
		merge_files(l, *root, document);
	else if (err == 0)
		*root = document;
	return err;
}

/* Each document counts as a file of its own. */
static int add_documents(struct loader *l, const struct stack_source *source, struct yaml **root)
{
	struct yaml *rest = NULL;
	int err = load_file(l, source, &rest);

	while (err == 0 && rest)
		err = add_document(l, root, yaml_take_document(&rest));
	return err;
}

/* Makes one tree of all files. */
static int read_all_files(struct loader *l, struct yaml **root)
{
	const struct stack_source *source = l->source;
	struct yaml *later;
	int err = 0;

	for (uint32_t i = 0; i < source->env_files.count && err == 0; i++)
		err = files_add_pairs(l, NULL, source->env_files.items[i], &l->variables);
	for (const struct stack_source *s = source; s && err == 0; s = s->over)
		err = add_documents(l, s, root);
	if (err == 0 && source->typed.len) {
		err = yaml_parse(l->arena, LOAD_TYPED, source->typed, &later, l->msg);
		if (err == 0)
			merge_typed_options(l, *root, later);
	}
	l->file = source->file;
	if (err == 0 && load_is_compose(l)) {
		merge_remove_tags(*root);
		empty_values_remove(l, *root);
		merge_finish(*root);
	} else if (err == 0) {
		err = extend_files(l, root);
	}
	if (err == 0)
		err = job_keys_check(l, *root);
	if (err < 0)
		return err;
	job_tree_join(l->arena, *root);
	drop_profiles(l, yaml_get(*root, "services"));
	return 0;
}

int stack_load(struct arena *a, const char *name, const struct stack_source *source,
	       struct stack *out, struct errmsg *msg)
{
	struct loader l = {
		.arena = a, .source = source, .file = source->file, .msg = msg, .stack = out,
		.text_left = STACK_TEXT_MAX,
	};
	struct map *const maps[] = {
		&l.variables, &l.included_variables, &l.network_specs, &l.volume_specs,
		&l.published, &l.payload_specs[PAYLOAD_SECRET], &l.payload_specs[PAYLOAD_CONFIG],
		&l.names, &l.service_nodes,
	};
	struct yaml *root = NULL;
	int err;

	*out = (struct stack){ .name = name };
	for (size_t i = 0; i < sizeof(maps) / sizeof(*maps); i++)
		map_init(maps[i]);
	err = read_all_files(&l, &root);
	out->tree = root;
	if (err == 0 && !source->skip_interpolation)
		err = load_top(&l, root);
	for (size_t i = 0; i < sizeof(maps) / sizeof(*maps); i++)
		map_done(maps[i]);
	return err;
}
