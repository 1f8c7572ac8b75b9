/* Answers a client's POST /images/prune, and spares the images that services need, now or for a
 * rollback. See prune_request.h.
 *
 * No filter lets the engine spare an image by its name, and its prune takes even a used image's
 * further names. So this file chooses by the engine's rules, and removes each name. It never
 * forces a removal: the engine then keeps an image that a new container has begun to use. */
#include "applets/worker/clients/prune_request.h"
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/own_tags.h"

/* Podman adds this prefix to the names of the images that it builds, and also finds them without
 * it. */
#define LOCAL_PREFIX "localhost/"

bool image_prune_is_informed(struct pruner *pruner)
{
	const struct worker_session *session = pruner->session;
	struct prune *p = pruner->prune;

	if (session->is_up && session->synced && p->asked_session != session->id) {
		p->asked_session = session->id;
		status_usage(session, &(struct session_report){ .asks_images = p->end_ms });
	}
	return p->is_answered;
}

void image_prune_needed(struct pruner *pruner, const struct session_needed *needed)
{
	struct prune *p = pruner->prune;

	if (!p || !p->asked_session || needed->id != p->end_ms)
		return;
	p->is_answered = 1;
	for (uint32_t i = 0; i < needed->keys.count; i++)
		map_set(&p->spared, slice_of(needed->keys.items[i]), p);
}

void image_prune_begin(struct pruner *pruner)
{
	const char *bad = prune_request_find_bad_filter(pruner, "dangling", 1);

	if (bad || prune_request_read_until(pruner) < 0) {
		prune_request_refuse(pruner, 400,
				     arena_printf(pruner->step->arena, "invalid filter '%.99s'",
						  bad ? bad : "until"));
		return;
	}
	pruner->prune->step = PRUNE_USERS;
	prune_request_call(pruner, "GET", "/containers/json?all=1");
}

/* Returns an image's id without "sha256:", which Podman omits in some answers. */
static struct slice digits_of_image(const struct json *id)
{
	const struct slice text = json_string(id);

	return slice_has_prefix(text, "sha256:") ? slice_after(text, "sha256:") : text;
}

static void spare_used_images(struct pruner *pruner, const struct json *containers)
{
	struct prune *p = pruner->prune;

	for (const struct json *c = json_first(containers); c; c = json_next(c))
		map_set(&p->spared, digits_of_image(json_get(c, "ImageID")), p);
	for (struct map_entry *e = map_first(&pruner->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->spec && !t->removed && task_is_active(t->spec))
			map_set(&p->spared,
				slice_of(own_tags_of_need(pruner->step->arena,
							  t->spec->spec.container_spec)),
				p);
	}
}

/* Returns 1 if the prune must keep the image that has this name. An image with swarmbox's own tags
 * is left to retained.h, which removes it soon after no service needs it. */
static bool is_spared_name(struct pruner *pruner, struct slice name)
{
	const struct map *spared = &pruner->prune->spared;
	struct arena *a = pruner->step->arena;

	if (own_tags_key(name).len ||
	    map_find(spared, slice_of(own_tags_of_pull(a, arena_str(a, name)))))
		return true;
	return slice_has_prefix(name, LOCAL_PREFIX) &&
	       map_find(spared, slice_of(own_tags_of_pull(
					a, arena_str(a, slice_after(name, LOCAL_PREFIX)))));
}

/* Returns true if a container or a service needs the image by its id. */
static bool is_spared_id(struct pruner *pruner, struct slice digits, const char *id)
{
	const struct map *spared = &pruner->prune->spared;
	const char *key = own_tags_of_id(pruner->step->arena, OWN_TAG_PUSHED, id);

	/* Spare an image with a malformed id, because the node cannot check it. */
	if (!key)
		return true;
	return map_find(spared, digits) || map_find(spared, slice_of(key));
}

/* Only dangling=false lets the prune take an image that has a tag. */
static bool takes_tagged_images(const struct pruner *pruner)
{
	const struct json *dangling = json_get(pruner->prune->filters, "dangling");

	return dangling && prune_request_truth(dangling) == 0;
}

/* Adds the names in one of an image's lists. Returns false if the swarm needs one of them. */
static bool add_unneeded_names(struct pruner *pruner, const struct json *list,
			       struct strings *names)
{
	struct arena *a = &pruner->prune->arena;

	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		if (slice_has_prefix(json_string(e), "<none>"))
			continue;
		if (is_spared_name(pruner, json_string(e)))
			return false;
		*names = strings_with(a, names, arena_str(a, json_string(e)));
	}
	return true;
}

/* Returns the names by which to remove the image; none if it stays. */
static struct strings names_to_remove(struct pruner *pruner, const struct json *image)
{
	const struct slice digits = digits_of_image(json_get(image, "Id"));
	struct arena *a = &pruner->prune->arena;
	const char *id = arena_printf(a, "sha256:%.*s", SLICE_ARGS(digits));
	const struct strings stays = { 0 };
	struct strings names = { 0 };

	if (is_spared_id(pruner, digits, id))
		return stays;
	if (!prune_request_is_old(pruner, image) || !prune_request_matches_labels(pruner, image))
		return stays;
	if (!add_unneeded_names(pruner, json_get(image, "RepoTags"), &names))
		return stays;
	if (names.count && !takes_tagged_images(pruner))
		return stays;
	if (!add_unneeded_names(pruner, json_get(image, "RepoDigests"), &names))
		return stays;
	return names.count ? names : strings_with(a, &names, id);
}

/* Chooses the images to remove. The engine lists the newest image first, so an image is removed
 * before its base image. */
static void choose_images(struct pruner *pruner, const struct json *images)
{
	struct prune *p = pruner->prune;

	for (const struct json *image = json_first(images); image; image = json_next(image)) {
		const struct strings names = names_to_remove(pruner, image);
		uint64_t bytes = 0;
		uint64_t shared_bytes = 0;

		/* The engine reports -1 for an unknown size, which leaves 0 here. */
		(void)json_to_u64(json_get(image, "Size"), &bytes);
		(void)json_to_u64(json_get(image, "SharedSize"), &shared_bytes);
		for (uint32_t i = 0; i < names.count; i++) {
			p->chosen.items =
				(const char **)arena_grow(&p->arena, (void *)p->chosen.items,
							  p->chosen.count, sizeof(char *));
			p->bytes = arena_grow(&p->arena, p->bytes, p->chosen.count, sizeof(bytes));
			p->bytes[p->chosen.count] = bytes > shared_bytes ? bytes - shared_bytes : 0;
			p->chosen.items[p->chosen.count++] = names.items[i];
		}
	}
}

/* Records the engine's answer to the removal of one name. The image's size counts as reclaimed only
 * if the answer says "Deleted", which happens for its last name. */
static void note_image_removal(struct prune *p, const struct json *items)
{
	int is_deleted = 0;

	for (const struct json *e = json_first(items); e; e = json_next(e))
		is_deleted |= json_string(json_get(e, "Deleted")).len > 0;
	p->reclaimed_bytes += is_deleted ? p->bytes[p->next] : 0;
	p->answers[p->next] = items;
}

static void answer_image_prune(struct pruner *pruner)
{
	const struct prune *p = pruner->prune;
	struct json_writer writer;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	json_open_object(&writer);
	json_put_array(&writer, "ImagesDeleted");
	for (uint32_t i = 0; i < p->chosen.count; i++) {
		for (const struct json *e = json_first(p->answers[i]); e; e = json_next(e))
			json_write_node(&writer, e);
	}
	json_close_array(&writer);
	prune_request_answer(pruner, &writer, &text);
}

/* Asks the engine to remove the next chosen name. The request's query is cut off, so that the
 * engine also deletes the image's untagged parent images. */
static void remove_chosen_name(struct pruner *pruner)
{
	struct arena *a = pruner->step->arena;
	const struct prune *p = pruner->prune;
	struct slice target = slice_of(image_remove_request(a, p->chosen.items[p->next]).target);

	prune_request_call(pruner, "DELETE", arena_str(a, slice_cut(&target, '?')));
}

void image_prune_reply(struct pruner *pruner, const struct event_engine_reply *ev)
{
	struct prune *p = pruner->prune;
	struct arena *a = p->step == PRUNE_REMOVE ? &p->arena : pruner->step->arena;
	const struct json *list = NULL;
	const int is_list = ev->status == 200 &&
			    json_parse(a, arena_copy(a, ev->body), &list, NULL) == 0 &&
			    json_type(list) == JSON_ARRAY;

	if (!is_list && p->step != PRUNE_REMOVE) {
		prune_request_refuse(pruner, 500,
				     "the engine does not list its containers and images");
		return;
	}
	if (p->step == PRUNE_USERS) {
		spare_used_images(pruner, list);
		p->step = PRUNE_LIST;
		/* Do not add digests=1: every engine lists the digests without it, and Podman lists
		 * nothing with it. */
		prune_request_call(pruner, "GET", "/images/json?shared-size=1");
		return;
	}
	if (p->step == PRUNE_LIST) {
		choose_images(pruner, list);
		p->answers = (const struct json **)arena_array(&p->arena, p->chosen.count + 1,
							       sizeof(void *));
	} else if (is_list) { /* skip an image that the engine keeps, as its own prune does */
		note_image_removal(p, list);
	}
	p->next += p->step == PRUNE_REMOVE;
	p->step = PRUNE_REMOVE;
	if (p->next == p->chosen.count)
		answer_image_prune(pruner);
	else
		remove_chosen_name(pruner);
}
