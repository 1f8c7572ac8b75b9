/*
 * The edge of a route's protection: loads the users, tells what is missing, and checks passwords in
 * a thread, while the loop serves other clients.
 *
 * A confined process can start no thread: see main_signer.c.
 */
#include "applets/lb/middleware/access.h"
#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "io/background.h"
#include "io/entropy.h"
#include "io/helper_problems.h"
#include "io/log.h"

struct lb_checker {
	struct background thread;
	struct lb_job job;
	struct lb_app *app;
	int has_thread, must_confine;
	struct lb_login login; /* the thread's, while it is busy */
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
	(void)background_begin(&c->thread); /* the thread runs already */
	background_wait(&c->thread);
	c->must_confine = 0;
}

/* ---- users and problems ---- */

static void clear_texts(struct map *texts)
{
	for (struct map_entry *e = map_first(texts); e; e = map_next(e))
		mem_free(e->value);
	map_done(texts);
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
					 why); /* sets `why` */
	buf_wipe(&text);
	map_set(&app->user_files, slice_of(name), why);
}

int lb_load_users(struct lb_app *app, struct errmsg *msg)
{
	int err = 0;

	passwords_forget_files(&app->passwords);
	clear_texts(&app->user_files);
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

/* Returns 1 if this node only sends the route's clients to HTTPS, and so needs no secret. */
static int is_only_redirected(const struct lb_app *app, const struct lb_route *route)
{
	for (uint32_t i = 0; i < route->listen_count; i++)
		if (route->listens[i].kind == LB_HTTPS ?
			    lb_has_certificate(app, route->listens[i]) :
			    !route->set.certificate.count || route->set.redirect == OPTION_NO)
			return 0;
	return !route->trust.count; /* a trusted proxy's HTTPS is not redirected */
}

/* Leaves `why` empty if all is well. */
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

void lb_judge_protection(struct lb_app *app)
{
	struct map old = app->unprotected;

	if (!app->lb.router.has_guards && !old.count)
		return;
	map_init(&app->unprotected);
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e)) {
		const struct lb_pool *p = e->value;
		const char *name = p->guard ? p->guard->route->set.name : NULL;
		struct errmsg why = { "" };

		if (name)
			judge_protection(app, p, &why);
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
