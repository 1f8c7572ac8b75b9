/* Implements step.h. */
#include "applets/lib/step/step.h"
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "base/word.h"

enum { SLICES_MAX = 4 };

/* Lists the slices that an event borrows. Returns their number. */
static size_t list_slices(struct event *ev, struct slice *slices[SLICES_MAX])
{
	size_t n = 0;

	switch (ev->kind) {
	case EVENT_START:
	case EVENT_TIMER:
	case EVENT_STOP:
	case EVENT_FLUSH:
	case EVENT_WAL_DONE:
	case EVENT_SNAPSHOT_SAVED:
	case EVENT_PEER_DOWN:
	case EVENT_REMOVED:
	case EVENT_CONNECTED:
	case EVENT_REQUEST_SENT:
	case EVENT_REQUEST_GONE:
	case EVENT_SESSION_DOWN: break;
	case EVENT_WAL_FAILED: slices[n++] = &ev->wal_failed.why; break;
	case EVENT_SNAPSHOT_FAILED: slices[n++] = &ev->snapshot_failed.why; break;
	case EVENT_SNAPSHOT_PIECE: slices[n++] = &ev->snapshot_piece.body; break;
	case EVENT_SNAPSHOT_STORED: slices[n++] = &ev->snapshot_stored.why; break;
	case EVENT_PEER_UP: slices[n++] = &ev->peer_up.node_id; break;
	case EVENT_PEER_MESSAGE: slices[n++] = &ev->peer_message.body; break;
	case EVENT_REQUEST:
		slices[n++] = &ev->request.method;
		slices[n++] = &ev->request.target;
		slices[n++] = &ev->request.type;
		slices[n++] = &ev->request.body;
		break;
	case EVENT_SESSION_UP:
		slices[n++] = &ev->session_up.node_id;
		slices[n++] = &ev->session_up.address;
		break;
	case EVENT_SESSION_MESSAGE: slices[n++] = &ev->session_message.body; break;
	case EVENT_ENGINE_REPLY:
		slices[n++] = &ev->engine_reply.body;
		slices[n++] = &ev->engine_reply.why;
		break;
	case EVENT_ENGINE_DATA: slices[n++] = &ev->engine_data.body; break;
	case EVENT_TRAFFIC: slices[n++] = &ev->traffic.lines; break;
	case EVENT_REQUESTS:
		slices[n++] = &ev->requests.frames;
		slices[n++] = &ev->requests.why;
		break;
	case EVENT_PROCESSES: slices[n++] = &ev->processes.living; break;
	case EVENT_TASK_FILES:
		slices[n++] = &ev->task_files.task_id;
		slices[n++] = &ev->task_files.why;
		break;
	case EVENT_PORTS_STATUS: slices[n++] = &ev->ports_status.body; break;
	case EVENT_PUBLISHED: slices[n++] = &ev->published.why; break;
	case EVENT_STORED: slices[n++] = &ev->stored.why; break;
	case EVENT_LINKS: slices[n++] = &ev->links.messages; break;
	case EVENT_SOCKETS: slices[n++] = &ev->sockets.lines; break;
	case EVENT_SILENT: slices[n++] = &ev->silent.peers; break;
	case EVENT_FIREWALL:
		slices[n++] = &ev->firewall.why;
		slices[n++] = &ev->firewall.rules;
		break;
	case EVENT_CHECKED:
		slices[n++] = &ev->checked.lines;
		slices[n++] = &ev->checked.why;
		break;
	case EVENT_TRANSFER_ASKED:
		slices[n++] = &ev->transfer_asked.node_id;
		slices[n++] = &ev->transfer_asked.request;
		break;
	case EVENT_TRANSFER_DONE:
		slices[n++] = &ev->transfer_done.why;
		slices[n++] = &ev->transfer_done.result;
		break;
	case EVENT_NETWORK_DONE: slices[n++] = &ev->network_done.why; break;
	}
	return n;
}

size_t event_bytes(const struct event *ev)
{
	struct event copy = *ev;
	struct slice *slices[SLICES_MAX];
	size_t n = list_slices(&copy, slices), size = 0;

	for (size_t i = 0; i < n; i++)
		size += slices[i]->len;
	return size;
}

void event_copy(struct event *copy, const struct event *ev, void *to)
{
	struct slice *slices[SLICES_MAX];
	char *at = to;
	size_t n;

	*copy = *ev;
	n = list_slices(copy, slices);
	for (size_t i = 0; i < n; i++) {
		if (slices[i]->len)
			memcpy(at, slices[i]->data, slices[i]->len);
		slices[i]->data = at;
		at += slices[i]->len;
	}
}

void effects_init(struct effects *e)
{
	*e = (struct effects){ .log_level = LOG_INFO };
	arena_init(&e->arena);
}

void effects_done(struct effects *e)
{
	arena_done(&e->arena);
	mem_free(e->items);
	*e = (struct effects){ 0 };
}

void effects_reset(struct effects *e)
{
	arena_reset(&e->arena);
	e->count = 0;
}

struct effect *effects_add(struct effects *e, enum effect_kind kind)
{
	struct effect *x;

	assert(e->count < EFFECTS_MAX);
	if (e->count == e->capacity) {
		e->capacity = e->capacity ? e->capacity * 2 : 16;
		e->items = mem_resize(e->items, e->capacity * sizeof(*e->items));
	}
	x = &e->items[e->count++];
	memset(x, 0, sizeof(*x));
	x->kind = kind;
	return x;
}

uint32_t effects_room(const struct effects *e)
{
	return EFFECTS_MAX - e->count;
}

void effects_log(struct effects *e, enum log_level level, const char *format, ...)
{
	char text[1024];
	va_list args;

	if (level > e->log_level || (level == LOG_DEBUG && effects_room(e) < EFFECTS_MAX / 2))
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	effects_add(e, EFFECT_LOG)->log = (struct effect_log){
		level, effects_log_kind(format), arena_copy(&e->arena, slice_of(text)),
	};
}

void effects_send(struct effects *e, struct address session, struct slice body)
{
	effects_send_piece(e, session, body, SLICE(""));
}

void effects_send_piece(struct effects *e, struct address session, struct slice object,
			struct slice bytes)
{
	const size_t len = object.len + (bytes.len ? 1 + bytes.len : 0);
	char *body = arena_new(&e->arena, len + 1);

	word_copy(body, object.data, object.len);
	word_copy(body + object.len + 1, bytes.data, bytes.len);
	effects_add(e, EFFECT_SESSION_SEND)->session_send =
		(struct effect_session_send){ session, { body, len } };
}
