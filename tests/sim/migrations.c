/* Implements migrations.h. */
#include "migrations.h"
#include <string.h>
#include "applets/lib/model/settings.h"
#include "applets/manager/migrate/steps.h"
#include "applets/manager/private.h"
#include "applets/manager/state/mounted.h"

enum { AGING_US = 2 * SECOND, AGING_ROUNDS = 5, CUT_US = 5 * SECOND };

/* The plan of the scenario that is running. */
static struct {
	bool is_aging_due, is_aging;
	uint64_t level; /* the level of the aged data */
	uint64_t faults_left;
	uint64_t struck_term; /* the term of the last leader that has failed */
	uint64_t seen_index; /* the log index of the last change */
} planned;

/* ---- the state of level 6 ---- */

/* Returns the cluster object as the old level stored it. Level 6 has no encryption of the whole
 * swarm, and level 1 also has none of the initial labels. */
static struct cluster age_cluster(const struct state *s, struct arena *a)
{
	const struct labels *stored = &state_cluster(s)->spec.labels;
	struct cluster c = *state_cluster(s);

	c.level = planned.level == LEVEL_FIRST ? 0 : planned.level;
	c.spec.labels = (struct labels){};
	for (uint32_t i = 0; i < stored->count && planned.level != LEVEL_FIRST; i++) {
		if (strcmp(stored->items[i].key, ENCRYPTION_LABEL) != 0)
			c.spec.labels = labels_with(a, &c.spec.labels, stored->items[i].key,
						    stored->items[i].value);
	}
	return c;
}

static void age_networks(const struct state *s, struct txn *txn)
{
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		struct network n = *(const struct network *)state_entry(e);

		n.is_made_for_tunnel = 0;
		txn_put(txn, OBJECT_NETWORK, &n);
	}
}

static void age_to_level_6(const struct state *s, struct txn *txn)
{
	age_networks(s, txn);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		struct service service = *(const struct service *)state_entry(e);

		service.is_confined = 0;
		service.needs_whole_backup = 0;
		txn_put(txn, OBJECT_SERVICE, &service);
	}
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		struct volume v = *(const struct volume *)state_entry(e);

		v.stacks = (struct strings){};
		txn_put(txn, OBJECT_VOLUME, &v);
	}
}

/* ---- the state of level 1 ---- */

static void age_nodes(const struct state *s, struct txn *txn)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		struct node n = *(const struct node *)state_entry(e);

		n.description.level = n.counted_era = 0;
		txn_put(txn, OBJECT_NODE, &n);
	}
}

/* Stores the service as level 6 did, where a service without replicas recorded the home of its
 * volume. */
static void age_service(const struct state *s, struct service service, struct txn *txn)
{
	const struct task slot = mounted_slot_task(&service, 1);
	const struct list all = mounted_by_task(&txn->arena, &slot);
	const struct volume *v =
		all.count ? state_volume(s, LIST_AT(&all, struct mounted, 0)->name) : NULL;

	if (!v || *service.spec.mode.replicated->replicas)
		return;
	service.homes = strings_with(&txn->arena, &service.homes, volume_home(v)->node_id);
	txn_put(txn, OBJECT_SERVICE, &service);
}

static void age_to_level_1(const struct state *s, struct txn *txn)
{
	age_networks(s, txn);
	age_nodes(s, txn);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e))
		age_service(s, *(const struct service *)state_entry(e), txn);
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		txn_remove(txn, OBJECT_VOLUME, v->meta.id, v->meta.version);
	}
}

/* ---- the step ---- */

static void age_state(const struct state *s, struct txn *txn)
{
	const struct cluster c = age_cluster(s, &txn->arena);

	txn_put(txn, OBJECT_CLUSTER, &c);
	if (planned.level == LEVEL_FIRST)
		age_to_level_1(s, txn);
	else
		age_to_level_6(s, txn);
}

static void propose_aging(struct step *step)
{
	struct slice entry;
	uint64_t index;
	struct txn txn;

	txn_init(&txn, step->m->time_ns);
	age_state(&step->m->state, &txn);
	planned.is_aging_due =
		txn_finish(&txn, &entry) < 0 || step_propose(step, entry, &index) < 0;
	txn_done(&txn);
}

static void set_safe_mode(struct sim *sim, int is_on)
{
	for (int i = 0; i < sim->host_count; i++)
		sim->hosts[i].config.is_safe_mode = is_on;
}

void migrations_age(struct scenario *s, char *const *args)
{
	struct sim *sim = s->sim;

	memset(&planned, 0, sizeof(planned));
	if (slice_to_u64(slice_of(args[0]), LEVEL_OF_0_7, &planned.level) < 0 ||
	    (planned.level != LEVEL_FIRST && planned.level != LEVEL_OF_0_7)) {
		errmsg_set(&s->error, 0, "only the levels 1 and 6 can be imitated");
		return;
	}
	planned.is_aging = planned.is_aging_due = true;
	/* so the leader makes no further changes in response to the old data */
	set_safe_mode(sim, 1);
	for (int i = 0; i < AGING_ROUNDS && state_level(&sim->checks.shadow) != planned.level; i++)
		sim_pass(sim, AGING_US); /* a lone manager may take no step for seconds */
	if (state_level(&sim->checks.shadow) != planned.level)
		errmsg_set(&s->error, 0, "no leader has stored the old data");
	for (struct host *host = sim->hosts; host < sim->hosts + sim->host_count; host++) {
		if (host->up && !host->is_worker)
			host_crash_for(host, 0, NEVER_US);
	}
	set_safe_mode(sim, 0);
	planned.is_aging = planned.is_aging_due = false;
}

bool migrations_is_aging(void)
{
	return planned.is_aging;
}

/* ---- faults ---- */

void migrations_plan_faults(struct scenario *s, char *const *args)
{
	if (slice_to_u64(slice_of(args[0]), UINT32_MAX, &planned.faults_left) < 0)
		errmsg_set(&s->error, 0, "%s is no number", args[0]);
}

static void cut_from_managers(struct sim *sim, const struct host *host, uint8_t is_cut)
{
	for (int i = 0; i < sim->host_count; i++) {
		if (i != host->number && !sim->hosts[i].is_worker)
			sim->cut[host->number][i] = sim->cut[i][host->number] = is_cut;
	}
}

static void end_cut(struct sim *sim, struct happening *h)
{
	cut_from_managers(sim, h->host, 0);
}

static void strike_leader(struct sim *sim, struct happening *h)
{
	enum { CRASH, POWER_CUT, PARTITION, KINDS };
	const uint64_t kind = rng_below(&sim->rng, KINDS);

	scenario_event(sim, "a leader fails while it migrates");
	if (kind != PARTITION) {
		host_crash(h->host, kind == POWER_CUT, "while it migrates");
		return;
	}
	cut_from_managers(sim, h->host, 1);
	sim_at_host(h->host, 1, CUT_US, end_cut, NULL);
}

void migrations_stepped(struct host *host, const struct event *ev, struct effects *fx)
{
	struct manager *m = host->manager;
	struct sim *sim = host->sim;

	if (!m->lead)
		return;
	if (planned.is_aging_due && !leadership_has_txn(m->lead))
		propose_aging(&(struct step){ .m = m, .ev = ev, .fx = fx });
	if (!planned.faults_left || !m->lead->is_migrating || !m->lead->own_index)
		return;
	if (m->raft.hard.term == planned.struck_term || m->lead->own_index == planned.seen_index)
		return;
	planned.seen_index = m->lead->own_index;
	if (rng_chance(&sim->rng, 1, 4))
		return;
	planned.struck_term = m->raft.hard.term;
	planned.faults_left--;
	/* Let the leader fail after a random delay. If it fails at once, its last change is usually
	 * lost; if it fails slightly later, the change is committed. */
	sim_at_host(host, 0, rng_below(&sim->rng, 4) * 200 * US, strike_leader, NULL);
}

/* ---- checks ---- */

static bool has_same_fate(const struct task *old, const struct task *now)
{
	return old && now && slice_equal(slice_of(old->node_id), slice_of(now->node_id)) &&
	       old->desired_state == now->desired_state;
}

bool migrations_find_nothing(const struct sim *sim)
{
	struct rng rng = sim->rng;
	struct effects fx;
	struct txn txn;
	struct pass pass = {
		.state = &sim->checks.shadow,
		.rng = &rng,
		.arena = &txn.arena,
		.wall_ns = sim->checks.shadow.time_ns,
		.txn = &txn,
		.fx = &fx,
	};

	effects_init(&fx);
	txn_init(&txn, pass.wall_ns);
	const bool is_done = migrate_run(&(struct migration){ 0 }, &pass);

	txn_done(&txn);
	effects_done(&fx);
	return is_done;
}

void migrations_changed(struct sim *sim, const struct change *change)
{
	const struct state *s = &sim->checks.shadow;
	const struct cluster *old = change->old, *now = change->object;

	if (change->kind == OBJECT_CLUSTER && old && now && old->level < LEVEL_OLDEST &&
	    now->level > old->level && !migrations_find_nothing(sim))
		sim_fail(sim, "the level rises before the old data is converted");
	if (change->kind != OBJECT_TASK || !state_cluster(s) || state_level(s) >= LEVEL_OLDEST)
		return;
	if (!has_same_fate(change->old, change->object))
		sim_fail(sim, "a leader has started, moved or ended a task on unconverted data");
}
