/*
 * Runs a command in a task's container: the leader passes input and output between the client and
 * the task's node. node_stream.h describes the requests. Implements the exec part of
 * api.h and private.h. A piece of an upgrade takes the same way, and has a single answer. So does
 * the archive of a volume (archive.h), as a job's output or input, and a connection to an engine.
 *
 * Easy to get wrong: a follower repeats an unanswered request at the next leader. So the node
 * starts the command only with its first credit, which proves that the client has the answer.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/streams/credit.h"
#include "applets/manager/api/streams/node_stream.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/pass/current_task.h"
#include "applets/lib/model/older.h"

enum { EXECS_MAX = 256 };	/* one step may have to end all, with two effects each */
enum { NAMES_MAX = 4096 };	/* runc hangs over a very long error text */

struct exec {
	struct node_stream way;
	struct address input;	/* the request whose input is on its way; id 0: none */
	uint64_t inputs, written;	/* sent to the node; confirmed by it */
	uint64_t awaited;	/* `input` is answered when so many are written */
	uint64_t numbered;	/* the number of the last input that had one */
	struct credit credit;	/* for output */
	int is_raw;		/* the client needs no base64 */
	int is_upgrade, is_archive, is_engine;
	/* A terminal of the web page is hung up when its client has gone: see hang_up_further. */
	int hangs_up, is_hanging_up;
	uint32_t hang_up_keys;	/* sent so far */
	char task_id[ID_LEN + 1];	/* of a command; else "" */
};

static void order_exec(struct effects *fx, const struct exec *x, struct session_exec *order)
{
	order->id = x->way.id;
	order->is_raw = x->is_raw;
	order_node(fx, x->way.session, &(struct session_order){ .exec = order });
}

static void answer_input(struct effects *fx, struct exec *x)
{
	if (x->input.id)
		api_applied(fx, x->input, &(struct outcome){ .status = 204 });
	x->input.id = 0;
}

static void forget_exec(struct api *api, struct effects *fx, struct exec *x)
{
	answer_input(fx, x);
	node_stream_close(&api->execs, &x->way);
}

/* Engines cannot signal a command, and leave it running without its client. So this types Ctrl-C,
 * `exit` and Ctrl-D, each when the node has written the last input. Ctrl-D alone is not enough: the
 * terminal loses it if it comes before the shell's next prompt. */
static void hang_up_further(struct api *api, struct effects *fx, struct exec *x)
{
	static const char *const keys[] = { "Aw==", "ZXhpdAo=", "BA==" };	/* in base64 */

	if (x->hangs_up && x->hang_up_keys < sizeof(keys) / sizeof(*keys)) {
		x->is_hanging_up = 1;
		x->inputs++;
		order_exec(fx, x, &(struct session_exec){ .data = keys[x->hang_up_keys++] });
		return;
	}
	order_exec(fx, x, &(struct session_exec){ .cancel = 1 });
	forget_exec(api, fx, x);
}

static void send_output(struct api *api, struct effects *fx, struct exec *x,
			const struct session_output *output)
{
	struct body b;

	body_begin(&b);
	if (x->is_raw && output->bytes.len && !output->end) {
		buf_printf(&b.text, "{\"Length\":%zu}\n", output->bytes.len);
		buf_add_slice(&b.text, output->bytes);
	} else {
		model_encode(&b.w, &session_output_table, MODEL_API, output);
		buf_add_char(&b.text, '\n');
	}
	if (x->is_upgrade)
		api_applied(fx, x->way.client, &(struct outcome){ 200, buf_slice(&b.text) });
	else if (!x->is_hanging_up)	/* its client has gone */
		reply_piece(fx, x->way.client, buf_slice(&b.text), !output->end);
	buf_done(&b.text);
	if (output->end || x->is_upgrade)
		forget_exec(api, fx, x);
}

void api_output(struct api *api, struct effects *fx, struct address session,
		const struct session_output *output)
{
	static const struct session_output flood = { .end = 1,
		.err = "the task's node sends more output than it may" };
	struct exec *x = node_stream_find(&api->execs, output->id, session);

	if (!x)
		return;
	if (output->written) {
		x->written += x->written < x->inputs;
		if (x->written >= x->awaited)
			answer_input(fx, x);
		if (x->is_hanging_up && x->written == x->inputs)
			hang_up_further(api, fx, x);
		return;
	}
	const size_t size_bytes = slice_of(output->data).len + output->bytes.len;

	send_output(api, fx, x,
		    output->end || credit_count(&x->credit, size_bytes) ? output : &flood);
}

void api_passed(struct api *api, struct effects *fx, struct address request, uint64_t pieces,
		uint64_t now_ms)
{
	struct node_stream_walk w = { map_first(&api->execs), .client = &request };

	for (struct exec *x = node_stream_next(&w); x; x = node_stream_next(&w)) {
		if (credit_renew(&x->credit, pieces, now_ms))
			order_exec(fx, x, &(struct session_exec){ .credit = x->credit.limit });
	}
	logs_passed(api, fx, request, pieces, now_ms);
}

void exec_gone(struct api *api, struct effects *fx, struct address request)
{
	struct node_stream_walk w = { map_first(&api->execs), .client = &request };
	struct exec *x = node_stream_next(&w);

	if (!x)
		return;
	/* A command that has not begun, or does not take its input, would never confirm a key. */
	x->hangs_up &= x->credit.limit && x->written == x->inputs && !x->is_hanging_up;
	hang_up_further(api, fx, x);
}

void exec_lost(struct api *api, struct effects *fx, const struct address *session)
{
	struct node_stream_walk w = { map_first(&api->execs), .session = session };

	for (struct exec *x = node_stream_next(&w); x; x = node_stream_next(&w)) {
		const struct session_output end = { .end = 1, .err =
			!session ? "the swarm's leader changed" :
			x->is_archive ? "the connection to this node broke" :
			"the connection to the task's node broke" };

		if (x->is_upgrade) {
			api_error(fx, x->way.client, 503, "%s", end.err);
			forget_exec(api, fx, x);
		} else {
			send_output(api, fx, x, &end);
		}
	}
}

void exec_done(struct api *api)
{
	node_stream_close_all(&api->execs);
}

/* ---- requests ---- */

/* Returns 0, or -1 after replying with an error. */
static int read_order(struct call *c, const struct table *table, int max, void *order)
{
	struct errmsg msg = { "" };
	const struct json *root;

	if (c->request->body.len > (size_t)max)
		fail(c, 413, "the request is longer than %d bytes", max);
	else if (read_body(c, &root) < 0)
		return -1;
	else if (model_decode(c->turn->arena, table, MODEL_API, root, order, &msg) < 0)
		fail_text(c, 400, "", &msg);
	else
		return 0;
	return -1;
}

/* Returns 0 if the client may open another stream to the node, or -1 after replying with an
 * error. */
static int check_exec_room(struct call *c, const struct node *to, int is_archive)
{
	const struct address session = assignments_session(c->turn->dispatch, to->meta.id);
	struct quota swarm = { .asker = node_stream_asker(query_text(c, "asker")) };
	struct quota node = swarm, archives = swarm;

	for (struct map_entry *e = map_first(&c->api->execs); e; e = map_next(e)) {
		const struct exec *x = e->value;

		quota_count(&swarm, x->way.asker);
		if (!address_equal(&x->way.session, &session))
			continue;
		quota_count(&node, x->way.asker);
		if (is_archive && x->is_archive)
			quota_count(&archives, x->way.asker);
	}
	/* The node applies its own limits. */
	if (!quota_has_room(&swarm, EXECS_MAX) ||
	    (node.by_group && !quota_has_room(&node, QUOTA_COMMANDS_MAX)) ||
	    (archives.by_group && !quota_has_room(&archives, QUOTA_ARCHIVES_MAX))) {
		fail(c, 503, "%u commands run in tasks, %u of them for this client: end one first",
		     swarm.taken, swarm.by_group);
		return -1;
	}
	return 0;
}

static struct exec *open_exec(struct call *c, const struct node *to)
{
	struct node_stream way = { .client = c->from,
				   .session = assignments_session(c->turn->dispatch, to->meta.id),
				   .asker = node_stream_asker(query_text(c, "asker")) };

	id_new(c->turn->rng, way.id);
	struct exec *x = node_stream_open(&c->api->execs, &way, sizeof(*x));

	x->is_raw = http_query_bool(c->query, "raw");
	x->credit.window.size = WINDOW_FIRST;
	x->credit.window_max = WINDOW_MAX;
	return x;
}

/* more: further members, each after a comma. */
static enum api_outcome reply_first_line(struct call *c, const struct exec *x, const char *more)
{
	struct effects *fx = c->turn->fx;
	const char *line = arena_printf(&fx->arena, "{\"ID\":\"%s\"%s,\"Streams\":true%s}\n",
					x->way.id, more, x->is_raw ? ",\"Raw\":true" : "");

	effects_add(fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = c->from, .status = 200, .type = SLICE("application/x-ndjson"), .more = 1,
		.body = slice_of(line) };
	return API_REPLIED;
}

static int can_exec(const struct call *c, const struct task *t)
{
	return t->status.state >= TASK_STARTING && !task_is_dead(t) && t->node_id &&
	       state_node(c->turn->state, t->node_id) &&
	       !task_is_attachment(t) && assignments_session(c->turn->dispatch, t->node_id).id;
}

static bool is_on_refused_node(const struct call *c, const struct task *t)
{
	return task_is_active(t) && t->node_id &&
	       node_is_refused(state_node(c->turn->state, t->node_id));
}

static enum api_outcome refuse_older_node(struct call *c, const struct task *t)
{
	return fail(c, 409, "its task runs on node %s: " OLDER_NODE_MESSAGE,
		    monitor_node_name(state_node(c->turn->state, t->node_id)));
}

static enum api_outcome begin_exec(struct call *c, const struct task *t)
{
	const struct node *node = state_node(c->turn->state, t->node_id);
	struct effects *fx = c->turn->fx;
	struct session_exec order;
	struct exec *x;

	if (read_order(c, &session_exec_table, EXEC_REQUEST_MAX, &order) < 0)
		return API_REPLIED;
	if (!order.command.cmd.count)
		return fail(c, 400, "No exec command specified");
	if (slice_of(order.command.working_dir).len + slice_of(order.command.user).len +
	    strlen(order.command.cmd.items[0]) > NAMES_MAX)
		return fail(c, 400, "the name of the program, user or directory is too long");
	if (order.data || order.close)
		return fail(c, 400, "input needs a request of its own");
	if (check_exec_room(c, node, 0) < 0)
		return API_REPLIED;
	c->deed.object = task_name(c->turn->arena, t);
	if (!audit_admit(c, "started"))
		return API_RECORD;
	x = open_exec(c, node);
	snprintf(x->task_id, sizeof(x->task_id), "%s", t->meta.id);
	x->hangs_up = c->author.via == AUTHOR_LOGIN && order.command.tty &&
		      order.command.attach_stdin;
	order.task_id = t->meta.id;
	order_exec(fx, x, &order);
	return reply_first_line(c, x, "");
}

enum api_outcome exec_archive(struct call *c, const struct node *node, struct transfer *job)
{
	const char *host = node->description.hostname ? node->description.hostname : node->meta.id;
	struct transfer_message message = transfer_to_message(job);
	struct exec *x;
	struct body b;

	if (check_exec_room(c, node, 1) < 0)
		return API_REPLIED;
	if (!audit_admit(c, arena_printf(c->turn->arena, "started on %s", host)))
		return API_RECORD;
	x = open_exec(c, node);
	x->is_archive = 1;
	order_exec(c->turn->fx, x, &(struct session_exec){ .archive = &message });
	body_begin(&b);
	json_printf(&b.w, "%s", host);
	reply_first_line(c, x, arena_printf(c->turn->arena, ",\"NodeID\":\"%s\",\"Host\":%s",
					    node->meta.id, buf_str(&b.text)));
	buf_done(&b.text);
	return API_REPLIED;
}

enum api_outcome exec_engine(struct call *c)
{
	const struct node *node = find_object(c, OBJECT_NODE);
	struct address session;
	struct exec *x;

	if (!node)
		return API_REPLIED;
	session = assignments_session(c->turn->dispatch, node->meta.id);
	if (!session.id)
		return fail(c, 503, "the container's node %s is not connected: see 'swarmbox "
			    "health'", monitor_node_name(node));
	if (check_exec_room(c, node, 0) < 0)
		return API_REPLIED;
	x = open_exec(c, node);
	x->is_engine = 1;
	order_exec(c->turn->fx, x, &(struct session_exec){ .is_engine = 1 });
	return reply_first_line(c, x, "");
}

enum api_outcome exec_in_task(struct call *c)
{
	const struct task *t = find_object(c, OBJECT_TASK);

	if (!t)
		return API_REPLIED;
	if (is_on_refused_node(c, t))
		return refuse_older_node(c, t);
	if (!can_exec(c, t))
		return fail(c, 409, "task %s does not run on a connected node", c->ref);
	return begin_exec(c, t);
}

/* Prefers a task that is not about to stop, then a healthy one, then the lowest slot. */
static int is_better_task(const struct state *state, const struct task *a, const struct task *b)
{
	if (task_is_active(a) != task_is_active(b))
		return task_is_active(a);
	if (condition_shares_slot(a, b))
		return current_task_slot(state, a).current == a;
	return a->status.state != b->status.state ? a->status.state == TASK_RUNNING :
	       a->slot < b->slot;
}

enum api_outcome exec_in_service(struct call *c)
{
	struct slice rest = slice_of(c->ref);
	const char *ref = c->ref;
	const struct task *best = NULL, *refused = NULL;
	const struct service *s;
	struct state_tasks it;

	c->ref = arena_str(c->turn->arena, slice_cut(&rest, '.'));
	s = find_object(c, OBJECT_SERVICE);
	if (!s)
		return API_REPLIED;
	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		uint64_t slot;

		if (rest.data && !(t->node_id && slice_is(rest, t->node_id)) &&
		    (slice_to_u64(rest, UINT64_MAX, &slot) < 0 || slot != t->slot))
			continue;
		if (is_on_refused_node(c, t))
			refused = t;
		if (!can_exec(c, t))
			continue;
		if (!best || is_better_task(c->turn->state, t, best))
			best = t;
	}
	if (!best && refused)
		return refuse_older_node(c, refused);
	if (!best)
		return fail(c, 409, "%s has no running task: see 'swarmbox service ps %s'", ref,
			    c->ref);
	return begin_exec(c, best);
}

/* Returns 0, or -1 after replying with an error. */
static int read_exec_input(struct call *c, const struct exec *x, int max,
			   struct session_exec *order)
{
	const struct event_request *whole = c->request;
	struct event_request object = *whole;
	const struct slice bytes = x->is_raw ? session_cut_bytes(&object.body) : SLICE("");

	if (bytes.len > WINDOW_PIECE_MAX) {
		fail(c, 413, "the input is longer than %d bytes", WINDOW_PIECE_MAX);
		return -1;
	}
	c->request = &object;
	const int err = read_order(c, &session_exec_table, bytes.len ? ERRMSG_MAX : max, order);

	c->request = whole;
	order->bytes = bytes;
	return err;
}

/* Input with ?ahead is answered at once. Its sender ignores that answer: if the input is lost, the
 * next ?number shows the gap. */
enum api_outcome exec_input(struct call *c)
{
	struct exec *x = map_get(&c->api->execs, slice_of(c->ref));
	const struct slice number = slice_of(query_text(c, "number"));
	const int is_ahead = http_query_bool(c->query, "ahead");
	struct session_exec order;

	if (!x)
		return fail(c, 404, "No such exec instance: %s", c->ref);
	if (scope_check(c, scope_stack_of(c->turn->state, OBJECT_TASK,
					  state_task(c->turn->state, x->task_id))) < 0)
		return API_REPLIED;
	if (number.len &&
	    !slice_is(number, arena_printf(c->turn->arena, "%ju", (uintmax_t)x->numbered + 1)))
		return fail(c, 409, "a part of the input is lost: try again");
	if (is_ahead ? x->inputs - x->written >= WINDOW_INPUTS_MAX :
		       x->input.id != 0)
		return fail(c, 409, "the command has not read its last input yet");
	if (read_exec_input(c, x, is_ahead ? WINDOW_REQUEST_MAX :
			    x->is_archive || x->is_engine ? ARCHIVE_REQUEST_MAX : EXEC_REQUEST_MAX,
			    &order) < 0)
		return API_REPLIED;
	x->numbered += number.len > 0;
	x->inputs++;
	order_exec(c->turn->fx, x, &order);
	if (is_ahead) {
		api_applied(c->turn->fx, c->from, &(struct outcome){ .status = 204 });
		return API_REPLIED;
	}
	x->input = c->from;
	x->awaited = x->inputs;
	return API_WAITS;
}

enum api_outcome exec_upgrade(struct call *c)
{
	const struct node *node = find_object(c, OBJECT_NODE);
	struct session_upgrade order;
	struct address session;
	struct exec *x;

	if (!node || read_order(c, &session_upgrade_table, EXEC_REQUEST_MAX, &order) < 0)
		return API_REPLIED;
	session = assignments_session(c->turn->dispatch, node->meta.id);
	if (!session.id)
		return fail(c, 503, "node %s is not connected", c->ref);
	if (check_exec_room(c, node, 0) < 0)
		return API_REPLIED;
	c->deed.detail = order.version;
	if (order.sha256 && !audit_admit(c, "started"))	/* the last piece */
		return API_RECORD;
	x = open_exec(c, node);
	x->is_upgrade = 1;
	x->credit.limit = 1;
	order.id = x->way.id;
	order.level = level_rise_floor(c->turn, node);
	order_node(c->turn->fx, session, &(struct session_order){ .upgrade = &order });
	return API_WAITS;
}
