/* Implements retained.h, with one call at a time. A call that is lost with the engine is not
 * repeated: the next list shows what remains to do. */
#include "applets/worker/images/retained.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/worker/images/pulls.h"

enum { EVENTS_PAUSE_MS = 100 }; /* a prune or a fetch causes several events */
enum { SOUGHT_MAX = SESSION_IMAGES_MAX / 2 }; /* the answers share one report with the tags */

struct retained_tag {
	char config[OWN_TAG_SIZE]; /* the image's key of OWN_TAG_CONFIG, or "" */
	uint64_t unused_ms; /* since when no service has needed the tag, or 0 if one may need it */
};

struct sought_image {
	uint64_t due_ms; /* the time of the next inspection */
	bool is_absent, is_local; /* as in struct session_image */
};

void retained_done(struct retained *retained)
{
	map_done_with_values(&retained->sought);
	map_done_with_values(&retained->doomed_names);
	map_done(&retained->doomed_keys);
	map_done_with_values(&retained->tags);
	map_done(&retained->needed);
	map_done(&retained->to_tag);
	map_done(&retained->to_check);
	map_done(&retained->to_remove);
}

static void list_retained_within(struct retained *retained, uint64_t ms)
{
	if (retained->step->config.transfer_port &&
	    (!retained->list_ms || retained->step->now_ms + ms < retained->list_ms))
		retained->list_ms = retained->step->now_ms + ms;
}

void retained_changed(struct retained *retained)
{
	list_retained_within(retained, EVENTS_PAUSE_MS);
	retained->is_due = 1;
}

void retained_event(struct retained *retained, const struct docker_event *event)
{
	if (retained->tags.count || own_tags_key(event->image).len)
		retained_changed(retained);
}

static void tag_unless_held(struct retained *retained, struct slice key)
{
	if (own_tags_kind(key) == OWN_TAG_PUSHED && !map_find(&retained->tags, key))
		map_set(&retained->to_tag, key, NULL);
}

void retained_hold(struct retained *retained, const char *id)
{
	if (retained->step->config.transfer_port)
		tag_unless_held(retained, slice_of(own_tags_of_id(retained->step->arena,
								  OWN_TAG_PUSHED, id)));
}

const char *retained_local_id(const struct retained *retained, const char *id)
{
	for (struct map_entry *e = map_first(&retained->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->container[0] && t->image_id[0] && t->spec &&
		    slice_is(slice_of(task_image_id(t->spec)), id))
			return t->image_id;
	}
	return id;
}

/* Adds the name to `sought`, and moves its entry from `old` if there is one. */
static void seek_image(struct retained *retained, struct map *sought, struct slice name,
		       struct map *old)
{
	if (retained->sought.count + retained->doomed_names.count >= SOUGHT_MAX)
		return;
	if (name.len >= sizeof(retained->name) || map_find(sought, name))
		return;
	struct sought_image *image = map_remove(old, name);

	if (!image) {
		image = mem_new(sizeof(*image));
		image->due_ms = retained->step->now_ms;
	}
	map_set(sought, name, image);
}

static void seek_images(struct retained *retained, const struct strings *names, struct map *old)
{
	for (uint32_t i = 0; i < names->count; i++)
		seek_image(retained, &retained->sought, slice_of(names->items[i]), old);
}

static void doom_images(struct retained *retained, const struct strings *doomed, struct map *old)
{
	for (uint32_t i = 0; i < doomed->count; i++) {
		const struct slice text = slice_of(doomed->items[i]);

		if (slice_find(text, '@') < text.len) {
			seek_image(retained, &retained->doomed_names, text, old);
			continue;
		}
		map_set(&retained->doomed_keys, text, NULL);
		list_retained_within(retained, EVENTS_PAUSE_MS);
	}
}

void retained_assign(struct retained *retained, const struct list *transfers)
{
	struct map old = retained->needed, old_sought = retained->sought;
	struct map old_doomed = retained->doomed_names;

	map_done(&retained->doomed_keys);
	map_init(&retained->doomed_keys);
	map_init(&retained->doomed_names);
	map_init(&retained->needed);
	map_init(&retained->sought);
	for (uint32_t i = 0; i < transfers->count; i++) {
		const struct transfer x =
			transfer_from_message(LIST_AT(transfers, struct transfer_message, i));

		if (transfer_is_copy(&x))
			seek_images(retained, &transfer_as_copy(&x)->images, &old_sought);
		if (x.action != TRANSFER_KEEP)
			continue;
		const struct strings *keys = &transfer_as_keep(&x)->images;

		doom_images(retained, &transfer_as_keep(&x)->doomed_images, &old_doomed);
		for (uint32_t n = 0; n < keys->count; n++) {
			struct slice key = slice_of(keys->items[n]);
			struct retained_tag *tag = map_get(&retained->tags, key);

			map_set(&retained->needed, key, NULL);
			if (tag)
				tag->unused_ms = 0;
			if (map_find(&old, key))
				continue;
			tag_unless_held(retained, key);
			/* the next list finds the other unneeded tags again */
			map_done(&retained->to_remove);
			list_retained_within(retained, RETAINED_LIST_MS);
		}
	}
	map_done(&old);
	map_done_with_values(&old_sought);
	map_done_with_values(&old_doomed);
	retained->is_due = 1;
}

/* ---- the list ---- */

/* Returns true if the leader has received this node's images, and has said which are needed. */
static bool has_leaders_word(const struct retained *retained)
{
	return retained->session->is_up && retained->session->synced &&
	       retained->sent_session == retained->session->id;
}

static bool is_pulled_key(struct slice key)
{
	return own_tags_kind(key) == OWN_TAG_PULLED;
}

static void note_retained_tag(struct retained *retained, struct slice key, struct slice config,
			      int is_needed, const struct map *old)
{
	const struct retained_tag *was = map_get(old, key);
	struct retained_tag *tag = mem_new(sizeof(*tag));

	snprintf(tag->config, sizeof(tag->config), "%.*s", SLICE_ARGS(config));
	mem_free(map_set(&retained->tags, key, tag));
	if (own_tags_kind(key) == OWN_TAG_NAMED)
		map_set(&retained->to_check, key, NULL);
	if (is_needed || !has_leaders_word(retained))
		return;
	tag->unused_ms = was && was->unused_ms ? was->unused_ms : retained->step->now_ms;
	if (retained->step->now_ms - tag->unused_ms >=
	    (own_tags_kind(key) == OWN_TAG_LOADING ? RETAINED_LOADING_MS : RETAINED_UNUSED_MS))
		map_set(&retained->to_remove, key, NULL);
}

/* Returns the next image name of a destroyed project to remove, or NULL. Returns NULL without a
 * leader, because a new project may have built the same image again. */
static struct map_entry *find_next_doomed(const struct retained *retained)
{
	struct map_entry *next = NULL;

	if (!retained->session->is_up || !retained->session->synced)
		return NULL;
	for (struct map_entry *e = map_first(&retained->doomed_names); e; e = map_next(e)) {
		const struct sought_image *image = e->value, *best = next ? next->value : NULL;

		if (!image->is_absent && (!best || image->due_ms < best->due_ms))
			next = e;
	}
	return next;
}

/* Removes all our tags of an unneeded image, if it belongs to a destroyed project. The project's
 * names for the image are removed first, because our tag may be the only way to identify their
 * image. */
static void remove_if_doomed(struct retained *retained, const struct json *names)
{
	bool is_doomed = false;

	for (const struct json *e = json_first(names); e; e = json_next(e))
		is_doomed |= map_find(&retained->doomed_keys, own_tags_key(json_string(e))) != NULL;
	for (const struct json *e = json_first(names); e && is_doomed; e = json_next(e)) {
		const struct slice key = own_tags_key(json_string(e));

		if (key.len && !find_next_doomed(retained))
			map_set(&retained->to_remove, key, NULL);
		list_retained_within(retained, RETAINED_DOOMED_MS);
	}
}

/* Records our tags of one image in the engine's list; `names` has all its tags. The tags for the
 * image's configuration and for its pull are kept as long as any of its other tags is needed. */
static void note_retained_image(struct retained *retained, const struct json *names,
				const struct map *old)
{
	struct slice config = SLICE("");
	int is_needed = 0;

	for (const struct json *e = json_first(names); e; e = json_next(e)) {
		struct slice key = own_tags_key(json_string(e));

		config = own_tags_kind(key) == OWN_TAG_CONFIG ? key : config;
		is_needed |= map_find(&retained->needed, key) != NULL;
	}
	for (const struct json *e = json_first(names); e; e = json_next(e)) {
		struct slice key = own_tags_key(json_string(e));

		if (key.len && retained->tags.count < SESSION_IMAGES_MAX)
			note_retained_tag(retained, key, config,
					  slice_equal(key, config) || is_pulled_key(key) ?
						  is_needed :
						  map_find(&retained->needed, key) != NULL,
					  old);
	}
	if (!is_needed && has_leaders_word(retained))
		remove_if_doomed(retained, names);
}

static void got_retained_list(struct retained *retained, const struct event_engine_reply *ev)
{
	struct map old = retained->tags;
	const struct json *all;

	if (ev->status != 200 || json_parse(retained->step->arena, ev->body, &all, NULL) < 0) {
		list_retained_within(retained, ENGINE_RETRY_MAX_MS);
		return;
	}
	map_init(&retained->tags);
	for (const struct json *e = json_first(all); e; e = json_next(e))
		note_retained_image(retained, json_get(e, "RepoTags"), &old);
	map_done_with_values(&old);
	for (struct map_entry *e = map_first(&retained->needed); e; e = map_next(e))
		tag_unless_held(retained, e->key);
	retained->is_known = retained->is_due = 1;
	if (retained->tags.count || retained->needed.count)
		list_retained_within(retained, RETAINED_LIST_MS);
}

/* ---- calls ---- */

static void ask_for_retained(struct retained *retained, enum retained_call asked,
			     struct docker_request request)
{
	retained->asked = asked;
	retained->call = call_start(retained->engine, CALL_RETAINED, NULL, &request, 0);
}

static void remove_own_tag(struct retained *retained)
{
	struct arena *a = retained->step->arena;

	ask_for_retained(retained, RETAINED_REMOVE,
			 image_remove_request(a, own_tags_reference(a, retained->key)));
}

const char *retained_find_name(struct arena *a, const struct json *about, const char *key)
{
	static const char *const lists[] = { "RepoTags", "RepoDigests" };
	int has_other = 0;

	for (int is_digest = 0; is_digest < 2 && !has_other; is_digest++) {
		for (const struct json *e = json_first(json_get(about, lists[is_digest])); e;
		     e = json_next(e)) {
			const char *name = arena_str(a, json_string(e));

			if (!is_digest && strchr(name, '@'))
				continue; /* containerd's store lists digests among the tags, too */
			if (strcmp(own_tags_of_name(a, name), key) == 0 ||
			    strcmp(own_tags_of_pull(a, name), key) == 0)
				return name;
			has_other |= !own_tags_key(json_string(e)).len;
		}
	}
	return NULL;
}

/* Handles the inspection of an image to which we gave a name. If the image is unneeded
 * (RETAINED_LOOK), begins to remove that name. If the image has lost the name, removes our tag,
 * unless a fetch is running and is about to set the name. */
static void check_given_name(struct retained *retained, const struct event_engine_reply *ev,
			     int is_fetching)
{
	struct arena *a = retained->step->arena;
	const struct json *about;

	if (ev->status != 200 || json_parse(a, ev->body, &about, NULL) < 0)
		return;
	const char *name = retained_find_name(a, about, retained->key);

	if (name) {
		snprintf(retained->name, sizeof(retained->name), "%s", name);
		if (retained->asked == RETAINED_LOOK)
			ask_for_retained(retained, RETAINED_USERS, image_users_request(a, name));
		return;
	}
	if (!is_fetching)
		remove_own_tag(retained);
}

/* Removes the image's name, unless a container uses it or the leader has asked for the image
 * meanwhile. The engine protects only the last name of a container's image, and our tags are
 * additional names. */
static void unname_unless_used(struct retained *retained, const struct event_engine_reply *ev)
{
	struct arena *a = retained->step->arena;
	const struct json *all;

	if (ev->status != 200 || json_parse(a, ev->body, &all, NULL) < 0 ||
	    map_find(&retained->needed, slice_of(retained->key)))
		return;
	for (const struct json *e = json_first(all); e; e = json_next(e)) {
		if (!json_get(json_get(e, "Labels"), LABEL_TASK_ID) ||
		    is_pulled_key(slice_of(retained->key)))
			return;
	}
	ask_for_retained(retained, RETAINED_UNNAME, image_remove_request(a, retained->name));
}

static void saw_sought_image(struct retained *retained, const struct event_engine_reply *ev)
{
	struct sought_image *image = map_get(&retained->sought, slice_of(retained->name));
	struct image found = { .origin = IMAGE_MISSING };

	if (!image || (ev->status != 200 && ev->status != 404))
		return;
	if (ev->status == 200)
		found = image_parse(retained->step->arena, ev->body, retained->name,
				    image_store_of(&retained->engine->versions));
	image->is_absent = found.origin == IMAGE_MISSING;
	image->is_local = found.origin == IMAGE_FIXED ||
			  (found.origin == IMAGE_UNSURE &&
			   pulls_is_built(retained->pulls, retained->name, found.id));
	retained->is_due = 1;
}

/* Returns true if the inspected image has this id, or our tag for this id. An image that was
 * restored from a backup may have a new id, but keeps the tag. */
static bool is_image_of_id(struct arena *a, const struct json *about, struct slice id)
{
	const char *key = own_tags_of_id(a, OWN_TAG_PUSHED, arena_str(a, id));

	for (const struct json *e = json_first(json_get(about, "RepoTags")); e && key;
	     e = json_next(e)) {
		if (slice_is(own_tags_key(json_string(e)), key))
			return true;
	}
	return slice_equal(json_string(json_get(about, "Id")), id);
}

/* Removes a destroyed project's image name only if the name still refers to that project's image. A
 * build may have moved the name to another image. */
static void saw_doomed_name(struct retained *retained, const struct event_engine_reply *ev)
{
	struct sought_image *image = map_get(&retained->doomed_names, slice_of(retained->name));
	struct slice id = slice_of(retained->name);
	struct arena *a = retained->step->arena;
	const char *name = arena_str(a, slice_cut(&id, '@'));
	const struct json *about = NULL;

	if (!image)
		return;
	if (ev->status != 404 && (ev->status != 200 || json_parse(a, ev->body, &about, NULL) < 0))
		return;
	if (is_image_of_id(a, about, id)) {
		ask_for_retained(retained, RETAINED_DOOMED_UNNAME, image_remove_request(a, name));
		return;
	}
	image->is_absent = true;
	retained->is_due = 1;
}

static void end_doomed_name(struct retained *retained)
{
	struct sought_image *image = map_get(&retained->doomed_names, slice_of(retained->name));

	if (image)
		image->is_absent = true;
	retained_changed(retained);
}

void retained_reply(struct retained *retained, const struct event_engine_reply *ev, int is_fetching)
{
	int is_done = ev->status / 100 == 2;

	retained->call = 0;
	switch (retained->asked) {
	case RETAINED_LIST:
		got_retained_list(retained, ev);
		break;
	case RETAINED_CHECK:
	case RETAINED_LOOK:
		check_given_name(retained, ev, is_fetching);
		break;
	case RETAINED_USERS:
		unname_unless_used(retained, ev);
		break;
	case RETAINED_UNNAME:
		if (is_done)
			remove_own_tag(retained);
		break;
	case RETAINED_SEEK:
		saw_sought_image(retained, ev);
		break;
	case RETAINED_DOOMED_LOOK:
		saw_doomed_name(retained, ev);
		break;
	case RETAINED_DOOMED_UNNAME:
		if (is_done)
			end_doomed_name(retained);
		break;
	case RETAINED_TAG:
	case RETAINED_REMOVE:
		if (is_done)
			retained_changed(retained);
		break;
	}
}

/* Moves the map's first key to retained.key. Returns false if the map is empty. */
static bool take_retained_key(struct retained *retained, struct map *keys)
{
	const struct map_entry *e = map_first(keys);

	if (!e)
		return false;
	snprintf(retained->key, sizeof(retained->key), "%s", e->key.data);
	map_remove(keys, slice_of(retained->key));
	return true;
}

static void inspect_due_name(struct retained *retained)
{
	for (struct map_entry *e = map_first(&retained->sought); e; e = map_next(e)) {
		struct sought_image *image = e->value;

		if (retained->step->now_ms < image->due_ms)
			continue;
		image->due_ms = retained->step->now_ms + RETAINED_LIST_MS;
		snprintf(retained->name, sizeof(retained->name), "%s", e->key.data);
		ask_for_retained(retained, RETAINED_SEEK,
				 image_inspect_request(retained->step->arena, retained->name));
		return;
	}
}

/* Inspects the next image name of a destroyed project. Returns false if no name is due. */
static bool inspect_doomed_name(struct retained *retained)
{
	const struct map_entry *e = find_next_doomed(retained);
	struct sought_image *image = e ? e->value : NULL;
	struct arena *a = retained->step->arena;

	if (!image || retained->step->now_ms < image->due_ms)
		return false;
	struct slice id = e->key;

	image->due_ms = retained->step->now_ms + RETAINED_DOOMED_MS;
	snprintf(retained->name, sizeof(retained->name), "%s", e->key.data);
	ask_for_retained(retained, RETAINED_DOOMED_LOOK,
			 image_inspect_request(a, arena_str(a, slice_cut(&id, '@'))));
	return true;
}

static void make_retained_call(struct retained *retained)
{
	struct arena *a = retained->step->arena;

	if (take_retained_key(retained, &retained->to_tag)) {
		const char *id = retained_local_id(retained, own_tags_id(a, retained->key));

		ask_for_retained(retained, RETAINED_TAG,
				 image_tag_request(a, id, own_tags_reference(a, retained->key)));
	} else if (take_retained_key(retained, &retained->to_remove)) {
		if (own_tags_kind(slice_of(retained->key)) == OWN_TAG_NAMED ||
		    (is_pulled_key(slice_of(retained->key)) && retained->session->prunes_images))
			ask_for_retained(
				retained, RETAINED_LOOK,
				image_inspect_request(a, own_tags_reference(a, retained->key)));
		else
			remove_own_tag(retained);
	} else if (take_retained_key(retained, &retained->to_check)) {
		ask_for_retained(retained, RETAINED_CHECK,
				 image_inspect_request(a, own_tags_reference(a, retained->key)));
	} else if (retained->list_ms && retained->step->now_ms >= retained->list_ms) {
		retained->list_ms = 0;
		ask_for_retained(retained, RETAINED_LIST, own_tags_list_request(a));
	} else if (!inspect_doomed_name(retained)) {
		inspect_due_name(retained);
	}
}

/* ---- the report ---- */

/* Appends what the engine has shown of these names. */
static struct list describe_sought(struct arena *a, const struct map *sought, struct list all)
{
	for (struct map_entry *e = map_first(sought); e; e = map_next(e)) {
		const struct sought_image *image = e->value;

		if (!image->is_absent && !image->is_local)
			continue;
		all.items = arena_grow(a, all.items, all.count, sizeof(struct session_image));
		*LIST_AT(&all, struct session_image, all.count++) = (struct session_image){
			.key = own_tags_of_name(a, e->key.data),
			.is_absent = image->is_absent,
			.is_local = image->is_local,
		};
	}
	return all;
}

/* Appends the images to the list. */
static struct list describe_retained(struct retained *retained, struct list all)
{
	struct arena *a = retained->step->arena;

	for (struct map_entry *e = map_first(&retained->tags); e; e = map_next(e)) {
		const struct retained_tag *tag = e->value;
		enum own_tag_kind kind = own_tags_kind(e->key);

		if (kind == OWN_TAG_CONFIG || kind == OWN_TAG_LOADING)
			continue;
		all.items = arena_grow(a, all.items, all.count, sizeof(struct session_image));
		*LIST_AT(&all, struct session_image, all.count++) = (struct session_image){
			.key = e->key.data,
			.config = tag->config[0] ? own_tags_id(a, tag->config) : NULL,
		};
	}
	return describe_sought(a, &retained->doomed_names,
			       describe_sought(a, &retained->sought, all));
}

void retained_report(struct retained *retained, struct list spares)
{
	struct session_images images = { describe_retained(retained, spares) };
	uint8_t digest[SHA256_LEN];
	struct json_writer writer;
	struct buf text;

	buf_init(&text, SESSION_REPORT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &session_images_table, MODEL_STORE, &images);
	sha256(buf_slice(&text), digest);
	buf_done(&text);
	retained->is_due = 0;
	if (retained->sent_session == retained->session->id &&
	    memcmp(digest, retained->sent, sizeof(digest)) == 0)
		return;
	if (retained->sent_session != retained->session->id) {
		for (struct map_entry *e = map_first(&retained->tags); e; e = map_next(e))
			((struct retained_tag *)e->value)->unused_ms = 0;
	}
	retained->sent_session = retained->session->id;
	memcpy(retained->sent, digest, sizeof(digest));
	status_usage(retained->session, &(struct session_report){ .images = &images });
}

static bool has_retained_room(const struct retained *retained)
{
	return retained->engine->state == ENGINE_UP && !call_find(retained->engine, retained->call);
}

void retained_pump(struct retained *retained)
{
	if (has_retained_room(retained))
		make_retained_call(retained);
}

uint64_t retained_due_ms(struct retained *retained)
{
	uint64_t due_ms = retained->list_ms;

	if (!has_retained_room(retained))
		return 0;
	for (struct map_entry *e = map_first(&retained->sought); e; e = map_next(e)) {
		const struct sought_image *image = e->value;

		if (!due_ms || image->due_ms < due_ms)
			due_ms = image->due_ms;
	}
	const struct map_entry *e = find_next_doomed(retained);
	const struct sought_image *doomed = e ? e->value : NULL;

	return doomed && (!due_ms || doomed->due_ms < due_ms) ? doomed->due_ms : due_ms;
}

bool retained_is_report_due(const struct retained *retained)
{
	return retained->is_known && retained->is_due && retained->session->is_up &&
	       retained->session->synced;
}
