/* /_ping, /version, /info, /swarm, /nodes; and the choice between the swarm's API and
 * the engine's. */
#include <string.h>
#include "applets/manager/router/router.h"
#include "api_fake.h"
#include "crypt/token.h"
#include "http/url.h"
#include "unit.h"

#define FAILED "rpc error: code = FailedPrecondition desc = "

static struct api_fake fake;

TEST(serves)
{
	static const struct {
		const char *method, *target;
		int ours;
	} cases[] = {
		{ "GET", "/_ping", 1 }, { "HEAD", "/_ping", 1 }, { "GET", "/v1.41/info", 1 },
		{ "GET", "/services?filters=x", 1 }, { "POST", "/v1.24/services/create", 1 },
		{ "GET", "/v1.41/networks/abc", 1 }, { "DELETE", "/networks/abc", 1 },
		{ "GET", "/secrets", 1 }, { "GET", "/configs", 1 }, { "POST", "/swarm/init", 1 },
		{ "POST", "/networks/prune", 1 }, { "POST", "/networks/abc/connect", 1 },
		{ "GET", "/containers/json", 0 }, { "GET", "/images/json", 0 },
		{ "POST", "/build", 0 }, { "GET", "/events", 1 }, { "GET", "/volumes", 0 },
		{ "POST", "/secrets/create", 1 }, { "GET", "/volumes/swarm", 0 },
		{ "GET", "/containers/services/json", 0 }, { "GET", "/v1.41/version.x", 0 },
		{ "GET", "*", 0 }, { "GET", "/", 0 }, { "GET", "", 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_INT(api_serves(slice_of(cases[i].method), slice_of(cases[i].target)),
			  cases[i].ours);
}

/* In any spelling: the engine has its own swarm mode, which must stay off. */
TEST(the_engines_own_swarm_mode_cannot_be_reached)
{
	static const struct {
		const char *method, *target;
		int ours;
	} cases[] = {
		{ "POST", "/%73warm/init", 1 }, { "POST", "//swarm//init", 1 },
		{ "POST", "/v1.41/x/../swarm/init", 1 }, { "POST", "/%761.41%2fswarm/init?/x", 1 },
		{ "POST", "/swarm/./init", 1 }, { "POST", "http://d//swarm/init", 1 },
		{ "POST", "/SWARM/init", ERR_NOT_FOUND }, { "POST", "/swarm/init/", ERR_NOT_FOUND },
		{ "PUT", "/swarm/init", ERR_NOT_FOUND }, { "PUT", "/services", ERR_NOT_FOUND },
		{ "GET", "/services/", ERR_NOT_FOUND }, { "POST", "/swarm/new", ERR_NOT_FOUND },
		{ "POST", "/v1.41/v1.41/swarm/init", ERR_NOT_FOUND },
		{ "POST", "/v1.41.0/swarm/init", ERR_NOT_FOUND },
		{ "POST", "/v1/swarm/init", ERR_NOT_FOUND },
		{ "POST", "/v.1/swarm/init", ERR_NOT_FOUND },
		{ "POST", "/V1.41/swarm/init", ERR_NOT_FOUND },
		{ "POST", "/secrets/x/y", ERR_NOT_FOUND },
		{ "POST", "/swarm/enrol/node1", ERR_NOT_FOUND },
		{ "POST", "/swarm%2fenrol/node1", ERR_NOT_FOUND },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_INT(api_serves(slice_of(cases[i].method), slice_of(cases[i].target)),
			  cases[i].ours);
	api_fake_init(&fake);
	CHECK(strstr(api_fake_error(&fake, "POST", "/%73warm/init", "{}"), "already part"));
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes%2fhost%31", NULL), 200);
	/* A key may be anything, and its requests never go to the engine. */
	CHECK_INT(api_fake_call(&fake, "PUT", "/v1/kv/a//../b", "1"), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1/kv/a//../b", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1/kv/b", NULL), 404);
	api_fake_done(&fake);
}

TEST(ping)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "GET", "/_ping", NULL), 200);
	CHECK_STR(fake.body, "OK");
	CHECK_STR(fake.type, "text/plain; charset=utf-8");
	CHECK_INT(api_fake_call(&fake, "HEAD", "/_ping", NULL), 200);
	CHECK_STR(fake.body, "");
	api_fake_done(&fake);
}

TEST(versions)
{
	api_fake_init(&fake);
	CHECK_STR(api_fake_error(&fake, "GET", "/v1.23/info", NULL),
		  "client version 1.23 is too old. Minimum supported API version is 1.24, please "
		  "upgrade your client to a newer version");
	CHECK_INT(fake.status, 400);
	CHECK_STR(api_fake_error(&fake, "GET", "/v1.99/info", NULL),
		  "client version 1.99 is too new. Maximum supported API version is 1.57");
	CHECK_INT(fake.status, 400);
	CHECK_STR(api_fake_error(&fake, "GET", "/v2.30/info", NULL),
		  "client version 2.30 is too new. Maximum supported API version is 1.57");
	CHECK_STR(api_fake_error(&fake, "GET", "/v1.41/images/json", NULL), "page not found");
	CHECK_INT(fake.status, 404);
	CHECK_INT(api_fake_call(&fake, "GET", "/version", NULL), 200);
	CHECK(slice_is(json_string(json_get(api_fake_json(&fake), "ApiVersion")), "1.44"));
	api_fake_call(&fake, "GET", "/version", "{\"Version\":\"28.5\",\"ApiVersion\":\"1.51\"}");
	CHECK(slice_is(json_string(json_get(api_fake_json(&fake), "ApiVersion")), "1.51"));
	CHECK(slice_is(json_string(json_get(api_fake_json(&fake), "Version")), "28.5"));
	api_fake_call(&fake, "GET", "/version", "{\"Version\":\"1\",\"Platform\":{\"Name\":\"\"}}");
	CHECK(strstr(fake.body, "{\"Platform\":{\"Name\":\"swarmbox\"},\"Version\":\"1\",\"Comp"));
	api_fake_done(&fake);
}

TEST(not_ready)
{
	api_fake_init(&fake);
	fake.ready = 0;
	CHECK_STR(api_fake_error(&fake, "GET", "/services", NULL),
		  "This node is not a swarm manager. Manager is being prepared or has trouble "
		  "connecting to the cluster.");
	CHECK_INT(fake.status, 503);
	CHECK_INT(api_fake_call(&fake, "GET", "/_ping", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(strstr(fake.body, "\"LocalNodeState\":\"pending\",\"ControlAvailable\":false"));
	api_fake_done(&fake);
}

TEST(info_before_the_first_entry)
{
	static const struct manager_config config = {
		.node_id = "n", .hostname = "h", .advertise_addr = "", .engine_socket = "/e",
		.data_dir = "/d",
	};

	api_fake_init(&fake);
	state_done(&fake.state);
	state_init(&fake.state);
	fake.api.config = &config;
	fake.ready = 0;
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(json_type(api_fake_json(&fake)) == JSON_OBJECT);
	CHECK_INT(api_fake_call(&fake, "GET", "/version", NULL), 200);
	api_fake_done(&fake);
}

TEST(info_warns_of_two_managers)
{
	static const char text[] = "two managers are worse than one";

	api_fake_init(&fake);
	for (uint32_t i = 1; i <= 3; i++) {
		fake.manager_count = i;
		fake.managers[1] =
			(struct api_manager){ "node2", "192.0.2.2:2377", 0, 1, 1, 0, 7, 0 };
		fake.managers[2] =
			(struct api_manager){ "node3", "192.0.2.3:2377", 0, 1, 1, 0, 7, 0 };
		CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
		CHECK_INT(strstr(fake.body, text) != NULL, i == 2);
		CHECK_INT(json_count(json_get(api_fake_json(&fake), "Warnings")), i == 2);
	}
	api_fake_done(&fake);
}

TEST(info_names_the_managers_that_a_majority_lacks)
{
	api_fake_init(&fake);
	fake.manager_count = 3;
	fake.managers[1] = (struct api_manager){ "node2", "192.0.2.2:2377", 0, 0, 1, 0, 0, 0 };
	fake.managers[2] = (struct api_manager){ "node3", "192.0.2.3:2377", 0, 0, 1, 0, 0, 0 };
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(strstr(fake.body, "2 of 3 managers do not answer (192.0.2.2:2377, 192.0.2.3:2377)"));
	fake.managers[1].reachable = 1;
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(!strstr(fake.body, "do not answer"));
	api_fake_done(&fake);
}

TEST(info_contains_what_the_engine_says_about_itself)
{
	static const char engine[] = "{\"ID\":\"E\",\"Containers\":3,\"Images\":4,"
		"\"ServerVersion\":\"20.10\",\"Swarm\":{\"LocalNodeState\":\"inactive\"},"
		"\"Warnings\":[\"WARNING: No swap limit support\"]}";
	struct slice path;
	int64_t n;

	api_fake_init(&fake);
	CHECK(api_adds_engine(&fake.arena, SLICE("GET"), SLICE("/v1.41/info"), &path));
	/* Our own commands need only the swarm's part. */
	CHECK(!api_adds_engine(&fake.arena, SLICE("GET"), SLICE("/info?scope=swarm"), &path));
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.41/info", engine), 200);
	CHECK(json_to_i64(json_get(api_fake_json(&fake), "Containers"), &n) == 0 && n == 3);
	CHECK(strstr(fake.body, "\"LocalNodeState\":\"active\""));
	CHECK(!strstr(fake.body, "inactive"));
	CHECK(strstr(fake.body, "No swap limit support"));
	CHECK(strstr(fake.body, "\"Swarmbox\":{"));
	api_fake_done(&fake);
}

TEST(info)
{
	const struct json *swarm;
	int64_t n;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.41/info", NULL), 200);
	swarm = json_get(api_fake_json(&fake), "Swarm");
	CHECK(slice_is(json_string(json_get(swarm, "NodeID")), "node1"));
	CHECK(slice_is(json_string(json_get(swarm, "NodeAddr")), "192.0.2.1"));
	CHECK(slice_is(json_string(json_get(swarm, "LocalNodeState")), "active"));
	CHECK(json_is_true(json_get(swarm, "ControlAvailable")));
	CHECK(json_to_i64(json_get(swarm, "Managers"), &n) == 0 && n == 1);
	CHECK(json_to_i64(json_get(swarm, "Nodes"), &n) == 0 && n == 1);
	CHECK(slice_is(json_string(json_get(json_first(json_get(swarm, "RemoteManagers")), "Addr")),
		       "192.0.2.1:2377"));
	CHECK(slice_is(json_string(json_get(json_get(swarm, "Cluster"), "ID")), "cluster1"));
	CHECK(json_to_i64(json_get(api_fake_json(&fake), "NCPU"), &n) == 0 && n == 2);
	CHECK(json_to_i64(json_get(api_fake_json(&fake), "MemTotal"), &n) == 0 && n == 4096000000);
	api_fake_done(&fake);
}

TEST(swarm)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm", NULL), 200);
	CHECK(strstr(fake.body, "\"TaskHistoryRetentionLimit\":5"));
	CHECK(strstr(fake.body, "\"SubnetSize\":24"));
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/init", "{}"),
		  "This node is already part of a swarm. Use \"docker swarm leave\" to leave this "
		  "swarm and join another one.");
	CHECK_INT(fake.status, 503);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/join", "{}"), 503);
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave", NULL),
		  "You are attempting to leave the swarm on a node that is participating as a "
		  "manager. Removing the last manager erases all current state of the swarm. Use "
		  "`--force` to ignore this message. ");
	CHECK_INT(fake.status, 503);
	api_fake_call(&fake, "POST", "/swarm/leave?force=1", NULL);
	CHECK_INT(fake.outcome, API_LEAVE);
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/unlock", "{}"), "swarm is not locked");
	CHECK_INT(fake.status, 409);
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm/unlockkey", NULL), 200);
	CHECK_STR(fake.body, "{\"UnlockKey\":\"\"}\n");
	CHECK_INT(api_fake_call(&fake, "GET", "/secrets", NULL), 200);
	CHECK_STR(fake.body, "[]\n");
	api_fake_done(&fake);
}

TEST(missing_secrets)
{
	api_fake_init(&fake);
	CHECK_STR(api_fake_error(&fake, "DELETE", "/configs/a", NULL), "config a not found");
	CHECK_STR(api_fake_error(&fake, "GET", "/secrets/a%20b", NULL), "secret a b not found");
	CHECK_INT(fake.status, 404);
	CHECK_STR(api_fake_error(&fake, "GET", "/secrets/a%0", NULL), HTTP_URL_MALFORMED);
	CHECK_INT(fake.status, 400);
	api_fake_done(&fake);
}

TEST(a_parameter_that_cannot_be_decoded_is_not_taken_for_a_missing_one)
{
	api_fake_init(&fake);
	CHECK_STR(api_fake_error(&fake, "GET", "/services?status=1%00", NULL), HTTP_URL_MALFORMED);
	CHECK_INT(fake.status, 400);
	api_fake_done(&fake);
}

TEST(swarm_update)
{
	static const struct {
		const char *query, *body;
		int status;
		const char *message;
	} cases[] = {
		{ "", "{\"Name\":\"default\"}", 400, "invalid swarm version '': strconv.ParseUint: "
		  "parsing \"\": invalid syntax" },
		{ "?version=9", "{\"Name\":\"default\"}", 500,
		  "rpc error: code = Unknown desc = update out of sequence" },
		{ "?version=1", "{\"Name\":\"x\"}", 400, "swarm spec must be named \"default\"" },
		{ "?version=1&rotateWorkerToken=xx", "{\"Name\":\"default\"}", 400,
		  "invalid value for rotateWorkerToken: xx" },
		{ "?version=1&rotateManagerUnlockKey=2", "{\"Name\":\"default\"}", 400,
		  "invalid value for rotateManagerUnlockKey: 2" },
		{ "?version=1", "{\"Name\":\"default\",\"CAConfig\":{\"ForceRotate\":1}}", 500,
		  "rpc error: code = Unknown desc = the swarm's root certificate or key is "
		  "damaged" },
		{ "?version=1", "{\"Name\":\"default\",\"CAConfig\":{\"NodeCertExpiry\":"
		  "59999999999}}", 400, "rpc error: code = InvalidArgument desc = minimum "
		  "certificate expiry time is: 1m0s" },
		{ "?version=1", "{\"Name\":\"default\",\"CAConfig\":{\"NodeCertExpiry\":"
		  "630720000000000001}}", 400, "rpc error: code = InvalidArgument desc = maximum "
		  "certificate expiry time is: 175200h0m0s" },
		{ "?version=1", "{\"Name\":\"default\",\"CAConfig\":{"
		  "\"SigningCACert\":\"x\"}}", 501,
		  "rpc error: code = Unimplemented desc = external root certificates and "
		  "certificate authorities are not supported yet" },
		{ "?version=1", "{\"Name\":\"default\",\"CAConfig\":{\"ExternalCAs\":["
		  "{\"Protocol\":\"cfssl\"}],\"ForceRotate\":1}}", 501,
		  "rpc error: code = Unimplemented desc = external root certificates and "
		  "certificate authorities are not supported yet" },
	};

	api_fake_init(&fake);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_STR(api_fake_error(&fake, "POST", arena_printf(&fake.arena, "/swarm/update%s",
			  cases[i].query), cases[i].body), cases[i].message);
		CHECK_INT(fake.status, cases[i].status);
	}
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/update?version=1&rotateWorkerToken=false",
				"{\"Name\":\"default\",\"Orchestration\":{"
				"\"TaskHistoryRetentionLimit\":9},"
				"\"Raft\":{\"ElectionTick\":11},"
				"\"Dispatcher\":{\"HeartbeatPeriod\":7},"
				"\"CAConfig\":{\"NodeCertExpiry\":3600000000000},"
				"\"EncryptionConfig\":{\"AutoLockManagers\":false}}"), 200);
	CHECK_INT(state_cluster(&fake.state)->spec.orchestration.task_history_retention_limit, 9);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/update?version=4",
				"{\"Labels\":{\"a\":\"b\"}}"), 200);
	CHECK_INT(state_cluster(&fake.state)->spec.orchestration.task_history_retention_limit, 9);
	CHECK_INT(state_cluster(&fake.state)->spec.raft.election_tick, 11);
	CHECK_INT(state_cluster(&fake.state)->spec.dispatcher.heartbeat_period, 7);
	CHECK_INT(state_cluster(&fake.state)->spec.ca.node_cert_expiry, INT64_C(3600000000000));
	CHECK_STR(labels_get(&state_cluster(&fake.state)->spec.labels, "a"), "b");
	api_fake_done(&fake);
}

static const char *shown;	/* the unlock key after update_lock; "" = none */

static void update_lock(const char *query, const char *members)
{
	uint64_t version = state_cluster(&fake.state)->meta.version;
	const char *stored;

	CHECK_INT(api_fake_call(&fake, "POST", arena_printf(&fake.arena,
		  "/swarm/update?version=%llu%s", (unsigned long long)version, query),
		  arena_printf(&fake.arena, "{\"Name\":\"default\"%s}", members)), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm/unlockkey", NULL), 200);
	shown = arena_str(&fake.arena, json_string(json_get(api_fake_json(&fake), "UnlockKey")));
	stored = state_cluster(&fake.state)->unlock_key;
	CHECK_STR(shown, stored ? stored : "");
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm", NULL), 200);
	CHECK_INT(strstr(fake.body, "\"AutoLockManagers\":true") != NULL, *shown != '\0');
	CHECK(!strstr(fake.body, "SWMKEY") && !strstr(fake.body, "UnlockKey"));
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(!strstr(fake.body, "SWMKEY"));
}

TEST(an_unlock_key_is_drawn_kept_rotated_and_forgotten)
{
	static const char on[] = ",\"EncryptionConfig\":{\"AutoLockManagers\":true}";
	static const char off[] = ",\"EncryptionConfig\":{\"AutoLockManagers\":false}";
	static const char rotate[] = "&rotateManagerUnlockKey=true";
	static const struct {
		const char *query, *members;
		int locks, is_other;	/* is_other: the key has changed */
	} cases[] = {
		{ "", "", 0, 0 }, { rotate, "", 0, 0 }, { "", off, 0, 0 }, { "", on, 1, 1 },
		{ "", on, 1, 0 }, { "&rotateManagerUnlockKey=false", "", 1, 0 },
		{ "&rotateManagerToken=false", ",\"Labels\":{}", 1, 0 }, { rotate, "", 1, 1 },
		{ rotate, on, 1, 1 }, { rotate, off, 0, 1 }, { "", on, 1, 1 },
	};
	const char *before = "";
	struct seal_key key;

	api_fake_init(&fake);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		update_lock(cases[i].query, cases[i].members);
		CHECK_INT(unlock_parse(slice_of(shown), &key) == 0, cases[i].locks);
		CHECK_INT(strcmp(shown, before) != 0, cases[i].is_other);
		before = shown;
	}
	api_fake_done(&fake);
}

#define LOCKED "Swarm is encrypted and needs to be unlocked before it can be used. Please use " \
	"\"docker swarm unlock\" to unlock it."

static void start_locked(void)
{
	api_fake_init(&fake);
	state_done(&fake.state);
	state_init(&fake.state);
	fake.ready = 0;
	fake.locked = 1;
	fake.manager_count = 0;
}

TEST(a_locked_node_answers_only_info_requests)
{
	static const char *const closed[][2] = {
		{ "GET", "/swarm" }, { "GET", "/swarm/unlockkey" }, { "GET", "/nodes" },
		{ "GET", "/services" }, { "POST", "/services/create" }, { "GET", "/secrets" },
		{ "POST", "/swarm/update?version=1" }, { "POST", "/swarm/init" },
		{ "POST", "/swarm/join" }, { "POST", "/swarm/enrol" },
		{ "POST", "/swarm/enrol/node1" }, { "GET", "/v1/kv/a?stale" },
		{ "PUT", "/v1/kv/a" }, { "GET", "/containers/json" }, { "GET", "/nothing" },
		{ "GET", "/v1.41/tasks" }, { "DELETE", "/networks/a" },
	};
	const struct json *swarm;

	start_locked();
	for (size_t i = 0; i < sizeof(closed) / sizeof(closed[0]); i++) {
		CHECK_STR(api_fake_error(&fake, closed[i][0], closed[i][1], "{}"), LOCKED);
		CHECK_INT(fake.status, 503);
	}
	CHECK_INT(api_fake_call(&fake, "GET", "/_ping", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "HEAD", "/v1.41/_ping", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/version", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.41/info", NULL), 200);
	swarm = json_get(api_fake_json(&fake), "Swarm");
	CHECK(slice_is(json_string(json_get(swarm, "LocalNodeState")), "locked"));
	CHECK(slice_is(json_string(json_get(swarm, "Error")), LOCKED));
	CHECK(!json_is_true(json_get(swarm, "ControlAvailable")));
	CHECK(!json_get(swarm, "Cluster"));
	api_fake_done(&fake);
}

TEST(a_locked_node_takes_a_key_or_leaves_by_force)
{
	static const char *const none[] = {
		"{}", "{\"UnlockKey\":\"\"}", "{\"UnlockKey\":7}",
		"{\"UnlockKey\":\"SWMTKN-1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}",
		"{\"UnlockKey\":\"SWMKEY-1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}",
		"{\"UnlockKey\":\"SWMKEY-1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA \"}",
	};
	struct seal_key key = { "one key" };
	char text[UNLOCK_TEXT_LEN + 1];

	start_locked();
	for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++) {
		CHECK_STR(api_fake_error(&fake, "POST", "/swarm/unlock", none[i]),
			  "invalid key string");
		CHECK_INT(fake.status, 400);
	}
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/unlock", "["), 400);
	unlock_build(&key, text);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/unlock", arena_printf(&fake.arena,
		  "{\"UnlockKey\":\"%s\"}", text)), 0);
	CHECK_INT(fake.outcome, API_UNLOCK);
	CHECK(memcmp(&fake.unlock_key, &key, sizeof(key)) == 0);
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave", NULL),
		  "Swarm is encrypted and locked. Please unlock it first or use `--force` to "
		  "ignore this message.");
	CHECK_INT(fake.status, 503);
	api_fake_call(&fake, "POST", "/swarm/leave?force=1", NULL);
	CHECK_INT(fake.outcome, API_LEAVE);
	api_fake_done(&fake);
}

/* Starts a node that is in no swarm. */
static void start_outside(void)
{
	static struct manager_config config;

	api_fake_init(&fake);
	config = *fake.api.config;
	config.node_id = config.advertise_addr = "";
	fake.api.config = &config;
	fake.alone = 1;
	fake.ready = 0;
	fake.manager_count = 0;
}

#define NOT_IN_A_SWARM "This node is not a swarm manager. Use \"docker swarm init\" or \"docker " \
	"swarm join\" to connect this node to swarm and try again."

TEST(outside_a_swarm_the_engine_answers_all_but_the_swarms_requests)
{
	static const char *const swarms[] = { "/swarm", "/nodes", "/services", "/tasks/a",
					      "/secrets", "/configs", "/v1/kv/a" };
	static const char *const engines[] = { "/_ping", "/version", "/networks", "/networks/a" };

	start_outside();
	for (size_t i = 0; i < sizeof(swarms) / sizeof(swarms[0]); i++) {
		CHECK_STR(api_fake_error(&fake, "GET", swarms[i], NULL), NOT_IN_A_SWARM);
		CHECK_INT(fake.status, 503);
	}
	for (size_t i = 0; i < sizeof(engines) / sizeof(engines[0]); i++)
		CHECK_INT(api_fake_call(&fake, "GET", engines[i], NULL), REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "POST", "/containers/create", "{}"), REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.51/info", NULL), 200);
	CHECK(slice_is(json_string(json_get(json_get(api_fake_json(&fake), "Swarm"),
					    "LocalNodeState")), "inactive"));
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave?force=1", NULL),
		  "This node is not part of a swarm");
	CHECK_INT(fake.status, 503);
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/unlock", "{}"), "swarm is not locked");
	api_fake_done(&fake);
}

/* The bodies are those of docker's command. */
TEST(outside_a_swarm_a_client_creates_or_joins_one)
{
	start_outside();
	CHECK_INT(api_fake_call(&fake, "POST", "/v1.41/swarm/init", "{\"ListenAddr\":"
		  "\"0.0.0.0:2377\",\"AdvertiseAddr\":\"\",\"DataPathAddr\":\"\","
		  "\"DataPathPort\":0,\"DefaultAddrPool\":[\"10.20.0.0/16\",\"10.30.0.0/16\"],"
		  "\"ForceNewCluster\":false,\"Spec\":{\"Labels\":null,\"Orchestration\":{},"
		  "\"Raft\":{\"ElectionTick\":0,\"HeartbeatTick\":0},\"Dispatcher\":{},"
		  "\"CAConfig\":{},\"TaskDefaults\":{},\"EncryptionConfig\":{"
		  "\"AutoLockManagers\":true}},\"AutoLockManagers\":true,"
		  "\"Availability\":\"active\",\"SubnetSize\":26}"), 0);
	CHECK_INT(fake.outcome, API_INIT);
	CHECK_STR(fake.swarm->listen_addr, "0.0.0.0:2377");
	CHECK_INT(fake.swarm->default_addr_pool.count, 2);
	CHECK_INT(fake.swarm->subnet_size, 26);
	CHECK(fake.swarm->auto_lock_managers);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/join", "{\"ListenAddr\":\"0.0.0.0:2377\","
		  "\"AdvertiseAddr\":\"\",\"RemoteAddrs\":[\"192.0.2.1:2377\"],\"JoinToken\":"
		  "\"SWMTKN-1-x\",\"Availability\":\"drain\"}"), 0);
	CHECK_INT(fake.outcome, API_JOIN);
	CHECK_STR(fake.swarm->remote_addrs.items[0], "192.0.2.1:2377");
	CHECK_STR(fake.swarm->join_token, "SWMTKN-1-x");
	CHECK_STR(fake.swarm->availability, "drain");
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/init", "["), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/join", "{\"RemoteAddrs\":7}"), 400);
	api_fake_done(&fake);
}

static void add_worker(const char *state)
{
	api_fake_put(&fake, OBJECT_NODE, arena_printf(&fake.arena,
		"{\"ID\":\"node2\",\"Spec\":{\"Role\":\"worker\",\"Availability\":\"active\","
		"\"Labels\":{\"disk\":\"ssd\"}},\"Description\":{\"Hostname\":\"host2\","
		"\"SwarmboxLevel\":7},\"Status\":{\"State\":\"%s\"}}", state));
}

TEST(node_list)
{
	static const struct {
		const char *filter;
		int one, two;
	} cases[] = {
		{ "{}", 1, 1 }, { "{%22role%22:[%22worker%22]}", 0, 1 },
		{ "{%22name%22:[%22host1%22]}", 1, 0 }, { "{%22id%22:[%22node%22]}", 1, 1 },
		{ "{%22node.label%22:[%22disk=ssd%22]}", 0, 1 },
		{ "{%22label%22:[%22disk%22]}", 0, 0 },
		{ "{%22membership%22:[%22accepted%22]}", 1, 1 },
		{ "{%22membership%22:[%22pending%22]}", 0, 0 },
	};

	api_fake_init(&fake);
	add_worker("ready");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/nodes?filters=%s",
			  cases[i].filter), NULL), 200);
		CHECK_INT(strstr(fake.body, "\"ID\":\"node1\"") != NULL, cases[i].one);
		CHECK_INT(strstr(fake.body, "\"ID\":\"node2\"") != NULL, cases[i].two);
	}
	CHECK_STR(api_fake_error(&fake, "GET", "/nodes?filters={%22role%22:[%22x%22]}", NULL),
		  "Invalid role filter: 'x'");
	CHECK_INT(fake.status, 500);
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes/host2", NULL), 200);
	CHECK_STR(api_fake_error(&fake, "GET", "/nodes/x", NULL), "node x not found");
	api_fake_done(&fake);
}

TEST(node_update)
{
	static const struct {
		const char *target, *body;
		int status;
		const char *message;
	} cases[] = {
		{ "/nodes/node1/update", "{}", 400, "invalid node version '': strconv.ParseUint: "
		  "parsing \"\": invalid syntax" },
		{ "/nodes/node1/update?version=2", "{\"Role\":\"boss\",\"Availability\":"
		  "\"active\"}",
		  400, "invalid Role: \"boss\"" },
		{ "/nodes/node1/update?version=2", "{\"Role\":\"manager\",\"Availability\":"
		  "\"active\",\"Labels\":7}", 400, "rpc error: code = InvalidArgument desc = "
		  "Labels: must be an object of strings" },
		{ "/nodes/node1/update?version=2", "{\"Availability\":\"drain\"}", 400,
		  "invalid Role: \"\"" },
		{ "/nodes/node1/update?version=2", "{\"Role\":\"manager\",\"Availability\":\"x\"}",
		  400, "invalid Availability: \"x\"" },
		{ "/nodes/node1/update?version=2", "{\"Role\":\"worker\",\"Availability\":"
		  "\"active\"}",
		  400, FAILED "attempting to demote the last manager of the swarm" },
	};

	api_fake_init(&fake);
	add_worker("ready");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_STR(api_fake_error(&fake, "POST", cases[i].target, cases[i].body),
			  cases[i].message);
		CHECK_INT(fake.status, cases[i].status);
	}
	CHECK_INT(api_fake_call(&fake, "POST", "/nodes/host1/update?version=2",
				"{\"Role\":\"manager\",\"Availability\":\"drain\",\"Labels\":{"
				"\"a\":\"b\"}}"), 200);
	CHECK_INT(state_node(&fake.state, "node1")->spec.availability, AVAILABILITY_DRAIN);
	CHECK_STR(labels_get(&state_node(&fake.state, "node1")->spec.labels, "a"), "b");
	CHECK_STR(state_node(&fake.state, "node1")->description.hostname, "host1");
	api_fake_done(&fake);
}

/* Creates a swarm of three: node1 leads, node2 is reachable, node3 is not. node2 lost its log and
 * has a second entry, which is catching up. */
static void three_managers(void)
{
	fake.managers[1] = (struct api_manager){ "node2", "192.0.2.20:1", 0, 0, 0, 0, 7, 0 };
	fake.managers[2] = (struct api_manager){ "node2", "192.0.2.2:2377", 0, 1, 1, 0, 7, 0 };
	fake.managers[3] = (struct api_manager){ "node3", "192.0.2.3:2377", 0, 0, 1, 0, 0, 0 };
	fake.manager_count = 4;
}

TEST(roles_change_while_most_managers_answer)
{
	static const char promote[] = "{\"Role\":\"manager\",\"Availability\":\"active\"}";
	static const char demote[] = "{\"Role\":\"worker\",\"Availability\":\"active\"}";

	api_fake_init(&fake);
	add_worker("ready");
	CHECK_INT(api_fake_call(&fake, "POST", "/nodes/node2/update?version=4", promote), 200);
	CHECK_INT(state_node(&fake.state, "node2")->spec.role, ROLE_MANAGER);
	three_managers();
	CHECK_STR(api_fake_error(&fake, "POST", "/nodes/node2/update?version=5", demote),
		  FAILED "can't remove member from the raft: this would result in a loss of "
		  "quorum");
	CHECK_INT(fake.status, 400);
	fake.managers[3].reachable = 1;
	CHECK_INT(api_fake_call(&fake, "POST", "/nodes/node2/update?version=5", demote), 200);
	CHECK_INT(state_node(&fake.state, "node2")->spec.role, ROLE_WORKER);
	api_fake_done(&fake);
}

TEST(node_remove)
{
	api_fake_init(&fake);
	add_worker("ready");
	CHECK_STR(api_fake_error(&fake, "DELETE", "/nodes/node1?force=1", NULL),
		  FAILED "node node1 is a cluster manager and is a member of the raft cluster. It "
		  "must be demoted to worker before removal");
	CHECK_INT(fake.status, 400);
	CHECK_STR(api_fake_error(&fake, "DELETE", "/nodes/node2", NULL),
		  FAILED "node node2 is not down and can't be removed");
	CHECK_INT(fake.status, 400);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/nodes/node2?force=1", NULL), 200);
	CHECK(!state_node(&fake.state, "node2"));
	add_worker("down");
	CHECK_INT(api_fake_call(&fake, "DELETE", "/nodes/node2", NULL), 200);
	api_fake_done(&fake);
}

TEST(manager_status_is_what_raft_knows)
{
	const struct json *swarm, *list;
	int64_t n;

	api_fake_init(&fake);
	add_worker("ready");
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes/node2", NULL), 200);
	CHECK(!strstr(fake.body, "ManagerStatus"));
	three_managers();
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes/node2", NULL), 200);
	CHECK(strstr(fake.body, "\"ManagerStatus\":{\"Reachability\":\"reachable\",\"Addr\":"
		     "\"192.0.2.2:2377\"}"));
	fake.managers[2].reachable = 0;
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes", NULL), 200);
	CHECK(strstr(fake.body, "\"ManagerStatus\":{\"Leader\":true,\"Reachability\":"
		     "\"reachable\",\"Addr\":\"192.0.2.1:2377\"}"));
	CHECK(strstr(fake.body, "\"ManagerStatus\":{\"Reachability\":\"unreachable\",\"Addr\":"
		     "\"192.0.2.2:2377\"}"));
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	swarm = json_get(api_fake_json(&fake), "Swarm");
	list = json_get(swarm, "RemoteManagers");
	CHECK_INT(json_count(list), 3);
	CHECK(slice_is(json_string(json_get(json_next(json_first(list)), "Addr")),
		       "192.0.2.2:2377"));
	CHECK(json_to_i64(json_get(swarm, "Managers"), &n) == 0 && n == 3);
	CHECK(json_to_i64(json_get(swarm, "Nodes"), &n) == 0 && n == 2);
	CHECK(json_is_true(json_get(swarm, "ControlAvailable")));
	fake.managers[0].node_id = "other";
	CHECK_INT(api_fake_call(&fake, "GET", "/info", NULL), 200);
	CHECK(!json_is_true(json_get(json_get(api_fake_json(&fake), "Swarm"), "ControlAvailable")));
	api_fake_done(&fake);
}

TEST(a_node_that_is_a_manager_no_more_can_be_removed)
{
	api_fake_init(&fake);
	three_managers();
	add_worker("down");
	CHECK_STR(api_fake_error(&fake, "DELETE", "/nodes/node2?force=1", NULL),
		  FAILED "node node2 is a cluster manager and is a member of the raft cluster. It "
		  "must be demoted to worker before removal");
	fake.manager_count = 1;
	CHECK_INT(api_fake_call(&fake, "DELETE", "/nodes/node2", NULL), 200);
	api_fake_done(&fake);
}

#define LEAVING "You are attempting to leave the swarm on a node that is participating as a " \
	"manager. "
#define WAY_BACK "The only way to restore a swarm that has lost consensus is to reinitialize " \
	"it with `--force-new-cluster`. Use `--force` to suppress this message."

TEST(leaving_needs_force_and_says_what_is_lost)
{
	api_fake_init(&fake);
	three_managers();
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave", NULL),
		  LEAVING "Removing this node leaves 1 managers out of 3. Without a Raft quorum "
		  "your swarm will be inaccessible. " WAY_BACK);
	CHECK_INT(fake.status, 503);
	fake.managers[3].reachable = 1;
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave", NULL), LEAVING WAY_BACK);
	fake.managers[0].leader = 0;
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave", NULL),
		  LEAVING "Doing so may lose the consensus of your cluster. " WAY_BACK);
	api_fake_call(&fake, "POST", "/swarm/leave?force=1", NULL);
	CHECK_INT(fake.outcome, API_LEAVE);
	/* Already removed from Raft: no check is needed. */
	fake.managers[0].node_id = "other";
	api_fake_call(&fake, "POST", "/swarm/leave", NULL);
	CHECK_INT(fake.outcome, API_LEAVE);
	api_fake_done(&fake);
}

TEST(a_demoted_manager_is_told_to_leave_later)
{
	api_fake_init(&fake);
	add_worker("ready");
	CHECK_INT(api_fake_call(&fake, "POST", "/nodes/node2/update?version=4",
				"{\"Role\":\"manager\",\"Availability\":\"active\"}"), 200);
	three_managers();
	fake.managers[3].reachable = 1;
	CHECK_INT(api_fake_call(&fake, "POST", "/nodes/node1/update?version=2",
				"{\"Role\":\"worker\",\"Availability\":\"active\"}"), 200);
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/leave", NULL),
		  "this node was demoted, but is not a worker yet: try again in a few seconds");
	api_fake_done(&fake);
}

TEST(a_hostname_does_not_hide_the_short_id_of_another_node)
{
	api_fake_init(&fake);
	api_fake_put(&fake, OBJECT_NODE, "{\"ID\":\"honest123\"}");
	api_fake_put(&fake, OBJECT_NODE,
		     "{\"ID\":\"x\",\"Description\":{\"Hostname\":\"honest\"}}");
	CHECK_INT(api_fake_call(&fake, "GET", "/nodes/honest", NULL), 200);
	CHECK(strstr(fake.body, "honest123") != NULL);
	api_fake_done(&fake);
}

TEST(only_a_manager_opens_a_connection_to_an_engine)
{
	CHECK_INT(api_serves(SLICE("POST"), SLICE("/nodes/n/engine")), 1);
	CHECK_INT(api_serves_client(SLICE("POST"), SLICE("/nodes/n/engine")), ERR_NOT_FOUND);
	CHECK_INT(api_serves_client(SLICE("POST"), SLICE("/v1.44/nodes/n/engine")), ERR_NOT_FOUND);
	CHECK_INT(api_serves_client(SLICE("POST"), SLICE("/nodes/n/update")), 1);
}
