/* main.h - the dns process: connects names, cache and forward with sockets. I/O.
 *
 * One event loop answers far more questions than some hundred containers ask, so a node has one
 * worker. With --listen there can be several; the kernel spreads the clients (SO_REUSEPORT).
 * Clients send their questions to the node's gateway address in their network. Each of these
 * addresses has a socket for datagrams and a listener for TCP. They have the port NETMAP_DNS_PORT,
 * so that port 53 stays free for others (applets/worker/network/dns_rules.c).
 *
 * `swarmbox dns query` works on any node that runs a task with a network. It prints a name's IPv4
 * addresses, or its IPv6 addresses if the name has only these.
 *
 * Another DNS server can have port 53: published in either mode, in the host's network, as a
 * plain container or as a program of the host. On a kernel without nftables or VXLAN, dns needs
 * port 53 at the gateways itself, and `health` reports a conflict.
 */
#ifndef SB_APPLETS_DNS_MAIN_H
#define SB_APPLETS_DNS_MAIN_H
#include "applets/lib/cli/option.h"
#include "applets/dns/cache.h"
#include "applets/dns/forward.h"
#include "applets/dns/names.h"
#include "base/map.h"
#include "applets/lib/io/helper.h"
#include "io/loop.h"

enum {
	DNS_PORT = 53,
	DNS_WORKERS_MAX = 64,
	DNS_BATCH = 32,			/* datagrams read at once */
	DNS_QUESTION_MAX = 1024,	/* bytes in a client's message: a name, cookies, padding */
	DNS_RETRY_MS = 1000,		/* between two attempts to bind an address */
	DNS_RULES_MS = 3000,		/* how long dns waits for the kernel's rules, before it
					 * binds port 53 */
	DNS_SILENT_MAX = 3,		/* questions in a row without any reply make a problem, */
	DNS_SILENT_MS = 30000,		/* which lasts so long after the last of them */
	DNS_SERVERS_MS = 1000,		/* how long the content of resolv.conf is used before
					 * reading it again */
	DNS_METRICS_MS = 1000,		/* from a question to its count in the file of metrics */
	DNS_TELL_MS = 10000,		/* between two log lines about errors */
	DNS_CONNECTIONS_MAX = 128,	/* TCP clients */
	DNS_CONNECTIONS_EACH = 16,	/* TCP clients with the same address */
	DNS_CONNECTION_MS = 5000,	/* time for a client to send its next question or to read an
					 * answer */
	DNS_UNSENT_MAX = 512 * 1024,	/* bytes of answers that TCP clients have not read */
	DNS_LEAVE_MS = 300,		/* until the next dns process listens too */
};

/* Errors, counted for the log. */
enum dns_event {
	DNS_EVENT_MALFORMED,	/* a malformed question */
	DNS_EVENT_STRANGER,	/* a question from outside of the network */
	DNS_EVENT_FULL,		/* too many questions wait for other servers */
	DNS_EVENT_SLOW,		/* a TCP client that sends or reads too slowly */
	DNS_EVENT_GUESSED,	/* an answer that does not match its question */
	DNS_EVENT_BAD_ANSWER,	/* a malformed answer, or one about other names */
	DNS_EVENT_SILENT,	/* no server answered */
	DNS_EVENTS,
};

struct dns_connection;

/* Private to main_servers.c. */
struct dns_probe {
	struct dns_app *app;
	uint32_t server;
	struct loop_watch watch;
	struct loop_timer again;
	uint64_t opened_ms, until_ms;
};

struct dns_app {
	struct loop loop;
	struct names names;
	struct cache cache;
	struct forward forward;
	struct dns_probe probes[FORWARD_SERVERS_MAX];
	struct helper_netmap netmap;
	const char *servers_path;	/* path of a resolv.conf */
	int has_own_servers;		/* the user has named that file */
	const char *servers_source;	/* where the servers in use are set, for people */
	uint32_t silent_count;		/* questions in a row without any reply */
	struct loop_timer silence;	/* ends that problem */
	uint64_t servers_read_ms;	/* 0: not yet */
	uint32_t listen_address;	/* the only address, if `alone` */
	uint16_t port;
	int alone;
	uint32_t workers;		/* processes, each with its own cache and limits */
	struct loop_watch first_worker;	/* in the other workers: reports its end */
	int lock_fd;
	struct loop_watch addresses;	/* reports changes of the host's addresses */
	struct loop_timer retry;	/* for addresses that could not be bound */
	struct map listeners;		/* "ADDRESS:PORT" -> struct dns_listener */
	int has_listened;		/* the first netmap has been read */
	struct dns_connection *connections;	/* newest first */
	uint32_t connection_count;
	size_t unsent;			/* bytes waiting in all connections */
	uint32_t events[DNS_EVENTS];	/* since the last log line */
	struct loop_timer leave;
	struct loop_timer metrics;
	int metrics_fd;			/* NETMAP.dns, for the daemon's GET /metrics */
	size_t metrics_bytes;
	struct loop_timer tell;
	uint64_t told_ms;
	uint8_t answer[2 + DNS_MESSAGE_MAX];	/* the answer being written */
};

struct dns_listener {
	struct dns_app *app;
	struct loop_watch udp, tcp;	/* not registered: could not be bound */
	uint32_t address;
	uint32_t network;		/* its index in app->names, or NAMES_ALL */
	int wanted;
	uint16_t port;
	uint64_t not_before_ms;		/* see DNS_RULES_MS; 0: at once */
};

/* main.c: answers a question. Writes the answer to `to`, which has room for the largest, and
 * returns its length. 0: the answer follows later, through dns_deliver; ERR_INVALID: no answer.
 * `from` is passed to dns_deliver: the listener or, with TCP, the connection. */
int dns_take(struct dns_listener *listener, void *from, const struct sockaddr_in *client,
	     struct slice message, uint8_t *to);
void dns_count(struct dns_app *app, enum dns_event event);

/* main_listeners.c: opens and closes listeners according to the netmap. */
void dns_update_listeners(struct dns_app *app);
/* Tries the listeners that are not open yet, and sets app->retry if some remain. */
void dns_open_listeners(struct dns_app *app);

/* main_outside.c: reads the servers for outside names, which may change at any time: the engine's,
 * else the host's. */
void dns_read_servers(struct dns_app *app);
/* Sends the first attempt of a question. */
void dns_ask_outside(struct dns_app *app, struct forward_question *question);
/* Ends a question without an answer, from the loop. */
void dns_give_up_soon(struct dns_app *app, struct forward_question *question);

/* main_servers.c: connects a new socket to the server with that index, and registers it as w.
 * 0, or the socket's error. */
int dns_connect_server(struct dns_app *app, uint32_t index, int by_tcp, struct loop_watch *w);
/* Probes the server until it replies. question: a further message whose reply counts, or empty. */
void dns_probe_server(struct dns_app *app, uint32_t index, struct slice question);
void dns_end_probe(struct dns_app *app, uint32_t index);

/* main_clients.c: handle events of a listener's two sockets. */
void dns_datagram(struct loop_watch *w, uint32_t events);
void dns_accept(struct loop_watch *w, uint32_t events);
/* Sends an answer to a client that waited; the answer is in app->answer, after two bytes. */
void dns_deliver(struct dns_app *app, const struct forward_waiter *waiter, size_t len);
/* Closes the connections of this listener. */
void dns_drop_connections(struct dns_listener *listener);

/* main_query.c: resolves a name and prints the result. server: 0 for this node's, whose address is
 * in the netmap. Returns the exit status. */
int dns_query(const char *name, const char *netmap, uint32_t server, uint16_t port);

extern const struct command dns_commands[];
int dns_main(int argc, char **argv);
#endif
