/* clear_text.h - finds traffic that crosses hosts unencrypted without the operator's consent. Pure.
 *
 * An upgrade does not turn encryption on (model/encryption.h). So `health` warns until the operator
 * has chosen either way.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_CLEAR_TEXT_H
#define SB_APPLETS_MANAGER_HEALTH_CLEAR_TEXT_H
#include "applets/manager/state/state.h"

#define CLEAR_TEXT_WARNING \
	"traffic crosses the hosts' network unencrypted. Run 'swarmbox swarm update " \
	"--encryption', or '--encryption=false' if you trust that network"

struct clear_text {
	bool is_sent; /* true even if only containers outside services send such traffic */
	struct strings service_ids; /* of the services that are exposed, each once */
};

/* Finds the unencrypted traffic. The result is empty if the operator has turned encryption on or
 * off explicitly. It is allocated in `a`, or borrowed from the state. */
struct clear_text clear_text_find(struct arena *a, const struct state *s);
#endif
