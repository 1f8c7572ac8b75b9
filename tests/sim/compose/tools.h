/* tools.h - the few Unix commands that simulated computers and containers have. Pure.
 *
 *	cat [FILE]	echo WORD...	ls FOLDER	mkdir FOLDER	rm PATH		mv PATH PATH
 *	printenv NAME	hostname	exit NUMBER	sh -c 'COMMAND'
 *	sed -i s/TEXT/TEXT/ FILE	without patterns; \n is a line's end; any mark may replace /
 *
 * "> FILE" or ">> FILE" may follow a command.
 */
#ifndef SB_TESTS_SIM_COMPOSE_TOOLS_H
#define SB_TESTS_SIM_COMPOSE_TOOLS_H
#include "memfs.h"

enum { TOOLS_UNKNOWN = 127 };

struct tools_mount {
	const char *target, *source;
	int is_read_only;
};

/* The files, variables and host name that a simulated command sees. */
struct tools_view {
	struct memfs *fs;
	const char *folder, *hostname;
	struct labels variables;
	struct list mounts; /* struct tools_mount; without any, paths are the computer's own */
};

/* Returns the innermost mount around an absolute path, or NULL. */
const struct tools_mount *tools_find_mount(const struct tools_view *v, const char *path);
/* Returns where v->fs has a path; in the run's arena. */
const char *tools_locate(const struct tools_view *v, const char *path);
/* Runs a command, and appends its output and errors to out. Returns its exit status. For an unknown
 * command, returns TOOLS_UNKNOWN and prints nothing. */
[[nodiscard]] int tools_run(const struct tools_view *v, struct strings words, struct slice input,
			    struct buf *out);
#endif
