/* Implements state_request.h. */
#include "applets/stack/compose/project/state_request.h"
#include "applets/lib/model/desired_container_limits.h"

/* Returns the end of a request's path, as "stop?t=5". */
static const char *name_action_with_query(const struct state_request *w)
{
	struct arena *a = w->cli->arena;
	const char *text = desired_action_names[w->kind];

	if (w->timeout.given)
		text = arena_printf(a, "%s?t=%lld", text, (long long)w->timeout.value);
	if (w->is_temporary)
		text = arena_printf(a, "%s%ctemporary=1", text, w->timeout.given ? '&' : '?');
	return text;
}

/* Sends one request for these services. */
static int post_action(const struct state_request *w, struct strings ids, struct cli_answer *answer,
		       struct errmsg *msg)
{
	struct cli *cli = w->cli;
	const char *start =
		ids.count == 1 ? cli_path(cli->arena, "/services/%s", ids.items[0]) : "/services";
	struct json_writer json;
	struct buf body;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&json, &body);
	json_open_object(&json);
	if (ids.count > 1)
		json_put_strings(&json, "Services", ids.items, ids.count);
	if (w->renewed.count)
		json_put_strings(&json, "Renew", w->renewed.items, w->renewed.count);
	json_close_object(&json);
	const struct cli_request r = {
		.method = "POST",
		.path = arena_printf(cli->arena, "%s/%s", start, name_action_with_query(w)),
		.body = ids.count > 1 || w->renewed.count ? buf_slice(&body) : SLICE(""),
	};
	const int err = cli_call(cli, &r, cli->arena, answer, msg);

	buf_done(&body);
	return err;
}

/* Halves the batch while it is refused as too large: only the managers know its stored size. */
int state_request_send(const struct state_request *w, struct strings rest, struct errmsg *msg)
{
	uint32_t most = DESIRED_STATES_AT_ONCE_MAX;

	while (rest.count) {
		const struct strings part = { rest.items, rest.count < most ? rest.count : most };
		struct cli_answer answer;
		const int err = post_action(w, part, &answer, msg);

		if (err == 0)
			rest = (struct strings){ rest.items + part.count, rest.count - part.count };
		else if (answer.status == DESIRED_STATES_TOO_LARGE && part.count > 1)
			most = (part.count + 1) / 2;
		else
			return err;
	}
	return 0;
}
