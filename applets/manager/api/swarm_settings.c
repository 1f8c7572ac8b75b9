/* /swarm: shows and changes the swarm's settings, join tokens and keys. Implements private.h. */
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
#include "applets/lib/model/initial_labels.h"
#include "applets/lib/routes/defaults.h"
#include "applets/lib/routes/traefik/acme.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"

enum {
	MEMBERS_MAX = 16 << 10,		/* a certificate and two tokens */
};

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

/* Creates a key if autolock is on without a key, or if the client asked for a new one; removes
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

int swarm_check_spec(struct call *c, struct cluster_spec *spec, const struct labels *stored)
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
	if (swarm_check_spec(c, &cluster.spec, &stored.labels) < 0)
		return API_REPLIED;
	keep_unnamed(&cluster.spec, &stored, root);
	if (migrate_is_held(c->turn->state) && cluster_holds_level(&cluster.spec))
		return fail(c, 503, "%s", level_rise_held(c->turn->state, c->turn->arena));
	if (deploy_routes_check_configs(c, &cluster.spec, NULL) < 0 ||
	    autonomous_check_swarm(c, &cluster.spec) < 0 ||
	    encryption_rules_check_swarm(c, &cluster.spec) < 0)
		return API_REPLIED;
	deploy_routes_choose_traefik(c, &cluster.spec);
	cluster.spec.labels =
		initial_labels_keep(c->turn->arena, cluster.spec.labels, &stored.labels);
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
