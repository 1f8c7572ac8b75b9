/* Connects to the engine and compares its containers with our tasks, see private.h.
 *
 * Starting, and reconnecting after a failure, work in the same way: request the engine's version,
 * open the stream of events, list this node's networks and containers, and let every task continue
 * from its container's state. This never changes a running container. */
#include "applets/worker/lifecycle/lifecycle.h"
#include "docker/bridge.h"
#include <stdio.h>
#include <string.h>

enum { EVENTS_OVERLAP_S = 2 };	/* an old event causes an inspection, or a short "stopping" */

static void ask_engine(struct worker *w, enum engine_state state, struct docker_request request)
{
	uint64_t silence_ms = w->silent_ms ? w->now_ms - w->silent_ms : 0;

	if (silence_ms > request.timeout_ms)
		request.timeout_ms = silence_ms < ENGINE_SLOW_MS ? silence_ms : ENGINE_SLOW_MS;
	w->engine = state;
	call_start(w, CALL_ENGINE, NULL, &request, 0);
}

void engine_sync_probe(struct worker *w)
{
	w->engine_retry_ms = 0;
	ask_engine(w, ENGINE_VERSION, docker_version_request(&w->fx->arena));
}

/* Podman has neither labels nor plug-ins that change while it runs. */
static void ask_description(struct worker *w)
{
	struct docker_request request = docker_info_request(&w->fx->arena);

	if (w->versions.is_podman || w->now_ms < w->info_ms || call_find(w, w->info_call))
		return;
	w->info_ms = w->now_ms + ENGINE_INFO_MS;
	w->info_call = call_start(w, CALL_INFO, NULL, &request, 0);
}

void engine_sync_info(struct worker *w, const struct event_engine_reply *ev)
{
	struct node_description d;

	if (ev->status == 200 &&
	    docker_info_parse(&w->fx->arena, ev->body, w->config.hostname, &d, NULL) == 0)
		status_describe(w, &d);
}

static void review_memory_limits(struct worker *w)
{
	for (struct map_entry *e = map_first(&w->tasks); e && w->lacks_memory_limits;
	     e = map_next(e)) {
		const struct worker_task *t = e->value;
		const struct resources *r = t->running && t->spec ? t->spec->spec.resources : NULL;

		if (r && r->limits && r->limits->memory_bytes) {
			problems_set(&w->problems, PROBLEM_MEMORY_LIMIT, NULL, NULL);
			return;
		}
	}
	problems_clear(&w->problems, PROBLEM_MEMORY_LIMIT, NULL);
}

void engine_sync_check(struct worker *w)
{
	struct docker_request request = docker_check_request(&w->fx->arena, &w->versions);

	w->engine_check_ms = w->now_ms + ENGINE_CHECK_MS;
	ask_description(w);
	review_memory_limits(w);
	if (w->now_ms - w->engine_heard_ms < ENGINE_CHECK_MS || call_find(w, w->check_call))
		return;
	request.timeout_ms = ENGINE_HUNG_MS;
	w->check_call = call_start(w, CALL_ENGINE, NULL, &request, 0);
}

static void forget_calls(struct worker *w)
{
	call_cancel_all(w);
	attach_lost(w);		/* before the queues are emptied: it may queue a task */
	prune_lost(w);
	pulls_lost(w);
	w->quick_run = w->slow_run = (struct run_queue){ 0 };
	w->net_busy = NULL;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		t->queued = 0;
		task_hold(w, t);
	}
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e)) {
		struct task_bridge *n = e->value;

		n->checking = 0;
		n->retry_ms = 0;
	}
}

/* Stores why the engine does not answer ("": it does). Updates the status of all running tasks, and
 * of the node. */
static void set_why(struct worker *w, const struct errmsg *why)
{
	if (strcmp(why->text, w->engine_why.text) == 0)
		return;
	w->engine_why = *why;
	w->news = 1;
	if (why->text[0])
		effects_log(w->fx, LOG_WARNING, "the %s", why->text);
	else
		effects_log(w->fx, LOG_INFO, "the engine answers again");
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->state < TASK_COMPLETE)
			task_changed(w, t);
	}
}

/* Returns 1 if the task should run here and has not ended. */
static int is_wanted(const struct worker_task *t)
{
	return t->spec && !t->removed && !task_has_failed(t) &&
	       task_desired(t) <= TASK_COMPLETE && !task_is_attachment(t->spec);
}

/* Asks the kernel which containers run, because the engine does not answer. */
static void ask_processes(struct worker *w)
{
	struct buf lines;

	buf_init(&lines, PROCESSES_TEXT_MAX);
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (is_wanted(t) && t->pid > 0 && t->container[0])
			buf_printf(&lines, "%s %lld %s\n", t->id, (long long)t->pid, t->container);
	}
	effects_add(w->fx, EFFECT_PROCESSES)->processes.lines =
		arena_copy(&w->fx->arena, buf_slice(&lines));
	buf_done(&lines);
}

/* Marks the tasks whose process still runs. Returns their number. Sets *is_bound if such a task is
 * bound to its volumes. */
static uint32_t mark_living(struct worker *w, struct slice living, int *is_bound)
{
	uint32_t count = 0;

	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e))
		((struct worker_task *)e->value)->lives = 0;
	while (living.len) {
		struct slice line = slice_cut(&living, '\n');
		struct worker_task *t = task_get(w, slice_cut(&line, ' '));

		if (!t || !is_wanted(t))
			continue;
		t->lives = 1;
		*is_bound |= t->spec->awaits_check || t->spec->copy || duties_copy_task(w, t->spec);
		count++;
	}
	return count;
}

void engine_sync_processes(struct worker *w, struct slice living)
{
	uint64_t silence_ms = w->now_ms - w->silent_ms;
	uint32_t count;
	int is_bound = 0;

	if (w->engine != ENGINE_DOWN)
		return;		/* the engine answers again, and is more reliable */
	count = mark_living(w, living, &is_bound);
	/* That task cannot be stopped now: a move would lose all its writes since the last copy. */
	if (count == 0 || (silence_ms >= ENGINE_GRACE_LIVE_MS && !is_bound)) {
		effects_log(w->fx, LOG_WARNING, "the engine has been silent for %llu s: other "
			    "nodes should run this node's tasks",
			    (unsigned long long)silence_ms / 1000);
		w->gave_up = w->news = 1;
		return;
	}
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (is_wanted(t) && !t->lives)
			task_fail(w, t, "its process has ended, and the %s", w->engine_why.text);
	}
}

void engine_sync_lost(struct worker *w, struct slice why)
{
	struct errmsg text = { { 0 } };
	uint64_t grace_end_ms;

	errmsg_set(&text, 0, "engine does not answer: %.*s", SLICE_ARGS(why));
	set_why(w, &text);
	if (w->engine == ENGINE_UP && w->now_ms - w->engine_up_ms >= ENGINE_SETTLED_MS)
		w->engine_tries = 0, w->silent_ms = 0;
	if (!w->silent_ms)
		w->silent_ms = w->now_ms;
	w->engine = ENGINE_DOWN;
	/* Before the manager's first assignment, this node's tasks are not known. */
	if (w->settled && !w->gave_up && w->now_ms - w->silent_ms >= ENGINE_GRACE_MS)
		ask_processes(w);
	log_stream_end_all(w, "the engine does not answer");
	commands_end_all(w, "the engine does not answer");
	forget_calls(w);
	lines_done(&w->events);
	w->engine_retry_ms = w->now_ms + worker_backoff(w, w->engine_tries++,
		ENGINE_RETRY_MIN_MS, ENGINE_RETRY_MAX_MS);
	grace_end_ms = w->silent_ms + ENGINE_GRACE_MS;
	if (w->now_ms < grace_end_ms && w->engine_retry_ms > grace_end_ms)
		w->engine_retry_ms = grace_end_ms;
}

static void got_version(struct worker *w, const struct event_engine_reply *ev)
{
	struct docker_versions versions;
	struct errmsg msg = { { 0 } };

	if (docker_version_parse(&w->fx->arena, ev->body, &versions, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	w->versions = versions;
	effects_add(w->fx, EFFECT_ENGINE_VERSIONS)->engine_versions =
		(struct effect_engine_versions){ versions.lowest, versions.highest,
						 versions.is_podman };
	ask_engine(w, ENGINE_INFO, docker_info_request(&w->fx->arena));
}

static void got_info(struct worker *w, const struct event_engine_reply *ev)
{
	struct node_description d;
	struct docker_request events;
	const struct json *info;
	struct errmsg msg = { { 0 } };

	if (docker_info_parse(&w->fx->arena, ev->body, w->config.hostname, &d, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	status_describe(w, &d);
	if (json_parse(&w->fx->arena, ev->body, &info, NULL) == 0) {
		snprintf(w->engine_dir, sizeof(w->engine_dir), "%s",
			 json_text(&w->fx->arena, info, "DockerRootDir"));
		w->lacks_memory_limits = json_get(info, "MemoryLimit") &&
					 !json_is_true(json_get(info, "MemoryLimit"));
	}
	/* Open the stream before requesting the list, and let it begin a little earlier: so every
	 * change appears in one of the two. */
	events = docker_events_request(&w->fx->arena,
				       w->wall_ns / 1000000000 - EVENTS_OVERLAP_S);
	call_start(w, CALL_EVENTS, NULL, &events, 1);
	ask_engine(w, ENGINE_NETWORKS, bridge_list_request(&w->fx->arena));
}

static void got_networks(struct worker *w, const struct event_engine_reply *ev)
{
	struct list found;
	struct errmsg msg = { { 0 } };

	if (bridge_list_parse(&w->fx->arena, ev->body, &found, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e))
		((struct task_bridge *)e->value)->presence = NET_ABSENT;
	for (uint32_t i = 0; i < found.count; i++) {
		const struct bridge *b = LIST_AT(&found, struct bridge, i);
		int is_ours = b->network_id && slice_is(slice_of(b->node_id), w->config.node_id);
		struct task_bridge *n =
			is_ours ? bridge_add(w, slice_of(b->network_id), slice_of(b->name)) : NULL;

		if (!n)
			continue;
		n->presence = NET_PRESENT;
		data_plane_note_mtu(&w->plane, n->id, b->mtu);
		if (b->is_early && !w->versions.is_podman) {
			n->is_early = 1;
			n->early_step = NET_INSPECT;
			n->name = arena_str(&n->arena, slice_of(b->name));
		}
		if (w->settled && n->generation != w->generation)
			n->removed = 1;
	}
	host_networks_set(w, &found);
	w->net_check = 1;
	ask_engine(w, ENGINE_CONTAINERS, container_list_request(&w->fx->arena, w->config.node_id));
}

static void adopt_container(struct worker *w, const struct container *c)
{
	struct slice id = slice_of(c->task_id ? c->task_id : c->id);
	struct worker_task *t = task_get(w, id);

	/* Two containers with the label of one task. Their names prevent that, so a user has
	 * renamed this one. */
	if (t && t->listed)
		t = NULL;
	else if (!t)
		t = task_add(w, id);
	if (!t || strlen(c->id) > WORKER_ID_MAX) {
		effects_log(w->fx, LOG_WARNING, "ignoring container %.12s: %.*s has another one",
			    c->id, SLICE_ARGS(id));
		return;
	}
	memcpy(t->container, c->id, strlen(c->id) + 1);
	t->listed = 1;
	t->running = c->state == CONTAINER_RUNNING;
	t->ran = c->state != CONTAINER_CREATED;
	if (w->settled && t->generation != w->generation)
		t->removed = 1;
}

static void engine_up(struct worker *w)
{
	w->engine = ENGINE_UP;
	w->engine_up_ms = w->now_ms;
	w->info_ms = w->now_ms + ENGINE_INFO_MS;
	w->engine_check_ms = w->now_ms + ENGINE_CHECK_MS;
	kernel_check_firewall(w);
	duties_doubt(w);
	holdings_changed(w, 0);
	stock_changed(w);
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->listed && !(t->spec && task_is_attachment(t->spec))) {
			t->container[0] = '\0';
			t->running = 0;
		}
		task_hold(w, t);
	}
}

void engine_sync_settled(struct worker *w)
{
	if (w->engine != ENGINE_UP || w->quick || w->quick_run.first)
		return;
	w->gave_up = 0;
	set_why(w, &(struct errmsg){ { 0 } });
}

static void got_containers(struct worker *w, const struct event_engine_reply *ev)
{
	struct list found;
	struct errmsg msg = { { 0 } };

	if (container_list_parse(&w->fx->arena, ev->body, &found, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e))
		((struct worker_task *)e->value)->listed = 0;
	for (uint32_t i = 0; i < found.count; i++)
		adopt_container(w, LIST_AT(&found, struct container, i));
	engine_up(w);
}

void engine_sync_reply(struct worker *w, const struct event_engine_reply *ev)
{
	if (ev->status != 200) {
		engine_sync_lost(w, slice_of(docker_error(&w->fx->arena, ev->status, ev->body)));
		return;
	}
	switch (w->engine) {
	case ENGINE_VERSION:
		got_version(w, ev);
		break;
	case ENGINE_INFO:
		got_info(w, ev);
		break;
	case ENGINE_NETWORKS:
		got_networks(w, ev);
		break;
	case ENGINE_CONTAINERS:
		got_containers(w, ev);
		break;
	case ENGINE_DOWN:
	case ENGINE_UP:
		break;
	}
}

void engine_sync_events(struct worker *w, struct slice piece)
{
	struct docker_event event;
	struct slice line;

	lines_feed(&w->events, piece);
	while (lines_next(&w->events, &line)) {
		if (docker_event_parse(&w->fx->arena, line, &event) < 0)
			continue;
		if (event.image.len) {
			stock_event(w, &event);
			continue;
		}
		if (event.volume.len) {
			if (slice_is(event.action, "destroy") ||
			    slice_is(event.action, "remove"))	/* Podman */
				duties_doubt(w);
			holdings_event(w, event.volume);
			continue;
		}
		if (event.network.len) {
			host_networks_event(w, &event);
			bridge_event(w, &event);
		} else if (slice_is(event.node, w->config.node_id)) {
			task_event(w, &event);
		}
		if (!event.node.len)
			attach_event(w, &event);
	}
}
