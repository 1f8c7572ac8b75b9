/* How the jobs handle a user's folder. Each case is a process in an empty folder. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/stored_copies.h"
#include "applets/daemon/transfer/job_run.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "quotes.h"
#include "scratch.h"
#include "applets/lib/model/volume.h"
#include "unit.h"

#define REQUIRE(expr) ((expr) ? (void)0 : job_fail(ERR_INVALID, "line %d: " #expr, __LINE__))

static struct job_run tested; /* in the process of a job */
static struct transfer order = { .action = TRANSFER_REMOVE, .generation = 7 };

/* Runs the case in a process, and returns the job's error code. `run` receives a link to the folder
 * "v". */
static int run_folder_case(void (*run)(const char *place))
{
	char folder[SCRATCH_PATH];
	int status = -1;

	scratch_make(folder);
	pid_t pid = fflush(stdout) == 0 ? fork() : -1;

	if (pid == 0) {
		tested.job = (struct job){ .order.what = &order,
					   .folder = folder,
					   .frozen_link = "frozen" };
		job_run_init(&tested);
		const char *place = arena_printf(&tested.job.arena, "%s/_data", folder);

		REQUIRE(chdir(folder) == 0 && mkdir("v", 0755) == 0 && symlink("v", place) == 0);
		marks_follow_link(&tested.volumes, place);
		run(place);
		_exit(0);
	}
	(void)waitpid(pid, &status, 0);
	scratch_remove(folder);
	return WIFEXITED(status) ? -WEXITSTATUS(status) : 1;
}

static void interrupt_linked_exchange(const char *place)
{
	const uint64_t identity = marks_identify(&tested.volumes, place);

	scratch_write("_data.next", "\1", 1);
	REQUIRE(rename("v", "v.swarmbox-old") == 0 &&
		marks_identify(&tested.volumes, place) == identity);
	REQUIRE(mkdir("v", 0755) == 0 && marks_identify(&tested.volumes, place) == identity);
	REQUIRE(marks_settle(&tested.volumes, place) &&
		marks_identify(&tested.volumes, place) == identity);
}

TEST(a_linked_folder_keeps_its_identity_until_its_exchange_is_decided)
{
	CHECK_INT(run_folder_case(interrupt_linked_exchange), 0);
}

TEST(a_folder_in_memory_may_be_made_again_as_at_a_boot)
{
	char before[] = "/dev/shm/swarmbox-XXXXXX", after[] = "/dev/shm/swarmbox-XXXXXX";
	struct job job = { 0 };
	struct job_volumes volumes = { .job = &job };

	arena_init(&job.arena);
	CHECK(mkdtemp(before) && mkdtemp(after));
	const int is_same = marks_identify(&volumes, before) == marks_identify(&volumes, after);

	CHECK(rmdir(before) == 0 && rmdir(after) == 0);
	CHECK(is_same);
	CHECK_INT(marks_identify(&volumes, before), LINEAGE_NO_FOLDER);
	arena_done(&job.arena);
}

static void list_neighbours(const char *place)
{
	REQUIRE(mkdir("v.before-upgrade", 0755) == 0 && mkdir("v.before-2026-01-01", 0755) == 0);
	REQUIRE(marks_displaced(&tested.volumes, place, VOLUME_DISPLACED_MAX).count == 0);
	REQUIRE(mkdir("v.before-7", 0755) == 0 && mkdir("v.undone-7.2", 0755) == 0);
	REQUIRE(marks_displaced(&tested.volumes, place, VOLUME_DISPLACED_MAX).count == 2);
}

TEST(the_users_own_backups_are_not_listed_as_displaced)
{
	CHECK_INT(run_folder_case(list_neighbours), 0);
}

static void judge_binds(const char *place)
{
	const char *text =
		quotes(&tested.job.arena, "{'Mounts':[{'Type':'tmpfs','Destination':'/t'},"
					  "{'Source':'/srv/shop/db','Destination':'/data'}]}");
	const struct json *c = NULL;

	(void)place;
	REQUIRE(json_parse(&tested.job.arena, slice_of(text), &c, NULL) == 0);
	REQUIRE(volume_users_binds(&tested.job, c, "/srv/shop/db") &&
		volume_users_binds(&tested.job, c, "/srv/shop"));
	REQUIRE(!volume_users_binds(&tested.job, c, "/data") &&
		!volume_users_binds(&tested.job, c, "/srv/sh"));
	REQUIRE(!volume_users_binds(&tested.job, c, "shop:/srv/shop"));
}

TEST(a_container_uses_a_folder_by_the_source_of_a_bind_and_not_by_its_target)
{
	CHECK_INT(run_folder_case(judge_binds), 0);
}

static void shelve_copy(const char *slot, const char *volume, uint64_t generation)
{
	struct buf b;

	buf_init(&b, MANIFEST_MAX);
	buf_add_uint(&b, MANIFEST_HEAD, generation);
	manifest_add(&b, &(struct manifest_entry){ { 0, S_IFDIR }, .name = SLICE("first") });
	manifest_add(&b, &(struct manifest_entry){ { 0, S_IFDIR }, .name = slice_of(volume) });
	REQUIRE(mkdir(slot, 0700) == 0);
	manifest_file_write(open(slot, O_RDONLY), STORED_COPY, buf_slice(&b));
	buf_done(&b);
}

static void free_shelved_copies(const char *place)
{
	(void)place;
	shelve_copy("gone", "data", 7);
	shelve_copy("stays-needed", "data", 7);
	shelve_copy("stays-newer", "data", 8);
	shelve_copy("stays-other", "other", 7);
	order.as.remove.kept_slots =
		strings_with(&tested.job.arena, &order.as.remove.kept_slots, "stays-needed");
	stored_copies_free(&tested.job, "data");
	REQUIRE(access("gone", F_OK) < 0 && scratch_count(".", "stays", NULL) == 3);
}

TEST(a_removal_frees_only_the_copies_of_its_volume_that_nothing_needs)
{
	CHECK_INT(run_folder_case(free_shelved_copies), 0);
}
