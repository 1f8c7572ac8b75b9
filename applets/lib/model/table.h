/* table.h - one table for each type drives decoding, encoding, copying and comparing. Pure.
 *
 * A type is a plain C struct and a `struct table` that names its fields as Docker's API does. API
 * bodies, log records, snapshots and `--format json` all use these tables. Everything that a
 * decoded struct points to lives in one arena and is never modified.
 */
#ifndef SB_MODEL_TABLE_H
#define SB_MODEL_TABLE_H
#include <stdint.h>
#include "base/arena.h"
#include "base/array_type.h"
#include "base/err.h"
#include "base/strings.h"
#include "codec/json.h"

enum field_kind {
	FIELD_STRING,	/* const char *; NULL = absent */
	FIELD_BOOL,	/* int */
	FIELD_BOOL_OPT,	/* int *; NULL = absent */
	FIELD_I64,	/* int64_t; also durations in nanoseconds */
	FIELD_I64_OPT,	/* int64_t *; NULL = absent */
	FIELD_U64,	/* uint64_t */
	FIELD_U64_OPT,	/* uint64_t *; NULL = absent */
	FIELD_NANO,	/* int64_t in units of 10^-9: a JSON fraction */
	FIELD_TIME,	/* int64_t, Unix ns: RFC 3339 text */
	FIELD_ENUM,	/* int, an index into field.names; the case of letters is ignored */
	FIELD_STRINGS,	/* struct strings */
	FIELD_LABELS,	/* struct labels: an object of strings */
	FIELD_STRUCT,	/* an inline struct (field.table) */
	FIELD_POINTER,	/* a pointer to a struct; NULL = absent */
	FIELD_LIST,	/* struct list of field.table */
	FIELD_FLAT,	/* an inline struct whose members are written into the parent's object */
	FIELD_RAW,	/* struct slice: JSON text kept as received, because only others interpret
			 * it */
};

enum field_flags {
	FIELD_OMIT_EMPTY = 1,	/* omitted when zero, NULL or empty (Go's omitempty); without this
				 * flag only NULL strings, NULL pointers and empty raw fields are
				 * omitted */
	FIELD_INTERNAL = 2,	/* written to log, snapshot and agents, but never to API answers;
				 * ignored when a client sends it */
	FIELD_HIDDEN = 4,	/* accepted from clients and kept, but never written to API
				 * answers */
	FIELD_CARRIED = 8,	/* may be stored at any level: older managers keep it among the
				 * extras, and need not understand it */
	/* Only model_decode_request refuses a wrong value in or below the field. Otherwise that
	 * value counts as absent: a release has stored the field without looking into it. */
	FIELD_LENIENT = 256,
	/* The `struct slice` in front of the member has the JSON as it was received. That text is
	 * encoded and compared, so all versions agree byte for byte, and clients get back what they
	 * sent; the member is its meaning. Without a text, the member is encoded. Code that
	 * changes the member empties the text. */
	FIELD_KEPT = 16,
	FIELD_IN_EXTRA = 32,	/* only decoded: its JSON stays in the struct's `extra` */
	FIELD_EXACT = 64,	/* below the field, a name in another case has no effect */
	FIELD_32_BITS = 128,	/* of FIELD_U64: the limit of the value */
	/* Of a number: a wrong value counts as absent in a request, too, because a release has
	 * accepted and dropped the member. model_ignored names it. */
	FIELD_TOLERANT = 512,
	/* A pointer to the member's parsed form is in front of it. A deep copy gets NULL there. */
	FIELD_PARSED = 1024,
	FIELD_LEVEL_SHIFT = 11,	/* the higher bits: the level that has added the field
				 * (model/level.h); 0: LEVEL_OLDEST has it */
};

struct field {
	const char *name;
	enum field_kind kind;
	uint16_t flags, offset;
	union {
		const struct table *table;	/* for STRUCT, POINTER, LIST, FLAT */
		const char *const *names;	/* for ENUM: [0] is the value when the field is
						 * absent; ends with NULL */
	};
	const uint8_t *levels;	/* for ENUM: the level of each name; NULL: the field's */
#ifdef SB_CHECK_TYPES
	const char *owner;	/* the type that has the member, as in "struct mount"; or NULL */
	size_t owner_size;
#endif
};

/* For a row's macro: the place of a member in `struct type`. */
#ifdef SB_CHECK_TYPES
#define FIELD_PLACE(type, member) \
	.offset = offsetof(struct type, member), .owner = "struct " #type, \
	.owner_size = sizeof(struct type)
#else
#define FIELD_PLACE(type, member) .offset = offsetof(struct type, member)
#endif

struct table {
	const char *name;		/* for messages: "ServiceSpec" */
	size_t size;			/* of the struct */
	size_t extra;			/* offset of its `struct slice extra`, or TABLE_NO_EXTRA.
					 * `extra` keeps the members that a newer client sent, to
					 * return them unchanged */
	const struct field *fields;	/* ends with name = NULL. A single field named "" is the
					 * whole value, without an object around it */
};
#define TABLE_NO_EXTRA ((size_t)-1)

struct label {
	const char *key, *value;
};

struct labels {
	struct label *items;	/* sorted by key, no duplicates */
	uint32_t count;
};

struct list {
	void *items;		/* array of the table's struct */
	uint32_t count;
};

enum model_form {
	MODEL_API,	/* without internal fields */
	MODEL_STORE,	/* with them: snapshot, agents */
	MODEL_BRIEF,	/* the log: the same without zeros, which decoding restores */
};

enum {
	MODEL_LIST_MAX = 10000,		/* elements in one list */
	/* Levels of brackets in one raw field or in one struct's extras. The API defines at most 5.
	 * Our own types add 10, and the messages to the log and to agents a few more; together they
	 * stay within JSON_DEPTH_MAX, so we can read everything that we have accepted. */
	MODEL_RAW_DEPTH_MAX = 16,
	MODEL_IGNORED_MAX = 100,	/* more do not fit into an answer */
};

/*
 * Fills *out (table->size bytes, zeroed first) from a JSON object. JSON null counts as absent.
 * Names match in any case, exact matches first, like Go's decoder. 0, or ERR_INVALID / ERR_LIMIT
 * with a msg that names the path ("TaskTemplate.Resources.Limits.NanoCPUs: must be an integer",
 * "EndpointSpec.Ports[1].Protocol: ..."). Everything that *out points to lives in a.
 */
int model_decode(struct arena *a, const struct table *table, enum model_form form,
		 const struct json *node, void *out, struct errmsg *msg);
/* Decodes a client's request (MODEL_API), and also refuses wrong values in lenient fields. stored:
 * the struct that the request replaces, or NULL; JSON that it keeps is not refused. */
int model_decode_request(struct arena *a, const struct table *table, const struct json *node,
			 const void *stored, void *out, struct errmsg *msg);
/* Returns the paths of the members of a request that model_decode_request gives no meaning, such as
 * "Mounts[1].Colour": at most MODEL_IGNORED_MAX. Omits values that ask for nothing: null, false, 0,
 * "", and lists and objects of these. */
struct strings model_ignored(struct arena *a, const struct table *table, const struct json *node);
/* Decodes JSON text, like model_decode. */
int model_parse(struct arena *a, const struct table *table, enum model_form form,
		struct slice text, void *out, struct errmsg *msg);
/* Writes the member `key` as an object of strings. */
void model_write_labels(struct json_writer *w, const char *key, const struct labels *labels);
void model_encode(struct json_writer *w, const struct table *table, enum model_form form,
		  const void *in);
/* Returns a deep copy in a. */
void *model_copy(struct arena *a, const struct table *table, const void *in);
/* The same into *out; only what it points to is in a. */
void model_copy_to(struct arena *a, const struct table *table, const void *in, void *out);
/* Returns 1 if all fields and extras are equal; NULL equals "". */
int model_equal(const struct table *table, const void *a, const void *b);
/* The same for two lists whose elements the table describes. */
int model_equal_lists(const struct table *table, const struct list *a, const struct list *b);

/* Returns the value of a label, or NULL. */
const char *labels_get(const struct labels *l, const char *key);
/* Returns a copy of l in a, with key set to value. */
struct labels labels_with(struct arena *a, const struct labels *l, const char *key,
			  const char *value);
/* Returns a copy of l in a, without key. */
struct labels labels_without(struct arena *a, const struct labels *l, const char *key);

/*
 * Returns an element of a list: LIST_AT(&spec->ports, struct port_config, i)->target_port
 *
 * The list may also be another struct that begins like struct list. The tests' builds assert that
 * it has elements of that type (base/array_type.h). They know the type from the table that has
 * decoded, copied or encoded the list, or else from the first LIST_AT. They check only lists whose
 * items come from arena_array or arena_grow.
 */
#ifdef SB_CHECK_TYPES
#define LIST_AT(list, type, i) \
	(&((type *)list_type_items(list, #type, sizeof(type) + 0 * LIST_SHAPE(typeof(*(list))), \
				   __FILE__, __LINE__))[i])
/* Does not compile unless the type begins like struct list. */
#define LIST_SHAPE(type) \
	sizeof(char[offsetof(type, items) == 0 && offsetof(type, count) == sizeof(void *) ? 1 : -1])
#else
#define LIST_AT(list, type, i) (&((type *)(list)->items)[i])
#endif
/* Returns the list's items, for LIST_AT. */
void *list_type_items(const void *list, const char *type, size_t size, const char *file,
		      unsigned line);
/* Asserts that the list has elements of the table's struct, and notes that for LIST_AT. Call it
 * within IF_TYPES_CHECKED. */
void list_type_declare(const void *list, const struct table *table);
#endif
