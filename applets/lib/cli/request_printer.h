/* request_printer.h - prints the request log, for `service logs` and `compose logs`. Pure.
 *
 * The entries arrive like the log lines of tasks (log_reader.h). Parts of them come from visitors,
 * and a node may be compromised, so no control character is printed.
 */
#ifndef SB_APPLETS_LIB_CLI_REQUEST_PRINTER_H
#define SB_APPLETS_LIB_CLI_REQUEST_PRINTER_H
#include "applets/lib/cli/cli.h"

#define REQUEST_PRINTER_HELP	    "Print the failed and slow requests to the routes instead"
#define REQUEST_PRINTER_FORMAT_HELP "With --requests: the form of the output"

/* The values of --format. */
extern const char *const request_printer_formats[];

/* The requests to print. Each text is the value of an option, or NULL if it was not given. */
struct request_choice {
	const char *service_ids; /* separated by commas */
	const char *project; /* a followed log also includes this project's new services; or NULL */
	const char *since, *until, *tail;
	bool follows, as_json;
};

/* Prints the requests of all nodes in order of time. Returns the exit status, which is not 0 if a
 * node's requests are missing. */
[[nodiscard]] int request_printer_run(struct cli *cli, const struct request_choice *choice);
/* Appends an entry as a line of text or of JSON, with the name of its node. Returns false for an
 * entry that is no JSON object. */
[[nodiscard]] bool request_printer_write(struct slice entry, const char *node, bool as_json,
					 struct buf *out);
#endif
