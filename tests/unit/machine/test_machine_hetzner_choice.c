/* Which type Hetzner's driver orders, and where, at the simulated provider of provider.h. */
#include <string.h>

#include "provider.h"
#include "unit.h"

enum { ALWAYS = 1000 }; /* more orders than a test makes */

static struct provider *hetzner;

static void end_hetzner(void)
{
	if (hetzner)
		provider_free(hetzner);
	hetzner = nullptr;
}

static void begin_hetzner(struct provider_weather weather)
{
	end_hetzner();
	hetzner = provider_new("hetzner", 1, weather);
	hetzner->ssh_output = "@processor x86_64\n@token T\n";
	/* Byte 18 tells the processor: '>' is x86_64. */
	machine_fake_put(&hetzner->fake, "/proc/self/exe", "ELF--------------->-");
	unit_after_test(end_hetzner);
}

static int order_machines(const char *words)
{
	return provider_run(hetzner, "create -d hetzner %s", words);
}

static void expect_text(const char *text, const char *part)
{
	CHECK_STR(strstr(text, part) ? part : text, part);
}

/* Returns "cx23@fsn1" for each of our servers, by their names from "a" on. */
static const char *list_servers(void)
{
	const char *text = "";
	int count = 0;

	for (char name[] = "a"; *name <= 'z'; (*name)++) {
		const struct provider_object *o = provider_named(hetzner, PROVIDER_SERVER, name);

		if (o)
			text = arena_printf(&hetzner->fake.cli.arena, "%s%s%s@%s", text,
					    count++ ? " " : "", o->type, o->place);
	}
	if (count != provider_count(hetzner, PROVIDER_SERVER) ||
	    count != provider_count(hetzner, PROVIDER_KEY))
		return "an object is lost or doubled";
	return hetzner->complaint ? hetzner->complaint : text;
}

TEST(the_cheapest_suitable_offer_is_bought_however_hetzner_tells_what_is_sold_out)
{
	/* What is sold out, the command, and what it buys. */
	static const char *const cases[][3] = {
		{ "", "a", "cx23@fsn1" },
		{ "cx23@fsn1", "a", "cx23@nbg1" },
		{ "cx23", "a", "cpx12@fsn1" },
		{ "cx23@fsn1 cx23@nbg1 cpx12", "a", "cpx22@fsn1" },
		{ "cx23 cpx12", "a", "cpx22@fsn1" }, /* and not cpx11@ash */
		{ "", "a --hetzner-server-type cpx11", "cpx11@ash" },
		{ "cx23 cpx12 cpx22", "a", "" }, /* ccx23 costs nine times as much */
		{ "", "a --hetzner-image 555", "cpx22@fsn1" },
		{ "", "a --hetzner-image 557", "cax11@fsn1" },
		{ "cx23@nbg1", "a --hetzner-server-location nbg1", "cpx12@nbg1" },
		{ "", "a --hetzner-server-location sin", "cx23@sin" },
		{ "", "a --hetzner-server-type ccx23", "ccx23@fsn1" },
		{ "", "a --hetzner-server-type cx22", "cx22@fsn1" },
		{ "", "a --hetzner-server-type cx21", "" },
		{ "cpx22@fsn1", "a --hetzner-server-type cpx22", "cpx22@nbg1" },
		{ "cpx22@fsn1 cpx22@nbg1", "a --hetzner-server-type cpx22", "" },
		{ "cpx22@fsn1", "a --hetzner-server-type cpx22 --hetzner-server-location fsn1",
		  "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		for (int way = 0; way <= PROVIDER_SHORTAGES; way++) {
			begin_hetzner((struct provider_weather){
				.sold_out = cases[i][0],
				.is_stock_hidden = way < PROVIDER_SHORTAGES,
				.shortage = (enum provider_shortage)(way % PROVIDER_SHORTAGES) });
			const int status = order_machines(cases[i][1]);

			CHECK_STR(list_servers(), cases[i][2]);
			CHECK_INT(status == 0, *cases[i][2] != '\0');
		}
}

TEST(a_type_that_is_only_listed_as_sold_out_is_bought)
{
	begin_hetzner((struct provider_weather){ .sold_out = "cx23", .is_list_stale = 1 });
	CHECK_INT(order_machines("a"), 0);
	CHECK_INT(order_machines("b --hetzner-server-type cx23"), 0);
	CHECK_STR(list_servers(), "cx23@fsn1 cx23@fsn1");
}

TEST(each_order_is_printed_with_its_price_and_each_refusal_with_its_reason)
{
	begin_hetzner((struct provider_weather){ .sold_out = "cx23", .fsn1_refusals = ALWAYS });
	CHECK_INT(order_machines("a"), 0);
	expect_text(provider_out(hetzner),
		    "(a) Ordering cpx12 in fsn1 for 5.99 a month, without tax and IPv4 address...\n"
		    "(a) Hetzner: server location disabled (HTTP status 412)\n"
		    "(a) Ordering cpx12 in nbg1 for 5.99 a month");
	CHECK_STR(tree_text(provider_config(hetzner, "a"), "Type"), "cpx12");
}

TEST(the_error_keeps_hetzners_reasons_and_advises_no_place_that_has_refused)
{
	begin_hetzner((struct provider_weather){ .fsn1_refusals = ALWAYS });
	CHECK_INT(order_machines("a --hetzner-server-location fsn1"), 1);
	expect_text(
		provider_err(hetzner),
		"the small server types are refused in fsn1: Hetzner: server location disabled");
	expect_text(provider_err(hetzner), "finds one in nbg1 (3.49 a month), sin (6.98)\n");
	hetzner->weather.sold_out = "cx23@nbg1";
	hetzner->weather.is_stock_hidden = 1;
	CHECK_INT(order_machines("a --hetzner-server-type cx23"), 1);
	expect_text(provider_err(hetzner),
		    "--hetzner-server-type cx23: refused in fsn1, nbg1: Hetzner: server location "
		    "disabled (HTTP status 412); Hetzner: error during placement");
	expect_text(provider_err(hetzner), "finds it in sin (6.98 a month)\n");
	CHECK_STR(list_servers(), "");
}

TEST(resume_takes_no_earlier_choice_for_a_wish_and_no_wish_for_a_choice)
{
	begin_hetzner(
		(struct provider_weather){ .sold_out = "cx23 cpx12 cpx22", .is_stock_hidden = 1 });
	CHECK_INT(order_machines("--keep a b"), 1);
	hetzner->weather.sold_out = "cx23@fsn1 cpx22";
	CHECK_INT(order_machines("--resume a"), 0);
	CHECK_INT(order_machines("--resume b --hetzner-server-type cpx22"), 1);
	CHECK_INT(order_machines("--resume b --hetzner-server-type cpx12"), 0);
	CHECK_STR(list_servers(), "cx23@nbg1 cpx12@fsn1");
}

TEST(a_new_swarm_follows_its_first_server_although_the_refusing_place_opens_again)
{
	begin_hetzner((struct provider_weather){ .fsn1_refusals = 1, .boot_ms = 20000 });
	CHECK_INT(order_machines("--swarm shop a b c"), 0);
	CHECK_INT(order_machines("--swarm shop d e"), 0);
	CHECK_INT(order_machines("--swarm other f"), 0);
	CHECK_INT(order_machines("--swarm shop g --hetzner-server-location sin"), 0);
	CHECK_STR(list_servers(),
		  "cx23@nbg1 cx23@nbg1 cx23@nbg1 cx23@nbg1 cx23@nbg1 cx23@fsn1 cx23@sin");
}

TEST(a_swarm_takes_another_type_rather_than_another_place)
{
	begin_hetzner((struct provider_weather){ .sold_out = "cx23@fsn1", .stock = 1 });
	CHECK_INT(order_machines("--swarm shop a b c"), 0);
	CHECK_INT(order_machines("--swarm shop d --hetzner-server-type cx23"), 1);
	expect_text(provider_err(hetzner), "cx23: refused in fsn1: ");
	expect_text(provider_err(hetzner), ". The swarm stays in fsn1, with a");
	expect_text(provider_err(hetzner), "finds it in nbg1 (3.49 a month), sin (6.98)\n");
	CHECK_STR(list_servers(), "cx23@fsn1 cpx12@fsn1 cpx12@fsn1");
}

TEST(resume_orders_the_rest_of_a_swarm_beside_its_first_server)
{
	begin_hetzner((struct provider_weather){
		.fsn1_refusals = 1, .sold_out = "cx23@nbg1", .stock = 1 });
	provider_set(hetzner, "HETZNER_TYPE=cx23");
	CHECK(order_machines("--swarm shop c a b") != 0);
	CHECK_STR(list_servers(), "cx23@nbg1");
	hetzner->weather.sold_out = nullptr;
	CHECK_INT(order_machines("--resume --swarm shop a b c"), 0);
	CHECK_STR(list_servers(), "cx23@nbg1 cx23@nbg1 cx23@nbg1");
}

TEST(hetzner_is_asked_where_a_machine_of_an_earlier_release_is)
{
	static const char path[] = "/s/machines/a/config.json";

	begin_hetzner((struct provider_weather){ .fsn1_refusals = 1 });
	CHECK_INT(order_machines("--swarm shop a"), 0);
	char *config = arena_str(&hetzner->fake.cli.arena,
				 slice_of(machine_fake_file(&hetzner->fake, path)));

	CHECK(strstr(config, "ChosenLocation"));
	*strstr(config, "ChosenLocation") = 'X';
	machine_fake_put(&hetzner->fake, path, config);
	CHECK_INT(order_machines("--swarm shop b"), 0);
	CHECK_STR(list_servers(), "cx23@nbg1 cx23@nbg1");
}

TEST(ctrl_c_at_any_step_leaves_no_server_of_a_swarm_that_is_not_set_up)
{
	for (uint32_t step = 1; !hetzner || hetzner->is_interrupted || hetzner->steps >= step;
	     step++) {
		begin_hetzner((struct provider_weather){ .fsn1_refusals = 1 });
		hetzner->interrupt_at = step;
		(void)order_machines("--swarm shop a b"); /* only the servers matter */
		if (!strstr(provider_out(hetzner), "Docker is up"))
			CHECK_STR(list_servers(), "");
	}
	CHECK_STR(list_servers(), "cx23@nbg1 cx23@nbg1");
}
