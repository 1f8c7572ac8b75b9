/*
 * Keeps the leader's list of transfers. See transfers.h.
 *
 * A duty is one entry of that list (transfer_assignment.h). A duty that leaves the list loses its
 * job at once: that fences a former home or peer.
 */
#include "applets/worker/transfers/transfer_assignment.h"
#include "base/mem.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/tracked.h"

static void drop_unlisted(struct duties *duties)
{
	int wakes = 0;

	for (struct map_entry *e = map_first(&duties->all), *next; e; e = next) {
		struct transfer_assignment *d = e->value;

		next = map_next(e);
		if (d->is_listed) {
			d->is_listed = 0;
			continue;
		}
		transfer_jobs_cancel(duties, d);
		if (transfer_is_second_copy(d->what) && d->has_failed)
			problems_clear(&duties->step->problems, PROBLEM_SECOND_COPY,
				       transfer_as_image(d->what)->name);
		wakes |= d->is_change || d->what->action == TRANSFER_CHECK ||
			 (d->job && transfer_is_final(d->what));
		mem_free(map_remove(&duties->all, e->key));
	}
	if (wakes)
		volume_transfers_wake_tasks(duties);
}

static int is_valid_duty(const struct transfer_message *x, int is_change)
{
	if (x->action == TRANSFER_KEEP)
		return !x->image;
	if (x->action == TRANSFER_BACKUP)
		return x->task_id && x->backup && !x->image;
	if (x->action == TRANSFER_CHECK)
		return x->task_id && !x->image;
	if (x->action == TRANSFER_RESTORE)
		return is_change && !x->image && x->slot;
	if (x->action == TRANSFER_CLEAR || x->action == TRANSFER_REMOVE)
		return is_change && !x->image;
	return x->action != TRANSFER_LIST && x->task_id && !x->image != !x->slot;
}

/* Workers come before managers, unless they only lend. index: in the leader's list. */
static struct slice key_of_duty(struct duties *duties, const struct transfer_message *x,
				uint32_t index)
{
	const struct transfer what = transfer_from_message(x);
	struct arena *a = duties->step->arena;

	if (x->action == TRANSFER_KEEP)
		return slice_of(arena_printf(a, "keep %u", index));
	return slice_of(arena_printf(a, "%d %d %s %s %s %ju",
				     x->lent_key && !x->is_trusted ? 2 : x->is_trusted, x->action,
				     transfer_jobs_request(duties, &what), x->peer ? x->peer : "",
				     x->slot ? x->slot : "", x->restores));
}

/* What a move demands of its target depends on the files that its ties have here now. */
static void list_moving_ties(struct duties *duties, const struct transfer *x)
{
	for (uint32_t i = 0; transfer_is_move(x) && i < x->volumes.count; i++) {
		if (x->action == TRANSFER_SEND && persistent_is_tie(x->volumes.items[i]))
			volume_report_changed(duties->volumes, 0);
	}
}

void duties_assign(struct duties *duties, const struct list *transfers, int is_new_session)
{
	struct arena old = duties->arena;

	if (!duties->step->config.transfer_port)
		return;
	arena_init(&duties->arena);
	for (uint32_t i = 0; i < transfers->count && !duties->session->leaving; i++) {
		const struct transfer_message *m = LIST_AT(transfers, struct transfer_message, i);
		const struct transfer listed = transfer_from_message(m), *x = &listed;
		const struct list tracked = transfer_tracked(x);
		struct slice key;
		struct transfer_assignment *d;

		if (!is_valid_duty(m, transfer_changes_volume(x)))
			continue;
		key = key_of_duty(duties, m, i);
		d = map_get(&duties->all, key);
		if (!d) {
			d = mem_new(sizeof(*d));
			d->is_change = transfer_changes_volume(x);
			map_set(&duties->all, key, d);
			list_moving_ties(duties, x);
		}
		if (d->what && (x->action == TRANSFER_CHECK || x->action == TRANSFER_REMOVE) &&
		    !transfer_equal(d->what, x))
			d->is_over = 0;
		const struct list had = d->what ? transfer_tracked(d->what) : (struct list){ 0 };

		if (tracked.count && !model_equal_lists(&tracked_folder_table, &had, &tracked)) {
			transfer_jobs_cancel(duties, d);	/* it would bring other files */
			d->job = 0;
			d->needs_files = 1;
		}
		if (is_new_session && volume_transfers_reports_removal(x))
			d->is_over = 0;		/* the last leader may have lost the report */
		int is_fresh = !d->what || is_new_session ||
			       transfer_interval_ms(d->what) != transfer_interval_ms(x);

		if (is_fresh)
			d->due_ms = x->action != TRANSFER_FETCH ? 0 :
				    duties->step->now_ms +
				    (transfer_is_second_copy(x) ? SECOND_COPY_MS : FIRST_TRY_MS);
		d->what = transfer_clone(&duties->arena, x);
		d->is_listed = 1;
		idle_rounds_assign(d, is_fresh);
		if (d->result)
			backup_results_repeat(duties, d, is_new_session);
		if (is_fresh)
			reverse_dial_begin(duties, d);
	}
	drop_unlisted(duties);
	arena_done(&old);
	volume_report_assign(duties->volumes, transfers);
	retained_assign(duties->retained, transfers);
	if (!duties->session->is_recalled)
		duties->alone_ms = 0;
	if (is_new_session)
		confirmations_remind(duties);
	reverse_dial_listen(duties);
}

void duties_done(struct duties *duties)
{
	map_done_with_values(&duties->all);
	map_done(&duties->reversed);
	idle_rounds_done(duties);
	arena_done(&duties->arena);
}

void duties_doubt(struct duties *duties)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;

		if (d->what->action == TRANSFER_CHECK ||
		    (d->is_change && d->what->action != TRANSFER_REMOVE))
			d->is_over = 0;
	}
}
