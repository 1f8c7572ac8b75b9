/* Which tasks are bound to a volume, and what follows for users. Implements volumes.h. */
#include "applets/manager/orchestrate/service_pass.h"

static int runs_one_task(const struct service_spec *spec)
{
	const struct service_mode *mode = &spec->mode;

	if (mode->replicated_job)
		return !mode->replicated_job->max_concurrent ||
		       *mode->replicated_job->max_concurrent <= 1;
	return mode->replicated && (!mode->replicated->replicas || *mode->replicated->replicas <= 1);
}

int bound_by_spec(const struct state *s, const struct service_spec *spec, const struct mounted *m)
{
	const struct cluster *c = state_cluster(s);

	if (spec->mode.global || spec->mode.global_job ||
	    volume_is_shared(state_find(s, OBJECT_VOLUME, m->id)))
		return 0;
	return m->is_of_slot ||
	       (runs_one_task(spec) &&
		(!c || settings_of_swarm(&c->spec).volumes_mode == VOLUMES_WAIT ||
		 settings_of_service(spec).copy_every_ns));
}

struct list bound_volumes(struct arena *a, const struct state *s, const struct task *t)
{
	struct list all = mounted_by_task(a, t);
	const struct service *service = all.count ? state_service(s, t->service_id) : NULL;
	struct mounted *items = all.items;
	uint32_t count = 0;

	for (uint32_t i = 0; service && t->slot && i < all.count; i++) {
		if (bound_by_spec(s, &service->spec, &items[i]))
			items[count++] = items[i];
	}
	return (struct list){ items, count };
}

struct volume_copy *bound_copy(struct arena *a, const struct state *s, const struct task *t)
{
	struct list all;

	if (state_level(s) < VOLUMES_LEVEL)
		return t->copy;
	all = task_is_active(t) ? bound_volumes(a, s, t) : (struct list){ 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);
		struct volume_copy *copy;

		if (!v || !v->copy)
			continue;
		copy = model_copy(a, &volume_copy_table, v->copy);
		copy->generation = v->generation;
		copy->restores = v->arrival ? v->arrival->generation : 0;
		return copy;
	}
	return NULL;
}

int bound_fits(const struct state *s, const struct task_spec *spec, const struct node *n)
{
	return n && constraints_match(s, spec->placement, n) && platforms_match(spec->placement, n);
}

const char *bound_host(const struct state *s, const struct volume_holder *h)
{
	const struct node *n = state_node(s, h->node_id);

	if (n && slice_of(n->description.hostname).len)
		return n->description.hostname;
	return h->host ? h->host : h->node_id;
}

const char *bound_question(struct arena *a, const struct state *s, const struct volume *v)
{
	(void)a, (void)s, (void)v;
	return NULL;
}
