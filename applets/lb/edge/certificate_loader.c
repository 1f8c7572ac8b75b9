/* Loads the routes' certificates, watches their dates, and gives them to new connections. */
#include "applets/lb/tls/site_certificates.h"
#include "applets/lb/edge/main.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/subjects.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"

enum {
	SESSIONS_MS = 12 * 3600 * 1000, /* RFC 5246 F.1.4 allows a session 24 hours */
	JUDGE_MS = 60000, /* how often expiry is checked; the wall clock may jump */
};

static const enum problem_kind certificate_problems[] = {
	[CERTIFICATE_ENDING] = PROBLEM_CERTIFICATE_ENDING,
	[CERTIFICATE_ENDED] = PROBLEM_CERTIFICATE_ENDED,
	[CERTIFICATE_EARLY] = PROBLEM_CERTIFICATE_EARLY,
};

/* Clears the certificate's date problems, except the problem for the state `kept`. */
static void clear_date_problems(const char *name, enum certificate_state kept)
{
	for (int state = CERTIFICATE_ENDING; state <= CERTIFICATE_EARLY; state++)
		if (state != (int)kept)
			helper_problem_clear(certificate_problems[state], name);
}

/* Reports or clears the certificate's health problems. Returns the Unix time at which its state
 * next changes, such as its expiry, or 0. */
static int64_t judge_certificate(const char *name, const struct lb_certificate *c, struct arena *a)
{
	int64_t now_ns = clock_wall_ns(), now_s = now_ns / SECOND_NS, at_s;
	enum certificate_state state = CERTIFICATE_VALID;
	enum problem_kind kind;
	char date[TIME_TEXT_MAX];

	if (c->fault.text[0])
		helper_problem_set(PROBLEM_CERTIFICATE_UNUSABLE, name, c->fault.text);
	else
		helper_problem_clear(PROBLEM_CERTIFICATE_UNUSABLE, name);
	if (!c->missing[0])
		helper_problem_clear(PROBLEM_CERTIFICATE_HOST, name);
	else if (helper_problem_set(PROBLEM_CERTIFICATE_HOST, name, c->missing))
		log_printf(LOG_WARNING, "lb: %s",
			   problem_fill(a, problem_kinds[PROBLEM_CERTIFICATE_HOST].cause, name,
					c->missing));
	if (c->cert && time_is_set(now_ns))
		state = site_certificates_judge(c->cert, now_s);
	clear_date_problems(name, state);
	if (state == CERTIFICATE_VALID)
		return c->cert ? site_cert_age_s(c->cert, 90) : 0;
	kind = certificate_problems[state];
	at_s = site_cert_age_s(c->cert, state == CERTIFICATE_EARLY ? 0 : 100);
	at_s = at_s < 1 ? 1 : at_s;
	time_format(at_s < INT64_MAX / SECOND_NS ? at_s * SECOND_NS : INT64_MAX, date);
	if (helper_problem_set(kind, name, date))
		log_printf(LOG_WARNING, "lb: %s",
			   problem_fill(a, problem_kinds[kind].cause, name, date));
	return at_s;
}

static void judge_certificates(struct loop_timer *t)
{
	struct lb_app *app = t->context;
	int64_t now_ms = clock_wall_ns() / MS_NS, wait_ms = JUDGE_MS;
	struct arena a;

	arena_init(&a);
	for (struct map_entry *e = map_first(&app->certificates); e; e = map_next(e)) {
		int64_t left_ms =
			judge_certificate(arena_str(&a, e->key), e->value, &a) * 1000 - now_ms;

		wait_ms = left_ms > 0 && left_ms < wait_ms ? left_ms : wait_ms;
	}
	arena_done(&a);
	if (app->certificates.count)
		loop_timer_set(&app->loop, t, loop_now_ms(&app->loop) + (uint64_t)wait_ms);
}

/* Reads the certificate's PEM texts, and loads them if they have changed. name: CHAIN or
 * CHAIN:KEY. */
static int refresh_certificate(struct lb_app *app, struct lb_certificate *c, char *name,
			       int is_acme)
{
	char *key = strchr(name, ':');
	struct site_cert *cert = NULL;
	uint8_t hash[SHA256_LEN];
	struct buf pem;
	int err;

	buf_init(&pem, 2 * KEYRING_SECRET_MAX + 2);
	if (key)
		*key = '\0';
	err = lb_read_secret(app, name, is_acme, &pem, &c->fault);
	if (key)
		*key = ':';
	buf_add_char(&pem, '\n');
	if (err == 0 && key)
		err = lb_read_secret(app, key + 1, 0, &pem, &c->fault);
	sha256(buf_slice(&pem), hash);
	if (err == 0 && (!c->cert || memcmp(hash, c->hash, sizeof(hash)) != 0) &&
	    site_cert_new(buf_slice(&pem), buf_slice(&pem), &cert, &c->fault) < 0)
		err = ERR_INVALID;
	buf_wipe(&pem);
	if (cert || (err == ERR_NOT_FOUND && app->options.netmap)) {
		site_cert_free(c->cert);
		c->cert = cert;
		memcpy(c->hash, hash, sizeof(hash));
	}
	return err;
}

/* Moves a certificate from `old` to app->certificates, and updates it. */
static int load_certificate(struct lb_app *app, struct map *old, const struct lb_route *route,
			    char *name, int is_acme, struct errmsg *msg)
{
	struct lb_certificate *c = map_get(&app->certificates, slice_of(name));
	int err;

	if (c) {
		site_certificates_add_route(c, route);
		return 0;
	}
	c = map_remove(old, slice_of(name));
	c = c ? c : mem_new(sizeof(*c));
	map_set(&app->certificates, slice_of(name), c);
	c->port_count = 0;
	c->missing[0] = '\0';
	site_certificates_add_route(c, route);
	err = refresh_certificate(app, c, name, is_acme);
	if (err == ERR_NOT_FOUND && is_acme)
		err = 0;
	if (err < 0)
		errmsg_set(msg, err, "certificate: %s%s%s", err == ERR_INVALID ? name : "",
			   err == ERR_INVALID ? ": " : "", c->fault.text);
	/* A missing secret is not reported in a swarm: a worker need not have received it, and the
	 * managers know which secrets do not exist. */
	if (err == 0 || (err == ERR_NOT_FOUND && app->options.netmap))
		c->fault.text[0] = '\0';
	return err;
}

static bool has_loaded_certificate(const struct lb_app *app, const char *name)
{
	const struct lb_certificate *c = map_get(&app->certificates, slice_of(name));

	return c && c->cert;
}

/* Loads the route's certificates. Until an automatic certificate is issued, its hosts use the
 * route's own certificate or lb's placeholder certificate. */
static int load_route_certificates(struct lb_app *app, struct map *old,
				   const struct lb_route *route, struct arena *a,
				   struct errmsg *msg)
{
	const struct lb_settings *s = &route->set;
	int failed = 0, needs_named = !subjects_stand_in(a, route);

	for (uint32_t i = 0; i < route->subjects.count; i++) {
		char *name = keyring_acme_name(a, route->subjects.items[i]);

		failed |= load_certificate(app, old, route, name, 1, msg) < 0;
		needs_named |= !has_loaded_certificate(app, name);
	}
	for (uint32_t i = 0; route->subjects.count && i < s->host.count; i++) {
		char *name = keyring_acme_name(a, s->host.items[i]);

		if (!has_loaded_certificate(app, keyring_host_name(a, route, s->host.items[i])))
			failed |= load_certificate(app, old, route, name, 1, msg) < 0;
	}
	for (uint32_t i = 0; needs_named && i < s->certificate.count; i++) {
		char *name = arena_str(a, slice_of(s->certificate.items[i]));

		if (strcmp(name, ROUTE_ACME) != 0)
			failed |= load_certificate(app, old, route, name, 0, msg) < 0;
	}
	return failed;
}

bool lb_requires_tls13(const struct lb_pool *p)
{
	for (const struct lb_member *m = p->members; m; m = m->next)
		if (m->route->set.require_tls13 == OPTION_YES)
			return true;
	return false;
}

int lb_load_certificates(struct lb_app *app, struct errmsg *msg)
{
	struct map old = app->certificates;
	struct arena a;
	int failed = 0;

	arena_init(&a);
	map_init(&app->certificates);
	app->has_tls13_routes = false;
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e))
		app->has_tls13_routes |= lb_requires_tls13(e->value);
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e))
		failed |= load_route_certificates(app, &old, ((struct lb_pool *)e->value)->route,
						  &a, msg);
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e))
		site_certificates_note_missing(&app->certificates,
					       ((struct lb_pool *)e->value)->route);
	for (struct map_entry *e = map_first(&old); e; e = map_next(e)) {
		helper_problem_clear(PROBLEM_CERTIFICATE_HOST, arena_str(&a, e->key));
		helper_problem_clear(PROBLEM_CERTIFICATE_UNUSABLE, arena_str(&a, e->key));
		clear_date_problems(arena_str(&a, e->key), CERTIFICATE_VALID);
	}
	site_certificates_done(&old);
	arena_done(&a);
	app->dates.call = judge_certificates;
	app->dates.context = app;
	judge_certificates(&app->dates);
	buf_reset(&app->thumbprint);
	/* stays empty if there is no thumbprint */
	(void)lb_read_secret(app, KEYRING_THUMBPRINT, 1, &app->thumbprint, NULL);
	buf_wipe(&app->keyring);
	return failed ? ERR_INVALID : 0;
}

bool lb_has_certificate(const struct lb_app *app, struct lb_listen at)
{
	return site_certificates_choose(&app->certificates, at, &(struct site_hello){ 0 }, 0) !=
	       NULL;
}

static struct site_cert *choose_certificate(void *context, const struct site_hello *hello)
{
	const struct lb_client *c = context;

	return site_certificates_choose(&c->app->certificates, c->port->at, hello,
					clock_wall_ns() / SECOND_NS);
}

/* Returns true if the handshake for this server name must use TLS 1.3. If the name also has a route
 * that allows TLS 1.2, the handshake succeeds, and only requests for the other routes are
 * refused. */
static bool needs_tls13(void *context, struct slice name)
{
	const struct lb_client *c = context;
	bool has_route = false;

	if (!c->app->has_tls13_routes)
		return false;
	for (struct map_entry *e = map_first(&c->app->lb.router.pools); e; e = map_next(e)) {
		const struct lb_pool *p = e->value;

		if (!site_certificates_serves_name(p->route, c->port->at, name))
			continue;
		if (!lb_requires_tls13(p))
			return false;
		has_route = true;
	}
	return has_route;
}

struct tls_channel *lb_accept_tls(struct lb_client *c, int has_http2)
{
	struct site_config config = { .choose = choose_certificate,
				      .needs_tls13 = needs_tls13,
				      .context = c,
				      .has_http2 = has_http2 };
	struct lb_app *app = c->app;
	struct tls_channel *channel;

	if (!app->sessions)
		app->sessions = site_sessions_new();
	if (loop_now_ms(&app->loop) - app->sessions_ms > SESSIONS_MS) {
		site_sessions_clear(app->sessions);
		app->sessions_ms = loop_now_ms(&app->loop);
	}
	config.sessions = app->sessions;
	entropy_fill(config.seed, sizeof(config.seed));
	channel = channel_accept(&config);
	mem_wipe(config.seed, sizeof(config.seed));
	return channel;
}
