/* Keeps the tables of names.h. They need some 200 bytes for each task. Each record of the netmap
 * owns its elements, in one block of memory. */
#include "applets/dns/names_private.h"
#include <stdlib.h>
#include <string.h>
#include "base/mem.h"

/* ---- the tables ------------------------------------------------------------------ */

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
	h->flags = task->flags;
	h->service = s;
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

/* Returns 1 if the service is STACK_ALIAS, where the alias's dots have become dashes. */
static int is_service_key(const char *stack, const char *service, const char *alias)
{
	if (!stack || !slice_has_prefix(slice_of(service), stack))
		return 0;
	service += strlen(stack);
	if (*service++ != '_')
		return 0;
	for (; *alias; alias++, service++) {
		if (*service != (*alias == '.' ? '-' : *alias))
			return 0;
	}
	return !*service;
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
	s->is_single = from->task_count && (from->tasks[0].flags & NETMAP_SINGLE);
	s->lookups = &r->lookups;
	s->stack = r->stack;
	s->name = name = add_entry(n, r, from->name, s, NULL);
	for (uint32_t i = 0; i < from->alias_count; i++) {
		if (add_entry(n, r, from->aliases[i], s, NULL) &&
		    is_service_key(r->stack, from->name, from->aliases[i]))
			s->key = &r->entries[r->entry_count - 1];
	}
	s->ports = &r->ports[r->port_count];
	s->port_count = from->port_count;
	for (uint32_t i = 0; i < from->port_count; i++)
		add_service_port(r, &from->ports[i]);
	if (from->vip) {
		struct names_host *vip = add_names_host(r, from->vip, network);

		vip->name = name;
		vip->service = s;
	}
	s->hosts = &r->hosts[r->host_count];
	for (uint32_t i = 0; i < from->task_count; i++) {
		s->here += (uint32_t)is_local_task(map, &from->tasks[i]);
		if (!from->tasks[i].closed)
			add_task(n, r, s, &from->tasks[i], refs);
	}
	s->host_count = (uint32_t)(&r->hosts[r->host_count] - s->hosts);
	for (uint32_t i = 0; i < from->task_count; i++)
		if (from->tasks[i].closed && (from->tasks[i].flags & NETMAP_STARTING))
			add_task(n, r, s, &from->tasks[i], refs);
	s->all_count = (uint32_t)(&r->hosts[r->host_count] - s->hosts);
	for (uint32_t i = 0; i < from->task_count; i++)
		if (from->tasks[i].closed && !(from->tasks[i].flags & NETMAP_STARTING))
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
	size_t services = 0, hosts = 0, ports = 0, entries = 0, text = name_bytes(map->stack);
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
	if (map->stack) {
		r->stack = memcpy(r->text, map->stack, strlen(map->stack) + 1);
		r->text += strlen(map->stack) + 1;
	}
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

	if (!*map->id) {
		n->gateways_changed |= n->no_vips != map->no_vips ||
				       n->has_dns_rules != map->has_dns_rules;
		n->no_vips = map->no_vips;
		n->has_ipv6_rules = map->has_ipv6_rules;
		n->has_dns_rules = map->has_dns_rules;
		n->forwards_short_names = map->forwards_short_names;
		n->is_sealed = map->is_sealed;
	}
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
	map_done_with_values(&n->records);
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
