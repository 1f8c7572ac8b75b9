/* state_request.h - asks the managers to stop, start or restart services. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_STATE_REQUEST_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_STATE_REQUEST_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/task.h"

struct state_request {
	struct cli *cli;
	enum desired_action kind;
	struct option_number timeout; /* seconds until a container is killed */
	bool is_temporary; /* a reboot cancels this stop */
	struct strings renewed; /* ids of the secrets and configs that a start or restart renews */
};

/* Sends the action for the services with the ids in `rest`, in as few requests as the managers'
 * size limit allows. Returns 0, or the error of cli_call with msg. After an error, the earlier
 * requests stay in effect. */
[[nodiscard]] int state_request_send(const struct state_request *w, struct strings rest,
				     struct errmsg *msg);
#endif
