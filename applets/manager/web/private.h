/* private.h - the handlers for the web page. Pure. Only for router/ and observers.c. */
#ifndef SB_APPLETS_MANAGER_WEB_PRIVATE_H
#define SB_APPLETS_MANAGER_WEB_PRIVATE_H
#include "applets/manager/health/private.h"
#include "applets/manager/web/web.h"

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

/* POST /swarm/act/SERVICE?do=restart, start, rollback, or scale&replicas=N; POST
 * /swarm/act/NODE?do=drain, pause, or active. A restart runs a job.
 *
 * With ?check= in the place of ?do=, a service's act changes nothing. The answer is its refusal, or
 * a change as in history/rollback_plan.h, with "ReplacesTasks" and "Warnings". */
enum api_outcome acts_run(struct call *c);

/* GET /swarm/usage/SERVICE,...: {TASK-ID: {"memory": bytes, "cpu": thousandths of a CPU}} of the
 * tasks whose programs run, as far as it is known. Each request makes the nodes measure for the
 * next request. */
enum api_outcome activity_usage(struct call *c);
/* GET /swarm/traffic: each route's requests, errors and response times in the last minute, summed
 * over the nodes (docs/reference/api.md). Each request makes the nodes report for the next one. */
enum api_outcome route_traffic_read(struct call *c);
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
/* Names the deploy tokens of each stack that a batch removes or creates. They outlast the stack, so
 * that `down` and `up` do not lock CI out. */
void logins_warn_of_tokens(struct call *c, const struct state *after);
#endif
