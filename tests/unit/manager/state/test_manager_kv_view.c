/* Readers that see the key-value store as it was at one moment, while it changes. */
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/manager/state/kv_view.h"
#include "base/buf.h"
#include "base/rng.h"
#include "unit.h"

enum { READERS = 5, KEYS = 60, ROUNDS = 20000 };

static void apply_kv(struct kv *kv, uint64_t index, struct kv_command c)
{
	struct outcome outcome;
	struct arena a;

	arena_init(&a);
	CHECK_INT(kv_apply(kv, index, kv_command_build(&a, &c), &outcome, NULL), 0);
	arena_done(&a);
}

/* Writes the expected text for a reader: "key=modify value;" for each pair, in order. */
static void write_seen_pair(struct buf *b, const struct pair *p)
{
	buf_printf(b, "%.*s=%llu %.*s;", SLICE_ARGS(pair_key(p)), (unsigned long long)p->modify,
		   SLICE_ARGS(pair_value(p)));
}

struct reader {
	struct kv_view view;
	struct buf wanted, got;
	int reads;
};

static void begin_reader(struct reader *r, const struct kv *kv, const char *prefix, uint64_t index)
{
	struct slice below = slice_of(prefix);

	buf_reset(&r->wanted);
	buf_reset(&r->got);
	for (const struct pair *p = pairs_from(&kv->pairs, below); pair_is_below(p, below);
	     p = pair_next(p))
		write_seen_pair(&r->wanted, p);
	kv_view_begin(&r->view, kv, below, index);
	r->reads = 1;
}

/* Reads n more pairs; at the end checks that the reader saw the store as it was at the
 * beginning. */
static void read_on(struct reader *r, int n)
{
	const struct pair *p;

	for (int i = 0; i < n && r->reads; i++) {
		r->reads = kv_view_next(&r->view, &p);
		if (r->reads && p)
			write_seen_pair(&r->got, p);
	}
	if (r->reads)
		return;
	CHECK_STR(buf_str(&r->got), buf_str(&r->wanted));
	kv_view_end(&r->view);
}

static void change_random_key(struct kv *kv, struct rng *rng, uint64_t index)
{
	static const enum kv_verb verbs[] = { KV_PUT, KV_PUT, KV_PUT, KV_PUT, KV_PUT, KV_DELETE,
					      KV_DELETE };
	struct kv_command c = { .verb = verbs[rng_below(rng, 7)] };
	char key[16], value[16];

	snprintf(key, sizeof(key), "%c/%02d", 'a' + (int)rng_below(rng, 2),
		 (int)rng_below(rng, KEYS));
	snprintf(value, sizeof(value), "%.*s", (int)rng_below(rng, 9), "xxxxxxxxx");
	if (rng_chance(rng, 1, 200)) {
		c.verb = KV_DELETE_TREE;
		key[1 + rng_below(rng, 2)] = '\0';
	}
	c.key = slice_of(key);
	if (c.verb == KV_PUT)
		c.value = slice_of(value);
	apply_kv(kv, index, c);
}

TEST(readers_see_one_moment_while_the_store_changes)
{
	static const char *const prefixes[] = { "", "a", "b/", "a/1", "b/59", "c" };
	static struct reader readers[READERS];
	struct rng rng;
	struct kv kv;

	kv_init(&kv);
	rng_init(&rng, 5);
	for (int i = 0; i < READERS; i++) {
		buf_init(&readers[i].wanted, 1 << 20);
		buf_init(&readers[i].got, 1 << 20);
	}
	for (uint64_t index = 1; index <= ROUNDS; index++) {
		struct reader *r = &readers[rng_below(&rng, READERS)];

		change_random_key(&kv, &rng, index);
		if (r->reads)
			read_on(r, (int)rng_below(&rng, 12));
		else
			begin_reader(r, &kv, prefixes[rng_below(&rng, 6)], index);
	}
	for (int i = 0; i < READERS; i++) {
		read_on(&readers[i], 1000);
		buf_done(&readers[i].wanted);
		buf_done(&readers[i].got);
	}
	CHECK(!kv.views);
	CHECK_INT(kv.kept_bytes, 0);
	kv_done(&kv);
}

/* Slow readers cannot fill the memory. */
TEST(the_reader_that_needs_most_copies_loses_its_view_first)
{
	static char value[KV_VALUE_MAX];
	struct kv_view all, one;
	const struct pair *p;
	struct kv kv;
	char key[32];

	kv_init(&kv);
	memset(value, 'v', sizeof(value));
	for (int round = 0; round < 2; round++) {
		for (int i = 0; i < 40; i++) {
			snprintf(key, sizeof(key), "k%02d", i);
			apply_kv(&kv, (uint64_t)(100 * round + i + 1), (struct kv_command){
				.verb = KV_PUT, .key = slice_of(key),
				.value = { value, sizeof(value) - (size_t)round } });
		}
		if (round == 0) {
			kv_view_begin(&all, &kv, SLICE(""), 40);
			kv_view_begin(&one, &kv, SLICE("k00"), 40);
		}
		CHECK(kv.kept_bytes <= KV_VIEW_BYTES_MAX);
	}
	CHECK(all.is_lost);
	CHECK_INT(kv_view_next(&all, &p), 0);
	CHECK(!one.is_lost);
	CHECK_INT(kv_view_next(&one, &p), 1);
	CHECK_INT(p->modify, 1);
	kv_view_end(&all);
	/* Another state replaces this one. */
	kv_done(&kv);
	CHECK(one.is_lost);
	kv_view_end(&one);
}

static long memory_kb(void)
{
	struct rusage r;

	getrusage(RUSAGE_SELF, &r);
	return r.ru_maxrss;
}

/* However many slow readers there are, one change copies a limited amount. */
TEST(a_change_under_many_readers_takes_little)
{
	enum { MANY = 256, ROOM_KB = KV_VIEW_BYTES_MAX >> 10 };
	static char value[KV_VALUE_MAX];
	static struct kv_view views[MANY];
	struct kv_command c = { .verb = KV_PUT, .key = SLICE("k"),
				.value = { value, sizeof(value) } };
	int status = -1;
	struct kv kv;

	kv_init(&kv);
	apply_kv(&kv, 1, c);
	for (int i = 0; i < MANY; i++)
		kv_view_begin(&views[i], &kv, SLICE(""), 1);
	fflush(NULL);
	const pid_t child = fork();

	if (child == 0) {	/* a child process, whose peak memory is not higher than its current
				 * one */
		long before_kb = memory_kb();

		apply_kv(&kv, 2, c);
		_exit(memory_kb() - before_kb > 3 * ROOM_KB);
	}
	CHECK_INT(waitpid(child, &status, 0), child);
	CHECK_INT(status, 0);
	apply_kv(&kv, 2, c);
	CHECK(!views[0].is_lost);
	CHECK(views[MANY - 1].is_lost);
	for (int i = 0; i < MANY; i++)
		kv_view_end(&views[i]);
	CHECK_INT(kv.kept_bytes, 0);
	kv_done(&kv);
}
