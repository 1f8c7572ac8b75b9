/* Implements tools.h. */
#include "tools.h"
#include <string.h>
#include "base/path.h"

enum { OUTPUT_MAX = 1 << 20, STATUS_MAX = 255 };

struct tool_call {
	const struct tools_view *view;
	struct arena *arena;
	const char *const *args;
	uint32_t count;
	struct slice input;
	struct buf *out, *errors;
};

const struct tools_mount *tools_find_mount(const struct tools_view *v, const char *path)
{
	const struct tools_mount *best = NULL;

	for (uint32_t i = 0; i < v->mounts.count; i++) {
		const struct tools_mount *m = LIST_AT(&v->mounts, struct tools_mount, i);
		const size_t n = strlen(m->target);

		if (strncmp(path, m->target, n) == 0 && (!path[n] || path[n] == '/') &&
		    (!best || n > strlen(best->target)))
			best = m;
	}
	return best;
}

const char *tools_locate(const struct tools_view *v, const char *path)
{
	struct arena *a = &v->fs->sim->data;
	const char *whole = path_clean(a, v->folder, slice_of(path));
	const struct tools_mount *m = tools_find_mount(v, whole);

	return m ? arena_printf(a, "%s%s", m->source, whole + strlen(m->target)) : whole;
}

static int refuse_path(const struct tool_call *c, const char *path, const char *why)
{
	buf_printf(c->errors, "%s: %s\n", path, why);
	return 1;
}

static int refuse_missing(const struct tool_call *c, const char *path)
{
	return refuse_path(c, path, "No such file or directory");
}

static int write_to_path(const struct tool_call *c, const char *path, const char *text)
{
	const struct tools_mount *m =
		tools_find_mount(c->view, path_clean(c->arena, c->view->folder, slice_of(path)));

	if (m && m->is_read_only)
		return refuse_path(c, path, "Read-only file system");
	memfs_write(c->view->fs, tools_locate(c->view, path), text);
	return 0;
}

static const char *read_from_path(const struct tool_call *c, const char *path)
{
	return memfs_read(c->view->fs, tools_locate(c->view, path));
}

static int run_cat(const struct tool_call *c)
{
	if (c->count && !read_from_path(c, c->args[0]))
		return refuse_missing(c, c->args[0]);
	buf_add_slice(c->out, c->count ? slice_of(read_from_path(c, c->args[0])) : c->input);
	return 0;
}

static int run_echo(const struct tool_call *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		buf_printf(c->out, "%s%s", i ? " " : "", c->args[i]);
	buf_add_char(c->out, '\n');
	return 0;
}

static int run_ls(const struct tool_call *c)
{
	const char *path = tools_locate(c->view, c->args[0]);
	const struct strings names = memfs_list(c->view->fs, c->arena, path);

	for (uint32_t i = 0; i < names.count; i++)
		buf_printf(c->out, "%s\n", names.items[i]);
	return memfs_find(c->view->fs, path) ? 0 : refuse_missing(c, c->args[0]);
}

static int run_mkdir(const struct tool_call *c)
{
	return write_to_path(c, c->args[0], NULL);
}

static int run_rm(const struct tool_call *c)
{
	const char *path = tools_locate(c->view, c->args[0]);

	if (!memfs_find(c->view->fs, path))
		return refuse_missing(c, c->args[0]);
	if (write_to_path(c, c->args[0], NULL) != 0)
		return 1;
	memfs_remove(c->view->fs, path);
	return 0;
}

static int run_mv(const struct tool_call *c)
{
	const struct memfs_tree *tree = memfs_pack(c->view->fs, tools_locate(c->view, c->args[0]));

	if (run_rm(c) != 0)
		return 1;
	memfs_unpack(c->view->fs, tools_locate(c->view, c->args[1]), tree);
	return 0;
}

static int run_printenv(const struct tool_call *c)
{
	const char *value = labels_get(&c->view->variables, c->args[0]);

	if (value)
		buf_printf(c->out, "%s\n", value);
	return !value;
}

static int run_hostname(const struct tool_call *c)
{
	buf_printf(c->out, "%s\n", c->view->hostname);
	return 0;
}

static int run_exit(const struct tool_call *c)
{
	uint64_t status = STATUS_MAX;

	/* an invalid number gives STATUS_MAX */
	(void)slice_to_u64(slice_of(c->args[0]), STATUS_MAX, &status);
	return (int)status;
}

static const char *replace_all(struct arena *a, const char *text, const char *old, const char *new)
{
	const char *done = "";

	for (const char *at = strstr(text, old); at; at = strstr(text, old)) {
		done = arena_printf(a, "%s%.*s%s", done, (int)(at - text), text, new);
		text = at + strlen(old);
	}
	return arena_printf(a, "%s%s", done, text);
}

/* Simulates `sed -i`. Unlike the real one, it fails if nothing changes, so that a scenario cannot
 * continue with the wrong file. */
static int run_sed(const struct tool_call *c)
{
	const char *script = replace_all(c->arena, c->args[1], "\\n", "\n");
	const char *text = read_from_path(c, c->args[2]);

	if (!text)
		return refuse_missing(c, c->args[2]);
	if (strlen(script) < strlen("s/a//"))
		return refuse_path(c, script, "Not a substitution");
	struct slice rest = slice_of(script + 2);
	const char *old = arena_str(c->arena, slice_cut(&rest, script[1]));
	const char *new = arena_str(c->arena, slice_cut(&rest, script[1]));

	if (!*old || !strstr(text, old))
		return refuse_path(c, c->args[2], "It lacks that text");
	return write_to_path(c, c->args[2], replace_all(c->arena, text, old, new));
}

static const struct tool {
	const char *name;
	uint32_t least; /* arguments */
	int (*run)(const struct tool_call *c);
} tools[] = {
	{ "cat", 0, run_cat },
	{ "echo", 0, run_echo },
	{ "ls", 1, run_ls },
	{ "mkdir", 1, run_mkdir },
	{ "rm", 1, run_rm },
	{ "mv", 2, run_mv },
	{ "exit", 1, run_exit },
	{ "printenv", 1, run_printenv },
	{ "hostname", 0, run_hostname },
	{ "sed", 3, run_sed },
};

static struct strings split_script(struct arena *a, struct slice script)
{
	struct strings words = { 0 };

	for (struct slice word = slice_word(&script); word.len; word = slice_word(&script))
		words = strings_with(a, &words, arena_str(a, word));
	return words;
}

/* Runs the tool with its output redirected. arrow[0] is ">" or ">>", and arrow[1] is the file. */
static int run_redirected(const struct tool *tool, struct tool_call c, const char *const *arrow)
{
	const char *before = arrow[0][1] ? read_from_path(&c, arrow[1]) : NULL;
	struct buf text;

	buf_init(&text, OUTPUT_MAX);
	buf_add_slice(&text, slice_of(before));
	c.out = &text;
	const int status = tool->run(&c) || write_to_path(&c, arrow[1], buf_str(&text));

	buf_done(&text);
	return status;
}

int tools_run(const struct tools_view *v, struct strings words, struct slice input, struct buf *out)
{
	struct arena *a = &v->fs->sim->data;

	if (words.count == 3 && strcmp(words.items[0], "sh") == 0)
		words = split_script(a, slice_of(words.items[2]));
	const uint32_t redirected = words.count > 2 && *words.items[words.count - 2] == '>' ? 2 : 0;

	for (size_t i = 0; i < sizeof(tools) / sizeof(*tools) && words.count; i++) {
		const uint32_t count = words.count - 1 - redirected;
		const struct tool_call c = { v, a, words.items + 1, count, input, out, out };

		if (strcmp(words.items[0], tools[i].name) == 0 && count >= tools[i].least)
			return redirected ? run_redirected(&tools[i], c, c.args + count) :
					    tools[i].run(&c);
	}
	return TOOLS_UNKNOWN;
}
