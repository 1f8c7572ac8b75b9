/*
 * `swarmbox init`, `join`, `manager` and `worker`: parse the options, and run the daemon in the
 * background or in this process. See daemon.h.
 *
 * `init` and `join` are requests to the daemon, which creates the node. They go to the daemon that
 * runs on this host, or are the first request of a new one.
 */
#include "applets/daemon/daemon.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <netinet/in.h>
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/words.h"
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/commands.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/detached.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/store/node_file.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/managing/recover.h"
#include "applets/daemon/host/safe_mode.h"
#include "applets/daemon/host/service_manager.h"
#include "applets/daemon/start_options.h"
#include "applets/swarm/swarm/swarm.h"
#include "applets/swarm/swarm/web_settings.h"
#include "base/mem.h"
#include "codec/json.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/container.h"
#include "docker/docker.h"
#include "io/api_client.h"
#include "io/clock.h"
#include "applets/daemon/store/datadir.h"
#include "applets/lib/io/host_root.h"
#include "io/log.h"
#include "io/output.h"
#include "io/sock.h"
#include "io/spawn.h"
#include "applets/lib/model/node.h"

enum {
	READY_MS = 90000,	/* much longer than recovering the largest log, and than the daemon
				 * waits for other managers */
	ANSWER_MS = 20000,	/* for a manager to answer, as docker's join */
	FIRST_MS = 1500,	/* of these, before join says that it waits */
	SILENT_MS = 3000,	/* before a start says that it waits */
	ANSWER_AGAIN_MS = 250,
};

static int fail_start(const char *what, const struct errmsg *msg)
{
	output_printf(OUTPUT_ERR, "swarmbox: %s: %s\n", what, msg->text);
	return 1;
}

static int check_engine(const struct daemon_config *c, struct arena *a, struct errmsg *msg)
{
	struct errmsg why = { { 0 } };

	if (engine_socket_ping(engine_socket_absolute(a, c->engine_path), a, &why) == 0)
		return 0;
	return errmsg_set(msg, ERR_UNAVAILABLE, "no container engine at %.380s: start %s, or name "
			  "its socket with --engine", why.text, c->engine_origin == ORIGIN_NONE ?
			  "Docker, podman.socket or balenaEngine" : "one");
}

/* Finds containers of tasks before this host has a node: an earlier node, whose data folder is
 * lost, created them. Without an answer there are none: this only serves a hint. */
static struct list find_leftovers(const char *path, struct arena *a)
{
	struct list found = { NULL, 0 };
	struct errmsg ignored;
	struct slice body;

	if (daemon_client_get(path, a, "/containers/json?all=1&filters=%7B%22label%22%3A%5B%22"
		     LABEL_NODE_ID "%22%5D%7D", &body, &ignored) != 200 ||
	    container_list_parse(a, body, &found, &ignored) < 0)
		found.count = 0;
	return found;
}

static void tell_leftovers(const struct list *found)
{
	if (!found->count)
		return;
	output_printf(OUTPUT_OUT,
		"\nThis host has %u containers of an earlier node, which the swarm does not know. "
		"Their networks can keep new tasks from starting. To remove them:\n\n"
		"    docker rm -f", (unsigned)found->count);
	for (uint32_t i = 0; i < found->count; i++)
		output_printf(OUTPUT_OUT, " %.12s", LIST_AT(found, struct container, i)->id);
	output_printf(OUTPUT_OUT, "\n");
}

/* Tests the manager's address before anything is created, because a wrong address is the most
 * likely mistake. Retries after a refusal: the manager may just be starting. Replaces a host name
 * by the address that has answered. */
static int wait_manager(struct arena *a, const char **manager, struct errmsg *msg)
{
	uint64_t end = clock_now_ms() + ANSWER_MS;
	const char *given = *manager;
	struct errmsg why;
	int err;

	for (int is_first = 1;; is_first = 0) {
		why = (struct errmsg){ { 0 } };
		err = address_of_manager(a, given, true, is_first ? FIRST_MS : ANSWER_MS / 4,
					 manager, &why);
		if (err == ERR_INVALID || err == ERR_NOT_FOUND)
			return errmsg_set(msg, err, "HOST %s%s%s", err == ERR_INVALID ? "" : given,
					  err == ERR_INVALID ? "" : ": ", why.text);
		if (err == 0 || clock_now_ms() >= end)
			break;
		if (is_first)
			output_printf(OUTPUT_ERR, "waiting up to %d s for a manager at %s (%s)\n",
				      ANSWER_MS / 1000, given, why.text);
		(void)poll(NULL, 0, ANSWER_AGAIN_MS);
	}
	if (err < 0)
		errmsg_set(msg, err, "no manager answers at %s after %d s (%.100s): check the "
			   "address, that a manager runs there, and that TCP port %u is open "
			   "between the hosts%s", given, ANSWER_MS / 1000, why.text,
			   address_port(given) ? address_port(given) : CLUSTER_PORT,
			   ip_family(address_ip(given)) == IP_V4 ? "" :
			   "; an older swarm needs 'swarmbox swarm update --ipv6'");
	return err;
}

/* The daemon's messages and lb's go to that file, including those of failed assertions. */
static int open_log_file(const struct daemon_config *c, struct errmsg *msg)
{
	char path[FILE_PATH_MAX + 32];
	int err = file_mkdirs(c->run_dir, 0755, msg);

	snprintf(path, sizeof(path), "%s/swarmbox.log", c->run_dir);
	return err < 0 ? err : log_open(path, msg);
}

/* Runs the daemon in its own session, without a terminal. */
static int run_detached(struct daemon_config *c)
{
	struct errmsg msg = { { 0 } };
	int null;

	if (open_log_file(c, &msg) < 0) {
		(void)!write(c->ready_fd, msg.text, strlen(msg.text));
		return 1;
	}
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (null >= 0 && dup2(null, 0) >= 0)
		close(null);	/* otherwise stdin stays the terminal, which the daemon never
				 * reads */
	return daemon_run(c);
}

/* Says that the user has to wait. A signal handler may call it. */
static void tell_silence(int signal)
{
	static const char text[] = "waiting up to 60 s until this node is ready; 'swarmbox info' "
		"lists the managers that do not answer\n";

	(void)signal;
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
}

/* Waits for the daemon's message. 0: it is ready; 1: it is locked. */
static int wait_ready(int fd, const struct daemon_config *c, struct errmsg *msg)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	char text[ERRMSG_MAX] = "";
	ssize_t n;

	if (poll(&p, 1, SILENT_MS) == 0) {
		tell_silence(0);
		(void)poll(&p, 1, READY_MS - SILENT_MS);
	}
	if (p.revents == 0)
		return errmsg_set(msg, ERR_TIMEOUT, "not ready after %d s: see %s/swarmbox.log",
				  READY_MS / 1000, c->run_dir);
	n = read(fd, text, sizeof(text) - 1);
	if (strcmp(text, "ready\n") == 0)
		return 0;
	if (n > 0 && slice_has_prefix(slice_of(text), "locked"))
		return 1;
	return errmsg_set(msg, ERR_IO, "%s", n > 0 ? text : "the daemon ended: see its log");
}

/* Starts the daemon in the background. Returns the exit status, or < 0: it waits for its unlock
 * key, and the user was told so. */
static int start_detached(struct daemon_config *c, const char *what, struct arena *a)
{
	struct errmsg msg = { { 0 } };
	int fds[2], said;
	pid_t pid;

	c->background_options = start_options_text(a, c);
	if (pipe2(fds, O_CLOEXEC) < 0) {
		errmsg_set(&msg, ERR_IO, "%s", strerror(errno));
		return fail_start(what, &msg);
	}
	pid = spawn_fork(&(struct spawn_copy){ .has_own_session = true }, &msg);
	if (pid < 0)
		return fail_start(what, &msg);
	if (pid == 0) {
		close(fds[0]);
		c->ready_fd = fds[1];
		_exit(run_detached(c));
	}
	close(fds[1]);
	said = wait_ready(fds[0], c, &msg);
	close(fds[0]);
	if (said < 0)
		return fail_start(what, &msg);
	if (said == 0)
		return 0;
	output_printf(OUTPUT_ERR, "swarmbox: %s: this node is locked: unlock it with 'swarmbox "
		      "swarm unlock'\n", what);
	return -1;
}

static int parse_start_options(const struct command *command, const char *path, struct arena *a,
			       int argc, char **argv, struct option_result *r)
{
	struct errmsg msg = { { 0 } };
	struct buf help;

	if (option_parse(command, a, argc, argv, r, &msg) < 0) {
		output_printf(OUTPUT_ERR, "swarmbox: %s: %s: see '%s --help'\n", argv[0], msg.text,
			      path);
		return 125;
	}
	if (!r->help)
		return 0;
	buf_init(&help, 65536);
	option_help(command, path, &help);
	output_printf(OUTPUT_OUT, "%s", buf_str(&help));
	return -1;
}

static void say_welcome(const struct daemon_config *c, struct slice node_id)
{
	output_printf(OUTPUT_OUT,
		"Swarm initialized: current node (%.*s) is now a manager.\n\n"
		"To run something on it:\n\n"
		"    swarmbox compose up -d    # in the folder of a compose file\n"
		"    swarmbox service create --name web --replicas 2 --publish 8080:80 IMAGE\n\n"
		"To add a worker or a manager, run one of these here, and then run what it prints "
		"on the new node:\n\n"
		"    swarmbox swarm join-token worker\n"
		"    swarmbox swarm join-token manager\n\n"
		"To use the docker command with this swarm, set DOCKER_HOST=unix://%s\n",
		SLICE_ARGS(node_id), c->api_path);
	if (!docker_socket_is_ours(c))
		output_printf(OUTPUT_OUT,
			"For all of Docker's tools at once, run 'swarmbox docker-socket on'.\n");
}

/* Returns the word that starts this binary in the user's shell. */
static const char *name_own_program(struct arena *a)
{
	const char *path = program_installed_path();

	for (struct slice rest = slice_of(getenv("PATH")); rest.len;) {
		struct slice folder = slice_cut(&rest, ':');
		const char *found = arena_printf(a, "%.*s/swarmbox", SLICE_ARGS(folder));

		if (same_file(found, path))
			return "swarmbox";
	}
	return words_quote(a, path);
}

/* Tells how the node returns after a reboot, if this command has started its daemon. */
static void tell_reboot(const struct daemon_config *c, struct arena *a)
{
	const char *options = c->background_options;

	if (!options)
		return;
	const char *program = name_own_program(a), *blank = *options ? " " : "";

	output_printf(OUTPUT_OUT,
		"\nAfter a reboot, start this node again with 'swarmbox manager "
		"--foreground=false'%s. Or let a service do that at each boot:\n\n"
		"    %s daemon install%s%s\n",
		*options ? " and the options below" : "", program, blank, options);
}

/* Asks the daemon what this node is now, and tells the user. */
static int tell_new_node(const struct daemon_config *c, struct arena *a, struct errmsg *msg)
{
	const struct json *info, *keys;
	struct slice body, key;
	int status = daemon_client_get(c->api_path, a, "/info?scope=swarm", &body, msg);
	int err = status < 0 ? status : json_parse(a, body, &info, msg);

	if (err < 0)
		return err;
	info = json_get(info, "Swarm");
	if (c->joins) {
		output_printf(OUTPUT_OUT, "This node joined a swarm as a %s.\n",
			      json_is_true(json_get(info, "ControlAvailable")) ? "manager" :
										 "worker");
		return 0;
	}
	say_welcome(c, json_string(json_get(info, "NodeID")));
	/* The audit log would note the reading of a key that does not exist. */
	if (!json_is_true(json_get(json_get(json_get(json_get(info, "Cluster"), "Spec"),
					    "EncryptionConfig"), "AutoLockManagers")))
		return 0;
	if (daemon_client_get(c->api_path, a, "/swarm/unlockkey", &body, msg) != 200 ||
	    json_parse(a, body, &keys, msg) < 0)
		return ERR_UNAVAILABLE;
	key = json_string(json_get(keys, "UnlockKey"));
	if (key.len)
		output_printf(OUTPUT_OUT, "\n" SWARM_UNLOCK_HELP, SLICE_ARGS(key));
	return 0;
}

static void take_hostname(struct manager_config *node)
{
	static struct utsname name;

	node->hostname = uname(&name) == 0 ? name.nodename : "localhost";
}

/* Writes the request that creates the node. Wipes the token from argv, which every user can read,
 * also that of the forked daemon. */
static void write_first_request(struct daemon_config *c, const struct start_options *o,
				const char *manager, struct arena *a)
{
	struct swarm_entry e = {
		.listen_addr = o->listen_addr, .advertise_addr = o->advertise_addr,
		.availability = o->availability, .join_token = o->token,
		.auto_lock_managers = o->autolock == OPTION_YES,
		.force_new_cluster = o->force_new_cluster == OPTION_YES,
		.data_path_addr = o->data_path_addr,
		.data_path_port = (uint64_t)o->data_path_port.value,
		.default_addr_pool = o->default_addr_pool,
		.spec.labels = web_settings_labels(a, &o->web),
		.subnet_size = (uint64_t)o->subnet_size.value,
		.spec.ca.node_cert_expiry = o->cert_expiry.value,
		.spec.dispatcher = { o->heartbeat.value },
		.spec.raft = { .snapshot_interval = (uint64_t)o->snapshot_interval.value,
			       .keep_old_snapshots = &(uint64_t){ (uint64_t)o->snapshots.value } },
		.spec.orchestration = { o->task_history.given ? o->task_history.value : 5 },
	};
	struct json_writer w;
	struct buf body;

	if (slice_is(slice_of(e.listen_addr), ADDRESS_UNSAID))
		e.listen_addr = "0.0.0.0";	/* the same, but a repair applies it */
	if (manager)
		e.remote_addrs = strings_with(a, &e.remote_addrs, manager);
	buf_init(&body, JSON_TEXT_MAX);
	json_begin(&w, &body);
	model_encode(&w, &swarm_entry_table, MODEL_API, &e);
	c->request = arena_copy(a, buf_slice(&body));
	c->joins = manager != NULL;
	buf_wipe(&body);
	if (o->token)
		mem_wipe((char *)(uintptr_t)o->token, strlen(o->token));
}

/* Asks the daemon that runs on this host to create the node. */
static int request_node(const struct daemon_config *c, struct arena *a, struct errmsg *msg)
{
	const char *query = c->engine_origin != ORIGIN_OPTION ? "" :
		cli_path(a, "&engine=%s", engine_socket_absolute(a, c->engine_path));
	const struct http_request request = {
		.method = SLICE("POST"), .content_type = SLICE("application/json"),
		.target = slice_of(arena_printf(a, "/swarm/%s?repair=1%s",
						c->joins ? "join" : "init", query)),
		.body = c->request,
	};
	struct slice answer;
	int status;

	signal(SIGALRM, tell_silence);
	alarm(SILENT_MS / 1000);
	status = daemon_client_ask(c->api_path, a, &request, ANSWER_MS + READY_MS, &answer, msg);
	alarm(0);
	if (status < 0 || status / 100 == 2)
		return status < 0 ? status : 0;
	return errmsg_set(msg, ERR_UNAVAILABLE, "%s", cli_error_text(a, status, answer));
}

/* Returns 1 if the running daemon would create a swarm without the encryption that `init` means. */
static int would_skip_encryption(const struct daemon_config *c, const struct start_options *o,
				 struct arena *a)
{
	if (o->web.encrypts == OPTION_NO || daemon_client_has_node(c->api_path, a))
		return 0;
	return daemon_client_is_older(c->api_path, a);
}

/* Finds what prevents the new node, as far as that is known before it is created. */
static int check_new_node(const struct daemon_config *c, const struct start_options *o,
			  const char **manager, int is_served, struct arena *a, struct errmsg *msg)
{
	struct manager_config advertised = { .listen_addr = "0.0.0.0:2377" };

	if (!is_served && access(c->data_dir, X_OK) < 0 && errno == EACCES)
		return errmsg_set(msg, ERR_DENIED, "%s: permission denied: run this as root",
				  c->data_dir);
	if (!is_served && node_file_exists(c->data_dir) && (!*manager || o->foreground > 0))
		return errmsg_set(msg, ERR_EXISTS, "this node is already part of a swarm: start it "
				  "with 'swarmbox manager', or start its service. Then "
				  "repair it with 'swarmbox join', or remove it and its "
				  "containers with 'swarmbox leave'");
	if (is_served && (o->data_dir || *c->tls_files || o->foreground > 0))
		return errmsg_set(msg, ERR_IN_USE, "a daemon is already running at %s: stop it "
				  "first, or omit --data-dir, --tls... and --foreground",
				  c->api_path);
	if (is_served && !*manager && would_skip_encryption(c, o, a))
		return errmsg_set(msg, ERR_UNSUPPORTED, "the running daemon is an older version, "
				  "which would not encrypt the swarm: restart it with this "
				  "version, for example with 'systemctl restart swarmbox'");
	if (*manager && address_check_manager(a, *manager, msg) < 0)
		return errmsg_set(msg, ERR_INVALID, "HOST %s", arena_str(a, slice_of(msg->text)));
	if (*manager && !o->token)
		return errmsg_set(msg, ERR_INVALID, "a token is needed: 'swarmbox swarm join-token "
				  "worker' on a manager prints the whole command");
	if (address_advertise(a, o->advertise_addr, "0.0.0.0", &advertised, msg) < 0)
		return ERR_INVALID;
	if (!is_served && check_engine(c, a, msg) < 0)
		return ERR_UNAVAILABLE;
	return *manager ? wait_manager(a, manager, msg) : 0;
}

/* Has an existing node join its own swarm again. */
static int start_repair(struct daemon_config *c, const struct start_options *o, int is_served,
			struct arena *a)
{
	struct errmsg msg = { { 0 } };

	c->awaits_repair = 1;
	if (!is_served && start_detached(c, "join", a) != 0)
		return 1;
	int err = request_node(c, a, &msg);

	if (err == ERR_IO)	/* a manager restarts when it learns that its log is outdated */
		err = request_node(c, a, &msg);
	if (err < 0 || daemon_client_await_leader(c->api_path, a, &msg) < 0)
		return fail_start("join", &msg);
	output_printf(OUTPUT_OUT,
		"This node is back in its swarm, with its id, role, containers and volumes.\n");
	if (o->availability || o->data_path_addr)
		output_printf(OUTPUT_OUT, "It keeps its availability and data path, too: see "
			      "'swarmbox node update'.\n");
	tell_reboot(c, a);
	return 0;
}

/* Creates a new node. manager: the one to join; NULL for a new swarm. */
static int start_new(struct daemon_config *c, const struct start_options *o, const char *manager,
		     struct arena *a)
{
	/* A container's process must stay in the foreground, and a restarted container continues
	 * with its existing node. */
	int in_container = getenv(HOST_ROOT_IN_IMAGE) != NULL;
	int is_served = daemon_client_is_served(c->api_path);
	const char *name = manager ? "join" : "init";
	struct errmsg msg = { { 0 } };
	struct list leftovers;
	int status;

	if (in_container && !is_served && node_file_exists(c->data_dir))
		return daemon_run(c);
	if (check_new_node(c, o, &manager, is_served, a, &msg) < 0)
		return fail_start(name, &msg);
	write_first_request(c, o, manager, a);
	if (manager &&
	    (is_served ? daemon_client_has_node(c->api_path, a) : node_file_exists(c->data_dir)))
		return start_repair(c, o, is_served, a);
	if (!is_served && (in_container || o->foreground == OPTION_YES))
		return daemon_run(c);
	leftovers = find_leftovers(c->engine_path, a);
	status = is_served ? 0 : start_detached(c, name, a);
	if (status != 0)
		return status;
	if ((is_served && request_node(c, a, &msg) < 0) || tell_new_node(c, a, &msg) < 0)
		return fail_start(name, &msg);
	tell_reboot(c, a);
	engine_socket_tell(c, a);
	tell_leftovers(&leftovers);
	return 0;
}

/* Stores the given addresses in an existing node's file, because --force-new-cluster is often used
 * after moving a host. Fails while the node runs. */
static int move_node(const struct daemon_config *c, const struct start_options *o, struct arena *a,
		     struct errmsg *msg)
{
	struct manager_config node = { 0 };
	struct datadir dir;
	int founder, err = daemon_open_folder(&dir, c->data_dir, msg);

	if (err == ERR_LOCKED)
		return errmsg_set(msg, err, "--force-new-cluster: this node's daemon is running: "
				  "stop it first (its containers keep running)");
	if (err < 0)
		return err;
	err = node_file_load(a, c->data_dir, &node, &founder, msg);
	node.is_clone = 0;
	if (err == 0 && node.raft_id == 0) {	/* restored from a backup */
		recover_draw_raft_id(&node);
		err = engine_socket_save(c, &dir, msg);
	}
	if (err == 0)
		err = address_full(a, "--listen-addr", o->listen_addr, node.listen_addr,
				   &node.listen_addr, msg);
	if (err == 0 && (o->advertise_addr || o->listen_addr))
		err = address_advertise(a, o->advertise_addr, node.advertise_addr, &node, msg);
	if (err == 0)
		err = node_file_save(c->data_dir, &node, founder, msg);
	datadir_close(&dir);
	return err;
}

static const char *refuse_forced(const struct start_options *o)
{
	if (o->default_addr_pool.count || o->subnet_size.given)
		return "the address pool cannot change: omit --default-addr-pool";
	if (o->data_path_addr || o->data_path_port.given)
		return "the data path cannot change: omit --data-path-addr and --data-path-port";
	if (o->availability && strcmp(o->availability, "active") != 0)
		return "this does not change the node: omit --availability, and use 'swarmbox node "
			"update' afterwards";
	if (o->autolock != 0)
		return "this does not change autolock: omit --autolock, and use 'swarmbox swarm "
			"update' afterwards";
	return NULL;
}

/* Asks the daemon of this host to restart as its swarm's only manager, and waits until it
 * answers. */
static int request_forced(struct daemon_config *c, const struct start_options *o, struct arena *a)
{
	struct errmsg msg = { { 0 } };
	struct slice info;

	write_first_request(c, o, NULL, a);
	if (request_node(c, a, &msg) < 0 ||
	    daemon_client_get(c->api_path, a, "/info?scope=swarm", &info, &msg) < 0)
		return fail_start("init", &msg);
	return 0;
}

/* Runs `init --force-new-cluster` on an existing node. */
static int start_forced(struct daemon_config *c, const struct start_options *o, struct arena *a)
{
	int stay = o->foreground == OPTION_YES || getenv(HOST_ROOT_IN_IMAGE);
	int is_served = !stay && daemon_client_is_served(c->api_path);
	const char *refused = refuse_forced(o);
	struct errmsg msg = { { 0 } };
	int founder, status;

	if (node_file_load(a, c->data_dir, &c->node, &founder, &msg) == ERR_NOT_FOUND)
		errmsg_set(&msg, ERR_NOT_FOUND, "--force-new-cluster: %s does not contain a node",
			   c->data_dir);
	else if (refused)
		errmsg_set(&msg, ERR_INVALID, "--force-new-cluster: %s", refused);
	else if (!msg.text[0] && c->node.raft_id == 0 && calls_check_restored(c, &msg) < 0)
		return fail_start("init", &msg);
	else if (!msg.text[0] && !is_served && move_node(c, o, a, &msg) == 0)
		msg.text[0] = '\0';	/* it may mention a daemon that has ended meanwhile */
	if (msg.text[0])
		return fail_start("init", &msg);
	c->node.begin = RAFT_FORCE;
	if (stay)
		return daemon_run(c);
	status = is_served ? request_forced(c, o, a) : start_detached(c, "init", a);
	if (status == 0)
		output_printf(OUTPUT_OUT,
			"Swarm recovered: this node (%s) is now its only manager; everything that "
			"its log contained is kept.\n\n"
			"Former managers must join again. On each of them that still exists, run "
			"the command that 'swarmbox swarm join-token manager' prints on "
			"this node.\n",
			c->node.node_id);
	if (status == 0)
		tell_reboot(c, a);
	return status;
}

static int start_with(const struct command *command, const struct option_result *r,
		      const char *name, struct daemon_config *c, struct arena *a)
{
	const struct start_options *o = r->values;
	struct errmsg msg = { { 0 } };
	const char *manager = NULL;

	/* OpenRC discards a service's output. If the file fails, `swarmbox logs` still works. */
	if (detached_is_service() && log_is_discarded())
		(void)open_log_file(c, NULL);
	if (c->core_dumps)
		daemon_allow_dumps();
	if (safe_mode_choose(o->safe_mode, &c->node.is_safe_mode, &msg) < 0)
		return fail_start(name, &msg);
	if ((command == init_commands || command == join_commands) && o->foreground != OPTION_YES &&
	    !o->data_dir)
		service_manager_await(c->api_path);
	if (engine_socket_choose(c, &msg) < 0)
		return fail_start(name, &msg);
	take_hostname(&c->node);
	c->node.engine_socket = c->engine_path;
	c->node.data_dir = c->data_dir;
	if (command == init_commands && o->force_new_cluster == OPTION_YES)
		return start_forced(c, o, a);
	if (command == join_commands)
		manager = r->args[0];
	/* An address gets its port here, for the messages; a host name is tried later. */
	if (manager)
		(void)address_full(a, "HOST", manager, NULL, &manager, NULL);
	if (command != manager_commands && command != worker_commands)
		return start_new(c, o, manager, a);
	if (o->foreground == OPTION_NO)
		return start_detached(c, name, a);
	if (detached_take_over(c, a, &msg) < 0)
		return fail_start(name, &msg);
	if (isatty(STDERR_FILENO))
		output_printf(OUTPUT_ERR,
			      "This node runs until you press Ctrl-C; its containers keep "
			      "running. In the background: 'swarmbox %s --foreground=false'\n",
			      name);
	return daemon_run(c);
}

static int start_node(const struct command *command, const char *path, int argc, char **argv)
{
	static struct daemon_config c;	/* an initializer would put its 20 KB into the binary */
	struct errmsg msg = { { 0 } };
	struct option_result r;
	struct arena a;
	int status;

	c.ready_fd = -1;
	daemon_hide();
	arena_init(&a);
	status = parse_start_options(command, path, &a, argc, argv, &r);
	if (status == 0 && start_options_take(r.values, &c, &msg) < 0)
		status = fail_start(argv[0], &msg);
	if (status == 0) {
		program_choose(&c, strchr(path, ' ') + 1, argv + 1, &a);
		status = start_with(command, &r, argv[0], &c, &a);
	}
	mem_wipe(c.unlock_key, sizeof(c.unlock_key));
	arena_done(&a);
	return status < 0 ? 0 : status;	/* < 0: the user asked only for help, or the node is
					 * locked */
}

int init_main(int argc, char **argv)
{
	return start_node(init_commands, "swarmbox init", argc, argv);
}

int join_main(int argc, char **argv)
{
	return start_node(join_commands, "swarmbox join", argc, argv);
}

int manager_main(int argc, char **argv)
{
	return start_node(manager_commands, "swarmbox manager", argc, argv);
}

int worker_main(int argc, char **argv)
{
	return start_node(worker_commands, "swarmbox worker", argc, argv);
}
