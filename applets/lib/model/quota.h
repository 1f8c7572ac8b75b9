/* quota.h - keeps one client from using all places of a table, such as a node's streams. Pure.
 *
 * Of the places that other clients leave free, a process may use three quarters, and its group
 * seven eighths. No stream is ever closed to make room for another.
 *
 * An SSH login counts as a process, and a computer with TLS as a group.
 */
#ifndef SB_APPLETS_LIB_MODEL_QUOTA_H
#define SB_APPLETS_LIB_MODEL_QUOTA_H
#include <stdint.h>

/* The sizes of a node's tables. The leader allocates their places, because only it knows the
 * clients. */
enum { QUOTA_COMMANDS_MAX = 128, QUOTA_ARCHIVES_MAX = 8, QUOTA_LOGS_MAX = 256 };

/* The client that holds or wants a place. If a field is 0, it is unknown, and only the table's size
 * limits the client. */
struct asker {
	uint32_t group; /* a process group, such as a script with its commands; or a computer */
	uint32_t process;
};

struct quota {
	struct asker asker;
	/* places in use: all, the group's, the process's; initially 0 */
	uint32_t taken, by_group, by_process;
};

/* Counts a place that is taken. */
void quota_count(struct quota *s, struct asker holder);
/* Returns true if the asker may take one more place in a table of this size. */
bool quota_has_room(const struct quota *s, uint32_t places);
#endif
