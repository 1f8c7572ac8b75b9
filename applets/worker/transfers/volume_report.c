/* Tells the leader which named volumes the engine has. See private.h.
 *
 * Easy to get wrong: the leader takes each list for the whole and present truth. So a list that may
 * miss one of this node's own changes is dropped. Measuring may take minutes, so its job only
 * provides the sizes for the next list. */
#include <stdlib.h>
#include "applets/worker/private.h"
#include "model/volume.h"

enum {
	BURST_MS = 20, /* after an engine's event, further ones may follow */
	PAUSE_MS = 250, /* at least, from one list to the next that events cause */
	EMPTY_AGAIN_MS = 60000, /* no event tells that a volume has got its first file */
	RARELY_MS = 1800000,
	FAILED_FIRST_MS = 500,
	PIECE_ITEMS = 500, /* so many of the longest names fit into a report */
};

static const struct transfer list_order = { .action = TRANSFER_LIST, .task_id = "" };
/* Only managers that were restored need the copies, and they begin a new session. */
static const struct transfer first_list_order = { .action = TRANSFER_LIST,
						  .task_id = "",
						  .is_copied = 1 };

void holdings_init(struct worker *w)
{
	arena_init(&w->holdings.sizes_arena);
}

void holdings_done(struct worker *w)
{
	arena_done(&w->holdings.sizes_arena);
}

static void forget_sizes(struct holdings *h)
{
	arena_done(&h->sizes_arena);
	arena_init(&h->sizes_arena);
	h->sizes = (struct list){ 0 };
	h->sizing = SIZES_UNWANTED;
}

void holdings_changed(struct worker *w, int must_send)
{
	struct holdings *h = &w->holdings;

	h->is_outdated = 1;
	h->due_ms = 0;
	if (must_send)
		memset(h->sent, 0, sizeof(h->sent));
}

void holdings_want(struct worker *w, int is_wanted)
{
	if (w->holdings.is_wanted == is_wanted)
		return;
	w->holdings.is_wanted = is_wanted;
	w->holdings.has_sent_copies = 0;
	forget_sizes(&w->holdings);
	holdings_changed(w, 1);
}

void holdings_want_options(struct worker *w, int is_wanted)
{
	if (w->holdings.wants_options != is_wanted)
		holdings_changed(w, 1);
	w->holdings.wants_options = is_wanted;
}

void holdings_measure(struct worker *w)
{
	if (w->holdings.is_wanted && w->holdings.sizing == SIZES_UNWANTED)
		w->holdings.sizing = SIZES_WANTED;
}

static void list_again_by(struct holdings *h, uint64_t when_ms)
{
	if (when_ms < h->due_ms)
		h->due_ms = when_ms;
}

void holdings_event(struct worker *w, struct slice name)
{
	uint64_t soon_ms = w->now_ms + BURST_MS;
	uint64_t rested_ms = w->holdings.listed_ms + PAUSE_MS;

	if (volume_name_is_valid(arena_str(&w->fx->arena, name)))
		list_again_by(&w->holdings, soon_ms > rested_ms ? soon_ms : rested_ms);
}

static int compare_holdings(const void *a, const void *b)
{
	return strcmp(((const struct session_holding *)a)->name,
		      ((const struct session_holding *)b)->name);
}

/* Parses a job's result, and sorts its items by name; in a. 0, or an error with msg. */
static int read_holdings(struct arena *a, const struct event_transfer_done *ev,
			 struct session_holdings *out, struct errmsg *msg)
{
	struct session_holdings found;

	if (ev->err < 0)
		return errmsg_set(msg, ev->err, "%.*s", SLICE_ARGS(ev->why));
	int err = model_parse(a, &session_holdings_table, MODEL_STORE, ev->result, &found, msg);

	if (err < 0)
		return err;
	if (found.items.count > VOLUMES_OF_NODE_MAX)
		return errmsg_set(msg, ERR_LIMIT, "it has more than %d: remove some",
				  VOLUMES_OF_NODE_MAX);
	for (uint32_t i = 0; i < found.items.count; i++) {
		if (!volume_name_is_valid(LIST_AT(&found.items, struct session_holding, i)->name))
			return errmsg_set(msg, ERR_INVALID, "one has an invalid name");
	}
	if (found.items.count)
		qsort(found.items.items, found.items.count, sizeof(struct session_holding),
		      compare_holdings);
	*out = found;
	return 0;
}

/* Returns 1 if the list differs from the last list that was sent, and notes it as sent. */
static int note_holdings(struct worker *w, const struct list *items)
{
	uint8_t digest[SHA256_LEN];
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	for (uint32_t i = 0; i < items->count; i++) {
		const struct session_holding *v = LIST_AT(items, struct session_holding, i);

		buf_printf(&text, "%s %ju %d %d %ju\n", v->name, v->generation, v->is_empty,
			   v->is_shared, v->options);
	}
	sha256(buf_slice(&text), digest);
	buf_done(&text);
	int differs = memcmp(digest, w->holdings.sent, sizeof(digest)) != 0;

	memcpy(w->holdings.sent, digest, sizeof(digest));
	return differs;
}

/* Sends the first pieces of a list. A folder's name counts like a volume's. */
static void send_copies(struct worker *w, const struct list *copies)
{
	struct session_stored *all = copies->items;
	uint32_t total = 0;

	for (uint32_t at = 0, n; at < copies->count && total < 2 * VOLUMES_OF_NODE_MAX; at += n) {
		uint32_t names = 0;

		for (n = 0;
		     at + n < copies->count && names < PIECE_ITEMS - SESSION_STORED_VOLUMES_MAX;
		     n++)
			names += 1 + all[at + n].volumes.count;
		total += names;
		struct session_holdings piece = { .copies = { all + at, n }, .more = 1 };

		status_usage(w, &(struct session_report){ .holdings = &piece });
	}
	w->holdings.has_sent_copies = 1;
}

static void send_holdings(struct worker *w, const struct session_holdings *found)
{
	const struct list *items = &found->items;
	struct holdings *h = &w->holdings;
	struct session_holding *all = items->items;
	uint32_t at = 0;

	for (uint32_t i = 0; i < items->count && h->sizes.count; i++) {
		const struct session_holding *measured = bsearch(
			&all[i], h->sizes.items, h->sizes.count, sizeof(*all), compare_holdings);

		all[i].bytes = measured ? measured->bytes : NULL;
	}
	status_all(w); /* the node's description and the tasks' states are older than the list */
	send_copies(w, &found->copies);
	do {
		uint32_t n = items->count - at < PIECE_ITEMS ? items->count - at : PIECE_ITEMS;
		struct session_holdings piece = { .items = { n ? all + at : NULL, n },
						  .more = at + n < items->count,
						  .is_measured = h->sizing == SIZES_KNOWN };

		status_usage(w, &(struct session_report){ .holdings = &piece });
		at += n;
	} while (at < items->count);
	if (h->sizing == SIZES_KNOWN)
		forget_sizes(h);
}

static void list_ended(struct worker *w, const struct event_transfer_done *ev)
{
	struct holdings *h = &w->holdings;
	struct errmsg msg = { { 0 } };
	struct session_holdings found = { .more = 0 };

	h->list_job = 0;
	if (h->is_outdated || w->engine != ENGINE_UP)
		return;
	if (read_holdings(&w->fx->arena, ev, &found, &msg) < 0) {
		if (h->tries == 1) /* a single failure is usual while the engine stops */
			effects_log(w->fx, LOG_WARNING, "cannot list the engine's volumes: %s",
				    msg.text);
		list_again_by(h, w->now_ms + worker_backoff(w, h->tries++, FAILED_FIRST_MS,
							    EMPTY_AGAIN_MS));
		return;
	}
	h->tries = 0;
	for (uint32_t i = 0; i < found.items.count; i++) {
		struct session_holding *v = LIST_AT(&found.items, struct session_holding, i);

		if (!h->wants_options)
			v->options = 0;
		if (v->is_empty)
			list_again_by(h, w->now_ms + EMPTY_AGAIN_MS);
	}
	if (note_holdings(w, &found.items) || h->sizing == SIZES_KNOWN)
		send_holdings(w, &found);
}

int holdings_ended(struct worker *w, const struct event_transfer_done *ev)
{
	struct holdings *h = &w->holdings;
	struct session_holdings found = { .more = 0 };

	if (ev->id == h->list_job) {
		list_ended(w, ev);
		return 1;
	}
	if (ev->id != h->measure_job)
		return 0;
	h->measure_job = 0;
	if (h->sizing != SIZES_WANTED)
		return 1;
	(void)read_holdings(&h->sizes_arena, ev, &found, NULL); /* else no size is known */
	h->sizes = found.items;
	h->sizing = SIZES_KNOWN;
	h->due_ms = 0;
	return 1;
}

static uint64_t begin_list(struct worker *w, int measures)
{
	const struct transfer *what =
		measures || w->holdings.has_sent_copies ? &list_order : &first_list_order;

	effects_add(w->fx, EFFECT_TRANSFER)->transfer = (struct effect_transfer){
		.id = ++w->last_call, .what = what, .request = "", .measures = measures
	};
	return w->last_call;
}

void holdings_pump(struct worker *w)
{
	struct holdings *h = &w->holdings;

	if (!h->is_wanted || w->engine != ENGINE_UP || w->leaving)
		return;
	if (h->sizing == SIZES_WANTED && !h->measure_job)
		h->measure_job = begin_list(w, 1);
	if (h->list_job)
		return;
	if (w->now_ms < h->due_ms) {
		worker_retry_at(w, h->due_ms);
		return;
	}
	h->list_job = begin_list(w, 0);
	h->is_outdated = 0;
	h->listed_ms = w->now_ms;
	h->due_ms = w->now_ms + RARELY_MS;
}
