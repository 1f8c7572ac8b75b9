/* Implements volume_jobs.h. */
#include "volume_jobs.h"
#include <string.h>
#include "compose/computers.h"
#include "compose/deliveries.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/tracked.h"
#include "scenario.h"
#include "witness.h"

enum { BYTES_PER_RUN = 1000000 };

static uint64_t mark_of_content(const struct host *host, const char *name)
{
	const struct content *volume = contents_find(host, name);

	return volume ? volume->mark : 0;
}

static struct volume_mark whole_mark(const struct host *host, const char *name)
{
	const struct content *c = contents_find(host, name);

	if (!c || c->is_shared)
		return (struct volume_mark){ name, .generation = c ? c->mark : 0 };
	if (contents_is_file(host, name))
		return (struct volume_mark){ name, c->mark, c->step, LINEAGE_NO_FOLDER, c->line };
	return (struct volume_mark){ name, c->mark, c->step, c->mark ? 0 : c->identity, c->line };
}

static void raise_mark(const struct host *host, const struct transfer *x, struct content *volume)
{
	volume->line = lineage_next(x, whole_mark(host, volume->name));
	volume->mark = x->generation;
}

/* Returns whether a tie (a host path that tasks need, but keep no data in) is empty or filled, or
 * TIE_UNKNOWN for a volume. Its simulated writes stand for the files at its path, which no job
 * copies. */
static int files_of_tie(const struct host *host, const struct content *c)
{
	if (!persistent_is_tie(c->name))
		return TIE_UNKNOWN;
	return c->last || contents_have_files(host, c->name) ? TIE_FILLED : TIE_BARE;
}

bool volume_jobs_lack_files(const struct host *host, const struct transfer *x)
{
	const struct strings filled = transfer_filled(x);

	for (uint32_t i = 0; i < filled.count; i++) {
		const struct content *c = contents_find(host, filled.items[i]);

		if ((!c || !c->last) && !contents_have_files(host, filled.items[i]))
			return true;
	}
	return false;
}

static bool has_older_mark(const struct host *host, const struct transfer *x)
{
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (!lineage_allows(x, whole_mark(host, x->volumes.items[i])))
			return true;
	}
	return false;
}

static void advance_marks(struct host *host, const struct transfer *x, struct content_copy *sent)
{
	uint64_t highest = 0;

	for (uint32_t i = 0; i < sent->count; i++)
		highest = sent->volumes[i].step > highest ? sent->volumes[i].step : highest;
	for (uint32_t i = 0; i < sent->count; i++)
		contents_find(host, sent->volumes[i].name)->step = lineage_copy_step(highest);
	sent->step = sent->count == x->volumes.count ? lineage_copy_step(highest) : 0;
}

static bool has_newer_mark(const struct host *host, const struct effect_transfer *job)
{
	const struct transfer *x = job->what;

	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (mark_of_content(host, x->volumes.items[i]) > x->generation)
			return true;
	}
	return false;
}

static bool has_newer_copy(const struct host *host, const struct effect_transfer *job)
{
	const struct content_copy *copy = contents_copy(host, job->what->slot);

	return copy && copy->generation > job->what->generation;
}

/* Returns true if the host's engine has lost one of the transfer's volumes, although a copy of that
 * volume was made. */
static bool has_lost_content(const struct host *host, const struct transfer *x)
{
	const struct content_copy *own = contents_copy(host, x->slot);
	int is_current = own && own->generation == x->generation;

	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *name = x->volumes.items[i];

		if (!mark_of_content(host, name) &&
		    (is_current ? content_in_copy(own, name) != NULL :
				  transfer_as_copy(x)->is_copied))
			return true;
	}
	return false;
}

int volume_jobs_capture(struct host *host, const struct effect_transfer *job,
			struct content_copy *sent)
{
	const struct transfer *x = job->what;
	const int is_lost = !transfer_is_move(x) && has_lost_content(host, x);

	if (has_newer_mark(host, job) || (!transfer_is_move(x) && has_newer_copy(host, job)))
		return ERR_STALE;
	if (has_older_mark(host, x) || is_lost)
		return ERR_NO_VOLUME;
	*sent = (struct content_copy){ .generation = x->generation, .at_us = host->sim->now_us };
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		struct content *volume = contents_find(host, x->volumes.items[i]);

		if (!volume)
			continue;
		raise_mark(host, x, volume);
		contents_capture(host, volume, sent);
		deliveries_pack_store(host, &sent->volumes[sent->count - 1]);
	}
	if (!sent->count)
		return ERR_IO;
	if (transfer_is_final(x) || !transfer_is_move(x))
		advance_marks(host, x, sent);
	if (!transfer_is_move(x))
		contents_store(host, x->slot, sent);
	return 0;
}

int volume_jobs_receive(struct host *host, const struct effect_transfer *job,
			const struct content_copy *copy)
{
	if (has_newer_copy(host, job))
		return ERR_STALE;
	if (copy->generation != job->what->generation)
		return ERR_CORRUPT;
	if (transfer_is_move(job->what) && volume_jobs_lack_files(host, job->what))
		return ERR_EXISTS;
	if (host->is_full)
		return ERR_FULL;
	if (transfer_is_move(job->what) && !transfer_is_final(job->what))
		return 0; /* only a move's final transfer stores the copy */
	judge_received(witness_look(host->sim), host->number, contents_copy(host, job->what->slot),
		       copy);
	contents_store(host, job->what->slot, copy);
	return 0;
}

static struct list list_stored(struct arena *a, const struct host *host)
{
	struct session_stored *all = arena_array(a, host->copies.count, sizeof(*all));
	uint32_t count = 0;

	for (struct map_entry *e = map_first(&host->copies); e; e = map_next(e)) {
		const struct content_copy *copy = e->value;
		struct strings names = { 0 };

		if (slice_has_prefix(e->key, ARCHIVE_FOLDER))
			continue;
		for (uint32_t i = 0; i < copy->count; i++)
			names = strings_with(a, &names, copy->volumes[i].name);
		all[count++] =
			(struct session_stored){ e->key.data, names, copy->generation,
						 .age_ms = (host->sim->now_us - copy->at_us) / MS,
						 .step = copy->step };
	}
	return (struct list){ all, count };
}

/* Lists the host's old data, which moves have left behind. Only a write from outside the swarm can
 * be newer than such data's version counter. */
static struct list list_old_contents(struct arena *a, const struct host *host)
{
	struct session_content *all = arena_array(a, host->volumes.count, sizeof(*all));
	uint32_t count = 0;

	for (struct map_entry *e = map_first(&host->volumes); e; e = map_next(e)) {
		const struct content *c = e->value;
		const int is_changed = c->last && c->last->is_outside;

		if (c->mark)
			all[count++] = (struct session_content){
				c->name, NULL, c->mark, c->last ? c->last->runs * BYTES_PER_RUN : 0,
				is_changed ? CONTENT_CHANGED : CONTENT_UNCHANGED
			};
	}
	return (struct list){ all, count };
}

static void list_contents(const struct host *host, const struct effect_transfer *job,
			  struct buf *out)
{
	struct session_holdings all = { .store = LINEAGE_NO_FOLDER + 1 + (host->hidden != NULL) };
	struct session_holding *items;
	struct json_writer w;
	struct arena a;

	arena_init(&a);
	all.items.items = items = arena_array(&a, host->volumes.count, sizeof(*items));
	for (struct map_entry *e = map_first(&host->volumes); e; e = map_next(e)) {
		const struct content *volume = e->value;
		uint64_t *bytes = arena_new(&a, sizeof(*bytes));

		*bytes = volume->last ? volume->last->runs * BYTES_PER_RUN : 0;
		items[all.items.count++] = (struct session_holding){
			.name = volume->name,
			.generation = volume->mark,
			.step = whole_mark(host, volume->name).step,
			.identity = whole_mark(host, volume->name).identity,
			.line = volume->line,
			.is_empty = (!volume->last && !contents_have_files(host, volume->name)) ||
				    persistent_is_tie(volume->name),
			.files = files_of_tie(host, volume),
			.is_shared = volume->is_shared,
			.options = volume->options,
			.bytes = job->measures ? bytes : NULL,
		};
		deliveries_report(host, &items[all.items.count - 1]);
	}
	if (job->measures)
		all.contents = list_old_contents(&a, host);
	if (transfer_as_list(job->what)->has_copies)
		all.copies = list_stored(&a, host);
	json_begin(&w, out);
	model_encode(&w, &session_holdings_table, MODEL_STORE, &all);
	arena_done(&a);
}

static int check_marks(struct host *host, const struct transfer *x)
{
	if (has_older_mark(host, x))
		return ERR_NO_VOLUME;
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		struct content *volume = contents_find(host, x->volumes.items[i]);

		if (!volume)
			continue;
		raise_mark(host, x, volume);
		volume->step += transfer_as_check(x)->added_steps;
	}
	deliveries_fit(host, x);
	return 0;
}

/* Returns true if the volume is a single file, which then exists. */
static bool keep_single_file(struct host *host, const struct transfer *x, const char *name)
{
	const struct volume_mark *known = x->marks.items;

	if (x->marks.count && known->identity == LINEAGE_NO_FOLDER && computers_disk(host) &&
	    !memfs_find(computers_disk(host), name))
		memfs_write(computers_disk(host), name, "");
	return contents_is_file(host, name);
}

/* Replaces the volume's content with that in `copy`, or empties the volume if copy is NULL. */
static int replace_content(struct host *host, const struct transfer *x, const char *name,
			   const struct content_copy *copy)
{
	const struct content *copied = copy ? content_in_copy(copy, name) : NULL;
	struct content *volume;

	if (contents_are_used(host, name, 1))
		return ERR_IN_USE;
	volume = contents_create(host, name);
	if (persistent_is_tie(name) || (!copy && keep_single_file(host, x, name))) {
		volume->mark = x->generation;
		volume->step = volume->line = 0;
		return 0;
	}
	struct displaced *former = arena_new(&host->sim->data, sizeof(*former));

	*former = (struct displaced){ volume->displaced, x->generation, volume->last };
	volume->displaced = former;
	volume->last = copied ? copied->last : NULL;
	contents_unpack(host, name, copied);
	if (copied)
		deliveries_unpack_store(host, x, copied);
	if (!copied && slice_has_prefix(slice_of(x->slot), ARCHIVE_FOLDER))
		volume->last = contents_import(host, 0);
	volume->mark = x->generation;
	volume->step = volume->line = 0;
	witness_look(host->sim);
	if (copied && volume->last)
		scenario_event(host->sim,
			       "%s is restored on %s: the copy is %ju s old, from run %ju", name,
			       host->name, (host->sim->now_us - copy->at_us) / SECOND,
			       volume->last->runs);
	else
		scenario_event(host->sim, "%s begins empty on %s", name, host->name);
	return 0;
}

static int return_to_former(struct host *host, const struct transfer *x, const char *name)
{
	struct content *volume = contents_find(host, name);
	uint64_t since = 0;

	if (!volume ||
	    slice_to_u64(slice_after(slice_of(x->slot), ARCHIVE_FORMER), UINT64_MAX, &since) < 0)
		return ERR_NO_VOLUME;
	if (volume->returned_to != since + 1 && contents_are_used(host, name, 1))
		return ERR_IN_USE;
	for (; volume->displaced && volume->displaced->generation > since;
	     volume->displaced = volume->displaced->earlier)
		volume->last = volume->displaced->last;
	if (volume->returned_to != since + 1)
		scenario_event(host->sim, "%s has its former content again on %s", name,
			       host->name);
	volume->returned_to = since + 1;
	volume->mark = x->generation;
	volume->step = volume->line = 0;
	witness_look(host->sim);
	return 0;
}

static void free_copies(struct host *host, const struct transfer *x)
{
	for (struct map_entry *e = map_first(&host->copies), *next; e; e = next) {
		const struct content_copy *copy = e->value;

		next = map_next(e);
		if (!content_in_copy(copy, x->volumes.items[0]) ||
		    copy->generation > x->generation ||
		    strings_have(&transfer_as_remove(x)->kept_slots, e->key.data) ||
		    slice_has_prefix(e->key, ARCHIVE_FOLDER))
			continue;
		scenario_event(host->sim, "%s frees a copy with %s", host->name,
			       x->volumes.items[0]);
		(void)map_remove(&host->copies, e->key);
	}
}

static int change_content(struct host *host, const struct transfer *x)
{
	const struct content_copy *copy = contents_copy(host, x->slot);
	const char *name = x->volumes.items[0];

	if (x->action == TRANSFER_REMOVE) {
		if (!contents_are_used(host, name, 1))
			free_copies(host, x);
		if (!contents_find(host, name))
			return 0;
		if (!contents_prune(host, name))
			return ERR_IN_USE;
		scenario_event(host->sim, "%s is removed on %s%s", name, host->name,
			       transfer_as_remove(x)->deletes_files ? ", with its files" : "");
		return 0;
	}
	if (slice_has_prefix(slice_of(x->slot), ARCHIVE_FORMER))
		return return_to_former(host, x, name);
	const uint64_t generation = transfer_as_restore(x)->copy_generation;
	const uint64_t step = transfer_as_restore(x)->copy_step;

	if (x->action == TRANSFER_RESTORE && (!copy || copy->generation < generation))
		return ERR_NO_COPY;
	if (step &&
	    (!content_in_copy(copy, name) || (copy->generation == generation && copy->step < step)))
		return ERR_NO_COPY;
	return mark_of_content(host, name) == x->generation ? 0 :
							      replace_content(host, x, name, copy);
}

int volume_jobs_discard(struct host *host, const struct transfer *x, struct errmsg *msg)
{
	struct content *c = contents_find(host, x->volumes.items[0]);

	if (!c || !x->generation)
		return 0;
	if (contents_are_used(host, c->name, 1))
		return errmsg_set(msg, ERR_IN_USE, "a container uses %s", c->name);
	if (c->mark != x->generation || (c->last && c->last->is_outside))
		return errmsg_set(msg, ERR_STALE, "%s has changed meanwhile", c->name);
	c->last = NULL;
	c->mark = c->step = c->line = 0;
	scenario_event(host->sim, "%s is emptied on %s", c->name, host->name);
	return 0;
}

static int prepare_move(struct host *host, const struct transfer *x)
{
	const struct list *members = &transfer_as_restore(x)->members;

	for (uint32_t i = 0; i < members->count; i++) {
		const char *name = LIST_AT(members, struct transfer_member, i)->name;

		if (contents_are_used(host, name, 1))
			return ERR_IN_USE;
		contents_create(host, name);
	}
	return 0;
}

/* ---- idle rounds ---- */

static bool are_same_files(const struct memfs_tree *a, const struct memfs_tree *b)
{
	for (; a && b; a = a->next, b = b->next) {
		if (strcmp(a->below, b->below) != 0 || a->file->changed_ns != b->file->changed_ns ||
		    !slice_equal(slice_of(a->file->text), slice_of(b->file->text)))
			return false;
	}
	return a == b;
}

static bool is_same_content(const struct content *a, const struct content *b)
{
	return a && b && a->last == b->last && are_same_files(a->files, b->files) &&
	       are_same_files(a->store, b->store);
}

bool volume_jobs_is_same(const struct content_copy *a, const struct content_copy *b)
{
	if (!a || a->generation != b->generation || a->count != b->count)
		return false;
	for (uint32_t i = 0; i < a->count; i++) {
		if (!is_same_content(&a->volumes[i], &b->volumes[i]))
			return false;
	}
	return true;
}

bool volume_jobs_has_obstacle(const struct host *host, const struct transfer *x)
{
	return volume_jobs_lack_files(host, x) ||
	       (host->is_tight && x->slot && !transfer_is_move(x));
}

static bool is_stored_copy(const struct content_copy *copy, const struct idle_copy *c)
{
	return copy && copy->generation == c->generation && copy->step == c->step;
}

static bool is_volume_unchanged(struct host *host, const struct transfer *x, const char *name)
{
	const struct content *volume = contents_find(host, name);

	if (!volume || volume->mark != x->generation || !lineage_allows(x, whole_mark(host, name)))
		return false;
	struct content now = *volume;

	if (computers_disk(host))
		now.files = memfs_pack(computers_disk(host), contents_root(&host->sim->data, name));
	deliveries_pack_store(host, &now);
	return is_same_content(&now, content_in_copy(contents_copy(host, x->slot), name));
}

/* Records that the stored copy of an idle volume was confirmed as current. The simulator's checker
 * (the judge) is told that the copy's node has just received the copy again. */
static void show_confirmation(struct host *home, const struct idle_copy *c, uint64_t began_us)
{
	struct sim *sim = home->sim;

	for (struct host *peer = sim->hosts; peer < sim->hosts + HOSTS; peer++) {
		struct content_copy *copy = contents_copy(peer, c->slot);

		if (peer == home || !is_stored_copy(copy, c))
			continue;
		struct content_copy again = *copy;

		copy->confirmed_us = again.at_us = began_us;
		judge_received(witness_look(sim), peer->number, copy, &again);
	}
}

static bool is_idle_copy_same(struct host *host, const struct transfer *round,
			      const struct idle_copy *c)
{
	const struct transfer x = { .action = TRANSFER_SEND,
				    .slot = c->slot,
				    .generation = c->generation,
				    .marks = round->marks,
				    .as.copy = { .filled = c->filled, .receiver_step = c->step } };

	if (!is_stored_copy(contents_copy(host, c->slot), c))
		return false;
	if (transfer_as_compare(round)->is_peer)
		return !c->needs_inspection ||
		       volume_jobs_has_obstacle(host, &x) == (c->has_obstacle != 0);
	for (uint32_t i = 0; i < c->volumes.count; i++) {
		if (!is_volume_unchanged(host, &x, c->volumes.items[i]))
			return false;
	}
	return true;
}

void volume_jobs_compare(struct host *host, const struct transfer *x, uint64_t began_us,
			 struct buf *out)
{
	const struct transfer_compare *how = transfer_as_compare(x);

	for (uint32_t i = 0; i < how->copies.count; i++) {
		const struct idle_copy *c = LIST_AT(&how->copies, struct idle_copy, i);
		const bool is_same = is_idle_copy_same(host, x, c);

		buf_add_char(out, is_same ? COMPARE_SAME : COMPARE_OTHER);
		if (is_same && !how->is_peer)
			show_confirmation(host, c, began_us);
	}
}

int volume_jobs_run(struct host *host, const struct effect_transfer *job, struct buf *out)
{
	const struct transfer *x = job->what;

	if (x->action == TRANSFER_LIST) {
		for (uint32_t i = 0; i < x->marks.count; i++) {
			const char *name = LIST_AT(&x->marks, struct volume_mark, i)->name;

			if (persistent_is_tie(name))
				contents_create(host, name);
		}
		list_contents(host, job, out);
		return 0;
	}
	if (has_newer_mark(host, job) || has_newer_copy(host, job))
		return ERR_STALE;
	if (volume_jobs_lack_files(host, x))
		return x->action == TRANSFER_CHECK ? ERR_NO_VOLUME : ERR_EXISTS;
	if (x->action == TRANSFER_CHECK)
		return check_marks(host, x);
	if (x->action == TRANSFER_RESTORE && host->is_tight)
		return ERR_FULL;
	if (transfer_is_move(x))
		return prepare_move(host, x);
	if (x->action == TRANSFER_RESTORE && transfer_as_restore(x)->copy_generation &&
	    host->restore_error)
		return host->restore_error;
	return change_content(host, x);
}
