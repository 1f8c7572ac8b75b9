/* Implements volume_steps.h. */
#include "volume_steps.h"
#include <string.h>
#include "data_disks.h"
#include "failover_drill.h"
#include "nodes.h"
#include "stops.h"
#include "witness.h"

void volume_steps_fill(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		contents_fill(host, args[1]);
}

void volume_steps_add_empty(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		contents_create(host, args[1]);
}

void volume_steps_add_nfs(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		contents_create(host, args[1])->is_shared = 1;
}

void volume_steps_prune(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[1]);

	if (host && !contents_delete(host, args[0]))
		errmsg_set(&s->error, 0, "volume %s is in use, or does not exist", args[0]);
}

void volume_steps_change_disk(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	if (strcmp(args[1], "saved") == 0)
		data_disks_save(host);
	else if (strcmp(args[1], "full") == 0 || strcmp(args[1], "freed") == 0)
		host->is_full = strcmp(args[1], "full") == 0;
	else if (strcmp(args[1], "tight") == 0 || strcmp(args[1], "enlarged") == 0)
		host->is_tight = strcmp(args[1], "tight") == 0;
	else if (strcmp(args[1], "reverted") == 0)
		data_disks_set_back(host);
	else if (strcmp(args[1], host->hidden ? "mounted" : "unmounted") == 0)
		data_disks_toggle(host);
	else
		errmsg_set(&s->error, 0, "the disk cannot be %s now", args[1]);
}

void volume_steps_report_room(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	const char *report = arena_printf(&s->arena, "{\"Load\":{\"Disk\":%s}}", args[1]);

	if (host)
		agents_send_up(host, &(struct effect_session_send){ { 0, host->session },
								    slice_of(report) });
}

void volume_steps_show(struct scenario *s, char *const *args)
{
	(void)args;
	for (const struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		for (struct map_entry *e = map_first(&host->volumes); e; e = map_next(e)) {
			const struct content *c = e->value;

			scenario_event(s->sim, "%s on %s is from run %ju", c->name, host->name,
				       c->last ? c->last->runs : 0);
		}
	}
}

void volume_steps_set_idle(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->is_idle = strcmp(args[1], "idle") == 0;
}

void volume_steps_write_once(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	for (const struct container *c = host ? host->engine.containers : NULL; c; c = c->next)
		contents_write(host, c);
}

void volume_steps_count_work(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	uint64_t fetch_count = 0;

	if (!host || !host->manager) {
		errmsg_set(&s->error, 0, "%s runs no manager", args[0]);
		return;
	}
	for (struct host *h = s->sim->hosts; h < s->sim->hosts + HOSTS; h++) {
		fetch_count += h->fetch_count;
		h->fetch_count = 0;
	}
	const uint64_t index = manager_state(host->manager)->applied;

	scenario_event(s->sim, "%ju transfers of copies, and %ju log entries", fetch_count,
		       index - host->counted_index);
	host->counted_index = index;
}

void volume_steps_hide_host(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->is_behind_nat = 1;
}

void volume_steps_lose_host(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		failover_drill_lose(host);
}

void volume_steps_judge(struct scenario *s, char *const *args)
{
	char why[256];

	(void)args;
	stops_start_forgotten(s->sim);
	if (!witness_is_settled(s->sim, why))
		sim_convict(s->sim, why);
}
