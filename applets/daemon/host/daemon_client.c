/* Implements daemon_client.h. */
#include <unistd.h>
#include "applets/daemon/host/daemon_client.h"
#include <poll.h>
#include "applets/daemon/host/standby_link.h"
#include "codec/json.h"
#include "io/api_client.h"
#include "io/sock.h"

enum { PING_MS = 5000 };

int daemon_client_ask(const char *path, struct arena *a, const struct http_request *request,
		      uint64_t timeout_ms, struct slice *answer, struct errmsg *msg)
{
	struct api_client client;
	struct buf body;
	struct api_client_exchange x = { .request = request,
					 .timeout_ms = timeout_ms,
					 .body = &body };
	int err;

	buf_init(&body, CLIENT_BODY_MAX);
	api_client_init(&client, arena_printf(a, "unix://%s", path));
	err = api_client_exchange(&client, &x, msg);
	api_client_done(&client);
	*answer = arena_copy(a, buf_slice(&body));
	buf_done(&body);
	return err < 0 ? err : x.status;
}

const struct json *daemon_client_json(const char *path, struct arena *a, const char *target)
{
	const struct json *root;
	struct errmsg ignored;
	struct slice body;

	if (daemon_client_get(path, a, target, &body, &ignored) != 200)
		return NULL;
	return json_parse(a, body, &root, NULL) == 0 ? root : NULL;
}

bool daemon_client_has_node(const char *path, struct arena *a)
{
	const struct json *swarm =
		json_get(daemon_client_json(path, a, "/info?scope=swarm"), "Swarm");

	return json_string(json_get(swarm, "NodeID")).len > 0;
}

bool daemon_client_is_older(const char *path, struct arena *a)
{
	const struct json *info = daemon_client_json(path, a, "/info?scope=swarm");

	return info && !json_get(json_get(info, "Swarmbox"), "Level");
}

int daemon_client_await_leader(const char *path, struct arena *a, struct errmsg *msg)
{
	enum { TRIES = 240, AGAIN_MS = 250 };
	const struct json *info;
	struct slice body;

	for (int i = 0; i < TRIES; i++) {
		int err = daemon_client_get(path, a, "/info?scope=swarm", &body, msg);

		if (err < 0 || json_parse(a, body, &info, msg) < 0)
			return err < 0 ? err : ERR_UNAVAILABLE;
		const struct json *swarm = json_get(info, "Swarm");

		if (json_string(json_get(swarm, "Error")).len)
			return errmsg_set(msg, ERR_UNAVAILABLE, "%s", json_text(a, swarm, "Error"));
		if (slice_is(json_string(json_get(swarm, "LocalNodeState")), "active") &&
		    !json_get(json_get(info, "Swarmbox"), "NoManagerSince"))
			return 0;
		(void)poll(NULL, 0, AGAIN_MS);
	}
	return errmsg_set(msg, ERR_TIMEOUT, "this node has no leader yet: see 'swarmbox health'");
}

int daemon_client_get(const char *path, struct arena *a, const char *target, struct slice *answer,
		      struct errmsg *msg)
{
	const struct http_request request = { .method = SLICE("GET"), .target = slice_of(target) };

	return daemon_client_ask(path, a, &request, PING_MS, answer, msg);
}

bool daemon_client_is_served(const char *path)
{
	int fd = sock_connect_unix(path, NULL);

	if (fd >= 0)
		close(fd);
	return fd >= 0 && standby_ask(path, STANDBY_ASK, NULL) != STANDBY_IS_ALONE;
}
