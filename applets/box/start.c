/*
 * The first instructions of the program. The linker packs the addresses that depend on where the
 * program is loaded (DT_RELR), which saves 88 KB. musl before 1.2.4 cannot unpack them, so this
 * does, before musl's own start. Nothing is ready here: no libc, no stack protector.
 */
#include <link.h>
#include <stddef.h>
#include <stdint.h>

enum { RELR_SIZE = 35, RELR_TABLE = 36 };	/* DT_RELRSZ, DT_RELR: older elf.h lack them */

#define HIDDEN __attribute__((visibility("hidden")))

extern const char __ehdr_start[] HIDDEN;	/* the linker's: the program's first byte */
extern ElfW(Dyn) _DYNAMIC[] HIDDEN;

/*
 * An even entry is an address to relocate. Each odd one is a bitmap of the 63 words after the last
 * one (of 31 with 32 bits).
 */
static void add_base(uintptr_t base, const uintptr_t *entry, size_t count)
{
	uintptr_t *next = NULL;

	for (size_t i = 0; i < count; i++) {
		if ((entry[i] & 1) == 0) {
			next = (uintptr_t *)(base + entry[i]);
			*next++ += base;
			continue;
		}
		for (uintptr_t bits = entry[i] >> 1, k = 0; bits != 0; bits >>= 1, k++)
			if ((bits & 1) != 0)
				next[k] += base;
		next += 8 * sizeof(*next) - 1;
	}
}

HIDDEN __attribute__((used, no_stack_protector)) void start_relocate(void);
void start_relocate(void)
{
	uintptr_t base = (uintptr_t)__ehdr_start, table = 0;
	size_t size = 0;

	for (ElfW(Dyn) *d = _DYNAMIC; d->d_tag != DT_NULL; d++) {
		if (d->d_tag == RELR_TABLE)
			table = base + d->d_un.d_ptr;
		if (d->d_tag != RELR_SIZE)
			continue;
		size = d->d_un.d_val;
		d->d_un.d_val = 0;		/* a newer musl would add the base again */
	}
	add_base(base, (const uintptr_t *)table, size / sizeof(uintptr_t));
}

#if defined(__x86_64__) || defined(__i386__)
__asm__(".text\n.globl start_packed\nstart_packed:\n\tcall start_relocate\n\tjmp _start\n");
#elif defined(__aarch64__)
__asm__(".text\n.globl start_packed\nstart_packed:\n\tbl start_relocate\n\tb _start\n");
#endif
