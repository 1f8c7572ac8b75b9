/* Tells the leader which named volumes the engine has. See transfers.h.
 *
 * Easy to get wrong: the leader treats each list as complete and current. So a list that may miss
 * one of this node's own changes is dropped. Measuring may take minutes, so its job only provides
 * the sizes for the next list. */
#include <stdlib.h>
#include "applets/worker/transfers/transfers.h"
#include "base/mem.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/volume.h"

enum {
	/* the delay between an engine's event and the listing, so that one listing covers a burst
	 * of events */
	BURST_MS = 20,
	PAUSE_MS = 250, /* the minimum time between two listings that events cause */
	/* how often to list the volumes while one is empty or is a host path, because no event
	 * reports new files */
	EMPTY_AGAIN_MS = 60000,
	/* how often to list the volumes while files are awaited, because no event reports that a
	 * disk has been mounted */
	MISSING_AGAIN_MS = 3000,
	/* after so many failed listings (about 15 s), nothing waits for a list */
	HOPELESS_TRIES = 6,
	/* after this time, nothing waits for a running listing, which never ends while the NFS
	 * server of one folder is down */
	HUNG_MS = 60000,
	RARELY_MS = 1800000,
	FAILED_FIRST_MS = 500,
	/* the most volumes in one message to the leader; they fit even with the longest names */
	PIECE_ITEMS = 500,
};

void volume_report_done(struct volume_report *volumes)
{
	arena_done(&volumes->sizes_arena);
	map_done_with_values(&volumes->known);
	map_done_with_values(&volumes->expected);
	map_done_with_values(&volumes->listed);
}

static void put_mark(struct map *marks, struct volume_mark mark)
{
	struct volume_mark *kept = mem_new(sizeof(*kept));

	*kept = mark;
	kept->name = NULL; /* the map's key is the name */
	mem_free(map_set(marks, slice_of(mark.name), kept));
}

static struct volume_mark get_mark(const struct map *marks, const char *name)
{
	const struct volume_mark *kept = map_get(marks, slice_of(name));
	struct volume_mark mark = kept ? *kept : (struct volume_mark){ 0 };

	mark.name = name;
	return mark;
}

struct volume_mark volume_report_known(const struct volume_report *volumes, const char *name)
{
	return get_mark(&volumes->known, name);
}

/* Returns true if the volume's version counters in the last listing differ from `mark`, apart from
 * the counter that each copy advances. */
static bool differs_from_list(const struct volume_report *volumes, struct volume_mark mark)
{
	const struct volume_mark listed = get_mark(&volumes->listed, mark.name);

	return listed.generation != mark.generation || listed.identity != mark.identity ||
	       !map_find(&volumes->listed, slice_of(mark.name));
}

/* The leader compares each list of volumes with the version counters that it expects, so it needs a
 * new list when those counters change. */
void volume_report_assign(struct volume_report *volumes, const struct list *transfers)
{
	struct map old = volumes->known;
	const int awaited_files = volumes->awaits_files;
	int must_list = 0;

	map_init(&volumes->known);
	volumes->awaits_files = 0;
	for (uint32_t i = 0; i < transfers->count; i++) {
		const struct transfer x =
			transfer_from_message(LIST_AT(transfers, struct transfer_message, i));
		const struct list *marks = &x.marks;

		if (x.action == TRANSFER_KEEP && transfer_as_keep(&x)->awaited_ties.count)
			volumes->awaits_files = 1;
		for (uint32_t n = 0; n < marks->count; n++) {
			const struct volume_mark *mark = LIST_AT(marks, struct volume_mark, n);
			struct volume_mark *was = map_remove(&old, slice_of(mark->name));

			must_list |= !was || ((was->generation != mark->generation ||
					       was->identity != mark->identity) &&
					      differs_from_list(volumes, *mark));
			put_mark(&volumes->known, *mark);
			mem_free(was);
		}
	}
	if (must_list || old.count || volumes->awaits_files > awaited_files)
		volume_report_changed(volumes, 1);
	map_done_with_values(&old);
}

static bool is_listing_hopeless(const struct volume_report *volumes)
{
	return volumes->tries >= HOPELESS_TRIES ||
	       (volumes->list_job && volumes->step->now_ms >= volumes->listed_ms + HUNG_MS);
}

bool volume_report_is_sent(const struct volume_report *volumes, uint64_t after_id)
{
	return volumes->listed_id > after_id || is_listing_hopeless(volumes);
}

bool volume_report_is_heard(const struct volume_report *volumes, const struct strings *names,
			    uint64_t after_id)
{
	for (uint32_t i = 0; i < names->count && !is_listing_hopeless(volumes); i++) {
		const struct volume_mark listed = get_mark(&volumes->listed, names->items[i]);

		if (volumes->listed_id <= after_id ||
		    (listed.generation &&
		     !lineage_descends(volume_report_known(volumes, listed.name), listed)))
			return false;
	}
	return true;
}

static void forget_sizes(struct volume_report *volumes)
{
	arena_done(&volumes->sizes_arena);
	arena_init(&volumes->sizes_arena);
	volumes->sizes = (struct list){ 0 };
	volumes->sizing = SIZES_UNWANTED;
}

void volume_report_changed(struct volume_report *volumes, int must_send)
{
	volumes->is_outdated = 1;
	volumes->due_ms = 0;
	if (must_send)
		memset(volumes->sent, 0, sizeof(volumes->sent));
}

void volume_report_want(struct volume_report *volumes, int is_wanted)
{
	if (volumes->is_wanted == is_wanted)
		return;
	volumes->is_wanted = is_wanted;
	volumes->has_sent_copies = 0;
	forget_sizes(volumes);
	volume_report_changed(volumes, 1);
}

void volume_report_measure(struct volume_report *volumes, bool with_logs)
{
	volumes->sends_logs = with_logs;
	if (volumes->is_wanted && volumes->sizing == SIZES_UNWANTED)
		volumes->sizing = SIZES_WANTED;
	/* A rollback uses this request to learn which files have changed. List them at once,
	 * because measuring may take long. */
	for (struct map_entry *e = map_first(&volumes->listed); e; e = map_next(e)) {
		if (projects_is_releases(e->key.data))
			volumes->due_ms = 0;
	}
}

static void list_again_by(struct volume_report *volumes, uint64_t when_ms)
{
	if (when_ms < volumes->due_ms)
		volumes->due_ms = when_ms;
}

void volume_report_event(struct volume_report *volumes, struct slice name)
{
	uint64_t soon_ms = volumes->step->now_ms + BURST_MS;
	uint64_t rested_ms = volumes->listed_ms + PAUSE_MS;

	if (volume_name_is_valid(arena_str(volumes->step->arena, name)))
		list_again_by(volumes, soon_ms > rested_ms ? soon_ms : rested_ms);
}

static int compare_holdings(const void *a, const void *b)
{
	return strcmp(((const struct session_holding *)a)->name,
		      ((const struct session_holding *)b)->name);
}

/* Parses a job's result, and sorts its items by name; in a. 0, or an error with msg. */
static int read_holdings(struct arena *a, const struct event_transfer_done *ev,
			 struct session_holdings *out, struct errmsg *msg)
{
	struct session_holdings found;

	if (ev->err < 0)
		return errmsg_set(msg, ev->err, "%.*s", SLICE_ARGS(ev->why));
	struct slice rest = ev->result;
	int err = model_parse(a, &session_holdings_table, MODEL_STORE, slice_cut(&rest, '\n'),
			      &found, msg);

	if (err < 0)
		return err;
	if (found.items.count > VOLUMES_OF_NODE_MAX)
		return errmsg_set(msg, ERR_LIMIT, "it has more than %d: remove some",
				  VOLUMES_OF_NODE_MAX);
	for (uint32_t i = 0; i < found.items.count; i++) {
		if (!persistent_name_is_valid(
			    LIST_AT(&found.items, struct session_holding, i)->name))
			return errmsg_set(msg, ERR_INVALID, "one has an invalid name");
	}
	if (found.items.count)
		qsort(found.items.items, found.items.count, sizeof(struct session_holding),
		      compare_holdings);
	*out = found;
	return 0;
}

/* Returns true if the list differs from the last list that was sent, and notes it as sent. */
static bool note_holdings(struct volume_report *volumes, const struct session_holdings *found)
{
	const struct list *items = &found->items;
	uint8_t digest[SHA256_LEN];
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	buf_printf(&text, "%ju\n", found->store);
	for (uint32_t i = 0; i < items->count; i++) {
		const struct session_holding *v = LIST_AT(items, struct session_holding, i);

		buf_printf(&text, "%s %ju %d %d %ju %ju %ju %d %u %d %d %d\n", v->name,
			   v->generation, v->is_empty, v->is_shared, v->options, v->step,
			   v->identity, v->is_behind, v->displaced.count, v->is_off_disk,
			   v->is_refilled, v->files);
		buf_printf(&text, "%d %jd\n", v->is_special, v->replaceable_at);
		for (uint32_t n = 0; n < v->edited.count; n++)
			buf_printf(&text, "%s\n", v->edited.items[n]);
		for (uint32_t n = 0; n < v->tracked.count; n++)
			buf_printf(&text, "%s\n", v->tracked.items[n]);
	}
	sha256(buf_slice(&text), digest);
	buf_done(&text);
	bool differs = memcmp(digest, volumes->sent, sizeof(digest)) != 0;

	memcpy(volumes->sent, digest, sizeof(digest));
	return differs;
}

/* Sends the stored copies, as the first pieces of a list. A folder's name counts towards the limit
 * like a volume's name. */
static void send_copies(struct volume_report *volumes, const struct list *copies)
{
	struct session_stored *all = copies->items;
	uint32_t total = 0;

	for (uint32_t at = 0, n; at < copies->count && total < 2 * VOLUMES_OF_NODE_MAX; at += n) {
		uint32_t names = 0;

		for (n = 0;
		     at + n < copies->count && names < PIECE_ITEMS - SESSION_STORED_VOLUMES_MAX;
		     n++)
			names += 1 + all[at + n].volumes.count;
		total += names;
		struct session_holdings piece = { .copies = { all + at, n }, .more = 1 };

		status_usage(volumes->session, &(struct session_report){ .holdings = &piece });
	}
	volumes->has_sent_copies = 1;
}

/* all: the report's `stored` or its `logs`. */
static void send_sizes(struct volume_report *volumes, const struct list *all)
{
	for (uint32_t at = 0; at < all->count; at += PIECE_ITEMS) {
		const uint32_t left = all->count - at;
		struct session_holdings piece = { .more = 1, .is_measured = 1 };

		*(all == &volumes->logs ? &piece.logs : &piece.stored) =
			(struct list){ LIST_AT(all, struct session_holding, at),
				       left < PIECE_ITEMS ? left : PIECE_ITEMS };
		status_usage(volumes->session, &(struct session_report){ .holdings = &piece });
	}
}

static void send_contents(struct volume_report *volumes)
{
	enum { CONTENTS_MAX = PIECE_ITEMS / 2 }; /* an entry is larger than a name */

	for (uint32_t at = 0; at < volumes->contents.count; at += CONTENTS_MAX) {
		const uint32_t left = volumes->contents.count - at;
		struct session_holdings piece = {
			.contents = { LIST_AT(&volumes->contents, struct session_content, at),
				      left < CONTENTS_MAX ? left : CONTENTS_MAX },
			.more = 1,
			.is_measured = 1,
		};

		status_usage(volumes->session, &(struct session_report){ .holdings = &piece });
	}
}

static void send_holdings(struct volume_report *volumes, const struct session_holdings *found)
{
	const struct list *items = &found->items;
	struct session_holding *all = items->items;
	uint32_t at = 0;

	for (uint32_t i = 0; i < items->count && volumes->sizes.count; i++) {
		const struct session_holding *measured =
			bsearch(&all[i], volumes->sizes.items, volumes->sizes.count, sizeof(*all),
				compare_holdings);

		all[i].bytes = measured ? measured->bytes : NULL;
	}
	/* Send the node's description and task states first, because they are older than the
	 * list. */
	status_all(volumes->status);
	send_copies(volumes, &found->copies);
	if (volumes->sizing == SIZES_KNOWN) {
		send_sizes(volumes, &volumes->stored);
		if (volumes->sends_logs)
			send_sizes(volumes, &volumes->logs);
		send_contents(volumes);
	}
	do {
		uint32_t n = 0;

		for (uint32_t names = 0; at + n < items->count && names < PIECE_ITEMS; n++)
			names += 1 + all[at + n].displaced.count + all[at + n].edited.count +
				 all[at + n].tracked.count;
		struct session_holdings piece = { .items = { n ? all + at : NULL, n },
						  .more = at + n < items->count,
						  .store = found->store,
						  .is_measured = volumes->sizing == SIZES_KNOWN };

		status_usage(volumes->session, &(struct session_report){ .holdings = &piece });
		at += n;
	} while (at < items->count);
	if (volumes->sizing == SIZES_KNOWN)
		forget_sizes(volumes);
}

/* Replaces the worker's mount problems by the lines that follow the list in the job's result. */
static void note_missing_mounts(struct volume_report *volumes, struct slice result)
{
	struct problems *all = &volumes->step->problems, found = { 0 };

	(void)slice_cut(&result, '\n'); /* the list */
	problems_read(&found, result);
	problems_clear(all, PROBLEM_IMAGE_OPTION, NULL);
	problems_clear(all, PROBLEM_UNSEEN_FOLDER, NULL);
	problems_clear(all, PROBLEM_CONTAINER_MOUNT, NULL);
	problems_clear(all, PROBLEM_MOUNTED_DATA, NULL);
	problems_clear(all, PROBLEM_DEAD_MOUNT, NULL);
	for (struct map_entry *e = map_first(&found.items); e; e = map_next(e))
		problems_add(all, e->value);
	problems_done(&found);
}

static void list_ended(struct volume_report *volumes, const struct event_transfer_done *ev)
{
	struct errmsg msg = { { 0 } };
	struct session_holdings found = { .more = 0 };

	volumes->list_job = 0;
	if (volumes->is_outdated || volumes->engine->state != ENGINE_UP)
		return;
	if (read_holdings(volumes->step->arena, ev, &found, &msg) < 0) {
		if (volumes->tries == 1) /* a single failure is usual while the engine stops */
			effects_log(volumes->step->fx, LOG_WARNING,
				    "cannot list the engine's volumes: %s", msg.text);
		list_again_by(volumes, volumes->step->now_ms +
					       worker_backoff(volumes->step, volumes->tries++,
							      FAILED_FIRST_MS, EMPTY_AGAIN_MS));
		return;
	}
	note_missing_mounts(volumes, ev->result);
	volumes->tries = 0;
	volumes->listed_id = ev->id;
	map_done_with_values(&volumes->listed);
	for (uint32_t i = 0; i < found.items.count; i++) {
		struct session_holding *v = LIST_AT(&found.items, struct session_holding, i);

		put_mark(&volumes->listed, volume_mark_of_holding(v));
		v->is_behind = !lineage_descends(volume_mark_of_holding(v),
						 get_mark(&volumes->expected, v->name));
		/* no event reports changes of a folder */
		if (v->is_empty || persistent_path(v->name))
			list_again_by(volumes, volumes->step->now_ms + EMPTY_AGAIN_MS);
	}
	if (volumes->awaits_files)
		list_again_by(volumes, volumes->step->now_ms + MISSING_AGAIN_MS);
	for (struct map_entry *e = map_first(&volumes->expected); e; e = map_next(e)) {
		if (persistent_path(e->key.data) && !map_find(&volumes->listed, e->key))
			list_again_by(volumes, volumes->step->now_ms + EMPTY_AGAIN_MS);
		if (!lineage_descends(get_mark(&volumes->listed, e->key.data),
				      get_mark(&volumes->expected, e->key.data)))
			list_again_by(volumes, volumes->step->now_ms + MISSING_AGAIN_MS);
	}
	if (note_holdings(volumes, &found) || volumes->sizing == SIZES_KNOWN)
		send_holdings(volumes, &found);
}

bool volume_report_ended(struct volume_report *volumes, const struct event_transfer_done *ev)
{
	struct session_holdings found = { .more = 0 };

	if (ev->id == volumes->list_job) {
		list_ended(volumes, ev);
		return true;
	}
	if (ev->id != volumes->measure_job)
		return false;
	volumes->measure_job = 0;
	if (volumes->sizing != SIZES_WANTED)
		return true;
	(void)read_holdings(&volumes->sizes_arena, ev, &found, NULL); /* else no size is known */
	volumes->sizes = found.items;
	volumes->stored = found.stored;
	volumes->logs = found.logs;
	volumes->contents = found.contents;
	volumes->sizing = SIZES_KNOWN;
	volumes->due_ms = 0;
	return true;
}

static uint64_t begin_list(struct volume_report *volumes, int measures)
{
	struct transfer *what = arena_new(volumes->step->arena, sizeof(*what));

	/* List the stored copies only once per session. Only managers that were restored from a
	 * backup need them, and such managers begin a new session. */
	*what = (struct transfer){ TRANSFER_LIST, "",
				   .as.list.has_copies = !measures && !volumes->has_sent_copies };
	if (!measures)
		map_done_with_values(&volumes->expected);
	for (struct map_entry *e = map_first(&volumes->known); e; e = map_next(e)) {
		const struct volume_mark mark =
			volume_report_known(volumes, arena_str(volumes->step->arena, e->key));

		lineage_add(volumes->step->arena, &what->marks, mark);
		if (!measures)
			put_mark(&volumes->expected, mark);
	}
	effects_add(volumes->step->fx, EFFECT_TRANSFER)->transfer = (struct effect_transfer){
		.id = ++volumes->step->last_id,
		.what = what,
		.request = arena_str(volumes->step->arena, slice_of(volumes->engine->dir)),
		.measures = measures,
	};
	return volumes->step->last_id;
}

void volume_report_pump(struct volume_report *volumes)
{
	/* This also runs while the node leaves, because a slow stop may keep it in the swarm for
	 * long. */
	if (!volumes->is_wanted || volumes->engine->state != ENGINE_UP)
		return;
	if (volumes->sizing == SIZES_WANTED && !volumes->measure_job)
		volumes->measure_job = begin_list(volumes, 1);
	if (!volumes->list_job && volumes->step->now_ms >= volumes->due_ms) {
		volumes->list_job = begin_list(volumes, 0);
		volumes->is_outdated = 0;
		volumes->listed_ms = volumes->step->now_ms;
		volumes->due_ms = volumes->step->now_ms + RARELY_MS;
	}
	uint64_t next_ms = volumes->list_job ? volumes->listed_ms + HUNG_MS : volumes->due_ms;

	if (volumes->step->now_ms < next_ms)
		worker_retry_at(volumes->step, next_ms);
}
