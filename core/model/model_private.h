/* model_private.h - macros for writing tables. Pure. Only for core/model. */
#ifndef SB_MODEL_MODEL_PRIVATE_H
#define SB_MODEL_MODEL_PRIVATE_H
#include <stddef.h>
#include "model/table.h"

/* One row of a table: struct type, member, JSON name, kind, flags. */
#define ROW(type, member, json, kind_, flags_) \
	{ .name = (json), .kind = (kind_), .flags = (flags_), \
	  .offset = offsetof(struct type, member) }
#define ROW_TABLE(type, member, json, kind_, flags_, table_) \
	{ .name = (json), .kind = (kind_), .flags = (flags_), \
	  .offset = offsetof(struct type, member), .table = (table_) }
#define ROW_ENUM(type, member, json, names_, flags_) \
	{ .name = (json), .kind = FIELD_ENUM, .flags = (flags_), \
	  .offset = offsetof(struct type, member), .names = (names_) }
#define OMIT FIELD_OMIT_EMPTY
/* A flag: the level that has added the field. Such a field is omitted while it is empty. */
#define SINCE(level) (OMIT | (level) << FIELD_LEVEL_SHIFT)

/* Returns 1 if the field, which lies at `at`, is zero, NULL or empty. */
int model_is_empty(const struct field *f, const void *at);

/* ID, Version, CreatedAt, UpdatedAt: the first, flat member of every object. */
extern const struct table meta_table, version_table, platform_table, driver_table;
#endif
