/* Implements health.h. */
#include "health.h"
#include "applets/manager/monitor/private.h"
#include "applets/manager/router/router.h"

enum { HEALTH_MAX = 1 << 20 };

static const char *health_of_swarm(struct sim *sim, struct arena *a)
{
	static const struct api_manager leader = { .leader = 1, .node_id = "" };
	struct api_context turn = { .state = &sim->checks.shadow,
				    .managers = &leader,
				    .arena = a,
				    .wall_ns = sim->checks.shadow.time_ns,
				    .ready = 1 };
	struct api *api = arena_new(a, sizeof(*api));
	struct json_writer w;
	const char *text;
	struct buf out;

	api_init(api, &sim->hosts[0].config);
	buf_init(&out, HEALTH_MAX);
	json_begin(&w, &out);
	health_write(&(struct call){ .api = api, .turn = &turn }, &w);
	text = arena_str(a, buf_slice(&out));
	buf_done(&out);
	api_done(api);
	return text;
}

int health_tells_loss(struct sim *sim, const char *name)
{
	const struct json *root = NULL, *problem;
	char id[ID_LEN + 1];
	struct arena a;
	int tells = 0;

	volume_id(name, id);
	arena_init(&a);
	(void)json_parse(&a, slice_of(health_of_swarm(sim, &a)), &root, NULL); /* else none */
	for (problem = json_first(json_get(root, "problems")); problem;
	     problem = json_next(problem))
		tells |= slice_is(json_string(json_get(problem, "rule")), "volume-loss") &&
			 slice_is(json_string(json_get(problem, "object")), id);
	arena_done(&a);
	return tells;
}
