/* Implements in_image.h. The options are those of "In a container" in docs/reference/install.md. */
#include "applets/daemon/host/in_image.h"
#include <errno.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "applets/daemon/host/tunnel_needs.h"
#include "applets/daemon/host/unit.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/same_path.h"

#define TUN_OPTION "--device /dev/net/tun"
/* Engines mount a container's /proc/sys read-only, so the host's settings are mounted at
 * NET_MOUNT. */
#define NET_SETTINGS "/proc/sys/net"
#define NET_MOUNT    "/host-net"

static bool lacks_capability(int number)
{
	return prctl(PR_CAPBSET_READ, number, 0, 0, 0) == 0;
}

bool in_image(void)
{
	return host_root_is_apart();
}

const char *in_image_net_settings(void)
{
	return in_image() && access(NET_MOUNT "/ipv4", F_OK) == 0 ? NET_MOUNT : NET_SETTINGS;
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
	if (tunnel_needs_check_device() != TUNNEL_LACKS_NOTHING)
		problems_set(found, PROBLEM_IMAGE_OPTION, TUN_OPTION, "encryption");
	if (!*host_root_path())
		problems_set(found, PROBLEM_IMAGE_OPTION, SAME_PATH_HOST_OPTION,
			     "virtual IPs, ACME and the folders of projects");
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
	if (problems_find(&all, PROBLEM_IMAGE_OPTION, TUN_OPTION)) {
		problems_clear(&all, PROBLEM_TUN, NULL);
		problems_clear(&all, PROBLEM_TUNNEL_RIGHTS, NULL);
	}
	if (!*host_root_path() || lacks_capability(CAP_NET_ADMIN) ||
	    lacks_capability(CAP_SYS_CHROOT))
		problems_clear(&all, PROBLEM_IPTABLES, NULL);
	buf_reset(found);
	problems_write(&all, found);
	problems_done(&all);
}

pid_t in_image_list_jobs(const struct loop *l, int output)
{
	const struct spawn_program systemctl = {
		.path = "/bin/systemctl",
		.root = SAME_PATH_HOST,
		.argv = (const char *[]){ "systemctl", "list-jobs", "--no-legend", "--full", NULL },
		.environment = (const char *[]){ "SYSTEMD_IGNORE_CHROOT=1", NULL },
		.streams = (const int[]){ SPAWN_NULL, output, SPAWN_NULL },
		.closes_others = true,
		.loop = l,
		.ignored_signal = SIGTERM,
	};

	if (!*host_root_path() || host_root_find("/run/systemd/system", NULL) < 0)
		return ERR_NOT_FOUND;
	return spawn_start(&systemctl, NULL);
}
