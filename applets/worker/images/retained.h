/* stock.h - the images that this node holds for the swarm, by our tags (docker/own_tags.h). Pure.
 *
 * The node tells the leader which of them it has, and the leader answers with the images services
 * need (TRANSFER_KEEP). The node tags these, and removes its other tags after a while. The engine
 * deletes an image with its last tag, unless a container uses it.
 */
#ifndef SB_APPLETS_WORKER_RETAINED_H
#define SB_APPLETS_WORKER_RETAINED_H
#include "base/map.h"
#include "step/step.h"
#include "crypt/sha256.h"
#include "docker/own_tags.h"

enum {
	STOCK_UNUSED_MS = 60000, /* a tag stays so long without a need: the leader answers sooner */
	STOCK_LIST_MS = 30000, /* between two lists, while the node has or needs such images */
	STOCK_NAME_SIZE = 512, /* a repository has at most 255 bytes, and a tag 128 */
};

enum stock_call {
	STOCK_LIST,
	STOCK_TAG,
	STOCK_CHECK, /* whether a named key's image still has the name */
	STOCK_LOOK, /* the same, for an unused key */
	STOCK_USERS, /* lists the containers of that name */
	STOCK_UNNAME, /* removes that name */
	STOCK_REMOVE,
};

struct worker;

/* Zeroed at first; private. */
struct stock {
	struct map tags; /* key -> what the last list has shown */
	struct map needed; /* keys from the leader */
	struct map to_tag, to_remove; /* keys */
	struct map to_check; /* named keys: a build or a pull may have taken the name */
	enum stock_call asked;
	char key[OWN_TAG_SIZE]; /* of that call */
	char name[STOCK_NAME_SIZE]; /* for STOCK_USERS */
	uint64_t call;
	uint64_t list_ms; /* when to list the tags; 0: not needed */
	int is_known; /* a list has arrived */
	int is_due; /* the report may have changed */
	uint64_t session; /* of the last report, */
	uint8_t sent[SHA256_LEN]; /* and its digest */
};

void stock_done(struct stock *s);
/* Takes the keys of TRANSFER_KEEP from the leader's list of struct transfer. */
void stock_assign(struct worker *w, const struct list *transfers);
/* Gives our tag to a pushed image that the engine knows only by its id. */
void stock_hold(struct worker *w, const char *id);
/* Lists the tags again, and reports any change. */
void stock_changed(struct worker *w);
/* Handles an engine's event about an image. */
void stock_event(struct worker *w, const struct docker_event *event);
void stock_reply(struct worker *w, const struct event_engine_reply *ev);
/* Makes the next call, and sends the report if it is due. */
void stock_pump(struct worker *w);
/* Returns when stock_pump must run although nothing has happened; 0: never. */
uint64_t stock_due_ms(struct worker *w);
#endif
