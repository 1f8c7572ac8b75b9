/* A project's containers under Compose's names, in filters, answers and events. */
#include "applets/daemon/api/nameview.h"
#include "docker/docker.h"
#include "applets/lib/engine/project_labels.h"
#include "quotes.h"
#include "unit.h"

#define OF_IMAGE \
	"'" PROJECT_NAME_LABEL "':'shop','" PROJECT_SERVICE_LABEL "':'web'," \
	"'" PROJECT_VERSION_LABEL "':'5'"
#define OF_TASK(name) \
	OF_IMAGE ",'" LABEL_SERVICE_NAME "':'shop_web','" LABEL_TASK_NAME "':'" name "'," \
		 "'" LABEL_NODE_ID "':'node123456'"
#define OF_PROJECT(name)    OF_TASK(name) ",'" PROJECT_ONE_OFF_LABEL "':'False'"
#define EVENT(labels, name) "{'Actor':{'ID':'c1','Attributes':{" labels ",'name':'" name "'}}}"

static struct arena names_arena;

static struct netview begin_named_view(void)
{
	static struct netview_name names[] = { { "shop-db", "c1", "task1" },
					       { "shop-web-2", "c2", "task2" } };

	arena_init(&names_arena);
	return (struct netview){ .arena = &names_arena, .names = { names, 2 } };
}

static struct slice as_json(const char *text)
{
	return slice_of(quotes(&names_arena, text));
}

static const char *as_text(struct slice text)
{
	return arena_str(&names_arena, slice_cut(&text, '\n'));
}

TEST(a_filter_for_composes_name_selects_the_task)
{
	static const char *const cases[][2] = {
		{ "{'name':['^/shop-db$']}", "{'name':['^/shop-db$','task1']}" },
		{ "{'name':{'^shop-(db|web)':true}}",
		  "{'name':{'^shop-(db|web)':true,'task1':true,'task2':true}}" },
		{ "{'name':['db','-d'],'status':['a']}",
		  "{'status':['a'],'name':['db','-d','task1']}" },
		{ "{'since':{'shop-db':true},'before':{'shop-web-2':true}}",
		  "{'before':{'c2':true},'since':{'c1':true}}" },
		{ "{'since':['shop-db']}", "{'since':['c1']}" },
		{ "{'name':['^db']}", "{'name':['^db']}" },
		{ "{'name':['(']}", "{'name':['(']}" },
		{ "{'name':'shop'}", "{'name':'shop'}" },
		{ "{", "{" },
	};
	const struct netview v = begin_named_view();

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		CHECK_STR(as_text(nameview_filters(&v, NETVIEW_CONTAINERS, as_json(cases[i][0]))),
			  as_json(cases[i][1]).data);
	arena_done(&names_arena);
}

TEST(answers_have_composes_name_only_for_the_current_container)
{
	static const char *const cases[][2] = {
		{ "[{'Id':'c1','Names':['/a.1.task1']},{'Id':'c0','Names':['/a.1.task0']}]",
		  "[{'Id':'c1','Names':['/shop-db']},{'Id':'c0','Names':['/a.1.task0']}]" },
		{ "{'Id':'c2','Name':'/a.2.task2','Path':'sh'}",
		  "{'Id':'c2','Name':'/shop-web-2','Path':'sh'}" },
		{ "{'Name':'n','Containers':{'c0':{'Name':'b'},'c1':{'Name':'a'}}}",
		  "{'Name':'n','Containers':{'c0':{'Name':'b'},'c1':{'Name':'shop-db'}}}" },
		{ "no JSON", "no JSON" },
	};
	const struct netview v = begin_named_view();

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		CHECK_STR(as_text(nameview_answer(&v, as_json(cases[i][0]))),
			  as_json(cases[i][1]).data);
	arena_done(&names_arena);
}

TEST(an_event_has_the_name_that_its_labels_give)
{
	static const char *const cases[][3] = {
		{ OF_PROJECT("shop_web.2.t"), "shop_web.2.t", "shop-web-2" },
		{ OF_PROJECT("shop_web.node123456.t"), "shop_web.node123456.t", "shop-web-node1" },
		{ OF_PROJECT("shop_web.1.t") ",'" PROJECT_CONTAINER_LABEL "':'www'", "shop_web.1.t",
		  "www" },
		{ OF_TASK("shop_web.1.t") ",'" PROJECT_ONE_OFF_LABEL "':'True'", "shop_web.1.t",
		  "shop_web" },
		/* These containers have inherited the labels from an image: after a build, and
		 * after a commit. */
		{ OF_TASK("shop_web.1.t"), "shop_web.1.t", "shop_web.1.t" },
		{ OF_PROJECT("shop_web.1.t"), "copy", "copy" },
		{ OF_PROJECT("s"), "s", "s" },
	};

	arena_init(&names_arena);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *from =
			arena_printf(&names_arena, EVENT("%s", "%s"), cases[i][0], cases[i][1]);
		const char *to =
			arena_printf(&names_arena, EVENT("%s", "%s"), cases[i][0], cases[i][2]);

		CHECK_STR(as_text(nameview_event(&names_arena, SLICE(""), as_json(from))),
			  as_json(to).data);
	}
	arena_done(&names_arena);
}

static bool passes_event_filters(const char *filters)
{
	const struct slice line = as_json(EVENT(OF_PROJECT("shop_web.2.t"), "shop_web.2.t"));

	return nameview_event(&names_arena, as_json(filters), line).len > 0;
}

TEST(events_are_selected_by_either_name_or_by_the_id)
{
	const struct netview v = begin_named_view();

	CHECK_STR(as_text(nameview_filters(&v, NETVIEW_EVENTS,
					   as_json("{'container':['a'],'type':['b']}"))),
		  as_json("{'type':['b']}").data);
	CHECK(passes_event_filters("{'container':['other','shop-web-2']}"));
	CHECK(passes_event_filters("{'container':{'shop_web.2':true}}"));
	CHECK(passes_event_filters("{'container':['c1']}"));
	CHECK(passes_event_filters("{'type':['container']}"));
	CHECK(!passes_event_filters("{'container':['shop-web-1']}"));
	CHECK(!passes_event_filters("{'container':['web']}"));
	arena_done(&names_arena);
}
