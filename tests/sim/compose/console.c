/* Implements console.h. */
#include "console.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "../scenario.h"

enum { STEP_MAX = 4096 };

#define FORMAT_INTO(text, format) \
	do { \
		va_list args; \
		va_start(args, format); \
		vsnprintf(text, sizeof(text), format, args); \
		va_end(args); \
	} while (0)

const char *console_step(struct console *c, const char *format, ...)
{
	struct scenario *s = c->scenario;
	char step[STEP_MAX];

	if (s->sim->failed)
		return "";
	FORMAT_INTO(step, format);
	buf_printf(c->transcript, "%s\n", step);
	sim_trace(s->sim, "step: %s", step);
	const char *output = scenario_do(s, step);

	buf_add_str(c->transcript, output);
	if (s->error.text[0])
		sim_fail(s->sim, "%s: %s", step, s->error.text);
	return output;
}

const char *console_type(struct console *c, const char *format, ...)
{
	char command[STEP_MAX];

	FORMAT_INTO(command, format);
	return console_step(c, "%s$ %s", c->computer, command);
}

const char *console_demand(struct console *c, const char *format, ...)
{
	char command[STEP_MAX];

	FORMAT_INTO(command, format);
	const char *output = console_type(c, "%s", command);

	if (!console_has_succeeded(output))
		console_object(c, "`%s` fails without a cause", command);
	return output;
}

bool console_has_succeeded(const char *output)
{
	return !strstr(output, "\texit status ") && !strstr(output, "\tkilled\n");
}

const char *console_line(struct console *c, struct slice *output)
{
	return arena_str(c->arena, slice_trim(slice_cut(output, '\n')));
}

void console_object(struct console *c, const char *format, ...)
{
	char verdict[STEP_MAX];

	if (c->scenario->sim->failed)
		return;
	FORMAT_INTO(verdict, format);
	buf_printf(c->transcript, "# judge: %s\n", verdict);
	sim_convict(c->scenario->sim, arena_printf(c->arena, "judge: %s", verdict));
}
