/* Loads the keys of a service that only `compose up` applies: `build` and `pull_policy`. */
#include <string.h>

#include "applets/lib/flags/environment.h"
#include "applets/stack/load/private.h"
#include "base/timefmt.h"

/* Loads pairs as "NAME=value". A name alone gets the caller's value, or is left out. */
static int load_build_pairs(struct loader *l, const struct yaml *value, void *to)
{
	struct map m;
	int err;

	map_init(&m);
	err = value_pairs(l, value, &m);
	for (struct map_entry *e = map_first(&m); e; e = map_next(e)) {
		const char *text = e->value ? e->value : files_variable(l, e->key.data);

		if (text)
			load_string(l, to, environment_join(l->arena, e->key, slice_of(text)));
	}
	map_done(&m);
	return err;
}

/* Loads pairs as "NAME=value". A name alone has the empty value. */
static int load_build_labels(struct loader *l, const struct yaml *value, void *to)
{
	struct map m;

	map_init(&m);
	const int err = value_pairs(l, value, &m);

	for (struct map_entry *e = map_first(&m); e; e = map_next(e))
		load_string(l, to, environment_join(l->arena, e->key, slice_of(e->value)));
	map_done(&m);
	return err;
}

/* Loads pairs as "NAME=value" or "NAME". A relative path as a value begins in the project. */
static int load_build_paths(struct loader *l, const struct yaml *value, void *to)
{
	struct map m;
	int err;

	map_init(&m);
	err = value_pairs(l, value, &m);
	for (struct map_entry *e = map_first(&m); e; e = map_next(e)) {
		const char *path = e->value, *text = arena_str(l->arena, e->key);

		if (path && !*path && slice_is(value->key, "ssh"))
			path = NULL; /* without a path, the build uses the SSH agent's socket */
		if (path && !strchr(path, ':'))
			path = files_path(l, l->source->dir, slice_of(path));
		load_string(l, to,
			    path ? environment_join(l->arena, e->key, slice_of(path)) : text);
	}
	map_done(&m);
	return err;
}

static const struct key build_secret_keys[] = {
	{ "source target", value_node, 0, KEY_LOAD },
	/* Ignored: as in Compose, the Dockerfile's --mount sets these. */
	{ "gid mode uid", NULL, 0, KEY_VOID(CLASS_HARMLESS(NULL)) },
	{ .name = NULL },
};

static int load_build_secret(struct loader *l, const struct yaml *item, struct stack_build *b)
{
	const struct yaml *source = item->type == YAML_MAP ? yaml_get(item, "source") : item;
	const struct yaml *target = yaml_get(item, "target");
	const char *name = source ? arena_str(l->arena, source->text) : "";
	const struct yaml *secret = yaml_get(yaml_get(l->stack->tree, "secrets"), name);
	const struct yaml *file = yaml_get(secret, "file");
	const struct yaml *variable = yaml_get(secret, "environment");
	const char *id = target ? arena_str(l->arena, target->text) : name, *value;

	if (file) {
		load_string(l, &b->secrets,
			    arena_printf(l->arena, "id=%s,src=%s", id,
					 files_path(l, l->source->dir, file->text)));
		return 0;
	}
	if (!variable)
		return load_fail(l, item, "\"%.*s\" is not a secret with a file or a variable",
				 SLICE_SHOWN(slice_of(name)));
	/* Do not record this variable as used by the service, since only its build reads it. */
	const struct variable_use **uses = l->uses;

	l->uses = NULL;
	value = payloads_variable(l, variable);
	l->uses = uses;
	if (!value) {
		b->refusal =
			arena_printf(l->arena, "the secret %.*s needs the variable %.*s: set it",
				     SLICE_SHOWN(slice_of(name)), SLICE_SHOWN(variable->text));
		return 0;
	}
	name = arena_printf(l->arena, "SWARMBOX_BUILD_SECRET_%u", (unsigned)b->secrets.count);
	load_string(l, &b->secrets, arena_printf(l->arena, "id=%s,env=%s", id, name));
	load_string(l, &b->variables, environment_join(l->arena, slice_of(name), slice_of(value)));
	return load_spend(l, item, strlen(value));
}

static int load_build_secrets(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_check_list(l, value);

	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		const struct yaml *unused = NULL;

		if (item->type == YAML_MAP)
			err = load_map(l, item, build_secret_keys, (void *)&unused);
		if (err == 0)
			err = load_build_secret(l, item, to);
	}
	return err;
}

static int load_build_privilege(struct loader *l, const struct yaml *value, void *to)
{
	int is_privileged = 0;
	const int err = value_bool(l, value, &is_privileged);

	if (is_privileged)
		load_string(l, to, "security.insecure");
	return err;
}

static int load_build_words(struct loader *l, const struct yaml *value, void *to)
{
	struct strings words = { 0 };
	const int err = value_string_or_list(l, value, &words);

	for (uint32_t i = 0; i < words.count && err == 0; i++)
		if (*words.items[i] && !strings_have(to, words.items[i]))
			load_string(l, to, words.items[i]);
	return err;
}

#define BUILD(name_, load_, member) { name_, load_, offsetof(struct stack_build, member), KEY_LOAD }

static const struct key build_keys[] = {
	BUILD("context", value_text, context),
	BUILD("dockerfile", value_text, dockerfile),
	BUILD("dockerfile_inline", value_text, dockerfile_text),
	BUILD("args", load_build_pairs, args),
	BUILD("labels", load_build_labels, labels),
	BUILD("target", value_text, target),
	BUILD("network", value_text, network),
	BUILD("no_cache", value_bool, no_cache),
	BUILD("pull", value_bool, pulls),
	BUILD("shm_size", value_size, shm_bytes),
	BUILD("cache_from", value_strings, cache_from),
	BUILD("cache_to", value_strings, cache_to),
	BUILD("tags", value_strings, tags),
	BUILD("extra_hosts", services_load_hosts, hosts),
	BUILD("additional_contexts", load_build_paths, contexts),
	BUILD("ssh", load_build_paths, ssh),
	{ "secrets", load_build_secrets, 0, KEY_LOAD },
	BUILD("entitlements", load_build_words, entitlements),
	BUILD("privileged", load_build_privilege, entitlements),
	{ "isolation", NULL, 0, KEY_VOID(CLASS_OF_ISOLATION) },
	BUILD("no_cache_filter", load_build_words, uncached_stages),
	BUILD("platforms", load_build_words, platforms),
	BUILD("provenance", value_text, provenance),
	BUILD("sbom", value_text, sbom),
	BUILD("ulimits", services_load_ulimits, ulimits),
	{ .name = NULL },
};

int build_keys_load(struct loader *l, const struct yaml *value, void *to)
{
	struct stack_build *b = arena_new(l->arena, sizeof(*b));
	int err = value->type == YAML_MAP ? load_map(l, value, build_keys, b) :
					    value_text(l, value, (void *)&b->context);

	*(struct stack_build **)to = b;
	if (err < 0)
		return err;
	if (b->dockerfile && b->dockerfile_text)
		return load_fail(l, value, "has both \"dockerfile\" and \"dockerfile_inline\"");
	b->is_remote = files_is_remote(slice_of(b->context));
	if (!b->is_remote)
		b->context = files_path(l, l->source->dir, slice_of(b->context));
	return 0;
}

struct stack_build *build_find_next(struct stack_build *b, enum build_state state)
{
	for (uint32_t i = 0, depth = 0; i < b->bases.count;) {
		struct stack_build *base = *LIST_AT(&b->bases, struct stack_build *, i++);

		if (base->state >= state)
			continue;
		/* deeper than a file has services, so this is a cycle */
		if (++depth > YAML_NODES_MAX)
			return NULL;
		b = base;
		i = 0;
	}
	return b;
}

struct linker {
	struct map builds; /* a service's key -> struct stack_build */
	struct list services; /* const struct yaml *: of these builds, in the order of discovery */
};

static void add_linked_build(struct loader *l, struct linker *k, const struct yaml *service,
			     struct stack_build *b)
{
	b->image = services_built_image(l, service);
	map_set(&k->builds, service->key, b);
	*(const struct yaml **)load_item(l, &k->services, sizeof(void *)) = service;
}

/* Replaces each "service:NAME" by that service's image. Loads the build of an inactive service. */
static int link_build_contexts(struct loader *l, struct linker *k, const struct yaml *service)
{
	const struct yaml *at = yaml_get(yaml_get(service, "build"), "additional_contexts");
	struct stack_build *b = map_get(&k->builds, service->key);

	b->place = load_place(l, service);
	for (uint32_t i = 0; i < b->contexts.count; i++) {
		struct slice key = slice_of(b->contexts.items[i]), name = slice_cut(&key, '=');

		if (!slice_is(slice_cut(&key, ':'), "service"))
			continue;
		const struct yaml *other = map_get(&l->service_nodes, key);
		const struct yaml *platform = yaml_get(other, "platform");
		struct stack_build *base = map_get(&k->builds, key);

		if (!other)
			return load_fail_no_service(l, at, key);
		if (!yaml_get(other, "build"))
			return load_fail(
				l, at, "service %.*s has no \"build\": write docker-image://IMAGE",
				SLICE_SHOWN(key));
		if (!base) {
			l->path[l->depth - 1] = key;
			if (build_keys_load(l, yaml_get(other, "build"), (void *)&base) < 0)
				return ERR_INVALID;
			l->path[l->depth - 1] = service->key;
			base->platform =
				platform ? arena_str(l->arena, platform->text) : b->platform;
			add_linked_build(l, k, other, base);
		}
		*(struct stack_build **)load_item(l, &b->bases, sizeof(void *)) = base;
		b->contexts.items[i] = arena_printf(l->arena, "%.*s=docker-image://%s",
						    SLICE_ARGS(name), base->image);
		if (load_spend(l, at, strlen(base->image)) < 0)
			return ERR_LIMIT;
	}
	return 0;
}

static int check_build_circles(struct loader *l, struct stack_build *b)
{
	while (b->state < BUILD_CHECKED) {
		struct stack_build *next = build_find_next(b, BUILD_CHECKED);

		if (!next)
			return errmsg_set(l->msg, ERR_INVALID,
					  "%s: the services in additional_contexts depend on each "
					  "other in a cycle",
					  b->place);
		next->state = BUILD_CHECKED;
	}
	return 0;
}

int build_keys_link(struct loader *l)
{
	const struct stack_service *all = l->stack->details.items;
	struct linker k = { .services.count = 0 };
	int err = 0;

	map_init(&k.builds);
	for (uint32_t i = 0; i < l->stack->details.count; i++)
		if (all[i].build)
			add_linked_build(l, &k, map_get(&l->service_nodes, slice_of(all[i].key)),
					 all[i].build);
	for (uint32_t i = 0; i < k.services.count && err == 0; i++) {
		const struct yaml *service = *LIST_AT(&k.services, const struct yaml *, i);

		load_enter(l, service->key);
		err = link_build_contexts(l, &k, service);
		load_leave(l);
	}
	for (struct map_entry *e = map_first(&k.builds); e && err == 0; e = map_next(e))
		err = check_build_circles(l, e->value);
	map_done(&k.builds);
	return err;
}

/* Parses numbers with the units w, d, h, m and s, as in "1w12h". 0 or ERR_INVALID. */
static int parse_pull_period(const char *text, int64_t *ns)
{
	static const char units[] = "wdhms";
	static const uint64_t seconds[] = { 604800, 86400, 3600, 60, 1 };
	uint64_t sum_s = 0;

	do {
		const struct slice digits = { text, strspn(text, "0123456789") };
		const char *unit = text[digits.len] ? strchr(units, text[digits.len]) : NULL;
		uint64_t count;

		if (!unit || slice_to_u64(digits, INT32_MAX, &count) < 0)
			return ERR_INVALID;
		sum_s += count * seconds[unit - units];
		if (sum_s > INT32_MAX)
			return ERR_INVALID;
		text += digits.len + 1;
	} while (*text);
	*ns = (int64_t)sum_s * SECOND_NS;
	return 0;
}

/* Returns the period of a pull_policy, or NULL. */
static const char *find_pull_period(struct loader *l, struct slice policy)
{
	if (slice_is(policy, "daily"))
		return "1d";
	if (slice_is(policy, "weekly"))
		return "1w";
	if (!slice_has_prefix(policy, "every_"))
		return NULL;
	return arena_str(l->arena, slice_after(policy, "every_"));
}

int build_keys_load_pull_policy(struct loader *l, const struct yaml *value, void *to)
{
	/* In the order of enum stack_pull. Compose treats a bare "refresh" as "missing". The last
	 * two are listed only for the error message. */
	static const char *const names[] = {
		"missing", "always", "never",  "build", "if_not_present",
		"refresh", "daily",  "weekly", NULL,
	};
	const char *period = find_pull_period(l, value->text);
	struct stack_service *s = to;

	s->pull = PULL_ALWAYS;
	if (period && parse_pull_period(period, &s->pull_period_ns) < 0)
		return load_fail(l, value, "\"%.64s\" is not a period such as 12h or 1w3d", period);
	if (period)
		return 0;
	const int err = value_choice(l, value, names, &s->pull);

	if (s->pull > PULL_BUILD)
		s->pull = PULL_MISSING;
	return err;
}
