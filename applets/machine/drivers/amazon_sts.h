/* amazon_sts.h - exchanges a web identity's token for a role's temporary keys, with the action
 * AssumeRoleWithWebIdentity of Amazon's Security Token Service. Pure.
 */
#ifndef SB_MACHINE_AMAZON_STS_H
#define SB_MACHINE_AMAZON_STS_H
#include "applets/machine/machine.h"

struct amazon_web_identity {
	const char *role; /* the role's ARN */
	const char *token; /* never printed */
	const char *session; /* the session's name in Amazon's audit log */
	const char *endpoint; /* a URL, or "" for the endpoint of the machine's region */
};

/* Sets *credentials to an object with AccessKeyId, SecretAccessKey and SessionToken, in m's arena.
 * Errors of call_form; msg has Amazon's code and message. */
[[nodiscard]] int amazon_sts_assume_role(struct machine *m,
					 const struct amazon_web_identity *identity,
					 const struct tree **credentials, struct errmsg *msg);
#endif
