/* The worker's part in volumes: holdings, checks, changes, copies and prunes. The engine here
 * answers at once, and each test ends the jobs itself. */
#include <stdio.h>
#include <string.h>
#include "applets/worker/worker.h"
#include "base/mem.h"
#include "docker/docker.h"
#include "model/volume.h"
#include "unit.h"

enum { RIG_MAX = 64, SOON_MS = 2000, MINUTE_MS = 60000 };

struct rig_job {
	uint64_t id;
	int action, measures, is_ordered;
	uint32_t writers;
};

struct rig {
	struct worker *worker;
	struct arena arena;
	uint64_t now_ms, timer_ms, session, events_call;
	struct event queue[RIG_MAX]; /* the engine's answers */
	int queued;
	/* the engine: a container is named like its task, by one digit */
	const char *version, *unused, *other_unused;
	const char *states[10];
	int is_down;
	struct buf calls;
	/* the driver: */
	struct rig_job jobs[RIG_MAX];
	int job_count;
	uint64_t cancelled_job;
	int status;
	const char *answer;
	/* the leader: */
	struct task tasks[10];
	struct transfer duties[RIG_MAX];
	uint32_t task_count, duty_count;
	struct task_status statuses[10];
	struct buf lists; /* "NAME:GENERATION ", with a line break after each whole list */
	int pieces, gave_up;
	const char *copy_err;
	struct session_output output; /* the last one */
};

static const char *with_quotes(struct rig *r, const char *text)
{
	char *copy = arena_str(&r->arena, slice_of(text));

	for (char *at = strchr(copy, '\''); at; at = strchr(at, '\''))
		*at = '"';
	return copy;
}

static const char *answer_container(struct rig *r, const struct effect_engine_call *x, int *status)
{
	const char *target = arena_str(&r->arena, x->target);
	const char *create = strstr(target, "create?name=");
	int n = (create ? target[strlen(target) - 1] : target[strlen("/containers/")]) - '0';

	*status = 204;
	if (create) {
		*status = 201;
		r->states[n] = "created";
		return arena_printf(&r->arena, "{'Id':'%d'}", n);
	}
	if (strstr(target, "/json")) {
		*status = 200;
		return arena_printf(&r->arena, "{'Id':'%d','State':{'Status':'%s','Pid':%d}}", n,
				    r->states[n], 100 + n);
	}
	r->states[n] = strstr(target, "/start") ? "running" :
		       strstr(target, "/stop")	? "exited" :
						  NULL;
	return "";
}

static void answer_rig_call(struct rig *r, const struct effect_engine_call *x)
{
	const char *body = "{}";
	int status = 200;

	buf_printf(&r->calls, "%.*s %.*s\n", SLICE_ARGS(x->method), SLICE_ARGS(x->target));
	if (r->is_down) {
		status = 0;
	} else if (slice_has_prefix(x->target, "/events")) {
		r->events_call = x->id;
		return;
	} else if (slice_is(x->target, "/version")) {
		body = r->version;
	} else if (slice_is(x->target, "/info")) {
		body = "{'ServerVersion':'28','NCPU':2,'MemTotal':1000,'Architecture':'x86_64'}";
	} else if (slice_has_prefix(x->target, "/networks") ||
		   slice_has_prefix(x->target, "/containers/json")) {
		body = "[]";
	} else if (slice_has_prefix(x->target, "/containers/")) {
		body = answer_container(r, x, &status);
	} else if (slice_is(x->method, "GET") && r->unused) {
		body = r->unused;
	}
	r->queue[r->queued++] =
		(struct event){ .kind = EVENT_ENGINE_REPLY,
				.engine_reply = { .id = x->id,
						  .status = status,
						  .body = slice_of(with_quotes(r, body)) } };
}

static void take_rig_report(struct rig *r, struct slice body)
{
	struct session_report report;

	unit_check_int(model_parse(&r->arena, &session_report_table, MODEL_STORE,
				   arena_copy(&r->arena, body), &report, NULL),
		       0, "a report", __FILE__, __LINE__);
	r->gave_up = report.gave_up;
	if (report.output)
		r->output = *report.output;
	if (report.copied)
		r->copy_err = report.copied->err;
	for (uint32_t i = 0; i < report.statuses.count; i++) {
		const struct session_status *s =
			LIST_AT(&report.statuses, struct session_status, i);

		r->statuses[*s->task_id - '0'] = s->status;
	}
	if (!report.holdings)
		return;
	r->pieces++;
	for (uint32_t i = 0; i < report.holdings->items.count; i++) {
		const struct session_holding *h =
			LIST_AT(&report.holdings->items, struct session_holding, i);

		buf_printf(&r->lists, "%s:%ju ", h->name, h->generation);
		if (h->bytes)
			buf_printf(&r->lists, "%juB ", *h->bytes);
	}
	if (!report.holdings->more)
		buf_add_str(&r->lists, report.holdings->is_measured ? "measured\n" : "\n");
}

static void take_rig_effect(struct rig *r, const struct effect *e)
{
	const struct effect_transfer *x = &e->transfer;

	if (e->kind == EFFECT_TIMER)
		r->timer_ms = e->timer.deadline_ms;
	if (e->kind == EFFECT_ENGINE_CALL)
		answer_rig_call(r, &e->engine_call);
	if (e->kind == EFFECT_SESSION_SEND)
		take_rig_report(r, e->session_send.body);
	if (e->kind == EFFECT_TRANSFER && x->what)
		r->jobs[r->job_count++] = (struct rig_job){ x->id, x->what->action, x->measures,
							    x->is_ordered, x->writer_count };
	if (e->kind == EFFECT_TRANSFER && !x->what)
		r->cancelled_job = x->id;
	if (e->kind == EFFECT_REPLY) {
		r->status = e->reply.status;
		r->answer = arena_str(&r->arena, e->reply.body);
	}
	if (e->kind == EFFECT_PROCESSES)
		r->queue[r->queued++] = (struct event){ .kind = EVENT_PROCESSES,
							.processes.living = arena_copy(
								&r->arena, e->processes.lines) };
}

static void step_rig(struct rig *r, struct event ev)
{
	struct effects fx;

	effects_init(&fx);
	for (r->queue[r->queued++] = ev; r->queued;) {
		ev = r->queue[0];
		memmove(r->queue, r->queue + 1, (size_t)--r->queued * sizeof(ev));
		ev.now_ms = r->now_ms;
		effects_reset(&fx);
		worker_step(r->worker, &ev, &fx);
		for (uint32_t i = 0; i < fx.count; i++)
			take_rig_effect(r, &fx.items[i]);
	}
	effects_done(&fx);
}

static void advance_rig(struct rig *r, uint64_t ms)
{
	uint64_t end_ms = r->now_ms + ms;

	while (r->timer_ms && r->timer_ms <= end_ms) {
		r->now_ms = r->timer_ms > r->now_ms ? r->timer_ms : r->now_ms;
		r->timer_ms = 0;
		step_rig(r, (struct event){ .kind = EVENT_TIMER });
	}
	r->now_ms = end_ms;
}

static void order_rig(struct rig *r, const struct session_order *order)
{
	struct json_writer writer;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &session_order_table, MODEL_STORE, order);
	step_rig(r, (struct event){ .kind = EVENT_SESSION_MESSAGE,
				    .session_message = { r->session, buf_slice(&text) } });
	buf_done(&text);
}

static void assign_rig(struct rig *r)
{
	struct session_assign all = { .complete = 1,
				      .tasks = { r->tasks, r->task_count },
				      .transfers = { r->duties, r->duty_count } };

	order_rig(r, &(struct session_order){ .assign = &all });
	advance_rig(r, SOON_MS);
}

static void open_rig_session(struct rig *r, int wants_holdings)
{
	step_rig(r, (struct event){ .kind = EVENT_SESSION_UP, .session_up.id = ++r->session });
	order_rig(r, &(struct session_order){
			     .node = &(struct session_node){ .wants_holdings = wants_holdings } });
}

static struct rig *new_rig_of(const char *version, int wants_holdings)
{
	struct rig *r = mem_new(sizeof(*r));

	arena_init(&r->arena);
	buf_init(&r->calls, JSON_TEXT_MAX);
	buf_init(&r->lists, JSON_TEXT_MAX);
	r->now_ms = MINUTE_MS;
	r->version = version;
	r->worker = worker_new(
		&(struct worker_config){ .node_id = "n", .hostname = "h", .transfer_port = 2377 },
		1);
	step_rig(r, (struct event){ .kind = EVENT_START });
	open_rig_session(r, wants_holdings);
	return r;
}

static struct rig *new_rig(int wants_holdings)
{
	return new_rig_of("{'ApiVersion':'1.47','MinAPIVersion':'1.24'}", wants_holdings);
}

static void free_rig(struct rig *r)
{
	worker_free(r->worker);
	buf_done(&r->calls);
	buf_done(&r->lists);
	arena_done(&r->arena);
	mem_free(r);
}

/* Returns the newest job of that action that has not ended, or NULL. */
static struct rig_job *open_job(struct rig *r, int action, int measures)
{
	for (int i = r->job_count; i--;) {
		if (r->jobs[i].id && r->jobs[i].action == action && r->jobs[i].measures == measures)
			return &r->jobs[i];
	}
	return NULL;
}

/* Returns 0 if there is no job. text: the items of a list, or why it has failed. */
static int end_job(struct rig *r, struct rig_job *job, int err, const char *text)
{
	struct event ev = { .kind = EVENT_TRANSFER_DONE, .transfer_done.err = err };

	if (!job)
		return 0;
	ev.transfer_done.id = job->id;
	job->id = 0;
	if (err < 0)
		ev.transfer_done.why = slice_of(text);
	else if (job->action == TRANSFER_LIST)
		ev.transfer_done.result =
			slice_of(with_quotes(r, arena_printf(&r->arena, "{'Items':[%s]}", text)));
	step_rig(r, ev);
	return 1;
}

static int end_list(struct rig *r, const char *items)
{
	return end_job(r, open_job(r, TRANSFER_LIST, 0), 0, items);
}

static int end_duty(struct rig *r, int action, int err)
{
	int has_ended = end_job(r, open_job(r, action, 0), err, "why");

	advance_rig(r, SOON_MS / 10);
	return has_ended;
}

static struct task *add_rig_task(struct rig *r, const char *service, const char *volume)
{
	struct container_spec *c = arena_new(&r->arena, sizeof(*c));
	struct mount *m = arena_new(&r->arena, sizeof(*m));
	struct task *t = &r->tasks[r->task_count];

	*m = (struct mount){ .type = "volume", .source = volume, .target = "/d" };
	*c = (struct container_spec){ .image = "app", .mounts = { m, 1 } };
	*t = (struct task){ .meta.id = arena_printf(&r->arena, "%u", r->task_count++),
			    .service_id = service,
			    .service_name = service,
			    .slot = 1,
			    .node_id = "n",
			    .desired_state = TASK_RUNNING,
			    .status.state = TASK_ASSIGNED,
			    .spec.container_spec = c };
	return t;
}

/* task_id: NULL for a duty of the volume itself. */
static struct transfer *add_rig_duty(struct rig *r, int action, const char *task_id,
				     const char *volume)
{
	struct transfer *x = &r->duties[r->duty_count++];
	char *id = arena_new(&r->arena, ID_LEN + 1);

	volume_id(volume, id);
	*x = (struct transfer){ .action = action,
				.task_id = task_id ? task_id : id,
				.generation = 7 };
	x->volumes = strings_with(&r->arena, &x->volumes, volume);
	if (action <= TRANSFER_RESTORE)
		x->slot = "db.1";
	x->peer = action == TRANSFER_SEND ? "peer" : NULL;
	return x;
}

static void tell_volume_event(struct rig *r, const char *name)
{
	const char *line = arena_printf(
		&r->arena, "{'Type':'volume','Action':'destroy','Actor':{'ID':'%s'}}\n", name);

	step_rig(r, (struct event){
			    .kind = EVENT_ENGINE_DATA,
			    .engine_data = { r->events_call, slice_of(with_quotes(r, line)) } });
}

static void lose_rig_engine(struct rig *r)
{
	step_rig(r, (struct event){ .kind = EVENT_ENGINE_REPLY,
				    .engine_reply = { .id = r->events_call, .status = 200 } });
}

/* ---- holdings ---- */

TEST(a_leader_of_level_1_causes_no_list)
{
	struct rig *r = new_rig(0);

	order_rig(r, &(struct session_order){ .measure_volumes = 1 });
	tell_volume_event(r, "a");
	advance_rig(r, MINUTE_MS);
	CHECK_INT(r->job_count, 0);
	free_rig(r);
}

TEST(each_session_gets_a_list_and_then_only_its_changes)
{
	struct rig *r = new_rig(1);

	CHECK(end_list(r, "{'Name':'b','Generation':5},{'Name':'a'}"));
	for (int i = 0; i < 20; i++)
		tell_volume_event(r, "a");
	advance_rig(r, SOON_MS);
	CHECK(end_list(r, "{'Name':'a'},{'Name':'b','Generation':5}"));
	advance_rig(r, SOON_MS);
	CHECK_INT(r->job_count, 2);
	lose_rig_engine(r);
	advance_rig(r, SOON_MS);
	CHECK(end_list(r, ""));
	open_rig_session(r, 1);
	CHECK(end_list(r, ""));
	CHECK_STR(buf_str(&r->lists), "a:0 b:5 \n\n\n");
	free_rig(r);
}

TEST(only_an_empty_volume_is_listed_each_minute)
{
	struct rig *r = new_rig(1);

	CHECK(end_list(r, "{'Name':'a','Empty':true}"));
	advance_rig(r, MINUTE_MS);
	CHECK(end_list(r, "{'Name':'a'}"));
	tell_volume_event(r, "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef");
	advance_rig(r, 20 * (uint64_t)MINUTE_MS);
	CHECK_INT(r->job_count, 2);
	CHECK_INT(r->pieces, 2);
	free_rig(r);
}

TEST(a_failed_list_is_repeated_and_not_sent)
{
	struct rig *r = new_rig(1);

	CHECK(end_duty(r, TRANSFER_LIST, ERR_IO));
	advance_rig(r, SOON_MS);
	CHECK(end_list(r, "{'Name':'../a'}"));
	advance_rig(r, SOON_MS);
	CHECK(end_list(r, "{'Name':'a'}"));
	CHECK_STR(buf_str(&r->lists), "a:0 \n");
	free_rig(r);
}

TEST(the_longest_list_arrives_whole_and_a_longer_list_not_at_all)
{
	struct rig *r = new_rig(1);
	struct buf items;

	buf_init(&items, JSON_TEXT_MAX);
	for (int i = 0; i <= VOLUMES_OF_NODE_MAX; i++)
		buf_printf(&items,
			   "%s{'Name':'v%0254d','Generation':1000000000000000,'Empty':true}",
			   i ? "," : "", i);
	CHECK(end_list(r, buf_str(&items)));
	CHECK_INT(r->pieces, 0);
	advance_rig(r, SOON_MS);
	CHECK(end_list(r, strchr(buf_str(&items), '}') + 2));
	CHECK_INT(r->lists.len, VOLUMES_OF_NODE_MAX * (VOLUME_NAME_MAX + 18) + 1);
	buf_done(&items);
	free_rig(r);
}

TEST(sizes_delay_no_list_and_come_with_a_current_list)
{
	struct rig *r = new_rig(1);

	order_rig(r, &(struct session_order){ .measure_volumes = 1 });
	CHECK(end_list(r, "{'Name':'a'}"));
	CHECK(end_job(r, open_job(r, TRANSFER_LIST, 1), 0, "{'Name':'a','Bytes':9},{'Name':'b'}"));
	CHECK(end_list(r, "{'Name':'a','Generation':3}"));
	order_rig(r, &(struct session_order){ .measure_volumes = 1 });
	CHECK(end_job(r, open_job(r, TRANSFER_LIST, 1), ERR_IO, "why"));
	CHECK(end_list(r, "{'Name':'a','Generation':3}"));
	CHECK_STR(buf_str(&r->lists), "a:0 \na:3 9B measured\na:3 measured\n");
	free_rig(r);
}

TEST(a_list_that_began_before_a_change_ended_is_repeated_and_always_sent)
{
	struct rig *r = new_rig(1);

	CHECK(end_list(r, ""));
	tell_volume_event(r, "a");
	add_rig_duty(r, TRANSFER_REMOVE, NULL, "a");
	assign_rig(r);
	CHECK(end_duty(r, TRANSFER_REMOVE, 0));
	CHECK(end_list(r, "{'Name':'a'}"));
	CHECK(end_list(r, ""));
	CHECK_STR(buf_str(&r->lists), "\n\n");
	assign_rig(r);
	CHECK(!open_job(r, TRANSFER_REMOVE, 0));
	free_rig(r);
}

/* ---- checks and changes ---- */

TEST(a_task_starts_only_after_the_check_of_its_present_generation)
{
	struct rig *r = new_rig(1);

	add_rig_task(r, "db", "a")->awaits_check = 1;
	r->tasks[0].desired_state = TASK_READY;
	assign_rig(r);
	CHECK_INT(r->statuses[0].state, TASK_PREPARING);
	add_rig_duty(r, TRANSFER_CHECK, "0", "a");
	assign_rig(r);
	CHECK(open_job(r, TRANSFER_CHECK, 0) && open_job(r, TRANSFER_CHECK, 0)->is_ordered);
	CHECK(end_duty(r, TRANSFER_CHECK, 0));
	CHECK_INT(r->statuses[0].state, TASK_READY);
	r->tasks[0].desired_state = TASK_RUNNING;
	r->duties[0].generation++;
	assign_rig(r);
	CHECK(end_duty(r, TRANSFER_CHECK, ERR_IO));
	advance_rig(r, SOON_MS);
	CHECK_STR(r->states[0], "created");
	CHECK(end_duty(r, TRANSFER_CHECK, 0));
	CHECK_INT(r->statuses[0].state, TASK_RUNNING);
	free_rig(r);
}

TEST(a_lost_or_newer_volume_rejects_its_task)
{
	for (int is_lost = 0; is_lost <= 1; is_lost++) {
		struct rig *r = new_rig(1);

		CHECK(end_list(r, ""));
		add_rig_task(r, "db", "a")->awaits_check = 1;
		add_rig_duty(r, TRANSFER_CHECK, "0", "a");
		assign_rig(r);
		CHECK(end_duty(r, TRANSFER_CHECK, is_lost ? ERR_NO_VOLUME : ERR_STALE));
		CHECK_INT(r->statuses[0].state, TASK_REJECTED);
		CHECK_INT(r->statuses[0].causes, is_lost ? CAUSE_VOLUME_LOST : CAUSE_OTHER);
		CHECK(end_list(r, ""));
		CHECK_INT(r->pieces, 2);
		free_rig(r);
	}
}

TEST(a_change_waits_for_running_tasks_and_new_tasks_wait_for_it)
{
	for (int action = TRANSFER_RESTORE; action <= TRANSFER_REMOVE; action++) {
		if (action == TRANSFER_CHECK)
			continue;
		struct rig *r = new_rig(1);

		add_rig_task(r, "db", "a{{.Task.Slot}}");
		add_rig_task(r, "other", "b");
		assign_rig(r);
		add_rig_duty(r, action, NULL, "a1");
		assign_rig(r);
		CHECK(!open_job(r, action, 0));
		r->tasks[0].desired_state = TASK_SHUTDOWN;
		assign_rig(r);
		advance_rig(r, MINUTE_MS);
		add_rig_task(r, "db", "a1");
		assign_rig(r);
		CHECK(!r->states[2]);
		CHECK(end_duty(r, action, 0));
		CHECK_STR(r->states[2], "running");
		CHECK(!r->copy_err);
		free_rig(r);
	}
}

TEST(a_change_is_repeated_if_its_volume_is_removed_before_the_leader_knows)
{
	static const char *const events[] = {
		"{'Type':'volume','Action':'destroy','Actor':{'ID':'a'}}\n",
		"{'Type':'volume','Action':'remove','Actor':{'Attributes':{'name':'a'}}}\n",
	};

	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
		struct rig *r = new_rig(1);
		struct slice line = slice_of(with_quotes(r, events[i]));

		add_rig_duty(r, TRANSFER_RESTORE, NULL, "a");
		assign_rig(r);
		CHECK(end_duty(r, TRANSFER_RESTORE, 0));
		CHECK(!open_job(r, TRANSFER_RESTORE, 0));
		step_rig(r, (struct event){ .kind = EVENT_ENGINE_DATA,
					    .engine_data = { r->events_call, line } });
		advance_rig(r, SOON_MS);
		CHECK(open_job(r, TRANSFER_RESTORE, 0));
		free_rig(r);
	}
}

TEST(a_failed_change_is_reported_again_to_the_next_leader)
{
	struct rig *r = new_rig(1);

	add_rig_duty(r, TRANSFER_CLEAR, NULL, "a");
	for (int i = 0; i < 2; i++) {
		r->copy_err = NULL;
		assign_rig(r);
		CHECK(end_duty(r, TRANSFER_CLEAR, ERR_IN_USE));
		CHECK_STR(r->copy_err, "why");
		CHECK(!open_job(r, TRANSFER_CLEAR, 0));
		open_rig_session(r, 1);
	}
	free_rig(r);
}

TEST(a_restore_of_level_1_waits_only_for_its_own_service)
{
	struct rig *r = new_rig(0);

	add_rig_task(r, "other", "a");
	add_rig_task(r, "db", "a")->copy = &(struct volume_copy){ .generation = 7 };
	add_rig_duty(r, TRANSFER_RESTORE, "1", "a");
	assign_rig(r);
	CHECK_STR(r->states[1], "created");
	CHECK(open_job(r, TRANSFER_RESTORE, 0) && !open_job(r, TRANSFER_RESTORE, 0)->is_ordered);
	CHECK(end_duty(r, TRANSFER_RESTORE, 0));
	CHECK_STR(r->states[1], "running");
	free_rig(r);
}

/* ---- copies ---- */

static struct rig_job *ask_for_copy(struct rig *r, const char *request)
{
	step_rig(r, (struct event){ .kind = EVENT_TRANSFER_ASKED,
				    .transfer_asked = { SLICE("peer"), slice_of(request) } });
	return open_job(r, TRANSFER_SEND, 0);
}

TEST(a_copy_freezes_all_tasks_of_its_volume_and_a_final_copy_awaits_their_end)
{
	struct rig *r = new_rig(1);

	add_rig_task(r, "db", "a");
	add_rig_task(r, "backup", "a");
	add_rig_task(r, "other", "b");
	add_rig_duty(r, TRANSFER_SEND, "0", "a");
	assign_rig(r);
	CHECK(ask_for_copy(r, "0 7 0"));
	CHECK_INT(open_job(r, TRANSFER_SEND, 0)->writers, 2);
	CHECK(end_duty(r, TRANSFER_SEND, 0));
	r->duties[0].task_id = "ticket";
	r->duties[0].is_final = 1;
	for (int i = 0; i < 2; i++) {
		r->tasks[i].desired_state = TASK_SHUTDOWN;
		assign_rig(r);
		advance_rig(r, MINUTE_MS);
		CHECK_INT(ask_for_copy(r, "ticket 7 1") != NULL, i);
	}
	add_rig_task(r, "backup", "a");
	assign_rig(r);
	CHECK(!r->states[3]);
	CHECK(end_duty(r, TRANSFER_SEND, 0));
	CHECK_STR(r->states[3], "running");
	free_rig(r);
}

TEST(a_silent_engine_does_not_give_up_a_living_task_with_a_bound_volume)
{
	for (int is_bound = 0; is_bound <= 1; is_bound++) {
		struct rig *r = new_rig(1);

		add_rig_task(r, "db", "a")->awaits_check = is_bound;
		add_rig_duty(r, is_bound ? TRANSFER_CHECK : TRANSFER_KEEP, "0", "a");
		assign_rig(r);
		CHECK_INT(end_duty(r, TRANSFER_CHECK, 0), is_bound);
		r->is_down = 1;
		lose_rig_engine(r);
		advance_rig(r, 2 * (uint64_t)ENGINE_GRACE_LIVE_MS);
		CHECK_INT(r->gave_up, !is_bound);
		free_rig(r);
	}
}

/* ---- prunes ---- */

static const char *prune_rig(struct rig *r, const char *version, const char *filters)
{
	const char *target = arena_printf(&r->arena, "%s/volumes/prune?filters=%s", version,
					  docker_escape(&r->arena, with_quotes(r, filters)));

	r->status = 0;
	r->answer = NULL;
	r->unused = "{'Volumes':[{'Name':'kept','Driver':'local'},{'Name':'used','Driver':'local'},"
		    "{'Name':'x','Driver':'local','Labels':{'k':'v'},'UsageData':{'Size':5}},"
		    "{'Name':'y','Driver':'local','UsageData':{'Size':-1}},"
		    "{'Name':'nfs','Driver':'local','Options':{'device':':/'}}]}";
	r->unused = r->other_unused ? r->other_unused : r->unused;
	step_rig(r, (struct event){ .kind = EVENT_REQUEST,
				    .request = { .id = 1,
						 .method = SLICE("POST"),
						 .target = slice_of(target) } });
	return r->answer;
}

static void need_two_volumes(struct rig *r)
{
	add_rig_task(r, "db", "used");
	add_rig_duty(r, TRANSFER_KEEP, "", "other");
	add_rig_duty(r, TRANSFER_KEEP, "", "kept");
	add_rig_duty(r, TRANSFER_KEEP, "", "another");
	assign_rig(r);
}

TEST(a_prune_spares_needed_volumes_and_follows_the_filters_of_docker)
{
	static const struct {
		const char *version, *filters, *removed;
		int bytes;
	} cases[] = {
		{ "/v1.41", "", "'x','y'", 5 },
		{ "/v1.47", "{'all':{'true':true}}", "'x','y'", 5 },
		{ "", "{'all':['1'],'label':['k']}", "'x'", 5 },
		{ "/v1.41", "{'label':{'k=w':true}}", "", 0 },
		{ "/v1.41", "{'label!':{'k=v':true}}", "'y'", 0 },
	};
	struct rig *r = new_rig(1);

	need_two_volumes(r);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *expected =
			arena_printf(&r->arena, "{'VolumesDeleted':[%s],'SpaceReclaimed':%d}",
				     cases[i].removed, cases[i].bytes);

		CHECK_STR(prune_rig(r, cases[i].version, cases[i].filters),
			  with_quotes(r, expected));
	}
	CHECK(!strstr(buf_str(&r->calls), "/volumes/kept"));
	CHECK(strstr(prune_rig(r, "/v1.41", "{'until':['1h']}"), "invalid filter 'until'"));
	CHECK(strstr(prune_rig(r, "/v1.47", "{'all':['yes']}"), "invalid filter 'all'"));
	CHECK(strstr(prune_rig(r, "/v1.41", "{"), "invalid filter"));
	prune_rig(r, "/v1.47", "");
	CHECK_INT(r->status, REPLY_BY_ENGINE);
	free_rig(r);
}

TEST(old_engines_and_podman_prune_named_volumes_for_any_client)
{
	struct rig *r = new_rig_of("{'ApiVersion':'1.41','MinAPIVersion':'1.12'}", 1);

	need_two_volumes(r);
	CHECK(strstr(prune_rig(r, "/v1.44", ""), "[\"x\",\"y\"]"));
	free_rig(r);
	r = new_rig_of("{'ApiVersion':'1.44','MinAPIVersion':'1.24',"
		       "'Components':[{'Name':'Podman Engine'}]}",
		       1);
	need_two_volumes(r);
	CHECK(strstr(prune_rig(r, "/v1.44", "{'until':['1h']}"), "[\"nfs\",\"x\",\"y\"]"));
	CHECK(strstr(buf_str(&r->calls), "until"));
	/* Podman 5 would list each unused volume for these two filters. */
	CHECK(!strstr(buf_str(&r->calls), "dangling"));
	free_rig(r);
}

#define ANONYMOUS "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

TEST(a_prune_takes_nothing_that_podman_would_spare)
{
	static const struct {
		const char *podman, *filters, *answer;
	} cases[] = {
		{ "5.4.2", "", "['" ANONYMOUS "','x']" },
		{ "6.0.0", "", "['" ANONYMOUS "']" },
		{ "10.1.0", "", "['" ANONYMOUS "']" },
		{ "6.0.0", "{'all':['true']}", "['" ANONYMOUS "','x']" },
		{ "5.4.2", "{'all':['false']}", "['" ANONYMOUS "']" },
		{ "5.4.2", "{'label!':['k=']}", "['" ANONYMOUS "']" },
		{ "6.0.0", "{'all':['1'],'label!':['k','other']}", "['" ANONYMOUS "']" },
		{ "5.4.2", "{'label!':['k*']}", "invalid filter" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char version[200];

		(void)snprintf(version, sizeof(version),
			       "{'ApiVersion':'1.41','MinAPIVersion':'1.24',"
			       "'Components':[{'Name':'Podman Engine','Version':'%s'}]}",
			       cases[i].podman);
		struct rig *r = new_rig_of(version, 1);

		r->other_unused = "{'Volumes':[{'Name':'kept'},{'Name':'x','Labels':{'k':'v'}},"
				  "{'Name':'" ANONYMOUS "'}]}";
		need_two_volumes(r);
		CHECK(strstr(prune_rig(r, "/v1.41", cases[i].filters),
			     with_quotes(r, cases[i].answer)));
		free_rig(r);
	}
}

TEST(a_prune_ignores_no_filter)
{
	static const char *const requests[][2] = {
		{ "/v1.41/volumes/prune", "filters={\"label\":[\"k\"]}" },
		{ "/v1.47/volumes/prune", "filters={\"all\":[\"1\"]}" },
		{ "/v1.41/volumes/prune?Filters=%7B%7D", "" },
	};
	struct rig *r = new_rig(1);

	need_two_volumes(r);
	prune_rig(r, "/v1.41", "{'all':['false']}");
	CHECK_INT(r->status, REPLY_BY_ENGINE);
	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
		r->status = 0;
		step_rig(r, (struct event){ .kind = EVENT_REQUEST,
					    .request = { .id = 1,
							 .method = SLICE("POST"),
							 .target = slice_of(requests[i][0]),
							 .body = slice_of(requests[i][1]) } });
		CHECK_INT(r->status, 400);
	}
	CHECK(!strstr(buf_str(&r->calls), "DELETE"));
	free_rig(r);
}

TEST(a_prune_waits_for_the_first_assignment)
{
	struct rig *r = new_rig(1);

	CHECK(!prune_rig(r, "/v1.41", ""));
	advance_rig(r, MINUTE_MS);
	CHECK_INT(r->status, 503);
	CHECK(!prune_rig(r, "/v1.41", ""));
	assign_rig(r);
	CHECK_INT(r->status, REPLY_BY_ENGINE);
	free_rig(r);
}

/* ---- archives ---- */

#define ARCHIVE_ID "abcdefghijklmnopqrstuvwxy"

/* Returns the id of the job and of its connection; 0 if none has started. */
static uint64_t order_rig_archive(struct rig *r, const char *id, int action)
{
	struct transfer x = { .action = action };
	int before = r->job_count;

	x.volumes = strings_with(&r->arena, &x.volumes, "a");
	order_rig(r,
		  &(struct session_order){ .exec = &(struct session_exec){ id, .archive = &x } });
	order_rig(r, &(struct session_order){ .exec = &(struct session_exec){ id, .credit = 8 } });
	return r->job_count > before ? r->jobs[before].id : 0;
}

static void send_rig_output(struct rig *r, uint64_t id)
{
	step_rig(r, (struct event){ .kind = EVENT_ENGINE_DATA,
				    .engine_data = { id, SLICE("\1\0\0\0\0\0\0\3tar") } });
}

TEST(an_archive_has_ended_only_when_both_its_connection_and_its_job_have)
{
	struct rig *r = new_rig(0);
	uint64_t id = order_rig_archive(r, ARCHIVE_ID, TRANSFER_EXPORT);

	CHECK(end_job(r, open_job(r, TRANSFER_EXPORT, 0), 0, NULL));
	send_rig_output(r, id);
	CHECK_STR(r->output.data, "dGFy");
	step_rig(r, (struct event){ .kind = EVENT_ENGINE_REPLY,
				    .engine_reply = { .id = id, .status = 200 } });
	CHECK(r->output.end && r->output.exit_code && !r->output.err);
	r->output.end = 0;
	id = order_rig_archive(r, ARCHIVE_ID, TRANSFER_STAGE);
	step_rig(r, (struct event){ .kind = EVENT_ENGINE_REPLY,
				    .engine_reply = { .id = id, .status = 200 } });
	CHECK(!r->output.end);
	CHECK(end_job(r, open_job(r, TRANSFER_STAGE, 0), ERR_FULL, "no room"));
	CHECK_STR(r->output.err, "no room");
	free_rig(r);
}

TEST(a_task_that_starts_ends_an_export_only_during_the_capture)
{
	struct rig *r = new_rig(0);
	uint64_t id;

	add_rig_task(r, "db", "a");
	assign_rig(r);
	id = order_rig_archive(r, ARCHIVE_ID, TRANSFER_EXPORT);
	add_rig_task(r, "other", "b");
	assign_rig(r);
	CHECK(id && !r->output.end);
	add_rig_task(r, "side", "a");
	assign_rig(r);
	CHECK_STR(r->output.err, "a task has started during the capture: try again");
	CHECK_INT(r->cancelled_job, id);
	send_rig_output(r, order_rig_archive(r, ARCHIVE_ID, TRANSFER_EXPORT));
	add_rig_task(r, "late", "a");
	assign_rig(r);
	CHECK_STR(r->output.data, "dGFy");
	free_rig(r);
}

TEST(archives_are_limited_and_end_with_their_session)
{
	struct rig *r = new_rig(0);
	char id[] = ARCHIVE_ID;

	CHECK(!order_rig_archive(r, id, TRANSFER_REMOVE));
	for (id[0] = '0'; order_rig_archive(r, id, TRANSFER_STAGE);)
		id[0]++;
	CHECK_INT(r->job_count, 8);
	CHECK(strstr(r->output.err, "too many"));
	step_rig(r, (struct event){ .kind = EVENT_SESSION_DOWN, .session_down.id = r->session });
	CHECK_INT(r->cancelled_job, r->jobs[7].id);
	free_rig(r);
}
