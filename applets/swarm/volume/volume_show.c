/* Implements volume_show.h. The leader has sizes only after it has asked the nodes, so both commands first
 * order a measurement and then read until it has ended. */
#include "applets/swarm/volume/volume_show.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/inspect.h"
#include "applets/lib/cli/node_volumes.h"
#include "base/timefmt.h"
#include "applets/lib/model/persistent.h"

enum { HOSTS_SHOWN = 3, THOUSAND = 1000 };
/* The table has no column from LEFT on: scripts read those with --format. */
enum { NAME, HOST, SIZE, USERS, COPY, STATE, OLD, BACKUP, LEFT, EXTRA, FORMER, COLUMNS };

static const struct column columns[COLUMNS] = {
	{ "NAME", "Name" },	   { "HOST", "Host" },	   { "SIZE", "Size" },
	{ "USED BY", "UsedBy" },   { "COPY", "Copy" },	   { "STATE", "State" },
	{ "OLD DATA", "OldData" }, { "BACKUP", "Backup" }, { "LEFT BEHIND", "LeftBehind" },
	{ "EXTRA", "Extra" },	   { "FORMER", "Former" },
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

static int decode_volume(struct arena *a, const struct json *object, struct shown_volume *out,
			 struct errmsg *msg)
{
	out->json = object;
	return model_decode(a, &volume_table, MODEL_API, object, &out->v, msg);
}

int volume_show_read(struct cli *cli, struct arena *a, const char *name, struct shown_volume *out,
		     struct errmsg *msg)
{
	struct cli_request r = { .path = cli_path(a, "/swarm/volumes/%s",
						  node_volumes_ref(cli, a, name)) };
	const struct json *object = NULL;
	const int err = cli_call_shown(cli, &r, a, &object, msg);

	return err < 0 ? err : decode_volume(a, object, out, msg);
}

int volume_show_check_version(struct cli *cli, struct errmsg *msg)
{
	const char *path = cli_path(cli->arena, "/swarm/volumes?filters=%s", "{\"name\":[\"-\"]}");
	const struct json *none = NULL;
	struct errmsg ignored = { "" };

	if (cli_get(cli, cli->arena, path, &none, &ignored) != ERR_NOT_FOUND)
		return 0;
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "a manager runs a version of swarmbox that does not "
			  "know the swarm's volumes: upgrade all managers");
}

/* ---- the words for a volume ---- */

static int member_is(const struct json *object, const char *key, const char *text)
{
	return slice_is(json_string(json_get(object, key)), text);
}

static const char *join_word(struct arena *a, const char *list, const char *word)
{
	return *list ? arena_printf(a, "%s, %s", list, word) : word;
}

/* Returns "h2", "h2 (down)" or "h2 (12.3MB)". */
static const char *name_holder(struct arena *a, const struct json *h, int with_size)
{
	const char *host = json_text(a, h, "Host");
	uint64_t bytes = 0;

	if (member_is(h, "Standing", "doomed"))
		return arena_printf(a, "%s (to be deleted)", host);
	if (!member_is(h, "NodeState", "ready"))
		return arena_printf(a, "%s (%s)", host, json_text(a, h, "NodeState"));
	if (with_size && member_is(h, "Standing", "unsorted"))
		return arena_printf(a, "%s (may be newer)", host);
	if (with_size && json_to_u64(json_get(h, "Bytes"), &bytes) == 0)
		return arena_printf(a, "%s (%s)", host, volume_show_size(a, bytes));
	return host;
}

struct hosts {
	const char *text;
	uint32_t count;
	int is_measured;
	uint64_t bytes;
};

static void count_host(struct arena *a, struct hosts *to, const struct json *h, int with_size)
{
	uint64_t bytes = 0;

	if (to->count++ < HOSTS_SHOWN)
		to->text = join_word(a, to->text, name_holder(a, h, with_size));
	if (json_to_u64(json_get(h, "Bytes"), &bytes) == 0) {
		to->is_measured = 1;
		to->bytes = bytes > UINT64_MAX - to->bytes ? UINT64_MAX : to->bytes + bytes;
	}
}

static const char *name_hosts(struct arena *a, const struct hosts *h)
{
	if (h->count <= HOSTS_SHOWN)
		return h->text;
	return arena_printf(a, "%s and %u more", h->text, h->count - HOSTS_SHOWN);
}

/* Returns 1 if the volume has users, and all follow its home: none has a volume on each node. */
static int has_only_bound_users(const struct json *volume)
{
	const struct json *first = json_first(json_get(volume, "Users")), *u = first;

	while (u && json_is_true(json_get(u, "Bound")))
		u = json_next(u);
	return first && !u;
}

/* Sorts the holders into those whose data counts, and those that were left behind. */
static void fill_hosts(struct arena *a, const struct shown_volume *s, const char **row)
{
	struct hosts counted = { .text = "" }, left = { .text = "" };
	const char *displaced = "";
	int has_home = volume_home(&s->v) != NULL;
	int own_counts = !has_home || !has_only_bound_users(s->json);

	for (const struct json *h = json_first(json_get(s->json, "Holders")); h; h = json_next(h)) {
		int is_home = member_is(h, "Standing", "home");
		int is_given_up =
			member_is(h, "Standing", "left") || member_is(h, "Standing", "doomed");
		uint64_t mark = 0;
		/* After a task has run there, the last report may be too old to tell. */
		int is_marked = json_to_u64(json_get(h, "Generation"), &mark) == 0 && mark;
		int has_data = (is_marked || !json_is_true(json_get(h, "Empty"))) &&
			       !json_is_true(json_get(h, "Shared")) &&
			       !persistent_is_tie(s->v.name);

		if (!is_home && member_is(h, "NodeState", "removed"))
			continue;
		if (json_count(json_get(h, "Displaced")))
			displaced = join_word(
				a, displaced,
				arena_printf(a, "%s (displaced)", json_text(a, h, "Host")));
		if (is_home || (own_counts && member_is(h, "Standing", "own")) ||
		    (!has_home && !is_given_up))
			count_host(a, &counted, h, 0);
		else if (has_data || member_is(h, "Standing", "doomed"))
			count_host(a, &left, h, 1);
	}
	row[HOST] = name_hosts(a, &counted);
	row[SIZE] = counted.is_measured ? volume_show_size(a, counted.bytes) : "";
	row[LEFT] = name_hosts(a, &left);
	if (*displaced)
		row[LEFT] = join_word(a, row[LEFT], displaced);
}

/* Returns "h1 (12.3MB), h2 (4.0kB)" for the hosts with former contents. */
static const char *name_former_contents(struct arena *a, const struct json *volume)
{
	const char *text = "";

	for (const struct json *h = json_first(json_get(volume, "Holders")); h; h = json_next(h)) {
		const char *host = json_text(a, h, "Host");
		uint64_t bytes = 0;

		if (json_to_u64(json_get(h, "FormerBytes"), &bytes) == 0)
			host = arena_printf(a, "%s (%s)", host, volume_show_size(a, bytes));
		if (json_count(json_get(h, "Displaced")) && !member_is(h, "NodeState", "removed"))
			text = join_word(a, text, host);
	}
	return text;
}

/* Returns "h1 (12.3MB), h2 (down)". A manager of 0.7 tells only of whole volumes. */
static const char *name_old_data(struct arena *a, const struct json *volume, const char *left)
{
	const struct json *all = json_get(volume, "OldData");
	struct hosts hosts = { .text = "" };

	for (const struct json *h = json_first(json_get(volume, "Holders")); h; h = json_next(h)) {
		struct hosts own = { .text = "" };
		const char *host = name_holder(a, h, 0);

		for (const struct json *e = json_first(all); e; e = json_next(e)) {
			if (member_is(e, "NodeID", json_text(a, h, "NodeID")))
				count_host(a, &own, e, 0);
		}
		if (!own.count || hosts.count++ >= HOSTS_SHOWN)
			continue;
		if (member_is(h, "Standing", "unsorted"))
			host = name_holder(a, h, 1);
		else if (own.is_measured && member_is(h, "Host", host))
			host = arena_printf(a, "%s (%s)", host, volume_show_size(a, own.bytes));
		hosts.text = join_word(a, hosts.text, host);
	}
	return all ? name_hosts(a, &hosts) : left;
}

static const char *name_users(struct arena *a, const struct json *volume)
{
	const char *text = "";

	for (const struct json *u = json_first(json_get(volume, "Users")); u; u = json_next(u)) {
		const char *name = json_text(a, u, "Name");
		uint64_t slot = 0;

		if (json_to_u64(json_get(u, "Slot"), &slot) == 0 && slot)
			name = arena_printf(a, "%s.%ju", name, slot);
		text = join_word(a, text, name);
	}
	return text;
}

const char *volume_show_copy(struct cli *cli, const struct shown_volume *s)
{
	const struct volume_copy *copy = s->v.copy;
	const char *failing = copy && copy->err && *copy->err ? " (failing)" : "";
	struct arena *a = cli->arena;

	if (!copy && s->v.finds.count)
		return arena_printf(a, "%s, found", json_text(a, s->json, "CopyHost"));
	if (s->v.former && !(copy && copy->copied_at))
		return arena_printf(a, "%s, %s (former)%s", json_text(a, s->json, "FormerCopyHost"),
				    rows_ago(a, s->v.former->copy.copied_at, cli->wall_ns(cli)),
				    failing);
	if (!copy)
		return "";
	if (!copy->peer || !copy->copied_at)
		return arena_printf(a, "none yet%s", failing);
	return arena_printf(a, "%s, %s%s", json_text(a, s->json, "CopyHost"),
			    copy->is_final ? "up to date" :
					     rows_ago(a, copy->copied_at, cli->wall_ns(cli)),
			    failing);
}

const char *volume_show_backup(struct cli *cli, const struct json *backup)
{
	struct arena *a = cli->arena;
	int is_failing = *json_text(a, backup, "Err") || *json_text(a, backup, "RepositoryErr");
	int64_t at_ns = 0;

	if (!backup || *json_text(a, backup, "Omitted"))
		return backup ? "not covered" : "";
	(void)time_parse(json_string(json_get(backup, "SavedAt")), &at_ns); /* "": none */
	return arena_printf(a, "%s%s", at_ns ? rows_ago(a, at_ns, cli->wall_ns(cli)) : "none yet",
			    is_failing ? " (failing)" : "");
}

static void fill_volume_row(struct cli *cli, const struct shown_volume *s, const char **row)
{
	struct arena *a = cli->arena;
	uint64_t bytes = 0;

	row[NAME] = s->v.name ? s->v.name : "";
	row[USERS] = name_users(a, s->json);
	row[COPY] = volume_show_copy(cli, s);
	row[BACKUP] = volume_show_backup(cli, json_get(s->json, "Backup"));
	row[STATE] = json_text(a, s->json, "State");
	if (s->v.move && member_is(s->json, "State", "moving"))
		row[STATE] = arena_printf(a, "moving to %s", json_text(a, s->json, "MoveHost"));
	fill_hosts(a, s, row);
	row[OLD] = name_old_data(a, s->json, row[LEFT]);
	row[FORMER] = name_former_contents(a, s->json);
	row[EXTRA] = json_to_u64(json_get(s->json, "ExtraBytes"), &bytes) == 0 ?
			     volume_show_size(a, bytes) :
			     "";
}

/* ---- ls ---- */

static int compare_volumes(const void *left, const void *right)
{
	const struct shown_volume *a = left, *b = right;

	return rows_compare_names(a->v.name ? a->v.name : "", b->v.name ? b->v.name : "");
}

/* Prints the table and below it why tasks wait. Volumes that are used together have one reason. */
static void explain_waits(struct cli *cli, const struct shown_volume *all, size_t count,
			  struct buf *table)
{
	struct strings told = { 0 };

	for (size_t i = 0; i < count; i++) {
		const char *reason = json_text(cli->arena, all[i].json, "Reason");

		if (!*reason || strings_have(&told, reason))
			continue;
		told = strings_with(cli->arena, &told, reason);
		cli_write(cli, CLI_OUT, table);
		if (!slice_has_prefix(slice_of(reason), "volume "))
			reason = arena_printf(
				cli->arena, "%s%s waits: %s",
				json_count(json_get(all[i].json, "Users")) > 1 ? "each of " : "",
				name_users(cli->arena, all[i].json), reason);
		cli_printf(cli, CLI_ERR, "%s\n", reason);
	}
}

/* Prints the table and below it how old data goes, for a person at a terminal. */
static void explain_old_data(struct cli *cli, const struct json *array, struct buf *table)
{
	const struct json *e = json_first(array);

	while (e && !json_count(json_get(e, "OldData")))
		e = json_next(e);
	cli_write(cli, CLI_OUT, table);
	if (e)
		cli_printf(cli, CLI_ERR,
			   "'swarmbox volume prune' deletes old data, and names what it spares\n");
}

static int write_volume_list(struct cli *cli, const struct json *array, enum rows_form form,
			     struct buf *out, struct errmsg *msg)
{
	struct shown_volume *all = arena_array(cli->arena, json_count(array) + 1, sizeof(*all));
	struct rows rows;
	size_t n = 0;
	unsigned shown = form == ROWS_TABLE ? BACKUP : COLUMNS;

	for (const struct json *e = json_first(array); e; e = json_next(e)) {
		int err = decode_volume(cli->arena, e, &all[n++], msg);

		if (err < 0)
			return err;
		shown = json_get(e, "Backup") && shown < LEFT ? LEFT : shown;
		if (form == ROWS_QUIET && persistent_path(all[n - 1].v.name))
			n--; /* scripts pass these names to the engine */
	}
	qsort(all, n, sizeof(*all), compare_volumes);
	rows_init(&rows, cli->arena, columns, shown);
	for (size_t i = 0; i < n; i++) {
		const char *whole[COLUMNS], **row = rows_add(&rows);

		fill_volume_row(cli, &all[i], whole);
		for (size_t k = 0; k < shown; k++)
			row[k] = whole[k];
	}
	rows_write(&rows, form, out);
	if (form == ROWS_TABLE)
		explain_waits(cli, all, n, out);
	if (form == ROWS_TABLE && cli->out_is_tty)
		explain_old_data(cli, array, out);
	return 0;
}

int volume_show_list(struct cli *cli)
{
	static const char *const keys[] = { "name", "node", "service", NULL };
	const struct rows_options *o = cli->options;
	struct errmsg msg = { "" };

	if ((o->quiet > 0 || node_volumes_measure(cli, "/swarm/volumes") == ERR_NOT_FOUND) &&
	    volume_show_check_version(cli, &msg) < 0)
		return cli_failed(cli, &msg);
	return cli_list(cli, "/swarm/volumes", keys, write_volume_list);
}

/* ---- inspect ---- */

static const char *measured_path(struct cli *cli, const char *name)
{
	const char *path =
		cli_path(cli->arena, "/swarm/volumes/%s", node_volumes_ref(cli, cli->arena, name));

	(void)node_volumes_measure(cli, path); /* the request that follows has the error */
	return path;
}

static void write_fact(struct buf *out, const char *title, const char *text)
{
	if (text && *text)
		buf_printf(out, "%-14s%s\n", title, text);
}

static void write_old_data(struct arena *a, const struct json *volume, struct buf *out)
{
	for (const struct json *e = json_first(json_get(volume, "OldData")); e; e = json_next(e)) {
		const char *text = json_text(a, e, "Host"), *path = json_text(a, e, "Path");
		const char *spared = json_text(a, e, "Spared");
		uint64_t bytes = 0;

		if (json_to_u64(json_get(e, "Bytes"), &bytes) == 0)
			text = arena_printf(a, "%s (%s)", text, volume_show_size(a, bytes));
		write_fact(out, "Old data:",
			   arena_printf(a, "%s%s%s: %s", text, *path ? ", in " : "", path,
					*spared ? spared : "'swarmbox volume prune' deletes it"));
	}
}

/* Returns the room that the volume's copies take on all hosts, or "". */
static const char *measure_copies(struct arena *a, const struct json *volume)
{
	uint64_t bytes = 0;

	(void)json_to_u64(json_get(volume, "ExtraBytes"), &bytes); /* absent: none */
	for (const struct json *h = json_first(json_get(volume, "Holders")); h; h = json_next(h)) {
		uint64_t former = 0;

		if (json_to_u64(json_get(h, "FormerBytes"), &former) == 0)
			bytes -= former < bytes ? former : bytes;
	}
	return bytes ? arena_printf(a, "%s on all hosts", volume_show_size(a, bytes)) : "";
}

static int write_volume_summary(struct cli *cli, const struct json *object, struct buf *out,
				struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *row[COLUMNS], *group = "";
	struct shown_volume s;
	int err = decode_volume(a, object, &s, msg);

	if (err < 0)
		return err;
	fill_volume_row(cli, &s, row);
	for (uint32_t i = 0; i < s.v.set.count; i++) {
		if (strcmp(s.v.set.items[i], row[NAME]) != 0)
			group = join_word(a, group, s.v.set.items[i]);
	}
	write_fact(out, "Name:", row[NAME]);
	write_fact(out, "State:", row[STATE]);
	write_fact(out, "Host:", row[HOST]);
	write_fact(out, "Size:", row[SIZE]);
	write_fact(out, "Used by:", row[USERS]);
	write_fact(out, "Used as:", s.v.key);
	write_fact(out, "Moves with:", group);
	write_fact(out, "Backup:", row[BACKUP]);
	write_fact(out, "Copy:", row[COPY]);
	write_fact(out, "Copy error:", s.v.copy ? s.v.copy->err : NULL);
	write_fact(out, "Copies take:", measure_copies(a, object));
	write_fact(out, "Old data:", json_get(object, "OldData") ? NULL : row[OLD]);
	write_old_data(a, object, out);
	write_fact(out, "Question:", json_text(a, object, "Question"));
	if (!json_get(object, "Question"))
		write_fact(out, "Waits:", json_text(a, object, "Reason"));
	write_fact(out, "Loss:", json_text(a, object, "LossText"));
	write_fact(out, "Last error:", s.v.err);
	return 0;
}

int volume_show_details(struct cli *cli)
{
	struct errmsg msg = { "" };

	if (volume_show_check_version(cli, &msg) < 0)
		return cli_failed(cli, &msg);
	return inspect_run(cli, measured_path, write_volume_summary);
}

/* Adds the names of the volume's users. */
static void add_users(struct arena *a, struct strings *names, const struct shown_volume *s)
{
	for (const struct json *u = json_first(json_get(s->json, "Users")); u; u = json_next(u)) {
		const char *name = json_text(a, u, "Name");

		if (!strings_have(names, name))
			*names = strings_with(a, names, name);
	}
}

struct strings volume_show_users_of_set(struct cli *cli, const char *name)
{
	struct errmsg ignored = { "" }; /* a volume that is gone has no users */
	struct shown_volume s, other;
	struct strings names = { 0 };

	if (volume_show_read(cli, cli->arena, name, &s, &ignored) < 0)
		return names;
	add_users(cli->arena, &names, &s);
	for (uint32_t i = 0; i < s.v.set.count; i++) {
		if (!slice_is(slice_of(s.v.name), s.v.set.items[i]) &&
		    volume_show_read(cli, cli->arena, s.v.set.items[i], &other, &ignored) == 0)
			add_users(cli->arena, &names, &other);
	}
	return names;
}
