/* nft.h - tables, chains, sets and rules of nftables as netlink messages. Pure.
 *
 * Each function appends complete messages to out (net/netlink.h). Everything between nft_begin and
 * nft_end is one transaction: the kernel applies all or nothing. Begin a rule, add its expressions
 * in order, and end it. Expressions read and write registers: NFT_REG_1 holds up to 16 bytes, and
 * NFT_REG32_01 is the second group of 4 bytes in it. The constants are those of
 * linux/netfilter/nf_tables.h; `nft --debug=netlink` prints rules in the same terms.
 */
#ifndef SB_NET_NFT_H
#define SB_NET_NFT_H
#include "base/ip.h"
#include "applets/lib/net/netlink.h"

/* How the nft program displays the values of a set. The numbers are that program's own; the kernel
 * only stores them. */
enum nft_type {
	NFT_TYPE_INTEGER = 4, NFT_TYPE_ADDRESS = 7, NFT_TYPE_MAC = 9, NFT_TYPE_PROTOCOL = 12,
	NFT_TYPE_PORT = 13, NFT_TYPE_INTERFACE = 41,
	NFT_TYPE_INTERFACE_PAIR = NFT_TYPE_INTERFACE << 6 | NFT_TYPE_INTERFACE,
	NFT_TYPE_ADDRESS_PAIR = NFT_TYPE_ADDRESS << 6 | NFT_TYPE_ADDRESS,
	NFT_TYPE_ADDRESS_PORT = NFT_TYPE_ADDRESS << 6 | NFT_TYPE_PORT,
	NFT_TYPE_PROTOCOL_PORT = NFT_TYPE_PROTOCOL << 6 | NFT_TYPE_PORT,
	NFT_TYPE_PROTOCOL_PORT_ADDRESS = NFT_TYPE_PROTOCOL_PORT << 6 | NFT_TYPE_ADDRESS,
	NFT_TYPE_VERDICT = -256,
	/* Ours, for the nft program an integer with a note. Without it the program prints a set
	 * that it cannot read again, or numbers with their bytes reversed. */
	NFT_TYPE_ZONE = -1,	/* a conntrack zone; its map pairs it with a MAC or IPv4 address */
	NFT_TYPE_COUNT = -2,	/* the key of a map for nft_count */
	NFT_TYPE_ACKNOWLEDGED = -3,	/* the key of a set: TCP's acknowledgment number */
	NFT_TYPE_VXLAN = -4,	/* the key of a set: VXLAN's id with the next byte, and the port */
};

/* A set, or a map if data_bytes is not 0. A set without a name belongs to one rule and needs an id
 * that is unique in the transaction. */
struct nft_set {
	const char *name;	/* NULL: belongs to one rule */
	uint32_t id;		/* for a set without a name; else 0 */
	enum nft_type key_type, data_type;
	uint8_t key_bytes, data_bytes;
};

/* A table of the family ip or ip6. The same calls write both: sets are described for IPv4, and each
 * address in their keys and data grows in an IPv6 table. */
struct nft_table {
	const char *name;
	enum ip_family family;
};

/* The key or the data of an element. Zeroed at first. */
struct nft_value {
	uint8_t bytes[2 * sizeof(struct ip)];
	size_t size;
};
/* These append a part, which fills a multiple of 4 bytes. */
void nft_value_add(struct nft_value *v, const void *part, size_t n);
void nft_value_add_address(struct nft_value *v, struct ip address);

struct nft_hook {
	const char *type;	/* "filter" or "nat" */
	uint32_t hook;		/* NF_INET_* */
	int32_t priority;
};

void nft_begin(struct buf *out);
void nft_end(struct buf *out);

void nft_add_table(struct buf *out, struct nft_table table);
/* Removes the table and everything in it. The table must exist: add it first. */
void nft_remove_table(struct buf *out, struct nft_table table);
/* Adds a chain, unless it exists. hook may be NULL: only rules and maps lead to the chain. */
void nft_add_chain(struct buf *out, struct nft_table table, const char *chain,
		   const struct nft_hook *hook);
void nft_remove_chain(struct buf *out, struct nft_table table, const char *chain);
/* Removes all rules of the chain. */
void nft_flush_chain(struct buf *out, struct nft_table table, const char *chain);

void nft_add_set(struct buf *out, struct nft_table table, const struct nft_set *set);
/* Adds a set for nft_first_time, which keeps at most max values, each for keep_ms. */
void nft_add_dynamic_set(struct buf *out, struct nft_table table, const struct nft_set *set,
			 uint32_t max, uint32_t keep_ms);
/* data: set->data_bytes bytes for a map, NULL for a set. */
void nft_add_element(struct buf *out, struct nft_table table, const struct nft_set *set,
		     const void *key, const void *data);
/* Adds an element to a map of verdicts: go to that chain. */
void nft_add_goto(struct buf *out, struct nft_table table, const struct nft_set *set,
		  const void *key,
		  const char *chain);
void nft_remove_element(struct buf *out, struct nft_table table, const struct nft_set *set,
			const void *key);
/* Asks, outside a transaction, whether the set has the element: else the answer is ENOENT. */
void nft_ask_element(struct buf *out, struct nft_table table, const struct nft_set *set,
		     const void *key);

struct nft_rule {
	struct buf *out;
	struct nft_table table;
	size_t message, expressions;	/* private */
};

void nft_rule_begin(struct nft_rule *rule, struct buf *out, struct nft_table table,
		    const char *chain);
void nft_rule_end(struct nft_rule *rule);
/* Ends the rule, and begins another one in the same table. */
void nft_rule_next(struct nft_rule *rule, const char *chain);

/* Loads these bytes, at most 16, into NFT_REG_1. */
void nft_constant(struct nft_rule *rule, const void *data, size_t n);
/* key: NFT_META_*. */
void nft_meta(struct nft_rule *rule, uint32_t key, uint32_t to);
/* base: NFT_PAYLOAD_*. */
void nft_payload(struct nft_rule *rule, uint32_t base, uint32_t offset, uint32_t bytes,
		 uint32_t to);
void nft_payload_write(struct nft_rule *rule, uint32_t base, uint32_t offset, uint32_t bytes,
		       uint32_t from);
enum nft_end { NFT_SOURCE, NFT_DESTINATION };
/* Loads one of the packet's addresses. */
void nft_address(struct nft_rule *rule, enum nft_end end, uint32_t to);
/* Returns the register that follows an address in NFT_REG_1. */
uint32_t nft_after_address(const struct nft_rule *rule);
/* Continues with the rule only if that address is in the subnet. Uses NFT_REG_1. */
void nft_in_subnet(struct nft_rule *rule, enum nft_end end, const struct ip_subnet *subnet);
/* The direction of a connection whose value is meant. */
enum nft_way { NFT_BOTH_WAYS, NFT_ORIGINAL, NFT_REPLY };
/* key: NFT_CT_*. */
void nft_ct(struct nft_rule *rule, uint32_t key, enum nft_way way, uint32_t to);
void nft_ct_write(struct nft_rule *rule, uint32_t key, enum nft_way way, uint32_t from);
/* Loads the type of the destination address: RTN_LOCAL, ... */
void nft_destination_type(struct nft_rule *rule, uint32_t to);
/* Loads the type that the destination address has on the interface that the packet came by; or with
 * is_source, that the source address has on the interface that the packet leaves by. */
void nft_type_on_interface(struct nft_rule *rule, int is_source, uint32_t to);
/* Replaces the port at that offset of a TCP or UDP header, without conntrack. Uses NFT_REG_1. */
void nft_set_port(struct nft_rule *rule, uint32_t offset, uint16_t port);
/* Lowers the maximum segment size that a TCP packet announces; a smaller one stays. */
void nft_lower_mss(struct nft_rule *rule, uint16_t mss);
/* Replaces one of an IPv4 packet's addresses, without conntrack. Uses NFT_REG_1. */
void nft_set_address(struct nft_rule *rule, enum nft_end end, uint32_t address);
/* The same with the address that NFT_REG_1 holds. */
void nft_write_address(struct nft_rule *rule, enum nft_end end);
/* Replaces the address at that offset of an ICMP message. Uses NFT_REG_1. */
void nft_set_icmp_address(struct nft_rule *rule, uint32_t offset, uint32_t address);
/* Loads 0 unless the route to the destination uses the interface that the packet came by. */
void nft_destination_is_nearby(struct nft_rule *rule, uint32_t to);
/* Continues with the rule only if the register holds these bytes (at most 16). */
void nft_equal(struct nft_rule *rule, uint32_t from, const void *data, size_t n);
/* Continues with the rule only if the register holds other bytes. */
void nft_differs(struct nft_rule *rule, uint32_t from, const void *data, size_t n);
/* Keeps only these of the register's first 32 bits. */
void nft_mask(struct nft_rule *rule, uint32_t from, uint32_t bits);
/* Adds the value to a dynamic set. Ends the rule if the set has the value already, or is full. */
void nft_first_time(struct nft_rule *rule, const struct nft_set *set, uint32_t from);
/* Continues with the rule only if the set contains the value. For a map, `to` gets the data;
 * NFT_REG_VERDICT: the verdict is executed. */
void nft_lookup(struct nft_rule *rule, const struct nft_set *set, uint32_t from, uint32_t to);
/* Loads 0, 1, ... modulus - 1, and starts again: the next number for each packet. */
void nft_count(struct nft_rule *rule, uint32_t modulus, uint32_t to);
/* Translates the destination to the address in NFT_REG_1, and to the port after it. */
void nft_dnat(struct nft_rule *rule, int with_port);
/* Translates the source to this address. Uses NFT_REG_1. */
void nft_snat(struct nft_rule *rule, struct ip address);
/* Translates the source to itself, so that no later chain translates it. Uses NFT_REG_1. */
void nft_keep_source(struct nft_rule *rule);
void nft_masquerade(struct nft_rule *rule);
/* Rejects the packet: with a TCP reset, or else with ICMP port unreachable. */
void nft_reject(struct nft_rule *rule, int is_tcp);
/* Decides about the packet: NF_DROP or NF_ACCEPT. */
void nft_verdict(struct nft_rule *rule, int verdict);
/* Continues in another chain, without a return. */
void nft_goto(struct nft_rule *rule, const char *chain);
/* Runs another chain, and then continues with the next rule unless that chain has decided. */
void nft_jump(struct nft_rule *rule, const char *chain);

/* ---- the tables of other programs ---- */

/* Begins a rule that comes first in its chain, and has a comment. */
void nft_rule_begin_first(struct nft_rule *rule, struct buf *out, struct nft_table table,
			  const char *chain, const char *comment);
/* Requests all rules of the table. */
void nft_list_rules(struct buf *out, struct nft_table table);
struct nft_listed {
	struct slice chain, comment;
};
/* Parses an answer to nft_list_rules. 0, or ERR_INVALID: the message is not a rule. */
int nft_parse_listed(const struct netlink_message *message, struct nft_listed *out);

/* What a notification is about. An empty name: perhaps all, as after lost notifications. */
struct nft_change {
	struct slice table, chain;
	int is_removal;
	int is_rule;	/* else a table, chain, set or element */
	int is_inet;	/* the table has the family inet, not ip or ip6 */
};
/* Parses a notification. 0, or ERR_INVALID: the message is not about a table that sees IP. */
int nft_parse_change(const struct netlink_message *message, struct nft_change *out);
#endif
