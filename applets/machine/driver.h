/* driver.h - creates and controls machines: one file for each provider, with a common interface.
 * Pure.
 *
 * To add a driver: write drivers/NAME.c with a table of its settings and the functions of struct
 * driver, and add a row to driver.c. Flags, help, completion, the environment, and reading and
 * writing config.json all use that table. drivers/none.c is the smallest one.
 *
 * A driver decides what to request and interprets the answers. It reaches the provider with
 * call_provider (call.h: JSON, retries, rate limits), and programs, files and the clock with
 * m->world (world.h). So its test can provide answers and check the requests:
 * tests/unit/machine/test_machine_store.c and machine_fake.h.
 *
 * Rules for `create`; a driver whose machines cost money follows cloud.h, too:
 *
 * - Do not create again what the config lists as existing: --resume calls `create` again.
 * - On failure just return. The caller then calls `remove`, which handles every incomplete state.
 * - m->world->wait returns 1 after Ctrl-C: then return ERR_UNAVAILABLE.
 */
#ifndef SB_MACHINE_DRIVER_H
#define SB_MACHINE_DRIVER_H
#include "applets/machine/machine.h"
#include "base/err.h"

enum setting_kind {
	SETTING_TEXT,
	SETTING_NUMBER,
	SETTING_FLAG,
	SETTING_LIST,		/* the flag may be repeated */
	SETTING_WORDS,		/* one text, "a,b"; repeated flags are joined so */
};

enum { SETTING_SECRET = 1 };	/* only written to config.json if the user asks for it. A value
				 * "@PATH" names a file with the secret, and is saved */

enum {
	SETTING_KEY_ID = 2,	/* names the key that the secrets belong to: if the flag names
				 * another key than the variable, their variables are ignored */
	SETTING_FIXED = 4,	/* a text or a flag that --resume must not change */
	SETTING_SIGNED = 8,	/* a number that may be negative */
};

enum { SETTING_EACH = 64 };	/* a text or a number that may be given once for each name of
				 * `create`: see host_values.h */

/* One flag of `create`, and its place in the config. */
struct setting {
	const char *flag;	/* "digitalocean-region" */
	const char *variable;	/* "DIGITALOCEAN_REGION": environment variable, or NULL. A flag of
				 * `create` may have several, between blanks: the first that is
				 * set counts */
	const char *key;	/* "Region": member of "Driver" in config.json, with
				 * docker-machine's name, if it has one */
	enum setting_kind kind;
	unsigned flags;
	const char *preset;	/* default value; NULL: "", 0, false, or an empty list */
	const char *help;	/* one line, without a full stop */
};

enum driver_act { DRIVER_START, DRIVER_STOP, DRIVER_KILL, DRIVER_RESTART };

struct cloud;

/* Reads the machine's current state, and its address, if that has changed. */
typedef int (*driver_look)(struct machine *m, enum machine_state *state, struct errmsg *msg);

struct driver {
	const char *name;
	const struct setting *settings;		/* ended by flag = NULL */
	/*
	 * Checks settings and account before anything is created. After an error, `create` ends
	 * with status 3.
	 */
	int (*check)(struct machine *m, struct errmsg *msg);
	/*
	 * Creates the machine. Returns when it runs and its address is known, and sets
	 * MACHINE_ADDRESS. A driver that creates the SSH login needs a key: machine_make_key.
	 */
	int (*create)(struct machine *m, struct errmsg *msg);
	/* Removes everything that `create` created at the provider, also after a failure. Ignores
	 * what the provider itself reports as gone. */
	int (*remove)(struct machine *m, struct errmsg *msg);
	/* Starts the action; the caller then waits for the state. ERR_UNSUPPORTED if the driver
	 * cannot do it. After a start, the address may have changed: `state` updates it. */
	int (*act)(struct machine *m, enum driver_act act, struct errmsg *msg);
	driver_look state;
	const struct cloud *cloud;	/* NULL without a provider */
	/* 1: without SSH and provisioning: uses the existing engine as it is */
	int engine_only;
	/* 1: the host existed before: an SSH refusal will not disappear by waiting */
	int existing;
	/* 1: only this computer reaches the machine, so it cannot be a node of a swarm */
	int secluded;
	/* 1: the firewall of `create` opens a swarm's ports only in the private network */
	int confines_nodes;
};

/* Keys of the config: the machine's address in its provider's private network, and that network's
 * id. `state` sets the address. */
#define DRIVER_PRIVATE_ADDRESS "PrivateIPAddress"
#define DRIVER_PRIVATE_NETWORK "VpcId"

/* Sorted by name, ended by NULL. */
extern const struct driver *const drivers[];
/* Returns NULL if there is no such driver. */
const struct driver *driver_find(const char *name);

/* These read and write m's settings by config key ("Region"), as stored in m->config. "" or 0: not
 * set. */
const char *driver_text(const struct machine *m, const char *key);
int64_t driver_number(const struct machine *m, const char *key);
int driver_flag(const struct machine *m, const char *key);
void driver_set_text(struct machine *m, const char *key, const char *value);
void driver_set_number(struct machine *m, const char *key, int64_t value);

/* Returns the driver's setting with this key, which must exist. */
const struct setting *driver_setting(const struct machine *m, const char *key);
/* Sets msg to "--FLAG VALUE: text" (printf rules) for that setting. Returns ERR_INVALID. */
int driver_refuse(const struct machine *m, const char *key, struct errmsg *msg,
		  const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Returns text, or for "@PATH" that file's content. Errors of struct world's read_file. */
int driver_read_secret(struct machine *m, const char *text, const char **value, struct errmsg *msg);
/*
 * Returns the value of a secret setting: what `create` is given, else the saved one, else the
 * environment's; that also replaces a saved secret after the provider's refusal. ERR_DENIED: it is
 * missing; msg names the file, or the flag and the variable. Never print the value.
 */
int driver_secret(struct machine *m, const char *key, const char **value, struct errmsg *msg);
/* Returns 1 if the user has given no such secret, or its file does not exist. */
int driver_lacks_secret(struct machine *m, const char *key);

/* Returns a setting, or else its variable or preset: docker-machine's configs lack our settings. */
const char *driver_text_or_default(const struct machine *m, const char *key);

/* ---- steps that several drivers have ---- */

/* Finds the text for cloud-init: the file that the setting "UserDataFile" names, or else a script
 * that installs the engine. */
int driver_user_data(struct machine *m, const char **data, struct errmsg *msg);
/* Checks that this file, and the file in the setting `key`, can be read. msg names the flag. */
int driver_check_files(struct machine *m, const char *key, struct errmsg *msg);

/* If the provider has refused to create a server (ERR_INVALID, ERR_NOT_FOUND), adds these settings
 * (keys, ended by NULL) with their flags to msg. Returns err. */
int driver_name_settings(const struct machine *m, const char *const *keys, int err,
			 struct errmsg *msg);

/* Stores the machine's address as a provider returned it in `field`. ERR_CORRUPT, with msg, if it
 * is not an address: it becomes a part of commands. */
int driver_take_address(struct machine *m, const char *address, const char *field,
			struct errmsg *msg);
/* Reads the state without the provider: a machine runs if its SSH port accepts connections. */
int driver_dial(struct machine *m, enum machine_state *state);
/* Asks the machine's system to power off, or to restart. Errors of ssh_run. */
int driver_shut_down(struct machine *m, int restart, struct errmsg *msg);
/* Waits until the machine has this state, and, if it runs, an address. ERR_TIMEOUT, ERR_UNAVAILABLE
 * (Ctrl-C), or an error of the driver's `state`. */
int driver_wait(struct machine *m, enum machine_state wanted, struct errmsg *msg);
/* The same with another function for the state, whose ERR_NOT_FOUND counts only from known_ms on
 * (by the world's now_ms). */
int driver_watch(struct machine *m, driver_look look, enum machine_state wanted, uint64_t known_ms,
		 struct errmsg *msg);
#endif
