/* Tries every sequence of moves in a small swarm, from several initial states, up to a depth. It
 * checks in each state that no task has started on outdated data without consent, and that no
 * volume has lost its last copy. If the task waits, a remedy that its message advises must make it
 * run.
 *
 * SEARCH_DEPTH in the environment sets another depth, and prints the numbers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "small_swarm.h"
#include "unit.h"

enum { DEPTH_USUAL = 2, DEPTH_MAX = 8, MOVES_MAX = 100, WAYS_MAX = 5, REST_ROUNDS = 8 };

#define WORK(h)		  { SMALL_WORK, .host = (h) }
#define ACT(action, h, v) { (action), .host = (h), .volume = (v) }
#define RUN(kind, h, v)	  { SMALL_COMMAND, (kind), (h), (v) }

struct search {
	struct small_move moves[MOVES_MAX], path[DEPTH_MAX];
	int move_count, depth;
	struct map depths; /* hash of a state -> 1 + the depth that was left when it was searched */
	struct map freed; /* hashes of the waiting states that have a way out */
	uint64_t states, waits;
	char failure[1000];
};

static void list_moves(struct search *s)
{
	static const enum small_action of_host[] = { SMALL_WORK,	SMALL_FAIL,
						     SMALL_POWER,	SMALL_DRAIN,
						     SMALL_REMOVE_HOST, SMALL_LOSE_COPIES };
	static const enum set_event_kind at_host[] = { SET_MOVE,  SET_IMPORT, SET_FORGET,
						       SET_KEEP,  SET_REMOVE, SET_INHERIT,
						       SET_RETURN };
	static const enum set_event_kind anywhere[] = { SET_CANCEL, SET_END_WARNINGS, SET_FORGET,
							SET_REMOVE };
	static const struct small_move others[] = { ACT(SMALL_WAIT, 0, 0), ACT(SMALL_MOUNT, 0, 0),
						    ACT(SMALL_SCALE, 0, 0),
						    ACT(SMALL_RESTORE, 0, 0),
						    RUN(SET_RECOVER, SMALL_NOWHERE, 0) };

	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		s->moves[s->move_count++] = others[i];
	for (int h = 0; h < SMALL_HOSTS; h++) {
		for (size_t i = 0; i < sizeof(of_host) / sizeof(*of_host); i++)
			s->moves[s->move_count++] = (struct small_move)ACT(of_host[i], h, 0);
	}
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		for (size_t i = 0; i < sizeof(anywhere) / sizeof(*anywhere); i++)
			s->moves[s->move_count++] =
				(struct small_move)RUN(anywhere[i], SMALL_NOWHERE, v);
		for (int h = 0; h < SMALL_HOSTS; h++) {
			s->moves[s->move_count++] = (struct small_move)ACT(SMALL_PRUNE, h, v);
			for (size_t i = 0; i < sizeof(at_host) / sizeof(*at_host); i++)
				s->moves[s->move_count++] =
					(struct small_move)RUN(at_host[i], h, v);
		}
	}
}

static void note_failure(struct search *s, int length, const char *what, const char *wait)
{
	static const char *const actions[] = { "",	"work",	       "fail",
					       "wait",	"power",       "drain",
					       "mount", "scale",       "remove host",
					       "prune", "lose copies", "restore" };
	static const char *const commands[] = { [SET_MOVE] = "move",
						[SET_CANCEL] = "cancel",
						[SET_IMPORT] = "import",
						[SET_RETURN] = "return",
						[SET_FORGET] = "forget",
						[SET_KEEP] = "keep",
						[SET_END_WARNINGS] = "end warnings",
						[SET_REMOVE] = "rm",
						[SET_RECOVER] = "recover",
						[SET_INHERIT] = "inherit" };
	size_t at = (size_t)snprintf(s->failure, sizeof(s->failure), "%s (%.400s) after", what,
				     wait ? wait : "");

	for (const struct small_move *m = s->path; m < s->path + length; m++)
		at += (size_t)snprintf(s->failure + at, sizeof(s->failure) - at, " [%s h%d %s]",
				       m->action ? actions[m->action] : commands[m->command],
				       m->host, small_volume_names[m->volume]);
}

/* ---- the last copy ---- */

static const char *home_of(const struct small_swarm *w, int v)
{
	const struct volume_holder *home = volume_home(small_swarm_record(w, v));

	return home ? home->node_id : "";
}

/* Returns true if `volume inspect` shows that copy. */
static bool is_shown(const struct volume *v, int h, const struct small_copy *c)
{
	return (v->copy && v->copy->copied_at &&
		slice_is(slice_of(v->copy->peer), small_host_names[h]) &&
		strcmp(v->folder, c->folder) == 0) ||
	       (v->former && strcmp(v->former->copy.peer, small_host_names[h]) == 0 &&
		strcmp(v->former->folder, c->folder) == 0);
}

/* Returns true if a host other than the home keeps a copy that `volume inspect` shows, and the
 * newest data descends from that copy. */
static bool has_copy(const struct small_swarm *w, int v)
{
	for (int h = 0; h < SMALL_HOSTS; h++) {
		for (const struct small_copy *c = w->hosts[h].copies;
		     c < w->hosts[h].copies + SMALL_COPIES; c++) {
			const uint64_t content = c->volumes[v].content;

			if (c->is_kept && content && (w->newest[v] & content) == content &&
			    !w->hosts[h].is_removed &&
			    strcmp(home_of(w, v), small_host_names[h]) != 0 &&
			    small_swarm_record(w, v) && is_shown(small_swarm_record(w, v), h, c))
				return true;
		}
	}
	return false;
}

/* Returns true if the move m has lost a volume's copy without a valid reason. A copy may end by a
 * fault, by a command, with its mount, or by being unpacked on a new home. */
static bool has_dropped_copy(const struct small_swarm *before, const struct small_swarm *w,
			     struct small_move m)
{
	if (m.action == SMALL_LOSE_COPIES || m.action == SMALL_REMOVE_HOST ||
	    m.action == SMALL_RESTORE || (m.action == SMALL_COMMAND && m.command == SET_RECOVER))
		return false;
	for (int v = 0; v < w->mounts && v < before->mounts; v++) {
		if (has_copy(before, v) && !has_copy(w, v) && !before->has_consent[v] &&
		    !w->has_consent[v] &&
		    !(m.action == SMALL_COMMAND && m.command == SET_KEEP && m.volume == v) &&
		    strcmp(home_of(before, v), home_of(w, v)) == 0)
			return true;
	}
	return false;
}

/* ---- the ways out ---- */

static bool is_known_free(const struct search *s, const struct small_swarm *w)
{
	const uint64_t hash = w->wait ? small_swarm_hash(w) : 0;

	return !w->violation && (!w->wait || map_find(&s->freed, map_id_key(&hash)));
}

/* Lets the hosts work and the time pass, without any help. Returns true if that is enough. */
static bool let_swarm_work(const struct search *s, struct small_swarm *w, struct arena *a)
{
	uint64_t last = 0;

	for (int round = 0; round < REST_ROUNDS && small_swarm_hash(w) != last; round++) {
		last = small_swarm_hash(w);
		for (int i = 0; i <= 2 * SMALL_HOSTS; i++) {
			const struct small_move m = { i < 2 * SMALL_HOSTS ? SMALL_WORK : SMALL_WAIT,
						      .host = i % SMALL_HOSTS };

			if (small_swarm_play(w, a, m) && is_known_free(s, w))
				return true;
		}
	}
	return false;
}

static bool has_words(struct arena *a, const char *text, const char *format, const char *first,
		      const char *second)
{
	return strstr(text, arena_printf(a, format, first, second)) != NULL;
}

/* Returns true if the waiting task's message advises that move. */
static bool is_named(struct arena *a, const struct small_swarm *w, struct small_move m)
{
	const char *text = w->wait, *v = small_volume_names[m.volume];
	const char *host = m.host < 0 ? "lost" : small_host_names[m.host];
	const int lacks_node = strstr(text, "no suitable node") != NULL;

	if (m.action == SMALL_POWER)
		return w->hosts[m.host].is_down &&
		       (lacks_node || (strstr(text, "start it") && strstr(text, host)));
	if (m.action == SMALL_DRAIN)
		return w->hosts[m.host].is_drained &&
		       (lacks_node || (strstr(text, "activate it") && strstr(text, host)));
	if (m.action == SMALL_REMOVE_HOST)
		return has_words(a, text, "'swarmbox node rm %s'", host, NULL);
	if (m.action != SMALL_COMMAND)
		return false;
	if (m.command == SET_MOVE)
		return has_words(a, text, "'swarmbox volume move %s NODE'", v, NULL) ||
		       has_words(a, text, "'swarmbox volume move %s %s'", v, host);
	if (m.command == SET_IMPORT)
		return has_words(a, text, "'swarmbox volume import %s'", v, NULL) &&
		       !strcmp(host, home_of(w, m.volume));
	if (m.command == SET_KEEP)
		return has_words(a, text, "forget %s --keep HOST'", v, NULL) ||
		       has_words(a, text, "forget %s' (--keep %s ", v, host);
	const struct volume_holder *source = volume_source(small_swarm_record(w, m.volume));

	return m.command == SET_FORGET &&
	       (has_words(a, text, "forget %s --node %s'", v, host) ||
		has_words(a, text, "forget a b --node %s'", host, NULL) ||
		has_words(a, text, "forget b a --node %s'", host, NULL) ||
		(has_words(a, text, "'swarmbox volume forget %s'", v, NULL) && source &&
		 !strcmp(host, source->node_id)));
}

/* Returns true if at most `left` advised moves make the task run. Otherwise *stuck receives a
 * message. */
/* NOLINTNEXTLINE(misc-no-recursion): `left` limits it */
static bool has_way_out(struct search *s, struct small_swarm w, struct arena *a, int left,
			const char **stuck)
{
	if (is_known_free(s, &w))
		return true;
	const uint64_t hash = small_swarm_hash(&w);
	bool is_free = let_swarm_work(s, &w, a);

	*stuck = w.violation ? w.violation : w.wait;
	for (int i = 0; i < s->move_count && w.wait && !w.violation && left && !is_free; i++) {
		struct small_swarm next = w;
		const char *later = NULL;

		is_free = is_named(a, &w, s->moves[i]) && small_swarm_play(&next, a, s->moves[i]) &&
			  has_way_out(s, next, a, left - 1, &later);
	}
	if (is_free)
		map_set(&s->freed, map_id_key(&hash), NULL);
	return is_free;
}

/* ---- the search ---- */

/* NOLINTNEXTLINE(misc-no-recursion): the depth limits it */
static void search_from(struct search *s, const struct small_swarm *w, int length)
{
	struct arena a;

	arena_init(&a);
	for (int i = 0; i < s->move_count && length < s->depth && !*s->failure; i++) {
		const uintptr_t left = (uintptr_t)(s->depth - length);
		struct small_swarm next = *w;
		const char *stuck = NULL;

		small_swarm_return(w);
		arena_reset(&a);
		s->path[length] = s->moves[i];
		if (!small_swarm_play(&next, &a, s->moves[i]))
			continue;
		uint64_t hash = small_swarm_hash(&next);
		const uintptr_t known = (uintptr_t)map_get(&s->depths, map_id_key(&hash));

		s->states += !known;
		s->waits += !known && next.wait;
		if (next.violation)
			note_failure(s, length + 1, next.violation, next.wait);
		else if (has_dropped_copy(w, &next, s->moves[i]))
			note_failure(s, length + 1, "the last copy is dropped", next.wait);
		else if (!known && !has_way_out(s, next, &a, WAYS_MAX, &stuck))
			note_failure(s, length + 1, "no named way out works", stuck);
		if (known >= left || *s->failure)
			continue;
		map_set(&s->depths, map_id_key(&hash),
			(void *)left); /* NOLINT(performance-no-int-to-ptr) */
		search_from(s, &next, length + 1);
	}
	small_swarm_return(w);
	arena_done(&a);
}

/* Searches from a swarm in which the service has started with a complete copy, the managers have
 * made their backup, and the moves in `first` were played. */
static void search_after(int is_copied, int mounts, const struct small_move *first, size_t count)
{
	static const struct small_move start[] = { ACT(SMALL_SCALE, 0, 0), WORK(0), WORK(1),
						   WORK(2) };
	const char *depth = getenv("SEARCH_DEPTH");
	struct search s = { .depth = depth && *depth > '0' && *depth <= '0' + DEPTH_MAX ?
					     *depth - '0' :
					     DEPTH_USUAL };
	int is_played = 1;
	struct arena a;

	arena_init(&a);
	small_swarm_begin();
	list_moves(&s);
	struct small_swarm w = small_swarm_new(&a, is_copied, mounts);

	for (size_t i = 0; first && i < sizeof(start) / sizeof(*start); i++)
		(void)small_swarm_play(&w, &a, start[i]); /* only the peer has work */
	memcpy(w.backup, w.records, sizeof(w.backup));
	is_played = !first || (w.runs_on == 0 && has_copy(&w, 0) == is_copied);
	for (size_t i = 0; i < count; i++)
		is_played &= small_swarm_play(&w, &a, first[i]);
	search_from(&s, &w, 0);
	if (depth)
		printf("depth %d: %ju states, %ju of them waiting\n", s.depth, s.states, s.waits);
	small_swarm_end();
	map_done(&s.depths);
	map_done(&s.freed);
	arena_done(&a);
	CHECK(is_played);
	CHECK_STR(s.failure, "");
	CHECK(s.states > (uint64_t)s.depth);
}

#define SEARCH(is_copied, mounts, ...) \
	search_after(is_copied, mounts, (const struct small_move[]){ __VA_ARGS__ }, \
		     sizeof((const struct small_move[]){ __VA_ARGS__ }) / \
			     sizeof(struct small_move))

TEST(data_is_safe_from_before_the_first_task)
{
	search_after(1, 2, NULL, 0);
}

TEST(data_is_safe_without_copies)
{
	SEARCH(0, 2, ACT(SMALL_WAIT, 0, 0));
}

TEST(data_is_safe_with_a_whole_copy)
{
	SEARCH(1, 2, ACT(SMALL_WAIT, 0, 0));
}

TEST(data_is_safe_after_a_new_mount)
{
	SEARCH(1, 1, ACT(SMALL_MOUNT, 0, 0));
}

TEST(data_is_safe_after_a_new_peer)
{
	SEARCH(1, 2, ACT(SMALL_DRAIN, 1, 0));
}

TEST(data_is_safe_during_a_move)
{
	SEARCH(1, 2, RUN(SET_MOVE, 2, 0), WORK(2));
}

TEST(data_is_safe_during_a_failover)
{
	SEARCH(1, 2, ACT(SMALL_POWER, 0, 0), ACT(SMALL_WAIT, 0, 0));
}

TEST(data_is_safe_when_the_home_has_lost_one_volume)
{
	SEARCH(1, 2, ACT(SMALL_PRUNE, 0, 1), ACT(SMALL_WAIT, 0, 0));
}

TEST(data_is_safe_during_an_import)
{
	SEARCH(1, 2, RUN(SET_IMPORT, 0, 1));
}

/* After these moves, the returning volume's record says that both volumes move together, while the
 * other volume's record lists only itself. */
TEST(leader_rests_when_a_service_stops_while_a_lost_volume_returns_to_a_drained_home)
{
	static const struct small_move moves[] = { ACT(SMALL_SCALE, 0, 0),
						   WORK(0),
						   WORK(1),
						   ACT(SMALL_PRUNE, 0, 1),
						   ACT(SMALL_WAIT, 0, 0),
						   WORK(1),
						   ACT(SMALL_DRAIN, 0, 0),
						   WORK(0),
						   ACT(SMALL_SCALE, 0, 0) };
	struct search s = { 0 };
	const char *stuck = NULL;
	struct arena a;

	arena_init(&a);
	small_swarm_begin();
	list_moves(&s);
	struct small_swarm w = small_swarm_new(&a, 1, 2);

	for (size_t i = 0; i < sizeof(moves) / sizeof(*moves); i++)
		(void)small_swarm_play(&w, &a, moves[i]); /* the first home has no work */
	const int is_returning = small_swarm_record(&w, 1)->arrival != NULL;
	const int runs_again =
		small_swarm_play(&w, &a, (struct small_move)ACT(SMALL_SCALE, 0, 0)) &&
		has_way_out(&s, w, &a, WAYS_MAX, &stuck);

	small_swarm_end();
	map_done(&s.freed);
	arena_done(&a);
	CHECK(is_returning);
	CHECK_STR(w.violation ? w.violation : "", "");
	CHECK(runs_again);
}
