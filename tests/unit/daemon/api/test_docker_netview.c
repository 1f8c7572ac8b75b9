/* The engine's bridges as the swarm's networks, and the MAC addresses of users' containers. */
#include "applets/lib/engine/container.h"
#include "applets/daemon/api/netview.h"
#include "applets/lib/engine/project_labels.h"
#include "http/url.h"
#include "quotes.h"
#include "unit.h"

#define OPEN_ID	   "open5678901234567890abcde"
#define BRIDGE(id) "'Scope':'local','Driver':'bridge','Labels':{'" LABEL_NETWORK_ID "':'" id "'}"
#define COUNT(all) (sizeof(all) / sizeof(*(all)))

static struct arena view_arena;

static struct netview begin_test_view(void)
{
	static const struct network ingress = { .spec = { .name = "ingress", .ingress = 1 } };
	static const struct network open = { .spec = { .name = "open", .attachable = 1 } };
	static struct netview_network networks[] = {
		{ "ingress1", "0-ingress", &ingress, 0, NULL },
		{ OPEN_ID, "open", &open, 0, NULL },
		{ "gone1", "gone", NULL, 1, NULL },
	};
	static const char *names[] = { "db" };
	static struct netview_aliases aliases = { "c1", OPEN_ID, { names, 1 } };

	arena_init(&view_arena);
	return (struct netview){
		&view_arena, "node1", { networks, COUNT(networks) }, .aliases = { &aliases, 1 }
	};
}

static struct slice quoted_slice(const char *text)
{
	return slice_of(quotes(&view_arena, text));
}

static const char *decoded_target(struct slice target)
{
	struct slice text = { NULL, 0 };

	/* an error makes the caller's comparison fail */
	(void)http_url_decode(&view_arena, target, &text);
	return arena_str(&view_arena, text);
}

TEST(the_engine_is_asked_by_its_own_names)
{
	static const char *const cases[][2] = {
		{ "/v1.44/networks/" OPEN_ID "?scope=swarm&verbose=1",
		  "/v1.44/networks/open?verbose=1" },
		{ "/networks/open56789012", "/networks/open" },
		{ "/networks/open5", "/networks/open5" },
		{ "/networks/ingress", "/networks/0-ingress" },
		{ "/networks/gone1", "/networks/gone1" },
		{ "/networks?filters={'id':['a'],'name':['b']}",
		  "/networks?filters={'name':['b']}" },
		{ "/containers/json?filters={'network':['" OPEN_ID "','x']}&all=1",
		  "/containers/json?all=1&filters={'network':['open','x']}" },
		{ "/events?filters={'network':{'ingress':true}}",
		  "/events?filters={'network':{'0-ingress':true}}" },
		{ "/containers/json?filters={'network':7}",
		  "/containers/json?filters={'network':7}" },
		{ "/containers/json?filters={", "/containers/json?filters={" },
	};
	const struct netview v = begin_test_view();

	for (size_t i = 0; i < COUNT(cases); i++)
		CHECK_STR(decoded_target(netview_target(&v, quoted_slice(cases[i][0]))),
			  quotes(&view_arena, cases[i][1]));
	arena_done(&view_arena);
}

TEST(an_answer_has_the_swarms_identity_of_each_network)
{
	static const char list[] = "[{'Name':'a','Id':'e1'," BRIDGE(
		"a1") "},{'Name':'own','Id':'e2','Scope':'local','Driver':'bridge'}]";
	static const char in_swarm[] = "[{'Name':'a','Labels':{'" LABEL_NETWORK_ID
				       "':'a1'},'Id':'a1','Scope':'swarm','Driver':'overlay'}]\n";
	static const char *const cases[][3] = {
		{ "/containers/c1/json",
		  "{'Id':'c1','HostConfig':{'NetworkMode':'0-ingress'},"
		  "'NetworkSettings':{'Networks':{"
		  "'0-ingress':{'NetworkID':'e'},'open':{'Aliases':['c1'],'NetworkID':'e'},"
		  "'gone':{'NetworkID':'e'}}}}",
		  "{'Id':'c1','HostConfig':{'NetworkMode':'open'},"
		  "'NetworkSettings':{'Networks':{"
		  "'open':{'Aliases':['db','c1'],"
		  "'NetworkID':'" OPEN_ID "'},'gone':{'NetworkID':'e'}}}}\n" },
		{ "/containers/json",
		  "[{'NetworkSettings':{'Networks':{'open':{'NetworkID':''}}}},7]",
		  "[{'NetworkSettings':{'Networks':{'open':{'NetworkID':'" OPEN_ID "'}}}},7]\n" },
		{ "/containers/json", "not JSON", "not JSON" },
		{ "/networks/e1", "{'Name':'0-ingress','Containers':{}," BRIDGE("ingress1") "}",
		  "{'Containers':{},'Id':'ingress1','Scope':'swarm','Driver':'overlay',"
		  "'Name':'ingress',"
		  "'Attachable':false,'Ingress':true,'IPAM':{},'Options':{},'Labels':{}}\n" },
		{ "/networks/a?scope=local", "{" BRIDGE("a1") "}",
		  "{'message':'network a not found'}\n" },
		{ "/networks?filters={'scope':['swarm']}", list, in_swarm },
		{ "/networks?filters={'driver':{'overlay':true},'id':['a']}", list, in_swarm },
		{ "/networks?filters={'id':['e1']}", list, "[]\n" },
		{ "/networks?filters={'driver':['bridge']}", list,
		  "[{'Name':'own','Id':'e2','Scope':'local','Driver':'bridge'}]\n" },
	};
	const struct netview v = begin_test_view();

	for (size_t i = 0; i < COUNT(cases); i++) {
		int status = 200;
		struct slice got = netview_answer(&v, quoted_slice(cases[i][0]),
						  quoted_slice(cases[i][1]), &status);

		CHECK_STR(arena_str(&view_arena, got), quotes(&view_arena, cases[i][2]));
		CHECK_INT(status, strstr(cases[i][2], "not found") ? 404 : 200);
	}
	arena_done(&view_arena);
}

TEST(the_last_event_of_a_network_has_the_swarms_id)
{
	const struct netview v = begin_test_view();
	struct slice other =
		quoted_slice("{'Type':'container','Actor':{'Attributes':{'name':'open'}}}");
	struct slice last =
		quoted_slice("{'Type':'network','Actor':{'ID':'e','Attributes':{'name':'gone',"
			     "'type':'bridge'}}}");

	CHECK(slice_equal(netview_event(&v, other), other));
	CHECK_STR(arena_str(&view_arena, netview_event(&v, last)),
		  quotes(&view_arena,
			 "{'Type':'network','Actor':{'ID':'gone1','Attributes':{'name':'gone',"
			 "'type':'overlay'}}}"));
	arena_done(&view_arena);
}

TEST(a_change_gets_the_facts_of_the_local_engine)
{
	static const char create[] = "{'Name':'e','Driver':'overlay'}";
	/* Each row: the method, target and body; the engine's answer; the text that is appended to
	 * the target. */
	static const char *const cases[][5] = {
		{ "POST", "/networks/create", create, "{'Name':'e'}", "?localName=1" },
		{ "POST", "/networks/create", create, "{'Name':'own','Id':'e2'}", "" },
		{ "POST", "/networks/create", create, "{'Name':'e'," BRIDGE("a1") "}", "" },
		{ "POST", "/networks/create", create, "", "" },
		{ "DELETE", "/networks/open", "", "[]", "?unattached=node1" },
		{ "DELETE", "/networks/open", "", "[{}]", "" },
		{ "DELETE", "/networks/open", "", "{'message':'no'}", "" },
	};
	const struct netview v = begin_test_view();

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct slice target = slice_of(cases[i][1]);
		struct slice question = netview_question(&v, slice_of(cases[i][0]), target,
							 quoted_slice(cases[i][2]));

		CHECK(question.len);
		CHECK_STR(decoded_target(netview_with_fact(&v, target, question,
							   quoted_slice(cases[i][3]))),
			  arena_printf(&view_arena, "%s%s", cases[i][1], cases[i][4]));
	}
	arena_done(&view_arena);
}

TEST(a_container_cannot_take_the_mac_address_of_a_node_or_of_another_address)
{
	static const char *const free[] = { "02:11:11:11:11:11", "02:42:AC:11:00:02",
					    "02-42-0a-00-02-03" };
	static const char *const taken[] = { "02:42:0a:00:01:04",
					     "02:5b:c0:00:02:01",
					     "02:5d:00:00:00:01",
					     "03:11:11:11:11:11",
					     "00:00:00:00:00:00",
					     "02:11:11:11:11:1g",
					     "02:11" };

	for (size_t i = 0; i < COUNT(free); i++)
		CHECK(container_mac_is_free(container_mac_parse(slice_of(free[i])), "10.0.1.3/24"));
	for (size_t i = 0; i < COUNT(taken); i++)
		CHECK(!container_mac_is_free(container_mac_parse(slice_of(taken[i])),
					     "10.0.1.3/24"));
	CHECK(!container_mac_is_free(UINT64_C(0x1025bc0000201), "10.0.1.3/24"));
}

static const char *view_of_container(const struct netview *v, const char *text)
{
	return arena_str(&view_arena, netview_answer(v, SLICE("/containers/json"),
						     quoted_slice(text), &(int){ 200 }));
}

TEST(the_ingress_network_shows_if_it_is_the_only_one_or_open)
{
	static const char both[] = "[{'NetworkSettings':{'Networks':{'0-ingress':{},'open':{}}}}]";
	struct netview v = begin_test_view();

	CHECK(strstr(view_of_container(&v, "[{'NetworkSettings':{'Networks':{'0-ingress':{}}}}]"),
		     "ingress"));
	CHECK(!strstr(view_of_container(&v, both), "ingress"));
	v.is_ingress_open = 1;
	CHECK(strstr(view_of_container(&v, both), "ingress"));
	arena_done(&view_arena);
}

#define OF_PROJECT "'Labels':{'" LABEL_SERVICE_ID "':'s1','" PROJECT_PORTS_LABEL "':'True'}"

TEST(a_running_container_of_a_project_shows_its_published_ports)
{
	static const char *const cases[][2] = {
		{ "{'State':{'Running':true},'Config':{" OF_PROJECT "},'NetworkSettings':{"
		  "'Ports':{'80/tcp':null,'80/udp':null},'Networks':{'open':{}}}}",
		  "'ExposedPorts':{'80/tcp':{}}},'NetworkSettings':{'Ports':{'80/udp':null,"
		  "'80/tcp':[{'HostIp':'0.0.0.0','HostPort':'81'},"
		  "{'HostIp':'0.0.0.0','HostPort':'82'}]}," },
		{ "[{'State':'running'," OF_PROJECT ",'Ports':[{'PrivatePort':80,'Type':'tcp'}],"
		  "'NetworkSettings':{'Networks':{'open':{}}}}]",
		  "'Ports':[{'IP':'0.0.0.0','PrivatePort':80,'PublicPort':81,'Type':'tcp'},{" },
		{ "[{'State':'exited'," OF_PROJECT ",'Ports':[],"
		  "'NetworkSettings':{'Networks':{'open':{}}}}]",
		  "'Ports':[]" },
	};
	struct netview v = begin_test_view();

	v.records =
		labels_with(&view_arena, &v.records, "s1",
			    quotes(&view_arena, "{'id':'s1','ports':["
						"{'protocol':'tcp','published':81,'service':'s',"
						"'target':80,'backends':[]},"
						"{'protocol':'tcp','published':82,'service':'s',"
						"'target':80,'backends':[]}]}"));
	for (size_t i = 0; i < COUNT(cases); i++)
		CHECK(strstr(view_of_container(&v, cases[i][0]), quotes(&view_arena, cases[i][1])));
	arena_done(&view_arena);
}

TEST(the_start_of_one_networks_id_leads_to_that_network)
{
	static const char *const cases[][2] = {
		{ "/v1.44/networks/open5678901?verbose=1",
		  "/v1.44/networks/" OPEN_ID "?verbose=1" },
		{ "/networks/o", "/networks/" OPEN_ID "?" },
		{ "/networks/" OPEN_ID, "" },
		{ "/networks/gone", "" },
		{ "/networks/x", "" },
		{ "/containers/o/json", "" },
	};
	struct netview_network twins[] = { { .id = "ab1", .bridge = "a" },
					   { .id = "ab2", .bridge = "b" } };
	struct netview v = begin_test_view();

	for (size_t i = 0; i < COUNT(cases); i++)
		CHECK_STR(arena_str(&view_arena, netview_whole_id(&v, slice_of(cases[i][0]))),
			  cases[i][1]);
	v.networks = (struct list){ twins, COUNT(twins) };
	CHECK(!netview_whole_id(&v, SLICE("/networks/ab")).len);
	arena_done(&view_arena);
}

#define RECORD(id, network, service) \
	"{'id':'" id "','nodes':[{'id':'n1','address':'192.0.2.1'}],'networks':[{'id':'" network \
	"','name':'a','subnet':'10.0.1.0/24','gateway':'10.0.1.1','services':[" service "]}]}"

TEST(a_verbose_inspection_has_the_networks_services_with_their_serving_tasks)
{
	static const char *const texts[] = {
		RECORD("s1", "a1",
		       "{'name':'web','vip':'10.0.1.2','tasks':["
		       "{'id':'t1','address':'10.0.1.3','node':0,'names':['web.1.t1']},"
		       "{'id':'t2','address':'10.0.1.4','node':0,'closed':true}]}"),
		RECORD("s2", "a12", "{'name':'elsewhere','vip':'10.0.1.2'}"),
		RECORD("t3", "a1",
		       "{'name':'box','tasks':[{'id':'t3','address':'10.0.1.5','node':0}]}"),
	};
	struct netview v = begin_test_view();
	struct label records[COUNT(texts)];

	for (size_t i = 0; i < COUNT(texts); i++)
		records[i] = (struct label){ "id", quotes(&view_arena, texts[i]) };
	v.records = (struct labels){ records, COUNT(records) };
	const struct slice engines = quoted_slice("{" BRIDGE("a1") "}");
	const struct slice got =
		netview_answer(&v, SLICE("/networks/a?verbose=true"), engines, &(int){ 200 });
	const struct slice plain = netview_answer(&v, SLICE("/networks/a"), engines, &(int){ 200 });

	CHECK(strstr(arena_str(&view_arena, got),
		     quotes(&view_arena, "'Services':{'web':{'VIP':'10.0.1.2','Ports':[],'Tasks':[{"
					 "'Name':'web.1.t1','EndpointIP':'10.0.1.3',"
					 "'Info':{'Host IP':'192.0.2.1'}}]}}}")));
	CHECK(!strstr(arena_str(&view_arena, plain), "Services"));
	arena_done(&view_arena);
}
