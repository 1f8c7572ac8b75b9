/* Everything that the releases have stored must open completely, and today's code must write the
 * same bytes (tests/golden/README.md). test_golden_connections.c tests the copy of a volume. */
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "applets/backup/backup.h"
#include "applets/daemon/managing/export.h"
#include "applets/daemon/store/node_file.h"
#include "applets/lb/acme/acme.h"
#include "applets/manager/state/object.h"
#include "applets/manager/state/saved.h"
#include "applets/lib/routes/keyring.h"
#include "base/bytes.h"
#include "applets/lib/net/netmap.h"
#include "crypt/sha256.h"
#include "crypt/site.h"
#include "crypt/token.h"
#include "applets/daemon/store/snapshot.h"
#include "golden.h"
#include "machine_fake.h"
#include "applets/lib/model/level.h"
#include "place.h"
#include "unit.h"

enum {
	SEALED_SALT_AT = 32, /* no byte before this offset is random */
	SEGMENT_SALT_AT = 24,
	RECORD_DURABLE_AT = 8,
	IDENTITY_MAGIC_LEN = 8,
};

static const struct folder_case {
	const char *name; /* NAME.state has its whole state */
	int is_locked; /* the folder is locked with NAME.key */
	/* Set for the folders of commit 44a9554, which wrote more than today's code: a
	 * transaction's zero values, and the first manager's address pool in node.json. */
	int writes_more;
} folders[] = {
	{ "44a9554/manager", 0, 1 },  { "44a9554/locked", 1, 1 },   { "7f8de1ea/manager", 0, 0 },
	{ "47c62312/manager", 0, 0 }, { "04788534/manager", 0, 0 }, { "5f01a2f4/manager", 0, 0 },
	{ "6b0127b3/manager", 0, 0 }, { "25d82f3d/manager", 0, 0 }, { "d94d3e7d/manager", 0, 0 },
};

static struct arena arena;
static struct place node;
static struct buf written;

static void end_stored_test(void)
{
	buf_done(&written);
	arena_done(&arena);
}

static void begin_stored_test(void)
{
	arena_init(&arena);
	buf_init(&written, GOLDEN_MAX);
	unit_after_test(end_stored_test);
}

static int put_written(void *context, struct slice bytes)
{
	buf_add_slice(context, bytes);
	return 0;
}

static struct sink *empty_sink(void)
{
	static struct sink sink = { .put = put_written, .context = &written };

	buf_reset(&written);
	return &sink;
}

static struct slice read_suffixed(const char *name, const char *suffix)
{
	return golden_read(arena_printf(&arena, "%s%s", name, suffix));
}

static const char *read_golden_key(const char *name)
{
	return arena_str(&arena, slice_trim(read_suffixed(name, ".key")));
}

static struct slice first_bytes(struct slice bytes, size_t n)
{
	return (struct slice){ bytes.data, bytes.len < n ? bytes.len : n };
}

/* Returns the only file with that prefix in the golden folder's raft/. */
static struct slice read_raft_file(const char *folder, const char *prefix)
{
	const char *raft = arena_printf(&arena, GOLDEN "%s/raft", folder);
	char name[SCRATCH_PATH] = "";

	(void)unit_check_int(scratch_count(raft, prefix, name), 1, raft, __FILE__, __LINE__);
	return golden_read_path(arena_printf(&arena, "%s/%s", raft, name));
}

/* Runs the check on an open copy of each manager's folder. */
static void for_each_folder(void (*check)(const struct folder_case *c))
{
	begin_stored_test();
	for (size_t i = 0; i < sizeof(folders) / sizeof(*folders) && !unit_failed(); i++) {
		const struct folder_case *c = &folders[i];

		place_copy(&node, c->name);
		place_open(&node, RAFT_JOIN, c->is_locked ? read_golden_key(c->name) : NULL);
		if (!unit_failed())
			check(c);
		place_end(&node);
	}
}

/* ---- the state ---- */

static struct slice cut_to_state(struct slice snapshot)
{
	const char *head = memmem(snapshot.data, snapshot.len, "{\"Format\":", 10);

	return slice_skip(snapshot, head ? (size_t)(head - snapshot.data) : 0);
}

static void check_whole_state(const struct folder_case *c)
{
	CHECK(node.wal.last > 0 && manager_raft(node.manager)->snapshot_index > 0);
	CHECK_INT(manager_snapshot_all(node.manager, empty_sink()), 0);
	(void)golden_check(arena_printf(&arena, "%s.state", c->name),
			   cut_to_state(buf_slice(&written)));
}

TEST(snapshot_and_log_of_a_release_give_the_state_that_it_had)
{
	for_each_folder(check_whole_state);
}

static void check_writable(const struct folder_case *c)
{
	size_t pairs;

	place_start(&node);
	pairs = manager_state(node.manager)->kv.pairs.count;
	place_put(&node, "/v1/kv/more");
	place_stop(&node);
	place_open(&node, RAFT_JOIN, c->is_locked ? read_golden_key(c->name) : NULL);
	CHECK(!unit_failed());
	place_start(&node);
	CHECK_INT(manager_state(node.manager)->kv.pairs.count, pairs + 1);
}

TEST(a_manager_continues_in_the_folder_of_a_release)
{
	for_each_folder(check_writable);
}

static void check_saved_values(const struct state *s)
{
	const struct pair *flagged = pairs_find(&s->kv.pairs, SLICE("shop/flagged"));
	const struct service *options = state_find_name(s, OBJECT_SERVICE, "options");

	for (int kind = OBJECT_CLUSTER; kind <= OBJECT_CONFIG; kind++)
		CHECK(s->objects[kind].count > 0);
	CHECK(s->kv.graves.count > 0 && s->recent.count > 0);
	CHECK(flagged && slice_is(pair_value(flagged), "value of flagged"));
	CHECK(flagged->flags == UINT64_MAX);
	CHECK(options && options->previous_spec);
	CHECK_STR(labels_get(&options->spec.labels, "updated"), "yes");
	CHECK_STR(labels_get(&options->previous_spec->labels, "updated"), NULL);
	CHECK_STR(labels_get(&state_node_named(s, "h1")->spec.labels, "rack"), "a");
}

static void check_saved_state(const char *name, size_t volumes)
{
	struct slice golden = golden_read(name);
	struct state s;

	state_init(&s);
	if (state_load(&s, golden, NULL) == 0 && state_save(&s, empty_sink()) == 0)
		check_saved_values(&s);
	golden_compare("the saved state", golden, buf_slice(&written));
	CHECK_INT(s.objects[OBJECT_VOLUME].count, volumes);
	state_done(&s);
}

TEST(a_saved_state_of_every_kind_of_object_is_saved_again_unchanged)
{
	begin_stored_test();
	check_saved_state("7f8de1ea/manager.state", 0);
	check_saved_state("47c62312/manager.state", 3);
	check_saved_state("04788534/manager.state", 6);
	check_saved_state("5f01a2f4/manager.state", 9);
	check_saved_state("6b0127b3/manager.state", 14);
	check_saved_state("25d82f3d/manager.state", 16);
	check_saved_state("d94d3e7d/manager.state", 18);
}

/* ---- snapshots ---- */

static struct slice read_snapshot(const struct folder *raft)
{
	static struct snapshot_reader r;

	buf_reset(&written);
	if (snapshot_open(&r, raft, &node.dir.key, 0, NULL) == 0)
		/* an error shows in the comparison */
		(void)snapshot_read_at(&r, 0, GOLDEN_MAX, &written, NULL);
	snapshot_close(&r);
	return arena_copy(&arena, buf_slice(&written));
}

/* Checks the snapshot's header by itself, because a manager's next snapshot would name another log
 * record. */
static void check_snapshot_head(struct slice plain)
{
	struct raft_snapshot meta;
	struct slice rest = plain;

	CHECK_INT(raft_snapshot_parse(&rest, &meta), 0);
	buf_reset(&written);
	raft_snapshot_build(&written, &meta);
	golden_compare("a snapshot's head", first_bytes(plain, plain.len - rest.len),
		       buf_slice(&written));
}

/* Writes the golden snapshot again, and compares the files. Only the salt, and so the encrypted
 * bytes, may differ. */
static void check_snapshot(const struct folder_case *c)
{
	static struct snapshot_writer w;
	struct slice golden = read_raft_file(c->name, "snapshot-"), file;
	struct slice plain = read_snapshot(&node.dir.raft);
	struct manager *m = manager_new(&node.config, 1);
	char name[SCRATCH_PATH];
	struct folder out;

	CHECK_INT(manager_recover_snapshot(m, plain, NULL), 0);
	CHECK_INT(manager_recovered(m, NULL), 0);
	CHECK_INT(folder_open(&out, node.out, NULL), 0);
	CHECK_INT(snapshot_begin(&w, &out, &node.dir.key, manager_raft(m)->snapshot_index, NULL),
		  0);
	CHECK_INT(manager_snapshot(m, &w.file.sink), 0);
	CHECK_INT(snapshot_finish(&w, NULL), 0);
	golden_compare(c->name, cut_to_state(plain), cut_to_state(read_snapshot(&out)));
	check_snapshot_head(plain);
	folder_close(&out);
	manager_free(m);
	CHECK_INT(scratch_count(node.out, "snapshot-", name), 1);
	CHECK(slice_equal(golden, read_suffixed(c->name, arena_printf(&arena, "/raft/%s", name))));
	file = golden_read_path(scratch_file(node.out, name));
	golden_compare(name, first_bytes(golden, SEALED_SALT_AT),
		       first_bytes(file, SEALED_SALT_AT));
	CHECK_INT(file.len, golden.len);
}

TEST(a_snapshot_is_written_as_the_releases_wrote_it)
{
	for_each_folder(check_snapshot);
}

/* ---- the log ---- */

/* The contents of the logs: a bit for each kind of object that is stored, and for each key-value
 * command. */
static unsigned kinds_put, verbs_seen;

static void add_change(struct txn *t, const struct json *change)
{
	int kind = object_kind_find(json_string(json_get(change, "Kind")));
	uint64_t version;
	void *object;

	if (kind < 0)
		return; /* an unknown kind: the comparison of the bytes then fails */
	if (json_to_u64(json_get(change, "Version"), &version) == 0) {
		txn_remove(t, (enum object_kind)kind, json_text(&arena, change, "Remove"), version);
		return;
	}
	object = arena_new(&arena, object_table((enum object_kind)kind)->size);
	CHECK_INT(model_decode(&arena, object_table((enum object_kind)kind), MODEL_STORE,
			       json_get(change, "Put"), object, NULL),
		  0);
	txn_put(t, (enum object_kind)kind, object);
	kinds_put |= 1U << kind;
}

static void rebuild_transaction(const struct entry *e, struct slice *bytes)
{
	const struct json *root;
	struct audit_entry audit;
	int64_t time_ns;
	struct txn t;

	CHECK_INT(json_parse(&arena, e->payload, &root, NULL), 0);
	CHECK_INT(json_to_i64(json_get(root, "Time"), &time_ns), 0);
	txn_init(&t, time_ns);
	t.entry.level = e->level;
	for (const struct json *c = json_first(json_get(root, "Changes")); c; c = json_next(c))
		add_change(&t, c);
	if (json_get(root, "Audit")) {
		CHECK_INT(audit_log_parse(&arena, json_get(root, "Audit"), &audit), 0);
		txn_add_audit(&t, &audit);
	}
	CHECK_INT(txn_reply(&t, e->id, &e->outcome), 0);
	CHECK_INT(txn_finish(&t, bytes), 0);
	*bytes = arena_copy(&arena, *bytes);
	txn_done(&t);
}

/* Replaces the entry's data by today's encoding of its values. */
static void rebuild_entry_data(const struct folder_case *c, struct raft_entry *r)
{
	struct raft_config config;
	struct kv_command command;
	struct entry e;

	if (r->kind == RAFT_CONFIG) {
		CHECK_INT(raft_config_parse(r->data, &config), 0);
		buf_reset(&written);
		raft_config_build(&written, &config);
		r->data = arena_copy(&arena, buf_slice(&written));
	}
	if (r->kind != RAFT_COMMAND)
		return;
	CHECK_INT(entry_parse(r->data, &e), 0);
	if (e.type == ENTRY_TXN) {
		r->data = entry_build(&arena, &e);
		if (!c->writes_more)
			rebuild_transaction(&e, &r->data);
		return;
	}
	CHECK_INT(kv_command_parse(e.payload, &command), 0);
	verbs_seen |= 1U << command.verb;
	e.payload = kv_command_build(&arena, &command);
	r->data = entry_build(&arena, &e);
}

static void check_record(const struct folder_case *c, struct slice golden)
{
	struct raft_record r;

	CHECK_INT(raft_record_parse(golden, &r), 0);
	if (r.type == RAFT_RECORD_ENTRY)
		rebuild_entry_data(c, &r.entry);
	buf_reset(&written);
	if (r.type == RAFT_RECORD_ENTRY)
		raft_entry_build(&written, &r.entry);
	else
		raft_hard_build(&written, r.hard);
	golden_compare(arena_printf(&arena, "a record of %s", c->name), golden,
		       buf_slice(&written));
}

/* Writes the golden log segment again, and compares the files. With the same salt, even the
 * encrypted bytes are the same. */
static void check_segment(const struct folder_case *c)
{
	struct slice golden = read_raft_file(c->name, "wal-");
	struct walsegment reader, writer;
	struct buf record, file;

	CHECK_INT(walsegment_parse(&reader, &node.dir.key, golden), 0);
	buf_init(&record, WAL_RECORD_MAX + 1);
	buf_init(&file, GOLDEN_MAX);
	writer = reader;
	walsegment_begin(&writer, &node.dir.key, (const uint8_t *)golden.data + SEGMENT_SALT_AT,
			 &file);
	while (!unit_failed() && walrecord_next(&reader, golden, &record) == 0) {
		check_record(c, buf_slice(&record));
		walrecord_build(&writer, bytes_get_u32(golden.data + file.len + RECORD_DURABLE_AT),
				buf_slice(&record), &file);
	}
	walrecord_mark(&writer, &file);
	if (!unit_failed())
		golden_compare(c->name, golden, buf_slice(&file));
	buf_done(&record);
	buf_done(&file);
}

TEST(a_log_is_written_as_the_releases_wrote_it)
{
	for_each_folder(check_segment);
	CHECK_INT(kinds_put, (2U << OBJECT_PROJECT) - 1);
	CHECK_INT(verbs_seen, (2U << KV_DELETE_TREE) - (1U << KV_PUT));
}

/* ---- the other files of a data folder ---- */

static void compare_rewritten(const char *folder, const char *name, size_t n)
{
	struct slice golden = read_suffixed(folder, arena_printf(&arena, "/%s", name));
	struct slice today = golden_read_path(scratch_file(node.path, name));

	golden_compare(name, first_bytes(golden, n), first_bytes(today, n));
	CHECK_INT(today.len, golden.len);
}

static void check_node_and_identity(const struct folder_case *c, const char *unit)
{
	static struct identity identity;
	struct manager_config config = { 0 };
	int founder;

	CHECK_INT(node_file_load(&arena, node.path, &config, &founder, NULL), 0);
	CHECK_INT(node_file_save(node.path, &config, founder, NULL), 0);
	CHECK_STR(config.listen_addr, "0.0.0.0:2377");
	if (!c->writes_more)
		compare_rewritten(c->name, "node.json", GOLDEN_MAX);
	CHECK_INT(identity_load(&identity, &node.dir, NULL), 0);
	CHECK_STR(identity.cert.subject.common_name, config.node_id);
	CHECK_STR(identity.cert.subject.unit, unit);
	CHECK_INT(identity_save(&identity, &node.dir, NULL), 0);
	identity_done(&identity);
	compare_rewritten(c->name, "identity", IDENTITY_MAGIC_LEN);
	CHECK_INT(identity_load(&identity, &node.dir, NULL), 0);
	identity_done(&identity);
}

static void check_small_files(const struct folder_case *c)
{
	struct seal_key unlock, key = node.dir.key;

	check_node_and_identity(c, "swarm-manager");
	CHECK_INT(datadir_finish(&node.dir, NULL), 0);
	compare_rewritten(c->name, "swarmbox.json", GOLDEN_MAX);
	if (c->is_locked) {
		CHECK_INT(unlock_parse(slice_of(read_golden_key(c->name)), &unlock), 0);
		CHECK_INT(datadir_lock(&node.dir, &unlock, NULL), 0);
		CHECK_INT(datadir_unlock(&node.dir, &unlock, NULL), 0);
		CHECK(memcmp(&key, &node.dir.key, sizeof(key)) == 0);
	}
	compare_rewritten(c->name, "key", c->is_locked ? strlen("SWBXLOCK") : GOLDEN_MAX);
}

TEST(a_managers_small_files_are_written_as_the_releases_wrote_them)
{
	for_each_folder(check_small_files);
}

static void check_worker_folder(const char *name)
{
	place_copy(&node, name);
	CHECK_INT(datadir_open(&node.dir, node.path, NULL), 0);
	check_node_and_identity(&(struct folder_case){ .name = name }, "swarm-worker");
	datadir_close(&node.dir);
	place_end(&node);
}

TEST(a_workers_folder_is_written_as_the_release_wrote_it)
{
	begin_stored_test();
	check_worker_folder("7f8de1ea/worker");
	check_worker_folder("04788534/worker");
	check_worker_folder("5f01a2f4/worker");
	check_worker_folder("6b0127b3/worker");
	check_worker_folder("25d82f3d/worker");
	check_worker_folder("d94d3e7d/worker");
}

/* ---- backups ---- */

static struct slice read_backup_text(struct backup *b, const struct seal_key *key)
{
	static struct sealed_reader r;
	struct slice piece;

	buf_reset(&written);
	if (sealed_open(&r, &backup_kind, &b->place, key, NULL) < 0)
		return SLICE("");
	while (sealed_next(&r, &piece, NULL) == 0 && piece.len)
		buf_add_slice(&written, piece);
	sealed_close(&r);
	return arena_copy(&arena, buf_slice(&written));
}

static void check_backup_text(const char *name)
{
	const char *file = arena_printf(&arena, "%s.backup", name);
	static struct identity identity;
	static struct backup b;
	struct folder folder;
	struct seal_key key;
	struct slice text;

	CHECK_INT(unlock_parse(slice_of(read_golden_key(file)), &key), 0);
	CHECK_INT(backup_open_path(&b, arena_printf(&arena, GOLDEN "%s", file), &key, &arena,
				   &folder, NULL),
		  0);
	text = read_backup_text(&b, &key);
	backup_close_path(&b, &folder);
	(void)golden_check(arena_printf(&arena, "%s.state", name), cut_to_state(text));
	place_copy(&node, name);
	place_open(&node, RAFT_JOIN, NULL);
	CHECK(!unit_failed());
	CHECK_INT(identity_load(&identity, &node.dir, NULL), 0);
	node.config.raft_id = 1; /* as `backup` does for a stopped manager */
	CHECK_INT(export_write(&node.config, &identity, node.manager, empty_sink()), 0);
	golden_compare("a backup's text", text, buf_slice(&written));
	identity_done(&identity);
	place_end(&node);
}

TEST(a_backup_has_the_text_that_the_release_wrote_for_the_same_folder)
{
	begin_stored_test();
	check_backup_text("7f8de1ea/manager");
	check_backup_text("47c62312/manager");
	check_backup_text("04788534/manager");
	check_backup_text("5f01a2f4/manager");
	check_backup_text("6b0127b3/manager");
	check_backup_text("25d82f3d/manager");
	check_backup_text("d94d3e7d/manager");
}

/* ---- files that helpers read ---- */

static void check_netmap_records(const char *name)
{
	struct slice rest = golden_read(name);
	uint32_t ports = 0, routes = 0, networks = 0;

	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');
		struct netmap record;

		CHECK_INT(netmap_parse(&arena, line, &record, NULL), 0);
		buf_reset(&written);
		netmap_build(&record, &written);
		if (record.has_dns_rules) { /* the worker adds this flag to the manager's record */
			struct slice built = arena_copy(&arena, buf_slice(&written));

			buf_reset(&written);
			netmap_with_kernel(built, 0, 1 + record.has_ipv6_rules, &written);
		}
		golden_compare("a record of the netmap",
			       golden_replace(&arena, line, "\"on\":", "\"node\":"),
			       slice_trim(buf_slice(&written)));
		for (uint32_t i = 0; i < record.port_count; i++)
			ports += record.ports[i].published == 8080 && record.ports[i].backend_count;
		routes += record.route_count;
		networks += record.network_count;
	}
	CHECK(ports > 0 && routes > 0 && networks > 0);
}

TEST(each_record_of_a_netmap_is_written_as_the_release_wrote_it)
{
	begin_stored_test();
	check_netmap_records("7f8de1ea/netmap.json");
	check_netmap_records("47c62312/netmap.json");
	check_netmap_records("04788534/netmap.json");
	check_netmap_records("5f01a2f4/netmap.json");
	check_netmap_records("6b0127b3/netmap.json");
	check_netmap_records("25d82f3d/netmap.json");
	check_netmap_records("d94d3e7d/netmap.json");
}

static struct slice find_in_keyring(const char *name)
{
	buf_reset(&written);
	/* an error leaves it empty */
	(void)keyring_find(golden_read("7f8de1ea/keyring"), name, &written);
	return arena_copy(&arena, buf_slice(&written));
}

/* A single lb keeps the same texts under the same names in its --acme-dir. */
TEST(the_account_and_the_certificate_that_acme_stored_are_found)
{
	struct acme acme = { .arena = &arena };
	struct site_cert *cert;
	struct slice pem;

	begin_stored_test();
	pem = find_in_keyring(KEYRING_ACCOUNT);
	CHECK_INT(pem_read_key(pem, acme.key), 0);
	buf_reset(&written);
	pem_write_key(&written, acme.key);
	golden_compare("the account's key", pem, buf_slice(&written));
	CHECK_STR(acme_thumbprint(&acme), arena_str(&arena, find_in_keyring(KEYRING_THUMBPRINT)));
	pem = find_in_keyring(keyring_acme_name(&arena, "shop.example.org"));
	CHECK_INT(site_cert_new(pem, pem, &cert, NULL), 0);
	CHECK_INT(site_cert_covers(cert, SLICE("shop.example.org")), 2);
	site_cert_free(cert);
}

/* ---- machines ---- */

#define STORE	"/root/.docker/machine"
#define MACHINE "7f8de1ea/machine/machines/edge"

static struct machine_fake fake;

static void put_fake_bytes(const char *path, struct slice bytes)
{
	machine_fake_put(&fake, path, "");
	*(struct slice *)map_get(&fake.files, slice_of(path)) = bytes;
}

TEST(a_machines_configuration_is_written_as_the_release_wrote_it)
{
	struct slice golden = golden_read(MACHINE "/config.json");
	struct machine m;

	machine_fake_init(&fake, NULL);
	put_fake_bytes(STORE "/machines/edge/config.json", golden);
	CHECK_INT(machine_load(&fake.world, &fake.cli.arena, STORE, "edge", &m, NULL), 0);
	CHECK_STR(machine_url(&m), "tcp://192.0.2.12:2376");
	CHECK_STR(m.driver->name, "generic");
	put_fake_bytes(STORE "/machines/edge/config.json", SLICE(""));
	CHECK_INT(machine_save(&m, NULL), 0);
	golden_compare("config.json", golden,
		       slice_of(machine_fake_file(&fake, STORE "/machines/edge/config.json")));
	machine_fake_done(&fake);
}

/* Compares the imported machine's files with the golden ones. The import changes the paths in
 * config.json to those of its own store. */
static void check_imported_files(void)
{
	const char *sums = golden_sums(&arena, GOLDEN MACHINE);

	for (struct slice rest = slice_of(sums); rest.len;) {
		const char *name =
			arena_str(&arena, slice_skip(slice_cut(&rest, '\n'), SHA256_HEX + 1));
		const char *text =
			machine_fake_file(&fake, arena_printf(&arena, "/s/machines/edge/%s", name));
		struct slice golden = read_suffixed(MACHINE "/", name);

		buf_reset(&written);
		for (const char *at; (at = strstr(golden.data, STORE)) != NULL;) {
			buf_printf(&written, "%.*s/s", (int)(at - golden.data), golden.data);
			golden = slice_of(at + strlen(STORE));
		}
		buf_add_slice(&written, golden);
		golden_compare(name, buf_slice(&written), slice_of(text));
	}
}

TEST(an_exported_machine_of_the_release_has_all_its_files)
{
	struct slice golden = golden_read("7f8de1ea/machine.export");

	begin_stored_test();
	machine_fake_init(&fake, NULL);
	put_fake_bytes("/f", golden);
	fake.cli.secret = read_golden_key("7f8de1ea/machine.export");
	machine_fake_run(&fake, "import /f");
	CHECK_STR(buf_str(&fake.cli.out), "edge\n");
	check_imported_files();
	machine_fake_run(&fake, "export edge /g");
	golden_compare("an export's first line", slice_cut(&golden, '\n'),
		       first_bytes(slice_of(machine_fake_file(&fake, "/g")),
				   strlen("swarmbox machine 1")));
	machine_fake_done(&fake);
}

/* ---- the golden files themselves ---- */

static uint64_t number_in_header(struct slice file)
{
	return file.len < SEALED_SALT_AT ? 0 : bytes_get_u32(file.data + 8);
}

static uint64_t number_in_text(struct slice file)
{
	struct slice digits = slice_skip(file, strcspn(file.data, "0123456789"));
	uint64_t number = 0;

	(void)slice_to_u64(first_bytes(digits, strspn(digits.data, "0123456789")), UINT32_MAX,
			   &number); /* an error leaves it 0 */
	return number;
}

static void check_has_file(const char *pattern, uint64_t (*number_of)(struct slice),
			   uint64_t number)
{
	glob_t found = { 0 };
	int has = 0;

	(void)glob(arena_printf(&arena, GOLDEN "*/%s", pattern), 0, NULL, &found); /* or no match */
	for (size_t i = 0; i < found.gl_pathc; i++)
		has |= number_of(golden_read_path(found.gl_pathv[i])) == number;
	globfree(&found);
	if (!has)
		printf("no " GOLDEN "*/%s has the format %ju: add one beside the old ones, and a "
		       "test that opens it (" GOLDEN "README.md)\n",
		       pattern, number);
	CHECK(has);
}

TEST(each_formats_current_number_has_a_golden_file)
{
	begin_stored_test();
	for (uint64_t level = LEVEL_FIRST; level <= LEVEL_OWN; level++)
		check_has_file("*/swarmbox.json", number_in_text, level);
	check_has_file("*/raft/snapshot-*", number_in_header, SNAPSHOT_VERSION);
	check_has_file("*/raft/wal-*", number_in_header, WALSEGMENT_VERSION);
	check_has_file("*.state", number_in_text, SAVED_FORMAT);
	check_has_file("*.state", number_in_text, SAVED_FORMAT_LEVEL);
	check_has_file("*.backup", number_in_header, backup_kind.version);
	check_has_file("machine/machines/*/config.json", number_in_text, MACHINE_VERSION);
}

TEST(no_released_file_has_changed)
{
	struct slice rest = golden_read("SHA256SUMS");

	begin_stored_test();
	CHECK(rest.len > 0);
	while (rest.len) {
		struct slice path = slice_cut(&rest, '\n'), sum = slice_cut(&path, ' ');
		const char *name = arena_str(&arena, slice_trim(path));
		uint8_t hash[SHA256_LEN];
		char hex[SHA256_HEX];

		sha256(golden_read(name), hash);
		sha256_hex(hash, hex);
		golden_compare(arena_printf(&arena, "the SHA-256 of %s", name), sum, slice_of(hex));
	}
}
