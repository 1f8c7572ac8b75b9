/* Implements capture_order.h. A step is the volumes or the dump that one job reads together. To
 * capture them is to take a snapshot that stays on their host until it is uploaded. */
#include "applets/manager/backups/capture_order.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/model/backup_origin.h"
#include "applets/lib/model/session.h"
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/placement/node_query.h"

struct restic_order capture_order_new(const struct backup_pass *backups, enum restic_verb verb)
{
	struct restic_order order = { .verb = (int)verb, .run_at = backups->plan->run_at };

	if (verb == RESTIC_SAVE)
		order.tags =
			strings_with(backups->arena, &order.tags,
				     arena_printf(backups->arena, BACKUP_ORIGIN_SERIAL_TAG "%ju",
						  backups->plan->serial));
	return order;
}

static bool is_same_step(const struct unsaved_part *a, const struct unsaved_part *b)
{
	if (a == b)
		return true;
	/* Each dump is a step of its own. */
	if (a->covered->part.kind != RESTIC_VOLUME || b->covered->part.kind != RESTIC_VOLUME)
		return false;
	if (a->is_captured != b->is_captured || strcmp(a->node_id, b->node_id) != 0)
		return false;
	return slice_equal(slice_of(a->apart), slice_of(b->apart));
}

/* The services that use a volume or dump, and the services on which those users depend. */
struct part_users {
	struct strings users, needs;
};

static void add_part_user(const struct backup_pass *backups, const struct service *s,
			  struct part_users *p)
{
	if (!s || strings_have(&p->users, s->spec.name))
		return;
	const struct strings all = coverage_dependencies(backups->arena, backups->state, s);

	p->users = strings_with(backups->arena, &p->users, s->spec.name);
	for (uint32_t i = 1; i < all.count; i++)
		p->needs = strings_with(backups->arena, &p->needs, all.items[i]);
}

static struct part_users find_part_users(const struct backup_pass *backups, const struct covered *c)
{
	const struct volume *v =
		c->part.kind == RESTIC_VOLUME ? state_volume(backups->state, c->part.name) : NULL;
	struct part_users p = { 0 };
	struct state_tasks it;

	add_part_user(backups, c->service, &p);
	for (const struct task *t = v ? state_volume_tasks(backups->state, v->meta.id, &it) : NULL;
	     t; t = state_tasks_next(&it))
		add_part_user(backups, state_service(backups->state, t->service_id), &p);
	return p;
}

static bool is_dependent(const struct part_users *p, const struct part_users *on)
{
	for (uint32_t i = 0; i < on->users.count; i++) {
		if (strings_have(&p->needs, on->users.items[i]))
			return true;
	}
	return false;
}

/* Returns a flag for each volume or dump in the list: 1 if it must wait, because another job must
 * first take a snapshot of data that it depends on. */
static int *find_waiting_parts(const struct backup_pass *backups, const struct list *list)
{
	const struct unsaved_part *all = list->items;
	struct part_users *users = arena_array(backups->arena, list->count, sizeof(*users));
	int *waits = arena_array(backups->arena, list->count, sizeof(*waits));

	for (uint32_t i = 0; i < list->count; i++)
		users[i] = find_part_users(backups, all[i].covered);
	for (uint32_t i = 0; i < list->count; i++) {
		for (uint32_t n = 0; n < list->count && !all[i].is_captured; n++)
			waits[i] |= !all[n].is_captured && !is_same_step(&all[i], &all[n]) &&
				    is_dependent(&users[i], &users[n]);
	}
	return waits;
}

/* The lowest rank comes first: a database, then other volumes, then each folder outside the
 * project. */
static int rank_step(const struct unsaved_part *p)
{
	if (!p->apart)
		return 1;
	return *p->apart == '/' ? 2 : 0;
}

/* Returns a volume or dump of the job that uploads next; folders outside the project come last. All
 * elements of the list already have their local snapshots. */
static const struct unsaved_part *choose_upload(const struct list *list)
{
	const struct unsaved_part *all = list->items;

	for (uint32_t i = 0; i < list->count; i++) {
		if (!all[i].covered->is_outside)
			return &all[i];
	}
	return all;
}

/* Returns a volume or dump of the job that takes the next local snapshot, or NULL. waits: flags the
 * elements that depend on data which has no snapshot yet. Jobs in which nothing waits come first,
 * and among these a dump, then a database. If there is no such job, the dependencies lead from one
 * host to another and back, and the first host's volumes are split into two jobs. If every element
 * waits, the services share volumes in a cycle. */
static const struct unsaved_part *choose_capture(const struct list *list, const int *waits)
{
	const struct unsaved_part *all = list->items, *best = NULL;
	int best_rank = 0;

	for (uint32_t i = 0; i < list->count; i++) {
		int is_divided = 0;

		for (uint32_t n = 0; n < list->count; n++)
			is_divided |= waits[n] && is_same_step(&all[i], &all[n]);
		const int is_volume = all[i].covered->part.kind == RESTIC_VOLUME;
		const int rank =
			16 * waits[i] + 8 * is_divided + 4 * is_volume + rank_step(&all[i]);

		if (!all[i].is_captured && (!best || rank < best_rank)) {
			best = &all[i];
			best_rank = rank;
		}
	}
	return best;
}

void capture_order_begin_next(struct backup_pass *backups, struct repository *r,
			      const struct list *list)
{
	const int *waits = find_waiting_parts(backups, list);
	const struct unsaved_part *all = list->items, *next = choose_capture(list, waits);
	struct list parts = { 0 };
	int has_captured = 0, has_outside = 0;

	assert(list->count && !r->job);
	next = next ? next : choose_upload(list);
	for (uint32_t i = 0; i < list->count; i++) {
		has_captured |= all[i].is_captured;
		if (!is_same_step(next, &all[i]) || waits[i] > waits[next - all] ||
		    parts.count == SESSION_STORED_VOLUMES_MAX)
			continue;
		struct restic_part *part = repository_append(backups->arena, &parts, sizeof(*part));

		*part = all[i].covered->part;
		part->may_be_live = all[i].covered->is_outside && !part->is_live;
		has_outside |= all[i].covered->is_outside;
		if (part->kind == RESTIC_DUMP && !all[i].is_captured)
			part->task_id =
				coverage_task(backups->state, all[i].covered->service, 1)->meta.id;
	}
	const int has_several_uploads =
		parts.count < list->count || (has_outside && parts.count > 1);
	const int only_captures = !next->is_captured &&
				  (has_several_uploads || next->covered->part.kind == RESTIC_DUMP);
	struct restic_order order =
		capture_order_new(backups, only_captures ? RESTIC_CAPTURE : RESTIC_SAVE);

	order.parts = parts;
	order.is_captured = next->is_captured;
	if (only_captures && has_captured) /* don't wait behind another stack's upload */
		backup_jobs_begin_now(backups, r, next->node_id, order);
	else
		backup_jobs_begin(backups, r, next->node_id, order);
}
