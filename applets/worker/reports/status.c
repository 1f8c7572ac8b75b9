/* Sends reports to the manager, see private.h.
 *
 * After a pause, a status is sent at once, so that a single task is not delayed. In a burst they
 * are collected, so that a hundred of them need only one message and one commit. */
#include "applets/worker/tasks/group_members.h"
#include <string.h>

/* Returns ERR_LIMIT if the report must be sent in several parts. */
static int send_report(struct worker *w, struct session_report *report)
{
	int err = 0, fits;
	struct json_writer writer;
	struct buf b;

	if (w->described || w->engine_why.text[0])
		report->node_message = w->engine_why.text;
	if (w->has_early_leader && !w->engine_why.text[0])
		report->node_message = WORKER_EARLY_LEADER;
	report->gave_up = w->gave_up;
	farewell_report(w, report);
	buf_init(&b, SESSION_REPORT_MAX);
	json_begin(&writer, &b);
	model_encode(&writer, &session_report_table, MODEL_STORE, report);
	fits = !b.failed && session_report_fits(buf_slice(&b));
	if (!fits && report->statuses.count > 1)
		err = ERR_LIMIT;
	else if (!fits)
		effects_log(w->fx, LOG_ERROR, "a report of more than %d bytes or %d values is "
			    "dropped", SESSION_REPORT_MAX, SESSION_VALUES_MAX);
	else
		effects_send(w->fx, (struct address){ .id = w->session }, buf_slice(&b));
	buf_done(&b);
	return err;
}

static void send_in_parts(struct worker *w, struct session_report *report)
{
	struct session_status *items = report->statuses.items;
	uint32_t left = report->statuses.count, n = left;

	do {
		report->statuses = (struct list){ items, n };
		if (send_report(w, report) < 0) {
			n /= 2;
			continue;
		}
		report->description = NULL;
		items += n;
		left -= n;
		n = left < n ? left : n;
	} while (left);
}

static void status_of(struct worker *w, const struct worker_task *t, struct session_status *out)
{
	struct arena *a = &w->fx->arena;
	const char *err = t->err.text[0] ? t->err.text : NULL;
	uint64_t causes = t->err_causes;

	if (w->engine_why.text[0] && t->state < TASK_COMPLETE)
		err = w->engine_why.text;
	else if (!err && t->state == TASK_RUNNING)
		err = port_errors_error(w, t, &causes);
	if (err && !causes)
		causes = CAUSE_OTHER;
	if (t->state == TASK_PREPARING && t->is_fetching)
		causes |= CAUSE_FETCHING;
	*out = (struct session_status){
		.task_id = t->id,
		.status = {
			.timestamp = t->timestamp, .state = t->state, .message = t->message,
			.err = err, .port_status = { t->ports }, .causes = causes,
		},
	};
	if (t->state == TASK_RUNNING &&
	    (t->unhealthy || t->is_evicted || guests_has_lost_owner(t) || t->signalled_ms)) {
		out->status.message = SESSION_STOPPING;
		out->status.causes |= CAUSE_STOPPING;
	}
	if (t->container[0] || t->exit_code) {
		struct container_status *c = arena_new(a, sizeof(*c));

		*c = (struct container_status){ t->container, t->pid, t->exit_code, t->mac,
						t->has_other_dns };
		out->status.container_status = c;
	}
}

static void send_statuses(struct worker *w)
{
	struct session_report report = { 0 };
	uint32_t room = w->dirty < SESSION_TASKS_MAX ? w->dirty : SESSION_TASKS_MAX;
	struct session_status *items = arena_array(&w->fx->arena, room, sizeof(*items));

	report.statuses.items = items;
	if (w->description_due)
		report.description = &w->description;
	for (struct map_entry *e = map_first(&w->tasks); e && w->dirty; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->dirty)
			continue;
		if (report.statuses.count == room) {
			send_in_parts(w, &report);
			report = (struct session_report){ .statuses = { items, 0 } };
		}
		t->dirty = 0;
		w->dirty--;
		effects_log(w->fx, LOG_DEBUG, "task %s is %s%s%s", t->id,
			    task_state_names[t->state], t->err.text[0] ? ": " : "", t->err.text);
		status_of(w, t, &items[report.statuses.count++]);
	}
	send_in_parts(w, &report);
}

void status_resync(struct worker *w)
{
	struct session_report report = { .resync = 1 };

	w->synced = 0;
	if (w->session_up)
		(void)send_report(w, &report);	/* it has one part */
}

void status_log(struct worker *w, const struct session_log *log)
{
	struct session_log copy = *log;
	struct session_report report = { .log = &copy };

	if (w->session_up)
		(void)send_report(w, &report);	/* it has one part */
}

void status_output(struct worker *w, struct session_output *output)
{
	if (w->session_up)	/* the report has one part */
		(void)send_report(w, &(struct session_report){ .output = output });
}

void status_usage(struct worker *w, struct session_report *report)
{
	if (w->session_up)
		(void)send_report(w, report);	/* it has one part */
}

void status_attach(struct worker *w, const struct list *attach)
{
	struct session_report report = { .attach = *attach };

	(void)send_report(w, &report);	/* it has one part */
}

void status_all(struct worker *w)
{
	if (!w->session_up || (!w->dirty && !w->news))
		return;
	send_statuses(w);
	w->news = 0;
	w->description_due = 0;
	w->report_ms = 0;
	w->sent_ms = w->now_ms;
}

static void report_left(struct worker *w)
{
	struct session_report report = { .left = 1 };
	/* Without known tasks, waiting longer for a silent engine would only delay the user. */
	int is_engine_done = w->gave_up ? w->engine == ENGINE_DOWN : w->engine == ENGINE_UP;

	if (!w->leaving || w->left || !w->session_up || !is_engine_done ||
	    w->tasks.count || w->networks.count || !kernel_is_clean(w))
		return;
	w->left = 1;
	(void)send_report(w, &report);	/* it has one part */
}

static void report_load(struct worker *w)
{
	struct session_report report = { .load = w->config.load };

	if (!report.load || !w->session_up || !w->synced ||
	    (report.load->number == w->load_number && w->session == w->load_session))
		return;
	w->load_number = report.load->number;
	w->load_session = w->session;
	(void)send_report(w, &report);	/* it has one part */
}

void status_describe(struct worker *w, const struct node_description *d)
{
	struct node_description now = *d;
	char second[IP_TEXT_MAX];
	struct arena old;

	if (w->config.tls)
		now.tls_info = *w->config.tls;
	now.tunnel_key = w->config.tunnel_key;
	now.level = binary_level(w);
	if (w->config.program) {
		now.swarmbox_version = w->config.program->version;
		now.is_on_trial = w->config.program->is_on_trial;
		now.has_openssl = w->config.program->has_openssl;
		now.is_stopped = w->config.program->farewell == FAREWELL_STOPPED;
		now.installed_level = w->config.program->installed_level;
		now.unit_lacks = w->config.program->unit_lacks;
	}
	if (w->config.devices)
		now.devices = *w->config.devices;
	now.routes = w->routes;
	now.interfaces = w->interfaces;
	now.networks = w->host_networks.drivers;
	now.second_address =
		ip_is_set(w->second_address) ? ip_format(w->second_address, second) : NULL;
	now.transfer_port = w->config.transfer_port;
	if (w->described && model_equal(&node_description_table, &now, &w->description))
		return;
	old = w->description_arena;	/* d may be in it */
	arena_init(&w->description_arena);
	w->description = *(struct node_description *)
		model_copy(&w->description_arena, &node_description_table, &now);
	arena_done(&old);
	w->described = w->description_due = w->news = 1;
}

void status_flush(struct worker *w)
{
	int wait;

	if (w->described)
		status_describe(w, &w->description);

	if (w->report_ms)
		wait = w->now_ms < w->report_ms;
	else
		wait = w->sent_ms && w->now_ms < w->sent_ms + REPORT_QUIET_MS;
	if (!w->session_up || (!w->dirty && !w->news))
		w->report_ms = 0;
	else if (wait && w->dirty < REPORT_BATCH)
		w->report_ms = w->report_ms ? w->report_ms : w->sent_ms + REPORT_DELAY_MS;
	else
		status_all(w);
	report_load(w);
	report_left(w);
}
