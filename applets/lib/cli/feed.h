/* feed.h - sends this command's input stream to a process in a task, in a single request, and
 * splits the answer of that process into parts. Pure. */
#ifndef SB_APPLETS_CLI_FEED_H
#define SB_APPLETS_CLI_FEED_H
#include "applets/lib/cli/cli.h"
#include "docker/docker.h"

struct feed {
	struct cli *cli; /* its stream is open for reading */
	const char *path; /* "/swarm/exec/ID" */
	struct slice first; /* bytes to send before those of the stream */
	/* Replaces the stream's read function; may be NULL. */
	int (*read)(void *context, size_t max, struct slice *bytes, struct errmsg *msg);
	void (*count)(void *context, size_t bytes); /* called for each piece; or NULL */
	void *context;
	int is_raw; /* see feed_is_raw */
	struct errmsg why; /* output: the reason for a failure */
};

/* Returns true if the first line of a command's answer says that the input needs no base64 on its
 * way to the node. */
bool feed_is_raw(struct arena *a, struct slice line);
/* Sends all input, and then signals its end. Returns ERR_NOT_FOUND if the remote command has ended;
 * its output shows why. Other errors are those of cli_call or of the stream. All set f->why. */
[[nodiscard]] int feed_run(struct feed *f);

/* The answer to a request with `?raw=1`: lines of JSON, and between them the bytes of stdout. */
struct feed_answer {
	struct lines lines; /* private, as is raw_left */
	uint64_t raw_left; /* bytes that come before the next line */
};

enum feed_part { FEED_HUNGRY, FEED_LINE, FEED_STDOUT };

void feed_answer_init(struct feed_answer *f);
void feed_answer_done(struct feed_answer *f);
/* Takes the next part from the front of *bytes. It is valid until the next call. */
enum feed_part feed_answer_next(struct feed_answer *f, struct slice *bytes, struct slice *part);
#endif
