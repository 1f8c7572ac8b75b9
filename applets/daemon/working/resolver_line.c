/* Implements resolver_line.h. The container can write to this file, so its size has a limit. */
#include "applets/daemon/working/resolver_line.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include "io/log.h"

#define LINE_MARK " # swarmbox"

enum {
	RESOLVER_BYTES_MAX = 16 << 10,
	GATEWAYS_MAX = 2, /* resolvers use three servers, and one must remain the engine's choice */
};

/* Writes the changed file. Returns an error's text, or NULL. */
static const char *change_resolver_text(struct slice old, struct slice line, int adds,
					struct buf *out)
{
	int gateways = 0;

	if (adds)
		buf_printf(out, "%.*s\n", SLICE_ARGS(line));
	for (struct slice rest = old; rest.len;) {
		struct slice one = slice_cut(&rest, '\n');

		if (slice_equal(one, line) && adds) {
			buf_reset(out);
			buf_add_slice(out, old);
			return NULL;
		}
		if (slice_equal(one, line))
			continue;
		gateways += one.len && memmem(one.data, one.len, LINE_MARK, strlen(LINE_MARK));
		buf_add(out, one.data, one.len + (rest.data != NULL));
	}
	return adds && gateways >= GATEWAYS_MAX ? "it has the servers of two networks already" :
						  NULL;
}

/* Truncates last, so that the container never reads an empty file. */
static const char *change_resolver_file(int fd, struct slice line, int adds)
{
	char old[RESOLVER_BYTES_MAX];
	ssize_t len = pread(fd, old, sizeof(old), 0);
	struct buf text;

	if (len < 0 || len == RESOLVER_BYTES_MAX)
		return len < 0 ? strerror(errno) : "it is too long";
	buf_init(&text, (size_t)2 * RESOLVER_BYTES_MAX);
	const char *why =
		change_resolver_text((struct slice){ old, (size_t)len }, line, adds, &text);

	if (!why && text.len != (size_t)len &&
	    (pwrite(fd, buf_str(&text), text.len, 0) != (ssize_t)text.len ||
	     ftruncate(fd, (off_t)text.len) < 0))
		why = strerror(errno);
	buf_done(&text);
	return why;
}

void resolver_line_change(const struct effect_resolver *x)
{
	int adds = x->how == RESOLVER_ADD;
	struct arena a;

	arena_init(&a);
	const char *path = arena_str(&a, x->path);
	const char *line = arena_printf(&a, "nameserver %.*s" LINE_MARK, SLICE_ARGS(x->text));
	int fd = open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	const char *why = fd < 0 ? strerror(errno) : change_resolver_file(fd, slice_of(line), adds);

	if (why && adds)
		log_printf(
			LOG_WARNING,
			"%s: %s: that container finds no services by name: create it again, with "
			"--network",
			path, why);
	if (fd >= 0)
		close(fd);
	arena_done(&a);
}
