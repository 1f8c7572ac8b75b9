/* Implements the answers of names.h: finds the asker's networks, and the name in them. */
#include "applets/dns/names_private.h"
#include <netinet/in.h>
#include <string.h>
#include "http/url.h"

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

	if (n->is_sealed)
		return 0;
	if (!view_first(&v, n, asker) || v.all)
		return 1;
	if (v.host && (v.host->flags & (NETMAP_OWN_SERVERS | NETMAP_INTERNAL)))
		return 0;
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
	int all;		/* 1: all.tasks.NAME */
	const char *stack;	/* search only its names; NULL: all names */
	int is_container;	/* the kind of name to search */
	const struct names_host *sole;	/* the asker, if it has NETMAP_SOLE */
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
	if (w.len > 10 && is_label(w.name, "all") && is_label(w.name + 4, "tasks")) {
		w.all = 1;
		cut_label(&w);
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
		     memcmp(e->name, w->name, len) != 0 ||
		     (w->stack && !slice_is(slice_of(e->service->stack), w->stack))))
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

/* Returns 1 if Docker would search the first network before the second. */
static int is_preferred_network(const struct names_network *a, const struct names_network *b)
{
	if (a->internal != b->internal)
		return !a->internal;
	if (!a->ipv6.bits != !b->ipv6.bits)
		return a->ipv6.bits != 0;
	return strcmp((const char *)a->name + 1, (const char *)b->name + 1) < 0;
}

/* Returns the entry of the same name and service in the best of the view's further networks. Two
 * services thus choose the same network for each other, and a server finds its client's source
 * under the client's name. */
static const struct names_entry *find_in_best_network(struct view *v, const struct wanted *w,
						      const struct names_entry *best)
{
	const struct names *n = v->names;

	while (view_next(v)) {
		const struct names_entry *e = next_entry(n, w, w->len, v->network, NULL);

		while (e && e->service->lookups != best->service->lookups)
			e = next_entry(n, w, w->len, v->network, e);
		if (!e)
			continue;
		if (is_preferred_network(&n->networks[e->network], &n->networks[best->network]))
			best = e;
	}
	return best;
}

/* Finds the name in the asker's first network that has it; if either side is a single service, in
 * their best common network. */
static const struct names_entry *find_known(const struct names *n, const struct names_asker *asker,
					    struct wanted *w)
{
	const struct names_entry *e;
	struct view v;

	if (w->len == 0 || !view_first(&v, n, asker))
		return NULL;
	const int asks_single = v.host && (v.host->flags & NETMAP_SINGLE);

	do {
		size_t len = before_network(&n->networks[v.network], w);

		e = next_entry(n, w, w->len, v.network, NULL);
		if (e && (asks_single || e->service->is_single))
			return find_in_best_network(&v, w, e);
		if (!e && len) {
			e = next_entry(n, w, len, v.network, NULL);
			w->len = e ? len : w->len;
		}
	} while (!e && view_next(&v));
	return e;
}

/* Finds the name among those of the asker's stack, then of all services, then of containers. */
static const struct names_entry *find_nearest(const struct names *n,
					      const struct names_asker *asker, struct wanted *w)
{
	const struct names_entry *e = NULL;
	struct view v;

	if (view_first(&v, n, asker) && v.host && (v.host->flags & NETMAP_SOLE))
		w->sole = v.host;
	if (v.host && v.host->service && v.host->service->stack) {
		w->stack = v.host->service->stack;
		e = find_known(n, asker, w);
	}
	if (e)
		return e;
	w->stack = NULL;
	e = find_known(n, asker, w);
	w->is_container = !e;
	return e ? e : find_known(n, asker, w);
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

static void add_ipv6(const struct ip_subnet *subnet, uint32_t ipv4, struct dns_writer *to)
{
	dns_add_ipv6(to, ip_in_network(subnet, ipv4).bytes);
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

/* Returns the address of a task in the service, or NULL. task: any of its addresses, or NULL. */
static const struct names_host *find_own_host(const struct names_host *task,
					      const struct names_service *s)
{
	const struct names_host *h = task;

	while (h && h->service != s)
		h = h->same == task ? NULL : h->same;
	return h;
}

static void add_meaning(struct names *n, const struct names_entry *e, const struct wanted *w,
			enum dns_type type, struct dns_writer *to)
{
	const struct names_service *s = e->service;
	const struct names_host *own = w->tasks ? NULL : find_own_host(w->sole, s);
	uint16_t port = w->port ? find_port(s, w) : 0;

	if (type != DNS_A && type != DNS_ANY && type != DNS_SRV &&
	    !(type == DNS_AAAA && n->networks[e->network].ipv6.bits))
		return;
	if (e->host)
		add_tasks(n, e->host, !e->host->closed ||
			  (w->all && (e->host->flags & NETMAP_STARTING)), port, type, to);
	else if (own)
		add_tasks(n, own, 1, port, type, to);
	else if (w->tasks || !s->vip || n->no_vips || (type == DNS_AAAA && !n->has_ipv6_rules))
		add_tasks(n, s->hosts, w->all ? s->all_count : s->host_count, port, type, to);
	else if (type == DNS_SRV)
		add_target(n, e->name, e->network, port, to);
	else if (type == DNS_AAAA)
		add_ipv6(&n->networks[e->network].ipv6, s->vip, to);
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

/* Parses the 32 digits before ip6.arpa (RFC 3596, 2.5). Returns 1 and the address. */
static int parse_reverse_ipv6(const struct dns_name *name, struct ip *address)
{
	static const uint8_t end[] = "\3ip6\4arpa";
	const size_t digits = 2 * sizeof(address->bytes);
	struct ip sum = IP_ANY_V6;

	if (name->len != 2 * digits + sizeof(end) ||
	    memcmp(name->bytes + 2 * digits, end, sizeof(end)) != 0)
		return 0;
	for (size_t i = 0; i < digits; i++) {
		const int digit = http_hex_value((char)name->bytes[2 * i + 1]);

		if (name->bytes[2 * i] != 1 || digit < 0)
			return 0;
		sum.bytes[(digits - 1 - i) / 2] |= (uint8_t)(digit << i % 2 * 4);
	}
	*address = sum;
	return 1;
}

/* Returns 1 if the name asks for an address in the swarm's networks, and sets the IPv4 address that
 * belongs to it: 0 for an IPv6 address that no task can have. */
static int is_own_reverse(const struct names *n, const struct dns_name *name, uint32_t *address)
{
	struct ip ipv6;
	const int is_ipv4 = parse_reverse(name, address);

	if (!is_ipv4 && !parse_reverse_ipv6(name, &ipv6))
		return 0;
	for (uint32_t i = 0; i < n->network_count; i++) {
		const struct names_network *in = &n->networks[i];

		if (is_ipv4 && is_inside(in, *address))
			return 1;
		if (is_ipv4 || !in->uses || !in->ipv6.bits || !ip_in_subnet(ipv6, &in->ipv6))
			continue;
		*address = ip_v4(ip_unpack((struct slice){ (char *)ipv6.bytes + IPV4_AT, 4 }));
		if (!is_inside(in, *address) || !ip_equal(ipv6, ip_in_network(&in->ipv6, *address)))
			*address = 0;
		return 1;
	}
	return 0;
}

/* Returns 1 if the address is the virtual IP of a single service, and its short name gives the
 * asker that address. PostgreSQL and others compare only the first name of a client. */
static int has_short_name(const struct names *n, const struct names_asker *asker,
			  const struct names_host *h)
{
	const struct names_service *s = h->service;

	if (!s->is_single || !s->key || h->address != s->vip)
		return 0;
	struct wanted wanted = { .name = s->key->name, .len = s->key->len };
	const struct names_entry *e = find_nearest(n, asker, &wanted);

	return e && e->service == s;
}

static void add_reverse_name(const struct names *n, const struct names_asker *asker,
			     const struct names_host *h, struct dns_writer *w)
{
	uint8_t full[DNS_NAME_MAX];

	if (has_short_name(n, asker, h))
		dns_add_pointer(w, h->service->key->name, h->service->key->len + 1U);
	else
		dns_add_pointer(w, full, full_name(n, h->name, h->network, full));
}

/* Answers for every address in the swarm's networks, even if the asker may not know its name. */
static enum names_result answer_reverse(struct names *n, const struct names_asker *asker,
					const struct dns_query *q, uint32_t address,
					struct dns_writer *w)
{
	const struct names_host *h = NULL;
	struct view v;

	if (!view_first(&v, n, asker))
		return NAMES_OUTSIDE;
	do {
		h = find_host(n, address, v.network);
	} while (!h && view_next(&v));
	dns_begin(w, q, h && h->name ? DNS_OK : DNS_NO_NAME);
	if (h && h->name && (q->type == DNS_PTR || q->type == DNS_ANY))
		add_reverse_name(n, asker, h, w);
	dns_end(w);
	return NAMES_ANSWERED;
}

/* Returns 1 for the types that a client which checks signatures requests for names without a dot,
 * such as "com". */
static int is_about_zone(uint16_t type)
{
	return type == DNS_NS || type == DNS_SOA || type == DNS_DS || type == DNS_DNSKEY;
}

static int is_short_name(const uint8_t *name, size_t len, uint16_t type)
{
	return len && len == 1U + name[0] && !is_about_zone(type);
}

enum dns_code names_code_without_servers(const struct dns_query *q)
{
	return is_short_name(q->name.bytes, q->name.len - 1U, q->type) ? DNS_NO_NAME : DNS_FAILED;
}

/* Returns 1 if a name that the asker's networks lack does not exist. */
static int stays_inside(const struct names *n, const struct names_asker *asker,
			const struct wanted *w, uint16_t type)
{
	struct view v;

	if (!is_short_name(w->name, w->len, type) ||
	    (view_first(&v, n, asker) && v.host && (v.host->flags & NETMAP_OWN_SHORT_NAMES)))
		return 0;
	if (!n->forwards_short_names || is_label(w->name, "invalid"))
		return 1;
	/* A refusal would be an error for a task that has no other server to ask. */
	return !names_may_ask_outside(n, asker) && view_first(&v, n, asker) &&
	       !(v.host && (v.host->flags & NETMAP_OWN_SERVERS));
}

/* Returns 1 for a known name with a search domain, if the asker has no server for that domain. A
 * refusal would end the search of musl's resolver before it tries the name itself. */
static int is_searched_in_vain(const struct names *n, const struct names_asker *asker,
			       const struct wanted *w)
{
	struct view v;

	if (!w->len || names_may_ask_outside(n, asker) || !view_first(&v, n, asker) ||
	    (v.host && (v.host->flags & NETMAP_OWN_SERVERS)))
		return 0;
	struct wanted first_label = { .name = w->name, .len = 1U + w->name[0] };

	return find_nearest(n, asker, &first_label) != NULL;
}

/* Several services may have the same alias, and several tasks the same host name. */
static void add_meanings(struct names *n, const struct names_entry *first, struct wanted *w,
			 enum dns_type type, struct dns_writer *to)
{
	const struct names_entry *e;
	size_t empty = to->len;

	for (e = first; e; e = next_entry(n, w, w->len, e->network, e))
		add_meaning(n, e, w, type, to);
	if (to->len != empty || w->tasks)
		return;
	w->all = 1;
	for (e = first; e; e = next_entry(n, w, w->len, e->network, e))
		if (e->host)
			add_meaning(n, e, w, type, to);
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
	e = find_nearest(n, asker, &wanted);
	if (!e && is_own_reverse(n, &q->name, &address))
		return answer_reverse(n, asker, q, address, w);
	if (!e && !stays_inside(n, asker, &wanted, q->type) &&
	    !is_searched_in_vain(n, asker, &wanted))
		return NAMES_OUTSIDE;
	dns_begin(w, q, e ? DNS_OK : DNS_NO_NAME);
	if (e && e->service)
		++*e->service->lookups;
	add_meanings(n, e, &wanted, (enum dns_type)q->type, w);
	dns_end(w);
	return NAMES_ANSWERED;
}
