/* causes.h - why a task or a volume's copy is in its state, as codes. Pure.
 *
 * A status has a text for people and codes for decisions. Only migrations may read the text.
 */
#ifndef SB_MODEL_CAUSES_H
#define SB_MODEL_CAUSES_H
#include <stdint.h>

/* Bits, because several causes can hold at once. They are stored and sent: never change one. */
enum cause {
	/* An error without a more specific cause. Its text may quote anything, so no code searches
	 * it. */
	CAUSE_OTHER = 1 << 0,
	CAUSE_FETCHING = 1 << 1, /* a preparing task wants its image from other nodes */
	/* A running task is likely to end, although no manager asked for it. New connections go to
	 * the service's other tasks. */
	CAUSE_STOPPING = 1 << 2,
	/* Another program occupies a published port on the running task's node. Other nodes must
	 * not send connections there. */
	CAUSE_PORT_CLOSED = 1 << 3,
	CAUSE_COPY_LOST = 1 << 4, /* the node that should hold a copy has lost it */
	CAUSE_VOLUME_LOST = 1 << 5, /* a task's node lacks both a volume and its own copy */
	/* The causes that the scheduler sets on a pending task. */
	CAUSE_HOME_AWAITED = 1 << 6, /* it waits for the node with its volume */
	CAUSE_MAX_REPLICAS = 1 << 7, /* a node has as many tasks of the service as it may */
	CAUSE_HOST_PORT = 1 << 8, /* a node's host-mode port is in use */
	CAUSE_GROUP_MOVES = 1 << 9, /* the tasks that it must run with have to leave their node */
	/* A sidecar (model/share.h) has ended, or cannot start, because its main container is
	 * missing. */
	CAUSE_OWNER_ENDED = 1 << 10,
	/* A task has failed because its host or engine stopped. This does not use up a restart
	 * attempt. */
	CAUSE_INTERRUPTED = 1 << 11,
	/* A task waits for the end of a container that may write to its volume or folder. */
	CAUSE_WRITER_AWAITED = 1 << 12,
	/* the awaited container, or else the task's own, does not stop */
	CAUSE_STOP_HANGS = 1 << 13,
	/* Set by the scheduler: the task waits for the host that it depends on, or for services
	 * that must run on the same host (affinity_label.h). */
	CAUSE_HOST_NEEDED = 1 << 14,
	/* Another program, such as Watchtower, has removed this ended task's container and started
	 * a copy of it. The node has stopped that copy. */
	CAUSE_TWIN = 1 << 15,
	/* The engine has refused to start a container that restarts in place. Its node keeps
	 * trying. */
	CAUSE_START_REFUSED = 1 << 16,
	CAUSE_SEALED = 1 << 17, /* the scheduler does not start it in an isolated recovery drill */
	CAUSES_KNOWN = (1 << 18) - 1,
};

/* Texts that accompany some of the causes. These two are whole status messages. */
#define SESSION_FETCHING "fetching the image from other nodes"
#define SESSION_STOPPING "stopping"
/* These texts are the beginnings of error messages. */
#define SESSION_PORT_CLOSED "port "
#define MOUNTS_AWAITED	    "its volume is on "
/* These texts occur within error messages. */
#define SESSION_COPY_LOST    "this node has lost its copy"
#define PLACING_MAX_REPLICAS "max replicas per node limit exceed"
#define PLACING_HOST_PORT    "host-mode port already in use"

/* Returns true if a task waits for a container to stop, and that container is still within its
 * grace period. Such a wait is not a stall. */
bool causes_await_timely_stop(uint64_t causes);
/* Returns the causes to store, without the bits that this binary does not know. If only unknown
 * bits are set, returns CAUSE_OTHER. */
uint64_t causes_to_store(uint64_t causes);
#endif
