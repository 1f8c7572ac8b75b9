/* Implements job_fail.h. */
#include "applets/transfer/job_fail.h"
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "applets/transfer/blocks.h"
#include "applets/transfer/freezer.h"
#include "applets/transfer/job.h"
#include "applets/transfer/peer.h"

void job_fail(int err, const char *format, ...)
{
	const struct transfer *x = job_state.order.what;
	char text[ERRMSG_MAX], code = (char)-err;
	struct errmsg why;
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (job_state.frozen_link)
		freezer_thaw(job_state.frozen_link);
	if (job_state.unfinished)
		job_remove_tree(job_state.unfinished);
	blocks_abandon(err);
	errmsg_set(&why, 0, "%s", text);
	if (x->address)
		errmsg_prefix(&why, 0, "from %s", x->address);
	(void)!write(STDOUT_FILENO, why.text, strlen(why.text));
	peer_give_up(err, text);
	_exit(code);
}

int job_check(long result, const char *name)
{
	if (result < 0)
		job_fail(errno == ENOSPC || errno == EDQUOT ? ERR_FULL : ERR_IO, "%s: %s", name,
			 strerror(errno));
	return (int)result;
}
