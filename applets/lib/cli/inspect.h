/* inspect.h - prints objects of the API: service, node and network inspect. Pure. */
#ifndef SB_APPLETS_CLI_INSPECT_H
#define SB_APPLETS_CLI_INSPECT_H
#include "applets/lib/cli/cli.h"

struct inspect_options {
	const char *format;
	int pretty, verbose;
};

#define INSPECT_FORMAT { "format", 'f', OPTION_STRING, NULL, NULL, \
	"Output format: json (one object in each line), or a Go template", \
	offsetof(struct inspect_options, format), NULL }
#define INSPECT_PRETTY { "pretty", 0, OPTION_FLAG, NULL, NULL, \
	"Print a readable summary", offsetof(struct inspect_options, pretty), NULL }

/*
 * Prints all objects that the arguments name: as an indented JSON array; with --format json one
 * object in each line, or what a template gives; with --pretty as `pretty` writes them (NULL: not
 * available). path: returns the path of a named object, as cli_path. Prints an error for each
 * object that cannot be read, after the others. Returns the exit status.
 */
int inspect_run(struct cli *cli, const char *(*path)(struct cli *cli, const char *name),
		int (*pretty)(struct cli *cli, const struct json *object, struct buf *out,
			      struct errmsg *msg));
#endif
