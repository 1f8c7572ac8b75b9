/*
 * Runs the real commands of applets/ on a simulated host: their requests go to its manager, and
 * time passes only while they wait. Implements the command part of scenario.h.
 *
 *	host1$ swarmbox service create --name web app1
 *	host1$ up shop_web --needs host	a project's service (projects.h)
 *	host2$ PUT /v1/kv/color red	a single request
 *	host2$ PUT /v1/kv/color red &	does not wait: the answer is an event, "[1] 200 true"
 *	host2$ 50 times GET /nodes	several at once
 *	host1$ swarmbox node demote host2 ^C	as soon as the command waits, its user stops it
 *	laptop$ swarmbox compose up -d	in a folder with files (compose/computers.h)
 */
#include <stdio.h>
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/applet.h"
#include "applets/lib/model/version.h"
#include "applets/lib/cli/cli.h"
#include "applets/stack/compose/compose.h"
#include "applets/swarm/network/network.h"
#include "applets/swarm/node/node.h"
#include "applets/backup/offsite/commands.h"
#include "applets/secret/secret.h"
#include "applets/swarm/service/service.h"
#include "applets/stack/deploy/commands.h"
#include "applets/swarm/swarm/swarm.h"
#include "applets/swarm/commands.h"
#include "applets/swarm/volume/volume.h"
#include "applets/swarm/health/commands.h"
#include "applets/web/web.h"
#include "base/mem.h"
#include "bucket.h"
#include "compose/computers.h"
#include "compose/socket.h"
#include "projects.h"
#include "scenario.h"

enum { ANSWER_MAX = 64 << 20, LOOK_US = 1 * MS, REPEAT_MAX = 10000, LOG_HEAD = 8 };

/* Those of applets/box/applets.c that are no daemons. */
static const struct applet commands[] = {
	{ .name = "compose", .commands = compose_commands },
	{ .name = "config", .commands = config_commands },
	{ .name = "demote", .commands = node_demote_commands },
	{ .name = "audit", .commands = audit_commands },
	{ .name = "health", .commands = health_commands },
	{ .name = "web", .commands = web_commands },
	{ .name = "image", .commands = image_commands },
	{ .name = "info", .commands = swarm_info_commands },
	{ .name = "leave", .commands = swarm_leave_commands },
	{ .name = "network", .commands = network_commands },
	{ .name = "node", .commands = node_commands },
	{ .name = "promote", .commands = node_promote_commands },
	{ .name = "secret", .commands = secret_commands },
	{ .name = "service", .commands = service_commands },
	{ .name = "stack", .commands = stack_commands },
	{ .name = "swarm", .commands = swarm_commands },
	{ .name = "upgrade", .commands = upgrade_commands },
	{ .name = "offsite", .commands = offsite_commands },
	{ .name = "volume", .commands = volume_commands },
	{ .name = NULL },
};

/* What a command's functions get. */
struct shell {
	struct scenario *s;
	struct host *host;
	int is_stopped;		/* ^C */
	struct computer *computer;	/* NULL: the command sees no files */
	uint64_t requests_left;	/* until the link is lost; 0: it never is */
	int is_cut, is_killed;	/* the second: from then on, the command has no effect at all */
};

static int read_no_stack(struct cli *cli, const char *query, const char *name,
			 struct offsite_stack *out, struct errmsg *msg)
{
	(void)cli, (void)query, (void)name, (void)out;
	return errmsg_set(msg, ERR_UNSUPPORTED, "the simulator's commands read no saved state");
}

static struct offsite_edge offsite_edge = { .read_stack = read_no_stack };

static void *open_offsite_edge(void)
{
	return &offsite_edge;
}

/* What a command has left with edge->guard; `take` may be NULL. */
static struct {
	void (*take)(void *context, int signal);
	void *context;
} guard;

/* ---- requests ---- */

static struct scenario_call *send_step_call(struct shell *shell, const char *method,
					    const char *path, struct slice body, uint64_t count)
{
	struct scenario *s = shell->s;
	struct scenario_call *call = mem_new(sizeof(*call));
	struct event ev = { .kind = EVENT_REQUEST,
			    .request = { .method = slice_of(method), .target = slice_of(path),
					 .body = body, .type = SLICE("application/json") } };

	*call = (struct scenario_call){ .next = s->calls, .host = shell->host, .count = count,
					.first = s->last_request + 1, .open = count };
	call->statuses = mem_new(count * sizeof(*call->statuses));
	buf_init(&call->body, ANSWER_MAX);
	s->calls = call;
	s->last_request += count;
	if (strncmp(path, "/swarm/leave", 12) == 0)
		shell->host->leaving = 1;	/* then its process may end */
	for (uint64_t i = 0; i < count; i++) {
		ev.request.id = call->first + i;
		host_deliver(shell->host, 0,
			     worker_serves(ev.request.method, ev.request.target) ? WORKER : MANAGER,
			     &ev);
	}
	return call;
}

static void end_call(struct scenario *s, struct scenario_call *call)
{
	struct scenario_call **link = &s->calls;

	while (*link != call)
		link = &(*link)->next;
	*link = call->next;
	mem_free(call->statuses);
	buf_done(&call->body);
	mem_free(call);
}

void scenario_calls_done(struct scenario *s)
{
	while (s->calls)
		end_call(s, s->calls);
}

void scenario_give_up(struct scenario *s, int number)
{
	struct scenario_call *call = s->calls;
	struct event gone = { .kind = EVENT_REQUEST_GONE };

	while (call && call->number != number)
		call = call->next;
	if (!call) {
		errmsg_set(&s->error, 0, "request %d is not open", number);
		return;
	}
	for (uint64_t i = 0; i < call->count; i++) {
		gone.request_gone.id = call->first + i;
		host_deliver(call->host, 0, MANAGER, &gone);
	}
	end_call(s, call);
}

/* Returns the answer's first line; of a log, that of the first frame (docker/logmux.h). */
static const char *first_text(struct scenario *s, struct scenario_call *call)
{
	const char *text = buf_str(&call->body);

	if (call->body.len > LOG_HEAD && text[0] == 1)
		text += LOG_HEAD;
	return scenario_readable(s, arena_printf(&s->arena, "%.*s", (int)strcspn(text, "\r\n"),
						 text));
}

/* Writes "200 true", or for several requests "200 (90 times), no answer (10 times)". */
static void print_answer(struct scenario *s, struct scenario_call *call, struct buf *out)
{
	const char *text = first_text(s, call), *comma = "";

	for (int status = 0; status < 600; status++) {
		uint64_t n = 0;

		for (uint64_t i = 0; i < call->count; i++)
			n += call->statuses[i] == status;
		if (!n)
			continue;
		buf_add_str(out, comma);
		comma = ", ";
		if (status)
			buf_printf(out, "%d", status);
		else
			buf_add_str(out, "no answer");
		if (call->count > 1)
			buf_printf(out, " (%llu times)", (unsigned long long)n);
		else if (*text)
			buf_printf(out, " %s", text);
	}
}

static void request_ended(struct scenario *s, struct scenario_call *call)
{
	struct buf text;

	if (--call->open || !call->number)
		return;
	buf_init(&text, ANSWER_MAX);
	print_answer(s, call, &text);
	scenario_event(s->sim, "[%d] %s", call->number, buf_str(&text));
	buf_done(&text);
	end_call(s, call);
}

void scenario_answered(struct host *host, uint64_t id, int status, struct slice body, int more)
{
	struct scenario *s = host->sim->scenario;
	struct event sent = { .kind = EVENT_REQUEST_SENT, .request_sent = { id } };
	struct scenario_call *call = s->calls;

	while (call && (id < call->first || id >= call->first + call->count))
		call = call->next;
	if (!call)
		return;
	if (status)
		call->statuses[id - call->first] = status;
	if (call->count == 1)
		buf_add_slice(&call->body, body);
	if (more)
		host_deliver(host, 0, MANAGER, &sent);
	else
		request_ended(s, call);
}

void scenario_lost(struct host *host)
{
	struct scenario *s = host->sim->scenario;
	struct scenario_call *next;

	for (struct scenario_call *call = s->calls; call; call = next) {
		next = call->next;
		if (call->host != host || !call->open)
			continue;
		call->open = 1;
		request_ended(s, call);
	}
}

static void wait_for_answer(struct scenario *s, const struct scenario_call *call)
{
	uint64_t begin = s->sim->now_us;

	while (call->open && !s->sim->failed && s->sim->now_us < begin + CLI_TIMEOUT_MS * MS)
		sim_pass(s->sim, LOOK_US);
}

/* words: [COUNT times] METHOD PATH [BODY] [&] */
static void send_words(struct shell *shell, char **words, int count)
{
	int background = strcmp(words[count - 1], "&") == 0;
	struct scenario_call *call;
	uint64_t times = 1;

	count -= background;
	if (count > 3 && strcmp(words[1], "times") == 0) {
		(void)slice_to_u64(slice_of(words[0]), REPEAT_MAX, &times);
		words += 2;
		count -= 2;
	}
	call = send_step_call(shell, words[0], words[1], slice_of(count > 2 ? words[2] : ""),
			      times);
	if (background) {
		call->number = ++shell->s->backgrounds;
		return;
	}
	wait_for_answer(shell->s, call);
	print_answer(shell->s, call, &shell->s->output);
	buf_add_char(&shell->s->output, '\n');
	end_call(shell->s, call);
}

const char *scenario_ask(struct scenario *s, struct host *host, const char *method,
			 const char *path, const char *body, int *status)
{
	struct shell shell = { .s = s, .host = host };
	struct scenario_call *call = send_step_call(&shell, method, path, slice_of(body), 1);
	const char *answer;

	wait_for_answer(s, call);
	*status = call->statuses[0];
	answer = arena_str(&s->arena, buf_slice(&call->body));
	end_call(s, call);
	return answer;
}

void scenario_send(struct scenario *s, struct host *host, const char *method, const char *path,
		   const char *body)
{
	struct shell shell = { .s = s, .host = host };

	send_step_call(&shell, method, path, slice_of(body), 1)->number = ++s->backgrounds;
}

void scenario_say(struct host *to, uint64_t raft_id, const struct peer_message *m)
{
	struct buf b;

	buf_init(&b, ANSWER_MAX);
	peer_message_build(&b, m);
	host_hears(to, raft_id, buf_slice(&b));
	buf_done(&b);
	sim_pass(to->sim, LOOK_US);
}

/* ---- commands ---- */

/* Returns 1 if the client wants no more. */
static int pass_answer_on(struct scenario_call *call, const struct cli_request *r, struct arena *a)
{
	if (!r->piece || call->statuses[0] / 100 != 2 || (!call->body.len && call->open))
		return 0;
	const struct slice bytes = arena_copy(a, buf_slice(&call->body));

	buf_reset(&call->body);
	return r->piece(r->context, bytes) != 0;
}

int scenario_exchange(struct host *host, const struct cli_request *r, struct arena *a,
		      struct cli_answer *answer, struct errmsg *msg)
{
	struct sim *sim = host->sim;
	struct shell shell = { .s = sim->scenario, .host = host };
	const uint64_t end_us = sim->now_us + CLI_TIMEOUT_MS * MS;
	struct scenario_call *call =
		send_step_call(&shell, r->method ? r->method : "GET", r->path, r->body, 1);
	struct event gone = { .kind = EVENT_REQUEST_GONE, .request_gone.id = call->first };
	int has_left = 0;

	while ((call->open || (r->piece && call->body.len && call->statuses[0] / 100 == 2)) &&
	       !has_left && !sim->failed && sim->now_us < end_us) {
		if (call->open)
			sim_pass(sim, LOOK_US);
		has_left = pass_answer_on(call, r, a);
	}
	if (has_left && call->open)
		host_deliver(host, 0, MANAGER, &gone);
	answer->status = call->statuses[0];
	answer->body = arena_copy(a, buf_slice(&call->body));
	end_call(shell.s, call);
	return answer->status ? 0 : errmsg_set(msg, ERR_UNAVAILABLE, "%s does not answer",
					       host->name);
}

/* The guard is another process, with a connection of its own. */
static void lose_link(struct shell *shell)
{
	shell->is_killed = shell->s->is_client_killed;
	if (shell->is_killed && guard.take)
		guard.take(guard.context, 0);
	shell->is_stopped |= shell->is_killed;
	shell->is_cut = 1;
}

/* The last request takes effect, but its answer is lost. A stream is not even opened. */
static int exchange_in_sim(struct cli *cli, const struct cli_request *r, struct arena *a,
			   struct cli_answer *answer, struct errmsg *msg)
{
	struct shell *shell = cli->world;
	const int is_last = shell->requests_left && --shell->requests_left == 0;
	int err = 0;

	if (!shell->is_cut && (!is_last || !r->piece || r->upload))
		err = socket_exchange(shell->host, r, a, answer, msg);
	if (is_last)
		lose_link(shell);
	return shell->is_cut ? errmsg_set(msg, ERR_IO, "%s: the connection broke", cli->host) : err;
}

static int exchange_counted(struct cli *cli, const struct cli_request *r, struct arena *a,
			    struct cli_answer *answer, struct errmsg *msg)
{
	struct scenario_tally *tally = ((struct shell *)cli->world)->s->tally;
	const int err = exchange_in_sim(cli, r, a, answer, msg);

	tally->requests++;
	tally->bytes += err < 0 ? 0 : answer->body.len;
	if (tally->log)
		buf_printf(tally->log, "%s %.*s; ", r->method ? r->method : "GET",
			   (int)strcspn(r->path, "?"), r->path);
	return err;
}

/* As lib/cli/terminal.c does it. */
static int exchange_with_company(struct cli *cli, const struct cli_request *r, struct arena *a,
				 struct cli_answer *answer, struct errmsg *msg)
{
	struct scenario_tally *tally = ((struct shell *)cli->world)->s->tally;

	if (prefetch_take(cli->ahead, r, a, answer))
		return 0;
	struct http_followers *all = prefetch_next_batch(cli->ahead, r->path).followers;
	const int err = exchange_counted(cli, r, a, answer, msg);

	for (; all && all->answered < all->count; all->answered++) {
		struct http_follower *one = &all->items[all->answered];
		const struct cli_request next = { .path = one->target.data };
		struct cli_answer got;

		if (exchange_counted(cli, &next, all->arena, &got, msg) < 0)
			break;
		one->status = got.status;
		one->body = got.body;
	}
	tally->round_trips++;
	if (tally->log)
		buf_add_char(tally->log, '\n');
	return err;
}

static void write_output(struct cli *cli, int to, struct slice text)
{
	const struct shell *shell = cli->world;

	(void)to;
	if (!shell->is_killed)
		buf_add_slice(&shell->s->output, text);
}

static uint64_t sim_now_ms(struct cli *cli)
{
	return ((struct shell *)cli->world)->s->sim->now_us / MS;
}

static int64_t sim_wall_ns(struct cli *cli)
{
	return host_wall_ns(((struct shell *)cli->world)->host);
}

static int pass_time(struct cli *cli, uint64_t ms)
{
	const struct shell *shell = cli->world;

	if (ms)
		prefetch_forget(cli->ahead);
	if (!shell->is_stopped)
		sim_pass(shell->s->sim, ms * MS);
	return shell->is_stopped || shell->s->sim->failed;
}

/* Writes a swarmbox of two pieces.
 * The version "alien" has another protocol, "first" has no level, "former" has LEVEL_OLDEST.
 * A large one is alien, too. */
static void add_binary(struct buf *out, int elf_machine, const char *version, int is_large)
{
	struct version v = version_own;

	memset(v.text, 0, sizeof(v.text));
	snprintf(v.text, sizeof(v.text), "%s", version);
	if (strcmp(version, "alien") == 0 || is_large)
		v.agents_protocol++;
	if (strcmp(version, "first") == 0)
		memset(v.level_mark, 0, sizeof(v.level_mark));
	if (strcmp(version, "former") == 0)
		v.level = LEVEL_OLDEST;
	buf_printf(out, "%-18s%-70000c", "\177ELF", elf_machine);
	buf_add(out, &v, sizeof(v));
	buf_add_str(out, is_large ? "symbols" : "");
}

/* Each file contains its own name, except those in amd64/, large/, tls13/ and arm64/. */
static int read_named_file(struct cli *cli, const char *path, size_t max, struct buf *out,
			   struct errmsg *msg)
{
	(void)cli;
	(void)max;
	(void)msg;
	if (slice_has_prefix(slice_of(path), "amd64/") ||
	    slice_has_prefix(slice_of(path), "tls13/") ||
	    slice_has_prefix(slice_of(path), "large/"))
		add_binary(out, 62, path + 6, path[0] == 'l');
	else if (slice_has_prefix(slice_of(path), "arm64/"))
		add_binary(out, 183, path + 6, 0);
	else
		buf_add_str(out, path);
	if (slice_has_prefix(slice_of(path), "tls13/"))
		buf_add_str(out, "ECDHE+AES128+AESGCM");
	return 0;
}

static int read_no_secret(struct cli *cli, const char *prompt, struct buf *out, struct errmsg *msg)
{
	(void)cli;
	(void)out;
	return errmsg_set(msg, ERR_UNAVAILABLE, "a scenario has no keyboard for \"%s\"", prompt);
}

static int has_no_window(struct cli *cli, uint64_t *height, uint64_t *width)
{
	(void)cli;
	*height = *width = 0;
	return 0;
}

static int pass_no_input(struct cli *cli, const struct cli_input *input, struct errmsg *msg)
{
	(void)cli;
	(void)input;
	(void)msg;
	return 0;
}

static const char *no_variable(struct cli *cli, const char *name)
{
	(void)cli;
	(void)name;
	return NULL;
}

static const char *root_folder(struct cli *cli)
{
	(void)cli;
	return "/";
}

static int keep_guard(void (*take)(void *context, int signal), void *context, struct errmsg *msg)
{
	(void)msg;
	guard.take = take;
	guard.context = context;
	return 0;
}

static void pass_no_signals(void)
{
}

/* The step's input is typed on a terminal. Without any, the command runs in a script. */
static int answer_from_input(struct cli *cli, const char *question, enum cli_answerer from)
{
	struct scenario *s = ((struct shell *)cli->world)->s;

	(void)from;
	if (!s->input.len)
		return 0;
	const struct slice answer = slice_cut(&s->input, '\n');

	cli_printf(cli, CLI_ERR, "%s [y/N] %.*s\n", question, SLICE_ARGS(answer));
	return slice_is(answer, "y");
}

/* words: the command's name, and what follows it. Returns its exit status. */
static int run_in_shell(struct shell *shell, struct cli *cli, char **words, int count)
{
	struct option_result result;
	struct prefetch ahead;

	if (option_parse(cli->command, cli->arena, count, words, &result, &shell->s->error) < 0)
		return 0;
	cli->options = result.values;
	cli->args = result.args;
	cli->arg_count = result.arg_count;
	shell->requests_left = shell->s->last_of_client;
	shell->s->last_of_client = 0;
	guard.take = NULL;
	prefetch_init(&ahead);
	if (shell->s->tally) {
		cli->ahead = &ahead;
		cli->exchange = exchange_with_company;
	}
	const int status = cli->command->run(cli);

	if (guard.take && !shell->is_killed)
		guard.take(guard.context, 0);
	prefetch_forget(&ahead);
	cli->ahead = NULL;
	return status;
}

/* Returns the index of the command's name, after the options of `compose`; 0 after an error. */
static int skip_front_options(struct shell *shell, struct cli *cli, char **words, int count)
{
	struct option_result front;

	if (!shell->computer)
		return errmsg_set(&shell->s->error, 0, "`compose` needs a `cd` first");
	if (option_parse(&compose_front, cli->arena, count, words, &front, &shell->s->error) < 0)
		return 0;
	((struct compose_edge *)cli->edge)->globals = *(const struct compose_globals *)front.values;
	return count - front.arg_count;
}

/* words: without "swarmbox". Only a scenario with files shows exit statuses. */
static void run_swarmbox(struct shell *shell, char **words, int count)
{
	const struct applet *applet = applet_find(commands, slice_of(words[0]));
	int first = applet && !applet_is_single(applet), status = 0;
	struct compose_edge edge = { .pause = pass_time, .guard = keep_guard,
		.offsite = { offsite_commands, open_offsite_edge },
				     .pass_signals = pass_no_signals };
	struct arena a;
	struct cli cli = { .arena = &a, .host = shell->host->name, .edge = &edge,
		.world = shell, .exchange = exchange_in_sim, .write = write_output,
		.now_ms = sim_now_ms, .wall_ns = sim_wall_ns, .wait = pass_time,
		.read_file = read_named_file, .read_secret = read_no_secret,
		.ask = answer_from_input,
		.window = has_no_window, .pass_input = pass_no_input,
		.env = no_variable, .folder = root_folder };

	arena_init(&a);
	if (shell->computer)
		computers_equip(shell->computer, &cli, &edge);
	if (applet && strcmp(applet->name, "upgrade") == 0)	/* no computer has binaries */
		cli.read_file = read_named_file;
	if (applet && applet->commands == compose_commands)
		first = skip_front_options(shell, &cli, words, count);
	else
		cli.edge = applet && applet->commands == offsite_commands ? &offsite_edge : NULL;
	if (applet && first < count && !shell->s->error.text[0])
		cli.command = applet_command(applet, first ? words[first] : "");
	if (cli.command) {
		cli.path = arena_printf(&a, "swarmbox %s%s%s", words[0], first ? " " : "",
					cli.command->name);
		status = run_in_shell(shell, &cli, words + first, count - first);
	} else if (!shell->s->error.text[0]) {
		errmsg_set(&shell->s->error, 0, "a scenario has no such command");
	}
	if (shell->is_killed)
		buf_add_str(&shell->s->output, "killed\n");
	else if (shell->computer && status)
		buf_printf(&shell->s->output, "exit status %d\n", status);
	else if (shell->computer && cli.warning)
		buf_printf(&shell->s->output, "warning: %s\n", cli.warning);
	arena_done(&a);
}

static void run_on_host(struct shell shell, char **words, int count)
{
	struct scenario *s = shell.s;
	struct host *host = shell.host;

	shell.is_stopped = strcmp(words[count ? count - 1 : 0], "^C") == 0;
	count -= shell.is_stopped;
	if (count == 4 && strcmp(words[1], "offsite") == 0 && strcmp(words[2], "forget") == 0)
		bucket_permit_deletion(s, words[3]);

	if (count < 2)
		errmsg_set(&s->error, 0, "no command");
	else if (strcmp(words[0], "swarmbox") != 0 && !host_runs(host))
		errmsg_set(&s->error, 0, "%s does not run", host->name);
	else if (strcmp(words[0], "up") == 0)
		projects_up(s, host, words + 1, count - 1);
	else if (strcmp(words[0], "swarmbox") == 0)
		run_swarmbox(&shell, words + 1, count - 1);
	else
		send_words(&shell, words, count);
}

void scenario_command(struct scenario *s, struct host *host, char **words, int count)
{
	run_on_host((struct shell){ s, host, .computer = computers_find(s, host->name) }, words,
		    count);
}

void scenario_type(struct scenario *s, const char *name, char **words, int count)
{
	struct computer *computer = computers_find(s, name);
	const char *first = count ? words[0] : "";
	struct host *host;

	if (*first >= 'a' && strcmp(first, "swarmbox") != 0 && strcmp(first, "up") != 0) {
		computers_run(s, name, (struct strings){ (const char **)words, (uint32_t)count });
		return;
	}
	host = computer ? computers_manager(s, computer) : scenario_host(s, name);
	if (host)
		run_on_host((struct shell){ s, host, .computer = computer }, words, count);
}
