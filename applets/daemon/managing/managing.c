/* Steps the manager, and answers the other parts' questions about its state. See managing.h. */
#include "applets/daemon/host/safe_mode.h"
#include "applets/daemon/managing/disk.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "applets/manager/state/retained_specs.h"
#include "base/ascii.h"
#include "base/timefmt.h"
#include "applets/lib/engine/images/image_version.h"
#include "io/clock.h"
#include "applets/manager/state/state.h"
#include "applets/lib/model/older.h"

enum { AHEAD_NOTICE_S = 60 }; /* the clocks of hosts may differ by some seconds */

void managing_begin(struct managing *m, struct event *start)
{
	if (m->manager)
		committed_open(&m->committed, &m->node->dir.raft, manager_raft(m->manager),
			       &start->start);
}

void managing_step(struct managing *m, const struct event *ev, struct effects *fx)
{
	if (!m->manager) {
		local_node_step(m->local, ev, fx);
		return;
	}
	recorder_event(m->recorder, ev);
	manager_step(m->manager, ev, fx);
	recorder_effects(m->recorder, fx);
	safe_mode_note_step(manager_is_ready(m->manager), ev->now_ms);
	if (!manager_is_behind(m->manager))
		committed_note(&m->committed, manager_raft(m->manager));
}

const char *managing_find_older_node(const struct managing *m)
{
	if (!m->manager)
		return NULL;
	for (struct map_entry *e = state_first(manager_state(m->manager), OBJECT_NODE); e;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (node_is_older(n))
			return n->description.hostname ? n->description.hostname : n->meta.id;
	}
	return NULL;
}

const struct raft *managing_raft(const struct managing *m)
{
	return m->manager ? manager_raft(m->manager) : NULL;
}

const struct node *managing_own_node(const struct managing *m)
{
	return state_node(manager_state(m->manager), m->config->node.node_id);
}

size_t managing_node_count(const struct managing *m)
{
	return manager_state(m->manager)->objects[OBJECT_NODE].count;
}

bool managing_is_ready(const struct managing *m)
{
	if (m->node->founder)
		return manager_is_ready(m->manager) &&
		       managing_own_node(m)->status.state != NODE_UNKNOWN;
	return manager_is_ready(m->manager) || manager_only_reads(m->manager);
}

void managing_review_time(const struct managing *m, struct problems *problems)
{
	const int64_t clock_ns = clock_wall_ns();
	char words[TIME_TEXT_MAX];

	if (!m->manager)
		return;
	const struct leader_clock leader =
		manager_leader_clock(m->manager, clock_now_ms(), clock_ns);
	const int64_t ahead_ns = leader.now_ns + leader.ahead_ns - clock_ns;

	if (ahead_ns < AHEAD_NOTICE_S * SECOND_NS) {
		problems_clear(problems, PROBLEM_TIME_AHEAD, NULL);
		return;
	}
	duration_words(ahead_ns, words);
	words[0] = ascii_lower(words[0]);
	problems_set(problems, PROBLEM_TIME_AHEAD, NULL, words);
}

void managing_metrics(const struct managing *m, struct metrics *out)
{
	manager_metrics(m->manager, out);
}

const char *managing_unpinned(const struct managing *m, struct arena *a, struct slice service_id,
			      struct slice body, const char **login)
{
	const struct service *s =
		state_service(manager_state(m->manager), arena_str(a, service_id));
	const struct json *spec;

	if (!s || json_parse(a, body, &spec, NULL) < 0)
		return NULL;
	const char *image =
		json_text(a, json_get(json_get(spec, "TaskTemplate"), "ContainerSpec"), "Image");
	struct task_spec task = { .container_spec = &(struct container_spec){ .image = image } };
	const struct service_spec *earlier = retained_specs_fallback(s);

	if (!image_version_keep(a, &s->spec.task_template, &task) &&
	    !(earlier && image_version_keep(a, &earlier->task_template, &task)))
		return NULL;
	*login = s->registry_auth;
	return image;
}

struct engine_route managing_reach(const struct managing *m, struct arena *a,
				   const struct http_head *head,
				   struct engine_routing_origin origin)
{
	origin.node_id = m->config->node.node_id;
	if (m->manager) {
		origin.state = manager_state(m->manager);
		origin.has_leader = manager_is_ready(m->manager);
	}
	return engine_routing_find(a, origin, head);
}
