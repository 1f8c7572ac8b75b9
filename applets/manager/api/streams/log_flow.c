/* Implements log_flow.h. */
#include "applets/manager/api/streams/log_flow.h"
#include "applets/manager/api/private.h"
#include "base/mem.h"

enum {
	/* the largest window, in pieces, shared by a stream's nodes: 50 Mbit/s at a round trip of
	 * 80 ms */
	PIECES_MAX = 32,
	QUEUE_SHORT_BYTES = 4 * LOG_PIECE_MAX,
};

struct log_sender {
	uint64_t id;
	struct address session;
	uint32_t logs;
	struct credit credit;
};

void log_flow_init(struct client_log_flow *f, struct address client)
{
	*f = (struct client_log_flow){ .client = client };
	buf_init(&f->queue, SIZE_MAX / 2); /* the credit limits it */
	f->credit.limit = f->credit.window.size = WINDOW_FIRST;
	f->credit.window_max = PIECES_MAX;
	map_init(&f->senders);
}

void log_flow_done(struct client_log_flow *f)
{
	buf_done(&f->queue);
	map_done_with_values(&f->senders);
}

struct log_sender *log_flow_join(struct client_log_flow *f, struct address session,
				 struct session_logs *order)
{
	struct log_sender *from = map_get(&f->senders, address_key(&session));

	if (!from) {
		from = mem_new(sizeof(*from));
		from->id = order->id;
		from->session = session;
		from->credit.limit = from->credit.window.size = WINDOW_MIN;
		map_set(&f->senders, address_key(&session), from);
	}
	from->logs++;
	order->flow = from->id;
	order->credit = from->credit.limit;
	return from;
}

static void order_flow(struct effects *fx, const struct log_sender *to, struct session_logs order)
{
	order.flow = to->id;
	order_node(fx, to->session, &(struct session_order){ .logs = &order });
}

void log_flow_leave(struct client_log_flow *f, struct log_sender *from, struct effects *fx)
{
	if (--from->logs)
		return;
	if (fx)
		order_flow(fx, from, (struct session_logs){ .cancel = 1 });
	mem_free(map_remove(&f->senders, address_key(&from->session)));
}

bool log_flow_count(struct log_sender *from, size_t size_bytes)
{
	return size_bytes <= LOG_PIECE_MAX && credit_count(&from->credit, size_bytes);
}

void log_flow_passed(struct client_log_flow *f, uint64_t pieces, uint64_t now_ms)
{
	f->passed = pieces < f->credit.pieces ? pieces : f->credit.pieces;
	(void)credit_renew(&f->credit, f->passed, now_ms); /* log_flow_run reads the limit */
}

size_t log_flow_waiting_bytes(const struct client_log_flow *f)
{
	return f->queue.len - f->sent_bytes;
}

bool log_flow_is_delivered(const struct client_log_flow *f)
{
	return !log_flow_waiting_bytes(f) && f->passed == f->credit.pieces;
}

static void send_queued_pieces(struct client_log_flow *f, struct effects *fx)
{
	while (log_flow_waiting_bytes(f) && f->credit.pieces < f->credit.limit) {
		struct slice piece = slice_skip(buf_slice(&f->queue), f->sent_bytes);

		piece.len = piece.len < LOG_PIECE_MAX ? piece.len : LOG_PIECE_MAX;
		reply_piece(fx, f->client, piece, 1);
		(void)credit_count(&f->credit, piece.len); /* it is within the limit */
		f->sent_bytes += piece.len;
	}
	/* Compact the queue only when at least half of it is sent, so that copying stays rare. */
	if (f->sent_bytes < log_flow_waiting_bytes(f))
		return;
	buf_consume(&f->queue, f->sent_bytes);
	f->sent_bytes = 0;
	if (!f->queue.len)
		buf_done(&f->queue);
}

static void renew_senders(struct client_log_flow *f, struct effects *fx, uint64_t now_ms)
{
	for (struct map_entry *e = map_first(&f->senders); e; e = map_next(e)) {
		const uint32_t share = PIECES_MAX / (uint32_t)f->senders.count;
		struct log_sender *to = e->value;

		to->credit.window_max = share > WINDOW_MIN ? share : WINDOW_MIN;
		if (to->credit.pieces && credit_renew(&to->credit, UINT64_MAX, now_ms))
			order_flow(fx, to, (struct session_logs){ .credit = to->credit.limit });
	}
}

void log_flow_run(struct client_log_flow *f, struct effects *fx, uint64_t now_ms)
{
	send_queued_pieces(f, fx);
	if (log_flow_waiting_bytes(f) < QUEUE_SHORT_BYTES)
		renew_senders(f, fx, now_ms);
}
