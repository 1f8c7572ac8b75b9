/* `volume export` and `volume import`, with prepared answers. */
#include "applets/lib/cli/stream.h"
#include "applets/swarm/volume/volume.h"
#include "cli_fake.h"
#include "codec/base64.h"
#include "codec/tar.h"
#include "unit.h"

#define JOB	   "abcdefghijklmnopqrstuvwxy"
#define FIRST_LINE "{\"ID\":\"" JOB "\",\"NodeID\":\"n2\",\"Host\":\"h2\"}\n"
#define LAST_LINE  "{\"End\":true,\"ExitCode\":0}\n"

enum { TEXT_MAX = 1 << 20 };

static struct cli_fake run;
static struct buf file, answer;
static struct slice input;
static int closed_whole;

static int open_fake_stream(const char *path, enum cli_stream_mode mode, uint64_t *size,
			    struct errmsg *msg)
{
	*size = 0;
	if (mode == CLI_STREAM_CREATE && strcmp(path, "there") == 0)
		return errmsg_set(msg, ERR_EXISTS, "it exists");
	return 0;
}

static int read_fake_stream(size_t max, struct slice *bytes, struct errmsg *msg)
{
	(void)msg;
	*bytes = (struct slice){ input.data, input.len < max ? input.len : max };
	input = slice_skip(input, bytes->len);
	return 0;
}

static int write_fake_stream(struct slice bytes, struct errmsg *msg)
{
	buf_add_slice(&file, bytes);
	return file.failed ? errmsg_set(msg, ERR_IO, "the disk is full") : 0;
}

static int close_fake_stream(int is_whole, struct errmsg *msg)
{
	(void)msg;
	closed_whole = is_whole;
	return 0;
}

static void end_command_test(void)
{
	cli_fake_done(&run);
	buf_done(&file);
	buf_done(&answer);
}

static void run_with(const struct fake_answer *answers, const char *words, size_t file_max)
{
	static const struct cli_stream stream = { open_fake_stream, read_fake_stream,
						  write_fake_stream, close_fake_stream };

	cli_fake_init(&run, answers);
	run.cli.stream = &stream;
	buf_init(&file, file_max);
	input = SLICE("tar");
	closed_whole = -1;
	unit_after_test(end_command_test);
	cli_fake_run(&run, volume_commands, words);
}

/* The node sends the first bytes of an archive with one folder, and then that line. */
static void export_until(size_t len, const char *last_line, size_t file_max)
{
	struct buf archive;

	buf_init(&archive, TEXT_MAX);
	tar_write_head(&archive, &(struct tar_entry){ .kind = TAR_FOLDER, .path = SLICE("./") });
	tar_write_end(&archive);
	buf_init(&answer, TEXT_MAX);
	buf_add_str(&answer, FIRST_LINE "{\"Stream\":\"stdout\",\"Data\":\"");
	base64_encode((struct slice){ archive.data, len }, &answer);
	buf_printf(&answer, "\"}\n%s", last_line);
	buf_done(&archive);
	run_with((struct fake_answer[]){ { .request = "POST /swarm/volumes/v/export?node=",
					   .status = 200,
					   .body = buf_str(&answer) },
					 { 0 } },
		 "export v file", file_max);
}

TEST(a_whole_export_gets_its_name)
{
	export_until((size_t)3 * TAR_BLOCK, LAST_LINE, TEXT_MAX);
	CHECK_STR(buf_str(&run.err), "v: capturing on h2\nv: exported 1.5kB from h2\n");
	CHECK_INT(run.status, 0);
	CHECK_INT(file.len, 3 * TAR_BLOCK);
	CHECK_INT(closed_whole, 1);
}

TEST(an_export_that_breaks_between_entries_ends_with_an_invalid_header)
{
	export_until(TAR_BLOCK, "{\"End\":true,\"Err\":\"it broke\"}\n", TEXT_MAX);
	CHECK(strstr(buf_str(&run.err), "h2: it broke; the archive is not complete\n"));
	CHECK_INT(run.status, CLI_FAILED);
	CHECK_INT(closed_whole, 0);
	CHECK_INT(file.len, 2 * TAR_BLOCK);
	CHECK(slice_has_prefix(slice_skip(buf_slice(&file), TAR_BLOCK), "This archive is inc"));
}

TEST(an_export_without_its_end_marker_fails_whatever_the_node_says)
{
	export_until(TAR_BLOCK, LAST_LINE, TEXT_MAX);
	CHECK(strstr(buf_str(&run.err), "truncated"));
	CHECK_INT(closed_whole, 0);
}

TEST(an_export_fails_if_its_last_piece_cannot_be_written)
{
	export_until((size_t)3 * TAR_BLOCK, LAST_LINE, TAR_BLOCK);
	CHECK(strstr(buf_str(&run.err), "the disk is full"));
	CHECK_INT(run.status, CLI_FAILED);
	CHECK_INT(closed_whole, 0);
}

TEST(an_existing_file_stops_the_export_before_any_request)
{
	run_with((struct fake_answer[]){ { 0 } }, "export v -o there", TEXT_MAX);
	CHECK_INT(run.status, CLI_FAILED);
	CHECK_STR(buf_str(&run.log), "");
}

#define ONE_REPLICA "{\"Spec\":{\"Mode\":{\"Replicated\":{}}}}"

static void import_with(const char *staging, const char *result)
{
	const struct fake_answer answers[] = {
		{ .request = "POST /swarm/volumes/v/stage", .status = 200, .body = staging },
		{ .request = "POST /swarm/exec/", .status = 204, .body = "" },
		{ .request = "POST /swarm/volumes/v/import", .status = 202, .body = "" },
		{ .request = "GET /services/db", .status = 200, .body = ONE_REPLICA },
		{ .request = "GET /tasks", .status = 200, .body = "[]" },
		{ .request = "GET", .status = 200, .body = "{\"Import\":\"x\"}", .once = 1 },
		{ .request = "GET", .status = ERR_UNAVAILABLE, .body = "refused", .once = 1 },
		{ .request = "GET", .status = 200, .body = result },
		{ 0 },
	};

	run_with(answers, "import -q --strip-components 1 v", TEXT_MAX);
}

TEST(an_import_stages_then_wishes_and_waits_through_an_election)
{
	import_with(FIRST_LINE LAST_LINE, "{}");
	CHECK_STR(buf_str(&run.log), "POST /swarm/volumes/v/stage?node=&strip=1&raw=1\n"
				     "POST /swarm/exec/" JOB "/input\n"
				     "POST /swarm/volumes/v/import?node=n2&staged=" JOB "\n"
				     "GET /swarm/volumes/v\nGET /swarm/volumes/v\n"
				     "GET /swarm/volumes/v\nGET /swarm/volumes/v\n");
	CHECK_STR(buf_str(&run.err), "");
	CHECK_INT(run.status, 0);
}

TEST(an_import_fails_and_prints_the_way_back_if_a_user_of_the_volume_does_not_start)
{
	import_with(FIRST_LINE LAST_LINE,
		    "{\"Name\":\"v\",\"Generation\":12,\"Users\":[{\"Name\":\"db\"}],\"Holders\":["
		    "{\"Standing\":\"home\",\"Displaced\":[\"/v.before-9\",\"/v.before-12\"]}]}");
	CHECK_STR(buf_str(&run.err),
		  "swarmbox: test import: the data is imported, but service db does not run; see "
		  "'swarmbox service logs db'\nTo go back to the data from before, run:\n"
		  "    swarmbox volume import --from /v.before-12 v\n");
	CHECK_INT(run.status, CLI_FAILED);
}

TEST(no_wish_is_stored_unless_the_node_has_confirmed_the_archive)
{
	import_with(FIRST_LINE, "{}");
	CHECK(!strstr(buf_str(&run.log), "/import"));
	CHECK(strstr(buf_str(&run.err), "broke; the volume is unchanged\n"));
	CHECK_INT(run.status, CLI_FAILED);
}

TEST(an_import_reports_why_the_leader_has_given_it_up)
{
	import_with(FIRST_LINE LAST_LINE, "{\"Err\":\"no room\"}");
	CHECK(strstr(buf_str(&run.err), ": no room\n"));
	CHECK_INT(run.status, CLI_FAILED);
}

TEST(an_import_does_not_wait_for_a_host_that_is_down)
{
	import_with(FIRST_LINE LAST_LINE,
		    "{\"Import\":\"x\",\"Holders\":[{\"NodeID\":\"n2\",\"NodeState\":\"down\"}]}");
	CHECK(strstr(buf_str(&run.err), "h2 is down"));
	CHECK_INT(run.status, CLI_FAILED);
}
