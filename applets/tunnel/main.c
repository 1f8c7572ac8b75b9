/* `swarmbox tunnel`: passes packets between a TUN device and other nodes (tunnel.h), or lets the
 * kernel do that. */
#include "applets/tunnel/main.h"
#include <net/if.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/clock.h"
#include "io/output.h"
#include "applets/lib/net/tunnel_rules.h"
#include "applets/tunnel/main_kernel.h"
#include "applets/tunnel/main_packets.h"
#include "codec/base64.h"
#include "crypt/seal.h"
#include "io/entropy.h"
#include "applets/lib/io/helper.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"
#include "applets/lib/io/netlink.h"
#include "io/sock.h"
#include "applets/lib/net/device.h"

enum {
	ATTEMPT_MS = 2000,	/* between two attempts to get an interface */
	SAVED_MAX = NETMAP_NODES_MAX * TUNNEL_SAVED_BYTES,
};

#define ENDPOINTS_SUFFIX ".endpoints"

struct tunnel_options {
	const char *netmap;
	int key_stdin;
};

struct tunnel_app {
	struct loop loop;
	struct tunnel tunnel;
	struct kernel_tunnel kernel;	/* type 0: `tunnel` passes the packets on */
	struct helper_netmap netmap;
	int lock_fd;
	uint32_t address;		/* in the tunnel; 0: not set yet */
	uint32_t nearby;		/* this host's own address at the start; 0: not known */
	int is_running;			/* it has its interface */
	int err;			/* why the process has stopped, */
	struct errmsg why;		/* and in words */
	struct loop_timer tick, attempt, review;
	struct noise_key secrets[2];	/* for tunnel_init */
	struct buf saved;		/* the file of the peers' endpoints */
	struct packets packets;
};

/* ---- the next process ---- */

/* Without the file, a node behind NAT is reached only after its next handshake. */
static void save_endpoints(struct tunnel_app *app)
{
	char path[FILE_PATH_MAX];
	struct buf now;

	buf_init(&now, SAVED_MAX);
	tunnel_save_endpoints(&app->tunnel, &now);
	snprintf(path, sizeof(path), "%s" ENDPOINTS_SUFFIX, app->netmap.path);
	if (!slice_equal(buf_slice(&now), buf_slice(&app->saved)))
		(void)file_write(path, buf_slice(&now), 0600, FILE_VOLATILE, NULL);
	buf_done(&app->saved);
	app->saved = now;
}

static void save_last_endpoints(struct tunnel_app *app)
{
	if (app->kernel.type)
		kernel_tunnel_count(&app->kernel, &app->tunnel);
	save_endpoints(app);
}

static void resume_sessions(struct tunnel_app *app)
{
	char path[FILE_PATH_MAX];

	buf_init(&app->saved, SAVED_MAX);
	snprintf(path, sizeof(path), "%s" ENDPOINTS_SUFFIX, app->netmap.path);
	(void)file_read(path, SAVED_MAX, &app->saved, NULL);	/* a boot removes it */
	tunnel_resume(&app->tunnel, buf_slice(&app->saved), loop_now_ms(&app->loop));
	if (app->kernel.type)
		kernel_tunnel_apply(&app->kernel, &app->tunnel.identity);
}

/* ---- time ---- */

/* The key outlives this process, so handshakes need the wall clock. */
static void follow_wall_clock(struct tunnel *t)
{
	const int64_t epoch_ms = clock_wall_ns() / 1000000 - (int64_t)clock_now_ms();

	if (epoch_ms > (int64_t)t->epoch_ms)
		t->epoch_ms = (uint64_t)epoch_ms;
}

static void note_peer(const char *node_id, int is_silent)
{
	if (!is_silent)
		(void)helper_problem_clear(PROBLEM_HANDSHAKE, node_id);
	else if (helper_problem_set(PROBLEM_HANDSHAKE, node_id, NULL))
		log_printf(LOG_WARNING, "tunnel: node %s does not answer", node_id);
}

static void on_review(struct loop_timer *timer)
{
	struct tunnel_app *app = timer->context;

	if (app->kernel.type)
		kernel_tunnel_count(&app->kernel, &app->tunnel);
	tunnel_review(&app->tunnel);
	if (app->kernel.type)
		kernel_tunnel_apply(&app->kernel, &app->tunnel.identity);
	save_endpoints(app);
	follow_wall_clock(&app->tunnel);
	loop_timer_set(&app->loop, timer, loop_now_ms(&app->loop) + TUNNEL_REVIEW_MS);
}

static void on_tick(struct loop_timer *timer)
{
	struct tunnel_app *app = timer->context;

	tunnel_tick(&app->tunnel, loop_now_ms(&app->loop));
}

static void before_tunnel_sleeps(void *context)
{
	struct tunnel_app *app = context;

	packets_flush(&app->packets);
	if (app->tunnel.next_ms != UINT64_MAX && app->tick.deadline_ms != app->tunnel.next_ms)
		loop_timer_set(&app->loop, &app->tick, app->tunnel.next_ms);
}

/* ---- keys and nodes ---- */

/* Tells the daemon the public key. */
static void publish_key(struct tunnel_app *app)
{
	char path[FILE_PATH_MAX], nearby[16];
	struct errmsg msg = { { 0 } };
	struct buf text;

	buf_init(&text, 128);
	base64_encode((struct slice){ (char *)app->tunnel.next.open.bytes, NOISE_KEY_LEN }, &text);
	if (app->tunnel.is_behind_nat && app->nearby) {
		ipv4_format(app->nearby, nearby);
		buf_printf(&text, "@%s", nearby);
	}
	buf_add_char(&text, '\n');
	snprintf(path, sizeof(path), "%s.key", app->netmap.path);
	if (file_write(path, buf_slice(&text), 0644, FILE_VOLATILE, &msg) < 0)
		log_printf(LOG_ERROR, "tunnel: %s", msg.text);
	buf_done(&text);
}

static void take_tunnel_record(void *context, const struct netmap *record)
{
	struct tunnel_app *app = context;
	uint64_t now_ms = loop_now_ms(&app->loop);
	struct errmsg why = { "" };
	int is_behind_nat, is_new;

	if (!record->node)
		return;
	/* This host has joined as another node, whose address and key a new process will have. */
	if (app->address && app->address != netmap_tunnel_address(record->node)) {
		loop_stop(&app->loop);
		return;
	}
	tunnel_nodes(&app->tunnel, record, now_ms);
	/* If the managers cannot tell this host's address from another's, they list the one in the
	 * tunnel. */
	is_behind_nat = ip_is_set(app->tunnel.listed) &&
			(ip_v4(app->tunnel.listed) == netmap_tunnel_address(record->node) ||
			 !sock_is_local(app->tunnel.listed));
	is_new = is_behind_nat != app->tunnel.is_behind_nat;
	tunnel_behind_nat(&app->tunnel, is_behind_nat, now_ms);
	if (is_new) {
		log_printf(LOG_INFO, is_behind_nat ?
			   "tunnel: this host is behind NAT: it keeps a connection to each node" :
			   "tunnel: other nodes can connect to this host");
		publish_key(app);
	}
	if (app->kernel.type)
		kernel_tunnel_apply(&app->kernel, &app->tunnel.identity);
	else if (app->tunnel.needs_ipv6 && packets_bind_ipv6(&app->packets, &why) < 0)
		(void)helper_problem_set(PROBLEM_IPV6_PORT, "2377/udp", why.text);
	else
		(void)helper_problem_clear(PROBLEM_IPV6_PORT, NULL);
}

static void ignore_end(void *context)
{
	(void)context;
}

/* ---- start ---- */

static int set_firewall(struct errmsg *msg)
{
	struct buf rules;

	buf_init(&rules, 16 * 1024);
	tunnel_rules_build(&rules);
	return netlink_send_buf(NETLINK_RULES, &rules, msg);
}

static int set_address(struct tunnel_app *app, struct errmsg *msg)
{
	struct device_address a = {
		(int)if_nametoindex(TUNNEL_INTERFACE), TUNNEL_MTU,
		netmap_tunnel_address(app->netmap.node), NETMAP_TUNNEL_BITS,
	};
	struct buf out;

	app->address = a.address;
	buf_init(&out, 1024);
	device_set_address(&out, &a);
	return netlink_send_buf(NETLINK_LINKS, &out, msg);
}

static void on_tunnel_signal(void *context, int signal)
{
	struct tunnel_app *app = context;

	if (signal != SIGHUP)
		loop_stop(&app->loop);
}

/* Uses the kernel's WireGuard if there is one. The firewall's rules come before the interface,
 * because the worker creates VXLAN devices as soon as that exists. */
static int open_interface(struct tunnel_app *app, struct errmsg *msg)
{
	struct errmsg why = { { 0 } };
	int err = set_firewall(msg);

	if (err < 0)
		return errmsg_prefix(msg, err == ERR_DENIED ? err : ERR_IO, "firewall");
	if (kernel_tunnel_open(&app->kernel, &why) == 0) {
		app->tunnel.tell = kernel_tunnel_peer;
		app->tunnel.context = &app->kernel;
		return 0;
	}
	err = packets_open(&app->packets, &app->loop, &app->tunnel, msg);
	if (err == 0)
		log_printf(LOG_INFO, "tunnel: encrypts by itself, as the kernel's WireGuard cannot "
			   "be used: %s", why.text);
	return err;
}

/* Reports the result of open_interface. */
static void report_interface(int err, const struct errmsg *why)
{
	static const enum problem_kind kinds[] = { PROBLEM_TUN, PROBLEM_TUNNEL_RIGHTS,
						   PROBLEM_TUNNEL };
	enum problem_kind kind = kinds[err == ERR_NOT_FOUND ? 0 : err == ERR_DENIED ? 1 : 2];

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (err == 0 || kinds[i] != kind)
			(void)helper_problem_clear(kinds[i], NULL);
	}
	if (err < 0 && helper_problem_set(kind, NULL, kind == PROBLEM_TUN ? NULL : why->text))
		log_printf(LOG_ERROR, "tunnel: %s", why->text);
}

static void init_tunnel(struct tunnel_app *app)
{
	app->tunnel.random = entropy_fill;
	app->tunnel.note = note_peer;
	tunnel_init(&app->tunnel, &app->secrets[0], &app->secrets[1]);
	mem_wipe(app->secrets, sizeof(app->secrets));
	follow_wall_clock(&app->tunnel);
	app->tick = (struct loop_timer){ .call = on_tick, .context = app };
	app->review = (struct loop_timer){ .call = on_review, .context = app };
	loop_timer_set(&app->loop, &app->review, loop_now_ms(&app->loop) + TUNNEL_REVIEW_MS);
	loop_before_sleep(&app->loop, before_tunnel_sleeps, app);
}

/* Reads the netmap, which names this node, and follows it. */
static int follow_netmap(struct tunnel_app *app, struct errmsg *msg)
{
	static const char *const outputs[] = { ".key", ENDPOINTS_SUFFIX, NULL };
	int err;

	app->netmap.begin = app->netmap.end = ignore_end;
	app->netmap.take = take_tunnel_record;
	app->netmap.context = app;
	app->netmap.applet = "tunnel";
	app->netmap.only_nodes = 1;
	helper_enter_folder(&app->netmap, SANDBOX_TUNNEL, outputs);
	err = helper_follow(&app->netmap, &app->loop, msg);
	if (err == 0)
		err = helper_read(&app->netmap, msg);
	if (err == 0 && !app->netmap.node[0])
		err = errmsg_set(msg, ERR_NOT_FOUND, "the netmap does not name this node");
	return err;
}

/* The process stays while it lacks an interface, so that its problem stays, too. */
static void attempt_start(struct loop_timer *timer)
{
	struct tunnel_app *app = timer->context;
	struct errmsg why = { { 0 } };
	int err = open_interface(app, &why);

	report_interface(err, &why);
	if (err < 0) {
		loop_timer_set(&app->loop, timer, loop_now_ms(&app->loop) + ATTEMPT_MS);
		return;
	}
	init_tunnel(app);
	/* Later this process may not ask. */
	app->nearby = ip_v4(sock_own_address(ADDRESS_ANYWHERE));
	app->err = follow_netmap(app, &app->why);
	if (app->err == 0)
		app->err = set_address(app, &app->why);
	if (app->err < 0) {
		loop_stop(&app->loop);
		return;
	}
	publish_key(app);
	helper_confine(&app->netmap, SANDBOX_SERVE | (app->kernel.type ? SANDBOX_INTERFACES : 0));
	resume_sessions(app);
	app->is_running = 1;
}

static int start_tunnel(struct tunnel_app *app, struct errmsg *msg)
{
	int err = loop_init(&app->loop, msg);

	if (err == 0)
		err = loop_signals(&app->loop, on_tunnel_signal, app, msg);
	if (err < 0)
		return err;
	app->lock_fd = helper_take_over(app->netmap.path, "tunnel", msg);
	if (app->lock_fd < 0)
		return app->lock_fd;
	app->attempt = (struct loop_timer){ .call = attempt_start, .context = app };
	loop_timer_set(&app->loop, &app->attempt, loop_now_ms(&app->loop));
	return 0;
}

static int get_secret(struct tunnel_app *app, int is_on_stdin, struct errmsg *msg)
{
	if (!is_on_stdin) {
		entropy_fill(&app->secrets[0], sizeof(app->secrets[0]));
		app->secrets[1] = app->secrets[0];
		return 0;
	}
	if (pread(STDIN_FILENO, app->secrets, sizeof(app->secrets), 0) != 2 * NOISE_KEY_LEN)
		return errmsg_set(msg, ERR_INVALID, "--key-stdin needs a file of %d bytes as input",
				  2 * NOISE_KEY_LEN);
	return 0;
}

static const struct option tunnel_options[] = {
	{ "netmap", 0, OPTION_STRING, "file", NULL, "File with the nodes; reread when it changes",
	  offsetof(struct tunnel_options, netmap), NULL },
	{ "key-stdin", 0, OPTION_FLAG, NULL, NULL,
	  "Read the private key and the former key from the input",
	  offsetof(struct tunnel_options, key_stdin), NULL },
	{ .name = NULL },
};

const struct command tunnel_commands[] = {
	{ .name = "", .summary = "Encrypt the packets between nodes", .arguments = "",
	  .options = tunnel_options, .size = sizeof(struct tunnel_options) },
	{ .name = NULL },
};

/* Parses the arguments. Returns NULL with the exit status if there is nothing else to do. */
static const struct tunnel_options *parse_tunnel_options(struct arena *a, int argc, char **argv,
							 int *status)
{
	struct option_result r = { 0 };
	struct errmsg msg = { { 0 } };
	const struct tunnel_options *given;
	struct buf help;
	int err = option_parse(tunnel_commands, a, argc, argv, &r, &msg);

	if (err == 0 && r.help) {
		buf_init(&help, 4096);
		option_help(tunnel_commands, "swarmbox tunnel", &help);
		*status = output_printf(OUTPUT_OUT, "%s", buf_str(&help)) < 0;
		buf_done(&help);
		return NULL;
	}
	given = r.values;
	if (err == 0 && given->netmap)
		return given;
	output_printf(OUTPUT_ERR, "swarmbox: tunnel: %s\n",
		      err < 0 ? msg.text : "--netmap FILE is needed");
	*status = 125;
	return NULL;
}

int tunnel_main(int argc, char **argv)
{
	static struct tunnel_app app;
	const struct tunnel_options *given;
	struct arena arena;
	int err = 0;

	arena_init(&arena);
	given = parse_tunnel_options(&arena, argc, argv, &err);
	if (!given) {
		arena_done(&arena);
		return err;
	}
	app.netmap.path = given->netmap;
	seal_init();
	err = get_secret(&app, given->key_stdin == OPTION_YES, &app.why);
	if (err == 0)
		err = start_tunnel(&app, &app.why);
	if (err == 0)
		err = loop_run(&app.loop, &app.why);
	if (err == 0)
		err = app.err;
	if (err < 0)
		output_printf(OUTPUT_ERR, "swarmbox: tunnel: %s\n", app.why.text);
	if (app.is_running)
		save_last_endpoints(&app);
	buf_done(&app.saved);
	/* The interface must be gone before the next process gets the lock. */
	packets_close(&app.packets);
	kernel_tunnel_close(&app.kernel);
	arena_done(&arena);
	return err < 0;
}
