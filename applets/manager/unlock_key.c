/*
 * Implements the unlock_key part of private.h; see also EFFECT_LOCK in step/step.h.
 *
 * Easy to get wrong: after a start the state is at first older than the data folder. It may contain
 * a replaced unlock key, or none. Sealing the folder with that key, even for a moment, would open
 * it to anybody with the old key. So this file reports no key until every entry that the log had at
 * the start is applied; and no key whose entry is not durable here, because after losing that entry
 * the log would again be older than the folder.
 */
#include <string.h>
#include "applets/manager/private.h"
#include "base/mem.h"

static uint64_t last_index(const struct raft *r)
{
	return r->snapshot_index + raft_tail_count(r);
}

static void keep_key(struct unlock_key *a, const char *key)
{
	mem_wipe(a->key, sizeof(a->key));
	memcpy(a->key, key, strlen(key));
}

void unlock_key_init(struct manager *m)
{
	if (m->config->unlock_key)
		keep_key(&m->unlock_key, m->config->unlock_key);
}

void unlock_key_done(struct manager *m)
{
	mem_wipe(&m->unlock_key, sizeof(m->unlock_key));
}

void unlock_key_start(struct manager *m)
{
	m->unlock_key.after = last_index(&m->raft);
}

/* Returns 1 if the state is at least as new as the data folder's seal. A manager that lost a part
 * of its log is no longer a member, and the entry that admits it comes after all lost
 * ones. */
static int can_tell(const struct manager *m, const struct cluster *c)
{
	const struct raft *r = &m->raft;
	uint64_t last = last_index(r), after = m->unlock_key.after;

	return raft_member(r, r->id) && m->state.applied >= r->config_index &&
	       m->state.applied >= (after < last ? after : last) &&
	       c->meta.version <= r->durable_index;
}

void unlock_key_run(struct step *s)
{
	struct manager *m = s->m;
	const struct cluster *c = state_cluster(&m->state);
	const char *key = c && c->unlock_key ? c->unlock_key : "";

	if (!c || strcmp(key, m->unlock_key.key) == 0 || !can_tell(m, c) ||
	    strlen(key) > UNLOCK_TEXT_LEN)
		return;
	keep_key(&m->unlock_key, key);
	effects_add(s->fx, EFFECT_LOCK)->lock.unlock_key = arena_copy(&s->fx->arena, slice_of(key));
}
