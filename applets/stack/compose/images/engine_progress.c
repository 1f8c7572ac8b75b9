/* Implements engine_progress.h. */
#include "applets/stack/compose/images/engine_progress.h"
#include <string.h>
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/engine/images/image.h"

struct engine_call {
	struct cli *cli;
	int (*upload)(void *source, struct buf *out, struct errmsg *msg);
	void *source;
	struct lines lines;
	int quiet;
	struct errmsg error;
};

static void take_progress_line(struct engine_call *x, struct arena *a, struct slice line)
{
	const struct json *root = NULL;
	struct slice status;

	if (json_parse(a, json_shown(a, line, 1), &root, NULL) < 0)
		return;
	const struct slice error = slice_trim(image_message_error(root));

	if (error.len)
		errmsg_set(&x->error, 0, "%.*s", SLICE_ARGS(error));
	if (x->quiet)
		return;
	x->cli->write(x->cli, project_steps_stream(x->cli), json_string(json_get(root, "stream")));
	status = json_string(json_get(root, "status"));
	if (status.len && !json_count(json_get(root, "progressDetail")) &&
	    !json_get(root, "progress"))
		cli_printf(x->cli, CLI_ERR, "%s%s%.*s\n", json_text(a, root, "id"),
			   json_get(root, "id") ? ": " : "", SLICE_ARGS(status));
}

static int take_progress_piece(void *context, struct slice bytes)
{
	struct engine_call *x = context;
	struct slice line;
	struct arena a;

	arena_init(&a);
	lines_feed(&x->lines, bytes);
	while (lines_next(&x->lines, &line))
		take_progress_line(x, &a, line);
	arena_done(&a);
	return 0;
}

static int give_upload_piece(void *context, struct buf *out, struct errmsg *msg)
{
	struct engine_call *x = context;

	return x->upload(x->source, out, msg);
}

int engine_progress_post(struct cli *cli, struct cli_request *r, void *source, int quiet,
			 struct errmsg *msg)
{
	struct engine_call x = {
		.cli = cli, .upload = r->upload, .source = source, .quiet = quiet
	};
	struct cli_request request = *r;
	struct cli_answer answer;
	int err;

	request.method = "POST";
	request.piece = take_progress_piece;
	request.upload = r->upload ? give_upload_piece : NULL;
	request.context = &x;
	lines_init(&x.lines);
	err = cli_call(cli, &request, cli->arena, &answer, msg);
	(void)take_progress_piece(&x, SLICE("\n")); /* ends the last line */
	lines_done(&x.lines);
	return err == 0 && *x.error.text ? errmsg_set(msg, ERR_IO, "%s", x.error.text) : err;
}

int engine_progress_login(struct cli *cli, const char *image, const char **query,
			  struct errmsg *msg)
{
	if (registry_auth_query(cli, image, query, msg) < 0)
		*query = "";
	return 0;
}

const char *engine_progress_login_header(struct cli *cli, const char *image)
{
	struct errmsg ignored = { "" };
	const char *query;

	(void)engine_progress_login(cli, image, &query, &ignored); /* it never fails */
	return *query ? strchr(query, '=') + 1 : NULL;
}
