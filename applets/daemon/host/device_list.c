/* Implements device_list.h. The list is built every few seconds, so this code only reads folders,
 * and opens no device. Folders are read breadth first, so a list that reaches its size limit lacks
 * only the deepest paths. */
#include "applets/daemon/host/device_list.h"
#include <string.h>

#include "codec/yaml.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/model/devices.h"

enum { FILE_BYTES_MAX = 1 << 20, FOLDERS_MAX = 1000 };

struct device_list {
	struct arena *arena;
	const char *root;
	struct list names, folders; /* const char * */
	size_t bytes;
	int is_incomplete;
	unsigned gpus;
};

static void append_path(struct arena *a, struct list *to, const char *text)
{
	to->items = arena_grow(a, to->items, to->count, sizeof(text));
	*LIST_AT(to, const char *, to->count++) = text;
}

static void add_device_name(struct device_list *l, const char *name)
{
	l->bytes += strlen(name) + strlen("\"\",");
	if (l->bytes > DEVICES_BYTES_MAX)
		l->is_incomplete = 1;
	else
		append_path(l->arena, &l->names, name);
}

/* Returns false if the folder cannot be read. */
static bool visit_entries(struct device_list *l, const char *folder,
			  void (*visit)(struct device_list *l, const char *path, int is_folder))
{
	struct dir d = dir_open(arena_printf(l->arena, "%s%s", l->root, folder));

	while (!l->is_incomplete && dir_next(&d)) {
		if (d.name[0] != '.')
			visit(l, arena_printf(l->arena, "%s/%s", folder, d.name), d.is_folder);
	}
	return dir_close(&d) == 0;
}

/* Returns the empty slice if the file cannot be read. */
static struct slice read_host_file(struct device_list *l, const char *path)
{
	struct slice text = { NULL, 0 };
	struct buf content;

	buf_init(&content, FILE_BYTES_MAX);
	if (file_read(arena_printf(l->arena, "%s%s", l->root, path), FILE_BYTES_MAX, &content,
		      NULL) == 0)
		text = arena_copy(l->arena, buf_slice(&content));
	buf_done(&content);
	return text;
}

static void visit_dev_entry(struct device_list *l, const char *path, int is_folder)
{
	if (!devices_is_listed(slice_of(path)))
		return;
	if (!is_folder)
		add_device_name(l, path);
	else if (l->folders.count < FOLDERS_MAX)
		append_path(l->arena, &l->folders, path);
	else
		l->is_incomplete = 1;
}

/* Adds the devices of a Container Device Interface (CDI) file, which has "kind: VENDOR/CLASS", and
 * "devices" with names. */
static void visit_cdi_file(struct device_list *l, const char *path, int is_folder)
{
	const char *ending = strrchr(path, '.');
	const struct yaml *kind, *devices;
	struct yaml *spec = NULL;

	if (is_folder || !ending ||
	    (strcmp(ending, ".json") != 0 && strcmp(ending, ".yaml") != 0) ||
	    yaml_parse(l->arena, path, read_host_file(l, path), &spec, NULL) < 0)
		return;
	kind = yaml_get(spec, "kind");
	devices = yaml_get(spec, "devices");
	for (const struct yaml *d = kind && devices ? devices->first : NULL; d; d = d->next) {
		if (yaml_get(d, "name"))
			add_device_name(l,
					arena_printf(l->arena, "%.*s=%.*s", SLICE_ARGS(kind->text),
						     SLICE_ARGS(yaml_get(d, "name")->text)));
	}
}

/* Adds an NVIDIA GPU from its folder in /proc, because its file in /dev appears only when a program
 * first uses the GPU. */
static void visit_nvidia_gpu(struct device_list *l, const char *path, int is_folder)
{
	struct slice rest = read_host_file(l, arena_printf(l->arena, "%s/information", path));

	if (is_folder)
		add_device_name(l, arena_printf(l->arena, DEVICES_NVIDIA "%u", l->gpus++));
	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');

		if (slice_is(slice_cut(&line, ':'), "GPU UUID") &&
		    slice_find(line, '?') == line.len)
			add_device_name(l, arena_str(l->arena, slice_trim(line)));
	}
}

struct strings device_list_read(struct arena *a, const char *root)
{
	struct device_list l = { .arena = a, .root = root };
	struct strings all;
	uint32_t count = 0;

	/* Most hosts lack these folders. */
	(void)visit_entries(&l, "/proc/driver/nvidia/gpus", visit_nvidia_gpu);
	(void)visit_entries(&l, "/etc/cdi", visit_cdi_file);
	(void)visit_entries(&l, "/run/cdi", visit_cdi_file);
	if (!visit_entries(&l, "/dev", visit_dev_entry))
		l.is_incomplete = 1;
	/* errors are ignored, because a folder may have vanished */
	for (uint32_t i = 0; i < l.folders.count; i++)
		(void)visit_entries(&l, *LIST_AT(&l.folders, const char *, i), visit_dev_entry);
	if (l.is_incomplete)
		append_path(a, &l.names, DEVICES_MORE);
	all = (struct strings){ l.names.items, l.names.count };
	strings_sort(&all);
	for (uint32_t i = 0; i < all.count; i++) {
		if (!count || strcmp(all.items[i], all.items[count - 1]) != 0)
			all.items[count++] = all.items[i];
	}
	return (struct strings){ all.items, count };
}
