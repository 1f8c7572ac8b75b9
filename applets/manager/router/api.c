/* Routes and versions. Implements router.h. */
#include "applets/manager/router/router.h"
#include <string.h>
#include "applets/manager/api/volumes/archive.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/backups/backup_status.h"
#include "applets/manager/api/backups/backups.h"
#include "applets/manager/api/volumes/saved_project.h"
#include "applets/manager/api/volumes/staged_parts.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/api/payload_versions.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/volumes/evacuation.h"
#include "applets/manager/api/volumes/project_disks.h"
#include "applets/manager/api/volumes/project_move.h"
#include "applets/manager/api/volumes/project_images.h"
#include "applets/manager/api/volumes/projects.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/api/services/desired_container.h"
#include "applets/manager/history/down_history.h"
#include "applets/manager/history/history.h"
#include "applets/manager/migrate/migrate.h"
#include "applets/manager/web/private.h"
#include "applets/manager/health/project_copy.h"
#include "applets/manager/router/old_clients.h"
#include "applets/manager/router/project_removal.h"
#include "applets/manager/router/stack_images.h"
#include "base/mem.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/manager/mounts/volume_alias.h"

struct route {
	const char *method, *pattern;
	enum api_outcome (*run)(struct call *c);
	enum api_place place;	/* API_HERE: also served while the state is not ready */
	const char *action;	/* in the audit log; NULL: it neither changes nor reveals a key */
};

/* The rest of the path is the key. Method NULL: any other. */
#define KV_PATH "/v1/kv/"
static const struct route kv_routes[] = {
	{ "GET", NULL, kv_read, API_HERE, NULL },	/* ?stale; others: see api_place */
	{ "PUT", NULL, kv_write, API_COMMAND, NULL },
	{ "DELETE", NULL, kv_delete, API_COMMAND, NULL },
	{ NULL, NULL, kv_method, API_HERE, NULL },
};

/* The local engine answers all other requests. Literal segments come before variable ones. */
static const struct route routes[] = {
	{ "HEAD", "/_ping", system_ping, API_HERE, NULL },
	{ "GET", "/_ping", system_ping, API_HERE, NULL },
	{ "GET", "/version", system_version, API_HERE, NULL },
	{ "GET", "/info", system_info, API_HERE, NULL },
	{ "GET", "/events", events_listen, API_HERE, NULL },
	{ "GET", "/swarm", swarm_inspect, API_KEY, "swarm join-token" },
	{ "POST", "/swarm/init", swarm_create, API_HERE, "swarm init" },
	{ "POST", "/swarm/join", swarm_enter, API_HERE, "swarm join" },
	{ "POST", "/swarm/leave", swarm_leave, API_HERE, "swarm leave" },
	{ "POST", "/swarm/enrol", swarm_enrol, API_CHANGE, "node join" },
	{ "POST", "/swarm/enrol/{}", swarm_renew, API_READ, NULL },
	{ "POST", "/swarm/update", swarm_update, API_CHANGE, "swarm update" },
	{ "GET", "/swarm/check", swarm_check, API_AGENTS, NULL },
	{ "GET", "/swarm/unlockkey", swarm_unlock_key, API_KEY, "swarm unlock-key" },
	{ "POST", "/swarm/unlock", swarm_unlock, API_HERE, "swarm unlock" },
	{ "POST", "/swarm/batch", batch_post, API_CHANGE, "stack deploy" },
	{ "GET", "/swarm/stacks/{}/history", revision_log_list, API_READ, NULL },
	{ "DELETE", "/swarm/stacks/{}/history", down_history_remove, API_CHANGE, "history rm" },
	{ "POST", "/swarm/stacks/{}/images", stack_images_set, API_CHANGE, "stack set-image" },
	{ "POST", "/swarm/stacks/{}/rollback", rollback_run, API_CHANGE, "stack rollback" },
	{ "POST", "/swarm/exec/{}", exec_input, API_STREAM, NULL },
	{ "GET", "/swarm/volumes", volumes_list, API_AGENTS, NULL },
	{ "GET", "/swarm/volumes/{}", volumes_inspect, API_AGENTS, NULL },
	{ "POST", "/swarm/volumes/{}/export", archive_export, API_AGENTS, "volume export" },
	{ "POST", "/swarm/volumes/{}/stage", archive_stage, API_AGENTS, "volume upload" },
	{ "POST", "/swarm/volumes/{}/import", archive_import, API_CHANGE, "volume import" },
	{ "POST", "/swarm/volumes/{}/move", volume_move_post, API_CHANGE, "volume move" },
	{ "POST", "/swarm/volumes/{}/copy", volume_move_copy_now, API_CHANGE, NULL },
	{ "POST", "/swarm/volumes/{}/discard", archive_discard, API_AGENTS,
	  "volume rm --old-data" },
	{ "POST", "/swarm/volumes/{}/forget", volume_removal_forget, API_CHANGE, "volume forget" },
	{ "DELETE", "/swarm/volumes/{}", volume_removal_delete, API_CHANGE, "volume rm" },
	{ "GET", "/swarm/projects", projects_list, API_READ, NULL },
	{ "GET", "/swarm/projects/{}", projects_inspect, API_READ, NULL },
	{ "GET", "/swarm/projects/{}/files", projects_files, API_READ, NULL },
	{ "GET", "/swarm/projects/{}/move", project_move_read, API_READ, NULL },
	{ "GET", "/swarm/projects/{}/data", staged_parts_read, API_READ, NULL },
	{ "GET", "/swarm/projects/{}/disks", project_disks_read, API_AGENTS, NULL },
	{ "GET", "/swarm/projects/{}/copy", project_copy_read, API_AGENTS, NULL },
	{ "GET", "/swarm/rebalance", evacuation_rebalance, API_READ, NULL },
	{ "GET", "/swarm/projects/{}/images", project_images_read, API_READ, NULL },
	{ "POST", "/swarm/projects/{}/images", project_images_store, API_CHANGE, "project images" },
	{ "POST", "/swarm/projects/{}", projects_store, API_CHANGE, "project update" },
	{ "POST", "/swarm/projects/{}/move", project_move_post, API_CHANGE, "project move" },
	{ "POST", "/swarm/projects/{}/home", project_move_post_home, API_CHANGE, "project home" },
	{ "POST", "/swarm/projects/{}/data", staged_parts_put, API_CHANGE, "project load" },
	{ "POST", "/swarm/projects/{}/export", saved_project_export, API_AGENTS, "project save" },
	{ "POST", "/swarm/projects/{}/secrets", saved_project_secrets, API_AGENTS,
	  "project secrets" },
	{ "POST", "/swarm/projects/{}/files", projects_deliver, API_AGENTS, "project upload" },
	{ "GET", "/swarm/projects/{}/destroy", project_removal_list, API_READ, NULL },
	{ "POST", "/swarm/projects/{}/destroy", project_removal_finish, API_CHANGE,
	  "project destroy" },
	{ "DELETE", "/swarm/projects/{}/logins", project_removal_revoke, API_CHANGE,
	  "project revoke" },
	{ "DELETE", "/swarm/projects/{}", projects_remove, API_CHANGE, "project rm" },
	{ "GET", "/swarm/offsite", backup_status_read, API_AGENTS, NULL },
	{ "POST", "/swarm/offsite", backups_enable, API_CHANGE, "offsite enable" },
	{ "GET", "/swarm/offsite/key", backups_key, API_KEY, "offsite key" },
	{ "GET", "/swarm/offsite/repositories", backup_status_list, API_READ, NULL },
	{ "POST", "/swarm/offsite/run", backups_run, API_CHANGE, "offsite run" },
	{ "POST", "/swarm/offsite/run/{}", backups_run, API_CHANGE, "offsite run" },
	{ "POST", "/swarm/offsite/cancel", backups_cancel, API_CHANGE, "offsite cancel" },
	{ "POST", "/swarm/offsite/restore", backups_bring_back, API_CHANGE, "offsite restore" },
	{ "GET", "/swarm/offsite/restore", backups_preview, API_READ, NULL },
	{ "POST", "/swarm/offsite/get", backups_get, API_AGENTS, "offsite get" },
	{ "POST", "/swarm/offsite/verify", backups_verify, API_CHANGE, "offsite verify" },
	{ "POST", "/swarm/offsite/forget", backups_forget, API_CHANGE, "offsite forget" },
	{ "POST", "/swarm/offsite/unseal", backups_unseal, API_CHANGE, "offsite unseal" },
	{ "GET", "/nodes", node_list, API_READ, NULL },
	{ "GET", "/nodes/{}", node_inspect, API_READ, NULL },
	{ "GET", "/nodes/{}/forecast", evacuation_forecast, API_READ, NULL },
	{ "GET", "/nodes/{}/moves", evacuation_moves, API_READ, NULL },
	{ "POST", "/nodes/{}/update", node_update, API_CHANGE, "node update" },
	{ "POST", "/nodes/{}/upgrade", exec_upgrade, API_AGENTS, "node upgrade" },
	{ "POST", "/nodes/{}/engine", exec_engine, API_AGENTS, NULL },
	{ "DELETE", "/nodes/{}", node_remove, API_CHANGE, "node rm" },
	{ "GET", "/services", service_list, API_READ, NULL },
	{ "POST", "/services/create", service_create, API_CHANGE, "service create" },
	{ "POST", "/services/stop", desired_container_stop, API_CHANGE, "service stop" },
	{ "POST", "/services/start", desired_container_start, API_CHANGE, "service start" },
	{ "POST", "/services/restart", desired_container_restart, API_CHANGE, "service restart" },
	{ "GET", "/services/{}", service_inspect, API_READ, NULL },
	{ "POST", "/services/{}/update", service_update, API_CHANGE, "service update" },
	{ "POST", "/services/{}/rebalance", service_rebalance, API_CHANGE, "service rebalance" },
	{ "POST", "/services/{}/stop", desired_container_stop, API_CHANGE, "service stop" },
	{ "POST", "/services/{}/start", desired_container_start, API_CHANGE, "service start" },
	{ "POST", "/services/{}/restart", desired_container_restart, API_CHANGE,
	  "service restart" },
	{ "DELETE", "/services/{}", service_remove, API_CHANGE, "service rm" },
	{ "GET", "/services/{}/logs", service_logs, API_AGENTS, NULL },
	{ "GET", "/swarm/logs", swarm_logs, API_AGENTS, NULL },
	{ "GET", "/swarm/requests", swarm_requests, API_AGENTS, NULL },
	{ "POST", "/services/{}/exec", exec_in_service, API_AGENTS, "exec" },
	{ "GET", "/tasks", task_list, API_READ, NULL },
	{ "GET", "/tasks/{}", task_inspect, API_READ, NULL },
	{ "GET", "/tasks/{}/logs", task_logs, API_AGENTS, NULL },
	{ "POST", "/tasks/{}/exec", exec_in_task, API_AGENTS, "exec" },
	{ "GET", "/networks", network_list, API_READ, NULL },
	{ "GET", "/networks/{}", network_inspect, API_READ, NULL },
	{ "POST", "/networks/create", network_create, API_CHANGE, "network create" },
	{ "POST", "/networks/prune", network_prune, API_CHANGE, "network prune" },
	{ "DELETE", "/networks/{}", network_remove, API_CHANGE, "network rm" },
	{ "POST", "/networks/{}/connect", container_begin, API_HERE, NULL },
	{ "POST", "/networks/{}/disconnect", container_begin, API_HERE, NULL },
	{ "POST", "/containers/create", container_begin, API_HERE, NULL },
	{ "GET", "/containers/json", container_tasks, API_HERE, NULL },
	{ "GET", "/secrets", payload_list, API_READ, NULL },
	{ "POST", "/secrets/create", payload_create, API_CHANGE, "secret create" },
	{ "POST", "/secrets/compare", payload_versions_compare, API_CHANGE, NULL },
	{ "GET", "/secrets/{}", payload_inspect, API_READ, NULL },
	{ "POST", "/secrets/{}/update", payload_update, API_CHANGE, "secret update" },
	{ "DELETE", "/secrets/{}", payload_remove, API_CHANGE, "secret rm" },
	{ "GET", "/configs", payload_list, API_READ, NULL },
	{ "POST", "/configs/create", payload_create, API_CHANGE, "config create" },
	{ "POST", "/configs/compare", payload_versions_compare, API_CHANGE, NULL },
	{ "GET", "/configs/{}", payload_inspect, API_READ, NULL },
	{ "POST", "/configs/{}/update", payload_update, API_CHANGE, "config update" },
	{ "DELETE", "/configs/{}", payload_remove, API_CHANGE, "config rm" },
	{ "GET", "/swarm/view", view_open, API_AGENTS, NULL },
	{ "GET", "/swarm/health", health_read, API_AGENTS, NULL },
	{ "GET", "/swarm/usage/{}", activity_usage, API_AGENTS, NULL },
	{ "GET", "/swarm/traffic", route_traffic_read, API_AGENTS, NULL },
	{ "GET", "/swarm/changes", activity_changes, API_AGENTS, NULL },
	{ "POST", "/swarm/act/{}", acts_run, API_CHANGE, "service update" },
	{ "GET", "/swarm/logins", logins_list, API_READ, NULL },
	{ "POST", "/swarm/logins", logins_create, API_CHANGE, "login create" },
	{ "POST", "/swarm/logins/{}", logins_redeem, API_CHANGE, "login" },
	{ "DELETE", "/swarm/logins/{}", logins_remove, API_CHANGE, "login rm" },
	{ "POST", "/swarm/logins/{}/used", logins_note_use, API_CHANGE, NULL },
	{ "DELETE", "/swarm/people/{}", logins_revoke, API_CHANGE, "login revoke" },
	{ "GET", "/swarm/audit", audit_list, API_READ, NULL },
	{ "POST", "/swarm/audit", audit_note, API_KEY, "note" },
	{ "GET", "/nodes/{}/metrics", node_metrics, API_AGENTS, NULL },
	{ "GET", "/metrics/targets", monitor_targets, API_READ, NULL },
	{ "GET", "/v1/catalog/...", catalog_read, API_READ, NULL },
	{ "GET", "/v1/health/...", catalog_read, API_READ, NULL },
	{ "GET", "/v1/agent/self", catalog_read, API_READ, NULL },
	{ "GET", "/v1/status/leader", catalog_read, API_READ, NULL },
};

void api_init(struct api *api, const struct manager_config *config)
{
	*api = (struct api){ .config = config };
	map_init(&api->log_streams);
	map_init(&api->log_parts);
	map_init(&api->execs);
	map_init(&api->events.listeners);
	arena_init(&api->self_arena);
	kv_watch_init(&api->watch);
	sizes_init(&api->sizes);
	api->monitor = mem_new(sizeof(*api->monitor));
	monitor_init(api->monitor);
}

void api_done(struct api *api)
{
	listings_done(&api->listings);
	listing_release_view(api);
	logs_done(api);
	exec_done(api);
	events_done(&api->events);
	map_done(&api->log_streams);
	map_done(&api->log_parts);
	arena_done(&api->self_arena);
	kv_watch_done(&api->watch);
	sizes_reset(&api->sizes);
	monitor_done(api->monitor);
	mem_free(api->monitor);
}

void api_self(struct api *api, const struct session_report *report)
{
	struct node *self = &api->self;
	const struct node_description *description = &self->description;
	const char *message = self->status.message;
	struct arena old = api->self_arena;

	arena_init(&api->self_arena);
	if (report->description)
		description = report->description;
	if (report->node_message)
		message = report->node_message;
	description = model_copy(&api->self_arena, &node_description_table, description);
	self->description = *description;
	self->status.message = message && *message ?
		arena_str(&api->self_arena, slice_of(message)) : NULL;
	arena_done(&old);
}

/* ---- routes ---- */

/* The parts of a request. */
struct asked {
	const struct route *route;	/* NULL = the API does not answer it */
	struct slice path;		/* normalized, without the version */
	struct slice part;		/* the path's variable segment, still encoded; may be
					 * empty */
	struct slice query;
	int version;
};

static const struct route *find_kv_route(struct slice method, struct slice path,
					 struct slice *part)
{
	const struct route *r = kv_routes;
	size_t n = sizeof(KV_PATH) - 1;

	if (!slice_has_prefix(path, KV_PATH))
		return NULL;
	while (r->method && !slice_is(method, r->method))
		r++;
	*part = (struct slice){ path.data + n, path.len - n };
	return r;
}

/* Returns 0, or ERR_INVALID for a malformed target. */
static int read_target(struct arena *a, struct slice method, struct slice target,
		       struct asked *asked)
{
	struct http_url url;

	*asked = (struct asked){ .route = NULL };
	if (http_url_split(target, &url) < 0)
		return ERR_INVALID;
	asked->query = url.query;
	/* Checks the unchanged path for a key first: most requests write a key, and a key may be
	 * anything, such as "a//b" or "..". */
	asked->route = find_kv_route(method, url.path, &asked->part);
	if (asked->route)
		return 0;
	if (http_path_normal(a, url.path, &asked->path) < 0)
		return ERR_INVALID;
	asked->version = http_path_version(&asked->path);
	asked->route = find_kv_route(method, asked->path, &asked->part);
	for (size_t i = 0; !asked->route && i < sizeof(routes) / sizeof(routes[0]); i++) {
		if (slice_is(method, routes[i].method) &&
		    http_path_match(asked->path, routes[i].pattern, &asked->part))
			asked->route = &routes[i];
	}
	return 0;
}

/* Returns 1 if the path belongs to the swarm's API. The engine's own swarm mode must stay off, so
 * no request with these names may reach the engine, in any version. */
static int is_swarms(struct slice path)
{
	static const char *const nouns[] = { "swarm", "nodes", "services", "tasks", "secrets",
					     "configs" };

	while (path.len) {
		struct slice segment = slice_cut(&path, '/');

		for (size_t i = 0; i < sizeof(nouns) / sizeof(nouns[0]); i++) {
			if (slice_is_nocase(segment, nouns[i]))
				return 1;
		}
		/* Only versions may precede the name: "v1.41", and other forms that engines
		 * accept. */
		if (segment.len && !(segment.len > 1 && (segment.data[0] | ' ') == 'v' &&
				     segment.data[1] >= '.' && segment.data[1] <= '9'))
			return 0;
	}
	return 0;
}

int api_route(uint32_t i, const char **method, const char **pattern, enum api_place *place)
{
	if (i >= sizeof(routes) / sizeof(routes[0]))
		return ERR_NOT_FOUND;
	*method = routes[i].method;
	*pattern = routes[i].pattern;
	*place = routes[i].place;
	return 0;
}

/* Returns 1 for a list of containers that the engine answers alone. */
static int is_engines_list(const struct asked *asked)
{
	struct slice q = asked->query;

	return asked->route->run == container_tasks &&
	       !(q.len && (memmem(q.data, q.len, "is-task", 7) ||
			   memmem(q.data, q.len, "%22name%22", 10) ||
			   memmem(q.data, q.len, "\"name\"", 6) ||
			   memmem(q.data, q.len, PROJECT_LABELS, strlen(PROJECT_LABELS))));
}

/* A client reaches other engines only as engine_routing.h allows, and writes no records of its
 * own. */
static int is_daemons_own(const struct route *r)
{
	return r->run == exec_engine || r->run == audit_note || r->run == logins_note_use;
}

static int serves_sender(struct slice method, struct slice target, int is_manager)
{
	struct asked asked;
	struct arena a;
	int serves = 0;

	arena_init(&a);
	/* A malformed target is refused before it reaches the engine. */
	if (read_target(&a, method, target, &asked) == 0) {
		serves = asked.route && !is_engines_list(&asked);
		/* Only nodes renew certificates, on the cluster port. */
		if (serves ? asked.route->run == swarm_renew : is_swarms(asked.path))
			serves = ERR_NOT_FOUND;
		if (serves > 0 && is_daemons_own(asked.route) && !is_manager)
			serves = ERR_NOT_FOUND;
	}
	arena_done(&a);
	return serves;
}

int api_serves(struct slice method, struct slice target)
{
	return serves_sender(method, target, 1);
}

int api_serves_client(struct slice method, struct slice target)
{
	return serves_sender(method, target, 0);
}

/* Returns 1 if the query has a parameter with that name. */
static int has_parameter(struct slice query, const char *name)
{
	while (query.len) {
		struct slice parameter = slice_cut(&query, '&');

		if (slice_is(slice_cut(&parameter, '='), name))
			return 1;
	}
	return 0;
}

int api_adds_engine(struct arena *a, struct slice method, struct slice target, struct slice *path)
{
	struct asked asked;
	struct buf text;

	if (read_target(a, method, target, &asked) < 0 || !asked.route ||
	    (asked.route->run != network_list && asked.route->run != system_info &&
	     asked.route->run != network_prune && asked.route->run != system_version &&
	     asked.route->run != container_tasks && asked.route->run != network_inspect) ||
	    has_parameter(asked.query, "scope"))
		return 0;
	if (asked.route->run == container_tasks)
		asked.query = containers_engines_query(a, asked.query);
	buf_init(&text, JSON_TEXT_MAX);
	buf_add_slice(&text, asked.path);
	buf_add(&text, "?", asked.query.len > 0);
	buf_add_slice(&text, asked.query);
	*path = arena_copy(a, buf_slice(&text));
	buf_done(&text);
	return 1;
}

/* Returns 0, or -1 after replying with an error. */
static int check_api_version(struct call *c, int version)
{
	int major = version / 100, minor = version % 100;

	if (version == 0)
		return 0;
	if (major < API_VERSION_MAJOR ||
	    (major == API_VERSION_MAJOR && minor < API_VERSION_MINOR_MIN)) {
		fail(c, 400, "client version %d.%d is too old. Minimum supported API version is "
		     "%d.%d, please upgrade your client to a newer version", major, minor,
		     API_VERSION_MAJOR, API_VERSION_MINOR_MIN);
		return -1;
	}
	if (major > API_VERSION_MAJOR || minor > API_VERSION_MINOR_MAX) {
		fail(c, 400, "client version %d.%d is too new. Maximum supported API version is "
		     "%d.%d", major, minor, API_VERSION_MAJOR, API_VERSION_MINOR_MAX);
		return -1;
	}
	return 0;
}

/* Returns 1 for requests about containers of this host. */
static int is_for_engine(const struct route *r)
{
	return r->run == container_begin || r->run == container_tasks || r->run == events_listen;
}

/* Returns 1 for requests that a node can answer without a state: a worker, a locked manager or a
 * node outside a swarm. */
static int needs_no_state(const struct call *c, const struct route *r)
{
	return r->run == system_ping || r->run == system_version || r->run == system_info ||
	       r->run == swarm_unlock || r->run == swarm_leave ||
	       ((r->run == swarm_create || r->run == swarm_enter || is_for_engine(r)) &&
		!c->turn->locked);
}

/* A worker knows only its engine's networks. */
static enum api_outcome refuse_worker(struct call *c, const struct route *r)
{
	if (r->run == network_create && !is_outside(c))
		return network_create(c);
	if (slice_has_prefix(slice_of(r->pattern), "/networks"))
		return ask_engine_instead(c);
	return fail_not_ready(c);
}

/* Returns 1 for a request that may be part of a batch: a change of an object that drafts have. */
static int fits_batch(const struct route *r)
{
	static const char *const folders[] = { "/services/", "/networks/", "/secrets/",
					       "/configs/" };
	int fits = 0;

	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++)
		fits |= slice_has_prefix(slice_of(r->pattern), folders[i]);
	return fits && r->place == API_CHANGE && r->run != network_prune;
}

/* Returns true if the route changes a node's files without an entry in the log. */
static bool changes_files(const struct route *r)
{
	return r->run == archive_stage || r->run == archive_discard || r->run == projects_deliver ||
	       r->run == exec_upgrade;
}

/* Returns true for a request that a swarm must refuse while migrate_is_held: all but those that
 * only look, and the update that ends the hold. */
static bool needs_migration(const struct call *c, const struct route *r)
{
	const enum api_place place = api_place(c->request);

	if (place == API_HERE || place == API_READ)
		return false;
	return r->run != health_read && r->run != swarm_update;
}

enum api_outcome call_run(struct call *c)
{
	struct asked asked;
	struct slice ref;

	if (read_target(c->turn->arena, c->request->method, c->request->target, &asked) < 0)
		return fail(c, 400, "%s", HTTP_URL_MALFORMED);
	c->query = asked.query;
	c->version = asked.version;
	if (c->turn->locked && !(asked.route && needs_no_state(c, asked.route)))
		return fail(c, 503, LOCKED);
	if (!asked.route)
		return fail(c, 404, "page not found");
	if (c->about && !fits_batch(asked.route))
		return fail(c, 400, "a batch cannot contain this request");
	if (check_api_version(c, c->version) < 0)
		return API_REPLIED;
	if (!c->turn->state && !needs_no_state(c, asked.route))
		return refuse_worker(c, asked.route);
	if (!c->turn->ready && asked.route->place != API_HERE)
		return fail_not_ready(c);
	if (c->turn->state && migrate_is_held(c->turn->state) && needs_migration(c, asked.route))
		return fail(c, 503, "%s", level_rise_held(c->turn->state, c->turn->arena));
	if (c->turn->disk_error && changes_files(asked.route))
		return fail(c, 503, "the log cannot be written: %s", c->turn->disk_error);
	if (c->turn->is_behind && asked.route->run != health_read &&
	    has_parameter(asked.query, "stale") && !c->turn->dispatch)
		return fail(c, 503, "this manager has restarted, and cannot know its last state "
			    "before it reaches a leader: start more than half of the managers");
	if (asked.part.len) {
		(void)http_url_decode(c->turn->arena, asked.part, &ref); /* it was split */
		/* A folder's name is encoded twice, because "%2F" in a path is a slash. */
		const bool is_volume =
			slice_has_prefix(slice_of(asked.route->pattern), "/swarm/volumes/");

		if (is_volume && http_url_decode(c->turn->arena, ref, &ref) < 0)
			return fail(c, 400, "%s", HTTP_URL_MALFORMED);
		c->ref = ref.data;	/* a NUL follows it */
		if (is_volume)
			c->ref = volume_alias_resolve(c->turn->arena, c->turn->state, c->ref);
	}
	c->kind = slice_has_prefix(slice_of(asked.route->pattern), "/configs") ? OBJECT_CONFIG :
		  OBJECT_SECRET;
	if (asked.route->pattern && !c->about)
		audit_event_begin(c, asked.route->pattern, asked.route->action);
	if (old_clients_check_level(c, asked.route->pattern) < 0)
		return API_REPLIED;
	if (c->api->config->is_safe_mode && asked.route->place == API_CHANGE && !c->about)
		warnings_add(c, "the leader runs in safe mode: the change is stored, but reaches "
			     "the containers only after a normal start of the managers. Ctrl-C "
			     "ends a command that waits");
	return asked.route->run(c);
}

enum api_outcome api_request(struct api *api, struct api_context *turn,
			     const struct event_request *request)
{
	struct call c = { .api = api, .turn = turn, .request = request,
			  .from = { turn->manager, request->id } };
	const uint32_t first_effect = turn->fx->count;
	enum api_outcome outcome = call_run(&c);

	if (outcome == API_PROPOSED)
		revision_log_record(&c);
	audit_event_end(&c, outcome, first_effect);
	return outcome;
}

void api_gone(struct api *api, struct api_context *turn, struct address request)
{
	kv_watch_drop(&api->watch, request);
	listings_gone(&api->listings, request);
	view_gone(api->monitor, request);
	logs_gone(api, turn, request);
	exec_gone(api, turn->fx, request);
	events_gone(&api->events, request);
}

void api_sent(struct api *api, struct address request)
{
	listings_sent(&api->listings, request);
	view_sent(api->monitor, request);
}

void api_session_down(struct api *api, struct api_context *turn, struct address session)
{
	logs_session_down(api, turn, session);
	exec_lost(api, turn->fx, &session);
}

/* ---- the key-value store ---- */

/* Returns 1 for a request that the leader answers only because it knows more than the state. */
static int only_shows(const struct route *r)
{
	return r->run == view_open || r->run == health_read || r->run == volumes_list ||
	       r->run == volumes_inspect || r->run == backup_status_read;
}

enum api_place api_place(const struct event_request *request)
{
	enum api_place place = API_HERE;
	struct asked asked;
	struct arena a;

	arena_init(&a);
	if (read_target(&a, request->method, request->target, &asked) == 0 && asked.route) {
		place = asked.route->place;
		if (asked.route->run == kv_read)
			place = API_READ;
		if (asked.route->run == swarm_inspect && swarm_omits_tokens(&a, asked.query))
			place = API_READ;
		if ((place == API_READ || only_shows(asked.route)) &&
		    slice_is(request->method, "GET") &&
		    has_parameter(asked.query, "stale"))
			place = API_HERE;
	}
	arena_done(&a);
	return place;
}

int api_may_be_stale(const struct event_request *request)
{
	struct http_url url;

	return http_url_split(request->target, &url) == 0 && has_parameter(url.query, "stale");
}

int api_is_confirmed(const struct event_request *request)
{
	struct http_url url;

	return slice_is(request->method, "GET") && http_url_split(request->target, &url) == 0 &&
	       has_parameter(url.query, "confirmed");
}

void api_watch(struct api *api, struct state *state)
{
	state->kv.note = kv_watch_note;
	state->kv.note_context = &api->watch;
	kv_watch_all(&api->watch);
	sizes_reset(&api->sizes);
	monitor_restart(api->monitor, state);
	events_skipped(&api->events);
}

void api_lost(struct api *api, struct api_context *turn)
{
	logs_lost(api, turn);
	sizes_reset(&api->sizes);
	monitor_reset(api->monitor);
	exec_lost(api, turn->fx, NULL);
}

static void resume_waiting(struct api *api, struct api_context *turn, const struct kv_wait *wait)
{
	struct event_request request = { .id = wait->request.id, .method = SLICE("GET"),
					 .target = wait->target };
	struct call c = { .api = api, .turn = turn, .request = &request, .from = wait->request,
			  .resumed = 1 };

	(void)call_run(&c);	/* always replies: a read waits only once */
}

void api_due(struct api *api, struct api_context *turn, uint64_t now_ms)
{
	events_send(&api->events, turn);
	while (effects_room(turn->fx) > EFFECTS_MAX / 4 &&
	       turn->fx->arena.used < API_STEP_BYTES) {
		struct kv_wait *wait = kv_watch_take(&api->watch, now_ms);

		if (!wait)
			break;
		resume_waiting(api, turn, wait);
		kv_wait_free(wait);
	}
}

int api_is_due(const struct api *api, uint64_t now_ms)
{
	uint64_t deadline_ms = api_deadline(api);

	return api->log_streams.count > 0 || (deadline_ms && deadline_ms <= now_ms);
}

uint64_t api_deadline(const struct api *api)
{
	uint64_t watch_ms = view_deadline(api->monitor, kv_watch_deadline(&api->watch));
	uint64_t events_ms = api->events.due_ms;

	if (api->listings.due)
		return 1;
	return !watch_ms || (events_ms && events_ms < watch_ms) ? events_ms : watch_ms;
}
