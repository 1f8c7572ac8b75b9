/*
 * Implements tool.h. The container runs a shell, which reads its script from the job's connection,
 * and stops the program when that closes.
 *
 * Easy to get wrong: the end of the output does not show that the program has succeeded. Its exit
 * status comes only in the script's last line, because the engine removes the container at once.
 */
#include "applets/lib/runner/tool.h"
#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>
#include "applets/lib/cli/words.h"
#include "applets/lib/runner/job_fail.h"
#include "applets/lib/runner/tool_policy.h"
#include "base/timefmt.h"
#include "applets/lib/engine/images/image.h"
#include "io/api_client.h"
#include "io/spawn.h"

#define STATUS_LINE  "swarmbox: status "
#define TRAFFIC_LINE "swarmbox: traffic "
/* Prints the counters rchar and wchar of proc(5). It uses stderr, because on stdout its line could
 * land within a long line of the program. */
#define TRAFFIC_SCRIPT \
	"while sleep 10 && { read -r _ in; read -r _ out; } 2>/dev/null </proc/$program/io; do\n" \
	"echo \"" TRAFFIC_LINE "$in $out\" >&2; done &\n"

enum { TICK_MS = 1000, EXIT_TRIES = 600, EXIT_PAUSE_MS = 50, STATUS_MAX = 255 };
enum { PIECE_BYTES = 128 << 10 };

/* The connection to a container's or a command's streams. */
struct attached {
	const struct runner *runner;
	struct api_client engine;
	struct logmux frames;
	int has_begun;
	void (*begin)(struct attached *s);
	void (*take)(struct attached *s, enum logmux_stream stream, struct slice bytes);
	struct buf texts[LOGMUX_STREAMS];
	const char *id;
	const struct tool_program *program;
	int input_fd, output_fd;
	int64_t status; /* -1: not known */
};

static struct errmsg late;

static void end_late_job(int signal)
{
	(void)signal;
	(void)!write(STDOUT_FILENO, late.text, strlen(late.text));
	_exit(-ERR_TIMEOUT);
}

/* Uses a timer with its own signal, because the code that freezes containers uses alarm(). */
void tool_deadline(uint64_t ms)
{
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGVTALRM };
	const struct itimerspec when = { .it_value.tv_sec =
						 (time_t)((ms + TICK_MS - 1) / TICK_MS) };
	char text[TIME_TEXT_MAX];
	timer_t timer;

	duration_format(when.it_value.tv_sec * SECOND_NS, text);
	errmsg_set(&late, 0, "not done within %s: check the destination, or raise the deadline",
		   text);
	signal(SIGVTALRM, end_late_job);
	job_check(timer_create(CLOCK_MONOTONIC, &event, &timer), "timer");
	job_check(timer_settime(timer, 0, &when, NULL), "timer");
}

/* ---- the engine ---- */

/* Returns the answer's body, whatever its status. */
static struct slice post_to_engine(const struct runner *runner, struct api_client *engine,
				   struct http_request *request, struct api_client_exchange *x)
{
	struct arena *a = runner->arena;
	struct api_client_exchange call = *x;
	struct errmsg why;
	struct buf body;

	request->method = SLICE("POST");
	request->content_type = slice_of(request->body.len ? "application/json" : "");
	call.request = request;
	call.body = &body;
	buf_init(&body, CLIENT_BODY_MAX);
	api_client_init(engine, arena_printf(a, "unix://%s", runner->engine_path));
	if (api_client_exchange(engine, &call, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	const struct slice answer = arena_copy(a, buf_slice(&body));

	x->status = call.status;
	api_client_done(engine);
	buf_done(&body);
	return answer;
}

/* Posts the body to create a container or an exec, frees the body, and returns the new id. */
static const char *create_in_engine(const struct runner *runner, const char *target,
				    struct buf *body)
{
	struct arena *a = runner->arena;
	struct http_request request = { .target = slice_of(target), .body = buf_slice(body) };
	struct api_client_exchange x = { 0 };
	const struct slice text = post_to_engine(runner, &(struct api_client){ 0 }, &request, &x);
	const struct json *answer;

	if (x.status / 100 != 2 || json_parse(a, text, &answer, NULL) < 0)
		job_fail(ERR_IO, "the engine says: %s", docker_error(a, x.status, text));
	buf_done(body);
	return json_text(a, answer, "Id");
}

/* Pulls the image, and returns the error or NULL. login: as in the header X-Registry-Auth, or
 * NULL. */
static const char *pull_outside_image(const struct runner *runner, const char *image,
				      const char *login)
{
	struct arena *a = runner->arena;
	const struct docker_request pull = image_pull_request(a, image, login);
	struct http_request request = { .target = slice_of(pull.target), .headers = pull.headers };
	struct api_client_exchange x = { 0 };
	struct slice text = post_to_engine(runner, &(struct api_client){ 0 }, &request, &x);
	const char *error = x.status == 200 ? NULL : docker_error(a, x.status, text);

	while (text.len && !error)
		error = image_pull_error(a, slice_cut(&text, '\n'));
	return error;
}

/* Pulls the image if it is missing. Tries again without the login, because a registry refuses an
 * expired login even for a public image. */
static void provide_outside_image(const struct runner *runner, const char *image)
{
	struct errmsg unusable = { "" };

	if (runner_ask(runner, "/images/%s/json", image, 0))
		return;
	const char *login = tool_policy_login(runner->arena, image, &unusable);
	const char *error = pull_outside_image(runner, image, login);

	if (!error || (login && !pull_outside_image(runner, image, NULL)))
		return;
	job_fail(ERR_UNAVAILABLE,
		 "%s cannot be pulled: %s: load it on this host, run 'docker login' there as root, "
		 "or name another image%s%s",
		 image, error, *unusable.text ? "; " : "", unusable.text);
}

/* Returns true if the image can be pulled from a registry. Asks without a login, because the new
 * hosts of a recovery may lack it. */
bool tool_is_in_registry(const struct runner *runner, const char *image)
{
	const struct json *parts = json_get(runner_ask(runner, "/%s", "version", 0), "Components");
	const int is_podman =
		slice_is(json_string(json_get(json_first(parts), "Name")), "Podman Engine");
	const struct json *about = runner_ask(runner, "/images/%s/json", image, 0);

	if (!about)
		return false;
	const enum image_store store = is_podman ? IMAGE_STORE_PODMAN : IMAGE_STORE_DOCKER;
	const struct image found = image_describe(runner->arena, about, image, store);
	int status = 0;

	if (found.origin == IMAGE_UNSURE && !pull_outside_image(runner, found.with_digest, NULL))
		status = 200;
	return strchr(image, '@') ||
	       image_settle(runner->arena, found.origin, image, status) == IMAGE_PULLED;
}

static int take_attached_piece(void *context, struct slice bytes)
{
	struct attached *s = context;
	enum logmux_stream stream;
	struct slice piece;

	if (!s->has_begun)
		s->begin(s);
	if (!bytes.len && s->program)
		s->program->line(s->program->context, LOGMUX_STDOUT, bytes);
	s->has_begun = 1;
	while (bytes.len) {
		const int got = logmux_next(&s->frames, &bytes, &stream, &piece);

		if (got < 0)
			job_fail(ERR_IO, "the engine says: %s",
				 logmux_error(&s->frames, "nonsense"));
		if (got)
			s->take(s, stream, piece);
	}
	return 0;
}

static void follow_attached(struct attached *s, const char *format, struct slice body)
{
	struct arena *a = s->runner->arena;
	struct http_request request = { .target = slice_of(arena_printf(a, format, s->id)),
					.body = body,
					.upgrade = SLICE("tcp") };
	struct api_client_exchange x = { .piece = take_attached_piece,
					 .context = s,
					 .idle_ms = TICK_MS };

	s->status = -1;
	logmux_init(&s->frames, 0);
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_init(&s->texts[i], JSON_TEXT_MAX);
	const struct slice text = post_to_engine(s->runner, &s->engine, &request, &x);

	if (!s->has_begun)
		job_fail(ERR_IO, "the engine says: %s", docker_error(a, x.status, text));
}

/* ---- a program ---- */

static void write_outside_mounts(struct json_writer *w, const struct labels *mounts,
				 int is_read_only)
{
	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct label *m = &mounts->items[i];

		json_open_object(w);
		json_printf(w, "'Type':%s,'Source':%s,'Target':%s",
			    *m->value == '/' ? "bind" : "volume", m->value, m->key);
		json_put_bool(w, "ReadOnly", is_read_only);
		json_close_object(w);
	}
}

static const char *create_outside_container(const struct runner *runner,
					    const struct tool_program *p)
{
	struct json_writer w;
	struct buf body;

	buf_init(&body, DOCKER_BODY_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_printf(&w,
		    "'Image':%s,'Hostname':%s,'User':'0','Labels':{'swarmbox.job':%s},"
		    "'OpenStdin':true,'StdinOnce':true,'AttachStdin':true,"
		    "'Entrypoint':['sh','-s']",
		    p->image, p->hostname, p->command.items[0]);
	json_put_strings(&w, "Cmd", p->command.items, p->command.count);
	json_put_object(&w, "HostConfig");
	json_printf(&w,
		    "'AutoRemove':true,'ReadonlyRootfs':true,'NetworkMode':%s,"
		    "'UsernsMode':'host','Tmpfs':{'/tmp':''},'LogConfig':{'Type':'none'},"
		    "'OomScoreAdj':1000,'CapDrop':['ALL'],"
		    "'SecurityOpt':['no-new-privileges','label=disable']",
		    p->is_offline ? "none" : "host");
	json_put_strings(&w, "CapAdd", p->capabilities.items, p->capabilities.count);
	json_put_array(&w, "Mounts");
	write_outside_mounts(&w, &p->readable, 1);
	write_outside_mounts(&w, &p->writable, 0);
	json_close_array(&w);
	json_close_object(&w);
	json_close_object(&w);
	return create_in_engine(runner, "/containers/create", &body);
}

/* Returns the shell script that sets up the variables and files, and runs the program. The braces
 * make the shell read the whole script first. */
static const char *write_outside_script(struct arena *a, const struct tool_program *p)
{
	const struct labels *variables = &p->variables, *files = &p->files;
	const char *script = "{ umask 077; exec 3<&0\n";

	for (uint32_t i = 0; i < variables->count; i++)
		script = arena_printf(a, "%sexport %s=%s\n", script, variables->items[i].key,
				      words_quote(a, variables->items[i].value));
	for (uint32_t i = 0; i < files->count; i++)
		script = arena_printf(a, "%sprintf %%s %s >/tmp/%s\n", script,
				      words_quote(a, files->items[i].value), files->items[i].key);
	if (p->has_other_ids)
		script = arena_printf(
			a, "%si=0; while [ $i -lt 32 ]; do i=$((i + 1)); : & wait; done\n", script);
	return arena_printf(a,
			    "%s\"$@\" & program=$!\n%s"
			    "(cat <&3; kill $program; sleep 10; kill -9 $program) >/dev/null &\n"
			    "wait $program; printf '\\n" STATUS_LINE "%%s\\n' $?; exit; }\n",
			    script, p->traffic ? TRAFFIC_SCRIPT : "");
}

/* Sends the script and starts the container. It uses a temporary arena, because the CA certificates
 * make the script large, and a job may run many programs. */
static void start_outside_program(struct attached *s)
{
	struct tool_program p = *s->program;
	struct arena a;

	arena_init(&a);
	tool_policy_apply(&a, &p);
	const char *script = write_outside_script(&a, &p);

	runner_tell(s->runner, "POST", arena_printf(&a, "/containers/%s/start", s->id), SLICE(""));
	/* a failure shows as a missing status */
	(void)api_client_send(&s->engine, slice_of(script));
	arena_done(&a);
}

static void report_program_traffic(const struct tool_program *p, struct slice counters)
{
	uint64_t in, out;

	if (slice_to_u64(slice_word(&counters), INT64_MAX, &in) == 0 &&
	    slice_to_u64(slice_word(&counters), INT64_MAX, &out) == 0)
		p->traffic(p->context, in + out);
}

static void take_program_output(struct attached *s, enum logmux_stream stream, struct slice bytes)
{
	struct buf *text = &s->texts[stream];

	while (bytes.len) {
		buf_add_slice(text, slice_cut(&bytes, '\n'));
		if (text->failed)
			job_fail(ERR_LIMIT, "%s: a line of its output is too long",
				 s->program->image);
		if (!bytes.data)
			return;
		const struct slice line = buf_slice(text);

		if (stream == LOGMUX_STDOUT && slice_has_prefix(line, STATUS_LINE))
			/* if the number is invalid, s->status stays -1 */
			(void)slice_to_i64(slice_after(line, STATUS_LINE), &s->status);
		else if (s->program->traffic && slice_has_prefix(line, TRAFFIC_LINE))
			report_program_traffic(s->program, slice_after(line, TRAFFIC_LINE));
		else
			s->program->line(s->program->context, stream, line);
		buf_reset(text);
	}
}

int tool_run(const struct runner *runner, const struct tool_program *p)
{
	struct attached s = { .runner = runner,
			      .begin = start_outside_program,
			      .take = take_program_output,
			      .program = p };

	provide_outside_image(runner, p->image);
	s.id = create_outside_container(runner, p);
	follow_attached(&s, "/containers/%s/attach?stream=1&stdin=1&stdout=1&stderr=1", SLICE(""));
	if (s.status < 0 || s.status > STATUS_MAX)
		job_fail(ERR_IO, "the container of %s was stopped, or has lost its engine",
			 p->image);
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_done(&s.texts[i]);
	return (int)s.status;
}

/* ---- a command in a task ---- */

#define PIPEFAIL_SCRIPT \
	"(set -o pipefail) 2>/dev/null && set -o pipefail ||\n" \
	"! command -v bash >/dev/null || exec bash -eo pipefail -c \"$1\"\n" \
	"eval \"$1\""
/* Engines cannot stop an exec command, but they close its input when the job ends, which this
 * script detects. It kills children first, because PostgreSQL as process 1 treats a killed orphan
 * as a crash of its own. */
#define GUARD_SCRIPT \
	"end() { for f in /proc/[0-9]*/stat; do read -r line <$f || continue\n" \
	"set -- $1 ${line%% *} ${line##*) }; [ $4 = $1 ] && end $2; done\n" \
	"kill $1 && sleep 1 && kill -9 $1; }\n" \
	"exec 3<&0; \"$@\" </dev/null 3<&- & command=$!\n" \
	"(read -r _ <&3; end $command) >/dev/null 2>&1 & guard=$!\n" \
	"wait $command; status=$?; { kill $guard; wait $guard; } 2>/dev/null; exit $status"

/* Sends the command's input from a second process, because the command may write before it has read
 * everything. */
static void feed_task_command(struct attached *s)
{
	struct buf *piece = &s->texts[LOGMUX_STDOUT];
	struct errmsg why;

	if (s->input_fd < 0 ||
	    job_check(spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, &why), "fork") >
		    0)
		return;
	do {
		buf_reset(piece);
		piece->len += (size_t)job_check(
			read(s->input_fd, buf_reserve(piece, PIECE_BYTES), PIECE_BYTES), "read");
	} while (api_client_send(&s->engine, buf_slice(piece)) == 0 && piece->len);
	_exit(0);
}

static void take_command_output(struct attached *s, enum logmux_stream stream, struct slice bytes)
{
	struct buf *errors = &s->texts[LOGMUX_STDERR];

	if (stream == LOGMUX_STDOUT && s->output_fd >= 0)
		s->runner->write(s->runner->context, s->output_fd, bytes);
	for (size_t i = 0; stream == LOGMUX_STDERR && i < bytes.len; i++) {
		/* Replace line breaks and tabs by blanks, because an error message is one line. */
		const char *c = &bytes.data[i];

		buf_add_slice(
			errors,
			(struct slice){ *c == '\n' || *c == '\r' || *c == '\t' ? " " : c, 1 });
	}
	if (errors->len > ERRMSG_MAX / 2)
		buf_consume(errors, errors->len - ERRMSG_MAX / 2);
}

void tool_exec(const struct runner *runner, const char *task_id, const char *command, int input_fd,
	       int output_fd)
{
	struct arena *a = runner->arena;
	struct attached s = { .runner = runner,
			      .begin = feed_task_command,
			      .take = take_command_output,
			      .input_fd = input_fd,
			      .output_fd = output_fd };
	const struct json *task =
		json_first(runner_ask(runner, "/containers/json?filters=%s",
				      docker_label_filter(a, LABEL_TASK_ID, task_id), 0));
	struct json_writer w;
	struct buf body;

	if (!task)
		job_fail(ERR_UNAVAILABLE, "its command needs a running task: start the service");
	buf_init(&body, DOCKER_BODY_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_printf(&w,
		    "'AttachStdin':true,'AttachStdout':true,'AttachStderr':true,"
		    "'Cmd':['sh','-c',%s,'sh','sh','-ec',%s,'sh',%s]",
		    input_fd < 0 ? GUARD_SCRIPT : "exec \"$@\"", PIPEFAIL_SCRIPT, command);
	json_close_object(&w);
	s.id = create_in_engine(
		runner, arena_printf(a, "/containers/%s/exec", json_text(a, task, "Id")), &body);
	follow_attached(&s, "/exec/%s/start", SLICE("{}"));
	for (int i = 0; i < EXIT_TRIES && s.status < 0 && !s.frames.left; i++) {
		const struct json *about = runner_ask(runner, "/exec/%s/json", s.id, 0);

		if (json_is_true(json_get(about, "Running")) ||
		    json_to_i64(json_get(about, "ExitCode"), &s.status) < 0)
			poll(NULL, 0, EXIT_PAUSE_MS);
	}
	if (s.status < 0)
		job_fail(ERR_IO, "its command was interrupted");
	const struct slice errors = slice_trim(buf_slice(&s.texts[LOGMUX_STDERR]));

	if (s.status)
		job_fail(ERR_IO, "its command has failed with status %jd%s%.*s", s.status,
			 errors.len ? ": " : "", SLICE_ARGS(errors));
	buf_done(&s.texts[LOGMUX_STDERR]);
}
