#include <string.h>

#include "applets/machine/ssh.h"
#include "applets/machine/driver.h"
#include "machine_fake.h"
#include "unit.h"

/* A host that accepts everything. */
static const struct fake_answer willing[] = {
	{ "RUN ssh", 0, "== Provisioning with Debian...\n", 0, 0 },
	{ "GET https://1.2.3.4:2376/version", 200, "{\"Version\":\"27.3.1\"}", 0, 0 },
	{ "RUN scp", 3, "", 0, 0 }, { NULL, 0, NULL, 0, 0 },
};

static struct machine_fake fake;

static void begin_with_machine(const struct fake_answer *answers)
{
	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, "create m -d generic --generic-ip-address 1.2.3.4");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
}

static void expect_output(const char *words, const char *text)
{
	machine_fake_run(&fake, words);
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_STR(buf_str(&fake.cli.out), text);
	CHECK_INT(fake.cli.status, 0);
}

static void expect_failure(const char *words, const char *text)
{
	machine_fake_run(&fake, words);
	CHECK_STR(buf_str(&fake.cli.err), text);
	CHECK(fake.cli.status != 0);
}

#define SET(front, equals, end) \
	front "DOCKER_TLS_VERIFY" equals "1" end front "DOCKER_HOST" equals "tcp://1.2.3.4:2376" \
	end front "DOCKER_CERT_PATH" equals "/s/machines/m" end \
	front "DOCKER_MACHINE_NAME" equals "m" end
#define UNSET(front, end) \
	front "DOCKER_TLS_VERIFY" end front "DOCKER_HOST" end front "DOCKER_CERT_PATH" end \
	front "DOCKER_MACHINE_NAME" end
#define HINT(comment, command) \
	comment " Run this command to configure your shell: \n" comment " " command "\n"
#define ARGV "docker-machine env m"

TEST(env_prints_the_same_bytes_as_docker_machine_for_each_shell)
{
	static const struct {
		const char *shell, *set, *unset;
	} rows[] = {
		{ "bash", SET("export ", "=\"", "\"\n") HINT("#", "eval $(" ARGV ")"),
		  UNSET("unset ", "\n") HINT("#", "eval $(" ARGV ")") },
		{ "/usr/bin/fish", SET("set -gx ", " \"", "\";\n") HINT("#", "eval (" ARGV ")"),
		  UNSET("set -e ", ";\n") HINT("#", "eval (" ARGV ")") },
		{ "powershell", SET("$Env:", " = \"", "\"\n")
		  HINT("#", "& " ARGV " | Invoke-Expression"),
		  UNSET("Remove-Item Env:\\\\", "\n") HINT("#", "& " ARGV " | Invoke-Expression") },
		{ "cmd", SET("SET ", "=", "\n")
		  HINT("REM", "\t@FOR /f \"tokens=*\" %i IN ('" ARGV "') DO @%i"),
		  UNSET("SET ", "=\n")
		  HINT("REM", "\t@FOR /f \"tokens=*\" %i IN ('" ARGV "') DO @%i") },
		{ "tcsh", SET("setenv ", " \"", "\";\n") HINT(":", "eval `" ARGV "`"),
		  UNSET("unsetenv ", ";\n") HINT(":", "eval `" ARGV "`") },
		{ "emacs", SET("(setenv \"", "\" \"", "\")\n")
		  HINT(";;", "(with-temp-buffer (shell-command \"" ARGV
		       "\" (current-buffer)) (eval-buffer))"),
		  UNSET("(setenv \"", "\" nil)\n")
		  HINT(";;", "(with-temp-buffer (shell-command \"" ARGV
		       "\" (current-buffer)) (eval-buffer))") },
	};

	begin_with_machine(willing);
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct arena *a = &fake.cli.arena;

		expect_output(arena_printf(a, "env --shell %s m", rows[i].shell), rows[i].set);
		expect_output(arena_printf(a, "env --shell %s -u", rows[i].shell), rows[i].unset);
	}
	machine_fake_done(&fake);
}

TEST(env_adds_the_machine_to_the_hosts_without_a_proxy_only_once)
{
	static const char *const lower[] = { "no_proxy=a.b", "SHELL=/bin/sh", NULL };
	static const char *const upper[] = { "NO_PROXY=x,1.2.3.4", "SHELL=/bin/sh", NULL };

	begin_with_machine(willing);
	fake.env = lower;
	machine_fake_run(&fake, "env --no-proxy m");
	CHECK(strstr(buf_str(&fake.cli.out), "\nexport no_proxy=\"a.b,1.2.3.4\"\n# Run") != NULL);
	fake.env = upper;
	machine_fake_run(&fake, "env --no-proxy m");
	CHECK(strstr(buf_str(&fake.cli.out), "\nexport NO_PROXY=\"x,1.2.3.4\"\n# Run") != NULL);
	machine_fake_done(&fake);
}

TEST(create_names_the_engines_port_as_soon_as_it_times_out)
{
	static const struct fake_answer blocked[] = {
		{ "RUN ssh", 0, "", 0, 0 },
		{ "GET https://1.2.3.4:2376/version", ERR_TIMEOUT, "timed out", 3, 0 },
		{ "GET https://1.2.3.4:2376/version", 200, "{\"Version\":\"27.3.1\"}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	const char *hint;

	begin_with_machine(blocked);
	hint = strstr(buf_str(&fake.cli.out), "Waiting for tcp://1.2.3.4:2376");
	CHECK(hint != NULL);
	CHECK(strstr(hint + 1, "Waiting for") == NULL);
	machine_fake_done(&fake);
}

TEST(config_prints_the_options_of_docker)
{
	begin_with_machine(willing);
	expect_output("config m", "--tlsverify\n--tlscacert=\"/s/machines/m/ca.pem\"\n"
		"--tlscert=\"/s/machines/m/cert.pem\"\n--tlskey=\"/s/machines/m/key.pem\"\n"
		"-H=tcp://1.2.3.4:2376\n");
	machine_fake_done(&fake);
}

TEST(a_machine_without_a_name_is_the_one_called_default)
{
	machine_fake_init(&fake, willing);
	expect_failure("url", "swarmbox: test url: No machine name(s) specified and no "
		"\"default\" machine exists\n");
	machine_fake_run(&fake, "create default -d none --url tcp://1.1.1.1:2375");
	expect_output("url", "tcp://1.1.1.1:2375\n");
	machine_fake_done(&fake);
}

TEST(ls_shows_each_machine_and_what_is_wrong_with_it)
{
	static const char *const env[] = { "DOCKER_HOST=tcp://1.2.3.4:2376", NULL };
	static const char *const lines[] = {
		"NAME      ACTIVE    DRIVER      STATE     URL                  SWARM     DOCKER",
		"\nm         *         generic     Running   tcp://1.2.3.4:2376     ", " v27.3.1",
		"\nm9        -         x         ",
		" there is no driver \"x\"; programs named "
		"docker-machine-driver-x cannot be used\n",
		"\nm10       -         not found   Error     ",
		"/s/machines/m10/config.json: not a machine's configuration\n",
	};

	begin_with_machine(willing);
	machine_fake_put(&fake, "/s/machines/m10/config.json", "{}");
	machine_fake_put(&fake, "/s/machines/m9/config.json",
		"{\"ConfigVersion\":3,\"Driver\":{},\"DriverName\":\"x\"}");
	fake.env = env;
	machine_fake_run(&fake, "ls");
	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++)
		CHECK(strstr(buf_str(&fake.cli.out), lines[i]) != NULL);
	expect_output("active", "m\n");
	fake.cli.log.len = 0;
	expect_output("ls -q --filter name=^m.*0$", "m10\n");
	CHECK_INT((int)fake.cli.log.len, 0);
	expect_output("ls -f {{.Name}}={{.ActiveHost}} --filter driver=generic", "m=true\n");
	expect_output("ls -q --filter state=running --filter state=error", "m\nm10\n");
	expect_failure("ls --filter size=7", "swarmbox: test ls: --filter: \"size=7\" is not "
		"driver=, label=, name=, state= or swarm= with a value: see 'swarmbox test ls "
		"--help'\n");
	machine_fake_done(&fake);
}

TEST(name_filters_are_patterns)
{
	static const struct {
		const char *pattern;
		int matches;
	} rows[] = {
		{ "web", 1 }, { "^eb", 0 }, { "^web-1$", 1 }, { "w.*1", 1 }, { "b-+1$", 1 },
		{ "^we?b", 1 }, { "^wx?e", 1 }, { "wx+e", 0 }, { "^e*", 1 }, { "2", 0 }, { "", 1 },
		{ "$", 1 }, { "^$", 0 }, { "^.....$", 1 }, { "^....$", 0 }, { "b-*-1", 1 },
	};

	machine_fake_init(&fake, willing);
	machine_fake_run(&fake, "create web-1 -d none --url tcp://1.1.1.1:2375");
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const char *words = arena_printf(&fake.cli.arena, "ls -q --filter name=%s",
			rows[i].pattern);

		expect_output(words, rows[i].matches ? "web-1\n" : "");
	}
	machine_fake_done(&fake);
}

TEST(inspect_prints_the_config_or_a_template)
{
	begin_with_machine(willing);
	expect_output("inspect -f {{.Driver.IPAddress}} m", "1.2.3.4\n");
	machine_fake_run(&fake, "inspect m");
	CHECK(strstr(buf_str(&fake.cli.out), "{\n    \"ConfigVersion\": 3,\n") ==
		buf_str(&fake.cli.out));
	machine_fake_done(&fake);
}

TEST(rm_asks_first_and_forgets_a_broken_machine_only_when_forced)
{
	begin_with_machine(willing);
	machine_fake_run(&fake, "rm m");
	CHECK_INT(fake.cli.status, 1);
	CHECK(machine_fake_file(&fake, "/s/machines/m/config.json") != NULL);
	machine_fake_put(&fake, "/s/machines/b/config.json", "{");
	machine_fake_run(&fake, "rm -y b");
	CHECK_INT(fake.cli.status, 1);
	machine_fake_run(&fake, "rm -f b");
	CHECK_INT(fake.cli.status, 0);
	CHECK(machine_fake_file(&fake, "/s/machines/b/config.json") == NULL);
	fake.answer = 'y';
	machine_fake_run(&fake, "rm m");
	CHECK(machine_fake_file(&fake, "/s/machines/m/config.json") == NULL);
	machine_fake_done(&fake);
}

TEST(a_commands_exit_status_is_passed_on)
{
	static const struct fake_answer answers[] = {
		{ "RUN ssh -o ConnectTimeout=10", 0, "", 1, 0 }, { "RUN ssh", 42, "", 0, 0 },
		{ "GET https", 200, "{\"Version\":\"1\"}", 0, 0 }, { "RUN scp", 3, "", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};

	begin_with_machine(answers);
	fake.cli.log.len = 0;
	machine_fake_run(&fake, "ssh m ls -l");
	CHECK_INT(fake.cli.status, 42);
	CHECK_STR(buf_str(&fake.cli.log), "RUN ssh -o ConnectTimeout=10 -o ServerAliveInterval=15 "
		"-o StrictHostKeyChecking=accept-new -o "
		"UserKnownHostsFile=\"/s/machines/m/known_hosts\" -o HostKeyAlias=m -o "
		"LogLevel=ERROR -o Port=22 -o User=root 1.2.3.4 ls -l\n");
	fake.cli.log.len = 0;
	machine_fake_run(&fake, "scp -r /a you@m:/b");
	CHECK_INT(fake.cli.status, 3);
	CHECK_STR(buf_str(&fake.cli.log),
		"RUN scp -3 -F /s/machines/m/ssh_config -r -- /a you@1.2.3.4:/b\n");
	CHECK_STR(machine_fake_file(&fake, "/s/machines/m/ssh_config"), "Host 1.2.3.4\n"
		"\tConnectTimeout=10\n\tServerAliveInterval=15\n"
		"\tStrictHostKeyChecking=accept-new\n"
		"\tUserKnownHostsFile=\"/s/machines/m/known_hosts\"\n\tHostKeyAlias=m\n"
		"\tLogLevel=ERROR\n\tPort=22\n\tUser=root\nHost *\n\tInclude ~/.ssh/config\n"
		"\tInclude /etc/ssh/ssh_config\n");
	machine_fake_done(&fake);
}

/* The machine may come from a file that somebody else exported. */
TEST(the_path_of_a_key_adds_no_settings_for_ssh)
{
	struct errmsg msg = { { 0 } };
	struct machine m;

	machine_fake_init(&fake, NULL);
	machine_fake_new(&fake, "generic", &m);
	driver_set_text(&m, MACHINE_ADDRESS, "1.2.3.4");
	driver_set_text(&m, MACHINE_SSH_KEY, "/k\"\n\tProxyCommand reboot\n#");
	CHECK_INT(machine_save(&m, &msg), 0);
	machine_fake_run(&fake, "scp m:/a /b");
	CHECK_INT(fake.cli.status, 1);
	CHECK(machine_fake_file(&fake, "/s/machines/m/ssh_config") == NULL);
	machine_fake_done(&fake);
}

TEST(what_a_driver_cannot_do_is_said)
{
	begin_with_machine(willing);
	fake.ended = 1;
	expect_failure("start m", "swarmbox: test start: m: generic driver does not support "
		"start\n");
	expect_failure("stop m", "swarmbox: test stop: m: generic driver does not support stop\n");
	expect_failure("start m", "swarmbox: test start: Machine \"m\" is already running.\n");
	machine_fake_run(&fake, "create n -d none --url tcp://1.1.1.1:2375");
	expect_failure("provision n", "swarmbox: test provision: n: its driver \"none\" cannot "
		"provision it\n");
	machine_fake_done(&fake);
}
