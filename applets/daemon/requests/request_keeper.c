/* Implements request_keeper.h. While the thread is busy, it alone uses `store` and `job`. */
#include "applets/daemon/requests/request_keeper.h"
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/requests/request_store.h"
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/working/working.h"
#include "applets/lib/io/helper.h"
#include "applets/worker/network/record_spaces.h"
#include "base/mem.h"
#include "io/background.h"
#include "io/dir.h"
#include "io/log.h"

struct request_job {
	bool takes_spool, sweeps;
	struct effect_requests page; /* the page to read; its id is 0 if there is none */
	bool has_stored, has_files; /* the job's results begin here */
	struct event_requests answer;
	struct buf frames;
	struct errmsg write_error, read_error;
};

struct request_keeper {
	struct working *working;
	char spool[HELPER_PATH_MAX], folder[HELPER_PATH_MAX];
	struct file_watch watch;
	struct background thread;
	struct request_store store;
	uint64_t listed_changes; /* the data plane's change count when store.spaces was filled */
	struct request_job job;
	struct buf pages; /* struct effect_requests that wait */
	bool is_spool_due, is_sweep_due;
	bool has_files, is_failing, is_wiped;
};

static void name_request_folder(const struct daemon_config *config, char path[HELPER_PATH_MAX])
{
	(void)snprintf(path, HELPER_PATH_MAX, "%s/" DATADIR_REQUESTS, config->data_dir);
}

/* Reads and removes the spool, the file in which the load balancer (lb) records requests. lb may be
 * compromised, so the spool may be any kind of file. If lb holds the lock, nothing is read; lb's
 * close of the file then triggers another call. */
static void take_spool(const char *path, struct buf *out)
{
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return;
	struct stat st;

	if (fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_RDLCK }) == 0 &&
	    fstat(fd, &st) == 0 && unlink(path) == 0 && st.st_size > 0) {
		const size_t size = st.st_size < REQUEST_LOG_SPOOL_MAX ? (size_t)st.st_size :
									 REQUEST_LOG_SPOOL_MAX;
		const ssize_t n = read(fd, buf_reserve(out, size), size);

		out->len = n > 0 ? (size_t)n : 0;
	}
	close(fd);
}

static int run_request_job(void *context)
{
	struct request_keeper *k = context;
	struct request_job *job = &k->job;
	struct errmsg msg = { "" };
	struct buf spool;

	buf_init(&spool, 2 * (size_t)REQUEST_LOG_SPOOL_MAX);
	if (job->takes_spool)
		take_spool(k->spool, &spool);
	job->has_stored = spool.len > 0;
	if (job->has_stored && request_store_add(&k->store, buf_slice(&spool), &msg) < 0)
		job->write_error = msg;
	buf_done(&spool);
	if (job->sweeps)
		job->has_files = request_store_sweep(&k->store);
	if (job->page.id &&
	    request_store_read(&k->store, &job->page, &job->frames, &job->answer, &msg) < 0)
		job->read_error = msg;
	return 0;
}

static bool is_space_list_outdated(const struct request_keeper *k)
{
	const struct worker *w = k->working->worker;

	return k->listed_changes != worker_plane(w)->changes ||
	       k->store.is_complete != worker_has_whole_netmap(w);
}

static void list_request_spaces(struct request_keeper *k)
{
	const struct data_plane *plane = worker_plane(k->working->worker);

	map_done(&k->store.spaces);
	record_spaces_list(plane, &k->store.spaces);
	k->store.is_complete = worker_has_whole_netmap(k->working->worker);
	k->listed_changes = plane->changes;
	k->is_sweep_due = k->store.is_complete && k->has_files;
}

static void prepare_request_job(struct request_keeper *k)
{
	struct request_job *job = &k->job;

	if (is_space_list_outdated(k))
		list_request_spaces(k);
	*job = (struct request_job){ .takes_spool = k->is_spool_due, .sweeps = k->is_sweep_due };
	k->is_spool_due = k->is_sweep_due = false;
	buf_init(&job->frames, SIZE_MAX / 2); /* a page limits its own size */
	if (k->pages.len) {
		memcpy(&job->page, k->pages.data, sizeof(job->page));
		buf_consume(&k->pages, sizeof(job->page));
	}
}

/* Delivers the results from a copy of the job, because a delivery may request the next page at
 * once, and so start the next job. */
static void tell_job_results(struct request_keeper *k)
{
	struct request_job job = k->job;
	struct event ev = { .kind = EVENT_REQUESTS };

	k->job.frames = (struct buf){};
	k->has_files = job.sweeps ? job.has_files : k->has_files || job.has_stored;
	if (*job.write_error.text && !k->is_failing)
		log_printf(LOG_WARNING, "the request log loses entries: %s", job.write_error.text);
	if (job.has_stored) {
		k->is_failing = *job.write_error.text != '\0';
		daemon_deliver(k->working->queue, WORKER, &ev);
	}
	if (job.page.id) {
		ev.requests = job.answer;
		ev.requests.id = job.page.id;
		ev.requests.frames = buf_slice(&job.frames);
		ev.requests.why = slice_of(job.read_error.text);
		daemon_deliver(k->working->queue, WORKER, &ev);
	}
	buf_done(&job.frames);
}

void request_keeper_review(struct request_keeper *k)
{
	if (!k || k->is_wiped || k->thread.busy)
		return;
	if (!k->is_spool_due && !k->pages.len && !(k->has_files && is_space_list_outdated(k)))
		return;
	prepare_request_job(k);
	if (background_begin(&k->thread) == 0)
		return;
	/* The next request_keeper_review tries to read the spool file again. */
	k->is_spool_due = k->job.takes_spool;
	k->job.sweeps = false;
	(void)errmsg_set(&k->job.read_error, ERR_LIMIT, "the daemon cannot start a thread");
	tell_job_results(k);
}

static void on_request_job_done(void *context, int error)
{
	(void)error;
	tell_job_results(context);
	request_keeper_review(context);
}

static void on_spool_change(struct file_watch *w)
{
	struct request_keeper *k = w->context;

	k->is_spool_due |= access(k->spool, F_OK) == 0;
	request_keeper_review(k);
}

void request_keeper_read(struct request_keeper *k, const struct effect_requests *x)
{
	if (!k)
		return;
	buf_add(&k->pages, x, sizeof(*x));
	request_keeper_review(k);
}

struct request_keeper *request_keeper_new(struct working *working, const char *netmap)
{
	struct request_keeper *k = mem_new(sizeof(*k));
	struct errmsg msg = { "" };

	k->working = working;
	helper_own_path(netmap, "lb", REQUEST_LOG_SPOOL, k->spool);
	name_request_folder(working->config, k->folder);
	k->store.folder = k->folder;
	k->has_files = access(k->folder, F_OK) == 0;
	buf_init(&k->pages, SIZE_MAX / 2); /* the worker limits how many pages wait */
	background_init(&k->thread, working->loop, run_request_job, on_request_job_done, k);
	k->thread.is_apart = 1;
	k->watch = (struct file_watch){ .call = on_spool_change, .context = k };
	if (file_watch_start(&k->watch, working->loop, k->spool, &msg) < 0)
		log_printf(LOG_WARNING, "this node keeps no requests: %s", msg.text);
	on_spool_change(&k->watch);
	return k;
}

void request_keeper_free(struct request_keeper *k)
{
	if (!k)
		return;
	file_watch_stop(&k->watch);
	background_end(&k->thread);
	buf_done(&k->job.frames);
	k->job = (struct request_job){ .takes_spool = !k->is_wiped };
	/* the list of projects may be outdated, so treat none as removed */
	k->store.is_complete = false;
	(void)run_request_job(k); /* errors go into the job, not the result */
	request_store_done(&k->store);
	buf_done(&k->pages);
	mem_free(k);
}

void request_keeper_wipe(struct request_keeper *k, const struct daemon_config *config)
{
	char folder[HELPER_PATH_MAX];

	if (k) {
		k->is_wiped = true;
		background_end(&k->thread);
	}
	name_request_folder(config, folder);
	(void)dir_remove(folder); /* this host's next node deletes what remains */
}
