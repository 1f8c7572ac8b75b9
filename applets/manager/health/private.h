/* private.h - the handlers of monitor.h, and what they share. Pure. Only for the API. */
#ifndef SB_APPLETS_MANAGER_HEALTH_PRIVATE_H
#define SB_APPLETS_MANAGER_HEALTH_PRIVATE_H
#include "applets/manager/api/private.h"
#include "applets/manager/health/monitor.h"
#include "applets/lib/model/health_rules.h"
#include "applets/lib/model/web.h"

enum { LOAD_CPU, LOAD_MEMORY, LOAD_DISK, LOAD_KINDS };
enum { LOAD_HISTORY = 120 };	/* reports of a node: ten minutes */

struct load_history {
	struct session_load last;
	uint64_t count;				/* of all reports */
	uint8_t percents[LOAD_HISTORY][LOAD_KINDS];	/* used; a ring */
};

static inline uintptr_t restarts_of(const struct monitor *m, const char *service_id)
{
	return (uintptr_t)map_get(&m->restarts, slice_of(service_id));
}

/* Returns the load that a ready node has reported, or NULL. */
const struct load_history *monitor_load_of(const struct monitor *m, const struct node *n);
/* GET /metrics/targets: all nodes, for Prometheus' http_sd_configs. With ?shard=1, only this
 * manager's part of them. */
enum api_outcome monitor_targets(struct call *c);

/*
 * GET /swarm/health: {"problems": [{"severity", "rule", "object", "text"}], "status", "summary",
 * "leader"}. Severities: "critical", "warning", and "notice" for what may still mend itself. Rule
 * and object (an id) identify a problem, whose text may change. status: the worst severity, or "ok"
 * with notices only. leader: its node id, or "". A problem also has "services", the names of those
 * that it affects (affected.h). A large swarm's answer comes in pieces (health_run.h).
 * With ?projects-of=NODE-ID, the problems are those of project_entries_of_node.
 */
enum api_outcome health_read(struct call *c);
/* The next step if a node is silent. The managers do not know why it is. */
#define HEALTH_CHECK_HOST "Check that host, and 'swarmbox logs' there"
/* On a worker: writes the problems of its own load, and returns the status that they cause. */
enum severity health_write_own_load(struct call *c, struct json_writer *w,
					   const struct session_load *load);

struct lb_route;
struct payload;
/* Writes the member that ?routes=1 adds to the health, with an element for each host of a route:
 * "routes": [{"service", "route", "host", "certificates": [{"secret", "expires"}]}]. */
void route_certificates_write(struct call *c, struct json_writer *w);
/* Returns the names of the secrets with the route's chains for a host, in the route's arena. */
struct strings route_certificates_chains(const struct state *state, struct lb_route *route,
					 const char *host);
/* Returns those of keyring_names without which all of the route's hosts work, likewise. */
struct strings route_certificates_spare_secrets(const struct state *state, struct lb_route *route);
/* Returns when a secret's first certificate expires, in Unix milliseconds. 0: it lacks one, or is
 * NULL. */
int64_t route_certificates_expiry_ms(const struct payload *secret);

enum api_outcome catalog_read(struct call *c);
/* Wakes the reads that wait for a change of that service; NULL: of any service. */
void catalog_changed(struct api *api, const char *service_id);

struct volume_rules;
/* Finds the tokens that are in use and expire soon; sets *object to each one's id. */
void logins_judge(const struct volume_rules *rules, const char **object);
#endif
