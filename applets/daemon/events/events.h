/* events.h - delivers events to manager and worker, and starts the end of the process. I/O.
 *
 * The manager and the worker are state machines. In a step, one of them handles an event and
 * returns effects, which the daemon carries out. A step never runs inside another, and events that
 * wait keep their order. This folder calls no other part, except through the queue's handlers.
 */
#ifndef SB_APPLETS_DAEMON_EVENTS_EVENTS_H
#define SB_APPLETS_DAEMON_EVENTS_EVENTS_H
#include "applets/daemon/host/config.h"
#include "applets/daemon/server/api_server.h"
#include "applets/lib/step/step.h"

enum who { MANAGER, WORKER };

/* The variable that passes config->ready_fd to the next program. */
#define DAEMON_READY_NAME "SWARMBOX_READY_FD"

struct state_machine {
	struct event_queue *queue;
	enum who who;
	struct effects fx;
	struct loop_timer timer;
};

/* ---- event_queue.c ---- */

struct event_queue {
	struct loop *loop;
	/* Passes an event to the manager or the worker, and carries out the resulting effects. */
	void (*step)(void *context, enum who who, struct event *ev, struct effects *fx);
	/* Called after each step. Events that it causes are delivered before the queued ones. */
	void (*stepped)(void *context);
	void *context;
	int began; /* the manager and the worker have received their first events */
	int ended; /* no further event is delivered */
	int stepping;
	struct state_machine machines[2];
	struct queued *first, **last;
};

/* Delivers an event to the manager or worker: at once, or after the current step. */
void daemon_deliver(struct event_queue *q, enum who who, struct event *ev);
/* Carries out EFFECT_TIMER. */
void event_queue_set_timer(struct event_queue *q, enum who who, uint64_t deadline_ms);
/* Sets `began`. Events then wait until event_queue_release. */
void event_queue_begin(struct event_queue *q);
void event_queue_release(struct event_queue *q);
/* Sets `ended`, and stops the loop. */
void event_queue_end(struct event_queue *q);
/* event_queue_sent tells the manager that a client has received all pieces of its answer so far.
 * event_queue_gone tells it that the client has disconnected. */
void event_queue_sent(struct event_queue *q, uint64_t id);
void event_queue_gone(struct event_queue *q, uint64_t id);

/* ---- process.c ---- */

/* Whether this process is ready, and how it ends. */
struct daemon_process {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct event_queue *queue;
	int announced; /* the node has reported that it is ready */
	int is_stopping;
	int restart; /* with `ended`: restart from the disk's content */
	int left; /* this node has left its swarm */
	struct swarm_entry *alone; /* restart as the swarm's only manager; NULL: do not */
	struct loop_timer restart_timer;
	int status; /* the process's exit status */
};

/* Informs the process that started this daemon, once: "ready\n", "locked\n", or why the node cannot
 * start. */
void daemon_tell(struct daemon_process *p, const char *text);
/* Restarts the daemon from the state on disk after ANSWER_MS, a delay in which open requests are
 * answered. Meanwhile new clients wait for the restarted daemon. */
void daemon_restart(struct daemon_process *p);
/* Pass a descriptor to the next program (exec) in an environment variable. daemon_inherit returns
 * -1 without such a variable. */
void daemon_bequeath(const char *name, int fd);
int daemon_inherit(const char *name);
/* Handles a manager's message that this node was removed from the swarm. */
void daemon_removed(struct daemon_process *p);
/* Stops the node gracefully; a leader first hands over its leadership. If p->restart is set, new
 * clients wait for the restarted daemon. */
void daemon_stop(struct daemon_process *p);
/* Inherits ready_fd from before a restart (exec), if it was passed on. */
void daemon_inherit_ready(struct daemon_config *c);
#endif
