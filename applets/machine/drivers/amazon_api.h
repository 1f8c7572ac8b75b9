/* amazon_api.h - sends actions to EC2's Query API of 2016-11-15, whose answers are XML. Pure.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_AMAZON_API_H
#define SB_MACHINE_AMAZON_API_H
#include "applets/machine/cloud.h"
#include "applets/machine/xml.h"

enum { AMAZON_PAGES_MAX = 50 };

/* Member of "Driver": true if the instance is reached by IPv6. The API is then also tried at its
 * dual-stack endpoint. */
#define AMAZON_BY_IPV6 "Ipv6AddressOnly"

struct amazon_request {
	const char *action; /* "RunInstances" */
	const char *parameters; /* "&Name=value...", or "" */
	const char *pending; /* as in struct call */
	int is_patient; /* 1 to retry while a new key pair or group is "not found" */
	const char *code; /* out: Amazon's name of the error, or "" */
};

/* Returns the parameters with "&NAME=value" appended, in m's arena; unchanged if value is "". */
const char *amazon_api_add(struct machine *m, const char *parameters, const char *name,
			   const char *value);
/* Like amazon_api_add, but appends "&Filter.N.Name=name&Filter.N.Value.1=value". */
const char *amazon_api_filter(struct machine *m, const char *parameters, int n, const char *name,
			      const char *value);

/*
 * Sends the request; answer may be NULL. Errors of call_form, by Amazon's code: ERR_NOT_FOUND,
 * ERR_EXISTS, ERR_FULL (not on sale in that zone now), ERR_DENIED (the credentials; msg names their
 * source), ERR_UNSUPPORTED (their policy forbids the action). msg has Amazon's code and message.
 */
[[nodiscard]] int amazon_api_send(struct machine *m, struct amazon_request *r,
				  const struct tree **answer, struct errmsg *msg);
[[nodiscard]] int amazon_api_ask(struct machine *m, const char *action, const char *parameters,
				 const struct tree **answer, struct errmsg *msg);
/* Reads all pages of a list, such as "subnetSet": *first is its first item, or NULL. */
[[nodiscard]] int amazon_api_list(struct machine *m, struct amazon_request r, const char *set,
				  const struct tree **first, struct errmsg *msg);
/* Finds the secret access key: the callback `secret` of struct cloud. */
[[nodiscard]] int amazon_api_secret(struct machine *m, const char **value, struct errmsg *msg);
#endif
