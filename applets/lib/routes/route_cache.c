/* Implements route_cache.h.
 *
 * Easy to get wrong: route_cache_is_same_version must compare all that labelled_served reads of a
 * service. The simulator compares the leader's routes with a fresh computation. */
#include "applets/lib/routes/route_cache.h"
#include "applets/lib/routes/route.h"
#include "base/mem.h"

struct cached_routes {
	const struct service *service;
	bool reads_shared;
	struct labelled labelled; /* allocated in `arena`, as is `parsed` */
	struct lb_route **parsed; /* for each of its texts; NULL: the text is invalid */
	struct arena arena;
};

/* routes may be NULL. */
static void free_cached_routes(struct cached_routes *routes)
{
	if (!routes)
		return;
	for (uint32_t i = 0; i < routes->labelled.texts.count; i++)
		route_free(routes->parsed[i]);
	arena_done(&routes->arena);
	mem_free(routes);
}

void route_cache_done(struct route_cache *cache)
{
	for (struct map_entry *e = map_first(&cache->services); e; e = map_next(e))
		free_cached_routes(e->value);
	map_done(&cache->services);
}

void route_cache_share(struct route_cache *cache, const struct traefik_shared *shared)
{
	struct map_entry *next;

	cache->shared = shared;
	for (struct map_entry *e = map_first(&cache->services); e; e = next) {
		const struct cached_routes *routes = e->value;

		next = map_next(e);
		if (routes->reads_shared)
			free_cached_routes(map_remove(&cache->services, e->key));
	}
}

static bool reads_shared(const struct service *s)
{
	for (uint32_t i = 0; service_labels_at(&s->spec, i); i++) {
		if (labelled_key_ends(service_labels_at(&s->spec, i)->key, ".forward-auth"))
			return true;
	}
	return s->has_traefik_routes;
}

static const char *keep_text(struct arena *a, const char *text)
{
	return text ? arena_str(a, slice_of(text)) : nullptr;
}

static struct strings keep_texts(struct arena *a, const struct strings *texts)
{
	struct strings kept = { arena_array(a, texts->count, sizeof(*kept.items)), texts->count };

	for (uint32_t i = 0; i < texts->count; i++)
		kept.items[i] = keep_text(a, texts->items[i]);
	return kept;
}

static struct labels keep_labels(struct arena *a, const struct labels *labels)
{
	struct labels kept = { arena_array(a, labels->count, sizeof(*kept.items)), labels->count };

	for (uint32_t i = 0; i < labels->count; i++)
		kept.items[i] = (struct label){ keep_text(a, labels->items[i].key),
						keep_text(a, labels->items[i].value) };
	return kept;
}

/* Copies a result into a, without the conversion's scratch memory and without pointers into the
 * service. */
static struct labelled keep_labelled(struct arena *a, const struct labelled *from)
{
	return (struct labelled){
		.texts = keep_texts(a, &from->texts),
		.refusal = from->refusal,
		.notes = keep_texts(a, &from->notes),
		.own_notes = keep_texts(a, &from->own_notes),
		.inherited = keep_texts(a, &from->inherited),
		.written = keep_texts(a, &from->written),
		.dropped = keep_labels(a, &from->dropped),
		.unguarded = keep_text(a, from->unguarded),
		.shadowed = keep_text(a, from->shadowed),
		.router_guard = keep_text(a, from->router_guard),
	};
}

bool route_cache_add(struct route_cache *cache, const struct service *s)
{
	struct labelled labelled;
	struct arena scratch;

	if (map_find(&cache->services, slice_of(s->meta.id)))
		return false;
	struct cached_routes *routes = mem_new(sizeof(*routes));

	routes->service = s;
	routes->reads_shared = reads_shared(s);
	arena_init(&scratch);
	labelled_served(&scratch, s, cache->shared, &labelled);
	routes->labelled = keep_labelled(&routes->arena, &labelled);
	routes->parsed = arena_array(&routes->arena, labelled.texts.count, sizeof(void *));
	for (uint32_t i = 0; i < labelled.texts.count; i++) /* an invalid text leaves NULL */
		(void)route_parse(labelled.texts.items[i], &routes->parsed[i], nullptr);
	arena_done(&scratch);
	map_set(&cache->services, slice_of(s->meta.id), routes);
	return true;
}

bool route_cache_is_same_version(const struct service *a, const struct service *b)
{
	if (a == b)
		return true;
	struct service_spec unscaled = b->spec;

	unscaled.mode = a->spec.mode;
	return !a->claim_turn == !b->claim_turn && a->has_new_nodes == b->has_new_nodes &&
	       a->has_traefik_routes == b->has_traefik_routes && a->is_confined == b->is_confined &&
	       a->has_joined_labels == b->has_joined_labels &&
	       a->inherits_guards == b->inherits_guards &&
	       model_equal(&service_spec_table, &a->spec, &unscaled);
}

void route_cache_replace(struct route_cache *cache, const struct service *old,
			 const struct service *now)
{
	struct cached_routes *routes = map_get(&cache->services, slice_of(old->meta.id));

	if (routes && now && route_cache_is_same_version(old, now))
		routes->service = now;
	else
		free_cached_routes(map_remove(&cache->services, slice_of(old->meta.id)));
}

static const struct cached_routes *find_cached_routes(const struct route_cache *cache,
						      const char *service_id)
{
	return cache ? map_get(&cache->services, slice_of(service_id)) : nullptr;
}

struct labelled route_cache_served(const struct route_cache *cache, struct arena *a,
				   const struct service *s, const struct traefik_shared *shared)
{
	const struct cached_routes *routes = find_cached_routes(cache, s->meta.id);
	const bool fits_swarm = routes && (!routes->reads_shared || shared == cache->shared);
	struct labelled fresh;

	if (fits_swarm && route_cache_is_same_version(routes->service, s))
		return routes->labelled;
	labelled_served(a, s, shared, &fresh);
	return fresh;
}

int route_cache_parse(const struct route_cache *cache, const char *service_id, const char *text,
		      struct lb_route **route)
{
	const struct cached_routes *routes = find_cached_routes(cache, service_id);

	for (uint32_t i = 0; routes && i < routes->labelled.texts.count; i++) {
		if (!routes->parsed[i] || strcmp(routes->parsed[i]->text, text) != 0)
			continue;
		*route = mem_new(sizeof(**route));
		**route = *routes->parsed[i];
		arena_init(&(*route)->arena);
		return 0;
	}
	return route_parse(text, route, nullptr);
}
