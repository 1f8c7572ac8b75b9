/* engine_client.h - requests to the container engine on its unix socket. I/O.
 *
 * Each call is one HTTP exchange. Connections are reused; a kept connection that the engine has
 * closed meanwhile is skipped. The caller limits the number of simultaneous calls (the worker
 * does).
 */
#ifndef SB_IO_ENGINE_CLIENT_H
#define SB_IO_ENGINE_CLIENT_H
#include "base/map.h"
#include "base/slice.h"
#include "io/loop.h"

enum {
	ENGINE_BODY_MAX = 16 * 1024 * 1024,	/* fits a list of some thousand containers */
	ENGINE_ERROR_MAX = 64 * 1024,		/* for the body of a streaming call that failed */
	ENGINE_SMALL_BYTES = 16 * 1024,		/* after a smaller piece, the next one waits */
	ENGINE_REST_MS = 1,			/* so long */
	ENGINE_IDLE_MAX = 8,			/* kept connections */
	/* A connection that has been idle for longer is not reused: the engine might close it just
	 * as the request arrives. Podman does so after twice its --time, by default after 10 s. */
	ENGINE_IDLE_MS = 1000,
};

struct engine_client_handler {
	void *context;
	/* Reports the end of a call. status 0: the engine could not be reached, or the connection
	 * broke (why). body: for a streaming call only if status >= 300. Valid during the call. */
	void (*reply)(void *context, uint64_t id, int status, struct slice body, const char *why);
	/* Delivers a piece of a streaming call's body. Unless the call is hijacked, all that
	 * arrives within ENGINE_REST_MS after a small piece comes as one. */
	void (*data)(void *context, uint64_t id, struct slice piece);
};

struct engine_client {		/* all private */
	struct loop *loop;
	int is_timeout;
	const struct engine_client_handler *handler;
	const char *path;
	struct map calls;
	struct engine_connection *idle;
	uint32_t idle_count;
};

struct engine_client_request {
	uint64_t id;				/* must differ from all calls in progress */
	struct slice method, target, body;	/* copied; body is JSON or empty */
	struct slice headers;			/* further lines, each "Name: value\r\n" */
	uint64_t timeout_ms;			/* for the whole exchange; 0: no limit */
	int pieces;				/* 1: a streaming call: deliver the body as it
						 * arrives */
	int hijacks, frames_chunks;		/* as in struct effect_engine_call */
};

struct engine_client_flow {	/* as struct effect_engine_flow */
	uint64_t id;
	struct slice input;
	int closes, pauses;
};

void engine_client_init(struct engine_client *e, struct loop *l,
			const struct engine_client_handler *handler, const char *path);
/* Cancels all calls without informing the handler. */
void engine_client_done(struct engine_client *e);
/* Closes the kept connections, so that the next call connects to the path again. */
void engine_client_close_idle(struct engine_client *e);
/* Begins a call. handler->reply always reports its end, but never from inside this function. */
void engine_client_call(struct engine_client *e, const struct engine_client_request *request);
/* Takes over a connected socket, and treats it as a call that has been hijacked. Its end is
 * reported like that of any call. fd -1: a new connection to the engine. */
void engine_client_adopt(struct engine_client *e, uint64_t id, int fd);
/* Carries out EFFECT_ENGINE_FLOW. Ignores a call whose answer has not begun, or has ended. */
void engine_client_flow(struct engine_client *e, const struct engine_client_flow *flow);
/* Cancels a call: the handler is not called for it again. Ignores unknown ids. */
void engine_client_cancel(struct engine_client *e, uint64_t id);
/* During `reply`: returns 1 if the call has ended because the engine did not answer in time. */
int engine_client_is_timeout(const struct engine_client *e);
#endif
