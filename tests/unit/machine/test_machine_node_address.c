/* The addresses of a swarm's nodes. Machine N has 192.0.2.N and 10.0.0.N, and is node idN. */
#include <string.h>

#include "applets/machine/driver.h"
#include "applets/machine/swarm.h"
#include "machine_fake.h"
#include "unit.h"

#define OCEAN	"digitalocean"
#define AMAZON	"amazonec2"
#define PRIVATE "@nodes id1=10.0.0.1 id2=10.0.0.2\n@encrypts true\n"
#define PUBLIC	"@nodes id1=192.0.2.1 id2=192.0.2.2\n"

static struct machine_fake fake;
static struct fake_answer answers[4];
static struct errmsg msg;

/* Starts a test. The new machine first reports `own`, and the manager reports `survey`. */
static void begin_with_reports(const char *own, const char *survey)
{
	machine_fake_init(&fake, answers);
	answers[0] = (struct fake_answer){ "RUN ssh", 0, own, 1, 0 };
	answers[1] =
		(struct fake_answer){ "RUN ssh", 0,
				      arena_printf(&fake.cli.arena, "@token T\n%s", survey), 1, 0 };
	answers[2] = (struct fake_answer){ "RUN ssh", 0, "@token T\n@role manager\n", 0, 0 };
}

/* Returns machine N. If `vpc` is NULL, its config has no private address. */
static struct machine *make_machine(int number, const char *driver, const char *vpc)
{
	struct arena *a = &fake.cli.arena;
	struct machine *m = arena_new(a, sizeof(*m));

	machine_new(&fake.world, a, "/s", arena_printf(a, "m%d", number), driver_find(driver), m);
	driver_set_text(m, MACHINE_ADDRESS, arena_printf(a, "192.0.2.%d", number));
	if (vpc) {
		driver_set_text(m, DRIVER_PRIVATE_ADDRESS, arena_printf(a, "10.0.0.%d", number));
		driver_set_text(m, DRIVER_PRIVATE_NETWORK, vpc);
	}
	return m;
}

static struct machine *store_manager(int number, const char *driver, const char *vpc)
{
	struct machine *m = make_machine(number, driver, vpc);

	tree_set_text(m->arena, m->config, "HostOptions.SwarmOptions.Discovery", "swarmbox://shop");
	tree_set_bool(m->arena, m->config, "HostOptions.SwarmOptions.Master", 1);
	tree_set_text(m->arena, m->config, "HostOptions.SwarmOptions.Node",
		      arena_printf(m->arena, "id%d", number));
	return machine_save(m, &msg) == 0 ? m : NULL;
}

/* Lets machine 3 join the droplets 1 and 2 of the VPC "a". */
static int join_two_droplets(const char *driver, const char *vpc, int as_manager)
{
	struct machine *first = store_manager(1, OCEAN, "a");

	store_manager(2, OCEAN, "a");
	return swarm_join(make_machine(3, driver, vpc), first, as_manager, &msg);
}

static const char *find_in_scripts(const char *text)
{
	return strstr(buf_str(&fake.cli.log), text);
}

static bool has_joined_with(const char *own, const char *at)
{
	return find_in_scripts(arena_printf(&fake.cli.arena,
					    "\nnode m3 join --advertise-addr '%s' --token 'T' '%s'",
					    own, at)) != NULL;
}

static const char *find_move_to(const char *address)
{
	return find_in_scripts(arena_printf(
		&fake.cli.arena, "\n$program join --advertise-addr '%s' --token 'T' '192.0.2.1'",
		address));
}

static bool has_moved_any(void)
{
	return find_in_scripts("\n$program join ") != NULL;
}

TEST(the_first_manager_has_its_private_address_if_its_network_is_known_and_its_host_has_it)
{
	static const struct {
		const char *driver, *vpc, *report, *address;
	} cases[] = {
		{ OCEAN, "a", "", "10.0.0.1" },	  { OCEAN, "", "", "192.0.2.1" },
		{ OCEAN, NULL, "", "192.0.2.1" }, { OCEAN, "a", "@lacking yes\n", "192.0.2.1" },
		{ AMAZON, "a", "", "10.0.0.1" },  { "hetzner", NULL, "", "192.0.2.1" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_with_reports(cases[i].report, "");
		CHECK_INT(swarm_init(make_machine(1, cases[i].driver, cases[i].vpc), "shop", &msg),
			  0);
		CHECK(find_in_scripts(arena_printf(&fake.cli.arena, "init --advertise-addr '%s'\n",
						   cases[i].address)));
		machine_fake_done(&fake);
	}
}

TEST(a_droplet_in_the_managers_vpc_joins_with_its_private_address)
{
	begin_with_reports("", PRIVATE);
	CHECK_INT(join_two_droplets(OCEAN, "a", 1), 0);
	CHECK(has_joined_with("10.0.0.3", "10.0.0.1"));
	CHECK(!has_moved_any());
	machine_fake_done(&fake);
}

TEST(a_swarm_with_public_addresses_keeps_them)
{
	begin_with_reports("", PUBLIC);
	CHECK_INT(join_two_droplets(OCEAN, "a", 1), 0);
	CHECK(has_joined_with("192.0.2.3", "192.0.2.1"));
	CHECK(!has_moved_any());
	machine_fake_done(&fake);
}

TEST(a_machine_outside_the_vpc_first_moves_all_nodes_to_public_addresses)
{
	static const char *const cases[][4] = {
		{ OCEAN, "b", "", "192.0.2.3" },
		{ OCEAN, NULL, "", "192.0.2.3" },
		{ OCEAN, "a", "@lacking yes\n", "192.0.2.3" },
		{ "hetzner", NULL, "", "192.0.2.3" },
		{ AMAZON, "a", "", "10.0.0.3" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_with_reports(cases[i][2], PRIVATE);
		CHECK_INT(join_two_droplets(cases[i][0], cases[i][1], 0), 0);
		CHECK(find_move_to("192.0.2.1"));
		CHECK(find_move_to("192.0.2.1") < find_move_to("192.0.2.2"));
		CHECK(find_move_to("192.0.2.2") < find_in_scripts("\nnode m3 join"));
		CHECK(has_joined_with(cases[i][3], "192.0.2.1"));
		machine_fake_done(&fake);
	}
}

TEST(an_interrupted_move_continues_with_the_remaining_nodes)
{
	begin_with_reports("", "@nodes id1=192.0.2.1 id2=10.0.0.2\n@encrypts true\n");
	CHECK_INT(join_two_droplets(OCEAN, "b", 0), 0);
	CHECK(!find_move_to("192.0.2.1"));
	CHECK(find_move_to("192.0.2.2"));
	machine_fake_done(&fake);
}

static void expect_refusal(const char *driver, const char *text)
{
	CHECK(join_two_droplets(driver, "b", 1) < 0);
	CHECK(strstr(msg.text, text));
	CHECK(!has_moved_any());
	CHECK(!find_in_scripts("\nnode m3 join"));
	machine_fake_done(&fake);
}

TEST(a_join_that_would_send_clear_text_or_part_the_nodes_changes_nothing)
{
	begin_with_reports("", "@nodes id1=10.0.0.1 id2=10.0.0.2\n@encrypts false\n");
	expect_refusal(OCEAN, "the swarm does not encrypt");
	begin_with_reports("", "@nodes id1=10.0.0.1 id9=10.0.0.9\n@encrypts true\n");
	expect_refusal(OCEAN, "node id9 at 10.0.0.9, which is not in this store");
	begin_with_reports("", PRIVATE);
	answers[2] = (struct fake_answer){ "RUN ssh", 1, "it is off\n", 0, 0 };
	expect_refusal(OCEAN, "m1 cannot move to its public address");
	begin_with_reports("", PRIVATE);
	expect_refusal(AMAZON, "let it join as a worker");
}

TEST(a_server_that_could_not_reach_amazons_managers_is_not_ordered)
{
	begin_with_reports("", "");
	store_manager(1, AMAZON, "a");
	machine_fake_run(&fake, "create m3 -d " OCEAN " --swarm shop");
	CHECK_INT(fake.cli.status, 1);
	CHECK(strstr(buf_str(&fake.cli.err), "uses private addresses at Amazon"));
	CHECK(!find_in_scripts("https://"));
	machine_fake_done(&fake);
}
