/* route.h - a route: which requests it takes, and how it balances them. Pure.
 *
 * Labels, files and flags have the same settings, from one table. Labels and files first become a
 * route's text, a line "KEY=VALUE" for each setting; the netmap carries that text.
 * docs/reference/load-balancer.md explains the settings.
 */
#ifndef SB_APPLETS_ROUTES_ROUTE_H
#define SB_APPLETS_ROUTES_ROUTE_H
#include "applets/lib/cli/option.h"
#include "applets/lib/routes/route_rules.h"
#include "base/ip.h"

enum {
	ROUTE_TEXT_MAX = 256 << 10,	/* some thousand backends */
	ROUTE_NAME_MAX = 127,		/* a service's name and a suffix */
	ROUTE_HOST_MAX = 253,		/* RFC 1035, 2.3.4 */
	ROUTE_WEIGHT_MAX = 1000,
	ROUTE_ZONES_MAX = 8,		/* zones that one client network ranks */
	ROUTE_BUFFER_MAX = 1 << 20,	/* of a body: as much as Traefik keeps in memory */
	ROUTE_PAGE_MAX = 64 << 10,	/* of an error page: it fits into a socket's buffer */
	ROUTE_HOLD_MS = 30000,		/* the default of `hold` in a swarm; elsewhere it is 0 */
	ROUTE_PROCESS_OPTIONS = 5,	/* rows of route_options that are not a route's settings */
};

/* The certificate's name that asks for automatic certificates. */
#define ROUTE_ACME "acme"
/* A manager appends this to a name in forward-auth that must lead to no service (RFC 6761). */
#define ROUTE_NO_SERVER ".invalid"
/* The keys of lines that only a manager writes: see guest_rank and asker. */
#define ROUTE_GUEST "@guest"
#define ROUTE_ASKER "@asker"
/* The key of a line "LEVEL KEY=VALUE" (legacy.h). In an old netmap file, it has only the level. */
#define ROUTE_LEVEL "@level"

/* What a port speaks. The first three are the values of the setting "mode". */
enum lb_kind { LB_HTTP, LB_TCP, LB_UDP, LB_HTTPS, LB_METRICS, LB_CONTROL };
enum lb_balance { LB_LEAST, LB_ROUND_ROBIN, LB_TWO_CHOICES, LB_SOURCE };
enum lb_protocol { LB_PLAIN, LB_SECURE, LB_H2C, LB_H2 };	/* of backend-protocol */
enum lb_log { LB_LOG_OFF, LB_LOG_COMMON, LB_LOG_JSON };

/* The values of route_options. */
struct lb_settings {
	const char *config, *netmap, *metrics, *acme_dir;	/* of the process, as is replace */
	int replace;
	const char *name, *sticky, *check, *acme_email, *acme_url, *acme_eab, *acme_profile;
	const char *acme_dns;
	struct strings acme_domain;
	struct strings listen, listen_tls, backend, host, path, header, method, certificate, zone;
	struct strings accept_proxy, trust;
	struct option_number mode, port, weight, balance, send_proxy, access_log;
	struct option_number backend_limit, client_limit, client_rate, slow_start, check_interval;
	struct option_number connect_timeout, header_timeout, response_timeout, idle_timeout;
	struct option_number hold, slow_request;
	const char *error_page;
	int strip_path, backup, redirect;
	const char *backend_ca, *backend_name;
	struct option_number backend_protocol;
	int backend_verify, http2, passthrough, require_tls13;
	/* From here on, only for HTTP */
	struct strings exact_path, when;
	struct option_number priority;
	/* From here on, those of ROUTE_MIDDLEWARES */
	struct strings allow, rate_limit, redirect_regex, request_header, response_header;
	struct strings basic_auth, basic_auth_users, strip_prefix, replace_path;
	struct strings forward_auth_request_header, forward_auth_response_header;
	struct strings forward_auth_cookie, compress_type, compress_except, request_header_secret;
	struct strings cors_origin, cors_origin_regex, cors_method, cors_header, cors_expose;
	const char *redirect_scheme, *basic_auth_realm, *basic_auth_header, *hsts, *add_prefix;
	const char *forward_auth, *forward_auth_response_regex, *forward_auth_ca;
	struct option_number body_limit, cors_max_age, compress_min;
	int basic_auth_remove, forward_auth_verify, cors_credentials, compress, buffer;
};

extern const struct option route_options[];

struct lb_listen {
	struct ip address;	/* only zeros: all addresses */
	uint16_t port;
	enum lb_kind kind;
	uint8_t wants_ipv6;	/* it was written as [::]:PORT */
	enum ip_only only;	/* of a published port without an address */
};

/* A backend as the configuration names it. */
struct lb_target {
	const char *task;	/* its id; "" without a swarm */
	struct ip address;
	uint32_t zone;		/* route_hash */
	uint16_t port, weight;
	uint8_t backup;
	uint8_t is_named;	/* `task` is a host's name, whose addresses are the backends */
	uint8_t elsewhere;	/* address and port are those of another node's lb */
};

struct lb_networks {
	struct lb_network {
		struct ip_subnet subnet;
		uint32_t zones[ROUTE_ZONES_MAX];	/* the nearest first, then 0 */
	} *items;
	uint32_t count;
};

/* Checked settings, with defaults. Durations are in milliseconds here; hosts are in lower case. */
struct lb_route {
	struct lb_settings set;
	const char *text;	/* NULL: made from flags */
	const char *match;	/* equal for routes that take the same requests */
	struct lb_listen *listens;
	struct lb_target *targets;
	uint32_t listen_count, target_count;
	int is_router;		/* it comes from traefik/router.h */
	uint64_t guest_rank;	/* 0: its stack had the host first; higher for each later stack */
	bool is_stopped;	/* set by lb: an operator has stopped its service */
	const char *request_log;	/* set by lb, as in struct netmap */
	uint32_t stack_hash;	/* set by lb: route_hash of its service's stack */
	const char *error_page;	/* its own, or that of the swarm's defaults; or NULL */
	const char *asker;	/* id of the service that has lent its forward-auth, or NULL */
	uint32_t backend_tls;	/* hash of the settings for TLS to backends; 0: no TLS */
	struct lb_networks zones, accept_proxy, trust, allow;
	struct strings subjects;	/* see subjects.h */
	struct lb_rules rules;
	struct arena arena;
};

/* The settings of a published port, and of a route that was removed. */
extern const struct lb_route route_default;

/* These two make a route, for route_free; route_new borrows the settings' texts. ERR_INVALID: msg
 * begins with the wrong setting's name. */
int route_new(const struct lb_settings *set, struct lb_route **route, struct errmsg *msg);
int route_parse(const char *text, struct lb_route **route, struct errmsg *msg);
void route_free(struct lb_route *route);
/* Appends a setting to a route's text. In lists of words, commas separate the values; in most
 * lists, line breaks do, too. ERR_INVALID with msg: a control character. */
int route_add(struct buf *text, struct slice key, struct slice value, struct errmsg *msg);
/* Converts a YAML file, a map from names to settings, into the texts of valid routes, in a.
 * ERR_INVALID or ERR_LIMIT: msg names the file and the line. */
int route_read_file(struct arena *a, const char *file, struct slice yaml, struct strings *texts,
		    struct errmsg *msg);

/* Returns 1 if the settings have a value for this row of route_options. */
int route_is_given(const struct lb_settings *s, const struct option *o);
/* Parses "80", ":80", "localhost:80", "192.0.2.1:80" or "[2001:db8::1]:80"; leaves the kind. 0 or
 * ERR_INVALID. */
int route_address(struct slice text, struct lb_listen *at);
/* Returns 1 if two programs cannot listen at both. */
int route_is_same_socket(struct lb_listen a, struct lb_listen b);
/* Returns a hash of a name, such as a zone's; 0 for the empty name. */
uint32_t route_hash(struct slice name);
/* Adds a network of one of r's settings. Returns NULL, or what the text should be. */
const char *route_take_network(struct lb_route *r, struct slice text, struct lb_networks *to);
/* Returns the smallest network that contains the address, or NULL. A network with 127.0.0.1 also
 * counts for ::1. */
const struct lb_network *route_network(const struct lb_networks *networks, struct ip address);
/* Returns the route's first port of that kind, or 0. */
uint16_t route_port(const struct lb_route *route, enum lb_kind kind);
#endif
