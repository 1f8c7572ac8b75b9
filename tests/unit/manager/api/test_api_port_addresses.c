/* The addresses of published ports in the API. */
#include <string.h>
#include "api_fake.h"
#include "applets/swarm/service/service.h"
#include "applets/lib/flags/ports.h"
#include "cli_fake.h"
#include "unit.h"

#define PORT(more)    "{\"TargetPort\":80,\"PublishedPort\":8090" more "}"
#define PORT_AT(text) PORT(",\"HostIP\":\"" text "\"")
#define PORT_IN(text) PORT(",\"HostFamily\":\"" text "\"")

static struct api_fake fake;

static const struct service *service_named(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

/* Creates the service, or updates it. Returns the status. */
static int post_with_ports(const char *name, const char *ports)
{
	const struct service *s = service_named(name);

	return api_fake_call(&fake, "POST",
			     s ? arena_printf(&fake.arena, "/services/%s/update?version=%llu", name,
					      (unsigned long long)s->meta.version) :
				 "/services/create",
			     arena_printf(&fake.arena,
					  "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{"
					  "\"Image\":\"a\"}},\"EndpointSpec\":{\"Ports\":[%s]}}",
					  name, ports));
}

static const char *address_of_port(const char *name, uint32_t i)
{
	const char *address =
		LIST_AT(&service_named(name)->endpoint.ports, struct port_config, i)->host_ip;

	return address ? address : "all";
}

TEST(a_client_that_does_not_know_a_ports_address_keeps_it)
{
	api_fake_init(&fake);
	CHECK_INT(post_with_ports("a", PORT_AT("127.0.0.1") "," PORT_AT("192.0.2.1")), 201);
	CHECK_INT(post_with_ports("a", "{\"TargetPort\":81}," PORT("") "," PORT("")), 200);
	CHECK_STR(address_of_port("a", 0), "all");
	CHECK_STR(address_of_port("a", 1), "127.0.0.1");
	CHECK_STR(address_of_port("a", 2), "192.0.2.1");
	api_fake_done(&fake);
}

TEST(a_client_opens_a_port_again_by_naming_all_addresses)
{
	struct port_config port = { .target_port = 80, .published_port = 8090 };
	struct endpoint_spec wish = { .ports = { &port, 1 } }, *sent = &wish;

	api_fake_init(&fake);
	CHECK_INT(post_with_ports("a", PORT_AT("127.0.0.1")), 201);
	ports_open_addresses(&fake.arena, service_named("a")->spec.endpoint_spec, &sent);
	CHECK_STR(LIST_AT(&sent->ports, struct port_config, 0)->host_ip, "0.0.0.0");
	CHECK_INT(post_with_ports("a", PORT_AT("0.0.0.0")), 200);
	CHECK_STR(address_of_port("a", 0), "all");
	api_fake_done(&fake);
}

TEST(services_share_a_port_only_at_different_addresses)
{
	api_fake_init(&fake);
	CHECK_INT(post_with_ports("a", PORT_AT("127.0.0.1")), 201);
	CHECK_INT(post_with_ports("b", PORT_AT("127.0.0.1")), 400);
	CHECK_INT(post_with_ports("b", PORT("")), 400);
	CHECK_INT(post_with_ports("b", PORT_AT("192.0.2.1") "," PORT("")), 400);
	CHECK_INT(post_with_ports("b", PORT_AT("192.0.2.1")), 201);
	api_fake_done(&fake);
}

static int family_of_port(const char *name)
{
	return LIST_AT(&service_named(name)->endpoint.ports, struct port_config, 0)->host_family;
}

TEST(a_port_keeps_its_family_until_a_client_names_all_addresses)
{
	api_fake_init(&fake);
	CHECK_INT(post_with_ports("a", PORT_IN("ipv4")), 201);
	CHECK_INT(post_with_ports("a", PORT("")), 200);
	CHECK_INT(family_of_port("a"), IP_ONLY_V4);
	CHECK_INT(post_with_ports("a", PORT_AT("0.0.0.0")), 200);
	CHECK_INT(family_of_port("a"), IP_EITHER);
	api_fake_done(&fake);
}

TEST(services_share_a_port_in_different_families)
{
	api_fake_init(&fake);
	CHECK_INT(post_with_ports("a", PORT_IN("ipv4")), 201);
	CHECK_INT(post_with_ports("b", PORT_IN("ipv4")), 400);
	CHECK_INT(post_with_ports("b", PORT_AT("127.0.0.1")), 400);
	CHECK_INT(post_with_ports("b", PORT("")), 400);
	CHECK_INT(post_with_ports("b", PORT_IN("ipv6")), 201);
	CHECK_INT(post_with_ports("c", PORT_AT("::1")), 400);
	api_fake_done(&fake);
}

TEST(a_port_is_refused_at_an_address_where_it_cannot_be_opened)
{
	api_fake_init(&fake);
	CHECK_INT(post_with_ports("a", PORT_AT("localhost")), 400);
	CHECK(strstr(fake.body, "is not an IP address"));
	CHECK_INT(post_with_ports("a", PORT(",\"HostIP\":1")), 400);
	CHECK_INT(post_with_ports("a", PORT_AT("ff02::1")), 400);
	CHECK(strstr(fake.body, "cannot be an address of a host"));
	CHECK_INT(post_with_ports("a", PORT(",\"PublishMode\":\"host\",\"HostIP\":\"[0::1]\"")),
		  201);
	CHECK_STR(address_of_port("a", 0), "::1");
	api_fake_done(&fake);
}
