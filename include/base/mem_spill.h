/* mem_spill.h - lets a process with one thread keep large allocations (mem.h) in files. Pure. */
#ifndef SB_BASE_MEM_SPILL_H
#define SB_BASE_MEM_SPILL_H
#include <stddef.h>

/* The first three return NULL or 0 to leave the call to the heap. */
struct mem_spill {
	void *(*create)(size_t n);
	void *(*resize)(void *p, size_t n);
	int (*release)(void *p);
	void (*passed)(size_t n);
};

enum { MEM_PASS_BYTES = 1 << 20 }; /* a loop over more calls mem_passed in between */

/* Keeps the pointer. */
void mem_spill_to(const struct mem_spill *spill);
/* Notes that a loop has gone over n bytes of what may be a large allocation. */
void mem_passed(size_t n);
#endif
