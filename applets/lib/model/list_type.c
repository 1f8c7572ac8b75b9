/* Checks the type of a list's elements in the tests' builds, see LIST_AT in table.h. */
#include "applets/lib/model/table.h"
#ifdef SB_CHECK_TYPES
#include <string.h>

/* Reads the first two members of a struct that begins like struct list. */
static struct array_access begin_list_access(const void *list)
{
	struct list head;

	memcpy(&head, list, sizeof(head));
	return (struct array_access){ .items = head.items, .count = head.count, .list = list };
}

void *list_type_items(const void *list, const char *type, size_t size, const char *file,
		      unsigned line)
{
	struct array_access access = begin_list_access(list);

	access.type = type;
	access.size = size;
	access.file = file;
	access.line = line;
	array_type_check(&access);
	return (void *)access.items;
}

/* Returns the name of the table's struct, or NULL if no row names it. A table may borrow the rows
 * of its struct's first member, which is smaller. */
static const char *find_table_type(const struct table *table)
{
	for (const struct field *f = table->fields; f->name || f->table; f++) {
		if (f->owner && f->owner_size == table->size)
			return f->owner;
	}
	return nullptr;
}

void list_type_declare(const void *list, const struct table *table)
{
	struct array_access access = begin_list_access(list);

	if (!access.count) /* most lists are empty */
		return;
	access.type = find_table_type(table);
	access.size = table->size;
	access.is_declared = true;
	access.file = __FILE__;
	access.line = __LINE__;
	array_type_check(&access);
}
#endif
