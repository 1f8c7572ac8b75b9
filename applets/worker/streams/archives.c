/*
 * The jobs that export a volume, or unpack an archive for an import. commands.c moves their bytes,
 * like those of a command in a container. See streams.h.
 *
 * Easy to get wrong: an export freezes the containers that ran when it began. A task that starts
 * while the volume is being read would write unnoticed.
 */
#include "applets/worker/streams/streams.h"
#include "applets/worker/transfers/transfers.h"
#include "base/mem.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume.h"

struct archive_job {
	struct arena arena; /* owns all below */
	struct transfer what;
	struct strings writers; /* ids of the tasks that ran when the job began */
};

/* Only an export may name several volumes. */
static bool has_valid_volumes(const struct transfer *x)
{
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (!persistent_name_is_valid(x->volumes.items[i]))
			return false;
	}
	return x->volumes.count == 1 || (x->volumes.count && x->action == TRANSFER_EXPORT);
}

struct archive_job *archives_new(const struct session_exec *order)
{
	const struct transfer ordered = transfer_from_message(order->archive);
	const struct transfer *x = &ordered;
	struct archive_job *j;

	if ((x->action != TRANSFER_EXPORT && x->action != TRANSFER_STAGE &&
	     x->action != TRANSFER_RELEASE && x->action != TRANSFER_DISCARD) ||
	    !name_is_valid(slice_of(order->id)))
		return NULL;
	if (x->backup ? x->action != TRANSFER_EXPORT || x->volumes.count : !has_valid_volumes(x))
		return NULL;
	j = mem_new(sizeof(*j));
	arena_init(&j->arena);
	x = transfer_clone(&j->arena, x);
	j->what =
		(struct transfer){ .action = x->action,
				   .task_id = arena_str(&j->arena, slice_of(order->id)),
				   .slot = arena_printf(&j->arena, ARCHIVE_FOLDER "%s", order->id),
				   .volumes = x->volumes,
				   .generation = x->generation,
				   .backup = x->backup,
				   .as = x->as };
	return j;
}

void archives_free(struct archive_job *j)
{
	if (!j)
		return;
	arena_done(&j->arena);
	mem_free(j);
}

static bool is_exported_task(struct worker_tasks *tasks, const struct archive_job *j,
			     const struct worker_task *t)
{
	int may_write = t->running || t->phase == PHASE_START ||
			(t->phase == PHASE_INSPECT && t->state <= TASK_RUNNING);

	return j->what.action == TRANSFER_EXPORT && may_write && t->spec &&
	       writers_mounts(tasks, t->spec, &j->what.volumes);
}

bool archives_may_start(struct worker_tasks *tasks, const struct archive_job *j)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->running && is_exported_task(tasks, j, t))
			return false;
	}
	return true;
}

void archives_start(struct worker_tasks *tasks, struct archive_job *j, uint64_t id)
{
	struct strings *writers = &j->writers;

	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		if (!is_exported_task(tasks, j, e->value))
			continue;
		writers->items = (const char **)arena_grow(&j->arena, (void *)writers->items,
							   writers->count, sizeof(*writers->items));
		writers->items[writers->count++] = arena_str(&j->arena, e->key);
	}
	effects_add(tasks->step->fx, EFFECT_TRANSFER)->transfer =
		(struct effect_transfer){ .id = id,
					  .what = transfer_clone(tasks->step->arena, &j->what),
					  .engine_dir = arena_str(tasks->step->arena,
								  slice_of(tasks->engine->dir)) };
}

bool archives_has_new_writer(struct worker_tasks *tasks, const struct archive_job *j)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		if (!strings_have(&j->writers, e->key.data) && is_exported_task(tasks, j, e->value))
			return true;
	}
	return false;
}
