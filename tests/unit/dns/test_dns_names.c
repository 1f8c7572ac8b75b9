/* How names resolve for different clients, and questions forwarded to other servers. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include "applets/dns/cache.h"
#include "applets/dns/forward.h"
#include "applets/dns/names.h"
#include "base/err.h"
#include "base/mem.h"
#include "unit.h"

/* front: web (a virtual IP, two tasks), rr (three tasks, one of them closed). back, internal: db,
 * and a task of web. */
static const char text[] =
	"{\"node\":\"N1\",\"nodes\":[{\"id\":\"N1\"},{\"id\":\"N2\"}],\"ports\":[],\"networks\":["
	"{\"id\":\"A\",\"name\":\"front\",\"subnet\":\"10.0.1.0/24\","
	"\"gateway\":\"10.0.1.1\","
	"\"services\":[{\"name\":\"s_web\",\"aliases\":[\"web\"],\"vip\":\"10.0.1.2\","
	"\"ports\":[{\"name\":\"http\",\"protocol\":\"tcp\",\"port\":8080}],\"tasks\":["
	"{\"id\":\"T1\",\"address\":\"10.0.1.3\",\"node\":0,\"names\":[\"s_web.1.T1\"]},"
	"{\"id\":\"T2\",\"address\":\"10.0.1.4\",\"names\":[\"s_web.2.T2\"]}]},"
	"{\"name\":\"rr\",\"tasks\":["
	"{\"id\":\"T3\",\"address\":\"10.0.1.5\",\"names\":[\"rr.1.T3\"]},"
	"{\"id\":\"T4\",\"address\":\"10.0.1.6\"},"
	"{\"id\":\"T5\",\"address\":\"10.0.1.7\",\"closed\":true,\"names\":[\"rr.3.T5\"]}]}]},"
	"{\"id\":\"B\",\"name\":\"back\",\"subnet\":\"10.0.2.0/24\",\"internal\":true,"
	"\"gateway\":\"10.0.2.1\","
	"\"services\":[{\"name\":\"db\",\"vip\":\"10.0.2.2\","
	"\"tasks\":[{\"id\":\"T9\",\"address\":\"10.0.2.9\",\"node\":1,\"names\":[\"db.1.T9\"]}]},"
	"{\"name\":\"s_web\",\"vip\":\"10.0.2.3\",\"tasks\":["
	"{\"id\":\"T1\",\"address\":\"10.0.2.4\"}]}]}]}";

static void load_names(struct names *n)
{
	struct netmap map;
	struct arena a;

	arena_init(&a);
	CHECK_INT(netmap_parse(&a, slice_of(text), &map, NULL), 0);
	names_init(n);
	names_update(n, &map);
	arena_done(&a);
}

static void make_test_query(struct dns_query *q, const char *name, enum dns_type type)
{
	static uint8_t message[DNS_QUERY_MAX];
	struct dns_query first = { .type = (uint16_t)type };
	size_t len;

	CHECK_INT(dns_name_from(slice_of(name), &first.name), 0);
	len = dns_build_query(message, &first, 1, 0);
	CHECK_INT(dns_parse_query(message, len, q), 0);
}

/* Returns the answer in one line: "A 10.0.1.2", "outside", "no name", or "" for no record. */
static const char *ask_names(struct names *n, uint32_t network, uint32_t from, const char *name,
			     enum dns_type type)
{
	static char line[512];
	uint8_t out[DNS_UDP_MAX], target[DNS_NAME_MAX];
	struct dns_writer w = { .data = out };
	struct names_asker asker = { network, from };
	struct dns_record r;
	struct dns_query q;
	size_t at = 0, len = 0;

	make_test_query(&q, name, type);
	line[0] = '\0';
	switch (names_answer(n, &asker, &q, &w)) {
	case NAMES_OUTSIDE:
		return "outside";
	case NAMES_STRANGER:
		return "stranger";
	case NAMES_ANSWERED:
		break;
	}
	if ((out[3] & 15) == DNS_NO_NAME)
		return "no name";
	while (dns_next(out, w.len, &at, &r) && r.type != DNS_OPT) {
		char word[DNS_NAME_MAX + 1];

		if (r.type == DNS_A) {
			ipv4_format(ntohl(*(const uint32_t *)memcpy(target, r.data, 4)), word);
		} else {
			size_t skip = r.type == DNS_SRV ? 6 : 0;

			if (!dns_read_name(out, w.len, (size_t)(r.data - out) + skip, target))
				return "malformed";
			dns_name_text(target, word);
		}
		len += (size_t)snprintf(line + len, sizeof(line) - len, "%s%s", len ? " " : "",
					word);
		if (r.type == DNS_SRV)
			len += (size_t)snprintf(line + len, sizeof(line) - len, ":%u",
						r.data[4] << 8 | r.data[5]);
	}
	return line;
}

enum { FRONT, BACK };
enum { WEB1 = 0x0a000103, RR1 = 0x0a000105, DB = 0x0a000209, GATEWAY = 0x0a000101 };

TEST(names_of_the_own_networks)
{
	struct names n;

	load_names(&n);
	/* This node runs a task in front, and none in back. */
	CHECK_INT(names_gateway(&n, FRONT), GATEWAY);
	CHECK_INT(names_gateway(&n, BACK), 0);
	CHECK_STR(ask_names(&n, FRONT, RR1, "web", DNS_A), "10.0.1.2");
	CHECK_STR(ask_names(&n, FRONT, RR1, "S_Web.Front", DNS_A), "10.0.1.2");
	CHECK_STR(ask_names(&n, FRONT, RR1, "web", DNS_AAAA), "");
	CHECK_STR(ask_names(&n, FRONT, RR1, "tasks.web", DNS_A), "10.0.1.3 10.0.1.4");
	CHECK_STR(ask_names(&n, FRONT, RR1, "tasks.web.front", DNS_A), "10.0.1.4 10.0.1.3");
	CHECK_STR(ask_names(&n, FRONT, RR1, "s_web.2.T2", DNS_A), "10.0.1.4");
	/* No virtual IP; the third task is closed. */
	CHECK_STR(ask_names(&n, FRONT, WEB1, "rr", DNS_A), "10.0.1.5 10.0.1.6");
	CHECK_STR(ask_names(&n, FRONT, WEB1, "rr.3.T5", DNS_A), "");
	CHECK_STR(ask_names(&n, FRONT, RR1, "nothing", DNS_A), "no name");
	CHECK_STR(ask_names(&n, FRONT, RR1, "tasks.nothing", DNS_A), "no name");
	CHECK_STR(ask_names(&n, FRONT, RR1, "www.example.com", DNS_A), "outside");
	CHECK_STR(ask_names(&n, FRONT, RR1, "com", DNS_DS), "outside");
	names_done(&n);
}

TEST(a_name_is_visible_only_where_it_is_shared)
{
	struct names n;

	load_names(&n);
	CHECK_STR(ask_names(&n, FRONT, RR1, "db", DNS_A), "no name");
	CHECK_STR(ask_names(&n, FRONT, RR1, "2.2.0.10.in-addr.arpa", DNS_PTR), "no name");
	/* This task is in both networks and can use names of both. */
	CHECK_STR(ask_names(&n, FRONT, WEB1, "db", DNS_A), "10.0.2.2");
	CHECK_STR(ask_names(&n, BACK, 0x0a000204, "rr.1.T3", DNS_A), "10.0.1.5");
	/* The network from which it asks has priority. */
	CHECK_STR(ask_names(&n, FRONT, WEB1, "s_web", DNS_A), "10.0.1.2");
	CHECK_STR(ask_names(&n, BACK, 0x0a000204, "s_web", DNS_A), "10.0.2.3");
	CHECK_STR(ask_names(&n, BACK, DB, "web", DNS_A), "no name");
	/* A task that is not in the netmap yet sees only this network; the node sees all. */
	CHECK_STR(ask_names(&n, FRONT, 0x0a000163, "web", DNS_A), "10.0.1.2");
	CHECK_STR(ask_names(&n, FRONT, 0x0a000163, "db", DNS_A), "no name");
	CHECK_STR(ask_names(&n, FRONT, GATEWAY, "db", DNS_A), "10.0.2.2");
	CHECK_STR(ask_names(&n, FRONT, 0xc0000201, "web", DNS_A), "stranger");
	CHECK_STR(ask_names(&n, NAMES_ALL, 0xc0000201, "web", DNS_A), "10.0.1.2");
	names_done(&n);
}

TEST(ports_and_addresses_have_names)
{
	struct names n;

	load_names(&n);
	CHECK_STR(ask_names(&n, FRONT, RR1, "_http._tcp.web", DNS_SRV), "web.front:8080");
	CHECK_STR(ask_names(&n, FRONT, RR1, "_http._udp.web", DNS_SRV), "");
	CHECK_STR(ask_names(&n, FRONT, RR1, "_9100._tcp.tasks.web", DNS_SRV),
		  "s_web.1.t1.front:9100 s_web.2.t2.front:9100");
	CHECK_STR(ask_names(&n, FRONT, RR1, "_http._tcp.none", DNS_SRV), "no name");
	CHECK_STR(ask_names(&n, FRONT, RR1, "2.1.0.10.in-addr.arpa", DNS_PTR), "s_web.front");
	CHECK_STR(ask_names(&n, FRONT, RR1, "4.1.0.10.in-addr.arpa", DNS_PTR), "s_web.2.t2.front");
	CHECK_STR(ask_names(&n, FRONT, RR1, "99.1.0.10.in-addr.arpa", DNS_PTR), "no name");
	CHECK_STR(ask_names(&n, FRONT, RR1, "4.3.2.1.in-addr.arpa", DNS_PTR), "outside");
	names_done(&n);
}

/* Returns the answer about an address in 2001:db8:1::/64; end: its last 16 digits, reversed. */
static const char *ask_about_ipv6(struct names *n, uint32_t network, uint32_t from, const char *end)
{
	char name[80];

	snprintf(name, sizeof(name), "%s.0.0.0.0.1.0.0.0.8.B.D.0.1.0.0.2.ip6.arpa", end);
	return ask_names(n, network, from, name, DNS_PTR);
}

TEST(ipv6_addresses_have_names)
{
	static const char task[] = "4.0.1.0.0.0.a.0.0.0.0.0.0.0.0.0";
	struct names n;
	struct netmap map;
	struct arena a;

	arena_init(&a);
	CHECK_INT(netmap_parse(&a, slice_of(text), &map, NULL), 0);
	names_init(&n);
	names_update(&n, &map);
	CHECK_STR(ask_about_ipv6(&n, FRONT, RR1, task), "outside");
	names_done(&n);
	CHECK_INT(ipv6_parse_subnet(SLICE("2001:db8:1::/64"), &map.networks[0].ipv6), 0);
	names_init(&n);
	names_update(&n, &map);
	arena_done(&a);
	CHECK_STR(ask_about_ipv6(&n, FRONT, RR1, task), "s_web.2.t2.front");
	CHECK_STR(ask_about_ipv6(&n, FRONT, RR1, "2.0.1.0.0.0.a.0.0.0.0.0.0.0.0.0"), "s_web.front");
	CHECK_STR(ask_about_ipv6(&n, BACK, DB, task), "no name");
	CHECK_STR(ask_about_ipv6(&n, FRONT, RR1, "4.0.1.0.0.0.a.0.1.0.0.0.0.0.0.0"), "no name");
	/* The end is an address of the other network. */
	CHECK_STR(ask_about_ipv6(&n, FRONT, WEB1, "2.0.2.0.0.0.a.0.0.0.0.0.0.0.0.0"), "no name");
	CHECK_STR(ask_about_ipv6(&n, FRONT, RR1, "g.0.1.0.0.0.a.0.0.0.0.0.0.0.0.0"), "outside");
	CHECK_STR(ask_about_ipv6(&n, FRONT, RR1, "401.0.0.0.a.0.0.0.0.0.0.0.0.0.0"), "outside");
	names_done(&n);
}

TEST(internal_networks_ask_nothing_outside)
{
	struct names n;

	load_names(&n);
	CHECK(names_may_ask_outside(&n, &(struct names_asker){ FRONT, RR1 }));
	CHECK(!names_may_ask_outside(&n, &(struct names_asker){ BACK, DB }));
	CHECK(!names_may_ask_outside(&n, &(struct names_asker){ BACK, 0x0a000263 }));
	CHECK(names_may_ask_outside(&n, &(struct names_asker){ BACK, 0x0a000204 }));
	names_done(&n);
}

TEST(a_known_name_with_a_search_domain_does_not_exist_for_a_task_without_outside_names)
{
	struct names n;

	load_names(&n);
	CHECK_STR(ask_names(&n, BACK, DB, "db.office.test", DNS_A), "no name");
	CHECK_STR(ask_names(&n, BACK, DB, "printer.office.test", DNS_A), "outside");
	CHECK_STR(ask_names(&n, FRONT, RR1, "web.office.test", DNS_A), "outside");
	names_done(&n);
}

TEST(published_services_do_not_see_each_other_s_names)
{
	struct names n;
	struct netmap map;
	struct arena a;

	arena_init(&a);
	CHECK_INT(netmap_parse(&a, slice_of(text), &map, NULL), 0);
	map.networks[0].ingress = 1;
	names_init(&n);
	names_update(&n, &map);
	arena_done(&a);
	CHECK_STR(ask_names(&n, FRONT, RR1, "web", DNS_A), "no name");
	CHECK_STR(ask_names(&n, FRONT, RR1, "3.1.0.10.in-addr.arpa", DNS_PTR), "no name");
	CHECK(names_may_ask_outside(&n, &(struct names_asker){ FRONT, RR1 }));
	names_done(&n);
}

static void update_names(struct names *n, const char *record)
{
	struct netmap map;
	struct arena a;

	arena_init(&a);
	CHECK_INT(netmap_parse(&a, slice_of(record), &map, NULL), 0);
	map.node = "N1";
	names_update(n, &map);
	arena_done(&a);
}

#define ONE_SERVICE(id, network, subnet, address) \
	"{\"id\":\"" id "\",\"nodes\":[{\"id\":\"N1\"}],\"networks\":[{\"id\":\"" network "\"," \
	"\"name\":\"" network "\",\"subnet\":\"" subnet ".0/24\",\"gateway\":\"" subnet ".1\"," \
	"\"services\":[{\"name\":\"" id "\",\"tasks\":[{\"id\":\"T\",\"address\":\"" subnet \
	address "\",\"node\":0}]}]}]}"

TEST(each_record_replaces_its_own_names)
{
	struct names n;
	char id[8], record[512];

	names_init(&n);
	update_names(&n, ONE_SERVICE("a", "x", "10.0.1", ".3"));
	update_names(&n, ONE_SERVICE("b", "x", "10.0.1", ".4"));
	CHECK_INT(names_gateway(&n, 0), 0x0a000101);
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "b", DNS_A), "10.0.1.4");
	update_names(&n, ONE_SERVICE("b", "x", "10.0.1", ".5"));
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "b", DNS_A), "10.0.1.5");
	for (int i = 0; i < 300; i++) {	/* more than the tables have places at first */
		snprintf(id, sizeof(id), "s%d", i);
		snprintf(record, sizeof(record), "{\"id\":\"%s\",\"networks\":[{\"id\":\"x\","
			 "\"name\":\"x\",\"subnet\":\"10.0.1.0/24\",\"services\":["
			 "{\"name\":\"%s\",\"vip\":\"10.0.2.%d\"}]}]}", id, id, i % 250);
		update_names(&n, record);
	}
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "s299", DNS_A), "10.0.2.49");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "a", DNS_A), "10.0.1.3");
	for (int i = 0; i < 300; i++) {
		snprintf(record, sizeof(record), "{\"id\":\"s%d\"}", i);
		update_names(&n, record);
	}
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "s299", DNS_A), "no name");
	n.gateways_changed = 0;
	update_names(&n, "{\"id\":\"a\"}");
	CHECK_INT(n.gateways_changed, 0);
	update_names(&n, "{\"id\":\"b\"}");
	CHECK_INT(n.gateways_changed, 1);
	/* Another network gets the place of the removed one. */
	update_names(&n, ONE_SERVICE("c", "y", "10.0.9", ".3"));
	CHECK_INT(names_gateway(&n, 0), 0x0a000901);
	CHECK_STR(ask_names(&n, 0, 0x0a000903, "c", DNS_A), "10.0.9.3");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "c", DNS_A), "stranger");
	names_done(&n);
}

/* ---- the cache ------------------------------------------------------------------- */

static void keep_answer(struct cache *c, unsigned number, uint32_t ttl, uint64_t now_ms)
{
	uint8_t message[512] = { 0 };
	struct dns_reply reply = { .len = sizeof(message), .ttl = ttl };
	struct dns_query q;
	char name[32];

	snprintf(name, sizeof(name), "n%u.example.com", number);
	make_test_query(&q, name, DNS_A);
	memcpy(message + DNS_HEADER, q.question, (size_t)q.name.len + 4);
	cache_add(c, &q, message, &reply, now_ms);
}

static size_t find_cached_answer(struct cache *c, unsigned number, uint64_t now_ms, uint32_t *age_s)
{
	struct dns_query q;
	char name[32];

	snprintf(name, sizeof(name), "N%u.example.com", number);
	make_test_query(&q, name, DNS_A);
	return cache_find(c, &q, now_ms, age_s).len;
}

TEST(answers_are_kept_for_their_time)
{
	struct cache c;
	uint32_t age_s;

	cache_init(&c, 7);
	keep_answer(&c, 1, 60, 1000);
	keep_answer(&c, 2, 0, 1000);
	CHECK_INT(find_cached_answer(&c, 1, 11000, &age_s), 512);
	CHECK_INT(age_s, 10);
	CHECK_INT(find_cached_answer(&c, 2, 1000, &age_s), 0);
	CHECK_INT(find_cached_answer(&c, 1, 61000, &age_s), 0);
	cache_done(&c);
}

TEST(a_flood_of_names_does_not_displace_those_in_use)
{
	struct cache c;
	uint32_t age_s;

	cache_init(&c, 7);
	for (unsigned i = 0; i < 100; i++) {
		keep_answer(&c, i, 60, 0);
		CHECK_INT(find_cached_answer(&c, i, 0, &age_s), 512);
	}
	for (unsigned i = 100; i < 20000; i++)
		keep_answer(&c, i, 60, 0);
	for (unsigned i = 0; i < 100; i++)
		CHECK_INT(find_cached_answer(&c, i, 0, &age_s), 512);
	CHECK(c.bytes[0] + c.bytes[1] <= CACHE_BYTES);
	cache_done(&c);
}

/* ---- questions to other servers -------------------------------------------------- */

TEST(servers_of_resolv_conf)
{
	struct forward f = { 0 };

	forward_read_servers(&f, SLICE("# nameserver 1.1.1.1\nsearch lan\nnameserver  192.0.2.1 \n"
		"nameserver fe80::1\noptions x\nnameserver\t192.0.2.2:5353\nnameserver\n"
		"nameserver 1.2.3.4"));
	CHECK_INT(f.server_count, 3);
	CHECK_INT(ip_v4(f.servers[0].address), 0xc0000201);
	CHECK_INT(f.servers[0].port, 53);
	CHECK_INT(f.servers[1].port, 5353);
	CHECK_INT(ip_v4(f.servers[2].address), 0x01020304);
	forward_read_servers(&f, SLICE("nameserver 2001:db8::35\nnameserver 1.2.3.4"));
	CHECK_INT(f.server_count, 2);
	CHECK(ip_family(f.servers[0].address) == IP_V6 && f.servers[0].address.bytes[15] == 0x35 &&
	      f.servers[0].port == 53);
	CHECK(ip_family(f.servers[1].address) == IP_V4);
}

TEST(a_link_local_server_keeps_its_zone)
{
	struct forward f = { 0 };

	CHECK(forward_read_servers(&f, SLICE("nameserver fe80::1%eth0\nnameserver fe80::1%3\n"
		"nameserver fe80::1%0123456789abcdef\nnameserver fe80::1%\n")));
	CHECK_INT(f.server_count, 2);
	CHECK_STR(f.servers[0].zone, "eth0");
	CHECK_STR(f.servers[1].zone, "3");
	CHECK(forward_read_servers(&f, SLICE("nameserver fe80::1%eth1\nnameserver fe80::1%3\n")));
}

TEST(the_same_question_is_asked_once)
{
	struct sockaddr_in client = { .sin_addr.s_addr = 1 };
	struct forward f = { .server_count = 1 };
	struct forward_question *first, *second;
	struct dns_query q;

	make_test_query(&q, "example.com", DNS_A);
	CHECK_INT(forward_ask(&f, &q, &f, &client, &first), 0);
	CHECK(first);
	CHECK_INT(forward_ask(&f, &q, &client, &client, &second), 0);
	CHECK(!second);
	forward_forget(&f, &f);
	CHECK(first->waiters && first->waiters->from == &client && !first->waiters->next);
	forward_end(&f, first);
	CHECK_INT(f.waiter_count, 0);
}

/* Asks until the client has as many questions as it may. Returns the error. */
static int flood_questions(struct forward *f, uint32_t address, uint32_t *number)
{
	struct sockaddr_in client = { .sin_addr.s_addr = address };
	struct forward_question *question;
	struct dns_query q;
	char name[32];
	int err = 0;

	while (err == 0) {
		snprintf(name, sizeof(name), "x%u.example.com", ++*number);
		make_test_query(&q, name, DNS_A);
		err = forward_ask(f, &q, NULL, &client, &question);
		question = forward_excess(f);
		if (question)
			forward_end(f, question);
	}
	return err;
}

/* A container has an address in each of its networks, and a service has many containers. */
TEST(clients_that_flood_leave_room_for_others)
{
	struct sockaddr_in other = { .sin_addr.s_addr = 99 };
	struct forward f = { .server_count = 1 };
	struct forward_question *question;
	uint32_t number = 0;
	struct dns_query q;

	CHECK_INT(flood_questions(&f, 0, &number), ERR_LIMIT);
	CHECK_INT(f.question_count, FORWARD_EACH_MAX);
	for (uint32_t address = 1; address < 20; address++)
		CHECK_INT(flood_questions(&f, address, &number), ERR_LIMIT);
	CHECK_INT(f.question_count, FORWARD_QUESTIONS_MAX);
	make_test_query(&q, "y.example.com", DNS_A);
	CHECK_INT(forward_ask(&f, &q, NULL, &other, &question), 0);
	question = forward_excess(&f);
	CHECK(question && question->waiters->client.sin_addr.s_addr != 99);
	CHECK(!forward_excess(&f));
	for (unsigned i = 0; i < FORWARD_BUCKETS; i++)
		while (f.questions[i])
			forward_end(&f, f.questions[i]);
	CHECK_INT(f.question_count + f.waiter_count + f.ending, 0);
}

TEST(a_container_cannot_take_the_name_of_a_service)
{
	static const char container[] =
		"{\"id\":\"C\",\"networks\":[{\"id\":\"A\",\"name\":\"front\","
		"\"subnet\":\"10.0.1.0/24\",\"services\":[{\"name\":\"box\","
		"\"aliases\":[\"web\",\"db\"],"
		"\"tasks\":[{\"id\":\"C\",\"address\":\"10.0.1.66\"}]}]}]}";
	struct netmap map;
	struct names n;
	struct arena a;

	arena_init(&a);
	load_names(&n);
	CHECK_INT(netmap_parse(&a, slice_of(container), &map, NULL), 0);
	names_update(&n, &map);
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "box", DNS_A), "10.0.1.66");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "web", DNS_A), "10.0.1.2");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "db", DNS_A), "10.0.2.2");
	names_done(&n);
	arena_done(&a);
}

static void add_test_record(struct names *n, const char *record)
{
	struct netmap map;
	struct arena a;

	arena_init(&a);
	CHECK_INT(netmap_parse(&a, slice_of(record), &map, NULL), 0);
	names_update(n, &map);
	arena_done(&a);
}

#define IN_NETWORK(id, number, service) "{\"id\":\"" id "\",\"name\":\"" id "\",\"subnet\":" \
	"\"10.0." number ".0/24\",\"services\":[" service "]}"
#define WEB_AT(address) "{\"name\":\"web\",\"tasks\":[{\"id\":\"W\",\"address\":\"" address "\"}]}"
#define DB_AT(address) "{\"name\":\"x\",\"aliases\":[\"db\"],\"vip\":\"" address "\"}"

TEST(a_stacks_own_service_wins_in_every_network)
{
	struct names n;

	names_init(&n);
	add_test_record(&n, "{\"id\":\"1\",\"stack\":\"shop\",\"networks\":["
			IN_NETWORK("proxy", "1", WEB_AT("10.0.1.3")) ","
			IN_NETWORK("own", "2", WEB_AT("10.0.2.3")) "]}");
	add_test_record(&n, "{\"id\":\"2\",\"stack\":\"blog\",\"networks\":["
			IN_NETWORK("proxy", "1", DB_AT("10.0.1.7")) "]}");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "db", DNS_A), "10.0.1.7");
	add_test_record(&n, "{\"id\":\"3\",\"stack\":\"shop\",\"networks\":["
			IN_NETWORK("own", "2", DB_AT("10.0.2.8")) "]}");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "db", DNS_A), "10.0.2.8");
	CHECK_STR(ask_names(&n, 0, 0x0a000103, "db.proxy", DNS_A), "10.0.1.7");
	add_test_record(&n, "{\"id\":\"3\",\"stack\":\"shop\",\"networks\":["
			IN_NETWORK("proxy", "1", DB_AT("10.0.1.8")) "]}");
	CHECK_STR(ask_names(&n, 1, 0x0a000203, "db", DNS_A), "10.0.1.8");
	names_done(&n);
}

TEST(starting_tasks_have_a_name_of_their_own)
{
	struct names n;

	names_init(&n);
	add_test_record(&n, "{\"id\":\"1\",\"networks\":[" IN_NETWORK("a", "1",
		"{\"name\":\"db\",\"tasks\":["
		"{\"id\":\"A\",\"address\":\"10.0.1.3\",\"closed\":true,\"names\":[\"ending\"]},"
		"{\"id\":\"B\",\"address\":\"10.0.1.4\",\"closed\":true,\"dns\":1,"
		"\"names\":[\"new\",\"same\"]},"
		"{\"id\":\"C\",\"address\":\"10.0.1.5\",\"names\":[\"same\"]}]}") "]}");
	CHECK_STR(ask_names(&n, 0, RR1, "all.tasks.db", DNS_A), "10.0.1.5 10.0.1.4");
	CHECK_STR(ask_names(&n, 0, RR1, "tasks.db", DNS_A), "10.0.1.5");
	CHECK_STR(ask_names(&n, 0, RR1, "db", DNS_A), "10.0.1.5");
	CHECK_STR(ask_names(&n, 0, RR1, "new", DNS_A), "10.0.1.4");
	CHECK_STR(ask_names(&n, 0, RR1, "same", DNS_A), "10.0.1.5");
	CHECK_STR(ask_names(&n, 0, RR1, "ending", DNS_A), "");
	CHECK_STR(ask_names(&n, 0, RR1, "all.tasks.example.org", DNS_A), "outside");
	names_done(&n);
}

TEST(unknown_short_names_leave_only_a_swarm_that_has_chosen_it)
{
	struct names n;

	load_names(&n);
	CHECK_STR(ask_names(&n, FRONT, RR1, "printer", DNS_A), "no name");
	add_test_record(&n, "{\"short_names\":true,\"networks\":[{\"id\":\"A\",\"name\":\"a\","
			"\"subnet\":\"10.0.1.0/24\",\"services\":[" WEB_AT("10.0.1.3") "]},"
			"{\"id\":\"B\",\"name\":\"b\",\"subnet\":\"10.0.2.0/24\",\"services\":["
			"{\"name\":\"db\"}]}]}");
	CHECK_STR(ask_names(&n, FRONT, WEB1, "printer", DNS_A), "outside");
	CHECK_STR(ask_names(&n, FRONT, WEB1, "web", DNS_AAAA), "");
	CHECK_STR(ask_names(&n, FRONT, WEB1, "invalid", DNS_A), "no name");
	CHECK_STR(ask_names(&n, BACK, DB, "printer", DNS_A), "no name");	/* internal */
	names_done(&n);
}

TEST(a_task_with_its_own_servers_gets_no_outside_names_from_dns)
{
	struct names n;

	names_init(&n);
	add_test_record(&n, "{\"id\":\"1\",\"networks\":[" IN_NETWORK("a", "1",
		"{\"name\":\"db\",\"tasks\":[{\"id\":\"A\",\"address\":\"10.0.1.3\",\"dns\":2},"
		"{\"id\":\"B\",\"address\":\"10.0.1.5\"}]}") "]}");
	CHECK(!names_may_ask_outside(&n, &(struct names_asker){ 0, WEB1 }));
	CHECK(names_may_ask_outside(&n, &(struct names_asker){ 0, RR1 }));
	names_done(&n);
}
