/* Implements array_type.h with a hash table from an array's address to its "note", which records
 * the element type. A note never leaves its bucket: it is marked as unused, and a later array
 * reuses it. So another thread can free an arena without a lock, which a child process could
 * inherit in a locked state.
 */
#include "base/array_type.h"
#ifdef SB_CHECK_TYPES
#include <assert.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"

enum { NOTE_BUCKET_BITS = 15, NOTE_MESSAGE_MAX = 256 };

struct array_note {
	struct array_note *next_in_bucket, *next_in_block;
	_Atomic uintptr_t items; /* the array's address, by hide_address; 0 if the note is unused */
	/* the first list that has declared its element type, by hide_address; or 0 */
	uintptr_t declared_list;
	size_t size;
	const char *type; /* NULL until an access names it */
};

static struct array_note *note_buckets[1 << NOTE_BUCKET_BITS];

/* Inverts an address, so that a note does not hide a leaked block from the leak sanitizer. */
static uintptr_t hide_address(const void *address)
{
	return ~(uintptr_t)address;
}

static bool is_noting_thread()
{
	static atomic_flag is_taken = ATOMIC_FLAG_INIT;
	static thread_local bool is_ours;

	if (!is_ours)
		is_ours = !atomic_flag_test_and_set(&is_taken);
	return is_ours;
}

static struct array_note **note_bucket_of(const void *items)
{
	const uint64_t hash = (uintptr_t)items * UINT64_C(0x9e3779b97f4a7c15);

	return &note_buckets[hash >> (64 - NOTE_BUCKET_BITS)];
}

static struct array_note *find_in_note_bucket(struct array_note *note, uintptr_t items)
{
	while (note && atomic_load_explicit(&note->items, memory_order_acquire) != items)
		note = note->next_in_bucket;
	return note;
}

static struct array_note *find_array_note(const void *items)
{
	if (!is_noting_thread())
		return nullptr;
	return find_in_note_bucket(*note_bucket_of(items), hide_address(items));
}

void array_type_note(struct array_note **notes, const void *items, size_t size)
{
	if (!is_noting_thread())
		return;
	struct array_note **bucket = note_bucket_of(items);
	struct array_note *note = find_in_note_bucket(*bucket, 0);

	if (!note) {
		note = mem_new(sizeof(*note));
		note->next_in_bucket = *bucket;
		*bucket = note;
	}
	note->declared_list = 0;
	note->size = size;
	note->type = nullptr;
	note->next_in_block = *notes;
	*notes = note;
	atomic_store_explicit(&note->items, hide_address(items), memory_order_release);
}

void array_type_forget(struct array_note **notes)
{
	while (*notes) {
		struct array_note *note = *notes;

		*notes = note->next_in_block;
		atomic_store_explicit(&note->items, 0, memory_order_release);
	}
}

void array_type_inherit(const void *items, const void *original)
{
	struct array_note *note = find_array_note(items);
	const struct array_note *older = find_array_note(original);

	if (note && older && note->size == older->size)
		note->type = older->type;
}

/* Skips the blanks and the words "const" at a place in a type's name. */
static const char *skip_qualifiers(const char *at)
{
	for (;;) {
		at += strspn(at, " ");
		if (strcspn(at, " *") != strlen("const") ||
		    strncmp(at, "const", strlen("const")) != 0)
			return at;
		at += strlen("const");
	}
}

static bool is_same_type_name(const char *a, const char *b)
{
	if (a == b || strcmp(a, b) == 0)
		return true;
	for (;;) {
		a = skip_qualifiers(a);
		b = skip_qualifiers(b);
		if (!*a || !*b)
			return *a == *b;
		const size_t n = *a == '*' ? 1 : strcspn(a, " *");
		const size_t other = *b == '*' ? 1 : strcspn(b, " *");

		if (n != other || memcmp(a, b, n) != 0)
			return false;
		a += n;
		b += n;
	}
}

/* The first member of an array's first element has the array's address, and can be a list of its
 * own, with one element. */
static bool may_be_first_member(const struct array_note *note, const struct array_access *access)
{
	return access->count == 1 && access->size < note->size &&
	       note->declared_list != hide_address(access->list);
}

[[noreturn]] static void fail_access(const struct array_note *note,
				     const struct array_access *access)
{
	char text[NOTE_MESSAGE_MAX];

	snprintf(text, sizeof(text), "a list of %s (%zu bytes) is read as %s (%zu bytes)",
		 note->type ? note->type : "elements", note->size,
		 access->type ? access->type : "elements", access->size);
	__assert_fail(text, access->file, access->line, __func__);
}

void array_type_check(const struct array_access *access)
{
	/* An empty list may point anywhere, also at the start of another array. */
	struct array_note *note = access->count ? find_array_note(access->items) : nullptr;

	if (!note || may_be_first_member(note, access))
		return;
	if (note->size != access->size)
		fail_access(note, access);
	if (!note->type)
		note->type = access->type;
	else if (access->type && !is_same_type_name(note->type, access->type))
		fail_access(note, access);
	if (access->is_declared && !note->declared_list)
		note->declared_list = hide_address(access->list);
}
#endif
