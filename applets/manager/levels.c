/*
 * Keeps the Raft log away from binaries that are too old to understand it. Implements the levels
 * part of private.h; a level is a format version, see model/level.h.
 *
 * Such a binary would drop fields and skip entries. Two rules prevent that. Both use the level of
 * our log, which includes entries that are not committed yet:
 *
 *  - We send no entry or snapshot to a manager below that level or below LEVEL_OLDEST, and do not
 *    ask for its vote. A manager of LEVEL_OLDEST still gets answers: it can only win an election
 *    while the higher entry is not committed, and then replaces that entry.
 *  - The data folder is marked with that level before the entry is written, so that such a binary
 *    refuses the folder. If the entry is replaced, the mark stays until a snapshot covers its
 *    index: a restart would read the entry from the log's files again.
 *
 * A manager below LEVEL_OLDEST is refused: we ignore all its messages. The refusal begins when we
 * and the other newer managers are a majority, and so can elect a leader that migrates the data.
 * Until then we only store that manager's log, so that its swarm keeps its quorum and our node.
 */
#include <string.h>
#include "applets/manager/api/level_rise.h"
#include "applets/manager/private.h"
#include "base/mem.h"
#include "raft/record.h"

static uint32_t log_level(const struct manager *m)
{
	uint32_t applied = state_data_level(&m->state);

	if (m->state.applied < m->levels.ahead_index && m->levels.ahead > applied)
		return m->levels.ahead;
	return applied;
}

/* Returns the level that the binary of the manager with that Raft id supports, or 0 if that manager
 * is not connected. */
static uint32_t level_of_peer(const struct manager *m, uint64_t id)
{
	const struct peer_up *p = membership_peer(m, id);

	if (id == m->raft.id)
		return manager_level(m->config);
	return p ? level_of_number(p->level) : 0;
}

/* Returns the level that a manager needs to get our entries. */
static uint32_t level_to_follow(const struct manager *m)
{
	return log_level(m) > LEVEL_OLDEST ? log_level(m) : LEVEL_OLDEST;
}

/* Returns true while the log is an older release's, and too few managers could migrate it. */
static bool awaits_newer_majority(const struct manager *m)
{
	const struct raft_config *c = &m->raft.config;
	uint32_t voters = 0, newer = 0;

	if (log_level(m) >= LEVEL_OLDEST)
		return false;
	for (const struct raft_member *x = c->members; x < c->members + c->count; x++) {
		voters += x->votes != 0;
		newer += x->votes && level_of_peer(m, x->id) >= LEVEL_OLDEST;
	}
	return voters && 2 * newer <= voters;
}

/* Returns the level that we require of the other managers. A manager below it warns its
 * operator. */
static uint32_t level_asked(const struct manager *m)
{
	return awaits_newer_majority(m) ? log_level(m) : level_to_follow(m);
}

/* ---- our log ---- */

static void note_entry(struct manager *m, uint64_t index, uint32_t level)
{
	struct levels *l = &m->levels;

	if (level > state_data_level(&m->state)) {
		l->ahead = level > log_level(m) ? level : log_level(m);
		l->ahead_index = index;
	} else if (index < l->ahead_index) {
		l->ahead_index = index; /* it replaces the higher entry once committed */
	}
}

void levels_note_record(struct manager *m, struct slice record)
{
	struct raft_record r;

	if (raft_record_parse(record, &r) == 0 && r.type == RAFT_RECORD_ENTRY)
		note_entry(m, r.entry.index,
			   r.entry.kind == RAFT_COMMAND ? entry_level(r.entry.data) : 0);
}

void levels_note_snapshot(struct step *s, const struct state *incoming)
{
	note_entry(s->m, incoming->applied, state_data_level(incoming));
	levels_mark(s);
}

void levels_tell(struct step *s, uint64_t peer)
{
	step_send(s, peer,
		  &(struct peer_message){ .kind = PEER_LEVEL,
					  .id = manager_level(s->m->config),
					  .status = (int)level_asked(s->m) });
}

bool levels_need_snapshot(const struct manager *m)
{
	return m->levels.ahead > log_level(m) && m->raft.snapshot_index < m->levels.ahead_index;
}

void levels_mark(struct step *s)
{
	struct manager *m = s->m;
	const uint32_t of_folder = levels_need_snapshot(m) ? m->levels.ahead : log_level(m);
	const uint32_t asked = level_asked(m);
	const int has_changed = m->levels.told && m->levels.told != asked;

	if (m->levels.marked != of_folder)
		effects_add(s->fx, EFFECT_LEVEL)->level.level = of_folder;
	m->levels.marked = of_folder;
	m->levels.told = asked;
	for (uint32_t i = 0; i < m->members.up_count && has_changed; i++)
		levels_tell(s, m->members.up[i].id);
}

void levels_stop(struct step *s, const struct errmsg *why)
{
	struct manager *m = s->m;

	m->levels.is_stopped = 1;
	mem_free(m->disk_error);
	m->disk_error = mem_new(strlen(why->text) + 1);
	memcpy(m->disk_error, why->text, strlen(why->text));
	effects_log(s->fx, LOG_ERROR, "this manager has stopped following the log: %s", why->text);
	raft_disk_failed(&m->raft, step_update(s));
	step_take(s);
}

/* ---- other managers ---- */

uint32_t levels_of_member(const struct manager *m, uint64_t id, const char *node_id)
{
	uint32_t level = level_of_peer(m, id);

	for (uint32_t i = 0; i < m->members.up_count && !level; i++) {
		const struct peer_up *p = &m->members.up[i];

		if (strcmp(p->node_id, node_id) == 0 && !levels_follows(m, p->id))
			level = level_of_peer(m, p->id);
	}
	return level;
}

bool levels_follows(const struct manager *m, uint64_t id)
{
	return level_of_peer(m, id) >= level_to_follow(m);
}

bool levels_may_send(const struct manager *m, const struct raft_message *message)
{
	switch (message->type) {
	case RAFT_VOTE:
	case RAFT_APPEND:
	case RAFT_SNAPSHOT:
	case RAFT_LEAD_NOW:
		return levels_follows(m, message->to);
	case RAFT_VOTE_REPLY:
	case RAFT_APPEND_REPLY:
	case RAFT_SNAPSHOT_REPLY:
	case RAFT_HAD:
	case RAFT_OUTDATED:
		break;
	}
	return true;
}

void levels_told(struct step *s, const struct peer_message *message)
{
	struct manager *m = s->m;
	uint64_t id = s->ev->peer_message.id;
	struct peer_up *p = membership_peer(m, id);
	int followed = levels_follows(m, id);

	if (!p)
		return;
	p->level = level_of_number(message->id);
	p->log_level = level_of_number((uint64_t)message->status);
	if (p->log_level > manager_level(m->config) && !p->is_reported &&
	    membership_standing(m, id) > STANDING_NONE) {
		p->is_reported = 1;
		effects_log(s->fx, LOG_ERROR,
			    "managers: the log of node %s has level %u, and this version of "
			    "swarmbox only level %u: install a newer version here",
			    p->node_id, p->log_level, manager_level(m->config));
	}
	/* The manager can follow now. Raft treats what it has sent so far as lost, and sends it
	 * again. */
	if (!followed && levels_follows(m, id)) {
		raft_peer_up(&m->raft, id, step_update(s));
		step_take(s);
	}
	membership_view(s);
}

bool levels_hears(struct step *s, enum peer_kind kind)
{
	struct manager *m = s->m;
	struct peer_up *p = membership_peer(m, s->ev->peer_message.id);

	/* Only these two may come before PEER_LEVEL. */
	if (!p || kind == PEER_MEMBERS || kind == PEER_LEVEL)
		return true;
	if (level_of_peer(m, p->id) >= level_asked(m))
		return true;
	if (!p->is_reported)
		effects_log(s->fx, LOG_ERROR,
			    "managers: node %s runs a version of level %u, but the swarm needs "
			    "level %u: install a newer version there, or demote the node",
			    p->node_id, level_of_peer(m, p->id), level_asked(m));
	p->is_reported = 1;
	return level_of_peer(m, p->id) >= LEVEL_OLDEST;
}

uint32_t levels_lacking(const struct manager *m)
{
	uint32_t level = m->levels.is_stopped ? log_level(m) : 0;

	for (uint32_t i = 0; i < m->members.up_count && !m->leader; i++) {
		const struct peer_up *p = &m->members.up[i];

		if (p->log_level > level && raft_member(&m->raft, p->id))
			level = p->log_level;
	}
	return level > manager_level(m->config) ? level : 0;
}

/* ---- the leader ---- */

void levels_raise(struct step *s, const struct api_context *context)
{
	const struct cluster *stored = state_cluster(context->state);
	uint32_t next = state_level(context->state) + 1;
	struct cluster raised;

	if (!stored || next > manager_level(s->m->config) || cluster_holds_level(&stored->spec) ||
	    txn_touches(context->txn, OBJECT_CLUSTER, stored->meta.id) ||
	    !txn_has_room(context->txn, 1) || level_rise_obstacle(context, next))
		return;
	raised = *stored;
	raised.level = next;
	txn_put(context->txn, OBJECT_CLUSTER, &raised);
	effects_log(s->fx, LOG_INFO, "all managers have level %u: the swarm rises to it", next);
}
