/* fast.h - the release's string functions on x86-64, by names that tests can call. Pure.
 *
 * Each does what its namesake does (C11, 7.24). Other code calls the standard names.
 */
#ifndef SB_BASE_FAST_H
#define SB_BASE_FAST_H
#include <stddef.h>

void *fast_memmove(void *target, const void *source, size_t n);
#ifdef __x86_64__
void *fast_memset(void *target, int c, size_t n);
void *fast_memchr(const void *bytes, int c, size_t n);
size_t fast_strlen(const char *text);
#endif
#endif
