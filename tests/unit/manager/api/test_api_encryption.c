/* The swarm's encryption, as clients other than ours see it. */
#include <string.h>
#include "api_fake.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/settings.h"
#include "unit.h"

static struct api_fake fake;

/* Returns the API's message; "" after a success. */
static const char *set_labels(const char *labels)
{
	const unsigned long long version = state_cluster(&fake.state)->meta.version;
	const char *target = arena_printf(&fake.arena, "/swarm/update?version=%llu", version);

	return api_fake_error(&fake, "POST", target,
			      arena_printf(&fake.arena, "{\"Labels\":{%s}}", labels));
}

static bool swarm_encrypts(void)
{
	return encryption_is_on(state_cluster(&fake.state));
}

TEST(a_client_that_replaces_the_swarms_labels_keeps_its_encryption)
{
	static const char *const omissions[] = { "", "\"team\":\"a\"",
						 "\"" ENCRYPTION_LABEL "\":\"\"",
						 "\"" ENCRYPTION_LABEL "\":\"undecided\"" };

	api_fake_init(&fake);
	CHECK_STR(set_labels("\"" ENCRYPTION_LABEL "\":\"true\""), "");
	for (size_t i = 0; i < sizeof(omissions) / sizeof(*omissions); i++) {
		CHECK_STR(set_labels(omissions[i]), "");
		CHECK(swarm_encrypts());
	}
	CHECK_STR(set_labels("\"" ENCRYPTION_LABEL "\":\"no\""),
		  ENCRYPTION_LABEL ": must be true or false");
	CHECK_STR(set_labels("\"" ENCRYPTION_LABEL "\":\"false\""), "");
	CHECK(!swarm_encrypts());
	api_fake_done(&fake);
}

TEST(several_nodes_do_not_switch_without_a_check_of_their_paths)
{
	api_fake_init(&fake);
	api_fake_put(&fake, OBJECT_NODE, "{\"ID\":\"node2\",\"Status\":{\"State\":\"ready\"}}");
	CHECK(strstr(set_labels("\"" ENCRYPTION_LABEL "\":\"true\""), "have not been checked"));
	CHECK(!swarm_encrypts());
	CHECK_STR(set_labels("\"" ENCRYPTION_LABEL "\":\"false\""), "");
	api_fake_done(&fake);
}
