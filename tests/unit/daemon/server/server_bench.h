/* server_bench.h - an API server with its event loop, a fake engine and clients, for unit tests.
 * I/O. */
#ifndef SB_UNIT_SERVER_BENCH_H
#define SB_UNIT_SERVER_BENCH_H
#include "applets/daemon/server/api_server.h"
#include "scratch.h"

struct server_bench {
	struct loop loop;
	struct api_server server;
	struct api_server_handler handler;
	char folder[SCRATCH_PATH], path[SCRATCH_PATH], engine_path[SCRATCH_PATH];
	int engine;		/* listening socket of the fake engine */
	const char *answer;	/* NULL = the test answers */
	size_t answer_len;
	char asked[4096];	/* "METHOD target body;" of each request */
	int requests, gone, sent;
	uint64_t id, gone_id;	/* ids of the last ones */
	uint64_t also;		/* request to answer while handling the next one; 0 = none */
};

/* A request without a body. */
#define GET(target) "GET " target " HTTP/1.1\r\nHost: localhost\r\n\r\n"

void server_bench_open(struct server_bench *b);
void server_bench_close(struct server_bench *b);
/* Runs the event loop until it is idle. */
void server_bench_turn(struct server_bench *b);
/* Replies to a request; more: more pieces follow. */
void server_bench_reply(struct server_bench *b, uint64_t id, const char *text, int more);
/* Connects with the API's socket and sends text (may be NULL). The caller closes the socket. */
int server_bench_connect(struct server_bench *b, const char *text);
void server_bench_send(struct server_bench *b, int fd, const char *text);
/* Reads all available bytes as text, valid until the next call. *end (may be NULL): the connection
 * has ended. */
const char *server_bench_hear(struct server_bench *b, int fd, int *end);
/* Accepts the server's connection to the fake engine; < 0 if there is none. */
int server_bench_accept(struct server_bench *b);
#endif
