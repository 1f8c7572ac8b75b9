/* Implements in_image.h. The options are those of "In a container" in docs/install.md. */
#include "applets/daemon/host/in_image.h"
#include <errno.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "applets/daemon/host/unit.h"
#include "io/host_root.h"

#define HOST_OPTION "-v /:/host:ro"
#define TUN_OPTION  "--device /dev/net/tun"
/* Engines mount a container's /proc/sys read-only. */
#define NET_SETTINGS "/proc/sys/net"
#define NET_MOUNT    "/host-net"

static bool lacks_capability(int number)
{
	return prctl(PR_CAPBSET_READ, number, 0, 0, 0) == 0;
}

bool in_image(void)
{
	return getenv(HOST_ROOT_IN_IMAGE) && access("/bin/sh", F_OK) < 0;
}

const char *in_image_net_settings(void)
{
	return in_image() && access(NET_MOUNT "/ipv4", F_OK) == 0 ? NET_MOUNT : NET_SETTINGS;
}

int doctor_can_encrypt(void)
{
	return access("/dev/net/tun", F_OK) == 0 || access("/sys/module/wireguard", F_OK) == 0;
}

void in_image_check(struct problems *found)
{
	char option[48];

	if (!in_image())
		return;
	for (const struct unit_capability *c = unit_capabilities; c->name; c++) {
		(void)snprintf(option, sizeof(option), "--cap-add %s", c->name + strlen("CAP_"));
		if (!c->is_optional && lacks_capability(c->number))
			problems_set(found, PROBLEM_IMAGE_OPTION, option, c->purpose);
	}
	if (!doctor_can_encrypt())
		problems_set(found, PROBLEM_IMAGE_OPTION, TUN_OPTION, "encrypted networks");
	if (!*host_root_path())
		problems_set(found, PROBLEM_IMAGE_OPTION, HOST_OPTION, "virtual IPs and ACME");
	if (access(NET_MOUNT "/ipv4/ip_forward", W_OK) < 0 &&
	    access(NET_SETTINGS "/ipv4/ip_forward", W_OK) < 0 && errno == EROFS)
		problems_set(found, PROBLEM_IMAGE_OPTION, "-v " NET_SETTINGS ":" NET_MOUNT,
			     "half-closed connections");
}

void in_image_explain(struct buf *found)
{
	struct problems all = { 0 };

	if (!in_image())
		return;
	problems_read(&all, buf_slice(found));
	in_image_check(&all);
	if (lacks_capability(CAP_NET_ADMIN)) {
		problems_clear(&all, PROBLEM_NFTABLES, NULL);
		problems_clear(&all, PROBLEM_VXLAN, NULL);
	}
	if (problems_find(&all, PROBLEM_IMAGE_OPTION, TUN_OPTION))
		problems_clear(&all, PROBLEM_TUN, NULL);
	if (!*host_root_path() || lacks_capability(CAP_NET_ADMIN) ||
	    lacks_capability(CAP_SYS_CHROOT))
		problems_clear(&all, PROBLEM_IPTABLES, NULL);
	buf_reset(found);
	problems_write(&all, found);
	problems_done(&all);
}
