/* amazon_choice.h - checks an instance's type, image and subnet, and chooses the defaults. Pure.
 *
 * An IAM policy that was written for docker-machine may forbid asking for types and images. Then
 * those checks are left to RunInstances.
 */
#ifndef SB_MACHINE_AMAZON_CHOICE_H
#define SB_MACHINE_AMAZON_CHOICE_H
#include "applets/machine/machine.h"

/* Member of "Driver": the subnets to try in turn, one for each zone that offers the type. */
#define AMAZON_SUBNETS "Subnets"
/* Member of "Driver": true if the subnets in AMAZON_SUBNETS have only IPv6. */
#define AMAZON_NO_IPV4 "SubnetsLackIpv4"
/* Member of "Driver": true if the image would keep its root disk after the instance's end. */
#define AMAZON_KEEPS_ROOT "ImageKeepsRoot"

/* Sets AMAZON_SUBNETS, VpcId, AMI, and the image's SSHUser and DeviceName. msg names the flag at
 * fault. */
[[nodiscard]] int amazon_choice_make(struct machine *m, struct errmsg *msg);
/* Appends the region's alternatives to the error about a sold-out instance type. Returns
 * ERR_FULL. */
[[nodiscard]] int amazon_choice_sold_out(struct machine *m, struct errmsg *msg);
#endif
