/* Implements orphans.h. */
#include "applets/stack/compose/up/orphans.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/lib/model/settings.h"

bool orphans_exist(const struct project *p)
{
	for (uint32_t i = 0; i < p->service_count; i++)
		if (project_jobs_is_undeclared(p, &p->services[i]))
			return true;
	return false;
}

int orphans_remove_or_warn(struct up *u, int removes)
{
	struct project *p = &u->project;
	int warns = !removes && !project_is_set(p, "COMPOSE_IGNORE_ORPHANS");
	struct list ended = { NULL, 0 };

	for (const struct service *s = p->services; s < p->services + p->service_count && warns;
	     s++)
		if (project_jobs_is_undeclared(p, s) &&
		    !strings_have(&p->stack.inactive, project_key_of(p, s)))
			cli_printf(p->cli, CLI_ERR,
				   "warning: the files no longer have the %s %s: "
				   "--remove-orphans removes it\n",
				   settings_of_service(&s->spec).schedule.is_set ?
					   "schedule of the job" :
					   "service",
				   project_key_of(p, s));
	for (uint32_t i = 0; i < p->one_offs.count; i++) {
		const struct service *s = LIST_AT(&p->one_offs, struct service, i);
		const struct task *t = project_last_task(&u->before, s);

		if (t && (task_is_dead(t) || in_place_has_ended(t)) &&
		    !labels_get(&s->spec.labels, ONE_OFF_REMOVE_LABEL))
			project_add_service(p, &ended, s);
	}
	if (ended.count && warns)
		cli_printf(p->cli, CLI_ERR,
			   "warning: 'run' has left %u orphan container(s): "
			   "--remove-orphans removes them\n",
			   ended.count);
	return removes ? compose_down_services(p, &ended, &(struct down_options){ 0 }) : 0;
}
