/* /_ping, /version, /info, /swarm. Implements private.h. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/encryption_rules.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/api/unapplied.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/authority.h"
#include "applets/manager/migrate/migrate.h"
#include "applets/manager/network/allocate.h"
#include "applets/lib/routes/redact.h"
#include "applets/lib/routes/defaults.h"
#include "applets/lib/routes/traefik/acme.h"
#include "applets/lib/model/version.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"

enum {
	MEMBERS_MAX = 16 << 10,		/* a certificate and two tokens */
};

static const char *text_or(const char *text, const char *other)
{
	return text && *text ? text : other;
}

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

/* ---- /swarm ---- */

/* During a root rotation shows the old root, which is still trusted, and the next issuer, as Docker
 * does. */
static void write_tls_info(struct call *c, struct json_writer *w, const struct cluster *cluster)
{
	struct tls_info wanted = { NULL, NULL, NULL };

	/* Stays empty in a swarm without a certificate authority. */
	(void)authority_wanted(cluster, c->turn->arena, &wanted);
	wanted.trust_root = cluster->root_cert;
	json_write_key(w, "TLSInfo");
	model_encode(w, &tls_info_table, MODEL_API, &wanted);
}

void write_cluster(struct call *c, struct body *b, const struct cluster *cluster, int with_tokens)
{
	struct json_writer w;
	struct buf members;

	buf_init(&members, MEMBERS_MAX);
	json_begin(&w, &members);
	json_open_object(&w);
	json_put_bool(&w, "RootRotationInProgress", cluster->rotation != NULL);
	json_put_u64(&w, "DataPathPort",
		     cluster->data_path_port ? cluster->data_path_port : VXLAN_PORT);
	write_tls_info(c, &w, cluster);
	if (with_tokens) {
		json_put_object(&w, "JoinTokens");
		json_put_str(&w, "Worker", text_or(cluster->worker_token, ""));
		json_put_str(&w, "Manager", text_or(cluster->manager_token, ""));
		json_close_object(&w);
	}
	json_close_object(&w);
	/* Removes the braces. */
	body_object(b, &cluster_table, cluster, arena_copy(c->turn->arena, (struct slice){
		members.data + 1, members.len - 2 }));
	buf_done(&members);
}

int swarm_omits_tokens(struct arena *a, struct slice query)
{
	struct slice value;

	return http_query_find(query, "tokens", a, &value) == 0 && slice_is(value, "0");
}

/* Docker's clients get the join tokens with each look at the swarm, and some look every few
 * seconds. So unless a client asks for them with ?tokens=1, one entry stands for an hour. */
enum api_outcome swarm_inspect(struct call *c)
{
	const int is_asked = *query_text(c, "tokens") != '\0';
	const int with_tokens = !swarm_omits_tokens(c->turn->arena, c->query);
	struct body b;

	if (with_tokens && (is_asked || !audit_is_repeated(c)) && !audit_admit(c, "shown"))
		return API_RECORD;
	body_begin(&b);
	write_cluster(c, &b, state_cluster(c->turn->state), with_tokens);
	return body_send(c, 200, &b);
}

static int knows_leader(const struct api_context *turn)
{
	for (uint32_t i = 0; i < turn->manager_count; i++) {
		if (turn->managers[i].leader)
			return 1;
	}
	return 0;
}

static int is_being_demoted(const struct call *c)
{
	const struct state *state = c->turn->state;
	const struct node *own = state ? state_node(state, c->api->config->node_id) : NULL;

	return own && own->spec.role == ROLE_WORKER;
}

/* A manager or a locked node leaves only with ?force. The texts are Docker's, including the blank
 * at the end of one. */
enum api_outcome swarm_leave(struct call *c)
{
	static const char last[] = "Removing the last manager erases all current state of the "
		"swarm. Use `--force` to ignore this message. ";
	static const char way_back[] = "The only way to restore a swarm that has lost consensus "
		"is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this "
		"message.";
	const char *why = "";
	int all, reachable;

	if (is_outside(c))
		return fail(c, 503, "This node is not part of a swarm");
	count_managers(c->turn, &all, &reachable);
	if (c->turn->locked && !http_query_bool(c->query, "force"))
		return fail(c, 503, "Swarm is encrypted and locked. Please unlock it first or use "
			    "`--force` to ignore this message.");
	if (http_query_bool(c->query, "force") ||
	    !api_manager_find(c->turn, c->api->config->node_id))
		return API_LEAVE;
	if (all > 1 && knows_leader(c->turn) && is_being_demoted(c))
		return fail(c, 503, "this node was demoted, but is not a worker yet: try again in "
			    "a few seconds");
	if (!knows_leader(c->turn))
		why = "Doing so may lose the consensus of your cluster. ";
	else if (reachable - 2 <= all - reachable)
		why = arena_printf(c->turn->arena, "Removing this node leaves %d managers out of "
				   "%d. Without a Raft quorum your swarm will be inaccessible. ",
				   reachable - 1, all);
	return fail(c, 503, "You are attempting to leave the swarm on a node that is "
		    "participating as a manager. %s%s", all == 1 ? "" : why,
		    all == 1 ? last : way_back);
}

enum api_outcome swarm_unlock_key(struct call *c)
{
	struct body b;

	if (!audit_admit(c, state_cluster(c->turn->state)->unlock_key ? "shown" : "no key is set"))
		return API_RECORD;
	body_begin(&b);
	json_open_object(&b.w);
	json_put_str(&b.w, "UnlockKey", text_or(state_cluster(c->turn->state)->unlock_key, ""));
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome swarm_unlock(struct call *c)
{
	const struct json *root;
	struct slice key;
	int err;

	if (!c->turn->locked)
		return fail(c, 409, "swarm is not locked");
	if (read_body(c, &root) < 0)
		return API_REPLIED;
	key = json_string(json_get(root, "UnlockKey"));
	err = unlock_parse(key, &c->turn->unlock_key);
	if (key.len)
		mem_wipe((void *)(uintptr_t)key.data, key.len);	/* the text belongs to the arena */
	return err < 0 ? fail(c, 400, "invalid key string") : API_UNLOCK;
}

/* Reads ?name= like Go's strconv.ParseBool. Returns 1 or 0, or -1 after replying with an error. */
static int read_rotate(struct call *c, const char *name)
{
	static const char *const words[] = { "1", "t", "T", "true", "TRUE", "True",
					     "0", "f", "F", "false", "FALSE", "False" };
	enum { WORDS = sizeof(words) / sizeof(words[0]) };
	const char *text = query_text(c, name);

	if (!*text)
		return 0;
	for (int i = 0; i < WORDS; i++) {
		if (strcmp(text, words[i]) == 0)
			return i < WORDS / 2;
	}
	fail(c, 400, "invalid value for %s: %s", name, text);
	return -1;
}

static int rotate_token(struct call *c, const char *name, const struct cluster *cluster,
			const char **token)
{
	char *text = arena_new(c->turn->arena, TOKEN_TEXT_LEN + 1);
	int wanted = read_rotate(c, name);

	if (wanted <= 0)
		return wanted;
	if (!cluster->root_cert ||
	    authority_token(c->api->config, c->turn->rng, cluster->root_cert, text) < 0) {
		fail(c, 500, UNKNOWN "the swarm's root certificate or key is damaged");
		return -1;
	}
	*token = text;
	return 0;
}

/* Returns 0, or -1 after replying with an error. */
static int rotate_tokens(struct call *c, struct cluster *cluster)
{
	if (rotate_token(c, "rotateWorkerToken", cluster, &cluster->worker_token) < 0 ||
	    rotate_token(c, "rotateManagerToken", cluster, &cluster->manager_token) < 0)
		return -1;
	return 0;
}

/* Creates a key if autolock is on and there is none, or if the client asked for a new one; removes
 * it if autolock is off. */
static void set_unlock_key(struct call *c, struct cluster *cluster, int rotate_it)
{
	char *text = arena_new(c->turn->arena, UNLOCK_TEXT_LEN + 1);

	if (!cluster->spec.encryption.auto_lock_managers) {
		cluster->unlock_key = NULL;
	} else if (rotate_it || !cluster->unlock_key) {
		authority_unlock_key(c->api->config, c->turn->rng, text);
		cluster->unlock_key = text;
	}
}

/* Returns 1 if the spec contains a certificate authority. */
static int brings_authority(const struct ca_config *config)
{
	return slice_of(config->signing_cert).len || slice_of(config->signing_key).len ||
	       config->external.count;
}

/* stored: the labels of the spec that this one replaces; NULL for a new swarm. */
static int check_spec(struct call *c, struct cluster_spec *spec, const struct labels *stored)
{
	struct errmsg msg = { "" };

	/* docker-py sends no name. */
	if (!*text_or(spec->name, ""))
		spec->name = "default";
	if (strcmp(spec->name, "default") != 0) {
		fail(c, 400, "swarm spec must be named \"default\"");
		return -1;
	}
	if (brings_authority(&spec->ca)) {
		fail(c, 501, UNIMPLEMENTED "external root certificates and certificate authorities "
		     "are not supported yet");
		return -1;
	}
	if (spec->ca.node_cert_expiry &&
	    spec->ca.node_cert_expiry < CA_NODE_MIN_S * (int64_t)SECOND_NS) {
		fail(c, 400, INVALID_ARGUMENT "minimum certificate expiry time is: 1m0s");
		return -1;
	}
	if (spec->ca.node_cert_expiry > CA_ROOT_S * (int64_t)SECOND_NS) {
		fail(c, 400, INVALID_ARGUMENT "maximum certificate expiry time is: 175200h0m0s");
		return -1;
	}
	if (settings_check(&spec->labels, SETTING_OF_SWARM, stored, &msg) < 0 ||
	    traefik_acme_check(settings_of_swarm(spec).traefik_acme, &msg) < 0 ||
	    defaults_parse(c->turn->arena, settings_of_swarm(spec).route_defaults,
			   &(const char *){ NULL }, &msg) < 0) {
		fail_text(c, 400, "", &msg);
		return -1;
	}
	return 0;
}

/* Keeps the values that the client did not send, as Docker does. */
static void keep_unnamed(struct cluster_spec *spec, const struct cluster_spec *stored,
			 const struct json *root)
{
	if (!json_get(json_get(root, "Orchestration"), "TaskHistoryRetentionLimit"))
		spec->orchestration = stored->orchestration;
	if (!json_get(root, "Labels"))
		spec->labels = stored->labels;
	if (!json_get(root, "Raft"))
		spec->raft = stored->raft;
	if (!json_get(root, "Dispatcher"))
		spec->dispatcher = stored->dispatcher;
	if (!spec->ca.node_cert_expiry)
		spec->ca.node_cert_expiry = stored->ca.node_cert_expiry;
	if (!json_get(root, "EncryptionConfig"))
		spec->encryption = stored->encryption;
	if (spec->ca.force_rotate < stored->ca.force_rotate)
		spec->ca.force_rotate = stored->ca.force_rotate;
}

/* Starts a rotation to a new root. As in Docker, this replaces a rotation that is under way.
 * Returns 0, or -1 after replying with an error. */
static int rotate_root(struct call *c, struct cluster *cluster)
{
	if (authority_rotate(cluster, c->api->config, c->turn->rng, c->turn->clock_ns / SECOND_NS,
			     c->turn->arena) < 0) {
		fail(c, 500, UNKNOWN "the swarm's root certificate or key is damaged");
		return -1;
	}
	effects_log(c->turn->fx, LOG_INFO, "replacing the root certificate on all nodes");
	if (cluster->logins.count)
		warnings_add(c, "the web page's logins and tokens stay valid: see 'swarmbox web "
			     "ls'. Programs that trust the old root need the new one from "
			     "'swarmbox swarm ca'");
	return 0;
}

/* Returns the most important of the keys that an update replaces, or NULL. */
static const char *describe_new_keys(const struct cluster *old, const struct cluster *now)
{
	if (now->rotation != old->rotation)
		return "new root certificate";
	if (now->unlock_key != old->unlock_key)
		return now->unlock_key ? "new unlock key" : "autolock is off";
	if (now->worker_token != old->worker_token || now->manager_token != old->manager_token)
		return "new join token";
	return NULL;
}

enum api_outcome swarm_update(struct call *c)
{
	struct cluster cluster = *state_cluster(c->turn->state);
	const struct cluster_spec stored = cluster.spec;
	struct errmsg msg = { "" };
	const struct json *root;
	int unlock_key = read_rotate(c, "rotateManagerUnlockKey");

	if (unlock_key < 0 || check_version(c, "swarm", cluster.meta.version) < 0 ||
	    rotate_tokens(c, &cluster) < 0 || read_body(c, &root) < 0)
		return API_REPLIED;
	if (model_decode_request(c->turn->arena, &cluster_spec_table, root, &stored, &cluster.spec,
				 &msg) < 0)
		return fail_text(c, 400, INVALID_ARGUMENT, &msg);
	if (check_spec(c, &cluster.spec, &stored.labels) < 0)
		return API_REPLIED;
	keep_unnamed(&cluster.spec, &stored, root);
	if (migrate_is_held(c->turn->state) && cluster_holds_level(&cluster.spec))
		return fail(c, 503, "%s", level_rise_held(c->turn->state, c->turn->arena));
	if (deploy_routes_check_configs(c, &cluster.spec, NULL) < 0 ||
	    autonomous_check_swarm(c, &cluster.spec) < 0 ||
	    encryption_rules_check_swarm(c, &cluster.spec) < 0)
		return API_REPLIED;
	deploy_routes_choose_traefik(c, &cluster.spec);
	set_unlock_key(c, &cluster, unlock_key);
	if (cluster.spec.ca.force_rotate > stored.ca.force_rotate && rotate_root(c, &cluster) < 0)
		return API_REPLIED;
	c->deed.detail = describe_new_keys(state_cluster(c->turn->state), &cluster);
	audit_add_labels(c, &stored.labels, &cluster.spec.labels);
	txn_put(c->turn->txn, OBJECT_CLUSTER, &cluster);
	warnings_ignored(c, &cluster_spec_table, root);
	unapplied_swarm(c, &cluster.spec);
	return warnings_reply(c, 200, "");
}

/* ---- outside a swarm ---- */

/* Checks what a new swarm should be like. Returns 0, or -1 after replying with an error. */
static int check_wishes(struct call *c, struct swarm_entry *e)
{
	uint64_t bits = e->subnet_size ? e->subnet_size : 24, port = e->data_path_port;

	if (bits > 29)
		fail(c, 400, "subnet size is out of range: %llu", (unsigned long long)bits);
	else if (port && (port < 1024 || port > 49151))
		fail(c, 400, "Datapath port number is not in valid range (1024-49151) : %llu",
		     (unsigned long long)port);
	else if (port == TUNNEL_PORT || port == TUNNEL_VXLAN_PORT)
		fail(c, 400, "encrypted networks need port %u: choose another data path port",
		     (unsigned)port);
	else if (!allocate_pools_fit(&e->default_addr_pool, bits))
		fail(c, 400, "invalid address pool: must be an IPv4 prefix such as 10.0.0.0/8, "
		     "with room for a subnet of /%llu", (unsigned long long)bits);
	else if (e->auto_lock_managers && settings_of_swarm(&e->spec).is_autonomous)
		fail(c, 400, AUTONOMOUS_LOCKED ": choose one of them");
	else if (check_spec(c, &e->spec, NULL) == 0)
		return 0;
	return -1;
}

static enum api_outcome pass_to_driver(struct call *c, int status)
{
	effects_add(c->turn->fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = c->from, .status = status, .body = c->request->body };
	return API_REPLIED;
}

static enum api_outcome refuse_second(struct call *c)
{
	return fail(c, 503, API_IN_A_SWARM);
}

/* Docker's clients expect a refusal from a node that works. */
static int wants_repair(struct call *c)
{
	return http_query_bool(c->query, "repair") || c->api->config->error ||
	       c->api->config->lost_ms || (c->turn->state && !knows_leader(c->turn));
}

static enum api_outcome enter_swarm(struct call *c, enum api_outcome how)
{
	struct errmsg msg = { "" };
	const struct json *root;

	if (!is_outside(c) && how == API_JOIN && wants_repair(c))
		return pass_to_driver(c, API_REPAIR);
	if (!is_outside(c) && (how == API_JOIN || !c->turn->state))
		return refuse_second(c);
	c->turn->swarm = arena_new(c->turn->arena, sizeof(*c->turn->swarm));
	if (read_body(c, &root) < 0)
		return API_REPLIED;
	if (model_decode_request(c->turn->arena, &swarm_entry_table, root, NULL, c->turn->swarm,
				 &msg) < 0)
		return fail_text(c, 400, "", &msg);
	c->turn->swarm->auto_lock_managers |= c->turn->swarm->spec.encryption.auto_lock_managers;
	if (c->turn->swarm->force_new_cluster && how == API_INIT)
		return pass_to_driver(c, API_START_ALONE);	/* also for a restored folder */
	if (!is_outside(c))
		return refuse_second(c);
	if (how == API_INIT && check_wishes(c, c->turn->swarm) < 0)
		return API_REPLIED;
	return how;
}

enum api_outcome swarm_create(struct call *c)
{
	return enter_swarm(c, API_INIT);
}

enum api_outcome swarm_enter(struct call *c)
{
	return enter_swarm(c, API_JOIN);
}

int api_version_minor(int engines)
{
	int minor = engines - 100 * API_VERSION_MAJOR;

	return minor < API_VERSION_MINOR ? API_VERSION_MINOR :
	       minor > API_VERSION_MINOR_MAX ? API_VERSION_MINOR_MAX : minor;
}
