/* Several staged parts are put in place together or not at all (swarm/volume/sequence.h), even in a
 * swarm without backups. The transfer of the archives to the node is not simulated. */
#include <string.h>
#include "tests/sim/contents.h"
#include "tests/sim/scenario.h"
#include "unit.h"

#define FIRST	  "eu5k7k8krv9714mtqjomtjy64"
#define SECOND	  "fu5k7k8krv9714mtqjomtjy64"
#define PUT_PARTS "host1$ POST /swarm/projects/shop/data"
#define PARTS \
	" '{\"Parts\":[{\"Volume\":\"shop_rows\",\"Staged\":\"" FIRST "\"}," \
	"{\"Volume\":\"shop_files\",\"Staged\":\"" SECOND "\"}]}'"

static struct scenario *new_shop(void)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager and 0 workers");
	scenario_do(s, "host1$ swarmbox service create -q --name shop_db -l "
		       "com.docker.stack.namespace=shop --mount source=shop_rows,target=/a app0");
	scenario_do(s, "host1$ swarmbox service create -q --name shop_web -l "
		       "com.docker.stack.namespace=shop --mount source=shop_files,target=/a app0");
	scenario_do(s, "after 10 s");
	return s;
}

static uint32_t count_words(const char *text, const char *words)
{
	uint32_t count = 0;

	for (const char *at = strstr(text, words); at; at = strstr(at + 1, words))
		count++;
	return count;
}

/* Returns what has happened within a minute. */
static const char *put_parts(struct scenario *s, const char *query)
{
	const char *answer = scenario_do(s, arena_printf(&s->arena, PUT_PARTS "%s" PARTS, query));
	const char *first = arena_str(&s->arena, slice_of(answer));

	return arena_printf(&s->arena, "%s%s", first, scenario_do(s, "after 60 s"));
}

TEST(staged_parts_take_their_places_while_all_their_services_are_stopped)
{
	struct scenario *s = new_shop();

	contents_stage(&s->sim->hosts[0], "shop_rows", FIRST);
	contents_stage(&s->sim->hosts[0], "shop_files", SECOND);
	const char *events = put_parts(s, "");

	CHECK_INT(count_words(events, "is restored"), 2);
	CHECK_INT(count_words(events, " runs "), 2);
	CHECK_INT(count_words(events, "waits: its data is being restored"), 2);
	CHECK(strstr(scenario_do(s, "host1$ GET /swarm/projects/shop/data"),
		     "{\"Running\":false}"));
	CHECK(!s->sim->failed);
	scenario_free(s);
}

TEST(if_one_staged_part_is_lost_the_other_is_swapped_back)
{
	struct scenario *s = new_shop();

	contents_stage(&s->sim->hosts[0], "shop_rows", FIRST);
	CHECK_INT(count_words(put_parts(s, ""), " runs "), 2);
	CHECK(strstr(scenario_do(s, "host1$ GET /swarm/projects/shop/data"),
		     "all data is as before"));
	CHECK(!s->sim->failed);
	scenario_free(s);
}

TEST(a_part_that_another_project_uses_is_replaced_only_with_consent)
{
	struct scenario *s = new_shop();

	scenario_do(s, "host1$ swarmbox service create -q --name wiki_web -l "
		       "com.docker.stack.namespace=wiki --mount source=shop_files,target=/a app0");
	scenario_do(s, "after 10 s");
	contents_stage(&s->sim->hosts[0], "shop_rows", FIRST);
	contents_stage(&s->sim->hosts[0], "shop_files", SECOND);
	const char *refusal = put_parts(s, "");

	CHECK(strstr(refusal, "is shared with project wiki") && !strstr(refusal, " ends "));
	CHECK(strstr(scenario_do(s, PUT_PARTS "?try=1" PARTS), "wiki_web"));
	CHECK(!s->sim->failed);
	scenario_free(s);
}
