/* Implements ssh.h. */
#include "applets/machine/ssh.h"
#include <string.h>
#include "applets/machine/driver.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum { WORDS_OWN = 40, PAUSE_MS = 1000 };

enum ssh_how {
	SSH_BATCH = 1,		/* never ask for a password or a passphrase */
	SSH_DROPBEAR = 2,	/* for dbclient */
};

/* Checks that the field contains only these characters, and does not begin with '-', which ssh
 * would read as an option. */
static int check_field(const struct machine *m, const char *key, const char *allowed,
		       struct errmsg *msg)
{
	const char *value = driver_text(m, key);

	if (value[0] != '-' && strspn(value, allowed) == strlen(value))
		return 0;
	return errmsg_set(msg, ERR_INVALID, "Driver.%s in config.json cannot be used: \"%s\"", key,
		value);
}

static int check_fields(const struct machine *m, struct errmsg *msg)
{
	int64_t port = driver_number(m, MACHINE_SSH_PORT);
	int err;

	if (!*driver_text(m, MACHINE_ADDRESS))
		return errmsg_set(msg, ERR_NOT_FOUND, "its address is not known");
	/* A line break would begin another setting in ssh's configuration. */
	if (strpbrk(driver_text(m, MACHINE_SSH_KEY), "\r\n"))
		return errmsg_set(msg, ERR_INVALID, "Driver." MACHINE_SSH_KEY " in config.json has "
			"a line break");
	err = check_field(m, MACHINE_ADDRESS, LETTERS ".:-", msg);
	if (err == 0)
		err = check_field(m, MACHINE_SSH_USER, LETTERS "._-", msg);
	if (err == 0 && (port < 0 || port > 65535))
		err = errmsg_set(msg, ERR_INVALID, "Driver.SSHPort in config.json is not a port");
	return err;
}

/* A growing list of words. */
struct words {
	struct arena *arena;
	const char **items;
	uint32_t count;
};

static void add_word(struct words *w, const char *word)
{
	w->items[w->count++] = word;
}

/* Quotes a path for ssh's configuration, which interprets % and ". */
static const char *quote_config_path(struct arena *a, const char *key, const char *path)
{
	struct buf out;
	const char *result;

	buf_init(&out, 2 * strlen(path) + ERRMSG_MAX);
	buf_printf(&out, "%s=\"", key);
	for (; *path; path++)
		buf_printf(&out, *path == '%' ? "%%%%" : *path == '"' ? "\\\"" : "%c", *path);
	buf_add_char(&out, '"');
	result = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return result;
}

/* Lists the settings of a connection as lines of ssh_config(5). */
static void list_settings(struct words *w, const struct machine *m)
{
	const char *user = driver_text(m, MACHINE_SSH_USER), *key = driver_text(m, MACHINE_SSH_KEY);
	int64_t port = driver_number(m, MACHINE_SSH_PORT);

	add_word(w, arena_printf(w->arena, "ConnectTimeout=%d", SSH_CONNECT_S));
	add_word(w, "ServerAliveInterval=15");
	add_word(w, "StrictHostKeyChecking=accept-new");
	add_word(w, quote_config_path(w->arena, "UserKnownHostsFile",
		machine_path(m, "known_hosts")));
	add_word(w, arena_printf(w->arena, "HostKeyAlias=%s", m->name));
	add_word(w, "LogLevel=ERROR");
	if (*key) {
		add_word(w, "IdentitiesOnly=yes");
		add_word(w, quote_config_path(w->arena, "IdentityFile", key));
	}
	add_word(w, arena_printf(w->arena, "Port=%d", port ? (int)port : 22));
	if (*user)
		add_word(w, arena_printf(w->arena, "User=%s", user));
}

static void add_openssh(struct words *w, const struct machine *m, unsigned how)
{
	const char *items[WORDS_OWN];
	struct words settings = { w->arena, items, 0 };

	list_settings(&settings, m);
	add_word(w, "ssh");
	for (uint32_t i = 0; i < settings.count; i++) {
		add_word(w, "-o");
		add_word(w, items[i]);
	}
	if (how & SSH_BATCH) {
		add_word(w, "-o");
		add_word(w, "BatchMode=yes");
	}
	add_word(w, driver_text(m, MACHINE_ADDRESS));
}

const char *ssh_host(const struct machine *m)
{
	return m->driver && m->driver->secluded ? m->name : driver_text(m, MACHINE_ADDRESS);
}

int ssh_config(struct machine *m, struct buf *out, struct errmsg *msg)
{
	const char *items[WORDS_OWN];
	struct words settings = { m->arena, items, 0 };
	int err = check_fields(m, msg);

	if (err < 0)
		return err;
	list_settings(&settings, m);
	buf_printf(out, "Host %s\n", ssh_host(m));
	if (ssh_host(m) == m->name)
		buf_printf(out, "\tHostName %s\n", driver_text(m, MACHINE_ADDRESS));
	for (uint32_t i = 0; i < settings.count; i++)
		buf_printf(out, "\t%s\n", items[i]);
	return 0;
}

static void add_dropbear(struct words *w, const struct machine *m)
{
	const char *user = driver_text(m, MACHINE_SSH_USER);
	int64_t port = driver_number(m, MACHINE_SSH_PORT);

	add_word(w, "dbclient");
	/* Accepts the key of an unknown host, but no other key later. */
	add_word(w, "-y");
	if (*driver_text(m, MACHINE_SSH_KEY)) {
		add_word(w, "-i");
		add_word(w, driver_text(m, MACHINE_SSH_KEY));
	}
	add_word(w, "-p");
	add_word(w, arena_printf(w->arena, "%d", port ? (int)port : 22));
	add_word(w, arena_printf(w->arena, "%s%s%s", user, *user ? "@" : "",
		driver_text(m, MACHINE_ADDRESS)));
}

/*
 * Builds the argv of ssh for m, in its arena, ended by NULL: "ssh", options, address, then words
 * (may be NULL). how: flags of enum ssh_how. Errors as ssh_config.
 */
static int ssh_argv(struct machine *m, unsigned how, const char *const *words,
		    const char *const **argv, struct errmsg *msg)
{
	struct words w = { m->arena, NULL, 0 };
	size_t count = 0;
	int err = check_fields(m, msg);

	if (err < 0)
		return err;
	while (words && words[count])
		count++;
	w.items = arena_array(m->arena, WORDS_OWN + count, sizeof(*w.items));
	if (how & SSH_DROPBEAR)
		add_dropbear(&w, m);
	else
		add_openssh(&w, m, how);
	for (size_t i = 0; i < count; i++)
		add_word(&w, words[i]);
	*argv = w.items;
	return 0;
}

/* Runs ssh, or dbclient if ssh is not installed. */
static int run_either(struct machine *m, struct world_program *p, const char *const *words,
		      int *status, struct errmsg *msg)
{
	int err = ERR_NOT_FOUND;

	for (unsigned other = 0; other <= SSH_DROPBEAR && err == ERR_NOT_FOUND;
	     other += SSH_DROPBEAR) {
		err = ssh_argv(m, other | (p->inherit ? 0 : SSH_BATCH), words, &p->argv, msg);
		if (err < 0)
			return err;
		err = m->world->run(m->world, p, status, NULL, msg);
	}
	return err == ERR_NOT_FOUND ? errmsg_set(msg, err, "no SSH client is installed: ssh is "
		"needed (package openssh-client)") : err;
}

int ssh_terminal(struct machine *m, const char *const *words, int *status, struct errmsg *msg)
{
	struct world_program p = { .inherit = 1 };

	return run_either(m, &p, words, status, msg);
}

/* ---- scripts ------------------------------------------------------------------------- */

struct reader {
	const struct ssh_script *script;
	struct buf part;	/* an incomplete line */
	struct errmsg last;	/* the last line that was not empty: the reason, if the script
				 * fails */
};

static void take_line(struct reader *r, struct slice line)
{
	line = slice_trim(line);
	if (line.len == 0)
		return;
	(void)errmsg_set(&r->last, 0, "%.*s", SLICE_ARGS(line));
	if (r->script->line)
		r->script->line(r->script->context, line);
}

static void take_output_piece(void *context, struct slice piece)
{
	struct reader *r = context;

	while (piece.len) {
		size_t n = slice_find(piece, '\n');

		/* Cut a line that is too long. */
		buf_add(&r->part, piece.data, n);
		if (n == piece.len)
			return;
		take_line(r, buf_slice(&r->part));
		buf_reset(&r->part);
		piece.data += n + 1;
		piece.len -= n + 1;
	}
}

/* is_refusal finds a rejected key, which the host may still accept later; is_final finds errors
 * that cannot disappear by waiting. */
static int is_refusal(const char *line)
{
	return strstr(line, "Permission denied") != NULL;
}

static int is_final(const char *line)
{
	return strstr(line, "Host key verification") != NULL;
}

/* Starts a shell as root. Any login shell must read this alike, also fish and csh. Alpine's user
 * has doas, and perhaps a sudo that is not configured. */
static const char as_root[] = "sh -c '[ $(id -u) = 0 ] && exec sh -s; for p in sudo doas; do "
	"command -v $p >/dev/null || continue; "
	"why=$($p -n sh -s 2>&1 </dev/null) && exec $p -n sh -s; done; "
	"echo $(id -un) cannot become root: log in as root, or allow it without a password in sudo "
	"or doas${why:+. }$why; exit 1'";

/* Runs the script once. */
static int run_once(struct machine *m, const struct ssh_script *s, struct reader *r,
		    struct errmsg *msg)
{
	const char *user = driver_text(m, MACHINE_SSH_USER);
	int is_enough = s->as_user || strcmp(user, "root") == 0;
	const char *const words[] = { is_enough ? "sh -s" : as_root, NULL };
	struct world_program p = { .input = s->text, .timeout_ms = s->timeout_ms,
				   .piece = take_output_piece, .context = r };
	int status = 0, err = run_either(m, &p, words, &status, msg);

	take_line(r, buf_slice(&r->part));
	buf_reset(&r->part);
	if (err < 0 || status == 0)
		return err;
	if (is_refusal(r->last.text))
		return errmsg_set(msg, ERR_DENIED, "%s The host must accept the SSH key that you "
			"have named, or else one of your own", r->last.text);
	return errmsg_set(msg, status == SSH_BROKEN && !is_final(r->last.text) ? ERR_UNAVAILABLE :
		ERR_IO, "%s",
		*r->last.text ? r->last.text : "the connection broke");
}

int ssh_run(struct machine *m, const struct ssh_script *s, struct errmsg *msg)
{
	/* A machine on this computer may be emulated. */
	uint64_t wait_ms = m->driver && m->driver->secluded ? 4 * SSH_WAIT_MS : SSH_WAIT_MS;
	uint64_t until_ms = m->world->now_ms(m->world) + (s->patient ? wait_ms : 0);
	struct reader r = { .script = s };
	int err;

	buf_init(&r.part, ERRMSG_MAX * 8);
	for (;;) {
		r.last.text[0] = '\0';
		err = run_once(m, s, &r, msg);
		/* A booting host refuses connections, and then also keys that cloud-init has not
		 * written yet. */
		if ((err != ERR_UNAVAILABLE && err != ERR_DENIED) ||
		    m->world->now_ms(m->world) >= until_ms)
			break;
		if (m->world->wait(m->world, PAUSE_MS)) {
			err = errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
			break;
		}
	}
	buf_done(&r.part);
	/* Most of ssh's own messages begin with its name. */
	return err == 0 || (msg && strncmp(msg->text, "ssh: ", 5) == 0) ? err :
		errmsg_prefix(msg, err, "ssh");
}
