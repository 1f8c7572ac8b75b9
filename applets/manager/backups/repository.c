/* Implements repository.h. */
#include "applets/manager/backups/repository.h"
#include <stdio.h>
#include <string.h>
#include "base/cron.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/payload.h"

const struct repository *repository_find(const struct state *s, const char *name)
{
	char id[ID_LEN + 1];

	if (!s->objects[OBJECT_REPOSITORY].count)
		return NULL;
	volume_id(name, id);
	return state_find(s, OBJECT_REPOSITORY, id);
}

const struct offsite_plan *repository_plan(const struct state *s)
{
	const struct repository *r = repository_find(s, OFFSITE_STATE);

	return r ? r->plan : NULL;
}

struct offsite_part *repository_part(const struct repository *r, int kind, const char *name)
{
	for (uint32_t i = 0; r && i < r->parts.count; i++) {
		struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (p->kind == kind && strcmp(p->name, name) == 0)
			return p;
	}
	return NULL;
}

const char *repository_stack(const char *repository)
{
	const struct slice name = slice_of(repository);

	return slice_has_prefix(name, "stack-") ? slice_after(name, "stack-").data : NULL;
}

const char *repository_dump_for(const struct repository *r, const char *volume)
{
	for (uint32_t i = 0; r && i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (strings_have(&p->replaces, volume))
			return p->name;
	}
	return NULL;
}

const struct offsite_snapshot *repository_newest(const struct repository *r, int kind,
						 const char *name, int64_t at_ns)
{
	for (uint32_t i = r ? r->snapshots.count : 0; i-- > 0;) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		if (snapshot->kind == kind && snapshot->run_at <= at_ns &&
		    strings_have(&snapshot->names, name))
			return snapshot;
	}
	return NULL;
}

const struct offsite_snapshot *repository_search(const struct state *s,
						 const struct restic_part *part, int64_t at_ns,
						 const struct repository **in)
{
	const struct offsite_snapshot *best = NULL;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct offsite_snapshot *snapshot =
			repository_newest(state_entry(e), part->kind, part->name, at_ns);

		if (snapshot && (!best || snapshot->run_at > best->run_at)) {
			best = snapshot;
			*in = state_entry(e);
		}
	}
	return best;
}

const char *repository_whole_name(struct arena *a, const struct state *s, const char *name,
				  int64_t at_ns)
{
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (!repository_stack(r->name))
			continue;
		const char *whole = arena_printf(a, "%s_%s", repository_stack(r->name), name);

		if (repository_newest(r, RESTIC_VOLUME, whole, at_ns) ||
		    repository_newest(r, RESTIC_DUMP, whole, at_ns))
			return whole;
	}
	return NULL;
}

struct offsite_test_result *repository_test_result(const struct offsite_plan *plan,
						   const char *name)
{
	for (uint32_t i = 0; i < plan->test_results.count; i++) {
		struct offsite_test_result *result =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (strcmp(result->repository, name) == 0)
			return result;
	}
	return NULL;
}

struct repository *repository_edit(struct arena *a, const struct state *s, const char *name)
{
	char id[ID_LEN + 1];
	const struct repository *stored = repository_find(s, name),
				fresh = { .meta.id = id, .name = name };

	volume_id(name, id);
	return model_copy(a, &repository_table, stored ? stored : &fresh);
}

void *repository_append(struct arena *a, struct list *list, size_t size)
{
	char *all = arena_array(a, list->count + 1, size);

	if (list->count)
		memcpy(all, list->items, list->count * size);
	list->items = all;
	return all + size * list->count++;
}

struct restore_request *repository_find_request(const struct repository *r, int kind,
						const char *target)
{
	for (uint32_t i = 0; r && i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);

		if (request->part.kind == kind &&
		    strcmp(kind == RESTIC_OWN_IMAGE ? request->part.name : offsite_target(request),
			   target) == 0)
			return request;
	}
	return NULL;
}

struct restore_request *repository_request(struct arena *a, struct repository *r,
					   const struct restic_part *part,
					   const struct offsite_snapshot *from)
{
	const char *target =
		part->target && part->kind != RESTIC_OWN_IMAGE ? part->target : part->name;
	struct restore_request *request = repository_find_request(r, part->kind, target);

	request = request ? request : repository_append(a, &r->requests, sizeof(*request));
	*request = (struct restore_request){ *part, from->id, .node_id = from->node_id };
	if (part->kind == RESTIC_VOLUME)
		request->part.target = target;
	return request;
}

void repository_drop_request(struct repository *r, int kind, const char *target)
{
	struct restore_request *request = repository_find_request(r, kind, target),
			       *all = r->requests.items;

	if (!request)
		return;
	r->requests.count--;
	memmove(request, request + 1,
		(size_t)(all + r->requests.count - request) * sizeof(*request));
}

/* Returns true if the new restore request asks for the same as `had`, the stored request for the
 * same target. had may be NULL. */
static bool is_same_request(const struct restore_request *had,
			    const struct restore_request *request)
{
	if (!had || strcmp(had->snapshot, request->snapshot) != 0)
		return false;
	/* A dump that was requested as a fallback, and is now being loaded, is still the same
	 * request. */
	return request->part.kind != RESTIC_DUMP ||
	       request->is_spare == (had->is_spare || had->is_fallback);
}

bool repository_has_requests(const struct repository *r, const struct list *requests)
{
	for (uint32_t i = 0; i < requests->count; i++) {
		const struct restore_request *request =
			LIST_AT(requests, struct restore_request, i);

		if (!is_same_request(
			    repository_find_request(r, request->part.kind, request->part.target),
			    request))
			return false;
	}
	if (!r->requests.count)
		return false;
	/* A restore that has failed is active only while it puts the previous data back. */
	return !r->restore_err || r->restore.phase == RESTORE_REVERTING;
}

void repository_drop_other_requests(const struct offsite_plan *plan, struct repository *r,
				    const struct list *requests)
{
	const struct repository wanted = { .requests = *requests };
	const int is_recovering = repository_is_recovering(plan, r);
	struct restore_request *all = r->requests.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->requests.count; i++) {
		const int kind = all[i].part.kind;

		if (kind == RESTIC_OWN_IMAGE || (kind == RESTIC_VOLUME && is_recovering) ||
		    repository_find_request(&wanted, kind, offsite_target(&all[i])))
			all[count++] = all[i];
	}
	r->requests.count = count;
}

bool repository_has_restore(const struct repository *r)
{
	return r->requests.count || r->restore.awaits_services;
}

bool repository_is_recovering(const struct offsite_plan *plan, const struct repository *r)
{
	return plan && plan->recovery && r->requests.count && !r->restore.is_requested;
}

bool repository_is_advancing(const struct offsite_plan *plan, const struct repository *r)
{
	return repository_is_recovering(plan, r) && !r->restore_err && !r->restore.failures;
}

bool repository_is_any_advancing(const struct state *s)
{
	const struct offsite_plan *plan = repository_plan(s);

	if (!plan || !plan->recovery)
		return false;
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e))
		if (repository_is_advancing(plan, state_entry(e)))
			return true;
	return !plan->recovery->is_placed;
}

bool repository_has_name(const struct repository *r, const char *name)
{
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		const struct strings *all =
			&LIST_AT(&r->snapshots, struct offsite_snapshot, i)->names;

		for (uint32_t n = 0; n < all->count; n++) {
			if (*name == '/' ? host_path_is_within(name, all->items[n]) :
					   strcmp(name, all->items[n]) == 0)
				return true;
		}
	}
	return false;
}

bool repository_has_failure(const struct repository *r, int64_t run_at)
{
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (p->err && p->run_at == run_at)
			return true;
	}
	return false;
}

int64_t repository_next_run(const struct offsite_settings *set, int64_t after_ns)
{
	struct cron cron;
	int64_t next = 0;

	if (after_ns < STATE_TIME_MAX_NS &&
	    cron_parse(slice_of(set->schedule), slice_of(set->zone), &cron, NULL) == 0)
		next = cron_next(&cron, after_ns);
	return next ? next : INT64_MAX;
}

int64_t repository_next_verification(const struct offsite_settings *set, int64_t after_ns)
{
	const struct offsite_settings own = { .schedule = set->verify_schedule, .zone = set->zone };

	return set->verify_schedule ? repository_next_run(&own, after_ns) : INT64_MAX;
}

const char *repository_credentials(const struct state *s, const struct offsite_settings *set)
{
	const struct payload *p =
		set->secret ? state_find_name(s, OBJECT_SECRET, set->secret) : NULL;

	return set->credentials || !p ? set->credentials : p->spec.data;
}

void repository_store_credentials(const struct state *s, struct txn *txn,
				  struct offsite_settings *set)
{
	const struct payload *old = state_find_name(s, OBJECT_SECRET, OFFSITE_SECRET);
	char id[ID_LEN + 1], index[ID_LEN];
	struct payload p = { .meta.id = id };

	if (!set->credentials)
		return;
	if (old) { /* a secret's data is immutable, so a new secret replaces the old one */
		struct payload former = *old;

		former.replaced = 1;
		txn_put(txn, OBJECT_SECRET, &former);
	}
	snprintf(index, sizeof(index), "%ju", s->applied);
	volume_id(index, id);
	p.spec.name = set->secret = OFFSITE_SECRET;
	p.spec.data = set->credentials;
	set->credentials = NULL;
	txn_put(txn, OBJECT_SECRET, &p);
}
