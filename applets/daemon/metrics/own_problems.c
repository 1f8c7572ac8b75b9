/* Implements own_problems.h. To detect a helper process that hangs, it counts the checks without a
 * heartbeat instead of reading the clock, so that helpers do not appear to hang after the whole
 * host was paused. */
#include "applets/daemon/metrics/own_problems.h"
#include <signal.h>
#include "applets/daemon/host/tunnel_needs.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/working/working.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"

enum { MISSED_TO_REPORT = 2, MISSED_TO_KILL = 4 };

static void read_helper_problems(struct own_problems *own, const struct helper_process *p,
				 struct helper_pulse *pulse, struct buf *lines)
{
	uint64_t beats = p->pid > 0 ? helper_problems_read(p->netmap, p->applet, lines) : 0;

	pulse->missed = beats && beats == pulse->beats && !p->is_stopped ? pulse->missed + 1 : 0;
	pulse->beats = beats;
	if (pulse->missed >= MISSED_TO_REPORT)
		problems_set(own->problems, PROBLEM_HANGS, p->applet, NULL);
	else
		problems_clear(own->problems, PROBLEM_HANGS, p->applet);
	if (pulse->missed == MISSED_TO_KILL) {
		log_printf(LOG_ERROR, "%s hangs: killing process %d", p->applet, (int)p->pid);
		(void)kill(p->pid, SIGKILL); /* it may have ended */
	}
}

/* Checks whether this host can encrypt. After a success, the check is repeated only while the
 * tunnel cannot start. */
static void review_encryption(struct own_problems *own)
{
	const bool has_failed = problems_find(&own->all, PROBLEM_TUN, NULL) ||
				problems_find(&own->all, PROBLEM_TUNNEL_RIGHTS, NULL) ||
				problems_find(&own->all, PROBLEM_TUNNEL, NULL);

	if (!own->has_checked_tunnel || own->encryption_obstacle || has_failed)
		own->encryption_obstacle = tunnel_needs_obstacle(tunnel_needs_check());
	own->has_checked_tunnel = true;
}

void own_problems_gather(struct own_problems *own, bool is_alone)
{
	const struct helper_process *helpers[WATCHED_HELPERS] = {
		&own->helpers->lb, &own->helpers->acme, &own->helpers->dns, &own->helpers->tunnel
	};
	struct buf lines;

	buf_init(&lines, (size_t)(WATCHED_HELPERS + 2) * PROBLEMS_TEXT_MAX);
	for (size_t i = 0; i < WATCHED_HELPERS; i++)
		read_helper_problems(own, helpers[i], &own->pulses[i], &lines);
	if (is_alone)
		prober_done(&own->prober);
	else
		prober_next_round(&own->prober, own->loop, worker_plane(own->working->worker));
	diversion_check(&own->diversion, worker_plane(own->working->worker), own->problems);
	problems_write(own->problems, &lines);
	problems_write(&own->prober.probes.problems, &lines);
	problems_read(&own->all, buf_slice(&lines));
	if (is_alone)
		problems_clear(&own->all, PROBLEM_HANDSHAKE, NULL);
	buf_done(&lines);
	review_encryption(own);
}

void own_problems_done(struct own_problems *own)
{
	prober_done(&own->prober);
	problems_done(&own->all);
	problems_done(own->problems);
}
