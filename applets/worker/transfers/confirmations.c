/* Remembers, on the node that holds copies, when they were last current (idle_rounds.c). See
 * transfer_assignment.h.
 *
 * An entry outlives its assignment, which the leader replaces when the home is lost. The driver
 * keeps the entries in the run folder, so they also outlive the daemon, and need no fsync. */
#include "applets/worker/transfers/transfer_assignment.h"
#include "base/mem.h"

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
	struct confirmation *kept = mem_new(sizeof(*kept));

	*kept = c;
	mem_free(map_set(&duties->confirmations, id, kept));
}

struct slice confirmations_write(struct duties *duties)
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
			buf_printf(&text, "%s %ju %ju %ju %ju\n", e->key.data, c->generation,
				   c->step, c->at_ns, c->began_ms);
	}
	const struct slice lines = arena_copy(duties->step->arena, buf_slice(&text));

	buf_done(&text);
	return lines;
}

static uint64_t cut_decimal(struct slice *rest, char end)
{
	uint64_t n = 0;

	(void)slice_to_u64(slice_cut(rest, end), INT64_MAX, &n); /* else it is 0 */
	return n;
}

void confirmations_recall(struct duties *duties, struct slice text)
{
	while (text.len) {
		struct slice line = slice_cut(&text, '\n');
		const struct slice id = slice_cut(&line, ' ');
		struct confirmation c;

		c.generation = cut_decimal(&line, ' ');
		c.step = cut_decimal(&line, ' ');
		c.at_ns = cut_decimal(&line, ' ');
		c.began_ms = cut_decimal(&line, ' ');
		if (id.len == ID_LEN && c.began_ms)
			confirmations_keep(duties, id, c);
	}
}

void confirmations_remind(struct duties *duties)
{
	const uint64_t now_ms = duties->step->now_ms;
	struct session_round message = { .stage = ROUND_REMINDER };

	for (struct map_entry *e = map_first(&duties->confirmations); e; e = map_next(e)) {
		const struct confirmation *c = e->value;

		/* A time in the future is from before a boot that did not empty the run folder. */
		if (c->began_ms <= now_ms)
			transfer_add_idle(duties->step->arena, &message.copies,
					  (struct idle_copy){ e->key.data, c->generation, c->step,
							      .confirmed_at = (int64_t)c->at_ns,
							      .age_ms = now_ms - c->began_ms });
		if (message.copies.count == ROUND_COPIES_MAX ||
		    (message.copies.count && !map_next(e))) {
			status_usage(duties->session,
				     &(struct session_report){ .round = &message });
			message.copies = (struct list){};
		}
	}
}
