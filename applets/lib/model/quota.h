/* quota.h - keeps one client from taking all places of a table, such as a node's streams. Pure.
 *
 * Of the places that the others have left, a process gets three quarters, and its group seven
 * eighths. No stream is ever ended for another.
 *
 * An SSH login counts as a process, and a computer with TLS as a group.
 */
#ifndef SB_APPLETS_LIB_MODEL_QUOTA_H
#define SB_APPLETS_LIB_MODEL_QUOTA_H
#include <stdint.h>

/* A node's places. The leader shares them out, as only it knows the clients. */
enum { QUOTA_COMMANDS_MAX = 128, QUOTA_ARCHIVES_MAX = 8, QUOTA_LOGS_MAX = 256 };

/* Who holds a place; 0: not known, and then only the table's size limits it. */
struct asker {
	uint32_t group; /* a process group, such as a script with its commands; or a computer */
	uint32_t process;
};

struct quota {
	struct asker asker;
	uint32_t taken, by_group, by_process; /* at first 0 */
};

/* Counts a place that is taken. */
void quota_count(struct quota *s, struct asker holder);
/* Returns 1 if the asker may take one more of so many places. */
int quota_has_room(const struct quota *s, uint32_t places);
#endif
