/* Implements witness.h. */
#include "witness.h"
#include "volume_habits.h"
#include <assert.h>
#include "base/mem.h"
#include "check_affinity.h"
#include "check_tasks.h"
#include "check_volumes.h"
#include "check_wholes.h"
#include "engine.h"
#include "health.h"
#include "images.h"
#include "io/file.h"
#include "applets/lib/model/settings.h"
#include "scenario.h"

#define KNOWN_FAULTS "tests/known-faults.txt"

enum { WITNESS_TEXT_MAX = 16 << 20 };

static_assert((int)JUDGE_MACHINES == (int)HOSTS, "a machine's index is its host's number");

struct witness {
	int is_dismissed;
	struct judge_world world;
	struct judge *judge;
	struct buf text;
	/* The values at the last look, to notice what has ended and restarted since then. */
	uint64_t sessions[HOSTS], term;
	/* relay_lives: `life` of the manager's host to which each host is connected, when that
	 * session began */
	unsigned lives[HOSTS], relay_lives[HOSTS];
	int64_t clock_ns;
};

/* ---- verdicts ---- */

const char *witness_excuse_text(enum excuse excuse)
{
#define X(name, text) [name] = (text),
	static const char *const texts[EXCUSES] = { JUDGE_UNKNOWABLE(X) JUDGE_KNOWN_FAULTS(X) };
#undef X

	return texts[excuse];
}

static bool is_known_fault(struct sim *sim, const char *name)
{
	struct buf *list = &sim->witness->text;
	struct errmsg msg = { "" };

	buf_reset(list);
	if (file_read(KNOWN_FAULTS, WITNESS_TEXT_MAX, list, &msg) < 0)
		sim_fail(sim, "%s; run the simulator at the top of the tree", msg.text);
	for (struct slice rest = buf_slice(list); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (slice_is(slice_word(&line), name))
			return true;
	}
	return false;
}

static void hear_verdict(void *context, enum excuse excuse, const char *text)
{
	const char *reason = witness_excuse_text(excuse);
	struct sim *sim = context;

	if (sim->witness->is_dismissed)
		return;
	if (excuse == EXCUSE_NONE || (excuse > EXCUSE_FAULTS && !is_known_fault(sim, reason))) {
		check_tasks_trace(sim);
		sim_convict(sim, arena_printf(&sim->data, "judge: %s", text));
		return;
	}
	sim->excused[excuse]++;
	sim_trace(sim, "judge: %s; excused: %s", text, reason);
	if (excuse > EXCUSE_FAULTS)
		scenario_event(sim, "judge: %s (known fault %s)", text, reason);
}

static const char *show_health(void *context)
{
	struct sim *sim = context;

	buf_reset(&sim->witness->text);
	if (!health_of_leader(sim, &sim->witness->text))
		health_of_committed(sim, &sim->witness->text);
	return buf_str(&sim->witness->text);
}

static bool has_had_image(void *context, const char *name)
{
	struct sim *sim = context;

	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (images_has_had(host, slice_of(name)))
			return true;
	}
	return false;
}

/* ---- the world ---- */

static bool is_way_cut(const struct host *a, const struct host *b)
{
	return a->sim->cut[a->number][b->number] || a->sim->cut[b->number][a->number];
}

static bool reaches_leader(const struct host *host, const struct host *leader)
{
	const struct host *relay = host->is_worker ? host->agent.at : host;

	return leader && relay && host->worker_session && host_runs(relay) &&
	       (relay == host || relay->life == host->sim->witness->relay_lives[host->number]) &&
	       !relay->busy && !is_way_cut(host, relay) && !is_way_cut(relay, leader);
}

/* Returns the simulator's time of a stamp that the leader has made. */
static uint64_t time_of_stamp(struct sim *sim, int64_t stamp_ns)
{
	const struct host *leader = seen_leader(sim);
	const int64_t age_us = leader ? (host_wall_ns(leader) - stamp_ns) / 1000 : 0;

	return age_us > 0 && (uint64_t)age_us < sim->now_us ? sim->now_us - (uint64_t)age_us :
							      sim->now_us;
}

/* Updates the judge's view of the host. leader is NULL if no leader works. */
static void show_machine(struct witness *w, const struct host *host, const struct host *leader)
{
	const struct node *n = state_node(&host->sim->checks.shadow, host->node_id);
	struct judge_machine *m = &w->world.machines[host->number];

	m->name = host->name;
	m->node_id = host->node_id;
	m->volumes = &host->volumes;
	m->copies = &host->copies;
	m->is_member = n != NULL;
	m->is_ready = n && n->status.state == NODE_READY;
	if (n && n->status.state == NODE_DOWN && !m->is_down)
		m->down_us = time_of_stamp(host->sim, n->meta.updated_at);
	m->is_down = n && n->status.state == NODE_DOWN;
	m->is_active = n && n->spec.availability == AVAILABILITY_ACTIVE;
	m->is_drained = n && n->spec.availability == AVAILABILITY_DRAIN;
	m->role = n && n->spec.role == ROLE_MANAGER ? "manager" : "worker";
	m->is_full = host->is_full || host->is_tight || host->restore_error;
	if (!host_runs(host) || host->life != w->lives[host->number] || host->engine.away ||
	    engine_withholds(host, ""))
		m->broken_us = m->troubled_us = w->world.now_us;
	if (!host_runs(host) || !reaches_leader(host, leader) ||
	    host->worker_session != w->sessions[host->number])
		m->absent_us = m->troubled_us = w->world.now_us;
	if (host->worker_session != w->sessions[host->number] && host->agent.at)
		w->relay_lives[host->number] = host->agent.at->life;
	w->lives[host->number] = host->life;
	w->sessions[host->number] = host->worker_session;
}

/* Returns the leader if it has led since the last look, and reaches the other managers. */
static const struct host *find_working_leader(struct sim *sim)
{
	const struct host *leader = seen_leader(sim);
	struct witness *w = sim->witness;
	const uint64_t term = w->term;
	uint32_t reached = 0;

	if (!leader)
		return NULL;
	w->term = leader->led_term;
	if (w->clock_ns != leader->wall_ns)
		w->world.clock_jump_us = sim->now_us;
	w->clock_ns = leader->wall_ns;
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++)
		reached += host_runs(host) && !host->is_worker && !is_way_cut(host, leader) &&
			   !host->store.storage.failed && !host->store.disk_hangs;
	return term == w->term && host_runs(leader) && 2 * reached > sim->checks.config.count ?
		       leader :
		       NULL;
}

struct judge *witness_judge(struct sim *sim)
{
	sim->witness->world.now_us = sim->now_us;
	/* Refresh the lists of containers: their first elements may have been freed since the last
	 * look. */
	for (int i = 0; i < HOSTS; i++)
		sim->witness->world.machines[i].containers = sim->hosts[i].engine.containers;
	return sim->witness->judge;
}

static void show_world(struct sim *sim)
{
	const struct cluster *c = state_cluster(&sim->checks.shadow);
	const struct host *leader = find_working_leader(sim);
	struct witness *w = sim->witness;

	w->world.lets_tasks_leave =
		c && slice_is(slice_of(labels_get(&c->spec.labels, VOLUMES_LABEL)), "leave");
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++)
		show_machine(w, host, leader);
}

struct judge *witness_look(struct sim *sim)
{
	struct judge *judge = witness_judge(sim);

	show_world(sim);
	judge_look(judge);
	return judge;
}

void witness_mishap(struct host *host)
{
	struct judge_machine *m = &host->sim->witness->world.machines[host->number];

	m->broken_us = m->troubled_us = host->sim->now_us;
}

bool witness_was_troubled(const struct host *host, uint64_t within_us)
{
	return host->sim->witness->world.machines[host->number].troubled_us + within_us >
	       host->sim->now_us;
}

/* ---- events ---- */

/* Passes the service's spec to the judge. s is NULL if the service was removed. */
static void show_service_spec(struct sim *sim, const char *id, const struct service *s)
{
	struct buf *text = &sim->witness->text;
	struct json_writer w;

	buf_reset(text);
	json_begin(&w, text);
	if (s)
		model_encode(&w, &service_spec_table, MODEL_API, &s->spec);
	sim_trace(sim, "spec: %s %s", id, s ? buf_str(text) : "is removed");
	judge_service(witness_judge(sim), id, buf_slice(text));
}

static void show_new_copy(struct sim *sim, const struct volume *old, const struct volume *v)
{
	const struct host *peer = v->copy ? check_volumes_host(sim, v->copy->peer) : NULL;
	const int is_final = v->copy && v->copy->is_final;

	if (is_final != (old->copy && old->copy->is_final))
		judge_copy_called_final(witness_judge(sim), v->name, is_final);
	if (peer && old->copy && v->copy->copied_at > check_volumes_last_copy(old)->copied_at)
		judge_copy_shown(witness_judge(sim), v->name, peer->number);
}

void witness_changed(struct sim *sim, const struct change *change)
{
	if (sim->witness->is_dismissed)
		return;
	check_affinity_changed(sim, change);
	check_wholes_changed(sim, change);
	if (change->kind == OBJECT_TASK) {
		const struct task *old = change->old, *t = change->object;

		if (t && t->status.state >= TASK_ASSIGNED &&
		    !(old && old->status.state >= TASK_ASSIGNED))
			judge_placed(witness_judge(sim), t->meta.id, t->slot);
	} else if (change->kind == OBJECT_VOLUME && change->old && change->object) {
		show_new_copy(sim, change->old, change->object);
	} else if (change->kind == OBJECT_VOLUME && change->old) {
		judge_copy_called_final(witness_judge(sim),
					((const struct volume *)change->old)->name, 0);
	} else if (change->kind == OBJECT_SERVICE) {
		const struct service *old = change->old, *s = change->object;

		if (old && s && model_equal(&service_spec_table, &old->spec, &s->spec))
			return;
		witness_look(sim);
		show_service_spec(sim, change->id, s);
		witness_look(sim);
	} else if (change->kind == OBJECT_NODE || change->kind == OBJECT_CLUSTER) {
		/* Let the judge look first at the nodes and settings as they were before this
		 * change. */
		judge_look(witness_judge(sim));
		witness_look(sim);
	}
}

void witness_restored(struct sim *sim, uint64_t backup_us)
{
	judge_restored(witness_judge(sim), backup_us);
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_SERVICE); e;
	     e = map_next(e))
		show_service_spec(sim, e->key.data, state_entry(e));
	witness_look(sim);
}

bool witness_is_settled(struct sim *sim, char why[256])
{
	const char *amiss = judge_find_unsettled(witness_look(sim));

	if (amiss)
		check_explain(why, "judge: %s", amiss);
	return !amiss;
}

/* Makes the host idle or busy. The highest bits of the plan's habits choose the 15-second periods
 * in which it writes, about one in four. */
static void follow_idle_habit(struct host *host)
{
	enum { FIRST_BIT = 32, PHASES = 16, PHASE_S = 15 };
	const uint64_t habits = host->sim->plan.habits;
	const uint64_t phase =
		(host->sim->now_us / SECOND / PHASE_S + (uint64_t)host->number) % PHASES;

	if (habits >> HABIT_IDLE & 1)
		host->is_idle = (habits >> (FIRST_BIT + 2 * phase) & 3) != 0;
}

static void witness_each_second(struct sim *sim, struct happening *h)
{
	(void)h;
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		follow_idle_habit(host);
		for (const struct container *c = host->engine.containers; c && !host->is_idle;
		     c = c->next)
			contents_write(host, c);
	}
	judge_read_health(witness_look(sim));
	if (!sim->witness->is_dismissed) {
		check_affinity_look(sim);
		check_wholes_look(sim);
	}
	sim_at(sim, SECOND, witness_each_second, NULL);
}

void witness_init(struct sim *sim)
{
	struct witness *w = mem_new(sizeof(*w));

	sim->witness = w;
	w->world = (struct judge_world){ .context = sim,
					 .ask_health = show_health,
					 .has_had_image = has_had_image,
					 .hear = hear_verdict };
	w->judge = judge_new(&w->world);
	buf_init(&w->text, WITNESS_TEXT_MAX);
	show_world(sim);
	sim_at(sim, SECOND, witness_each_second, NULL);
}

void witness_dismiss(struct sim *sim)
{
	sim->witness->is_dismissed = 1;
}

void witness_done(struct sim *sim)
{
	judge_free(sim->witness->judge);
	buf_done(&sim->witness->text);
	mem_free(sim->witness);
}
