/* option.h - parses options, and writes their help and completion, from one table for each command.
 * Pure.
 *
 * A command's values are a plain struct, zeroed before parsing; each row of the table names the
 * member for its value. Options that are not given stay zero:
 *
 *	OPTION_FLAG	int: 0 not given, OPTION_YES, OPTION_NO (--flag=false)
 *	OPTION_STRING	const char *: NULL not given
 *	OPTION_LIST	struct strings, one item each time it is given
 *	others		struct option_number
 */
#ifndef SB_APPLETS_CLI_OPTION_H
#define SB_APPLETS_CLI_OPTION_H
#include <stddef.h>
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "applets/lib/model/table.h"

enum option_kind {
	OPTION_FLAG,
	OPTION_STRING,
	OPTION_LIST,
	OPTION_COUNT,		/* a decimal number >= 0 */
	OPTION_INT,		/* a decimal number */
	OPTION_DURATION,	/* "1m30s": nanoseconds */
	OPTION_SIZE,		/* "64m": bytes */
	OPTION_NANO,		/* "0.5": in units of 10^-9 */
	OPTION_CHOICE,		/* one of choices: its index */
};

enum { OPTION_YES = 1, OPTION_NO = -1 };

struct option_number {
	int64_t value;
	int given;
};

struct option {
	const char *name;		/* "limit-memory", without dashes */
	char letter;			/* 'e' for -e, or 0 */
	enum option_kind kind;
	const char *placeholder;	/* for the value in the help; NULL: the kind's default */
	const char *default_text;	/* for the help; NULL: not mentioned */
	const char *help;
	size_t offset;			/* in the command's struct */
	const char *const *choices;	/* ended by NULL; unless OPTION_CHOICE, only suggestions */
};

struct cli;

struct command {
	const char *name;		/* "create"; "" in an applet without subcommands */
	const char *summary;		/* one line, no full stop */
	const char *arguments;		/* "IMAGE [COMMAND] [ARG...]", or "" */
	const char *example;		/* the words after the command's name; NULL: no example */
	const struct option *options;	/* ended by name = NULL; NULL: none */
	size_t size;			/* size of the command's struct */
	int (*run)(struct cli *cli);	/* returns the exit status; see lib/cli/cli.h */
	int8_t args_min, args_max;	/* number of arguments; args_max < 0: any */
	int8_t options_first;		/* 1: everything after the first argument is an argument,
					 * not an option */
	int8_t alone;			/* 1: the command does not use the manager's API: no
					 * --host */
	int8_t shows;			/* 1: the command only shows what the manager knows: so it
					 * works, with a warning, without a leader, too */
};

/* The result of parsing; everything is in the arena or in argv. */
struct option_result {
	void *values;		/* command->size bytes */
	char **args;		/* arg_count of them, then NULL */
	int arg_count;
	int help;		/* --help was given: the other words were not checked */
	const char *host;	/* --host, -H; NULL when not given */
};

/*
 * Parses argv[1..argc). 0, or ERR_INVALID with a msg that names the wrong option or the number of
 * arguments.
 */
int option_parse(const struct command *c, struct arena *a, int argc, char **argv,
		 struct option_result *out, struct errmsg *msg);

/* Writes the help text. path: the command, such as "swarmbox service create". */
void option_help(const struct command *c, const char *path, struct buf *out);

/* Ends a line that has the command's name with the words of c->example, which is not NULL. */
void option_add_example(const struct command *c, struct buf *out);

/* Writes what may stand in place of `word`, which follows `previous`; as applet_complete. */
void option_complete(const struct command *c, const char *previous, const char *word,
		     struct buf *out);
#endif
