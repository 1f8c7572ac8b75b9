/* Implements job_fail.h. */
#include "applets/lib/runner/job_fail.h"
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Global, because signal handlers also call job_fail. */
static void (*end_job)(void *context, int err, const char *text);
static void *end_context;

void job_fail_through(void (*end)(void *context, int err, const char *text), void *context)
{
	end_job = end;
	end_context = context;
}

void job_fail_print(const char *text, const char *address)
{
	struct errmsg why;

	errmsg_set(&why, 0, "%s", text);
	if (address)
		errmsg_prefix(&why, 0, "from %s", address);
	(void)!write(STDOUT_FILENO, why.text, strlen(why.text));
}

void job_fail(int err, const char *format, ...)
{
	char text[ERRMSG_MAX], code = (char)-err;
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args); /* a longer text is cut */
	va_end(args);
	if (end_job)
		end_job(end_context, err, text);
	else
		job_fail_print(text, NULL);
	_exit(code);
}

int job_check(long result, const char *name)
{
	if (result < 0)
		job_fail(errno == ENOSPC || errno == EDQUOT ? ERR_FULL : ERR_IO, "%s: %s", name,
			 strerror(errno));
	return (int)result;
}
