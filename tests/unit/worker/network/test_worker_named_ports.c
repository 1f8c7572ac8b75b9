/* Which of a task's listeners the clients of its ports and routes would miss. */
#include <endian.h>
#include <linux/in.h>
#include <stdio.h>
#include <string.h>
#include "applets/worker/network/named_ports.h"
#include "applets/lib/model/task.h"
#include "base/mem.h"
#include "unit.h"

#define TASK_IN(id, more, net) \
	"{\"id\":\"" id "\",\"name\":\"" id "\"," more "\"subnet\":\"10.0." net ".0/24\"," \
	"\"gateway\":\"10.0." net ".1\",\"services\":[{\"name\":\"web\",\"tasks\":[{\"id\":\"T\"," \
	"\"address\":\"10.0." net ".3\",\"node\":0}]}]}"
#define PORT_TO(protocol, port) \
	"{\"protocol\":\"" protocol "\",\"published\":80,\"service\":\"web\",\"backends\":[" \
	"{\"task\":\"T\",\"address\":\"10.0.0.3\",\"port\":" port ",\"node\":0}]}"

enum { AT_ALL = 0, AT_INGRESS = 0x0a000003, AT_NAME = 0x0a000103, AT_LOOPBACK = 0x7f000001 };

static struct data_plane named_plane;
static struct named_task *named;
static char socket_table[1024];

static void begin_named_task(void)
{
	data_plane_init(&named_plane);
	/* clang-format off */
	data_plane_record(&named_plane, SLICE(
		"{\"id\":\"S\",\"nodes\":[{\"id\":\"N\",\"address\":\"192.0.2.1\"}],"
		"\"routes\":[\"name=web\\nport=3001\\n\"],"
		"\"ports\":[" PORT_TO("tcp", "3000") "," PORT_TO("udp", "53") "],"
		"\"networks\":[" TASK_IN("ingress", "\"ingress\":true,", "0") ","
		TASK_IN("shop", "", "1") "]}"));
	/* clang-format on */
	named = mem_new(sizeof(*named));
	map_set(&named_plane.named_tasks, SLICE("T"), named);
}

/* Adds a line to the socket table. `prefix` is the first three words of an IPv6 address, or "".
 * `state` is as the kernel prints it. */
static void add_table_socket(const char *prefix, uint32_t address, unsigned port, const char *state)
{
	const size_t at = strlen(socket_table);

	(void)snprintf(socket_table + at, sizeof(socket_table) - at,
		       "   0: %s%08X:%04X 00000000:0000 %s 00000000:00000000 00:00000000\n", prefix,
		       htobe32(address), port, state);
}

static struct task listening_task = { .meta.id = "T", .service_id = "S" };

/* Passes the collected socket table to the node, and empties it. Returns true if the task's ports
 * have changed. */
static bool read_socket_table(void)
{
	const bool has_changed =
		named_ports_read(&named_plane, &listening_task, slice_of(socket_table));

	*socket_table = '\0';
	return has_changed;
}

TEST(a_port_is_named_if_clients_come_to_it_and_its_server_listens_only_at_the_name)
{
	char mapped[32];

	begin_named_task();
	add_table_socket("", AT_ALL, 3000, "0A");
	add_table_socket("", AT_LOOPBACK, 3001, "0A");
	add_table_socket("", AT_NAME, 3001, "01"); /* a connection */
	add_table_socket("", AT_NAME, 3001, "07"); /* UDP, but the route has TCP */
	add_table_socket("", AT_NAME, 4369, "0A"); /* only for other tasks */
	add_table_socket("", AT_NAME, 53, "07");
	add_table_socket("", AT_INGRESS, 53, "07");
	CHECK(!read_socket_table());
	(void)snprintf(mapped, sizeof(mapped), "0000000000000000%08X", htobe32(0xffff));
	add_table_socket("", AT_NAME, 3000, "0A");
	add_table_socket(mapped, AT_NAME, 3001, "0A");
	add_table_socket("", AT_NAME, 53, "07");
	CHECK(read_socket_table());
	CHECK_INT(named->count, 3);
	CHECK_INT(named->ports[1].address, AT_NAME);
	CHECK_INT(named->ports[1].port, 3001);
	CHECK_INT(named->ports[2].protocol, IPPROTO_UDP);
	data_plane_done(&named_plane);
}

TEST(a_port_that_is_also_published_in_host_mode_is_left_to_the_engine)
{
	struct port_config host = { .target_port = 3000, .publish_mode = PUBLISH_HOST };

	begin_named_task();
	listening_task.ports = (struct list){ &host, 1 };
	add_table_socket("", AT_NAME, 3000, "0A");
	CHECK(!read_socket_table());
	listening_task.ports.count = 0;
	add_table_socket("", AT_NAME, 3000, "0A");
	CHECK(read_socket_table());
	data_plane_done(&named_plane);
}

TEST(a_named_port_outlasts_its_listener_until_one_takes_all_addresses)
{
	begin_named_task();
	add_table_socket("", AT_NAME, 3000, "0A");
	CHECK(read_socket_table());
	CHECK(!named_ports_read(&named_plane, &listening_task,
				SLICE("  sl  local_address\n 0: 03\n:\n")));
	CHECK_INT(named->count, 1);
	add_table_socket("000000000000000000000000", AT_ALL, 3000, "0A");
	CHECK(read_socket_table());
	CHECK_INT(named->count, 0);
	data_plane_done(&named_plane);
}
