/* private.h - shared by the API's handlers. Pure. Only for api/ and the folders above it.
 *
 * A handler gets a call. It either replies (the reply_* and fail functions return API_REPLIED, so a
 * handler can end with `return fail(...)`), or fills call->turn->txn and ends with reply_later.
 */
#ifndef SB_APPLETS_MANAGER_API_PRIVATE_H
#define SB_APPLETS_MANAGER_API_PRIVATE_H
#include "applets/lib/cli/author.h"
#include "applets/manager/api/api.h"
#include "applets/manager/state/kv_view.h"
#include "codec/json.h"
#include "http/url.h"
#include "applets/lib/model/condition.h"

enum {
	API_BODY_MAX = 8 << 20,	/* bytes of an answer or of one piece: twice the largest object */
	PAYLOAD_USERS_SHOWN = 20,	/* names in one error text */
};

#define INVALID_ARGUMENT "rpc error: code = InvalidArgument desc = "
#define FAILED_PRECONDITION "rpc error: code = FailedPrecondition desc = "
#define UNIMPLEMENTED "rpc error: code = Unimplemented desc = "
#define ALREADY_EXISTS "rpc error: code = AlreadyExists desc = "
#define PERMISSION_DENIED "rpc error: code = PermissionDenied desc = "
#define UNKNOWN "rpc error: code = Unknown desc = "
#define LOCKED "Swarm is encrypted and needs to be unlocked before it can be used. Please use " \
	"\"docker swarm unlock\" to unlock it."
#define OUT_OF_SEQUENCE UNKNOWN "update out of sequence"

/* What a request does, for the audit log (audit.h). Each text may be NULL. */
struct deed {
	const char *action;	/* NULL: the request leaves no entry */
	const char *object, *stack;
	const char *detail;	/* follows the result */
	const struct service *service;	/* as an update leaves it, in the arena; or NULL */
	int is_read;		/* only a refusal is noted */
};

struct call {
	struct api *api;
	struct api_context *turn;
	const struct event_request *request;
	struct address from;	/* who gets the answer */
	struct slice query;	/* of the target, unchanged */
	const char *ref;	/* the path's variable part, decoded; NULL without such a part */
	int version;		/* the request's API version, as a number of http_path_version; 0 =
				 * ours */
	int resumed;		/* the request has already waited: answer it now */
	enum object_kind kind;	/* for payloads.c: secret or config, depending on the path */
	struct author author;
	struct deed deed;
	struct strings warnings;	/* for the answer: warnings.h */
	const struct traefik_shared *shared;	/* see deploy_routes_shared */
	const struct claims *claims;	/* see deploy_routes_claims */
	struct list covered;	/* coverage_all, once a list of volumes has needed it */
	struct pass *placement;	/* see placement_view */
	/* For a part of a batch; else NULL: */
	const struct state *before;	/* the state without the batch's changes */
	const char *about;		/* precedes each error text */
	const struct json *body;
	uint64_t claim_turn;		/* claims_next_turn of `before` */
	struct pools *pools;		/* of the draft: see allocate_first_virtual_ips */
};

static inline const char *text_or(const char *text, const char *other)
{
	return text && *text ? text : other;
}

/* ---- call.c: replies ---- */

/* Replies with {"message": ...}. */
enum api_outcome fail(struct call *c, int status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
enum api_outcome fail_not_ready(struct call *c);
/* Passes the request to the engine of the client's node. */
enum api_outcome ask_engine_instead(struct call *c);
enum api_outcome fail_text(struct call *c, int status, const char *prefix,
			   const struct errmsg *msg);
/* Sets the reply for when the transaction is applied; text: JSON or NULL, in the arena. */
enum api_outcome reply_later(struct call *c, int status, const char *text);

/* Sends a copy of the body as the next piece of an answer, and returns that effect. */
struct effect_reply_chunk *reply_piece(struct effects *fx, struct address request,
				       struct slice body, int more);
/* Sends an order to the agent of that session. */
void order_node(struct effects *fx, struct address session, const struct session_order *order);

/* A JSON body while it is written. */
struct body {
	struct buf text;
	struct json_writer w;
};
void body_begin(struct body *b);
/* Sends the body and frees it. */
enum api_outcome body_send(struct call *c, int status, struct body *b);
/* Like reply_later; frees the body. */
enum api_outcome body_later(struct call *c, int status, struct body *b);
/* Writes an object, followed by additional members (JSON text without braces, or empty). */
void body_object(struct body *b, const struct table *table, const void *object,
		 struct slice members);

/* ---- call.c: requests ---- */

/* Returns 1 if this node is in no swarm. */
int is_outside(const struct call *c);

/* Returns 1 for an object that remains only until its last task has ended. */
int is_going(enum object_kind kind, const void *object);
/* Reads the request's body. Returns 0, or -1 after replying with an error. */
int read_body(struct call *c, const struct json **root);
/* Compares ?version= with the stored version. Returns 0, or -1 after replying with an error. */
int check_version(struct call *c, const char *noun, uint64_t stored);
/* Returns a query parameter, or "". In the arena. */
const char *query_text(struct call *c, const char *name);
/* Returns the node's hostname, or else its id. */
const char *monitor_node_name(const struct node *n);
/* Returns the stack that an object with these labels belongs to, or NULL. */
const char *monitor_stack(const struct labels *labels);

/* ---- lookup.c ---- */

/* Returns the object that c->ref names, and makes it the deed's. NULL after replying with an error,
 * also if the author may not reach it (scope.h). */
const void *find_object(struct call *c, enum object_kind kind);
/* Returns the whole name of the first object that the author may see, and that its stack calls
 * `ref`; or NULL. */
const char *find_whole_name(const struct call *c, enum object_kind kind, const char *ref);
/* Like find_object for any text, but without a reply: NULL with *status and msg. */
const void *resolve(struct call *c, enum object_kind kind, const char *ref, int *status,
		    struct errmsg *msg);

/* ---- managers.c, quorum.c ---- */

/* Returns the leader among the managers, or NULL. */
const struct api_manager *monitor_leader(const struct api_context *turn);
/* Counts the nodes that are managers, and those that are reachable. */
void count_managers(const struct api_context *turn, int *all, int *reachable);
/* Returns the addresses of the managers that do not answer, as "A, B". In the turn's arena. */
const char *managers_away(const struct api_context *turn);

/* ---- filters.c ---- */

struct filter {
	const char *key, *value;
};

struct filters {
	struct filter *items;
	uint32_t count;
};

/* Reads ?filters=; allowed: keys, ending with NULL; NULL allows all. Returns 0, or -1 after
 * replying with an error. */
int filters_read(struct call *c, const char *const *allowed, struct filters *f);
/* Checks that the key has only these values (ending with NULL). Returns 0, or -1 after replying
 * with Docker's error: status 400 for an engine's objects, 500 for the swarm's. */
int filters_check(struct call *c, const struct filters *f, const char *key,
		  const char *const *values, int status);
int filters_have(const struct filters *f, const char *key);
/* Return 1 if the filters do not contain the key, or if one of its values equals the text (_exact),
 * is a prefix of it (_prefix), or occurs in it (_within). */
int filters_exact(const struct filters *f, const char *key, const char *text);
int filters_prefix(const struct filters *f, const char *key, const char *text);
int filters_within(const struct filters *f, const char *key, const char *text);
/* The same for a key whose values are among filters_truths. */
int filters_truth(const struct filters *f, const char *key, int truth);
extern const char *const filters_truths[];
/* Returns 1 if the labels contain every value, "key" or "key=value". */
int filters_labels(const struct filters *f, const char *key, const struct labels *labels);

/* Copies the filters with their strings. */
struct filters filters_copy(struct arena *a, const struct filters *f);

/* ---- listing.c: long arrays, sent in pieces ---- */

struct listing;
/* Writes elements to l->body while listing_has_room. Returns 1 if there are more, 0 after the last
 * one. */
typedef int listing_write(struct call *c, struct listing *l);
/* Writes the object if it matches the filters. */
typedef void listing_object(struct call *c, struct body *b, const void *object,
			 const struct filters *f);

struct listing {
	struct listing *next, *previous;	/* private, as all up to `arena` */
	struct address request;
	int is_due;		/* the client has received all pieces: the next one may follow */
	uint32_t looks, piece_bytes;
	listing_write *write;
	struct arena arena;	/* for the list's writer */
	struct body body;	/* for the list's writer to write to */
	const char *end;	/* text after the array, set by the caller */
	void *context;		/* for the list's writer; in `arena` */
	/* lists of objects: private */
	struct strings stacks;	/* of the author */
	enum object_kind kind;
	listing_object *object;
	struct filters filters;
	char after[ID_LEN + 1];	/* all objects below this key are already in the list */
	size_t after_len;
	const char *owner;	/* NULL, or an id of that kind: lists only its tasks */
	/* lists of pairs: kv.c */
	struct kv_view view;
	struct slice separator;
	struct buf last;	/* the last key written */
};

struct listing *listing_new(struct call *c, listing_write *write);
/* For a piece of a long answer: makes the view of the earlier pieces the call's placement_view, if
 * the state is still the same. Else each piece would study a whole project. */
void listing_resume_view(struct call *c);
/* Ends the piece, and takes the view from the call. Frees the view unless more pieces follow. */
void listing_pause_view(struct call *c, bool has_more);
void listing_release_view(struct api *api);
/* Returns 1 if the piece has room for one more element. To be called exactly once before each
 * element. */
int listing_has_room(struct listing *l);
/* Replies with the first piece, and takes over the list. headers: additional header lines, or
 * empty. */
enum api_outcome listing_reply(struct call *c, struct listing *l, struct slice headers);
/* Returns a list of all objects of a kind that the author may reach, for listing_reply. */
struct listing *listing_objects(struct call *c, enum object_kind kind, const struct filters *f,
				listing_object *object);
/* Limits a list of tasks to those of one service or node. */
void listing_only_of(struct listing *l, enum object_kind owner, const char *id);
/* Replies with a list of all objects of a kind. */
enum api_outcome listing_of(struct call *c, enum object_kind kind, const struct filters *f,
			      listing_object *object);
void listings_done(struct listings *all);
void listings_sent(struct listings *all, struct address request);
void listings_gone(struct listings *all, struct address request);

/* ---- validate.c ---- */

/* Return 0, or an HTTP status with the whole error text in msg. */
int validate_name(const char *name, struct errmsg *msg);
int validate_service(struct call *c, const struct service_spec *spec, struct errmsg *msg);
/* Returns the spec that the request replaces, or NULL. Earlier versions accepted mistakes, such as
 * misspelt labels and constraints, which must not block an update. */
const struct service_spec *replaced_spec(const struct call *c);

/* ---- service_spec.c ---- */

/* Reads the spec from the body, adds defaults and checks it. Returns 0, or -1 after replying with
 * an error. */
int service_spec_read(struct call *c, struct service_spec *spec);
/* Returns 1 if the client expects ServiceSpec.Networks where it has put them, until an update. */
int knows_old_networks(const struct call *c);
/* Finds the spec's published ports. Returns 0, or -1 after replying with an error. */
int service_endpoint(struct call *c, const struct service *old,
		     const struct service_spec *spec, struct endpoint *endpoint);
/* Adds the defaults that `docker service inspect` shows for missing values (insertDefaults). */
void service_spec_show_defaults(struct arena *a, struct service_spec *spec);

/* ---- containers.c ---- */

/* Returns the query for the engine's part of container_tasks. In a. */
struct slice containers_engines_query(struct arena *a, struct slice query);

/* ---- service_status.c ---- */

struct service_counts {
	uint64_t running, desired, completed;	/* as in Docker's ServiceStatus */
	uint64_t active;	/* tasks that should run */
	uint64_t well;		/* slots that are ready (model/condition.h) */
	uint64_t succeeded;	/* replicas of a one-off service that have exited with 0 */
	uint64_t stopped;	/* other replicas that a user has stopped */
	uint64_t due;		/* slots that should run now, also those not created yet */
};
/* Returns true for a global task whose node has joined, but never reported: it is not due yet. */
bool service_task_is_early(const struct state *state, const struct task *t);
/* Returns the service's slots with the tasks of all its specs, but only of a job's last run. */
struct conditions service_slots(struct arena *a, const struct state *state,
				const struct service *s);
struct service_counts service_count(const struct state *state, const struct service *s);
/* Returns "replicated", "global", "replicated-job" or "global-job". */
const char *service_mode_name(const struct service *s);

/* ---- service_change.c ---- */

/* A job runs when it is created, and once more after each change of what it runs; with a schedule
 * only if the client forces it. Returns the status of that run; for other services NULL. stored:
 * the service before the change, or NULL. */
struct job_status *service_next_run(struct call *c, const struct service *stored,
				    const struct service_spec *spec);
/* Puts a changed service. rollback: a user wants the previous spec back. */
void service_change(struct call *c, const struct service *stored, const struct service_spec *spec,
		    const struct endpoint *endpoint, int rollback);

/* ---- group_rules.c: what a new or changed service means for its group (state/group.h) ---- */

#define GROUP_NOT_REBALANCED "service %s is a sidecar or has one, so it cannot be rebalanced"

/*
 * Checks the group of a service that a request creates or changes, and adds warnings to the call.
 * The members have one number of replicas: if the request changes that of s, the others are put
 * into txn with it; otherwise s gets theirs, in a new spec.mode. after: has the request's other
 * changes; it is the call's state, or a batch's draft. Returns 0, or -1 after replying with an
 * error.
 */
int group_rules_apply(struct call *c, const struct state *after, struct txn *txn,
		      struct service *s);

/* ---- payload_references.c ---- */

/* Replaces references to secrets and configs that are gone by those with the same name, then does
 * the same as check_payloads. */
int renew_payloads(struct call *c, const struct service_spec *spec);

/* Checks that the swarm has all secrets and configs that the spec names. Returns 0, or -1 after
 * replying with an error.
 */
int check_payloads(struct call *c, const struct service_spec *spec);

/* ---- kv.c: also for the catalog ---- */

#define CONSUL_DATACENTER "dc1"		/* Consul's default */

/* Returns Consul's header lines, and then `more`. */
struct slice kv_headers(struct call *c, uint64_t index, const char *more);
enum api_outcome kv_reply(struct call *c, int status, uint64_t index, struct slice type,
			  struct slice body);
/* Handles ?index and ?wait. Returns 1 with the outcome if the read waits for the key, or is
 * invalid; 0 if the caller must answer now. index: of the answer. */
int kv_blocks(struct call *c, struct slice key, uint64_t index, enum api_outcome *outcome);

/* ---- logs.c ---- */

void logs_done(struct api *api);
void logs_gone(struct api *api, struct api_context *turn, struct address request);
/* Ends all streams. */
void logs_lost(struct api *api, struct api_context *turn);
/* As api_passed. */
void logs_passed(struct api *api, struct effects *fx, struct address request, uint64_t pieces,
		 uint64_t now_ms);
void logs_session_down(struct api *api, struct api_context *turn, struct address session);

/* ---- events.c ---- */

enum api_outcome events_listen(struct call *c);
/* Appends the lines of the past, the oldest first: those about nodes, and those that an author with
 * these stacks may reach. */
void events_write_recent(const struct events *all, const struct strings *stacks, struct buf *out);
/* Sends the waiting events, and ends the streams whose time is up. */
void events_send(struct events *all, struct api_context *turn);
/* Breaks all streams, because a snapshot has replaced the state. */
void events_skipped(struct events *all);
void events_gone(struct events *all, struct address request);
void events_done(struct events *all);

/* ---- exec.c ---- */

enum api_outcome exec_in_task(struct call *c);
/* The path names a service, optionally with a dot and a slot or a node's id. */
enum api_outcome exec_in_service(struct call *c);
enum api_outcome exec_input(struct call *c);
enum api_outcome exec_upgrade(struct call *c);
/* Connects to a node's engine, like a command. */
enum api_outcome exec_engine(struct call *c);
/* Runs an archive's job on a connected node, like a command. */
enum api_outcome exec_archive(struct call *c, const struct node *node, struct transfer *job);
void exec_gone(struct api *api, struct effects *fx, struct address request);
/* Ends the commands of a session; of all sessions for NULL. */
void exec_lost(struct api *api, struct effects *fx, const struct address *session);
void exec_done(struct api *api);

/* ---- handlers ---- */

/* On a worker, returns since when no manager answers, and the remedy; NULL if it has a leader. */
const char *api_without_leader(const struct call *c);
enum api_outcome system_ping(struct call *c);
enum api_outcome system_version(struct call *c);
enum api_outcome system_info(struct call *c);
/* Returns 1 if the query of GET /swarm declines the join tokens. a: scratch memory. */
int swarm_omits_tokens(struct arena *a, struct slice query);
enum api_outcome swarm_inspect(struct call *c);
enum api_outcome swarm_create(struct call *c);
enum api_outcome swarm_enter(struct call *c);
enum api_outcome swarm_leave(struct call *c);
/* {"CSR": PEM, "Token": ...} ->
 * {"NodeID", "SwarmID", "Certificate": PEM, "Trust": PEM, "Managers": ["ADDRESS:PORT"]} */
enum api_outcome swarm_enrol(struct call *c);
/* For the node in the path, which the connection has authenticated. Only the driver of a manager
 * sends this request, never a user. */
enum api_outcome swarm_renew(struct call *c);
enum api_outcome swarm_update(struct call *c);
/* Every node checks its network: lines of daemon/doctor/doctor.h, after a line "node ID". */
enum api_outcome swarm_check(struct call *c);
enum api_outcome swarm_unlock_key(struct call *c);
enum api_outcome swarm_unlock(struct call *c);
/* For secrets and configs, depending on c->kind. */
enum api_outcome payload_list(struct call *c);
enum api_outcome payload_create(struct call *c);
enum api_outcome payload_inspect(struct call *c);
enum api_outcome payload_update(struct call *c);
enum api_outcome payload_remove(struct call *c);
enum api_outcome node_list(struct call *c);
enum api_outcome node_inspect(struct call *c);
/* The node's own GET /metrics, through its session. */
enum api_outcome node_metrics(struct call *c);
enum api_outcome node_update(struct call *c);
enum api_outcome node_remove(struct call *c);
enum api_outcome service_list(struct call *c);
enum api_outcome service_create(struct call *c);
enum api_outcome service_inspect(struct call *c);
enum api_outcome service_update(struct call *c);
enum api_outcome service_rebalance(struct call *c);
enum api_outcome service_remove(struct call *c);
enum api_outcome service_logs(struct call *c);
enum api_outcome swarm_logs(struct call *c);
enum api_outcome swarm_requests(struct call *c);
enum api_outcome task_list(struct call *c);
enum api_outcome task_inspect(struct call *c);
enum api_outcome task_logs(struct call *c);
enum api_outcome network_list(struct call *c);
enum api_outcome network_inspect(struct call *c);
enum api_outcome network_create(struct call *c);
enum api_outcome network_remove(struct call *c);
enum api_outcome network_prune(struct call *c);
/* Outside of a swarm: the engine answers. In a swarm the worker does (worker/clients/attach.c). */
enum api_outcome container_begin(struct call *c);
/* Only for requests with the filter is-task, or with one for a label of Compose. */
enum api_outcome container_tasks(struct call *c);
enum api_outcome kv_read(struct call *c);
enum api_outcome kv_write(struct call *c);
enum api_outcome kv_delete(struct call *c);
enum api_outcome kv_method(struct call *c);
/* Returns 0, or -1 after replying with an error.
 * stored: the labels of the spec that this one replaces; NULL for a new swarm. */
int swarm_check_spec(struct call *c, struct cluster_spec *spec, const struct labels *stored);
/* Writes the cluster as /swarm and /info show it; with_tokens: with the join tokens. */
void write_cluster(struct call *c, struct body *b, const struct cluster *cluster, int with_tokens);
#endif
