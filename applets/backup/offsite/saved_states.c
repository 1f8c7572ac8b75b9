/* Implements saved_states.h. The state with the latest time need not be the newest, because its
 * swarm's clock may have been wrong. */
#include "applets/backup/offsite/saved_states.h"
#include "base/timefmt.h"
#include "applets/lib/model/backup_origin.h"

static bool is_queried_state(const struct saved_states_query *q, const struct restic_origin *o)
{
	const int is_listed = !q->is_age && o->run_at / SECOND_NS == q->at_ns / SECOND_NS;

	return o->run_at <= q->at_ns && (o->saved_at <= q->at_ns || is_listed) &&
	       (!q->writer || strcmp(q->writer, backup_origin_name(o)) == 0);
}

static bool has_same_writer(const struct restic_origin *a, const struct restic_origin *b)
{
	return strcmp(backup_origin_name(a), backup_origin_name(b)) == 0;
}

/* Returns true if the saved state at `index` matches the query, and no later state of the same
 * swarm does. */
static bool is_last_of_writer(const struct saved_states_query *q, uint32_t index)
{
	const struct restic_origin *all = q->origins.items, *o = &all[index];

	for (uint32_t i = q->origins.count; i-- > 0;) {
		const int is_later =
			all[i].run_at > o->run_at || (all[i].run_at == o->run_at && i > index);

		if (is_later && has_same_writer(&all[i], o) && is_queried_state(q, &all[i]))
			return false;
	}
	return is_queried_state(q, o);
}

static bool is_state_taken_over(const struct saved_states_query *q, const struct restic_origin *o)
{
	const struct restic_origin *all = q->origins.items;

	for (uint32_t i = 0; i < q->origins.count; i++) {
		if (!has_same_writer(&all[i], o) && is_queried_state(q, &all[i]) &&
		    backup_origin_is_accepted(&all[i].accepted, o))
			return true;
	}
	return false;
}

int saved_states_choose(const struct saved_states_query *q, uint32_t *index, struct errmsg *msg)
{
	const struct restic_origin *all = q->origins.items;
	uint32_t writers = 0, owners = 0, owner_index = 0, exact = 0, exact_index = 0;

	for (uint32_t i = 0; i < q->origins.count; i++) {
		if (!is_last_of_writer(q, i))
			continue;
		writers++;
		if (!is_state_taken_over(q, &all[i])) {
			owners++;
			owner_index = i;
		}
		/* --at gives exactly this state's time, as --list shows it */
		if (all[i].run_at / SECOND_NS == q->at_ns / SECOND_NS) {
			exact++;
			exact_index = i;
		}
	}
	if (!writers) {
		const char *advice = q->origins.count ? ": see --list" : "";

		return errmsg_set(msg, ERR_NOT_FOUND, "the destination has no backup%s%s%s",
				  q->writer ? " of that writer" : "",
				  q->at_ns < INT64_MAX ? " up to then" : "", advice);
	}
	if (exact != 1 && owners != 1)
		return errmsg_set(msg, ERR_INVALID,
				  "several swarms have saved there side by side: see --list, and "
				  "choose one with --writer");
	*index = exact == 1 ? exact_index : owner_index;
	return 0;
}

static int print_state_rows(struct cli *cli, const struct saved_states_query *q, struct errmsg *msg)
{
	enum { TIME, WRITER, COLUMNS };
	static const struct column columns[COLUMNS] = { { "TIME", "Time" },
							{ "WRITER", "Writer" } };
	const struct offsite_options *options = cli->options;
	enum rows_form form = ROWS_TABLE;
	char time[TIME_TEXT_MAX];
	struct rows rows;
	struct buf out;

	if (rows_form(&options->rows, &form, msg) < 0)
		return ERR_INVALID;
	rows_init(&rows, cli->arena, columns, COLUMNS);
	for (uint32_t i = 0; i < q->origins.count; i++) {
		const struct restic_origin *o = LIST_AT(&q->origins, struct restic_origin, i);

		if (!is_queried_state(q, o))
			continue;
		const char **row = rows_add(&rows);

		time_format(o->run_at, time);
		row[TIME] = arena_printf(cli->arena, "%.19sZ", time);
		row[WRITER] = backup_origin_name(o);
	}
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(&rows, form, &out);
	const int err = rows_finish(&options->rows, cli->arena, &out, msg);

	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err;
}

/* Prints the times of the matching states. Scripts read these times from standard output, so the
 * note that another swarm wrote the next states goes to standard error. */
static void print_state_times(struct cli *cli, const struct saved_states_query *q)
{
	const struct restic_origin *before = NULL;
	char time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < q->origins.count; i++) {
		const struct restic_origin *o = LIST_AT(&q->origins, struct restic_origin, i);

		if (!is_queried_state(q, o))
			continue;
		time_format(o->run_at, time);
		if (before && !has_same_writer(before, o))
			cli_printf(cli, CLI_ERR,
				   "From %.19sZ on, the writer is %s instead of %s.\n", time,
				   backup_origin_name(o), backup_origin_name(before));
		cli_printf(cli, CLI_OUT, "%.19sZ\n", time);
		before = o;
	}
}

int saved_states_print(struct cli *cli, const struct saved_states_query *q, struct errmsg *msg)
{
	const struct offsite_options *options = cli->options;
	uint32_t index = 0;
	const int err = saved_states_choose(q, &index, msg);

	if (err == ERR_NOT_FOUND)
		return err;
	if (err < 0 || options->rows.format)
		return print_state_rows(cli, q, msg);
	print_state_times(cli, q);
	return 0;
}
