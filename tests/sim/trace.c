/* Prints one line for each event and effect of a step, with `--trace`. Implements the trace part of
 * sim.h. */
#include "tests/sim/sim.h"

enum { BODY_SHOWN = 400 };

static const char *const event_names[] = {
	[EVENT_START] = "START", [EVENT_TIMER] = "TIMER", [EVENT_STOP] = "STOP",
	[EVENT_FLUSH] = "FLUSH", [EVENT_WAL_DONE] = "WAL_DONE", [EVENT_WAL_FAILED] = "WAL_FAILED",
	[EVENT_SNAPSHOT_SAVED] = "SNAPSHOT_SAVED", [EVENT_SNAPSHOT_FAILED] = "SNAPSHOT_FAILED",
	[EVENT_SNAPSHOT_PIECE] = "SNAPSHOT_PIECE", [EVENT_SNAPSHOT_STORED] = "SNAPSHOT_STORED",
	[EVENT_PEER_UP] = "PEER_UP", [EVENT_PEER_DOWN] = "PEER_DOWN",
	[EVENT_PEER_MESSAGE] = "PEER_MESSAGE", [EVENT_REMOVED] = "REMOVED",
	[EVENT_REQUEST] = "REQUEST", [EVENT_REQUEST_GONE] = "REQUEST_GONE",
	[EVENT_REQUEST_SENT] = "REQUEST_SENT",
	[EVENT_SESSION_UP] = "SESSION_UP", [EVENT_SESSION_DOWN] = "SESSION_DOWN",
	[EVENT_SESSION_MESSAGE] = "SESSION_MESSAGE", [EVENT_ENGINE_REPLY] = "ENGINE_REPLY",
	[EVENT_ENGINE_DATA] = "ENGINE_DATA", [EVENT_PROCESSES] = "PROCESSES",
	[EVENT_TRAFFIC] = "TRAFFIC", [EVENT_REQUESTS] = "REQUESTS",
	[EVENT_PORTS_STATUS] = "PORTS_STATUS", [EVENT_PUBLISHED] = "PUBLISHED",
	[EVENT_LINKS] = "LINKS", [EVENT_NETWORK_DONE] = "NETWORK_DONE",
	[EVENT_FIREWALL] = "FIREWALL", [EVENT_SILENT] = "SILENT", [EVENT_CONNECTED] = "CONNECTED",
	[EVENT_SOCKETS] = "SOCKETS",
	[EVENT_CHECKED] = "CHECKED", [EVENT_TRANSFER_ASKED] = "TRANSFER_ASKED",
	[EVENT_TRANSFER_DONE] = "TRANSFER_DONE", [EVENT_STORED] = "STORED",
};

static const char *const effect_names[] = {
	[EFFECT_WAL_APPEND] = "append", [EFFECT_SNAPSHOT_SAVE] = "snapshot",
	[EFFECT_SNAPSHOT_READ] = "read", [EFFECT_SNAPSHOT_STORE] = "store",
	[EFFECT_REPLY] = "reply", [EFFECT_REPLY_CHUNK] = "chunk",
	[EFFECT_SESSION_SEND] = "send", [EFFECT_SESSION_DROP] = "drop", [EFFECT_PEERS] = "peers",
	[EFFECT_PEER_DIAL] = "dial", [EFFECT_PEER_DROP] = "cut", [EFFECT_PEER_SEND] = "to",
	[EFFECT_ASK_REMOVED] = "ask", [EFFECT_LEVEL] = "level", [EFFECT_CALL_WORKER] = "ring",
	[EFFECT_RESTART] = "restart", [EFFECT_LOCK] = "lock", [EFFECT_ENGINE_CALL] = "call",
	[EFFECT_ENGINE_CANCEL] = "cancel", [EFFECT_ENGINE_VERSIONS] = "versions",
	[EFFECT_PROCESSES] = "processes", [EFFECT_PUBLISH] = "publish", [EFFECT_NODE] = "node",
	[EFFECT_TRAFFIC] = "traffic", [EFFECT_REQUESTS] = "requests",
	[EFFECT_NETWORK] = "network", [EFFECT_FIREWALL] = "firewall",
	[EFFECT_PROBE] = "probe", [EFFECT_CONNECTIONS] = "connections",
	[EFFECT_SOCKETS] = "sockets", [EFFECT_ANNOUNCE] = "announce",
	[EFFECT_RESOLVER] = "resolver", [EFFECT_TUNNEL] = "tunnel", [EFFECT_UPGRADE] = "upgrade",
	[EFFECT_TRANSFER] = "transfer", [EFFECT_TRANSFERS] = "transfers", [EFFECT_STORE] = "store",
	[EFFECT_CHECK] = "check", [EFFECT_ENGINE_FLOW] = "flow",
	[EFFECT_WIPE] = "wipe", [EFFECT_EXIT] = "exit", [EFFECT_LOG] = "log",
};

/* The variable parts of a line: up to two numbers and two texts. */
struct line {
	uint64_t id, more;
	struct slice a, b;
};

static void print_trace_line(struct host *host, enum who who, const char *name,
			     const struct line *l)
{
	struct slice b = l->b;

	if (b.len > BODY_SHOWN)
		b.len = BODY_SHOWN;
	sim_trace(host->sim, "%s.%s %s %llx %llu %.*s %.*s (%zu)", host->name,
		  who == MANAGER ? "m" : "w", name, (unsigned long long)l->id,
		  (unsigned long long)l->more, SLICE_ARGS(l->a), SLICE_ARGS(b), l->b.len);
}

static struct line event_line(const struct event *ev)
{
	switch ((int)ev->kind) {
	case EVENT_START:
		return (struct line){ .id = ev->start.record };
	case EVENT_WAL_DONE:
		return (struct line){ .id = ev->wal_done.record };
	case EVENT_WAL_FAILED:
		return (struct line){ .a = ev->wal_failed.why };
	case EVENT_SNAPSHOT_SAVED:
		return (struct line){ .id = ev->snapshot_saved.index };
	case EVENT_SNAPSHOT_FAILED:
		return (struct line){ .a = ev->snapshot_failed.why };
	case EVENT_SNAPSHOT_PIECE:
		return (struct line){ .id = ev->snapshot_piece.peer,
				      .more = ev->snapshot_piece.offset };
	case EVENT_SNAPSHOT_STORED:
		return (struct line){ .id = ev->snapshot_stored.index,
				      .more = ev->snapshot_stored.end,
				      .a = ev->snapshot_stored.why };
	case EVENT_PEER_UP:
		return (struct line){ .id = ev->peer_up.id, .a = ev->peer_up.node_id };
	case EVENT_PEER_DOWN:
		return (struct line){ .id = ev->peer_down.id };
	case EVENT_PEER_MESSAGE:
		return (struct line){ .id = ev->peer_message.id };
	case EVENT_REQUEST:
		return (struct line){ .id = ev->request.id,
				      .a = ev->request.method,
				      .b = ev->request.target };
	case EVENT_REQUEST_SENT:
		return (struct line){ .id = ev->request_sent.id };
	case EVENT_REQUEST_GONE:
		return (struct line){ .id = ev->request_gone.id };
	case EVENT_SESSION_UP:
		return (struct line){ .id = ev->session_up.id, .a = ev->session_up.node_id };
	case EVENT_SESSION_DOWN:
		return (struct line){ .id = ev->session_down.id };
	case EVENT_SESSION_MESSAGE:
		return (struct line){ .id = ev->session_message.id };
	case EVENT_ENGINE_REPLY:
		return (struct line){ .id = ev->engine_reply.id,
				      .more = (uint64_t)ev->engine_reply.status,
				      .a = ev->engine_reply.why };
	case EVENT_ENGINE_DATA:
		return (struct line){ .id = ev->engine_data.id };
	case EVENT_PUBLISHED:
		return (struct line){ .a = ev->published.why };
	case EVENT_TRANSFER_ASKED:
		return (struct line){ .a = ev->transfer_asked.request };
	case EVENT_TRANSFER_DONE:
		return (struct line){ .a = ev->transfer_done.why };
	case EVENT_CONNECTED:
	case EVENT_SOCKETS:
		break;
	case EVENT_NETWORK_DONE:
		return (struct line){ .a = ev->network_done.why };
	}
	return (struct line){ 0 };
}

static struct line effect_line(const struct effect *x)
{
	switch ((int)x->kind) {
	case EFFECT_LOG:
		return (struct line){ .a = x->log.text };
	case EFFECT_EXIT:
		return (struct line){ .id = (uint64_t)x->exit.status };
	case EFFECT_WAL_APPEND:
		return (struct line){ .id = x->wal_append.record };
	case EFFECT_SNAPSHOT_SAVE:
		return (struct line){ .id = x->snapshot_save.index };
	case EFFECT_SNAPSHOT_READ:
		return (struct line){ .id = x->snapshot_read.peer,
				      .more = x->snapshot_read.offset };
	case EFFECT_SNAPSHOT_STORE:
		return (struct line){ .id = x->snapshot_store.index,
				      .more = x->snapshot_store.offset };
	case EFFECT_REPLY:
		return (struct line){ .id = x->reply.to.id,
				      .more = (uint64_t)x->reply.status,
				      .b = x->reply.body };
	case EFFECT_REPLY_CHUNK:
		return (struct line){ .id = x->reply_chunk.to.id, .b = x->reply_chunk.body };
	case EFFECT_SESSION_SEND:
		return (struct line){ .id = x->session_send.to.id, .b = x->session_send.body };
	case EFFECT_SESSION_DROP:
		return (struct line){ .id = x->session_drop.to.id, .more = x->session_drop.end };
	case EFFECT_PEERS:
		return (struct line){ .id = x->peers.count };
	case EFFECT_PEER_DIAL:
		return (struct line){ .a = x->peer_dial.address };
	case EFFECT_PEER_DROP:
		return (struct line){ .id = x->peer_drop.id };
	case EFFECT_PEER_SEND:
		return (struct line){ .id = x->peer_send.id };
	case EFFECT_RESTART:
		return (struct line){ .a = x->restart.why };
	case EFFECT_ENGINE_CALL:
		return (struct line){ .id = x->engine_call.id,
				      .a = x->engine_call.method,
				      .b = x->engine_call.target };
	case EFFECT_ENGINE_CANCEL:
		return (struct line){ .id = x->engine_cancel.id };
	case EFFECT_PUBLISH:
		return (struct line){ .a = x->publish.name };
	}
	return (struct line){ 0 };
}

void trace_event(struct host *host, enum who who, const struct event *ev)
{
	struct line line = event_line(ev);

	if (host->sim->tracing && ev->kind != EVENT_TIMER && ev->kind != EVENT_FLUSH)
		print_trace_line(host, who, event_names[ev->kind], &line);
}

void trace_effect(struct host *host, enum who who, const struct effect *x)
{
	struct line line = effect_line(x);

	if (host->sim->tracing && x->kind != EFFECT_TIMER && x->kind != EFFECT_FLUSH)
		print_trace_line(host, who, effect_names[x->kind], &line);
}
