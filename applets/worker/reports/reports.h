/* reports.h - tells the leader the tasks' statuses and usage, and the node's description and
 * problems. Pure.
 *
 * Each new session gets all but the usage again. Calls step_context.h, engine/, session/ and
 * tasks/, and reads network/ and bridges/. */
#ifndef SB_APPLETS_WORKER_REPORTS_H
#define SB_APPLETS_WORKER_REPORTS_H
#include "applets/worker/bridges/bridges.h"
#include "applets/worker/reports/route_answers.h"

struct status_reports {
	struct step_context *step;
	struct worker_engine *engine;
	struct worker_session *session;
	struct worker_tasks *tasks;
	const struct port_errors *ports;
	const struct worker_kernel *kernel;
	const struct bridges *bridges;
	const struct problems *unmanaged; /* points to the member `others` of struct unmanaged */
	int description_due;
	int left; /* this session has been told that the node has left */
	/* the problem lists' total change count at this session's last report */
	uint64_t problems_sent;
	int has_sent_problems; /* the last list of problems sent to the leader was not empty */
	/* the number and session of the last load report that was sent */
	uint64_t load_number, load_session;
	uint64_t sent_ms, report_ms;
	uint64_t session_ms; /* when this session began */
	uint64_t stopped_sent; /* a hash of the stopped tasks last reported to the leader */
};

struct usage_meter {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct arena arena; /* owns to_measure */
	struct strings to_measure; /* ids of tasks whose usage the manager wants */
	uint32_t measured; /* how many of those tasks are measured or being measured */
	bool is_traffic_due; /* the manager has asked for the requests of each service */
	struct route_answers answers;
};

/* ---- status.c: statuses and the description ---- */

/* Sets the node's description, except for its certificate, which worker_config provides. Copies
 * *d. */
void status_describe(struct status_reports *status, const struct node_description *d);
/* Sends reports that are due, or sets the timer for them. */
void status_flush(struct status_reports *status);
/* Sends all reports at once. */
void status_all(struct status_reports *status);
/* Reports everything again: a new leader may know nothing. */
void status_new_session(struct status_reports *status);

/* ---- problems.c: the node's list of problems ---- */

/* Sends the leader the worker's and the driver's problems, if they have changed. */
void problems_report(struct status_reports *status);

/* ---- usage.c: what tasks use ---- */

/* Measures the resource usage of these tasks, and reports each. Tasks that the leader requested
 * earlier come first. */
void usage_order(struct usage_meter *meter, const struct strings *task_ids);
/* Asks for lb's counters, and then reports the requests of each service. */
void usage_order_traffic(struct usage_meter *meter);
/* Handles EVENT_TRAFFIC. */
void usage_traffic(struct usage_meter *meter, struct slice lines);
void usage_reply(struct usage_meter *meter, const struct worker_task *t,
		 const struct event_engine_reply *ev);

/* ---- old_containers.c: the files of containers with RETENTION_KEPT ---- */

struct old_containers {
	struct map judged; /* task id -> the subject of its problem, or "" */
	uint64_t call, retry_ms;
	char task_id[WORKER_ID_MAX + 1]; /* the task that `call` is about */
	struct arena arena; /* owns `ignored` */
	struct strings ignored; /* the container's mount points; empty while `call` asks for them */
};

void old_containers_done(struct old_containers *old);
/* Asks the engine once for the changed files of each kept container, and clears outdated
 * problems. */
void old_containers_pump(struct old_containers *old, struct worker_tasks *tasks);
void old_containers_reply(struct old_containers *old, struct worker_tasks *tasks,
			  const struct event_engine_reply *ev);

/* ---- unmanaged.c: the containers of Docker's Compose on this node ---- */

struct unmanaged {
	/* the caller clears this when a container outside any service may have changed */
	int is_current;
	/* tasks, and tasks stopped through the engine, at the last listing */
	size_t task_count, stopped_count;
	uint64_t call;
	/* problems for Compose projects without tasks here, which may be unknown to the swarm */
	struct problems others;
	struct old_containers old; /* the other containers that no task runs */
};

/* Lists the engine's containers after a change. */
void unmanaged_pump(struct unmanaged *unmanaged, struct worker_engine *engine,
		    const struct worker_tasks *tasks);
void unmanaged_reply(struct unmanaged *unmanaged, const struct worker_tasks *tasks,
		     const struct event_engine_reply *ev);

/* ---- own_health.c ---- */

/* Implements worker_judge. */
uint32_t own_health_judge(const struct worker_tasks *tasks, const struct own_findings *f);
#endif
