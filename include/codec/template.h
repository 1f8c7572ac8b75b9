/* template.h - evaluates the commonly used part of Go's text/template over JSON. Pure.
 *
 * For tasks' environment, hostname and mounts, for secrets and configs, and for --format:
 *
 *	{{.Task.Slot}}  {{$}}  {{- trims blanks -}}  comments
 *	{{if X}}..{{else if Y}}..{{else}}..{{end}}  {{with X}}..{{end}}
 *	{{range .Ports}}{{.}}{{else}}none{{end}}  {{range $i, $e := .Ports}}  {{$x := .Name}}
 *	{{upper (index .Labels "a.b")}}  {{.Name | printf "%-10s"}}
 *
 * Functions: and or not eq ne lt le gt ge index len print printf println, and docker's join json
 * lower prettyjson split title truncate upper. A text is written "..." or `...`.
 *
 * A number equals a text with the same digits, because Docker's .Task.Slot is a text.
 */
#ifndef SB_CODEC_TEMPLATE_H
#define SB_CODEC_TEMPLATE_H
#include "codec/json.h"

enum {
	TEMPLATE_DEPTH_MAX = 16,	/* nested blocks, and nested parentheses */
	TEMPLATE_STEPS_MAX = 100000,	/* actions of one text, because a range repeats some */
};

enum template_missing {
	TEMPLATE_MISSING_FAILS,	/* a missing member is an error */
	TEMPLATE_MISSING_EMPTY,	/* it counts as empty: Docker's API leaves out empty members */
};

struct template_data {
	const struct json *dot;
	enum template_missing missing;
	const char *maps;	/* what is missing in members of this name is empty; or NULL */
	/* Adds the functions env, secret and config; or NULL. Returns the text with that name, or a
	 * slice without data. With it, errors name a line and quote nothing: it may be secret. */
	struct slice (*lookup)(void *context, struct slice function, struct slice name);
	void *context;
	size_t *work;	/* counts for several texts that share one limit, from 0; or NULL */
};

/*
 * Evaluates text and appends the result to out. Allocates all it needs in a. 0; ERR_INVALID
 * (syntax, an unknown function or member) or ERR_LIMIT (depth, steps, out is full), with msg of one
 * line.
 */
int template_run(struct arena *a, struct slice text, const struct template_data *data,
		 struct buf *out, struct errmsg *msg);
#endif
