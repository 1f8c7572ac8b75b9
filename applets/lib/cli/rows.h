/* rows.h - prints lists like docker: as a table, as JSON lines, or only the ids. Pure. */
#ifndef SB_APPLETS_CLI_ROWS_H
#define SB_APPLETS_CLI_ROWS_H
#include "applets/lib/cli/option.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

enum rows_form {
	ROWS_TABLE, ROWS_JSON, ROWS_QUIET,
	ROWS_TEMPLATE,	/* like ROWS_JSON, after a line with the headings: for rows_finish */
};

struct column {
	const char *title;	/* heading in the table */
	const char *field;	/* name in the JSON object, as Docker's --format */
};

struct rows {
	uint32_t json_columns;		/* a bit for each column whose cells are JSON values */
	const struct column *columns;	/* read, as the next */
	unsigned width;
	struct arena *arena;		/* private, as all further fields */
	const char **cells;
	uint32_t count, capacity;
};

/* Prepares a list. columns: `width` of them; borrowed. ROWS_QUIET prints the first one. */
void rows_init(struct rows *r, struct arena *a, const struct column *columns, unsigned width);
/* Adds a row and returns its cells, all "" at first; valid until the next row is added. */
const char **rows_add(struct rows *r);
void rows_write(const struct rows *r, enum rows_form form, struct buf *out);

/* The options that all lists have; a command's struct begins with them. */
struct rows_options {
	const char *format;
	int quiet, no_trunc, no_resolve;
	struct strings filter;
};

#define ROWS_OPTION(letter_, name_, kind_, member, placeholder_, help_) \
	{ name_, letter_, kind_, placeholder_, NULL, help_, \
	  offsetof(struct rows_options, member), NULL }
#define ROWS_FORMAT ROWS_OPTION(0, "format", OPTION_STRING, format, NULL, \
	"Output format: table, json (one object in each line), or a Go template")
#define ROWS_QUIET_FLAG ROWS_OPTION('q', "quiet", OPTION_FLAG, quiet, NULL, "Only print IDs")
#define ROWS_NO_TRUNC ROWS_OPTION(0, "no-trunc", OPTION_FLAG, no_trunc, NULL, \
	"Do not truncate the output")
#define ROWS_NO_RESOLVE ROWS_OPTION(0, "no-resolve", OPTION_FLAG, no_resolve, NULL, \
	"Print IDs instead of names")
#define ROWS_FILTER ROWS_OPTION('f', "filter", OPTION_LIST, filter, "filter", \
	"Show only what matches key=value")

/* Reads the options. 0 and *form, or ERR_INVALID with msg. */
int rows_form(const struct rows_options *o, enum rows_form *form, struct errmsg *msg);

/* Evaluates the template of --format, if there is one, over what rows_write has written. 0, or an
 * error with msg. */
int rows_finish(const struct rows_options *o, struct arena *a, struct buf *out,
		struct errmsg *msg);

/* Appends text without control characters: nodes and engines provide much of the shown text, and it
 * must not move the cursor. */
void rows_add_text(struct buf *out, const char *text);
/* Returns the first 12 characters of an id, or all with no_trunc; "" for NULL. */
const char *rows_id(struct arena *a, const char *id, int no_trunc);
/* Returns "5 seconds ago", in docker's words; both times are Unix times in nanoseconds. */
const char *rows_ago(struct arena *a, int64_t then_ns, int64_t now_ns);
/* Returns the labels of an object of the API as "a=1,b=2". */
const char *rows_labels(struct arena *a, const struct json *object);
/* Compares names like docker, so that "web10" follows "web9": < 0, 0, > 0. */
int rows_compare_names(const char *a, const char *b);
#endif
