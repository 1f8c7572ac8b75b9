/* Asks the kernel where the tasks that restart in place listen, for named_ports.h. Implements a
 * part of kernel.h.
 *
 * No event tells when a program opens a port. So the node looks often after a start, ever less
 * often later, and when the service's record has changed, as before a healthy task gets clients. */
#include "applets/worker/network/kernel.h"
#include "applets/worker/network/named_ports.h"
#include "applets/worker/network/private.h"
#include "base/mem.h"

enum {
	LOOK_MIN_MS = 100,
	LOOK_MAX_MS = 60000,
	LOOK_AGE_PARTS = 16, /* the pause is this part of the process's age */
	QUESTION_BYTES_MAX = 1 << 20,
};

/* Returns the record of the task's service, if clients may come to the task; else NULL. */
static const struct plane_record *find_entered_record(const struct data_plane *d,
						      const struct worker_task *t)
{
	if (!t->spec || t->pid <= 0 || t->spec->networks_attachments.count < 2)
		return NULL;
	const struct plane_record *r = map_get(&d->records, slice_of(t->spec->service_id));

	if (!r || !(r->has_ports || r->has_routes) || !in_place_is_set(&t->spec->spec))
		return NULL;
	return r;
}

static uint64_t next_look_ms(const struct named_task *n, const struct plane_record *r)
{
	const uint64_t pause_ms = (n->looked_ms - n->started_ms) / LOOK_AGE_PARTS;

	if (n->change != r->change)
		return 0;
	if (pause_ms < LOOK_MIN_MS)
		return n->looked_ms + LOOK_MIN_MS;
	return n->looked_ms + (pause_ms < LOOK_MAX_MS ? pause_ms : LOOK_MAX_MS);
}

static void forget_removed_tasks(struct worker_kernel *kernel)
{
	struct map *all = &kernel->plane->named_tasks;

	for (struct map_entry *e = map_first(all), *next; e; e = next) {
		next = map_next(e);
		if (!map_find(&kernel->tasks->all, e->key))
			mem_free(map_remove(all, e->key));
	}
}

static void consider_task_look(struct worker_kernel *kernel, const struct worker_task *t,
			       const struct plane_record *r, struct buf *question)
{
	struct named_task *n = map_get(&kernel->plane->named_tasks, slice_of(t->id));
	const uint64_t now_ms = kernel->step->now_ms;

	if (!n) {
		n = mem_new(sizeof(*n));
		map_set(&kernel->plane->named_tasks, slice_of(t->id), n);
	}
	if (n->pid != t->pid)
		n->started_ms = now_ms;
	if (n->pid != t->pid || now_ms >= next_look_ms(n, r)) {
		buf_printf(question, "%s %jd\n", t->id, t->pid);
		n->pid = t->pid;
		n->change = r->change;
		n->looked_ms = now_ms;
	}
	worker_retry_at(kernel->step, next_look_ms(n, r));
}

int listeners_ask(struct worker_kernel *kernel)
{
	struct buf question;

	if (!kernel->plane->known || kernel->plane->table == TABLE_NONE)
		return 0;
	forget_removed_tasks(kernel);
	buf_init(&question, QUESTION_BYTES_MAX);
	for (struct map_entry *e = map_first(&kernel->tasks->all); e; e = map_next(e)) {
		const struct plane_record *r = find_entered_record(kernel->plane, e->value);

		if (r)
			consider_task_look(kernel, e->value, r, &question);
	}
	if (question.len) {
		kernel->awaits_listeners = 1;
		effects_add(kernel->step->fx, EFFECT_SOCKETS)->sockets.lines =
			arena_copy(kernel->step->arena, buf_slice(&question));
	}
	buf_done(&question);
	return kernel->awaits_listeners;
}

void listeners_take(struct worker_kernel *kernel, struct slice lines)
{
	kernel->awaits_listeners = 0;
	while (lines.len) {
		struct slice part = slice_cut(&lines, '=');
		const struct worker_task *t = map_get(&kernel->tasks->all, slice_cut(&part, '\n'));

		if (t && t->spec)
			kernel->plane_due |= named_ports_read(kernel->plane, t->spec, part);
	}
}
