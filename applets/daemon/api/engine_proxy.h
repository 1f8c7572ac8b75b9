/* engine_proxy.h - carries one request and its answer between a socket and another node's engine.
 * I/O.
 *
 * The proxy is a client of this node's manager: it opens POST /nodes/ID/engine, whose bytes travel
 * like those of a command in a task, with the same flow control. The node is not trusted: its
 * answer always ends the client's connection, or it would receive the client's next request.
 *
 * The proxy also turns the body of POST /swarm/exec/ID/input into that command's input.
 */
#ifndef SB_APPLETS_DAEMON_API_ENGINE_PROXY_H
#define SB_APPLETS_DAEMON_API_ENGINE_PROXY_H
#include "applets/daemon/api/asker.h"
#include "applets/daemon/managing/managing.h"

enum { ENGINE_PROXY_EXECS_MAX = 1024 }; /* a client starts an instance soon after creating it */

/* An exec instance in another node's engine. */
struct proxied_exec {
	char id[ENGINE_ROUTING_ID_LEN + 1], node_id[ID_LEN + 1];
	bool is_cut; /* its output has broken off, which the client took for its end */
};

struct engine_proxy {
	struct loop *loop;
	struct api_server *server;
	struct event_queue *queue;
	const struct tls_port *port; /* of the API */
	/* private: */
	struct map requests; /* id of a request to the manager -> struct proxied_request */
	struct proxied_exec *execs; /* a ring, or NULL */
	uint64_t exec_count;
};

/* Returns a socket that stands for the engine of to->node_id, or ERR_LIMIT. client: the
 * client's own socket, borrowed for as long as the returned socket is open. */
[[nodiscard]] int engine_proxy_open(struct engine_proxy *all, const struct engine_route *to,
				    int client);
/* Returns the ID if the request is POST /swarm/exec/ID/input, else an empty slice. */
struct slice engine_proxy_fed_command(struct slice method, struct slice target);
/* Returns a socket that takes that request, or ERR_LIMIT. client: as above. */
[[nodiscard]] int engine_proxy_open_feed(struct engine_proxy *all, struct slice command,
					 int client);
/* Returns an instance that the proxy has created, or NULL. */
const struct proxied_exec *engine_proxy_find_exec(const struct engine_proxy *all, const char *id);
/* Take the manager's replies. Return 0 for a reply that belongs to no proxied request. */
int engine_proxy_take_reply(struct engine_proxy *all, const struct effect_reply *x);
int engine_proxy_take_piece(struct engine_proxy *all, const struct effect_reply_chunk *x);
void engine_proxy_close_all(struct engine_proxy *all);
#endif
