/* Which of two nodes has their common address in the netmap. */
#include "api_fake.h"
#include "applets/manager/network/allocate.h"
#include "applets/lib/net/netmap.h"
#include "unit.h"

TEST(the_rest_of_a_failed_join_yields_its_address_to_a_working_node)
{
	struct netmap_node nodes[3] = { 0 };
	struct netmap map = { .nodes = nodes };
	struct api_fake f;

	api_fake_init(&f);
	api_fake_put(&f, OBJECT_NODE, "{\"ID\":\"node2\",\"Status\":{\"Addr\":\"192.0.2.7\"}}");
	api_fake_put(&f, OBJECT_NODE,
		     "{\"ID\":\"node3\",\"Status\":{\"State\":\"ready\",\"Addr\":\"192.0.2.7\"}}");
	netmap_list_nodes(&f.state, &map);
	api_fake_done(&f);
	CHECK_INT(nodes[1].address, 0);
	CHECK_INT(nodes[2].address, 0xc0000207);
}
