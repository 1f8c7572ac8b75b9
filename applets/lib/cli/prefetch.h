/* prefetch.h - sends a command's announced GET requests early, and holds their answers. Pure.
 *
 * Each request to a distant manager costs a round trip. So the announced reads are pipelined behind
 * the next GET, on its connection, and each answer is kept until the command makes that request.
 * All answers are dropped after a change, a stream, a pause, a question to the user, or a program
 * that may change something, such as `docker build`.
 *
 * A read that the manager forwards to a container's node closes its connection, and an engine may
 * take a second to answer it. So such reads are sent in parallel, each on its own connection.
 */
#ifndef SB_APPLETS_LIB_CLI_PREFETCH_H
#define SB_APPLETS_LIB_CLI_PREFETCH_H
#include "applets/lib/cli/cli.h"
#include "http/fetch.h"

/* Bytes of requests in one round trip. They must fit into the socket, because the server reads no
 * further request while its answer waits. */
enum { PREFETCH_BYTES_MAX = 48 << 10 };
/* The most additional connections at once. Together with the first connection, they use three
 * quarters of the 512 requests that a daemon can have open at its engine. A process may be allowed
 * fewer streams to other nodes (model/quota.h); reads that are refused are sent again later
 * (io/api_client.h). */
enum { PREFETCH_PARALLEL_MAX = 383 };

/* The reads that are sent along with a request, as in struct api_client_exchange. */
struct prefetch_batch {
	struct http_followers *followers; /* NULL if the request is sent alone */
	bool is_parallel;
};

struct prefetch {
	struct buf announced; /* private, as all fields: paths, each ended by a NUL */
	int has_read; /* a read was sent that makes the manager confirm that its state is current */
	struct arena arena; /* owns all below */
	struct prefetch_read *reads; /* one for each of `sent` */
	struct http_followers sent; /* the requests of these reads, and their answers */
};

void prefetch_init(struct prefetch *prefetch);
/* Drops all announcements and answers, and frees their memory. `prefetch` may be NULL, and stays
 * usable. */
void prefetch_forget(struct prefetch *prefetch);
/* Announces that the command will soon send GET path. Each call covers one request. A path that is
 * announced several times is sent only once per round trip, at the position of its first
 * announcement. */
void prefetch_announce(struct cli *cli, const char *path);
/* Returns true, and a copy of the answer in a, if the request's answer has been prefetched. Call it
 * for each request. `prefetch` may be NULL. */
bool prefetch_take(struct prefetch *prefetch, const struct cli_request *r, struct arena *a,
		   struct cli_answer *answer);
/* Returns the reads to send along with a request that prefetch_take could not answer. Their answers
 * replace the earlier ones. */
struct prefetch_batch prefetch_next_batch(struct prefetch *prefetch, const char *path);
#endif
