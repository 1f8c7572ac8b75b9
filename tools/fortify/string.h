/* string.h - fortified string functions. Pure.
 *
 * musl has no _FORTIFY_SOURCE, so this header stands before musl's own. Where the compiler knows a
 * buffer's size, a copy that would leave the buffer ends the process.
 */
#ifndef SB_FORTIFY_STRING_H
#define SB_FORTIFY_STRING_H
#include_next <string.h>
#include "fortify.h"

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): each libc has other names */
FORTIFY void *memcpy(void *__restrict to, const void *__restrict from, size_t n)
{
	FORTIFY_CHECK(to, n);
	FORTIFY_CHECK(from, n);
	return __builtin_memcpy(to, from, n);
}

FORTIFY void *memmove(void *to, const void *from, size_t n)
{
	FORTIFY_CHECK(to, n);
	FORTIFY_CHECK(from, n);
	return __builtin_memmove(to, from, n);
}

FORTIFY void *memset(void *to, int c, size_t n)
{
	FORTIFY_CHECK(to, n);
	return __builtin_memset(to, c, n);
}

/* tidy: banned: the libraries call it */
FORTIFY char *strcpy(char *__restrict to, const char *__restrict from)
{
	return memcpy(to, from, __builtin_strlen(from) + 1);
}

FORTIFY char *strncpy(char *__restrict to, const char *__restrict from, size_t n)
{
	FORTIFY_CHECK(to, n);
	return __builtin_strncpy(to, from, n);
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
#endif
