#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/service_table.h"
#include "applets/lib/cli/job_cells.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/task_table.h"
#include "applets/lib/model/service.h"
#include "applets/lib/model/settings.h"

static const struct column columns[] = {
	{ "ID", "ID" }, { "NAME", "Name" }, { "MODE", "Mode" }, { "REPLICAS", "Replicas" },
	{ "IMAGE", "Image" }, { "PORTS", "Ports" }, JOB_COLUMNS,
};
enum { COLUMNS = sizeof(columns) / sizeof(*columns), DOCKER_COLUMNS = COLUMNS - JOB_CELLS };

struct line {
	struct service service;
	uint64_t running, desired, completed;
	struct job_cells job;
};

static int compare_service_lines(const void *a, const void *b)
{
	const struct line *x = a, *y = b;

	return rows_compare_names(x->service.spec.name, y->service.spec.name);
}

/* Returns "replicated", "global", "replicated job" or "global job". */
static const char *service_mode_words(const struct service_mode *m)
{
	return m->global ? "global" : m->replicated_job ? "replicated job" :
		m->global_job ? "global job" : "replicated";
}

/* Returns the replicas of a one-off service, also those that have completed. */
static uint64_t count_replicas(const struct line *l)
{
	return l->service.spec.mode.global && l->job.completed ? l->job.slots : l->desired;
}

/* Returns how many tasks should run now. Docker's number includes those that have finished, and
 * scripts rely on that for Docker's jobs. */
static uint64_t count_due_tasks(const struct line *l, enum rows_form form)
{
	if (l->service.job_status)
		return form == ROWS_TABLE && l->job.is_at_rest ? 0 : l->desired;
	return count_replicas(l) > l->job.completed ? count_replicas(l) - l->job.completed : 0;
}

static const char *replicas_text(struct arena *a, const struct line *l, enum rows_form form)
{
	const struct placement *p = l->service.spec.task_template.placement;
	const struct service_mode *mode = &l->service.spec.mode;
	const char *text = arena_printf(a, "%ju/%ju", l->running, count_due_tasks(l, form));
	uint64_t wanted = l->desired + l->completed;
	const struct settings set = settings_of_service(&l->service.spec);

	if (set.schedule.is_set && l->service.job_status &&
	    l->service.job_status->iteration == 0 && l->running + l->completed == 0)
		return "0/0 (not run yet)";
	if (mode->replicated_job && mode->replicated_job->total_completions)
		wanted = *mode->replicated_job->total_completions;
	if (mode->replicated_job || mode->global_job)
		text = arena_printf(a, "%s (%llu/%llu completed)", text,
			(unsigned long long)l->completed, (unsigned long long)wanted);
	else if (l->job.completed)
		text = arena_printf(a, "%s (%ju/%ju completed)", text, l->job.completed,
			count_replicas(l));
	if (set.autoscale.max)
		text = arena_printf(a, "%s (%ju-%ju)", text, set.autoscale.min, set.autoscale.max);
	if (!p || !p->max_replicas)
		return text;
	return arena_printf(a, "%s (max %llu per node)", text,
		(unsigned long long)p->max_replicas);
}

static void fill_service_row(struct arena *a, const struct line *l, const struct rows_options *o,
			     enum rows_form form, const char **row)
{
	const struct service *s = &l->service;
	const struct container_spec *c = s->spec.task_template.container_spec;

	row[0] = rows_id(a, s->meta.id, o->no_trunc);
	row[1] = s->spec.name;
	row[2] = service_mode_words(&s->spec.mode);
	row[3] = replicas_text(a, l, form);
	row[4] = task_table_image(a, c ? c->image : NULL, o->no_trunc);
	row[5] = task_table_ports(a, &s->endpoint.ports, 0);
	memcpy(row + DOCKER_COLUMNS, l->job.cells, sizeof(l->job.cells));
}

static uint64_t read_task_count(const struct json *service, const char *key)
{
	uint64_t n;

	return json_to_u64(json_get(json_get(service, "ServiceStatus"), key), &n) < 0 ? 0 : n;
}

/* Writes the services (requested with status=true), sorted by name. */
static void service_table_write(struct cli *cli, const struct objects *services,
				const struct rows_options *o, enum rows_form form, struct buf *out)
{
	struct arena *a = cli->arena;
	struct line *lines = arena_array(a, services->count + 1, sizeof(*lines));
	unsigned job_width = form == ROWS_TABLE ? 0 : JOB_CELLS;
	struct rows rows;
	size_t n = 0;

	OBJECTS_EACH(service, s, services) {
		const struct json *e = objects_json(services, s);
		const struct job_cells job = job_cells_of(a, e, cli->wall_ns(cli));

		lines[n++] = (struct line){ *s, read_task_count(e, "RunningTasks"),
			read_task_count(e, "DesiredTasks"), read_task_count(e, "CompletedTasks"),
			job };
		if (job_cells_width(&job) > job_width)
			job_width = job_cells_width(&job);
	}
	qsort(lines, n, sizeof(*lines), compare_service_lines);
	rows_init(&rows, a, columns, DOCKER_COLUMNS + job_width);
	for (size_t i = 0; i < n; i++) {
		const char *cells[COLUMNS];

		fill_service_row(a, &lines[i], o, form, cells);
		memcpy(rows_add(&rows), cells, rows.width * sizeof(*cells));
	}
	rows_write(&rows, form, out);
}

int service_table_print(struct cli *cli, const char *path, const struct rows_options *o,
			const char *empty)
{
	struct objects services;
	struct errmsg msg = { "" };
	enum rows_form form;
	struct buf out;
	int err;

	if (rows_form(o, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (objects_list_exact(cli, cli->arena, path, &service_table, &services, &msg) < 0)
		return cli_failed(cli, &msg);
	if (empty && form == ROWS_TABLE && services.count == 0) {
		cli_printf(cli, CLI_ERR, "%s", empty);
		return 0;
	}
	buf_init(&out, CLI_TEXT_MAX);
	service_table_write(cli, &services, o, form, &out);
	err = rows_finish(o, cli->arena, &out, &msg);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}
