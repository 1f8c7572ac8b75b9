/* pulls.h - decides when this node pulls an image, once for all tasks that use it. Pure.
 *
 * A missing image is pulled. A tag that the engine has is pulled again when a service's tasks
 * get a new specification, unless the pull would replace an image that was made on this host.
 * Calls step_context.h, engine/ and tasks/.
 *
 * Podman and containerd's image store do not prove that an image was pulled. Unless swarmbox has
 * pulled it, the node first asks the registry for that image's digest, and pulls the tag only if
 * the registry has it. image_settle judges the answer. An image that remains in doubt serves, too,
 * and the node asks again: up to PULLS_DOUBTS_MAX times, or as long as the engine answers 429.
 * `swarmbox image push` ends the doubt at once.
 *
 * docs/reference/images.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_PULLS_H
#define SB_APPLETS_WORKER_PULLS_H
#include "applets/worker/tasks/tasks.h"

enum {
	/* How long a task waits for the registry to respond, if the engine or another node has its
	 * tag. */
	PULLS_SILENT_MS = 5000,
	PULLS_AGAIN_MS = 10000, /* the wait after a failure; it doubles with each further failure */
	PULLS_AGAIN_MAX_MS = 60000, /* the longest wait after a failure */
	/* After this many failed lookups in the registry, which take about five minutes, the node
	 * stops asking about an image of unknown origin: the host may have no network at all. */
	PULLS_DOUBTS_MAX = 9,
};

struct pull;

struct pulls {
	struct step_context *step;
	struct worker_engine *engine;
	struct worker_tasks *tasks;
	struct map images; /* image, pushed id and the login's digest -> struct pull */
	struct map services; /* id -> its newest specification on this node */
	/* a logical clock that orders pull attempts, new task specs and image inspections */
	uint64_t ticks;
	unsigned running;
	uint64_t review_ms; /* 0: nothing to review */
};

enum pull_outcome {
	PULL_WAIT, /* the task is queued again when the pull makes progress */
	PULL_USE, /* use the image that the engine has */
	PULL_FETCH, /* no registry has the image, but another node may; t->why has the reason */
};

/* Returns true if the registry of that name has said that it lacks the image with that id. The node
 * remembers that while it has a task with the name, and until the daemon restarts. */
bool pulls_is_built(const struct pulls *pulls, const char *name, const char *id);
/* Continues with a task whose image the engine has. */
void pulls_accept(struct pulls *pulls, struct worker_task *t);
/* Works like pulls_accept, but rejects the task of a new specification if this host cannot run
 * programs for the image's processor. If architecture is NULL, uses the result of the last pull. */
void pulls_admit(struct pulls *pulls, struct worker_task *t, const char *architecture);
/* For IMAGE_STEP_COMPARE: returns the image of a container that runs here for the task's service,
 * or NULL. */
const char *pulls_running_image(const struct pulls *pulls, const struct worker_task *t);
/* Ends IMAGE_STEP_COMPARE with the architecture of the running container's image, or NULL. If that
 * equals the task's foreign architecture, the service's builds are mislabelled but do run here. */
void pulls_compare(struct pulls *pulls, struct worker_task *t, const char *architecture);
/* Continues after fetching an image from another node, with the engine's description of it. If the
 * image's name is missing, the task looks for the tag that we add after a pull, because Docker's
 * prune leaves a container's image only one name. Then it looks for the tag of an image borrowed
 * from another node, because only a pull gives an image its digest. */
void pulls_after_fetch(struct pulls *pulls, struct worker_task *t, const struct image *found);
void pulls_done(struct pulls *p);
/* Returns true if the task needs no pull, although the engine has only now described its image. */
bool pulls_is_current(struct pulls *pulls, struct worker_task *t, enum image_origin origin);
/* For a task at IMAGE_STEP_PULL. Starts an attempt if one is needed and allowed. */
enum pull_outcome pulls_ask(struct pulls *pulls, struct worker_task *t);
/* Notes that the task has got its image, perhaps from an earlier process: its replacements with the
 * same specification keep what the engine has. */
void pulls_served(struct pulls *pulls, const struct worker_task *t);
/* Rejects a task whose image neither a registry nor another node has supplied, and reports that as
 * a problem. If a silent registry may still answer, the task waits for that instead. */
void pulls_reject(struct pulls *pulls, struct worker_task *t, const char *why);
void pulls_data(struct pulls *pulls, struct pull *p, struct slice piece);
void pulls_reply(struct pulls *pulls, struct pull *p, const struct event_engine_reply *ev);
/* Resets the pulls after the connection to the engine is lost and its calls are cancelled. */
void pulls_lost(struct pulls *pulls);
/* Retries the failed pulls that are still needed, and ends pulls that no task wants. */
void pulls_pump(struct pulls *pulls);
#endif
