/* Whose data leads among neighbours. Implements the data_rank part of private.h.
 *
 * Data of one rank becomes one set. Data of a lower rank only follows, so it never hinders the
 * failover of a copy. */
#include "applets/manager/project_placement/private.h"
#include "applets/manager/mounts/mount_users.h"

/* Returns the rank by what the services of r's volumes ask for. The label of one counts for all. */
static uint32_t rank_by_labels(struct pass *turn, const struct project_service *r)
{
	const struct project_data *data = project_data_of_service(turn, r->service);
	int is_expendable = r->volumes.count > 0;

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const char *name = LIST_AT(&r->volumes, struct mounted, i)->name;
		const struct project_part *part = project_data_part(data, name);
		const struct list users = mount_users_tasks(turn, name);

		if (part && part->kind == PART_COPIED && data->is_copied)
			return RANK_COPIED_DATA;
		for (uint32_t k = 0; k < users.count; k++) {
			const struct task *t = *LIST_AT(&users, const struct task *, k);
			const struct settings set = settings_of_service(
				&state_service(turn->state, t->service_id)->spec);

			if (set.copy_every_ns && !project_data_is_spared(data, part))
				return RANK_COPIED_DATA;
			is_expendable &= set.volume_wait_ns >= 0;
		}
	}
	return is_expendable ? RANK_EXPENDABLE_DATA : RANK_DATA;
}

static int has_folder_within(const struct project_service *r, const struct project_service *outer)
{
	const struct mounted *own = r->volumes.items, *other = outer->volumes.items;

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const char *path = persistent_path(own[i].name);

		for (uint32_t k = 0; path && k < outer->volumes.count; k++) {
			if (*other[k].name == '/' && host_path_is_within(path, other[k].name))
				return 1;
		}
	}
	return 0;
}

int data_rank_are_nested(const struct project_service *a, const struct project_service *b)
{
	return has_folder_within(a, b) || has_folder_within(b, a);
}

/* Returns 1 if the service would hinder no failover of a set. */
static int may_fail_over(const struct state *s, const struct project_service *r)
{
	const struct placement *p = r->service->spec.task_template.placement;

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const struct volume *v =
			state_find(s, OBJECT_VOLUME, LIST_AT(&r->volumes, struct mounted, i)->id);

		if (v && volume_fixed_kind(v))
			return 0;
	}
	return !p || !p->constraints.count;
}

/* A copy takes all that lies in its folders along, so the inner folders must go with their set. */
static int is_carried_by_copy(struct pass *turn, const struct project_service *r)
{
	for (uint32_t i = 0; i < r->neighbours->count && may_fail_over(turn->state, r); i++) {
		const struct project_service *outer = r->neighbours->members[i];

		if (has_folder_within(r, outer) && rank_by_labels(turn, outer) == RANK_COPIED_DATA)
			return 1;
	}
	return 0;
}

uint32_t data_rank_find(struct pass *turn, struct project_service *r)
{
	if (!r->data_rank)
		r->data_rank =
			is_carried_by_copy(turn, r) ? RANK_COPIED_DATA : rank_by_labels(turn, r);
	return r->data_rank;
}
