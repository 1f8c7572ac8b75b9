/* console.h - the only view of a swarm that the seeded operator and its judge have. Pure.
 *
 * They type a scenario's steps, and read the output. The transcript is itself a scenario, which
 * replays the run without the judge.
 */
#ifndef SB_TESTS_SIM_COMPOSE_CONSOLE_H
#define SB_TESTS_SIM_COMPOSE_CONSOLE_H
#include "base/arena.h"
#include "base/buf.h"
#include "base/slice.h"

struct scenario;

struct console {
	struct scenario *scenario;
	struct arena *arena; /* lasts for the run */
	struct buf *transcript;
	const char *computer; /* the computer at which the operator types */
	/* the operator has stopped services on purpose, so their being down is no problem */
	int has_stopped;
};

#define CONSOLE_FORMAT __attribute__((format(printf, 2, 3)))

/* Plays a step. Returns its output, each line after a tab; "" once the run has failed. */
const char *console_step(struct console *c, const char *format, ...) CONSOLE_FORMAT;
/* Like console_step, for a command on the operator's computer. */
const char *console_type(struct console *c, const char *format, ...) CONSOLE_FORMAT;
/* Like console_type, for a command that must exit with 0. */
const char *console_demand(struct console *c, const char *format, ...) CONSOLE_FORMAT;
/* Returns true if a command with that output has exited with 0. */
bool console_has_succeeded(const char *output);
/* Takes an output's next line, without its tab. */
const char *console_line(struct console *c, struct slice *output);
/* Fails the run with this message. */
void console_object(struct console *c, const char *format, ...) CONSOLE_FORMAT;
#endif
