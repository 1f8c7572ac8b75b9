/* Implements restic_output.h. */
#include "applets/transfer/backup/restic_output.h"
#include "base/timefmt.h"
#include "model/origin.h"

enum { SNAPSHOT_ID_LEN = 64, MEGABYTE = 1000000, SHOWN_MAX = 200, HEAD_LEN = 60, TAIL_LEN = 137 };

static uint64_t number_of_restic(const struct json *message, const char *key)
{
	uint64_t n = 0;

	(void)json_to_u64(json_get(message, key), &n); /* restic omits a zero */
	return n;
}

static void append_restic_text(struct arena *a, struct strings *all, struct slice text)
{
	all->items =
		(const char **)arena_grow(a, (void *)all->items, all->count, sizeof(*all->items));
	all->items[all->count++] = arena_str(a, text);
}

/* A long line loses its middle, because the cause comes last. */
static void note_restic_error(struct restic_output *o, struct slice text)
{
	struct slice line = slice_trim(slice_cut(&text, '\n'));
	struct errmsg *to = *o->first.text ? &o->last : &o->first;

	line = slice_has_prefix(line, "Fatal: ") ? slice_after(line, "Fatal: ") : line;
	if (!line.len)
		return;
	o->complaints++;
	if (line.len <= SHOWN_MAX)
		errmsg_set(to, 0, "%.*s", SLICE_ARGS(line));
	else
		errmsg_set(to, 0, "%.*s...%.*s", HEAD_LEN, line.data, TAIL_LEN,
			   line.data + line.len - TAIL_LEN);
}

static void append_restic_origin(struct arena *a, struct list *all, const struct json *snapshot)
{
	struct restic_origin o = { 0 };

	/* The snapshot's own, later time counts only if it lacks the run's tag. */
	(void)time_parse(json_string(json_get(snapshot, "time")), &o.run_at);
	for (const struct json *t = json_first(json_get(snapshot, "tags")); t; t = json_next(t))
		origin_parse_tag(a, json_string(t), &o);
	all->items = arena_grow(a, all->items, all->count, sizeof(o));
	*LIST_AT(all, struct restic_origin, all->count++) = o;
}

/* Each of these two returns 1 for progress. */
static int take_restic_message(struct restic_output *o, const struct json *m)
{
	const struct slice id = json_string(json_get(m, "snapshot_id"));
	const uint64_t bytes =
		number_of_restic(m, "bytes_done") + number_of_restic(m, "bytes_restored");
	const uint64_t files =
		number_of_restic(m, "files_done") + number_of_restic(m, "files_restored");
	const uint64_t before = o->amount;

	for (const struct json *s = json_first(m); s && json_type(m) == JSON_ARRAY;
	     s = json_next(s)) {
		append_restic_text(o->arena, &o->report.snapshots, json_string(json_get(s, "id")));
		append_restic_origin(o->arena, &o->report.origins, s);
	}
	if (id.len) {
		append_restic_text(o->arena, &o->report.snapshots, id);
		o->report.bytes = number_of_restic(m, "total_bytes_processed");
		o->report.added_bytes = number_of_restic(m, "data_added_packed");
	}
	if (!slice_is(json_string(json_get(m, "message_type")), "status"))
		return 1;
	o->amount = bytes + files + number_of_restic(m, "total_files");
	errmsg_set(&o->progress, 0, "%ju of %ju MB", bytes / MEGABYTE,
		   number_of_restic(m, "total_bytes") / MEGABYTE);
	return o->amount != before;
}

/* A counter looks like "[0:02] 50.00%  1 / 2 packs". */
static int take_restic_text(struct restic_output *o, struct slice line)
{
	if (line.len == SNAPSHOT_ID_LEN && slice_find(line, ' ') == line.len)
		append_restic_text(o->arena, &o->report.snapshots, line);
	if (!slice_has_prefix(line, "["))
		return line.len > 0;
	(void)slice_word(&line); /* the time */
	line = slice_trim(line);
	if (slice_is(line, o->progress.text))
		return 0;
	errmsg_set(&o->progress, 0, "%.*s", SLICE_ARGS(line));
	return 1;
}

void restic_output_take(struct restic_output *o, int is_error, struct slice line, uint64_t now_ms)
{
	const struct json *m = NULL;
	struct arena scratch;

	o->moved_ms = o->moved_ms ? o->moved_ms : now_ms;
	arena_init(&scratch);
	if (json_parse(&scratch, line, &m, NULL) < 0 || json_type(m) < JSON_ARRAY)
		m = NULL;
	if (is_error) {
		const struct json *error = json_get(m, "error");

		note_restic_error(o,
				  m ? json_string(json_get(error ? error : m, "message")) : line);
	} else if (m ? take_restic_message(o, m) : take_restic_text(o, line)) {
		o->moved_ms = now_ms;
		o->complaints = 0;
	}
	arena_done(&scratch);
}

int restic_output_is_stuck(const struct restic_output *o, uint64_t now_ms)
{
	return now_ms - o->moved_ms >=
	       (o->complaints >= RESTIC_COMPLAINTS_MAX ? RESTIC_FAILING_MS : o->quiet_max_ms);
}
