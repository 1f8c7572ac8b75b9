/* Implements command_runs.h. */
#include "applets/daemon/managing/command_runs.h"
#include <signal.h>
#include <string.h>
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
	/* the time limit, because `compose start` may wait forever for a healthy dependency */
	PROJECT_RUN_MS = 30 * 60 * 1000,
	NODE_RUN_MS = 24 * 3600 * 1000, /* large volumes take hours to move */
};

static const char project_path[] = "/swarm/projects/{}/compose";
static const char node_path[] = "/swarm/nodes/{}/availability";

struct command_run {
	struct command_runs *all;
	uint64_t id;
	struct arena arena;
	struct author author;
	const char *subject; /* "project NAME" or "node ID"; NULL for a dry run */
	uint64_t limit_ms;
	struct buf output;
	struct loop_watch watch;
	struct loop_child child;
	struct loop_timer limit;
};

bool command_runs_wants(const struct event_request *request)
{
	struct slice query = request->target, path = slice_cut(&query, '?'), name;

	return slice_is(request->method, "POST") && (http_path_match(path, project_path, &name) ||
						     http_path_match(path, node_path, &name));
}

static void read_run_output(struct loop_watch *w, uint32_t events)
{
	struct command_run *r = w->context;
	char bytes[4096];

	(void)events;
	for (ssize_t n = 1; n > 0;) {
		n = recv(w->fd, bytes, sizeof(bytes), MSG_DONTWAIT);
		if (r->output.len > OUTPUT_MAX - sizeof(bytes))
			buf_consume(&r->output, OUTPUT_MAX / 2);
		buf_add(&r->output, bytes, n > 0 ? (size_t)n : 0);
	}
}

static void free_run(struct command_run *r)
{
	for (int i = 0; i < COMMAND_RUNS_MAX; i++)
		if (r->all->open[i] == r)
			r->all->open[i] = NULL;
	loop_close(r->all->loop, &r->watch);
	loop_timer_clear(r->all->loop, &r->limit);
	buf_done(&r->output);
	arena_done(&r->arena);
	mem_free(r);
}

/* A command's error is its last line. */
static const char *find_run_error(struct command_run *r)
{
	struct slice rest = slice_trim(buf_slice(&r->output)), line = { NULL, 0 };

	while (rest.len)
		line = slice_cut(&rest, '\n');
	return line.len ? arena_str(&r->arena, line) : "the command has ended early: try again";
}

static void on_run_end(struct loop_child *child, int status)
{
	struct command_run *r = child->context;
	struct json_writer w;
	struct buf body;

	read_run_output(&r->watch, 0);
	buf_init(&body, JSON_TEXT_MAX);
	json_begin(&w, &body);
	json_printf(&w, "{'Output':%s,'message':%s}", arena_str(&r->arena, buf_slice(&r->output)),
		    status ? find_run_error(r) : "");
	api_server_reply(r->all->server, r->id,
			 &(struct http_reply){ status ? 409 : 200, SLICE("application/json"),
					       .body = buf_slice(&body) });
	buf_done(&body);
	free_run(r);
}

/* Interrupts the command like Ctrl-C, so that it prints what remains to be done. */
static void interrupt_run(struct loop_timer *t)
{
	const struct command_run *r = t->context;

	(void)kill(r->child.pid, SIGINT); /* fails only if the command has just ended */
}

/* Returns the words that are not NULL, as a list that ends with NULL. */
static const char *const *pack_run_words(struct arena *a, const char *const *words, size_t count)
{
	const char **argv = (const char **)arena_array(a, count + 1, sizeof(*argv));

	for (size_t i = 0, used = 0; i < count; i++)
		if (words[i])
			argv[used++] = words[i];
	return argv;
}

/* Returns "" if the parameter is absent. */
static const char *read_run_parameter(struct arena *a, struct slice query, const char *name)
{
	struct slice value = { NULL, 0 };

	(void)http_query_find(query, name, a, &value); /* else it stays empty */
	return arena_str(a, value);
}

/* These return the command's arguments, or NULL if the request is malformed. */
static const char *const *read_project_request(struct command_run *r, const char *project,
					       struct slice query)
{
	struct arena *a = &r->arena;
	const char *verb = read_run_parameter(a, query, "do");
	const char *service = read_run_parameter(a, query, "service");

	if (!projects_name_is_valid(project) || *service == '-')
		return NULL;
	if (strcmp(verb, "restart") != 0 && strcmp(verb, "stop") != 0 && strcmp(verb, "start") != 0)
		return NULL;
	const char *const words[] = {
		"swarmbox",
		"compose",
		arena_printf(a, "--host=unix://%s", r->all->api_path),
		arena_printf(a, "--project-name=%s", project),
		"--progress=plain",
		http_query_bool(query, "dry-run") ? "--dry-run" : NULL,
		verb,
		*service ? service : NULL,
	};

	return pack_run_words(a, words, sizeof(words) / sizeof(*words));
}

static const char *const *read_node_request(struct command_run *r, const char *node,
					    struct slice query)
{
	struct arena *a = &r->arena;
	const char *availability = read_run_parameter(a, query, "do");
	const bool is_drain = strcmp(availability, "drain") == 0;
	const bool is_dry = http_query_bool(query, "dry-run");

	if (*node == '-' || (!is_drain && strcmp(availability, "active") != 0))
		return NULL;
	const char *const words[] = {
		"swarmbox",
		arena_printf(a, "--host=unix://%s", r->all->api_path),
		"node",
		"update",
		arena_printf(a, "--availability=%s", availability),
		http_query_bool(query, "move-volumes") ? "--move-volumes" : NULL,
		is_drain ? "--wait" : NULL,
		is_dry ? "--dry-run" : NULL,
		is_dry ? "--format=json" : NULL,
		node,
	};

	return pack_run_words(a, words, sizeof(words) / sizeof(*words));
}

static const char *const *read_run_request(struct command_run *r, struct slice target)
{
	struct slice query = target, path = slice_cut(&query, '?'), part = { NULL, 0 };
	const bool is_node = http_path_match(path, node_path, &part);

	if (!is_node)
		(void)http_path_match(path, project_path, &part); /* it is one of the two */
	const char *name = arena_str(&r->arena, part);

	r->limit_ms = is_node ? NODE_RUN_MS : PROJECT_RUN_MS;
	if (!http_query_bool(query, "dry-run"))
		r->subject = arena_printf(&r->arena, "%s %s", is_node ? "node" : "project", name);
	return is_node ? read_node_request(r, name, query) : read_project_request(r, name, query);
}

/* 0, or an error with msg. */
static int start_run(struct command_run *r, const char *const *argv, struct errmsg *msg)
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
	loop_timer_set(loop, &r->limit, loop_now_ms(loop) + r->limit_ms);
	return 0;
}

static void interrupt_earlier_runs(const struct command_run *r)
{
	for (int i = 0; r->subject && i < COMMAND_RUNS_MAX; i++)
		if (r->all->open[i] && slice_is(slice_of(r->all->open[i]->subject), r->subject))
			interrupt_run(&r->all->open[i]->limit);
}

void command_runs_take(struct command_runs *all, const struct event_request *request,
		       const struct author *author)
{
	struct errmsg msg = { "" };
	int place = 0;

	while (place < COMMAND_RUNS_MAX && all->open[place])
		place++;
	if (place == COMMAND_RUNS_MAX) {
		daemon_refuse(all->server, request->id, 429,
			      "too many commands of the web page are running: try again");
		return;
	}
	struct command_run *r = mem_new(sizeof(*r));

	*r = (struct command_run){ all, request->id,
				   .watch = { .call = read_run_output, .context = r },
				   .child = { .call = on_run_end, .context = r },
				   .limit = { .call = interrupt_run, .context = r } };
	arena_init(&r->arena);
	buf_init(&r->output, OUTPUT_MAX);
	/* The web page's login check has already authorised this request. The author's restrictions
	 * are dropped, because the command needs more rights than a restricted login has. */
	r->author = (struct author){ author->via,
				     .name = arena_str(&r->arena, slice_of(author->name)) };
	const char *const *argv = read_run_request(r, request->target);

	if (argv && start_run(r, argv, &msg) == 0) {
		interrupt_earlier_runs(r);
		all->open[place] = r;
		return;
	}
	daemon_refuse(all->server, request->id, argv ? 503 : 400,
		      argv ? msg.text :
			     "name a project with do=restart, stop or start, or a node with "
			     "do=drain or active");
	free_run(r);
}

const struct author *command_runs_author(const struct command_runs *all, pid_t pid)
{
	for (int i = 0; i < COMMAND_RUNS_MAX; i++)
		if (all->open[i] && all->open[i]->child.pid == pid)
			return &all->open[i]->author;
	return NULL;
}

void command_runs_done(struct command_runs *all)
{
	for (int i = 0; i < COMMAND_RUNS_MAX; i++) {
		struct command_run *r = all->open[i];

		if (!r)
			continue;
		/* Kill and reap the command; its exit status is not needed. */
		if (kill(r->child.pid, SIGKILL) == 0)
			(void)waitpid(r->child.pid, NULL, 0);
		loop_child_forget(all->loop, &r->child);
		free_run(r);
	}
}
