/*
 * Implements map.h: a sorted list of entries, and an index of two levels into it. The index has the
 * first bytes of each key. Most keys are random ids, so a search reads hardly any entry but the
 * right one: in a large map, each entry that it reads is a cache miss.
 */
#include "base/map.h"
#include <string.h>
#include "base/mem.h"

enum { PAGE_SLOTS_MIN = 4, PAGE_SLOTS_MAX = 64 };	/* powers of two */

struct map_slot {
	uint64_t prefix;		/* the key's first bytes, big endian, padded with zeros */
	struct map_entry *entry;
};

/* Sorted slots; never empty. */
struct map_page {
	struct map_slot first;		/* a copy of slots[0] */
	struct map_slot *slots;
	uint32_t count, capacity;
};

/* Where a key belongs. */
struct map_place {
	uint64_t prefix;
	struct map_page *page;		/* NULL in an empty map */
	size_t count;			/* the page's slots with keys up to this key. 0 only in the
					 * first page */
	struct map_entry *found;	/* or NULL */
};

void map_init(struct map *m)
{
	*m = (struct map){ 0 };
}

void map_done(struct map *m)
{
	for (struct map_entry *e = map_first(m), *next; e; e = next) {
		next = e->next;
		mem_free(e);
	}
	for (size_t i = 0; i < m->page_count; i++)
		mem_free(m->pages[i].slots);
	mem_free(m->pages);
	map_init(m);
}

void map_done_with_values(struct map *m)
{
	for (struct map_entry *e = map_first(m); e; e = map_next(e))
		mem_free(e->value);
	map_done(m);
}

static const struct map_slot *nth_slot(const void *items, size_t i, size_t size)
{
	return (const void *)((const char *)items + i * size);
}

/* Returns the number of items with keys up to key. Each item begins with a slot. */
static size_t count_up_to(const void *items, size_t count, size_t size, uint64_t prefix,
			  const struct slice *key)
{
	size_t low = 0;

	while (count) {
		size_t half = count / 2;
		const struct map_slot *s = nth_slot(items, low + half, size);
		size_t is_below = s->prefix < prefix;

		if (s->prefix == prefix) {
			/* The next round probably reads one of these. */
			__builtin_prefetch(nth_slot(items, low + half / 2, size)->entry->text);
			__builtin_prefetch(nth_slot(items, low + count * 3 / 4, size)->entry->text);
			is_below = slice_compare(s->entry->key, *key) <= 0;
		}
		/* No branch: the processor would guess wrong half of the time. */
		low += is_below * (count - half);
		count = half;
	}
	return low;
}

static struct map_place find_map_place(const struct map *m, struct slice key)
{
	struct map_place at = { 0 };
	const struct map_slot *last;

	for (size_t i = 0; i < sizeof(at.prefix) && i < key.len; i++)
		at.prefix |= (uint64_t)(unsigned char)key.data[i] << (56 - 8 * i);
	if (m->count == 0)
		return at;
	at.page = m->pages + count_up_to(m->pages + 1, m->page_count - 1, sizeof(*m->pages),
					 at.prefix, &key);
	/* In a large map, waits for all of the page's cache lines at once. */
	for (uint32_t i = 0; m->page_count > 1 && i < at.page->count; i += 4)
		__builtin_prefetch(at.page->slots + i);
	at.count = count_up_to(at.page->slots, at.page->count, sizeof(*last), at.prefix, &key);
	last = at.count ? &at.page->slots[at.count - 1] : NULL;
	if (last && last->prefix == at.prefix && slice_equal(last->entry->key, key))
		at.found = last->entry;
	return at;
}

struct map_entry *map_from(const struct map *m, struct slice key)
{
	struct map_place at = find_map_place(m, key);

	if (at.found)
		return at.found;
	return at.count ? at.page->slots[at.count - 1].entry->next : map_first(m);
}

struct map_entry *map_find(const struct map *m, struct slice key)
{
	return find_map_place(m, key).found;
}

void *map_get(const struct map *m, struct slice key)
{
	struct map_entry *e = map_find(m, key);

	return e ? e->value : NULL;
}

/* Inserts an empty page, which the caller fills. Moves the other pages. */
static struct map_page *insert_map_page(struct map *m, size_t index, uint32_t capacity)
{
	size_t n = m->page_count++;

	if ((n & (n - 1)) == 0)
		m->pages = mem_resize(m->pages, (n ? 2 * n : 1) * sizeof(*m->pages));
	memmove(m->pages + index + 1, m->pages + index, (n - index) * sizeof(*m->pages));
	m->pages[index] = (struct map_page){
		.slots = mem_resize(NULL, capacity * sizeof(struct map_slot)), .capacity = capacity,
	};
	return m->pages + index;
}

/* Makes room in a full page: doubles it, or moves its upper half to a new page. */
static void widen_map_page(struct map *m, struct map_page *p)
{
	struct map_page *upper;

	if (p->capacity < PAGE_SLOTS_MAX) {
		p->capacity *= 2;
		p->slots = mem_resize(p->slots, p->capacity * sizeof(*p->slots));
		return;
	}
	upper = insert_map_page(m, (size_t)(p - m->pages) + 1, PAGE_SLOTS_MAX);
	p = upper - 1;
	upper->count = p->count = PAGE_SLOTS_MAX / 2;
	memcpy(upper->slots, p->slots + p->count, upper->count * sizeof(*p->slots));
	upper->first = upper->slots[0];
}

static struct map_entry *new_map_entry(struct slice key, void *value, struct map_entry *next)
{
	struct map_entry *e = mem_resize(NULL, sizeof(*e) + key.len + 1);

	*e = (struct map_entry){ value, { e->text, key.len }, next };
	if (key.len)
		memcpy(e->text, key.data, key.len);
	e->text[key.len] = '\0';
	return e;
}

struct map map_copy(const struct map *m)
{
	struct map copy = { .count = m->count };
	struct map_entry *last = NULL;

	for (size_t i = 0; i < m->page_count; i++) {
		const struct map_page *from = &m->pages[i];
		struct map_page *to = insert_map_page(&copy, i, from->capacity);

		for (; to->count < from->count; to->count++) {
			const struct map_slot *s = &from->slots[to->count];
			struct map_entry *e = new_map_entry(s->entry->key, s->entry->value, NULL);

			to->slots[to->count] = (struct map_slot){ s->prefix, e };
			if (last)
				last->next = e;
			last = e;
		}
		to->first = to->slots[0];
	}
	return copy;
}

void *map_set(struct map *m, struct slice key, void *value)
{
	struct map_place at = find_map_place(m, key);
	struct map_entry *e = at.found;
	struct map_page *p = at.page;

	if (e) {
		void *old = e->value;

		e->value = value;
		return old;
	}
	e = new_map_entry(key, value, map_first(m));
	if (!p)
		p = insert_map_page(m, 0, PAGE_SLOTS_MIN);
	if (at.count) {
		e->next = p->slots[at.count - 1].entry->next;
		p->slots[at.count - 1].entry->next = e;
	}
	memmove(p->slots + at.count + 1, p->slots + at.count,
		(p->count - at.count) * sizeof(*p->slots));
	p->slots[at.count] = (struct map_slot){ at.prefix, e };
	p->first = p->slots[0];
	if (++p->count == p->capacity)
		widen_map_page(m, p);
	m->count++;
	return NULL;
}

void *map_remove(struct map *m, struct slice key)
{
	struct map_place at = find_map_place(m, key);
	struct map_page *p = at.page;
	void *value;

	if (!at.found)
		return NULL;
	if (at.count > 1)
		p->slots[at.count - 2].entry->next = at.found->next;
	else if (p > m->pages)
		p[-1].slots[p[-1].count - 1].entry->next = at.found->next;
	memmove(p->slots + at.count - 1, p->slots + at.count,
		(p->count - at.count) * sizeof(*p->slots));
	p->first = p->slots[0];
	if (--p->count == 0) {
		mem_free(p->slots);
		m->page_count--;
		memmove(p, p + 1, (m->page_count - (size_t)(p - m->pages)) * sizeof(*p));
	}
	value = at.found->value;
	mem_free(at.found);
	if (--m->count == 0)
		map_done(m);
	return value;
}

struct map_entry *map_first(const struct map *m)
{
	return m->count ? m->pages->first.entry : NULL;
}

struct map_entry *map_next(const struct map_entry *e)
{
	return e->next;
}
