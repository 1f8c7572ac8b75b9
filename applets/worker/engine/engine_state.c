/* Asks whether the engine answers, and keeps its description. See engine.h. */
#include "applets/worker/engine/engine.h"

void engine_state_ask(struct worker_engine *engine, enum engine_state state,
		      struct docker_request request)
{
	uint64_t silence_ms = engine->silent_ms ? engine->step->now_ms - engine->silent_ms : 0;

	if (silence_ms > request.timeout_ms)
		request.timeout_ms = silence_ms < ENGINE_SLOW_MS ? silence_ms : ENGINE_SLOW_MS;
	engine->state = state;
	call_start(engine, CALL_ENGINE, NULL, &request, 0);
}

void engine_sync_probe(struct worker_engine *engine)
{
	engine->retry_ms = 0;
	engine_state_ask(engine, ENGINE_VERSION, docker_version_request(engine->step->arena));
}

/* Asks the engine for its description again, when that is due. Podman is skipped, because it has
 * neither labels nor plug-ins that change while it runs. */
static void ask_description(struct worker_engine *engine)
{
	struct docker_request request = docker_info_request(engine->step->arena);

	if (engine->versions.is_podman || engine->step->now_ms < engine->info_ms ||
	    call_find(engine, engine->info_call))
		return;
	engine->info_ms = engine->step->now_ms + ENGINE_INFO_MS;
	engine->info_call = call_start(engine, CALL_INFO, NULL, &request, 0);
}

void engine_sync_check(struct worker_engine *engine)
{
	struct docker_request request =
		docker_check_request(engine->step->arena, &engine->versions);

	engine->check_ms = engine->step->now_ms + ENGINE_CHECK_MS;
	ask_description(engine);
	if (engine->step->now_ms - engine->heard_ms < ENGINE_CHECK_MS ||
	    call_find(engine, engine->check_call))
		return;
	request.timeout_ms = ENGINE_HUNG_MS;
	engine->check_call = call_start(engine, CALL_ENGINE, NULL, &request, 0);
}

struct template_node task_template_node(const struct worker_engine *engine)
{
	return (struct template_node){
		.id = engine->step->config.node_id,
		.hostname = engine->description.hostname,
		.os = engine->description.platform.os,
		.architecture = engine->description.platform.architecture,
	};
}

bool engine_state_describe(struct worker_engine *engine, const struct node_description *d)
{
	struct arena old;

	if (engine->described && model_equal(&node_description_table, d, &engine->description))
		return false;
	/* freed only after the copy, because d may point into it */
	old = engine->description_arena;
	arena_init(&engine->description_arena);
	engine->description = *(struct node_description *)model_copy(&engine->description_arena,
								     &node_description_table, d);
	arena_done(&old);
	engine->described = 1;
	return true;
}

/* On Docker, only the log driver json-file needs our size limit: other drivers have a limit of
 * their own, or no file. Podman does not report its default driver, and its other drivers ignore
 * the size. Docker's own log options apply only to its default driver. */
void engine_state_limit_log(const struct worker_engine *engine, struct task *t)
{
	const int *has_limit = engine->step->config.engine_limits_logs;
	const int is_podman = engine->versions.is_podman;
	struct arena *a = engine->step->arena;
	struct driver_config *d = arena_new(a, sizeof(*d));

	if (task_log_driver(t))
		*d = *task_log_driver(t);
	if (!slice_of(d->name).len)
		d->name = engine->log_driver;
	if (labels_get(&d->options, "max-size") ||
	    (!is_podman && strcmp(d->name, "json-file") != 0) ||
	    (has_limit && *has_limit && (is_podman || strcmp(d->name, engine->log_driver) == 0)))
		return;
	d->options = labels_with(a, &d->options, "max-size", is_podman ? "30m" : "10m");
	if (!is_podman && !labels_get(&d->options, "max-file"))
		d->options = labels_with(a, &d->options, "max-file", "3");
	t->spec.log_driver = d;
}

void engine_state_done(struct worker_engine *engine)
{
	arena_done(&engine->description_arena);
	lines_done(&engine->events);
}
