/* yaml.h - parses YAML 1.1 into a tree with line numbers, within limits. Pure.
 *
 * The text is UTF-8, or UTF-16 after a byte order mark; the tree has UTF-8.
 *
 * libyaml, hidden behind this header. Aliases and merge keys (<<) are expanded into the tree, and
 * the result counts against YAML_NODES_MAX, so an alias bomb is ERR_LIMIT. A scalar keeps its text
 * and whether it was quoted; the caller interprets it as number, bool or null with yaml_is_null and
 * friends.
 */
#ifndef SB_CODEC_YAML_H
#define SB_CODEC_YAML_H
#include <stdint.h>
#include "base/arena.h"
#include "base/err.h"
#include "base/slice.h"

enum {
	YAML_DEPTH_MAX = 64,
	YAML_TEXT_MAX = 8 * 1024 * 1024,
	YAML_NODES_MAX = 300000,	/* 22 MB; 5 MB of usual lines have about 200,000 */
};

enum yaml_type { YAML_SCALAR, YAML_LIST, YAML_MAP };

/* From the tags !reset and !override: for callers that merge files. */
enum yaml_merge { YAML_MERGE, YAML_RESET, YAML_OVERRIDE };

struct yaml {
	uint8_t type;		/* enum yaml_type */
	uint8_t merge;		/* enum yaml_merge */
	uint8_t plain;		/* 1: a scalar without quotes, not a block */
	uint32_t count;		/* number of children */
	struct slice text;	/* a scalar's text, followed by a NUL */
	struct slice key;	/* set on the children of a map */
	unsigned line, column;	/* position of the key if the parent is a map, else of the value;
				 * from 1 */
	struct yaml *first;	/* first child; children are in the file's order */
	struct yaml *next;
	const char *file;	/* as given to yaml_parse */
	const void *note;	/* for the caller; at first NULL */
};

/*
 * Parses the first document. file: a name for messages. All nodes live in the arena.
 * Returns 0, or the line (from 1) where a second document begins, which is not read, and *root
 * (NULL for an empty document); ERR_INVALID (syntax, duplicate key, a key that is not a scalar,
 * invalid UTF-8, a NUL, unknown or recursive alias, a tag other than !!str, !!int, !!float, !!bool,
 * !!null, !!map, !!seq, !!merge, !reset, !override and !) or ERR_LIMIT (depth, size, nodes).
 * msg is "FILE:LINE:COLUMN: what".
 * Merged children follow a map's own ones, with the position where they were written.
 */
int yaml_parse(struct arena *a, const char *file, struct slice text, struct yaml **root,
	       struct errmsg *msg);
/* Parses all documents; an alias may name an anchor of an earlier one. *first: the first that is
 * not empty, or NULL; `next` leads to the others. Returns 0, or an error as yaml_parse. */
int yaml_parse_all(struct arena *a, const char *file, struct slice text, struct yaml **first,
		   struct errmsg *msg);
/* Removes the first document from such a chain, and returns it. */
struct yaml *yaml_take_document(struct yaml **chain);

/* Returns a map's child, or NULL (also if map is NULL or not a map). */
struct yaml *yaml_get(const struct yaml *map, const char *key);
/* Returns 1 for a plain empty scalar, ~, null, Null or NULL, and if node is NULL. */
int yaml_is_null(const struct yaml *node);
/* Reads plain true/false/yes/no/on/off, in the three cases of YAML 1.1. 0 and *value, or
 * ERR_INVALID. */
int yaml_to_bool(const struct yaml *node, int *value);
#endif
