/*
 * Implements pulls.h. A pull counts only for the task specs that arrived before it began, because a
 * user may have pushed to the registry in between. Such events are ordered by a counter (`ticks`),
 * because many of them share a millisecond.
 */
#include "applets/worker/images/pulls.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "crypt/sha256.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/engine/processor.h"

enum {
	REVIEW_BUSY_MS = 1000, /* the review interval while an attempt runs or a problem is open */
	REVIEW_IDLE_MS = 60000,
	/* How long the record of an unwanted pull is kept. A failing task's replacement may go to
	 * another node, and a later one may return here. */
	FORGET_MS = 3 * PULLS_AGAIN_MAX_MS,
	ARCHITECTURE_SIZE = 16,
	SPEC_TEXT_MAX = 2 * DOCKER_BODY_MAX,
};

enum pull_step {
	STEP_IDLE,
	STEP_LOOK, /* inspects the engine's image */
	STEP_PROVE, /* asks the registry for that image by its digest */
	STEP_PULL,
	/* inspects the pulled image: notes its processor, and its id to skip the next STEP_PROVE */
	STEP_NOTE,
	/* adds our tag for the digest, which stays when the name moves to another image */
	STEP_MARK_DIGEST,
	STEP_MARK, /* adds our tag for the image's name */
};

struct pull {
	struct arena arena; /* owns image */
	const char *image;
	struct buf login; /* only during an attempt */
	/* the HTTP status with which this step has failed with the registry login, or 0 */
	int refusal_status;
	struct errmsg refusal;
	struct buf asked; /* the image name that the current step uses */
	enum pull_step step;
	uint64_t call;
	struct lines lines;
	struct errmsg error; /* the error found in the answer so far */
	int is_owed; /* pull the tag even if the engine has it */
	int must_replace; /* the value of is_owed for the running attempt */
	/* values of pulls.ticks; `answered` is the `began` of the last attempt that ended */
	uint64_t began, answered, ended;
	uint64_t silent_ms; /* when tasks stop waiting for the registry, or 0 if it has answered */
	/* the swarm prunes images, and this image is missing or was pulled by swarmbox */
	int is_ours;
	int is_silent;
	enum image_origin origin; /* the image's origin at the last STEP_LOOK */
	char pulled_id[OWN_TAG_SIZE];
	char looked_id[OWN_TAG_SIZE]; /* the image's id at the last STEP_LOOK */
	char built_id[OWN_TAG_SIZE]; /* the last image that the registry has said it lacks */
	char architecture[ARCHITECTURE_SIZE]; /* the image's processor at the last inspection */
	unsigned failures; /* consecutive failed attempts */
	struct errmsg why; /* why the last attempt failed */
	uint64_t due_ms, wanted_ms;
	uint64_t missed_ms; /* when a task without a container last wanted the image */
	int is_lacking, is_outdated; /* this pull has raised PROBLEM_IMAGE, or PROBLEM_PULL */
};

struct pull_service {
	uint64_t spec_version;
	uint8_t digest[SHA256_LEN]; /* of the tasks' specification */
	uint64_t arrived; /* the value of pulls.ticks when this specification arrived */
	int is_served;
	uint64_t wanted_ms;
};

static void review_within(struct pulls *pulls, uint64_t ms)
{
	if (!pulls->review_ms || pulls->step->now_ms + ms < pulls->review_ms)
		pulls->review_ms = pulls->step->now_ms + ms;
}

/* Hashes the task's spec without its placement, because a changed placement does not replace the
 * tasks that still fit their node. */
static void digest_task_spec(const struct task *t, uint8_t digest[SHA256_LEN])
{
	struct task_spec spec = t->spec;
	struct json_writer writer;
	struct buf text;

	spec.placement = NULL;
	buf_init(&text, SPEC_TEXT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &task_spec_table, MODEL_STORE, &spec);
	sha256(buf_slice(&text), digest);
	buf_done(&text);
}

/* Returns what is known about the task's service. A service update is detected by the digest of the
 * task's spec, because scaling raises spec_version too. */
static struct pull_service *service_of_pull(struct pulls *pulls, const struct task *t)
{
	struct pull_service *s = map_get(&pulls->services, slice_of(t->service_id));
	uint8_t digest[SHA256_LEN];

	if (s && t->spec_version <= s->spec_version)
		return s;
	if (!s) {
		s = mem_new(sizeof(*s));
		map_set(&pulls->services, slice_of(t->service_id), s);
		review_within(pulls, REVIEW_IDLE_MS);
	}
	digest_task_spec(t, digest);
	if (memcmp(digest, s->digest, sizeof(digest)) != 0) {
		memcpy(s->digest, digest, sizeof(digest));
		s->arrived = ++pulls->ticks;
		s->is_served = 0;
	}
	s->spec_version = t->spec_version;
	s->wanted_ms = pulls->step->now_ms;
	return s;
}

/* Returns the key under which tasks share a pull. It includes the registry login, so that a service
 * without a login neither fails another service that has one, nor uses that service's pull. */
static struct slice key_of_pull(struct pulls *pulls, const struct task *t)
{
	const char *id = task_image_id(t);
	uint8_t hash[SHA256_LEN];
	char login[SHA256_HEX] = "";

	if (t->registry_auth) {
		sha256(slice_of(t->registry_auth), hash);
		sha256_hex(hash, login);
	}
	return slice_of(arena_printf(pulls->step->arena, "%s %s %s", t->spec.container_spec->image,
				     id ? id : "", login));
}

static struct pull *pull_of_task(struct pulls *pulls, const struct task *t)
{
	struct slice key = key_of_pull(pulls, t);
	struct pull *p = map_get(&pulls->images, key);

	if (!p) {
		p = mem_new(sizeof(*p));
		arena_init(&p->arena);
		lines_init(&p->lines);
		buf_init(&p->asked, DOCKER_BODY_MAX);
		p->image = arena_str(&p->arena, slice_of(t->spec.container_spec->image));
		map_set(&pulls->images, key, p);
	}
	p->wanted_ms = pulls->step->now_ms;
	return p;
}

static void free_pull(struct pull *p)
{
	buf_wipe(&p->login);
	lines_done(&p->lines);
	buf_done(&p->asked);
	arena_done(&p->arena);
	mem_free(p);
}

void pulls_done(struct pulls *p)
{
	for (struct map_entry *e = map_first(&p->images); e; e = map_next(e))
		free_pull(e->value);
	map_done(&p->images);
	map_done_with_values(&p->services);
}

static void clear_pull_problems(struct pulls *pulls, struct pull *p)
{
	if (p->is_lacking)
		problems_clear(&pulls->step->problems, PROBLEM_IMAGE, p->image);
	if (p->is_outdated)
		problems_clear(&pulls->step->problems, PROBLEM_PULL, p->image);
	p->is_lacking = p->is_outdated = 0;
}

static void wake_pulling_tasks(struct pulls *pulls)
{
	for (struct map_entry *e = map_first(&pulls->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (task_awaits_image(t, IMAGE_STEP_PULL))
			task_run(pulls->tasks, t);
	}
}

/* ---- one attempt ---- */

static struct docker_request request_of_pull_step(struct pulls *pulls, enum pull_step step,
						  const char *image, const char *login)
{
	struct arena *a = pulls->step->arena;

	if (step == STEP_LOOK || step == STEP_NOTE)
		return image_inspect_request(a, image);
	if (step == STEP_PROVE)
		return image_proof_request(a, image, login,
					   image_store_of(&pulls->engine->versions));
	return image_pull_request(a, image, login);
}

static void ask_for_pull(struct pulls *pulls, struct pull *p, enum pull_step step,
			 const char *image)
{
	int is_stream = step == STEP_PROVE || step == STEP_PULL;
	const char *login = p->login.len ? buf_str(&p->login) : NULL;
	struct docker_request request = request_of_pull_step(pulls, step, image, login);

	buf_reset(&p->asked);
	buf_add_str(&p->asked, image);
	p->step = step;
	p->refusal_status = 0;
	p->error.text[0] = '\0';
	p->call = call_start(pulls->engine, CALL_PULL, p, &request, is_stream);
}

static void mark_pulled_image(struct pulls *pulls, struct pull *p, enum pull_step step,
			      const char *name)
{
	struct arena *a = pulls->step->arena;
	struct docker_request request = image_tag_request(
		a, p->pulled_id, own_tags_reference(a, own_tags_of_pull(a, name)));

	p->step = step;
	p->call = call_start(pulls->engine, CALL_PULL, p, &request, 0);
}

static void begin_attempt(struct pulls *pulls, struct pull *p, const struct task *t)
{
	if (p->step != STEP_IDLE || pulls->running == PULLS_MAX)
		return;
	pulls->running++;
	p->began = ++pulls->ticks;
	p->must_replace = p->is_owed;
	p->is_owed = 0;
	buf_init(&p->login, DOCKER_BODY_MAX);
	buf_add_str(&p->login, t->registry_auth ? t->registry_auth : "");
	ask_for_pull(pulls, p, STEP_LOOK, p->image);
	review_within(pulls, REVIEW_BUSY_MS);
}

static void stop_attempt(struct pulls *pulls, struct pull *p)
{
	call_cancel(pulls->engine, p->call);
	pulls->running--;
	p->step = STEP_IDLE;
	p->call = p->silent_ms = 0;
	p->is_silent = 0;
	buf_wipe(&p->login);
	lines_done(&p->lines);
	wake_pulling_tasks(pulls);
}

static void note_failed_pull(struct pulls *pulls, struct pull *p, const char *why)
{
	errmsg_set(&p->why, 0, "%s", why);
	p->due_ms = pulls->step->now_ms +
		    worker_backoff(pulls->step, p->failures++, PULLS_AGAIN_MS, PULLS_AGAIN_MAX_MS);
	/* Report a failed pull only for an image that is, or may be, from a registry. Keep an open
	 * problem, too: the origin is unknown if the engine has failed to describe the image this
	 * time. */
	if (p->origin != IMAGE_PULLED && p->origin != IMAGE_UNSURE && !p->is_outdated)
		return;
	clear_pull_problems(pulls, p);
	p->is_owed = p->is_outdated = 1;
	problems_set(&pulls->step->problems, PROBLEM_PULL, p->image, why);
}

/* why: NULL after a success. */
static void end_attempt(struct pulls *pulls, struct pull *p, const char *why)
{
	stop_attempt(pulls, p);
	p->answered = p->began;
	p->ended = ++pulls->ticks;
	if (why) {
		note_failed_pull(pulls, p, why);
		return;
	}
	p->failures = 0;
	clear_pull_problems(pulls, p);
}

static void looked_at_image(struct pulls *pulls, struct pull *p,
			    const struct event_engine_reply *ev)
{
	struct image found = { .origin = IMAGE_MISSING, .architecture = "" };

	if (ev->status == 200)
		found = image_parse(pulls->step->arena, ev->body, p->image,
				    image_store_of(&pulls->engine->versions));
	if (found.origin == IMAGE_UNSURE && strcmp(found.id, p->pulled_id) == 0)
		found.origin = IMAGE_PULLED;
	p->origin = found.origin;
	snprintf(p->looked_id, sizeof(p->looked_id), "%s", found.id ? found.id : "");
	snprintf(p->architecture, sizeof(p->architecture), "%s", found.architecture);
	p->is_ours = pulls->tasks->session->prunes_images && (ev->status == 404 || found.is_ours);
	if (p->origin != IMAGE_MISSING && (p->origin == IMAGE_FIXED || !p->must_replace)) {
		end_attempt(pulls, p, NULL);
		return;
	}
	p->silent_ms = pulls->step->now_ms + PULLS_SILENT_MS;
	review_within(pulls, PULLS_SILENT_MS);
	if (p->origin == IMAGE_UNSURE)
		ask_for_pull(pulls, p, STEP_PROVE, found.with_digest);
	else
		ask_for_pull(pulls, p, STEP_PULL, p->image);
}

void pulls_data(struct pulls *pulls, struct pull *p, struct slice piece)
{
	struct slice line;

	p->silent_ms = 0;
	p->is_silent = 0;
	lines_feed(&p->lines, piece);
	while (lines_next(&p->lines, &line)) {
		const char *error = image_pull_error(pulls->step->arena, line);

		if (error)
			errmsg_set(&p->error, 0, "%s", error);
	}
}

/* Returns true if the node should stop asking the registry whether an image of unknown origin came
 * from there. Status 429 proves that a registry exists, so the node then keeps asking. */
static bool is_last_doubt(const struct pull *p, int status)
{
	return status != 429 && p->failures + 1 >= PULLS_DOUBTS_MAX;
}

static void proof_has_ended(struct pulls *pulls, struct pull *p, int status)
{
	const enum image_origin origin =
		image_settle(pulls->step->arena, p->origin, p->image, status);

	if (origin == IMAGE_PULLED) {
		p->origin = origin;
		ask_for_pull(pulls, p, STEP_PULL, p->image);
	} else if (origin == IMAGE_FIXED) {
		memcpy(p->built_id, p->looked_id, sizeof(p->built_id));
		effects_log(pulls->step->fx, LOG_INFO,
			    "image %s stays: no registry has this version (%d)", p->image, status);
		end_attempt(pulls, p, NULL);
	} else if (is_last_doubt(p, status)) {
		effects_log(pulls->step->fx, LOG_INFO, "image %s stays: no registry answers for it",
			    p->image);
		end_attempt(pulls, p, NULL);
	} else {
		end_attempt(pulls, p, p->error.text);
	}
}

static void ask_without_login(struct pulls *pulls, struct pull *p, int status)
{
	p->refusal = p->error;
	buf_wipe(&p->login);
	ask_for_pull(pulls, p, p->step, arena_str(pulls->step->arena, buf_slice(&p->asked)));
	p->refusal_status = status;
}

/* If the attempt without the login also fails, reports the error of the first attempt. */
static void pull_has_ended(struct pulls *pulls, struct pull *p, const struct event_engine_reply *ev)
{
	const uint64_t silent_ms = p->silent_ms;
	const int is_silent = p->is_silent;

	pulls_data(pulls, p, SLICE("\n"));
	int status = ev->status == 200 && p->error.text[0] ? 500 : ev->status;

	if (status != 200 && !p->error.text[0])
		errmsg_set(&p->error, 0, "%s", docker_error(pulls->step->arena, status, ev->body));
	if (status != 200 && p->login.len && image_may_blame_login(status)) {
		p->silent_ms = silent_ms; /* tasks wait no longer for two tries than for one */
		p->is_silent = is_silent;
		ask_without_login(pulls, p, status);
		return;
	}
	if (status != 200 && p->refusal_status) {
		status = p->refusal_status;
		p->error = p->refusal;
	}
	if (p->step == STEP_PROVE)
		proof_has_ended(pulls, p, status);
	else if (status != 200)
		end_attempt(pulls, p, p->error.text);
	else
		ask_for_pull(pulls, p, STEP_NOTE, p->image);
}

static void note_pulled_image(struct pulls *pulls, struct pull *p, struct slice answer)
{
	const struct image found = image_parse(pulls->step->arena, answer, p->image, 0);

	snprintf(p->pulled_id, sizeof(p->pulled_id), "%s", found.id);
	snprintf(p->architecture, sizeof(p->architecture), "%s", found.architecture);
	if (!p->is_ours || !*found.id)
		end_attempt(pulls, p, NULL);
	else if (found.with_digest)
		mark_pulled_image(pulls, p, STEP_MARK_DIGEST, found.with_digest);
	else
		mark_pulled_image(pulls, p, STEP_MARK, p->image);
}

void pulls_reply(struct pulls *pulls, struct pull *p, const struct event_engine_reply *ev)
{
	switch (p->step) {
	case STEP_LOOK:
		looked_at_image(pulls, p, ev);
		break;
	case STEP_PROVE:
	case STEP_PULL:
		pull_has_ended(pulls, p, ev);
		break;
	case STEP_NOTE:
		note_pulled_image(pulls, p, ev->body);
		break;
	case STEP_MARK_DIGEST:
		mark_pulled_image(pulls, p, STEP_MARK, p->image);
		break;
	case STEP_MARK:
		end_attempt(pulls, p, NULL);
		break;
	case STEP_IDLE:
		break;
	}
}

void pulls_lost(struct pulls *pulls)
{
	for (struct map_entry *e = map_first(&pulls->images); e; e = map_next(e)) {
		struct pull *p = e->value;

		if (p->step == STEP_IDLE)
			continue;
		p->is_owed |= p->must_replace;
		stop_attempt(pulls, p);
	}
}

bool pulls_is_built(const struct pulls *pulls, const char *name, const char *id)
{
	for (struct map_entry *e = map_first(&pulls->images); e && *id; e = map_next(e)) {
		const struct pull *p = e->value;

		if (strcmp(p->image, name) == 0 && strcmp(p->built_id, id) == 0)
			return true;
	}
	return false;
}

/* ---- tasks ---- */

bool pulls_is_current(struct pulls *pulls, struct worker_task *t, enum image_origin origin)
{
	const struct pull_service *s = service_of_pull(pulls, t->spec);

	t->origin = origin;
	t->looked = ++pulls->ticks;
	return origin == IMAGE_FIXED || (origin != IMAGE_MISSING && s->is_served);
}

static enum pull_outcome outcome_of_failure(struct worker_task *t, const struct pull *p)
{
	t->why = p->why;
	return t->origin == IMAGE_MISSING || t->origin == IMAGE_FETCHED ? PULL_FETCH : PULL_USE;
}

enum pull_outcome pulls_ask(struct pulls *pulls, struct worker_task *t)
{
	const struct pull_service *s = service_of_pull(pulls, t->spec);
	struct pull *p = pull_of_task(pulls, t->spec);
	int is_answered = s->is_served || p->answered > s->arrived;
	int is_missing = t->origin == IMAGE_MISSING;

	if (!p->is_silent)
		t->is_impatient = 0;
	if (!is_missing && s->is_served)
		return PULL_USE;
	if (is_answered && (!is_missing || p->ended > t->looked))
		return p->failures ? outcome_of_failure(t, p) : PULL_USE;
	if (is_answered && p->failures && pulls->step->now_ms < p->due_ms)
		return outcome_of_failure(t, p);
	if (!is_answered && (p->step == STEP_IDLE || p->began < s->arrived))
		p->is_owed = 1;
	if (p->is_silent && !t->is_impatient) {
		t->is_impatient = is_missing;
		return outcome_of_failure(t, p);
	}
	begin_attempt(pulls, p, t->spec);
	return PULL_WAIT;
}

void pulls_served(struct pulls *pulls, const struct worker_task *t)
{
	struct pull_service *s = service_of_pull(pulls, t->spec);
	uint8_t digest[SHA256_LEN];
	struct pull *p;

	if (!s->is_served) {
		digest_task_spec(t->spec, digest);
		s->is_served = memcmp(digest, s->digest, sizeof(digest)) == 0;
	}
	p = pulls->images.count ? map_get(&pulls->images, key_of_pull(pulls, t->spec)) : NULL;
	if (p && p->is_lacking && !task_has_failed(t))
		clear_pull_problems(pulls, p);
}

void pulls_reject(struct pulls *pulls, struct worker_task *t, const char *why)
{
	struct pull *p = pull_of_task(pulls, t->spec);

	if (t->is_impatient) {
		task_image_to(pulls->tasks, t, IMAGE_STEP_PULL);
		return;
	}
	if (p->is_outdated)
		clear_pull_problems(pulls, p);
	p->is_lacking = 1;
	problems_set(&pulls->step->problems, PROBLEM_IMAGE, p->image, why);
	review_within(pulls, REVIEW_BUSY_MS);
	task_deny(pulls->tasks, t, "No such image: %s (%s)", p->image, why);
}

/* ---- the review ---- */

/* A rejected task still wants its image until the leader replaces the task. */
static void review_pulling_task(struct pulls *pulls, const struct worker_task *t)
{
	const struct task *spec = t->spec;
	struct pull_service *s = map_get(&pulls->services, slice_of(spec->service_id));
	struct pull *p = NULL;

	if (s)
		s->wanted_ms = pulls->step->now_ms;
	if (pulls->images.count && task_desired(t) < TASK_SHUTDOWN && spec->spec.container_spec &&
	    spec->spec.container_spec->image)
		p = map_get(&pulls->images, key_of_pull(pulls, spec));
	if (!p)
		return;
	p->wanted_ms = pulls->step->now_ms;
	if (!t->container[0])
		p->missed_ms = p->wanted_ms;
	if (p->is_owed && (!p->failures || pulls->step->now_ms >= p->due_ms) &&
	    pulls->engine->state == ENGINE_UP)
		begin_attempt(pulls, p, spec);
}

/* Returns true if the record is no longer needed. */
static bool review_pull(struct pulls *pulls, struct pull *p)
{
	if (p->wanted_ms != pulls->step->now_ms) {
		if (p->step != STEP_IDLE)
			stop_attempt(pulls, p);
		clear_pull_problems(pulls, p);
		p->is_owed = 0;
		return pulls->step->now_ms - p->wanted_ms >= FORGET_MS;
	}
	if (p->is_lacking && p->missed_ms != pulls->step->now_ms)
		/* the task that lacked the image has left this node */
		clear_pull_problems(pulls, p);
	if (p->silent_ms > pulls->step->now_ms) {
		review_within(pulls, p->silent_ms - pulls->step->now_ms);
	} else if (p->silent_ms && !p->is_silent) {
		p->is_silent = 1;
		errmsg_set(&p->why, 0, "the registry does not answer");
		wake_pulling_tasks(pulls);
	}
	if (p->step != STEP_IDLE || p->is_lacking || p->is_owed)
		review_within(pulls, REVIEW_BUSY_MS);
	return false;
}

static void review_pulls(struct pulls *pulls)
{
	pulls->review_ms = 0;
	for (struct map_entry *e = map_first(&pulls->tasks->all); e; e = map_next(e)) {
		if (((const struct worker_task *)e->value)->spec)
			review_pulling_task(pulls, e->value);
	}
	for (struct map_entry *e = map_first(&pulls->images), *next; e; e = next) {
		next = map_next(e);
		if (review_pull(pulls, e->value))
			free_pull(map_remove(&pulls->images, e->key));
	}
	for (struct map_entry *e = map_first(&pulls->services), *next; e; e = next) {
		next = map_next(e);
		if (pulls->step->now_ms - ((const struct pull_service *)e->value)->wanted_ms >=
		    FORGET_MS)
			mem_free(map_remove(&pulls->services, e->key));
	}
	if (pulls->images.count || pulls->services.count)
		review_within(pulls, REVIEW_IDLE_MS);
}

void pulls_pump(struct pulls *pulls)
{
	if (pulls->review_ms && pulls->step->now_ms >= pulls->review_ms)
		review_pulls(pulls);
}

void pulls_accept(struct pulls *pulls, struct worker_task *t)
{
	pulls_served(pulls, t);
	task_image_to(pulls->tasks, t, IMAGE_STEP_DONE);
}

static bool is_version_running(const struct pulls *pulls, const struct task *task)
{
	const struct slice version = image_version_short(task->spec.container_spec);

	for (struct map_entry *e = map_first(&pulls->tasks->all); e && version.len;
	     e = map_next(e)) {
		const struct worker_task *other = e->value;

		if (other->running && other->spec &&
		    slice_equal(version, image_version_short(other->spec->spec.container_spec)))
			return true;
	}
	return false;
}

/* Returns true if the service's platforms include this host's processor. An image index may be
 * right where the image's configuration is wrong. But a client may have kept the former image's
 * platforms, so they are not trusted for a task that replaces another. */
static bool is_vouched_by_platforms(const struct task *task, const char *own)
{
	const struct placement *p = task->replaces ? NULL : task->spec.placement;

	for (uint32_t i = 0; p && i < p->platforms.count; i++) {
		const char *listed = LIST_AT(&p->platforms, struct platform, i)->architecture;

		if (processor_platform(listed) && processor_runs(own, 0, listed))
			return true;
	}
	return false;
}

static void deny_for_processor(struct pulls *pulls, struct worker_task *t)
{
	task_deny(pulls->tasks, t,
		  "the image is for %s, which this node cannot run: build it with "
		  "--platform %s, or install an emulator",
		  t->foreign_processor,
		  processor_platform(pulls->engine->description.platform.architecture));
}

const char *pulls_running_image(const struct pulls *pulls, const struct worker_task *t)
{
	for (struct map_entry *e = map_first(&pulls->tasks->all); e; e = map_next(e)) {
		const struct worker_task *other = e->value;

		if (!other->running || !other->spec ||
		    strcmp(other->spec->service_id, t->spec->service_id) != 0)
			continue;
		if (other->listed_image[0])
			return other->listed_image;
		return other->image_id[0] ? other->image_id :
					    other->spec->spec.container_spec->image;
	}
	return NULL;
}

void pulls_compare(struct pulls *pulls, struct worker_task *t, const char *architecture)
{
	if (slice_is(slice_of(architecture), t->foreign_processor))
		pulls_accept(pulls, t);
	else
		deny_for_processor(pulls, t);
}

/* Accepts an image for a foreign processor if it has already run here, because an image may declare
 * the wrong processor. */
void pulls_admit(struct pulls *pulls, struct worker_task *t, const char *architecture)
{
	const char *own = pulls->engine->description.platform.architecture;
	const uint32_t *emulated = pulls->step->config.emulated;

	if (!architecture)
		architecture = pull_of_task(pulls, t->spec)->architecture;
	if (processor_runs(own, emulated ? *emulated : 0, architecture) ||
	    service_of_pull(pulls, t->spec)->is_served || is_version_running(pulls, t->spec) ||
	    is_vouched_by_platforms(t->spec, own)) {
		pulls_accept(pulls, t);
		return;
	}
	snprintf(t->foreign_processor, sizeof(t->foreign_processor), "%s", architecture);
	task_image_to(pulls->tasks, t, IMAGE_STEP_COMPARE);
}

void pulls_after_fetch(struct pulls *pulls, struct worker_task *t, const struct image *found)
{
	const enum own_tag_kind sought = t->sought_tag;

	t->sought_tag = OWN_TAG_NONE;
	if (found->origin == IMAGE_MISSING && sought != OWN_TAG_LENT) {
		t->sought_tag = sought == OWN_TAG_NONE ? OWN_TAG_PULLED : OWN_TAG_LENT;
		task_image_to(pulls->tasks, t, IMAGE_STEP_LOOK);
	} else if (found->origin == IMAGE_MISSING) {
		pulls_reject(pulls, t, t->why.text);
	} else {
		snprintf(t->image_id, sizeof(t->image_id), "%s", sought ? found->id : "");
		pulls_admit(pulls, t, found->architecture);
	}
}
