/* What `swarmbox daemon install` decides, and the options that it passes to the service. */
#include <string.h>
#include "applets/daemon/install/setup.h"
#include "applets/daemon/start_options.h"
#include "unit.h"

#define HERE  "--data-dir '/srv/here'"
#define THERE "--data-dir '/srv/there'"

static struct arena arena;

static void end_setup_arena(void)
{
	arena_done(&arena);
}

static struct arena *begin_setup_arena(void)
{
	arena_init(&arena);
	unit_after_test(end_setup_arena);
	return &arena;
}

/* Returns the options, or the text of the error's code. */
static const char *choose_for(struct setup_facts f)
{
	const char *options = NULL;

	f.stored = f.stored ? f.stored : "";
	int err = setup_choose_options(&f, &options, NULL);

	return err < 0 ? err_text(err) : options;
}

#define CHOICE(...) choose_for((struct setup_facts){ __VA_ARGS__ })

TEST(setup_keeps_the_stored_options_unless_others_are_given)
{
	CHECK_STR(CHOICE(.stored = HERE), HERE);
	CHECK_STR(CHOICE(.stored = HERE, .given = THERE), THERE);
	CHECK_STR(CHOICE(.stored = HERE, .given = ""), "");
}

TEST(setup_gives_the_service_the_options_of_the_running_daemon)
{
	CHECK_STR(CHOICE(.stored = THERE, .background = HERE), HERE);
	CHECK_STR(CHOICE(.stored = THERE, .background = "", .is_running = true), "");
	CHECK_STR(CHOICE(.given = HERE, .background = HERE), HERE);
	CHECK_STR(CHOICE(.given = HERE, .stored = HERE, .is_running = true), HERE);
}

TEST(setup_refuses_to_change_the_options_of_what_runs)
{
	CHECK_STR(CHOICE(.given = THERE, .background = HERE), err_text(ERR_IN_USE));
	CHECK_STR(CHOICE(.given = THERE, .background = ""), err_text(ERR_IN_USE));
	CHECK_STR(CHOICE(.given = "", .stored = HERE, .is_running = true), err_text(ERR_IN_USE));
}

TEST(setup_refuses_options_that_a_shell_or_systemd_would_interpret)
{
	static const char *const odd[] = { "'/$HOME'", "'/`id`'", "'/a\"b'", "'/a'\\''b'",
					   "'/a\nb'" };

	for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++)
		CHECK_STR(CHOICE(.given = odd[i]), err_text(ERR_UNSUPPORTED));
}

TEST(setup_refuses_a_script_that_cannot_take_over)
{
	const char *now = setup_build_file(begin_setup_arena(), INIT_OPENRC, "/usr/bin");

	CHECK_STR(CHOICE(.system = INIT_OPENRC, .background = "", .path = "f", .file = "old"),
		  err_text(ERR_UNSUPPORTED));
	CHECK_STR(CHOICE(.system = INIT_OPENRC, .path = "f", .file = "old"), "");
	CHECK_STR(CHOICE(.system = INIT_OPENRC, .background = "", .path = "f", .file = now), "");
	CHECK_STR(CHOICE(.system = INIT_SYSTEMD, .background = "", .path = "f", .file = "old"), "");
}

TEST(setup_refuses_options_that_the_present_file_would_ignore)
{
	struct arena *a = begin_setup_arena();
	const char *old = "ExecStart=/usr/bin/swarmbox manager\n";

	CHECK_STR(CHOICE(.given = HERE, .path = "f", .file = old), err_text(ERR_UNSUPPORTED));
	CHECK_STR(CHOICE(.path = "f", .file = old), "");
	for (enum init_system s = 0; s < INIT_SYSTEMS; s++)
		CHECK_STR(CHOICE(.given = HERE, .path = "f", .file = service_file_text(a, s, "/b")),
			  HERE);
}

TEST(setup_refuses_folders_that_the_service_cannot_use)
{
	CHECK_INT(setup_check_folders(INIT_SYSTEMD, "/usrs/a", "/run/b", NULL), 0);
	CHECK_INT(setup_check_folders(INIT_OPENRC, "/usr/local/a", DAEMON_RUN_DIR, NULL), 0);
	CHECK_INT(setup_check_folders(INIT_SYSTEMD, "/usr/local/a", "/run/b", NULL),
		  ERR_UNSUPPORTED);
	CHECK_INT(setup_check_folders(INIT_SYSTEMD, "/srv/a", "/etc/b", NULL), ERR_UNSUPPORTED);
	CHECK_INT(setup_check_folders(INIT_PROCD, "/srv/a", "/run/b", NULL), ERR_UNSUPPORTED);
}

TEST(setup_writes_files_that_name_the_binary_and_their_interpreter)
{
	struct arena *a = begin_setup_arena();

	for (enum init_system s = 0; s < INIT_SYSTEMS; s++) {
		const char *text = setup_build_file(a, s, "/opt/bin");

		CHECK(strstr(text, "/opt/bin/swarmbox") && !strstr(text, "@BIN@"));
		CHECK(slice_has_prefix(slice_of(text), s == INIT_SYSTEMD ? "[Unit]\n" : "#!/"));
	}
}

TEST(setup_knows_its_own_file_until_somebody_edits_it)
{
	struct arena *a = begin_setup_arena();
	const char *text = setup_build_file(a, INIT_SYSTEMD, "/opt/bin");

	CHECK(setup_is_own_file(a, text));
	CHECK(!setup_is_own_file(a, text + 1));
	CHECK(!setup_is_own_file(a, arena_printf(a, "%sNice=1\n", text)));
	CHECK(!setup_is_own_file(a, service_file_text(a, INIT_SYSTEMD, "/opt/bin")));
	CHECK(!setup_is_own_file(a, ""));
}

TEST(setup_replaces_only_its_own_line_of_the_defaults)
{
	struct arena *a = begin_setup_arena();
	const char *text = setup_build_defaults(a, "# mine\nSWARMBOX_OPTIONS=x\nA=b", HERE);

	CHECK_STR(text, "# mine\nA=b\nSWARMBOX_OPTIONS=\"" HERE "\"\n");
	CHECK_STR(setup_parse_defaults(a, text), HERE);
}

TEST(setup_reads_defaults_that_a_user_has_written)
{
	struct arena *a = begin_setup_arena();

	CHECK_STR(setup_parse_defaults(a, "#SWARMBOX_OPTIONS=a\nSWARMBOX_OPTIONS_OLD=b\n"), "");
	CHECK_STR(setup_parse_defaults(a, "SWARMBOX_OPTIONS=a\n SWARMBOX_OPTIONS=--b=c\n"),
		  "--b=c");
	CHECK_STR(setup_parse_defaults(a, "SWARMBOX_OPTIONS='--a b'\r\n"), "--a b");
	CHECK_STR(setup_parse_defaults(a, "SWARMBOX_OPTIONS=\""), "");
}

TEST(setup_passes_all_places_of_a_daemon_to_the_service)
{
	static const char *const texts[] = {
		"--data-dir '/a b' --run-dir '/r' --engine 'unix:///e' --host 'unix:///h'",
		"--host 'tcp://[::]:3376' --tlscacert '/a' --tlscert '/b' --tlskey '/c'",
	};
	struct arena *a = begin_setup_arena();
	struct daemon_config *c = arena_new(a, sizeof(*c));

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		CHECK_INT(start_options_parse(a, texts[i], c, NULL), 0);
		CHECK_STR(start_options_text(a, c), texts[i]);
	}
}
