/* What goes to restic, and what comes back. The lines are those of restic 0.18. */
#include "applets/daemon/transfer/backup/restic_output.h"
#include "codec/base64.h"
#include "unit.h"

#define KEY  "-----BEGIN OPENSSH PRIVATE KEY-----\nAB=\n-----END OPENSSH PRIVATE KEY-----\n"
#define HOST "[nas]:22 ssh-ed25519 AAAAC3=\n"
#define STATUS(bytes) \
	SLICE("{\"message_type\":\"status\",\"total_bytes\":9000000,\"bytes_done\":" #bytes "}")

enum { QUIET_MS = 900000 };

static const char *read_secret_text(struct arena *a, const char *destination, const char *text,
				    struct restic_credentials *c)
{
	struct errmsg why = { "" };
	struct buf encoded;

	buf_init(&encoded, JSON_TEXT_MAX);
	base64_encode(slice_of(text), &encoded);
	/* an error shows in `why` */
	(void)restic_read_credentials(a, destination, buf_str(&encoded), c, &why);
	buf_done(&encoded);
	return arena_str(a, slice_of(why.text));
}

TEST(one_secret_has_variables_a_key_and_hosts_in_any_order)
{
	struct restic_credentials c = { 0 };
	struct arena a;

	arena_init(&a);
	CHECK_STR(read_secret_text(&a, "sftp://me@nas:22/b",
				   "# nas\n" HOST "export A='x $y'\r\n\n" KEY "B=it's=", &c),
		  "");
	CHECK_STR(c.ssh_key, KEY);
	CHECK_STR(c.known_hosts, HOST);
	CHECK_INT(c.variables.count, 2);
	CHECK_STR(labels_get(&c.variables, "A"), "x $y");
	CHECK_STR(labels_get(&c.variables, "B"), "it's=");
	arena_done(&a);
}

TEST(credentials_are_read_as_people_write_an_env_file)
{
	static const char *const cases[][2] = {
		{ "\xef\xbb\xbfK=v\r\n", "v" },
		{ "K = v", "v" },
		{ "# old Mac\rA=1\rK=v\rB=2\n", "v" },
		{ "A=1\n\ufeffK=v\u200b \u00a0\r", "v" },
		{ "\u00a0export\u00a0K\u202f=\u00a0'v'\u00a0# pasted", "v" },
		{ "K='\u00a0v'", "\u00a0v" },
		{ "K=voil\u00e0", "voil\u00e0" },
		{ "K=\u00a0", "" },
		{ "K=v  # old", "v" },
		{ "K=#v#w", "#v#w" },
		{ "K='v #w'\t# it's old", "v #w" },
		{ "K= # none", "" },
		{ "K=\"", "\"" },
		{ "K=''", "" },
		{ "K='v'w", "'v'w" },
	};
	struct restic_credentials c = { 0 };
	struct errmsg why = { "" };
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		CHECK_STR(read_secret_text(&a, "/b", cases[i][0], &c), "");
		CHECK_STR(labels_get(&c.variables, "K"), cases[i][1]);
	}
	/* "K=" in UTF-16 */
	CHECK_INT(restic_read_credentials(&a, "/b", "//5LAD0A", &c, &why), ERR_INVALID);
	CHECK_STR(why.text, "the credentials have a NUL byte: save the file as UTF-8");
	arena_done(&a);
}

TEST(a_wrong_destination_or_secret_is_explained_but_not_quoted)
{
	static const char *const cases[][3] = {
		{ "backups", "", "must be s3:" },
		{ "", "", "must be s3:" },
		{ "s3:host/b", "AWS_ACCESS_KEY_ID=s3same", "AWS_SECRET_ACCESS_KEY" },
		{ "sftp:me@nas:b", KEY, "ssh-keyscan" },
		{ "rest:https://me:s3same@nas/", "", "would show its password" },
		{ "rest:https://me@example.org:s3same@nas/", "", "would show its password" },
		{ "s3:id:a/s3same@host/b", "", "would show its password" },
		{ "s3://bucket", "", "a host and a bucket" },
		{ "s3:https://host:9000/", "", "a host and a bucket" },
		{ "s3:", "", "a host and a bucket" },
		{ "/b", "A=1\ns3same", "line 2" },
		{ "/b", "A=1\r\nB=2\rs3same", "line 3" },
		{ "/b", "export", "line 1" },
		{ "/b", "A;B=s3same", "line 1" },
		{ "/b", "export RESTIC_PASSWORD=s3same", "remove that line" },
		{ "/b", RESTIC_OPTIONS_LINE "=--limit-upload=s3same", "words such as" },
		{ "/b", RESTIC_OPTIONS_LINE "=s3.region s3same", "words such as" },
		{ "/b", RESTIC_OPTIONS_LINE "=sftp.ARGS=s3same", "words such as" },
		{ "/b", RESTIC_OPTIONS_LINE "=sftp.args=s3same", "remove sftp.args" },
		{ "/b", RESTIC_OPTIONS_LINE "=sftp.command=s3same", "remove sftp.command" },
	};
	struct restic_credentials c;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *why = read_secret_text(&a, cases[i][0], cases[i][1], &c);

		CHECK(strstr(why, cases[i][2]) && !strstr(why, "s3same"));
	}
	CHECK(strstr(read_secret_text(&a, "/b",
				      arena_printf(&a, "#%*s", RESTIC_CREDENTIALS_MAX, ""), &c),
		     "at most"));
	arena_done(&a);
}

TEST(a_repeated_status_or_counter_is_no_progress)
{
	struct restic_output o = { .quiet_max_ms = QUIET_MS };

	restic_output_take(&o, 0, STATUS(2000000), 1);
	restic_output_take(&o, 0, STATUS(2000000), 2);
	CHECK_STR(o.progress.text, "2 of 9 MB");
	CHECK(!restic_output_is_stuck(&o, QUIET_MS) && restic_output_is_stuck(&o, QUIET_MS + 1));
	restic_output_take(&o, 0, SLICE("[0:01] 50.00%  1 / 2 packs"), 3);
	restic_output_take(&o, 0, SLICE("[0:02] 50.00%  1 / 2 packs"), 4);
	restic_output_take(&o, 0, SLICE(""), 5);
	CHECK(!restic_output_is_stuck(&o, QUIET_MS + 2) &&
	      restic_output_is_stuck(&o, QUIET_MS + 3));
}

TEST(errors_end_a_run_early_unless_it_makes_progress)
{
	struct restic_output o = { .quiet_max_ms = QUIET_MS };

	for (int i = 0; i < RESTIC_COMPLAINTS_MAX; i++) {
		CHECK(!restic_output_is_stuck(&o, RESTIC_FAILING_MS + 1));
		restic_output_take(&o, 1, SLICE("Save(<data/1>) returned error"), 1);
	}
	CHECK(restic_output_is_stuck(&o, RESTIC_FAILING_MS + 1));
	restic_output_take(&o, 0, STATUS(1), 1);
	restic_output_take(&o, 1, SLICE("{\"code\":1,\"message\":\"Fatal: no\\nIs there one?\"}"),
			   1);
	CHECK(!restic_output_is_stuck(&o, RESTIC_FAILING_MS + 1));
	CHECK_STR(o.first.text, "Save(<data/1>) returned error");
	CHECK_STR(o.last.text, "no");
}

TEST(a_long_error_keeps_its_cause)
{
	struct restic_output o = { 0 };

	restic_output_take(
		&o, 1,
		SLICE("Stat(<config/>) returned error, retrying after 36.8s: Stat: Get "
		      "\"https://s3.eu-central-1.example.org/company-backups/?location=\": "
		      "dial tcp: lookup s3.eu-central-1.example.org on 192.0.2.53:53: "
		      "no such host"),
		1);
	CHECK(strstr(o.first.text, "Stat(<config/>)") && strstr(o.first.text, "..."));
	CHECK_STR(strrchr(o.first.text, ':'), ": no such host");
}

TEST(one_line_of_the_credentials_has_restics_extended_options)
{
	struct restic_credentials c = { 0 };
	struct arena a;

	arena_init(&a);
	CHECK_STR(read_secret_text(&a, "/b",
				   RESTIC_OPTIONS_LINE "='-o s3.bucket-lookup=dns  s3.region=a=b'",
				   &c),
		  "");
	CHECK_INT(c.options.count, 2);
	CHECK_STR(labels_get(&c.options, "s3.bucket-lookup"), "dns");
	CHECK_STR(labels_get(&c.options, "s3.region"), "a=b");
	arena_done(&a);
}

#define FAILURE(id) SLICE("Save(<data/" #id ">) returned error, retrying after 1.2s: Post: reset")
#define SUCCESS(id) SLICE("Save(<data/" #id ">) operation successful after 1 retries")

TEST(a_successful_retry_is_progress_and_no_error)
{
	struct restic_output o = { .quiet_max_ms = QUIET_MS };

	restic_output_take(&o, 1, FAILURE(1), 1);
	restic_output_take(&o, 1, FAILURE(2), 1);
	restic_output_take(&o, 1, SUCCESS(1), QUIET_MS);
	CHECK(strstr(o.first.text, "data/2") && !*o.last.text);
	restic_output_take(&o, 1, SUCCESS(2), QUIET_MS);
	CHECK_STR(o.first.text, "");
	CHECK(!restic_output_is_stuck(&o, (2 * QUIET_MS) - 1));
	CHECK(restic_output_is_stuck(&o, (uint64_t)2 * QUIET_MS));
}

TEST(single_failures_of_many_requests_do_not_end_a_run_early)
{
	struct restic_output o = { .quiet_max_ms = QUIET_MS };
	struct errmsg line;

	for (int i = 0; i < 2 * RESTIC_RETRIES_MAX; i++) {
		errmsg_set(&line, 0, "Load(<data/%d>, 17, 0) returned error, retrying", i);
		restic_output_take(&o, 1, slice_of(line.text), 1);
	}
	CHECK(!restic_output_is_stuck(&o, QUIET_MS));
	for (int i = 1; i < RESTIC_COMPLAINTS_MAX; i++)
		restic_output_take(&o, 1, SLICE("Load(<data/0>, 17, 0) returned error"), 1);
	CHECK(restic_output_is_stuck(&o, RESTIC_FAILING_MS + 1));
}

TEST(a_run_is_not_stuck_while_its_packs_travel)
{
	struct restic_output o = { .quiet_max_ms = QUIET_MS };
	uint64_t now_ms = 1, bytes = 0;

	for (int i = 0; i < RESTIC_COMPLAINTS_MAX; i++) /* a short outage */
		restic_output_take(&o, 1, FAILURE(1), now_ms);
	for (; now_ms < (uint64_t)2 * QUIET_MS; now_ms += 10000) {
		CHECK(!restic_output_is_stuck(&o, now_ms));
		bytes += RESTIC_TRAFFIC_MIN;
		restic_output_take_traffic(&o, bytes, now_ms);
	}
}

TEST(the_traffic_of_status_lines_or_of_a_failing_request_is_no_progress)
{
	struct restic_output quiet = { .quiet_max_ms = QUIET_MS }, failing = quiet;

	restic_output_take(&quiet, 0, STATUS(1), 1);
	for (uint64_t i = 1; i <= RESTIC_COMPLAINTS_MAX; i++) {
		restic_output_take_traffic(&quiet, i * (RESTIC_TRAFFIC_MIN - 1), i * 10000);
		restic_output_take_traffic(&failing, i << 20, i * 10000);
		CHECK(!restic_output_is_stuck(&failing, i * 10000));
		restic_output_take(&failing, 1, FAILURE(1), i * 10000);
	}
	CHECK(restic_output_is_stuck(&failing, (uint64_t)RESTIC_COMPLAINTS_MAX * 10000));
	CHECK(restic_output_is_stuck(&quiet, QUIET_MS + 1));
}

TEST(a_404_blames_the_folders_only_if_rest_server_would_refuse_them)
{
	struct restic_output o = { 0 };

	CHECK(!restic_output_advice(&o, "rest:http://nas/me/swarm"));
	restic_output_take(&o, 1, SLICE("unexpected HTTP response (404): 404 Not Found"), 1);
	CHECK(restic_output_advice(&o, "rest:http://nas/me/swarm"));
	CHECK(!restic_output_advice(&o, "rest:http://nas:8000/me/"));
	CHECK(!restic_output_advice(&o, "s3:http://nas/bucket/prefix"));
}
