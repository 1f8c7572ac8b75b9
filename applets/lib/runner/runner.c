/* Implements runner.h. */
#include "applets/lib/runner/runner.h"
#include "applets/lib/runner/job_fail.h"
#include "docker/docker.h"
#include "io/api_client.h"

enum {
	/* the usual timeout: the engine may read a whole image before it answers */
	SILENT_MS = 3600000,
	PROMPT_MS = 120000, /* the timeout for a list or a check, which others wait for */
};

struct spool {
	const struct runner *runner;
	int fd;
};

static int spool_piece(void *context, struct slice bytes)
{
	const struct spool *to = context;

	to->runner->write(to->runner->context, to->fd, bytes);
	return 0;
}

/* Returns the answer's body; its data is NULL for the status 404. */
static struct slice call_engine(const struct runner *runner, const struct http_request *request,
				int to_fd)
{
	struct arena *a = runner->arena;
	struct spool spool = { runner, to_fd };
	struct buf body;
	struct api_client_exchange x = { request, runner->is_prompt ? PROMPT_MS : SILENT_MS,
					 to_fd ? spool_piece : NULL, &spool, .body = &body };
	struct slice answer = { NULL, 0 };
	struct api_client engine;
	struct errmsg why;

	buf_init(&body, CLIENT_BODY_MAX);
	api_client_init(&engine, arena_printf(a, "unix://%s", runner->engine_path));
	if (api_client_exchange(&engine, &x, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (x.status / 100 == 2)
		answer = slice_of(arena_str(a, buf_slice(&body)));
	else if (x.status != 404)
		job_fail(ERR_IO, "the engine says: %s",
			 docker_error(a, x.status, buf_slice(&body)));
	api_client_done(&engine);
	buf_done(&body);
	return answer;
}

const struct json *runner_ask(const struct runner *runner, const char *format, const char *name,
			      int to_fd)
{
	struct arena *a = runner->arena;
	struct http_request request = { .method = SLICE("GET"),
					.target = slice_of(arena_printf(a, format, name)) };
	const struct json *answer = NULL;
	struct slice body;

	if (strpbrk(name, "\r\n ?"))
		job_fail(ERR_INVALID, "%s: invalid name", name);
	body = call_engine(runner, &request, to_fd);
	if (body.data && !to_fd && json_parse(a, body, &answer, NULL) < 0)
		job_fail(ERR_IO, "the engine says: %s", body.data);
	return answer;
}

void runner_tell(const struct runner *runner, const char *method, const char *target,
		 struct slice body)
{
	(void)call_engine(runner,
			  &(struct http_request){
				  .method = slice_of(method),
				  .target = slice_of(target),
				  .body = body,
				  .content_type = slice_of(body.len ? "application/json" : "") },
			  0);
}
