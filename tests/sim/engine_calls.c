/* The part of the engine's API that the worker uses. Implements the engine_calls part of sim.h. */
#include <stdio.h>
#include <string.h>
#include "engine_logs.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "http/url.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/persistent.h"
#include "bucket.h"
#include "scenario.h"
#include "check_tasks.h"
#include "compose/programs.h"
#include "contents.h"
#include "images.h"
#include "shares.h"
#include "stops.h"

enum { DEFAULT_GRACE_S = 10 };

struct answer {
	struct sim *sim;
	struct host *host;
	struct arena *a;
	struct slice query;
	const struct json *body;	/* NULL = no body */
	struct slice part;		/* the path's variable part, decoded */
	struct buf *out;
};

#define COPY(dst, slice) snprintf((dst), sizeof(dst), "%.*s", SLICE_ARGS(slice))

static int reply_message(struct answer *r, int status, const char *what, struct slice name)
{
	buf_printf(r->out, "{\"message\":\"%s %.*s\"}", what, SLICE_ARGS(name));
	return status;
}

static int reply_version(struct answer *r)
{
	const bool has_umask = 100 * r->host->engine.docker + r->host->engine.docker_minor >= 2908;

	buf_printf(r->out, "{\"ApiVersion\":\"%s\",\"MinAPIVersion\":\"1.12\"}",
		   has_umask ? "1.56" : "1.41");
	return 200;
}

static int reply_info(struct answer *r)
{
	buf_printf(r->out, "{\"ServerVersion\":\"%ju.%ju\"",
		   r->host->engine.docker ? r->host->engine.docker : 20,
		   r->host->engine.docker ? r->host->engine.docker_minor : 10);
	buf_add_str(r->out, ",\"NCPU\":4,\"MemTotal\":8000000000,"
		    "\"Architecture\":\"x86_64\",\"OSType\":\"linux\"");
	buf_printf(r->out, ",\"Name\":\"%s\",\"LiveRestoreEnabled\":%s", r->host->name,
		   r->host->engine.was_cold && !r->host->engine.gets_live_restore ? "false"
										  : "true");
	if (r->host->runtimes.count)
		buf_printf(r->out, ",\"Runtimes\":{\"%s\":{}}", r->host->runtimes.items[0]);
	buf_add_char(r->out, '}');
	return 200;
}

/* ---- containers ---------------------------------------------------------------- */

static const char *const states[] = { "created", "running", "exited" };
static const char *const healths[] = { "", "starting", "healthy", "unhealthy" };

static void put_engine_labels(struct json_writer *w, const struct host *host,
			      const struct container *c)
{
	json_write_key(w, "Labels");
	json_open_object(w);
	json_put_str(w, "com.docker.swarm.task.id", c->task);
	json_put_str(w, "com.docker.swarm.service.id", c->service);
	json_put_str(w, "com.docker.swarm.node.id", host->node_id);
	json_close_object(w);
}

static void put_engine_mounts(struct answer *r, struct json_writer *w, const struct container *c)
{
	const char *declared = bucket_image_volume(r->sim);

	json_write_key(w, "Mounts");
	json_open_array(w);
	for (int i = 0; i < c->volume_count; i++) {
		const char *source = c->volumes[i];

		json_open_object(w);
		json_put_str(w, "Type", *source == '/' ? "bind" : "volume");
		if (*source != '/') {
			json_put_str(w, "Name", source);
			source = arena_printf(r->a, "/var/lib/docker/volumes/%s/_data", source);
		}
		json_put_str(w, "Source", source);
		json_put_str(w, "Destination", c->targets[i]);
		json_put_bool(w, "RW", !c->is_read_only[i]);
		json_close_object(w);
		if (declared && strcmp(declared, c->targets[i]) == 0)
			declared = NULL;
	}
	if (declared)
		json_printf(w, "{'Type':'volume','Name':%s,'Destination':%s,'RW':true}",
			    arena_printf(r->a, "%064jx", (uintmax_t)c->serial), declared);
	json_close_array(w);
}

static int container_list(struct answer *r)
{
	struct json_writer w;

	json_begin(&w, r->out);
	json_open_array(&w);
	for (struct container *c = r->host->engine.containers; c; c = c->next) {
		if (!*c->task || c->is_hidden)
			continue;	/* the worker asks for the containers with its label */
		r->sim->marks[MARK_ADOPTED] += c->state == RUNNING && c->life &&
					       c->life != r->host->life;
		json_open_object(&w);
		json_put_str(&w, "Id", c->id);
		json_put_str(&w, "State", states[c->state]);
		json_write_key(&w, "Names");
		json_write_raw(&w, slice_of(arena_printf(r->a, "[\"/%s\"]", c->name)));
		put_engine_labels(&w, r->host, c);
		put_engine_mounts(r, &w, c);
		json_close_object(&w);
	}
	json_close_array(&w);
	return 200;
}

static void attach_container(struct container *c, struct slice network, const struct json *endpoint)
{
	struct slice address = json_string(json_get(json_get(endpoint, "IPAMConfig"),
						    "IPv4Address"));
	struct attachment *n = &c->networks[c->network_count];

	if (c->network_count == CONTAINER_NETWORKS)
		return;
	c->network_count++;
	COPY(n->network, network);
	COPY(n->address, address);
}

static void read_container_spec(struct answer *r, struct container *c)
{
	const struct json *labels = json_get(r->body, "Labels");
	const struct json *nets = json_get(json_get(r->body, "NetworkingConfig"),
					   "EndpointsConfig");
	int64_t grace_s = DEFAULT_GRACE_S;

	(void)json_to_i64(json_get(r->body, "StopTimeout"), &grace_s);	/* else the default */
	c->grace_us = (uint64_t)grace_s * SECOND;
	COPY(c->image, json_string(json_get(r->body, "Image")));
	COPY(c->task, json_string(json_get(labels, "com.docker.swarm.task.id")));
	COPY(c->service, json_string(json_get(labels, "com.docker.swarm.service.id")));
	for (const struct json *e = json_first(json_get(r->body, "Env")); e; e = json_next(e)) {
		struct slice value = json_string(e);

		if (slice_has_prefix(value, "LISTEN="))
			COPY(c->listens, slice_after(value, "LISTEN="));
		if (slice_is(slice_cut(&value, '='), "SIM_MARK"))
			(void)slice_to_u64(value, UINT64_MAX, &c->mark);
	}
	if (json_get(r->body, "Healthcheck"))
		c->health = STARTING;
	for (const struct json *n = json_first(nets); n; n = json_next(n))
		attach_container(c, json_key(n), n);
}

static uint64_t digest_of_driver(const struct json *driver)
{
	struct driver_config d = { .name = NULL };
	struct arena a;
	uint64_t digest;

	arena_init(&a);
	d.name = json_text(&a, driver, "Name");
	for (const struct json *e = json_first(json_get(driver, "Options")); e; e = json_next(e))
		d.options = labels_with(&a, &d.options, arena_str(&a, json_key(e)),
					arena_str(&a, json_string(e)));
	digest = volume_digest(&d);
	arena_done(&a);
	return digest;
}

/* Returns 1 for a path that has no data of the container's, and that outlasts a boot. */
static int is_path_of_tie(const struct answer *r, const char *path)
{
	struct slice rest = json_string(json_get(json_get(r->body, "Labels"), FOLDERS_LABEL));

	while (rest.len && !host_path_is_volatile(path)) {
		struct slice line = slice_cut(&rest, '\n');
		const char *name = arena_str(r->a, slice_cut(&line, '\t'));

		if (persistent_is_tie(name) && strcmp(persistent_path(name), path) == 0)
			return 1;
	}
	return 0;
}

/* The engine creates the named volumes, and the folders of short binds, with the container. */
static void mount_volumes(struct answer *r, struct container *c)
{
	const struct json *m = json_first(json_get(json_get(r->body, "HostConfig"), "Mounts"));

	for (; m && c->volume_count < CONTAINER_VOLUMES; m = json_next(m)) {
		const struct json *driver = json_get(json_get(m, "VolumeOptions"), "DriverConfig");
		struct slice type = json_string(json_get(json_get(driver, "Options"), "type"));
		struct slice source = json_string(json_get(m, "Source"));
		char *name = c->volumes[c->volume_count];

		if (!slice_is(json_string(json_get(m, "Type")), "volume") || !source.len)
			continue;
		COPY(c->volumes[c->volume_count], source);
		COPY(c->targets[c->volume_count], json_string(json_get(m, "Target")));
		c->is_read_only[c->volume_count++] = json_is_true(json_get(m, "ReadOnly"));
		if (contents_find(r->host, name))
			continue;
		contents_create(r->host, name)->is_shared = slice_is(type, "nfs");
		contents_find(r->host, name)->options = digest_of_driver(driver);
		const struct json *labels = json_get(json_get(m, "VolumeOptions"), "Labels");

		COPY(contents_find(r->host, name)->stack,
		     json_string(json_get(labels, VOLUME_STACK_LABEL)));
	}
	m = json_first(json_get(json_get(r->body, "HostConfig"), "Binds"));
	for (; m && c->volume_count < CONTAINER_VOLUMES; m = json_next(m)) {
		struct slice rest = json_string(m), source = slice_cut(&rest, ':');
		struct slice target = slice_cut(&rest, ':');
		const char *path = arena_str(r->a, source);

		if (is_path_of_tie(r, path))
			continue;
		if (projects_version_of(path).len)	/* all versions are one volume */
			source.len = (size_t)(projects_version_of(path).data - path) - 1;
		COPY(c->volumes[c->volume_count], source);
		COPY(c->targets[c->volume_count], target);
		c->is_read_only[c->volume_count] = slice_has_prefix(rest, "ro");
		contents_create(r->host, c->volumes[c->volume_count++]);
	}
}

static int volume_inspect(struct answer *r)
{
	const struct content *c = contents_find(r->host, arena_str(r->a, r->part));

	if (!c)
		return reply_message(r, 404, "no such volume:", r->part);
	buf_printf(r->out, "{\"Name\":\"%s\",\"Labels\":{", c->name);
	if (*c->stack)
		buf_printf(r->out, "\"" VOLUME_STACK_LABEL "\":\"%s\"", c->stack);
	buf_add_str(r->out, "}}");
	return 200;
}

/* Returns the first device of the request that the host lacks, or the empty slice. */
static struct slice find_unplugged(struct answer *r)
{
	const struct json *all = json_get(json_get(r->body, "HostConfig"), "Devices");

	for (const struct json *d = json_first(all); d; d = json_next(d)) {
		if (!strings_have(&r->host->devices, json_text(r->a, d, "PathOnHost")))
			return json_string(json_get(d, "PathOnHost"));
	}
	return SLICE("");
}

/* Returns the name of a local volume that has a slash, or nothing. */
static struct slice find_path_as_volume(const struct answer *r)
{
	const struct json *m = json_first(json_get(json_get(r->body, "HostConfig"), "Mounts"));

	for (; m; m = json_next(m)) {
		if (slice_is(json_string(json_get(m, "Type")), "volume") &&
		    strchr(json_text(r->a, m, "Source"), '/'))
			return json_string(json_get(m, "Source"));
	}
	return SLICE("");
}

static int container_create(struct answer *r)
{
	struct engine *e = &r->host->engine;
	struct container *c = mem_new(sizeof(*c));
	struct slice name = { NULL, 0 };
	int status = 201;

	(void)http_query_find(r->query, "name", r->a, &name);
	COPY(c->name, name);
	c->serial = ++e->serial;
	/* Ids differ between hosts, and in the 12 digits that users see. */
	snprintf(c->id, sizeof(c->id), "%x%011x%052x", (r->host->number + 1) & 0xf,
		 (unsigned)c->serial, (unsigned)(c->serial >> 32));
	read_container_spec(r, c);
	const char *missing = programs_create(r->host, c, r->body);

	if (engine_find(r->host, name))
		status = reply_message(r, 409, "Conflict. The container name is in use:", name);
	else if (find_path_as_volume(r).len)
		status = reply_message(r, 400, "invalid characters for a local volume name:",
				       find_path_as_volume(r));
	else if (missing)
		status = reply_message(r, 400, "bind source path does not exist:",
				       slice_of(missing));
	else if (find_unplugged(r).len)
		status = reply_message(r, 500, "no such device:", find_unplugged(r));
	else if (!shares_create(r->host, c, json_get(r->body, "HostConfig")))
		status = reply_message(r, 404, "No such container to share with:", name);
	else if (!images_use(r->host, c, json_string(json_get(r->body, "Image"))))
		status = reply_message(r, 404, "No such image:", slice_of(c->image));
	for (int i = 0; i < c->network_count && status == 201; i++) {
		if (!engine_network(r->host, c->networks[i].network))
			status = reply_message(r, 404, "network not found:",
					       slice_of(c->networks[i].network));
	}
	if (status != 201) {
		mem_free(c);
		return status;
	}
	check_create(r->host, c);
	mount_volumes(r, c);
	c->next = e->containers;
	e->containers = c;
	sim_trace(r->sim, "engine: create %s", c->name);
	engine_event(r->host, c, "create");
	buf_printf(r->out, "{\"Id\":\"%s\",\"Warnings\":[]}", c->id);
	return 201;
}

static void put_container_networks(struct json_writer *w, const struct container *c)
{
	json_write_key(w, "Networks");
	json_open_object(w);
	for (int i = 0; i < c->network_count; i++) {
		json_write_key(w, c->networks[i].network);
		json_open_object(w);
		json_put_str(w, "IPAddress", c->networks[i].address);
		json_close_object(w);
	}
	json_close_object(w);
}

static void put_engine_time(struct json_writer *w, const char *key, uint64_t ns)
{
	char text[TIME_TEXT_MAX];

	time_format((int64_t)ns, text);
	json_put_str(w, key, ns ? text : "0001-01-01T00:00:00Z");
}

/* The engine keeps the log of checks across a restart. */
static void put_check_log(struct answer *r, struct json_writer *w, const struct container *c)
{
	const bool has_relapsed =
		programs_is_relapsing(c) && r->sim->now_us >= c->started_us + 30 * SECOND;

	json_write_key(w, "Log");
	json_open_array(w);
	if (c->health == UNHEALTHY) {
		json_write_raw(w, SLICE("{\"Output\":\"no\\nanswer\\n\"}"));
	} else if (programs_is_seldom_checked(c) && c->starts > 1) {
		json_open_object(w);
		put_engine_time(w, "Start", has_relapsed ? c->started_ns + 1 : c->started_ns - 1);
		json_close_object(w);
	}
	json_close_array(w);
}

static int container_inspect(struct answer *r, struct container *c)
{
	struct json_writer w;

	shares_inspected(r->host, c);
	json_begin(&w, r->out);
	json_open_object(&w);
	json_put_str(&w, "Id", c->id);
	json_put_str(&w, "Name", c->name);
	json_write_key(&w, "State");
	json_open_object(&w);
	json_put_str(&w, "Status", c->is_paused ? "paused" : states[c->state]);
	json_put_bool(&w, "Paused", c->is_paused);
	json_put_i64(&w, "Pid", c->state == RUNNING ? (int64_t)shares_pid(c) : 0);
	json_put_i64(&w, "ExitCode", c->exit_code);
	put_engine_time(&w, "StartedAt", c->started_ns);
	put_engine_time(&w, "FinishedAt", c->ended_ns);
	if (c->health != NO_CHECK) {
		json_write_key(&w, "Health");
		json_open_object(&w);
		json_put_str(&w, "Status", healths[c->is_paused ? UNHEALTHY : c->health]);
		json_put_i64(&w, "FailingStreak", c->health == UNHEALTHY ? 3 : 0);
		put_check_log(r, &w, c);
		json_close_object(&w);
	}
	json_close_object(&w);
	put_engine_mounts(r, &w, c);
	json_write_key(&w, "HostConfig");
	json_write_raw(&w, SLICE("{\"Tmpfs\":{\"/scratch\":\"\"}}"));
	json_write_key(&w, "Config");
	json_open_object(&w);
	if (bucket_image_volume(r->sim)) {
		json_write_key(&w, "Volumes");
		json_write_raw(&w, slice_of(arena_printf(r->a, "{\"%s\":{}}",
							 bucket_image_volume(r->sim))));
	}
	if (programs_is_seldom_checked(c)) {
		json_write_key(&w, "Healthcheck");
		json_write_raw(&w, SLICE("{\"Test\":[\"CMD\",\"check\"],\"Timeout\":2000000000}"));
	}
	put_engine_labels(&w, r->host, c);
	json_close_object(&w);
	json_write_key(&w, "NetworkSettings");
	json_open_object(&w);
	json_write_key(&w, "Ports");
	json_write_raw(&w, SLICE("{}"));
	put_container_networks(&w, c);
	json_close_object(&w);
	json_close_object(&w);
	return 200;
}

/* Returns 1 if another running container has this address. check_address reports a failure, unless
 * that container belongs to a task that has ended and is being stopped. */
static int address_taken(struct answer *r, const struct container *c)
{
	for (struct container *o = r->host->engine.containers; o; o = o->next) {
		for (int i = 0; o != c && o->state == RUNNING && i < o->network_count; i++) {
			for (int k = 0; k < c->network_count; k++) {
				if (strcmp(o->networks[i].network, c->networks[k].network) == 0 &&
				    *c->networks[k].address &&
				    strcmp(o->networks[i].address, c->networks[k].address) == 0) {
					check_address(r->host, c, o);
					return 1;
				}
			}
		}
	}
	return 0;
}

static int container_start(struct answer *r, struct container *c)
{
	if (c->state == RUNNING)
		return 304;
	for (int i = 0; i < c->network_count; i++) {
		if (!engine_network(r->host, c->networks[i].network))
			return reply_message(r, 404, "network not found:",
					     slice_of(c->networks[i].network));
	}
	if (address_taken(r, c))
		return reply_message(r, 500, "Address already in use", slice_of(c->name));
	if (!shares_start(r->host, c))
		return reply_message(r, 409, "cannot join a stopped container:", slice_of(c->name));
	if (programs_cannot_start(c))
		return reply_message(r, 400,
				     "failed to create shim task: OCI runtime create failed: "
				     "runc create failed: unable to start container process:",
				     SLICE("exec: /site/run.sh: permission denied"));
	check_start(r->host, c);
	sim_trace(r->sim, "engine: start %s", c->name);
	c->life = r->host->life;
	c->unasked |= r->host->engine.alone;
	engine_started(r->host, c);
	engine_event(r->host, c, "start");
	if (!sim_fault(r->sim, OPT_ERROR, 5000))
		return 204;
	r->sim->marks[MARK_ERROR_DONE]++;
	c->disowned = 1;
	return reply_message(r, 500, "the engine stumbled over", slice_of(c->name));
}

/* Writes the answer for the case that the container does not end in time. */
static int await_container(struct answer *r, const struct container *c, uint64_t grace_us)
{
	r->host->engine.awaited = c->serial;
	r->host->engine.await_us = grace_us + STOPS_KILL_WAIT_US;
	return reply_message(r, 500, "tried to kill container, but did not receive an exit event:",
			     slice_of(c->name));
}

static int container_stop(struct answer *r, struct container *c)
{
	uint64_t grace_s = c->grace_us / SECOND;
	struct slice given = { NULL, 0 };

	if (c->state != RUNNING)
		return 304;
	(void)http_query_find(r->query, "t", r->a, &given);
	(void)slice_to_u64(given, UINT32_MAX, &grace_s);	/* else the container's own */
	if (!stops_signal(r->host, c, grace_s * SECOND))
		return await_container(r, c, grace_s * SECOND);
	return 204;
}

/* Each container writes to /run, and those with "diary" in their names also to /diary. The engine
 * adds the mount point of a tmpfs, and /etc, where it has made its own files. */
static int container_changes(struct answer *r, struct container *c)
{
	buf_printf(r->out, "[{\"Path\":\"/run\"},{\"Path\":\"/run/app.pid\"},"
		   "{\"Path\":\"/etc\"},{\"Path\":\"/scratch\"}%s]",
		   strstr(c->name, "diary") ? ",{\"Path\":\"/diary\"}" : "");
	return 200;
}

static int container_delete(struct answer *r, struct container *c)
{
	if (sim_fault(r->sim, OPT_ERROR, 5000))
		return reply_message(r, 409, "removal is already in progress:", slice_of(c->name));
	if (c->state == RUNNING && !stops_signal(r->host, c, 0))
		return await_container(r, c, 0);
	engine_event(r->host, c, "destroy");
	engine_free(r->host, c);
	return 204;
}

static int container_stats(struct answer *r, struct container *c)
{
	uint64_t now = r->sim->now_us;

	c->cpu_ns += scenario_used(r->sim, c->image, now - c->measured_us);
	c->cpu_ns += check_tasks_load(r->sim, c, now - c->measured_us);
	c->measured_us = now;
	buf_printf(r->out, "{\"cpu_stats\":{\"cpu_usage\":{\"total_usage\":%lld}},"
		   "\"memory_stats\":{\"usage\":1000000,\"stats\":{\"inactive_file\":1000}}}",
		   (long long)c->cpu_ns);
	return 200;
}

static int container_logs(struct answer *r, struct container *c)
{
	engine_logs_add(c, r->out);
	return 200;
}

/* A command has its container's id. `cat` waits for input (engine_flow_sim); others end at once. */
static int exec_create(struct answer *r, struct container *c)
{
	if (c->state != RUNNING)
		return reply_message(r, 409, "Container is not running:", r->part);
	c->runs_check = slice_is(json_string(json_first(json_get(r->body, "Cmd"))), "check");
	c->runs_cat = slice_is(json_string(json_first(json_get(r->body, "Cmd"))), "cat");
	buf_printf(r->out, "{\"Id\":\"%s\"}", c->id);
	return 201;
}

static int exec_start(struct answer *r, struct container *c)
{
	if (c->runs_check) {
		c->check_began_us = r->sim->now_us;
		return 200;
	}
	scenario_event(r->sim, "%s starts a command", r->host->name);
	if (!json_is_true(json_get(r->body, "Tty")))
		buf_add(r->out, "\1\0\0\0\0\0\0\6", 8);
	buf_add_str(r->out, "hello\n");
	return c->runs_cat ? 101 : 200;
}

static int exec_inspect(struct answer *r, struct container *c)
{
	const bool is_too_early = c->runs_check && r->sim->now_us < c->started_us + SECOND;

	if (c->runs_check && programs_is_check_tardy(c) &&
	    r->sim->now_us < c->check_began_us + 3 * SECOND) {
		buf_add_str(r->out, "{\"Running\":true,\"ExitCode\":null}");
		return 200;
	}
	buf_printf(r->out, "{\"Running\":false,\"ExitCode\":%d}", c->runs_cat ? 7 : is_too_early);
	return 200;
}

/* ---- networks ------------------------------------------------------------------ */

static void put_network(struct json_writer *w, const struct host *host, const struct bridge_net *n)
{
	json_open_object(w);
	json_put_str(w, "Name", n->name);
	json_put_bool(w, "Internal", n->is_internal);
	json_printf(w, "'IPAM':{'Config':[{'Subnet':%s,'Gateway':%s}]}", n->subnet, n->gateway);
	json_write_key(w, "Labels");
	json_open_object(w);
	json_put_str(w, "com.docker.swarm.network.id", n->id);
	json_put_str(w, "com.docker.swarm.node.id", host->node_id);
	json_close_object(w);
	json_close_object(w);
}

static int reply_network_list(struct answer *r)
{
	struct json_writer w;

	json_begin(&w, r->out);
	json_open_array(&w);
	for (struct bridge_net *n = r->host->engine.networks; n; n = n->next)
		put_network(&w, r->host, n);
	json_close_array(&w);
	return 200;
}

static int reply_network_create(struct answer *r)
{
	struct engine *e = &r->host->engine;
	struct slice name = json_string(json_get(r->body, "Name"));
	const struct json *config = json_first(json_get(json_get(r->body, "IPAM"), "Config"));
	const struct slice subnet = json_string(json_get(config, "Subnet"));
	struct bridge_net *n;

	if (engine_network(r->host, arena_str(r->a, name)))
		return reply_message(r, 409, "network already exists:", name);
	for (n = e->networks; n; n = n->next) {
		if (slice_is(subnet, n->subnet))
			return reply_message(r, 403, "Pool overlaps with other one:", subnet);
	}
	n = mem_new(sizeof(*n));
	COPY(n->subnet, subnet);
	COPY(n->gateway, json_string(json_get(config, "Gateway")));
	n->is_internal = json_is_true(json_get(r->body, "Internal"));
	COPY(n->name, name);
	COPY(n->id, json_string(json_get(json_get(r->body, "Labels"),
					 "com.docker.swarm.network.id")));
	n->next = e->networks;
	e->networks = n;
	sim_trace(r->sim, "engine: network %s", n->name);
	buf_add_str(r->out, "{\"Id\":\"1\"}");
	return 201;
}

static int reply_network_inspect(struct answer *r)
{
	struct bridge_net *n = engine_network(r->host, arena_str(r->a, r->part));
	struct json_writer w;

	if (!n)
		return reply_message(r, 404, "No such network:", r->part);
	json_begin(&w, r->out);
	put_network(&w, r->host, n);
	return 200;
}

static int network_delete(struct answer *r)
{
	struct bridge_net *n = engine_network(r->host, arena_str(r->a, r->part));
	struct bridge_net **link = &r->host->engine.networks;

	if (!n)
		return reply_message(r, 404, "No such network:", r->part);
	if (n->is_miscounted)
		return reply_message(r, 403, "has active endpoints:", r->part);
	for (struct container *c = r->host->engine.containers; c; c = c->next) {
		for (int i = 0; i < c->network_count && c->state == RUNNING; i++) {
			if (strcmp(c->networks[i].network, n->name) == 0)
				return reply_message(r, 403, "has active endpoints:", r->part);
		}
	}
	while (*link != n)
		link = &(*link)->next;
	*link = n->next;
	sim_trace(r->sim, "engine: network %s removed", n->name);
	mem_free(n);
	return 204;
}

static int network_connect(struct answer *r)
{
	struct container *c = engine_find(r->host, json_string(json_get(r->body, "Container")));

	if (!engine_network(r->host, arena_str(r->a, r->part)))
		return reply_message(r, 404, "No such network:", r->part);
	if (!c)
		return reply_message(r, 404, "No such container", r->part);
	for (int i = 0; i < c->network_count; i++) {
		if (slice_is(r->part, c->networks[i].network))
			return reply_message(r, 403, "endpoint already exists in network", r->part);
	}
	attach_container(c, r->part, json_get(r->body, "EndpointConfig"));
	return 200;
}

static int network_disconnect(struct answer *r)
{
	struct container *c = engine_find(r->host, json_string(json_get(r->body, "Container")));

	for (int i = 0; c && i < c->network_count; i++) {
		if (slice_is(r->part, c->networks[i].network))
			c->networks[i] = c->networks[--c->network_count];
	}
	return 200;
}

/* ---- routes -------------------------------------------------------------------- */

static const struct route {
	const char *method, *pattern;
	int (*run)(struct answer *r);
	int (*on)(struct answer *r, struct container *c);
} routes[] = {
	{ "GET", "/version", reply_version, NULL },
	{ "GET", "/info", reply_info, NULL },
	{ "GET", "/containers/json", container_list, NULL },
	{ "POST", "/containers/create", container_create, NULL },
	{ "GET", "/containers/{}/json", NULL, container_inspect },
	{ "POST", "/containers/{}/start", NULL, container_start },
	{ "POST", "/containers/{}/stop", NULL, container_stop },
	{ "GET", "/containers/{}/logs", NULL, container_logs },
	{ "GET", "/containers/{}/changes", NULL, container_changes },
	{ "GET", "/containers/{}/stats", NULL, container_stats },
	{ "DELETE", "/containers/{}", NULL, container_delete },
	{ "POST", "/containers/{}/exec", NULL, exec_create },
	{ "POST", "/exec/{}/start", NULL, exec_start },
	{ "GET", "/exec/{}/json", NULL, exec_inspect },
	{ "GET", "/networks", reply_network_list, NULL },
	{ "POST", "/networks/create", reply_network_create, NULL },
	{ "POST", "/networks/{}/connect", network_connect, NULL },
	{ "POST", "/networks/{}/disconnect", network_disconnect, NULL },
	{ "GET", "/networks/{}", reply_network_inspect, NULL },
	{ "DELETE", "/networks/{}", network_delete, NULL },
	{ "GET", "/volumes/{}", volume_inspect, NULL },
};

static int run_route(struct answer *r, const struct route *route)
{
	struct container *c;

	if (r->part.len && http_url_decode(r->a, r->part, &r->part) < 0)
		return reply_message(r, 400, "bad path", r->part);
	if (route->run)
		return route->run(r);
	c = engine_find(r->host, r->part);
	if (!c || c->is_hidden)
		return reply_message(r, 404, "No such container:", r->part);
	return route->on(r, c);
}

int engine_carry_out(struct host *host, const struct call_seen *request, struct buf *out)
{
	struct answer r = { .sim = host->sim, .host = host, .out = out };
	struct arena a;
	struct http_url url;
	int status = 0;

	if (images_is_call(request->target))
		return images_call(host, request, out);
	arena_init(&a);
	r.a = &a;
	if (http_url_split(request->target, &url) < 0)
		sim_fail(host->sim, "the engine is asked for %.*s", SLICE_ARGS(request->target));
	r.query = url.query;
	if (request->body.len && json_parse(&a, request->body, &r.body, NULL) < 0)
		sim_fail(host->sim, "the engine gets a body that is no JSON");
	for (size_t i = 0; i < sizeof(routes) / sizeof(*routes) && !status; i++) {
		if (slice_is(request->method, routes[i].method) &&
		    http_path_match(url.path, routes[i].pattern, &r.part))
			status = run_route(&r, &routes[i]);
	}
	if (!status)
		sim_fail(host->sim, "the engine has no %.*s %.*s", SLICE_ARGS(request->method),
			 SLICE_ARGS(request->target));
	arena_done(&a);
	return status;
}
