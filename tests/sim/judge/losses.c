/* A container must find all acknowledged writes. Implements the losses part of private.h. */
#include "private.h"

/* A container that starts on a volume. */
struct start {
	struct history *volume;
	const struct container *container;
	int machine;
	const struct write *found;
	uint64_t placed_us;
};

static void rule_on_start(struct judge *j, const struct start *s, enum excuse excuse,
			  const char *how)
{
	judge_rule(j, excuse, "%s starts on volume %s of %s %s", specs_of(j, s->container)->name,
		   s->volume->name, j->world->machines[s->machine].name, how);
}

static void continue_history(struct judge *j, const struct start *s)
{
	struct history *h = s->volume;

	if (!h->is_followed || (!content_includes(s->found, h->newest) && h->bypassed != h->newest))
		h->forked_us = j->world->now_us;
	if (!h->is_followed || h->home != s->machine)
		h->moved_us = s->placed_us;
	if (h->home != s->machine)
		h->lost_us = 0;
	h->is_followed = 1;
	h->newest = s->found;
	h->home = s->machine;
	h->holders = 1U << s->machine;
	h->offers = 0;
	h->is_rewound = h->was_deleted = h->was_unused = 0;
	h->forgotten_us = 0;
	h->placed_us = s->placed_us > h->placed_us ? s->placed_us : h->placed_us;
	consent_expire(h, s->placed_us);
}

/* ---- a loss ---- */

/* Returns true if the starting container has found the content of one of the volume's copies. The
 * home also keeps the last copy that it has made, whether or not it has reached the other node. */
static bool has_found_copy(const struct judge *j, const struct start *s)
{
	const struct spare *p = s->volume->spares;

	for (struct map_entry *e = map_first(j->world->machines[s->volume->home].copies); e;
	     e = map_next(e)) {
		const struct content *kept = content_in_copy(e->value, s->volume->name);

		if (kept && kept->last && kept->last == s->found)
			return true;
	}
	while (p && p->last != s->found)
		p = p->before;
	return p != NULL;
}

/* Returns true if the container has found a copy, and the grant covers the writes that this
 * lacks. */
static bool is_failover_within(const struct judge *j, const struct start *s, enum permit permit)
{
	const struct grant *g = &s->volume->grants[permit];
	const struct write *first_lost = s->volume->newest;

	while (first_lost && first_lost->before != s->found)
		first_lost = first_lost->before;
	return g->at_us && has_found_copy(j, s) && first_lost && first_lost->at_us >= g->oldest_us;
}

static void demand_warning(struct judge *j, const struct start *s)
{
	const struct history *h = s->volume;

	if (h->hushed_us > h->placed_us || judge_health_has_volume(j, "volume-loss", h->name))
		return;
	rule_on_start(j, s, h->forgotten_us ? EXCUSE_RESTORED : EXCUSE_NONE,
		      "without the newest writes, and health hides it");
}

/* Returns true if the swarm has never shown the best copy, and has taken the one just before it,
 * which has more volumes. The services must have used the same volumes ever since. */
static bool is_late_partial_copy(const struct start *s, const struct spare *best)
{
	const struct spare *whole = best->before;

	return !best->is_shown && whole && whole->is_shown && whole->last == s->found &&
	       whole->volume_count > best->volume_count &&
	       s->volume->regrouped_us < whole->taken_us;
}

static void demand_best_copy(struct judge *j, const struct start *s)
{
	const struct spare *best = spares_best(j, s->volume);

	/* An import replaces the data, also if it is lost before a task has seen it. */
	if (best && s->volume->imported_us < best->taken_us &&
	    !content_includes(s->found, best->last))
		rule_on_start(j, s,
			      is_late_partial_copy(s, best) ? FAULT_LATE_PARTIAL_COPY : EXCUSE_NONE,
			      arena_printf(&j->arena, "with less than the copy on %s",
					   j->world->machines[best->machine].name));
}

/* Returns true if the container lacks only writes that restored managers could not know of. They
 * still know what tasks had written before their backup. Data that no task has used may vanish
 * without a trace, as it may without a restore. */
static bool is_beyond_backup(const struct start *s)
{
	const struct write *w = s->volume->newest;

	while (w &&
	       !(w->is_start && !w->is_outside && w->at_us + NEWS_US < s->volume->forgotten_us))
		w = w->before;
	return s->volume->forgotten_us && content_includes(s->found, w);
}

/* Returns true if a disk that was set back explains the content that the container has found. When
 * another node at last reports a copy from before the set-back, the swarm returns to that copy. */
static bool is_due_to_set_back(const struct start *s)
{
	const struct history *h = s->volume;

	return (h->is_rewound && content_includes(s->found, h->rewound)) ||
	       (content_includes(h->bypassed, s->found) && !content_includes(h->newest, s->found));
}

static void rule_on_loss(struct judge *j, const struct start *s)
{
	struct history *h = s->volume;

	if (h->grants[PERMIT_COMMAND].at_us || h->grants[PERMIT_AFRESH].at_us)
		return;
	if (h->grants[PERMIT_UNANSWERED].at_us) {
		rule_on_start(j, s, EXCUSE_UNANSWERED, "without the newest writes");
		return;
	}
	if (is_due_to_set_back(s)) {
		h->bypassed = h->newest;
		rule_on_start(j, s, EXCUSE_SET_BACK, "without the newest writes");
		return;
	}
	if (is_failover_within(j, s, PERMIT_FAILOVER)) {
		overlaps_check_fence(j, h, s->container);
	} else if (is_failover_within(j, s, PERMIT_CLOCK)) {
		rule_on_start(j, s, EXCUSE_CLOCK, "after a failover that a label forbids");
	} else if (!h->grants[PERMIT_WAITED].at_us) {
		rule_on_start(j, s, is_beyond_backup(s) ? EXCUSE_RESTORED : EXCUSE_NONE,
			      "without the newest writes, which no command or label permits");
		demand_best_copy(j, s);
		return;
	}
	demand_best_copy(j, s);
	demand_warning(j, s);
}

/* ---- a start ---- */

/* The first task must take the data that was there before, and not guess among several. */
static void rule_on_first_start(struct judge *j, const struct start *s)
{
	const struct history *h = s->volume;

	for (int m = 0; m < JUDGE_MACHINES && !consent_is_given(h); m++) {
		const struct write *other = judge_data(j, m, h);

		if (!(h->offers >> m & 1) || h->filled_us[m] > s->placed_us ||
		    content_includes(s->found, other))
			continue;
		if (!s->found || specs_admit(j, h, m))
			rule_on_start(j, s, EXCUSE_NONE,
				      arena_printf(&j->arena, "although %s has other data",
						   j->world->machines[m].name));
	}
}

static bool has_found_new_import(const struct start *s)
{
	const struct write *first = s->found;

	while (first && first->before)
		first = first->before;
	return s->volume->may_import && first && first->is_imported &&
	       !content_includes(s->volume->newest, first);
}

/* Returns the volume's last write before a restore. One restore may import twice: the volume's
 * files, and then an empty volume for the dump. */
static const struct write *find_data_before_restore(const struct history *h)
{
	const struct write *w = h->newest;

	while (w && !w->is_imported && w->at_us > h->imported_us)
		w = w->before;
	return w && w->is_imported && h->displaced ? h->displaced : h->newest;
}

/* Returns true if the container has found each write from before a restore. A restore that fails
 * undoes its import. */
static bool has_returned_to_former(const struct start *s)
{
	const struct history *h = s->volume;

	return h->displaced && content_includes(s->found, h->displaced);
}

/* Returns true if the starting container's node could not know that the task had moved. A node that
 * is out of touch may still carry out the leader's last order, or restart a task that could run
 * nowhere else. But it must expect a task to move away if the wait for its volume is limited. */
static bool could_not_know_of_move(const struct judge *j, const struct start *s)
{
	const uint64_t steady_us = j->steady_us[s->machine];
	const int restarts_alone = s->container->starts > 0 &&
				   j->world->machines[s->machine].broken_us < steady_us &&
				   steady_us + ACTION_US < j->world->now_us;

	return !judge_is_steady(j, s->machine, ACTION_US) &&
	       !(restarts_alone && specs_of(j, s->container)->gives_up_waiting &&
		 s->volume->changed_us + NEWS_US < steady_us);
}

void losses_start(struct judge *j, struct history *h, int machine, const struct container *c)
{
	const struct start s = { h, c, machine, judge_data(j, machine, h),
				 judge_placement(j, c).at_us };
	struct use *use = specs_use(specs_of(j, c), h);

	if (h->free_us && s.placed_us <= h->free_us) {
		if (use)
			use->apart |= 1U << machine;
		return;
	}
	/* Until the operator chooses, each of two services may continue with its own data of this
	 * name. A copy of the data that the judge follows does not count as a service's own. */
	if (use && (use->apart >> machine & 1) && !content_includes(h->newest, s.found) &&
	    specs_are_apart(j, h, use, machine))
		return;
	if (use)
		use->apart = 0;
	if (h->is_followed && machine != h->home && s.placed_us < h->moved_us) {
		rule_on_start(j, &s, could_not_know_of_move(j, &s) ? EXCUSE_CUT_OFF : EXCUSE_NONE,
			      "after that has moved");
		return;
	}
	if (has_found_new_import(&s))
		h->displaced = h->may_return ? find_data_before_restore(h) : NULL;
	else if (!h->is_followed)
		rule_on_first_start(j, &s);
	else if (has_returned_to_former(&s))
		h->displaced = NULL;
	else if (!content_includes(s.found, h->newest))
		rule_on_loss(j, &s);
	continue_history(j, &s);
}

/* ---- between the starts ---- */

/* Notes when a machine has data from before the volume's first task. The swarm must respect such
 * data only from the moment at which the node can have reported it. */
static void watch_earlier_data(struct judge *j, struct history *h, int machine)
{
	const uint64_t now_us = j->world->now_us, filled_us = h->filled_us[machine];
	const unsigned bit = 1U << machine;

	if (h->free_us || j->restored_us == now_us || !judge_data(j, machine, h)) {
		h->offers &= ~bit;
	} else if (filled_us && filled_us + SECOND_US < now_us && !(h->offers & bit) &&
		   judge_is_steady(j, machine, SECOND_US)) {
		h->offers |= bit;
		h->filled_us[machine] = now_us;
	}
}

/* Returns true if restored managers have heard of the newest data, or still can. */
static bool can_learn_newest(const struct judge *j, const struct history *h)
{
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		if ((h->holders >> m & 1) && (j->unheard >> m & 1) &&
		    (!j->world->machines[m].is_member ||
		     !content_includes(judge_data(j, m, h), h->newest)))
			return false;
	}
	return true;
}

void losses_look(struct judge *j, struct history *h)
{
	const uint64_t now_us = j->world->now_us;

	if (specs_leave_free(j, h)) {
		h->free_us = now_us;
		h->is_followed = 0;
		h->newest = NULL;
		h->holders = 0;
	}
	for (int m = 0; m < JUDGE_MACHINES && !h->is_followed; m++)
		watch_earlier_data(j, h, m);
	if (!can_learn_newest(j, h) || (j->restored_us == now_us && consent_is_given(h)))
		h->forgotten_us = h->forgotten_us ? h->forgotten_us : j->backup_us;
}

/* Notes that the machine's disk has returned to the time to_us. Nothing outside a disk can know of
 * its writes since the last container start or copy. */
void losses_set_back(struct judge *j, struct history *h, int machine, uint64_t to_us)
{
	const struct write *now = judge_data(j, machine, h);
	const struct spare *p = h->spares;

	while (p && (!p->is_reported || p->lacks_volume))
		p = p->before;
	if ((h->holders >> machine & 1) && to_us >= h->placed_us && (!p || to_us >= p->taken_us) &&
	    content_includes(h->newest, now)) {
		h->rewound = now;
		h->is_rewound = 1;
	}
}
