/* Sends reports to the manager, see reports.h.
 *
 * After a pause, a status is sent at once, so that a single task is not delayed. In a burst they
 * are collected, so that a hundred of them need only one message and one commit. */
#include "applets/worker/reports/reports.h"
#include "applets/worker/bridges/leftover_bridges.h"
#include "applets/worker/tasks/one_writer.h"

enum {
	REPORT_QUIET_MS = 20,		/* after a pause of this length, a status is sent at
					 * once, */
	REPORT_DELAY_MS = 100,		/* otherwise after this time, together with others, */
	REPORT_BATCH = 100,		/* or as soon as there are this many */
	UNLED_MS = 3000,		/* a leader answers a new session sooner */
	STOPPED_MAX = 2000,		/* two lists of so many ids fit into a report */
};

static void status_of(struct status_reports *status, struct worker_task *t,
		      struct session_status *out)
{
	struct arena *a = status->step->arena;
	const char *err = t->err.text[0] ? t->err.text : NULL;
	uint64_t causes = t->err_causes;
	const char *stop = one_writer_explain(status->tasks, t, &causes);

	if (status->engine->why.text[0] && t->state < TASK_COMPLETE)
		err = status->engine->why.text;
	else if (stop)
		err = stop;
	else if (!err && t->state == TASK_RUNNING)
		err = port_errors_error(status->ports, t, &causes);
	if (!err && t->restart.hook_error.text[0])
		err = t->restart.hook_error.text;
	if (err && !causes)
		causes = CAUSE_OTHER;
	if (t->state == TASK_PREPARING && t->is_fetching)
		causes |= CAUSE_FETCHING;
	*out = (struct session_status){
		.task_id = t->id,
		.status = {
			.timestamp = t->timestamp, .state = t->state, .message = t->message,
			.err = err, .port_status = { t->ports }, .causes = causes,
			.run = restartable_tell(status->tasks, t),
			.restarts_alone = restartable_restarts_alone(t),
		},
	};
	if (t->state == TASK_RUNNING &&
	    (t->unhealthy || t->is_evicted || task_has_lost_owner(t) || t->signalled_ms)) {
		out->status.message = SESSION_STOPPING;
		out->status.causes |= CAUSE_STOPPING;
	}
	if (!task_has_failed(t) && t->restart.run.activity != ACTIVITY_UP) {
		out->status.message = activity_names[t->restart.run.activity];
		out->status.causes |= CAUSE_STOPPING;
	}
	if (t->state == TASK_PREPARING && t->awaited[0])
		out->status.awaited = t->awaited;
	if (t->refusal.stage && t->state == TASK_RUNNING) {
		out->status.refusal = arena_new(a, sizeof(*out->status.refusal));
		*out->status.refusal = (struct task_refusal){ t->refusal.stage, t->refusal.ports,
							      t->refusal.listeners };
	}
	if (t->container[0] || t->exit_code) {
		struct container_status *c = arena_new(a, sizeof(*c));

		*c = (struct container_status){ t->container, t->pid, t->exit_code, t->mac,
						t->has_other_dns, t->image_volumes, t->anonymous };
		out->status.container_status = c;
	}
}

static void send_statuses(struct status_reports *status)
{
	struct session_report report = { 0 };
	uint32_t room =
		status->tasks->dirty < SESSION_TASKS_MAX ? status->tasks->dirty : SESSION_TASKS_MAX;
	struct session_status *items = arena_array(status->step->arena, room, sizeof(*items));

	report.statuses.items = items;
	if (status->description_due)
		report.description = &status->engine->description;
	for (struct map_entry *e = map_first(&status->tasks->all); e && status->tasks->dirty;
	     e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->dirty)
			continue;
		if (report.statuses.count == room) {
			send_in_parts(status->session, &report);
			report = (struct session_report){ .statuses = { items, 0 } };
		}
		t->dirty = 0;
		status->tasks->dirty--;
		effects_log(status->step->fx, LOG_DEBUG, "task %s is %s%s%s", t->id,
			    task_state_names[t->state], t->err.text[0] ? ": " : "", t->err.text);
		status_of(status, t, &items[report.statuses.count++]);
	}
	send_in_parts(status->session, &report);
}

void status_all(struct status_reports *status)
{
	if (!status->session->is_up || (!status->tasks->dirty && !status->session->news))
		return;
	send_statuses(status);
	status->session->news = 0;
	status->description_due = 0;
	status->report_ms = 0;
	status->sent_ms = status->step->now_ms;
}

static void report_left(struct status_reports *status)
{
	struct session_report report = { .left = 1 };
	/* Without known tasks, waiting longer for a silent engine would only delay the user. */
	int is_engine_done = status->engine->gave_up ? status->engine->state == ENGINE_DOWN :
						       status->engine->state == ENGINE_UP;

	if (!status->session->leaving || status->left || !status->session->is_up ||
	    !is_engine_done || status->tasks->all.count ||
	    !leftover_bridges_are_all_stuck(status->bridges) || !kernel_is_clean(status->kernel))
		return;
	status->left = 1;
	status_usage(status->session, &report);
}

static void report_load(struct status_reports *status)
{
	struct session_report report = { .load = status->step->config.load };
	const uint32_t every = status->session->heartbeat_ms / SESSION_LOAD_MS;

	if (!report.load || !report.load->number)
		return; /* nothing has been measured */
	if (!status->session->is_up || !status->session->synced ||
	    (report.load->number - status->load_number < (every ? every : 1) &&
	     status->session->id == status->load_session))
		return;
	status->load_number = report.load->number;
	status->load_session = status->session->id;
	status_usage(status->session, &report);
}

static void add_reported_id(struct arena *a, struct strings *ids, const char *id, uint64_t *hash)
{
	if (ids->count == STOPPED_MAX)
		return;
	ids->items = arena_grow(a, ids->items, ids->count, sizeof(*ids->items));
	ids->items[ids->count++] = id;
	for (const char *at = id; *at; at++)
		*hash = *hash * 257 + (uint8_t)*at;
}

/* Without a leader, most tasks have no specs, and so no statuses. */
static void report_stopped(struct status_reports *status)
{
	struct session_report report = { .has_stopped = 1 };
	struct arena *a = status->step->arena;
	uint64_t hash = 0;

	if (!status->session->is_up || status->session->synced ||
	    status->step->now_ms < status->session_ms + UNLED_MS ||
	    status->engine->state != ENGINE_UP)
		return;
	for (struct map_entry *e = map_first(&status->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->running)
			add_reported_id(a, &report.stopped, t->id, &hash);
		else if (t->spec && t->spec->service_id)
			add_reported_id(a, &report.served, t->spec->service_id, &hash);
	}
	if (hash != status->stopped_sent)
		status_usage(status->session, &report);
	status->stopped_sent = hash;
}

void status_describe(struct status_reports *status, const struct node_description *d)
{
	struct node_description now = *d;
	char second[IP_TEXT_MAX];

	if (status->step->config.tls)
		now.tls_info = *status->step->config.tls;
	if (status->step->config.cert_ends_s)
		now.cert_ends_s = *status->step->config.cert_ends_s;
	if (status->step->config.contacts)
		now.contacts = *status->step->config.contacts;
	now.tunnel_key = status->step->config.tunnel_key;
	if (status->step->config.encryption_obstacle)
		now.encryption_obstacle = *status->step->config.encryption_obstacle;
	now.level = step_context_level(status->step);
	if (status->step->config.program) {
		now.swarmbox_version = status->step->config.program->version;
		now.is_on_trial = status->step->config.program->is_trial_boot;
		now.has_openssl = status->step->config.program->has_openssl;
		now.is_stopped = status->step->config.program->exit_reason == EXIT_REASON_STOPPED;
		now.installed_level = status->step->config.program->installed_level;
		now.unit_lacks = status->step->config.program->unit_lacks;
	}
	if (status->step->config.devices)
		now.devices = *status->step->config.devices;
	now.has_unfit_disk = status->step->config.problems &&
			     problems_find(status->step->config.problems, PROBLEM_UNFIT_DISK, NULL);
	now.routes = leftover_bridges_add_to_routes(status->bridges, status->kernel->routes);
	now.spares_firewall = status->kernel->plane->spared != 0;
	now.lacks_rules = status->kernel->plane->no_vips ||
			  problems_find(&status->step->problems, PROBLEM_IPV6_RULES, NULL);
	now.interfaces = status->kernel->interfaces;
	now.networks = status->bridges->host.drivers;
	now.second_address = ip_is_set(status->kernel->second_address) ?
				     ip_format(status->kernel->second_address, second) :
				     NULL;
	now.transfer_port = status->step->config.transfer_port;
	if (engine_state_describe(status->engine, &now))
		status->description_due = status->session->news = 1;
}

void status_flush(struct status_reports *status)
{
	int wait;

	if (status->kernel->holds_reports)
		return;
	if (status->engine->described)
		status_describe(status, &status->engine->description);

	if (status->report_ms)
		wait = status->step->now_ms < status->report_ms;
	else
		wait = status->sent_ms && status->step->now_ms < status->sent_ms + REPORT_QUIET_MS;
	if (!status->session->is_up || (!status->tasks->dirty && !status->session->news))
		status->report_ms = 0;
	else if (wait && status->tasks->dirty < REPORT_BATCH && !status->tasks->is_awaited)
		status->report_ms =
			status->report_ms ? status->report_ms : status->sent_ms + REPORT_DELAY_MS;
	else
		status_all(status);
	status->tasks->is_awaited = 0;
	report_load(status);
	report_stopped(status);
	report_left(status);
}

void status_new_session(struct status_reports *status)
{
	status->description_due = status->engine->described;
	status->report_ms = status->sent_ms = 0;
	status->session_ms = status->step->now_ms;
	status->stopped_sent = 0;
	status->left = 0;
	status->problems_sent = 0;
	status->has_sent_problems = 0;
	for (struct map_entry *e = map_first(&status->tasks->all); e; e = map_next(e))
		task_changed(status->tasks, e->value);
}
