/* Implements names.h. The tables need some 200 bytes for each task. Each record of the netmap owns
 * its elements, in one block of memory. */
#include "applets/dns/names.h"
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include "base/mem.h"

struct names_network {
	const char *id;		/* borrowed from network_ids */
	uint8_t name[DNS_NAME_MAX];
	uint8_t name_len;	/* without the final empty label; 0: no valid name */
	uint32_t gateway;	/* the same on each node in the network */
	uint32_t subnet;
	uint8_t subnet_bits;
	struct ipv6_subnet ipv6;	/* bits 0: none */
	uint8_t internal;
	uint8_t ingress;	/* has addresses, but no names */
	uint32_t uses;		/* by records; 0: the place is free */
	uint32_t here;		/* its tasks on this node: with one, the node is in the network */
};

/* A service in one network. */
struct names_service {
	const uint8_t *name;		/* NULL: not valid in DNS */
	int64_t *lookups;		/* of its record */
	uint32_t network;
	uint32_t vip;
	int is_container;		/* a standalone container */
	struct names_host *hosts;	/* its tasks; closed ones come last */
	uint32_t host_count;		/* number of tasks that accept connections */
	uint32_t here;			/* tasks on this node */
	struct names_port *ports;
	uint32_t port_count;
};

/* An address: a task's, or a virtual IP. */
struct names_host {
	uint32_t address;
	uint32_t network;
	struct names_host *next;	/* with the same hash */
	struct names_host *same;	/* links the addresses of one task in several networks in a
					 * ring */
	const uint8_t *name;	/* for PTR and SRV; NULL: no name */
	uint8_t closed;
};

struct names_port {
	const char *name;	/* NULL: no name */
	enum netmap_protocol protocol;
	uint16_t port;
};

/* A name in one network. */
struct names_entry {
	const uint8_t *name;
	uint32_t network;
	struct names_entry *next;	/* with the same hash */
	const struct names_service *service;
	const struct names_host *host;	/* if the name stands for a single task, else NULL */
	uint8_t len;		/* of the name, without the final empty label */
};

/* What one record of the netmap has added. The block continues with the arrays and the names. */
struct names_record {
	int64_t lookups;
	struct names_service *services;
	struct names_host *hosts;
	struct names_entry *entries;
	struct names_port *ports;
	uint32_t service_count, host_count, entry_count, port_count;
	uint8_t *text;		/* the rest of the block */
};

/* ---- the tables ------------------------------------------------------------------ */

static uint32_t hash_name(const uint8_t *name, size_t len)
{
	uint32_t h = 2166136261u;	/* FNV-1a */

	for (size_t i = 0; i < len; i++)
		h = (h ^ name[i]) * 16777619u;
	return h;
}

/* Combines both; the lower bits of the result depend on all others. */
static uint32_t in_network(uint32_t hash, uint32_t network)
{
	hash = (hash ^ network * 0x9e3779b9u) * 0x85ebca6bu;
	return hash ^ hash >> 15;
}

/* Copies a name in wire format into the record. NULL: not a valid DNS name. */
static const uint8_t *copy_name(struct names_record *r, const char *text, uint8_t *len)
{
	uint8_t *copy = r->text;
	struct dns_name name;

	if (dns_name_from(slice_of(text), &name) < 0)
		return NULL;
	memcpy(copy, name.bytes, name.len);
	r->text += name.len;
	*len = (uint8_t)(name.len - 1);
	return copy;
}

static struct names_entry **chain_of_entry(const struct names *n, const struct names_entry *e)
{
	return &n->by_name[in_network(hash_name(e->name, e->len), e->network) & n->mask];
}

static struct names_host **chain_of_host(const struct names *n, const struct names_host *h)
{
	return &n->by_address[in_network(h->address, h->network) & n->mask];
}

static void link_names(struct names *n, struct names_record *r)
{
	for (uint32_t i = 0; i < r->entry_count; i++) {
		struct names_entry **chain = chain_of_entry(n, &r->entries[i]);

		r->entries[i].next = *chain;
		*chain = &r->entries[i];
	}
	for (uint32_t i = 0; i < r->host_count; i++) {
		struct names_host **chain = chain_of_host(n, &r->hosts[i]);

		r->hosts[i].next = *chain;
		*chain = &r->hosts[i];
	}
}

static void unlink_names(struct names *n, struct names_record *r)
{
	for (uint32_t i = 0; i < r->entry_count; i++) {
		struct names_entry **at = chain_of_entry(n, &r->entries[i]);

		while (*at != &r->entries[i])
			at = &(*at)->next;
		*at = (*at)->next;
	}
	for (uint32_t i = 0; i < r->host_count; i++) {
		struct names_host **at = chain_of_host(n, &r->hosts[i]);

		while (*at != &r->hosts[i])
			at = &(*at)->next;
		*at = (*at)->next;
	}
}

/* Doubles the hash tables until they have a place for each element. */
static void grow_tables(struct names *n)
{
	uint32_t size = n->mask + 1;

	while (size < n->used)
		size *= 2;
	if (n->by_name && size == n->mask + 1)
		return;
	mem_free(n->by_name);
	mem_free(n->by_address);
	n->by_name = mem_new(size * sizeof(struct names_entry *));
	n->by_address = mem_new(size * sizeof(struct names_host *));
	n->mask = size - 1;
	for (struct map_entry *e = map_first(&n->records); e; e = map_next(e))
		link_names(n, e->value);
}

/* ---- the records ----------------------------------------------------------------- */

static const uint8_t *add_entry(const struct names *n, struct names_record *r, const char *text,
				const struct names_service *service, const struct names_host *host)
{
	struct names_entry *e = &r->entries[r->entry_count];

	if (n->networks[service->network].ingress)
		return NULL;
	e->name = copy_name(r, text, &e->len);
	if (!e->name)
		return NULL;
	e->network = service->network;
	e->service = service;
	e->host = host;
	r->entry_count++;
	return e->name;
}

static struct names_host *add_names_host(struct names_record *r, uint32_t address, uint32_t network)
{
	struct names_host *h = &r->hosts[r->host_count++];

	h->address = address;
	h->network = network;
	h->same = h;
	return h;
}

/* A task's address with the task's id, which finds its other addresses. */
struct task_ref {
	const char *id;
	struct names_host *host;
};

static void add_task(const struct names *n, struct names_record *r, const struct names_service *s,
		     const struct netmap_task *task, struct task_ref *refs)
{
	struct names_host *h = add_names_host(r, task->address, s->network);

	refs[r->host_count - 1] = (struct task_ref){ task->id, h };
	h->closed = task->closed;
	for (uint32_t i = 0; i < task->name_count; i++) {
		const uint8_t *name = add_entry(n, r, task->names[i], s, h);

		h->name = h->name ? h->name : name;
	}
}

static void add_service_port(struct names_record *r, const struct netmap_service_port *from)
{
	struct names_port *to = &r->ports[r->port_count++];

	*to = (struct names_port){ NULL, from->protocol, from->port };
	if (!from->name)
		return;
	to->name = (const char *)r->text;
	memcpy(r->text, from->name, strlen(from->name) + 1);
	r->text += strlen(from->name) + 1;
}

static int is_local_task(const struct netmap *map, const struct netmap_task *task)
{
	return map->node && task->node && strcmp(task->node->id, map->node) == 0;
}

static void add_names_service(const struct names *n, struct names_record *r,
			      const struct netmap *map, const struct netmap_service *from,
			      uint32_t network, struct task_ref *refs)
{
	struct names_service *s = &r->services[r->service_count++];
	const uint8_t *name;

	s->network = network;
	s->vip = from->vip;
	s->is_container = from->task_count && strcmp(from->tasks[0].id, map->id) == 0;
	s->lookups = &r->lookups;
	s->name = name = add_entry(n, r, from->name, s, NULL);
	for (uint32_t i = 0; i < from->alias_count; i++)
		add_entry(n, r, from->aliases[i], s, NULL);
	s->ports = &r->ports[r->port_count];
	s->port_count = from->port_count;
	for (uint32_t i = 0; i < from->port_count; i++)
		add_service_port(r, &from->ports[i]);
	if (from->vip)
		add_names_host(r, from->vip, network)->name = name;
	s->hosts = &r->hosts[r->host_count];
	for (uint32_t i = 0; i < from->task_count; i++) {
		s->here += (uint32_t)is_local_task(map, &from->tasks[i]);
		if (!from->tasks[i].closed)
			add_task(n, r, s, &from->tasks[i], refs);
	}
	s->host_count = (uint32_t)(&r->hosts[r->host_count] - s->hosts);
	for (uint32_t i = 0; i < from->task_count; i++)
		if (from->tasks[i].closed)
			add_task(n, r, s, &from->tasks[i], refs);
}

static int compare_refs(const void *left, const void *right)
{
	const struct task_ref *a = left, *b = right;

	if (!a->id || !b->id)
		return (a->id != NULL) - (b->id != NULL);
	return strcmp(a->id, b->id);
}

/* Links the addresses with the same task id in rings. */
static void join_tasks(const struct names_record *r, struct task_ref *refs)
{
	if (r->host_count)
		qsort(refs, r->host_count, sizeof(*refs), compare_refs);
	for (uint32_t i = 1; i < r->host_count; i++) {
		struct names_host *a = refs[i - 1].host, *b = refs[i].host;

		if (refs[i - 1].id && strcmp(refs[i - 1].id, refs[i].id) == 0) {
			struct names_host *same = a->same;

			a->same = b->same;
			b->same = same;
		}
	}
}

static size_t name_bytes(const char *text)
{
	return text ? strlen(text) + 2 : 0;	/* a length in front and an empty label */
}

/* Allocates a record with room for everything in the map. */
static struct names_record *new_record(const struct netmap *map)
{
	size_t services = 0, hosts = 0, ports = 0, entries = 0, text = 0;
	struct names_record *r;

	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *network = &map->networks[i];

		services += network->service_count;
		for (uint32_t j = 0; j < network->service_count; j++) {
			const struct netmap_service *s = &network->services[j];

			hosts += (size_t)s->task_count + 1;
			ports += s->port_count;
			entries += (size_t)s->alias_count + 1;
			text += name_bytes(s->name);
			for (uint32_t k = 0; k < s->alias_count; k++)
				text += name_bytes(s->aliases[k]);
			for (uint32_t k = 0; k < s->port_count; k++)
				text += name_bytes(s->ports[k].name);
			for (uint32_t k = 0; k < s->task_count; k++) {
				entries += s->tasks[k].name_count;
				for (uint32_t m = 0; m < s->tasks[k].name_count; m++)
					text += name_bytes(s->tasks[k].names[m]);
			}
		}
	}
	r = mem_new(sizeof(*r) + services * sizeof(*r->services) + hosts * sizeof(*r->hosts) +
		    entries * sizeof(*r->entries) + ports * sizeof(*r->ports) + text);
	r->services = (struct names_service *)(r + 1);
	r->hosts = (struct names_host *)(r->services + services);
	r->entries = (struct names_entry *)(r->hosts + hosts);
	r->ports = (struct names_port *)(r->entries + entries);
	r->text = (uint8_t *)(r->ports + ports);
	return r;
}

/* Returns the index of the network, which is added if necessary. */
static uint32_t use_names_network(struct names *n, const struct netmap_network *from)
{
	uint32_t i = (uint32_t)(uintptr_t)map_get(&n->network_ids, slice_of(from->id));
	struct names_network *to;
	struct dns_name name;

	if (i) {
		n->networks[i - 1].uses++;
		return i - 1;
	}
	while (i < n->network_count && n->networks[i].uses)
		i++;
	if (i == n->network_count) {
		n->network_count = i ? i * 2 : 8;
		n->networks = mem_resize(n->networks, n->network_count * sizeof(*n->networks));
		memset(n->networks + i, 0, (n->network_count - i) * sizeof(*n->networks));
	}
	to = &n->networks[i];
	*to = (struct names_network){
		.gateway = from->gateway, .subnet = from->subnet, .subnet_bits = from->subnet_bits,
		.ipv6 = from->ipv6,
		.internal = from->internal, .ingress = from->ingress, .uses = 1,
	};
	if (dns_name_from(slice_of(from->name), &name) == 0) {
		memcpy(to->name, name.bytes, name.len);
		to->name_len = (uint8_t)(name.len - 1);
	}
	map_set(&n->network_ids, slice_of(from->id), (void *)(uintptr_t)(i + 1));
	to->id = map_find(&n->network_ids, slice_of(from->id))->key.data;
	return i;
}

/* Counts the tasks on this node that the service adds to its network, or takes from it. */
static void count_here(struct names *n, const struct names_service *s, int more)
{
	struct names_network *of = &n->networks[s->network];
	int was_here = of->here > 0;

	of->here += more ? s->here : -s->here;
	n->gateways_changed |= was_here != (of->here > 0);
}

static void remove_names_record(struct names *n, const char *id)
{
	struct names_record *r = map_remove(&n->records, slice_of(id));

	if (!r)
		return;
	unlink_names(n, r);
	n->used -= r->entry_count + r->host_count;
	for (uint32_t i = 0; i < r->service_count; i++) {
		struct names_network *of = &n->networks[r->services[i].network];

		count_here(n, &r->services[i], 0);
		if (--of->uses == 0)
			map_remove(&n->network_ids, slice_of(of->id));
	}
	mem_free(r);
}

void names_update(struct names *n, const struct netmap *map)
{
	struct names_record *r = map->network_count ? new_record(map) : NULL;
	const struct names_record *old = map_get(&n->records, slice_of(map->id));
	struct task_ref *refs;

	if (!*map->id)
		n->no_vips = map->no_vips;
	if (!r) {
		remove_names_record(n, map->id);
		return;
	}
	refs = mem_new((size_t)((char *)r->entries - (char *)r->hosts) / sizeof(*r->hosts) *
		       sizeof(*refs));
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *from = &map->networks[i];

		for (uint32_t j = 0; j < from->service_count; j++)
			add_names_service(n, r, map, &from->services[j], use_names_network(n, from),
					  refs);
	}
	join_tasks(r, refs);
	mem_free(refs);
	for (uint32_t i = 0; i < r->service_count; i++)
		count_here(n, &r->services[i], 1);
	r->lookups = old ? old->lookups : 0;
	/* Only now, so that its networks keep their places. */
	remove_names_record(n, map->id);
	n->used += r->entry_count + r->host_count;
	grow_tables(n);
	link_names(n, r);
	map_set(&n->records, slice_of(map->id), r);
}

void names_init(struct names *n)
{
	*n = (struct names){ .mask = 63, .gateways_changed = 1 };
	map_init(&n->records);
	map_init(&n->network_ids);
	grow_tables(n);
}

void names_done(struct names *n)
{
	for (struct map_entry *e = map_first(&n->records); e; e = map_next(e))
		mem_free(e->value);
	map_done(&n->records);
	map_done(&n->network_ids);
	mem_free(n->networks);
	mem_free(n->by_name);
	mem_free(n->by_address);
}

uint32_t names_count(const struct names *n)
{
	return n->network_count;
}

uint32_t names_gateway(const struct names *n, uint32_t network)
{
	return n->networks[network].here ? n->networks[network].gateway : 0;
}

/* ---- the asking task --------------------------------------------------------------- */

static const struct names_host *find_host(const struct names *n, uint32_t address,
					  uint32_t network)
{
	const struct names_host *h = n->by_address[in_network(address, network) & n->mask];

	while (h && (h->address != address || h->network != network))
		h = h->next;
	return h;
}

static int is_inside(const struct names_network *network, uint32_t address)
{
	return network->uses &&
	       (uint64_t)(address ^ network->subnet) >> (32 - network->subnet_bits) == 0;
}

/* The networks that the asking task can see, beginning with the one through which it asks. */
struct view {
	const struct names *names;
	const struct names_host *first, *host;	/* addresses of the task; NULL: not a task */
	uint32_t network;	/* the current one */
	int all;
};

/* Finds the first network. Returns 0 if the asker sees none. The node itself sees all: only the
 * node can ask from 127.0.0.1 or the gateway's address. */
static int view_first(struct view *v, const struct names *n, const struct names_asker *asker)
{
	*v = (struct view){ .names = n, .network = asker->network };
	v->all = asker->network == NAMES_ALL || asker->address == INADDR_LOOPBACK ||
		 asker->address == n->networks[asker->network].gateway;
	if (v->all)
		v->network = 0;
	else
		v->first = v->host = find_host(n, asker->address, asker->network);
	return n->network_count > 0;
}

static int view_next(struct view *v)
{
	if (v->all)
		return ++v->network < v->names->network_count;
	if (!v->host)
		return 0;
	v->host = v->host->same;
	v->network = v->host->network;
	return v->host != v->first;
}

int names_may_ask_outside(const struct names *n, const struct names_asker *asker)
{
	struct view v;

	if (!view_first(&v, n, asker) || v.all)
		return 1;
	do {
		if (!n->networks[v.network].internal)
			return 1;
	} while (view_next(&v));
	return 0;
}

/* ---- answers --------------------------------------------------------------------- */

/* A parsed question. */
struct wanted {
	const uint8_t *name;	/* the rest of the name, without the final empty label */
	size_t len;
	const uint8_t *port;	/* first label of an SRV question, or NULL */
	enum netmap_protocol protocol;
	int tasks;		/* 1: tasks.NAME */
	int is_container;	/* the kind of name to search */
};

static int is_label(const uint8_t *label, const char *text)
{
	return *label == strlen(text) && memcmp(label + 1, text, *label) == 0;
}

static void cut_label(struct wanted *w)
{
	w->len -= 1 + (size_t)*w->name;
	w->name += 1 + *w->name;
}

static struct wanted take_apart(const struct dns_query *q)
{
	struct wanted w = { .name = q->name.bytes, .len = q->name.len - 1U };

	if (q->type == DNS_SRV && w.len && w.name[0] > 1 && w.name[1] == '_') {
		const uint8_t *second = w.name + 1 + w.name[0];

		if (is_label(second, "_tcp") || is_label(second, "_udp")) {
			w.port = w.name;
			w.protocol = second[2] == 't' ? NETMAP_TCP : NETMAP_UDP;
			cut_label(&w);
			cut_label(&w);
		}
	}
	if (w.len && is_label(w.name, "tasks") && w.len > 6) {
		w.tasks = 1;
		cut_label(&w);
	}
	return w;
}

/* Returns the next entry with that name in the network. before: the previous one, or NULL. */
static const struct names_entry *next_entry(const struct names *n, const struct wanted *w,
					    size_t len, uint32_t network,
					    const struct names_entry *before)
{
	const struct names_entry *e = before ? before->next :
		n->by_name[in_network(hash_name(w->name, len), network) & n->mask];

	while (e && (e->network != network || e->len != len ||
		     e->service->is_container != w->is_container ||
		     memcmp(e->name, w->name, len) != 0))
		e = e->next;
	return e;
}

/* Returns the length of the name before the network's name; 0 if it does not end with that. */
static size_t before_network(const struct names_network *network, const struct wanted *w)
{
	size_t at = 0;

	if (!network->name_len || w->len <= network->name_len)
		return 0;
	while (at < w->len - network->name_len)
		at += 1 + (size_t)w->name[at];
	return at == w->len - network->name_len &&
	       memcmp(w->name + at, network->name, network->name_len) == 0 ? at : 0;
}

/* Finds the name in the asker's first network that has it. */
static const struct names_entry *find_known(const struct names *n, const struct names_asker *asker,
					    struct wanted *w)
{
	const struct names_entry *e;
	struct view v;

	if (w->len == 0 || !view_first(&v, n, asker))
		return NULL;
	do {
		size_t len = before_network(&n->networks[v.network], w);

		e = next_entry(n, w, w->len, v.network, NULL);
		if (!e && len) {
			e = next_entry(n, w, len, v.network, NULL);
			w->len = e ? len : w->len;
		}
	} while (!e && view_next(&v));
	return e;
}

/* Returns the port that an SRV question asks for, or 0. */
static uint16_t find_port(const struct names_service *s, const struct wanted *w)
{
	struct slice text = { (const char *)w->port + 2, w->port[0] - 1U };
	uint64_t number;

	if (slice_to_u64(text, UINT16_MAX, &number) == 0)
		return (uint16_t)number;
	for (uint32_t i = 0; i < s->port_count; i++)
		if (s->ports[i].protocol == w->protocol && s->ports[i].name &&
		    slice_is_nocase(text, s->ports[i].name))
			return s->ports[i].port;
	return 0;
}

/* Writes "web" in the network "shop" as web.shop, which is valid in all networks of a task. */
static size_t full_name(const struct names *n, const uint8_t *name, uint32_t network,
			uint8_t out[DNS_NAME_MAX])
{
	const struct names_network *of = &n->networks[network];
	size_t len = 0;

	while (name[len])
		len += 1 + (size_t)name[len];
	memcpy(out, name, len);
	if (of->name_len && len + of->name_len < DNS_NAME_MAX) {
		memcpy(out + len, of->name, of->name_len);
		len += of->name_len;
	}
	out[len] = 0;
	return len + 1;
}

static void add_target(const struct names *n, const uint8_t *name, uint32_t network, uint16_t port,
		       struct dns_writer *to)
{
	uint8_t full[DNS_NAME_MAX];

	if (name && port)
		dns_add_service(to, port, full, full_name(n, name, network, full));
}

static void add_ipv6(const struct ipv6_subnet *subnet, uint32_t ipv4, struct dns_writer *to)
{
	uint8_t address[16];

	ipv6_address(subnet, ipv4, address);
	dns_add_ipv6(to, address);
}

/* Adds the addresses of these tasks; each answer begins with another one. */
static void add_tasks(struct names *n, const struct names_host *hosts, uint32_t count,
		      uint16_t port, enum dns_type type, struct dns_writer *to)
{
	uint32_t turn = count > 1 ? n->turn++ % count : 0;

	for (uint32_t i = 0; i < count && !to->truncated; i++) {
		const struct names_host *h = &hosts[(turn + i) % count];

		if (type == DNS_SRV)
			add_target(n, h->name, h->network, port, to);
		else if (type == DNS_AAAA)
			add_ipv6(&n->networks[h->network].ipv6, h->address, to);
		else
			dns_add_address(to, h->address);
	}
}

static void add_meaning(struct names *n, const struct names_entry *e, const struct wanted *w,
			enum dns_type type, struct dns_writer *to)
{
	const struct names_service *s = e->service;
	uint16_t port = w->port ? find_port(s, w) : 0;

	if (type != DNS_A && type != DNS_ANY && type != DNS_SRV &&
	    !(type == DNS_AAAA && n->networks[e->network].ipv6.bits))
		return;
	if (e->host)
		add_tasks(n, e->host, !e->host->closed, port, type, to);
	else if (w->tasks || !s->vip || n->no_vips || type == DNS_AAAA)
		add_tasks(n, s->hosts, s->host_count, port, type, to);
	else if (type == DNS_SRV)
		add_target(n, e->name, e->network, port, to);
	else
		dns_add_address(to, s->vip);
}

/* Parses 4.3.2.1.in-addr.arpa. Returns 1 and the address. */
static int parse_reverse(const struct dns_name *name, uint32_t *address)
{
	static const uint8_t end[] = "\7in-addr\4arpa";
	const uint8_t *at = name->bytes;
	uint32_t sum = 0;

	for (unsigned i = 0; i < 4; i++) {
		uint64_t byte;

		if (slice_to_u64((struct slice){ (const char *)at + 1, *at }, 255, &byte) < 0)
			return 0;
		sum |= (uint32_t)byte << 8 * i;
		at += 1 + *at;
	}
	if ((size_t)(name->bytes + name->len - at) != sizeof(end) ||
	    memcmp(at, end, sizeof(end)) != 0)
		return 0;
	*address = sum;
	return 1;
}

/* Answers for every address in the swarm's networks, even if the asker may not know its name. */
static enum names_result answer_reverse(struct names *n, const struct names_asker *asker,
					const struct dns_query *q, uint32_t address,
					struct dns_writer *w)
{
	const struct names_host *h = NULL;
	uint8_t full[DNS_NAME_MAX];
	struct view v;
	int ours = 0;

	for (uint32_t i = 0; i < n->network_count && !ours; i++)
		ours = is_inside(&n->networks[i], address);
	if (!ours || !view_first(&v, n, asker))
		return NAMES_OUTSIDE;
	do {
		h = find_host(n, address, v.network);
	} while (!h && view_next(&v));
	dns_begin(w, q, h && h->name ? DNS_OK : DNS_NO_NAME);
	if (h && h->name && (q->type == DNS_PTR || q->type == DNS_ANY))
		dns_add_pointer(w, full, full_name(n, h->name, h->network, full));
	dns_end(w);
	return NAMES_ANSWERED;
}

/* Returns 1 for the types that a client which checks signatures requests for names without a dot,
 * such as "com". */
static int is_about_zone(uint16_t type)
{
	return type == DNS_NS || type == DNS_SOA || type == DNS_DS || type == DNS_DNSKEY;
}

enum names_result names_answer(struct names *n, const struct names_asker *asker,
			       const struct dns_query *q, struct dns_writer *w)
{
	struct wanted wanted = take_apart(q);
	const struct names_entry *e;
	uint32_t address;

	if (asker->network != NAMES_ALL && asker->address != INADDR_LOOPBACK &&
	    !is_inside(&n->networks[asker->network], asker->address))
		return NAMES_STRANGER;
	e = find_known(n, asker, &wanted);
	wanted.is_container = !e;
	if (!e)
		e = find_known(n, asker, &wanted);
	if (!e && parse_reverse(&q->name, &address))
		return answer_reverse(n, asker, q, address, w);
	if (!e && (wanted.len == 0 || wanted.len != 1U + wanted.name[0] || is_about_zone(q->type)))
		return NAMES_OUTSIDE;
	dns_begin(w, q, e ? DNS_OK : DNS_NO_NAME);
	if (e && e->service)
		++*e->service->lookups;
	/* Several services may have the same alias. */
	for (; e; e = next_entry(n, &wanted, wanted.len, e->network, e))
		add_meaning(n, e, &wanted, (enum dns_type)q->type, w);
	dns_end(w);
	return NAMES_ANSWERED;
}

void names_metrics(const struct names *n, struct metrics *m)
{
	char name[DNS_NAME_MAX + 1];

	metrics_family(m, "swarmbox_dns_requests_total counter Questions for a service's names.");
	for (struct map_entry *e = map_first(&n->records); e; e = map_next(e)) {
		const struct names_record *r = e->value;

		if (!r->lookups || !r->service_count || !r->services->name)
			continue;
		dns_name_text(r->services->name, name);
		metrics_sample(m, r->lookups, "service", name);
	}
}
