/*
 * The process that gets and renews automatic certificates. lb does not do that, because it waits
 * for its answers and uses the swarm's API, and lb may do neither. It runs on every manager, but
 * only the leader's process orders. An order by DNS takes minutes: so lego runs beside this
 * process, for one name at a time, as a domain and its wildcard share their record.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/helper_options.h"
#include "applets/lb/acme/acme_renewal.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lb/edge/main.h"
#include "applets/lb/edge/lego_job.h"
#include "applets/lib/routes/subjects.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "crypt/sha256.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/file.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"
#include "applets/lib/io/remote_client.h"

enum {
	LOOK_SOON_S = 5,	/* while a renewal waits: its record may go, or the leader change */
	LOOK_LATER_S = 60,	/* a stand-in certificate or a provider's secret may change */
	LOOK_MAX_S = 3600,	/* the wall clock may jump */
	WINDOW_S = 6 * 3600,	/* between two questions for it, unless the authority says */
	WINDOW_MIN_S = 60,	/* RFC 9773, 4.3.2, as is RENEWAL_WAIT_MAX_S */
	SPREAD_MS = 1000,	/* for a change to reach all nodes */
	STORE_TRIES = 10,	/* authorities give few certificates a week: do not lose one */
};

#define NO_SECRET "that secret does not exist, or has more than 24 KiB"

struct keeper {
	struct lb_app *app;
	struct cli *cli;	/* NULL: no swarm */
	struct remote_client client;
	struct arena authorities;	/* the client's */
	struct arena arena;
	struct map hosts;	/* name -> struct kept_host */
	int leads;		/* in this round: 1, 0, or -1 before the question */
	int64_t silent_s;	/* ask for no window until then: the authority did not answer */
	struct lego_job lego;
	struct kept_host *ordered;	/* by that job, or NULL */
	struct lego_checks checks;
	struct errmsg why;
};

struct kept_host {
	struct keeper *keeper;
	const char *name;		/* for one round */
	const struct lb_settings *set;	/* NULL: no route has the host in this round */
	int is_wanted;			/* no other certificate stands in for its first one */
	struct site_cert *cert;		/* or NULL */
	uint8_t hash[SHA256_LEN];	/* of the certificate's text */
	struct acme_window window;
	int64_t window_due_s;		/* when to ask again */
	struct acme_renewal renewal;
	struct errmsg secret_fault;	/* of acme-dns: tell that before a renewal is due */
	const char *image;		/* of lego, for one look; NULL with a secret_fault */
	int has_record;			/* the renewal was read back from its secret or file */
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

static int is_on_leader(struct keeper *k)
{
	const struct json *node;
	const char *id;

	if (k->leads < 0)
		k->leads = !k->cli || (cli_self(k->cli, &id, &k->why) == 0 &&
			cli_get(k->cli, &k->arena, cli_path(&k->arena, "/nodes/%s", id), &node,
				&k->why) == 0 &&
			json_is_true(json_get(json_get(node, "ManagerStatus"), "Leader")));
	return k->leads;
}

static int64_t keeper_now_s(void)
{
	return clock_wall_ns() / SECOND_NS;
}

/* As lb_read_secret, for the secrets that only this process gets. */
static int read_keeper_secret(struct keeper *k, const char *name, int is_acme, struct buf *out)
{
	return lb_read_secret(k->app, k->cli ? arena_printf(&k->arena, KEYRING_KEEPER "%s", name) :
			      name, is_acme, out, &k->why);
}

static int read_dns_secret(struct kept_host *h, struct buf *out)
{
	struct keeper *k = h->keeper;
	int err = read_keeper_secret(k, subjects_dns_secret(h->set), 0, out);
	struct lego_secret secret = { 0 };

	if (err == 0)
		err = lego_secret_read(&k->arena, h->set->acme_dns, buf_slice(out), &secret,
				       &k->why);
	else if (k->cli)
		errmsg_set(&k->why, err, NO_SECRET);
	h->secret_fault = err < 0 ? k->why : (struct errmsg){ "" };
	h->image = secret.image;
	return err;
}

static const char *find_keeper_engine(const struct keeper *k)
{
	return k->cli ? k->cli->host : getenv("DOCKER_HOST");
}

/* Looks for what would stop the next renewal by DNS, weeks before that is due. Returns 0, ERR_MORE
 * while that is not known, or another error with h->secret_fault. */
static int check_dns_renewal(struct kept_host *h)
{
	struct keeper *k = h->keeper;

	if (!h->cert || !h->set->acme_dns || !is_on_leader(k))
		return 0;
	if (!h->image)
		return ERR_INVALID;
	return lb_check_lego(&k->checks, h->image, find_keeper_engine(k), &h->secret_fault);
}

/* ---- unfinished renewals ---- */

static void store_renewal(void *context)
{
	struct kept_host *h = context;
	struct keeper *k = h->keeper;
	const char *name = keyring_order_name(&k->arena, h->name);
	struct buf text;

	buf_init(&text, RENEWAL_TEXT_MAX);
	acme_renewal_build(&h->renewal, &text);
	if ((k->cli ? store_swarm_secret : store_acme_file)(k, name, buf_slice(&text)) < 0)
		log_printf(LOG_WARNING, "acme: %s: %s", name, k->why.text);
	buf_wipe(&text);
}

static void remove_stored_renewal(struct kept_host *h)
{
	struct keeper *k = h->keeper;
	const char *name = keyring_order_name(&k->arena, h->name);

	/* A record that stays is removed at the next look. */
	if (k->cli)
		(void)cli_send(k->cli, "DELETE", cli_path(&k->arena, "/secrets/%s", name),
			       SLICE(""), &k->why);
	else
		(void)unlink(arena_printf(&k->arena, "%s/%s", k->app->options.acme_dir, name));
	h->has_record = 0;
}

/* Takes a stored renewal that is further than ours. Ours begins again if a person has removed its
 * record, or changed the settings or the DNS provider's secret. */
static void load_renewal(struct kept_host *h)
{
	const struct lb_settings *s = h->set;
	struct keeper *k = h->keeper;
	uint32_t settings = route_hash(slice_of(arena_printf(&k->arena, "%s %s %s %s",
		s->acme_url ? s->acme_url : "", s->acme_email ? s->acme_email : "",
		s->acme_eab ? s->acme_eab : "", s->acme_profile ? s->acme_profile : "")));
	struct acme_renewal stored;
	struct buf text;
	int err;

	buf_init(&text, KEYRING_SECRET_MAX);
	if (s->acme_dns) {
		(void)read_dns_secret(h, &text);	/* or empty */
		settings ^= route_hash(slice_of(s->acme_dns)) + route_hash(buf_slice(&text));
		buf_wipe(&text);
	}
	err = read_keeper_secret(k, keyring_order_name(&k->arena, h->name), 1, &text);
	if (h->renewal.settings != settings || (err == ERR_NOT_FOUND && h->has_record))
		h->renewal = (struct acme_renewal){ .settings = settings };
	if (err == 0 && acme_renewal_parse(buf_slice(&text), keeper_now_s(), &stored) == 0 &&
	    stored.settings == settings && (stored.attempts > h->renewal.attempts ||
	    (stored.attempts == h->renewal.attempts && stored.next_s > h->renewal.next_s)))
		h->renewal = stored;
	h->has_record = err == 0;
	mem_wipe(&stored, sizeof(stored));
	buf_wipe(&text);
}

/* ---- one host ---- */

static struct acme prepare_acme(struct kept_host *h)
{
	return (struct acme){ .exchange = remote_client_exchange, .client = &h->keeper->client,
		.wait = pause_keeper, .random = entropy_fill, .arena = &h->keeper->arena,
		.url = h->set->acme_url, .email = h->set->acme_email, .old = h->cert,
		.profile = h->set->acme_profile, .now_s = keeper_now_s(), .save = store_renewal,
		.context = h };
}

/* Returns ERR_MORE if the job runs. */
static int order_by_lego(struct kept_host *h, struct acme *a)
{
	struct lego_order order = { .name = h->name, .dns = h->set->acme_dns };
	struct keeper *k = h->keeper;
	struct buf secret;
	struct lego lego;
	int err;

	if (ip_parse(slice_of(h->name), &(struct ip){ { 0 } }) == 0)
		return errmsg_set(&k->why, ERR_UNAVAILABLE, "DNS cannot prove an IP address: give "
				  "it a route without acme-dns");
	buf_init(&secret, KEYRING_SECRET_MAX);
	err = read_dns_secret(h, &secret);
	order.secret = buf_slice(&secret);
	if (err == 0)
		err = acme_register(a, &k->why);
	if (err == 0)
		err = lego_prepare(a, &order, &lego, &k->why);
	if (err == 0)
		err = lb_start_lego(&k->lego, &lego, h->name, find_keeper_engine(k), &k->why);
	buf_wipe(&secret);
	if (err < 0)
		return ERR_UNAVAILABLE;
	k->ordered = h;
	store_renewal(h);
	log_printf(LOG_INFO, "acme: lego orders a certificate for %s", h->name);
	return ERR_MORE;
}

static void end_lego_order(struct kept_host *h)
{
	if (h->keeper->ordered != h)
		return;
	lb_stop_lego(&h->keeper->lego);
	h->keeper->ordered = NULL;
}

static int get_certificate(struct kept_host *h, struct acme *a, struct buf *pem,
			   struct buf *binding)
{
	struct keeper *k = h->keeper;
	const char *eab = h->set->acme_eab;

	/* An account that exists needs no binding, and acme_order says if one is needed. */
	if (eab && read_keeper_secret(k, eab, 0, binding) < 0)
		log_printf(LOG_WARNING, "acme: acme-eab: cannot read %s", eab);
	a->binding = buf_slice(binding);
	if (open_acme_account(k, a, pem) < 0)
		return ERR_UNAVAILABLE;
	return h->set->acme_dns ? order_by_lego(h, a) :
		acme_order(a, h->name, &h->renewal.progress, pem, &k->why);
}

/* Stores the certificate of the attempt that has been counted, or its failure. */
static void conclude_order(struct kept_host *h, int err, struct slice pem, uint32_t told_s)
{
	struct keeper *k = h->keeper;
	struct acme_renewal *r = &h->renewal;

	end_lego_order(h);
	if (err < 0 && h->set->acme_dns)
		errmsg_prefix(&k->why, err, "acme-dns %s", h->set->acme_dns);
	if (err == 0)
		err = store_for_lb(k, keyring_acme_name(&k->arena, h->name), pem);
	r->attempts--;
	acme_renewal_count(r, keeper_now_s(), err < 0 ? told_s : 0,
		      h->cert ? site_cert_age_s(h->cert, 100) : 0);
	if (err < 0) {
		r->why = k->why;
		store_renewal(h);
		log_printf(LOG_ERROR,
			   "acme: no certificate for %s, trying again later: %s (in %jd s)",
			   h->name, r->why.text, (intmax_t)(r->next_s - keeper_now_s()));
	} else {
		mem_wipe(&r->progress, sizeof(r->progress));
		r->why.text[0] = '\0';
		log_printf(LOG_INFO, "acme: new certificate for %s", h->name);
	}
	k->leads = -1;
}

/* Begins an order, or looks at lego's. A success counts as an attempt, too, until the new
 * certificate is seen not to be due: a wrong clock must not use up the name's certificates. */
static void order_for_host(struct kept_host *h)
{
	struct keeper *k = h->keeper;
	struct acme a = prepare_acme(h);
	struct buf pem, binding;
	int err;

	buf_init(&pem, KEYRING_SECRET_MAX);
	buf_init(&binding, KEYRING_SECRET_MAX);
	if (k->ordered == h) {
		err = lb_poll_lego(&k->lego, &pem, &k->why);
		a.told_s = k->lego.told_s;
	} else {
		/* For a successor, if this process ends now. */
		acme_renewal_count(&h->renewal, a.now_s, 0,
				   h->cert ? site_cert_age_s(h->cert, 100) : 0);
		err = get_certificate(h, &a, &pem, &binding);
	}
	if (err != ERR_MORE)
		conclude_order(h, err, buf_slice(&pem), a.told_s);
	buf_wipe(&pem);
	buf_wipe(&binding);
	mem_wipe(&a, sizeof(a));
}

static void load_host_certificate(struct kept_host *h)
{
	struct keeper *k = h->keeper;
	uint8_t hash[SHA256_LEN];
	struct buf pem;

	buf_init(&pem, KEYRING_SECRET_MAX);
	/* Without its text, the host has no certificate. */
	(void)lb_read_secret(k->app, keyring_acme_name(&k->arena, h->name), 1, &pem, NULL);
	sha256(slice_of(buf_str(&pem)), hash);
	if (memcmp(hash, h->hash, sizeof(hash)) != 0) {
		site_cert_free(h->cert);
		h->cert = NULL;
		(void)site_cert_new(buf_slice(&pem), buf_slice(&pem), &h->cert, NULL);
		memcpy(h->hash, hash, sizeof(hash));
		h->window = (struct acme_window){ 0 };
		h->window_due_s = 0;
	}
	buf_wipe(&pem);
}

/* The last window stays if the authority gives none. */
static void ask_for_window(struct kept_host *h)
{
	struct acme a = prepare_acme(h);
	int64_t wait_s;

	if (acme_ask_window(&a, &h->window) == ERR_UNAVAILABLE) {
		wait_s = a.told_s > LOOK_MAX_S ? a.told_s : LOOK_MAX_S;
		h->keeper->silent_s = a.now_s + (wait_s < WINDOW_S ? wait_s : WINDOW_S);
	} else {
		wait_s = !a.told_s ? WINDOW_S : a.told_s < WINDOW_MIN_S ? WINDOW_MIN_S : a.told_s;
	}
	h->window_due_s = a.now_s + (wait_s < RENEWAL_WAIT_MAX_S ? wait_s : RENEWAL_WAIT_MAX_S);
}

/* Returns when the host needs a new certificate. */
static int64_t find_due_time_s(struct kept_host *h)
{
	int64_t now_s = keeper_now_s();

	load_host_certificate(h);
	if (!h->cert)
		return h->is_wanted ? 0 : now_s + LOOK_LATER_S;
	if (h->window_due_s <= now_s && h->keeper->silent_s <= now_s &&
	    now_s < site_cert_age_s(h->cert, 100) && is_on_leader(h->keeper))
		ask_for_window(h);
	return acme_renewal_due_s(h->cert, &h->window, (uint16_t)(h->hash[0] << 8 | h->hash[1]));
}

/* Orders a certificate if that is due. Returns when to look again. */
static int64_t look_after_host(struct kept_host *h)
{
	int64_t due_s = find_due_time_s(h), now_s = keeper_now_s();
	struct acme_renewal *r = &h->renewal;

	load_renewal(h);
	if (due_s > now_s || !r->attempts)
		end_lego_order(h);
	if (due_s > now_s) {
		if ((h->has_record || r->attempts) && is_on_leader(h->keeper))
			remove_stored_renewal(h);
		mem_wipe(r, sizeof(*r));
		const int err = check_dns_renewal(h);

		if (err == ERR_MORE)
			return now_s + 1;
		if (err < 0) {
			helper_problem_set(PROBLEM_RENEWAL, h->name, arena_printf(&h->keeper->arena,
				"acme-dns %s: %s", h->set->acme_dns, h->secret_fault.text));
			return now_s + LOOK_SOON_S;
		}
		helper_problem_clear(PROBLEM_RENEWAL, h->name);
		if (h->set->acme_dns && due_s > now_s + LOOK_LATER_S)
			due_s = now_s + LOOK_LATER_S;
		return h->window_due_s > now_s && h->window_due_s < due_s ? h->window_due_s : due_s;
	}
	if (h->keeper->ordered == h ||
	    (r->next_s <= now_s && !(h->set->acme_dns && h->keeper->ordered) &&
	     is_on_leader(h->keeper))) {
		order_for_host(h);
		return h->keeper->ordered == h ? now_s + 1 : 0;
	}
	if (r->why.text[0] && is_on_leader(h->keeper))
		helper_problem_set(PROBLEM_RENEWAL, h->name, r->why.text);
	else
		helper_problem_clear(PROBLEM_RENEWAL, h->name);
	return r->next_s > now_s && r->next_s < now_s + LOOK_SOON_S ? r->next_s :
								      now_s + LOOK_SOON_S;
}

/* ---- all hosts ---- */

/* Of the routes with one subject, the first with a DNS provider counts, or else the first. */
static void take_route_subjects(struct keeper *k, const struct lb_route *route)
{
	const char *stand_in = subjects_stand_in(&k->arena, route);
	const struct lb_settings *s = &route->set;
	struct buf pem;

	buf_init(&pem, KEYRING_SECRET_MAX);
	if (stand_in)
		(void)lb_read_secret(k->app, stand_in, 0, &pem, NULL);	/* or it covers nothing */
	for (uint32_t i = 0; i < route->subjects.count; i++) {
		const char *name = route->subjects.items[i];
		struct kept_host *h = map_get(&k->hosts, slice_of(name));

		if (!h) {
			h = mem_new(sizeof(*h));
			map_set(&k->hosts, slice_of(name), h);
		}
		h->keeper = k;
		h->name = name;
		h->is_wanted |= !pem.len || strings_have(&s->acme_domain, name) ||
				!site_chain_covers(buf_slice(&pem), slice_of(name));
		if (!h->set || (s->acme_dns && !h->set->acme_dns))
			h->set = s;
	}
	buf_wipe(&pem);
}

static void forget_unused_hosts(struct keeper *k)
{
	for (struct map_entry *next, *e = map_first(&k->hosts); e; e = next) {
		struct kept_host *h = e->value;

		next = map_next(e);
		if (h->set) {
			h->set = NULL;
			h->is_wanted = 0;
			continue;
		}
		h->name = arena_str(&k->arena, e->key);
		end_lego_order(h);
		helper_problem_clear(PROBLEM_RENEWAL, h->name);
		if (h->renewal.attempts && is_on_leader(k))
			remove_stored_renewal(h);
		map_remove(&k->hosts, slice_of(h->name));
		site_cert_free(h->cert);
		mem_wipe(h, sizeof(*h));
		mem_free(h);
	}
}

static void look_after_hosts(struct loop_timer *t)
{
	struct keeper *k = t->context;
	int64_t next_s = keeper_now_s() + LOOK_MAX_S, wait_ms;

	helper_problems_pause();	/* an authority may take minutes for its answers */
	k->leads = -1;
	arena_reset(&k->authorities);	/* the host's list may have changed */
	remote_client_init(&k->client, &k->authorities);
	for (struct map_entry *e = map_first(&k->app->lb.router.pools); e; e = map_next(e))
		take_route_subjects(k, ((struct lb_pool *)e->value)->route);
	for (struct map_entry *e = map_first(&k->hosts); e; e = map_next(e)) {
		struct kept_host *h = e->value;
		int64_t at_s = h->set ? look_after_host(h) : next_s;

		next_s = at_s < next_s ? at_s : next_s;
		arena_reset(&k->arena);
	}
	forget_unused_hosts(k);
	arena_reset(&k->arena);
	buf_wipe(&k->app->keyring);
	wait_ms = next_s * 1000 - clock_wall_ns() / MS_NS;
	lb_wake_by(k->app, t, clock_now_ms() + (wait_ms > 0 ? (uint64_t)wait_ms + 1 : 0));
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
	arena_init(&k.arena);
	map_init(&k.hosts);
	map_init(&k.checks.verdicts);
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
	    lb_configure(&app, &msg) == 0) {
		lb_choose_whole_netmap(&app);
		(void)lb_keep_certificates(&app, cli, &msg);	/* always an error */
	}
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
