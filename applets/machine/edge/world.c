/* Implements the functions of struct world that do not start processes, see world.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "applets/machine/edge/edge.h"
#include "io/api_client.h"
#include "io/clock.h"
#include "io/dir.h"
#include "io/entropy.h"
#include "io/file.h"
#include "io/output.h"

static struct edge *edge_of(struct world *w)
{
	return (struct edge *)(void *)w;
}

/* ---- HTTP ------------------------------------------------------------------------------ */

static int exchange_http(struct world *w, const struct remote_request *r, struct arena *a,
			 struct remote_answer *answer, struct errmsg *msg)
{
	return remote_client_exchange(&edge_of(w)->client, r, a, answer, msg);
}

static int dial_host(struct world *w, const char *host, uint16_t port, uint64_t timeout_ms)
{
	int fd = api_client_connect(host, port, timeout_ms, NULL);

	(void)w;
	if (fd >= 0)
		close(fd);
	return fd < 0 ? fd : 0;
}

/* ---- clock, terminal ------------------------------------------------------------------- */

static uint64_t world_now_ms(struct world *w)
{
	(void)w;
	return clock_now_ms();
}

static int64_t world_wall_ns(struct world *w)
{
	(void)w;
	return clock_wall_ns();
}

static void fill_random(struct world *w, void *out, size_t n)
{
	(void)w;
	entropy_fill(out, n);
}

static const char *read_variable(struct world *w, const char *name)
{
	(void)w;
	return getenv(name);
}

static void write_world_text(struct world *w, int to, struct slice text)
{
	(void)w;
	(void)output_write(to, text);	/* output_done reports a failure */
}

/* ---- files ------------------------------------------------------------------------------ */

static int read_world_file(struct world *w, const char *path, size_t max, struct buf *out,
			   struct errmsg *msg)
{
	(void)w;
	return file_read(path, max, out, msg);
}

static int write_world_file(struct world *w, const char *path, struct slice content, mode_t mode,
			    struct errmsg *msg)
{
	const char *slash = strrchr(path, '/');
	int err = 0;

	if (slash && slash != path)
		err = file_mkdirs(arena_str(&edge_of(w)->arena,
			(struct slice){ path, (size_t)(slash - path) }), 0700, msg);
	return err < 0 ? err : file_write(path, content, mode, FILE_DURABLE, msg);
}

static int list_folder(struct world *w, const char *path, struct arena *a, struct strings *names,
		       struct errmsg *msg)
{
	(void)w;
	return dir_list(a, path, names, msg);
}

static int remove_tree(struct world *w, const char *path, struct errmsg *msg)
{
	(void)w;
	return dir_remove(path) == 0 ? 0 :
		errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
}

static void lock_store(struct world *w, const char *folder)
{
	struct edge *e = edge_of(w);

	if (!folder) {
		close(e->lock_fd);
		return;
	}
	/* The next write reports a folder that cannot be used. */
	(void)file_mkdirs(folder, 0700, NULL);
	e->lock_fd = open(folder, O_RDONLY | O_CLOEXEC);
	(void)flock(e->lock_fd, LOCK_EX);
}

void edge_init(struct edge *e)
{
	*e = (struct edge){ .world = {
		.exchange = exchange_http, .run = edge_run, .dial = dial_host,
		.wait = edge_wait, .forget_interrupt = edge_forget_interrupt,
		.now_ms = world_now_ms, .wall_ns = world_wall_ns, .random = fill_random,
		.env = read_variable, .write = write_world_text, .read_file = read_world_file,
		.write_file = write_world_file, .list = list_folder, .remove = remove_tree,
		.each = edge_each, .lock = lock_store,
	} };
	arena_init(&e->arena);
	remote_client_init(&e->client, &e->arena);
}

void edge_done(struct edge *e)
{
	arena_done(&e->arena);
}
