/* Implements provision.h. */
#include "applets/machine/provision.h"
#include <string.h>
#include "applets/lib/cli/words.h"
#include "applets/machine/certificates.h"
#include "applets/machine/context.h"
#include "applets/machine/driver.h"
#include "applets/machine/script.h"
#include "applets/machine/ssh.h"

enum {
	SCRIPT_MAX = 1 << 20,		/* with options and certificates */
	SCRIPT_MS = 900000,		/* enough for a package manager on a slow board */
	ANSWER_TRIES = 20, ANSWER_PAUSE_MS = 250,
	RESTARTED = 256,		/* beside enum provision_flags: the run after a restart */
};

#define ENGINE "HostOptions.EngineOptions."

/* Appends one word as a line. The script quotes each line for the host's service manager. */
static int add_word_line(struct buf *out, const char *front, const char *value, struct errmsg *msg)
{
	if (strpbrk(value, "\r\n"))
		return errmsg_set(msg, ERR_INVALID, "the engine's option \"%s%s\" has a line break",
			front, value);
	buf_add_str(out, front);
	buf_add_str(out, value);
	buf_add_char(out, '\n');
	return 0;
}

static int add_list(struct machine *m, const char *key, const char *front, struct buf *out,
		    struct errmsg *msg)
{
	struct strings list = tree_list(m->arena, m->config,
		arena_printf(m->arena, ENGINE "%s", key));
	int err = 0;

	for (uint32_t i = 0; i < list.count && err == 0; i++)
		err = add_word_line(out, front, list.items[i], msg);
	return err;
}

/* Writes the daemon's options that follow the host's own ones. */
static int write_daemon_options(struct machine *m, int port, struct buf *out, struct errmsg *msg)
{
	const char *storage = tree_text(m->config, ENGINE "StorageDriver");
	int err;

	buf_printf(out, "--host=tcp://0.0.0.0:%d\n--tlsverify\n--tlscacert=/etc/docker/ca.pem\n"
		"--tlscert=/etc/docker/server.pem\n--tlskey=/etc/docker/server-key.pem\n"
		"--label=provider=%s\n", port, m->driver->name);
	err = *storage ? add_word_line(out, "--storage-driver=", storage, msg) : 0;
	if (err == 0)
		err = add_list(m, "Labels", "--label=", out, msg);
	if (err == 0)
		err = add_list(m, "InsecureRegistry", "--insecure-registry=", out, msg);
	if (err == 0)
		err = add_list(m, "RegistryMirror", "--registry-mirror=", out, msg);
	return err < 0 ? err : add_list(m, "ArbitraryFlags", "--", out, msg);
}

static void write_variable(struct machine *m, struct buf *out, const char *name, const char *value)
{
	buf_printf(out, "%s=", name);
	buf_add_str(out, words_quote(m->arena, value));
	buf_add_char(out, '\n');
}

static int write_script(struct machine *m, const struct certificates *c, unsigned flags,
			struct buf *out, struct errmsg *msg)
{
	struct buf options, environment;
	int err, port = (int)driver_number(m, "EnginePort");

	port = port ? port : MACHINE_ENGINE_PORT;
	buf_printf(out, "port=%d\n", port);
	buf_init(&options, 64 << 10);
	buf_init(&environment, 64 << 10);
	err = write_daemon_options(m, port, &options, msg);
	if (err == 0)
		err = add_list(m, "Env", "", &environment, msg);
	write_variable(m, out, "options", buf_str(&options));
	write_variable(m, out, "environment", buf_str(&environment));
	buf_done(&options);
	buf_done(&environment);
	write_variable(m, out, "install_url", tree_text(m->config, ENGINE "InstallURL"));
	write_variable(m, out, "upgrade", flags & PROVISION_UPGRADE ? "upgrade" : "");
	write_variable(m, out, "fresh", flags & PROVISION_FRESH_CERTS ? "1" : "");
	write_variable(m, out, "may_restart", flags & PROVISION_NEW && !(flags & RESTARTED) ?
		"1" : "");
	write_variable(m, out, "restarted", flags & RESTARTED ? "1" : "");
	buf_printf(out, "addresses=%s\n", script_addresses(m));
	write_variable(m, out, "machine", m->world->program);
	write_variable(m, out, "ca", c->authority);
	write_variable(m, out, "cert", c->server);
	write_variable(m, out, "key", c->server_key);
	buf_add_str(out, script_engine);
	buf_add_str(out, script_setup);
	buf_add_str(out, "provision </dev/null\n");
	return err;
}

struct progress {
	struct machine *machine;
	int must_restart;	/* the script has installed a new kernel */
};

static void say_step_line(void *context, struct slice line)
{
	struct progress *p = context;

	if (slice_has_prefix(line, "== "))
		machine_say(p->machine, "%.*s", (int)line.len - 3, line.data + 3);
	p->must_restart |= slice_is(line, "@restart");
}

/* Waits for the engine, which listens shortly after its service has started. */
static int wait_for_engine(struct machine *m, const struct certificates *c, struct errmsg *msg)
{
	const char *version;
	int err, timeouts = 0;

	for (int i = 0;; i++) {
		err = certificates_ask(m, c, &version, msg);
		if (err == 0 || err == ERR_DENIED || i == ANSWER_TRIES ||
		    m->world->wait(m->world, ANSWER_PAUSE_MS))
			break;
		/* A firewall that drops the packets makes these tries last for minutes. */
		if (err == ERR_TIMEOUT && timeouts++ == 0)
			machine_say(m, "Waiting for %s, which a firewall may block...",
				machine_url(m));
	}
	if (err == 0)
		machine_say(m, "Docker is up and running: version %s", version);
	if ((err == ERR_TIMEOUT || err == ERR_UNAVAILABLE) && msg)
		return errmsg_set(msg, err, "%s", arena_printf(m->arena, "the engine's port: %s. "
			"Each firewall on the way must allow %s", msg->text, machine_url(m)));
	return err < 0 ? errmsg_prefix(msg, err, "the engine's port") : 0;
}

static int run_setup_script(struct progress *p, const struct certificates *c, unsigned flags,
			    struct errmsg *msg)
{
	struct ssh_script script = { .timeout_ms = SCRIPT_MS, .line = say_step_line, .context = p,
				     .patient = (flags & PROVISION_NEW) != 0 };
	struct buf text;
	int err;

	buf_init(&text, SCRIPT_MAX);
	err = write_script(p->machine, c, flags, &text, msg);
	script.text = buf_slice(&text);
	if (err == 0)
		err = ssh_run(p->machine, &script, msg);
	buf_wipe(&text);
	return err;
}

int provision_run(struct machine *m, unsigned flags, struct errmsg *msg)
{
	struct progress p = { m, 0 };
	struct certificates c;
	int err = certificates_server(m, (flags & PROVISION_FRESH_CERTS) != 0, &c, msg);

	if (err == 0)
		err = run_setup_script(&p, &c, flags, msg);
	if (err == 0 && p.must_restart) {
		machine_say(m, "Restarting with a new kernel...");
		err = driver_shut_down(m, 1, msg);
	}
	if (err == 0 && p.must_restart)
		err = run_setup_script(&p, &c, flags | RESTARTED, msg);
	if (err == 0)
		err = wait_for_engine(m, &c, msg);
	return err < 0 ? err : context_write(m, &c, msg);
}
