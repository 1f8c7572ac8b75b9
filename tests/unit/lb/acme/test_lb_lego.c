/* Tests of applets/lb/acme/lego.h and routes/subjects.h; test_wildcard_certificates.sh runs
 * lego. */
#include <stdio.h>
#include "applets/lb/acme/lego.h"
#include "applets/lib/routes/keyring.h"
#include "unit.h"

#define ENTRY(level, kind, more) \
	"{\"time\":\"2027-01-02T03:04:05Z\",\"level\":\"" level "\",\"msg\":\"" kind "\"" more "}\n"
#define WITH(name, text) ",\"" name "\":\"" text "\""
#define END(error)	 ENTRY("ERROR", "Error", WITH("error", error))
#define DNS		 "certificate=acme\nacme-dns=p:s\n"

static struct errmsg result;

/* Returns the filtered log, or the error. Without a log, returns the image and the command
 * instead. */
static const char *try_lego(const char *secret, const char *log)
{
	const struct lego_order order = { "*.a", "acme-dns:s", slice_of(secret) };
	struct arena a;
	const struct acme acme = {
		.arena = &a, .key = { 1 }, .url = "https://ca:4/d", .account = "", .profile = "p"
	};
	struct lego lego = { 0 };

	arena_init(&a);
	if (lego_prepare(&acme, &order, &lego, &result) == 0) {
		const char *words = lego.image;

		for (uint32_t i = 0; i < lego.command.count; i++)
			words = arena_printf(&a, "%s|%s", words, lego.command.items[i]);
		for (struct slice rest = slice_of(log); rest.len;)
			lego_take_line(&lego, slice_cut(&rest, '\n'));
		errmsg_set(&result, 0, "%s", log ? lego.said.text : words);
	}
	arena_done(&a);
	return result.text;
}

TEST(the_secret_chooses_legos_image_and_options)
{
	CHECK_STR(try_lego("# a\r\nexport T='x'\r\nLEGO_IMAGE=i\nLEGO_OPTIONS=-a 'b c'", NULL),
		  "i|sh|/tmp/lego.sh|ca_4|--server=https://ca:4/d|--dns=acme-dns|--domains=*.a|"
		  "--profile=p|-a|b c|--dns.propagation.disable-rns");
	CHECK(strstr(try_lego("LEGO_IMAGE=", NULL), LEGO_IMAGE "|"));
	CHECK(strstr(try_lego("LEGO_OPTIONS=-a 'b", NULL), "close its quotes"));
	CHECK(strstr(try_lego("A=1\nbare-token", NULL),
		     "line 2 of the credentials: must be NAME="));
	CHECK(!strstr(result.text, "bare"));
	CHECK_STR(try_lego("host ssh-rsa AAAA", NULL),
		  "the secret must have lines NAME=VALUE: see 'lego dnshelp'");
}

TEST(lego_makes_a_key_on_p256_unless_the_secret_names_another)
{
	static const char *const cases[][2] = { { "T=x", "EC256" },
						{ "LEGO_KEY_TYPE=RSA2048", "RSA2048" } };
	struct arena a;
	const struct acme acme = { .arena = &a, .key = { 1 }, .url = "https://ca", .account = "" };

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct lego_order order = { "*.a", "acme-dns:s", slice_of(cases[i][0]) };
		struct lego lego = {};

		CHECK_INT(lego_prepare(&acme, &order, &lego, nullptr), 0);
		CHECK_STR(labels_get(&lego.variables, "LEGO_KEY_TYPE"), cases[i][1]);
	}
	arena_done(&a);
}

static const char *list_options(const char *words)
{
	char secret[200];

	(void)snprintf(secret, sizeof(secret), "LEGO_OPTIONS=%s", words);
	return strstr(try_lego(secret, nullptr), "--profile=p") + strlen("--profile=p");
}

TEST(the_options_of_lego_4_keep_their_meaning)
{
	CHECK_STR(list_options("--dns.propagation-wait 2m"), "|--dns.propagation.wait|2m");
	CHECK_STR(list_options("--dns.propagation-wait=2m"), "|--dns.propagation.wait=2m");
	CHECK_STR(list_options("--dns.propagation.wait 2m"), "|--dns.propagation.wait|2m");
	CHECK_STR(list_options("--dns.disable-cp --dns-timeout=9"),
		  "|--dns.propagation.disable-ans|--dns.timeout=9|--dns.propagation.disable-rns");
	CHECK_STR(list_options("--dns.propagation-rns"), "|--dns.propagation.disable-rns=false");
	CHECK_STR(list_options("--dns.propagation-rns=false"), "|--dns.propagation.disable-rns");
	CHECK_STR(list_options("\nLEGO_DNS_PROPAGATION_WAIT=1m"), "");
}

TEST(an_image_of_lego_4_is_refused_with_the_step)
{
	CHECK_STR(try_lego("LEGO_IMAGE=goacme/lego:v4.35.2", nullptr), LEGO_TOO_OLD);
	CHECK_STR(try_lego("LEGO_IMAGE=mirror:5000/lego:v4@sha256:00", nullptr), LEGO_TOO_OLD);
	CHECK(strstr(try_lego("LEGO_IMAGE=goacme/lego:v5.4", nullptr), "|sh|"));
	CHECK(strstr(try_lego("LEGO_IMAGE=own_tools:v4", nullptr), "|sh|"));
	lego_explain(&(struct lego){}, 64, &result);
	CHECK_STR(result.text, LEGO_TOO_OLD);
}

TEST(a_provider_that_lego_5_lacks_is_refused_with_its_successor)
{
	struct arena a = {};
	struct lego_secret secret;

	arena_init(&a);
	CHECK_INT(lego_secret_read(&a, "azuredns:s", SLICE("A=1"), &secret, &result), 0);
	CHECK_INT(lego_secret_read(&a, "azure:s", SLICE("A=1"), &secret, &result), ERR_INVALID);
	CHECK(strstr(result.text, "name azuredns in acme-dns"));
	arena_done(&a);
}

TEST(legos_last_entry_has_the_cause)
{
	CHECK_STR(try_lego("", ENTRY("INFO", "one", "") END("two:\\nthree") "\n"), "two: three");
	CHECK_STR(try_lego("", ENTRY("WARN", "One.", WITH("error", "e")) ENTRY("DEBUG", "two", "")),
		  "One. e");
	CHECK_STR(try_lego("", END("resolver: one or more domains had a problem: [*.a: 403]")),
		  "[*.a: 403]");
	CHECK_STR(try_lego("", "sh: lego: not found"), "sh: lego: not found");
}

TEST(legos_errors_lose_the_secrets_values_in_each_spelling)
{
	const char *secret =
		"T=ab/cd+ef\"g h\nP=pw%41\nMANY=a.org:0123456789ab,b.org:short\nX_TTL=1";

	CHECK_STR(try_lego(secret, "401: ab/cd+ef\"g h, pw%41!"), "401: $T, $P!");
	CHECK_STR(try_lego(secret, "/ab%2Fcd%2bef%22g+h/pw%2541"), "/$T/$P");
	CHECK_STR(try_lego(secret, "{\"t\":\"ab\\/cd+ef\\\"g h\"}"), "{\"t\":\"$T\"}");
	CHECK_STR(try_lego(secret, END("401: \\u0061b/cd+ef\\\"g h")), "401: $T");
	CHECK_STR(try_lego(secret, "bad 0123456789ab for a.org"), "bad $MANY for a.org");
	CHECK_STR(try_lego(secret, "Get \"https://p/u?t=short\": EOF"),
		  "Get \"https://p/u?\": EOF");
}

TEST(a_token_at_the_end_of_a_long_error_is_not_cut_open)
{
	char line[2 * ERRMSG_MAX];

	for (int width = ERRMSG_MAX - 20; width < ERRMSG_MAX + 2; width++) {
		(void)snprintf(line, sizeof(line), "%0*dsecret-token", width, 0);
		CHECK(!strchr(try_lego("T=secret-token", line), 's'));
	}
}

#define LIMIT		   "acme: error: 429 :: urn:ietf:params:acme:error:rateLimited :: too many"
#define SLEEP(error, time) ENTRY("DEBUG", "Retry.", WITH("error", error) WITH("duration", time))
#define SLEEP_OF_GET(ns) \
	ENTRY("DEBUG", "retrying request", \
	      WITH("request", "GET u (status: 503)") ",\"timeout\":" #ns)

/* Parses lego's log, and leaves the explanation of its error in `result`. */
static struct lego read_lego_log(const char *log)
{
	struct lego lego = { 0 };

	for (struct slice rest = slice_of(log); rest.len;)
		lego_take_line(&lego, slice_cut(&rest, '\n'));
	lego_explain(&lego, 1, &result);
	return lego;
}

TEST(a_rate_limit_keeps_its_reason_and_its_time)
{
	CHECK_INT(read_lego_log(SLEEP(LIMIT, "250ms")).told_s, 1);
	CHECK_INT(read_lego_log(SLEEP(LIMIT, "soon")).told_s, 1);
	CHECK_INT(read_lego_log(SLEEP(LIMIT, "1s500ms")).told_s, 2);
	CHECK_INT(read_lego_log(SLEEP(LIMIT, "2d")).told_s, 172800);
	CHECK_INT(read_lego_log(SLEEP(LIMIT, "1d3h46m40s")).told_s, 100000);
	CHECK_STR(result.text, "the authority asks to wait: " LIMIT);
}

TEST(lego_may_sleep_briefly_for_a_busy_authority)
{
	CHECK_INT(read_lego_log(END("one") SLEEP("503", "30s") SLEEP_OF_GET(30000000000)).told_s,
		  0);
	CHECK_STR(result.text, "lego has failed with status 1: one");
	CHECK_INT(read_lego_log(SLEEP("503", "soon")).told_s, 0);
	CHECK_INT(read_lego_log(SLEEP("503", "1h")).told_s, 3600);
	CHECK_INT(read_lego_log(SLEEP_OF_GET(3600000000000)).told_s, 3600);
	CHECK(strstr(result.text, "asks to wait: GET u (status: 503)"));
}

TEST(a_failure_names_the_cname_that_lego_has_followed)
{
	read_lego_log(ENTRY("INFO", "dns01: Found CNAME entry.", WITH("cname", "me.b."))
			      END("bad authentication"));
	CHECK(strstr(result.text, "CNAME to me.b., which"));
	CHECK(strstr(result.text, "LEGO_DISABLE_CNAME_SUPPORT=true"));
	CHECK(strstr(result.text, ": bad authentication"));
}

/* Returns the secrets of the route's subjects and its number of ports, or the error. */
static const char *list_subjects(const char *text)
{
	struct lb_route *r;
	const char *all = "";

	if (route_parse(text, &r, &result) < 0)
		return result.text;
	for (uint32_t i = 0; i < r->subjects.count; i++)
		all = arena_printf(&r->arena, "%s%s ", all,
				   keyring_acme_name(&r->arena, r->subjects.items[i]));
	errmsg_set(&result, 0, "%s%u", all, r->listen_count);
	route_free(r);
	return result.text;
}

TEST(a_wildcard_replaces_the_hosts_one_label_below_it)
{
	CHECK_STR(list_subjects(DNS "acme-domain=*.A\nhost=b.a\nhost=c.b.a\nhost=a\nhost=ba"),
		  "acme-_.a acme-c.b.a acme-a acme-ba 2");
	CHECK_STR(list_subjects(DNS "host=b.a\nhost=*.a"), "acme-_.a 2");
	CHECK_STR(list_subjects(DNS "acme-domain=*.a\nlisten-tls=443"), "acme-_.a 1");
}

TEST(settings_for_dns_that_cannot_work_are_refused)
{
	CHECK(strstr(list_subjects("certificate=acme\nhost=*.a"), "only with acme-dns"));
	CHECK(strstr(list_subjects("certificate=acme\nacme-domain=a"), "needs acme-dns"));
	CHECK(strstr(list_subjects("acme-dns=p:s\nhost=a"), "needs the certificate acme"));
	CHECK(strstr(list_subjects(DNS), "needs a host"));
	CHECK(strstr(list_subjects(DNS "acme-domain=*.*.a"), "is not a host's name"));
	CHECK(strstr(list_subjects(DNS "acme-dns=p"), "PROVIDER:SECRET"));
	CHECK(strstr(list_subjects(DNS "acme-dns=p:"), "PROVIDER:SECRET"));
	CHECK(strstr(list_subjects(DNS "acme-dns=:s"), "PROVIDER:SECRET"));
}
