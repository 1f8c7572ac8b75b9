/* amazon_groups.h - an instance's security groups. Pure.
 *
 * The machines of a VPC share their groups, which cost nothing and are never deleted. The group
 * "docker-machine", and any group that `create` makes, opens SSH and the TLS ports to everyone, and
 * all ports to the group's members. A port that already has a rule keeps it, however narrow. Other
 * groups only get the ports of --amazonec2-open-port. New rules are for the IP family by which the
 * machine is reached.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_AMAZON_GROUPS_H
#define SB_MACHINE_AMAZON_GROUPS_H
#include "applets/machine/machine.h"

/* Checks the flags for groups and ports in the config's VpcId; changes nothing at Amazon. */
[[nodiscard]] int amazon_groups_check(struct machine *m, struct errmsg *msg);
/* Finds or creates the groups, opens their ports, and sets SecurityGroupIds. */
[[nodiscard]] int amazon_groups_prepare(struct machine *m, struct errmsg *msg);
#endif
