/* Implements steps.h. */
#include "applets/transfer/steps.h"
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/marks.h"
#include "applets/transfer/peer.h"
#include "applets/transfer/stored.h"
#include "base/bytes.h"

/* Of this job's copy. 0 if that lacks a volume, whose first mark would then seem too old. */
static uint64_t copy_step;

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
	if (!x->is_move) /* whose source stores no copy */
		steps_commit();
}

void steps_send(void)
{
	char bytes[sizeof(copy_step)];

	bytes_put(bytes, sizeof(bytes), copy_step);
	if (job_state.order.what->level)
		peer_queue((struct slice){ bytes, sizeof(bytes) });
}

static uint64_t receive_step(void)
{
	const struct slice bytes = peer_receive(sizeof(uint64_t));

	if (bytes.len != sizeof(uint64_t))
		job_fail(ERR_CORRUPT, "invalid message");
	return bytes_get_u64(bytes.data);
}

void steps_meet(void)
{
	struct effect_transfer *order = &job_state.order;
	struct transfer *x = model_copy(&job_state.arena, &transfer_table, order->what);
	const uint64_t step =
		x->action == TRANSFER_FETCH ? marks_step_of_copy(".", x->generation) : 0;
	char bytes[sizeof(step)];

	if (x->action == TRANSFER_FETCH && job_state.is_accepted) {
		bytes_put(bytes, sizeof(bytes), step);
		peer_send((struct slice){ bytes, sizeof(bytes) });
	} else if (x->action == TRANSFER_FETCH) {
		if (x->level)
			order->request =
				arena_printf(&job_state.arena, "%s+%ju", order->request, step);
		peer_request();
	} else if (!job_state.is_accepted) {
		peer_request();
		x->step = receive_step();
		order->what = x;
	}
}

void steps_receive(void)
{
	if (!job_state.order.what->level)
		return;
	copy_step = receive_step();
	job_state.note = arena_printf(&job_state.arena, "%ju %s", copy_step,
				      job_state.obstacle ? job_state.obstacle : "");
}

void steps_commit(void)
{
	struct errmsg why;

	if (copy_step && marks_store(STORED_STEP, copy_step, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}
