/*
 * Decides when the sender of volumes opens the connection, as it must from behind NAT. See
 * transfer_assignment.h.
 *
 * Normally the receiver connects. Only after a failure does it open its cluster port, and an
 * incoming connection then replaces its next attempt. A sender connects when the receiver is
 * overdue. Both remember the working direction for the pair of nodes, so that a move's final copy
 * need not discover it while the task is stopped.
 */
#include "applets/worker/transfers/transfer_assignment.h"

enum {
	/* the delay before a sender dials; the receiver gets its list of transfers at about the
	 * same time */
	CALL_FIRST_MS = 100,
	OVERDUE_MS = 3000,
	CALL_AGAIN_MAX_MS = 5000,
	/* how long a receiver waits before it reports that neither end can connect */
	PATIENCE_MS = 10000,
	PAIRS_MAX = 4096, /* remembered pairs of nodes; at this limit, all are forgotten */
};

static struct slice key_of_pair(const struct duties *duties, const struct transfer *x)
{
	return slice_of(
		arena_printf(duties->step->arena, "%d %s", x->action, x->peer ? x->peer : ""));
}

static bool may_reverse(const struct transfer_assignment *assignment)
{
	return transfer_is_copy(assignment->what) &&
	       transfer_as_copy(assignment->what)->may_reverse;
}

bool reverse_dial_is_needed(const struct duties *duties,
			    const struct transfer_assignment *assignment)
{
	return may_reverse(assignment) && duties->reversed.count &&
	       map_find(&duties->reversed, key_of_pair(duties, assignment->what));
}

void reverse_dial_listen(struct duties *duties)
{
	struct effect_transfers *x = &effects_add(duties->step->fx, EFFECT_TRANSFERS)->transfers;
	struct buf fences;

	buf_init(&fences, JSON_TEXT_MAX);
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *assignment = e->value;

		x->sends |= assignment->what->action == TRANSFER_SEND ||
			    reverse_dial_is_needed(duties, assignment);
		if (assignment->what->action == TRANSFER_CHECK &&
		    transfer_as_check(assignment->what)->fence_ms)
			buf_printf(&fences, "%s %ju %ju\n", assignment->what->task_id,
				   transfer_as_check(assignment->what)->fence_ms, duties->alone_ms);
	}
	x->fences = slice_of(arena_str(duties->step->arena, buf_slice(&fences)));
	buf_done(&fences);
	confirmations_write(duties, x);
}

static void note_direction(struct duties *duties, const struct transfer_assignment *assignment,
			   int is_reversed)
{
	if (reverse_dial_is_needed(duties, assignment) == is_reversed)
		return;
	if (duties->reversed.count == PAIRS_MAX)
		map_done(&duties->reversed);
	if (is_reversed)
		map_set(&duties->reversed, key_of_pair(duties, assignment->what), NULL);
	else
		/* the entries have no value to free */
		(void)map_remove(&duties->reversed, key_of_pair(duties, assignment->what));
	if (assignment->what->action == TRANSFER_FETCH)
		reverse_dial_listen(duties);
}

void reverse_dial_begin(struct duties *duties, struct transfer_assignment *assignment)
{
	if (assignment->what->action == TRANSFER_SEND)
		assignment->call_ms =
			duties->step->now_ms +
			(reverse_dial_is_needed(duties, assignment) ? CALL_FIRST_MS : OVERDUE_MS);
}

void reverse_dial_asked(struct duties *duties, struct transfer_assignment *assignment)
{
	assignment->call_ms = 0;
	if (assignment->what->action != TRANSFER_SEND)
		return;
	note_direction(duties, assignment, 0);
	assignment->call_ms =
		duties->step->now_ms + transfer_interval_ms(assignment->what) + OVERDUE_MS;
}

void reverse_dial_scanned(struct duties *duties, struct transfer_assignment *assignment,
			  bool is_same)
{
	const bool must_call = !is_same && reverse_dial_is_needed(duties, assignment);

	assignment->call_ms =
		duties->step->now_ms +
		(must_call ? CALL_FIRST_MS : transfer_interval_ms(assignment->what) + OVERDUE_MS);
}

/* Returns when the next copy should start: early enough to be complete before the present copy is
 * one interval old. */
uint64_t reverse_dial_next_copy_ms(const struct duties *duties,
				   const struct transfer_assignment *assignment)
{
	const uint64_t every_ms = transfer_interval_ms(assignment->what);
	const uint64_t lead_ms =
		2 * (duties->step->now_ms - assignment->started_ms) + every_ms / 10;

	return assignment->started_ms + every_ms -
	       (lead_ms < every_ms / 2 ? lead_ms : every_ms / 2);
}

static bool sender_has_ended(struct duties *duties, struct transfer_assignment *assignment, int err)
{
	const bool is_refused =
		assignment->is_dialling && (err == ERR_UNAVAILABLE || err == ERR_DENIED);

	if (!assignment->is_dialling) {
		reverse_dial_asked(duties, assignment);
	} else if (err == 0) {
		note_direction(duties, assignment, 1);
		assignment->tries = 0;
		assignment->call_ms = reverse_dial_next_copy_ms(duties, assignment);
	} else if (assignment->call_ms <= duties->step->now_ms) {
		assignment->call_ms =
			duties->step->now_ms +
			worker_backoff(duties->step, ++assignment->tries, CALL_FIRST_MS,
				       is_refused ? CALL_AGAIN_MAX_MS :
						    transfer_interval_ms(assignment->what));
	}
	return is_refused;
}

bool reverse_dial_ended(struct duties *duties, struct transfer_assignment *assignment, int err)
{
	if (!may_reverse(assignment))
		return false;
	if (assignment->what->action == TRANSFER_SEND)
		return sender_has_ended(duties, assignment, err);
	if (assignment->is_dialling)
		note_direction(duties, assignment, err == ERR_UNAVAILABLE);
	if (err != ERR_UNAVAILABLE) {
		assignment->call_ms = 0;
		return false;
	}
	if (!assignment->call_ms)
		assignment->call_ms = duties->step->now_ms + PATIENCE_MS;
	/* Stay quiet if a failure is already reported: that error is more informative, and the
	 * sender pauses after it. */
	return duties->step->now_ms < assignment->call_ms || assignment->has_failed;
}
