/* Where the routes and the certificates come from: flags, a file, or the swarm. */
#include <stdio.h>
#include "applets/spec/keyring.h"
#include "applets/spec/labelled.h"
#include "applets/lb/main.h"
#include "base/mem.h"
#include "crypt/sha256.h"
#include "io/entropy.h"
#include "io/log.h"
#include "model/settings.h"

enum { SESSIONS_MS = 12 * 3600 * 1000 };	/* RFC 5246 F.1.4 allows a session 24 hours */

struct lb_certificate {
	struct site_cert *cert;
	uint8_t hash[SHA256_LEN];	/* of its texts */
};

static void begin_lb_netmap(void *context)
{
	lb_begin(&((struct lb_app *)context)->lb);
}

static void take_lb_record(void *context, const struct netmap *record)
{
	lb_update(&((struct lb_app *)context)->lb, record);
}

static void end_lb_netmap(void *context)
{
	struct lb_app *app = context;

	if (app->settle)
		app->settle(app);
}

/* Replaces all routes by those of the file, or none of them. */
static int read_route_file(struct lb_app *app, struct errmsg *msg)
{
	struct strings texts = { 0 };
	struct lb_route *route;
	struct arena a;
	struct buf yaml;
	int err;

	arena_init(&a);
	buf_init(&yaml, LB_TEXT_MAX);
	err = file_read(app->options.config, LB_TEXT_MAX, &yaml, msg);
	if (err == 0)
		err = route_read_file(&a, app->options.config, buf_slice(&yaml), &texts, msg);
	if (err == 0)
		router_begin(&app->lb.router);
	for (uint32_t i = 0; i < texts.count; i++)
		if (route_parse(texts.items[i], &route, NULL) == 0)
			router_add(&app->lb.router, "", route);
	buf_done(&yaml);
	arena_done(&a);
	return err;
}

static int has_route_flags(const struct lb_settings *o)
{
	for (const struct option *row = route_options + ROUTE_PROCESS_OPTIONS; row->name; row++)
		if (route_is_given(o, row))
			return 1;
	return 0;
}

int lb_configure(struct lb_app *app, struct errmsg *msg)
{
	const struct lb_settings *o = &app->options;
	struct lb_listen *metrics = &app->lb.metrics;
	struct errmsg why = { "" };
	struct lb_route *route;

	lb_init(&app->lb);
	buf_init(&app->keyring, KEYRING_MAX);
	app->netmap = (struct helper_netmap){ .begin = begin_lb_netmap, .take = take_lb_record,
		.end = end_lb_netmap, .context = app, .applet = "lb", .path = o->netmap };
	metrics->kind = LB_METRICS;
	if (o->metrics &&
	    route_address(slice_of(o->metrics), &metrics->address, &metrics->port) < 0)
		return errmsg_set(msg, ERR_INVALID, "--metrics needs :PORT or IP:PORT");
	if (!!o->netmap + !!o->config + has_route_flags(o) > 1)
		return errmsg_set(msg, ERR_INVALID, "routes come from one file or from flags, not "
				  "from both");
	if (!o->netmap && !o->config && !o->backend.count)
		return errmsg_set(msg, ERR_INVALID, "--backend or --config is needed");
	if (o->config && read_route_file(app, msg) < 0)
		return ERR_INVALID;
	if (o->backend.count) {
		if (route_new(o, &route, &why) < 0)
			return errmsg_set(msg, ERR_INVALID, "--%s", why.text);
		router_add(&app->lb.router, "", route);
	}
	lb_settle(&app->lb, NULL);
	return 0;
}

void lb_reload(struct lb_app *app)
{
	struct errmsg msg = { "" };

	if (read_route_file(app, &msg) < 0)
		log_printf(LOG_ERROR, "lb: %s; the routes stay as they are", msg.text);
	else if (app->is_serving)
		log_printf(LOG_INFO, "lb: %s: loaded", app->options.config);
	app->settle(app);
}

static void on_route_file(struct file_watch *w)
{
	lb_reload(w->context);
}

int lb_follow(struct lb_app *app, struct errmsg *msg)
{
	int err = 0;

	app->config_watch.call = on_route_file;
	app->config_watch.context = app;
	if (app->options.netmap) {
		err = helper_follow(&app->netmap, &app->loop, msg);
		helper_load(&app->netmap);
		return err;
	}
	if (app->options.config)
		err = file_watch_start(&app->config_watch, &app->loop, app->options.config, msg);
	app->settle(app);
	return err;
}

/* ---- certificates ---- */

int lb_read_secret(struct lb_app *app, const char *name, int is_acme, struct buf *out,
	struct errmsg *msg)
{
	const char *netmap = app->netmap.path, *slash = netmap ? strrchr(netmap, '/') : NULL;
	char path[FILE_PATH_MAX];

	if (!netmap && !is_acme)
		return file_read(name, KEYRING_SECRET_MAX, out, msg);
	if (!netmap && !app->options.acme_dir)
		return errmsg_set(msg, ERR_INVALID, "automatic certificates need --acme-dir");
	if (!netmap) {
		snprintf(path, sizeof(path), "%s/%s", app->options.acme_dir, name);
		return file_read(path, KEYRING_SECRET_MAX, out, msg);
	}
	snprintf(path, sizeof(path), "%.*s%s", slash ? (int)(slash + 1 - netmap) : 0, netmap,
		 app->netmap.has_own_folder ? KEYRING_LB_FILE : KEYRING_FILE);
	if (!app->keyring.len)
		(void)file_read(path, KEYRING_MAX, &app->keyring, NULL);	/* or no secrets */
	return keyring_find(buf_slice(&app->keyring), name, out) == 0 ? 0 :
		errmsg_set(msg, ERR_NOT_FOUND, "secret %s: does not exist, or this node is a "
			   "worker without the label " TLS_LABEL "=true", name);
}

/* Moves a certificate from `old` to app->certificates, and updates it. name: CHAIN or CHAIN:KEY. */
static int load_certificate(struct lb_app *app, struct map *old, char *name, int is_acme,
	struct errmsg *msg)
{
	struct lb_certificate *c = map_remove(old, slice_of(name)), now = { 0 };
	char *key = strchr(name, ':');
	struct errmsg why = { "" };
	struct buf pem;
	int err;

	if (map_find(&app->certificates, slice_of(name)))
		return 0;
	c = c ? c : mem_new(sizeof(*c));
	map_set(&app->certificates, slice_of(name), c);
	buf_init(&pem, 2 * KEYRING_SECRET_MAX);
	if (key)
		*key++ = '\0';
	err = lb_read_secret(app, name, is_acme, &pem, &why);
	buf_add_char(&pem, '\n');
	if (err == 0 && key)
		err = lb_read_secret(app, key, 0, &pem, &why);
	sha256(buf_slice(&pem), now.hash);
	if (err == 0 && memcmp(now.hash, c->hash, sizeof(now.hash)) != 0 &&
	    site_cert_new(buf_slice(&pem), buf_slice(&pem), &now.cert, &why) < 0)
		err = errmsg_prefix(&why, ERR_INVALID, "%s", name);
	buf_wipe(&pem);
	if (now.cert || (err == ERR_NOT_FOUND && app->options.netmap)) {
		site_cert_free(c->cert);
		*c = now;
	}
	app->has_certificate |= c->cert != NULL;
	return err == 0 || (is_acme && err == ERR_NOT_FOUND) ? 0 :
		errmsg_set(msg, err, "certificate: %s", why.text);
}

int lb_load_certificates(struct lb_app *app, struct errmsg *msg)
{
	struct map old = app->certificates;
	struct arena a;
	int failed = 0;

	arena_init(&a);
	map_init(&app->certificates);
	app->has_certificate = 0;
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e)) {
		const struct lb_settings *s = &((struct lb_pool *)e->value)->route->set;

		for (uint32_t i = 0; i < s->certificate.count; i++) {
			char *name = arena_str(&a, slice_of(s->certificate.items[i]));
			int is_acme = strcmp(name, ROUTE_ACME) == 0;

			for (uint32_t k = 0; k < (is_acme ? s->host.count : 1); k++)
				failed |= load_certificate(app, &old, !is_acme ? name :
					keyring_acme_name(&a, s->host.items[k]), is_acme, msg);
		}
	}
	for (struct map_entry *e = map_first(&old); e; e = map_next(e)) {
		site_cert_free(((struct lb_certificate *)e->value)->cert);
		mem_free(e->value);
	}
	map_done(&old);
	arena_done(&a);
	buf_reset(&app->thumbprint);
	(void)lb_read_secret(app, KEYRING_THUMBPRINT, 1, &app->thumbprint, NULL); /* or none */
	buf_wipe(&app->keyring);
	return failed ? ERR_INVALID : 0;
}

/* Prefers the name itself to a wildcard, and that to any other certificate; then the later end. */
static struct site_cert *choose_certificate(void *context, struct slice name)
{
	struct lb_app *app = context;
	struct site_cert *best = NULL;
	int64_t best_score = INT64_MIN;

	for (struct map_entry *e = map_first(&app->certificates); e; e = map_next(e)) {
		struct site_cert *c = ((struct lb_certificate *)e->value)->cert;
		int64_t score = !c ? INT64_MIN :
			((int64_t)site_cert_covers(c, name) << 48) + site_cert_age_s(c, 100);

		if (score > best_score) {
			best = c;
			best_score = score;
		}
	}
	return best;
}

struct tls *lb_start_tls(struct lb_app *app)
{
	struct site_config config = { .choose = choose_certificate, .context = app };

	if (!app->sessions)
		app->sessions = site_sessions_new();
	if (loop_now_ms(&app->loop) - app->sessions_ms > SESSIONS_MS) {
		site_sessions_clear(app->sessions);
		app->sessions_ms = loop_now_ms(&app->loop);
	}
	config.sessions = app->sessions;
	entropy_fill(config.seed, sizeof(config.seed));
	app->held += SITE_BYTES;	/* until wire_close */
	return site_new(&config);
}
