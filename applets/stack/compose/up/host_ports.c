/* Implements host_ports.h. */
#include "applets/stack/compose/up/host_ports.h"
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/flags/ports.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/session.h"

enum { PORT_REPORT_MS = SESSION_LOAD_MS + 3000, PORT_POLL_MS = 250 };

static bool is_port_published(const struct project *p, const struct port_config *port)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		const struct port_config *all = s->endpoint.ports.items;

		for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
			if (all[i].published_port == port->published_port &&
			    all[i].protocol == port->protocol)
				return true;
	}
	return false;
}

bool host_ports_has_busy(const struct project *p, const struct host *host)
{
	for (const struct declared_service *d = p->declared;
	     d < p->declared + p->count && host->is_here; d++) {
		const struct port_config *all = d->spec->endpoint_spec->ports.items;

		for (uint32_t i = 0; i < d->spec->endpoint_spec->ports.count && d->is_chosen; i++)
			if (all[i].publish_mode == PUBLISH_INGRESS && all[i].published_port &&
			    !is_port_published(p, &all[i]) && p->edge->is_port_busy(&all[i]))
				return true;
	}
	return false;
}

/* Returns true if a chosen service publishes the port `name`, such as "80/tcp"; NULL matches
 * any. */
static bool has_chosen_port(const struct project *p, const char *name)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct port_config *all = d->spec->endpoint_spec->ports.items;

		for (uint32_t i = 0; i < d->spec->endpoint_spec->ports.count && d->is_chosen; i++)
			if (!name ||
			    strcmp(name, arena_printf(p->cli->arena, "%u/%s",
						      (unsigned)all[i].published_port,
						      ports_protocols[all[i].protocol])) == 0)
				return true;
	}
	return false;
}

void host_ports_announce(const struct project *p)
{
	if (has_chosen_port(p, NULL))
		prefetch_announce(p->cli, "/swarm/health");
}

struct port_report {
	const struct project *project;
	const struct host *host;
	int was_busy;
	const char *problem; /* the host's problem with a chosen service's port, or NULL */
};

/* Polls the health report for port problems. The report lags: a problem may not be listed yet, or
 * may concern a port that the user has just freed. */
static int look_at_ports(void *context, struct arena *a, struct errmsg *msg)
{
	struct port_report *x = context;
	const struct project *p = x->project;
	const struct json *health = NULL;

	x->problem = NULL;
	if (!has_chosen_port(p, NULL) || cli_get(p->cli, a, "/swarm/health", &health, msg) < 0)
		return !x->was_busy;
	const struct list problems = health_answer_decode(a, health).problems;

	OBJECTS_EACH(problem_answer, e, &problems) {
		const char *subject = e->subject ? e->subject : "", *colon = strrchr(subject, ':');

		if (!x->problem && strcmp(e->rule, problem_kinds[PROBLEM_LISTEN].name) == 0 &&
		    strcmp(e->object, x->host->node_id) == 0 &&
		    has_chosen_port(p, colon ? colon + 1 : subject))
			x->problem = arena_str(p->cli->arena, slice_of(e->text));
	}
	return (x->problem != NULL) == x->was_busy;
}

int host_ports_check(const struct project *p, const struct host *host, int was_busy)
{
	struct port_report x = { p, host, .was_busy = was_busy };
	const struct waiting_loop loop = { p->cli, look_at_ports, &x, .limit_ms = PORT_REPORT_MS,
					   .pause_ms = PORT_POLL_MS };

	/* a timeout is no error: x.problem has the last report's result */
	(void)waiting_run(&loop, &(struct errmsg){ "" });
	return x.problem ? cli_fail(p->cli, "%s", x.problem) : 0;
}
