/* Impossibly high numbers: one message with them must not harm the swarm longer than until the next
 * valid message, and a log that already contains them must be recoverable. */
#include "base/err.h"
#include "raft_cluster.h"
#include "raft_solo.h"
#include "unit.h"

/* Half of the largest signed number: a former limit of messages, and the term of a swarm that one
 * message had destroyed. */
#define HALF ((uint64_t)INT64_MAX / 2)

static const enum raft_message_type types[] = {
	RAFT_VOTE, RAFT_VOTE_REPLY, RAFT_APPEND, RAFT_APPEND_REPLY, RAFT_SNAPSHOT,
	RAFT_SNAPSHOT_REPLY, RAFT_LEAD_NOW, RAFT_HAD, RAFT_OUTDATED,
};

enum { TYPES = sizeof(types) / sizeof(*types) };

static struct raft_message message_of_type(enum raft_message_type type, uint64_t term)
{
	return (struct raft_message){
		.type = type, .term = term, .index = 3, .log_term = 2, .granted = 0,
		.config = { .count = 1, .members = { { .id = 2, .votes = 1 } } },
		.data = SLICE("state"),
	};
}

TEST(a_message_moves_a_term_by_so_much_at_most)
{
	for (size_t i = 0; i < TYPES; i++) {
		struct solo s;

		solo_init(&s, "1 2 3", "1 1 2", 3, 0);
		CHECK_STR(solo_receive(&s, 2, message_of_type(types[i], HALF)), "");
		CHECK_STR(solo_receive(&s, 2, message_of_type(types[i], 4 + RAFT_TERMS_AHEAD_MAX)),
			  "");
		CHECK_INT(s.raft.hard.term, 3);
		(void)solo_receive(&s, 2, message_of_type(types[i], 3 + RAFT_TERMS_AHEAD_MAX));
		if (types[i] < RAFT_LEAD_NOW)	/* these do not change the term */
			CHECK(s.raft.hard.term == 3 + RAFT_TERMS_AHEAD_MAX);
		solo_done(&s);
	}
}

TEST(a_snapshot_moves_an_index_by_so_much_at_most)
{
	struct raft_message m = message_of_type(RAFT_SNAPSHOT, 3);
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	m.index = 4 + RAFT_ENTRIES_AHEAD_MAX;
	CHECK_STR(solo_receive(&s, 2, m), "");
	m.index--;
	CHECK_STR(solo_receive(&s, 2, m), "piece 0; role");
	solo_done(&s);
}

static void load_record(struct raft *r, uint64_t number, struct raft_entry e, struct raft_hard hard)
{
	struct buf b;

	buf_init(&b, RAFT_RECORD_MAX);
	if (hard.term)
		raft_hard_build(&b, hard);
	else
		raft_entry_build(&b, &e);
	CHECK_INT(raft_load_record(r, number, buf_slice(&b)), 0);
	buf_done(&b);
}

/* The last remaining manager begins a new swarm from that log, and can accept others. */
TEST(a_swarm_whose_term_was_driven_up_goes_on_after_it_is_forced)
{
	struct raft_member self = { .id = 1, .votes = 1 };
	struct raft_config config = { .count = 1, .members = { self } };
	struct solo newcomer;
	struct solo s = { .now = 1000 };
	struct buf b;

	arena_init(&s.arena);
	buf_init(&s.text, 1000);
	buf_init(&b, 1000);
	raft_config_build(&b, &config);
	s.u.arena = &s.arena;
	raft_init(&s.raft, 1, 1);
	load_record(&s.raft, 1, (struct raft_entry){ .index = 1, .term = HALF, .kind = RAFT_CONFIG,
						     .data = buf_slice(&b) },
							     (struct raft_hard){ 0 });
	load_record(&s.raft, 2, (struct raft_entry){ 0 }, (struct raft_hard){ HALF + 3, 2 });
	buf_done(&b);
	CHECK_INT(raft_start(&s.raft, 2, RAFT_FORCE, "", &s.u), 0);
	(void)solo_persisted(&s);
	(void)solo_persisted(&s);
	CHECK(raft_is_ready(&s.raft));

	solo_init(&newcomer, "", "", 0, 0);
	(void)solo_receive(&newcomer, 2, solo_append(&newcomer, s.raft.hard.term, 0, 0, ""));
	CHECK(newcomer.raft.hard.term == s.raft.hard.term);
	buf_init(&b, 1000);
	raft_message_build(&b, &(struct raft_message){ .type = RAFT_LEAD_NOW,
						       .term = s.raft.hard.term });
	CHECK_INT(raft_message_parse(&s.arena, buf_slice(&b), &(struct raft_message){ 0 }), 0);
	buf_done(&b);
	solo_done(&newcomer);
	solo_done(&s);
}

/* ---- a swarm that receives them ------------------------------------------------------------ */

static struct cluster c;

/* Sets field number `field` to its highest possible value; returns 0 if there is no such field. */
static int spoil_field(struct raft_message *m, int field, uint64_t term)
{
	uint64_t *const fields[] = { &m->index, &m->commit, &m->round, &m->offset };

	if (field == 4)
		m->term = HALF;
	else if (field == 5)
		m->term = m->log_term = HALF;
	else if (field < 4)
		*fields[field] = HALF;
	if (m->log_term == 0 || m->log_term > m->term)
		m->log_term = term;
	return field <= 5;
}

static void hit_with_field(enum raft_message_type type, int field, uint64_t seed)
{
	struct cluster_node *leader, *to;
	struct raft_message m;

	cluster_init(&c, seed, 3, 0);
	cluster_start_all(&c);
	leader = cluster_lead(&c);
	CHECK_INT(cluster_propose(&c, "before"), 0);
	cluster_run(&c, 300);
	/* From the leader to another node, or the reverse. */
	to = &c.nodes[leader->id % 3];
	m = message_of_type(type, leader->raft.hard.term);
	(void)spoil_field(&m, field, 1);
	if (seed % 2) {
		raft_receive(&to->raft, leader->id, &m, &to->u);
		cluster_take(&c, to);
	} else {
		raft_receive(&leader->raft, to->id, &m, &leader->u);
		cluster_take(&c, leader);
	}
	cluster_run(&c, 3000);
	(void)cluster_lead(&c);
	CHECK_INT(cluster_propose(&c, "after"), 0);
	cluster_run(&c, 300);
	cluster_check_equal(&c);
	cluster_done(&c);
}

TEST(a_swarm_goes_on_after_a_message_with_any_number)
{
	struct raft_message m = { 0 };

	for (size_t i = 0; types[i] != RAFT_OUTDATED; i++) {	/* its effect is permanent by
								 * design */
		for (int field = 0; spoil_field(&m, field, 1); field++) {
			hit_with_field(types[i], field, 1);
			hit_with_field(types[i], field, 2);
		}
	}
}
