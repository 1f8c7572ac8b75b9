/* progress.h - waits until services run as requested. Pure. */
#ifndef SB_APPLETS_CLI_PROGRESS_H
#define SB_APPLETS_CLI_PROGRESS_H
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/model/condition.h"

enum {
	PROGRESS_STABLE_MS = 5000,	/* after a failure, tasks must run for so long, as in
					 * docker */
	PROGRESS_SETTLE_MS = 500,	/* Compose first looks at a container after so long */
	PROGRESS_LINES = 20,		/* drawn on a terminal: it must fit them */
};

/* A service at one moment: the sums of its slots, with the tasks of the newest spec. */
struct progress {
	uint64_t slots[SLOT_KINDS];	/* by their condition */
	uint64_t running, desired;	/* running: also slots that are stopped or have completed */
	uint64_t started;		/* slots whose task exists and should run */
	uint64_t begun;			/* their program has started, and may have ended for good */
	uint64_t unchecked;		/* they are ready without a health check */
	uint64_t moving;		/* they go on by themselves, or a job works in them */
	uint64_t ports[REFUSAL_OVERDUE + 1];	/* slots by their condition_of_port */
	char refusal[ERRMSG_MAX];	/* the reason of such a slot, or "" */
	uint64_t left_stopped;		/* vacant slots that get no task until a user starts them */
	uint64_t deferred;		/* tasks for absent autonomous nodes; not in `desired` */
	int64_t delay_ns;		/* the long restart delay that a slot waits for */
	const char *given_up;		/* why a failed slot does not start again; static */
	int is_unfinished;		/* its tasks run only once, and none has completed */
	int is_one_off;			/* it is from `compose run` */
	int is_scheduled;		/* it is a job with a schedule */
	int update;			/* enum update_state */
	uint64_t deadline_ms;		/* for progress; 0: none */
	int may_roll_back;		/* if a task of the update fails */
	char message[ERRMSG_MAX];	/* of the update */
	char unprepared[ERRMSG_MAX];	/* likewise */
	int has_way_back;		/* a previous spec, which the managers' rollback removes */
	char image[ERRMSG_MAX];		/* of the service's spec */
	char error[ERRMSG_MAX];		/* of the last failure, or why a slot waits, or "" */
	char crash[ERRMSG_MAX];		/* of a failure, even if its container runs again, or "" */
	uint64_t crashes;		/* failures since since_ns, even if the slot runs again */
	unsigned errors;		/* number of failures since since_ns */
	int64_t failed_ns;		/* when the newest of them failed */
};

struct global_nodes;
/* The answers of one look at a service. */
struct progress_look {
	struct service service;
	struct objects tasks;	/* of its newest spec (filter _up-to-date) */
	const struct global_nodes *nodes;	/* NULL unless the service is global */
};

/* Computes the progress. since_ns: when the service was changed; earlier failures do not count. */
void progress_sum(struct arena *a, const struct progress_look *look, int64_t since_ns,
		  struct progress *out);
/* Copies the first line of a text, which may be NULL. */
void progress_copy_line(char out[ERRMSG_MAX], const char *text);
/* Returns the path for a service without its placement, which costs a study of its project. */
const char *progress_service_path(struct cli *cli, const char *service);
/* Returns the path for a service's tasks; newest: only those of its newest spec. */
const char *progress_tasks_path(struct cli *cli, const char *service, int newest);
/* Returns 1 if all replicas run (of a job: have completed) and no update is in progress. */
int progress_is_done(const struct progress *p);

/*
 * Waits for n services, given by names or ids, all at the same time. Shows their progress on
 * stderr, on a terminal in one line for each that is drawn again; shows nothing if quiet. Returns
 * the exit status: 0 when all run, or after Ctrl-C; CLI_FAILED, with a message, if one is stuck or
 * makes no progress: then it still waits for the others. A service that fails after it was ready
 * counts as well, for as long as the wait lasts. Never changes a service.
 */
int progress_wait(struct cli *cli, const char *const *services, uint32_t n, int quiet);

struct progress_goal {
	int quiet;
	struct strings started;	/* services that need only start: they may be unhealthy, or end */
	struct strings after;	/* the services' start orders (struct service) in one list: it
				 * waits for each completion that they need */
	struct strings optional;	/* services whose failure gives only a warning */
	struct strings healthy;	/* services that must keep running while others start */
	struct strings servers;	/* likewise, because they have a port or a route */
	struct strings kept;	/* services without a new spec: a past rollback is no failure */
	struct strings fresh;	/* services that begin to run, and that no update watches: without a
				 * health check, they must last for PROGRESS_SETTLE_MS */
	int awaits_ports;	/* of routes, also in a service without an update */
	int is_judged;		/* the managers undo a failure: allows as many starts as they do */
	int ignores_schedules;	/* neither waits for the runs of scheduled jobs, nor judges them */
	int ends_at_failure;	/* does not wait for the others, nor through a long restart delay */
	const char *retry;	/* the command that starts failed services again; NULL: an update */
	const char *stack;	/* that has all the services, which have their names; or NULL */
	const char *project;	/* that a command of Compose waits for, or NULL */
	int has_board;		/* a terminal's lines have Compose's words, and stay together */
	int is_eager;		/* looks more often during the first seconds */
	uint64_t timeout_ms;	/* then it fails; 0: no limit */
};
/* Adds a service's start order to goal->after. */
void progress_add_order(struct arena *a, struct progress_goal *goal, const struct strings *after);
/* Waits in the same way, for another goal. */
int progress_wait_for(struct cli *cli, const char *const *services, uint32_t n,
		      const struct progress_goal *goal);
#endif
