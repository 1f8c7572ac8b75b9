/* Implements vanished_variables.h. */
#include "applets/stack/compose/up/vanished_variables.h"
#include <string.h>
#include "applets/lib/cli/swarm_level.h"
#include "codec/yaml.h"

/* Limits of the project's record: distinct lists of variables per service, config hashes per list,
 * and digits per hash. */
enum { ENTRIES_MAX = 4, HASHES_MAX = 8, HASH_DIGITS = 12 };

/* Returns the start of the configuration hash, or "". */
static const char *shorten_config_hash(const struct project *p, const struct service_spec *spec)
{
	return arena_printf(p->cli->arena, "%.*s", HASH_DIGITS,
			    objects_label(&spec->labels, PROJECT_HASH_LABEL));
}

static const struct service *find_running_service(const struct project *p, const char *key)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (strcmp(project_key_of(p, s), key) == 0)
			return s;
	return nullptr;
}

static const char *find_running_hash(const struct project *p, const char *key)
{
	const struct service *s = find_running_service(p, key);

	return s ? shorten_config_hash(p, &s->spec) : "";
}

/* Returns the recorded variables of the service's release that runs now, or else those of the last
 * `up`, or NULL. */
static const struct project_variables *find_running_variables(const struct release_plan *r,
							      const char *key)
{
	const char *hash = find_running_hash(r->project, key);
	const struct project_variables *last = nullptr;

	OBJECTS_EACH(project_variables, v, &r->stored.variables) {
		if (!slice_is(slice_of(v->service), key))
			continue;
		if (strings_have(&v->hashes, hash))
			return v;
		if (!last)
			last = v;
	}
	return last;
}

static bool gives_value(const struct strings *env, struct slice name)
{
	for (uint32_t i = 0; i < env->count; i++) {
		struct slice value = slice_of(env->items[i]);

		if (slice_equal(slice_cut(&value, '='), name))
			return value.len > 0;
	}
	return false;
}

/* Returns true if the container had a value under that name, and the new one would have none. */
static bool empties_container_variable(const struct declared_service *d, const char *name)
{
	struct slice rest = slice_of(name);
	const struct slice variable = slice_cut(&rest, ' ');

	return d->stored && !gives_value(&d->container->env, variable) &&
	       gives_value(&d->stored->spec.task_template.container_spec->env, variable);
}

static bool had_value(const struct release_plan *r, const struct declared_service *d,
		      const char *name)
{
	const struct list *all = &r->stored.variables;
	const struct project_variables *own = find_running_variables(r, d->details->key);

	if (own && strings_have(&own->set, name))
		return true;
	if (own && strings_have(&own->unset, name))
		return false;
	/* If no `up` has recorded variables yet, compare with the deployed container's environment
	 * instead. */
	if (!all->count && empties_container_variable(d, name))
		return true;
	/* A name with a space stands for a line of this service's env_file, so other services say
	 * nothing about it. */
	if (strchr(name, ' '))
		return false;
	OBJECTS_EACH(project_variables, other, all)
		if (other->service && strings_have(&other->set, name) &&
		    other == find_running_variables(r, other->service))
			return true;
	return strings_have(&r->env_file_names, name);
}

/* Returns true for a recorded entry of an env_file whose line is missing now, as in an outdated
 * copy of that file. */
static bool is_missing_entry(const struct declared_service *d, const char *name)
{
	return d->details->has_env_file && strstr(name, STACK_ENV_FILE_ENTRY) &&
	       !strings_have(&d->details->unset_variables, name) &&
	       empties_container_variable(d, name);
}

static struct strings list_vanished(const struct release_plan *r, const struct declared_service *d)
{
	const struct project_variables *own = find_running_variables(r, d->details->key);
	const struct strings *unset = &d->details->unset_variables;
	struct arena *a = r->project->cli->arena;
	struct strings names = {};

	for (uint32_t i = 0; i < unset->count; i++)
		if (had_value(r, d, unset->items[i]))
			names = strings_with(a, &names, unset->items[i]);
	for (uint32_t i = 0; own && i < own->set.count; i++)
		if (is_missing_entry(d, own->set.items[i]))
			names = strings_with(a, &names, own->set.items[i]);
	return names;
}

int vanished_variables_confirm(struct up *u)
{
	const struct project *p = &u->project;
	struct arena *a = p->cli->arena;
	struct labels users = {}; /* variable -> the services' keys */

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen)
			continue;
		const struct strings names = list_vanished(&u->release, d);

		for (uint32_t i = 0; i < names.count; i++) {
			const char *others = labels_get(&users, names.items[i]);

			users = labels_with(
				a, &users, names.items[i],
				others ? arena_printf(a, "%s, %s", others, d->details->key) :
					 d->details->key);
		}
	}
	if (!users.count)
		return 0;
	cli_printf(p->cli, CLI_ERR,
		   "warning: these variables had a value at the last 'up' of %s, and are unset or "
		   "empty now. Check your .env file and your environment:\n",
		   p->name);
	for (uint32_t i = 0; i < users.count; i++)
		cli_printf(p->cli, CLI_ERR, "  %s, used by %s\n", users.items[i].key,
			   users.items[i].value);
	if (p->is_dry)
		return 0;
	return cli_require_consent(p->cli,
				   u->one_off ? "a command without these variables" :
						"a release without these variables",
				   u->o.agrees > 0, &u->msg);
}

/* The lists of variables that one service's recent releases have used, for the project's next
 * record. */
struct entries {
	struct arena *arena;
	struct project_variables *items;
	uint32_t count;
};

static bool has_same_names(const struct strings *a, const struct strings *b)
{
	for (uint32_t i = 0; i < a->count; i++)
		if (!strings_have(b, a->items[i]))
			return false;
	return a->count == b->count;
}

static bool has_noted_hash(const struct entries *all, const char *hash)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (strings_have(&all->items[i].hashes, hash))
			return true;
	return false;
}

/* Notes that the release with this hash has used these variables. Call it for the newest release
 * first, because the first note for a hash wins, and later notes are dropped if there is no
 * room. */
static void note_release(struct entries *all, const struct project_variables *used,
			 const char *hash)
{
	struct project_variables *v = all->items, *end = all->items + all->count;

	if (all->count && (!*hash || has_noted_hash(all, hash)))
		return;
	while (v < end &&
	       !(has_same_names(&v->set, &used->set) && has_same_names(&v->unset, &used->unset)))
		v++;
	if (v == all->items + ENTRIES_MAX)
		return;
	if (v == end)
		all->items[all->count++] = (struct project_variables){ used->service, used->set,
								       .unset = used->unset };
	if (*hash && v->hashes.count < HASHES_MAX)
		v->hashes = strings_with(all->arena, &v->hashes, hash);
}

/* Returns the variables of the service's running release. If the project's record lacks them, it is
 * safe to assume that this release had values for all variables that the next release has. */
static struct project_variables describe_running(const struct release_plan *r,
						 const struct declared_service *d)
{
	const struct project_variables *own = find_running_variables(r, d->details->key);
	const struct strings vanished = list_vanished(r, d);
	struct project_variables running = { d->details->key, .set = d->details->set_variables };

	if (own)
		running = *own;
	for (uint32_t i = 0; i < vanished.count; i++)
		if (!strings_have(&running.set, vanished.items[i]))
			running.set = strings_with(r->project->cli->arena, &running.set,
						   vanished.items[i]);
	return running;
}

/* Writes the lists of variables of the service's recent releases to `out`, at most ENTRIES_MAX, and
 * returns their number. */
static uint32_t describe_variables(const struct release_plan *r, const struct declared_service *d,
				   struct project_variables *out)
{
	const struct project *p = r->project;
	const char *key = d->details->key;
	const struct project_variables next = { key, d->details->set_variables,
						.unset = d->details->unset_variables };
	const struct project_variables running = describe_running(r, d);
	struct entries all = { p->cli->arena, .items = out };

	/* Record nothing only if the service has never used a variable. Otherwise store an item
	 * without variables, because the managers ignore an empty list of items. */
	if (!next.set.count && !next.unset.count && !find_running_variables(r, key))
		return 0;
	note_release(&all, &next, shorten_config_hash(p, d->spec));
	note_release(&all, &running, find_running_hash(p, key));
	OBJECTS_EACH(project_variables, v, &r->stored.variables)
		for (uint32_t i = 0; i < v->hashes.count; i++)
			if (slice_is(slice_of(v->service), key))
				note_release(&all, v, v->hashes.items[i]);
	return all.count;
}

/* Returns true if the files or the swarm still have the service. */
static bool is_known_service(const struct project *p, const char *key)
{
	return find_running_service(p, key) || strings_have(&p->stack.inactive, key);
}

void vanished_variables_note(struct up *u)
{
	const struct project *p = &u->project;
	struct release_plan *r = &u->release;
	const struct list *old = &r->stored.variables;
	struct project_variables *all =
		arena_array(p->cli->arena, (p->count * ENTRIES_MAX) + old->count + 1, sizeof(*all));
	struct project_record next = r->next;
	uint32_t count = 0;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen)
			count += describe_variables(r, d, all + count);
		OBJECTS_EACH(project_variables, v, old)
			if (!d->is_chosen && slice_is(slice_of(v->service), d->details->key))
				all[count++] = *v;
	}
	OBJECTS_EACH(project_variables, v, old)
		if (v->service && !project_find_key(p, slice_of(v->service)) &&
		    is_known_service(p, v->service))
			all[count++] = *v;
	next.variables = (struct list){ all, count };
	/* Send the list only if the managers can store it. Those of a lower level would drop it,
	 * and each `up` would send it again. */
	if (!model_equal(&project_record_table, &next, &r->next) &&
	    (old->count || swarm_level_read(p->cli) >= PROJECTS_ORIGINS_LEVEL))
		r->next.variables = next.variables;
}
