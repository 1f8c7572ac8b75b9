/* Implements worker_rig.h. */
#include "worker_rig.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/lib/model/volume.h"
#include "unit.h"

const char *rig_quote(struct rig *r, const char *text)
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
	} else if (slice_is(x->target, "/containers/json?all=1") && r->containers) {
		body = r->containers;
	} else if (slice_has_prefix(x->target, "/images/") && slice_is(x->method, "DELETE")) {
		body = arena_printf(&r->arena, "[{'Deleted':'%.*s'}]",
				    SLICE_ARGS(slice_after(x->target, "/images/")));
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
						  .body = slice_of(rig_quote(r, body)) } };
}

static void take_rig_report(struct rig *r, struct slice body)
{
	struct session_report report;

	unit_check_int(model_parse(&r->arena, &session_report_table, MODEL_STORE,
				   arena_copy(&r->arena, body), &report, NULL),
		       0, "a report", __FILE__, __LINE__);
	r->gave_up = report.gave_up;
	if (report.asks_images)
		r->asks_images = report.asks_images;
	if (report.output)
		r->output = *report.output;
	if (report.backup)
		r->backup = *report.backup;
	if (report.copied)
		r->copy_err = report.copied->err;
	r->drafts += report.copied && report.copied->is_draft && !report.copied->causes;
	for (uint32_t i = 0; i < report.statuses.count; i++) {
		const struct session_status *s =
			LIST_AT(&report.statuses, struct session_status, i);

		r->statuses[*s->task_id - '0'] = s->status;
	}
	if (!report.holdings)
		return;
	r->pieces++;
	for (uint32_t i = 0; i < report.holdings->copies.count; i++)
		buf_printf(&r->lists, "[%s] ",
			   LIST_AT(&report.holdings->copies, struct session_stored, i)->folder);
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
		r->jobs[r->job_count++] =
			(struct rig_job){ x->id, (int)x->what->action, x->measures, x->writer_count,
					  transfer_tracked(x->what).count };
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

void rig_step(struct rig *r, struct event ev)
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

void rig_advance(struct rig *r, uint64_t ms)
{
	uint64_t end_ms = r->now_ms + ms;

	while (r->timer_ms && r->timer_ms <= end_ms) {
		r->now_ms = r->timer_ms > r->now_ms ? r->timer_ms : r->now_ms;
		r->timer_ms = 0;
		rig_step(r, (struct event){ .kind = EVENT_TIMER });
	}
	r->now_ms = end_ms;
}

void rig_order(struct rig *r, const struct session_order *order)
{
	struct json_writer writer;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &session_order_table, MODEL_STORE, order);
	rig_step(r, (struct event){ .kind = EVENT_SESSION_MESSAGE,
				    .session_message = { r->session, buf_slice(&text) } });
	buf_done(&text);
}

void rig_assign(struct rig *r)
{
	struct session_assign all = { .complete = 1,
				      .tasks = { r->tasks, r->task_count },
				      .transfers = { r->transfers, r->transfer_count } };

	rig_order(r, &(struct session_order){ .assign = &all });
	rig_advance(r, SOON_MS);
}

void rig_open_session(struct rig *r)
{
	rig_step(r, (struct event){ .kind = EVENT_SESSION_UP, .session_up.id = ++r->session });
	struct session_node node = { .wants_mounts = 1 };

	rig_order(r, &(struct session_order){ .node = &node });
}

struct rig *rig_new_of(const char *version)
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
	rig_step(r, (struct event){ .kind = EVENT_START });
	rig_open_session(r);
	return r;
}

struct rig *rig_new(void)
{
	return rig_new_of("{'ApiVersion':'1.47','MinAPIVersion':'1.24'}");
}

void rig_free(struct rig *r)
{
	worker_free(r->worker);
	buf_done(&r->calls);
	buf_done(&r->lists);
	arena_done(&r->arena);
	mem_free(r);
}

struct rig_job *rig_open_job(struct rig *r, int action, int measures)
{
	for (int i = r->job_count; i--;) {
		if (r->jobs[i].id && r->jobs[i].action == action && r->jobs[i].measures == measures)
			return &r->jobs[i];
	}
	return NULL;
}

bool rig_end_job(struct rig *r, struct rig_job *job, int err, const char *text)
{
	struct event ev = { .kind = EVENT_TRANSFER_DONE, .transfer_done.err = err };

	if (!job)
		return false;
	ev.transfer_done.id = job->id;
	job->id = 0;
	if (err < 0)
		ev.transfer_done.why = slice_of(text);
	else if (job->action == TRANSFER_BACKUP)
		ev.transfer_done.result = slice_of(rig_quote(r, text));
	else if (job->action == TRANSFER_LIST)
		ev.transfer_done.result =
			slice_of(rig_quote(r, arena_printf(&r->arena, "{'Items':[%s]}", text)));
	rig_step(r, ev);
	return true;
}

int rig_end_list(struct rig *r, const char *items)
{
	return rig_end_job(r, rig_open_job(r, TRANSFER_LIST, 0), 0, items);
}

int rig_end_transfer(struct rig *r, int action, int err)
{
	int has_ended = rig_end_job(r, rig_open_job(r, action, 0), err, "why");

	rig_advance(r, SOON_MS / 10);
	return has_ended;
}

struct task *rig_add_task(struct rig *r, const char *service, const char *volume)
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

struct transfer_message *rig_add_transfer(struct rig *r, int action, const char *task_id,
					  const char *volume)
{
	struct transfer_message *x = &r->transfers[r->transfer_count++];
	char *id = arena_new(&r->arena, ID_LEN + 1);

	volume_id(volume, id);
	*x = (struct transfer_message){ .action = action,
					.task_id = task_id ? task_id : id,
					.generation = 7 };
	x->volumes = strings_with(&r->arena, &x->volumes, volume);
	if (action <= TRANSFER_RESTORE)
		x->slot = "db.1";
	x->peer = action == TRANSFER_SEND ? "peer" : NULL;
	return x;
}

void rig_tell_volume_event(struct rig *r, const char *name)
{
	const char *line = arena_printf(
		&r->arena, "{'Type':'volume','Action':'destroy','Actor':{'ID':'%s'}}\n", name);

	rig_step(r,
		 (struct event){ .kind = EVENT_ENGINE_DATA,
				 .engine_data = { r->events_call, slice_of(rig_quote(r, line)) } });
}

void rig_lose_engine(struct rig *r)
{
	rig_step(r, (struct event){ .kind = EVENT_ENGINE_REPLY,
				    .engine_reply = { .id = r->events_call, .status = 200 } });
}
