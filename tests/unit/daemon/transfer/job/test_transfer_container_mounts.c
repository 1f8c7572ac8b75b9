/* How the jobs handle a container's mount on its bind, and a missing path. Each case is a process
 * with its own mounts, so it runs only for root. */
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job_run.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "io/file.h"
#include "io/sandbox.h"
#include "io/sock.h"
#include "applets/lib/model/volume.h"
#include "scratch.h"
#include "unit.h"

#define REQUIRE(expr) ((expr) ? (void)0 : job_fail(ERR_INVALID, "line %d: " #expr, __LINE__))

enum { SETTLED_MS = 3100 }; /* the time after which a replacement is considered finished */

static struct job_run tested; /* in the process of a job */
static struct transfer order = { .action = TRANSFER_SEND, .generation = 7 };
static const char *bound; /* the absolute path of "v" */

static void mount_with_file(const char *path)
{
	REQUIRE(mount("test", path, "tmpfs", 0, NULL) == 0);
	scratch_write(arena_printf(&tested.job.arena, "%s/guest", path), "1", 1);
}

/* Runs the case in a process with its own mounts, and returns the job's error code. */
static int run_mount_case(void (*run)(void))
{
	char folder[SCRATCH_PATH];
	int status = -1;

	scratch_make(folder);
	const pid_t pid = fflush(stdout) == 0 ? fork() : -1;

	if (pid == 0) {
		if (unshare(CLONE_NEWNS) < 0 || mount("", "/", "", MS_REC | MS_PRIVATE, NULL) < 0)
			_exit(0);
		tested.job = (struct job){ .order.what = &order, .frozen_link = "frozen" };
		job_run_init(&tested);
		tested.job.folder = arena_printf(&tested.job.arena, "%s/copies", folder);
		/* Work in /mnt, because the jobs assume that each boot empties a path below
		 * /tmp. */
		REQUIRE(mount(folder, "/mnt", "", MS_BIND, NULL) == 0);
		REQUIRE(chdir("/mnt") == 0 && mkdir("v", 0755) == 0);
		bound = file_resolve(&tested.job.arena, "v");
		folders_begin(&tested.volumes);
		run();
		_exit(0);
	}
	(void)waitpid(pid, &status, 0);
	scratch_remove(folder);
	return WIFEXITED(status) ? -WEXITSTATUS(status) : 1;
}

/* Acts as if a container starts that will mount something on the bound folder. Returns the folder's
 * identity. */
static uint64_t start_mounter(void)
{
	const struct job_volume v = folders_find(&tested.volumes, bound);

	folders_note_disk(&tested.volumes, bound);
	container_mounts_expect(&tested.job, bound, v.identity);
	container_mounts_begin(&tested.job);
	return v.identity;
}

static void cover_folder(void)
{
	const uint64_t identity = start_mounter();

	REQUIRE(mount("test", "v", "ramfs", 0, NULL) == 0);
	REQUIRE(folders_find(&tested.volumes, bound).identity == identity);
	REQUIRE(!folders_is_off_disk(&tested.volumes, bound));
	REQUIRE(start_mounter() == identity); /* the mount has outlasted its container */
	REQUIRE(folders_find(&tested.volumes, bound).identity == identity);
	REQUIRE(umount("v") == 0 && !folders_find(&tested.volumes, bound).is_covered);
	REQUIRE(!folders_is_off_disk(&tested.volumes, bound));
}

TEST(a_folder_keeps_its_identity_under_a_containers_mount)
{
	CHECK_INT(run_mount_case(cover_folder), 0);
}

static void exchange_disk(void)
{
	REQUIRE(mkdir("disk", 0755) == 0 && mount("disk", "v", "", MS_BIND, NULL) == 0);
	const uint64_t identity = start_mounter();

	REQUIRE(umount("v") == 0 && folders_is_off_disk(&tested.volumes, bound));
	REQUIRE(mount("test", "v", "ramfs", 0, NULL) == 0);
	REQUIRE(folders_find(&tested.volumes, bound).identity != identity);
}

TEST(a_mount_in_the_place_of_a_vanished_disk_is_no_containers)
{
	CHECK_INT(run_mount_case(exchange_disk), 0);
}

/* Mounts disks after the container's start. proc stands for every file system type that is neither
 * FUSE nor in memory. */
static void mount_late_disks(void)
{
	const uint64_t identity = start_mounter();

	REQUIRE(mkdir("v/nas", 0755) == 0 && mount("test", "v/nas", "proc", 0, NULL) == 0);
	REQUIRE(!container_mounts_list(&tested.job).count);
	REQUIRE(!folders_find(&tested.volumes, "/mnt/v/nas/sys").is_covered);
	REQUIRE(mount("test", "v", "proc", 0, NULL) == 0);
	REQUIRE(folders_find(&tested.volumes, bound).identity == identity);
	REQUIRE(container_mounts_find(&tested.job, AT_FDCWD, bound)->may_be_disk);
}

TEST(a_later_disk_is_the_hosts_unless_it_lies_directly_on_the_bind)
{
	CHECK_INT(run_mount_case(mount_late_disks), 0);
}

/* Returns the names in a new copy, with a blank before each. */
static const char *copy_names(struct slice *manifest)
{
	struct arena *a = &tested.job.arena;
	const char *names = "";
	struct manifest_entry e;

	*manifest = arena_copy(
		a, capture_with(&tested.capture, *manifest, &(struct capture_pause){ 0 }));
	for (struct manifest_reader r = blocks_reader(*manifest); blocks_next(&r, &e);)
		names = arena_printf(a, "%s %.*s", names, SLICE_ARGS(e.name));
	return names;
}

static void copy_around_mounts(void)
{
	static const char *name = "data";
	static struct job_volume volume = { .root = "./v" };

	order.volumes = (struct strings){ &name, 1 };
	tested.volumes.items = &volume;
	REQUIRE(mkdir("v/host", 0755) == 0 && mount("test", "v/host", "tmpfs", 0, NULL) == 0);
	REQUIRE(mkdir("v/host/a b", 0755) == 0);
	scratch_write("v/host/a b/hidden", "1", 1);
	(void)start_mounter();
	struct slice manifest = blocks_open(&tested.blocks);

	mount_with_file("v/host/a b");
	REQUIRE(strcmp(copy_names(&manifest), " data host a b") == 0);
	const uint64_t bytes = *measure_folder(&tested.job, "v");

	scratch_write("v/host/a b/more", "1", 1);
	REQUIRE(*measure_folder(&tested.job, "v") == bytes);
	REQUIRE(umount("v/host/a b") == 0);
	REQUIRE(strcmp(copy_names(&manifest), " data host a b hidden") == 0);
	mount_with_file("v/host/a b");
	REQUIRE(strcmp(copy_names(&manifest), " data host a b hidden") == 0);
	mount_with_file("v");
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE);
	REQUIRE(strcmp(copy_names(&manifest), " data host a b hidden") == 0);
}

TEST(a_copy_omits_a_containers_mount_and_keeps_what_that_hides)
{
	CHECK_INT(run_mount_case(copy_around_mounts), 0);
}

/* Starts a mock engine that answers one request with these containers. */
static void start_listing_engine(const char *containers)
{
	(void)unlink("/mnt/engine"); /* the socket of an earlier call */
	const int listener = sock_listen_unix("/mnt/engine", 0600, NULL);
	char request[4096];

	REQUIRE(listener >= 0 && fcntl(listener, F_SETFL, 0) == 0);
	tested.job.runner.engine_path = "/mnt/engine";
	if (fork() != 0)
		return;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	const int fd = accept(listener, NULL, NULL);

	if (read(fd, request, sizeof(request)) > 0)
		dprintf(fd, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s",
			strlen(containers), containers);
	_exit(0);
}

/* Returns whether a task with that bind has data in the only mount. `labels` has the members of a
 * JSON object. */
static bool has_data_with(const char *source, const char *is_writable, const char *labels)
{
	const struct list all = container_mounts_list(&tested.job);

	start_listing_engine(
		arena_printf(&tested.job.arena,
			     "[{\"Labels\":{%s\"com.docker.swarm.task.id\":\"t\"},\"Mounts\":"
			     "[{\"Source\":\"%s\",\"Destination\":\"/data\",\"RW\":%s}]}]",
			     labels, source, is_writable));
	return volume_users_write_to_mount(&tested.job, LIST_AT(&all, struct container_mount, 0));
}

static void write_into_mount(void)
{
	(void)start_mounter();
	REQUIRE(mkdir("v/nas", 0755) == 0 && symlink("v/nas", "link") == 0);
	mount_with_file("v/nas");
	REQUIRE(has_data_with("/mnt/v/nas/db", "true", ""));
	REQUIRE(has_data_with("/mnt/link", "true", ""));
	REQUIRE(!has_data_with("/mnt/v/nas", "false", ""));
	REQUIRE(!has_data_with("/mnt/v/nas2", "true", ""));
	REQUIRE(!has_data_with("/mnt/v/nas", "true",
			       "\"swarmbox.backup.exclude\":\"image, /data\","));
	REQUIRE(!has_data_with("/mnt/v/nas", "true,\"Propagation\":\"rslave\"", ""));
	REQUIRE(umount("v/nas") == 0);
	mount_with_file("v");
	REQUIRE(!has_data_with("/mnt/v", "true", ""));
	REQUIRE(has_data_with("/mnt/v/db", "true", ""));
}

TEST(a_containers_mount_has_data_if_another_task_writes_there)
{
	CHECK_INT(run_mount_case(write_into_mount), 0);
}

static void supply_file(void)
{
	struct session_holding h = { .name = bound };
	struct job_volume v = folders_find(&tested.volumes, bound);
	struct errmsg why;

	folders_note_disk(&tested.volumes, bound);
	REQUIRE(marks_write(&tested.volumes, v.place, 0, &why) == 0);
	lineage_add(&tested.job.arena, &order.marks,
		    (struct volume_mark){ bound, order.generation, .identity = v.identity });
	REQUIRE(rmdir("v") == 0);
	scratch_write("v", "1", 1);
	start_listing_engine("[]");
	(void)poll(NULL, 0, SETTLED_MS);
	v = folders_find(&tested.volumes, bound);
	folders_judge_replacement(&tested.volumes, &v, &h);
	REQUIRE(h.is_refilled);
}

TEST(a_file_may_take_the_place_of_a_folder)
{
	CHECK_INT(run_mount_case(supply_file), 0);
}

static void refuse_any_case(void)
{
	_exit(1);
}

static void start_with_new_path(void)
{
	const char *tie = arena_printf(&tested.job.arena, "shop:%s/log", bound);

	REQUIRE(folders_find(&tested.volumes, tie).exists);
	REQUIRE(folders_find_files(&tested.volumes, tie) == TIE_BARE);
	folders_require_path(&tested.volumes, tie);
}

static void lose_tied_disk(void)
{
	const char *tie = arena_printf(&tested.job.arena, "shop:%s/log", bound);

	REQUIRE(mount("test", "v", "ramfs", 0, NULL) == 0);
	REQUIRE(folders_find(&tested.volumes, tie).exists);
	REQUIRE(mkdir("v/log", 0755) == 0);
	scratch_write("v/log/lines", "1", 1);
	REQUIRE(folders_find_files(&tested.volumes, tie) == TIE_FILLED && umount("v") == 0);
	/* a job's error has no line end, and would garble the tests' summary */
	close(STDOUT_FILENO);
	folders_require_path(&tested.volumes, tie);
}

TEST(a_path_that_has_had_files_is_not_created_again)
{
	const int may_mount = run_mount_case(refuse_any_case) < 0;

	CHECK_INT(run_mount_case(start_with_new_path), 0);
	CHECK_INT(run_mount_case(lose_tied_disk), may_mount ? ERR_NOT_FOUND : 0);
}
