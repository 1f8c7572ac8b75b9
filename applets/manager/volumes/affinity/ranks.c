/* Whose data leads among neighbours. Implements the ranks part of private.h.
 *
 * Data of one rank becomes one set, which fails over only if all its services allow that. So copied
 * data ranks lower where it would hinder other copied data: always if they have no common peer, and
 * for its stricter labels from the loss of their home until they are together again. Until that
 * loss they are one set, so both find their copy on one peer.
 *
 * Easy to get wrong: the order must not depend on who has left, or a waiting neighbour would start
 * apart from the other. */
#include "applets/manager/volumes/affinity/private.h"
#include "applets/manager/volumes/facts/users.h"

/* What the services of a resident's volumes ask for. The label of one counts for all. */
struct failover_terms {
	const struct task **users;
	uint32_t user_count;
	int is_copied, is_expendable;
	int64_t wait_ns, age_max_ns; /* the latter is INT64_MAX without a limit */
	uint64_t reach; /* grows with the number of nodes that fit them, and tells those apart */
};

static void add_user_terms(struct pass *turn, struct failover_terms *x, const struct task *t)
{
	const struct settings set =
		settings_of_service(&state_service(turn->state, t->service_id)->spec);

	x->users = arena_grow(turn->arena, x->users, x->user_count, sizeof(struct task *));
	x->users[x->user_count++] = t;
	x->is_copied |= set.copy_every_ns != 0;
	x->is_expendable &= set.volume_wait_ns >= 0;
	if (set.copy_every_ns && set.copy_wait_ns > x->wait_ns)
		x->wait_ns = set.copy_wait_ns;
	if (set.copy_age_max_ns && set.copy_age_max_ns < x->age_max_ns)
		x->age_max_ns = set.copy_age_max_ns;
}

static const struct failover_terms *terms_of(struct pass *turn, struct resident *r)
{
	if (r->terms)
		return r->terms;
	struct failover_terms *x = r->terms = arena_new(turn->arena, sizeof(*x));
	uint64_t weight = UINT32_MAX;

	x->is_expendable = r->volumes.count > 0;
	x->age_max_ns = INT64_MAX;
	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const struct list users =
			users_tasks(turn, LIST_AT(&r->volumes, struct mounted, i)->name);

		for (uint32_t k = 0; k < users.count; k++)
			add_user_terms(turn, x, *LIST_AT(&users, const struct task *, k));
	}
	for (struct map_entry *e = state_first(turn->state, OBJECT_NODE); e && x->is_copied;
	     e = map_next(e), weight++)
		x->reach += bound_all_fit(turn->state, x->users, x->user_count, state_entry(e)) ?
				    weight :
				    0;
	return x;
}

static int has_folder_within(const struct resident *r, const struct resident *outer)
{
	const struct mounted *own = r->volumes.items, *other = outer->volumes.items;

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const char *path = kept_path(own[i].name);

		for (uint32_t k = 0; path && k < outer->volumes.count; k++) {
			if (*other[k].name == '/' && kept_is_within(path, other[k].name))
				return 1;
		}
	}
	return 0;
}

/* Returns 1 if the service would hinder no failover of a set. */
static int may_fail_over(const struct state *s, const struct resident *r)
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

/* Returns 1 if two nodes fit all members with a copy: their home, and a peer. */
static int has_common_peer(struct pass *turn, const struct party *p)
{
	int count = 0;

	for (struct map_entry *e = state_first(turn->state, OBJECT_NODE); e && count < 2;
	     e = map_next(e)) {
		int fits = 1;

		for (uint32_t i = 0; i < p->count && fits; i++) {
			const struct failover_terms *x = terms_of(turn, p->members[i]);

			fits = !x->is_copied ||
			       bound_all_fit(turn->state, x->users, x->user_count, state_entry(e));
		}
		count += fits;
	}
	return count == 2;
}

/* Returns 1 if the members with a copy have lost a home, or have several. */
static int is_party_unsettled(struct pass *turn, const struct party *p)
{
	const char *home_id = NULL;

	for (uint32_t i = 0; i < p->count; i++) {
		const char *id = p->members[i]->data_id;

		if (!id || !terms_of(turn, p->members[i])->is_copied)
			continue;
		if (!bound_is_up(turn->state, id) || (home_id && !is_same_node(id, home_id)))
			return 1;
		home_id = id;
	}
	return 0;
}

/* Returns how many members have copied data that would hinder a failover of r's. */
static uint32_t count_hindering(struct pass *turn, const struct party *p, struct resident *r)
{
	const struct failover_terms *own = terms_of(turn, r);
	const int has_peer = has_common_peer(turn, p), is_unsettled = is_party_unsettled(turn, p);
	uint32_t count = 0;

	for (uint32_t i = 0; i < p->count; i++) {
		const struct failover_terms *other = terms_of(turn, p->members[i]);

		if (!other->is_copied)
			continue;
		if (!has_peer && other->reach != own->reach)
			count += other->reach < own->reach;
		else if (is_unsettled && other->age_max_ns != own->age_max_ns)
			count += other->age_max_ns < own->age_max_ns;
		else if (is_unsettled)
			count += other->wait_ns > own->wait_ns;
	}
	return count;
}

/* A copy takes all that lies in its folders along, so the inner folders must go with their set.
 * Returns the member with the outermost such folder, else r. */
static struct resident *find_carrier(struct pass *turn, struct resident *r)
{
	struct resident *carrier = r;

	for (uint32_t i = 0; i < r->party->count; i++) {
		struct resident *outer = r->party->members[i];

		if (has_folder_within(carrier, outer) && terms_of(turn, outer)->is_copied &&
		    may_fail_over(turn->state, carrier))
			carrier = outer;
	}
	return carrier;
}

uint32_t ranks_of_data(struct pass *turn, struct resident *r)
{
	if (r->data_rank)
		return r->data_rank;
	struct resident *carrier = find_carrier(turn, r);

	if (terms_of(turn, carrier)->is_copied)
		r->data_rank = RANK_COPIED_DATA + count_hindering(turn, r->party, carrier);
	else
		r->data_rank = terms_of(turn, r)->is_expendable ? RANK_EXPENDABLE_DATA : RANK_DATA;
	return r->data_rank;
}
