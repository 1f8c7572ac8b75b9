/* The state machine of model/volume.h, for a set of volumes with one home. Implements the moves
 * part of private.h. */
#include "applets/manager/volumes/private.h"
#include <string.h>
#include "model/session.h"

#define RETRY_NS      (10 * SECOND_NS) /* after a failure, until the swarm tries again by itself */
#define MOVE_TRIES_NS (10 * SECOND_NS) /* a move ends when its copies have failed for so long */

static const char *home_id_of(const struct volume_set *g)
{
	return volume_home(g->members[0])->node_id;
}

static const char *host_with_id(const struct state *s, const char *id)
{
	return bound_host(s, &(struct volume_holder){ .node_id = id });
}

static int is_node_lost(const struct node *n)
{
	return !n || n->status.state == NODE_DOWN;
}

static int fits_all_tasks(const struct volume_set *g, const struct node *n)
{
	for (uint32_t i = 0; i < g->task_count; i++) {
		if (!bound_fits(g->turn->state, bound_spec(g->turn->state, g->tasks[i]), n))
			return 0;
	}
	return n != NULL;
}

/* Returns a task on the home that may write to a member, or NULL. */
static const struct task *find_set_writer(const struct volume_set *g)
{
	const struct task *t = NULL;

	for (uint32_t i = 0; i < g->count && !t; i++)
		t = bound_writer(g->turn->state, g->members[i]->meta.id, home_id_of(g));
	return t;
}

static void begin_generation(struct volume_set *g)
{
	uint64_t next = 0;

	for (uint32_t i = 0; i < g->count; i++)
		next = edits_next_generation(g->turn, g->members[i], next);
	for (uint32_t i = 0; i < g->count; i++)
		edits_begin(g->members[i], next);
}

/* err NULL: forgets the last failure. */
static void note_failure(struct volume_set *g, const char *err)
{
	for (uint32_t i = 0; i < g->count; i++) {
		g->members[i]->err = err;
		g->members[i]->failed_at = err ? g->turn->wall_ns : 0;
	}
	if (err)
		effects_log(g->turn->fx, LOG_WARNING, "volume %s: %s", g->members[0]->name, err);
}

/* Returns 1 if the last failure is too recent for another attempt. */
static int must_rest(struct volume_set *g)
{
	int64_t until = time_after(g->members[0]->failed_at, RETRY_NS);

	if (!g->members[0]->err || g->turn->wall_ns >= until)
		return 0;
	volume_control_wake(g->control, until);
	return 1;
}

/* Makes the node that keeps this copy the home. A copy that is not final lacks the last writes of
 * a lost home. */
static void hand_over(struct volume_set *g, const struct volume_copy *copy)
{
	const char *from = home_id_of(g);
	int cause = bound_is_up(g->turn->state, from) ? LOSS_VANISHED : LOSS_FAILOVER;

	for (uint32_t i = 0; i < g->count; i++) {
		struct volume *v = g->members[i];

		edits_arrive(g->turn, v, g->members[0]->folder, copy->generation);
		v->arrival->from = from;
		v->arrival->loss = v->loss;
		v->arrival->step = copy->step;
		if (!copy->is_final)
			edits_note_loss(g->turn, v, cause, copy->copied_at);
		edits_set_home(g->turn, v, copy->peer);
		v->move = NULL;
		v->import = NULL;
	}
	begin_generation(g);
	note_failure(g, NULL);
	effects_log(g->turn->fx, LOG_INFO, "volume %s moves to %s", g->members[0]->name,
		    host_with_id(g->turn->state, copy->peer));
}

/* ---- arrivals ---- */

struct progress {
	int is_done;
	int may_have_started; /* a task may write to the new content already */
	const char *err;
	uint64_t causes;
};

/* A node of level 1 unpacks a copy only for a task, and tells only of that task. */
static void ask_tasks(const struct volume_set *g, const struct volume *v, struct progress *p)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(g->turn->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!t->copy || t->copy->generation != v->generation || !t->node_id)
			continue;
		if (copies_move_has_failed(t)) {
			p->err = t->status.err ? t->status.err : "its task was rejected";
			p->causes = causes_of_status(&t->status);
		}
		p->is_done |=
			t->running_at || (task_ended_by_itself(t) && !copies_move_has_failed(t));
		p->may_have_started |= task_occupies_node(t);
	}
}

static struct progress progress_of(const struct volume_set *g, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct copy_news *n = copies_find_news(g->control, v, home->node_id);
	struct progress p = { .is_done = home->generation >= v->generation };

	if (n && n->causes && strcmp(n->ticket, v->meta.id) == 0) {
		p.err = arena_str(g->turn->arena, slice_of(n->err));
		p.causes = n->causes;
	}
	ask_tasks(g, v, &p);
	return p;
}

static int is_import_arriving(const struct volume *v)
{
	return v->import && slice_is(slice_of(v->arrival->folder), v->import);
}

static void end_arrivals(struct volume_set *g)
{
	struct volume_copy *copy = g->members[0]->copy;

	for (uint32_t i = 0; i < g->count; i++) {
		struct volume *v = g->members[i];

		if (!v->arrival)
			continue;
		if (is_import_arriving(v) && copy && (copy->lost_at || v->arrival->from))
			edits_displace_copy(g->turn, v);
		else if (is_import_arriving(v) && copy) /* no failover may undo the import */
			*copy = (struct volume_copy){ .peer = copy->peer };
		else if (copy && slice_is(slice_of(copy->peer), home_id_of(g)))
			*copy = (struct volume_copy){ .peer = v->arrival->from };
		if (is_import_arriving(v)) {
			v->is_released &= !g->task_count;
			v->loss = NULL;
			v->import = NULL;
		}
		v->arrival = NULL;
	}
	if (copy)
		copy->is_final = copy->is_only = 0;
	note_failure(g, NULL);
}

static void undo_arrivals(struct volume_set *g, const char *from, const struct progress *p)
{
	const char *target = home_id_of(g);

	for (uint32_t i = 0; i < g->count; i++) {
		struct volume *v = g->members[i];

		if (!v->arrival || !slice_is(slice_of(v->arrival->from), from))
			continue; /* it has joined the set since, and its data is on the target */
		if (v->loss && strcmp(from, target) != 0) /* else the copy may be unpacked */
			v->loss = v->arrival->loss;
		edits_return_home(g->turn, v);
		v->move = NULL;
	}
	begin_generation(g);
	note_failure(g, arena_printf(g->turn->arena, "the move to %s is undone: %s",
				     host_with_id(g->turn->state, target), p->err));
}

static void fail_arrival(struct volume_set *g, struct volume *v, const struct progress *p)
{
	const struct state *s = g->turn->state;
	struct volume_copy *copy = g->members[0]->copy;
	int is_hopeless = !state_node(s, home_id_of(g)) || (p->causes & CAUSE_COPY_LOST);

	if (copy && is_hopeless && !is_import_arriving(v) &&
	    slice_is(slice_of(copy->peer), home_id_of(g)))
		copy->copied_at = copy->is_final = 0;
	if (is_import_arriving(v)) {
		if (v->arrival->from)
			edits_return_home(g->turn, v);
		v->import = NULL;
		v->arrival = NULL;
		note_failure(g, arena_printf(g->turn->arena, "the import has failed: %s", p->err));
	} else if (v->arrival->from && (is_hopeless || state_node(s, v->arrival->from))) {
		undo_arrivals(g, v->arrival->from, p);
	} else if (is_hopeless) {
		edits_raise_mark(v, v->generation, 0);
		volume_home(v)->err = MISSING_GONE;
		v->arrival = NULL;
		v->loss = NULL;
	} else if (!v->err) {
		note_failure(g, p->err);
		(void)must_rest(g);
	} else if (!must_rest(g)) {
		note_failure(g, p->err);
		begin_generation(g); /* a new duty */
	}
}

/* Returns why the node cannot give up or replace its data of v's name, or NULL. */
static const char *find_own_user(const struct volume_set *g, const struct volume *v,
				 const char *node_id)
{
	const struct state *s = g->turn->state;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		uint32_t n = 0;

		while (n < g->task_count && g->tasks[n] != t)
			n++;
		if (n == g->task_count && task_is_active(t) && task_occupies_node(t) &&
		    strcmp(t->node_id, node_id) == 0 && state_service(s, t->service_id))
			return arena_printf(g->turn->arena, "service %s uses it on each node",
					    t->service_name);
	}
	return NULL;
}

static int is_set_arrived(const struct volume_set *g)
{
	for (uint32_t i = 0; i < g->count; i++) {
		if (g->members[i]->arrival && !progress_of(g, g->members[i]).is_done)
			return 0;
	}
	return 1;
}

/* All end together, so that all can be undone. */
static void run_arrivals(struct volume_set *g)
{
	const struct node *home = state_node(g->turn->state, home_id_of(g));

	if (is_set_arrived(g)) {
		end_arrivals(g);
		return;
	}
	for (uint32_t i = 0; i < g->count; i++) {
		struct progress p = { 0 };

		ask_tasks(g, g->members[i], &p);
		if (p.is_done)
			g->members[i]->arrival = NULL; /* undoing it would lose a task's writes */
	}
	for (uint32_t i = 0; i < g->count; i++) {
		struct volume *v = g->members[i];
		struct progress p =
			v->arrival ? progress_of(g, v) : (struct progress){ .is_done = 1 };

		if (p.is_done || (p.may_have_started && home))
			continue;
		if (!p.err && is_node_lost(home) &&
		    (!home || state_node(g->turn->state, v->arrival->from)))
			p.err = home ? "that node is down" : "that node was removed";
		if (!p.err && home && find_own_user(g, v, home->meta.id))
			p.err = arena_printf(g->turn->arena,
					     "%s, and its task there must end first",
					     find_own_user(g, v, home->meta.id));
		if (!p.err && v->err && !is_import_arriving(v) && !v->arrival->from &&
		    !is_node_lost(home))
			p.err = v->err;
		if (p.err) {
			fail_arrival(g, v, &p);
			return;
		}
	}
}

/* ---- copies ---- */

const char *moves_ticket(struct arena *a, const struct volume *v)
{
	return arena_printf(a, "%s.%ju", v->meta.id, v->turn);
}

/* A copy's step shows that the home has had that mark. n may be NULL. */
static void learn_from_copy(struct volume_set *g, const struct copy_news *n)
{
	for (uint32_t i = 0; n && n->step && i < g->count; i++)
		edits_raise_mark(g->members[i], n->generation, n->step);
}

static void take_set_news(struct volume_set *g, struct volume_copy *copy)
{
	const struct volume *first = g->members[0];
	const struct copy_news *n = copies_find_news(g->control, first, copy->peer);

	learn_from_copy(g, n);
	learn_from_copy(g, copies_find_news(g->control, first, home_id_of(g)));
	if (!n || (n->is_final && strcmp(n->ticket, moves_ticket(g->turn->arena, first)) != 0))
		return;
	if (!n->causes && strcmp(n->ticket, first->meta.id) == 0)
		return; /* the peer has removed its own volume of that name */
	/* A draft is no copy, and after a copy the target is not ready for the tasks' stop. */
	if (!n->causes && !n->is_final &&
	    n->is_draft != (copy != first->copy && bound_level(g->turn->state, copy->peer) &&
			    bound_level(g->turn->state, home_id_of(g))))
		return;
	if (!n->causes && !copy->is_final)
		copy->generation = n->generation;
	copies_take_news(g->turn->arena, n, n->is_final && !find_set_writer(g), copy);
}

static void need_folder(struct volume_set *g)
{
	char *id;

	if (g->members[0]->folder)
		return;
	id = arena_new(g->turn->arena, ID_LEN + 1);
	id_new(g->turn->rng, id);
	g->members[0]->folder = id;
}

static void keep_copy(struct volume_set *g, const struct node *home)
{
	struct volume *first = g->members[0];
	int is_ready = home->status.state == NODE_READY;
	int64_t wake_ns = 0;
	struct placing all;
	struct task next;

	if (g->task_count && is_ready && !g->settings.copy_every_ns)
		first->copy = NULL;
	if (g->task_count && g->settings.copy_every_ns && !first->copy)
		first->copy = arena_new(g->turn->arena, sizeof(*first->copy));
	if (!first->copy)
		return;
	need_folder(g);
	if (find_set_writer(g)) /* also a task that does not follow the volume */
		first->copy->is_final = 0;
	take_set_news(g, first->copy);
	first->copy->lost_at = 0;
	if (!is_ready || !g->task_count)
		return;
	next = *g->tasks[0];
	next.spec = *bound_spec(g->turn->state, &next);
	if (copies_need_peer(g->turn, &next.spec, g->settings.copy_wait_ns, first->copy,
			     &wake_ns) ||
	    strcmp(first->copy->peer, home->meta.id) == 0 ||
	    copies_is_full(g->control, first, first->copy->peer) ||
	    !fits_all_tasks(g, state_node(g->turn->state, first->copy->peer))) {
		placing_init(&all, g->turn);
		placing_group(&all, &next);
		for (struct candidate *c = all.nodes; c < all.nodes + all.node_count; c++) {
			if (copies_is_full(g->control, first, c->node->meta.id))
				c->filter = FILTER_CLOSED;
		}
		copies_choose_peer(&all, home, g->tasks, g->task_count, first->copy);
		if (!first->copy->peer) { /* a full node may get room */
			placing_group(&all, &next);
			copies_choose_peer(&all, home, g->tasks, g->task_count, first->copy);
		}
		placing_done(&all);
	}
	volume_control_wake(g->control, wake_ns);
}

/* ---- a lost home ---- */

const char *moves_forbid_failover(const struct pass *turn, const struct volume *v,
				  const struct settings *set, int64_t *until_ns)
{
	const struct node *home = state_node(turn->state, volume_home(v)->node_id);
	const struct volume_copy *copy = v->copy;
	const struct node *peer = copy ? state_node(turn->state, copy->peer) : NULL;
	int64_t lost_at;
	char wait[TIME_TEXT_MAX];

	if (!peer || !copy->copied_at)
		return "no copy exists";
	lost_at = copy->lost_at ? copy->lost_at : home ? home->meta.updated_at : 0;
	if (home && !copy->is_final) {
		if (set->copy_age_max_ns && lost_at - copy->copied_at > set->copy_age_max_ns)
			return "the copy is older than " COPY_AGE_LABEL;
		if (turn->wall_ns < time_after(lost_at, set->copy_wait_ns)) {
			*until_ns = time_after(lost_at, set->copy_wait_ns);
			duration_format(*until_ns - lost_at, wait);
			return arena_printf(turn->arena, "has %s to return", wait);
		}
	}
	if (bound_is_open(peer))
		return NULL;
	return arena_printf(turn->arena, "%s, which has the copy, takes no tasks",
			    host_with_id(turn->state, copy->peer));
}

static int is_intact(const struct volume_set *g, const struct volume *v)
{
	return bound_state(g->turn->state, v) != VOLUME_LOST;
}

/* Takes the intact members out of g. */
static void split_off_intact(struct volume_set *g)
{
	const struct volume first = *g->members[0];
	uint32_t lost = 0;

	for (uint32_t i = 0; i < g->count; i++) {
		g->members[i]->folder = first.folder;
		g->members[i]->copy = first.copy;
		if (!is_intact(g, g->members[i]))
			g->members[lost++] = g->members[i];
	}
	g->count = lost;
}

static int uses_intact_volume(const struct volume_set *g, const char *home)
{
	for (uint32_t i = 0; i < g->task_count; i++) {
		const struct list all = bound_volumes(g->turn->arena, g->turn->state, g->tasks[i]);

		for (uint32_t n = 0; n < all.count; n++) {
			const struct volume *v = state_volume(
				g->turn->state, LIST_AT(&all, struct mounted, n)->name);

			if (volume_home(v) && volume_home(v) == volume_holder(v, home) &&
			    is_intact(g, v))
				return 1;
		}
	}
	return 0;
}

/* If the home still has some members, the peer unpacks the others, which then move back. */
static void fail_over(struct volume_set *g)
{
	const struct volume_copy *copy = g->members[0]->copy;
	const char *home = home_id_of(g);
	int64_t until_ns = 0;

	if (moves_forbid_failover(g->turn, g->members[0], &g->settings, &until_ns)) {
		volume_control_wake(g->control, until_ns);
		return;
	}
	if (must_rest(g) || !fits_all_tasks(g, state_node(g->turn->state, copy->peer)))
		return;
	for (uint32_t i = 0; i < g->count; i++) {
		if (!is_intact(g, g->members[i]) &&
		    bound_writer(g->turn->state, g->members[i]->meta.id, copy->peer))
			return; /* the copy could not be unpacked under that task */
	}
	int is_split = node_level(state_node(g->turn->state, copy->peer)) >= VOLUMES_LEVEL;

	if (is_split)
		split_off_intact(g); /* a peer of level 1 unpacks only for a task */
	hand_over(g, copy);
	if (!is_split || !uses_intact_volume(g, home))
		return;
	g->members[0]->move = arena_new(g->turn->arena, sizeof(struct volume_move));
	g->members[0]->move->to = home;
}

/* Returns when the waiting task may start without its data; 0: never. */
static int64_t end_of_patience(const struct volume_set *g, const struct task *t,
			       const struct node *home)
{
	const struct state *s = g->turn->state;
	int64_t wait_ns =
		settings_of_service(&state_service(s, t->service_id)->spec).volume_wait_ns;
	int fits = home && bound_fits(s, &t->spec, home);

	if (t->status.state >= TASK_ASSIGNED || (fits && bound_is_open(home)))
		return 0;
	if (wait_ns >= 0)
		return time_after(t->meta.created_at, wait_ns);
	if (kept_has_folders(t->spec.container_spec))
		return 0;
	if (!mounted_may_leave(s))
		return 0;
	if (!fits)
		return t->meta.created_at;
	if (home->status.state != NODE_DOWN || home->spec.availability == AVAILABILITY_DRAIN)
		return 0;
	return time_after(home->meta.updated_at, HOME_WAIT_NS);
}

/* Returns a node other than the home that can take all tasks, or NULL. */
static const struct node *find_other_node(const struct volume_set *g, uint32_t level)
{
	const struct state *s = g->turn->state;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (bound_is_open(n) && node_level(n) >= level && fits_all_tasks(g, n) &&
		    strcmp(n->meta.id, home_id_of(g)) != 0)
			return n;
	}
	return NULL;
}

/* A copy is better than an empty volume. Without one, the swarm's setting alone gives up copied
 * data only when it is gone. is_missing: the home runs, but lacks members. */
static void leave_data(struct volume_set *g, const struct node *home, int is_missing)
{
	const struct volume *first = g->members[0];
	int64_t last = 0;

	if (!g->task_count || first->move || first->arrival ||
	    (first->copy &&
	     (first->copy->copied_at || (home && !is_missing && g->settings.volume_wait_ns < 0))))
		return;
	for (uint32_t i = 0; i < g->task_count; i++) {
		int64_t end = end_of_patience(g, g->tasks[i], is_missing ? NULL : home);

		if (!end)
			return;
		last = end > last ? end : last;
	}
	if (g->turn->wall_ns < last) {
		volume_control_wake(g->control, last);
		return;
	}
	if (!is_missing && !find_other_node(g, LEVEL_FIRST))
		return;
	for (uint32_t i = 0; i < g->count; i++) {
		if (is_missing && is_intact(g, g->members[i]))
			continue;
		edits_note_loss(g->turn, g->members[i], LOSS_WAITED, 0);
		g->members[i]->copy = NULL;
		volume_home(g->members[i])->standing = HOLDER_LEFT;
	}
}

/* ---- moves and imports ---- */

/* Returns 1 if that node has other data of a member's name, which may be newer. */
static int has_rival(const struct volume_set *g, const struct node *n)
{
	for (uint32_t i = 0; i < g->count; i++) {
		const struct volume_holder *h = volume_holder(g->members[i], n->meta.id);

		if (h && volume_is_rival(h))
			return 1;
	}
	return 0;
}

/* Returns the node to which the swarm moves the set by itself, or NULL. A copied set leaves a
 * node that is drained or unfit; services that share a volume need a node that fits them all. */
static const struct node *automatic_target(const struct volume_set *g, const struct node *home)
{
	const struct state *s = g->turn->state;
	const struct volume *first = g->members[0];
	const struct node *peer = first->copy ? state_node(s, first->copy->peer) : NULL;
	int fits = fits_all_tasks(g, home), fits_other_service = 0;

	if (fits && home->spec.availability != AVAILABILITY_DRAIN)
		return NULL;
	if (first->copy && (g->task_count || !first->is_released))
		return bound_is_open(peer) && fits_all_tasks(g, peer) ? peer : NULL;
	for (uint32_t i = 0; i < g->task_count; i++) {
		const struct service *service = state_service(s, g->tasks[i]->service_id);

		fits_other_service |= bound_fits(s, &service->spec.task_template, home);
	}
	if (fits || !fits_other_service || first->options.count)
		return NULL;
	return find_other_node(g, VOLUMES_LEVEL);
}

/* Returns why the set's data on that node cannot be replaced or taken away now, or NULL. */
static const char *find_obstacle(const struct volume_set *g, const struct node *n)
{
	const char *why = NULL;

	if (is_node_lost(n))
		return arena_printf(g->turn->arena, "%s is down",
				    bound_host(g->turn->state, volume_home(g->members[0])));
	for (uint32_t i = 0; i < g->count && !why; i++)
		why = find_own_user(g, g->members[i], n->meta.id);
	return why;
}

/* Each move takes its own final copy: a container outside the swarm may have written since the
 * peer's. */
static const char *advance_move(struct volume_set *g, struct volume_move *move)
{
	const struct node *target = state_node(g->turn->state, move->to);

	if (is_node_lost(target))
		return target ? "that node is down" : "that node was removed";
	if (find_obstacle(g, target))
		return find_obstacle(g, target);
	need_folder(g);
	if (!move->copy.peer)
		note_failure(g, NULL);
	move->copy.peer = move->to;
	take_set_news(g, &move->copy);
	if (move->copy.is_final && !find_set_writer(g)) {
		hand_over(g, &move->copy);
		return NULL;
	}
	move->failed_at = !move->copy.err ? 0 :
			  move->failed_at ? move->failed_at :
					    g->turn->wall_ns;
	if (!move->failed_at || move->is_automatic)
		return NULL;
	if (g->turn->wall_ns >= time_after(move->failed_at, MOVE_TRIES_NS))
		return move->copy.err;
	volume_control_wake(g->control, time_after(move->failed_at, MOVE_TRIES_NS));
	return NULL;
}

static void undo_move(struct volume_set *g, const char *why)
{
	note_failure(g, arena_printf(g->turn->arena, "the move to %s is undone: %s",
				     host_with_id(g->turn->state, g->members[0]->move->to), why));
	g->members[0]->move = NULL;
}

static void run_move(struct volume_set *g, const struct node *home)
{
	struct volume *first = g->members[0];
	const struct node *wanted = automatic_target(g, home);
	const char *err = find_obstacle(g, home);
	struct volume_move *move = first->move;

	if (wanted && has_rival(g, wanted))
		wanted = NULL;
	if (move && move->is_automatic &&
	    (!wanted || err || strcmp(wanted->meta.id, move->to) != 0))
		move = first->move = NULL;
	if (!move && wanted && !err && !must_rest(g)) {
		move = first->move = arena_new(g->turn->arena, sizeof(*move));
		*move = (struct volume_move){ .to = wanted->meta.id, .is_automatic = 1 };
	}
	if (move && (!move->to || strcmp(move->to, home_id_of(g)) == 0))
		move = first->move = NULL;
	if (!move)
		return;
	err = err ? err : advance_move(g, move);
	if (err)
		undo_move(g, err);
}

static void run_imports(struct volume_set *g, const struct node *home)
{
	const char *err = find_obstacle(g, home);

	g->members[0]->move = NULL;
	for (uint32_t i = 0; i < g->count; i++) {
		struct volume *v = g->members[i];

		if (err)
			v->import = NULL;
		if (!v->import || bound_writer(g->turn->state, v->meta.id, home_id_of(g)))
			continue;
		if (volume_is_missing(volume_home(v)) && g->members[0]->copy)
			g->members[0]->copy->lost_at = g->turn->wall_ns;
		edits_arrive(g->turn, v, v->import, ARCHIVE_GENERATION);
		begin_generation(g);
	}
	note_failure(g,
		     err ? arena_printf(g->turn->arena, "the import has failed: %s", err) : NULL);
}

/* The copy stays as it is: it may be all that remains. */
static void run_lost(struct volume_set *g, const struct node *home)
{
	struct volume *first = g->members[0];
	struct volume_copy *copy = first->copy;
	int is_missing = !is_node_lost(home);

	if (first->move && !first->move->is_automatic)
		undo_move(g, is_missing ? "its home lacks the data" : find_obstacle(g, home));
	for (uint32_t i = 0; i < g->count; i++)
		g->members[i]->move = NULL;
	if (copy) {
		take_set_news(g, copy);
		if (home && !copy->lost_at)
			copy->lost_at = is_missing ? g->turn->wall_ns : home->meta.updated_at;
		if (is_missing && copy->copied_at && !state_node(g->turn->state, copy->peer))
			copy->peer = home->meta.id; /* a sender keeps what it has sent */
		if (g->task_count)
			fail_over(g);
	}
	leave_data(g, home, is_missing);
}

void moves_run(struct volume_set *g)
{
	const struct node *home = state_node(g->turn->state, home_id_of(g));
	const struct volume *first = g->members[0];
	enum volume_state state = VOLUME_HOMELESS;

	/* After a restore, a volume is left alone until all nodes have said what they hold. */
	if ((first->era || g->control->era > 1) && first->era != g->control->era &&
	    inventory_awaited(g->control, g->turn))
		return;
	for (uint32_t i = 0; i < g->count; i++) {
		if (bound_state(g->turn->state, g->members[i]) > state)
			state = bound_state(g->turn->state, g->members[i]);
	}
	switch (state) {
	case VOLUME_HOMELESS: /* in no set: homes.c and pinning.c choose a home */
		break;
	case VOLUME_SETTLED:
	case VOLUME_MOVING:
		keep_copy(g, home);
		run_move(g, home);
		leave_data(g, home, 0);
		break;
	case VOLUME_LOST:
		run_lost(g, home);
		break;
	case VOLUME_IMPORTING:
		run_imports(g, home);
		break;
	case VOLUME_ARRIVING:
		run_arrivals(g);
		break;
	}
}
