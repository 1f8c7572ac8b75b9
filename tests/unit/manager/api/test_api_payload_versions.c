/* What a deploy's file does to a stack's secret, and to the services that the deploy leaves out. */
#include <string.h>
#include "api_fake.h"
#include "applets/lib/model/payload.h"
#include "quotes.h"
#include "applets/lib/model/level.h"
#include "unit.h"

#define ONE	   "b25l"
#define TWO	   "dHdv"
#define THREE	   "dGhyZWU="
#define ONE_DIGEST "69de54b8a59aaa4dbb19c680e38b6b88c7b5a56fde6bb2d63f1c51e4ed31189f"
#define JSON(...)  quotes(&fake.arena, arena_printf(&fake.arena, __VA_ARGS__))
#define KEY	   "{'Name':'key','Labels':{'com.docker.stack.namespace':'shop'},'Data':'%s'}"

static struct api_fake fake;

static const struct payload *find_named_key(void)
{
	return state_find_name(&fake.state, OBJECT_SECRET, "key");
}

static const struct payload *find_key_of(const char *service)
{
	const struct service *s = state_find_name(&fake.state, OBJECT_SERVICE, service);
	const struct payload_reference *r = s->spec.task_template.container_spec->secrets.items;

	return state_find(&fake.state, OBJECT_SECRET, r->id);
}

/* Each of the stacks "shop" and "guest" has a service of its name, with the secret. */
static void begin_with_key(void)
{
	static const char *const stacks[] = { "shop", "guest" };

	api_fake_init(&fake);
	api_fake_put(&fake, OBJECT_CLUSTER,
		     JSON("{'ID':'cluster1','Version':{'Index':%ju},'SwarmboxLevel':%d}",
			  state_cluster(&fake.state)->meta.version, LEVEL_OWN));
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", JSON(KEY, ONE)), 201);
	for (size_t i = 0; i < 2; i++)
		CHECK_INT(api_fake_call(
				  &fake, "POST", "/services/create",
				  JSON("{'Name':'%s','Labels':{'com.docker.stack.namespace':"
				       "'%s'},'TaskTemplate':{'ContainerSpec':{'Image':'b',"
				       "'Secrets':[{'File':{'Name':'a'},'SecretName':'key'}]}}}",
				       stacks[i], stacks[i])),
			  201);
}

static void rotate_key(const char *data)
{
	CHECK_INT(api_fake_call(&fake, "POST",
				JSON("/secrets/key/update?version=%ju&rotate=1",
				     find_named_key()->meta.version),
				JSON(KEY, data)),
		  200);
}

static void deploy_key(const char *data)
{
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch",
				JSON("{'Requests':[{'Method':'POST','Path':'/secrets/key/update?"
				     "version=%ju&rotate=1&deploy=1','Body':" KEY "}]}",
				     find_named_key()->meta.version, data)),
		  200);
}

TEST(a_deploys_file_reaches_other_stacks_but_no_service_that_it_leaves_out)
{
	begin_with_key();
	deploy_key(TWO);
	CHECK_STR(find_key_of("shop")->spec.data, ONE);
	CHECK_STR(find_key_of("guest")->spec.data, TWO);
	api_fake_done(&fake);
}

TEST(a_file_that_returns_to_a_services_content_is_that_services_secret_again)
{
	begin_with_key();
	deploy_key(TWO);
	deploy_key(ONE);
	CHECK(find_named_key() == find_key_of("shop"));
	api_fake_done(&fake);
}

TEST(rotated_data_stays_until_the_file_changes)
{
	begin_with_key();
	rotate_key(TWO);
	rotate_key(THREE);
	deploy_key(ONE);
	CHECK(strstr(fake.body, "keeps its rotated data"));
	CHECK_STR(find_named_key()->spec.data, THREE);
	deploy_key(THREE);
	deploy_key(ONE);
	CHECK_STR(find_named_key()->spec.data, ONE);
	api_fake_done(&fake);
}

TEST(a_comparison_knows_the_data_of_a_secret_without_a_name)
{
	begin_with_key();
	deploy_key(TWO);
	const char *old = find_key_of("shop")->meta.id, *new = find_named_key()->meta.id;

	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/compare",
				JSON("{'%s':'" ONE_DIGEST "','%s':'" ONE_DIGEST "'}", old, new)),
		  200);
	CHECK_STR(fake.body, JSON("{'Changed':['%s']}\n", new));
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/compare", JSON("{'gone':''}")), 404);
	api_fake_done(&fake);
}

TEST(a_comparison_of_too_much_data_is_refused)
{
	const size_t bytes = 600000;
	const char *ids = "";

	begin_with_key();
	char *data = memset(arena_new(&fake.arena, bytes + 1), 'A', bytes);

	for (int i = 0; i < 28; i++) {
		api_fake_put(&fake, OBJECT_SECRET,
			     JSON("{'ID':'s%d','Spec':{'Name':'s%d','Data':'%s'}}", i, i, data));
		ids = JSON("%s%s's%d':''", ids, i ? "," : "", i);
	}
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/compare", JSON("{%s}", ids)), 413);
	api_fake_done(&fake);
}
