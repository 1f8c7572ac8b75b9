/* Where the routes and the secrets come from: flags, a file, or the swarm. */
#include <stdio.h>
#include <unistd.h>
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "io/log.h"
#include "applets/lib/model/settings.h"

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
	    route_address(slice_of(o->metrics), metrics) < 0)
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

void lb_choose_whole_netmap(struct lb_app *app)
{
	helper_folder_path(app->options.netmap, "lb", app->whole_netmap);
	if (access(app->whole_netmap, F_OK) < 0)
		return;
	helper_own_path(app->options.netmap, "lb", "", app->whole_netmap);
	app->netmap.path = app->whole_netmap;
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

/* ---- secrets ---- */

int lb_read_secret(struct lb_app *app, const char *name, int is_acme, struct buf *out,
	struct errmsg *msg)
{
	const char *netmap = app->whole_netmap[0] ? app->options.netmap : app->netmap.path;
	const char *slash = netmap ? strrchr(netmap, '/') : NULL;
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
