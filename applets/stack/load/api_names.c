/* Derives the swarm's names for a Compose project's objects, and the aliases of its services. */
#include <string.h>

#include "applets/stack/load/private.h"
#include "base/ascii.h"
#include "base/id.h"
#include "crypt/sha256.h"

enum { HASH_DIGITS = 8 };

const char *stack_fit_name(struct arena *a, const char *text)
{
	char *name = arena_str(a, slice_of(text)), hex[SHA256_HEX];
	uint8_t hash[SHA256_LEN];

	for (char *c = name; *c; c++)
		if (!ascii_is_alnum(*c) && *c != '_')
			*c = '-';
	if (name_is_valid(slice_of(name)))
		return name;
	name += strspn(name, "-_");
	sha256(slice_of(text), hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "%.*s%s%.*s", NAME_MAX_LEN - HASH_DIGITS - 1, name, *name ? "-" : "",
			    HASH_DIGITS, hex);
}

const char *api_names_service(struct loader *l, struct slice key)
{
	const char *scoped = load_scoped(l, key);

	return load_is_compose(l) ? stack_fit_name(l->arena, scoped) : scoped;
}

int api_names_claim(struct loader *l, const struct yaml *at, const char *kind, const char *name)
{
	const char *key = arena_printf(l->arena, "%s %s", kind, name);
	const char *other = map_set(&l->names, slice_of(key), arena_str(l->arena, at->key));

	if (!other)
		return 0;
	if (strcmp(kind, "container_name") != 0)
		return load_fail(l, at, "its %s is also that of \"%s\": rename either", key, other);
	load_fail(l, at, "container name \"%s\" is already in use by \"%s\": rename either", name,
		  other);
	return load_defer(l, ERR_INVALID, key, other);
}

void api_names_add_alias(struct loader *l, struct list *targets, const char *alias)
{
	for (uint32_t i = 0; alias && *alias && i < targets->count; i++) {
		struct network_target *t = LIST_AT(targets, struct network_target, i);

		if (!network_is_engines(t->target) && !strings_have(&t->aliases, alias) &&
		    load_spend(l, NULL, (t->aliases.count + 1) * sizeof(char *)) == 0)
			t->aliases = strings_with(l->arena, &t->aliases, alias);
	}
}

void api_names_link(struct loader *l, const struct service_spec *from, struct service_spec *to,
		    const char *alias)
{
	const struct list *own = &from->task_template.networks;
	struct list *theirs = &to->task_template.networks;
	struct map shared;

	map_init(&shared);
	for (uint32_t i = 0; i < own->count; i++)
		map_set(&shared, slice_of(LIST_AT(own, struct network_target, i)->target), l);
	for (uint32_t i = 0; i < theirs->count; i++) {
		struct network_target *t = LIST_AT(theirs, struct network_target, i);

		if (map_get(&shared, slice_of(t->target)))
			api_names_add_alias(l, &(struct list){ t, 1 }, alias);
	}
	map_done(&shared);
}
