/* Implements compare_job.h. */
#include "applets/daemon/transfer/copies/compare_job.h"
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/unchanged.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/copies/failover_room.h"
#include "applets/daemon/transfer/job/spill.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/obstacles.h"
#include "base/bytes.h"
#include "io/dir.h"
#include "io/spawn.h"

/* Returns the hash as a nonzero number that JSON can represent exactly. */
static uint64_t shorten_hash(uint64_t hash)
{
	return hash % (LINEAGE_NUMBER_MAX - 1) + 1;
}

uint64_t compare_job_digest(struct slice manifest)
{
	return shorten_hash(bytes_get_u64(manifest.data + manifest.len));
}

uint64_t compare_job_fingerprint(const char *folder)
{
	struct dir d = dir_open(folder);
	char hash[SHA256_LEN];
	uint64_t sum = 0;

	while (dir_next(&d)) {
		struct stat st = {};

		/* a failure changes the sum too */
		(void)fstatat(d.fd, d.name, &st, AT_SYMLINK_NOFOLLOW);
		const int64_t facts[] = { (int64_t)st.st_ino, st.st_size,
					  /* a rename changes the ctime too */
					  volume_reader_ctime_ns(&st) };

		manifest_hash((struct slice){ (const char *)facts, sizeof(facts) }, hash);
		sum += bytes_get_u64(hash);
	}
	return d.error ? 0 : shorten_hash(sum);
}

/* Replaces the job's order, which lists many copies to check, by a transfer of the one copy c,
 * because the other modules expect a single transfer. */
static void take_order_of(struct job *job, const struct transfer *round, const struct idle_copy *c)
{
	struct transfer *x = arena_new(&job->arena, sizeof(*x));

	*x = (struct transfer){
		.action = transfer_as_compare(round)->is_peer ? TRANSFER_FETCH : TRANSFER_SEND,
		.task_id = c->id,
		.slot = c->slot,
		.volumes = c->volumes,
		.generation = c->generation,
		.marks = round->marks,
		.as.copy = { .filled = c->filled, .receiver_step = c->step },
	};
	job->order.what = x;
}

/* ---- the peer ---- */

/* Returns true if the stored copy is intact, and c->has_obstacle still says correctly whether
 * something would prevent a failover to this node. is_touched means that the copy's files have
 * changed, so all blocks are checked. */
static bool inspect_copy(struct copy_job *copy, const struct idle_copy *c, bool is_touched)
{
	obstacles_check(copy->volumes);
	const struct failover_room *room = failover_room_measure(copy->volumes);

	blocks_enter(copy->blocks);
	rights_move_blocks(copy->job);
	const struct slice manifest = blocks_open(copy->blocks);

	if (!copy->blocks->last.is_whole || !copy_job_scrub(copy, manifest, is_touched))
		return false;
	const bool has_obstacle =
		copy->volumes->obstacle || failover_room_explain(room, copy->blocks, manifest);

	return has_obstacle == (c->has_obstacle != 0);
}

/* Runs inspect_copy in a sandboxed child process, because the manifest comes from another node. */
static bool passes_inspection(struct copy_job *copy, const struct idle_copy *c, bool is_touched)
{
	const pid_t pid = spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, nullptr);
	int status = -1;

	if (pid == 0) {
		/* Discard the child's output, which would otherwise become the job's result. After
		 * a failed inspection, the copy is fetched again, and that job reports any
		 * error. */
		const int fd = open("/dev/null", O_WRONLY);

		if (fd < 0 || dup2(fd, STDOUT_FILENO) < 0)
			_exit(1);
		_exit(!inspect_copy(copy, c, is_touched));
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

static bool is_copy_intact(struct copy_job *copy, const struct idle_copy *c)
{
	const bool is_touched = compare_job_fingerprint(c->slot) != c->fingerprint;

	if (!is_touched && !c->needs_inspection)
		return true;
	return passes_inspection(copy, c, is_touched) && !is_touched;
}

/* ---- the home ---- */

/* Returns the volumes of all copies, one copy after the other. */
static struct job_volume *find_all_volumes(struct copy_job *copy, const struct transfer *round)
{
	const struct list *copies = &transfer_as_compare(round)->copies;
	struct arena *a = &copy->job->arena;
	struct job_volume *all = nullptr;
	struct strings names = {};

	for (uint32_t i = 0; i < copies->count; i++) {
		const struct idle_copy *c = LIST_AT(copies, struct idle_copy, i);

		take_order_of(copy->job, round, c);
		for (uint32_t n = 0; n < c->volumes.count; n++) {
			all = arena_grow(a, all, names.count, sizeof(*all));
			all[names.count] =
				job_volumes_find_marked(copy->volumes, c->volumes.items[n]);
			names.items = (const char **)arena_grow(a, (void *)names.items, names.count,
								sizeof(*names.items));
			names.items[names.count++] = c->volumes.items[n];
		}
	}
	rights_compare(copy->volumes, all, &names);
	return all;
}

/* Returns false if a transfer would refuse the volume, or would have to repair its version counters
 * (marks.h). */
static bool is_fit_for_copy(struct copy_job *copy, const char *name, const struct job_volume *v)
{
	const struct transfer *x = copy->job->order.what;
	struct volume_mark mark = marks_of_volume(copy->volumes, v);

	mark.name = name;
	if (!v->root || v->unseen || mark.generation != x->generation || !lineage_allows(x, mark))
		return false;
	return mark.lineage == lineage_next(x, mark) && !(v->is_file && capture_lacks_wal(v->root));
}

static bool is_copy_current(struct copy_job *copy, const struct idle_copy *c,
			    const struct job_volume *volumes)
{
	struct job *job = copy->job;
	const char **roots =
		(const char **)arena_array(&job->arena, c->volumes.count, sizeof(*roots));

	for (uint32_t i = 0; i < c->volumes.count; i++) {
		if (!is_fit_for_copy(copy, c->volumes.items[i], &volumes[i]))
			return false;
		roots[i] = volumes[i].root;
	}
	/* The digest at the file's end is not verified. A damaged manifest would differ from the
	 * volumes, so the comparison below fails anyway. */
	const struct slice file =
		spill_load(job, arena_printf(&job->arena, "%s/" STORED_COPY, c->slot));
	const bool is_whole = file.len >= MANIFEST_HEAD + SHA256_LEN;
	const struct slice own = { file.data, is_whole ? file.len - SHA256_LEN : 0 };
	const bool is_current = is_whole && compare_job_digest(own) == c->digest &&
				unchanged_since(job, roots, own);

	spill_unload(file);
	return is_current;
}

void compare_job_run(struct copy_job *copy)
{
	struct job *job = copy->job;
	const struct transfer *round = job->order.what;
	const struct transfer_compare *how = transfer_as_compare(round);
	const struct job_volume *volumes = how->is_peer ? nullptr : find_all_volumes(copy, round);
	char *result = arena_new(&job->arena, how->copies.count + 1);

	for (uint32_t i = 0, at = 0; i < how->copies.count; i++) {
		const struct idle_copy *c = LIST_AT(&how->copies, struct idle_copy, i);

		take_order_of(job, round, c);
		const bool is_same = how->is_peer ? is_copy_intact(copy, c) :
						    is_copy_current(copy, c, volumes + at);

		result[i] = is_same ? COMPARE_SAME : COMPARE_OTHER;
		at += c->volumes.count;
	}
	job->note = result;
}
