/* Parses the engine's answers, see container.h. */
#include "applets/lib/engine/container.h"
#include "applets/lib/engine/project_labels.h"
#include "base/path.h"
#include "base/timefmt.h"
#include "codec/json.h"
#include "applets/lib/model/volume.h"

static const char *text_or_null(struct arena *a, const struct json *node)
{
	struct slice s = json_string(node);

	return s.len ? arena_str(a, s) : NULL;
}

/* Translates Docker's words, and Podman's where they differ. */
static enum container_state container_state_of(struct slice word)
{
	static const struct {
		const char *word;
		enum container_state state;
	} words[] = {
		{ "created", CONTAINER_CREATED }, { "configured", CONTAINER_CREATED },
		{ "initialized", CONTAINER_CREATED }, { "running", CONTAINER_RUNNING },
		{ "paused", CONTAINER_RUNNING }, { "restarting", CONTAINER_RUNNING },
		{ "stopping", CONTAINER_RUNNING }, { "removing", CONTAINER_REMOVING },
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		if (slice_is(word, words[i].word))
			return words[i].state;
	}
	return CONTAINER_EXITED;
}

static enum container_health health_of(const struct json *state)
{
	struct slice word = json_string(json_get(json_get(state, "Health"), "Status"));

	if (slice_is(word, "starting"))
		return HEALTH_STARTING;
	if (slice_is(word, "healthy"))
		return HEALTH_HEALTHY;
	return slice_is(word, "unhealthy") ? HEALTH_UNHEALTHY : HEALTH_NONE;
}

/* The engines write the year 1 for "never". */
static int64_t time_of_state(const struct json *state, const char *key)
{
	int64_t ns = 0;

	return time_parse(json_string(json_get(state, key)), &ns) < 0 || ns < 0 ? 0 : ns;
}

static const struct json *last_check(const struct json *state)
{
	const struct json *last = NULL;

	for (const struct json *e = json_first(json_get(json_get(state, "Health"), "Log")); e;
	     e = json_next(e))
		last = e;
	return last;
}

/* Parses "80/tcp" with one of its bindings. 0 or ERR_INVALID. */
static int read_port(struct slice key, const struct json *binding, struct port_config *out)
{
	struct slice protocol = key, target = slice_cut(&protocol, '/');

	*out = (struct port_config){ .publish_mode = PUBLISH_HOST };
	if (slice_is(protocol, "udp"))
		out->protocol = PROTOCOL_UDP;
	if (slice_is(protocol, "sctp"))
		out->protocol = PROTOCOL_SCTP;
	if (slice_to_u64(target, 65535, &out->target_port) < 0)
		return ERR_INVALID;
	return slice_to_u64(json_string(json_get(binding, "HostPort")), 65535,
			    &out->published_port);
}

/* Returns 1 if the list has that port: with IPv6, engines report each binding twice. */
static int have_port(const struct list *list, const struct port_config *p)
{
	for (uint32_t i = 0; i < list->count; i++) {
		const struct port_config *q = LIST_AT(list, struct port_config, i);

		if (q->protocol == p->protocol && q->target_port == p->target_port &&
		    q->published_port == p->published_port)
			return 1;
	}
	return 0;
}

static struct list read_ports(struct arena *a, const struct json *ports)
{
	struct list out = { 0 };
	size_t count = 0;

	for (const struct json *p = json_first(ports); p; p = json_next(p))
		count += json_count(p);
	if (count > MODEL_LIST_MAX)
		return out;
	out.items = arena_array(a, count, sizeof(struct port_config));
	for (const struct json *p = json_first(ports); p; p = json_next(p)) {
		for (const struct json *b = json_first(p); b; b = json_next(b)) {
			struct port_config port;

			if (read_port(json_key(p), b, &port) < 0 || have_port(&out, &port))
				continue;
			*LIST_AT(&out, struct port_config, out.count) = port;
			out.count++;
		}
	}
	return out;
}

/* A stopped container has only the address that it was created with. */
static void read_networks(struct arena *a, const struct json *all, struct container *out)
{
	out->networks.items = arena_array(a, json_count(all), sizeof(char *));
	out->addresses.items = arena_array(a, json_count(all), sizeof(char *));
	out->macs.items = arena_array(a, json_count(all), sizeof(char *));
	for (const struct json *n = json_first(all); n; n = json_next(n)) {
		struct slice address = json_string(json_get(n, "IPAddress"));

		if (!address.len)
			address = json_string(json_get(json_get(n, "IPAMConfig"), "IPv4Address"));
		out->networks.items[out->networks.count++] = arena_str(a, json_key(n));
		out->addresses.items[out->addresses.count++] = arena_str(a, address);
		out->macs.items[out->macs.count++] = json_text(a, n, "MacAddress");
	}
}

static void read_labels(struct arena *a, const struct json *labels, struct container *out)
{
	out->task_id = text_or_null(a, json_get(labels, LABEL_TASK_ID));
	out->node_id = text_or_null(a, json_get(labels, LABEL_NODE_ID));
}

/* A task's status has these paths, and the managers refuse a long one. */
static void add_volume_path(struct arena *a, struct slice path, struct strings *all)
{
	enum { PATHS_MAX = 16, PATH_BYTES_MAX = 200 };

	if (path.len <= PATH_BYTES_MAX && all->count < PATHS_MAX)
		*all = strings_with(a, all, path_clean(a, "/", path));
	strings_sort(all);
}

static void read_volume_paths(struct arena *a, const struct json *root, struct container *out)
{
	const struct json *declared = json_get(json_get(root, "Config"), "Volumes");

	for (const struct json *e = json_first(declared); e; e = json_next(e))
		add_volume_path(a, json_key(e), &out->image_volumes);
	for (const struct json *m = json_first(json_get(root, "Mounts")); m; m = json_next(m)) {
		if (volume_name_is_anonymous(json_text(a, m, "Name")))
			add_volume_path(a, json_string(json_get(m, "Destination")),
					&out->anonymous);
	}
}

/* The test is ["CMD", PROGRAM...] or ["CMD-SHELL", TEXT]. An image may name its shell. */
static struct strings read_check_command(struct arena *a, const struct json *config)
{
	const struct json *kind = json_first(json_get(json_get(config, "Healthcheck"), "Test"));
	struct strings words = { 0 };

	if (slice_is(json_string(kind), "CMD-SHELL")) {
		const struct json *shell = json_get(config, "Shell");

		for (const struct json *e = json_first(shell); e; e = json_next(e))
			words = strings_with(a, &words, arena_str(a, json_string(e)));
		if (!words.count) {
			words = strings_with(a, &words, "/bin/sh");
			words = strings_with(a, &words, "-c");
		}
	} else if (!slice_is(json_string(kind), "CMD")) {
		return words;
	}
	for (const struct json *e = json_next(kind); e; e = json_next(e))
		words = strings_with(a, &words, arena_str(a, json_string(e)));
	return words;
}

int container_parse(struct arena *a, struct slice body, struct container *out,
		    struct errmsg *msg)
{
	const struct json *root, *state, *net, *host;
	int err = json_parse(a, body, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "the engine's container");
	state = json_get(root, "State");
	net = json_get(root, "NetworkSettings");
	*out = (struct container){
		.id = text_or_null(a, json_get(root, "Id")),
		.state = container_state_of(json_string(json_get(state, "Status"))),
		.health = health_of(state),
		.stop_signal = docker_signal(json_get(json_get(root, "Config"), "StopSignal")),
		.checked = json_string(json_get(last_check(state), "Start")),
		.check_output = json_string(json_get(last_check(state), "Output")),
		.started_at = time_of_state(state, "StartedAt"),
		.finished_at = time_of_state(state, "FinishedAt"),
		.is_paused = json_is_true(json_get(state, "Paused")),
		.is_stopped_by_user = json_is_true(json_get(state, "StoppedByUser")),
		.out_of_memory = json_is_true(json_get(state, "OOMKilled")),
		.error = text_or_null(a, json_get(state, "Error")),
		.ports = read_ports(a, json_get(net, "Ports")),
		.name = arena_str(a, json_string(json_get(root, "Name"))),
	};
	read_networks(a, json_get(net, "Networks"), out);
	read_volume_paths(a, root, out);
	if (out->health == HEALTH_STARTING) {
		const struct json *config = json_get(root, "Config");

		out->check_command = read_check_command(a, config);
		json_to_i64(json_get(json_get(config, "Healthcheck"), "Timeout"),
			    &out->check_timeout_ns);
	}
	out->resolv_path = json_text(a, root, "ResolvConfPath");
	host = json_get(root, "HostConfig");
	out->network_mode = json_text(a, host, "NetworkMode");
	out->own_mac =
		container_mac_parse(json_string(json_get(json_get(root, "Config"), "MacAddress")));
	if (host)
		out->first_dns = arena_str(a, json_string(json_first(json_get(host, "Dns"))));
	json_to_i64(json_get(state, "Pid"), &out->pid);
	json_to_i64(json_get(json_get(state, "Health"), "FailingStreak"), &out->failed_checks);
	json_to_i64(json_get(state, "ExitCode"), &out->exit_code);
	read_labels(a, json_get(json_get(root, "Config"), "Labels"), out);
	if (!out->id || !json_get(state, "Status"))
		return errmsg_set(msg, ERR_INVALID, "the engine's container has no id or no state");
	return 0;
}

int container_list_parse(struct arena *a, struct slice body, struct list *out,
			 struct errmsg *msg)
{
	const struct json *root;
	struct container *items;
	int err = json_parse(a, body, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "the engine's containers");
	if (json_type(root) != JSON_ARRAY)
		return errmsg_set(msg, ERR_INVALID, "the engine's containers are not a list");
	items = arena_array(a, json_count(root), sizeof(*items));
	*out = (struct list){ items, (uint32_t)json_count(root) };
	for (const struct json *n = json_first(root); n; n = json_next(n), items++) {
		items->id = text_or_null(a, json_get(n, "Id"));
		items->state = container_state_of(json_string(json_get(n, "State")));
		items->image_id = json_text(a, n, "ImageID");
		read_labels(a, json_get(n, "Labels"), items);
		items->project_name = project_labels_name_of_container(
			a, json_get(n, "Labels"), json_string(json_first(json_get(n, "Names"))));
		(void)json_to_i64(json_get(n, "Created"), &items->created_s); /* else it is 0 */
		if (!items->id)
			return errmsg_set(msg, ERR_INVALID, "a container of the engine has no id");
	}
	return 0;
}

const char *container_created_id(struct arena *a, struct slice body)
{
	const struct json *root;

	return json_parse(a, body, &root, NULL) == 0 ? text_or_null(a, json_get(root, "Id")) : NULL;
}

/* "endpoint with name ... already exists in network ...". Other refusals have that status, too. */
int container_was_connected(int status, const char *error)
{
	return status == 403 && strstr(error, "already exists") != NULL;
}

const struct json *container_warnings(struct arena *a, struct slice body)
{
	const struct json *root;

	return json_parse(a, body, &root, NULL) < 0 ? NULL : json_first(json_get(root, "Warnings"));
}
