/* Implements golden.h. No function here replaces a golden file. */
#include "golden.h"
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "codec/frames.h"
#include "crypt/sha256.h"
#include "scratch.h"
#include "unit.h"

enum { SHOWN_BYTES = 40 };

struct slice golden_read_path(const char *path)
{
	size_t n = 0;
	char *bytes = scratch_read(path, &n), *ended = calloc(1, n + 1);
	struct slice kept = { "", 0 };

	if (unit_check(bytes && ended, path, __FILE__, __LINE__) && bytes && ended) {
		memcpy(ended, bytes, n);
		kept = (struct slice){ unit_guard(ended, n + 1), n };
	}
	free(bytes);
	free(ended);
	return kept;
}

struct slice golden_read(const char *name)
{
	return golden_read_path(scratch_file("tests/golden", name));
}

struct slice golden_keep(const char *name, struct slice bytes)
{
	const char *path = scratch_file("tests/golden", name);
	int fd = getenv("GOLDEN_NEW") ? open(path, O_WRONLY | O_CREAT | O_EXCL, 0644) : -1;

	if (fd >= 0) {
		(void)!write(fd, bytes.data, bytes.len); /* the caller compares the file */
		close(fd);
	}
	if (access(path, F_OK) < 0)
		printf("%s is missing. Give a new message a level, or a changed one a new protocol "
		       "number and folder. Then GOLDEN_NEW=1 creates the file.\n",
		       path);
	return golden_read(name);
}

static void show_around(const char *label, struct slice bytes, size_t at)
{
	printf("  %s (%zu bytes): ", label, bytes.len);
	for (size_t i = at < SHOWN_BYTES ? 0 : at - SHOWN_BYTES;
	     i < bytes.len && i < at + SHOWN_BYTES; i++) {
		unsigned char c = (unsigned char)bytes.data[i];

		printf(c >= ' ' && c <= '~' ? "%c" : "\\x%02x", c);
	}
	printf("\n");
}

void golden_compare(const char *what, struct slice golden, struct slice today)
{
	size_t at = 0;

	if (slice_equal(golden, today))
		return;
	while (at < golden.len && at < today.len && golden.data[at] == today.data[at])
		at++;
	printf("%s differs from byte %zu on. Released bytes never change: give the change a new "
	       "number or level, and add a golden file beside the old one (" GOLDEN "README.md).\n",
	       what, at);
	show_around("golden", golden, at);
	show_around("today ", today, at);
	CHECK(slice_equal(golden, today));
}

struct slice golden_replace(struct arena *a, struct slice text, const char *old, const char *now)
{
	const char *done = "", *rest = arena_str(a, text);

	for (const char *at = strstr(rest, old); at; at = strstr(rest, old)) {
		done = arena_printf(a, "%s%.*s%s", done, (int)(at - rest), rest, now);
		rest = at + strlen(old);
	}
	return slice_of(arena_printf(a, "%s%s", done, rest));
}

void golden_compare_assignments(struct arena *a, struct slice golden, struct slice today)
{
	static const char dropped[] = ",\"LendsImages\":true,\"WantsHoldings\":true";

	golden_compare("the stored assignments", golden_replace(a, golden, dropped, ""), today);
}

struct slice golden_check(const char *name, struct slice bytes)
{
	struct slice golden = golden_keep(name, bytes);

	if (golden.len)
		golden_compare(name, golden, bytes);
	else
		(void)unit_check(false, name, __FILE__, __LINE__);
	return golden;
}

static const char *name_in_protocol(const char *protocol, int number, const char *message)
{
	static char name[SCRATCH_PATH];

	(void)snprintf(name, sizeof(name), "%s-%d/%s", protocol, number, message);
	return name;
}

const char *golden_of_managers(const char *message)
{
	return name_in_protocol("managers", HELLO_VERSION, message);
}

const char *golden_of_agents(const char *message)
{
	return name_in_protocol("agents", AGENT_VERSION, message);
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Lists all that is in the folder, sorted. A folder's path ends with a slash. */
static void list_tree(const char *folder, glob_t *found)
{
	static const char *const patterns[] = { "*", "*/*", "*/*/*", "*/*/*/*", "*/*/*/*/*" };

	*found = (glob_t){ 0 };
	for (size_t i = 0; i < sizeof(patterns) / sizeof(*patterns); i++)
		(void)glob(scratch_file(folder, patterns[i]), GLOB_MARK | (i ? GLOB_APPEND : 0),
			   NULL, found); /* most patterns match nothing */
	CHECK(found->gl_pathc > 0);
	qsort((void *)found->gl_pathv, found->gl_pathc, sizeof(char *), compare_paths);
}

static bool is_folder_path(const char *path)
{
	return path[strlen(path) - 1] == '/';
}

void golden_copy(const char *name, const char *to)
{
	char from[SCRATCH_PATH];
	glob_t found;

	(void)snprintf(from, sizeof(from), GOLDEN "%s", name);
	list_tree(from, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *path = found.gl_pathv[i], *rest = path + strlen(from) + 1;
		struct slice bytes;

		if (is_folder_path(path)) {
			/* a failure shows when its files are written */
			(void)mkdir(scratch_file(to, rest), 0700);
			continue;
		}
		bytes = golden_read_path(path);
		scratch_write(scratch_file(to, rest), bytes.data, bytes.len);
	}
	globfree(&found);
}

const char *golden_sums(struct arena *a, const char *folder)
{
	const char *lines = "";
	glob_t found;

	list_tree(folder, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		uint8_t hash[SHA256_LEN];
		char hex[SHA256_HEX];

		if (is_folder_path(found.gl_pathv[i]))
			continue;
		sha256(golden_read_path(found.gl_pathv[i]), hash);
		sha256_hex(hash, hex);
		lines = arena_printf(a, "%s%s  %s\n", lines, hex,
				     found.gl_pathv[i] + strlen(folder) + 1);
	}
	globfree(&found);
	return lines;
}
