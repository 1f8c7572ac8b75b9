/* rules.h - shared by the files that write the nftables rules. Pure.
 *
 * A task sees the real address of an outside client. A task that connects to a service's name
 * appears with its own address, or with the network's gateway if it reaches itself (see also
 * vip_source.h). A node that connects to a published port appears with its address, or with the
 * gateway for 127.0.0.1. A container that does so appears with the gateway or its node's address.
 */
#ifndef SB_APPLETS_WORKER_RULES_H
#define SB_APPLETS_WORKER_RULES_H
#include "applets/worker/network/private.h"

/* ---- dns_rules.c ---- */

/* Adds the chains that redirect containers' DNS queries to dns, which listens only on IPv4. */
void dns_rules_add(struct buf *out);
/* Adds a rule to the chain that accepts DNS queries to a gateway. protocol: IPPROTO_TCP or
 * IPPROTO_UDP. */
void dns_rules_accept(struct buf *out, const char *chain, uint8_t protocol);

/* ---- rules_table.c ---- */

static inline struct nft_table plane_table(int family)
{
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): below d->tables */
	return (struct nft_table){ DATA_PLANE_TABLE, (enum ip_family)family };
}

enum { PLANE_ORIGINAL, PLANE_REPLY }; /* the values of NFT_CT_DIRECTION */

/* The sets that rules.c fills. */
enum plane_set {
	SET_ZONE_OF,
	SET_GATEWAY_OF,
	SET_VIPS,
	SET_PORTS,
	SET_IDLE,
	SET_IDLE_PORTS,
	SET_SELF,
	SET_NODES,
	SET_OVERLAYS,
	SET_BOUND,
	SET_ASTRAY,
	SET_AFAR,
	PLANE_SETS,
};
extern const struct nft_set plane_sets[PLANE_SETS];

/* Replaces the table by one with the chains that do not depend on services. */
void rules_table_add(struct buf *out, struct nft_table table);
void rules_table_remove(struct buf *out, struct nft_table table);
void match_protocol(struct nft_rule *rule, uint8_t protocol);

/* ---- rules.c ---- */

enum { CHAIN_NAME_MAX = 16 + IP_TEXT_MAX };
/* Writes the port's key in data_plane.served. */
void port_served_key(const struct netmap_port *port, char key[CHAIN_NAME_MAX]);
/* Begins a transaction: creates or removes the table, and updates its nodes. Returns the length of
 * an empty transaction, for rules_end. */
size_t rules_begin(struct data_plane *d, struct buf *out);
void rules_record(struct data_plane *d, struct plane_record *r, const struct netmap *map,
		  struct buf *out);
/* Ends the transaction, or removes it if it changes nothing. */
void rules_end(struct buf *out, size_t empty);

/* ---- plane_state.c ---- */

/* Adds an element of an nftables set to the desired state that is being computed. */
void want_element(struct data_plane *d, int family, const struct nft_set *set,
		  const struct nft_value *element, struct buf *out);
/* Works like want_element, for an element that is one address, in the table of its family. */
void want_address(struct data_plane *d, const struct nft_set *set, struct ip address,
		  struct buf *out);

/* ---- isolation.c ---- */

/* Adds the isolation sets and chains to a new table, and appends the last rules to `chain`, which
 * belongs to the hook "forward". */
void isolation_add(struct buf *out, struct nft_table table, const char *chain);
/* Works like isolation_add, for a chain of the hook "input". */
void isolation_add_input(struct buf *out, struct nft_table table, const char *chain);
/* These add to the set of desired rules that is being computed: for all networks, and for the tasks
 * of a service's netmap record. */
void isolation_networks(struct data_plane *d, struct buf *out);
void isolation_record(struct data_plane *d, const struct netmap *map, struct buf *out);
#endif
