#include <string.h>

#include "applets/machine/sigv4.h"
#include "unit.h"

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
