/* array_type.h - checks that all code reads an arena's array as the same type. Pure.
 *
 * C cannot check this for an array behind a `void *`. So the builds that define SB_CHECK_TYPES keep
 * a note for each array from arena_array or arena_grow. The note has the element's size from the
 * start, and the first access adds the type's name. The notes lie outside the arenas, so they
 * change neither an array nor an arena's size. The release has none of these functions.
 *
 * An access is not checked if it could be correct although it disagrees with a note, or if the
 * array has no note. Only the thread that first allocates an array keeps notes.
 */
#ifndef SB_BASE_ARRAY_TYPE_H
#define SB_BASE_ARRAY_TYPE_H
#include <stddef.h>

/* Makes the call only in the builds that check types. */
#ifdef SB_CHECK_TYPES
#define IF_TYPES_CHECKED(call) (call)
#else
#define IF_TYPES_CHECKED(call) ((void)0)
#endif

struct array_note; /* private */

struct array_access {
	const void *items;
	size_t count;
	size_t size; /* the size of one element */
	const char *type; /* a static text, or NULL if unknown; "const" and blanks are ignored */
	const void *list; /* the variable that holds items and count */
	bool is_declared; /* `list` never holds elements of another type */
	const char *file;
	unsigned line;
};

/* Records a new array of at least one element, with elements of `size` bytes. *notes: the list of
 * such records for the array's block of memory; NULL at first. */
void array_type_note(struct array_note **notes, const void *items, size_t size);
/* Drops a block's notes. Call it before the block is freed or reused, in any thread. */
void array_type_forget(struct array_note **notes);
/* Gives a new array the type of the array whose elements it takes over. */
void array_type_inherit(const void *items, const void *original);
/* Fails an assertion at the access's line if the array has elements of another type or size. */
void array_type_check(const struct array_access *access);
#endif
