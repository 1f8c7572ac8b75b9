/* Implements versions.h. The tables are constants of the program, so this file makes their pages
 * writable. */
#include "versions.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "migrations.h"
#include "applets/lib/model/session.h"
#include "raft/record.h"
#include "scenario.h"

enum { CHANGED_MAX = 64, ROWS_MAX = 64, ACTIONS_PER_RUN = 24 };

/* ---- the tables ---- */

/* A table whose rows depend on the level. */
struct changed_table {
	struct field *rows;
	size_t bytes;
	struct field shipped[ROWS_MAX], of_level[LEVEL_OWN + 1][ROWS_MAX];
};

static struct changed_table changed[CHANGED_MAX];
static uint32_t changed_count;
static uint32_t old_level; /* the level with which the hosts begin */

static void make_writable(void *at, size_t bytes)
{
	size_t into_page = (uintptr_t)at % (size_t)sysconf(_SC_PAGESIZE);
	int err = mprotect((char *)at - into_page, into_page + bytes, PROT_READ | PROT_WRITE);

	assert(err == 0);
	(void)err;
}

static void note_table(const struct table *table)
{
	struct changed_table *c = &changed[changed_count];
	size_t count = 0, kept[LEVEL_OWN + 1] = { 0 };

	for (uint32_t i = 0; i < changed_count; i++) {
		if (changed[i].rows == table->fields)
			return;
	}
	assert(changed_count < CHANGED_MAX);
	memset(c, 0, sizeof(*c));
	for (const struct field *f = table->fields; f->name || f->table; f++, count++) {
		struct field row = *f;

		assert(count + 1 < ROWS_MAX);
		c->shipped[count] = *f;
		if (strcmp(table->name, "DNSConfig") == 0 && slice_is(slice_of(f->name), "Options"))
			row.flags |= (uint16_t)(LEVEL_OWN << FIELD_LEVEL_SHIFT);
		for (uint32_t level = level_of_field(&row); level <= LEVEL_OWN; level++)
			c->of_level[level][kept[level]++] = row;
	}
	if (kept[LEVEL_OLDEST] == count)
		return;
	c->rows = (struct field *)(uintptr_t)table->fields;
	c->bytes = count * sizeof(*c->rows);
	make_writable(c->rows, c->bytes);
	changed_count++;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
static void note_tables(const struct table *table)
{
	note_table(table);
	for (const struct field *f = table->fields; f->name || f->table; f++) {
		if (f->kind != FIELD_ENUM && f->table)
			note_tables(f->table);
	}
}

static void use_tables(uint32_t level)
{
	for (struct changed_table *c = changed; c < changed + changed_count; c++)
		memcpy(c->rows, c->of_level[level], c->bytes);
}

void versions_enter(const struct host *host)
{
	if (host->config.level && host->config.level < LEVEL_OWN)
		use_tables(LEVEL_OLDEST);
}

void versions_leave(const struct host *host)
{
	if (host->config.level < LEVEL_OWN)
		use_tables(LEVEL_OWN);
}

void versions_done(void)
{
	for (; changed_count; changed_count--) {
		const struct changed_table *c = &changed[changed_count - 1];

		memcpy(c->rows, c->shipped, c->bytes);
	}
}

void versions_mix(struct sim *sim, uint32_t level)
{
	versions_done(); /* a failed seed is rerun before its tables were restored */
	old_level = level;
	for (int kind = 0; kind < OBJECT_KINDS; kind++)
		note_tables(object_table((enum object_kind)kind));
	note_tables(&session_order_table);
	note_tables(&session_report_table);
	use_tables(LEVEL_OWN);
	sim->plan.is_mixed = 1;
	for (int i = 0; i < HOSTS; i++)
		sim->hosts[i].binary.level = old_level;
}

/* ---- hosts ---- */

void versions_install(struct host *host, uint32_t level)
{
	sim_trace(host->sim, "---- %s gets a binary of level %u", host->name, level);
	host->binary.level = level;
	host->binary.is_on_trial = 0;
	if (host->up && !host->stopping)
		host_stop(host);
	else if (host->identity.enrolled || !host->identity.under_way)
		host_start(host, 1 * MS);
}

/* Returns true if a manager's disk was reverted to an older state, and the swarm has not settled
 * since. Upgrades wait for that: the other managers must tell that manager which log entries it has
 * lost, and they forget this when they restart. */
static bool is_set_back_untold(const struct sim *sim)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->damaged == SET_BACK && sim->now_us < sim->calm_us)
			return true;
	}
	return false;
}

static void end_trial(struct sim *sim, struct happening *h)
{
	int fails = sim->faults && rng_chance(&sim->rng, 1, 3);

	if (!h->host->binary.is_on_trial)
		return;
	if (sim->faults ? sim->now_us < sim->calm_us : is_set_back_untold(sim)) {
		sim_at_host(h->host, 1, 100 * MS, end_trial, NULL);
		return;
	}
	sim->marks[MARK_TRIAL_FAILED] += (uint64_t)fails;
	versions_install(h->host, fails ? old_level : LEVEL_OWN);
}

int versions_boot(struct host *host)
{
	struct sim *sim = host->sim;

	if (nodes_is_manager(host) && host->store.level > host->binary.level) {
		sim->marks[MARK_FOLDER_REFUSED]++;
		scenario_event(sim, "%s refuses its data folder", host->name);
		if (!sim->scenario)
			versions_install(host, LEVEL_OWN);
		return 0;
	}
	if (host->binary.is_on_trial)
		sim_at_host(host, 1, sim_between(sim, 50, 1000) * MS, end_trial, NULL);
	host->config.level = host->program.level = host->binary.level;
	host->program.is_trial_boot = host->binary.is_on_trial;
	if (host->binary.level > host->binary.top_level)
		host->binary.top_level = host->binary.level;
	if (!host->binary.is_on_trial && host->binary.level > host->binary.settled_level)
		host->binary.settled_level = host->binary.level;
	return 1;
}

/* ---- the operator ---- */

static void send_hold(struct sim *sim, int holds)
{
	const struct cluster *c = state_cluster(&sim->checks.shadow);
	char target[96];

	if (!c)
		return;
	snprintf(target, sizeof(target), "/swarm/update?version=%ju", c->meta.version);
	(void)clients_send(sim, NULL, REQUEST_SWARM, "POST", target,
			   slice_of(holds ? "{\"Labels\":{\"swarmbox.level.hold\":\"true\"}}" :
					    "{\"Labels\":{}}"));
}

/* Upgrades or downgrades a random host, or holds or releases the level. Downgrades are made by
 * hand, so nothing refuses them beforehand. */
static void operate_versions(struct sim *sim, struct happening *h)
{
	struct host *host = &sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];
	uint64_t what = rng_below(&sim->rng, 16);

	(void)h;
	if (!sim->faults)
		return;
	sim_at(sim, sim_between(sim, 1, 2 * sim->plan.faults_us / ACTIONS_PER_RUN),
	       operate_versions, NULL);
	if (what < 3) {
		send_hold(sim, what == 0);
	} else if (host->exited || host->binary.is_on_trial || sim->now_us < sim->calm_us) {
		return;
	} else if (host->binary.level < LEVEL_OWN) {
		sim->marks[MARK_UPGRADED]++;
		versions_install(host, LEVEL_OWN);
		host->binary.is_on_trial = what < 8;
	} else if (what < 6) {
		sim->marks[MARK_DOWNGRADED]++;
		versions_install(host, old_level);
	}
}

void versions_start(struct sim *sim)
{
	if (sim->seed % 4 != 3 || sim->plan.has_projects)
		return;
	versions_mix(sim, LEVEL_OLDEST);
	for (int i = 1; i < HOSTS; i++)
		sim->hosts[i].binary.level = rng_chance(&sim->rng, 1, 2) ? old_level : LEVEL_OWN;
	sim_at(sim, sim_between(sim, 0, 500 * MS), operate_versions, NULL);
}

static void release_level(struct sim *sim, struct happening *h)
{
	const struct cluster *c = state_cluster(&sim->checks.shadow);

	(void)h;
	if (state_level(&sim->checks.shadow) == LEVEL_OWN)
		return;
	if (c && cluster_holds_level(&c->spec))
		send_hold(sim, 0);
	sim_at(sim, 500 * MS, release_level, NULL);
}

static void upgrade_rest(struct sim *sim, struct happening *h)
{
	(void)h;
	if (is_set_back_untold(sim)) {
		sim_at(sim, 100 * MS, upgrade_rest, NULL);
		return;
	}
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->binary.level < LEVEL_OWN)
			versions_install(host, LEVEL_OWN);
	}
	release_level(sim, NULL);
}

void versions_end(struct sim *sim)
{
	if (sim->plan.is_mixed)
		upgrade_rest(sim, NULL);
}

bool versions_have_settled(const struct sim *sim, char why[256])
{
	if (state_level(&sim->checks.shadow) < LEVEL_OWN) {
		check_explain(why, "the swarm's level has not risen");
		return false;
	}
	/* The users of project_users.c stand in for `up`, but write no project's record. */
	if (!sim->plan.has_projects && !migrations_find_nothing(sim)) {
		check_explain(why, "a migration takes today's data for old");
		return false;
	}
	return true;
}

/* ---- steps of scenarios ---- */

static uint32_t level_in_step(struct scenario *s, const char *word)
{
	uint64_t level = 0;

	if (slice_to_u64(slice_of(word), LEVEL_OWN, &level) < 0 || !level)
		errmsg_set(&s->error, 0, "no such level");
	return level_of_number(level);
}

void versions_step_all(struct scenario *s, char *const *args)
{
	versions_mix(s->sim, level_in_step(s, args[0]));
}

void versions_step_install(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		versions_install(host, level_in_step(s, args[1]));
}

/* ---- checks ---- */

void versions_marked(struct host *host, uint32_t level)
{
	if (level > host->config.level)
		sim_fail(host->sim, "%s has level %u, and was sent data of level %u", host->name,
			 host->config.level, level);
	if (host->store.storage.failed)
		return;
	host->sim->marks[MARK_UNMARKED] += level < host->store.level;
	host->store.level = level;
}

void versions_written(struct host *host, struct slice record)
{
	struct raft_record r;

	if (!host->store.storage.failed && raft_record_parse(record, &r) == 0 &&
	    r.type == RAFT_RECORD_ENTRY && r.entry.kind == RAFT_COMMAND &&
	    entry_level(r.entry.data) > level_of_number(host->store.level))
		sim_fail(host->sim, "%s: entry %ju is newer than its data folder's mark",
			 host->name, r.entry.index);
}

static const struct host *host_with_node(const struct sim *sim, const char *node_id)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (strcmp(host->node_id, node_id) == 0)
			return host;
	}
	return NULL;
}

/* Checks that the level was not held, and that each manager has passed a test run with a binary of
 * the new level. A host may have been downgraded an instant ago, so this considers only what it has
 * ever run. */
static void check_rise(struct sim *sim, const struct cluster *old)
{
	const struct raft_config *members = &sim->checks.config;

	sim->marks[MARK_LEVEL_ROSE]++;
	scenario_event(sim, "the swarm rises to level %u", state_level(&sim->checks.shadow));
	if (cluster_holds_level(&old->spec))
		sim_fail(sim, "the level rises although it is held");
	for (uint32_t i = 0; i < members->count; i++) {
		const struct host *host = seen_host(sim, members->members[i].id);

		if (host && host->binary.settled_level < state_level(&sim->checks.shadow))
			sim_fail(sim, "the level rises before %s has passed a trial", host->name);
	}
}

static void check_new_setting(struct sim *sim, const struct task *t, const struct task *old)
{
	const struct container_spec *c = t->spec.container_spec;
	const struct host *host = t->node_id ? host_with_node(sim, t->node_id) : NULL;

	if (!c || !c->dns_config || !c->dns_config->options.count || !host ||
	    t->status.state != TASK_ASSIGNED || (old && old->status.state == TASK_ASSIGNED))
		return;
	sim->marks[MARK_NEW_SETTING]++;
	if (host->binary.top_level <= old_level)
		sim_fail(sim, "task %s is placed on %s, which would ignore a setting", t->meta.id,
			 host->name);
}

void versions_changed(struct sim *sim, const struct change *change)
{
	const struct cluster *old = change->old, *now = change->object;

	if (migrations_is_aging())
		return;
	migrations_changed(sim, change);
	if (change->kind == OBJECT_CLUSTER && old && now && now->level < old->level)
		sim_fail(sim, "the swarm's level falls");
	if (change->kind == OBJECT_CLUSTER && old && now && now->level > old->level)
		check_rise(sim, old);
	if (change->kind == OBJECT_TASK && change->object && sim->plan.is_mixed)
		check_new_setting(sim, change->object, change->old);
}
