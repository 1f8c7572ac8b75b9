/* load.h - converts a compose file to services and networks. Pure.
 *
 * Does the same as Docker's `stack deploy` (docker/cli cli/compose/loader and convert), but errors
 * have line numbers. Tables define how to handle each key of each mapping.
 */
#ifndef SB_STACK_LOAD_H
#define SB_STACK_LOAD_H
#include "model/node.h"
#include "model/payload.h"

struct yaml;

#define STACK_LABEL "com.docker.stack.namespace"
#define STACK_IMAGE_LABEL "com.docker.stack.image"

enum {
	/* Limit for the total size of all texts, interpolated and copied: aliases could repeat a
	 * text of YAML_TEXT_MAX bytes in each of YAML_NODES_MAX nodes. */
	STACK_TEXT_MAX = 32 * 1024 * 1024,
	STACK_PORTS_MAX = 20000,	/* in all services: a short range can mean many ports */
	STACK_WARNINGS_MAX = 1000,	/* more than a user reads; the last one says that others are
					 * missing */
};

struct stack_source {
	const char *file;	/* for messages */
	struct slice text;
	const struct stack_source *over;	/* a later file, of which only `file`, `text`
						 * and `over` count: it wins; or NULL */
	const char *dir;	/* absolute: base folder for relative paths in the file */
	struct strings env_files;	/* absolute paths: files with further variables */
	int skip_interpolation;	/* only merge the files into stack.tree; variables stay */
	void *context;
	/* Returns a variable of the caller's environment, or NULL. */
	const char *(*env)(void *context, const char *name);
	/* Appends a file's content to out, up to out's limit. 0, or an error with msg. */
	int (*read)(void *context, const char *path, struct buf *out, struct errmsg *msg);
};

enum payload_kind { PAYLOAD_SECRET, PAYLOAD_CONFIG, PAYLOAD_KINDS };

struct stack_payload {
	struct payload_spec spec;	/* spec.name: the name in the API */
	int external;			/* must already exist, so it has no data here */
};

struct stack {
	const char *name;
	const struct yaml *tree;	/* the merged files, with the values of variables */
	struct list services;	/* struct service_spec, in the file's order, with the stack's prefix
				 * in their names */
	struct list after;	/* struct strings, one for each service: names of services that must
				 * start before it (model/service.h: start_after) */
	struct list networks;	/* struct network_spec: those that a service uses, with the stack's
				 * prefix in their names */
	struct list payloads[PAYLOAD_KINDS];	/* struct stack_payload */
	struct strings externals;	/* names of networks that must already exist */
	struct strings warnings;	/* "FILE:LINE:COLUMN: path: what is ignored" */
};

/*
 * Loads the files. 0, or ERR_INVALID, ERR_LIMIT, ERR_UNSUPPORTED, or an error of source->read, with
 * msg "FILE:LINE:COLUMN: path: why". All of *out lives in a.
 */
int stack_load(struct arena *a, const char *name, const struct stack_source *source,
	       struct stack *out, struct errmsg *msg);

/* Checks a stack's name, which must be valid in services' names. 0 or ERR_INVALID. */
int stack_check_name(const char *name, struct errmsg *msg);
#endif
