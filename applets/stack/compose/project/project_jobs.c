/* Implements project_jobs.h. */
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/lib/model/settings.h"
#include "applets/stack/load/job_tree.h"

bool project_jobs_is_scheduled(const struct declared_service *d)
{
	return labels_get(&d->spec->labels, SCHEDULE_LABEL) != nullptr;
}

bool project_jobs_is_manual(const struct declared_service *d)
{
	return labels_get(&d->spec->labels, PROJECT_JOB_LABEL) && !project_jobs_is_scheduled(d);
}

bool project_jobs_is_undeclared(const struct project *p, const struct service *s)
{
	const struct declared_service *d = project_find(p, s->spec.name);

	return !d || project_jobs_is_manual(d);
}

static bool is_key_stored(const struct project *p, const char *key)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		if (slice_is(slice_of(key), project_key_of(p, s)))
			return true;
	}
	return false;
}

int project_jobs_refuse_manual(const struct project *p, const struct strings *keys,
			       struct errmsg *msg)
{
	const struct yaml *all = yaml_get(p->stack.tree, "services");

	for (uint32_t i = 0; i < keys->count; i++) {
		const char *key = keys->items[i];

		if (job_tree_is_manual(yaml_get(all, key)) && !is_key_stored(p, key))
			return errmsg_set(msg, ERR_INVALID,
					  "job \"%s\" can only be triggered with \"swarmbox "
					  "compose run\", because it has no schedule",
					  key);
	}
	return 0;
}

/* Refuses an unknown time zone. The loader has already replaced each zone name that this computer
 * knows. */
static int check_time_zones(const struct declared_service *d, struct errmsg *msg)
{
	const char *zones = labels_get(&d->spec->labels, SCHEDULE_ZONE_LABEL);
	struct cron unused;

	for (uint32_t i = 0; i < schedule_count(zones); i++) {
		const struct slice zone = schedule_value(zones, i);

		if (cron_parse(SLICE("@daily"), zone, &unused, nullptr) < 0)
			return errmsg_set(msg, ERR_INVALID,
					  "%s: this computer does not know the time zone \"%.*s\": "
					  "check its name, or install the package tzdata",
					  d->details->place, SLICE_SHOWN(zone));
	}
	return 0;
}

int project_jobs_choose(struct project *p, const struct strings *keys,
			const struct declared_service *one_off, struct errmsg *msg)
{
	bool has_chosen = false;

	if (one_off)
		return 0;
	if (project_jobs_refuse_manual(p, keys, msg) < 0)
		return ERR_INVALID;
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (project_jobs_is_manual(d))
			d->is_chosen = 0;
		if (d->is_chosen && project_jobs_is_scheduled(d) && check_time_zones(d, msg) < 0)
			return ERR_INVALID;
		has_chosen |= d->is_chosen;
	}
	if (has_chosen || !p->count)
		return 0;
	return errmsg_set(msg, ERR_INVALID,
			  "there is no service and no schedule to deploy: start a job with "
			  "'swarmbox compose run %s'",
			  p->declared[0].details->key);
}

struct list project_jobs_list_earlier(const struct project *p, const struct declared_service *d)
{
	struct slice rest = slice_of(labels_get(&d->spec->labels, PROJECT_JOBS_FIRST_LABEL));
	struct arena *a = p->cli->arena;
	struct list all = {};

	while (rest.len) {
		struct slice condition = slice_cut(&rest, ',');
		const char *key = arena_str(a, slice_cut(&condition, ':'));
		const char *name = stack_fit_name(a, arena_printf(a, "%s_%s", p->name, key));

		all.items = arena_grow(a, all.items, all.count, sizeof(struct earlier_job));
		*LIST_AT(&all, struct earlier_job, all.count++) = (struct earlier_job){
			.key = key,
			.needs_success = condition.len > 0,
			.is_optional = project_labels_is_optional(d->spec, name),
		};
	}
	return all;
}
