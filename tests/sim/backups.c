/* Implements backups.h. A backup is a manager's disk while its whole log is committed. */
#include "backups.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "contents.h"
#include "scenario.h"
#include "witness.h"

static bool is_anyone_joining(const struct sim *sim)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->used && !host->exited && !host->identity.enrolled)
			return true;
	}
	return false;
}

void backups_done(struct sim *sim)
{
	if (sim->backup)
		disk_image_done(&sim->backup->disk);
	mem_free(sim->backup);
}

bool backups_take(struct sim *sim)
{
	struct host *host = seen_leader(sim);
	uint64_t count = sim->checks.committed_count;
	struct backup *b;

	if (!host || !host->ready || is_anyone_joining(sim) || host->store.storage.failed ||
	    seen_end(&host->log) != count || host->log.durable_entries != count ||
	    host->applied != count)
		return false;
	sim_trace(sim, "==== a backup of %s, up to entry %ju", host->name, count);
	if (!sim->backup)
		sim->backup = mem_new(sizeof(*b));
	b = sim->backup;
	disk_copy(&host->store.disk, &b->disk);
	b->host = host;
	b->entries = count;
	b->at_us = sim->now_us;
	b->level = host->store.level;
	return true;
}

/* ---- the checks ---- */

static void empty_map(struct map *map)
{
	for (struct map_entry *e = map_first(map); e; e = map_next(e))
		mem_free(e->value);
	map_done(map);
}

static void note_former_node(void *context, const struct change *change)
{
	struct sim *sim = context;

	if (change->kind == OBJECT_NODE && change->action == CHANGE_REMOVE)
		map_set(&sim->checks.removed, slice_of(change->id), sim);
}

static void forget_entries_after(struct checks *c, uint64_t index)
{
	for (size_t i = 0; i < sizeof(c->entries) / sizeof(struct entry_seen *); i++) {
		struct entry_seen **link = &c->entries[i];

		while (*link) {
			if ((*link)->index > index)
				*link = (*link)->next;
			else
				link = &(*link)->next;
		}
	}
	c->committed_count = index;
}

static void rewind_checks(struct sim *sim, uint64_t index)
{
	struct checks *c = &sim->checks;
	struct errmsg msg = { "" };

	forget_entries_after(c, index);
	empty_map(&c->hashes);
	empty_map(&c->tasks);
	empty_map(&c->leaders);
	empty_map(&c->votes);
	empty_map(&c->rounds);
	map_done(&c->removed);
	map_done(&c->out);
	c->hashed = 0;
	state_done(&c->shadow);
	state_init(&c->shadow);
	for (uint64_t i = 0; i < index; i++) {
		const struct entry_seen *e = c->committed[i];

		/* Errors are ignored: an entry that is refused now was also refused when it was
		 * committed. */
		if (e->kind == RAFT_COMMAND)
			(void)state_apply(&c->shadow, e->index, e->data, note_former_node, sim,
					  &msg);
		else if (e->kind == RAFT_CONFIG)
			(void)raft_config_parse(e->data, &c->config);
		c->shadow.applied = e->index;
	}
}

/* ---- the machines ---- */

/* Makes the host leave the swarm, as `leave --force` does. */
static void leave_at_once(struct host *host)
{
	host->exited = 1;
	host_crash(host, 0, "it leaves");
	while (host->engine.containers)
		engine_free(host, host->engine.containers);
}

bool backups_restore(struct sim *sim)
{
	const struct backup *b = sim->backup;
	struct host *first = b ? b->host : NULL;

	if (!first || first->exited || first->to_leave || !nodes_is_manager(first) ||
	    is_anyone_joining(sim))
		return false;
	sim_trace(sim, "==== the backup is restored");
	sim->marks[MARK_RESTORED]++;
	host_crash(first, 0, "to be restored");
	rewind_checks(sim, b->entries);
	sim->checks.restored_ns = sim->checks.shadow.time_ns;
	faults_damage(first, SET_BACK);
	disk_set_back(&first->store.disk, &b->disk);
	first->store.level = b->level;
	first->store.forced = 1;
	witness_restored(sim, b->at_us); /* the engine of a host that leaves may finish a start */
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host == first || !host->used)
			continue;
		if (nodes_is_manager(host) || host->removed_index ||
		    !state_node(&sim->checks.shadow, host->node_id))
			leave_at_once(host);
		if (host->removed_index > b->entries)
			host->removed_index = 0;
		host->damaged = WHOLE;
		host->dead = 0;
	}
	witness_restored(sim, b->at_us); /* the managers have not heard from those hosts */
	return true;
}

struct host *backups_rejoin(struct host *old)
{
	struct sim *sim = old->sim;
	struct host *host;

	if (sim->host_count == HOSTS)
		return NULL;
	host = &sim->hosts[sim->host_count++];
	sim_trace(sim, "---- %s joins again", old->name);
	sim->marks[MARK_REJOINED]++;
	leave_at_once(old);
	contents_inherit(host, old);
	memcpy(host->name, old->name, sizeof(host->name));
	memcpy(host->address, old->address, sizeof(host->address));
	old->address[0] = '\0';
	snprintf(old->name, sizeof(old->name), "old-%.8s", host->name);
	old->has_rejoined = 1;
	host->used = 1;
	host->identity.wanted = ROLE_WORKER;
	(void)nodes_look_up(host);
	host_start(host, 0);
	return host;
}
