/* Implements rollback_preview.h. The leader plans the rollback, as for the page's confirmation. */
#include "applets/stack/compose/rollback_preview.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/send.h"

static int ask_for_preview(const struct project *p, const char *revision, const struct json **plan,
			   struct errmsg *msg)
{
	struct cli real = p->edge->plain; /* this POST changes nothing */
	const struct rollback_options *o = p->cli->options;
	const struct cli_request request = {
		.method = "POST",
		.path = cli_path(real.arena, "/swarm/stacks/%s/rollback?check=1&to=%s&force=%s",
				 p->name, revision ? revision : "", o->force > 0 ? "1" : "0"),
	};

	return cli_call_shown(&real, &request, real.arena, plan, msg);
}

int rollback_preview_print(const struct project *p, const char *revision)
{
	struct arena *a = p->cli->arena;
	struct errmsg msg = { "" };
	const struct json *plan = NULL;
	uint64_t target = 0;

	if (ask_for_preview(p, revision, &plan, &msg) < 0)
		return cli_failed(p->cli, &msg);
	(void)json_to_u64(json_get(plan, "To"), &target); /* each plan has it */
	cli_printf(p->cli, CLI_OUT, "%s would return to revision %ju\n", p->name, target);
	for (const struct json *c = json_first(json_get(plan, "Changes")); c; c = json_next(c))
		cli_printf(p->cli, CLI_OUT, "  %s: %s\n", json_text(a, c, "Service"),
			   json_text(a, c, "What"));
	send_print_warnings(p->cli, plan);
	project_tell(p, "Project", p->name, "Planned, and not applied");
	return 0;
}
