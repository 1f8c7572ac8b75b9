/* Implements computers.h. The callbacks in struct compose_edge receive no context, so a global
 * variable holds the current computer. */
#include "computers.h"
#include <string.h>
#include "../images.h"
#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/compose.h"
#include "base/path.h"
#include "programs.h"

enum { LAPTOPS = 2, NO_REPOSITORY = 128 };

struct commit {
	const char *repository;
	struct labels files; /* path in the checkout -> text */
};

struct computers {
	struct computer all[HOSTS + LAPTOPS];
	struct list commits; /* struct commit */
};

static struct computer *present;
static struct slice unread; /* the rest of the open stream */

/* ---- the computers ---- */

static void begin_computers(struct scenario *s)
{
	s->computers = arena_new(&s->arena, sizeof(*s->computers));
	for (int i = 0; i < HOSTS + LAPTOPS; i++) {
		struct computer *c = &s->computers->all[i];
		const char *laptop = i == HOSTS ? "laptop" : "laptop2";

		c->fs.sim = s->sim;
		c->host = i < HOSTS ? &s->sim->hosts[i] : NULL;
		c->view = (struct tools_view){ &c->fs, "/", c->host ? c->host->name : laptop,
					       .variables = { 0 } };
		memfs_write(&c->fs, "/proc/sys/kernel/hostname", c->view.hostname);
	}
}

struct computer *computers_find(const struct scenario *s, const char *name)
{
	for (int i = 0; i < HOSTS + LAPTOPS && s->computers; i++) {
		if (strcmp(s->computers->all[i].view.hostname, name) == 0)
			return &s->computers->all[i];
	}
	return NULL;
}

struct memfs *computers_disk(const struct host *host)
{
	const struct scenario *s = host->sim->scenario;

	return s && s->computers ? &s->computers->all[host->number].fs : NULL;
}

static const char *address_of_computer(const struct computer *c)
{
	const char *chosen = labels_get(&c->view.variables, "SWARMBOX_HOST");

	if (chosen)
		return chosen;
	return c->host ? "unix:///run/swarmbox/docker.sock" : "ssh://host1";
}

struct host *computers_manager(struct scenario *s, const struct computer *c)
{
	const char *address = address_of_computer(c);

	if (slice_has_prefix(slice_of(address), "ssh://"))
		return scenario_host(s, address + strlen("ssh://"));
	return scenario_host(s, c->view.hostname);
}

void computers_done(struct scenario *s)
{
	for (int i = 0; i < HOSTS + LAPTOPS && s->computers; i++)
		map_done(&s->computers->all[i].fs.all);
}

/* ---- git ---- */

/* Returns the commit that the folder has checked out, or NULL if the folder is no checkout. */
static const struct commit *find_head(const struct computer *c, const char *folder)
{
	const struct list *commits = &c->fs.sim->scenario->computers->commits;
	uint64_t number;

	if (slice_to_u64(slice_of(labels_get(&c->commits, folder)), UINT32_MAX, &number) < 0)
		return NULL;
	return LIST_AT(commits, struct commit, number);
}

static void set_head(struct scenario *s, struct computer *c, uint32_t number)
{
	c->commits = labels_with(&s->arena, &c->commits, c->view.folder,
				 arena_printf(&s->arena, "%u", number));
	memfs_write(&c->fs, tools_locate(&c->view, ".git"), NULL);
}

static bool is_ignored_path(const struct computer *c, const char *path)
{
	struct slice rest = slice_of(memfs_read(&c->fs, tools_locate(&c->view, ".gitignore")));

	while (rest.len) {
		const struct slice line = slice_cut(&rest, '\n');

		if (line.len && strncmp(path, line.data, line.len) == 0)
			return true;
	}
	return false;
}

static void commit_checkout(struct scenario *s, struct computer *c)
{
	struct list *commits = &s->computers->commits;
	struct commit next = { .repository = strrchr(c->view.folder, '/') + 1 };

	for (const struct memfs_tree *t = memfs_pack(&c->fs, c->view.folder); t; t = t->next) {
		if (t->file->text && !is_ignored_path(c, t->below + 1))
			next.files =
				labels_with(&s->arena, &next.files, t->below + 1, t->file->text);
	}
	commits->items = arena_grow(&s->arena, commits->items, commits->count, sizeof(next));
	*LIST_AT(commits, struct commit, commits->count) = next;
	set_head(s, c, commits->count++);
}

static void pull_checkout(struct scenario *s, struct computer *c)
{
	const struct commit *all = s->computers->commits.items, *had = find_head(c, c->view.folder);
	uint32_t n = s->computers->commits.count;

	while (n && strcmp(all[n - 1].repository, strrchr(c->view.folder, '/') + 1) != 0)
		n--;
	if (!n--) {
		errmsg_set(&s->error, 0, "no folder of this name has a commit");
		return;
	}
	for (uint32_t i = 0; had && i < had->files.count; i++) {
		if (!labels_get(&all[n].files, had->files.items[i].key))
			memfs_remove(&c->fs, tools_locate(&c->view, had->files.items[i].key));
	}
	for (uint32_t i = 0; i < all[n].files.count; i++) {
		const struct label *f = &all[n].files.items[i];

		if (!had || !slice_is(slice_of(labels_get(&had->files, f->key)), f->value))
			memfs_write(&c->fs, tools_locate(&c->view, f->key), f->value);
	}
	set_head(s, c, n);
}

/* Answers the scripts of stack/deploy/checkout.c. */
static int ask_sim_git(struct cli *cli, const char *const *argv, struct slice input,
		       struct buf *out, struct errmsg *msg)
{
	(void)input;
	if (strcmp(argv[0], "/bin/sh") != 0 || !strstr(argv[2], " git "))
		return errmsg_set(msg, ERR_NOT_FOUND, "a scenario has no program %s", argv[0]);
	const char *script = argv[2], *folder = argv[4];
	const struct commit *head = find_head(present, folder);
	const int is_status = strstr(script, " status ") != NULL;

	if (!head)
		return NO_REPOSITORY;
	if (strstr(script, "remote get-url")) {
		buf_printf(out, "https://git.example/%s.git\n", head->repository);
		return 0;
	}
	if (is_status)
		buf_printf(out, "# branch.oid %s%039d\n", labels_get(&present->commits, folder), 0);
	for (const struct label *f = head->files.items; f < head->files.items + head->files.count;
	     f++) {
		const char *now =
			memfs_read(&present->fs, path_clean(cli->arena, folder, slice_of(f->key)));

		if ((is_status || strstr(script, " -m")) && now && strcmp(now, f->value) == 0)
			continue;
		buf_printf(out, "%s%s", strstr(script, " -v -s") ? "H 100644 0 0\t" : "", f->key);
		buf_add_char(out, is_status ? '\n' : '\0');
	}
	return 0;
}

/* ---- the shell ---- */

static void export_variable(struct scenario *s, struct computer *c, struct slice word)
{
	const char *name = arena_str(&s->arena, slice_cut(&word, '='));

	c->view.variables =
		labels_with(&s->arena, &c->view.variables, name, arena_str(&s->arena, word));
}

static void run_tool(struct scenario *s, struct computer *c, struct strings words)
{
	const int status = tools_run(&c->view, words, s->input, &s->output);

	if (status == TOOLS_UNKNOWN)
		errmsg_set(&s->error, 0, "no such command: see compose/computers.h");
	else if (status)
		buf_printf(&s->output, "exit status %d\n", status);
}

static const char *read_dockerfile_of(const struct computer *c)
{
	return memfs_read(&c->fs, tools_locate(&c->view, "Dockerfile"));
}

const char *computers_dockerfile(void)
{
	return present ? read_dockerfile_of(present) : nullptr;
}

static bool run_docker(const struct computer *c, struct strings words)
{
	if (c->host && words.count == 5 && strcmp(words.items[1], "build") == 0)
		return images_build_dockerfile(c->host, read_dockerfile_of(c), words.items[3]);
	if (c->host && words.count == 4 && strcmp(words.items[1], "tag") == 0)
		return images_tag(c->host, words.items[2], words.items[3]);
	return false;
}

void computers_run(struct scenario *s, const char *name, struct strings words)
{
	const char *command = words.items[0], *word = words.items[words.count - 1];

	if (!s->computers && strcmp(command, "cd") == 0)
		begin_computers(s);
	struct computer *c = computers_find(s, name);

	if (!c) {
		errmsg_set(&s->error, 0, "there is no %s, or no `cd` has come first", name);
	} else if (strcmp(command, "cd") == 0) {
		c->view.folder = tools_locate(&c->view, word);
		memfs_write(&c->fs, c->view.folder, NULL);
	} else if (strcmp(command, "export") == 0) {
		export_variable(s, c, slice_of(word));
	} else if (strcmp(command, "curl") == 0) {
		programs_curl(s, computers_manager(s, c), slice_of(word), words.count > 2);
	} else if (strcmp(command, "docker") == 0) {
		if (!run_docker(c, words))
			errmsg_set(&s->error, 0, "docker fails: see compose/computers.h");
	} else if (strcmp(command, "git") == 0 && strcmp(word, "commit") == 0) {
		commit_checkout(s, c);
	} else if (strcmp(command, "git") == 0 && strcmp(word, "pull") == 0) {
		pull_checkout(s, c);
	} else {
		run_tool(s, c, words);
	}
}

/* ---- what a command of swarmbox sees ---- */

/* Returns the file at that path on the current computer, or NULL with msg. */
static const struct memfs_file *find_present_file(const char *path, struct errmsg *msg)
{
	const struct memfs_file *file =
		memfs_find(&present->fs, tools_locate(&present->view, path));

	if (!file)
		errmsg_set(msg, 0, "%s: No such file or directory", path);
	return file;
}

static int open_present_file(const char *path, enum cli_stream_mode mode, uint64_t *size,
			     struct errmsg *msg)
{
	const struct memfs_file *file = find_present_file(path, msg);

	if (mode != CLI_STREAM_READ)
		return errmsg_set(msg, ERR_IO, "%s: a scenario writes no streams", path);
	if (!file)
		return ERR_NOT_FOUND;
	if (!file->text)
		return errmsg_set(msg, ERR_IO, "%s: Is a directory", path);
	unread = slice_of(file->text);
	*size = unread.len;
	return 0;
}

static int read_present_stream(size_t max, struct slice *bytes, struct errmsg *msg)
{
	(void)msg;
	*bytes = (struct slice){ unread.data, unread.len < max ? unread.len : max };
	unread = slice_skip(unread, bytes->len);
	return 0;
}

static int close_present_stream(int is_whole, struct errmsg *msg)
{
	(void)is_whole, (void)msg;
	return 0;
}

static int read_present_file(struct cli *cli, const char *path, size_t max, struct buf *out,
			     struct errmsg *msg)
{
	struct slice *input = &present->fs.sim->scenario->input;

	if (strcmp(path, "/dev/stdin") == 0) {
		buf_add_slice(out, *input);
		*input = SLICE("");
		return 0;
	}
	const struct memfs_file *file = find_present_file(path, msg);

	(void)cli;
	if (!file)
		return ERR_NOT_FOUND;
	if (!file->text)
		return errmsg_set(msg, ERR_IO, "%s: Is a directory", path);
	if (strlen(file->text) > max)
		return errmsg_set(msg, ERR_LIMIT, "%s: the file is too large", path);
	buf_add_str(out, file->text);
	return 0;
}

static int look_at_present(struct arena *a, const char *path, int follows, struct tar_entry *out,
			   struct errmsg *msg)
{
	const struct memfs_file *file = find_present_file(path, msg);

	(void)a, (void)follows;
	if (!file)
		return ERR_NOT_FOUND;
	*out = (struct tar_entry){ .kind = file->text ? TAR_FILE : TAR_FOLDER,
				   .mode = file->text ? 0644 : 0755,
				   .size = slice_of(file->text).len,
				   .mtime_s = file->written_s };
	return 0;
}

static int identify_present(const char *path, struct compose_inode *out, struct errmsg *msg)
{
	const struct memfs_file *file = find_present_file(path, msg);

	if (!file)
		return ERR_NOT_FOUND;
	*out = (struct compose_inode){ .number = file->number,
				       .is_folder = !file->text,
				       .changed_ns = file->changed_ns,
				       .born_ns = file->text ? 0 : file->born_ns };
	return 0;
}

static int list_present(struct arena *a, const char *path, struct strings *names,
			struct errmsg *msg)
{
	*names = memfs_list(&present->fs, a, tools_locate(&present->view, path));
	const struct memfs_file *file = find_present_file(path, msg);

	if (file && file->text)
		return errmsg_set(msg, ERR_IO, "%s: Not a directory", path);
	return file ? 0 : ERR_NOT_FOUND;
}

static const char *resolve_present(struct arena *a, const char *path)
{
	(void)a;
	return tools_locate(&present->view, path);
}

static int make_present_folder(const char *path, struct errmsg *msg)
{
	(void)msg;
	memfs_write(&present->fs, tools_locate(&present->view, path), NULL);
	return 0;
}

static const char *find_present_variable(struct cli *cli, const char *name)
{
	(void)cli;
	return labels_get(&present->view.variables, name);
}

static const char *present_folder(struct cli *cli)
{
	(void)cli;
	return present->view.folder;
}

static int start_no_program(struct arena *a, const struct compose_program *p, struct errmsg *msg)
{
	(void)a;
	return errmsg_set(msg, ERR_NOT_FOUND, "a scenario has no program %s", p->argv[0]);
}

static bool has_no_busy_port(const struct port_config *port)
{
	(void)port;
	return false;
}

void computers_equip(struct computer *c, struct cli *cli, struct compose_edge *edge)
{
	static const struct cli_stream stream = { .open = open_present_file,
						  .read = read_present_stream,
						  .close = close_present_stream };

	present = c;
	cli->host = address_of_computer(c);
	cli->read_file = read_present_file;
	cli->env = find_present_variable;
	cli->folder = present_folder;
	cli->ask_program = ask_sim_git;
	cli->stream = &stream;
	edge->look = look_at_present;
	edge->identify = identify_present;
	edge->list = list_present;
	edge->resolve = resolve_present;
	edge->make_folder = make_present_folder;
	edge->start = start_no_program;
	edge->is_port_busy = has_no_busy_port;
}
