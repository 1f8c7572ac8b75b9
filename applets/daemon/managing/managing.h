/* managing.h - the manager, as the rest of the daemon sees it. I/O.
 *
 * No other folder of the daemon calls applets/manager. This folder calls node/, ports/, events/
 * and host/.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_MANAGING_H
#define SB_APPLETS_DAEMON_MANAGING_MANAGING_H
#include "applets/daemon/managing/local_node.h"
#include "applets/daemon/managing/manager_links.h"
#include "applets/manager/api/api.h"
#include "applets/manager/api/engine_routing.h"
#include "applets/daemon/store/committed.h"
#include "applets/daemon/server/api_server.h"

/* ---- managing.c ---- */

struct managing {
	struct daemon_config *config;
	struct own_node *node;
	struct recorder *recorder;
	struct manager *manager; /* NULL on a worker */
	struct local_node *local; /* what a worker runs in place of the manager */
	struct committed committed;
};

/* Adds to the EVENT_START which log entry was committed before the restart. */
void managing_begin(struct managing *m, struct event *start);
/* Steps the manager. On a worker, steps the local_node that takes its place. */
void managing_step(struct managing *m, const struct event *ev, struct effects *fx);
/* Returns the name of a node whose swarmbox is too old (model/older.h), borrowed from the state.
 * Returns NULL if there is no such node, and always on a worker. */
const char *managing_find_older_node(const struct managing *m);
/* Returns the manager's Raft state. Returns NULL on a worker, which must not call the next four
 * functions. */
const struct raft *managing_raft(const struct managing *m);
/* Returns this node in the swarm's state, until the next step; or NULL. */
const struct node *managing_own_node(const struct managing *m);
size_t managing_node_count(const struct managing *m);
/* Returns true if the node is ready for clients. A client that has created a swarm may use or
 * update the node at once, so the agent's first report must be stored by then. */
bool managing_is_ready(const struct managing *m);
/* Sets or clears the problem that the swarm's time is ahead of this manager's clock. Does nothing
 * on a worker. */
void managing_review_time(const struct managing *m, struct problems *problems);
/* Appends the manager's metrics. */
void managing_metrics(const struct managing *m, struct metrics *out);
/* Returns the plain tag (without a digest) in the body of a service's update, in a, if the update
 * may make the service lose its digest. Otherwise returns NULL. Sets *login to the service's
 * registry login, valid until the next step, or to NULL. Call it only on a manager. */
const char *managing_unpinned(const struct managing *m, struct arena *a, struct slice service_id,
			      struct slice body, const char **login);
/* Calls engine_routing_find, after filling in the fields of `origin` that describe this node and
 * its manager. */
struct engine_route managing_reach(const struct managing *m, struct arena *a,
				   const struct http_head *head,
				   struct engine_routing_origin origin);

/* ---- requests.c ---- */

/* These forward to the manager's api_serves_client and api_adds_engine. */
int managing_serves(struct slice method, struct slice target);
bool managing_adds_engine(struct arena *a, struct slice method, struct slice target,
			  struct slice *asked);
/* As api_request, for a node that is locked or in no swarm. */
[[nodiscard]] enum api_outcome managing_request(const struct manager_config *node,
						struct api_context *context,
						const struct event_request *ev);
/* Adds a reply with this HTTP status and an error text. */
void managing_error(struct effects *fx, uint64_t id, int status, const char *why);
/* Answers with this HTTP status and an error text. */
void daemon_refuse(struct api_server *server, uint64_t id, int status, const char *why);
/* Returns the header lines that all answers include. They are always written to the same buffer,
 * with the same length. `engines` is the argument for api_version_minor. */
struct slice clients_headers(int engines);
/* Carries out EFFECT_ENGINE_VERSIONS. */
void clients_versions(struct api_server *server, const struct effect_engine_versions *x);

/* ---- peers.c ---- */

struct peers {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct managing *managing;
	struct manager_links links;
	struct manager_links_handler handler;
};

/* Prepares the links. Only for a manager. */
void peers_start(struct peers *p);
/* Carries out EFFECT_PEERS, EFFECT_PEER_DIAL, EFFECT_PEER_DROP and EFFECT_PEER_SEND. */
void links_effect(struct peers *p, const struct effect *x);
#endif
