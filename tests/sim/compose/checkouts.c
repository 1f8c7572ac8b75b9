/* Implements checkouts.h.
 *
 * Each commit, secret and image has its own number, so an answer shows where it came from. A set of
 * numbers is a bit mask. Where the rules allow several results, the model keeps the set of them,
 * and then adopts the result that it observes. */
#include "checkouts.h"
#include <string.h>
#include "base/rng.h"

enum { TEAM_ACTS = 24, NUMBERS = 64, SCALE_MOST = 3 };
enum { CURRENT, OUTDATED, WITHOUT_ENV, CLONES };
enum { SHOP, STAGING, PROJECTS };

/* What a commit has: the versions of the two services and of the secret. */
struct commit_files {
	int web, db, key;
};

struct clone {
	const char *computer, *folder;
	struct commit_files files;
};

/* What a project's containers answer. */
struct deployment {
	struct commit_files files;
	bool has_password;
	int image, replicas; /* web's image and number of replicas */
	bool is_image_set; /* the image was set by set-image */
};

struct project_model {
	const char *name;
	bool has_web, has_db;
	struct deployment now;
	struct deployment revisions[NUMBERS]; /* an entry is known only if it has an image */
	bool had_password; /* has_password at the last `up` */
	/* after a rollback, `up` may or may not stop at the missing password variable */
	bool may_ask;
	/* the images that the next `up` may deploy; if empty, it must be told to build */
	uint64_t images;
	uint64_t given; /* all images that the project has been given */
	/* the value of `images` before a `docker build` by hand that is not deployed yet */
	uint64_t before_hand;
	uint64_t keys; /* all secrets that it has had since the last `down -v` */
	const struct clone *key_source; /* the clone that last replaced the secret */
	/* the last known containers, or nullptr if the command may replace them */
	const char *web_containers, *db_containers;
};

struct team {
	struct console *console;
	struct rng rng;
	struct clone clones[CLONES], *clone; /* the clone in which the act happens */
	/* the project that the current act is about */
	struct project_model projects[PROJECTS], *project;
	int commits, builds;
};

static uint64_t set_of(int number)
{
	return UINT64_C(1) << number;
}

/* ---- what users see ---- */

/* Returns the answer that all of the service's containers give; "" if it has none. */
static const char *ask_service(struct team *t, const struct project_model *p, const char *url)
{
	struct console *c = t->console;
	struct slice rest = slice_of(console_type(c, "curl %s_%s", p->name, url));
	const char *common = nullptr;

	while (rest.len) {
		const char *text = strstr(console_line(c, &rest), ": ");

		text = text ? text + strlen(": ") : "";
		if (common && strcmp(common, text) != 0)
			console_object(c, "the replicas of %s_%s differ", p->name, url);
		common = text;
	}
	return common ? common : "";
}

/* Requests the url from the project's containers. Returns the number at the end of the answer,
 * which must be in the bit mask `allowed`. */
static int expect_one_of(struct team *t, const struct project_model *p, const char *url,
			 uint64_t allowed)
{
	const char *text = ask_service(t, p, url), *last = strrchr(text, ' ');
	uint64_t number = 0;

	if (!last || slice_to_u64(slice_of(last + 1), NUMBERS - 1, &number) < 0 ||
	    !(allowed & set_of((int)number)))
		console_object(t->console, "%s_%s must not answer \"%s\"", p->name, url, text);
	return (int)number;
}

/* Checks the containers' ids and RELEASE, and returns their number. known: the last such answer. */
static int expect_containers(struct team *t, const char *service, const char *release,
			     const char **known)
{
	struct console *c = t->console;
	const char *output = console_type(c, "curl -v %s", service);
	int count = 0;

	for (struct slice rest = slice_of(output); rest.len; count++) {
		const char *line = console_line(c, &rest), *colon = strstr(line, ": ");

		if (strcmp(colon ? colon + strlen(": ") : line, release) != 0)
			console_object(c, "%s must answer \"%s\"", service, release);
	}
	if (*known && strcmp(*known, output) != 0)
		console_object(c, "%s has other containers, although nothing has changed it",
			       service);
	*known = output;
	return count;
}

static const char *describe_web(struct team *t, int version, bool has_password)
{
	return arena_printf(t->console->arena, "web%d-%s", version,
			    has_password ? "secret" : "changeme");
}

static void judge_project(struct team *t, struct project_model *p)
{
	static const char absent[] = "503 Service Unavailable";
	struct arena *a = t->console->arena;
	const struct deployment *d = &p->now;
	const char *web = p->has_web ? describe_web(t, d->files.web, d->has_password) : absent;
	const char *db = p->has_db ? arena_printf(a, "db%d", d->files.db) : absent;
	const int replicas =
		expect_containers(t, arena_printf(a, "%s_web", p->name), web, &p->web_containers);

	if (p->has_web && d->replicas && replicas != d->replicas)
		console_object(t->console, "%s_web must have %d replicas", p->name, d->replicas);
	p->now.replicas = replicas;
	if (p->has_web)
		expect_one_of(t, p, "web/.image", set_of(d->image));
	expect_containers(t, arena_printf(a, "%s_db", p->name), db, &p->db_containers);
	if (p->has_db)
		expect_one_of(t, p, "db/run/secrets/key", set_of(d->files.key));
}

/* ---- commands ---- */

static const char *type_compose(struct team *t, const char *words)
{
	struct console *c = t->console;
	const char *option = t->project == &t->projects[STAGING] ? "-p staging " : "";
	const char *output = console_type(c, "swarmbox compose %s%s", option, words);

	console_step(c, "after 6 s"); /* until the revision counts as working */
	return output;
}

static const char *demand_compose(struct team *t, const char *words)
{
	const char *output = type_compose(t, words);

	if (!console_has_succeeded(output))
		console_object(t->console, "`%s` fails without a cause", words);
	return output;
}

/* Returns true if the command has run. A refusal must leave everything as it was. */
static bool type_with_variables(struct team *t, const char *words)
{
	const struct project_model *p = t->project;
	const bool lacks_env = t->clone == &t->clones[WITHOUT_ENV];
	const bool is_confirmed = strstr(words, "--yes") != nullptr;
	const char *output = type_compose(t, words);
	const bool has_run = console_has_succeeded(output);

	if (has_run && lacks_env && !is_confirmed && p->had_password && !p->may_ask)
		console_object(t->console, "`%s` does not stop at the vanished variable", words);
	if (!has_run && !(lacks_env && !is_confirmed && (p->had_password || p->may_ask) &&
			  strstr(output, "PASSWORD, used by web")))
		console_object(t->console, "`%s` fails without a cause", words);
	return has_run;
}

/* Gives the working directory's Dockerfile a new number, and returns it. */
static int write_dockerfile(struct team *t)
{
	console_demand(t->console, "echo ENV VERSION=%d > Dockerfile", ++t->builds);
	return t->builds;
}

static void note_build(struct team *t, int image)
{
	t->project->images = set_of(image);
	t->project->given |= set_of(image);
	t->project->before_hand = 0;
	/* The build takes the shared image name away from a manually built image that the other
	 * project may never see. So each project may also deploy its images from before that manual
	 * build. */
	for (struct project_model *p = t->projects; p < t->projects + PROJECTS; p++)
		p->images |= p->before_hand;
}

/* Lets the next command build a new image. A `docker build` by hand may have deleted the project's
 * image before it was deployed. If the other project has taken the image name since, the command
 * builds from this clone. So the Dockerfile gets a new number, by which that image is
 * recognised. */
static void allow_rebuild(struct team *t)
{
	struct project_model *p = t->project;

	if (!(p->images & p->before_hand))
		return;
	const int image = write_dockerfile(t);

	p->images |= set_of(image);
	p->given |= set_of(image);
}

static void note_key(struct team *t, int key)
{
	struct project_model *p = t->project;

	if (key != p->now.files.key)
		p->key_source = t->clone;
	p->now.files.key = key;
	p->keys |= set_of(key);
}

/* Forgets the revisions that the history has dropped. Returns the newest one. */
static int read_history(struct team *t)
{
	struct project_model *p = t->project;
	struct slice rest =
		slice_of(console_demand(t->console, "swarmbox compose -p %s history -q", p->name));
	uint64_t newest = 0, listed = 0;

	while (slice_to_u64(slice_of(console_line(t->console, &rest)), NUMBERS - 1, &newest) == 0)
		listed |= set_of((int)newest);
	for (int i = 0; i < NUMBERS; i++) {
		if (!(listed & set_of(i)))
			p->revisions[i].image = 0;
	}
	return (int)newest;
}

static void note_revision(struct team *t)
{
	struct deployment *newest = &t->project->revisions[read_history(t)];

	if (!newest->image)
		*newest = t->project->now;
}

/* ---- the acts ---- */

static void note_release(struct team *t)
{
	struct project_model *p = t->project;
	const struct commit_files files = t->clone->files;
	const struct deployment old = p->now;
	struct deployment *d = &p->now;
	uint64_t images = p->images;

	if (d->is_image_set)
		images = set_of(d->image) | (p->has_web ? 0 : images);
	d->image = expect_one_of(t, p, "web/.image", images);
	d->is_image_set &= d->image == old.image;
	if (!d->is_image_set) {
		p->images = set_of(d->image);
		p->before_hand = 0;
	}
	note_key(t, files.key);
	d->files = files;
	d->replicas = 0; /* any number is accepted */
	d->has_password = p->had_password = t->clone != &t->clones[WITHOUT_ENV];
	p->may_ask = false;
	if (!p->has_web || old.replicas != 1 || old.files.web != files.web ||
	    old.image != d->image || old.has_password != d->has_password)
		p->web_containers = nullptr;
	if (!p->has_db || old.files.db != files.db || old.files.key != files.key)
		p->db_containers = nullptr;
	p->has_web = p->has_db = true;
	note_revision(t);
}

static void act_up(struct team *t)
{
	allow_rebuild(t);
	const bool builds = !t->project->images || rng_chance(&t->rng, 1, 5);
	const int image = builds ? write_dockerfile(t) : 0;
	const char *words =
		arena_printf(t->console->arena, "up --wait%s%s", builds ? " --build" : "",
			     rng_chance(&t->rng, 1, 4) ? " --yes" : "");

	if (!type_with_variables(t, words))
		return;
	if (builds)
		note_build(t, image);
	note_release(t);
}

/* `run` creates its own container from the files. It deploys the dependency only if that is
 * missing. */
static void act_run(struct team *t)
{
	struct project_model *p = t->project;
	const char *web = describe_web(t, t->clone->files.web, t->clone != &t->clones[WITHOUT_ENV]);
	const size_t start = t->console->transcript->len;

	allow_rebuild(t);
	if (!p->images || !type_with_variables(t, "run --rm web printenv RELEASE"))
		return;
	if (!strstr(buf_str(t->console->transcript) + start, web))
		console_object(t->console, "`run` must print %s", web);
	if (p->has_db)
		return;
	p->has_db = true;
	p->db_containers = nullptr;
	p->now.files.db = t->clone->files.db;
	note_key(t, t->clone->files.key);
}

static void act_scale(struct team *t)
{
	struct project_model *p = t->project;

	if (!p->has_web)
		return;
	p->now.replicas = 1 + (int)rng_below(&t->rng, SCALE_MOST);
	p->web_containers = nullptr;
	demand_compose(t, arena_printf(t->console->arena, "scale web=%d", p->now.replicas));
}

/* Runs `compose restart`. If the project has had the clone's secret before, that secret counts
 * as an edit only in the clone that last replaced the secret. */
static void act_restart(struct team *t)
{
	struct project_model *p = t->project;
	const int key = t->clone->files.key;

	if (!p->has_web)
		return;
	demand_compose(t, "restart");
	if (!(p->keys & set_of(key)) || p->key_source == t->clone)
		note_key(t, key);
}

static void act_build(struct team *t)
{
	note_build(t, write_dockerfile(t));
	demand_compose(t, "build");
}

static int build_by_hand(struct team *t, const char *name)
{
	t->console->computer = "host1";
	const int image = write_dockerfile(t);

	console_demand(t->console, "docker build -t %s .", name);
	return image;
}

static void act_build_by_hand(struct team *t)
{
	const int image = build_by_hand(t, "app6");

	for (struct project_model *p = t->projects; p < t->projects + PROJECTS; p++) {
		p->given |= set_of(image);
		if (!p->images)
			continue;
		p->before_hand |= p->images;
		p->images = set_of(image);
	}
}

static void act_set_image(struct team *t)
{
	struct project_model *p = t->project;
	const char *name = arena_printf(t->console->arena, "app6:%d", t->builds + 1);

	if (!p->has_web)
		return;
	p->now.image = build_by_hand(t, name);
	p->now.is_image_set = true;
	p->web_containers = nullptr;
	console_demand(t->console, "swarmbox stack set-image %s web=%s", p->name, name);
	console_step(t->console, "after 6 s");
	note_revision(t);
}

static void act_roll_back(struct team *t)
{
	struct project_model *p = t->project;
	const struct deployment old = p->now;
	uint64_t count = 0;
	int number = 0;

	if (!p->has_web)
		return;
	read_history(t);
	for (int i = 1; i < NUMBERS; i++) {
		if (p->revisions[i].image && rng_chance(&t->rng, 1, ++count))
			number = i;
	}
	if (count < 2)
		return;
	demand_compose(t, arena_printf(t->console->arena, "rollback %d", number));
	p->now = p->revisions[number];
	p->now.replicas = 0;
	p->now.files.key = old.files.key; /* a replaced secret does not come back */
	p->may_ask |= p->now.has_password != p->had_password;
	/* The next `up` keeps the image that the rollback has restored, unless a newly built image
	 * has not been deployed yet. */
	if (!p->now.is_image_set) {
		p->images = set_of(p->now.image) | (p->images & ~set_of(old.image));
		if (p->before_hand)
			p->before_hand |= set_of(p->now.image);
	}
	p->web_containers = p->db_containers = nullptr;
	note_revision(t);
}

static void act_down(struct team *t)
{
	struct project_model *p = t->project;
	const bool ends = rng_chance(&t->rng, 1, 3);

	demand_compose(t, ends ? "down -v" : "down");
	if (ends)
		*p = (struct project_model){ .name = p->name };
	/* after `down`, the next `up` may deploy any image that the project has had */
	if (p->images)
		p->images |= p->given;
	p->has_web = p->has_db = false;
	p->web_containers = p->db_containers = nullptr;
}

static void pull_clone(struct team *t, struct clone *clone)
{
	t->console->computer = clone->computer;
	console_demand(t->console, "git pull");
	clone->files = t->clones[CURRENT].files;
}

static void commit_files(struct team *t, struct commit_files files)
{
	struct console *c = t->console;

	c->computer = t->clones[CURRENT].computer;
	console_demand(c,
		       "cat > compose.yaml\n"
		       "> services:\n"
		       ">   web:\n"
		       ">     {build: ., image: app6, depends_on: [db],\n"
		       ">      environment: {RELEASE: \"web%d-${PASSWORD:-changeme}\"}}\n"
		       ">   db: {image: app1, environment: {RELEASE: db%d}, secrets: [key]}\n"
		       "> secrets: {key: {file: ./key.txt}}",
		       files.web, files.db);
	console_demand(c, "echo key %d > key.txt", files.key);
	console_demand(c, "git commit");
	t->clones[CURRENT].files = files;
	pull_clone(t, &t->clones[WITHOUT_ENV]);
}

static void act_commit(struct team *t)
{
	struct commit_files files = t->clones[CURRENT].files;

	if (rng_chance(&t->rng, 1, 4))
		pull_clone(t, &t->clones[OUTDATED]);
	t->commits++;
	if (rng_chance(&t->rng, 1, 2))
		files.web = t->commits;
	if (rng_chance(&t->rng, 1, 2))
		files.db = t->commits;
	/* otherwise the commit keeps the secret, and so undoes uncommitted edits of it */
	if (rng_chance(&t->rng, 2, 3))
		files.key = rng_chance(&t->rng, 3, 4) ? t->commits : 1;
	commit_files(t, files);
}

/* ---- a run ---- */

static void begin_clones(struct team *t)
{
	struct console *c = t->console;

	for (const struct clone *clone = t->clones; clone < t->clones + CLONES; clone++) {
		c->computer = clone->computer;
		console_demand(c, "cd %s", clone->folder);
		console_demand(c, "export COMPOSE_PROGRESS=quiet");
		console_demand(c, "cat > .gitignore\n> .env\n> Dockerfile");
		write_dockerfile(t);
		if (clone != &t->clones[WITHOUT_ENV])
			console_demand(c, "echo PASSWORD=secret > .env");
	}
	t->commits = 1;
	commit_files(t, (struct commit_files){ 1, 1, 1 });
	pull_clone(t, &t->clones[OUTDATED]);
}

static void play_act(struct team *t, void (*act)(struct team *), uint64_t clone, uint64_t project)
{
	t->clone = &t->clones[clone];
	t->project = &t->projects[project];
	t->console->computer = t->clone->computer;
	act(t);
	for (struct project_model *p = t->projects; p < t->projects + PROJECTS; p++)
		judge_project(t, p);
}

void checkouts_play(struct console *c, uint64_t seed)
{
	static void (*const acts[])(struct team *) = {
		act_up,	       act_up,	      act_up,	     act_up,	act_commit,
		act_commit,    act_commit,    act_run,	     act_run,	act_scale,
		act_restart,   act_restart,   act_build,     act_build, act_build_by_hand,
		act_set_image, act_roll_back, act_roll_back, act_down,
	};
	struct team t = {
		.console = c,
		.clones = { [CURRENT] = { "laptop", .folder = "/home/me/shop" },
			    [OUTDATED] = { "laptop2", .folder = "/home/you/shop" },
			    [WITHOUT_ENV] = { "host1", .folder = "/builds/shop" } },
		.projects = { [SHOP] = { .name = "shop" }, [STAGING] = { .name = "staging" } },
	};

	rng_init(&t.rng, seed);
	console_step(c, "a swarm of 1 manager");
	console_step(c, "events are not shown");
	if (rng_chance(&t.rng, 1, 2))
		console_step(c, "host1 uses the store of containerd");
	begin_clones(&t);
	play_act(&t, act_up, CURRENT, SHOP);
	play_act(&t, act_up, CURRENT, STAGING);
	for (int i = 0; i < TEAM_ACTS; i++) {
		void (*act)(struct team *) = acts[rng_below(&t.rng, sizeof(acts) / sizeof(*acts))];
		const uint64_t clone = rng_below(&t.rng, CLONES);

		play_act(&t, act, clone, rng_below(&t.rng, PROJECTS));
	}
}
