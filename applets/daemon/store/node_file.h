/* node_file.h - reads and writes node.json, which describes the node in its data folder. I/O. */
#ifndef SB_APPLETS_STORE_NODE_FILE_H
#define SB_APPLETS_STORE_NODE_FILE_H
#include "applets/manager/manager.h"
#include "base/arena.h"
#include "base/err.h"

/*
 * Parses the file's text. Strings live in a. Sets node_id, raft_id, the addresses,
 * wishes and contacts (the other managers that were known). Does not change the fields
 * that belong to this start (begin, hostname, ...).
 * *founder: this node created the swarm, so while no other manager is known, it may found the swarm
 * again if its log is empty (init was interrupted). Old files without RaftID: raft id 1, not
 * founder. Raft id 0: the folder was restored from a backup and has not run since.
 * ERR_CORRUPT: damaged.
 */
int node_file_parse(struct arena *a, struct slice text, struct manager_config *node, int *founder,
		    struct errmsg *msg);
/* Loads the file. ERR_NOT_FOUND: this folder contains no node. Other errors as node_file_parse. */
int node_file_load(struct arena *a, const char *data_dir, struct manager_config *node, int *founder,
		   struct errmsg *msg);
/* Appends the file's text to out. */
void node_file_build(const struct manager_config *node, int founder, struct buf *out);
/* Saves the file durably. */
int node_file_save(const char *data_dir, const struct manager_config *node, int founder,
		   struct errmsg *msg);
/* Returns 1 if the data folder contains a node. */
int node_file_exists(const char *data_dir);
#endif
