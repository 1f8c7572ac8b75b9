/* Implements provider.h: the network, the clock, the jobs and their death. A command that is killed
 * runs on to its end, but nothing that it does has an effect. */
#include "provider.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/timefmt.h"
#include "http/url.h"

enum { FIRST_ID = 100, LATENCY_MS = 300, ANSWER_MAX = 1 << 16, PROVISION_MS = 20000 };

#define EPOCH_NS (INT64_C(1795478410) * SECOND_NS)

struct provider_job {
	struct provider *provider;
	const struct world_jobs *all;
	pthread_t thread;
	sem_t turn;
	uint64_t wake_ms; /* when the job wakes, or UINT64_MAX if it has ended */
};

static struct provider *provider_of(struct world *w)
{
	return (struct provider *)w;
}

/* ---- time and jobs ----------------------------------------------------------------------- */

/* Gives the turn to the job that wakes first; after the last one, to the command itself. */
static void pass_turn(struct provider *p)
{
	p->job = p->job_count;
	for (uint32_t i = 0; i < p->job_count; i++)
		if (p->jobs[i].wake_ms < p->jobs[p->job].wake_ms)
			p->job = i;
	if (p->job < p->job_count && p->jobs[p->job].wake_ms > p->now_ms && !p->is_dead)
		p->now_ms = p->jobs[p->job].wake_ms;
	sem_post(&p->jobs[p->job].turn);
}

static void await_turn(struct provider_job *job)
{
	while (sem_wait(&job->turn) < 0)
		continue;
}

static void let_time_pass(struct provider *p, uint64_t ms)
{
	if (p->is_dead)
		return;
	if (!p->jobs) {
		p->now_ms += ms;
		return;
	}
	struct provider_job *job = &p->jobs[p->job];

	job->wake_ms = p->now_ms + ms;
	pass_turn(p);
	await_turn(job);
}

static void *run_job_thread(void *context)
{
	struct provider_job *job = context;

	await_turn(job);
	uint32_t i = job->provider->job;

	job->all->results[i] = job->all->call(job->all->context, i, &job->all->outs[i]);
	job->wake_ms = UINT64_MAX;
	pass_turn(job->provider);
	return NULL;
}

static void run_jobs_in_turn(struct world *w, const struct world_jobs *all)
{
	struct provider *p = provider_of(w);
	struct provider_job *jobs = arena_array(&p->fake.cli.arena, all->count + 1, sizeof(*jobs));

	p->jobs = jobs;
	p->job_count = all->count;
	for (uint32_t i = 0; i <= all->count; i++) {
		jobs[i] = (struct provider_job){ .provider = p, .all = all };
		jobs[i].wake_ms = i < all->count ? p->now_ms : UINT64_MAX;
		sem_init(&jobs[i].turn, 0, 0);
		if (i < all->count)
			pthread_create(&jobs[i].thread, NULL, run_job_thread, &jobs[i]);
	}
	pass_turn(p);
	await_turn(&jobs[all->count]);
	for (uint32_t i = 0; i < all->count; i++)
		pthread_join(jobs[i].thread, NULL);
	p->jobs = NULL;
}

/* Counts a step of the command, which may be the step that kills it. Returns true if the command is
 * dead. */
static bool take_step(struct provider *p)
{
	if (!p->is_dead) {
		p->steps++;
		p->is_dead = p->steps == p->kill_at;
		p->is_interrupted |= p->steps == p->interrupt_at;
	}
	return p->is_dead;
}

static int wait_simulated(struct world *w, uint64_t ms)
{
	struct provider *p = provider_of(w);

	if (p->fault == PROVIDER_HASTY_CLOCK)
		p->haste_ms += 100 * ms;
	if (!p->is_interrupted && ms)
		let_time_pass(p, ms);
	return p->is_dead || p->is_interrupted;
}

static void forget_simulated_interrupt(struct world *w)
{
	provider_of(w)->is_interrupted = 0;
}

static uint64_t tell_simulated_ms(struct world *w)
{
	return provider_of(w)->now_ms + provider_of(w)->haste_ms;
}

static int64_t tell_simulated_ns(struct world *w)
{
	return EPOCH_NS + (int64_t)provider_of(w)->now_ms * MS_NS;
}

static void fill_from_seed(struct world *w, void *out, size_t n)
{
	for (size_t i = 0; i < n; i++)
		((uint8_t *)out)[i] = (uint8_t)rng_next(&provider_of(w)->rng);
}

/* ---- files and programs ------------------------------------------------------------------ */

static int write_unless_dead(struct world *w, const char *path, struct slice content, mode_t mode,
			     struct errmsg *msg)
{
	struct provider *p = provider_of(w);

	if (strstr(path, ".pace") ? p->is_dead : take_step(p))
		return errmsg_set(msg, ERR_IO, "killed");
	if (p->fault == PROVIDER_LOSES_INTENT &&
	    memmem(content.data, content.len, "Pending\": 1", 11))
		return 0;
	return p->plain.write_file(w, path, content, mode, msg);
}

static int remove_unless_dead(struct world *w, const char *path, struct errmsg *msg)
{
	struct provider *p = provider_of(w);

	return take_step(p) ? errmsg_set(msg, ERR_IO, "killed") : p->plain.remove(w, path, msg);
}

static int run_simulated(struct world *w, const struct world_program *program, int *status,
			 struct buf *out, struct errmsg *msg)
{
	struct provider *p = provider_of(w);
	struct arena *a = &p->fake.cli.arena;
	const char *const *word = program->argv;

	if (take_step(p) || p->is_interrupted)
		return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	*status = 0;
	if (strcmp(word[0], "ssh-keygen") == 0) {
		machine_fake_put(&p->fake, arena_printf(a, "%s.pub", word[9]),
				 arena_printf(a, "ssh-ed25519 AAAA%llx %s\n",
					      (unsigned long long)rng_next(&p->rng), word[7]));
	} else if (strcmp(word[0], "ssh") == 0) {
		let_time_pass(p, PROVISION_MS);
		if (p->ssh_output && program->piece)
			program->piece(program->context, slice_of(p->ssh_output));
	} else if (p->program_output) {
		for (; *word; word++)
			buf_printf(&p->fake.cli.log, "%s%s", *word, word[1] ? " " : "\n");
		buf_add_str(out, p->program_output);
	} else {
		return errmsg_set(msg, ERR_NOT_FOUND, "%s: no such program", word[0]);
	}
	return 0;
}

/* ---- the network ------------------------------------------------------------------------- */

static void ask_provider(struct provider *p, struct provider_call *c, int trouble)
{
	if (p->weather.is_read_only && *c->request->method != 'G' &&
	    strstr(c->request->headers, " good"))
		provider_answer(c, 403, "{\"message\":\"the token may only read\"}");
	else if (strcmp(p->driver, "digitalocean") == 0)
		provider_digitalocean(p, c, trouble);
	else if (strcmp(p->driver, "hetzner") == 0)
		provider_hetzner(p, c, trouble);
	else
		provider_amazon(p, c, trouble);
}

enum trouble {
	NO_TROUBLE,
	NO_CONNECTION,
	REQUEST_LOST,
	TOO_FAST,
	SERVER_ERROR,
	/* With the following troubles, the provider has carried out the request, but its answer
	 * fails. */
	GATEWAY_TIMEOUT,
	CONNECTION_BROKEN,
	ANSWER_LATE,
	ANSWER_CUT,
	TROUBLES,
};

static int deliver_request(struct provider *p, struct provider_call *c, struct errmsg *msg)
{
	enum trouble trouble = rng_chance(&p->rng, p->weather.trouble_percent, 100) ?
				       (enum trouble)(1 + rng_below(&p->rng, TROUBLES - 1)) :
				       NO_TROUBLE;
	int servers = provider_count(p, PROVIDER_SERVER), keys = provider_count(p, PROVIDER_KEY);

	if (trouble == NO_CONNECTION)
		return errmsg_set(msg, ERR_UNAVAILABLE, "connection refused");
	if (trouble != REQUEST_LOST)
		ask_provider(p, c, trouble == TOO_FAST ? 429 : trouble == SERVER_ERROR ? 500 : 0);
	if (p->weather.lost_creations && provider_count(p, PROVIDER_SERVER) > servers) {
		p->weather.lost_creations--;
		trouble = GATEWAY_TIMEOUT;
	}
	if (p->weather.lost_keys && provider_count(p, PROVIDER_KEY) > keys) {
		p->weather.lost_keys--;
		trouble = GATEWAY_TIMEOUT;
	}
	if (trouble == GATEWAY_TIMEOUT)
		provider_answer(c, 504, "<html>Gateway Timeout</html>");
	if (trouble == ANSWER_CUT && c->answer->status < 300)
		c->answer->body.len /= 2;
	if (trouble == CONNECTION_BROKEN)
		return errmsg_set(msg, ERR_IO, "connection reset");
	if (trouble != REQUEST_LOST && trouble != ANSWER_LATE)
		return 0;
	let_time_pass(p, REMOTE_TIMEOUT_MS);
	return errmsg_set(msg, ERR_TIMEOUT, "no answer");
}

static bool is_provider_host(const struct provider *p, struct slice host)
{
	if (strcmp(p->driver, "amazonec2") == 0)
		return slice_is(host, "ec2.us-east-1.amazonaws.com") ||
		       (slice_is(host, "ec2.us-east-1.api.aws") && !p->weather.lacks_dual_stack) ||
		       (p->weather.other_endpoint && slice_is(host, p->weather.other_endpoint)) ||
		       slice_is(host, "ec2.example");
	return slice_is(host, *p->driver == 'h' ? "api.hetzner.cloud" : "api.digitalocean.com");
}

static int exchange_simulated(struct world *w, const struct remote_request *r, struct arena *a,
			      struct remote_answer *answer, struct errmsg *msg)
{
	struct provider *p = provider_of(w);
	const char *host = strstr(r->url, "://") + 3, *path = host + strcspn(host, "/");
	struct provider_call c = { .arena = a, .request = r, .query = slice_of(path) };
	const char *request = arena_printf(a, "%s %s %.*s", r->method, r->url,
					   r->body.len < 40 ? (int)r->body.len : 40,
					   r->body.len ? r->body.data : "");
	int is_new = strcmp(request, p->last_request) != 0;

	c.answer = answer;
	c.path = slice_cut(&c.query, '?');
	p->last_request = request;
	if (is_new ? take_step(p) : p->is_dead)
		return errmsg_set(msg, ERR_UNAVAILABLE, "killed");
	if (r->trust) {
		provider_answer(&c, 200, "{\"Version\":\"27\"}");
		return 0;
	}
	if (r->is_direct) { /* only requests to the metadata services are direct */
		provider_amazon_metadata(p, &c);
		return 0;
	}
	if (strcmp(host, "sts.us-east-1.amazonaws.com") == 0 || strcmp(host, "sts.example") == 0) {
		provider_amazon_sts(p, &c);
		return 0;
	}
	if (!is_provider_host(p, (struct slice){ host, (size_t)(path - host) }))
		return errmsg_set(msg, ERR_NOT_FOUND, "%s: the name does not exist", host);
	/* What has been sent arrives, even if its sender dies meanwhile. */
	let_time_pass(p, rng_below(&p->rng, LATENCY_MS));
	p->requests++;
	int err = deliver_request(p, &c, msg);

	return (is_new ? take_step(p) : p->is_dead) ? errmsg_set(msg, ERR_IO, "killed") : err;
}

/* ---- for tests --------------------------------------------------------------------------- */

static void add_foreign_objects(struct provider *p)
{
	static const char *const names[] = { "own", "mail", "m-old", "db" };

	for (size_t i = 0; i < 2 * sizeof(names) / sizeof(*names); i++) {
		struct provider_object *o = provider_add(p, i % 2 ? PROVIDER_SERVER : PROVIDER_KEY,
							 names[i / 2], "ssh-ed25519 BBBB own");

		*o = (struct provider_object){ .kind = o->kind,
					       .id = 7 + (int)i,
					       .name = o->name,
					       .text = o->text,
					       .place = "",
					       .is_foreign = 1 };
	}
	p->changes = 0;
}

struct provider *provider_new(const char *driver, uint64_t seed, struct provider_weather weather)
{
	struct provider *p = mem_new(sizeof(*p));
	struct world *w = &p->fake.world;

	memset(p, 0, sizeof(*p));
	machine_fake_init(&p->fake, NULL);
	p->plain = *w;
	w->exchange = exchange_simulated;
	w->run = run_simulated;
	w->wait = wait_simulated;
	w->forget_interrupt = forget_simulated_interrupt;
	w->now_ms = tell_simulated_ms;
	w->wall_ns = tell_simulated_ns;
	w->random = fill_from_seed;
	w->write_file = write_unless_dead;
	w->remove = remove_unless_dead;
	w->each = run_jobs_in_turn;
	p->fake.env = p->env;
	p->driver = driver;
	p->weather = weather;
	p->weather.newest_debian = weather.newest_debian ? weather.newest_debian : 13;
	p->secret = "good";
	p->last_request = p->order = "";
	p->now_ms = 1;
	rng_init(&p->rng, seed);
	add_foreign_objects(p);
	provider_set(p, "HOME=/home/u");
	provider_use_secret(p, p->secret);
	return p;
}

void provider_free(struct provider *p)
{
	machine_fake_done(&p->fake);
	mem_free(p);
}

void provider_set(struct provider *p, const char *assignment)
{
	size_t n = strcspn(assignment, "="), kept = 0;

	for (size_t i = 0; p->env[i]; i++)
		if (strncmp(p->env[i], assignment, n) != 0 || p->env[i][n] != '=')
			p->env[kept++] = p->env[i];
	if (assignment[n])
		p->env[kept++] = assignment;
	p->env[kept] = NULL;
}

void provider_use_secret(struct provider *p, const char *secret)
{
	const char *name = *p->driver == 'd' ? "DIGITALOCEAN_ACCESS_TOKEN" :
			   *p->driver == 'h' ? "HETZNER_API_TOKEN" :
					       "AWS_SECRET_ACCESS_KEY";

	provider_set(p, secret ? arena_printf(&p->fake.cli.arena, "%s=%s", name, secret) : name);
	if (!secret)
		provider_set(p, "AWS_ACCESS_KEY_ID");
	else if (strcmp(secret, "other") == 0)
		provider_set(p, "AWS_ACCESS_KEY_ID=OTHER");
	else if (strcmp(secret, "rotated") == 0)
		provider_set(p, "AWS_ACCESS_KEY_ID=ROTATED");
	else
		provider_set(p, "AWS_ACCESS_KEY_ID=AKID");
}

int provider_run(struct provider *p, const char *format, ...)
{
	char words[4096];
	va_list args;

	va_start(args, format);
	vsnprintf(words, sizeof(words), format, args);
	va_end(args);
	p->is_dead = p->is_interrupted = 0;
	machine_fake_run(&p->fake, words);
	return p->fake.cli.status;
}

const char *provider_out(struct provider *p)
{
	return buf_str(&p->fake.cli.out);
}

const char *provider_err(struct provider *p)
{
	return buf_str(&p->fake.cli.err);
}

const struct tree *provider_config(struct provider *p, const char *name)
{
	struct arena *a = &p->fake.cli.arena;
	const char *text =
		machine_fake_file(&p->fake, arena_printf(a, "/s/machines/%s/config.json", name));

	return text ? tree_find(tree_parse(a, slice_of(text), NULL), "Driver") : NULL;
}

int provider_count(const struct provider *p, enum provider_kind kind)
{
	int count = 0;

	for (const struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		count += o->kind == kind && !o->is_foreign && !o->is_deleted;
	return count;
}

/* ---- for the providers ------------------------------------------------------------------- */

struct provider_object *provider_add(struct provider *p, enum provider_kind kind, const char *name,
				     const char *text)
{
	if (p->object_count == PROVIDER_OBJECTS_MAX) {
		p->complaint = "too many objects";
		p->object_count--;
	}
	struct provider_object *o = &p->objects[p->object_count++];

	*o = (struct provider_object){
		.kind = kind, .id = FIRST_ID + p->object_count, .name = name, .text = text
	};
	o->place = "";
	o->known_ms = p->now_ms + rng_below(&p->rng, p->weather.lag_ms + 1);
	o->listed_ms = p->now_ms + rng_below(&p->rng, p->weather.lag_ms + 1);
	o->busy_ms = p->now_ms + rng_below(&p->rng, p->weather.boot_ms + 1);
	o->is_doomed = rng_chance(&p->rng, p->weather.doomed_percent, 100);
	p->changes++;
	return o;
}

struct provider_object *provider_find(struct provider *p, const struct provider_call *c,
				      enum provider_kind kind, int64_t id)
{
	for (struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == kind && o->id == id && o->known_ms <= p->now_ms &&
		    !c->is_other_account)
			return o;
	return NULL;
}

bool provider_is_listed(const struct provider *p, const struct provider_call *c,
			const struct provider_object *o)
{
	return !c->is_other_account && !o->is_deleted && o->listed_ms <= p->now_ms;
}

struct provider_object *provider_named(struct provider *p, enum provider_kind kind,
				       const char *name)
{
	for (struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == kind && !o->is_deleted && strcmp(o->name, name) == 0)
			return o;
	return NULL;
}

bool provider_is_sold_out(const struct provider *p, const char *type, const char *place)
{
	if (provider_count(p, PROVIDER_SERVER) < p->weather.stock)
		return false;
	for (struct slice rest = slice_of(p->weather.sold_out); rest.len;) {
		struct slice where = slice_cut(&rest, ' ');

		if (slice_is(slice_cut(&where, '@'), type) &&
		    (!where.len || slice_is(where, place)))
			return true;
	}
	return false;
}

int provider_take(struct provider *p, struct provider_bucket *b, uint32_t size, uint32_t gap_ms)
{
	uint64_t whole_ms = (b->whole_ms > p->now_ms ? b->whole_ms : p->now_ms) + gap_ms;

	if (whole_ms > p->now_ms + (uint64_t)size * gap_ms) {
		p->throttled++;
		return 0;
	}
	b->whole_ms = whole_ms;
	return 1;
}

void provider_answer(struct provider_call *c, int status, const char *format, ...)
{
	static char text[ANSWER_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	c->answer->status = status;
	c->answer->body = arena_copy(c->arena, slice_of(text));
}

const char *provider_parameter(const struct provider_call *c, const char *name)
{
	size_t n = strlen(name);

	for (struct slice rest = c->query; rest.len;) {
		struct slice pair = slice_cut(&rest, '&'), value;

		if (pair.len > n && pair.data[n] == '=' && memcmp(pair.data, name, n) == 0 &&
		    http_query_decode(c->arena, slice_skip(pair, n + 1), &value) == 0)
			return value.data;
	}
	return "";
}

bool provider_is(const struct provider_call *c, const char *method, const char *pattern,
		 const char **word)
{
	struct slice parts[2] = { { "", 0 }, { "", 0 } }, decoded;

	if (strcmp(c->request->method, method) != 0 || !http_path_match(c->path, pattern, parts) ||
	    http_url_decode(c->arena, parts[0], &decoded) < 0)
		return false;
	*word = decoded.data;
	return true;
}

int64_t provider_number(const char *text)
{
	int64_t number = 0;

	return slice_to_i64(slice_of(text), &number) < 0 ? 0 : number;
}

void provider_append(struct provider_call *c, struct strings *list, const char *item)
{
	list->items = arena_grow(c->arena, list->items, list->count, sizeof(*list->items));
	list->items[list->count++] = item;
}

const char *provider_page(struct provider *p, struct provider_call *c, struct strings list,
			  int64_t page, const char *separator, int *has_more)
{
	uint32_t size = p->weather.page_size ? p->weather.page_size : PROVIDER_OBJECTS_MAX;
	uint32_t first = (page > 1 ? (uint32_t)page - 1 : 0) * size;
	const char *text = "";

	for (uint32_t i = first; i < list.count && i < first + size; i++)
		text = arena_printf(c->arena, "%s%s%s", text, i > first ? separator : "",
				    list.items[i]);
	*has_more = first + size < list.count;
	return text;
}
