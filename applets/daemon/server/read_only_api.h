/* read_only_api.h - the requests that the read-only socket answers. Pure.
 *
 * A list of exact routes, because the method says too little: a GET also gives containers' files
 * and logs, configs, the key-value store, join tokens and backups.
 */
#ifndef SB_APPLETS_DAEMON_SERVER_READ_ONLY_API_H
#define SB_APPLETS_DAEMON_SERVER_READ_ONLY_API_H
#include "base/err.h"
#include "http/parse.h"

/* Returns 0 for a listed request, else ERR_DENIED with msg. */
[[nodiscard]] int read_only_api_check(const struct http_head *head, struct errmsg *msg);
/* Returns the target that the node answers in place of an allowed request's target. The result is
 * static or is the argument. */
struct slice read_only_api_target(struct slice target);
#endif
