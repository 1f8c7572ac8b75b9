/* Implements vanished_variables.h. */
#include "applets/stack/compose/up/vanished_variables.h"
#include <string.h>
#include "applets/lib/cli/swarm_level.h"
#include "codec/yaml.h"

static const struct project_variables *find_recorded_variables(const struct list *all,
							       const char *key)
{
	OBJECTS_EACH(project_variables, v, all)
		if (slice_is(slice_of(v->service), key))
			return v;
	return nullptr;
}

static const char *hash_of_stored(const struct declared_service *d)
{
	return d->stored ? objects_label(&d->stored->spec.labels, PROJECT_HASH_LABEL) : "";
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
	const struct project_variables *own = find_recorded_variables(all, d->details->key);

	if (own && strings_have(&own->set, name))
		return true;
	/* A rollback has brought the value back. */
	if (own && strings_have(&own->lost, name) &&
	    slice_is(slice_of(own->lost_hash), hash_of_stored(d)))
		return true;
	if (own && strings_have(&own->unset, name))
		return false;
	/* The last `up` has recorded nothing. */
	if (!all->count && empties_container_variable(d, name))
		return true;
	/* A service's env_file concerns no other service. */
	if (strchr(name, ' '))
		return false;
	OBJECTS_EACH(project_variables, other, all)
		if (strings_have(&other->set, name))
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
	const struct project_variables *own =
		find_recorded_variables(&r->stored.variables, d->details->key);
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

static struct project_variables describe_variables(const struct release_plan *r,
						   const struct declared_service *d)
{
	const struct project_variables *old =
		find_recorded_variables(&r->stored.variables, d->details->key);
	struct project_variables next = { d->details->key, d->details->set_variables,
					  d->details->unset_variables,
					  .lost = list_vanished(r, d) };

	if (next.lost.count && d->stored &&
	    !slice_is(slice_of(labels_get(&d->spec->labels, PROJECT_HASH_LABEL)),
		      hash_of_stored(d))) {
		next.lost_hash = hash_of_stored(d);
	} else if (!next.lost.count && old) {
		next.lost = old->lost;
		next.lost_hash = old->lost_hash;
	} else { /* no rollback can tell the two versions apart */
		next.lost = (struct strings){};
	}
	return next;
}

/* Returns true if the files or the swarm still have the service. */
static bool is_known_service(const struct project *p, const char *key)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (strcmp(project_key_of(p, s), key) == 0)
			return true;
	return strings_have(&p->stack.inactive, key);
}

void vanished_variables_note(struct up *u)
{
	const struct project *p = &u->project;
	struct release_plan *r = &u->release;
	const struct list *old = &r->stored.variables;
	struct project_variables *all =
		arena_array(p->cli->arena, p->count + old->count + 1, sizeof(*all));
	struct project_record next = r->next;
	uint32_t count = 0;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct project_variables *had = find_recorded_variables(old, d->details->key);

		/* An entry may become empty, but stays: the managers ignore an empty list. */
		if (d->is_chosen &&
		    (had || d->details->set_variables.count || d->details->unset_variables.count))
			all[count++] = describe_variables(r, d);
		else if (!d->is_chosen && had)
			all[count++] = *had;
	}
	OBJECTS_EACH(project_variables, v, old)
		if (v->service && !project_find_key(p, slice_of(v->service)) &&
		    is_known_service(p, v->service))
			all[count++] = *v;
	next.variables = (struct list){ all, count };
	/* Managers of a lower level would drop the list, and each `up` would send it again. */
	if (!model_equal(&project_record_table, &next, &r->next) &&
	    (old->count || swarm_level_read(p->cli) >= PROJECTS_ORIGINS_LEVEL))
		r->next.variables = next.variables;
}
