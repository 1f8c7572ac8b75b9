/* The requests of clients below LEVEL_OLDEST, and old projects that come back from a backup. */
#include <stdio.h>
#include <string.h>
#include "api_fake.h"
#include "applets/lib/cli/author.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "quotes.h"
#include "unit.h"

#define REFUSAL "this client is too old for the swarm: install swarmbox "
#define FROM	"?via=user&author=me"
#define OURS	FROM "&client-level=7"
#define OF_UP	"'" PERSISTENT_COMPOSE_LABEL "':'1'"
#define NEEDS	",'" NEEDS_LABEL "':'nothing'"

static struct api_fake fake;

static const char *write_spec(const char *labels)
{
	return quotes(&fake.arena,
		      arena_printf(&fake.arena,
				   "{'Name':'p_a','Labels':{'" VOLUME_STACK_LABEL "':'p',%s},"
				   "'TaskTemplate':{'ContainerSpec':{'Image':'i',"
				   "'Hosts':['host-gateway h']}}}",
				   labels));
}

/* Returns the refusal, or "". */
static const char *deploy_service(const char *query, const char *part_query, const char *labels)
{
	char body[1024], target[128];

	(void)snprintf(body, sizeof(body),
		       "{\"Requests\":[{\"About\":\"a\",\"Method\":\"POST\","
		       "\"Path\":\"/services/create%s\",\"Body\":%s}]}",
		       part_query, write_spec(labels));
	(void)snprintf(target, sizeof(target), "/swarm/batch%s", query);
	return api_fake_error(&fake, "POST", target, body);
}

static bool is_refusal(const char *message)
{
	return slice_has_prefix(slice_of(message), REFUSAL);
}

static const struct service *deploy_routes_of_service(void)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, "p_a");
}

TEST(a_client_that_names_no_level_is_refused_and_changes_nothing)
{
	static const char *const queries[] = { FROM,
					       FROM "&check=1",
					       FROM "&client-level=x",
					       "?via=container&author=c",
					       "?via=tcp&author=t",
					       "?via=certificate&author=c" };

	api_fake_init(&fake);
	for (size_t i = 0; i < sizeof(queries) / sizeof(*queries); i++)
		CHECK(is_refusal(deploy_service(queries[i], "", OF_UP NEEDS)));
	CHECK(!deploy_routes_of_service());
	api_fake_done(&fake);
}

TEST(a_client_below_the_oldest_level_gets_only_the_open_routes)
{
	char spec[512];

	api_fake_init(&fake);
	CHECK(is_refusal(deploy_service(FROM "&client-level=6", "", OF_UP NEEDS)));
	CHECK(is_refusal(
		api_fake_error(&fake, "POST", "/swarm/projects/p" FROM "&client-level=6", "{}")));
	CHECK(!deploy_routes_of_service());
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm/projects" FROM "&client-level=6", NULL), 200);
	(void)snprintf(spec, sizeof(spec), "%s", write_spec(OF_UP));
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create" FROM "&client-level=6", spec),
		  201);
	api_fake_done(&fake);
}

TEST(clients_of_this_release_and_of_the_one_before_deploy)
{
	static const char *const queries[] = { OURS, FROM "&client-level=8",
					       FROM "&client-level=9" };

	for (size_t i = 0; i < sizeof(queries) / sizeof(*queries); i++) {
		api_fake_init(&fake);
		CHECK_STR(deploy_service(queries[i], "", OF_UP NEEDS), "");
		api_fake_done(&fake);
	}
}

TEST(a_project_from_an_old_backup_gets_its_needs_and_its_record)
{
	api_fake_init(&fake);
	CHECK_STR(deploy_service(OURS, "?after=&started=&registryAuth=", OF_UP), "");
	CHECK_STR(labels_get(&deploy_routes_of_service()->spec.labels, NEEDS_LABEL),
		  "host\t\textra_hosts: h:host-gateway");
	CHECK(state_project(&fake.state, "p"));
	api_fake_done(&fake);
}

TEST(the_level_travels_to_the_leader_with_the_author)
{
	const struct author sender = { AUTHOR_USER, "me", .level = 5 };
	struct arena a;

	arena_init(&a);
	struct slice query = author_mark(&a, &sender, SLICE("/swarm/batch?client-level=7"));

	(void)slice_cut(&query, '?');
	CHECK_INT(author_read(&a, query).level, 5);
	arena_done(&a);
}
