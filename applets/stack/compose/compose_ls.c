/* `compose ls`, `volumes` and `version`. */
#include <string.h>

#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/data/volume_owner.h"
#include "applets/stack/compose/ls_columns.h"
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/lib/model/version.h"

/* The release of Compose whose files we read. Vendors' install scripts compare it with the oldest
 * release that they support. */
#define FOLLOWED_VERSION "5.8.1"

enum counted_state { CREATED, EXITED, PAUSED, RESTARTING, RUNNING, WAITING, STATES };

static enum counted_state counted_state_of(const struct task *t)
{
	const struct task_run *run = t->status.run;

	/* Count a task that no node can take as "waiting", a state that Compose lacks. Otherwise
	 * `ls` would omit the project during an outage. */
	if (t->status.state == TASK_PENDING && t->status.err && !in_place_is_stopped(t))
		return WAITING;
	if (!task_is_dead(t) && !(run ? run->started_at != 0 : task_has_begun(t)))
		return CREATED;
	if (project_is_resting(t))
		return EXITED;
	if (!run || run->activity == ACTIVITY_UP)
		return RUNNING;
	return run->activity == ACTIVITY_PAUSED ? PAUSED : RESTARTING;
}

/* Returns "exited(1), running(2)", or "". */
static const char *count_project_states(const struct project *p, const struct list *tasks, int all)
{
	static const char *const names[STATES] = { "created",	 "exited",  "paused",
						   "restarting", "running", "waiting" };
	unsigned counts[STATES] = { 0 };
	const char *text = "";

	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		for (const struct task *t = NULL; project_next_current(tasks, s, &t);)
			counts[counted_state_of(t)]++;
	for (int i = all ? CREATED : PAUSED; i < STATES; i++)
		if (counts[i])
			text = arena_printf(p->cli->arena, "%s%s%s(%u)", text, *text ? ", " : "",
					    names[i], counts[i]);
	return text;
}

int compose_ls_print(struct cli *cli, const struct rows *rows, enum rows_form form, int as_array)
{
	struct errmsg msg = { "" };
	struct buf out;
	int err;

	buf_init(&out, CLI_TEXT_MAX);
	rows_write(rows, form, &out);
	err = rows_finish(cli->options, cli->arena, &out, &msg);
	if (form == ROWS_JSON && as_array) {
		struct slice rest = arena_copy(cli->arena, buf_slice(&out));

		buf_reset(&out);
		buf_add_char(&out, '[');
		while (rest.len) {
			buf_add_slice(&out, slice_cut(&rest, '\n'));
			buf_add_str(&out, rest.len ? "," : "");
		}
		buf_add_str(&out, "]\n");
	}
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

/* Returns true if a filter matches, or no filter is given. A filter is a substring of the name,
 * which ^ and $ can anchor. */
static bool fits_name_filters(struct arena *a, const struct strings *filters, const char *name)
{
	for (uint32_t i = 0; i < filters->count; i++)
		if (strstr(arena_printf(a, "^%s$", name), filters->items[i] + strlen("name=")))
			return true;
	return !filters->count;
}

/* Compose has only the first three columns. The table format ends before COPY HOST. */
enum { LS_ADDRESSES = 4, LS_TABLE_COLUMNS = 7, LS_COLUMNS = 11, LS_ADDRESSES_SHOWN = 3 };
static const struct column ls_columns[LS_COLUMNS] = {
	{ "NAME", "Name" },
	{ "STATUS", "Status" },
	{ "CONFIG FILES", "ConfigFiles" },
	{ "HOME", "Home" },
	{ "ADDRESSES", "Addresses" },
	{ "COPY", "Copy" },
	{ "LAST BACKUP", "LastBackup" },
	{ "COPY HOST", "CopyHost" },
	{ "COPIED AT", "CopiedAt" },
	{ "LAST BACKUP AT", "LastBackupAt" },
	{ "FAILOVER OBSTACLE", "FailoverObstacle" },
};

/* Formats the first few addresses for a table, or all of them as a JSON array for other forms. */
static const char *format_addresses(struct arena *a, const struct strings *all, enum rows_form form)
{
	struct json_writer w;
	struct buf out;

	buf_init(&out, CLI_TEXT_MAX);
	if (form == ROWS_TABLE) {
		for (uint32_t i = 0; i < all->count && i < LS_ADDRESSES_SHOWN; i++)
			buf_printf(&out, "%s%s", i ? ", " : "", all->items[i]);
		if (all->count > LS_ADDRESSES_SHOWN)
			buf_printf(&out, " and %u more", all->count - LS_ADDRESSES_SHOWN);
	} else {
		json_begin(&w, &out);
		json_open_array(&w);
		for (uint32_t i = 0; i < all->count; i++)
			json_write_str(&w, all->items[i]);
		json_close_array(&w);
	}
	const char *text = arena_str(a, buf_slice(&out));

	buf_done(&out);
	return text;
}

static void fill_project_facts(const struct project *p, const struct ls_columns_source *source,
			       enum rows_form form, const char **cells)
{
	const struct ls_columns f = ls_columns_find(p, source);
	const char *all[] = { f.home,	   format_addresses(p->cli->arena, &f.addresses, form),
			      f.copy,	   f.backup,
			      f.copy_host, f.copied_at,
			      f.saved_at,  f.failover_obstacle };

	memcpy((void *)&cells[LS_ADDRESSES - 1], (const void *)all, sizeof(all));
}

int compose_ls_run(struct cli *cli)
{
	struct ls_columns_source source = { .site.node = "" };
	const struct ls_options *o = cli->options;
	struct project p = { .cli = cli };
	struct labels files = { NULL, 0 }; /* compose files by project name */
	struct errmsg msg = { "" };
	enum rows_form form;
	struct list tasks;
	struct rows rows;

	for (uint32_t i = 0; i < o->rows.filter.count; i++)
		if (!slice_has_prefix(slice_of(o->rows.filter.items[i]), "name="))
			return cli_usage(cli, "the only filter is name=TEXT");
	if (rows_form(&o->rows, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	project_announce_tasks(&p, TASKS_ALL);
	if (form != ROWS_QUIET)
		ls_columns_announce(cli);
	if (objects_list(cli, cli->arena, LS_COLUMNS_SERVICES, &service_table, &p.state.services,
			 &msg) < 0 ||
	    project_tasks(&p, cli->arena, TASKS_ALL, &tasks, &msg) < 0)
		return cli_failed(cli, &msg);
	if (form != ROWS_QUIET)
		source = ls_columns_read(cli);
	OBJECTS_EACH(service, s, &p.state.services) {
		const char *name = objects_label(&s->spec.labels, STACK_PROJECT_LABEL);

		if (*name && !slice_of(labels_get(&files, name)).len &&
		    fits_name_filters(cli->arena, &o->rows.filter, name))
			files = labels_with(cli->arena, &files, name,
					    objects_label(&s->spec.labels, PROJECT_FILES_LABEL));
	}
	rows_init(&rows, cli->arena, ls_columns,
		  form == ROWS_TABLE ? LS_TABLE_COLUMNS : LS_COLUMNS);
	rows.json_columns = form == ROWS_TABLE ? 0 : 1U << LS_ADDRESSES;
	for (uint32_t i = 0; i < files.count; i++) {
		p.name = files.items[i].key;
		if (project_take_state(&p, &msg) < 0)
			return cli_failed(cli, &msg);
		const char *cells[LS_COLUMNS] = { p.name,
						  count_project_states(&p, &tasks, o->all > 0),
						  files.items[i].value };

		if (!*cells[1])
			continue;
		fill_project_facts(&p, &source, form, cells);
		memcpy((void *)rows_add(&rows), (const void *)cells, rows.width * sizeof(*cells));
	}
	return compose_ls_print(cli, &rows, form, 1);
}

/* Returns the driver with which these services mount a volume. */
static const char *find_volume_driver(const struct list *services, const char *name)
{
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		const struct list *mounts = &s->spec.task_template.container_spec->mounts;

		for (uint32_t k = 0; k < mounts->count; k++) {
			const struct mount *m = LIST_AT(mounts, struct mount, k);
			const struct driver_config *d =
				m->volume_options ? m->volume_options->driver : NULL;

			if (slice_is(slice_of(m->source), name) && d && d->name)
				return d->name;
		}
	}
	return "local";
}

int compose_volumes_run(struct cli *cli)
{
	static const struct column columns[] = { { "DRIVER", "Driver" },
						 { "VOLUME NAME", "Name" },
						 { "NODE", "Node" } };
	const struct strings keys = project_arguments(cli);
	struct strings names = { NULL, 0 };
	struct errmsg msg = { "" };
	struct list services;
	enum rows_form form;
	struct project p;
	struct rows rows;

	if (rows_form(cli->options, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (project_open(cli, &keys, &p, &services, &msg) < 0)
		return cli_failed(cli, &msg);
	const unsigned first = form == ROWS_QUIET;

	if (!keys.count)
		names = p.stack.volumes;
	compose_down_add_volumes(&p, &services, VOLUMES_NAMED, &names);
	if (project_read_volumes(&p, &names, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&rows, cli->arena, columns + first, 3 - first);
	OBJECTS_EACH(volume_answer, e, &p.volumes) {
		const char *name = e->stored.name;
		const char *cells[] = { find_volume_driver(&services, name), name, e->host };

		if (volume_owner_lists_volume(&names, name))
			memcpy((void *)rows_add(&rows), (const void *)(cells + first),
			       (3 - first) * sizeof(*cells));
	}
	return compose_ls_print(cli, &rows, form, 0);
}

int compose_version_run(struct cli *cli)
{
	const struct ls_options *o = cli->options;
	const char *format = o->rows.format ? o->rows.format : "pretty";

	if (o->is_short > 0)
		cli_printf(cli, CLI_OUT, FOLLOWED_VERSION "\n");
	else if (strcmp(format, "json") == 0)
		cli_printf(cli, CLI_OUT,
			   "{\"version\":\"v" FOLLOWED_VERSION "\",\"swarmbox\":\"%s\"}\n",
			   version_text);
	else if (strcmp(format, "pretty") == 0)
		cli_printf(cli, CLI_OUT,
			   "Docker Compose version v" FOLLOWED_VERSION " (compatible: swarmbox)\n");
	else
		return cli_usage(cli, "--format must be pretty or json");
	return 0;
}
