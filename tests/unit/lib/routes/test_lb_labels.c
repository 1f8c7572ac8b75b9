/* Routes from the labels of services, and their ports. */
#include <stdio.h>
#include "applets/lb/routing/lb.h"
#include "applets/lib/routes/labelled.h"
#include "unit.h"

/* Returns the last route's text, or the message. labels: separated by ';'. */
static const char *route_from_labels(const char *labels)
{
	static struct errmsg msg;
	struct service_spec spec = { .name = "s" };
	struct strings texts;
	struct arena a;

	arena_init(&a);
	for (struct slice rest = slice_of(labels); rest.len;) {
		struct slice value = slice_cut(&rest, ';'), key = slice_cut(&value, '=');

		spec.labels =
			labels_with(&a, &spec.labels, arena_str(&a, key), arena_str(&a, value));
	}
	msg.text[0] = '\0';
	if (labelled_routes(&a, &spec, &texts, &msg) == 0 && texts.count)
		snprintf(msg.text, sizeof(msg.text), "%s", texts.items[texts.count - 1]);
	arena_done(&a);
	return msg.text;
}

TEST(labels_become_settings)
{
	CHECK_STR(route_from_labels("swarmbox.http.api.host=a, b;swarmbox.http.api.port=1"),
		  "name=s.api\nmode=http\nhost=a\nhost=b\nport=1\n");
	CHECK_STR(route_from_labels("swarmbox.tcp.listen=:5;swarmbox.tcp.port=1"),
		  "name=s.tcp\nmode=tcp\nlisten=:5\nport=1\n");
	CHECK(strstr(route_from_labels("swarmbox.http.host=a"), "swarmbox.http.port: is needed"));
	CHECK(strstr(route_from_labels("swarmbox.http.port=1\nbackend=1.1.1.1"), "not allowed"));
	CHECK(strstr(route_from_labels("swarmbox.tcp.listen=2377;swarmbox.tcp.port=1"),
		     "nodes need"));
	CHECK(strstr(route_from_labels("swarmbox.http.config=/x"), "no such setting"));
	CHECK(strstr(route_from_labels("swarmbox.http.hots=x"), "did you mean host"));
	CHECK(strstr(route_from_labels("swarmbox.http.a.certficate=x"), "mean certificate"));
	CHECK(!strstr(route_from_labels("swarmbox.http.pot2x=x"), "did you mean"));
}

static int count_http_ports(struct lb *lb, struct netmap record)
{
	int n = 0;

	lb_update(lb, &record);
	lb_settle(lb, NULL);
	lb_sweep(lb);
	for (struct lb_port *p = NULL; (p = lb_next(lb, p)) != NULL;)
		n += p->at.kind == LB_HTTP;
	return n;
}

/* Returns what lb logs after this record. */
static const char *conflicts_after(struct lb *lb, struct netmap record)
{
	static struct errmsg msg;

	msg.text[0] = '\0';
	lb_update(lb, &record);
	lb_settle(lb, &msg);
	lb_sweep(lb);
	return msg.text;
}

TEST(each_conflict_with_a_published_port_is_named_once_while_it_lasts)
{
	struct netmap_port ports[] = { { .published = 80 }, { .published = 81 } };
	const char *texts[] = { "name=a\n", "name=b\nlisten=:81\n" };
	struct netmap routed = { .id = "a", .routes = texts, .route_count = 2 };
	struct netmap published = { .id = "b", .ports = ports, .port_count = 2 };
	struct lb lb;

	lb_init(&lb);
	for (int i = 0; i < 2; i++) {
		CHECK_STR(conflicts_after(&lb, published), "");
		const char *said = conflicts_after(&lb, routed);

		CHECK(strstr(said, "route a is not served at port 80"));
		CHECK(strstr(said, "route b is not served at port 81"));
		CHECK_STR(conflicts_after(&lb, routed), "");
		CHECK_STR(conflicts_after(&lb, published), "");
		CHECK_STR(conflicts_after(&lb, (struct netmap){ .id = "a" }), "");
	}
	lb_done(&lb);
}

TEST(routes_leave_their_port_to_traefik_and_to_a_published_port)
{
	struct netmap_port port = { .published = 80 };
	const char *text = "name=s.r.traefik\n";
	struct netmap routed = { .id = "a", .routes = &text, .route_count = 1 };
	struct netmap published = { .id = "b", .ports = &port, .port_count = 1 };
	struct netmap traefik = { .id = "b", .is_traefik = 1 }, gone = { .id = "b" };
	struct lb lb;

	lb_init(&lb);
	CHECK_INT(count_http_ports(&lb, routed), 1);
	CHECK_INT(count_http_ports(&lb, published), 0);
	CHECK_INT(count_http_ports(&lb, gone), 1);
	CHECK_INT(count_http_ports(&lb, traefik), 0);
	CHECK_INT(count_http_ports(&lb, gone), 1);
	lb_done(&lb);
}
