/* private.h - what the judge remembers, and what its files ask each other. Pure.
 *
 * All times are the simulator's, and 0 means never. All structs live in the judge's arena. A
 * volume's home is the machine with its newest writes. A party is the services that share a volume
 * or a sidecar group. A circle is the services whose volumes may be in one copy. A spare is a copy
 * that has reached another machine.
 */
#ifndef SB_TESTS_SIM_JUDGE_PRIVATE_H
#define SB_TESTS_SIM_JUDGE_PRIVATE_H
#include "codec/json.h"
#include "judge.h"

#define SECOND_US UINT64_C(1000000)
#define NEWS_US	  (3 * SECOND_US) /* the longest delay between node and leader, without faults */
#define ACTION_US (30 * SECOND_US) /* the longest time for the swarm to act, with all its pauses */
#define LATE_US	  (60 * SECOND_US) /* how overdue a copy may be before `health` warns */

/* Clocks differ in speed by up to a twentieth, so a duration may be off by 1/DRIFT_PART. */
enum { DRIFT_PART = 16 };

/* A volume that a service mounts, or has mounted. */
struct use {
	struct use *next;
	struct history *volume;
	uint64_t slot; /* the number of the replica that has this volume, or 0 if all replicas do */
	uint64_t dropped_us; /* when the mount was removed from the spec */
	int is_over; /* all tasks of the service have been replaced since dropped_us */
	unsigned apart; /* a bit for each machine on which the service has had separate data */
};

/* The labels swarmbox.copy* of one service. */
struct copy_labels {
	uint64_t every_us, wait_us, age_max_us;
	int has_wait; /* the service asks for copies, or sets a wait */
};

/* A service as the operator wants it. */
struct spec {
	struct spec *next;
	const char *id, *name;
	uint64_t replicas, removed_us, idle_us; /* idle_us: since when it has had no replicas */
	struct slice together; /* the comma-separated volumes with which all replicas must stay */
	int is_global, is_job, keeps_folders, starts_first;
	int may_give_up; /* its restart policy may leave a slot without a task */
	uint64_t started_first_us; /* when starts_first was last true */
	const struct json *constraints;
	const char *image;
	int updates_first; /* like starts_first, but considers only updates */
	int fits_anywhere; /* no placement, reservation, host port, network, volume or need */
	uint64_t changed_us, changed_before_us; /* the times of the last two changes */
	uint64_t shrunk_us; /* when it last lost replicas */
	const char *owners; /* the main services of which it is a sidecar, between commas */
	struct use *uses;
	struct slice slotted; /* the name prefix of its per-slot volumes, or empty */
	int party; /* equal for services that share a volume or a sidecar group */
	uint64_t regrouped_us; /* when its volumes, owners or replicas last changed */
	struct copy_labels own;
	/* the effective values, from `own` or the project's labels */
	uint64_t every_us, wait_us, age_max_us;
	int is_fenced, gives_up_waiting;
	const char *project; /* its project, or NULL if `compose up` has not made the service */
	/* a deploy has declared that its project's volumes are copied and moved together */
	int makes_whole;
	/* its project moves as a unit, and it neither spreads nor has a constraint */
	int stays_home;
	int whole; /* equal for the services of a copied project, or 0 if its own labels decide */
	/* equal for services whose volumes may be in one copy: they share a volume, a project or a
	 * host */
	int circle;
	const struct json *mounts;
	struct slice needs, folders, excluded; /* the labels' values */
};

struct placement {
	uint64_t at_us, slot;
};

/* A copy that has reached another machine. */
struct spare {
	struct spare *before;
	const struct write *last;
	int machine;
	uint64_t taken_us, stored_us;
	/* the copy contains only other volumes, and no version counter of this one */
	int lacks_volume;
	uint32_t volume_count; /* the number of volumes in the whole copy */
	int is_shown; /* `volume ls` has shown the copy */
	int is_reported; /* its machine has had the time to tell the leader */
	/* These two are set if, at any time since the copy was stored: */
	int was_unwanted; /* no service asked for a copy */
	int was_unpacked; /* it has become its machine's volume */
};

/* Why a task may start without the newest writes. */
enum permit {
	PERMIT_COMMAND, /* `volume forget` or `volume rm` has succeeded */
	PERMIT_AFRESH, /* the operator has removed the services, and deleted the volume */
	PERMIT_FAILOVER, /* the home has been lost for as long as each service demands */
	/* the home is lost or unfit for the tasks, and a setting limits the wait for it */
	PERMIT_WAITED,
	/* A loss under one of the next two permits is still reported, with an excuse (excuses.h): a
	 * command had no answer yet, or the leader's clock has jumped. */
	PERMIT_UNANSWERED,
	PERMIT_CLOCK,
	PERMITS,
};

/* The swarm decides some time before a container starts, so a permit outlasts its cause. */
struct grant {
	uint64_t at_us; /* when its cause last held */
	uint64_t oldest_us; /* a failover must keep the writes before this time */
};

/* The history of the writes that must survive, for one volume name. */
struct history {
	const char *name;
	/* whether a history has begun; if 0, the next task that must follow the volume begins it */
	int is_followed;
	const struct write *newest;
	int home; /* the machine on which the newest writes were made */
	unsigned holders; /* a bit for each machine that has had the write `newest` */
	/* when the last task was placed, and when the first task on this home was */
	uint64_t placed_us, moved_us;
	/* when a service last had a separate volume of this name on each node (specs_leave_free) */
	uint64_t free_us;
	/* when a service that shares the volume last changed, and last changed its volumes, main
	 * services or replicas */
	uint64_t changed_us, regrouped_us;
	/* when the volume got data on each machine, before any task used it */
	uint64_t filled_us[JUDGE_MACHINES];
	/* a bit for each machine that has had time to report the data noted in filled_us */
	unsigned offers;
	const char *project; /* the project with whose other data the volume must stay, or NULL */
	uint64_t joined_us; /* when the volume joined that project */
	struct spare *spares; /* its copies, the newest first */
	/* a bit for each machine that the constraints of the volume's services have allowed at some
	 * time */
	unsigned admitted;
	/* the start and the end of the last period in which its copy was called up to date */
	uint64_t final_us, reopened_us;
	uint64_t lost_us; /* since when a machine in `holders` is down, or lacks `newest` */
	uint64_t stranded_us; /* since when the tasks should have failed over to a copy, or 0 */
	/* The next three fields are set from a failover drill (judge_drill) until a task starts on
	 * another machine. */
	uint64_t drilled_us; /* when the home was lost */
	/* the writes before this time must survive; 0 if the volume is not copied */
	uint64_t kept_us;
	/* the deadline of the predicted failover, or 0 without a prediction */
	uint64_t promised_us;
	/* the last copy for which the judge has reported that tasks did not fail over to it */
	const struct spare *unused;
	struct grant grants[PERMITS];
	/* when a task last started on data that differs from the write `newest` */
	uint64_t forked_us;
	uint64_t asked_us; /* when any command last tried to change it */
	/* when the last command was accepted that may have cleared a warning of `health` about the
	 * volume */
	uint64_t hushed_us;
	const struct write *bypassed; /* `newest` when a task started on a disk that was set back */
	int may_import;
	int may_return; /* the last import that was asked for is a restore from a backup */
	const struct write
		/* the value of `newest` before a restore from a backup, until a task finds that
		 * write again */
		*displaced;
	uint64_t imported_us; /* when an import last was accepted */
	/* Whether the volume was unused, or deleted, at any time since the last start. */
	int was_unused, was_deleted;
	int is_rewound; /* a disk was set back to the write `rewound`, without any trace */
	const struct write *rewound;
	/* the time of the backup from which the managers were restored, if they may be unable to
	 * learn of `newest`; else 0 */
	uint64_t forgotten_us;
};

/* A request that may give data up. */
struct command {
	struct history *volume; /* the affected volume, or NULL for any */
	uint64_t asked_us;
	int imports, gives_up;
};

struct judge {
	const struct judge_world *world;
	struct arena arena;
	struct spec *specs;
	struct map spec_ids, histories, placements; /* by service id, name, task id */
	struct map commands; /* by id, until their answer */
	/* the times of the restored backup, and of the managers' last restore */
	uint64_t backup_us, restored_us;
	unsigned unheard; /* a bit for each machine that has not been in touch since restored_us */
	/* when `node ls` last showed each machine as not ready */
	uint64_t unready_us[JUDGE_MACHINES];
	/* when each machine last was steady, and so up to date */
	uint64_t steady_us[JUDGE_MACHINES];
	/* when each machine was last seen active, and last seen not active */
	uint64_t active_us[JUDGE_MACHINES], inactive_us[JUDGE_MACHINES];
	uint64_t ordered_us; /* until when a command may stop containers */
};

/* ---- judge.c ---- */

/* Reports a broken rule. */
void judge_rule(struct judge *j, enum excuse excuse, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Returns the name's history, which may be new. */
struct history *judge_history(struct judge *j, const char *name);
/* Returns the placement of the container's task; all 0 if it has none. */
struct placement judge_placement(const struct judge *j, const struct container *c);
/* Returns true if the machine has been ready and without trouble for at least for_us. */
bool judge_is_steady(const struct judge *j, int machine, uint64_t for_us);
/* Returns the last write of the machine's volume, or NULL if the volume is empty or absent. */
const struct write *judge_data(const struct judge *j, int machine, const struct history *h);
/* Returns a running container of the machine that writes to the volume, or NULL. */
const struct container *judge_writer(const struct judge *j, int machine, const struct history *h);
/* Returns true if `health` reports a problem whose text contains `words`. If rule is NULL, any rule
 * matches. */
bool judge_health_says(struct judge *j, const char *rule, const char *words);
/* Like judge_health_says, for a problem about the volume with this stored name. */
bool judge_health_has_volume(struct judge *j, const char *rule, const char *volume);

/* ---- specs.c ---- */

void specs_read(struct judge *j, const char *id, struct slice text);
/* Sets is_over for each removed mount whose tasks have all been replaced. */
void specs_look(struct judge *j);
/* Returns the container's service, even if it was removed, or NULL. */
struct spec *specs_of(const struct judge *j, const struct container *c);
/* Returns the service's present or former use of the volume, or NULL. */
struct use *specs_use(const struct spec *s, const struct history *h);
/* Returns true if the service should run a task on the volume. */
bool specs_need(const struct spec *s, const struct history *h);
/* Returns the `party` number (see struct spec) of the services that may use the volume, or 0 if no
 * service may. */
int specs_party(const struct judge *j, const struct history *h);
/* Returns true if both volumes may be in one copy: their services have the same `party`, or have
 * the same `circle` and ask for copies (see struct spec). */
bool specs_may_share_copy(const struct judge *j, const struct history *a, const struct history *b);
/* Returns true if the service's limits for a failover guard the volume, also while it has no
 * replicas. */
bool specs_limit(const struct judge *j, const struct spec *s, const struct history *h);
/* Returns true if a service has the volume on each of its nodes. */
bool specs_leave_free(const struct judge *j, const struct history *h);
/* Returns true if a service other than the one of `own` has its data of this name on another
 * machine. */
bool specs_are_apart(const struct judge *j, const struct history *h, const struct use *own,
		     int machine);
/* Returns true if the machine is ready and active, and surely meets the constraints of all services
 * that must run with the volume. */
bool specs_admit(const struct judge *j, const struct history *h, int machine);
/* Returns true if services use the volume, and the machine fails a constraint of each. */
bool specs_exclude(const struct judge *j, const struct history *h, int machine);
/* Returns the shortest copy interval of the services that need the volume, or 0 if no service
 * copies it. */
uint64_t specs_interval_us(const struct judge *j, const struct history *h);

/* ---- wholes.c ---- */

/* Sets each service's effective copy labels, `whole` and `circle` (see struct spec). Each service's
 * `party` must be current. */
void wholes_form(struct judge *j);
bool wholes_are_of_one_project(const struct spec *a, const struct spec *b);
/* Returns true if a project's copy omits the volume. */
bool wholes_spare(const struct judge *j, const struct history *h);

/* ---- consent.c ---- */

void consent_asked(struct judge *j, uint64_t id, struct slice method, struct slice target);
void consent_answered(struct judge *j, uint64_t id, int status);
/* Grants the losses of the volume's data that the services' labels permit now. */
void consent_look(struct judge *j, struct history *h);
/* Returns true if any loss is permitted. */
bool consent_is_given(const struct history *h);
/* Ends the grants whose causes have ended before that time. */
void consent_expire(struct history *h, uint64_t before_us);

/* ---- the rules ---- */

void losses_look(struct judge *j, struct history *h);
void losses_start(struct judge *j, struct history *h, int machine, const struct container *c);
void losses_set_back(struct judge *j, struct history *h, int machine, uint64_t to_us);

void spares_look(struct judge *j, struct history *h);
void spares_received(struct judge *j, int machine, const struct content_copy *old,
		     const struct content_copy *copy);
void spares_claimed(struct judge *j, const struct history *h, int machine);
void spares_sent(struct judge *j, const struct history *h, int machine);
void spares_start(struct judge *j, const struct history *h, int machine, const struct container *c);
/* Returns the newest reported copy of the history that a member still has, or NULL. */
const struct spare *spares_best(const struct judge *j, const struct history *h);
/* Returns true if the volume should have a newer copy than it has. */
bool spares_are_stale(const struct judge *j, const struct history *h);

void promises_drill(struct judge *j, struct history *h, int machine, int is_predicted);
void promises_look(struct judge *j, struct history *h);
void promises_start(struct judge *j, struct history *h, int machine);

void wholes_look(struct judge *j, struct history *h);
void wholes_start(struct judge *j, const struct history *h, int machine, const struct container *c);

void switches_look(struct judge *j);
void switches_asked(struct judge *j, struct slice method, struct slice target);
void switches_stop(struct judge *j, int machine, const struct container *c);

void overlaps_start(struct judge *j, int machine, const struct container *c);
void overlaps_demand_naming(struct judge *j, int machine);
/* Checks fencing when container c starts after a failover. */
void overlaps_check_fence(struct judge *j, const struct history *h, const struct container *c);
#endif
