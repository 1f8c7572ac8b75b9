/* worker.h - a node's agent: makes the engine run the tasks that the manager assigned. Pure.
 *
 * A step function (step/step.h): takes assignments and engine answers, returns engine calls and
 * status reports. It writes no state to disk: after a restart it reads the containers' labels, and
 * the manager sends the assignments again.
 */
#ifndef SB_APPLETS_WORKER_H
#define SB_APPLETS_WORKER_H
#include "base/ip.h"
#include "base/rng.h"
#include "step/step.h"
#include "model/session.h"

enum {
	ENGINE_RETRY_MAX_MS = 2000,	/* the longest pause between two attempts to reach a silent
					 * engine */
	/* An engine that has sent nothing for ENGINE_CHECK_MS gets a request. If it does
	 * not answer within ENGINE_HUNG_MS, it counts as silent: a hung engine keeps its
	 * connections open. */
	ENGINE_CHECK_MS = 5000,
	/* Between two descriptions of the engine. No event announces a plug-in that is only a
	 * socket. */
	ENGINE_INFO_MS = 20000,
	ENGINE_HUNG_MS = 10000,
	/* A silent engine may only be slow. It keeps working on abandoned requests, so repeating
	 * them slows it further. A request waits as long as the silence has lasted, up to this. */
	ENGINE_SLOW_MS = 30000,
	/* A restarting engine is back within some seconds. If it is silent for longer, tasks whose
	 * process has ended are replaced on other nodes. */
	ENGINE_GRACE_MS = 6000,
	/* Tasks whose process still runs (live-restore, Podman) are replaced on other nodes only
	 * after this time: upgrading an engine takes minutes on a slow disk. */
	ENGINE_GRACE_LIVE_MS = 300000,
};

/* Why the daemon is about to end, if the managers must know. */
enum farewell {
	FAREWELL_NONE,
	FAREWELL_STOPPED,	/* the containers and their networks go on: wait for this node */
	FAREWELL_SHUTDOWN,	/* the host shuts down: replace the tasks now */
};

/* How far FAREWELL_SHUTDOWN has come. */
enum vacancy {
	VACANCY_AWAITED,	/* tasks run, and the managers have not told them to stop */
	VACANCY_STOPPING,
	VACANCY_EMPTY,
};

/* The swarmbox that runs the worker. The driver may change this between two steps. */
struct worker_program {
	const char *version;
	uint32_t level;		/* 0: LEVEL_OWN; the simulator also runs older binaries */
	int is_changing;	/* it starts, stops for an upgrade, or is on trial */
	int is_on_trial, has_openssl;
	enum farewell farewell;
	uint32_t installed_level;	/* as in struct node_description, like the next */
	struct strings unit_lacks;
	struct errmsg failure;	/* of the last EFFECT_UPGRADE, or "" */
};

struct worker_config {
	const char *node_id;	/* borrowed as long as the worker exists */
	const char *hostname;
	const char *files_dir;	/* folder of the tasks' files, as the engine sees it:
				 * FILES_DIR/TASK-ID/NUMBER */
	const char *api_path;	/* replaces /var/run/docker.sock in mounts; NULL: nothing does */
	int api_is_new;		/* that socket is younger than the containers that exist */
	struct slice left_files;	/* ids of tasks that have files from an earlier process,
					 * each ended by a line break; only for worker_new */
	/* For the node's description. If it changes between two steps, the next step reports it (a
	 * TIMER event suffices). NULL: not reported. */
	const struct tls_info *tls;
	const char *tunnel_key;		/* public, in base64; "": none yet */
	const struct strings *devices;	/* likewise (model/devices.h); may be NULL */
	const struct session_load *load;	/* reported when its number changes; may be NULL */
	const struct problems *problems;	/* of the driver, likewise; may be NULL */
	const struct worker_program *program;	/* NULL: no upgrades */
	struct ip named_address;	/* see `named` in network/data_plane.h; may be not set */
	uint16_t transfer_port;		/* the cluster port; 0: the driver has no transfers */
};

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
/* Returns the node's networks for docker/netview.h. The lists are in a; their texts are borrowed
 * likewise. */
struct netview worker_netview(const struct worker *w, struct arena *a, uint64_t now_ms,
			      int with_aliases);
/* Returns the folder of the engine's data; "" if it is not known yet. Borrowed likewise. */
const char *worker_engine_dir(const struct worker *w);
/* Returns the netmap and the kernel's interfaces. Borrowed likewise. */
const struct data_plane *worker_plane(const struct worker *w);
/* Appends the worker's and the driver's problems, as problems_write does. */
void worker_problems(const struct worker *w, struct buf *lines);
/* Returns 1 if the engine has described itself. */
int worker_knows_engine(const struct worker *w);
/* Returns 1 if the worker has its tasks, and has looked at all their containers. */
int worker_is_settled(const struct worker *w);
enum vacancy worker_vacancy(const struct worker *w);
/* Returns 1 if the swarm may need this node's copy in that folder: `slot` of struct transfer. */
int worker_keeps_copy(const struct worker *w, const char *slot);

/* Returns 1 for requests of clients that the worker answers, with EVENT_REQUEST and EFFECT_REPLY:
 * they may put a container into a network of the swarm, or out of it; or they prune volumes. */
int worker_serves(struct slice method, struct slice target);
/* Returns 1 for a request that prunes volumes. */
int worker_prunes(struct slice method, struct slice target);

/*
 * One event in, effects out (added to fx, which the caller has reset). Events it takes:
 * START, TIMER, STOP, SESSION_UP/DOWN/MESSAGE (one session: the current one),
 * ENGINE_REPLY/DATA, PROCESSES, TASK_FILES, PORTS_STATUS, PUBLISHED, LINKS, NETWORK_DONE,
 * FIREWALL, SILENT, CONNECTED, REQUEST. Effects it gives: TIMER, LOG, REPLY, SESSION_SEND,
 * ENGINE_CALL/CANCEL/VERSIONS, PROCESSES, TASK_FILES, PUBLISH ("netmap.json"), NETWORK, FIREWALL,
 * PROBE, CONNECTIONS, TUNNEL, NODE, UPGRADE, EXIT after STOP. A message that does not parse is
 * logged and the session is asked to start over (report `resync`). With a transfer_port, it also
 * takes and gives the kinds named TRANSFER.
 */
void worker_step(struct worker *w, const struct event *ev, struct effects *fx);
#endif
