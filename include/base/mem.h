/* mem.h - the heap. No other module calls malloc. Pure.
 *
 * When the system has no memory left, these functions end the process (abort), so callers need not
 * check for NULL: a daemon without memory could not keep its promises anyway. Check a size that
 * comes from outside before you allocate it.
 */
#ifndef SB_BASE_MEM_H
#define SB_BASE_MEM_H
#include <stddef.h>

/* Returns n zeroed bytes (at least one), to be freed with mem_free. */
void *mem_new(size_t n);
/* Resizes p (NULL allowed) to n bytes. New bytes are not zeroed. */
void *mem_resize(void *p, size_t n);
/* Frees p; NULL is allowed. Wipe secrets before. */
void mem_free(void *p);
/* From now on keeps a few large blocks for reuse, and frees the blocks kept so far. musl
 * returns each to the kernel, and the page faults cost more than relaying an archive. It applies
 * to the calling thread, and does nothing under a sanitizer. */
void mem_recycle(void);
/* Overwrites n bytes, and the compiler cannot optimise that away: for keys and secrets. */
void mem_wipe(void *p, size_t n);
/* Returns 1 if both are equal, in a time that does not depend on the contents. */
int mem_equal_secret(const void *a, const void *b, size_t n);
#endif
