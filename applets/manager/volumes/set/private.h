/* private.h - shared by the files of this folder (volume_set.h has the list). Pure.
 *
 * A set is the volumes that are copied and moved together; each is a member. A holder is a host
 * with data under a volume's name, and the home is the holder whose data is valid. An arrival is
 * content that the home must unpack before a task starts.
 *
 * Each function changes the step's own copy of the set. `v` is a member of x->set.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_PRIVATE_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_PRIVATE_H
#include <setjmp.h>
#include <string.h>
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/volumes/set/volume_set.h"
#include "applets/lib/model/settings.h"

/* Why a host's data of a volume counts as missing. Each text follows the host's name in a
 * message. */
#define MISSING_GONE  "no longer has the data"
#define MISSING_OLDER "has an older state of the data"
#define MISSING_FILE  "has no file at that path"
#define MISSING_OTHER "has another folder in its place"

struct set_step {
	const struct set_event *event;
	const struct state *state; /* this and the next two are copied from the event's turn */
	struct arena *arena;
	int64_t wall_ns;
	struct volume_set *set;
	const char *old_home; /* id of the home before the step, or nullptr */
	/* a volume has been split off from the set in this step, perhaps with its own copy */
	bool has_parted;
	struct set_result result;
	jmp_buf discard; /* where a failed check ends the step */
};

/* Asks for the next check at that time, unless that is past. */
static inline void set_step_wake(struct set_step *x, int64_t at_ns)
{
	if (x->wall_ns < at_ns && (!x->result.wake_ns || at_ns < x->result.wake_ns))
		x->result.wake_ns = at_ns;
}

/* Returns true if the time has come; else asks for a check then. */
static inline bool set_step_is_due(struct set_step *x, int64_t at_ns)
{
	set_step_wake(x, at_ns);
	return x->wall_ns >= at_ns;
}

/* ---- set_assert.c ---- */

/* Like assert, but in the product it only discards the handling of this event (volume_set.h). It
 * then does not return to its callers, so these must hold no memory outside the arena. */
#define SET_ASSERT(x, condition) ((condition) ? (void)0 : set_assert_fail(x, __FILE__, __LINE__))
[[noreturn]] void set_assert_fail(struct set_step *x, const char *file, int line);
/* Calls `step`. If a SET_ASSERT fails, x->result.fault is set, and the rest of x is unusable. */
void set_assert_run(struct set_step *x, void (*step)(struct set_step *x));

/* ---- operation.c: the only changes of the operation, and of members' parts in it ---- */

void operation_move(struct set_step *x, const char *to, bool is_automatic);
/* Ends the volumes' move. While they are being unpacked, cancels the move that was to follow. */
void operation_end_move(struct set_step *x);
void operation_import(struct set_step *x, struct volume *v, const char *folder);
void operation_unpack(struct set_step *x, struct volume *v, struct volume_arrival arrival);
/* Ends the unpacking of v's new content, with the import that it comes from. If nothing is being
 * unpacked, ends v's import. */
void operation_end(struct set_step *x, struct volume *v);
/* Separates v from the volumes that it is copied and moved with, into a set of its own, which
 * becomes x->set. v keeps the copy, its import and the content that it is unpacking. */
void operation_detach(struct set_step *x, struct volume *v);
/* Works like operation_detach, but v takes part in no operation afterwards. */
void operation_abandon(struct set_step *x, struct volume *v);

/* ---- members.c ---- */

/* The first returns the id of the node that has the volumes' valid data (their home), or nullptr.
 * The second returns that node, or nullptr if it was removed. */
const char *members_home_id(const struct volume_set *set);
const struct node *members_home(const struct set_step *x);
/* Returns true if that node is v's home. node_id may be nullptr. */
bool members_has_home_at(const struct volume *v, const char *node_id);
/* These return true if the volumes' home node is down or removed, or lacks the newest data: the
 * first for v, the second for any volume of x->set. SET_FORESEE assumes that the home is down. */
bool members_is_lost(const struct set_step *x, const struct volume *v);
bool members_are_lost(const struct set_step *x);
/* Returns true if the node meets the constraints of all tasks. n may be nullptr. */
bool members_fit(const struct set_step *x, const struct node *n);
/* Returns a task on the home node that may write to one of the volumes, or nullptr. */
const struct task *members_writer(const struct set_step *x);
/* Returns a task that is pinned to these volumes and runs on their home node. Otherwise returns a
 * task on that node that only has to run beside such a task (is_followed), or nullptr. */
const struct task *members_runner(const struct set_step *x);
/* Returns true if the state has a task of v on its home, even an ended task. */
bool members_had_task(const struct set_step *x, const struct volume *v);
/* Returns why the node cannot give up or replace its data under v's name, or nullptr. The reason is
 * a task on that node which is not pinned to v, and uses the node's own data. */
[[nodiscard]] const char *members_own_user(const struct set_step *x, const struct volume *v,
					   const char *node_id);
/* Returns the record of that node's data of v, and adds an unclassified one if there is none. Other
 * pointers into v->holders become invalid. */
struct volume_holder *members_holder(struct set_step *x, struct volume *v, const char *node_id);
void members_drop_holder(struct set_step *x, struct volume *v, struct volume_holder *h);
/* If the data on the host h was missing, accepts whatever that host has now instead. */
void members_accept(struct volume_holder *h);
/* Makes that node the home. An earlier home's data is left behind. */
void members_set_home(struct set_step *x, struct volume *v, const char *node_id);
/* Abandons the unpacking of v's new content, and makes the previous home node the home again. */
void members_return_home(struct set_step *x, struct volume *v);
/* Notes that v's data on its home node has had this version (generation and step), if that is newer
 * than the known one. */
void members_raise_mark(struct set_step *x, struct volume *v, uint64_t generation, uint64_t step);
/* Gives v a version counter (generation) above all that the volumes of x->set have had. If v is
 * nullptr, does so for all these volumes. */
void members_begin_generation(struct set_step *x, struct volume *v);
/* Notes that v's content has been replaced: its present version does not continue the data that
 * tasks have used. */
void members_note_replaced(struct volume *v);
/* Notes that tasks will continue without the data of the present home, if there is one. */
void members_note_loss(struct set_step *x, struct volume *v, int cause, int64_t copied_at);
/* Notes that tasks continue without the data on the host h, and without a copy. Logs nothing. */
void members_note_left_data(struct set_step *x, struct volume *v, int cause,
			    const struct volume_holder *h);
/* Stores the error in all volumes of x->set. If err is nullptr, forgets the last failure. */
void members_note_failure(struct set_step *x, const char *err);
/* Returns true if the last failure is too recent for another attempt. */
bool members_must_rest(struct set_step *x);

/* ---- replication.c ---- */

/* Notes what the copy's node has now. Every check must call this, even while the volumes wait,
 * because a report is sent only once. */
void replication_follow(struct set_step *x);
/* Starts or ends the volumes' failover copy as their services' labels say, and chooses the copy's
 * node. */
void replication_keep(struct set_step *x);
/* Applies the nodes' reports to `copy`, which is the volumes' failover copy or the copy of their
 * move. */
void replication_take_reports(struct set_step *x, struct volume_copy *copy);
void replication_need_folder(struct set_step *x);
/* Returns the folder of a copy that whole_copy_find has returned for v. */
const char *replication_folder(const struct volume_set *set, const struct volume *v,
			       const struct volume_copy *copy);
/* Notes that a task may have written since each copy. */
void replication_outdate(struct volume_set *set);
/* Keeps the current complete copy as each volume's previous copy (`former`), before a new copy is
 * begun. */
void replication_retire(struct set_step *x);
/* Notes that v's content was replaced at the version (generation) `lineage`, so that older copies
 * stay valid only for the other volumes. */
void replication_begin_lineage(struct set_step *x, struct volume *v, uint64_t lineage);
/* Separates v from the volumes that it is copied with, and forgets its copies. */
void replication_drop(struct set_step *x, struct volume *v);
/* Notes that v's content is replaced, so that its failover copy no longer fits. The copy's node
 * keeps the copy as old data, unless another host has all of its content. For the volumes that were
 * copied with v, the copy becomes their previous copy. */
void replication_displace(struct set_step *x, struct volume *v);

/* ---- failover.c ---- */

/* Whether the tasks may continue from a copy, or the first reason why not. */
enum failover_state {
	FAILOVER_NO_COPY,
	FAILOVER_COPY_INCOMPLETE,
	FAILOVER_COPY_TOO_OLD,
	FAILOVER_HOME_MAY_RETURN,
	FAILOVER_PEER_CLOSED,
	FAILOVER_PEER_UNFIT,
	FAILOVER_PEER_BUSY,
	FAILOVER_READY,
};

struct failover {
	enum failover_state state;
	const struct volume *covered; /* the first lost volume with a copy, or nullptr */
	const struct volume_copy *copy; /* the copy of `covered` */
	const struct volume *lacking; /* a volume with data that this copy lacks, or nullptr */
};

struct failover failover_plan(const struct set_step *x);
/* Returns the state in words; nullptr for FAILOVER_READY. */
const char *failover_explain(const struct set_step *x, const struct failover *f);
/* Fails over if that is allowed and due. Call it if the volumes' home node is lost, or lacks their
 * data. */
void failover_run(struct set_step *x);
void failover_foresee(struct set_step *x);

/* ---- ties.c: v is any member ---- */

/* What a new home must have at the path of a tie (a host path without data). If it is missing, the
 * whole set returns to its former home. */
enum tie_arrival { TIE_NEEDS_NOTHING, TIE_NEEDS_PATH, TIE_NEEDS_FILES };

/* For a host path without data (a tie), notes whether its tasks need files there, and ends their
 * wait for the files when their labels allow that. */
void ties_check(struct set_step *x, struct volume *v);
/* Returns the host paths without data (ties) whose files must also exist on a move's target or the
 * copy's node. */
struct strings ties_list_filled(const struct set_step *x);
/* Returns what v's new home node must have at its path. Returns TIE_NEEDS_PATH also if v is no tie
 * (a host path without data), or is not being unpacked. */
enum tie_arrival ties_plan_arrival(const struct set_step *x, const struct volume *v);
/* Returns why the event's task waits for v's files and what the operator can do, or nullptr. */
const char *ties_explain(const struct set_step *x, const struct volume *v);

/* ---- the other files, by their names ---- */

/* Returns true if the operator has chosen the host h for a socket or pipe that the host has yet to
 * list. */
bool holders_lacks_file(const struct volume_holder *h);
void holders_report(struct set_step *x, struct volume *v);
/* Updates the list of hosts with v's data: follows hosts that have joined again, and drops those
 * that no longer matter. */
void holders_check(struct set_step *x, struct volume *v);
/* Updates which hosts have v's data, which of them is its home, which services use it, and its
 * warnings. */
void homes_check(struct set_step *x, struct volume *v);
void homes_choose_first(struct set_step *x, struct volume *v);
void homes_start(struct set_step *x, struct volume *v);
/* Updates v's `is_released`, and what v remembers of its users. */
void in_use_check(struct set_step *x, struct volume *v);
void expiry_check(struct set_step *x, struct volume *v);
/* Lets the tasks start with empty volumes, once they have waited for the lost data as long as their
 * settings demand. */
void empty_start_run(struct set_step *x);
void found_copies_note(struct set_step *x, struct volume *v);
/* Once all nodes have reported, makes the newest of the copies that they have found v's failover
 * copy. If no node has the data from which this copy was made, v counts as lost. */
void found_copies_judge(struct set_step *x, struct volume *v);
void moves_run(struct set_step *x);
/* Returns a node other than the home that can take all tasks, or nullptr. */
const struct node *moves_find_node(const struct set_step *x);
/* Ends a move whose home is lost. If the target has its final copy, that is unpacked. */
void moves_end_lost(struct set_step *x);
void moves_run_imports(struct set_step *x);
/* Makes the node that holds `copy` the volumes' home. Unless the copy was made after the tasks had
 * stopped (a final copy), the last writes are lost. */
void arrivals_hand_over(struct set_step *x, const char *folder, struct volume_copy copy);
void arrivals_run(struct set_step *x);
/* Returns true if v arrives from a copy in place of a lost home, to which it may yet return. */
bool arrivals_is_failover(const struct volume *v);
/* Returns true if v's home node has unpacked v's new content, or has nothing to unpack. */
bool arrivals_is_unpacked(const struct volume *v);
/* Ends the unpacking of v if it had finished before the managers were restored. With a new version
 * counter (generation), the home node would unpack the copy again, over all that tasks have written
 * since. */
void arrivals_end_past(struct set_step *x, struct volume *v);
/* Carries out the event's command. Returns the refusal, or nullptr. */
[[nodiscard]] const char *set_commands_run(struct set_step *x, struct volume *v);
void wait_reason_explain(struct set_step *x, const struct volume *v);
/* Returns why v's data on the host h is unreachable, and what the operator can do. t may be
 * nullptr. */
const char *wait_reason_explain_lost(const struct set_step *x, const struct volume *v,
				     const struct volume_holder *h, const struct task *t);
void set_orders_list(struct set_step *x);
#endif
