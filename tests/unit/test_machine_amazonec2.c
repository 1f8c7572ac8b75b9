#include <string.h>

#include "applets/machine/sigv4.h"
#include "machine_fake.h"
#include "unit.h"

#define API "POST https://ec2.eu-west-3.amazonaws.com"
#define BEGIN "\nAction="

/* The example of Amazon's "Signature Version 4 signing process", with IAM's ListUsers. */
TEST(a_request_is_signed_as_in_amazons_example)
{
	struct arena a;
	const struct sigv4 example = {
		.access_key = "AKIDEXAMPLE",
		.secret_key = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY",
		.session_token = "",
		.region = "us-east-1",
		.service = "iam",
		.host = "iam.amazonaws.com",
		.method = "GET",
		.query = "Action=ListUsers&Version=2010-05-08",
		.content_type = "application/x-www-form-urlencoded; charset=utf-8",
		.now_ns = INT64_C(1440938160) * 1000000000,
	};

	arena_init(&a);
	CHECK_STR(sigv4_headers(&example, &a), "X-Amz-Date: 20150830T123600Z\r\n"
		"Authorization: AWS4-HMAC-SHA256 "
		"Credential=AKIDEXAMPLE/20150830/us-east-1/iam/aws4_request, "
		"SignedHeaders=content-type;host;x-amz-date, "
		"Signature=5d672d79c15b13162d9279b0855cfba6789a8edb4c82c400e06b5924a6f2b5d7\r\n");
	arena_done(&a);
}

/* The answers are in the order of the actions, because all have the same address. */
TEST(an_instance_is_created_and_removed)
{
	static const struct fake_answer answers[] = {
		{ API, 400, "<Code>InvalidKeyPair.NotFound</Code><Message>x</Message>", 1, 0 },
		{ API, 200, "<item><imageId>ami-1</imageId><name>debian-13-amd64-2024</name></item>"
		  "<item><imageId>ami-2</imageId><name>debian-13-amd64-2026</name></item>"
		  "<item><imageId>ami-3</imageId><name>debian-13-amd64-2025</name></item>", 1, 0 },
		{ API, 200, "<subnetId>subnet-1</subnetId><vpcId>vpc-1</vpcId>", 1, 0 },
		{ "RUN ssh-keygen", 0, "ssh-ed25519 AAAA m\n", 0, 0 }, { API, 200, "", 1, 0 },
		{ API, 200, "<groupId>sg-1</groupId>", 1, 0 },
		{ API, 400, "<Code>InvalidPermission.Duplicate</Code>", 1, 0 },
		{ API, 200, "", 1, 0 }, { API, 200, "", 1, 0 }, { API, 200, "", 1, 0 },
		{ API, ERR_IO, "broken", 1, 0 }, { API, 200, "<instanceId>i-1</instanceId>", 1, 0 },
		{ API, 400, "<Code>InvalidInstanceID.NotFound</Code>", 1, 0 },
		{ API, 200, "<instanceState><code>16</code><name>running</name></instanceState>"
		  "<ipAddress>5.6.7.8</ipAddress>", 0, 0 },
		{ "RUN ssh", 0, "", 0, 0 },
		{ "GET https://5.6.7.8:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	static const char *const env[] = { "AWS_SECRET_ACCESS_KEY=S", "AWS_ACCESS_KEY_ID=A",
					   "AWS_DEFAULT_REGION=eu-west-3", NULL };
	static struct machine_fake fake;
	const char *log;

	machine_fake_init(&fake, answers);
	fake.env = env;
	machine_fake_run(&fake, "create m -d amazonec2");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	log = buf_str(&fake.cli.log);
	CHECK(strstr(log, "&NetworkInterface.1.SecurityGroupId.1=sg-1&ImageId=ami-2"
		"&InstanceType=t3.micro&KeyName=m&ClientToken=") != NULL);
	machine_fake_run(&fake, "rm -y m");
	CHECK_INT(fake.cli.status, 0);
	log = buf_str(&fake.cli.log);
	CHECK(strstr(log, BEGIN "TerminateInstances&Version=2016-11-15&InstanceId.1=i-1\n") !=
	      NULL);
	CHECK(strstr(log, BEGIN "DeleteKeyPair&Version=2016-11-15&KeyName=m\n") != NULL);
	machine_fake_done(&fake);
}
