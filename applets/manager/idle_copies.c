/*
 * Relays the checks that a volume's copy is still current. Implements the idle_copies part of
 * private.h.
 *
 * In such a check (an idle round, worker/transfers/idle_rounds.c), the node with the copy (the
 * peer) asks the volume's home node through the leader. An answer that the volume is unchanged
 * confirms the copy (mounts/whole_copy.h). Each manager answers reads and may become the leader, so
 * the leader tells all of them about a confirmation.
 *
 * Easy to get wrong: any clock may have jumped or stood still since a confirmation. So a
 * confirmation has both the swarm's time and an age, and the earlier of the two moments is used.
 */
#include "applets/manager/dispatch/recipient.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/private.h"
#include "base/timefmt.h"

enum { CONFIRMATIONS_LEVEL = 8 }; /* the first level with PEER_CONFIRMED */

static const struct volume *find_volume(const struct step *s, const struct idle_copy *c)
{
	return c->id ? state_find(&s->m->state, OBJECT_VOLUME, c->id) : nullptr;
}

/* ---- the managers' memory ---- */

static void note_confirmations(struct step *s, const struct list *copies)
{
	for (uint32_t i = 0; i < copies->count; i++) {
		const struct idle_copy *c = LIST_AT(copies, struct idle_copy, i);
		const struct volume *v = find_volume(s, c);

		if (!v || c->age_ms >= (uint64_t)(s->ev->wall_ns / MS_NS) || c->confirmed_at <= 0)
			continue;
		const int64_t by_age_ns = s->ev->wall_ns - (int64_t)c->age_ms * MS_NS;

		whole_copy_confirm(&s->m->state, v,
				   (struct confirmed_copy){ c->generation, c->step,
							    c->confirmed_at < by_age_ns ?
								    c->confirmed_at :
								    by_age_ns });
		if (s->m->lead && copies_confirmed(&s->m->lead->orchestrator.volumes, v))
			s->m->lead->pass_due = 1;
	}
}

static void tell_manager(struct step *s, const struct peer_up *p, const struct list *copies)
{
	struct json_writer writer;
	struct buf text;

	if (p->level < CONFIRMATIONS_LEVEL || !copies->count)
		return;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &session_round_table, MODEL_STORE,
		     &(struct session_round){ .stage = ROUND_REMINDER, .copies = *copies });
	step_send(s, p->id,
		  &(struct peer_message){ .kind = PEER_CONFIRMED, .body = buf_slice(&text) });
	buf_done(&text);
}

static void confirm_copies(struct step *s, const struct list *copies)
{
	note_confirmations(s, copies);
	for (uint32_t i = 0; i < s->m->members.up_count; i++)
		tell_manager(s, &s->m->members.up[i], copies);
}

void idle_copies_told(struct step *s, const struct peer_message *message)
{
	struct session_round round;

	if (s->ev->peer_message.id == s->m->leader &&
	    model_parse(&s->m->scratch, &session_round_table, MODEL_STORE, message->body, &round,
			nullptr) == 0)
		note_confirmations(s, &round.copies);
}

void idle_copies_tell_all(struct step *s, const struct peer_up *p)
{
	const struct state *state = &s->m->state;
	struct list all = {};

	for (struct map_entry *e = map_first(&state->confirmed_copies); e; e = map_next(e)) {
		const struct confirmed_copy *c = e->value;
		const struct volume *v = state_volume(state, e->key.data);

		if (v && c->at_ns <= s->ev->wall_ns)
			transfer_add_idle(
				&s->m->scratch, &all,
				(struct idle_copy){
					v->meta.id, c->generation, c->step,
					.confirmed_at = c->at_ns,
					.age_ms = (uint64_t)(s->ev->wall_ns - c->at_ns) / MS_NS });
	}
	tell_manager(s, p, &all);
}

/* ---- the nodes' messages ---- */

/* Returns true if the state has exactly the version of the volume's copy that c describes, and the
 * message is between the volume's home and the node with that copy. */
static bool is_known_copy(const struct step *s, const char *from, const struct session_round *in,
			  const struct idle_copy *c)
{
	const struct volume *v = find_volume(s, c);
	const bool is_answer = in->stage == ROUND_ANSWER;

	if (!v || !v->copy || !v->copy->copied_at || !volume_home(v))
		return false;
	if (v->copy->generation != c->generation || v->copy->step != c->step)
		return false;
	if (!slice_equal(slice_of(v->copy->peer), slice_of(is_answer ? in->node_id : from)))
		return false;
	if (in->stage == ROUND_REMINDER)
		return true;
	/* A copy's error is cleared only by a transfer, not by a confirmation. */
	return !v->copy->err && v->generation == c->generation &&
	       slice_is(slice_of(is_answer ? from : in->node_id), volume_home(v)->node_id);
}

/* Returns a copy of c with confirmed_at and age_ms: when the volume's copy was last known to be
 * current, according to the node's message `in`. */
static struct idle_copy date_copy(const struct step *s, const struct session_round *in,
				  const struct idle_copy *c)
{
	struct idle_copy dated = { c->id, c->generation, c->step, .confirmed_at = c->confirmed_at,
				   .age_ms = c->age_ms };

	if (in->stage != ROUND_ANSWER)
		return dated;
	/* This leader has set the question's time, so a time in the future is forged. */
	dated.confirmed_at = in->asked_at > 0 && in->asked_at <= s->ev->wall_ns ? in->asked_at : 0;
	dated.age_ms = (uint64_t)(s->ev->wall_ns - dated.confirmed_at) / MS_NS;
	return dated;
}

/* Sends the message to the node `to`. Returns false if that node has no session. */
static bool pass_on(struct step *s, const char *to, struct session_round *message)
{
	const struct recipient *r = to ? assignments_find(&s->m->lead->assignments, to) : nullptr;

	if (r)
		recipient_send(r, &(struct session_order){ .round = message }, s->fx);
	return r != nullptr;
}

void idle_copies_report(struct step *s, const char *from, const struct session_round *in)
{
	struct session_round out = *in;
	struct list dated = {};

	out.node_id = from;
	out.copies = (struct list){};
	for (uint32_t i = 0; i < in->copies.count && i < ROUND_COPIES_MAX; i++) {
		const struct idle_copy c = *LIST_AT(&in->copies, struct idle_copy, i);

		if (!is_known_copy(s, from, in, &c))
			continue;
		transfer_add_idle(
			&s->m->scratch, &out.copies,
			(struct idle_copy){ c.id, c.generation, c.step, .digest = c.digest });
		transfer_add_idle(&s->m->scratch, &dated, date_copy(s, in, &c));
	}
	switch ((enum round_stage)in->stage) {
	case ROUND_QUESTION:
		out.asked_at = s->ev->wall_ns;
		if (!out.copies.count || !pass_on(s, in->node_id, &out))
			(void)pass_on(s, from, /* an empty answer, so the asker need not time out */
				      &(struct session_round){ ROUND_ANSWER, in->id,
							       .node_id = in->node_id });
		break;
	case ROUND_ANSWER:
		/* Confirm the copies only if their node is still connected; otherwise it may have
		 * lost them. */
		if (pass_on(s, in->node_id, &out))
			confirm_copies(s, &dated);
		break;
	case ROUND_REMINDER:
		confirm_copies(s, &dated);
		break;
	}
}
