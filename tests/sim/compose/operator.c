/* Implements operator.h. Between two actions, the swarm is healthy and runs the release in
 * `serving`. */
#include "operator.h"
#include <string.h>
#include "mishaps.h"
#include "verdicts.h"

enum { ACTS = 8, RELEASES_MAX = 4 * ACTS, REVISIONS_MAX = 16 * ACTS };

#define UP "swarmbox compose up --remove-orphans"

struct operator_run {
	struct console *console;
	struct rng rng;
	int managers;
	struct shop_release releases[RELEASES_MAX], *newest; /* the checkout has the newest */
	/* the running release, or NULL while an action makes it unknown */
	const struct shop_release *serving;
	/* the release that a plain rollback must restore, or NULL if unknown */
	const struct shop_release *former;
	/* the releases of complete, successful deploys, by revision */
	const struct shop_release *revisions[REVISIONS_MAX];
	struct ledger ledger;
	int has_had_mishap; /* whether the last command met a mishap */
};

/* ---- commands ---- */

static const char *type_at_risk(struct operator_run *o, const char *command)
{
	o->has_had_mishap = rng_chance(&o->rng, 1, 3);
	if (o->has_had_mishap)
		return mishaps_type(o->console, &o->rng, command);
	return console_type(o->console, "%s", command);
}

/* Types a command that may fail only by a mishap, and then repeats it. Returns all output. */
static const char *type_until_done(struct operator_run *o, const char *command)
{
	struct console *c = o->console;
	const char *output = type_at_risk(o, command);

	if (console_has_succeeded(output))
		return output;
	if (!o->has_had_mishap)
		console_object(c, "`%s` fails without a cause", command);
	if (o->serving && strstr(command, UP))
		verdicts_is_whole(c, o->serving, o->newest);
	verdicts_health(c);
	return arena_printf(c->arena, "%s%s", output, console_demand(c, "%s", command));
}

/* Types a compose command with `-p shop`, which finds the running services whatever the checkout
 * contains by now. */
static void type_for_project(struct operator_run *o, const char *verb, const char *service)
{
	type_until_done(o, arena_printf(o->console->arena, "swarmbox compose -p shop %s%s%s", verb,
					*service ? " " : "", service));
}

/* Returns the newest or a random revision from `compose history`, or 0 if there is none. */
static uint64_t draw_revision(struct operator_run *o, int wants_newest)
{
	struct slice rest = slice_of(console_demand(o->console, "swarmbox compose history -q"));
	uint64_t chosen = 0, number = 0, count = 0;

	while (slice_to_u64(slice_of(console_line(o->console, &rest)), REVISIONS_MAX - 1,
			    &number) == 0) {
		if (wants_newest ||
		    (rest.len && o->revisions[number] && rng_chance(&o->rng, 1, ++count)))
			chosen = number;
	}
	return chosen;
}

/* ---- releases ---- */

static void commit_release(struct operator_run *o, int is_bad)
{
	struct arena *a = o->console->arena;
	const struct shop_release *last = o->newest++;

	*o->newest = shop_draw_next(a, &o->rng, *last, last->number + 1);
	if (is_bad)
		shop_spoil(a, &o->rng, o->newest);
	shop_commit(o->console, last, o->newest);
}

/* Deploys the checkout's release, which is good. Returns the output. */
static const char *deploy_checkout(struct operator_run *o)
{
	static const char *const ways[] = { UP " -d", UP " --wait", UP " --wait",
					    UP " -d --rollback-on-failure" };
	struct console *c = o->console;
	const char *command = ways[rng_below(&o->rng, sizeof(ways) / sizeof(*ways))];
	const char *output = type_until_done(o, command);

	/* Only --wait promises health. Even then, the node that receives the request must learn of
	 * it first. */
	console_step(c, command == ways[0] ? "after 30 s" : "after 200 ms");
	verdicts_serves(c, o->newest);
	o->serving = o->revisions[draw_revision(o, 1)] = o->newest;
	o->former = NULL;
	if (rng_chance(&o->rng, 1, 3))
		verdicts_second_up(c, o->newest);
	return output;
}

static void deploy_correction(struct operator_run *o)
{
	o->serving = NULL;
	commit_release(o, 0);
	deploy_checkout(o);
}

static void act_release(struct operator_run *o)
{
	const struct shop_release *last = o->serving;

	commit_release(o, 0);
	verdicts_names_left_data(o->console, last, o->newest, &o->ledger, deploy_checkout(o));
	o->former = o->has_had_mishap ? NULL : last;
}

/* Checks that release r serves, after a rollback has reported that it has restored r. */
static void expect_return(struct operator_run *o, const struct shop_release *r)
{
	struct console *c = o->console;

	o->serving = r;
	o->former = NULL;
	console_step(c, "after 200 ms");
	verdicts_serves(c, r);
	if (rng_chance(&o->rng, 1, 2)) {
		type_for_project(o, "restart", "");
		console_step(c, "after 10 s");
	}
}

/* Returns true if the release's flaw is in the settings file in the shared writable folder. Until a
 * rollback, the previous release reads that file too. */
static bool has_flaw_in_folder(const struct shop_release *r)
{
	return r->flaw && r->parts[PART_SETTINGS] && strstr(r->parts[PART_SETTINGS], r->flaw);
}

/* A drain in a release's first seconds leaves it unproven, so a rollback skips it, and says so.
 * Returns the release that the rollback has chosen instead, or else r. */
static const struct shop_release *find_proven_release(struct operator_run *o,
						      const struct shop_release *r)
{
	static const char words[] = "rollback to ";
	struct slice rest = slice_of(console_type(o->console, "swarmbox compose -p shop history"));
	const char *last = "";
	uint64_t number = 0;

	while (rest.len)
		last = console_line(o->console, &rest);
	if (!strstr(last, "superseded before its monitoring period ended") || !strstr(last, words))
		return r;
	rest = slice_of(strstr(last, words) + strlen(words));
	if (slice_to_u64(slice_cut(&rest, ';'), REVISIONS_MAX - 1, &number) < 0)
		return r;
	return o->revisions[number] ? o->revisions[number] : r;
}

/* Checks the result of a command that was meant to undo the newest release, or to return to release
 * r. `output` is what the command has printed. */
static void conclude_rollback(struct operator_run *o, const char *output,
			      const struct shop_release *r)
{
	if (strstr(output, "shop is rolled back to revision")) {
		expect_return(o, r);
		return;
	}
	if (!o->has_had_mishap)
		console_object(o->console, "the rollback to release %d fails without a cause",
			       r->number);
	verdicts_is_whole(o->console, o->serving, find_proven_release(o, r));
	deploy_correction(o);
}

static const char *deploy_flaw(struct operator_run *o, const char *command)
{
	commit_release(o, 1);
	const char *output = type_at_risk(o, command);

	if (console_has_succeeded(output))
		console_object(o->console, "release %d succeeds in spite of %s", o->newest->number,
			       o->newest->flaw);
	return output;
}

static void act_undone_release(struct operator_run *o)
{
	conclude_rollback(o, deploy_flaw(o, UP " -d --rollback-on-failure"), o->serving);
}

/* Deploys a flawed release. The old containers may keep serving, beside new ones that fail. */
static void act_failed_release(struct operator_run *o)
{
	struct console *c = o->console;

	deploy_flaw(o, UP " --wait --wait-timeout 40");
	const int is_harmless = o->newest->starts_first && !o->has_had_mishap &&
				strcmp(o->newest->site, o->serving->site) == 0;

	console_step(c, "after %ju ms", 1000 + rng_below(&o->rng, 20000));
	verdicts_health(c);
	verdicts_same_containers(c, o->serving->site);
	if (rng_chance(&o->rng, 1, 2))
		verdicts_pause(c, o->serving->site);
	if (is_harmless && !has_flaw_in_folder(o->newest) && rng_chance(&o->rng, 1, 3)) {
		console_type(c, "swarmbox compose -p shop restart %s", o->serving->site);
		console_step(c, "after 20 s");
	}
	if (is_harmless)
		verdicts_serves_on(c, o->serving);
	if (o->has_had_mishap || rng_chance(&o->rng, 1, 3))
		deploy_correction(o);
	else
		conclude_rollback(o, type_at_risk(o, "swarmbox compose rollback"), o->serving);
}

static void act_roll_back(struct operator_run *o)
{
	const uint64_t number = o->former ? 0 : draw_revision(o, 0);
	const struct shop_release *last = o->serving,
				  *r = number ? o->revisions[number] : o->former;
	const char *command = "swarmbox compose rollback";

	if (!r)
		return;
	if (number)
		command = arena_printf(o->console->arena, "%s %ju", command, number);
	const char *output = type_at_risk(o, command);

	if (console_has_succeeded(output))
		verdicts_names_left_data(o->console, last, r, &o->ledger, output);
	conclude_rollback(o, output, r);
}

/* ---- the other acts ---- */

static const char *draw_service(struct operator_run *o)
{
	const char *const all[] = { "", o->serving->site, o->serving->db };

	return all[rng_below(&o->rng, 3)];
}

static void act_restart(struct operator_run *o)
{
	type_for_project(o, "restart", draw_service(o));
	console_step(o->console, "after 10 s");
}

static void act_stop(struct operator_run *o)
{
	const char *service = rng_chance(&o->rng, 1, 2) ? o->serving->site : "";

	o->console->has_stopped = 1;
	if (rng_chance(&o->rng, 3, 4))
		type_for_project(o, "stop", service);
	else
		console_demand(o->console, "swarmbox compose -p shop kill %s", service);
	verdicts_is_down(o->console, o->serving);
	if (rng_chance(&o->rng, 1, 3)) {
		act_release(o);
		return;
	}
	type_for_project(o, "start --wait", "");
	console_step(o->console, "after 200 ms");
}

static void act_pause(struct operator_run *o)
{
	verdicts_pause(o->console, o->serving->site);
}

static void act_down(struct operator_run *o)
{
	o->console->has_stopped = 1;
	type_until_done(o, "swarmbox compose down --remove-orphans");
	verdicts_is_down(o->console, o->serving);
	memset((void *)o->revisions, 0, sizeof(o->revisions));
	if (o->newest->flaw)
		commit_release(o, 0);
	deploy_checkout(o);
}

/* Scales the site. The next `up` returns to the number of replicas in the Compose file. */
static void act_scale(struct operator_run *o)
{
	struct shop_release scaled = *o->serving;
	struct console *c = o->console;

	if (o->serving != o->newest)
		return;
	scaled.replicas = 1 + (int)rng_below(&o->rng, 4);
	type_until_done(o, arena_printf(c->arena, "swarmbox compose scale %s=%d", scaled.site,
					scaled.replicas));
	console_step(c, "after 15 s");
	verdicts_serves(c, &scaled);
	verdicts_has_data(c, &scaled, &o->ledger);
	o->serving = NULL;
	deploy_checkout(o);
}

static void act_change_laptops(struct operator_run *o)
{
	struct console *c = o->console;

	c->computer = strcmp(c->computer, "laptop") == 0 ? "laptop2" : "laptop";
	console_demand(c, "cd /home/%s/shop", c->computer);
	console_demand(c, "git pull");
	console_demand(c, "export SWARMBOX_HOST=ssh://host%ju",
		       1 + rng_below(&o->rng, (uint64_t)o->managers));
	if (o->serving != o->newest)
		return;
	console_demand(c, "swarmbox compose up --wait");
	o->former = NULL; /* `up` from another checkout may have created a revision */
}

/* Writes data with `exec` or `run`. A container of `run` has the checkout's settings, and an
 * anonymous volume of its own. */
static void act_write(struct operator_run *o)
{
	const struct shop_release *r = o->serving;
	struct arena *a = o->console->arena;
	const int is_upload = r->parts[PART_SETTINGS] && rng_chance(&o->rng, 1, 2);
	const int runs = r == o->newest && (is_upload || r->storage != STORAGE_ANONYMOUS) &&
			 rng_chance(&o->rng, 1, 2);
	const char *file = is_upload ? "/conf/uploads" : "/data/orders";
	const char *command = arena_printf(
		a, "swarmbox compose -p shop %s %s sh -c 'echo %d >> %s'",
		runs ? "run --rm" : "exec", is_upload ? r->site : r->db, o->ledger.count, file);

	/* no mishap here: a failover would lose a write that was not copied yet */
	if (r->has_copy) {
		console_demand(o->console, "%s", command);
		console_step(o->console, "after 25 s");
	} else {
		type_until_done(o, command);
	}
	o->ledger.stores[o->ledger.count++] = is_upload ? LEDGER_UPLOADS : shop_store(a, r);
}

/* ---- a run ---- */

static void begin_shop(struct operator_run *o, uint64_t seed)
{
	struct console *c = o->console;

	rng_init(&o->rng, seed);
	o->managers = rng_chance(&o->rng, 1, 3) ? MISHAP_HOSTS : 1;
	console_step(c, "a swarm of %d managers and %d workers", o->managers,
		     MISHAP_HOSTS - o->managers);
	console_step(c, "events are not shown");
	if (rng_chance(&o->rng, 2, 3))
		console_step(c, "delays follow the seed %ju", seed);
	o->newest = o->releases;
	*o->newest = shop_draw_first(&o->rng);
	/* Use a checkout on the manager only for a release without writable files, because a
	 * rollback never writes into such a checkout. */
	const int may_be_local = !o->newest->parts[PART_INI] && !o->newest->parts[PART_SETTINGS];

	c->computer = may_be_local && rng_chance(&o->rng, 1, 2) ? "host1" : "laptop";
	console_demand(c, "cd /home/%s/shop", c->computer);
	shop_commit(c, NULL, o->newest);
	deploy_checkout(o);
	act_write(o);
}

void operator_play(struct console *c, uint64_t seed)
{
	static void (*const acts[])(struct operator_run *) = {
		act_release,	    act_release,	act_release,	    act_undone_release,
		act_undone_release, act_failed_release, act_failed_release, act_roll_back,
		act_roll_back,	    act_restart,	act_stop,	    act_pause,
		act_down,	    act_scale,		act_change_laptops, act_write,
		act_write,
	};
	struct operator_run o = { .console = c };

	begin_shop(&o, seed);
	for (int i = 0; i < ACTS; i++) {
		acts[rng_below(&o.rng, sizeof(acts) / sizeof(*acts))](&o);
		c->has_stopped = 0;
		verdicts_serves(c, o.serving);
		verdicts_has_data(c, o.serving, &o.ledger);
		if (rng_chance(&o.rng, 1, 3))
			verdicts_same_containers(c, o.serving->site);
	}
}
