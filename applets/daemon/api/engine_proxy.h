/* passage.h - carries one request and its answer between a socket and another node's engine. I/O.
 *
 * A passage is a client of this node's manager: it opens POST /nodes/ID/engine, whose bytes travel
 * like those of a command in a task, with the same flow control. The node is not trusted: its
 * answer always ends the client's connection, or it would receive the client's next request.
 *
 * A passage also turns the body of POST /swarm/exec/ID/input into that command's input.
 */
#ifndef SB_APPLETS_DAEMON_API_PASSAGE_H
#define SB_APPLETS_DAEMON_API_PASSAGE_H
#include "applets/daemon/api/asker.h"
#include "applets/daemon/managing/managing.h"

enum { PASSAGE_EXECS_MAX = 1024 }; /* a client starts an instance soon after creating it */

/* An exec instance in another node's engine. */
struct passage_exec {
	char id[REACH_ID_LEN + 1], node_id[ID_LEN + 1];
	bool is_cut; /* its output has broken off, which the client took for its end */
};

struct passages {
	struct loop *loop;
	struct api_server *server;
	struct event_queue *queue;
	const struct tls_port *port; /* of the API */
	struct map requests; /* private, as all below: id of a request to the manager -> passage */
	struct passage_exec *execs; /* a ring, or NULL */
	uint64_t exec_count;
};

/* Returns a socket that stands for the engine of to->node_id, or ERR_LIMIT. client: the
 * client's own socket, borrowed for as long as the returned socket is open. */
int passage_open(struct passages *all, const struct reach *to, int client);
/* Returns the ID if the request is POST /swarm/exec/ID/input, else an empty slice. */
struct slice passage_fed_command(struct slice method, struct slice target);
/* Returns a socket that takes that request, or ERR_LIMIT. client: as above. */
int passage_open_feed(struct passages *all, struct slice command, int client);
/* Returns an instance that a passage has created, or NULL. */
const struct passage_exec *passage_find_exec(const struct passages *all, const char *id);
/* Take the manager's replies. Return 0 for a reply that belongs to no passage. */
int passage_take_reply(struct passages *all, const struct effect_reply *x);
int passage_take_piece(struct passages *all, const struct effect_reply_chunk *x);
void passage_close_all(struct passages *all);
#endif
