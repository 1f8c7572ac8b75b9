/* Implements destroy.h. */
#include "applets/stack/compose/destroy/destroy.h"
#include <string.h>
#include "applets/lib/cli/waiting.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/destroy/destroy_plan.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/swarm/volume/sequence.h"
#include "applets/swarm/volume/volume_change.h"

enum { IMAGES_PATIENCE_MS = 30000 };

struct destruction {
	struct project project;
	struct down_options down;
	struct volume_owner owner;
	struct destroy_plan plan;
};

/* Sends a request without a body. Like each step below, it returns an exit status. */
static int send_request(struct cli *cli, const char *method, const char *path)
{
	struct errmsg msg = { "" };

	return cli_send(cli, method, path, SLICE(""), &msg) < 0 ? cli_failed(cli, &msg) : 0;
}

static int revoke_logins(struct destruction *x)
{
	struct cli *cli = x->project.cli;

	if (!x->plan.has_logins)
		return 0;
	cli_printf(cli, CLI_ERR, "Removing logins and tokens\n");
	return send_request(cli, "DELETE",
			    cli_path(cli->arena, "/swarm/projects/%s/logins", x->project.name));
}

static int remove_services(struct destruction *x)
{
	struct project *p = &x->project;
	struct errmsg msg = { "" };

	/* Read the swarm again, since the user may have taken long to confirm. */
	if (project_read_swarm(p, &msg) < 0)
		return cli_failed(p->cli, &msg);
	return compose_down_project(p, &(struct strings){}, &x->down);
}

static int remove_volume(const struct project *p, const struct destroy_volume *v)
{
	const struct volume_change_options options = { .force = OPTION_YES,
						       .yes = OPTION_YES,
						       .spared = v->spared,
						       .dooms_all_copies = true };

	if (v->deletes_data)
		cli_printf(p->cli, CLI_ERR, "Removing volume %s\n", v->title);
	return compose_down_remove_volume(p, v->name, &options);
}

/* A volume that cannot be deleted does not hold up the others. */
static int remove_volumes(struct destruction *x)
{
	struct cli *cli = x->project.cli;
	int status = 0;

	OBJECTS_EACH(destroy_volume, v, &x->plan.volumes) {
		if (cli->wait(cli, 0)) /* after Ctrl-C, no volume is deleted */
			return CLI_FAILED;
		status |= remove_volume(&x->project, v);
	}
	return status;
}

static int forget_backups(struct destruction *x)
{
	struct cli *cli = x->project.cli;

	if (!x->plan.repository)
		return 0;
	cli_printf(cli, CLI_ERR,
		   "Removing the backups: the next backup of the whole swarm deletes them, unless "
		   "the destination is append-only\n");
	return send_request(
		cli, "POST",
		cli_path(cli->arena, "/swarm/offsite/forget?name=%s", x->plan.repository));
}

static int remove_records(struct destruction *x)
{
	struct cli *cli = x->project.cli;

	return send_request(cli, "POST",
			    cli_path(cli->arena, "/swarm/projects/%s/destroy", x->project.name));
}

static int remove_leftovers(struct destruction *x)
{
	struct stack rest = { .name = x->project.name };

	memcpy(rest.payloads, x->plan.kept, sizeof(rest.payloads));
	return stack_prune(x->project.cli, &rest);
}

/* Drops uploaded data that an interrupted load or import has left on the nodes. Such data expires
 * anyway, so a failure does not stop the command. */
static int drop_waiting_parts(struct destruction *x)
{
	const struct project *p = &x->project;

	for (uint32_t i = 0; i < x->plan.ready_nodes.count; i++) {
		struct errmsg msg = { "" };

		if (sequence_drop_on_node(p->cli, x->plan.ready_nodes.items[i], p->name, &msg) < 0)
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s, so any data of an unfinished load stays there for "
				   "up to 10 minutes\n",
				   msg.text);
	}
	return 0;
}

static int look_at_images(void *context, struct arena *a, struct errmsg *msg)
{
	const struct project *p = context;
	struct destroy_answer answer;
	const int err = destroy_plan_read_objects(p, a, false, &answer, msg);

	if (err < 0 || answer.is_deleting_images)
		return err;
	for (uint32_t i = 0; i < answer.awaited_hosts.count; i++)
		cli_printf(p->cli, CLI_ERR, "Images remain on %s until the host returns\n",
			   answer.awaited_hosts.items[i]);
	return 1;
}

static int await_images(struct destruction *x)
{
	struct cli *cli = x->project.cli;
	const struct waiting_loop loop = { cli, look_at_images, &x->project,
					   .outlasts_elections = 1,
					   .limit_ms = IMAGES_PATIENCE_MS };
	struct errmsg msg = { "" };
	const int result = waiting_run(&loop, &msg);

	if (result == 0)
		cli_printf(cli, CLI_ERR,
			   "warning: a host has not deleted an image yet, and keeps trying: a "
			   "container outside the swarm may use it\n");
	return result < 0 ? cli_failed(cli, &msg) : 0;
}

static int take_steps(struct destruction *x)
{
	static int (*const steps[])(struct destruction *) = {
		revoke_logins,	remove_services,  remove_volumes,     forget_backups,
		remove_records, remove_leftovers, drop_waiting_parts, await_images,
	};
	struct cli *cli = x->project.cli;

	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		if (cli->wait(cli, 0) || steps[i](x) != 0)
			return cli_fail(
				cli,
				"a part of %s remains: run 'swarmbox compose -p %s destroy%s' "
				"again",
				x->project.name, x->project.name,
				x->plan.repository ? " --backups" : "");
	}
	project_tell(&x->project, "Project", x->project.name, "Destroyed");
	return 0;
}

static int read_project(struct cli *cli, struct destruction *x, struct errmsg *msg)
{
	const struct destroy_options *o = cli->options;
	struct project *p = &x->project;

	x->down = (struct down_options){ .remove_orphans = OPTION_YES,
					 .agrees = o->agrees,
					 .timeout = o->timeout,
					 .kept_payloads = x->plan.kept };
	if (removal_guard_check(cli, msg) < 0 ||
	    project_load(cli, PROJECT_NAME, &(struct strings){}, p, msg) < 0 ||
	    project_read_swarm(p, msg) < 0 ||
	    compose_down_prepare_deletion(p, &x->down, &x->owner, msg) < 0)
		return ERR_INVALID;
	/* The files have only supplied the project's name. The swarm knows what belongs to it. */
	p->has_files = 0;
	return destroy_plan_read(&x->owner, o->has_backups > 0, &x->plan, msg);
}

int destroy_run(struct cli *cli)
{
	const struct destroy_options *o = cli->options;
	struct destruction x = {};
	struct errmsg msg = { "" };
	enum rows_form form;

	if (rows_form(&o->rows, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (read_project(cli, &x, &msg) < 0 ||
	    destroy_plan_print(&x.project, &x.plan, form, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!x.plan.has_work) {
		cli_printf(cli, CLI_ERR,
			   "warning: the swarm has nothing of the project %s to remove\n",
			   x.project.name);
		return x.project.is_dry ? 0 : drop_waiting_parts(&x);
	}
	for (uint32_t i = 0; i < x.plan.silent_hosts.count; i++)
		cli_printf(cli, CLI_ERR,
			   "warning: %s does not answer, so the list may lack some of its data. It "
			   "deletes that data when it returns\n",
			   x.plan.silent_hosts.items[i]);
	if (x.project.is_dry)
		return 0;
	if (cli_require_consent(cli,
				arena_printf(cli->arena, "destroying project %s", x.project.name),
				o->agrees > 0, &msg) < 0)
		return cli_failed(cli, &msg);
	project_mute(&x.project, 1); /* standard output has only the list */
	return take_steps(&x);
}
