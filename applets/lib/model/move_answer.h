/* move_answer.h - the managers' answers about moves of projects and volumes, about drains, and
 * about the copy with which a project fails over. Pure.
 *
 * answer.h has the rules for absent strings and open enums. A `host` is a node's hostname.
 */
#ifndef SB_MODEL_MOVE_ANSWER_H
#define SB_MODEL_MOVE_ANSWER_H
#include "applets/lib/model/table.h"

/* A service with a setting that is not known to work on the target. */
struct need_answer {
	const char *service, *need;
};

/* POST /swarm/projects/NAME/move, and POST /swarm/volumes/NAME/move. A volume that moves by itself
 * has only `node_id`, `host`, `from` and `is_unchanged`. */
struct move_answer {
	struct strings projects; /* the projects that share data, and so move together */
	const char *node_id, *host; /* the target */
	/* the data's previous host; "" if there is no data, or if a move is already under way */
	const char *from;
	struct list needs; /* struct need_answer */
	struct strings services, volumes; /* the names of the services and volumes that move */
	int is_deployed; /* the project has services; else the request chooses its first host */
	int is_unchanged; /* nothing moves */
	/* The target has old data that may have newer writes, and keeps it. Also set when a single
	 * volume moves. */
	int keeps_old_data;
};
/* move_answer_project_table can decode both answers. */
extern const struct table move_answer_project_table, move_answer_volume_table;

/* GET /swarm/projects/NAME/move */
struct move_progress {
	int state; /* enum project_move_state; a name that is not known counts as moving */
	const char *node_id, *host; /* the target */
	const char *step; /* what happens now, in words */
	const char *err; /* why the project has not moved */
};
extern const struct table move_answer_progress_table;

/* The possible outcomes for a service, in the order in which a drain reports them. An unknown name
 * is decoded as OUTLOOK_OTHER. */
enum outlook_kind {
	OUTLOOK_OTHER,
	OUTLOOK_STOPS,
	OUTLOOK_BLOCKED, /* only in a drain: the service should move, cannot, and runs on */
	OUTLOOK_MOVES, /* it moves with its data; in an outage, to the host of its copy */
	OUTLOOK_ELSEWHERE, /* another node gets a new task */
	OUTLOOK_KINDS,
};

/* What becomes of a service if its node is drained, or dies. */
struct outlook {
	struct slice kind_text;
	int kind; /* enum outlook_kind */
	const char *host; /* for OUTLOOK_MOVES */
	const char *reason;
	/* data or a host-dependent setting keeps it there, until an operator moves it */
	int is_held;
};

/* An element of GET /nodes/NODE/forecast. */
struct forecast_answer {
	const char *service_id, *name;
	struct outlook drain, outage;
	int is_with_project; /* in a drain, the service waits until its whole project can leave */
	const char *project; /* the service's Compose project; absent for other services */
};
extern const struct table move_answer_forecast_table;

/* What must move. An unknown name is decoded as PLANNED_OTHER. */
enum planned_kind { PLANNED_OTHER, PLANNED_PROJECT, PLANNED_VOLUME };

/* An element of GET /nodes/NODE/moves: something that must leave the node. */
struct planned_move {
	struct slice kind_text;
	int kind; /* enum planned_kind */
	const char *name; /* the name of the project, or of one of the volumes that move together */
	int is_in_use;
	const char *node_id, *host; /* the target; absent if no node can take it */
	const char *obstacle; /* why no node can take it */
};
extern const struct table move_answer_planned_table;

/* An element of GET /swarm/rebalance. */
struct rebalance_move {
	const char *project;
	const char *from; /* the hostname of its current node */
	const char *node_id, *host; /* the target */
	const char *hold; /* why only an operator may make this move */
};
extern const struct table move_answer_rebalance_table;

/* A volume that the project's copy has, or will have. */
struct copied_part {
	const char *name;
	int is_in_use;
	int is_whole; /* a complete copy has been made */
	uint64_t *bytes; /* NULL: not measured */
	const char *peer; /* the host of its copy; absent until one is chosen */
	uint64_t *peer_free_bytes; /* NULL: not known */
	const char *err; /* the error of the last attempt to copy */
};

/* Something that keeps the project, or one of its services, from failing over. */
struct copy_gap {
	const char *text;
	int is_unintended;
};

/* GET /swarm/projects/NAME/copy */
struct copy_answer {
	int has_data; /* the services mount something that could be copied */
	struct list parts; /* struct copied_part */
	struct list gaps; /* struct copy_gap */
};
extern const struct table move_answer_copy_table;
#endif
