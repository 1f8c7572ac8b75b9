/* machine.h - a machine: its name, its config.json, and functions for all drivers. Pure.
 *
 * The store has docker-machine's format (version 3): STORE/machines/NAME/config.json, with keys and
 * certificates in the same folder. The config is a tree (tree.h), so unknown members are preserved.
 */
#ifndef SB_MACHINE_MACHINE_H
#define SB_MACHINE_MACHINE_H
#include "applets/lib/cli/tree.h"
#include "applets/machine/world.h"
#include "base/arena.h"
#include "base/err.h"

enum {
	MACHINE_VERSION = 3,		/* of config.json */
	MACHINE_CONFIG_MAX = 1 << 20,
	MACHINE_NAME_MAX = 253,		/* a host's name (RFC 1035, 2.3.4) */
	MACHINE_ENGINE_PORT = 2376,
};

/* In docker-machine's order; the first one is "". */
enum machine_state {
	MACHINE_NONE, MACHINE_RUNNING, MACHINE_PAUSED, MACHINE_SAVED, MACHINE_STOPPED,
	MACHINE_STOPPING, MACHINE_STARTING, MACHINE_ERROR, MACHINE_TIMEOUT, MACHINE_NOT_FOUND,
};

/* "Running" */
extern const char *const machine_states[];

struct driver;

struct machine {
	const char *name;
	const char *store;		/* "/root/.docker/machine" */
	const char *folder;		/* STORE/machines/NAME */
	struct tree *config;		/* the whole config.json */
	struct tree *secrets;		/* those that this command was given, by config key */
	const struct driver *driver;	/* NULL: unknown driver */
	struct arena *arena;		/* owns everything above */
	struct world *world;
	int is_saved_secret_refused;	/* 1: prefer any other secret to the saved one */
	int is_account_unproven;	/* 1: cloud_check_account has failed */
	int skips_rate_limit;		/* 1: requests skip the queue of rate_limit.h */
	const struct machine *neighbour;	/* for `create`: a machine of the same swarm and
						 * provider that has a server; or NULL */
};

/* Members of "Driver" that all drivers share, for driver_text and driver_number. */
#define MACHINE_ADDRESS "IPAddress"
#define MACHINE_SSH_USER "SSHUser"
#define MACHINE_SSH_PORT "SSHPort"
#define MACHINE_SSH_KEY "SSHKeyPath"

/* Accepts ^[a-zA-Z0-9][a-zA-Z0-9.-]*$, at most MACHINE_NAME_MAX. */
int machine_name_is_valid(const char *name);

/* Writes config.json. Errors of io/file.h. */
int machine_save(struct machine *m, struct errmsg *msg);
/* Reads STORE/machines/NAME/config.json. Converts older versions in memory. ERR_NOT_FOUND: no such
 * machine. ERR_CORRUPT, ERR_UNSUPPORTED (a newer version). m->driver may be NULL. */
int machine_load(struct world *w, struct arena *a, const char *store, const char *name,
		 struct machine *m, struct errmsg *msg);
/* Creates a machine in memory, with its driver's defaults; writes nothing. */
void machine_new(struct world *w, struct arena *a, const char *store, const char *name,
		 const struct driver *driver, struct machine *m);
/* Lists the names of all machines, sorted like docker-machine. An empty store is not an error. */
int machine_names(struct world *w, struct arena *a, const char *store, struct strings *names,
		  struct errmsg *msg);

/*
 * Creates an ed25519 key in the machine's folder with the system's ssh-keygen (or dropbearkey),
 * unless it exists, and sets MACHINE_SSH_KEY. *public_key: "ssh-ed25519 AAAA... NAME" without a
 * line break, in the machine's arena.
 */
int machine_make_key(struct machine *m, const char **public_key, struct errmsg *msg);

/* Copies a file of at most 64 KB. The copy's mode is 0600. */
int machine_copy_file(struct machine *m, const char *from, const char *to, struct errmsg *msg);
/* Copies an existing SSH key into the machine's folder, under its own name, like docker-machine,
 * and sets MACHINE_SSH_KEY. from = "": does nothing, so that ssh uses the user's own keys. */
int machine_copy_key(struct machine *m, const char *from, struct errmsg *msg);

/* Returns the path of a file in the machine's folder. */
const char *machine_path(const struct machine *m, const char *name);
/* Returns "tcp://192.0.2.1:2376", or "" if the address is not known yet. */
const char *machine_url(const struct machine *m);
/* Returns tcp://ADDRESS:PORT for another port of the machine, in m->arena. */
const char *machine_url_at(const struct machine *m, int port);
/* Prints "(NAME) text" on stdout, to show progress. printf rules. */
void machine_say(const struct machine *m, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
#endif
