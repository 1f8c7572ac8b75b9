/* autoscale.h - changes the number of replicas by what the tasks use. Pure. */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_AUTOSCALE_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_AUTOSCALE_H
#include "applets/manager/pass/pass.h"

struct assignments;
struct session_usage;

struct autoscaler {
	struct map tasks;	/* private: task id -> what it uses */
	struct map services;	/* private: id of a service that scales -> what it wanted before */
	int services_changed;	/* private */
	int counts_requests;	/* private: some service has a target for requests */
	int is_asking;		/* private: the nodes from next_node on have no order to measure */
	char next_node[ID_LEN + 1];
	int64_t next_ns;	/* private: when to decide again */
};

void autoscaler_init(struct autoscaler *a);
void autoscaler_done(struct autoscaler *a);
void autoscaler_note(struct autoscaler *a, const struct change *change);
/* Notes a task's usage at this time. The caller has checked that the node runs the task. */
void autoscaler_measured(struct autoscaler *a, const struct session_usage *now, int64_t wall_ns);
/* Notes a node's counters of requests at this time: struct session_traffic. */
void autoscaler_counted(struct autoscaler *a, const char *node_id, const struct list *traffic,
			int64_t wall_ns);
/* Changes the number of replicas where their usage says so, and asks the nodes for the next
 * measurements. */
void autoscaler_run(struct autoscaler *a, const struct assignments *sessions, struct pass *turn);
/* For the API: returns 0, or ERR_INVALID with msg for an invalid label. */
int autoscale_check(const struct service_spec *spec, struct errmsg *msg);
/* Before spec replaces stored: a service that scales by itself keeps its number of replicas.
 * Allocates in a. */
void autoscale_keep(struct arena *a, const struct service_spec *stored, struct service_spec *spec);
#endif
