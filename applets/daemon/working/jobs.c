/* Runs each transfer in a process of its own (daemon/transfer/launch.h), so that neither disks
 * nor encryption delay the loop. See working.h. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/child_output.h"
#include "applets/daemon/host/service_manager.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/working/flush.h"
#include "applets/daemon/working/working.h"
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/transfer/capture/freezer.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/launch.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "base/mem.h"
#include "io/dir.h"
#include "io/log.h"
#include "io/spawn.h"

enum {
	SWEEP_MS = 3600000,
	UNUSED_S = 86400,	/* a copy outlives its service for so long */
	ARCHIVE_SWEEP_MS = 2000,	/* while the folder of an archive or a move exists */
	STAGED_S = 600,		/* a staged archive waits so long for its import */
	OFFERS_MAX = 16,	/* of clients at once; their ids lie below the sweeper's */
	JOB_PATH_MAX = FILE_PATH_MAX + 300,
};

#define SPENT_FOLDER "spent."	/* replaces ARCHIVE_FOLDER in the name */

struct job_process {
	struct loop_child child;	/* first */
	uint64_t id;
	int result_fd;
	int has_result;			/* its output is for the worker, not for the log */
	struct jobs_client client;	/* gets the output instead, if it is set */
	char frozen_link[JOB_PATH_MAX];
	char archive[sizeof(ARCHIVE_FOLDER) + ID_LEN];	/* the folder of its archive, or "" */
};

static void on_job_ended(struct loop_child *child, int status)
{
	struct job_process *p = (struct job_process *)child;
	struct jobs *j = child->context;
	struct buf output;
	struct event ev = { .kind = EVENT_TRANSFER_DONE, .transfer_done.id = p->id };

	buf_init(&output, JSON_TEXT_MAX);
	int err = child_output_end(p->result_fd, &output);
	struct slice why = { output.data, output.len < ERRMSG_MAX ? output.len : ERRMSG_MAX };

	if (status) {
		ev.transfer_done.err = WIFEXITED(status) ? -WEXITSTATUS(status) : ERR_IO;
		ev.transfer_done.why = why.len ? why :
				       slice_of(status == SIGALRM ? "the transfer is too slow" :
						"the transfer's process has failed");
	} else if (p->has_result) {
		ev.transfer_done.result = err < 0 ? SLICE("") : buf_slice(&output);
	} else if (why.len) {
		log_printf(LOG_INFO, "%.*s", SLICE_ARGS(why));
	}
	freezer_thaw(p->frozen_link);
	loop_copied(j->loop, 0);
	const struct jobs_client client = p->client;

	mem_free(map_remove(&j->running, map_id_key(&p->id)));
	if (client.answer)
		client.answer(client.context, client.id, ev.transfer_done.err,
			      status && !output.len ? ev.transfer_done.why.data : buf_str(&output));
	else
		daemon_deliver(j->queue, WORKER, &ev);
	buf_done(&output);
}

/* The daemon reads only after the job has ended, and a pipe has no room for a long list. */
static int open_result(int ends[2], int has_result)
{
	if (!has_result)
		return pipe2(ends, O_CLOEXEC | O_NONBLOCK);
	ends[0] = child_output_open();
	ends[1] = fcntl(ends[0], F_DUPFD_CLOEXEC, 0);
	return ends[1];
}

/* Returns the job in the new process, which keeps the descriptor `kept`; NULL in the daemon. */
static const struct job_process *fork_job(struct jobs *j, uint64_t id, int kept, int has_result)
{
	struct job_process *p = mem_new(sizeof(*p));
	int ends[2] = { -1, -1 };
	struct errmsg msg = { { 0 } };
	const bool endangers_unit = service_manager_stops_at_oom();
	pid_t pid = open_result(ends, has_result) < 0 ? -1 :
		    spawn_fork(&(struct spawn_copy){ .closes_others = true,
						     .kept = { ends[1], kept },
						     .death_signal = SIGKILL }, &msg);

	snprintf(p->frozen_link, sizeof(p->frozen_link), "%s/frozen.%ju", j->config->run_dir, id);
	if (pid == 0) {
		p->result_fd = ends[1];
		if (endangers_unit)
			(void)service_manager_release(getpid());	/* else the risk remains */
		/* Without memory, the kernel should end this process first. */
		(void)file_append("/proc/self/oom_score_adj", SLICE("1000\n"), NULL);
		return p;
	}
	if (pid < 0)
		(void)dprintf(ends[1], "%s", msg.text);	/* for on_job_ended */
	close(ends[1]);
	p->child = (struct loop_child){ .call = on_job_ended, .context = j };
	p->id = id;
	p->has_result = has_result;
	p->result_fd = ends[0];
	map_set(&j->running, map_id_key(&id), p);
	loop_copied(j->loop, 1);
	if (pid < 0)
		on_job_ended(&p->child, SIGKILL);
	else
		loop_child(j->loop, &p->child, pid);
	return NULL;
}

/* A sweep that is planned keeps its time, or a series of short jobs would put it off. */
static void sweep_soon(struct jobs *j)
{
	uint64_t now_ms = loop_now_ms(j->loop);

	if (j->archive_timer.deadline_ms <= now_ms)
		loop_timer_set(j->loop, &j->archive_timer, now_ms + ARCHIVE_SWEEP_MS);
}

/* Returns the job's end of a connection that the worker uses like a call with the job's id. */
static int connect_archive(struct jobs *j, uint64_t id)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -1;	/* then the job fails */
	engine_client_adopt(&j->working->engine, id, ends[0]);
	return ends[1];
}

/* Notes that a staged archive no longer waits for its import. */
static void claim_archive(const struct jobs *j, const char *slot)
{
	char path[JOB_PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s/claimed", j->copies_dir, slot);
	(void)close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));	/* else it stays longer */
}

/* Calls `visit` for the names in a folder that have this prefix, except hidden names. Returns 1
 * if one of these calls has. */
static int visit_folder(const struct jobs *j, const char *folder, const char *prefix,
			int (*visit)(const struct jobs *j, const char *path))
{
	char path[JOB_PATH_MAX];
	int found = 0;

	for (struct dir d = dir_open(folder); dir_next(&d);) {
		snprintf(path, sizeof(path), "%s/%s", folder, d.name);
		if (*d.name != '.' && slice_has_prefix(slice_of(d.name), prefix))
			found |= visit(j, path);
	}
	return found;
}

/* Restarts the time for which a staged archive waits for its import. */
static int renew_archive(const struct jobs *j, const char *path)
{
	char file[JOB_PATH_MAX + sizeof("/manifest")];

	(void)j;
	snprintf(file, sizeof(file), "%s/manifest", path);
	return utimensat(AT_FDCWD, file, NULL, 0) == 0;	/* or it expires earlier */
}

/* name: as transfer_stage.dropped. */
static bool has_archive_owner(const struct jobs *j, const char *slot, const char *name)
{
	char path[JOB_PATH_MAX];
	struct buf text;

	snprintf(path, sizeof(path), "%s/%s/" ARCHIVE_OWNER, j->copies_dir, slot);
	buf_init(&text, FILE_PATH_MAX);
	(void)file_read(path, FILE_PATH_MAX, &text, NULL);	/* else it has no owner */
	struct slice owner = buf_slice(&text);
	const bool has_owner = slice_is(owner, name) || slice_is(slice_cut(&owner, '.'), name);

	buf_done(&text);
	return has_owner;
}

static void end_archive_jobs(const struct jobs *j, const char *slot)
{
	for (struct map_entry *e = map_first(&j->running); e; e = map_next(e)) {
		const struct job_process *p = e->value;

		if (strcmp(p->archive, slot) == 0)
			(void)kill(p->child.pid, SIGKILL);
	}
}

/* The next sweep removes them, unless an import has begun to use them. */
static void drop_archives(const struct jobs *j, const char *name)
{
	for (struct dir d = dir_open(j->copies_dir); dir_next(&d);) {
		if (!slice_has_prefix(slice_of(d.name), ARCHIVE_FOLDER) ||
		    (strcmp(d.name + strlen(ARCHIVE_FOLDER), name) != 0 &&
		     !has_archive_owner(j, d.name, name)))
			continue;
		claim_archive(j, d.name);
		if (!worker_keeps_copy(j->working->worker, d.name))
			end_archive_jobs(j, d.name);	/* one may still wait for its client */
	}
}

void jobs_transfer(struct jobs *j, const struct effect_transfer *x)
{
	const struct job_process *p = map_get(&j->running, map_id_key(&x->id));
	int has_archive = x->what && transfer_has_archive(x->what);
	struct job_process *started;
	struct tls *tls = NULL;
	int fd = -1;

	if (p)
		(void)kill(p->child.pid, SIGKILL);
	if (!x->what)
		return;
	if (x->what->action == TRANSFER_STAGE && slice_of(x->what->as.stage.dropped).len)
		drop_archives(j, x->what->as.stage.dropped);
	/* A load that is busy with other nodes says so by a short job, which a sweep would miss. */
	else if (x->what->action == TRANSFER_STAGE)
		visit_folder(j, j->copies_dir, ARCHIVE_FOLDER, renew_archive);
	if ((x->what->action == TRANSFER_SEND || x->what->action == TRANSFER_FETCH) &&
	    !x->what->address && j->asking)
		tls = channel_detach(j->asking, &fd);
	else if (x->what->action == TRANSFER_EXPORT || x->what->action == TRANSFER_STAGE ||
		 x->what->action == TRANSFER_RELEASE || x->what->action == TRANSFER_DISCARD ||
		 x->what->backup)
		fd = connect_archive(j, x->id);
	else if (has_archive)
		claim_archive(j, x->what->slot);
	p = fork_job(j, x->id, fd, x->what->action == TRANSFER_LIST || x->what->backup);
	if (p)
		launch_job(&(struct launch){ .order = x,
					     .folder = j->copies_dir,
					     .frozen_link = p->frozen_link,
					     .engine_path = j->config->engine_path,
					     .remapped_dir =
						     worker_remapped_dir(j->working->worker),
					     .channels = &j->node->channels,
					     .result_fd = p->result_fd,
					     .fd = fd,
					     .tls = tls });
	if (fd >= 0)
		close(fd);
	if (transfer_is_move(x->what))
		sweep_soon(j);
	started = map_get(&j->running, map_id_key(&x->id));
	if (started && (x->what->action == TRANSFER_COMPARE ||
			(x->what->action == TRANSFER_FETCH && x->what->slot)))
		started->has_result = 1;	/* a short one, for which the pipe has room */
	if (started && has_archive) {
		snprintf(started->archive, sizeof(started->archive), "%s", x->what->slot);
		sweep_soon(j);
	}
}

/* As fork_job, for a job that answers a client. */
static const struct job_process *fork_for_client(struct jobs *j, struct jobs_client client)
{
	uint64_t id = UINT64_MAX - OFFERS_MAX;

	while (id < UINT64_MAX && map_get(&j->running, map_id_key(&id)))
		id++;
	const struct job_process *p = id < UINT64_MAX ? fork_job(j, id, -1, 1) : NULL;

	if (p)
		return p;
	struct job_process *started = map_get(&j->running, map_id_key(&id));

	if (started && id < UINT64_MAX)
		started->client = client;
	else
		client.answer(client.context, client.id, ERR_LIMIT,
			      "the manager can start no further transfer now: try again");
	return NULL;
}

void jobs_offer(struct jobs *j, struct slice body, struct jobs_client client)
{
	const struct transfer what = { .action = TRANSFER_FETCH, .is_image = true,
				       .as.image.name = "offered" };
	const struct job_process *p = fork_for_client(j, client);

	if (p)
		launch_job(&(struct launch){
			.order = &(struct effect_transfer){ .what = &what,
							    .request = arena_str(j->arena, body) },
			.folder = j->copies_dir, .frozen_link = p->frozen_link,
			.engine_path = j->config->engine_path, .result_fd = p->result_fd,
			.fd = -1 });
}

static struct flush_folders folders_to_flush(const struct jobs *j)
{
	const struct worker *w = j->working->worker;

	return (struct flush_folders){ w ? worker_engine_dir(w) : "", j->copies_dir,
				       j->config->run_dir };
}

void jobs_flush(struct jobs *j, struct slice body, struct jobs_client client)
{
	const struct flush_folders folders = folders_to_flush(j);
	const struct job_process *p = fork_for_client(j, client);
	struct errmsg msg;
	struct buf answer;

	if (!p)
		return;
	buf_init(&answer, JSON_TEXT_MAX);
	const int err = flush_answer(&folders, body, &answer, &msg);

	(void)dprintf(p->result_fd, "%s", err < 0 ? msg.text : buf_str(&answer));
	_exit(-err);
}

void jobs_asked(struct jobs *j, struct channel *c, struct slice request)
{
	struct event ev = { .kind = EVENT_TRANSFER_ASKED,
			    .transfer_asked = { slice_of(channel_peer_name(c)), request } };

	j->asking = c;
	daemon_deliver(j->queue, WORKER, &ev);
	j->asking = NULL;
}

/* Returns 1 if a job uses that folder; for NULL, the folder of any archive. */
static int has_archive_job(const struct jobs *j, const char *name)
{
	for (struct map_entry *e = map_first(&j->running); e; e = map_next(e)) {
		const struct job_process *p = e->value;

		if (name ? strcmp(p->archive, name) == 0 : p->archive[0] != '\0')
			return 1;
	}
	return 0;
}

/* Only a staged archive has a manifest, and outlives its job. */
static int is_archive_needed(const struct jobs *j, const char *path)
{
	const char *name = strrchr(path, '/') + 1;
	char file[JOB_PATH_MAX + sizeof("/manifest")];
	struct stat st;

	if (has_archive_job(j, name))
		return 1;
	snprintf(file, sizeof(file), "%s/manifest", path);
	if (stat(file, &st) < 0)
		return 0;
	/* The next parts of the same load may take hours, so the waiting begins after them. */
	if (has_archive_job(j, NULL))
		(void)renew_archive(j, path);
	snprintf(file, sizeof(file), "%s/claimed", path);
	return worker_keeps_copy(j->working->worker, name) ||
	       (access(file, F_OK) < 0 && time(NULL) - st.st_mtime <= STAGED_S);
}

/* Renames a spent folder: the process that removes it does not know the jobs that start later. */
static int retire_archive(const struct jobs *j, const char *path)
{
	char spent[JOB_PATH_MAX];

	snprintf(spent, sizeof(spent), "%s/" SPENT_FOLDER "%s", j->copies_dir,
		 strrchr(path, '.') + 1);
	if (!is_archive_needed(j, path))
		(void)rename(path, spent);	/* or the next time */
	return 1;
}

static int note_present(const struct jobs *j, const char *path)
{
	(void)j, (void)path;
	return 1;
}

static int remove_spent(const struct jobs *j, const char *path)
{
	(void)j;
	precopy_sweep(path, path);	/* it may have a link to a fetched folder */
	return 0;
}

static int is_move_over(const struct jobs *j, const char *path)
{
	return !worker_keeps_copy(j->working->worker, strrchr(path, '/') + 1);
}

static int sweep_move(const struct jobs *j, const char *path)
{
	char slot[JOB_PATH_MAX];

	snprintf(slot, sizeof(slot), "%s/%s", j->copies_dir,
		 strrchr(path, '/') + 1 + strlen(MOVE_FOLDER));
	if (is_move_over(j, path))
		precopy_sweep(path, slot);
	return 0;
}

/* Returns 1 in a new copy of the daemon, unless the last one still sweeps. */
static int fork_sweeper(struct jobs *j)
{
	uint64_t id = UINT64_MAX;	/* the worker has no such job */

	return !map_get(&j->running, map_id_key(&id)) && fork_job(j, id, -1, 0);
}

static void on_archive_timer(struct loop_timer *t)
{
	struct jobs *j = t->context;
	int has_any =
		!j->queue->began || visit_folder(j, j->copies_dir, ARCHIVE_FOLDER, retire_archive);
	int has_spent = j->queue->began &&
			(visit_folder(j, j->copies_dir, SPENT_FOLDER, note_present) ||
			 visit_folder(j, j->copies_dir, MOVE_FOLDER, is_move_over));

	if (has_any || has_spent || has_archive_job(j, NULL) ||
	    visit_folder(j, j->copies_dir, MOVE_FOLDER, note_present))
		sweep_soon(j);
	if (!has_spent || !fork_sweeper(j))
		return;
	visit_folder(j, j->copies_dir, SPENT_FOLDER, remove_spent);
	visit_folder(j, j->copies_dir, MOVE_FOLDER, sweep_move);
	_exit(0);
}

static int sweep_copy(const struct jobs *j, const char *path)
{
	const char *name = strrchr(path, '/') + 1;
	struct stat st;

	if (worker_keeps_copy(j->working->worker, name) || has_archive_job(j, name))
		(void)utimensat(AT_FDCWD, path, NULL, 0);
	else if (stat(path, &st) == 0 && time(NULL) - st.st_mtime > UNUSED_S)
		precopy_sweep(path, path);	/* it may have a link to a shadow */
	return 0;
}

static void on_sweep_timer(struct loop_timer *t)
{
	struct jobs *j = t->context;

	loop_timer_set(j->loop, t, loop_now_ms(j->loop) + SWEEP_MS);
	if (!j->queue->began || access(j->copies_dir, F_OK) < 0 || !fork_sweeper(j))
		return;
	visit_folder(j, j->copies_dir, "", sweep_copy);
	_exit(0);
}

static int thaw_left(const struct jobs *j, const char *path)
{
	(void)j;
	freezer_thaw(path);
	return 0;
}

void jobs_init(struct jobs *j)
{
	map_init(&j->running);
	j->copies_dir = arena_printf(j->arena, "%s/" DATADIR_COPIES, j->config->data_dir);
	j->sweep_timer = (struct loop_timer){ .call = on_sweep_timer, .context = j };
	loop_timer_set(j->loop, &j->sweep_timer, loop_now_ms(j->loop) + SWEEP_MS);
	j->archive_timer = (struct loop_timer){ .call = on_archive_timer, .context = j };
	sweep_soon(j);
	visit_folder(j, j->config->run_dir, "frozen.", thaw_left);
}

void jobs_done(struct jobs *j)
{
	while (j->running.count) {
		struct job_process *p = map_first(&j->running)->value;

		p->client.answer = NULL;
		loop_child_forget(j->loop, &p->child);
		(void)kill(p->child.pid, SIGKILL);
		(void)waitpid(p->child.pid, NULL, 0);
		on_job_ended(&p->child, SIGKILL);
	}
	const struct flush_folders folders = folders_to_flush(j);

	flush_at_exit(j->arena, &folders);
}

void jobs_wipe(struct jobs *j)
{
	job_remove_tree(arena_printf(j->arena, "%s/" DATADIR_COPIES, j->config->data_dir));
}
