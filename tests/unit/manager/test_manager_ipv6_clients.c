/* On which nodes the kernel may forward a service's IPv6 clients past the host's firewall. */
#include "applets/lib/engine/project_labels.h"
#include "applets/manager/pass/confinement.h"
#include "applets/worker/network/private.h"
#include "unit.h"

enum forwarder { NOBODY, LIKE_ENGINE, EACH_NODE };

struct ipv6_case {
	bool is_deployed, is_of_project, ingress_has_ipv6, own_has_ipv6;
	enum forwarder forwarder;
};

static bool is_forwarded(const struct netmap *map, bool engine_forwards)
{
	const struct data_plane plane = { .engine_forwards_ipv6 = engine_forwards };

	return netmap_ipv6_entry(map) && !data_plane_leaves_to_lb(&plane, map, IP_V6);
}

static void check_forwarder(const struct ipv6_case *c)
{
	struct netmap_network networks[] = {
		{ .ingress = 1, .ipv6.bits = c->ingress_has_ipv6 ? 64 : 0 },
		{ .ipv6.bits = c->own_has_ipv6 ? 64 : 0 },
	};
	struct netmap map = { .networks = networks, .network_count = 2, .port_count = 1 };
	struct service service = { .obeys_ipv6_firewall = c->is_deployed };
	struct arena a;

	arena_init(&a);
	if (c->is_of_project)
		service.spec.labels =
			labels_with(&a, &service.spec.labels, PROJECT_NAME_LABEL, "p");
	confinement_mark_ipv6_clients(&service, &map);
	CHECK(is_forwarded(&map, true) == (c->forwarder != NOBODY));
	CHECK(is_forwarded(&map, false) == (c->forwarder == EACH_NODE));
	CHECK(!data_plane_leaves_to_lb(&(struct data_plane){}, &map, IP_V4));
	arena_done(&a);
}

TEST(ipv6_clients_pass_the_firewall_only_where_they_do_under_compose)
{
	static const struct ipv6_case cases[] = {
		{ true, true, false, false, NOBODY },
		{ true, true, false, true, LIKE_ENGINE },
		{ true, true, true, false, NOBODY },
		{ true, true, true, true, LIKE_ENGINE },
		{ true, false, false, false, NOBODY },
		{ true, false, false, true, LIKE_ENGINE },
		{ true, false, true, false, LIKE_ENGINE },
		/* An upgrade alone closes nothing. */
		{ false, true, false, true, EACH_NODE },
		{ false, true, true, false, EACH_NODE },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		check_forwarder(&cases[i]);
}

TEST(ipv6_clients_of_a_forwarded_task_enter_the_network_with_its_default_route)
{
	struct netmap_task plain = { .id = "T" };
	struct netmap_task forwarded = { .id = "T", .flags = NETMAP_FORWARDED };
	struct netmap_service with_plain = { .tasks = &plain, .task_count = 1 };
	struct netmap_service with_forwarded = { .tasks = &forwarded, .task_count = 1 };
	struct netmap_network networks[] = {
		{ .ingress = 1, .ipv6.bits = 64, .services = &with_forwarded, .service_count = 1 },
		{ .ipv6.bits = 64, .services = &with_plain, .service_count = 1 },
		{ .ipv6.bits = 64, .services = &with_forwarded, .service_count = 1 },
	};
	const struct netmap map = { .networks = networks, .network_count = 3, .port_count = 1 };

	CHECK(netmap_ipv6_entry(&map) == &networks[2]);
	networks[1].ipv6.bits = networks[2].ipv6.bits = 0;
	CHECK(!netmap_ipv6_entry(&map));
}
