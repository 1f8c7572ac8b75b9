/* cli.h - what a command gets: its options and arguments, and functions for requests, output and
 * time. Pure.
 *
 * Commands decide. They reach the API, the terminal and the clock only through the functions in
 * struct cli, which lib/cli/terminal.c implements for a process, and tests for themselves. A
 * command returns its exit status: 0, CLI_FAILED, or CLI_USAGE.
 */
#ifndef SB_APPLETS_CLI_CLI_H
#define SB_APPLETS_CLI_CLI_H
#include "applets/lib/cli/option.h"
#include "applets/lib/cli/rows.h"
#include "codec/json.h"

/* The swarm without its join tokens, and with them. The audit log notes who has read those. */
#define CLI_SWARM "/swarm?tokens=0"
#define CLI_SWARM_TOKENS "/swarm?tokens=1"

enum { CLI_FAILED = 1, CLI_USAGE = 125 };
/* Where text goes. A terminal gets no control sequences but colours (io/output.h), unless CLI_RAW
 * is added: only for our own sequences, and for the stream of a container's terminal. */
enum { CLI_OUT = 1, CLI_ERR = 2, CLI_RAW = 4 };
enum {
	CLI_TIMEOUT_MS = 60000,		/* for one request: a write waits for a majority of the
					 * managers */
	CLI_TEXT_MAX = 16 << 20,	/* limit for one output */
	CLI_FILE_MAX = 1 << 20,		/* limit for an --env-file */
	CLI_INPUT_MAX = 64 << 10,	/* bytes of standard input in one piece */
	CLI_SECRET_MAX = 4096,		/* limit for a typed line; an unlock key has 52
					 * characters */
	CLI_STALE_TRIES = 5,	/* attempts to update an object: the manager may change it after we
				 * have read it */
};

enum cli_key {
	CLI_KEY_UP = 256, CLI_KEY_DOWN, CLI_KEY_RIGHT, CLI_KEY_LEFT, CLI_KEY_PAGE_UP,
	CLI_KEY_PAGE_DOWN,
};

struct cli_request {
	const char *method;	/* NULL: GET */
	const char *path;	/* with its query, encoded by cli_path */
	struct slice body;	/* JSON, or empty */
	const char *registry_auth;	/* the header X-Registry-Auth, or NULL */
	uint64_t timeout_ms;	/* 0: CLI_TIMEOUT_MS */
	/* Receives a streamed answer, see api_client_exchange. Such a request has no time limit. */
	int (*piece)(void *context, struct slice bytes);
	void *context;
	/* Instead of `body`: gives a tar archive in pieces. See api_client_exchange, as for the
	 * next member. */
	int (*upload)(void *context, struct buf *out, struct errmsg *msg);
	uint64_t idle_ms;
	const char *registry_config;	/* the header X-Registry-Config, or NULL */
	int hijacks;		/* with `piece`: a stream in both directions, see `send` below */
	struct buf *headers;	/* gets a line "NAME:VALUE" for each of the answer's; or NULL */
};

struct cli_answer {
	int status;
	struct slice body;	/* in the arena passed to the call */
	int is_outside;		/* after cli_call has failed: no manager or no swarm is there */
};

struct cli_input {
	/* Receives the next bytes, or the end. Neither: the window's size has changed. Runs in a
	 * copy of the process, and may send requests. 1 ends the input, an error the process. */
	int (*take)(void *context, struct slice bytes, int is_end);
	void *context;
	int reads;	/* 0: report only the window's changes */
	int is_raw;	/* pass each key on, also Ctrl-C, and do not echo it */
};

/* Where the answer to a question may come from. */
enum cli_answerer {
	CLI_ANY_INPUT,		/* also a pipe, as for the questions of Docker's commands */
	CLI_TERMINAL_ONLY,	/* a script's input stays unread; its terminal gets 30 s */
};

struct cli {
	const struct command *command;
	const char *path;	/* "swarmbox service create" */
	const char *typed;	/* the words that start the command, if `path` may not; or NULL */
	struct arena *arena;	/* freed after the command */
	const void *options;	/* the command's own struct */
	char *const *args;
	int arg_count;
	const char *host;	/* the API's address */
	int out_is_tty, err_is_tty;
	void *edge;		/* for an applet that needs more functions (cli_main_edge), or
				 * NULL */
	const char *warning;	/* set by a command: printed at the end if it succeeds */
	struct labels logins;	/* private to registry_auth.c: files and helpers' answers */
	uint32_t uid;		/* of the user who runs the command */
	int is_quiet;		/* set by a command: no warning about what is usual */
	int no_leader;		/* the command shows what this manager knows (command.shows) */
	int forgives;		/* set by a command: cli_delete skips what does not exist */
	struct prefetch *ahead;	/* lib/cli/prefetch.h; NULL: each request travels alone */
	void *world;		/* for the functions below */
	int is_cut_off;		/* the last cli_call has got no answer */
	int has_lost_output;	/* a write to CLI_OUT has failed: end a stream that has no end */

	/* Sends a request. 0 with any status, or an error of api_client_exchange with msg. */
	int (*exchange)(struct cli *cli, const struct cli_request *r, struct arena *a,
			struct cli_answer *answer, struct errmsg *msg);
	/* As api_client_send, for the request that hijacks. */
	int (*send)(struct cli *cli, struct slice bytes);
	void (*write)(struct cli *cli, int to, struct slice text);	/* to: CLI_OUT or CLI_ERR */
	uint64_t (*now_ms)(struct cli *cli);
	int64_t (*wall_ns)(struct cli *cli);
	/* Waits. Returns 1 at once if Ctrl-C was pressed, now or earlier. */
	int (*wait)(struct cli *cli, uint64_t ms);
	int (*read_file)(struct cli *cli, const char *path, size_t max, struct buf *out,
			 struct errmsg *msg);
	/*
	 * Appends a line of standard input to out, without its line break. On a terminal, prints
	 * the prompt and hides the input. ERR_IO, ERR_LIMIT (over out's maximum) or ERR_UNAVAILABLE
	 * (Ctrl-C), with msg. The caller wipes out.
	 */
	int (*read_secret)(struct cli *cli, const char *prompt, struct buf *out,
			   struct errmsg *msg);
	/* Prints the question and reads one line. Returns 1 for "y" or "yes"; 0 for any other line,
	 * and without an answer. Every question of a command goes through here. */
	int (*ask)(struct cli *cli, const char *question, enum cli_answerer from);
	/* Returns 1 and the window's size if standard input is a terminal, else 0. */
	int (*window)(struct cli *cli, uint64_t *height, uint64_t *width);
	/* Passes standard input on while the command continues, until a call with NULL. 0, or
	 * ERR_IO with msg. */
	int (*pass_input)(struct cli *cli, const struct cli_input *input, struct errmsg *msg);
	/* Takes over the terminal's keys and whole screen, until pass_input with NULL. Returns a
	 * byte or an enum cli_key; 0 after `ms` without a key, -1 for Ctrl-C or at the end. */
	int (*read_key)(struct cli *cli, uint64_t ms);
	const char *(*env)(struct cli *cli, const char *name);	/* returns NULL if not set */
	/* Runs a program of $PATH with a short input, and appends its output to out, which the
	 * caller wipes. Returns its exit status; or ERR_NOT_FOUND, ERR_IO or ERR_LIMIT with msg. */
	int (*ask_program)(struct cli *cli, const char *const *argv, struct slice input,
			   struct buf *out, struct errmsg *msg);
	const struct cli_stream *stream;	/* lib/cli/stream.h */
	const char *(*folder)(struct cli *cli);	/* returns the working directory, absolute */
	/* As host_root_check of io/host_root.h. NULL: each path is the host's. */
	int (*check_path)(const char *path, struct errmsg *msg);
};

/* Prints text (printf rules). */
void cli_printf(struct cli *cli, int to, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void cli_write(struct cli *cli, int to, struct buf *text);
/* Prints a piece of a container's output. has_tty: the container has a terminal, so its program
 * may control the user's. */
void cli_relay(struct cli *cli, int is_stderr, int has_tty, struct slice bytes);
/* Prints "swarmbox: service create: text" on stderr. Returns CLI_FAILED. */
int cli_fail(struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same with the message of an error. */
int cli_failed(struct cli *cli, const struct errmsg *msg);
/* Prints the same, and how to get help. Returns CLI_USAGE. */
int cli_usage(struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Asks on a terminal before a step such as "taking port 80 from ...", unless the command has --yes.
 * Call it before the first change. step = NULL: there is nothing to ask. 0, or ERR_DENIED with
 * msg. */
int cli_require_consent(struct cli *cli, const char *step, int has_yes, struct errmsg *msg);

/* Formats a path; percent-encodes each %s as a path segment or query value. Only %s is allowed. */
const char *cli_path(struct arena *a, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/*
 * Appends "filters=..." in Docker's format ({"key":{"value":true}}, encoded) to out, after a '?' or
 * '&'. Appends nothing without filters. Each filter is "key=value". ERR_INVALID with msg: a key
 * that is not in known (ended by NULL; known = NULL accepts all).
 */
int cli_filters(struct buf *out, const struct strings *filters, const char *const *known,
		struct errmsg *msg);

/*
 * Sends a request. 0 if the status is 2xx. Otherwise an error (ERR_NOT_FOUND for 404, ERR_EXISTS
 * for 409, ERR_STALE for an update out of sequence, ERR_INVALID for other 4xx, ERR_UNAVAILABLE for
 * 503 or no answer at all, ERR_IO for the rest), and msg says why: print it with cli_failed.
 */
int cli_call(struct cli *cli, const struct cli_request *r, struct arena *a,
	     struct cli_answer *answer, struct errmsg *msg);
/* Sends GET path and parses the answer into a. Errors as cli_call. */
int cli_get(struct cli *cli, struct arena *a, const char *path, const struct json **root,
	    struct errmsg *msg);
/*
 * Parses like json_parse, but replaces each control character (slice_control, base/slice.h) in
 * strings by '?', so that no value forges a line or a column, also in a pipe: for answers that are
 * printed and not sent back. Tables do not need it, because rows.h does the same.
 */
int cli_parse_shown(struct arena *a, struct slice body, const struct json **root,
		    struct errmsg *msg);
/* Sends a request, and parses its answer in that way. Errors as cli_call and json_parse. */
int cli_call_shown(struct cli *cli, const struct cli_request *r, struct arena *a,
		   const struct json **root, struct errmsg *msg);
/* Returns the id of the node that serves the API, in the command's arena. Errors as cli_get. */
int cli_self(struct cli *cli, const char **id, struct errmsg *msg);
/*
 * Runs an `ls` command: sends GET path with the user's filters (keys: the known ones, ended by
 * NULL), and prints the text that write makes from the array. The command's options must be struct
 * rows_options. Returns the exit status.
 */
int cli_list(struct cli *cli, const char *path, const char *const *keys,
	     int (*write)(struct cli *cli, const struct json *array, enum rows_form form,
			  struct buf *out, struct errmsg *msg));
/* Sends DELETE for each argument, put into path_format's %s, and prints each deleted one. Returns
 * the exit status. */
int cli_delete(struct cli *cli, const char *path_format);
/* Sends a request with a body (may be empty) and ignores the answer's body. Errors as cli_call. */
int cli_send(struct cli *cli, const char *method, const char *path, struct slice body,
	     struct errmsg *msg);
/* Converts the value of --since, a time or a duration before now, to Unix seconds for the API.
 * ERR_INVALID with msg, which may be NULL. */
int cli_time(struct cli *cli, const char *text, const char **out, struct errmsg *msg);
/* Returns 1 if both texts, KEY=VALUE or KEY, have the same key. */
int cli_same_key(const char *a, const char *b);
/* Returns the message in an API's error body: its first line, without "rpc error: ... desc = ". */
const char *cli_error_text(struct arena *a, int status, struct slice body);
#endif
