/* resolv_conf.h - the DNS settings of a task, an engine or a host, as resolv.conf(5). Pure. */
#ifndef SB_APPLETS_DAEMON_WORKING_RESOLV_CONF_H
#define SB_APPLETS_DAEMON_WORKING_RESOLV_CONF_H
#include "base/buf.h"
#include "base/slice.h"
#include "codec/dns_message.h"

/* Appends the settings of Docker's engine. arguments: those of dockerd, each ended by a NUL.
 * config: the text of its daemon.json. Either may be empty or malformed, and then adds nothing. */
void resolv_conf_of_engine(struct slice arguments, struct slice config, struct buf *out);
/* Returns true if the engine's arguments or daemon.json set a maximum size for logs. */
bool resolv_conf_engine_limits_logs(struct slice arguments, struct slice config);
/* Returns the IP families, as bits, for which the engine's arguments or daemon.json turn off its
 * firewall rules. "iptables" counts for both, since engines before 27 write no rules for IPv6 by
 * default. */
unsigned resolv_conf_engine_spares(struct slice arguments, struct slice config);
/* Returns true if an engine with these settings and this highest API version translates the IPv6
 * clients of a network with IPv6 in the kernel. Otherwise docker-proxy relays them. */
bool resolv_conf_engine_forwards_ipv6(struct slice arguments, struct slice config, int api_version);
/* Appends a JSON object with the engine's default addresses for ports without one: "NetworkBinding"
 * for new networks, and "BridgeBinding" for the network "bridge". An address that is not set is
 * "". */
void resolv_conf_engine_bindings(struct slice arguments, struct slice config, struct buf *out);
/* Returns the path of the daemon.json that a dockerd with these arguments reads. */
struct slice resolv_conf_engine_path(struct slice arguments);
/*
 * Appends a container's resolv.conf, merged from the task's, the engine's and the host's. As in
 * Docker, the servers, the search list and the options each come from the first of the three texts
 * that has them. The search list "." is an empty list, and "ndots:0" is added unless the options
 * set ndots.
 */
void resolv_conf_merge(struct slice task, struct slice engine, struct slice host, struct buf *out);
/* Appends the resolver options of `engine`, or those of `host` if the engine sets no options. Each
 * option follows a blank. */
void resolv_conf_options(struct slice engine, struct slice host, struct buf *out);
#endif
