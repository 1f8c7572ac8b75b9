/* Implements bucket.h. A snapshot's id is its index. */
#include "bucket.h"
#include <string.h>
#include "applets/manager/offsite/cover.h"
#include "base/timefmt.h"
#include "model/origin.h"
#include "contents.h"

enum { SAVES_MAX = 1000 };

struct save {
	const char *id;
	const struct restic_order *order;
	struct content_copy content;
	int is_gone;
};

struct bucket {
	struct save saves[SAVES_MAX];
	uint32_t count;
	int is_full, is_damaged, was_emptied;
	struct labels failed_checks; /* repository -> "" or "failed" */
	const char *share; /* of the state's last check */
};

static struct bucket *need_bucket(struct scenario *s)
{
	if (!s->bucket)
		s->bucket = arena_new(&s->arena, sizeof(*s->bucket));
	return s->bucket;
}

static struct save *find_save(struct bucket *b, const char *id)
{
	for (struct save *n = b->saves; n < b->saves + b->count; n++) {
		if (!n->is_gone && strcmp(n->id, id) == 0)
			return n;
	}
	return NULL;
}

static void check_password_holder(struct host *host, const struct restic_order *order)
{
	const struct state *s = &host->sim->checks.shadow;
	int is_own = 0;
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(s, host->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *user = state_service(s, t->service_id);

		is_own |= user &&
			  strcmp(cover_repository(&host->sim->data, user), order->repository) == 0;
	}
	for (uint32_t i = 0; i < order->parts.count; i++) {
		const struct restic_part *part = LIST_AT(&order->parts, struct restic_part, i);

		/* A fetch may make the node the volume's home. */
		is_own |= part->kind == RESTIC_VOLUME &&
			  (contents_find(host, part->name) || order->verb == RESTIC_FETCH);
	}
	if (!nodes_is_manager(host) &&
	    (!is_own || strcmp(order->password, records_plan(s)->key) == 0))
		sim_fail(host->sim, "the worker %s gets too much for %s", host->name,
			 order->repository);
}

static void check_listed_saves(struct sim *sim, struct bucket *b, const char *repository)
{
	const struct repository *r = records_find(&sim->checks.shadow, repository);

	for (uint32_t i = 0; r && i < r->snapshots.count && !b->was_emptied; i++) {
		if (!find_save(b, LIST_AT(&r->snapshots, struct offsite_snapshot, i)->id))
			sim_fail(sim, "the managers list a snapshot that %s lacks", repository);
	}
}

static int save_in_bucket(struct host *host, struct bucket *b, const struct transfer *x,
			  struct restic_report *report)
{
	const struct restic_part *parts = x->backup->parts.items;
	struct save *n = &b->saves[b->count];

	if (parts->kind == RESTIC_OWN_IMAGE && parts->target)
		return 0; /* the registry has it */
	if (b->is_full || host->is_full || b->count == SAVES_MAX)
		return ERR_FULL;
	*n = (struct save){ arena_printf(&host->sim->data, "%012x%052d", b->count, 0), x->backup,
			    .content = { ARCHIVE_GENERATION, .at_us = host->sim->now_us } };
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (!contents_find(host, x->volumes.items[i]))
			return ERR_NO_VOLUME;
		contents_capture(host, contents_find(host, x->volumes.items[i]), &n->content);
	}
	b->count++;
	report->snapshots = (struct strings){ &n->id, 1 };
	return 0;
}

static int fetch_from_bucket(struct host *host, struct bucket *b, const struct transfer *x)
{
	const struct save *n = find_save(b, x->backup->snapshots.items[0]);
	const struct restic_part *part = x->backup->parts.items;

	if (!n || b->is_damaged || host->is_full)
		return host->is_full ? ERR_FULL : ERR_CORRUPT;
	if (part->kind == RESTIC_DUMP)
		scenario_event(host->sim, "%s gets its dump by: %s", part->name, part->command);
	if (part->kind != RESTIC_VOLUME)
		return 0;
	const struct write *saved = content_in_copy(&n->content, part->name)->last;
	struct write *w = arena_new(&host->sim->data, sizeof(*w));
	struct content_copy staged = n->content;

	*w = (struct write){ .runs = saved ? saved->runs : 0, .is_imported = 1 };
	staged.count = 1;
	staged.volumes[0] = (struct content){ .name = part->target, .last = w };
	contents_store(host, x->slot, &staged);
	return 0;
}

static int is_listed_state(const struct sim *sim, const struct save *n)
{
	const struct list *all = &records_find(&sim->checks.shadow, OFFSITE_STATE)->snapshots;

	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(LIST_AT(all, struct offsite_snapshot, i)->id, n->id) == 0)
			return 1;
	}
	return 0;
}

static void prune_save(struct sim *sim, struct bucket *b, struct save *n)
{
	if (slice_is(slice_of(labels_get(&b->failed_checks, n->order->repository)), "failed"))
		sim_fail(sim, "%s is pruned after a failed check", n->order->repository);
	for (uint32_t i = 0; i < n->content.count; i++) {
		const char *name = n->content.volumes[i].name;
		const struct save *next = n + 1, *end = b->saves + b->count;

		while (next < end && !content_in_copy(&next->content, name) &&
		       !is_listed_state(sim, next))
			next++;
		if (next == end || is_listed_state(sim, next))
			sim_fail(sim, "pruning takes a backup of %s that is needed", name);
	}
	n->is_gone = 1;
}

/* A last slash is another spelling of the same folder. */
static struct slice folder_of_order(const struct restic_order *order)
{
	struct slice folder = slice_of(order->destination);

	folder.len -= folder.len && folder.data[folder.len - 1] == '/';
	return folder;
}

static void list_bucket(struct arena *a, const struct bucket *b, const struct restic_order *order,
			struct restic_report *report)
{
	struct list origins = { 0 };

	for (const struct save *n = b->saves; n < b->saves + b->count; n++) {
		if (n->is_gone || strcmp(n->order->repository, order->repository) != 0 ||
		    !slice_equal(folder_of_order(n->order), folder_of_order(order)))
			continue;
		struct restic_origin *o = records_add(a, &origins, sizeof(*o));

		report->snapshots = strings_with(a, &report->snapshots, n->id);
		o->run_at = n->order->run_at;
		for (uint32_t i = 0; i < n->order->tags.count; i++)
			origin_parse_tag(a, slice_of(n->order->tags.items[i]), o);
	}
	if (strcmp(order->repository, OFFSITE_STATE) == 0)
		report->origins = origin_recent(a, &origins);
}

static int check_bucket(struct arena *a, struct bucket *b, const struct restic_order *order,
			struct restic_report *report)
{
	list_bucket(a, b, order, report);
	if (strcmp(order->repository, OFFSITE_STATE) == 0)
		b->share = order->share;
	b->failed_checks =
		labels_with(a, &b->failed_checks, order->repository, b->is_damaged ? "failed" : "");
	return b->is_damaged ? ERR_CORRUPT : 0;
}

int bucket_run(struct host *host, const struct transfer *x, struct buf *out)
{
	struct bucket *b = need_bucket(host->sim->scenario);
	const struct restic_order *order = x->backup;
	struct restic_report report = { 0 };
	int err = b->is_full ? ERR_FULL : 0;
	struct json_writer w;

	check_password_holder(host, order);
	if (order->verb == RESTIC_SAVE)
		err = save_in_bucket(host, b, x, &report);
	else if (order->verb == RESTIC_FETCH)
		err = fetch_from_bucket(host, b, x);
	else if (order->verb == RESTIC_INIT)
		list_bucket(&host->sim->data, b, order, &report);
	else if (order->verb == RESTIC_CHECK)
		err = check_bucket(&host->sim->data, b, order, &report);
	for (uint32_t i = 0; !err && order->verb == RESTIC_PRUNE && i < order->snapshots.count;
	     i++) {
		if (find_save(b, order->snapshots.items[i]))
			prune_save(host->sim, b, find_save(b, order->snapshots.items[i]));
	}
	check_listed_saves(host->sim, b, order->repository);
	json_begin(&w, out);
	model_encode(&w, &restic_report_table, MODEL_STORE, &report);
	return err;
}

void bucket_change(struct scenario *s, char *const *args)
{
	struct bucket *b = need_bucket(s);
	int is_emptied = strcmp(args[0], "emptied") == 0;
	int is_pruned = strcmp(args[0], "pruned") == 0;

	b->is_full = strcmp(args[0], "full") == 0;
	b->is_damaged = strcmp(args[0], "damaged") == 0;
	b->was_emptied |= is_emptied || is_pruned;
	for (uint32_t i = 0; is_pruned && i + 1 < b->count; i++)
		b->saves[i].is_gone |= strcmp(b->saves[i].order->repository, OFFSITE_STATE) == 0;
	for (uint32_t i = 0; i < b->count; i++)
		b->saves[i].is_gone |= is_emptied;
	if (!b->is_full && !b->is_damaged && !is_emptied && !is_pruned &&
	    strcmp(args[0], "working") != 0)
		errmsg_set(&s->error, 0, "the bucket cannot be %s", args[0]);
}

void bucket_save_other(struct scenario *s, char *const *args)
{
	struct bucket *b = need_bucket(s);
	struct arena *a = &s->sim->data;
	int64_t hours = 0;

	if (!b->count || b->count == SAVES_MAX || slice_to_i64(slice_of(args[1]), &hours) < 0) {
		errmsg_set(&s->error, 0, "that needs a number of hours, and an earlier run");
		return;
	}
	const struct save *last = &b->saves[b->count - 1];
	struct restic_order *order = model_copy(a, &restic_order_table, last->order);

	order->run_at = s->sim->checks.shadow.time_ns + hours * 3600 * SECOND_NS;
	if (strcmp(args[0], ORIGIN_UNNAMED) == 0)
		order->tags.count = 0;
	else if (strcmp(args[0], "twin") != 0)
		order->tags = origin_build_tags(a, args[0], &(struct labels){ 0 });
	b->saves[b->count] =
		(struct save){ arena_printf(a, "%012x%052d", b->count, 0), .order = order };
	b->count++;
}

void bucket_show(struct scenario *s, char *const *args)
{
	const struct bucket *b = need_bucket(s);
	struct labels ids = { 0 };

	(void)args;
	for (uint32_t i = 0; i < b->count; i++) {
		const char *name = b->saves[i].order->repository, *had = labels_get(&ids, name);

		if (!b->saves[i].is_gone)
			ids = labels_with(&s->arena, &ids, name,
					  arena_printf(&s->arena, "%s %u", had ? had : "", i));
	}
	for (uint32_t i = 0; i < ids.count; i++)
		scenario_event(s->sim, "%s has%s", ids.items[i].key, ids.items[i].value);
	scenario_event(s->sim, "the last check has read %s", b->share ? b->share : "all");
}
