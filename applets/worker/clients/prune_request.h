/* prune_request.h - what the prunes of volumes, images and containers share: filters, calls and
 * answers. Pure.
 *
 * An engine prunes whatever no container uses. But a service between two tasks still needs its
 * volumes, and a rollback its images, and no filter lets the engine spare them by name. So the node
 * takes a client's prune itself. It waits until it knows what the swarm needs (prune.c), lists the
 * engine's objects, chooses by the engine's own rules, and removes them one by one (a file for each
 * kind). If it cannot learn what is needed, it refuses the prune.
 *
 * docs/reference/volumes.md and images.md have the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_CLIENTS_PRUNE_REQUEST_H
#define SB_APPLETS_WORKER_CLIENTS_PRUNE_REQUEST_H
#include "applets/worker/clients/clients.h"

enum prune_kind { PRUNE_OF_VOLUMES, PRUNE_OF_IMAGES, PRUNE_OF_CONTAINERS };

struct prune {
	struct arena arena; /* owns all that follows */
	uint64_t client;
	uint64_t end_ms; /* the end of the wait; also the id of the question to the leader */
	int version; /* the API version in the request, or 0 */
	enum prune_kind kind;
	const struct json *filters;
	enum { PRUNE_WAIT, PRUNE_USERS, PRUNE_LIST, PRUNE_MEASURE, PRUNE_REMOVE } step;
	struct strings chosen; /* the names to remove; the names of one image follow each other */
	struct strings removed; /* the volumes or containers removed so far */
	uint64_t *bytes; /* the size of each entry in `chosen` */
	uint32_t next; /* index in `chosen` */
	uint64_t reclaimed_bytes;
	int64_t until_ns; /* only images and containers older than this are removed */
	/* Only for images: */
	uint64_t asked_session; /* the session in which the leader was asked, or 0 */
	int is_answered;
	/* the images to keep: those that the swarm needs (keys of own_tags_of_need), and the ids of
	 * containers' images */
	struct map spared;
	const struct json **answers; /* the engine's answer to the removal of each chosen name */
};

/* Answers with an error or REPLY_BY_ENGINE, and ends the prune. */
void prune_request_refuse(struct pruner *pruner, int status, const char *why);
/* Ends the open JSON object with the reclaimed bytes, sends it, frees text, and ends the prune. */
void prune_request_answer(struct pruner *pruner, struct json_writer *writer, struct buf *text);
/* Calls the engine; prune_reply gets the answer. */
void prune_request_call(struct pruner *pruner, const char *method, const char *target);
/* Returns the text of one of a filter's values. */
struct slice prune_request_value(const struct json *item);
/* Returns 1 or 0 as Go reads a boolean; -1 for any other filter. */
int prune_request_truth(const struct json *filter);
/* Returns the name of a filter that the engine would refuse or we lack, or NULL. flag: the name of
 * the boolean filter. */
[[nodiscard]] const char *prune_request_find_bad_filter(struct pruner *pruner, const char *flag,
							int has_until);
/* Sets until_ns from a duration before now, Unix seconds, a time or a day. 0 or ERR_INVALID. */
[[nodiscard]] int prune_request_read_until(struct pruner *pruner);
/* Returns true if the filter `until` lets the prune take this image or container. */
bool prune_request_is_old(const struct pruner *pruner, const struct json *object);
/* Returns true if the filters `label` and `label!` let the prune take this object. */
bool prune_request_matches_labels(struct pruner *pruner, const struct json *object);

/* ---- node_volume_prune.c ---- */

/* Begins the prune. Call it once the leader has sent the node's tasks. */
void node_volume_prune_begin(struct pruner *pruner);
void node_volume_prune_reply(struct pruner *pruner, const struct event_engine_reply *ev);

/* ---- container_prune.c ---- */

/* Begins the prune. Call it once the leader has sent the node's tasks, or the wait is over. */
void container_prune_begin(struct pruner *pruner);
void container_prune_reply(struct pruner *pruner, const struct event_engine_reply *ev);

/* ---- image_prune.c ---- */

/* Returns true if the leader's list of needed images has arrived. Otherwise asks for the list, once
 * in each session. */
bool image_prune_is_informed(struct pruner *pruner);
void image_prune_begin(struct pruner *pruner);
void image_prune_reply(struct pruner *pruner, const struct event_engine_reply *ev);
#endif
