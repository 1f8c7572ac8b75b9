/* Implements labels.h. */
#include "applets/lib/routes/traefik/labels.h"
#include "applets/lib/routes/traefik/acme.h"
#include <stdlib.h>
#include "applets/lib/routes/labelled.h"
#include "base/ascii.h"
#include "http/parse.h"

#define ROOT "traefik."

static bool has_key_prefix(const char *key, const char *prefix)
{
	for (; *prefix; key++, prefix++)
		if (ascii_lower(*key) != ascii_lower(*prefix))
			return false;
	return true;
}

/* Returns a character's sort order, ignoring case. The dot sorts first, so that the labels of one
 * name stay together. */
static int rank_key_char(char c)
{
	return c == '.' ? 1 : c ? (uint8_t)ascii_lower(c) + 1 : 0;
}

static int compare_traefik_labels(const void *a, const void *b)
{
	const struct label *x = a, *y = b;
	size_t i = 0;

	while (x->key[i] && rank_key_char(x->key[i]) == rank_key_char(y->key[i]))
		i++;
	if (x->key[i] || y->key[i])
		return rank_key_char(x->key[i]) - rank_key_char(y->key[i]);
	return strcmp(x->value, y->value);
}

void traefik_labels_sort(struct labels *labels)
{
	if (labels->count)
		qsort(labels->items, labels->count, sizeof(*labels->items), compare_traefik_labels);
}

struct labels traefik_labels_of(struct arena *a, const struct service_spec *spec)
{
	struct label *items = NULL;
	uint32_t count = 0, kept = 0;

	for (uint32_t i = 0; service_labels_at(spec, i); i++) {
		const struct label *l = service_labels_at(spec, i);

		if (!has_key_prefix(l->key, ROOT))
			continue;
		items = arena_grow(a, items, count, sizeof(*items));
		items[count++] = (struct label){ l->key + strlen(ROOT), l->value ? l->value : "" };
	}
	traefik_labels_sort(&(struct labels){ items, count });
	for (uint32_t i = 0; i < count; i++)
		if (!kept || compare_traefik_labels(&items[kept - 1], &items[i]) != 0)
			items[kept++] = items[i];
	return (struct labels){ items, kept };
}

struct labels traefik_labels_under(struct arena *a, const struct labels *labels, const char *path)
{
	struct label *items = NULL;
	size_t n = strlen(path);
	uint32_t count = 0;

	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label *l = &labels->items[i];

		if (!has_key_prefix(l->key, path) || (l->key[n] && l->key[n] != '.'))
			continue;
		items = arena_grow(a, items, count, sizeof(*items));
		items[count++] = (struct label){ l->key + n + (l->key[n] == '.'), l->value };
	}
	return (struct labels){ items, count };
}

struct strings traefik_labels_names(struct arena *a, const struct labels *labels)
{
	struct strings names = { arena_array(a, labels->count, sizeof(char *)), 0 };

	for (uint32_t i = 0; i < labels->count; i++) {
		struct slice key = slice_of(labels->items[i].key), name = slice_cut(&key, '.');

		if (!names.count || !slice_is_nocase(name, names.items[names.count - 1]))
			names.items[names.count++] = arena_str(a, name);
	}
	return names;
}

const char *traefik_labels_get(const struct labels *labels, const char *key)
{
	for (uint32_t i = 0; i < labels->count; i++)
		if (slice_is_nocase(slice_of(labels->items[i].key), key))
			return labels->items[i].value;
	return NULL;
}

const char *traefik_labels_find_double(const struct labels *labels)
{
	for (uint32_t i = 1; i < labels->count; i++)
		if (slice_is_nocase(slice_of(labels->items[i - 1].key), labels->items[i].key))
			return labels->items[i].key;
	return NULL;
}

bool traefik_labels_equal(const struct labels *a, const struct labels *b)
{
	for (uint32_t i = 0; i < a->count && i < b->count; i++)
		if (compare_traefik_labels(&a->items[i], &b->items[i]) != 0)
			return false;
	return a->count == b->count;
}

int traefik_labels_bool(const char *value)
{
	if (value && http_list_has(SLICE("1,t,true"), value))
		return 1;
	return value && http_list_has(SLICE("0,f,false"), value) ? 0 : -1;
}

const char *traefik_labels_local_name(struct arena *a, struct slice name)
{
	struct slice whole = slice_trim(name), provider = whole, local = slice_cut(&provider, '@');

	return arena_str(a, slice_is(provider, "docker") || slice_is(provider, "swarm") ? local :
											  whole);
}

bool traefik_labels_has(const struct service_spec *spec, const char *prefix)
{
	for (uint32_t i = 0; service_labels_at(spec, i); i++)
		if (has_key_prefix(service_labels_at(spec, i)->key, prefix))
			return true;
	return false;
}

bool traefik_labels_need_ingress(const struct service_spec *spec)
{
	int is_enabled = 0, is_reached = 0;

	for (uint32_t i = 0; service_labels_at(spec, i); i++) {
		const struct label *l = service_labels_at(spec, i);

		if (slice_is_nocase(slice_of(l->key), ROOT "enable")) {
			if (traefik_labels_bool(l->value) != 1)
				return false;
			is_enabled = 1;
		} else if (has_key_prefix(l->key, TRAEFIK_MIDDLEWARES)) {
			struct slice rest = slice_after(slice_of(l->key), TRAEFIK_MIDDLEWARES);

			(void)slice_cut(&rest, '.'); /* the middleware's name */
			is_reached |= slice_is_nocase(rest, "forwardauth.address");
		} else {
			is_reached |= has_key_prefix(l->key, ROOT "http.routers.");
		}
	}
	return is_enabled && is_reached;
}

static const struct {
	const char *path, *noun;
} definition_kinds[TRAEFIK_KINDS] = {
	[TRAEFIK_MIDDLEWARE] = { "http.middlewares", "middleware" },
	[TRAEFIK_TLS_OPTIONS] = { "tls.options", "tls.options" },
	[TRAEFIK_TRANSPORT] = { "http.serverstransports", "serversTransport" },
	[TRAEFIK_FOREIGN_ROUTER] = { "http.routers", "router" },
};

/* Takes the labels of the first name from *rest, and cuts that name from their keys. */
static struct labels take_named_labels(struct labels *rest, struct slice *name)
{
	struct labels taken = { rest->items, 0 };
	struct slice first = slice_of(rest->items[0].key);

	*name = slice_cut(&first, '.');
	for (; taken.count < rest->count; taken.count++) {
		const char **key = &rest->items[taken.count].key;
		size_t n = strcspn(*key, ".");

		for (size_t i = 0; n == name->len && i < n; i++)
			if (ascii_lower((*key)[i]) != ascii_lower(name->data[i]))
				n = SIZE_MAX;
		if (n != name->len)
			break;
		*key += n + ((*key)[n] == '.');
	}
	*rest = (struct labels){ rest->items + taken.count, rest->count - taken.count };
	return taken;
}

/* Returns true if a router forwards to a service that is defined by labels, but not by those in
 * `all`. */
static bool is_foreign_router(struct arena *a, const struct labels *all,
			      const struct labels *options, int is_file)
{
	struct slice whole = slice_trim(slice_of(traefik_labels_get(options, "service")));
	const char *name = traefik_labels_local_name(a, whole);

	if (!*name || strchr(name, '@'))
		return false;
	if (is_file)
		return strlen(name) < whole.len;
	return !traefik_labels_under(a, all, arena_printf(a, "http.services.%s", name)).count;
}

static void add_middleware_names(struct arena *a, const char *list, struct strings *names)
{
	for (struct slice rest = slice_of(list); rest.len;) {
		names->items = arena_grow(a, (void *)names->items, names->count, sizeof(char *));
		names->items[names->count++] = traefik_labels_local_name(a, slice_cut(&rest, ','));
	}
}

void traefik_labels_define(struct arena *a, const struct labels *all, const char *origin,
			   int is_file, struct traefik_shared *shared)
{
	struct arena scratch;

	arena_init(&scratch);
	for (enum traefik_kind kind = 0; kind < TRAEFIK_KINDS; kind++) {
		struct labels rest =
			traefik_labels_under(&scratch, all, definition_kinds[kind].path);

		if (!is_file && (kind == TRAEFIK_TLS_OPTIONS || kind == TRAEFIK_TRANSPORT))
			continue; /* Traefik reads these kinds only from files, not from labels */
		while (rest.count) {
			struct slice name;
			struct labels options = take_named_labels(&rest, &name);

			if (kind == TRAEFIK_FOREIGN_ROUTER) {
				traefik_acme_domains(a, &options, &shared->domains);
				add_middleware_names(a, traefik_labels_get(&options, "middlewares"),
						     &shared->used);
			}
			if (kind == TRAEFIK_FOREIGN_ROUTER &&
			    !is_foreign_router(&scratch, all, &options, is_file))
				continue;
			struct label *items = arena_array(a, options.count, sizeof(*items));

			for (uint32_t i = 0; i < options.count; i++) {
				items[i].key = arena_str(a, slice_of(options.items[i].key));
				items[i].value = arena_str(a, slice_of(options.items[i].value));
			}
			shared->definitions = arena_grow(a, shared->definitions, shared->count,
							 sizeof(*shared->definitions));
			shared->definitions[shared->count++] = (struct traefik_definition){
				kind,
				arena_printf(a, "%.*s%s", SLICE_ARGS(name), is_file ? "@file" : ""),
				origin,
				{ NULL, 0 },
				{ items, options.count },
			};
		}
	}
	arena_done(&scratch);
}

void traefik_labels_share(struct arena *a, const struct service_spec *spec,
			  struct traefik_shared *shared)
{
	struct arena scratch;

	if (!traefik_labels_has(spec, ROOT "http."))
		return;
	arena_init(&scratch);
	struct labels all = traefik_labels_of(&scratch, spec);

	if (traefik_labels_bool(traefik_labels_get(&all, "enable")) != 0)
		traefik_labels_define(a, &all, arena_printf(a, "service %s", spec->name), 0,
				      shared);
	arena_done(&scratch);
}

static bool has_middleware_name(const struct strings *names, const char *name)
{
	for (uint32_t i = 0; i < names->count; i++)
		if (slice_is_nocase(slice_of(name), names->items[i]))
			return true;
	return false;
}

void traefik_labels_follow_chains(struct arena *a, struct traefik_shared *shared)
{
	uint8_t *is_followed = arena_new(a, shared->count + 1);

	for (uint32_t known = 0; known < shared->used.count;) {
		struct strings fresh = { shared->used.items + known, shared->used.count - known };

		known = shared->used.count;
		for (uint32_t i = 0; i < shared->count; i++) {
			const struct traefik_definition *d = &shared->definitions[i];
			const char *members = traefik_labels_get(&d->options, "chain.middlewares");

			if (!members || is_followed[i] || !has_middleware_name(&fresh, d->name))
				continue;
			is_followed[i] = 1;
			add_middleware_names(a, members, &shared->used);
		}
	}
}

const char *traefik_labels_find_unused(struct arena *a, const struct service_spec *spec,
				       const struct traefik_shared *shared)
{
	static const char guards[] =
		"basicauth,digestauth,forwardauth,ipallowlist,ipwhitelist,ratelimit";

	for (uint32_t i = 0; service_labels_at(spec, i); i++) {
		const char *key = service_labels_at(spec, i)->key;

		if (!has_key_prefix(key, TRAEFIK_MIDDLEWARES))
			continue;
		struct slice rest = slice_after(slice_of(key), TRAEFIK_MIDDLEWARES);
		const char *name = arena_str(a, slice_cut(&rest, '.'));

		if (http_list_has(SLICE(guards), arena_str(a, slice_cut(&rest, '.'))) &&
		    !has_middleware_name(&shared->used, name))
			return name;
	}
	return NULL;
}

struct traefik_party traefik_labels_party(struct arena *a, const struct service *service)
{
	const char *stack = labels_get(&service->spec.labels, "com.docker.stack.namespace");

	return (struct traefik_party){ stack ? arena_str(a, slice_of(stack)) : NULL,
				       service->has_new_nodes || service->claim_turn };
}

static bool is_of_users_stack(const struct traefik_shared *shared,
			      const struct traefik_definition *d)
{
	return shared->user.stack && slice_is(slice_of(d->party.stack), shared->user.stack);
}

int traefik_labels_find(const struct traefik_shared *shared, enum traefik_kind kind,
			const char *name, const struct traefik_definition **found,
			struct errmsg *msg)
{
	const struct traefik_definition *last = NULL;
	const char *noun = definition_kinds[kind].noun;
	int has_own = 0;

	for (uint32_t i = 0; i < shared->count; i++)
		has_own |= shared->definitions[i].kind == kind &&
			   is_of_users_stack(shared, &shared->definitions[i]) &&
			   slice_is_nocase(slice_of(name), shared->definitions[i].name);
	for (uint32_t i = 0; i < shared->count; i++) {
		const struct traefik_definition *d = &shared->definitions[i];

		if (d->kind != kind || !slice_is_nocase(slice_of(name), d->name) ||
		    (has_own && !is_of_users_stack(shared, d) &&
		     (shared->user.is_new || d->party.is_new)))
			continue;
		if (last && !traefik_labels_equal(&last->options, &d->options))
			return errmsg_set(msg, ERR_AMBIGUOUS,
					  "%s %.80s: %s and %s define it differently: rename one",
					  noun, name, last->origin, d->origin);
		last = d;
	}
	if (!last && (kind != TRAEFIK_MIDDLEWARE || strstr(name, "@file")))
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "%s %.80s is not defined: put Traefik's file into a config, and "
				  "run 'swarmbox swarm update --traefik-config NAME'",
				  noun, name);
	if (!last)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "middleware %.80s is not defined: give any service the "
				  "labels " TRAEFIK_MIDDLEWARES "%.80s.TYPE.OPTION",
				  name, name);
	if (last->options.count > TRAEFIK_OPTIONS_MAX)
		return errmsg_set(msg, ERR_LIMIT, "%s %.80s has more than %d options: divide it",
				  noun, name, TRAEFIK_OPTIONS_MAX);
	if (traefik_labels_find_double(&last->options))
		return errmsg_set(msg, ERR_AMBIGUOUS, "%s %.80s: %.80s has two values in %s", noun,
				  name, traefik_labels_find_double(&last->options), last->origin);
	*found = last;
	return 0;
}
