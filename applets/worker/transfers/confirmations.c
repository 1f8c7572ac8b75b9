/* Remembers, on the node that holds copies of volumes, when each copy was last confirmed to be
 * current (idle_rounds.c). See transfer_assignment.h.
 *
 * A confirmation outlives the leader's order for the copy, which the leader replaces when the
 * volume's home is lost. The daemon keeps the confirmations in the run folder, so they also outlive
 * the daemon, and need no fsync.
 *
 * A power cut may restart the managers and this node, and destroy the home. So the daemon also
 * saves the confirmations in the data folder, about once a minute and again without a sync. After a
 * boot, only the wall clock gives their age, as it does for a stored copy. */
#include "applets/worker/transfers/transfer_assignment.h"
#include "base/mem.h"
#include "base/timefmt.h"

enum { SAVE_MS = 60000 };

static bool is_set_assigned(const struct duties *duties, struct slice id)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		if (slice_is(id, ((const struct transfer_assignment *)e->value)->idle.id))
			return true;
	}
	return false;
}

void confirmations_keep(struct duties *duties, struct slice id, struct confirmation c)
{
	const struct confirmation *old = map_get(&duties->confirmations, id);
	struct confirmation *kept = mem_new(sizeof(*kept));

	*kept = c;
	if (old)
		kept->saved_ms = old->saved_ms;
	mem_free(map_set(&duties->confirmations, id, kept));
}

/* Returns true if the confirmations in the data folder are so old that they must be saved again,
 * and then marks all of them as saved. */
static bool take_turn_to_save(struct duties *duties)
{
	bool is_due = false;

	for (struct map_entry *e = map_first(&duties->confirmations); e; e = map_next(e)) {
		const struct confirmation *c = e->value;

		is_due |= c->began_ms && (!c->saved_ms || c->began_ms >= c->saved_ms + SAVE_MS);
	}
	if (!is_due)
		return false;
	for (struct map_entry *e = map_first(&duties->confirmations); e; e = map_next(e)) {
		struct confirmation *c = e->value;

		c->saved_ms = c->began_ms;
	}
	return true;
}

void confirmations_write(struct duties *duties, struct effect_transfers *x)
{
	const bool may_have_unused = duties->confirmations.count > duties->all.count;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	for (struct map_entry *e = map_first(&duties->confirmations), *next; e; e = next) {
		const struct confirmation *c = e->value;

		next = map_next(e);
		if (may_have_unused && duties->session->settled && duties->session->synced &&
		    !is_set_assigned(duties, e->key))
			mem_free(map_remove(&duties->confirmations, e->key));
		else
			buf_printf(&text, "%s %ju %ju %ju %ju %ju\n", e->key.data, c->generation,
				   c->step, c->at_ns, c->began_ms, c->began_ns);
	}
	x->confirmations = arena_copy(duties->step->arena, buf_slice(&text));
	x->saves_confirmations = take_turn_to_save(duties);
	buf_done(&text);
}

static uint64_t cut_decimal(struct slice *rest, char end)
{
	uint64_t n = 0;

	(void)slice_to_u64(slice_cut(rest, end), INT64_MAX, &n); /* 0 if it is not a number */
	return n;
}

void confirmations_recall(struct duties *duties, struct slice text, bool is_of_this_boot)
{
	while (text.len) {
		struct slice line = slice_cut(&text, '\n');
		const struct slice id = slice_cut(&line, ' ');
		struct confirmation c = {};

		c.generation = cut_decimal(&line, ' ');
		c.step = cut_decimal(&line, ' ');
		c.at_ns = cut_decimal(&line, ' ');
		c.began_ms = cut_decimal(&line, ' ');
		c.began_ns = cut_decimal(&line, ' '); /* a truncated number only seems older */
		if (!is_of_this_boot)
			c.began_ms = 0;
		if (id.len == ID_LEN && c.began_ns)
			confirmations_keep(duties, id, c);
	}
}

/* Returns a negative number if the age is unknown: the wall clock was set back, or a boot has not
 * emptied the run folder. */
static int64_t find_age_ms(const struct step_context *step, const struct confirmation *c)
{
	if (c->began_ms)
		return (int64_t)(step->now_ms - c->began_ms);
	return (step->wall_ns - (int64_t)c->began_ns) / MS_NS;
}

void confirmations_remind(struct duties *duties)
{
	struct session_round message = { .stage = ROUND_REMINDER };

	for (struct map_entry *e = map_first(&duties->confirmations); e; e = map_next(e)) {
		const struct confirmation *c = e->value;
		const int64_t age_ms = find_age_ms(duties->step, c);

		if (age_ms >= 0)
			transfer_add_idle(duties->step->arena, &message.copies,
					  (struct idle_copy){ e->key.data, c->generation, c->step,
							      .confirmed_at = (int64_t)c->at_ns,
							      .age_ms = (uint64_t)age_ms });
		if (message.copies.count == ROUND_COPIES_MAX ||
		    (message.copies.count && !map_next(e))) {
			status_usage(duties->session,
				     &(struct session_report){ .round = &message });
			message.copies = (struct list){};
		}
	}
}
