/* Implements start_outcome.h. If a container that has never run cannot start, its task ends. A
 * container that has run before is kept, and its task gets CAUSE_START_REFUSED. */
#include "applets/lib/model/start_outcome.h"
#include "base/timefmt.h"

static bool is_start_since(const struct desired_container *desired, uint64_t serial)
{
	return desired && desired->kind != DESIRED_STOP && desired->serial >= serial;
}

bool start_outcome_is_refused(const struct task *t)
{
	return task_is_active(t) && !task_is_dead(t) && (t->status.causes & CAUSE_START_REFUSED);
}

const char *start_outcome_failure(const struct task *t, uint64_t serial)
{
	const char *reason = slice_of(t->status.err).len ? t->status.err : "it could not start";

	if (!is_start_since(t->wish, serial))
		return NULL;
	if (task_is_dead(t))
		return task_ended_badly(t) && !task_has_begun(t) ? reason : NULL;
	if (in_place_is_pending(t))
		return NULL;
	if (in_place_has_ended(t))
		return t->status.run->hook_error;
	return start_outcome_is_refused(t) ? reason : NULL;
}

/* Returns true if the replica has yet to carry out the request to start. t: its current or newest
 * task. The service's request is considered too, because it reaches the task a moment later, and a
 * replica that has ended permanently gets a new task for it. */
static bool is_start_awaited(const struct service *s, const struct condition *c,
			     const struct task *t, uint64_t serial)
{
	struct task asked = *t;

	asked.wish = in_place_newer_state(t->wish, s->wish);
	if (!is_start_since(asked.wish, serial) || !in_place_is_pending(&asked))
		return false;
	if (task_is_active(t))
		return true;
	return t == c->newest && t->slot &&
	       asked.wish->serial > (uint64_t)(t->meta.created_at / MS_NS);
}

struct start_outcome start_outcome_of(const struct service *s, const struct conditions *all,
				      uint64_t serial)
{
	struct start_outcome outcome = { 0 };

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		const struct task *const tasks[] = { c->current, c->newest, c->failed };

		for (size_t i = 0; i < sizeof(tasks) / sizeof(*tasks) && tasks[i]; i++) {
			const char *failure = start_outcome_failure(tasks[i], serial);

			if (failure)
				return (struct start_outcome){ false, tasks[i], failure };
			if (is_start_awaited(s, c, tasks[i], serial))
				outcome = (struct start_outcome){ true, tasks[i], NULL };
		}
	}
	return outcome;
}
