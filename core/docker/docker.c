/* Implements docker.h. */
#include "docker/docker.h"
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "codec/json.h"
#include "http/url.h"

enum { INFO_TIMEOUT_MS = 10000 };

struct docker_request docker_request(struct arena *a, const char *method, uint64_t timeout_ms,
				     const char *format, ...)
{
	char target[DOCKER_TARGET_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(target, sizeof(target), format, args);
	va_end(args);
	return (struct docker_request){
		.method = method, .target = arena_str(a, slice_of(target)),
		.timeout_ms = timeout_ms,
	};
}

const char *docker_escape(struct arena *a, const char *text)
{
	struct buf b;
	const char *out;

	buf_init(&b, DOCKER_TARGET_MAX);
	http_url_encode(&b, slice_of(text));
	out = arena_str(a, buf_slice(&b));
	buf_done(&b);
	return out;
}

const char *docker_label_filter(struct arena *a, const char *key, const char *value)
{
	return docker_escape(a, arena_printf(a, "{\"label\":[\"%s=%s\"]}", key, value));
}

const char *docker_error(struct arena *a, int status, struct slice body)
{
	const struct json *root;
	struct slice text = slice_trim(body);
	char *line;

	if (json_parse(a, body, &root, NULL) == 0 && json_string(json_get(root, "message")).len)
		text = slice_trim(json_string(json_get(root, "message")));
	if (text.len == 0)
		return arena_printf(a, "the engine answered with status %d", status);
	if (text.len > DOCKER_ERROR_MAX)
		text.len = DOCKER_ERROR_MAX;
	line = arena_str(a, text);
	for (char *p = line; *p; p++) {
		if ((unsigned char)*p < ' ')
			*p = ' ';
	}
	return line;
}

void docker_open_copy(struct json_writer *w, const struct json *object, const char *const *without)
{
	json_open_object(w);
	for (const struct json *m = json_first(object); m; m = json_next(m)) {
		const char *const *key = without;

		while (*key && !slice_is(json_key(m), *key))
			key++;
		if (*key)
			continue;
		json_put_member(w, m);
	}
}

struct docker_request docker_version_request(struct arena *a)
{
	return docker_request(a, "GET", INFO_TIMEOUT_MS, "/version");
}

struct docker_request docker_check_request(struct arena *a, const struct docker_versions *engine)
{
	return docker_request(a, "GET", INFO_TIMEOUT_MS, engine->is_podman ? "/_ping" : "/version");
}

/* Parses "1.44" into 144; 0 if it is not a version. */
static int version_of(struct arena *a, const struct json *text)
{
	struct slice path = slice_of(arena_printf(a, "/v%.*s/", SLICE_ARGS(json_string(text))));

	return http_path_version(&path);
}

int docker_version_parse(struct arena *a, struct slice body, struct docker_versions *out,
			 struct errmsg *msg)
{
	const struct json *root, *component;
	struct docker_versions found = { 0 };
	int err = json_parse(a, body, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "the engine's /version");
	found.highest = version_of(a, json_get(root, "ApiVersion"));
	found.lowest = version_of(a, json_get(root, "MinAPIVersion"));
	if (!found.highest || found.lowest > found.highest)
		return errmsg_set(msg, ERR_INVALID, "the engine's /version has no ApiVersion");
	component = json_first(json_get(root, "Components"));
	for (; component; component = json_next(component)) {
		struct slice version = json_string(json_get(component, "Version"));
		uint64_t major;

		if (!slice_is(json_string(json_get(component, "Name")), "Podman Engine"))
			continue;
		found.is_podman = 1;
		if (slice_to_u64(slice_cut(&version, '.'), INT16_MAX, &major) == 0)
			found.podman_major = (int)major;
	}
	*out = found;
	return 0;
}

struct docker_request docker_info_request(struct arena *a)
{
	return docker_request(a, "GET", INFO_TIMEOUT_MS, "/info");
}

int docker_has_security_option(const struct json *info, const char *option)
{
	const struct json *e = json_first(json_get(info, "SecurityOptions"));

	while (e && !slice_is(json_string(e), option))
		e = json_next(e);
	return e != NULL;
}

/* A filter for the node's label would omit all networks: their events have no labels. */
struct docker_request docker_events_request(struct arena *a, int64_t since_s)
{
	static const char filters[] = "{\"type\":[\"container\",\"network\",\"volume\",\"image\"],"
		"\"event\":[\"create\",\"start\",\"die\",\"destroy\",\"disconnect\","
		"\"pause\",\"unpause\",\"oom\","
		"\"kill\",\"health_status\",\"unmount\",\"remove\",\"tag\",\"untag\",\"delete\"]}";

	return docker_request(a, "GET", 0, "/events?since=%lld&filters=%s", (long long)since_s,
			      docker_escape(a, filters));
}

int docker_signal(const struct json *text)
{
	static const struct { char name[11]; uint8_t number; } known[] = {
		{ "SIGHUP", SIGHUP }, { "SIGINT", SIGINT }, { "SIGQUIT", SIGQUIT },
		{ "SIGUSR1", SIGUSR1 }, { "SIGUSR2", SIGUSR2 }, { "SIGWINCH", SIGWINCH },
		{ "SIGRTMIN+3", 37 },	/* systemd's, as the engine counts */
	};
	struct slice name = json_string(text);
	uint64_t number;

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
		if (slice_is_nocase(name, known[i].name) ||
		    slice_is_nocase(name, known[i].name + strlen("SIG")))
			return known[i].number;
	}
	return slice_to_u64(name, UINT8_MAX, &number) < 0 ? 0 : (int)number;
}

int docker_event_parse(struct arena *a, struct slice line, struct docker_event *out)
{
	const struct json *root, *attributes;

	if (json_parse(a, line, &root, NULL) < 0)
		return ERR_INVALID;
	attributes = json_get(json_get(root, "Actor"), "Attributes");
	*out = (struct docker_event){ .action = json_string(json_get(root, "Action")) };
	if (slice_is(json_string(json_get(root, "Type")), "volume")) {
		out->volume = json_string(json_get(attributes, "name"));	/* Podman */
		if (!out->volume.len)
			out->volume = json_string(json_get(json_get(root, "Actor"), "ID"));
		return out->volume.len && out->action.len ? 0 : ERR_INVALID;
	}
	if (slice_is(json_string(json_get(root, "Type")), "image")) {
		out->image = json_string(json_get(attributes, "name"));
		if (!out->image.len)
			out->image = json_string(json_get(json_get(root, "Actor"), "ID"));
		return out->image.len && out->action.len ? 0 : ERR_INVALID;
	}
	/* Podman has these for containers and networks, too. */
	if (slice_is(out->action, "unmount") || slice_is(out->action, "remove"))
		return ERR_INVALID;
	if (slice_is(json_string(json_get(root, "Type")), "network")) {
		out->network = json_string(json_get(attributes, "name"));
		out->container = json_string(json_get(attributes, "container"));
		if (json_get(attributes, "network")) {	/* Podman's actor is the container */
			out->network = json_string(json_get(attributes, "network"));
			out->container = json_string(json_get(json_get(root, "Actor"), "ID"));
		}
		return out->network.len && out->action.len ? 0 : ERR_INVALID;
	}
	out->container = json_string(json_get(json_get(root, "Actor"), "ID"));
	out->node = json_string(json_get(attributes, LABEL_NODE_ID));
	out->task = json_string(json_get(attributes, LABEL_TASK_ID));
	out->signal = docker_signal(json_get(attributes, "signal"));
	if (json_to_i64(json_get(root, "timeNano"), &out->time_ns) < 0)
		out->time_ns = 0;
	return out->container.len && out->action.len ? 0 : ERR_INVALID;
}

void lines_init(struct lines *l)
{
	*l = (struct lines){ 0 };
	/* One read of a driver follows an incomplete line. */
	buf_init(&l->buf, (size_t)LINES_LINE_MAX * 5);
}

void lines_done(struct lines *l)
{
	buf_done(&l->buf);
	lines_init(l);
}

void lines_feed(struct lines *l, struct slice piece)
{
	buf_consume(&l->buf, l->taken);
	l->taken = 0;
	if (l->buf.len > LINES_LINE_MAX) {
		buf_reset(&l->buf);
		l->skipping = 1;
	}
	buf_add_slice(&l->buf, piece);
	if (l->buf.failed) {
		buf_reset(&l->buf);
		l->skipping = 1;
	}
}

int lines_next(struct lines *l, struct slice *line)
{
	while (l->taken < l->buf.len) {
		struct slice rest = { l->buf.data + l->taken, l->buf.len - l->taken };
		size_t end = slice_find(rest, '\n');
		int skip = l->skipping;

		if (end == rest.len)
			return 0;
		l->taken += end + 1;
		l->skipping = 0;
		*line = slice_trim((struct slice){ rest.data, end });
		if (!skip && line->len)
			return 1;
	}
	return 0;
}
