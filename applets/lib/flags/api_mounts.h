/* api_mounts.h - the binds through which a task reaches its node's API. Pure. */
#ifndef SB_APPLETS_SPEC_API_MOUNTS_H
#define SB_APPLETS_SPEC_API_MOUNTS_H
#include "applets/lib/model/service.h"

/* Returns true for a bind of the socket of swarmbox or of an engine. */
bool api_mounts_is_socket(const struct mount *m);
/* Returns true if the bind's source is replaced by one of swarmbox's sockets. */
bool api_mounts_is_redirected(const struct container_spec *spec, const struct mount *m);
/* Returns true if the container gets one of swarmbox's sockets. spec may be NULL. */
bool api_mounts_exist(const struct container_spec *spec);
/* Replaces the sources of socket binds by this node's paths, which it borrows. With SOCKET_LABEL,
 * each bind of a socket of swarmbox or of an engine gets reading_path. Without that label, only
 * Docker's usual path is replaced. */
void api_mounts_redirect(struct container_spec *spec, const char *full_path,
			 const char *reading_path);
/* Returns 0, or ERR_INVALID if SOCKET_LABEL is misspelt, or has no effect. msg may be NULL. */
[[nodiscard]] int api_mounts_check(struct arena *a, const struct service_spec *spec,
				   struct errmsg *msg);
#endif
