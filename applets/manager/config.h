/* config.h - how a manager was started. Pure. */
#ifndef SB_APPLETS_MANAGER_CONFIG_H
#define SB_APPLETS_MANAGER_CONFIG_H
#include "crypt/seal.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/table.h"
#include "raft/raft.h"

#define RARE_POOL "10.208.0.0/12" /* the part of Docker's pool that a new swarm uses first */

struct manager_config {		/* all borrowed for the manager's life */
	const char *node_id;
	uint64_t raft_id;		/* raft/raft.h: never reuse an earlier one */
	enum raft_begin begin;		/* raft/raft.h: what to do at EVENT_START */
	/* "ADDRESS:PORT" of managers: asks them to let this node join if the log does not name it
	 * as a member. */
	struct strings contacts;
	const char *hostname;
	const char *listen_addr;	/* "0.0.0.0:2377" */
	const char *advertise_addr;	/* "192.0.2.2:2377", "" if none was found */
	int advertise_fixed;		/* it was never an address of this host, so the driver does
					 * not replace it when the host's addresses change */
	/* For the driver: the address or interface that advertise_addr keeps to; "": none, NULL:
	 * not decided yet. And the address of --data-path-addr, if the host had it; else "". */
	const char *advertise_named, *data_path_named;
	/* The client's request for a new swarm: struct swarm_entry as JSON; NULL: docker's
	 * defaults. */
	const char *wishes;
	const char *default_pool;	/* if the wishes name no pool; NULL: see RARE_POOL */
	int availability;		/* enum node_availability of this node; also only for a new
					 * swarm */
	const char *data_path_addr;	/* only for a new node: its ADDRESS_LABEL; NULL: none */
	/* Also only for a new swarm: its id (NULL: random); its root certificate and key as PEM
	 * (NULL: other nodes cannot join). */
	const char *swarm_id, *root_cert, *root_key;
	/* The unlock key that seals the data folder, as text (crypt/token.h); NULL = none. If it is
	 * set, a new swarm starts with autolock. Copied. */
	const char *unlock_key;
	const char *error;		/* for /info: why this node cannot work; NULL = it can */
	/* On a worker, the driver keeps these current: since when no leader has spoken (monotonic;
	 * 0: it has a leader); whether any has in this process; why not, or NULL. */
	uint64_t lost_ms;
	int had_leader;
	const char *lost_why;
	int follows_manager;		/* as in the last struct session_node */
	int is_clone;			/* another host runs this node, so this host does not */
	struct seal_key secrets;	/* random: source of the swarm's secrets */
	const char *engine_socket;	/* for /info: the local engine's socket */
	const char *data_dir;		/* for /info */
	uint32_t snapshot_entries;	/* save a snapshot after so many entries; 0:
					 * MANAGER_LOG_ENTRIES_MAX */
	uint32_t list_piece_bytes;	/* bytes in each piece of a long answer; 0: 64 KB */
	uint32_t level;			/* 0: LEVEL_OWN; the simulator also runs older binaries */
	/* As the leader, it answers the API, but runs no control loop, stores no report and sends
	 * no assignment. The nodes keep their containers as they do without a manager. */
	int is_safe_mode;
};

/* Returns the level of the manager's binary (model/level.h). */
static inline uint32_t manager_level(const struct manager_config *config)
{
	return config->level ? config->level : LEVEL_OWN;
}
#endif
