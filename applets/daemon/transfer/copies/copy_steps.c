/* Implements copy_steps.h. */
#include "applets/daemon/transfer/copies/copy_steps.h"
#include "applets/daemon/transfer/job/manifest_file.h"
#include "applets/daemon/transfer/job/peer.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "base/bytes.h"
#include "applets/lib/model/volume.h"

void copy_steps_check(struct copy_job *copy)
{
	const struct transfer *x = copy->job->order.what;

	for (uint32_t i = 0; i < x->volumes.count; i++)
		marks_require(copy->volumes, x->volumes.items[i], &copy->volumes->items[i]);
}

void copy_steps_advance(struct copy_job *copy)
{
	const struct transfer *x = copy->job->order.what;
	uint64_t highest = 0;
	struct errmsg why;

	for (uint32_t i = 0; i < x->volumes.count; i++) {
		uint64_t step = marks_of_volume(copy->volumes, &copy->volumes->items[i]).step;

		highest = step > highest ? step : highest;
	}
	copy->step = lineage_copy_step(highest);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *place = copy->volumes->items[i].place;

		if (!place)
			copy->step = 0;
		else if (marks_write(copy->volumes, place, lineage_copy_step(highest), &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		if (transfer_as_copy(x)->is_final && copy->volumes->items[i].is_file)
			replaceable_note(copy->volumes, place, place);
	}
	/* the source of a move keeps no copy, so it has no counter to store for one */
	if (!transfer_as_copy(x)->is_move)
		copy_steps_commit(copy);
}

void copy_steps_send(struct copy_job *copy)
{
	char bytes[sizeof(copy->step)];

	bytes_put(bytes, sizeof(bytes), copy->step);
	peer_queue(copy->peer, (struct slice){ bytes, sizeof(bytes) });
}

static uint64_t receive_step(struct copy_job *copy)
{
	const struct slice bytes = peer_receive(copy->peer, sizeof(uint64_t));

	if (bytes.len != sizeof(uint64_t))
		job_fail(ERR_CORRUPT, "invalid message");
	return bytes_get_u64(bytes.data);
}

void copy_steps_meet(struct copy_job *copy)
{
	struct job *job = copy->job;
	struct effect_transfer *order = &job->order;
	struct transfer *x = transfer_clone(&job->arena, order->what);
	const uint64_t step = x->action == TRANSFER_FETCH ?
				      marks_step_of_copy(copy->volumes, ".", x->generation) :
				      0;
	char bytes[sizeof(step)];

	if (x->action == TRANSFER_FETCH && copy->peer->is_accepted) {
		bytes_put(bytes, sizeof(bytes), step);
		peer_send(copy->peer, (struct slice){ bytes, sizeof(bytes) });
	} else if (x->action == TRANSFER_FETCH) {
		order->request = arena_printf(&job->arena, "%s+%ju", order->request, step);
		peer_request(copy->peer);
	} else if (!copy->peer->is_accepted) {
		peer_request(copy->peer);
		x->as.copy.receiver_step = receive_step(copy);
		order->what = x;
	}
}

void copy_steps_receive(struct copy_job *copy)
{
	copy->step = receive_step(copy);
}

void copy_steps_report(struct copy_job *copy, const char *shortage, const char *stored)
{
	struct job *job = copy->job;
	const char *obstacle = copy->volumes->obstacle ? copy->volumes->obstacle : shortage;

	job->note = arena_printf(&job->arena, "%ju,%s,%s %s", copy->step,
				 shortage ? TRANSFER_RESULT_FULL : "", stored,
				 obstacle ? obstacle : "");
}

void copy_steps_commit(struct copy_job *copy)
{
	struct errmsg why;

	if (copy->step && marks_store(copy->volumes, STORED_STEP, copy->step, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}
