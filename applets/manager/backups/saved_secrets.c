/* Implements saved_secrets.h.
 *
 * Easy to get wrong: `down` and `up` create a secret again with the same value, and a deploy may
 * give a value another name. Neither is a change. */
#include "applets/manager/backups/saved_secrets.h"
#include <string.h>
#include "applets/manager/state/retained_specs.h"
#include "crypt/sha256.h"
#include "applets/lib/model/payload.h"

enum {
	DIGEST_LEN = 12, /* hexadecimal digits */
	RECORDED_MAX = 50, /* of one run; all runs of a stack lie in one object */
};

static const char *digest_of_secret(struct arena *a, const struct payload *p, int64_t run_at)
{
	uint8_t hash[SHA256_LEN];
	char text[SHA256_HEX];

	sha256_hmac(slice_of(arena_printf(a, "%jd", run_at)), slice_of(p->spec.data), hash);
	sha256_hex(hash, text);
	return arena_str(a, (struct slice){ text, DIGEST_LEN });
}

/* Returns name -> id of the services' secrets, without those that carry a bind's file. */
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

/* Returns the same for the recorded secrets that still exist. */
static struct labels list_recorded_secrets(struct arena *a, const struct state *state,
					   const struct offsite_run *run)
{
	struct labels all = { 0 };

	for (uint32_t i = 0; i < run->secrets.count; i++) {
		const char *name = run->secrets.items[i].key;
		const struct payload *p = state_find_name(state, OBJECT_SECRET, name);

		if (p)
			all = labels_with(a, &all, name, p->meta.id);
	}
	return all;
}

struct labels saved_secrets_record(struct arena *a, const struct state *state,
				   const struct list *services, int64_t run_at)
{
	const struct labels used = list_used_secrets(a, state, services);
	struct labels digests = { 0 };

	if (used.count > RECORDED_MAX)
		return digests;
	for (uint32_t i = 0; i < used.count; i++) {
		const struct payload *p = state_find(state, OBJECT_SECRET, used.items[i].value);

		digests =
			labels_with(a, &digests, used.items[i].key, digest_of_secret(a, p, run_at));
	}
	return digests;
}

/* Returns how the secret differs from the run's, as in "has changed since"; or NULL. */
static const char *describe_change(struct arena *a, const struct offsite_run *run, const char *name,
				   const struct payload *p)
{
	const char *digest = digest_of_secret(a, p, run->run_at);
	const char *recorded = labels_get(&run->secrets, name);

	if (recorded)
		return strcmp(recorded, digest) != 0 ? "has changed since" : NULL;
	if (!run->secrets.count)
		return p->meta.created_at > run->run_at ? "is newer than" : NULL;
	for (uint32_t i = 0; i < run->secrets.count; i++) {
		if (strcmp(run->secrets.items[i].value, digest) == 0)
			return NULL;
	}
	return "was not in use at";
}

struct strings saved_secrets_explain(struct arena *a, const struct state *state,
				     const struct list *services, const struct offsite_run *run)
{
	const struct labels all = services->count ? list_used_secrets(a, state, services) :
						    list_recorded_secrets(a, state, run);
	struct strings lines = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = all.items[i].key;
		const char *change = describe_change(
			a, run, name, state_find(state, OBJECT_SECRET, all.items[i].value));

		if (!change)
			continue;
		const char *line =
			arena_printf(a,
				     "secret %s %s that backup, and stays as it is: if "
				     "it is a password, set it in the restored data again",
				     name, change);

		lines = strings_with(a, &lines, line);
	}
	return lines;
}
