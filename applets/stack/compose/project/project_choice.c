/* Chooses the services that a command is about, with what they use. Implements a part of
 * project.h. */
#include "applets/stack/compose/project/project.h"
#include <string.h>
#include "applets/stack/compose/project/project_jobs.h"

int project_choose(struct project *p, const struct strings *keys, int with_dependencies,
		   struct errmsg *msg)
{
	uint32_t *queue = arena_array(p->cli->arena, p->count + 1, sizeof(*queue)), n = 0;
	struct strings known = { arena_array(p->cli->arena, p->count + 1, sizeof(char *)), 0 };

	for (uint32_t i = 0; i < p->count; i++) {
		known.items[known.count++] = p->declared[i].details->key;
		p->declared[i].is_chosen = !keys->count || strings_have(keys, known.items[i]);
		if (p->declared[i].is_chosen && keys->count && with_dependencies)
			queue[n++] = i;
	}
	for (uint32_t i = 0; i < keys->count; i++)
		if (!strings_have(&known, keys->items[i]))
			return project_refuse_key(p, keys->items[i], msg);
	for (uint32_t i = 0; i < n; i++) {
		const struct strings *after = p->declared[queue[i]].after;

		for (uint32_t k = 0; k < after->count; k++) {
			struct declared_service *other = project_find(p, after->items[k]);

			if (!other->is_chosen)
				queue[n++] = (uint32_t)(other - p->declared);
			other->is_chosen = 1;
		}
	}
	return 0;
}

static bool is_key_chosen(const struct project *p, const char *key)
{
	const struct declared_service *d = project_find_key(p, slice_of(key));

	return d && d->is_chosen;
}

int project_check(const struct project *p, int with_claims, struct errmsg *msg)
{
	struct stack_fault *faults = p->stack.faults.items;
	struct map taken; /* ports and names that the chosen services use */
	int err = 0;

	if (with_claims && !p->count)
		return errmsg_set(msg, ERR_INVALID, "no service is active: choose a --profile");
	map_init(&taken);
	for (uint32_t i = 0; i < p->stack.faults.count && err == 0; i++) {
		struct stack_fault *f = &faults[i];

		if (f->claim && is_key_chosen(p, f->other))
			map_set(&taken, slice_of(f->claim), f);
		if (is_key_chosen(p, f->key) &&
		    (!f->claim || (with_claims && map_set(&taken, slice_of(f->claim), f))))
			err = errmsg_set(msg, ERR_INVALID, "%s", f->text);
	}
	map_done(&taken);
	return err;
}

bool project_has_network(const struct service_spec *spec, const char *network)
{
	const struct list *all = &spec->task_template.networks;

	for (uint32_t i = 0; i < all->count; i++)
		if (slice_is(slice_of(LIST_AT(all, struct network_target, i)->target), network))
			return true;
	return false;
}

static bool is_network_chosen(const struct project *p, const char *name)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen && project_has_network(d->spec, name))
			return true;
	return false;
}

static bool is_payload_chosen(const struct project *p, int kind, const char *name)
{
	for (uint32_t i = 0; i < p->count; i++) {
		const struct container_spec *c = p->declared[i].container;
		const struct list *all = kind == PAYLOAD_SECRET ? &c->secrets : &c->configs;

		for (uint32_t k = 0; k < all->count && p->declared[i].is_chosen; k++)
			if (strcmp(LIST_AT(all, struct payload_reference, k)->name, name) == 0)
				return true;
	}
	return false;
}

static void copy_list_item(struct arena *a, struct list *to, const void *item, size_t size)
{
	to->items = arena_grow(a, to->items, to->count, size);
	memcpy((char *)to->items + to->count++ * size, item, size);
}

struct stack project_chosen_stack(const struct project *p)
{
	struct arena *a = p->cli->arena;
	const struct network_spec *networks = p->stack.networks.items;
	struct stack s = { .name = p->name };

	for (uint32_t i = 0; i < p->stack.networks.count; i++)
		if (p->edge->globals.keeps_unused > 0 || is_network_chosen(p, networks[i].name))
			copy_list_item(a, &s.networks, &networks[i], sizeof(*networks));
	for (uint32_t i = 0; i < p->stack.externals.count; i++)
		if (is_network_chosen(p, p->stack.externals.items[i]))
			s.externals = strings_with(a, &s.externals, p->stack.externals.items[i]);
	for (uint32_t i = 0; i < p->count; i++) {
		const struct declared_service *d = &p->declared[i];

		if (!d->is_chosen) {
			/* Do not protect a manual job's name from pruning: a deployed service with
			 * that name is an orphan. */
			if (!project_jobs_is_manual(d))
				s.spared = strings_with(a, &s.spared, d->spec->name);
			continue;
		}
		copy_list_item(a, &s.services, d->spec, sizeof(*d->spec));
		copy_list_item(a, &s.details, d->details, sizeof(*d->details));
		copy_list_item(a, &s.after, d->after, sizeof(*d->after));
	}
	for (uint32_t i = 0; i < p->service_count; i++)
		if (strings_have(&p->stack.inactive, project_key_of(p, &p->services[i])))
			s.spared = strings_with(a, &s.spared, p->services[i].spec.name);
	for (uint32_t i = 0; i < p->one_offs.count; i++)
		s.spared = strings_with(a, &s.spared,
					LIST_AT(&p->one_offs, struct service, i)->spec.name);
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		for (uint32_t i = 0; i < p->stack.payloads[kind].count; i++) {
			const struct stack_payload *one =
				LIST_AT(&p->stack.payloads[kind], struct stack_payload, i);

			if (is_payload_chosen(p, kind, one->spec.name))
				copy_list_item(a, &s.payloads[kind], one, sizeof(*one));
		}
	}
	return s;
}
