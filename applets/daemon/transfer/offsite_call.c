/* Implements offsite_call.h. */
#include "applets/daemon/transfer/offsite_call.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/launch.h"
#include "io/file.h"
#include "io/spawn.h"
#include "applets/lib/model/session.h"
#include "applets/lib/step/step.h"

static _Noreturn void become_called_job(const struct offsite_call *call, struct arena *a,
					int result_fd)
{
	const struct transfer what = { .action = TRANSFER_BACKUP,
				       .backup = model_copy(a, &restic_order_table, call->order) };

	launch_job(&(struct launch){
		.order = &(struct effect_transfer){ .what = &what },
		.folder = call->folder,
		.frozen_link = arena_printf(a, "%s/frozen", call->folder),
		.engine_path = call->engine_path,
		.result_fd = result_fd,
		.fd = -1,
	});
}

int offsite_call(const struct offsite_call *call, struct arena *a, struct restic_report *report,
		 struct errmsg *msg)
{
	char bytes[FILE_PATH_MAX];
	int ends[2], status = SIGKILL;
	struct buf output;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return errmsg_set(msg, ERR_IO, "pipe: %s", strerror(errno));
	const pid_t pid = spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, msg);

	if (pid == 0)
		become_called_job(call, a, ends[1]);
	close(ends[1]);
	buf_init(&output, JSON_TEXT_MAX);
	for (ssize_t n = read(ends[0], bytes, sizeof(bytes)); n > 0;
	     n = read(ends[0], bytes, sizeof(bytes)))
		buf_add(&output, bytes, (size_t)n);
	close(ends[0]);
	const char *text = arena_str(a, buf_slice(&output));

	buf_done(&output);
	if (pid < 0)
		return pid;
	if (waitpid(pid, &status, 0) < 0 || !WIFEXITED(status))
		return errmsg_set(msg, ERR_IO, "the job's process has failed");
	if (status)
		return errmsg_set(msg, -WEXITSTATUS(status), "%s", text);
	return model_parse(a, &restic_report_table, MODEL_STORE, slice_of(text), report, msg);
}
