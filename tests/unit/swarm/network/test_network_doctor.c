/* `network doctor` in a swarm with nodes of two levels, with prepared answers. */
#include "applets/swarm/network/network.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

#define MIXED_NODES \
	"[{'ID':'n1','Description':{'Hostname':'new','SwarmboxLevel':7}}," \
	"{'ID':'n2','Description':{'Hostname':'old','SwarmboxLevel':6}}," \
	"{'ID':'n3','Description':{'Hostname':'cut','SwarmboxLevel':7}}]"

static void check_blamed_nodes(const char *swarm, const char *names)
{
	struct fake_answer answers[] = {
		{ "GET /nodes", 200, NULL, 0, 0 },
		{ "GET /swarm/check", 200, "n1 handshake n2\nn2 udp n1\nn3 handshake n1\n", 0, 0 },
		{ "GET /swarm", 200, NULL, 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	struct cli_fake f;

	cli_fake_init(&f, answers);
	answers[0].body = quotes(&f.arena, MIXED_NODES);
	answers[2].body = quotes(&f.arena, swarm);
	cli_fake_run(&f, network_commands, "doctor --format {{.Node}}");
	CHECK_STR(buf_str(&f.out), names);
	cli_fake_done(&f);
}

TEST(the_doctor_misses_no_packets_that_a_node_of_level_6_does_not_exchange)
{
	check_blamed_nodes("{'Spec':{'Labels':{'swarmbox.encryption':'true'}}}", "cut\n");
	check_blamed_nodes("{}", "old\ncut\n");
}
