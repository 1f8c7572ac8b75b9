/* A container outside any service that joins a network of the swarm. */
#include "unit.h"
#include "worker_fake.h"

static struct fake f;

/* Otherwise the managers could refuse the address before the node has received its tasks, and the
 * client would never learn why. */
TEST(a_node_asks_for_an_address_only_after_its_first_assignment)
{
	const struct event_request create = {
		.id = 1,
		.method = SLICE("POST"),
		.target = SLICE("/containers/create?name=own"),
		.body = SLICE("{\"HostConfig\":{\"NetworkMode\":\"shop\"}}"),
	};

	fake_init(&f);
	fake_start(&f);
	fake_run(&f, 500);
	fake_request(&f, &create);
	fake_run(&f, 500);
	CHECK_INT(f.attachments, 0);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(f.attachments, 1);
	fake_done(&f);
}
