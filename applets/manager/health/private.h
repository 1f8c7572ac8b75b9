/* private.h - the handlers of monitor.h, and what they share. Pure. Only for the API. */
#ifndef SB_APPLETS_MANAGER_HEALTH_PRIVATE_H
#define SB_APPLETS_MANAGER_HEALTH_PRIVATE_H
#include "applets/manager/api/private.h"
#include "applets/manager/health/monitor.h"
#include "applets/lib/model/web.h"

enum { LOAD_CPU, LOAD_MEMORY, LOAD_DISK, LOAD_KINDS };
enum { LOAD_HISTORY = 120 };	/* reports of a node: ten minutes */

struct load_history {
	struct session_load last;
	uint64_t count;				/* of all reports */
	uint8_t percents[LOAD_HISTORY][LOAD_KINDS];	/* used; a ring */
};

/* Returns the load that a ready node has reported, or NULL. */
const struct load_history *monitor_load_of(const struct monitor *m, const struct node *n);
/* GET /metrics/targets: all nodes, for Prometheus' http_sd_configs. With ?shard=1, only this
 * manager's part of them. */
enum api_outcome monitor_targets(struct call *c);

/*
 * GET /swarm/view: JSON objects, one in each line, with "type" and "id". First the nodes, services,
 * networks, secrets and configs; then {"type":"swarm"} with the health; with ?tasks the tasks; then
 * {"type":"ready"}. With ?follow, an object is sent again when it has changed, or with "gone", and
 * nodes and health every few seconds. The stream ends when the leader changes. With ?stale, a
 * manager without a leader answers. No line contains an environment, or a secret's or config's
 * data. Times are Unix milliseconds.
 *
 * With ?brief, a task that is otherwise like the last object is [id, slot, node, created, changed,
 * started, since], with its times counted from that object's: a quarter of the bytes.
 *
 * With ?placement=SERVICE, the answer has only that service's member of volumes/placement.h.
 *
 * A login for some stacks gets the nodes, and only what belongs to these stacks (api/scope.h).
 */
enum api_outcome view_open(struct call *c);
/* Marks an object as changed in all views. */
void view_note(struct monitor *m, enum object_kind kind, const char *id);
/* Ends all views at the next view_run, or frees them now. */
void view_lose_all(struct monitor *m);
void view_free_all(struct monitor *m);

/*
 * GET /swarm/health: {"problems": [{"severity", "rule", "object", "text"}], "status", "summary",
 * "leader"}. Severities: "critical", "warning", and "notice" for what may still mend itself. Rule
 * and object (an id) identify a problem, whose text may change. status: the worst severity, or "ok"
 * with notices only. leader: its node id, or "". A problem also has "services", the names of those
 * that it affects (affected.h). A large swarm's answer comes in pieces (health_run.h).
 */
enum health_severity { HEALTH_NOTICE, HEALTH_WARNING, HEALTH_CRITICAL };
/* The next step if a node is silent. The managers do not know why it is. */
#define HEALTH_CHECK_HOST "Check that host, and 'swarmbox logs' there"
enum api_outcome health_read(struct call *c);
/* On a worker: writes the problems of its own load, and returns their worst severity. */
enum health_severity health_write_own_load(struct call *c, struct json_writer *w,
					   const struct session_load *load);

struct lb_route;
struct payload;
/* Writes the member that ?routes=1 adds to the health, with an element for each host of a route:
 * "routes": [{"service", "route", "host", "certificates": [{"secret", "expires"}]}]. */
void route_certificates_write(struct call *c, struct json_writer *w);
/* Returns the names of the secrets with the route's chains for a host, in the route's arena. */
struct strings route_certificates_chains(const struct state *state, struct lb_route *route, const char *host);
/* Returns those of keyring_names without which all of the route's hosts work, likewise. */
struct strings route_certificates_spare_secrets(const struct state *state, struct lb_route *route);
/* Returns when a secret's first certificate expires, in Unix milliseconds. 0: it lacks one, or is
 * NULL. */
int64_t route_certificates_expiry_ms(const struct payload *secret);

enum api_outcome catalog_read(struct call *c);
/* Wakes the reads that wait for a change of that service; NULL: of any service. */
void catalog_changed(struct api *api, const char *service_id);

/* POST /swarm/act/SERVICE?do=restart, rollback, or scale&replicas=N; POST /swarm/act/NODE?do=drain,
 * pause, or active. A restart runs a job. */
enum api_outcome acts_run(struct call *c);

/* GET /swarm/usage/SERVICE,...: {TASK-ID: {"memory": bytes, "cpu": thousandths of a CPU}} of the
 * tasks whose programs run, as far as it is known. Each request makes the nodes measure for the
 * next request. */
enum api_outcome activity_usage(struct call *c);
/* GET /swarm/changes: the lines that GET /events has of the past. */
enum api_outcome activity_changes(struct call *c);

/* GET /swarm/logins: [struct web_login]. */
enum api_outcome logins_list(struct call *c);
/* POST /swarm/logins {"Hash", "Name", "Role", "Stacks", "Lifetime"}: a token for a program, else a
 * link, which has its author's name by default. */
enum api_outcome logins_create(struct call *c);
/* POST /swarm/logins/HASH?session=HASH: replaces a link by a session. */
enum api_outcome logins_redeem(struct call *c);
/* DELETE /swarm/logins/ID or NAME. */
enum api_outcome logins_remove(struct call *c);
/* DELETE /swarm/people/NAME: removes the logins with that name, and all that NAME has made. Answers
 * with their ids. */
enum api_outcome logins_revoke(struct call *c);
/* POST /swarm/logins/HASH/used: stores the time of a use. Only the page's own daemon sends it. */
enum api_outcome logins_note_use(struct call *c);
struct volume_rules;
/* Finds the tokens that are in use and expire soon; sets *object to each one's id. */
void logins_judge(const struct volume_rules *rules, const char **object);
/* Names the deploy tokens of each stack that a batch removes or creates. They outlast the stack, so
 * that `down` and `up` do not lock CI out. */
void logins_warn_of_tokens(struct call *c, const struct state *after);
#endif
