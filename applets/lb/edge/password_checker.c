/*
 * The I/O for routes with access rules: loads the users of basic-auth, reports missing files and
 * secrets, and checks passwords in a thread, while the loop serves other clients. The thread must
 * start before lb enters its sandbox: see signer.c.
 */
#include "applets/lb/middleware/access.h"
#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "crypt/channel_build.h"
#include "io/background.h"
#include "io/entropy.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"

struct lb_checker {
	struct background thread;
	struct lb_job job;
	struct lb_app *app;
	int has_thread, must_confine;
	struct lb_login login; /* belongs to the thread while it is busy */
};

static int run_checker_job(void *context)
{
	const struct lb_checker *c = context;

	if (c->must_confine)
		sandbox_confine(0);
	return c->login.hash[0] && password_matches(c->login.password, c->login.hash);
}

static void wake_checker(void *context)
{
	struct lb_checker *c = context;

	lb_defer(c->app, &c->job);
}

static void on_checker_done(void *context, int is_match)
{
	struct lb_checker *c = context;

	passwords_finish(&c->app->passwords, &c->login, is_match);
	mem_wipe(&c->login, sizeof(c->login));
	wake_checker(c);
}

static void check_next_login(void *context)
{
	struct lb_checker *c = context;

	if (c->thread.busy || !passwords_next(&c->app->passwords, &c->login))
		return;
	if (!c->has_thread || background_begin(&c->thread) < 0)
		on_checker_done(c, run_checker_job(c));
}

void lb_start_checker(struct lb_app *app)
{
	struct lb_checker *c = mem_new(sizeof(*c));

	c->app = app;
	c->job = (struct lb_job){ .run = check_next_login, .context = c };
	entropy_fill(app->passwords.key, sizeof(app->passwords.key));
	app->passwords.wake = wake_checker;
	app->passwords.context = c;
	background_init(&c->thread, &app->loop, run_checker_job, on_checker_done, c);
	c->thread.is_apart = 1;
	c->has_thread = background_begin(&c->thread) == 0;
	background_wait(&c->thread);
}

void lb_confine_checker(struct lb_app *app)
{
	struct lb_checker *c = app->passwords.context;

	if (!c || !c->has_thread)
		return;
	c->must_confine = 1;
	(void)background_begin(&c->thread); /* wakes the thread, which is already running */
	background_wait(&c->thread);
	c->must_confine = 0;
}

/* ---- users and problems ---- */

static void load_header_file(struct lb_app *app, const char *name)
{
	struct errmsg why = { "" };
	struct buf text;

	buf_init(&text, LB_TEXT_MAX);
	int err = lb_read_secret(app, name, 0, &text, &why);
	struct slice value = slice_trim_pasted(buf_slice(&text));
	int is_line = value.len > 0;

	for (size_t i = 0; i < value.len; i++)
		is_line &= (uint8_t)value.data[i] >= ' ' && value.data[i] != 0x7f;
	if (err == 0 && !is_line)
		err = errmsg_set(&why, ERR_INVALID, "%s: must be one line of text", name);
	if (err < 0)
		value = slice_of(why.text);
	map_set(err < 0 ? &app->header_faults : &app->header_values, slice_of(name),
		memcpy(mem_new(value.len + 1), value.data, value.len));
	buf_wipe(&text);
}

static int load_header_files(struct lb_app *app, struct errmsg *msg)
{
	for (struct map_entry *e = map_first(&app->header_values); e; e = map_next(e))
		mem_wipe(e->value, strlen(e->value));
	map_done_with_values(&app->header_values);
	map_done_with_values(&app->header_faults);
	for (struct map_entry *e = map_first(&app->lb.router.members); e; e = map_next(e)) {
		const struct strings *names =
			&((struct lb_member *)e->value)->route->rules.header_secrets;

		for (uint32_t i = 0; i < names->count; i++)
			if (!map_find(&app->header_values, slice_of(names->items[i])) &&
			    !map_find(&app->header_faults, slice_of(names->items[i])))
				load_header_file(app, names->items[i]);
	}
	if (!app->header_faults.count)
		return 0;
	return errmsg_set(msg, ERR_INVALID, "request-header-secret: %s",
			  (const char *)map_first(&app->header_faults)->value);
}

static void load_user_file(struct lb_app *app, const char *name)
{
	struct errmsg *why = mem_new(sizeof(*why));
	struct buf text;
	int err;

	buf_init(&text, LB_TEXT_MAX);
	err = app->options.netmap ? lb_read_secret(app, name, 0, &text, why) :
				    file_read(name, LB_TEXT_MAX, &text, why);
	if (err == 0)
		(void)passwords_add_file(&app->passwords, name, buf_slice(&text),
					 why); /* an error is recorded in `why` */
	buf_wipe(&text);
	map_set(&app->user_files, slice_of(name), why);
}

int lb_load_users(struct lb_app *app, struct errmsg *msg)
{
	int err = load_header_files(app, msg);

	passwords_forget_files(&app->passwords);
	map_done_with_values(&app->user_files);
	for (struct map_entry *e = map_first(&app->lb.router.members); e; e = map_next(e)) {
		const struct strings *names =
			&((struct lb_member *)e->value)->route->set.basic_auth;

		for (uint32_t i = 0; i < names->count; i++)
			if (!map_find(&app->user_files, slice_of(names->items[i])))
				load_user_file(app, names->items[i]);
	}
	buf_wipe(&app->keyring);
	for (struct map_entry *e = map_first(&app->user_files); e; e = map_next(e))
		if (((struct errmsg *)e->value)->text[0])
			err = errmsg_set(msg, ERR_INVALID, "basic-auth: %s",
					 ((struct errmsg *)e->value)->text);
	return err;
}

/* Returns true if this node only sends the route's clients to HTTPS, and so needs no secret. */
static bool is_only_redirected(const struct lb_app *app, const struct lb_route *route)
{
	for (uint32_t i = 0; i < route->listen_count; i++)
		if (route->listens[i].kind == LB_HTTPS ?
			    lb_has_certificate(app, route->listens[i]) :
			    !route->set.certificate.count || route->set.redirect == OPTION_NO)
			return false;
	return !route->trust.count; /* a trusted proxy's HTTPS is not redirected */
}

/* Sets `why` to the reason why the pool's access rules cannot be applied, or leaves it empty. */
static void judge_protection(const struct lb_app *app, const struct lb_pool *p, struct errmsg *why)
{
	const struct strings *names = &p->guard->route->set.basic_auth;

	if (access_check(p, &app->passwords, NULL) == ERR_INVALID) {
		(void)access_check(p, &app->passwords, why);
		return;
	}
	for (uint32_t i = 0; i < names->count && !is_only_redirected(app, p->route); i++) {
		const struct errmsg *fault = map_get(&app->user_files, slice_of(names->items[i]));

		if (fault && fault->text[0])
			errmsg_set(why, 0, "basic-auth: %s", fault->text);
	}
}

/* Returns the name of a route whose secret for a request header is missing, and sets `why`. Returns
 * NULL if no route of the pool lacks one. */
static const char *judge_header_files(const struct lb_app *app, const struct lb_pool *p,
				      struct errmsg *why)
{
	for (const struct lb_member *m = p->members; m; m = m->next)
		for (uint32_t i = 0; i < m->route->rules.header_secrets.count; i++) {
			const char *fault =
				map_get(&app->header_faults,
					slice_of(m->route->rules.header_secrets.items[i]));

			if (!fault || is_only_redirected(app, p->route))
				continue;
			errmsg_set(why, 0, "request-header-secret: %s", fault);
			return m->route->set.name;
		}
	return NULL;
}

/* Returns the name of a route that needs TLS 1.3 in a build without it, and sets `why`; or NULL. */
static const char *judge_tls_version(const struct lb_pool *p, struct errmsg *why)
{
	if (channel_has_openssl() || !lb_requires_tls13(p))
		return NULL;
	errmsg_set(why, 0,
		   "require-tls13: this small build has no TLS 1.3: change to the other "
		   "with 'swarmbox upgrade --build openssl FILE'");
	return p->route->set.name;
}

void lb_judge_protection(struct lb_app *app)
{
	struct map old = app->unprotected;

	if (!app->lb.router.has_guards && !app->header_faults.count && !old.count &&
	    !app->has_tls13_routes)
		return;
	map_init(&app->unprotected);
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e)) {
		const struct lb_pool *p = e->value;
		const char *name = p->guard ? p->guard->route->set.name : NULL;
		struct errmsg why = { "" };

		if (name)
			judge_protection(app, p, &why);
		if (!why.text[0])
			name = judge_header_files(app, p, &why);
		if (!why.text[0])
			name = judge_tls_version(p, &why);
		if (!why.text[0])
			continue;
		map_set(&app->unprotected, slice_of(name), NULL);
		map_remove(&old, slice_of(name));
		if (helper_problem_set(PROBLEM_PROTECTION, name, why.text))
			log_printf(LOG_ERROR, "lb: route %s refuses clients: %s", name, why.text);
	}
	for (struct map_entry *e = map_first(&old); e; e = map_next(e))
		helper_problem_clear(PROBLEM_PROTECTION, e->key.data);
	map_done(&old);
}
