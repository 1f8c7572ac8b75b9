/* A power cut at each step of a stack's restore: all volumes have the old data, or all the new. */
#include <string.h>
#include "tests/sim/contents.h"
#include "tests/sim/scenario.h"
#include "unit.h"

enum { STEP_MS = 450, LAST_MS = 9000 };
enum cut_outcome { HAS_OLD, HAS_NEW, IS_BROKEN };
enum cut_way { BY_DUMP, BY_HALF_A_DUMP, BY_FALLBACK, BY_FALLBACK_TO_HALF };

static struct scenario *new_saved_shop(void)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager and 2 workers");
	scenario_do(s, "host1$ swarmbox service create -q --name db --constraint "
		       "node.hostname==host2 --label com.docker.stack.namespace=shop --label "
		       "swarmbox.backup.dump=a --label swarmbox.backup.load=b --mount "
		       "source=rows,target=/a app0");
	scenario_do(s, "host1$ swarmbox service create -q --name app --constraint "
		       "node.hostname==host3 --label com.docker.stack.namespace=shop --mount "
		       "source=files,target=/a app1");
	scenario_do(s, "host1$ swarmbox offsite enable -q /mnt/backups");
	scenario_do(s, "after 15 s");
	return s;
}

static const struct write *last_write_on(struct scenario *s, const char *host, const char *volume)
{
	return contents_find(scenario_host(s, host), volume)->last;
}

/* Returns whether a volume has its old data, the restored data, or a broken state. With is_dump,
 * the restored data counts only if the dump was loaded completely. */
static enum cut_outcome judge_outcome(const struct write *now, const struct write *old, int is_dump)
{
	int is_loaded = !is_dump;

	if (content_includes(now, old))
		return HAS_OLD;
	for (; now && now->before; now = now->before) {
		if (now->is_torn)
			return IS_BROKEN;
		is_loaded |= !now->is_start && now->runs > now->before->runs;
	}
	return now && now->is_imported && is_loaded ? HAS_NEW : IS_BROKEN;
}

static void cut_power_in_restore(int host, int after_ms, enum cut_way way, int counts[2])
{
	struct scenario *s = new_saved_shop();
	struct arena *a = &s->arena;
	const struct write *rows = last_write_on(s, "host2", "rows");
	const struct write *files = last_write_on(s, "host3", "files");
	const int is_truncated = way == BY_HALF_A_DUMP || way == BY_FALLBACK_TO_HALF;

	scenario_do(s, "containers of app0:latest cannot read restored files");
	scenario_do(s, is_truncated ? "dumps are truncated" : "dumps are whole");
	scenario_do(s, arena_printf(a, "host1$ swarmbox offsite restore -d --stack shop%s",
				    way < BY_FALLBACK ? " --from dump" : " --from either"));
	scenario_do(s, arena_printf(a, "after %d ms", after_ms));
	scenario_do(s, arena_printf(a, "host%d loses power", host));
	scenario_do(s, after_ms / STEP_MS % 2 ? "after 30 s" : "after 2 s");
	scenario_do(s, arena_printf(a, "host%d starts", host));
	scenario_do(s, "after 70 s");
	const enum cut_outcome is = judge_outcome(last_write_on(s, "host2", "rows"), rows, 1);
	const char *health = scenario_do(s, "host1$ swarmbox health");
	const char *seen =
		arena_printf(a, "host%d after %d ms: %d %d %d %d", host, after_ms, (int)is,
			     (int)judge_outcome(last_write_on(s, "host3", "files"), files, 0),
			     strstr(health, "was not restored") != NULL,
			     strstr(scenario_do(s, "host1$ swarmbox service ls"), "0/1") != NULL);
	const int is_new = is == HAS_NEW && !is_truncated;

	CHECK_STR(s->error.text, "");
	CHECK_STR(s->sim->why, "");
	CHECK_STR(seen, arena_printf(a, "host%d after %d ms: %d %d %d 0", host, after_ms, is_new,
				     is_new, !is_new));
	counts[is_new]++;
	scenario_free(s);
}

TEST(a_power_cut_in_a_restore_leaves_the_old_data_or_the_new)
{
	int counts[2] = { 0 };

	for (int ms = 1; ms < LAST_MS && !unit_failed(); ms += STEP_MS) {
		for (int host = 1; host <= 3 && !unit_failed(); host++)
			cut_power_in_restore(host, ms, BY_DUMP, counts);
	}
	CHECK(counts[HAS_OLD] && counts[HAS_NEW]);
}

TEST(a_power_cut_on_the_way_back_from_a_truncated_dump_leaves_the_old_data)
{
	int counts[2] = { 0 };

	for (int ms = LAST_MS / 3; ms < 3 * LAST_MS / 2 && !unit_failed(); ms += STEP_MS)
		cut_power_in_restore(1 + ms / STEP_MS % 3, ms, BY_HALF_A_DUMP, counts);
	CHECK(counts[HAS_OLD]);
}

TEST(a_power_cut_between_the_volumes_and_their_dump_leaves_the_old_data_or_the_new)
{
	int counts[2] = { 0 };

	for (int ms = 1; ms < 2 * LAST_MS && !unit_failed(); ms += STEP_MS) {
		cut_power_in_restore(1 + ms / STEP_MS % 3 / 2, ms, BY_FALLBACK_TO_HALF, counts);
		cut_power_in_restore(2 - ms / STEP_MS % 3 / 2, ms, BY_FALLBACK, counts);
	}
	CHECK(counts[HAS_OLD] && counts[HAS_NEW]);
}
