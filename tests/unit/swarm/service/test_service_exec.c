/* `service exec`, with prepared answers. */
#include "applets/lib/cli/stream.h"
#include "applets/swarm/service/service.h"
#include "cli_fake.h"
#include "unit.h"

#define COMMAND "abcdefghijklmnopqrstuvwxy"

static int pass_much_input(struct cli *, const struct cli_input *input, struct errmsg *)
{
	static const char much[CLI_INPUT_MAX] = "";

	if (input)
		(void)input->take(input->context, (struct slice){ much, sizeof(much) }, 0);
	return 0;
}

static int open_fake_input(const char *, enum cli_stream_mode, uint64_t *size, struct errmsg *)
{
	*size = 0;
	return 0;
}

static int tell_no_window(struct cli *, uint64_t *height, uint64_t *width)
{
	*height = *width = 0;
	return 0;
}

static void check_exec_answer(const char *answer, const char *input_request)
{
	const struct fake_answer answers[] = {
		{ .request = "POST /services/web/exec?raw=1", .status = 200, .body = answer },
		{ .request = "POST /swarm/exec/", .status = 200, .body = "" },
		{},
	};
	struct cli_fake run;

	cli_fake_init(&run, answers);
	run.cli.pass_input = pass_much_input;
	run.cli.window = tell_no_window;
	run.cli.stream = &(struct cli_stream){ .open = open_fake_input };
	cli_fake_run(&run, service_commands, "exec -i web cat");
	CHECK_INT(run.status, 3);
	CHECK_STR(buf_str(&run.out), "{\n}ab");
	CHECK_STR(buf_str(&run.err), "e");
	CHECK(strstr(buf_str(&run.log), input_request));
	cli_fake_done(&run);
}

TEST(the_input_and_output_of_a_command_need_no_base64)
{
	check_exec_answer("{\"ID\":\"" COMMAND "\",\"Raw\":true}\n"
			  "{\"Length\":3}\n{\n}"
			  "{\"Stream\":\"stderr\",\"Data\":\"ZQ==\"}\n"
			  "{\"Length\":2}\nab"
			  "{\"End\":true,\"ExitCode\":3}\n",
			  COMMAND "/input?raw=1\n");
}

TEST(a_leader_may_insist_on_base64_for_a_command)
{
	check_exec_answer("{\"ID\":\"" COMMAND "\"}\n"
			  "{\"Stream\":\"stdout\",\"Data\":\"ewp9YWI=\"}\n"
			  "{\"Stream\":\"stderr\",\"Data\":\"ZQ==\"}\n"
			  "{\"End\":true,\"ExitCode\":3}\n",
			  COMMAND "/input\n");
}
