/* Implements saved_settings.h.
 *
 * Easy to get wrong: `down` and `up` create a secret again with the same value, and a deploy may
 * give a value another name. Neither is a change. */
#include "applets/manager/backups/saved_settings.h"
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/state/database_mount.h"
#include "applets/manager/state/retained_specs.h"
#include "crypt/sha256.h"
#include "applets/lib/model/payload.h"

enum {
	DIGEST_LEN = 12, /* hexadecimal digits */
	SECRETS_MAX = 50, /* per run; all runs of a stack are stored in one object */
	VARIABLES_MAX = 300, /* per run; stored only if they differ from the previous run's */
};

static const char *digest_of_value(struct arena *a, const char *key, struct slice value)
{
	uint8_t hash[SHA256_LEN];
	char text[SHA256_HEX];

	sha256_hmac(slice_of(key), value, hash);
	sha256_hex(hash, text);
	return arena_str(a, (struct slice){ text, DIGEST_LEN });
}

static const char *digest_of_secret(struct arena *a, const struct payload *p, int64_t saved_at)
{
	return digest_of_value(a, arena_printf(a, "%jd", saved_at), slice_of(p->spec.data));
}

/* Returns the name without the project's prefix. project may be NULL. */
static const char *shorten_name(const char *name, const char *project)
{
	const size_t n = slice_of(project).len;

	return n && strncmp(name, project, n) == 0 && name[n] == '_' ? name + n + 1 : name;
}

/* Adds a digest of each of the service's environment variables to `all`, in the format of struct
 * data_origin. */
static void add_variables(struct arena *a, const struct service *s, const char *project,
			  struct labels *all)
{
	const struct strings *variables = &s->spec.task_template.container_spec->env;
	const char *service = shorten_name(s->spec.name, project);

	*all = labels_with(a, all, arena_printf(a, "%s/", service), "known");
	for (uint32_t i = 0; i < variables->count; i++) {
		struct slice value = slice_of(variables->items[i]);
		const struct slice name = slice_cut(&value, '=');
		const char *key = arena_printf(a, "%s/%.*s", service, SLICE_ARGS(name));

		*all = labels_with(a, all, key, digest_of_value(a, key, value));
	}
}

/* Returns name -> id of the services' secrets, except the secrets for a bind's file. */
static struct labels list_used_secrets(struct arena *a, const struct state *state,
				       const struct list *services)
{
	struct labels all = { 0 };

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		const struct container_spec *c = s->spec.task_template.container_spec;

		for (uint32_t n = 0; n < c->secrets.count; n++) {
			const struct payload_reference *r =
				LIST_AT(&c->secrets, struct payload_reference, n);

			if (state_find(state, OBJECT_SECRET, r->id) &&
			    !retained_specs_is_file(state, c, r))
				all = labels_with(a, &all, r->name, r->id);
		}
	}
	return all;
}

/* Returns name -> id of the recorded secrets that still exist. */
static struct labels list_recorded_secrets(struct arena *a, const struct state *state,
					   const struct data_origin *origin)
{
	struct labels all = { 0 };

	for (uint32_t i = 0; i < origin->secrets.count; i++) {
		const char *name = origin->secrets.items[i].key;
		const struct payload *p = state_find_name(state, OBJECT_SECRET, name);

		if (p)
			all = labels_with(a, &all, name, p->meta.id);
	}
	return all;
}

struct data_origin saved_settings_describe(struct arena *a, const struct state *state,
					   const struct list *services, const char *project,
					   int64_t now_ns)
{
	const struct labels used = list_used_secrets(a, state, services);
	struct data_origin origin = { project, .saved_at = now_ns };

	for (uint32_t i = 0; i < used.count && used.count <= SECRETS_MAX; i++) {
		const struct payload *p = state_find(state, OBJECT_SECRET, used.items[i].value);

		origin.secrets = labels_with(a, &origin.secrets, used.items[i].key,
					     digest_of_secret(a, p, now_ns));
	}
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);

		if (origin.variables.count + s->spec.task_template.container_spec->env.count <
		    VARIABLES_MAX)
			add_variables(a, s, project, &origin.variables);
	}
	return origin;
}

struct data_origin saved_settings_of_run(const struct repository *r, const struct offsite_run *run)
{
	struct data_origin origin = { repository_stack(r->name), run->run_at,
				      .secrets = run->secrets };

	for (uint32_t i = 0; i < r->runs.count; i++) {
		const struct offsite_run *earlier = LIST_AT(&r->runs, struct offsite_run, i);

		if (earlier->run_at <= run->run_at && earlier->variables.count)
			origin.variables = earlier->variables;
	}
	return origin;
}

static bool has_same_digests(const struct labels *a, const struct labels *b)
{
	for (uint32_t i = 0; i < a->count; i++) {
		if (!slice_is(slice_of(labels_get(b, a->items[i].key)), a->items[i].value))
			return false;
	}
	return a->count == b->count;
}

void saved_settings_record(struct arena *a, const struct state *state, const struct repository *r,
			   struct offsite_run *run)
{
	const struct list services = coverage_services(a, state, r->name);
	const struct data_origin before = saved_settings_of_run(r, run);
	const struct data_origin now =
		saved_settings_describe(a, state, &services, before.project, run->run_at);

	run->secrets = now.secrets;
	if (state_level(state) >= SEQUENCE_LEVEL &&
	    !has_same_digests(&before.variables, &now.variables))
		run->variables = now.variables;
}

/* ---- comparisons ---- */

static bool is_of_other_project(const struct settings_comparison *x)
{
	return !slice_equal(slice_of(x->project), slice_of(x->origin.project));
}

/* Returns how the secret differs from the origin's, as in "has changed since"; or NULL. */
static const char *describe_change(const struct settings_comparison *x, const struct label *secret)
{
	const struct payload *p = state_find(x->state, OBJECT_SECRET, secret->value);
	const struct labels *known = &x->origin.secrets;
	const char *digest = digest_of_secret(x->arena, p, x->origin.saved_at);
	const char *recorded = labels_get(known, secret->key);

	if (recorded)
		return strcmp(recorded, digest) != 0 ? "has changed since" : nullptr;
	if (!known->count && !is_of_other_project(x))
		return p->meta.created_at > x->origin.saved_at ? "is newer than" : nullptr;
	for (uint32_t i = 0; i < known->count; i++) {
		if (strcmp(known->items[i].value, digest) == 0)
			return nullptr;
	}
	return "was not in use at";
}

static const char *add_name(struct arena *a, const char *names, const char *name)
{
	return arena_printf(a, "%s%s%s", names, *names ? ", " : "", name);
}

/* Returns the names of the service's variables that differ, with commas between them; NULL if the
 * origin has no record of that service. */
static const char *list_changed_variables(const struct settings_comparison *x,
					  const struct service *s)
{
	const char *prefix = arena_printf(x->arena, "%s/", shorten_name(s->spec.name, x->project));
	const struct labels *then = &x->origin.variables;
	struct labels now = {};
	const char *names = "";

	if (!labels_get(then, prefix))
		return nullptr;
	add_variables(x->arena, s, x->project, &now);
	for (uint32_t i = 0; i < now.count; i++) {
		if (!slice_is(slice_of(labels_get(then, now.items[i].key)), now.items[i].value))
			names = add_name(x->arena, names, now.items[i].key + strlen(prefix));
	}
	for (uint32_t i = 0; i < then->count; i++) {
		const char *key = then->items[i].key;

		if (slice_has_prefix(slice_of(key), prefix) && !labels_get(&now, key))
			names = add_name(x->arena, names, key + strlen(prefix));
	}
	return names;
}

/* Returns true if the secret is used by a database that is initialised again to load its dump. Such
 * a database takes its password from the current secret. */
static bool is_of_dumped_database(const struct settings_comparison *x, const char *secret)
{
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&x->requests, struct restore_request, i);

		if (request->part.kind != RESTIC_DUMP || request->is_spare || request->had_data)
			continue;
		const char *database =
			request->part.target ? request->part.target : request->part.name;
		const struct service *s = state_find_name(x->state, OBJECT_SERVICE, database);
		const struct labels used = list_used_secrets(
			x->arena, x->state, &(struct list){ (void *)&s, s != nullptr });

		if (labels_get(&used, secret))
			return true;
	}
	return false;
}

struct strings saved_settings_explain(const struct settings_comparison *x)
{
	struct arena *a = x->arena;
	const struct labels secrets = x->services.count ?
					      list_used_secrets(a, x->state, &x->services) :
					      list_recorded_secrets(a, x->state, &x->origin);
	const char *other =
		is_of_other_project(x) ?
			arena_printf(a, "project %.*s", SLICE_ARGS(slice_of(x->origin.project))) :
			nullptr;
	struct strings lines = {};

	for (uint32_t i = 0; i < secrets.count; i++) {
		const char *change = describe_change(x, &secrets.items[i]);

		if (!change)
			continue;
		const char *line = arena_printf(
			a, "secret %s %s %s, and stays as it is%s", secrets.items[i].key,
			other ? "has a value that is not used in" : change,
			other ? other : "that backup",
			is_of_dumped_database(x, secrets.items[i].key) ?
				"" :
				": if it is a password, set it in the restored data again");

		lines = strings_with(a, &lines, line);
	}
	for (uint32_t i = 0; i < x->services.count; i++) {
		const struct service *s = *LIST_AT(&x->services, const struct service *, i);
		const char *names = list_changed_variables(x, s);

		if (names && *names)
			lines = strings_with(
				a, &lines,
				arena_printf(a,
					     "these variables of %s differ from %s, and stay as "
					     "they are: %s",
					     s->spec.name, other ? other : "that backup", names));
	}
	strings_sort(&lines);
	return lines;
}

static bool has_same_settings(const struct settings_comparison *x, const struct service *s)
{
	const struct labels secrets =
		list_used_secrets(x->arena, x->state, &(struct list){ (void *)&s, 1 });
	const char *variables = list_changed_variables(x, s);

	for (uint32_t i = 0; i < secrets.count; i++) {
		if (describe_change(x, &secrets.items[i]))
			return false;
	}
	return variables && !*variables;
}

/* Returns true if the service is a known database that has its files in one of the volumes. */
static bool gets_database_files(struct arena *a, const struct service *s,
				const struct strings *volumes)
{
	const struct mount *m = database_mount_find(&s->spec);

	if (!m)
		return false;
	const struct labels mounts = data_writers_mounts(a, s, 1);
	const char *volume = labels_get(&mounts, arena_printf(a, "%s:%s", s->spec.name, m->target));

	return volume && strings_have(volumes, volume);
}

struct strings saved_settings_find_risks(const struct settings_comparison *x,
					 const struct strings *volumes)
{
	struct strings risks = {};

	for (uint32_t i = 0; i < x->services.count && is_of_other_project(x); i++) {
		const struct service *s = *LIST_AT(&x->services, const struct service *, i);

		if (!gets_database_files(x->arena, s, volumes) || has_same_settings(x, s))
			continue;
		const char *risk = arena_printf(
			x->arena,
			"database %s would get the users and passwords of project %.*s with its "
			"files, so its own may stop working",
			s->spec.name, SLICE_ARGS(slice_of(x->origin.project)));

		risks = strings_with(x->arena, &risks, risk);
	}
	strings_sort(&risks);
	return risks;
}
