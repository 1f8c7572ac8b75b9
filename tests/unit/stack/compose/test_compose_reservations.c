/* Which reservations keep `up` from taking a project over from Compose. Each of two nodes has 10
 * bytes of memory. */
#include <string.h>

#include "applets/stack/compose/up/one_host.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

#define NODE_WITH_ROOM \
	"'Status':{'State':'ready'},'Spec':{'Availability':'active'}," \
	"'Description':{'Resources':{'MemoryBytes':10}}}"

enum { MEMBERS_MAX = 4 };

struct wish_for_room {
	int64_t bytes; /* 0 ends the list */
	const char *mount; /* its type, or NULL */
	int is_job;
};

static void check_takeover(const struct wish_for_room *all, int err, const char *warning)
{
	struct job_mode job = { 0 };
	struct resource_limits limits[MEMBERS_MAX];
	struct resources resources[MEMBERS_MAX];
	struct container_spec containers[MEMBERS_MAX];
	struct service_spec specs[MEMBERS_MAX];
	struct mount mounts[MEMBERS_MAX];
	struct declared_service members[MEMBERS_MAX];
	struct stack_service details = { .key = "app", .place = "compose.yml" };
	struct errmsg msg = { "" };
	struct cli_fake f;
	struct project p = { &f.cli, .declared = members };

	for (uint32_t i = 0; i < MEMBERS_MAX && all[i].bytes; i++, p.count++) {
		limits[i] = (struct resource_limits){ .memory_bytes = all[i].bytes };
		resources[i] = (struct resources){ .reservations = &limits[i] };
		mounts[i] = (struct mount){ .type = all[i].mount, .source = "a", .target = "/a" };
		containers[i] =
			(struct container_spec){ .mounts = { &mounts[i], all[i].mount != NULL } };
		specs[i] = (struct service_spec){
			.task_template = { &containers[i], .resources = &resources[i] },
			.mode.replicated_job = all[i].is_job ? &job : NULL,
		};
		members[i] = (struct declared_service){ &specs[i], &containers[i], &details,
							.is_chosen = 1 };
	}
	cli_fake_init(&f, NULL);
	f.answers = (struct fake_answer[]){
		{ "GET /nodes", 200,
		  .body = quotes(&f.arena,
				 "[{'ID':'a'," NODE_WITH_ROOM ",{'ID':'b'," NODE_WITH_ROOM "]") },
		{ "GET /tasks", 200, .body = "[]" },
		{ .request = NULL },
	};
	CHECK_INT(one_host_check_reservations(&p, &(struct host){ "a", .name = "h1" }, &msg), err);
	CHECK(warning ? strstr(buf_str(&f.err), warning) != NULL : !f.err.len);
	cli_fake_done(&f);
}

TEST(a_takeover_is_refused_if_a_service_surely_has_no_room)
{
	check_takeover((struct wish_for_room[MEMBERS_MAX]){ { 6, .mount = "volume" },
							    { 6, .mount = "volume" } },
		       ERR_LIMIT, NULL);
	check_takeover((struct wish_for_room[MEMBERS_MAX]){ { .bytes = 11 } }, ERR_LIMIT, NULL);
	check_takeover((struct wish_for_room[MEMBERS_MAX]){ { 11, .is_job = 1 } }, ERR_LIMIT, NULL);
}

TEST(a_takeover_lets_a_service_without_data_use_another_node)
{
	check_takeover((struct wish_for_room[MEMBERS_MAX]){ { 6, .mount = "volume" },
							    { 6, .mount = "tmpfs" } },
		       0, NULL);
}

TEST(a_takeover_does_not_add_a_jobs_reservation)
{
	check_takeover((struct wish_for_room[MEMBERS_MAX]){ { 6, .mount = "volume" },
							    { 6, "volume", .is_job = 1 } },
		       0, NULL);
}

TEST(a_takeover_only_warns_if_another_order_may_fit)
{
	check_takeover(
		(struct wish_for_room[MEMBERS_MAX]){
			{ .bytes = 4 }, { .bytes = 4 }, { .bytes = 6 }, { .bytes = 6 } },
		0, "app may not start");
}
