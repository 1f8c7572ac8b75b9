/* The audit log in a simulated swarm: a walk over all routes, and what else users rely on. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/router/router.h"
#include "http/url.h"
#include "tests/sim/nodes.h"
#include "trio.h"
#include "unit.h"

#define HASH(digit) "00000000000000000000000000000000000000000000000000000000000000" digit digit
#define ANN	    "via=user&author=ann%40h1&client-level=8"
#define ON_WORKERS  "deploy: {placement: {constraints: [node.role==worker]}}"
#define IN_PLACE \
	"\"TaskTemplate\":{\"Placement\":{\"Constraints\":[\"node.role==worker\"]}," \
	"\"ContainerSpec\":{\"Image\":\"app0\",\"Env\":[\"PW=hush\"]," \
	"\"Labels\":{\"swarmbox.restart\":\"in-place\"}}}"

static struct scenario *s;
static int status;

static struct host *find_manager(int leads)
{
	for (struct host *h = s->sim->hosts; h < s->sim->hosts + 3; h++)
		if (h->manager && (manager_raft(h->manager)->role == RAFT_LEADER) == leads)
			return h;
	return NULL;
}

static const char *ask_follower(const char *method, const char *path, const char *body)
{
	return scenario_ask(s, find_manager(0), method, path, body, &status);
}

static const struct json *read_json(const char *path)
{
	const struct json *root = NULL;

	(void)json_parse(&s->arena, slice_of(ask_follower("GET", path, "")), &root, NULL);
	return root;
}

static const char *text_of(const struct json *object, const char *name)
{
	return json_text(&s->arena, object, name);
}

/* Returns ann's entries, one in each line. */
static const char *list_entries(const char *query)
{
	const struct json *all = read_json(arena_printf(&s->arena, "/swarm/audit?%s", query));
	const char *text = "";

	for (const struct json *e = json_first(all); e; e = json_next(e))
		if (strcmp(text_of(e, "Author"), "ann@h1") == 0)
			text = arena_printf(&s->arena, "%s%s: %s\n", text, text_of(e, "Action"),
					    text_of(e, "Object"));
	return text;
}

/* ---- the walk ---- */

struct visit {
	const char *before; /* a step of the scenario, or NULL */
	const char *method, *path, *body;
	/* The path of the object whose version, spec and id replace VERSION, SPEC and ID. */
	const char *of;
	const char *entry; /* the start of "ACTION: OBJECT" */
};

#define TASK_OF_WEB "/tasks?filters={\"service\":[\"shop_web\"],\"desired-state\":[\"running\"]}"

/* clang-format off */
static const struct visit visits[] = {
	{ NULL, "GET", "/swarm?tokens=1", "", NULL, "swarm join-token: " },
	{ NULL, "GET", "/swarm/unlockkey", "", NULL, "swarm unlock-key: " },
	{ NULL, "POST", "/swarm/update?version=VERSION", "SPEC", "/swarm?tokens=0",
	  "swarm update: " },
	{ NULL, "POST", "/nodes/host5/update?version=VERSION", "SPEC", "/nodes/host5",
	  "node update: host5" },
	{ NULL, "POST", "/networks/create", "{\"Name\":\"a\",\"Driver\":\"overlay\"}", NULL,
	  "network create: a" },
	{ NULL, "DELETE", "/networks/a", "", NULL, "network rm: a" },
	{ "follower$ swarmbox network create -d overlay b", "POST", "/networks/prune", "", NULL,
	  "network prune: " },
	{ NULL, "POST", "/secrets/create", "{\"Name\":\"pw\",\"Data\":\"aHVzaA==\"}", NULL,
	  "secret create: pw" },
	{ NULL, "POST", "/secrets/pw/update?version=VERSION", "SPEC", "/secrets/pw",
	  "secret update: pw" },
	{ NULL, "DELETE", "/secrets/pw", "", NULL, "secret rm: pw" },
	{ NULL, "POST", "/configs/create", "{\"Name\":\"c\",\"Data\":\"aHVzaA==\"}", NULL,
	  "config create: c" },
	{ NULL, "POST", "/configs/c/update?version=VERSION", "SPEC", "/configs/c",
	  "config update: c" },
	{ NULL, "DELETE", "/configs/c", "", NULL, "config rm: c" },
	{ NULL, "POST", "/services/create", "{\"Name\":\"one\"," IN_PLACE "}", NULL,
	  "service create: one" },
	{ NULL, "POST", "/services/one/update?version=VERSION", "SPEC", "/services/one",
	  "service update: one" },
	{ NULL, "POST", "/services/one/stop", "", NULL, "service stop: one" },
	{ NULL, "POST", "/services/one/start", "", NULL, "service start: one" },
	{ NULL, "POST", "/services/one/restart", "", NULL, "service restart: one" },
	{ NULL, "POST", "/swarm/act/one?do=scale&replicas=2", "", NULL, "service update: one" },
	{ NULL, "DELETE", "/services/one", "", NULL, "service rm: one" },
	{ NULL, "POST", "/services/shop_web/rebalance", "", NULL, "service rebalance: shop_web" },
	{ NULL, "POST", "/services/shop_web/exec", "{\"Cmd\":[\"cat\",\"hush\"]}", NULL,
	  "exec: shop_web.1." },
	{ NULL, "POST", "/tasks/ID/exec", "{\"Cmd\":[\"cat\",\"hush\"]}", TASK_OF_WEB,
	  "exec: shop_web.1." },
	{ NULL, "POST", "/swarm/audit?do=exec&object=ID", "", TASK_OF_WEB, "exec: shop_web.1." },
	{ NULL, "POST", "/swarm/stacks/shop/images?image=app1:2", "", NULL,
	  "stack set-image: shop" },
	{ "after 30 s", "POST", "/swarm/stacks/shop/rollback", "", NULL, "stack rollback: shop" },
	{ NULL, "POST", "/swarm/projects/shop?version=0", "{}", NULL, "project update: shop" },
	{ NULL, "POST", "/swarm/projects/shop/files?any=1", "{}", NULL, "project upload: shop" },
	{ NULL, "POST", "/swarm/projects/shop/images",
	  "{\"GivenImages\":[{\"Name\":\"app1:2\",\"NodeID\":\"n\",\"ID\":\"sha256:1\"}]}", NULL,
	  "project images: shop" },
	{ NULL, "POST", "/swarm/projects/wiki/home",
	  "{\"Services\":[{\"Name\":\"wiki_web\",\"Labels\":{\"swarmbox.needs\":\"\"},"
	  "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"app0\"}}}]}", NULL,
	  "project home: wiki" },
	{ NULL, "POST", "/swarm/projects/blog/move", "", NULL, "project move: blog" },
	{ NULL, "DELETE", "/swarm/projects/shop", "", NULL, "project rm: shop" },
	{ NULL, "DELETE", "/swarm/projects/wiki/logins", "", NULL, "project revoke: wiki" },
	{ NULL, "POST", "/swarm/projects/wiki/destroy", "", NULL, "project destroy: wiki" },
	{ NULL, "POST", "/swarm/logins", "{\"Name\":\"bob\",\"Hash\":\"" HASH("1") "\"}", NULL,
	  "login create: bob" },
	{ NULL, "POST", "/swarm/logins/" HASH("1") "?session=" HASH("2"), "", NULL, "login: bob" },
	{ NULL, "POST", "/swarm/logins",
	  "{\"Name\":\"m\",\"Role\":\"program\",\"Hash\":\"" HASH("3") "\"}", NULL,
	  "token create: m" },
	{ NULL, "DELETE", "/swarm/logins/bob", "", NULL, "login rm: bob" },
	{ NULL, "DELETE", "/swarm/people/ann", "", NULL, "login revoke: ann" },
	{ NULL, "POST", "/swarm/volumes/shop_rows/export", "", NULL, "volume export: shop_rows" },
	{ NULL, "POST", "/swarm/projects/shop/export?node=host4", "{\"Volumes\":[\"shop_rows\"]}",
	  NULL, "project save: shop" },
	{ NULL, "POST", "/swarm/projects/shop/secrets?values=1", "", NULL,
	  "project secrets: shop" },
	{ NULL, "POST", "/swarm/volumes/shop_rows/stage", "", NULL, "volume upload: shop_rows" },
	{ NULL, "POST", "/swarm/volumes/shop_rows/discard", "", NULL,
	  "volume rm --old-data: shop_rows" },
	{ NULL, "POST", "/swarm/offsite",
	  "{\"Destination\":\"/mnt/backups\",\"Schedule\":\"@yearly\"}", NULL, "offsite enable: " },
	{ "after 60 s", "GET", "/swarm/offsite/key", "", NULL, "offsite key: " },
	{ NULL, "POST", "/swarm/offsite/run", "", NULL, "offsite run: " },
	{ NULL, "POST", "/swarm/offsite/run/shop", "", NULL, "offsite run: shop" },
	{ "after 120 s", "POST", "/swarm/offsite/get?name=shop_rows", "", NULL,
	  "offsite get: shop_rows" },
	{ NULL, "POST", "/swarm/offsite/verify?name=shop", "", NULL, "offsite verify: shop" },
	{ NULL, "POST", "/swarm/offsite/cancel", "", NULL, "offsite cancel: " },
	{ "after 120 s", "POST", "/swarm/offsite/restore?stack=shop", "", NULL,
	  "offsite restore: shop" },
	{ "after 120 s", "POST", "/swarm/volumes/shop_rows/move?node=host5", "", NULL,
	  "volume move: shop_rows" },
	{ "after 60 s", "POST", "/swarm/batch?interim=1",
	  "{\"Requests\":[{\"Method\":\"DELETE\",\"Path\":\"/services/shop_web\"},"
	  "{\"Method\":\"DELETE\",\"Path\":\"/services/shop_db\"}]}", NULL, "stack rm: shop" },
	{ NULL, "DELETE", "/swarm/stacks/shop/history", "", NULL, "history rm: shop" },
	{ "after 60 s", "POST", "/swarm/offsite/forget?name=shop", "", NULL,
	  "offsite forget: shop" },
	{ NULL, "POST", "/swarm/offsite/unseal", "", NULL, "offsite unseal: " },
	{ NULL, "POST", "/swarm/volumes/new/import?node=host4&staged=eu5k7k8krv9714mtqjomtjy64", "",
	  NULL, "volume import: new" },
	{ NULL, "POST", "/swarm/projects/blog/data",
	  "{\"Parts\":[{\"Volume\":\"blog_rows\",\"NodeID\":\"host4\","
	  "\"Staged\":\"fu5k7k8krv9714mtqjomtjy64\"}]}", NULL, "project load: blog" },
	{ NULL, "DELETE", "/swarm/volumes/shop_rows?node=host4", "", NULL, "volume rm: shop_rows" },
	{ NULL, "POST", "/nodes/host4/upgrade", "{\"Version\":\"4\",\"SHA256\":\"00\"}", NULL,
	  "node upgrade: host4" },
	{ "host5 is killed", "DELETE", "/nodes/host5?force=1", "", NULL, "node rm: host5" },
	{ NULL, "POST", "/swarm/volumes/shop_rows/forget", "", NULL, "volume forget: shop_rows" },
	{ NULL, "POST", "/swarm/enrol", "TOKEN", NULL, "node join: " },
	{ NULL, "POST", "/services/create", "{\"Name\":\"two\"," IN_PLACE "}", NULL,
	  "service create: two" },
	{ NULL, "POST", "/services/stop", "{\"Services\":[\"two\"]}", NULL, "service stop: two" },
	{ NULL, "POST", "/services/start", "{\"Services\":[\"two\"]}", NULL, "service start: two" },
	{ NULL, "POST", "/services/restart", "{\"Services\":[\"two\"]}", NULL,
	  "service restart: two" },
};

/* The routes other than GET that leave no entry in the audit log. */
static const char *const unrecorded[] = {
	/* These routes concern one host and work without a leader, so they write to the host's own
	 * log. */
	"/swarm/init", "/swarm/join", "/swarm/leave", "/swarm/unlock",
	/* These routes change nothing in the swarm. */
	"/_ping", "/secrets/compare", "/configs/compare", "/swarm/enrol/{}",
	"/containers/create", "/networks/{}/connect", "/networks/{}/disconnect",
	/* These routes continue an operation that already has an audit entry. */
	"/swarm/exec/{}", "/nodes/{}/engine", "/swarm/logins/{}/used", "/swarm/volumes/{}/copy",
};
/* clang-format on */

static const char *replace_word(const char *text, const char *word, const char *by)
{
	const char *at = strstr(text, word);

	return at ? arena_printf(&s->arena, "%.*s%s%s", (int)(at - text), text, by,
				 at + strlen(word)) :
		    text;
}

static const char *fill_in(const struct visit *v, const char *text)
{
	const struct json *object = v->of ? read_json(v->of) : NULL;
	uint64_t version = 0;
	struct json_writer w;
	struct buf made;

	if (strcmp(text, "TOKEN") == 0) {
		const struct cluster *c = state_cluster(manager_state(find_manager(1)->manager));

		(void)nodes_request(nodes_new_request(s->sim), c->worker_token, &made);
	} else {
		buf_init(&made, JSON_TEXT_MAX);
		json_begin(&w, &made);
		if (strcmp(text, "SPEC") == 0)
			json_write_node(&w, json_get(object, "Spec"));
	}
	text = made.len ? arena_str(&s->arena, buf_slice(&made)) : text;
	buf_done(&made);
	(void)json_to_u64(json_get(json_get(object, "Version"), "Index"), &version);
	text = replace_word(text, "VERSION", arena_printf(&s->arena, "%ju", version));
	return json_type(object) == JSON_ARRAY ?
		       replace_word(text, "ID", text_of(json_first(object), "ID")) :
		       text;
}

/* Sends a request through a follower. The leader dies kill_us later, or never if that is 0. Returns
 * what has happened meanwhile. */
static const char *send_as_ann(const char *method, const char *path, const char *body,
			       uint64_t kill_us)
{
	struct host *leader = find_manager(1), *follower = find_manager(0);
	struct slice query = slice_of(path), bare = slice_cut(&query, '?');
	const char *target =
		arena_printf(&s->arena, "%.*s?%s&%.*s", SLICE_ARGS(bare), ANN, SLICE_ARGS(query));
	const int number = (int)(leader - s->sim->hosts) + 1;

	scenario_send(s, follower, method, target, body);
	sim_pass(s->sim, kill_us);
	if (kill_us)
		scenario_do(s, arena_printf(&s->arena, "host%d is killed", number));
	const char *happened = scenario_do(s, "after 8 s");

	if (kill_us)
		scenario_do(s, arena_printf(&s->arena, "host%d starts", number));
	while (s->calls) /* close the streams that have stayed open */
		scenario_give_up(s, s->calls->number);
	scenario_do(s, "after 4 s");
	return happened;
}

static void walk_routes(int kills_leaders)
{
	const char *wrong = "";

	s = scenario_new(0);
	scenario_do(s, "a swarm of 3 managers and 2 workers");
	scenario_do(s, "host1$ swarmbox stack deploy -q --detach=false --resolve-image never -c "
		       "'{services: {web: {image: app1, " ON_WORKERS "}, db: {image: app0, "
		       "volumes: [\"rows:/rows\"], " ON_WORKERS "}}, volumes: {rows: {}}}' shop");
	scenario_do(s, "host1$ swarmbox volume move -q shop_rows host4");
	scenario_do(s, "after 30 s");
	for (size_t i = 0; i < sizeof(visits) / sizeof(*visits); i++) {
		const struct visit *v = &visits[i];

		if (v->before)
			scenario_do(s, v->before);
		const size_t known = strlen(list_entries(""));

		const char *answer =
			send_as_ann(v->method, fill_in(v, v->path), fill_in(v, v->body),
				    kills_leaders ? 1 + i % 8 * 700 : 0);

		/* The node may not have reached the new leader yet. Clients then try again. */
		if (strstr(answer, "503") && strstr(answer, "is not connected"))
			answer = send_as_ann(v->method, v->path, v->body, 0);
		const char *added = list_entries("") + known;

		/* A start is logged twice: when it is requested, and with its outcome. */
		const int is_start = strstr(v->entry, "start: ") != NULL;
		const char *second = strchr(added, '\n') + 1;

		if (!slice_has_prefix(slice_of(added), v->entry) ||
		    strcmp(second, is_start ? arena_printf(&s->arena, "%s\n", v->entry) : "") != 0)
			wrong = arena_printf(&s->arena, "%s%s gives [%s] %s\n", wrong, v->path,
					     added, answer);
	}
	CHECK_STR(wrong, "");
	const char *all = ask_follower("GET", "/swarm/audit", "");

	CHECK(!strstr(all, "hush") && !strstr(all, "aHVzaA") && !strstr(all, "SWM"));
	CHECK(!strstr(all, HASH("1")) && !strstr(all, HASH("2")));
	scenario_free(s);
}

TEST(each_change_and_each_key_leaves_one_entry_through_a_follower)
{
	walk_routes(0);
}

TEST(each_change_and_each_key_leaves_one_entry_across_a_change_of_leader)
{
	walk_routes(1);
}

TEST(the_walk_knows_every_route)
{
	const char *method, *pattern;
	enum api_place place;

	for (uint32_t n = 0; api_route(n, &method, &pattern, &place) == 0; n++) {
		int is_known = strcmp(method, "GET") == 0 && place != API_KEY;
		struct slice part;

		for (size_t i = 0; i < sizeof(unrecorded) / sizeof(*unrecorded); i++)
			is_known |= strcmp(unrecorded[i], pattern) == 0;
		for (size_t i = 0; i < sizeof(visits) / sizeof(*visits); i++) {
			struct slice target = slice_of(visits[i].path);

			is_known |= strcmp(visits[i].method, method) == 0 &&
				    http_path_match(slice_cut(&target, '?'), pattern, &part);
		}
		if (!is_known)
			CHECK_STR(pattern, "a route of the walk");
	}
}

/* ---- single properties ---- */

TEST(a_key_is_recorded_once_whenever_the_leader_dies)
{
	const char *expected = "";

	s = trio_new();
	for (uint64_t us = 1; us < 12000; us += 400) {
		send_as_ann("GET", "/swarm/unlockkey", "", us);
		expected = arena_printf(&s->arena, "%sswarm unlock-key: \n", expected);
		CHECK_STR(list_entries(""), expected);
	}
	trio_end(s);
}

TEST(refusals_reads_and_the_key_value_store_leave_no_entry)
{
	s = trio_new();
	ask_follower("DELETE", "/services/none?" ANN, "");
	CHECK_INT(status, 404);
	ask_follower("PUT", "/v1/kv/a?" ANN, "1");
	CHECK_INT(status, 200);
	CHECK(!strstr(ask_follower("GET", "/swarm?" ANN "&tokens=0", ""), "SWMTKN"));
	CHECK_INT(status, 200);
	CHECK_STR(list_entries(""), "");
	trio_end(s);
}

TEST(a_client_that_polls_the_swarm_leaves_one_entry_an_hour)
{
	s = trio_new();
	for (int i = 0; i < 3; i++)
		CHECK(strstr(ask_follower("GET", "/swarm?" ANN, ""), "SWMTKN"));
	CHECK_STR(list_entries(""), "swarm join-token: \n");
	scenario_do(s, "after 3660 s");
	ask_follower("GET", "/swarm?" ANN, "");
	CHECK_STR(list_entries(""), "swarm join-token: \nswarm join-token: \n");
	trio_end(s);
}

TEST(no_spelling_of_a_request_gets_the_join_tokens_without_an_entry)
{
	static const char *const queries[] = { "tokens=", "tokens", "tokens=&stale", "confirmed" };

	s = trio_new();
	for (size_t i = 0; i < sizeof(queries) / sizeof(*queries); i++) {
		const char *path =
			arena_printf(&s->arena, "/swarm?via=user&author=p%zu&%s", i, queries[i]);

		CHECK(strstr(ask_follower("GET", path, ""), "SWMTKN"));
		CHECK(strstr(ask_follower("GET", "/swarm/audit?tail=1", ""),
			     arena_printf(&s->arena, "\"Author\":\"p%zu\"", i)));
	}
	trio_end(s);
}

TEST(a_key_is_shown_without_a_leader_and_recorded_with_one)
{
	s = trio_new();
	CHECK(strstr(ask_follower("GET", "/swarm?" ANN "&tokens=1&stale", ""), "SWMTKN"));
	CHECK_STR(list_entries(""), "swarm join-token: \n");
	scenario_do(s, "host1 is killed");
	scenario_do(s, "host3 is killed");
	/* ask at once, and again when the manager knows that it is alone */
	for (int i = 0; i < 2; i++) {
		const char *answer = scenario_ask(s, scenario_host(s, "host2"), "GET",
						  "/swarm?" ANN "&tokens=1&stale", "", &status);

		if (!strstr(answer, "SWMTKN"))
			CHECK_STR(answer, "a join token");
		scenario_do(s, "after 20 s");
	}
	CHECK_STR(list_entries("stale"), "swarm join-token: \n");
	scenario_free(s);
}

TEST(the_command_filters_and_marks_a_claimed_name)
{
	s = trio_new();
	ask_follower("POST", "/networks/create?" ANN "&claimed=root%1b[2J",
		     "{\"Name\":\"a\",\"Driver\":\"overlay\"}");
	scenario_do(s, "after 100 s");
	ask_follower("DELETE", "/networks/a?via=login&author=bob&author=ann", "");
	const char *table = scenario_do(s, "host2$ swarmbox audit -f action=network");

	CHECK(strstr(table, "ann@h1 (claims to be root?[2J)") && strstr(table, "login bob"));
	CHECK(!strstr(scenario_do(s, "host2$ swarmbox audit -f author=ann"), "bob"));
	CHECK(strstr(scenario_do(s, "host2$ swarmbox audit -f author=ann"), "network create"));
	CHECK_STR(scenario_do(s, "host2$ swarmbox audit --since 50s --format {{.Author}}"),
		  "\tbob\n");
	CHECK_STR(scenario_do(s, "host2$ swarmbox audit --until 50s -n 1 --format {{.Author}}"),
		  "\tann@h1\n");
	CHECK(strstr(scenario_do(s, "host2$ swarmbox audit -n 1 --format json"),
		     "\"Via\":\"login\""));
	CHECK(strstr(scenario_do(s, "host2$ swarmbox audit --since 7d"), "login bob"));
	CHECK(!strstr(scenario_do(s, "host2$ swarmbox audit --since 2026-01-02"), "login bob"));
	CHECK(strstr(scenario_do(s, "host2$ swarmbox audit --until 2026-01-02"), "login bob"));
	CHECK(strstr(scenario_do(s, "host2$ swarmbox audit -f who=ann"), "who"));
	trio_end(s);
}

TEST(an_entry_names_what_has_changed)
{
	static const char *const steps[][2] = {
		{ "stack deploy -q -c '{services: {web: {image: app1}}}' shop", "revision 1" },
		{ "stack deploy -q -c '{services: {web: {image: app1}}}' shop", "no change" },
		{ "service update -d --replicas 3 --env-add PW=hush shop_web",
		  "replicas 1 to 3, env PW" },
		{ "node update --label-add zone=hush host3", "zone" },
		{ "swarm update --web", "swarmbox.web" },
		{ "stack rm shop", "network shop_default" },
	};

	s = trio_new();
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		scenario_do(s, arena_printf(&s->arena, "host2$ swarmbox %s", steps[i][0]));
		const char *result =
			text_of(json_first(read_json("/swarm/audit?tail=1")), "Result");

		if (!strstr(result, steps[i][1]) || strstr(result, "hush"))
			CHECK_STR(result, steps[i][1]);
		scenario_do(s, "after 30 s");
	}
	trio_end(s);
}

TEST(entries_outlive_their_stack_and_a_snapshot)
{
	s = scenario_new(0);
	scenario_do(s, "snapshots after 20 entries");
	scenario_do(s, "a swarm of 3 managers");
	scenario_do(s, "host3 is killed");
	scenario_do(s,
		    "host1$ swarmbox stack deploy -q -c '{services: {web: {image: app1}}}' shop");
	scenario_do(s, "host1$ swarmbox stack rm shop");
	scenario_do(s, "host1$ 200 times PUT /v1/kv/a 1");
	scenario_do(s, "host3 starts");
	scenario_do(s, "after 10 s");
	CHECK_STR(scenario_do(s, "host3$ swarmbox audit -f stack=shop --format {{.Action}}"),
		  "\tstack deploy\n\tstack rm\n");
	trio_end(s);
}
