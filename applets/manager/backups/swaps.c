/* Implements swaps.h. It compares two lists of mounts, "SERVICE:TARGET" -> volume. A swap may also
 * change the service's name, or the target, as PostgreSQL 18 does. */
#include "applets/manager/backups/swaps.h"
#include <string.h>
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/lib/model/persistent.h"

struct swap {
	const struct label *saved, *present; /* both are NULL if there is no swap */
};

static void add_service_mounts(struct arena *a, const struct service *s, struct labels *all)
{
	const struct labels own = data_writers_mounts(a, s, 1);

	for (uint32_t i = 0; i < own.count; i++)
		*all = labels_with(a, all, own.items[i].key, own.items[i].value);
}

struct labels swaps_mounts(struct arena *a, const struct state *state, const char *stack)
{
	struct labels all = { 0 };

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		if (slice_is(slice_of(revisions_stack_of(state_entry(e))), stack))
			add_service_mounts(a, state_entry(e), &all);
	}
	return all;
}

static struct labels list_revision_mounts(struct arena *a, const struct revision *r)
{
	struct labels all = { 0 };

	for (uint32_t i = 0; i < r->services.count; i++)
		add_service_mounts(a, LIST_AT(&r->services, struct service, i), &all);
	return all;
}

static struct slice service_of_mount(const struct label *mount)
{
	return (struct slice){ mount->key, strcspn(mount->key, ":") };
}

/* Returns true if the mount's service has that volume in the list, at any target. */
static bool has_same_volume(const struct labels *all, const struct label *mount)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (slice_equal(service_of_mount(&all->items[i]), service_of_mount(mount)) &&
		    strcmp(all->items[i].value, mount->value) == 0)
			return true;
	}
	return false;
}

static bool has_service(const struct labels *all, struct slice name)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (slice_equal(service_of_mount(&all->items[i]), name))
			return true;
	}
	return false;
}

bool swaps_has_volume(const struct labels *all, const char *name)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(all->items[i].value, name) == 0)
			return true;
	}
	return false;
}

static bool is_volume_of_run(const struct offsite_run *run, const char *name)
{
	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);

		if (p->kind == RESTIC_VOLUME && strcmp(p->name, name) == 0)
			return true;
	}
	return false;
}

/* Returns the saved volume that the restore puts into this one, or NULL. */
static const char *find_saved_name(const struct swaps_restore *x, const char *name)
{
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&x->requests, struct restore_request, i);

		if (request->part.kind == RESTIC_VOLUME &&
		    strcmp(name, offsite_target(request)) == 0)
			return request->part.name;
	}
	return NULL;
}

/* Returns true if the volume gets data from the time of the run. A volume that was unused at that
 * time has older data. name may be NULL. */
static bool is_set_back(const struct swaps_restore *x, const struct labels *then, const char *name)
{
	if (!name)
		return false;
	const char *saved = find_saved_name(x, name) ? find_saved_name(x, name) : name;

	return (swaps_has_volume(then, saved) && is_volume_of_run(x->run, saved)) ||
	       strings_have(&x->emptied, name);
}

/* Returns true if the restore gives the volume any data. */
static bool is_filled(const struct swaps_restore *x, const char *name)
{
	return find_saved_name(x, name) || strings_have(&x->emptied, name);
}

/* Returns the new mount that replaces a saved mount, or NULL. That is a mount at, above or below
 * its target; else any new mount of a service that has dropped the saved volume. */
static const struct label *find_replacement(const struct labels *then, const struct labels *now,
					    const struct label *saved)
{
	const char *former = saved->key + service_of_mount(saved).len;
	const int is_dropped = !has_same_volume(now, saved);
	const struct label *best = NULL;
	int best_rank = 0;

	for (uint32_t i = 0; i < now->count; i++) {
		const struct label *present = &now->items[i];
		const char *target = present->key + service_of_mount(present).len;
		const int is_near =
			host_path_is_within(target, former) || host_path_is_within(former, target);
		const int is_own = slice_equal(service_of_mount(present), service_of_mount(saved));
		const int is_same_volume = strcmp(present->value, saved->value) == 0;
		const int is_new_volume = !swaps_has_volume(then, present->value);
		const int is_candidate = is_dropped ? is_near || is_own : is_near && is_own;
		const int rank = 8 * is_own + 4 * is_near + 2 * is_same_volume + is_new_volume;

		if (is_candidate && rank > best_rank && !has_same_volume(then, present)) {
			best = present;
			best_rank = rank;
		}
	}
	return best;
}

/* Returns a mount of a service that is new since the backup, if it has the saved mount's target and
 * the restore does not fill its volume; or NULL. The new service may have replaced the saved
 * mount's service, which may still run as an orphan; the swarm cannot tell. */
static const struct label *find_heir(const struct swaps_restore *x, const struct labels *then,
				     const struct labels *now, const struct label *saved)
{
	for (uint32_t i = 0; i < now->count; i++) {
		const struct label *present = &now->items[i];

		if (strcmp(present->key + service_of_mount(present).len,
			   saved->key + service_of_mount(saved).len) == 0 &&
		    !has_service(then, service_of_mount(present)) && !is_filled(x, present->value))
			return present;
	}
	return NULL;
}

static struct swap find_swap(const struct swaps_restore *x, const struct labels *then,
			     const struct labels *now)
{
	for (uint32_t i = 0; i < then->count; i++) {
		const struct label *saved = &then->items[i];

		if (!is_volume_of_run(x->run, saved->value))
			continue;
		const struct label *present = is_set_back(x, then, labels_get(now, saved->key)) ?
						      find_heir(x, then, now, saved) :
						      find_replacement(then, now, saved);

		if (present && !is_set_back(x, then, present->value))
			return (struct swap){ saved, present };
	}
	return (struct swap){ 0 };
}

/* Returns a volume that the restore fills, and that the service `writer` used before it changed to
 * v; or NULL. */
static const char *find_left_volume(const struct state *state, const struct swaps_restore *x,
				    const struct volume *v, const char *writer)
{
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&x->requests, struct restore_request, i);
		const struct volume *left = request->part.kind == RESTIC_VOLUME ?
						    state_volume(state, offsite_target(request)) :
						    NULL;

		if (left && left->turn < v->turn && labels_get(&left->writers, writer))
			return left->name;
	}
	return NULL;
}

/* Finds a swapped volume of a service that is missing from the mounts `then` or `now`, because it
 * was not deployed at that time. Its volumes still record it as a writer, but without its mount
 * targets. A removed stack is restored with the backup run's mounts. */
static struct swap find_swap_of_writer(struct arena *a, const struct state *state,
				       const struct swaps_restore *x, const struct labels *then,
				       const struct labels *now)
{
	for (struct map_entry *e = state_first(state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (!slice_is(slice_of(v->project), x->stack) ||
		    data_writers_claim(v) > CLAIM_SAVED || is_volume_of_run(x->run, v->name) ||
		    is_filled(x, v->name))
			continue;
		for (uint32_t i = 0; i < v->writers.count; i++) {
			const char *writer = v->writers.items[i].key;
			const char *name = arena_printf(a, "%s_%s", x->stack, writer);
			const char *left = find_left_volume(state, x, v, writer);
			const int is_listed = has_service(then, slice_of(name)) &&
					      (has_service(now, slice_of(name)) || !now->count);

			if (!left || is_listed)
				continue;
			struct label *pair = arena_array(a, 2, sizeof(*pair));

			pair[0] = (struct label){ name, left };
			pair[1] = (struct label){ name, v->name };
			return (struct swap){ &pair[0], &pair[1] };
		}
	}
	return (struct swap){ 0 };
}

/* Returns the stack's mounts at the time of the backup. A backup by version 0.6 or earlier does not
 * record them, so they are taken from the revision of that time, if the history still has it. */
static struct labels recall_mounts(struct arena *a, const struct state *state,
				   const struct swaps_restore *x)
{
	const struct revision *last = NULL;

	for (const struct revision *r = revisions_next(state, x->stack, 0);
	     r && r->meta.created_at <= x->run->run_at;
	     r = revisions_next(state, x->stack, r->number))
		last = r;
	return last && !x->run->mounts.count ? list_revision_mounts(a, last) : x->run->mounts;
}

int swaps_check(struct arena *a, const struct state *state, const struct swaps_restore *restore,
		struct errmsg *msg)
{
	const char *stack = restore->stack, *remedy = "deploy the former mount";
	const struct labels then = recall_mounts(a, state, restore);
	const struct labels now = swaps_mounts(a, state, stack);
	struct swap swap = find_swap(restore, &then, &now);
	const int is_sure = swap.saved && slice_equal(service_of_mount(swap.saved),
						      service_of_mount(swap.present));

	if (!swap.saved) {
		swap = find_swap_of_writer(a, state, restore, &then, &now);
		remedy = "run it with the former mount";
	}
	if (!swap.saved)
		return 0;
	for (const struct revision *r = revisions_next(state, stack, 0); r;
	     r = revisions_next(state, stack, r->number)) {
		const struct labels mounts = list_revision_mounts(a, r);

		if (r->outcome == REVISION_SUCCEEDED && has_same_volume(&mounts, swap.saved) &&
		    !find_swap(restore, &then, &mounts).saved)
			remedy = arena_printf(a, "run 'swarmbox stack rollback %s %ju'", stack,
					      r->number);
	}
	return errmsg_set(msg, ERR_INVALID,
			  "%.*s %s swapped %.100s for %.100s since that backup, so the restored "
			  "data would be inconsistent: first %s, or add --force to restore anyway",
			  SLICE_ARGS(service_of_mount(swap.present)), is_sure ? "has" : "may have",
			  swap.saved->value, swap.present->value, remedy);
}
