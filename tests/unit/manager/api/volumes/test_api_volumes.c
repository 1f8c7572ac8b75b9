/* /swarm/volumes, and what the API says about volumes at a deploy. */
#include "applets/manager/api/warnings.h"
#include "applets/manager/router/router.h"
#include "quotes.h"
#include "unit.h"
#include "volume_fake.h"

#define HOME(n)	    FAKE_HOLDER(n, "home")
#define LEFT(n)	    "," FAKE_HOLDER(n, "left")
#define UNSORTED(n) "," FAKE_HOLDER(n, "unsorted")
#define DATA	    "/swarm/volumes/data"
#define COPIED	    ",'Copy':{'NodeID':'node3','CopiedAt':'2026-11-24T00:00:00.5Z'}"
#define LOST	    ",'Loss':{'Cause':'failover','Host':'host3'}"

static struct api_fake f;

/* The service db runs on host2, the home of its volume. */
static void begin_with_db(const char *other_holders, const char *more)
{
	volume_fake_init(&f);
	volume_fake_volume(&f, "data", arena_printf(&f.arena, HOME(2) "%s", other_holders), more);
	volume_fake_service(&f, "db", 1, FAKE_MOUNT("data"), "");
	volume_fake_task(&f, "db", 2);
}

/* Checks the status, and a part of the answer, in which ' also stands for ". */
static void expect_reply(const char *method, const char *target, const char *body, int status,
			 const char *part)
{
	int got = api_fake_call(&f, method, target, body ? quotes(&f.arena, body) : NULL);

	if (got != status || !strstr(quotes(&f.arena, f.body), quotes(&f.arena, part)))
		CHECK_STR(f.body, part);
	CHECK_INT(got, status);
}

#define GET(target, part)	     expect_reply("GET", target, NULL, 200, part)
#define POST(target, status, part)   expect_reply("POST", target, NULL, status, part)
#define DELETE(target, status, part) expect_reply("DELETE", target, NULL, status, part)

static const struct volume *the_data(void)
{
	return state_volume(&f.state, "data");
}

/* Returns the standing of each host that has the volume's data, such as "home left". */
static const char *standings_of_data(void)
{
	const char *text = "";

	for (uint32_t i = 0; i < the_data()->holders.count; i++)
		text = arena_printf(
			&f.arena, "%s%s%s", text, i ? " " : "",
			holder_standing_names[LIST_AT(&the_data()->holders, struct volume_holder, i)
						      ->standing]);
	return text;
}

static void set_leave_mode(void)
{
	volume_fake_put(&f, OBJECT_CLUSTER,
			"{'ID':'cluster1','SwarmboxLevel':6,"
			"'Spec':{'Labels':{'swarmbox.volumes':'leave'}}}");
	CHECK_INT(state_level(&f.state), 6);
}

/* ---- reading ---- */

TEST(the_engine_keeps_its_own_volumes)
{
	CHECK_INT(api_serves(SLICE("GET"), SLICE("/volumes")), 0);
	CHECK_INT(api_serves(SLICE("DELETE"), SLICE("/v1.44/volumes/data")), 0);
}

TEST(a_volume_shows_its_hosts_and_users_but_no_option)
{
	begin_with_db(LEFT(9), COPIED ",'Options':{'o':'password=hidden'}");
	GET("/swarm/volumes",
	    "'State':'in use','NodeID':'node2','Host':'host2','Users':[{'ServiceID':'db',"
	    "'Name':'db','Slot':0,'Bound':true,'ScaledDown':false}]");
	GET(DATA, "'Host':'host9','NodeState':'removed','Standing':'left'");
	GET(DATA, "'CopyHost':'host3'");
	CHECK(!strstr(f.body, "hidden"));
	expect_reply("GET", "/swarm/volumes/Data", NULL, 404, "volume Data not found");
	api_fake_done(&f);
}

TEST(a_slot_that_is_scaled_away_still_has_its_volume)
{
	volume_fake_init(&f);
	volume_fake_volume(&f, "v.12", HOME(2), "");
	volume_fake_volume(&f, "v.x", HOME(2), "");
	volume_fake_service(&f, "etcd", 3, FAKE_MOUNT("v.{{.Task.Slot}}"), "");
	GET("/swarm/volumes/v.12", "'Slot':12,'Bound':true,'ScaledDown':true");
	GET("/swarm/volumes/v.12", "'State':'stopped'");
	GET("/swarm/volumes/v.x", "'State':'unused'");
	api_fake_done(&f);
}

TEST(the_list_has_filters)
{
	static const struct {
		const char *filter;
		size_t count;
	} cases[] = {
		{ "'name':['da']", 1 },	   { "'node':['host3']", 1 }, { "'node':['node2']", 2 },
		{ "'service':['db']", 1 }, { "'service':['d']", 0 },
	};

	begin_with_db(LEFT(3), "");
	volume_fake_volume(&f, "other", HOME(2), "");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		GET(quotes(&f.arena,
			   arena_printf(&f.arena, "/swarm/volumes?filters={%s}", cases[i].filter)),
		    "");
		CHECK_INT(json_count(api_fake_json(&f)), cases[i].count);
	}
	api_fake_done(&f);
}

static uint32_t count_orders(void)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < f.fx.count; i++)
		count += f.fx.items[i].kind == EFFECT_SESSION_SEND;
	return count;
}

static void report_size(const char *name, uint64_t bytes, int more)
{
	struct session_holding h = { .name = name, .bytes = &bytes };

	sizes_report(
		&f.api.sizes, "node2",
		&(struct session_holdings){ .items = { &h, 1 }, .more = more, .is_measured = 1 },
		f.now_ms);
}

TEST(sizes_come_from_the_nodes_which_rest_between_two_measurements)
{
	struct recipient *new;

	begin_with_db("", "");
	new = assignments_up(&f.dispatch, address_here(2), "node2");
	report_size("data", 1, 0); /* a size that the leader has not asked for */
	GET(DATA, "'Shared':false}],'Measuring':false");
	CHECK_INT(count_orders(), 0);
	GET("/swarm/volumes?measure=1", "'Measuring':true");
	CHECK_INT(count_orders(), 1);
	f.now_ms = 100;
	report_size("data", 4096, 1);
	GET("/swarm/volumes?measure=1", "'Shared':false}],'Measuring':true");
	CHECK_INT(count_orders(), 0);
	report_size("other", 1, 0);
	f.now_ms = 399;
	GET(DATA "?measure=1", "'Bytes':4096}],'Measuring':false");
	f.now_ms = 400;
	GET(DATA "?measure=1", "'Bytes':4096}],'Measuring':true");
	f.now_ms += SIZES_PATIENCE_MS;
	GET(DATA, "'Measuring':false");
	assignments_down(&f.dispatch, new);
	api_fake_done(&f);
}

TEST(a_node_cannot_fill_the_leaders_memory_with_sizes)
{
	volume_fake_init(&f);
	CHECK(sizes_ask(&f.api.sizes, "node2", 0));
	for (int i = 1; i <= VOLUMES_OF_NODE_MAX + 1; i++)
		report_size(arena_printf(&f.arena, "v%d", i), 1, i <= VOLUMES_OF_NODE_MAX);
	CHECK_INT(sizes_find(&f.api.sizes, "node2", "v10000"), 1);
	CHECK_INT(sizes_find(&f.api.sizes, "node2", "v10001"), -1);
	api_fake_done(&f);
}

TEST(a_task_shows_the_copy_of_its_volume)
{
	begin_with_db("", COPIED ",'Generation':7");
	GET("/tasks", "'VolumeCopy':{'Generation':7,'NodeID':'node3'");
	GET("/tasks/db1", "'VolumeCopy':{'Generation':7,'NodeID':'node3'");
	api_fake_done(&f);
}

/* ---- move ---- */

TEST(a_move_is_stored_once_and_can_be_cancelled)
{
	begin_with_db(LEFT(3), ",'Err':'old'");
	POST(DATA "/move?cancel=1", 409, "data is not moving");
	POST(DATA "/move?node=host2", 200, "'Host':'host2','From':'host2'");
	CHECK(!the_data()->move);
	POST(DATA "/move?node=host3", 200, "{'NodeID':'node3','Host':'host3','From':'host2'}");
	CHECK_STR(the_data()->move->to, "node3");
	CHECK(!the_data()->err);
	POST(DATA "/move?node=node3", 200, "");
	CHECK_INT(f.outcome, API_REPLIED);
	POST(DATA "/move?node=host1", 409, "already moving to host3");
	POST(DATA "/move?cancel=1", 200, "");
	CHECK(!the_data()->move);
	api_fake_done(&f);
}

TEST(a_move_needs_a_target_that_can_run_the_tasks)
{
	begin_with_db("", "");
	POST(DATA "/move", 400, "the target is missing");
	POST(DATA "/move?node=host9", 404, "node host9 not found");
	POST(DATA "/move?node=host4", 409, "host4 is down");
	volume_fake_node(&f, 3, "ready", "drain");
	POST(DATA "/move?node=host3", 409, "'swarmbox node update --availability active host3'");
	volume_fake_node(&f, 3, "ready", "active");
	volume_fake_volume(&f, "data", HOME(2), ",'Group':['data','log']");
	volume_fake_volume(&f, "log", HOME(2), ",'Group':['data','log']");
	volume_fake_service(&f, "reader", 0, FAKE_MOUNT("log") FAKE_PLACED("node.role==worker"),
			    "");
	POST(DATA "/move?node=host1", 409,
	     "constraints or platforms of service reader, which uses log");
	CHECK(!the_data()->move);
	api_fake_done(&f);
}

TEST(a_move_needs_data_that_it_can_take_and_hides_no_newer_data)
{
	static const struct {
		const char *holders, *more, *why;
	} cases[] = {
		{ HOME(2), ",'Options':{'device':'/dev/sdb'}", "mounts a device" },
		{ HOME(4), "", "host4 is down: start it" },
		{ HOME(9), "", "host9 was removed: let its host join again" },
		{ "{'NodeID':'node2','Standing':'home','Seen':true,'Shared':true}", "",
		  "no node's own disk" },
		{ FAKE_HOLDER(1, "unsorted") UNSORTED(2), "",
		  "'swarmbox volume forget data --keep HOST'" },
		{ HOME(2) UNSORTED(3), "", "'swarmbox volume forget data --node host3'" },
		{ HOME(2) "," FAKE_HOLDER(3, "doomed"), "", "still deleting" },
		{ HOME(2), ",'Import':'folder'", "still being unpacked" },
	};

	volume_fake_init(&f);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		volume_fake_volume(&f, "data", cases[i].holders, cases[i].more);
		POST(DATA "/move?node=host3", 409, cases[i].why);
	}
	/* Old data is no obstacle, even with newer writes: its host keeps it. */
	volume_fake_volume(&f, "data", HOME(2) LEFT(3), LOST);
	POST(DATA "/move?node=host3", 200, "\"KeepsOldData\":true");
	api_fake_done(&f);
}

TEST(a_volume_does_not_move_under_tasks_that_would_stay)
{
	begin_with_db("", "");
	volume_fake_service(&f, "web", 2, FAKE_MOUNT("data"), "");
	volume_fake_task(&f, "web", 2);
	POST(DATA "/move?node=host3", 409, "service web uses data on host2");
	api_fake_done(&f);
}

/* ---- forget ---- */

TEST(forgetting_the_home_notes_the_loss_and_says_what_follows)
{
	static const struct {
		const char *holders, *more, *text;
	} cases[] = {
		{ HOME(4), "",
		  "db will start with an empty volume.\\nNothing was deleted: "
		  "'swarmbox volume rm data --node host4'" },
		{ HOME(9), COPIED,
		  "db will continue on host3, from the copy of 2026-11-24T00:00:00Z.'" },
		{ HOME(9) LEFT(2), "",
		  "host2 has old data: 'swarmbox volume forget data --keep "
		  "host2 --force' uses that instead.'}" },
		{ HOME(4) UNSORTED(1), COPIED, "db will use the data on host1." },
		{ HOME(4) UNSORTED(1) UNSORTED(2), "", "Several hosts still have data" },
	};

	volume_fake_init(&f);
	volume_fake_service(&f, "db", 1, FAKE_MOUNT("data"), "");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		volume_fake_volume(&f, "data", cases[i].holders, cases[i].more);
		POST(DATA "/forget", 200, cases[i].text);
		CHECK(!volume_home(the_data()));
		CHECK_INT(the_data()->loss->cause, LOSS_FORGOTTEN);
	}
	api_fake_done(&f);
}

TEST(data_under_a_running_task_is_forgotten_only_by_force)
{
	begin_with_db(LEFT(3), "");
	POST(DATA "/forget", 409, "service db is running on the data on host2: --force");
	POST(DATA "/forget?keep=host3", 409, "--force");
	POST(DATA "/forget?node=&force=1", 400, "node: must be");
	CHECK_STR(standings_of_data(), "home left");
	POST(DATA "/forget?keep=host3&force=1", 200, "db will use the data on host3.");
	CHECK_STR(standings_of_data(), "left unsorted");
	api_fake_done(&f);
}

TEST(forget_names_hosts_also_after_their_removal)
{
	begin_with_db(
		UNSORTED(3) UNSORTED(
			9) ",{'NodeID':'old3','Host':'host3','Standing':'unsorted'}" UNSORTED(1),
		"");
	POST(DATA "/forget?node=host4", 404, "host4 has no volume data");
	POST(DATA "/forget?node=node", 400, "matches several nodes");
	POST(DATA "/forget?keep=host9", 409, "host9 was removed");
	POST(DATA "/forget?keep=host2&node=host3", 400, "exclude each other");
	POST(DATA "/forget?node=host9", 200, "");
	POST(DATA "/forget?node=HOST3", 200, "");
	CHECK_STR(standings_of_data(), "home left left unsorted unsorted");
	POST(DATA "/forget?keep=node2", 200, "db will use the data on host2.");
	CHECK_STR(standings_of_data(), "home left left left left");
	CHECK(!the_data()->loss);
	api_fake_done(&f);
}

TEST(forgetting_the_warnings_gives_up_no_data)
{
	begin_with_db(LEFT(3), LOST ",'Err':'failed'");
	POST(DATA "/forget?warnings=1", 200, "");
	CHECK(!the_data()->loss && !the_data()->err);
	CHECK_STR(standings_of_data(), "home left");
	api_fake_done(&f);
}

/* ---- rm ---- */

TEST(while_a_service_uses_a_volume_only_what_was_left_can_be_deleted)
{
	begin_with_db(LEFT(3) UNSORTED(1), LOST);
	DELETE(DATA "?force=1", 409, "data is used by db");
	DELETE(DATA "?node=host2&force=1", 409, "host2 has the current data");
	DELETE(DATA "?node=host1", 409, "may be the newest");
	DELETE(DATA "?node=host3", 200, "");
	CHECK_STR(standings_of_data(), "home doomed unsorted");
	CHECK(!the_data()->loss);
	api_fake_done(&f);
}

TEST(removing_a_volume_everywhere_needs_force_where_that_may_surprise)
{
	static const struct {
		const char *holders, *why;
	} cases[] = {
		{ HOME(2) UNSORTED(3), "2 hosts have their own data" },
		{ HOME(2) LEFT(4), "host4 is not ready" },
		{ HOME(2) ",{'NodeID':'node3','Standing':'own','Shared':true}",
		  "keeps the data of data elsewhere" },
	};

	volume_fake_init(&f);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		volume_fake_volume(&f, "data", cases[i].holders, "");
		DELETE(DATA, 409, cases[i].why);
		DELETE(DATA "?node=&force=1", 400, "node: must be");
		DELETE(DATA "?node=%zz&force=1", 400, "percent-encoded");
		DELETE(DATA "?force=1", 200, "");
		CHECK_STR(standings_of_data(), "doomed doomed");
	}
	api_fake_done(&f);
}

TEST(a_volume_is_deleted_only_after_the_last_task_has_ended)
{
	begin_with_db("", "");
	DELETE("/services/db", 200, "");
	DELETE(DATA, 423, "a task of db is still stopping on host2");
	CHECK_STR(standings_of_data(), "home");
	api_fake_done(&f);
}

TEST(the_old_home_keeps_its_data_until_the_move_has_ended)
{
	begin_with_db(LEFT(3), ",'Arrival':{'Folder':'f','From':'node3'}");
	DELETE(DATA "?node=host3&force=1", 409, "until it is unpacked");
	api_fake_done(&f);
}

TEST(a_volume_of_a_removed_node_vanishes_at_once)
{
	volume_fake_init(&f);
	volume_fake_volume(&f, "data", HOME(9), "");
	DELETE(DATA, 200, "");
	CHECK(!the_data());
	api_fake_done(&f);
}

/* ---- deploys ---- */

#define SPEC(name, replicas, task) \
	"{'Name':'" name "','Mode':{'Replicated':{'Replicas':" #replicas \
	"}},'TaskTemplate':{" task "}}"
#define ON(host)		   FAKE_MOUNT("data") FAKE_PLACED("node.hostname==" host)
#define CREATE(spec, status, part) expect_reply("POST", "/services/create", spec, status, part)
#define CONFLICT		   "share the volume data, so they must run on one node"

static const char *update_path_of(const char *service)
{
	return arena_printf(&f.arena, "/services/%s/update?version=%ju", service,
			    state_service(&f.state, service)->meta.version);
}

#define UPDATE(service, spec, status, part) \
	expect_reply("POST", update_path_of(service), spec, status, part)

TEST(sharers_need_a_node_that_meets_all_their_constraints)
{
	volume_fake_init(&f);
	volume_fake_service(&f, "db", 1, ON("host2"), "");
	CREATE(SPEC("a", 1, ON("host3")), 400,
	       "services a (node.hostname==host3) and db (node.hostname==host2) " CONFLICT);
	CREATE(SPEC("a", 1, FAKE_MOUNT("data") FAKE_PLACED("node.role==manager")), 400, CONFLICT);
	CREATE(SPEC("a", 1, ON("future")), 400, CONFLICT);
	/* A node may yet get this label. */
	CREATE(SPEC("a", 1, FAKE_MOUNT("data") FAKE_PLACED("node.labels.disk==ssd")), 201, "");
	CREATE(SPEC("b", 2, ON("host3")), 201, "");
	set_leave_mode();
	CREATE(SPEC("c", 1, ON("host3")), 201, "");
	api_fake_done(&f);
}

TEST(a_service_with_two_volumes_joins_their_users)
{
	volume_fake_init(&f);
	volume_fake_service(&f, "db", 1, ON("host2"), "");
	volume_fake_service(&f, "other", 1, FAKE_MOUNT("log") FAKE_PLACED("node.hostname!=host2"),
			    "");
	CREATE(SPEC("both", 1,
		    "'ContainerSpec':{'Image':'box','Mounts':[{'Type':'volume','Source':'data',"
		    "'Target':'/d'},{'Type':'volume','Source':'log','Target':'/l'}]}"),
	       400, CONFLICT);
	api_fake_done(&f);
}

TEST(only_an_update_that_adds_a_conflict_is_refused)
{
	volume_fake_init(&f);
	volume_fake_service(&f, "db", 1, ON("host2"), "");
	volume_fake_service(&f, "app", 1, ON("host3"), "");
	UPDATE("app", SPEC("app", 0, ON("host3")), 200, "");
	UPDATE("app", SPEC("app", 1, ON("host3")), 200, "");
	UPDATE("app", SPEC("app", 1, ON("host2")), 200, "");
	UPDATE("app", SPEC("app", 1, ON("host3")), 400, CONFLICT);
	expect_reply("POST", arena_printf(&f.arena, "%s&rollback=previous", update_path_of("app")),
		     "{}", 200, "");
	api_fake_done(&f);
}

static void update_both(const char *db, const char *app, int status, const char *part)
{
	expect_reply("POST", "/swarm/batch",
		     arena_printf(&f.arena,
				  "{'Requests':[{'Method':'POST','Path':'%s','Body':%s},"
				  "{'Method':'POST','Path':'%s','Body':%s}]}",
				  update_path_of("db"), db, update_path_of("app"), app),
		     status, part);
}

TEST(a_batch_is_judged_by_its_result)
{
	volume_fake_init(&f);
	volume_fake_service(&f, "db", 1, ON("host2"), "");
	volume_fake_service(&f, "app", 1, ON("host2"), "");
	update_both(SPEC("db", 1, ON("host3")), SPEC("app", 1, ON("host1")), 400, CONFLICT);
	CHECK_STR(state_service(&f.state, "db")->spec.task_template.placement->constraints.items[0],
		  "node.hostname==host2");
	update_both(SPEC("db", 1, ON("host3")), SPEC("app", 1, ON("host3")), 200,
		    "{'Unchanged':[false,false]}");
	update_both(SPEC("db", 2, ON("host3")), SPEC("app", 2, ON("host3")), 200,
		    "each node keeps its own volume data");
	CHECK_INT(json_count(json_get(api_fake_json(&f), "Warnings")), 1);
	api_fake_done(&f);
}

TEST(several_replicas_on_one_name_get_one_warning)
{
	volume_fake_init(&f);
	CREATE(SPEC("a", 2, FAKE_MOUNT("data")), 201,
	       "'Warnings':['service a has several replicas");
	CREATE(SPEC("b", 2, FAKE_MOUNT("v.{{.Task.Slot}}")), 201, "");
	CHECK(!strstr(f.body, "Warnings"));
	volume_fake_service(&f, "web", 1, FAKE_MOUNT("data"), "");
	UPDATE("web", SPEC("web", 2, FAKE_MOUNT("data")), 200,
	       "each node keeps its own volume data");
	UPDATE("web", SPEC("web", 3, FAKE_MOUNT("data")), 200, "'Warnings':null");
	set_leave_mode();
	UPDATE("web", SPEC("web", 3, FAKE_MOUNT("other")), 200, "'Warnings':null");
	api_fake_done(&f);
}

TEST(a_constraint_that_excludes_the_home_gets_a_warning)
{
	begin_with_db("", "");
	UPDATE("db", SPEC("db", 1, ON("host2")), 200, "'Warnings':null");
	UPDATE("db", SPEC("db", 1, ON("host3")), 200, "'swarmbox volume move data NODE'");
	api_fake_done(&f);
}

TEST(many_warnings_still_fit_a_log_entry)
{
	const char *mounts = "";

	volume_fake_init(&f);
	for (int i = 0; i < 40; i++)
		mounts = arena_printf(&f.arena,
				      "%s%s{'Type':'volume','Source':'v%0200d','Target':'/%d'}",
				      mounts, i ? "," : "", i, i);
	CREATE(arena_printf(&f.arena, SPEC("a", 2, "'ContainerSpec':{'Image':'box','Mounts':[%s]}"),
			    mounts),
	       201, "further warnings");
	CHECK(strlen(f.body) < WARNINGS_BYTES + 64);
	api_fake_done(&f);
}
