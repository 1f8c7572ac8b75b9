/*
 * The maps of the state. Implements parts of state.h and object.h. Names are stored in lower case,
 * because Docker's names are unique regardless of case. A removed network that still waits for its
 * last tasks to end no longer reserves its name, nor does a secret or config with new data.
 */
#include "applets/manager/state/object.h"
#include <assert.h>
#include <string.h>
#include "base/mem.h"
#include "model/payload.h"

const char *const object_kind_names[OBJECT_KINDS] = {
	"cluster", "node", "service", "task", "network", "secret", "config",
};

const struct table *object_table(enum object_kind kind)
{
	static const struct table *const tables[OBJECT_KINDS] = {
		&cluster_table, &node_table, &service_table, &task_table, &network_table,
		&secret_table, &config_table,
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

/* A spec is the larger part of a task, and equal in all tasks of one version of a service. */
struct shared_spec {
	struct arena arena;
	const struct task_spec *spec;
	size_t tasks;
	char key[ID_LEN + sizeof(uint64_t)];	/* in state.specs */
};

/* Counts t as a user of its version's spec. Returns NULL if t has another spec. */
static struct shared_spec *share_spec(struct state *s, const struct task *t)
{
	struct shared_spec wanted = { 0 }, *shared;
	struct slice key = { wanted.key, sizeof(wanted.key) };

	if (!t->service_id)
		return NULL;
	memcpy(wanted.key, t->service_id, strnlen(t->service_id, ID_LEN));
	memcpy(wanted.key + ID_LEN, &t->spec_version, sizeof(t->spec_version));
	shared = map_get(&s->specs, key);
	if (!shared) {
		shared = mem_new(sizeof(*shared));
		*shared = wanted;
		shared->spec = model_copy(&shared->arena, &task_spec_table, &t->spec);
		map_set(&s->specs, key, shared);
	} else if (!model_equal(&task_spec_table, shared->spec, &t->spec)) {
		return NULL;
	}
	shared->tasks++;
	return shared;
}

struct object *object_copy(struct arena *a, enum object_kind kind, const void *data)
{
	struct object *o = arena_new(a, sizeof(*o) + object_table(kind)->size);

	o->kind = kind;
	model_copy_to(a, object_table(kind), data, o->data);
	return o;
}

/* Copies data, which is all that s->scratch contains, into one block of its size. */
static struct object *pack_object(struct state *s, enum object_kind kind, void *data)
{
	struct shared_spec *shared = kind == OBJECT_TASK ? share_spec(s, data) : NULL;
	size_t size = s->scratch.used, spec_size = 0;
	struct arena arena;
	struct object *o;

	if (shared) {
		((struct task *)data)->spec = (struct task_spec){ 0 };
		spec_size = shared->arena.used - sizeof(struct task_spec);
	}
	arena_init_sized(&arena, sizeof(*o) + (size > spec_size ? size - spec_size : 0));
	o = object_copy(&arena, kind, data);
	o->arena = arena;
	o->spec = shared;
	if (shared)
		((struct task *)o->data)->spec = *shared->spec;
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
	if (o->spec && --o->spec->tasks == 0) {
		arena_done(&o->spec->arena);
		mem_free(map_remove(&s->specs,
				    (struct slice){ o->spec->key, sizeof(o->spec->key) }));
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
	*s = (struct state){ 0 };
	for (int i = 0; i < OBJECT_KINDS; i++) {
		map_init(&s->objects[i]);
		map_init(&s->names[i]);
	}
	kv_init(&s->kv);
	recent_init(&s->recent);
	map_init(&s->ports);
	map_init(&s->service_tasks);
	map_init(&s->node_tasks);
	map_init(&s->loads);
	map_init(&s->specs);
	arena_init(&s->scratch);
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
	map_done(&s->service_tasks);
	map_done(&s->node_tasks);
	for (struct map_entry *e = map_first(&s->loads); e; e = map_next(e))
		mem_free(e->value);
	map_done(&s->loads);
	assert(s->specs.count == 0);
	arena_done(&s->scratch);
	kv_done(&s->kv);
	recent_done(&s->recent);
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

static struct slice owner_key(const char *owner, const char *id, char key[2 * ID_LEN + 2])
{
	size_t n = strlen(owner), m = strlen(id);

	assert(n <= ID_LEN && m <= ID_LEN);
	memcpy(key, owner, n);
	key[n] = '/';
	memcpy(key + n + 1, id, m);
	return (struct slice){ key, n + 1 + m };
}

static void index_task(struct map *m, const char *owner, struct object *o, int add)
{
	char text[2 * ID_LEN + 2];
	struct slice key;

	if (!owner || strlen(owner) > ID_LEN)
		return;
	key = owner_key(owner, object_meta(o)->id, text);
	if (add)
		map_set(m, key, o);
	else
		map_remove(m, key);
}

static void index_load(struct state *s, const struct task *t, int add)
{
	struct slice key = slice_of(t->node_id);
	uint64_t sign = add ? 1 : UINT64_MAX;	/* unsigned, so that no input overflows */
	struct node_load *load;

	if (!task_occupies_node(t))
		return;
	load = map_get(&s->loads, key);
	if (!load) {
		load = mem_new(sizeof(*load));
		map_set(&s->loads, key, load);
	}
	load->tasks += (uint32_t)sign;
	load->active += task_is_active(t) ? (uint32_t)sign : 0;
	load->nano_cpus += sign * (uint64_t)task_reservations(t)->nano_cpus;
	load->memory_bytes += sign * (uint64_t)task_reservations(t)->memory_bytes;
	if (load->tasks == 0)
		mem_free(map_remove(&s->loads, key));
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

static void index_object(struct state *s, struct object *o, int add)
{
	char text[NAME_KEY_MAX];
	struct slice key = name_key(object_name(o), text);

	if (key.len && add)
		map_set(&s->names[o->kind], key, o);
	else if (key.len && map_get(&s->names[o->kind], key) == o)
		map_remove(&s->names[o->kind], key);
	if (o->kind == OBJECT_SERVICE)
		index_ports(s, o, add);
	if (o->kind == OBJECT_TASK) {
		const struct task *t = (void *)o->data;

		index_task(&s->service_tasks, t->service_id, o, add);
		index_task(&s->node_tasks, t->node_id, o, add);
		index_load(s, t, add);
	}
}

struct object *state_take(struct state *s, enum object_kind kind, const char *id)
{
	struct object *o = map_remove(&s->objects[kind], slice_of(id));

	if (o)
		index_object(s, o, 0);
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

/* An address may follow the key (codec/netmap.h). */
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

const void *state_find_name(const struct state *s, enum object_kind kind, const char *name)
{
	char text[NAME_KEY_MAX];
	struct slice key = name_key(name, text);

	return key.len ? data_of(map_get(&s->names[kind], key)) : NULL;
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

static const struct task *tasks_current(struct state_tasks *it)
{
	if (it->entry && !slice_has_prefix(it->entry->key, it->prefix))
		it->entry = NULL;
	return it->entry ? state_entry(it->entry) : NULL;
}

static const struct task *tasks_first(const struct map *m, const char *owner,
				      struct state_tasks *it)
{
	size_t n = owner ? strlen(owner) : 0;

	*it = (struct state_tasks){ 0 };
	if (n == 0 || n > ID_LEN)
		return NULL;
	memcpy(it->prefix, owner, n);
	it->prefix[n] = '/';
	it->entry = map_from(m, slice_of(it->prefix));
	return tasks_current(it);
}

const struct task *state_service_tasks(const struct state *s, const char *service_id,
				       struct state_tasks *it)
{
	return tasks_first(&s->service_tasks, service_id, it);
}

const struct task *state_node_tasks(const struct state *s, const char *node_id,
				    struct state_tasks *it)
{
	return tasks_first(&s->node_tasks, node_id, it);
}

const struct task *state_tasks_next(struct state_tasks *it)
{
	if (it->entry)
		it->entry = map_next(it->entry);
	return tasks_current(it);
}
