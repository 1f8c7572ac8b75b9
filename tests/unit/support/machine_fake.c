#include <string.h>

#include "applets/machine/commands.h"
#include "machine_fake.h"

static struct machine_fake *fake_of(struct world *w)
{
	return (struct machine_fake *)(void *)w;
}

/* Returns the first matching row, or NULL. */
static const struct fake_answer *find_fake_answer(struct machine_fake *f, const char *request)
{
	struct cli_fake *c = &f->cli;

	for (size_t i = 0; c->answers && c->answers[i].request; i++) {
		const struct fake_answer *row = &c->answers[i];

		if (strncmp(request, row->request, strlen(row->request)) != 0 || c->used[i])
			continue;
		c->used[i] = (unsigned char)row->once;
		return row;
	}
	return NULL;
}

static int exchange_fake_request(struct world *w, const struct remote_request *r, struct arena *a,
				 struct remote_answer *answer, struct errmsg *msg)
{
	struct machine_fake *f = fake_of(w);
	const char *request = arena_printf(a, "%s %s", r->method, r->url);
	const struct fake_answer *row = find_fake_answer(f, request);

	buf_printf(&f->cli.log, "%s\n", request);
	if (r->body.len)
		buf_printf(&f->cli.log, "%.*s\n", SLICE_ARGS(r->body));
	if (row && row->status < 0)
		return errmsg_set(msg, row->status, "%s", row->body);
	answer->status = row ? row->status : 404;
	answer->body = slice_of(row ? row->body : "{\"message\":\"not found\"}");
	return 0;
}

static int run_program(struct world *w, const struct world_program *p, int *status, struct buf *out,
		       struct errmsg *msg)
{
	struct machine_fake *f = fake_of(w);
	const struct fake_answer *row;
	struct buf line;

	buf_init(&line, 1 << 16);
	buf_add_str(&line, "RUN");
	for (const char *const *word = p->argv; *word; word++)
		buf_printf(&line, " %s", *word);
	row = find_fake_answer(f, buf_str(&line));
	buf_add_slice(&f->cli.log, buf_slice(&line));
	buf_add_char(&f->cli.log, '\n');
	buf_add_slice(&f->cli.log, p->input);
	buf_done(&line);
	if (!row)
		return errmsg_set(msg, ERR_NOT_FOUND, "%s: no such program", p->argv[0]);
	if (row->status < 0)
		return errmsg_set(msg, row->status, "%s", row->body);
	*status = row->status;
	if (p->piece)
		p->piece(p->context, slice_of(row->body));
	else if (out)
		buf_add_str(out, row->body);
	return 0;
}

static int dial_fake_host(struct world *w, const char *host, uint16_t port, uint64_t timeout_ms)
{
	struct machine_fake *f = fake_of(w);

	(void)timeout_ms;
	buf_printf(&f->cli.log, "DIAL %s:%u\n", host, port);
	return f->ended && f->ended-- ? ERR_UNAVAILABLE : 0;
}

static int answer_fake_question(struct cli *cli, const char *question, enum cli_answerer from)
{
	struct machine_fake *f = fake_of(cli->edge);

	buf_add_str(&f->cli.err, question);
	return from == CLI_ANY_INPUT && f->answer == 'y';
}

static int wait_fake_ms(struct world *w, uint64_t ms)
{
	return fake_of(w)->cli.cli.wait(&fake_of(w)->cli.cli, ms);
}

static void forget_fake_interrupt(struct world *w)
{
	fake_of(w)->cli.interrupt_at = 0;
}

static void lock_nothing(struct world *w, const char *folder)
{
	(void)w;
	(void)folder;
}

static uint64_t get_now_ms(struct world *w)
{
	return fake_of(w)->cli.now_ms;
}

static int64_t get_wall_ns(struct world *w)
{
	return fake_of(w)->cli.cli.wall_ns(NULL);
}

static void fill_fake_random(struct world *w, void *out, size_t n)
{
	(void)w;
	for (size_t i = 0; i < n; i++)
		((uint8_t *)out)[i] = (uint8_t)(i * 37 + 11);
}

static const char *find_fake_variable(struct world *w, const char *name)
{
	const char *const *row = fake_of(w)->env;
	size_t n = strlen(name);

	for (; row && *row; row++)
		if (strncmp(*row, name, n) == 0 && (*row)[n] == '=')
			return *row + n + 1;
	return strcmp(name, "MACHINE_STORAGE_PATH") == 0 ? "/s" : NULL;
}

static const char *cli_environment(struct cli *cli, const char *name)
{
	return find_fake_variable(cli->edge, name);
}

static void put_fake_text(struct world *w, int to, struct slice text)
{
	buf_add_slice(to == WORLD_OUT ? &fake_of(w)->cli.out : &fake_of(w)->cli.err, text);
}

static int read_file(struct world *w, const char *path, size_t max, struct buf *out,
		     struct errmsg *msg)
{
	const struct slice *file = map_get(&fake_of(w)->files, slice_of(path));

	(void)max;
	if (!file)
		return errmsg_set(msg, ERR_NOT_FOUND, "%s: no such file", path);
	buf_add_slice(out, *file);
	return 0;
}

static int write_fake_file(struct world *w, const char *path, struct slice content, mode_t mode,
			   struct errmsg *msg)
{
	struct machine_fake *f = fake_of(w);
	struct slice *file = arena_new(&f->cli.arena, sizeof(*file));

	(void)mode;
	(void)msg;
	*file = (struct slice){ arena_str(&f->cli.arena, content), content.len };
	map_set(&f->files, slice_of(path), file);
	return 0;
}

static int list_files(struct world *w, const char *path, struct arena *a, struct strings *names,
		      struct errmsg *msg)
{
	struct machine_fake *f = fake_of(w);
	const char *folder = arena_printf(a, "%s/", path);
	struct map_entry *e = map_from(&f->files, slice_of(folder));

	*names = (struct strings){ arena_array(a, f->files.count + 1, sizeof(*names->items)), 0 };
	for (; e && slice_has_prefix(e->key, folder); e = map_next(e)) {
		struct slice rest = { e->key.data + strlen(folder), e->key.len - strlen(folder) };
		const char *name = arena_str(a, slice_cut(&rest, '/'));

		if (!names->count || strcmp(names->items[names->count - 1], name) != 0)
			names->items[names->count++] = name;
	}
	return names->count ? 0 : errmsg_set(msg, ERR_NOT_FOUND, "%s: no such folder", path);
}

static int remove_fake_tree(struct world *w, const char *path, struct errmsg *msg)
{
	struct machine_fake *f = fake_of(w);
	const char *folder = arena_printf(&f->cli.arena, "%s/", path);
	struct map_entry *e;

	(void)msg;
	map_remove(&f->files, slice_of(path));
	while ((e = map_from(&f->files, slice_of(folder))) && slice_has_prefix(e->key, folder))
		map_remove(&f->files, slice_of(arena_str(&f->cli.arena, e->key)));
	return 0;
}

/* Runs the jobs one after the other in this process. */
static void run_fake_jobs(struct world *w, const struct world_jobs *jobs)
{
	(void)w;
	for (uint32_t i = 0; i < jobs->count; i++)
		jobs->results[i] = jobs->call(jobs->context, i, &jobs->outs[i]);
}

void machine_fake_init(struct machine_fake *f, const struct fake_answer *answers)
{
	*f = (struct machine_fake){ .world = {
		.program = "swarmbox machine",
		.command_line = "docker-machine env m",
		.forget_interrupt = forget_fake_interrupt,
		.exchange = exchange_fake_request, .run = run_program, .dial = dial_fake_host,
		.wait = wait_fake_ms, .now_ms = get_now_ms, .wall_ns = get_wall_ns,
		.random = fill_fake_random, .env = find_fake_variable, .write = put_fake_text,
		.read_file = read_file, .write_file = write_fake_file, .list = list_files,
		.lock = lock_nothing,
		.remove = remove_fake_tree, .each = run_fake_jobs,
	} };
	cli_fake_init(&f->cli, answers);
	f->cli.cli.edge = &f->world;
	f->cli.cli.ask = answer_fake_question;
	f->cli.cli.env = cli_environment;
	map_init(&f->files);
}

void machine_fake_done(struct machine_fake *f)
{
	map_done(&f->files);
	cli_fake_done(&f->cli);
}

void machine_fake_put(struct machine_fake *f, const char *path, const char *content)
{
	write_fake_file(&f->world, path, slice_of(content), 0600, NULL);
}

const char *machine_fake_file(struct machine_fake *f, const char *path)
{
	const struct slice *file = map_get(&f->files, slice_of(path));

	return file ? file->data : NULL;
}

void machine_fake_new(struct machine_fake *f, const char *driver, struct machine *m)
{
	machine_new(&f->world, &f->cli.arena, "/s", "m", driver_find(driver), m);
}

void machine_fake_run(struct machine_fake *f, const char *words)
{
	const char *driver = strstr(words, " -d ");
	struct command one[2] = { { .name = NULL }, { .name = NULL } };
	struct slice rest = slice_of(driver ? driver + 4 : NULL);

	f->cli.out.len = f->cli.err.len = 0;
	if (!driver) {
		cli_fake_run(&f->cli, machine_commands, words);
		return;
	}
	one[0] = *create_command(&f->cli.arena,
		driver_find(arena_str(&f->cli.arena, slice_cut(&rest, ' '))));
	cli_fake_run(&f->cli, one, words);
}
