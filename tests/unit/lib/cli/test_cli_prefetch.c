/* Which prefetched reads are sent together, and which request receives each answer. */
#include "applets/lib/cli/prefetch.h"
#include "unit.h"

static struct arena arena;
static struct prefetch ahead;
static struct cli cli = { .ahead = &ahead };

static void begin_announcing(const char *paths)
{
	arena_init(&arena);
	prefetch_init(&ahead);
	for (struct slice rest = slice_of(paths); rest.len;)
		prefetch_announce(&cli, arena_str(&arena, slice_cut(&rest, ' ')));
}

static void end_announcing(void)
{
	prefetch_forget(&ahead);
	arena_done(&arena);
}

/* Returns the targets that are sent together with the path. Each is answered with its own text. */
static const char *depart_with(const char *path)
{
	struct http_followers *all = prefetch_next_batch(&ahead, path).followers;
	const char *text = "";

	for (; all && all->answered < all->count; all->answered++) {
		struct http_follower *one = &all->items[all->answered];

		one->status = 200;
		one->body = one->target;
		text = arena_printf(&arena, "%s %.*s", text, SLICE_ARGS(one->target));
	}
	return text;
}

static const char *answer_for(const char *path)
{
	const struct cli_request r = { .path = path };
	struct cli_answer answer;

	return prefetch_take(&ahead, &r, &arena, &answer) ? arena_str(&arena, answer.body) : "none";
}

TEST(only_reads_behind_a_read_of_the_state_count_as_confirmed)
{
	begin_announcing("/info /swarm/volumes /nodes /tasks?a=b /images/x/json " CLI_SWARM);
	CHECK_STR(answer_for("/info"), "none");
	CHECK_STR(depart_with("/info"),
		  " /swarm/volumes /nodes /tasks?a=b&confirmed /images/x/json " CLI_SWARM
		  "&confirmed");
	prefetch_announce(&cli, "/nodes");
	CHECK_STR(depart_with("/info"), " /nodes?confirmed");
	ahead.sent.answered = 0;
	prefetch_announce(&cli, "/nodes");
	CHECK_STR(depart_with("/info"), " /nodes");
	prefetch_forget(&ahead);
	prefetch_announce(&cli, "/nodes");
	CHECK_STR(depart_with("/services?stale"), " /nodes");
	CHECK_STR(depart_with("/services"), "");
	end_announcing();
}

TEST(an_answer_serves_one_request_and_none_after_it_is_forgotten)
{
	begin_announcing("/a /b /a /c");
	CHECK_STR(depart_with("/x"), " /a /b /c");
	CHECK_STR(answer_for("/a"), "/a");
	prefetch_announce(&cli, "/a");
	CHECK_STR(answer_for("/a"), "/a");
	CHECK_STR(answer_for("/a"), "none");
	CHECK_STR(depart_with("/a"), "");
	CHECK_STR(answer_for("/b"), "/b");
	prefetch_forget(&ahead);
	CHECK_STR(answer_for("/c"), "none");
	end_announcing();
}

TEST(reads_beyond_the_limit_travel_with_the_next_request)
{
	begin_announcing("");
	for (int i = 0; i < 3; i++)
		prefetch_announce(&cli, arena_printf(&arena, "/%0*d", PREFETCH_BYTES_MAX / 2, i));
	CHECK_INT(prefetch_next_batch(&ahead, "/x").followers->count, 2);
	CHECK_INT(prefetch_next_batch(&ahead, "/x").followers->count, 1);
	end_announcing();
}

TEST(reads_of_containers_travel_beside_each_other_and_with_no_other_read)
{
	begin_announcing("/containers/a/top /nodes/n/images/i/json /containers/json?all=1 /nodes");
	CHECK_STR(depart_with("/info"), "");
	CHECK_STR(depart_with("/containers/b/top"), " /containers/a/top /nodes/n/images/i/json");
	ahead.sent.items[0].status = 0;
	CHECK_STR(answer_for("/containers/a/top"), "none");
	CHECK_STR(depart_with("/containers/a/top"), "");
	CHECK_STR(answer_for("/nodes/n/images/i/json"), "/nodes/n/images/i/json");
	CHECK(!prefetch_next_batch(&ahead, "/info").is_parallel);
	for (int i = 0; i <= PREFETCH_PARALLEL_MAX; i++)
		prefetch_announce(&cli, arena_printf(&arena, "/containers/%d/stats?stream=0", i));
	CHECK_INT(prefetch_next_batch(&ahead, "/containers/b/top").followers->count,
		  PREFETCH_PARALLEL_MAX);
	CHECK(prefetch_next_batch(&ahead, "/containers/b/top").is_parallel);
	end_announcing();
}
