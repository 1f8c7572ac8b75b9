/* Implements scope.h. */
#include "applets/manager/api/scope.h"
#include "applets/manager/api/private.h"
#include "applets/manager/backups/repository.h"
#include "applets/lib/model/payload.h"

static const char *stack_in_labels(const struct labels *labels)
{
	return labels_get(labels, VOLUME_STACK_LABEL);
}

static const char *stack_of_task(const struct state *s, const struct task *t)
{
	const struct service *service = state_service(s, t->service_id);

	return service ? stack_in_labels(&service->spec.labels) : NULL;
}

/* Folders and external volumes have no labels, so they belong to the stack of their tasks. */
static const char *stack_of_volume(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const char *stack = stack_in_labels(&v->labels);

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t && !stack;
	     t = state_tasks_next(&it))
		stack = stack_of_task(s, t);
	return stack;
}

const char *scope_stack_of(const struct state *s, enum object_kind kind, const void *object)
{
	if (!object)
		return NULL;
	switch (kind) {
	case OBJECT_SERVICE:
		return stack_in_labels(&((const struct service *)object)->spec.labels);
	case OBJECT_TASK:
		return stack_of_task(s, object);
	case OBJECT_NETWORK:
		return stack_in_labels(&((const struct network *)object)->spec.labels);
	case OBJECT_SECRET:
	case OBJECT_CONFIG:
		return stack_in_labels(&((const struct payload *)object)->spec.labels);
	case OBJECT_VOLUME:
		return stack_of_volume(s, object);
	case OBJECT_REPOSITORY:
		return repository_stack(((const struct repository *)object)->name);
	case OBJECT_CLUSTER:
	case OBJECT_NODE:
	case OBJECT_REVISION:
	case OBJECT_PROJECT:
	case OBJECT_KINDS:
		break;
	}
	return NULL;
}

const char *scope_name_of(enum object_kind kind, const void *object)
{
	if (kind == OBJECT_SERVICE)
		return ((const struct service *)object)->spec.name;
	if (kind == OBJECT_NETWORK)
		return ((const struct network *)object)->spec.name;
	if (kind == OBJECT_VOLUME)
		return ((const struct volume *)object)->name;
	return ((const struct payload *)object)->spec.name;
}

bool scope_allows(const struct strings *stacks, const char *stack)
{
	return !stacks->count || (stack && strings_have(stacks, stack));
}

int scope_check(struct call *c, const char *stack)
{
	const struct strings *own = &c->author.stacks;

	if (scope_allows(own, stack))
		return 0;
	fail(c, 403, "this login reaches only the stack %s%s: ask for a login with more rights",
	     own->items[0], own->count > 1 ? " and its other stacks" : "");
	return -1;
}

struct strings scope_copy(struct arena *a, const struct strings *stacks)
{
	struct strings copy = { NULL, 0 };

	for (uint32_t i = 0; i < stacks->count; i++)
		copy = strings_with(a, &copy, arena_str(a, slice_of(stacks->items[i])));
	return copy;
}
