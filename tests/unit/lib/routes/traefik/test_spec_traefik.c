/* Traefik's labels in a service that was deployed at level 2: rules, middlewares, TLS, backends. */
#include <stdio.h>
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/traefik/file.h"
#include "applets/lib/routes/traefik/rule.h"
#include "unit.h"

#define ON   "traefik.enable=true\n"
#define R    "traefik.http.routers.r."
#define Q    "traefik.http.routers.q."
#define M    "traefik.http.middlewares."
#define LB   "traefik.http.services.x.loadbalancer."
#define BASE ON LB "server.port=8\n"
#define SITE BASE R "rule=Host(`a`)\n"
#define USES SITE R "middlewares="
#define USER "u:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="

static const char *usual_certificate;
static const char *dynamic_file; /* for the next conversion only */

/* Returns the routes, the notes and the refusal, with ';' between lines. `labels` has one label in
 * each line; a leading '+' makes a container label. */
static const char *convert_labels(const char *labels)
{
	static char result[1 << 16];
	struct container_spec container = { 0 };
	struct service s = { .spec = { .name = "s", .task_template.container_spec = &container },
			     .has_traefik_routes = 1 };
	struct traefik_shared shared = { .certificate = usual_certificate };
	struct labelled routes;
	struct arena a;
	const char *all = "";

	arena_init(&a);
	for (struct slice rest = slice_of(labels); rest.len;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');
		struct labels *to = *key.data == '+' ? &container.labels : &s.spec.labels;

		*to = labels_with(&a, to, arena_str(&a, slice_skip(key, *key.data == '+')),
				  arena_str(&a, value));
	}
	if (dynamic_file) /* an error goes to shared.fault */
		(void)traefik_file_share(&a, "f", slice_of(dynamic_file), &shared, &all,
					 &shared.fault);
	dynamic_file = NULL;
	all = "";
	traefik_labels_share(&a, &s.spec, &shared);
	labelled_served(&a, &s, &shared, &routes);
	for (uint32_t i = 0; i < routes.texts.count; i++)
		all = arena_printf(&a, "%s%s", all, routes.texts.items[i]);
	for (uint32_t i = 0; i < routes.notes.count; i++)
		all = arena_printf(&a, "%snote: %s\n", all, routes.notes.items[i]);
	(void)snprintf(result, sizeof(result), "%s%s%s", all,
		       *routes.refusal.text ? "refused: " : "", routes.refusal.text);
	for (char *at = strchr(result, '\n'); at; at = strchr(at, '\n'))
		*at = ';';
	arena_done(&a);
	return result;
}

/* These functions return `part` if the result contains it. Otherwise they return the whole result,
 * which the failed check then prints. */
static const char *served_with(const char *labels, const char *part)
{
	const char *result = convert_labels(labels);

	return strstr(result, part) && !strstr(result, "refused: ") ? part : result;
}

static const char *refused_with(const char *labels, const char *part)
{
	const char *result = convert_labels(labels);

	return strstr(result, part) && slice_has_prefix(slice_of(result), "refused: ") ? part :
											 result;
}

#define CHECK_SERVED(labels, part)  CHECK_STR(served_with(labels, part), part)
#define CHECK_REFUSED(labels, part) CHECK_STR(refused_with(labels, part), part)

TEST(traefik_labels_count_in_any_case_and_on_the_container)
{
	CHECK_SERVED(SITE,
		     "name=s.r.traefik;host=a;priority=3000027;port=8;note: router r: gets no");
	CHECK_SERVED("+Traefik.Enable=True\n+traefik.HTTP.Routers.r.Rule=host(\"a\")\n" LB
		     "Server.Port=8\n" R "entryPoints=web\n" R "middlewares=\n" R "service=x@swarm",
		     "host=a;priority=3000029;port=8;");
	CHECK_SERVED(SITE "+" R "rule=Host(`a`)", "host=a;");
	CHECK_REFUSED(SITE "+" R "rule=Host(`b`)", "traefik.http.routers.r.rule has two values");
	CHECK_REFUSED(R "rule=Host(`a`)", "need the label traefik.enable=true");
	CHECK_STR(convert_labels(SITE "+traefik.enable=false"), "");
	CHECK_SERVED(ON, "note: gets no route");
	CHECK_SERVED(SITE "swarmbox.tcp.listen=:5\nswarmbox.tcp.port=1", "port=1;name=s.r.traefik");
	CHECK(strstr(convert_labels(SITE "traefik.tcp.routers.t.rule=HostSNI(`*`)"), "port=8;"));
	CHECK(strstr(convert_labels(SITE "traefik.tcp.routers.t.rule=HostSNI(`*`)"),
		     "swarmbox.tcp.*"));
}

TEST(traefik_rules_become_conditions)
{
	static const char *const cases[][2] = {
		{ "Host(`a`, `b`) || Host(`*.c`)", "host=a;host=b;host=*.c;prio" },
		{ "Host(`a`) && (Path(`/x`) || PathPrefix(`/y`))",
		  "a;exact-path=/x;path=/y*;prio" },
		{ "(Host(`a`)||Host(`b`))&&PathPrefix(`/y`)", "host=a;host=b;path=/y*;prio" },
		{ "Host(`a`) || Host(`b`) && Path(`/x`)", "s.r.2.traefik;host=b;exact-path=/x;" },
		{ "Host(`a`) || Host(`a`) && Path(`/x`)", "host=a;prio" },
		{ "Host(`a`) && !PathPrefix(`/x.y`)", "host=a;when=!path ^/x\\.y;prio" },
		{ "!(Path(`/x`) || Method(`PUT`))", ";when=!path ^/x$;when=!method (?i:^PUT$);" },
		{ "!(Path(`/x`) && !Host(`a`))", "s.r.2.traefik;host=a;prio" },
		{ "Host(`a`) && Host(`b`)", "host=a;when=host (?i:^b$);" },
		{ "Path(`/x`) && PathPrefix(`/y`)", "exact-path=/x;when=path ^/y;" },
		{ "Path(`/x`) || PathRegexp(`\\.php$`)", "traefik;when=path ^/x$|(?:\\.php$);" },
		{ "PathPrefix(`/u/{id:[0-9]{2}}/{x}`)", "when=path ^/u/(?:[0-9]{2})/(?:[^/]+);" },
		{ "HostRegexp(`{sub:[a-z]+}.b`)", "when=host (?i:^(?:[a-z]+)\\.b$);" },
		{ "HostRegexp(`^.+\\.b$`)", "when=host (?:^.+\\.b$);" },
		{ "Header(`X-A`, `b c`)", "when=header:X-A ^b\\x20c$;" },
		{ "Query(`a=b`) && QueryRegexp(`c`, `d`)", "when=query:a ^b$;when=query:c (?:d);" },
		{ "ClientIP(`10.0.0.0/8`, `::1`)", "when=client 10.0.0.0/8,::1;" },
	};
	char labels[256];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		(void)snprintf(labels, sizeof(labels), BASE R "rule=%s", cases[i][0]);
		CHECK_SERVED(labels, cases[i][1]);
	}
}

TEST(a_wrong_traefik_rule_is_refused)
{
	static const char *const rules[] = {
		"Host(a)",
		"Host(`a`",
		"Host(`a`))",
		"(Host(`a`)",
		"Host(`a`) &&",
		"Host(`a`) Path(`/`)",
		"Hots(`a`)",
		"Host()",
		"Host(``)",
		"Host(`a,b`)",
		"Host(`a:80`)",
		"Path(`x`)",
		"()",
		"Header(`a`)",
		"PathRegexp(`(`)",
		"ClientIP(`me`)",
		"Host(\"\\n\")",
		"Host(`a`) & Path(`/`)",
	};
	char labels[256];

	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		(void)snprintf(labels, sizeof(labels), BASE R "rule=%s", rules[i]);
		CHECK_REFUSED(labels, "router r: ");
	}
	CHECK_REFUSED(BASE R "tls=true", "needs a rule");
}

TEST(traefik_rules_have_limits)
{
	const char *wide = "Method(`GET`)", *deep = "Host(`a`)", *hosts = "Host(`a`)";
	struct traefik_rule rule;
	struct arena a;

	arena_init(&a);
	for (int i = 1; i < TRAEFIK_RULE_ROUTES_MAX; i++)
		wide = arena_printf(&a, "%s||Header(`a`,`%d`)", wide, i);
	for (int i = 0; i < TRAEFIK_RULE_DEPTH_MAX; i++)
		deep = arena_printf(&a, "(%s)", deep);
	for (int i = 0; i < 300; i++)
		hosts = arena_printf(&a, "%s||Host(`%d.example.org`)", hosts, i);
	CHECK_INT(traefik_rule_parse(&a, wide, 0, &rule, NULL), 0);
	CHECK_INT(traefik_rule_parse(&a, deep, 0, &rule, NULL), 0);
	CHECK_INT(traefik_rule_parse(&a, hosts, 0, &rule, NULL), 0);
	CHECK_INT(rule.items[0].hosts.count, 301);
	CHECK_INT(traefik_rule_parse(&a, arena_printf(&a, "%s||Path(`/`)", wide), 0, &rule, NULL),
		  ERR_LIMIT);
	CHECK_INT(traefik_rule_parse(&a, arena_printf(&a, "(%s)", deep), 0, &rule, NULL),
		  ERR_LIMIT);
	CHECK_INT(traefik_rule_parse(&a, arena_printf(&a, "%s||%s", hosts, hosts), 0, &rule, NULL),
		  ERR_LIMIT);
	arena_done(&a);
}

/* Returns the text followed by `count` numbered parts. */
static const char *with_parts(struct arena *a, const char *text, const char *before,
			      const char *after, int count)
{
	for (int i = 0; i < count; i++)
		text = arena_printf(a, "%s%s%d%s", text, before, i, after);
	return text;
}

TEST(traefik_labels_have_limits)
{
	const char *rule = BASE R "rule=Host(`a`)";
	struct arena a;

	arena_init(&a);
	CHECK_SERVED(with_parts(&a, rule, "&&!Path(`/", "`)", 64), "/63$;");
	CHECK_REFUSED(with_parts(&a, rule, "&&!Path(`/", "`)", 65), "64 conditions");
	CHECK_SERVED(with_parts(&a, USES "m", "\n" M "m.headers.sslproxyheaders.", "=x", 256),
		     "has no effect");
	CHECK_REFUSED(with_parts(&a, USES "m", "\n" M "m.headers.sslproxyheaders.", "=x", 257),
		      "256 options");
	CHECK_SERVED(with_parts(&a, rule, "\ntraefik.http.routers.", ".rule=Path(`/`)", 31),
		     "s.30.traefik");
	CHECK_REFUSED(with_parts(&a, rule, "\ntraefik.http.routers.", ".rule=Path(`/`)", 32),
		      "32 routers");
	arena_done(&a);
}

TEST(traefik_priorities_keep_their_order)
{
	CHECK_SERVED(SITE R "priority=0", "priority=3000027;");
	CHECK_SERVED(SITE R "priority=-1", "priority=2999997;");
	CHECK_SERVED(SITE R "priority=100", "priority=3000300;");
	CHECK_SERVED(SITE R "priority=9223372036854775807", "priority=6917529027644081856;");
	CHECK_SERVED(SITE R "priority=9223372036854775806", "priority=6917529027644081853;");
	CHECK_REFUSED(SITE R "priority=high", "priority must be");
}

TEST(traefik_middlewares_become_settings)
{
	static const char *const cases[][2] = {
		{ "basicAuth.users=" USER "\n" M "m.basicauth.removeHeader=true",
		  "basic-auth-users=" USER ";basic-auth-remove=true;" },
		{ "basicauth.usersfile=/run/secrets/staff", "basic-auth=staff;" },
		{ "forwardauth.address=http://b:9/v?rd=x\n" M
		  "m.forwardauth.authResponseHeaders=A, B",
		  "forward-auth=http://b:9/v?rd=x;forward-auth-response-header=A;"
		  "forward-auth-response-header=B;" },
		{ "ipwhitelist.sourcerange=10.0.0.0/8, ::1", "allow=10.0.0.0/8;allow=::1;" },
		{ "ratelimit.average=100", "rate-limit=100/1s burst=1;" },
		{ "ratelimit.average=5\n" M "m.ratelimit.period=1m\n" M "m.ratelimit.burst=9\n" M
		  "m.ratelimit.sourcecriterion.requesthost=true",
		  "rate-limit=5/1m burst=9 by=host;" },
		{ "ratelimit.average=0", "port=8;note" },
		{ "buffering.maxRequestBodyBytes=2000", "body-limit=2000;" },
		{ "compress=true", "compress=true;" },
		{ "redirectscheme.scheme=https\n" M "m.redirectscheme.permanent=true",
		  "redirect-scheme=https permanent;" },
		{ "redirectregex.regex=^http://www\\.(.*) \n" M
		  "m.redirectregex.replacement=http://${1}",
		  "redirect-regex=^http://www\\.(.*)\\x20 http://${1};" },
		{ "stripprefix.prefixes=/a/b,/a, /a/c",
		  "strip-prefix=/a/b*;strip-prefix=/a*;note" },
		{ "stripprefixregex.regex=/v[0-9]", "replace-path=^(?:/v[0-9])/? /;" },
		{ "addprefix.prefix=/a", "add-prefix=/a;" },
		{ "replacepath.path=/a", "replace-path=/a;" },
		{ "replacepathregex.regex=^/a", "replace-path=^/a $_;" },
		{ "headers.customRequestHeaders.X-A=b, c\n" M
		  "m.headers.customresponseheaders.Server=",
		  "request-header=X-A: b, c;response-header=Server:;" },
		{ "headers.stsSeconds=9\n" M "m.headers.stsPreload=true",
		  "hsts=max-age=9; preload;" },
		{ "headers.framedeny=true\n" M "m.headers.customFrameOptionsValue=SAMEORIGIN",
		  "DENY;response-header=X-Frame-Options: SAMEORIGIN;" },
		{ "headers.accessControlAllowOriginList=*", "cors-origin=*;" },
		{ "headers.allowedHosts=a,b.c", "when=host ^(?:a|b\\.c)$;" },
		{ "headers.sslProxyHeaders.X-Forwarded-Proto=https", "Proto has no effect" },
		{ "retry.attempts=3",
		  "note: router r: middleware m: retry.attempts has no effect" },
	};
	char labels[512];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		(void)snprintf(labels, sizeof(labels), USES "m@docker\n" M "m.%s", cases[i][0]);
		CHECK_SERVED(labels, cases[i][1]);
	}
}

TEST(a_service_gets_no_route_if_one_would_lack_protection)
{
	static const char *const cases[][2] = {
		{ "plugin.bouncer.enabled=true", "m: plugin is not supported" },
		{ "digestauth.users=a:b:c", "digestauth is not supported" },
		{ "basicauth.user=" USER, "basicauth.user is not supported" },
		{ "basicauth.users=", "users is needed" },
		{ "basicauth.users=,", "basic-auth-users" },
		{ "basicauth.users=u:", "basic-auth-users" },
		{ "basicauth=true", "users is needed" },
		{ "basicauth.usersfile=/etc/users", "/run/secrets/NAME" },
		{ "basicauth.usersfile=/run/secrets/", "basic-auth" },
		{ "ipallowlist.sourcerange= ", "sourcerange is needed" },
		{ "ipallowlist.sourcerange=::1\n" M "m.ipallowlist.ipstrategy.depth=1",
		  "depth is not" },
		{ "forwardauth.address=http://b\n" M "m.forwardauth.tls.cert=/c",
		  "tls.cert is not" },
		{ "forwardauth.address=http://b\n" M "m.forwardauth.forwardBody=true",
		  "Body is not" },
		{ "compress=true\n" M "m.ipallowlist.sourcerange=::1", "another type" },
		{ "headers.framedeny=yes", "must be true or false" },
		{ "ratelimit.average=many", "must be a whole number" },
		{ "chain.middlewares=m", "contains itself" },
		{ "chain.middlewares=gone", "gone is not defined" },
	};
	char labels[512];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		(void)snprintf(labels, sizeof(labels), Q "rule=Host(`a`)\n" USES "m\n" M "m.%s",
			       cases[i][0]);
		CHECK_REFUSED(labels, cases[i][1]);
	}
	CHECK_REFUSED(SITE R "middlewares[0]=m", "\"middlewares[0]\" is not supported");
	CHECK_REFUSED(SITE R "entrypoints[0]=vpn", "\"entrypoints[0]\" is not supported");
	CHECK_REFUSED(SITE R "middleware=m", "\"middleware\" is not supported");
	CHECK_REFUSED(SITE "traefik.http.router.r.middlewares=m", "traefik.http.router are not");
	CHECK_REFUSED(SITE R "tls.options=mtls@file", "mtls@file is not defined");
	CHECK_REFUSED(SITE R "entrypoints=vpn", "vpn may be private");
	CHECK_SERVED(SITE R "entrypoints=vpn,web", "vpn has no effect");
}

TEST(a_middleware_from_a_file_may_be_labels_with_its_whole_name)
{
	CHECK_REFUSED(USES "m@file\n" M "m.compress=true", "--traefik-config NAME");
	CHECK_SERVED(USES "m@file\n" M "m@file.compress=true", "compress=true;");
}

#define PARTS \
	"\n" M "a.headers.customresponseheaders.X=a\n" M "b.headers.customresponseheaders.X=b\n" M \
	"c.chain.middlewares=a, b@swarm\n" M "strip.stripprefix.prefixes=/p\n" M \
	"add.addprefix.prefix=/q\n" M "sso.forwardauth.address=http://b\n" M \
	"lan.ipallowlist.sourcerange=10.0.0.0/8\n" M "vpn.ipallowlist.sourcerange=10.1.0.0/16\n" M \
	"login.headers.customrequestheaders.Authorization=x"

TEST(a_chain_of_traefik_keeps_its_order_or_is_refused)
{
	CHECK_SERVED(USES "c,lan" PARTS, "10.0.0.0/8;response-header=X: b;response-header=X: a;");
	CHECK_SERVED(USES "sso,login,strip,add" PARTS, "x;strip-prefix=/p*;add-prefix=/q;");
	CHECK_SERVED(USES "lan,lan" PARTS, "allow=10.0.0.0/8;");
	CHECK_REFUSED(USES "lan,vpn" PARTS, "cannot follow lan");
	CHECK_REFUSED(USES "add,strip" PARTS, "out of order");
	CHECK_REFUSED(USES "strip,sso" PARTS, "change the path");
	CHECK_REFUSED(USES "login,sso" PARTS, "the header Authorization");
}

TEST(a_router_that_needs_tls_is_never_served_without_it)
{
	CHECK_REFUSED(SITE R "tls=true", "--traefik-cert acme");
	CHECK_REFUSED(SITE R "entrypoints=websecure", "needs TLS");
	CHECK_REFUSED(BASE R "rule=Path(`/`)\n" R "tls.certresolver=le", "--traefik-cert SECRET");
	CHECK_SERVED(SITE R "tls.certresolver=le", "certificate=acme;");
	CHECK_SERVED(SITE R "tls=false", "port=8;note: router r: gets no TLS");
	CHECK_SERVED(SITE R "entrypoints=web", "gets no TLS");
}

TEST(routers_without_a_resolver_get_the_default_certificate)
{
	usual_certificate = "site";
	CHECK_SERVED(SITE, "certificate=site;");
	CHECK_SERVED(SITE R "entrypoints=https", "certificate=site;");
	CHECK_SERVED(SITE R "entrypoints=web", "port=8;note");
	CHECK_SERVED(SITE R "tls.certresolver=le", "certificate=acme;");
	CHECK_SERVED(SITE R "tls.certresolver=le\n" R "tls.domains[0].sans=*.a",
		     "certificate=site;");
	usual_certificate = "acme";
	CHECK_SERVED(SITE, "certificate=acme;");
	CHECK_SERVED(BASE R "rule=Host(`*.a`)", "gets no TLS");
	usual_certificate = NULL;
}

#define SECURE \
	SITE Q "rule=Host(`a`)\n" Q "tls.certresolver=le\n" M \
	       "lan.ipallowlist.sourcerange=::1\n" M "up.redirectscheme.scheme=https\n"

TEST(a_router_without_tls_opens_no_way_around_a_router_with_tls)
{
	CHECK_SERVED(SECURE Q "middlewares=lan\n" R "middlewares=up",
		     "s.r.traefik;host=a;priority=3000029;port=8;redirect-scheme=https;");
	CHECK(!strstr(convert_labels(SECURE R "middlewares=up"), "https;certificate"));
	CHECK_SERVED(SECURE Q "middlewares=lan\n" R "entrypoints=web", "8;redirect-scheme=https;");
	CHECK_SERVED(SECURE R "entrypoints=web", "3000029;port=8;note");
	CHECK_SERVED(SECURE R "middlewares=lan", "allow=::1;certificate=acme;");
}

TEST(traefik_services_become_backends)
{
	CHECK_SERVED(SITE LB "server.scheme=h2c", "backend-protocol=h2c;");
	CHECK_SERVED(SITE LB "server.scheme=https", "protocol=https;backend-verify=false;");
	CHECK_SERVED(SITE LB "sticky.cookie.secure=true", "sticky=s;");
	CHECK_SERVED(SITE LB "sticky.cookie=false", "3000027;port=8;note");
	CHECK_SERVED(SITE LB "healthcheck.path=/h\n" LB "healthcheck.interval=5",
		     "check-interval=5s;check=/h;");
	CHECK_SERVED(SITE LB "healthcheck.path=/h\n" LB "healthcheck.port=9", "path has no effect");
	CHECK_SERVED(ON R "rule=Host(`a`)", "port=80;note: router r: lb assumes");
	CHECK_SERVED(SITE R "service=noop@internal", "weight=0;");
	CHECK_STR(convert_labels(SITE R "service=api@internal"),
		  "note: router r: is left out, as api@internal is a part of Traefik;");
	CHECK_REFUSED(SITE LB "serverstransport=t@file", "t@file is not defined");
	CHECK_REFUSED(SITE LB "passhostheader=false", "passhostheader is not supported");
	CHECK_REFUSED(SITE R "service=y@file", "only to this service's tasks");
	CHECK_REFUSED(SITE "traefik.http.services.y.loadbalancer.server.port=9",
		      "several services");
}

#define SETS(header) "\n" M "set.headers.customrequestheaders." header
#define LIMIT(header) \
	"\n" M "limit.ratelimit.average=1\n" M \
	"limit.ratelimit.sourcecriterion.requestheadername=" header

TEST(a_client_chooses_no_header_that_traefik_would_have_set_before_a_check)
{
	CHECK_REFUSED(USES "set,sso" PARTS SETS("X-Role=admin"), "changes the header X-Role");
	CHECK_REFUSED(USES "set,sso" PARTS SETS("X-Skip="), "changes the header X-Skip");
	CHECK_SERVED(USES "sso,set" PARTS SETS("X-Role=admin"), "request-header=X-Role: admin;");
	CHECK_SERVED(USES "set,sso" PARTS SETS("X-Forwarded-Proto=https"), "forward-auth=");
	CHECK_SERVED(USES "set,sso" PARTS SETS("X-Role=admin\n") M
		     "sso.forwardauth.authrequestheaders=Cookie",
		     "forward-auth=");
	CHECK_REFUSED(USES "set,limit" SETS("X-Key=") LIMIT("x-key"), "an earlier middleware sets");
	CHECK_REFUSED(USES "sso,limit" PARTS LIMIT("X-User\n") M
		      "sso.forwardauth.authresponseheaders=X-User",
		      "an earlier middleware sets");
	CHECK_REFUSED(USES "in,limit" LIMIT("X-User\n") M "in.basicauth.headerfield=X-User\n" M
							  "in.basicauth.users=" USER,
		      "an earlier middleware sets");
	CHECK_SERVED(USES "limit,set" SETS("X-Key=") LIMIT("X-Key"), "burst=1 by=header:X-Key;");
	CHECK_SERVED(USES "limit" LIMIT("X-Real-Ip"), "burst=1;");
}

TEST(a_host_outside_allowed_hosts_does_not_reach_the_next_router)
{
#define ONLY_A R "middlewares=m\n" M "m.headers.allowedhosts=c,a\n"
	CHECK_SERVED(BASE ONLY_A R "rule=Host(`a`,`b`)",
		     "name=s.r.refused1.traefik;host=a;host=b;priority=3000039;"
		     "when=!host ^(?:c|a)$;port=1;weight=0;");
	CHECK_SERVED(BASE ONLY_A R "rule=Path(`/`)", "s.r.refused1.traefik");
	CHECK(!strstr(convert_labels(BASE ONLY_A R "rule=Host(`a`)"), "refused"));
}

#define FILE_WITH(middlewares) "http:\n  middlewares: {" middlewares "}\n"

TEST(traefiks_file_defines_middlewares)
{
	dynamic_file = "x-lan: &lan [10.0.0.0/8, '::1']\n"
		       "http:\n"
		       "  middlewares:\n"
		       "    all:\n"
		       "      chain:\n"
		       "        middlewares: [lan, zip@file, head, own@docker]\n"
		       "    lan: {ipAllowList: {sourceRange: *lan}}\n"
		       "    zip: {compress: {}}\n"
		       "    head: {headers: {customResponseHeaders: {Server: }}}\n"
		       "    unused: {plugin: {x: {key: '{{ env \"KEY\" }}'}}}\n";
	CHECK_SERVED(USES "all@file\n" M "own.addprefix.prefix=/p\n" M "lan.compress=true",
		     "allow=10.0.0.0/8;allow=::1;compress=true;add-prefix=/p;"
		     "response-header=Server:;");
	dynamic_file = FILE_WITH("m: {compress: {}}");
	CHECK_REFUSED(USES "m", "m is not defined");
	dynamic_file = FILE_WITH("m: {compress: {}}");
	CHECK_REFUSED(USES "m@file\n" M "m@file.retry.attempts=1", "config f and service s define");
	dynamic_file = "# nothing yet\n";
	CHECK_SERVED(SITE, "port=8;");
}

TEST(what_lb_cannot_read_in_traefiks_file_withdraws_the_route)
{
	static const char *const cases[][2] = {
		{ FILE_WITH("m: {}"), "is not supported" },
		{ FILE_WITH("m: {basicAuth: {}}"), "users is needed" },
		{ FILE_WITH("m: {ipAllowList: {sourceRange: []}}"), "sourcerange is needed" },
		{ FILE_WITH("m: {ipAllowList: {sourceRange: [[a]]}}"), "sourcerange is needed" },
		{ FILE_WITH("m: {headers: {customRequestHeaders: {A: '{{ env 1 }}'}}}"),
		  "(a template)" },
		{ FILE_WITH("m: {chain: {middlewares: ['{{ .a }}']}}"), "is not defined" },
		{ FILE_WITH("m: {headers: {accessControlAllowOriginListRegex: ['a{1,2}']}}"),
		  "(an item with a comma)" },
		{ "http: [", "f:" },
		{ "http: {}\n---\ntls: {}", "f:2: a second document" },
		{ "[http.middlewares]", "no section http or tls" },
		{ "providers: {docker: {}}", "no section http or tls" },
		{ FILE_WITH("m: {compress: {}}") "entryPoints: {web: {http: {middlewares: [m]}}}",
		  "cannot apply entryPoints.web.http.middlewares" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		dynamic_file = cases[i][0];
		CHECK_REFUSED(USES "m@file", cases[i][1]);
	}
}

TEST(traefiks_file_has_limits)
{
	static char text[TRAEFIK_FILE_BYTES_MAX + 2];
	int n = snprintf(text, sizeof(text), "http: &a %0100000d\nx: [", 0);

	for (int i = 0; i < 11; i++)
		n += snprintf(text + n, sizeof(text) - (size_t)n, i < 10 ? "*a," : "*a]");
	dynamic_file = text;
	CHECK_REFUSED(SITE, "more than 1 MiB");
	memset(text, '#', TRAEFIK_FILE_BYTES_MAX);
	dynamic_file = text;
	CHECK_SERVED(SITE, "port=8;");
	text[TRAEFIK_FILE_BYTES_MAX] = '#';
	dynamic_file = text;
	CHECK_REFUSED(SITE, "more than 256 KiB");
}

TEST(tls_options_that_lb_cannot_meet_withdraw_the_route)
{
#define WITH_TLS      SITE R "tls.certresolver=le\n"
#define OPTIONS(text) "tls: {options: {" text "}}"
	dynamic_file = OPTIONS("default: {clientAuth: {caFiles: [/ca]}}");
	CHECK_REFUSED(WITH_TLS, "default@file: clientAuth.caFiles is not supported");
	dynamic_file = OPTIONS("default: {clientAuth: {clientAuthType: RequireAnyClientCert}}");
	CHECK_REFUSED(SITE, "clientAuthType is not supported");
	dynamic_file = OPTIONS("default: {clientAuth: {caFiles: [/ca]}}, open: {}");
	CHECK_SERVED(WITH_TLS R "tls.options=open@file", "certificate=acme");
	dynamic_file = OPTIONS("default: {clientAuth: {caFiles: [/ca]}}");
	CHECK_SERVED(SITE R "entrypoints=web", "port=8;");
	dynamic_file = OPTIONS("new: {minVersion: VersionTLS13}");
	CHECK_SERVED(WITH_TLS R "tls.options=new@file", "require-tls13=true");
	dynamic_file = OPTIONS("default: {minVersion: VersionTLS13}");
	CHECK_SERVED(WITH_TLS, "require-tls13=true");
	dynamic_file = OPTIONS("new: {minVersion: VersionTLS14}");
	CHECK_REFUSED(WITH_TLS R "tls.options=new@file", "minVersion is not supported");
	dynamic_file = OPTIONS("default: {minVersion: VersionTLS12, sniStrict: true}");
	CHECK_SERVED(WITH_TLS, "tls.options default@file: no effect: sniStrict;");
}

TEST(a_servers_transport_may_only_skip_the_check_or_set_timeouts)
{
#define VIA SITE LB "server.scheme=https\n" LB "serverstransport=t@file"
	dynamic_file = "http: {serversTransports: {t: {insecureSkipVerify: true}}}";
	CHECK_SERVED(VIA, "backend-verify=false");
	dynamic_file = "http: {serversTransports: {t: {forwardingTimeouts: {dialTimeout: 1s}}}}";
	CHECK_SERVED(VIA, "forwardingTimeouts.dialTimeout has no effect");
	dynamic_file = "http: {serversTransports: {t: {rootCAs: [/ca]}}}";
	CHECK_REFUSED(VIA, "rootCAs is not supported");
	dynamic_file = "http: {serversTransports: {t: {certificates: [{certFile: /c}]}}}";
	CHECK_REFUSED(VIA, "certFile is not supported");
}

TEST(a_protected_router_in_the_file_leaves_no_open_route_to_its_service)
{
#define GUARD(host, service, middleware) \
	FILE_WITH("lan: {ipAllowList: {sourceRange: '::1'}}, zip: {compress: {}}") \
	"  routers: {g: {rule: 'Host(`" host "`) && Path(`/admin`)', service: " service \
	", middlewares: [" middleware "]}}"
	dynamic_file = GUARD("a", "x@swarm", "lan");
	CHECK_REFUSED(SITE, "the protected router g@file in config f");
	dynamic_file = GUARD("a", "x@swarm", "unknown");
	CHECK_REFUSED(SITE, "the protected router g@file");
	dynamic_file = GUARD("a", "s@docker", "lan");
	CHECK_REFUSED(ON R "rule=Host(`a`)", "the protected router g@file");
	dynamic_file = GUARD("b", "x@swarm", "lan");
	CHECK_SERVED(SITE, "port=8;");
	dynamic_file = GUARD("a", "x", "lan");
	CHECK_SERVED(SITE, "port=8;");
	dynamic_file = GUARD("a", "x@swarm", "zip");
	CHECK_SERVED(SITE, "port=8;");
}

TEST(a_router_without_a_port_takes_the_lowest_exposed_one)
{
#define EXPOSES ON R "rule=Host(`a`)\n+swarmbox.run.expose="
	CHECK_SERVED(EXPOSES "3000", "port=3000;note: router r: gets no TLS");
	CHECK_SERVED(EXPOSES "3000-3001", "port=3000;note: router r: lb assumes");
	CHECK_SERVED(EXPOSES "53/udp", "port=80;note: router r: lb assumes");
}
