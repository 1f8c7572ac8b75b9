/* Connects to the engine and compares its containers with our tasks, see private.h.
 *
 * Starting, and reconnecting after a failure, work in the same way: request the engine's version,
 * open the stream of events, list this node's networks and containers, and let every task continue
 * from its container's state. This never changes a running container. */
#include "applets/worker/private.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/engine/docker_info.h"
#include <stdio.h>
#include <string.h>

enum {
	ENGINE_RETRY_MIN_MS = 100,
	ENGINE_SETTLED_MS = 5000,	/* after this time the engine counts as stable: a later
					 * failure starts with the shortest retry */
	EVENTS_OVERLAP_S = 2,	/* an old event causes an inspection, or a short "stopping" */
};

static int keeps_containers(const struct worker *w, const struct json *info)
{
	return w->engine.versions.is_podman || json_is_true(json_get(info, "LiveRestoreEnabled"));
}

void engine_sync_info(struct worker *w, const struct event_engine_reply *ev)
{
	struct node_description d;
	const struct json *info;

	if (ev->status != 200 ||
	    docker_info_parse(w->step.arena, ev->body, w->step.config.hostname, &d, NULL) < 0 ||
	    json_parse(w->step.arena, ev->body, &info, NULL) < 0)
		return;
	status_describe(&w->status, &d);
	w->engine.keeps_containers = keeps_containers(w, info);	/* a reload changes that */
	w->engine.ends_containers = !w->engine.keeps_containers;
}

static void forget_calls(struct worker *w)
{
	call_cancel_all(&w->engine);
	attach_lost(&w->attach); /* before the queues are emptied: it may queue a task */
	prune_lost(&w->pruner);
	pulls_lost(&w->pulls);
	task_events_lost(&w->tasks);
	bridge_lost(&w->bridges);
}

/* Stores why the engine does not answer ("": it does). Updates the status of all running tasks, and
 * of the node. */
static void set_why(struct worker *w, const struct errmsg *why)
{
	if (strcmp(why->text, w->engine.why.text) == 0)
		return;
	w->engine.why = *why;
	w->session.news = 1;
	if (why->text[0])
		effects_log(w->step.fx, LOG_WARNING, "the %s", why->text);
	else
		effects_log(w->step.fx, LOG_INFO, "the engine answers again");
	for (struct map_entry *e = map_first(&w->tasks.all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->state < TASK_COMPLETE)
			task_changed(&w->tasks, t);
	}
}

void engine_sync_lost(struct worker *w, struct slice why)
{
	struct errmsg text = { { 0 } };
	uint64_t grace_end_ms;

	errmsg_set(&text, 0, "engine does not answer: %.*s", SLICE_ARGS(why));
	set_why(w, &text);
	if (w->engine.state == ENGINE_UP && w->step.now_ms - w->engine.up_ms >= ENGINE_SETTLED_MS)
		w->engine.tries = 0, w->engine.silent_ms = 0;
	if (!w->engine.silent_ms)
		w->engine.silent_ms = w->step.now_ms;
	w->engine.state = ENGINE_DOWN;
	/* Before the manager's first assignment, this node's tasks are not known. */
	if (w->session.settled && !w->engine.gave_up)
		silent_engine_ask_processes(&w->life);
	log_stream_lose_engine(&w->logs);
	commands_end_all(&w->commands, "the engine does not answer");
	forget_calls(w);
	lines_done(&w->engine.events);
	w->engine.retry_ms = w->step.now_ms + worker_backoff(&w->step, w->engine.tries++,
		ENGINE_RETRY_MIN_MS, ENGINE_RETRY_MAX_MS);
	grace_end_ms = w->engine.silent_ms + ENGINE_GRACE_MS;
	if (w->step.now_ms < grace_end_ms && w->engine.retry_ms > grace_end_ms)
		w->engine.retry_ms = grace_end_ms;
}

static void got_version(struct worker *w, const struct event_engine_reply *ev)
{
	struct docker_versions versions;
	struct errmsg msg = { { 0 } };

	if (docker_version_parse(w->step.arena, ev->body, &versions, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	w->engine.versions = versions;
	effects_add(w->step.fx, EFFECT_ENGINE_VERSIONS)->engine_versions =
		(struct effect_engine_versions){ versions.lowest, versions.highest,
						 versions.is_podman };
	engine_state_ask(&w->engine, ENGINE_INFO, docker_info_request(w->step.arena));
}

static void got_info(struct worker *w, const struct event_engine_reply *ev)
{
	struct node_description d;
	struct docker_request events;
	const struct json *info;
	struct errmsg msg = { { 0 } };

	if (docker_info_parse(w->step.arena, ev->body, w->step.config.hostname, &d, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	status_describe(&w->status, &d);
	if (json_parse(w->step.arena, ev->body, &info, NULL) == 0) {
		snprintf(w->engine.dir, sizeof(w->engine.dir), "%s",
			 json_text(w->step.arena, info, "DockerRootDir"));
		snprintf(w->engine.log_driver, sizeof(w->engine.log_driver), "%s",
			 json_text(w->step.arena, info, "LoggingDriver"));
		w->engine.remaps_users = docker_has_security_option(info, "name=userns");
		problems_clear(&w->step.problems, PROBLEM_ROOTLESS, NULL);
		if (docker_has_security_option(info, "name=rootless")) {
			problems_set(&w->step.problems, PROBLEM_ROOTLESS, NULL, NULL);
			effects_log(w->step.fx, LOG_WARNING, "this node: %s",
				    problem_kinds[PROBLEM_ROOTLESS].cause);
		}
		w->engine.keeps_containers = keeps_containers(w, info);
		w->engine.lacks_memory_limits = json_get(info, "MemoryLimit") &&
						!json_is_true(json_get(info, "MemoryLimit"));
	}
	/* Open the stream before requesting the list, and let it begin a little earlier: so every
	 * change appears in one of the two. */
	events = docker_events_request(w->step.arena,
				       w->step.wall_ns / 1000000000 - EVENTS_OVERLAP_S);
	call_start(&w->engine, CALL_EVENTS, NULL, &events, 1);
	engine_state_ask(&w->engine, ENGINE_NETWORKS, bridge_list_request(w->step.arena));
}

static void got_networks(struct worker *w, const struct event_engine_reply *ev)
{
	struct list found;
	struct errmsg msg = { { 0 } };

	if (bridge_list_parse(w->step.arena, ev->body, &found, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	bridge_adopt(&w->bridges, &found);
	engine_state_ask(&w->engine, ENGINE_CONTAINERS,
			 container_list_request(w->step.arena, w->step.config.node_id));
}

static void engine_up(struct worker *w)
{
	/* A restart that turns live-restore on or off ends the containers, too. */
	if (w->engine.has_left && (w->engine.ends_containers || !w->engine.keeps_containers))
		w->engine.since_ns = w->step.wall_ns;
	w->engine.ends_containers = !w->engine.keeps_containers;
	w->engine.has_left = 0;
	w->engine.state = ENGINE_UP;
	w->unmanaged.is_current = 0;
	w->engine.up_ms = w->step.now_ms;
	w->engine.info_ms = w->step.now_ms + ENGINE_INFO_MS;
	w->engine.check_ms = w->step.now_ms + ENGINE_CHECK_MS;
	kernel_check_firewall(&w->kernel);
	duties_doubt(&w->duties);
	volume_report_changed(&w->volumes, 0);
	retained_changed(&w->retained);
}

void engine_sync_settled(struct worker *w)
{
	if (w->engine.state != ENGINE_UP || w->engine.quick || w->tasks.quick_run.first)
		return;
	w->engine.gave_up = 0;
	set_why(w, &(struct errmsg){ { 0 } });
}

static void got_containers(struct worker *w, const struct event_engine_reply *ev)
{
	struct list found;
	struct errmsg msg = { { 0 } };

	if (container_list_parse(w->step.arena, ev->body, &found, &msg) < 0) {
		engine_sync_lost(w, slice_of(msg.text));
		return;
	}
	task_events_adopt(&w->tasks, &found);
	engine_up(w);
}

void engine_sync_reply(struct worker *w, const struct event_engine_reply *ev)
{
	if (ev->status != 200) {
		engine_sync_lost(w, slice_of(docker_error(w->step.arena, ev->status, ev->body)));
		return;
	}
	switch (w->engine.state) {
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

	lines_feed(&w->engine.events, piece);
	while (lines_next(&w->engine.events, &line)) {
		if (docker_event_parse(w->step.arena, line, &event) < 0)
			continue;
		if (event.image.len) {
			retained_event(&w->retained, &event);
			continue;
		}
		if (event.volume.len) {
			if (slice_is(event.action, "destroy") ||
			    slice_is(event.action, "remove"))	/* Podman */
				duties_doubt(&w->duties);
			volume_report_event(&w->volumes, event.volume);
			continue;
		}
		if (event.network.len) {
			host_networks_event(&w->bridges, &event);
			bridge_event(&w->bridges, &event);
		} else if (slice_is(event.node, w->step.config.node_id)) {
			task_event(&w->tasks, &event);
		}
		if (!event.node.len)
			attach_event(&w->attach, &event);
		if (!event.node.len && !event.network.len)
			w->unmanaged.is_current = 0;
	}
}
