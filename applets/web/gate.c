/* Implements gate.h. The API normalises a path, so the gate passes only paths that normalising
 * leaves as they are: otherwise "/nodes/../metrics" would match one route here and another
 * there. */
#include "applets/web/gate.h"
#include "applets/lib/routes/redact.h"
#include "applets/web/files.h"
#include "base/timefmt.h"
#include "applets/lib/net/netmap.h"
#include "crypt/sha256.h"
#include "http/url.h"
#include "applets/lib/model/settings.h"

/* Browsers accept this name only over TLS, and for one host (RFC 6265bis, 4.1.3.2). */
#define COOKIE "__Host-swarmbox="

enum { OPERATOR = 1 << WEB_OPERATOR, PEOPLE = 1 << WEB_VIEWER | OPERATOR,
       PROGRAM = 1 << WEB_PROGRAM, DEPLOYER = 1 << WEB_DEPLOYER };
enum gate_kind {
	READS,		/* GET; all others are POST */
	TYPES,
	CHANGES,
	CHANGES_ALL,	/* it concerns every stack */
	CHANGES_STACK,	/* the daemon carries it out, for the stack in the path */
};

static const struct gate_route {
	char pattern[32];
	uint8_t kind, roles;
} gate_routes[] = {
	{ "/swarm/view", READS, PEOPLE },
	{ "/swarm/volumes", READS, PEOPLE },
	{ "/swarm/offsite", READS, PEOPLE },
	{ "/swarm/offsite/repositories", READS, PEOPLE },
	{ "/swarm/offsite/run", CHANGES_ALL, OPERATOR },
	{ "/swarm/audit", READS, PEOPLE },
	{ "/swarm/projects/{}/compose", CHANGES_STACK, OPERATOR },
	{ "/swarm/nodes/{}/availability", CHANGES_ALL, OPERATOR },
	{ "/swarm/usage/{}", READS, PEOPLE },
	{ "/swarm/traffic", READS, PEOPLE },
	{ "/swarm/requests", READS, PEOPLE },
	{ "/swarm/changes", READS, PEOPLE },
	{ "/services/{}/logs", READS, PEOPLE },
	{ "/tasks/{}/logs", READS, PEOPLE },
	{ "/configs/{}", READS, OPERATOR },
	{ "/swarm/act/{}", CHANGES, OPERATOR },
	{ "/tasks/{}/exec", CHANGES, OPERATOR },
	{ "/swarm/exec/{}", TYPES, OPERATOR },
	{ "/swarm/stacks/{}/history", READS, PEOPLE | DEPLOYER },
	{ "/swarm/stacks/{}/rollback", CHANGES_STACK, OPERATOR | DEPLOYER },
	{ "/swarm/stacks/{}/images", CHANGES_STACK, DEPLOYER },
	{ "/swarm/health", READS, PROGRAM },
	{ "/metrics", READS, PROGRAM },
	{ "/metrics/targets", READS, PROGRAM },
	{ "/nodes/{}/metrics", READS, PROGRAM },
	{ "/v1/catalog/...", READS, PROGRAM },
	{ "/v1/health/...", READS, PROGRAM },
	{ "/v1/agent/self", READS, PROGRAM },
	{ "/v1/status/leader", READS, PROGRAM },
};

static void answer_json(struct gate_verdict *v, int status, const char *text)
{
	v->reply.status = status;
	v->reply.content_type = SLICE("application/json");
	v->reply.body = slice_of(text);
}

#define REFUSE(v, status, why) answer_json(v, status, "{\"message\":\"" why "\"}\n")

/* An attacker's DNS can point any name at this host (DNS rebinding), but no address. */
static int is_own_host(const struct gate_request *r, struct slice host)
{
	struct slice name = { NULL, 0 };
	struct ip address;

	(void)ip_split(host, &name, &(uint16_t){ 0 });	/* else the name stays empty */
	return name.len && (ip_parse(name, &address) == 0 || slice_is_nocase(name, "localhost") ||
			    slice_is_nocase(name, r->hostname) ||
			    slice_is_nocase(name, settings_of_swarm(&r->cluster->spec).web_name));
}

static struct slice find_cookie(const struct http_head *head)
{
	struct slice rest = http_head_find(head, "Cookie");

	while (rest.len) {
		struct slice cookie = slice_trim(slice_cut(&rest, ';'));

		if (slice_has_prefix(cookie, COOKIE))
			return cookie;
	}
	return rest;
}

static const char *hash_secret(struct arena *a, struct slice secret)
{
	char *text = arena_new(a, SHA256_HEX);
	uint8_t hash[SHA256_LEN];

	sha256(secret, hash);
	sha256_hex(hash, text);
	return text;
}

/* Returns the hash of a browser's secret; NULL: a half is missing. */
static const char *hash_session(struct arena *a, const struct http_head *head)
{
	struct slice cookie = find_cookie(head), key = http_head_find(head, "X-Key");

	return !cookie.len || key.len < WEB_SECRET_LEN ? NULL : hash_secret(a, slice_of(
		arena_printf(a, "%.*s\n%.*s", SLICE_ARGS(cookie), SLICE_ARGS(key))));
}

static struct slice find_token(const struct http_head *head)
{
	struct slice token = http_head_find(head, "Authorization");

	return slice_is_nocase(slice_cut(&token, ' '), "Bearer") ? token :
	       http_head_find(head, "X-Consul-Token");
}

static const struct web_login *find_login(struct arena *a, const struct gate_request *r)
{
	struct slice token = find_token(r->head);
	const struct web_login *l;

	l = web_login_find(&r->cluster->logins, token.len ? hash_secret(a, token) :
			   hash_session(a, r->head), r->clock);
	return l && !l->is_link ? l : NULL;
}

static const char *describe_session(struct arena *a, const struct web_login *l)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	json_printf(&w, "'name':%s,'role':%s,'expires':%jd", l->name, web_role_names[l->role],
		    l->expires_at / MS_NS);
	if (l->stacks.count)
		json_put_strings(&w, "stacks", l->stacks.items, l->stacks.count);
	json_close_object(&w);
	const char *copy = arena_str(a, buf_slice(&text));

	buf_done(&text);
	return copy;
}

/* The cookie is worth nothing until a link binds it to a session. It ends with the browser, unless
 * that session has a lifetime of its own; each visit renews it then, as browsers keep a cookie for
 * 400 days at most (RFC 6265bis, 5.5). */
static void tell_session(struct arena *a, const struct gate_request *r, struct gate_verdict *v)
{
	static const char rules[] = "Path=/; Secure; HttpOnly; SameSite=Strict";
	const struct slice known = find_cookie(r->head);
	const struct web_login login = v->login ? web_login_by_clock(v->login, r->clock) :
						  (struct web_login){ 0 };
	char cookie[SHA256_HEX];

	sha256_hex(r->random, cookie);
	if (!known.len)
		v->reply.headers = slice_of(arena_printf(a, "Set-Cookie: " COOKIE "%s; %s\r\n",
							 cookie, rules));
	else if (login.life_ns && !web_login_is_token(&login))
		v->reply.headers = slice_of(arena_printf(a, "Set-Cookie: %.*s; Max-Age=%jd; %s\r\n",
			SLICE_ARGS(known), (login.expires_at - r->clock.now_ns) / SECOND_NS + 1,
			rules));
	answer_json(v, 200, v->login ? describe_session(a, &login) : "null");
}

/* Wrong links end here, so a flood of them never reaches the leader or the log. */
static void redeem_link(struct arena *a, const struct gate_request *r, struct gate_verdict *v)
{
	const char *session = hash_session(a, r->head);
	const struct web_login *link = web_login_find(&r->cluster->logins, hash_secret(a,
		http_head_find(r->head, "X-Link")), r->clock);

	if (!link || !link->is_link || !session) {
		REFUSE(v, 401, "This link was already used, or has expired.");
		return;
	}
	v->login = link;
	v->is_change = 1;
	v->target = slice_of(arena_printf(a, "/swarm/logins/%s?session=%s", link->hash, session));
}

static int is_within_stacks(const struct web_login *l, enum gate_kind kind, const char *part)
{
	if (l->role == WEB_DEPLOYER)
		return strcmp(part, l->stack) == 0;
	return !l->stacks.count ||
	       (kind != CHANGES_ALL && (kind != CHANGES_STACK || strings_have(&l->stacks, part)));
}

static int passes_gate(struct arena *a, struct slice path, struct gate_verdict *v)
{
	int reads = slice_is(v->method, "GET");
	struct slice normal, part = { NULL, 0 };

	/* The store takes a key as it is sent. */
	if (reads && v->login->role == WEB_PROGRAM &&
	    slice_has_prefix(path, arena_printf(a, "/v1/kv/%s/", v->login->name)))
		return 1;
	if (http_path_normal(a, path, &normal) < 0 || !slice_equal(normal, path))
		return 0;
	for (size_t i = 0; i < sizeof(gate_routes) / sizeof(gate_routes[0]); i++) {
		const struct gate_route *route = &gate_routes[i];

		if (reads != (route->kind == READS) ||
		    !http_path_match(path, route->pattern, &part))
			continue;
		v->is_change = route->kind >= CHANGES;
		return route->roles >> v->login->role & 1 &&
		       is_within_stacks(v->login, route->kind, arena_str(a, part));
	}
	return 0;
}

/* The first parameter of a name counts. */
static void limit_deployer(struct arena *a, struct slice path, struct slice query,
			   struct gate_verdict *v)
{
	if (passes_gate(a, path, v))
		v->target = slice_of(arena_printf(a, "%.*s?by=%s&only=images&%.*s",
						  SLICE_ARGS(path), v->login->name,
						  SLICE_ARGS(query)));
	else
		answer_json(v, 403, arena_printf(a, "{\"message\":\"this token can only set the "
			"images of stack %s, read its history and roll it back\"}\n",
			v->login->stack));
}

static void refuse_route(struct gate_verdict *v)
{
	if (v->login->stacks.count)
		REFUSE(v, 403, "not available at this port, or not for a login that is limited to "
			       "some stacks");
	else
		REFUSE(v, 403, "not available at this port, or not for this role");
}

static void judge_request(struct arena *a, const struct gate_request *r, struct gate_verdict *v)
{
	const char *host = arena_str(a, http_head_find(r->head, "Host"));
	struct slice origin = http_head_find(r->head, "Origin");
	struct slice query = r->head->target, path = slice_cut(&query, '?');
	int posts = slice_is(r->head->method, "POST");
	/* No browser adds a token by itself. */
	int needs_origin = posts && !find_token(r->head).len;

	*v = (struct gate_verdict){ .method = r->head->method, .target = r->head->target,
				    .login = find_login(a, r) };
	if (!is_own_host(r, slice_of(host))) {
		REFUSE(v, 403, "unknown host name: see 'swarmbox swarm update --web-name'");
	} else if ((needs_origin || origin.len) &&
		   !slice_is(origin, arena_printf(a, "https://%s", host))) {
		REFUSE(v, 403, "the request comes from another site");
	} else if (!posts && !slice_is(v->method, "GET")) {
		REFUSE(v, 405, "only GET and POST are allowed");
	} else if (v->login && v->login->role == WEB_DEPLOYER) {
		limit_deployer(a, path, query, v);
	} else if (!posts && files_find(path, &v->reply)) {
		return;
	} else if (posts && slice_is(path, "/session")) {
		tell_session(a, r, v);
	} else if (posts && slice_is(path, "/login")) {
		redeem_link(a, r, v);
	} else if (!v->login && find_token(r->head).len) {
		REFUSE(v, 401, "not logged in: the token is wrong, expired or removed: see "
		       "'swarmbox web ls'");
	} else if (!v->login) {
		REFUSE(v, 401, "not logged in: see 'swarmbox web --help'");
	} else if (posts && slice_is(path, "/logout")) {
		v->method = SLICE("DELETE");
		v->target = slice_of(arena_printf(a, "/swarm/logins/%s", v->login->hash));
	} else if (!passes_gate(a, path, v)) {
		refuse_route(v);
	} else if (v->is_change && slice_has_prefix(path, "/swarm/")) {	/* the first `by` counts */
		v->target = slice_of(arena_printf(a, "%.*s?by=%s&%.*s", SLICE_ARGS(path),
						  v->login->name, SLICE_ARGS(query)));
	} else if (slice_has_prefix(path, "/v1/") && !slice_has_prefix(path, "/v1/kv/")) {
		v->target = slice_of(arena_printf(a, "%.*s?" HIDDEN_PARAMETER "=1&%.*s",
						  SLICE_ARGS(path), SLICE_ARGS(query)));
	} else if (slice_is(path, "/metrics")) {
		v->target = path;
	} else if (slice_is(path, "/metrics/targets")) {
		v->target = slice_of(arena_printf(a, "/metrics/targets?stale&address=%s%s", host,
						  slice_is(query, "shard") ? "&shard=1" : ""));
	}
}

void gate_decide(struct arena *a, const struct gate_request *r, struct gate_verdict *v)
{
	judge_request(a, r, v);
	if (v->login)
		v->author = (struct author){
			web_login_is_token(v->login) ? AUTHOR_TOKEN : AUTHOR_LOGIN, v->login->name,
			.stacks = v->login->stacks };
}
