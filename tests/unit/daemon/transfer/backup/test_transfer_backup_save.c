/* A backup's job, with an engine that breaks off an image as Docker's getImagesGet does. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/backup/restic_client.h"
#include "applets/daemon/transfer/job_run.h"
#include "io/sock.h"
#include "scratch.h"
#include "unit.h"

static struct job_run tested; /* in the process of a job */

static _Noreturn void save_test_image(char *folder, int said_fd)
{
	struct restic_part part = { RESTIC_OWN_IMAGE, .name = "0123" };
	struct transfer x = { TRANSFER_EXPORT, .backup = &(struct restic_order){
						       RESTIC_SAVE, .parts = { &part, 1 } } };

	tested.job = (struct job){ .order.what = &x, .folder = folder, .progress_fd = -1 };
	job_run_init(&tested);
	tested.job.frozen_link = arena_printf(&tested.job.arena, "%s/frozen", folder);
	tested.job.runner.engine_path = arena_printf(&tested.job.arena, "%s/engine", folder);
	dup2(said_fd, STDOUT_FILENO);
	struct restic_client repository = { .job = &tested.job };

	backup_save(&tested.capture, &repository, &x, folder);
	_exit(0);
}

static void answer_after_blanks(int listener, int length, const char *end)
{
	const int fd = accept(listener, NULL, NULL);
	char request[4096];

	if (fd < 0 || read(fd, request, sizeof(request)) <= 0)
		abort();
	dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%*s", length, length, end);
	close(fd);
}

TEST(an_image_that_ends_with_the_engines_error_is_not_saved)
{
	char folder[SCRATCH_PATH], said[ERRMSG_MAX] = "";
	int ends[2] = { -1, -1 };

	scratch_make(folder);
	const int listener = sock_listen_unix(scratch_file(folder, "engine"), 0600, NULL);

	if (listener < 0 || fcntl(listener, F_SETFL, 0) < 0 || pipe(ends) < 0)
		abort();
	const pid_t pid = fork();

	if (pid == 0) {
		close(listener);
		save_test_image(folder, ends[1]);
	}
	close(ends[1]);
	answer_after_blanks(listener, 2, "{}"); /* the image exists */
	answer_after_blanks(listener, 2, "{}"); /* answers the question for the engine's store */
	answer_after_blanks(listener, 16, "{\"Size\":4096}");
	answer_after_blanks(listener, 4096, "{\"error\":\"input/output error\"}\r\n");
	close(listener);
	CHECK(read(ends[0], said, sizeof(said) - 1) > 0 && waitpid(pid, NULL, 0) == pid);
	CHECK_STR(said, "the engine has sent only a part of the image: see its log");
	close(ends[0]);
	scratch_remove(folder);
}
