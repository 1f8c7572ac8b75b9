/* Implements access.h. The routes may change while a request waits, so each call of a hook begins
 * with the present settings. */
#include "applets/lb/middleware/access.h"
#include <stdio.h>
#include "applets/lb/exchange/forwarded.h"
#include "applets/lb/middleware/notes.h"
#include "applets/lb/middleware/rate.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lb/routing/normal_path.h"
#include "base/mem.h"
#include "codec/base64.h"

int access_check(const struct lb_pool *p, const struct lb_passwords *passwords, struct errmsg *msg)
{
	const struct lb_route *route = p->guard ? p->guard->route : NULL;
	const char *missing = route ? passwords_find_missing(passwords, &route->set) : NULL;

	if (p->rival)
		return errmsg_set(msg, ERR_INVALID,
				  "route %s has the same conditions, but different access rules",
				  p->rival->route->set.name);
	const char *host =
		route && p->guard->gate_kind == GATE_MISSING ? route->rules.forward.host : NULL;

	if (host && labelled_key_ends(host, ROUTE_NO_SERVER))
		return errmsg_set(msg, ERR_INVALID,
				  "forward-auth: %.*s is not one service in a common network: "
				  "if another is meant, deploy again with its full name",
				  (int)(strlen(host) - strlen(ROUTE_NO_SERVER)), host);
	if (host)
		return errmsg_set(msg, ERR_INVALID,
				  "forward-auth: %s is not a service with a route or a published "
				  "port, a route's host, or another host's IPv4 address",
				  host);
	return missing ?
		       errmsg_set(msg, ERR_NOT_FOUND, "basic-auth: %s has no users here", missing) :
		       0;
}

/* Returns the route whose access rules apply, or route_default if the pool has no rules. Returns
 * NULL after refusing the request because the rules cannot be applied. */
static const struct lb_route *find_protection(struct lb_exchange *x)
{
	if (access_check(x->pool, x->caller.host->passwords, NULL) == 0)
		return x->pool->guard ? x->pool->guard->route : &route_default;
	exchange_refuse(x, LB_UNPROTECTED);
	return NULL;
}

void access_by_address(struct lb_exchange *x)
{
	const struct lb_route *route = find_protection(x);
	struct origin client;

	if (!route || !route->allow.count)
		return;
	client = forwarded_find_client(x);
	if (!origin_is_in(&client, &route->allow))
		exchange_refuse(x, LB_FORBIDDEN);
}

static uint64_t key_of_limit(const struct lb_exchange *x, const struct lb_limit *l)
{
	struct slice text = l->by == LIMIT_BY_HEADER ? message_find(&x->request, l->header) :
						       (struct slice){ x->host, x->host_len };
	uint64_t key = 0;

	if (l->by == LIMIT_BY_ADDRESS || !text.len) {
		struct origin client = forwarded_find_client(x);

		return client.size ? origin_source(client.address[0]) : x->source;
	}
	for (size_t i = 0; i < text.len; i++)
		key = pool_mix(key + 1 + (uint8_t)text.data[i]);
	return key;
}

void access_by_rate(struct lb_exchange *x)
{
	const struct lb_rules *rules = &x->pool->route->rules;

	for (uint32_t i = 0; i < rules->limit_count; i++) {
		const struct lb_limit *l = &rules->limits[i];
		uint64_t owner = rules->router_hash ?
					 rules->router_hash + pool_mix(l->interval_us) :
					 (uintptr_t)x->pool;
		uint64_t key = pool_mix(owner + 1 + i) + key_of_limit(x, l);
		uint64_t wait_us = rate_count(x->caller.host->rates, key, l, x->now_ms);
		char seconds[24];

		if (!wait_us)
			continue;
		snprintf(seconds, sizeof(seconds), "%llu",
			 (unsigned long long)(wait_us + 999999) / 1000000);
		exchange_refuse_with(x, LB_CLIENT_RATE, "Retry-After", slice_of(seconds));
		return;
	}
}

void access_by_size(struct lb_exchange *x)
{
	x->body_max = (uint64_t)x->pool->route->set.body_limit.value;
	if (x->body_max && (x->request.has_length ? x->request.length : x->body.len) > x->body_max)
		exchange_refuse(x, LB_LARGE_BODY);
}

/* ---- basic authentication ---- */

static void ask_for_password(struct lb_exchange *x, const struct lb_settings *s)
{
	struct buf *value = &x->caller.host->scratch;

	buf_reset(value);
	buf_add_str(value, "Basic realm=\"");
	for (const char *c = s->basic_auth_realm ? s->basic_auth_realm : "swarmbox"; *c; c++) {
		if (*c == '"' || *c == '\\')
			buf_add_char(value, '\\');
		buf_add_char(value, *c);
	}
	buf_add_str(value, "\", charset=\"UTF-8\"");
	exchange_refuse_with(x, LB_UNAUTHORIZED, "WWW-Authenticate", buf_slice(value));
}

/* Appends "USER:PASSWORD", unless the request has no such header, or several. */
static void read_credentials(const struct http_message *request, struct buf *out)
{
	struct slice value = { 0 };
	int count = 0;

	for (struct http_field f = { 0 }; message_next(request, &f);)
		if (slice_is_nocase(f.name, "authorization")) {
			value = f.value;
			count++;
		}
	if (count != 1 || !slice_is_nocase(slice_word(&value), "basic") ||
	    base64_decode(slice_trim(value), out) < 0)
		buf_wipe(out);
}

/* Copies a finished password check's result to `login`, or makes the exchange wait for the
 * check. */
static void follow_login(struct lb_exchange *x, struct lb_login *login)
{
	struct lb_notes *n = notes_of(x);
	struct origin client = forwarded_find_client(x);
	int err = 0;

	if (!n->login || !passwords_are_equal(n->login, login)) {
		notes_drop_login(x);
		login->source = origin_source(client.address[0]);
		login->wake = x->caller.host->wake;
		login->context = x->caller.context;
		n->login = memcpy(mem_new(sizeof(*login)), login, sizeof(*login));
		err = passwords_add(x->caller.host->passwords, n->login);
	}
	login->state = n->login->state;
	if (err < 0)
		exchange_refuse(x, err == ERR_DENIED ? LB_CLIENT_RATE : LB_NO_VERDICT);
	else if (login->state == LOGIN_WAITS)
		exchange_wait(x);
}

void access_by_password(struct lb_exchange *x)
{
	const struct lb_route *route = x->pool->guard ? find_protection(x) : NULL;
	const struct lb_settings *s = route ? &route->set : NULL;
	struct lb_login login;
	struct buf credentials;

	if (!s || (!s->basic_auth.count && !s->basic_auth_users.count))
		return;
	buf_init(&credentials, (size_t)4 * PASSWORD_MAX);
	read_credentials(&x->request, &credentials);
	passwords_prepare(x->caller.host->passwords, s, buf_slice(&credentials), &login);
	if (login.state == LOGIN_NEW)
		follow_login(x, &login);
	if (login.state == LOGIN_WRONG)
		ask_for_password(x, s);
	if (login.state == LOGIN_RIGHT) {
		struct slice rest = buf_slice(&credentials);

		notes_drop_login(x);
		if (s->basic_auth_remove > 0)
			message_remove(&x->request, SLICE("authorization"));
		if (s->basic_auth_header)
			rewrite_set_field(&x->request, slice_of(s->basic_auth_header),
					  slice_cut(&rest, ':'));
	}
	mem_wipe(&login, sizeof(login));
	buf_wipe(&credentials);
}

/* ---- forward authentication ---- */

static bool is_listed_field(const struct strings *names, struct slice name)
{
	for (uint32_t i = 0; i < names->count; i++)
		if (rewrite_is_same_name(name, slice_of(names->items[i])))
			return true;
	return false;
}

/* Builds the request for the forward-auth server. The server decides by these fields, so lb sets
 * them itself, even behind a trusted proxy. Authelia and Authentik also read nginx's
 * X-Original-URL. */
static void write_question(struct lb_exchange *x, const struct lb_route *route,
			   struct http_message *question)
{
	const struct strings *wanted = &route->set.forward_auth_request_header;
	const struct http_message *request = &x->request;
	struct buf *url = &x->caller.host->scratch;
	struct slice path = rewrite_path(request);
	struct arena a;

	buf_reset(url);
	exchange_add_authority(x, url);
	message_set_part(question, HTTP_AUTHORITY, buf_slice(url));
	arena_init(&a);
	message_join_part(question, HTTP_TARGET, normal_path(&a, path, NORMAL_ENCODED),
			  slice_skip(message_part(request, HTTP_TARGET), path.len));
	arena_done(&a);
	for (struct http_field f = { 0 }; message_next(request, &f);)
		if (!slice_is_nocase(f.name, "expect") &&
		    (!wanted->count || is_listed_field(wanted, f.name) || rewrite_is_claim(f.name)))
			message_add(question, f.name, f.value);
	buf_reset(url);
	rewrite_add_url(question, x->is_secure, url);
	rewrite_set_field(question, SLICE("X-Original-URL"), buf_slice(url));
	rewrite_set_field(question, SLICE("X-Original-Method"), message_part(request, HTTP_METHOD));
	rewrite_set_field(question, SLICE("X-Forwarded-Method"),
			  message_part(request, HTTP_METHOD));
	rewrite_set_field(question, SLICE("X-Forwarded-Uri"), message_part(question, HTTP_TARGET));
	rewrite_set_field(question, SLICE("X-Forwarded-Host"),
			  message_part(question, HTTP_AUTHORITY));
	rewrite_set_field(question, SLICE("X-Forwarded-Proto"),
			  slice_of(x->is_secure ? "https" : "http"));
	message_set_part(question, HTTP_METHOD, SLICE("GET"));
	message_set_part(question, HTTP_AUTHORITY, route->rules.forward.authority);
	message_set_part(question, HTTP_TARGET, slice_of(route->rules.forward.target));
}

/* Returns 1 if only the forward-auth server may set this field, else 0 or ERR_LIMIT. */
static int is_verdict_field(const struct lb_route *route, struct slice name, struct buf *scratch)
{
	const struct lb_patterns *names = &route->rules.answer_names;
	int found = is_listed_field(&route->set.forward_auth_response_header, name);

	if (found || !names->count)
		return found;
	if (name.len > ROUTE_NAME_MAX)
		return ERR_LIMIT;
	found = pattern_matches(names->items->pattern, name);
	buf_reset(scratch);
	for (size_t i = 0; i < name.len; i++)
		buf_add_char(scratch, strchr("_.", name.data[i]) ? '-' : name.data[i]);
	return found || slice_equal(name, buf_slice(scratch)) ?
		       found :
		       pattern_matches(names->items->pattern, buf_slice(scratch));
}

static bool is_listed_cookie(const struct strings *names, struct slice value)
{
	struct slice name = slice_trim(slice_cut(&value, '='));

	for (uint32_t i = 0; i < names->count; i++)
		if (slice_is(name, names->items[i]) || strcmp(names->items[i], "*") == 0)
			return true;
	return false;
}

static void take_consent(struct lb_exchange *x, const struct lb_route *route)
{
	const struct http_message *answer = &x->answer->head;
	struct buf *scratch = &x->caller.host->scratch;

	for (struct http_field f = { 0 }; message_next(&x->request, &f);)
		if (is_verdict_field(route, f.name, scratch) &&
		    (!rewrite_is_claim(f.name) || x->is_trusted ||
		     is_listed_field(&route->set.forward_auth_response_header, f.name)))
			message_drop(&x->request, &f);
	for (struct http_field f = { 0 }; message_next(answer, &f);)
		if (is_verdict_field(route, f.name, scratch) > 0)
			message_remove(&x->request, f.name); /* the value that lb itself had set */
	for (struct http_field f = { 0 }; message_next(answer, &f);) {
		if (is_verdict_field(route, f.name, scratch) > 0)
			message_add(&x->request, f.name, f.value);
		if (slice_is_nocase(f.name, "set-cookie") &&
		    is_listed_cookie(&route->set.forward_auth_cookie, f.value)) {
			message_add(&notes_of(x)->fields, f.name, f.value);
			notes_count(x);
		}
	}
}

void access_by_forward_auth(struct lb_exchange *x)
{
	const struct lb_route *route = x->pool->guard ? find_protection(x) : NULL;
	struct exchange_answer *a = route ? x->answer : NULL;
	struct http_message question;
	struct lb_pool *gate;

	if (!route || !route->set.forward_auth)
		return;
	/* lb has made the answer itself, not the forward-auth server */
	if (a && !a->head.version) {
		exchange_refuse(x, LB_NO_VERDICT);
	} else if (a && a->head.status / 100 == 2) {
		take_consent(x, route);
	} else if (a) {
		exchange_answer(x, &a->head, buf_slice(&a->body));
	} else {
		message_init(&question);
		write_question(x, route, &question);
		gate = router_find_gate(x->caller.host->router, x->pool->guard, &question);
		if (!gate || question.bytes.failed)
			exchange_refuse(x, gate ? LB_LARGE_HEAD : LB_NO_VERDICT);
		else
			exchange_ask(x, gate, &question);
		message_done(&question);
	}
}
