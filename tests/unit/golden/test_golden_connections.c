/* An agent's connection and the transfers must send the same bytes as the release, and a release's
 * copy of a volume must restore (tests/golden/README.md). Both ends are today's code, with a relay
 * between them. */
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/copies/copy_steps.h"
#include "applets/daemon/transfer/job_run.h"
#include "base/bytes.h"
#include "codec/tar.h"
#include "crypt/seal.h"
#include "golden.h"
#include "io/sock.h"
#include "relay.h"
#include "scratch.h"
#include "unit.h"
#include "unit_text.h"

static struct relay relay;

TEST(an_agents_connection_has_its_golden_bytes)
{
	const char *address = relay.address;
	struct agent_server *server;
	struct nodes *s;
	size_t said;

	relay_open(&relay);
	s = relay.nodes;
	server = &s->managers[0].agents;
	agent_client_managers(&s->agent, &(struct strings){ &address, 1 });
	RELAY_WAIT(&relay, s->heard.len);
	agent_client_send(&s->agent, SLICE("report"));
	RELAY_WAIT(&relay, strstr(buf_str(&s->managers[0].story), "1:report"));
	said = relay.client.said.len;
	loop_timer_set(&s->loop, &s->agent.timer, loop_now_ms(&s->loop)); /* the heartbeat */
	RELAY_WAIT(&relay, relay.client.said.len > said);
	agent_server_send(server, 1, SLICE("order"));
	agent_server_restart(server, 1);
	RELAY_WAIT(&relay, strstr(buf_str(&s->managers[0].story), "+2"));
	agent_server_refuse(server, 2);
	RELAY_WAIT(&relay, s->agent.removed);
	(void)unit_check_str(buf_str(&s->heard), "+ order|- + - removed ", "heard", __FILE__,
			     __LINE__);
	relay_check(&relay, "session");
	relay_close(&relay);
}

/* ---- an engine with one volume and one image ---- */

static struct {
	char folder[SCRATCH_PATH];
	struct arena arena;
	struct transfer sending;
	bool passes_stored; /* the sender captures nothing: its folder has the copy */
	uint64_t step; /* the step number of the receiver's copy */
	pid_t engine, sender;
} bench;

static const char *bench_path(const char *name)
{
	return arena_printf(&bench.arena, "%s/%s", bench.folder, name);
}

static void add_tar_member(struct buf *tar, const char *name, const char *text)
{
	tar_write_head(tar, &(struct tar_entry){ .path = slice_of(name), .size = strlen(text) });
	buf_add_str(tar, text);
	tar_write_padding(tar, strlen(text));
}

/* Answers a request to the mock engine. The receiver's engine has the first of the image's two
 * layers. */
static void write_engine_answer(struct slice request, struct buf *body)
{
	if (slice_has_prefix(request, "GET /volumes/data.1 ")) {
		buf_printf(body, "{\"Driver\":\"local\",\"Mountpoint\":\"%s\"}",
			   bench_path("_data"));
	} else if (slice_has_prefix(request, "GET /volumes ")) {
		buf_printf(body,
			   "{\"Volumes\":[{\"Name\":\"data.1\",\"Driver\":\"local\","
			   "\"Mountpoint\":\"%s\"}]}",
			   bench_path("_data"));
	} else if (slice_has_prefix(request, "GET /images/shop/json")) {
		buf_add_str(body, "{\"Id\":\"shop\",\"RootFS\":{\"Layers\":[\"sha256:01\"]}}");
	} else if (slice_has_prefix(request, "GET /images/json")) {
		buf_add_str(body, "[{\"Id\":\"shop\"}]");
	} else if (slice_has_prefix(request, "GET /images/shop/get")) {
		add_tar_member(body, "manifest.json",
			       "[{\"Config\":\"c\",\"Layers\":[\"a\",\"b\"]}]");
		add_tar_member(body, "c",
			       "{\"architecture\":\"amd64\","
			       "\"rootfs\":{\"diff_ids\":[\"sha256:01\",\"sha256:02\"]}}");
		add_tar_member(body, "a", "first layer");
		add_tar_member(body, "d", "second layer");
		tar_write_head(body, &(struct tar_entry){ .kind = TAR_SYMLINK,
							  .path = SLICE("b"),
							  .link = SLICE("../d") });
		tar_write_end(body);
	} else if (slice_has_prefix(request, "POST /images/load")) {
		scratch_write(bench_path("loaded"), request.data, request.len);
		buf_add_str(body, "{\"stream\":\"Loaded image: shop:latest\\n\"}\n");
	} else if (!slice_has_prefix(request, "GET /images/")) {
		buf_add_str(body, slice_has_prefix(request, "GET /containers") ?
					  "[]" :
					  "{\"Arch\":\"amd64\"}");
	}
}

static bool has_ending(struct slice text, const char *end)
{
	return text.len >= strlen(end) && slice_is(slice_skip(text, text.len - strlen(end)), end);
}

static _Noreturn void answer_a_job(int fd)
{
	struct buf request, body;
	const char *end = "\r\n\r\n";
	char byte;

	buf_init(&request, GOLDEN_MAX);
	buf_init(&body, GOLDEN_MAX);
	while (!has_ending(buf_slice(&request), end) && read(fd, &byte, 1) == 1) {
		buf_add_char(&request, byte);
		if (slice_has_prefix(buf_slice(&request), "POST /images/load"))
			end = "\r\n0\r\n\r\n";
	}
	write_engine_answer(buf_slice(&request), &body);
	dprintf(fd, "HTTP/1.1 %d X\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n",
		body.len ? 200 : 404, body.len);
	(void)!write(fd, body.data, body.len); /* if this fails, so does the job */
	_exit(0);
}

static void end_process(pid_t pid)
{
	if (pid > 0 && kill(pid, SIGKILL) == 0)
		(void)waitpid(pid, NULL, 0);
}

static void end_bench(void)
{
	end_process(bench.engine);
	end_process(bench.sender);
	scratch_remove(bench.folder);
	arena_done(&bench.arena);
}

static void begin_bench(void)
{
	static const char *const folders[] = { "_data", "sender", "sender/slot.1" };
	int listener;

	memset(&bench, 0, sizeof(bench));
	arena_init(&bench.arena);
	scratch_make(bench.folder);
	for (size_t i = 0; i < sizeof(folders) / sizeof(*folders); i++)
		CHECK_INT(mkdir(bench_path(folders[i]), 0700), 0);
	listener = sock_listen_unix(bench_path("engine"), 0600, NULL);
	if (listener < 0 || fcntl(listener, F_SETFL, 0) < 0)
		abort();
	bench.engine = fork();
	while (bench.engine == 0) {
		int fd = accept(listener, NULL, NULL);

		if (fork() == 0)
			answer_a_job(fd);
		close(fd);
	}
	close(listener);
}

/* ---- jobs ---- */

static struct job_run tested; /* in the process of a job */

/* Sends the stored copy. Reading the volume again would give the inodes and times of this
 * machine. */
static _Noreturn void pass_stored_copy(void)
{
	seal_init();
	peer_begin(&tested.peer);
	job_enter_copies(&tested.job);
	blocks_enter(&tested.blocks);
	tested.copy.step = lineage_copy_step(0);
	copy_job_pass(&tested.copy, blocks_open(&tested.blocks));
	_exit(0);
}

/* Starts a job in a new process. A sender receives the connection `c`. The job's final message goes
 * to the file "said". */
static pid_t fork_test_job(const struct transfer *x, const char *folder, struct channel *c)
{
	int fd = -1;
	struct tls *tls = c ? channel_detach(c, &fd) : NULL;
	pid_t pid = fflush(stdout) == 0 ? fork() : -1;

	if (pid != 0) {
		close(fd);
		return pid;
	}
	tested.job = (struct job){ .order = { .what = x, .request = "task1 7 1" },
				   .folder = bench_path(folder),
				   .frozen_link = bench_path("frozen"),
				   .runner.engine_path = bench_path("engine"),
				   .progress_fd = fd };
	tested.peer.fd = fd;
	tested.peer.tls = tls;
	job_run_init(&tested);
	fd = open(bench_path("said"), O_WRONLY | O_CREAT | O_APPEND, 0600);
	if (fd < 0 || dup2(fd, STDOUT_FILENO) < 0)
		abort();
	if (tls)
		tls_taken(tls, tls_read(tls).len);
	if (x->action == TRANSFER_FETCH) {
		tested.peer.identity = relay.nodes->worker.identity;
		tested.peer.anchors[tested.peer.anchor_count++] = relay.nodes->anchor;
	}
	if (c && bench.passes_stored)
		pass_stored_copy();
	job_run(&tested);
}

static void on_transfer_asked(void *context, struct channel *c, struct slice request)
{
	(void)context;
	CHECK_STR(arena_str(&bench.arena, request),
		  bench.sending.slot ? arena_printf(&bench.arena, "task1 7 1+%ju", bench.step) :
				       "task1 7 1");
	bench.sender = fork_test_job(&bench.sending, "sender", c);
}

/* Runs the transfer, and returns the receiver's result. `name` is that of the golden frames, or
 * NULL. */
static int run_transfer(struct transfer x, const char *name)
{
	int status = -1;
	pid_t receiver;

	relay_open(&relay);
	relay.nodes->managers[0].port_handler.transfer = on_transfer_asked;
	bench.sending = x;
	bench.sending.action = TRANSFER_SEND;
	x.action = TRANSFER_FETCH;
	x.peer = "manager1";
	x.address = relay.address;
	receiver = fork_test_job(&x, "receiver", NULL);
	RELAY_WAIT(&relay, waitpid(receiver, &status, WNOHANG) == receiver);
	if (status == -1)
		end_process(receiver);
	if (name)
		relay_check(&relay, name);
	relay_close(&relay);
	return WIFEXITED(status) ? -WEXITSTATUS(status) : 1;
}

static void with_bench(void (*test)(void))
{
	begin_bench();
	if (!unit_failed())
		test();
	if (unit_failed() && access(bench_path("said"), F_OK) == 0)
		printf("the jobs said: %s\n", golden_read_path(bench_path("said")).data);
	end_bench();
}

static void transfer_image(void)
{
	const struct transfer x = { .is_image = true,
				    .level = 6,
				    .as.image = { .name = "shop", .is_trusted = true } };
	struct slice loaded;

	CHECK_INT(run_transfer(x, "image-level-6"), 0);
	loaded = golden_read_path(bench_path("loaded"));
	CHECK(memmem(loaded.data, loaded.len, "second layer", 12) != NULL);
	CHECK(memmem(loaded.data, loaded.len, "first layer", 11) == NULL);
}

TEST(an_images_transfer_has_its_golden_bytes)
{
	with_bench(transfer_image);
}

static void transfer_no_image(void)
{
	CHECK_INT(run_transfer((struct transfer){ .is_image = true, .as.image.name = "none" },
			       "refusal"),
		  ERR_NOT_FOUND);
}

TEST(a_senders_refusal_has_its_golden_bytes)
{
	with_bench(transfer_no_image);
}

/* ---- a volume's copy ---- */

static const struct copy_case {
	const char *folder, *mark;
	const char *zeros, *rows; /* how the digests of these two blocks begin */
} copies[] = {
	{ "7f8de1ea/copy", "7f8de1ea/volume.generation", "fa43239bcee7b97c", "b640e840b19d3786" },
	{ "04788534/copy", "04788534/volume.generation", "f7fbb04b4603fb2e", "8354c5282f88ca54" },
};
static const struct copy_case *copy;
static const struct copy_case *const with_blake2b = &copies[1];

static void for_each_copy(void (*test)(void))
{
	for (copy = copies; copy < copies + sizeof(copies) / sizeof(*copies); copy++)
		with_bench(test);
}

static struct transfer order_for_copy(void)
{
	static const char *volume = "data.1";
	struct slice mark = golden_read(copy->mark);

	return (struct transfer){ .slot = "slot.1",
				  .volumes = { &volume, 1 },
				  .generation = mark.len >= 8 ? bytes_get_u64(mark.data) : 0,
				  .as.copy.is_final = true };
}

static void transfer_copy(void)
{
	const char *golden = arena_printf(&bench.arena, GOLDEN "%s", copy->folder);

	golden_copy(copy->folder, bench_path("sender/slot.1"));
	bench.passes_stored = true;
	CHECK_INT(run_transfer(order_for_copy(), "copy-level-3"), 0);
	bench.passes_stored = false;
	golden_compare(copy->folder, slice_of(golden_sums(&bench.arena, golden)),
		       slice_of(golden_sums(&bench.arena, bench_path("receiver/slot.1"))));
}

TEST(a_copys_transfer_and_its_folder_have_their_golden_bytes)
{
	copy = with_blake2b;
	with_bench(transfer_copy);
}

/* Returns a sorted line for each entry, without what depends on the file system. */
static const char *list_manifest(struct slice file)
{
	struct manifest_reader r = { { file.data + MANIFEST_HEAD, 0 }, 0 };
	struct strings lines = { 0 };
	struct manifest_entry e;
	const char *all = "";

	if (file.len > MANIFEST_HEAD + SHA256_LEN)
		r.rest.len = file.len - MANIFEST_HEAD - SHA256_LEN;
	while (manifest_next(&r, &e) > 0) {
		const uint64_t *n = e.numbers;
		int is_file = S_ISREG(n[ENTRY_MODE]);

		lines = strings_with(
			&bench.arena, &lines,
			arena_printf(
				&bench.arena, "%ju %.*s %jo %ju:%ju %ju.%ju %ju %ju [%s] %.16s\n",
				n[ENTRY_DEPTH], SLICE_ARGS(e.name), n[ENTRY_MODE], n[ENTRY_UID],
				n[ENTRY_GID], n[ENTRY_MTIME_S], n[ENTRY_MTIME_NS],
				is_file ? n[ENTRY_SIZE] : 0, is_file ? n[ENTRY_LINKS] : 0,
				unit_hex(&bench.arena, e.attributes),
				unit_hex(&bench.arena, e.data)));
	}
	strings_sort(&lines);
	for (uint32_t i = 0; i < lines.count; i++)
		all = arena_printf(&bench.arena, "%s%s", all, lines.items[i]);
	return all;
}

static void check_restored_files(void)
{
	struct slice text = golden_read_path(bench_path("_data/long"));
	char value[16] = "";
	struct stat st;

	CHECK(text.len == MANIFEST_BLOCK + 4 && has_ending(text, "end\n") && !*text.data);
	CHECK_STR(golden_read_path(bench_path("_data/folder/link")).data, "first\n");
	CHECK_INT(getxattr(bench_path("_data/rows"), "user.a", value, sizeof(value)), 1);
	CHECK_INT(lstat(bench_path("_data/long"), &st), 0);
	CHECK(st.st_mode == (S_IFREG | 04640) && st.st_uid == 1 && st.st_gid == 2);
	golden_compare("a volume's generation", (struct slice){ golden_read(copy->mark).data, 8 },
		       golden_read_path(bench_path("_data.generation")));
}

static const char *list_released_files(const struct copy_case *digests)
{
	return arena_printf(&bench.arena,
			    "0 data.1 40755 0:0 1580702706.0 0 0 [] \n"
			    "1 empty 100644 0:0 1580702706.0 0 1 [] \n"
			    "1 folder 40750 0:0 1580702706.0 0 0 [] \n"
			    "1 long 104640 1:2 1580702706.0 131076 1 [] %s\n"
			    "1 pipe 10644 0:0 1580702706.0 0 0 [] \n"
			    "1 rows 100644 0:0 1580702706.0 6 2 [06757365722e610162] %s\n"
			    "2 link 120777 0:0 1580702706.0 0 0 [] 2e2e2f726f7773\n"
			    "2 same 100644 0:0 1580702706.0 6 2 [06757365722e610162] %s\n",
			    digests->zeros, digests->rows, digests->rows);
}

static void restore_from(const char *node)
{
	struct transfer x = order_for_copy();
	int status = -1;

	x.action = TRANSFER_RESTORE;
	x.as.restore = (struct transfer_restore){};
	CHECK(waitpid(fork_test_job(&x, node, NULL), &status, 0) > 0);
	CHECK_INT(status, 0);
	check_restored_files();
}

/* Returns true if this process can restore owners and attributes. Only root restores owners, and
 * not every file system has attributes. */
static bool can_restore_all(void)
{
	return lchown(bench_path("_data"), 1, 2) == 0 &&
	       setxattr(bench.folder, "user.a", "b", 1, 0) == 0;
}

/* Restores the golden copy, and copies the result with today's code. Both copies must describe the
 * same files. */
static void restore_copy(void)
{
	CHECK_STR(
		list_manifest(golden_read(arena_printf(&bench.arena, "%s/manifest", copy->folder))),
		list_released_files(copy));
	if (!can_restore_all())
		return;
	golden_copy(copy->folder, bench_path("sender/slot.1"));
	restore_from("sender");
	scratch_remove(bench_path("sender"));
	CHECK_INT(run_transfer(order_for_copy(), NULL), 0);
	CHECK_STR(list_manifest(golden_read_path(bench_path("receiver/slot.1/manifest"))),
		  list_released_files(with_blake2b));
	if (copy == with_blake2b) /* the first release's version files had no step counter */
		golden_compare("the mark after a copy", golden_read(copy->mark),
			       golden_read_path(bench_path("_data.generation")));
}

TEST(a_released_copy_restores_every_file)
{
	for_each_copy(restore_copy);
}

static void continue_copy(void)
{
	if (!can_restore_all())
		return;
	golden_copy(copy->folder, bench_path("sender/slot.1"));
	CHECK_INT(mkdir(bench_path("receiver"), 0700), 0);
	CHECK_INT(mkdir(bench_path("receiver/slot.1"), 0700), 0);
	golden_copy(copy->folder, bench_path("receiver/slot.1"));
	restore_from("sender");
	CHECK(!unit_failed());
	const struct slice mark = golden_read(copy->mark);

	scratch_write(bench_path("_data.generation"), mark.data, mark.len);
	bench.step = copy == with_blake2b ? lineage_copy_step(0) : 0;
	scratch_write(bench_path("_data/new"), "new", 3);
	CHECK_INT(run_transfer(order_for_copy(), NULL), 0);
	CHECK_INT(unlink(bench_path("_data/new")), 0);
	CHECK_INT(unlink(bench_path("_data/long")), 0);
	CHECK_INT(unlink(bench_path("_data.generation")), 0);
	restore_from("receiver");
	CHECK_STR(golden_read_path(bench_path("_data/new")).data, "new");
}

TEST(the_next_copy_replaces_a_released_one_at_both_ends)
{
	for_each_copy(continue_copy);
}

/* ---- marks ---- */

/* Returns true if /root is on an overlay file system, like the lab's disk that the golden records
 * of folders describe. Containers have such a root, too. */
static bool has_disk_of_lab(void)
{
	struct statfs disk;

	return statfs("/root", &disk) == 0 && disk.f_type == OVERLAYFS_SUPER_MAGIC;
}

static const struct marks_case {
	const char *mark, *manager, *copy;
	struct volume_mark of_volume, of_folder;
} released_marks[] = {
	{ "04788534/volume.generation",
	  "04788534/manager",
	  "04788534/copy",
	  { "data.1", .generation = 0x1a2c400899d, .step = 65536 },
	  { "/root/notes/data", .generation = 0x1a2c4025332, .step = 5 } },
	{ "5f01a2f4/volume.generation",
	  "5f01a2f4/manager",
	  "5f01a2f4/copy",
	  { "data.1", .generation = 0x1a2d423d7a1, .step = 65536, .lineage = 0x1a2d423d7a1 },
	  { "/root/notes/data", .generation = 0x1a2d4277a42, .step = 5,
	    .lineage = 0x1a2d4240e12 } },
	{ "6b0127b3/volume.generation",
	  "6b0127b3/manager",
	  "6b0127b3/copy",
	  { "data.1", .generation = 0x1a2da7ea9b2, .step = 65536, .lineage = 0x1a2da7ea9b2 },
	  { "/root/notes/data", .generation = 0x1a2da85ec9b, .step = 5,
	    .lineage = 0x1a2da7ecc56 } },
	{ "25d82f3d/volume.generation",
	  "25d82f3d/manager",
	  "25d82f3d/copy",
	  { "data.1", .generation = 0x1a2e5925717, .step = 65536, .lineage = 0x1a2e5925717 },
	  { "/root/notes/data", .generation = 0x1a2e59672b4, .step = 5,
	    .lineage = 0x1a2e59267f4 } },
	{ "d94d3e7d/volume.generation",
	  "d94d3e7d/manager",
	  "d94d3e7d/copy",
	  { "data.1", .generation = 0x1a2fb6f77c3, .step = 65536, .lineage = 0x1a2fb6f77c3 },
	  { "/root/notes/data", .generation = 0x1a2fb784ab1, .step = 5,
	    .lineage = 0x1a2fb6fb3b4 } },
};
static const struct marks_case *marked;

static void check_holding(const struct list *items, const struct volume_mark *mark)
{
	const char *name = mark->name;
	const struct session_holding *found = &(struct session_holding){ 0 };

	for (uint32_t i = 0; i < items->count; i++) {
		if (strcmp(LIST_AT(items, struct session_holding, i)->name, name) == 0)
			found = LIST_AT(items, struct session_holding, i);
	}
	CHECK_STR(found->name, name);
	CHECK_INT(found->generation, mark->generation);
	CHECK_INT(found->step, mark->step);
	CHECK_INT(found->line, mark->lineage);
	CHECK_INT(found->is_off_disk, *name == '/' && !has_disk_of_lab());
}

static void list_marked_data(void)
{
	const struct transfer x = { .action = TRANSFER_LIST, .as.list.has_copies = true };
	const struct slice mark = golden_read(marked->mark);
	struct session_holdings got;
	int status = -1;

	scratch_write(bench_path("_data.generation"), mark.data, mark.len);
	golden_copy(marked->manager, bench.folder);
	golden_copy(marked->copy, bench_path("sender/slot.1"));
	CHECK_INT(
		symlink(bench_path("raft"), bench_path("folders/p06mtbaftl6jbmugvcp2e1fkv/_data")),
		0);
	CHECK(waitpid(fork_test_job(&x, "sender", NULL), &status, 0) > 0);
	CHECK_INT(status, 0);
	CHECK_INT(model_parse(&bench.arena, &session_holdings_table, MODEL_STORE,
			      golden_read_path(bench_path("said")), &got, NULL),
		  0);
	check_holding(&got.items, &marked->of_volume);
	check_holding(&got.items, &marked->of_folder);
	CHECK_INT(got.copies.count, 1);
	CHECK_INT(LIST_AT(&got.copies, struct session_stored, 0)->generation,
		  marked->of_volume.generation);
	CHECK_INT(LIST_AT(&got.copies, struct session_stored, 0)->step, 65536);
}

TEST(a_node_reports_the_released_marks_of_a_volume_a_folder_and_a_copy)
{
	for (size_t i = 0; i < sizeof(released_marks) / sizeof(*released_marks); i++) {
		marked = &released_marks[i];
		with_bench(list_marked_data);
	}
}

/* Runs the check that precedes a task's start on the volume, and returns the lineage id that the
 * node then reports for the volume. */
static uint64_t start_in_line(uint64_t generation, uint64_t line)
{
	const char *name = "data.1";
	const struct transfer list = { .action = TRANSFER_LIST };
	struct transfer check = { TRANSFER_CHECK, "task1", .volumes = { &name, 1 },
				  .generation = generation, .as.check.added_steps = 1 };
	struct session_holdings got = { .more = 0 };
	int status = -1;

	lineage_add(&bench.arena, &check.marks, (struct volume_mark){ name, .lineage = line });
	if (waitpid(fork_test_job(&check, "sender", NULL), &status, 0) < 0 || status != 0 ||
	    unlink(bench_path("said")) < 0 ||
	    waitpid(fork_test_job(&list, "sender", NULL), &status, 0) < 0 ||
	    model_parse(&bench.arena, &session_holdings_table, MODEL_STORE,
			golden_read_path(bench_path("said")), &got, NULL) < 0 ||
	    got.items.count != 1)
		return UINT64_MAX;
	return LIST_AT(&got.items, struct session_holding, 0)->line;
}

static void continue_released_mark(void)
{
	const struct slice mark = golden_read("04788534/volume.generation");
	const uint64_t first = 0x1a2c400899d;

	scratch_write(bench_path("_data.generation"), mark.data, mark.len);
	CHECK_INT(start_in_line(first + 1, first), first);
	golden_check("level-4/volume.generation", golden_read_path(bench_path("_data.generation")));
	CHECK_INT(start_in_line(first + 1, 0), first);
	CHECK_INT(start_in_line(first + 2, first - 1), first);
	CHECK_INT(start_in_line(first + 3, 0), 0);
}

TEST(a_mark_keeps_its_newest_line_until_a_generation_comes_without_one)
{
	with_bench(continue_released_mark);
}
