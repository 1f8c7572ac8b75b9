/* Implements amazon_api.h. */
#include "applets/machine/drivers/amazon_api.h"

#include <string.h>

#include "applets/machine/call.h"
#include "applets/machine/drivers/amazon_keys.h"
#include "applets/machine/drivers/amazon_partition.h"
#include "applets/machine/sigv4.h"

enum { RETRIES_MAX = 100 };

/* The separate rate limit of the two actions that launch an instance. Amazon allows a burst of 5
 * requests, then 2 each second. */
static const struct rate_limit launches = { "amazonec2-launches", 3, 600 };

const char *amazon_api_add(struct machine *m, const char *parameters, const char *name,
			   const char *value)
{
	if (!*value)
		return parameters;
	return arena_printf(m->arena, "%s&%s=%s", parameters, name, call_encode(m, value));
}

const char *amazon_api_filter(struct machine *m, const char *parameters, int n, const char *name,
			      const char *value)
{
	return arena_printf(m->arena, "%s&Filter.%d.Name=%s&Filter.%d.Value.1=%s", parameters, n,
			    name, n, call_encode(m, value));
}

static int parse_amazon_answer(struct machine *m, struct call *c, struct slice body,
			       struct errmsg *msg)
{
	struct slice form = slice_after(slice_of(c->form), "Action="),
		     action = slice_cut(&form, '&');

	c->answer = xml_parse(m->arena, body);
	/* A page from some other server must not be mistaken for an empty list. */
	if (c->answer &&
	    strcmp(c->answer->key, arena_printf(m->arena, "%.*sResponse", SLICE_ARGS(action))) == 0)
		return 0;
	return errmsg_set(msg, ERR_CORRUPT,
			  "the response is not an answer to "
			  "%.*s",
			  SLICE_ARGS(action));
}

static int explain_amazon_error(struct machine *m, struct call *c, struct slice body,
				struct errmsg *msg)
{
	/* A code is "Name", or "InvalidThing.Name". */
	static const struct {
		const char *name;
		int err;
	} codes[] = {
		{ "NotFound", ERR_NOT_FOUND },
		{ "Duplicate", ERR_EXISTS },
		{ "RequestLimitExceeded", ERR_LIMIT },
		{ "InsufficientInstanceCapacity", ERR_FULL },
		{ "InsufficientFreeAddressesInSubnet", ERR_FULL },
		{ "SpotMaxPriceTooLow", ERR_FULL },
		{ "UnfulfillableCapacity", ERR_FULL },
		{ "Unsupported", ERR_FULL },
		{ "AuthFailure", ERR_DENIED },
		{ "ExpiredToken", ERR_DENIED },
		{ "InvalidClientTokenId", ERR_DENIED },
		{ "RequestExpired", ERR_DENIED },
		{ "SignatureDoesNotMatch", ERR_DENIED },
		{ "UnauthorizedOperation", ERR_UNSUPPORTED },
	};
	const struct tree *error = tree_find(xml_parse(m->arena, body), "Errors.Error");
	int err = c->status >= 500 ? ERR_IO : ERR_INVALID;

	c->code = tree_text(error, "Code");
	const char *name = strrchr(c->code, '.') ? strrchr(c->code, '.') + 1 : c->code;

	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
		if (strcmp(codes[i].name, name) == 0)
			err = codes[i].err;
	if (!*c->code)
		return errmsg_set(msg, err, "an answer without an error code (HTTP status %d)",
				  c->status);
	return errmsg_set(msg, err, "%s: %.200s (HTTP status %d)", c->code,
			  tree_text(error, "Message"), c->status);
}

static int explain_patiently(struct machine *m, struct call *c, struct slice body,
			     struct errmsg *msg)
{
	int err = explain_amazon_error(m, c, body, msg);

	if (strcmp(c->code, "InvalidKeyPair.NotFound") == 0 ||
	    strcmp(c->code, "InvalidGroup.NotFound") == 0 ||
	    strcmp(c->code, "InvalidSecurityGroupID.NotFound") == 0)
		return ERR_LOCKED;
	return err;
}

static int find_amazon_url(struct machine *m, const char **url, struct errmsg *msg)
{
	const char *region = driver_text(m, "Region"), *endpoint = driver_text(m, "Endpoint");
	const char *scheme = driver_flag(m, "DisableSSL") ? "http://" : "https://";

	if (!amazon_partition_find(region))
		return driver_refuse(m, "Region", msg, "not a region, such as eu-west-3");
	if (*endpoint)
		*url = arena_printf(m->arena, "%s%s", strstr(endpoint, "://") ? "" : scheme,
				    endpoint);
	else
		*url = arena_printf(m->arena, "https://ec2.%s.%s", region,
				    amazon_partition_find(region)->domain);
	return 0;
}

static void sign_amazon_call(struct machine *m, const struct amazon_keys *keys, struct call *c)
{
	const char *host = strstr(c->url, "://") + 3;
	const struct sigv4 s = {
		.access_key = keys->id,
		.secret_key = keys->secret,
		.session_token = keys->token,
		.region = driver_text(m, "Region"),
		.service = "ec2",
		.host = arena_str(m->arena, (struct slice){ host, strcspn(host, "/") }),
		.method = "POST",
		.query = "",
		.content_type = CALL_FORM,
		.body = slice_of(c->form),
		.now_ns = m->world->wall_ns(m->world),
	};

	c->headers = sigv4_headers(&s, m->arena);
}

/* Returns the attempts for --amazonec2-retries, which older configs lack. */
static int count_amazon_tries(struct machine *m)
{
	int64_t retries = driver_number(m, "RetryCount");

	if (!tree_find(m->config, "Driver.RetryCount"))
		return CALL_TRIES;
	return 1 + (int)(retries < 0 ? 0 : retries > RETRIES_MAX ? RETRIES_MAX : retries);
}

static int send_signed_call(struct machine *m, struct call *c, struct errmsg *msg)
{
	struct amazon_keys keys;
	int err;

	for (int i = 0;; i++) {
		if (amazon_keys_find(m, &keys, msg) < 0)
			return ERR_DENIED;
		sign_amazon_call(m, &keys, c);
		err = call_form(m, c, msg);
		if (err != ERR_DENIED || !c->status)
			break;
		if (i == 2 || !amazon_keys_renew(m, &keys))
			return errmsg_prefix(msg, err, "the key of %s is refused in %s %s",
					     keys.source, "--amazonec2-region",
					     driver_text(m, "Region"));
	}
	if (err == 0 || c->status)
		return err;
	const char *key = *driver_text(m, "Endpoint") ? "Endpoint" : "Region";

	/* The user's region or endpoint may be wrong, so the error names its flag. Behind a proxy,
	 * a host name that does not exist looks like any failure to connect. */
	if (!c->is_unknown_host && m->world->wait(m->world, 0))
		return err;
	return errmsg_prefix(msg, err, "--%s %s", driver_setting(m, key)->flag,
			     driver_text(m, key));
}

/* Sends the call. For a machine that is reached by IPv6, tries the dual-stack endpoint before the
 * usual one: only dual-stack endpoints have IPv6 addresses, but some regions lack one. */
static int send_to_either_endpoint(struct machine *m, struct call *c, struct errmsg *msg)
{
	const char *usual = c->url, *region = driver_text(m, "Region");
	const char *domain = amazon_partition_find(region)->dual_stack_domain;

	if (domain && driver_flag(m, AMAZON_BY_IPV6) && !*driver_text(m, "Endpoint")) {
		c->url = arena_printf(m->arena, "https://ec2.%s.%s", region, domain);
		int err = send_signed_call(m, c, msg);

		if (!c->is_unknown_host)
			return err;
		c->url = usual;
	}
	return send_signed_call(m, c, msg);
}

int amazon_api_send(struct machine *m, struct amazon_request *r, const struct tree **answer,
		    struct errmsg *msg)
{
	int is_launch =
		strcmp(r->action, "RunInstances") == 0 || strcmp(r->action, "StartInstances") == 0;
	struct call c = {
		.provider = "Amazon",
		.url = "",
		.form = arena_printf(m->arena, "Action=%s&Version=2016-11-15%s", r->action,
				     r->parameters),
		.rate_limit = is_launch ? &launches : &m->driver->cloud->rate_limit,
		.pending = r->pending,
		.tries = count_amazon_tries(m),
		.parse = parse_amazon_answer,
		.explain = r->is_patient ? explain_patiently : explain_amazon_error,
		.code = "",
	};
	int err = find_amazon_url(m, &c.url, msg);

	if (err == 0)
		err = send_to_either_endpoint(m, &c, msg);
	r->code = c.code;
	if (err == 0 && answer)
		*answer = c.answer;
	return err;
}

int amazon_api_ask(struct machine *m, const char *action, const char *parameters,
		   const struct tree **answer, struct errmsg *msg)
{
	struct amazon_request r = { .action = action, .parameters = parameters };

	return amazon_api_send(m, &r, answer, msg);
}

int amazon_api_list(struct machine *m, struct amazon_request r, const char *set,
		    const struct tree **first, struct errmsg *msg)
{
	const char *parameters = r.parameters;
	struct tree *all = NULL, **end = &all;

	for (int page = 0; page < AMAZON_PAGES_MAX; page++) {
		const struct tree *answer = NULL;
		int err = amazon_api_send(m, &r, &answer, msg);

		if (err < 0)
			return err;
		const struct tree *items = tree_find(answer, set);

		for (*end = items ? items->first : NULL; *end;)
			end = &(*end)->next;
		if (!*tree_text(answer, "nextToken")) {
			*first = all;
			return 0;
		}
		r.parameters =
			amazon_api_add(m, parameters, "NextToken", tree_text(answer, "nextToken"));
	}
	return errmsg_set(msg, ERR_LIMIT, "Amazon: %s has more than %d pages", r.action,
			  AMAZON_PAGES_MAX);
}

int amazon_api_secret(struct machine *m, const char **value, struct errmsg *msg)
{
	struct amazon_keys keys;

	if (amazon_keys_find(m, &keys, msg) < 0)
		return ERR_DENIED;
	*value = keys.secret;
	return 0;
}
