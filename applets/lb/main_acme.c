/*
 * The process that gets and renews automatic certificates. lb does not do that, because it waits
 * for its answers and uses the swarm's API, and lb may do neither. It runs on every manager, but
 * only the leader's process orders.
 */
#include <poll.h>
#include <stdio.h>
#include <unistd.h>
#include "applets/cli/cli.h"
#include "applets/cli/helper_options.h"
#include "applets/lb/acme.h"
#include "applets/spec/keyring.h"
#include "applets/lb/main.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/file.h"
#include "io/log.h"
#include "io/remote_client.h"

enum {
	RENEW_PERCENT = 66,	/* of the lifetime, as Let's Encrypt recommends */
	RETRY_MS = 15000,	/* then four times as long, up to an hour: authorities allow five */
	RETRY_STEPS = 4,	/* failures in an hour */
	LOOK_MAX_MS = 3600000,	/* the wall clock may jump */
	SPREAD_MS = 1000,	/* for a change to reach all nodes */
	STORE_TRIES = 10,	/* authorities give few certificates a week: do not lose one */
};

struct keeper {
	struct lb_app *app;
	struct cli *cli;	/* NULL: no swarm */
	struct remote_client client;
	struct arena authorities;	/* the client's */
	struct arena arena;
	struct map attempts;	/* host -> struct attempt */
	struct errmsg why;
};

struct attempt {
	uint64_t next_ms;
	unsigned count;
};

static void pause_keeper(uint64_t ms)
{
	poll(NULL, 0, (int)ms);
}

static int store_swarm_secret(struct keeper *k, const char *name, struct slice data)
{
	const char *path = "/secrets/create";
	const struct json *old;
	uint64_t version;
	struct buf body;
	int err;

	if (cli_get(k->cli, &k->arena, cli_path(&k->arena, "/secrets/%s", name), &old, &k->why) ==
		    0 &&
	    json_to_u64(json_get(json_get(old, "Version"), "Index"), &version) == 0)
		path = arena_printf(&k->arena, "/secrets/%s/update?version=%llu&rotate=1", name,
				    (unsigned long long)version);
	buf_init(&body, LB_TEXT_MAX);
	buf_printf(&body, "{\"Name\":\"%s\",\"Data\":\"", name);
	base64_encode(data, &body);
	buf_add_str(&body, "\"}");
	err = cli_send(k->cli, "POST", path, buf_slice(&body), &k->why);
	buf_wipe(&body);
	return err;
}

static int store_acme_file(struct keeper *k, const char *name, struct slice data)
{
	const char *folder = k->app->options.acme_dir;
	int err = file_mkdirs(folder, 0700, &k->why);

	return err < 0 ? err : file_write(arena_printf(&k->arena, "%s/%s", folder, name), data,
					  0600, FILE_DURABLE, &k->why);
}

/* Stores a secret or a file, and gives every lb time to read it. */
static int store_for_lb(struct keeper *k, const char *name, struct slice data)
{
	int err = ERR_IO;

	for (int i = 0; i < STORE_TRIES && err < 0; i++) {
		err = k->cli ? store_swarm_secret(k, name, data) : store_acme_file(k, name, data);
		if (!k->cli && err == 0)
			kill(k->app->pid, SIGHUP);
		pause_keeper(SPREAD_MS);
	}
	buf_wipe(&k->app->keyring);
	return err;
}

static int open_acme_account(struct keeper *k, struct acme *a, struct buf *text)
{
	int err = lb_read_secret(k->app, KEYRING_ACCOUNT, 1, text, &k->why);

	if (err == ERR_NOT_FOUND) {
		acme_new_key(a, a->key);
		pem_write_key(text, a->key);
		err = store_for_lb(k, KEYRING_ACCOUNT, buf_slice(text));
	} else if (err == 0 && pem_read_key(buf_slice(text), a->key) < 0) {
		err = errmsg_set(&k->why, ERR_INVALID, KEYRING_ACCOUNT " is no key: remove it");
	}
	buf_wipe(text);
	if (err == 0 && (lb_read_secret(k->app, KEYRING_THUMBPRINT, 1, text, NULL) < 0 ||
			 !slice_is(buf_slice(text), acme_thumbprint(a))))
		err = store_for_lb(k, KEYRING_THUMBPRINT, slice_of(acme_thumbprint(a)));
	buf_reset(text);
	return err;
}

static void order_for_host(struct keeper *k, const struct lb_settings *s, const char *host)
{
	struct acme a = { .exchange = remote_client_exchange, .client = &k->client,
			  .wait = pause_keeper, .random = entropy_fill, .arena = &k->arena,
			  .url = s->acme_url, .email = s->acme_email };
	struct buf pem;

	buf_init(&pem, KEYRING_SECRET_MAX);
	if (open_acme_account(k, &a, &pem) < 0 || acme_order(&a, host, &pem, &k->why) < 0 ||
	    store_for_lb(k, keyring_acme_name(&k->arena, host), buf_slice(&pem)) < 0)
		log_printf(LOG_ERROR, "acme: no certificate for %s, trying again later: %s", host,
			   k->why.text);
	else
		log_printf(LOG_INFO, "acme: new certificate for %s", host);
	buf_wipe(&pem);
	mem_wipe(&a, sizeof(a));
}

static int is_on_leader(struct keeper *k)
{
	const struct json *node;
	const char *id;

	return cli_self(k->cli, &id, &k->why) == 0 &&
	       cli_get(k->cli, &k->arena, cli_path(&k->arena, "/nodes/%s", id), &node, &k->why) ==
		       0 &&
	       json_is_true(json_get(json_get(node, "ManagerStatus"), "Leader"));
}

/* Returns the time until the host needs a new certificate: 0 or less if it does now. */
static int64_t until_renewal_ms(struct keeper *k, const char *host)
{
	struct site_cert *cert = NULL;
	int64_t left_ms = 0;
	struct buf pem;

	buf_init(&pem, KEYRING_SECRET_MAX);
	if (lb_read_secret(k->app, keyring_acme_name(&k->arena, host), 1, &pem, NULL) == 0 &&
	    site_cert_new(buf_slice(&pem), buf_slice(&pem), &cert, NULL) == 0)
		left_ms = site_cert_age_s(cert, RENEW_PERCENT) * 1000 - clock_wall_ns() / MS_NS;
	site_cert_free(cert);
	buf_wipe(&pem);
	return left_ms;
}

/* Orders a certificate if that is due. Returns when to look again. */
static uint64_t look_after_host(struct keeper *k, const struct lb_settings *s, const char *host)
{
	struct attempt *last = map_get(&k->attempts, slice_of(host));
	int64_t left_ms = until_renewal_ms(k, host);
	uint64_t now_ms = clock_now_ms();

	if (left_ms > 0) {
		mem_free(map_remove(&k->attempts, slice_of(host)));
		return now_ms + (uint64_t)(left_ms < LOOK_MAX_MS ? left_ms : LOOK_MAX_MS);
	}
	if (!last) {
		last = mem_new(sizeof(*last));
		map_set(&k->attempts, slice_of(host), last);
	}
	if (last->next_ms > now_ms)
		return last->next_ms;
	if (k->cli && !is_on_leader(k))
		return now_ms + RETRY_MS;
	order_for_host(k, s, host);
	last->next_ms = clock_now_ms() + ((uint64_t)RETRY_MS << 2 * last->count);
	last->count += last->count < RETRY_STEPS;
	return now_ms;
}

static void look_after_hosts(struct loop_timer *t)
{
	struct keeper *k = t->context;

	for (struct map_entry *e = map_first(&k->app->lb.router.pools); e; e = map_next(e)) {
		const struct lb_settings *s = &((struct lb_pool *)e->value)->route->set;

		for (uint32_t i = 0; strings_have(&s->certificate, ROUTE_ACME) && i < s->host.count;
		     i++)
			lb_wake_by(k->app, t, look_after_host(k, s, s->host.items[i]));
		arena_reset(&k->arena);
	}
	buf_wipe(&k->app->keyring);
}

static void on_keeper_routes(struct lb_app *app)
{
	lb_settle(&app->lb, NULL);
	lb_sweep(&app->lb);
	lb_wake_by(app, &app->tick, clock_now_ms() + SPREAD_MS);
}

int lb_keep_certificates(struct lb_app *app, struct cli *cli, struct errmsg *msg)
{
	struct keeper k = { .app = app, .cli = cli };

	arena_init(&k.authorities);
	remote_client_init(&k.client, &k.authorities);
	arena_init(&k.arena);
	map_init(&k.attempts);
	if (cli)
		cli->arena = &k.arena;
	app->tick = (struct loop_timer){ .call = look_after_hosts, .context = &k };
	app->settle = on_keeper_routes;
	signal(SIGHUP, SIG_IGN);	/* meant for lb */
	return loop_init(&app->loop, msg) < 0 || lb_follow(app, msg) < 0 ? ERR_IO :
		loop_run(&app->loop, msg);
}

static int run_acme(struct cli *cli)
{
	struct lb_app app = { 0 };
	struct errmsg msg = { "" };

	app.options.netmap = ((const struct helper_options *)cli->options)->netmap;
	if (!app.options.netmap)
		return cli_usage(cli, "--netmap FILE is needed");
	if (helper_take_over(app.options.netmap, "acme", &msg) >= 0 &&
	    lb_configure(&app, &msg) == 0)
		(void)lb_keep_certificates(&app, cli, &msg);	/* always an error */
	return cli_failed(cli, &msg);
}

const struct command acme_commands[] = {
	{ .name = "",
	  .summary = "Get and renew the swarm's automatic certificates",
	  .arguments = "",
	  .options = helper_options,
	  .size = sizeof(struct helper_options),
	  .run = run_acme },
	{ .name = NULL },
};
