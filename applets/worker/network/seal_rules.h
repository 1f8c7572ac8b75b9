/* seal_rules.h - keeps the containers of a sealed drill inside their swarm. Pure.
 *
 * A sealed drill is a test recovery from backups whose containers must not reach the outside.
 *
 * The rules recognise containers by their bridge, so a container that changes its address gains
 * nothing. They cover our bridges and the engine's default one; the managers start no task in any
 * other network (manager/backups/drill_seal.h). Connections from outside are still answered. The
 * rules are part of each new table while the netmap says so. A task with is_sealed starts only when
 * the kernel has accepted them, also after a boot.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_SEAL_RULES_H
#define SB_APPLETS_WORKER_NETWORK_SEAL_RULES_H
#include "applets/lib/net/nft.h"

struct data_plane;
struct task;

/* Returns true if the node's tables must have the sealing rules. */
bool seal_rules_are_wanted(const struct data_plane *d);
/* Adds the sealing chains to a new table. */
void seal_rules_add(struct buf *out, struct nft_table table);
/* Returns true if the kernel has the rules, or the netmap says that none are needed. */
bool seal_rules_are_settled(const struct data_plane *d);
/* Returns why the task's container must not start yet, as a static text; or nullptr. t may be
 * nullptr. */
const char *seal_rules_explain_wait(const struct data_plane *d, const struct task *t,
				    bool is_podman);
#endif
