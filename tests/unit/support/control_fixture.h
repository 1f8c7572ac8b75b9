/* control_fixture.h - a swarm without a manager: state, control loops and simulated agents. Pure.
 *
 * tests/sim runs whole swarms, with at most nine hosts. Here a test can have hundreds of nodes and
 * thousands of tasks, and nodes of any kind.
 *
 * Time passes only in world_pass. After every action, the loops and the agents run until nothing
 * changes. The trace gets one line for each task that has changed since its last line (tasks are
 * called t1, t2, ... in order of creation):
 *
 *	<seconds> t1 web.1 n1 running want running[: err]
 *	<seconds> t1 gone
 *	<seconds> web completed: update completed
 */
#ifndef SB_UNIT_CONTROL_FIXTURE_H
#define SB_UNIT_CONTROL_FIXTURE_H
#include "applets/manager/dispatch/assignments.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/lib/model/settings.h"

enum { WORLD_TASKS_MAX = 4000 };

struct world_task {
	char id[ID_LEN + 1];
	char line[256];		/* its last line in the trace */
	int gone;
};

struct world {
	struct state state;
	struct orchestrator control;
	struct assignments dispatch;
	struct rng rng;
	struct arena arena;	/* scratch memory of one pass */
	struct effects fx;	/* from the last assignments_run */
	struct buf trace;
	int64_t start_ns, now_ns, next_ns;
	uint64_t index;
	int quiet;		/* write no trace */
	unsigned refuse;	/* refuse one of this many transactions; 0 = none */
	int agents_stop;	/* agents ignore orders to stop */
	struct map lines;	/* service id -> last line of its update (char *) */
	struct world_task tasks[WORLD_TASKS_MAX];
	uint32_t task_count;
};

struct world *world_new(uint64_t seed);
void world_free(struct world *w);
/* Returns the trace since the last call. */
const char *world_trace(struct world *w);

/* Adds a ready node with 4 CPUs and 8 GiB; its id and hostname are the name. */
void world_node(struct world *w, const char *name);
void world_node_state(struct world *w, const char *name, int state, int availability);
void world_put_node(struct world *w, const struct node *n);
void world_put(struct world *w, enum object_kind kind, const void *object);
void world_node_remove(struct world *w, const char *name);
/* The id is the name. subnet NULL: from the pool. */
void world_network(struct world *w, const char *name, const char *subnet, int ingress);
void world_network_delete(struct world *w, const char *name);
/* Adds or changes a secret called "key". replaced: another one has its name now. */
void world_secret(struct world *w, const char *id, int replaced);
/* Specs are ServiceSpec JSON without Name; the id is the name. Returns 0 or the error of
 * allocate_ports. */
int world_create(struct world *w, const char *name, const char *spec, struct errmsg *msg);
int world_update(struct world *w, const char *name, const char *spec, struct errmsg *msg);
/* Sets the service's start_after (model/service.h). */
void world_order(struct world *w, const char *name, const char *after);
void world_scale(struct world *w, const char *name, uint64_t replicas);
void world_remove(struct world *w, const char *name);

/*
 * Agents run each task at once, up to its desired state. The image chooses the result: "bad" is
 * rejected, "crash" fails before it runs, "once" ends with status 0 as soon as it has run. A task
 * that restarts in place follows its wish; there "crash" keeps restarting, and "ill" is unhealthy.
 */
void world_end(struct world *w, uint32_t task, int state);
const struct task *world_task(struct world *w, uint32_t task);
const struct service *world_service(struct world *w, const char *name);
/* Lets time pass; runs the loops whenever they are due. */
void world_pass(struct world *w, int64_t seconds);
/* Runs until nothing changes. All functions above call it. */
void world_settle(struct world *w);
/* Simulates a new leader: forgets everything that is not in the state. */
void world_new_leader(struct world *w);
#endif
