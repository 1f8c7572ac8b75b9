/* network_diff.h - compares a file's network with the existing network of its name. Pure.
 *
 * In each function, `have` is the API's answer about that network.
 */
#ifndef SB_APPLETS_STACK_NETWORK_DIFF_H
#define SB_APPLETS_STACK_NETWORK_DIFF_H
#include "applets/stack/load/load.h"
#include "codec/json.h"

/* Returns true if any setting differs. */
bool network_diff_exists(const struct json *have, const struct network_spec *want);
/* Returns a restricting setting that the file wants and the network lacks, or NULL. */
const char *network_diff_restriction(const struct json *have, const struct network_spec *want);
/* Returns a setting that the file wants and the existing network lacks, if that keeps a project
 * from sharing the network; else NULL. The text is in a. */
const char *network_diff_for_sharing(struct arena *a, const struct json *have,
				     const struct network_spec *want);
#endif
