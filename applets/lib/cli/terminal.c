/* Implements struct cli for a process: the only place where commands make system calls. */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/author.h"
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/command_hints.h"
#include "applets/lib/cli/swarm_level.h"
#include "applets/lib/cli/terminal.h"
#include "applets/lib/cli/terminal_input.h"
#include "applets/lib/cli/terminal_program.h"
#include "applets/lib/cli/terminal_ssh.h"
#include "applets/lib/cli/terminal_stream.h"
#include "base/mem.h"
#include "http/url.h"
#include "io/api_client.h"
#include "io/clock.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"
#include "io/output.h"
#include "applets/lib/io/remote_client.h"
#include "applets/lib/model/level.h"

enum { SILENT_S = 3 };		/* without an answer, before the command says that it waits */
enum { ANSWER_BYTES_MAX = 1 << 30 };	/* 10,000 tasks of 100 KB */

static volatile sig_atomic_t interrupted;
static const struct applet *suggestions;

static void on_interrupt(int signal)
{
	(void)signal;
	interrupted = 1;
}

static void write_terminal(struct cli *cli, int to, struct slice text)
{
	const int stream = to & ~CLI_RAW;
	const int err = to & CLI_RAW ? output_write_raw(stream, text) : output_write(stream, text);

	/* The program reports that at its end: see output_done. */
	if (err < 0 && stream == CLI_OUT)
		cli->has_lost_output = 1;
}

struct world {
	struct api_client client;
	struct api_client other;	/* for requests during a stream */
	struct api_client unused;	/* the model for each further one */
	struct prefetch ahead;
	struct swarm_level level;
	struct terminal_ssh ssh;
	struct api_client_web web;
	struct web_trust trust;
	struct remote_client page;	/* for an address with https:// */
	int busy;	/* a stream is using it */
	int is_other_busy;
	pid_t user;	/* the process of the last request */
};

/* An upload's own requests get a connection each, because an import occupies both others. */
static int send_beside_stream(struct world *w, struct api_client_exchange *x, struct errmsg *msg)
{
	if (w->is_other_busy) {
		struct api_client once = w->unused;

		once.host = w->client.host;
		const int err = api_client_exchange(&once, x, msg);

		api_client_done(&once);
		return err;
	}
	w->other.host = w->client.host;
	w->is_other_busy = 1;
	const int err = api_client_exchange(&w->other, x, msg);

	w->is_other_busy = 0;
	return err;
}

/* Sends a request. Uses a second connection while a stream occupies the first one. */
static int send_api_request(struct world *w, struct api_client_exchange *x, struct errmsg *msg)
{
	const char *address;
	int err;

	if (terminal_ssh_wants(w->client.host)) {
		err = terminal_ssh_open(&w->ssh, w->client.host, &address, msg);
		if (err < 0)
			return err;
		api_client_init(&w->client, address);
	}
	/* A copy of the process must not use its parent's connections. */
	if (w->user && w->user != getpid()) {
		api_client_done(&w->other);
		w->busy = 1;
	}
	w->user = getpid();
	if (w->busy)
		return send_beside_stream(w, x, msg);
	w->busy = 1;
	err = api_client_exchange(&w->client, x, msg);
	w->busy = 0;
	return err;
}

static void on_slow_answer(int signal)
{
	static const char text[] = "waiting for the manager's answer\n";
	int before = errno;

	(void)signal;
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	errno = before;
}

/* On a terminal, says after a while that the command waits; seconds 0: the answer is there. */
static void expect_answer(const struct cli *cli, unsigned seconds)
{
	struct sigaction how = { .sa_handler = on_slow_answer };

	if (!cli->err_is_tty)
		return;
	sigaction(SIGALRM, &how, NULL);
	alarm(seconds);
}

/* The client's errors begin with its address, which for ssh is a socket of this process. */
static void name_users_address(const struct cli *cli, struct errmsg *msg)
{
	const char *address = ((const struct world *)cli->world)->client.host;
	struct errmsg said;

	if (!msg || address == cli->host || !slice_has_prefix(slice_of(msg->text), address))
		return;
	said = *msg;
	errmsg_set(msg, 0, "%s%s", cli->host, said.text + strlen(address));
}

static const char *header_of_level(struct arena *a)
{
	return arena_printf(a, AUTHOR_LEVEL_HEADER ": %d\r\n", LEVEL_OWN);
}

static struct slice headers_of_request(struct cli *cli, const struct cli_request *r,
				       struct arena *a)
{
	const struct slice claim = slice_head_utf8(slice_of(author_claim(cli)), AUTHOR_NAME_MAX);
	const char *user = cli_path(a, AUTHOR_HEADER ": %s\r\n", arena_str(a, claim));
	const char *registry = "";

	if (r->registry_config)
		registry = arena_printf(a, "X-Registry-Config: %s\r\n", r->registry_config);
	else if (r->registry_auth)
		registry = arena_printf(a, "X-Registry-Auth: %s\r\n", r->registry_auth);
	return slice_of(arena_printf(a, "%s%s%s", header_of_level(a), claim.len ? user : "",
				     registry));
}

static int exchange_request(struct cli *cli, const struct cli_request *r, struct arena *a,
			    struct cli_answer *answer, struct errmsg *msg)
{
	struct http_request request = {
		.method = slice_of(r->method ? r->method : "GET"),
		.target = slice_of(r->path),
		.content_type = slice_of(r->upload ? "application/x-tar" :
					 r->body.len ? "application/json" : ""),
		.is_chunked = r->upload != NULL,
		.headers = headers_of_request(cli, r, a),
		.body = r->body,
		.upgrade = slice_of(r->hijacks ? "tcp" : NULL),
	};
	struct buf body;
	struct api_client_exchange x = {
		.request = &request,
		.timeout_ms = r->piece ? 0 : r->timeout_ms ? r->timeout_ms : CLI_TIMEOUT_MS,
		.piece = r->piece, .upload = r->upload, .idle_ms = r->idle_ms,
		.context = r->context,
		.body = &body, .body_max = ANSWER_BYTES_MAX, .headers = r->headers,
	};
	int err;

	if (strpbrk(r->path, " \r\n"))
		return errmsg_set(msg, ERR_INVALID, "a name has a blank or a line break");
	if (prefetch_take(cli->ahead, r, a, answer))
		return 0;
	const struct prefetch_batch company = prefetch_next_batch(cli->ahead, r->path);

	x.followers = company.followers;
	x.is_parallel = company.is_parallel;
	if (x.followers)
		x.followers->headers = slice_of(header_of_level(a));
	buf_init(&body, ANSWER_BYTES_MAX);
	expect_answer(cli, r->piece ? 0 : SILENT_S);
	err = send_api_request(cli->world, &x, msg);
	expect_answer(cli, 0);
	if (err < 0)
		name_users_address(cli, msg);
	if (err == ERR_LIMIT)
		answer->status = x.status;
	if (err == 0) {
		answer->status = r->hijacks && x.status == 101 ? 200 : x.status;
		answer->body = arena_copy(a, buf_slice(&body));
	}
	buf_done(&body);
	return err;
}

static int exchange_if_level_fits(struct cli *cli, const struct cli_request *r, struct arena *a,
				  struct cli_answer *answer, struct errmsg *msg)
{
	return swarm_level_exchange(&((struct world *)cli->world)->level, cli, r, a, answer, msg);
}

/* Sends a request to the web page's port, with a deploy token. */
static int exchange_with_token(struct cli *cli, const struct cli_request *r, struct arena *a,
			       struct cli_answer *answer, struct errmsg *msg)
{
	struct slice token = slice_trim(slice_of(getenv("SWARMBOX_TOKEN")));
	int has_slash = cli->host[strlen(cli->host) - 1] == '/';
	const struct remote_request request = {
		.method = r->method ? r->method : "GET", .body = r->body,
		.url = arena_printf(a, "%s%s", cli->host, r->path + has_slash),
		.headers = arena_printf(a, "Authorization: Bearer %.*s\r\n", SLICE_ARGS(token)),
		.timeout_ms = r->timeout_ms ? r->timeout_ms : CLI_TIMEOUT_MS,
	};
	struct remote_answer got;

	if (!token.len || strspn(token.data, "0123456789abcdef") < token.len)
		return errmsg_set(msg, ERR_INVALID, "https:// needs $SWARMBOX_TOKEN, from "
				  "'swarmbox web token --stack STACK NAME'");
	if (remote_client_exchange(&((struct world *)cli->world)->page, &request, a, &got, msg) < 0)
		return ERR_IO;	/* the advice for other errors is about a local daemon */
	answer->status = got.status;
	answer->body = got.body;
	return 0;
}

static int send_hijacked(struct cli *cli, struct slice bytes)
{
	return api_client_send(&((struct world *)cli->world)->client, bytes);
}

static uint64_t now_ms(struct cli *cli)
{
	(void)cli;
	return clock_now_ms();
}

static int64_t wall_ns(struct cli *cli)
{
	(void)cli;
	return clock_wall_ns();
}

/* Makes Ctrl-C end the waiting instead of the program, which may still print a message. */
static void catch_interrupts(void)
{
	struct sigaction how = { .sa_handler = on_interrupt };

	sigaction(SIGINT, &how, NULL);
}

static int wait_ms(struct cli *cli, uint64_t ms)
{
	if (ms)
		prefetch_forget(cli->ahead);
	catch_interrupts();
	if (!interrupted)
		poll(NULL, 0, (int)ms);
	return interrupted;
}

static int read_whole(struct cli *cli, const char *path, size_t max, struct buf *out,
		      struct errmsg *msg)
{
	const int err = file_read(path, max, out, msg);

	(void)cli;
	if (err == ERR_NOT_FOUND && *path == '/' && host_root_find(path, NULL) == 0)
		(void)host_root_check(path, msg);	/* only improves the message */
	return err;
}

/* Reads one line byte by byte: the input after it belongs to other programs. */
static int read_line(struct buf *out, struct errmsg *msg)
{
	for (;;) {
		char byte;
		ssize_t n = read(STDIN_FILENO, &byte, 1);

		if (interrupted)
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return errmsg_set(msg, ERR_IO, "standard input: %s", strerror(errno));
		if (n == 0 || byte == '\n')
			return 0;
		buf_add_char(out, byte);
		if (out->failed)
			return errmsg_set(msg, ERR_LIMIT, "standard input: the line is too long");
	}
}

static int read_secret(struct cli *cli, const char *prompt, struct buf *out, struct errmsg *msg)
{
	struct termios shown, hidden;
	int err;

	prefetch_forget(cli->ahead);
	if (tcgetattr(STDIN_FILENO, &shown) < 0)
		return read_line(out, msg);
	catch_interrupts();
	hidden = shown;
	hidden.c_lflag &= ~(tcflag_t)ECHO;
	/* TCSAFLUSH discards earlier input, so set it before the prompt. */
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
	write_terminal(cli, CLI_ERR, slice_of(prompt));
	err = read_line(out, msg);
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
	write_terminal(cli, CLI_ERR, slice_of("\n"));
	return err;
}

static const char *get_environment(struct cli *cli, const char *name)
{
	(void)cli;
	return getenv(name);
}

static const char *current_folder(struct cli *cli)
{
	char path[PATH_MAX];

	return getcwd(path, sizeof(path)) ? arena_str(cli->arena, slice_of(path)) : "/";
}

static int print_and_free(struct buf *text)
{
	write_terminal(NULL, CLI_OUT, buf_slice(text));
	buf_done(text);
	return 0;
}

/* Prepares the connections. A TCP address gets TLS if there is a folder like docker's
 * $DOCKER_CERT_PATH; it may be NULL. */
static int prepare_clients(struct cli *cli, struct world *w, const char *folder, struct errmsg *msg)
{
	static const char *const names[] = { "ca", "cert", "key" };
	struct arena *a = cli->arena;
	struct http_address to;
	struct slice pem[3];
	int err = 0;

	api_client_init(&w->client, cli->host);
	remote_client_init(&w->page, a);
	if (slice_has_prefix(slice_of(cli->host), "https://"))
		cli->exchange = exchange_with_token;
	if (!folder || !*folder || cli->command->alone ||
	    http_address_parse(slice_of(cli->host), &to, NULL) < 0 || to.kind != HTTP_ADDRESS_TCP)
		return 0;
	for (int i = 0; i < 3; i++) {
		struct buf text;

		buf_init(&text, CLI_FILE_MAX);
		if (err == 0)
			err = file_read(arena_printf(a, "%s/%s.pem", folder, names[i]),
					CLI_FILE_MAX, &text, msg);
		pem[i] = arena_copy(a, buf_slice(&text));
		buf_wipe(&text);
	}
	web_trust_init(&w->trust, a);
	web_trust_add(&w->trust, pem[0]);
	w->web = (struct api_client_web){ .name = arena_str(a, to.host), .port = to.port,
					  .trust = &w->trust, .cert = pem[1], .key = pem[2] };
	api_client_init_web(&w->client, cli->host, &w->web);
	return err;
}

int cli_exchange_at(const struct cli *cli, const struct cli_endpoint *to,
		    const struct cli_request *r, struct cli_answer *answer, struct errmsg *msg)
{
	struct world world = { .busy = 0 };
	struct cli other = { .command = cli->command, .arena = cli->arena, .host = to->host,
			     .env = cli->env, .world = &world };
	int err = prepare_clients(&other, &world, to->certificates, msg);

	if (err == 0)	/* not other.exchange: a deploy token is only for its own address */
		err = exchange_request(&other, r, cli->arena, answer, msg);
	api_client_done(&world.client);
	terminal_ssh_close(&world.ssh);
	return err;
}

static const char *applet_title, *applet_typed;	/* see cli_name_applet */

void cli_name_applet(const char *title, const char *typed)
{
	applet_title = title;
	applet_typed = typed;
}

static int run_parsed(struct cli *cli, int argc, char **argv)
{
	struct option_result words;
	struct errmsg msg = { "" };
	struct world world = { .level.exchange = exchange_request };
	struct buf help;
	int status;

	if (option_parse(cli->command, cli->arena, argc, argv, &words, &msg) < 0)
		return cli_usage(cli, "%s%s", msg.text, command_hints_of_misuse(cli->path));
	if (words.help) {
		buf_init(&help, CLI_TEXT_MAX);
		option_help(cli->command, !applet_title ? cli->path :
			arena_printf(cli->arena, "%s %s", applet_title, cli->command->name), &help);
		return print_and_free(&help);
	}
	cli->options = words.values;
	cli->args = words.args;
	cli->arg_count = words.arg_count;
	cli->host = words.host ? words.host : getenv("SWARMBOX_HOST");
	if (!cli->host || !*cli->host)
		cli->host = CLI_HOST_DEFAULT;
	if (prepare_clients(cli, &world, getenv("SWARMBOX_CERT_PATH"), &msg) < 0)
		return cli_failed(cli, &msg);
	world.unused = world.other = world.client;
	cli->world = &world;
	prefetch_init(&world.ahead);
	cli->ahead = &world.ahead;
	status = cli->command->run(cli);
	prefetch_forget(cli->ahead);
	if (status == 0 && cli->warning)
		cli_printf(cli, CLI_ERR, "warning: %s\n", cli->warning);
	api_client_done(&world.client);
	api_client_done(&world.other);
	terminal_ssh_close(&world.ssh);
	return status;
}

static int run_command(const struct applet *applet, const struct command *command, void *edge,
		       int argc, char **argv)
{
	struct arena arena;
	struct cli cli = {
		.command = command, .arena = &arena, .edge = edge, .uid = getuid(),
		.out_is_tty = isatty(CLI_OUT), .err_is_tty = isatty(CLI_ERR),
		.exchange = exchange_if_level_fits, .write = write_terminal, .now_ms = now_ms,
			.wall_ns = wall_ns,
		.wait = wait_ms, .read_file = read_whole, .read_secret = read_secret,
		.env = get_environment, .folder = current_folder, .check_path = host_root_check,
		.window = terminal_input_window, .pass_input = terminal_input_pass,
		.send = send_hijacked,
		.ask = terminal_input_ask,
		.read_key = terminal_input_key, .stream = &terminal_stream,
		.ask_program = terminal_program_ask,
	};
	int status;

	mem_recycle();
	arena_init(&arena);
	cli.path = arena_printf(&arena, "swarmbox %s%s%s", applet->name, *command->name ? " " : "",
		command->name);
	if (applet_typed)
		cli.typed = arena_printf(&arena, "%s %s", applet_typed, command->name);
	status = run_parsed(&cli, argc, argv);
	arena_done(&arena);
	return status;
}

static int help_of(const struct applet *applet)
{
	char path[128];
	struct buf help;

	snprintf(path, sizeof(path), "swarmbox %s", applet->name);
	buf_init(&help, CLI_TEXT_MAX);
	applet_help(applet, applet_title ? applet_title : path, &help);
	return print_and_free(&help);
}

static int has_front_options;

void cli_note_front_options(void)
{
	has_front_options = 1;
}

static int refuse_command(const struct applet *applet, const char *name)
{
	struct buf meant;

	buf_init(&meant, CLI_TEXT_MAX);
	/* Under its own name an applet may be installed without the others. */
	if (suggestions && (!applet_title || strncmp(applet_title, "swarmbox ", 9) == 0))
		applet_suggest(suggestions, applet->name, name, &meant);
	output_printf(OUTPUT_ERR, "swarmbox: %s: there is no command \"%s\": ", applet->name, name);
	if (meant.len)
		output_printf(OUTPUT_ERR, "did you mean %s%s\n", buf_str(&meant),
			      has_front_options ? APPLET_SAME_OPTIONS : "");
	else if (applet_typed)
		output_printf(OUTPUT_ERR, "see '%s --help'\n", applet_typed);
	else
		output_printf(OUTPUT_ERR, "see 'swarmbox %s --help'\n", applet->name);
	buf_done(&meant);
	return CLI_USAGE;
}

void cli_suggest_from(const struct applet *table)
{
	suggestions = table;
}

int cli_main(const struct applet *applet, int argc, char **argv)
{
	return cli_main_edge(applet, NULL, argc, argv);
}

int cli_main_edge(const struct applet *applet, void *edge, int argc, char **argv)
{
	const struct command *command;

	if (applet_is_single(applet))
		return run_command(applet, applet->commands, edge, argc, argv);
	while (argc > 2 && (strcmp(argv[1], "-H") == 0 || strcmp(argv[1], "--host") == 0)) {
		setenv("SWARMBOX_HOST", argv[2], 1);
		cli_note_front_options();
		argc -= 2;
		argv += 2;
	}
	if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
		help_of(applet);
		return argc < 2 ? CLI_USAGE : 0;
	}
	command = applet_command(applet, argv[1]);
	if (command)
		return run_command(applet, command, edge, argc - 1, argv + 1);
	return refuse_command(applet, argv[1]);
}
