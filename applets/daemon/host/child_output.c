/* Implements child_output.h. The child shares the file's offset, and leaves it at the end. */
#include "applets/daemon/host/child_output.h"
#include <sys/mman.h>
#include <unistd.h>
#include "base/err.h"

int child_output_open(void)
{
	return memfd_create("output", MFD_CLOEXEC);
}

int child_output_end(int fd, struct buf *out)
{
	char piece[8192];
	ssize_t n = 1;

	(void)lseek(fd, 0, SEEK_SET); /* fails harmlessly for a pipe */
	while (n > 0 && !out->failed) {
		n = read(fd, piece, sizeof(piece));
		buf_add(out, piece, n > 0 ? (size_t)n : 0);
	}
	close(fd);
	if (n < 0)
		return ERR_IO;
	return out->failed ? ERR_LIMIT : 0;
}
