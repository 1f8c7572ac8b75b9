/* ahead.h - the reads that a command has announced, and their answers. Pure.
 *
 * A far manager costs a round trip for each request. So the announced reads travel behind the next
 * GET, on its connection, and each answer waits for the one request that asks for it. A change, a
 * stream, a pause, a question to the user or a program that may change something, such as
 * `docker build`, drops all of them.
 */
#ifndef SB_APPLETS_CLI_AHEAD_H
#define SB_APPLETS_CLI_AHEAD_H
#include "applets/cli/cli.h"
#include "http/fetch.h"

/* Bytes of requests in one round trip. They must fit into the socket, because the server reads no
 * further request while its answer waits. */
enum { AHEAD_BYTES_MAX = 48 << 10 };

struct ahead {
	struct buf announced; /* private, as all fields: paths, each ended by a NUL */
	int has_read; /* a request in `sent`, or an earlier one, confirms the manager's state */
	struct arena arena; /* owns all below */
	struct strings paths; /* that were sent; NULL once the answer is taken */
	struct http_followers sent; /* read: their requests, and the answers */
};

void ahead_init(struct ahead *h);
/* Drops all announcements and answers, and frees their memory. h may be NULL, and stays usable. */
void ahead_forget(struct ahead *h);
/* Announces that the command will soon send GET path. Each call is good for one request. */
void ahead_announce(struct cli *cli, const char *path);
/* Call it for each GET. Returns 1, and a copy of the answer in a, if that has come already. */
int ahead_take(struct ahead *h, const char *path, struct arena *a, struct cli_answer *answer);
/* Otherwise returns the requests that follow it, or NULL. They replace the earlier answers. */
struct http_followers *ahead_depart(struct ahead *h, const char *path);
#endif
