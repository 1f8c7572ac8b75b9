/* forward.h - forwards questions to the host's DNS servers, and keeps the clients that wait for the
 * answers. Pure.
 *
 * Clients with the same question share one request. Each attempt has a new id, new letter cases and
 * a new socket with a random port (the caller's part), and the answer must match all of them. After
 * the first answer that does not match, the question is repeated over TCP, where guessing is
 * useless.
 *
 * attempts.h says when each server is asked.
 */
#ifndef SB_APPLETS_DNS_FORWARD_H
#define SB_APPLETS_DNS_FORWARD_H
#include <netinet/in.h>
#include <stdint.h>
#include "base/ip.h"
#include "codec/dns_message.h"

enum {
	FORWARD_SERVERS_MAX = 3,	/* as in resolv.conf(5) */
	FORWARD_TIMEOUT_S = 5, FORWARD_TIMEOUT_MAX_S = 30,	/* likewise */
	FORWARD_QUESTIONS_MAX = 512,	/* each has at most one socket for each server */
	FORWARD_WAITERS_MAX = 1024,
	FORWARD_EACH_MAX = 256,		/* for one client */
	FORWARD_CLIENTS = 256,		/* counters for that limit; several clients may share one */
	FORWARD_BUCKETS = 256,
};

struct forward_server {
	struct ip address;
	uint16_t port;
	char zone[16];		/* the name or number of its interface (RFC 4007, 11); or "" */
	uint8_t is_silent;	/* see attempts.h */
	uint64_t heard_ms;	/* its last reply */
};

/* A waiting client. */
struct forward_waiter {
	struct forward_waiter *next;
	void *from;		/* for the caller: the socket for the answer */
	struct sockaddr_in client;
	struct dns_query query;	/* its `question` points to the bytes below */
	uint8_t question[];
};

struct forward_question {
	struct forward_question *next;	/* with the same hash */
	struct forward_waiter *waiters;
	struct dns_query query;		/* of the first waiter; do not use its `question` */
	uint8_t is_ending;		/* forward_excess has returned it */
	void *lookup;			/* for the caller's use */
};

struct forward {
	/* Only `seed` is for the caller to change. */
	struct forward_question *questions[FORWARD_BUCKETS];
	struct forward_server servers[FORWARD_SERVERS_MAX];	/* of forward_read_servers */
	uint32_t server_count;
	uint32_t timeout_ms;		/* for each server */
	uint32_t question_count, waiter_count;
	uint32_t ending;		/* questions that make room for others */
	uint16_t each[FORWARD_CLIENTS];
	uint32_t seed;			/* set by the caller: random */
};

/* Reads the servers and "options timeout:" of a resolv.conf(5). Accepts "nameserver ADDRESS:PORT".
 * Skips link-local addresses unless they have an interface ("fe80::1%eth0"). Returns 1 if the list
 * has changed. */
int forward_read_servers(struct forward *f, struct slice text);

/*
 * Adds a client that waits for the answer to q. *question: a new question, which the caller must
 * send (attempts.h), or NULL if it is already being asked. 0, or ERR_LIMIT: too many questions of
 * this client; ERR_NOT_FOUND: no server is configured. Call forward_excess afterwards.
 */
int forward_ask(struct forward *f, const struct dns_query *q, void *from,
		const struct sockaddr_in *client, struct forward_question **question);
/* However many clients flood, another one is always served: if too many questions wait, returns one
 * of the client with the most, which the caller must end soon without an answer. Else NULL. */
struct forward_question *forward_excess(struct forward *f);
/* Removes the next client that waits for the answer, which the caller frees (mem_free); NULL: none
 * is left. */
struct forward_waiter *forward_take_waiter(struct forward *f, struct forward_question *question);
/* Frees the question and its waiters. */
void forward_end(struct forward *f, struct forward_question *question);
/* Removes the clients whose answer would be sent through `from`. */
void forward_forget(struct forward *f, const void *from);
#endif
