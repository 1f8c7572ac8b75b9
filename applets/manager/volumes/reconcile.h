/* reconcile.h - shared by the leader's files about volumes (volumes.h has the list). Pure.
 *
 * Easy to get wrong: a task must never start on empty or outdated data while better data may exist.
 * So a home changes only here, each change begins a generation, and no task gets a node while its
 * volume has an arrival: until then, the change can be undone.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_RECONCILE_H
#define SB_APPLETS_MANAGER_VOLUMES_RECONCILE_H
#include "applets/manager/placement/placing.h"

/* Changed copies of volumes, in the pass's arena. */
struct edits {
	struct pass *turn;
	struct map volumes; /* id -> struct volume */
};

/* The volumes that tasks use together, with the same home. They have one generation, one copy and
 * one move: moves.c changes those of the first member, and keeper.c passes them on. */
struct group {
	struct orchestrator *control;
	struct pass *turn;
	struct volume **members; /* sorted by name; edits */
	uint32_t count;
	const struct task **tasks; /* that should run, and are bound to a member */
	uint32_t task_count;
	struct settings settings; /* of the task's service that wants copies most often */
};

/* A node's last report about a job with volumes, until the state has it. */
struct copy_news {
	char ticket[2 * ID_LEN]; /* task_id of the transfer */
	uint64_t generation;
	int64_t copied_at;
	int is_final;
	uint64_t causes; /* of the error; 0: the copy is stored */
	char err[ERRMSG_MAX];
};

/* ---- edits.c ---- */

void edits_init(struct edits *e, struct pass *turn);
/* Returns the volume's copy, which is new if the state lacks the volume. */
struct volume *edits_volume(struct edits *e, const char *name);
/* Writes the volumes that differ from the state, deletes those that no host has, and ends e.
 * Returns the number of changes. The transaction must have room for all. */
uint32_t edits_write(struct edits *e);
/* Returns the node's holder, which is new and unsorted if the volume had none. Other pointers to
 * holders become invalid. */
struct volume_holder *edits_holder(struct pass *turn, struct volume *v, const char *node_id);
void edits_drop_holder(struct volume *v, struct volume_holder *h);
/* Makes that node the home. An earlier home's data is left behind. */
void edits_set_home(struct pass *turn, struct volume *v, const char *node_id);
/* Returns a generation above all that the volume has had, and at least `least`. */
uint64_t edits_next_generation(const struct pass *turn, const struct volume *v, uint64_t least);
/* Gives the volume a generation. */
void edits_begin(struct volume *v, uint64_t generation);
/* Has the home unpack the copy in that folder before a task starts; NULL: it begins empty. */
void edits_arrive(struct pass *turn, struct volume *v, const char *folder, uint64_t generation);
/* Notes that tasks will continue without the data of the present home, if there is one. */
void edits_note_loss(struct pass *turn, struct volume *v, int cause, int64_t copied_at);

/* ---- census.c ---- */

void census_done(struct orchestrator *c);
/* Writes what nodes have reported. Returns 1 if more must follow in the next pass. */
int census_run(struct orchestrator *c, struct pass *turn);
/* Returns 1 if a mark that the state has not given is later than the task: then a task has run on
 * that data since the backup from which the managers were restored. */
int census_has_run_since(const struct volume *v, const struct task *t);
/* Returns a node that may hold data which the state does not know, or NULL. If the wait for it ends
 * at some time, asks for a pass then. */
const struct node *census_awaited(struct orchestrator *c, struct pass *turn);

/* ---- keeper.c ---- */

void keeper_note(struct orchestrator *c, const struct change *change);
/* Checks the volumes that are due. Returns 1 if no other loop may run yet. */
int keeper_run(struct orchestrator *c, struct pass *turn);
/* Checks all volumes at that time. */
void keeper_wake(struct orchestrator *c, int64_t at_ns);
/* Returns the report of a node about a volume's present generation, or NULL. */
const struct copy_news *keeper_news(const struct orchestrator *c, const struct volume *v,
				    const char *node_id);

/* ---- salvage.c ---- */

/* Returns 1 if a has newer content than b, as far as the swarm can tell. b may be NULL. */
int salvage_is_newer(const struct volume_find *a, const struct volume_find *b);
/* Returns what that node has reported, or NULL. v may be NULL. */
struct volume_find *salvage_find(const struct volume *v, const char *node_id);
/* Replaces that; find NULL: removes it. */
void salvage_note(struct pass *turn, struct volume *v, const char *node_id,
		  const struct volume_find *find);
/* Once all nodes have reported, makes the newest copy the volume's copy; or its content, if no node
 * has the data from which it was made. */
void salvage_run(struct orchestrator *c, struct pass *turn, struct volume *v);

/* ---- moves.c ---- */

void moves_run(struct group *g);
/* Returns why the tasks of a home that is down or removed cannot continue from the copy now, or
 * NULL. *until_ns: when that ends by itself; else unchanged. */
const char *moves_forbid_failover(const struct pass *turn, const struct volume *v,
				  const struct settings *set, int64_t *until_ns);
/* Returns task_id of the volume's final copy; it differs after each task. */
const char *moves_ticket(struct arena *a, const struct volume *v);

/* ---- copies.c: for both levels ---- */

/* Returns 1 if the copy needs another peer. *wake_ns: as in service_pass_wake. */
int copies_need_peer(const struct pass *turn, const struct task_spec *spec, int64_t wait_ns,
		     const struct volume_copy *copy, int64_t *wake_ns);
/* Chooses a peer among the rated nodes, or says in copy->err why no node fits. tasks: their
 * constraints count, too. */
void copies_choose_peer(struct placing *all, const struct node *home,
			const struct task *const *tasks, uint32_t count, struct volume_copy *copy);
/* Notes since when the home is down: its object changes with each drain or label, too. */
void copies_note_home(const struct node *home, struct volume_copy *copy);
void copies_take_news(struct arena *a, const struct copy_news *n, int is_final,
		      struct volume_copy *copy);
/* Returns the key of a report in orchestrator.copied. id: of a volume; at level 1, of a task. */
struct slice copies_news_key(char key[2 * ID_LEN + 2], const char *id, const char *node_id);
/* Deletes all reports about that id. */
void copies_forget_news(struct orchestrator *c, const char *id);

/* ---- bound.c ---- */

/* Returns the holder on whose node the task must run; NULL: any node. *is_open: 1 if the operator
 * must choose first. t may be NULL: a task without constraints. */
const struct volume_holder *bound_target(const struct state *s, const struct volume *v,
					 const struct task *t, int *is_open);
/* Visits the tasks that should run and are bound to the volume. `it` begins as { 0 }. */
struct bound_tasks {
	struct state_tasks all;
	int has_begun;
};
const struct task *bound_next(struct arena *a, const struct state *s, const char *volume_id,
			      struct bound_tasks *it);
/* Returns 1 if the task may have written to its volumes. */
int bound_has_started(const struct task *t);
/* Returns a task on that node that may write to the volume, or NULL. */
const struct task *bound_writer(const struct state *s, const char *volume_id, const char *node_id);
/* Returns 1 if the task's user would rather lose the data than be asked. t may be NULL. */
int bound_minds_no_data(const struct state *s, const struct task *t);
/* Returns the spec that says which nodes may get the task's data. A task keeps running, with its
 * old spec, if its node meets the service's new constraints; then these count. */
const struct task_spec *bound_spec(const struct state *s, const struct task *t);
/* Returns 1 for a node that takes new tasks. n may be NULL. */
int bound_is_open(const struct node *n);

/* ---- homing.c: for schedule.c ---- */

struct homing {
	struct candidate *node; /* NULL: the task waits */
	const char *why; /* NULL, without a node: ask again in the next pass */
	uint64_t causes;
};
/* Decides where a task with these bound volumes runs, and writes what follows for the volumes. */
struct homing homing_place(struct orchestrator *c, struct placing *all, struct task *t,
			   const struct list *volumes);

/* ---- errands.c, with transfers.c ---- */

struct transfer;
/* Adds a copy of x to the node's list. */
void transfers_add(struct transfer_plan *p, const char *node_id, const struct transfer *x);
/* Tells both ends. Returns 0 if `from` cannot send. */
int transfers_add_both(struct transfer_plan *p, struct transfer x, const struct node *from,
		       const char *to);
/* Lets an assigned task start, once the state is known to have its volumes' newest generation. */
void errands_of_task(struct transfer_plan *p, const struct state *s, const struct task *t);
void errands_of_volumes(struct transfer_plan *p, const struct state *s);

/* ---- homes.c ---- */

/* The same at level 1, for a task with a home. */
struct homing homes_place(struct placing *all, struct task *t);
/* Gives a volume that never had a home what level 1 knew about this task. Returns 0 if that was
 * nothing. */
int homes_adopt_task(struct pass *turn, struct volume *v, const struct task *t);
/* The same for the slots without tasks. Returns 1 if it has changed something. */
int homes_adopt_stopped(struct pass *turn);
#endif
