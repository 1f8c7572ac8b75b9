/* How swarmbox interprets git's answers. */
#include "applets/stack/deploy/checkout.h"
#include "cli_fake.h"
#include "unit.h"

static struct cli_fake fake;
static struct slice tracked;
static const char *status_answer, *complaint;
static int exit_status;

static int ask_fake_git(struct cli *cli, const char *const *argv, struct slice input,
			struct buf *out, struct errmsg *msg)
{
	(void)cli;
	(void)input;
	(void)msg;
	if (strstr(argv[2], "2>&1"))
		buf_add_str(out, complaint);
	else if (strstr(argv[2], "ls-files"))
		buf_add_slice(out, tracked);
	else if (strstr(argv[2], "get-url"))
		buf_add_str(out, "https://ci:token@example.org/team/shop.git\n");
	else
		buf_add_str(out, status_answer);
	return exit_status;
}

static void begin_with_git(int status, struct slice list)
{
	static const struct fake_answer none[] = { { .request = NULL } };

	cli_fake_init(&fake, none);
	fake.cli.ask_program = ask_fake_git;
	exit_status = status;
	tracked = list;
}

TEST(checkout_remotes_of_one_repository_are_equal_and_have_no_credential)
{
	static const char *const cases[][2] = {
		{ "https://example.org/team/shop.git\n", "example.org/team/shop" },
		{ "https://ci:p@ss@Example.org:8443/team/shop/?token=1", "example.org/team/shop" },
		{ "ssh://git@example.org:22/team/shop.git", "example.org/team/shop" },
		{ "git@example.org:team/shop.git", "example.org/team/shop" },
		{ "example.org:/team/shop", "example.org/team/shop" },
		{ "git@[fd00::1]:shop.git", "fd00::1/shop" },
		{ "ssh://git@[fd00::1]:22/shop", "fd00::1/shop" },
		{ "file:///srv/shop.git", "/srv/shop" },
		{ "/srv/shop/.git", "/srv/shop" },
		{ "https://ci:pa/ss@example.org/shop", "none" },
		{ "ci:pass@example.org:shop", "none" },
		{ "ext::helper --token 1", "none" },
		{ "../shop", "none" },
		{ "", "none" },
	};

	begin_with_git(0, SLICE(""));
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *name = checkout_name_remote(&fake.arena, slice_of(cases[i][0]));

		CHECK_STR(name ? name : "none", cases[i][1]);
	}
	cli_fake_done(&fake);
}

TEST(checkout_lists_each_tracked_file_once_and_in_order)
{
	struct strings paths;

	begin_with_git(0, SLICE("b\0b\0a/c\0"));
	CHECK_INT(checkout_list_tracked(&fake.cli, "/shop", &paths, NULL), 1);
	CHECK_INT(paths.count, 2);
	CHECK_STR(paths.items[0], "a/c");
	CHECK_STR(paths.items[1], "b");
	cli_fake_done(&fake);
}

TEST(checkout_fails_only_if_git_does_not_answer_for_a_repository)
{
	struct errmsg msg = { "" };
	struct strings paths;

	begin_with_git(127, SLICE(""));
	CHECK_INT(checkout_list_tracked(&fake.cli, "/shop", &paths, &msg), 0);
	fake.file = "gitdir: ../main";
	CHECK_INT(checkout_list_tracked(&fake.cli, "/shop", &paths, &msg), ERR_UNAVAILABLE);
	CHECK_STR(msg.text, "/shop is in a git repository, but git is missing: install git");
	exit_status = 128;
	complaint = "fatal: dubious\nmore\n";
	CHECK_INT(checkout_list_tracked(&fake.cli, "/shop", &paths, &msg), ERR_UNAVAILABLE);
	CHECK_STR(msg.text,
		  "git cannot list the files of /shop (fatal: dubious): run 'git status' there");
	complaint = "fatal: not a git repository (or any parent up to mount point /)\n";
	CHECK_INT(checkout_list_tracked(&fake.cli, "/shop", &paths, &msg), 0);
	cli_fake_done(&fake);
}

TEST(checkout_has_a_commit_only_if_git_tracks_the_folder)
{
	struct checkout found;

	begin_with_git(0, SLICE("a\0"));
	status_answer = "# branch.oid 12ab\n# branch.head main\n1 .M N... a\n";
	checkout_read(&fake.cli, "/shop", &found);
	CHECK_STR(found.commit, "12ab");
	CHECK_STR(found.remote, "example.org/team/shop");
	CHECK(found.is_modified);
	status_answer = "# branch.oid (initial)\n# branch.head main\n1 A. N... a\n";
	checkout_read(&fake.cli, "/shop", &found);
	CHECK(!found.commit && !found.is_modified);
	tracked = SLICE("");
	checkout_read(&fake.cli, "/shop", &found);
	CHECK(!found.commit && !found.remote);
	cli_fake_done(&fake);
}
