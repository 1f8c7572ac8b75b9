/*
 * No server is lost: the life of machines at providers that lag and fail (provider.h), with one
 * command killed at a random step. A failure prints its seed; MACHINE_SEEDS=17-17 repeats it with
 * the commands' output, and MACHINE_SEEDS=1-100000 tries more.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "provider.h"
#include "unit.h"

enum { SEEDS = 1000, STEPS_MAX = 70, FAULT_SEEDS = 200 };

static const struct cloud_words {
	const char *driver;
	const char *ids[2], *intents[2]; /* in config.json, by enum provider_kind */
	const char *partly_sold_out;
} clouds[] = {
	{ "digitalocean",
	  { "DropletID", "SSHKeyID" },
	  { "DropletPending", "SSHKeyPending" },
	  "s-1vcpu-1gb@nyc3" },
	{ "hetzner",
	  { "ServerID", "OwnKeyID" },
	  { "ServerIDPending", "OwnKeyIDPending" },
	  "cx23@fsn1" },
	{ "amazonec2",
	  { "InstanceId", "KeyName" },
	  { "InstancePending", "KeyPending" },
	  "t3.micro@us-east-1a" },
};

struct life {
	const struct cloud_words *cloud;
	struct provider *provider;
	struct rng rng;
	const char *names;
	const char *fault; /* the problem that the checks have found, or NULL */
	int is_shown;
};

static bool is_in_store(struct life *l, const struct provider_object *o)
{
	const struct tree *config = provider_config(l->provider, o->name);
	const char *key = l->cloud->ids[o->kind], *text = tree_text(config, key);

	return tree_number(config, key) == o->id || strcmp(text, o->name) == 0 ||
	       (*text && provider_number(text + strlen("i-")) == o->id) ||
	       tree_number(config, l->cloud->intents[o->kind]) == 1;
}

static void check_objects(struct life *l)
{
	struct provider *p = l->provider;

	for (struct provider_object *o = p->objects; o < p->objects + p->object_count; o++) {
		if (o->is_foreign && o->is_deleted)
			l->fault = "another owner's object is deleted";
		if (o->is_foreign || o->is_deleted || o->kind == PROVIDER_GROUP)
			continue;
		if (!is_in_store(l, o))
			l->fault = "an object is not in the store";
		if (provider_named(p, o->kind, o->name) != o)
			l->fault = "an object exists twice";
	}
	l->fault = p->complaint ? p->complaint : l->fault;
}

/* Runs the command for these names, checks the provider, and lets some time pass, often none. */
static int live_command(struct life *l, const char *command, const char *names)
{
	struct provider *p = l->provider;
	int is_create = strncmp(command, "create", 6) == 0;
	int status = provider_run(p, "%s %s%s%s", command, names, is_create ? " -d " : "",
				  is_create ? p->driver : "");

	if (l->is_shown)
		printf("$ %s %s: %d%s at %llu ms\n%s%s", command, names, status,
		       p->is_dead ? ", killed" : "", (unsigned long long)p->now_ms, provider_out(p),
		       provider_err(p));
	check_objects(l);
	if (rng_chance(&l->rng, 1, 3))
		p->now_ms += rng_below(&l->rng, 300000);
	return p->is_dead ? -1 : status;
}

static struct provider_weather draw_weather(struct life *l)
{
	static const uint32_t lags_ms[] = { 0, 3000, 20000, 110000 }, troubles[] = { 0, 5, 15, 40 };
	struct provider_weather w = { .boot_ms = 20000, .doomed_percent = 1 };

	w.lag_ms = lags_ms[rng_below(&l->rng, 4)];
	w.trouble_percent = troubles[rng_below(&l->rng, 4)];
	w.page_size = rng_chance(&l->rng, 1, 4) ? 2 : 0;
	w.lost_creations = (uint32_t)rng_chance(&l->rng, 1, 4);
	w.newest_debian = 13 + (int)rng_below(&l->rng, 2);
	w.sold_out = rng_chance(&l->rng, 1, 10) ? l->cloud->partly_sold_out : NULL;
	w.is_stock_hidden = rng_chance(&l->rng, 1, 2);
	w.shortage = (enum provider_shortage)rng_below(&l->rng, PROVIDER_SHORTAGES);
	w.fsn1_refusals = rng_chance(&l->rng, 1, 5);
	return w;
}

/* Gives the machine store a certificate authority. All seeds use the same one, because making one
 * takes most of the time. */
static void copy_authority(struct provider *p)
{
	static const char *const paths[] = { "/s/certs/ca.pem", "/s/certs/ca-key.pem",
					     "/s/certs/cert.pem", "/s/certs/key.pem" };
	static char texts[4][2048];

	if (!*texts[0]) {
		struct provider *first = provider_new("hetzner", 0, (struct provider_weather){ 0 });

		provider_run(first, "create m -d hetzner");
		for (int i = 0; i < 4; i++)
			snprintf(texts[i], sizeof(texts[i]), "%s",
				 machine_fake_file(&first->fake, paths[i]));
		provider_free(first);
	}
	for (int i = 0; i < 4; i++)
		machine_fake_put(&p->fake, paths[i], texts[i]);
}

/* Removes the machine at the end of a run, when the provider answers again but still lags. */
static void remove_at_last(struct life *l, const char *name)
{
	struct provider *p = l->provider;

	if (!provider_config(p, name) || live_command(l, "rm -y", name) == 0)
		return;
	/* `rm` may fail only if the API secret was rotated and nothing of the machine is left,
	 * because it then cannot tell whether the new secret is for the same account. */
	if (strcmp(p->secret, "rotated") != 0 || provider_named(p, PROVIDER_SERVER, name) ||
	    provider_named(p, PROVIDER_KEY, name))
		l->fault = "rm fails";
	live_command(l, "rm -f", name);
}

static void live_whole_life(struct life *l)
{
	struct provider *p = l->provider;
	int status =
		live_command(l, rng_chance(&l->rng, 1, 5) ? "create --keep" : "create", l->names);

	if (status != 0 && rng_chance(&l->rng, 1, 3))
		status = live_command(l, "create --resume", l->names);
	if (status == 0 && rng_chance(&l->rng, 1, 8))
		live_command(l, "stop", l->names);
	if (rng_chance(&l->rng, 1, 6)) {
		provider_use_secret(p, "other");
		live_command(l, "rm -y", l->names);
	}
	p->secret = rng_chance(&l->rng, 1, 4) ? "rotated" : p->secret;
	provider_use_secret(p, p->secret);
	if (p->steps < p->kill_at || rng_chance(&l->rng, 1, 2))
		live_command(l, "rm -y", l->names);
}

/* Returns what went wrong, or NULL. On entry *steps is the step at which the command is killed; on
 * return it is the number of steps taken. */
static const char *live_seed(const struct cloud_words *cloud, uint64_t seed,
			     enum provider_fault fault, uint32_t *steps)
{
	struct life l = { .cloud = cloud };
	const char *range = getenv("MACHINE_SEEDS");

	rng_init(&l.rng, seed);
	struct provider *p = provider_new(cloud->driver, seed + 1, draw_weather(&l));

	l.provider = p;
	l.is_shown =
		range && !fault &&
		strcmp(range, arena_printf(&p->fake.cli.arena, "%d-%d", (int)seed, (int)seed)) == 0;
	l.names = rng_chance(&l.rng, 1, 10) ? "m n" : "m";
	copy_authority(p);
	p->fault = fault;
	p->kill_at = *steps;
	p->interrupt_at = rng_chance(&l.rng, 1, 8) ? 1 + (uint32_t)rng_below(&l.rng, 40) : 0;
	p->fake.world.is_docker_machine = rng_chance(&l.rng, 1, 3);
	live_whole_life(&l);
	*steps = p->steps;
	p->kill_at = p->interrupt_at = p->weather.trouble_percent = 0;
	remove_at_last(&l, "m");
	remove_at_last(&l, "n");
	if (provider_count(p, PROVIDER_SERVER) || provider_count(p, PROVIDER_KEY))
		l.fault = "rm leaves an object";
	if (provider_config(p, "m") || provider_config(p, "n"))
		l.fault = "rm leaves a machine in the store";
	provider_free(p);
	return l.fault;
}

/* If the run ends before the step that kills, repeats the run with an earlier step. */
static const char *kill_in_seed(const struct cloud_words *cloud, uint64_t seed,
				enum provider_fault fault)
{
	struct rng rng;

	rng_init(&rng, ~seed);
	uint32_t kill_at = 1 + (uint32_t)rng_below(&rng, STEPS_MAX), steps = kill_at;
	const char *found = live_seed(cloud, seed, fault, &steps);

	if (found || steps >= kill_at)
		return found;
	steps = kill_at = 1 + (uint32_t)rng_below(&rng, steps);
	found = live_seed(cloud, seed, fault, &steps);
	return found || steps >= kill_at ? found : "no command was killed";
}

static void expect_no_loss(const struct cloud_words *cloud)
{
	struct slice range = slice_of(getenv("MACHINE_SEEDS"));
	uint64_t first = 1, last = SEEDS;

	if (range.len) {
		CHECK(slice_to_u64(slice_cut(&range, '-'), INT32_MAX, &first) == 0);
		CHECK(slice_to_u64(range, INT32_MAX, &last) == 0);
	}
	for (uint64_t seed = first; seed <= last; seed++) {
		const char *found = kill_in_seed(cloud, seed, PROVIDER_SOUND);

		if (found)
			printf("%s, seed %llu\n", cloud->driver, (unsigned long long)seed);
		CHECK_STR(found, NULL);
	}
}

TEST(no_droplet_or_key_is_lost_in_1000_seeds)
{
	expect_no_loss(&clouds[0]);
}

TEST(no_hetzner_server_or_key_is_lost_in_1000_seeds)
{
	expect_no_loss(&clouds[1]);
}

TEST(no_instance_or_key_pair_is_lost_in_1000_seeds)
{
	expect_no_loss(&clouds[2]);
}

TEST(the_seeds_find_an_intent_that_is_not_saved_and_a_wait_that_is_too_short)
{
	for (size_t i = 0; i < 2 * sizeof(clouds) / sizeof(*clouds); i++) {
		enum provider_fault fault = i % 2 ? PROVIDER_HASTY_CLOCK : PROVIDER_LOSES_INTENT;
		const char *found = NULL;

		for (uint64_t seed = 1; seed <= FAULT_SEEDS && !(found && strstr(found, "object"));
		     seed++)
			found = kill_in_seed(&clouds[i / 2], seed, fault);
		CHECK(found && strstr(found, "object"));
	}
}
