/* The rules about copies on other machines. Implements the spares part of private.h. */
#include "private.h"

#define FAILOVER_US (15 * SECOND_US) /* the swarm pauses for 10 s after a failure */

static bool is_spare_on_disk(const struct judge *j, const struct history *h, const struct spare *p)
{
	const struct judge_machine *m = &j->world->machines[p->machine];

	for (struct map_entry *e = map_first(m->copies); e; e = map_next(e)) {
		const struct content_copy *copy = e->value;
		const struct content *copied = content_in_copy(copy, h->name);

		if (copied && copied->last == p->last &&
		    (copy->at_us >= p->taken_us || copy->confirmed_us >= p->taken_us))
			return m->is_member && !m->is_full;
	}
	return false;
}

static bool is_spare_usable(const struct judge *j, const struct history *h, const struct spare *p)
{
	return !p->was_unwanted && !p->was_unpacked && p->machine != h->home &&
	       content_includes(h->newest, p->last) && is_spare_on_disk(j, h, p);
}

/* The search stops at an unusable copy, even if that copy is not known to be reported. The leader
 * may have heard of it, and would then have forgotten the earlier copies. */
const struct spare *spares_best(const struct judge *j, const struct history *h)
{
	for (const struct spare *p = h->spares; p && is_spare_usable(j, h, p); p = p->before) {
		if (p->is_reported)
			return p;
	}
	return NULL;
}

/* The manual promises that a copy is at most one interval old, if copying takes less than a quarter
 * of the interval. */
bool spares_are_stale(const struct judge *j, const struct history *h)
{
	const uint64_t every_us = specs_interval_us(j, h);
	const struct spare *p = h->spares;
	int has_peer = 0;

	if (!every_us || !h->is_followed || !judge_writer(j, h->home, h))
		return false;
	for (int m = 0; m < JUDGE_MACHINES; m++)
		has_peer |= m != h->home && specs_admit(j, h, m) && !j->world->machines[m].is_full;
	return has_peer && !(p && p->taken_us + every_us + every_us / 4 >= j->world->now_us &&
			     content_includes(h->newest, p->last) && is_spare_on_disk(j, h, p));
}

static void add_spare(struct judge *j, struct history *h, int machine,
		      const struct content_copy *copy)
{
	const struct content *copied = content_in_copy(copy, h->name);
	struct spare *p = arena_new(&j->arena, sizeof(*p));

	*p = (struct spare){ h->spares,	  copied ? copied->last : NULL,	 machine,
			     copy->at_us, .stored_us = j->world->now_us, .lacks_volume = !copied };
	p->volume_count = copy->count;
	h->spares = p;
}

/* Records the copy also for the volumes that are used together with the copied ones, but had no
 * data yet. */
static void add_empty_spares(struct judge *j, int machine, const struct content_copy *copy)
{
	const struct history *first = judge_history(j, copy->volumes[0].name);

	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		struct history *h = e->value;

		if (!content_in_copy(copy, h->name) && specs_may_share_copy(j, h, first) &&
		    (!h->is_followed || h->grants[PERMIT_AFRESH].at_us ||
		     h->grants[PERMIT_COMMAND].at_us || h->forked_us >= copy->at_us))
			add_spare(j, h, machine, copy);
	}
}

/* Returns true if the machine has received that copy, and its data was not given up since. */
static bool must_keep_copy(const struct history *h, int machine, const struct write *last)
{
	const struct spare *p = h->spares;

	while (p && (p->last != last || p->machine != machine))
		p = p->before;
	return p && h->is_followed && h->forked_us < p->taken_us && h->hushed_us < h->placed_us &&
	       !h->grants[PERMIT_AFRESH].at_us && !h->grants[PERMIT_WAITED].at_us;
}

void spares_claimed(struct judge *j, const struct history *h, int machine)
{
	struct spare *p = h->spares;

	while (p && p->machine != machine)
		p = p->before;
	if (p)
		p->is_shown = 1;
	/* The swarm must honour what it shows: at least the first copy that this peer has got. */
	if (p && p == h->spares && !(p->before && p->before->machine == machine))
		p->is_reported = 1;
	if (!p && h->is_followed && !h->lost_us && machine != h->home && !j->restored_us)
		judge_rule(j, EXCUSE_NONE,
			   "the swarm shows a copy of volume %s that %s has never got", h->name,
			   j->world->machines[machine].name);
}

void spares_sent(struct judge *j, const struct history *h, int machine)
{
	if (!(h->admitted >> machine & 1))
		judge_rule(j, EXCUSE_NONE, "volume %s is sent to %s, which its services exclude",
			   h->name, j->world->machines[machine].name);
}

/* Checks that no task was placed while the volume's copy was called up to date. A placed task may
 * write and end before the managers hear of it, and a move would then trust the outdated copy. */
void spares_start(struct judge *j, const struct history *h, int machine, const struct container *c)
{
	const uint64_t placed_us = judge_placement(j, c).at_us;

	if (h->is_followed && machine == h->home && placed_us > h->free_us &&
	    j->restored_us < h->final_us && h->final_us < placed_us && placed_us < h->reopened_us)
		judge_rule(j, EXCUSE_NONE,
			   "%s was placed on volume %s, and the copy still counted as up to date",
			   c->name, h->name);
}

void spares_received(struct judge *j, int machine, const struct content_copy *old,
		     const struct content_copy *copy)
{
	add_empty_spares(j, machine, copy);
	for (uint32_t i = 0; i < copy->count; i++) {
		struct history *h = judge_history(j, copy->volumes[i].name);
		const struct content *replaced = content_in_copy(old, h->name);

		add_spare(j, h, machine, copy);
		if (replaced && !content_includes(copy->volumes[i].last, replaced->last) &&
		    must_keep_copy(h, machine, replaced->last))
			judge_rule(j, EXCUSE_NONE,
				   "older data replaces the copy of volume %s on %s", h->name,
				   j->world->machines[machine].name);
	}
}

/* Returns true if the copy may have been too old for a service at that time. */
static bool may_be_too_old(const struct judge *j, const struct history *h, const struct spare *p,
			   uint64_t at_us)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		const uint64_t limit_us = s->age_max_us ? s->age_max_us : s->every_us + LATE_US;

		if (specs_limit(j, s, h) && (s->age_max_us || s->every_us) &&
		    p->taken_us + limit_us - limit_us / DRIFT_PART < at_us + NEWS_US)
			return true;
	}
	return false;
}

/* Returns true if a reachable node has all the writes that the copy p has, or if the leader cannot
 * rule that out yet. */
static bool may_have_data_in_reach(const struct judge *j, const struct history *h,
				   const struct spare *p)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		const struct judge_machine *node = &j->world->machines[m];
		const int is_in_touch = node->is_ready || (node->absent_us < j->world->now_us &&
							   judge_writer(j, m, h));

		if (!node->is_member)
			continue;
		if (is_in_touch && content_includes(judge_data(j, m, h), p->last))
			return true;
		if ((j->unheard >> m & 1) ||
		    ((h->holders >> m & 1) && !node->is_down && !judge_is_steady(j, m, NEWS_US)))
			return true;
	}
	return false;
}

/* Returns true if a task on the copy's machine writes to a volume that may be in the copy. The copy
 * cannot be unpacked under that task. */
static bool is_used_on_peer(const struct judge *j, const struct history *h, const struct spare *p)
{
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		if (specs_may_share_copy(j, e->value, h) && judge_writer(j, p->machine, e->value))
			return true;
	}
	return false;
}

/* Returns true if a failover to the copy p has nothing left to wait for except the delay after the
 * loss of the volume's home node. */
static bool is_failover_due(const struct judge *j, const struct history *h, const struct spare *p)
{
	const uint64_t since_us = h->stranded_us ? h->stranded_us : j->world->now_us;
	const int is_wanted = specs_interval_us(j, h) && h->changed_us <= since_us &&
			      h->hushed_us <= h->placed_us;
	const int is_peer_fit = specs_admit(j, h, p->machine) &&
				judge_is_steady(j, p->machine, NEWS_US) &&
				!is_used_on_peer(j, h, p);

	return is_wanted && is_peer_fit && j->world->clock_jump_us <= p->taken_us &&
	       !may_be_too_old(j, h, p, since_us) && !may_have_data_in_reach(j, h, p);
}

static uint64_t longest_wait_us(const struct judge *j, const struct history *h)
{
	uint64_t wait_us = 0;

	for (const struct spec *s = j->specs; s; s = s->next) {
		if (specs_limit(j, s, h) && s->every_us && s->wait_us > wait_us)
			wait_us = s->wait_us;
	}
	return wait_us + wait_us / DRIFT_PART;
}

/* Returns the number of the replica to which the volume belongs, or 0 if all replicas have it. */
static uint64_t find_slot(const struct judge *j, const struct history *h)
{
	const struct spec *s = j->specs;

	while (s && !specs_use(s, h))
		s = s->next;
	return s ? specs_use(s, h)->slot : 0;
}

/* Returns true if the tasks need that other volume, whose data h's copy cannot give back. */
static bool is_lacking(const struct judge *j, const struct history *h, const struct spare *p,
		       const struct history *other)
{
	/* No failover may undo an import, so a volume that was imported after its last task was
	 * placed has no usable copy. */
	const struct spare *own =
		other->imported_us > other->placed_us ? NULL : spares_best(j, other);

	if (find_slot(j, h) && find_slot(j, other) && find_slot(j, h) != find_slot(j, other))
		return false;
	return specs_may_share_copy(j, other, h) &&
	       !(own && own->machine == p->machine && own->taken_us == p->taken_us);
}

/* Judges a copy to which the swarm has not failed over. The task may wait for a volume that the
 * copy lacks. Then `health` must offer the copy, or first the remedy for that volume. */
static void rule_on_unused_copy(struct judge *j, const struct history *h, const struct spare *p)
{
	const char *host = j->world->machines[p->machine].name;
	int lacks_volume = 0, is_offered = judge_health_says(j, NULL, "go back to the copy on ");

	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		if (!is_lacking(j, h, p, e->value))
			continue;
		lacks_volume = 1;
		is_offered |=
			judge_health_says(j, NULL,
					  arena_printf(&j->arena, "forget %s", e->key.data)) &&
			!judge_health_says(j, NULL,
					   arena_printf(&j->arena,
							"data with 'swarmbox volume forget %s'",
							h->name));
	}
	if (!lacks_volume)
		judge_rule(j, EXCUSE_NONE, "volume %s does not fail over to its copy on %s",
			   h->name, host);
	else if (!is_offered)
		judge_rule(j, EXCUSE_NONE, "health does not offer the copy of volume %s on %s",
			   h->name, host);
}

/* Returns true if `health` shows that an operation has begun, or that a node's list must come
 * first. The end of the run demands that the task runs. */
static bool is_under_way(struct judge *j)
{
	return judge_health_says(j, NULL, "its volume is being ") ||
	       (j->restored_us && judge_health_says(j, NULL, "has not reported its volumes yet"));
}

/* Returns true if the volume's services have ended for good, so that no task waits for it. */
static bool has_given_up(struct judge *j, const struct history *h)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		if (specs_need(s, h) && !s->may_give_up)
			return false;
		for (uint64_t slot = 1; specs_need(s, h) && slot <= s->replicas; slot++) {
			if (judge_health_says(
				    j, NULL,
				    arena_printf(&j->arena, "%s.%ju waits: ", s->name, slot)))
				return false;
		}
	}
	return true;
}

static void demand_failover(struct judge *j, struct history *h)
{
	const struct spare *p = h->lost_us ? spares_best(j, h) : NULL;

	if (!p || !is_failover_due(j, h, p)) {
		h->stranded_us = 0;
	} else if (!h->stranded_us) {
		h->stranded_us = j->world->now_us;
	} else if (h->unused != p &&
		   h->stranded_us + longest_wait_us(j, h) + FAILOVER_US < j->world->now_us) {
		h->stranded_us = j->world->now_us;
		if (is_under_way(j) || has_given_up(j, h))
			return;
		h->unused = p;
		rule_on_unused_copy(j, h, p);
	}
}

void spares_look(struct judge *j, struct history *h)
{
	for (int m = 0; m < JUDGE_MACHINES; m++)
		h->admitted |= (unsigned)!specs_exclude(j, h, m) << m;
	for (struct spare *p = h->spares; p; p = p->is_reported ? NULL : p->before) {
		p->is_reported |= p->stored_us + SECOND_US <= j->world->now_us &&
				  j->world->machines[p->machine].troubled_us < p->taken_us;
		p->was_unwanted |= !specs_interval_us(j, h) &&
				   (!h->lost_us || j->world->machines[h->home].is_ready);
		p->was_unpacked |= p->last && judge_data(j, p->machine, h) == p->last;
	}
	demand_failover(j, h);
}
