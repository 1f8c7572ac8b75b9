/* Implements feed.h. api/streams/node_stream.h describes the request. */
#include "applets/lib/cli/feed.h"
#include "applets/lib/cli/stream.h"
#include "applets/lib/model/session.h"

bool feed_is_raw(struct arena *a, struct slice line)
{
	const struct json *first = NULL;

	return json_parse(a, line, &first, NULL) == 0 && json_is_true(json_get(first, "Raw"));
}

static int give_feed_piece(void *context, struct buf *out, struct errmsg *unused)
{
	struct feed *f = context;
	struct slice bytes = f->first;
	int err = 0;

	(void)unused; /* errors go to f->why, because cli_call would blame the manager */
	if (!bytes.len && f->read)
		err = f->read(f->context, ARCHIVE_PIECE_MAX, &bytes, &f->why);
	else if (!bytes.len)
		err = f->cli->stream->read(ARCHIVE_PIECE_MAX, &bytes, &f->why);
	if (err < 0)
		return err;
	f->first.len = 0;
	buf_add_slice(out, bytes);
	if (f->count)
		f->count(f->context, bytes.len);
	return bytes.len > 0;
}

static int ignore_feed_answer(void *context, struct slice bytes)
{
	(void)context;
	(void)bytes;
	return 0;
}

int feed_run(struct feed *f)
{
	/* Setting `piece` disables the time limit, because the remote command reads its input at
	 * its own pace. */
	const struct cli_request r = { .method = "POST",
				       .path = arena_printf(f->cli->arena, "%s/input%s", f->path,
							    f->is_raw ? "?raw=1" : ""),
				       .piece = ignore_feed_answer,
				       .upload = give_feed_piece,
				       .context = f };
	struct errmsg msg = { "" };
	struct cli_answer answer;
	const int err = cli_call(f->cli, &r, f->cli->arena, &answer, &msg);

	if (*f->why.text)
		return ERR_IO;
	f->why = msg;
	/* If the remote command ends early, its unread input resets the connection, and the answer
	 * may be lost. So ask whether the command still exists. */
	if (err == ERR_UNAVAILABLE &&
	    cli_send(f->cli, "POST", f->path, SLICE("{}"), &msg) == ERR_NOT_FOUND)
		return ERR_NOT_FOUND;
	return err;
}

void feed_answer_init(struct feed_answer *f)
{
	f->raw_left = 0;
	lines_init(&f->lines);
}

void feed_answer_done(struct feed_answer *f)
{
	lines_done(&f->lines);
}

/* Returns true if the line announces raw bytes of stdout, and stores their number in
 * f->raw_left. */
static bool take_length_line(struct feed_answer *f, struct slice line)
{
	const struct json *root = nullptr;
	struct arena a;

	arena_init(&a);
	const bool has_length = json_parse(&a, line, &root, nullptr) == 0 &&
				json_to_u64(json_get(root, "Length"), &f->raw_left) == 0;

	arena_done(&a);
	return has_length;
}

enum feed_part feed_answer_next(struct feed_answer *f, struct slice *bytes, struct slice *part)
{
	while (bytes->len) {
		const uint64_t n = f->raw_left ? f->raw_left : slice_find(*bytes, '\n') + 1;

		*part = (struct slice){ bytes->data, n < bytes->len ? (size_t)n : bytes->len };
		*bytes = slice_skip(*bytes, part->len);
		if (f->raw_left) {
			f->raw_left -= part->len;
			return FEED_STDOUT;
		}
		lines_feed(&f->lines, *part);
		if (lines_next(&f->lines, part) && !take_length_line(f, *part))
			return FEED_LINE;
	}
	return FEED_HUNGRY;
}
