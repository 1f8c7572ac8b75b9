/* Implements volume_show.h. The leader has sizes only after it has asked the nodes, so both
 * commands first order a measurement and then read until it has ended. */
#include "applets/swarm/volume/volume_show.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/inspect.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/model/answer.h"
#include "base/timefmt.h"
#include "applets/lib/model/persistent.h"

enum { HOSTS_SHOWN = 3, THOUSAND = 1000 };
/* The table omits the columns from LEFT on. Scripts read them with --format. */
enum { NAME, HOST, SIZE, USERS, COPY, STATE, OLD, BACKUP, LEFT, EXTRA, FORMER, ALIAS, COLUMNS };

static const struct column columns[COLUMNS] = {
	{ "NAME", "Name" },	   { "HOST", "Host" },	   { "SIZE", "Size" },
	{ "USED BY", "UsedBy" },   { "COPY", "Copy" },	   { "STATE", "State" },
	{ "OLD DATA", "OldData" }, { "BACKUP", "Backup" }, { "LEFT BEHIND", "LeftBehind" },
	{ "EXTRA", "Extra" },	   { "FORMER", "Former" }, { "ALIAS", "Alias" },
};

const char *volume_show_size(struct arena *a, uint64_t bytes)
{
	static const char *const units[] = { "kB", "MB", "GB", "TB", "PB", "EB" };
	uint64_t tenths = bytes / (THOUSAND / 10);
	size_t unit = 0;

	if (bytes < THOUSAND)
		return arena_printf(a, "%juB", bytes);
	for (; tenths / 10 >= THOUSAND; unit++)
		tenths /= THOUSAND;
	return arena_printf(a, "%ju.%ju%s", tenths / 10, tenths % 10, units[unit]);
}

/* ---- the words for a volume ---- */

static const char *join_word(struct arena *a, const char *list, const char *word)
{
	return *list ? arena_printf(a, "%s, %s", list, word) : word;
}

/* Returns "h2 (12.3MB)", or only the host if the size is not known. */
static const char *add_size(struct arena *a, const char *host, const uint64_t *bytes)
{
	return bytes ? arena_printf(a, "%s (%s)", host, volume_show_size(a, *bytes)) : host;
}

/* Returns "h2", "h2 (down)" or "h2 (to be deleted)". */
static const char *name_holder(struct arena *a, const struct holder_answer *h)
{
	if (h->standing == HOLDER_DOOMED)
		return arena_printf(a, "%s (to be deleted)", h->host);
	if (h->node_state != HOLDER_NODE_READY)
		return arena_printf(a, "%s (%s)", h->host, answer_name(a, h->node_state_text));
	return h->host;
}

/* Like name_holder, for a host with old data. May also return "h2 (may be newer)" or "h2
 * (12.3MB)". */
static const char *name_old_holder(struct arena *a, const struct holder_answer *h,
				   const uint64_t *bytes)
{
	if (h->standing == HOLDER_DOOMED || h->node_state != HOLDER_NODE_READY)
		return name_holder(a, h);
	if (h->standing == HOLDER_UNSORTED)
		return arena_printf(a, "%s (may be newer)", h->host);
	return add_size(a, h->host, bytes);
}

struct size_sum {
	bool is_known; /* at least one part was measured */
	uint64_t bytes;
};

static void add_to_sum(struct size_sum *sum, const uint64_t *bytes)
{
	if (!bytes)
		return;
	sum->is_known = true;
	sum->bytes = *bytes > UINT64_MAX - sum->bytes ? UINT64_MAX : sum->bytes + *bytes;
}

/* A list that names only its first hosts. */
struct host_list {
	const char *text;
	uint32_t count;
};

static void add_host(struct arena *a, struct host_list *to, const char *name)
{
	if (to->count++ < HOSTS_SHOWN)
		to->text = join_word(a, to->text, name);
}

static const char *name_hosts(struct arena *a, const struct host_list *h)
{
	if (h->count <= HOSTS_SHOWN)
		return h->text;
	return arena_printf(a, "%s and %u more", h->text, h->count - HOSTS_SHOWN);
}

/* Returns true if services use the volume, and all of them are pinned to its home, the node that
 * has its data. False if one has a separate volume on each node. */
static bool has_only_pinned_users(const struct volume_answer *v)
{
	OBJECTS_EACH(user_answer, u, &v->users)
		if (!u->is_pinned)
			return false;
	return v->users.count > 0;
}

/* Returns true if the host keeps files under the volume's name. */
static bool has_own_data(const struct volume_answer *v, const struct holder_answer *h)
{
	/* Do not trust a report of "empty" once the data has a version counter: a task has run on
	 * the host, and may have written since that report. */
	const bool is_empty = h->is_empty && !h->generation;

	return !is_empty && !h->is_shared && !persistent_is_tie(v->stored.name);
}

/* The table column that lists a host with data of the volume. */
enum holder_column { IN_NO_COLUMN, IN_HOST, IN_LEFT_BEHIND };

static enum holder_column classify_holder(const struct volume_answer *v,
					  const struct holder_answer *h, bool has_home)
{
	switch ((enum holder_standing)h->standing) {
	case HOLDER_HOME:
		return IN_HOST;
	/* per-node data: in use, unless all the volume's services are now pinned to its home
	 * node */
	case HOLDER_OWN:
		if (!has_home || !has_only_pinned_users(v))
			return IN_HOST;
		break;
	case HOLDER_UNSORTED: /* may become the home */
		if (!has_home)
			return IN_HOST;
		break;
	case HOLDER_DOOMED:
		return IN_LEFT_BEHIND;
	case HOLDER_LEFT:
		break;
	}
	return has_own_data(v, h) ? IN_LEFT_BEHIND : IN_NO_COLUMN;
}

/* Fills two columns: the hosts whose data of the volume is in use, and the hosts whose data was
 * left behind. */
static void fill_hosts(struct arena *a, const struct volume_answer *v, const char **row)
{
	const bool has_home = volume_answer_home(v) != nullptr;
	struct host_list counted = { .text = "" }, left = { .text = "" };
	struct size_sum size = {};
	const char *displaced = "";

	OBJECTS_EACH(holder_answer, h, &v->holders) {
		/* Show a removed node only if it was the volume's home, because tasks then wait for
		 * it. */
		if (h->node_state == HOLDER_NODE_REMOVED && h->standing != HOLDER_HOME)
			continue;
		if (h->displaced.count)
			displaced =
				join_word(a, displaced, arena_printf(a, "%s (displaced)", h->host));
		switch (classify_holder(v, h, has_home)) {
		case IN_HOST:
			add_host(a, &counted, name_holder(a, h));
			add_to_sum(&size, h->bytes);
			break;
		case IN_LEFT_BEHIND:
			add_host(a, &left, name_old_holder(a, h, h->bytes));
			break;
		case IN_NO_COLUMN:
			break;
		}
	}
	row[HOST] = name_hosts(a, &counted);
	row[SIZE] = size.is_known ? volume_show_size(a, size.bytes) : "";
	row[LEFT] = name_hosts(a, &left);
	if (*displaced)
		row[LEFT] = join_word(a, row[LEFT], displaced);
}

/* Returns "h1 (12.3MB), h2 (4.0kB)" for the hosts that keep content of the volume which has since
 * been replaced. */
static const char *name_former_contents(struct arena *a, const struct volume_answer *v)
{
	const char *text = "";

	OBJECTS_EACH(holder_answer, h, &v->holders)
		if (h->displaced.count && h->node_state != HOLDER_NODE_REMOVED)
			text = join_word(a, text, add_size(a, h->host, h->former_bytes));
	return text;
}

/* Returns "h1 (12.3MB), h2 (down)". v has `old_data`. */
static const char *name_old_data(struct arena *a, const struct volume_answer *v)
{
	struct host_list hosts = { .text = "" };

	OBJECTS_EACH(holder_answer, h, &v->holders) {
		struct size_sum size = {};
		bool has_some = false;

		OBJECTS_EACH(old_data_answer, old, &v->old_data) {
			if (strcmp(old->node_id, h->node_id) != 0)
				continue;
			has_some = true;
			add_to_sum(&size, old->bytes);
		}
		if (has_some)
			add_host(a, &hosts,
				 name_old_holder(a, h, size.is_known ? &size.bytes : nullptr));
	}
	return name_hosts(a, &hosts);
}

static const char *name_users(struct arena *a, const struct volume_answer *v)
{
	const char *text = "";

	OBJECTS_EACH(user_answer, u, &v->users)
		text = join_word(a, text,
				 u->slot ? arena_printf(a, "%s.%ju", u->name, u->slot) : u->name);
	return text;
}

/* A manager of 0.8 does not send the copy's age, so the local clock is used then. */
static const char *describe_copy_age(struct cli *cli, const struct volume_answer *v,
				     const struct volume_copy *copy)
{
	return rows_ago(cli->arena, copy->copied_at,
			v->copy_age_ns ? copy->copied_at + (int64_t)*v->copy_age_ns :
					 cli->wall_ns(cli));
}

const char *volume_show_copy(struct cli *cli, const struct volume_answer *v)
{
	const struct volume_copy *copy = v->stored.copy;
	const char *failing = copy && copy->err && *copy->err ? " (failing)" : "";
	struct arena *a = cli->arena;

	if (!copy && v->stored.finds.count)
		return arena_printf(a, "%s, found", v->copy_host);
	if (v->stored.former && !(copy && copy->copied_at))
		return arena_printf(a, "%s, %s (former)%s", v->former_copy_host,
				    describe_copy_age(cli, v, &v->stored.former->copy), failing);
	if (!copy)
		return "";
	if (!copy->peer || !copy->copied_at)
		return arena_printf(a, "none yet%s", failing);
	return arena_printf(a, "%s, %s%s", v->copy_host,
			    copy->is_final ? "up to date" : describe_copy_age(cli, v, copy),
			    failing);
}

const char *volume_show_backup(struct cli *cli, const struct offsite_part_status *backup)
{
	struct arena *a = cli->arena;

	if (!backup || *backup->omitted)
		return backup ? "not covered" : "";
	const bool is_failing = *backup->err || *backup->repository_err;
	const int64_t at_ns = offsite_answers_saved_ns(backup);

	return arena_printf(a, "%s%s", at_ns ? rows_ago(a, at_ns, cli->wall_ns(cli)) : "none yet",
			    is_failing ? " (failing)" : "");
}

static void fill_volume_row(struct cli *cli, const struct volume_answer *v, const char **row)
{
	struct arena *a = cli->arena;

	row[NAME] = v->stored.name;
	row[ALIAS] = v->alias;
	row[USERS] = name_users(a, v);
	row[COPY] = volume_show_copy(cli, v);
	row[BACKUP] = volume_show_backup(cli, v->backup);
	row[STATE] = answer_name(a, v->state_text);
	if (v->stored.move && v->state == VOLUME_STATE_MOVING)
		row[STATE] = arena_printf(a, "moving to %s", v->move_host);
	fill_hosts(a, v, row);
	row[OLD] = name_old_data(a, v);
	row[FORMER] = name_former_contents(a, v);
	row[EXTRA] = v->extra_bytes ? volume_show_size(a, *v->extra_bytes) : "";
}

/* ---- ls ---- */

static int compare_volumes(const void *left, const void *right)
{
	const struct volume_answer *a = left, *b = right;

	return rows_compare_names(a->stored.name, b->stored.name);
}

/* Prints the table and below it why tasks wait. Volumes that are used together have one reason. */
static void explain_waits(struct cli *cli, const struct list *volumes, struct buf *table)
{
	struct strings told = {};

	OBJECTS_EACH(volume_answer, v, volumes) {
		const char *reason = v->reason;

		if (!*reason || strings_have(&told, reason))
			continue;
		told = strings_with(cli->arena, &told, reason);
		cli_write(cli, CLI_OUT, table);
		if (!slice_has_prefix(slice_of(reason), "volume "))
			reason = arena_printf(cli->arena, "%s%s waits: %s",
					      v->users.count > 1 ? "each of " : "",
					      name_users(cli->arena, v), reason);
		cli_printf(cli, CLI_ERR, "%s\n", reason);
	}
}

/* Prints the table, and below it a hint on deleting old data, for a user at a terminal. */
static void explain_old_data(struct cli *cli, const struct list *volumes, struct buf *table)
{
	bool has_some = false;

	OBJECTS_EACH(volume_answer, v, volumes)
		has_some |= v->old_data.count > 0;
	cli_write(cli, CLI_OUT, table);
	if (has_some)
		cli_printf(cli, CLI_ERR,
			   "'swarmbox volume prune' deletes old data, and lists what it keeps\n");
}

static unsigned count_columns(const struct list *volumes, enum rows_form form)
{
	if (form != ROWS_TABLE)
		return COLUMNS;
	OBJECTS_EACH(volume_answer, v, volumes)
		if (v->backup)
			return BACKUP + 1;
	return BACKUP;
}

static int write_volume_list(struct cli *cli, const struct json *array, enum rows_form form,
			     struct buf *out, struct errmsg *)
{
	const struct list all = volume_answer_decode_list(cli->arena, array);
	struct rows rows;

	qsort(all.items, all.count, sizeof(struct volume_answer), compare_volumes);
	rows_init(&rows, cli->arena, columns, count_columns(&all, form));
	OBJECTS_EACH(volume_answer, v, &all) {
		const char *whole[COLUMNS];

		/* Omit host paths from -q, because scripts pass its output to the engine as volume
		 * names. */
		if (form == ROWS_QUIET && persistent_path(v->stored.name))
			continue;
		fill_volume_row(cli, v, whole);
		if (form == ROWS_TABLE)
			whole[NAME] = volume_answer_title(v);
		memcpy((void *)rows_add(&rows), (const void *)whole, rows.width * sizeof(*whole));
	}
	rows_write(&rows, form, out);
	if (form == ROWS_TABLE)
		explain_waits(cli, &all, out);
	if (form == ROWS_TABLE && cli->out_is_tty)
		explain_old_data(cli, &all, out);
	return 0;
}

int volume_show_list(struct cli *cli)
{
	static const char *const keys[] = { "name", "node", "service", NULL };
	const struct rows_options *o = cli->options;

	/* measure the sizes first; if that fails, the list request reports the error */
	if (o->quiet <= 0)
		(void)volume_query_measure(cli, VOLUME_QUERY_ALL, VOLUME_QUERY_MEASURE_MS, nullptr);
	return cli_list(cli, VOLUME_QUERY_ALL, keys, write_volume_list);
}

/* ---- inspect ---- */

static const char *measured_path(struct cli *cli, const char *name)
{
	const char *path = volume_ref_path(cli, cli->arena, name);

	/* The next request reports any error. */
	(void)volume_query_measure(cli, path, VOLUME_QUERY_MEASURE_MS, nullptr);
	return path;
}

static void write_fact(struct buf *out, const char *title, const char *text)
{
	if (text && *text)
		buf_printf(out, "%-14s%s\n", title, text);
}

static void write_old_data(struct arena *a, const struct list *all, struct buf *out)
{
	OBJECTS_EACH(old_data_answer, old, all)
		write_fact(out, "Old data:",
			   arena_printf(a, "%s%s%s: %s", add_size(a, old->host, old->bytes),
					*old->path ? ", in " : "", old->path,
					*old->spared ? old->spared :
						       "'swarmbox volume prune' deletes it"));
}

/* Returns the room that the volume's copies take on all hosts, or "". */
static const char *measure_copies(struct arena *a, const struct volume_answer *v)
{
	uint64_t bytes = v->extra_bytes ? *v->extra_bytes : 0;

	OBJECTS_EACH(holder_answer, h, &v->holders)
		if (h->former_bytes)
			bytes -= *h->former_bytes < bytes ? *h->former_bytes : bytes;
	return bytes ? arena_printf(a, "%s on all hosts", volume_show_size(a, bytes)) : "";
}

static int write_volume_summary(struct cli *cli, const struct json *object, struct buf *out,
				struct errmsg *)
{
	struct arena *a = cli->arena;
	const char *row[COLUMNS], *group = "";
	struct volume_answer v;

	volume_answer_decode(a, object, &v);
	fill_volume_row(cli, &v, row);
	for (uint32_t i = 0; i < v.stored.set.count; i++) {
		if (strcmp(v.stored.set.items[i], row[NAME]) != 0)
			group = join_word(a, group, volume_query_title(cli, v.stored.set.items[i]));
	}
	write_fact(out, "Name:", volume_answer_title(&v));
	write_fact(out, "Stored as:", *v.alias ? v.stored.name : nullptr);
	write_fact(out, "State:", row[STATE]);
	write_fact(out, "Host:", row[HOST]);
	write_fact(out, "Size:", row[SIZE]);
	write_fact(out, "Used by:", row[USERS]);
	write_fact(out, "Used as:", *v.alias ? nullptr : v.stored.key);
	write_fact(out, "Moves with:", group);
	write_fact(out, "Backup:", row[BACKUP]);
	write_fact(out, "Copy:", row[COPY]);
	write_fact(out, "Copy error:", v.stored.copy ? v.stored.copy->err : NULL);
	write_fact(out, "Copies take:", measure_copies(a, &v));
	write_old_data(a, &v.old_data, out);
	if (*v.question)
		write_fact(out, "Question:", v.question);
	else
		write_fact(out, "Waits:", v.reason);
	write_fact(out, "Loss:", v.loss_text);
	write_fact(out, "Last error:", v.stored.err);
	return 0;
}

int volume_show_details(struct cli *cli)
{
	return inspect_run(cli, measured_path, write_volume_summary);
}

/* Adds the names of the volume's users. */
static void add_users(struct arena *a, struct strings *names, const struct volume_answer *v)
{
	OBJECTS_EACH(user_answer, u, &v->users)
		if (!strings_have(names, u->name))
			*names = strings_with(a, names, u->name);
}

struct strings volume_show_users_of_set(struct cli *cli, const char *name)
{
	struct errmsg ignored = { "" }; /* a volume that is gone has no users */
	struct volume_answer v, other;
	struct strings names = {};

	if (volume_query_named(cli, cli->arena, name, &v, &ignored) < 0)
		return names;
	add_users(cli->arena, &names, &v);
	for (uint32_t i = 0; i < v.stored.set.count; i++) {
		const char *member = v.stored.set.items[i];

		if (strcmp(member, v.stored.name) != 0 &&
		    volume_query_named(cli, cli->arena, member, &other, &ignored) == 0)
			add_users(cli->arena, &names, &other);
	}
	return names;
}
