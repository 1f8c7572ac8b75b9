/* Implements job_keys.h. */
#include "applets/stack/load/job_keys.h"
#include <string.h>
#include "applets/lib/cli/words.h"
#include "applets/lib/model/settings.h"
#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/private.h"

/* ---- the keys of each kind ---- */

/* The specification also forbids `deploy` and `restart` in jobs. In a swarm, jobs need `deploy` for
 * their placement, and `restart` for retries. */
#define SERVICE_ONLY_KEYS \
	"attach container_name develop external_links links post_start pre_start pre_stop " \
	"provider scale"
#define SERVICE_ONLY_DEPLOY_KEYS "mode replicas rollback_config update_config"

static int refuse_service_keys(struct loader *l, const struct yaml *map, const char *keys)
{
	for (const struct yaml *e = map ? map->first : nullptr; e; e = e->next) {
		if (e->key.len && words_have(keys, e->key))
			return load_fail(l, e, "only a service can have \"%.*s\"",
					 SLICE_SHOWN(e->key));
	}
	return 0;
}

static int check_one_job(struct loader *l, const struct yaml *job, const struct map *services)
{
	if (map_get(services, job->key))
		return load_fail(l, job, "a service has the same name: rename one of them");
	if (!job_tree_is_job(job))
		return load_fail(l, job,
				 "a job needs \"triggers\", with \"manual\" or \"schedule\"");
	if (refuse_service_keys(l, job, SERVICE_ONLY_KEYS) < 0)
		return ERR_INVALID;
	return refuse_service_keys(l, yaml_get(job, "deploy"), SERVICE_ONLY_DEPLOY_KEYS);
}

static int check_all_jobs(struct loader *l, const struct yaml *jobs, const struct map *services)
{
	int err = 0;

	load_enter(l, jobs->key);
	if (jobs->type != YAML_MAP)
		err = load_fail(l, jobs, "must be a mapping");
	for (const struct yaml *job = jobs->first; job && err == 0; job = job->next) {
		load_enter(l, job->key);
		err = check_one_job(l, job, services);
		load_leave(l);
	}
	load_leave(l);
	return err;
}

int job_keys_check(struct loader *l, const struct yaml *root)
{
	const struct yaml *services = yaml_get(root, "services");
	const struct yaml *jobs = yaml_get(root, "jobs");
	struct map names;

	for (const struct yaml *s = services ? services->first : nullptr; s; s = s->next) {
		if (job_tree_is_job(s))
			return load_fail(l, yaml_get(s, "triggers"),
					 "only a job can have \"triggers\": move %.*s to \"jobs\"",
					 SLICE_SHOWN(s->key));
	}
	if (jobs && services && !yaml_is_null(services) && services->type != YAML_MAP)
		return load_fail(l, services, "services: must be a mapping");
	if (!jobs || yaml_is_null(jobs))
		return 0;
	map_init(&names);
	for (struct yaml *s = services ? services->first : nullptr; s; s = s->next)
		map_set(&names, s->key, s);
	const int err = check_all_jobs(l, jobs, &names);

	map_done(&names);
	return err;
}

/* ---- triggers ---- */

enum { PART_TIMES, PART_ZONE, PART_OVERLAP, PART_MISSED, PARTS };

static const char *const part_labels[PARTS] = { SCHEDULE_LABEL, SCHEDULE_ZONE_LABEL,
						SCHEDULE_OVERLAP_LABEL, SCHEDULE_MISSED_LABEL };

/* One schedule's values for the labels in part_labels. NULL stands for the default. */
struct schedule_draft {
	const char *parts[PARTS];
};

struct triggers_draft {
	int is_manual;
	struct list schedules; /* struct schedule_draft */
};

static int load_cron_expression(struct loader *l, const struct yaml *value, void *to)
{
	const char **text = to;
	struct errmsg why = { "" };
	struct cron cron;

	if (value_text(l, value, to) < 0)
		return ERR_INVALID;
	if (cron_parse(slice_of(*text), SLICE(""), &cron, &why) < 0)
		return load_fail(l, value, "%s", why.text);
	return cron_next(&cron, 0) ? 0 : load_fail(l, value, "no year has that day");
}

/* Loads a time zone's name without looking it up: the command does that later, on its computer. */
static int load_time_zone(struct loader *l, const struct yaml *value, void *to)
{
	if (slice_find(value->text, ';') < value->text.len)
		return load_fail(l, value, "must be one time zone, such as Europe/Paris");
	return value_text(l, value, to);
}

static int load_concurrency(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "forbid", "queue", nullptr };
	int queues = 0;
	const int err = value_choice(l, value, names, &queues);

	*(const char **)to = queues ? schedule_overlap_names[OVERLAP_QUEUE] : nullptr;
	return err;
}

static int load_missed_fires(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = { "one", "skip", nullptr };
	int skips = 0;
	const int err = value_choice(l, value, names, &skips);

	*(const char **)to = skips ? schedule_missed_names[MISSED_SKIP] : nullptr;
	return err;
}

#define PART(index) offsetof(struct schedule_draft, parts[index])

static const struct key schedule_keys[] = {
	{ "cron", load_cron_expression, PART(PART_TIMES), KEY_LOAD },
	{ "timezone", load_time_zone, PART(PART_ZONE), KEY_LOAD },
	{ "concurrency", load_concurrency, PART(PART_OVERLAP), KEY_LOAD },
	{ "missed_fires", load_missed_fires, PART(PART_MISSED), KEY_LOAD },
	{},
};

static int load_schedules(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_check_list(l, value);

	if (err == 0 && value->count > SCHEDULES_MAX)
		return load_fail(l, value, "a job has at most %d schedules", SCHEDULES_MAX);
	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		struct schedule_draft *one = load_item(l, to, sizeof(*one));

		err = item->type == YAML_MAP ?
			      load_map(l, item, schedule_keys, one) :
			      load_cron_expression(l, item, (void *)&one->parts[PART_TIMES]);
		if (err == 0 && !one->parts[PART_TIMES])
			err = load_fail(l, item, "needs \"cron\"");
	}
	return err;
}

static const struct key trigger_keys[] = {
	{ "manual", value_bool, offsetof(struct triggers_draft, is_manual), KEY_LOAD },
	{ "schedule", load_schedules, offsetof(struct triggers_draft, schedules), KEY_LOAD },
	{},
};

/* Returns a label's text: the schedules' common value, or else all their values joined by ";". */
static const char *join_schedule_parts(struct arena *a, const struct list *schedules, int part)
{
	const struct schedule_draft *all = schedules->items;
	const char *first = arena_str(a, slice_of(all[0].parts[part]));
	const char *joined = first;
	bool is_common = part != PART_TIMES;

	for (uint32_t i = 1; i < schedules->count; i++) {
		const struct slice value = slice_of(all[i].parts[part]);

		is_common &= slice_is(value, first);
		joined = arena_printf(a, "%s;%.*s", joined, SLICE_ARGS(value));
	}
	return is_common ? first : joined;
}

static int load_triggers(struct loader *l, const struct yaml *node, struct triggers_draft *out)
{
	load_enter(l, node->key);
	int err = load_map(l, node, trigger_keys, out);

	if (err == 0 && !yaml_get(node, "manual") && !yaml_get(node, "schedule"))
		err = load_fail(l, node, "needs \"manual\" or \"schedule\"");
	load_leave(l);
	return err;
}

int job_keys_load(struct loader *l, const struct yaml *node, struct service_spec *spec)
{
	struct triggers_draft triggers = { .is_manual = 1 };
	struct labels *labels = &spec->labels;

	if (!job_tree_is_job(node))
		return 0;
	if (load_triggers(l, yaml_get(node, "triggers"), &triggers) < 0)
		return ERR_INVALID;
	if (labels_get(labels, SCHEDULE_LABEL))
		return load_fail(l, node, "a job has its schedule in \"triggers\", not in a label");
	if (load_is_compose(l))
		*labels = labels_with(l->arena, labels, PROJECT_JOB_LABEL,
				      arena_str(l->arena, node->key));
	if (!triggers.is_manual)
		*labels = labels_with(l->arena, labels, SCHEDULE_MANUAL_LABEL, "false");
	if (!triggers.schedules.count)
		return 0;
	for (int part = 0; part < PARTS; part++) {
		const char *text = join_schedule_parts(l->arena, &triggers.schedules, part);

		if (*text)
			*labels = labels_with(l->arena, labels, part_labels[part], text);
	}
	spec->mode.replicated = nullptr;
	spec->mode.replicated_job = arena_new(l->arena, sizeof(*spec->mode.replicated_job));
	return 0;
}

/* ---- dependencies ---- */

static void remove_listed_name(struct strings *list, struct slice name)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < list->count; i++) {
		struct slice entry = slice_of(list->items[i]);

		if (!slice_equal(slice_cut(&entry, ':'), name))
			list->items[kept++] = list->items[i];
	}
	list->count = kept;
}

/* Moves the dependency on `job` from the start order of the service or job with this index to its
 * PROJECT_JOBS_FIRST_LABEL. Refuses if the dependent is a service. */
static int link_to_job(struct loader *l, const struct yaml *node, uint32_t index,
		       const struct yaml *job)
{
	struct service_spec *spec = LIST_AT(&l->stack->services, struct service_spec, index);
	struct stack_service *details = LIST_AT(&l->stack->details, struct stack_service, index);
	struct strings *after = LIST_AT(&l->stack->after, struct strings, index);
	const char *key = arena_str(l->arena, job->key);
	const char *name = api_names_service(l, job->key);
	const char *earlier = labels_get(&spec->labels, PROJECT_JOBS_FIRST_LABEL);
	const bool needs_success =
		strings_have(after, arena_printf(l->arena, "%s:completed", name));

	if (strings_have(&details->owners, key))
		return load_fail(l, node, "cannot share the container of the job %s", key);
	if (!job_tree_is_job(node))
		return load_fail(l, node,
				 "a service cannot depend on the job %s: make that a service, or a "
				 "\"pre_start\" step",
				 key);
	if (!job_tree_is_manual(node))
		load_warn(l, node, "its schedule does not run the job %s first; only 'run' does",
			  key);
	remove_listed_name(after, slice_of(name));
	remove_listed_name(&details->started, slice_of(name));
	remove_listed_name(&details->restarts_with, slice_of(name));
	if (!load_is_compose(l))
		return 0;
	const char *all = arena_printf(l->arena, "%s%s%s%s", earlier ? earlier : "",
				       earlier ? "," : "", key, needs_success ? ":completed" : "");

	spec->labels = labels_with(l->arena, &spec->labels, PROJECT_JOBS_FIRST_LABEL, all);
	return load_spend(l, node, strlen(all) + spec->labels.count * sizeof(struct label));
}

/* Calls link_to_job for each job that the entry depends on. `jobs` maps API names to nodes. */
static int link_to_jobs(struct loader *l, const struct yaml *node, uint32_t index,
			const struct map *jobs)
{
	const struct strings *after = LIST_AT(&l->stack->after, struct strings, index);

	for (uint32_t i = 0; i < after->count;) {
		struct slice entry = slice_of(after->items[i]);
		const struct yaml *job = map_get(jobs, slice_cut(&entry, ':'));

		if (!job)
			i++;
		else if (link_to_job(l, node, index, job) < 0)
			return ERR_INVALID;
	}
	return 0;
}

int job_keys_link(struct loader *l, const struct yaml *services)
{
	struct map jobs;
	uint32_t index = 0;
	int err = 0;

	map_init(&jobs);
	for (struct yaml *s = services->first; s; s = s->next) {
		if (job_tree_is_job(s))
			map_set(&jobs, slice_of(api_names_service(l, s->key)), s);
	}
	for (const struct yaml *s = services->first; s && err == 0; s = s->next) {
		load_enter(l, s->key);
		err = link_to_jobs(l, s, index++, &jobs);
		load_leave(l);
	}
	map_done(&jobs);
	return err;
}
