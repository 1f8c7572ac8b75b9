/* Implements feed.h. manager/api/node_stream.h describes the request. */
#include "applets/cli/feed.h"
#include "applets/cli/stream.h"
#include "model/session.h"

int feed_is_raw(struct arena *a, struct slice line)
{
	const struct json *first = NULL;

	return json_parse(a, line, &first, NULL) == 0 && json_is_true(json_get(first, "Raw"));
}

static int give_feed_piece(void *context, struct buf *out, struct errmsg *unused)
{
	struct feed *f = context;
	struct slice bytes = f->first;
	int err = 0;

	(void)unused; /* cli_call would blame the manager */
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
	/* With `piece` there is no time limit: the command reads its input when it wants to. */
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
	/* An early answer may be lost, because unread input resets the connection. */
	if (err == ERR_UNAVAILABLE &&
	    cli_send(f->cli, "POST", f->path, SLICE("{}"), &msg) == ERR_NOT_FOUND)
		return ERR_NOT_FOUND;
	return err;
}
