/* bridge_net.h - a network of a simulated engine. Pure. */
#ifndef SB_TESTS_SIM_BRIDGE_NET_H
#define SB_TESTS_SIM_BRIDGE_NET_H
#include "base/ip.h"
#include "container.h"

struct bridge_net {
	struct bridge_net *next;
	char name[TEXT];
	char id[32]; /* the swarm's id of the network */
	char subnet[IP_TEXT_MAX], gateway[IP_TEXT_MAX]; /* the network's IPv4 subnet and gateway */
	int is_internal;
	int is_miscounted; /* removal fails with "has active endpoints" until the engine restarts */
};
#endif
