/* `compose top`: the processes of a project's containers (Engine API: ContainerTop). */
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project_containers.h"

enum { TOP_COLUMNS_MAX = 24 }; /* ps gives eight, but engines differ in their titles */

static unsigned find_top_column(const struct column *columns, unsigned count, struct slice title)
{
	unsigned i = 0;

	while (i < count && !slice_is(title, columns[i].title))
		i++;
	return i;
}

static void add_process_rows(struct rows *rows, const struct project *p,
			     const struct chosen_container *x, const struct json *top)
{
	struct arena *a = p->cli->arena;

	for (const struct json *e = json_first(json_get(top, "Processes")); e; e = json_next(e)) {
		const struct json *title = json_first(json_get(top, "Titles"));
		const char **cells = rows_add(rows);

		for (const struct json *cell = json_first(e); cell && title;
		     cell = json_next(cell), title = json_next(title)) {
			const unsigned i =
				find_top_column(rows->columns, rows->width, json_string(title));

			if (i < rows->width)
				cells[i] = arena_str(a, json_string(cell));
		}
		cells[0] = project_key_of(p, x->service);
		cells[1] = arena_printf(a, "%ju", x->task->slot);
	}
}

int compose_top_run(struct cli *cli)
{
	struct column columns[TOP_COLUMNS_MAX] = { { "SERVICE", "" }, { "#", "" } };
	const struct strings keys = project_arguments(cli);
	struct arena *a = cli->arena;
	struct containers c;
	unsigned width = 2;
	struct rows rows;
	int status = 0;

	if (project_containers_find(cli, &keys, WITH_ONE_OFFS | WITH_ORPHANS, &c) < 0)
		return cli_failed(cli, &c.msg);
	const struct json **tops =
		(const struct json **)arena_array(a, c.count + 1, sizeof(void *));

	project_containers_announce(&c, "top");
	for (uint32_t i = 0; i < c.count; i++) {
		const struct cli_request r = { .path = arena_printf(a, "%s/top", c.items[i].path) };

		if (cli_call_shown(cli, &r, a, &tops[i], &c.msg) < 0)
			status = cli_fail(cli, "%s: %s", c.items[i].name, c.msg.text);
		for (const struct json *e = json_first(json_get(tops[i], "Titles"));
		     e && width < TOP_COLUMNS_MAX; e = json_next(e))
			if (find_top_column(columns, width, json_string(e)) == width)
				columns[width++] =
					(struct column){ arena_str(a, json_string(e)), "" };
	}
	status |= project_containers_report_absent(&c);
	rows_init(&rows, a, columns, width);
	for (uint32_t i = 0; i < c.count; i++)
		add_process_rows(&rows, &c.project, &c.items[i], tops[i]);
	return (width > 2 && compose_ls_print(cli, &rows, ROWS_TABLE, 0)) || status;
}
