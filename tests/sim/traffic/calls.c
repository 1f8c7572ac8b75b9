/* Implements calls.h. */
#include "calls.h"
#include <string.h>
#include "../scenario.h"
#include "applets/dns/names.h"

/* A task in one network, as a host's netmap has it. */
struct endpoint_seen {
	const struct netmap_network *network;
	const struct netmap_service *service;
	const struct netmap_task *task;
};

static void add_open_endpoints(struct arena *a, const struct netmap_network *n, struct list *all)
{
	const struct netmap_service *service = n->services;

	for (uint32_t i = 0; i < service->task_count; i++) {
		if (service->tasks[i].closed)
			continue;
		all->items = arena_grow(a, all->items, all->count, sizeof(struct endpoint_seen));
		*LIST_AT(all, struct endpoint_seen, all->count++) =
			(struct endpoint_seen){ n, service, &service->tasks[i] };
	}
}

static struct netmap *parse_host_record(struct arena *a, const char *text)
{
	struct netmap *map = arena_new(a, sizeof(*map));

	(void)netmap_parse(a, slice_of(text), map, NULL); /* host.c has checked it */
	return map;
}

/* Returns the tasks that receive traffic, outside the ingress network, as struct endpoint_seen. */
static struct list list_endpoints(struct arena *a, const struct host *host)
{
	struct list all = { 0 };

	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e)) {
		const struct netmap *map = parse_host_record(a, e->value);

		for (uint32_t i = 0; i < map->network_count; i++) {
			if (!map->networks[i].ingress)
				add_open_endpoints(a, &map->networks[i], &all);
		}
	}
	return all;
}

static const struct host *find_host_of(struct sim *sim, const struct netmap_task *task)
{
	const struct node *node = state_node(&sim->checks.shadow, task->node->id);
	const struct host *host = sim->hosts;

	while (strcmp(host->name, node->description.hostname) != 0)
		host++;
	return host;
}

/* Returns the task's endpoint in the network to whose gateway it sends its DNS queries. */
static const struct endpoint_seen *find_first_endpoint(const struct list *all, const char *task)
{
	const struct endpoint_seen *e = all->items;

	while (strcmp(e->task->id, task) != 0)
		e++;
	return e;
}

static const char *format_address(struct arena *a, uint32_t address)
{
	return ip_format(ip_of_v4(address), arena_new(a, IP_TEXT_MAX));
}

static struct strings read_answers(struct arena *a, const struct dns_writer *w)
{
	struct strings found = { 0 };
	struct dns_record r;
	size_t at = 0;

	while (dns_next(w->data, w->len, &at, &r) && r.type != DNS_OPT) {
		char *text = arena_new(a, DNS_NAME_MAX + 1);
		uint8_t name[DNS_NAME_MAX];

		if (r.type == DNS_A)
			ip_format(ip_unpack((struct slice){ (const char *)r.data, 4 }), text);
		else if (dns_read_name(w->data, w->len, (size_t)(r.data - w->data), name))
			dns_name_text(name, text);
		found = strings_with(a, &found, text);
	}
	return found;
}

/* Returns the addresses or names with which the dns of the task's host answers. */
static struct strings ask_dns(struct scenario *s, const struct endpoint_seen *from,
			      const char *name, enum dns_type type)
{
	const struct host *host = find_host_of(s->sim, from->task);
	struct names_asker asker = { .address = from->task->address };
	uint8_t message[DNS_QUERY_MAX], answer[DNS_UDP_MAX];
	struct dns_query asked = { .type = (uint16_t)type }, q;
	struct dns_writer w = { .data = answer };
	enum names_result result = NAMES_STRANGER;
	struct names names;

	if (dns_name_from(slice_of(name), &asked.name) < 0 ||
	    dns_parse_query(message, dns_build_query(message, &asked, 1, 0), &q) < 0)
		return (struct strings){ 0 };
	names_init(&names);
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e))
		names_update(&names, parse_host_record(&s->arena, e->value));
	for (; result == NAMES_STRANGER && asker.network < names_count(&names); asker.network++)
		result = names_answer(&names, &asker, &q, &w);
	names_done(&names);
	return result == NAMES_ANSWERED ? read_answers(&s->arena, &w) : (struct strings){ 0 };
}

/* Returns "shop_web.1 on host2". */
static const char *name_endpoint(struct scenario *s, const struct endpoint_seen *e)
{
	const struct task *t = state_task(&s->sim->checks.shadow, e->task->id);

	return arena_printf(&s->arena, "%s.%u on %s", e->service->name, (unsigned)t->slot,
			    find_host_of(s->sim, e->task)->name);
}

static uint32_t find_source(const struct list *all, const struct endpoint_seen *client,
			    const struct endpoint_seen *server)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct endpoint_seen *e = LIST_AT(all, struct endpoint_seen, i);

		if (strcmp(e->task->id, client->task->id) != 0 ||
		    strcmp(e->network->id, server->network->id) != 0)
			continue;
		if (server->task->flags & NETMAP_NO_WAY_BACK)
			return e->task->address;
		return (e->task->flags & NETMAP_SINGLE) && e->service->vip ? e->service->vip :
									     e->task->address;
	}
	return 0;
}

/* Returns a text that describes the address `source` as the server's DNS sees it: its reverse name,
 * and whether that name leads back to the address. */
static const char *name_source(struct scenario *s, const struct endpoint_seen *server,
			       uint32_t source, const char *client_task)
{
	const char *question = arena_printf(&s->arena, "%u.%u.%u.%u.in-addr.arpa", source & 255,
					    source >> 8 & 255, source >> 16 & 255, source >> 24);
	const struct strings names = ask_dns(s, server, question, DNS_PTR);

	if (!names.count)
		return "which has no name";
	if (strstr(names.items[0], client_task))
		return "its own address";
	const struct strings back = ask_dns(s, server, names.items[0], DNS_A);

	return arena_printf(&s->arena, "%s %s",
			    strings_have(&back, format_address(&s->arena, source)) ?
				    "the address of" :
				    "which is wrongly named",
			    names.items[0]);
}

static void show_arrivals(struct scenario *s, const struct list *all,
			  const struct endpoint_seen *client, const char *address)
{
	struct arena *a = &s->arena;
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct endpoint_seen *server = LIST_AT(all, struct endpoint_seen, i);
		const uint32_t source = find_source(all, client, server);

		if (strcmp(format_address(a, server->service->vip), address) != 0 &&
		    strcmp(format_address(a, server->task->address), address) != 0)
			continue;
		count++;
		buf_printf(&s->output, "%s reaches %s at %s from %s, %s\n",
			   name_endpoint(s, client), name_endpoint(s, server), address,
			   format_address(a, source),
			   name_source(s, find_first_endpoint(all, server->task->id), source,
				       client->task->id));
	}
	if (!count)
		buf_printf(&s->output, "%s reaches no task at %s\n", name_endpoint(s, client),
			   address);
}

static void show_calls_of(struct scenario *s, const struct list *all,
			  const struct endpoint_seen *client, const char *target)
{
	struct strings addresses = { &target, 1 };
	uint32_t ignored;

	if (ipv4_parse(slice_of(target), &ignored) < 0)
		addresses = ask_dns(s, client, target, DNS_A);
	if (!addresses.count)
		buf_printf(&s->output, "%s finds no address\n", name_endpoint(s, client));
	for (uint32_t i = 0; i < addresses.count; i++)
		show_arrivals(s, all, client, addresses.items[i]);
}

void calls_show(struct scenario *s, char *const *args)
{
	for (const struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		const struct list all =
			host->up ? list_endpoints(&s->arena, host) : (struct list){ 0 };

		for (uint32_t i = 0; i < all.count; i++) {
			const struct endpoint_seen *e = LIST_AT(&all, struct endpoint_seen, i);

			if (strcmp(e->service->name, args[0]) != 0 ||
			    find_host_of(s->sim, e->task) != host)
				continue;
			if (e == find_first_endpoint(&all, e->task->id))
				show_calls_of(s, &all, e, args[1]);
		}
	}
}
