/* Implements host_root.h. */
#include "io/host_root.h"
#include <stdlib.h>
#include <unistd.h>

#define HOST_MOUNT "/host"

const char *host_root_path(void)
{
	return getenv(HOST_ROOT_IN_IMAGE) && access(HOST_MOUNT "/etc", F_OK) == 0 ? HOST_MOUNT : "";
}

pid_t host_root_spawn(const struct spawn_program *p, struct errmsg *msg)
{
	static const char *const environment[] = {
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", NULL
	};
	struct spawn_program of_host = *p;

	if (*host_root_path() && p->path && access(p->path, F_OK) < 0) {
		of_host.root = host_root_path();
		of_host.environment = environment;
	}
	return spawn_start(&of_host, msg);
}
