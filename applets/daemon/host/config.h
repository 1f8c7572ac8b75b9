/* config.h - the daemon's options, and the description of its node. Pure. */
#ifndef SB_APPLETS_DAEMON_HOST_CONFIG_H
#define SB_APPLETS_DAEMON_HOST_CONFIG_H
#include "applets/daemon/store/node_file.h"
#include "base/id.h"
#include "crypt/token.h"
#include "base/ip.h"
#include "io/file.h"

/* Defaults of the options. */
#define DAEMON_DATA_DIR	      "/var/lib/swarmbox"
#define DAEMON_RUN_DIR	      "/run/swarmbox"
#define DAEMON_DOCKER_SOCKET  "/var/run/docker.sock"
#define DAEMON_READING_SOCKET "/read-only/api.sock" /* in the runtime folder */
#define DAEMON_ENGINE_HELP \
	"The container engine's socket, as unix:///PATH; without it, the node's own or the " \
	"first of Docker, Podman and balenaEngine"

enum { TLS_FILE_CA, TLS_FILE_CERT, TLS_FILE_KEY, TLS_FILES };

/* Where the engine's socket comes from (engine_socket.h). */
enum engine_origin {
	ORIGIN_NONE, /* no engine was found yet */
	ORIGIN_FOUND, /* found by a search among the usual sockets */
	ORIGIN_NODE, /* the data folder, or the request that creates the node */
	ORIGIN_OPTION, /* this process's --engine */
};

struct daemon_config {
	char data_dir[FILE_PATH_MAX];
	char run_dir[FILE_PATH_MAX];
	char engine_path[FILE_PATH_MAX]; /* the engine's socket */
	enum engine_origin engine_origin;
	char api_path[FILE_PATH_MAX]; /* swarmbox's own API socket */
	/* "127.0.0.1:2375": an address where the API is also served; "": none. */
	char api_tcp[IP_TEXT_MAX];
	const char *tls_files[TLS_FILES]; /* for api_tcp; all NULL: no TLS, only loopback */
	char record[FILE_PATH_MAX]; /* file for a recording of the manager's input; "": none */
	int core_dumps; /* allow core dumps, also after a restart */
	/* Receives "ready\n" (also outside a swarm), "locked\n" (the node waits for its unlock key)
	 * or one line with an error; -1: none. */
	int ready_fd;
	/* The first request, if `swarmbox init` or `join` started this daemon: the body of POST
	 * /swarm/init or (joins) /swarm/join. Wiped after use. If it fails, the daemon ends;
	 * without such a request, it waits for one while the data folder contains no node. */
	struct slice request;
	int joins;
	/* `join` has started an existing node to rejoin its swarm; the daemon reports "ready" at
	 * once */
	int awaits_repair;
	/* For a daemon that goes to the background: its options (detached.h). Else NULL. */
	const char *background_options;
	int has_taken_over; /* this service has stopped a daemon that ran in the background */
	/* All below are set by the daemon. create: it creates a new node (as founder if node.begin
	 * is RAFT_FOUND), and removes it again if it cannot start. */
	int create;
	/* With create and RAFT_JOIN, to join at the managers in node.contacts. token: wiped after
	 * use; a token that is too long is cut, but stays too long to be valid. availability: "" or
	 * a word. */
	char token[TOKEN_TEXT_LEN + 2];
	const char *availability;
	/* With `create`: the new swarm's unlock key, or "". Later: the key that encrypts the data
	 * folder. Wipe it after use. */
	char unlock_key[UNLOCK_TEXT_LEN + 1];
	/* With create: given by the caller. Otherwise read from the data folder (node_file.h),
	 * except node.begin, which the caller sets to RAFT_JOIN, or to RAFT_FORCE for this
	 * start. */
	struct manager_config node;
};
#endif
