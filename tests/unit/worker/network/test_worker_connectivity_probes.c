/* Which ports, routes and tasks a node probes, and what it concludes. */
#include <stdio.h>
#include <string.h>
#include "applets/lib/routes/labelled.h"
#include "applets/worker/network/private.h"
#include "applets/worker/network/connectivity_probes.h"
#include "applets/lib/net/device.h"
#include "unit.h"

#define HOST(n) (0xc0000200U + (n))

static struct data_plane tried_plane;
static struct connectivity_probes probed;
static enum probe_outcome (*answer_of)(const struct connectivity_probe *t);

static void begin_rounds(uint32_t own, uint32_t nodes)
{
	struct buf text;

	connectivity_probes_done(&probed);
	data_plane_init(&tried_plane);
	buf_init(&text, 1 << 20);
	buf_printf(&text, "{\"node\":\"N%u\",\"nodes\":[", own);
	for (uint32_t i = 1; i <= nodes; i++)
		buf_printf(&text, "%s{\"id\":\"N%u\",\"address\":\"192.0.2.%u\"%s}",
			   i > 1 ? "," : "", i, i, i == 2 ? ",\"tls\":true" : "");
	buf_add_str(&text, "]}");
	data_plane_begin(&tried_plane);
	data_plane_record(&tried_plane, buf_slice(&text));
	data_plane_end(&tried_plane);
	buf_done(&text);
}

/* Publishes a port. `more` has members of the record, each with a comma in front. */
static void publish_tried_port(unsigned port, const char *more)
{
	char text[1024];

	(void)snprintf(
		text, sizeof(text),
		"{\"id\":\"S%u\",\"ports\":[{\"protocol\":\"tcp\",\"published\":%u,"
		"\"service\":\"web\",\"backends\":[{\"task\":\"T1\",\"address\":\"10.0.0.3\","
		"\"port\":80},{\"task\":\"T2\",\"address\":\"10.0.0.4\",\"port\":80}]}]%s}",
		port, port, more);
	data_plane_record(&tried_plane, slice_of(text));
}

static void end_rounds(void)
{
	connectivity_probes_done(&probed);
	data_plane_done(&tried_plane);
}

static const char *play_rounds(int count)
{
	static char lines[4096];
	struct buf text;

	while (count--) {
		connectivity_probes_plan(&probed, &tried_plane);
		for (uint32_t i = 0; i < probed.probe_count; i++)
			probed.probes[i].outcome = answer_of(&probed.probes[i]);
		connectivity_probes_judge(&probed);
	}
	buf_init(&text, PROBLEMS_TEXT_MAX);
	problems_write(&probed.problems, &text);
	(void)snprintf(lines, sizeof(lines), "%s", buf_str(&text));
	buf_done(&text);
	return lines;
}

static enum probe_outcome accept_each_try(const struct connectivity_probe *probe)
{
	(void)probe;
	return PROBE_ACCEPTED;
}

static enum probe_outcome refuse_each_try(const struct connectivity_probe *probe)
{
	(void)probe;
	return PROBE_REFUSED;
}

static enum probe_outcome drop_at_third_host(const struct connectivity_probe *probe)
{
	return ip_v4(probe->address) == HOST(3) && probe->port == 8080 ? PROBE_UNANSWERED :
									 PROBE_ACCEPTED;
}

static enum probe_outcome reset_at_third_host(const struct connectivity_probe *probe)
{
	return ip_v4(probe->address) == HOST(3) ? PROBE_REFUSED : PROBE_ACCEPTED;
}

TEST(a_port_is_a_problem_from_its_second_failure_until_it_works)
{
	begin_rounds(1, 3);
	publish_tried_port(8080, "");
	answer_of = drop_at_third_host;
	CHECK_STR(play_rounds(1), "");
	CHECK_STR(play_rounds(1),
		  "port_unreached N3\tport 8080 of service web: its connections get no answer\n");
	answer_of = reset_at_third_host;
	CHECK_STR(play_rounds(1),
		  "port_unreached N3\tport 8080 of service web: its connections are rejected\n");
	answer_of = accept_each_try;
	CHECK_STR(play_rounds(1), "");
	end_rounds();
}

TEST(a_problem_ends_with_its_service_or_by_the_label)
{
	begin_rounds(1, 3);
	answer_of = drop_at_third_host;
	publish_tried_port(8080, "");
	CHECK(*play_rounds(2));
	publish_tried_port(8080, ",\"unprobed\":true");
	CHECK_STR(play_rounds(1), "");
	CHECK_INT(probed.probe_count, 0);
	publish_tried_port(8080, "");
	CHECK(*play_rounds(2));
	data_plane_record(&tried_plane, SLICE("{\"id\":\"S8080\"}"));
	CHECK_STR(play_rounds(1), "");
	end_rounds();
}

TEST(tasks_that_do_not_listen_are_named_after_a_minute)
{
	begin_rounds(1, 1);
	publish_tried_port(8080, "");
	answer_of = refuse_each_try;
	CHECK_STR(play_rounds(ROUNDS_TO_LISTEN - 1), "");
	CHECK_STR(play_rounds(1), "not_listening S8080\t80\n");
	end_rounds();
}

TEST(a_closed_port_of_a_route_is_a_problem)
{
	begin_rounds(2, 3);
	data_plane_record(&tried_plane, SLICE("{\"id\":\"R\",\"routes\":[\"name=r\\nport=80\\n"
					      "listen=8080\\n\"]}"));
	answer_of = drop_at_third_host;
	CHECK_STR(play_rounds(2), "route_unreached N3\t8080\n");
	end_rounds();
}

static enum probe_outcome drop_each_try(const struct connectivity_probe *probe)
{
	(void)probe;
	return PROBE_UNANSWERED;
}

#define ROUTE(settings) SLICE("{\"id\":\"R\",\"routes\":[\"port=80\\n" settings "\\n\"]}")
#define TLS_ROUTE	ROUTE("name=r\\nlisten=127.0.0.1:80\\ncertificate=c\\nlisten-tls=443")
#define UFW_CLOSES_ALL	"-N ufw-user-input\n-P INPUT DROP\n"

TEST(https_is_tried_only_at_nodes_that_serve_it)
{
	begin_rounds(1, 3);
	answer_of = drop_each_try;
	data_plane_record(&tried_plane, TLS_ROUTE);
	CHECK_STR(play_rounds(2), "route_unreached N2\t443\n");
	data_plane_record(&tried_plane, ROUTE("name=r\\nhost=a.test\\npassthrough=true"));
	CHECK_STR(play_rounds(2), "route_unreached N2\t443\nroute_unreached N3\t443\n");
	end_rounds();
}

static void publish_bound_port(const char *address)
{
	char text[512];

	(void)snprintf(text, sizeof(text),
		       "{\"id\":\"B\",\"bound_ports\":[{\"protocol\":\"tcp\",\"published\":8090,"
		       "\"address\":\"%s\",\"service\":\"web\",\"backends\":[{\"task\":\"T1\","
		       "\"address\":\"10.0.0.3\",\"port\":80}]}]}",
		       address);
	data_plane_record(&tried_plane, slice_of(text));
}

TEST(a_port_with_an_address_is_tried_where_it_is_open)
{
	begin_rounds(1, 3);
	answer_of = drop_each_try;
	publish_bound_port("192.0.2.3");
	CHECK_STR(play_rounds(2),
		  "port_unreached N3\tport 8090 of service web: its connections get no answer\n");
	publish_bound_port("127.0.0.1");
	CHECK_STR(play_rounds(2),
		  "port_unreached N1\tport 8090 of service web: its connections get no answer\n");
	CHECK_INT(ip_v4(probed.probes[0].address), 0x7f000001);
	publish_bound_port("198.51.100.1");
	CHECK_STR(play_rounds(2), "");
	end_rounds();
}

static const char *review_ports(const char *rules)
{
	static char lines[4096];
	struct problems found = { .changes = 0 };
	struct buf text;

	data_plane_closed_ports(&tried_plane, slice_of(rules), &found);
	buf_init(&text, PROBLEMS_TEXT_MAX);
	problems_write(&found, &text);
	(void)snprintf(lines, sizeof(lines), "%s", buf_str(&text));
	buf_done(&text);
	problems_done(&found);
	return lines;
}

TEST(a_node_names_a_ports_address_that_it_lacks_unless_it_is_a_nodes)
{
	begin_rounds(1, 3);
	publish_bound_port("198.51.100.1");
	CHECK_STR(review_ports(""), "port_address 198.51.100.1\tport 8090 of service web\n");
	publish_bound_port("192.0.2.3");
	CHECK_STR(review_ports(UFW_CLOSES_ALL), "");
	publish_bound_port("127.0.0.1");
	CHECK_STR(review_ports(UFW_CLOSES_ALL), "");
	data_plane_record(&tried_plane, ROUTE("name=r\\nlisten=198.51.100.2:80"));
	CHECK_STR(review_ports(UFW_CLOSES_ALL), "port_address 198.51.100.2\tport 80 of route r\n");
	end_rounds();
}

TEST(a_closed_port_is_named_only_if_this_nodes_lb_should_serve_it)
{
	begin_rounds(2, 3);
	data_plane_record(&tried_plane, TLS_ROUTE);
	CHECK(strstr(review_ports(UFW_CLOSES_ALL), "ufw allow 443/tcp"));
	end_rounds();
	begin_rounds(3, 3);
	data_plane_record(&tried_plane, TLS_ROUTE);
	CHECK_STR(review_ports(UFW_CLOSES_ALL), "");
	data_plane_record(
		&tried_plane,
		SLICE("{\"id\":\"R\",\"unprobed\":true,\"routes\":[\"name=r\\nport=80\\n\"]}"));
	CHECK_STR(review_ports(UFW_CLOSES_ALL), "");
	data_plane_record(&tried_plane, ROUTE("name=r" LABELLED_TRAEFIK "x"));
	CHECK(strstr(review_ports(UFW_CLOSES_ALL), "ufw allow 80/tcp"));
	publish_tried_port(80, ",\"traefik\":true");
	CHECK_STR(review_ports(UFW_CLOSES_ALL), "");
	end_rounds();
}

#define BY_DNS "name=r\\nhost=a.test\\ncertificate=acme\\nacme-dns=p:s"

TEST(a_route_that_proves_its_names_by_dns_needs_no_port_80)
{
	begin_rounds(1, 3);
	answer_of = drop_each_try;
	data_plane_record(&tried_plane, ROUTE(BY_DNS));
	CHECK_STR(play_rounds(2), "route_unreached N2\t443\n");
	CHECK(!strstr(review_ports(UFW_CLOSES_ALL), "80/tcp"));
	data_plane_record(&tried_plane, ROUTE(BY_DNS "\\nredirect=false"));
	CHECK(strstr(review_ports(UFW_CLOSES_ALL), "80/tcp"));
	end_rounds();
}

TEST(a_silent_node_is_named_instead_of_its_ports)
{
	struct mac mac = gateway_mac(HOST(3), 0);

	begin_rounds(1, 3);
	publish_tried_port(8080, "");
	data_plane_silent(&tried_plane, (struct slice){ (const char *)mac.bytes, sizeof(mac) });
	answer_of = drop_at_third_host;
	CHECK_STR(play_rounds(2), "udp N3\n");
	end_rounds();
}

#define ENCRYPTED_INGRESS \
	",\"networks\":[{\"id\":\"IN\",\"name\":\"ingress\",\"subnet\":\"10.0.0.0/24\"," \
	"\"gateway\":\"10.0.0.1\",\"ingress\":true,\"encrypted\":true,\"services\":[]}]"

TEST(a_node_that_is_silent_in_the_tunnel_is_named_instead_of_its_ports)
{
	struct mac mac = gateway_mac(HOST(3), 1);

	begin_rounds(1, 3);
	publish_tried_port(8080, ENCRYPTED_INGRESS);
	data_plane_silent(&tried_plane, (struct slice){ (const char *)mac.bytes, sizeof(mac) });
	answer_of = drop_at_third_host;
	CHECK_STR(play_rounds(2), "encrypted N3\n");
	end_rounds();
}

#define SWITCHED_INGRESS \
	",\"networks\":[{\"id\":\"IN\",\"name\":\"ingress\",\"subnet\":\"10.0.0.0/24\"," \
	"\"gateway\":\"10.0.0.1\",\"ingress\":true,\"switched\":true,\"services\":[]}]"

/* The ingress network was created for the tunnel, and no longer uses it. Another network may still
 * use the tunnel. */
TEST(a_silent_path_is_named_whatever_its_networks_were_made_for)
{
	for (int is_encrypted = 0; is_encrypted <= 1; is_encrypted++) {
		struct mac mac = gateway_mac(HOST(3), is_encrypted);

		begin_rounds(1, 3);
		publish_tried_port(8080, SWITCHED_INGRESS);
		struct plane_network *ingress = map_get(&tried_plane.networks, SLICE("IN"));

		CHECK(ingress && ingress->is_made_for_tunnel && !ingress->is_encrypted);
		ingress->bridge = 1;
		data_plane_silent(&tried_plane,
				  (struct slice){ (const char *)mac.bytes, sizeof(mac) });
		answer_of = accept_each_try;
		CHECK_STR(play_rounds(2), is_encrypted ? "encrypted N3\n" : "udp N3\n");
		end_rounds();
	}
}

static enum probe_outcome drop_all_at_third_host(const struct connectivity_probe *probe)
{
	return ip_v4(probe->address) == HOST(3) ? PROBE_UNANSWERED : PROBE_ACCEPTED;
}

TEST(ports_behind_nat_count_only_if_the_router_forwards_the_cluster_port)
{
	begin_rounds(1, 3);
	for (uint32_t i = 0; i < 3; i++)
		tried_plane.nodes.nodes[i].key = "a2V5@10.9.0.1";
	publish_tried_port(8080, ENCRYPTED_INGRESS);
	answer_of = drop_at_third_host;
	CHECK_STR(play_rounds(2),
		  "port_unreached N3\tport 8080 of service web: its connections get no answer\n");
	answer_of = drop_all_at_third_host;
	CHECK_STR(play_rounds(2), "");
	end_rounds();
}

TEST(rounds_stay_small_and_still_reach_each_service_of_a_large_swarm)
{
	int rounds = 0;

	begin_rounds(2, 200);
	for (unsigned port = 8000; port < 8100; port++)
		publish_tried_port(port, "");
	answer_of = drop_at_third_host;
	while (rounds < 20 && !*play_rounds(1)) {
		CHECK(probed.probe_count <= ROUND_PROBES_FRESH + 9);
		rounds++;
	}
	CHECK(rounds < 20);
	/* The fault stays in the list while the other services have their turn. */
	for (int i = 0; i < 20; i++)
		CHECK(*play_rounds(1));
	end_rounds();
}

static uint32_t count_tries_in(int rounds)
{
	uint32_t count = 0;

	while (rounds--) {
		play_rounds(1);
		count += probed.probe_count;
	}
	return count;
}

enum { ROUNDS_OF_DAY = 24 * 720 };

TEST(all_idle_nodes_together_make_a_try_in_about_25_seconds)
{
	answer_of = accept_each_try;
	for (uint32_t nodes = 2; nodes <= 32; nodes *= 4) {
		uint32_t count;

		begin_rounds(nodes, nodes);
		for (unsigned port = 8080; port < 8085; port++)
			publish_tried_port(port, "");
		CHECK(count_tries_in(2) >= 15);
		count = nodes * count_tries_in(ROUNDS_OF_DAY);
		CHECK(count > ROUNDS_OF_DAY / 7 && count <= ROUNDS_OF_DAY / 5);
		end_rounds();
	}
}

TEST(a_changed_service_is_tried_at_once_and_all_after_a_change_of_rules)
{
	begin_rounds(1, 2);
	answer_of = accept_each_try;
	publish_tried_port(8080, "");
	CHECK_INT(count_tries_in(3), 3);
	publish_tried_port(8081, "");
	CHECK_INT(count_tries_in(1), 3);
	CHECK_INT(probed.probes[0].port, 8081);
	publish_tried_port(8081, "");
	CHECK_INT(count_tries_in(3), 0);
	tried_plane.rules_change = ++tried_plane.changes;
	CHECK_INT(count_tries_in(3), 6);
	probed.pace.is_invited = true;
	CHECK_INT(count_tries_in(3), 6);
	end_rounds();
}

TEST(a_lasting_fault_is_tried_rarely_and_stays_a_problem_meanwhile)
{
	begin_rounds(1, 3);
	publish_tried_port(8080, "");
	answer_of = drop_at_third_host;
	play_rounds(1);
	for (int i = 0; i < 720; i++)
		CHECK(*play_rounds(1));
	CHECK(count_tries_in(720) < 100);
	answer_of = accept_each_try;
	probed.pace.is_invited = true;
	CHECK_STR(play_rounds(1), "");
	end_rounds();
}

static uint16_t answered_port; /* the client's port in the peer's last answer */
static unsigned own_questions;

/* Imitates conntrack on a busy host, where each answer arrives before the next query is sent. The
 * peer's task is dead, so each round repeats the peer's probe before this node's. */
static enum probe_outcome answer_as_busy_host(const struct connectivity_probe *probe)
{
	if (probe->kind != PROBE_NAME)
		return PROBE_UNANSWERED;
	if (!probe->vxlan_id) {
		answered_port = probe->from_port;
		return PROBE_ACCEPTED;
	}
	own_questions++;
	return probe->from_port == answered_port ? PROBE_UNANSWERED : PROBE_ACCEPTED;
}

TEST(a_node_asks_its_own_dns_in_an_encrypted_network_at_the_tunnels_port)
{
	begin_rounds(1, 1);
	data_plane_record(
		&tried_plane,
		SLICE("{\"id\":\"S\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"}],"
		      "\"networks\":[{\"id\":\"NET\",\"name\":\"shop\",\"encrypted\":true,"
		      "\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\",\"services\":[{\"name\":"
		      "\"web\",\"tasks\":[{\"id\":\"T1\",\"address\":\"10.0.1.3\","
		      "\"node\":0}]}]}]}"));
	((struct plane_network *)map_get(&tried_plane.networks, SLICE("NET")))->bridge = 1;
	answer_of = drop_each_try;
	CHECK_STR(play_rounds(2), "dns_unreached N1\tshop\n");
	CHECK_INT(probed.probes[0].vxlan_port, TUNNEL_VXLAN_PORT);
	end_rounds();
}

TEST(a_peers_answer_does_not_divert_the_question_to_the_own_dns)
{
	begin_rounds(2, 2);
	data_plane_record(
		&tried_plane,
		SLICE("{\"id\":\"S\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"},"
		      "{\"id\":\"N2\",\"address\":\"192.0.2.2\"}],\"networks\":[{\"id\":\"NET\","
		      "\"name\":\"shop\",\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\","
		      "\"services\":[{\"name\":\"web\",\"tasks\":["
		      "{\"id\":\"T1\",\"address\":\"10.0.1.3\",\"node\":0},"
		      "{\"id\":\"T2\",\"address\":\"10.0.1.4\",\"node\":1}]}]}]}"));
	((struct plane_network *)map_get(&tried_plane.networks, SLICE("NET")))->bridge = 1;
	answer_of = answer_as_busy_host;
	for (int i = 0; i < 40; i++) {
		/* start a pass of probes each round, as a crashing replica does */
		probed.pace.is_invited = true;
		CHECK(!strstr(play_rounds(1), "dns_unreached"));
	}
	CHECK_INT(own_questions, 40);
	end_rounds();
}
