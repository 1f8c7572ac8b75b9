/* Implements standby_link.h. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/host/standby_link.h"
#include "io/sock.h"

enum { STANDBY_ANSWER_MS = 5000 };

void standby_path(const char *api_path, const char *suffix, char path[STANDBY_PATH_MAX])
{
	(void)snprintf(path, STANDBY_PATH_MAX, "%s%s", api_path, suffix);
}

void standby_send(int fd, enum standby_word word, int listener)
{
	const struct sock_descriptors passed = { { listener }, listener >= 0 };

	sock_send_descriptors(fd, (char)word, &passed);
}

enum standby_word standby_receive(int fd, int *listener)
{
	struct sock_descriptors passed;
	unsigned char byte = 0;

	if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, STANDBY_ANSWER_MS) != 1 ||
	    sock_receive_descriptors(fd, &byte, 1, &passed) != 1)
		return STANDBY_SILENT;
	if (listener && passed.count == 1)
		*listener = passed.fds[--passed.count];
	while (passed.count)
		close(passed.fds[--passed.count]);
	return (enum standby_word)byte;
}

enum standby_word standby_ask(const char *api_path, enum standby_word request, int *listener)
{
	char path[STANDBY_PATH_MAX];

	standby_path(api_path, STANDBY_CONTROL, path);
	int fd = sock_connect_unix(path, NULL);

	if (fd < 0)
		return STANDBY_SILENT;
	standby_send(fd, request, -1);
	enum standby_word answer = standby_receive(fd, listener);

	close(fd);
	return answer;
}

int standby_link(const char *api_path, struct errmsg *msg)
{
	char hard_link[STANDBY_PATH_MAX];

	standby_path(api_path, STANDBY_HARD_LINK, hard_link);
	if (strlen(api_path) + strlen(STANDBY_CONTROL) > SOCK_PATH_MAX)
		return errmsg_set(msg, ERR_LIMIT, "%s: the path is too long", api_path);
	/* Restore api_path from the hard link if it is missing: a new version that failed its test
	 * run may have removed it. */
	if (same_file(api_path, hard_link) || link(hard_link, api_path) == 0)
		return 0;
	(void)unlink(hard_link); /* remove a hard link to an earlier socket, if there is one */
	if (link(api_path, hard_link) < 0)
		return errmsg_set(msg, file_code(errno), "%s: %s", hard_link, strerror(errno));
	return 1;
}

/* Creates the read-only API socket. Any user in a container may connect to it; the folder's mode
 * keeps the host's users out. */
int standby_listen_reading(const char *run_dir, struct errmsg *msg)
{
	char path[FILE_PATH_MAX + sizeof(DAEMON_READING_SOCKET)];

	(void)snprintf(path, sizeof(path), "%s" DAEMON_READING_SOCKET, run_dir);
	/* Remove an existing socket: an older version may have inherited its listener, and would
	 * never accept a connection. */
	(void)unlink(path);
	char *slash = strrchr(path, '/');

	*slash = '\0';
	int err = file_mkdirs(path, 0700, msg);

	*slash = '/';
	return err < 0 ? err : sock_listen_unix(path, 0666, msg);
}

void standby_note_new(const char *api_path)
{
	char path[STANDBY_PATH_MAX];

	standby_path(api_path, STANDBY_NEW, path);
	/* on failure, this daemon still knows that the socket is new */
	(void)file_write(path, SLICE(""), 0600, FILE_VOLATILE, NULL);
}

void standby_unlink(const char *api_path)
{
	char path[STANDBY_PATH_MAX];

	/* Each may not exist. */
	standby_path(api_path, STANDBY_HARD_LINK, path);
	(void)unlink(path);
	standby_path(api_path, STANDBY_CONTROL, path);
	(void)unlink(path);
}

const char *const *standby_argv(struct arena *a, const struct daemon_config *c, pid_t daemon)
{
	const char **argv = arena_array(a, STANDBY_ARGS, sizeof(*argv));
	int n = 0;

	argv[n++] = "swarmbox";
	argv[n++] = "standby";
	argv[n++] = "run";
	argv[n++] = arena_printf(a, "--daemon=%d", (int)daemon);
	argv[n++] = arena_printf(a, "--data-dir=%s", c->data_dir);
	argv[n++] = arena_printf(a, "--run-dir=%s", c->run_dir);
	argv[n++] = arena_printf(a, "--host=unix://%s", c->api_path);
	if (c->engine_origin == ORIGIN_OPTION)
		argv[n++] = arena_printf(a, "--engine=unix://%s", c->engine_path);
	argv[n] = NULL;
	return argv;
}

void standby_set_places(struct daemon_config *c, const char *data_dir, const char *run_dir,
			const char *host)
{
	(void)snprintf(c->data_dir, FILE_PATH_MAX, "%s", data_dir ? data_dir : DAEMON_DATA_DIR);
	(void)snprintf(c->run_dir, FILE_PATH_MAX, "%s", run_dir ? run_dir : DAEMON_RUN_DIR);
	if (slice_has_prefix(slice_of(host), "unix://"))
		(void)snprintf(c->api_path, FILE_PATH_MAX, "%s", host + strlen("unix://"));
	else
		(void)snprintf(c->api_path, FILE_PATH_MAX, "%.4000s/docker.sock", c->run_dir);
}
