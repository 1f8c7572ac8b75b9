/* The warning for a project that Docker's Compose starts at swarmbox's socket. */
#include <string.h>
#include "applets/lib/engine/project_labels.h"
#include "tests/unit/worker/transfers/worker_rig.h"
#include "unit.h"

#define OF_IMAGE(project)   "'" PROJECT_NAME_LABEL "':'" project "'"
#define OF_COMPOSE(project) OF_IMAGE(project) ",'" PROJECT_HASH_LABEL "':'1'"

/* Creates a container with these labels. Returns true if the answer warns of its project. */
static bool create_is_warned(struct rig *r, const char *version, const char *labels)
{
	const char *target = arena_printf(&r->arena, "%s/containers/create?name=1", version);
	const char *body = rig_quote(r, arena_printf(&r->arena, "{'Labels':{%s}}", labels));

	r->answer = "";
	rig_step(r, (struct event){ .kind = EVENT_REQUEST,
				    .request = { .id = 1,
						 .method = SLICE("POST"),
						 .target = slice_of(target),
						 .body = slice_of(body) } });
	return strstr(r->answer, " is not part of the swarm") != NULL;
}

TEST(a_project_of_dockers_compose_gets_one_warning_a_minute)
{
	struct rig *r = rig_new();

	CHECK(create_is_warned(r, "", OF_COMPOSE("shop")));
	CHECK_INT(r->status, 201);
	CHECK(strstr(r->answer, "{\"Id\":\"1\",\"Warnings\":[\"warning: project shop "));
	CHECK(!create_is_warned(r, "", OF_COMPOSE("shop")));
	CHECK_INT(r->status, REPLY_BY_ENGINE);
	rig_advance(r, MINUTE_MS);
	CHECK(create_is_warned(r, "", OF_COMPOSE("shop")));
	CHECK(create_is_warned(r, "", OF_COMPOSE("blog")));
	rig_free(r);
}

TEST(a_container_that_dockers_compose_does_not_create_gets_no_warning)
{
	struct rig *r = rig_new();

	CHECK(!create_is_warned(r, "", OF_IMAGE("shop")));
	CHECK_INT(r->status, REPLY_BY_ENGINE);
	rig_free(r);
}

TEST(the_warning_for_dockers_compose_keeps_the_clients_version_of_the_api)
{
	struct rig *r = rig_new_of("{'ApiVersion':'1.41','MinAPIVersion':'1.12'}");

	(void)create_is_warned(r, "/v1.30", OF_COMPOSE("shop")); /* only the call matters */
	(void)create_is_warned(r, "/v1.47", OF_COMPOSE("blog")); /* only the call matters */
	CHECK(strstr(buf_str(&r->calls), "POST /v1.30/containers/create?name=1\n"));
	CHECK(strstr(buf_str(&r->calls), "POST /v1.41/containers/create?name=1\n"));
	rig_free(r);
}
