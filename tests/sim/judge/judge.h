/* judge.h - decides whether the swarm has kept its promises about data and changes. Pure.
 *
 * A check that asks the product where the newest data is shares the product's mistakes. So this
 * folder includes nothing of the product but base, codec and http, which tools/tidy checks. The
 * judge knows docs/reference/volumes.md, and sees what an operator could see: acknowledged writes
 * with their times, disks, engines, outages, commands with their results, and the text of `health`.
 * It reads no mark of a volume. ../witness.c shows it all that.
 *
 * The rules:
 *	losses.c	A container starts on all acknowledged writes, unless a command or a label
 *			permits the loss. Under a label it gets the best copy, and `health` warns.
 *	spares.c	Copies stay fresh, older data replaces none, and tasks fail over to them.
 *			`health` offers a copy that lacks one of their volumes. Copies go only to
 *			nodes that the services admit.
 *	promises.c	If only its home is lost, a volume fails over as predicted, and loses at
 *			most the writes of one interval and one copy's duration.
 *	overlaps.c	No container starts beside a writer that should have ended, and `health`
 *			names a container that does not stop.
 *	switches.c	No update stops a container for an image that no machine has, and a drain
 *			honours start-first.
 *	wholes.c	A project's data changes its host together, and is of one moment there.
 * What they use:
 *	specs.c		what the operator has asked of each service
 *	consent.c	which losses the commands and the labels permit
 *	excuses.h	what cannot be known, and the known faults
 *
 * To add a rule, call it from an event in judge.c, let it end in judge_rule(), and plant a fault
 * with the mark "judge" in ../mutations.
 */
#ifndef SB_TESTS_SIM_JUDGE_JUDGE_H
#define SB_TESTS_SIM_JUDGE_JUDGE_H
#include "../container.h"
#include "../content.h"
#include "base/map.h"
#include "excuses.h"

enum { JUDGE_MACHINES = 9 };

/* A machine that joins again counts as a new machine, with the old one's volumes. */
struct judge_machine {
	const char *name, *node_id, *role;
	const struct container *containers;
	const struct map *volumes, *copies; /* of struct content, of struct content_copy */
	int is_member, is_ready, is_down, is_active, is_drained; /* as in `node ls` */
	/* the node's UpdatedAt when it became down; `node ls` may show the change later if the Raft
	 * log is slow */
	uint64_t down_us;
	int is_full; /* its disk has no room to store or unpack a copy */
	uint64_t broken_us; /* when its daemon, its engine or a job last failed to work */
	uint64_t absent_us; /* when its daemon was last out of touch with a leader that works */
	uint64_t troubled_us; /* the later of broken_us and absent_us */
};

/* The caller keeps this current for each call. */
struct judge_world {
	uint64_t now_us;
	struct judge_machine machines[JUDGE_MACHINES];
	int lets_tasks_leave; /* `--volumes leave` */
	uint64_t clock_jump_us; /* when the leader's clock last jumped; 0: never */
	void *context;
	/* Returns the answer to GET /swarm/health, which lives until the next call. */
	const char *(*ask_health)(void *context);
	/* Returns 1 if an engine has or had an image of that name. */
	bool (*has_had_image)(void *context, const char *name);
	/* Gets each broken rule. */
	void (*hear)(void *context, enum excuse excuse, const char *text);
};

struct judge;

/* The world must outlive the judge. `machine` below is an index of its machines. */
struct judge *judge_new(const struct judge_world *world);
void judge_free(struct judge *j);

/* To be called each second, and before and after a change of the nodes or the services. */
void judge_look(struct judge *j);
/* Checks what `health` reports. Call it each second, after judge_look. */
void judge_read_health(struct judge *j);
/* Returns NULL if each service with volumes runs, with copies of at most one interval's age; else
 * what is amiss. */
const char *judge_find_unsettled(struct judge *j);
/* Returns 1, after a verdict, if the known fault forgotten-stop keeps the container down. */
int judge_forgotten_stop(struct judge *j, const struct container *c);

/* ---- commands ---- */

/* These two report that a manager receives a request, and that it answers. Some requests get no
 * answer. */
void judge_asked(struct judge *j, uint64_t id, struct slice method, struct slice target);
void judge_answered(struct judge *j, uint64_t id, int status);
/* `service inspect` shows this spec now, in JSON. An empty spec: the service is removed. */
void judge_service(struct judge *j, const char *id, struct slice spec);
/* `service ps` shows a node for this task now. */
void judge_placed(struct judge *j, const char *task, uint64_t slot);
/* `volume ls` shows a new copy on the machine. The judge checks that against the disks. */
void judge_copy_shown(struct judge *j, const char *volume, int machine);
/* `volume ls` begins or ceases to call the volume's copy "up to date". */
void judge_copy_called_final(struct judge *j, const char *volume, int is_final);
/* The managers return to a backup of that time. Calls of judge_service follow. */
void judge_restored(struct judge *j, uint64_t backup_us);
/* Returns true if a command about the volume, or a restore, may have taken effect since the task
 * was placed. */
bool judge_was_commanded(struct judge *j, const char *volume, const char *task);

/* ---- engines and disks ---- */

/* A container is about to start; its volumes exist. */
void judge_start(struct judge *j, int machine, const struct container *c);
/* A running container gets its signal to stop. */
void judge_stop(struct judge *j, int machine, const struct container *c);
/* The volume has a new last write. c is NULL if it was written from outside the swarm. */
void judge_written(struct judge *j, int machine, const struct container *c,
		   const struct content *volume);
/* Another machine has agreed to send the volume's data to this one. */
void judge_sent(struct judge *j, int machine, const char *volume);
/* A copy from another machine is about to replace `old`, which may be NULL. */
void judge_received(struct judge *j, int machine, const struct content_copy *old,
		    const struct content_copy *copy);
/* Announces a drill: after a time without any fault, the volume's home is about to be lost for
 * good, and no other fault will follow. is_predicted: the swarm has just said that the volume would
 * fail over. */
void judge_drill(struct judge *j, int machine, const char *volume, int is_predicted);
/* Returns true while a predicted failover has yet to happen, and has no verdict. */
bool judge_awaits_failover(const struct judge *j);
/* The operator has deleted the volume, on a disk that stays. */
void judge_deleted(struct judge *j, int machine, const char *name);
/* The machine's volumes have returned to their state of that time. */
void judge_set_back(struct judge *j, int machine, uint64_t to_us);
#endif
