/* ration.h - keeps one client from taking all places of a table, such as a node's streams. Pure.
 *
 * Of the places that the others have left, a process gets three quarters, and its group seven
 * eighths. No stream is ever ended for another.
 *
 * An SSH login counts as a process, and a computer with TLS as a group.
 */
#ifndef SB_MODEL_RATION_H
#define SB_MODEL_RATION_H
#include <stdint.h>

/* A node's places. The leader shares them out, as only it knows the clients. */
enum { RATION_COMMANDS_MAX = 128, RATION_ARCHIVES_MAX = 8, RATION_LOGS_MAX = 256 };

/* Who holds a place; 0: not known, and then only the table's size limits it. */
struct asker {
	uint32_t group; /* a process group, such as a script with its commands; or a computer */
	uint32_t process;
};

struct ration {
	struct asker asker;
	uint32_t taken, by_group, by_process; /* at first 0 */
};

/* Counts a place that is taken. */
void ration_count(struct ration *s, struct asker holder);
/* Returns 1 if the asker may take one more of so many places. */
int ration_has_room(const struct ration *s, uint32_t places);
#endif
