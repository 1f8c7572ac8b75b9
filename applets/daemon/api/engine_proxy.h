/* engine_proxy.h - relays one request and its answer to and from another node's engine. I/O.
 *
 * The proxy is a client of this node's manager. It opens POST /nodes/ID/engine, whose bytes are
 * relayed like those of a command in a task, with the same flow control. The other node is not
 * trusted, so the client's connection is always closed after the answer. Otherwise that node would
 * receive the client's next request.
 *
 * The proxy also turns the body of POST /swarm/exec/ID/input into that command's input.
 */
#ifndef SB_APPLETS_DAEMON_API_ENGINE_PROXY_H
#define SB_APPLETS_DAEMON_API_ENGINE_PROXY_H
#include "applets/daemon/api/asker.h"
#include "applets/daemon/managing/managing.h"

/* the number of exec instances that are remembered; enough, as a client starts an instance soon
 * after creating it */
enum { ENGINE_PROXY_EXECS_MAX = 1024 };

/* An exec instance in another node's engine. */
struct proxied_exec {
	char id[ENGINE_ROUTING_ID_LEN + 1], node_id[ID_LEN + 1];
	bool is_cut; /* the output broke off, which the client mistook for its normal end */
};

struct engine_proxy {
	struct loop *loop;
	struct api_server *server;
	struct event_queue *queue;
	const struct tls_port *port; /* the API's TLS port */
	/* private: */
	struct map requests; /* id of a request to the manager -> struct proxied_request */
	struct proxied_exec *execs; /* a ring buffer of the newest instances, or NULL */
	uint64_t exec_count;
};

/* Returns a socket that acts as a connection to the engine of to->node_id, or ERR_LIMIT. `client`
 * is the client's own socket, which is borrowed for as long as the returned socket is open. */
[[nodiscard]] int engine_proxy_open(struct engine_proxy *all, const struct engine_route *to,
				    int client);
/* Returns the ID if the request is POST /swarm/exec/ID/input, else an empty slice. */
struct slice engine_proxy_fed_command(struct slice method, struct slice target);
/* Returns a socket that accepts a POST /swarm/exec/ID/input for this command, or ERR_LIMIT.
 * `client` is borrowed as in engine_proxy_open. */
[[nodiscard]] int engine_proxy_open_feed(struct engine_proxy *all, struct slice command,
					 int client);
/* Returns the exec instance with this id that was created through the proxy, or NULL. */
const struct proxied_exec *engine_proxy_find_exec(const struct engine_proxy *all, const char *id);
/* These handle the manager's replies. They return 0 if a reply belongs to no proxied request. */
int engine_proxy_take_reply(struct engine_proxy *all, const struct effect_reply *x);
int engine_proxy_take_piece(struct engine_proxy *all, const struct effect_reply_chunk *x);
void engine_proxy_close_all(struct engine_proxy *all);
#endif
