/* The records that a node keeps of image pulls. tests/lab/cluster/test_small_machine.sh cuts the
 * power of a machine. */
#include <stdlib.h>
#include "applets/daemon/working/flush.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/lib/engine/images/image_flush.h"
#include "io/file.h"
#include "unit.h"

static struct arena arena;
static struct flush_folders folders;
static unsigned boots;

static void boot_host(void)
{
	folders.run = arena_printf(&arena, "%s/run%u", folders.engine, ++boots);
	CHECK_INT(file_mkdirs(folders.run, 0700, NULL), 0);
}

static void remove_host(void)
{
	job_remove_tree(folders.engine);
	arena_done(&arena);
}

static void make_host(void)
{
	arena_init(&arena);
	folders.engine = mkdtemp(arena_str(&arena, SLICE("/tmp/swarmbox-flush-XXXXXX")));
	CHECK(folders.engine);
	unit_after_test(remove_host);
	folders.copies = arena_printf(&arena, "%s/copies", folders.engine);
	boot_host();
}

static const char *post_step(int step, const char *name)
{
	const char *body = arena_printf(&arena, "{\"Step\":%d,\"Name\":\"%s\"}", step, name);
	struct errmsg msg;
	struct buf out;

	buf_init(&out, FILE_PATH_MAX);
	const int err = flush_answer(&folders, slice_of(body), &out, &msg);
	const char *answer = arena_str(&arena, err < 0 ? slice_of(msg.text) : buf_slice(&out));

	buf_done(&out);
	return answer;
}

#define TORN(name) "{\"Torn\":\"" name "\"}"

TEST(a_pull_that_a_boot_interrupts_is_torn_until_its_repository_is_pulled)
{
	make_host();
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "web:1"), TORN(""));
	boot_host();
	CHECK_STR(post_step(IMAGE_FLUSH_LOOK, "web:1"), TORN("web:1"));
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "db:1"), TORN(""));
	CHECK_STR(post_step(IMAGE_FLUSH_PULLED, "db:1"), TORN(""));
	CHECK_STR(post_step(IMAGE_FLUSH_RELEASE, folders.engine), TORN(""));
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "web:2"), TORN("web:1"));
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "web:2"), TORN("web:1"));
	CHECK_STR(post_step(IMAGE_FLUSH_PULLED, "web:2"), TORN(""));
	boot_host();
	CHECK_STR(post_step(IMAGE_FLUSH_LOOK, "web:1"), TORN(""));
	CHECK_STR(post_step(IMAGE_FLUSH_LOOK, "db:1"), TORN(""));
}

TEST(a_pull_that_only_its_client_has_left_is_not_torn)
{
	make_host();
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "web:1"), TORN(""));
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "web:1"), TORN(""));
}

TEST(an_orderly_stop_ends_a_left_pull_but_keeps_a_torn_one)
{
	make_host();
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "db:1"), TORN(""));
	boot_host();
	CHECK_STR(post_step(IMAGE_FLUSH_PULLING, "web:1"), TORN(""));
	flush_at_exit(&arena, &folders);
	boot_host();
	CHECK_STR(post_step(IMAGE_FLUSH_LOOK, "web:1"), TORN(""));
	CHECK_STR(post_step(IMAGE_FLUSH_LOOK, "db:1"), TORN("db:1"));
}

TEST(a_flush_refuses_an_unknown_step)
{
	make_host();
	CHECK_STR(post_step(-1, ""), "the request has no valid step");
	CHECK_STR(post_step(IMAGE_FLUSH_RELEASE + 1, ""), "the request has no valid step");
}
