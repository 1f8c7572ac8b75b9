/* monitor.h - shows the swarm's health to people and to monitoring programs. Pure.
 *
 *	health.c	GET /swarm/health: what is wrong now; it applies the files named *_rules.c
 *	monitor.c	keeps what the state lacks: the nodes' load and problems
 *	crashes.c, degraded.c, failing_routes.c    remember since when something has gone wrong
 *	metrics.c	the swarm's metrics, and the targets for Prometheus
 *	catalog.c	GET /v1/catalog/, /v1/health/: services and tasks, like Consul's
 *
 * ../observers.c passes the state's changes on to this folder and to ../web/.
 * Nothing in struct monitor is replicated: a new leader begins a new history of the load.
 * This folder calls history/, api/ and the folders below them.
 *
 * These rules of `health` give notices:
 *
 * - `label`: A label `swarmbox.*` is unknown or wrong.
 * - `token`: A token that has been used expires within 14 days.
 * - `version`, `level`: The nodes have different versions; something keeps the swarm's level down.
 * - `installed`: A manager's installed swarmbox is older than its data.
 * - `backup-cover`, `backup-drill`: Data is not covered by the backups; this swarm is a drill.
 * - `sealed`: The swarm is a sealed drill; it does not start a service.
 * - `movable`: Without a manager, an autonomous worker would start only a part of a stack.
 * - `behind`: An autonomous node is down, and has missed a change of its tasks or an upgrade.
 * - `traefik`: A service has Traefik's labels, and neither `lb` nor a Traefik serves them.
 * - `replicas`: An advancing roll-out replaces replicas, or no node suits a global service.
 * - `image`: An image that only a rollback needs is gone.
 * - `schedule`: An outage has prevented a run of a job with `swarmbox.schedule.missed=skip`.
 * - `route_host`, `route_port`: Two stacks have one host without a label; a port in host mode keeps
 *   routes from some nodes.
 * - `guard`: A service without routes has an unused middleware.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_MONITOR_H
#define SB_APPLETS_MANAGER_HEALTH_MONITOR_H
#include "applets/manager/health/view_health.h"
#include "applets/manager/health/failing_routes.h"
#include "applets/manager/health/node_problems.h"
#include "applets/manager/state/state.h"
#include "applets/lib/model/session.h"

struct api;
struct api_context;
struct metrics;

struct monitor {
	struct failing_routes failing;
	struct node_problems problems;	/* all below is private */
	struct map loads;	/* node id -> struct load_history */
	struct map restarts;	/* service id -> number */
	struct map crashes;	/* see crashes.h */
	struct map shortfalls;	/* see degraded.h */
	struct map absences;	/* node id -> int64_t of monitor_absent */
	struct map stopped;	/* ids of tasks: see monitor_stopped */
	struct map usages;	/* id of a task that a page has shown -> what it uses */
	struct map figures;	/* node id -> its routes' figures, once a page has asked for them */
	struct map viewers;	/* struct address -> struct viewer */
	uint64_t catalog_index;	/* log index of the catalog's last change; 0: not known */
	struct view_health health;	/* of the viewers that see all stacks */
};

void monitor_init(struct monitor *m);
void monitor_done(struct monitor *m);
/* Observes a change of the state. is_live: 0 while a starting manager replays its log. */
void monitor_note(struct api *api, const struct state *state, const struct change *change,
		  int is_live);
/* Forgets everything about an earlier leadership, and ends the views. */
void monitor_reset(struct monitor *m);
/* The same when a snapshot has replaced the state. */
void monitor_restart(struct monitor *m, const struct state *state);
/* Notes since when this leader has no session with a node, in the swarm's ns; 0: it has one. */
void monitor_absent(struct monitor *m, const char *node_id, int64_t since_ns);
/* Stores a report of a node that the state has. Ignores impossible numbers. */
void monitor_load(struct monitor *m, const char *node_id, const struct session_load *load);
/* Forgets what a node has reported in its last session, and notes its return. */
void monitor_new_session(struct monitor *m, const struct state *state, const char *node_id);
/* Takes a report with a load, problems or answers, of a node that the state has. */
void monitor_condition(struct monitor *m, const struct pass *turn, const char *node_id,
		       const struct session_report *report);
/* Replaces the list of this node's tasks whose containers do not run, while there is no leader.
 * Leaves out the services that run: after a power cut, the state may lack their newest tasks. */
void monitor_stopped(struct monitor *m, const struct state *state,
		     const struct session_report *report);
/* Stores what a task uses, if a page has asked for it. */
void monitor_usage(struct monitor *m, const struct session_usage *usage, uint64_t now_ms);
/* Stores the figures of a node's routes, if a page has asked for them. */
void monitor_figures(struct monitor *m, const char *node_id, const struct session_figures *report,
		     uint64_t now_ms);
/* Writes the metrics of the swarm as a whole. ahead_ns: how far the swarm's time is ahead of this
 * host's clock, by which the times are written. */
void monitor_metrics(const struct monitor *m, const struct state *state, int64_t ahead_ns,
		     struct metrics *out);
#endif
