/* machine_fake.h - a prepared world for the machine commands. Pure.
 *
 * One table (cli_fake.h) answers requests and programs: "GET https://...", or "RUN ssh ...", whose
 * status is the program's exit status and whose body is its output. Anything else gets 404, or "no
 * such program". cli.log contains all requests in order. Files are in memory.
 */
#ifndef SB_UNIT_MACHINE_FAKE_H
#define SB_UNIT_MACHINE_FAKE_H
#include "applets/machine/driver.h"
#include "base/map.h"
#include "cli_fake.h"

struct machine_fake {
	struct world world;	/* must be the first member */
	struct cli_fake cli;	/* read: out, err, log, status */
	struct map files;	/* path -> struct slice, in cli's arena */
	const char *const *env;	/* "NAME=value", ending with NULL; or NULL */
	char answer;		/* to every question; 0: no input */
	unsigned ended;		/* number of times that dial returns ERR_UNAVAILABLE before it
				 * succeeds */
};

void machine_fake_init(struct machine_fake *f, const struct fake_answer *answers);
void machine_fake_done(struct machine_fake *f);
void machine_fake_put(struct machine_fake *f, const char *path, const char *content);
/* Returns the file's content, or NULL. */
const char *machine_fake_file(struct machine_fake *f, const char *path);
/* Creates a machine "m" with this driver in the store "/s". */
void machine_fake_new(struct machine_fake *f, const char *driver, struct machine *m);
/* Runs a command of applets/machine/commands.h: "create m -d none --url tcp://1.2.3.4:2376". */
void machine_fake_run(struct machine_fake *f, const char *words);
#endif
