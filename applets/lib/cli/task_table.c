#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/task_table.h"
#include "applets/lib/cli/objects.h"
#include "base/ascii.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/task.h"

enum { ERROR_SHOWN = 60 };	/* characters of a task's error in a table: docker's 30 often omit
				 * the cause */

static const struct column columns[] = {
	{ "ID", "ID" }, { "NAME", "Name" }, { "IMAGE", "Image" }, { "NODE", "Node" },
	{ "DESIRED STATE", "DesiredState" }, { "CURRENT STATE", "CurrentState" },
	{ "ERROR", "Error" }, { "PORTS", "Ports" },
	{ "VOLUME COPY", "VolumeCopy" },	/* only if a task has a copy */
	{ "RESTARTS", "Restarts" }, { "LAST EXIT", "LastExit" },	/* or restarts in place */
	{ "VERSION", "ImageVersion" },	/* or a tag has several versions */
};
enum { COPY_COLUMN = 8, RESTARTS_COLUMN, EXIT_COLUMN, VERSION_COLUMN, COLUMNS };

struct tasklist {
	struct objects tasks;
	struct objects services, nodes;	/* for names; empty: ids */
	int64_t now_ns;			/* Unix time */
};

struct line {
	struct task task;
	const char *name;	/* "web.1" */
	const char *node;
	int64_t copy_age_ns;	/* by the managers' clock */
};

static const char *service_name(const struct tasklist *list, const char *id)
{
	const struct service *s = objects_find(&list->services, id);

	return s && *s->spec.name ? s->spec.name : id ? id : "";
}

static const char *node_name(const struct tasklist *list, const char *id)
{
	const struct node *n = objects_find(&list->nodes, id);

	if (n && slice_of(n->spec.name).len)
		return n->spec.name;
	return n && *n->description.hostname ? n->description.hostname : id ? id : "";
}

static const char *slot_name(struct arena *a, const struct tasklist *list, const struct task *t)
{
	const char *service = service_name(list, t->service_id);

	if (t->slot)
		return arena_printf(a, "%s.%llu", service, (unsigned long long)t->slot);
	return t->node_id ? arena_printf(a, "%s.%s", service, t->node_id) : service;
}

/* Sorts by name, and then the newest first. */
static int compare_task_lines(const void *a, const void *b)
{
	const struct line *x = a, *y = b;
	int order = rows_compare_names(x->name, y->name);

	if (order)
		return order;
	if (x->task.meta.created_at != y->task.meta.created_at)
		return x->task.meta.created_at > y->task.meta.created_at ? -1 : 1;
	return slice_compare(slice_of(x->task.meta.id), slice_of(y->task.meta.id));
}

static int compare_ports(const void *a, const void *b)
{
	const struct port_config *x = a, *y = b;

	if (x->protocol != y->protocol)
		return x->protocol < y->protocol ? -1 : 1;
	return (x->published_port > y->published_port) - (x->published_port < y->published_port);
}

/* Returns how many ports, beginning with the first one, make one range, as docker joins them:
 * 8080-8082->80-82, or 8080-8082->80. */
static uint32_t count_range(const struct port_config *p, uint32_t count)
{
	uint32_t n = 1;

	while (n < count && p[n].protocol == p->protocol &&
	       p[n].published_port == p->published_port + n &&
	       slice_equal(slice_of(p[n].host_ip), slice_of(p->host_ip)) &&
	       p[n].host_family == p->host_family &&
	       p[n].target_port == p->target_port + n * (p[1].target_port != p->target_port))
		n++;
	return n;
}

static const char *range_text(struct arena *a, uint64_t first, uint64_t last)
{
	return first == last ? arena_printf(a, "%llu", (unsigned long long)first) :
		arena_printf(a, "%llu-%llu", (unsigned long long)first, (unsigned long long)last);
}

const char *task_table_ports(struct arena *a, const struct list *ports, int host)
{
	static const char *const protocols[] = { "tcp", "udp", "sctp" };
	static const char *const families[] = { "*", "0.0.0.0", "::" };	/* by enum ip_only */
	struct port_config *p = arena_array(a, ports->count + 1, sizeof(*p));
	const struct port_config *all = ports->items;
	const char *text = "";
	uint32_t count = 0, n;

	for (uint32_t i = 0; i < ports->count; i++) {
		if ((all[i].publish_mode == PUBLISH_HOST) == !!host)
			p[count++] = all[i];
	}
	qsort(p, count, sizeof(*p), compare_ports);
	for (uint32_t i = 0; i < count; i += n) {
		const char *at = p[i].host_ip ? p[i].host_ip : families[p[i].host_family];

		n = count_range(p + i, count - i);
		text = arena_printf(a, "%s%s%s:%s->%s/%s", text, *text ? ", " : "",
			strchr(at, ':') ? arena_printf(a, "[%s]", at) : at,
			range_text(a, p[i].published_port, p[i + n - 1].published_port),
			range_text(a, p[i].target_port, p[i + n - 1].target_port),
			protocols[p[i].protocol]);
	}
	return text;
}

const char *task_table_image(struct arena *a, const char *image, int no_trunc)
{
	struct slice s = slice_of(image);
	size_t at = slice_find(s, '@');
	const char *slash = image ? strrchr(image, '/') : NULL;

	if (!image)
		return "";
	/* Without a tag, only the digest identifies the image. */
	if (no_trunc > 0 || at == s.len || !memchr(slash ? slash : image, ':',
			(size_t)(image + at - (slash ? slash : image))))
		return image;
	return arena_str(a, (struct slice){ image, at });
}

int task_table_note_version(struct arena *a, struct labels *seen, const struct container_spec *c)
{
	const char *name = task_table_image(a, c ? c->image : NULL, 0);
	const char *other = labels_get(seen, name);

	if (!other)
		*seen = labels_with(a, seen, name, arena_str(a, image_version_short(c)));
	return other && !slice_is(image_version_short(c), other);
}

static const char *capitalise_word(struct arena *a, const char *word)
{
	char *copy = arena_str(a, slice_of(word));

	*copy = ascii_upper(*copy);
	return copy;
}

static const char *state_since(struct arena *a, const struct task *t, int64_t now_ns)
{
	return arena_printf(a, "%s %s", capitalise_word(a, container_state_word(t)),
			    rows_ago(a, container_state_since(t), now_ns));
}

static const char *task_error_text(struct arena *a, const char *text, int no_trunc)
{
	struct slice s = slice_of(text);
	char *line;

	if (s.len == 0)
		return "";
	line = arena_str(a, s);
	for (char *c = line; *c; c++)
		if (*c == '\n' || *c == '\r' || *c == '\t')
			*c = ' ';
	if (no_trunc > 0 || s.len <= ERROR_SHOWN)
		return arena_printf(a, "\"%s\"", line);
	/* Do not cut in the middle of a character. */
	s.len = ERROR_SHOWN - 1;
	while (s.len > 0 && ((unsigned char)line[s.len] & 0xc0) == 0x80)
		s.len--;
	return arena_printf(a, "\"%.*s…\"", (int)s.len, line);
}

/* t: one of list->tasks. A manager of 0.8 tells no age. */
static int64_t read_copy_age_ns(const struct tasklist *list, const struct task *t)
{
	if (!t->copy)
		return 0;
	const struct json *told = json_get(objects_json(&list->tasks, t), "VolumeCopyAge");
	int64_t age_ns = 0;

	return json_to_i64(told, &age_ns) == 0 ? age_ns : list->now_ns - t->copy->copied_at;
}

static const char *copy_cell(struct arena *a, const struct tasklist *list, const struct line *l)
{
	const struct volume_copy *c = l->task.copy;

	return c->restores ? "restoring" : !c->copied_at ? "none" :
	       arena_printf(a, "on %s, %s", node_name(list, c->peer),
			    rows_ago(a, c->copied_at, c->copied_at + l->copy_age_ns));
}

static void fill_task_row(struct arena *a, const struct line *l, const struct tasklist *list,
			  const struct rows_options *o, const char **row)
{
	const struct task *t = &l->task;

	row[0] = rows_id(a, t->meta.id, o->no_trunc);
	row[1] = l->name;
	row[2] = task_table_image(a, t->spec.container_spec ? t->spec.container_spec->image : NULL,
				  o->no_trunc);
	row[3] = l->node;
	row[4] = capitalise_word(a, task_state_names[t->desired_state]);
	row[5] = state_since(a, t, list->now_ns);
	row[6] = task_error_text(a, container_state_complaint(t), o->no_trunc);
	if (condition_of_port(t) == REFUSAL_OVERDUE)
		row[6] = task_error_text(a, condition_reason_of_task(a, t), o->no_trunc);
	row[7] = task_table_ports(a, &t->status.port_status.ports, 1);
	row[VERSION_COLUMN] = arena_str(a, image_version_short(t->spec.container_spec));
	row[COPY_COLUMN] = "";
	row[RESTARTS_COLUMN] = t->status.run ? arena_printf(a, "%ju", t->status.run->restarts) : "";
	row[EXIT_COLUMN] = container_state_last_exit(t) < 0 ? "" :
			   arena_printf(a, "%jd", container_state_last_exit(t));
	if (!t->copy || !task_is_active(t))
		return;
	row[COPY_COLUMN] = copy_cell(a, list, l);
	if (!*row[6] && t->copy->err)
		row[6] = task_error_text(a, arena_printf(a, "copy: %s", t->copy->err), o->no_trunc);
}

/* Returns NULL if the task does not wait. */
static const char *explain_long_wait(const struct task *t)
{
	const uint64_t waits = CAUSE_HOME_AWAITED | CAUSE_WRITER_AWAITED | CAUSE_HOST_NEEDED;

	if (task_is_active(t) && t->status.err && (t->status.causes & waits))
		return t->status.err;
	return container_state_awaited(t);
}

/* The table cuts an error short, but this one has the ways out. */
static void note_waiting_tasks(const struct line *lines, size_t n, struct buf *notes)
{
	for (const struct line *l = lines; l < lines + n; l++) {
		const char *why = explain_long_wait(&l->task);

		if (!why)
			continue;
		rows_add_text(notes, l->name);
		buf_add_str(notes, " waits: ");
		rows_add_text(notes, why);
		buf_add_char(notes, '\n');
	}
}

/* Writes the list, sorted by name, the newest task of a slot first. notes: for stderr. */
static void task_table_write(struct arena *a, const struct tasklist *list,
			     const struct rows_options *o, enum rows_form form, struct buf *out,
			     struct buf *notes)
{
	struct line *lines = arena_array(a, list->tasks.count + 1, sizeof(*lines));
	size_t n = 0;
	struct rows rows;
	struct column shown[COLUMNS];
	unsigned chosen[COLUMNS], width = 0;
	struct labels seen = { NULL, 0 };
	int has_copy = 0, has_run = 0, is_mixed = 0;

	OBJECTS_EACH(task, t, &list->tasks) {
		lines[n++] = (struct line){ *t, slot_name(a, list, t), node_name(list, t->node_id),
					    read_copy_age_ns(list, t) };
		is_mixed |= task_table_note_version(a, &seen, t->spec.container_spec);
		has_copy |= t->copy != NULL;
		has_run |= in_place_is_set(&t->spec) || t->status.run;
	}
	for (unsigned k = 0; k < COLUMNS; k++) {
		if (k < COPY_COLUMN ||
		    (k == COPY_COLUMN ? has_copy : k == VERSION_COLUMN ? is_mixed : has_run)) {
			shown[width] = columns[k];
			chosen[width++] = k;
		}
	}
	qsort(lines, n, sizeof(*lines), compare_task_lines);
	rows_init(&rows, a, shown, width);
	for (size_t i = 0; i < n; i++) {
		const char **row = rows_add(&rows), *cells[COLUMNS];

		fill_task_row(a, &lines[i], list, o, cells);
		for (unsigned k = 0; k < width; k++)
			row[k] = cells[chosen[k]];
		/* an earlier task of the same slot */
		if (form == ROWS_TABLE && i > 0 && strcmp(lines[i].name, lines[i - 1].name) == 0)
			row[1] = arena_printf(a, " \\_ %s", lines[i].name);
	}
	rows_write(&rows, form, out);
	if (form == ROWS_TABLE && o->no_trunc <= 0)
		note_waiting_tasks(lines, n, notes);
}

/* Returns the path that lists the services of these tasks. The manager compares each service with
 * each id, so for many ids it lists all. */
static const char *path_of_tasks_services(struct arena *a, const struct objects *tasks)
{
	enum { IDS_MAX = 64 };
	struct strings filters = {};
	struct buf out;

	OBJECTS_EACH(task, t, tasks) {
		const char *filter = arena_printf(a, "id=%s", t->service_id ? t->service_id : "");

		if (!strings_have(&filters, filter))
			filters = strings_with(a, &filters, filter);
		if (filters.count > IDS_MAX)
			return "/services";
	}
	buf_init(&out, CLI_TEXT_MAX);
	buf_add_str(&out, "/services");
	(void)cli_filters(&out, &filters, NULL, NULL);	/* each has a key */
	const char *path = arena_str(a, buf_slice(&out));

	buf_done(&out);
	return path;
}

int task_table_print(struct cli *cli, const char *path, const struct rows_options *o,
		     const char *empty)
{
	struct arena *a = cli->arena;
	struct tasklist list = { .now_ns = cli->wall_ns(cli) };
	struct errmsg msg = { "" };
	enum rows_form form;
	struct buf out, notes;
	int err;

	if (rows_form(o, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	err = objects_list_exact(cli, a, path, &task_table, &list.tasks, &msg);
	if (err == 0 && o->no_resolve <= 0 && form != ROWS_QUIET && list.tasks.count) {
		prefetch_announce(cli, "/nodes");
		err = objects_list(cli, a, path_of_tasks_services(a, &list.tasks), &service_table,
				   &list.services, &msg);
		if (err == 0)
			err = objects_list(cli, a, "/nodes", &node_table, &list.nodes, &msg);
	}
	if (err < 0)
		return cli_failed(cli, &msg);
	if (empty && form == ROWS_TABLE && list.tasks.count == 0) {
		cli_printf(cli, CLI_ERR, "%s", empty);
		return 0;
	}
	buf_init(&out, CLI_TEXT_MAX);
	buf_init(&notes, CLI_TEXT_MAX);
	task_table_write(a, &list, o, form, &out, &notes);
	err = rows_finish(o, a, &out, &msg);
	cli_write(cli, CLI_OUT, &out);
	if (notes.len)
		cli_write(cli, CLI_ERR, &notes);
	buf_done(&notes);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}
