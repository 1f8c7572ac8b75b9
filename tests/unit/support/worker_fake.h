/* worker_fake.h - a worker with a simulated engine and manager. Pure.
 *
 * Calls are answered in order, one per fake_turn; the clock advances only when there is nothing
 * else to do. The simulated manager stores the last report about each task and repeats it in a new
 * session, like a real one.
 */
#ifndef SB_UNIT_WORKER_FAKE_H
#define SB_UNIT_WORKER_FAKE_H
#include "applets/worker/worker.h"
#include "applets/lib/model/session.h"

enum { FAKE_MAX = 64, FAKE_CALLS_MAX = 300, FAKE_TEXT = 4096 };

struct fake_container {
	char id[65], name[128], task[32];
	const char *state;	/* "created", "running", "exited"; NULL = unused */
	const char *health;	/* NULL = no health check */
	int exit_code, starts, stops;
	int networks;
	int signal;		/* for its events */
	uint64_t event_age_ms;	/* likewise: the engine replays them */
	int is_connected;	/* to the network name-n1 */
	const char *mac;	/* in that network; NULL: not shown */
};

struct fake_network {
	char name[64], id[32];
	int used;
};

struct fake_call {
	uint64_t id, timeout_ms;
	int more;
	char method[8], target[1024];
	char *body;
};

struct fake_status {	/* what the manager knows about a task */
	char id[32], message[64], err[512], container[65];
	int state, removed, desired, slot;
	const char *network;	/* ids, or NULL */
	const char *network2;
	int64_t exit_code;
	const struct container_spec *container_spec;	/* or NULL */
	struct resources *resources;	/* or NULL */
	struct strings owners;
};

/* A prepared answer to the next call whose "METHOD target" begins with match. */
struct fake_rule {
	const char *match;
	int status;		/* 0 = the engine fails during the call */
	const char *body;	/* with ' instead of " */
};

/* The record of the nodes in the netmap. */
#define FAKE_NODES "{\"node\":\"node\",\"nodes\":[{\"id\":\"node\"}]}"

struct fake {
	struct worker *worker;
	uint64_t now_ms, timer_ms;
	uint64_t seed;
	/* engine: */
	int down;		/* refuses connections */
	int hung;		/* accepts calls but never answers */
	uint64_t slow_ms;	/* the time that /version and /info take */
	int live_restore;
	const char *api_version;	/* at first that of Docker 20.10 */
	int podman, checks;	/* Podman without systemd; number of health checks requested */
	struct fake_container containers[FAKE_MAX];
	struct fake_network networks[FAKE_MAX];
	struct fake_call calls[FAKE_CALLS_MAX];
	int call_count, calls_made, created;
	uint64_t events_call;
	struct fake_rule rule;
	int has_early_network;	/* networks[0] is name-n1, as the commit 44a9554 created it */
	const char *guest;	/* a user's container in the early network, or NULL */
	int have_image;
	const char *health;	/* for new containers: "starting" or NULL */
	const char *left_files;	/* task ids, one per line: their files exist at the start */
	int files_removed;	/* how often a task's files were removed */
	int secret_files;	/* of the last EFFECT_TASK_FILES: these must stay in memory */
	char log[16 * FAKE_TEXT];	/* "METHOD target" of every call, one per line */
	/* crash at this call (0 = never) */
	int crash_at, crash_after;	/* 1 = after carrying it out, else before */
	int engine_dies;	/* the engine crashes, not the worker */
	/* manager: */
	struct fake_status tasks[FAKE_MAX];
	int task_count;
	uint64_t session, version;
	int went_back;		/* a status went back to an earlier state */
	int reports, left, resyncs, described, exited, attachments;
	struct tls_info tls_info;	/* the node's, if it has a certificate */
	char issuer[64];		/* as last reported */
	int gave_up;		/* as last reported */
	char node_message[512], netmap[FAKE_TEXT], logged[FAKE_TEXT], log_err[128];
	int errors;		/* that the worker has logged */
	int log_ended, logs_broken, paused_calls;
	const char *says_netmap;	/* the manager: a record besides FAKE_NODES; or NULL */
	enum connection_use use;	/* the kernel: of the first address in a search */
	const char *publish_why;	/* EFFECT_PUBLISH fails; NULL or "": it works */
	char node[FAKE_TEXT];	/* of the last EFFECT_NODE */
	char files[FAKE_TEXT], files_of[64];	/* of the last EFFECT_TASK_FILES: one each line */
};

void fake_init(struct fake *f);
void fake_done(struct fake *f);
/* Starts a worker without any state, and opens a session. */
void fake_start(struct fake *f);
void fake_stop(struct fake *f);
void fake_session_up(struct fake *f);
void fake_session_down(struct fake *f);
/* Adds or changes a task of the manager; desired is an enum task_state. */
struct fake_status *fake_task(struct fake *f, const char *id, int desired);
/* Send the manager's assignments: all, or those of one task. */
void fake_complete(struct fake *f);
void fake_tell(struct fake *f, const struct fake_status *t);
void fake_forget(struct fake *f, struct fake_status *t);
/* Notes the files of a task, and answers. */
void fake_files(struct fake *f, const struct effect_task_files *x, struct event *done);
/* Appends a report's text to `logged`, or "ID+" for its frames. */
void fake_take_log(struct fake *f, const struct session_log *log, struct slice frames);
void fake_message(struct fake *f, const struct session_order *order);
/* Answers the inspection of a container. Returns the status. */
int fake_inspect(const struct fake_container *c, char *out, size_t size);
/* Inspects or removes the early network. Returns the status. */
int fake_early_network(struct fake *f, const struct fake_call *c, char *out, size_t size);
void fake_text(struct fake *f, const char *order);
/* Sends a client's request to the worker's socket. */
void fake_request(struct fake *f, const struct event_request *request);
/* Runs until no call is open, and no timer is due within ms. */
void fake_run(struct fake *f, uint64_t ms);
/* Answers the next n calls, if there are that many. */
void fake_turns(struct fake *f, int n);
/* Sends a piece of a call's body. */
void fake_data(struct fake *f, uint64_t call, const char *bytes, size_t n);
void fake_event(struct fake *f, const char *action, const struct fake_container *c);
/* Ends a container's process. */
void fake_exit(struct fake *f, struct fake_container *c, int code);
void fake_engine_down(struct fake *f);
void fake_engine_up(struct fake *f);
struct fake_container *fake_container(struct fake *f, const char *task);
int fake_count(const struct fake *f, const char *state);
int fake_network_count(const struct fake *f);
/* Returns the number of logged calls that begin with this text. */
int fake_logged(const struct fake *f, const char *begin);
/* Writes the answer to /_ping, /version or /info, with ' instead of ". Returns 0 for others. */
int fake_describe(const struct fake *f, const char *target, char *out, size_t size);

#endif
