/* Implements committed.h. */
#include "applets/daemon/store/committed.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "crypt/sha256.h"
#include "io/file.h"

static void sum_committed(struct committed_content *content)
{
	uint8_t hash[SHA256_LEN];

	sha256((struct slice){ (const char *)content,
			       offsetof(struct committed_content, checksum) },
	       hash);
	memcpy(content->checksum, hash, sizeof(content->checksum));
}

static bool read_committed(int fd, uint64_t raft_id, struct committed_content *content)
{
	struct committed_content summed;

	if (pread(fd, content, sizeof(*content), 0) != (ssize_t)sizeof(*content))
		return false;
	summed = *content;
	sum_committed(&summed);
	return memcmp(&summed, content, sizeof(summed)) == 0 && content->raft_id == raft_id;
}

void committed_open(struct committed *c, const struct folder *folder, const struct raft *r,
		    struct event_start *start)
{
	char *boot_id = c->content.boot_id;
	struct committed_content old;
	struct buf text;

	*c = (struct committed){ .content.raft_id = r->id };
	buf_init(&text, sizeof(old.boot_id));
	if (file_read("/proc/sys/kernel/random/boot_id", sizeof(old.boot_id), &text, NULL) == 0)
		(void)snprintf(boot_id, sizeof(old.boot_id), "%s", buf_str(&text)); /* it fits */
	buf_done(&text);
	c->fd = openat(folder->fd, "committed", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	c->is_open = c->fd >= 0;
	if (!c->is_open || !read_committed(c->fd, r->id, &old))
		return;
	start->commit = old.index;
	start->commit_term = old.term;
	start->is_commit_exact = *boot_id && memcmp(old.boot_id, boot_id, sizeof(old.boot_id)) == 0;
}

void committed_note(struct committed *c, const struct raft *r)
{
	if (!c->is_open || r->commit == c->content.index)
		return;
	c->content.index = r->commit;
	c->content.term = raft_commit_term(r);
	sum_committed(&c->content);
	/* Empty the file after a failed write, so that its outdated content is not trusted as the
	 * exact commit index. */
	if (pwrite(c->fd, &c->content, sizeof(c->content), 0) != (ssize_t)sizeof(c->content))
		(void)!ftruncate(c->fd, 0);
}

void committed_close(struct committed *c)
{
	if (c->is_open)
		close(c->fd);
	c->is_open = false;
}
