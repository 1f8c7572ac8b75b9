/* main.h - shared by the files of the lb process. I/O.
 *
 * This folder has all of lb's sockets, threads and files. It may call every other folder of lb,
 * and none of them calls it.
 *
 * When file descriptors run short, the client address with the most connections loses its most idle
 * connections. Buffers may take an eighth of the host's memory or of `ulimit -m`, and at most 1
 * GiB; beyond that, the address that holds most loses its largest connections.
 *
 * A backend may be a name, such as `app.internal:8080`. Each of its IPv4 addresses becomes a
 * backend; each IPv6 address does if it lacks IPv4, or if only IPv6 has a route. `lb` looks the
 * name up every 5 seconds, and keeps the addresses while no DNS server answers.
 *
 * `--replace` restarts `lb` without a refused connection. The running `lb` with the same file, or
 * else with the same first port, hands over its sockets, and finishes its connections for up to 10
 * minutes. If the new one cannot start, the old one continues.
 *
 * The folders of lb:
 *
 * - edge/: connections, files and threads. Also opens the published ports, and relays them if the
 *   kernel cannot.
 * - exchange/: takes one request from a client to a backend, and its answer back.
 * - routing/: normalises the path, chooses the route and the backend, and has the queue.
 * - middleware/: access.c applies a route's guards, and passwords.c checks its passwords, which
 *   edge/password_checker.c hashes in a thread; redirects, limits, headers, gzip.
 * - http/, tls/: HTTP/1.1 and HTTP/2 as streams; the choice of a certificate.
 * - acme/, float/, report/: certificates by ACME, for DNS-01 with lego, which edge/lego_job.c runs
 *   as a job; a floating address by VRRP; status and traffic.
 */
#ifndef SB_APPLETS_LB_EDGE_MAIN_H
#define SB_APPLETS_LB_EDGE_MAIN_H
#include "applets/lb/exchange/exchange.h"
#include "applets/lb/middleware/passwords.h"
#include "applets/lb/middleware/rate.h"
#include "applets/lb/routing/lb.h"
#include "applets/lb/report/report.h"
#include "base/rng.h"
#include "crypt/channel.h"
#include "applets/lb/http/http1.h"
#include "applets/lb/http/http2.h"
#include "applets/lib/io/helper.h"
#include "io/loop.h"
#include "io/splice.h"

enum {
	LB_CONNECTIONS_MAX = 131072,	/* fewer without enough descriptors or memory */
	LB_CONNECTION_BYTES = 32 << 10,	/* of the host's memory for each: two sockets take half */
	LB_READ_MAX = 32 << 10,		/* with a TLS record from before, it fits the shared
					 * buffer */
	LB_TEXT_MAX = 16 << 20,		/* a file, or the metrics */
	LB_TICK_MS = 1000,		/* after traffic: write counters, close unused
					 * connections */
	LB_HANDED_OVER_MS = 600000,	/* for open connections, when another lb has the ports */
	LB_SPARE_FDS = 128,		/* descriptors reserved for other uses, if possible */
	LB_FLOWS_MAX = 4096,		/* simultaneous UDP clients, with one descriptor each */
	/* The limit of open files with which it reaches all of these maxima. */
	LB_FDS_WANTED = 2 * LB_CONNECTIONS_MAX + LB_FLOWS_MAX + 2 * RELAY_PIPES + LB_SPARE_FDS,
	LB_FLOW_IDLE_MS = 60000,	/* a request and its answer take seconds at most */
	LB_SILENT_MS = 1000,		/* LB_PASS_MS for datagrams, if the service answers them */
	LB_DRAIN_MS = 10000,		/* as long as the worker gives a stopping task */
	LB_RETRY_MS = 50,		/* between two attempts to bind a port: when lb replaces
					 * another proxy, the sites are down for this time */
	LB_PAUSE_MS = 100,		/* how long a port does not accept after the system ran out
					 * of descriptors */
	LB_LEAVERS = 32,		/* at the limit, one in so many connections is closed:
					 * choosing them takes 2 ms */
	LB_STATUS_SPARE = 64 * 1024,	/* a status file of this size is never too large */
	LB_TELL_MS = 10000,		/* between two log lines about that */
};

/* Begins the name of each lb's control socket, in the abstract namespace of unix(7). */
#define LB_CONTROL_NAME "@swarmbox-lb "

/* Work that waits until the loop has handled its events. Set `run` and `context`. */
struct lb_job {
	struct lb_job *next, *previous;		/* private; next NULL: it does not wait */
	void (*run)(void *context);
	void *context;
};

struct lb_app {
	struct loop loop;
	struct splice_pool pool;
	struct lb lb;
	struct lb_totals totals;
	struct rng rng;
	struct lb_settings options;
	void (*settle)(struct lb_app *app);	/* acts on a changed configuration */
	struct helper_netmap netmap;
	char whole_netmap[HELPER_PATH_MAX];	/* of lb_choose_whole_netmap */
	struct file_watch config_watch;
	pid_t pid;			/* of lb, also in its child that gets certificates */
	int lock_fd;			/* only one lb serves a netmap */
	size_t status_bytes;		/* size of the status file; 0: write it as a whole */
	size_t status_whole;		/* its size when it was last written as a whole */
	int has_stats;			/* the files with the counters may name a route */
	struct loop_timer retry;	/* for ports that could not be bound */
	struct loop_timer drain, tick, check;
	uint64_t drain_end_ms;		/* 0: not draining */
	int has_successor;		/* another lb has copies of our sockets */
	int is_serving;			/* the start has succeeded */
	struct lb_port control;
	struct map inherited;		/* a socket's address -> descriptor from the last lb */

	struct lb_client *clients;	/* all connections */
	uint32_t connections_max;
	uint32_t resting;		/* connections between two requests */
	size_t held, held_max;		/* heap bytes of HTTP connections */
	uint64_t told_ms;		/* time of lb_tell_full's last log line */
	uint64_t refused;		/* time, port and address of the last client without room */
	struct map sources;		/* port and address -> its connections, for client-limit */
	struct lb_rates rates;		/* for client-rate and rate-limit */
	struct lb_passwords passwords;
	struct map header_values, header_faults;	/* file -> its text, or why not */
	struct map user_files;		/* value of basic-auth -> struct errmsg, maybe empty */
	struct map unprotected;		/* names of the routes with PROBLEM_PROTECTION */
	struct lb_connection *spare;	/* freed connections for reuse: a list */
	uint32_t spare_count;
	struct lb_relay *spare_relays;	/* the same for requests */
	uint32_t spare_relay_count;
	uint32_t relay_count;		/* requests in progress */
	struct lb_job jobs, round_end;	/* see lb_run_jobs */
	struct loop_timer no_sleep;	/* set while jobs wait */
	struct exchange_host host;
	struct http2_shared http2;
	struct map trusts;		/* value of backend-ca -> struct lb_trust */
	struct lb_finder *finder;	/* NULL: the loop itself looks up names */
	struct lb_upstream *upstreams;	/* HTTP connections to backends */
	uint32_t unused;		/* those without a request */
	uint32_t checks;		/* running */
	struct http1_scratch http1;	/* the piece that is being read */
	struct buf out, cipher;		/* for the bytes of one send */
	struct buf log;			/* lines of the access log that wait */
	uint64_t spool_ms;		/* when they may go to the spool again, in a swarm */
	size_t spool_left;		/* bytes that the last write has left */
	bool has_dropped;		/* the log has yet to mention dropped requests */

	struct map certificates;	/* name -> struct lb_certificate */
	struct loop_timer dates;	/* for judging them again */
	struct lb_signer *signer;	/* NULL: the loop itself signs */
	bool has_tls13_routes;		/* lb_requires_tls13 is true for a pool */
	struct site_sessions *sessions;
	uint64_t sessions_ms;		/* when they were last cleared */
	struct buf keyring;		/* lb_read_secret fills it; its caller wipes it */
	struct buf thumbprint;		/* of the ACME account's key */

	struct lb_flow *flows[1024];	/* by a hash of address and port: 4 in each chain at the
					 * limit */
	uint32_t flow_count, flows_max;
};

/* A port's socket, stored in port->listener or port->twin. */
struct lb_listener {
	struct loop_watch watch;
	struct lb_app *app;
	struct lb_port *port;
	struct ip address;		/* at which it is bound */
	struct loop_timer resume;	/* set while accepting is paused */
};

/* ---- main.c: the process ---- */

extern const struct command lb_commands[];
int lb_main(int argc, char **argv);

/* ---- main_config.c: flags, the file, the netmap, secrets ---- */

/* Reads the routes of the flags and the file, or prepares app->netmap. An error with msg. */
int lb_configure(struct lb_app *app, struct errmsg *msg);
/* Lets a process outside lb's folder read the netmap there, if a daemon has made that folder. The
 * public netmap lacks the routes with credentials. */
void lb_choose_whole_netmap(struct lb_app *app);
/* Calls app->settle now and after each change. 0, or an error of file_watch_start. */
int lb_follow(struct lb_app *app, struct errmsg *msg);
/* Reads the file again; logs an error, and keeps the routes then. */
void lb_reload(struct lb_app *app);
/* Appends a secret of the swarm, or else a file; is_acme: a file in --acme-dir. Errors as
 * file_read. */
int lb_read_secret(struct lb_app *app, const char *name, int is_acme, struct buf *out,
	struct errmsg *msg);

/* ---- certificate_loader.c, signer.c ---- */

/* Loads the certificates that have changed. A damaged one does not replace a good one. Returns the
 * last error, with msg. */
int lb_load_certificates(struct lb_app *app, struct errmsg *msg);
/* Returns true if a route of that port has a certificate. */
bool lb_has_certificate(const struct lb_app *app, struct lb_listen at);
/* Returns true if one of the pool's routes has require-tls13. */
bool lb_requires_tls13(const struct lb_pool *p);
/* Begins the server's side of TLS, with the certificates of the client's port. Borrows c. */
struct tls_channel *lb_accept_tls(struct lb_client *c, int has_http2);
/* Start the thread for RSA signatures before lb is confined, and confine the thread afterwards. */
void lb_start_signer(struct lb_app *app);
void lb_confine_signer(struct lb_app *app);

/* ---- password_checker.c ---- */

/* Reads the files or secrets of basic-auth. Returns the last error, with msg. */
int lb_load_users(struct lb_app *app, struct errmsg *msg);
/* Reports the routes whose protection lb cannot give. */
void lb_judge_protection(struct lb_app *app);
/* Start the thread for passwords before lb is confined, and confine the thread afterwards. */
void lb_start_checker(struct lb_app *app);
void lb_confine_checker(struct lb_app *app);

/* ---- page_loader.c ---- */

/* Reads the routes' error pages. Returns the last error, with msg; such a route has lb's page. */
int lb_load_error_pages(struct lb_app *app, struct errmsg *msg);

/* ---- main_accept.c ---- */

/* Handles an event of a listener for connections. */
void lb_accept(struct loop_watch *w, uint32_t events);

/* ---- main_clients.c: the list of connections, and limits ---- */

/* The first member of each kind of connection. */
struct lb_client {
	struct lb_client *next, **link;		/* in app->clients; link points to this struct */
	struct lb_app *app;
	struct lb_port *port;
	void (*cut)(struct lb_client *c);	/* resets and frees the connection */
	size_t (*weigh)(const struct lb_client *c);	/* its part of app->held; or NULL */
	struct lb_job *job;			/* or NULL; deferred when its port closes */
	const uint64_t *moved_ms;		/* time of its last progress */
	struct lb_upstream *logins;		/* unused connections that only it may use */
	uint32_t source;			/* the client's origin_source */
	uint32_t idle_ms;			/* HTTP: of the last request's route */
	int is_counted;				/* in app->sources */
	bool has_tls13;				/* set before its first request */
};

/* lb_enter completes c as a copy of `from`, and counts the connection until lb_leave. */
void lb_enter(struct lb_client *c, const struct lb_client *from, void (*cut)(struct lb_client *c),
	const uint64_t *moved_ms);
void lb_leave(struct lb_client *c);
/* Closes connections to make room for a new one to `port`. Returns 0 if none may go. */
int lb_make_room(struct lb_app *app, const struct lb_port *port, uint32_t source);
/* Closes connections of the addresses that hold most of app->held, until it is below its limit. */
void lb_free_memory(struct lb_app *app);
/* Changes the number of connections from the client's address to its port, and returns it. */
intptr_t lb_count_source(const struct lb_client *c, int change);
/* Changes the number of streams that the client's address has at its port, without the first one of
 * each connection, and returns it. */
intptr_t lb_count_streams(const struct lb_client *c, int change);
/* Logs, at intervals, that this port had to close connections. */
void lb_tell_full(struct lb_app *app, const struct lb_port *port, uint32_t leavers);
/* Stops accepting at this port for LB_PAUSE_MS. */
void lb_pause(struct lb_port *port);
struct lb_request lb_new_request(struct lb_app *app, const struct lb_pool *pool, struct ip client);
/* Appends a PROXY header for the client's socket, if the route wants one. */
void lb_add_origin(const struct lb_route *route, struct origin *from, int fd, struct buf *out);
/* Counts a finished request or connection, and logs it. pool: NULL if it had no route. */
void lb_account(struct lb_client *c, struct lb_pool *pool, struct lb_access *a);

/* ---- access_log.c ---- */

/* Logs a request that is notable (kept_requests.h), or whose route has access-log. route: of its
 * pool, or else of its port. m: the route that has counted it, or NULL. */
void lb_log_access(struct lb_app *app, const struct lb_route *route, struct lb_member *m,
		   struct lb_access *a);
/* Writes the lines that wait, if that is due and possible. */
void lb_flush_log(struct lb_app *app);
/* Adds the lines about dropped requests that are due at that time. */
void lb_tell_dropped(struct lb_app *app, uint64_t now_ms);
/* Writes the rest, before the process ends. */
void lb_end_log(struct lb_app *app);

/* ---- deferred_jobs.c ---- */

void lb_init_jobs(struct lb_app *app);
/* Sets the timer, unless it is already set to an earlier time. */
void lb_wake_by(struct lb_app *app, struct loop_timer *t, uint64_t deadline_ms);
/* Lets the job run before the loop sleeps, unless it already waits. lb_cancel takes that back. */
void lb_defer(struct lb_app *app, struct lb_job *job);
void lb_cancel(struct lb_job *job);
/* Runs the jobs that wait, and for some rounds the jobs that they defer. */
void lb_run_jobs(struct lb_app *app);

/* ---- main_tcp.c, main_http.c, main_udp.c ---- */

/* These two take over a new client's socket. */
void lb_serve_tcp(const struct lb_client *client, struct lb_pool *pool, int fd,
		  const struct origin *from);
void lb_serve_http(const struct lb_client *client, int fd, const struct origin *from);
/* lb_datagram handles an event of a UDP listener; lb_udp_drop ends all clients of a port. */
void lb_datagram(struct loop_watch *w, uint32_t events);
void lb_udp_drop(struct lb_app *app, const struct lb_listener *from);

/* ---- main_backends.c, backend_names.c, trust.c ---- */

/* Looks up the names of backends: before lb_start_finder at once, then from time to time. */
void lb_find_names(struct lb_app *app);
/* Start the thread for that before lb is confined, and confine the thread afterwards. */
void lb_start_finder(struct lb_app *app);
void lb_confine_finder(struct lb_app *app);
/* Makes the next connections to backends read their authorities again. */
void lb_forget_trusts(struct lb_app *app);
/* Closes unused connections that are old, or whose backend is gone. */
void lb_sweep_upstreams(struct lb_app *app);
/* Wakes the exchanges whose response by HTTP/1 comes from a backend that is gone. */
void lb_wake_leaving_upstreams(struct lb_app *app);
/* Starts the checks that are due: the callback of app->check. */
void lb_run_checks(struct loop_timer *t);

/* ---- main_control.c: the control socket, which speaks HTTP ---- */

/* Returns the process at the other end if it is root's or our user's, else -1. */
pid_t lb_control_peer(int fd);
/* Sends copies of all listeners. */
void lb_hand_over(struct lb_app *app, int fd);
/* Asks the lb of that name for its listeners. Returns its process id, or -1. */
pid_t lb_inherit(struct lb_app *app, const char *name);
/* Removes and returns the inherited descriptor for a port, or -1. */
int lb_inherited(struct lb_app *app, struct lb_listen at);
/* Appends the HTTP response with report_stats of every lb on this host. Returns how many have
 * answered. */
int lb_ask_all(struct buf *out);

/* ---- main_acme.c, main_float.c: processes of their own ---- */

extern const struct command acme_commands[];
/* Gets and renews the certificates of app's routes. cli: the swarm's API; NULL: --acme-dir. Returns
 * only after an error, with msg. */
int lb_keep_certificates(struct lb_app *app, struct cli *cli, struct errmsg *msg);

struct lb_float_options {
	const char *peer;
	struct option_number priority, id, port, interval;
};
extern const struct option lb_float_options[];
int lb_float(struct cli *cli);
#endif
