/* Builds the requests about existing containers, see container.h. */
#include "applets/lib/engine/container.h"

enum {
	START_TIMEOUT_MS = 120000, INSPECT_TIMEOUT_MS = 30000, REMOVE_TIMEOUT_MS = 120000,
	LIST_TIMEOUT_MS = 60000,
	/* The engine needs this long to kill and clean up after the grace period. */
	STOP_EXTRA_MS = 30000,
	/* Podman ends a health check at the check's own timeout. */
	CHECK_TIMEOUT_MS = 10 * 60 * 1000,
	/* For an unknown grace period, which was set when the container was created. */
	STOP_UNKNOWN_MS = 10 * 60 * 1000,
};

int64_t container_grace_s(int64_t grace_ns)
{
	return grace_ns / 1000000000 + (grace_ns % 1000000000 > 0);
}

struct docker_request container_start_request(struct arena *a, const char *container)
{
	return docker_request(a, "POST", START_TIMEOUT_MS, "/containers/%s/start", container);
}

struct docker_request container_unpause_request(struct arena *a, const char *container)
{
	return docker_request(a, "POST", START_TIMEOUT_MS, "/containers/%s/unpause", container);
}

struct docker_request container_stop_request(struct arena *a, const char *container,
					     int64_t grace_ns)
{
	int64_t seconds = container_grace_s(grace_ns);

	if (grace_ns < 0)
		return docker_request(a, "POST", STOP_UNKNOWN_MS, "/containers/%s/stop", container);
	return docker_request(a, "POST", (uint64_t)seconds * 1000 + STOP_EXTRA_MS,
			      "/containers/%s/stop?t=%lld", container, (long long)seconds);
}

struct docker_request container_remove_request(struct arena *a, const char *container)
{
	return docker_request(a, "DELETE", REMOVE_TIMEOUT_MS, "/containers/%s?v=1&force=1",
			      container);
}

struct docker_request container_release_request(struct arena *a, const char *container)
{
	return docker_request(a, "DELETE", REMOVE_TIMEOUT_MS, "/containers/%s?force=1", container);
}

struct docker_request container_inspect_request(struct arena *a, const char *name_or_id)
{
	return docker_request(a, "GET", INSPECT_TIMEOUT_MS, "/containers/%s/json",
			      docker_escape(a, name_or_id));
}

struct docker_request container_podman_inspect_request(struct arena *a, const char *container)
{
	return docker_request(a, "GET", INSPECT_TIMEOUT_MS, "/v5.0.0/libpod/containers/%s/json",
			      container);
}

struct docker_request container_check_request(struct arena *a, const char *container)
{
	return docker_request(a, "GET", CHECK_TIMEOUT_MS,
			      "/v5.0.0/libpod/containers/%s/healthcheck", container);
}

struct docker_request container_usage_request(struct arena *a, const char *container)
{
	return docker_request(a, "GET", INSPECT_TIMEOUT_MS,
			      "/containers/%s/stats?stream=false&one-shot=true", container);
}

int container_usage_read(struct arena *a, struct slice body, struct session_usage *usage)
{
	const struct json *root, *memory, *cache;
	int64_t cached = 0;

	if (json_parse(a, body, &root, NULL) < 0 ||
	    json_to_i64(json_get(json_get(json_get(root, "cpu_stats"), "cpu_usage"), "total_usage"),
			&usage->cpu_ns) < 0)
		return ERR_INVALID;
	memory = json_get(root, "memory_stats");
	cache = json_get(json_get(memory, "stats"), "total_inactive_file");	/* cgroup v1 */
	if (!cache)
		cache = json_get(json_get(memory, "stats"), "inactive_file");
	if (json_to_i64(json_get(memory, "usage"), &usage->memory_bytes) < 0)
		usage->memory_bytes = 0;	/* the kernel does not count memory */
	if (json_to_i64(cache, &cached) == 0 && cached > 0 && cached < usage->memory_bytes)
		usage->memory_bytes -= cached;
	return 0;
}

struct docker_request container_list_request(struct arena *a, const char *node_id)
{
	return docker_request(a, "GET", LIST_TIMEOUT_MS, "/containers/json?all=1&filters=%s",
			      docker_label_filter(a, LABEL_NODE_ID, node_id));
}

struct docker_request container_logs_request(struct arena *a, const char *container,
					     const struct session_logs *logs)
{
	const char *since = logs->since && *logs->since ? docker_escape(a, logs->since) : "";
	const char *tail = logs->tail && *logs->tail ? docker_escape(a, logs->tail) : "all";

	return docker_request(a, "GET", 0, "/containers/%s/logs?stdout=%d&stderr=%d&follow=%d"
			      "&timestamps=1&tail=%s%s%s%s", container, logs->stdout_too != 0,
			      logs->stderr_too != 0, logs->follow != 0, tail,
			      logs->details ? "&details=1" : "",
			      *since ? "&since=" : "", since);
}

struct list container_split_request(struct arena *a, struct docker_request *create)
{
	const struct json *body = NULL, *ends, *kept, **others;
	uint32_t count = 0;
	struct json_writer w;
	struct buf b;

	(void)json_parse(a, create->body, &body, NULL);	/* else it has no networks */
	ends = json_get(json_get(body, "NetworkingConfig"), "EndpointsConfig");
	if (json_count(ends) < 2)
		return (struct list){ NULL, 0 };
	kept = json_get(ends, json_text(a, json_get(body, "HostConfig"), "NetworkMode"));
	kept = kept ? kept : json_first(ends);
	others = arena_array(a, json_count(ends), sizeof(*others));
	for (const struct json *e = json_first(ends); e; e = json_next(e)) {
		if (e != kept)
			others[count++] = e;
	}
	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	docker_open_copy(&w, body, (const char *const[]){ "NetworkingConfig", NULL });
	json_put_object(&w, "NetworkingConfig");
	json_put_object(&w, "EndpointsConfig");
	json_put_member(&w, kept);
	for (int i = 0; i < 3; i++)
		json_close_object(&w);
	create->body = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return (struct list){ others, count };
}

struct docker_request container_endpoint_request(struct arena *a, const char *container,
						 const struct json *endpoint)
{
	struct docker_request r = docker_request(a, "POST", CONTAINER_CREATE_MS,
		"/networks/%s/connect", docker_escape(a, arena_str(a, json_key(endpoint))));
	struct json_writer w;
	struct buf b;

	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	json_open_object(&w);
	json_put_str(&w, "Container", container);
	json_write_key(&w, "EndpointConfig");
	json_write_node(&w, endpoint);
	json_close_object(&w);
	r.body = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return r;
}

struct docker_request container_disconnect_request(struct arena *a, const char *container,
						   const char *network)
{
	struct docker_request r = docker_request(a, "POST", CONTAINER_CREATE_MS,
						 "/networks/%s/disconnect",
						 docker_escape(a, network));

	r.body = slice_of(arena_printf(a, "{\"Container\":\"%s\",\"Force\":true}", container));
	return r;
}
