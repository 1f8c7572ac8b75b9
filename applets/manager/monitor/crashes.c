/* Implements crashes.h. A node's clock may differ from the swarm's, so only differences between its
 * times count. One report may stand for several restarts. */
#include "applets/manager/monitor/crashes.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "model/task.h"

struct crash_series {
	uint64_t count; /* each at most FAILURES_S after the one before */
	int64_t counted_ns, started_ns; /* the swarm's time of the last restart, and start */
	uint64_t life_s; /* of the last run that has ended */
};

uint64_t crashes_note(struct map *all, const struct change *change)
{
	static const struct task_run never;
	const struct task *old = change->old, *t = change->object;
	struct crash_series *s = map_get(all, slice_of(change->id));

	if (!t)
		mem_free(map_remove(all, slice_of(change->id)));
	if (!t || !old || !t->status.run || !t->status.run->restarts)
		return 0;
	const struct task_run *was = old->status.run ? old->status.run : &never;
	const struct task_run *run = t->status.run;
	const uint64_t more = run->restarts > was->restarts ? run->restarts - was->restarts : 0;

	if (!s) {
		s = mem_new(sizeof(*s));
		map_set(all, slice_of(change->id), s);
	}
	if (run->started_at != was->started_at)
		s->started_ns = t->meta.updated_at;
	if (!more)
		return 0;
	if (t->meta.updated_at - s->counted_ns > FAILURES_S * SECOND_NS)
		s->count = 0;
	s->count += more;
	s->counted_ns = t->meta.updated_at;

	const int64_t begin = run->started_at <= run->ended_at ? run->started_at : was->started_at;

	s->life_s = begin > 0 && run->ended_at > begin && more < s->count ?
			    (uint64_t)((run->ended_at - begin) / SECOND_NS) / more :
			    0;
	return more;
}

int crashes_is_loop(const struct map *all, const struct task *t, int64_t now_ns)
{
	const struct crash_series *s = map_get(all, slice_of(t->meta.id));
	const struct task_run *run = t->status.run;

	if (!s || !run || s->count < FAILURES_MIN ||
	    now_ns - s->counted_ns > FAILURES_S * SECOND_NS)
		return 0;
	return run->activity == ACTIVITY_RESTARTING ||
	       (run->activity == ACTIVITY_UP &&
		(now_ns - s->started_ns) / SECOND_NS <= (int64_t)(2 * s->life_s + RECOVERED_S));
}
