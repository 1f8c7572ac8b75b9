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
 * docs/reference/projects.md says where the commands differ from Compose's, and why.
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
	const char *const *argv; /* ended by NULL; $PATH has the program */
	struct strings variables; /* "NAME=value", beside those of this process */
	struct slice input;
	int is_read; /* `read` gets its output, which else goes to our standard error */
	int is_silent; /* discards its standard error */
	int is_shown; /* instead: its output is ours, and `read` gets its standard error */
};

/* Which file a name stands for. */
struct compose_inode {
	uint64_t device, number;
	bool has_other_names; /* hard links */
	bool is_pipe; /* `look` also calls a socket or a device TAR_FIFO */
	bool is_folder;
	int64_t changed_ns; /* its ctime */
	int64_t born_ns; /* of a folder: as dir_birth */
	uint64_t subvolume; /* of a folder: as dir_subvolume */
};

/* `swarmbox offsite`, which `backup` and `restore` run. That applet uses this one, so the program
 * that has both passes it in. */
struct compose_offsite {
	const struct command *commands;
	void *(*open_edge)(void); /* returns cli->edge for them */
};

/* What the commands find in cli->edge. A msg names the path or the program. */
struct compose_edge {
	struct compose_globals globals;
	int is_stand_in; /* the program runs under the name docker-compose */
	const char *const *environment; /* NAME=VALUE, up to a NULL; NULL if it cannot be listed */
	/* The user's $SWARMBOX_HOST, if it has overridden docker's variables; else NULL or "". */
	const char *overriding;
	/* Sends a request to where one of docker's contexts leads; "default" is $DOCKER_HOST.
	 * Returns that address, "" for an unknown context. Without an answer, the status stays. */
	const char *(*ask_context)(struct cli *cli, const char *name, const struct cli_request *r,
				   struct cli_answer *answer);
	/* Fills in kind, link, mode, owner, size and time. A socket is a TAR_FIFO. follows: a link
	 * stands for its target. 0, ERR_NOT_FOUND, ERR_DENIED or ERR_IO. */
	int (*look)(struct arena *a, const char *path, int follows, struct tar_entry *out,
		    struct errmsg *msg);
	/* Tells what `look` does not, without following a link. Errors as above. */
	int (*identify)(const char *path, struct compose_inode *out, struct errmsg *msg);
	/* Gives the names in a folder, sorted. Errors as above. */
	int (*list)(struct arena *a, const char *path, struct strings *names, struct errmsg *msg);
	/* Returns the path without symbolic links; if that fails, the path itself. */
	const char *(*resolve)(struct arena *a, const char *path);
	/* Creates a folder and those above it. Errors as above. */
	int (*make_folder)(const char *path, struct errmsg *msg);
	/* Starts a program, one at a time. Errors of spawn_start. */
	int (*start)(struct arena *a, const struct compose_program *p, struct errmsg *msg);
	/* Appends the program's next output. Returns 1, or 0 at the end. */
	int (*read)(struct buf *out);
	/* Waits for the program, and drops the reads ahead. Returns 1 if it has succeeded. */
	int (*finish)(struct cli *cli);
	/* As cli->wait, after Ctrl-C: the next one ends the process. */
	int (*pause)(struct cli *cli, uint64_t ms);
	/* Returns 1 if a program of this computer has the published port. */
	int (*is_port_busy)(const struct port_config *port);
	/* Starts a copy of the process, which calls `take` with 0 if this process dies; take = NULL
	 * only ends the present copy, as each call does. 0, or an error with msg. */
	int (*guard)(void (*take)(void *context, int signal), void *context, struct errmsg *msg);
	/* From now on `take` gets our signals; but the third Ctrl-C ends this process. */
	void (*pass_signals)(void);
	const struct extractor *extract;
	const struct cli_stream *archive; /* for `load`, beside cli->stream */
	/* Makes the user's terminal the standard input, if there is one. */
	void (*return_to_terminal)(void);
	/* Creates a private, temporary folder. Returns NULL with msg. */
	const char *(*make_scratch)(struct arena *a, struct errmsg *msg);
	void (*remove_scratch)(const char *path);
	/* The project's files are in such a folder, which is no checkout: no task may mount it. */
	bool has_unpacked_files;
	struct compose_offsite offsite;
	struct slice input; /* private to project.c: the text of `-f -`, once it has been read */
	struct cli plain; /* private to project.c: the functions that it has replaced */
};

extern const struct command compose_commands[];
/* Its options are struct compose_globals, its arguments the command with its words. */
extern const struct command compose_front;

/* As applet_complete, with the project's services and profiles. words[0] stands for "compose".
 * Returns 1 if a file's name may stand there, too. */
int compose_main_complete(char **words, int count, struct buf *out);
/* overriding: see struct compose_edge; NULL unless the program runs under docker's name. */
[[nodiscard]] int compose_main(struct compose_offsite offsite, const char *overriding, int argc,
			       char **argv);
#endif
