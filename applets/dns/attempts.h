/* attempts.h - when a question goes to which of the host's DNS servers. Pure.
 *
 * Servers need not agree: often only the first one knows private names. So each question takes
 * them in the order of resolv.conf, and reaches the next one only after two errors or the timeout,
 * much as with glibc. Earlier attempts stay open, and the first good answer counts.
 *
 * A server that is late also gets a probe, which tells a slow name from a dead server. If it
 * replies to nothing for a whole timeout, it is silent until its next reply. A silent server keeps
 * its place in the order, but the next one follows after ATTEMPTS_HEAD_START_MS.
 */
#ifndef SB_APPLETS_DNS_ATTEMPTS_H
#define SB_APPLETS_DNS_ATTEMPTS_H
#include <stdbool.h>
#include "applets/dns/forward.h"

enum {
	ATTEMPTS_HEAD_START_MS = 100,
	ATTEMPTS_EARLY_MS = 200, /* clients have the same timeout, and need the answer before it */
	ATTEMPTS_ERRORS_MAX = 2, /* of one server for one question */
	ATTEMPTS_FALLBACK_TTL_S = 2,
};

/* Of one question; zeroed at first. All private. */
struct attempts {
	struct attempt {
		uint64_t began_ms, repeat_ms;
		uint8_t errors;
		bool is_open;
		bool was_silent; /* the server, at began_ms */
		bool is_overdue;
	} at[FORWARD_SERVERS_MAX];
};

enum attempts_action {
	ATTEMPTS_ASK, /* send the question from a new socket */
	ATTEMPTS_REPEAT, /* send the same datagram again, and probe the server */
	ATTEMPTS_WATCH, /* the server is silent: probe it, also after the question's end */
	ATTEMPTS_WAIT,
	ATTEMPTS_GIVE_UP,
};

struct attempts_order {
	enum attempts_action action;
	uint32_t server; /* an index in f->servers */
	uint64_t until_ms; /* of ATTEMPTS_WAIT */
};

/* Returns what to do now. Call it again until it says to wait or to give up. */
struct attempts_order attempts_step(struct attempts *all, struct forward *f, uint64_t now_ms);
/* Notes that the server's socket is closed after an error, such as SERVFAIL or a closed port. */
void attempts_failed(struct attempts *all, uint32_t server);
/* Gives the server its whole time again, for the same question over TCP. */
void attempts_prolong(struct attempts *all, uint32_t server, uint64_t now_ms);
/* Notes any reply of the server, also to a probe. */
void attempts_heard(struct forward *f, uint32_t server, uint64_t now_ms);
/* Returns for how many seconds the server's answer may be cached. */
uint32_t attempts_ttl_s(const struct forward *f, uint32_t server, const struct dns_reply *reply);
#endif
