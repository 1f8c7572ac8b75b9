/* Implements rollback_preview.h. The leader plans the rollback, as it does for the web page's
 * confirmation dialog. */
#include "applets/stack/compose/rollback_preview.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/stored/change_preview.h"
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/send.h"

static int ask_for_preview(const struct project *p, const char *revision, const struct json **plan,
			   struct errmsg *msg)
{
	struct cli real = p->edge->plain; /* bypasses --dry-run, as this POST changes nothing */
	const struct rollback_options *o = p->cli->options;
	const struct cli_request request = {
		.method = "POST",
		.path = cli_path(real.arena, "/swarm/stacks/%s/rollback?check=specs&to=%s&force=%s",
				 p->name, revision ? revision : "", o->force > 0 ? "1" : "0"),
	};

	return cli_call_shown(&real, &request, real.arena, plan, msg);
}

static int print_planned_changes(struct project *p, const struct json *plan, struct errmsg *msg)
{
	const struct rollback_options *o = p->cli->options;
	struct change_preview preview = { p, .is_json = o->format != nullptr };
	struct arena *a = p->cli->arena;

	if (project_read_swarm(p, msg) < 0 || project_read_volumes(p, &(struct strings){}, msg) < 0)
		return ERR_IO;
	for (const struct json *c = json_first(json_get(plan, "Changes")); c; c = json_next(c)) {
		const struct json *wanted = json_get(c, "Wanted");

		if (!*json_text(a, c, "NewImage"))
			preview.removed =
				strings_with(a, &preview.removed, json_text(a, c, "Service"));
		else if (!wanted)
			return errmsg_set(
				msg, ERR_UNSUPPORTED,
				"the leader does not send the revision's settings: upgrade "
				"it, or see 'swarmbox compose history'");
		else if (change_preview_add_service(&preview, wanted, msg) < 0)
			return ERR_INVALID;
	}
	for (const struct json *n = json_first(json_get(plan, "Networks")); n; n = json_next(n))
		change_preview_add_network(&preview, arena_str(a, json_string(n)));
	return change_preview_print(&preview, msg);
}

int rollback_preview_print(struct project *p, const char *revision)
{
	const struct rollback_options *o = p->cli->options;
	struct errmsg msg = { "" };
	const struct json *plan = nullptr;
	uint64_t target = 0;

	if (ask_for_preview(p, revision, &plan, &msg) < 0)
		return cli_failed(p->cli, &msg);
	/* cannot fail: the leader's answer always has "To" */
	(void)json_to_u64(json_get(plan, "To"), &target);
	cli_printf(p->cli, o->format ? CLI_ERR : CLI_OUT, "%s would return to revision %ju\n",
		   p->name, target);
	if (print_planned_changes(p, plan, &msg) < 0)
		return cli_failed(p->cli, &msg);
	send_print_warnings(p->cli, plan);
	project_tell(p, "Project", p->name, "Planned, and not applied");
	return 0;
}
