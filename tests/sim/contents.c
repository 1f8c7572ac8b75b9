/* Implements contents.h. */
#include "contents.h"
#include <assert.h>
#include <string.h>
#include "check_affinity.h"
#include "compose/computers.h"
#include "applets/lib/model/persistent.h"
#include "witness.h"

/* How long an unused copy stays. It is shorter than the daemon's limit, so that runs reach it, but
 * longer than any wait of the leader. */
#define UNUSED_US (10 * (uint64_t)MINUTE)

void contents_init(struct sim *sim)
{
	arena_init(&sim->data);
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		map_init(&host->volumes);
		map_init(&host->copies);
	}
}

void contents_done(struct sim *sim)
{
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		map_done(&host->volumes);
		map_done(&host->copies);
	}
	arena_done(&sim->data);
}

struct content *contents_find(const struct host *host, const char *name)
{
	return host ? map_get(&host->volumes, slice_of(name)) : NULL;
}

struct content_copy *contents_copy(const struct host *host, const char *folder)
{
	return host && folder ? map_get(&host->copies, slice_of(folder)) : NULL;
}

static bool mounts_content(const struct container *c, const char *name)
{
	for (int i = 0; i < c->volume_count; i++) {
		if (strcmp(c->volumes[i], name) == 0)
			return true;
	}
	return false;
}

bool contents_are_used(const struct host *host, const char *name, int runs)
{
	for (const struct container *c = host->engine.containers; c; c = c->next) {
		if ((!runs || c->state == RUNNING) && mounts_content(c, name))
			return true;
	}
	return false;
}

const char *contents_root(struct arena *a, const char *name)
{
	if (persistent_path(name))
		return persistent_path(name);
	return arena_printf(a, "/var/lib/docker/volumes/%s/_data", name);
}

bool contents_have_files(const struct host *host, const char *name)
{
	const struct memfs *fs = computers_disk(host);

	return fs && memfs_has_content(fs, contents_root(&host->sim->data, name));
}

bool contents_is_file(const struct host *host, const char *name)
{
	return *name == '/' && computers_disk(host) && memfs_read(computers_disk(host), name);
}

static void notice_folder(struct host *host, const char *name)
{
	if (*name == '/' && memfs_find(computers_disk(host), name))
		contents_create(host, name);
}

void contents_notice(struct host *host, const struct transfer *x)
{
	for (uint32_t i = 0; i < x->marks.count && computers_disk(host); i++)
		notice_folder(host, LIST_AT(&x->marks, struct volume_mark, i)->name);
	for (uint32_t i = 0; i < x->volumes.count && computers_disk(host); i++)
		notice_folder(host, x->volumes.items[i]);
}

void contents_unpack(struct host *host, const char *name, const struct content *copied)
{
	if (computers_disk(host))
		memfs_unpack(computers_disk(host), contents_root(&host->sim->data, name),
			     copied ? copied->files : NULL);
}

struct content *contents_create(struct host *host, const char *name)
{
	struct content *volume = contents_find(host, name);

	if (volume)
		return volume;
	volume = arena_new(&host->sim->data, sizeof(*volume));
	volume->name = arena_str(&host->sim->data, slice_of(name));
	volume->identity = LINEAGE_NO_FOLDER + 1 + host->sim->now_us;
	volume->created_us = host->sim->now_us;
	volume->options = volume_digest(&(struct driver_config){ .name = "local" });
	map_set(&host->volumes, slice_of(name), volume);
	engine_volume_event(host, name, "create");
	return volume;
}

void contents_remove(struct host *host, const char *name)
{
	witness_look(host->sim);
	if (!map_remove(&host->volumes, slice_of(name)))
		return;
	if (computers_disk(host) && !persistent_path(name)) /* nothing deletes a user's files */
		memfs_remove(computers_disk(host), contents_root(&host->sim->data, name));
	witness_look(host->sim);
	engine_volume_event(host, name, "destroy");
}

static struct write *add_write(struct host *host, const struct container *c, struct content *volume,
			       int is_start)
{
	struct write *w = arena_new(&host->sim->data, sizeof(*w));

	w->before = volume->last;
	w->at_us = host->sim->now_us;
	w->is_start = is_start;
	w->is_outside = !c;
	w->runs = (w->before ? w->before->runs : 0) + (uint64_t)is_start;
	volume->last = w;
	judge_written(witness_judge(host->sim), host->number, c, volume);
	return w;
}

void contents_fill(struct host *host, const char *name)
{
	add_write(host, NULL, contents_create(host, name), 1);
}

bool contents_prune(struct host *host, const char *name)
{
	if (host->engine.away || !contents_find(host, name) || contents_are_used(host, name, 1))
		return false;
	for (struct container *c = host->engine.containers, *next; c; c = next) {
		next = c->next;
		if (!mounts_content(c, name))
			continue;
		engine_event(host, c, "destroy");
		engine_free(host, c);
	}
	contents_remove(host, name);
	return true;
}

int contents_delete(struct host *host, const char *name)
{
	if (!contents_prune(host, name))
		return 0;
	judge_deleted(witness_look(host->sim), host->number, name);
	return 1;
}

void contents_started(struct host *host, const struct container *c)
{
	for (int i = 0; i < c->volume_count; i++) {
		const struct write *last = contents_create(host, c->volumes[i])->last;

		sim_trace(host->sim, "volumes: %s starts on %s of %s, last written at %ju ms",
			  c->name, c->volumes[i], host->name, last ? last->at_us / MS : 0);
	}
	judge_start(witness_look(host->sim), host->number, c);
	check_affinity_start(host, c);
	for (int i = 0; i < c->volume_count; i++)
		add_write(host, c, contents_find(host, c->volumes[i]), 1);
}

void contents_write(struct host *host, const struct container *c)
{
	for (int i = 0; i < c->volume_count && !c->is_paused; i++) {
		struct content *volume = contents_find(host, c->volumes[i]);

		if (volume && content_is_written_by(c, volume->name))
			add_write(host, c, volume, 0);
	}
}

void contents_load(struct host *host, const struct container *c, uint64_t runs, int is_torn)
{
	for (int i = 0; i < c->volume_count; i++) {
		struct content *volume = contents_find(host, c->volumes[i]);

		if (!volume || !content_is_written_by(c, volume->name))
			continue;
		struct write *w = add_write(host, c, volume, 0);

		w->runs += runs;
		w->is_torn = is_torn;
	}
}

void contents_capture(struct host *host, struct content *volume, struct content_copy *copy)
{
	assert(copy->count < COPY_VOLUMES);
	copy->volumes[copy->count] = *volume;
	if (computers_disk(host))
		copy->volumes[copy->count].files = memfs_pack(
			computers_disk(host), contents_root(&host->sim->data, volume->name));
	copy->count++;
	for (const struct container *c = host->engine.containers; c; c = c->next) {
		if (!host->is_idle && content_is_written_by(c, volume->name))
			add_write(host, c, volume, 0);
	}
}

void contents_store(struct host *host, const char *folder, const struct content_copy *copy)
{
	struct content_copy *stored = contents_copy(host, folder);

	if (!stored) {
		stored = arena_new(&host->sim->data, sizeof(*stored));
		map_set(&host->copies, slice_of(folder), stored);
	}
	*stored = *copy;
	stored->needed_us = host->sim->now_us;
}

struct write *contents_import(struct host *host, uint64_t runs)
{
	struct write *w = arena_new(&host->sim->data, sizeof(*w));

	*w = (struct write){ .runs = runs, .is_imported = 1 };
	return w;
}

struct content *contents_stage(struct host *host, const char *name, const char *id)
{
	struct arena *a = &host->sim->data;
	const struct write *w = contents_import(host, 0);
	struct content_copy copy = { ARCHIVE_GENERATION, .at_us = host->sim->now_us, .count = 1 };

	copy.volumes[0] = (struct content){ .name = arena_str(a, slice_of(name)), .last = w };
	const char *folder = arena_printf(a, ARCHIVE_FOLDER "%s", id);

	contents_store(host, folder, &copy);
	return ((struct content_copy *)map_get(&host->copies, slice_of(folder)))->volumes;
}

void contents_sweep(struct host *host)
{
	for (struct map_entry *e = map_first(&host->copies), *next; e; e = next) {
		struct content_copy *copy = e->value;

		next = map_next(e);
		if (!host->worker || worker_keeps_copy(host->worker, e->key.data))
			copy->needed_us = host->sim->now_us;
		else if (host->sim->now_us > copy->needed_us + UNUSED_US)
			(void)map_remove(&host->copies, e->key);
	}
}

void contents_inherit(struct host *to, struct host *from)
{
	for (struct map_entry *e = map_first(&from->volumes); e; e = map_next(e))
		map_set(&to->volumes, e->key, e->value);
	map_done(&from->volumes);
	map_done(&from->copies);
}
