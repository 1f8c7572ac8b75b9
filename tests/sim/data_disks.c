/* Implements data_disks.h. */
#include "data_disks.h"
#include "witness.h"

struct data_image {
	struct content *volumes;
	struct content_copy *copies;
	const char **folders; /* the folder name of each copy */
	size_t volume_count, copy_count;
	uint64_t at_us;
};

static struct data_image *take_data_image(const struct host *host)
{
	struct arena *a = &host->sim->data;
	struct data_image *image = arena_new(a, sizeof(*image));

	image->at_us = host->sim->now_us;
	image->volumes = arena_array(a, host->volumes.count, sizeof(*image->volumes));
	image->copies = arena_array(a, host->copies.count, sizeof(*image->copies));
	image->folders = (const char **)arena_array(a, host->copies.count, sizeof(char *));
	for (struct map_entry *e = map_first(&host->volumes); e; e = map_next(e))
		image->volumes[image->volume_count++] = *(struct content *)e->value;
	for (struct map_entry *e = map_first(&host->copies); e; e = map_next(e)) {
		image->folders[image->copy_count] = arena_str(a, e->key);
		image->copies[image->copy_count++] = *(struct content_copy *)e->value;
	}
	return image;
}

static void mount_data_image(struct host *host, const struct data_image *image, int is_other_disk)
{
	struct map old = host->volumes;

	for (struct container *c = host->engine.containers, *next; c; c = next) {
		next = c->next;
		if (c->volume_count && host->engine.away)
			engine_free(host, c);
	}
	map_init(&host->volumes);
	for (size_t i = 0; i < image->volume_count; i++) {
		struct content *volume = arena_new(&host->sim->data, sizeof(*volume));

		*volume = image->volumes[i];
		map_set(&host->volumes, slice_of(volume->name), volume);
	}
	judge_set_back(witness_look(host->sim), host->number, image->at_us);
	for (struct map_entry *e = map_first(&old); e && !is_other_disk; e = map_next(e)) {
		const struct content *before = e->value, *now = contents_find(host, e->key.data);

		/* Tell the judge of a lost volume as if the operator had deleted it, and perhaps
		 * created it again. */
		if (!now || (before->mark && !now->mark))
			judge_deleted(witness_judge(host->sim), host->number, e->key.data);
	}
	map_done(&old);
}

void data_disks_save(struct host *host)
{
	sim_trace(host->sim, "volumes: a snapshot of %s", host->name);
	host->saved = take_data_image(host);
}

void data_disks_set_back(struct host *host)
{
	if (!host->saved)
		return;
	sim_trace(host->sim, "volumes: %s returns to its snapshot", host->name);
	host->sim->marks[MARK_DATA_SET_BACK]++;
	host->restored = host->saved;
	mount_data_image(host, host->saved, 0);
	map_done(&host->copies);
	for (size_t i = 0; i < host->saved->copy_count; i++)
		contents_store(host, host->saved->folders[i], &host->saved->copies[i]);
}

void data_disks_toggle(struct host *host)
{
	const struct data_image *next = host->hidden ? host->hidden : &(struct data_image){ 0 };

	sim_trace(host->sim, "volumes: %s %s its disk", host->name, host->hidden ? "has" : "lacks");
	host->sim->marks[MARK_DATA_HIDDEN]++;
	host->hidden = host->hidden ? NULL : take_data_image(host);
	mount_data_image(host, next, 1);
}
