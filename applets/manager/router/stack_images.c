/* Implements stack_images.h. The change runs as a batch of Docker's updates, with their checks. */
#include "applets/manager/router/stack_images.h"
#include <string.h>
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/history/history.h"
#include "applets/manager/router/router.h"
#include "applets/manager/state/retained_specs.h"
#include "docker/reference.h"

struct image_request {
	const char *stack;
	const char *service; /* with or without its stack's prefix, or NULL for any */
	const char *image;
};

/* Compares only the part of each image's name before its tag and digest. */
bool stack_images_has_repository(struct arena *a, const struct service *s, const char *image)
{
	const char *own = s->spec.task_template.container_spec->image;

	return reference_is_same_repository(a, own, image);
}

const char *stack_images_find_login(struct arena *a, const struct state *state, const char *stack,
				    const char *image)
{
	const struct list all = retained_specs_all(a, state);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *s = LIST_AT(&all, struct retained_spec, i)->service;

		if (s->registry_auth && slice_is(slice_of(revisions_stack_of(s)), stack) &&
		    stack_images_has_repository(a, s, image))
			return s->registry_auth;
	}
	return NULL;
}

static bool is_requested_service(struct arena *a, const struct image_request *w,
				 const struct service *s)
{
	if (!slice_is(slice_of(revisions_stack_of(s)), w->stack))
		return false;
	if (w->service && strcmp(s->spec.name, w->service) != 0 &&
	    strcmp(s->spec.name, arena_printf(a, "%s_%s", w->stack, w->service)) != 0)
		return false;
	return stack_images_has_repository(a, s, w->image);
}

static int add_requested_services(struct arena *a, const struct state *state,
				  const struct image_request *w, struct labels *chosen,
				  struct errmsg *msg)
{
	uint32_t before = chosen->count;

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!is_requested_service(a, w, s))
			continue;
		if (labels_get(chosen, s->spec.name))
			return errmsg_set(msg, 400, "%s would get two images: write SERVICE=IMAGE",
					  s->spec.name);
		*chosen = labels_with(a, chosen, arena_str(a, slice_of(s->spec.name)), w->image);
	}
	if (chosen->count > before)
		return 0;
	return errmsg_set(msg, 404,
			  "%s has no service %s%sthat runs %.*s: only an image's tag or digest can "
			  "change",
			  w->stack, w->service ? w->service : "", w->service ? " " : "",
			  SLICE_ARGS(reference_repository(w->image)));
}

int stack_images_choose(struct arena *a, const struct state *state, const char *stack,
			struct slice query, struct labels *out, struct errmsg *msg)
{
	struct labels chosen = { NULL, 0 };
	struct slice name, value;

	while (http_query_next(&query, a, &name, &value) > 0) {
		struct image_request w = { .stack = stack };

		if (!slice_is(name, "image"))
			continue;
		if (memchr(value.data, '=', value.len))
			w.service = arena_str(a, slice_cut(&value, '='));
		w.image = arena_str(a, value);
		if (!reference_is_valid(value) || reference_repository(w.image).len == value.len)
			return errmsg_set(msg, 400,
					  "image \"%.*s\": must be NAME:TAG or NAME@DIGEST",
					  SLICE_SHOWN(value));
		w.image = reference_familiar(a, w.image);
		int status = add_requested_services(a, state, &w, &chosen, msg);

		if (status)
			return status;
	}
	if (!chosen.count)
		return errmsg_set(msg, 400, "no image was given: add image=NAME:TAG");
	*out = chosen;
	return 0;
}

/* Returns true if the service's update has paused, or its job has failed. With the same spec, the
 * job would not run again, and the update would continue with the replicas that still work. */
static bool needs_new_attempt(const struct state *state, const struct service *s)
{
	struct state_tasks it;
	int has_failed = 0;

	if (!s->job_status)
		return s->update_status && s->update_status->state == UPDATE_PAUSED;
	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_of_run(s, t) && !task_ended_badly(t))
			return false;
		has_failed |= task_is_of_run(s, t);
	}
	return has_failed && !settings_of_service(&s->spec).schedule.is_set;
}

/* Updates the labels that record the service's image, with which the next deploy compares its file.
 * `stack deploy` returns to the file's image, and `compose up` keeps the new one until the file
 * changes. */
static void label_new_image(struct arena *a, struct service_spec *spec, const char *image)
{
	const char *written = labels_get(&spec->labels, IMAGE_WRITTEN_LABEL);

	if (written && labels_get(&spec->labels, PROJECT_HASH_LABEL) &&
	    !labels_get(&spec->labels, IMAGE_FILE_LABEL)) {
		spec->labels = labels_with(a, &spec->labels, IMAGE_FILE_LABEL, written);
		image_version_note_hashed(a, spec);
	}
	spec->labels = labels_with(a, &spec->labels, IMAGE_WRITTEN_LABEL, image);
}

static void write_image_update(struct call *c, struct json_writer *w, const struct label *chosen)
{
	struct arena *a = c->turn->arena;
	const struct service *s = state_find_name(c->turn->state, OBJECT_SERVICE, chosen->key);
	struct service_spec *spec = model_copy(a, &service_spec_table, &s->spec);
	struct slice rest = slice_of(chosen->value), tagged = slice_cut(&rest, '@');
	int has_tag = tagged.len > reference_repository(chosen->value).len;

	if (!rest.len)
		warnings_add(c,
			     "no registry gave the digest of %s: nodes use the version that they "
			     "find, and do not notice a new one",
			     chosen->value);
	if (strcmp(spec->task_template.container_spec->image, chosen->value) != 0)
		label_new_image(a, spec, has_tag ? arena_str(a, tagged) : chosen->value);
	else if (needs_new_attempt(c->turn->state, s))
		spec->task_template.force_update++;
	spec->task_template.container_spec->image = chosen->value;
	json_open_object(w);
	json_printf(
		w, "'About':%s,'Method':%s,'Path':%s", arena_printf(a, "service %s", spec->name),
		"POST",
		arena_printf(a, "/services/%s/update?version=%ju", s->meta.id, s->meta.version));
	json_write_key(w, "Body");
	model_encode(w, &service_spec_table, MODEL_API, spec);
	json_close_object(w);
}

/* Returns true if each chosen service already has its chosen image in revision r, or in the current
 * state if r is NULL. */
static bool has_chosen_images(const struct state *state, const struct revision *r,
			      const struct labels *chosen)
{
	for (const struct label *l = chosen->items; l < chosen->items + chosen->count; l++) {
		const struct service *s = r ? revisions_service(r, l->key) :
					      state_find_name(state, OBJECT_SERVICE, l->key);

		if (!s || strcmp(s->spec.task_template.container_spec->image, l->value) != 0)
			return false;
	}
	return true;
}

/* Applies ?skip-failed, for clients that repeat a request by schedule. Returns 1 after a reply. */
static int skip_known_images(struct call *c, const struct labels *chosen)
{
	const struct state *state = c->turn->state;
	const struct revision *last = NULL;
	struct body b;

	for (const struct revision *r = revisions_next(state, c->ref, 0); r;
	     r = revisions_next(state, c->ref, r->number))
		last = has_chosen_images(state, r, chosen) ? r : last;
	if (last && last->outcome == REVISION_FAILED) {
		fail(c, 409, "these images have failed in revision %ju: push a corrected one",
		     last->number);
		return 1;
	}
	if (!has_chosen_images(state, NULL, chosen))
		return 0;
	body_begin(&b);
	json_write_raw(&b.w, SLICE("{}"));
	body_send(c, 200, &b);
	return 1;
}

enum api_outcome stack_images_set(struct call *c)
{
	struct event_request request = *c->request;
	struct errmsg msg = { "" };
	struct labels chosen = { NULL, 0 };
	struct body b;
	int status = stack_images_choose(c->turn->arena, c->turn->state, c->ref, c->query, &chosen,
					 &msg);

	if (status)
		return fail_text(c, status, "", &msg);
	if (!revision_log_find_newest(c) ||
	    (http_query_bool(c->query, "skip-failed") && skip_known_images(c, &chosen)))
		return API_REPLIED;
	body_begin(&b);
	json_open_object(&b.w);
	json_put_array(&b.w, "Requests");
	for (uint32_t i = 0; i < chosen.count; i++)
		write_image_update(c, &b.w, &chosen.items[i]);
	json_close_array(&b.w);
	json_close_object(&b.w);
	request.type = SLICE("application/json");
	request.body = arena_copy(c->turn->arena, buf_slice(&b.text));
	buf_done(&b.text);
	struct call batch = *c;

	batch.request = &request;
	return batch_run(&batch);
}
