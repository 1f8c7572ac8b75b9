/* request_list.h - open API requests, sorted by stage. Pure. */
#ifndef SB_APPLETS_MANAGER_REQUEST_LIST_H
#define SB_APPLETS_MANAGER_REQUEST_LIST_H
#include "applets/manager/state/entry.h"
#include "applets/lib/step/step.h"

/* Each request is in the list of one stage, in order of arrival there. */
enum request_stage {
	REQUEST_HELD,		/* a change that waits for the unfinished transaction */
	REQUEST_READING,	/* a read waits until its ticket is confirmed */
	REQUEST_PROPOSED,	/* its entry is in the log */
	REQUEST_STREAMING,	/* the API is answering it, at once or in pieces (only for other
				 * managers' clients: the API and the driver keep track of our
				 * own) */
	REQUEST_FORWARDED,	/* for the leader, whether already sent or not */
	REQUEST_RECEIVING,	/* the leader's answer comes in pieces */
	REQUEST_LOCAL,		/* a read confirmed by the leader: answered when we have applied the
				 * entry that it needs */
	REQUEST_STAGES,
};

struct request {
	struct request *next, *previous;	/* private */
	enum request_stage stage;		/* read */
	struct event ev;	/* owns its bytes; its times are those of its arrival */
	int kind;		/* kind of request, set by the caller */
	struct request_id uid;	/* the same in every try */
	struct address from;	/* the client */
	uint64_t number;	/* for a request at another manager: its number in the messages */
	/* READING: ticket. PROPOSED: index. FORWARDED: leader it was sent to, 0 = not sent. LOCAL:
	 * index that must be applied. */
	uint64_t place;
	uint64_t floor;		/* READING: the answer must include all entries up to this index */
	uint64_t pieces;	/* RECEIVING: how many have come after the answer's head */
	int is_recorded;	/* the audit log has its entry */
	int is_small;		/* private: has room for REQUEST_SMALL bytes */
};

struct request_list {
	struct request *first, *last;	/* read */
	uint32_t count;			/* read */
};

enum {
	REQUEST_SMALL = 640,	/* bytes included in each request: enough for most of them */
	/* Number of ended requests kept for reuse. Otherwise the allocator would return their pages
	 * to the kernel after each burst, and request them again for the next. */
	REQUEST_SPARES = 256,
};

struct requests {
	struct request_list stages[REQUEST_STAGES];	/* read */
	uint32_t count;		/* read: total of all stages; the caller limits it */
	uint64_t added;		/* read: number added since the start */
	struct request *spare;	/* private */
	uint32_t spare_count;	/* private */
};

void request_list_done(struct requests *q);
/* Copies the event and adds a request in the stage HELD. */
struct request *request_list_add(struct requests *q, const struct event *ev, int kind);
/* Moves the request to the end of another stage's list, or of its own. */
void request_list_move(struct requests *q, struct request *r, enum request_stage stage);
void request_list_end(struct requests *q, struct request *r);
/* Finds a request by its client, or by r->number. Returns NULL if the stage does not contain it. */
struct request *request_list_find(const struct requests *q, enum request_stage stage,
				  struct address from);
struct request *request_list_numbered(const struct requests *q, enum request_stage stage,
				      uint64_t number);
#endif
