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
	const struct tls_port *port; /* the API's TLS port */
	const struct command_runs *runs;
	/* The fields from here on are private. They cache the last user name that was looked up. */
	uid_t known_user;
	char known_name[AUTHOR_NAME_MAX + 1];
	uint64_t known_ms;
};

/* Adds the author of an unanswered request to *target, which is then allocated in a. Returns
 * ERR_NOT_FOUND if the client has disconnected, so that its name cannot be verified. */
[[nodiscard]] int authors_mark(struct authors *all, struct arena *a, uint64_t id,
			       struct slice *target);
/* Writes an audit log entry for a request that the daemon or an engine carries out. Works only on a
 * manager. object_id is the id of a task or a volume, or NULL. The request does not wait for the
 * entry. */
void authors_note(struct authors *all, uint64_t id, const char *action, const char *object_id);
#endif
