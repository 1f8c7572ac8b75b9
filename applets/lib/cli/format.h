/* format.h - evaluates the Go template of --format (see codec/template.h). Pure. */
#ifndef SB_APPLETS_CLI_FORMAT_H
#define SB_APPLETS_CLI_FORMAT_H
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "codec/json.h"

/* Returns 1 if text is a template: "{{.Name}}" or "table {{.ID}}\t{{.Name}}". */
int format_is_template(const char *text);
/*
 * Replaces *lines, as rows_write makes them for ROWS_TEMPLATE, by one line for each row. With
 * "table" in front of the template, writes headings and aligns what is between tabs. \t and \n may
 * be written as such, like in docker. 0, or an error of template_run with msg.
 */
int format_rows(struct arena *a, const char *format, struct buf *lines, struct errmsg *msg);
/* Appends what the template gives for an object of the API, and a line break. Errors as above. */
int format_object(struct arena *a, const char *format, const struct json *object, struct buf *out,
		  struct errmsg *msg);
#endif
