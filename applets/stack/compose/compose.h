/* compose.h - `swarmbox compose`: a Compose project as a stack. Pure, except for compose_main*.
 *
 * commands.c has the table of all commands and options. A command is the file compose_NAME.c, or a
 * folder if it needs several files:
 *
 *	up/		`up`; up.c has the order of its steps
 *	run/		`run`
 *	config/		`config`
 *	archive/	`save` and `load`
 *	destroy/	`destroy`
 *
 * The commands share these:
 *
 *	project/	loads a project, reads its services and tasks, and starts or stops them
 *	data/		a project's files and data; begin with release_plan.h
 *	images/		chooses, pulls, builds and pushes images
 *	deployed/	the project as the swarm has it, for commands without a checkout
 *
 * docs/reference/projects.md says where the commands differ from Compose's.
 */
#ifndef SB_COMPOSE_COMPOSE_H
#define SB_COMPOSE_COMPOSE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/extract.h"
#include "codec/tar.h"
#include "applets/lib/model/service.h"

/* The options before the command. */
struct compose_globals {
	struct strings files, env_files, profiles;
	const char *name, *folder, *ansi, *progress;
	int is_dry, is_verbose, is_compatible, keeps_unused, unused;
	struct option_number parallel;
};

struct compose_program {
	const char *const *argv; /* ends with NULL; the program is searched in $PATH */
	struct strings variables; /* "NAME=value", added to the environment of this process */
	struct slice input;
	int is_read; /* `read` returns its output, which otherwise goes to our standard error */
	int is_silent; /* discards its standard error */
	int is_shown; /* its output goes to our output, and `read` returns its standard error */
};

/* The identity of the file at a path. */
struct compose_inode {
	uint64_t device, number;
	bool has_other_names; /* hard links */
	bool is_pipe; /* a real FIFO; `look` also reports sockets and devices as TAR_FIFO */
	bool is_folder;
	int64_t changed_ns; /* its ctime */
	int64_t born_ns; /* for a folder: its creation time, from dir_birth */
	uint64_t subvolume; /* for a folder: from dir_subvolume */
};

/* The commands of `swarmbox offsite`, which `backup` and `restore` run. The offsite applet depends
 * on this applet, so the main program passes the commands in. */
struct compose_offsite {
	const struct command *commands;
	void *(*open_edge)(void); /* returns the cli->edge for these commands */
};

/* The I/O functions and the state that the commands find in cli->edge. Each error message includes
 * the path or the program. */
struct compose_edge {
	struct compose_globals globals;
	int is_stand_in; /* the program runs under the name docker-compose */
	const char *const *environment; /* NAME=VALUE, up to a NULL; NULL if it cannot be listed */
	/* $SWARMBOX_HOST, if it has overridden docker's variables; else NULL or "". */
	const char *overriding;
	/* Sends a request to the address of a docker context; "default" means $DOCKER_HOST. Returns
	 * the address, or "" for an unknown context. If nothing answers, the status in *answer is
	 * unchanged. */
	const char *(*ask_context)(struct cli *cli, const char *name, const struct cli_request *r,
				   struct cli_answer *answer);
	/* Reads a file's kind, link, mode, owner, size and time. A socket is reported as TAR_FIFO.
	 * With `follows`, a link's target is described. Returns 0, ERR_NOT_FOUND, ERR_DENIED or
	 * ERR_IO. */
	int (*look)(struct arena *a, const char *path, int follows, struct tar_entry *out,
		    struct errmsg *msg);
	/* Reads a file's inode, without following a link. Errors are as for `look`. */
	int (*identify)(const char *path, struct compose_inode *out, struct errmsg *msg);
	/* Lists the names in a folder, sorted. Errors are as for `look`. */
	int (*list)(struct arena *a, const char *path, struct strings *names, struct errmsg *msg);
	/* Returns the path without symbolic links; if that fails, the path itself. */
	const char *(*resolve)(struct arena *a, const char *path);
	/* Creates a folder and its parents. Errors are as for `look`. */
	int (*make_folder)(const char *path, struct errmsg *msg);
	/* Starts a program, one at a time. Errors of spawn_start. */
	int (*start)(struct arena *a, const struct compose_program *p, struct errmsg *msg);
	/* Appends the program's next output. Returns 1, or 0 at the end. */
	int (*read)(struct buf *out);
	/* Waits for the program to exit, and discards API answers that were read ahead. Returns 1
	 * if the program has succeeded. */
	int (*finish)(struct cli *cli);
	/* Waits like cli->wait, for use after a Ctrl-C. Another Ctrl-C ends the process. */
	int (*pause)(struct cli *cli, uint64_t ms);
	/* Returns true if a program on this computer already uses the published port. */
	bool (*is_port_busy)(const struct port_config *port);
	/* Forks a guard process, which calls `take` with signal 0 if this process dies. Each call
	 * ends the previous guard, and take = NULL starts no new one. Returns 0, or an error with
	 * msg. */
	int (*guard)(void (*take)(void *context, int signal), void *context, struct errmsg *msg);
	/* Forwards our signals to the guard's `take` from now on. The third Ctrl-C ends this
	 * process. */
	void (*pass_signals)(void);
	const struct extractor *extract;
	const struct cli_stream *archive; /* the input of `load`, separate from cli->stream */
	/* Makes the user's terminal the standard input, if there is one. */
	void (*return_to_terminal)(void);
	/* Creates a private, temporary folder. Returns NULL with msg. */
	const char *(*make_scratch)(struct arena *a, struct errmsg *msg);
	void (*remove_scratch)(const char *path);
	/* The project's files are in a folder from make_scratch, which no task may mount. */
	bool has_unpacked_files;
	struct compose_offsite offsite;
	struct slice input; /* private to project.c: the text of `-f -`, once it has been read */
	/* private to project.c: the original cli, before --dry-run and --verbose have wrapped it */
	struct cli plain;
};

extern const struct command compose_commands[];
/* Describes `swarmbox compose` itself for the option parser. Its options are struct
 * compose_globals, and its arguments are the subcommand and everything after it. */
extern const struct command compose_front;

/* Like applet_complete, with the project's services and profiles. words[0] is "compose". Returns 1
 * if a file name is valid at the cursor, too. */
int compose_main_complete(char **words, int count, struct buf *out);
/* Runs `swarmbox compose`, and returns the exit status. `overriding` is as in struct compose_edge,
 * and is NULL unless the program runs under docker's name. */
[[nodiscard]] int compose_main(struct compose_offsite offsite, const char *overriding, int argc,
			       char **argv);
#endif
