/* authors.h - finds who has sent a request to the API's socket or port (lib/cli/author.h). I/O.
 */
#ifndef SB_APPLETS_DAEMON_API_AUTHORS_H
#define SB_APPLETS_DAEMON_API_AUTHORS_H
#include "applets/daemon/managing/command_runs.h"
#include "applets/daemon/ports/tls_port.h"

/* The caller zeroes the struct, and sets the first four fields. */
struct authors {
	struct api_server *server;
	struct event_queue *queue;
	const struct tls_port *port; /* of the API */
	const struct command_runs *runs;
	uid_t known_user; /* private, as all below: the last name that was looked up, and when */
	char known_name[AUTHOR_NAME_MAX + 1];
	uint64_t known_ms;
};

/* Puts the author of an unanswered request into *target, which is then in a. ERR_NOT_FOUND: the
 * client has left, and with it the proof of its name. */
[[nodiscard]] int authors_mark(struct authors *all, struct arena *a, uint64_t id,
			       struct slice *target);
/* Has the audit log record what the daemon or an engine does for such a request. Only on a manager.
 * object_id: of a task or a volume, or NULL. The request does not wait for that. */
void authors_note(struct authors *all, uint64_t id, const char *action, const char *object_id);
#endif
