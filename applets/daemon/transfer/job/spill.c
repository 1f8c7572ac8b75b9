/* Implements spill.h. Easy to get wrong: a write to a mapping cannot report a full disk, so each
 * file gets its room first. */
#include "applets/daemon/transfer/job/spill.h"
#include <fcntl.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/manifest/manifest.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/room.h"
#include "base/mem.h"
#include "base/mem_spill.h"

enum {
	/* the most heap for a growing array, which is mostly read in order */
	ARRAY_HEAP_MAX = 3 << 20,
	/* the most heap for a table with random access: 1.2 million items */
	TABLE_HEAP_MAX = 16 << 20,
	FULL_HEAP_MAX = 64 << 20, /* the most heap for either if the disk cannot hold the file */
	TRIM_BYTES = 4 << 20,
	FROZEN_TRIM_BYTES = 16 << 20,
	REGIONS_MAX = 128, /* the largest append_map has about 40 */
};

static struct region {
	void *at;
	size_t size;
	int fd;
	int is_array; /* its pages are released as the job proceeds */
} regions[REGIONS_MAX];
static size_t region_count, passed_bytes;
static struct job *spilling; /* the allocator, and so this file, serves the whole process */

static struct region *find_region(const void *p)
{
	for (size_t i = 0; i < region_count; i++) {
		if (regions[i].at == p)
			return &regions[i];
	}
	return NULL;
}

static _Noreturn void refuse_addresses(void)
{
	job_fail(ERR_LIMIT, "the volume has more files or data than this host can map into memory");
}

static void *add_region(struct region r)
{
	if (r.at == MAP_FAILED || region_count == REGIONS_MAX)
		refuse_addresses();
	regions[region_count++] = r;
	return r.at;
}

/* Grows the file from `from` to `to` bytes. Returns 0 if the disk has no room. Where the file
 * system cannot reserve space, this only writes the last byte. */
static int extend_spill_file(int fd, size_t from, size_t to)
{
	if (to - from > room_left(spilling, fd))
		return 0;
	return fallocate(fd, 0, (off_t)from, (off_t)(to - from)) == 0 ||
	       (lseek(fd, (off_t)to - 1, SEEK_SET) >= 0 && write(fd, "", 1) == 1);
}

static void *new_region(size_t n, int is_array)
{
	int fd = open(".", O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
	void *at = MAP_FAILED;

	if (fd < 0) /* the file system has no nameless files */
		return NULL;
	if (extend_spill_file(fd, 0, n))
		at = mmap(NULL, n, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	else if (n > FULL_HEAP_MAX)
		room_refuse(spilling, 0, room_left(spilling, fd));
	if (at != MAP_FAILED || n > FULL_HEAP_MAX)
		return add_region((struct region){ at, n, fd, is_array });
	close(fd);
	return NULL;
}

static void *create_spilled(size_t n)
{
	return n > TABLE_HEAP_MAX ? new_region(n, 0) : NULL;
}

static void *grow_region(struct region *r, size_t n)
{
	if (!extend_spill_file(r->fd, r->size, n))
		room_refuse(spilling, 0, room_left(spilling, r->fd));
	void *at = mremap(r->at, r->size, n, MREMAP_MAYMOVE);

	if (at == MAP_FAILED)
		refuse_addresses();
	r->at = at;
	r->size = n;
	return at;
}

static void *resize_spilled(void *p, size_t n)
{
	struct region *r = find_region(p);

	if (r)
		return n > r->size ? grow_region(r, n) : p;
	void *at = n > ARRAY_HEAP_MAX ? new_region(n, 1) : NULL;

	if (at && p) {
		memcpy(at, p, malloc_usable_size(p) < n ? malloc_usable_size(p) : n);
		mem_free(p);
	}
	return at;
}

static int release_spilled(void *p)
{
	struct region *r = find_region(p);

	if (!r)
		return 0;
	munmap(r->at, r->size);
	close(r->fd);
	*r = regions[--region_count];
	return 1;
}

/* Releases the arrays' pages, which stay in the kernel's cache. This happens less often during a
 * freeze, so that the frozen task waits for fewer page faults. */
static void trim_regions(size_t n)
{
	passed_bytes += n;
	if (passed_bytes < (spilling->is_frozen ? FROZEN_TRIM_BYTES : TRIM_BYTES))
		return;
	passed_bytes = 0;
	for (size_t i = 0; i < region_count; i++) {
		if (regions[i].is_array)
			(void)madvise(regions[i].at, regions[i].size, MADV_DONTNEED); /* a hint */
	}
}

void spill_init(struct job *job)
{
	static const struct mem_spill calls = { create_spilled, resize_spilled, release_spilled,
						trim_regions };

	spilling = job;
	mem_spill_to(&calls);
}

struct slice spill_load(struct job *job, const char *path)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return (struct slice){ NULL, 0 };
	size_t n = fstat(fd, &st) == 0 && (uint64_t)st.st_size <= MANIFEST_MAX + SHA256_LEN ?
			   (size_t)st.st_size :
			   0;

	if (n > ARRAY_HEAP_MAX) {
		void *at = mmap(NULL, n, PROT_READ, MAP_PRIVATE, fd, 0);

		spill_init(job);
		return (struct slice){ add_region((struct region){ at, n, fd, 1 }), n };
	}
	char *bytes = mem_new(n);

	n = read(fd, bytes, n) == (ssize_t)n ? n : 0;
	close(fd);
	return (struct slice){ bytes, n };
}

void spill_unload(struct slice content)
{
	mem_free((void *)(uintptr_t)content.data);
}
