/* health_answer.h - the answer of GET /swarm/health. Pure.
 *
 * The leader writes a large swarm's answer in pieces, so the problems, the routes and the summary
 * each have a table. A worker answers in the same form, about itself. answer.h has the rules for
 * absent strings and open enums; the strings that may stay NULL here say so.
 */
#ifndef SB_MODEL_HEALTH_ANSWER_H
#define SB_MODEL_HEALTH_ANSWER_H
#include "applets/lib/model/problem.h"
#include "applets/lib/model/table.h"

/* Its rule, object and subject identify a problem, whose text may change. */
struct problem_answer {
	struct slice severity_text;
	int severity; /* enum severity */
	const char *rule;
	const char *object; /* an id, or "" */
	const char *subject; /* the subject of a problem that a node has reported; else NULL */
	const char *text;
	struct strings *services; /* names of the affected services; NULL in a worker's answer */
	struct strings volumes; /* the stored names of the affected volumes */
	/* Set only in the summary problem of a project whose host is lost or drained: the project's
	 * name, and the problems of its services and volumes that the summary replaces (struct
	 * problem_answer). */
	const char *project;
	struct list details;
	/* after decoding: the whole problem, which a web hook gets unchanged */
	const struct json *json;
};

struct certificate_answer {
	const char *secret;
	int64_t expires_ms; /* Unix time, or 0 if the secret has no certificate */
};

/* One host of a route that the managers serve. */
struct route_answer {
	const char *service, *route;
	const char *host; /* "*": any */
	struct list certificates; /* struct certificate_answer */
};

struct health_summary {
	uint64_t level; /* the swarm's feature level (level.h) */
	struct slice status_text;
	int status; /* enum severity */
	const char *text; /* "3 nodes, 12 services" */
	const char *leader; /* the leader's node id; "" if there is none; NULL from a worker */
};

/* Zeroed, it has no problems and no routes. */
struct health_answer {
	struct list problems; /* struct problem_answer */
	struct list routes; /* struct route_answer; only with ?routes=1 */
	struct health_summary summary;
};

extern const struct table health_answer_problem_table, health_answer_route_table,
	health_answer_summary_table;

/* Returns "ok", "notice", "warning" or "critical". */
const char *health_answer_severity_name(enum severity severity);
/* Decodes into a, and never fails. The result borrows from the object, which may be NULL. */
struct health_answer health_answer_decode(struct arena *a, const struct json *object);
#endif
