/* POST /swarm/batch: several requests as one change. */
#include <stdio.h>
#include <string.h>
#include "api_fake.h"
#include "applets/lib/model/payload.h"
#include "unit.h"

static struct api_fake fake;

#define BATCH(parts) "{\"Requests\":[" parts "]}"
#define PART(about, method, path, body) \
	"{\"About\":\"" about "\",\"Method\":\"" method "\",\"Path\":\"" path "\"" body "}"
#define NETWORK PART("network n", "POST", "/networks/create", \
	",\"Body\":{\"Name\":\"n\",\"Driver\":\"overlay\"}")
#define SECRET PART("secret key", "POST", "/secrets/create", \
	",\"Body\":{\"Name\":\"key\",\"Data\":\"aGVsbG8=\"}")
#define WEB(name, port) PART("service " name, "POST", "/services/create", \
	",\"Body\":{\"Name\":\"" name "\",\"TaskTemplate\":{\"Networks\":[{\"Target\":\"n\"}]," \
	"\"ContainerSpec\":{\"Image\":\"b\",\"Secrets\":[{\"SecretName\":\"key\",\"File\":{" \
	"\"Name\":\"key\",\"UID\":\"0\",\"GID\":\"0\",\"Mode\":292}}]}},\"EndpointSpec\":{" \
	"\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":" port "}]}}")

static int call_batch(const char *parts)
{
	return api_fake_call(&fake, "POST", "/swarm/batch", parts);
}

static const struct service *find_web(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

/* Sends count times the same request. */
static int call_repeated(int count, const char *path, const char *body)
{
	struct buf text;
	int status;

	buf_init(&text, 1 << 20);
	for (int i = 0; i < count; i++)
		buf_printf(&text, "%s{\"Method\":\"POST\",\"Path\":\"%s\",\"Body\":%s%d\"}}",
			   i ? "," : "{\"Requests\":[", path, body, i);
	buf_add_str(&text, "]}");
	status = call_batch(buf_str(&text));
	buf_done(&text);
	return status;
}

TEST(a_batch_is_one_log_entry_whose_parts_know_each_other)
{
	uint64_t applied;

	api_fake_init(&fake);
	applied = fake.state.applied;
	CHECK_INT(call_batch(BATCH(NETWORK "," SECRET "," WEB("a", "80") "," WEB("b", "81"))), 200);
	CHECK_INT(fake.state.applied, applied + 1);
	CHECK(find_web("a") && find_web("b"));
	CHECK_STR(LIST_AT(&find_web("a")->spec.task_template.networks, struct network_target,
			  0)->target,
		  ((const struct network *)state_find_name(&fake.state, OBJECT_NETWORK,
							   "n"))->meta.id);
	api_fake_done(&fake);
}

TEST(a_refused_part_refuses_the_whole_batch)
{
	api_fake_init(&fake);
	CHECK_INT(call_batch(BATCH(NETWORK "," SECRET "," WEB("a", "80") "," WEB("b", "80"))), 400);
	CHECK(strstr(fake.body, "desc = service b: port '80' is "
		     "already in use by service 'a'") != NULL);
	CHECK(!find_web("a"));
	CHECK(!state_find_name(&fake.state, OBJECT_SECRET, "key"));
	CHECK(!state_find_name(&fake.state, OBJECT_NETWORK, "n"));
	api_fake_done(&fake);
}

static uint64_t port_of_web(const char *name)
{
	return LIST_AT(&find_web(name)->endpoint.ports, struct port_config, 0)->published_port;
}

TEST(services_exchange_their_ports_in_one_batch)
{
#define UPDATE(name, port) "{\"Method\":\"POST\"," \
	"\"Path\":\"/services/%s/update?version=%llu\"" \
	",\"Body\":{\"Name\":\"" name "\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}}," \
	"\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80" port "}]}}}"
	unsigned long long version;

	api_fake_init(&fake);
	CHECK_INT(call_batch(BATCH(NETWORK "," SECRET "," WEB("a", "80") "," WEB("b", "81") ","
				   WEB("c", "0"))), 200);
	version = find_web("a")->meta.version;
	CHECK_INT(port_of_web("c"), 30000);
	CHECK_INT(call_batch(arena_printf(&fake.arena,
			BATCH(UPDATE("a", ",\"PublishedPort\":81") ","
			      UPDATE("b", ",\"PublishedPort\":80") "," UPDATE("c", "")),
			find_web("a")->meta.id, version, find_web("b")->meta.id, version,
			find_web("c")->meta.id, version)), 200);
	CHECK_INT(port_of_web("a"), 81);
	CHECK_INT(port_of_web("b"), 80);
	CHECK_INT(port_of_web("c"), 30000);
	version = find_web("a")->meta.version;
	CHECK_INT(call_batch(arena_printf(&fake.arena, BATCH(UPDATE("a", ",\"PublishedPort\":80")),
			find_web("a")->meta.id, version)), 400);
	api_fake_done(&fake);
}

/* A former bug: the search for a free port counted as memory of the batch. */
TEST(a_batch_creates_many_services_with_ports)
{
	api_fake_init(&fake);
	CHECK_INT(call_repeated(200, "/services/create",
				"{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"}},"
				"\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80}]},"
				"\"Name\":\"s"), 200);
	CHECK_INT(port_of_web("s199"), 30199);
	api_fake_done(&fake);
}

TEST(a_batch_removes_a_stack_at_once)
{
	api_fake_init(&fake);
	CHECK_INT(call_batch(BATCH(NETWORK "," SECRET "," WEB("a", "80"))), 200);
	CHECK_INT(call_batch(BATCH(PART("secret key", "DELETE", "/secrets/key", ""))), 400);
	CHECK_INT(call_batch(BATCH(PART("service a", "DELETE", "/services/a", "") ","
				  PART("secret key", "DELETE", "/secrets/key", "") ","
				  PART("network n", "DELETE", "/networks/n", "") ","
				  WEB("c", "80"))), 400);
	CHECK_INT(call_batch(BATCH(PART("service a", "DELETE", "/services/a", "") ","
				  PART("secret key", "DELETE", "/secrets/key", "") "," SECRET ","
				  PART("network n", "DELETE", "/networks/n", "") "," NETWORK ","
				  WEB("a", "80"))), 200);
	CHECK(find_web("a") != NULL);
	api_fake_done(&fake);
}

TEST(a_batch_contains_only_changes_of_services_and_what_they_use)
{
	api_fake_init(&fake);
	CHECK_INT(call_batch(BATCH(PART("x", "GET", "/services", ""))), 400);
	CHECK_INT(call_batch(BATCH(PART("x", "DELETE", "/nodes/node1?force=1", ""))), 400);
	CHECK_INT(call_batch(BATCH(PART("x", "POST", "/swarm/batch", ",\"Body\":{}"))), 400);
	CHECK_INT(call_batch(BATCH(PART("x", "POST", "/v1/kv/a", ",\"Body\":{}"))), 400);
	CHECK_INT(call_batch(BATCH(PART("x", "POST", "/services/create", ""))), 400);
	CHECK_INT(call_batch(BATCH(PART("x", "DELETE", "/networks/unknown", ""))), 404);
	CHECK_INT(call_batch("{\"Requests\":[1,[],null,{}]}"), 400);
	CHECK_INT(call_batch("{\"Requests\":{\"a\":1}}"), 400);
	CHECK_INT(call_batch("{}"), 200);
	api_fake_done(&fake);
}

/* A former bug: the leader was busy for seconds, because the search for a free subnet compared all
 * networks at each step. */
TEST(a_batch_creates_as_many_networks_as_one_change_may_have)
{
	const struct network *last;

	api_fake_init(&fake);
	CHECK_INT(call_repeated(TXN_CHANGES_MAX, "/networks/create",
				"{\"Driver\":\"overlay\",\"Name\":\"n"), 200);
	last = state_find_name(&fake.state, OBJECT_NETWORK, "n999");
	CHECK(last != NULL);
	CHECK_STR(LIST_AT(&last->spec.ipam.config, struct ipam_config, 0)->subnet, "10.3.232.0/24");
	CHECK_INT(call_repeated(TXN_CHANGES_MAX + 1, "/networks/create",
				"{\"Driver\":\"overlay\",\"Name\":\"m"), 413);
	api_fake_done(&fake);
}

/* A former bug: each request copies the service, so 2 MB of them took all memory. */
TEST(short_requests_for_a_large_service_have_a_limit)
{
	enum { LABEL = 500000 };
	static char text[LABEL + 200];
	int n = snprintf(text, sizeof(text), "{\"Name\":\"a\",\"TaskTemplate\":{\"ContainerSpec\":{"
			 "\"Image\":\"b\"}},\"Labels\":{\"x\":\"");
	const char *path;

	memset(text + n, 'x', LABEL);
	snprintf(text + n + LABEL, sizeof(text) - LABEL - (size_t)n, "\"}}");
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", text), 201);
	path = arena_printf(&fake.arena, "/services/a/update?version=%llu",
			    (unsigned long long)find_web("a")->meta.version);
	text[n] = 'y';
	CHECK_INT(api_fake_call(&fake, "POST", path, text), 200);
	path = arena_printf(&fake.arena, "/services/a/update?rollback=previous&version=%llu",
			    (unsigned long long)find_web("a")->meta.version);
	CHECK_INT(call_repeated(300, path, "{\"Name\":\""), 413);
	api_fake_done(&fake);
}

TEST(staged_data_is_out_of_sight_until_a_batch_uses_it)
{
	const struct payload *p;
	char id[ID_LEN + 1];

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create?stage=1",
				"{\"Name\":\"key\",\"Data\":\"bmV3\"}"), 201);
	snprintf(id, sizeof(id), "%s", json_text(&fake.arena, api_fake_json(&fake), "ID"));
	CHECK_INT(api_fake_call(&fake, "GET", "/secrets/key", NULL), 404);
	/* The second time the id names a secret, whose data no other secret may get. */
	for (int i = 0; i < 2; i++)
		CHECK_INT(call_batch(arena_printf(&fake.arena, BATCH(PART("secret", "POST",
			"/secrets/create?staged=%s", ",\"Body\":{\"Name\":\"key%d\"}")), id, i)),
			i ? 404 : 200);
	p = state_find_name(&fake.state, OBJECT_SECRET, "key0");
	CHECK(p != NULL);
	CHECK_STR(p->spec.data, "bmV3");
	api_fake_done(&fake);
}
