/* tool_policy.h - what restic and lego get from their host. I/O.
 *
 * Both reach the network as the daemon does: through its proxy, and with its trusted authorities.
 *
 * A node pulls their image when it first needs it, and never fetches it from other nodes. It uses
 * the login that root's `docker login` or `podman login` has stored on that host (registry_auth.h),
 * and asks no credential helper. If that pull fails, it tries once without the login.
 */
#ifndef SB_APPLETS_LIB_RUNNER_TOOL_POLICY_H
#define SB_APPLETS_LIB_RUNNER_TOOL_POLICY_H
#include "applets/lib/model/table.h"

struct tool_program;

/* Returns the variables of this process that the policy reads, each as NAME=VALUE, in `a`. A job
 * that starts as a new program needs them. */
struct strings tool_policy_environment(struct arena *a);
/* Adds the proxy and the authorities to the program's variables and files, in `a`. The program's
 * own variables win. An offline program gets nothing. */
void tool_policy_apply(struct arena *a, struct tool_program *p);
/* Returns the header X-Registry-Auth for an image, in `a`. NULL: the host has no login there, or
 * none that a job can use; in that second case, msg says why. */
[[nodiscard]] const char *tool_policy_login(struct arena *a, const char *image, struct errmsg *msg);
#endif
