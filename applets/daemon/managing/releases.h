/* releases.h - carries out a release or a stack's rollback within one request. I/O.
 *
 * A release changes the images of a stack's services. The managers can neither query a registry nor
 * keep a request open across a change of leader. So this daemon acts as a client of its own API. It
 * looks the images up with the services' registry logins, posts the change (router/stack_images.h),
 * and polls the stack's history until the new revision has succeeded or failed. It stores nothing:
 * if the client disconnects, the managers continue the change.
 *
 * A rollback looks for a pulled image in this manager's engine, and then in the registry. Podman
 * cannot query a registry. An automatic rollback checks only built images.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_RELEASES_H
#define SB_APPLETS_DAEMON_MANAGING_RELEASES_H
#include "applets/daemon/server/api_server.h"
#include "io/engine_client.h"
#include "applets/lib/step/step.h"

struct releases {
	struct managing *managing; /* callers may read it; NULL before releases_start */
	struct loop *loop; /* private, as all below */
	struct engine_client api;
	struct engine_client_handler handler;
	struct map open; /* id of a request -> struct release */
};

/* Prepares a zeroed struct, once the manager is ready. */
void releases_start(struct releases *all, struct loop *loop, struct managing *managing);
void releases_done(struct releases *all);
/* Returns true if a request at the API's socket is for releases_take. */
bool releases_wants(const struct releases *all, const struct event_request *request);
/* Answers POST /swarm/stacks/STACK/images or rollback, possibly later. Parameters come from the
 * query or a form; only the documented ones are accepted. */
void releases_take(struct releases *all, struct api_server *server,
		   const struct event_request *request);
/* Forgets a request whose client has left. Ignores other ids. */
void releases_gone(struct releases *all, uint64_t id);
#endif
