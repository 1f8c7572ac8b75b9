/* Implements legacy.h. */
#include "applets/compose/steps/legacy.h"
#include "applets/compose/record/record.h"
#include "model/affinity.h"
#include "model/kept.h"
#include "model/settings.h"

static int may_be_tied(const struct member *m)
{
	return m->is_chosen && !m->details->is_placed && !m->spec->mode.global &&
	       !m->spec->mode.global_job;
}

static int has_hosts_network(const struct member *m)
{
	return project_has_network(m->spec, "host") ||
	       affinity_find(&m->lan_needs, AFFINITY_NETWORK);
}

/* Who asks for copies wants the service to go on elsewhere. */
static int needs_hosts_gateway(const struct member *m)
{
	if (project_replicas(m->spec) > 1 || settings_of_service(m->spec).copy_every_ns)
		return 0;
	for (uint32_t i = 0; i < m->container->hosts.count; i++)
		if (slice_has_prefix(slice_of(m->container->hosts.items[i]), "host-gateway "))
			return 1;
	return 0;
}

static int has_stored_tie(const struct member *m)
{
	return m->stored && kept_find_constraint(&m->stored->spec, m->spec);
}

/* A tie outlasts a drain, but none begins on a node that takes no tasks. */
static void tie_to_gateway(struct cli *cli, struct member *m, struct host own,
			   const struct list *tasks)
{
	const struct task *t = m->stored ? project_first_task(tasks, m->stored) : NULL;

	if (m->near_node)
		own.node_id = m->near_node;
	else if (kept_has_folders(m->container))
		own.node_id = m->origin;
	else if (t && t->node_id && (task_is_active(t) || neighbours_takes_tasks(cli, t->node_id)))
		own.node_id = t->node_id;
	if (has_stored_tie(m) || neighbours_takes_tasks(cli, own.node_id))
		binds_tie(cli, m, &own);
}

void legacy_tie_members(struct project *p, const struct host *host, const struct list *tasks)
{
	for (struct member *m = p->members; m < p->members + p->count; m++) {
		if (host->swarm_level >= AFFINITY_LEVEL || !may_be_tied(m))
			continue;
		if (has_hosts_network(m))
			binds_tie(p->cli, m, host);
		else if (needs_hosts_gateway(m))
			tie_to_gateway(p->cli, m, *host, tasks);
	}
}

void legacy_keep_jobs_tie(struct cli *cli, struct member *m, const struct host *host)
{
	if (m->spec->mode.replicated_job && may_be_tied(m) && has_stored_tie(m) &&
	    (has_hosts_network(m) || needs_hosts_gateway(m)))
		binds_tie(cli, m, host);
}
