/* When a node takes another address, and how a manager's address is read. */
#include <string.h>
#include "applets/daemon/host/address.h"
#include "unit.h"

static bool is_replaced_by(const char *old_text, const char *own_text, int has_waited)
{
	return address_may_replace(ip_v4(address_ip(old_text)), ip_v4(address_ip(own_text)),
				   0xffffff00, has_waited);
}

TEST(a_new_lease_replaces_an_old_nodes_address)
{
	CHECK(is_replaced_by("192.168.1.7", "192.168.1.8", 0));
	CHECK(is_replaced_by("100.64.1.7", "100.64.1.8", 0));
	CHECK(is_replaced_by("198.51.100.7", "203.0.113.8", 0));
	CHECK(is_replaced_by("192.168.1.7", "172.31.0.8", 1));
}

TEST(an_old_node_waits_for_what_may_be_a_vpn)
{
	CHECK(!is_replaced_by("10.8.0.2", "192.168.1.8", 0));
	CHECK(!is_replaced_by("10.8.0.2", "203.0.113.8", 1));
	CHECK(!is_replaced_by("100.127.1.7", "192.168.1.8", 1));
}

TEST(a_missing_address_stays_undecided_and_awaited)
{
	struct manager_config node = { .advertise_addr = "203.0.113.77:2377" };
	char text[IP_TEXT_MAX];

	CHECK_INT(address_settle(NULL, &node), 0);
	CHECK(!node.advertise_named);
	CHECK_STR(address_awaited(&node, text), "203.0.113.77");
	node.advertise_fixed = 1;
	CHECK_STR(address_awaited(&node, text), "");
}

TEST(a_node_moves_only_to_an_address_that_serves_it)
{
	static const struct {
		const char *old, *own, *manager;
		enum address_state state;
		bool has_waited, moves;
	} cases[] = {
		{ "192.0.2.7", "10.0.0.7", "192.0.2.1", ADDRESS_LOST, false, true },
		{ "192.0.2.7", "10.0.0.7", "192.0.2.1", ADDRESS_USABLE, true, false },
		{ "2001:db8::7", "2001:db8::8", "", ADDRESS_LOST, false, true },
		{ "2001:db8::7", "", "", ADDRESS_LOST, true, false },
		{ "2001:db8::7", "2001:db8::8", "", ADDRESS_TENTATIVE, true, false },
		{ "2001:db8::7", "fd00::7", "", ADDRESS_LOST, false, false },
		{ "2001:db8::7", "fd00::7", "2001:db8::1", ADDRESS_LOST, false, false },
		{ "2001:db8::7", "fd00::7", "2001:db8::1", ADDRESS_LOST, true, true },
		{ "2001:db8::7", "fd00::7", "fd00::1", ADDRESS_LOST, false, true },
		{ "fd00::6", "fd00::7", "", ADDRESS_LOST, false, true },
		{ "fd00::7", "2001:db8::7", "2001:db8::1", ADDRESS_USABLE, false, true },
		{ "fd00::7", "2001:db8::7", "fd00::1", ADDRESS_USABLE, true, false },
		{ "fd00::7", "2001:db8::7", "192.0.2.1", ADDRESS_USABLE, true, false },
		{ "fd00::7", "2001:db8::7", "", ADDRESS_USABLE, true, false },
		{ "fd00::7", "fd00::8", "2001:db8::1", ADDRESS_USABLE, true, false },
	};

	for (int i = 0; i < (int)(sizeof(cases) / sizeof(*cases)); i++) {
		const struct address_move m = { address_ip(cases[i].old), address_ip(cases[i].own),
						address_ip(cases[i].manager), cases[i].state,
						cases[i].has_waited };

		CHECK_INT(address_should_move(&m) == cases[i].moves ? -1 : i, -1);
	}
}

TEST(a_managers_port_without_brackets_is_named)
{
	struct errmsg msg = { "" };
	struct arena a;

	arena_init(&a);
	CHECK_INT(address_check_manager(&a, "2001:db8::1:2377", &msg), ERR_INVALID);
	CHECK(strstr(msg.text, "[2001:db8::1]:2377, or [2001:db8::1:2377]"));
	CHECK_INT(address_check_manager(&a, "[2001:db8::1:2377]", &msg), 0);
	CHECK_INT(address_check_manager(&a, "2001:db8::2377", &msg), 0);
	CHECK_INT(address_check_manager(&a, "2001:db8::1:2", &msg), 0);
	CHECK_INT(address_check_manager(&a, "192.0.2.1:2377", &msg), 0);
	arena_done(&a);
}
