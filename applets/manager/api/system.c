/* /_ping, /version, /info. Implements private.h. */
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/api/unapplied.h"
#include "applets/lib/routes/redact.h"
#include "applets/lib/model/version.h"
#include "base/timefmt.h"

static const char *local_state(const struct call *c)
{
	if (c->turn->locked)
		return "locked";
	if (is_outside(c))
		return "inactive";
	if (c->api->config->error)
		return "error";
	return c->turn->ready || !c->turn->state ? "active" : "pending";
}

enum api_outcome system_ping(struct call *c)
{
	struct effect_reply *x;

	if (is_outside(c))
		return ask_engine_instead(c);
	x = &effects_add(c->turn->fx, EFFECT_REPLY)->reply;
	x->to = c->from;
	x->status = 200;
	x->type = SLICE("text/plain; charset=utf-8");
	x->headers = slice_of(arena_printf(&c->turn->fx->arena,
		"Swarm: %s%s\r\nPragma: no-cache\r\n"
		"Cache-Control: no-cache, no-store, must-revalidate\r\n", local_state(c),
		strcmp(local_state(c), "active") ? "" : c->turn->state ? "/manager" : "/worker"));
	if (!slice_is(c->request->method, "HEAD"))
		x->body = SLICE("OK");
	return API_REPLIED;
}

/* If the state does not contain this node, uses what the node knows about itself. */
static const struct node *this_node(struct call *c)
{
	const struct state *state = c->turn->state;
	const struct node *n = state ? state_node(state, c->api->config->node_id) : NULL;

	return n ? n : &c->api->self;
}

/* Writes the members of the engine's answer, except for those that we answer. */
static void write_engines_members(struct json_writer *w, const struct json *engine)
{
	static const char ours[][14] = { "ApiVersion", "Components", "MinAPIVersion", "Platform",
					 "Swarm", "Swarmbox", "Warnings" };

	for (const struct json *e = json_first(engine); e; e = json_next(e)) {
		int is_ours = 0;

		for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
			is_ours |= slice_is(json_key(e), ours[i]);
		if (!is_ours)
			json_put_member(w, e);
	}
}

/* Tools choose features by the engine's version, so swarmbox is only the platform and one more
 * component. */
enum api_outcome system_version(struct call *c)
{
	struct arena *a = c->turn->arena;
	const struct json *engine = NULL;
	struct slice version;
	struct body b;
	struct json_writer *w = &b.w;

	if (is_outside(c))
		return ask_engine_instead(c);
	(void)json_parse(a, c->request->body, &engine, NULL);	/* else it does not answer */
	version = slice_of(arena_printf(a, "/v%s/", json_text(a, engine, "ApiVersion")));
	body_begin(&b);
	json_open_object(w);
	json_write_key(w, "Platform");
	json_write_raw(w, SLICE("{\"Name\":\"swarmbox\"}"));
	if (json_get(engine, "Version"))
		write_engines_members(w, engine);
	else
		json_put_str(w, "Version", this_node(c)->description.engine.engine_version);
	json_put_array(w, "Components");
	for (const struct json *e = json_first(json_get(engine, "Components")); e; e = json_next(e))
		json_write_node(w, e);
	json_open_object(w);
	json_put_str(w, "Name", "swarmbox");
	json_put_str(w, "Version", version_text);
	json_close_object(w);
	json_close_array(w);
	json_put_str(w, "ApiVersion",
		     arena_printf(a, "1.%d", api_version_minor(http_path_version(&version))));
	json_put_str(w, "MinAPIVersion", arena_printf(a, "1.%d", API_VERSION_MINOR_MIN));
	json_close_object(w);
	return body_send(c, 200, &b);
}

/* ---- /info ---- */

static struct slice host_of_manager(const char *address)
{
	struct slice host = { NULL, 0 };

	(void)ip_split(slice_of(address), &host, &(uint16_t){ 0 });	/* it may be empty */
	return host;
}

static void write_remote_manager(struct json_writer *w, const char *node_id, const char *address)
{
	json_open_object(w);
	json_put_str(w, "NodeID", node_id);
	json_put_str(w, "Addr", address);
	json_close_object(w);
}

/* A node without a state knows only the managers' addresses. */
static void write_remote_managers(struct call *c, struct json_writer *w)
{
	const struct strings *contacts = &c->api->config->contacts;

	json_put_array(w, "RemoteManagers");
	for (uint32_t i = 0; !c->turn->state && i < contacts->count; i++)
		write_remote_manager(w, "", contacts->items[i]);
	for (uint32_t i = 0; i < c->turn->manager_count; i++) {
		const struct api_manager *m = &c->turn->managers[i];

		if (api_manager_find(c->turn, m->node_id) == m)
			write_remote_manager(w, m->node_id, m->addr);
	}
	json_close_array(w);
}

static void write_swarm_info(struct call *c, struct body *b)
{
	const struct manager_config *config = c->api->config;
	const struct state *state = c->turn->state;
	const struct cluster *cluster = state ? state_cluster(state) : NULL;
	struct json_writer *w = &b->w;
	int managers, reachable;

	count_managers(c->turn, &managers, &reachable);
	json_put_object(w, "Swarm");
	json_put_str(w, "NodeID", config->node_id);
	json_put_slice(w, "NodeAddr", host_of_manager(config->advertise_addr));
	json_put_str(w, "LocalNodeState", local_state(c));
	json_put_bool(w, "ControlAvailable", c->turn->ready &&
		      api_manager_find(c->turn, config->node_id));
	json_put_str(w, "Error", c->turn->locked ? LOCKED : text_or(config->error, ""));
	write_remote_managers(c, w);
	json_put_u64(w, "Nodes", state ? state->objects[OBJECT_NODE].count : 0);
	json_put_i64(w, "Managers", managers);
	if (cluster) {
		struct cluster shown = *cluster;

		if (http_query_bool(c->query, HIDDEN_PARAMETER))	/* a hook's URL is secret */
			shown.spec = (struct cluster_spec){ .name = cluster->spec.name };
		json_write_key(w, "Cluster");
		write_cluster(c, b, &shown, 0);
	}
	json_close_object(w);
}

static const char *lost_since(const struct call *c)
{
	uint64_t ms = c->turn->now_ms - c->api->config->lost_ms;
	char *text = arena_new(c->turn->arena, TIME_TEXT_MAX);

	time_format((c->turn->clock_ns - (int64_t)ms * MS_NS) / SECOND_NS * SECOND_NS, text);
	return text;
}

const char *api_without_leader(const struct call *c)
{
	const struct manager_config *config = c->api->config;

	if (!config->lost_ms || config->error)
		return NULL;
	return arena_printf(c->turn->arena, "no manager has answered since %s%s (%s). If their "
			    "addresses have changed, run here what 'swarmbox swarm join-token "
			    "worker' prints on a manager",
			    config->had_leader ? "" : "this daemon's start at ", lost_since(c),
			    text_or(config->lost_why, "waiting for a leader"));
}

static void write_warnings(struct call *c, struct json_writer *w, const struct json *engine)
{
	const char *message = this_node(c)->status.message;
	int managers, reachable;

	count_managers(c->turn, &managers, &reachable);
	json_put_array(w, "Warnings");
	if (message)
		json_write_str(w, arena_printf(c->turn->arena, "WARNING: %s", message));
	if (api_without_leader(c))
		json_write_str(w, arena_printf(c->turn->arena, "WARNING: %s",
					       api_without_leader(c)));
	if (!api_has_majority(c->turn))
		json_write_str(w, arena_printf(c->turn->arena, "WARNING: %d of %d managers do not "
					       "answer (%s), so the swarm accepts no changes until "
					       "a majority is back", managers - reachable, managers,
					       managers_away(c->turn)));
	if (managers == 2)
		json_write_str(w, "WARNING: two managers are worse than one: if either fails, the "
			       "swarm accepts no changes. Add a third one");
	/* The answer to /swarm/init has no place for them. */
	if (c->turn->state && state_cluster(c->turn->state))
		unapplied_swarm(c, &state_cluster(c->turn->state)->spec);
	for (uint32_t i = 0; i < c->warnings.count; i++)
		json_write_str(w, arena_printf(c->turn->arena, "WARNING: the swarm's setting %s",
					       c->warnings.items[i]));
	for (const struct json *e = json_first(json_get(engine, "Warnings")); e; e = json_next(e))
		json_write_node(w, e);
	json_close_array(w);
}

/* Writes what the node knows about its engine. */
static void write_known_engine(struct call *c, struct json_writer *w)
{
	const struct node_description *d = &this_node(c)->description;

	json_put_str(w, "ID", c->api->config->node_id);
	json_put_str(w, "Name", text_or(d->hostname, c->api->config->hostname));
	json_put_str(w, "ServerVersion", text_or(d->engine.engine_version, "unknown"));
	json_put_str(w, "OSType", text_or(d->platform.os, "linux"));
	json_put_str(w, "Architecture", text_or(d->platform.architecture, ""));
	json_put_i64(w, "NCPU", d->resources.nano_cpus / 1000000000);
	json_put_i64(w, "MemTotal", d->resources.memory_bytes);
	json_put_array(w, "Labels");
	for (uint32_t i = 0; i < d->engine.labels.count; i++)
		json_write_str(w, arena_printf(c->turn->arena, "%s=%s",
					       d->engine.labels.items[i].key,
					       d->engine.labels.items[i].value));
	json_close_array(w);
}

enum api_outcome system_info(struct call *c)
{
	const struct manager_config *config = c->api->config;
	const struct json *engine = NULL;	/* the engine's answer to the same request */
	struct json_writer *w;
	struct body b;

	if (json_parse(c->turn->arena, c->request->body, &engine, NULL) < 0)
		engine = NULL;
	body_begin(&b);
	w = &b.w;
	json_open_object(w);
	if (json_get(engine, "ServerVersion"))
		write_engines_members(w, engine);
	else
		write_known_engine(c, w);
	json_put_object(w, "Swarmbox");
	json_put_str(w, "Version", version_text);
	json_put_u64(w, "Level", LEVEL_OWN);
	json_put_str(w, "DataDir", config->data_dir);
	json_put_str(w, "Engine", config->engine_socket);
	/* The daemon has added the engine's settings that its API does not show. */
	for (const struct json *e = json_first(json_get(engine, "Swarmbox")); e; e = json_next(e))
		if (json_string(e).len)
			json_put_member(w, e);
	if (config->lost_ms)
		json_put_str(w, "NoManagerSince", lost_since(c));
	json_close_object(w);
	write_swarm_info(c, &b);
	write_warnings(c, w, engine);
	json_close_object(w);
	return body_send(c, 200, &b);
}

int api_version_minor(int engines)
{
	int minor = engines - 100 * API_VERSION_MAJOR;

	return minor < API_VERSION_MINOR ? API_VERSION_MINOR :
	       minor > API_VERSION_MINOR_MAX ? API_VERSION_MINOR_MAX : minor;
}
