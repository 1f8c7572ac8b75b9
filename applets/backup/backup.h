/* backup.h - opens and checks backup files. I/O.
 *
 * A backup is a sealed file (sealed.h; its number is the time in seconds) with the text of
 * export.h: the node, its identity, and a snapshot of everything that its manager had recorded.
 * Backups of format 1 can be read, too (folder_copy.h).
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_BACKUP_BACKUP_H
#define SB_APPLETS_BACKUP_BACKUP_H
#include "applets/backup/folder_copy.h"
#include "applets/backup/format.h"
#include "applets/lib/cli/cli.h"
#include "applets/daemon/store/identity.h"
#include "applets/daemon/store/sealed.h"

enum { BACKUP_KEY_FILE_MAX = 256 };	/* a locked one has 88 bytes */

struct recovery;

extern const struct sealed_kind backup_kind;
extern const struct command backup_commands[], restore_commands[];

/* Lives in the caller's memory; large. */
struct backup {
	struct sealed_place place;	/* read */
	struct manager_config node;	/* read: from node.json */
	struct identity identity;	/* read */
	struct backup_seen seen;	/* read */
	struct folder_copy copy;	/* read: of format 1; else its count is 0 */
	uint32_t level;			/* read: of the state (model/level.h) */
	struct sealed_reader file;	/* private */
	uint64_t state_at;		/* private: offset of the snapshot */
};

/*
 * Reads the whole file, and starts a manager from it in memory as --force-new-cluster does: so
 * everything that this function accepts can be restored. If seen.is_locked, it has checked only
 * that the file is whole. Strings are in a. place: an open file, which the caller owns.
 * ERR_CORRUPT: not a backup, damaged, truncated, or made with another key.
 * ERR_UNSUPPORTED: made by a newer version. On failure all keys are wiped.
 */
int backup_open(struct backup *b, const struct sealed_place *place, const struct seal_key *key,
		struct arena *a, struct errmsg *msg);
/* Returns the next piece of the snapshot from offset, valid until the next call; empty at the
 * end. Not for format 1. */
int backup_read_state(struct backup *b, uint64_t offset, struct slice *piece, struct errmsg *msg);
/* Loads the snapshot into a new manager. Not for format 1. */
int backup_load(struct backup *b, struct manager *m, struct errmsg *msg);
/* Creates the data folder. changed: NULL, or such a manager, whose state is written instead. */
int restore_node(struct backup *b, const char *data_dir, struct manager *changed,
		 struct errmsg *msg);
void backup_close(struct backup *b);
/* Calls recover_manager for a folder that discards all writes: saves and logs nothing. */
int backup_recover(struct recovery *r, struct errmsg *msg);

/*
 * Splits a path: opens its folder, and writes the last part to place->name. ERR_INVALID: no last
 * part, or it is too long. ERR_NOT_FOUND: no such folder. After success the caller closes the
 * folder.
 */
int backup_place(const char *path, struct folder *folder, struct sealed_place *place,
		 struct errmsg *msg);
/* Opens the file at path like backup_open. After success, call backup_close_path. */
int backup_open_path(struct backup *b, const char *path, const struct seal_key *key,
		     struct arena *a, struct folder *folder, struct errmsg *msg);
/* The same for the command's first argument, with the key of backup_read_key. */
int backup_open_argument(struct backup *b, struct cli *cli, const char *key_file,
			 struct folder *folder, struct errmsg *msg);
void backup_close_path(struct backup *b, struct folder *folder);
/* Reads a key from the file; with NULL, from the terminal after the prompt, or from standard input.
 * 0, or an error with msg. */
int backup_read_key(struct cli *cli, const char *key_file, const char *prompt,
		    struct seal_key *key, struct errmsg *msg);
/* The prompt for a backup's own key. */
extern const char backup_key_prompt[];
#endif
