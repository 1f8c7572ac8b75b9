/* A saved state or a peer with too high a format number is refused with a line that says what to
 * do. tests/lab/upgrade/test_newer_formats.sh tests the formats whose number is not encrypted. */
#include <stdio.h>
#include <string.h>
#include "applets/backup/backup.h"
#include "applets/daemon/managing/recover.h"
#include "crypt/token.h"
#include "applets/daemon/store/snapshot.h"
#include "golden.h"
#include "io/log.h"
#include "place.h"
#include "relay.h"
#include "unit.h"

static void check_refusal(int err, const struct errmsg *msg)
{
	CHECK_INT(err, ERR_UNSUPPORTED);
	CHECK(strstr(msg->text, "newer version of swarmbox") != NULL);
	CHECK(strstr(msg->text, "use that version") != NULL);
}

/* Writes the file's text again, with a later format of the saved state. */
static void write_later_state(struct sealed_reader *from, struct sealed_writer *to)
{
	struct slice piece;
	struct buf text;
	char *head;

	buf_init(&text, GOLDEN_MAX);
	while (sealed_next(from, &piece, NULL) == 0 && piece.len)
		buf_add_slice(&text, piece);
	head = memmem(text.data, text.len, "{\"Format\":", 10);
	CHECK(head != NULL);
	head[10] = '9';
	CHECK_INT(sealed_put(to, buf_slice(&text)), 0);
	buf_done(&text);
}

static int refuse_to_save(void *context, struct errmsg *msg)
{
	(void)context;
	return errmsg_set(msg, ERR_IO, "the manager took its folder for damaged");
}

static void ignore_recovery_log(void *context, enum log_level level, const char *text)
{
	(void)context;
	(void)level;
	(void)text;
}

/* The node knows another manager, from which it would repair a damaged snapshot. */
TEST(a_snapshot_with_a_newer_state_is_refused_and_kept)
{
	static struct snapshot_reader reader;
	static struct snapshot_writer writer;
	static struct place n;
	struct recovery r = { .folder = &n.dir.raft,
			      .key = &n.dir.key,
			      .config = &n.config,
			      .wal = &n.wal,
			      .save = refuse_to_save,
			      .log = ignore_recovery_log };
	struct errmsg msg = { "" };
	const char *before;

	place_copy(&n, "7f8de1ea/manager");
	place_open(&n, RAFT_JOIN, NULL);
	CHECK(!unit_failed());
	wal_close(&n.wal);
	CHECK_INT(snapshot_open(&reader, r.folder, r.key, 0, NULL), 0);
	CHECK_INT(snapshot_begin(&writer, r.folder, r.key, reader.index, NULL), 0);
	write_later_state(&reader.file, &writer.file);
	snapshot_close(&reader);
	CHECK_INT(snapshot_finish(&writer, NULL), 0);
	before = golden_sums(&n.arena, n.path);
	n.config.contacts = strings_with(&n.arena, &n.config.contacts, "192.0.2.99:2377");
	check_refusal(recover_manager(&r, &msg), &msg);
	manager_free(r.manager);
	(void)unit_check_str(golden_sums(&n.arena, n.path), before, "files", __FILE__, __LINE__);
	place_end(&n);
}

TEST(a_backup_with_a_newer_state_is_refused)
{
	static struct sealed_reader reader;
	static struct sealed_writer writer;
	static struct backup b;
	struct sealed_place from = { .name = "manager.backup" }, to = { .name = "later" };
	struct errmsg msg = { "" };
	char path[SCRATCH_PATH];
	struct folder folder;
	struct seal_key key;
	struct arena a;

	scratch_make(path);
	golden_copy("7f8de1ea", path);
	CHECK_INT(unlock_parse(slice_trim(golden_read("7f8de1ea/manager.backup.key")), &key), 0);
	CHECK_INT(folder_open(&folder, path, NULL), 0);
	from.folder = to.folder = &folder;
	from.fd = folder_file_open(&folder, from.name);
	to.fd = folder_create(&folder, to.name, NULL);
	CHECK_INT(sealed_open(&reader, &backup_kind, &from, &key, NULL), 0);
	sealed_begin(&writer, &backup_kind, &to, &key, reader.number);
	write_later_state(&reader, &writer);
	CHECK_INT(sealed_finish(&writer, NULL), 0);
	arena_init(&a);
	check_refusal(backup_open(&b, &to, &key, &a, &msg), &msg);
	arena_done(&a);
	folder_file_close(&folder, from.fd);
	folder_file_close(&folder, to.fd);
	folder_close(&folder);
	scratch_remove(path);
}

/* ---- peers ---- */

enum { VERSION_AT = FRAMES_HEAD + 4, LATER_VERSION = 99 };

static struct relay relay;
static struct errmsg join_failure;

static bool has_logged(const char *line)
{
	struct buf text;
	bool has;

	buf_init(&text, 2 * (size_t)LOG_RECENT_MAX);
	log_recent(&text);
	has = strstr(buf_str(&text), line) != NULL;
	buf_done(&text);
	return has;
}

/* Raises the version in that side's hello, before the relay passes it on. */
static void make_side_later(struct relay_side *side, const char *magic)
{
	RELAY_WAIT(&relay, side->said.len);
	CHECK(side->said.len > VERSION_AT && side->passed_bytes == 0);
	memcpy(side->said.data + FRAMES_HEAD, magic, VERSION_AT - FRAMES_HEAD);
	side->said.data[VERSION_AT] = LATER_VERSION;
}

static void check_agent_refused(struct relay_side *later, const char *magic, const char *line)
{
	const char *address = relay.address;

	relay_open(&relay);
	/* reset the log's rate limit, which other tests may have reached */
	io_clock_advance((uint64_t)LOG_BURST * LOG_EVERY_MS);
	agent_client_managers(&relay.nodes->agent, &(struct strings){ &address, 1 });
	make_side_later(later, magic);
	RELAY_WAIT(&relay, has_logged(line));
	(void)unit_check_int((long long)relay.nodes->heard.len, 0, "heard", __FILE__, __LINE__);
	relay_close(&relay);
}

TEST(the_cluster_port_refuses_a_newer_agent)
{
	check_agent_refused(
		&relay.client, "SWAG",
		"refused: it uses version 99 of the agents' protocol, this node version "
		"1: install the newer swarmbox on this node");
}

TEST(the_cluster_port_refuses_a_newer_manager)
{
	check_agent_refused(&relay.client, "SWBX",
			    "refused: it uses version 99 of the managers' protocol, this node "
			    "version 2: install the newer swarmbox on this node");
}

TEST(an_agent_refuses_a_newer_manager)
{
	check_agent_refused(&relay.server, "SWBX",
			    "0: it uses version 99 of the managers' protocol, this node version 2: "
			    "install the newer swarmbox on this node");
}

static void on_join_ended(void *context, int status, struct slice body)
{
	*(int *)context = errmsg_set(&join_failure, status, "%.*s", SLICE_ARGS(body));
}

TEST(a_node_does_not_join_a_newer_manager)
{
	const char *address = relay.address;
	struct enrol join;
	int status = 0;

	relay_open(&relay);
	join = (struct enrol){ .context = &status,
			       .loop = &relay.nodes->loop,
			       .channels = &relay.nodes->stranger.config,
			       .request = SLICE("{}"),
			       .done = on_join_ended };
	CHECK_INT(enrol_start(&join, &(struct strings){ &address, 1 }, NULL), 0);
	make_side_later(&relay.server, "SWBX");
	RELAY_WAIT(&relay, status);
	enrol_done(&join);
	relay_close(&relay);
	CHECK_INT(status, ERR_UNSUPPORTED);
	CHECK(strstr(join_failure.text,
		     "version 99 of the managers' protocol, this node version 2: "
		     "install the newer swarmbox on this node") != NULL);
}
