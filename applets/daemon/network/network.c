/* The node's network: passes changes of its interfaces to the worker, and the worker's messages to
 * the kernel, lb and dns. Implements the network part of network.h. */
#include <errno.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/adverts.h"
#include "applets/daemon/host/child_output.h"
#include "applets/daemon/host/check.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/ports/ports.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/working/working.h"
#include "applets/worker/network/data_plane.h"
#include "applets/lib/net/announcement.h"
#include "applets/daemon/working/dns_settings.h"
#include "applets/daemon/working/task_files.h"
#include "applets/lib/routes/redact.h"
#include "base/timefmt.h"
#include "io/file.h"
#include "applets/lib/io/helper.h"
#include "applets/lib/io/host_root.h"
#include "io/log.h"
#include "io/spawn.h"

#define NETMAP_LINES ".lines"	/* the suffix of the file to which the netmap's name leads */

static void on_link_news(void *context, struct slice messages)
{
	struct daemon_network *n = context;
	struct event ev = { .kind = EVENT_LINKS, .links = { messages } };

	daemon_deliver(n->queue, WORKER, &ev);
}

static void on_connected(void *context, const struct event_connected *answer)
{
	struct daemon_network *n = context;
	struct event ev = { .kind = EVENT_CONNECTED, .connected = *answer };

	daemon_deliver(n->queue, WORKER, &ev);
}

static void on_ports_status(void *context, struct slice lines, int whole)
{
	struct daemon_network *n = context;
	struct event ev = { .kind = EVENT_PORTS_STATUS, .ports_status = { lines, whole } };

	daemon_deliver(n->queue, WORKER, &ev);
}

/* The worker reports the key to the managers. */
static void on_tunnel_key(void *context, struct slice lines, int whole)
{
	struct event look = { .kind = EVENT_TIMER };
	struct daemon_network *n = context;

	if (!whole)
		return;
	snprintf(n->tunnel_key, sizeof(n->tunnel_key), "%.*s", SLICE_ARGS(slice_trim(lines)));
	daemon_deliver(n->queue, WORKER, &look);
}

int network_init(struct daemon_network *n, struct errmsg *msg)
{
	int err;

	connections_init(&n->connections, n->loop, on_connected, n);
	n->helpers->lb.applet = "lb";
	n->helpers->lb.user = SANDBOX_LB;
	n->helpers->lb.status = on_ports_status;
	n->helpers->lb.status_suffix = ".status";
	n->helpers->lb.context = n;
	n->helpers->acme.applet = "acme";
	n->helpers->acme.api_path = n->config->api_path;
	n->helpers->dns.applet = "dns";
	n->helpers->tunnel.applet = "tunnel";
	n->helpers->tunnel.user = SANDBOX_TUNNEL;
	n->helpers->tunnel.status = on_tunnel_key;
	n->helpers->tunnel.status_suffix = ".key";
	n->helpers->tunnel.context = n;
	err = helper_process_init(&n->helpers->lb, n->loop, n->config->run_dir, msg);
	if (err == 0)
		err = helper_process_init(&n->helpers->acme, n->loop, n->config->run_dir, msg);
	if (err == 0)
		err = helper_process_init(&n->helpers->dns, n->loop, n->config->run_dir, msg);
	return err < 0 ? err :
			 helper_process_init(&n->helpers->tunnel, n->loop, n->config->run_dir, msg);
}

void network_wipe(struct daemon_network *n)
{
	char netmap[HELPER_PATH_MAX], status[HELPER_PATH_MAX];

	/* Each of these files may not exist. */
	snprintf(netmap, sizeof(netmap), "%s/netmap.json", n->config->run_dir);
	(void)unlink(netmap);
	(void)helper_share(netmap, "lb", NULL);
	(void)helper_share(netmap, "tunnel", NULL);
	helper_own_path(netmap, "lb", NETMAP_LINES, status);
	(void)unlink(status);
	helper_own_path(netmap, "tunnel", NETMAP_LINES, status);
	(void)unlink(status);
	snprintf(status, sizeof(status), "%s/netmap.json" NETMAP_LINES, n->config->run_dir);
	(void)unlink(status);
	helper_own_path(netmap, "lb", ".status", status);
	(void)unlink(status);
	snprintf(status, sizeof(status), "%s/netmap.json.status", n->config->run_dir);
	(void)unlink(status);
	task_files_remove_shared(netmap);
}

void network_tell_of_engine(struct daemon_network *n)
{
	struct event ev = { .kind = EVENT_FIREWALL,
			    .firewall = dns_settings_firewall(n->config->run_dir) };

	daemon_deliver(n->queue, WORKER, &ev);
}

void network_start(struct daemon_network *n)
{
	struct errmsg msg = { { 0 } };

	network_tell_of_engine(n);	/* before the interfaces, and so before the first rules */
	task_files_start_shared(n->helpers->lb.netmap, n->config->engine_path);
	/* The previous daemon may be of a version that gave lb no keyring of its own. */
	if (task_files_share_keyring(n->config->run_dir, n->helpers->lb.netmap, &msg) < 0)
		log_printf(LOG_ERROR, "lb gets no certificates: %s", msg.text);
	helper_process_start(&n->helpers->lb);
	helper_process_start(&n->helpers->dns);
	network_resume_tunnel(n);
	n->links_watch.call = on_link_news;
	n->links_watch.context = n;
	if (netlink_watch_start(&n->links_watch, n->loop, &msg) < 0)
		log_printf(LOG_WARNING, "containers cannot reach other nodes: %s", msg.text);
}

void network_tell(struct daemon_network *n, const struct effect_network *x)
{
	struct event ev = { .kind = EVENT_NETWORK_DONE,
			    .network_done = { .family = x->family, .is_guard = x->is_guard } };
	struct errmsg msg = { { 0 } };
	int err = x->family == NETLINK_RULES ?
		netlink_send_kept(&n->rules_fd, NETLINK_RULES, x->messages, &msg) :
		netlink_send((enum netlink_family)x->family, x->messages, &msg);

	if (err < 0)
		ev.network_done.why = slice_of(msg.text);
	daemon_deliver(n->queue, WORKER, &ev);
}

void network_announce(const struct effect_announce *x)
{
	const struct sockaddr_ll lan = { .sll_family = AF_PACKET, .sll_ifindex = x->link };
	uint8_t bytes[ANNOUNCEMENT_FRAME_MAX];
	struct mac mac;

	memcpy(mac.bytes, x->mac, sizeof(mac.bytes));
	const struct slice frame = announcement_build(mac, x->address, bytes);
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 ||
	    sendto(fd, frame.data, frame.len, 0, (const struct sockaddr *)&lan, sizeof(lan)) < 0)
		log_printf(LOG_WARNING, "cannot announce a task's address in its LAN: %s",
			   strerror(errno));
	if (fd >= 0)
		close(fd);
}

int network_start_program(struct daemon_network *n, struct loop_child *child, const char *path,
			  const char *const *argv, int out)
{
	const int streams[] = { SPAWN_OURS, out < 0 ? SPAWN_NULL : out, SPAWN_NULL };
	const struct spawn_program program = { .path = path, .argv = argv, .streams = streams,
					       .closes_others = true, .loop = n->loop };
	struct errmsg msg = { { 0 } };
	pid_t pid = host_root_spawn(&program, &msg);

	if (pid < 0)
		log_printf(LOG_WARNING, "cannot run %s", msg.text);
	if (pid > 0)
		loop_child(n->loop, child, pid);
	return pid > 0;
}

void network_keyring(struct daemon_network *n, const struct effect_node *x)
{
	struct errmsg msg = { { 0 } };
	int changed = task_files_keyring(n->config->run_dir, x->keyring, &msg);

	if (changed >= 0)
		changed = task_files_share_keyring(n->config->run_dir, n->helpers->lb.netmap, &msg);
	if (changed < 0)
		log_printf(LOG_ERROR, "lb gets no certificates: %s", msg.text);
	if (changed > 0)
		helper_process_notify(&n->helpers->lb);
	if (x->acme)
		helper_process_start(&n->helpers->acme);
	else
		helper_process_stop(&n->helpers->acme);
}

static void follow_ipv6(struct daemon_network *n)
{
	const struct data_plane *plane = worker_plane(n->working->worker);

	if (plane->nodes.node)
		ports_set_ipv6(n->ports, plane->nodes.is_ipv6_open, plane->has_ipv6_peers);
	if (!n->keeps_routes && data_plane_has_ipv6_network(plane, 0)) {
		n->keeps_routes = true;
		adverts_keep(in_image_net_settings(), n->config->data_dir);
	}
}

static void answer_check(struct daemon_network *n, uint64_t id, struct slice lines, const char *why)
{
	struct event ev = { .kind = EVENT_CHECKED, .checked = { id, lines, slice_of(why), 0 } };

	daemon_deliver(n->queue, WORKER, &ev);
}

static void on_check_done(struct loop_child *c, int status)
{
	struct daemon_network *n = c->context;
	uint64_t id = n->check_id;
	struct buf lines;

	buf_init(&lines, DOCTOR_OUTPUT_MAX);
	if (child_output_end(n->check_output, &lines) < 0)
		status = -1;
	n->check_id = 0;
	answer_check(n, id, buf_slice(&lines), status == 0 ? "" : "the check failed");
	buf_done(&lines);
}

void network_check(struct daemon_network *n, const struct effect_check *x)
{
	const struct strings *managers = &n->config->node.contacts;
	const char *argv[DOCTOR_MANAGERS_MAX + 6] = { "swarmbox", "doctor", DOCTOR_OF_DAEMON,
						      n->helpers->lb.netmap, x->tasks };

	for (uint32_t i = 0; i < managers->count && i < DOCTOR_MANAGERS_MAX; i++)
		argv[5 + i] = managers->items[i];
	if (n->check_id) {
		answer_check(n, x->id, SLICE(""), "another check is running");
		return;
	}
	n->check_id = x->id;
	n->check_output = child_output_open();
	n->check.call = on_check_done;
	n->check.context = n;
	if (!network_start_program(n, &n->check, SPAWN_SELF, argv, n->check_output))
		on_check_done(&n->check, -1);
}

/*
 * The netmap's name is a relative symbolic link. A daemon that starts, also of an older release,
 * links that name into the helpers' folders, where it then leads to each helper's own lines.
 * Readers watch the name, so each change renews the link.
 */
static int write_netmap_file(const char *path, struct slice lines, int append, struct errmsg *msg)
{
	char file[HELPER_PATH_MAX + sizeof(NETMAP_LINES)], fresh[sizeof(file)];

	snprintf(file, sizeof(file), "%s" NETMAP_LINES, path);
	snprintf(fresh, sizeof(fresh), "%s.tmp", path);
	int err = append ? file_append(file, lines, msg) :
			   file_write(file, lines, 0644, FILE_VOLATILE, msg);

	(void)unlink(fresh);	/* a crash may have left it */
	if (err == 0 && (symlink(strrchr(file, '/') + 1, fresh) < 0 || rename(fresh, path) < 0))
		return errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
	return err;
}

void network_publish(struct daemon_network *n, const struct effect_publish *x)
{
	struct event ev = { .kind = EVENT_PUBLISHED };
	char path[HELPER_PATH_MAX], whole[HELPER_PATH_MAX], tunnel[HELPER_PATH_MAX];
	struct errmsg msg = { { 0 } };
	struct buf public;

	snprintf(path, sizeof(path), "%s/%.*s", n->config->run_dir, SLICE_ARGS(x->name));
	helper_own_path(path, n->helpers->lb.applet, "", whole);
	helper_own_path(path, n->helpers->tunnel.applet, "", tunnel);
	buf_init(&public, x->body.len + HELPER_NETMAP_MAX);
	redact_netmap(x->body, &public);
	if (write_netmap_file(whole, x->body, x->append, &msg) < 0 ||
	    write_netmap_file(tunnel, buf_slice(&public), x->append, &msg) < 0 ||
	    write_netmap_file(path, buf_slice(&public), x->append, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	buf_done(&public);
	follow_ipv6(n);
	ev.published.why = slice_of(msg.text);
	daemon_deliver(n->queue, WORKER, &ev);
}

enum { COUNTERS_PATH_MAX = sizeof((struct helper_process){ 0 }.netmap) + sizeof(".stats") };

static void name_counters_file(const struct daemon_network *n, char path[COUNTERS_PATH_MAX])
{
	snprintf(path, COUNTERS_PATH_MAX, "%s.stats", n->helpers->lb.netmap);
}

void network_traffic(struct daemon_network *n)
{
	struct event ev = { .kind = EVENT_TRAFFIC };
	char path[COUNTERS_PATH_MAX];
	struct buf text;

	name_counters_file(n, path);
	buf_init(&text, JSON_TEXT_MAX);
	/* lb writes the file only after the first request. */
	if (file_read(path, JSON_TEXT_MAX, &text, NULL) == 0)
		ev.traffic.lines = buf_slice(&text);
	daemon_deliver(n->queue, WORKER, &ev);
	buf_done(&text);
}

void network_follow_traffic(struct daemon_network *n)
{
	char path[COUNTERS_PATH_MAX];
	struct stat file;
	int64_t written_ns = -1;

	name_counters_file(n, path);
	if (stat(path, &file) == 0)
		written_ns = file.st_mtim.tv_sec * SECOND_NS + file.st_mtim.tv_nsec;
	if (written_ns != n->counters_ns)
		network_traffic(n);
	n->counters_ns = written_ns;
}

static void on_silent_peers(void *context, struct slice silent)
{
	struct daemon_network *n = context;
	struct event ev = { .kind = EVENT_SILENT, .silent = { silent } };

	daemon_deliver(n->queue, WORKER, &ev);
}

void network_probe(struct daemon_network *n, const struct effect_probe *x)
{
	struct errmsg msg = { { 0 } };

	n->probe.call = on_silent_peers;
	n->probe.context = n;
	n->probe.plane = worker_plane(n->working->worker);
	if (probe_set(&n->probe, n->loop, x->peers, x->count, &msg) < 0)
		log_printf(LOG_WARNING, "silent nodes get connections until the managers notice "
			   "them: %s", msg.text);
}

void network_done(struct daemon_network *n)
{
	netlink_watch_stop(&n->links_watch);
	if (n->rules_fd > 0)
		close(n->rules_fd);
	n->rules_fd = 0;
	connections_done(&n->connections);
	probe_stop(&n->probe);
}
