/* Implements program.h. */
#include "applets/daemon/host/unit.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/processes/stored_binary.h"
#include "applets/daemon/working/working.h"
#include "applets/daemon/store/datadir.h"
#include "crypt/channel_build.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/version.h"
#include "io/clock.h"
#include "io/log.h"
#include "io/spawn.h"

/* Environment variables for the next programs of this process. */
#define INSTALLED_PATH "SWARMBOX_INSTALLED"
#define INSTALLED_VERSION "SWARMBOX_INSTALLED_VERSION"
#define ON_TRIAL "SWARMBOX_TRIAL"
#define FAILURE "SWARMBOX_TRIAL_FAILURE"

#define SKIPPING_STEP "install the new version on all managers, and then on the workers"

enum {
	PROOF_MS = 2000,	/* how long a new version must work */
	/* The old version must be back within 15 s, or the managers replace the node's tasks. */
	TRIAL_MS = 12000,
	PASSED_STATUS = 75,
	CRASHES_MAX = 3, CRASH_MS = 600000,	/* in a row, each so soon after its start */
};

static const char *stored_path(struct program *p, const char *suffix)
{
	return arena_printf(p->arena, "%s/" DATADIR_PROGRAM "%s", p->config->data_dir, suffix);
}

static bool has_stored_binary(const struct daemon_config *c)
{
	return stored_binary_replaces(c->data_dir, getenv(INSTALLED_VERSION));
}

/* Counts a start of the stored binary. After CRASHES_MAX starts without an orderly end, returns 1
 * once: the installed version may fail, too. */
static int keeps_crashing(const char *path)
{
	struct { uint64_t count, last_ms; } starts = { 0 };
	int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
	uint64_t now_ms = clock_now_ms();

	(void)!read(fd, &starts, sizeof(starts));	/* else this is the first */
	starts.count = now_ms - starts.last_ms < CRASH_MS ? starts.count + 1 : 1;
	starts.last_ms = now_ms;
	(void)!pwrite(fd, &starts, sizeof(starts), 0);
	close(fd);
	return starts.count % (CRASHES_MAX + 1) == 0;
}

void program_done(struct program *p)
{
	(void)unlink(arena_printf(p->arena, "%s/starts", p->config->run_dir));
}

const char *program_installed_path(void)
{
	static char self[FILE_PATH_MAX];

	if (getenv(INSTALLED_PATH))
		return getenv(INSTALLED_PATH);
	if (!self[0])
		(void)!readlink("/proc/self/exe", self, sizeof(self) - 1);
	return self;
}

void program_choose(const struct daemon_config *c, const char *command, char **args,
		    struct arena *a)
{
	const char *stored = arena_printf(a, "%s/" DATADIR_PROGRAM, c->data_dir), **argv;
	size_t count = 0;

	if (getenv(INSTALLED_PATH))
		return;
	(void)setenv(INSTALLED_PATH, program_installed_path(), 1);
	(void)setenv(INSTALLED_VERSION, version_text, 1);
	if (!has_stored_binary(c))
		return;
	while (args[count])
		count++;
	argv = arena_array(a, count + 3, sizeof(*argv));
	argv[0] = "swarmbox";
	argv[1] = command;
	memcpy(argv + 2, args, count * sizeof(*argv));
	(void)mkdir(c->run_dir, 0755);
	/* Other users must not choose what this user runs. */
	const bool is_ours = stored_binary_is_ours(c->data_dir) && stored_binary_is_ours(stored);
	const bool is_daemon = is_ours && !daemon_client_is_served(c->api_path);
	const bool has_failed =
		is_daemon && keeps_crashing(arena_printf(a, "%s/starts", c->run_dir));

	if (is_daemon)
		stored_binary_set_failed(c->data_dir, has_failed);
	if (is_ours && !has_failed)
		(void)spawn_replace(&(struct spawn_program){ .path = stored, .argv = argv }, NULL);
	log_printf(LOG_ERROR, "%s keeps crashing, or may not run: using the installed version",
		   stored);
}

/* ---- while the node runs ---- */

static void stop_for_next(struct loop_timer *t)
{
	struct program *p = t->context;

	if (p->process->is_stopping || p->process->restart || p->process->left) {
		p->next = PROGRAM_SAME;
		return;
	}
	if (getenv(ON_TRIAL))
		p->next = PROGRAM_PASSED;
	p->process->restart = 1;
	daemon_stop(p->process);
}

/* Returns the version in the installed file, or NULL. Notes its level for the node's report. */
static const struct version *read_installed(struct program *p, struct buf *binary)
{
	const struct version *v = NULL;

	buf_init(binary, BINARY_MAX);
	if (file_read(getenv(INSTALLED_PATH), BINARY_MAX, binary, NULL) == 0)
		v = version_find(buf_slice(binary));
	p->told.installed_level = v && version_level(v) < LEVEL_OWN ? version_level(v) : 0;
	return v;
}

/* Compares this binary with the binary that the node starts without this trial. */
static int check_previous(struct program *p, struct errmsg *msg)
{
	const char *path =
		has_stored_binary(p->config) ? stored_path(p, "") : program_installed_path();
	const struct version *v = NULL;
	struct buf binary;
	int err = 0;

	buf_init(&binary, BINARY_MAX);
	if (file_read(path, BINARY_MAX, &binary, NULL) == 0)
		v = version_find(buf_slice(&binary));
	if (v && version_level(v) < LEVEL_OLDEST)
		err = errmsg_set(msg, ERR_UNSUPPORTED, "this node's version, %s, is too old for "
				 "'upgrade': " SKIPPING_STEP, v->text);
	buf_done(&binary);
	return err;
}

int program_init(struct program *p, struct errmsg *msg)
{
	p->timer = (struct loop_timer){ .call = stop_for_next, .context = p };
	p->told.version = version_text;
	p->told.is_changing = 1;
	p->told.is_trial_boot = getenv(ON_TRIAL) != NULL;
	p->told.has_openssl = channel_has_openssl();
	p->told.unit_lacks = unit_lacks(p->arena);
	if (getenv(INSTALLED_PATH) &&
	    !slice_is(slice_of(getenv(INSTALLED_VERSION)), version_text)) {
		struct buf binary;

		(void)read_installed(p, &binary);	/* only for its level */
		buf_done(&binary);
	}
	if (getenv(FAILURE)) {
		errmsg_set(&p->told.failure, 0, "%s", getenv(FAILURE));
		log_printf(LOG_ERROR, "the upgrade failed: %s", p->told.failure.text);
	}
	(void)unsetenv(FAILURE);
	return p->told.is_trial_boot ? check_previous(p, msg) : 0;
}

int program_check_data(const struct program *p, struct errmsg *msg)
{
	const uint32_t level = level_of_number(p->node->dir.level);

	if (!p->told.is_trial_boot || !p->node->is_manager || level >= LEVEL_OLDEST)
		return 0;
	return errmsg_set(msg, ERR_UNSUPPORTED, "the swarm has level %u, and this version needs "
			  "level %u: run 'swarmbox health' to see what keeps the "
			  "level down", level,
			  LEVEL_OLDEST);
}

void program_tell_ready(const struct program *p)
{
	if (!p->told.is_trial_boot)
		daemon_tell(p->process, "ready\n");
}

void program_ready(struct program *p, const char *older_node)
{
	program_tell_ready(p);
	if (getenv(ON_TRIAL)) {
		p->older_node = older_node ? arena_str(p->arena, slice_of(older_node)) : NULL;
		loop_timer_set(p->loop, &p->timer, clock_now_ms() + (older_node ? 0 : PROOF_MS));
		return;
	}
	p->told.is_changing = 0;
	(void)unlink(stored_path(p, ".new"));
	if (!has_stored_binary(p->config)) {
		stored_binary_set_failed(p->config->data_dir, false);
		(void)unlink(stored_path(p, ".base"));
		(void)unlink(stored_path(p, ""));
	}
}

void program_upgrade(struct program *p, struct slice binary)
{
	if (!stored_binary_is_ours(p->config->data_dir)) {
		errmsg_set(&p->told.failure, 0, "other users may write to %s", p->config->data_dir);
		return;
	}
	if (file_write(stored_path(p, ".new"), binary, 0700, FILE_VOLATILE, &p->told.failure) < 0)
		return;
	log_printf(LOG_INFO, "upgrade: trying version %s", version_find(binary)->text);
	p->told.is_changing = 1;
	p->next = PROGRAM_TRIAL;
	loop_timer_set(p->loop, &p->timer, clock_now_ms());
}

void program_reload(struct program *p)
{
	const struct version *v;
	struct buf binary;

	if (p->next == PROGRAM_INSTALLED)
		return;
	v = read_installed(p, &binary);
	if (!v || slice_is(slice_of(getenv(INSTALLED_VERSION)), v->text) || getenv(ON_TRIAL)) {
		log_printf(LOG_INFO, "SIGHUP: found no other installed version");
	} else if (version_level(v) < p->node->dir.level) {
		log_printf(LOG_ERROR, "the installed version %s is too old for this manager's "
			   "data, which has level %u: install a newer one before the next restart",
			   v->text, p->node->dir.level);
	} else {
		log_printf(LOG_INFO, "restarting with the installed version %s", v->text);
		p->next = PROGRAM_INSTALLED;
		stop_for_next(&p->timer);
	}
	buf_done(&binary);
}

/* ---- after it has stopped ---- */

static void exec_binary(struct program *p, const char *path, char **argv)
{
	const struct spawn_program next = { .path = path, .argv = (const char *const *)argv,
					    .loop = p->loop };
	struct errmsg msg = { { 0 } };

	sigaddset(&p->loop->old_mask, SIGHUP);	/* it waits for the next program's loop */
	lock_bequeath(p->node);
	if (p->config->ready_fd >= 0 && fcntl(p->config->ready_fd, F_SETFD, 0) == 0)
		daemon_bequeath(DAEMON_READY_NAME, p->config->ready_fd);
	(void)spawn_replace(&next, &msg);	/* always an error */
	path = arena_printf(p->arena, "cannot run %s", msg.text);
	log_printf(LOG_ERROR, "%s", path);
	daemon_tell(p->process, path);
}

/* Returns the child's status as of waitpid, or -1 if it took too long. Passes SIGTERM on. */
static int wait_for_trial(struct program *p, pid_t child)
{
	uint64_t end_ms = clock_now_ms() + TRIAL_MS;
	sigset_t wanted;
	int status;

	sigemptyset(&wanted);
	sigaddset(&wanted, SIGTERM);
	sigaddset(&wanted, SIGINT);
	while (clock_now_ms() < end_ms) {
		if (waitpid(child, &status, WNOHANG) == child)
			return status;
		if (sigtimedwait(&wanted, NULL, &(struct timespec){ .tv_nsec = 10000000 }) > 0) {
			p->process->restart = 0;
			(void)kill(child, SIGTERM);
		}
	}
	(void)kill(child, SIGKILL);
	(void)waitpid(child, NULL, 0);
	return -1;
}

static int try_binary(struct program *p, const char *path, char **argv, struct errmsg *msg)
{
	char said[ERRMSG_MAX] = "";
	int fds[2], status;
	pid_t child;

	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) < 0)
		return errmsg_set(msg, ERR_IO, "pipe: %s", strerror(errno));
	child = spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, msg);
	if (child < 0)
		return child;
	if (child == 0) {
		(void)setenv(ON_TRIAL, "1", 1);
		p->config->ready_fd = fds[1];
		exec_binary(p, path, argv);
		_exit(1);
	}
	status = wait_for_trial(p, child);
	if (status < 0)
		return errmsg_set(msg, ERR_TIMEOUT, "the new version did not work within %d s",
				  TRIAL_MS / 1000);
	if (WIFSIGNALED(status))
		return errmsg_set(msg, ERR_IO, "the new version crashed (signal %d)",
				  WTERMSIG(status));
	if (WEXITSTATUS(status) == PASSED_STATUS)
		return 0;
	(void)!read(fds[0], said, sizeof(said) - 1);
	return errmsg_set(msg, ERR_IO, "the new version failed: %s",
			  *said && !strchr(said, '\n') ? said : "see that node's log");
}

/* Writes the base before the rename, so that an error leaves the old version in place. */
static int keep_binary(struct program *p, const char *path, struct errmsg *msg)
{
	if (file_write(stored_path(p, ".base"), slice_of(getenv(INSTALLED_VERSION)), 0600,
		       FILE_DURABLE, msg) < 0)
		return ERR_IO;
	if (fsync(open(path, O_RDONLY | O_CLOEXEC)) < 0 || rename(path, stored_path(p, "")) < 0)
		return errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	stored_binary_set_failed(p->config->data_dir, false);
	(void)fsync(open(p->config->data_dir, O_RDONLY | O_CLOEXEC));	/* exec closes both */
	return 0;
}

/* Returns why a trial whose node became ready fails, or NULL. */
static const char *find_trial_fault(const struct program *p)
{
	if (p->older_node)
		return arena_printf(p->arena, "it would refuse node %.64s, whose swarmbox is too "
				    "old: give that node the swarm's version first, or remove it",
				    p->older_node);
	if (worker_has_older_swarm(p->working->worker))
		return "the swarm, or one of its nodes, is too old for it: " SKIPPING_STEP;
	/* On some kernels no version can start the tunnel. */
	if (p->helpers->lb.failure || p->helpers->dns.failure ||
	    WIFSIGNALED(p->helpers->tunnel.failure))
		return "lb, dns or the tunnel has failed";
	return worker_knows_engine(p->working->worker) ? NULL : "the engine does not answer";
}

/* Returns the trial's exit status. */
static int judge_trial(const struct program *p)
{
	const char *fault = find_trial_fault(p);

	if (!fault)
		return PASSED_STATUS;
	log_printf(LOG_ERROR, "this version failed its test run: %s", fault);
	daemon_tell(p->process, fault);
	return 1;
}

static void program_exec(struct program *p, char **argv)
{
	const char *path = stored_path(p, ".new");
	struct errmsg msg = { { 0 } };

	switch (p->process->left ? PROGRAM_INSTALLED : p->next) {
	case PROGRAM_SAME:
		break;
	case PROGRAM_PASSED:
		p->process->status = judge_trial(p);
		return;
	case PROGRAM_INSTALLED:
		path = arena_str(p->arena, slice_of(getenv(INSTALLED_PATH)));
		(void)unsetenv(INSTALLED_PATH);
		exec_binary(p, path, argv);
		(void)setenv(INSTALLED_PATH, path, 1);
		break;
	case PROGRAM_TRIAL:
		if (try_binary(p, path, argv, &msg) == 0 && p->process->restart &&
		    keep_binary(p, path, &msg) == 0)
			exec_binary(p, stored_path(p, ""), argv);
		if (!p->process->restart)
			return;
		(void)setenv(FAILURE, msg.text, 1);
		break;
	}
	exec_binary(p, SPAWN_SELF, argv);
	p->process->status = 1;
}

const char *const api_tls_options[TLS_FILES] = { "--tlscacert", "--tlscert", "--tlskey" };

void program_exec_again(struct program *p)
{
	struct daemon_config *c = p->config;
	char engine[FILE_PATH_MAX + 8], host[FILE_PATH_MAX + 8];
	char *argv[24] = { "swarmbox", p->process->alone ? "init" : "manager", "--foreground",
			   "--data-dir", c->data_dir, "--run-dir", c->run_dir, "--host", host };
	int n = 9;

	snprintf(engine, sizeof(engine), "unix://%s", c->engine_path);
	snprintf(host, sizeof(host), c->api_tcp[0] ? "tcp://%s" : "unix://%s",
		 c->api_tcp[0] ? c->api_tcp : c->api_path);
	if (c->engine_origin == ORIGIN_OPTION) {
		argv[n++] = "--engine";
		argv[n++] = engine;
	}
	for (int i = 0; i < TLS_FILES && c->tls_files[i]; i++) {
		argv[n++] = (char *)(uintptr_t)api_tls_options[i];
		argv[n++] = (char *)(uintptr_t)c->tls_files[i];
	}
	if (p->process->alone)
		argv[n++] = "--force-new-cluster";
	if (p->process->alone && p->process->alone->advertise_addr &&
	    *p->process->alone->advertise_addr) {
		argv[n++] = "--advertise-addr";
		argv[n++] = (char *)(uintptr_t)p->process->alone->advertise_addr;
	}
	if (!p->process->alone && c->record[0]) {
		argv[n++] = "--record";
		argv[n++] = c->record;
	}
	if (!p->process->alone && c->core_dumps)
		argv[n++] = "--core-dumps";
	program_exec(p, argv);
}
