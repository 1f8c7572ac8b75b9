/* Checks that a session's orders and reports, and the requests for certificates, have the same
 * bytes as in the releases (tests/golden/README.md). Tasks, networks and nodes come from the
 * release's saved state. */
#include <stdio.h>
#include <string.h>
#include "applets/daemon/store/identity.h"
#include "applets/manager/state/state.h"
#include "codec/frames.h"
#include "golden.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/tracked.h"
#include "place.h"
#include "applets/lib/model/volume.h"
#include "unit.h"

#define TEXTS(...) \
	{ (const char *[]){ __VA_ARGS__ }, \
	  sizeof((const char *[]){ __VA_ARGS__ }) / sizeof(char *) }

static struct arena arena;
static struct state state;
static const char *members_seen; /* the members of all golden messages so far: "|Assign||Node|" */

static void end_session_test(void)
{
	state_done(&state);
	arena_done(&arena);
}

static void begin_session_test(void)
{
	arena_init(&arena);
	state_init(&state);
	members_seen = "";
	unit_after_test(end_session_test);
	CHECK_INT(state_load(&state, golden_read("7f8de1ea/manager.state"), NULL), 0);
}

static struct list list_objects(enum object_kind kind)
{
	size_t size = object_table(kind)->size;
	char *items = arena_array(&arena, state.objects[kind].count, size);
	uint32_t n = 0;

	for (struct map_entry *e = state_first(&state, kind); e; e = map_next(e))
		memcpy(items + size * n++, state_entry(e), size);
	return (struct list){ items, n };
}

static void check_message(const char *name, const struct table *table, const void *sent)
{
	void *got = arena_new(&arena, table->size);
	const struct json *root;
	struct json_writer w;
	struct slice golden;
	struct buf out;

	buf_init(&out, GOLDEN_MAX);
	json_begin(&w, &out);
	model_encode(&w, table, MODEL_STORE, sent);
	golden = golden_check(golden_of_agents(name), buf_slice(&out));
	buf_done(&out);
	CHECK_INT(json_parse(&arena, golden, &root, NULL), 0);
	CHECK_INT(model_decode(&arena, table, MODEL_STORE, root, got, NULL), 0);
	CHECK(model_equal(table, got, sent));
	for (const struct json *m = json_first(root); m; m = json_next(m))
		members_seen =
			arena_printf(&arena, "%s|%.*s|", members_seen, SLICE_ARGS(json_key(m)));
}

/* Checks that the golden messages have covered each member of the table. Each member of an order or
 * a report is a kind of message. */
static void check_all_kinds_seen(const struct table *table)
{
	for (const struct field *f = table->fields; f->name; f++) {
		const char *seen = strstr(members_seen, arena_printf(&arena, "|%s|", f->name));

		if (!seen)
			printf("%s.%s needs a level, a sample here and a golden file\n",
			       table->name, f->name);
		CHECK(seen);
	}
}

#define ORDER(name, ...) \
	check_message("order-" name ".json", &session_order_table, \
		      &(struct session_order){ __VA_ARGS__ })
#define REPORT(name, ...) \
	check_message("report-" name ".json", &session_report_table, \
		      &(struct session_report){ __VA_ARGS__ })

/* clang-format off */
static void check_assignments(void)
{
	struct transfer_message transfers[TRANSFER_RESTORE + 1] = {
		{ .action = TRANSFER_NONE, .slot = "service1.1", .is_copied = 1 },
		{ .action = TRANSFER_SEND, .task_id = "task1", .peer = "node2",
		  .slot = "service1.1", .volumes = TEXTS("data.1", "logs.1"), .generation = 7,
		  .every_ms = 30000, .is_final = 1 },
		{ .action = TRANSFER_FETCH, .task_id = "task2", .peer = "node3",
		  .address = "192.0.2.3:2377", .image = "shop:1", .image_id = "sha256:00",
		  .is_trusted = 1 },
		{ .action = TRANSFER_RESTORE, .slot = "service1.2",
		  .generation = 9, .restores = 8 },
	};

	ORDER("assign-all", .assign = &(struct session_assign){
		.complete = 1, .results_in = 1, .tasks = list_objects(OBJECT_TASK),
		.networks = list_objects(OBJECT_NETWORK),
		.transfers = { transfers, TRANSFER_RESTORE + 1 } });
	ORDER("assign-changes", .assign = &(struct session_assign){
		.has_transfers = 1, .transfers = { (struct transfer_message[]){
		{ .action = TRANSFER_CLEAR, .task_id = "volume1", .volumes = TEXTS("data"),
		  .generation = 9, .labels = { &(struct label){ "team", "shop" }, 1 } },
		{ .action = TRANSFER_CHECK, .task_id = "task1", .volumes = TEXTS("data", "logs"),
		  .generation = 9 },
		{ .action = TRANSFER_REMOVE, .task_id = "volume2", .volumes = TEXTS("old") },
		{ .action = TRANSFER_KEEP, .task_id = "keep", .volumes = TEXTS("data") } }, 4 } });
	ORDER("assign-images", .assign = &(struct session_assign){
		.has_transfers = 1, .transfers = { (struct transfer_message[]){
		{ .action = TRANSFER_SEND, .task_id = "pushed-00", .peer = "node2",
		  .image = "shop:1", .image_id = "sha256:00", .config = "sha256:01",
		  .is_second_copy = 1 },
		{ .action = TRANSFER_KEEP, .task_id = "images", .images = TEXTS("pushed-00") } },
		2 } });
	ORDER("assign-more", .assign = &(struct session_assign){
		.more = 1, .applies_to = 1, .results_in = 2, .removed = TEXTS("task3"),
		.networks_removed = TEXTS("network4"), .has_transfers = 1 });
	ORDER("assign-netmap", .assign = &(struct session_assign){
		.netmap = TEXTS("{\"id\":\"service5\"}"), .netmap_more = 1 });
}

static void check_stream_orders(void)
{
	ORDER("logs", .logs = &(struct session_logs){
		.id = 1, .task_id = "task1", .stdout_too = 1, .follow = 1, .since = "12.5",
		.tail = "all" });
	ORDER("logs-details", .logs = &(struct session_logs){
		.id = 2, .stdout_too = 1, .stderr_too = 1, .details = 1 });
	ORDER("watch", .watch = &(struct session_watch){
		.service_ids = { (const char *[]){ "service1" }, 1 } });
	ORDER("logs-flow", .logs = &(struct session_logs){ .id = 2, .flow = 1, .credit = 4 });
	ORDER("logs-cancel", .logs = &(struct session_logs){ .id = 3, .cancel = 1 });
	ORDER("check", .logs = &(struct session_logs){ .id = 4, .check = 1 });
	ORDER("metrics", .logs = &(struct session_logs){ .id = 5, .metrics = 1 });
	ORDER("exec", .exec = &(struct session_exec){
		.id = "exec1", .task_id = "task1", .credit = 8,
		.command = { .cmd = TEXTS("sh", "-c"), .env = TEXTS("A=b"), .user = "1:2",
			     .working_dir = "/srv", .tty = 1, .attach_stdin = 1,
			     .attach_stdout = 1, .attach_stderr = 1 } });
	ORDER("exec-input", .exec = &(struct session_exec){
		.id = "exec1", .data = "aW4=", .close = 1, .height = 24, .width = 80 });
	ORDER("exec-cancel", .exec = &(struct session_exec){ .id = "exec1", .cancel = 1 });
	ORDER("upgrade", .upgrade = &(struct session_upgrade){
		.id = "upgrade1", .version = "1.2.0", .offset = 65536, .data = "f0VMRg==",
		.sha256 = "00ff" });
	ORDER("upgrade-build", .upgrade = &(struct session_upgrade){
		.id = "upgrade1", .version = "1.2.0", .data = "f0VMRg==", .build = "openssl" });
}

static void check_orders_of_level_5(void)
{
	struct restic_part folder = { RESTIC_VOLUME, "/srv/conf", .is_live = 1 };
	struct restic_part trial = { RESTIC_DUMP, "db", .task_id = "task1" };

	ORDER("node-mounts", .node = &(struct session_node){ .wants_mounts = 1 });
	ORDER("assign-trial", .assign = &(struct session_assign){
		.has_transfers = 1, .transfers = { (struct transfer_message[]){
		{ .action = TRANSFER_BACKUP, .task_id = "job1", .slot = "trial1", .level = 5,
		  .backup = &(struct restic_order){ RESTIC_COPY, .parts = { &folder, 1 } } },
		{ .action = TRANSFER_BACKUP, .task_id = "job2", .level = 5,
		  .backup = &(struct restic_order){ RESTIC_TAIL, .parts = { &trial, 1 } } } },
		2 } });
	ORDER("exec-discard", .exec = &(struct session_exec){
		.id = "exec1", .archive = &(struct transfer_message){
		.action = TRANSFER_DISCARD, .volumes = TEXTS("data"), .generation = 9 } });
}

static void check_orders_of_level_6(void)
{
	struct tracked_folder folder = { "/shop/project/skin", TEXTS("./skin=afe0a8cc6d8a2b07"), 7,
		.last = { &(struct label){ "./skin/style", "f01" }, 1 },
		.next = { &(struct label){ "./skin/style", "f02" }, 1 } };

	ORDER("assign-tracked", .assign = &(struct session_assign){
		.has_transfers = 1, .transfers = { &(struct transfer_message){
		.action = TRANSFER_CHECK, .task_id = "task1", .level = 6,
		.filled = TEXTS("/srv/photos"), .tracked = { &folder, 1 } }, 1 } });
	ORDER("exec-raw", .exec = &(struct session_exec){
		.id = "exec1", .is_engine = 1, .is_raw = 1 });
}

TEST(each_order_has_its_golden_bytes)
{
	begin_session_test();
	check_assignments();
	check_stream_orders();
	check_orders_of_level_5();
	check_orders_of_level_6();
	ORDER("node", .node = &(struct session_node){
		.role = ROLE_MANAGER, .managers = TEXTS("192.0.2.1:2377"),
		.manager_ids = TEXTS("node1"), .trust = "-----BEGIN CERTIFICATE-----\n",
		.renew = 1 });
	ORDER("keyring", .keyring = &(struct session_keyring){ .data = "site a2V5\n", .acme = 1 });
	ORDER("payload", .payload = &(struct session_payload){
		.id = "secret1", .data = "e3t9fQ==", .is_template = 1 });
	ORDER("measure", .measure = TEXTS("task1", "task2"));
	ORDER("count-requests", .count_requests = 1);
	ORDER("measure-volumes", .measure_volumes = 1);
	ORDER("measure-logs", .measure_volumes = 1, .measure_logs = 1);
	ORDER("measure-routes", .measure_routes = 1);
	ORDER("logs-requests", .logs = &(struct session_logs){
		.id = 2, .flow = 1, .credit = 4, .requests_of = "service1", .follow = 1,
		.since = "5.000000000", .tail = "10" });
	ORDER("exec-dump", .exec = &(struct session_exec){
		.id = "exec1", .archive = &(struct transfer_message){
		.action = TRANSFER_STAGE, .volumes = TEXTS("data"), .is_dump = 1 } });
	ORDER("needed", .needed = &(struct session_needed){ 7, TEXTS("pushed-00", "pulled-11") });
	ORDER("round", .round = &(struct session_round){
		ROUND_QUESTION, 7, "node2", 1800000000123456789, 3000,
		{ &(struct idle_copy){ "volume1", 9, 65536, .digest = 11 }, 1 } });
	ORDER("clone", .is_clone = 1);
	ORDER("leave", .leave = 1);
	check_all_kinds_seen(&session_order_table);
}

static void check_state_reports(void)
{
	struct list tasks = list_objects(OBJECT_TASK), nodes = list_objects(OBJECT_NODE);
	struct session_status *statuses = arena_array(&arena, tasks.count + 1, sizeof(*statuses));
	struct network_attachment network = { .network.id = "network1" };

	for (uint32_t i = 0; i < tasks.count; i++) {
		const struct task *t = LIST_AT(&tasks, struct task, i);

		statuses[i] = (struct session_status){ .task_id = t->meta.id, .status = t->status };
	}
	statuses[tasks.count] = (struct session_status){
		.task_id = "task9",
		.status = { .timestamp = 1800000000123456789, .state = TASK_FAILED,
			    .message = "started", .err = "task: non-zero exit (3)",
			    .container_status = &(struct container_status){ "c1",
									    .exit_code = 3 } } };
	REPORT("statuses", .statuses = { statuses, tasks.count + 1 }, .node_message = "");
	CHECK(nodes.count > 0);
	REPORT("description", .description = &LIST_AT(&nodes, struct node, 0)->description);
	REPORT("attach", .attach = { &(struct task){
		.meta.id = "task8", .service_name = "guest",
		.networks_attachments = { &network, 1 } }, 1 });
}

static void check_reports_of_level_5(void)
{
	REPORT("statuses-refusal", .statuses = { &(struct session_status){
		.task_id = "task1", .status = { .state = TASK_RUNNING,
		.container_status = &(struct container_status){
			"c1", .image_volumes = TEXTS("/pg"), .anonymous = TEXTS("/scratch") },
		.refusal = &(struct task_refusal){ REFUSAL_AWAITED, "80,81", "127.0.0.1:80" } } },
		1 });
	REPORT("holdings-edited", .holdings = &(struct session_holdings){
		.items = { &(struct session_holding){ "data", .displaced = TEXTS("data.1"),
		.former_bytes = 4096, .edited = TEXTS("0d890fd217c72e5e") }, 1 } });
	REPORT("backup-trial", .backup = &(struct restic_report){ .id = "job", .is_over = 1,
		.origins = { &(struct restic_origin){ .saved_at = 1800000000123456789 }, 1 },
		.path = "/copy", .lines = TEXTS("no rows"), .empty = TEXTS("data"),
		.upload_ms = 250, .image_volumes = TEXTS("/pg") });
}

static void check_reports_of_level_6(void)
{
	REPORT("holdings-tracked", .holdings = &(struct session_holdings){
		.items = { (struct session_holding[]){
		{ "/shop/project/skin", .tracked = TEXTS("./skin=afe0a8cc6d8a2b07") },
		{ "/srv/photos", .files = TIE_FILLED }, { "/srv/films", .files = TIE_BARE },
		{ "/mnt/music", .files = TIE_UNMOUNTED } }, 4 } });
	REPORT("backup-unmounted", .backup = &(struct restic_report){ .id = "job", .is_over = 1,
		.unmounted = TEXTS("/mnt/data") });
}

TEST(a_raw_piece_follows_its_object_as_in_the_release)
{
	const struct slice piece = SLICE("a\0\n\xff");
	struct buf message;

	begin_session_test();
	buf_init(&message, GOLDEN_MAX);
	buf_add_slice(&message, golden_read(golden_of_agents("order-exec-raw.json")));
	session_add_bytes(&message, piece);
	struct slice golden = golden_check(golden_of_agents("order-exec-raw.piece"),
					   buf_slice(&message));

	buf_done(&message);
	CHECK(slice_equal(session_cut_bytes(&golden), piece));
	CHECK(slice_equal(golden, golden_read(golden_of_agents("order-exec-raw.json"))));
}

TEST(each_report_has_its_golden_bytes)
{
	begin_session_test();
	check_state_reports();
	check_reports_of_level_5();
	check_reports_of_level_6();
	REPORT("gave-up", .node_message = "the engine does not answer", .gave_up = 1);
	REPORT("log", .log = &(struct session_log){
		.id = 1, .stream = "stderr", .data = "bGluZQo=", .end = 1, .err = "why" });
	REPORT("log-broken", .log = &(struct session_log){
		.id = 1, .end = 1, .err = "why", .is_broken = 1 });
	REPORT("output", .output = &(struct session_output){
		.id = "exec1", .stream = "stdout", .data = "b3V0", .written = 1 });
	REPORT("output-end", .output = &(struct session_output){
		.id = "exec1", .end = 1, .exit_code = &(int64_t){ 3 }, .err = "why", .offset = 4 });
	REPORT("usage", .usage = &(struct session_usage){
		.task_id = "task1", .cpu_ns = 5000000000, .memory_bytes = 4096 });
	REPORT("copied", .copied = &(struct session_copied){
		.task_id = "task1", .generation = 7, .age_ms = 250, .is_final = 1, .err = "why" });
	REPORT("traffic", .traffic = { &(struct session_traffic){
		.service_id = "service1", .requests = 12 }, 1 });
	REPORT("figures", .figures = &(struct session_figures){ { &(struct session_figure){
		"service1", "web", 3, 1, "2004 2 0 0 0 0 0 0 0 1 0 0 0 0" }, 1 }, .is_partial = 1 });
	REPORT("answers", .answers = { &(struct session_answers){
		.service_id = "service1", .route = "web", .answers = 21, .errors = 20,
		.first_ms = 9000, .last_ms = 1, .is_past = 1, .good_ms = 14000 }, 1 });
	REPORT("load", .load = &(struct session_load){
		.cpu_percent = 1, .memory_used = 2, .memory_bytes = 3, .disk_used = 4,
		.disk_bytes = 5, .cert_left_s = 6 });
	REPORT("holdings", .holdings = &(struct session_holdings){
		.more = 1, .is_measured = 1, .items = { &(struct session_holding){
		"data", 9, .is_empty = 1, .is_shared = 1, .bytes = &(uint64_t){ 4096 } }, 1 } });
	REPORT("holdings-options", .holdings = &(struct session_holdings){
		.items = { &(struct session_holding){ "data", .options = volume_digest(
		&(struct driver_config){ .options = { &(struct label){ "o", "bind,ro" }, 1 } }) },
		1 } });
	REPORT("images", .images = &(struct session_images){ { (struct session_image[]){
		{ .key = "pushed-00", .config = "sha256:01", .state = IMAGE_HELD },
		{ .key = "pushed-02", .state = IMAGE_COMING },
		{ .key = "pushed-03", .state = IMAGE_FAILED } }, 3 } });
	REPORT("problems", .problems = &(struct session_problems){
		.items = { &(struct problem){ "folder", "/data", "Read-only file system" }, 1 } });
	REPORT("backup-result", .backup = &(struct restic_report){ .id = "job", .is_over = 1,
		.progress = "100%", .snapshots = TEXTS("0123abcd"),
		.bytes = 2000, .added_bytes = 300 });
	REPORT("asks-images", .asks_images = 7);
	REPORT("round", .round = &(struct session_round){
		ROUND_REMINDER, .copies = { &(struct idle_copy){
		"volume1", 9, 65536, .confirmed_at = 1800000000123456789, .age_ms = 40 }, 1 } });
	REPORT("resync", .resync = 1);
	REPORT("clone", .clone_name = "host3");
	REPORT("stopped", .has_stopped = 1, .stopped = TEXTS("task1"), .served = TEXTS("service2"));
	REPORT("left", .left = 1);
	check_all_kinds_seen(&session_report_table);
}
/* clang-format on */

/* ---- certificates ---- */

/* Returns the text without the value of that member. */
static struct slice without_value(struct slice text, const char *key)
{
	const char *head = arena_printf(&arena, "\"%s\":\"", key);
	const char *from = memmem(text.data, text.len, head, strlen(head)), *to;
	struct buf out;

	if (!from)
		return text;
	from += strlen(head);
	to = memchr(from, '"', (size_t)(text.data + text.len - from));
	buf_init(&out, GOLDEN_MAX);
	buf_add(&out, text.data, (size_t)(from - text.data));
	buf_add_slice(&out, slice_skip(text, to ? (size_t)(to - text.data) : text.len));
	text = arena_copy(&arena, buf_slice(&out));
	buf_done(&out);
	return text;
}

static struct slice without_random(struct slice text)
{
	return without_value(without_value(without_value(text, "CSR"), "Certificate"), "NodeID");
}

static struct slice check_but_random(const char *name, struct buf *today)
{
	struct slice golden = golden_keep(golden_of_agents(name), buf_slice(today));

	golden_compare(name, without_random(golden), without_random(buf_slice(today)));
	buf_done(today);
	return golden;
}

/* Returns what other nodes read in the certificate of an answer: the serial number only in a
 * manager's. */
static const char *describe_certificate(struct slice answer)
{
	const struct json *root = NULL;
	struct x509_cert cert = { 0 };
	struct slice pem;
	struct buf der;

	(void)json_parse(&arena, answer, &root, NULL); /* on error, nothing is found */
	pem = json_string(json_get(root, "Certificate"));
	buf_init(&der, X509_DER_MAX);
	if (pem_next(&pem, "CERTIFICATE", &der) == 0)
		(void)x509_read(buf_slice(&der), &cert, NULL);
	buf_done(&der);
	return arena_printf(
		&arena, "%zu %s %s %d %s %jd", strlen(cert.subject.common_name), cert.subject.unit,
		cert.subject.organisation,
		*cert.subject.serial_number && !strcmp(cert.subject.unit, "swarm-manager"),
		cert.issuer.common_name, (intmax_t)(cert.not_after_s - cert.not_before_s));
}

static const char *name_join(int level)
{
	return arena_printf(&arena, "join-level-%d", level);
}

/* Sends a release's request to today's manager, which runs on the data folder of 0.2. */
static void check_enrolment(const char *name, const struct trust_joiner *joiner, const char *target)
{
	static struct place n;
	struct slice golden, request, answer;
	struct buf key, text, frame;
	int status;

	buf_init(&key, X509_PEM_MAX);
	buf_init(&text, GOLDEN_MAX);
	buf_init(&frame, GOLDEN_MAX);
	identity_request(&key, joiner, &text);
	enrol_build(&frame, buf_slice(&text));
	buf_done(&key);
	buf_done(&text);
	(void)check_but_random(joiner ? name_join(LEVEL_OWN) : name, &frame);
	CHECK_INT(enrol_parse(golden_read(golden_of_agents(name)), &request), 1);

	place_copy(&n, "7f8de1ea/manager");
	place_open(&n, RAFT_JOIN, NULL);
	CHECK(!unit_failed());
	place_start(&n);
	answer = arena_copy(&arena, place_ask(&n, "POST", target, request));
	place_end(&n);
	buf_init(&frame, GOLDEN_MAX);
	enrol_answer_build(&frame, 200, answer);
	golden = check_but_random(joiner ? "join-answer" : "renewal-answer", &frame);
	CHECK_INT(enrol_answer_parse(golden, &status, &golden), 0);
	CHECK_INT(status, 200);
	CHECK(strstr(describe_certificate(golden),
		     joiner ? "25 swarm-manager " : "25 swarm-worker ") != NULL);
	CHECK_STR(describe_certificate(answer), describe_certificate(golden));
}

TEST(a_join_and_its_answer_have_their_golden_bytes)
{
	begin_session_test();
	CHECK(!unit_failed());
	for (int level = LEVEL_OLDEST; level <= LEVEL_OWN; level++)
		check_enrolment(
			name_join(level),
			&(struct trust_joiner){ .token = state_cluster(&state)->manager_token,
						.availability = "pause",
						.hostname = "h3",
						.data_path_addr = "198.51.100.3" },
			"/swarm/enrol");
}

TEST(a_renewal_and_its_answer_have_their_golden_bytes)
{
	begin_session_test();
	CHECK(!unit_failed());
	check_enrolment(
		"renewal", NULL,
		arena_printf(&arena, "/swarm/enrol/%s", state_node_named(&state, "h2")->meta.id));
}
