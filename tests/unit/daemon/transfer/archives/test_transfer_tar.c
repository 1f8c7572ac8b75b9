/* Archives on their way into files and out of a manifest. test_archives.sh has the archives
 * of other programs. */
#include <stdio.h>
#include <sys/stat.h>
#include "applets/daemon/transfer/archives/tar_tree.h"
#include "applets/daemon/transfer/archives/tar_walk.h"
#include "tar_model.h"
#include "unit.h"

enum { TEXT_MAX = 8 << 20, CHECKSUM_AT = 148, TYPE_AT = 156, SIZE_AT = 124 };

static struct tar_tree tree;
static struct buf archive, manifest, listing;
static struct arena arena;
static struct map blocks; /* hash -> struct slice */
static struct errmsg why;
static uint64_t strip, stored_count;
static enum tar_tree_kind tree_kind;

static void end_tar_test(void)
{
	buf_done(&archive);
	buf_done(&manifest);
	buf_done(&listing);
	arena_done(&arena);
	map_done(&blocks);
}

static void begin_tar_test(void)
{
	end_tar_test();
	buf_init(&archive, TEXT_MAX);
	buf_init(&manifest, MANIFEST_MAX);
	buf_init(&listing, TEXT_MAX);
	arena_init(&arena);
	map_init(&blocks);
	strip = stored_count = 0;
	tree_kind = TAR_TREE_FOLDER;
	unit_after_test(end_tar_test);
}

static struct slice store_in_map(struct slice block)
{
	static uint8_t hash[SHA256_LEN];
	struct slice *kept = arena_new(&arena, sizeof(*kept)), key = { (char *)hash, SHA256_LEN };

	sha256(block, hash);
	*kept = arena_copy(&arena, block);
	map_set(&blocks, key, kept);
	return key;
}

static int keeps_all_but_labels(const char *name)
{
	return strcmp(name, "security.selinux") != 0;
}

static void add_to_tar(enum tar_kind kind, const char *path, const char *content)
{
	struct tar_entry e = { .kind = kind, .path = slice_of(path), .mode = 0640, .uid = 7 };

	if (kind == TAR_FILE)
		e.size = strlen(content);
	else
		e.link = slice_of(content);
	tar_write_head(&archive, &e);
	buf_add(&archive, content, (size_t)e.size);
	tar_write_padding(&archive, e.size);
}

/* Overwrites a part of the header at that offset, and mends its checksum. */
static void patch_header(size_t header, size_t at, struct slice bytes)
{
	char *h = archive.data + header;
	unsigned sum = 0;

	memcpy(h + at, bytes.data, bytes.len);
	memset(h + CHECKSUM_AT, ' ', 8);
	for (size_t i = 0; i < TAR_BLOCK; i++)
		sum += (unsigned char)h[i];
	(void)snprintf(h + CHECKSUM_AT, 8, "%06o", sum);
}

static void add_typed(char type, const char *path, const char *content)
{
	size_t header = archive.len;

	add_to_tar(TAR_FILE, path, content);
	patch_header(header, TYPE_AT, (struct slice){ &type, 1 });
}

/* Adds a pax header. `records` has "KEY=VALUE" items of 7 to 95 bytes each, separated by '|'. */
static void add_records(const char *records)
{
	const char *text = "";

	for (struct slice rest = slice_of(records); rest.len;) {
		struct slice one = slice_cut(&rest, '|');

		text = arena_printf(&arena, "%s%zu %.*s\n", text, one.len + 4, SLICE_ARGS(one));
	}
	add_typed('x', "pax", text);
}

/* Feeds the archive's first bytes in two parts. */
static int import_split(size_t len, size_t split)
{
	const char *volume = tree_kind == TAR_TREE_FOLDER ? "v" : "/srv/db";
	struct tar_model model = { &arena, .store = store_in_map };
	const struct tar_tree_config config = {
		volume, 32 << 20, strip, 0750, 70, 71, &tar_model_sink, keeps_all_but_labels,
		&model, tree_kind
	};
	int err;

	why.text[0] = '\0';
	buf_reset(&manifest);
	map_init(&model.names);
	tar_tree_init(&tree, &config);
	err = tar_tree_feed(&tree, (struct slice){ archive.data, split }, &why);
	if (err == 0 && len > split)
		err = tar_tree_feed(&tree, (struct slice){ archive.data + split, len - split },
				    &why);
	if (err == 0)
		err = tar_tree_finish(&tree, &why);
	if (err == 0)
		tar_model_describe(&model, &tree, &manifest);
	stored_count = model.write_count;
	map_done(&model.names);
	buf_reset(&listing);
	buf_add_slice(&listing, tar_tree_wrapper(&tree));
	tar_tree_done(&tree);
	return err;
}

static struct manifest_reader read_imported(void)
{
	return (struct manifest_reader){ slice_skip(buf_slice(&manifest), MANIFEST_HEAD), 0 };
}

static struct slice block_of(const struct manifest_entry *e, size_t at)
{
	static char zeros[MANIFEST_BLOCK];
	const struct slice *block =
		map_get(&blocks, (struct slice){ e->data.data + at, SHA256_LEN });
	const uint64_t left = e->numbers[ENTRY_SIZE] - at / SHA256_LEN * MANIFEST_BLOCK;

	return block ? *block :
		       (struct slice){ zeros, left < sizeof(zeros) ? left : sizeof(zeros) };
}

/* Lists a file's content, with "<N>" for N zeros. */
static void list_content(const struct manifest_entry *e)
{
	uint64_t zeros = 0;

	for (size_t at = 0; at < e->data.len; at += SHA256_LEN) {
		struct slice block = block_of(e, at);

		for (size_t i = 0; i < block.len; i++) {
			if (block.data[i] && zeros)
				buf_printf(&listing, "<%ju>", zeros);
			buf_add(&listing, block.data + i, block.data[i] != 0);
			zeros = block.data[i] ? 0 : zeros + 1;
		}
	}
	if (zeros)
		buf_printf(&listing, "<%ju>", zeros);
}

/* Ends the archive, and returns "v/ 1a/ 2file=content 1link>target", or the error. */
static const char *imported_tree(void)
{
	struct manifest_reader r;
	struct manifest_entry e;

	tar_write_end(&archive);
	if (import_split(archive.len, archive.len) < 0)
		return why.text;
	buf_reset(&listing);
	for (r = read_imported(); manifest_next(&r, &e) == 1;) {
		uint64_t mode = e.numbers[ENTRY_MODE];

		if (listing.len)
			buf_printf(&listing, " %ju", e.numbers[ENTRY_DEPTH]);
		buf_printf(&listing, "%.*s%c", SLICE_ARGS(e.name),
			   S_ISDIR(mode) ? '/' :
			   S_ISREG(mode) ? '=' :
					   '>');
		if (S_ISREG(mode))
			list_content(&e);
		else
			buf_add_slice(&listing, e.data);
		if (e.numbers[ENTRY_LINKS] > 1)
			buf_printf(&listing, "#%ju", e.numbers[ENTRY_INODE]);
	}
	return r.rest.len ? "invalid manifest" : buf_str(&listing);
}

static struct manifest_entry imported_entry(int index)
{
	struct manifest_reader r = read_imported();
	struct manifest_entry e = { 0 };

	while (index-- >= 0)
		(void)manifest_next(&r, &e);
	return e;
}

static const char *import_one(enum tar_kind kind, const char *path, const char *content)
{
	begin_tar_test();
	add_to_tar(kind, path, content);
	return imported_tree();
}

static const char *repeat_text(const char *part, int n)
{
	const char *text = "";

	while (n--)
		text = arena_printf(&arena, "%s%s", text, part);
	return text;
}

#define CHECK_SAYS(said, part) CHECK_STR(strstr(said, part) ? (part) : why.text, part)

TEST(entries_come_in_any_order_and_missing_folders_are_implied)
{
	begin_tar_test();
	add_to_tar(TAR_FILE, "a/b/c", "deep");
	add_to_tar(TAR_FILE, "./a.txt", "beside");
	add_to_tar(TAR_FIFO, "a//./p", "");
	add_to_tar(TAR_FOLDER, "a/", "");
	add_to_tar(TAR_SYMLINK, "out", "../../etc");
	CHECK_STR(imported_tree(), "v/ 1a/ 2b/ 3c=deep 2p> 1a.txt=beside 1out>../../etc");
	CHECK_INT(imported_entry(0).numbers[ENTRY_MODE], S_IFDIR | 0750);
	CHECK_INT(imported_entry(0).numbers[ENTRY_UID], 70);
	CHECK_INT(imported_entry(1).numbers[ENTRY_UID], 7);
	CHECK_INT(imported_entry(2).numbers[ENTRY_GID], 71);
}

TEST(the_last_entry_of_a_name_counts_and_a_hard_link_keeps_what_it_saw)
{
	begin_tar_test();
	add_to_tar(TAR_HARD_LINK, "early", "./late");
	add_to_tar(TAR_FILE, "f", "old");
	add_to_tar(TAR_HARD_LINK, "f", "f");
	add_to_tar(TAR_HARD_LINK, "g", "f");
	add_to_tar(TAR_FILE, "f", "new");
	add_to_tar(TAR_FILE, "late", "x");
	CHECK_STR(imported_tree(), "v/ 1early=x#2 1f=new 1g=old 1late=x#2");
}

TEST(a_link_is_removed_before_a_file_or_a_folder_takes_its_name)
{
	begin_tar_test();
	add_to_tar(TAR_SYMLINK, "d", "/etc");
	add_to_tar(TAR_SYMLINK, "f", "/etc/passwd");
	add_to_tar(TAR_HARD_LINK, "g", "f");
	add_to_tar(TAR_FOLDER, "d", "");
	add_to_tar(TAR_FILE, "d/passwd", "x");
	add_to_tar(TAR_FILE, "f", "y");
	add_to_tar(TAR_HARD_LINK, "g", "late");
	add_to_tar(TAR_HARD_LINK, "late", "later");
	add_to_tar(TAR_FILE, "later", "z");
	CHECK_STR(imported_tree(), "v/ 1d/ 2passwd=x 1f=y 1g=z#5 1late=z#5 1later=z#5");
}

TEST(no_name_or_hard_link_leaves_the_volume)
{
	CHECK_SAYS(import_one(TAR_FILE, "../x", ""), "'..'");
	CHECK_SAYS(import_one(TAR_FOLDER, "a/../../x", ""), "'..'");
	CHECK_SAYS(import_one(TAR_FILE, "/etc/passwd", ""), "absolute");
	CHECK_SAYS(import_one(TAR_HARD_LINK, "x", "/etc/passwd"), "absolute");
	CHECK_SAYS(import_one(TAR_HARD_LINK, "x", "../y"), "'..'");
	CHECK_SAYS(import_one(TAR_HARD_LINK, "x", "y"), "target is missing");
	CHECK_SAYS(import_one(TAR_HARD_LINK, "x", "x"), "target is missing");
	CHECK_SAYS(import_one(TAR_HARD_LINK, "x", "."), "cannot point to a folder");
	CHECK_SAYS(import_one(TAR_SYMLINK, ".", "/"), "must be a folder");
	CHECK_SAYS(import_one(TAR_SYMLINK, "x", ""), "empty or too long");
}

TEST(nothing_lies_below_a_symbolic_link_in_either_order)
{
	begin_tar_test();
	add_to_tar(TAR_SYMLINK, "l", "/etc");
	add_to_tar(TAR_FILE, "l/d/passwd", "x");
	CHECK_SAYS(imported_tree(), "its parent is a link");
	begin_tar_test();
	add_to_tar(TAR_FILE, "l/passwd", "x");
	add_to_tar(TAR_SYMLINK, "l", "/etc");
	CHECK_SAYS(imported_tree(), "also that of a folder");
}

TEST(names_and_files_beyond_the_limits_of_a_copy_are_refused)
{
	const char *const cases[][2] = { { "n", "name is too long" }, { "d/", "too deep" } };

	for (int i = 0; i < 2; i++) {
		int most = i ? MANIFEST_DEPTH_MAX - 1 : 255;

		begin_tar_test();
		add_to_tar(TAR_FOLDER, repeat_text(cases[i][0], most), "");
		CHECK_SAYS(imported_tree(), "v/ 1");
		buf_reset(&archive);
		add_to_tar(TAR_FOLDER, repeat_text(cases[i][0], most + 1), "");
		CHECK_SAYS(imported_tree(), cases[i][1]);
	}
	buf_reset(&archive);
	add_to_tar(TAR_FILE, repeat_text(arena_printf(&arena, "%s/", repeat_text("n", 200)), 18),
		   "");
	CHECK_SAYS(imported_tree(), "too long");
	buf_reset(&archive);
	add_records("size=9223372036854775807");
	add_to_tar(TAR_FILE, "f", "");
	CHECK_SAYS(imported_tree(), "more files or data");
}

TEST(stripping_makes_a_folder_the_volume_and_loses_no_file)
{
	begin_tar_test();
	add_to_tar(TAR_FOLDER, "var/", "");
	add_to_tar(TAR_FOLDER, "var/data/", "");
	add_to_tar(TAR_FILE, "var/data/f", "x");
	add_to_tar(TAR_HARD_LINK, "var/data/g", "var/data/f");
	tar_write_end(&archive);
	CHECK_INT(import_split(archive.len, 0), 0);
	CHECK_STR(buf_str(&listing), "var");
	strip = 2;
	CHECK_STR(imported_tree(), "v/ 1f=x#2 1g=x#2");
	CHECK_INT(imported_entry(0).numbers[ENTRY_UID], 7);
	strip = 3;
	CHECK_SAYS(imported_tree(), "leaves it no name");
}

TEST(an_archive_that_is_cut_anywhere_before_its_end_marker_is_refused)
{
	size_t whole;

	begin_tar_test();
	add_to_tar(TAR_FILE, "a", "first");
	add_to_tar(TAR_FILE, repeat_text("long", 30), "second");
	whole = archive.len + TAR_BLOCK;
	tar_write_end(&archive);
	for (size_t len = 0; len < whole; len++)
		CHECK_INT(import_split(len, len), ERR_CORRUPT);
	CHECK_SAYS(why.text, "truncated");
	CHECK_INT(import_split(whole, whole), 0);
}

TEST(a_foreign_file_is_refused_with_the_way_to_unpack_it)
{
	static const char *const cases[][2] = {
		{ "\x1f\x8b\x08", "'gzip -dc'" }, { "\x28\xb5\x2f\xfd", "'zstd -dc'" },
		{ "\3757zXZ", "'xz -dc'" },	  { "BZh9", "'bzip2 -dc'" },
		{ "PK\3\4", "zip file" },	  { "\xff\xfe.", "PowerShell" },
		{ "CREATE TABLE", "not a tar" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin_tar_test();
		buf_add_str(&archive, cases[i][0]);
		CHECK(import_split(archive.len, 1) < 0);
		CHECK_SAYS(why.text, cases[i][1]);
		CHECK_SAYS(imported_tree(), cases[i][1]);
	}
	begin_tar_test();
	CHECK_SAYS(imported_tree(), "no entries");
}

TEST(damage_and_data_after_the_end_are_refused)
{
	begin_tar_test();
	add_to_tar(TAR_FILE, "a", "");
	add_to_tar(TAR_FILE, "b", "");
	archive.data[TAR_BLOCK] = 'c';
	CHECK_SAYS(imported_tree(), "wrong checksum");
	archive.data[TAR_BLOCK] = 'b';
	add_to_tar(TAR_FILE, "c", "");
	CHECK_SAYS(imported_tree(), "follows the archive's end");
	begin_tar_test();
	add_typed('x', "pax", "99 path=x\n");
	add_to_tar(TAR_FILE, "a", "");
	CHECK_SAYS(imported_tree(), "wrong length");
	begin_tar_test();
	add_typed('M', "continued", "");
	CHECK_SAYS(imported_tree(), "unsupported type 'M'");
	patch_header(0, SIZE_AT, SLICE("00010000000"));
	patch_header(0, TYPE_AT, SLICE("L"));
	CHECK_SAYS(imported_tree(), "KB of names");
}

static void add_sparse_file(const char *map, const char *data)
{
	size_t at;

	add_records("GNU.sparse.major=1|GNU.sparse.minor=0|GNU.sparse.name=holes|"
		    "GNU.sparse.realsize=1000000");
	at = archive.len + TAR_BLOCK;
	add_to_tar(TAR_FILE, "GNUSparseFile.0/holes",
		   arena_printf(&arena, "%-*s%s", TAR_BLOCK, map, data));
	memset(archive.data + at + strlen(map), 0, TAR_BLOCK - strlen(map));
}

TEST(the_holes_of_a_sparse_file_are_zeros_and_not_written)
{
	begin_tar_test();
	add_sparse_file("2\n10\n2\n900000\n3\n", "abcde");
	CHECK_STR(imported_tree(), "v/ 1holes=<10>ab<899988>cde<99997>");
	CHECK_INT(stored_count, 2);
	begin_tar_test();
	add_sparse_file("2\n10\n2\n11\n3\n", "abcde");
	CHECK_SAYS(imported_tree(), "invalid map");
	begin_tar_test();
	add_sparse_file("1\n999999\n5\n", "abcde");
	CHECK_SAYS(imported_tree(), "invalid map");
}

TEST(the_place_of_a_split_makes_no_difference)
{
	struct slice whole;

	begin_tar_test();
	add_typed('L', "././@LongLink", repeat_text("gnu/", 40));
	add_to_tar(TAR_FOLDER, "short", "");
	add_typed('g', "global", "9 uid=33\n");
	add_records("mtime=-1.25|SCHILY.xattr.user.a%3Db=c");
	add_to_tar(TAR_FILE, "f", repeat_text("data", 200));
	CHECK_SAYS(imported_tree(), " 40gnu/");
	CHECK_INT(imported_entry(1).numbers[ENTRY_UID], 33);
	CHECK_INT(imported_entry(1).numbers[ENTRY_MTIME_S], -2);
	CHECK_INT(imported_entry(1).numbers[ENTRY_MTIME_NS], 750000000);
	CHECK(slice_is(imported_entry(1).attributes, "\10user.a=b\1c"));
	whole = arena_copy(&arena, buf_slice(&manifest));
	for (size_t split = 0; split < archive.len; split++) {
		CHECK_INT(import_split(archive.len, split), 0);
		CHECK(slice_equal(buf_slice(&manifest), whole));
	}
}

TEST(the_text_of_an_acl_becomes_the_attribute_of_linux)
{
	static const char wanted[] = "\27system.posix_acl_access\54\2\0\0\0"
				     "\1\0\6\0\377\377\377\377\2\0\7\0\350\3\0\0"
				     "\4\0\4\0\377\377\377\377\20\0\7\0\377\377\377\377"
				     "\40\0\0\0\377\377\377\377";

	begin_tar_test();
	add_records(
		"SCHILY.acl.access=user::rw-,group::r--,other::---,user:ann:rwx:1000,mask::rwx");
	add_to_tar(TAR_FILE, "f", "");
	CHECK_STR(imported_tree(), "v/ 1f=");
	CHECK(slice_equal(imported_entry(1).attributes, SLICE(wanted)));
	CHECK_INT(imported_entry(1).numbers[ENTRY_MODE], S_IFREG | 0670);
	begin_tar_test();
	add_records("SCHILY.acl.access=user::rw-\nuser:ann:rwx\n");
	add_to_tar(TAR_FILE, "f", "");
	CHECK_SAYS(imported_tree(), "--xattrs");
}

TEST(devices_and_the_attributes_of_a_host_are_omitted_and_counted)
{
	begin_tar_test();
	add_typed('3', "null", "");
	add_records("SCHILY.xattr.security.selinux=x|LIBARCHIVE.xattr.user.k=dg");
	add_to_tar(TAR_FILE, "f", "");
	CHECK_STR(imported_tree(), "v/ 1f=");
	CHECK(slice_is(imported_entry(1).attributes, "\6user.k\1v"));
	CHECK_INT(tree.devices, 1);
	CHECK_INT(tree.attributes, 1);
}

static void export_imported(void)
{
	struct manifest_reader r = read_imported();
	struct manifest_entry e;
	struct tar_walk walk;

	buf_reset(&archive);
	tar_walk_init(&walk);
	while (manifest_next(&r, &e) == 1) {
		if (!tar_walk_next(&walk, &e, &archive))
			continue;
		for (size_t at = 0; at < e.data.len; at += SHA256_LEN)
			buf_add_slice(&archive, block_of(&e, at));
		tar_write_padding(&archive, e.numbers[ENTRY_SIZE]);
	}
	tar_walk_done(&walk);
}

TEST(an_export_imports_as_the_same_manifest_with_names_of_every_length)
{
	struct slice first;

	begin_tar_test();
	add_to_tar(TAR_FOLDER, "./", "");
	add_records("uid=4000000000|mtime=99999999999.000000001|SCHILY.xattr.user.%25=\n=");
	add_to_tar(TAR_FILE, "a", repeat_text(repeat_text("x", 1000), 300));
	add_to_tar(TAR_HARD_LINK, "b", "a");
	add_records("mtime=-0.5");
	add_to_tar(TAR_FOLDER, repeat_text("d", 120), "");
	for (int n = 1; n < 256; n++)
		add_to_tar(TAR_SYMLINK,
			   arena_printf(&arena, "%s/%s", repeat_text("d", 120),
					repeat_text("\xe9", n)),
			   repeat_text("\n", n + 860));
	CHECK_SAYS(imported_tree(), "v/ 1a=xxx");
	first = arena_copy(&arena, buf_slice(&manifest));
	export_imported();
	CHECK_SAYS(imported_tree(), "v/ 1a=xxx");
	CHECK(slice_equal(buf_slice(&manifest), first));
}

TEST(a_size_beyond_the_header_is_a_pax_record)
{
	const struct tar_entry e = { .path = SLICE("big"), .size = UINT64_C(8) << 30 };

	begin_tar_test();
	tar_write_head(&archive, &e);
	CHECK_INT(archive.len, 3 * TAR_BLOCK);
	CHECK_STR(archive.data + TAR_BLOCK, "19 size=8589934592\n");
	CHECK_STR(archive.data + (size_t)2 * TAR_BLOCK + SIZE_AT, "00000000000");
	CHECK_STR(archive.data + (size_t)2 * TAR_BLOCK + 257, "ustar");
}

static const char *import_one_file(enum tar_tree_kind kind, const char *name, const char *folder)
{
	begin_tar_test();
	tree_kind = kind;
	if (folder)
		add_to_tar(TAR_FOLDER, folder, "");
	add_to_tar(TAR_FILE, name, "rows");
	return imported_tree();
}

TEST(a_single_file_takes_an_archive_with_one_file_of_any_name)
{
	CHECK_STR(import_one_file(TAR_TREE_FILE, "other", "./"), "/srv/db=rows");
	CHECK(strstr(import_one_file(TAR_TREE_FILE, "db", "logs/"), "exactly one file"));
}

TEST(a_missing_path_becomes_a_file_only_by_an_archive_that_is_like_its_export)
{
	CHECK_STR(import_one_file(TAR_TREE_EITHER, "db", NULL), "/srv/db=rows");
	CHECK_STR(import_one_file(TAR_TREE_EITHER, "./db", "./"), "/srv/db/ 1db=rows");
	CHECK_STR(import_one_file(TAR_TREE_EITHER, "other", NULL), "/srv/db/ 1other=rows");
}
