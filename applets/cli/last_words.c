/* Implements last_words.h. The text is a program's, so it passes the filter for terminals. */
#include "applets/cli/last_words.h"
#include "docker/logmux.h"
#include "model/task.h"

enum { LAST_WORDS_MS = 5000, LAST_LINE_MAX = 1000 };

/* Returns 2 for a task that has failed, 1 if it may never have been well, else 0. */
static int rank_troubled_task(const struct task *t, int64_t since_ns)
{
	const struct task_run *run = t->status.run;

	if (!t->status.container_status ||
	    !slice_of(t->status.container_status->container_id).len ||
	    (!task_is_active(t) && t->status.timestamp < since_ns))
		return 0;
	if (task_ended_by_itself(t) || (run && (run->restarts || run->health == CHECKUP_UNHEALTHY)))
		return 2;
	return t->status.state == TASK_STARTING ||
	       (task_is_dead(t) && t->meta.created_at >= since_ns);
}

static struct slice get_briefly(struct cli *cli, const char *path)
{
	const struct cli_request request = { .path = path, .timeout_ms = LAST_WORDS_MS };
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

static void print_last_lines(struct cli *cli, const char *who, const struct task *t)
{
	struct slice piece,
		rest = get_briefly(cli,
				   cli_path(cli->arena, "/tasks/%s/logs?stdout=1&stderr=1&tail=10",
					    t->meta.id));
	enum logmux_stream stream;
	struct logmux mux;

	logmux_init(&mux, t->spec.container_spec && t->spec.container_spec->tty);
	while (logmux_next(&mux, &rest, &stream, &piece) > 0)
		print_quoted_lines(cli, who, piece);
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

void last_words_print(struct cli *cli, const char *service, const char *tasks_path,
		      int64_t since_ns)
{
	struct arena *a = cli->arena;
	struct task worst = { 0 }, t;
	struct errmsg ignored = { "" };
	const struct json *all;
	int worst_rank = 0;

	if (cli_get(cli, a, tasks_path, &all, &ignored) < 0)
		return;
	for (const struct json *e = json_first(all);
	     e && model_decode(a, &task_table, MODEL_API, e, &t, &ignored) == 0; e = json_next(e)) {
		int rank = rank_troubled_task(&t, since_ns);

		if (rank > worst_rank ||
		    (rank == worst_rank && t.meta.created_at > worst.meta.created_at)) {
			worst = t;
			worst_rank = rank;
		}
	}
	if (!worst_rank)
		return;
	if (worst.slot)
		service = arena_printf(a, "%s.%ju", service, worst.slot);
	print_last_lines(cli, service, &worst);
	print_last_check(cli, service, &worst);
}
