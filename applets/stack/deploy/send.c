/* Implements send.h. */
#include "applets/stack/deploy/send.h"

int send_check_size(const struct stack *stack, struct errmsg *msg)
{
	size_t bytes = 0;

	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		OBJECTS_EACH(stack_payload, p, &stack->payloads[kind])
			bytes += slice_of(p->spec.data).len / 4 * 3;	/* it is in base64 */
	if (bytes <= SEND_PAYLOAD_BYTES_MAX)
		return 0;
	return errmsg_set(msg, ERR_LIMIT, "the secrets and configs have %zu bytes (limit: %d): "
		"put large files into an image or a volume", bytes, SEND_PAYLOAD_BYTES_MAX);
}

/* Appends the steps as one request's body (applets/manager/router/batch.c). */
static void write_batch(const struct plan_step *steps, uint32_t n, struct buf *out)
{
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	json_put_array(&w, "Requests");
	for (uint32_t i = 0; i < n; i++) {
		json_open_object(&w);
		json_put_str(&w, "About", steps[i].about);
		json_put_str(&w, "Method", steps[i].method);
		json_put_str(&w, "Path", steps[i].path);
		if (steps[i].body.len) {
			json_write_key(&w, "Body");
			json_write_raw(&w, steps[i].body);
		}
		json_close_object(&w);
	}
	json_close_array(&w);
	json_close_object(&w);
}

void send_print_warnings(struct cli *cli, const struct json *root)
{
	for (const struct json *w = json_first(json_get(root, "Warnings")); w; w = json_next(w))
		cli_printf(cli, CLI_ERR, "warning: %.*s\n", SLICE_ARGS(json_string(w)));
}

void send_print_plan_warnings(struct cli *cli, const struct plan *plan)
{
	for (uint32_t i = 0; i < plan->warnings.count; i++)
		cli_printf(cli, CLI_ERR, "warning: %s\n", plan->warnings.items[i]);
}

/* plan: gives the query, and gets the revision. */
static int send_batch(struct cli *cli, const struct plan_step *steps, uint32_t n,
		      struct plan *plan, struct errmsg *msg)
{
	struct cli_request request = {
		.method = "POST",
		.path = arena_printf(cli->arena, "/swarm/batch%s", plan->query ? plan->query : ""),
	};
	const struct json *root = NULL, *same = NULL;
	struct cli_answer answer;
	struct buf body;
	int err;

	buf_init(&body, CLI_TEXT_MAX);
	write_batch(steps, n, &body);
	request.body = buf_slice(&body);
	err = cli_call(cli, &request, cli->arena, &answer, msg);
	buf_wipe(&body);
	if (err == 0 && json_parse(cli->arena, answer.body, &root, NULL) == 0)
		same = json_first(json_get(root, "Unchanged"));
	(void)json_to_u64(json_get(root, "Revision"), &plan->revision);	/* may be absent */
	plan->is_noted = json_is_true(json_get(root, "Noted"));
	for (uint32_t i = 0; i < n && err == 0; i++) {
		if (json_is_true(same))
			buf_printf(&body, "Keeping %s\n", steps[i].about);
		else
			buf_printf(&body, "%s\n", steps[i].line);
		same = same ? json_next(same) : NULL;
	}
	if (body.len)
		cli_write(cli, CLI_OUT, &body);
	buf_done(&body);
	send_print_warnings(cli, root);
	return err;
}

int send_steps(struct cli *cli, const struct plan_step *steps, uint32_t n, struct errmsg *msg)
{
	return send_batch(cli, steps, n, &(struct plan){ .query = NULL }, msg);
}

/* Sends a step's body to another path, and parses the answer. */
static int post_step_to(struct cli *cli, const struct plan_step *step, const char *path,
			const struct json **root, struct errmsg *msg)
{
	const struct cli_request request = { .method = "POST", .path = path, .body = step->body };
	struct cli_answer answer;
	int err = cli_call(cli, &request, cli->arena, &answer, msg);

	if (err == 0)
		err = json_parse(cli->arena, answer.body, root, msg);
	return err < 0 ? errmsg_prefix(msg, err, "%s", step->about) : 0;
}

/* Sends secrets and configs ahead until the rest fits into one request. */
static int stage_large_payloads(struct cli *cli, struct plan *plan, struct errmsg *msg)
{
	struct plan_step *steps = plan->steps.items;
	size_t rest = 0, data = 0;

	for (uint32_t i = 0; i < plan->steps.count; i++)
		*(steps[i].payload ? &data : &rest) += steps[i].body.len;
	if (rest > SEND_BYTES_MAX)
		return errmsg_set(msg, ERR_LIMIT, "the services have %zu bytes (limit: %d): "
			"move long texts to configs, or split the stack", rest, SEND_BYTES_MAX);
	for (uint32_t i = 0; rest + data > SEND_BYTES_MAX; i++) {
		const struct json *answer = NULL;
		int err = post_step_to(cli, &steps[i], plan_stage_path(cli->arena, &steps[i]),
				       &answer, msg);

		if (err < 0)
			return err;
		data -= steps[i].body.len;
		plan_use_staged(cli->arena, &steps[i], json_text(cli->arena, answer, "ID"));
	}
	return 0;
}

int send_plan(struct cli *cli, struct plan *plan, struct errmsg *msg)
{
	int err = stage_large_payloads(cli, plan, msg);

	return err < 0 ? err : send_batch(cli, plan->steps.items, plan->steps.count, plan, msg);
}

static int rehearse_at(struct cli *cli, const char *path, struct plan *plan, struct errmsg *msg)
{
	int err = stage_large_payloads(cli, plan, msg);
	struct buf body;

	if (err < 0)
		return err;
	buf_init(&body, CLI_TEXT_MAX);
	write_batch(plan->steps.items, plan->steps.count, &body);
	err = cli_send(cli, "POST", path, buf_slice(&body), msg);
	buf_wipe(&body);
	return err;
}

int send_rehearsal(struct cli *cli, struct plan *plan, struct errmsg *msg)
{
	return rehearse_at(cli, "/swarm/batch?check=1", plan, msg);
}

int send_strict_rehearsal(struct cli *cli, struct plan *plan, struct errmsg *msg)
{
	return rehearse_at(cli, "/swarm/batch?check=1&free-routes=1", plan, msg);
}

int send_comparisons(struct cli *cli, struct plan *plan, struct errmsg *msg)
{
	for (uint32_t i = 0; i < plan->steps.count; i++) {
		struct plan_step *step = LIST_AT(&plan->steps, struct plan_step, i);
		struct slice path = slice_of(step->path);
		const struct json *answer = NULL;
		int err;

		if (!step->payload || !step->before || step->kind != PAYLOAD_SECRET)
			continue;
		path.len = slice_find(path, '&');	/* without rotate=1 */
		err = post_step_to(cli, step, arena_printf(cli->arena, "%.*s&deploy=1&compare=1",
							   SLICE_ARGS(path)), &answer, msg);
		if (err < 0)
			return err;
		step->has_new_data = json_is_true(json_get(answer, "Changed"));
	}
	return 0;
}
