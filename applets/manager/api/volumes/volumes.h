/* volumes.h - the handlers of /swarm/volumes. Pure. Only for the API.
 *
 * /volumes belongs to the engines (engine_routing.h).
 *
 * The answer for a volume is a struct volume_answer (model/volume_answer.h).
 *
 * docs/reference/api.md says how requests name a volume.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_VOLUMES_H
#define SB_APPLETS_MANAGER_API_VOLUMES_VOLUMES_H
#include "applets/manager/api/private.h"
#include "applets/manager/volumes/set_store.h"

/* GET /swarm/volumes: an array, in no order. Filters: name (a prefix), node (a node that has data
 * of the volume), service. With ?measure, the nodes are asked for the sizes, which a later request
 * shows. */
[[nodiscard]] enum api_outcome volumes_list(struct call *c);
/* If the request has ?measure, asks the nodes to measure their volumes. If v is given, asks only
 * the nodes that have its data or its copy. */
void volumes_order_measuring(struct call *c, const struct volume *v);
/* GET /swarm/volumes/NAME, also with ?measure. */
[[nodiscard]] enum api_outcome volumes_inspect(struct call *c);

/* The requests that change a volume refuse with 409 and a text that says what to do. A HOST is a
 * hostname or a node's id, also of a removed node. */

/* POST /swarm/volumes/NAME/move?node=NODE -> {NodeID, Host, From, Unchanged}; or ?cancel=1. The
 * move has ended when the volume has neither Move nor Arrival; Err says why it has failed.
 * ?try=NODE gives the same refusals, and begins no move. A project's volume takes the project
 * along, with the answers of project_move.h. */
[[nodiscard]] enum api_outcome volume_move_post(struct call *c);
/* POST /swarm/volumes/NAME/copy: updates the volume's copy on another node at once. The copying has
 * ended when the volume has no CopyWantedAt; Copy.Err says why it has failed. */
[[nodiscard]] enum api_outcome volume_move_copy_now(struct call *c);
/* POST /swarm/volumes/NAME/forget -> {Text}: gives up the home's data. With ?node=HOST, it gives up
 * that host's data, and with ?keep=HOST the data of all other hosts. ?force=1: even if a task runs
 * on the data. ?warnings=1 only clears Loss and Err. */
[[nodiscard]] enum api_outcome volume_removal_forget(struct call *c);
/* DELETE /swarm/volumes/NAME, with ?node=HOST only on that host. Each host then disappears from the
 * volume's list of hosts, or gets an Err there. ?spare=HOST,HOST: on all but these hosts, none of
 * which may be the volume's home. ?force=1: also on hosts that are down, and data that no other
 * data has superseded. ?files=1: also deletes the files of a folder that the swarm owns, instead of
 * forgetting it. ?prune=1, with ?node: only if all that would be deleted is safe to prune
 * (old_data.h). 423: a task that uses the data is still stopping, so the client should try
 * again. */
[[nodiscard]] enum api_outcome volume_removal_delete(struct call *c);

/* Returns the volume that c->ref names; NULL after replying with an error. */
const struct volume *volumes_find(struct call *c);
/* Applies an event, such as a move or a removal, to the volume c->ref and to the volumes that move
 * together with it, and writes the result into the transaction. Returns the volume as it will be;
 * NULL after replying with the refusal. */
const struct volume *volumes_submit(struct call *c, struct set_event event);
#endif
