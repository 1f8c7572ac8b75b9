/* Runs the jobs on which the job of a `run` depends. Implements a part of one_off.h.
 *
 * Each one runs once, to its end, as a `run --rm` of its own. The whole chain is checked first, so
 * that a forbidden job at its end does not leave the work half done. */
#include "applets/lib/model/settings.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/stack/compose/run/one_off.h"

enum job_visit { JOB_UNSEEN, JOB_OPEN, JOB_LISTED };

struct job_step {
	const struct declared_service *job;
	struct list earlier; /* struct earlier_job */
	enum job_visit visit;
	uint32_t next; /* the index in `earlier` to visit next */
	bool must_succeed;
};

struct job_chain {
	const struct project *project;
	struct job_step *steps; /* one for each of the project's services */
	uint32_t *order, count; /* indexes of steps; the last is the job that the user has named */
};

static bool forbids_manual_run(const struct declared_service *d)
{
	return settings_of_service(d->spec).forbids_manual_runs;
}

static uint32_t open_job_step(struct job_chain *chain, const struct declared_service *d)
{
	const uint32_t index = (uint32_t)(d - chain->project->declared);
	struct job_step *step = &chain->steps[index];

	step->job = d;
	step->earlier = project_jobs_list_earlier(chain->project, d);
	step->visit = JOB_OPEN;
	return index;
}

static int check_earlier_job(const struct project *p, const char *key, struct errmsg *msg)
{
	const struct declared_service *d = project_find_key(p, slice_of(key));

	if (!d)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "the job %s must run first, but it is not deployed: run this "
				  "command in the checkout of %s, or pass --no-deps",
				  key, p->name);
	if (forbids_manual_run(d))
		return errmsg_set(msg, ERR_DENIED,
				  "job \"%s\" is declared with manual: false, it cannot be "
				  "triggered even as a dependency: --no-deps omits it",
				  key);
	return 0;
}

/* Lists the jobs so that each follows those on which it depends. */
static int order_job_chain(struct job_chain *chain, const struct declared_service *named,
			   struct errmsg *msg)
{
	const struct project *p = chain->project;
	uint32_t *path = arena_array(p->cli->arena, p->count, sizeof(*path));
	uint32_t depth = 0;

	path[depth++] = open_job_step(chain, named);
	while (depth) {
		struct job_step *step = &chain->steps[path[depth - 1]];

		if (step->next == step->earlier.count) {
			step->visit = JOB_LISTED;
			chain->order[chain->count++] = path[--depth];
			continue;
		}
		const struct earlier_job *e =
			LIST_AT(&step->earlier, struct earlier_job, step->next++);

		if (check_earlier_job(p, e->key, msg) < 0)
			return ERR_INVALID;
		const struct declared_service *d = project_find_key(p, slice_of(e->key));
		struct job_step *other = &chain->steps[d - p->declared];

		other->must_succeed |= e->needs_success && !e->is_optional;
		if (other->visit == JOB_UNSEEN)
			path[depth++] = open_job_step(chain, d);
	}
	return 0;
}

/* Returns the job's exit status. Only the options about images and dependencies apply to it. */
static int run_earlier_job(struct cli *cli, const char *key)
{
	const void *typed_options = cli->options;
	const struct one_off_options *typed = typed_options;
	struct one_off_options own = { .up = typed->up,
				       .removes = OPTION_YES,
				       .interactive = OPTION_NO,
				       .no_tty = OPTION_YES,
				       .quiet = typed->quiet,
				       .is_earlier_job = true };
	char *word = arena_str(cli->arena, slice_of(key));
	char *const *typed_args = cli->args;
	const int typed_count = cli->arg_count;

	own.up.detach = 0;
	cli->options = &own;
	cli->args = &word;
	cli->arg_count = 1;
	const int status = compose_run_one_off(cli);

	cli->options = typed_options;
	cli->args = typed_args;
	cli->arg_count = typed_count;
	return status;
}

static int run_job_chain(const struct job_chain *chain)
{
	struct cli *cli = chain->project->cli;

	for (uint32_t i = 0; i + 1 < chain->count; i++) {
		const struct job_step *step = &chain->steps[chain->order[i]];
		const char *key = step->job->details->key;
		const int status = run_earlier_job(cli, key);

		if (status == PROJECT_INTERRUPTED || cli->wait(cli, 0))
			return PROJECT_INTERRUPTED;
		if (status != 0 && step->must_succeed)
			return cli_fail(cli, "job %s has failed with status %d, so %s does not run",
					key, status, cli->args[0]);
		if (status != 0)
			cli_printf(cli, CLI_ERR, "warning: job %s has failed with status %d\n", key,
				   status);
	}
	return 0;
}

int one_off_run_earlier_jobs(struct project *p, const struct declared_service *d)
{
	struct cli *cli = p->cli;
	const struct one_off_options *o = cli->options;
	struct job_chain chain = {
		.project = p,
		.steps = arena_array(cli->arena, p->count + 1, sizeof(*chain.steps)),
		.order = arena_array(cli->arena, p->count + 1, sizeof(*chain.order)),
	};
	struct strings keys = {};
	struct errmsg msg = { "" };

	if (forbids_manual_run(d))
		return cli_fail(cli,
				"job \"%s\" is declared with manual: false, it cannot be run "
				"manually",
				d->details->key);
	if (o->is_earlier_job || o->up.no_deps > 0)
		return 0;
	if (order_job_chain(&chain, d, &msg) < 0)
		return cli_failed(cli, &msg);
	if (chain.count == 1)
		return 0;
	for (uint32_t i = 0; i < chain.count; i++)
		keys = strings_with(cli->arena, &keys, p->declared[chain.order[i]].details->key);
	if (project_choose(p, &keys, 1, &msg) < 0 || project_check(p, 0, &msg) < 0)
		return cli_failed(cli, &msg);
	return run_job_chain(&chain);
}
