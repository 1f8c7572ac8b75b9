/*
 * crowd TOKEN AGENTS NAME: joins so many workers to the manager at 127.0.0.1:2377. Each
 * has its own certificate and TLS connection, reports its load, and reports its tasks as running;
 * it has no engine. Prints a line when all have a session, and runs until it is killed.
 */
#include <stdio.h>
#include <stdlib.h>
#include "applets/daemon/store/identity.h"
#include "base/mem.h"
#include "applets/daemon/cluster/agent_client.h"
#include "crypt/token.h"
#include "io/clock.h"
#include "io/log.h"
#include "applets/daemon/host/process.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/session.h"

enum { JOINING_MAX = 16, CROWD_MAX = 16000, TRIES_MAX = 20, AGAIN_MS = 250 };

struct member {
	char name[16];
	struct buf key, request;
	struct tls_pin pin;
	struct enrol enrol;
	struct identity identity;
	struct channel_config channels;
	struct agent_client_handler handler;
	struct agent_client client;
	struct loop_timer timer;	/* for the next request to join, later for the next load */
	int tries;
};

static struct loop loop;
static const char *address = "127.0.0.1:2377", *token_text, *name_prefix;
static const struct strings managers = { &address, 1 };
static uint64_t wanted, begun, joined;
static struct errmsg why;

static void require_crowd(int ok, const char *what)
{
	if (ok)
		return;
	fprintf(stderr, "crowd: %s %s\n", what, why.text);
	exit(1);
}

static void send_member_report(struct member *m, const struct session_report *report)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, SESSION_REPORT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &session_report_table, MODEL_STORE, report);
	agent_client_send(&m->client, buf_slice(&text));
	agent_client_flush(&m->client);
	buf_done(&text);
}

static void report_member_load(struct loop_timer *t)
{
	static const struct session_load load = { .memory_bytes = 1 << 30, .disk_bytes = 1 << 30 };

	send_member_report(t->context, &(struct session_report){ .load = &load });
	loop_timer_set(&loop, t, loop_now_ms(&loop) + SESSION_LOAD_MS);
}

static void on_member_order(void *context, struct slice body)
{
	static struct container_status container = {
		.container_id = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
	};
	static struct session_status items[SESSION_TASKS_MAX];
	struct session_report r = { .statuses.items = items, .node_message = "" };
	struct session_order order;
	struct arena a;

	if (!memmem(body.data, body.len, "DesiredState", 12))
		return;		/* no task */
	arena_init(&a);
	require_crowd(model_parse(&a, &session_order_table, MODEL_STORE, body, &order, &why) == 0,
		      "a bad order:");
	for (uint32_t i = 0; order.assign && i < order.assign->tasks.count; i++)
		items[r.statuses.count++] = (struct session_status){
			LIST_AT(&order.assign->tasks, struct task, i)->meta.id,
			{ .timestamp = clock_wall_ns(), .state = TASK_RUNNING, .message = "started",
			  .container_status = &container } };
	if (r.statuses.count)
		send_member_report(context, &r);
	arena_done(&a);
}

static void add_crowd_member(void);

static void on_member_up(void *context)
{
	struct member *m = context;
	struct node_description description = {
		.hostname = m->name, .platform = { .architecture = "x86_64", .os = "linux" },
		.resources = { .nano_cpus = 4000000000, .memory_bytes = 8000000000 },
		.engine.engine_version = "28.2.2", .tls_info = m->identity.tls_info,
		.level = LEVEL_OWN,
	};

	send_member_report(m, &(struct session_report){ .description = &description,
							.node_message = "" });
	if (m->timer.call == report_member_load)
		return;		/* a later session */
	m->timer = (struct loop_timer){ .call = report_member_load, .context = m };
	report_member_load(&m->timer);
	add_crowd_member();
	if (++joined == wanted)
		dprintf(1, "joined\n");
}

static void on_member_down(void *context)
{
	log_printf(LOG_WARNING, "%s has lost its session", ((struct member *)context)->name);
}

static void on_member_certified(void *context, int status, struct slice body)
{
	struct member *m = context;
	const struct json *root = NULL;
	struct arena a;

	if ((status == 503 || status < 0) && ++m->tries < TRIES_MAX) {
		loop_timer_set(&loop, &m->timer, loop_now_ms(&loop) + AGAIN_MS);
		return;
	}
	arena_init(&a);
	errmsg_set(&why, 0, "%.*s", SLICE_ARGS(body));
	require_crowd(status == 200 && json_parse(&a, body, &root, &why) == 0 &&
		      identity_take(&m->identity, json_string(json_get(root, "Certificate")),
				    buf_slice(&m->key), json_string(json_get(root, "Trust")),
				    (struct slice){ NULL, 0 }, &why) == 0, "no certificate:");
	arena_done(&a);
	m->channels = (struct channel_config){ &m->identity.identity, m->identity.anchors,
					       m->identity.anchor_count, .small = 1 };
	m->handler = (struct agent_client_handler){ m, on_member_up, on_member_down,
						    on_member_order, on_member_down };
	agent_client_init(&m->client, &loop, &m->handler, &m->channels, NULL);
	agent_client_managers(&m->client, &managers);
}

static void enrol_member(struct loop_timer *t)
{
	struct member *m = t->context;

	require_crowd(enrol_start(&m->enrol, &managers, &why) == 0, "cannot join:");
}

static void add_crowd_member(void)
{
	struct token token;
	struct member *m;

	if (begun == wanted)
		return;
	m = mem_new(sizeof(*m));
	snprintf(m->name, sizeof(m->name), "%.4s%u", name_prefix, (unsigned)++begun);
	require_crowd(token_parse(slice_of(token_text), &token) == 0, "not a token");
	memcpy(m->pin.digest, token.digest, sizeof(token.digest));
	buf_init(&m->key, X509_PEM_MAX);
	buf_init(&m->request, GREETING_MAX);
	identity_request(&m->key, &(struct trust_joiner){ token_text, .hostname = m->name },
			 &m->request);
	m->channels = (struct channel_config){ .pin = &m->pin, .small = 1 };
	m->enrol = (struct enrol){ m, &loop, &m->channels, .request = buf_slice(&m->request),
				   .done = on_member_certified };
	m->timer = (struct loop_timer){ .call = enrol_member, .context = m };
	enrol_member(&m->timer);
}

int main(int argc, char **argv)
{
	require_crowd(argc == 4 && slice_to_u64(slice_of(argv[2]), CROWD_MAX, &wanted) == 0,
		      "usage: crowd TOKEN AGENTS NAME");
	name_prefix = argv[3];
	log_set_level(LOG_WARNING);
	token_text = argv[1];
	require_crowd(process_raise_files((unsigned)wanted + 100, &why) == 0 &&
		      loop_init(&loop, &why) == 0, "cannot start:");
	for (int i = 0; i < JOINING_MAX; i++)
		add_crowd_member();
	return loop_run(&loop, &why) < 0;
}
