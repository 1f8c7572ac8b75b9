/* /networks: the swarm's networks, together with the engine's own. Implements the networks part of
 * private.h. */
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/unapplied.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/lib/routes/labelled.h"
#include "base/timefmt.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/engine/netview.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/interface.h"

/* The log entry contains the answer. A further request prunes the networks that do not fit. */
enum { PRUNED_TEXT_MAX = ENTRY_BODY_MAX - 2 * NAME_MAX_LEN };
enum { API_NETWORK_STATUS = 152 };	/* the version that has added Status */

/* ---- reading ---- */

static void put_filled_member(struct json_writer *w, const char *key, const char *text)
{
	if (text && *text)
		json_put_str(w, key, text);
}

static void write_ipam_config(struct json_writer *w, const struct ipam_config *config)
{
	json_open_object(w);
	put_filled_member(w, "Subnet", config->subnet);
	put_filled_member(w, "IPRange", config->ip_range);
	put_filled_member(w, "Gateway", config->gateway);
	if (config->auxiliary_addresses.count)
		model_write_labels(w, "AuxiliaryAddresses", &config->auxiliary_addresses);
	json_close_object(w);
}

static void write_ipam(struct json_writer *w, const struct ipam *ipam)
{
	json_put_object(w, "IPAM");
	json_put_str(w, "Driver", ipam->driver && *ipam->driver ? ipam->driver : "default");
	model_write_labels(w, "Options", &ipam->options);
	json_put_array(w, "Config");
	for (uint32_t i = 0; i < ipam->config.count; i++)
		write_ipam_config(w, LIST_AT(&ipam->config, struct ipam_config, i));
	json_close_array(w);
	json_close_object(w);
}

/* endpoint: as the engine lists it, but with Compose's name; or NULL. */
static void write_container(struct arena *a, struct json_writer *w, const struct task *t,
			    const struct network_attachment *n, const struct json *endpoint)
{
	const char *name = json_get(endpoint, "Name") ? json_text(a, endpoint, "Name") :
							task_name(a, t);

	json_put_object(w, t->status.container_status->container_id);
	json_put_str(w, "Name", task_is_attachment(t) ? t->service_name : name);
	json_put_str(w, "EndpointID", json_text(a, endpoint, "EndpointID"));
	json_put_str(w, "MacAddress", json_text(a, endpoint, "MacAddress"));
	json_put_str(w, "IPv4Address", n->addresses.count ? n->addresses.items[0] : "");
	json_put_str(w, "IPv6Address", n->addresses.count > 1 ? n->addresses.items[1] : "");
	json_close_object(w);
}

/* Returns the place of a living task in the network, or NULL. */
static const struct network_attachment *attachment_in(const struct task *t, const struct network *n)
{
	for (uint32_t i = 0; !task_is_dead(t) && i < t->networks_attachments.count; i++) {
		const struct network_attachment *in =
			LIST_AT(&t->networks_attachments, struct network_attachment, i);

		if (strcmp(in->network.id, n->meta.id) == 0)
			return in;
	}
	return NULL;
}

/* Returns the engine's answer to an inspection, if that is a bridge of the swarm; else NULL. */
static const struct json *inspected_bridge(struct call *c)
{
	const struct json *root;

	if (!slice_is(c->request->method, "GET") ||
	    json_parse(c->turn->arena, c->request->body, &root, NULL) < 0)
		return NULL;
	return json_get(json_get(root, "Labels"), LABEL_NETWORK_ID) ? root : NULL;
}

/* Writes the network's containers on this node, as Docker does. The engine knows before the state
 * that one has ended. */
static void write_containers(struct call *c, struct json_writer *w, const struct network *n)
{
	const struct json *running = json_get(inspected_bridge(c), "Containers");
	struct state_tasks it;
	const struct task *t;

	json_open_object(w);
	for (t = state_node_tasks(c->turn->state, c->api->config->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct container_status *status = t->status.container_status;
		const struct json *endpoint;

		if (!status || !status->container_id || !attachment_in(t, n))
			continue;
		endpoint = json_get(running, status->container_id);
		if (endpoint || !running)
			write_container(c->turn->arena, w, t, attachment_in(t, n), endpoint);
	}
	json_close_object(w);
}

/* Writes how many addresses each subnet has in use, and left for containers. */
static void write_network_status(struct call *c, struct json_writer *w, const struct network *n)
{
	const struct address_use use = allocate_use(c->turn->state, c->turn->arena, n);

	json_put_object(w, "Status");
	json_put_object(w, "IPAM");
	json_put_object(w, "Subnets");
	for (uint32_t i = 0; i < n->spec.ipam.config.count; i++) {
		json_put_object(w, LIST_AT(&n->spec.ipam.config, struct ipam_config, i)->subnet);
		json_put_u64(w, "IPsInUse", use.taken);
		json_put_u64(w, "DynamicIPsAvailable", use.free);
		json_close_object(w);
	}
	for (int i = 0; i < 3; i++)
		json_close_object(w);
}

static void put_bare_address(struct json_writer *w, const char *key, const char *with_prefix)
{
	struct slice rest = slice_of(with_prefix);

	json_put_slice(w, key, slice_cut(&rest, '/'));
}

static void write_service_tasks(struct call *c, struct json_writer *w, const struct service *s,
				const struct network *n)
{
	struct state_tasks it;

	json_open_array(w);
	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct network_attachment *in = attachment_in(t, n);
		const struct node *node = state_node(c->turn->state, t->node_id);

		if (!in || !in->addresses.count || !node || t->status.state != TASK_RUNNING)
			continue;
		json_open_object(w);
		json_put_str(w, "Name", task_name(c->turn->arena, t));
		put_bare_address(w, "EndpointIP", in->addresses.items[0]);
		json_put_object(w, "Info");
		json_put_str(w, "Host IP", node->status.addr);
		json_close_object(w);
		json_close_object(w);
	}
	json_close_array(w);
}

static int uses_network(const struct service *s, const struct network *n);

/* For ?verbose: the network's services, with their tasks on all nodes. */
static void write_network_services(struct call *c, struct json_writer *w, const struct network *n)
{
	json_put_object(w, "Services");
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);
		const struct virtual_ip *vips = s->endpoint.virtual_ips.items;
		const struct port_config *ports = s->endpoint.ports.items;

		if (!uses_network(s, n))
			continue;
		json_put_object(w, s->spec.name);
		for (uint32_t i = 0; i < s->endpoint.virtual_ips.count; i++) {
			if (strcmp(vips[i].network_id, n->meta.id) == 0)
				put_bare_address(w, "VIP", vips[i].addr);
		}
		json_put_array(w, "Ports");
		for (uint32_t i = 0; n->spec.ingress && i < s->endpoint.ports.count; i++)
			json_write_str(w, arena_printf(c->turn->arena, "Target: %d, Publish: %d",
				(int)ports[i].target_port, (int)ports[i].published_port));
		json_close_array(w);
		json_write_key(w, "Tasks");
		write_service_tasks(c, w, s, n);
		json_close_object(w);
	}
	json_close_object(w);
}

/* Docker's API has a special format for networks: flat, and with "Id". inspected: the call that
 * asks for this network's containers, too, or NULL. */
static void write_network(struct body *b, const struct network *n, struct call *inspected)
{
	struct json_writer *w = &b->w;
	char created[TIME_TEXT_MAX];

	time_format(n->meta.created_at, created);
	json_open_object(w);
	json_put_str(w, "Name", n->spec.name);
	json_put_str(w, "Id", n->meta.id);
	json_put_str(w, "Created", created);
	json_put_str(w, "Scope", "swarm");
	json_put_str(w, "Driver", n->spec.driver);
	json_put_bool(w, "EnableIPv4", 1);
	json_put_bool(w, "EnableIPv6", n->spec.enable_ipv6);
	write_ipam(w, &n->spec.ipam);
	json_put_bool(w, "Internal", n->spec.internal);
	json_put_bool(w, "Attachable", n->spec.attachable);
	json_put_bool(w, "Ingress", n->spec.ingress);
	json_put_object(w, "ConfigFrom");
	json_put_str(w, "Network", "");
	json_close_object(w);
	json_put_bool(w, "ConfigOnly", 0);
	json_write_key(w, "Containers");
	if (inspected)
		write_containers(inspected, w, n);
	else
		json_write_null(w);
	model_write_labels(w, "Options", &n->spec.options);
	model_write_labels(w, "Labels", &n->spec.labels);
	if (inspected && (!inspected->version || inspected->version >= API_NETWORK_STATUS))
		write_network_status(inspected, w, n);
	if (inspected && http_query_bool(inspected->query, "verbose"))
		write_network_services(inspected, w, n);
	json_close_object(w);
}

static int is_used(const struct state *state, const struct network *n);

static int is_network_listed(struct call *c, const struct network *n, const struct filters *f)
{
	return !n->pending_delete && filters_within(f, "name", n->spec.name) &&
	       filters_within(f, "id", n->meta.id) && filters_exact(f, "scope", "swarm") &&
	       filters_exact(f, "driver", n->spec.driver) && filters_exact(f, "type", "custom") &&
	       /* This reads every service. */
	       (!filters_have(f, "dangling") ||
		filters_truth(f, "dangling", !is_used(c->turn->state, n))) &&
	       filters_labels(f, "label", &n->spec.labels);
}

static void write_listed_network(struct call *c, struct body *b, const void *object,
				 const struct filters *f)
{
	if (is_network_listed(c, object, f))
		write_network(b, object, NULL);
}

/* Writes the engine's answer to the same request, without the bridges that our worker created for
 * the swarm's networks. */
static void write_engines(struct call *c, struct body *b)
{
	const struct json *root;

	if (json_parse(c->turn->arena, c->request->body, &root, NULL) < 0 ||
	    json_type(root) != JSON_ARRAY)
		return;
	for (const struct json *n = json_first(root); n; n = json_next(n)) {
		if (!json_get(json_get(n, "Labels"), LABEL_NETWORK_ID))
			json_write_node(&b->w, n);
	}
}

enum api_outcome network_list(struct call *c)
{
	static const char *const keys[] = {
		"name", "id", "label", "driver", "scope", "type", "dangling", NULL,
	};
	static const char *const types[] = { "builtin", "custom", NULL };
	struct listing *l;
	struct filters f;

	if (filters_read(c, keys, &f) < 0 || filters_check(c, &f, "type", types, 400) < 0 ||
	    filters_check(c, &f, "dangling", filters_truths, 400) < 0)
		return API_REPLIED;
	l = listing_objects(c, OBJECT_NETWORK, &f, write_listed_network);
	write_engines(c, &l->body);
	return listing_reply(c, l, (struct slice){ NULL, 0 });
}

/* Returns the swarm's network that the path names; NULL after replying with an error or passing the
 * request to the engine. */
static const struct network *find_swarm_network(struct call *c)
{
	struct errmsg msg = { "" };
	int status;
	const struct network *n = resolve(c, OBJECT_NETWORK, c->ref, &status, &msg);
	const struct json *bridge = n || status != 404 ? NULL : inspected_bridge(c);

	if (bridge)	/* the client has the engine's id or name */
		n = resolve(c, OBJECT_NETWORK, json_text(c->turn->arena, json_get(bridge, "Labels"),
							 LABEL_NETWORK_ID), &status, &msg);
	if (!n && status == 404)
		ask_engine_instead(c);
	else if (!n)
		fail_text(c, status, "", &msg);
	return n;
}

/* The engine's network as one of the swarm: its id is its name. */
static const struct network *engines_network(struct call *c)
{
	struct network *n = arena_new(c->turn->arena, sizeof(*n));

	n->meta.id = n->spec.name = c->ref;
	n->spec.driver = strcmp(c->ref, "none") == 0 ? "null" : c->ref;
	return n;
}

enum api_outcome network_inspect(struct call *c)
{
	const char *scope = query_text(c, "scope");
	const struct network *n;
	struct body b;

	if (*scope && strcmp(scope, "swarm") != 0)
		return ask_engine_instead(c);
	/* Before docker's client creates a service there, it asks so, and then sends this id. */
	if (*scope && network_is_engines(c->ref))
		n = engines_network(c);
	else
		n = *scope ? find_object(c, OBJECT_NETWORK) : find_swarm_network(c);
	if (!n)
		return API_REPLIED;
	body_begin(&b);
	write_network(&b, n, c);
	return body_send(c, 200, &b);
}

/* ---- creating ---- */

static int refuse_network(struct call *c, const char *what)
{
	fail(c, 501, UNIMPLEMENTED "%s", what);
	return -1;
}

/* Returns 1 if the engine should create the network: as in Docker, the default driver is
 * "bridge". */
static int is_left_to_engine(const struct network_spec *spec)
{
	return !(spec->driver && strcmp(spec->driver, "overlay") == 0) &&
	       !slice_is(slice_of(spec->scope), "swarm");
}

/* The engines would refuse another value only when a task starts, after the old one has gone. */
static int check_driver_modes(struct call *c, const struct network_spec *spec)
{
	static const struct {
		char key[16], values[32];
	} modes[] = {
		{ "macvlan_mode", "bridge, private, vepa, passthru" },
		{ "ipvlan_mode", "l2, l3, l3s" },
		{ "ipvlan_flag", "bridge, private, vepa" },
	};

	for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
		const char *value = labels_get(&spec->options, modes[i].key);
		struct slice rest = slice_of(modes[i].values);
		int is_valid = !value || !*value ||
			       !slice_has_prefix(slice_of(modes[i].key), spec->driver);

		while (!is_valid && rest.len)
			is_valid = slice_is(slice_trim(slice_cut(&rest, ',')), value);
		if (!is_valid) {
			fail(c, 400, "invalid %s \"%.32s\": use one of %s", modes[i].key, value,
			     modes[i].values);
			return -1;
		}
	}
	return 0;
}

/* Refuses unsupported options instead of ignoring them. */
static int check_network_options(struct call *c, const struct network_spec *spec)
{
	const int is_direct = interface_is_direct_driver(spec->driver);

	if (!is_direct && !slice_is(slice_of(spec->driver), "overlay")) {
		fail(c, 501, UNIMPLEMENTED "network driver \"%s\" is not supported for networks "
		     "of the swarm: use overlay, macvlan or ipvlan",
		     spec->driver ? spec->driver : "");
		return -1;
	}
	if (is_direct && (spec->ingress ||
			  !slice_of(labels_get(&spec->options, INTERFACE_PARENT_OPTION)).len))
		return refuse_network(c, "a macvlan or ipvlan network needs the option parent, "
				      "and cannot be the ingress network");
	if (spec->scope && *spec->scope && strcmp(spec->scope, "swarm") != 0)
		return refuse_network(c, "only networks of scope swarm can be created here");
	if (spec->config_only || slice_of(spec->config_from.network).len)
		return refuse_network(c, "configuration-only networks are not supported");
	if (labels_get(&spec->options, NETWORK_MTU_OPTION) && !network_mtu(spec))
		return refuse_network(c, NETWORK_MTU_OPTION " must be a number from 576 to 65000");
	if (spec->ipam.driver && *spec->ipam.driver && strcmp(spec->ipam.driver, "default") != 0)
		return refuse_network(c, "IPAM drivers other than default are not supported");
	return check_driver_modes(c, spec);
}

static int check_name_free(struct call *c, const struct network_spec *spec)
{
	static const char *const engines[] = { "bridge", "host", "none" };
	int taken = state_find_name(c->turn->state, OBJECT_NETWORK, spec->name) != NULL;
	const struct network *ingress = ingress_network(c->turn->state);

	for (size_t i = 0; i < sizeof(engines) / sizeof(engines[0]); i++)
		taken |= strcmp(spec->name, engines[i]) == 0;
	if (taken || http_query_bool(c->query, NETVIEW_NAME_TAKEN)) {
		fail(c, 409, "network with name %s already exists", spec->name);
		return -1;
	}
	if (spec->ingress && ingress) {
		fail(c, 409, ALREADY_EXISTS "ingress network (%s) is already present",
		     ingress->meta.id);
		return -1;
	}
	return 0;
}

static int read_network_spec(struct call *c, struct network_spec *spec)
{
	struct errmsg msg = { "" };
	const struct json *root;
	int status;

	if (read_body(c, &root) < 0)
		return -1;
	if (model_decode_request(c->turn->arena, &network_spec_table, root, NULL, spec, &msg) < 0) {
		fail_text(c, 400, INVALID_ARGUMENT, &msg);
		return -1;
	}
	if (!spec->name || !*spec->name) {	/* the engines answer that with 500 */
		fail_text(c, validate_name(spec->name, &msg), "", &msg);
		return -1;
	}
	if (is_left_to_engine(spec)) {
		/* The engine needs a swarm network's name for its bridge. */
		if (!c->turn->state || network_is_engines(spec->name) ||
		    check_name_free(c, spec) == 0)
			ask_engine_instead(c);
		return -1;
	}
	if (!c->turn->state) {
		fail(c, 403, "Cannot create a multi-host network from a worker node. Please create "
		     "the network from a manager node.");
		return -1;
	}
	if (spec->enable_ipv4 && !*spec->enable_ipv4)
		return refuse_network(c, "IPv4 cannot be disabled in a Swarm scoped network");
	status = validate_name(spec->name, &msg);
	if (status) {
		fail_text(c, status, "", &msg);
		return -1;
	}
	if (check_network_options(c, spec) < 0 || check_name_free(c, spec) < 0)
		return -1;
	warnings_ignored(c, &network_spec_table, root);
	unapplied_network(c, spec);
	spec->extra = (struct slice){ NULL, 0 };
	return 0;
}

static int give_subnet(struct call *c, struct network_spec *spec)
{
	struct errmsg msg = { "" };
	int err = allocate_subnet(c->turn->state, state_cluster(c->turn->state), c->turn->arena,
				  spec, &msg);

	if (err == ERR_LIMIT)
		fail_text(c, 500, "rpc error: code = ResourceExhausted desc = ", &msg);
	else if (err < 0)
		fail_text(c, 400, INVALID_ARGUMENT, &msg);
	return err < 0 ? -1 : 0;
}

enum api_outcome network_create(struct call *c)
{
	struct network network = { 0 };
	char id[ID_LEN + 1];

	if (read_network_spec(c, &network.spec) < 0 || give_subnet(c, &network.spec) < 0)
		return API_REPLIED;
	id_new(c->turn->rng, id);
	network.meta.id = id;
	network.is_made_for_tunnel = encryption_is_on(state_cluster(c->turn->state));
	audit_about(c, OBJECT_NETWORK, &network);
	txn_put(c->turn->txn, OBJECT_NETWORK, &network);
	return reply_later(c, 201, arena_printf(c->turn->arena, "{\"Id\":\"%s\",\"Warning\":%s}\n",
						id, warnings_line(c)));
}

/* ---- removing ---- */

static int service_names_network(const struct service_spec *spec, const struct network *n)
{
	const struct list *targets = &spec->task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		if (strcmp(LIST_AT(targets, struct network_target, i)->target, n->meta.id) == 0)
			return 1;
	}
	return 0;
}

/* Also checks the last good spec while an update may still be rolled back. */
static int uses_network(const struct service *s, const struct network *n)
{
	int state = s->update_status ? s->update_status->state : UPDATE_NONE;

	if (n->spec.ingress)
		return ingress_is_needed(&s->endpoint) || labelled_needs_ingress(s);
	return service_names_network(&s->spec, n) ||
	       (state == UPDATE_UPDATING && s->previous_spec &&
		service_names_network(retained_specs_fallback(s), n));
}

static const struct service *find_user(const struct state *state, const struct network *n)
{
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (uses_network(s, n))
			return s;
	}
	return NULL;
}

static int is_used(const struct state *state, const struct network *n)
{
	return find_user(state, n) != NULL;
}

/* Names the container: no list shows its task. */
static enum api_outcome refuse_attached(struct call *c, const struct network *n,
					const struct task *task)
{
	const struct node *node = state_node(c->turn->state, task->node_id);

	return fail(c, 400, FAILED_PRECONDITION "network %s is in use by container %s on node %s: "
		    "remove it, or disconnect it", n->spec.name, task->service_name,
		    node && node->description.hostname ? node->description.hostname :
							 task->node_id);
}

enum api_outcome network_remove(struct call *c)
{
	const struct network *stored = find_swarm_network(c);
	const struct service *user;
	const struct task *task;
	struct network network;

	if (!stored)
		return API_REPLIED;
	audit_about(c, OBJECT_NETWORK, stored);
	user = find_user(c->turn->state, stored);
	if (user && stored->spec.ingress)
		return fail(c, 400, FAILED_PRECONDITION "ingress network cannot be removed because "
			    "service %s depends on it", user->meta.id);
	if (user)
		return fail(c, 400, FAILED_PRECONDITION "network %s is in use by service %s",
			    stored->meta.id, user->meta.id);
	/* A running update will remove this task from the network, but has not reached it yet. A
	 * new network with the same name would wait for this task, and the update for the new
	 * network. */
	task = network_task(c->turn->state, stored->meta.id, query_text(c, NETVIEW_UNATTACHED));
	if (task && task_is_attachment(task))
		return refuse_attached(c, stored, task);
	if (task)
		return fail(c, 400, FAILED_PRECONDITION "network %s is in use by task %s",
			    stored->meta.id, task->meta.id);
	network = *stored;
	network.pending_delete = 1;
	txn_put(c->turn->txn, OBJECT_NETWORK, &network);
	return reply_later(c, 204, NULL);
}

/* Reads the filter until: a duration before now, Unix seconds, or a time. Returns 0, or -1 after
 * replying with an error. */
static int read_until(struct call *c, const struct filters *f, int64_t *ns)
{
	for (uint32_t i = 0; i < f->count; i++) {
		struct slice text = slice_of(f->items[i].value);

		if (strcmp(f->items[i].key, "until") != 0 || slice_to_fixed(text, 9, ns) == 0 ||
		    time_parse(text, ns) == 0)
			continue;
		if (duration_parse(text, ns) < 0) {
			fail(c, 400,
			     "until: \"%s\" is not a time such as 2026-01-02T13:23:37Z or 42m",
			     text.data);
			return -1;
		}
		*ns = c->turn->wall_ns - *ns;
	}
	return 0;
}

/* Writes what the engine has pruned, without our workers' bridges, which return when needed. */
static void write_pruned_by_engine(struct call *c, struct body *b)
{
	const struct network *ingress = ingress_network(c->turn->state);
	struct arena *a = c->turn->arena;
	const struct json *n = NULL;

	(void)json_parse(a, c->request->body, &n, NULL);	/* else it has pruned nothing */
	for (n = json_first(json_get(n, "NetworksDeleted")); n; n = json_next(n)) {
		const char *name = arena_str(a, json_string(n));

		if (b->text.len + strlen(name) < PRUNED_TEXT_MAX &&
		    !state_find_name(c->turn->state, OBJECT_NETWORK, name) &&
		    !(ingress && strcmp(name, bridge_name(a, ingress)) == 0))
			json_write_str(&b->w, name);
	}
}

enum api_outcome network_prune(struct call *c)
{
	static const char *const keys[] = { "label", "label!", "until", NULL };
	const struct state *state = c->turn->state;
	int64_t until_ns = INT64_MAX;
	struct filters f;
	struct body b;

	if (filters_read(c, keys, &f) < 0 || read_until(c, &f, &until_ns) < 0)
		return API_REPLIED;
	body_begin(&b);
	json_open_object(&b.w);
	json_put_array(&b.w, "NetworksDeleted");
	write_pruned_by_engine(c, &b);
	for (struct map_entry *e = state_first(state, OBJECT_NETWORK);
	     e && b.text.len < PRUNED_TEXT_MAX && txn_has_room(c->turn->txn, 1); e = map_next(e)) {
		struct network n = *(const struct network *)state_entry(e);

		if (n.pending_delete || n.spec.ingress || n.meta.created_at > until_ns ||
		    !filters_labels(&f, "label", &n.spec.labels) ||
		    (filters_have(&f, "label!") && filters_labels(&f, "label!", &n.spec.labels)) ||
		    is_used(state, &n) || network_task(state, n.meta.id, ""))
			continue;
		n.pending_delete = 1;
		txn_put(c->turn->txn, OBJECT_NETWORK, &n);
		json_write_str(&b.w, n.spec.name);
		audit_add_detail(c, n.spec.name);
	}
	json_close_array(&b.w);
	json_close_object(&b.w);
	return c->turn->txn->count ? body_later(c, 200, &b) : body_send(c, 200, &b);
}
