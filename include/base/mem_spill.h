/* mem_spill.h - lets a process with one thread keep large allocations (mem.h) in files. Pure. */
#ifndef SB_BASE_MEM_SPILL_H
#define SB_BASE_MEM_SPILL_H
#include <stddef.h>

/* The first three callbacks return NULL or 0 to let the normal heap handle the call. */
struct mem_spill {
	void *(*create)(size_t n);
	void *(*resize)(void *p, size_t n);
	int (*release)(void *p);
	void (*passed)(size_t n);
};

/* a loop over more bytes than this calls mem_passed as it goes */
enum { MEM_PASS_BYTES = 1 << 20 };

/* Installs the callbacks. Stores the pointer, without copying the struct. */
void mem_spill_to(const struct mem_spill *spill);
/* Tells the callbacks that a loop has processed n bytes of what may be a large allocation. */
void mem_passed(size_t n);
#endif
