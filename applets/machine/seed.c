/*
 * Implements seed.h. The file system has what ECMA-119 demands, and one folder. Linux reads names
 * like "user-data" as they are, so no extension (Rock Ridge, Joliet) is needed.
 */
#include "applets/machine/seed.h"
#include "applets/machine/script.h"

enum {
	SECTOR = 2048,
	VOLUME_AT = 16, END_AT, PATHS_AT, PATHS_BIG_AT, FOLDER_AT, FILES_AT,	/* sectors */
	PATHS_BYTES = 10, RECORD_BYTES = 33,
	FILES = 4, SEED_MAX = 256 << 10,
};

struct seed_file {
	const char *name;
	struct slice text;
};

static uint32_t sectors_of(struct slice text)
{
	return (uint32_t)((text.len + SECTOR - 1) / SECTOR);
}

/* Fills up to this offset in the image. */
static void fill_to(struct buf *out, size_t offset, char with)
{
	while (out->len < offset && !out->failed)
		buf_add_char(out, with);
}

static void add_big_endian(struct buf *out, unsigned n, uint32_t value)
{
	while (n--)
		buf_add_char(out, (char)(value >> 8 * n));
}

/* Numbers are there twice: in both byte orders (7.2.3, 7.3.3). */
static void add_both(struct buf *out, unsigned n, uint32_t value)
{
	buf_add_uint(out, n, value);
	add_big_endian(out, n, value);
}

/* Appends a directory record (9.1). */
static void add_directory_record(struct buf *out, struct slice name, uint32_t sector,
				 size_t bytes, int is_folder)
{
	static const char date[7] = { 70, 1, 1 };	/* 1970-01-01 */
	size_t size = RECORD_BYTES + name.len + (name.len % 2 == 0);
	size_t end = out->len + size;

	buf_add_uint(out, 2, size);
	add_both(out, 4, sector);
	add_both(out, 4, (uint32_t)bytes);
	buf_add(out, date, sizeof(date));
	buf_add_uint(out, 3, is_folder ? 2 : 0);
	add_both(out, 2, 1);
	buf_add_char(out, (char)name.len);
	buf_add_slice(out, name);
	fill_to(out, end, 0);
}

/* Appends the primary volume descriptor (8.4) and the terminator (8.3). */
static void add_volume(struct buf *out, uint32_t sectors)
{
	size_t start = (size_t)VOLUME_AT * SECTOR;

	fill_to(out, start, 0);
	buf_add(out, "\1CD001\1", 8);
	fill_to(out, start + 40, ' ');
	buf_add_str(out, "cidata");
	fill_to(out, start + 72, ' ');
	fill_to(out, start + 80, 0);
	add_both(out, 4, sectors);
	fill_to(out, start + 120, 0);
	add_both(out, 2, 1);
	add_both(out, 2, 1);
	add_both(out, 2, SECTOR);
	add_both(out, 4, PATHS_BYTES);
	buf_add_uint(out, 8, PATHS_AT);
	add_big_endian(out, 4, PATHS_BIG_AT);
	fill_to(out, start + 156, 0);
	add_directory_record(out, SLICE("\0"), FOLDER_AT, SECTOR, 1);
	fill_to(out, start + 813, ' ');
	for (int i = 0; i < 4; i++) {
		fill_to(out, start + 813 + 17 * (size_t)i + 16, '0');
		buf_add_char(out, 0);
	}
	buf_add_char(out, 1);
	fill_to(out, (size_t)END_AT * SECTOR, 0);
	buf_add(out, "\377CD001\1", 7);
}

static void build_image(const struct seed_file *files, struct buf *out)
{
	uint32_t sector = FILES_AT;

	for (int i = 0; i < FILES; i++)
		sector += sectors_of(files[i].text);
	add_volume(out, sector);
	/* The path tables (9.4) list the one folder. */
	fill_to(out, (size_t)PATHS_AT * SECTOR, 0);
	buf_add_uint(out, 2, 1);
	buf_add_uint(out, 4, FOLDER_AT);
	buf_add_uint(out, 4, 1);
	fill_to(out, (size_t)PATHS_BIG_AT * SECTOR, 0);
	buf_add_uint(out, 2, 1);
	add_big_endian(out, 4, FOLDER_AT);
	add_big_endian(out, 2, 1);
	fill_to(out, (size_t)FOLDER_AT * SECTOR, 0);
	add_directory_record(out, SLICE("\0"), FOLDER_AT, SECTOR, 1);
	add_directory_record(out, SLICE("\1"), FOLDER_AT, SECTOR, 1);
	sector = FILES_AT;
	for (int i = 0; i < FILES; i++) {
		if (files[i].text.len)	/* an empty file is no valid network-config */
			add_directory_record(out, slice_of(files[i].name), sector,
				files[i].text.len, 0);
		sector += sectors_of(files[i].text);
	}
	for (int i = 0; i < FILES; i++) {
		fill_to(out, (out->len + SECTOR - 1) / SECTOR * SECTOR, 0);
		buf_add_slice(out, files[i].text);
	}
	fill_to(out, (size_t)sector * SECTOR, 0);
}

int seed_write(struct machine *m, const char *network, struct errmsg *msg)
{
	struct seed_file files[FILES] = {
		/* Without quotes, YAML takes a name like 1.10 or "no" for another type. */
		{ "meta-data", slice_of(arena_printf(m->arena, "instance-id: \"%s\"\n"
			"local-hostname: \"%s\"\n", m->name, m->name)) },
		{ "network-config", slice_of(network) },
	};
	const char *key;
	struct buf image;
	int err = machine_make_key(m, &key, msg);

	if (err < 0)
		return err;
	files[2] = (struct seed_file){ "user-data", slice_of(arena_printf(m->arena,
		"#cloud-config\ndisable_root: false\nssh_authorized_keys:\n- %s\n", key)) };
	files[3] = (struct seed_file){ "vendor-data", slice_of(script_for_first_boot(m)) };
	buf_init(&image, SEED_MAX);
	build_image(files, &image);
	err = m->world->write_file(m->world, machine_path(m, SEED_NAME), buf_slice(&image), 0600,
		msg);
	buf_done(&image);
	return err;
}
