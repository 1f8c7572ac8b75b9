/* ?near=STACK in the lists, beside the stack "blog" and objects without a stack. */
#include <string.h>
#include "api_fake.h"
#include "quotes.h"
#include "unit.h"

#define JSON(...) quotes(&fake.arena, arena_printf(&fake.arena, __VA_ARGS__))
#define OWNER	  "'com.docker.stack.namespace':'%s'"
#define MOUNT	  ",'Mounts':[{'Type':'bind','Source':'/srv','Target':'/srv'}]"

static struct api_fake fake;

static void create_network(const char *name, const char *stack)
{
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
				JSON("{'Name':'%s','Driver':'overlay','Labels':{" OWNER "}}", name,
				     stack)),
		  201);
}

/* Creates a service whose key in the compose file is "db". */
static void create_service(const char *name, const char *stack, const char *network,
			   const char *mounts)
{
	CHECK_INT(
		api_fake_call(&fake, "POST", "/services/create",
			      JSON("{'Name':'%s','Labels':{" OWNER
				   ",'com.docker.compose.service':'db'},'TaskTemplate':{"
				   "'ContainerSpec':{'Image':'i'%s},'Networks':[{'Target':'%s'}]}}",
				   name, stack, mounts, network)),
		201);
}

static void create_config(const char *name, const char *stack)
{
	CHECK_INT(api_fake_call(
			  &fake, "POST", "/configs/create",
			  JSON("{'Name':'%s','Labels':{" OWNER "},'Data':'b25l'}", name, stack)),
		  201);
}

static void begin_with_two_stacks(void)
{
	api_fake_init(&fake);
	create_network("front", "shop");
	create_network("blog_default", "blog");
	create_network("common", "blog");
	create_service("renamed", "shop", "front", "");
	create_service("shop_taken", "blog", "blog_default", "");
	create_service("blog_guest", "blog", "front", "");
	create_service("blog_joined", "blog", "common", "");
	create_service("blog_db", "blog", "blog_default", MOUNT);
	create_service("blog_plain", "blog", "blog_default", "");
	create_config("own", "shop");
	create_config("blog_conf", "blog");
}

/* Checks that the list has exactly these names, which are separated by blanks. */
static void check_listed(const char *target, const char *names)
{
	size_t count = 0;

	CHECK_INT(api_fake_call(&fake, "GET", target, NULL), 200);
	for (struct slice rest = slice_of(names); rest.len; count++) {
		const struct slice name = slice_cut(&rest, ' ');

		CHECK(strstr(fake.body, JSON("'Name':'%.*s'", SLICE_ARGS(name))));
	}
	CHECK_INT(json_count(api_fake_json(&fake)), count);
}

TEST(near_services_are_the_stacks_and_those_with_its_prefix_or_in_its_networks)
{
	begin_with_two_stacks();
	check_listed("/services?near=shop", "renamed shop_taken blog_guest");
	api_fake_done(&fake);
}

TEST(a_request_adds_services_by_name_by_network_and_by_key)
{
	begin_with_two_stacks();
	check_listed("/services?near=new&names=x,blog_plain,blog", "blog_plain");
	check_listed("/services?near=new&networks=common", "blog_joined");
	check_listed("/services?near=new&keys=web,db", "blog_db");
	api_fake_done(&fake);
}

TEST(near_networks_and_configs_are_the_stacks_and_the_named)
{
	begin_with_two_stacks();
	check_listed("/networks?near=shop&names=common&filters=%7B%22scope%22:%5B%22swarm%22%5D%7D",
		     "front common");
	check_listed("/configs?near=shop", "own");
	check_listed("/configs?near=shop&names=blog_conf", "own blog_conf");
	api_fake_done(&fake);
}

TEST(a_list_of_configs_can_omit_their_content)
{
	begin_with_two_stacks();
	check_listed("/configs", "own blog_conf");
	CHECK(strstr(fake.body, "b25l"));
	check_listed("/configs?omit-data=1", "own blog_conf");
	CHECK(!strstr(fake.body, "b25l"));
	api_fake_done(&fake);
}

static void put_task_of(const char *id, const char *service_name)
{
	const struct service *s = state_find_name(&fake.state, OBJECT_SERVICE, service_name);

	api_fake_put(&fake, OBJECT_TASK,
		     JSON("{'ID':'%s','ServiceID':'%s','Slot':1,"
			  "'Spec':{'ContainerSpec':{'Image':'i'}}}",
			  id, s->meta.id));
}

TEST(near_tasks_are_the_stacks_and_those_of_removed_services)
{
	begin_with_two_stacks();
	put_task_of("own", "renamed");
	put_task_of("others", "blog_plain");
	put_task_of("left", "blog_db");
	CHECK_INT(api_fake_call(&fake, "DELETE", "/services/blog_db", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/tasks?near=shop", NULL), 200);
	CHECK_INT(json_count(api_fake_json(&fake)), 2);
	CHECK(!strstr(fake.body, "others"));
	api_fake_done(&fake);
}
