/* Implements request_list.h. Searches lists from both ends: most answers arrive in the order of the
 * requests, but the oldest requests are often watches, which stay. */
#include "applets/manager/request_list.h"
#include "base/mem.h"

static void unlink_request(struct requests *q, struct request *r)
{
	struct request_list *l = &q->stages[r->stage];

	if (r->previous)
		r->previous->next = r->next;
	else
		l->first = r->next;
	if (r->next)
		r->next->previous = r->previous;
	else
		l->last = r->previous;
	l->count--;
}

static void link_request(struct requests *q, struct request *r, enum request_stage stage)
{
	struct request_list *l = &q->stages[stage];

	r->stage = stage;
	r->next = NULL;
	r->previous = l->last;
	if (l->last)
		l->last->next = r;
	else
		l->first = r;
	l->last = r;
	l->count++;
}

void request_list_done(struct requests *q)
{
	for (int i = 0; i < REQUEST_STAGES; i++) {
		while (q->stages[i].first)
			request_list_end(q, q->stages[i].first);
	}
	while (q->spare) {
		struct request *next = q->spare->next;

		mem_free(q->spare);
		q->spare = next;
	}
	q->spare_count = 0;
}

/* Allocates a request with room for n bytes behind it. */
static struct request *new_request(struct requests *q, size_t n)
{
	struct request *r = q->spare;
	int is_small = n <= REQUEST_SMALL;

	if (is_small && r) {
		q->spare = r->next;
		q->spare_count--;
	} else {
		r = mem_resize(NULL, sizeof(*r) + (is_small ? REQUEST_SMALL : n));
	}
	*r = (struct request){ .is_small = is_small };
	return r;
}

struct request *request_list_add(struct requests *q, const struct event *ev, int kind)
{
	struct request *r = new_request(q, event_bytes(ev));

	event_copy(&r->ev, ev, r + 1);
	r->kind = kind;
	r->from = address_here(ev->request.id);
	link_request(q, r, REQUEST_HELD);
	q->count++;
	q->added++;
	return r;
}

void request_list_move(struct requests *q, struct request *r, enum request_stage stage)
{
	unlink_request(q, r);
	link_request(q, r, stage);
}

void request_list_end(struct requests *q, struct request *r)
{
	unlink_request(q, r);
	q->count--;
	if (!r->is_small || q->spare_count == REQUEST_SPARES) {
		mem_free(r);
		return;
	}
	r->next = q->spare;
	q->spare = r;
	q->spare_count++;
}

struct request *request_list_find(const struct requests *q, enum request_stage stage,
				  struct address from)
{
	const struct request_list *l = &q->stages[stage];
	struct request *a = l->first, *b = l->last;

	for (uint32_t i = 0; i <= l->count / 2 && a; i++) {
		if (address_equal(&a->from, &from))
			return a;
		if (address_equal(&b->from, &from))
			return b;
		a = a->next;
		b = b->previous;
	}
	return NULL;
}

struct request *request_list_numbered(const struct requests *q, enum request_stage stage,
				      uint64_t number)
{
	const struct request_list *l = &q->stages[stage];
	struct request *a = l->first, *b = l->last;

	for (uint32_t i = 0; i <= l->count / 2 && a; i++) {
		if (a->number == number)
			return a;
		if (b->number == number)
			return b;
		a = a->next;
		b = b->previous;
	}
	return NULL;
}
