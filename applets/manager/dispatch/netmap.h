/* netmap.h - what the nodes must know about the swarm's networks, as records. Pure. */
#ifndef SB_APPLETS_MANAGER_DISPATCH_NETMAP_H
#define SB_APPLETS_MANAGER_DISPATCH_NETMAP_H
#include "applets/manager/dispatch/route_records.h"

/* The netmap's records (net/netmap.h): each service's ingress ports -> its tasks that run and
 * should run, and its tasks in each network; and the list of nodes. */
struct netmap_record;

struct netmap_feed {
	struct map records;	/* private: service id, "" = the nodes -> struct netmap_record */
	struct netmap_record *newest;	/* private */
	struct map nodes;	/* private: node id -> what the records say of it */
	struct map due;		/* private: ids of services whose record may have changed */
	int nodes_due, all_due;	/* private: the same for the nodes, and for all services */
	int has_sparing_node;	/* its engine stays out of the firewall */
	uint32_t level;		/* private: the swarm's, as the records have it */
	struct route_records routes;	/* read */
	uint64_t version;	/* read: of the newest record */
	struct map secrets;	/* read: service id -> its routes' secrets, a name in each line */
	uint64_t keyring_version;	/* read: counts the changes of these names */
	uint32_t published;	/* read: number of services with published ports or routes */
	struct map entries;	/* read: ids of the records' netmap_ipv6_entry -> their number */
	int encrypts;		/* private: the swarm's setting, as the records have it */
	int checks_both_paths;	/* read: as in the record of the nodes */
	int is_ipv6_open;	/* read: the swarm's setting */
	int is_sealed;		/* read: as in the record of the nodes */
	uint32_t removed;	/* read: number of records that only remove an earlier one */
};

/* Returns 1 if the service's record has room for all its tasks: their addresses, ports and names.
 * nodes: in the swarm; a global service has a task on each. */
int netmap_has_room(const struct service_spec *spec, uint64_t nodes);
void netmap_init(struct netmap_feed *f);
void netmap_done(struct netmap_feed *f);
void netmap_note(struct netmap_feed *f, const struct change *change);
/* Returns 1 if netmap_run has something to do. */
int netmap_is_due(const struct netmap_feed *f);
/* Computes some of the records whose objects have changed. The records fit together only when
 * netmap_is_due no longer holds. */
void netmap_run(struct netmap_feed *f, const struct state *s);
/* Returns the oldest record that is newer than this version (0: the oldest of all), or NULL. */
const struct netmap_record *netmap_after(const struct netmap_feed *f, uint64_t version);
/* Returns the record that follows r, or NULL. *version: that of r. */
const struct netmap_record *netmap_next(const struct netmap_record *r, uint64_t *version);
/* Returns the record that lists all nodes; NULL before netmap_run. */
const struct netmap_record *netmap_of_nodes(const struct netmap_feed *f);
/* Returns the record's text for this node: borrowed, or in a. */
const char *netmap_text(const struct netmap_record *r, const char *node_id, struct arena *a);
/* Returns the secrets of all routes that the node may have, in a; NULL: none. Managers get all,
 * workers with TLS_LABEL the certificates, and the others only what is public, such as the error
 * pages. */
struct session_keyring *netmap_keyring(const struct netmap_feed *f, const struct state *s,
				       const struct node *node, struct arena *a);
/* Returns true if the keyrings may have error pages, and so depend on configs. */
bool netmap_has_pages(const struct netmap_feed *f);
/* Deletes the records that only remove an earlier one. Every session must have them. */
void netmap_sweep(struct netmap_feed *f);
#endif
