/* Implements start.h. */
#include "applets/box/start.h"
#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* Is called for the program first; its result, 1 or -1, ends the iteration. */
static int protect_relro(struct dl_phdr_info *program, size_t size, void *unused)
{
	const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);

	(void)size;
	(void)unused;
	for (unsigned i = 0; i < program->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &program->dlpi_phdr[i];
		uintptr_t begin = program->dlpi_addr + segment->p_vaddr;
		/* A last page that the segment does not fill also holds variables. */
		uintptr_t end = (begin + segment->p_memsz) / page * page;

		begin -= begin % page;
		if (segment->p_type == PT_GNU_RELRO &&
		    mprotect((void *)begin, end - begin, PROT_READ) != 0)
			return -1;
	}
	return 1;
}

int start_protect(void)
{
	return dl_iterate_phdr(protect_relro, NULL) < 0 ? -1 : 0;
}

/* Opens it with the lowest free number. Child processes inherit it. */
static int open_empty_stream(void)
{
	struct stat null;
	int ends[2];

	/* In a chroot, a shell may have created a plain file with this name. */
	if (stat("/dev/null", &null) == 0 && S_ISCHR(null.st_mode) &&
	    open("/dev/null", O_RDWR) >= 0)
		return 0;
	return pipe(ends) < 0 ? -1 : close(ends[1]);
}

int start_open_streams(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
		if (fcntl(fd, F_GETFD) < 0 && open_empty_stream() < 0)
			return -1;
	}
	return 0;
}
