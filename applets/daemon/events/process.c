/* This process as others see it: the command that started it, its clients, the next program.
 * Implements the process.c part of private.h; calls no other file of the daemon. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/daemon/private.h"
#include "applets/manager/api/api.h"
#include "io/log.h"

enum { ANSWER_MS = 50 };	/* to answer open requests before this program restarts */

void daemon_tell(struct daemon *d, const char *text)
{
	if (d->config->ready_fd < 0)
		return;
	if (write(d->config->ready_fd, text, strlen(text)) < 0)
		log_printf(LOG_WARNING, "the command that started this node no longer waits for "
					"it");
	close(d->config->ready_fd);
	d->config->ready_fd = -1;
}

static void on_restart_time(struct loop_timer *t)
{
	struct daemon *d = t->context;

	d->ended = 1;
	loop_stop(&d->loop);
}

/* From now on new clients wait for the next program. */
void daemon_restart(struct daemon *d)
{
	if (d->restart)
		return;		/* the timer is running */
	d->restart = 1;
	d->restart_timer = (struct loop_timer){ .call = on_restart_time, .context = d };
	api_server_hold(&d->server);
	loop_timer_set(&d->loop, &d->restart_timer, loop_now_ms(&d->loop) + ANSWER_MS);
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

void daemon_removed(struct daemon *d)
{
	if (d->config->node.error)
		return;
	d->config->node.error = "this node was removed from the swarm: its containers keep running "
		"unsupervised. Remove them with 'swarmbox leave --force'; then the node can join "
		"again";
	log_printf(LOG_ERROR, "%s", d->config->node.error);
	daemon_tell(d, d->config->node.error);
}

void daemon_refuse(struct daemon *d, uint64_t id, int status, const char *why)
{
	const struct effect_reply *x;
	struct effects fx;

	effects_init(&fx);
	api_error(&fx, address_here(id), status, "%s", why);
	x = &fx.items[0].reply;
	api_server_reply(&d->server, id, &(struct http_reply){
		.status = x->status, .content_type = x->type, .body = x->body });
	effects_done(&fx);
}
