/* address.h - the node's own address, and its changes. I/O.
 *
 * If `--advertise-addr` or `--data-path-addr` names an address, the node waits while its host lacks
 * that address. If `--advertise-addr` names an interface, the node follows that interface's
 * address. So does a node whose address is not on the interface of the default route. Without a
 * port, `--advertise-addr` has the port of `--listen-addr`.
 *
 * An address may be written as `2001:db8::1`, `[2001:db8::1]` or `[2001:db8::1]:2377`, in upper or
 * lower case. A port needs the brackets. `::ffff:192.0.2.1` means 192.0.2.1.
 *
 * `init` takes the address of the default route as the node's main address, and prefers IPv4.
 * Routes by which a VPN's client overrides the default route of IPv4 do not count.
 * `join` takes the family of the manager's address. For a host name, it uses the first address that
 * answers, and tries IPv4 first. A node never advertises a link-local, temporary or deprecated
 * address. It uses an address of 169.254.0.0/16 only if the user names it, or if the named
 * interface or the default routes offer no other.
 *
 * When a provider changes the prefix, a node moves to its new address, unless `--advertise-addr`
 * has named the old address. After a reboot, it waits 10 minutes before it replaces a public
 * address by a unique local address (fc00::/7), unless its manager has such an address, too. If its
 * manager's address is public, it returns to a public address as soon as it has one.
 *
 * A node also uses a lasting address of the other family, if the same interface has one. Two nodes
 * talk by IPv4 if both main addresses are IPv4, otherwise by IPv6 if both have it, and otherwise by
 * IPv4. If they have no family in common, their tasks cannot reach each other, and `health` names
 * the pair. Virtual IPs and ports then leave out the tasks that they cannot reach.
 */
#ifndef SB_APPLETS_DAEMON_HOST_ADDRESS_H
#define SB_APPLETS_DAEMON_HOST_ADDRESS_H
#include "applets/daemon/store/node_file.h"
#include "base/arena.h"
#include "base/err.h"
#include "base/ip.h"

enum { CLUSTER_PORT = 2377, ADDRESS_INTERFACES_MAX = 32, ADDRESS_WAIT_MS = 10 * 60 * 1000 };

/* Completes "HOST", "HOST:PORT" or NULL (then uses the fallback) to "ADDRESS:PORT" in a. HOST is an
 * address, or the name of an interface: its IPv4 address, or else a lasting IPv6 address.
 * ERR_INVALID with a msg that names the option. */
int address_full(struct arena *a, const char *option, const char *given, const char *fallback,
		 const char **out, struct errmsg *msg);
/* The same for a manager, whose HOST may also be a name in the DNS. Waits up to timeout_ms for each
 * of the name's addresses, and takes the first that accepts a connection. With must_answer, an
 * address has to accept one, too. ERR_INVALID, or an error of api_client_connect. */
int address_of_manager(struct arena *a, const char *given, bool must_answer, uint64_t timeout_ms,
		       const char **out, struct errmsg *msg);
/* The same for the managers of a request to join, which need not answer. 0 or ERR_INVALID. */
int address_of_managers(struct arena *a, const struct strings *given, struct strings *out,
			struct errmsg *msg);
/* Checks only the form of such a HOST[:PORT]. 0 or ERR_INVALID. */
int address_check_manager(struct arena *a, const char *given, struct errmsg *msg);
/* Returns the address that a new node advertises by default: its source for packets to the first
 * of its contacts, or else by the default route of IPv4, then of IPv6; at last 127.0.0.1. */
struct ip address_usual(const struct manager_config *node);
/* Sets node's advertise_addr, advertise_fixed and advertise_named. given: --advertise-addr, which
 * must be a unicast address, and no link-local or temporary one. Without it, a listen_addr
 * other than 0.0.0.0 or :: counts, and else the fallback. The port defaults to that of
 * listen_addr. */
int address_advertise(struct arena *a, const char *given, const char *fallback,
		      struct manager_config *node, struct errmsg *msg);
/* These split "ADDRESS:PORT", which address_full made. An empty text gives 0.0.0.0 and 0. */
struct ip address_ip(const char *text);
uint16_t address_port(const char *text);

/* Docker's clients send this ListenAddr if their user has named none. */
#define ADDRESS_UNSAID "0.0.0.0:2377"

enum address_state {
	ADDRESS_USABLE,
	ADDRESS_TENTATIVE,	/* the kernel still checks that no other host has it */
	ADDRESS_LOST,		/* removed or deprecated */
};

struct address_move {
	struct ip old, own;	/* the node's address; the host's present source, if it has one */
	struct ip manager;	/* the first other manager; may be not set */
	enum address_state state;	/* of `old` */
	bool has_waited;	/* the daemon has run for ADDRESS_WAIT_MS */
};

/* Returns true if `own` should replace `old`. A public IPv6 address may come later than a unique
 * local one, which reaches only the LAN. So a node that starts waits for its public address, unless
 * its manager has a local one, and it returns to a public address for a public manager. Pure. */
bool address_should_move(const struct address_move *m);
/*
 * Follows a change of the host's addresses. If advertise_addr belonged to this host, replaces it as
 * address_should_move says: a named address never, that of a named interface by the interface's new
 * one, any other by the address that this host now uses for packets to the first other manager. The
 * same in listen_addr if both were equal. Returns 1 after a change; 0: nothing to change, or no
 * such address. Strings are in a. While advertise_named is NULL, address_may_replace has to agree.
 */
int address_follow(struct arena *a, struct manager_config *node, int has_waited);
/*
 * The first release did not store whether an address was named. Returns 1 if such an address, which
 * the host lacks, is no VPN's, and `own` with that subnet mask may replace it: in the same subnet,
 * or if it was public. Another LAN's address may do so after ADDRESS_WAIT_MS (has_waited). Pure.
 */
int address_may_replace(uint32_t old, uint32_t own, uint32_t mask, int has_waited);
/* Decides advertise_named if it is NULL, once the host has the address and a default route: an
 * address beside that route, such as a VPN's, keeps to its interface. Returns 1 after a change. */
int address_settle(struct arena *a, struct manager_config *node);
/* Returns the address or interface without which the node waits, possibly in `text`; or "". */
const char *address_awaited(const struct manager_config *node, char text[IP_TEXT_MAX]);
/* Writes the interfaces of the node's address and of its data path, with a blank between. */
void address_interfaces(const struct manager_config *node, char out[ADDRESS_INTERFACES_MAX]);
/* Tells the next program the address that this one has given up. */
#define ADDRESS_FORMER_NAME "SWARMBOX_FORMER_ADDRESS"
/* Before address_follow: returns the node's last "ADDRESS:PORT" if the host lacks it; or NULL. */
const char *address_former(const struct manager_config *node);
/* Returns 1 if the host lacks the address or interface. named: may be NULL or "". */
int address_is_missing(const char *named);
/* Returns the address from which the node's networks send, if it was named; else not set. */
struct ip address_named(const struct manager_config *node);
/* Sets node's data_path_addr and data_path_named from --data-path-addr, an address or an interface;
 * NULL stays NULL. 0, or ERR_INVALID with msg. */
int address_data_path(struct arena *a, const char *given, struct manager_config *node,
		      struct errmsg *msg);
/* Returns the address pool for a new swarm if the default would hide a route of this host;
 * else NULL. Unlike docker's overlays, our bridges have their routes on the host. */
const char *address_other_pool(void);
#endif
