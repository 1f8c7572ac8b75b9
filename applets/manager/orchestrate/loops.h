/* loops.h - the control loops that orchestrator.c calls, and what they share. Pure. */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_LOOPS_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_LOOPS_H
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/pass/work_queue.h"

/* ---- new_task.c, dirty.c ---- */

/* Creates a task in this slot, which may have no tasks yet. First call service_pass_room. */
void slot_add(struct service_pass *sc, const struct slot *slot, int desired, int64_t start_after);
/* Works like slot_add for a new replica, which may have to wait for a removed task
 * (predecessors.h). */
void slot_add_first(struct service_pass *sc, const struct slot *slot);
/* Creates a replacement for the task `old` that is prepared while `old` keeps running (a staged
 * task, replace.h). */
void slot_add_staged(struct service_pass *sc, const struct slot *slot, const struct task *old,
		     int starts_first);
/* Returns the spec_version that a new task in this slot would get now. */
uint64_t slot_next_version(struct service_pass *sc, const struct slot *slot);
/* Creates the first task of a slot without writing it: schedule_run writes it once, together with
 * its node. A pass creates at most TXN_CHANGES_MAX such tasks, and then checks no further
 * service. */
void slot_add_unwritten(struct service_pass *sc, const struct slot *slot);
/* Returns 1 if the task differs from the service's current spec. */
int task_is_dirty(const struct service_pass *sc, const struct task *t);
/* Returns 1 if the task publishes the ports that the service wants. This is a part of
 * task_is_dirty. */
int task_ports_fit(const struct service_pass *sc, const struct task *t);

/* ---- restart.c ---- */

/* Replaces tasks that ended, and starts those whose delay is over. */
void restart_slot(struct service_pass *sc, struct slot *slot);
/* Returns 1 if the replica needs no new task: a task should run, the restart policy has ended the
 * replica for good, or its task of the job's current run has completed. */
int slot_is_occupied(const struct service_pass *sc, const struct slot *slot);

/* ---- scaling, updates, history: after restart_slot on every slot ---- */

void replicated_scale(struct service_pass *sc);
void global_scale(struct service_pass *sc);
void job_scale(struct service_pass *sc);
/* For a job with a schedule: begins its next run when it is due. Returns 0 if the job has not run
 * yet: it must not start. */
int job_schedule(struct service_pass *sc);
/* Returns the swarm's time of the first run after `since`, or 0. */
int64_t job_next_run(const struct pass *turn, const struct cron *cron, int64_t since);
void update_run(struct service_pass *sc);
/* Returns when an update began to monitor the task, which is when it ran and its port was no longer
 * awaited. Returns 0 if it has never run. */
int64_t update_began_at(const struct task *t);
void rebalance_run(struct service_pass *sc);

/* ---- start_order.c ---- */

/* Returns why a new task waits for the first replica's pre_start hooks (model/hooks.h), or NULL. */
const char *start_order_hooks(struct pass *turn, const struct task *t);
/* Return what the service waits for before its first task starts, or before an update of a running
 * service begins; else NULL. In the pass's arena. service may be NULL. start_order_update also sets
 * sc->awaited. A rollback waits for nothing. */
const char *start_order_first(struct pass *turn, const struct service *service);
const char *start_order_update(struct service_pass *sc);
/* Returns 1 if the dependency `name`, whose health s waits for, must be running, as under Compose.
 * In a stack, health is the default condition, so a completed dependency is enough. */
int start_order_needs_server(const struct service *s, const char *name);
/* Returns 1 if the service's first tasks need not wait any longer. Otherwise schedules another
 * check. */
int start_order_is_over(struct service_pass *sc);
/* Returns 1, and sets sc->awaited, if a user's start of the service must wait for a dependency. */
int start_order_holds_wish(struct service_pass *sc);
/* Returns what a task that an outage has stopped must wait for, or NULL. It waits only while no
 * task of its service is up, and never for a dependency's completion, which still holds. */
const char *start_order_again(struct pass *turn, const struct service *service);
/* Returns 1 if a task that an outage has stopped, and that has waited since since_ns, must wait
 * longer. The limit is two minutes. */
int start_order_holds(struct service_pass *sc, int64_t since_ns);
/* Works like start_order_holds for a task without a node. The two minutes begin after its project's
 * wait for a failover. */
int start_order_holds_successor(struct service_pass *sc, const struct task *t);

/* ---- payloads.c ---- */

/* Removes replaced secrets and configs as soon as no task uses them, and staged data that has
 * expired. Returns 1 if the transaction had no room for all. */
int payloads_run(struct pass *turn);

/* ---- schedule.c ---- */

struct volume_control;
/* Gives waiting tasks addresses and nodes. Returns 1 if some must wait for the next pass. After
 * some services it pauses, and sets queue->next_waiting: then the next pass must call it, too. */
int schedule_run(struct work_queue *queue, struct volume_control *volumes, struct pass *turn);
#endif
