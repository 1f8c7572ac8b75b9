/* plan_deploy and plan_remove: their requests and their order, and errors before the first
 * request. */
#include <string.h>

#include "applets/stack/deploy/plan.h"
#include "unit.h"

static const char *no_env(void *context, const char *name)
{
	(void)context;
	(void)name;
	return NULL;
}

static const char file[] =
	"services:\n"
	"  web: {image: web:1, ports: [\"80:80\"], depends_on: [db]}\n"
	"  db: {image: db, networks: [back, theirs]}\n"
	"networks:\n"
	"  back:\n"
	"  theirs: {external: true}\n";

static void put_plan(struct buf *out, const struct plan *plan)
{
	for (uint32_t i = 0; i < plan->steps.count; i++) {
		const struct plan_step *s = LIST_AT(&plan->steps, struct plan_step, i);

		buf_printf(out, "%s | %s %s\n", s->line, s->method, s->path);
	}
	for (uint32_t i = 0; i < plan->services.count; i++)
		buf_printf(out, "gone: %s\n", plan->services.items[i]);
}

struct world {
	const char *services, *networks;	/* NULL = the empty list; or a network "theirs" */
	const char *secrets;
	int prune, after;	/* after: 1 for what follows a deploy with prune */
};

/* Returns the lines of a plan, or "error: ..."; *body: the last step's. */
static const char *plan_text(const struct world *w, const char *remove, const char **body)
{
	static char text[4096], last[4096];
	struct stack_source source = {
		.file = "F", .text = slice_of(file), .dir = "/", .env = no_env,
	};
	struct errmsg msg = { { 0 } };
	const struct json *services = NULL, *secrets = NULL;
	struct plan_state state = { 0 };
	struct stack stack;
	struct plan p = { .steps = { NULL, 0 } };
	struct arena a;
	struct buf out;
	int err;

	arena_init(&a);
	buf_init(&out, sizeof(text) - 1);
	err = stack_load(&a, "s", &source, &stack, &msg);
	if (err == 0)
		err = json_parse(&a, slice_of(w->services ? w->services : "[]"), &services, &msg);
	if (err == 0)
		err = json_parse(&a, slice_of(w->networks ? w->networks :
			"[{\"Name\":\"theirs\",\"Id\":\"t\",\"Scope\":\"swarm\"}]"),
			&state.networks, &msg);
	if (err == 0 && w->secrets)
		err = json_parse(&a, slice_of(w->secrets), &secrets, &msg);
	state.services = objects_of(&a, &service_table, services);
	state.payloads[PAYLOAD_SECRET] = objects_of(&a, &secret_table, secrets);
	if (err == 0)
		err = remove ? plan_remove(&a, remove, &state, &p, &msg) :
			w->after ? plan_prune(&a, &stack, &state, &p, &msg) :
			plan_deploy(&a, &stack, w->prune, &state, &p, &msg);
	if (err < 0)
		buf_printf(&out, "error: %s", msg.text);
	else
		put_plan(&out, &p);
	memcpy(text, buf_str(&out), out.len + 1);
	last[0] = '\0';
	if (err == 0 && p.steps.count) {
		struct slice b = LIST_AT(&p.steps, struct plan_step, p.steps.count - 1)->body;

		memcpy(last, b.data ? b.data : "", b.len < sizeof(last) ? b.len : 0);
		last[b.len < sizeof(last) ? b.len : 0] = '\0';
	}
	if (body)
		*body = last;
	buf_done(&out);
	arena_done(&a);
	return text;
}

#define SERVICE(id, version, name, stack, image, rest) \
	"{\"ID\":\"" id "\",\"Version\":{\"Index\":" version "},\"Spec\":{\"Name\":\"" name "\"," \
	"\"Labels\":{\"com.docker.stack.namespace\":\"" stack "\"," \
	"\"com.docker.stack.image\":\"" image "\"}," \
	"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"" image "@sha256:00\"}," \
	"\"ForceUpdate\":7}}" rest "}"
#define NETWORK(id, name, stack) \
	"{\"Name\":\"" name "\",\"Id\":\"" id "\",\"Scope\":\"swarm\"," \
	"\"Labels\":{\"com.docker.stack.namespace\":\"" stack "\"}}"
#define THEIRS "{\"Name\":\"theirs\",\"Id\":\"t\",\"Scope\":\"swarm\",\"Labels\":{}}"

TEST(first_deploy)
{
	CHECK_STR(plan_text(&(struct world){ .prune = 1 }, NULL, NULL),
		"Creating network s_back | POST /networks/create\n"
		"Creating network s_default | POST /networks/create\n"
		"Creating service s_web | POST /services/create?after=s_db\n"
		"Creating service s_db | POST /services/create?after=\n");
}

TEST(second_deploy_prunes_first)
{
	struct world w = { .prune = 1,
		.services = "[" SERVICE("id1", "3", "s_web", "s", "web:1", "") ","
			SERVICE("id2", "4", "s_old", "s", "old", "") ","
			SERVICE("id3", "5", "o_old", "o", "old", "") "]",
		.networks = "[" NETWORK("n1", "s_back", "s") "," THEIRS "]" };

	CHECK_STR(plan_text(&w, NULL, NULL),
		"Removing service s_old | DELETE /services/id2\n"
		"Creating network s_default | POST /networks/create\n"
		"Updating service s_web (id: id1) | POST "
		"/services/id1/update?version=3&after=s_db\n"
		"Creating service s_db | POST /services/create?after=\n"
		"gone: id2\n");
	w.prune = 0;
	CHECK_STR(plan_text(&w, NULL, NULL),
		"Creating network s_default | POST /networks/create\n"
		"Updating service s_web (id: id1) | POST "
		"/services/id1/update?version=3&after=s_db\n"
		"Creating service s_db | POST /services/create?after=\n");
}

TEST(prune_removes_what_only_earlier_files_had)
{
#define SECRET(id, name, stack) "{\"ID\":\"" id "\",\"Spec\":{\"Name\":\"" name "\"," \
	"\"Labels\":{\"com.docker.stack.namespace\":\"" stack "\"}}}"
	struct world w = { .after = 1,
		.secrets = "[" SECRET("c1", "s_pw", "s") "," SECRET("c2", "o_pw", "o") "]",
		.networks = "[" NETWORK("n1", "s_back", "s") "," NETWORK("n2", "s_old", "s") ","
			NETWORK("n3", "o_old", "o") "," THEIRS "]" };

	CHECK_STR(plan_text(&w, NULL, NULL),
		"Removing secret s_pw | DELETE /secrets/c1\n"
		"Removing network s_old | DELETE /networks/n2\n");
}

TEST(update_keeps_force_update_and_digest)
{
	struct world same = { .services = "[" SERVICE("id1", "3", "s_db", "s", "db", "") "]" };
	struct world other = { .services = "[" SERVICE("id1", "3", "s_db", "s", "db:old", "") "]" };
	const char *body;

	plan_text(&same, NULL, &body);
	CHECK(strstr(body, "\"Image\":\"db@sha256:00\"") != NULL);
	CHECK(strstr(body, "\"ForceUpdate\":7") != NULL);
	CHECK(strstr(body, "\"com.docker.stack.image\":\"db\"") != NULL);
	plan_text(&other, NULL, &body);
	CHECK(strstr(body, "\"Image\":\"db:latest\"") != NULL);
	CHECK(strstr(body, "\"ForceUpdate\":7") != NULL);
}

TEST(what_would_fail_halfway_fails_before)
{
	struct world none = { .networks = "[]" };
	struct world local = { .networks = "[{\"Name\":\"theirs\",\"Scope\":\"local\"}]" };
	struct world network = { .networks = "[" THEIRS "," NETWORK("x", "s_back", "o") "]" };
	struct world service = { .services = "[" SERVICE("id1", "3", "s_db", "o", "db", "") "]" };
	struct world bad = { .services = "[{}]" };

	CHECK_STR(plan_text(&none, NULL, NULL), "error: network \"theirs\" is declared as "
		  "external, but could not be found. You need to create a swarm-scoped network "
		  "before the stack is deployed");
	CHECK_STR(plan_text(&local, NULL, NULL), "error: network \"theirs\" is declared as "
		  "external, but it is not in the right scope: \"local\" instead of \"swarm\"");
	CHECK_STR(plan_text(&network, NULL, NULL),
		"error: network s_back already exists, but does not belong to stack s");
	CHECK_STR(plan_text(&service, NULL, NULL),
		"error: service s_db already exists, but does not belong to stack s");
	CHECK_STR(plan_text(&bad, NULL, NULL), "error: the API's answer: a service without ID or "
		  "name");
}

TEST(remove_is_by_name_then_networks)
{
	struct world w = {
		.services = "[" SERVICE("id1", "3", "s_web", "s", "w", "") ","
			SERVICE("id2", "4", "s_db", "s", "d", "") ","
			SERVICE("id3", "5", "o_x", "o", "x", "") "]",
		.networks = "[" NETWORK("n1", "s_back", "s") "," NETWORK("n2", "o_back", "o") ","
			THEIRS "]" };

	CHECK_STR(plan_text(&w, "s", NULL),
		"Removing service s_db | DELETE /services/id2\n"
		"Removing service s_web | DELETE /services/id1\n"
		"Removing network s_back | DELETE /networks/n1\n"
		"gone: id2\n"
		"gone: id1\n");
	CHECK_STR(plan_text(&w, "nobody", NULL), "");
}

/* Returns 1 if the swarm's network with this driver and these options differs from the file's. */
static int is_lan_outdated(const char *driver, const char *options)
{
	struct label wanted[] = { { "ipvlan_mode", "l3" }, { "parent", "eth0" } };
	struct network_spec lan = { .name = "s_lan", .driver = "ipvlan", .options = { wanted, 2 } };
	const struct stack stack = { .name = "s", .networks = { &lan, 1 } };
	struct plan_state state = { 0 };
	struct plan plan;
	struct arena a;

	arena_init(&a);
	const char *list = arena_printf(&a, "[{\"Name\":\"s_lan\",\"Id\":\"n\",\"Driver\":\"%s\","
		"\"Labels\":{\"" STACK_LABEL "\":\"s\"},\"Options\":{\"parent\":\"eth0\"%s}}]",
		driver, options);
	const int count = json_parse(&a, slice_of(list), &state.networks, NULL) == 0 &&
		plan_deploy(&a, &stack, 0, &state, &plan, NULL) == 0 ?
		(int)plan.old_networks.count : -1;

	arena_done(&a);
	return count;
}

TEST(a_direct_network_is_outdated_by_its_driver_and_each_option)
{
	CHECK_INT(is_lan_outdated("ipvlan", ",\"ipvlan_mode\":\"l3\""), 0);
	CHECK_INT(is_lan_outdated("macvlan", ",\"ipvlan_mode\":\"l3\""), 1);
	CHECK_INT(is_lan_outdated("ipvlan", ",\"ipvlan_mode\":\"l2\""), 1);
	CHECK_INT(is_lan_outdated("ipvlan", ""), 1);
	CHECK_INT(is_lan_outdated("ipvlan", ",\"ipvlan_mode\":\"l3\",\"ipvlan_flag\":\"vepa\""), 1);
}
