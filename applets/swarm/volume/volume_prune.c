/* Implements volume_prune.h. A "part" is one piece of old data on one host. Easy to get wrong: a
 * folder may be inside another, and deleting the inner one first would modify the outer one. So the
 * parts are sorted by their volumes' names. */
#include "applets/swarm/volume/volume_prune.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/volume_tar.h"
#include "applets/swarm/volume/volume_show.h"

const struct option volume_prune_options[] = {
	{ "dry-run", 0, OPTION_FLAG, NULL, NULL, "Only list what would be deleted and spared",
	  offsetof(struct volume_prune_options, is_dry), NULL },
	{ "force", 'f', OPTION_FLAG, NULL, NULL, "Do not ask for confirmation",
	  offsetof(struct volume_prune_options, force), NULL },
	ROWS_FORMAT,
	{ .name = NULL },
};

enum outcome { OUTCOME_SAFE, OUTCOME_SPARED, OUTCOME_DELETED, OUTCOME_FAILED };

/* One piece of old data on one host (struct old_data_answer), with its volume and the outcome of
 * pruning it. */
struct part {
	const char *volume, *node_id, *host, *path, *reason, *advice;
	const char *size, *title;
	uint64_t bytes;
	enum outcome outcome;
};

struct prune_run {
	struct cli *cli;
	struct part *parts;
	size_t count;
};

/* ---- the list ---- */

static void add_part(struct prune_run *p, const struct volume_answer *v,
		     const struct old_data_answer *old)
{
	struct arena *a = p->cli->arena;
	struct part part = { v->stored.name, old->node_id,
			     old->host,	     old->path,
			     old->spared,    old->advice,
			     .size = "",     .title = volume_answer_title(v) };

	if (old->bytes) {
		part.bytes = *old->bytes;
		part.size = volume_show_size(a, part.bytes);
	}
	part.outcome = *part.reason ? OUTCOME_SPARED : OUTCOME_SAFE;
	p->parts = arena_grow(a, p->parts, p->count, sizeof(part));
	p->parts[p->count++] = part;
}

static int compare_parts(const void *left, const void *right)
{
	const struct part *a = left, *b = right;
	int order = strcmp(a->volume, b->volume);

	order = order ? order : rows_compare_names(a->host, b->host);
	order = order ? order : strcmp(a->node_id, b->node_id);
	/* Paths are in reverse order, so that the volume's own content, whose path is "", comes
	 * last. */
	return order ? order : strcmp(b->path, a->path);
}

/* Has the nodes measure their volumes, and lists the old data in p->parts. The managers spare the
 * data of a node that has not answered in time. */
static int read_parts(struct prune_run *p, struct errmsg *msg)
{
	struct cli *cli = p->cli;
	struct list all = {};
	int err = volume_query_measure(cli, VOLUME_QUERY_ALL, WAITING_STALL_MS, msg);

	if (err == 0 && cli->wait(cli, 0))
		err = errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	if (err == 0)
		err = volume_query_list(cli, cli->arena, VOLUME_QUERY_ALL, &all, msg);
	OBJECTS_EACH(volume_answer, v, &all) {
		OBJECTS_EACH(old_data_answer, old, &v->old_data)
			add_part(p, v, old);
	}
	if (p->count)
		qsort(p->parts, p->count, sizeof(*p->parts), compare_parts);
	return err;
}

/* Returns how many pieces of old data have that outcome, and sets *size to their total size as
 * text. */
static size_t sum_parts(const struct prune_run *p, enum outcome outcome, const char **size)
{
	uint64_t bytes = 0;
	size_t count = 0;

	for (const struct part *x = p->parts; x < p->parts + p->count; x++) {
		if (x->outcome != outcome)
			continue;
		bytes = x->bytes > UINT64_MAX - bytes ? UINT64_MAX : bytes + x->bytes;
		count++;
	}
	*size = volume_show_size(p->cli->arena, bytes);
	return count;
}

/* Prints the old data. With the form ROWS_TABLE, prints only what is safe to delete. */
static int print_parts(const struct prune_run *p, enum rows_form form, int to, struct errmsg *msg)
{
	enum { TABLE_COLUMNS = 4, BYTES = 4, COLUMNS = 8 };
	static const struct column columns[COLUMNS] = {
		{ "VOLUME", "Volume" }, { "HOST", "Host" },	{ "SIZE", "Size" },
		{ "PATH", "Path" },	{ "BYTES", "Bytes" },	{ "STATUS", "Status" },
		{ "REASON", "Reason" }, { "ADVICE", "Advice" },
	};
	static const char *const outcomes[] = { "safe", "spared", "deleted", "failed" };
	struct arena *a = p->cli->arena;
	struct rows rows;
	struct buf out;

	rows_init(&rows, a, columns, form == ROWS_TABLE ? TABLE_COLUMNS : COLUMNS);
	rows.json_columns = 1U << BYTES;
	for (const struct part *x = p->parts; x < p->parts + p->count; x++) {
		const char *cells[COLUMNS] = { form == ROWS_TABLE ? x->title : x->volume,
					       x->host,
					       x->size,
					       x->path,
					       arena_printf(a, "%ju", x->bytes),
					       outcomes[x->outcome],
					       x->reason,
					       x->advice };

		if (form != ROWS_TABLE || x->outcome == OUTCOME_SAFE)
			memcpy((void *)rows_add(&rows), (const void *)cells,
			       rows.width * sizeof(*cells));
	}
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(&rows, form, &out);
	const int err = form == ROWS_TABLE ? 0 : rows_finish(p->cli->options, a, &out, msg);

	cli_write(p->cli, to, &out);
	buf_done(&out);
	return err;
}

static const char *name_part(struct arena *a, const struct part *x)
{
	return arena_printf(a, "old data of %s on %s%s%s", x->title, x->host,
			    *x->path ? ", in " : "", x->path);
}

static void tell_spared(const struct prune_run *p)
{
	struct arena *a = p->cli->arena;

	for (const struct part *x = p->parts; x < p->parts + p->count; x++) {
		if (x->outcome == OUTCOME_SPARED)
			cli_printf(p->cli, CLI_ERR, "Sparing the %s%s: %s%s\n", name_part(a, x),
				   *x->size ? arena_printf(a, " (%s)", x->size) : "", x->reason,
				   *x->advice ? arena_printf(a, ". To delete it: %s", x->advice) :
						"");
	}
}

/* ---- deleting ---- */

static int ignore_output(void *context, struct slice bytes, struct errmsg *msg)
{
	(void)context, (void)bytes, (void)msg;
	return 0;
}

static int discard_part(struct cli *cli, const struct part *x, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *path = volume_ref_path(cli, a, x->volume);
	struct json_writer w;
	struct buf body;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	json_printf(&w, "{'Paths':[%s]}", x->path);
	struct volume_tar_exchange job = {
		.title = x->host,
		.path = arena_printf(a, "%s/discard?node=%s&prune=1", path, x->node_id),
		.body = buf_slice(&body),
		.write = ignore_output,
		.is_quiet = 1,
	};
	const int err = volume_tar_exchange(cli, &job, msg);

	buf_done(&body);
	return err;
}

/* Asks the managers to remove the emptied volume, and returns true if they accept. The data is
 * gone, so it is no failure if they or the engine keep the volume. */
static bool remove_empty_volume(struct cli *cli, const struct part *x)
{
	const char *path = cli_path(cli->arena, VOLUME_QUERY_ALL "/%s?node=%s&prune=1",
				    volume_ref_of(cli, cli->arena, x->volume), x->node_id);

	return cli_send(cli, "DELETE", path, SLICE(""), &(struct errmsg){ "" }) == 0;
}

static void finish_deletion(struct cli *cli, const struct part *x)
{
	const bool is_removing = !*x->path && remove_empty_volume(cli, x);

	volume_query_await_deletion(cli, x->volume, x->node_id, x->path,
				    is_removing ? WAITING_STALL_MS : VOLUME_QUERY_MEASURE_MS);
}

/* Returns the exit status. After Ctrl-C, nothing further is deleted. */
static int delete_parts(struct prune_run *p)
{
	struct cli *cli = p->cli;
	int status = 0;

	for (struct part *x = p->parts; x < p->parts + p->count; x++) {
		struct errmsg msg = { "" };

		if (x->outcome != OUTCOME_SAFE)
			continue;
		if (cli->wait(cli, 0))
			return cli_fail(cli, "interrupted");
		const int err = discard_part(cli, x, &msg);

		if (err == 0)
			finish_deletion(cli, x);
		x->outcome = err < 0 ? OUTCOME_FAILED : OUTCOME_DELETED;
		if (err == 0)
			continue;
		x->reason = arena_str(cli->arena, slice_of(msg.text));
		status = cli_fail(cli, "the %s remains: %s", name_part(cli->arena, x), msg.text);
	}
	return status;
}

int volume_prune_run(struct cli *cli)
{
	const struct volume_prune_options *o = cli->options;
	struct prune_run p = { .cli = cli };
	struct errmsg msg = { "" };
	enum rows_form form;
	const char *size;
	int status = 0;

	if (rows_form(&o->rows, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (read_parts(&p, &msg) < 0)
		return cli_failed(cli, &msg);
	const bool has_safe = sum_parts(&p, OUTCOME_SAFE, &size) > 0;
	const bool deletes = has_safe && o->is_dry != OPTION_YES;
	const bool asks = deletes && o->force != OPTION_YES;

	if (has_safe && (form == ROWS_TABLE || asks))
		(void)print_parts(&p, ROWS_TABLE, form == ROWS_TABLE ? CLI_OUT : CLI_ERR, &msg);
	if (form == ROWS_TABLE)
		tell_spared(&p);
	if (asks &&
	    !cli->ask(cli, arena_printf(cli->arena, "Delete %s of old data?", size), CLI_ANY_INPUT))
		return cli_fail(cli, "nothing was deleted: answer y, or add --force");
	if (deletes)
		status = delete_parts(&p);
	if (form != ROWS_TABLE)
		return print_parts(&p, form, CLI_OUT, &msg) < 0 ? cli_failed(cli, &msg) : status;
	if (o->is_dry != OPTION_YES)
		(void)sum_parts(&p, OUTCOME_DELETED, &size); /* only for the size */
	cli_printf(cli, CLI_OUT, "Total %s space: %s\n",
		   o->is_dry == OPTION_YES ? "reclaimable" : "reclaimed", size);
	return status;
}
