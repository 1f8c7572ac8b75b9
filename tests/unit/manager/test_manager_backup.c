/* Backups of a real node without its daemon: what the commands create, check, refuse and
 * restore. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/backup/backup.h"
#include "applets/daemon/managing/export.h"
#include "applets/daemon/store/node_file.h"
#include "applets/daemon/managing/recover.h"
#include "cli_fake.h"
#include "crypt/token.h"
#include "applets/daemon/store/datadir.h"
#include "applets/daemon/store/snapshot.h"
#include "place.h"
#include "scratch.h"
#include "unit.h"

#define KEY "SWMKEY-1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"

/* ---- events ------------------------------------------------------------------------ */

TEST(the_description_of_a_backup)
{
	struct backup_seen seen = { .node_id = "n1", .swarm_id = "s1", .time_ns = 1, .index = 7,
				    .counts = { 1, 3, 1, 2, 0 }, .pairs = 5 };
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	CHECK_STR(backup_seen_text(&seen, &a), "node n1 of swarm s1 at index 7 (3 nodes, "
		  "1 service, 2 tasks, 0 networks, 0 secrets, 0 configs, 5 pairs)");
	backup_seen_write(&seen, ROWS_JSON, &a, &out);
	CHECK_STR(buf_str(&out), "{\"Configs\":\"0\","
		  "\"Created\":\"1970-01-01T00:00:00.000000001Z\","
		  "\"Index\":\"7\",\"Networks\":\"0\",\"Node\":\"n1\",\"Nodes\":\"3\","
		  "\"Pairs\":\"5\",\"Secrets\":\"0\","
		  "\"Services\":\"1\",\"Swarm\":\"s1\",\"Tasks\":\"2\"}\n");
	buf_done(&out);
	arena_done(&a);
}

/* ---- the commands ------------------------------------------------------------------- */

/* Answers of the running node's daemon, or of another one. */
static const struct fake_answer *answers;

/* Runs the words, in which %d is the node's folder and %o the other one; the key file contains
 * KEY. */
static void run_backup_command(struct cli_fake *f, const struct place *n,
			      const struct command *commands, const char *words)
{
	struct buf text;

	cli_fake_init(f, answers);
	f->file = KEY "\n";
	f->secret = KEY;
	buf_init(&text, 4096);
	for (; *words; words++) {
		if (words[0] == '%' && (words[1] == 'd' || words[1] == 'o'))
			buf_add_str(&text, *++words == 'd' ? n->path : n->out);
		else
			buf_add_char(&text, *words);
	}
	cli_fake_run(f, commands, buf_str(&text));
	buf_done(&text);
}

static void check_command_says(const struct place *n, const struct command *commands,
			       const char *words, int status, const char *text)
{
	struct cli_fake f;

	run_backup_command(&f, n, commands, words);
	CHECK_INT(f.status, status);
	CHECK(strstr(buf_str(status ? &f.err : &f.out), text) != NULL);
	if (status) {
		CHECK_INT(f.out.len, 0);
		CHECK(memchr(f.err.data, '\n', f.err.len) == f.err.data + f.err.len - 1);
	}
	cli_fake_done(&f);
}

/* A stopped node does not know which entries are committed: the backup contains all, as other
 * managers may have acknowledged them. */
TEST(a_stopped_node_is_backed_up_checked_and_restored)
{
	static struct place n;
	struct manager_config node;
	char restored[SCRATCH_PATH];
	struct arena a;
	struct stat st;
	int founder;

	place_make(&n);
	place_stop(&n);
	check_command_says(&n, backup_commands, " --data-dir %d --key-file k %o/b", 0,
			   "Backed up node node1 of swarm swarm1 at index ");
	CHECK(stat(scratch_file(n.out, "b"), &st) == 0 && (st.st_mode & 07777) == 0600);
	CHECK(st.st_size < 20000);
	CHECK_INT(scratch_count(n.out, "b", NULL), 1);
	check_command_says(&n, backup_commands, " --check %o/b", 0, "swarm1");
	check_command_says(&n, backup_commands, " --check --key-file k --format json %o/b", 0,
			   "\"Nodes\":\"1\",\"Pairs\":\"3\"");

	check_command_says(&n, restore_commands, " --data-dir %o/new %o/b", 0,
			   "swarmbox init --force-new-cluster --data-dir ");
	strncpy(restored, scratch_file(n.out, "new"), sizeof(restored) - 1);
	arena_init(&a);
	CHECK_INT(node_file_load(&a, restored, &node, &founder, NULL), 0);
	CHECK(node.raft_id == 0 && founder == 0);
	CHECK_STR(node.node_id, "node1");
	CHECK_STR(node.advertise_addr, "10.0.0.1:2377");
	arena_done(&a);
	check_command_says(&n, restore_commands, " --data-dir %o/new %o/b", 1,
			   "already contains a node");
	CHECK_INT(file_mkdirs(scratch_file(n.out, "fetched/" DATADIR_RECOVERY), 0700, NULL), 0);
	check_command_says(&n, restore_commands, " --data-dir %o/fetched %o/b", 0, "Restored ");
	check_command_says(&n, restore_commands, " --data-dir %o %o/b", 1,
			   "not a swarmbox data folder");
	/* The restored node can be backed up before its first start. */
	check_command_says(&n, backup_commands, " --data-dir %o/new --key-file k %o/c", 0,
			   "3 pairs");
	place_end(&n);
}

/* Starts a restored folder like a daemon. */
static void check_restored(const struct place *n, uint64_t index)
{
	static struct place restored;

	memset(&restored, 0, sizeof(restored));
	snprintf(restored.path, sizeof(restored.path), "%s", scratch_file(n->out, "new"));
	place_open(&restored, RAFT_FORCE, NULL);
	CHECK_INT(manager_raft(restored.manager)->snapshot_index, index);
	CHECK_INT(manager_state(restored.manager)->kv.pairs.count, 3);
	place_stop(&restored);
}

TEST(a_new_cluster_is_behind_until_it_has_applied_its_log)
{
	static struct place n;

	place_make(&n);
	place_put(&n, "/v1/kv/color");
	place_stop(&n);
	place_open(&n, RAFT_FORCE, NULL);
	manager_step(n.manager, &(struct event){ .kind = EVENT_START, .start = { n.wal.last } },
		     &n.fx);
	CHECK(manager_is_behind(n.manager));
	place_end(&n);
}

TEST(a_running_node_sends_all_that_it_has_recorded)
{
	static struct identity identity;
	static struct place n;
	struct fake_answer rows[] = { { "GET /v1/backup", 200, NULL, 0, 0 }, { 0 } };
	const struct raft *raft;
	uint64_t last;
	struct sink sink;
	struct buf text;

	place_make(&n);
	raft = manager_raft(n.manager);
	last = raft->snapshot_index + raft_tail_count(raft);
	buf_init(&text, 1 << 20);
	sink = sink_to_buf(&text);
	CHECK_INT(identity_load(&identity, &n.dir, NULL), 0);
	CHECK_INT(export_write(&n.config, &identity, n.manager, &sink), 0);
	identity_done(&identity);
	rows[0].body = text.data;
	rows[0].size = text.len;
	answers = rows;
	check_command_says(&n, backup_commands, " --data-dir %d --key-file k %o/b", 0, "3 pairs");
	check_command_says(&n, restore_commands, " --data-dir %o/new %o/b", 0, "Restored");
	check_restored(&n, last);
	/* An incomplete backup is refused. */
	rows[0].size = text.len - 1;
	check_command_says(&n, backup_commands, " --data-dir %d --key-file k %o/c", 1, "");
	rows[0].size = 0;
	rows[0].status = 409;
	rows[0].body = "{\"message\":\"another backup is in progress\"}";
	check_command_says(&n, backup_commands, " --data-dir %d --key-file k %o/c", 1,
			   "another backup");
	CHECK_INT(scratch_count(n.out, "c", NULL), 0);
	answers = NULL;
	buf_done(&text);
	place_end(&n);
}

TEST(a_key_is_printed_once_and_opens_it)
{
	static struct place n;
	struct seal_key key;
	struct cli_fake f;
	const char *text;

	place_make(&n);
	place_stop(&n);
	run_backup_command(&f, &n, backup_commands, " --data-dir %d %o/b");
	CHECK_INT(f.status, 0);
	text = strstr(buf_str(&f.out), "SWMKEY-1-");
	CHECK(text && !strstr(text + 1, "SWMKEY-1-"));
	CHECK_INT(unlock_parse((struct slice){ text, UNLOCK_TEXT_LEN }, &key), 0);
	CHECK(strncmp(text, KEY, UNLOCK_TEXT_LEN) != 0);
	check_command_says(&n, backup_commands, " --check %o/b", 1, "made with another key");
	cli_fake_done(&f);
	run_backup_command(&f, &n, backup_commands, " -q --force --data-dir %d %o/b");
	CHECK_INT(f.out.len, UNLOCK_TEXT_LEN + 1);
	cli_fake_done(&f);
	run_backup_command(&f, &n, backup_commands, " -q --force --key-file k --data-dir %d %o/b");
	CHECK_INT(f.out.len + f.err.len, 0);
	cli_fake_done(&f);
	place_end(&n);
}

TEST(an_existing_file_is_replaced_only_with_force)
{
	static struct place n;
	int fd;

	place_make(&n);
	place_stop(&n);
	scratch_write(scratch_file(n.out, "b"), "mine", 4);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 1, "--force");
	CHECK(stat(scratch_file(n.out, "b"), &(struct stat){ 0 }) == 0);
	CHECK_INT(scratch_count(n.out, "b", NULL), 1);
	/* Another backup is in progress. */
	fd = open(scratch_file(n.out, "c.new"), O_RDWR | O_CREAT, 0600);
	CHECK(fd >= 0 && flock(fd, LOCK_EX) == 0);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/c", 1,
			   "another backup");
	CHECK_INT(scratch_count(n.out, "c", NULL), 1);
	close(fd);
	/* The file of a killed backup does not matter. */
	scratch_write(scratch_file(n.out, "b.new"), "half", 4);
	check_command_says(&n, backup_commands, " --force --key-file k --data-dir %d %o/b", 0,
			   "Backed up");
	CHECK_INT(scratch_count(n.out, "b", NULL), 1);
	check_command_says(&n, backup_commands, " --check %o/b", 0, "node1");
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/none/b", 1, "none");
	check_command_says(&n, backup_commands, " --key-file k --data-dir %o %o/c", 1,
			   "does not contain a manager");
	CHECK_INT(scratch_count(n.out, "b", NULL), 1);
	place_end(&n);
}

TEST(every_changed_byte_and_every_cut_is_refused_and_nothing_is_written)
{
	static struct place n;
	char path[SCRATCH_PATH];
	char *bytes;
	size_t size;

	place_make(&n);
	place_stop(&n);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 0, "Backed up");
	strncpy(path, scratch_file(n.out, "b"), sizeof(path) - 1);
	bytes = scratch_read(path, &size);
	CHECK(bytes && !memmem(bytes, size, "node1", 5) && !memmem(bytes, size, "value", 5));
	for (size_t at = 0; at < size && !unit_failed(); at += at < 100 ? 1 : 499) {
		bytes[at] ^= 1;
		scratch_write(path, bytes, size);
		check_command_says(&n, restore_commands, " --data-dir %o/new %o/b", 1, "damaged");
		bytes[at] ^= 1;
		scratch_write(path, bytes, at);
		check_command_says(&n, restore_commands, " --data-dir %o/new %o/b", 1,
				   "it cannot be restored");
	}
	CHECK_INT(scratch_count(n.out, "new", NULL), 0);
	free(bytes);
	place_end(&n);
}

/* Replaces the node's certificate by a worker's. */
static void demote_certificate(struct place *n)
{
	struct x509_issue what = { .not_before_s = 1800000000, .not_after_s = 1900000000 };
	static struct identity t, worker;
	struct buf der, chain, key;

	buf_init(&der, X509_DER_MAX);
	buf_init(&chain, 2 * X509_PEM_MAX);
	buf_init(&key, X509_PEM_MAX);
	CHECK_INT(identity_load(&t, &n->dir, NULL), 0);
	CHECK_INT(pem_read_key(t.root_key, what.issuer_key), 0);
	what.issuer = t.identity.chain[1];
	what.subject = t.cert.subject;
	snprintf(what.subject.unit, sizeof(what.subject.unit), "swarm-worker");
	memcpy(what.point, t.cert.point, sizeof(what.point));
	what.serial[0] = 1;
	CHECK_INT(x509_issue(&what, &der, NULL), 0);
	pem_write(&chain, "CERTIFICATE", buf_slice(&der));
	pem_write_key(&key, t.identity.key);
	CHECK_INT(identity_take(&worker, buf_slice(&chain), buf_slice(&key), t.roots,
				(struct slice){ NULL, 0 }, NULL),
		  0);
	CHECK_INT(identity_save(&worker, &n->dir, NULL), 0);
	identity_done(&worker);
	identity_done(&t);
	buf_done(&der);
	buf_done(&chain);
	buf_done(&key);
}

TEST(a_former_manager_is_refused)
{
	static struct place n;

	place_make(&n);
	demote_certificate(&n);
	place_stop(&n);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 1,
			   "is not a manager");
	CHECK_INT(scratch_count(n.out, "b", NULL), 0);
	place_end(&n);
}

/* A valid backup of something that is not a node. */
TEST(a_folder_that_holds_no_node_that_can_run_is_refused)
{
	static struct place n;
	char text[] = "{\"NodeID\":\"another\"}", raft[2 * SCRATCH_PATH], name[SCRATCH_PATH];

	place_make(&n);
	place_stop(&n);
	scratch_write(scratch_file(n.path, "node.json"), text, sizeof(text) - 1);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 1,
			   "certificate");
	scratch_write(scratch_file(n.path, "node.json"), "{", 1);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 1, "node.json");
	CHECK_INT(node_file_save(n.path, &n.config, 0, NULL), 0);
	snprintf(raft, sizeof(raft), "%s/raft", n.path);
	CHECK_INT(scratch_count(raft, "snapshot-", name), 1);
	scratch_write(scratch_file(raft, name), "rotten", 6);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 1, "damaged");
	CHECK_INT(scratch_count(n.out, "b", NULL), 0);
	place_end(&n);
}

/* The unlock key opens the backup, whether a locked daemon is running or not. */
TEST(a_locked_node_is_backed_up_with_the_unlock_key)
{
	static const struct fake_answer locked[] = { { "GET /v1/backup", 503, "{}", 0, 0 }, { 0 } };
	static struct place n;
	struct seal_key unlock;

	place_make(&n);
	CHECK_INT(unlock_parse(SLICE(KEY), &unlock), 0);
	CHECK_INT(datadir_lock(&n.dir, &unlock, NULL), 0);
	answers = locked;
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/a", 0, "3 pairs");
	answers = NULL;
	place_stop(&n);
	check_command_says(&n, backup_commands, " --key-file k --data-dir %d %o/b", 0, "3 pairs");
	check_command_says(&n, restore_commands, " --data-dir %o/new %o/b", 0, "Restored");
	unlock.bytes[0]++;
	CHECK_INT(datadir_open(&n.dir, n.path, NULL), 0);
	CHECK_INT(datadir_unlock(&n.dir, &unlock, NULL), ERR_DENIED);
	datadir_close(&n.dir);
	place_end(&n);
}

/* ---- format 1 ----------------------------------------------------------------------- */

#define GOLDEN "tests/golden/formats/backup-1"
#define GOLDEN_KEY "SWMKEY-1-AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

static void restore_golden(struct cli_fake *f, struct place *n, const char *file)
{
	char words[4 * SCRATCH_PATH];

	snprintf(words, sizeof(words), " --data-dir %s --key-file k %s", n->path, file);
	cli_fake_init(f, NULL);
	f->file = GOLDEN_KEY;
	cli_fake_run(f, restore_commands, words);
}

static void check_golden_restores(const char *file, const char *unlock, const char *said)
{
	static struct identity identity;
	static struct place n;
	const struct state *state;
	struct cli_fake f;

	memset(&n, 0, sizeof(n));
	scratch_make(n.path);
	scratch_make(n.out);
	restore_golden(&f, &n, file);
	CHECK_INT(f.status, 0);
	CHECK(strstr(buf_str(&f.out), said) != NULL);
	cli_fake_done(&f);
	CHECK_INT(datadir_look(&n.dir, n.path, NULL), 0);
	CHECK_INT(n.dir.locked, unlock != NULL);
	datadir_close(&n.dir);
	place_open(&n, RAFT_FORCE, unlock);
	CHECK_INT(identity_load(&identity, &n.dir, NULL), 0);
	identity_done(&identity);
	place_start(&n);
	state = manager_state(n.manager);
	CHECK(state_find_name(state, OBJECT_SERVICE, "web") != NULL);
	CHECK(slice_is(pair_value(pairs_find(&state->kv.pairs, SLICE("color"))), "red"));
	place_end(&n);
}

TEST(a_backup_of_format_1_restores)
{
	check_golden_restores(GOLDEN, NULL, "at index 16 (1 node, 1 service, 0 tasks, 1 network");
}

TEST(a_locked_backup_of_format_1_restores_as_a_locked_folder)
{
	size_t n = 0;
	char *text = scratch_read("tests/golden/folder/2026-12-17-locked/unlock-key", &n);
	char key[UNLOCK_TEXT_LEN + 1];

	snprintf(key, sizeof(key), "%.*s", UNLOCK_TEXT_LEN, text);
	free(text);
	check_golden_restores(GOLDEN "-locked", key, "locked with the swarm's unlock key");
}

/* Those names would become files. */
TEST(a_backup_of_format_1_with_a_foreign_name_is_refused_and_nothing_is_written)
{
	static const struct seal_key key = { { 1 } };
	static struct sealed_writer w;
	static struct place n;
	struct sealed_place place;
	struct folder folder;
	struct cli_fake f;
	size_t len = 0;
	char *text = scratch_read("tests/fuzz/seeds/backup/text-1", &len);

	scratch_make(n.path);
	scratch_make(n.out);
	memcpy(memmem(text, len, "wal-0000", 8), "../x", 4);
	CHECK_INT(backup_place(scratch_file(n.out, "b"), &folder, &place, NULL), 0);
	place.fd = openat(folder.fd, "b", O_RDWR | O_CREAT, 0600);
	sealed_begin(&w, &folder_copy_kind, &place, &key, 1);
	CHECK_INT(sealed_put(&w, (struct slice){ text, len }), 0);
	CHECK_INT(sealed_finish(&w, NULL), 0);
	close(place.fd);
	folder_close(&folder);
	free(text);
	restore_golden(&f, &n, scratch_file(n.out, "b"));
	CHECK(f.status == 1 && strstr(buf_str(&f.err), "unexpected content") != NULL);
	CHECK_INT(scratch_count(n.path, "", NULL), 2);	/* . and .. */
	cli_fake_done(&f);
	scratch_remove(n.path);
	scratch_remove(n.out);
}
