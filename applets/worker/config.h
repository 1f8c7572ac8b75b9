/* config.h - the worker's configuration, and how long a worker waits for its engine. Pure.
 *
 * The "driver" is the code that runs the worker and does its I/O: the daemon, or the simulator. */
#ifndef SB_APPLETS_WORKER_CONFIG_H
#define SB_APPLETS_WORKER_CONFIG_H
#include "base/ip.h"
#include "applets/lib/model/health_rules.h"
#include "applets/lib/model/session.h"

enum {
	/* The longest pause between two attempts to reach a silent engine. */
	ENGINE_RETRY_MAX_MS = 2000,
	/* An engine that has sent nothing for ENGINE_CHECK_MS gets a request. If it does
	 * not answer within ENGINE_HUNG_MS, it counts as silent: a hung engine keeps its
	 * connections open. */
	ENGINE_CHECK_MS = 5000,
	/* The interval for fetching the engine's description. No event announces a plug-in that is
	 * only a socket. */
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
enum exit_reason {
	EXIT_REASON_NONE,
	/* the containers and their networks keep running: wait for this node */
	EXIT_REASON_STOPPED,
	EXIT_REASON_SHUTDOWN, /* the host shuts down: replace the tasks now */
};

/* The progress of a node whose host is shutting down. */
enum shutdown_stage {
	SHUTDOWN_AWAITED, /* tasks run, and the managers have not told them to stop */
	SHUTDOWN_STOPPING,
	SHUTDOWN_EMPTY,
};

/* The swarmbox that runs the worker. The driver may change this between two steps. */
struct worker_program {
	const char *version;
	uint32_t level; /* 0 means LEVEL_OWN; the simulator also runs older binaries */
	int is_changing; /* the program is starting, stopping for an upgrade, or in its test run */
	int is_trial_boot, has_openssl;
	enum exit_reason exit_reason;
	uint32_t installed_level; /* this and the next field are as in struct node_description */
	struct strings unit_lacks;
	struct errmsg failure; /* why the last EFFECT_UPGRADE failed, or "" */
};

/* A callback that collects this node's problems. The texts are in the arena, or valid during the
 * call. */
struct own_findings {
	struct arena *arena;
	void (*add)(void *context, enum severity severity, enum health_rule rule,
		    const char *subject, const char *text);
	void *context;
};

struct worker_config {
	const char *node_id; /* borrowed as long as the worker exists */
	const char *hostname;
	/* Folder of the tasks' files, as the engine sees it: FILES_DIR/TASK-ID/NUMBER. */
	const char *files_dir;
	/* replaces /var/run/docker.sock in mounts, or NULL to keep that path */
	const char *api_path;
	const char *reading_path; /* the read-only socket (flags/api_mounts.h) */
	int64_t engine_since_ns; /* Unix ns: the engine's socket is no older */
	int api_is_new; /* the socket at api_path is newer than the existing containers */
	/* Ids of tasks that have files from an earlier process, each ended by a line break; only
	 * for worker_new. */
	struct slice left_files;
	/* from the previous process's last EFFECT_TRANSFERS; only for worker_new */
	struct slice fences;
	struct slice confirmations; /* from the same effect as `fences`; only for worker_new */
	/* like `confirmations`, but perhaps from before the host's boot */
	struct slice saved_confirmations;
	/* the tasks that an autonomous node stored on disk (EFFECT_STORE), and the error if they
	 * are lost; only for worker_new */
	struct slice stored, stored_error;
	/* For the node's description. If it changes between two steps, the next step reports it (a
	 * TIMER event suffices). NULL: not reported. */
	const struct tls_info *tls;
	/* this and the next field are reported in the same way as `tls` */
	const int64_t *cert_ends_s;
	const struct strings *contacts;
	int is_clone; /* another host runs this node: stop its containers, and take no tasks */
	const char *tunnel_key; /* public, in base64; "": none yet */
	/* reported in the node's description; may be NULL */
	const char *const *encryption_obstacle;
	/* for the node's description (model/devices.h); may be NULL */
	const struct strings *devices;
	/* the engine's own settings limit the size of logs; may be NULL */
	const int *engine_limits_logs;
	/* the engine's or else the host's resolver options, separated by blanks; may be NULL */
	const char *dns_options;
	/* the processors that this host emulates (engine/processor.h); may be NULL */
	const uint32_t *emulated;
	const struct session_load *load; /* reported when its number changes; may be NULL */
	/* When the kernel's count of kills for memory was last seen to rise, or 0; may be NULL */
	const uint64_t *oom_kill_ms;
	/* the driver's own problems, reported when they change; may be NULL */
	const struct problems *problems;
	const struct worker_program *program; /* NULL: no upgrades */
	struct ip named_address; /* see `named` in network/data_plane.h; may be not set */
	uint16_t transfer_port; /* the cluster port; 0: the driver has no transfers */
};
#endif
