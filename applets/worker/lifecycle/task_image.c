/* The steps in which a task gets its image. See lifecycle.h. */
#include "applets/worker/lifecycle/lifecycle.h"
#include <stdio.h>
#include <string.h>

/* Returns the name under which the engine may have the task's image. A pushed image has our tag,
 * unless a client has brought it, or the engine's prune has taken the tag. */
static const char *image_to_inspect(struct lifecycle *life, const struct worker_task *t)
{
	const char *id = task_image_id(t->spec);
	const char *key = own_tags_of_id(life->step->arena, OWN_TAG_PUSHED, id);

	if (t->sought_tag == OWN_TAG_PULLED)
		key = own_tags_of_pull(life->step->arena, t->spec->spec.container_spec->image);
	if (t->sought_tag == OWN_TAG_LENT)
		key = own_tags_of_loan(life->step->arena, t->spec->service_id, &t->spec->spec);
	if (key && !t->looks_for_id)
		return own_tags_reference(life->step->arena, key);
	return id ? retained_local_id(life->retained, id) : t->spec->spec.container_spec->image;
}

static enum readiness look_for_image(struct lifecycle *life, struct worker_task *t)
{
	const char *image = image_to_inspect(life, t);

	task_observe(life->tasks, t, TASK_PREPARING);
	if (!image || !*image) {
		errmsg_set(&t->why, 0, "the service names no image");
		return NEED_FAILS;
	}
	const struct docker_request request = image_inspect_request(life->step->arena, image);

	t->call = call_start_task(life->engine, t, &request, 0);
	return NEED_WAITS;
}

static void saw_pushed_image(struct lifecycle *life, struct worker_task *t,
			     const struct image *found)
{
	int was_id = t->looks_for_id;

	t->origin = found->origin;
	t->looks_for_id = t->origin == IMAGE_MISSING && !was_id;
	errmsg_set(&t->why, 0, "no node has the pushed version");
	if (t->looks_for_id) {
		task_image_to(life->tasks, t, IMAGE_STEP_LOOK);
	} else if (t->origin == IMAGE_MISSING && t->has_fetched) {
		pulls_reject(life->pulls, t, "it was removed at once");
	} else if (t->origin == IMAGE_MISSING) {
		task_image_to(life->tasks, t, IMAGE_STEP_FETCH);
	} else {
		if (was_id)
			retained_hold(life->retained, task_image_id(t->spec));
		snprintf(t->image_id, sizeof(t->image_id), "%s",
			 *found->id ? found->id : task_image_id(t->spec));
		pulls_admit(life->pulls, t, found->architecture);
	}
}

void task_image_adopt(struct lifecycle *life, struct worker_task *t)
{
	if (t->image_id[0] || !t->listed_image[0] || !t->spec || !task_image_id(t->spec))
		return;
	memcpy(t->image_id, t->listed_image, sizeof(t->image_id));
	retained_hold(life->retained, task_image_id(t->spec));
}

void task_image_reply(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev)
{
	struct image found = { .origin = IMAGE_MISSING, .id = "" };

	if (ev->status == 200)
		found = image_parse(life->step->arena, ev->body,
				    t->spec->spec.container_spec->image,
				    image_store_of(&life->engine->versions));
	if (t->image_step == IMAGE_STEP_COMPARE)
		pulls_compare(life->pulls, t, found.architecture);
	else if (ev->status != 200 && ev->status != 404)
		task_deny(life->tasks, t, "%s",
			  docker_error(life->step->arena, ev->status, ev->body));
	else if (task_image_id(t->spec))
		saw_pushed_image(life, t, &found);
	else if (t->has_fetched)
		pulls_after_fetch(life->pulls, t, &found);
	else if (pulls_is_current(life->pulls, t, found.origin))
		pulls_admit(life->pulls, t, found.architecture);
	else
		task_image_to(life->tasks, t, IMAGE_STEP_PULL);
}

static void ask_registry(struct lifecycle *life, struct worker_task *t)
{
	const enum pull_outcome outcome = pulls_ask(life->pulls, t);

	if (outcome == PULL_WAIT)
		return;
	if (outcome == PULL_FETCH && life->step->config.transfer_port)
		task_image_to(life->tasks, t, IMAGE_STEP_FETCH);
	else if (outcome == PULL_FETCH && t->origin == IMAGE_MISSING)
		pulls_reject(life->pulls, t, t->why.text);
	else
		pulls_admit(life->pulls, t, NULL);
}

static void look_at_running_image(struct lifecycle *life, struct worker_task *t)
{
	const char *image = pulls_running_image(life->pulls, t);

	if (!image) {
		pulls_compare(life->pulls, t, NULL);
		return;
	}
	const struct docker_request request = image_inspect_request(life->step->arena, image);

	t->call = call_start_task(life->engine, t, &request, 0);
}

enum readiness task_image_need(struct lifecycle *life, struct worker_task *t)
{
	switch (t->image_step) {
	case IMAGE_STEP_LOOK:
		return look_for_image(life, t);
	case IMAGE_STEP_PULL:
		ask_registry(life, t);
		return NEED_WAITS;
	case IMAGE_STEP_FETCH:
		image_transfers_fetch(life->duties, t);
		return NEED_WAITS;
	case IMAGE_STEP_COMPARE:
		look_at_running_image(life, t);
		return NEED_WAITS;
	case IMAGE_STEP_DONE:
		break;
	}
	return NEED_IS_READY;
}
