/* Implements bind_device.h. The staged file has each option's key and value, each ended by a
 * NUL. */
#include "applets/daemon/transfer/restore/bind_device.h"
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/path.h"
#include "io/file.h"
#include "applets/lib/model/volume.h"

enum { OPTIONS_BYTES_MAX = 16 * FILE_PATH_MAX }; /* a path, and some flags of mount(8) */

const char *bind_device_of_options(struct job *job, const struct labels *options)
{
	const char *device = volume_bind_device(options);

	if (!device)
		job_fail(ERR_INVALID, "the order's options bind no folder");
	return path_clean(&job->arena, "/", slice_of(device));
}

static const char *name_options_file(struct job *job, const char *volume)
{
	char id[ID_LEN + 1];

	volume_id(volume, id);
	return arena_printf(&job->arena, "options.%s", id);
}

void bind_device_stage_options(struct job *job, const char *volume, const struct labels *options)
{
	struct errmsg why;
	struct buf text;

	buf_init(&text, OPTIONS_BYTES_MAX);
	for (uint32_t i = 0; i < options->count; i++) {
		buf_add_str(&text, options->items[i].key);
		buf_add_char(&text, '\0');
		buf_add_str(&text, options->items[i].value);
		buf_add_char(&text, '\0');
	}
	if (text.failed)
		job_fail(ERR_LIMIT, "the options of volume %s are too long", volume);
	if (file_write(name_options_file(job, volume), buf_slice(&text), 0600, FILE_DURABLE, &why) <
	    0)
		job_fail(ERR_IO, "%s", why.text);
	buf_done(&text);
}

struct labels bind_device_read_options(struct job *job, const char *volume)
{
	const char *path = name_options_file(job, volume);
	struct labels options = { 0 };
	struct errmsg why;
	struct buf text;

	if (access(path, F_OK) < 0)
		return options;
	buf_init(&text, OPTIONS_BYTES_MAX + 1);
	if (file_read(path, OPTIONS_BYTES_MAX, &text, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	for (struct slice rest = buf_slice(&text); rest.len;) {
		const char *key = arena_str(&job->arena, slice_cut(&rest, '\0'));
		const char *value = arena_str(&job->arena, slice_cut(&rest, '\0'));

		options = labels_with(&job->arena, &options, key, value);
	}
	buf_done(&text);
	return options;
}

void bind_device_create_folder(struct job_volumes *volumes)
{
	const struct job_volume *v = volumes->items;
	struct errmsg why;

	if (!v->device || !v->root || v->unseen)
		return;
	const bool has_new_content = v->generation >= volumes->job->order.what->generation;
	const bool is_interrupted = marks_is_replacing(volumes, v->place); /* see marks_settle */

	if (has_new_content || is_interrupted || access(v->device, F_OK) == 0)
		return;
	if (file_mkdirs(v->device, 0755, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (!volumes->is_unconfined)
		(void)selinux_share(v->device); /* on failure, `doctor` reports the mount */
}
