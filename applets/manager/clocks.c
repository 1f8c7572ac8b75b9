/*
 * Sends the leader's time to the other managers (model/leader_clock.h). Implements the clocks part
 * of private.h.
 *
 * A manager extrapolates the last time that it has received with its own monotonic clock. So the
 * leader sends its time only to a new connection, after its clock has jumped, and now and then to
 * correct drift.
 */
#include "applets/manager/private.h"
#include "base/bytes.h"
#include "base/timefmt.h"

enum { REPEAT_MS = 60000 };

static struct leader_clock advance_reading(const struct clock_reading *r, uint64_t now_ms)
{
	const int64_t passed_ns = (int64_t)(now_ms - r->at_ms) * MS_NS;

	return (struct leader_clock){ r->clock.now_ns + passed_ns, r->clock.ahead_ns };
}

static struct leader_clock read_own_clock(const struct manager *m, uint64_t now_ms,
					  int64_t clock_ns)
{
	const int64_t swarm_ns = m->time_ns + (int64_t)(now_ms - m->time_ms) * MS_NS;

	if (swarm_ns - clock_ns < LEADER_CLOCK_JUMP_NS)
		return (struct leader_clock){ clock_ns, 0 };
	if (!time_is_set(clock_ns))
		return (struct leader_clock){ swarm_ns, 0 };
	return (struct leader_clock){ clock_ns, swarm_ns - clock_ns };
}

struct leader_clock manager_leader_clock(const struct manager *m, uint64_t now_ms, int64_t clock_ns)
{
	const struct peer_up *leader = membership_peer(m, m->leader);

	if (leader && leader->told.is_set)
		return advance_reading(&leader->told, now_ms);
	return read_own_clock(m, now_ms, clock_ns);
}

struct leader_clock clocks_read(const struct step *s)
{
	return manager_leader_clock(s->m, s->ev->now_ms, s->ev->wall_ns - s->m->ahead_ns);
}

void clocks_told(struct step *s, const struct peer_message *message)
{
	struct peer_up *p = membership_peer(s->m, s->ev->peer_message.id);

	if (!p || message->body.len != sizeof(uint64_t) || message->id > STATE_TIME_MAX_NS)
		return;
	const uint64_t ahead_ns = bytes_get_u64(message->body.data);

	if (ahead_ns > STATE_TIME_MAX_NS - message->id)
		return;
	p->told = (struct clock_reading){ .clock = { (int64_t)message->id, (int64_t)ahead_ns },
					  .at_ms = s->ev->now_ms,
					  .is_set = true };
}

static bool is_jump(int64_t difference_ns)
{
	return difference_ns >= LEADER_CLOCK_JUMP_NS || difference_ns <= -LEADER_CLOCK_JUMP_NS;
}

static bool has_jumped(const struct clock_reading *last, const struct clock_reading *now)
{
	const struct leader_clock expected = advance_reading(last, now->at_ms);

	return is_jump(now->clock.now_ns - expected.now_ns) ||
	       is_jump(now->clock.ahead_ns - expected.ahead_ns);
}

static void send_reading(struct step *s, uint64_t peer, struct leader_clock clock)
{
	char ahead[sizeof(uint64_t)];

	bytes_put(ahead, sizeof(ahead), (uint64_t)clock.ahead_ns);
	step_send(s, peer,
		  &(struct peer_message){ .kind = PEER_CLOCK,
					  .id = (uint64_t)clock.now_ns,
					  .body = { ahead, sizeof(ahead) } });
}

void clocks_run(struct step *s)
{
	struct manager *m = s->m;

	if (!m->lead)
		return;
	struct clock_reading *last = &m->lead->clock;
	const struct clock_reading now = { clocks_read(s), s->ev->now_ms, true };
	const bool is_news = !last->is_set || has_jumped(last, &now);
	const bool is_due = is_news || now.at_ms >= last->at_ms + REPEAT_MS;

	if (is_news)
		m->lead->pass_due = 1; /* so that logins_follow_clock runs */
	if (is_due)
		*last = now;
	for (uint32_t i = 0; i < m->members.up_count; i++) {
		struct peer_up *p = &m->members.up[i];

		if (p->level >= LEVEL_OLDEST && (is_due || !p->knows_our_clock)) {
			send_reading(s, p->id, now.clock);
			idle_copies_tell_all(s, p); /* that manager may have missed confirmations */
			p->knows_our_clock = true;
		}
	}
}
