/* Implements bucket.h. A snapshot's id is its index. */
#include "bucket.h"
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "base/timefmt.h"
#include "applets/lib/model/backup_origin.h"
#include "compose/computers.h"
#include "contents.h"

enum {
	INDEX_DIGITS = 12, /* at the beginning of an id */
	LISTED_MAX = 200, /* the most snapshots of the state that a check lists, the newest ones */
};

struct save {
	const char *id;
	const struct restic_order *order;
	struct content_copy *content;
	int is_gone;
};

struct bucket {
	struct save *saves;
	uint32_t count;
	int is_full, is_damaged, was_emptied, has_truncated_dumps, has_hanging_dumps,
		has_failing_dumps;
	const char *busy_volume, *huge_folder, *image_volume, *upgraded_image;
	int spares_state; /* the damage is only in the other repositories */
	struct labels failed_checks; /* repository -> "" or "failed" */
	struct strings given_up; /* the repositories whose backups the operator has given up */
	/* the share of the data that the last check of the state's repository has read */
	const char *share;
};

static struct bucket *need_bucket(struct scenario *s)
{
	if (!s->bucket)
		s->bucket = arena_new(&s->arena, sizeof(*s->bucket));
	return s->bucket;
}

static struct save *find_save(struct bucket *b, const char *id)
{
	uint32_t index = 0;

	for (int i = 0; i < INDEX_DIGITS && id[i]; i++)
		index = 16 * index + (uint32_t)(id[i] <= '9' ? id[i] - '0' : id[i] - 'a' + 10);
	return index < b->count && !b->saves[index].is_gone && strcmp(b->saves[index].id, id) == 0 ?
		       &b->saves[index] :
		       NULL;
}

static struct save *add_save(struct sim *sim, struct bucket *b, const struct restic_order *order,
			     const struct content_copy *content)
{
	struct arena *a = &sim->data;

	b->saves = arena_grow(a, b->saves, b->count, sizeof(*b->saves));
	b->saves[b->count] = (struct save){ arena_printf(a, "%012x%052d", b->count, 0),
					    model_copy(a, &restic_order_table, order),
					    .content = arena_new(a, sizeof(*content)) };
	*b->saves[b->count].content = *content;
	return &b->saves[b->count++];
}

/* Returns true if the restic order fetches a dump for an existing service. A dump is fetched before
 * its service has a task on that node. */
static bool is_dump_for_service(struct host *host, const struct restic_order *order)
{
	const struct restic_part *part = order->parts.items;

	return order->verb == RESTIC_FETCH && part->kind == RESTIC_DUMP && part->target &&
	       state_find_name(&host->sim->checks.shadow, OBJECT_SERVICE, part->target);
}

static void check_password_holder(struct host *host, const struct restic_order *order)
{
	const struct state *s = &host->sim->checks.shadow;
	int is_own = is_dump_for_service(host, order);
	struct state_tasks it;
	struct arena scratch;

	arena_init(&scratch);
	for (const struct task *t = state_node_tasks(s, host->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *user = state_service(s, t->service_id);

		is_own |=
			user && strcmp(coverage_repository(&scratch, user), order->repository) == 0;
	}
	arena_done(&scratch);
	for (uint32_t i = 0; i < order->parts.count; i++) {
		const struct restic_part *part = LIST_AT(&order->parts, struct restic_part, i);

		/* A fetch may make the node the volume's home. */
		is_own |= part->kind == RESTIC_VOLUME &&
			  (contents_find(host, part->name) || order->verb == RESTIC_FETCH);
	}
	if (!nodes_is_manager(host) &&
	    (!is_own || strcmp(order->password, repository_plan(s)->key) == 0))
		sim_fail(host->sim, "the worker %s gets too much for %s", host->name,
			 order->repository);
}

static void check_listed_saves(struct sim *sim, struct bucket *b, const char *repository)
{
	const struct repository *r = repository_find(&sim->checks.shadow, repository);

	for (uint32_t i = 0; r && i < r->snapshots.count && !b->was_emptied; i++) {
		if (!find_save(b, LIST_AT(&r->snapshots, struct offsite_snapshot, i)->id))
			sim_fail(sim, "the managers list a snapshot that %s lacks", repository);
	}
}

static const struct container *find_running(const struct host *host, const char *task_id)
{
	const struct container *c = host->engine.containers;

	while (c && (c->state != RUNNING || strcmp(c->task, task_id) != 0))
		c = c->next;
	return c;
}

static bool is_too_large(const struct bucket *b, const struct restic_part *part)
{
	return !part->is_live && slice_is(slice_of(b->huge_folder), part->name);
}

/* Reads the data that the backup job saves into `copy`. A dump stands for all volumes of its
 * container. */
static int read_parts(struct host *host, const struct transfer *x, struct content_copy *copy)
{
	const struct bucket *b = host->sim->scenario->bucket;
	const struct restic_part *part = x->backup->parts.items;
	const struct container *c =
		part->kind == RESTIC_DUMP ? find_running(host, part->task_id) : NULL;

	*copy = (struct content_copy){ ARCHIVE_GENERATION, .at_us = host->sim->now_us };
	if (part->kind == RESTIC_DUMP && (!c || b->has_failing_dumps))
		return ERR_NOT_FOUND;
	if (b->busy_volume && strings_have(&x->volumes, b->busy_volume))
		return ERR_TIMEOUT;
	for (uint32_t i = 0; i < x->backup->parts.count; i++) {
		if (is_too_large(b, &part[i]) && !part[i].may_be_live)
			return ERR_FULL;
	}
	for (int i = 0; c && i < c->volume_count; i++)
		contents_capture(host, contents_find(host, c->volumes[i]), copy);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (!contents_find(host, x->volumes.items[i]))
			return ERR_NO_VOLUME;
		contents_capture(host, contents_find(host, x->volumes.items[i]), copy);
	}
	return 0;
}

static const char *folder_of_capture(struct host *host, const struct restic_order *order,
				     uint32_t index)
{
	const struct restic_part *part = LIST_AT(&order->parts, struct restic_part, index);

	return arena_printf(&host->sim->data, ARCHIVE_FOLDER "%jd.%d.%s", order->run_at, part->kind,
			    part->name);
}

static int capture_parts(struct host *host, const struct transfer *x)
{
	struct content_copy copy;
	const int err = host->is_full ? ERR_FULL : read_parts(host, x, &copy);

	for (uint32_t i = 0; i < x->backup->parts.count && err == 0; i++)
		contents_store(host, folder_of_capture(host, x->backup, i), &copy);
	return err;
}

/* Collects the order's volumes into `copy`, from the snapshots that earlier jobs have taken on the
 * host. One upload may combine several such snapshots. */
static int take_captures(struct host *host, const struct restic_order *order,
			 struct content_copy *copy)
{
	for (uint32_t i = 0; i < order->parts.count; i++) {
		const struct restic_part *part = LIST_AT(&order->parts, struct restic_part, i);
		const struct content_copy *captured =
			map_remove(&host->copies, slice_of(folder_of_capture(host, order, i)));

		if (!captured)
			return ERR_NO_COPY;
		if (i == 0)
			*copy = *captured;
		else if (!content_in_copy(copy, part->name))
			copy->volumes[copy->count++] = *content_in_copy(captured, part->name);
	}
	return 0;
}

static int save_in_bucket(struct host *host, struct bucket *b, const struct transfer *x,
			  struct restic_report *report)
{
	const struct restic_part *parts = x->backup->parts.items;
	struct content_copy copy = { 0 };

	if (parts->kind == RESTIC_OWN_IMAGE && parts->target)
		return 0; /* nothing to save: a registry has the image */
	if (b->is_full || host->is_full)
		return ERR_FULL;
	const int err = x->backup->is_captured ? take_captures(host, x->backup, &copy) :
						 read_parts(host, x, &copy);

	if (err < 0)
		return err;
	struct save *n = add_save(host->sim, b, x->backup, &copy);

	report->snapshots = (struct strings){ &n->id, 1 };
	for (uint32_t i = 0; i < x->backup->parts.count; i++) {
		if (is_too_large(b, &parts[i]))
			report->uncaptured = (struct strings){ &b->huge_folder, 1 };
	}
	for (uint32_t i = 0; i < x->volumes.count && computers_disk(host); i++) {
		const struct memfs_tree *files = content_in_copy(&copy, x->volumes.items[i])->files;

		while (files && !files->file->text)
			files = files->next;
		if (!files)
			report->empty =
				strings_with(&host->sim->data, &report->empty, x->volumes.items[i]);
	}
	return 0;
}

/* Simulates a job that fetches a volume or a dump from the bucket. A fetched dump contains no
 * volume. Its `step` is 1 plus the number of containers that had started on its data, and 0 once
 * its load has begun. */
static int fetch_from_bucket(struct host *host, struct bucket *b, const struct transfer *x)
{
	const struct save *n = find_save(b, x->backup->snapshots.items[0]);
	const struct restic_part *part = x->backup->parts.items;

	if (part->is_dry_run)
		return 0;
	if (!n || b->is_damaged || host->is_full)
		return host->is_full ? ERR_FULL : ERR_CORRUPT;
	if (part->kind > RESTIC_DUMP || part->is_only_checked)
		return 0;
	const struct content *saved = part->kind == RESTIC_DUMP ?
					      n->content->volumes :
					      content_in_copy(n->content, part->name);
	const uint64_t runs = saved->last ? saved->last->runs : 0;
	struct content_copy staged = { ARCHIVE_GENERATION, .at_us = n->content->at_us };

	if (part->kind == RESTIC_DUMP)
		staged.step = 1 + runs;
	else
		staged.volumes[staged.count++] =
			(struct content){ .name = part->target,
					  .files = saved->files,
					  .last = contents_import(host, runs) };
	contents_store(host, x->slot, &staged);
	return 0;
}

static int load_staged_dump(struct host *host, const struct bucket *b, const struct transfer *x)
{
	const struct restic_part *part = x->backup->parts.items;
	const struct container *c = find_running(host, part->task_id);
	struct content_copy *staged = contents_copy(host, x->slot);

	if (!staged || !c)
		return ERR_NOT_FOUND;
	if (!staged->step)
		return ERR_STALE;
	scenario_event(host->sim, "%s gets %s dump from run %ju by: %s", part->target,
		       b->has_truncated_dumps ? "half of a" : "the", staged->step - 1,
		       part->command);
	contents_load(host, c, staged->step - 1, b->has_truncated_dumps);
	staged->step = 0;
	return b->has_truncated_dumps ? ERR_CORRUPT : 0;
}

static bool is_listed_state(const struct sim *sim, const struct save *n)
{
	const struct list *all = &repository_find(&sim->checks.shadow, OFFSITE_STATE)->snapshots;

	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(LIST_AT(all, struct offsite_snapshot, i)->id, n->id) == 0)
			return true;
	}
	return false;
}

static void prune_save(struct sim *sim, struct bucket *b, struct save *n)
{
	if (slice_is(slice_of(labels_get(&b->failed_checks, n->order->repository)), "failed"))
		sim_fail(sim, "%s is pruned after a failed check", n->order->repository);
	const int is_given_up = strings_have(&b->given_up, n->order->repository);

	for (uint32_t i = 0; i < n->content->count && !is_given_up; i++) {
		const char *name = n->content->volumes[i].name;
		const struct save *next = n + 1, *end = b->saves + b->count;

		while (next < end && !content_in_copy(next->content, name) &&
		       !is_listed_state(sim, next))
			next++;
		if (next == end || is_listed_state(sim, next))
			sim_fail(sim, "pruning takes a backup of %s that is needed", name);
	}
	n->is_gone = 1;
}

/* Returns the restic order's destination without a trailing slash, which would name the same
 * folder. */
static struct slice folder_of_order(const struct restic_order *order)
{
	struct slice folder = slice_of(order->destination);

	folder.len -= folder.len && folder.data[folder.len - 1] == '/';
	return folder;
}

static bool is_in_repository(const struct save *n, const struct restic_order *order)
{
	return n && !n->is_gone && strcmp(n->order->repository, order->repository) == 0 &&
	       slice_equal(folder_of_order(n->order), folder_of_order(order));
}

static struct list list_origins(struct arena *a, const struct bucket *b,
				const struct restic_order *order)
{
	struct restic_origin *all = arena_array(a, LISTED_MAX, sizeof(*all));
	uint32_t room = LISTED_MAX;

	for (uint32_t i = b->count; i-- > 0 && room;) {
		const struct restic_order *saved = b->saves[i].order;

		if (!is_in_repository(&b->saves[i], order))
			continue;
		all[--room].run_at = saved->run_at;
		for (uint32_t n = 0; n < saved->tags.count; n++)
			backup_origin_parse_tag(a, slice_of(saved->tags.items[n]), &all[room]);
	}
	return backup_origin_recent(a, &(struct list){ all + room, LISTED_MAX - room });
}

static int check_bucket(struct arena *a, struct sim *sim, const struct restic_order *order,
			struct restic_report *report)
{
	struct bucket *b = need_bucket(sim->scenario);
	const int is_damaged = b->is_damaged &&
			       !(b->spares_state && strcmp(order->repository, OFFSITE_STATE) == 0);
	const char *result = is_damaged ? "failed" : "";

	for (uint32_t i = 0; i < order->snapshots.count; i++) {
		const char *id = order->snapshots.items[i];

		if (is_in_repository(find_save(b, id), order))
			report->snapshots = strings_with(a, &report->snapshots, id);
	}
	if (strcmp(order->repository, OFFSITE_STATE) == 0) {
		report->origins = list_origins(a, b, order);
		b->share = order->share ? arena_str(&sim->data, slice_of(order->share)) : NULL;
	}
	if (!slice_is(slice_of(labels_get(&b->failed_checks, order->repository)), result))
		b->failed_checks =
			labels_with(&sim->data, &b->failed_checks,
				    arena_str(&sim->data, slice_of(order->repository)), result);
	return is_damaged ? ERR_CORRUPT : 0;
}

static int copy_for_trial(struct arena *a, const struct bucket *b, const struct transfer *x,
			  struct restic_report *report)
{
	report->path = arena_printf(a, "/var/lib/swarmbox/copies/%s/%s/copy", x->slot, x->task_id);
	return x->backup->snapshots.count && b->is_damaged ? ERR_CORRUPT : 0;
}

int bucket_run(struct host *host, const struct transfer *x, struct buf *out)
{
	struct bucket *b = need_bucket(host->sim->scenario);
	const struct restic_order *order = x->backup;
	struct restic_report report = { 0 };
	int err = b->is_full ? ERR_FULL : 0;
	struct json_writer w;
	struct arena a;

	arena_init(&a);
	check_password_holder(host, order);
	if (order->verb == RESTIC_SAVE)
		err = save_in_bucket(host, b, x, &report);
	else if (order->verb == RESTIC_FETCH)
		err = fetch_from_bucket(host, b, x);
	else if (order->verb == RESTIC_CAPTURE)
		err = capture_parts(host, x);
	else if (order->verb == RESTIC_LOAD)
		err = load_staged_dump(host, b, x);
	else if (order->verb == RESTIC_COPY)
		err = copy_for_trial(&a, b, x, &report);
	else if (order->verb == RESTIC_INIT)
		report.origins = list_origins(&a, b, order);
	else if (order->verb == RESTIC_CHECK)
		err = check_bucket(&a, host->sim, order, &report);
	for (uint32_t i = 0; !err && order->verb == RESTIC_PRUNE && i < order->snapshots.count;
	     i++) {
		if (find_save(b, order->snapshots.items[i]))
			prune_save(host->sim, b, find_save(b, order->snapshots.items[i]));
	}
	check_listed_saves(host->sim, b, order->repository);
	json_begin(&w, out);
	model_encode(&w, &restic_report_table, MODEL_STORE, &report);
	arena_done(&a);
	return err;
}

void bucket_change_dumps(struct scenario *s, char *const *args)
{
	struct bucket *b = need_bucket(s);

	b->has_truncated_dumps = strcmp(args[0], "truncated") == 0;
	b->has_hanging_dumps = strcmp(args[0], "hanging") == 0;
	b->has_failing_dumps = strcmp(args[0], "failing") == 0;
	if (!b->has_truncated_dumps && !b->has_hanging_dumps && !b->has_failing_dumps &&
	    strcmp(args[0], "whole") != 0)
		errmsg_set(&s->error, 0, "dumps cannot be %s", args[0]);
}

bool bucket_is_hanging(const struct sim *sim, const struct transfer *x)
{
	const struct restic_part *part = x->backup ? x->backup->parts.items : NULL;

	return part && x->backup->parts.count && part->task_id && part->command &&
	       x->backup->verb != RESTIC_LOAD && need_bucket(sim->scenario)->has_hanging_dumps;
}

void bucket_make_busy(struct scenario *s, char *const *args)
{
	need_bucket(s)->busy_volume = arena_str(&s->arena, slice_of(args[0]));
}

void bucket_make_huge(struct scenario *s, char *const *args)
{
	need_bucket(s)->huge_folder = arena_str(&s->arena, slice_of(args[0]));
}

void bucket_declare_volume(struct scenario *s, char *const *args)
{
	need_bucket(s)->image_volume = arena_str(&s->arena, slice_of(args[0]));
}

const char *bucket_image_volume(const struct sim *sim)
{
	return sim->scenario ? need_bucket(sim->scenario)->image_volume : NULL;
}

void bucket_change_format(struct scenario *s, char *const *args)
{
	need_bucket(s)->upgraded_image = arena_str(&s->arena, slice_of(args[0]));
}

bool bucket_is_unreadable(const struct host *host, const struct container *c)
{
	struct scenario *s = host->sim->scenario;

	if (!s || !c->volume_count || !slice_is(slice_of(need_bucket(s)->upgraded_image), c->image))
		return false;
	const struct write *first = contents_find(host, c->volumes[0])->last;

	while (first && first->before)
		first = first->before;
	return first && first->is_imported && first->runs;
}

void bucket_permit_deletion(struct scenario *s, const char *name)
{
	struct strings *all = &need_bucket(s)->given_up;

	*all = strings_with(&s->arena, all, arena_printf(&s->arena, "stack-%s", name));
	*all = strings_with(&s->arena, all, arena_printf(&s->arena, "service-%s", name));
}

bool bucket_has_part(struct scenario *s, const char *id, const struct restic_part *part)
{
	const struct save *n = find_save(need_bucket(s), id);

	for (uint32_t i = 0; n && i < n->order->parts.count; i++) {
		const struct restic_part *saved = LIST_AT(&n->order->parts, struct restic_part, i);

		if (saved->kind == part->kind && strcmp(saved->name, part->name) == 0)
			return true;
	}
	return false;
}

uint32_t bucket_count(struct scenario *s)
{
	const struct bucket *b = need_bucket(s);
	uint32_t count = 0;

	for (uint32_t i = 0; i < b->count; i++)
		count += !b->saves[i].is_gone;
	return count;
}

void bucket_change(struct scenario *s, char *const *args)
{
	struct bucket *b = need_bucket(s);
	int is_emptied = strcmp(args[0], "emptied") == 0;
	int is_pruned = strcmp(args[0], "pruned") == 0;

	b->is_full = strcmp(args[0], "full") == 0;
	b->spares_state = strcmp(args[0], "half-damaged") == 0;
	b->is_damaged = b->spares_state || strcmp(args[0], "damaged") == 0;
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

	if (!b->count || slice_to_i64(slice_of(args[1]), &hours) < 0) {
		errmsg_set(&s->error, 0, "that needs a number of hours, and an earlier run");
		return;
	}
	const struct save *last = &b->saves[b->count - 1];
	struct restic_order *order = model_copy(a, &restic_order_table, last->order);

	order->run_at = s->sim->checks.shadow.time_ns + hours * 3600 * SECOND_NS;
	if (strcmp(args[0], BACKUP_ORIGIN_UNNAMED) == 0)
		order->tags.count = 0;
	else if (strcmp(args[0], "twin") != 0)
		order->tags = backup_origin_build_tags(a, args[0], &(struct labels){ 0 });
	(void)add_save(s->sim, b, order, &(struct content_copy){ 0 });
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
