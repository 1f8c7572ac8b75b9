/* The node's network: passes changes of its interfaces to the worker, and the worker's messages to
 * the kernel, lb and dns. Implements the network part of private.h. */
#include "applets/daemon/private.h"
#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include "applets/daemon/doctor.h"
#include "net/tunnel_rules.h"
#include "applets/daemon/task_files.h"
#include "applets/spec/hidden.h"
#include "io/file.h"
#include "io/helper.h"
#include "io/host_root.h"
#include "io/log.h"
#include "io/spawn.h"

#define NETMAP_LINES ".lines"	/* the suffix of the file to which the netmap's name leads */

static void on_link_news(void *context, struct slice messages)
{
	struct event ev = { .kind = EVENT_LINKS, .links = { messages } };

	daemon_deliver(context, WORKER, &ev);
}

static void on_connected(void *context, const struct event_connected *answer)
{
	struct event ev = { .kind = EVENT_CONNECTED, .connected = *answer };

	daemon_deliver(context, WORKER, &ev);
}

static void on_ports_status(void *context, struct slice lines, int whole)
{
	struct event ev = { .kind = EVENT_PORTS_STATUS, .ports_status = { lines, whole } };

	daemon_deliver(context, WORKER, &ev);
}

/* The worker reports the key to the managers. */
static void on_tunnel_key(void *context, struct slice lines, int whole)
{
	struct event look = { .kind = EVENT_TIMER };
	struct daemon *d = context;

	if (!whole)
		return;
	snprintf(d->tunnel_key, sizeof(d->tunnel_key), "%.*s", SLICE_ARGS(slice_trim(lines)));
	daemon_deliver(d, WORKER, &look);
}

int network_init(struct daemon *d, struct errmsg *msg)
{
	int err;

	connections_init(&d->connections, &d->loop, on_connected, d);
	d->lb.applet = "lb";
	d->lb.user = SANDBOX_LB;
	d->lb.status = on_ports_status;
	d->lb.status_suffix = ".status";
	d->lb.context = d;
	d->acme.applet = "acme";
	d->acme.api_path = d->config->api_path;
	d->dns.applet = "dns";
	d->tunnel.applet = "tunnel";
	d->tunnel.user = SANDBOX_TUNNEL;
	d->tunnel.status = on_tunnel_key;
	d->tunnel.status_suffix = ".key";
	d->tunnel.context = d;
	err = helper_process_init(&d->lb, &d->loop, d->config->run_dir, msg);
	if (err == 0)
		err = helper_process_init(&d->acme, &d->loop, d->config->run_dir, msg);
	if (err == 0)
		err = helper_process_init(&d->dns, &d->loop, d->config->run_dir, msg);
	return err < 0 ? err : helper_process_init(&d->tunnel, &d->loop, d->config->run_dir, msg);
}

void network_stop_helpers(struct daemon *d)
{
	helper_process_stop(&d->lb);
	helper_process_stop(&d->acme);
	helper_process_stop(&d->dns);
	helper_process_stop(&d->tunnel);
}

void network_wipe(struct daemon *d)
{
	char netmap[HELPER_PATH_MAX], status[HELPER_PATH_MAX];

	/* Each of these files may not exist. */
	snprintf(netmap, sizeof(netmap), "%s/netmap.json", d->config->run_dir);
	(void)unlink(netmap);
	(void)helper_share(netmap, "lb", 0, NULL);
	(void)helper_share(netmap, "tunnel", 0, NULL);
	helper_own_path(netmap, "lb", NETMAP_LINES, status);
	(void)unlink(status);
	helper_own_path(netmap, "tunnel", NETMAP_LINES, status);
	(void)unlink(status);
	snprintf(status, sizeof(status), "%s/netmap.json" NETMAP_LINES, d->config->run_dir);
	(void)unlink(status);
	helper_own_path(netmap, "lb", ".status", status);
	(void)unlink(status);
	snprintf(status, sizeof(status), "%s/netmap.json.status", d->config->run_dir);
	(void)unlink(status);
	task_files_remove_shared(netmap);
}

void network_start(struct daemon *d)
{
	struct errmsg msg = { { 0 } };

	/* The previous daemon may be of a version that gave lb no keyring of its own. */
	if (task_files_share_keyring(d->config->run_dir, d->lb.netmap, &msg) < 0)
		log_printf(LOG_ERROR, "lb gets no certificates: %s", msg.text);
	helper_process_start(&d->lb);
	helper_process_start(&d->dns);
	d->links_watch.call = on_link_news;
	d->links_watch.context = d;
	if (netlink_watch_start(&d->links_watch, &d->loop, &msg) < 0)
		log_printf(LOG_WARNING, "containers cannot reach other nodes: %s", msg.text);
}

void network_tell(struct daemon *d, const struct effect_network *x)
{
	struct event ev = { .kind = EVENT_NETWORK_DONE, .network_done.family = x->family };
	struct errmsg msg = { { 0 } };
	int err = x->family == NETLINK_RULES ?
		netlink_send_kept(&d->rules_fd, NETLINK_RULES, x->messages, &msg) :
		netlink_send((enum netlink_family)x->family, x->messages, &msg);

	if (err < 0)
		ev.network_done.why = slice_of(msg.text);
	daemon_deliver(d, WORKER, &ev);
}

int network_start_program(struct daemon *d, struct loop_child *child, const char *path,
			  const char *const *argv, int out)
{
	const int streams[] = { SPAWN_OURS, out < 0 ? SPAWN_NULL : out, SPAWN_NULL };
	const struct spawn_program program = { .path = path, .argv = argv, .streams = streams,
					       .closes_others = true, .loop = &d->loop };
	struct errmsg msg = { { 0 } };
	pid_t pid = host_root_spawn(&program, &msg);

	if (pid < 0)
		log_printf(LOG_WARNING, "cannot run %s", msg.text);
	child->context = d;
	if (pid > 0)
		loop_child(&d->loop, child, pid);
	return pid > 0;
}

void network_keyring(struct daemon *d, const struct effect_node *x)
{
	struct errmsg msg = { { 0 } };
	int changed = task_files_keyring(d->config->run_dir, x->keyring, &msg);

	if (changed >= 0)
		changed = task_files_share_keyring(d->config->run_dir, d->lb.netmap, &msg);
	if (changed < 0)
		log_printf(LOG_ERROR, "lb gets no certificates: %s", msg.text);
	if (changed > 0)
		helper_process_notify(&d->lb);
	if (x->acme)
		helper_process_start(&d->acme);
	else
		helper_process_stop(&d->acme);
}

void network_tunnel(struct daemon *d, int is_needed)
{
	struct buf rules;

	if (is_needed) {
		helper_process_start(&d->tunnel);
		return;
	}
	/* The process has no right to remove its rules. If the kernel has no nftables, there are
	 * none. */
	helper_process_stop(&d->tunnel);
	buf_init(&rules, 4096);
	tunnel_rules_remove(&rules);
	(void)netlink_send_buf(NETLINK_RULES, &rules, NULL);
}

static void answer_check(struct daemon *d, uint64_t id, struct slice lines, const char *why)
{
	struct event ev = { .kind = EVENT_CHECKED, .checked = { id, lines, slice_of(why), 0 } };

	daemon_deliver(d, WORKER, &ev);
}

static void on_check_done(struct loop_child *c, int status)
{
	struct daemon *d = c->context;
	uint64_t id = d->check_id;
	struct buf lines;
	char path[32];

	buf_init(&lines, DOCTOR_OUTPUT_MAX);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", d->check_output);
	if (file_read(path, DOCTOR_OUTPUT_MAX, &lines, NULL) < 0)
		status = -1;
	close(d->check_output);
	d->check_id = 0;
	answer_check(d, id, buf_slice(&lines), status == 0 ? "" : "the check failed");
	buf_done(&lines);
}

void network_check(struct daemon *d, const struct effect_check *x)
{
	const struct strings *managers = &d->config->node.contacts;
	const char *argv[DOCTOR_MANAGERS_MAX + 6] = { "swarmbox", "doctor", DOCTOR_OF_DAEMON,
						      d->lb.netmap, x->tasks };

	for (uint32_t i = 0; i < managers->count && i < DOCTOR_MANAGERS_MAX; i++)
		argv[5 + i] = managers->items[i];
	if (d->check_id) {
		answer_check(d, x->id, SLICE(""), "another check is running");
		return;
	}
	d->check_id = x->id;
	d->check_output = memfd_create("check", MFD_CLOEXEC);
	d->check.call = on_check_done;
	if (!network_start_program(d, &d->check, SPAWN_SELF, argv, d->check_output))
		on_check_done(&d->check, -1);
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

/* Every user may read the netmap, as dns must. Only lb's folder has all routes. */
void network_publish(struct daemon *d, const struct effect_publish *x)
{
	struct event ev = { .kind = EVENT_PUBLISHED };
	char path[HELPER_PATH_MAX], whole[HELPER_PATH_MAX], tunnel[HELPER_PATH_MAX];
	struct errmsg msg = { { 0 } };
	struct buf public;

	snprintf(path, sizeof(path), "%s/%.*s", d->config->run_dir, SLICE_ARGS(x->name));
	helper_own_path(path, d->lb.applet, "", whole);
	helper_own_path(path, d->tunnel.applet, "", tunnel);
	buf_init(&public, x->body.len + HELPER_NETMAP_MAX);
	hidden_netmap(x->body, &public);
	if (write_netmap_file(whole, x->body, x->append, &msg) < 0 ||
	    write_netmap_file(tunnel, buf_slice(&public), x->append, &msg) < 0 ||
	    write_netmap_file(path, buf_slice(&public), x->append, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	buf_done(&public);
	families_follow(d);
	ev.published.why = slice_of(msg.text);
	daemon_deliver(d, WORKER, &ev);
}

void network_traffic(struct daemon *d)
{
	struct event ev = { .kind = EVENT_TRAFFIC };
	char path[sizeof(d->lb.netmap) + sizeof(".stats")];
	struct buf text;

	snprintf(path, sizeof(path), "%s.stats", d->lb.netmap);
	buf_init(&text, JSON_TEXT_MAX);
	/* lb writes the file only after the first request. */
	if (file_read(path, JSON_TEXT_MAX, &text, NULL) == 0)
		ev.traffic.lines = buf_slice(&text);
	daemon_deliver(d, WORKER, &ev);
	buf_done(&text);
}

static void on_silent_peers(void *context, struct slice silent)
{
	struct event ev = { .kind = EVENT_SILENT, .silent = { silent } };

	daemon_deliver(context, WORKER, &ev);
}

void network_probe(struct daemon *d, const struct effect_probe *x)
{
	struct errmsg msg = { { 0 } };

	d->probe.call = on_silent_peers;
	d->probe.context = d;
	if (probe_set(&d->probe, &d->loop, x->peers, x->count, &msg) < 0)
		log_printf(LOG_WARNING, "silent nodes get connections until the managers notice "
			   "them: %s", msg.text);
}
