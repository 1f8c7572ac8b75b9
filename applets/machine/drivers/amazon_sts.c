/* Implements amazon_sts.h. The request has no signature, and errors have another form than
 * EC2's. */
#include "applets/machine/drivers/amazon_sts.h"

#include <string.h>

#include "applets/machine/call.h"
#include "applets/machine/driver.h"
#include "applets/machine/drivers/amazon_partition.h"
#include "applets/machine/xml.h"

#define CREDENTIALS "AssumeRoleWithWebIdentityResult.Credentials"

enum { STS_TRIES = 3 };

static int parse_sts_answer(struct machine *m, struct call *c, struct slice body,
			    struct errmsg *msg)
{
	c->answer = xml_parse(m->arena, body);
	if (!tree_find(c->answer, CREDENTIALS))
		return errmsg_set(msg, ERR_CORRUPT, "its answer has no credentials");
	return 0;
}

static int explain_sts_error(struct machine *m, struct call *c, struct slice body,
			     struct errmsg *msg)
{
	const struct tree *error = tree_find(xml_parse(m->arena, body), "Error");
	int err = ERR_DENIED;

	c->code = tree_text(error, "Code");
	if (c->status >= 500 || strcmp(c->code, "IDPCommunicationError") == 0)
		err = ERR_IO;
	if (strcmp(c->code, "Throttling") == 0)
		err = ERR_LIMIT;
	if (!*c->code)
		return errmsg_set(msg, err, "an answer without an error code (HTTP status %d)",
				  c->status);
	return errmsg_set(msg, err, "%s: %.200s (HTTP status %d)", c->code,
			  tree_text(error, "Message"), c->status);
}

int amazon_sts_assume_role(struct machine *m, const struct amazon_web_identity *identity,
			   const struct tree **credentials, struct errmsg *msg)
{
	const char *region = driver_text(m, "Region");
	const struct amazon_partition *partition = amazon_partition_find(region);

	if (!partition)
		return driver_refuse(m, "Region", msg, "not a region, such as eu-west-3");
	struct call c = {
		.provider = "Amazon's STS",
		.url = *identity->endpoint ? identity->endpoint :
					     arena_printf(m->arena, "https://sts.%s.%s", region,
							  partition->domain),
		.form = arena_printf(m->arena,
				     "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
				     "&RoleArn=%s&RoleSessionName=%s&WebIdentityToken=%s",
				     call_encode(m, identity->role),
				     call_encode(m, identity->session),
				     call_encode(m, identity->token)),
		.tries = STS_TRIES,
		.parse = parse_sts_answer,
		.explain = explain_sts_error,
	};
	const int err = call_form(m, &c, msg);

	if (err == 0)
		*credentials = tree_find(c.answer, CREDENTIALS);
	return err;
}
