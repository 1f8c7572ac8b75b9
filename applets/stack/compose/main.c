/* Implements struct compose_edge, the I/O of `swarmbox compose`. It also parses the options before
 * the command separately, because -f means a file there, and --follow after `logs`. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/terminal.h"
#include "applets/lib/cli/terminal_context.h"
#include "applets/lib/cli/terminal_ssh.h"
#include "applets/lib/cli/terminal_stream.h"
#include "applets/stack/compose/completion.h"
#include "applets/lib/flags/ports.h"
#include "base/timefmt.h"
#include "io/dir.h"
#include "io/file.h"
#include "io/output.h"
#include "io/sock.h"
#include "io/spawn.h"

static pid_t child, guard;
static int child_output = -1, guard_input = -1, is_plugin;

static int fail_with_errno(const char *path, struct errmsg *msg)
{
	return errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
}

static enum tar_kind kind_of_mode(mode_t mode)
{
	if (S_ISREG(mode))
		return TAR_FILE;
	if (S_ISDIR(mode))
		return TAR_FOLDER;
	return S_ISLNK(mode) ? TAR_SYMLINK : TAR_FIFO;
}

static int look_at_path(struct arena *a, const char *path, int follows, struct tar_entry *out,
			struct errmsg *msg)
{
	char target[FILE_PATH_MAX];
	struct stat s;
	ssize_t n = 0;

	if ((follows ? stat(path, &s) : lstat(path, &s)) < 0)
		return fail_with_errno(path, msg);
	if (S_ISLNK(s.st_mode))
		n = readlink(path, target, sizeof(target));
	if (n < 0)
		return fail_with_errno(path, msg);
	*out = (struct tar_entry){
		.kind = kind_of_mode(s.st_mode),
		.link = arena_copy(a, (struct slice){ target, (size_t)n }),
		.mode = s.st_mode & 07777,
		.uid = s.st_uid,
		.gid = s.st_gid,
		.size = S_ISREG(s.st_mode) ? (uint64_t)s.st_size : 0,
		.mtime_s = s.st_mtime,
	};
	return 0;
}

static int identify_path(const char *path, struct compose_inode *out, struct errmsg *msg)
{
	struct stat s;

	if (lstat(path, &s) < 0)
		return fail_with_errno(path, msg);
	*out = (struct compose_inode){
		.device = s.st_dev,
		.number = s.st_ino,
		.has_other_names = s.st_nlink > 1,
		.is_pipe = S_ISFIFO(s.st_mode),
		.is_folder = S_ISDIR(s.st_mode),
		.changed_ns = s.st_ctim.tv_sec * SECOND_NS + s.st_ctim.tv_nsec,
	};
	if (out->is_folder) {
		out->born_ns = (int64_t)dir_birth(path);
		out->subvolume = dir_subvolume(path);
	}
	return 0;
}

static int make_bind_folder(const char *path, struct errmsg *msg)
{
	return file_mkdirs(path, 0755, msg);
}

static const char *const *environment_with(struct arena *a, const struct strings *more)
{
	const char **all;
	size_t n = 0;

	while (environ[n])
		n++;
	all = arena_array(a, n + more->count + 1, sizeof(*all));
	memcpy((void *)all, (const void *)environ, n * sizeof(*all));
	for (uint32_t i = 0; i < more->count; i++)
		all[n + i] = more->items[i];
	return all;
}

/* Returns a descriptor that reads the text, or -1. */
static int open_text_input(struct slice text)
{
	int fd = memfd_create("input", MFD_CLOEXEC);

	if (fd >= 0 && text.len && pwrite(fd, text.data, text.len, 0) != (ssize_t)text.len) {
		close(fd);
		return -1;
	}
	return fd;
}

static int start_helper_program(struct arena *a, const struct compose_program *p,
				struct errmsg *msg)
{
	int input = open_text_input(p->input), ends[2];

	if (input < 0)
		return fail_with_errno(p->argv[0], msg);
	if (pipe2(ends, O_CLOEXEC) < 0) {
		close(input);
		return fail_with_errno(p->argv[0], msg);
	}
	const int shown[] = { input, SPAWN_OURS, ends[1] };
	const int usual[] = { input, p->is_read ? ends[1] : STDERR_FILENO,
			      p->is_silent ? SPAWN_NULL : SPAWN_OURS };

	child = spawn_start(
		&(struct spawn_program){
			.argv = p->argv,
			.environment = environment_with(a, &p->variables),
			.streams = p->is_shown ? shown : usual,
			.default_signal = SIGPIPE,
		},
		msg);
	close(input);
	close(ends[1]);
	child_output = ends[0];
	if (child < 0)
		close(child_output);
	return child < 0 ? child : 0;
}

static int read_helper_program(struct buf *out)
{
	char bytes[CLI_INPUT_MAX];
	ssize_t n = read(child_output, bytes, sizeof(bytes));

	if (n > 0)
		buf_add(out, bytes, (size_t)n);
	return n > 0 || (n < 0 && errno == EINTR);
}

static int finish_helper_program(struct cli *cli)
{
	int status = 1;

	prefetch_forget(cli->ahead);
	close(child_output);
	while (waitpid(child, &status, 0) < 0 && errno == EINTR)
		;
	return status == 0;
}

static void exit_as_interrupted(int number)
{
	_exit(128 + number);
}

/* Lets Ctrl-C end the process. As docker's plug-in, it exits from a handler instead, because docker
 * reports status 255 if a signal kills its plug-in. */
static void end_at_interrupt(void)
{
	signal(SIGINT, is_plugin ? exit_as_interrupted : SIG_DFL);
}

static int pause_after_interrupt(struct cli *cli, uint64_t ms)
{
	prefetch_forget(cli->ahead);
	end_at_interrupt();
	poll(NULL, 0, (int)ms);
	return 0;
}

static bool is_host_port_busy(const struct port_config *port)
{
	struct errmsg ignored = { "" };
	struct ip address;
	int fd;

	if (ip_parse(slice_of(ports_limit(port) ? ports_limit(port) : "0.0.0.0"), &address) < 0)
		return false;
	fd = sock_bind_ahead(address, (uint16_t)port->published_port,
			     port->protocol == PROTOCOL_TCP, &ignored);
	if (fd >= 0)
		close(fd);
	return fd == ERR_IN_USE;
}

/* The signals that are forwarded to the guard process. It reads their numbers from a pipe, which is
 * closed when this process ends. */
static const int passed_signals[] = { SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2 };
enum { PASSED_SIGNALS = sizeof(passed_signals) / sizeof(*passed_signals) };
/* The signal handlers from before signals were forwarded to the guard process (`guard` of struct
 * compose_edge). They are restored when the guard ends, because the command may continue, as in a
 * chain of jobs. */
static struct sigaction own_handlers[PASSED_SIGNALS];
static bool passes_signals;

static int set_process_guard(void (*take)(void *context, int signal), void *context,
			     struct errmsg *msg)
{
	struct terminal_ssh ssh = { .pid = 0 };
	unsigned char number;
	int ends[2];

	if (!take) {
		for (size_t i = 0; i < PASSED_SIGNALS && passes_signals; i++)
			sigaction(passed_signals[i], &own_handlers[i], NULL);
		passes_signals = false;
	}
	if (guard > 0) {
		kill(guard, SIGKILL);
		waitpid(guard, NULL, 0);
		close(guard_input);
		guard = 0;
	}
	if (!take)
		return 0;
	if (pipe2(ends, O_CLOEXEC) < 0)
		return fail_with_errno("pipe", msg);
	guard = spawn_fork(&(struct spawn_copy){ .has_own_session = true }, msg);
	close(ends[guard ? 0 : 1]);
	guard_input = ends[1];
	if (guard)
		return guard < 0 ? guard : 0;
	signal(SIGTERM, SIG_IGN);
	while (read(ends[0], &number, 1) == 1)
		take(context, number);
	signal(SIGTERM, SIG_DFL); /* ssh inherits this setting */
	terminal_ssh_renew(&ssh);
	take(context, 0);
	terminal_ssh_close(&ssh);
	_exit(0);
}

static void on_passed_signal(int number)
{
	static volatile sig_atomic_t interrupts;
	int before = errno;

	(void)!write(guard_input, &(unsigned char){ (unsigned char)number }, 1);
	interrupts += number == SIGINT;
	if (interrupts == 2)
		end_at_interrupt();
	errno = before;
}

static void pass_signals_to_guard(void)
{
	const struct sigaction how = { .sa_handler = on_passed_signal, .sa_flags = SA_RESTART };

	for (size_t i = 0; i < PASSED_SIGNALS && !passes_signals; i++)
		sigaction(passed_signals[i], &how, &own_handlers[i]);
	passes_signals = true;
}

static void return_to_terminal(void)
{
	const int fd = open("/dev/tty", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	dup2(fd, STDIN_FILENO);
	close(fd);
}

static const char *make_scratch_folder(struct arena *a, struct errmsg *msg)
{
	const char *above = getenv("TMPDIR");
	char *path = arena_printf(a, "%s/swarmbox-XXXXXX", above && *above == '/' ? above : "/tmp");

	if (mkdtemp(path))
		return path;
	fail_with_errno(path, msg);
	return NULL;
}

static void remove_scratch_folder(const char *path)
{
	if (dir_remove(path) < 0)
		output_printf(OUTPUT_ERR, "warning: cannot remove %s: %s\n", path, strerror(errno));
}

static void print_compose_help(const struct applet *applet)
{
	struct buf commands, options;
	const char *list;

	buf_init(&commands, CLI_TEXT_MAX);
	buf_init(&options, CLI_TEXT_MAX);
	applet_help(applet, "swarmbox compose", &commands);
	option_help(&compose_front, "swarmbox compose", &options);
	list = strstr(buf_str(&options), ":\n");
	output_printf(OUTPUT_OUT, "%s\n%s%s", buf_str(&commands), compose_front.summary,
		      list ? list : "\n");
	buf_done(&commands);
	buf_done(&options);
}

/* Compose's other commands, and what does their work here. */
static const struct {
	const char *name, *advice;
} other_commands[] = {
	{ "bridge", "it makes files for Kubernetes: use Docker's Compose for that" },
	{ "commit", "use 'docker commit' on the task's node" },
	{ "publish", "it needs no swarm: use Docker's Compose for that" },
	{ "watch", "run 'swarmbox compose up -d --build' after a change" },
};

static const char *find_command_advice(const char *name)
{
	for (size_t i = 0; i < sizeof(other_commands) / sizeof(*other_commands); i++)
		if (strcmp(other_commands[i].name, name) == 0)
			return other_commands[i].advice;
	return NULL;
}

static const struct option *find_typed_option(const struct option *rows, const char *word)
{
	struct slice rest = slice_of(word), name = slice_cut(&rest, '=');

	for (const struct option *o = rows; o->name && word[0] == '-' && word[1]; o++)
		if (word[1] == '-' ? slice_is((struct slice){ word + 2, name.len - 2 }, o->name) :
				     word[1] == o->letter)
			return o;
	return NULL;
}

/* Returns a global option, such as --file, that the user has put after the command instead of
 * before it; or NULL. */
static const struct option *find_late_option(const struct applet *applet,
					     const struct option_result *words)
{
	const struct command *command = applet_command(applet, words->args[0]);

	for (int i = 1; command && !command->options_first && i < words->arg_count; i++) {
		const struct option *o = find_typed_option(compose_front.options, words->args[i]);

		if (o && !find_typed_option(command->options, words->args[i]))
			return o;
	}
	return NULL;
}

/* Returns the index of --dry-run among a command's words, or 0. After the service of `exec` or
 * `run`, the words are the user's. */
static int find_late_dry_run(const struct command *command, const struct option_result *words)
{
	for (int i = 1; command && i < words->arg_count; i++) {
		const char *word = words->args[i];
		const struct option *o =
			command->options ? find_typed_option(command->options, word) : NULL;

		if (strcmp(word, "--dry-run") == 0)
			return i;
		if (strcmp(word, "--") == 0 || (command->options_first && *word != '-'))
			break;
		i += o && o->kind != OPTION_FLAG &&
		     (word[1] == '-' ? !strchr(word, '=') : !word[2]);
	}
	return 0;
}

/* Parses the options before the command. Compose also accepts --dry-run after the command, so it is
 * moved to the front first. */
static int parse_front_options(const struct applet *applet, struct arena *a, int argc, char **argv,
			       struct option_result *words, struct errmsg *msg)
{
	int err = option_parse(&compose_front, a, argc, argv, words, msg);
	int late = err < 0 || !words->arg_count ?
			   0 :
			   find_late_dry_run(applet_command(applet, words->args[0]), words);

	if (!late)
		return err;
	char **first = argv + argc - words->arg_count, *option = first[late];

	memmove((void *)(first + 1), (const void *)first, (size_t)late * sizeof(*first));
	*first = option;
	return option_parse(&compose_front, a, argc, argv, words, msg);
}

static const char *ask_docker_context(struct cli *cli, const char *name,
				      const struct cli_request *r, struct cli_answer *answer)
{
	struct errmsg ignored = { "" };
	struct cli_endpoint to;

	if (terminal_context_find(cli->arena, name, &to, &ignored) < 0)
		return "";
	if (!*to.host)
		to.host = CLI_HOST_DEFAULT;
	(void)cli_exchange_at(cli, &to, r, answer, &ignored); /* the caller checks the status */
	return to.host;
}

int compose_main_complete(char **words, int count, struct buf *out)
{
	static const struct command commands[] = {
		{ .name = "", .arguments = "", .run = completion_list, .alone = 1 },
		{ .name = NULL },
	};
	struct completion c = { { .look = look_at_path }, words, count, out, 0 };

	(void)cli_main_edge(&(struct applet){ .name = "compose", .commands = commands }, &c, 1,
			    words);
	return c.takes_file;
}

int compose_main(struct compose_offsite offsite, const char *overriding, int argc, char **argv)
{
	static const struct applet applet = {
		.name = "compose",
		.summary = "Run a Compose project on the swarm",
		.commands = compose_commands,
	};
	struct compose_edge edge = {
		.is_stand_in = strstr(program_invocation_short_name, "docker-compose") != NULL,
		.environment = (const char *const *)environ,
		.ask_context = ask_docker_context,
		.look = look_at_path,
		.identify = identify_path,
		.list = dir_list,
		.resolve = file_resolve,
		.make_folder = make_bind_folder,
		.start = start_helper_program,
		.read = read_helper_program,
		.finish = finish_helper_program,
		.pause = pause_after_interrupt,
		.is_port_busy = is_host_port_busy,
		.extract = &extract_to_disk,
		.archive = &terminal_stream_second,
		.return_to_terminal = return_to_terminal,
		.make_scratch = make_scratch_folder,
		.remove_scratch = remove_scratch_folder,
		.offsite = offsite,
		.guard = set_process_guard,
		.pass_signals = pass_signals_to_guard,
	};
	struct option_result words;
	struct errmsg msg = { "" };
	struct arena a;
	int status = CLI_USAGE;

	is_plugin = getenv("DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND") != NULL;
	if (is_plugin)
		end_at_interrupt();
	arena_init(&a);
	if (argc == 2 && (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-v") == 0))
		argv[1] = arena_str(&a, SLICE("version"));
	if (parse_front_options(&applet, &a, argc, argv, &words, &msg) < 0) {
		output_printf(OUTPUT_ERR, "swarmbox: compose: %s: see 'swarmbox compose --help'\n",
			      msg.text);
	} else if (!words.arg_count) {
		print_compose_help(&applet);
		status = words.help ? 0 : CLI_USAGE;
	} else if (find_command_advice(words.args[0])) {
		output_printf(OUTPUT_ERR, "swarmbox: compose: there is no command \"%s\": %s\n",
			      words.args[0], find_command_advice(words.args[0]));
	} else if (find_late_option(&applet, &words)) {
		const char *name = find_late_option(&applet, &words)->name;

		output_printf(OUTPUT_ERR,
			      "swarmbox: compose: --%s must come before the command: 'swarmbox "
			      "compose --%s ... %s'\n",
			      name, name, words.args[0]);
	} else {
		if (words.host)
			setenv("SWARMBOX_HOST", words.host, 1);
		else
			edge.overriding = overriding;
		edge.globals = *(const struct compose_globals *)words.values;
		if (argc > words.arg_count + 1)
			cli_note_front_options();
		/* The command and its arguments are the last words of argv. */
		status = cli_main_edge(&applet, &edge, words.arg_count + 1,
				       argv + argc - words.arg_count - 1);
	}
	arena_done(&a);
	return status;
}
