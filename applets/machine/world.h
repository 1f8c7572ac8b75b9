/* world.h - the functions through which machine commands reach the outside. Pure.
 *
 * Commands, drivers and provisioning decide; they reach providers, programs, files and the clock
 * only through these functions. applets/machine/edge/ implements them for a process, tests for
 * themselves. Every function waits for its answer, with a time limit.
 */
#ifndef SB_MACHINE_WORLD_H
#define SB_MACHINE_WORLD_H
#include <stdint.h>
#include <sys/types.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "http/remote.h"
#include "applets/lib/model/table.h"

struct world_program {
	const char *const *argv;	/* ended by NULL; not interpreted by a shell */
	struct slice input;		/* for its standard input */
	uint64_t timeout_ms;		/* 0: WORLD_TIMEOUT_MS. After that the program is killed:
					 * ERR_TIMEOUT */
	int inherit;			/* 1: the program uses our terminal, without a time limit;
					 * `input` and the output functions do not apply */
	/* Receives each piece of output as it arrives. NULL: the output is collected in out. */
	void (*piece)(void *context, struct slice piece);
	void *context;
};

enum {
	WORLD_TIMEOUT_MS = 30000,	/* for a program */
	WORLD_OUTPUT_MAX = 4 << 20,	/* limit for a program's output */
};

/*
 * Jobs to run in parallel. `call` is called for each i below count, in its own process. The text
 * that a job appends to out, and the value that it returns (0 to 255), arrive in outs[i] and
 * results[i]; its changes in memory are lost. A job that takes longer than timeout_ms (0: no limit)
 * is killed, with the result WORLD_JOB_LATE.
 */
struct world_jobs {
	int (*call)(void *context, uint32_t i, struct buf *out);
	void *context;
	uint32_t count;
	uint64_t timeout_ms;
	struct buf *outs;	/* the caller's, initialised */
	int *results;
};

enum { WORLD_JOB_LATE = -1 };
enum { WORLD_OUT = 1, WORLD_ERR = 2 };

struct world {
	/* The words that start a command on this store, for hints: "docker-machine -s ./other" */
	const char *program;
	const char *program_folder;	/* the folder of this program's file, or NULL */
	const char *command_line;	/* the words that the user typed: "docker-machine env m" */
	int is_docker_machine;		/* 1: the program was started under that name */
	/* Sends an HTTP request. 0 with any status, or an error of io/remote_client.h, with msg.
	 * For requests to a provider use call_provider (call.h), which also retries. */
	int (*exchange)(struct world *w, const struct remote_request *r, struct arena *a,
			struct remote_answer *answer, struct errmsg *msg);
	/* Runs a program until it ends. *status: its exit status, 128 + n after signal n. out (may
	 * be NULL): stdout and stderr together. ERR_NOT_FOUND: no such program. ERR_TIMEOUT. */
	int (*run)(struct world *w, const struct world_program *p, int *status, struct buf *out,
		   struct errmsg *msg);
	/* Tests whether TCP connections to host (a name or an address) are accepted. 0,
	 * ERR_TIMEOUT, ERR_UNAVAILABLE, ERR_NOT_FOUND (no such name). */
	int (*dial)(struct world *w, const char *host, uint16_t port, uint64_t timeout_ms);
	/* Waits. Returns 1 if Ctrl-C was pressed, now or earlier: then clean up, and end. */
	int (*wait)(struct world *w, uint64_t ms);
	/* Forgets that Ctrl-C was pressed, for the requests that clean up. */
	void (*forget_interrupt)(struct world *w);
	uint64_t (*now_ms)(struct world *w);
	int64_t (*wall_ns)(struct world *w);
	void (*random)(struct world *w, void *out, size_t n);
	const char *(*env)(struct world *w, const char *name);	/* returns NULL if not set */
	void (*write)(struct world *w, int to, struct slice text);

	/* Work with files. Errors as in io/file.h; msg names the path. */
	int (*read_file)(struct world *w, const char *path, size_t max, struct buf *out,
			 struct errmsg *msg);
	/* Replaces the file atomically and durably. Creates missing folders above it (mode
	 * 0700). */
	int (*write_file)(struct world *w, const char *path, struct slice content, mode_t mode,
			  struct errmsg *msg);
	/* Lists the names in a folder, unsorted, in a; ERR_NOT_FOUND. */
	int (*list)(struct world *w, const char *path, struct arena *a, struct strings *names,
		    struct errmsg *msg);
	/* Removes a file, or a folder with its content. A missing one is not an error. */
	int (*remove)(struct world *w, const char *path, struct errmsg *msg);
	/* Creates a folder, and waits for its lock if the file system has any. NULL: unlocks. */
	void (*lock)(struct world *w, const char *folder);

	/* Runs all jobs in parallel, and waits for them. */
	void (*each)(struct world *w, const struct world_jobs *jobs);
};

/* Prints text (printf rules), at most 4096 bytes. */
void world_printf(struct world *w, int to, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
#endif
