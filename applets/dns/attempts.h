/* attempts.h - decides when to send a query to which of the host's DNS servers. Pure.
 *
 * Servers need not agree: often only the first one knows private names. So each query tries them in
 * the order of resolv.conf, and moves to the next only after two errors or the timeout, much as
 * glibc does. Earlier attempts stay open, and the first good answer is used.
 *
 * A server that is slow to answer also gets a probe, to distinguish a slow name from a dead server.
 * If it replies to nothing for a whole timeout, it is marked silent until its next reply. A silent
 * server keeps its place in the order, but the next server is asked after
 * ATTEMPTS_HEAD_START_MS.
 */
#ifndef SB_APPLETS_DNS_ATTEMPTS_H
#define SB_APPLETS_DNS_ATTEMPTS_H
#include <stdbool.h>
#include "applets/dns/forward.h"

enum {
	ATTEMPTS_HEAD_START_MS = 100,
	/* Subtracted from the timeout: clients use the same timeout, and need the answer before it
	 * ends. */
	ATTEMPTS_EARLY_MS = 200,
	ATTEMPTS_ERRORS_MAX = 2, /* the errors allowed per server and query */
	ATTEMPTS_FALLBACK_TTL_S = 2,
};

/* The attempts to resolve one query, one for each server. Zero the struct before use. All fields
 * are private. */
struct attempts {
	struct attempt {
		uint64_t began_ms, repeat_ms;
		uint8_t errors;
		bool is_open;
		bool was_silent; /* whether the server was silent at began_ms */
		bool is_overdue;
	} at[FORWARD_SERVERS_MAX];
};

enum attempts_action {
	ATTEMPTS_ASK, /* send the question from a new socket */
	ATTEMPTS_REPEAT, /* send the same datagram again, and probe the server */
	ATTEMPTS_WATCH, /* the server is silent: probe it, even after the query ends */
	ATTEMPTS_WAIT,
	ATTEMPTS_GIVE_UP,
};

struct attempts_order {
	enum attempts_action action;
	uint32_t server; /* an index in f->servers */
	uint64_t until_ms; /* for ATTEMPTS_WAIT: when to call again */
};

/* Returns what to do now. Call it again until it says to wait or to give up. */
struct attempts_order attempts_step(struct attempts *all, struct forward *f, uint64_t now_ms);
/* Notes that the server's socket is closed after an error, such as SERVFAIL or a closed port. */
void attempts_failed(struct attempts *all, uint32_t server);
/* Restarts the server's timeout, when the same query is retried over TCP. */
void attempts_prolong(struct attempts *all, uint32_t server, uint64_t now_ms);
/* Notes any reply of the server, also to a probe. */
void attempts_heard(struct forward *f, uint32_t server, uint64_t now_ms);
/* Returns for how many seconds the server's answer may be cached. */
uint32_t attempts_ttl_s(const struct forward *f, uint32_t server, const struct dns_reply *reply);
#endif
