/* quota.h - keeps one client from using all places of a table, such as a node's streams. Pure.
 *
 * A place is one entry in a table of fixed size, such as one open log stream. Of the places that
 * other clients leave free, a process may use three quarters, and its process group seven eighths.
 * No stream is ever closed to make room for another.
 *
 * An SSH login counts as a process, and a computer with TLS as a group.
 */
#ifndef SB_APPLETS_LIB_MODEL_QUOTA_H
#define SB_APPLETS_LIB_MODEL_QUOTA_H
#include <stdint.h>

/* The most exec commands, archive transfers and log streams that a node has open at once. The
 * leader enforces these limits, because only it knows the clients. */
enum { QUOTA_COMMANDS_MAX = 128, QUOTA_ARCHIVES_MAX = 8, QUOTA_LOGS_MAX = 256 };

/* A client that has or wants a stream. If a field is 0, it is unknown, and only the total limit
 * applies to the client. */
struct asker {
	uint32_t group; /* a process group, such as a script with its commands; or a computer */
	uint32_t process;
};

struct quota {
	struct asker asker;
	/* streams in use: in total, by the asker's group, and by its process; initially 0 */
	uint32_t taken, by_group, by_process;
};

/* Counts one stream that the client `holder` has open. */
void quota_count(struct quota *s, struct asker holder);
/* Returns true if s->asker may open one more stream, if at most `places` can be open in total. */
bool quota_has_room(const struct quota *s, uint32_t places);
#endif
