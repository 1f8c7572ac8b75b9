/* Implements compose_runs.h. */
#include "applets/daemon/managing/compose_runs.h"
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/managing/managing.h"
#include "base/mem.h"
#include "applets/lib/engine/project_labels.h"
#include "http/url.h"
#include "io/spawn.h"
#include "applets/lib/model/project.h"

enum {
	OUTPUT_MAX = 256 << 10, /* the end of a longer output is kept */
	RUN_MS = 30 * 60 * 1000, /* a start may wait forever for a healthy dependency */
};

struct compose_run {
	struct compose_runs *all;
	uint64_t id;
	struct arena arena;
	struct author author;
	const char *project; /* NULL for a dry run */
	struct buf output;
	struct loop_watch watch;
	struct loop_child child;
	struct loop_timer limit;
};

int compose_runs_wants(const struct event_request *request)
{
	struct slice query = request->target, project;

	return slice_is(request->method, "POST") &&
	       http_path_match(slice_cut(&query, '?'), "/swarm/projects/{}/compose", &project);
}

static void read_run_output(struct loop_watch *w, uint32_t events)
{
	struct compose_run *r = w->context;
	char bytes[4096];

	(void)events;
	for (ssize_t n = 1; n > 0;) {
		n = recv(w->fd, bytes, sizeof(bytes), MSG_DONTWAIT);
		if (r->output.len > OUTPUT_MAX - sizeof(bytes))
			buf_consume(&r->output, OUTPUT_MAX / 2);
		buf_add(&r->output, bytes, n > 0 ? (size_t)n : 0);
	}
}

static void free_run(struct compose_run *r)
{
	for (int i = 0; i < COMPOSE_RUNS_MAX; i++)
		if (r->all->open[i] == r)
			r->all->open[i] = NULL;
	loop_close(r->all->loop, &r->watch);
	loop_timer_clear(r->all->loop, &r->limit);
	buf_done(&r->output);
	arena_done(&r->arena);
	mem_free(r);
}

/* A command's error is its last line. */
static const char *find_run_error(struct compose_run *r)
{
	struct slice rest = slice_trim(buf_slice(&r->output)), line = { NULL, 0 };

	while (rest.len)
		line = slice_cut(&rest, '\n');
	return line.len ? arena_str(&r->arena, line) : "the command has ended early: try again";
}

static void on_run_end(struct loop_child *child, int status)
{
	struct compose_run *r = child->context;
	struct json_writer w;
	struct buf body;

	read_run_output(&r->watch, 0);
	buf_init(&body, JSON_TEXT_MAX);
	json_begin(&w, &body);
	json_printf(&w, "{'Output':%s}", arena_str(&r->arena, buf_slice(&r->output)));
	if (status)
		daemon_refuse(r->all->server, r->id, 409, find_run_error(r));
	else
		api_server_reply(r->all->server, r->id,
				 &(struct http_reply){ 200, SLICE("application/json"),
						       .body = buf_slice(&body) });
	buf_done(&body);
	free_run(r);
}

/* Like Ctrl-C: the command says what remains to be done. */
static void interrupt_run(struct loop_timer *t)
{
	const struct compose_run *r = t->context;

	(void)kill(r->child.pid, SIGINT); /* else it has just ended */
}

/* Returns the command's arguments in a, or NULL if the request is malformed. */
static const char *const *read_run_request(struct arena *a, const char *api_path,
					   struct slice target)
{
	struct slice query = target, path = slice_cut(&query, '?');
	struct slice project = { NULL, 0 }, verb = project, service = project;

	(void)http_path_match(path, "/swarm/projects/{}/compose", &project);
	(void)http_query_find(query, "do", a, &verb); /* each stays empty if it is absent */
	(void)http_query_find(query, "service", a, &service);
	if (!projects_name_is_valid(arena_str(a, project)) || slice_has_prefix(service, "-") ||
	    !(slice_is(verb, "restart") || slice_is(verb, "stop") || slice_is(verb, "start")))
		return NULL;
	const char *const words[] = {
		"swarmbox",
		"compose",
		arena_printf(a, "--host=unix://%s", api_path),
		arena_printf(a, "--project-name=%.*s", SLICE_ARGS(project)),
		"--progress=plain",
		http_query_bool(query, "dry-run") ? "--dry-run" : NULL,
		arena_str(a, verb),
		service.len ? arena_str(a, service) : NULL,
	};
	const size_t count = sizeof(words) / sizeof(*words);
	const char **argv = (const char **)arena_array(a, count + 1, sizeof(*argv));

	for (size_t i = 0, used = 0; i < count; i++)
		if (words[i])
			argv[used++] = words[i];
	return argv;
}

/* 0, or an error with msg. */
static int start_run(struct compose_run *r, const char *const *argv, struct errmsg *msg)
{
	static const char *const environment[] = { PROJECT_WITHOUT_FILES "=1", NULL };
	struct loop *loop = r->all->loop;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return errmsg_set(msg, ERR_LIMIT, "the daemon has too many open files");
	const int streams[] = { SPAWN_NULL, ends[1], ends[1] };
	const struct spawn_program program = { .path = SPAWN_SELF,
					       .argv = argv,
					       .environment = environment,
					       .streams = streams,
					       .loop = loop,
					       .closes_others = true,
					       .death_signal = SIGKILL };
	pid_t pid = loop_watch(loop, &r->watch, ends[0], EPOLLIN | EPOLLET);

	if (pid < 0) {
		close(ends[0]);
		(void)errmsg_set(msg, pid, "the daemon has too many open files");
	} else {
		pid = spawn_start(&program, msg);
	}
	close(ends[1]);
	if (pid < 0)
		return pid;
	loop_child(loop, &r->child, pid);
	loop_timer_set(loop, &r->limit, loop_now_ms(loop) + RUN_MS);
	return 0;
}

static void interrupt_earlier_runs(struct compose_run *r, struct slice target)
{
	struct slice query = target, path = slice_cut(&query, '?'), project = { NULL, 0 };

	if (http_query_bool(query, "dry-run"))
		return;
	(void)http_path_match(path, "/swarm/projects/{}/compose", &project);
	r->project = arena_str(&r->arena, project);
	for (int i = 0; i < COMPOSE_RUNS_MAX; i++)
		if (r->all->open[i] && slice_is(slice_of(r->all->open[i]->project), r->project))
			interrupt_run(&r->all->open[i]->limit);
}

void compose_runs_take(struct compose_runs *all, const struct event_request *request,
		       const struct author *author)
{
	struct errmsg msg = { "" };
	int place = 0;

	while (place < COMPOSE_RUNS_MAX && all->open[place])
		place++;
	if (place == COMPOSE_RUNS_MAX) {
		daemon_refuse(all->server, request->id, 429,
			      "too many projects are being stopped or started: try again");
		return;
	}
	struct compose_run *r = mem_new(sizeof(*r));

	*r = (struct compose_run){ all, request->id,
				   .watch = { .call = read_run_output, .context = r },
				   .child = { .call = on_run_end, .context = r },
				   .limit = { .call = interrupt_run, .context = r } };
	arena_init(&r->arena);
	buf_init(&r->output, OUTPUT_MAX);
	/* The gate has admitted this project, and the command needs more than a limited login. */
	r->author = (struct author){ author->via,
				     .name = arena_str(&r->arena, slice_of(author->name)) };
	const char *const *argv = read_run_request(&r->arena, all->api_path, request->target);

	if (argv && start_run(r, argv, &msg) == 0) {
		interrupt_earlier_runs(r, request->target);
		all->open[place] = r;
		return;
	}
	daemon_refuse(all->server, request->id, argv ? 503 : 400,
		      argv ? msg.text : "name a project, and do=restart, stop or start");
	free_run(r);
}

const struct author *compose_runs_author(const struct compose_runs *all, pid_t pid)
{
	for (int i = 0; i < COMPOSE_RUNS_MAX; i++)
		if (all->open[i] && all->open[i]->child.pid == pid)
			return &all->open[i]->author;
	return NULL;
}

void compose_runs_done(struct compose_runs *all)
{
	for (int i = 0; i < COMPOSE_RUNS_MAX; i++) {
		struct compose_run *r = all->open[i];

		if (!r)
			continue;
		if (kill(r->child.pid, SIGKILL) == 0)
			(void)waitpid(r->child.pid, NULL, 0); /* its status is known */
		loop_child_forget(all->loop, &r->child);
		free_run(r);
	}
}
