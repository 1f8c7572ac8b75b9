/* Implements manifest_file.h. */
#include "applets/daemon/transfer/job/manifest_file.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/spill.h"
#include "base/mem_spill.h"

#define UNFINISHED "manifest.tmp"

struct manifest_file manifest_file_read(struct job *job, const char *path)
{
	static const char no_generation[MANIFEST_HEAD];
	struct manifest_file s = { .manifest = spill_load(job, path) };

	if (s.manifest.len >= MANIFEST_HEAD + SHA256_LEN) {
		s.manifest.len -= SHA256_LEN;
		s.is_whole = manifest_match(s.manifest, s.manifest.data + s.manifest.len);
	}
	if (s.is_whole)
		return s;
	spill_unload(s.manifest);
	return (struct manifest_file){ .manifest = { no_generation, MANIFEST_HEAD } };
}

void manifest_file_done(struct manifest_file *s)
{
	if (s->is_whole)
		spill_unload(s->manifest);
	*s = (struct manifest_file){ 0 };
}

/* Writes all bytes. Unlike job_write, it may use the disk space that jobs otherwise leave free
 * (room.h). Returns false after an error. */
static int write_in_pieces(int fd, struct slice bytes)
{
	while (bytes.len) {
		ssize_t n = write(fd, bytes.data,
				  bytes.len < MEM_PASS_BYTES ? bytes.len : MEM_PASS_BYTES);

		if (n < 0)
			return 0;
		bytes = slice_skip(bytes, (size_t)n);
		mem_passed((size_t)n);
	}
	return 1;
}

void manifest_file_write(int folder_fd, const char *name, struct slice manifest)
{
	int fd = job_check(openat(folder_fd, UNFINISHED, O_WRONLY | O_CREAT | O_TRUNC, 0600), name);
	char hash[SHA256_LEN];

	manifest_hash(manifest, hash);
	if (!write_in_pieces(fd, manifest) ||
	    !write_in_pieces(fd, (struct slice){ hash, SHA256_LEN }) || fsync(fd) < 0) {
		int why = errno;

		/* if this fails, the next write replaces the file */
		(void)unlinkat(folder_fd, UNFINISHED, 0);
		errno = why;
		job_check(-1, name);
	}
	close(fd);
	job_check(renameat(folder_fd, UNFINISHED, folder_fd, name), name);
	job_check(fsync(folder_fd), name);
}
