/* Implements saved_stack.h. */
#include "applets/manager/backups/saved_stack.h"
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/project.h"

/* Adds a copy, unless the list has that object. Each object begins with its struct meta. */
static void add_object(struct arena *a, const struct state *s, enum object_kind kind,
		       const char *id, struct list *all)
{
	const struct table *table = object_table(kind);
	const void *object = id ? state_find(s, kind, id) : NULL;

	for (uint32_t i = 0; object && i < all->count; i++) {
		const struct meta *known = (const void *)((char *)all->items + i * table->size);

		if (strcmp(known->id, id) == 0)
			return;
	}
	if (object)
		model_copy_to(a, table, object, repository_append(a, all, table->size));
}

static void add_payloads(struct arena *a, const struct state *s, enum object_kind kind,
			 const struct list *references, struct list *all)
{
	for (uint32_t i = 0; i < references->count; i++)
		add_object(a, s, kind, LIST_AT(references, struct payload_reference, i)->id, all);
}

struct offsite_stack saved_stack_read(struct arena *a, const struct state *s, const char *stack)
{
	const struct list services = coverage_services(a, s, arena_printf(a, "stack-%s", stack));
	struct offsite_stack out = { 0 };

	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *service = *LIST_AT(&services, const struct service *, i);
		const struct task_spec *task = &service->spec.task_template;

		add_object(a, s, OBJECT_SERVICE, service->meta.id, &out.services);
		add_payloads(a, s, OBJECT_SECRET, &task->container_spec->secrets, &out.secrets);
		add_payloads(a, s, OBJECT_CONFIG, &task->container_spec->configs, &out.configs);
		for (uint32_t n = 0; n < task->networks.count; n++)
			add_object(a, s, OBJECT_NETWORK,
				   LIST_AT(&task->networks, struct network_target, n)->target,
				   &out.networks);
	}
	const struct project_record *record = state_project(s, stack);
	/* when `up` last wrote the record; 0 if the managers have written it since */
	int64_t up_ns = 0;

	if (record && !projects_has_only_home(record)) {
		if (!record->home || record->home->at < projects_last_up(record))
			up_ns = projects_last_up(record);
		out.project = model_copy(a, &project_record_table, record);
		/* after a restore, the home is the node that gets the data */
		out.project->home = NULL;
		/* these records describe the images in the engines of the saved swarm */
		out.project->given_images = (struct list){};
	}
	/* Find out from the revisions whether the last change was a rollback. The project's record
	 * cannot show that, because a later deploy of the same files leaves the record
	 * unchanged. */
	for (const struct revision *r = revisions_next(s, stack, 0); r && out.project;
	     r = revisions_next(s, stack, r->number)) {
		if (r->restores)
			out.is_rolled_back = r->meta.created_at > up_ns;
		else if (!r->extended_at && !r->only_images)
			out.is_rolled_back = 0;
	}
	return out;
}
