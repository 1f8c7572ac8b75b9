/* `swarmbox dns`: follows the netmap file and listens on this node's address in each network.
 * Answers from the netmap, the cache, or the host's DNS servers. */
#include <errno.h>
#include <fcntl.h>
#include <arpa/inet.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "applets/dns/main.h"
#include "io/entropy.h"
#include "applets/lib/io/helper.h"
#include "io/log.h"
#include "io/output.h"
#include "io/sock.h"
#include "io/spawn.h"

/* ---- counting errors ---------------------------------------------------------- */

static void tell_events(struct loop_timer *t)
{
	static const char *const texts[DNS_EVENTS] = {
		[DNS_EVENT_MALFORMED] = "malformed questions",
		[DNS_EVENT_STRANGER] = "questions from outside of the network",
		[DNS_EVENT_FULL] = "refused, because too many questions or connections were open",
		[DNS_EVENT_SLOW] = "slow clients disconnected",
		[DNS_EVENT_GUESSED] = "answers with a wrong id or name, perhaps forged",
		[DNS_EVENT_BAD_ANSWER] = "malformed answers of other servers",
		[DNS_EVENT_SILENT] = "questions that no server answered",
	};
	struct dns_app *app = t->context;
	struct buf text;

	buf_init(&text, LOG_LINE_MAX);
	for (unsigned i = 0; i < DNS_EVENTS; i++)
		if (app->events[i])
			buf_printf(&text, "%s%u %s", text.len ? "; " : "", app->events[i],
				   texts[i]);
	log_printf(LOG_WARNING, "dns: %s", buf_str(&text));
	buf_done(&text);
	memset(app->events, 0, sizeof(app->events));
	app->told_ms = loop_now_ms(&app->loop);
}

void dns_count(struct dns_app *app, enum dns_event event)
{
	uint64_t now_ms = loop_now_ms(&app->loop);

	app->events[event]++;
	if (app->tell.place)
		return;
	loop_timer_set(&app->loop, &app->tell, app->told_ms && app->told_ms + DNS_TELL_MS > now_ms ?
		       app->told_ms + DNS_TELL_MS : now_ms + DNS_TELL_MS / 10);
}

/* ---- questions ------------------------------------------------------------------- */

static int refuse_query(const struct dns_query *q, enum dns_code code, uint8_t *to)
{
	struct dns_writer w = { .data = to };

	dns_begin(&w, q, code);
	dns_end(&w);
	return (int)w.len;
}

/* Answers a name that does not belong to the swarm: from the cache, or by forwarding the
 * question. */
static int take_outside(struct dns_app *app, const struct dns_query *q, void *from,
			const struct sockaddr_in *client, uint8_t *to)
{
	struct forward_question *question;
	uint32_t age_s;
	struct slice known;
	int err;

	dns_read_servers(app);
	known = cache_find(&app->cache, q, loop_now_ms(&app->loop), &age_s);
	if (known.len)
		return (int)dns_relay(to, q, known, age_s);
	err = forward_ask(&app->forward, q, from, client, &question);
	if (err < 0) {
		dns_count(app, err == ERR_LIMIT ? DNS_EVENT_FULL : DNS_EVENT_SILENT);
		return refuse_query(q, names_code_without_servers(q), to);
	}
	if (question)
		dns_ask_outside(app, question);
	question = forward_excess(&app->forward);
	if (question)
		dns_give_up_soon(app, question);
	return 0;
}

int dns_take(struct dns_listener *listener, void *from, const struct sockaddr_in *client,
	     struct slice message, uint8_t *to)
{
	struct dns_app *app = listener->app;
	struct names_asker asker = { listener->network, ntohl(client->sin_addr.s_addr) };
	struct dns_writer w = { .data = to };
	struct dns_query q;
	int err = dns_parse_query(message.data, message.len, &q);

	if (from != listener)
		q.size = DNS_MESSAGE_MAX;
	if (err != 0)
		dns_count(app, DNS_EVENT_MALFORMED);
	if (err != 0)
		return err < 0 ? err : refuse_query(&q, (enum dns_code)err, to);
	switch (names_answer(&app->names, &asker, &q, &w)) {
	case NAMES_ANSWERED:
		if (app->metrics.call && !app->metrics.place)
			loop_timer_set(&app->loop, &app->metrics,
				       loop_now_ms(&app->loop) + DNS_METRICS_MS);
		return (int)w.len;
	case NAMES_OUTSIDE:
		if (!names_may_ask_outside(&app->names, &asker))
			return refuse_query(&q, DNS_REFUSED, to);
		return take_outside(app, &q, from, client, to);
	case NAMES_STRANGER:
		break;
	}
	dns_count(app, DNS_EVENT_STRANGER);
	return ERR_INVALID;
}

/* ---- listeners ------------------------------------------------------------------- */

static void retry_listeners(struct loop_timer *t)
{
	dns_open_listeners(t->context);
}

static void addresses_changed(struct loop_watch *w, uint32_t events)
{
	struct dns_app *app = w->context;

	(void)events;
	sock_drain(w->fd);
	dns_open_listeners(app);
}

/* ---- the process ----------------------------------------------------------------- */

static void begin_dns_netmap(void *context)
{
	struct dns_app *app = context;

	names_done(&app->names);
	names_init(&app->names);
}

static void take_dns_record(void *context, const struct netmap *record)
{
	names_update(&((struct dns_app *)context)->names, record);
}

static void end_dns_netmap(void *context)
{
	struct dns_app *app = context;

	if (app->names.gateways_changed)
		dns_update_listeners(app);
	app->names.gateways_changed = 0;
}

static void leave_loop(struct loop_timer *t)
{
	loop_stop(&((struct dns_app *)t->context)->loop);
}

/* Continues until the next process listens, so that no question is lost; a second signal stops at
 * once. */
static void on_signal(void *context, int signal)
{
	struct dns_app *app = context;

	if (signal == SIGHUP)
		return;
	if (app->alone || app->leave.place) {
		loop_stop(&app->loop);
		return;
	}
	close(app->lock_fd);
	loop_timer_set(&app->loop, &app->leave, loop_now_ms(&app->loop) + DNS_LEAVE_MS);
}

/* The process has no right to replace the file: so empty lines cover a longer earlier text. */
static void write_dns_metrics(struct loop_timer *t)
{
	struct dns_app *app = t->context;
	struct buf text;

	buf_init(&text, HELPER_NETMAP_MAX);
	names_metrics(&app->names, &(struct metrics){ .out = &text });
	while (text.len < app->metrics_bytes && !text.failed)
		buf_add_char(&text, '\n');
	app->metrics_bytes = text.len;
	(void)!pwrite(app->metrics_fd, text.data, text.len, 0);		/* else they stay old */
	buf_done(&text);
}

static void open_dns_metrics(struct dns_app *app)
{
	char path[HELPER_PATH_MAX];

	snprintf(path, sizeof(path), "%s.dns", app->netmap.path);
	(void)unlink(path);	/* the previous process may still write */
	app->metrics_fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	app->metrics = (struct loop_timer){ .call = write_dns_metrics, .context = app };
}

static void end_dns_worker(struct loop_watch *w, uint32_t events)
{
	(void)events;
	loop_stop(w->context);
}

/* Starts the other workers, and makes each worker's loop. Only the first worker keeps the pipe's
 * writing end, so the others end with it. */
static int fork_dns_workers(struct dns_app *app, struct errmsg *msg)
{
	int ends[2], fd, err;
	pid_t pid = 1;

	/* Workers share their address, but not with a server that runs already. */
	if (app->workers > 1) {
		fd = sock_bind_udp(ip_of_v4(app->listen_address), app->port, msg);
		if (fd < 0)
			return errmsg_prefix(msg, fd, "--listen");
		close(fd);
	}
	if (app->workers > 1 && pipe(ends) < 0)
		return errmsg_set(msg, ERR_LIMIT, "cannot start a worker: %s", strerror(errno));
	for (uint32_t i = 1; i < app->workers && pid > 0; i++)
		pid = spawn_fork(&(struct spawn_copy){ 0 }, msg);
	if (pid < 0)
		return pid;
	err = loop_init(&app->loop, msg);
	if (err < 0 || pid > 0)
		return err;
	close(ends[1]);
	app->first_worker = (struct loop_watch){ .call = end_dns_worker, .context = &app->loop };
	return loop_watch(&app->loop, &app->first_worker, ends[0], EPOLLIN);
}

/* The questions that may wait for three servers need more than the usual 1,024 descriptors. */
static void allow_more_sockets(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) < 0)
		return;
	files.rlim_cur = files.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &files);	/* a question without a socket fails */
}

static int start_dns(struct dns_app *app, struct errmsg *msg)
{
	int fd, err = fork_dns_workers(app, msg);

	if (err < 0)
		return err;
	/* A process started by hand does not replace the node's. */
	app->lock_fd = app->alone ? 0 : helper_take_over(app->netmap.path, "dns", msg);
	if (app->lock_fd < 0)
		return app->lock_fd;
	app->netmap.begin = begin_dns_netmap;
	app->netmap.take = take_dns_record;
	app->netmap.end = end_dns_netmap;
	app->netmap.context = app;
	app->netmap.applet = "dns";
	app->retry.call = retry_listeners;
	app->retry.context = app;
	app->leave.call = leave_loop;
	app->leave.context = app;
	app->tell.call = tell_events;
	app->tell.context = app;
	app->addresses.call = addresses_changed;
	app->addresses.context = app;
	map_init(&app->listeners);
	names_init(&app->names);
	entropy_fill(&app->forward.seed, sizeof(app->forward.seed));
	cache_init(&app->cache, app->forward.seed);
	err = loop_signals(&app->loop, on_signal, app, msg);
	if (err == 0)
		err = helper_follow(&app->netmap, &app->loop, msg);
	fd = sock_address_changes();
	if (fd >= 0 && loop_watch(&app->loop, &app->addresses, fd, EPOLLIN) < 0)
		close(fd);	/* on failure, the timer still retries */
	if (!app->alone)
		open_dns_metrics(app);
	allow_more_sockets();
	sandbox_become(SANDBOX_DNS);
	sandbox_confine(SANDBOX_SERVE | SANDBOX_LOW_PORTS);
	return err;
}

struct dns_options {
	const char *netmap, *listen, *servers;
	struct option_number workers;
};

static const struct option options[] = {
	{ "listen", 0, OPTION_STRING, "address[:port]", "this node's address in each network",
	  "Address where dns answers; all networks are visible there",
	  offsetof(struct dns_options, listen), NULL },
	{ "netmap", 0, OPTION_STRING, "file", "/run/swarmbox/netmap.json",
	  "File with the networks and their names; reread when it changes",
	  offsetof(struct dns_options, netmap), NULL },
	{ "resolv-conf", 0, OPTION_STRING, "file", "the engine's servers, else /etc/resolv.conf",
	  "File with the DNS servers for all other names",
	  offsetof(struct dns_options, servers), NULL },
	{ "workers", 0, OPTION_COUNT, NULL, "1",
	  "Processes that share the address of --listen",
	  offsetof(struct dns_options, workers), NULL },
	{ .name = NULL },
};

const struct command dns_commands[] = {
	{ .name = "", .summary = "Resolve the names of services and tasks; or print what a name "
	  "resolves to on this node",
	  .arguments = "[query NAME]", .options = options, .size = sizeof(struct dns_options),
	  .args_max = 2, .alone = 1 },
	{ .name = NULL },
};

static int set_options(struct dns_app *app, const struct dns_options *given, struct errmsg *msg)
{
	struct ip at = IP_ANY_V4;

	app->netmap.path = given->netmap ? given->netmap : "/run/swarmbox/netmap.json";
	app->servers_path = given->servers ? given->servers : "/etc/resolv.conf";
	app->has_own_servers = given->servers != NULL;
	app->port = DNS_PORT;
	app->alone = given->listen != NULL;
	app->workers = given->workers.given ? (uint32_t)given->workers.value : 1;
	if (!app->workers || given->workers.value > (app->alone ? DNS_WORKERS_MAX : 1))
		return errmsg_set(msg, ERR_INVALID, "--workers must be 1; with --listen 1 to %d",
				  DNS_WORKERS_MAX);
	if (app->alone && (ip_parse_port(slice_of(given->listen), &at, &app->port) < 0 ||
			   ip_family(at) != IP_V4))
		return errmsg_set(msg, ERR_INVALID, "--listen %s: not an IPv4 address such as "
				  "127.0.0.1 or 127.0.0.1:5353", given->listen);
	app->listen_address = ip_v4(at);
	return 0;
}

/* Runs the process. Returns the exit status. */
static int serve_dns(struct dns_app *app)
{
	struct errmsg msg = { { 0 } };
	int err = start_dns(app, &msg);

	if (err == 0) {
		helper_load(&app->netmap);
		err = loop_run(&app->loop, &msg);
	}
	if (err < 0)
		output_printf(OUTPUT_ERR, "swarmbox: dns: %s\n", msg.text);
	/* The end of the process closes everything that is still open. */
	return err < 0;
}

int dns_main(int argc, char **argv)
{
	static struct dns_app app;
	struct option_result r = { 0 };
	struct errmsg msg = { { 0 } };
	struct arena arena;
	struct buf help;
	int err;

	arena_init(&arena);
	err = option_parse(dns_commands, &arena, argc, argv, &r, &msg);
	if (err == 0 && r.help) {
		buf_init(&help, 4096);
		option_help(dns_commands, "swarmbox dns", &help);
		err = output_printf(OUTPUT_OUT, "%s", buf_str(&help)) < 0;
		buf_done(&help);
		arena_done(&arena);
		return err;
	}
	if (err == 0)
		err = set_options(&app, r.values, &msg);
	if (err == 0 && r.arg_count && (r.arg_count != 2 || strcmp(r.args[0], "query") != 0))
		err = errmsg_set(&msg, ERR_INVALID, "\"%s\": only 'query NAME' is possible here",
				 r.args[0]);
	if (err < 0) {
		output_printf(OUTPUT_ERR, "swarmbox: dns: %s\n", msg.text);
		arena_done(&arena);
		return 125;
	}
	if (r.arg_count)
		err = dns_query(r.args[1], app.netmap.path, app.listen_address, app.port);
	else
		err = serve_dns(&app);
	arena_done(&arena);
	return err;
}
