/* /nodes. Implements private.h. */
#include <string.h>
#include "applets/manager/api/audit.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/api/volumes/loose_replicas.h"
#include "applets/manager/api/warnings.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/older.h"

/* Adds Raft's view of a manager, which the state does not contain. */
static void write_node(struct call *c, struct body *b, const struct node *stored)
{
	const struct api_manager *m = api_manager_find(c->turn, stored->meta.id);
	struct manager_status status;
	struct node node = *stored;

	node.manager_status = NULL;
	if (m) {
		status = (struct manager_status){ m->leader,
			m->reachable ? "reachable" : "unreachable", m->addr };
		node.manager_status = &status;
		if (m->is_outdated)
			node.status.message = "its log is outdated";
	}
	body_object(b, &node_table, &node, (struct slice){ NULL, 0 });
}

static const char *role_of(const struct node *n)
{
	return n->spec.role == ROLE_MANAGER ? "manager" : "worker";
}

static int is_node_listed(const struct node *n, const struct filters *f)
{
	return filters_prefix(f, "id", n->meta.id) &&
	       filters_prefix(f, "name", n->description.hostname) &&
	       filters_exact(f, "role", role_of(n)) &&
	       filters_exact(f, "membership", "accepted") &&
	       filters_labels(f, "node.label", &n->spec.labels) &&
	       filters_labels(f, "label", &n->description.engine.labels);
}

static void write_listed_node(struct call *c, struct body *b, const void *object,
			      const struct filters *f)
{
	if (is_node_listed(object, f))
		write_node(c, b, object);
}

enum api_outcome node_list(struct call *c)
{
	static const char *const keys[] = {
		"id", "name", "label", "node.label", "role", "membership", NULL,
	};
	static const char *const memberships[] = { "accepted", "pending", NULL };
	struct filters f;

	if (filters_read(c, keys, &f) < 0 || filters_check(c, &f, "role", role_names, 500) < 0 ||
	    filters_check(c, &f, "membership", memberships, 500) < 0)
		return API_REPLIED;
	return listing_of(c, OBJECT_NODE, &f, write_listed_node);
}

enum api_outcome node_inspect(struct call *c)
{
	const struct node *n = find_object(c, OBJECT_NODE);
	struct body b;

	if (!n)
		return API_REPLIED;
	body_begin(&b);
	write_node(c, &b, n);
	return body_send(c, 200, &b);
}

/* Role and Availability have no default: a spec without them is a mistake. */
static int check_choice(struct call *c, const struct json *root, const char *key,
			const char *const *allowed)
{
	struct slice text = json_string(json_get(root, key));

	for (; *allowed; allowed++) {
		if (slice_is(text, *allowed))
			return 0;
	}
	fail(c, 400, "invalid %s: \"%.*s\"", key, SLICE_ARGS(text));
	return -1;
}

static int read_node_spec(struct call *c, struct node_spec *spec)
{
	static const char *const roles[] = { "worker", "manager", NULL };
	static const char *const availabilities[] = { "active", "pause", "drain", NULL };
	struct errmsg msg = { "" };
	const struct json *root;

	if (read_body(c, &root) < 0 || check_choice(c, root, "Role", roles) < 0 ||
	    check_choice(c, root, "Availability", availabilities) < 0)
		return -1;
	warnings_ignored(c, &node_spec_table, root);
	if (model_decode(c->turn->arena, &node_spec_table, MODEL_API, root, spec, &msg) == 0)
		return 0;
	fail_text(c, 400, INVALID_ARGUMENT, &msg);
	return -1;
}

/* Refuses to demote a manager if the remaining managers had no reachable majority. */
static int check_role_change(struct call *c, const struct node *stored,
			     const struct node_spec *spec)
{
	const struct api_manager *m = api_manager_find(c->turn, stored->meta.id);
	int all, reachable;

	if (spec->role == stored->spec.role || spec->role == ROLE_MANAGER || !m)
		return 0;
	count_managers(c->turn, &all, &reachable);
	if (all == 1)
		fail(c, 400, FAILED_PRECONDITION "attempting to demote the last manager of the "
		     "swarm");
	else if (reachable - m->reachable <= (all - 1) / 2)
		fail(c, 400, FAILED_PRECONDITION "can't remove member from the raft: this would "
		     "result in a loss of quorum");
	else
		return 0;
	return -1;
}

static bool is_absent_manager(const struct call *c, const struct node *n)
{
	const struct api_manager *m = api_manager_find(c->turn, n->meta.id);

	return n->spec.role == ROLE_MANAGER &&
	       (n->status.state == NODE_DOWN || (m && !m->reachable));
}

static int check_promotion(struct call *c, const struct node *stored, const struct node_spec *spec)
{
	const char *too_old = level_rise_excludes(c->turn, node_level(stored));

	if (spec->role == stored->spec.role || spec->role != ROLE_MANAGER || !too_old)
		return 0;
	fail(c, 400, "node %s cannot become a manager: %s. Upgrade it first", c->ref, too_old);
	return -1;
}

static int check_node_labels(struct call *c, const struct node *stored,
			     const struct node_spec *spec)
{
	enum { NAT_IDLE_S = 240 };	/* as in Azure; AWS has 350 */
	const int64_t heartbeat_ns = settings_of_node(spec).heartbeat_ns;
	struct errmsg msg = { "" };

	if (settings_check(&spec->labels, SETTING_OF_NODE, &stored->spec.labels, &msg) < 0) {
		fail_text(c, 400, "", &msg);
		return -1;
	}
	if (!heartbeat_ns || heartbeat_ns == settings_of_node(&stored->spec).heartbeat_ns)
		return 0;
	if (spec->role == ROLE_MANAGER)
		warnings_add(c, "the heartbeat delays this node's failover, but only a worker "
				"also becomes quiet");
	else if (heartbeat_ns >= NAT_IDLE_S * SECOND_NS)
		warnings_add(c, "a NAT may drop an idle connection after 4 minutes: changes then "
				"wait for the node's next heartbeat");
	return 0;
}

static void warn_of_left_data(struct call *c, const struct node *n)
{
	const struct state *s = c->turn->state;

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const char *text =
			loose_replicas_drained(c->turn->arena, s, state_entry(e), n->meta.id);

		if (text)
			warnings_add(c, "%s", text);
	}
}

enum api_outcome node_update(struct call *c)
{
	const struct node *stored = find_object(c, OBJECT_NODE);
	struct node_spec spec;
	struct node node;

	if (!stored || check_version(c, "node", stored->meta.version) < 0 ||
	    read_node_spec(c, &spec) < 0 || check_role_change(c, stored, &spec) < 0 ||
	    check_node_labels(c, stored, &spec) < 0 ||
	    check_promotion(c, stored, &spec) < 0 || autonomous_check_node(c, stored, &spec) < 0)
		return API_REPLIED;
	if (slice_of(spec.name).len)
		warnings_add(c, "Name has no effect: a node is known by its host's name");
	if (spec.availability == AVAILABILITY_DRAIN)
		warn_of_left_data(c, stored);
	if (spec.availability == AVAILABILITY_DRAIN && node_is_refused(stored))
		warnings_add(c, "the drain waits for node %s: " OLDER_NODE_MESSAGE,
			     monitor_node_name(stored));
	if (spec.role != stored->spec.role && is_absent_manager(c, stored))
		warnings_add(c, "%s does not answer, so its disk keeps the swarm's keys and "
			     "secrets. If somebody else may get that disk, remove the node, run "
			     "'swarmbox swarm ca --rotate', and replace the secrets",
			     monitor_node_name(stored));
	if (spec.role != stored->spec.role)
		c->deed.detail = spec.role == ROLE_MANAGER ? "promoted" : "demoted";
	else if (spec.availability != stored->spec.availability)
		c->deed.detail = availability_names[spec.availability];
	audit_add_labels(c, &stored->spec.labels, &spec.labels);
	node = *stored;
	node.spec = spec;
	node.lifts_needs = stored->lifts_needs && stored->spec.availability == AVAILABILITY_DRAIN &&
			   spec.availability == AVAILABILITY_DRAIN;
	if (http_query_bool(c->query, "liftNeeds"))
		node.lifts_needs = 1;
	txn_put(c->turn->txn, OBJECT_NODE, &node);
	return warnings_reply(c, 200, "");
}

/* Returns 1 if the node has a task that has not ended, and its host has not joined again. */
static int may_run_unseen(const struct state *s, const struct node *n)
{
	struct state_tasks it;
	const struct task *t = state_node_tasks(s, n->meta.id, &it);

	while (t && !task_occupies_node(t))
		t = state_tasks_next(&it);
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && t; e = map_next(e)) {
		const struct node *o = state_entry(e);

		if (o != n && slice_equal(slice_of(o->status.addr), slice_of(n->status.addr)) &&
		    strcmp(monitor_node_name(o), monitor_node_name(n)) == 0)
			return 0;
	}
	return t != NULL;
}

enum api_outcome node_remove(struct call *c)
{
	const struct node *n = find_object(c, OBJECT_NODE);

	if (!n)
		return API_REPLIED;
	if (api_manager_find(c->turn, n->meta.id))
		return fail(c, 400, FAILED_PRECONDITION "node %s is a cluster manager and is a "
			    "member of the raft cluster. It must be demoted to worker before "
			    "removal", n->meta.id);
	if (node_is_refused(n) && !http_query_bool(c->query, "force"))
		return fail(c, 400, FAILED_PRECONDITION "node %s is not down and can't be removed: "
			    "its swarmbox is too old, and its containers may run. Upgrade it, or "
			    "switch it off and add --force", n->meta.id);
	if (n->status.state != NODE_DOWN && !http_query_bool(c->query, "force"))
		return fail(c, 400, FAILED_PRECONDITION "node %s is not down and can't be removed",
			    n->meta.id);
	txn_remove(c->turn->txn, OBJECT_NODE, n->meta.id, n->meta.version);
	if (node_is_refused(n) && may_run_unseen(c->turn->state, n))
		warnings_add(c, "%s may still run its tasks: switch it off, or run 'swarmbox leave "
			     "--force' there", monitor_node_name(n));
	if (n->status.state == NODE_DOWN && may_run_unseen(c->turn->state, n))
		warnings_add(c, "if %s is only cut off, it may still run and restart its tasks: "
			     "switch it off", monitor_node_name(n));
	return warnings_reply(c, 200, "");
}
