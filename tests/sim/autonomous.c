/* Implements autonomous.h. */
#include "autonomous.h"
#include "applets/lib/net/netmap.h"

const char *autonomous_wishes(const struct sim *sim)
{
	/* Skip the seeds in which versions_start mixes levels: an older level lacks the setting. */
	if (sim->scenario || sim->kind == SIM_VOLUMES || sim->seed % 4 != 1)
		return NULL;
	return "{\"Spec\":{\"Labels\":{\"swarmbox.autonomous\":\"true\"}}}";
}

void autonomous_store(struct host *host, struct slice text)
{
	host->identity.stored = arena_copy(&host->sim->data, text);
	host->identity.store_count++;
	host_deliver(host, 0, WORKER, &(struct event){ .kind = EVENT_STORED });
}

void autonomous_show(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	unsigned secrets = 0;

	if (!host)
		return;
	for (struct slice rest = host->identity.stored; rest.len;) {
		struct session_order o;

		if (model_parse(&s->arena, &session_order_table, MODEL_STORE,
				slice_cut(&rest, '\n'), &o, &s->error) < 0)
			return;
		secrets += o.payload != NULL;
		for (uint32_t i = 0; o.assign && i < o.assign->tasks.count; i++)
			scenario_event(s->sim, "%s is stored",
				       LIST_AT(&o.assign->tasks, struct task, i)->meta.id);
	}
	scenario_event(s->sim, "%s has %s, secrets %u, %s", host->name,
		       host->identity.stored.len ? "a store" : "no store", secrets,
		       host->identity.store_count ? "rewritten" : "untouched");
	host->identity.store_count = 0;
}

/* Damages only the last line, to catch a worker that uses a part of the damaged text. */
void autonomous_damage(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && host->identity.stored.len > 2)
		host->identity.stored.len -= 2;
}

void autonomous_show_ports(struct scenario *s, char *const *args)
{
	const struct host *host = scenario_host(s, args[0]);
	struct buf problems;

	if (!host || !host->worker)
		return;
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e)) {
		struct netmap map = { 0 };

		(void)netmap_parse(&s->arena, slice_of(e->value), &map, NULL); /* it is valid */
		for (uint32_t i = 0; map.port_count && i < map.ports->backend_count; i++)
			scenario_event(s->sim, "%u leads to %s at %u", map.ports->published,
				       map.ports->backends[i].task, map.ports->backends[i].port);
	}
	buf_init(&problems, PROBLEMS_TEXT_MAX);
	worker_problems(host->worker, &problems);
	for (struct slice rest = buf_slice(&problems); rest.len; slice_cut(&rest, '\n'))
		scenario_event(s->sim, "%s has the problem %s", host->name,
			       arena_str(&s->arena, slice_cut(&rest, ' ')));
	buf_done(&problems);
}
