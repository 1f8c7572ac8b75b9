/* The flags and the credentials of the driver amazonec2, at the simulated EC2 of provider.h. */
#include <stdio.h>
#include <string.h>

#include "applets/machine/drivers/amazon_keys.h"
#include "applets/machine/xml.h"
#include "provider.h"
#include "unit.h"

static struct provider *amazon;

static void end_amazon(void)
{
	if (amazon)
		provider_free(amazon);
	amazon = NULL;
}

/* Starts a test. `secret` goes into the environment, unless it is NULL. */
static void begin_amazon(const char *secret)
{
	end_amazon();
	amazon = provider_new("amazonec2", 1, (struct provider_weather){ .lag_ms = 5000 });
	provider_use_secret(amazon, secret);
	unit_after_test(end_amazon);
}

static void expect_created(const char *flags)
{
	provider_run(amazon, "create m -d amazonec2%s%s", *flags ? " " : "", flags);
	CHECK_STR(provider_err(amazon), "");
}

static void expect_removed(void)
{
	provider_run(amazon, "rm -y m");
	CHECK_STR(provider_err(amazon), "");
	CHECK_INT(provider_count(amazon, PROVIDER_SERVER) + provider_count(amazon, PROVIDER_KEY),
		  0);
}

static void expect_part(const char *text, const char *part)
{
	CHECK_STR(strstr(text, part) ? part : text, part);
}

static void expect_refused(const char *flags, const char *part)
{
	CHECK_INT(provider_run(amazon, "create m -d amazonec2%s%s", *flags ? " " : "", flags), 3);
	expect_part(provider_err(amazon), part);
}

static void expect_setting(const char *key, const char *value)
{
	CHECK_STR(tree_text(provider_config(amazon, "m"), key), value);
}

static const char *rules_of(const char *group)
{
	return provider_named(amazon, PROVIDER_GROUP, group)->place;
}

TEST(each_flag_of_docker_machine_reaches_the_request)
{
	static const char *const cases[][2] = {
		{ "--amazonec2-tags a,1 --amazonec2-tags b,2",
		  "Tag.1.Key=a&TagSpecification.1.Tag.1.Value=1&TagSpecification.1.Tag.2.Key=b&"
		  "TagSpecification.1.Tag.2.Value=2&TagSpecification.1.Tag.3.Key=Name&" },
		{ "--amazonec2-tags Name,x", "Tag.1.Value=x&TagSpecification.1.ResourceType" },
		{ "--amazonec2-security-group a --amazonec2-security-group b",
		  "SecurityGroupId.1=sg-110&NetworkInterface.1.SecurityGroupId.2=sg-111&" },
		{ "--amazonec2-iam-instance-profile ci", "&IamInstanceProfile.Name=ci&" },
		{ "--amazonec2-iam-instance-profile arn:x", "&IamInstanceProfile.Arn=arn%3Ax&" },
		{ "--amazonec2-monitoring", "&Monitoring.Enabled=true&" },
		{ "--amazonec2-use-ebs-optimized-instance", "&EbsOptimized=true&" },
		{ "--amazonec2-private-address-only", ".AssociatePublicIpAddress=false&" },
		{ "--amazonec2-volume-type gp3",
		  "DeviceName=%2Fdev%2Fxvda&BlockDeviceMapping.1.Ebs."
		  "VolumeType=gp3&" },
		{ "--amazonec2-root-size 30 --amazonec2-device-name d",
		  "DeviceName=d&BlockDeviceMapping.1.Ebs.VolumeSize=30&" },
		{ "--amazonec2-ami ami-our-own",
		  "%2Fsda1&BlockDeviceMapping.1.Ebs.DeleteOnTermination=true" },
		{ "--amazonec2-request-spot-instance", "one-time&UserData=" },
		{ "--amazonec2-request-spot-instance --amazonec2-spot-price 0.05",
		  "one-time&InstanceMarketOptions.SpotOptions.MaxPrice=0.05&" },
		{ "--amazonec2-request-spot-instance=true --amazonec2-spot-price=",
		  "one-time&UserData=" },
		{ "--amazonec2-metadata-token required "
		  "--amazonec2-metadata-token-response-hop-limit 2",
		  "HttpTokens=required&MetadataOptions.HttpPutResponseHopLimit=2&" },
		{ "--amazonec2-instance-type t4g.micro",
		  "&ImageId=ami-debian-13-arm64-20261101-3&" },
		{ "--amazonec2-userdata /data", "&UserData=aGk%3D&" },
		{ "--amazonec2-userdata= --amazonec2-retries -1 --amazonec2-keypair-name own "
		  "--amazonec2-ssh-keypath /data --amazonec2-security-group-readonly=false",
		  "&KeyName=own&" },
		{ "--amazonec2-zone us-east-1b", ".SubnetId=subnet-b&" },
		{ "--amazonec2-vpc-id vpc-2", ".SubnetId=subnet-public&" },
		{ "--amazonec2-vpc-id vpc-2 --amazonec2-private-address-only", "=subnet-private&" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_amazon("good");
		amazon->weather.lag_ms = 0;
		machine_fake_put(&amazon->fake, "/data", "hi");
		expect_created(cases[i][0]);
		expect_part(amazon->order, cases[i][1]);
		expect_removed();
		CHECK(provider_named(amazon, PROVIDER_KEY, "own"));
	}
}

TEST(an_endpoint_needs_no_scheme)
{
	begin_amazon("good");
	expect_created("--amazonec2-endpoint ec2.example");
	expect_removed();
	expect_part(amazon->last_request, "POST https://ec2.example ");
	expect_created("--amazonec2-endpoint ec2.example --amazonec2-insecure-transport");
	expect_removed();
	expect_part(amazon->last_request, "POST http://ec2.example ");
}

TEST(retries_counts_the_repetitions)
{
	begin_amazon("good");
	amazon->buckets[0].whole_ms = 100000000;
	expect_refused("--amazonec2-retries -1", "RequestLimitExceeded");
	CHECK_INT(amazon->requests, 1);
}

TEST(the_users_own_ssh_key_is_imported)
{
	begin_amazon("good");
	machine_fake_put(&amazon->fake, "/id", "private");
	expect_refused("--amazonec2-ssh-keypath /id", "/id.pub");
	machine_fake_put(&amazon->fake, "/id.pub", "ssh-rsa DDDD me\n");
	expect_created("--amazonec2-ssh-keypath /id");
	CHECK_STR(provider_named(amazon, PROVIDER_KEY, "m")->text, "ssh-rsa DDDD me");
	expect_setting("SSHKeyPath", "/s/machines/m/id");
	expect_removed();
}

TEST(the_zone_has_the_type_and_capacity)
{
	for (int is_narrow = 0; is_narrow < 2; is_narrow++) {
		begin_amazon("good");
		amazon->weather.has_narrow_policy = is_narrow;
		amazon->weather.sold_out = "t3.micro@us-east-1a";
		expect_created("--amazonec2-ami ami-ubuntu-noble");
		expect_setting("SubnetId", "subnet-b");
		expect_removed();
		CHECK_INT(provider_run(amazon, "create m -d amazonec2 --amazonec2-zone a "
					       "--amazonec2-ami ami-ubuntu-noble"),
			  1);
		expect_part(provider_err(amazon),
			    "--amazonec2-instance-type t3.micro: not available");
	}
}

TEST(a_spot_instance_takes_a_zone_with_spare_capacity)
{
	begin_amazon("good");
	amazon->weather.sold_out = "t3.micro@us-east-1a";
	expect_created("--amazonec2-request-spot-instance");
	expect_setting("SubnetId", "subnet-b");
}

TEST(user_and_disk_follow_the_image_and_the_programs_name)
{
	static const struct {
		const char *flags;
		int is_docker_machine;
		const char *user;
		int size_gb;
	} cases[] = {
		{ "", 0, "admin", 0 },
		{ "", 1, "admin", 16 },
		{ "--amazonec2-ami ami-ubuntu-noble", 0, "ubuntu", 0 },
		{ "--amazonec2-ami ami-our-own", 0, "admin", 0 },
		{ "--amazonec2-ami ami-our-own", 1, "ubuntu", 16 },
		{ "--amazonec2-ssh-user me --amazonec2-root-size 9", 1, "me", 9 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_amazon("good");
		amazon->fake.world.is_docker_machine = cases[i].is_docker_machine;
		expect_created(cases[i].flags);
		expect_setting("SSHUser", cases[i].user);
		CHECK_INT(tree_number(provider_config(amazon, "m"), "RootSize"), cases[i].size_gb);
	}
}

#define FROM_OFFICE(port) \
	"<item><ipProtocol>tcp</ipProtocol><fromPort>" port "</fromPort><toPort>" port \
	"</toPort><ipRanges><item><cidrIp>192.0.2.0/24</cidrIp></item></ipRanges></item>"

static void add_old_group(const char *name, const char *description, const char *rules)
{
	struct provider_object *group = provider_add(amazon, PROVIDER_GROUP, name, description);

	group->place = rules;
	group->known_ms = group->listed_ms = 0;
}

TEST(a_new_group_opens_the_usual_ports_and_those_asked_for)
{
	begin_amazon("good");
	expect_created("--amazonec2-ssh-port 2222 --amazonec2-open-port 53/udp "
		       "--amazonec2-open-port 8000-8010");
	expect_part(rules_of("docker-machine"), "<fromPort>2222</fromPort>");
	expect_part(rules_of("docker-machine"), "<fromPort>2376</fromPort>");
	expect_part(rules_of("docker-machine"), "<fromPort>3376</fromPort>");
	expect_part(rules_of("docker-machine"), "-1</ipProtocol><groups><item><groupId>sg-110<");
	expect_part(rules_of("docker-machine"),
		    "udp</ipProtocol><fromPort>53</fromPort><toPort>53<");
	expect_part(rules_of("docker-machine"), "<fromPort>8000</fromPort><toPort>8010<");
}

TEST(no_group_is_opened_wider_than_its_owner_has_left_it)
{
	begin_amazon("good");
	add_old_group("docker-machine", "Docker Machine", FROM_OFFICE("22"));
	add_old_group("mine", "ours", FROM_OFFICE("22"));
	add_old_group("cut-short", "Docker Machine", "");
	expect_created("--amazonec2-security-group-readonly");
	CHECK_STR(rules_of("docker-machine"), FROM_OFFICE("22"));
	expect_removed();
	expect_created("");
	CHECK(!strstr(rules_of("docker-machine") + strlen(FROM_OFFICE("22")), ">22<"));
	expect_removed();
	expect_created("--amazonec2-security-group sg-110");
	expect_part(provider_out(amazon), "No rule of --amazonec2-security-group opens port 2376");
	CHECK_STR(rules_of("mine"), FROM_OFFICE("22"));
	expect_removed();
	expect_created("--amazonec2-security-group cut-short");
	expect_part(rules_of("cut-short"), "<fromPort>22</fromPort>");
}

#define BY_IPV6 "--amazonec2-ipv6-address-only --amazonec2-vpc-id vpc-6"
#define FROM_IPV6(port, range) \
	"<item><ipProtocol>tcp</ipProtocol><fromPort>" port "</fromPort><toPort>" port \
	"</toPort><ipv6Ranges><item><cidrIpv6>" range "</cidrIpv6></item></ipv6Ranges></item>"

TEST(an_instance_without_public_ipv4_is_reached_by_ipv6)
{
	static const char *const cases[][3] = {
		{ BY_IPV6, "subnet-both", "10.0.0.111" },
		{ BY_IPV6 " --amazonec2-zone a", "subnet-six", "" },
		{ BY_IPV6 " --amazonec2-subnet-id subnet-six", "subnet-six", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_amazon("good");
		expect_created(cases[i][0]);
		expect_part(amazon->order,
			    "IpAddress=false&NetworkInterface.1.Ipv6AddressCount=1&");
		CHECK_INT(strstr(amazon->order, ".HttpProtocolIpv6=enabled") != NULL,
			  !*cases[i][2]);
		expect_setting("SubnetId", cases[i][1]);
		expect_setting("PrivateIPAddress", cases[i][2]);
		provider_run(amazon, "url m");
		CHECK_STR(provider_out(amazon), "tcp://[2001:db8::111]:2376\n");
		expect_removed();
		expect_part(amazon->last_request, "POST https://ec2.us-east-1.api.aws ");
	}
}

TEST(a_region_without_a_dual_stack_endpoint_is_asked_at_its_usual_one)
{
	begin_amazon("good");
	amazon->weather.lacks_dual_stack = 1;
	expect_created(BY_IPV6);
	expect_setting("IPAddress", "2001:db8::111");
	expect_removed();
	expect_part(amazon->last_request, "POST https://ec2.us-east-1.amazonaws.com ");
}

/* The hosts are those that botocore 1.43 resolves, except for China's with IPv6. */
TEST(each_partition_is_asked_below_its_own_domain)
{
	static const char *const cases[][3] = {
		{ "eu-west-3", "amazonaws.com", "api.aws" },
		{ "us-gov-west-1", "amazonaws.com", "api.aws" },
		{ "cn-north-1", "amazonaws.com.cn", "amazonaws.com.cn" },
		{ "eusc-de-east-1", "amazonaws.eu", "api.amazonwebservices.eu" },
		{ "eu-isoe-west-1", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk" },
		{ "us-iso-east-1", "c2s.ic.gov", "api.aws.ic.gov" },
		{ "us-isob-east-1", "sc2s.sgov.gov", "api.aws.scloud" },
		{ "us-isof-south-1", "csp.hci.ic.gov", "api.aws.hci.ic.gov" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		for (int by_ipv6 = 0; by_ipv6 < 2; by_ipv6++) {
			char host[64], flags[128], request[128];

			(void)snprintf(host, sizeof(host), "ec2.%s.%s", cases[i][0],
				       cases[i][1 + by_ipv6]);
			(void)snprintf(flags, sizeof(flags), "--amazonec2-region %s%s", cases[i][0],
				       by_ipv6 ? " " BY_IPV6 : "");
			(void)snprintf(request, sizeof(request), "POST https://%s ", host);
			begin_amazon("good");
			amazon->weather.other_endpoint = host;
			expect_refused(flags, "is refused in"); /* the key is for us-east-1 */
			expect_part(amazon->last_request, request);
		}
	}
}

TEST(resume_keeps_the_family_of_an_instance)
{
	begin_amazon("good");
	expect_created(BY_IPV6);
	expect_created("--resume");
	expect_created("--resume " BY_IPV6);
	CHECK_INT(provider_run(amazon, "create m -d amazonec2 --resume "
				       "--amazonec2-ipv6-address-only=false"),
		  1);
	expect_part(provider_err(amazon), "ipv6-address-only \"true\", which --resume cannot");
	expect_removed();
	expect_created("");
	provider_set(amazon, "AWS_IPV6_ADDRESS_ONLY=1");
	CHECK_INT(provider_run(amazon, "create m -d amazonec2 --resume"), 1);
	expect_part(provider_err(amazon), "ipv6-address-only \"false\", which --resume cannot");
}

TEST(a_subnet_must_have_the_machines_family)
{
	begin_amazon("good");
	expect_refused("--amazonec2-subnet-id subnet-six",
		       "the subnet subnet-six has only IPv6: add --amazonec2-ipv6-address-only");
	expect_refused("--amazonec2-vpc-id vpc-6 --amazonec2-zone a",
		       "the VPC vpc-6 in zone a has only IPv6");
	expect_refused("--amazonec2-ipv6-address-only", "no IPv6 block for the VPC vpc-1:");
	expect_refused("--amazonec2-ipv6-address-only --amazonec2-subnet-id subnet-public",
		       "no IPv6 block for the subnet subnet-public:");
	expect_refused(BY_IPV6 " --amazonec2-zone e", "it has no such subnet");
	expect_refused(BY_IPV6 " --amazonec2-use-private-address", "give only one of them");
	expect_refused(BY_IPV6 " --amazonec2-private-address-only", "give only one of them");
	expect_created("--amazonec2-vpc-id vpc-6 --amazonec2-private-address-only");
	expect_setting("SubnetId", "subnet-four");
	expect_removed();
	expect_part(amazon->last_request, "POST https://ec2.us-east-1.amazonaws.com ");
}

TEST(a_group_is_opened_only_in_the_families_of_its_machines)
{
	static const char *const orders[][3] = { { "", "0.0.0.0/0", "::/0" },
						 { BY_IPV6, "::/0", "0.0.0.0/0" } };

	for (int first = 0; first < 2; first++) {
		begin_amazon("good");
		expect_created(orders[first][0]);
		expect_part(rules_of("docker-machine"), orders[first][1]);
		CHECK(!strstr(rules_of("docker-machine"), orders[first][2]));
		expect_removed();
		expect_created(orders[!first][0]);
		CHECK(!strstr(provider_out(amazon), "No rule"));
		expect_part(rules_of("docker-machine"), FROM_IPV6("22", "::/0"));
		expect_part(rules_of("docker-machine"), FROM_IPV6("2376", "::/0"));
		expect_part(rules_of("docker-machine"),
			    "22</toPort><ipRanges><item><cidrIp>0.0.0.0");
	}
}

TEST(a_port_that_is_limited_in_one_family_stays_closed_in_the_other)
{
	begin_amazon("good");
	add_old_group("docker-machine", "Docker Machine", FROM_OFFICE("22"));
	expect_created(BY_IPV6 " --amazonec2-open-port 443");
	expect_part(provider_out(amazon), "opens port 22 to other groups or IPv6 addresses");
	CHECK(!strstr(rules_of("docker-machine"), FROM_IPV6("22", "::/0")));
	expect_part(rules_of("docker-machine"), FROM_IPV6("2376", "::/0"));
	expect_part(rules_of("docker-machine"), FROM_IPV6("443", "::/0"));

	begin_amazon("good");
	add_old_group("docker-machine", "Docker Machine", FROM_IPV6("22", "2001:db8:1::/48"));
	expect_created("");
	expect_part(provider_out(amazon), "opens port 22 to other groups or addresses");
	CHECK(!strstr(rules_of("docker-machine"), "22</toPort><ipRanges>"));
}

/* The options of GitLab's "Autoscale GitLab Runner on AWS EC2", and the runner's commands. */
TEST(gitlabs_runner_configurations_work)
{
	static const char *const more[] = {
		"--amazonec2-zone=b",
		"--amazonec2-request-spot-instance=true --amazonec2-spot-price=",
		("--amazonec2-request-spot-instance=true --amazonec2-spot-price=0.03 "
		 "--amazonec2-block-duration-minutes=60"),
		"--engine-registry-mirror=http://10.11.12.13:12345"
	};

	for (size_t i = 0; i < sizeof(more) / sizeof(*more); i++) {
		begin_amazon(NULL);
		amazon->fake.world.is_docker_machine = 1;
		add_old_group("runners", "", FROM_OFFICE("22") FROM_OFFICE("2376"));
		expect_created(arena_printf(
			&amazon->fake.cli.arena,
			"--amazonec2-access-key=AKID --amazonec2-secret-key=good "
			"--amazonec2-region=us-east-1 --amazonec2-vpc-id=vpc-2 "
			"--amazonec2-subnet-id=subnet-private --amazonec2-use-private-address=true "
			"--amazonec2-tags=runner-manager-name,gitlab-aws-autoscaler,gitlab,true "
			"--amazonec2-security-group=runners "
			"--amazonec2-instance-type=m4.2xlarge %s",
			more[i]));
		CHECK_INT(strstr(provider_out(amazon), "minutes has no effect") != NULL, i == 2);
		provider_run(amazon, "url m");
		CHECK_STR(provider_out(amazon), "tcp://10.0.0.111:2376\n");
		CHECK_INT(provider_run(amazon, "config m"), 0);
		CHECK_INT(provider_run(amazon, "provision m"), 0);
		CHECK_INT(provider_run(amazon, "stop m"), 0);
		expect_removed();
	}
}

/* ---- credentials ------------------------------------------------------------------------- */

#define GOOD_KEYS  "aws_access_key_id = AKID\naws_secret_access_key=good\n"
#define OTHER_KEYS "aws_access_key_id = OTHER\naws_secret_access_key = other\n"

TEST(a_new_key_in_the_environment_brings_its_own_id)
{
	begin_amazon("good");
	expect_created("");
	amazon->secret = "rotated";
	provider_use_secret(amazon, "rotated");
	expect_removed();
}

TEST(resume_with_a_new_key_drops_the_saved_session_token)
{
	begin_amazon(NULL);
	amazon->fake.world.is_docker_machine = 1;
	expect_created("--amazonec2-access-key ROLE0 --amazonec2-secret-key ROLE0-secret "
		       "--amazonec2-session-token ROLE0-token");
	expect_created("--resume --amazonec2-access-key AKID --amazonec2-secret-key good");
	expect_removed();
}

TEST(flags_and_variables_of_different_keys_are_not_mixed)
{
	begin_amazon("other");
	provider_set(amazon, "AWS_SESSION_TOKEN=of-the-other");
	expect_refused("--amazonec2-access-key AKID", "it needs its --amazonec2-secret-key");
	CHECK_INT(amazon->requests, 0);
	expect_created("--amazonec2-access-key AKID --amazonec2-secret-key good");
	begin_amazon("good");
	provider_set(amazon, "AWS_ACCESS_KEY_ID");
	expect_refused("", "needs its --amazonec2-access-key");
	expect_created("--amazonec2-access-key AKID");
	expect_removed();
}

TEST(a_wrong_key_of_create_is_not_replaced_by_another_source)
{
	begin_amazon("bad");
	amazon->fake.world.is_docker_machine = 1;
	machine_fake_put(&amazon->fake, "/home/u/.aws/credentials", "[default]\n" GOOD_KEYS);
	expect_refused("", "AuthFailure");
}

TEST(a_profile_gives_the_keys_and_is_remembered_without_them)
{
	begin_amazon(NULL);
	amazon->fake.world.is_docker_machine = 1;
	machine_fake_put(&amazon->fake, "/home/u/.aws/credentials",
			 "[default]\n" OTHER_KEYS "\n# ours\n[work]\n" GOOD_KEYS);
	provider_set(amazon, "AWS_PROFILE=home");
	expect_refused("", "has the profile \"home\"");
	provider_set(amazon, "AWS_PROFILE=work");
	expect_created("");
	expect_setting("SecretKey", "");
	provider_set(amazon, "AWS_PROFILE");
	expect_removed();
	provider_set(amazon, "AWS_SHARED_CREDENTIALS_FILE=/none");
	machine_fake_put(&amazon->fake, "/home/u/.aws/config", "[default]\n" GOOD_KEYS);
	expect_created("");
	expect_removed();
}

TEST(a_profiles_keys_may_have_quotes_and_comments_but_must_be_complete)
{
	begin_amazon(NULL);
	machine_fake_put(&amazon->fake, "/home/u/.aws/credentials",
			 "[default]\naws_secret_access_key = good\n");
	expect_refused("", "needs both aws_access_key_id and");
	machine_fake_put(&amazon->fake, "/home/u/.aws/credentials",
			 "[default]\raws_access_key_id = \"AKID\" # ours\r"
			 "aws_secret_access_key = good\xc2\xa0\r");
	expect_created("");
}

TEST(a_profile_may_name_a_program_a_role_or_a_login)
{
	static const char *const cases[][2] = {
		{ "credential_process = vault 'a b'", "sh -c vault 'a b'\n" },
		{ OTHER_KEYS "role_arn = arn:aws:iam::1:role/x",
		  "aws configure export-credentials --profile ci --format process\n" },
		{ "sso_account_id = 1", "aws configure export-credentials" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_amazon(NULL);
		provider_set(amazon, "AWS_PROFILE=ci");
		machine_fake_put(
			&amazon->fake, "/home/u/.aws/config",
			arena_printf(&amazon->fake.cli.arena, "[profile  ci]\n%s", cases[i][0]));
		expect_refused("", "the profile \"ci\"");
		amazon->program_output =
			"warning\n{\"Version\":1,\"AccessKeyId\":\"ROLE0\",\"Secret"
			"AccessKey\":\"ROLE0-secret\",\"SessionToken\":\"ROLE0-token\"}\n";
		expect_created("");
		expect_part(buf_str(&amazon->fake.cli.log), cases[i][1]);
	}
}

TEST(an_instances_role_serves_also_when_its_keys_expire_during_create)
{
	begin_amazon(NULL);
	amazon->weather.role_ms = 7000;
	amazon->weather.boot_ms = 60000;
	provider_set(amazon, "AWS_EC2_METADATA_SERVICE_ENDPOINT=http://metadata/");
	expect_created("");
	CHECK(amazon->metadata_requests > 3);
	expect_setting("SecretKey", "");
	expect_removed();
	provider_set(amazon, "AWS_EC2_METADATA_SERVICE_ENDPOINT");
	provider_set(amazon, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/v2/credentials/task");
	expect_created("");
}

TEST(the_region_is_found_as_by_amazons_own_tools)
{
	/* Each step adds a source that beats the earlier ones. */
	static const struct {
		const char *path, *text, *flags, *region;
	} steps[] = {
		{ "/home/u/.aws/config",
		  "[default]\nregion = eu-west-1 # Ireland\r\n"
		  "[profile work]\nregion=eu-west-2\n",
		  "", "eu-west-1" },
		{ nullptr, "AWS_PROFILE=work", "", "eu-west-2" },
		{ "/home/u/.aws/credentials", "[work]\nregion = eu-west-3\n", "", "eu-west-3" },
		{ nullptr, "AWS_DEFAULT_REGION=eu-north-1", "", "eu-north-1" },
		{ nullptr, "AWS_REGION=", "", "eu-north-1" },
		{ nullptr, "AWS_REGION=eu-central-1", "", "eu-central-1" },
		{ nullptr, "AWS_REGION=eu-central-1", "--amazonec2-region eu-south-1",
		  "eu-south-1" },
	};

	begin_amazon("good");
	provider_set(amazon, "AWS_PROFILE=work");
	expect_refused("", "has the profile \"work\"");
	provider_set(amazon, "AWS_PROFILE");
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		if (steps[i].path)
			machine_fake_put(&amazon->fake, steps[i].path, steps[i].text);
		else
			provider_set(amazon, steps[i].text);
		/* Only us-east-1 is simulated. */
		expect_refused(steps[i].flags,
			       arena_printf(&amazon->fake.cli.arena, "ec2.%s.amazonaws.com",
					    steps[i].region));
	}
}

TEST(a_machine_keeps_its_region_when_the_environment_changes)
{
	begin_amazon("good");
	expect_created("");
	expect_part(provider_out(amazon), " is starting in us-east-1...\n");
	provider_set(amazon, "AWS_REGION=eu-central-1");
	expect_removed();
}

TEST(only_kill_skips_the_shutdown_of_an_instance)
{
	begin_amazon("good");
	expect_created("");
	CHECK_INT(provider_run(amazon, "stop m"), 0);
	CHECK(!provider_named(amazon, PROVIDER_SERVER, "m")->has_lost_power);
	CHECK_INT(provider_run(amazon, "start m"), 0);
	CHECK_INT(provider_run(amazon, "kill m"), 0);
	CHECK(provider_named(amazon, PROVIDER_SERVER, "m")->has_lost_power);
}

TEST(a_web_identity_gives_a_role_before_a_profiles_keys)
{
	begin_amazon(NULL);
	amazon->weather.role_ms = 7000;
	amazon->weather.boot_ms = 60000;
	machine_fake_put(&amazon->fake, "/home/u/.aws/credentials", "[default]\n" OTHER_KEYS);
	provider_set(amazon, "AWS_WEB_IDENTITY_TOKEN_FILE=/token");
	expect_refused("", "needs $AWS_ROLE_ARN");
	provider_set(amazon, "AWS_ROLE_ARN=arn:ci");
	expect_refused("", "$AWS_WEB_IDENTITY_TOKEN_FILE: /token");
	machine_fake_put(&amazon->fake, "/token", "stale");
	expect_refused("", "Amazon's STS: InvalidIdentityToken: no (HTTP status 400)\n");
	CHECK(!strstr(provider_err(amazon), "stale"));
	machine_fake_put(&amazon->fake, "/token", "jwt\n");
	expect_created("");
	CHECK(!strstr(machine_fake_file(&amazon->fake, "/s/machines/m/config.json"), "ROLE"));
	provider_set(amazon, "AWS_ENDPOINT_URL_STS=https://nowhere");
	CHECK_INT(provider_run(amazon, "rm -y m"), 1);
	provider_set(amazon, "AWS_ENDPOINT_URL_STS=https://sts.example");
	expect_removed();
	machine_fake_put(&amazon->fake, "/home/u/.aws/config", "[default]\nrole_arn = arn:x\n");
	expect_refused("", "has a role or a login");
}

TEST(a_pods_agent_gives_a_role_for_the_token_in_a_variable_or_its_file)
{
	begin_amazon(NULL);
	provider_set(amazon, "AWS_EC2_METADATA_SERVICE_ENDPOINT=http://metadata/");
	provider_set(amazon, "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://localhost/v1/credentials");
	expect_refused("", "$AWS_CONTAINER_CREDENTIALS_FULL_URI gives no credentials");
	provider_set(amazon, "AWS_CONTAINER_AUTHORIZATION_TOKEN=pod token");
	expect_created("");
	expect_removed();
	provider_set(amazon, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=/token");
	expect_refused("", "$AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: /token");
	machine_fake_put(&amazon->fake, "/token", "pod\r\nX: token");
	expect_refused("", "more than one line");
	provider_set(amazon, "AWS_CONTAINER_AUTHORIZATION_TOKEN=stale");
	machine_fake_put(&amazon->fake, "/token", "pod token\n");
	expect_created("");
}

TEST(a_containers_token_travels_without_tls_only_to_this_host_or_an_agent)
{
	static const struct {
		const char *origin;
		bool is_asked;
	} cases[] = {
		{ "http://169.254.170.23", true },
		{ "http://169.254.170.2:80", true },
		{ "http://[fd00:ec2::23]", true },
		{ "http://127.0.0.2:9911", true },
		{ "http://[::1]:9911", true },
		{ "https://agent.example", true },
		{ "http://agent.example", false },
		{ "http://169.254.170.230", false },
		{ "http://localhost.example", false },
		{ "http://localhost:80@agent.example", false },
		{ "127.0.0.1", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_amazon(NULL);
		provider_set(amazon, "AWS_CONTAINER_AUTHORIZATION_TOKEN=pod token");
		provider_set(amazon,
			     arena_printf(&amazon->fake.cli.arena,
					  "AWS_CONTAINER_CREDENTIALS_FULL_URI=%s/v1/credentials",
					  cases[i].origin));
		if (cases[i].is_asked)
			expect_created("");
		else
			expect_refused("", "needs https://");
		CHECK_INT(amazon->metadata_requests > 0, cases[i].is_asked);
	}
}

TEST(the_metadata_service_is_asked_only_on_ec2_and_if_allowed)
{
	begin_amazon(NULL);
	expect_refused("", "requires credentials");
	machine_fake_put(&amazon->fake, "/sys/devices/virtual/dmi/id/sys_vendor", "Amazon EC2\n");
	provider_set(amazon, "AWS_EC2_METADATA_DISABLED=True");
	expect_refused("", "requires credentials");
	CHECK_INT(amazon->metadata_requests, 0);
	provider_set(amazon, "AWS_EC2_METADATA_DISABLED");
	expect_created("");
}

TEST(a_profiles_file_may_be_written_in_many_ways)
{
	static const char *const texts[] = {
		"[profile a]\nkey=v",
		"\xef\xbb\xbf[profile a]\r\nkey = v\r\n",
		"; x\n  [ profile\t\"a\" ] # y\n\n\tKEY\t=\tv  \n[b]\nkey=w",
		"[profile a]\nkey=w\n[profile ab]\nkey=x\n[profile a]\nkey: v\n",
		"[profile a]\ns3 =\n  key = w\nkey = v\nec2 =\n  key = w\n#key = w\n",
	};
	struct arena a;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		size_t n = strlen(texts[i]);

		arena_init(&a);
		for (size_t k = 0; k < n; k++)
			(void)amazon_keys_section(&a, (struct slice){ unit_guard(texts[i], k), k },
						  "a");
		int is_right = !strcmp(
			tree_text(amazon_keys_section(&a, slice_of(texts[i]), "profile a"), "key"),
			"v");

		arena_done(&a);
		CHECK(is_right);
	}
}

TEST(xml_is_read_only_if_it_is_complete)
{
	static const char text[] =
		"<?xml v?>\n<a x=\"1\">\n <s><i>1 &lt;&amp;lt;\xc3\xa9</i><i/><i>3</i>"
		"</s><e /></a>";
	static struct arena a;

	arena_init(&a);
	for (size_t n = 0; n < strlen(text); n++)
		CHECK(!xml_parse(&a, (struct slice){ unit_guard(text, n), n }));
	const struct tree *t = xml_parse(&a, slice_of(text));

	CHECK_STR(t->key, "a");
	CHECK_STR(tree_text(t, "s.i"), "1 <&lt;??");
	CHECK_STR(tree_items(t, "s")->next->next->text, "3");
	CHECK(tree_find(t, "e") && !tree_items(t, "e"));
	CHECK(!xml_parse(&a, SLICE("<a><b></a></b>")));
	const char *nested = "";

	for (int depth = 1; depth <= XML_DEPTH_MAX + 1; depth++) {
		nested = arena_printf(&a, "<a>%s</a>", nested);
		CHECK_INT(xml_parse(&a, slice_of(nested)) != NULL, depth <= XML_DEPTH_MAX);
	}
	arena_done(&a);
}
