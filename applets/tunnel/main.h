/* main.h - the tunnel process: encrypts the packets between nodes. I/O.
 *
 * It creates the interface TUNNEL_INTERFACE, over which the worker runs the VXLAN devices of
 * encrypted networks. The daemon starts it when the swarm has such a network and a second node.
 *
 * The daemon gives each process of a node the same private key (daemon/network/tunnel_start.c), so
 * a new process needs no manager. It begins new sessions at once, at the endpoints that the last
 * process has saved.
 *
 * A node behind NAT connects to the other nodes, and keeps those connections open. Nodes in the
 * same local network also reach each other.
 */
#ifndef SB_APPLETS_TUNNEL_MAIN_H
#define SB_APPLETS_TUNNEL_MAIN_H
#include "applets/lib/cli/option.h"

/* The applet; its only command provides the help and the options. */
extern const struct command tunnel_commands[];
int tunnel_main(int argc, char **argv);
#endif
