/* What the three clouds' drivers have in common, at the simulated providers of provider.h. */
#include <string.h>

#include "provider.h"
#include "unit.h"

#define CALM ((struct provider_weather){ .boot_ms = 0 })

static const struct cloud_flags {
	const char *driver, *variable;
	const char *secret; /* the flags for the credentials; the test appends the secret */
	const char *image_key, *newest, *server;
} clouds[] = {
	{ "digitalocean", "$DIGITALOCEAN_ACCESS_TOKEN", "--digitalocean-access-token", "Image",
	  "debian-14-x64", "droplet 110 at 192.0.2.110" },
	{ "hetzner", "$HETZNER_API_TOKEN", "--hetzner-api-token", "Image", "debian-14",
	  "server 110 at 192.0.2.110" },
	{ "amazonec2", "$AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY",
	  "--amazonec2-access-key AKID --amazonec2-secret-key", "AMI",
	  "ami-debian-14-amd64-20261101-3", "instance i-111 at 192.0.2.111" },
};

enum { CLOUDS = sizeof(clouds) / sizeof(*clouds) };

static struct provider *cloud;

static void end_cloud(void)
{
	if (cloud)
		provider_free(cloud);
	cloud = NULL;
}

static void begin_cloud(const char *driver, struct provider_weather weather)
{
	end_cloud();
	cloud = provider_new(driver, 1, weather);
	unit_after_test(end_cloud);
}

static int create_with(const char *words)
{
	return provider_run(cloud, "create -d %s %s", cloud->driver, words);
}

static void expect_in(const char *text, const char *part)
{
	CHECK_STR(strstr(text, part) ? part : text, part);
}

static void expect_left(int servers, int keys)
{
	CHECK_INT(provider_count(cloud, PROVIDER_SERVER), servers);
	CHECK_INT(provider_count(cloud, PROVIDER_KEY), keys);
}

static void expect_one_line(const char *part)
{
	CHECK_INT(cloud->fake.cli.status, 3);
	expect_in(provider_err(cloud), part);
	CHECK_STR(strchr(provider_err(cloud), '\n'), "\n");
	CHECK_INT(cloud->changes, 0);
	CHECK(!provider_config(cloud, "m"));
}

TEST(a_wrong_flag_is_named_in_one_line_before_anything_is_created)
{
	static const char *const cases[][3] = {
		{ "digitalocean", "--digitalocean-access-token bad",
		  "--digitalocean-access-token or" },
		{ "digitalocean", "--digitalocean-access-token @/no",
		  "--digitalocean-access-token: " },
		{ "digitalocean", "--digitalocean-region mars",
		  "region. Its regions are: ams3 nyc3\n" },
		{ "digitalocean", "--digitalocean-region ams2", "--digitalocean-region ams2: " },
		{ "digitalocean", "--digitalocean-image debian-12-x64",
		  "--digitalocean-image debian-12-x64: DigitalOcean has no such image. Its newest "
		  "Debian is debian-13-x64\n" },
		{ "digitalocean", "--digitalocean-image 555",
		  "--digitalocean-image 555: it is not in" },
		{ "digitalocean", "--digitalocean-size huge", "--digitalocean-size huge: " },
		{ "digitalocean", "--digitalocean-userdata /no", "--digitalocean-userdata: /no" },
		{ "digitalocean", "--digitalocean-ssh-key-fingerprint 00", "-fingerprint 00: " },
		{ "hetzner", "--hetzner-api-token bad", "--hetzner-api-token or" },
		{ "hetzner", "--hetzner-server-location mars",
		  "--hetzner-server-location mars: Hetzner has no such location. "
		  "Its locations are: "
		  "fsn1 nbg1 sin ash\n" },
		{ "hetzner", "--hetzner-image debian-12", "--hetzner-image debian-12: " },
		{ "hetzner", "--hetzner-image 556", "--hetzner-image 556: " },
		{ "hetzner", "--hetzner-image 555 --hetzner-server-type cax11",
		  "such image for arm" },
		{ "hetzner", "--hetzner-server-type cx11", "--hetzner-server-type cx11: " },
		{ "hetzner", "--hetzner-existing-key-id 5", "--hetzner-existing-key-id 5: " },
		{ "amazonec2", "--amazonec2-secret-key bad", "--amazonec2-secret-key, or their" },
		{ "amazonec2", "--amazonec2-region us-mars-1", "--amazonec2-region us-mars-1: " },
		{ "amazonec2", "--amazonec2-region x.s3", "--amazonec2-region x.s3: not a region" },
		{ "amazonec2", "--amazonec2-endpoint nowhere", "--amazonec2-endpoint nowhere: " },
		{ "amazonec2", "--amazonec2-ami ami-0", "--amazonec2-ami ami-0: " },
		{ "amazonec2", "--amazonec2-ami debian", "--amazonec2-ami debian: " },
		{ "amazonec2", "--amazonec2-ami ami-our-own --amazonec2-instance-type t4g.micro",
		  "--amazonec2-ami ami-our-own: it is for x86_64" },
		{ "amazonec2", "--amazonec2-instance-type t9.micro",
		  "--amazonec2-instance-type t9.micro: Amazon has no such type in us-east-1. "
		  "The region "
		  "also offers: t2.micro t3.micro t4g.micro\n" },
		{ "amazonec2", "--amazonec2-zone e",
		  "--amazonec2-zone, only in: us-east-1a us-east-1b" },
		{ "amazonec2", "--amazonec2-zone x", "--amazonec2-zone x: " },
		{ "amazonec2", "--amazonec2-subnet-id subnet-0",
		  "--amazonec2-subnet-id subnet-0: " },
		{ "amazonec2", "--amazonec2-vpc-id vpc-0", "--amazonec2-vpc-id vpc-0: " },
		{ "amazonec2", "--amazonec2-vpc-id vpc-2 --amazonec2-subnet-id subnet-a",
		  "to vpc-1" },
		{ "amazonec2", "--amazonec2-root-size 4", "--amazonec2-root-size 4: " },
		{ "amazonec2", "--amazonec2-tags a,b,c", "--amazonec2-tags a,b,c: " },
		{ "amazonec2", "--amazonec2-open-port 80/sctp", "--amazonec2-open-port 80/sctp: " },
		{ "amazonec2", "--amazonec2-security-group-readonly",
		  "group docker-machine: vpc-1" },
		{ "amazonec2", "--amazonec2-keypair-name own", "needs --amazonec2-ssh-keypath" },
		{ "amazonec2", "--amazonec2-ssh-keypath /no", "--amazonec2-ssh-keypath: /no" },
		{ "amazonec2", "--amazonec2-insecure-transport", "needs --amazonec2-endpoint" },
		{ "amazonec2", "--amazonec2-request-spot-instance --amazonec2-spot-price 3ct",
		  "3ct: " },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_cloud(cases[i][0], (struct provider_weather){ .page_size = 2 });
		provider_run(cloud, "create m -d %s %s", cases[i][0], cases[i][1]);
		expect_one_line(cases[i][2]);
		provider_run(cloud, "create m n o -d %s %s", cases[i][0], cases[i][1]);
		expect_one_line(cases[i][2]);
	}
}

TEST(twenty_machines_stay_within_the_rate_limit)
{
	static const char names[] = "a b c d e f g h i j k l m n o p q r s t";

	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver,
			    (struct provider_weather){ .lag_ms = 10000, .boot_ms = 300000 });
		CHECK_INT(create_with(names), 0);
		expect_left(20, 20);
		CHECK(cloud->now_ms < 420000);
		CHECK_INT(provider_run(cloud, "stop %s", names), 0);
		CHECK_INT(provider_run(cloud, "start %s", names), 0);
		CHECK_INT(provider_run(cloud, "rm -y %s", names), 0);
		expect_left(0, 0);
		CHECK_INT(cloud->throttled, 0);
	}
}

TEST(create_succeeds_at_a_provider_that_lags_and_loses_its_answer)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		for (uint64_t seed = 0; seed < 10; seed++) {
			begin_cloud(c->driver,
				    (struct provider_weather){ .lag_ms = 110000,
							       .boot_ms = 60000,
							       .trouble_percent = 5,
							       .lost_creations = seed % 2 });
			rng_init(&cloud->rng, seed);
			create_with("m");
			CHECK_STR(provider_err(cloud), "");
			expect_left(1, 1);
		}
	}
}

TEST(the_searches_for_lost_keys_stay_within_digitaloceans_limit_for_that_list)
{
	begin_cloud("digitalocean", (struct provider_weather){ .lag_ms = 60000, .lost_keys = 5 });
	CHECK_INT(create_with("a b c d e"), 0);
	expect_left(5, 5);
	CHECK(cloud->key_lists >= 5);
	CHECK_INT(cloud->throttled, 0);
}

TEST(a_droplet_with_a_gpu_is_found_after_a_lost_answer)
{
	begin_cloud("digitalocean", (struct provider_weather){ .lost_creations = 1 });
	CHECK_INT(create_with("m --digitalocean-region ams3 --digitalocean-size gpu-h100x1-80gb"),
		  0);
	expect_left(1, 1);
	CHECK_INT(provider_run(cloud, "rm -y m"), 0);
	expect_left(0, 0);
}

TEST(a_calm_provider_makes_create_and_rm_wait_for_nothing)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		CHECK_INT(create_with("m"), 0);
		provider_named(cloud, PROVIDER_SERVER, "m")->known_ms = UINT64_MAX;
		CHECK_INT(provider_run(cloud, "rm -y m"), 0);
		CHECK(cloud->now_ms < 30000); /* provisioning takes 20 s */
	}
}

TEST(the_default_image_is_the_newest_stable_debian)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver,
			    (struct provider_weather){ .newest_debian = 14, .page_size = 1 });
		CHECK_INT(create_with("m n"), 0);
		CHECK_STR(tree_text(provider_config(cloud, "n"), c->image_key), c->newest);
		CHECK_STR(tree_text(provider_config(cloud, "n"), "MachineName"), "n");
		expect_in(cloud->order, c->newest);
	}
}

TEST(a_sold_out_type_names_those_on_sale_and_buys_no_other)
{
	static const char *const cases[][3] = {
		{ "digitalocean", "s-1vcpu-1gb",
		  "--digitalocean-size s-1vcpu-1gb: DigitalOcean does not sell it there now. "
		  "On sale "
		  "in nyc3, in dollars: s-1vcpu-2gb (12.00 a month), s-2vcpu-4gb (24.00)\n" },
		{ "hetzner", "cx23",
		  ". On sale, without tax: cax11 (3.99 a month), cpx12 (5.99), cpx22 (7.99)" },
		{ "amazonec2", "t3.micro", "The region also offers: t2.micro t4g.micro\n" },
	};

	for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(*cases); i++) {
		begin_cloud(cases[i / 2][0], (struct provider_weather){ .sold_out = cases[i / 2][1],
									.is_stock_hidden = i % 2 });
		provider_set(cloud, "HETZNER_TYPE=cx23");
		CHECK(create_with("m") != 0);
		expect_in(provider_err(cloud), cases[i / 2][2]);
		expect_left(0, 0);
		CHECK(!provider_config(cloud, "m"));
		CHECK(cloud->now_ms < 30000);
	}
}

TEST(hetzner_takes_another_location_only_at_the_same_price)
{
	begin_cloud("hetzner", (struct provider_weather){ .sold_out = "cx23@fsn1" });
	CHECK_INT(create_with("m"), 0);
	CHECK_STR(provider_named(cloud, PROVIDER_SERVER, "m")->place, "nbg1");
	begin_cloud("hetzner", (struct provider_weather){ .sold_out = "cx23@fsn1 cx23@nbg1" });
	provider_set(cloud, "HETZNER_TYPE=cx23");
	CHECK_INT(create_with("m"), 1);
	expect_in(provider_err(cloud),
		  "--hetzner-server-location finds it in sin (6.98 a month)\n");
	expect_left(0, 0);
	CHECK_INT(create_with("m --hetzner-server-location sin"), 0);
}

TEST(a_location_of_hetzner_may_be_given_by_its_id)
{
	begin_cloud("hetzner", CALM);
	create_with("m --hetzner-server-location 9");
	expect_one_line("--hetzner-server-location 9: Hetzner has no such location");
	CHECK_INT(create_with("m --hetzner-server-location 2"), 0);
	CHECK_STR(provider_named(cloud, PROVIDER_SERVER, "m")->place, "nbg1");
}

TEST(a_server_that_cannot_start_is_deleted_with_the_providers_reason)
{
	static const char *const reasons[] = { "after 10 minutes it is still Starting",
					       "create_server has failed: no disk",
					       "terminated the instance: Server.InternalError" };

	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, (struct provider_weather){ .doomed_percent = 100 });
		CHECK_INT(create_with("m"), 1);
		expect_in(provider_err(cloud), reasons[c - clouds]);
		expect_left(0, 0);
	}
}

TEST(as_docker_machine_the_secret_of_create_serves_later_commands)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		cloud->fake.world.is_docker_machine = 1;
		provider_use_secret(cloud, "other");
		CHECK_INT(provider_run(cloud, "create m n o -d %s %s good", c->driver, c->secret),
			  0);
		expect_in(provider_out(cloud),
			  "kept for later commands in /s/machines/n/config.json\n");
		CHECK_INT(provider_run(cloud, "export m /file"), 0);
		expect_in(provider_err(cloud), "which opens your account at the provider");
		CHECK_INT(provider_run(cloud, "rm -y m"), 0);
		provider_use_secret(cloud, NULL);
		CHECK_INT(provider_run(cloud, "stop n"), 0);
		CHECK_INT(provider_run(cloud, "rm -y n"), 0);
		cloud->secret = "rotated";
		CHECK_INT(provider_run(cloud, "rm -y o"), 1);
		provider_use_secret(cloud, "rotated");
		CHECK_INT(provider_run(cloud, "rm -y o"), 0);
		expect_left(0, 0);
	}
}

TEST(otherwise_create_says_what_later_commands_need)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		for (int is_docker_machine = 0; is_docker_machine < 2; is_docker_machine++) {
			begin_cloud(c->driver, CALM);
			cloud->fake.world.is_docker_machine = is_docker_machine;
			CHECK_INT(create_with(is_docker_machine ? "m --save-secrets=false" : "m"),
				  0);
			expect_in(provider_out(cloud), "not saved: stop, start and rm will need $");
			expect_in(provider_out(cloud), c->variable);
			CHECK(!strstr(machine_fake_file(&cloud->fake, "/s/machines/m/config.json"),
				      "good"));
		}
	}
}

TEST(a_secret_in_a_file_is_read_by_each_command)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		provider_use_secret(cloud, NULL);
		machine_fake_put(&cloud->fake, "/here/token", "good\n");
		CHECK_INT(provider_run(cloud, "create m -d %s %s @token", c->driver, c->secret), 0);
		expect_in(provider_out(cloud), "Later commands read the secret from /here/token\n");
		CHECK_INT(provider_run(cloud, "rm -y m"), 0);
		expect_left(0, 0);
	}
}

TEST(another_account_cannot_make_rm_forget_a_stopped_server_and_force_names_it)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		CHECK_INT(create_with("m"), 0);
		provider_use_secret(cloud, "other");
		cloud->fake.ended = 100; /* its address does not answer */
		CHECK_INT(provider_run(cloud, "rm -y m"), 1);
		CHECK_INT(create_with("m --resume"), 3);
		CHECK_INT(provider_run(cloud, "rm -f m"), 1);
		expect_in(provider_err(cloud), c->server);
		expect_in(provider_err(cloud), c->driver[0] == 'a' ?
						       "and its key pair m at amazonec2, "
						       "region us-east-1\n" :
						       "and its SSH key 109 at ");
		CHECK(!strstr(provider_out(cloud), "Successfully"));
	}
}

TEST(a_secret_that_replaces_a_refused_one_must_show_its_account_too)
{
	for (const struct cloud_flags *c = clouds; c < clouds + 2; c++) {
		begin_cloud(c->driver, CALM);
		CHECK_INT(create_with("m --save-secrets"), 0);
		cloud->weather.is_read_only = 1;
		provider_use_secret(cloud, "other");
		CHECK_INT(provider_run(cloud, "rm -y m"), 1);
		CHECK_INT(tree_number(provider_config(cloud, "m"),
				      c->driver[0] == 'd' ? "DropletID" : "ServerID"),
			  110);
	}
}

TEST(force_does_not_take_a_failed_check_of_the_account_for_a_passed_one)
{
	begin_cloud("amazonec2", CALM);
	CHECK_INT(create_with("m --amazonec2-retries -1"), 0);
	provider_use_secret(cloud, "other");
	cloud->buckets[0].whole_ms = cloud->now_ms + 1000000; /* reads are throttled */
	CHECK_INT(provider_run(cloud, "rm -f m"), 1);
	expect_in(provider_err(cloud), "its instance i-111 at 192.0.2.111 may still run");
}

TEST(rm_accepts_that_server_and_key_are_gone_although_the_address_has_a_new_owner)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		CHECK_INT(create_with("m"), 0);
		cloud->object_count = 8;
		CHECK_INT(provider_run(cloud, "rm -y m"), 0);
	}
}

TEST(the_objects_of_another_owner_with_the_machines_name_stay)
{
	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		create_with("own");
		expect_one_line("already has");
	}
	/* Names are unique at these two providers, so a creation request reveals an object that the
	 * list lacks. */
	for (const struct cloud_flags *c = clouds + 1; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		struct provider_object *key = provider_named(cloud, PROVIDER_KEY, "own");

		provider_named(cloud, PROVIDER_SERVER, "own")->name = "elsewhere";
		key->known_ms = key->listed_ms = 60000;
		cloud->kill_at = 1;
		while (create_with("own"), cloud->is_dead) {
			provider_run(cloud, "rm -y own");
			cloud->kill_at++;
			cloud->steps = 0;
			key->known_ms = key->listed_ms = cloud->now_ms + 60000;
		}
		CHECK(cloud->kill_at > 5);
		CHECK(!key->is_deleted);
	}
}

/* The first release's config after a request without an answer. */
TEST(rm_finds_what_the_first_release_has_left_pending)
{
	static const char *const settings[] = {
		"\"DropletPending\":1,\"SSHKeyPath\":\"/s/machines/m/id_ed25519\"",
		"\"ServerIDPending\":1,\"OwnKeyIDPending\":1",
		("\"ClientToken\":\"c/+\",\"KeyName\":\"m\",\"AccessKey\":\"OLD\","
		 "\"Region\":\"us-east-1\"")
	};

	for (const struct cloud_flags *c = clouds; c < clouds + CLOUDS; c++) {
		begin_cloud(c->driver, CALM);
		provider_add(cloud, PROVIDER_KEY, "m", "ssh-ed25519 CCCC m");
		provider_add(cloud, PROVIDER_SERVER, "m", c->driver[0] == 'a' ? "c/+" : "");
		machine_fake_put(&cloud->fake, "/s/machines/m/id_ed25519.pub",
				 "ssh-ed25519 CCCC m\n");
		machine_fake_put(&cloud->fake, "/s/machines/m/config.json",
				 arena_printf(&cloud->fake.cli.arena,
					      "{\"DriverName\":\"%s\",\"Driver\":{%s}}", c->driver,
					      settings[c - clouds]));
		CHECK_INT(provider_run(cloud, "rm -y m"), 0);
		expect_left(0, 0);
	}
}

TEST(resume_cannot_move_a_machine_and_needs_no_type_on_sale)
{
	begin_cloud("amazonec2", CALM);
	CHECK_INT(create_with("m"), 0);
	provider_set(cloud, "AWS_REGION=eu-west-3");
	CHECK_INT(create_with("m --resume"), 1);
	provider_set(cloud, "AWS_REGION=");
	provider_set(cloud, "AWS_DEFAULT_REGION=eu-west-3");
	CHECK_INT(create_with("m --resume"), 1);
	expect_in(provider_err(cloud), "began with --amazonec2-region \"us-east-1\"");
	begin_cloud("hetzner", CALM);
	CHECK_INT(create_with("m"), 0);
	cloud->weather.sold_out = "cx23";
	CHECK_INT(create_with("m --resume"), 0);
	expect_left(1, 1);
}

static int (*plain_exchange)(struct world *w, const struct remote_request *r, struct arena *a,
			     struct remote_answer *answer, struct errmsg *msg);

#define RIVAL "{\"ConfigVersion\":3,\"DriverName\":\"hetzner\",\"Driver\":{\"ServerID\":5}}"

static int exchange_beside_rival(struct world *w, const struct remote_request *r, struct arena *a,
				 struct remote_answer *answer, struct errmsg *msg)
{
	if (!provider_config(cloud, "m"))
		machine_fake_put(&cloud->fake, "/s/machines/m/config.json", RIVAL);
	return plain_exchange(w, r, a, answer, msg);
}

TEST(a_create_does_not_overwrite_one_that_began_during_its_checks)
{
	begin_cloud("hetzner", CALM);
	plain_exchange = cloud->fake.world.exchange;
	cloud->fake.world.exchange = exchange_beside_rival;
	CHECK_INT(create_with("m"), 1);
	CHECK_STR(machine_fake_file(&cloud->fake, "/s/machines/m/config.json"), RIVAL);
	CHECK_INT(cloud->changes, 0);
}

TEST(repeated_flags_add_up)
{
	begin_cloud("digitalocean", CALM);
	provider_set(cloud, "DIGITALOCEAN_TAGS=unused");
	provider_set(cloud, "ENGINE_REGISTRY_MIRROR=https://a,https://b");
	CHECK_INT(create_with("m --digitalocean-tags a,b --digitalocean-tags c"), 0);
	expect_in(cloud->order, "\"tags\":[\"a\",\"b\",\"c\"]");
	provider_run(cloud, "inspect m -f {{.HostOptions.EngineOptions.RegistryMirror}}");
	CHECK_STR(provider_out(cloud), "[https://a https://b]\n");
}
