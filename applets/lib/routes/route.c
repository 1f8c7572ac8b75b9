/* Implements route.h. Settings end up in headers, logs and other programs' configuration files, so
 * each text is checked here for the characters that it may have. */
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/redact.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/subjects.h"
#include "base/ascii.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "base/typos.h"
#include "applets/lib/net/netmap.h"
#include "codec/yaml.h"
#include "http/parse.h"

static const char *const modes[] = { "http", "tcp", "udp", NULL };
static const char *const balances[] = { "least", "round-robin", "two-choices", "source", NULL };
static const char *const proxies[] = { "off", "v1", "v2", NULL };
static const char *const protocols[] = { "http", "https", "h2c", "h2", NULL };
static const char *const logs[] = { "off", "common", "json", NULL };

#define ROUTE_SETTINGS(ROW, CHOICE) \
	ROW("config", config, STRING, "file", NULL, "Routes in YAML; reread when they change") \
	ROW("netmap", netmap, STRING, "file", NULL, \
	    "A swarm's ports and routes, from its daemon") \
	ROW("metrics", metrics, STRING, "address", NULL, "Serve /metrics and /stats there") \
	ROW("acme-dir", acme_dir, STRING, "folder", NULL, "Keep automatic certificates there") \
	ROW("replace", replace, FLAG, NULL, NULL, "Take over the sockets of the running lb") \
	ROW("name", name, STRING, NULL, NULL, "The route's name in logs and metrics") \
	CHOICE("mode", mode, modes, "What to balance") \
	ROW("listen", listen, LIST, "address", ":80", "Accept clients there") \
	ROW("listen-tls", listen_tls, LIST, "address", ":443", "Accept HTTPS there") \
	ROW("backend", backend, LIST, "address", NULL, \
	    "IP:PORT or NAME:PORT[,weight=N][,zone=NAME][,backup]") \
	CHOICE("backend-protocol", backend_protocol, protocols, "What the backends speak") \
	ROW("backend-ca", backend_ca, STRING, "file", NULL, \
	    "Authorities of the backends' certificates, in PEM") \
	ROW("backend-name", backend_name, STRING, "name", "the backend's, or the first host", \
	    "The name in the backends' certificates") \
	ROW("backend-verify", backend_verify, FLAG, NULL, "true", \
	    "Check the backends' certificates") \
	ROW("passthrough", passthrough, FLAG, NULL, NULL, \
	    "Pass TLS to the backends, by the client's server name") \
	ROW("http2", http2, FLAG, NULL, "true", "Offer clients HTTP/2") \
	ROW("port", port, COUNT, NULL, NULL, "Port of tasks, and of backends without a port") \
	ROW("host", host, LIST, "name", NULL, "Only this host, or *.DOMAIN") \
	ROW("path", path, LIST, "prefix", NULL, "Only this path and those below it") \
	ROW("exact-path", exact_path, LIST, "path", NULL, "Only this path") \
	ROW("header", header, LIST, "name:value", NULL, "Only requests with this header") \
	ROW("method", method, LIST, "name", NULL, "Only this method") \
	ROW("when", when, LIST, "condition", NULL, "Only if [!]PART REGEX holds") \
	ROW("priority", priority, COUNT, NULL, NULL, \
	    "Among routes with a priority, the highest wins") \
	ROW("strip-path", strip_path, FLAG, NULL, NULL, "Remove the prefix from the path") \
	ROW("certificate", certificate, LIST, "file", NULL, "Chain and key in PEM, or 'acme'") \
	ROW("redirect", redirect, FLAG, NULL, "true", "With a certificate, send HTTP to HTTPS") \
	ROW("require-tls13", require_tls13, FLAG, NULL, NULL, \
	    "Refuse clients that use TLS 1.2") \
	ROW("acme-email", acme_email, STRING, "address", NULL, "Contact for the authority") \
	ROW("acme-url", acme_url, STRING, "url", "Let's Encrypt", "The authority's directory") \
	ROW("acme-eab", acme_eab, STRING, "file", NULL, "An external account: KEY_ID:HMAC_KEY") \
	ROW("acme-profile", acme_profile, STRING, "name", NULL, \
	    "The kind of certificate, such as shortlived") \
	ROW("acme-dns", acme_dns, STRING, "provider:file", NULL, \
	    "Prove names by DNS: lego's provider, and its variables") \
	ROW("acme-domain", acme_domain, LIST, "name", NULL, \
	    "Order this name, or *.DOMAIN in place of its hosts") \
	CHOICE("balance", balance, balances, "How to choose a backend") \
	ROW("weight", weight, COUNT, NULL, "1", "Each backend's share; 0 drains it") \
	ROW("backup", backup, FLAG, NULL, NULL, "Use these backends only if the others fail") \
	ROW("sticky", sticky, STRING, "cookie", NULL, "Keep a browser at its backend") \
	ROW("slow-start", slow_start, DURATION, NULL, NULL, \
	    "Time in which a new or recovered backend grows to its whole weight") \
	ROW("zone", zone, LIST, "net=zone:...", NULL, "The nearest zones for these clients") \
	ROW("check", check, STRING, "tcp|/path", NULL, "Check the backends") \
	ROW("check-interval", check_interval, DURATION, NULL, "2s", "Time for each check") \
	ROW("hold", hold, DURATION, NULL, "30s in a swarm, else 0", \
	    "How long clients wait after the last backend is lost") \
	ROW("error-page", error_page, STRING, "file", NULL, \
	    "HTML page for the errors that lb answers itself; in a swarm, a config") \
	ROW("backend-limit", backend_limit, COUNT, NULL, NULL, \
	    "Maximum of concurrent requests at each backend") \
	ROW("client-limit", client_limit, COUNT, NULL, NULL, \
	    "Maximum of connections from one address") \
	ROW("client-rate", client_rate, COUNT, NULL, NULL, \
	    "Maximum of requests a second from one address") \
	ROW("header-timeout", header_timeout, DURATION, NULL, "10s", \
	    "Time limit for the TLS handshake and a request's head") \
	ROW("connect-timeout", connect_timeout, DURATION, NULL, \
	    "2s; 400ms while HTTP has another backend", "Time limit for connecting to a backend") \
	ROW("response-timeout", response_timeout, DURATION, NULL, "1m", \
	    "Time limit for a response's head, and in the queue") \
	ROW("idle-timeout", idle_timeout, DURATION, NULL, "1m", \
	    "Time limit for silence between requests and in bodies") \
	ROW("accept-proxy", accept_proxy, LIST, "net", NULL, \
	    "These clients send a PROXY header") \
	CHOICE("send-proxy", send_proxy, proxies, "Send backends a PROXY header") \
	ROW("trust", trust, LIST, "net", NULL, "Keep X-Forwarded-* of these clients") \
	CHOICE("access-log", access_log, logs, "Log every request") \
	ROW("slow-request", slow_request, DURATION, NULL, "1s", \
	    "In a swarm, log the requests that wait longer for their response") \
	ROUTE_MIDDLEWARES(ROW)

/* The table's last rows; route_rules.c checks their texts. */
#define ROUTE_MIDDLEWARES(ROW) \
	ROW("allow", allow, LIST, "net", NULL, "Only these clients; others get 403") \
	ROW("basic-auth", basic_auth, LIST, "file", NULL, \
	    "Ask for a password of this htpasswd file") \
	ROW("basic-auth-users", basic_auth_users, LIST, "user:hash", NULL, \
	    "Ask for a password of these users") \
	ROW("basic-auth-realm", basic_auth_realm, STRING, "text", "swarmbox", \
	    "The name in the browser's login prompt") \
	ROW("basic-auth-header", basic_auth_header, STRING, "name", NULL, \
	    "Tell backends the user in this header") \
	ROW("basic-auth-remove", basic_auth_remove, FLAG, NULL, NULL, \
	    "Hide the password from backends") \
	ROW("forward-auth", forward_auth, STRING, "url", NULL, \
	    "Ask this server about each request") \
	ROW("forward-auth-request-header", forward_auth_request_header, LIST, "name", NULL, \
	    "Send that server only these client headers") \
	ROW("forward-auth-response-header", forward_auth_response_header, LIST, "name", NULL, \
	    "Pass these headers of that server's answer to backends") \
	ROW("forward-auth-response-regex", forward_auth_response_regex, STRING, "regex", NULL, \
	    "Pass that server's matching headers to backends") \
	ROW("forward-auth-cookie", forward_auth_cookie, LIST, "name", NULL, \
	    "Pass these cookies of that server to clients") \
	ROW("forward-auth-ca", forward_auth_ca, STRING, "file", NULL, \
	    "Authorities of that server's certificate, in PEM") \
	ROW("forward-auth-verify", forward_auth_verify, FLAG, NULL, "true", \
	    "Check that server's certificate") \
	ROW("rate-limit", rate_limit, LIST, "limit", NULL, \
	    "N[/PERIOD] [burst=N] [by=host or by=header:NAME]") \
	ROW("body-limit", body_limit, SIZE, "size", NULL, "Maximum size of a request's body") \
	ROW("buffer", buffer, FLAG, NULL, NULL, \
	    "Read a body of up to 1 MiB first, and send it with a length") \
	ROW("redirect-scheme", redirect_scheme, STRING, "scheme", NULL, \
	    "Redirect to SCHEME[:PORT] [permanent]") \
	ROW("redirect-regex", redirect_regex, LIST, "rule", NULL, \
	    "Redirect by REGEX REPLACEMENT [permanent]") \
	ROW("request-header", request_header, LIST, "name:value", NULL, \
	    "Set this header for backends, or remove it") \
	ROW("request-header-secret", request_header_secret, LIST, "name:file", NULL, \
	    "Set this header for backends to the file's text") \
	ROW("response-header", response_header, LIST, "name:value", NULL, \
	    "Set this header for clients, or remove it") \
	ROW("hsts", hsts, STRING, "max-age=N", NULL, \
	    "Strict-Transport-Security, sent with HTTPS") \
	ROW("cors-origin", cors_origin, LIST, "origin", NULL, \
	    "Pages from this origin may read responses") \
	ROW("cors-origin-regex", cors_origin_regex, LIST, "regex", NULL, \
	    "Pages from such origins may read responses") \
	ROW("cors-method", cors_method, LIST, "name", "GET,HEAD,POST", \
	    "Those pages may use this method") \
	ROW("cors-header", cors_header, LIST, "name", NULL, "Those pages may send this header") \
	ROW("cors-expose", cors_expose, LIST, "name", NULL, "Those pages may read this header") \
	ROW("cors-credentials", cors_credentials, FLAG, NULL, NULL, \
	    "Those pages may send cookies and passwords") \
	ROW("cors-max-age", cors_max_age, COUNT, NULL, NULL, \
	    "Seconds for which browsers cache these permissions") \
	ROW("strip-prefix", strip_prefix, LIST, "prefix", NULL, \
	    "Remove this prefix from the path") \
	ROW("replace-path", replace_path, LIST, "rule", NULL, \
	    "Replace the path by /PATH, or by REGEX REPLACEMENT") \
	ROW("add-prefix", add_prefix, STRING, "prefix", NULL, "Put this before the path") \
	ROW("compress", compress, FLAG, NULL, NULL, "Compress responses with gzip") \
	ROW("compress-min", compress_min, SIZE, "size", "1k", \
	    "Leave smaller responses as they are") \
	ROW("compress-type", compress_type, LIST, "type", "texts", \
	    "Compress only this media type") \
	ROW("compress-except", compress_except, LIST, "type", NULL, \
	    "Do not compress this media type")

#define AS_ROW(name, member, kind, value, usual, help) \
	{ name, 0, OPTION_##kind, value, usual, help, offsetof(struct lb_settings, member), NULL },
#define AS_CHOICE(name, member, choices, help) \
	{ name, 0, OPTION_CHOICE, NULL, NULL, help, offsetof(struct lb_settings, member), choices },

const struct option route_options[] = { ROUTE_SETTINGS(AS_ROW, AS_CHOICE) { .name = NULL } };

const struct lb_route route_default = { .set = {
	.name = "-", .weight = { 1 }, .check_interval = { 2000 }, .header_timeout = { 10000 },
	.connect_timeout = { 2000 }, .response_timeout = { 60000 }, .idle_timeout = { 60000 },
	.slow_request = { 1000 },
} };

uint32_t route_hash(struct slice name)
{
	uint32_t hash = 2166136261;	/* FNV-1a */

	for (size_t i = 0; i < name.len; i++)
		hash = (hash ^ (uint8_t)name.data[i]) * 16777619;
	return name.len ? hash : 0;
}

int route_address(struct slice text, struct lb_listen *at)
{
	struct ip address = IP_ANY_V4;
	struct slice host;
	uint16_t port = 0;
	uint64_t number;

	if (slice_to_u64(slice_skip(text, slice_has_prefix(text, ":") ? 1 : 0), UINT16_MAX,
			 &number) == 0)
		port = (uint16_t)number;
	else if (ip_split(text, &host, &port) == 0 && slice_is(host, "localhost"))
		address = IP_LOOPBACK_V4;
	else if (ip_parse_port(text, &address, &port) < 0)
		return ERR_INVALID;
	if (!port)
		return ERR_INVALID;
	at->wants_ipv6 = ip_equal(address, IP_ANY_V6);
	at->address = ip_is_set(address) ? address : IP_ANY_V6;
	at->port = port;
	return 0;
}

int route_is_same_socket(struct lb_listen a, struct lb_listen b)
{
	return a.port == b.port && (a.kind == LB_UDP) == (b.kind == LB_UDP) &&
	       (!ip_is_set(a.address) || !ip_is_set(b.address) || ip_equal(a.address, b.address));
}

static const struct lb_network *smallest_network(const struct lb_networks *networks,
						 struct ip address)
{
	const struct lb_network *best = NULL;

	for (uint32_t i = 0; i < networks->count; i++) {
		const struct lb_network *n = &networks->items[i];

		if (ip_in_subnet(address, &n->subnet) &&
		    (!best || n->subnet.bits > best->subnet.bits))
			best = n;
	}
	return best;
}

/* A proxy that connects to "localhost" came from 127.0.0.1 while lb had no port at ::1. */
const struct lb_network *route_network(const struct lb_networks *networks, struct ip address)
{
	const struct lb_network *own = smallest_network(networks, address);

	if (!own && ip_equal(address, IP_LOOPBACK_V6))
		return smallest_network(networks, IP_LOOPBACK_V4);
	return own;
}

uint16_t route_port(const struct lb_route *route, enum lb_kind kind)
{
	for (uint32_t i = 0; i < route->listen_count; i++)
		if (route->listens[i].kind == kind)
			return route->listens[i].port;
	return 0;
}

int route_is_given(const struct lb_settings *s, const struct option *o)
{
	const void *value = (const char *)s + o->offset;

	return o->kind == OPTION_FLAG ? *(const int *)value != 0 :
	       o->kind == OPTION_STRING ? *(const char *const *)value != NULL :
	       o->kind == OPTION_LIST ? ((const struct strings *)value)->count > 0 :
	       ((const struct option_number *)value)->given;
}

/* ---- single values: each function returns NULL, or what the value should be ---- */

static int has_only_chars(struct slice text, const char *punctuation, size_t max)
{
	for (size_t i = 0; i < text.len; i++)
		if (!ascii_is_alnum(text.data[i]) && !strchr(punctuation, text.data[i]))
			return 0;
	return text.len > 0 && text.len <= max;
}

static const char *take_listen(struct lb_route *r, struct slice text, enum lb_kind kind)
{
	struct lb_listen *l;

	r->listens = arena_grow(&r->arena, r->listens, r->listen_count, sizeof(*l));
	l = &r->listens[r->listen_count++];
	l->kind = kind;
	return route_address(text, l) < 0 ? ":PORT, IP:PORT or [IPV6]:PORT" : NULL;
}

/* Reads NAME or NAME:PORT. The last label needs a letter: a mistyped address is not a name. */
static int take_target_name(struct lb_route *r, struct slice port, struct lb_target *t)
{
	struct slice name = slice_cut(&port, ':');
	uint64_t number = t->port;
	int has_letter = 0;

	for (size_t i = 0; i < name.len; i++)
		has_letter = name.data[i] == '.' ? has_letter && i + 1 == name.len :
			has_letter || !ascii_is_digit(name.data[i]);
	if (!has_letter || !has_only_chars(name, ".-_", ROUTE_HOST_MAX) ||
	    (port.data && slice_to_u64(port, UINT16_MAX, &number) < 0))
		return ERR_INVALID;
	t->task = arena_str(&r->arena, name);
	t->port = (uint16_t)number;
	t->is_named = 1;
	return 0;
}

static const char *take_target(struct lb_route *r, struct slice text)
{
	struct lb_target t = { .task = "", .port = (uint16_t)r->set.port.value,
			       .backup = r->set.backup > 0 };
	struct slice address = slice_cut(&text, ',');
	uint64_t weight = (uint64_t)r->set.weight.value;
	struct lb_listen at;

	if (route_address(address, &at) == 0) {
		t.address = at.address;
		t.port = at.port;
	} else if (ip_parse(address, &t.address) < 0) {
		(void)take_target_name(r, address, &t);		/* else it is not named */
	}
	if ((!ip_is_set(t.address) && !t.is_named) || !t.port)
		return "an IP address or a name, and a port, such as 10.0.0.1:80";
	while (text.len) {
		struct slice value = slice_trim(slice_cut(&text, ','));
		struct slice key = slice_cut(&value, '=');

		if (slice_is(key, "backup") && !value.data)
			t.backup = 1;
		else if (slice_is(key, "zone"))
			t.zone = route_hash(value);
		else if (!slice_is(key, "weight") ||
			 slice_to_u64(value, ROUTE_WEIGHT_MAX, &weight) < 0)
			return "IP:PORT[,weight=0..1000][,zone=NAME][,backup]";
	}
	t.weight = (uint16_t)weight;
	r->targets = arena_grow(&r->arena, r->targets, r->target_count, sizeof(t));
	r->targets[r->target_count++] = t;
	return NULL;
}

const char *route_take_network(struct lb_route *r, struct slice text, struct lb_networks *to)
{
	struct slice subnet = slice_cut(&text, '=');
	struct lb_network n = { .zones = { 0 } };

	for (int i = 0; to == &r->zones && text.len && i < ROUTE_ZONES_MAX; i++)
		n.zones[i] = route_hash(slice_cut(&text, ':'));
	if (ip_parse_subnet(subnet, &n.subnet) < 0 || text.len || (to == &r->zones && !n.zones[0]))
		return to == &r->zones ? "a network with its zones, such as 10.1.0.0/16=eu:us" :
			"a network such as 10.1.0.0/16";
	to->items = arena_grow(&r->arena, to->items, to->count, sizeof(n));
	to->items[to->count++] = n;
	return NULL;
}

static const char *take_host_name(struct lb_route *r, const char **text)
{
	char *lower = arena_str(&r->arena, slice_of(*text));

	for (char *c = lower; *c; c++)
		*c = ascii_lower(*c);
	*text = lower;
	if (strncmp(lower, "*.", 2) == 0)
		lower += 2;
	return has_only_chars(slice_of(lower), ".-_", ROUTE_HOST_MAX) ? NULL :
		"a host's name, such as example.org or *.example.org";
}

static int is_route_path(struct slice text, const char *punctuation)
{
	return has_only_chars(text, punctuation, 1024) && text.data[0] == '/';
}

#define AT(member) offsetof(struct lb_settings, member)

static const char *take_route_text(struct lb_route *r, size_t offset, const char **value)
{
	struct slice text = slice_of(*value);

	switch (offset) {
	case AT(listen): return take_listen(r, text, (enum lb_kind)r->set.mode.value);
	case AT(listen_tls): return take_listen(r, text, LB_HTTPS);
	case AT(backend): return take_target(r, text);
	case AT(zone): return route_take_network(r, text, &r->zones);
	case AT(accept_proxy): return route_take_network(r, text, &r->accept_proxy);
	case AT(trust): return route_take_network(r, text, &r->trust);
	case AT(acme_domain):
	case AT(host): return take_host_name(r, value);
	case AT(allow): return route_take_network(r, text, &r->allow);
	case AT(when): return route_rules_take(r, offset, text);
	case AT(path):
	case AT(exact_path):
		text.len -= offset != AT(exact_path) && text.len && text.data[text.len - 1] == '*';
		return is_route_path(text, "/.-_~%@:+=!$&'()") ? NULL :
			"a path such as /api";
	case AT(check):
		return is_route_path(text, "/.-_~%@:+=?&") || slice_is(text, "tcp") ? NULL :
			"tcp, or a path such as /health";
	case AT(header):
		return has_only_chars(slice_cut(&text, ':'), "-_", ROUTE_NAME_MAX) &&
		       has_only_chars(slice_trim(text), " /.-_~@:+=,;*()", 1024) ? NULL :
			"a header such as 'X-Beta: yes'";
	case AT(acme_email):
		return has_only_chars(text, ".-_+@", ROUTE_HOST_MAX) ? NULL : "a mail address";
	case AT(acme_url):
		return slice_has_prefix(text, "https://") ? NULL : "an address with https://";
	case AT(backend_name):
		return has_only_chars(text, ".-_", ROUTE_HOST_MAX) ? NULL : "a host's name";
	case AT(backend_ca):
	case AT(certificate):
	case AT(acme_dns):
	case AT(acme_eab):
	case AT(error_page):
		return text.len ? NULL : "a name";
	default:
		if (offset > AT(allow))
			return route_rules_take(r, offset, text);
		return has_only_chars(text, ".-_", ROUTE_NAME_MAX) ? NULL :
			"a name of letters, digits, '.', '-' and '_'";
	}
}

/* ---- whole routes ---- */

static int take_route_number(struct lb_route *r, const struct option *o, struct errmsg *msg)
{
	struct option_number *n = (void *)((char *)&r->set + o->offset);
	int64_t min = o->offset != AT(weight) && o->offset != AT(slow_start) &&
		      o->offset != AT(priority) && o->offset != AT(cors_max_age) &&
		      o->offset != AT(compress_min) && o->offset != AT(hold);
	int64_t max = o->offset == AT(weight) ? ROUTE_WEIGHT_MAX :
		      o->offset == AT(port) ? UINT16_MAX : 1000000;

	if (!n->given) {
		memcpy(n, (const char *)&route_default.set + o->offset, sizeof(*n));
	} else if (o->kind == OPTION_DURATION) {
		n->value /= MS_NS;
		if (n->value < 10 * min || n->value > 500 * 3600 * 1000)
			return errmsg_set(msg, ERR_INVALID, "%s: must be %s to 500h", o->name,
					  min ? "10ms" : "0");
	} else if (o->kind == OPTION_SIZE || o->offset == AT(priority) ||
		   o->offset == AT(cors_max_age)) {
		if (n->value < min)
			return errmsg_set(msg, ERR_INVALID, "%s: must be at least %d", o->name,
					  (int)min);
	} else if (n->value < min || n->value > max) {
		return errmsg_set(msg, ERR_INVALID, "%s: must be from %d to %d", o->name, (int)min,
				  (int)max);
	}
	return 0;
}

static int take_route_texts(struct lb_route *r, const struct option *o, struct errmsg *msg)
{
	void *member = (char *)&r->set + o->offset;
	struct strings *list = member, one = { member, *(const char **)member != NULL };

	if (o->kind == OPTION_STRING)
		list = &one;
	else if (list->count)	/* the caller's list must not point into our arena */
		list->items = memcpy(arena_array(&r->arena, list->count, sizeof(char *)),
				     list->items, list->count * sizeof(char *));
	for (uint32_t i = 0; i < list->count; i++) {
		const char *wanted = take_route_text(r, o->offset, &list->items[i]);

		if (wanted && redact_is_due(slice_of(o->name), slice_of(list->items[i])))
			return errmsg_set(msg, ERR_INVALID, "%s: entry %u is not %s", o->name,
					  i + 1, wanted);
		if (wanted)
			return errmsg_set(msg, ERR_INVALID, "%s: \"%.80s\" is not %s", o->name,
					  list->items[i], wanted);
	}
	return 0;
}

static int has_backend_tls(const struct lb_settings *s)
{
	return s->backend_protocol.value == LB_SECURE || s->backend_protocol.value == LB_H2;
}

/* Returns the first given setting that a route cannot apply to bytes that it does not decrypt. */
static const char *find_setting_of_requests(const struct lb_settings *s)
{
	static const char of_connections[] =
		"name,mode,listen-tls,backend,port,host,passthrough,balance,weight,backup,zone,"
		"slow-start,check,check-interval,backend-limit,client-limit,client-rate,hold,"
		"header-timeout,connect-timeout,idle-timeout,accept-proxy,send-proxy,access-log,"
		"slow-request";

	for (const struct option *o = route_options + ROUTE_PROCESS_OPTIONS; o->name; o++)
		if (route_is_given(s, o) && !http_list_has(SLICE(of_connections), o->name))
			return o->name;
	return NULL;
}

static const char *find_contradiction(const struct lb_settings *s)
{
	if (s->mode.value != LB_HTTP &&
	    (s->backend_protocol.given || s->passthrough > 0 || s->http2))
		return "mode: backend-protocol, passthrough and http2 need http";
	if (s->mode.value != LB_HTTP && s->require_tls13)
		return "mode: require-tls13 needs http";
	if (!has_backend_tls(s) && (s->backend_ca || s->backend_name || s->backend_verify))
		return "backend-protocol: backend-ca, -name and -verify need https or h2";
	if (s->backend_ca && s->backend_verify == OPTION_NO)
		return "backend-ca: has no effect while backend-verify is false";
	if (s->mode.value != LB_HTTP && !s->listen.count)
		return "listen: tcp and udp need an address, such as :5432";
	if (s->mode.value != LB_HTTP && (s->host.count || s->path.count || s->header.count ||
					 s->method.count || s->certificate.count || s->sticky))
		return "mode: host, path, header, method, certificate and sticky need http";
	if (s->mode.value != LB_HTTP && s->error_page)
		return "error-page: needs the mode http";
	if (s->mode.value == LB_UDP && s->slow_request.given)
		return "slow-request: needs the mode http or tcp";
	if (s->mode.value == LB_UDP && s->hold.given)
		return "hold: needs the mode http or tcp";
	if (s->mode.value == LB_UDP && (s->send_proxy.value || s->accept_proxy.count))
		return "mode: udp has no PROXY headers";
	if (s->listen_tls.count && !s->certificate.count && s->passthrough <= 0)
		return "listen-tls: needs a certificate";
	return NULL;
}

static void describe_match(struct lb_route *r)
{
	struct strings *lists[] = { &r->set.host, &r->set.path, &r->set.header, &r->set.method,
				    &r->set.exact_path, &r->set.when };
	char at[IP_TEXT_MAX];
	struct buf text;

	buf_init(&text, 2 * ROUTE_TEXT_MAX);
	buf_printf(&text, "%s %u", ip_format_port(r->listens->address, r->listens->port, at),
		   r->listens->kind);
	if (r->set.passthrough > 0)
		buf_add_str(&text, "\npassthrough");
	if (r->set.priority.given)
		buf_printf(&text, "\npriority %lld", (long long)r->set.priority.value);
	for (int k = 0; k < (int)(sizeof(lists) / sizeof(*lists)); k++) {
		if (lists[k]->count)
			strings_sort(lists[k]);
		for (uint32_t i = 0; i < lists[k]->count; i++)
			buf_printf(&text, "\n%d%s", k, lists[k]->items[i]);
	}
	r->match = arena_str(&r->arena, buf_slice(&text));
	buf_done(&text);
}

static int check_passthrough(const struct lb_settings *s, struct errmsg *msg)
{
	if (s->passthrough <= 0)
		return 0;
	if (find_setting_of_requests(s))
		return errmsg_set(msg, ERR_INVALID, "%s: cannot apply with passthrough, as lb sees "
				  "no request", find_setting_of_requests(s));
	if (s->check && *s->check == '/')
		return errmsg_set(msg, ERR_INVALID, "check: must be tcp with passthrough");
	return 0;
}

static void add_default_ports(struct lb_route *r)
{
	struct lb_settings *s = &r->set;

	/* Passthrough has no plain port, so this comes first. */
	if (s->passthrough > 0 && !s->listen_tls.count)
		s->listen_tls = strings_with(&r->arena, &s->listen_tls, ":443");
	/* A route that names only ports with TLS gets port 80 only if ACME needs it. */
	if (!s->listen.count && (!s->listen_tls.count || subjects_need_http(s)))
		s->listen = strings_with(&r->arena, &s->listen, ":80");
	if (!s->listen_tls.count && s->certificate.count)
		s->listen_tls = strings_with(&r->arena, &s->listen_tls, ":443");
}

/* Checks and takes each setting's values: first the numbers, then the texts. */
static int take_route_values(struct lb_route *r, struct errmsg *msg)
{
	const struct option *first = route_options + ROUTE_PROCESS_OPTIONS;
	int err = 0;

	for (const struct option *o = first; o->name && err == 0; o++)
		if (o->kind == OPTION_COUNT || o->kind == OPTION_DURATION || o->kind == OPTION_SIZE)
			err = take_route_number(r, o, msg);
	for (const struct option *o = first; o->name && err == 0; o++)
		if (o->kind == OPTION_STRING || o->kind == OPTION_LIST)
			err = take_route_texts(r, o, msg);
	return err;
}

/* Refuses settings that contradict each other, fills in the defaults, and parses the values. */
static int complete_route(struct lb_route *r, struct errmsg *msg)
{
	struct lb_settings *s = &r->set;
	const char *why = find_contradiction(s);
	int err = why ? errmsg_set(msg, ERR_INVALID, "%s", why) : check_passthrough(s, msg);

	if (err < 0)
		return err;
	if (has_backend_tls(s))
		r->backend_tls = (route_hash(slice_of(s->backend_ca)) * 31 +
				  route_hash(slice_of(s->backend_name))) << 2 |
				 (s->backend_verify == OPTION_NO ? 1 : 2);
	if (!s->name)
		s->name = "default";
	r->is_router = s->priority.given && !s->mode.given && strstr(s->name, LABELLED_TRAEFIK);
	r->error_page = s->error_page;
	add_default_ports(r);
	err = take_route_values(r, msg);
	if (err == 0)
		err = subjects_complete(r, msg);
	if (err == 0)
		err = route_rules_complete(r, msg);
	if (err == 0)
		describe_match(r);
	return err;
}

static int refuse_route_key(struct slice key, struct errmsg *msg)
{
	struct typos meant = { .typed = key };

	for (const struct option *o = route_options + ROUTE_PROCESS_OPTIONS; o->name; o++)
		typos_offer(&meant, slice_of(o->name));
	return errmsg_set(msg, ERR_INVALID, "%.*s: no such setting: %s%.*s", SLICE_SHOWN(key),
			  meant.nearest.len ? "did you mean " :
			  "each has the name of an option in 'swarmbox lb run --help'",
			  SLICE_ARGS(meant.nearest));
}

static int parse_route_text(struct lb_route *r, const char *text, struct errmsg *msg)
{
	static const struct command command = { .options = route_options + ROUTE_PROCESS_OPTIONS,
						.size = sizeof(r->set), .alone = 1 };
	char **argv = arena_grow(&r->arena, NULL, 0, sizeof(*argv));
	struct option_result parsed = { 0 };
	struct slice rest = slice_of(text);
	struct errmsg why = { "" };
	int argc = 1;

	r->text = arena_str(&r->arena, rest);
	while (rest.len) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');
		const struct option *o = command.options;

		if (slice_is(key, ROUTE_LEVEL)) {
			(void)slice_cut(&value, ' ');
			if (!value.len)
				continue;
			key = slice_cut(&value, '=');
		}
		if (slice_is(key, ROUTE_GUEST) &&
		    slice_to_u64(value, UINT64_MAX, &r->guest_rank) == 0)
			continue;
		if (slice_is(key, ROUTE_ASKER)) {
			r->asker = arena_str(&r->arena, value);
			continue;
		}
		while (o->name && !slice_is(key, o->name))
			o++;
		if (!o->name)
			return refuse_route_key(key, msg);
		argv = arena_grow(&r->arena, argv, (size_t)argc, sizeof(*argv));
		argv[argc++] = arena_printf(&r->arena, "--%s=%.*s", o->name, SLICE_ARGS(value));
	}
	if (option_parse(&command, &r->arena, argc, argv, &parsed, &why) < 0)
		return errmsg_set(msg, ERR_INVALID, "%s", why.text + strspn(why.text, "-"));
	r->set = *(struct lb_settings *)parsed.values;
	return 0;
}

static int make_lb_route(const struct lb_settings *set, const char *text, struct lb_route **route,
			 struct errmsg *msg)
{
	struct lb_route *r = mem_new(sizeof(*r));

	arena_init(&r->arena);
	if (set)
		r->set = *set;
	if ((text && parse_route_text(r, text, msg) < 0) || complete_route(r, msg) < 0) {
		route_free(r);
		return ERR_INVALID;
	}
	*route = r;
	return 0;
}

int route_new(const struct lb_settings *set, struct lb_route **route, struct errmsg *msg)
{
	return make_lb_route(set, NULL, route, msg);
}

int route_parse(const char *text, struct lb_route **route, struct errmsg *msg)
{
	return make_lb_route(NULL, text, route, msg);
}

void route_free(struct lb_route *route)
{
	if (route)
		arena_done(&route->arena);
	mem_free(route);
}

/* Returns the setting's row, or the table's end. */
static const struct option *find_route_option(struct slice key)
{
	const struct option *o = route_options;

	while (o->name && !slice_is(key, o->name))
		o++;
	return o;
}

/* Returns 1 if the values of a list may stand on lines of their own. */
static int is_list_of_lines(const struct option *o)
{
	static const char on_one_line[] = "listen,listen-tls,backend,host,path,header,method,"
		"certificate,zone,accept-proxy,trust";

	return o->kind == OPTION_LIST && !http_list_has(SLICE(on_one_line), o->name);
}

static int add_route_line(struct buf *text, const struct option *o, struct slice key,
			  struct slice value)
{
	static const char with_commas[] = "backend,header,when,rate-limit,redirect-regex,"
		"request-header,response-header,cors-origin-regex,replace-path";
	int is_whole = o->name && (o->kind != OPTION_LIST ||
				   http_list_has(SLICE(with_commas), o->name));
	int is_valid = 1;

	for (size_t i = 0; i < value.len; i++)
		is_valid &= (uint8_t)value.data[i] >= ' ';
	do {
		buf_add_slice(text, key);
		buf_add_char(text, '=');
		buf_add_slice(text, slice_trim(slice_cut(&value, is_whole ? '\n' : ',')));
		buf_add_char(text, '\n');
	} while (value.len);
	return is_valid;
}

int route_add(struct buf *text, struct slice key, struct slice value, struct errmsg *msg)
{
	const struct option *o = find_route_option(key);
	int is_valid = http_is_token(key);

	if (!is_list_of_lines(o))
		is_valid &= add_route_line(text, o, key, value);
	else
		do {	/* an empty value stays, so that it is an error */
			value = slice_trim(value);
			is_valid &= add_route_line(text, o, key,
						   slice_trim(slice_cut(&value, '\n')));
		} while (slice_trim(value).len);
	return is_valid && !text->failed ? 0 : errmsg_set(msg, ERR_INVALID, "%.*s: too long, or "
		"has a character that is not allowed", SLICE_SHOWN(key));
}

static int read_file_route(const struct yaml *from, struct buf *text, struct errmsg *msg)
{
	struct lb_route *route = NULL;
	int err = route_add(text, SLICE("name"), from->key, msg);

	if (from->type != YAML_MAP)
		return errmsg_set(msg, ERR_INVALID, "a route's name must be followed by its "
				  "settings, as in 'web: { backend: 10.0.0.1:80 }'");
	for (const struct yaml *s = from->first; s && err == 0; s = s->next) {
		/* "allow: []" must not mean that all are allowed. */
		if (s->type != YAML_LIST || (!s->first && find_route_option(s->key)->offset >=
					     AT(exact_path)))
			err = route_add(text, s->key, s->text, msg);
		for (const struct yaml *item = s->first; item && err == 0; item = item->next)
			err = route_add(text, s->key, item->text, msg);
	}
	if (err == 0)
		err = route_parse(buf_str(text), &route, msg);
	route_free(route);
	return err;
}

int route_read_file(struct arena *a, const char *file, struct slice yaml, struct strings *texts,
		    struct errmsg *msg)
{
	struct strings all = { 0 };
	struct yaml *root;
	struct buf text;
	int err = yaml_parse(a, file, yaml, &root, msg);

	if (err < 0)
		return err;
	if (!root || root->type != YAML_MAP)
		return errmsg_set(msg, ERR_INVALID, "%s: has no routes", file);
	all.items = arena_array(a, root->count, sizeof(*all.items));
	buf_init(&text, ROUTE_TEXT_MAX);
	for (const struct yaml *r = root->first; r; r = r->next) {
		err = read_file_route(r, &text, msg);
		all.items[all.count++] = arena_str(a, buf_slice(&text));
		buf_done(&text);
		if (err < 0)
			return errmsg_prefix(msg, err, "%s:%u: %.*s", file, r->line,
					     SLICE_SHOWN(r->key));
	}
	*texts = all;
	return 0;
}
