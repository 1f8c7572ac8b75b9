/* `swarmbox tunnel`: passes packets between a TUN device and other nodes (tunnel.h), or lets the
 * kernel do that. */
#include "applets/tunnel/main.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/cli/helper_options.h"
#include "net/tunnel_rules.h"
#include "applets/tunnel/main_kernel.h"
#include "applets/tunnel/tunnel.h"
#include "codec/base64.h"
#include "crypt/seal.h"
#include "io/entropy.h"
#include "io/helper.h"
#include "io/log.h"
#include "io/netlink.h"
#include "io/sock.h"
#include "net/device.h"

enum {
	BATCH = 64,			/* packets read or sent at once */
	SOCKET_BUFFER = 4 << 20,	/* datagrams that wait while the process does not run */
	ROTATE_MS = 12 * 3600 * 1000,
};

struct tunnel_app {
	struct loop loop;
	struct tunnel tunnel;
	struct kernel_tunnel kernel;	/* type 0: `tunnel` passes the packets on */
	struct helper_netmap netmap;
	int lock_fd;
	uint32_t address;		/* in the tunnel; 0: not set yet */
	uint32_t nearby;		/* this host's own address at the start; 0: not known */
	struct loop_watch device, wire;
	struct loop_timer tick, rotate;
	/* datagrams to send: */
	unsigned count;
	struct mmsghdr messages[BATCH];
	struct iovec parts[BATCH];
	struct sockaddr_in to[BATCH];
	uint8_t out[BATCH][TUNNEL_DATAGRAM_MAX];
	uint8_t in[BATCH][TUNNEL_DATAGRAM_MAX];
};

/* ---- packets ---- */

static void flush_datagrams(struct tunnel_app *app)
{
	sock_send_batch(app->wire.fd, app->messages, app->count);
	app->count = 0;
}

static void queue_datagram(void *context, struct tunnel_endpoint to, const void *datagram, size_t n)
{
	struct tunnel_app *app = context;
	unsigned i = app->count;

	memcpy(app->out[i], datagram, n);
	app->to[i] = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(to.port),
					   .sin_addr.s_addr = htonl(to.address) };
	app->parts[i] = (struct iovec){ app->out[i], n };
	app->messages[i].msg_hdr = (struct msghdr){
		.msg_name = &app->to[i], .msg_namelen = sizeof(app->to[i]),
		.msg_iov = &app->parts[i], .msg_iovlen = 1 };
	if (++app->count == BATCH)
		flush_datagrams(app);
}

static void write_packet(void *context, const void *packet, size_t n)
{
	struct tunnel_app *app = context;

	(void)!write(app->device.fd, packet, n);	/* a full queue drops it */
}

static void on_device(struct loop_watch *w, uint32_t events)
{
	struct tunnel_app *app = w->context;
	uint64_t now_ms = loop_now_ms(&app->loop);

	(void)events;
	for (int i = 0; i < BATCH; i++) {
		ssize_t n = read(w->fd, app->in[0], sizeof(app->in[0]));

		if (n < 0 && errno == EBADFD)	/* removed: the next process creates it again */
			loop_stop(&app->loop);
		if (n <= 0)
			break;
		tunnel_transmit(&app->tunnel, (struct slice){ (char *)app->in[0], (size_t)n },
				now_ms);
	}
}

static void on_wire(struct loop_watch *w, uint32_t events)
{
	struct tunnel_app *app = w->context;
	uint64_t now_ms = loop_now_ms(&app->loop);
	struct mmsghdr messages[BATCH];
	struct sockaddr_in from[BATCH];
	struct iovec parts[BATCH];
	int n;

	(void)events;
	for (int i = 0; i < BATCH; i++) {
		parts[i] = (struct iovec){ app->in[i], sizeof(app->in[i]) };
		messages[i].msg_hdr = (struct msghdr){
			.msg_name = &from[i], .msg_namelen = sizeof(from[i]),
			.msg_iov = &parts[i], .msg_iovlen = 1 };
	}
	n = recvmmsg(w->fd, messages, BATCH, MSG_DONTWAIT, NULL);
	for (int i = 0; i < n; i++) {
		struct tunnel_endpoint sender = { ntohl(from[i].sin_addr.s_addr),
						  ntohs(from[i].sin_port) };

		tunnel_receive(&app->tunnel, sender,
			       (struct slice){ (char *)app->in[i], messages[i].msg_len }, now_ms);
	}
}

static void on_tick(struct loop_timer *timer)
{
	struct tunnel_app *app = timer->context;

	tunnel_tick(&app->tunnel, loop_now_ms(&app->loop));
}

static void before_tunnel_sleeps(void *context)
{
	struct tunnel_app *app = context;

	flush_datagrams(app);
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

static void on_rotate(struct loop_timer *timer)
{
	struct tunnel_app *app = timer->context;

	tunnel_rotate(&app->tunnel);
	publish_key(app);
	log_printf(LOG_INFO, "tunnel: new key");
	loop_timer_set(&app->loop, &app->rotate, loop_now_ms(&app->loop) + ROTATE_MS);
}

static void take_tunnel_record(void *context, const struct netmap *record)
{
	struct tunnel_app *app = context;
	uint64_t now_ms = loop_now_ms(&app->loop);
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
	is_behind_nat = app->tunnel.listed &&
			(app->tunnel.listed == netmap_tunnel_address(record->node) ||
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

/* Returns the descriptor of a new TUN device, or an error with msg. */
static int open_tun(struct errmsg *msg)
{
	struct ifreq request = { .ifr_name = TUNNEL_INTERFACE, .ifr_flags = IFF_TUN | IFF_NO_PI };
	int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errmsg_set(msg, ERR_IO, "/dev/net/tun: %s", strerror(errno));
	if (ioctl(fd, TUNSETIFF, &request) == 0)
		return fd;
	errmsg_set(msg, ERR_IO, "cannot create the interface %s: %s", TUNNEL_INTERFACE,
		   strerror(errno));
	close(fd);
	return ERR_IO;
}

static int open_socket_and_tun(struct tunnel_app *app, struct errmsg *msg)
{
	int fd = sock_bind_udp(0, TUNNEL_PORT, msg), size = SOCKET_BUFFER;
	int fragment = IP_PMTUDISC_DONT;

	if (fd < 0)
		return errmsg_prefix(msg, fd, "UDP port %d", TUNNEL_PORT);
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
	/* Networks with a small MTU get fragments instead of nothing. */
	(void)setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &fragment, sizeof(fragment));
	app->wire = (struct loop_watch){ .call = on_wire, .context = app };
	if (loop_watch(&app->loop, &app->wire, fd, EPOLLIN) < 0)
		return errmsg_set(msg, ERR_IO, "cannot watch its socket");
	fd = open_tun(msg);
	if (fd < 0)
		return fd;
	app->device = (struct loop_watch){ .call = on_device, .context = app };
	if (loop_watch(&app->loop, &app->device, fd, EPOLLIN) < 0)
		return errmsg_set(msg, ERR_IO, "cannot watch its interface");
	return 0;
}

static void on_tunnel_signal(void *context, int signal)
{
	struct tunnel_app *app = context;

	if (signal == SIGHUP)
		on_rotate(&app->rotate);
	else
		loop_stop(&app->loop);
}

/* Uses the kernel's WireGuard if there is one. */
static void init_tunnel(struct tunnel_app *app)
{
	struct errmsg why = { { 0 } };

	app->tunnel.random = entropy_fill;
	if (kernel_tunnel_open(&app->kernel, &why) == 0) {
		app->tunnel.tell = kernel_tunnel_peer;
		app->tunnel.context = &app->kernel;
	} else {
		log_printf(LOG_INFO, "tunnel: encrypts by itself, as the kernel's WireGuard cannot "
			   "be used: %s", why.text);
		app->tunnel.send = queue_datagram;
		app->tunnel.deliver = write_packet;
		app->tunnel.context = app;
	}
	tunnel_init(&app->tunnel);
	app->tick = (struct loop_timer){ .call = on_tick, .context = app };
	app->rotate = (struct loop_timer){ .call = on_rotate, .context = app };
	loop_timer_set(&app->loop, &app->rotate, loop_now_ms(&app->loop) + ROTATE_MS);
	loop_before_sleep(&app->loop, before_tunnel_sleeps, app);
}

/* Reads the netmap, which names this node, and follows it. */
static int follow_netmap(struct tunnel_app *app, struct errmsg *msg)
{
	static const char *const outputs[] = { ".key", NULL };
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

/* The firewall's rules come before the interface, because the worker creates VXLAN devices as soon
 * as that exists. */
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
	err = set_firewall(msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "firewall");
	init_tunnel(app);
	app->nearby = sock_own_address(ADDRESS_ANYWHERE);	/* later this process may not ask */
	err = follow_netmap(app, msg);
	if (err == 0 && !app->kernel.type)
		err = open_socket_and_tun(app, msg);
	if (err == 0)
		err = set_address(app, msg);
	if (err < 0)
		return err;
	publish_key(app);
	helper_confine(&app->netmap, SANDBOX_SERVE | (app->kernel.type ? SANDBOX_INTERFACES : 0));
	return 0;
}

const struct command tunnel_commands[] = {
	{ .name = "", .summary = "Encrypt the packets between nodes", .arguments = "",
	  .options = helper_options, .size = sizeof(struct helper_options) },
	{ .name = NULL },
};

/* Parses the arguments. Returns the path of the netmap, or NULL with the exit status if there is
 * nothing else to do. */
static const char *parse_netmap_option(struct arena *a, int argc, char **argv, int *status)
{
	struct option_result r = { 0 };
	struct errmsg msg = { { 0 } };
	const struct helper_options *given;
	struct buf help;
	int err = option_parse(tunnel_commands, a, argc, argv, &r, &msg);

	if (err == 0 && r.help) {
		buf_init(&help, 4096);
		option_help(tunnel_commands, "swarmbox tunnel", &help);
		*status = fputs(buf_str(&help), stdout) < 0;
		buf_done(&help);
		return NULL;
	}
	given = r.values;
	if (err == 0 && given->netmap)
		return given->netmap;
	fprintf(stderr, "swarmbox: tunnel: %s\n", err < 0 ? msg.text : "--netmap FILE is needed");
	*status = 125;
	return NULL;
}

int tunnel_main(int argc, char **argv)
{
	static struct tunnel_app app;
	struct errmsg msg = { { 0 } };
	struct arena arena;
	int err = 0;

	arena_init(&arena);
	app.netmap.path = parse_netmap_option(&arena, argc, argv, &err);
	if (!app.netmap.path) {
		arena_done(&arena);
		return err;
	}
	seal_init();
	err = start_tunnel(&app, &msg);
	if (err == 0)
		err = loop_run(&app.loop, &msg);
	if (err < 0)
		fprintf(stderr, "swarmbox: tunnel: %s\n", msg.text);
	/* The interface must be gone before the next process gets the lock. */
	if (app.device.events)
		loop_close(&app.loop, &app.device);
	kernel_tunnel_close(&app.kernel);
	arena_done(&arena);
	return err < 0;
}
