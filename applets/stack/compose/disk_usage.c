/* Implements disk_usage.h. */
#include "applets/stack/compose/disk_usage.h"
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/model/answer.h"
#include "applets/swarm/volume/volume_show.h"
#include "docker/reference.h"

/* MEASURE_MS is shorter than the time after which the managers stop waiting for a silent node. */
enum { MEASURE_MS = 50000, NOTICE_MS = 3000 };

/* ---- reading ---- */

static int ask_managers(const struct project *p, struct arena *a, const char *query,
			struct disk_answer *out, struct errmsg *msg)
{
	const char *path = cli_path(a, "/swarm/projects/%s/disks", p->name);
	const struct cli_request r = { .path = arena_printf(a, "%s%s", path, query) };
	const struct json *json = nullptr;
	const int err = cli_call_shown(p->cli, &r, a, &json, msg);

	answer_decode(a, &disk_answer_table, json, out);
	if (err == ERR_NOT_FOUND)
		return errmsg_set(msg, err,
				  "the managers are too old to list a project's data: run "
				  "'swarmbox upgrade'");
	return err;
}

int disk_usage_read(const struct project *p, struct disk_answer *out, struct errmsg *msg)
{
	return ask_managers(p, p->cli->arena, "", out, msg);
}

struct measurement {
	const struct project *project;
	const char *query; /* query string, only for the first request */
	uint64_t notice_ms; /* when to print what the command waits for, or 0 once it is printed */
};

static int look_at_hosts(void *context, struct arena *a, struct errmsg *msg)
{
	struct measurement *m = context;
	struct cli *cli = m->project->cli;
	struct disk_answer answer;
	const int err = ask_managers(m->project, a, m->query, &answer, msg);

	m->query = "";
	OBJECTS_EACH(disk_host, h, &answer.hosts) {
		if (!h->is_measuring)
			continue;
		if (m->notice_ms && cli->now_ms(cli) >= m->notice_ms) {
			cli_printf(cli, CLI_ERR, "Waiting for %s to measure its disks\n", h->host);
			m->notice_ms = 0;
		}
		return 0;
	}
	return err < 0 ? err : 1;
}

static void add_row(struct arena *a, struct disk_usage *usage, struct disk_row row)
{
	struct list *all = &usage->rows;

	all->items = arena_grow(a, all->items, all->count, sizeof(row));
	*LIST_AT(all, struct disk_row, all->count++) = row;
}

/* Returns true if one of the image's tags, digests or its id is in `marks`. `image` is an element
 * of the engine's list. */
static bool has_any_mark(struct arena *a, const struct json *image, const struct strings *marks)
{
	for (const struct json *e = json_first(json_get(image, "RepoTags")); e; e = json_next(e)) {
		const char *tag = arena_str(a, json_string(e));

		if (strings_have(marks, tag) || strings_have(marks, reference_familiar(a, tag)))
			return true;
	}
	for (const struct json *e = json_first(json_get(image, "RepoDigests")); e;
	     e = json_next(e)) {
		struct slice digest = json_string(e);

		(void)slice_cut(&digest, '@'); /* the repository */
		if (strings_have(marks, arena_str(a, digest)))
			return true;
	}
	return strings_have(marks, json_text(a, image, "Id"));
}

static const char *path_of_images(struct arena *a, const struct disk_host *h)
{
	return cli_path(a, "/nodes/%s/images/json", h->node_id);
}

/* Adds a row for each of the project's images on this host. Returns false if the host's engine does
 * not answer. */
static bool add_images(struct cli *cli, struct disk_usage *usage, const struct disk_host *h)
{
	struct arena *a = cli->arena;
	const struct json *all = nullptr;

	if (usage->answer.images.count &&
	    cli_get(cli, a, path_of_images(a, h), &all, &(struct errmsg){ "" }) < 0)
		return false;
	for (const struct json *image = json_first(all); image; image = json_next(image)) {
		uint64_t bytes = 0;

		(void)json_to_u64(json_get(image, "Size"), &bytes); /* else it stays 0 */
		OBJECTS_EACH(disk_image, known, &usage->answer.images) {
			if (!has_any_mark(a, image, &known->marks))
				continue;
			add_row(a, usage,
				(struct disk_row){ h->node_id, h->host, "image", known->name,
						   .bytes = answer_number(a, bytes),
						   .image = known });
			break;
		}
	}
	return true;
}

/* Returns a row type's sort order within a host: data, copies, old data, images, logs. */
static size_t rank_type(const char *type)
{
	static const char order[] = "data copy old data image logs";
	const char *at = strstr(order, type);

	return at ? (size_t)(at - order) : sizeof(order);
}

static int compare_rows(const void *left, const void *right)
{
	const struct disk_row *a = left, *b = right;
	const int order = rows_compare_names(a->host, b->host);

	if (order)
		return order;
	if (rank_type(a->type) != rank_type(b->type))
		return rank_type(a->type) < rank_type(b->type) ? -1 : 1;
	return strcmp(a->name, b->name);
}

static bool is_answering(const struct disk_host *h)
{
	return h->is_ready && !h->is_measuring;
}

static void list_rows(struct cli *cli, struct disk_usage *usage)
{
	struct arena *a = cli->arena;

	OBJECTS_EACH(disk_item, item, &usage->answer.items) {
		OBJECTS_EACH(disk_place, place, &item->places)
			add_row(a, usage,
				(struct disk_row){ place->node_id, place->host,
						   answer_name(a, place->use_text), item->title,
						   item, .bytes = place->bytes });
	}
	OBJECTS_EACH(disk_host, h, &usage->answer.hosts) {
		if (is_answering(h) && usage->answer.images.count)
			prefetch_announce(cli, path_of_images(a, h));
	}
	OBJECTS_EACH(disk_host, h, &usage->answer.hosts) {
		if (!is_answering(h) || !add_images(cli, usage, h))
			usage->silent_hosts = strings_with(a, &usage->silent_hosts, h->host);
		if (h->log_bytes)
			add_row(a, usage,
				(struct disk_row){ h->node_id, h->host, "logs", "",
						   .bytes = h->log_bytes });
	}
	if (usage->rows.count)
		qsort(usage->rows.items, usage->rows.count, sizeof(struct disk_row), compare_rows);
}

int disk_usage_measure(const struct project *p, struct disk_usage *out, struct errmsg *msg)
{
	struct cli *cli = p->cli;
	struct measurement m = { p, "?measure=1", cli->now_ms(cli) + NOTICE_MS };
	const struct waiting_loop loop = { cli, look_at_hosts, &m, .limit_ms = MEASURE_MS };
	int err = waiting_run(&loop, msg);

	*out = (struct disk_usage){};
	if (err == 0 && cli->wait(cli, 0))
		return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	if (err >= 0)
		err = disk_usage_read(p, &out->answer, msg);
	if (err == 0)
		list_rows(cli, out);
	return err;
}

/* ---- printing ---- */

const char *disk_usage_mounts(struct arena *a, const struct disk_item *item)
{
	const char *text = "";

	for (uint32_t i = 0; i < item->mounts.count; i++)
		text = arena_printf(a, "%s%s%s", text, i ? ", " : "", item->mounts.items[i]);
	return text;
}

enum { HOST, TYPE, SIZE, NAME, MOUNT, KIND, VOLUME, MOUNTED, BYTES, ANSWERED, COLUMNS };

static void describe_row(struct arena *a, const struct disk_row *row, bool is_table,
			 const char **cells)
{
	const struct disk_item *item = row->item;

	cells[HOST] = row->host;
	cells[TYPE] = row->type;
	cells[SIZE] = row->bytes ? volume_show_size(a, *row->bytes) : "N/A";
	cells[NAME] = row->name;
	cells[MOUNT] = item ? disk_usage_mounts(a, item) : "";
	if (is_table && item && !item->is_mounted && item->mounts.count)
		cells[MOUNT] = arena_printf(a, "%s (unused)", cells[MOUNT]);
	cells[KIND] = item ? answer_name(a, item->kind_text) : "";
	cells[VOLUME] = item ? item->name : "";
	cells[MOUNTED] = item && item->is_mounted ? "true" : "false";
	cells[BYTES] = row->bytes ? arena_printf(a, "%ju", *row->bytes) : "null";
}

int disk_usage_print(struct cli *cli, const struct disk_usage *usage, enum rows_form form,
		     struct errmsg *msg)
{
	static const struct column columns[COLUMNS] = {
		{ "HOST", "Host" },	    { "TYPE", "Type" },	      { "SIZE", "Size" },
		{ "NAME", "Name" },	    { "MOUNT", "Mount" },     { "KIND", "Kind" },
		{ "VOLUME", "Volume" },	    { "MOUNTED", "Mounted" }, { "BYTES", "Bytes" },
		{ "ANSWERED", "Answered" },
	};
	struct arena *a = cli->arena;
	uint64_t total = 0;
	struct rows rows;
	struct buf out;

	rows_init(&rows, a, columns, form == ROWS_TABLE ? KIND : COLUMNS);
	rows.json_columns = 1U << MOUNTED | 1U << BYTES | 1U << ANSWERED;
	OBJECTS_EACH(disk_row, row, &usage->rows) {
		const char *cells[COLUMNS];

		describe_row(a, row, form == ROWS_TABLE, cells);
		cells[ANSWERED] = strings_have(&usage->silent_hosts, row->host) ? "false" : "true";
		memcpy((void *)rows_add(&rows), (const void *)cells, rows.width * sizeof(*cells));
		if (row->bytes && ckd_add(&total, total, *row->bytes))
			total = UINT64_MAX;
	}
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(&rows, form, &out);
	if (form == ROWS_TABLE)
		buf_printf(&out, "Total: %s\n", volume_show_size(a, total));
	const int err = form == ROWS_TABLE ? 0 : rows_finish(cli->options, a, &out, msg);

	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err;
}

int disk_usage_run(struct cli *cli)
{
	struct errmsg msg = { "" };
	struct disk_usage usage;
	enum rows_form form;
	struct project p;
	int status = 0;

	if (rows_form(cli->options, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (project_load(cli, PROJECT_NAME, &(struct strings){}, &p, &msg) < 0 ||
	    disk_usage_measure(&p, &usage, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!usage.answer.items.count && !usage.answer.images.count)
		return cli_fail(cli,
				"the swarm has neither data nor images of the project %s: see "
				"'swarmbox compose ls --all'",
				p.name);
	if (disk_usage_print(cli, &usage, form, &msg) < 0)
		return cli_failed(cli, &msg);
	for (uint32_t i = 0; i < usage.silent_hosts.count; i++)
		status = cli_fail(cli,
				  "%s does not answer, so its sizes may be old or missing: see "
				  "'swarmbox health'",
				  usage.silent_hosts.items[i]);
	return status;
}
