/* datadir.h - creates, locks and unlocks the data folder. I/O.
 *
 *	swarmbox.json	the marker: {"DataFormat":N}. N is the level (model/level.h) that a
 *			binary needs for this folder: that of the log, and 1 without one
 *	lock		locked by the running daemon, and contains its pid
 *	key		32 random bytes, mode 0600: the master key of all sealed files here.
 *			With autolock, sealed with an unlock key (crypt/token.h)
 *	raft/		log segments (daemon/store/wal.h) and snapshots (daemon/store/snapshot.h);
 *			`committed` says how much of the log was in force (committed.h)
 *	node.json	the node's id, role and addresses; the daemon writes it with file_write
 *	identity	its certificate and private key, sealed; likewise
 *	engine		the path of its engine's socket, unless that is Docker's; likewise
 *	assignments	of an autonomous node, with assignments.key (assignment_file.h)
 *	accept_ra	the interfaces that take router advertisements (adverts.h); likewise
 *	swarmbox	the binary of an upgrade, with swarmbox.base (daemon/processes/program.c)
 *	docker-socket	says that the host answers at Docker's socket (docker_socket.h)
 *	copies/		copies of volumes, and the work of transfers
 *	confirmations	when these copies were last current (worker/transfers/confirmations.c)
 *	folders/	the marks of users' folders (volumes/folders.h)
 *	requests/	the request log (requests/request_store.h)
 *	offsite-recovery/	the state that `offsite recover` is fetching
 *
 * Each entry needs a name here and a row in datadir.c, which says whether it outlives the node.
 */
#ifndef SB_APPLETS_STORE_DATADIR_H
#define SB_APPLETS_STORE_DATADIR_H
#include "base/err.h"
#include "crypt/seal.h"
#include "applets/daemon/store/folder.h"

#define DATADIR_NODE "node.json"
#define DATADIR_IDENTITY "identity"
#define DATADIR_ENGINE "engine"
#define DATADIR_ASSIGNMENTS "assignments"
#define DATADIR_ASSIGNMENTS_KEY "assignments.key"
#define DATADIR_ADVERTS "accept_ra"
#define DATADIR_PROGRAM "swarmbox"
#define DATADIR_DOCKER_SOCKET "docker-socket"
#define DATADIR_COPIES "copies"
#define DATADIR_CONFIRMATIONS "confirmations"
#define DATADIR_FOLDERS "folders"
#define DATADIR_REQUESTS "requests"
#define DATADIR_RECOVERY "offsite-recovery"

/* The advice for a damaged data folder. Deleting it would also delete the copies of volumes. */
#define DATADIR_REMEDY "restore the data folder from a copy; or move it away, and then use " \
	"'swarmbox join' if another manager is left, else your backup, or 'swarmbox init' for an " \
	"empty swarm"

struct datadir {
	struct folder folder;		/* read */
	struct folder raft;		/* read */
	struct seal_key key;		/* read; zeros while the folder is locked */
	uint32_t level;			/* read; set it before datadir_finish */
	int locked;			/* read */
	int in_use;			/* read, after datadir_look: a daemon uses the folder */
	struct slice key_file;		/* if set, datadir_finish writes it instead of `key` */
	int lock;			/* private */
};

/*
 * Opens and locks the folder. If it is missing or empty, creates it (0700) with its marker and key.
 * ERR_LOCKED: another daemon uses it; msg names its pid. ERR_INVALID: not a folder, or it contains
 * files that are not ours. ERR_UNSUPPORTED: created by a newer version. ERR_CORRUPT: the marker or
 * key is damaged. Other errors as in daemon/store/folder.h. On failure nothing stays open.
 */
int datadir_open(struct datadir *d, const char *path, struct errmsg *msg);
/*
 * Opens and locks a missing or empty folder for a restore. It gets a new key, but neither key nor
 * marker are written before datadir_finish, so an interrupted restore leaves no valid data folder.
 * ERR_EXISTS: it is a data folder already. Other errors as datadir_open.
 */
int datadir_begin(struct datadir *d, const char *path, struct errmsg *msg);
/* Writes key and marker, once everything else is durable. Errors of file_write. */
int datadir_finish(const struct datadir *d, struct errmsg *msg);
/* Writes the marker durably, unless it has that level. Errors of file_write. */
int datadir_mark(struct datadir *d, uint32_t level, struct errmsg *msg);
/*
 * Opens a data folder for reading: changes nothing, and prevents a daemon from starting on it until
 * datadir_close. If in_use is set, the files may change while they are read. ERR_NOT_FOUND: not a
 * data folder. Other errors as datadir_open.
 */
int datadir_look(struct datadir *d, const char *path, struct errmsg *msg);
/* Parses the content of a key file: 0 with the key; 1: it is locked; or ERR_CORRUPT. */
int datadir_key_parse(struct slice bytes, struct seal_key *key);
/* Decrypts the key of a locked folder. ERR_DENIED: wrong unlock key. Other errors as
 * folder_read. */
int datadir_unlock(struct datadir *d, const struct seal_key *unlock, struct errmsg *msg);
/* Encrypts the stored key with an unlock key, which is then needed after each start; NULL: stores
 * it unencrypted. Overwrites the file's old content. Errors of file_write; the folder is then
 * unchanged. */
int datadir_lock(const struct datadir *d, const struct seal_key *unlock, struct errmsg *msg);
/* Wipes the key from memory and releases the lock. */
void datadir_close(struct datadir *d);
/* Removes the log and the snapshots of a node that is no longer a manager, and with them the
 * need for a level. */
int datadir_wipe_log(struct datadir *d, struct errmsg *msg);
/* Removes the node's files by name, the key first and the lock last. Keeps other files and the
 * folder itself, which may be a mount. Afterwards only datadir_close may be called. */
int datadir_wipe(struct datadir *d, struct errmsg *msg);
#endif
