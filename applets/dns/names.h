/* names.h - resolves the swarm's names from the netmap, for the task that asks. Pure.
 *
 * A task sees only the names in its own networks:
 *
 *	NAME, NAME.NETWORK		a service or one of its aliases: its virtual IP, or, without
 *					one, its tasks; also a task's own names
 *	tasks.NAME			the service's healthy tasks
 *	all.tasks.NAME			these, and its tasks that are starting
 *	_PORT._tcp.NAME, _udp (SRV)	port and name; PORT is a number, or a port's name in the
 *					service's spec. For each task: _PORT._tcp.tasks.NAME
 *	AAAA questions			the same, in a network with IPv6
 *	4.3.2.1.in-addr.arpa (PTR)	the name of an address, NAME.NETWORK; for a project's single
 *					service its name in the file, if that leads the asker there
 *
 * A name in the asker's own stack hides the others, and a service's name hides a standalone
 * container's: workers choose the names of their containers. A starting task's own names count if
 * the name has no other address. All answers have a TTL of 0, because a cached answer could be
 * outdated. Unknown names without a dot belong to the swarm, unless the netmap says to forward
 * them; "invalid" (RFC 6761) always does, so it suits a probe.
 */
#ifndef SB_APPLETS_DNS_NAMES_H
#define SB_APPLETS_DNS_NAMES_H
#include <stdint.h>
#include "base/map.h"
#include "codec/dns_message.h"
#include "codec/metrics.h"
#include "applets/lib/net/netmap.h"

enum {
	NAMES_ALL = UINT32_MAX,		/* instead of a network: the asker sees all networks */
};

struct names_network;	/* private, as the next */
struct names_host;
struct names_entry;

struct names {			/* private, unless a field says otherwise */
	struct map records;		/* id in the netmap -> struct names_record */
	struct map network_ids;		/* id -> index + 1 */
	struct names_network *networks;	/* a removed network leaves its place to a new one */
	uint32_t network_count;
	struct names_entry **by_name;	/* hash tables: the first element */
	struct names_host **by_address;
	uint32_t used, mask;		/* of both tables */
	uint32_t turn;			/* rotates the order of the addresses in the answers */
	int forwards_short_names;	/* as in the netmap */
	int is_sealed;			/* likewise */
	int no_vips, has_dns_rules, has_ipv6_rules;	/* read: likewise */
	int gateways_changed;		/* read, and reset: names_gateway has other results, or the
					 * two fields above have changed */
};

void names_init(struct names *n);
void names_done(struct names *n);
/* Applies a record of the netmap, without keeping it. Skips names that are invalid in DNS. */
void names_update(struct names *n, const struct netmap *map);

/* Returns a number that is greater than the indexes of all networks. */
uint32_t names_count(const struct names *n);
/* Returns the address where dns listens for that network. 0: none, because no task of the network
 * runs on this node. */
uint32_t names_gateway(const struct names *n, uint32_t network);

/* The sender of a question: its address, in the network whose gateway received the question. */
struct names_asker {
	uint32_t network;	/* index of the network, or NAMES_ALL */
	uint32_t address;
};

enum names_result {
	NAMES_ANSWERED,		/* the answer is complete */
	NAMES_OUTSIDE,		/* not one of our names: ask other servers */
	NAMES_STRANGER,		/* the sender is not in the network: do not answer */
};

/* Writes the complete answer, from dns_begin to dns_end, if the name belongs to the swarm. */
enum names_result names_answer(struct names *n, const struct names_asker *asker,
			       const struct dns_query *q, struct dns_writer *w);
/* Returns 1 if the sender's questions may be forwarded. Not if all its networks are internal: it
 * could send data out through DNS. Nor if it has servers of its own: it asks those next. */
int names_may_ask_outside(const struct names *n, const struct names_asker *asker);
/* Returns the code for a forwarded question that no server has answered. A name without a dot then
 * does not exist: it is probably a service's, and many servers fail on such names. */
enum dns_code names_code_without_servers(const struct dns_query *q);
/* Writes how many questions names_answer has answered for each service, since names_init. */
void names_metrics(const struct names *n, struct metrics *m);
#endif
