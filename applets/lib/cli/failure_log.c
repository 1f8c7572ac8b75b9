/* Implements failure_log.h. The text comes from a container's program, so it is filtered for the
 * terminal. */
#include "applets/lib/cli/failure_log.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/wording.h"
#include "docker/logmux.h"
#include "applets/lib/model/failure_line.h"
#include "applets/lib/model/task.h"

enum { ANSWER_MS = 5000, LAST_LINE_MAX = 1000, LINES_SHOWN = 40, LINES_READ = 300 };

/* Returns 2 for a task that has failed, 1 for a task that may never have worked, else 0. */
static int rank_troubled_task(const struct task *t, int64_t since_ns)
{
	const struct task_run *run = t->status.run;

	if (!t->status.container_status ||
	    !slice_of(t->status.container_status->container_id).len ||
	    (!task_is_active(t) && t->status.timestamp < since_ns))
		return 0;
	if (task_ended_by_itself(t) ||
	    (run && (run->restarts || run->health == HEALTH_STATUS_UNHEALTHY)))
		return 2;
	return t->status.state == TASK_STARTING ||
	       (task_is_dead(t) && t->meta.created_at >= since_ns);
}

static struct slice get_briefly(struct cli *cli, const char *path)
{
	const struct cli_request request = { .path = path, .timeout_ms = ANSWER_MS };
	struct errmsg ignored = { "" };
	struct cli_answer answer;

	return cli_call(cli, &request, cli->arena, &answer, &ignored) < 0 ? SLICE("") : answer.body;
}

static void print_quoted_lines(struct cli *cli, const char *who, struct slice text)
{
	while (text.len) {
		struct slice line = slice_cut(&text, '\n');

		line.len = line.len < LAST_LINE_MAX ? line.len : LAST_LINE_MAX;
		cli_printf(cli, CLI_ERR, "%s | %.*s\n", who, SLICE_ARGS(line));
	}
}

static struct strings read_last_lines(struct cli *cli, const struct task *t)
{
	struct arena *a = cli->arena;
	const char *path = cli_path(a, "/tasks/%s/logs?stdout=1&stderr=1&tail=%s", t->meta.id,
				    arena_printf(a, "%d", LINES_READ));
	struct slice piece, rest = get_briefly(cli, path);
	struct strings lines = { NULL, 0 };
	enum logmux_stream stream;
	struct logmux mux;

	logmux_init(&mux, t->spec.container_spec && t->spec.container_spec->tty);
	while (logmux_next(&mux, &rest, &stream, &piece) > 0) {
		while (piece.len) {
			lines.items = arena_grow(a, lines.items, lines.count, sizeof(char *));
			lines.items[lines.count++] = arena_str(a, slice_cut(&piece, '\n'));
		}
	}
	return lines;
}

/* Returns the number of log lines that one run of the container prints. A container that keeps
 * crashing prints the same lines in each run, so this is the period at which the lines repeat. */
static uint32_t count_lines_of_run(const struct strings *lines)
{
	for (uint32_t period = 1; period < lines->count; period++) {
		uint32_t i = period;

		while (i < lines->count && strcmp(lines->items[i], lines->items[i - period]) == 0)
			i++;
		if (i == lines->count)
			return period;
	}
	return lines->count;
}

/* Prints the task's last lines, and also the last error line if a long trace has followed it. */
static void print_last_lines(struct cli *cli, const char *who, const struct task *t)
{
	struct strings lines = read_last_lines(cli, t);
	const uint32_t of_run =
		t->status.run && t->status.run->restarts ? count_lines_of_run(&lines) : lines.count;

	/* Drop the lines of an incomplete last run. That is possible only if the whole log was
	 * read, so that it begins with a run's first line. */
	if (of_run && lines.count < LINES_READ)
		lines.count -= lines.count % of_run;
	const uint32_t first = lines.count - (of_run < LINES_SHOWN ? of_run : LINES_SHOWN);
	uint32_t after_error = lines.count;

	while (after_error && !failure_line_is_error(lines.items[after_error - 1]))
		after_error--;
	if (after_error && after_error <= first)
		print_quoted_lines(cli, who, slice_of(lines.items[after_error - 1]));
	if (after_error && after_error < first)
		print_quoted_lines(cli, who, SLICE("..."));
	for (uint32_t i = first; i < lines.count; i++)
		print_quoted_lines(cli, who,
				   *lines.items[i] ? slice_of(lines.items[i]) : SLICE("\n"));
}

static void print_container_fate(struct cli *cli, const char *key, const struct task *t)
{
	const struct task_run *run = t->status.run;
	const int64_t status = run ? run->exit_code : t->status.container_status->exit_code;
	const int runs_unhealthy =
		run && run->health == HEALTH_STATUS_UNHEALTHY && run->activity == ACTIVITY_UP;

	if (status && !runs_unhealthy && task_has_begun(t) &&
	    (task_ended_by_itself(t) || task_is_active(t)))
		cli_printf(cli, CLI_ERR, "%s exited with status %jd\n", key, status);
	else if (run && run->restarts && !runs_unhealthy)
		cli_printf(cli, CLI_ERR, "%s keeps exiting\n", key);
	else if (run && run->health == HEALTH_STATUS_UNHEALTHY)
		cli_printf(cli, CLI_ERR, "%s is unhealthy\n", key);
}

static void print_last_check(struct cli *cli, const char *who, const struct task *t)
{
	struct arena *a = cli->arena;
	const char *path =
		cli_path(a, "/containers/%s/json", t->status.container_status->container_id);
	const struct json *about, *last;
	uint64_t code = 0;

	if (json_parse(a, get_briefly(cli, path), &about, NULL) < 0)
		return;
	last = json_first(json_get(json_get(json_get(about, "State"), "Health"), "Log"));
	while (last && json_next(last))
		last = json_next(last);
	if (json_to_u64(json_get(last, "ExitCode"), &code) < 0 || code)
		print_quoted_lines(cli, arena_printf(a, "%s (health check)", who),
				   json_string(json_get(last, "Output")));
}

void failure_log_print(struct cli *cli, const char *project, const char *service,
		       const char *tasks_path, int64_t since_ns)
{
	struct arena *a = cli->arena;
	struct task worst = { 0 };
	struct objects all;
	int worst_rank = 0;

	if (objects_list(cli, a, tasks_path, &task_table, &all, NULL) < 0)
		return;
	OBJECTS_EACH(task, t, &all) {
		int rank = rank_troubled_task(t, since_ns);

		if (rank > worst_rank ||
		    (rank == worst_rank && t->meta.created_at > worst.meta.created_at)) {
			worst = *t;
			worst_rank = rank;
		}
	}
	if (!worst_rank)
		return;
	if (project)
		print_container_fate(cli, wording_key(project, service), &worst);
	if (worst.slot && project && cli->err_is_tty)
		service = arena_printf(a, "%s-%ju", wording_key(project, service), worst.slot);
	else if (worst.slot)
		service = arena_printf(a, "%s.%ju", service, worst.slot);
	print_last_lines(cli, service, &worst);
	print_last_check(cli, service, &worst);
}
