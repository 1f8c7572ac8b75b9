/* worker.h - a node's agent: makes the engine run the tasks that the manager assigned. Pure.
 *
 * A step function (step/step.h): takes assignments and engine answers, returns engine calls and
 * status reports. After a restart it reads the containers' labels, and the manager sends the
 * assignments again. Only an autonomous node stores them (autonomy/autonomy.h).
 *
 * worker.c and engine_sync.c wire the parts. Each folder calls only those below it.
 *
 * - autonomy/: an autonomous node's stored assignments, and its netmap after a boot without a
 *   leader.
 * - streams/: logs, commands in tasks, archives, a new binary.
 * - lifecycle/: takes a task from its pull to its removal; restarts in place, hooks, the node's
 *   shutdown.
 * - clients/: users' containers in networks of the swarm; prunes of volumes and images.
 * - transfers/: when images and volumes move, and the node's list of volumes.
 * - reports/: tasks' statuses, the node's description, problems, usage.
 * - images/: pulls, and the images that the node retains.
 * - bridges/: the swarm's networks in the engine, and tasks' resolv.conf.
 * - network/: the kernel's settings: networks across nodes, virtual IPs, published ports.
 *   named_ports.c leads these to a server that listens at its name.
 * - tasks/: the table of tasks, their groups and secrets. one_writer.c keeps a task off the volumes
 *   of an ending container.
 * - session/, engine/, step_context.h: the session with the leader; calls to the engine; time,
 *   effects and retries.
 */
#ifndef SB_APPLETS_WORKER_H
#define SB_APPLETS_WORKER_H
#include "applets/worker/config.h"
#include "applets/lib/step/step.h"

struct data_plane;
struct netview;
struct worker;

/* Creates a worker, which the caller frees with worker_free. seed: for jitter. */
struct worker *worker_new(const struct worker_config *config, uint64_t seed);
void worker_free(struct worker *w);

/* Returns the first running task whose id is greater than `after`, with its container's id and
 * process; or NULL. Borrowed until the next step. */
const struct task *worker_next_running(const struct worker *w, const char *after,
				       const char **container, int64_t *pid);
/* Returns the node's networks for engine/netview.h. The lists are in a; their texts are borrowed
 * likewise. */
struct netview worker_netview(const struct worker *w, struct arena *a, uint64_t now_ms,
			      int with_aliases);
/* Returns the folder of the engine's data; "" if it is not known yet. Borrowed likewise. */
const char *worker_engine_dir(const struct worker *w);
/* Returns that folder if the engine has userns-remap, else NULL. w may be NULL. */
const char *worker_remapped_dir(const struct worker *w);
/* Returns the netmap and the kernel's interfaces. Borrowed likewise. */
const struct data_plane *worker_plane(const struct worker *w);
/* Appends the worker's and the driver's problems, as problems_write does. */
void worker_problems(const struct worker *w, struct buf *lines);
/* Returns `load` of its config. */
const struct session_load *worker_load(const struct worker *w);
/* Finds what only the managers would derive from the reports: a silent engine, and tasks that do
 * not work. Returns how many tasks run. */
uint32_t worker_judge(const struct worker *w, const struct own_findings *f);
/* Returns 1 if the engine has described itself. */
int worker_knows_engine(const struct worker *w);
/* Returns true if the last session's orders were from a swarm below LEVEL_OLDEST. */
bool worker_has_older_swarm(const struct worker *w);
/* Returns 1 if the worker has its tasks, and has looked at all their containers. */
int worker_is_settled(const struct worker *w);
/* Returns true if a leader has sent the whole netmap: a service without a record is gone. */
bool worker_has_whole_netmap(const struct worker *w);
/* Returns 1 while the worker follows its stored assignments. */
int worker_is_recalled(const struct worker *w);
enum shutdown_stage worker_shutdown_stage(const struct worker *w);
/* Returns 1 if the swarm may need this node's copy in that folder: `slot` of struct transfer. */
int worker_keeps_copy(const struct worker *w, const char *slot);

/* Returns 1 for requests of clients that the worker answers, with EVENT_REQUEST and EFFECT_REPLY:
 * they may put a container into a network of the swarm, or out of it; or they prune volumes. */
int worker_serves(struct slice method, struct slice target);
/* Returns 1 for a request that prunes volumes or images. */
int worker_prunes(struct slice method, struct slice target);

/*
 * One event in, effects out (added to fx, which the caller has reset). Events it takes:
 * START, TIMER, STOP, SESSION_UP/DOWN/MESSAGE (one session: the current one),
 * ENGINE_REPLY/DATA, PROCESSES, TASK_FILES, PORTS_STATUS, PUBLISHED, LINKS, NETWORK_DONE,
 * FIREWALL, SILENT, CONNECTED, REQUEST. Effects it gives: TIMER, LOG, REPLY, SESSION_SEND,
 * ENGINE_CALL/CANCEL/VERSIONS, PROCESSES, TASK_FILES, PUBLISH ("netmap.json"), NETWORK, FIREWALL,
 * PROBE, CONNECTIONS, TUNNEL, NODE, UPGRADE, EXIT after STOP. A message that does not parse is
 * logged and the session is asked to start over (report `resync`). With a transfer_port, it also
 * takes and gives the kinds named TRANSFER; on an autonomous node, STORE, STORED and REMOVED.
 */
void worker_step(struct worker *w, const struct event *ev, struct effects *fx);
#endif
