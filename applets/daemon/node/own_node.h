/* own_node.h - this node's data folder, with its lock and its certificate. I/O.
 *
 * A new certificate is on the disk before it is used. This folder calls events/ and host/.
 */
#ifndef SB_APPLETS_DAEMON_NODE_OWN_NODE_H
#define SB_APPLETS_DAEMON_NODE_OWN_NODE_H
#include "applets/daemon/host/config.h"
#include "applets/daemon/ports/channel.h"
#include "applets/daemon/store/identity.h"
#include "applets/daemon/store/storage.h"

/* ---- own_node.c ---- */

struct own_node {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct event_queue *queue;
	struct datadir dir;
	int founder; /* true if this node must still create its swarm; stored in node.json */
	int is_manager; /* from the certificate's role */
	struct identity *trust; /* our certificate, and the roots that we trust */
	struct tls_info tls_info; /* the trusted roots and the issuer, for the worker's report */
	int64_t cert_ends_s; /* when the certificate expires, for the worker's report */
	struct channel_config channels;
};

/* As datadir_open, but waits 2 s for the lock: a killed daemon holds it until the kernel has closed
 * all its files. */
[[nodiscard]] int daemon_open_folder(struct datadir *dir, const char *path, struct errmsg *msg);
/* Opens the data folder. Returns the errors of datadir_open, or ERR_EXISTS if a new node is being
 * created and the folder already contains one. */
[[nodiscard]] int own_node_open(struct own_node *n, struct errmsg *msg);
/* Reads node.json. Errors of node_file_load, or ERR_INVALID for a restored backup. */
[[nodiscard]] int own_node_load(struct own_node *n, struct errmsg *msg);
/* Reads the certificate from the unlocked folder. Errors of identity_load, or ERR_CORRUPT. */
[[nodiscard]] int own_node_load_identity(struct own_node *n, struct errmsg *msg);
/* Writes node.json. Errors of node_file_save. */
[[nodiscard]] int own_node_save(struct own_node *n, struct errmsg *msg);
/* Stores a new node: first its certificate and engine, then node.json. 0, or an error with msg. */
[[nodiscard]] int own_node_save_new(struct own_node *n, struct errmsg *msg);
/* Sets the source of secrets in config->node, and on a founder also the root certificate. */
void own_node_take_keys(struct own_node *n);
/* Notes in node.json that the swarm exists, so that this node never founds it again after losing
 * its log. Removes the root's key from the data folder, because the log contains it now. */
[[nodiscard]] int own_node_save_founded(struct own_node *n, struct errmsg *msg);
/* Uses and saves `next` as our certificate and trusted roots. Owns `next`, even after an error. */
[[nodiscard]] int links_trust(struct own_node *n, struct identity *next, struct errmsg *msg);
/* Sets `channels`, once the role is known. */
void own_node_begin_channels(struct own_node *n);
/* Frees the certificates; the folder stays open. */
void own_node_done(struct own_node *n);

/* ---- lock.c ---- */

/* Hides this process's memory from other processes of the same user, and forbids core files. Call
 * it before reading any key. */
void daemon_hide(void);
/* Allows core files again, and logs that they contain the node's keys. */
void daemon_allow_dumps(void);
/* Protects a new data folder with config->unlock_key, if that is set. Call it before anything
 * encrypted is written to the folder. */
[[nodiscard]] int lock_create(struct own_node *n, struct errmsg *msg);
/* Carries out EFFECT_LOCK, and wipes its key. */
void lock_seal(struct own_node *n, struct storage *storage, const struct effect_lock *x);
/* Stores the folder's key unencrypted, because this node is no longer a manager. */
void lock_open(struct own_node *n);
/* Opens the data folder with an unlock key. 0, or an error of datadir_unlock. */
[[nodiscard]] int lock_try(struct own_node *n, const struct seal_key *key, struct errmsg *msg);
/* Passes the unlock key on for a restart (exec), so that the node need not be unlocked again. */
void lock_bequeath(struct own_node *n);
/* Unlocks the data folder if the key was passed on from before a restart (exec). */
void lock_inherit(struct own_node *n);
#endif
