/* This process as others see it: the command that started it, its clients, the next program.
 * Implements the process.c part of events.h. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "io/log.h"

enum { ANSWER_MS = 50 };	/* to answer open requests before this program restarts */

void daemon_tell(struct daemon_process *p, const char *text)
{
	if (p->config->ready_fd < 0)
		return;
	if (write(p->config->ready_fd, text, strlen(text)) < 0)
		log_printf(LOG_WARNING, "the command that started this node no longer waits for "
					"it");
	close(p->config->ready_fd);
	p->config->ready_fd = -1;
}

static void on_restart_time(struct loop_timer *t)
{
	struct daemon_process *p = t->context;

	event_queue_end(p->queue);
}

void daemon_restart(struct daemon_process *p)
{
	if (p->restart)
		return;		/* the timer is running */
	p->restart = 1;
	p->restart_timer = (struct loop_timer){ .call = on_restart_time, .context = p };
	api_server_hold(p->server);
	loop_timer_set(p->loop, &p->restart_timer, loop_now_ms(p->loop) + ANSWER_MS);
}

void daemon_bequeath(const char *name, int fd)
{
	char number[16];

	snprintf(number, sizeof(number), "%d", fd);
	(void)setenv(name, number, 1);	/* if this fails, the next program works without the
					 * descriptor */
}

int daemon_inherit(const char *name)
{
	const char *number = getenv(name);
	uint64_t fd;

	if (!number || slice_to_u64(slice_of(number), INT_MAX, &fd) < 0)
		return -1;
	(void)unsetenv(name);
	return (int)fd;
}

void daemon_removed(struct daemon_process *p)
{
	daemon_deliver(p->queue, WORKER, &(struct event){ .kind = EVENT_REMOVED });
	if (p->config->node.error)
		return;
	p->config->node.error = "this node was removed from the swarm: its containers keep running "
		"unsupervised. Remove them with 'swarmbox leave --force'; then the node can join "
		"again";
	log_printf(LOG_ERROR, "%s", p->config->node.error);
	daemon_tell(p, p->config->node.error);
}

void daemon_stop(struct daemon_process *p)
{
	struct event ev = { .kind = EVENT_STOP };

	p->is_stopping = 1;
	if (!p->queue->began) {
		event_queue_end(p->queue);
		return;
	}
	log_printf(LOG_INFO, "stopping: containers keep running");
	(p->restart ? api_server_hold : api_server_stop)(p->server);
	daemon_deliver(p->queue, WORKER, &ev);
	daemon_deliver(p->queue, MANAGER, &ev);
}

void daemon_inherit_ready(struct daemon_config *c)
{
	int fd = daemon_inherit(DAEMON_READY_NAME);

	if (fd >= 0 && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0)
		c->ready_fd = fd;
}
