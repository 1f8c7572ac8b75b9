/* Implements sequence_judge and sequence_list_services of sequence.h.
 *
 * Easy to get wrong: failures caused by the replaced data are still listed, and must be ignored.
 * Also, a program that exits at once but restarts in place appears as running in most polls. */
#include "applets/swarm/volume/sequence.h"
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/model/volume.h"

enum {
	/* the longest wait for the services; it is generous, since pulls and health checks have
	 * their own limits */
	LONGEST_MS = 30 * 60 * 1000,
	/* how long to wait before printing a line about a service that is not up */
	SILENT_MS = 3000,
};

enum service_standing {
	STANDING_DOWN, /* it may still come up */
	STANDING_UP,
	STANDING_ENDED, /* the service has ended, and only a user can start it again */
	STANDING_EXEMPT,
};

struct judged_service {
	const char *name, *path, *tasks_path;
	enum service_standing is;
	uint64_t up_ms; /* since when it has been up without a failure */
	bool was_seen, has_failed, is_told;
	bool lacks_nodes; /* the service is up, but some of its replicas are still waiting */
	int64_t failed_ns; /* its last failure so far */
	struct errmsg reason;
};

struct judgement {
	struct cli *cli;
	struct judged_service *all;
	uint32_t count;
	const struct sequence_result *result;
	/* moved_ms: when a service that has not failed was last seen starting */
	uint64_t begin_ms, moved_ms;
};

/* Returns the time of the service's last failure. Unlike the progress display, this includes a
 * failure after which the same container was restarted. */
static int64_t find_last_failure(const struct progress_look *look)
{
	struct condition all = { 0 };

	OBJECTS_EACH(task, t, &look->tasks)
		condition_add_to_slot(&all, t, 0);
	return all.failed_ns;
}

static uint64_t count_left_by_user(const struct progress *p)
{
	return p->left_stopped + p->slots[SLOT_HALTED] + p->slots[SLOT_PAUSED];
}

static enum service_standing judge_service(const struct progress_look *look,
					   const struct progress *p)
{
	const uint64_t working = p->running + p->slots[SLOT_RESTING] + count_left_by_user(p);
	const bool fits_no_node = look->service.spec.mode.global && !look->tasks.count;

	if (look->service.job_status || p->is_one_off)
		return STANDING_EXEMPT;
	/* Nothing will start, so there is nothing to watch. */
	if (p->desired && !p->running && count_left_by_user(p) >= p->desired)
		return STANDING_EXEMPT;
	if (working >= p->desired || fits_no_node)
		return STANDING_UP;
	if (working && working + p->slots[SLOT_WAITING] >= p->desired)
		return STANDING_UP;
	return working + p->slots[SLOT_FAILED] >= p->desired ? STANDING_ENDED : STANDING_DOWN;
}

/* Returns why the service is not started in a sealed drill (a test recovery whose containers cannot
 * reach the outside), or nullptr. */
static const char *find_seal(const struct progress_look *look)
{
	OBJECTS_EACH(task, t, &look->tasks) {
		if (task_is_active(t) && (t->status.causes & CAUSE_SEALED))
			return t->status.err;
	}
	return nullptr;
}

static void note_look(struct judgement *x, struct judged_service *s, struct arena *a,
		      const struct progress_look *look)
{
	const uint64_t now_ms = x->cli->now_ms(x->cli);
	const int64_t failed_ns = find_last_failure(look);
	const bool has_new_failure = s->was_seen && failed_ns > s->failed_ns;
	struct progress p;

	progress_sum(a, look, 0, &p);
	if (has_new_failure || s->is != STANDING_UP)
		s->up_ms = now_ms;
	s->is = judge_service(look, &p);
	s->has_failed |= has_new_failure;
	s->failed_ns = failed_ns;
	s->was_seen = true;
	s->lacks_nodes = s->is == STANDING_UP && p.slots[SLOT_WAITING];
	if (!s->has_failed && (p.slots[SLOT_PREPARED] || p.slots[SLOT_STARTING]))
		x->moved_ms = now_ms;
	if (!s->has_failed && s->is != STANDING_ENDED)
		progress_sum(a, look, failed_ns + 1, &p);
	if (*p.error || *p.crash)
		errmsg_set(&s->reason, 0, "%s", *p.error ? p.error : p.crash);
}

/* Returns 0, or an error with msg. */
static int look_at_service(struct judgement *x, struct judged_service *s, struct arena *a,
			   struct errmsg *msg)
{
	struct progress_look look = { 0 };
	int err = objects_get_exact(x->cli, a, s->path, &service_table, &look.service, msg);

	if (err == ERR_NOT_FOUND) {
		s->is = STANDING_EXEMPT;
		return 0;
	}
	if (err == 0)
		err = objects_list_exact(x->cli, a, s->tasks_path, &task_table, &look.tasks, msg);
	if (err < 0)
		return err;
	if (!find_seal(&look)) {
		note_look(x, s, a, &look);
		return 0;
	}
	cli_printf(x->cli, CLI_ERR, "note: service %s is not started: %s\n", s->name,
		   find_seal(&look));
	s->is = STANDING_EXEMPT;
	return 0;
}

static bool has_run_steadily(const struct judgement *x, const struct judged_service *s)
{
	return s->is == STANDING_EXEMPT ||
	       (s->is == STANDING_UP && x->cli->now_ms(x->cli) >= s->up_ms + PROGRESS_STABLE_MS);
}

static void tell_waiting(struct judgement *x, struct judged_service *s)
{
	if (s->is != STANDING_DOWN || s->is_told || x->result->is_quiet ||
	    x->cli->now_ms(x->cli) < x->begin_ms + SILENT_MS)
		return;
	s->is_told = true;
	cli_printf(x->cli, CLI_ERR, "waiting for service %s to start%s%s\n", s->name,
		   *s->reason.text ? ": " : "", s->reason.text);
}

static void announce_looks(const struct judgement *x)
{
	for (const struct judged_service *s = x->all; s < x->all + x->count; s++) {
		if (s->is == STANDING_EXEMPT)
			continue;
		prefetch_announce(x->cli, s->path);
		prefetch_announce(x->cli, s->tasks_path);
	}
}

static int look_at_services(void *context, struct arena *a, struct errmsg *msg)
{
	struct judgement *x = context;
	bool is_open = false, is_settling = false;

	announce_looks(x);
	for (struct judged_service *s = x->all; s < x->all + x->count; s++) {
		arena_reset(a);
		const int err = s->is == STANDING_EXEMPT ? 0 : look_at_service(x, s, a, msg);

		if (err < 0)
			return err;
		tell_waiting(x, s);
		is_open |= s->is != STANDING_ENDED && !has_run_steadily(x, s);
		is_settling |= s->is == STANDING_UP && !has_run_steadily(x, s);
	}
	const uint64_t idle_ms = x->cli->now_ms(x->cli) - x->moved_ms;

	/* A service that has just come up gets time to prove stable, but a crash loop does not
	 * extend the wait further. */
	return !is_open || idle_ms >= WAITING_STALL_MS + (is_settling ? PROGRESS_STABLE_MS : 0);
}

static int tell_outcome(const struct judgement *x, const struct judged_service *s)
{
	const char *separator = *s->reason.text ? ": " : "";

	if (!has_run_steadily(x, s))
		return cli_fail(x->cli,
				"%s, but service %s does not run%s%s; see 'swarmbox service logs "
				"%s'%s",
				x->result->done, s->name, separator, s->reason.text, s->name,
				s->is == STANDING_ENDED ? ", and start it again" : "");
	if (s->lacks_nodes)
		cli_printf(x->cli, CLI_ERR, "warning: some replicas of service %s wait%s%s\n",
			   s->name, separator, s->reason.text);
	return 0;
}

/* Returns the path at which the volume's previous content was kept when it was last replaced, or
 * NULL if there was no such content. The path contains the version counter of the content that
 * replaced it. */
static const char *find_replaced_content(struct cli *cli, const char *name)
{
	struct errmsg ignored = { "" }; /* the command has failed already */
	struct volume_answer v;

	if (volume_query_named(cli, cli->arena, name, &v, &ignored) < 0)
		return nullptr;
	const struct holder_answer *home = volume_answer_home(&v);
	const char *ending = arena_printf(cli->arena, ".before-%ju", v.stored.generation);

	for (uint32_t i = 0; home && i < home->displaced.count; i++) {
		if (strstr(home->displaced.items[i], ending))
			return home->displaced.items[i];
	}
	return nullptr;
}

static void tell_undo(struct cli *cli, const struct sequence_result *result)
{
	const char *heading = "To go back to the data from before, run:\n";

	if (result->undo)
		cli_printf(cli, CLI_ERR, "To go back, run:\n    %s\n", result->undo);
	for (uint32_t i = 0; i < result->volumes.count; i++) {
		const char *name = result->volumes.items[i];
		const char *path = find_replaced_content(cli, name);

		if (!path)
			continue;
		cli_printf(cli, CLI_ERR, "%s    swarmbox volume import --from %s %s\n", heading,
			   volume_argument(cli->arena, path),
			   volume_argument(cli->arena, volume_query_title(cli, name)));
		heading = "";
	}
}

int sequence_judge(struct cli *cli, const struct sequence_result *result)
{
	const struct strings *names = &result->services;
	const uint64_t now_ms = cli->now_ms(cli);
	struct judgement x = { cli, .count = names->count, result, now_ms, now_ms };
	const struct waiting_loop loop = { cli, look_at_services, &x, .outlasts_elections = 1,
					   .limit_ms = LONGEST_MS };
	struct errmsg msg = { "" };
	int status = 0;

	x.all = arena_array(cli->arena, x.count + 1, sizeof(*x.all));
	for (uint32_t i = 0; i < x.count; i++) {
		x.all[i].name = names->items[i];
		x.all[i].path = progress_service_path(cli, names->items[i]);
		x.all[i].tasks_path = progress_tasks_path(cli, names->items[i], 0);
	}
	const int got = waiting_run(&loop, &msg);

	if (got <= 0)
		return cli_fail(cli, "%s, but its services are not known to run: %s", result->done,
				got < 0 ? msg.text : "see 'swarmbox health'");
	for (uint32_t i = 0; i < x.count; i++)
		status |= tell_outcome(&x, &x.all[i]);
	if (status)
		tell_undo(cli, result);
	return status;
}

int sequence_list_services(struct cli *cli, const char *stack, struct strings *names,
			   struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *filter = arena_printf(a, "label=" VOLUME_STACK_LABEL "=%s", stack ? stack : "");
	struct objects all;
	struct buf path;

	buf_init(&path, CLI_TEXT_MAX);
	buf_add_str(&path, "/services");
	(void)cli_filters(&path, &(struct strings){ &filter, stack != NULL }, NULL,
			  NULL); /* cannot fail */
	const int err = objects_list(cli, a, buf_str(&path), &service_table, &all, msg);

	buf_done(&path);
	if (err < 0)
		return err;
	OBJECTS_EACH(service, s, &all) {
		if (!strings_have(names, s->spec.name))
			*names = strings_with(a, names, s->spec.name);
	}
	return 0;
}
