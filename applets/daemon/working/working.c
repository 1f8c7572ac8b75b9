/* Carries out the worker's effects on the engine and on the tasks' files. See working.h. */
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/emulation.h"
#include "applets/daemon/host/process.h"
#include "applets/daemon/working/memory_folder.h"
#include "applets/daemon/working/task_files.h"
#include "applets/daemon/working/working.h"
#include "applets/daemon/store/assignment_file.h"
#include "applets/daemon/store/datadir.h"
#include "base/mem.h"
#include "io/entropy.h"
#include "io/log.h"

enum {
	/* the most bytes for the ids of the tasks whose files an earlier daemon has left */
	LEFT_FILES_MAX = 1 << 20,
};

/* Returns when the engine's socket was created, by the engine or during the host's boot. Returns
 * the current time if the socket does not exist yet. */
static int64_t birth_of_socket(const char *path)
{
	struct stat s;

	if (stat(path, &s) < 0)
		clock_gettime(CLOCK_REALTIME, &s.st_mtim);
	return (int64_t)s.st_mtim.tv_sec * 1000000000 + s.st_mtim.tv_nsec;
}

enum { NOTE_PATH_MAX = FILE_PATH_MAX + sizeof("/confirmations") };

static const char *path_of_note(const char *folder, const char *name, char path[NOTE_PATH_MAX])
{
	snprintf(path, NOTE_PATH_MAX, "%s/%s", folder, name);
	return path;
}

static void keep_note(const char *folder, const char *name, struct slice text)
{
	char path[NOTE_PATH_MAX];
	struct errmsg why;

	if (!text.len)
		(void)remove(path_of_note(folder, name, path)); /* it seldom exists */
	else if (file_write(path_of_note(folder, name, path), text, 0600, FILE_VOLATILE, &why) < 0)
		log_printf(LOG_WARNING, "the %s end with this process: %s", name, why.text);
}

/* Reads the file `name` that an earlier daemon has left in the folder into `text`, which the caller
 * frees. */
static struct slice read_note(const char *folder, const char *name, struct buf *text)
{
	char path[NOTE_PATH_MAX];

	buf_init(text, JSON_TEXT_MAX);
	/* the text stays empty after an error */
	(void)file_read(path_of_note(folder, name, path), JSON_TEXT_MAX, text, NULL);
	return buf_slice(text);
}

void working_keep_notes(const struct working *w, const struct effect_transfers *x)
{
	keep_note(w->config->run_dir, "fences", x->fences);
	keep_note(w->config->run_dir, "confirmations", x->confirmations);
	if (x->saves_confirmations)
		keep_note(w->config->data_dir, DATADIR_CONFIRMATIONS, x->confirmations);
}

void working_store(const struct working *w, struct slice text)
{
	struct errmsg why = { "" };

	if (assignment_file_write(&w->dir->folder, &w->dir->key, text, &why) < 0)
		log_printf(LOG_ERROR, "cannot update the stored assignments: %s", why.text);
	mem_wipe((char *)(uintptr_t)text.data, text.len);
	daemon_deliver(w->queue, WORKER,
		       &(struct event){ .kind = EVENT_STORED, .stored = { slice_of(why.text) } });
}

void working_create(struct working *w, struct worker_config *config)
{
	struct buf left_files, fences, confirmations, saved, stored;
	struct errmsg why = { "" };
	uint64_t seed;

	snprintf(w->files_dir, sizeof(w->files_dir), "%s/tasks", w->config->run_dir);
	memory_folder_make(w->files_dir, w->config->engine_path);
	buf_init(&left_files, LEFT_FILES_MAX);
	task_files_list(w->config->run_dir, &left_files);
	entropy_fill(&seed, sizeof(seed));
	snprintf(w->reading_path, sizeof(w->reading_path), "%s" DAEMON_READING_SOCKET,
		 w->config->run_dir);
	config->emulated = &w->emulated;
	config->reading_path = w->reading_path;
	config->node_id = w->config->node.node_id;
	config->hostname = w->config->node.hostname;
	config->engine_since_ns = birth_of_socket(w->config->engine_path);
	config->engine_limits_logs = &w->engine_limits_logs;
	config->dns_options = w->dns_options;
	config->files_dir = w->files_dir;
	config->left_files = buf_slice(&left_files);
	config->fences = read_note(w->config->run_dir, "fences", &fences);
	config->confirmations = read_note(w->config->run_dir, "confirmations", &confirmations);
	config->saved_confirmations = read_note(w->config->data_dir, DATADIR_CONFIRMATIONS, &saved);
	buf_init(&stored, STORED_BYTES_MAX);
	if (assignment_file_read(&w->dir->folder, &w->dir->key, &stored, &why) == 0)
		config->stored = buf_slice(&stored);
	else
		config->stored_error = slice_of(why.text);
	w->worker = worker_new(config, seed);
	buf_wipe(&stored);
	buf_done(&fences);
	buf_done(&confirmations);
	buf_done(&saved);
	buf_done(&left_files);
}

struct netview engine_calls_view(const struct working *w, struct arena *a, int with_aliases)
{
	return w->queue->began ? worker_netview(w->worker, a, loop_now_ms(w->loop), with_aliases) :
				 (struct netview){ .arena = a };
}

static void on_engine_reply(void *context, uint64_t id, int status, struct slice body,
			    const char *why)
{
	const struct working *w = context;
	struct event ev = { .kind = EVENT_ENGINE_REPLY,
			    .engine_reply = { .id = id,
					      .status = status,
					      .body = body,
					      .why = slice_of(why),
					      .is_timeout =
						      engine_client_is_timeout(&w->engine) } };

	log_printf(LOG_DEBUG, "engine call %llu: answered %d %s", (unsigned long long)id, status,
		   status ? "" : why);
	daemon_deliver(w->queue, WORKER, &ev);
}

static void on_engine_data(void *context, uint64_t id, struct slice piece)
{
	struct working *w = context;
	struct event ev = { .kind = EVENT_ENGINE_DATA, .engine_data = { id, piece } };

	daemon_deliver(w->queue, WORKER, &ev);
}

void working_init(struct working *w)
{
	w->engine_handler = (struct engine_client_handler){ w, on_engine_reply, on_engine_data };
	engine_client_init(&w->engine, w->loop, &w->engine_handler, w->config->engine_path);
}

void working_engine_flow(struct working *w, const struct effect_engine_flow *x)
{
	const struct engine_client_flow flow = {
		.id = x->id,
		.input = x->input,
		.closes = x->closes,
		.pauses = x->pauses,
	};

	engine_client_flow(&w->engine, &flow);
}

void engine_calls_start(struct working *w, const struct effect_engine_call *x)
{
	struct engine_client_request request = {
		.id = x->id,
		.method = x->method,
		.target = x->target,
		.body = x->body,
		.headers = x->headers,
		.timeout_ms = x->timeout_ms,
		.pieces = x->pieces,
		.hijacks = x->hijacks,
		.frames_chunks = x->frames_chunks,
	};
	struct slice query = x->target, path = slice_cut(&query, '?');

	/* Log the path without the query, because a client may have put a registry's login into
	 * it. */
	log_printf(LOG_DEBUG, "engine call %llu: %.*s %.*s", (unsigned long long)request.id,
		   SLICE_ARGS(request.method), SLICE_ARGS(path));
	/* Read the emulators again before the worker checks an image, because the kernel does not
	 * announce new ones. */
	if (slice_has_prefix(path, "/images/") && !query.len)
		w->emulated = emulation_read();
	if (x->is_fresh)
		engine_client_close_idle(&w->engine);
	if (x->method.len)
		engine_client_call(&w->engine, &request);
	else
		engine_client_adopt(&w->engine, x->id, -1);
}

void working_task_files(struct working *w, const struct effect_task_files *x)
{
	struct event ev = { .kind = EVENT_TASK_FILES, .task_files.task_id = x->task_id };
	const struct owners owners =
		owners_read(x->has_host_users ? NULL : worker_remapped_dir(w->worker));
	struct errmsg msg = { { 0 } };

	if (task_files_apply(w->config->run_dir, x, &owners, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	ev.task_files.why = slice_of(msg.text);
	if (x->count)
		daemon_deliver(w->queue, WORKER, &ev);
}

void working_processes(struct working *w, const struct effect_processes *x)
{
	struct event ev = { .kind = EVENT_PROCESSES };
	struct buf living;

	buf_init(&living, x->lines.len + 1);
	process_living(x->lines, &living);
	ev.processes.living = buf_slice(&living);
	daemon_deliver(w->queue, WORKER, &ev);
	buf_done(&living);
}
