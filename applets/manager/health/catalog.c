/*
 * The service catalog in the shape of Consul's HTTP API (developer.hashicorp.com/consul/api-docs:
 * catalog, health, blocking queries). See private.h.
 *
 * An instance is a task that should run and has a node. Its tags are its service's labels, as
 * "key=value", and its one check passes while the task runs on a node that is not down.
 *
 * Blocking queries wait like those of the key-value store, for keys that begin with a NUL, which no
 * client can write. The index is that of the whole catalog, but a query for one service wakes only
 * for that service and for nodes.
 */
#include <stdio.h>
#include "applets/manager/health/private.h"
#include "applets/lib/routes/redact.h"
#include "applets/lib/routes/labelled.h"

#define ANY_SERVICE "*"

struct instance {
	const struct task *task;
	const struct service *service;
	const struct node *node;
	const char *status;
	struct labels tags;
};

static struct slice watch_key(const char *service_id, char key[ID_LEN + 2])
{
	key[0] = '\0';
	snprintf(key + 1, ID_LEN + 1, "%s", service_id);
	return (struct slice){ key, 1 + strlen(key + 1) };
}

void catalog_changed(struct api *api, const char *service_id)
{
	char key[ID_LEN + 2];

	if (!kv_watch_deadline(&api->watch))
		return;
	kv_watch_wake(&api->watch, watch_key(service_id ? service_id : "", key));
	kv_watch_wake(&api->watch, watch_key(ANY_SERVICE, key));
}

/* ---- parts of answers ---- */

static const char *as_tag(struct call *c, const struct label *l)
{
	return slice_of(l->value).len ? arena_printf(c->turn->arena, "%s=%s", l->key, l->value) :
					l->key;
}

static struct labels tags_of_service(struct call *c, const struct service *s,
				     const struct filters *f)
{
	return filters_have(f, HIDDEN_PARAMETER) ? redact_labels(c->turn->arena, &s->spec.labels) :
						   s->spec.labels;
}

static void put_tags(struct call *c, struct json_writer *w, const char *key, struct labels tags)
{
	json_put_array(w, key);
	for (uint32_t i = 0; i < tags.count; i++)
		json_write_str(w, as_tag(c, &tags.items[i]));
	json_close_array(w);
}

static void put_consul_node(struct json_writer *w, const struct node *n, const char *meta)
{
	json_printf(w, "'ID':%s,'Node':%s,'Address':%s,'Datacenter':'" CONSUL_DATACENTER "',"
		    "'TaggedAddresses':{}", n->meta.id, monitor_node_name(n), n->status.addr);
	model_write_labels(w, meta, &n->spec.labels);
}

/* Returns the address that reaches this very task: its port on the host, else its first network.
 * Without both, the node's published port reaches some task of the service. */
static const char *instance_address(struct call *c, const struct instance *in, uint64_t *port)
{
	const struct list *own = &in->task->status.port_status.ports;
	const struct list *networks = &in->task->networks_attachments;
	const struct list *ports = own->count ? own : &in->service->endpoint.ports;
	const struct port_config *first = ports->count ? ports->items : NULL;
	int64_t named = settings_of_service(&in->service->spec).catalog_port;

	if (named < 0)
		named = labelled_http_port(&in->service->spec);
	for (uint32_t i = 0; i < networks->count && !own->count; i++) {
		const struct network_attachment *a = LIST_AT(networks, struct network_attachment,
							     i);
		const struct network *n = state_network(c->turn->state, a->network.id);
		struct slice address = slice_of(a->addresses.count ? a->addresses.items[0] : NULL);

		if (!n || (n->spec.ingress && (first || networks->count > 1)) || !address.len)
			continue;
		*port = named >= 0 ? (uint64_t)named : first ? first->target_port : 0;
		return arena_str(c->turn->arena, slice_cut(&address, '/'));
	}
	*port = first ? first->published_port : 0;
	return in->node->status.addr;
}

/* The catalog and the health API have different names for the same members. */
static void put_consul_service(struct call *c, struct json_writer *w, const struct instance *in,
			       int is_flat)
{
	const struct labels *labels = &in->service->spec.labels;
	const struct container_status *container = in->task->status.container_status;
	uint64_t port;
	const char *address = instance_address(c, in, &port);

	json_printf(w, is_flat ? "'ServiceID':%s,'ServiceName':%s,'ServiceAddress':%s,"
		    "'ServicePort':%ju" : "'ID':%s,'Service':%s,'Address':%s,'Port':%ju,"
		    "'Weights':{'Passing':1,'Warning':1}",
		    in->task->meta.id, in->service->spec.name, address, port);
	put_tags(c, w, is_flat ? "ServiceTags" : "Tags", in->tags);
	json_printf(w, "%s:{'stack':%s,'slot':'%ju','zone':%s,'container':%s},'ModifyIndex':%ju",
		    is_flat ? "ServiceMeta" : "Meta", monitor_stack(labels), in->task->slot,
		    settings_of_node(&in->node->spec).zone,
		    container ? container->container_id : NULL, in->task->meta.version);
}

static void write_consul_check(struct call *c, struct json_writer *w, const struct instance *in)
{
	const struct task *t = in->task;

	json_printf(w, "{'Node':%s,'CheckID':%s,'Name':'task','Status':%s,'Output':%s,"
		    "'ServiceID':%s,'ServiceName':%s}", monitor_node_name(in->node),
		    arena_printf(c->turn->arena, "service:%s", t->meta.id), in->status,
		    t->status.err ? t->status.err : task_state_names[t->status.state], t->meta.id,
		    in->service->spec.name);
}

/* Returns 1 if the labels have every value of this parameter, as KEY, separator, VALUE. */
static int has_all_labels(struct call *c, const struct filters *f, const char *parameter,
			  char separator, const struct labels *labels)
{
	for (uint32_t i = 0; i < f->count; i++) {
		struct slice value = slice_of(f->items[i].value);
		const char *found;

		if (strcmp(f->items[i].key, parameter) != 0)
			continue;
		found = labels_get(labels, arena_str(c->turn->arena, slice_cut(&value, separator)));
		if (!found || !slice_is(value, found))
			return 0;
	}
	return 1;
}

/* Returns 1 if the task is an instance, and matches the filters. */
static int find_instance(struct call *c, const struct task *t, const struct filters *f,
			 struct instance *in)
{
	if (!task_is_active(t) || !t->node_id || !t->service_id)
		return 0;
	*in = (struct instance){ t, state_service(c->turn->state, t->service_id),
				 state_node(c->turn->state, t->node_id), "critical", { 0 } };
	if (!in->service || !in->node)
		return 0;
	if (in_place_is_well(t) && in->node->status.state != NODE_DOWN)
		in->status = "passing";
	in->tags = tags_of_service(c, in->service, f);
	return filters_exact(f, "status", in->status) &&
	       has_all_labels(c, f, "tag", '=', &in->tags) &&
	       has_all_labels(c, f, "node-meta", ':', &in->node->spec.labels);
}

/* ---- elements of lists ---- */

static void list_consul_node(struct call *c, struct body *b, const void *object,
			     const struct filters *f)
{
	const struct node *n = object;

	if (!has_all_labels(c, f, "node-meta", ':', &n->spec.labels))
		return;
	json_open_object(&b->w);
	put_consul_node(&b->w, n, "Meta");
	json_close_object(&b->w);
}

static void list_catalog_entry(struct call *c, struct body *b, const void *task,
			       const struct filters *f)
{
	struct instance in;

	if (!find_instance(c, task, f, &in))
		return;
	json_open_object(&b->w);
	put_consul_node(&b->w, in.node, "NodeMeta");
	put_consul_service(c, &b->w, &in, 1);
	json_close_object(&b->w);
}

static void put_service_object(struct call *c, struct json_writer *w, const char *key,
			       const struct instance *in)
{
	json_put_object(w, key);
	put_consul_service(c, w, in, 0);
	json_close_object(w);
}

static void list_health_entry(struct call *c, struct body *b, const void *task,
			      const struct filters *f)
{
	struct json_writer *w = &b->w;
	struct instance in;

	if (!find_instance(c, task, f, &in))
		return;
	json_open_object(w);
	json_write_key(w, "Node");
	list_consul_node(c, b, in.node, f);
	put_service_object(c, w, "Service", &in);
	json_put_array(w, "Checks");
	write_consul_check(c, w, &in);
	json_close_array(w);
	json_close_object(w);
}

static void list_consul_check(struct call *c, struct body *b, const void *task,
			      const struct filters *f)
{
	struct instance in;

	if (find_instance(c, task, f, &in))
		write_consul_check(c, &b->w, &in);
}

/* ---- answers that are no lists ---- */

static void write_node_services(struct call *c, struct body *b, const struct node *n,
				const struct filters *f)
{
	struct state_tasks it;
	struct instance in;

	json_open_object(&b->w);
	json_write_key(&b->w, "Node");
	list_consul_node(c, b, n, f);
	json_put_object(&b->w, "Services");
	for (const struct task *t = state_node_tasks(c->turn->state, n->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (find_instance(c, t, f, &in))
			put_service_object(c, &b->w, t->meta.id, &in);
	}
	json_close_object(&b->w);
	json_close_object(&b->w);
}

static void write_service_tags(struct call *c, struct json_writer *w, const struct filters *f)
{
	json_open_object(w);
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		put_tags(c, w, s->spec.name, tags_of_service(c, s, f));
	}
	json_close_object(w);
}

/* ---- requests ---- */

enum topic {
	CATALOG_SERVICE, HEALTH_SERVICE, HEALTH_CHECKS,		/* a service's name follows */
	HEALTH_NODE, HEALTH_STATE, CATALOG_NODES,		/* lists, like those above */
	CATALOG_NODE, CATALOG_SERVICES, CATALOG_DATACENTERS, AGENT_SELF, STATUS_LEADER, TOPICS,
};

static enum topic find_topic(struct slice path, struct slice *name)
{
	static const char patterns[TOPICS][24] = {
		"/v1/catalog/service/{}", "/v1/health/service/{}", "/v1/health/checks/{}",
		"/v1/health/node/{}", "/v1/health/state/{}", "/v1/catalog/nodes",
		"/v1/catalog/node/{}", "/v1/catalog/services", "/v1/catalog/datacenters",
		"/v1/agent/self", "/v1/status/leader",
	};
	enum topic topic = CATALOG_SERVICE;

	while (topic < TOPICS && !http_path_match(path, patterns[topic], name))
		topic++;
	return topic;
}

/* owner: the service or node whose tasks the list has; NULL if it does not exist. */
static enum api_outcome reply_consul_list(struct call *c, enum topic topic, const char *name,
					  const struct meta *owner, uint64_t index)
{
	struct filter items[17];
	struct filters f = { items, 0 };
	struct slice rest = c->query, key, value;
	struct listing *l;

	if (topic == HEALTH_STATE && strcmp(name, "any") != 0)
		items[f.count++] = (struct filter){ "status", name };
	while (http_query_next(&rest, c->turn->arena, &key, &value) == 1) {
		if (f.count == sizeof(items) / sizeof(items[0]))
			return fail(c, 400, "too many parameters");
		if (slice_is(key, "passing") && (!value.len || http_query_bool(c->query, key.data)))
			items[f.count++] = (struct filter){ "status", "passing" };
		else if (key.len && value.len)
			items[f.count++] = (struct filter){ key.data, value.data };
	}
	l = listing_objects(c, topic == CATALOG_NODES ? OBJECT_NODE : OBJECT_TASK, &f,
			    topic == CATALOG_NODES ? list_consul_node :
			    topic == CATALOG_SERVICE ? list_catalog_entry :
			    topic == HEALTH_SERVICE ? list_health_entry : list_consul_check);
	if (topic <= HEALTH_NODE)
		listing_only_of(l, topic == HEALTH_NODE ? OBJECT_NODE : OBJECT_SERVICE,
				owner ? owner->id : ANY_SERVICE);
	return listing_reply(c, l, kv_headers(c, index, ""));
}

enum api_outcome catalog_read(struct call *c)
{
	const struct api_manager *leader = monitor_leader(c->turn);
	const struct state *state = c->turn->state;
	uint64_t *index = &c->api->monitor->catalog_index;
	struct slice target = c->request->target, part = { NULL, 0 };
	enum topic topic = find_topic(slice_cut(&target, '?'), &part);
	const char *name = arena_str(c->turn->arena, part);
	const struct meta *service = topic > HEALTH_CHECKS ? NULL :
				     state_find_name(state, OBJECT_SERVICE, name);
	const struct node *node = topic == HEALTH_NODE || topic == CATALOG_NODE ?
				  state_node_named(state, name) : NULL;
	struct filters shown = { &(struct filter){ HIDDEN_PARAMETER, "1" },
				 *query_text(c, HIDDEN_PARAMETER) != '\0' };
	enum api_outcome outcome;
	char key[ID_LEN + 2];
	struct body b;

	if (topic == TOPICS)
		return fail(c, 404, "page not found");
	if (*query_text(c, "filter"))
		return fail(c, 400, "?filter is not supported: use ?tag, ?node-meta or ?passing");
	*index = *index ? *index : state->applied;
	if (kv_blocks(c, watch_key(service ? service->id : ANY_SERVICE, key), *index, &outcome))
		return outcome;
	if (topic <= CATALOG_NODES)
		return reply_consul_list(c, topic, name, node ? &node->meta : service, *index);
	body_begin(&b);
	if (node)
		write_node_services(c, &b, node, &shown);
	else if (topic == CATALOG_SERVICES)
		write_service_tags(c, &b.w, &shown);
	else if (topic == AGENT_SELF)
		json_printf(&b.w, "{'Config':{'Datacenter':'" CONSUL_DATACENTER "','NodeName':%s}}",
			    c->api->config->hostname);
	else if (topic == STATUS_LEADER)
		json_write_str(&b.w, leader ? leader->addr : "");
	else
		json_printf(&b.w, topic == CATALOG_NODE ? "null" : "['" CONSUL_DATACENTER "']");
	if (b.text.failed)
		return body_send(c, 500, &b);
	outcome = kv_reply(c, 200, *index, SLICE("application/json"), buf_slice(&b.text));
	buf_done(&b.text);
	return outcome;
}
