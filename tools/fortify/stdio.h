/* stdio.h - checks that the size that snprintf gets fits its buffer; see string.h here. Pure. */
#ifndef SB_FORTIFY_STDIO_H
#define SB_FORTIFY_STDIO_H
#include_next <stdio.h>
#include "fortify.h"

FORTIFY size_t fortify_size(size_t n, size_t room)
{
	if (n > room)
		__builtin_trap();
	return n;
}

#define snprintf(to, n, ...)  snprintf(to, fortify_size(n, FORTIFY_ROOM(to)), __VA_ARGS__)
#define vsnprintf(to, n, ...) vsnprintf(to, fortify_size(n, FORTIFY_ROOM(to)), __VA_ARGS__)
#endif
