/*
 * Sends a backup to the client, see disk.h and export.h. A forked copy of the process does it:
 * the copy has the manager's state at the time of the request, can take its time, and may change
 * that state. The copy writes directly to the client's connection; the daemon closes its own end at
 * once.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/managing/disk.h"
#include "applets/daemon/managing/export.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "io/log.h"
#include "io/spawn.h"

enum { CLIENT_MS = 60000 };	/* a client that reads nothing for so long is considered gone */
enum { BACKUP_CHUNK_MAX = 1 << 30 };	/* far above any piece of a snapshot */

/* ---- sending -------------------------------------------------------------------------- */

static int send_bytes(int fd, struct slice bytes)
{
	struct pollfd writable = { .fd = fd, .events = POLLOUT };

	while (bytes.len) {
		ssize_t n = send(fd, bytes.data, bytes.len, MSG_NOSIGNAL);

		if (n < 0 && errno == EAGAIN && poll(&writable, 1, CLIENT_MS) > 0)
			continue;
		if (n < 0)
			return ERR_IO;
		bytes.data += n;
		bytes.len -= (size_t)n;
	}
	return 0;
}

struct backup_client {
	int fd;
	struct buf out;
};

static int flush_backup(struct backup_client *c)
{
	int err = c->out.failed ? ERR_LIMIT : send_bytes(c->fd, buf_slice(&c->out));

	buf_reset(&c->out);
	return err;
}

static int send_backup_chunk(void *context, struct slice piece)
{
	struct backup_client *c = context;

	http_chunk_add(&c->out, piece);
	return flush_backup(c);
}

static void run_backup_copy(const struct backup_sender *b, int fd)
{
	const struct http_reply head = { 200, SLICE("application/octet-stream"), .more = 1 };
	struct backup_client c = { .fd = fd };
	struct sink sink = { send_backup_chunk, &c };
	int err;

	buf_init(&c.out, BACKUP_CHUNK_MAX);
	http_write_reply_head(&c.out, &head, SLICE(""), "close", 1);
	err = flush_backup(&c);
	if (err == 0)
		err = export_write(&b->config->node, b->node->trust, b->managing->manager, &sink);
	http_chunk_end(&c.out);
	if (err == 0)	/* otherwise the client notices that the last chunk is missing */
		err = flush_backup(&c);
	_exit(err < 0);
}

/* ---- requests -------------------------------------------------------------------------- */

static int is_root(int fd)
{
	struct ucred peer = { .uid = (uid_t)-1 };
	socklen_t n = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &n) == 0 &&
	       (peer.uid == 0 || peer.uid == geteuid());
}

static void on_backup_ended(struct loop_child *child, int status)
{
	struct backup_sender *b = child->context;

	loop_copied(b->loop, 0);
	b->is_running = 0;
	if (status)
		log_printf(LOG_WARNING, "a backup was interrupted");
}

/* 0, or an HTTP status with msg. */
static int check_backup_client(const struct backup_sender *b, int fd, struct errmsg *msg)
{
	const struct raft *raft;

	if (!is_root(fd))
		return errmsg_set(msg, 403, "only root may back up a manager, through its socket");
	if (!b->node->is_manager)
		return errmsg_set(msg, 409, "this node is not a manager: run the command on a "
					    "manager");
	raft = manager_raft(b->managing->manager);
	if (raft->snapshot_index == 0 && raft_tail_count(raft) == 0)
		return errmsg_set(msg, 409, "this manager has no state yet");
	if (b->is_running)
		return errmsg_set(msg, 409, "another backup is in progress");
	return 0;
}

int backup_admit(struct backup_sender *b, uint64_t id)
{
	struct errmsg msg = { { 0 } };
	int status = check_backup_client(b, api_server_client(b->server, id), &msg);

	if (status)
		daemon_refuse(b->server, id, status, msg.text);
	return status ? ERR_DENIED : 0;
}

void backup_request(struct backup_sender *b, uint64_t id)
{
	const int fd = api_server_client(b->server, id);
	struct errmsg msg = { { 0 } };
	pid_t pid = spawn_fork(&(struct spawn_copy){ .closes_others = true, .kept = { fd },
						     .death_signal = SIGKILL }, &msg);

	if (pid == 0)
		run_backup_copy(b, fd);
	if (pid < 0) {
		daemon_refuse(b->server, id, 500, msg.text);
		return;
	}
	loop_copied(b->loop, 1);
	b->is_running = 1;
	b->child = (struct loop_child){ .call = on_backup_ended, .context = b };
	loop_child(b->loop, &b->child, pid);
	api_server_break(b->server, id);
}

void backup_done(struct backup_sender *b)
{
	if (!b->is_running)
		return;
	loop_child_forget(b->loop, &b->child);
	(void)kill(b->child.pid, SIGKILL);
	(void)waitpid(b->child.pid, NULL, 0);
}
