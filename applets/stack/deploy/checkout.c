/* Implements checkout.h. A shell starts git, because git needs another environment and must not
 * print to the user's terminal. The folder is an argument, never part of a script. */
#include "applets/stack/deploy/checkout.h"
#include "base/ascii.h"

enum {
	ANSWER_MAX = 64 << 20, /* git's list of about a million paths */
	NO_PROGRAM = 127, /* the shell's exit status */
};

/* The variables are unset because, inside a git hook, they point to the hook's repository. */
#define GIT \
	"unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE; export LC_ALL=C GIT_OPTIONAL_LOCKS=0; " \
	"exec git -c core.fsmonitor= -c status.renames=false -C \"$1\" "
#define LIST   GIT "ls-files -z --recurse-submodules"
#define SILENT " 2>/dev/null"

/* Returns the script's exit status and its output, or an error of ask_program. */
static int ask_git(struct cli *cli, const char *folder, const char *script, struct slice *answer)
{
	const char *const argv[] = { "/bin/sh", "-c", script, "sh", folder, NULL };
	struct errmsg ignored = { "" };
	struct buf out;

	buf_init(&out, ANSWER_MAX);
	const int status = cli->ask_program(cli, argv, SLICE(""), &out, &ignored);

	*answer = arena_copy(cli->arena, buf_slice(&out));
	buf_wipe(&out);
	return status;
}

/* .git is found by trying to read it: for a folder, that fails, but not with ERR_NOT_FOUND. */
const char *checkout_find_subfolder(struct cli *cli, const char *folder)
{
	char *path = arena_printf(cli->arena, "%s/", folder);
	struct errmsg ignored = { "" };
	int err = ERR_NOT_FOUND;
	struct buf none;

	buf_init(&none, 1);
	for (char *end = strrchr(path, '/'); end && err == ERR_NOT_FOUND;
	     end = strrchr(path, '/')) {
		*end = '\0';
		err = cli->read_file(cli, arena_printf(cli->arena, "%s/.git", path), 0, &none,
				     &ignored);
	}
	buf_done(&none);
	if (err == ERR_NOT_FOUND)
		return nullptr;
	return folder[strlen(path)] ? folder + strlen(path) : "/";
}

bool checkout_has_repository(struct cli *cli, const char *folder)
{
	return checkout_find_subfolder(cli, folder) != nullptr;
}

/* Returns 0 if git has failed only because there is no repository. */
static int explain_failure(struct cli *cli, const char *folder, int status, struct errmsg *msg)
{
	struct slice why;

	if (status == ERR_LIMIT)
		return errmsg_set(
			msg, ERR_LIMIT,
			"git tracks too many files in %s: give the project its own folder", folder);
	if (!checkout_has_repository(cli, folder))
		return 0;
	if (status == NO_PROGRAM || status == ERR_NOT_FOUND)
		return errmsg_set(msg, ERR_UNAVAILABLE,
				  "%s is in a git repository, but git is missing: install git",
				  folder);
	(void)ask_git(cli, folder, LIST " 2>&1 >/dev/null", &why); /* only to get the error text */
	/* There is a .git, but on another file system, where git does not look for it. */
	if (slice_has_prefix(why, "fatal: not a git repository (or any"))
		return 0;
	why = slice_cut(&why, '\n');
	return errmsg_set(msg, ERR_UNAVAILABLE,
			  "git cannot list the files of %s (%.*s): run 'git status' there", folder,
			  SLICE_ARGS(why));
}

int checkout_list_tracked(struct cli *cli, const char *folder, struct strings *paths,
			  struct errmsg *msg)
{
	struct strings all = { NULL, 0 };
	struct slice rest;

	if (!cli->ask_program)
		return 0;
	const int status = ask_git(cli, folder, LIST SILENT, &rest);

	if (status != 0)
		return explain_failure(cli, folder, status, msg);
	while (rest.len) {
		const struct slice path = slice_cut(&rest, '\0');

		if (all.count && slice_is(path, all.items[all.count - 1]))
			continue; /* git repeats a file that has a conflict */
		all.items = (const char **)arena_grow(cli->arena, (void *)all.items, all.count,
						      sizeof(*all.items));
		all.items[all.count++] = arena_str(cli->arena, path);
	}
	strings_sort(&all);
	*paths = all;
	return all.count > 0;
}

bool checkout_is_modified(struct cli *cli, const char *folder, const char *path,
			  struct slice *answer)
{
	if (!answer->data && ask_git(cli, folder, GIT "ls-files -z -m" SILENT, answer) != 0) {
		*answer = (struct slice){ NULL, 0 };
		return true;
	}
	for (struct slice rest = *answer; rest.len;) {
		const struct slice one = slice_cut(&rest, '\0'); /* may be a submodule */

		if (strncmp(path, one.data, one.len) == 0 &&
		    (!path[one.len] || path[one.len] == '/'))
			return true;
	}
	return false;
}

bool checkout_is_unwatched(struct cli *cli, const char *folder, const char *path, struct map *known)
{
	struct slice rest = { NULL, 0 };

	if (!known->count && ask_git(cli, folder, GIT "ls-files -z -v -s" SILENT, &rest) != 0)
		return true;
	map_set(known, SLICE(""), NULL); /* an empty key marks the cache as filled */
	while (rest.len) {
		struct slice line = slice_cut(&rest, '\0'); /* "TAG MODE ID STAGE\tPATH" */
		const struct slice head = slice_cut(&line, '\t');

		if (!slice_has_prefix(head, "H ") || slice_has_prefix(head, "H 160000"))
			map_set(known, line, NULL);
	}
	for (size_t len = strlen(path); len; len--) {
		if ((!path[len] || path[len] == '/') &&
		    map_find(known, (struct slice){ path, len }))
			return true;
	}
	return false;
}

/* Cuts a remote's URL into "user@host:port" and the path. Returns false for any other form. */
static bool split_remote(const char *url, struct slice *authority, struct slice *path)
{
	const char *scheme_end = strstr(url, "://");
	const char *host = scheme_end ? scheme_end + strlen("://") : url;
	/* Without a scheme, a colon ends the host, as for scp; IPv6 has its own in brackets. */
	const size_t bracket = host[strcspn(host, "[/?#")] == '[' ? strcspn(host, "]") : 0;
	const size_t length = bracket + strcspn(host + bracket, scheme_end ? "/?#" : ":/");
	const char *rest = host + length;
	const bool is_scp = !scheme_end && *rest == ':';

	/* Refuse a URL whose password contains a slash. */
	if (strchr(rest, '@'))
		return false;
	/* Refuse the command of a remote helper, as in "ext::ssh ...". */
	if (slice_has_prefix(slice_of(rest), "::"))
		return false;
	/* Refuse a relative path. */
	if (!scheme_end && !is_scp && length)
		return false;
	*authority = (struct slice){ host, length };
	*path = slice_skip((struct slice){ rest, strcspn(rest, "?#") }, is_scp ? 1 : 0);
	return true;
}

/* Returns the host in small letters, without user, port and brackets. */
static const char *name_remote_host(struct arena *a, struct slice name)
{
	while (slice_find(name, '@') < name.len)
		(void)slice_cut(&name, '@'); /* drops the user */
	const bool has_brackets = slice_has_prefix(name, "[");

	name.len = slice_find(name, has_brackets ? ']' : ':');
	char *host = arena_str(a, slice_skip(name, has_brackets ? 1 : 0));

	for (char *c = host; *c; c++)
		*c = ascii_lower(*c);
	return host;
}

/* Returns the path without the slashes around it, and without ".git" or "/.git". */
static struct slice trim_remote_path(struct slice path)
{
	while (slice_has_prefix(path, "/"))
		path = slice_skip(path, 1);
	while (path.len && path.data[path.len - 1] == '/')
		path.len--;
	if (path.len > strlen(".git") && slice_is(slice_skip(path, path.len - 4), ".git"))
		path.len -= strlen(".git");
	if (path.len && path.data[path.len - 1] == '/')
		path.len--;
	return path;
}

const char *checkout_name_remote(struct arena *a, struct slice url)
{
	struct slice authority, path;

	if (!split_remote(arena_str(a, slice_trim(url)), &authority, &path))
		return nullptr;
	path = trim_remote_path(path);
	if (!path.len)
		return nullptr;
	return arena_printf(a, "%s/%.*s", name_remote_host(a, authority), SLICE_ARGS(path));
}

void checkout_read(struct cli *cli, const char *folder, struct checkout *out)
{
	struct errmsg ignored = { "" };
	struct strings paths;
	struct slice rest;

	*out = (struct checkout){ NULL, 0, NULL };
	if (checkout_list_tracked(cli, folder, &paths, &ignored) != 1)
		return;
	if (ask_git(cli, folder, GIT "remote get-url origin" SILENT, &rest) == 0)
		out->remote = checkout_name_remote(cli->arena, rest);
	if (ask_git(cli, folder, GIT "status --porcelain=v2 --branch -uno" SILENT, &rest) != 0)
		return;
	/* The headers come first. Before the first commit, the id is "(initial)". */
	while (slice_has_prefix(rest, "#")) {
		const struct slice line = slice_cut(&rest, '\n');

		if (slice_has_prefix(line, "# branch.oid ") && slice_find(line, '(') == line.len)
			out->commit = arena_str(cli->arena, slice_after(line, "# branch.oid "));
	}
	out->is_modified = out->commit && rest.len;
}
