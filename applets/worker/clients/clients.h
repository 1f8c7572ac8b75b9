/* clients.h - the requests of local clients that the worker answers instead of the engine. Pure.
 *
 * Each request gets one answer, also if the engine fails. Calls step_context.h, engine/, session/,
 * tasks/, bridges/ and transfers/. */
#ifndef SB_APPLETS_WORKER_CLIENTS_H
#define SB_APPLETS_WORKER_CLIENTS_H
#include "applets/worker/transfers/transfers.h"

struct attach_requests {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct bridges *bridges;
	struct attach_request *first; /* clients that wait for a container's address */
	/* The Docker Compose project that was last warned about, and the earliest time to warn
	 * again. */
	char warned_project[64];
	uint64_t warn_again_ms;
};

struct pruner {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct duties *duties;
	struct prune *prune; /* a client's request, or NULL */
};

/* ---- attach.c: users' containers in the swarm's networks ---- */

/* Returns 1 for a request that may put a container into a network of the swarm, or out of it. */
int attach_serves(struct slice method, struct slice target);
/* Handles a request for which attach_serves returned 1. */
void attach_take(struct attach_requests *attach, const struct event_request *ev);
/* Advances each waiting request by one step. */
void attach_pump(struct attach_requests *attach);
void attach_reply(struct attach_requests *attach, struct attach_request *r,
		  const struct event_engine_reply *ev);
/* Handles an engine event about a container outside any service, which may have left a network of
 * the swarm. */
void attach_event(struct attach_requests *attach, const struct docker_event *event);
/* After losing the engine: refuses the requests that it had received, and repeats the other calls
 * later. */
void attach_lost(struct attach_requests *attach);
/* Returns 1 if a client's request waits for this task. */
int attach_is_wanted(const struct attach_requests *attach, const char *task_id);
void attach_done(struct attach_requests *attach);

/* ---- attached.c: a user's container that is in such a network ---- */

/* Ends a task whose container is no longer in its network, so that the managers can use the address
 * again. */
void attach_end(struct bridges *bridges, struct worker_task *t);
/* Checks whether a container outside any service still has the address that task t reserves for
 * it. */
void attached_inspected(struct bridges *bridges, struct worker_task *t, const struct container *c);

/* ---- prune.c: a client prunes volumes, images or containers ---- */

/* Returns true for a request that prunes volumes, images or containers. */
bool prune_serves(struct slice method, struct slice target);
/* Returns true for a prune of the build cache, which is the last request of `docker system
 * prune`. */
bool prune_is_of_cache(struct slice method, struct slice target);
/* Passes a prune of the build cache to Docker. Podman caches in images and lacks this route, so its
 * client is told that nothing was deleted. */
void prune_cache(struct pruner *pruner, const struct event_request *ev);
/* Handles a request for which prune_serves returned 1. */
void prune_take(struct pruner *pruner, const struct event_request *ev);
/* Begins or refuses a prune request that is waiting. */
void prune_pump(struct pruner *pruner);
void prune_reply(struct pruner *pruner, const struct event_engine_reply *ev);
/* After losing the engine: refuses a request that has begun. */
void prune_lost(struct pruner *pruner);
void prune_done(struct pruner *pruner);
/* Handles the leader's list of needed images, which image_prune.c has asked for. */
void image_prune_needed(struct pruner *pruner, const struct session_needed *needed);

/* ---- client_reply.c: answers ---- */

/* Answer a client: with JSON, and with an error's text. */
void client_reply_json(struct step_context *step, uint64_t client, int status, struct slice body);
void client_reply_error(struct step_context *step, uint64_t client, int status, const char *why);
#endif
