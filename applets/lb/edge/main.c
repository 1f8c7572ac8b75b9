/* `swarmbox lb`: opens the ports of the configuration, and runs until its connections have
 * ended. */
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/terminal.h"
#include "applets/lb/tls/site_certificates.h"
#include "applets/lb/report/foreign.h"
#include "applets/lb/edge/relay.h"
#include "applets/lb/report/kept_requests.h"
#include "applets/lb/report/traffic.h"
#include "applets/lib/routes/request_log.h"
#include "base/mem.h"
#include "crypt/seal.h"
#include "io/entropy.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"
#include "io/sock.h"
#include "io/spawn.h"

static const char kind_names[][8] = { "http", "tcp", "udp", "https", "metrics", "control" };

/* slot: the port's listener or its twin. */
static void stop_accepting(struct lb_app *app, void **slot)
{
	struct lb_listener *from = *slot;

	if (!from)
		return;
	if (from->port->at.kind == LB_UDP)
		lb_udp_drop(app, from);
	loop_timer_clear(&app->loop, &from->resume);
	loop_unwatch(&app->loop, &from->watch);		/* another lb may have a copy */
	close(from->watch.fd);
	mem_free(from);
	*slot = NULL;
}

static void close_port(struct lb_app *app, struct lb_port *p)
{
	if (!p->listener)
		return;
	stop_accepting(app, &p->listener);
	stop_accepting(app, &p->twin);
	lb_twin_opened(p, 0);
	for (struct lb_client *c = p->users ? app->clients : NULL; c; c = c->next)
		if (c->port == p && c->job)
			lb_defer(app, c->job);
}

/* at: with the address to bind. */
static int bind_port(struct lb_app *app, struct lb_listen at, struct errmsg *msg)
{
	int fd = lb_inherited(app, at), defer_s = at.kind != LB_TCP;

	/* In a swarm, the address may be another node's, or come later with a VPN. */
	if (fd < 0 && ip_is_set(at.address) && app->options.netmap)
		fd = sock_bind_ahead(at.address, at.port, at.kind != LB_UDP, msg);
	else if (fd < 0)
		fd = at.kind == LB_UDP ? sock_bind_udp(at.address, at.port, msg) :
			sock_listen_tcp(at.address, at.port, msg);
	if (fd < 0)
		return fd;
	/* Accepted connections inherit these options, which saves three system calls for each. */
	sock_want_dscp(fd, ip_family(at.address));
	if (at.kind == LB_UDP) {
		sock_want_destination(fd, ip_family(at.address));
	} else {
		sock_nodelay(fd);
		sock_keepalive(fd);
		/* An HTTP client speaks first: accept it when its bytes are there. */
		setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &defer_s, sizeof(defer_s));
	}
	return fd;
}

static void resume_listening(struct loop_timer *t)
{
	struct lb_listener *from = t->context;

	if (loop_watch(&from->app->loop, &from->watch, from->watch.fd, EPOLLIN) < 0)
		loop_timer_set(&from->app->loop, t, loop_now_ms(&from->app->loop) + LB_PAUSE_MS);
}

static struct lb_listener *serve_port(struct lb_app *app, struct lb_port *p, struct ip at, int fd)
{
	struct lb_listener *from = mem_new(sizeof(*from));

	*from = (struct lb_listener){ .app = app, .port = p, .address = at,
		.watch = { .call = p->at.kind == LB_UDP ? lb_datagram : lb_accept, .context = from,
			   .fd = fd },
		.resume = { .call = resume_listening, .context = from } };
	resume_listening(&from->resume);
	return from;
}

static void open_port(struct lb_app *app, struct lb_port *p)
{
	struct errmsg why = { "" };
	const char *kind = kind_names[p->at.kind];
	struct lb_listen at = p->at;
	int fd;

	if (!ip_is_set(at.address))
		at.address = at.only == IP_ONLY_V6 ? IP_ANY_V6 : IP_ANY_V4;
	fd = bind_port(app, at, &why);
	if (fd < 0) {
		/* Without a swarm, an error at the start ends the process, which then names it. */
		if (lb_explain(p, why.text) && (app->options.netmap || app->is_serving))
			log_printf(LOG_ERROR, "lb: port %u/%s: %s", p->at.port, kind, why.text);
		loop_timer_set(&app->loop, &app->retry, loop_now_ms(&app->loop) + LB_RETRY_MS);
		return;
	}
	p->listener = serve_port(app, p, at.address, fd);
	(void)lb_explain(p, "");	/* its success is logged below */
	log_printf(LOG_INFO, "lb: port %u/%s: open", p->at.port, kind);
}

/* Gives a port at all IPv4 addresses its listener for IPv6. A host may lack that family. */
static void settle_twin(struct lb_app *app, struct lb_port *p)
{
	const struct lb_listener *first = p->listener, *twin = p->twin;
	const enum ipv6_reach reach = lb_reach(&app->lb, p);
	struct errmsg why = { "" };
	struct lb_listen at = p->at;
	char name[16];
	int fd = 0;

	if (at.only)
		return;
	if (first && ip_dual_stack(first->address, reach, &at.address) &&
	    !(twin && ip_equal(twin->address, at.address))) {
		stop_accepting(app, &p->twin);
		fd = bind_port(app, at, &why);
		p->twin = fd < 0 ? NULL : serve_port(app, p, at.address, fd);
		lb_twin_opened(p, fd >= 0 && reach == IPV6_OPEN);
	}
	p->lacks_twin = fd < 0 && fd != ERR_UNSUPPORTED && reach == IPV6_OPEN;
	snprintf(name, sizeof(name), "%u/%s", at.port, at.kind == LB_UDP ? "udp" : "tcp");
	if (!p->lacks_twin) {
		helper_problem_clear(PROBLEM_IPV6_PORT, name);
		return;
	}
	if (helper_problem_set(PROBLEM_IPV6_PORT, name, why.text))
		log_printf(LOG_ERROR, "lb: port %s for IPv6: %s", name, why.text);
	loop_timer_set(&app->loop, &app->retry, loop_now_ms(&app->loop) + LB_RETRY_MS);
}

/* Appends what has changed to the status file. Replaces the file at first, after a failure, and
 * when most of it is outdated. */
static void write_status(struct lb_app *app)
{
	int whole = app->status_bytes == 0 ||
		    app->status_bytes > 2 * app->status_whole + LB_STATUS_SPARE;
	char path[FILE_PATH_MAX];
	struct errmsg msg = { "" };
	struct buf lines;
	int err = 0;

	buf_init(&lines, HELPER_NETMAP_MAX);
	lb_status(&app->lb, whole, &lines);
	snprintf(path, sizeof(path), "%s.status", app->netmap.path);
	if (whole)
		err = file_write(path, buf_slice(&lines), 0644, FILE_VOLATILE, &msg);
	else if (lines.len)
		err = file_append(path, buf_slice(&lines), &msg);
	if (err < 0)
		log_printf(LOG_WARNING, "lb: %s", msg.text);
	app->status_whole = whole ? lines.len : app->status_whole;
	app->status_bytes = err < 0 ? 0 : lines.len + (whole ? 0 : app->status_bytes);
	buf_done(&lines);
}

/* A node without certificates keeps HTTPS closed, so that browsers try the name's next address. */
static int should_be_open(const struct lb_app *app, const struct lb_port *p)
{
	return p->wanted &&
	       (p->at.kind != LB_HTTPS || !app->options.netmap || p->has_passthrough ||
		lb_has_certificate(app, p->at));
}

static void report_port_problem(const struct lb_app *app, const struct lb_port *p)
{
	char name[REPORT_ADDRESS_MAX + 4], address[REPORT_ADDRESS_MAX];

	if (ip_is_set(p->at.address))
		report_address(p->at.address, p->at.port, address);
	else
		snprintf(address, sizeof(address), "%u", p->at.port);
	snprintf(name, sizeof(name), "%s/%s", address, p->at.kind == LB_UDP ? "udp" : "tcp");
	if (!p->listener && should_be_open(app, p))
		helper_problem_set(PROBLEM_LISTEN, name, p->error);
	else
		helper_problem_clear(PROBLEM_LISTEN, name);
}

/* Opens and closes the ports that are due. It looks at no route, so it is cheap to repeat. */
static void settle_ports(struct lb_app *app)
{
	if (app->drain_end_ms)
		return;
	for (struct lb_port *p = NULL; (p = lb_next_due(&app->lb, p)) != NULL;)
		if (p->listener && !should_be_open(app, p)) {
			close_port(app, p);
			log_printf(LOG_INFO, "lb: port %u/%s: closed", p->at.port,
				kind_names[p->at.kind]);
		}
	for (struct lb_port *p = NULL; (p = lb_next_due(&app->lb, p)) != NULL;) {
		if (!p->listener && should_be_open(app, p))
			open_port(app, p);
		settle_twin(app, p);
		report_port_problem(app, p);
	}
	if (app->options.netmap)
		write_status(app);
	lb_sweep(&app->lb);
}

/* Opens and closes listeners according to the configuration. */
static void settle_listeners(struct lb_app *app)
{
	struct errmsg msg = { "" }, conflict = { "" };

	if (lb_settle(&app->lb, &conflict)) {
		(void)lb_load_certificates(app, &msg);	/* sets msg */
		lb_forget_trusts(app);
		(void)lb_load_users(app, NULL);		/* the next call tells */
		(void)lb_load_error_pages(app, &msg);	/* sets msg */
	}
	router_review_queues(&app->lb.router, loop_now_ms(&app->loop));
	lb_judge_protection(app);
	lb_find_names(app);
	if (conflict.text[0])
		log_printf(LOG_WARNING, "lb: %s", conflict.text);
	if (msg.text[0])
		log_printf(LOG_WARNING, "lb: %s", msg.text);
	lb_sweep_upstreams(app);
	lb_wake_leaving_upstreams(app);
	lb_wake_by(app, &app->check, 0);
	lb_wake_by(app, &app->tick, loop_now_ms(&app->loop) + LB_TICK_MS);
	settle_ports(app);
}

static void retry_ports(struct loop_timer *t)
{
	settle_ports(t->context);
}

static void write_counters(struct lb_app *app, int as_metrics)
{
	char path[FILE_PATH_MAX];

	snprintf(path, sizeof(path), "%s.%s", app->netmap.path, as_metrics ? "metrics" : "stats");
	buf_reset(&app->out);
	(as_metrics ? report_metrics : report_stats)(&app->lb.router, &app->totals, &app->out);
	if (as_metrics)
		site_certificates_metrics(&app->certificates, &app->out);
	/* The next tick tries again. */
	(void)file_write(path, buf_slice(&app->out), 0644, FILE_VOLATILE, NULL);
}

static void on_lb_tick(struct loop_timer *t)
{
	struct lb_app *app = t->context;

	lb_sweep_upstreams(app);
	lb_tell_dropped(app, loop_now_ms(&app->loop));
	if (app->unused || app->log.len || app->has_dropped)
		loop_timer_set(&app->loop, t, loop_now_ms(&app->loop) + LB_TICK_MS);
	if (!app->options.netmap || app->drain_end_ms ||
	    (!app->has_stats && !app->lb.router.members.count))
		return;
	app->has_stats = app->lb.router.members.count > 0;
	write_counters(app, 0);
	write_counters(app, 1);
}

static void stay_awake(struct loop_timer *t)
{
	(void)t;
}

static void before_lb_sleeps(void *context)
{
	struct lb_app *app = context;

	lb_run_jobs(app);
	if (app->held > app->held_max)
		lb_free_memory(app);
	if (app->jobs.next != &app->jobs)
		lb_wake_by(app, &app->no_sleep, 0);
	if (app->log.len)
		lb_flush_log(app);
	if (app->drain_end_ms && !app->totals.connections)
		loop_stop(&app->loop);
}

/* Ends the process when only connections between two requests are left. A busy client has sent its
 * next request by the first call, and the response has told it to connect again. */
static void look_at_drain(struct loop_timer *t)
{
	struct lb_app *app = t->context;
	uint32_t busy = app->totals.connections - app->resting;

	/* Held requests get their answers before the last look. */
	app->host.holding.is_closed = loop_now_ms(&app->loop) + 2 * LB_TICK_MS > app->drain_end_ms;
	if (busy && loop_now_ms(&app->loop) < app->drain_end_ms) {
		loop_timer_set(&app->loop, t, loop_now_ms(&app->loop) + LB_TICK_MS);
		return;
	}
	if (busy)
		log_printf(LOG_WARNING, "lb: %u connections cut", busy);
	loop_stop(&app->loop);
}

/* Stops when the open connections have finished; a second signal stops at once. */
static void on_lb_signal(void *context, int signal)
{
	struct lb_app *app = context;
	uint64_t now_ms = loop_now_ms(&app->loop);

	if (signal == SIGHUP) {
		app->lb.router.has_changed = 1;		/* so the certificates are read again */
		(app->options.config ? lb_reload : settle_listeners)(app);
	} else if (app->drain_end_ms) {
		loop_stop(&app->loop);
	} else {
		app->drain_end_ms = now_ms + (app->has_successor ? LB_HANDED_OVER_MS : LB_DRAIN_MS);
		for (struct lb_port *p = NULL; (p = lb_next(&app->lb, p)) != NULL;)
			close_port(app, p);
		close_port(app, &app->control);
		if (app->options.netmap)
			close(app->lock_fd);	/* now the next lb may serve */
		loop_timer_set(&app->loop, &app->drain, now_ms + LB_TICK_MS);
	}
}

static uint32_t at_most(uint64_t n, uint32_t max)
{
	return n < max ? (uint32_t)n : max;
}

/* Raises the limit for descriptors and divides them, so that no kind of use can exhaust those of
 * another: a UDP client needs one, the pipe of a stream two, a connection two. */
static void share_descriptors(struct lb_app *app)
{
	struct rlimit r = { 1024, 1024 }, rss;
	struct sysinfo host;
	uint64_t n, memory = sysinfo(&host) ? 1 << 28 : (uint64_t)host.totalram * host.mem_unit;

	if (getrlimit(RLIMIT_RSS, &rss) == 0 && rss.rlim_cur < memory)
		memory = rss.rlim_cur;
	if (getrlimit(RLIMIT_NOFILE, &r) == 0 && r.rlim_cur < LB_FDS_WANTED) {
		const rlim_t wanted = at_most(r.rlim_max, LB_FDS_WANTED);

		if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){ wanted, r.rlim_max }) == 0)
			r.rlim_cur = wanted;
	}
	n = r.rlim_cur - at_most(r.rlim_cur / 4, LB_SPARE_FDS);
	app->flows_max = at_most(n / 8, LB_FLOWS_MAX);
	app->pool.pipes_max = at_most(n / 16, RELAY_PIPES);
	n -= app->flows_max + 2 * app->pool.pipes_max;
	app->connections_max = at_most(n / 2, at_most(memory / LB_CONNECTION_BYTES,
						      LB_CONNECTIONS_MAX));
	app->held_max = at_most(memory / 8, 1 << 30);
	app->host.holding.count_max = at_most(app->connections_max / 2, QUEUE_HELD_MAX);
	app->host.holding.bytes_max = at_most(app->held_max / 2, QUEUE_BYTES_MAX);
}

static int init_lb_app(struct lb_app *app, struct errmsg *msg)
{
	int err = loop_init(&app->loop, msg);
	uint64_t seed;

	if (err < 0)
		return err;
	entropy_fill(&seed, sizeof(seed));
	rng_init(&app->rng, seed);
	seal_init();	/* chooses the fastest X25519 */
	app->settle = settle_listeners;
	app->retry = (struct loop_timer){ .call = retry_ports, .context = app };
	app->drain = (struct loop_timer){ .call = look_at_drain, .context = app };
	app->tick = (struct loop_timer){ .call = on_lb_tick, .context = app };
	app->check = (struct loop_timer){ .call = lb_run_checks, .context = app };
	app->no_sleep.call = stay_awake;
	lb_init_jobs(app);
	relay_init_host(app);
	app->control = (struct lb_port){ .at.kind = LB_CONTROL, .pool = pool_new() };
	app->has_stats = 1;
	map_init(&app->inherited);
	map_init(&app->sources);
	map_init(&app->trusts);
	map_init(&app->certificates);
	buf_init(&app->out, LB_TEXT_MAX);
	buf_init(&app->cipher, LB_TEXT_MAX);
	buf_init(&app->log, KEPT_WAITING_MAX);
	buf_init(&app->thumbprint, ROUTE_NAME_MAX);
	splice_pool_init(&app->pool, &app->loop);
	share_descriptors(app);
	loop_before_sleep(&app->loop, before_lb_sleeps, app);
	return loop_signals(&app->loop, on_lb_signal, app, msg);
}

/* Takes over the listeners of the running lb, and opens the control socket. An lb is known by its
 * file, or else by its first port. Returns the other lb's process id, or -1. */
static pid_t succeed_running_lb(struct lb_app *app, struct cli *cli)
{
	const char *id = app->options.netmap ? app->options.netmap : app->options.config;
	char name[SOCK_PATH_MAX + 1];
	size_t room = sizeof(name) - sizeof(LB_CONTROL_NAME);
	pid_t old = -1;
	int fd;

	if (!id) {
		struct slice match = map_first(&app->lb.router.pools)->key;

		id = arena_str(cli->arena, slice_cut(&match, '\n'));
	} else if (*id != '/') {
		id = arena_printf(cli->arena, "%s/%s", cli->folder(cli), id);
	}
	snprintf(name, sizeof(name), LB_CONTROL_NAME "%.*s", (int)room,
		 id + (strlen(id) > room ? strlen(id) - room : 0));
	if (app->options.netmap || app->options.replace > 0)
		old = lb_inherit(app, name);
	fd = lb_inherited(app, app->control.at);
	if (fd < 0)
		fd = sock_listen_unix(name, 0, NULL);
	if (fd >= 0)
		app->control.listener = serve_port(app, &app->control, IP_ANY_V6, fd);
	return old;
}

static int find_closed_port(struct lb_app *app, struct errmsg *msg)
{
	for (struct lb_port *p = NULL; (p = lb_next(&app->lb, p)) != NULL;)
		if (p->error[0])
			return errmsg_set(msg, ERR_IN_USE, "port %u: %s%s", p->at.port, p->error,
				app->control.listener ? "" : ": --replace restarts the running lb");
	return 0;
}

/* Without a swarm, lb keeps its user if it has files to read again: only that user may be able to
 * read them. */
static void confine_lb(struct lb_app *app)
{
	const struct lb_settings *o = &app->options;
	unsigned rights = SANDBOX_SERVE | SANDBOX_LOW_PORTS;

	if (o->netmap) {
		helper_confine(&app->netmap, rights);
		return;
	}
	if (!o->config && !o->certificate.count && !o->acme_dir && !o->backend_ca &&
	    !o->basic_auth.count && !o->forward_auth_ca && !o->error_page && sandbox_may_signal())
		sandbox_become(SANDBOX_LB);
	sandbox_confine(rights);
}

static int start_lb_app(struct lb_app *app, struct cli *cli, struct errmsg *msg)
{
	static const char *const outputs[] = { ".status", ".stats", ".metrics", REQUEST_LOG_SPOOL,
					       NULL };
	int err = init_lb_app(app, msg);
	pid_t old;

	if (err < 0 || lb_load_certificates(app, msg) < 0 || lb_load_users(app, msg) < 0 ||
	    lb_load_error_pages(app, msg) < 0)
		return ERR_IO;
	old = succeed_running_lb(app, cli);
	if (app->options.netmap) {
		app->lock_fd = helper_take_over(app->netmap.path, "lb", msg);
		if (app->lock_fd < 0)
			return app->lock_fd;
		helper_enter_folder(&app->netmap, SANDBOX_LB, outputs);
	}
	err = lb_follow(app, msg);
	if (err == 0 && !app->options.netmap)
		err = find_closed_port(app, msg);
	if (err == 0 && !app->options.netmap && old > 0)
		(void)kill(old, SIGTERM);	/* it may have ended already */
	for (struct map_entry *e = map_first(&app->inherited); e; e = map_next(e))
		close((int)(intptr_t)e->value);
	map_done(&app->inherited);
	/* From now on, SO_PEERCRED names this process to the next lb, with the user that it has
	 * before confine_lb. */
	if (err == 0 && app->control.listener)
		listen(((struct lb_listener *)app->control.listener)->watch.fd, SOCK_BACKLOG);
	else if (err == 0)
		log_printf(LOG_WARNING, "lb: another process has the control socket: no hand-over");
	app->is_serving = 1;
	if (app->options.netmap || app->options.config || app->options.certificate.count)
		lb_start_signer(app);
	if (app->options.config || app->lb.router.names.count)
		lb_start_finder(app);
	if (app->options.netmap || app->options.config || app->lb.router.has_guards)
		lb_start_checker(app);
	confine_lb(app);
	lb_confine_checker(app);
	lb_confine_finder(app);
	lb_confine_signer(app);
	return err;
}

/* The end of the process closes everything that is still open. */
static struct lb_app *the_app;

/* Scripts may give every command the API's address as --host. lb does not need it, and no HTTP host
 * has such a name. */
static void drop_api_hosts(struct strings *hosts)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < hosts->count; i++) {
		struct slice text = slice_of(hosts->items[i]);

		if (!slice_has_prefix(text, "unix://") && !slice_has_prefix(text, "tcp://") &&
		    !slice_has_prefix(text, "ssh://") && !slice_has_prefix(text, "/"))
			hosts->items[n++] = hosts->items[i];
	}
	hosts->count = n;
}

static int run_lb(struct cli *cli)
{
	struct lb_app *app = the_app = mem_new(sizeof(*app));
	struct errmsg msg = { "" };
	pid_t keeper = 1;

	app->pid = getpid();
	app->options = *(const struct lb_settings *)cli->options;
	drop_api_hosts(&app->options.host);
	if (lb_configure(app, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (app->options.acme_dir)
		keeper = spawn_fork(&(struct spawn_copy){ .death_signal = SIGTERM }, &msg);
	if (keeper < 0)
		log_printf(LOG_ERROR, "acme: no certificates are ordered: %s", msg.text);
	if (keeper == 0) {
		(void)lb_keep_certificates(app, NULL, &msg);	/* always an error */
		return cli_failed(cli, &msg);
	}
	if (start_lb_app(app, cli, &msg) < 0 || loop_run(&app->loop, &msg) < 0)
		return cli_failed(cli, &msg);
	lb_end_log(app);
	return 0;
}

static int run_lb_export(struct cli *cli)
{
	struct lb_app *app = the_app = mem_new(sizeof(*app));
	struct errmsg msg = { "" };
	int is_nginx = strcmp(cli->args[0], "nginx") == 0;

	app->options = *(const struct lb_settings *)cli->options;
	if (!app->options.config && !app->options.backend.count && !app->options.netmap)
		app->options.netmap = "/run/swarmbox/netmap.json";
	if (!is_nginx && strcmp(cli->args[0], "haproxy") != 0)
		return cli_usage(cli, "\"%s\" is neither haproxy nor nginx", cli->args[0]);
	if (lb_configure(app, &msg) < 0)
		return cli_failed(cli, &msg);
	if (app->options.netmap)
		lb_choose_whole_netmap(app);
	if (app->options.netmap && helper_read(&app->netmap, &msg) < 0)
		return cli_failed(cli, &msg);
	lb_settle(&app->lb, NULL);
	lb_find_names(app);
	if (!app->lb.router.pools.count)
		return cli_fail(cli, "no routes: give a service the label swarmbox.http.host");
	buf_init(&app->out, LB_TEXT_MAX);
	for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e)) {
		const struct lb_pool *p = e->value;
		const struct lb_settings *s = &p->route->set;

		if (p->guard && !foreign_is_faithful(p->route))
			return cli_fail(cli, "route %s has access rules, and conditions that "
					"cannot be exported: other routes would get its "
					"requests", s->name);
		if (s->passthrough > 0)
			buf_printf(&app->out, "# %s: \"passthrough\" is not exported\n", s->name);
	}
	(is_nginx ? foreign_nginx : foreign_haproxy)(&app->lb.router, cli->arena, &app->out);
	cli_write(cli, CLI_OUT, &app->out);
	return 0;
}

static int run_lb_top(struct cli *cli)
{
	return traffic_show(cli, lb_ask_all);
}

const struct command lb_commands[] = {
	{ .name = "run",
	  .summary = "Balance requests; 'swarmbox lb OPTIONS' does the same",
	  .example = "--listen :80 --backend 10.0.0.1:80 --backend 10.0.0.2:80",
	  .arguments = "",
	  .options = route_options,
	  .size = sizeof(struct lb_settings),
	  .run = run_lb,
	  .alone = 1 },
	{ .name = "top",
	  .summary = "Show the traffic of this host's routes",
	  .arguments = "",
	  .options = traffic_options,
	  .size = sizeof(struct traffic_options),
	  .run = run_lb_top,
	  .alone = 1 },
	{ .name = "export",
	  .summary = "Print the routes for another load balancer",
	  .arguments = "haproxy|nginx",
	  .options = route_options,
	  .size = sizeof(struct lb_settings),
	  .run = run_lb_export,
	  .args_min = 1,
	  .args_max = 1,
	  .alone = 1 },
	{ .name = "float",
	  .summary = "Share a floating address with other hosts (VRRP)",
	  .arguments = "ADDRESS",
	  .options = lb_float_options,
	  .size = sizeof(struct lb_float_options),
	  .run = lb_float,
	  .args_min = 1,
	  .args_max = 1,
	  .alone = 1 },
	{ .name = NULL },
};

/* `swarmbox lb OPTIONS` means `swarmbox lb run OPTIONS`. */
int lb_main(int argc, char **argv)
{
	struct command run[2] = { lb_commands[0] };
	struct applet applet = { .name = "lb", .summary = "Balance HTTP, TCP and UDP",
				 .commands = lb_commands };

	run->name = "";
	run->alone = 0;		/* it accepts -H, see drop_api_hosts */
	if (argc > 1 && argv[1][0] == '-' && strcmp(argv[1], "--help") != 0)
		applet.commands = run;
	return cli_main(&applet, argc, argv);
}
