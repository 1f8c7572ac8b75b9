/* Implements stock.h, with one call at a time. A call that is lost with the engine is not repeated:
 * the next list shows what remains to do. */
#include "applets/worker/lifecycle/lifecycle.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"

enum { EVENTS_PAUSE_MS = 100 }; /* a prune or a fetch causes several events */

struct stock_tag {
	char config[OWN_TAG_SIZE]; /* the image's key of OWN_TAG_CONFIG, or "" */
	uint64_t unused_ms; /* since when no service needs it; 0: one may */
};

static void free_stock_tags(struct map *tags)
{
	for (struct map_entry *e = map_first(tags); e; e = map_next(e))
		mem_free(e->value);
	map_done(tags);
}

void stock_done(struct stock *s)
{
	free_stock_tags(&s->tags);
	map_done(&s->needed);
	map_done(&s->to_tag);
	map_done(&s->to_check);
	map_done(&s->to_remove);
}

static void list_stock_within(struct worker *w, uint64_t ms)
{
	if (w->config.transfer_port && (!w->stock.list_ms || w->now_ms + ms < w->stock.list_ms))
		w->stock.list_ms = w->now_ms + ms;
}

void stock_changed(struct worker *w)
{
	list_stock_within(w, EVENTS_PAUSE_MS);
	w->stock.is_due = 1;
}

void stock_event(struct worker *w, const struct docker_event *event)
{
	if (w->stock.tags.count || own_tags_key(event->image).len)
		stock_changed(w);
}

static void tag_unless_held(struct stock *s, struct slice key)
{
	if (own_tags_kind(key) == OWN_TAG_PUSHED && !map_find(&s->tags, key))
		map_set(&s->to_tag, key, NULL);
}

void stock_hold(struct worker *w, const char *id)
{
	if (w->config.transfer_port)
		tag_unless_held(&w->stock,
				slice_of(own_tags_of_id(&w->fx->arena, OWN_TAG_PUSHED, id)));
}

void stock_assign(struct worker *w, const struct list *transfers)
{
	struct stock *s = &w->stock;
	struct map old = s->needed;

	map_init(&s->needed);
	for (uint32_t i = 0; i < transfers->count; i++) {
		const struct strings *keys = &LIST_AT(transfers, struct transfer, i)->images;

		for (uint32_t n = 0; n < keys->count; n++) {
			struct slice key = slice_of(keys->items[n]);
			struct stock_tag *tag = map_get(&s->tags, key);

			map_set(&s->needed, key, NULL);
			if (tag)
				tag->unused_ms = 0;
			if (map_find(&old, key))
				continue;
			tag_unless_held(s, key);
			map_done(&s->to_remove); /* the next list finds the others again */
			list_stock_within(w, STOCK_LIST_MS);
		}
	}
	map_done(&old);
	s->is_due = 1;
}

/* ---- the list ---- */

/* Returns 1 if the leader has heard of this node's images, and knows which of them are needed. */
static int has_leaders_word(const struct worker *w)
{
	return w->session_up && w->synced && w->stores_volumes && w->stock.session == w->session;
}

static void note_stock_tag(struct worker *w, struct slice key, struct slice config, int is_needed,
			   const struct map *old)
{
	const struct stock_tag *was = map_get(old, key);
	struct stock_tag *tag = mem_new(sizeof(*tag));

	snprintf(tag->config, sizeof(tag->config), "%.*s", SLICE_ARGS(config));
	mem_free(map_set(&w->stock.tags, key, tag));
	if (own_tags_kind(key) == OWN_TAG_NAMED)
		map_set(&w->stock.to_check, key, NULL);
	if (is_needed || !has_leaders_word(w))
		return;
	tag->unused_ms = was && was->unused_ms ? was->unused_ms : w->now_ms;
	if (w->now_ms - tag->unused_ms >= STOCK_UNUSED_MS)
		map_set(&w->stock.to_remove, key, NULL);
}

/* The tag of an image's configuration stays as long as another of its tags is needed. */
static void note_stock_image(struct worker *w, const struct json *names, const struct map *old)
{
	struct slice config = SLICE("");
	int is_needed = 0;

	for (const struct json *e = json_first(names); e; e = json_next(e)) {
		struct slice key = own_tags_key(json_string(e));

		config = own_tags_kind(key) == OWN_TAG_CONFIG ? key : config;
		is_needed |= map_find(&w->stock.needed, key) != NULL;
	}
	for (const struct json *e = json_first(names); e; e = json_next(e)) {
		struct slice key = own_tags_key(json_string(e));

		if (key.len && w->stock.tags.count < SESSION_IMAGES_MAX)
			note_stock_tag(w, key, config,
				       slice_equal(key, config) ?
					       is_needed :
					       map_find(&w->stock.needed, key) != NULL,
				       old);
	}
}

static void got_stock_list(struct worker *w, const struct event_engine_reply *ev)
{
	struct stock *s = &w->stock;
	struct map old = s->tags;
	const struct json *all;

	if (ev->status != 200 || json_parse(&w->fx->arena, ev->body, &all, NULL) < 0) {
		list_stock_within(w, ENGINE_RETRY_MAX_MS);
		return;
	}
	map_init(&s->tags);
	for (const struct json *e = json_first(all); e; e = json_next(e))
		note_stock_image(w, json_get(e, "RepoTags"), &old);
	free_stock_tags(&old);
	for (struct map_entry *e = map_first(&s->needed); e; e = map_next(e))
		tag_unless_held(s, e->key);
	s->is_known = s->is_due = 1;
	if (s->tags.count || s->needed.count)
		list_stock_within(w, STOCK_LIST_MS);
}

/* ---- calls ---- */

static void ask_for_stock(struct worker *w, enum stock_call asked, struct docker_request request)
{
	w->stock.asked = asked;
	w->stock.call = call_start(w, CALL_STOCK, NULL, &request, 0);
}

static void remove_own_tag(struct worker *w)
{
	struct arena *a = &w->fx->arena;

	ask_for_stock(w, STOCK_REMOVE,
		      image_remove_request(a, own_tags_reference(a, w->stock.key)));
}

/* Removes the name that we gave to an unused image, or the key of an image that has lost the name.
 * A running fetch is about to give the name. */
static void check_given_name(struct worker *w, const struct event_engine_reply *ev)
{
	struct arena *a = &w->fx->arena;
	const struct json *about;

	if (ev->status != 200 || json_parse(a, ev->body, &about, NULL) < 0)
		return;
	for (const struct json *e = json_first(json_get(about, "RepoTags")); e; e = json_next(e)) {
		const char *name = arena_str(a, json_string(e));

		if (strcmp(own_tags_of_name(a, name), w->stock.key) != 0)
			continue;
		snprintf(w->stock.name, sizeof(w->stock.name), "%s", name);
		if (w->stock.asked == STOCK_LOOK)
			ask_for_stock(w, STOCK_USERS, image_users_request(a, name));
		return;
	}
	if (!w->jobs[TRANSFER_FETCH][1])
		remove_own_tag(w);
}

/* The engine protects only the last name of a container's image, and our tags are further names.
 * The leader may have called for the image meanwhile. */
static void unname_unless_used(struct worker *w, const struct event_engine_reply *ev)
{
	struct arena *a = &w->fx->arena;
	const struct json *all;

	if (ev->status != 200 || json_parse(a, ev->body, &all, NULL) < 0 ||
	    map_find(&w->stock.needed, slice_of(w->stock.key)))
		return;
	for (const struct json *e = json_first(all); e; e = json_next(e)) {
		if (!json_get(json_get(e, "Labels"), LABEL_TASK_ID))
			return;
	}
	ask_for_stock(w, STOCK_UNNAME, image_remove_request(a, w->stock.name));
}

void stock_reply(struct worker *w, const struct event_engine_reply *ev)
{
	int is_done = ev->status / 100 == 2;

	w->stock.call = 0;
	switch (w->stock.asked) {
	case STOCK_LIST:
		got_stock_list(w, ev);
		break;
	case STOCK_CHECK:
	case STOCK_LOOK:
		check_given_name(w, ev);
		break;
	case STOCK_USERS:
		unname_unless_used(w, ev);
		break;
	case STOCK_UNNAME:
		if (is_done)
			remove_own_tag(w);
		break;
	case STOCK_TAG:
	case STOCK_REMOVE:
		if (is_done)
			stock_changed(w);
		break;
	}
}

/* Moves the map's first key to stock.key. Returns 0 if the map is empty. */
static int take_stock_key(struct stock *s, struct map *keys)
{
	const struct map_entry *e = map_first(keys);

	if (!e)
		return 0;
	snprintf(s->key, sizeof(s->key), "%s", e->key.data);
	map_remove(keys, slice_of(s->key));
	return 1;
}

static void make_stock_call(struct worker *w)
{
	struct stock *s = &w->stock;
	struct arena *a = &w->fx->arena;

	if (take_stock_key(s, &s->to_tag)) {
		ask_for_stock(w, STOCK_TAG,
			      image_tag_request(a, own_tags_id(a, s->key),
						own_tags_reference(a, s->key)));
	} else if (take_stock_key(s, &s->to_remove)) {
		if (own_tags_kind(slice_of(s->key)) == OWN_TAG_NAMED)
			ask_for_stock(w, STOCK_LOOK,
				      image_inspect_request(a, own_tags_reference(a, s->key)));
		else
			remove_own_tag(w);
	} else if (take_stock_key(s, &s->to_check)) {
		ask_for_stock(w, STOCK_CHECK,
			      image_inspect_request(a, own_tags_reference(a, s->key)));
	} else if (s->list_ms && w->now_ms >= s->list_ms) {
		s->list_ms = 0;
		ask_for_stock(w, STOCK_LIST, own_tags_list_request(a));
	}
}

/* ---- the report ---- */

static struct list describe_stock(struct worker *w)
{
	struct arena *a = &w->fx->arena;
	struct list all = duties_spares(w);

	for (struct map_entry *e = map_first(&w->stock.tags); e; e = map_next(e)) {
		const struct stock_tag *tag = e->value;
		enum own_tag_kind kind = own_tags_kind(e->key);

		if (kind != OWN_TAG_PUSHED && kind != OWN_TAG_NAMED)
			continue;
		all.items = arena_grow(a, all.items, all.count, sizeof(struct session_image));
		*LIST_AT(&all, struct session_image, all.count++) = (struct session_image){
			.key = e->key.data,
			.config = tag->config[0] ? own_tags_id(a, tag->config) : NULL,
		};
	}
	return all;
}

static void report_stock(struct worker *w)
{
	struct stock *s = &w->stock;
	struct session_images images = { describe_stock(w) };
	uint8_t digest[SHA256_LEN];
	struct json_writer writer;
	struct buf text;

	buf_init(&text, SESSION_REPORT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &session_images_table, MODEL_STORE, &images);
	sha256(buf_slice(&text), digest);
	buf_done(&text);
	s->is_due = 0;
	if (s->session == w->session && memcmp(digest, s->sent, sizeof(digest)) == 0)
		return;
	if (s->session != w->session) {
		for (struct map_entry *e = map_first(&s->tags); e; e = map_next(e))
			((struct stock_tag *)e->value)->unused_ms = 0;
	}
	s->session = w->session;
	memcpy(s->sent, digest, sizeof(digest));
	status_usage(w, &(struct session_report){ .images = &images });
}

void stock_pump(struct worker *w)
{
	struct stock *s = &w->stock;

	if (w->engine == ENGINE_UP && !call_find(w, s->call))
		make_stock_call(w);
	if (s->is_known && s->is_due && w->session_up && w->synced)
		report_stock(w);
}

uint64_t stock_due_ms(struct worker *w)
{
	return w->engine == ENGINE_UP && !call_find(w, w->stock.call) ? w->stock.list_ms : 0;
}
