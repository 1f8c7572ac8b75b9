/* Implements restic_output.h. */
#include "applets/daemon/transfer/backup/restic_output.h"
#include <stdio.h>
#include "base/timefmt.h"
#include "applets/lib/model/backup_origin.h"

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
	if (line.len <= SHOWN_MAX)
		errmsg_set(to, 0, "%.*s", SLICE_ARGS(line));
	else
		errmsg_set(to, 0, "%.*s...%.*s", HEAD_LEN, line.data, TAIL_LEN,
			   line.data + line.len - TAIL_LEN);
}

static void count_restic_failure(struct restic_output *o, const char *request, uint64_t now_ms)
{
	for (struct restic_retry *r = o->retries; r < o->retries + RESTIC_RETRIES_MAX; r++) {
		if (!r->failures) {
			(void)snprintf(r->request, sizeof(r->request), "%s", request); /* it fits */
			r->first_ms = now_ms;
		}
		if (strcmp(r->request, request) == 0) {
			r->failures++;
			r->last_ms = now_ms;
			return;
		}
	}
}

static void forget_restic_errors(struct restic_output *o, const char *request)
{
	if (slice_has_prefix(slice_of(o->last.text), request))
		o->last = (struct errmsg){ "" };
	if (slice_has_prefix(slice_of(o->first.text), request)) {
		o->first = o->last;
		o->last = (struct errmsg){ "" };
	}
}

/* Returns true for a request's success. restic tells of its retries only in text, also with --json:
 * "REQUEST returned error, retrying after ...", and "REQUEST operation successful after ...". */
static bool take_restic_complaint(struct restic_output *o, struct slice line, uint64_t now_ms)
{
	struct slice rest = line;
	const struct slice name = slice_cut(&rest, ')');
	char request[RESTIC_REQUEST_MAX];

	/* if the request's name is truncated, its id still fits */
	(void)snprintf(request, sizeof(request), "%.*s", SLICE_ARGS(name));
	if (slice_has_prefix(rest, " operation successful")) {
		forget_restic_errors(o, request);
		return true;
	}
	if (slice_has_prefix(rest, " returned error"))
		count_restic_failure(o, request, now_ms);
	note_restic_error(o, line);
	return false;
}

static void append_restic_origin(struct arena *a, struct list *all, const struct json *snapshot)
{
	struct restic_origin o = { 0 };

	/* The run's time comes from a tag. Without that tag, the snapshot's own, later time is
	 * used. */
	(void)time_parse(json_string(json_get(snapshot, "time")), &o.saved_at);
	o.run_at = o.saved_at;
	for (const struct json *t = json_first(json_get(snapshot, "tags")); t; t = json_next(t))
		backup_origin_parse_tag(a, json_string(t), &o);
	all->items = arena_grow(a, all->items, all->count, sizeof(o));
	*LIST_AT(all, struct restic_origin, all->count++) = o;
}

/* This function and the next return 1 if the line shows progress. */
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
	int has_moved = 0;

	o->moved_ms = o->moved_ms ? o->moved_ms : now_ms;
	arena_init(&scratch);
	if (json_parse(&scratch, line, &m, NULL) < 0 || json_type(m) < JSON_ARRAY)
		m = NULL;
	if (is_error && m) {
		const struct json *error = json_get(m, "error");

		note_restic_error(o, json_string(json_get(error ? error : m, "message")));
	} else if (is_error) {
		has_moved = take_restic_complaint(o, line, now_ms);
	} else {
		has_moved = m ? take_restic_message(o, m) : take_restic_text(o, line);
	}
	if (has_moved) {
		o->moved_ms = now_ms;
		memset(o->retries, 0, sizeof(o->retries));
	}
	arena_done(&scratch);
}

/* Counts restic's network traffic as progress. The recorded failures are kept, because a failing
 * request causes traffic too. */
void restic_output_take_traffic(struct restic_output *o, uint64_t bytes, uint64_t now_ms)
{
	if (bytes > o->traffic_bytes && bytes - o->traffic_bytes >= RESTIC_TRAFFIC_MIN)
		o->moved_ms = now_ms;
	o->traffic_bytes = bytes;
}

bool restic_output_is_stuck(const struct restic_output *o, uint64_t now_ms)
{
	const uint64_t quiet_ms = now_ms - o->moved_ms;

	for (const struct restic_retry *r = o->retries; r < o->retries + RESTIC_RETRIES_MAX; r++) {
		if (r->failures >= RESTIC_COMPLAINTS_MAX &&
		    (quiet_ms >= RESTIC_FAILING_MS ||
		     r->last_ms - r->first_ms >= RESTIC_FAILING_MS))
			return true;
	}
	return quiet_ms >= o->quiet_max_ms;
}

static bool has_restic_error(const struct restic_output *o, const char *words)
{
	return strstr(o->first.text, words) || strstr(o->last.text, words);
}

/* Returns the number of folders in a URL. */
static int count_url_folders(const char *url)
{
	struct slice rest = slice_of(strstr(url, "://"));
	int words = 0;

	while (rest.len)
		words += slice_cut(&rest, '/').len > 0;
	return words > 2 ? words - 2 : 0; /* without the colon and the host */
}

/* The errors are recognised by their text, because restic has one exit status for all of them. A
 * URL with too many folders for rest-server is explained only here, and not refused beforehand,
 * because a proxy or another server may allow more folders. */
const char *restic_output_advice(const struct restic_output *o, const char *destination)
{
	if (has_restic_error(o, "x509: certificate signed by unknown authority"))
		return "add its CA certificate to the hosts' trust stores, or to the credentials "
		       "in PEM format";
	if (slice_has_prefix(slice_of(destination), "rest:") && has_restic_error(o, "(404)") &&
	    count_url_folders(destination) > 1)
		return "rest-server allows two levels of folders, and swarmbox adds one: name at "
		       "most one folder";
	return NULL;
}
