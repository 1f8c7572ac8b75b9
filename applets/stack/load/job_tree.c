/* Implements job_tree.h. */
#include "applets/stack/load/job_tree.h"

static struct yaml *first_entry_of(const struct yaml *root, const char *section)
{
	const struct yaml *all = yaml_get(root, section);

	return all ? all->first : nullptr;
}

static bool is_last_service(const struct yaml *root, const struct yaml *entry)
{
	const struct yaml *last = first_entry_of(root, "services");

	while (last && last->next)
		last = last->next;
	return entry == last;
}

bool job_tree_next(const struct yaml *root, struct yaml **entry)
{
	struct yaml *next = *entry ? (*entry)->next : first_entry_of(root, "services");

	if (!next && is_last_service(root, *entry))
		next = first_entry_of(root, "jobs");
	*entry = next;
	return next != nullptr;
}

/* Returns the link that leads to this child; for NULL, the link behind the last child. */
static struct yaml **find_child_link(struct yaml *parent, const struct yaml *child)
{
	struct yaml **link = &parent->first;

	while (*link != child)
		link = &(*link)->next;
	return link;
}

void job_tree_join(struct arena *a, struct yaml *root)
{
	struct yaml *jobs = yaml_get(root, "jobs");
	struct yaml *services = yaml_get(root, "services");

	if (!jobs)
		return;
	if (!services) {
		services = arena_new(a, sizeof(*services));
		*services = (struct yaml){ .key = SLICE("services"), .next = jobs->next };
		jobs->next = services;
		root->count++;
	}
	*find_child_link(root, jobs) = jobs->next;
	root->count--;
	services->type = YAML_MAP;
	*find_child_link(services, nullptr) = jobs->first;
	services->count += jobs->count;
}

static void expand_schedules(struct arena *a, const struct yaml *job)
{
	for (struct yaml *s = first_entry_of(yaml_get(job, "triggers"), "schedule"); s;
	     s = s->next) {
		if (s->type != YAML_SCALAR)
			continue;
		struct yaml *cron = arena_new(a, sizeof(*cron));

		*cron = (struct yaml){ .key = SLICE("cron"), .text = s->text };
		*s = (struct yaml){ .type = YAML_MAP, .count = 1, .first = cron, .next = s->next };
	}
}

void job_tree_separate(struct arena *a, struct yaml *root)
{
	struct yaml *services = yaml_get(root, "services");
	struct yaml *jobs = arena_new(a, sizeof(*jobs));
	struct yaml **end = &jobs->first;

	if (!services)
		return;
	for (struct yaml **link = &services->first; *link;) {
		struct yaml *entry = *link;

		if (!job_tree_is_job(entry)) {
			link = &entry->next;
			continue;
		}
		expand_schedules(a, entry);
		*link = entry->next;
		entry->next = nullptr;
		*end = entry;
		end = &entry->next;
		jobs->count++;
	}
	if (!jobs->count)
		return;
	jobs->type = YAML_MAP;
	jobs->key = SLICE("jobs");
	jobs->next = services->next;
	services->next = jobs;
	services->count -= jobs->count;
	root->count++;
}

bool job_tree_is_job(const struct yaml *entry)
{
	return yaml_get(entry, "triggers") != nullptr;
}

bool job_tree_is_manual(const struct yaml *entry)
{
	return job_tree_is_job(entry) && !first_entry_of(yaml_get(entry, "triggers"), "schedule");
}
