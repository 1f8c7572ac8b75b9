/* tree.h - a JSON document that can be changed and written back without losing unknown members.
 * Pure.
 *
 * docker-machine uses the same config.json, so members that only docker-machine knows must stay in
 * their place. Paths are keys joined by dots: "HostOptions.EngineOptions.Labels". Everything lives
 * in the arena that the tree was parsed into.
 */
#ifndef SB_APPLETS_CLI_TREE_H
#define SB_APPLETS_CLI_TREE_H
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "codec/json.h"
#include "applets/lib/model/table.h"

struct tree {
	struct tree *next;	/* the next member or element */
	struct tree *first;	/* for objects and arrays */
	const char *key;	/* for members; else NULL */
	const char *text;	/* a string; a number as in the text */
	enum json_type type;
	int truth;		/* value of a JSON_BOOL */
};

/* Returns NULL with msg if json_parse refuses the text. */
struct tree *tree_parse(struct arena *a, struct slice text, struct errmsg *msg);
/* Returns a new, empty object. */
struct tree *tree_new(struct arena *a);

/* Returns the value at path, or NULL. t may be NULL. */
const struct tree *tree_find(const struct tree *t, const char *path);
/* Returns the first element inside the value at path, or NULL; the others follow by `next`. */
struct tree *tree_items(const struct tree *t, const char *path);
/* Returns a string; "" if it is missing or has another type. */
const char *tree_text(const struct tree *t, const char *path);
/* Returns an integer; 0 if it is missing or has another type. */
int64_t tree_number(const struct tree *t, const char *path);
int tree_is_true(const struct tree *t, const char *path);
/* Returns the strings of an array, in a; an empty list if there is no array. */
struct strings tree_list(struct arena *a, const struct tree *t, const char *path);

/* These set the value at path. They create missing objects, and append new members. */
void tree_set_text(struct arena *a, struct tree *t, const char *path, const char *text);
void tree_set_number(struct arena *a, struct tree *t, const char *path, int64_t value);
void tree_set_bool(struct arena *a, struct tree *t, const char *path, int value);
void tree_set_list(struct arena *a, struct tree *t, const char *path, struct strings list);
/* Sets the member at path to value, a whole tree. */
void tree_set(struct arena *a, struct tree *t, const char *path, const struct tree *value);
/* Sets the member at path to an array whose only element is value. */
void tree_set_only(struct arena *a, struct tree *t, const char *path, const struct tree *value);
void tree_remove(struct tree *t, const char *path);
/* Adds the members of `from` that t lacks or has as null, also in the objects inside. Both are
 * objects; `from` is used up. */
void tree_add_missing(struct tree *t, struct tree *from);

/* Writes JSON like Go, with '<', '>' and '&' escaped. indent: blanks for each level; 0: everything
 * in one line. */
void tree_write(const struct tree *t, unsigned indent, struct buf *out);
#endif
