/* Implements programs.h. Statuses and messages are those of Docker's Engine API. */
#include "programs.h"
#include <stdio.h>
#include <string.h>
#include "../contents.h"
#include "applets/lib/net/netmap.h"
#include "../images.h"
#include "computers.h"
#include "http/url.h"
#include "applets/lib/model/projected.h"

enum { OUTPUT_MAX = 1 << 20, COMMAND_US = 20 * MS, CRASH_US = 100 * MS, KILLED_EXIT = 137 };
enum { DOOMED_US = 4 * SECOND, FADING_US = 12 * SECOND };

struct program {
	struct tools_view view;
	struct strings command;
	struct strings created; /* the sources that the engine creates at a start */
	const char *output;
	int is_deaf;
	struct strings exec; /* the command of the last exec, whose id is the container's */
	int exec_status;
};

/* ---- creation ---- */

void programs_take_files(struct host *host, const struct effect_task_files *x)
{
	struct memfs *fs = computers_disk(host);
	struct arena *a = &host->sim->data;

	if (!fs)
		return;
	const char *folder = arena_printf(a, "/run/tasks/%.*s", SLICE_ARGS(x->task_id));

	memfs_remove(fs, folder);
	for (uint32_t i = 0; i < x->count; i++)
		memfs_write(fs, arena_printf(a, "%s/%u", folder, i),
			    arena_str(a, x->files[i].content));
	for (const struct projected_entry *e = x->sent; e < x->sent + x->sent_count; e++) {
		const char *text = e->kind == PROJECTED_FILE ?
					   arena_str(a, x->files[e->number].content) :
					   NULL;

		memfs_write(fs, arena_printf(a, "%s/" PROJECTED_TREE "/%s", folder, e->path), text);
	}
	for (const struct projected_entry *e = x->sent; e < x->sent + x->sent_count; e++) {
		const char *path = arena_printf(a, "%s/" PROJECTED_TREE "/%s", folder, e->path);

		if (e->kind == PROJECTED_BIND)
			memfs_unpack(fs,
				     arena_printf(a, "%s/" PROJECTED_LINK "%u", folder, e->number),
				     memfs_pack(fs, path));
	}
}

static void add_program_mount(struct arena *a, struct program *p, struct tools_mount m, int creates)
{
	struct list *all = &p->view.mounts;

	all->items = arena_grow(a, all->items, all->count, sizeof(m));
	*LIST_AT(all, struct tools_mount, all->count++) = m;
	if (creates)
		p->created = strings_with(a, &p->created, m.source);
}

/* Reads the program's mounts from the container's HostConfig. Returns a bind's source that is
 * missing, or NULL. */
static const char *read_program_mounts(struct arena *a, struct program *p, const struct json *host)
{
	for (const struct json *e = json_first(json_get(host, "Binds")); e; e = json_next(e)) {
		struct slice rest = json_string(e);
		const char *source = contents_root(a, arena_str(a, slice_cut(&rest, ':')));
		const char *target = arena_str(a, slice_cut(&rest, ':'));

		add_program_mount(
			a, p, (struct tools_mount){ target, source, slice_has_prefix(rest, "ro") },
			1);
	}
	for (const struct json *e = json_first(json_get(host, "Mounts")); e; e = json_next(e)) {
		const int is_bind = slice_is(json_string(json_get(e, "Type")), "bind");
		const char *source = json_text(a, e, "Source");

		if (is_bind && !memfs_find(p->view.fs, source))
			return source;
		if (*source)
			add_program_mount(
				a, p,
				(struct tools_mount){ json_text(a, e, "Target"),
						      contents_root(a, source),
						      json_is_true(json_get(e, "ReadOnly")) },
				!is_bind);
	}
	return NULL;
}

static struct strings read_json_words(struct arena *a, struct strings words, const struct json *all)
{
	for (const struct json *e = json_first(all); e; e = json_next(e))
		words = strings_with(a, &words, arena_str(a, json_string(e)));
	return words;
}

const char *programs_create(struct host *host, struct container *c, const struct json *body)
{
	struct arena *a = &host->sim->data;

	if (!computers_disk(host))
		return NULL;
	struct program *p = c->program = arena_new(a, sizeof(*p));
	const char *root = arena_printf(a, "/var/lib/docker/containers/%s", c->id);

	p->view = (struct tools_view){ computers_disk(host), "/", arena_printf(a, "%.12s", c->id),
				       .variables = { 0 } };
	p->command = read_json_words(a, p->command, json_get(body, "Entrypoint"));
	p->command = read_json_words(a, p->command, json_get(body, "Cmd"));
	for (const struct json *e = json_first(json_get(body, "Env")); e; e = json_next(e)) {
		struct slice value = json_string(e);
		const char *name = arena_str(a, slice_cut(&value, '='));

		p->view.variables = labels_with(a, &p->view.variables, name, arena_str(a, value));
	}
	if (images_is_broken(host, json_string(json_get(body, "Image"))))
		p->view.variables = labels_with(a, &p->view.variables, "IMAGE", "CRASH");
	add_program_mount(a, p, (struct tools_mount){ "", root, 0 }, 1);
	return read_program_mounts(a, p, json_get(body, "HostConfig"));
}

/* ---- its run ---- */

static bool is_program_told(const struct program *p, const char *word)
{
	for (uint32_t i = 0; i < p->view.variables.count; i++) {
		if (strstr(p->view.variables.items[i].value, word))
			return true;
	}
	for (uint32_t i = 0; i < p->view.mounts.count; i++) {
		const char *source = LIST_AT(&p->view.mounts, struct tools_mount, i)->source;

		for (const struct memfs_tree *t = memfs_pack(p->view.fs, source); t; t = t->next) {
			if (t->file->text && strstr(t->file->text, word))
				return true;
		}
	}
	return false;
}

/* Makes a container's program exit. h->more is the number of the container's start, times 256, plus
 * the exit status. */
static void end_program(struct sim *sim, struct happening *h)
{
	(void)sim;
	for (struct container *c = h->host->engine.containers; c; c = c->next) {
		if (c->serial != h->id || c->starts != h->more >> 8 || c->state != RUNNING)
			continue;
		if (!c->is_paused) {
			engine_ended(h->host, c, (int)(h->more & 0xff));
			return;
		}
		struct happening *again = sim_at_host(h->host, 1, CRASH_US, end_program, NULL);

		again->id = h->id;
		again->more = h->more;
	}
}

bool programs_cannot_start(const struct container *c)
{
	return c->program && is_program_told(c->program, "NOEXEC");
}

bool programs_is_buggy(const struct container *c)
{
	return c->program && is_program_told(c->program, "BUGGY");
}

bool programs_is_seldom_checked(const struct container *c)
{
	return c->program && is_program_told(c->program, "SELDOM");
}

bool programs_is_check_tardy(const struct container *c)
{
	return c->program && is_program_told(c->program, "TARDY");
}

bool programs_is_relapsing(const struct container *c)
{
	return c->program && c->starts > 1 && is_program_told(c->program, "RELAPSING");
}

bool programs_is_slow(const struct container *c)
{
	return c->program && is_program_told(c->program, "SLUGGISH");
}

/* Returns after how long a server exits with 1, or 0 if it keeps running. */
static uint64_t find_server_life_us(const struct program *p)
{
	if (is_program_told(p, "CRASH"))
		return CRASH_US;
	if (is_program_told(p, "DOOMED"))
		return DOOMED_US;
	return is_program_told(p, "FADING") ? FADING_US : 0;
}

bool programs_start(struct host *host, struct container *c)
{
	struct program *p = c->program;
	struct buf out;

	if (!p)
		return false;
	for (uint32_t i = 0; i < p->created.count; i++)
		memfs_write(p->view.fs, p->created.items[i], NULL);
	buf_init(&out, OUTPUT_MAX);
	const int status = tools_run(&p->view, p->command, SLICE(""), &out);
	const int is_server = status == TOOLS_UNKNOWN, crashes = is_program_told(p, "CRASH");

	p->output = arena_str(&host->sim->data, buf_slice(&out));
	buf_done(&out);
	p->is_deaf = !is_server || crashes || is_program_told(p, "DEAF");
	if (!c->listens[0] || p->is_deaf)
		snprintf(c->listens, sizeof(c->listens), "0.0.0.0:80%s", p->is_deaf ? "/0/0" : "");
	const uint64_t life_us = is_server ? find_server_life_us(p) : COMMAND_US;

	if (life_us) {
		struct happening *end = sim_at_host(host, 1, life_us, end_program, NULL);

		end->id = c->serial;
		end->more = (uint64_t)c->starts << 8 | (uint64_t)(is_server ? 1 : status);
	}
	return crashes || is_program_told(p, "ILL");
}

static void add_stdout_frame(struct buf *out, struct slice text)
{
	const char head[8] = { 1, [5] = (char)(text.len >> 16), (char)(text.len >> 8),
			       (char)text.len };

	if (text.len)
		buf_add(out, head, sizeof(head));
	buf_add_slice(out, text);
}

void programs_output(const struct container *c, struct buf *out)
{
	add_stdout_frame(out, slice_of(c->program ? c->program->output : NULL));
}

/* ---- a client's requests ---- */

struct program_call {
	struct host *host;
	struct container *container;
	const struct call_seen *request;
	struct buf *out;
};

static int refuse_in_state(const struct program_call *x, int status, const char *state)
{
	buf_printf(x->out, "{\"message\":\"Container %.12s %s\"}", x->container->id, state);
	return status;
}

static int create_program_exec(const struct program_call *x)
{
	struct arena *a = &x->host->sim->data;
	const struct json *body = NULL;

	if (x->container->is_paused)
		return refuse_in_state(x, 409, "is paused, unpause the container before exec");
	(void)json_parse(a, x->request->body, &body, NULL); /* else there is no command */
	x->container->program->exec =
		read_json_words(a, (struct strings){ 0 }, json_get(body, "Cmd"));
	buf_printf(x->out, "{\"Id\":\"%s\"}", x->container->id);
	return 201;
}

static int start_program_exec(const struct program_call *x)
{
	struct program *p = x->container->program;
	struct buf text;

	buf_init(&text, OUTPUT_MAX);
	p->exec_status = tools_run(&p->view, p->exec, SLICE(""), &text);
	add_stdout_frame(x->out, buf_slice(&text));
	buf_done(&text);
	return 200;
}

static int inspect_program_exec(const struct program_call *x)
{
	buf_printf(x->out, "{\"Running\":false,\"ExitCode\":%d}",
		   x->container->program->exec_status);
	return 200;
}

/* A server ignores all signals but SIGKILL. */
static int signal_program(const struct program_call *x)
{
	const char *target = arena_str(&x->host->sim->data, x->request->target);
	const int kills = strstr(target, "KILL") || strstr(target, "signal=9");

	x->host->engine.is_overdue = kills; /* makes the event name SIGKILL */
	engine_event(x->host, x->container, "kill");
	x->host->engine.is_overdue = 0;
	if (kills)
		engine_ended(x->host, x->container, KILLED_EXIT);
	return 204;
}

static int pause_program(const struct program_call *x)
{
	if (x->container->is_paused)
		return refuse_in_state(x, 409, "is already paused");
	x->container->is_paused = 1;
	engine_event(x->host, x->container, "pause");
	return 204;
}

static int unpause_program(const struct program_call *x)
{
	if (!x->container->is_paused)
		return refuse_in_state(x, 500, "is not paused");
	x->container->is_paused = 0;
	engine_event(x->host, x->container, "unpause");
	return 204;
}

static int list_program_processes(const struct program_call *x)
{
	buf_printf(x->out, "{\"Titles\":[\"CMD\"],\"Processes\":[[\"server in %.12s\"]]}",
		   x->container->id);
	return 200;
}

/* Answers `wait` with the exit code. Only a container whose task is gone comes here; socket.c
 * handles the others. */
static int wait_for_program(const struct program_call *x)
{
	buf_printf(x->out, "{\"StatusCode\":%d}", x->container->exit_code);
	return 200;
}

static int remove_program(const struct program_call *x)
{
	if (x->container->state == RUNNING)
		return refuse_in_state(x, 409, "is running: stop it before removing");
	return engine_carry_out(x->host, x->request, x->out);
}

static const struct program_route {
	const char *method, *pattern;
	int needs_run;
	int (*answer)(const struct program_call *x);
} program_routes[] = {
	{ "POST", "/containers/{}/exec", 1, create_program_exec },
	{ "POST", "/exec/{}/start", 1, start_program_exec },
	{ "GET", "/exec/{}/json", 0, inspect_program_exec },
	{ "POST", "/containers/{}/kill", 1, signal_program },
	{ "POST", "/containers/{}/pause", 1, pause_program },
	{ "POST", "/containers/{}/unpause", 0, unpause_program },
	{ "GET", "/containers/{}/top", 1, list_program_processes },
	{ "POST", "/containers/{}/wait", 0, wait_for_program },
	{ "DELETE", "/containers/{}", 0, remove_program },
};

int programs_call(struct host *host, const struct call_seen *request, struct buf *out)
{
	struct slice query = request->target, id;
	const struct slice path = slice_cut(&query, '?');

	for (size_t i = 0; i < sizeof(program_routes) / sizeof(*program_routes); i++) {
		const struct program_route *r = &program_routes[i];

		if (!slice_is(request->method, r->method) ||
		    !http_path_match(path, r->pattern, &id))
			continue;
		const struct program_call x = { host, engine_find(host, id), request, out };

		if (!x.container || !x.container->program) {
			buf_printf(out, "{\"message\":\"No such container: %.12s\"}", id.data);
			return 404;
		}
		if (r->needs_run && x.container->state != RUNNING)
			return refuse_in_state(&x, 409, "is not running");
		return r->answer(&x);
	}
	return engine_carry_out(host, request, out);
}

/* ---- curl ---- */

static const char *ask_program_for(const struct container *c, struct slice path)
{
	const struct program *p = c->program;

	if (c->state != RUNNING || !p || p->is_deaf)
		return "502 Bad Gateway";
	if (c->is_paused)
		return "504 Gateway Timeout";
	if (programs_is_buggy(c))
		return "500 Internal Server Error";
	if (slice_is(path, ".image"))
		return images_version_of(&p->view.fs->sim->data, c);
	const char *file = tools_locate(&p->view, arena_str(&p->view.fs->sim->data, path));
	const char *text =
		path.len ? memfs_read(p->view.fs, file) : labels_get(&p->view.variables, "RELEASE");

	return text ? text : "404 Not Found";
}

static const char *ask_task_for(struct scenario *s, const char *task, struct slice path,
				int shows_id)
{
	for (const struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->engine.containers; c; c = c->next) {
			if (strcmp(c->task, task) != 0)
				continue;
			const char *text = ask_program_for(c, path);
			const char *name = scenario_readable(s, task);

			return arena_printf(&s->arena, "%s on %s%s%.*s: %.*s", name, host->name,
					    shows_id ? " in " : "", shows_id ? 12 : 0, c->id,
					    (int)strcspn(text, "\n"), text);
		}
	}
	return arena_printf(&s->arena, "%s: 502 Bad Gateway", task);
}

/* Adds the service's tasks that receive traffic and that refuse connections at no route's port. */
static void add_open_tasks(struct arena *a, const struct netmap_network *n, struct slice service,
			   struct strings *tasks)
{
	for (const struct netmap_service *v = n->services; v < n->services + n->service_count;
	     v++) {
		for (const struct netmap_task *t = v->tasks; t < v->tasks + v->task_count; t++) {
			if (slice_is(service, v->name) && !t->closed && !t->refused_ports &&
			    !strings_have(tasks, t->id))
				*tasks = strings_with(a, tasks, t->id);
		}
	}
}

void programs_curl(struct scenario *s, const struct host *entry, struct slice url, int shows_ids)
{
	const struct slice service = slice_cut(&url, '/');
	struct strings tasks = { 0 };
	struct arena a;

	arena_init(&a);
	for (struct map_entry *e = entry ? map_first(&entry->netmap) : NULL; e; e = map_next(e)) {
		struct netmap record = { 0 };

		(void)netmap_parse(&a, slice_of(e->value), &record,
				   NULL); /* host.c has checked it */
		for (uint32_t i = 0; i < record.network_count; i++)
			add_open_tasks(&a, &record.networks[i], service, &tasks);
	}
	for (uint32_t i = 0; i < tasks.count; i++)
		tasks.items[i] = ask_task_for(s, tasks.items[i], url, shows_ids);
	strings_sort(&tasks);
	for (uint32_t i = 0; i < tasks.count; i++)
		buf_printf(&s->output, "%s\n", tasks.items[i]);
	if (!tasks.count)
		buf_add_str(&s->output, "503 Service Unavailable\n");
	arena_done(&a);
}
