/* Implements steps.h. */
#include "applets/transfer/steps.h"
#include "applets/transfer/job.h"
#include "base/bytes.h"

#define STEP_FILE "./step"

/* Of this job's copy. 0 if that lacks a volume, whose first mark would then seem too old. */
static uint64_t copy_step;

uint64_t steps_read(const char *folder, uint64_t generation)
{
	const struct volume_mark mark =
		marks_load(arena_printf(&job_state.arena, "%s/" STEP_FILE, folder));

	return mark.generation == generation ? mark.step : 0;
}

void steps_check(void)
{
	for (uint32_t i = 0; i < job_state.order.what->volumes.count; i++)
		marks_require(job_state.order.what->volumes.items[i], &job_state.volumes[i]);
}

void steps_advance(void)
{
	const struct transfer *x = job_state.order.what;
	uint64_t highest = 0;
	struct errmsg why;

	if (!x->level)
		return;
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		uint64_t step = marks_of_volume(&job_state.volumes[i]).step;

		highest = step > highest ? step : highest;
	}
	copy_step = lineage_copy_step(highest);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *place = job_state.volumes[i].place;

		if (!place)
			copy_step = 0;
		else if (marks_write(place, lineage_copy_step(highest), &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
	}
	steps_commit();
}

void steps_send(void)
{
	char bytes[sizeof(copy_step)];

	bytes_put(bytes, sizeof(bytes), copy_step);
	if (job_state.order.what->level)
		job_queue((struct slice){ bytes, sizeof(bytes) });
}

void steps_request(void)
{
	struct effect_transfer *order = &job_state.order;

	if (order->what->level)
		order->request = arena_printf(&job_state.arena, "%s+%ju", order->request,
					      steps_read(".", order->what->generation));
}

void steps_receive(void)
{
	if (!job_state.order.what->level)
		return;
	const struct slice bytes = job_receive(sizeof(copy_step));

	if (bytes.len != sizeof(copy_step))
		job_fail(ERR_CORRUPT, "invalid message");
	copy_step = bytes_get_u64(bytes.data);
	job_state.note = arena_printf(&job_state.arena, "%ju", copy_step);
}

void steps_commit(void)
{
	struct errmsg why;

	if (copy_step && marks_store(STEP_FILE, copy_step, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

void steps_require(void)
{
	const struct transfer *x = job_state.order.what;
	const struct volume_mark wanted = { .generation = x->restores, .step = x->step };

	if (x->step && !lineage_descends(marks_load(STEP_FILE), wanted))
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
}
