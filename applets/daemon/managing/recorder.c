/*
 * Records the manager's input, see disk.h and recording.h. Each event is written before its
 * step, so that the recording of a failed assertion contains the event that caused it.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/disk.h"
#include "applets/manager/peer_message.h"
#include "applets/manager/recording/recording.h"
#include "base/mem.h"
#include "io/entropy.h"
#include "io/log.h"
#include "raft/message.h"

enum {
	/* The log that a start reads (never WAL_SEGMENTS_MAX segments), and a large state. */
	START_MAX = 1 << 30,
	OUT_KEEP = 1 << 20,
	RECORDING_MAX = 32 << 20,	/* then the node restarts, with a new file */
};

static void stop_recording(struct recorder *r, const char *why)
{
	log_printf(LOG_WARNING, "the recording ends: %s", why);
	close(r->fd);
	r->fd = -1;
	mem_wipe(&r->key, sizeof(r->key));
}

static void write_out(struct recorder *r)
{
	const char *at = r->out.data;
	size_t left = r->out.len;

	while (left && r->fd >= 0) {
		ssize_t n = write(r->fd, at, left);

		if (n < 0 && errno != EINTR)
			stop_recording(r, strerror(errno));
		at += n > 0 ? n : 0;
		left -= n > 0 ? (size_t)n : 0;
	}
	r->written += r->out.len;
	if (r->out.len > OUT_KEEP)
		buf_done(&r->out);
	buf_reset(&r->out);
}

/* Keeps the previous file as FILE.1: the daemon may have just crashed. */
int recorder_open(struct recorder *r, struct errmsg *msg)
{
	const char *path = r->config->record;
	char former[FILE_PATH_MAX + 2];

	r->fd = -1;
	if (!*path)
		return 0;
	snprintf(former, sizeof(former), "%s.1", path);
	if (rename(path, former) < 0 && errno != ENOENT)
		return errmsg_set(msg, ERR_IO, "%s: %s", former, strerror(errno));
	r->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (r->fd < 0)
		return errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	entropy_fill(r->key.bytes, sizeof(r->key.bytes));
	buf_init(&r->out, START_MAX);
	buf_init(&r->snapshot, START_MAX);
	buf_init(&r->records, START_MAX);
	return 0;
}

/* ---- the start: kept until recovery has ended, because that may begin again ----------------- */

void recorder_recovers(struct recorder *r)
{
	buf_reset(&r->snapshot);
	buf_reset(&r->records);
}

void recorder_piece(struct recorder *r, struct slice piece)
{
	buf_add_slice(&r->snapshot, piece);
}

void recorder_record(struct recorder *r, uint64_t number, struct slice body)
{
	recording_add_record(&r->records, number, body, &r->key);
}

void recorder_recovered(struct recorder *r, uint64_t seed)
{
	if (r->fd < 0)
		return;
	recording_begin(&r->out, &r->config->node, seed, &r->key);
	if (r->snapshot.len)
		recording_add_snapshot(&r->out, buf_slice(&r->snapshot), &r->key);
	buf_add_slice(&r->out, buf_slice(&r->records));
	if (r->out.failed || r->snapshot.failed || r->records.failed)
		stop_recording(r, "the state is too large");
	if (r->snapshot.data)
		mem_wipe(r->snapshot.data, r->snapshot.len);
	buf_done(&r->snapshot);
	buf_done(&r->records);
	write_out(r);
	if (r->fd >= 0)
		log_printf(LOG_WARNING, "recording to %s: this slows the manager down",
			   r->config->record);
}

/* ---- events ---------------------------------------------------------------------------- */

/* Returns 1 for a piece of a snapshot: its borders could split a secret, which would then not be
 * masked. */
static int is_snapshot(const struct event *ev)
{
	struct peer_message peer;
	struct raft_message raft;
	struct arena a;
	int is_piece;

	if (ev->kind != EVENT_PEER_MESSAGE ||
	    peer_message_parse(ev->peer_message.body, &peer) < 0 || peer.kind != PEER_RAFT)
		return 0;
	arena_init(&a);
	is_piece = raft_message_parse(&a, peer.body, &raft) == 0 && raft.type == RAFT_SNAPSHOT;
	arena_done(&a);
	return is_piece;
}

void recorder_event(struct recorder *r, const struct event *ev)
{
	if (r->fd < 0)
		return;
	if (is_snapshot(ev)) {
		stop_recording(r, "this manager installed the leader's snapshot: restart it to "
			       "record from there");
		return;
	}
	recording_add_event(&r->out, ev, &r->key);
	write_out(r);
}

void recorder_effects(struct recorder *r, const struct effects *fx)
{
	if (r->fd < 0)
		return;
	recording_add_effects(&r->out, fx);
	write_out(r);
	if (r->written < RECORDING_MAX || r->process->restart)
		return;
	log_printf(LOG_INFO, "the recording is full: starting a new one");
	daemon_restart(r->process);
}
