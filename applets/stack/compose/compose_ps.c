/* `compose ps`. Each replica corresponds to one container of Compose, so the replica's current task
 * is listed. During an update, --all adds the task that will replace it. A scheduled job is listed
 * between its runs, too, but in the formats for scripts only with --all, because scripts expect
 * only running containers. */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/job_cells.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/cli/task_table.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project/project.h"
#include "applets/lib/flags/ports.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"

/* clang-format off */
enum {
	ID, NAME, IMAGE, SERVICE, NODE, CREATED, STATUS, PORTS, STATE, HEALTH, PROJECT, NAMES,
	LAST_RUN, EXIT_CODE = LAST_RUN + JOB_CELLS, RESTARTS, PUBLISHERS, COLUMNS
};
/* clang-format on */

static const struct column ps_columns[COLUMNS] = {
	{ "ID", "ID" },
	{ "NAME", "Name" },
	{ "IMAGE", "Image" },
	{ "SERVICE", "Service" },
	{ "NODE", "Node" },
	{ "CREATED", "RunningFor" },
	{ "STATUS", "Status" },
	{ "PORTS", "Ports" },
	{ "STATE", "State" },
	{ "HEALTH", "Health" },
	{ "PROJECT", "Project" },
	{ "NAMES", "Names" },
	JOB_COLUMNS,
	{ "EXIT CODE", "ExitCode" },
	{ "RESTARTS", "Restarts" },
	{ "PUBLISHERS", "Publishers" },
};

enum ps_state { PS_CREATED, PS_RUNNING, PS_PAUSED, PS_RESTARTING, PS_EXITED, PS_DEAD };
static const char *const ps_states[] = { "created",    "running", "paused",
					 "restarting", "exited",  "dead" };

struct listed {
	const struct task *task;
	const struct service *service;
	const char *name;
	const struct task *ended; /* the ended task that `task` will restart, or NULL */
	const struct node *node; /* NULL if the task has no known node */
	enum ps_state state;
	int is_current;
	int is_placeholder; /* the row is for a scheduled job that has no task */
};

static enum ps_state listed_state_of(const struct listed *l)
{
	const struct task *t = l->task;
	const struct task_run *run = t->status.run;

	if (task_is_dead(t))
		return PS_EXITED;
	if (run && (run->activity == ACTIVITY_ENDED || run->activity == ACTIVITY_STOPPED))
		return run->started_at ? PS_EXITED : PS_CREATED;
	if (t->node_id && (!l->node || l->node->status.state == NODE_DOWN))
		return PS_DEAD;
	if (l->ended || (run && run->started_at && !container_state_is_up(t)))
		return PS_RESTARTING;
	if (run && run->activity == ACTIVITY_PAUSED)
		return PS_PAUSED;
	return task_has_begun(t) || container_state_is_up(t) ? PS_RUNNING : PS_CREATED;
}

static enum health_status listed_health_of(const struct listed *l)
{
	const struct task *t = l->task;
	const struct health_config *check = t->spec.container_spec->healthcheck;

	if (l->state != PS_RUNNING)
		return HEALTH_STATUS_NONE;
	if (t->status.run)
		return (enum health_status)t->status.run->health;
	if (t->status.state == TASK_STARTING)
		return HEALTH_STATUS_STARTING;
	return check && !strings_have(&check->test, "NONE") ? HEALTH_STATUS_HEALTHY :
							      HEALTH_STATUS_NONE;
}

static const char *status_text_of(struct cli *cli, const struct listed *l, int64_t code)
{
	static const char *const healths[] = { "", " (health: starting)", " (healthy)",
					       " (unhealthy)" };
	const struct task *t = l->ended ? l->ended : l->task;
	const char *ago = rows_ago(cli->arena, container_state_since(t), cli->wall_ns(cli));
	const char *why = t->status.err && *t->status.err ? t->status.err : NULL;

	if (l->is_placeholder)
		return "Scheduled";
	if (l->state == PS_DEAD)
		return "Dead: its node is down";
	if (task_is_dead(t) && why && !task_has_begun(t))
		return arena_printf(cli->arena, "%s %s: %s",
				    l->ended ? "Restarting, failed" : "Failed", ago, why);
	if (why && (l->state == PS_CREATED ||
		    (t->status.causes & (CAUSE_HOME_AWAITED | CAUSE_WRITER_AWAITED))))
		return arena_printf(cli->arena, "Waiting: %s", why);
	if (why && (t->status.causes & CAUSE_STOP_HANGS))
		return arena_printf(cli->arena, "Stopping: %s", why);
	if (l->state == PS_RESTARTING && t->status.run && t->status.run->activity == ACTIVITY_HELD)
		return "Waiting: a dependency is not up again yet";
	if (l->state == PS_EXITED || l->state == PS_RESTARTING)
		return arena_printf(cli->arena, "%s (%jd) %s",
				    l->state == PS_EXITED ? "Exited" : "Restarting", code, ago);
	if (l->state == PS_CREATED)
		return in_place_is_stopped(t) ? "Created" : "Starting";
	return arena_printf(cli->arena, "Up %.*s%s", (int)(strlen(ago) - strlen(" ago")), ago,
			    l->state == PS_PAUSED ? " (Paused)" : healths[listed_health_of(l)]);
}

static void write_publishers(struct json_writer *w, const struct list *ports, int mode)
{
	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);

		if (p->publish_mode == mode)
			json_printf(w,
				    "{'URL':%s,'TargetPort':%ju,'PublishedPort':%ju,'Protocol':%s}",
				    ports_limit(p) ? ports_limit(p) : "0.0.0.0", p->target_port,
				    p->published_port, ports_protocols[p->protocol]);
	}
}

static bool is_target_published(const struct service *s, const struct run_ports *r)
{
	const struct endpoint_spec *e = s->spec.endpoint_spec;

	for (uint32_t i = 0; e && i < e->ports.count && r->first == r->last; i++) {
		const struct port_config *p = LIST_AT(&e->ports, struct port_config, i);

		if (p->target_port == r->first &&
		    slice_is(r->protocol, ports_protocols[p->protocol]))
			return true;
	}
	return false;
}

/* Adds the ports of the service's `expose` key to the JSON array of the field Publishers, and to
 * the text of the PORTS column. */
static void write_exposed(struct arena *a, struct json_writer *w, const struct listed *l,
			  const char **column)
{
	const struct strings all = run_get(a, &l->task->spec.container_spec->labels, RUN_EXPOSE);
	struct run_ports r;

	for (uint32_t i = 0; i < all.count; i++) {
		if (run_parse_ports(slice_of(all.items[i]), &r) < 0 ||
		    is_target_published(l->service, &r))
			continue;
		const char *protocol = arena_str(a, r.protocol);

		*column = arena_printf(a, "%s%s%.*s/%s", *column, **column ? ", " : "",
				       (int)strcspn(all.items[i], "/"), all.items[i], protocol);
		for (uint64_t port = r.first; port <= r.last; port++)
			json_printf(w,
				    "{'URL':'','TargetPort':%ju,'PublishedPort':0,'Protocol':%s}",
				    port, protocol);
	}
}

static const char *publishers_of(struct arena *a, const struct listed *l, const char **column)
{
	struct json_writer w;
	const char *copy;
	struct buf text;

	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, &text);
	json_open_array(&w);
	write_publishers(&w, &l->service->endpoint.ports, PUBLISH_INGRESS);
	write_publishers(&w, &l->task->status.port_status.ports, PUBLISH_HOST);
	write_exposed(a, &w, l, column);
	json_close_array(&w);
	copy = arena_str(a, buf_slice(&text));
	buf_done(&text);
	return copy;
}

static void describe_listed(const struct project *p, const struct listed *l, const char **cells)
{
	const struct ps_options *o = p->cli->options;
	const struct container_status *c = l->task->status.container_status;
	struct arena *a = p->cli->arena;
	const char *ingress = task_table_ports(a, &l->service->endpoint.ports, 0);
	const char *host = task_table_ports(a, &l->task->status.port_status.ports, 1);
	const uint64_t restarts = l->task->status.run ? l->task->status.run->restarts : 0;
	const int64_t last = container_state_last_exit(l->ended ? l->ended : l->task);
	const int is_up = l->state == PS_RUNNING || l->state == PS_PAUSED;
	const int64_t code = is_up || last < 0 ? 0 : last;

	cells[ID] =
		rows_id(a, c ? c->container_id : NULL, o->rows.no_trunc > 0 || o->rows.quiet > 0);
	cells[NAME] = cells[NAMES] = l->name;
	cells[IMAGE] =
		task_table_image(a, l->task->spec.container_spec->image, o->rows.no_trunc > 0);
	cells[SERVICE] = project_key_of(p, l->service);
	cells[NODE] = l->node ? l->node->description.hostname : "";
	cells[CREATED] = rows_ago(a, l->task->meta.created_at, p->cli->wall_ns(p->cli));
	cells[STATUS] = status_text_of(p->cli, l, code);
	if (restarts)
		cells[STATUS] = arena_printf(a, "%s, %ju restart%s%s", cells[STATUS], restarts,
					     restarts == 1 ? "" : "s",
					     is_up ? arena_printf(a, ", last exit %jd", last) : "");
	if (!l->is_current)
		cells[STATUS] = arena_printf(a, "%s (new)", cells[STATUS]);
	cells[PORTS] = arena_printf(a, "%s%s%s", ingress, *ingress && *host ? ", " : "", host);
	cells[STATE] = ps_states[l->state];
	cells[HEALTH] = listed_health_of(l) ? health_status_names[listed_health_of(l)] : "";
	cells[RESTARTS] = arena_printf(a, "%ju", restarts);
	cells[PUBLISHERS] = is_up ? publishers_of(a, l, &cells[PORTS]) : "[]";
	cells[EXIT_CODE] = arena_printf(a, "%lld", (long long)code);
	cells[PROJECT] = p->name;
}

static int compare_listed(const void *a, const void *b)
{
	const struct listed *x = a, *y = b;
	int order = rows_compare_names(x->name, y->name);

	if (!order)
		order = y->is_current - x->is_current;
	return order ? order : strcmp(x->task->meta.id, y->task->meta.id);
}

static bool has_job_schedule(const struct service *s)
{
	return s->job_status && settings_of_service(&s->spec).schedule.is_set;
}

static bool is_plain_table(const struct ps_options *o)
{
	enum rows_form form;

	return o->services <= 0 && rows_form(&o->rows, &form, NULL) == 0 && form == ROWS_TABLE;
}

static bool is_listed_resting(const struct listed *l)
{
	if (l->state == PS_EXITED || l->is_placeholder)
		return true;
	return l->state == PS_CREATED && in_place_is_stopped(l->task);
}

static bool is_state_selected(const struct ps_options *o, const struct listed *l)
{
	if (o->states.count)
		return strings_have(&o->states, ps_states[l->state]);
	if (o->all > 0 || !is_listed_resting(l))
		return true;
	return has_job_schedule(l->service) && is_plain_table(o);
}

static struct listed make_placeholder(const struct project *p, const struct service *s)
{
	struct task *t = arena_new(p->cli->arena, sizeof(*t));

	*t = (struct task){ .meta = s->meta, .spec = s->spec.task_template, .slot = 1 };
	return (struct listed){ .task = t,
				.service = s,
				.name = project_container_name(p, s, t),
				.state = PS_CREATED,
				.is_current = 1,
				.is_placeholder = 1 };
}

/* Returns struct listed for the tasks that the options select. */
static struct list select_listed(const struct project *p, const struct list *services,
				 const struct list *tasks, const struct objects *nodes)
{
	const struct ps_options *o = p->cli->options;
	struct listed *all =
		arena_array(p->cli->arena, tasks->count + services->count + 1, sizeof(*all));
	uint32_t n = 0;

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);

		if (has_job_schedule(s) && !project_last_task(tasks, s)) {
			all[n] = make_placeholder(p, s);
			if (is_state_selected(o, &all[n]))
				n++;
		}
		for (const struct task *t = NULL; project_next_task(tasks, s, &t);) {
			const struct condition c = project_slot(tasks, t);
			/* A replica that scaling has dropped is listed until it has stopped. */
			const int is_current = c.current ? t == c.current : !task_is_dead(t);

			if (!is_current &&
			    !(o->all > 0 && (t == c.replacement || task_is_active(t))))
				continue;
			all[n] = (struct listed){
				.task = t,
				.service = s,
				.name = project_container_name(p, s, t),
				.ended = condition_find_ended(tasks->items, tasks->count, t),
				.node = objects_find(nodes, t->node_id),
				.is_current = is_current,
			};
			all[n].state = listed_state_of(&all[n]);
			if (is_state_selected(o, &all[n]))
				n++;
		}
	}
	qsort(all, n, sizeof(*all), compare_listed);
	return (struct list){ all, n };
}

/* Returns true if the service's current or previous spec has another image under the task's tag. */
static bool has_other_version(struct arena *a, const struct listed *l)
{
	const struct service_spec *specs[] = { &l->service->spec, l->service->previous_spec };
	struct labels seen = { NULL, 0 };
	bool is_mixed = task_table_note_version(a, &seen, l->task->spec.container_spec);

	for (int i = 0; i < 2 && specs[i]; i++)
		is_mixed |=
			task_table_note_version(a, &seen, specs[i]->task_template.container_spec);
	return is_mixed;
}

/* Returns true if the managers may have a job report (the result of the last run) for the task's
 * service. Under Compose's default restart policy a long-running service may also finish
 * successfully, but it has no report while it runs. */
static bool may_have_report(const struct listed *l)
{
	if (l->service->job_status)
		return true;
	return l->state == PS_EXITED && task_may_succeed(l->service);
}

/* Reads the managers' reports on the project's jobs and finished one-off services, if any is
 * listed. */
static int read_job_reports(const struct project *p, const struct list *listed,
			    struct objects *jobs, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *filters = arena_printf(a, "{\"label\":[\"" STACK_LABEL "=%s\"]}", p->name);

	*jobs = (struct objects){};
	for (uint32_t i = 0; i < listed->count; i++) {
		if (may_have_report(LIST_AT(listed, struct listed, i)))
			return objects_list(
				p->cli, a, cli_path(a, "/services?status=true&filters=%s", filters),
				&service_table, jobs, msg);
	}
	return 0;
}

static struct job_cells describe_job(struct cli *cli, const struct objects *jobs,
				     const struct service *s)
{
	const struct service *job = objects_find(jobs, s->meta.id);

	return job_cells_of(cli->arena, job ? objects_json(jobs, job) : NULL, cli->wall_ns(cli));
}

/* Gives the indexes of the columns to print, and returns their number. */
static unsigned choose_ps_columns(const struct list *all, enum rows_form form, unsigned *chosen)
{
	const unsigned end = form == ROWS_TABLE ? STATE : COLUMNS;
	unsigned n = 0;
	int lists_schedule = 0;

	for (unsigned i = form == ROWS_TABLE ? NAME : ID; i < end; i++)
		chosen[n++] = i;
	for (uint32_t i = 0; i < all->count; i++)
		lists_schedule |= has_job_schedule(LIST_AT(all, struct listed, i)->service);
	if (form == ROWS_TABLE && lists_schedule) {
		chosen[n++] = LAST_RUN + JOB_CELL_LAST_RUN;
		chosen[n++] = LAST_RUN + JOB_CELL_NEXT_RUN;
	}
	return n;
}

static void write_listed(const struct project *p, const struct list *all,
			 const struct objects *jobs, enum rows_form form, struct buf *out)
{
	const struct ps_options *o = p->cli->options;
	unsigned chosen[COLUMNS];
	const unsigned width = choose_ps_columns(all, form, chosen);
	struct column columns[COLUMNS];
	const char *previous = "";
	struct rows rows;

	for (unsigned k = 0; k < width; k++)
		columns[k] = ps_columns[chosen[k]];
	rows_init(&rows, p->cli->arena, columns, width);
	rows.json_columns = ~0U << EXIT_CODE;
	for (uint32_t i = 0; i < all->count; i++) {
		const char *cells[COLUMNS];
		const struct listed *l = LIST_AT(all, struct listed, i);
		const struct slice version = image_version_short(l->task->spec.container_spec);
		const struct job_cells job = describe_job(p->cli, jobs, l->service);

		describe_listed(p, l, cells);
		memcpy((void *)(cells + LAST_RUN), (const void *)job.cells, sizeof(job.cells));
		if (form == ROWS_TABLE && version.len && !strchr(cells[IMAGE], '@') &&
		    has_other_version(p->cli->arena, l))
			cells[IMAGE] = arena_printf(p->cli->arena, "%s@%.*s", cells[IMAGE],
						    SLICE_ARGS(version));
		if (o->services > 0 && strcmp(previous, cells[SERVICE]) != 0)
			buf_printf(out, "%s\n", cells[SERVICE]);
		previous = cells[SERVICE];
		if (form == ROWS_QUIET && !*cells[ID])
			continue;
		const char **row = rows_add(&rows);

		for (unsigned k = 0; k < width; k++)
			row[k] = cells[chosen[k]];
	}
	if (o->services <= 0)
		rows_write(&rows, form, out);
}

/* Adds the services of `compose run`. */
static void add_one_offs(const struct project *p, const struct strings *keys, struct list *services)
{
	const struct service **all = (const struct service **)arena_array(
		p->cli->arena, services->count + p->one_offs.count + 1, sizeof(void *));

	memcpy((void *)all, services->items, services->count * sizeof(void *));
	services->items = (void *)all;
	for (uint32_t i = 0; i < p->one_offs.count; i++) {
		const struct service *s = LIST_AT(&p->one_offs, struct service, i);

		if (!keys->count || strings_have(keys, project_key_of(p, s)))
			all[services->count++] = s;
	}
}

static bool has_ps_columns(const char *format)
{
	for (const char *dot = strchr(format, '.'); dot; dot = strchr(dot + 1, '.')) {
		const struct slice field = { dot + 1, strcspn(dot + 1, " }|)") };
		int is_known = 0;

		for (int i = 0; i < COLUMNS; i++)
			is_known |= slice_is(field, ps_columns[i].field);
		if (!is_known)
			return false;
	}
	return true;
}

/* Applies --filter, and psFormat of docker's config.json if it uses only columns that we have. */
static int complete_ps_options(struct cli *cli, struct ps_options *o, struct errmsg *msg)
{
	struct errmsg ignored = { "" };
	const struct json *config;
	const char *path;

	for (uint32_t i = 0; i < o->rows.filter.count; i++) {
		const char *filter = o->rows.filter.items[i];

		if (!slice_has_prefix(slice_of(filter), "status="))
			return errmsg_set(msg, ERR_INVALID, "unknown filter %s: use status=STATE",
					  filter);
		o->states = strings_with(cli->arena, &o->states, filter + strlen("status="));
	}
	if (o->rows.format || o->rows.quiet > 0 ||
	    docker_config_read(cli, &config, &path, &ignored) < 0)
		return 0;
	const char *format = json_text(cli->arena, config, "psFormat");

	if (*format && has_ps_columns(format))
		o->rows.format = format;
	return 0;
}

int compose_ps_run(struct cli *cli)
{
	struct ps_options *o = arena_new(cli->arena, sizeof(*o));
	struct strings keys = project_arguments(cli);
	struct list services, tasks, listed;
	struct errmsg msg = { "" };
	struct objects nodes, jobs;
	enum rows_form form;
	struct project p;
	struct buf out;
	int err;

	*o = *(const struct ps_options *)cli->options;
	cli->options = o;
	if (complete_ps_options(cli, o, &msg) < 0 || rows_form(&o->rows, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	prefetch_announce(cli, "/nodes");
	err = o->orphans == OPTION_NO ? project_open(cli, &keys, &p, &services, &msg) :
					project_open_lazily(cli, &keys, &p, &services, &msg);
	if (err < 0 || project_tasks(&p, cli->arena, TASKS_WITH_STAGED, &tasks, &msg) < 0 ||
	    objects_list(cli, cli->arena, "/nodes", &node_table, &nodes, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->all > 0)
		add_one_offs(&p, &keys, &services);
	listed = select_listed(&p, &services, &tasks, &nodes);
	if (read_job_reports(&p, &listed, &jobs, &msg) < 0)
		return cli_failed(cli, &msg);
	buf_init(&out, CLI_TEXT_MAX);
	write_listed(&p, &listed, &jobs, form, &out);
	err = o->services > 0 ? 0 : rows_finish(&o->rows, cli->arena, &out, &msg);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}
