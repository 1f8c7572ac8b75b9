/* volume_habits.h - what the users of volume_users.h do; each in half of the runs. Pure.
 *
 * A habit is a bit of the plan. Add new ones at the end, so that a seed keeps its others. */
#ifndef SB_TESTS_SIM_VOLUME_HABITS_H
#define SB_TESTS_SIM_VOLUME_HABITS_H

enum habit {
	HABIT_COPIES,
	HABIT_WAIT_LABEL,
	HABIT_REPLICAS,
	HABIT_CONSTRAINTS,
	HABIT_MOUNTS,
	HABIT_LEAVE,
	HABIT_PRUNE,
	HABIT_BACKUP,
	HABIT_GIVE_UP,
	HABIT_EARLIER_DATA,
	HABIT_IMPORT,
	HABIT_SHARES, /* only in a third of the runs that have this bit */
	HABIT_SET_BACK,
	HABIT_HIDE,
	HABIT_IN_PLACE,
	HABIT_FOLDER, /* the service `single` keeps its data in a folder instead of a volume */
	HABIT_RENAME,
	HABIT_SLOW_STOPS,
	HABIT_HUNG_STOPS, /* only in half of the runs with slow stops */
	HABIT_LIMITS, /* varies the limits of copies and failovers */
	HABIT_TOGETHER, /* replicas stay with their volumes, as in a project */
	HABIT_IDLE, /* the writers pause for long; also in runs about projects */
};
#endif
