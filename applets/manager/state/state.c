/*
 * The maps of the state. Implements parts of state.h and object.h. Names are stored in lower case,
 * because Docker's names are unique regardless of case. A removed network that still waits for its
 * last tasks to end no longer reserves its name, nor does a secret or config with new data.
 */
#include "applets/manager/state/object.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/service_labels.h"
#include "applets/lib/routes/traefik/labels.h"
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"

const char *const object_kind_names[OBJECT_KINDS] = {
	"cluster", "node", "service", "task", "network", "secret", "config", "volume", "revision",
	"repository", "project",
};

const struct table *object_table(enum object_kind kind)
{
	static const struct table *const tables[OBJECT_KINDS] = {
		&cluster_table, &node_table, &service_table, &task_table, &network_table,
		&secret_table, &config_table, &volume_table, &revisions_table, &repository_table,
		&project_record_table,
	};

	assert(kind < OBJECT_KINDS);
	return tables[kind];
}

int object_kind_find(struct slice name)
{
	for (int i = 0; i < OBJECT_KINDS; i++) {
		if (slice_is(name, object_kind_names[i]))
			return i;
	}
	return -1;
}

/* The larger part of an object, which is equal in many objects: the spec in the tasks of one
 * version of a service, and the trusted certificates in nodes. */
struct shared_part {
	struct arena arena;
	const struct table *table;
	size_t offset;		/* in the object */
	void *data;
	size_t pointed_bytes;	/* of what data points to, as an object's own copy would need */
	size_t users;
	char key[ID_LEN + sizeof(uint64_t)];	/* in state.shared */
};

/* Sets table, offset and key. Returns 0 if the object shares nothing. */
static int locate_part(enum object_kind kind, const void *object, struct shared_part *part)
{
	const struct task *t = object;
	const struct node *n = object;

	if (kind == OBJECT_TASK && t->service_id) {
		part->table = &task_spec_table;
		part->offset = offsetof(struct task, spec);
		memcpy(part->key, t->service_id, strnlen(t->service_id, ID_LEN));
		memcpy(part->key + ID_LEN, &t->spec_version, sizeof(t->spec_version));
	} else if (kind == OBJECT_NODE) {
		const char *root = n->description.tls_info.trust_root;

		part->table = &tls_info_table;
		part->offset = offsetof(struct node, description.tls_info);
		for (size_t i = 0; root && root[i]; i++)
			part->key[i % sizeof(part->key)] ^= root[i];
	}
	return part->table != NULL;
}

/* Counts the object as a user of its shared part. Returns NULL if another part has that key. */
static struct shared_part *share_part(struct state *s, enum object_kind kind, const char *object)
{
	struct shared_part wanted = { 0 }, *shared;
	struct slice key = { wanted.key, sizeof(wanted.key) };

	if (!locate_part(kind, object, &wanted))
		return NULL;
	shared = map_get(&s->shared, key);
	if (!shared) {
		shared = mem_new(sizeof(*shared));
		*shared = wanted;
		shared->data = model_copy(&shared->arena, wanted.table, object + wanted.offset);
		shared->pointed_bytes = shared->arena.used - wanted.table->size;
		struct task_spec *spec = kind == OBJECT_TASK ? shared->data : NULL;

		if (spec)
			settings_parse_container(&shared->arena, spec->container_spec);
		map_set(&s->shared, key, shared);
	} else if (shared->table != wanted.table ||
		   !model_equal(wanted.table, shared->data, object + wanted.offset)) {
		return NULL;
	}
	shared->users++;
	return shared;
}

struct object *object_copy(struct arena *a, enum object_kind kind, const void *data)
{
	struct object *o = arena_new(a, sizeof(*o) + object_table(kind)->size);

	o->kind = kind;
	model_copy_to(a, object_table(kind), data, o->data);
	if (kind == OBJECT_SERVICE)
		settings_parse_service(a, &((struct service *)o->data)->spec);
	if (kind == OBJECT_CLUSTER)
		settings_parse_swarm(a, &((struct cluster *)o->data)->spec);
	return o;
}

/* A task grows by about so much when it runs. With equal blocks, one task's next version reuses the
 * block that another task has freed. */
enum { RUNNING_BYTES = 72 };

/* Each of a task's volumes asks for all of them, so a long list is made only once. */
static void store_mounted(struct object *o)
{
	enum { MOUNTS_FEW = 4 };
	const struct task *t = (void *)o->data;
	const struct container_spec *c = t->spec.container_spec;

	if ((c ? c->mounts.count : 0) + t->group_volumes.count <= MOUNTS_FEW)
		return;
	struct list *all = arena_new(&o->arena, sizeof(*all));

	*all = mounted_by_task(&o->arena, t);
	o->mounted = all;
}

struct list state_mounted(struct arena *a, const struct state *s, const struct task *t)
{
	const struct object *o = map_get(&s->objects[OBJECT_TASK], slice_of(t->meta.id));

	return o && o->mounted && (const void *)o->data == t ? *o->mounted : mounted_by_task(a, t);
}

/* Copies data, which is all that s->scratch contains, into one block of its size. */
static struct object *pack_object(struct state *s, enum object_kind kind, void *data)
{
	struct shared_part *shared = share_part(s, kind, data);
	size_t size = s->scratch.used, shared_size = 0;
	struct arena arena;
	struct object *o;

	if (shared) {
		memset((char *)data + shared->offset, 0, shared->table->size);
		shared_size = shared->pointed_bytes;
	}
	if (kind == OBJECT_TASK && !((struct task *)data)->status.container_status)
		size += RUNNING_BYTES;
	if (kind == OBJECT_SERVICE)
		size += 2 * sizeof(struct parsed_settings);
	if (kind == OBJECT_CLUSTER)
		size += sizeof(struct parsed_settings);
	arena_init_sized(&arena, sizeof(*o) + (size > shared_size ? size - shared_size : 0));
	o = object_copy(&arena, kind, data);
	o->arena = arena;
	o->shared = shared;
	if (shared)
		memcpy((char *)o->data + shared->offset, shared->data, shared->table->size);
	if (kind == OBJECT_TASK)
		store_mounted(o);
	return o;
}

struct object *object_parse(struct state *s, enum object_kind kind, const struct json *node,
			    int *err, struct errmsg *msg)
{
	struct meta *meta = arena_new(&s->scratch, object_table(kind)->size);
	struct object *o;

	*err = model_decode(&s->scratch, object_table(kind), MODEL_STORE, node, meta, msg);
	if (*err == 0 && (!meta->id || strlen(meta->id) > ID_LEN))
		*err = errmsg_set(msg, ERR_INVALID, "%s without a valid ID",
				  object_kind_names[kind]);
	o = *err == 0 ? pack_object(s, kind, meta) : NULL;
	arena_reset(&s->scratch);
	return o;
}

void object_free(struct state *s, struct object *o)
{
	struct arena arena;

	if (!o)
		return;
	if (o->shared && --o->shared->users == 0) {
		arena_done(&o->shared->arena);
		mem_free(map_remove(&s->shared,
				    (struct slice){ o->shared->key, sizeof(o->shared->key) }));
	}
	arena = o->arena;
	arena_done(&arena);
}

struct meta *object_meta(struct object *o)
{
	return o->data;
}

void state_init(struct state *s)
{
	*s = (struct state){ 0 };	/* a zeroed map is empty */
	for (int i = 0; i < OBJECT_KINDS; i++) {
		map_init(&s->objects[i]);
		map_init(&s->names[i]);
	}
	kv_init(&s->kv);
	recent_init(&s->recent);
	arena_init(&s->scratch);
}

static void free_task_groups(struct map *groups)
{
	for (struct map_entry *e = map_first(groups); e; e = map_next(e)) {
		map_done(&((struct task_group *)e->value)->tasks);
		mem_free(e->value);
	}
	map_done(groups);
}

void state_done(struct state *s)
{
	for (int i = 0; i < OBJECT_KINDS; i++) {
		for (struct map_entry *e = map_first(&s->objects[i]); e; e = map_next(e))
			object_free(s, e->value);
		map_done(&s->objects[i]);
		map_done(&s->names[i]);
	}
	map_done(&s->ports);
	map_done(&s->guests);
	map_done(&s->routed);
	map_done(&s->definers);
	stacks_done(&s->stacks);
	free_task_groups(&s->service_tasks);
	free_task_groups(&s->volume_tasks);
	free_task_groups(&s->node_tasks);
	map_done_with_values(&s->addresses);
	map_done_with_values(&s->confirmed_copies);
	assert(s->shared.count == 0);
	arena_done(&s->scratch);
	kv_done(&s->kv);
	recent_done(&s->recent);
	audit_log_done(&s->audit);
	s->applied = 0;
}

enum { NAME_KEY_MAX = 256 };

/* Writes the name in lower case to key. Returns an empty slice if the object has no unique name. */
static struct slice name_key(const char *name, char key[NAME_KEY_MAX])
{
	size_t n = name ? strlen(name) : 0;

	if (n == 0 || n >= NAME_KEY_MAX)
		return (struct slice){ NULL, 0 };
	for (size_t i = 0; i < n; i++)
		key[i] = name[i] >= 'A' && name[i] <= 'Z' ? (char)(name[i] + 32) : name[i];
	return (struct slice){ key, n };
}

static const char *object_name(const struct object *o)
{
	if (o->kind == OBJECT_SERVICE)
		return ((const struct service *)o->data)->spec.name;
	if (o->kind == OBJECT_NETWORK && !((const struct network *)o->data)->pending_delete)
		return ((const struct network *)o->data)->spec.name;
	if ((o->kind == OBJECT_SECRET || o->kind == OBJECT_CONFIG) &&
	    !((const struct payload *)o->data)->replaced)
		return ((const struct payload *)o->data)->spec.name;
	return NULL;
}

int state_has_name(const struct object *o)
{
	return object_name(o) != NULL;
}

const char *state_name_holder(const struct state *s, const struct object *o)
{
	char text[NAME_KEY_MAX];
	struct slice key = name_key(object_name(o), text);
	struct object *holder = key.len ? map_get(&s->names[o->kind], key) : NULL;

	return holder ? object_meta(holder)->id : NULL;
}

/* Returns the key's value, which is new and zeroed if necessary. */
static void *get_or_add(struct map *m, struct slice key, size_t size)
{
	void *value = map_get(m, key);

	if (!value)
		map_set(m, key, value = mem_new(size));
	return value;
}

static void count_load(struct node_load *load, const struct task *t, int add)
{
	uint64_t sign = add ? 1 : UINT64_MAX;	/* unsigned, so that no input overflows */

	if (!task_occupies_node(t))
		return;
	load->tasks += (uint32_t)sign;
	load->active += task_is_active(t) ? (uint32_t)sign : 0;
	load->nano_cpus += sign * (uint64_t)task_reservations(t)->nano_cpus;
	load->memory_bytes += sign * (uint64_t)task_reservations(t)->memory_bytes;
}

static void index_task(struct map *groups, const char *owner, struct object *o, int add)
{
	struct slice key = slice_of(owner), id = slice_of(object_meta(o)->id);
	struct task_group *g;

	if (key.len == 0 || key.len > ID_LEN)
		return;
	g = get_or_add(groups, key, sizeof(*g));
	count_load(&g->load, (void *)o->data, add);
	if (add)
		map_set(&g->tasks, id, o);
	else
		map_remove(&g->tasks, id);
	if (g->tasks.count == 0)
		mem_free(map_remove(groups, key));
}

static void index_volumes(struct state *s, struct object *o, int add)
{
	struct list all;
	struct arena a;

	if (((const struct task *)(void *)o->data)->replaces)	/* it mounts none of them */
		return;
	arena_init(&a);
	all = o->mounted ? *o->mounted : mounted_by_task(&a, (void *)o->data);
	for (uint32_t i = 0; i < all.count; i++)
		index_task(&s->volume_tasks, LIST_AT(&all, struct mounted, i)->id, o, add);
	arena_done(&a);
}

enum { BLOCK_ADDRESSES = 32 };

/* How many tasks have each of some consecutive addresses. */
struct address_block {
	uint32_t sum, tasks[BLOCK_ADDRESSES];
};

static void index_addresses(struct state *s, const struct task *t, int add)
{
	const struct network_attachment *n = t->networks_attachments.items;

	if (!task_is_active(t) && (task_is_dead(t) || t->status.state < TASK_ASSIGNED))
		return;
	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		struct slice text = slice_of(n[i].addresses.count ? n[i].addresses.items[0] : "");
		struct address_block *b;
		uint32_t address;
		uint64_t number;

		if (ipv4_parse(slice_cut(&text, '/'), &address) < 0)
			continue;
		number = address / BLOCK_ADDRESSES;
		b = get_or_add(&s->addresses, map_id_key(&number), sizeof(*b));
		b->tasks[address % BLOCK_ADDRESSES] += add ? 1U : -1U;
		b->sum += add ? 1U : -1U;
		if (b->sum == 0)
			mem_free(map_remove(&s->addresses, map_id_key(&number)));
	}
}

int state_has_task_at(const struct state *s, uint32_t address)
{
	uint64_t number = address / BLOCK_ADDRESSES;
	const struct address_block *b = map_get(&s->addresses, map_id_key(&number));

	return b && b->tasks[address % BLOCK_ADDRESSES];
}

enum { PORT_KEY = 3 };	/* bytes of protocol and port; the service's id follows */

static void write_port_key(char key[PORT_KEY], int protocol, uint64_t port)
{
	key[0] = (char)protocol;
	key[1] = (char)(port >> 8);
	key[2] = (char)port;
}

static void index_ports(struct state *s, struct object *o, int add)
{
	const struct service *service = (void *)o->data;
	const struct list *ports = &service->endpoint.ports;
	char text[PORT_KEY + ID_LEN];
	struct slice key = { text, PORT_KEY + strlen(service->meta.id) };

	assert(key.len <= sizeof(text));
	memcpy(text + PORT_KEY, service->meta.id, key.len - PORT_KEY);
	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);

		if (!p->published_port || p->published_port > PORT_NUMBER_MAX)
			continue;
		write_port_key(text, p->protocol, p->published_port);
		if (add)
			map_set(&s->ports, key, o);
		else
			map_remove(&s->ports, key);
	}
}

/* Must hold for each service that adds something to routing_shared. */
static bool is_definer(const struct service_spec *spec)
{
	for (uint32_t i = 0; service_labels_at(spec, i); i++) {
		const char *key = service_labels_at(spec, i)->key;

		if (labelled_key_ends(key, ".forward-auth") ||
		    labelled_key_ends(key, ".forwardauth.address"))
			return true;
	}
	return traefik_labels_has(spec, "traefik.http.");
}

static void index_routed(struct state *s, struct object *o, int add)
{
	const struct service *service = (void *)o->data;
	const struct slice id = slice_of(service->meta.id);

	if (!add) {
		map_remove(&s->routed, id);
		map_remove(&s->definers, id);
	} else if (labelled_affects_routes(&service->spec)) {
		map_set(&s->routed, id, o);
		if (is_definer(&service->spec))
			map_set(&s->definers, id, o);
	}
}

struct map_entry *state_first_routed(const struct state *s)
{
	return map_first(&s->routed);
}

struct map_entry *state_first_definer(const struct state *s)
{
	return map_first(&s->definers);
}

bool state_is_large(const struct state *s)
{
	enum { SERVICES_FEW = 100 };

	return s->objects[OBJECT_SERVICE].count > SERVICES_FEW;
}

/* A key is the owner's name, a NUL, and the guest's id. */
static void index_guest(struct state *s, struct object *o, int add)
{
	const struct service *guest = (void *)o->data;
	char text[NAME_KEY_MAX + ID_LEN];
	struct list shares;
	struct arena a;

	arena_init(&a);
	shares = share_list(&a, guest->spec.task_template.container_spec);
	for (uint32_t i = 0; i < shares.count; i++) {
		size_t n = name_key(LIST_AT(&shares, struct share, i)->owner, text).len;
		struct slice key = { text, n + 1 + strlen(guest->meta.id) };

		text[n] = '\0';
		memcpy(text + n + 1, guest->meta.id, key.len - n - 1);
		if (add)
			map_set(&s->guests, key, o);
		else
			map_remove(&s->guests, key);
	}
	arena_done(&a);
}

const struct service *state_guests(const struct state *s, const char *owner,
				   struct state_guests *it)
{
	char text[NAME_KEY_MAX];
	size_t n = s->guests.count ? name_key(owner, text).len : 0;
	const struct map_entry *e;

	text[n] = '\0';
	e = n ? map_from(&s->guests, (struct slice){ text, n + 1 }) : NULL;
	*it = (struct state_guests){ e && strcmp(e->key.data, text) == 0 ? e : NULL };
	return it->entry ? state_entry(e) : NULL;
}

const struct service *state_guests_next(struct state_guests *it)
{
	const struct map_entry *e = map_next(it->entry);

	it->entry = e && strcmp(e->key.data, it->entry->key.data) == 0 ? e : NULL;
	return it->entry ? state_entry(e) : NULL;
}

static void index_object(struct state *s, struct object *o, int add)
{
	char text[NAME_KEY_MAX];
	struct slice key = name_key(object_name(o), text);

	if (key.len && add)
		map_set(&s->names[o->kind], key, o);
	else if (key.len && map_get(&s->names[o->kind], key) == o)
		map_remove(&s->names[o->kind], key);
	if (o->kind == OBJECT_SERVICE) {
		index_ports(s, o, add);
		index_guest(s, o, add);
		index_routed(s, o, add);
		(add ? stacks_add : stacks_remove)(&s->stacks, (void *)o->data);
	}
	if (o->kind == OBJECT_TASK) {
		const struct task *t = (void *)o->data;

		index_task(&s->service_tasks, t->service_id, o, add);
		index_task(&s->node_tasks, t->node_id, o, add);
		index_volumes(s, o, add);
		index_addresses(s, t, add);
	}
}

uint64_t state_subnet_owner(const struct network_spec *spec)
{
	const char *const texts[] = { spec->name, spec->driver, spec->internal ? "internal" : "",
				      spec->enable_ipv6 ? "ipv6" : "" };
	uint64_t hash = 0;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		for (const char *at = texts[i]; at && *at; at++)
			hash = hash * 257 + (uint8_t)*at;
		hash *= 257;
	}
	return hash ? hash : 1;
}

/* Returns the subnet's entry; NULL if text is no subnet. */
static struct released_subnet *release_subnet(struct released_subnets *all, const char *text)
{
	struct released_subnet subnet = { 0 };

	if (ipv4_parse_subnet(slice_of(text), &subnet.first, &subnet.bits) < 0)
		return NULL;
	for (uint32_t i = 0; i < RELEASED_SUBNETS_MAX; i++) {
		if (all->items[i].first == subnet.first && all->items[i].bits == subnet.bits)
			return &all->items[i];
	}
	struct released_subnet *oldest = &all->items[all->next];

	all->next = (all->next + 1) % RELEASED_SUBNETS_MAX;
	*oldest = subnet;
	return oldest;
}

static void release_network(struct state *s, const struct network *n)
{
	const struct ipam_config *config = n->spec.ipam.config.items;
	struct released_subnet *subnet =
		n->spec.ipam.config.count ? release_subnet(&s->released, config->subnet) : NULL;

	if (subnet)
		subnet->owner = state_subnet_owner(&n->spec);
}

/* A daemon that has just started does not know yet which bridges its engine cannot remove. */
static void release_routes(struct state *s, const struct node *before, const struct node *now)
{
	const struct strings *routes = &before->description.routes;

	for (uint32_t i = 0; i < routes->count; i++) {
		if (!strings_have(&now->description.routes, routes->items[i]))
			(void)release_subnet(&s->released, routes->items[i]);	/* no owner */
	}
}

struct object *state_take(struct state *s, enum object_kind kind, const char *id)
{
	struct object *o = map_remove(&s->objects[kind], slice_of(id));

	if (o)
		index_object(s, o, 0);
	if (o && kind == OBJECT_NETWORK)
		release_network(s, (void *)o->data);
	if (o && kind == OBJECT_SERVICE)
		released_ips_add(&s->released_ips, (void *)o->data);
	return o;
}

struct object *state_install(struct state *s, struct object *o)
{
	struct object *old = map_set(&s->objects[o->kind], slice_of(object_meta(o)->id), o);
	int64_t stamp = object_meta(o)->updated_at;

	/* A snapshot from another manager may contain any number. */
	if (stamp > s->time_ns && stamp <= STATE_TIME_MAX_NS)
		s->time_ns = stamp;
	if (old)
		index_object(s, old, 0);
	if (old && o->kind == OBJECT_NODE)
		release_routes(s, (void *)old->data, (void *)o->data);
	index_object(s, o, 1);
	return old;
}

static const void *data_of(const struct object *o)
{
	return o ? o->data : NULL;
}

const void *state_find(const struct state *s, enum object_kind kind, const char *id)
{
	return id ? data_of(map_get(&s->objects[kind], slice_of(id))) : NULL;
}

const struct service *state_service(const struct state *s, const char *id)
{
	return state_find(s, OBJECT_SERVICE, id);
}

const struct project_record *state_project(const struct state *s, const char *name)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return state_find(s, OBJECT_PROJECT, id);
}

const struct volume *state_volume(const struct state *s, const char *name)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return state_find(s, OBJECT_VOLUME, id);
}

const struct task *state_task(const struct state *s, const char *id)
{
	return state_find(s, OBJECT_TASK, id);
}

const struct node *state_node(const struct state *s, const char *id)
{
	return state_find(s, OBJECT_NODE, id);
}

static int has_hostname(const struct node *n, const char *hostname)
{
	return n->description.hostname &&
	       slice_is_nocase(slice_of(n->description.hostname), hostname);
}

static int has_address(const struct node *n, const char *address)
{
	return n->status.addr && strcmp(n->status.addr, address) == 0;
}

/* An address may follow the key (net/netmap.h). */
static int has_tunnel_key(const struct node *n, const char *key)
{
	struct slice wanted = slice_of(key), own = slice_of(n->description.tunnel_key);

	return own.len && slice_equal(slice_cut(&own, '@'), slice_cut(&wanted, '@'));
}

/* The map is sorted by id, which decides between nodes that joined at the same time. */
static const struct node *first_joined(const struct state *s,
				       int (*is)(const struct node *n, const char *text),
				       const char *text)
{
	const struct node *first = NULL;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (is(n, text) && (!first || n->meta.created_at < first->meta.created_at))
			first = n;
	}
	return first;
}

const struct node *state_node_named(const struct state *s, const char *hostname)
{
	return first_joined(s, has_hostname, hostname);
}

const struct node *state_node_at(const struct state *s, const char *address)
{
	return first_joined(s, has_address, address);
}

const struct node *state_node_keyed(const struct state *s, const char *key)
{
	return first_joined(s, has_tunnel_key, key);
}

const struct network *state_network(const struct state *s, const char *id)
{
	return state_find(s, OBJECT_NETWORK, id);
}

const struct cluster *state_cluster(const struct state *s)
{
	struct map_entry *e = state_first(s, OBJECT_CLUSTER);

	return e ? state_entry(e) : NULL;
}

uint32_t state_level(const struct state *s)
{
	const struct cluster *c = state_cluster(s);

	return level_of_number(c ? c->level : 0);
}

uint32_t state_data_level(const struct state *s)
{
	return s->entries_level > state_level(s) ? s->entries_level : state_level(s);
}

const void *state_find_name(const struct state *s, enum object_kind kind, const char *name)
{
	char text[NAME_KEY_MAX];
	struct slice key = name_key(name, text);

	return key.len ? data_of(map_get(&s->names[kind], key)) : NULL;
}

struct map_entry *state_service_from(const struct state *s, const char *name)
{
	return map_from(&s->names[OBJECT_SERVICE], slice_of(name));
}

enum { SHORT_ID_MIN = 6 };	/* a shorter hostname may begin an id by chance */

/* Several nodes can have the same hostname, so there is no index of them. */
static const void *find_hostname(const struct state *s, const char *name, size_t *matches)
{
	const struct map_entry *by_id = map_from(&s->objects[OBJECT_NODE], slice_of(name));
	const void *found = NULL;

	*matches = 0;
	/* A node chooses its hostname, and must not take another node's short id. */
	if (strlen(name) >= SHORT_ID_MIN && by_id && slice_has_prefix(by_id->key, name))
		return NULL;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->description.hostname && strcmp(n->description.hostname, name) == 0) {
			found = n;
			++*matches;
		}
	}
	return found;
}

int state_lookup(const struct state *s, enum object_kind kind, const char *ref,
		 const void **object, size_t *matches)
{
	const void *found = state_find(s, kind, ref);
	struct slice prefix = slice_of(ref);

	*matches = found ? 1 : 0;
	if (!found && kind == OBJECT_NODE)
		found = find_hostname(s, ref, matches);
	else if (!found && (found = state_find_name(s, kind, ref)))
		*matches = 1;
	if (*matches == 0 && prefix.len) {
		struct map_entry *e = map_from(&s->objects[kind], prefix);

		for (; e && slice_has_prefix(e->key, ref); e = map_next(e)) {
			found = state_entry(e);
			++*matches;
		}
	}
	if (*matches > 1)
		return ERR_AMBIGUOUS;
	if (!found)
		return ERR_NOT_FOUND;
	*object = found;
	return 0;
}

struct map_entry *state_first(const struct state *s, enum object_kind kind)
{
	return map_first(&s->objects[kind]);
}

const void *state_entry(const struct map_entry *e)
{
	return data_of(e->value);
}

const struct map_entry *state_port_from(const struct state *s, int protocol, uint64_t port)
{
	char key[PORT_KEY];

	write_port_key(key, protocol, port);
	return map_from(&s->ports, (struct slice){ key, PORT_KEY });
}

uint64_t state_port_of(const struct map_entry *e, int protocol)
{
	const unsigned char *key = e ? (const unsigned char *)e->key.data : NULL;

	return key && key[0] == protocol ? (uint64_t)key[1] << 8 | key[2] : 0;
}

const struct task_group *state_tasks_of(const struct state *s, enum object_kind owner,
					const char *id)
{
	static const struct task_group none;
	const struct task_group *g =
		map_get(owner == OBJECT_SERVICE ? &s->service_tasks : &s->node_tasks, slice_of(id));

	return g ? g : &none;
}

static const struct task *visit_task(struct state_tasks *it, const struct map_entry *e)
{
	it->entry = e;
	return e ? state_entry(e) : NULL;
}

const struct task *state_service_tasks(const struct state *s, const char *service_id,
				       struct state_tasks *it)
{
	return visit_task(it, map_first(&state_tasks_of(s, OBJECT_SERVICE, service_id)->tasks));
}

const struct task *state_node_tasks(const struct state *s, const char *node_id,
				    struct state_tasks *it)
{
	return visit_task(it, map_first(&state_tasks_of(s, OBJECT_NODE, node_id)->tasks));
}

const struct task *state_volume_tasks(const struct state *s, const char *volume_id,
				      struct state_tasks *it)
{
	const struct task_group *g = map_get(&s->volume_tasks, slice_of(volume_id));

	return visit_task(it, g ? map_first(&g->tasks) : NULL);
}

const struct task *state_tasks_next(struct state_tasks *it)
{
	return visit_task(it, it->entry ? map_next(it->entry) : NULL);
}
