/* api_fake.h - the API with a state but without Raft: applies changes at once. Pure. */
#ifndef SB_UNIT_API_FAKE_H
#define SB_UNIT_API_FAKE_H
#include "applets/manager/api/api.h"

enum { API_FAKE_CLOCK_S = 1800000000 };	/* the host's clock; the swarm's time is 2 us */

struct api_fake {
	struct api api;
	struct state state;
	struct assignments dispatch;
	struct map returning;
	struct rng rng;
	struct arena arena;
	struct effects fx;
	uint64_t request;	/* id of the last request */
	uint64_t now_ms;
	int ready, locked;
	int alone;		/* the node has no state: a worker, or outside a swarm */
	struct api_manager managers[5];	/* initially only node1, the leader */
	uint32_t manager_count;
	enum api_outcome outcome;	/* result of the last request, like the next fields */
	struct seal_key unlock_key;	/* for API_UNLOCK */
	const struct swarm_entry *swarm;	/* for API_INIT and API_JOIN */
	int status;
	const char *type;	/* content type, "" if none */
	const char *headers;	/* additional header lines */
	const char *body;	/* NUL-terminated */
};

/* A state_apply watch that does nothing. */
void api_fake_no_watch(void *context, const struct change *change);

/* Creates a swarm with one manager, "node1" ("host1"), and its ingress network "ingress1". */
void api_fake_init(struct api_fake *f);
void api_fake_done(struct api_fake *f);
/* Sends a request; body may be NULL. Returns the status of the answer. */
int api_fake_call(struct api_fake *f, const char *method, const char *target, const char *body);
/* Sends a request and returns the answer's message ("" without a message). */
const char *api_fake_error(struct api_fake *f, const char *method, const char *target,
			   const char *body);
/* Returns the answer to a waiting request, like api_fake_call, if it is due; else 0. */
int api_fake_due(struct api_fake *f, uint64_t request);
/* Adds an object in its JSON form (MODEL_STORE) to the state. */
void api_fake_put(struct api_fake *f, enum object_kind kind, const char *json);
/* Returns a context without a request, for api_log and similar functions, and resets the
 * effects. */
struct api_context api_fake_turn(struct api_fake *f);
/* Parses the last answer; NULL if it is not JSON. */
const struct json *api_fake_json(struct api_fake *f);
#endif
