/*
 * Implements launch.h. The job reads its order, the description of the transfer, from its standard
 * input: struct order_head, then the texts, the containers that write to the volumes, and the
 * node's certificates, each after its length. Both ends are the same binary, so the format is free
 * to change.
 */
#include "applets/daemon/transfer/launch.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/lib/runner/tool_policy.h"
#include "applets/daemon/transfer/job_run.h"
#include "base/mem.h"
#include "applets/lib/io/host_root.h"
#include "io/output.h"
#include "io/spawn.h"

enum {
	/* enough, because the managers have sent the transfer as JSON too */
	ORDER_MAX = JSON_TEXT_MAX,
	USAGE_STATUS = 125,
};

enum order_text {
	TEXT_TRANSFER, /* JSON */
	TEXT_REQUEST,
	TEXT_FOLDER,
	TEXT_FROZEN_LINK,
	TEXT_ENGINE_PATH,
	TEXT_ENGINE_DIR,
	TEXTS,
};

struct order_head {
	uint32_t writer_count;
	int measures, is_accepted;
	struct owners owners;
	int fd;
	struct tls_moved connection; /* the TLS state of the connection, if is_accepted */
	uint8_t key[TLS_KEY_LEN]; /* this field and the following are used to dial */
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
};

/* ---- in the copy of the daemon ---- */

static _Noreturn void refuse_launch(const struct launch *l, const char *why)
{
	(void)dprintf(l->result_fd, "the transfer's process cannot start: %s", why);
	_exit(-ERR_IO);
}

static void add_order_texts(const struct launch *l, struct buf *out)
{
	const char *texts[TEXTS] = {
		[TEXT_REQUEST] = l->order->request,	  [TEXT_FOLDER] = l->folder,
		[TEXT_FROZEN_LINK] = l->frozen_link,	  [TEXT_ENGINE_PATH] = l->engine_path,
		[TEXT_ENGINE_DIR] = l->order->engine_dir,
	};
	const struct transfer_message message = transfer_to_message(l->order->what);
	struct json_writer writer;
	struct buf transfer;

	buf_init(&transfer, ORDER_MAX);
	json_begin(&writer, &transfer);
	model_encode(&writer, &transfer_message_table, MODEL_STORE, &message);
	texts[TEXT_TRANSFER] = buf_str(&transfer);
	for (int i = 0; i < TEXTS; i++)
		manifest_add_string(out, slice_of(texts[i]));
	buf_done(&transfer);
	for (uint32_t i = 0; i < l->order->writer_count; i++) {
		const struct volume_writer *w = &l->order->writers[i];

		manifest_add_string(out, slice_of(w->container));
		manifest_add_string(out, (struct slice){ (const char *)&w->pid, sizeof(w->pid) });
	}
}

static void add_order_keys(const struct launch *l, struct order_head *head, struct buf *out)
{
	const struct channel_config *c = l->channels;

	head->is_accepted = l->tls != NULL;
	if (l->tls) {
		tls_taken(l->tls, tls_read(l->tls).len);
		if (!tls_is_idle(l->tls))
			refuse_launch(l, "the other node has not waited for an answer");
		tls_move_out(l->tls, &head->connection);
	} else if (l->order->what->address) {
		memcpy(head->key, c->identity->key, sizeof(head->key));
		memcpy(head->anchors, c->anchors, c->anchor_count * sizeof(*c->anchors));
		head->anchor_count = c->anchor_count;
		for (uint32_t i = 0; i < c->identity->chain_count; i++)
			manifest_add_string(out, c->identity->chain[i]);
	}
}

/* Returns the job's environment. Only restic's job, which talks to no node, gets the variables that
 * may contain a proxy's password. */
static const char *const *make_job_environment(struct arena *a, const struct transfer *x)
{
	struct strings all = { 0 };

	if (x->backup)
		all = tool_policy_environment(a);
	if (getenv(HOST_ROOT_IN_IMAGE))
		all = strings_with(a, &all, HOST_ROOT_IN_IMAGE "=1");
	const char **ended = arena_array(a, all.count + 1, sizeof(*ended));

	for (uint32_t i = 0; i < all.count; i++)
		ended[i] = all.items[i];
	return ended;
}

void launch_job(const struct launch *l)
{
	struct order_head head = { .writer_count = l->order->writer_count,
				   .measures = l->order->measures,
				   .fd = l->fd };
	struct arena a;

	arena_init(&a);
	int fd = memfd_create("order", MFD_CLOEXEC);
	const struct spawn_program job = {
		.path = SPAWN_SELF,
		.argv = (const char *[]){ "swarmbox", "transfer", NULL },
		.environment = make_job_environment(&a, l->order->what),
		/* The job's output replaces the node's log, which the job could otherwise read. */
		.streams = (const int[]){ fd, l->result_fd, l->result_fd },
	};
	struct errmsg msg = { { 0 } };
	struct buf rest;

	head.owners = owners_read(l->remapped_dir);
	buf_init(&rest, ORDER_MAX);
	add_order_texts(l, &rest);
	add_order_keys(l, &head, &rest);
	if (rest.failed)
		refuse_launch(l, "its order is too long");
	if (fd < 0 || write(fd, &head, sizeof(head)) != (ssize_t)sizeof(head) ||
	    write(fd, rest.data, rest.len) != (ssize_t)rest.len ||
	    (l->fd >= 0 && fcntl(l->fd, F_SETFD, 0) < 0))
		refuse_launch(l, strerror(errno));
	(void)spawn_replace(&job, &msg); /* returns only after an error */
	refuse_launch(l, msg.text);
}

/* ---- in the new program ---- */

/* Reads the job's order from the standard input into *head, and returns the bytes after the head,
 * in the job's arena. Returns an empty slice if the input is not an order. */
static struct slice read_job_order(struct job *job, struct order_head *head)
{
	struct stat st;
	size_t len;
	char *rest;

	if (fstat(STDIN_FILENO, &st) < 0 || st.st_nlink || st.st_size > ORDER_MAX ||
	    st.st_size <= (off_t)sizeof(*head))
		return SLICE("");
	len = (size_t)st.st_size - sizeof(*head);
	rest = arena_new(&job->arena, len);
	if (pread(STDIN_FILENO, head, sizeof(*head), 0) != (ssize_t)sizeof(*head) ||
	    pread(STDIN_FILENO, rest, len, sizeof(*head)) != (ssize_t)len)
		return SLICE("");
	return (struct slice){ rest, len };
}

/* Reads `count` writers from *rest. Returns false if it has fewer. */
static bool take_writers(struct job *job, uint32_t count, struct slice *rest)
{
	struct effect_transfer *order = &job->order;
	struct volume_writer *all = NULL;
	struct slice id;
	struct slice pid;

	for (uint32_t i = 0; i < count; i++) {
		if (!manifest_cut_string(rest, &id) || !manifest_cut_string(rest, &pid) ||
		    pid.len != sizeof(all->pid))
			return false;
		all = arena_grow(&job->arena, all, i, sizeof(*all));
		all[i].container = arena_str(&job->arena, id);
		memcpy(&all[i].pid, pid.data, pid.len);
	}
	order->writers = all;
	order->writer_count = count;
	return true;
}

/* Fills the job and its peer. Returns false if the order is invalid. */
static bool take_order(struct job_run *run, struct order_head *head, struct slice rest)
{
	struct job *job = &run->job;
	struct peer_connection *peer = &run->peer;
	struct arena *a = &job->arena;
	struct transfer *what = arena_new(a, sizeof(*what));
	struct tls_identity *own = &peer->identity;
	const char *texts[TEXTS];
	struct transfer_message message;
	struct slice text;

	for (int i = 0; i < TEXTS; i++) {
		if (!manifest_cut_string(&rest, &text))
			return false;
		texts[i] = arena_str(a, text);
	}
	if (model_parse(a, &transfer_message_table, MODEL_STORE, slice_of(texts[TEXT_TRANSFER]),
			&message, NULL) < 0)
		return false;
	*what = transfer_from_message(&message);
	job->order = (struct effect_transfer){
		.what = what,
		.request = texts[TEXT_REQUEST],
		.measures = head->measures,
		.engine_dir = texts[TEXT_ENGINE_DIR],
	};
	if (!take_writers(&run->job, head->writer_count, &rest))
		return false;
	job->folder = texts[TEXT_FOLDER];
	job->frozen_link = texts[TEXT_FROZEN_LINK];
	job->runner.engine_path = texts[TEXT_ENGINE_PATH];
	job->owners = head->owners;
	job->progress_fd = peer->fd = head->fd;
	while (own->chain_count < TLS_CHAIN_MAX && manifest_cut_string(&rest, &text))
		own->chain[own->chain_count++] = text;
	memcpy(own->key, head->key, sizeof(own->key));
	memcpy(peer->anchors, head->anchors, sizeof(peer->anchors));
	peer->anchor_count = head->anchor_count;
	if (head->is_accepted) {
		peer->tls = arena_new(a, sizeof(*peer->tls));
		tls_move_in(peer->tls, &head->connection, arena_new(a, TLS_BUFFER_FULL));
	}
	return true;
}

const struct command launch_commands[] = {
	{ .name = "", .summary = "Move an image or volumes between nodes", .arguments = "" },
	{ .name = NULL },
};

int launch_main(int argc, char **argv)
{
	struct order_head head = { 0 };
	struct job_run run = { 0 };

	(void)argv;
	(void)prctl(PR_SET_DUMPABLE, 0); /* this process has keys in its memory */
	job_run_init(&run);
	if (argc != 1 || !take_order(&run, &head, read_job_order(&run.job, &head))) {
		output_printf(
			OUTPUT_ERR,
			"swarmbox: transfer: only the daemon starts this command: see 'swarmbox "
			"image push --help'\n");
		return USAGE_STATUS;
	}
	mem_wipe(&head, sizeof(head));
	/* Replace the standard input, which closes and frees the memory file with the keys.
	 * Descriptor 0 stays in use, so that no later file gets it. */
	job_check(dup2(STDOUT_FILENO, STDIN_FILENO), "dup2");
	job_run(&run);
}
