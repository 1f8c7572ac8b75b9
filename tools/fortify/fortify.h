/* fortify.h - what the checked functions of this folder share. Pure. */
#ifndef SB_FORTIFY_FORTIFY_H
#define SB_FORTIFY_FORTIFY_H

/* The bytes from p to the end of its object, SIZE_MAX if unknown. Does not evaluate p. */
#if __GNUC__ >= 12 || __clang_major__ >= 9
#define FORTIFY_ROOM(p) __builtin_dynamic_object_size(p, 0)
#else
#define FORTIFY_ROOM(p) __builtin_object_size(p, 0)
#endif

#define FORTIFY_CHECK(p, n) ((n) > FORTIFY_ROOM(p) ? __builtin_trap() : (void)0)

/* A definition that is only inlined; the function's address is still that of musl's. */
#define FORTIFY extern __inline __attribute__((always_inline, gnu_inline, artificial))
#endif
