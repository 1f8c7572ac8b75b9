/* model_private.h - macros for writing tables. Pure. Only for lib/model. */
#ifndef SB_MODEL_MODEL_PRIVATE_H
#define SB_MODEL_MODEL_PRIVATE_H
#include <stddef.h>
#include "applets/lib/model/table.h"

/* One row of a table: struct type, member, JSON name, kind, flags. */
#define ROW(type, member, json, kind_, flags_) \
	{ .name = (json), .kind = (kind_), .flags = (flags_), \
	  FIELD_PLACE(type, member) }
#define ROW_TABLE(type, member, json, kind_, flags_, table_) \
	{ .name = (json), .kind = (kind_), .flags = (flags_), \
	  FIELD_PLACE(type, member), .table = (table_) }
#define ROW_ENUM(type, member, json, names_, flags_) \
	{ .name = (json), .kind = FIELD_ENUM, .flags = (flags_), \
	  FIELD_PLACE(type, member), .names = (names_) }
/* A field that is kept as received. Does not compile unless MEMBER_text is in front of it. */
#define ROW_KEPT(type, member, json, kind_, flags_, table_) \
	ROW_TABLE(type, member, json, kind_, OMIT | FIELD_KEPT | FIELD_LENIENT | (flags_) | \
		  0 * sizeof(char[offsetof(struct type, member##_text) + sizeof(struct slice) == \
				  offsetof(struct type, member) ? 1 : -1]), table_)
/* The labels of a spec. Does not compile unless the member `parsed` is in front of them. */
#define ROW_PARSED_LABELS(type, flags_) \
	ROW(type, labels, "Labels", FIELD_LABELS, FIELD_PARSED | (flags_) | \
	    0 * sizeof(char[offsetof(struct type, parsed) + sizeof(void *) == \
			    offsetof(struct type, labels) ? 1 : -1]))
#define OMIT FIELD_OMIT_EMPTY
#define IN_EXTRA (OMIT | FIELD_IN_EXTRA | FIELD_LENIENT)
/* A flag: the level that has added the field. Such a field is omitted while it is empty. */
#define SINCE(level) (OMIT | (level) << FIELD_LEVEL_SHIFT)

/* Returns 1 if the field, which lies at `at`, is zero, NULL or empty. */
int model_is_empty(const struct field *f, const void *at);

/* Returns the field that a member of an object names, and its offset in the struct; or NULL. */
const struct field *model_find_field(const struct table *table, const struct json *member,
				     size_t *offset);

/* ID, Version, CreatedAt, UpdatedAt: the first, flat member of every object. */
extern const struct table version_table, platform_table, driver_table;
extern const struct table unread_table;

/* Returns the text of the field whose member is at `at`; empty unless the field is kept. */
static inline struct slice model_kept_text(const struct field *f, const void *at)
{
	return f->flags & FIELD_KEPT ? ((const struct slice *)at)[-1] : (struct slice){ NULL, 0 };
}

/* Returns 1 if the table's only field is the whole value. */
static inline int model_is_bare(const struct table *table)
{
	return table->fields[0].name && !table->fields[0].name[0];
}

/* Appends the JSON that stands for a field in a snapshot; nothing if the field is empty. */
void model_field_text(struct buf *out, const struct field *f, const void *at);
#endif
