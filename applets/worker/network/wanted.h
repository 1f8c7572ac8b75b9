/* wanted.h - compares the settings that the kernel should have with those sent before. Pure.
 *
 * Each setting belongs to a group, such as those of one service. In a group's round, the caller
 * names all its settings by a key, with the messages that create and remove them. Output: first the
 * messages that create new or changed settings, then the messages that remove settings not named
 * again. Other groups cost nothing.
 *
 * A setting may move to another group, for example when a service gets the address of another one's
 * last task. It belongs to the group that named it last, whichever round comes first.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_WANTED_H
#define SB_APPLETS_WORKER_NETWORK_WANTED_H
#include "base/buf.h"
#include "base/map.h"

struct wanted_group {		/* zeroed at first */
	struct wanted_setting *first;	/* private */
};

struct wanted {
	struct map settings;	/* private */
	struct wanted_group *group;	/* private: of the current round */
	uint64_t round;		/* private */
	struct buf make, remove;	/* messages for the next wanted_add */
};

void wanted_init(struct wanted *w);
void wanted_done(struct wanted *w);
/* Begins a round of the group. */
void wanted_begin(struct wanted *w, struct wanted_group *group);
/* Names a setting, with the messages in w->make and w->remove, and empties both buffers. If the
 * kernel does not have exactly this setting, appends the messages that create it to out. */
void wanted_add(struct wanted *w, const char *key, struct buf *out);
/* Ends the round: appends the messages that remove the group's settings that it did not name. */
void wanted_end(struct wanted *w, struct buf *out);
/* The kernel may lack the settings whose keys have this prefix; "" = all. The next rounds create
 * those that they name. */
void wanted_repeat(struct wanted *w, const char *prefix);
/* Returns 1 if the kernel should have the setting. */
int wanted_has(const struct wanted *w, const char *key);
/* The kernel has lost all settings whose keys have this prefix; "" = all. */
void wanted_forget(struct wanted *w, const char *prefix);
#endif
