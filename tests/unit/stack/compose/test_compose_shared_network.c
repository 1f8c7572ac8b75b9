/* Shared networks in places that the simulator does not cover: a manager's engine, and a backup. */
#include <assert.h>
#include <string.h>

#include "applets/backup/offsite/undelete.h"
#include "cli_fake.h"
#include "applets/lib/engine/shared_network.h"
#include "quotes.h"
#include "unit.h"

static struct cli_fake fake;
static struct errmsg msg;

static const char *find_no_variable(void *context, const char *name)
{
	(void)context;
	(void)name;
	return NULL;
}

static struct stack load_sharing_project(const char *name, const char *settings)
{
	const char *text = arena_printf(&fake.arena,
					"{services: {web: {image: a, networks: [n]}}, "
					"networks: {n: {name: proxy, %s}}}",
					settings);
	const struct stack_source source = { .file = "F",
					     .text = slice_of(text),
					     .dir = "/",
					     .env = find_no_variable,
					     .dialect = DIALECT_COMPOSE };
	struct stack stack = { .name = name };
	const int err = stack_load(&fake.arena, name, &source, &stack, &msg);

	assert(err == 0);
	return stack;
}

TEST(projects_share_a_network_of_the_engine_by_the_same_rules)
{
	static const char bridge[] = "{'Name':'proxy','Id':'e','Driver':'bridge',"
				     "'IPAM':{'Config':[{'Subnet':'10.1.0.0/24'}]}}";
	struct plan_state state = { .networks = NULL };
	const struct json *have = NULL;
	struct arena *a = &fake.arena;
	struct plan plan;

	cli_fake_init(&fake, NULL);
	struct stack shop = load_sharing_project("shop", "");
	struct stack preview = load_sharing_project("preview", "");
	struct stack blog = load_sharing_project("blog", "ipam: {config: [{subnet: 10.2.0.0/24}]}");

	CHECK_INT(json_parse(a, slice_of(quotes(a, bridge)), &have, NULL), 0);
	CHECK_INT(plan_join_local(a, &blog, &state, have, &plan, &msg), ERR_EXISTS);
	CHECK(strstr(msg.text, "does not have the subnet 10.2.0.0/24"));
	CHECK_INT(plan_join_local(a, &shop, &state, have, &plan, &msg), 0);
	CHECK_INT(plan.warnings.count, 1);
	CHECK(strstr(plan.warnings.items[0], "was not created by compose"));
	struct service stored = { .spec = *LIST_AT(&shop.services, struct service_spec, 0) };

	state.services = (struct objects){ .items = &stored, .count = 1 };
	CHECK_INT(plan_join_local(a, &preview, &state, have, &plan, &msg), ERR_EXISTS);
	CHECK(strstr(msg.text, "both be \"web\""));
	cli_fake_done(&fake);
}

/* Restores the project shop, which had created the network. Returns 1 if shop joins the network, 0
 * if not, or an error. */
static int returns_as_joined(const char *networks)
{
	struct fake_answer answers[] = {
		{ .request = "GET /networks", .status = 200, .body = networks },
		{ .request = "GET", .status = 200, .body = "[]" },
		{ .request = "POST", .status = 200, .body = "{}" },
		{ .request = NULL },
	};
	struct plan plan = { .query = NULL };

	cli_fake_init(&fake, answers);
	const struct stack shop = load_sharing_project("shop", "");
	struct service service = { .spec = *LIST_AT(&shop.services, struct service_spec, 0) };
	struct network network = { .meta.id = "proxy",
				   .spec = *LIST_AT(&shop.networks, struct network_spec, 0) };
	struct offsite_stack saved = { .services = { &service, 1 }, .networks = { &network, 1 } };
	const int err = undelete_prepare(&fake.cli, &saved, &plan, &msg);
	const int is_joined = shared_network_is_joined(&service.spec, "proxy");

	cli_fake_done(&fake);
	return err < 0 ? err : is_joined;
}

#define OWNED_BY(stack) "[{\"Name\":\"proxy\",\"Labels\":{\"" STACK_LABEL "\":\"" stack "\"}}]"

TEST(a_restored_project_joins_its_network_if_that_has_another_owner)
{
	CHECK_INT(returns_as_joined(OWNED_BY("edge")), 1);
	CHECK(!returns_as_joined(OWNED_BY("shop")));
	CHECK(!returns_as_joined("[]"));
}
