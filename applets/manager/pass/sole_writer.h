/* sole_writer.h - keeps the only writer of a network volume from running twice. Pure.
 *
 * The problem. A host that has lost the managers may still reach its storage. On a local volume,
 * the data's home keeps a second server away. A network volume has no home, and no node can see
 * the containers of another.
 *
 * The design. A new task of such a service starts only when each earlier task has reported its end,
 * or when that task's node has been removed. There is no time limit. The tasks themselves are the
 * record, so an earlier task is not given up while its node exists, even if its service is removed.
 * Meanwhile a lost task keeps running, and stays if its node returns (orchestrate/lost_tasks.h).
 * A task that has reported its end may get its successor on any node, so its node gets no
 * permission to restart it alone (orchestrate/autonomy.h). No replacement of such a service
 * starts first (orchestrate/replace.h), so an earlier task is never meant to keep running.
 *
 * The rule applies to a project's service that runs one task at a time, or has a volume for each
 * slot. Outside projects it applies to a known database with one replica. KEEP_LABEL=false and the
 * swarm's `--volumes leave` turn it off.
 *
 * Results are in the pass's arena, or borrowed from the state. docs/reference/volumes.md has the
 * rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PASS_SOLE_WRITER_H
#define SB_APPLETS_MANAGER_PASS_SOLE_WRITER_H
#include "applets/manager/pass/pass.h"

/* Returns the name of a network volume to which only one task of that spec may write at a time, or
 * nullptr. t supplies the values for the name's template. */
const char *sole_writer_volume(const struct pass *pass, const struct service_spec *spec,
			       const struct task *t);
/* Returns the network volume to which only one task of the service may write, as its first replica
 * mounts it; or nullptr. */
const char *sole_writer_volume_of_service(const struct pass *pass, const struct service *s);
/* Returns true if t may still write to a network volume that allows only one writer, so that t must
 * stay in the state. */
bool sole_writer_may_be_running(const struct pass *pass, const struct task *t);
/* Returns an earlier task whose end t must wait for, or nullptr. That task's node exists, and a
 * task on a node that is down is preferred. Tasks on t's own node are left to that node. */
const struct task *sole_writer_find_predecessor(const struct pass *pass, const struct task *t);
/* Returns true if the node of a task from sole_writer_find_predecessor is down. */
bool sole_writer_is_out_of_reach(const struct pass *pass, const struct task *predecessor);
/* Returns why t waits for that predecessor, and what the operator can do. */
const char *sole_writer_explain(const struct pass *pass, const struct task *t,
				const struct task *predecessor);
#endif
