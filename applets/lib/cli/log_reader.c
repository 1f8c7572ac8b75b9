/* Implements log_reader.h. A frame is "TIME DETAILS TEXT", where the details are those of the log's
 * options and then the swarm's own: "a=b,com.docker.swarm.node.id=ID,...". */
#include "applets/lib/cli/log_reader.h"
#include <string.h>
#include "applets/lib/cli/log_order.h"
#include "base/timefmt.h"
#include "docker/docker.h"

enum {
	FRAME_MAX = 8 << 20, /* the leader's frames are much shorter */
	/* a longer line is printed in parts, between which other tasks' lines may appear */
	REST_MAX = 64 << 20,
};

#define NOT_A_LOG "the API's answer is not a log stream"

struct reading {
	struct log_reader *reader;
	bool follows;
	struct logmux mux;
	struct buf frame; /* the frame that is still being received */
	struct buf prefix;
	struct log_task *task; /* the task of the last frame */
	struct log_order order;
	bool has_begun;
	const char *error;
};

static struct slice find_own_detail(struct slice details, const char *key)
{
	struct slice found = { NULL, 0 };

	while (details.len) {
		struct slice value = slice_cut(&details, ',');

		if (slice_is(slice_cut(&value, '='), key))
			/* the last match wins, because the swarm appends its details */
			found = value;
	}
	return found;
}

static struct slice cut_own_details(struct slice details)
{
	const char *own = find_own_detail(details, LABEL_NODE_ID).data;
	const size_t key_len = strlen("," LABEL_NODE_ID "=");

	if (!own || (size_t)(own - details.data) < key_len)
		return SLICE("");
	return (struct slice){ details.data, (size_t)(own - details.data) - key_len };
}

static struct log_task *find_log_task(struct log_reader *r, struct slice details)
{
	const struct slice id = find_own_detail(details, LABEL_TASK_ID);
	struct log_task *t = map_get(&r->tasks, id);
	struct arena *a = r->cli->arena;

	if (t)
		return t;
	t = arena_new(a, sizeof(*t));
	t->id = arena_str(a, id);
	t->service_id = arena_str(a, find_own_detail(details, LABEL_SERVICE_ID));
	t->node_id = arena_str(a, find_own_detail(details, LABEL_NODE_ID));
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_init(&t->rest[i].text, REST_MAX + 2 * (size_t)FRAME_MAX);
	map_set(&r->tasks, id, t);
	return t;
}

static void print_rest(struct reading *x, const struct log_task *t, struct log_rest *rest)
{
	log_order_add(&x->order, t->order_ns, rest->to, buf_slice(&rest->text), SLICE(""));
	buf_done(&rest->text);
}

static void take_line_text(struct reading *x, const struct log_line *line, struct slice text)
{
	struct log_task *t = line->task;
	struct log_rest *rest = &t->rest[line->stream];
	const bool was_open = rest->is_open;

	/* A task's lines keep the engine's order, also if its clock has gone back. */
	if (line->time_ns > t->order_ns)
		t->order_ns = line->time_ns;
	rest->is_open = !text.len || text.data[text.len - 1] != '\n';
	buf_reset(&x->prefix);
	if (!was_open)
		rest->to = x->reader->begin_line(x->reader->context, line, &x->prefix);
	if (!rest->to)
		return;
	if (x->reader->replaces_text)
		text = SLICE("");
	if (!was_open && !rest->is_open) {
		log_order_add(&x->order, t->order_ns, rest->to, buf_slice(&x->prefix), text);
		return;
	}
	buf_add_slice(&rest->text, buf_slice(&x->prefix));
	buf_add_slice(&rest->text, text);
	if (!rest->is_open || rest->text.len >= REST_MAX)
		print_rest(x, t, rest);
}

static void take_frame(struct reading *x, enum logmux_stream stream, struct slice text)
{
	struct log_line line = { .stream = stream, .stamp = slice_cut(&text, ' ') };
	const struct slice details = slice_cut(&text, ' ');

	if (details.len) {
		x->task = find_log_task(x->reader, details);
		line.attributes = cut_own_details(details);
	}
	if (!x->task || time_parse(line.stamp, &line.time_ns) < 0) {
		x->error = NOT_A_LOG;
		return;
	}
	line.task = x->task;
	line.text = text;
	take_line_text(x, &line, text);
}

static void take_frame_part(struct reading *x, enum logmux_stream stream, struct slice part)
{
	if (!x->frame.len && !x->mux.left) {
		take_frame(x, stream, part);
		return;
	}
	buf_add_slice(&x->frame, part);
	if (x->frame.failed) {
		x->error = NOT_A_LOG;
	} else if (!x->mux.left) {
		take_frame(x, stream, buf_slice(&x->frame));
		buf_reset(&x->frame);
	}
}

static int take_stream_piece(void *context, struct slice bytes)
{
	struct reading *x = context;
	const struct log_reader *r = x->reader;
	enum logmux_stream stream;
	struct slice part;

	x->has_begun |= bytes.len > 0;
	while (!x->error) {
		const int got = logmux_next(&x->mux, &bytes, &stream, &part);

		if (got == 0)
			break;
		if (got < 0)
			x->error = logmux_error(&x->mux, NOT_A_LOG);
		else
			take_frame_part(x, stream, part);
	}
	if (x->follows)
		log_order_follow(&x->order);
	if (x->error || r->cli->has_lost_output)
		return 1;
	return x->follows && r->is_over && r->is_over(r->context);
}

/* Prints the lines that are still unfinished when the stream ends. */
static void end_open_lines(struct reading *x)
{
	for (struct map_entry *e = map_first(&x->reader->tasks); e; e = map_next(e)) {
		struct log_task *t = e->value;

		for (struct log_rest *rest = t->rest; rest < t->rest + LOGMUX_STREAMS; rest++) {
			if (rest->is_open && rest->to) {
				buf_add_char(&rest->text, '\n');
				print_rest(x, t, rest);
			}
			rest->is_open = false;
		}
	}
}

int log_reader_print(struct log_reader *r, const char *path, bool follows, struct errmsg *msg)
{
	struct cli *cli = r->cli;
	struct reading x = { .reader = r, .follows = follows };
	const struct cli_request request = {
		.path = arena_printf(cli->arena,
				     "%s&stdout=1&stderr=1&timestamps=1&details=1&lines=1%s", path,
				     follows ? "&follow=1" : ""),
		.piece = take_stream_piece,
		.context = &x,
		.idle_ms = follows ? LOG_READER_IDLE_MS : 0,
	};
	struct cli_answer answer;

	logmux_init(&x.mux, 0);
	buf_init(&x.frame, FRAME_MAX);
	buf_init(&x.prefix, FRAME_MAX);
	log_order_init(&x.order, cli);
	if (r->tail)
		x.order.tail = r->tail;
	int err = cli_call(cli, &request, cli->arena, &answer, msg);

	end_open_lines(&x);
	log_order_done(&x.order);
	buf_done(&x.frame);
	buf_done(&x.prefix);
	if (x.error)
		return errmsg_set(msg, ERR_IO, "%s", x.error);
	if (err < 0 && x.has_begun)
		return errmsg_prefix(msg, err, "the log is incomplete");
	return err;
}

void log_reader_done(struct log_reader *r)
{
	map_done(&r->tasks);
}

int log_reader_check_tail(const char *tail, struct errmsg *msg)
{
	uint64_t lines;

	if (!tail || strcmp(tail, "all") == 0 ||
	    slice_to_u64(slice_of(tail), INT64_MAX, &lines) == 0)
		return 0;
	return errmsg_set(msg, ERR_INVALID, "--tail: \"%s\" is not a number or all", tail);
}

int log_reader_parse_until(struct cli *cli, const char *text, int64_t *ns, struct errmsg *msg)
{
	const char *seconds;

	if (cli_time(cli, text, &seconds, NULL) < 0 || slice_to_fixed(slice_of(seconds), 9, ns) < 0)
		return errmsg_set(
			msg, ERR_INVALID,
			"--until: \"%s\" is not a time such as 2026-01-02T13:23:37Z or 42m", text);
	return 0;
}
