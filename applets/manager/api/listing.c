/*
 * Sends long arrays in pieces. Implements the listing part of private.h and api.h.
 *
 * A list that fits into one piece is an ordinary answer. Otherwise each next piece is written when
 * the client has received the last one, and only in timer steps, of which the event loop runs one
 * per turn. So all long lists together use at most LISTINGS_STEP_BYTES per turn, regardless of the
 * number of clients, and each list has only one piece in memory.
 */
#include <string.h>
#include "applets/manager/api/near.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/pass/pass.h"
#include "base/mem.h"

enum {
	LISTING_PIECE_BYTES = 64 << 10,	/* well under a millisecond of work */
	LISTING_PIECE_LOOKS = 1000,	/* objects checked for one piece: filters may reject all of
					 * them */
	LISTINGS_STEP_BYTES = 128 << 10,
};

struct listing *listing_new(struct call *c, listing_write *write)
{
	uint32_t bytes = c->api->config->list_piece_bytes;
	struct listing *l = mem_new(sizeof(*l));

	l->request = c->from;
	l->write = write;
	l->piece_bytes = bytes ? bytes : LISTING_PIECE_BYTES;
	arena_init(&l->arena);
	buf_init(&l->last, KV_KEY_MAX);
	body_begin(&l->body);
	json_open_array(&l->body.w);
	return l;
}

static void free_listing(struct listing *l)
{
	kv_view_end(&l->view);
	arena_done(&l->arena);
	buf_done(&l->body.text);
	buf_done(&l->last);
	mem_free(l);
}

int listing_has_room(struct listing *l)
{
	return l->looks++ < LISTING_PIECE_LOOKS && l->body.text.len < l->piece_bytes;
}

/* ---- unfinished lists ---- */

/* Appends the list, so that the first one is that whose client has read nothing for the longest
 * time. */
static void link_listing(struct listings *all, struct listing *l)
{
	l->next = NULL;
	l->previous = all->last;
	if (all->last)
		all->last->next = l;
	else
		all->first = l;
	all->last = l;
	all->count++;
}

static void unlink_listing(struct listings *all, struct listing *l)
{
	if (l->previous)
		l->previous->next = l->next;
	else
		all->first = l->next;
	if (l->next)
		l->next->previous = l->previous;
	else
		all->last = l->previous;
	all->count--;
	all->due -= (uint32_t)l->is_due;
	l->is_due = 0;
}

static void end_listing(struct listings *all, struct listing *l)
{
	unlink_listing(all, l);
	free_listing(l);
}

static struct listing *find_listing(const struct listings *all, struct address request)
{
	struct listing *l = all->first;

	while (l && !address_equal(&l->request, &request))
		l = l->next;
	return l;
}

void listings_done(struct listings *all)
{
	while (all->first)
		end_listing(all, all->first);
}

void listings_gone(struct listings *all, struct address request)
{
	struct listing *l = find_listing(all, request);

	if (l)
		end_listing(all, l);
}

/* Closes the connection before the end of the answer, so that the client notices that it is
 * incomplete. */
static void break_off(struct listings *all, struct effects *fx, struct listing *l)
{
	effects_add(fx, EFFECT_REPLY_CHUNK)->reply_chunk =
		(struct effect_reply_chunk){ .to = l->request, .broken = 1 };
	end_listing(all, l);
}

/* ---- pieces ---- */

/* Writes the next piece. Returns 1 if more follow, 0 after the last one, -1 if the list cannot
 * continue. */
static int write_piece(struct call *c, struct listing *l, struct slice *piece)
{
	struct buf *text = &l->body.text;
	int more;

	l->looks = 0;
	more = l->write(c, l);
	if (!more) {
		json_close_array(&l->body.w);
		buf_add_str(text, l->end);
	}
	if (text->failed || l->view.is_lost)
		return -1;
	*piece = arena_copy(&c->turn->fx->arena, buf_slice(text));
	buf_reset(text);
	return more;
}

enum api_outcome listing_reply(struct call *c, struct listing *l, struct slice headers)
{
	struct listings *all = &c->api->listings;
	struct effects *fx = c->turn->fx;
	struct effect_reply first = { .to = l->request, .status = 200,
				      .type = SLICE("application/json") };
	int more = write_piece(c, l, &first.body);

	if (more <= 0)
		free_listing(l);
	if (more < 0)
		return fail(c, 500, "the answer is larger than %d bytes", API_BODY_MAX);
	first.more = more;
	first.headers = arena_copy(&fx->arena, headers);
	effects_add(fx, EFFECT_REPLY)->reply = first;
	if (!more)
		return API_REPLIED;
	if (all->count == LISTINGS_MAX)
		break_off(all, fx, all->first);
	link_listing(all, l);
	return API_REPLIED;
}

void listings_sent(struct listings *all, struct address request)
{
	struct listing *l = find_listing(all, request);

	if (!l || l->is_due)
		return;
	l->is_due = 1;
	all->due++;
}

static void send_next_piece(struct api *api, struct api_context *turn, struct listing *l)
{
	struct event_request request = { .id = l->request.id };
	struct call c = { .api = api, .turn = turn, .request = &request };
	struct effect_reply_chunk piece = { .to = l->request };
	int more = write_piece(&c, l, &piece.body);

	if (more < 0) {
		break_off(&api->listings, turn->fx, l);
		return;
	}
	piece.more = more;
	effects_add(turn->fx, EFFECT_REPLY_CHUNK)->reply_chunk = piece;
	unlink_listing(&api->listings, l);
	if (more)
		link_listing(&api->listings, l);
	else
		free_listing(l);
}

void api_listings(struct api *api, struct api_context *turn)
{
	size_t end = turn->fx->arena.used + LISTINGS_STEP_BYTES;
	struct listing *next, *l = api->listings.first;

	/* An unfinished list moves to the end. */
	for (uint32_t left = api->listings.count; left > 0; left--, l = next) {
		next = l->next;
		if (!l->is_due)
			continue;
		if (turn->fx->arena.used >= end || effects_room(turn->fx) < EFFECTS_MAX / 4)
			return;
		send_next_piece(api, turn, l);
	}
}

/* ---- the view that pieces share ---- */

void listing_release_view(struct api *api)
{
	struct kept_view *kept = &api->placement;

	kept->view = NULL;
	kept->freed_bytes += kept->arena.used;
	arena_done(&kept->arena);
}

/* The view points into the state's objects, which only a log entry or a snapshot frees. Both raise
 * the state's `applied`. */
static bool is_current_view(const struct kept_view *kept, const struct api_context *turn)
{
	enum { AGE_MAX_MS = 1000, BYTES_MAX = 4 << 20 };

	return kept->view && kept->view->state == turn->state &&
	       kept->applied == turn->state->applied && kept->arena.used < BYTES_MAX &&
	       turn->now_ms < kept->began_ms + AGE_MAX_MS;
}

void listing_resume_view(struct call *c)
{
	struct kept_view *kept = &c->api->placement;

	if (!is_current_view(kept, c->turn)) {
		listing_release_view(c->api);
		kept->view = arena_new(&kept->arena, sizeof(*kept->view));
		*kept->view = (struct pass){ c->turn->state, .arena = &kept->arena };
		kept->applied = c->turn->state->applied;
		kept->began_ms = c->turn->now_ms;
	}
	kept->view->wall_ns = c->turn->wall_ns;
	c->placement = kept->view;
}

void listing_pause_view(struct call *c, bool has_more)
{
	c->placement = NULL;
	if (!has_more)
		listing_release_view(c->api);
}

/* ---- lists of objects ---- */

static bool is_within_listing(const struct listing *l, const struct state *s, enum object_kind kind,
			      const void *object)
{
	const struct near *near = l->context;

	if (l->stacks.count && !scope_allows(&l->stacks, scope_stack_of(s, kind, object)))
		return false;
	return !near || near_includes(near, s, kind, object);
}

/* Writes objects sorted by id, each in its current version. An object that exists the whole time is
 * listed exactly once. */
static int write_objects(struct call *c, struct listing *l)
{
	const struct state *s = c->turn->state;
	const struct map *objects = l->owner ? &state_tasks_of(s, l->kind, l->owner)->tasks :
					       &s->objects[l->kind];
	const enum object_kind kind = l->owner ? OBJECT_TASK : l->kind;
	struct map_entry *e = map_from(objects, (struct slice){ l->after, l->after_len });

	listing_resume_view(c);
	while (e && listing_has_room(l)) {
		if (is_within_listing(l, s, kind, state_entry(e)))
			l->object(c, &l->body, state_entry(e), &l->filters);
		/* The id with its NUL is the next larger key. */
		l->after_len = e->key.len + 1;
		memcpy(l->after, e->key.data, l->after_len);
		e = map_next(e);
	}
	listing_pause_view(c, e != NULL);
	return e != NULL;
}

struct listing *listing_objects(struct call *c, enum object_kind kind, const struct filters *f,
				listing_object *object)
{
	struct listing *l = listing_new(c, write_objects);

	l->end = "\n";
	l->kind = kind;
	l->object = object;
	l->context = near_read(&l->arena, c->query);
	l->stacks = scope_copy(&l->arena, &c->author.stacks);
	l->filters = filters_copy(&l->arena, f);
	return l;
}

void listing_only_of(struct listing *l, enum object_kind owner, const char *id)
{
	l->kind = owner;
	l->owner = arena_str(&l->arena, slice_of(id));
}

enum api_outcome listing_of(struct call *c, enum object_kind kind, const struct filters *f,
			      listing_object *object)
{
	return listing_reply(c, listing_objects(c, kind, f, object), (struct slice){ NULL, 0 });
}
