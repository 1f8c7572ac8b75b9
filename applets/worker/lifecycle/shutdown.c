/* Tells the managers why this node's daemon is about to end. See enum farewell in worker.h.
 *
 * The managers replace the tasks of a node that is down without waiting for their end. Two tasks
 * must not write to the same storage, so tasks whose storage other hosts may share end first. */
#include <string.h>
#include "applets/worker/lifecycle/lifecycle.h"

static enum farewell farewell_of(const struct worker *w)
{
	return w->config.program ? w->config.program->farewell : FAREWELL_NONE;
}

static bool may_be_shared(const struct mount *m)
{
	const struct driver_config *driver = m->volume_options ? m->volume_options->driver : NULL;
	const char *ending = m->source ? strrchr(m->source, '.') : NULL;

	if (m->read_only)
		return false;
	if (driver)
		return driver->options.count ||
		       (driver->name && *driver->name && strcmp(driver->name, "local") != 0);
	return slice_has_prefix(slice_of(m->source), "/") && !slice_is(slice_of(ending), ".sock");
}

static bool runs_for_service(const struct worker_task *t)
{
	return t->running && t->spec && !task_is_attachment(t->spec);
}

static bool may_write_shared(const struct worker_task *t)
{
	const struct container_spec *spec =
		runs_for_service(t) ? t->spec->spec.container_spec : NULL;

	for (uint32_t i = 0; spec && i < spec->mounts.count; i++) {
		if (may_be_shared(LIST_AT(&spec->mounts, struct mount, i)))
			return true;
	}
	return false;
}

void farewell_run(struct worker *w)
{
	bool has_writer = false;

	if (farewell_of(w) == FAREWELL_NONE || w->is_vacating)
		return;
	w->news |= !w->has_said_farewell;
	w->has_said_farewell = 1;
	if (farewell_of(w) != FAREWELL_SHUTDOWN)
		return;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!may_write_shared(t))
			continue;
		has_writer = true;
		if (!t->is_evicted) {
			t->is_evicted = 1;
			task_changed(w, t);
			task_run(w, t);
		}
	}
	if (!has_writer)
		w->is_vacating = w->news = 1;
}

void farewell_report(const struct worker *w, struct session_report *report)
{
	if (farewell_of(w) == FAREWELL_SHUTDOWN)
		report->node_message = FAREWELL_SHUTDOWN_TEXT;
	else if (farewell_of(w) == FAREWELL_STOPPED && !w->engine_why.text[0])
		report->node_message = "its daemon is stopped; its containers keep running";
	report->gave_up |= w->is_vacating;
}

enum vacancy worker_vacancy(const struct worker *w)
{
	enum vacancy vacancy = VACANCY_EMPTY;

	if (!w->is_vacating && w->engine == ENGINE_UP)
		return VACANCY_STOPPING;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!runs_for_service(t))
			continue;
		if (task_must_stop(t) && w->engine == ENGINE_UP)
			return VACANCY_STOPPING;
		vacancy = VACANCY_AWAITED;
	}
	return vacancy;
}
