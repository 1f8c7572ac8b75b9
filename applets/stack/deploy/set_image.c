/* Implements set_image.h. The command follows the revision itself, so its manager may restart. */
#include "applets/stack/deploy/set_image.h"
#include <string.h>
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/send.h"
#include "applets/stack/deploy/stack.h"

const struct option set_image_rows[] = {
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until the services run",
	  offsetof(struct set_image_options, detach), NULL },
	{ "force", 0, OPTION_FLAG, NULL, NULL,
	  "Deploy even if the registry does not provide an "
	  "image",
	  offsetof(struct set_image_options, force), NULL },
	{ "message", 0, OPTION_STRING, "text", NULL, HISTORY_MESSAGE_HELP,
	  offsetof(struct set_image_options, message), NULL },
	{ "rollback-on-failure", 0, OPTION_FLAG, NULL, NULL, HISTORY_UNDO_HELP,
	  offsetof(struct set_image_options, rolls_back), NULL },
	{ "skip-failed", 0, OPTION_FLAG, NULL, NULL, "Refuse the images of a failed revision",
	  offsetof(struct set_image_options, skips_failed), NULL },
	{ .name = NULL },
};

static int post_images(struct cli *cli, const struct json **root, struct errmsg *msg)
{
	const struct set_image_options *o = cli->options;
	const char *stack = cli->args[0];
	const char *query = history_query(cli, stack, &(struct stack_deploy){ 0 },
					  &(struct provenance){ .note = o->message });
	struct cli_request request = { .method = "POST" };
	struct arena *a = cli->arena;

	request.path = arena_printf(
		a,
		"/swarm/stacks/%s/images%s&detach=1&force=%d&rollback-on-failure=%d&skip-failed=%d",
		stack, *query ? query : "?", o->force > 0, o->rolls_back > 0, o->skips_failed > 0);
	for (int i = 1; i < cli->arg_count; i++)
		request.path = arena_printf(a, "%s%s", request.path,
					    cli_path(a, "&image=%s", cli->args[i]));
	return cli_call_shown(cli, &request, a, root, msg);
}

int set_image_run(struct cli *cli)
{
	const struct set_image_options *o = cli->options;
	const char *stack = cli->args[0];
	struct errmsg msg = { "" };
	const struct json *root = NULL;
	uint64_t revision = 0;

	if (history_refuse_message(o->message))
		return cli_usage(cli, "%s", history_refuse_message(o->message));
	if (stack_check_name(stack, &msg) < 0)
		return cli_failed(cli, &msg);
	if (post_images(cli, &root, &msg) < 0)
		return cli_failed(cli, &msg);
	send_print_warnings(cli, root);
	if (json_to_u64(json_get(root, "Revision"), &revision) < 0)
		cli_printf(cli, CLI_OUT, "%s has these images already\n", stack);
	else
		cli_printf(cli, CLI_OUT, "Deploying revision %ju of %s\n", revision, stack);
	if (!json_is_true(json_get(root, "Noted")))
		history_warn_of_message(cli, o->message);
	if (o->detach > 0 || !revision)
		return 0;
	const int status = history_conclude(cli, stack, revision, 0);

	if (status == 0)
		cli_printf(cli, CLI_OUT, "Revision %ju has succeeded\n", revision);
	return status;
}
