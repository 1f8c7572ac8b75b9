/* Odd but well-formed specs, through the API, the leader's loops and the workers. Each is refused,
 * or the swarm survives it. The fields come from the model's tables, and the labels from the table
 * of settings. Their values come from few words, so that they repeat, nest and clash.
 *
 * ODD_SEED: the first seed (1); ODD_SWARMS: how many (40); ODD_TRACE=1 prints each request. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "grammar.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"
#include "tests/sim/scenario.h"
#include "tests/sim/witness.h"
#include "unit.h"

#define NAMES	 "'a'|'b'|'c'|'p_a'|'n'"
#define PATHS	 "'/srv/x'|'/srv/x'|'/srv/x/'|'/srv/x/y'|'/srv'|'/srv/../x'|'/'|'/run/docker.sock'"
#define VOLUMES	 "'v'|'v'|'w'|'v.1'|'v.{{.Task.Slot}}'|'{{.Node.Hostname}}'|'p:/srv/x'|''"
#define NETWORKS "'n'|'n'|'n'|'m'|'m'|'m'|'a'|'host'|'ingress'"

enum { SWARMS = 40, SPECS_PER_SWARM = 100, LABELS_MAX = 3, ENTRIES_PER_LOOK_MAX = 200 };

static const char *const service_names[] = { "a", "b", "c", "p_a", "n" };
enum { SERVICE_NAMES = sizeof(service_names) / sizeof(*service_names) };

/* ---- the specs ---- */

static void add_setting(struct grammar *g, const struct label_setting *s)
{
	static const char *const by_type[] = {
		[SETTING_BOOL] = "'true'|'true'|'false'",
		[SETTING_COUNT] = "'1'|'80'",
		[SETTING_DURATION] = "'0s'|'2s'|'1h'|'2000000h'",
		[SETTING_SCALE] = "'1-2:cpu=5'|'2-2:requests=1'",
		[SETTING_SCHEDULE] = "'* * * * *'|'0 0 29 2 *'",
		[SETTING_TEXT] =
			(NAMES "|'a,a'|'b:ro,c'|''|'{}'|'10.9.0.2'|'/srv/x'|'/srv\\n/srv/x'"),
		[SETTING_RUN] = "'true'|'1'|'host'|'/srv/x'",
	};
	uint64_t count = 0;

	buf_printf(&g->text, "\"%s", s->name);
	if (s->type == SETTING_ROUTES) {
		buf_printf(&g->text, "port\":\"80\",\"%s", s->name);
		grammar_add_one_of(g, "host':'a.test'|host':'*.test,a.test,a.test'|listen':'80'|"
				      "listen':'8080'|path':'/'");
		return;
	}
	if (s->type == SETTING_RUN)
		buf_add_str(&g->text, run_options[rng_below(&g->rng, RUN_IDS)].name);
	buf_add_str(&g->text, "\":");
	while (s->choices && s->choices[count])
		count++;
	if (count)
		buf_printf(&g->text, "\"%s\"", s->choices[rng_below(&g->rng, count)]);
	else
		grammar_add_one_of(g, by_type[by_type[s->type] ? s->type : SETTING_TEXT]);
}

/* Adds random labels. `usual` has labels that real services often have. */
static void add_labels_of(struct grammar *g, enum setting_place place, const char *usual)
{
	uint64_t count = 0;

	while (settings_table[count].name)
		count++;
	buf_add_char(&g->text, '{');
	grammar_add_one_of(g, usual);
	for (uint64_t left = rng_below(&g->rng, LABELS_MAX); left > 0;) {
		const struct label_setting *s = &settings_table[rng_below(&g->rng, count)];

		if (!(s->places & place))
			continue;
		buf_add_char(&g->text, ',');
		add_setting(g, s);
		left--;
	}
	buf_add_char(&g->text, '}');
}

static void add_service_labels(struct grammar *g)
{
	add_labels_of(g, SETTING_OF_SERVICE,
		      "'a':''|'com.docker.stack.namespace':'p'|'com.docker.stack.namespace':''|"
		      "'com.docker.stack.namespace':'p','com.docker.compose.project':'p'|"
		      "'" COPY_LABEL "':'5s'|"
		      "'traefik.enable':'true','traefik.http.routers.a.rule':'Host(`a.test`)'");
}

static void add_container_labels(struct grammar *g)
{
	add_labels_of(g, SETTING_OF_CONTAINER,
		      "'com.docker.swarm.task.id':'a'|'" KEEP_LABEL "':'true'|'" KEEP_LABEL
		      "':'true'|"
		      "'" RESTART_LABEL "':'in-place'|'" SHARE_NETWORK_LABEL "':'a'|"
		      "'" SHARE_VOLUMES_LABEL "':'b'|"
		      "'" FOLDERS_LABEL "':'/srv/x\\tp:./x\\np:/srv/x\\n/srv\\tp:./x'");
}

static void add_interface_options(struct grammar *g)
{
	add_labels_of(g, SETTING_OF_INTERFACE, "'a':'b'|'" IP_OPTION "':'10.9.0.2'");
}

/* Adds a mount's source and type. The source rarely belongs to the other type, because the API
 * refuses most such mounts. */
static void add_source_and_type(struct grammar *g)
{
	const int is_bind = rng_chance(&g->rng, 1, 2), is_mistyped = rng_chance(&g->rng, 1, 8);

	grammar_add_one_of(g, is_bind || is_mistyped ? PATHS : VOLUMES);
	grammar_add_one_of(g, is_bind ? ",'Type':'bind'" : "||,'Type':'volume'");
}

static void add_service_mode(struct grammar *g)
{
	grammar_add_one_of(g, "{'Replicated':{'Replicas':0}}|{'Replicated':{'Replicas':2}}|"
			      "{'Replicated':{'Replicas':3}}|{'Global':{}}|{'GlobalJob':{}}|"
			      "{'ReplicatedJob':{}}|{'ReplicatedJob':{'MaxConcurrent':2}}");
}

static const struct grammar_rule odd_rules[] = {
	{ "ServiceSpec.Name", 100, .values = NAMES },
	{ "ServiceSpec.Labels", 50, .add = add_service_labels },
	{ "ServiceSpec.Mode", 35, .add = add_service_mode },
	{ "TaskTemplate", .percent = 100 },
	{ "ContainerSpec", .percent = 100 },
	{ "ContainerSpec.Labels", 70, .add = add_container_labels },
	{ "Image", 100, .values = "'app0'|'app1'" },
	{ "Mounts", .percent = 90 },
	{ "Mount.Source", 95, .add = add_source_and_type },
	{ "Mount.Type", 1, .values = "'tmpfs'" },
	{ "Mount.Target", 100,
	  .values = "'/a'|'/a/'|'/a/b'|'/b'|'/c'|'/d'|'/e'|'/'|'/srv/x'|'/{{.Task.Slot}}'" },
	{ "ReadOnly", .percent = 20 },
	{ "VolumeOptions", .percent = 15 },
	{ "VolumeOptions.DriverConfig", .percent = 70 },
	{ "DriverConfig.Options", 70, .values = "{'device':':/x'}|{'device':'/srv/x','o':'bind'}" },
	{ "EndpointSpec", .percent = 35 },
	{ "Ports", .percent = 90 },
	{ "TargetPort", 100, .values = "80|80|53|65535" },
	{ "PublishedPort", 60, .values = "0|80|443|2377|8080|30000" },
	{ "PublishMode", .percent = 50 },
	{ "Protocol", .percent = 20 },
	{ "HostIP", 15, .values = "'0.0.0.0'|'127.0.0.1'|'::'|'192.0.2.1'" },
	{ "TaskSpec.Networks", .percent = 40 },
	{ "NetworkAttachmentConfig.Target", 100, .values = NETWORKS },
	{ "Aliases", 40, .values = "['a']|['a','a','A']|['tasks.b','n']|['']" },
	{ "DriverOpts", 15, .add = add_interface_options },
	{ "Hostname", 15, .values = NAMES },
	{ "Placement", .percent = 20 },
	{ "Constraints", 80, .values = "['node.role==worker']|['node.role==manager']" },
	{ "UpdateConfig", .percent = 20 },
	{ "Order", .percent = 80 },
	{ "FailureAction", .percent = 50 },
	{ "NetworkSpec.Name", 100, .values = NETWORKS },
	{ "NetworkSpec.Driver", 100, .values = "'overlay'" },
	{ "IPAM", .percent = 50 },
	{ "IPAM.Config", .percent = 100 },
	{ "Subnet", 90, .values = "'10.9.0.0/24'|'10.9.0.0/29'|'10.9.0.0/30'|'10.8.0.0/15'" },
	{ "Gateway", 20, .values = "'10.9.0.2'|'10.9.0.0'" },
	{ "IPRange", 20, .values = "'10.9.0.2/32'|'10.9.0.0/28'" },
	{ 0 },
};

/* ---- the swarm ---- */

struct odd_swarm {
	struct scenario *s;
	struct grammar g;
	uint64_t accepted, refused, started;
};

static const char *play_step(struct odd_swarm *w, const char *step)
{
	if (getenv("ODD_TRACE"))
		(void)fprintf(stderr, "%s\n", step);
	const char *happened = scenario_do(w->s, step);

	if (getenv("ODD_TRACE"))
		(void)fprintf(stderr, "%.2000s", happened);
	w->started += strstr(happened, " runs ") != NULL;
	return happened;
}

/* Lets the time pass, and checks the Raft log's growth: control loops that undo each other's
 * changes would fill the log as fast as the disk allows. */
static void let_time_pass(struct odd_swarm *w, int seconds)
{
	const struct state *state = &w->s->sim->checks.shadow;

	for (int i = 0; i < 5 * seconds && !w->s->sim->failed; i++) {
		const uint64_t before = state->applied;

		play_step(w, "after 200 ms");
		if (state->applied > before + ENTRIES_PER_LOOK_MAX)
			sim_fail(w->s->sim, "the leader does not come to rest");
	}
}

/* Returns the answer, or NULL after a refusal. */
static const struct json *ask_swarm(struct odd_swarm *w, const char *method, const char *path,
				    const char *body)
{
	const struct json *answer = NULL;
	int status = 0;

	if (getenv("ODD_TRACE"))
		(void)fprintf(stderr, "%s %s %s\n", method, path, body);
	const char *text = scenario_ask(w->s, w->s->sim->hosts, method, path, body, &status);

	if (getenv("ODD_TRACE"))
		(void)fprintf(stderr, "\t%d %.200s\n", status, text);
	(void)json_parse(&w->s->arena, slice_of(text), &answer, NULL); /* it may be empty */
	if (status / 100 == 2)
		return answer;
	if (!json_string(json_get(answer, "message")).len)
		sim_fail(w->s->sim, "%s %s gets status %d without a reason", method, path, status);
	return NULL;
}

static const char *draw_spec(struct odd_swarm *w, const struct table *table)
{
	buf_reset(&w->g.text);
	grammar_add_object(&w->g, table);
	return buf_str(&w->g.text);
}

/* Creates a service, or updates the service of that name. Returns false if the API refuses. */
static bool send_odd_service(struct odd_swarm *w)
{
	struct arena *a = &w->s->arena;
	const char *text = draw_spec(w, &service_spec_table), *path = "/services/create?";
	const struct json *spec = NULL;
	uint64_t version = 0;

	if (json_parse(a, slice_of(text), &spec, NULL) < 0)
		return false; /* the random spec has a key twice */
	const char *own = arena_printf(a, "/services/%s", json_text(a, spec, "Name"));
	const struct json *old = ask_swarm(w, "GET", own, "");

	if (json_to_u64(json_get(json_get(old, "Version"), "Index"), &version) == 0)
		path = arena_printf(a, "%s/update?version=%ju&", own, version);
	if (rng_chance(&w->g.rng, 1, 4)) /* order the start, as depends_on does */
		path = arena_printf(a, "%safter=%s%s", path,
				    service_names[rng_below(&w->g.rng, SERVICE_NAMES)],
				    rng_chance(&w->g.rng, 1, 2) ? "" : ",a:completed");
	return ask_swarm(w, "POST", path, text) != NULL;
}

static void do_daily_work(struct odd_swarm *w)
{
	static const char *const of_service[] = {
		"rm", "rm", "rm", "rollback -d", "update -d --force", "update -d --replicas 1",
		"ps",
	};
	static const char *const of_swarm[] = {
		"health",
		"volume ls",
		"offsite status",
		"node update --availability drain host2",
		"node update --availability active host2",
		"volume move -d v host1",
	};
	const uint64_t first = rng_below(&w->g.rng, sizeof(of_service) / sizeof(*of_service));
	const uint64_t second = rng_below(&w->g.rng, sizeof(of_swarm) / sizeof(*of_swarm));
	struct arena *a = &w->s->arena;

	play_step(w, arena_printf(a, "host1$ swarmbox service %s %s", of_service[first],
				  service_names[rng_below(&w->g.rng, SERVICE_NAMES)]));
	play_step(w, arena_printf(a, "host1$ swarmbox %s", of_swarm[second]));
}

/* A new leader sees all objects at once. Then an operator cleans up, and continues to work. */
static void check_survival(struct odd_swarm *w)
{
	play_step(w, "host1 is restarted");
	let_time_pass(w, 10);
	CHECK(ask_swarm(w, "GET", "/swarm/health?routes=1", ""));
	/* A service that shares another's namespaces must go first. */
	for (int i = 0; i < SERVICE_NAMES * SERVICE_NAMES; i++)
		ask_swarm(w, "DELETE",
			  arena_printf(&w->s->arena, "/services/%s",
				       service_names[i % SERVICE_NAMES]),
			  "");
	play_step(w, "host1$ swarmbox node update --availability active host2");
	let_time_pass(w, 30);
	CHECK_STR(play_step(w, "host1$ swarmbox service ls -q"), "");
	CHECK(strstr(play_step(w, "host1$ swarmbox service create -q --name plain --mount "
				  "source=plain,target=/data --constraint node.role==worker app0"),
		     "plain.1 runs app0:latest on host2"));
}

static void play_odd_swarm(struct odd_swarm *w)
{
	/* Turn off the simulator's judge: it supports neither kept folders nor replicas that
	 * each have a volume of one name. */
	witness_dismiss(w->s->sim);
	play_step(w, "a swarm of 1 manager and 1 worker");
	play_step(w, "host1$ swarmbox network create -d overlay n");
	for (int i = 0; i < SPECS_PER_SWARM && !w->s->sim->failed; i++) {
		if (rng_chance(&w->g.rng, 1, 5))
			ask_swarm(w, "POST", "/networks/create", draw_spec(w, &network_spec_table));
		if (!send_odd_service(w)) {
			w->refused++;
			continue;
		}
		w->accepted++;
		let_time_pass(w, rng_chance(&w->g.rng, 1, 2) ? 1 : 6);
		do_daily_work(w);
	}
	if (!w->s->sim->failed)
		check_survival(w);
	CHECK_STR(w->s->sim->why, "");
	CHECK_STR(w->s->error.text, "");
}

TEST(an_odd_spec_is_refused_or_the_swarm_survives_it)
{
	struct odd_swarm w = { .g = { .rules = odd_rules, .percent = 3, .more_in_five = 3 } };
	uint64_t first = 1, count = SWARMS;

	/* if a variable is not set, its default stays */
	(void)slice_to_u64(slice_of(getenv("ODD_SEED")), UINT32_MAX, &first);
	(void)slice_to_u64(slice_of(getenv("ODD_SWARMS")), UINT32_MAX, &count);
	buf_init(&w.g.text, SCENARIO_TEXT_MAX);
	for (uint64_t seed = first; seed < first + count && !unit_failed(); seed++) {
		if (getenv("ODD_TRACE"))
			(void)fprintf(stderr, "seed %ju\n", seed);
		rng_init(&w.g.rng, seed);
		w.s = scenario_new(0);
		play_odd_swarm(&w);
		scenario_free(w.s);
		if (unit_failed())
			printf("to repeat: ODD_SEED=%ju ODD_SWARMS=1 ODD_TRACE=1\n", seed);
	}
	buf_done(&w.g.text);
	if (unit_failed())
		return;
	/* A grammar whose specs never reach a worker would prove nothing. */
	CHECK(count < SWARMS || (w.accepted > w.refused / 8 && w.started > w.accepted / 4));
}

TEST(an_update_after_a_rejected_start_first_comes_to_rest)
{
	struct odd_swarm w = { .s = scenario_new(0) };

	play_step(&w, "a swarm of 1 manager");
	play_step(&w, "host1$ swarmbox service create -q --name c --update-order start-first "
		      "--update-failure-action continue --mount src=v,dst=/v app0");
	play_step(&w, "host1$ swarmbox service update -d --mount-add src=p:/x,dst=/x c");
	let_time_pass(&w, 12);
	play_step(&w, "host1$ swarmbox service update -d --mount-rm /x --image app1 c");
	let_time_pass(&w, 20);
	CHECK_STR(w.s->sim->why, "");
	CHECK(strstr(play_step(&w, "host1$ swarmbox service ps -f desired-state=running "
				   "--format '{{.Image}} {{.CurrentState}}' c"),
		     "app1:latest Running"));
	scenario_free(w.s);
}
