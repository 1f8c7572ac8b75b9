/* Implements peer.h. */
#include "applets/daemon/transfer/job/peer.h"
#include <errno.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/manifest/manifest.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/mem.h"
#include "base/mem_spill.h"
#include "codec/frames.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/sandbox.h"
#include "io/sock.h"
#include "io/spawn.h"

enum {
	DEAD_HOST_MS = 30000,
	SILENT_MS = 3600000, /* the other end reads a whole image before it sends */
	CAPTURE_MS = 24 * SILENT_MS, /* the other end reads a whole volume: 4 TB at 50 MB/s */
	HANDSHAKE_STACK_BYTES = 32 << 10, /* BearSSL needs about 4 KB */
};

static int await_socket(struct peer_connection *peer, int fd, short events)
{
	const struct transfer *x = peer->job->order.what;
	int max_ms = x->action == TRANSFER_FETCH && !transfer_is_move(x) ? CAPTURE_MS : SILENT_MS;

	return errno == EAGAIN && poll(&(struct pollfd){ fd, events, 0 }, 1,
				       peer->is_accepted ? max_ms : CHANNEL_SHAKE_MS) > 0;
}

int peer_put(struct peer_connection *peer, struct slice bytes)
{
	while (bytes.len) {
		ssize_t n = send(peer->fd, bytes.data, bytes.len, MSG_NOSIGNAL);

		if (n > 0)
			bytes = slice_skip(bytes, (size_t)n);
		else if (!await_socket(peer, peer->fd, POLLOUT))
			return ERR_IO;
	}
	return 0;
}

/* Returns 0 at the socket's end, or after an error. */
static size_t peer_get(struct peer_connection *peer, char *bytes, size_t size)
{
	ssize_t n;

	do
		n = read(peer->fd, bytes, size);
	while (n < 0 && await_socket(peer, peer->fd, POLLIN));
	return n < 0 ? 0 : (size_t)n;
}

/* Sends the records that wait, or else receives some. */
static void move_records(struct peer_connection *peer)
{
	static char bytes[CHANNEL_READ_BYTES];
	struct tls *tls = peer->tls;
	struct slice out = tls_out(tls);
	struct errmsg why = { "" };
	int err = 0;

	if (out.len) {
		err = peer_put(peer, out);
		tls_sent(tls, out.len);
	} else {
		size_t n;

		if (!peer->unread.len)
			peer->unread =
				(struct slice){ bytes, peer_get(peer, bytes, sizeof(bytes)) };
		n = tls_feed(tls, peer->unread);
		peer->unread = slice_skip(peer->unread, n);
		err = n ? 0 : ERR_IO;
	}
	if (tls_error(tls, &why) == 0 && err == 0)
		return;
	peer->tls = NULL;
	if (tls_is_open(tls) && !peer->is_accepted)
		job_fail(ERR_DENIED, "that node is not ready to send");
	job_fail(peer->is_accepted ? ERR_IO : ERR_UNAVAILABLE, "%s",
		 why.text[0] ? why.text : "the connection broke");
}

static void write_plain(struct peer_connection *peer, struct slice text)
{
	while (text.len) {
		size_t n = tls_write(peer->tls, text);

		text = slice_skip(text, n);
		mem_passed(n);
		if (!n)
			move_records(peer);
	}
}

static void write_job_frame(struct peer_connection *peer, struct slice head, struct slice body)
{
	char length[FRAMES_HEAD];

	bytes_put(length, FRAMES_HEAD, head.len + body.len);
	write_plain(peer, (struct slice){ length, FRAMES_HEAD });
	write_plain(peer, head);
	write_plain(peer, body);
}

static void send_job_frame(struct peer_connection *peer, struct slice head, struct slice body)
{
	write_job_frame(peer, head, body);
	tls_flush(peer->tls);
	while (tls_out(peer->tls).len)
		move_records(peer);
}

void peer_send(struct peer_connection *peer, struct slice body)
{
	send_job_frame(peer, (struct slice){ "", 1 }, body);
}

void peer_queue(struct peer_connection *peer, struct slice body)
{
	write_job_frame(peer, (struct slice){ "", 1 }, body);
}

static struct slice read_plain(struct peer_connection *peer, size_t n)
{
	struct buf *b = &peer->message;

	buf_reset(b);
	while (b->len < n) {
		struct slice text = tls_read(peer->tls);

		text.len = text.len < n - b->len ? text.len : n - b->len;
		manifest_append(b, text);
		if (text.len)
			tls_taken(peer->tls, text.len);
		else
			move_records(peer);
	}
	return buf_slice(b);
}

static struct slice receive_frame(struct peer_connection *peer, size_t max)
{
	uint32_t n = bytes_get_u32(read_plain(peer, FRAMES_HEAD).data);

	if (!n || n > max)
		job_fail(ERR_CORRUPT, "invalid message");
	return read_plain(peer, n);
}

struct slice peer_receive(struct peer_connection *peer, size_t max)
{
	struct slice frame = receive_frame(peer, 1 + (max < ERRMSG_MAX ? ERRMSG_MAX : max));
	struct slice body = slice_skip(frame, 1);

	if (*frame.data)
		job_fail(*frame.data == -ERR_NOT_FOUND ? ERR_NOT_FOUND : ERR_IO, "%.*s",
			 SLICE_ARGS(body));
	if (body.len > max)
		job_fail(ERR_CORRUPT, "invalid message");
	return body;
}

void peer_connect(struct peer_connection *peer)
{
	const struct transfer *x = peer->job->order.what;
	struct errmsg why = { "invalid address" };
	struct ip address;
	uint16_t port = 0;
	int fd = ip_parse_port(slice_of(x->address), &address, &port);

	if (peer->is_accepted)
		return;
	if (fd == 0)
		fd = sock_connect_tcp(address, port, &why);
	errno = EAGAIN;
	if (fd >= 0 && !await_socket(peer, fd, POLLOUT))
		job_fail(ERR_UNAVAILABLE, "no answer: open that TCP port");
	if (fd < 0 || sock_connected(fd, &why) < 0)
		job_fail(ERR_UNAVAILABLE, "%s", why.text);
	peer->fd = fd;
	sock_end_when_silent(fd, DEAD_HOST_MS);
}

/* Wipes the node's key, and the stack below the caller's frame, where signing leaves parts of the
 * key. */
__attribute__((noinline)) static void forget_node_key(struct peer_connection *peer)
{
	char below[HANDSHAKE_STACK_BYTES];

	mem_wipe(below, sizeof(below));
	mem_wipe(peer->identity.key, sizeof(peer->identity.key));
}

static void open_job_tls(struct peer_connection *peer)
{
	const struct transfer *x = peer->job->order.what;
	struct tls_config config = { &peer->identity, peer->anchors, peer->anchor_count,
				     .now_s = clock_wall_ns() / 1000000000 };
	struct arena *a = &peer->job->arena;

	peer->tls = arena_new(a, sizeof(struct tls));
	entropy_fill(config.seed, sizeof(config.seed));
	tls_init_client(peer->tls, &config, arena_new(a, TLS_BUFFER_FULL), TLS_BUFFER_FULL);
	while (!tls_is_open(peer->tls))
		move_records(peer);
	forget_node_key(peer);
	/* skip the cluster port's greeting, which only managers need */
	(void)receive_frame(peer, HELLO_MAX);
	if (!slice_is(slice_of(x->peer), tls_peer_name(peer->tls)))
		job_fail(ERR_UNAVAILABLE, "another node answers");
}

void peer_connect_apart(struct peer_connection *peer)
{
	struct tls_moved moved;
	struct errmsg why;
	int ends[2], status = -1;

	if (peer->is_accepted)
		return;
	peer_connect(peer);
	job_check(pipe(ends), "pipe");
	pid_t pid = spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, &why);

	if (pid < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (pid == 0) {
		sandbox_confine(0);
		open_job_tls(peer);
		if (!tls_is_idle(peer->tls))
			job_fail(ERR_CORRUPT, "invalid message");
		tls_move_out(peer->tls, &moved);
		_exit(write(ends[1], &moved, sizeof(moved)) < 0 ? -ERR_IO : 0);
	}
	forget_node_key(peer);
	close(ends[1]);
	job_check(waitpid(pid, &status, 0), "waitpid");
	if (WIFEXITED(status) && status)
		_exit(WEXITSTATUS(status)); /* the child has written its error */
	if (read(ends[0], &moved, sizeof(moved)) != sizeof(moved))
		job_fail(ERR_IO, "the handshake has failed");
	close(ends[0]);
	peer->tls = arena_new(&peer->job->arena, sizeof(struct tls));
	tls_move_in(peer->tls, &moved, arena_new(&peer->job->arena, TLS_BUFFER_FULL));
}

void peer_request(struct peer_connection *peer)
{
	if (!peer->tls)
		open_job_tls(peer);
	send_job_frame(peer, SLICE(TRANSFER_GREETING), slice_of(peer->job->order.request));
	peer_receive(peer, 0);
	peer->is_accepted = 1;
}

void peer_begin(struct peer_connection *peer)
{
	buf_init(&peer->message, MANIFEST_MAX + 1);
	if (peer->tls) {
		peer_send(peer, SLICE(""));
		peer->is_accepted = 1;
		sock_end_when_silent(peer->fd, DEAD_HOST_MS);
	}
}

void peer_give_up(struct peer_connection *peer, int err, const char *text)
{
	const struct transfer *x = peer->job->order.what;
	char unread[ERRMSG_MAX], code = (char)-err;

	if (x->action == TRANSFER_SEND && peer->tls && peer->is_accepted) {
		send_job_frame(peer, (struct slice){ &code, 1 }, slice_of(text));
		/* Read the pending bytes. Otherwise the kernel would reset the connection at its
		 * close, and drop the error message. */
		(void)recv(peer->fd, unread, sizeof(unread), MSG_DONTWAIT);
	}
}
