/* Turns a project's deployed services into struct declared_service, as if compose files had
 * declared them, and starts or scales them. Implements a part of deployed.h.
 *
 * Easy to get wrong: nothing here may deploy a service. Its spec may be outdated by then, and lacks
 * what only the files know. So each service skips the deploy, as under `up --no-recreate`. */
#include "applets/stack/compose/deployed/deployed.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/up/network_changes.h"
#include "applets/stack/compose/up/option_checks.h"
#include "applets/stack/compose/up/recreation.h"

static int refuse_undeployed_key(const struct project *p, const char *key, struct errmsg *msg)
{
	struct errmsg why = { "" };
	const int err = project_refuse_key(p, key, &why);

	return errmsg_set(msg, err,
			  "%s; if it is not deployed, as with an inactive profile, run this "
			  "command in the checkout of %s",
			  why.text, p->name);
}

int deployed_load(struct cli *cli, const struct strings *keys, struct project *p,
		  struct errmsg *msg)
{
	if (project_load(cli, PROJECT_NAME, keys, p, msg) < 0 || project_read_swarm(p, msg) < 0)
		return ERR_INVALID;
	if (!p->service_count)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "project %s is not deployed: run this command in its checkout, "
				  "or name its file with -f; 'swarmbox compose ls -a' lists the "
				  "projects",
				  p->name);
	stored_services_declare(p);
	for (uint32_t i = 0; i < keys->count; i++) {
		if (!project_find_key(p, slice_of(keys->items[i])))
			return refuse_undeployed_key(p, keys->items[i], msg);
	}
	return 0;
}

static void keep_chosen_services(struct up *u, const struct strings *keys, const struct list *tasks)
{
	const struct project *p = &u->project;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const bool is_named = strings_have(keys, d->details->key);

		if (is_named)
			d->skips_deploy = d != u->one_off;
		else
			d->skips_deploy =
				d->is_chosen && !recreation_passes_over(p, d->stored, keys, tasks);
		d->is_chosen = d->skips_deploy;
		if (!is_named && d->spec->mode.replicated)
			d->spec->mode.replicated->replicas = nullptr; /* keep the deployed number */
	}
}

static bool adds_replicas(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (project_replicas(d->spec) > project_replicas(&d->stored->spec))
			return true;
	}
	return false;
}

int deployed_start(struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;
	struct list tasks;

	if (project_choose(p, keys, u->o.no_deps <= 0, &u->msg) < 0 ||
	    option_checks_apply_scales(u) < 0)
		return cli_failed(p->cli, &u->msg);
	if (project_scales_down(p) && removal_guard_check(p->cli, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	if (adds_replicas(p) && network_changes_check_stored_room(p, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	project_announce_tasks(p, TASKS_ALL);
	project_announce_tasks(p, TASKS_SERVING);
	if (project_find_host(p->cli, &u->host, &u->msg) < 0 ||
	    project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &u->msg) < 0 ||
	    project_tasks(p, p->cli->arena, TASKS_SERVING, &u->before, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	keep_chosen_services(u, keys, &tasks);
	if (recreation_choose_starts(u) < 0)
		return cli_failed(p->cli, &u->msg);
	return up_wait(u);
}
