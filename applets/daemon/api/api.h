/* api.h - routes requests to manager, worker, engine or daemon, and the replies back. I/O.
 *
 * Each part here calls only the parts above it in this file, and other folders. Only daemon.c
 * calls this folder.
 */
#ifndef SB_APPLETS_DAEMON_API_API_H
#define SB_APPLETS_DAEMON_API_API_H
#include "applets/daemon/api/authors.h"
#include "applets/daemon/api/lookups.h"
#include "applets/daemon/api/engine_proxy.h"
#include "applets/daemon/server/api_server.h"
#include "io/engine_client.h"
#include "applets/lib/step/step.h"

/* ---- event_merge.c ---- */

/* Merges the engine's events and the manager's events into one stream for each client. */
struct event_merge {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct event_queue *queue;
	struct working *working;
	struct engine_client engine;
	struct engine_client_handler handler;
	struct map streams;
};

void event_merge_begin(struct event_merge *m);
/* Frees the event stream of the request with this id, if the request has a stream. */
void event_merge_close(struct event_merge *m, uint64_t id);
void event_merge_end(struct event_merge *m);
/* Opens the event stream for a manager's reply with API_SWARM_EVENTS or API_ALL_EVENTS. */
void event_merge_open(struct event_merge *m, const struct effect_reply *x);
/* Handles a piece of the manager's event stream. Returns 0 if the piece belongs to another
 * reply. */
int event_merge_take(struct event_merge *m, const struct effect_reply_chunk *x);

/* ---- engine_calls.c ---- */

/* The calls that the daemon makes to the engine in order to answer its clients' requests. */
struct engine_calls {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct event_queue *queue;
	struct own_node *node;
	struct working *working;
	struct managing *managing;
	struct event_merge *events;
	struct authors *authors;
	/* Continues a client's request after the engine's part of the answer has been added. */
	void (*resume)(void *context, struct event *ev);
	void *context;
	struct engine_client engine;
	struct engine_client_handler handler;
	struct engine_question *questions;
	struct engine_proxy proxy;
	struct lookups lookups;
};

void engine_calls_begin(struct engine_calls *c);
void engine_calls_end(struct engine_calls *c);
/* Handles a request that the manager and the engine answer together: asks the engine, then passes
 * the request to the manager. Returns 0 for any other request. */
int engine_calls_ask(struct engine_calls *c, uint64_t id, const struct http_head *head,
		     struct slice body);
/* Returns 1 if the request must wait until the daemon has looked up the image's digest in place of
 * the client (see lookups_omitted). */
int engine_calls_look_up(struct engine_calls *c, const struct http_head *head,
			 const struct event_request *r);
/* Holds a request before its body is read, if it refers to a task's container by a name or id that
 * the local engine does not know. A local container of that name takes precedence. Returns 0 for
 * any other request. */
int engine_calls_hold(struct engine_calls *c, uint64_t id, const struct http_head *head);
/* Lets the engine answer a request that has been received. */
void engine_calls_pass(struct engine_calls *c, uint64_t id);
/* Handles the manager's reply to the removal of a volume. Returns 0 for any other reply. */
int engine_calls_take_reply(struct engine_calls *c, const struct effect_reply *x);
/* Handles the disconnection of the client that sent the request with this id. */
void engine_calls_gone(struct engine_calls *c, uint64_t id);

/* ---- engine_choice.c ---- */

struct engine_choice {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct own_node *node;
	struct helpers *helpers;
	struct event_merge *events;
	struct engine_calls *calls;
	struct loop_timer timer; /* repeats the search for an engine until one is found */
};

/* Sets the group of the API's socket to that of the engine's socket, and searches for an engine
 * until one is found. */
void engine_choice_begin(struct engine_choice *e);
/* Reads the parameter `engine` of a request that creates the node. Sets *path to a string in the
 * arena, or to NULL without the parameter. Returns ERR_INVALID for a bad path, or ERR_IN_USE if the
 * daemon was started with another --engine. */
[[nodiscard]] int engine_choice_check(struct engine_choice *e, struct slice target,
				      const char **path, struct errmsg *msg);
/* Sets a new node's engine to the socket at `path`. If path is NULL, searches for an engine. */
void engine_choice_take(struct engine_choice *e, const char *path);

/* ---- answers.c ---- */

/* The parts of the daemon that may be waiting for a reply from the manager. */
struct answers {
	struct api_server *server;
	struct page *page;
	struct starter *starter;
	struct links *links;
	struct node_renewal *renewal;
	struct repair *repair;
	struct event_merge *events;
	struct engine_calls *calls;
};

/* Carry out EFFECT_REPLY and EFFECT_REPLY_CHUNK. */
void daemon_answer(struct answers *a, const struct effect_reply *x);
void clients_piece(struct answers *a, const struct effect_reply_chunk *x);

/* ---- waiting.c ---- */

/* Serves the API while the node is locked or in no swarm. */
struct waiting {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct api_server *server;
	struct api_server_handler *server_handler;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct daemon_network *network;
	struct starter *starter;
	struct engine_choice *choice;
	struct answers *answers;
	/* Removes all data of a locked node that leaves its swarm. */
	void (*leave)(void *context);
	void *context;
};

/* Returns 1 if the data folder has no node that could start. */
int waiting_is_outside(struct waiting *w);
/* Answers a request while there is neither manager nor worker. */
void waiting_request(struct waiting *w, const struct event_request *ev);
/* These functions run the event loop while the node cannot start. waiting_outside runs it until a
 * client creates or joins a swarm, and then describes the new node in config. waiting_locked runs
 * it until the data folder is unlocked. If the queue has ended afterwards, the process was stopped
 * or the node has left its swarm. Both return 0, or an error with msg. */
[[nodiscard]] int waiting_outside(struct waiting *w, struct errmsg *msg);
[[nodiscard]] int waiting_locked(struct waiting *w, struct errmsg *msg);
/* Makes a locked node forward requests to the engine if `docker-socket` is on, and only then. */
void waiting_follow_socket(struct waiting *w);

/* ---- local_api.c ---- */

/* The parts that the daemon needs to answer a request itself, without the manager or the engine. */
struct local_api {
	struct daemon_config *config;
	struct api_server *server;
	struct event_queue *queue;
	struct working *working;
	struct jobs *jobs;
	struct backup_sender *backup;
	struct page *page;
	struct helpers *helpers;
	struct exporter *exporter;
	struct authors *authors;
	struct waiting *waiting;
};

/* Returns the same as api_serves, and 1 for the requests that the daemon itself answers. */
int local_serves(struct slice method, struct slice target);
/* Answers the request and returns 1 if it is a request that the daemon answers itself. */
int local_request(struct local_api *l, uint64_t id, const struct http_head *head,
		  struct slice body);

/* ---- clients.c ---- */

struct api_clients {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct api_server_handler *server_handler;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct ports *ports;
	struct helpers *helpers;
	struct event_merge *events;
	struct engine_calls *calls;
	struct engine_choice *choice;
	struct waiting *waiting;
	struct local_api *local;
	struct authors *authors;
	/* the API's listening sockets, kept for the program that runs after a restart (exec), or
	 * -1 */
	int listeners[SERVER_LISTENERS];
};

/* Gives a client's request, with its author, to the manager, or to waiting_request if no manager
 * runs yet. context: the struct api_clients. */
void daemon_request(void *context, struct event *ev);
/* Serves the API at its socket and port. 0, or an error with msg. */
[[nodiscard]] int daemon_listen(struct api_clients *c, struct errmsg *msg);
/* Sends the last replies, and keeps the listening sockets open for a restart (exec). */
void clients_end(struct api_clients *c);
/* Writes the descriptors of the kept listening sockets into the environment, for after the exec. */
void clients_bequeath(const struct api_clients *c);
/* Returns 1 if this process inherited the API's socket from before a restart (exec). */
int clients_has_inherited(void);

/* ---- api_tls.c ---- */

/* Reads config->tls_files, and listens at config->api_tcp. 0, or an error with msg. */
[[nodiscard]] int api_tls_start(struct api_clients *c, struct errmsg *msg);
/* Closes the connections; before a restart, keeps the listener for the next program. */
void api_tls_stop(struct api_clients *c);
#endif
