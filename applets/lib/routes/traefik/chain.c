/* Implements chain.h. The first middleware is the first to see a request and the last to
 * see its response. In a route's text the last line wins, so the response's settings are written
 * in a second pass, backwards. */
#include "applets/lib/routes/traefik/chain.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/traefik/rule.h"
#include "http/parse.h"

#define RESPONSE "response-header"
/* Both proxies write these headers themselves, so that no client chooses their values. */
#define CLIENT_HEADERS "x-real-ip,x-forwarded-for"
#define SCHEME_HEADERS "x-forwarded-proto,x-forwarded-port,x-forwarded-ssl,x-forwarded-scheme"

enum path_stage { PATH_KEPT, PATH_STRIPPED, PATH_REPLACED, PATH_PREFIXED };

struct chain_writer {
	struct arena *arena;
	struct traefik_chain chain;
	struct buf text;
	struct errmsg why; /* the first error */
	const char *name, *type; /* the name and type of the current middleware */
	struct labels options; /* its options, without the type */
	int is_response; /* in the second pass, which writes the response's settings */
	enum path_stage path_stage;
	struct labels owners; /* each feature that a route has only once -> its middleware */
	struct strings request_headers; /* names that earlier middlewares set or remove */
	const char *login_headers; /* headers that authentication sets, with commas; "*" for any */
};

enum option_use {
	USE_VALUE, /* becomes the setting's value */
	USE_AMOUNT, /* like USE_VALUE, but 0 means "no limit" */
	USE_FLAG, /* if true, the setting gets `text` */
	USE_FIELD, /* the value of the response's header `text` */
	USE_FIELDS, /* the key continues with a header's name */
	USE_OFF, /* accepted if it is false or 0 */
	USE_NOTED, /* ignored with a note, because that weakens no protection */
	USE_OTHER, /* the type's function reads it, or lb always behaves so */
};

/* `keys` is a comma-separated list. If two rows set one header, the later row wins. */
static const struct option_row {
	const char *type, *keys;
	enum option_use use;
	const char *setting, *text;
} option_rows[] = {
	{ "addprefix", "prefix", USE_VALUE, "add-prefix", NULL },
	{ "basicauth", "users", USE_VALUE, "basic-auth-users", NULL },
	{ "basicauth", "usersfile", USE_OTHER, NULL, NULL },
	{ "basicauth", "realm", USE_VALUE, "basic-auth-realm", NULL },
	{ "basicauth", "headerfield", USE_VALUE, "basic-auth-header", NULL },
	{ "basicauth", "removeheader", USE_FLAG, "basic-auth-remove", "true" },
	{ "buffering", "maxrequestbodybytes", USE_AMOUNT, "body-limit", NULL },
	{ "buffering", "memrequestbodybytes,memresponsebodybytes", USE_OTHER, NULL, NULL },
	{ "buffering", "maxresponsebodybytes,retryexpression", USE_NOTED, NULL, NULL },
	{ "circuitbreaker", "expression,checkperiod,fallbackduration,recoveryduration,responsecode",
	  USE_NOTED, NULL, NULL },
	{ "compress", "minresponsebodybytes", USE_AMOUNT, "compress-min", NULL },
	{ "compress", "includedcontenttypes", USE_VALUE, "compress-type", NULL },
	{ "compress", "excludedcontenttypes", USE_VALUE, "compress-except", NULL },
	{ "compress", "encodings,defaultencoding", USE_NOTED, NULL, NULL },
	{ "contenttype", "autodetect", USE_NOTED, NULL, NULL },
	{ "forwardauth", "address", USE_VALUE, "forward-auth", NULL },
	{ "forwardauth", "authrequestheaders", USE_VALUE, "forward-auth-request-header", NULL },
	{ "forwardauth", "authresponseheaders", USE_VALUE, "forward-auth-response-header", NULL },
	{ "forwardauth", "authresponseheadersregex", USE_VALUE, "forward-auth-response-regex",
	  NULL },
	{ "forwardauth", "addauthcookiestoresponse", USE_VALUE, "forward-auth-cookie", NULL },
	{ "forwardauth", "tls.insecureskipverify", USE_FLAG, "forward-auth-verify", "false" },
	{ "forwardauth", "tls.ca,trustforwardheader", USE_OTHER, NULL, NULL },
	{ "forwardauth", "forwardbody,preserverequestmethod", USE_OFF, NULL, NULL },
	{ "forwardauth", "headerfield,maxbodysize,maxresponsebodysize,preservelocationheader",
	  USE_NOTED, NULL, NULL },
	{ "headers", "customrequestheaders", USE_FIELDS, "request-header", NULL },
	{ "headers", "customresponseheaders", USE_FIELDS, RESPONSE, NULL },
	{ "headers", "framedeny", USE_FLAG, RESPONSE, "X-Frame-Options: DENY" },
	{ "headers", "customframeoptionsvalue", USE_FIELD, RESPONSE, "X-Frame-Options" },
	{ "headers", "contenttypenosniff", USE_FLAG, RESPONSE, "X-Content-Type-Options: nosniff" },
	{ "headers", "browserxssfilter", USE_FLAG, RESPONSE, "X-XSS-Protection: 1; mode=block" },
	{ "headers", "custombrowserxssvalue", USE_FIELD, RESPONSE, "X-XSS-Protection" },
	{ "headers", "contentsecuritypolicy", USE_FIELD, RESPONSE, "Content-Security-Policy" },
	{ "headers", "contentsecuritypolicyreportonly", USE_FIELD, RESPONSE,
	  "Content-Security-Policy-Report-Only" },
	{ "headers", "publickey", USE_FIELD, RESPONSE, "Public-Key-Pins" },
	{ "headers", "referrerpolicy", USE_FIELD, RESPONSE, "Referrer-Policy" },
	{ "headers", "featurepolicy", USE_FIELD, RESPONSE, "Feature-Policy" },
	{ "headers", "permissionspolicy", USE_FIELD, RESPONSE, "Permissions-Policy" },
	{ "headers", "accesscontrolalloworiginlist", USE_VALUE, "cors-origin", NULL },
	{ "headers", "accesscontrolallowmethods", USE_VALUE, "cors-method", NULL },
	{ "headers", "accesscontrolallowheaders", USE_VALUE, "cors-header", NULL },
	{ "headers", "accesscontrolexposeheaders", USE_VALUE, "cors-expose", NULL },
	{ "headers", "accesscontrolmaxage", USE_VALUE, "cors-max-age", NULL },
	{ "headers", "accesscontrolallowcredentials", USE_FLAG, "cors-credentials", "true" },
	{ "headers", "sslredirect", USE_FLAG, "redirect-scheme", "https permanent" },
	{ "headers", "ssltemporaryredirect", USE_FLAG, "redirect-scheme", "https" },
	{ "headers", "accesscontrolalloworiginlistregex,addvaryheader,allowedhosts", USE_OTHER,
	  NULL, NULL },
	{ "headers", "stsseconds,stsincludesubdomains,stspreload,forcestsheader", USE_OTHER, NULL,
	  NULL },
	{ "headers", "hostsproxyheaders,sslproxyheaders,sslhost,sslforcehost,isdevelopment",
	  USE_NOTED, NULL, NULL },
	{ "ipallowlist", "sourcerange", USE_VALUE, "allow", NULL },
	{ "ipallowlist", "ipstrategy.depth", USE_OFF, NULL, NULL },
	{ "ipallowlist", "rejectstatuscode", USE_NOTED, NULL, NULL },
	{ "ratelimit",
	  "average,period,burst,sourcecriterion.requesthost,sourcecriterion.requestheadername",
	  USE_OTHER, NULL, NULL },
	{ "ratelimit", "sourcecriterion.ipstrategy.depth", USE_OFF, NULL, NULL },
	{ "redirectregex", "regex,replacement,permanent", USE_OTHER, NULL, NULL },
	{ "redirectscheme", "scheme,port,permanent", USE_OTHER, NULL, NULL },
	{ "replacepath", "path", USE_OTHER, NULL, NULL },
	{ "replacepathregex", "regex,replacement", USE_OTHER, NULL, NULL },
	{ "retry", "attempts,initialinterval", USE_NOTED, NULL, NULL },
	{ "stripprefix", "prefixes,forceslash", USE_OTHER, NULL, NULL },
	{ "stripprefixregex", "regex", USE_OTHER, NULL, NULL },
};

enum { OPTION_ROWS = sizeof(option_rows) / sizeof(*option_rows) };

/* Records the first error. what: an option, or NULL for the whole middleware. */
static void refuse_middleware(struct chain_writer *w, const char *what, const char *why)
{
	if (!w->why.text[0])
		errmsg_set(&w->why, 0, "middleware %.80s: %.80s%s%.80s %s", w->name, w->type,
			   what ? "." : "", what ? what : "", why);
}

static void note_middleware(struct chain_writer *w, const char *what, const char *text)
{
	if (!w->is_response && w->chain.notes.count < TRAEFIK_NOTES_MAX)
		w->chain.notes = strings_with(w->arena, &w->chain.notes,
					      arena_printf(w->arena, "middleware %s: %s.%s %s",
							   w->name, w->type, what, text));
}

/* Records that the present middleware uses `part`, a feature that a route has only once. Refuses
 * the middleware if another one already uses it. */
static void own_chain_part(struct chain_writer *w, const char *part)
{
	const char *owner = labels_get(&w->owners, part);

	if (owner && strcmp(owner, w->name) != 0)
		refuse_middleware(w, NULL,
				  arena_printf(w->arena,
					       "cannot follow %.80s, as a route has only "
					       "one of this kind: join them",
					       owner));
	w->owners = labels_with(w->arena, &w->owners, part, w->name);
}

static void add_chain_setting(struct chain_writer *w, const char *key, const char *value)
{
	struct errmsg why = { "" };

	if (w->is_response != (strcmp(key, RESPONSE) == 0 || strcmp(key, "hsts") == 0))
		return;
	if (slice_has_prefix(slice_of(key), "cors-"))
		own_chain_part(w, "cors");
	if (strcmp(key, "redirect-scheme") == 0)
		w->chain.redirects_to_https = slice_has_prefix(slice_of(value), "https");
	/* Replace line breaks by blanks, which is what they mean in a YAML block. */
	char *line = arena_str(w->arena, slice_trim(slice_of(value)));

	for (char *at = strpbrk(line, "\t\r\n"); at; at = strpbrk(at, "\t\r\n"))
		*at = ' ';
	if (route_add(&w->text, slice_of(key), slice_of(line), &why) < 0)
		refuse_middleware(w, NULL, arena_printf(w->arena, "is wrong: %s", why.text));
}

/* Returns an option's value; "" if it is absent. */
static const char *option_text(const struct chain_writer *w, const char *key)
{
	const char *value = traefik_labels_get(&w->options, key);

	return value ? value : "";
}

static bool is_option_true(struct chain_writer *w, const char *key)
{
	const char *value = option_text(w, key);

	if (*value && traefik_labels_bool(value) < 0)
		refuse_middleware(w, key, "must be true or false");
	return traefik_labels_bool(value) == 1;
}

static uint64_t option_number(struct chain_writer *w, const char *key, uint64_t usual)
{
	if (*option_text(w, key) &&
	    slice_to_u64(slice_of(option_text(w, key)), INT64_MAX, &usual) < 0)
		refuse_middleware(w, key, "must be a whole number");
	return usual;
}

/* ---- the table ---- */

static const struct option_row *find_option_row(const struct chain_writer *w, const char *key)
{
	struct slice rest = slice_of(key);
	const char *first = arena_str(w->arena, slice_cut(&rest, '.'));

	for (const struct option_row *row = option_rows; row < option_rows + OPTION_ROWS; row++) {
		int has_names = row->use == USE_FIELDS || row->use == USE_NOTED;

		if (strcmp(row->type, w->type) == 0 && (row->use != USE_FIELDS || rest.len) &&
		    http_list_has(slice_of(row->keys), has_names ? first : key))
			return row;
	}
	return NULL;
}

static void apply_option_row(struct chain_writer *w, const struct option_row *row,
			     const struct label *l)
{
	const char *dot = strchr(l->key, '.'), *name = dot ? dot + 1 : "";

	switch (row->use) {
	case USE_VALUE:
		if (slice_trim(slice_of(l->value)).len)
			add_chain_setting(w, row->setting, l->value);
		break;
	case USE_AMOUNT:
		if (option_number(w, l->key, 0))
			add_chain_setting(w, row->setting, l->value);
		break;
	case USE_FLAG:
		if (is_option_true(w, l->key))
			add_chain_setting(w, row->setting, row->text);
		break;
	case USE_FIELD:
		if (*l->value)
			add_chain_setting(w, row->setting,
					  arena_printf(w->arena, "%s: %s", row->text, l->value));
		break;
	case USE_FIELDS:
		if (!http_is_token(slice_of(name))) {
			refuse_middleware(w, l->key, "is not a header's name");
			break;
		}
		add_chain_setting(w, row->setting,
				  arena_printf(w->arena, "%s: %s", name, l->value));
		if (strcmp(row->setting, RESPONSE) != 0)
			w->request_headers = strings_with(w->arena, &w->request_headers, name);
		break;
	case USE_OFF:
		if (traefik_labels_bool(l->value) != 0)
			refuse_middleware(w, l->key, "is not supported");
		break;
	case USE_NOTED:
		note_middleware(w, l->key, "has no effect");
		break;
	case USE_OTHER:
		break;
	}
}

static void apply_option_rows(struct chain_writer *w)
{
	const struct option_row **rows = arena_array(w->arena, w->options.count, sizeof(void *));

	for (uint32_t i = 0; i < w->options.count; i++) {
		const struct label *l = &w->options.items[i];

		rows[i] = find_option_row(w, l->key);
		if (!rows[i] && (*l->key || traefik_labels_bool(l->value) != 1))
			refuse_middleware(w, *l->key ? l->key : NULL,
					  *l->key ? "is not supported" : "must be true");
	}
	for (const struct option_row *row = option_rows; row < option_rows + OPTION_ROWS; row++)
		for (uint32_t i = 0; i < w->options.count && !w->why.text[0]; i++)
			if (rows[i] == row)
				apply_option_row(w, row, &w->options.items[i]);
}

/* ---- what the table cannot say ---- */

/* Converts an option that names a file in /run/secrets into a setting that names the secret.
 * Refuses any other path, because lb cannot read it. */
static void add_secret_option(struct chain_writer *w, const char *key, const char *setting)
{
	struct slice path = slice_of(option_text(w, key));

	if (slice_has_prefix(path, "/run/secrets/"))
		add_chain_setting(w, setting, slice_after(path, "/run/secrets/").data);
	else if (path.len)
		refuse_middleware(w, key,
				  "names a file, which lb cannot read: create a secret, "
				  "and write /run/secrets/NAME");
}

/* Refuses authentication after a middleware that changes a header which it reads, because lb
 * authenticates first. read: the headers that it reads besides Authorization and Cookie; "*" means
 * all but SCHEME_HEADERS. */
static void check_authentication_order(struct chain_writer *w, const char *read)
{
	for (uint32_t i = 0; i < w->request_headers.count; i++) {
		const char *name = w->request_headers.items[i];

		if (http_list_has(SLICE("authorization,cookie"), name) ||
		    (!http_list_has(SLICE(SCHEME_HEADERS), name) &&
		     (http_list_has(slice_of(read), name) || http_list_has(slice_of(read), "*"))))
			refuse_middleware(w, NULL,
					  arena_printf(w->arena,
						       "must come before the middleware "
						       "that changes the header %.80s",
						       name));
	}
}

static void write_basic_auth(struct chain_writer *w)
{
	add_secret_option(w, "usersfile", "basic-auth");
	w->login_headers =
		arena_printf(w->arena, "%s,%s", w->login_headers, option_text(w, "headerfield"));
	if (!slice_trim(slice_of(option_text(w, "users"))).len && !*option_text(w, "usersfile"))
		refuse_middleware(w, "users", "is needed");
	check_authentication_order(w, option_text(w, "headerfield"));
}

static void write_forward_auth(struct chain_writer *w)
{
	const char *sent = option_text(w, "authrequestheaders");
	const char *set = *option_text(w, "authresponseheadersregex") ?
				  "*" :
				  option_text(w, "authresponseheaders");

	w->login_headers = arena_printf(w->arena, "%s,%s", w->login_headers, set);
	add_secret_option(w, "tls.ca", "forward-auth-ca");
	if (w->path_stage != PATH_KEPT)
		refuse_middleware(w, NULL, "must come before the middlewares that change the path");
	check_authentication_order(
		w, arena_printf(w->arena, "host,x-forwarded-host,x-forwarded-uri,%s,%s", set,
				slice_trim(slice_of(sent)).len ? sent : "*"));
}

static void write_buffering(struct chain_writer *w)
{
	uint64_t max = 0;

	(void)slice_to_u64(slice_of(option_text(w, "maxrequestbodybytes")), UINT64_MAX,
			   &max); /* 0: no limit */
	add_chain_setting(w, "buffer", "true");
	if (!max || max > ROUTE_BUFFER_MAX || *option_text(w, "memresponsebodybytes"))
		note_middleware(w, "*", "buffers only requests of up to 1 MiB, and no responses");
}

static void write_compression(struct chain_writer *w)
{
	add_chain_setting(w, "compress", "true");
}

static void write_header_options(struct chain_writer *w)
{
	struct slice origins = slice_of(option_text(w, "accesscontrolalloworiginlistregex"));
	struct slice hosts = slice_of(option_text(w, "allowedhosts"));
	struct buf allowed;
	uint64_t age_s = option_number(w, "stsseconds", 0);
	const char *hsts =
		arena_printf(w->arena, "max-age=%ju%s%s", (uintmax_t)age_s,
			     is_option_true(w, "stsincludesubdomains") ? "; includeSubDomains" : "",
			     is_option_true(w, "stspreload") ? "; preload" : "");

	if (age_s && is_option_true(w, "forcestsheader"))
		add_chain_setting(w, RESPONSE,
				  arena_printf(w->arena, "Strict-Transport-Security: %s", hsts));
	else if (age_s)
		add_chain_setting(w, "hsts", hsts);
	while (origins.len) {
		struct slice regex = slice_trim(slice_cut(&origins, ','));

		add_chain_setting(w, "cors-origin-regex",
				  arena_printf(w->arena, ".*(?:%.*s).*", SLICE_ARGS(regex)));
	}
	buf_init(&allowed, (size_t)4 * LABELLED_TEXT_MAX); /* quoting may need so much */
	while (hosts.len) {
		buf_add_str(&allowed,
			    traefik_rule_quote(w->arena, slice_trim(slice_cut(&hosts, ','))));
		buf_add_str(&allowed, hosts.len ? "|" : "");
	}
	if (allowed.len && !w->is_response) {
		const char *regex = arena_printf(w->arena, "^(?:%s)$", buf_str(&allowed));

		add_chain_setting(w, "when", arena_printf(w->arena, "host %s", regex));
		w->chain.hosts = strings_with(w->arena, &w->chain.hosts, regex);
	}
	buf_done(&allowed);
}

/* Refuses a rate limit by a header that an earlier middleware sets. lb counts before it
 * authenticates or changes a request, so a client could choose the value. */
static void check_counted_header(struct chain_writer *w, const char *header)
{
	int is_changed = http_list_has(slice_of(w->login_headers), header) ||
			 http_list_has(slice_of(w->login_headers), "*");

	for (uint32_t i = 0; i < w->request_headers.count; i++)
		is_changed |= slice_is_nocase(slice_of(header), w->request_headers.items[i]);
	if (is_changed && !w->is_response)
		refuse_middleware(w, "sourcecriterion.requestheadername",
				  "names a header that an earlier middleware sets, and lb counts "
				  "before that: count by the client's address");
}

static void write_rate_limit(struct chain_writer *w)
{
	const char *header = option_text(w, "sourcecriterion.requestheadername");
	const char *period = *option_text(w, "period") ? option_text(w, "period") : "1";
	uint64_t average = option_number(w, "average", 0), burst = option_number(w, "burst", 1);
	const char *by = is_option_true(w, "sourcecriterion.requesthost") ? " by=host" : "";

	if (*header && average)
		check_counted_header(w, header);
	if (*header && !http_list_has(SLICE(CLIENT_HEADERS), header))
		by = arena_printf(w->arena, " by=header:%s", header);
	if (average)
		add_chain_setting(w, "rate-limit",
				  arena_printf(w->arena, "%ju/%s%s burst=%ju%s", (uintmax_t)average,
					       period,
					       period[strspn(period, "0123456789")] ? "" : "s",
					       (uintmax_t)(burst ? burst : 1), by));
}

/* Returns an option's value, a replacement or a path, as one word, with "%20" for each blank. */
static const char *word_of_option(struct chain_writer *w, const char *key)
{
	struct slice text = slice_trim(slice_of(option_text(w, key)));
	char *word = arena_new(w->arena, 3 * text.len + 1), *to = word;

	for (size_t i = 0; i < text.len; i++) {
		if ((uint8_t)text.data[i] > ' ') {
			*to++ = text.data[i];
			continue;
		}
		*to++ = '%';
		*to++ = '2';
		*to++ = '0';
	}
	/* stands for an empty value: "$_" is an unknown regex group, which expands to nothing */
	return *word ? word : "$_";
}

/* Returns "REGEX REPLACEMENT". */
static const char *substitution_of_options(struct chain_writer *w)
{
	return arena_printf(w->arena, "%s %s",
			    traefik_rule_regex(w->arena, option_text(w, "regex")),
			    word_of_option(w, "replacement"));
}

static void write_regex_redirect(struct chain_writer *w)
{
	if (w->path_stage != PATH_KEPT)
		note_middleware(w, "regex", "sees the path as the client has sent it");
	add_chain_setting(w, "redirect-regex",
			  arena_printf(w->arena, "%s%s", substitution_of_options(w),
				       is_option_true(w, "permanent") ? " permanent" : ""));
}

static void write_scheme_redirect(struct chain_writer *w)
{
	const char *port = option_text(w, "port");

	add_chain_setting(w, "redirect-scheme",
			  arena_printf(w->arena, "%s%s%s%s", option_text(w, "scheme"),
				       *port ? ":" : "", port,
				       is_option_true(w, "permanent") ? " permanent" : ""));
}

static void write_new_path(struct chain_writer *w)
{
	add_chain_setting(w, "replace-path", word_of_option(w, "path"));
}

static void write_path_substitution(struct chain_writer *w)
{
	add_chain_setting(w, "replace-path", substitution_of_options(w));
}

/* Traefik takes the first prefix that fits and lb the longest, so a prefix that Traefik never
 * reaches is left out. */
static void write_plain_prefixes(struct chain_writer *w)
{
	struct slice all = slice_of(option_text(w, "prefixes"));

	for (struct slice rest = all; rest.len && !w->why.text[0];) {
		struct slice earlier = { all.data, all.len - rest.len };
		struct slice prefix = slice_trim(slice_cut(&rest, ','));
		int is_reached = prefix.len > 0;

		while (earlier.len && is_reached) {
			struct slice one = slice_trim(slice_cut(&earlier, ','));

			is_reached = !one.len || one.len > prefix.len ||
				     !slice_same(one.data, prefix.data, one.len);
		}
		if (is_reached)
			add_chain_setting(w, "strip-prefix",
					  arena_printf(w->arena, "%.*s*", SLICE_ARGS(prefix)));
	}
}

static void write_regex_prefixes(struct chain_writer *w)
{
	char *any = arena_str(w->arena, slice_of(option_text(w, "regex")));

	for (char *at = strchr(any, ','); at; at = strchr(at, ','))
		*at = '|';
	note_middleware(w, "regex", "sets X-Replaced-Path in place of X-Forwarded-Prefix");
	add_chain_setting(w, "replace-path",
			  arena_printf(w->arena, "^(?:%s)/? /", traefik_rule_regex(w->arena, any)));
}

static const struct middleware_type {
	const char *name;
	const char *needs; /* a required option, or NULL */
	void (*write)(struct chain_writer *w); /* may be NULL */
	enum path_stage path_stage;
	uint8_t is_single, protects;
} middleware_types[] = {
	{ "addprefix", "prefix", NULL, PATH_PREFIXED, 1, 0 },
	{ "basicauth", NULL, write_basic_auth, PATH_KEPT, 1, 1 },
	{ "buffering", NULL, write_buffering, PATH_KEPT, 1, 0 },
	{ "circuitbreaker", NULL, NULL, PATH_KEPT, 0, 0 },
	{ "compress", NULL, write_compression, PATH_KEPT, 0, 0 },
	{ "contenttype", NULL, NULL, PATH_KEPT, 0, 0 },
	{ "forwardauth", "address", write_forward_auth, PATH_KEPT, 1, 1 },
	{ "headers", NULL, write_header_options, PATH_KEPT, 0, 0 },
	{ "ipallowlist", "sourcerange", NULL, PATH_KEPT, 1, 1 },
	{ "ratelimit", NULL, write_rate_limit, PATH_KEPT, 0, 0 },
	{ "redirectregex", "regex", write_regex_redirect, PATH_KEPT, 0, 0 },
	{ "redirectscheme", "scheme", write_scheme_redirect, PATH_KEPT, 0, 0 },
	{ "replacepath", "path", write_new_path, PATH_REPLACED, 0, 0 },
	{ "replacepathregex", "regex", write_path_substitution, PATH_REPLACED, 0, 0 },
	{ "retry", NULL, NULL, PATH_KEPT, 0, 0 },
	{ "stripprefix", "prefixes", write_plain_prefixes, PATH_STRIPPED, 1, 0 },
	{ "stripprefixregex", "regex", write_regex_prefixes, PATH_REPLACED, 0, 0 },
	{ NULL, NULL, NULL, PATH_KEPT, 0, 0 },
};

static void write_middleware(struct chain_writer *w, const struct traefik_definition *d)
{
	const struct middleware_type *type = middleware_types;
	const char *written = traefik_labels_names(w->arena, &d->options).items[0];
	int is_old_name = slice_is_nocase(slice_of(written), "ipwhitelist");

	while (type->name &&
	       !slice_is_nocase(slice_of(is_old_name ? "ipallowlist" : written), type->name))
		type++;
	w->name = d->name;
	w->type = type->name ? type->name : written;
	w->options = traefik_labels_under(w->arena, &d->options, written);
	if (!type->name)
		refuse_middleware(w, NULL, "is not supported");
	for (uint32_t i = 0; i < w->options.count; i++)
		if (strlen(w->options.items[i].value) > LABELLED_TEXT_MAX)
			refuse_middleware(w, w->options.items[i].key, "is longer than 16 KiB");
	if (w->options.count != d->options.count)
		refuse_middleware(w, NULL, "cannot share its name with another type");
	if (type->needs && !slice_trim(slice_of(option_text(w, type->needs))).len)
		refuse_middleware(w, type->needs, "is needed");
	if (type->is_single)
		own_chain_part(w, type->name);
	if (!w->is_response && type->path_stage && type->path_stage < w->path_stage)
		refuse_middleware(w, NULL,
				  "is out of order: lb strips a prefix, then replaces the "
				  "path, then adds a prefix");
	apply_option_rows(w);
	if (type->write && !w->why.text[0] && (!w->is_response || !type->protects))
		type->write(w);
	if (type->path_stage)
		w->path_stage = type->path_stage;
	w->chain.is_protected |= type->protects;
}

/* ---- names ---- */

/* Lists the middlewares in their order, each chain replaced by its members. Returns their number;
 * an error is in w->why. */
static uint32_t list_middlewares(struct chain_writer *w, const struct traefik_shared *shared,
				 const char *names, const struct traefik_definition **list)
{
	struct slice rests[TRAEFIK_CHAIN_MAX + 1] = { slice_of(names) };
	uint32_t count = 0, depth = 0, seen = 0;

	while (depth || rests[0].len) {
		if (!rests[depth].len) {
			depth--;
			continue;
		}
		const char *name =
			traefik_labels_local_name(w->arena, slice_cut(&rests[depth], ','));

		if (!*name)
			continue;
		if (seen++ == TRAEFIK_CHAIN_MAX) {
			errmsg_set(&w->why, 0,
				   "middleware %.80s: more than %d middlewares, or a "
				   "chain that contains itself",
				   name, TRAEFIK_CHAIN_MAX);
			break;
		}
		const struct traefik_definition *d = NULL;

		if (traefik_labels_find(shared, TRAEFIK_MIDDLEWARE, name, &d, &w->why) < 0)
			break;
		const char *members = traefik_labels_get(&d->options, "chain.middlewares");

		if (members && d->options.count == 1)
			rests[++depth] = slice_of(members);
		else
			list[count++] = d;
	}
	return count;
}

int traefik_chain_convert(struct arena *a, const struct traefik_shared *shared, const char *names,
			  struct traefik_chain *chain, struct errmsg *msg)
{
	const struct traefik_definition *list[TRAEFIK_CHAIN_MAX];
	struct chain_writer w = { .arena = a, .login_headers = "" };
	uint32_t count = list_middlewares(&w, shared, names, list);

	buf_init(&w.text, LABELLED_TEXT_MAX);
	for (uint32_t i = 0; i < count && !w.why.text[0]; i++)
		write_middleware(&w, list[i]);
	w.is_response = 1;
	for (uint32_t i = count; i > 0 && !w.why.text[0]; i--)
		write_middleware(&w, list[i - 1]);
	w.chain.text = arena_str(a, buf_slice(&w.text));
	buf_done(&w.text);
	if (w.why.text[0])
		return errmsg_set(msg, ERR_UNSUPPORTED, "%s", w.why.text);
	*chain = w.chain;
	return 0;
}
