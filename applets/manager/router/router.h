/* router.h - the entrance of the API: finds each request's handler, and its manager. Pure.
 *
 *	api.c    the table of routes, versions, and the events that concern all open answers
 *	batch.c  several changes as one; has api.c run each of its requests
 *	audit_event.c  the author of each request, and its entry in the audit log
 *	old_clients.c  refuses what a swarmbox below LEVEL_OLDEST sends
 *	rollback.c  restores a revision of a stack, as such a batch
 *
 * This folder calls the handlers in web/, health/, history/ and api/, which never call back.
 */
#ifndef SB_APPLETS_MANAGER_ROUTER_ROUTER_H
#define SB_APPLETS_MANAGER_ROUTER_ROUTER_H
#include "applets/manager/api/api.h"

void api_init(struct api *api, const struct manager_config *config);
void api_done(struct api *api);
/* On a worker: stores the agent's report, which is all that the API can show about the node. */
void api_self(struct api *api, const struct session_report *report);

/* Which manager answers a request, and from which state. */
enum api_place {
	API_HERE,	/* any manager, from its current state, which may be old */
	API_READ,	/* any manager, from a state that contains everything acknowledged before
			 * the request */
	API_AGENTS,	/* the leader, from such a state, because it has the agents' sessions */
	API_KEY,	/* like API_AGENTS, for its entry in the audit log; where no leader can
			 * store that, like API_READ */
	API_STREAM,	/* the leader, at once: it only needs a stream that is open there */
	API_CHANGE,	/* the leader; fills a transaction, one at a time */
	API_COMMAND,	/* the leader; API_KV, or an error at once */
};

enum api_place api_place(const struct event_request *request);
/* Returns 1 if the client accepts an old state, in case there is no leader. */
int api_may_be_stale(const struct event_request *request);
/* Returns 1 if the client says that its previous read has confirmed this manager's state. */
int api_is_confirmed(const struct event_request *request);
/* Returns the route with number i; "{}" represents its variable segment. 0, or ERR_NOT_FOUND if i
 * is too large. */
int api_route(uint32_t i, const char **method, const char **pattern, enum api_place *place);

/* Handles an EVENT_REQUEST for which api_serves returned 1. */
enum api_outcome api_request(struct api *api, struct api_context *turn,
			     const struct event_request *request);
/* The client has received all pieces so far: more of a list may follow. */
void api_sent(struct api *api, struct address request);
/* The client has disconnected: ends its stream, list or waiting read. */
void api_gone(struct api *api, struct api_context *turn, struct address request);
/* The session has ended: ends its commands and its parts of log streams. */
void api_session_down(struct api *api, struct api_context *turn, struct address session);
/* Returns 1 if the answer includes the engine's answer to the same request. The caller then passes
 * that answer as the request's body (empty if the engine does not answer). path: where to ask the
 * engine, in a. */
int api_adds_engine(struct arena *a, struct slice method, struct slice target, struct slice *path);
/*
 * Returns 1 if the API answers this request, so its body must be read first; 0 if the request goes
 * to the engine; ERR_NOT_FOUND if it belongs to the swarm's API, but users may not send it.
 */
int api_serves(struct slice method, struct slice target);
/* The same without the requests that only a manager itself makes. */
int api_serves_client(struct slice method, struct slice target);

/* Connects the waiting reads with this state. To be called when the state is created or replaced
 * (by a snapshot): then all waiting reads are answered, whether their key changed or not. */
void api_watch(struct api *api, struct state *state);
/* We are no longer the leader: ends all log streams and commands. */
void api_lost(struct api *api, struct api_context *turn);
/* Returns 1 if api_due or api_follow has something to do; usually they have not. */
int api_is_due(const struct api *api, uint64_t now_ms);
/* To be called after each step: answers waiting reads whose key has changed or whose time is up, as
 * many as fit. */
void api_due(struct api *api, struct api_context *turn, uint64_t now_ms);
/* Returns when api_due or api_listings is due, for the step's timer: 0 = never, 1 = now. */
uint64_t api_deadline(const struct api *api);

/* Fills the turn's empty transaction with the rollback of a failed revision, or else with the
 * reason why it cannot be undone. */
void rollback_failed(struct api *api, const struct api_context *context, const struct revision *r);

/* ---- only for this folder ---- */

struct call;
/* Finds and runs the handler. */
enum api_outcome call_run(struct call *c);
/* Sets the call's author, and its deed as far as the route tells. action may be NULL. */
void audit_event_begin(struct call *c, const char *pattern, const char *action);
/* Names a batch's deed by what its draft has changed in the call's transaction. */
void audit_event_name_batch(struct call *c, const struct draft *draft);
/* Records or logs the deed. first_effect: the number of effects before the handler ran. */
void audit_event_end(struct call *c, enum api_outcome outcome, uint32_t first_effect);
/* Runs the batch in the request's body. The first may return API_UNFINISHED; the second takes one
 * step. */
enum api_outcome batch_post(struct call *c);
enum api_outcome batch_run(struct call *c);
/* b may be NULL. Reads no object of the state. */
void batch_free(struct batch *b);
/* Runs an array of requests against a draft of the call's state, and proposes that draft. */
enum api_outcome batch_apply(struct call *c, struct draft *draft, const struct json *requests);
enum api_outcome rollback_run(struct call *c);
#endif
