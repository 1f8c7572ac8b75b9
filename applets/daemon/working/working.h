/* working.h - the worker, with its engine, its tasks' files and its transfers. I/O.
 *
 * Results reach the worker only as events. This folder calls node/, ports/, events/ and host/.
 */
#ifndef SB_APPLETS_DAEMON_WORKING_WORKING_H
#define SB_APPLETS_DAEMON_WORKING_WORKING_H
#include "applets/daemon/working/dns_settings.h"
#include "applets/daemon/ports/channel.h"
#include "applets/worker/worker.h"
#include "base/map.h"
#include "applets/lib/engine/netview.h"
#include "io/engine_client.h"
#include "io/file.h"

/* ---- working.c ---- */

struct working {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	const struct datadir *dir;
	struct worker *worker;
	struct engine_client engine; /* for the worker */
	char files_dir[FILE_PATH_MAX + 8]; /* task_files.h */
	char reading_path[FILE_PATH_MAX + 32];
	struct engine_client_handler engine_handler;
	int engine_limits_logs; /* worker_config refers to this field and the next two */
	char dns_options[DNS_SETTINGS_OPTIONS_MAX];
	uint32_t emulated;
};

/* Creates the worker. The caller fills `config` with the settings from other parts of the daemon.
 * This function adds the node's id and host name, its paths, and what the previous daemon has
 * stored. */
void working_create(struct working *w, struct worker_config *config);
/* Writes the fencing state and the times at which copies were confirmed as current, both from
 * EFFECT_TRANSFERS, to files for the next daemon. */
void working_keep_notes(const struct working *w, const struct effect_transfers *x);
/* Carries out EFFECT_STORE. */
void working_store(const struct working *w, struct slice text);
/* Returns this node's networks, until the worker's next step; without a worker, no networks. */
struct netview engine_calls_view(const struct working *w, struct arena *a, int with_aliases);
/* Prepares `engine`, which connects at the first call. */
void working_init(struct working *w);
/* Carries out the worker's EFFECT_ENGINE_CALL. */
void engine_calls_start(struct working *w, const struct effect_engine_call *x);
/* Carry out EFFECT_ENGINE_FLOW, EFFECT_TASK_FILES and EFFECT_PROCESSES. */
void working_engine_flow(struct working *w, const struct effect_engine_flow *x);
void working_task_files(struct working *w, const struct effect_task_files *x);
void working_processes(struct working *w, const struct effect_processes *x);

/* ---- jobs.c ---- */

/* The processes that move images and volumes between nodes. */
struct jobs {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct event_queue *queue;
	struct own_node *node;
	struct working *working;
	struct map running; /* id -> struct job_process */
	/* the other node's connection, while the worker handles EVENT_TRANSFER_ASKED */
	struct channel *asking;
	const char *copies_dir;
	struct loop_timer sweep_timer, archive_timer;
};

/* A request that a job answers: with its result, or with why it has failed. */
struct jobs_client {
	void (*answer)(void *context, uint64_t id, int err, const char *text);
	void *context;
	uint64_t id;
};

/* Carries out EFFECT_TRANSFER. */
void jobs_transfer(struct jobs *j, const struct effect_transfer *x);
/* Passes another node's request for a transfer to the worker. */
void jobs_asked(struct jobs *j, struct channel *c, struct slice request);
/* Starts the job for a request to IMAGE_OFFER_PATH. The client gets no answer once jobs_done has
 * been called. */
void jobs_offer(struct jobs *j, struct slice body, struct jobs_client client);
/* Starts the job for a request to IMAGE_FLUSH_PATH. The client gets no answer once jobs_done has
 * been called. */
void jobs_flush(struct jobs *j, struct slice body, struct jobs_client client);
/* Initialises the struct, and thaws the containers that a killed daemon has left frozen. */
void jobs_init(struct jobs *j);
void jobs_done(struct jobs *j);
/* Removes all copies of volumes. */
void jobs_wipe(struct jobs *j);
#endif
