/*
 * Keeps a copy of unchanged data fresh without a transfer. See transfer_assignment.h.
 *
 * The problem. A transfer costs two processes, a TLS handshake, several syncs and an entry in the
 * managers' log, even if it finds no change.
 *
 * The design. Once a transfer has found no change, the peer begins an idle round when the next copy
 * is due. One round serves many copies from the same home:
 *
 *	peer     checks in one job that it still has these copies, and sends ROUND_QUESTION
 *	leader   adds the swarm's time, and passes the question on (manager/idle_copies.c)
 *	home     scans the volumes in one job, and names the unchanged ones in ROUND_ANSWER
 *	leader   notes in its memory that these copies were current at that time, and tells the peer
 *
 * Each copy that the answer does not name gets a transfer at once, and so do all copies if no
 * answer comes. So a failure of a round costs time, and loses no change. Once a minute, the peer
 * also verifies 1 MB of each copy, and that it has the room to unpack the copy.
 *
 * The managers may lose their memory together with the home. So the peer keeps the answers, and
 * repeats them in each new session (confirmations.c).
 */
#include "applets/worker/transfers/transfer_assignment.h"
#include "applets/lib/model/volume.h"
#include "base/mem.h"

enum {
	IDLE_ROUND_LEVEL = 8,
	/* After this many transfers in a row with changes, checking for changes first would only
	 * add a scan. A single write may cause two such transfers, because a very recently changed
	 * file is not trusted to be unchanged. */
	BUSY_CHANGES = 3,
	/* rounds that this node begins at once; each needs a process on both nodes */
	OWN_ROUNDS_MAX = 4,
	ROUNDS_MAX = 16, /* all rounds, including those that this node answers */
	SLOW_MS = 1000, /* a copy that takes longer gets its own round, and so delays no other */
	/* a round's timeout is this plus three times the duration of the last round */
	PATIENCE_MS = 3000,
	PATIENCE_MAX_MS = 86400000,
	SCAN_REST_MAX_MS = 20000,
	INSPECTION_MS = 60000,
};

struct idle_round {
	struct arena arena;
	/* its list of copies also has the fields that only the checking job needs */
	struct session_round message;
	bool is_own; /* this node holds the copies, and began the round */
	uint64_t job; /* the running job, or 0 while this node waits for the answer */
	uint64_t began_ms;
	uint64_t began_ns; /* by the wall clock */
};

/* ---- both ends ---- */

/* Returns the leader's order that regularly copies the group of volumes with this id, or
 * nullptr. */
static struct transfer_assignment *find_assignment(const struct duties *duties,
						   enum transfer_action action, const char *id,
						   const char *node_id)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *assignment = e->value;

		if (assignment->what->action == action && *assignment->idle.id &&
		    slice_is(slice_of(id), assignment->idle.id) &&
		    slice_equal(slice_of(assignment->what->peer), slice_of(node_id)))
			return assignment;
	}
	return nullptr;
}

static void begin_round(struct duties *duties, const struct session_round *message, bool is_own)
{
	struct step_context *step = duties->step;
	struct idle_round *r = mem_new(sizeof(*r));
	struct transfer what = { .action = TRANSFER_COMPARE,
				 .task_id = "",
				 .as.compare = { message->copies, is_own } };

	for (uint32_t i = 0; i < message->copies.count && !is_own; i++) {
		const struct strings *names =
			&LIST_AT(&message->copies, struct idle_copy, i)->volumes;

		for (uint32_t n = 0; n < names->count; n++)
			lineage_add(step->arena, &what.marks,
				    volume_report_known(duties->volumes, names->items[n]));
	}
	arena_init(&r->arena);
	model_copy_to(&r->arena, &session_round_table, message, &r->message);
	r->is_own = is_own;
	r->began_ms = step->now_ms;
	r->began_ns = (uint64_t)step->wall_ns;
	r->job = ++step->last_id;
	if (is_own)
		r->message.id = r->job;
	(void)map_set(&duties->rounds, map_id_key(&r->job), r); /* the id is new */
	effects_add(step->fx, EFFECT_TRANSFER)->transfer = (struct effect_transfer){
		.id = r->job,
		.what = transfer_clone(step->arena, &what),
		.engine_dir = arena_str(step->arena, slice_of(duties->engine->dir)),
	};
	worker_retry_at(step, step->now_ms + message->patience_ms);
}

/* Sends the round's message with these copies, leaving out the fields that only a job needs. */
static void send_round(struct duties *duties, struct session_round message, enum round_stage stage,
		       const struct list *copies)
{
	message.stage = (int)stage;
	message.copies = (struct list){};
	for (uint32_t i = 0; i < copies->count; i++) {
		const struct idle_copy *c = LIST_AT(copies, struct idle_copy, i);

		transfer_add_idle(
			duties->step->arena, &message.copies,
			(struct idle_copy){ c->id, c->generation, c->step,
					    .digest = stage == ROUND_QUESTION ? c->digest : 0 });
	}
	status_usage(duties->session, &(struct session_report){ .round = &message });
}

static bool has_copy(const struct list *all, const char *id)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (slice_is(slice_of(LIST_AT(all, struct idle_copy, i)->id), id))
			return true;
	}
	return false;
}

static void free_round(struct idle_round *r)
{
	arena_done(&r->arena);
	mem_free(r);
}

void idle_rounds_assign(struct transfer_assignment *assignment, bool is_fresh)
{
	const struct transfer *x = assignment->what;
	const bool is_regular = transfer_is_copy(x) && x->volumes.count && !transfer_is_final(x) &&
				!transfer_is_move(x);

	if (is_regular && !*assignment->idle.id) {
		volume_id(x->volumes.items[0], assignment->idle.id);
		assignment->idle.changes = BUSY_CHANGES;
	}
	/* Make the next check a full transfer, which tells a new leader all about the copy, and
	 * serves `volume copy`. */
	if (is_fresh)
		assignment->idle.step = assignment->idle.round = 0;
}

void idle_rounds_done(struct duties *duties)
{
	for (struct map_entry *e = map_first(&duties->rounds); e; e = map_next(e))
		free_round(e->value);
	map_done(&duties->rounds);
	map_done_with_values(&duties->confirmations);
}

/* ---- the peer ---- */

void idle_rounds_fetched(struct duties *duties, struct transfer_assignment *assignment,
			 const struct session_copied *copied, struct slice facts)
{
	struct idle_state *idle = &assignment->idle;

	if (slice_is(slice_cut(&facts, ','), TRANSFER_RESULT_SAME))
		idle->changes = 0;
	else if (idle->changes < BUSY_CHANGES)
		idle->changes++;
	const bool has_facts =
		slice_to_u64(slice_cut(&facts, ','), LINEAGE_NUMBER_MAX, &idle->digest) == 0 &&
		slice_to_u64(facts, LINEAGE_NUMBER_MAX, &idle->fingerprint) == 0;

	idle->step = has_facts && idle->changes < BUSY_CHANGES ? copied->step : 0;
	idle->has_obstacle = copied->obstacle != nullptr;
	idle->took_ms = copied->age_ms;
	idle->inspected_ms = duties->step->now_ms;
	/* If the sending node opens the connections, check early, so that it receives our question
	 * before it connects again. */
	if (idle->step && assignment->what->level >= IDLE_ROUND_LEVEL &&
	    reverse_dial_is_needed(duties, assignment))
		assignment->due_ms =
			assignment->started_ms + transfer_interval_ms(assignment->what) / 4;
}

/* Returns true if a move writes to the same folder in DATA/copies as this transfer, or is about
 * to. */
static bool shares_folder(const struct duties *duties, const struct transfer_assignment *assignment)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((const struct transfer_assignment *)e->value)->what;

		if (transfer_is_move(x) && slice_is(slice_of(x->slot), assignment->what->slot))
			return true;
	}
	return false;
}

static bool may_ask(const struct duties *duties, const struct transfer_assignment *assignment)
{
	const struct transfer *x = assignment->what;

	return x->action == TRANSFER_FETCH && *assignment->idle.id && assignment->idle.step &&
	       !assignment->idle.round && !assignment->job && x->level >= IDLE_ROUND_LEVEL &&
	       !shares_folder(duties, assignment);
}

/* Returns true if the copy of `assignment` may be checked for changes early, together with the copy
 * of `first`, which is due. */
static bool may_join(const struct duties *duties, const struct transfer_assignment *assignment,
		     const struct transfer_assignment *first)
{
	if (assignment->idle.took_ms > SLOW_MS || first->idle.took_ms > SLOW_MS)
		return false;
	return assignment->due_ms <=
		       duties->step->now_ms + transfer_interval_ms(assignment->what) / 2 &&
	       slice_equal(slice_of(assignment->what->peer), slice_of(first->what->peer)) &&
	       may_ask(duties, assignment);
}

static void add_to_question(struct duties *duties, struct session_round *question,
			    struct transfer_assignment *assignment)
{
	const struct transfer *x = assignment->what;
	struct idle_state *idle = &assignment->idle;
	const bool needs_inspection = duties->step->now_ms >= idle->inspected_ms + INSPECTION_MS;

	transfer_add_idle(duties->step->arena, &question->copies,
			  (struct idle_copy){ idle->id, x->generation, idle->step, idle->digest,
					      .slot = x->slot, .volumes = x->volumes,
					      .filled = transfer_filled(x),
					      .fingerprint = idle->fingerprint,
					      .has_obstacle = idle->has_obstacle,
					      .needs_inspection = needs_inspection });
	if (needs_inspection)
		idle->inspected_ms = duties->step->now_ms;
	if (question->patience_ms < PATIENCE_MS + 3 * idle->took_ms)
		question->patience_ms = PATIENCE_MS + 3 * idle->took_ms;
	idle->round = duties->step->last_id + 1; /* the id that begin_round takes next */
}

bool idle_rounds_replace_fetch(struct duties *duties, struct transfer_assignment *assignment)
{
	struct session_round question = { .node_id = assignment->what->peer };
	unsigned own_count = 0;

	if (assignment->idle.round)
		return true;
	if (!duties->session->synced || !may_ask(duties, assignment))
		return false;
	for (struct map_entry *e = map_first(&duties->rounds); e; e = map_next(e))
		own_count += ((const struct idle_round *)e->value)->is_own;
	if (own_count >= OWN_ROUNDS_MAX)
		return true; /* wait: each running round ends with an event */
	add_to_question(duties, &question, assignment);
	for (struct map_entry *e = map_first(&duties->all);
	     e && question.copies.count < ROUND_COPIES_MAX; e = map_next(e)) {
		if (may_join(duties, e->value, assignment))
			add_to_question(duties, &question, e->value);
	}
	begin_round(duties, &question, true);
	return true;
}

static void plan_next_round(struct duties *duties, const struct idle_round *r,
			    struct transfer_assignment *assignment)
{
	const uint64_t now_ms = duties->step->now_ms;
	const uint64_t took_ms = now_ms - r->began_ms;
	const uint64_t rest_ms = took_ms / 2 < SCAN_REST_MAX_MS ? took_ms / 2 : SCAN_REST_MAX_MS;

	assignment->idle.changes = 0;
	assignment->idle.took_ms = took_ms;
	assignment->started_ms = r->began_ms;
	assignment->due_ms = reverse_dial_next_copy_ms(duties, assignment);
	if (assignment->due_ms < now_ms + rest_ms)
		assignment->due_ms = now_ms + rest_ms;
}

/* Schedules an immediate transfer for each copy in this check for changes that is not in `kept`. If
 * the home's `answer` is given, it confirms that the kept copies are current. If it is nullptr, the
 * kept copies go into the question to the home. */
static void sort_copies(struct duties *duties, const struct idle_round *r, const struct list *kept,
			const struct session_round *answer)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *assignment = e->value;
		struct idle_state *idle = &assignment->idle;

		if (idle->round != r->message.id)
			continue;
		if (!has_copy(kept, idle->id)) {
			idle->step = idle->round = assignment->due_ms = 0;
		} else if (answer) {
			idle->round = 0;
			plan_next_round(duties, r, assignment);
			confirmations_keep(duties, slice_of(idle->id),
					   (struct confirmation){ assignment->what->generation,
								  idle->step,
								  (uint64_t)answer->asked_at,
								  .began_ms = r->began_ms,
								  .began_ns = r->began_ns });
		}
	}
}

static void take_answer(struct duties *duties, const struct session_round *answer)
{
	uint64_t id = answer->id;
	struct idle_round *r = map_get(&duties->rounds, map_id_key(&id));

	if (!r || !r->is_own || r->job ||
	    !slice_equal(slice_of(r->message.node_id), slice_of(answer->node_id)))
		return;
	sort_copies(duties, r, &answer->copies, answer);
	free_round(map_remove(&duties->rounds, map_id_key(&id)));
	if (answer->copies.count)
		/* also has the daemon store which copies were confirmed as current */
		reverse_dial_listen(duties);
}

/* ---- the home ---- */

static void take_question(struct duties *duties, const struct session_round *question)
{
	struct session_round accepted = *question;

	accepted.copies = (struct list){};
	if (accepted.patience_ms > PATIENCE_MAX_MS)
		accepted.patience_ms = PATIENCE_MAX_MS;
	for (uint32_t i = 0; i < question->copies.count; i++) {
		const struct idle_copy *c = LIST_AT(&question->copies, struct idle_copy, i);
		struct transfer_assignment *assignment =
			find_assignment(duties, TRANSFER_SEND, c->id, question->node_id);

		if (!assignment || assignment->what->generation != c->generation)
			continue;
		/* Skip a copy whose transfer could not start, so that the obstacle gets noticed. */
		if (duties->rounds.count >= ROUNDS_MAX ||
		    !volume_transfers_may_send(duties, assignment))
			continue;
		reverse_dial_scanned(duties, assignment, true);
		transfer_add_idle(duties->step->arena, &accepted.copies,
				  (struct idle_copy){ c->id, c->generation, c->step, c->digest,
						      .slot = assignment->what->slot,
						      .volumes = assignment->what->volumes });
	}
	if (accepted.copies.count)
		begin_round(duties, &accepted, false);
	else
		send_round(duties, accepted, ROUND_ANSWER, &accepted.copies);
}

static void answer_question(struct duties *duties, const struct idle_round *r,
			    const struct list *same)
{
	for (uint32_t i = 0; i < r->message.copies.count; i++) {
		const char *id = LIST_AT(&r->message.copies, struct idle_copy, i)->id;
		struct transfer_assignment *assignment =
			find_assignment(duties, TRANSFER_SEND, id, r->message.node_id);

		if (assignment)
			reverse_dial_scanned(duties, assignment, has_copy(same, id));
	}
	send_round(duties, r->message, ROUND_ANSWER, same);
}

/* ---- events ---- */

void idle_rounds_take(struct duties *duties, const struct session_round *message)
{
	if (message->stage == ROUND_QUESTION)
		take_question(duties, message);
	else if (message->stage == ROUND_ANSWER)
		take_answer(duties, message);
}

bool idle_rounds_ended(struct duties *duties, const struct event_transfer_done *ev)
{
	uint64_t id = ev->id;
	struct idle_round *r = map_get(&duties->rounds, map_id_key(&id));
	struct list same = {};

	if (!r)
		return false;
	for (uint32_t i = 0; i < r->message.copies.count && i < ev->result.len && !ev->err; i++) {
		if (ev->result.data[i] == COMPARE_SAME)
			transfer_add_idle(duties->step->arena, &same,
					  *LIST_AT(&r->message.copies, struct idle_copy, i));
	}
	r->job = 0;
	if (r->is_own)
		sort_copies(duties, r, &same, nullptr);
	else
		answer_question(duties, r, &same);
	if (r->is_own && same.count)
		send_round(duties, r->message, ROUND_QUESTION, &same);
	else
		free_round(map_remove(&duties->rounds, map_id_key(&id)));
	return true;
}

void idle_rounds_expire(struct duties *duties)
{
	for (struct map_entry *e = map_first(&duties->rounds), *next; e; e = next) {
		const struct idle_round *r = e->value;
		const uint64_t end_ms = r->began_ms + r->message.patience_ms;

		next = map_next(e);
		if (duties->step->now_ms < end_ms && duties->session->synced) {
			worker_retry_at(duties->step, end_ms);
			continue;
		}
		if (r->job)
			effects_add(duties->step->fx, EFFECT_TRANSFER)->transfer.id = r->job;
		if (r->is_own)
			sort_copies(duties, r, &(struct list){}, nullptr);
		free_round(map_remove(&duties->rounds, e->key));
	}
}
