/* prefetch.h - the reads that a command has announced, and their answers. Pure.
 *
 * A far manager costs a round trip for each request. So the announced reads travel behind the next
 * GET, on its connection, and each answer waits for the one request that asks for it. A change, a
 * stream, a pause, a question to the user or a program that may change something, such as
 * `docker build`, drops all of them.
 *
 * A read that the manager passes to a container's node ends its connection, and an engine may take
 * a second for it. So such reads travel beside each other, each on a connection of its own.
 */
#ifndef SB_APPLETS_LIB_CLI_PREFETCH_H
#define SB_APPLETS_LIB_CLI_PREFETCH_H
#include "applets/lib/cli/cli.h"
#include "http/fetch.h"

/* Bytes of requests in one round trip. They must fit into the socket, because the server reads no
 * further request while its answer waits. */
enum { PREFETCH_BYTES_MAX = 48 << 10 };
/* Further connections at once: with the first, three quarters of the 512 questions that a daemon
 * has for its engine. Of the streams to other nodes, a process gets fewer (model/quota.h), and the
 * refused reads go in a further round (io/api_client.h). */
enum { PREFETCH_PARALLEL_MAX = 383 };

/* The reads that travel with a request, as in struct api_client_exchange. */
struct prefetch_batch {
	struct http_followers *followers; /* NULL: the request travels alone */
	bool is_parallel;
};

struct prefetch {
	struct buf announced; /* private, as all fields: paths, each ended by a NUL */
	int has_read; /* a request in `sent`, or an earlier one, confirms the manager's state */
	struct arena arena; /* owns all below */
	struct prefetch_read *reads; /* one for each of `sent` */
	struct http_followers sent; /* read: their requests, and the answers */
};

void prefetch_init(struct prefetch *h);
/* Drops all announcements and answers, and frees their memory. h may be NULL, and stays usable. */
void prefetch_forget(struct prefetch *h);
/* Announces that the command will soon send GET path. Each call is good for one request,
 * but a path travels only once in a round trip, at the place of its first announcement. */
void prefetch_announce(struct cli *cli, const char *path);
/* Call it for each request. Returns true, and a copy of the answer in a, if that has come already.
 * h may be NULL. */
bool prefetch_take(struct prefetch *h, const struct cli_request *r, struct arena *a,
		   struct cli_answer *answer);
/* Otherwise returns the requests that travel with it. They replace the earlier answers. */
struct prefetch_batch prefetch_next_batch(struct prefetch *h, const char *path);
#endif
