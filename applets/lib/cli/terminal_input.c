/* A child process reads the input, so that input and output never wait for each other. The parent
 * restores the terminal, also when a signal ends it. */
#include "applets/lib/cli/terminal_input.h"
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>
#include "applets/lib/cli/prefetch.h"
#include "io/spawn.h"

/* xterm's second screen, without a cursor and without wrapping lines. */
#define SCREEN_ON "\033[?1049h\033[?25l\033[?7l"
#define SCREEN_OFF "\033[?7h\033[?25h\033[?1049l"

enum { SEQUENCE_MS = 30 };	/* between the bytes that one key sends */
enum { ANSWER_MS = 30000, ANSWER_MAX = 16 };

static struct termios cooked;
static int is_raw, has_screen;
static pid_t reader;

int terminal_input_window(struct cli *cli, uint64_t *height, uint64_t *width)
{
	struct winsize size;

	(void)cli;
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) < 0)
		return 0;
	*height = size.ws_row;
	*width = size.ws_col;
	return 1;
}

/* number: the signal that ends the process, or 0. */
static void restore_terminal(int number)
{
	if (is_raw)
		tcsetattr(STDIN_FILENO, TCSANOW, &cooked);
	if (has_screen)
		(void)!write(STDOUT_FILENO, SCREEN_OFF, sizeof(SCREEN_OFF) - 1);
	is_raw = has_screen = 0;
	if (number) {
		signal(number, SIG_DFL);
		raise(number);
	}
}

static void make_terminal_raw(void)
{
	static const int signals[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM };
	struct termios raw = cooked;

	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++)
		signal(signals[i], restore_terminal);
	is_raw = 1;
	cfmakeraw(&raw);
	tcsetattr(STDIN_FILENO, TCSANOW, &raw);
}

static void read_input(const struct cli_input *input, pid_t parent)
{
	struct pollfd fds[2] = { { input->reads ? STDIN_FILENO : -1, POLLIN, 0 },
				 { -1, POLLIN, 0 } };
	char bytes[CLI_INPUT_MAX];
	sigset_t resize;

	sigemptyset(&resize);
	sigaddset(&resize, SIGWINCH);
	sigprocmask(SIG_BLOCK, &resize, NULL);
	fds[1].fd = signalfd(-1, &resize, 0);
	while (poll(fds, 2, -1) > 0) {
		int resized = fds[1].revents != 0;
		ssize_t n = read(fds[resized].fd, bytes, sizeof(bytes));
		struct slice got = { bytes, resized || n < 0 ? 0 : (size_t)n };
		int taken = input->take(input->context, got, n <= 0);

		if (taken < 0)
			kill(parent, SIGTERM);
		if (taken || n <= 0)
			return;
	}
}

int terminal_input_pass(struct cli *cli, const struct cli_input *input, struct errmsg *msg)
{
	pid_t parent = getpid();

	(void)cli;
	if (reader > 0) {
		kill(reader, SIGKILL);
		waitpid(reader, NULL, 0);
	}
	reader = 0;
	restore_terminal(0);
	if (!input)
		return 0;
	if (input->reads && input->is_raw && tcgetattr(STDIN_FILENO, &cooked) == 0)
		make_terminal_raw();
	reader = spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, msg);
	if (reader)
		return reader < 0 ? ERR_IO : 0;
	read_input(input, parent);
	_exit(0);
}

static int read_key_byte(uint64_t ms)
{
	unsigned char byte;

	if (poll(&(struct pollfd){ STDIN_FILENO, POLLIN, 0 }, 1, (int)ms) <= 0)
		return 0;
	return read(STDIN_FILENO, &byte, 1) == 1 && byte != cooked.c_cc[VINTR] ? byte : -1;
}

int terminal_input_key(struct cli *cli, uint64_t ms)
{
	static const char finals[] = "ABCD56";	/* in the order of enum cli_key */
	const char *found;
	int key;

	if (!has_screen && tcgetattr(STDIN_FILENO, &cooked) == 0) {
		make_terminal_raw();
		has_screen = 1;
		cli->write(cli, CLI_OUT | CLI_RAW, SLICE(SCREEN_ON));
	}
	key = read_key_byte(ms);
	if (key != '\033' || read_key_byte(SEQUENCE_MS) <= 0)
		return key;
	key = read_key_byte(SEQUENCE_MS);
	found = memchr(finals, key, sizeof(finals) - 1);
	while (key >= '0' && key <= ';')
		key = read_key_byte(SEQUENCE_MS);
	return found ? CLI_KEY_UP + (int)(found - finals) : 0;
}

/* A read would stop a job in the background. */
static int has_user_at_terminal(const struct cli *cli)
{
	return cli->err_is_tty && tcgetpgrp(STDIN_FILENO) == getpgrp();
}

/* Reads byte by byte: the input after the line belongs to other programs. */
int terminal_input_ask(struct cli *cli, const char *question, enum cli_answerer from)
{
	const int patience_ms = from == CLI_TERMINAL_ONLY ? ANSWER_MS : -1;
	char line[ANSWER_MAX], byte = 0;
	size_t n = 0;

	if (from == CLI_TERMINAL_ONLY && !has_user_at_terminal(cli))
		return 0;
	prefetch_forget(cli->ahead);
	cli_printf(cli, CLI_ERR, "%s [y/N] ", question);
	while (poll(&(struct pollfd){ STDIN_FILENO, POLLIN, 0 }, 1, patience_ms) > 0 &&
	       read(STDIN_FILENO, &byte, 1) == 1 && byte != '\n')
		if (n < sizeof(line))
			line[n++] = byte;
	if (byte != '\n' || !isatty(STDIN_FILENO))
		cli_printf(cli, CLI_ERR, "\n");
	const struct slice answer = slice_trim_pasted((struct slice){ line, n });

	return slice_is_nocase(answer, "y") || slice_is_nocase(answer, "yes");
}
