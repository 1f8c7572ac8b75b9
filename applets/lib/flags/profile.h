/* profile.h - a seccomp profile as a security option, for flags and compose files. Pure. */
#ifndef SB_APPLETS_SPEC_PROFILE_H
#define SB_APPLETS_SPEC_PROFILE_H
#include "base/arena.h"
#include "base/err.h"

/* the size limit of a profile's file; Docker's own profile has 14 KB */
enum { PROFILE_BYTES_MAX = 256 << 10 };

/* Sets *option to "seccomp=JSON", without blanks, in a. path: for the message. 0, or ERR_INVALID
 * with msg if the content is not a JSON object. */
[[nodiscard]] int profile_option(struct arena *a, const char *path, struct slice content,
				 const char **option, struct errmsg *msg);
#endif
