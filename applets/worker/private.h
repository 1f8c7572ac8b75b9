/* private.h - the worker's parts, only for the files that wire them: worker.c and engine_sync.c.
 * Pure.
 *
 * The struct of each part begins with pointers to the parts that it uses, which come earlier in
 * this list. Its own state follows. */
#ifndef SB_APPLETS_WORKER_PRIVATE_H
#define SB_APPLETS_WORKER_PRIVATE_H
#include "applets/worker/autonomy/autonomy.h"
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/worker/streams/streams.h"
#include "applets/worker/worker.h"

struct worker {
	struct step_context step;
	struct worker_engine engine;
	struct worker_session session;
	struct worker_tasks tasks;
	struct task_payloads payloads;
	struct data_plane plane;
	struct port_errors ports;
	struct worker_kernel kernel;
	struct bridges bridges;
	struct pulls pulls;
	struct retained retained;
	struct status_reports status;
	struct usage_meter meter;
	struct unmanaged unmanaged;
	struct volume_report volumes;
	struct duties duties;
	struct attach_requests attach;
	struct pruner pruner;
	struct task_drain drain;
	struct lifecycle life;
	struct log_streams logs;
	struct task_commands commands;
	struct binary_upgrade upgrade;
	struct autonomy autonomy;
	uint64_t timer_ms;	/* the last deadline set */
};

/* ---- engine_sync.c: connects to the engine, and tells all parts of its coming and going ---- */

/* Handles the answer to CALL_INFO: the engine may have new plug-ins or labels. */
void engine_sync_info(struct worker *w, const struct event_engine_reply *ev);
void engine_sync_reply(struct worker *w, const struct event_engine_reply *ev);
/* Reports that the engine answers again, once all containers have been inspected: it may have ended
 * them, and other nodes must not connect to them in between. */
void engine_sync_settled(struct worker *w);
void engine_sync_events(struct worker *w, struct slice piece);
/* Cancels all calls and tries again soon. why: one line. */
void engine_sync_lost(struct worker *w, struct slice why);
#endif
