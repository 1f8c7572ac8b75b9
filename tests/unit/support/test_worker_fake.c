/* The engine and the manager of the worker's tests. Implements worker_fake.h. */
#include "worker_fake.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "docker/docker.h"
#include "quotes.h"
#include "unit.h"

static void step_worker(struct fake *f, struct event *ev);
static struct fake_container *by_key(struct fake *f, const char *key, size_t n);

#define COPY(dst, src) snprintf((dst), sizeof(dst), "%s", (src) ? (src) : "")

/* ---- the manager ---- */

static struct fake_status *find_task(struct fake *f, const char *id)
{
	for (int i = 0; i < f->task_count; i++) {
		if (strcmp(f->tasks[i].id, id) == 0)
			return &f->tasks[i];
	}
	return NULL;
}

static void take_status(struct fake *f, const struct session_status *s)
{
	struct fake_status *t = find_task(f, s->task_id);

	if (!t || t->removed)
		return;
	f->went_back += s->status.state < t->state;
	t->state = s->status.state;
	COPY(t->message, s->status.message);
	COPY(t->err, s->status.err);
	if (s->status.container_status) {
		COPY(t->container, s->status.container_status->container_id);
		t->exit_code = s->status.container_status->exit_code;
	}
}

static void take_report(struct fake *f, struct slice body)
{
	struct arena a;
	struct session_report r;
	struct errmsg msg = { { 0 } };
	const struct slice bytes = session_cut_bytes(&body);

	arena_init(&a);
	model_parse(&a, &session_report_table, MODEL_STORE, body, &r, &msg);
	unit_check_str(msg.text, "", "a report", __FILE__, __LINE__);
	f->reports++;
	for (uint32_t i = 0; i < r.statuses.count; i++)
		take_status(f, LIST_AT(&r.statuses, struct session_status, i));
	f->described += r.description != NULL;
	if (r.description)
		COPY(f->issuer, r.description->tls_info.cert_issuer_subject);
	f->left += r.left;
	f->attachments += (int)r.attach.count;
	f->resyncs += r.resync;
	if (r.node_message)
		COPY(f->node_message, r.node_message);
	f->gave_up = r.gave_up;
	if (r.log)
		fake_take_log(f, r.log, bytes);
	arena_done(&a);
}

void fake_text(struct fake *f, const char *order)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE,
			    .session_message = { f->session, slice_of(order) } };

	step_worker(f, &ev);
}

void fake_message(struct fake *f, const struct session_order *order)
{
	struct json_writer w;
	struct buf b;

	buf_init(&b, (size_t)4 << 20);
	json_begin(&w, &b);
	model_encode(&w, &session_order_table, MODEL_STORE, order);
	fake_text(f, buf_str(&b));
	buf_done(&b);
}

static void attach_task(struct arena *a, struct task *t, const char *id, uint32_t host)
{
	struct network_attachment *n = t->networks_attachments.items;

	if (!id)
		return;
	n += t->networks_attachments.count++;
	n->network.id = id;
	n->network.spec.name = arena_printf(a, "name-%s", id);
	n->addresses.items = arena_array(a, 1, sizeof(char *));
	n->addresses.items[n->addresses.count++] = arena_printf(a, "10.0.1.%u/24", host);
}

static struct task make_task(struct arena *a, const struct fake_status *s)
{
	struct task t = { .meta.id = s->id, .service_id = "svc", .service_name = "web" };

	t.spec.container_spec = arena_new(a, sizeof(*t.spec.container_spec));
	*t.spec.container_spec = s->container_spec ? *s->container_spec :
		(struct container_spec){ .image = "app:1" };
	t.spec.resources = s->resources;
	t.owners = s->owners;
	t.slot = (uint64_t)s->slot;
	t.node_id = "node1";
	t.desired_state = s->desired;
	t.status.state = s->state;
	t.status.message = s->message;
	if (s->container[0]) {
		t.status.container_status = arena_new(a, sizeof(*t.status.container_status));
		*t.status.container_status = (struct container_status){ s->container, .pid = 77 };
	}
	t.networks_attachments.items = arena_array(a, 2, sizeof(struct network_attachment));
	attach_task(a, &t, s->network, 2 + (uint32_t)s->slot);
	attach_task(a, &t, s->network2, 2 + (uint32_t)s->slot);
	return t;
}

static void add_network(struct arena *a, struct list *list, const char *id)
{
	static struct ipam_config config = { .subnet = "10.0.1.0/24", .gateway = "10.0.1.1" };
	struct network *n = list->items;

	for (uint32_t i = 0; id && i < list->count; i++) {
		if (strcmp(n[i].meta.id, id) == 0)
			return;
	}
	if (!id)
		return;
	n += list->count++;
	n->meta.id = id;
	n->spec.ipam.config = (struct list){ &config, 1 };
	n->spec.name = arena_printf(a, "name-%s", id);
}

static void say_assignment(struct fake *f, const struct fake_status *only, const char *removed)
{
	struct arena a;
	struct session_assign m = { .complete = !only && !removed, .applies_to = f->version };
	struct task *tasks;

	arena_init(&a);
	m.tasks.items = tasks = arena_array(&a, FAKE_MAX, sizeof(*tasks));
	m.networks.items = arena_array(&a, FAKE_MAX, sizeof(struct network));
	for (int i = 0; i < f->task_count && !removed; i++) {
		const struct fake_status *t = &f->tasks[i];

		if (t->removed || (only && only != t))
			continue;
		tasks[m.tasks.count++] = make_task(&a, t);
		add_network(&a, &m.networks, t->network);
		add_network(&a, &m.networks, t->network2);
	}
	if (removed) {
		m.removed.items = arena_array(&a, 1, sizeof(char *));
		m.removed.items[m.removed.count++] = removed;
	}
	if (m.complete)
		m.applies_to = 0;
	m.results_in = ++f->version;
	m.netmap.items = (const char *[]){ FAKE_NODES, f->says_netmap };
	m.netmap.count = f->says_netmap ? 2 : 1;
	fake_message(f, &(struct session_order){ .assign = &m });
	arena_done(&a);
}

void fake_complete(struct fake *f)
{
	say_assignment(f, NULL, NULL);
}

void fake_tell(struct fake *f, const struct fake_status *t)
{
	say_assignment(f, t, NULL);
}

void fake_forget(struct fake *f, struct fake_status *t)
{
	t->removed = 1;
	say_assignment(f, NULL, t->id);
}

struct fake_status *fake_task(struct fake *f, const char *id, int desired)
{
	struct fake_status *t = &f->tasks[f->task_count++];

	*t = (struct fake_status){ .state = TASK_ASSIGNED, .desired = desired };
	COPY(t->id, id);
	t->slot = f->task_count;
	return t;
}

/* ---- the engine ---- */

struct fake_container *fake_container(struct fake *f, const char *task)
{
	for (int i = 0; i < FAKE_MAX; i++) {
		if (f->containers[i].state && strcmp(f->containers[i].task, task) == 0)
			return &f->containers[i];
	}
	return NULL;
}

int fake_count(const struct fake *f, const char *state)
{
	int n = 0;

	for (int i = 0; i < FAKE_MAX; i++) {
		const char *s = f->containers[i].state;

		n += s && (!state || strcmp(s, state) == 0);
	}
	return n;
}

int fake_network_count(const struct fake *f)
{
	int n = 0;

	for (int i = 0; i < FAKE_MAX; i++)
		n += f->networks[i].used;
	return n;
}

static void reply_to_call(struct fake *f, const struct fake_call *c, int status, const char *body)
{
	struct event ev = { .kind = EVENT_ENGINE_REPLY,
			    .engine_reply = { .id = c->id, .status = status } };

	if (!status)
		ev.engine_reply.why = SLICE("connection refused");
	else if (c->more && *body) {
		struct event data = { .kind = EVENT_ENGINE_DATA, .engine_data = { .id = c->id } };
		size_t n = strlen(body), half = n / 2;

		data.engine_data.body = (struct slice){ body, half };
		step_worker(f, &data);
		data.engine_data.body = (struct slice){ body + half, n - half };
		step_worker(f, &data);
	} else {
		ev.engine_reply.body = slice_of(body);
	}
	step_worker(f, &ev);
}

void fake_data(struct fake *f, uint64_t call, const char *bytes, size_t n)
{
	struct event ev = { .kind = EVENT_ENGINE_DATA, .engine_data = { call, { bytes, n } } };

	step_worker(f, &ev);
}

static int64_t wall_ns_at(uint64_t ms)
{
	return (int64_t)ms * 1000000 + INT64_C(1700000000000000000);
}

void fake_event(struct fake *f, const char *action, const struct fake_container *c)
{
	char text[1024];
	struct arena a;
	struct event ev = { .kind = EVENT_ENGINE_DATA, .engine_data = { .id = f->events_call } };

	if (!f->events_call)
		return;
	snprintf(text, sizeof(text), "{'Action':'%s','Actor':{'ID':'%s','Attributes':{'"
		 LABEL_NODE_ID "':'node1','" LABEL_TASK_ID "':'%s','signal':'%d'}},"
		 "'timeNano':%jd}\n", action, c->id, c->task, c->signal,
		 wall_ns_at(f->now_ms - c->event_age_ms));
	arena_init(&a);
	ev.engine_data.body = slice_of(quotes(&a, text));
	step_worker(f, &ev);
	arena_done(&a);
}

void fake_exit(struct fake *f, struct fake_container *c, int code)
{
	c->state = "exited";
	c->exit_code = code;
	fake_event(f, "die", c);
}

static void list_containers(struct fake *f, char *out, size_t size)
{
	size_t n = (size_t)snprintf(out, size, "[");

	for (int i = 0; i < FAKE_MAX; i++) {
		const struct fake_container *c = &f->containers[i];

		if (c->state)
			n += (size_t)snprintf(out + n, size - n, "%s{'Id':'%s','State':'%s',"
				"'Labels':{'" LABEL_TASK_ID "':'%s'}}", n > 1 ? "," : "",
				c->id, c->state, c->task);
	}
	snprintf(out + n, size - n, "]");
}

static void list_networks(struct fake *f, char *out, size_t size)
{
	size_t n = (size_t)snprintf(out, size, "[");

	for (int i = 0; i < FAKE_MAX; i++) {
		if (f->networks[i].used)
			n += (size_t)snprintf(out + n, size - n, "%s{'Name':'%s','Labels':{"
				"'" LABEL_NODE_ID "':'node1','" LABEL_NETWORK_ID "':'%s'}%s}",
				n > 1 ? "," : "",
				f->networks[i].name, f->networks[i].id,
				f->has_early_network && i == 0 ? ",'Options':{}" : "");
	}
	snprintf(out + n, size - n, "]");
}

static struct fake_container *by_key(struct fake *f, const char *key, size_t n)
{
	for (int i = 0; i < FAKE_MAX; i++) {
		struct fake_container *c = &f->containers[i];

		if (c->state && ((strlen(c->id) == n && !strncmp(c->id, key, n)) ||
				 (strlen(c->name) == n && !strncmp(c->name, key, n))))
			return c;
	}
	return NULL;
}

static const char *member_of_body(struct arena *a, const char *body, const char *k1, const char *k2)
{
	const struct json *root;

	if (json_parse(a, slice_of(body), &root, NULL) < 0)
		return "";
	root = json_get(root, k1);
	return arena_str(a, json_string(k2 ? json_get(root, k2) : root));
}

static int create_container(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	const char *name = strstr(c->target, "name=") + 5;
	struct fake_container *n = f->containers;
	struct arena a;

	if (by_key(f, name, strlen(name))) {
		snprintf(out, size, "{'message':'Conflict. The container name is in use'}");
		return 409;
	}
	while (n->state)
		n++;
	arena_init(&a);
	*n = (struct fake_container){ .state = "created", .health = f->health };
	COPY(n->name, name);
	COPY(n->task, member_of_body(&a, c->body, "Labels", LABEL_TASK_ID));
	for (const char *p = c->body; (p = strstr(p, "IPAMConfig")); p++)
		n->networks++;
	snprintf(n->id, sizeof(n->id), "c%063d", ++f->created);
	snprintf(out, size, "{'Id':'%s'}", n->id);
	arena_done(&a);
	return 201;
}

static int start_container(struct fake *f, struct fake_container *c)
{
	(void)f;
	if (strcmp(c->state, "running") == 0)
		return 304;
	c->state = "running";
	c->starts++;
	return 204;
}

static int container_call(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	const char *key = c->target + strlen("/containers/");
	size_t n = strcspn(key, "/?");
	struct fake_container *k = by_key(f, key, n);

	if (!k) {
		snprintf(out, size, "{'message':'No such container: %.*s'}", (int)n, key);
		return 404;
	}
	if (strncmp(key + n, "/json", 5) == 0)
		return fake_inspect(k, out, size);
	if (strncmp(key + n, "/start", 6) == 0)
		return start_container(f, k);
	if (strncmp(key + n, "/logs", 5) == 0) {
		snprintf(out, size, "%s", "");
		return 200;
	}
	if (strncmp(key + n, "/unpause", 8) == 0) {
		k->state = "running";
		return 204;
	}
	if (strncmp(key + n, "/stop", 5) == 0) {
		if (f->podman && strcmp(k->state, "paused") == 0)
			return 500;
		if (strcmp(k->state, "running") != 0)
			return 304;
		k->stops++;
		fake_exit(f, k, 143);
		return 204;
	}
	k->state = NULL;	/* DELETE */
	return 204;
}

static int network_is(const struct fake_network *n, const char *name)
{
	return n->used && strcmp(n->name, name) == 0;
}

static int network_call(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	struct arena a;
	int status = 404;

	if (strstr(c->target, "connect"))
		return 200;
	if (f->has_early_network && strcmp(c->target, "/networks/name-n1") == 0)
		return fake_early_network(f, c, out, size);
	if (strcmp(c->target, "/networks") == 0) {
		list_networks(f, out, size);
		return 200;
	}
	arena_init(&a);
	if (strcmp(c->target, "/networks/create") == 0) {
		const char *name = member_of_body(&a, c->body, "Name", NULL);
		struct fake_network *n = f->networks;

		status = 201;
		for (int i = 0; i < FAKE_MAX; i++)
			status = network_is(&f->networks[i], name) ? 409 : status;
		while (n->used)
			n++;
		if (status == 201) {
			n->used = 1;
			COPY(n->name, name);
			COPY(n->id, member_of_body(&a, c->body, "Labels", LABEL_NETWORK_ID));
			snprintf(out, size, "{'Id':'x'}");
		}
	}
	for (int i = 0; i < FAKE_MAX && status == 404; i++) {
		struct fake_network *n = &f->networks[i];

		if (!network_is(n, c->target + strlen("/networks/")))
			continue;
		status = 200;
		if (strcmp(c->method, "DELETE") == 0) {
			n->used = 0;
			status = 204;
		} else {
			snprintf(out, size, "{'Name':'%s','Labels':{'" LABEL_NETWORK_ID "':'%s'}}",
				 n->name, n->id);
		}
	}
	arena_done(&a);
	return status;
}

static int carry_out_call(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	*out = '\0';
	if (fake_describe(f, c->target, out, size))
		return 200;
	if (strncmp(c->target, "/containers/json", 16) == 0) {
		list_containers(f, out, size);
		return 200;
	}
	if (strncmp(c->target, "/containers/create", 18) == 0)
		return create_container(f, c, out, size);
	if (strncmp(c->target, "/v5.0.0/libpod/containers/", 26) == 0) {
		by_key(f, c->target + 26, strcspn(c->target + 26, "/"))->health = "healthy";
		f->checks++;
		return 200;
	}
	if (strncmp(c->target, "/containers/", 12) == 0)
		return container_call(f, c, out, size);
	if (strncmp(c->target, "/networks", 9) == 0)
		return network_call(f, c, out, size);
	if (strncmp(c->target, "/images/create", 14) == 0) {
		f->have_image = 1;
		snprintf(out, size, "{'status':'Pulling'}\n{'status':'Done'}\n");
		return 200;
	}
	if (strncmp(c->target, "/images/", 8) == 0)
		return f->have_image ? 200 : 404;
	return 500;
}

/* ---- the loop ---- */

static void take_fake_call(struct fake *f, const struct effect_engine_call *x)
{
	struct fake_call *c;

	if (slice_has_prefix(x->target, "/events")) {
		f->events_call = x->id;
		if (!f->down)
			return;
	}
	if (f->call_count == FAKE_CALLS_MAX) {
		unit_check(false, "too many calls at once", __FILE__, __LINE__);
		return;
	}
	c = &f->calls[f->call_count++];
	*c = (struct fake_call){ .id = x->id, .timeout_ms = x->timeout_ms, .more = x->pieces };
	snprintf(c->method, sizeof(c->method), "%.*s", SLICE_ARGS(x->method));
	snprintf(c->target, sizeof(c->target), "%.*s", SLICE_ARGS(x->target));
	c->body = calloc(1, x->body.len + 1);
	if (x->body.len)
		memcpy(c->body, x->body.data, x->body.len);
}

static void drop_call(struct fake *f, int i)
{
	free(f->calls[i].body);
	f->call_count--;
	memmove(&f->calls[i], &f->calls[i + 1], (size_t)(f->call_count - i) * sizeof(f->calls[0]));
}

static void cancel_call(struct fake *f, uint64_t id)
{
	if (f->events_call == id)
		f->events_call = 0;
	for (int i = 0; i < f->call_count; i++) {
		if (f->calls[i].id == id) {
			drop_call(f, i);
			return;
		}
	}
}

/* The kernel reports the running processes, even if the engine does not answer. */
static void tell_processes(struct fake *f, struct slice lines)
{
	struct event ev = { .kind = EVENT_PROCESSES };
	struct buf living;

	buf_init(&living, (size_t)FAKE_MAX * FAKE_TEXT);
	while (lines.len) {
		struct slice line = slice_cut(&lines, '\n'), rest = line;
		const struct fake_container *c;

		(void)slice_cut(&rest, ' ');
		CHECK(slice_is(slice_cut(&rest, ' '), "77"));
		c = by_key(f, rest.data, rest.len);
		if (c && strcmp(c->state, "running") == 0)
			buf_printf(&living, "%.*s\n", SLICE_ARGS(line));
	}
	ev.processes.living = buf_slice(&living);
	step_worker(f, &ev);
	buf_done(&living);
}

static void publish_ports(struct fake *f, const struct effect_publish *x, struct event *done)
{
	done->kind = EVENT_PUBLISHED;
	done->published.why = slice_of(f->publish_why);
	if (done->published.why.len == 0)
		snprintf(f->netmap + (x->append ? strlen(f->netmap) : 0), FAKE_TEXT / 2, "%.*s",
			 SLICE_ARGS(x->body));
}

static void step_worker(struct fake *f, struct event *ev)
{
	struct event answers[3] = { { 0 } };	/* of publishing, the firewall, files */
	struct effects fx;	/* all are carried out before the first is answered */

	if (!f->worker)
		return;
	ev->now_ms = f->now_ms;
	ev->wall_ns = wall_ns_at(f->now_ms);
	effects_init(&fx);
	worker_step(f->worker, ev, &fx);
	for (uint32_t i = 0; i < fx.count; i++) {
		const struct effect *x = &fx.items[i];

		if (x->kind == EFFECT_ENGINE_CALL)
			take_fake_call(f, &x->engine_call);
		else if (x->kind == EFFECT_ENGINE_CANCEL)
			cancel_call(f, x->engine_cancel.id);
		else if (x->kind == EFFECT_ENGINE_FLOW)
			f->paused_calls += x->engine_flow.pauses ? 1 : -1;
		else if (x->kind == EFFECT_TIMER)
			f->timer_ms = x->timer.deadline_ms;
		else if (x->kind == EFFECT_LOG)
			f->errors += x->log.level == LOG_ERROR;
		else if (x->kind == EFFECT_SESSION_SEND)
			take_report(f, x->session_send.body);
		else if (x->kind == EFFECT_PUBLISH)
			publish_ports(f, &x->publish, &answers[0]);
		else if (x->kind == EFFECT_FIREWALL)
			answers[1].kind = EVENT_FIREWALL;
		else if (x->kind == EFFECT_NODE)
			snprintf(f->node, sizeof(f->node), "role %d renew %d %.*s %.*s",
				 x->node.role, x->node.renew, SLICE_ARGS(x->node.trust),
				 SLICE_ARGS(x->node.managers->address));
		else if (x->kind == EFFECT_TASK_FILES)
			fake_files(f, &x->task_files, &answers[2]);
		else if (x->kind == EFFECT_EXIT)
			f->exited = 1;
	}
	for (uint32_t i = 0; i < fx.count; i++)
		if (fx.items[i].kind == EFFECT_PROCESSES)
			tell_processes(f, fx.items[i].processes.lines);
	for (uint32_t i = 0; i < fx.count; i++) {
		const struct effect_connections *x = &fx.items[i].connections;

		if (fx.items[i].kind == EFFECT_CONNECTIONS && x->action >= CONNECTIONS_REPORT)
			step_worker(f, &(struct event){ .kind = EVENT_CONNECTED,
							.connected = { x->addresses[0], f->use } });
	}
	effects_done(&fx);
	for (int i = 0; i < 3; i++)
		if (answers[i].kind)
			step_worker(f, &answers[i]);
}

void fake_request(struct fake *f, const struct event_request *request)
{
	step_worker(f, &(struct event){ .kind = EVENT_REQUEST, .request = *request });
}

static void note_call(struct fake *f, const struct fake_call *c)
{
	size_t n = strlen(f->log);

	if (n + 256 < sizeof(f->log))
		snprintf(f->log + n, sizeof(f->log) - n, "%s %.200s\n", c->method, c->target);
}

static void crash_worker(struct fake *f, const struct fake_call *c)
{
	f->crash_at = 0;
	if (f->engine_dies) {
		fake_engine_down(f);
		reply_to_call(f, c, 0, "");
		fake_run(f, 1500);
		fake_engine_up(f);
		return;
	}
	worker_free(f->worker);
	f->worker = NULL;
	while (f->call_count)
		drop_call(f, 0);
	f->events_call = f->timer_ms = 0;
	fake_start(f);
	fake_complete(f);
}

/* Writes the answer to out, according to a rule or by carrying out the request. */
static int answer_fake_call(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	struct fake_rule rule = f->rule;
	char line[1100];

	snprintf(line, sizeof(line), "%s %s", c->method, c->target);
	if (!rule.match || strncmp(line, rule.match, strlen(rule.match)) != 0)
		return carry_out_call(f, c, out, size);
	f->rule = (struct fake_rule){ 0 };
	snprintf(out, size, "%s", rule.body ? rule.body : "");
	return rule.status;
}

static void answer_next_call(struct fake *f)
{
	struct fake_call c = f->calls[0];
	char *out = calloc(1, 16 * FAKE_TEXT);
	int status, crashes = f->crash_at && ++f->calls_made == f->crash_at;
	uint64_t takes_ms = strstr("/version /info", c.target) ? f->slow_ms : 0;
	struct arena a;

	f->calls[0].body = NULL;
	drop_call(f, 0);
	note_call(f, &c);
	arena_init(&a);
	f->now_ms += f->hung ? ENGINE_HUNG_MS : takes_ms < c.timeout_ms ? takes_ms : c.timeout_ms;
	if (f->down || f->hung || takes_ms > c.timeout_ms) {
		reply_to_call(f, &c, 0, "");
	} else if (crashes && !f->crash_after) {
		crash_worker(f, &c);
	} else {
		status = answer_fake_call(f, &c, out, 16 * FAKE_TEXT);
		if (crashes)
			crash_worker(f, &c);
		else
			reply_to_call(f, &c, status, quotes(&a, out));
	}
	arena_done(&a);
	free(c.body);
	free(out);
}

void fake_turns(struct fake *f, int n)
{
	for (int i = 0; i < n && f->call_count; i++) {
		f->now_ms++;
		answer_next_call(f);
	}
}

void fake_run(struct fake *f, uint64_t ms)
{
	uint64_t end = f->now_ms + ms;

	for (int i = 0; i < 20000 && f->worker; i++) {
		struct event ev = { .kind = EVENT_TIMER };

		if (f->call_count) {
			f->now_ms++;
			answer_next_call(f);
			continue;
		}
		if (!f->timer_ms || f->timer_ms > end) {
			f->now_ms = f->now_ms > end ? f->now_ms : end;
			return;
		}
		if (f->timer_ms > f->now_ms)
			f->now_ms = f->timer_ms;
		f->timer_ms = 0;
		step_worker(f, &ev);
	}
	unit_check(!f->worker, "the worker comes to rest", __FILE__, __LINE__);
}

void fake_init(struct fake *f)
{
	*f = (struct fake){ .have_image = 1, .now_ms = 1000, .api_version = "1.41" };
}

void fake_done(struct fake *f)
{
	worker_free(f->worker);
	while (f->call_count)
		drop_call(f, 0);
}

void fake_session_up(struct fake *f)
{
	struct event ev = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++f->session, SLICE("node1") } };

	f->version = 0;
	step_worker(f, &ev);
}

void fake_session_down(struct fake *f)
{
	struct event ev = { .kind = EVENT_SESSION_DOWN, .session_down.id = f->session };

	step_worker(f, &ev);
}

void fake_start(struct fake *f)
{
	struct event ev = { .kind = EVENT_START };

	f->worker = worker_new(&(struct worker_config){
		.node_id = "node1", .hostname = "host1",
		.left_files = slice_of(f->left_files), .files_dir = "/run/tasks",
		.tls = &f->tls_info }, ++f->seed);
	step_worker(f, &ev);
	fake_session_up(f);
}

void fake_stop(struct fake *f)
{
	struct event ev = { .kind = EVENT_STOP };

	step_worker(f, &ev);
}

void fake_engine_down(struct fake *f)
{
	struct event ev = { .kind = EVENT_ENGINE_REPLY,
			    .engine_reply = { .id = f->events_call, .status = 200 } };

	f->down = 1;
	for (int i = 0; i < FAKE_MAX && !f->live_restore; i++) {
		struct fake_container *c = &f->containers[i];

		if (c->state && strcmp(c->state, "running") == 0) {
			c->state = "exited";
			c->exit_code = 137;
		}
	}
	f->events_call = 0;
	if (ev.engine_reply.id)
		step_worker(f, &ev);
}

void fake_engine_up(struct fake *f)
{
	f->down = 0;
}
