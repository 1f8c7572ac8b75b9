/* Reads existing backups. Implements backup.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/backup/backup.h"
#include "applets/daemon/managing/export.h"
#include "applets/daemon/store/node_file.h"
#include "applets/daemon/managing/recover.h"
#include "applets/manager/authority.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/token.h"
#include "io/clock.h"

enum { TRIAL_ROUNDS_MAX = 1000 };	/* a manager needs a handful */

const char backup_key_prompt[] = "Please enter the backup's key: ";

const struct sealed_kind backup_kind = {
	.magic = { 'S', 'W', 'B', 'X', 'B', 'A', 'K', '\n' }, .version = 2,
	.purpose = "swarmbox backup 2", .length_max = UINT64_C(2) << 30, .what = "backup",
	.remedy = "; it cannot be restored",
};

static int refuse_damaged(const struct backup *b, const char *what, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_CORRUPT, "%.200s/%s: %s%s", b->place.folder->path, b->place.name,
			  what, backup_kind.remedy);
}

/* ---- trial start ------------------------------------------------------------------------- */

struct trial {
	struct manager *manager;
	struct effects fx;
	uint64_t now_ms;
	uint64_t appended, durable;	/* number of WAL records */
	int flush, failed;
};

static void step_trial(struct trial *t, struct event *ev)
{
	ev->now_ms = t->now_ms;
	ev->wall_ns = clock_wall_ns();
	effects_reset(&t->fx);
	manager_step(t->manager, ev, &t->fx);
	for (uint32_t i = 0; i < t->fx.count; i++) {
		const struct effect *x = &t->fx.items[i];

		if (x->kind == EFFECT_WAL_APPEND)
			t->appended = x->wal_append.record;
		t->flush |= x->kind == EFFECT_FLUSH;
		t->failed |= x->kind == EFFECT_EXIT || x->kind == EFFECT_RESTART;
	}
}

/* Runs the manager until it leads and has applied everything. */
static int run_trial(struct trial *t)
{
	struct event start = { .kind = EVENT_START, .start.record = t->durable };

	effects_init(&t->fx);
	step_trial(t, &start);
	for (int i = 0; i < TRIAL_ROUNDS_MAX && !t->failed; i++) {
		struct event ev = { .kind = EVENT_TIMER };

		if (raft_is_ready(manager_raft(t->manager)))
			break;
		if (t->flush) {
			t->flush = 0;
			ev.kind = EVENT_FLUSH;
		} else if (t->appended > t->durable) {
			ev.kind = EVENT_WAL_DONE;
			ev.wal_done.record = t->durable = t->appended;
		} else {
			t->now_ms += RAFT_HEARTBEAT_MS;
		}
		step_trial(t, &ev);
	}
	effects_done(&t->fx);
	return raft_is_ready(manager_raft(t->manager)) ? 0 : ERR_CORRUPT;
}

int backup_load(struct backup *b, struct manager *m, struct errmsg *msg)
{
	struct slice piece = { 0 };
	uint64_t at = 0;
	int err;

	do {
		err = backup_read_state(b, at, &piece, msg);
		if (err == 0 && piece.len)
			err = manager_recover_snapshot(m, piece, msg);
		at += piece.len;
	} while (err == 0 && piece.len);
	return err < 0 ? err : manager_recovered(m, msg);
}

static void count_objects(const struct manager *m, struct backup_seen *seen)
{
	const struct state *s = manager_state(m);

	for (int kind = 0; kind < OBJECT_KINDS; kind++)
		seen->counts[kind] = s->objects[kind].count;
	seen->pairs = s->kv.pairs.count;
}

static int try_state(struct backup *b, struct errmsg *msg)
{
	struct trial t = { .now_ms = 1, .manager = manager_new(&b->node, 1) };
	int err = backup_load(b, t.manager, msg);

	b->level = state_data_level(manager_state(t.manager));
	b->seen.index = manager_raft(t.manager)->snapshot_index;
	if (err == 0) {
		err = run_trial(&t);
		count_objects(t.manager, &b->seen);
		if (err < 0)
			err = refuse_damaged(b, "no manager can start from it", msg);
	}
	manager_free(t.manager);
	return err;
}

static int ignore_save(void *context, struct errmsg *msg)
{
	(void)context;
	(void)msg;
	return 0;
}

static void ignore_line(void *context, enum log_level level, const char *text)
{
	(void)context;
	(void)level;
	(void)text;
}

int backup_recover(struct recovery *r, struct errmsg *msg)
{
	r->save = ignore_save;
	r->log = ignore_line;
	return recover_manager(r, msg);
}

/* Like try_state, for the log and the snapshot of format 1. */
static int try_copied_log(struct backup *b, const struct seal_key *key, struct errmsg *msg)
{
	static struct wal wal;
	struct folder view;
	struct recovery r = { .folder = &view, .key = key, .config = &b->node, .wal = &wal };
	struct errmsg why = { { 0 } };
	int err;

	folder_copy_view(&b->copy, b->place.name, &view);
	err = backup_recover(&r, &why);
	if (err == 0) {
		const struct raft *raft = manager_raft(r.manager);
		struct trial t = { .manager = r.manager, .now_ms = 1, .appended = wal.last,
				   .durable = wal.last };

		wal_close(&wal);
		b->seen.index = raft->snapshot_index + raft_tail_count(raft);
		err = run_trial(&t);
		count_objects(r.manager, &b->seen);
	}
	if (r.manager)
		manager_free(r.manager);
	return err < 0 ? refuse_damaged(b, "no manager can start from it", msg) : 0;
}

/* ---- reading ------------------------------------------------------------------------------ */

/* Reads, and so authenticates, every byte. */
static int read_every_byte(struct backup *b, struct errmsg *msg)
{
	unsigned long long whole = sealed_size(&b->file);
	struct slice piece;
	struct stat st;
	int err;

	if (fstat(b->place.fd, &st) < 0)
		return folder_error(b->place.folder, b->place.name, msg);
	if ((unsigned long long)st.st_size != whole)
		return errmsg_set(msg, ERR_CORRUPT, "%.200s/%s: it has %llu bytes and should have "
				  "%llu%s", b->place.folder->path, b->place.name,
				  (unsigned long long)st.st_size, whole, backup_kind.remedy);
	do {
		err = sealed_next(&b->file, &piece, msg);
	} while (err == 0 && piece.len > 0);
	return err;
}

/* Reads the part at b->state_at, and moves that to the next part. */
static int read_part(struct backup *b, struct buf *out, struct errmsg *msg)
{
	char length[4] = { 0 };
	struct buf head;
	uint64_t n = 0;
	int err;

	buf_init(&head, sizeof(length));
	err = sealed_append(&b->file, b->state_at, sizeof(length), &head, msg);
	if (head.len == sizeof(length))
		n = bytes_get_u32(head.data);
	buf_done(&head);
	if (err == 0)
		err = sealed_append(&b->file, b->state_at + sizeof(length), n, out, msg);
	b->state_at += sizeof(length) + n;
	if (err == 0 && (out->failed || out->len != n || n == 0))
		err = refuse_damaged(b, "unexpected content", msg);
	return err;
}

static int read_node_part(struct backup *b, struct arena *a, struct errmsg *msg)
{
	struct buf text;
	int founder, err;

	buf_init(&text, EXPORT_NODE_MAX);
	err = b->copy.count ? folder_copy_read(&b->copy, COPIED_NODE, &text, msg) :
			      read_part(b, &text, msg);
	b->node = (struct manager_config){ .begin = RAFT_FORCE, .hostname = "",
					   .engine_socket = "", .data_dir = "" };
	if (err == 0 && node_file_parse(a, buf_slice(&text), &b->node, &founder, NULL) < 0)
		err = refuse_damaged(b, "its node.json is invalid", msg);
	buf_done(&text);
	b->node.raft_id = 1;
	b->seen = (struct backup_seen){ .node_id = b->node.node_id, .swarm_id = "",
					.time_ns = (int64_t)b->file.number * SECOND_NS };
	return err;
}

/* key: of the data folder, in format 1; else NULL. */
static int read_identity(struct backup *b, const struct seal_key *key, struct arena *a,
			 struct errmsg *msg)
{
	const struct x509_name *subject = &b->identity.cert.subject;
	struct buf text;
	int err;

	buf_init(&text, TRUST_TEXT_MAX + 2048);
	err = key ? folder_copy_read(&b->copy, COPIED_IDENTITY, &text, msg) :
		    read_part(b, &text, msg);
	if (err == 0 && ((key ? identity_unseal(&b->identity, key, &text) :
				identity_parse(&b->identity, buf_slice(&text))) < 0 ||
			 strcmp(subject->common_name, b->node.node_id) != 0 ||
			 strcmp(subject->unit, authority_manager_unit) != 0))
		err = refuse_damaged(b, "its certificate is invalid", msg);
	if (err == 0)
		b->seen.swarm_id = arena_str(a, slice_of(subject->organisation));
	if (text.data)
		mem_wipe(text.data, text.len);
	buf_done(&text);
	return err;
}

/* Reads the data folder's key of format 1, unless it is locked. */
static int read_copied_key(struct backup *b, struct seal_key *key, struct errmsg *msg)
{
	struct buf file;
	int err;

	buf_init(&file, BACKUP_KEY_FILE_MAX);
	err = folder_copy_read(&b->copy, COPIED_KEY, &file, msg);
	if (err == 0) {
		err = file.failed ? ERR_CORRUPT : datadir_key_parse(buf_slice(&file), key);
		b->seen.is_locked = err == 1;
		err = err < 0 ? refuse_damaged(b, "its data folder's key is invalid", msg) : 0;
	}
	buf_wipe(&file);
	return err;
}

static int read_folder_copy(struct backup *b, struct arena *a, struct errmsg *msg)
{
	struct seal_key key;
	int err = folder_copy_open(&b->copy, &b->file, a, msg);

	if (err == ERR_INVALID)
		return refuse_damaged(b, "unexpected content", msg);
	if (err == 0)
		err = read_node_part(b, a, msg);
	if (err == 0)
		err = read_copied_key(b, &key, msg);
	if (err == 0 && !b->seen.is_locked)
		err = read_identity(b, &key, a, msg);
	if (err == 0 && !b->seen.is_locked)
		err = try_copied_log(b, &key, msg);
	mem_wipe(&key, sizeof(key));
	return err;
}

static int read_export(struct backup *b, struct arena *a, struct errmsg *msg)
{
	int err = read_node_part(b, a, msg);

	if (err == 0)
		err = read_identity(b, NULL, a, msg);
	return err < 0 ? err : try_state(b, msg);
}

int backup_open(struct backup *b, const struct sealed_place *place, const struct seal_key *key,
		struct arena *a, struct errmsg *msg)
{
	int err, is_copy;

	*b = (struct backup){ .place = *place };
	err = sealed_open(&b->file, &backup_kind, place, key, msg);
	is_copy = err == ERR_UNSUPPORTED;
	if (is_copy)
		err = sealed_open(&b->file, &folder_copy_kind, place, key, msg);
	if (err < 0)
		return err;
	err = read_every_byte(b, msg);
	if (err == 0)
		err = is_copy ? read_folder_copy(b, a, msg) : read_export(b, a, msg);
	if (err < 0)
		backup_close(b);
	return err;
}

int backup_read_state(struct backup *b, uint64_t offset, struct slice *piece, struct errmsg *msg)
{
	return sealed_read(&b->file, b->state_at + offset, SEALED_PIECE, piece, msg);
}

void backup_close(struct backup *b)
{
	identity_done(&b->identity);
	sealed_close(&b->file);
}

/* ---- files and keys ----------------------------------------------------------------- */

int backup_place(const char *path, struct folder *folder, struct sealed_place *place,
		 struct errmsg *msg)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
	char above[FILE_PATH_MAX];
	struct stat st;
	int n = snprintf(above, sizeof(above), "%.*s", slash ? (int)(slash - path) : 1,
			 slash ? path : ".");

	if (slash == path)
		n = snprintf(above, sizeof(above), "/");
	if (!*name || strlen(name) + sizeof(".new") > sizeof(place->name) ||
	    n >= (int)sizeof(above))
		return errmsg_set(msg, ERR_INVALID, "%.300s: not a file's path", path);
	if (stat(above, &st) < 0)	/* folder_open would create it */
		return errmsg_set(msg, file_code(errno), "%.300s: %s", above, strerror(errno));
	*place = (struct sealed_place){ .folder = folder, .fd = -1 };
	snprintf(place->name, sizeof(place->name), "%s", name);
	return folder_open(folder, above, msg);
}

int backup_open_path(struct backup *b, const char *path, const struct seal_key *key,
		     struct arena *a, struct folder *folder, struct errmsg *msg)
{
	struct sealed_place place;
	struct stat st;
	int err = backup_place(path, folder, &place, msg);

	if (err < 0)
		return err;
	place.fd = openat(folder->fd, place.name, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (place.fd < 0)
		err = errmsg_set(msg, file_code(errno), "%.300s: %s", path, strerror(errno));
	else if (fstat(place.fd, &st) < 0 || !S_ISREG(st.st_mode))
		err = errmsg_set(msg, ERR_INVALID, "%.300s: not a file", path);
	else
		err = backup_open(b, &place, key, a, msg);
	if (err == 0)
		return 0;
	if (place.fd >= 0)
		close(place.fd);
	folder_close(folder);
	return err;
}

int backup_open_argument(struct backup *b, struct cli *cli, const char *key_file,
			 struct folder *folder, struct errmsg *msg)
{
	struct seal_key key;
	int err = backup_read_key(cli, key_file, backup_key_prompt, &key, msg);

	if (err == 0)
		err = backup_open_path(b, cli->args[0], &key, cli->arena, folder, msg);
	mem_wipe(&key, sizeof(key));
	return err;
}

void backup_close_path(struct backup *b, struct folder *folder)
{
	backup_close(b);
	close(b->place.fd);
	folder_close(folder);
}

/* Returns 1 if the text has exactly one key, perhaps among the words that were printed with it. */
static int find_only_key(struct slice text, struct seal_key *key)
{
	int count = 0;

	for (; text.len >= UNLOCK_TEXT_LEN; text = slice_skip(text, 1)) {
		const struct slice word = { text.data, UNLOCK_TEXT_LEN };

		if (text.len == UNLOCK_TEXT_LEN || strchr(" \t\r\n", text.data[UNLOCK_TEXT_LEN]))
			count += unlock_parse(word, key) == 0;
	}
	return count == 1;
}

int backup_read_key(struct cli *cli, const char *key_file, const char *prompt,
		    struct seal_key *key, struct errmsg *msg)
{
	struct buf text;
	int err;

	buf_init(&text, CLI_SECRET_MAX);
	if (key_file)
		err = cli->read_file(cli, key_file, CLI_SECRET_MAX, &text, msg);
	else
		err = cli->read_secret(cli, prompt, &text, msg);
	if (err == 0 && !find_only_key(buf_slice(&text), key))
		err = errmsg_set(msg, ERR_INVALID, "%s%snot a key: a key begins with SWMKEY-1- and "
				 "has %d characters", key_file ? key_file : "",
				 key_file ? ": " : "", UNLOCK_TEXT_LEN);
	if (text.data)
		mem_wipe(text.data, text.len);
	buf_done(&text);
	return err;
}
