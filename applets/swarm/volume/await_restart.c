/* Implements await_restart.h. The failures that the replaced data has caused are still listed, and
 * must not count. */
#include "applets/swarm/volume/await_restart.h"
#include "applets/lib/cli/progress.h"
#include "applets/swarm/volume/volume_show.h"

/* Before a task starts, it waits a moment for the scheduler, or for a dependency. */
enum { PATIENCE_MS = 3000 };

struct awaited_service {
	const char *name, *path, *tasks_path;
	int is_over, is_told;
	int64_t since_ns; /* just after the last failure that the first look has found */
	struct errmsg reason;
};

struct restarts {
	struct cli *cli;
	struct awaited_service *all;
	uint32_t count;
	int is_quiet;
	uint64_t begin_ms, moved_ms; /* when a task was last seen starting */
};

/* Waiting helps no task that is unhealthy or paused, or has a long restart delay. */
static int is_starting(const struct progress *p)
{
	return p->slots[SLOT_PREPARED] || p->slots[SLOT_STARTING] || p->slots[SLOT_RESTARTING];
}

/* Returns 0, or an error with msg. */
static int look_at_service(struct restarts *r, struct awaited_service *s, struct arena *a,
			   struct errmsg *msg)
{
	struct progress_look look = { 0 };
	struct progress now = { 0 };
	int err = objects_get_exact(r->cli, a, s->path, &service_table, &look.service, msg);

	if (err == ERR_NOT_FOUND || look.service.job_status) {
		s->is_over = 1;
		return 0;
	}
	if (err == 0)
		err = objects_list_exact(r->cli, a, s->tasks_path, &task_table, &look.tasks, msg);
	if (err < 0)
		return err;
	if (!s->since_ns) {
		progress_sum(a, &look, 0, &now);
		s->since_ns = now.failed_ns + 1;
	}
	progress_sum(a, &look, s->since_ns, &now);
	s->is_over = now.is_one_off ||
		     now.running + now.left_stopped + now.slots[SLOT_RESTING] >= now.desired;
	if (is_starting(&now) && !now.errors && !s->is_over)
		r->moved_ms = r->cli->now_ms(r->cli);
	errmsg_set(&s->reason, 0, "%s", now.error);
	return 0;
}

static int look_at_services(void *context, struct arena *a, struct errmsg *msg)
{
	struct restarts *r = context;
	const uint64_t now_ms = r->cli->now_ms(r->cli);
	int is_over = 1;

	for (struct awaited_service *s = r->all; s < r->all + r->count; s++) {
		arena_reset(a);
		const int err = s->is_over ? 0 : look_at_service(r, s, a, msg);

		if (err < 0)
			return err;
		is_over &= s->is_over;
	}
	if (is_over || now_ms >= r->moved_ms + PATIENCE_MS)
		return 1;
	for (struct awaited_service *s = r->all; s < r->all + r->count; s++) {
		if (s->is_over || s->is_told || r->is_quiet || now_ms < r->begin_ms + PATIENCE_MS)
			continue;
		s->is_told = 1;
		cli_printf(r->cli, CLI_ERR, "waiting for service %s to start\n", s->name);
	}
	return 0;
}

void await_restart_of_services(struct cli *cli, const struct strings *names, int is_quiet)
{
	const uint64_t now_ms = cli->now_ms(cli);
	struct restarts r = { cli, .count = names->count, is_quiet, now_ms, now_ms };
	const struct waiting_loop loop = { cli, look_at_services, &r, .outlasts_elections = 1,
					   .limit_ms = WAITING_STALL_MS };
	struct errmsg msg = { "" };

	r.all = arena_array(cli->arena, r.count + 1, sizeof(*r.all));
	for (uint32_t i = 0; i < r.count; i++) {
		r.all[i].name = names->items[i];
		r.all[i].path = cli_path(cli->arena, "/services/%s", names->items[i]);
		r.all[i].tasks_path = progress_tasks_path(cli, names->items[i], 0);
	}
	if (waiting_run(&loop, &msg) < 0) {
		cli_printf(cli, CLI_ERR, "warning: cannot tell whether the services run: %s\n",
			   msg.text);
		return;
	}
	for (const struct awaited_service *s = r.all; s < r.all + r.count; s++) {
		if (!s->is_over)
			cli_printf(
				cli, CLI_ERR,
				"warning: service %s does not run yet: %s%ssee 'swarmbox service "
				"ps %s'\n",
				s->name, s->reason.text, *s->reason.text ? "; " : "", s->name);
	}
}

void await_restart_of_volume(struct cli *cli, const char *name, int is_quiet)
{
	const struct strings names = volume_show_users_of_set(cli, name);

	await_restart_of_services(cli, &names, is_quiet);
}
