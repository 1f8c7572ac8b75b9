/* cli_fake.h - runs a command with prepared answers. Pure. */
#ifndef SB_UNIT_CLI_FAKE_H
#define SB_UNIT_CLI_FAKE_H
#include "applets/lib/cli/cli.h"

struct fake_answer {
	const char *request;	/* "GET /services", or any beginning of the request */
	int status;		/* a negative error code = no answer */
	const char *body;
	int once;		/* used only for the first matching request; then the next matching
				 * row is used */
	size_t size;		/* length of a body that contains NULs; else 0 */
};

struct cli_fake {
	struct cli cli;
	struct arena arena;
	const struct fake_answer *answers;	/* ends with request = NULL */
	unsigned char used[64];
	struct buf out, err;
	struct buf log;		/* "GET /services\n", followed by the body's line if there is one */
	uint64_t now_ms;
	unsigned waits, interrupt_at;	/* Ctrl-C interrupts this wait; 0 = never */
	const char *file;		/* result of read_file; NULL = no such file */
	const char *secret;		/* result of read_secret; NULL = Ctrl-C */
	int status;
};

void cli_fake_init(struct cli_fake *f, const struct fake_answer *answers);
void cli_fake_done(struct cli_fake *f);
/* words: the command's name and arguments, separated by single blanks. */
void cli_fake_run(struct cli_fake *f, const struct command *commands, const char *words);
#endif
