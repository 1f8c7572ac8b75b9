/* Implements stored_jobs.h. */
#include "applets/stack/compose/stored/stored_jobs.h"
#include "applets/lib/model/settings.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/stack/import/unload.h"

/* Removes a member. Unlike tree_remove, it accepts a key with dots. */
static void remove_tree_member(struct tree *parent, const char *key)
{
	for (struct tree **link = &parent->first; *link; link = &(*link)->next) {
		struct tree *member = *link;

		if (slice_is(slice_of(member->key), key)) {
			*link = member->next;
			return;
		}
	}
}

static bool fits_jobs_section(const struct service_spec *spec, const struct schedule *all)
{
	const struct job_mode *mode = spec->mode.replicated_job;
	struct schedule_entry one;

	if (!labels_get(&spec->labels, PROJECT_JOB_LABEL) || !all->is_set || !mode)
		return false;
	if (mode->total_completions && *mode->total_completions != 1)
		return false;
	for (uint32_t i = 0; i < schedule_count(all->times); i++) {
		if (schedule_read(all, i, &one, nullptr) < 0 || one.overlap == OVERLAP_REPLACE)
			return false;
	}
	return true;
}

static void put_triggers(struct arena *a, const struct settings *set, struct tree *job)
{
	struct tree *triggers = unload_member(a, job, "triggers");
	struct schedule_entry one;

	if (set->forbids_manual_runs)
		tree_set_bool(a, triggers, "manual", 0);
	struct tree *list = unload_member(a, triggers, "schedule");

	list->type = JSON_ARRAY;
	for (uint32_t i = 0; i < schedule_count(set->schedule.times); i++) {
		struct tree *entry = unload_member(a, list, nullptr);

		/* cannot fail: fits_jobs_section has read the schedule */
		(void)schedule_read(&set->schedule, i, &one, nullptr);
		tree_set_text(a, entry, "cron", arena_str(a, one.times));
		if (one.zone.len)
			tree_set_text(a, entry, "timezone", arena_str(a, one.zone));
		if (one.overlap == OVERLAP_QUEUE)
			tree_set_text(a, entry, "concurrency", "queue");
		if (one.missed == MISSED_SKIP)
			tree_set_text(a, entry, "missed_fires", "skip");
	}
}

/* Removes from `deploy` the settings that `triggers` expresses, and those that every job has. */
static void remove_implied_keys(struct arena *a, struct tree *job)
{
	static const char *const implied[] = { SCHEDULE_LABEL, SCHEDULE_MANUAL_LABEL,
					       SCHEDULE_MISSED_LABEL, SCHEDULE_OVERLAP_LABEL,
					       SCHEDULE_ZONE_LABEL };
	struct tree *deploy = unload_member(a, job, "deploy");
	struct tree *labels = unload_member(a, deploy, "labels");

	for (size_t i = 0; i < sizeof(implied) / sizeof(*implied); i++)
		remove_tree_member(labels, implied[i]);
	if (!labels->first)
		tree_remove(deploy, "labels");
	tree_remove(deploy, "mode");
	tree_remove(deploy, "replicas");
	if (slice_is(slice_of(tree_text(deploy, "restart_policy.condition")), "none"))
		tree_remove(deploy, "restart_policy");
	if (!deploy->first)
		tree_remove(job, "deploy");
}

static void put_earlier_jobs(const struct project *p, const struct declared_service *d,
			     struct tree *job)
{
	const struct list earlier = project_jobs_list_earlier(p, d);
	struct arena *a = p->cli->arena;

	OBJECTS_EACH(earlier_job, e, &earlier) {
		const struct declared_service *other = project_find_key(p, slice_of(e->key));
		/* A manual job is not deployed, so the written file lacks it. A dependency on it
		 * goes under "x-depends-on". */
		struct tree *all = unload_member(a, job, other ? "depends_on" : "x-depends-on");
		struct tree *entry = unload_member(a, all, e->key);

		tree_set_text(a, entry, "condition",
			      e->needs_success ? "service_completed_successfully" :
						 "service_started");
		if (e->is_optional)
			tree_set_bool(a, entry, "required", 0);
	}
}

void stored_jobs_describe(const struct project *p, const struct declared_service *d,
			  struct tree *job)
{
	const struct settings set = settings_of_service(d->spec);
	struct arena *a = p->cli->arena;

	if (!fits_jobs_section(d->spec, &set.schedule))
		return;
	remove_implied_keys(a, job);
	put_earlier_jobs(p, d, job);
	put_triggers(a, &set, job);
}
