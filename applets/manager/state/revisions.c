/* Implements revisions.h. revisions_complete is a part of applying an entry: all managers of a
 * level must get the same result. */
#include "applets/manager/state/revisions.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/lib/model/payload.h"
#include "applets/lib/model/settings.h"

enum { NUMBER_DIGITS = 10 };

static const char *const outcome_names[] = { "deploying", "succeeded", "failed", "superseded",
					     NULL };

#define MEMBER(member, json, kind_, flags_) \
	.name = (json), .kind = FIELD_##kind_, .flags = (flags_), \
	.offset = offsetof(struct revision, member)
#define UNSHOWN (FIELD_OMIT_EMPTY | FIELD_INTERNAL)

static const struct field revision_fields[] = {
	{ MEMBER(meta, NULL, FLAT, 0), .table = &meta_table },
	{ MEMBER(stack, "Stack", STRING, 0) },
	{ MEMBER(number, "Revision", U64, 0) },
	{ MEMBER(by, "By", STRING, FIELD_OMIT_EMPTY) },
	{ MEMBER(author, "Author", STRING, FIELD_OMIT_EMPTY) },
	{ MEMBER(origin.commit, "Commit", STRING, FIELD_OMIT_EMPTY) },
	{ MEMBER(origin.is_modified, "Modified", BOOL, FIELD_OMIT_EMPTY) },
	{ MEMBER(origin.note, "Note", STRING, FIELD_OMIT_EMPTY) },
	{ MEMBER(outcome, "Outcome", ENUM, 0), .names = outcome_names },
	{ MEMBER(message, "Message", STRING, FIELD_OMIT_EMPTY) },
	{ MEMBER(restores, "Restores", U64, FIELD_OMIT_EMPTY) },
	{ MEMBER(rolls_back, "RollsBack", BOOL, FIELD_OMIT_EMPTY) },
	{ MEMBER(changes, "Changes", LABELS, 0) },
	{ MEMBER(warnings, "Warnings", STRINGS, FIELD_OMIT_EMPTY) },
	{ MEMBER(extended_at, "ExtendedAt", I64, UNSHOWN) },
	{ MEMBER(only_images, "OnlyImages", BOOL, UNSHOWN) },
	{ MEMBER(has_started, "Started", BOOL, UNSHOWN) },
	{ MEMBER(is_baking, "OnTrial", BOOL, UNSHOWN) },
	{ MEMBER(culprits, "Culprits", STRINGS, UNSHOWN) },
	{ MEMBER(routes, "Routes", STRINGS, UNSHOWN) },
	{ MEMBER(files, "Files", LABELS, UNSHOWN) },
	{ MEMBER(one_offs, "OneOffs", STRINGS, UNSHOWN) },
	{ MEMBER(spared, "Spared", STRINGS, UNSHOWN) },
	{ MEMBER(base, "Base", U64, UNSHOWN | REVISIONS_SCOPE_LEVEL << FIELD_LEVEL_SHIFT) },
	{ MEMBER(excused, "Excused", STRINGS,
		 UNSHOWN | REVISIONS_SCOPE_LEVEL << FIELD_LEVEL_SHIFT) },
	{ MEMBER(secret_contents, "SecretContents", LABELS,
		 UNSHOWN | PAYLOAD_FORMER_LEVEL << FIELD_LEVEL_SHIFT) },
	{ MEMBER(began_at, "BeganAt", I64, UNSHOWN | REVISIONS_BEGAN_LEVEL << FIELD_LEVEL_SHIFT) },
	{ MEMBER(services, "Services", LIST, UNSHOWN), .table = &service_table },
	{ MEMBER(networks, "Networks", LIST, UNSHOWN), .table = &network_table },
	{ MEMBER(captures, "Captures", BOOL, UNSHOWN) },
	{ 0 },
};
const struct table revisions_table = { "Revision", sizeof(struct revision), TABLE_NO_EXTRA,
				       revision_fields };

const char *revisions_stack_of(const struct service *service)
{
	const char *stack = service ? labels_get(&service->spec.labels, VOLUME_STACK_LABEL) : NULL;

	if (!stack || !*stack)
		return NULL;
	const struct container_spec *c = service->spec.task_template.container_spec;

	return c && !labels_get(&c->labels, ONE_OFF_LABEL) ? stack : NULL;
}

static void write_revision_id(const char *stack, uint64_t number, char id[ID_LEN + 1])
{
	volume_id(stack, id);
	(void)snprintf(id + ID_LEN - NUMBER_DIGITS, NUMBER_DIGITS + 1, "%010u", (uint32_t)number);
}

const char *revisions_id(struct arena *a, const char *stack, uint64_t number)
{
	char *id = arena_new(a, ID_LEN + 1);

	write_revision_id(stack, number, id);
	return id;
}

const struct revision *revisions_next(const struct state *s, const char *stack, uint64_t after)
{
	char id[ID_LEN + 1];

	write_revision_id(stack, after + 1, id);
	const struct map_entry *e = map_from(&s->objects[OBJECT_REVISION], slice_of(id));
	const struct revision *r = e ? state_entry(e) : NULL;

	return r && r->number > after && slice_is(slice_of(r->stack), stack) ? r : NULL;
}

const struct revision *revisions_newest(const struct state *s, const char *stack)
{
	const struct revision *newest = NULL;

	for (const struct revision *r = revisions_next(s, stack, 0); r;
	     r = revisions_next(s, stack, r->number))
		newest = r;
	return newest;
}

const struct revision *revisions_find(const struct state *s, const char *stack, uint64_t number)
{
	const struct revision *r = number ? revisions_next(s, stack, number - 1) : nullptr;

	return r && r->number == number ? r : nullptr;
}

int64_t revisions_began_at(const struct revision *newest)
{
	return newest->began_at ? newest->began_at : newest->meta.created_at;
}

bool revisions_has_services(const struct state *s, const char *stack)
{
	struct stacks_cursor it;
	const struct service *service = stacks_first(&s->stacks, stack, &it);

	while (service && !revisions_stack_of(service))
		service = stacks_next(&it);
	return service != nullptr;
}

const struct revision *revisions_before(const struct state *s, const struct revision *r,
					enum revision_outcome outcome)
{
	const struct revision *found = NULL;

	for (const struct revision *o = revisions_next(s, r->stack, 0); o && o->number < r->number;
	     o = revisions_next(s, r->stack, o->number))
		if (o->outcome == (int)outcome)
			found = o;
	return found;
}

const struct revision *revisions_stable(const struct state *s, const struct revision *r)
{
	do
		r = revisions_before(s, r, REVISION_SUCCEEDED);
	while (r && r->is_baking);
	return r;
}

const struct service *revisions_service(const struct revision *r, const char *name)
{
	for (uint32_t i = 0; r && i < r->services.count; i++)
		if (strcmp(LIST_AT(&r->services, struct service, i)->spec.name, name) == 0)
			return LIST_AT(&r->services, struct service, i);
	return NULL;
}

static int compare_to_service(const void *id, const void *service)
{
	return strcmp(id, ((const struct service *)service)->meta.id);
}

/* Searches by id first, because the id is nearly always the same, too. */
const struct service *revisions_namesake(const struct revision *r, const struct service *s)
{
	if (!r || !r->services.count)
		return NULL;
	const struct service *same = bsearch(s->meta.id, r->services.items, r->services.count,
					     sizeof(*same), compare_to_service);

	return same && strcmp(same->spec.name, s->spec.name) == 0 ?
		       same :
		       revisions_service(r, s->spec.name);
}

bool revisions_spare(const struct state *s, const struct service *service)
{
	const char *stack = revisions_stack_of(service);
	const struct revision *r = stack ? revisions_newest(s, stack) : NULL;

	return r && strings_have(&r->spared, service->spec.name);
}

/* Fills the revision's services and networks with shallow copies from the state. */
static void capture_stack(struct arena *a, const struct state *s, struct revision *r)
{
	struct service *services = NULL;
	struct network *networks = NULL;
	struct strings ids = { 0 };
	struct stacks_cursor it;
	uint32_t count = 0;

	for (const struct service *service = stacks_first(&s->stacks, r->stack, &it); service;
	     service = stacks_next(&it)) {
		const struct list *targets = &service->spec.task_template.networks;

		if (!slice_equal(slice_of(revisions_stack_of(service)), slice_of(r->stack)))
			continue;
		services = arena_grow(a, services, count, sizeof(*services));
		services[count++] = (struct service){ .meta.id = service->meta.id,
						      .spec = service->spec,
						      .start_after = service->start_after,
						      .start_only = service->start_only,
						      .registry_auth = service->registry_auth,
						      .image_configs = service->image_configs };
		for (uint32_t i = 0; i < targets->count; i++) {
			const char *id = LIST_AT(targets, struct network_target, i)->target;

			if (!state_network(s, id) || strings_have(&ids, id))
				continue;
			networks = arena_grow(a, networks, ids.count, sizeof(*networks));
			networks[ids.count] = *state_network(s, id);
			ids = strings_with(a, &ids, id);
		}
	}
	r->services = (struct list){ services, count };
	r->networks = (struct list){ networks, ids.count };
}

static bool is_revision_too_large(const struct revision *r)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, REVISION_BYTES_MAX);
	json_begin(&w, &text);
	model_encode(&w, &revisions_table, MODEL_STORE, r);
	const bool is_too_large = text.failed || r->services.count > MODEL_LIST_MAX;

	buf_done(&text);
	return is_too_large;
}

void revisions_complete(struct arena *a, const struct state *s, const struct revision *old,
			struct revision *r)
{
	struct revision lists = { 0 }, copy;
	struct arena scratch;

	arena_init(&scratch);
	if (r->captures) {
		capture_stack(&scratch, s, r);
		old = is_revision_too_large(r) ? NULL : r;
	}
	if (old)
		lists = (struct revision){ .services = old->services, .networks = old->networks };
	model_copy_to(a, &revisions_table, &lists, &copy);
	r->services = copy.services;
	r->networks = copy.networks;
	r->captures = 0;
	arena_done(&scratch);
}
