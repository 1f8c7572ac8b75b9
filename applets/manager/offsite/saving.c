/* A run's steps in one repository. Implements the saving part of private.h.
 *
 * Easy to get wrong: the node of a job learns the repository's password. So it is a manager, or the
 * managers have given it the stack's data or task. */
#include <string.h>
#include "applets/manager/offsite/private.h"
#include "applets/manager/offsite/retention.h"
#include "docker/own_tags.h"

enum {
	SNAPSHOT_ID_LEN = 64,
	RECORD_BYTES = 256, /* of a snapshot's record, without its names */
	RECORDS_BYTES_MAX = 640 << 10, /* of a repository, which must fit into half a transaction */
	SHARES_MAX = 256, /* restic's limit */
};
#define READ_ALL_NS (MINUTE_NS * 60 * 24 * 30) /* the checks of this time read all data */

static struct offsite_part *need_part(struct offsite_pass *k, struct repository *r,
				      const struct restic_part *part)
{
	struct offsite_part *p = records_part(r, part->kind, part->name);

	if (!p) {
		p = records_add(k->arena, &r->parts, sizeof(*p));
		*p = (struct offsite_part){ .kind = part->kind, .name = part->name };
	}
	return p;
}

static void close_part(struct offsite_pass *k, struct offsite_part *p, const char *err,
		       int is_needless)
{
	*p = (struct offsite_part){ p->kind, p->name, k->plan->run_at, err,
				    .is_needless = is_needless };
}

/* ---- saves ---- */

/* Where a part can be saved. Neither: there is nothing to save. */
struct source {
	const char *node_id, *err;
};

static struct source find_volume_source(const struct offsite_pass *k, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (v && bound_question(k->arena, k->state, v))
		return (struct source){ .err = "several hosts have data of that name" };
	if (!v || !home)
		return (struct source){ 0 };
	if (v->import || v->arrival)
		return (struct source){ .err = "it was getting new content" };
	if (volume_is_missing(home))
		return (struct source){ .err = arena_printf(k->arena, "%s %s",
							    bound_host(k->state, home),
							    home->err) };
	return (struct source){ .node_id =
					home->is_seen || !v->is_released ? home->node_id : NULL };
}

/* A recovery loads the image on a manager, so a worker's comes last. t may be NULL. */
static struct source find_image_source(const struct offsite_pass *k, const struct task *t,
				       const struct offsite_part *p, int is_earlier)
{
	const struct node *best = NULL;
	int best_rank = 0;

	for (struct map_entry *e = state_first(k->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		int rank = 2 * (n->spec.role == ROLE_MANAGER) + (t && slice_is(e->key, t->node_id));

		if (rank > best_rank && !strings_have(&p->asked, n->meta.id) &&
		    !errands_obstacle(k, n->meta.id)) {
			best = n;
			best_rank = rank;
		}
	}
	if (best)
		return (struct source){ .node_id = best->meta.id };
	if (is_earlier ||
	    (own_tags_kind(slice_of(p->name)) != OWN_TAG_PUSHED && (!t || p->is_needless)))
		return (struct source){ 0 };
	return (struct source){ .err = "neither a manager nor its task's node has it" };
}

static struct source find_part_source(const struct offsite_pass *k, const struct covered *c,
				      const struct offsite_part *p)
{
	const struct task *t = cover_task(k->state, c->service, p->kind == RESTIC_DUMP);

	if (p->kind == RESTIC_STATE)
		return (struct source){ .node_id = k->control->node_id };
	if (p->kind == RESTIC_OWN_IMAGE)
		return find_image_source(k, t, p, c->earlier != NULL);
	if (p->kind == RESTIC_VOLUME && !c->is_loose)
		return find_volume_source(k, state_volume(k->state, p->name));
	return (struct source){ t ? t->node_id : NULL,
				t ? NULL : "its service has no task that runs" };
}

/* Returns 1 if the part's last snapshot does for this run, too. A pushed image never changes. */
static int is_saved_already(const struct offsite_pass *k, const struct repository *r,
			    const struct covered *c)
{
	const struct offsite_snapshot *last =
		records_newest(r, c->part.kind, c->part.name, INT64_MAX);

	if (!last || last->run_at < k->plan->since || r->err || r->plan ||
	    records_part(r, c->part.kind, c->part.name)->err)
		return 0;
	return k->plan->is_retry || (c->part.kind == RESTIC_OWN_IMAGE && !c->part.target);
}

static int has_room_for_record(const struct repository *r)
{
	size_t bytes = (size_t)r->expired.count * SNAPSHOT_ID_LEN;

	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		const struct strings *names =
			&LIST_AT(&r->snapshots, struct offsite_snapshot, i)->names;

		bytes += RECORD_BYTES;
		for (uint32_t n = 0; n < names->count; n++)
			bytes += strlen(names->items[n]);
	}
	return bytes < RECORDS_BYTES_MAX;
}

/* Volumes that are used together get one snapshot, and so one moment. */
static void begin_save(struct offsite_pass *k, struct repository *r, const struct covered *c,
		       const char *node_id)
{
	const struct volume *v =
		c->part.kind == RESTIC_VOLUME ? state_volume(k->state, c->part.name) : NULL;
	struct restic_order order = { .verb = RESTIC_SAVE, .run_at = k->plan->run_at };
	struct restic_part *part = records_add(k->arena, &order.parts, sizeof(*part));

	*part = c->part;
	if (part->kind == RESTIC_STATE)
		order.tags = ownership_sign(k, r);
	if (part->kind == RESTIC_DUMP)
		part->task_id = cover_task(k->state, c->service, 1)->meta.id;
	for (uint32_t i = 0; v && i < v->set.count; i++) {
		const struct covered *other =
			cover_find(&k->covered, RESTIC_VOLUME, v->set.items[i]);
		const struct source from =
			find_volume_source(k, state_volume(k->state, v->set.items[i]));

		if (!other || other == c || other->omission ||
		    strcmp(other->repository, r->name) != 0 ||
		    !slice_is(slice_of(from.node_id), node_id))
			continue;
		part = records_add(k->arena, &order.parts, sizeof(*part));
		*part = other->part;
	}
	errands_begin(k, r, node_id, order);
}

/* Returns 1 if the run has yet to save the part. */
static int save_part(struct offsite_pass *k, struct repository *r, const struct covered *c)
{
	struct offsite_part *p = need_part(k, r, &c->part);

	if (p->run_at == k->plan->run_at)
		return 0;
	if (r->job || r->wishes.count)
		return 1;
	if (is_saved_already(k, r, c)) {
		close_part(k, p, NULL, p->is_needless);
		return 1;
	}
	struct source from = find_part_source(k, c, p);

	if (from.node_id)
		from.err = has_room_for_record(r) ?
				   errands_obstacle(k, from.node_id) :
				   "its repository has too many backups: choose a shorter --keep";
	if (from.node_id && !from.err && p->kind == RESTIC_VOLUME && !c->is_loose)
		from.err = errands_distrust(k, r, state_volume(k->state, p->name));
	if (from.err || !from.node_id)
		close_part(k, p, from.err, !from.err);
	else
		begin_save(k, r, c, from.node_id);
	return 1;
}

static void take_save(struct offsite_pass *k, struct repository *r, const struct restic_report *in)
{
	const struct restic_part *parts = r->job->order.parts.items;
	const char *id = in->snapshots.count ? in->snapshots.items[0] : NULL, *err = in->err;
	struct offsite_snapshot made = { id,
					 parts->kind,
					 .run_at = k->plan->run_at,
					 .node_id = r->job->node_id,
					 .bytes = in->bytes,
					 .added_bytes = in->added_bytes,
					 .is_partial = r->plan && k->is_partial };
	int is_image = parts->kind == RESTIC_OWN_IMAGE;

	if (!err && (id ? strspn(id, "0123456789abcdef") != SNAPSHOT_ID_LEN || id[SNAPSHOT_ID_LEN] :
			  !is_image))
		err = "its node has named no snapshot";
	for (uint32_t i = 0; i < r->job->order.parts.count; i++) {
		struct offsite_part *p = need_part(k, r, &parts[i]);

		made.names = strings_with(k->arena, &made.names, p->name);
		if (is_image && in->is_absent)
			p->asked = strings_with(k->arena, &p->asked, r->job->node_id);
		else
			close_part(k, p, err, !err && !id);
	}
	if (id && !err)
		*(struct offsite_snapshot *)records_add(k->arena, &r->snapshots, sizeof(made)) =
			made;
}

/* ---- checks and pruning ---- */

/* A check that fails is repeated with the same share, so that the damage stays in sight. */
static void begin_check(struct offsite_pass *k, struct repository *r)
{
	const int64_t first = records_next_run(&k->plan->settings, k->plan->since);
	int64_t shares =
		READ_ALL_NS / (records_next_run(&k->plan->settings, first) - first + 1) + 1;
	struct restic_order order = { .verb = RESTIC_CHECK };

	shares = shares < SHARES_MAX ? shares : SHARES_MAX;
	r->reads_all |= k->plan->reads_all;
	if (!r->reads_all)
		order.share =
			arena_printf(k->arena, "%ju/%jd", r->checks % (uint64_t)shares + 1, shares);
	errands_begin(k, r, k->control->node_id, order);
}

static void take_check(struct offsite_pass *k, struct repository *r, const struct restic_report *in)
{
	struct offsite_snapshot *all = r->snapshots.items;
	uint32_t count = 0;

	r->err = in->err ? arena_printf(k->arena, "its check has failed: %s", in->err) : NULL;
	if (in->err)
		return;
	r->checks++;
	r->reads_all = 0;
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		if (strings_have(&in->snapshots, all[i].id))
			all[count++] = all[i];
		else if (all[i].run_at >= k->plan->since)
			r->err = "backups are missing: they were deleted, or the nodes do not "
				 "share the destination";
	}
	r->snapshots.count = count;
}

static void end_repository_check(struct offsite_pass *k, struct repository *r,
				 const struct restic_report *in)
{
	take_check(k, r, in);
	if (!r->plan)
		r->checked_at = k->plan->run_at;
	else if (!in->err)
		ownership_checked(k, r, &in->origins);
	if (r->checked_at != k->plan->run_at) /* the run does not repeat the check */
		r->pruned_at = k->plan->run_at;
}

static void drop_former_parts(const struct offsite_pass *k, struct repository *r)
{
	struct offsite_part *all = r->parts.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->parts.count; i++) {
		if (all[i].run_at == k->plan->run_at ||
		    (all[i].kind == RESTIC_OWN_IMAGE &&
		     records_newest(r, all[i].kind, all[i].name, INT64_MAX)))
			all[count++] = all[i];
	}
	r->parts.count = count;
}

/* state: the state's repository, or r itself. */
static void tend_repository(struct offsite_pass *k, struct repository *r,
			    const struct repository *state)
{
	const struct offsite_snapshot *all = r->snapshots.items;
	const int64_t run_at = k->plan->run_at;
	const int *is_append_only = k->plan->settings.is_append_only;
	int is_good = !records_has_failure(state, run_at);

	drop_former_parts(k, r);
	if (!r->snapshots.count || all[r->snapshots.count - 1].run_at < k->plan->since) {
		r->err = NULL;
	} else if (is_good && r->checked_at != run_at) {
		begin_check(k, r);
		return;
	}
	is_good &= !r->err && (!records_has_failure(r, run_at) || !has_room_for_record(r));
	is_good &= ownership_judge(state) == OWNERSHIP_PROVEN;
	is_good &= r->plan || !state->expired.count; /* a recovery may still choose those states */
	if (is_good && r->checked_at == run_at)
		retention_apply(k->arena, r, state);
	if (is_append_only && *is_append_only)
		r->expired.count = 0;
	if (is_good && r->expired.count)
		errands_begin(k, r, k->control->node_id,
			      (struct restic_order){ RESTIC_PRUNE, .snapshots = r->expired });
	else
		r->pruned_at = run_at;
}

void saving_run(struct offsite_pass *k, struct repository *r)
{
	const struct repository *state = r->plan ? r : records_find(k->state, OFFSITE_STATE);
	const struct offsite_part *last = records_part(state, RESTIC_STATE, OFFSITE_SWARM);
	int has_state = last && last->run_at == k->plan->run_at;
	int may_save = !has_state && (r->plan ? !k->is_saving : !state->job);

	for (uint32_t i = 0; may_save && i < k->covered.count; i++) {
		const struct covered *c = LIST_AT(&k->covered, struct covered, i);

		if (!c->omission && strcmp(c->repository, r->name) == 0)
			k->is_saving |= save_part(k, r, c);
	}
	k->is_saving |= r->job && r->job->order.verb == RESTIC_SAVE;
	k->is_partial |= records_has_failure(r, k->plan->run_at);
	if (r->pruned_at == k->plan->run_at || (!r->meta.version && !r->parts.count))
		return;
	k->is_running = 1;
	if (has_state && !r->job && !r->wishes.count &&
	    (r->plan || state->pruned_at == k->plan->run_at))
		tend_repository(k, r, state);
}

void saving_ended(struct offsite_pass *k, struct repository *r, const struct restic_report *in)
{
	if (r->job->order.verb == RESTIC_SAVE) {
		take_save(k, r, in);
	} else if (r->job->order.verb == RESTIC_CHECK) {
		end_repository_check(k, r, in);
	} else {
		r->pruned_at = k->plan->run_at;
		r->err = in->err ? arena_printf(k->arena, "its pruning has failed: %s", in->err) :
				   NULL;
		r->expired.count = in->err ? r->expired.count : 0;
	}
}
