/* Implements netview.h. A container's networks and a network's events are recognised by the
 * bridge's name, a network itself by its label. */
#include "applets/daemon/api/netview.h"
#include <string.h>
#include "applets/daemon/api/nameview.h"
#include "base/id.h"
#include "base/map.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/bridge.h"
#include "docker/docker.h"
#include "applets/lib/engine/project_labels.h"
#include "http/url.h"

enum { SHORT_ID_BYTES = 12 }; /* as "docker network ls" prints ids */

struct view_request {
	enum netview_kind kind;
	struct slice path, query; /* the path is normalised, and includes the API version */
	struct slice bare; /* the path without its version */
	/* the path's segment with the container's or network's name or id, still URL-encoded */
	struct slice part;
};

/* Splits a request's target, and finds its kind as if the method were GET. */
static struct view_request read_view_request(struct arena *a, struct slice target)
{
	static const char *const patterns[] = {
		[NETVIEW_CONTAINER] = "/containers/{}/json",
		[NETVIEW_CONTAINERS] = "/containers/json",
		[NETVIEW_NETWORK] = "/networks/{}",
		[NETVIEW_NETWORKS] = "/networks",
		[NETVIEW_EVENTS] = "/events",
	};
	struct view_request r = { .kind = NETVIEW_NONE };
	struct http_url url;

	if (http_url_split(target, &url) < 0 || http_path_normal(a, url.path, &r.path) < 0)
		return r;
	r.query = url.query;
	r.bare = r.path;
	(void)http_path_version(&r.bare); /* only strips the version */
	for (int kind = NETVIEW_CONTAINER; !r.kind && kind <= NETVIEW_EVENTS; kind++) {
		if (http_path_match(r.bare, patterns[kind], &r.part))
			r.kind = (enum netview_kind)kind;
	}
	return r;
}

enum netview_kind netview_kind(struct slice method, struct slice target)
{
	struct arena a;

	if (!slice_is(method, "GET"))
		return NETVIEW_NONE;
	arena_init(&a);
	enum netview_kind kind = read_view_request(&a, target).kind;

	arena_done(&a);
	return kind;
}

static const char *name_in_swarm(const struct netview_network *n)
{
	return n->spec ? n->spec->spec.name : n->bridge;
}

/* Finds a swarm network by its name, or by at least the first 12 characters of its id. Returns NULL
 * if there is no match. */
static const struct netview_network *find_by_reference(const struct netview *v, struct slice text)
{
	const struct netview_network *all = v->networks.items;

	for (uint32_t i = 0; i < v->networks.count; i++) {
		if (!all[i].is_gone &&
		    (slice_is(text, name_in_swarm(&all[i])) ||
		     (text.len >= SHORT_ID_BYTES &&
		      slice_has_prefix(slice_of(all[i].id), arena_str(v->arena, text)))))
			return &all[i];
	}
	return NULL;
}

static const struct netview_network *find_by_bridge(const struct netview *v, struct slice name,
						    int may_be_gone)
{
	const struct netview_network *all = v->networks.items;

	for (uint32_t i = 0; i < v->networks.count; i++) {
		if ((may_be_gone || !all[i].is_gone) && slice_is(name, all[i].bridge))
			return &all[i];
	}
	return NULL;
}

/* ---- JSON ---- */

struct view_text {
	struct buf bytes;
	struct json_writer w;
};

static struct json_writer *begin_view_text(struct view_text *t)
{
	buf_init(&t->bytes, (size_t)2 * JSON_TEXT_MAX);
	json_begin(&t->w, &t->bytes);
	return &t->w;
}

static struct slice end_view_text(struct arena *a, struct view_text *t)
{
	struct slice text = arena_copy(a, buf_slice(&t->bytes));

	buf_done(&t->bytes);
	return text;
}

/* Writes the key of a member, and its value unless the key is `changed`. Returns true if the caller
 * must write the value. */
static bool copy_unless(struct json_writer *w, const struct json *member, const char *changed)
{
	json_write_key_slice(w, json_key(member));
	if (slice_is(json_key(member), changed))
		return true;
	json_write_node(w, member);
	return false;
}

/* ---- requests ---- */

struct slice netview_filters(struct arena *a, struct slice target)
{
	struct slice text = SLICE("");

	/* without the parameter, `text` stays empty */
	(void)http_query_find(read_view_request(a, target).query, "filters", a, &text);
	return text;
}

/* Returns the object of ?filters=, or NULL. */
static const struct json *filters_of_target(struct arena *a, struct slice target)
{
	const struct json *filters = NULL;

	if (json_parse(a, netview_filters(a, target), &filters, NULL) < 0)
		return NULL;
	return json_type(filters) == JSON_OBJECT ? filters : NULL;
}

/* Returns one value of a Docker filter. A filter is a JSON list of its values, or an object with
 * the values as keys. */
static struct slice value_of_filter(const struct json *filter, const struct json *element)
{
	return json_type(filter) == JSON_ARRAY ? json_string(element) : json_key(element);
}

/* Returns the filters, with each swarm network in the filter `network` replaced by its bridge's
 * name. Returns an empty slice if they mention no swarm network. */
static struct slice filters_with_bridges(const struct netview *v, const struct json *filters)
{
	const struct json *wanted = json_get(filters, "network");
	struct view_text t;
	struct json_writer *w = begin_view_text(&t);
	int is_changed = 0;

	docker_open_copy(w, filters, (const char *const[]){ "network", NULL });
	json_write_key(w, "network");
	/* Keep the filter's form, a list or an object, because the engine refuses a mixture of
	 * both. */
	(json_type(wanted) == JSON_ARRAY ? json_open_array : json_open_object)(w);
	for (const struct json *e = json_first(wanted); e; e = json_next(e)) {
		struct slice value = value_of_filter(wanted, e);
		const struct netview_network *n = find_by_reference(v, value);

		is_changed |= n != NULL;
		value = n ? slice_of(n->bridge) : value;
		if (json_type(wanted) == JSON_ARRAY) {
			json_write_string(w, value);
		} else {
			json_write_key_slice(w, value);
			json_write_node(w, e);
		}
	}
	(json_type(wanted) == JSON_ARRAY ? json_close_array : json_close_object)(w);
	json_close_object(w);
	struct slice text = end_view_text(v->arena, &t);

	return is_changed ? text : SLICE("");
}

static struct slice filters_without_identity(struct arena *a, const struct json *filters)
{
	struct view_text t;

	docker_open_copy(begin_view_text(&t), filters,
			 (const char *const[]){ "id", "driver", "scope", NULL });
	json_close_object(&t.w);
	return end_view_text(a, &t);
}

/* Returns the target with the parameter set to `value`, or removed if `value` is empty. */
static struct slice target_with(struct arena *a, const struct view_request *r, const char *name,
				struct slice value)
{
	struct view_text t;
	char separator = '?';

	(void)begin_view_text(&t); /* only t.bytes is needed, and not the JSON writer */
	buf_add_slice(&t.bytes, r->path);
	for (struct slice rest = r->query; rest.len;) {
		struct slice parameter = slice_cut(&rest, '&');
		struct slice its_value = parameter;

		if (slice_is(slice_cut(&its_value, '='), name))
			continue;
		buf_printf(&t.bytes, "%c%.*s", separator, SLICE_ARGS(parameter));
		separator = '&';
	}
	if (value.len) {
		buf_printf(&t.bytes, "%c%s=", separator, name);
		http_url_encode(&t.bytes, value);
	}
	return end_view_text(a, &t);
}

static void name_other_network(struct arena *a, struct view_request *r, const char *name)
{
	r->path = slice_of(arena_printf(a, "%.*s/networks/%s", (int)(r->path.len - r->bare.len),
					r->path.data, docker_escape(a, name)));
}

struct slice netview_whole_id(const struct netview *v, struct slice target)
{
	const struct netview_network *all = v->networks.items;
	struct view_request r = read_view_request(v->arena, target);
	const char *id = NULL;
	int matches = 0;

	if (r.kind != NETVIEW_NETWORK || r.part.len >= SHORT_ID_BYTES)
		return SLICE("");
	for (uint32_t i = 0; i < v->networks.count; i++) {
		if (all[i].is_gone ||
		    !slice_has_prefix(slice_of(all[i].id), arena_str(v->arena, r.part)))
			continue;
		id = all[i].id;
		matches++;
	}
	if (matches != 1 || slice_is(r.part, id))
		return SLICE("");
	name_other_network(v->arena, &r, id);
	return slice_of(
		arena_printf(v->arena, "%.*s?%.*s", SLICE_ARGS(r.path), SLICE_ARGS(r.query)));
}

struct slice netview_target(const struct netview *v, struct slice target)
{
	struct arena *a = v->arena;
	struct view_request r = read_view_request(a, target);
	const struct json *filters = filters_of_target(a, target);
	struct slice changed = { NULL, 0 };

	if (r.kind == NETVIEW_NETWORK) {
		const struct netview_network *n = find_by_reference(v, r.part);

		if (n)
			name_other_network(a, &r, n->bridge);
		return target_with(a, &r, "scope", changed);
	}
	if (r.kind == NETVIEW_NETWORKS && filters)
		changed = filters_without_identity(a, filters);
	else if (json_get(filters, "network"))
		changed = filters_with_bridges(v, filters);
	changed = nameview_filters(v, r.kind, changed.len ? changed : netview_filters(a, target));
	if (slice_equal(changed, netview_filters(a, target)))
		return target;
	return target_with(a, &r, "filters", changed);
}

/* ---- containers ---- */

static struct strings aliases_in_view(const struct netview *v, const struct json *container,
				      const struct netview_network *n)
{
	const struct netview_aliases *all = v->aliases.items;

	for (uint32_t i = 0; i < v->aliases.count; i++) {
		if (slice_is(json_string(json_get(container, "Id")), all[i].container) &&
		    strcmp(all[i].network_id, n->id) == 0)
			return all[i].aliases;
	}
	return (struct strings){ NULL, 0 };
}

/* Writes a JSON list of the aliases in `ours`, followed by those of the engine's `names` that
 * `ours` lacks. */
static void write_with_aliases(struct arena *a, struct json_writer *w, const struct json *names,
			       const struct strings *ours)
{
	json_open_array(w);
	for (uint32_t i = 0; i < ours->count; i++)
		json_write_str(w, ours->items[i]);
	for (const struct json *e = json_first(names); e; e = json_next(e)) {
		if (!strings_have(ours, arena_str(a, json_string(e))))
			json_write_node(w, e);
	}
	json_close_array(w);
}

static void write_viewed_endpoint(const struct netview *v, struct json_writer *w,
				  const struct json *container, const struct json *endpoint)
{
	const struct netview_network *n = find_by_bridge(v, json_key(endpoint), 0);

	json_write_key_slice(w, n ? slice_of(name_in_swarm(n)) : json_key(endpoint));
	if (!n || json_type(endpoint) != JSON_OBJECT) {
		json_write_node(w, endpoint);
		return;
	}
	const struct strings aliases = aliases_in_view(v, container, n);

	json_open_object(w);
	for (const struct json *m = json_first(endpoint); m; m = json_next(m)) {
		if (aliases.count &&
		    (slice_is(json_key(m), "Aliases") || slice_is(json_key(m), "DNSNames"))) {
			json_write_key_slice(w, json_key(m));
			write_with_aliases(v->arena, w, m, &aliases);
		} else if (copy_unless(w, m, "NetworkID")) {
			json_write_str(w, n->id);
		}
	}
	json_close_object(w);
}

/* Returns the ports that the swarm publishes for a project's container. */
static struct netmap find_published_ports(const struct netview *v, const struct json *container)
{
	const struct json *config = json_get(container, "Config");
	const struct json *labels = json_get(config ? config : container, "Labels");
	const struct json *state = json_get(container, "State");
	const char *text = labels_get(&v->records, json_text(v->arena, labels, LABEL_SERVICE_ID));
	struct netmap map = { 0 };

	if (text && json_get(labels, PROJECT_PORTS_LABEL) &&
	    (slice_is(json_string(state), "running") || json_is_true(json_get(state, "Running"))))
		(void)netmap_parse(v->arena, slice_of(text), &map, NULL); /* on failure, no ports */
	return map;
}

static uint16_t target_of_port(const struct netmap_port *p)
{
	return p->backend_count ? p->backends->port : p->target;
}

static const char *protocol_of_port(const struct netmap_port *p)
{
	return p->protocol == NETMAP_UDP ? "udp" : "tcp";
}

static void put_port_address(struct json_writer *w, const char *key, const struct netmap_port *p)
{
	char text[IP_TEXT_MAX];
	const char *all = p->only == IP_ONLY_V6 ? "::" : "0.0.0.0";

	json_put_str(w, key, ip_is_set(p->address) ? ip_format(p->address, text) : all);
}

/* Returns the first port from `from` on that leads to this port of the container, or NULL. */
static const struct netmap_port *find_port_to(const struct netmap *map,
					      const struct netmap_port *from, uint64_t target,
					      struct slice protocol)
{
	for (const struct netmap_port *p = from; p < map->ports + map->port_count; p++) {
		if (target_of_port(p) == target && slice_is(protocol, protocol_of_port(p)))
			return p;
	}
	return NULL;
}

/* Writes the Ports of a container in a list: the engine's ports (`own`) and the swarm's. */
static void write_listed_ports(struct json_writer *w, const struct json *own,
			       const struct netmap *map)
{
	json_open_array(w);
	for (const struct json *e = json_first(own); e; e = json_next(e)) {
		uint64_t target = 0;

		/* without a valid port, `target` stays 0 */
		(void)json_to_u64(json_get(e, "PrivatePort"), &target);
		if (json_get(e, "PublicPort") ||
		    !find_port_to(map, map->ports, target, json_string(json_get(e, "Type"))))
			json_write_node(w, e);
	}
	for (const struct netmap_port *p = map->ports; p < map->ports + map->port_count; p++) {
		json_open_object(w);
		put_port_address(w, "IP", p);
		json_put_u64(w, "PrivatePort", target_of_port(p));
		json_put_u64(w, "PublicPort", p->published);
		json_put_str(w, "Type", protocol_of_port(p));
		json_close_object(w);
	}
	json_close_array(w);
}

/* Writes the engine's bindings (`own`) of a container's port, and then the swarm's published ports
 * that lead to it, from `first` on. */
static void write_port_bindings(struct arena *a, struct json_writer *w, const struct json *own,
				const struct netmap *map, const struct netmap_port *first)
{
	json_open_array(w);
	for (const struct json *e = json_first(own); e; e = json_next(e))
		json_write_node(w, e);
	for (const struct netmap_port *p = first; p;
	     p = find_port_to(map, p + 1, target_of_port(p), slice_of(protocol_of_port(p)))) {
		json_open_object(w);
		put_port_address(w, "HostIp", p);
		json_put_str(w, "HostPort", arena_printf(a, "%u", p->published));
		json_close_object(w);
	}
	json_close_array(w);
}

/* Writes NetworkSettings.Ports if has_bindings is set, and otherwise Config.ExposedPorts. `own` is
 * the engine's value. */
static void write_port_members(struct arena *a, struct json_writer *w, const struct json *own,
			       const struct netmap *map, int has_bindings)
{
	struct map firsts; /* "80/tcp" -> struct netmap_port */

	map_init(&firsts);
	for (uint32_t i = map->port_count; i-- > 0;) {
		struct netmap_port *p = &map->ports[i];

		map_set(&firsts,
			slice_of(arena_printf(a, "%u/%s", target_of_port(p), protocol_of_port(p))),
			p);
	}
	json_open_object(w);
	for (const struct json *e = json_first(own); e; e = json_next(e)) {
		if (map_find(&firsts, json_key(e)))
			continue;
		json_put_member(w, e);
	}
	for (struct map_entry *e = map_first(&firsts); e; e = map_next(e)) {
		json_write_key_slice(w, e->key);
		if (has_bindings)
			write_port_bindings(a, w, json_get(own, e->key.data), map, e->value);
		else
			json_write_raw(w, SLICE("{}"));
	}
	json_close_object(w);
	map_done(&firsts);
}

/* Returns 1 for the ingress network if it is hidden from a container with these networks. Without
 * managers, a node may know only its bridges' names, so the name's prefix then decides. */
static int is_hidden_network(const struct netview *v, const struct json *networks,
			     struct slice name)
{
	const struct netview_network *n = find_by_bridge(v, name, 0);

	if (!n || v->is_ingress_open || json_count(networks) < 2)
		return 0;
	return n->spec ? n->spec->spec.ingress : slice_has_prefix(name, BRIDGE_INGRESS_PREFIX);
}

static void write_viewed_host(const struct netview *v, struct json_writer *w,
			      const struct json *host, const struct json *networks)
{
	struct slice mode = json_string(json_get(host, "NetworkMode"));

	for (const struct json *e = json_first(networks); e && is_hidden_network(v, networks, mode);
	     e = json_next(e))
		mode = json_key(e);
	const struct netview_network *n = find_by_bridge(v, mode, 0);

	docker_open_copy(w, host, (const char *const[]){ "NetworkMode", NULL });
	json_put_slice(w, "NetworkMode", n ? slice_of(name_in_swarm(n)) : mode);
	json_close_object(w);
}

static void write_viewed_settings(const struct netview *v, struct json_writer *w,
				  const struct json *container, const struct netmap *ports)
{
	const struct json *settings = json_get(container, "NetworkSettings");
	const struct json *networks = json_get(settings, "Networks");
	const int has_ports = ports->port_count && json_get(container, "Config");

	docker_open_copy(w, settings,
			 (const char *const[]){ "Networks", has_ports ? "Ports" : NULL, NULL });
	if (has_ports) {
		json_write_key(w, "Ports");
		write_port_members(v->arena, w, json_get(settings, "Ports"), ports, 1);
	}
	json_put_object(w, "Networks");
	for (const struct json *e = json_first(networks); e; e = json_next(e)) {
		if (!is_hidden_network(v, networks, json_key(e)))
			write_viewed_endpoint(v, w, container, e);
	}
	json_close_object(w);
	json_close_object(w);
}

static void write_viewed_container(const struct netview *v, struct json_writer *w,
				   const struct json *container)
{
	const struct json *networks = json_get(json_get(container, "NetworkSettings"), "Networks");

	if (!json_first(networks)) {
		json_write_node(w, container);
		return;
	}
	const struct netmap ports = find_published_ports(v, container);

	json_open_object(w);
	for (const struct json *m = json_first(container); m; m = json_next(m)) {
		json_write_key_slice(w, json_key(m));
		if (slice_is(json_key(m), "NetworkSettings")) {
			write_viewed_settings(v, w, container, &ports);
		} else if (slice_is(json_key(m), "HostConfig") && json_get(m, "NetworkMode")) {
			write_viewed_host(v, w, m, networks);
		} else if (ports.port_count && slice_is(json_key(m), "Ports")) {
			write_listed_ports(w, m, &ports);
		} else if (ports.port_count && slice_is(json_key(m), "Config")) {
			docker_open_copy(w, m, (const char *const[]){ "ExposedPorts", NULL });
			json_write_key(w, "ExposedPorts");
			write_port_members(v->arena, w, json_get(m, "ExposedPorts"), &ports, 0);
			json_close_object(w);
		} else {
			json_write_node(w, m);
		}
	}
	json_close_object(w);
}

/* ---- networks ---- */

/* Returns the swarm's id in the label of an engine's network; empty for a local network. */
static struct slice id_in_label(const struct json *network)
{
	return json_string(json_get(json_get(network, "Labels"), LABEL_NETWORK_ID));
}

/* Returns the id of the swarm's network that the engine's network represents now. */
static struct slice id_in_swarm(const struct netview *v, const struct json *network)
{
	const struct netview_network *n =
		find_by_bridge(v, json_string(json_get(network, "Name")), 0);
	const struct slice label = id_in_label(network);

	return n && n->made_for && slice_is(label, n->made_for) ? slice_of(n->id) : label;
}

static void write_network_spec(struct json_writer *w, const struct network_spec *spec)
{
	json_put_str(w, "Name", spec->name);
	json_put_bool(w, "Attachable", spec->attachable);
	json_put_bool(w, "Ingress", spec->ingress);
	json_write_key(w, "IPAM");
	model_encode(w, &ipam_table, MODEL_API, &spec->ipam);
	model_write_labels(w, "Options", &spec->options);
	model_write_labels(w, "Labels", &spec->labels);
}

static struct slice driver_of_network(const struct json *network)
{
	struct slice driver = json_string(json_get(network, "Driver"));

	return id_in_label(network).len && !slice_is(driver, "macvlan") &&
			       !slice_is(driver, "ipvlan") ?
		       SLICE("overlay") :
		       driver;
}

static void put_ipv4_member(struct json_writer *w, const char *key, uint32_t address)
{
	char text[IPV4_TEXT_MAX];

	ipv4_format(address, text);
	json_put_str(w, key, text);
}

static void write_serving_task(struct json_writer *w, const struct netmap_task *t)
{
	char text[IP_TEXT_MAX];

	json_open_object(w);
	json_put_str(w, "Name", t->name_count ? t->names[0] : t->id);
	put_ipv4_member(w, "EndpointIP", t->address);
	if (t->node)
		json_printf(w, "'Info':{'Host IP':%s}",
			    ip_format(netmap_main_address(t->node), text));
	json_close_object(w);
}

/* Writes a service from its record in the netmap, the routing table that the leader sends. Skips a
 * container outside any service, which also has a record, under the id of its only task. */
static void write_recorded_service(struct arena *a, struct json_writer *w, const struct netmap *map,
				   const struct netmap_network *n)
{
	const struct netmap_service *s = n->services;

	if (!n->service_count || (s->task_count && strcmp(s->tasks->id, map->id) == 0))
		return;
	json_put_object(w, s->name);
	if (s->vip)
		put_ipv4_member(w, "VIP", s->vip);
	json_put_array(w, "Ports");
	for (uint32_t i = 0; n->ingress && i < map->port_count; i++)
		json_write_str(w, arena_printf(a, "Target: %d, Publish: %d",
					       target_of_port(&map->ports[i]),
					       map->ports[i].published));
	json_close_array(w);
	json_put_array(w, "Tasks");
	for (uint32_t i = 0; i < s->task_count; i++)
		if (!s->tasks[i].closed)
			write_serving_task(w, &s->tasks[i]);
	json_close_array(w);
	json_close_object(w);
}

/* For ?verbose: the network's services, with their serving tasks on all nodes. */
static void write_recorded_services(const struct netview *v, struct json_writer *w, const char *id)
{
	json_put_object(w, "Services");
	for (uint32_t i = 0; i < v->records.count; i++) {
		const char *text = v->records.items[i].value;
		struct netmap map;

		if (!strstr(text, id) || netmap_parse(v->arena, slice_of(text), &map, NULL) < 0)
			continue;
		for (uint32_t k = 0; k < map.network_count; k++)
			if (strcmp(map.networks[k].id, id) == 0)
				write_recorded_service(v->arena, w, &map, &map.networks[k]);
	}
	json_close_object(w);
}

static void write_viewed_network(const struct netview *v, struct json_writer *w,
				 const struct json *network, int is_verbose)
{
	/* Status is dropped, because the engine counts only its own addresses. The members from
	 * "Name" on are replaced only if the network's spec is known. */
	const char *replaced[] = { "Id",      "Scope", "Driver",  "Status", "Name", "Attachable",
				   "Ingress", "IPAM",  "Options", "Labels", NULL };
	const struct netview_network *n =
		find_by_bridge(v, json_string(json_get(network, "Name")), 0);
	const struct slice id = id_in_swarm(v, network);
	const struct network *known = n && slice_is(id, n->id) ? n->spec : NULL;

	if (!id_in_label(network).len) {
		json_write_node(w, network);
		return;
	}
	if (!known)
		replaced[4] = NULL;
	docker_open_copy(w, network, replaced);
	json_put_slice(w, "Id", id);
	json_put_str(w, "Scope", "swarm");
	json_put_slice(w, "Driver", driver_of_network(network));
	if (known)
		write_network_spec(w, &known->spec);
	if (is_verbose)
		write_recorded_services(v, w, arena_str(v->arena, id));
	json_close_object(w);
}

/* Returns true if the filter is absent, or if one of its values equals the text. With may_be_part,
 * a substring of the text also matches. */
static bool fits_filter(const struct json *filter, struct slice text, int may_be_part)
{
	for (const struct json *e = json_first(filter); e; e = json_next(e)) {
		struct slice value = value_of_filter(filter, e);

		if (slice_equal(value, text) ||
		    (may_be_part && text.len && value.len &&
		     memmem(text.data, text.len, value.data, value.len)))
			return true;
	}
	return !json_first(filter);
}

static struct slice scope_of_network(const struct json *network)
{
	return id_in_label(network).len ? SLICE("swarm") : json_string(json_get(network, "Scope"));
}

static bool passes_identity_filters(const struct netview *v, const struct json *filters,
				    const struct json *network)
{
	struct slice id = id_in_swarm(v, network);

	return fits_filter(json_get(filters, "id"),
			   id.len ? id : json_string(json_get(network, "Id")), 1) &&
	       fits_filter(json_get(filters, "driver"), driver_of_network(network), 0) &&
	       fits_filter(json_get(filters, "scope"), scope_of_network(network), 0);
}

struct slice netview_answer(const struct netview *v, struct slice target, struct slice body,
			    int *status)
{
	const struct view_request r = read_view_request(v->arena, target);
	const struct json *filters = filters_of_target(v->arena, target);
	const struct json *root;
	struct slice scope = { NULL, 0 };
	struct view_text t;

	if (!r.kind || *status != 200 || json_parse(v->arena, body, &root, NULL) < 0)
		return body;
	struct json_writer *w = begin_view_text(&t);

	(void)http_query_find(r.query, "scope", v->arena, &scope); /* if absent, any scope */
	if (r.kind == NETVIEW_NETWORK && scope.len && !slice_equal(scope, scope_of_network(root))) {
		*status = 404;
		json_open_object(w);
		json_put_str(w, "message",
			     arena_printf(v->arena, "network %.*s not found", SLICE_SHOWN(r.part)));
		json_close_object(w);
	} else if (r.kind == NETVIEW_NETWORK) {
		write_viewed_network(v, w, root, http_query_bool(r.query, "verbose"));
	} else if (json_type(root) != JSON_ARRAY) {
		write_viewed_container(v, w, root);
	} else {
		json_open_array(w);
		for (const struct json *e = json_first(root); e; e = json_next(e)) {
			if (r.kind != NETVIEW_NETWORKS)
				write_viewed_container(v, w, e);
			else if (passes_identity_filters(v, filters, e))
				write_viewed_network(v, w, e, 0);
		}
		json_close_array(w);
	}
	buf_add_char(&t.bytes, '\n');
	int is_whole = !t.bytes.failed;
	struct slice text = end_view_text(v->arena, &t);

	return nameview_answer(v, is_whole ? text : body);
}

struct slice netview_event(const struct netview *v, struct slice line)
{
	const struct json *event;
	struct view_text t;

	if (json_parse(v->arena, line, &event, NULL) < 0 ||
	    !slice_is(json_string(json_get(event, "Type")), "network"))
		return line;
	const struct json *attributes = json_get(json_get(event, "Actor"), "Attributes");
	/* Leave Podman's events unchanged. Their actor is the container, with the network as an
	 * attribute. */
	const struct netview_network *n =
		json_get(attributes, "network") ?
			NULL :
			find_by_bridge(v, json_string(json_get(attributes, "name")), 1);

	if (!n)
		return line;
	struct json_writer *w = begin_view_text(&t);

	docker_open_copy(w, event, (const char *const[]){ "Actor", NULL });
	json_put_object(w, "Actor");
	json_put_str(w, "ID", n->id);
	json_write_key(w, "Attributes");
	docker_open_copy(w, attributes, (const char *const[]){ "name", "type", NULL });
	json_put_str(w, "name", name_in_swarm(n));
	json_put_str(w, "type", "overlay");
	for (int i = 0; i < 3; i++)
		json_close_object(w);
	return end_view_text(v->arena, &t);
}

/* ---- facts for changes ---- */

struct slice netview_question(const struct netview *v, struct slice method, struct slice target,
			      struct slice body)
{
	struct arena *a = v->arena;
	const struct view_request r = read_view_request(a, target);
	const struct netview_network *n = find_by_reference(v, r.part);
	const struct json *spec;

	if (r.kind != NETVIEW_NETWORK)
		return SLICE("");
	if (slice_is(method, "DELETE") && n && n->spec && n->spec->spec.attachable)
		return slice_of(arena_printf(
			a, "/containers/json?all=1&limit=1&filters=%s",
			docker_escape(a, arena_printf(a, "{\"network\":[\"%s\"]}", n->bridge))));
	if (slice_is(method, "POST") && slice_is(r.part, "create") &&
	    json_parse(a, body, &spec, NULL) == 0 &&
	    (slice_is(json_string(json_get(spec, "Driver")), "overlay") ||
	     slice_is(json_string(json_get(spec, "Scope")), "swarm")) &&
	    name_is_valid(json_string(json_get(spec, "Name"))))
		return slice_of(arena_printf(a, "/networks/%s", json_text(a, spec, "Name")));
	return SLICE("");
}

struct slice netview_with_fact(const struct netview *v, struct slice target, struct slice question,
			       struct slice answer)
{
	const struct view_request r = read_view_request(v->arena, target);
	const struct view_request asked = read_view_request(v->arena, question);
	const struct json *root;

	if (json_parse(v->arena, answer, &root, NULL) < 0)
		return target;
	if (asked.kind == NETVIEW_CONTAINERS && json_type(root) == JSON_ARRAY && !json_first(root))
		return target_with(v->arena, &r, NETVIEW_UNATTACHED, slice_of(v->node_id));
	/* Compare the name, because the engine also finds a network by a prefix of its id. */
	if (asked.kind == NETVIEW_NETWORK && !id_in_label(root).len &&
	    slice_equal(json_string(json_get(root, "Name")), asked.part))
		return target_with(v->arena, &r, NETVIEW_NAME_TAKEN, SLICE("1"));
	return target;
}
